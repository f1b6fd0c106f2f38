"""A vhost with clients of the stream protocol, and the decorators that give one to a check."""

import socket
from typing import Any

from conformance.checks import expect
from conformance.place import Vhost

from .client import Client
from .frames import Code

GROUP: dict[str, Any] = {"single_active_consumer": "true", "name": "group"}  # the properties of a member


class Place(Vhost):
    usual_listeners = ("stream",)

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


in_fresh_vhost, with_settings = Place.in_fresh_vhost, Place.with_settings
