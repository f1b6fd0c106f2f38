"""A connection whose login is slow does not replace a newer connection of its client."""

import threading
import time

from conformance.broker import Broker
from conformance.checks import check, expect
from conformance.cluster import Cluster
from conformance.mqtt import packets
from conformance.mqtt.packets import Kind
from conformance.mqtt.stage import LASTING, Place
from conformance.waiting import PATIENCE, until

from .servers import WebServer


def overtake_slow_login(kind: type) -> None:
    may_answer = threading.Event()
    with WebServer(lambda _: "allow" if may_answer.wait(PATIENCE) else "deny") as server, Place.own_broker(
            "auth_backends.1 = internal", "auth_backends.2 = http", *server.backend_settings(), kind=kind) as place:
        writer = place.connect("writer")
        for number, rest in enumerate((b"", b"\xe0\0")):  # The second client gives up with DISCONNECT.
            name, late = f"device-{number}", place.dial()
            may_answer.clear()
            server.take()
            late.write(packets.connect(name, user="slow", password="word"))
            until("the question to the backend", lambda: server.requests)
            time.sleep(0.15)  # CONNECTs within 0.1 s count as simultaneous.
            place.connect(name, **LASTING).subscribe(name).disconnect()
            late.write(rest)
            writer.publish(name, "kept")
            may_answer.set()
            expect(late.wait(Kind.CONNACK).code, 0x88)  # Server unavailable.
            expect(place.connect(name, **LASTING).texts(1), ["kept"])


@check("an MQTT CONNECT that has waited for its login does not wipe a newer session")
def alone() -> None:
    overtake_slow_login(Broker)


@check("nor does it in a cluster")
def in_cluster() -> None:
    overtake_slow_login(Cluster)
