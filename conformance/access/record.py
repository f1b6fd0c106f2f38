"""python3 -m conformance.access.record AMQP_URL MANAGEMENT_URL

Writes recorded.txt from the answers of a RabbitMQ with the management plugins of shovels, federation and streams. It
creates and deletes users, vhosts and more there, so give it a broker that nobody needs.
"""

import sys

from conformance.targets import Target

from . import table
from .tenant import CALLERS, Tenant

HEAD = """\
# What {title} answered. record.py writes this file.
# Each pair of columns is a user with permission in the vhost and a user without. A star marks an answer that tells of
# the vhost.
#
# no tag   imperson.  managem.   policym.   monitor.   mon.+pol.  administr.
"""


def main(uri, management):
    tenant = Tenant(Target(uri, management))
    lines = []
    for operation in table.operations():
        if not operation[1].startswith("/api/") or operation[1].startswith("/api/coney/"):
            continue
        cells = [tenant.ask(user, *operation) for user, _, _ in CALLERS]
        # A route that RabbitMQ lacks gets the same refusal whoever asks.
        if set(cells) not in ({"404"}, {"405"}):
            lines.append(table.line(operation, cells))
    table.RECORDED.write_text(HEAD.format(title=tenant.target.title) + "\n".join(lines) + "\n")


if __name__ == "__main__":
    main(*sys.argv[1:]) if len(sys.argv) == 3 else sys.exit(__doc__)
