"""A vhost with clients of STOMP, and the decorators that give one to a check."""

import socket

from conformance.place import Vhost

from .client import Client


class Place(Vhost):
    usual_listeners = ("stomp",)

    def dial(self) -> Client:
        return self.enter_context(Client(socket.create_connection((self.host, self.broker.ports["stomp"]))))

    def attempt(self, name: str | None = "guest", **headers: object) -> Client:
        """Sends CONNECT for the user `name`, whose password is its name."""
        client = self.dial()
        usual = {"accept_version": "1.2", "host": self.vhost, "login": name, "passcode": name}
        client.write("CONNECT", b"", **usual | headers)
        return client

    def connect(self, name: str | None = "guest", **headers: object) -> Client:
        client = self.attempt(name, **headers)
        client.expect("CONNECTED")
        return client

    def fill(self, queue: str, count: int, **headers: str) -> None:
        """Sends the numbers from 0 on."""
        with self.connect() as client:
            for number in range(count):
                client.call("SEND", str(number), destination=f"/queue/{queue}", **headers)

    def drain(self, queue: str) -> list[str]:
        """Takes the queue's messages, up to one that this sends behind them."""
        with self.connect() as client:
            client.call("SEND", "end", destination=f"/amq/queue/{queue}")
            client.call("SUBSCRIBE", destination=f"/amq/queue/{queue}", id="drain")
            bodies = list(iter(lambda: client.message().body.decode(), "end"))
            client.call("DISCONNECT")
            return bodies

    def flags(self, queue: str) -> set[str]:
        found = self.queue(queue)
        return {flag for flag in ("durable", "exclusive", "auto_delete") if found[flag]}

    def queue_names(self) -> list[str]:
        return [queue["name"] for queue in self.http("GET", "queues", self.vhost)]


in_fresh_vhost, with_settings = Place.in_fresh_vhost, Place.with_settings
