"""Asks every route of the HTTP API as users of every tag, with and without permission in the vhost. Prints TAP.

The expected answers are those of RabbitMQ in recorded.txt, unless own.txt has a row for the route.
"""

import functools
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance import checks, targets
from conformance.access import table
from conformance.access.tenant import CALLERS, Tenant
from conformance.broker import free_port
from conformance.listeners import settings_of

RECORDED, OWN = table.read(table.RECORDED), table.read(table.OWN)
EXPECTED = RECORDED | OWN


@checks.check("every route has a row, and every row has a route")
def complete():
    checks.expect(sorted(EXPECTED.keys() ^ set(table.operations())), [])


@checks.check("own.txt repeats no recorded row")
def only_differences():
    checks.expect([operation for operation, cells in OWN.items() if RECORDED.get(operation) == cells], [])


def answers_as_expected(tenant, operation):
    expected = EXPECTED[operation]
    got = [cell if cell == table.NOT_ASKED else tenant.ask(user, *operation)
           for cell, (user, _, _) in zip(expected, CALLERS, strict=True)]
    assert got == expected, f"\nexpected {table.line(operation, expected)}\n     got {table.line(operation, got)}"


def main():
    mqtt_port, stream_port = free_port(), free_port()
    with targets.coney(settings=settings_of({"mqtt": mqtt_port, "stream": stream_port})) as target:
        tenant = Tenant(target, stream_port)
        tenant.leave_mqtt_session(mqtt_port)
        for operation in filter(EXPECTED.__contains__, table.operations()):
            checks.check(" ".join(operation))(functools.partial(answers_as_expected, tenant, operation))
        return checks.run_all()


if __name__ == "__main__":
    sys.exit(main())
