"""The brokers that the checks of this folder share, and what several of them do there."""

import contextlib
import functools

from conformance import targets
from conformance.modules import SHARED
from conformance.wire.client import until
from conformance.wire.scene import Scene


@functools.cache
def coney(nodes=1):
    return SHARED.enter_context(targets.coney(nodes))


@functools.cache
def rabbitmq():
    return SHARED.enter_context(targets.rabbitmq(["rabbitmq_federation"]))


class Stage(Scene):
    def ctl(self, *words):
        return self.target.own.ctl(*words)

    def put(self, *path, body):
        """Something of the HTTP API that goes in the end, if it is still there."""
        def delete():
            with contextlib.suppress(OSError):
                self.target.http("DELETE", *path)
        self.target.http("PUT", *path, body=body)
        self.cleanup.callback(delete)

    def parameter(self, component, name, **value):
        self.put("parameters", component, self.target.vhost, name,
                 body={"value": {key.replace("_", "-"): each for key, each in value.items()}})

    def row(self, table, **fields):
        """Waits until the HTTP API lists one with these."""
        return until(f"{fields} in {table}",
                     lambda: [row for row in self.target.http("GET", table) if fields.items() <= row.items()])[0]

    def fill(self, key, numbers, **fields):
        """Persistent and confirmed."""
        with self.other() as client:
            client.call("confirm.select")
            for number in numbers:
                client.publish(key, b"%d" % number, delivery_mode=2, **fields)
            client.confirmed(len(numbers))

    def numbers(self, queue, count):
        """What comes until there are so many different ones."""
        with self.other() as client:
            client.consume(queue, no_ack=True)
            came, different = [], set()
            while len(different) < count:
                came.append(int(client.wait("basic.deliver").body))
                different.add(came[-1])
            return came


def crash(node):
    node.crash()
    node.restart()


@contextlib.contextmanager
def without(cluster, name):
    number = [cluster.name_of(number) for number in range(len(cluster.nodes))].index(name)
    cluster.kill_node(number)
    try:
        yield
    finally:
        cluster.restart_node(number)
