"""A connection for one check, with queues and exchanges that nobody else has and that go in the end."""

import contextlib
import copy
import secrets

from .client import Client, Closed

QUORUM = {"x-queue-type": "quorum"}
STREAM = {"x-queue-type": "stream"}


class Scene(Client):
    def __init__(self, target, **tuning):
        super().__init__(target, **tuning)
        self.names, self.cleanup = [], contextlib.ExitStack()

    def __exit__(self, *error):
        super().__exit__(*error)
        self.cleanup.close()
        with Client(self.target) as client:
            for kind, name in self.names:
                try:
                    client.call(f"{kind}.delete", **{kind: name})
                except Closed:  # an exclusive one, which goes by itself
                    client.call("channel.open")

    def name(self, kind="queue", suffix=""):
        self.names.append((kind, f"conformance.{secrets.token_hex(6)}{suffix}"))
        return self.names[-1][1]

    def queue(self, *bodies, **fields):
        name = self.call("queue.declare", **{"queue": self.name(), "durable": True} | fields).queue
        for body in bodies:
            self.publish(name, body)
        return name

    def exchange(self, type="direct", **fields):
        name = self.name("exchange")
        self.call("exchange.declare", **{"exchange": name, "type": type, "durable": True} | fields)
        return name

    def bound(self, exchange, key="", arguments=None, queue=None):
        queue = queue or self.queue()
        self.call("queue.bind", queue=queue, exchange=exchange, routing_key=key, arguments=arguments or {})
        return queue

    def exists(self, kind, name):
        try:
            self.call(f"{kind}.declare", **{kind: name, "passive": True})
        except Closed as closed:
            self.call("channel.open")
            return closed.code != 404
        return True

    def other(self, target=None, **options):
        """One more connection."""
        client = Client(target or self.target, **options)
        self.cleanup.callback(client.drop)
        return client

    def vhost(self, **patterns):
        """The same broker with a new vhost."""
        target = copy.copy(self.target)
        target.vhost = f"conformance.{secrets.token_hex(6)}"
        target.http("PUT", "vhosts", target.vhost, body={})
        self.cleanup.callback(target.http, "DELETE", "vhosts", target.vhost)
        target.http("PUT", "permissions", target.vhost, target.user,
                    body=dict.fromkeys(["configure", "write", "read"], ".*") | patterns)
        return target


@contextlib.contextmanager
def closes(scope, *codes):
    """What is within has to end in this way. `scope` may be several words."""
    try:
        yield
    except Closed as closed:
        assert closed.scope in scope.split() and (not codes or closed.code in codes), str(closed)
    else:
        raise AssertionError("it is accepted")
