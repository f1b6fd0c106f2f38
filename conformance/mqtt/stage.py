"""A vhost with clients of MQTT, and the decorators that give one to a check."""

import functools
import pathlib
import tempfile
from typing import Any

from conformance.certificates import tls_settings
from conformance.modules import SHARED
from conformance.place import Vhost

from .client import Client, dial
from .packets import V5

# The options of a session that outlives its connection, in every version.
LASTING = {"clean": False, "session_expiry": 600}


def queue_of(client_id: str, qos: int) -> str:
    return f"mqtt-subscription-{client_id}qos{qos}"


class Place(Vhost):
    usual_listeners = ("mqtt",)

    def dial(self, version: int = V5, listener: str = "mqtt") -> Client:
        return self.enter_context(Client(dial(self.host, self.broker.ports[listener]), version))

    def attempt(self, client_id: str | bytes, version: int = V5, name: str = "guest", **options: Any) -> Client:
        """Logs in as the user `name`, whose password is its name. The CONNACK may refuse."""
        return self.dial(version).greet(client_id, **{"user": f"{self.vhost}:{name}", "password": name, **options})

    def connect(self, client_id: str, version: int = V5, **options: Any) -> Client:
        client = self.attempt(client_id, version, **options)
        assert client.connack.code == 0, f"{client_id} is refused: {client.connack}"
        return client

    def bindings(self, queue: str) -> list[tuple[str, Any]]:
        """The routing key and the arguments of each."""
        found = self.http("GET", "queues", self.vhost, queue, "bindings")
        return sorted(((each["routing_key"], each["arguments"]) for each in found if each["source"]), key=repr)


in_fresh_vhost, with_settings = Place.in_fresh_vhost, Place.with_settings


@functools.cache
def certificates() -> tuple[pathlib.Path, list[str]]:
    """Returns the folder of ca, server and client, and the settings of a broker that uses them."""
    folder = pathlib.Path(SHARED.enter_context(tempfile.TemporaryDirectory(prefix="coney-mqtt-")))
    return folder, tls_settings(folder)
