"""The brokers of this folder's checks. The checks share what SHARED holds until they end."""

import contextlib
import functools
import itertools
import socket
from collections.abc import Callable
from typing import Any

from conformance.broker import Broker
from conformance.checks import check, expect
from conformance.place import Vhost

from .client import Client
from .frames import Code

SHARED = contextlib.ExitStack()
GROUP: dict[str, Any] = {"single_active_consumer": "true", "name": "group"}  # the properties of a member
_vhosts = (f"v{number}" for number in itertools.count())


class Place(Vhost):
    def dial(self, host: str | None = None) -> Client:
        return self.enter_context(Client(socket.create_connection((host or self.host, self.broker.ports["stream"]))))

    def connect(self, name: str = "guest", frame_max: int | None = None, heartbeat: int = 0) -> Client:
        """Logs in as the user `name`, whose password is its name."""
        client = self.dial()
        client.greet()
        expect((client.log_in(name, name), client.open(self.vhost, frame_max, heartbeat)), (Code.OK, Code.OK))
        return client

    def writer(self, stream: str = "s", name: str = "", **arguments: object) -> Client:
        """Creates the stream unless it exists, and returns a client whose publisher 0 writes to it."""
        client = self.connect()
        assert (code := client.create(stream, **arguments)) in (Code.OK, Code.STREAM_EXISTS), code
        expect(client.declare(stream, name), Code.OK)
        return client

    def hand_over(self) -> tuple[Client, Client]:
        """Returns the active member of the partition `s`, and a newcomer who is due to get it."""
        old, new = self.connect(), self.connect()
        old.create_super_stream("super", ["other", "s"])
        old.subscribe("s", super_stream="super", **GROUP)
        expect(old.turn(), (0, True))
        new.subscribe("s", super_stream="super", **GROUP)
        return old, new


def own_broker(*settings: str) -> contextlib.AbstractContextManager[Place]:
    return Place.running(Broker(settings=settings, listeners=["stream"]))


@functools.cache
def _shared() -> Place:
    return SHARED.enter_context(own_broker())


def in_fresh_vhost(about: str) -> Callable[[Callable[[Place], None]], None]:
    """Registers a check that gets a new vhost of the shared broker."""
    def register(function: Callable[[Place], None]) -> None:
        @check(about)
        def run() -> None:
            with _shared().add_vhost(next(_vhosts)) as place:
                function(place)
    return register


def with_settings(about: str, *settings: str) -> Callable[[Callable[[Place], None]], None]:
    """Registers a check that gets the default vhost of a broker of its own."""
    def register(function: Callable[[Place], None]) -> None:
        @check(about)
        def run() -> None:
            with own_broker(*settings) as place:
                function(place)
    return register
