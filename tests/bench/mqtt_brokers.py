"""The brokers of the MQTT benchmark. Each is a context that starts a fresh broker and yields its nodes.

All have the same window of unacknowledged QoS 1 deliveries, `in_flight`, and none limits a subscriber's backlog.
"""

import contextlib
import functools
import getpass
import os
import pathlib
import socket
import sys
from collections.abc import Callable, Iterator, Sequence

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import Broker, Server
from conformance.cluster import Cluster
from conformance.unpacked import MOSQUITTO
from conformance.waiting import until

CONNECT = b"\x10\x11\x00\x04MQTT\x04\x02\x00\x3c\x00\x05probe"
ACCEPTED = b"\x20\x02\x00\x00"
DISCONNECT = b"\xe0\x00"


def accepts_clients(host: str, port: int) -> bool:
    try:
        with socket.create_connection((host, port), 5) as link:
            link.sendall(CONNECT)
            answer = link.recv(len(ACCEPTED))
            link.sendall(DISCONNECT)
            return answer == ACCEPTED
    except OSError:
        return False


class Mosquitto(Server):
    def __init__(self, in_flight: int) -> None:
        self.root = MOSQUITTO.root()
        super().__init__()
        self.ports = {"mqtt": self.port}
        self.environment = {**os.environ, "LD_LIBRARY_PATH": ":".join(map(str, self.root.glob("**/lib/*-linux-gnu")))}
        self.config = self.directory / "mosquitto.conf"
        settings = [f"listener {self.port} {self.host}", "allow_anonymous true", f"user {getpass.getuser()}",
                    f"max_inflight_messages {in_flight}", "max_queued_messages 0"]
        self.config.write_text("".join(f"{line}\n" for line in settings))

    def command(self) -> list[str | pathlib.Path]:
        return [self.root / "usr" / "sbin" / "mosquitto", "--config-file", self.config]

    def is_ready(self, logged: Callable[[], str]) -> bool:
        return accepts_clients(self.host, self.port)


@contextlib.contextmanager
def mosquitto(in_flight: int) -> Iterator[list[Mosquitto]]:
    server = Mosquitto(in_flight).start()
    try:
        yield [server]
    finally:
        server.kill()


@contextlib.contextmanager
def coney(kind: type[Broker] | type[Cluster], in_flight: int) -> Iterator[list[Broker]]:
    """Raises BrokerFailed afterwards if a node has logged an internal error or does not stop cleanly."""
    with kind(settings=[f"mqtt.prefetch = {in_flight}", "mqtt.mailbox_soft_limit = 0"], listeners=["mqtt"]) as broker:
        nodes = broker.nodes if isinstance(broker, Cluster) else [broker]
        until("a CONNACK from every node", lambda: all(accepts_clients(one.host, one.ports["mqtt"]) for one in nodes))
        yield nodes


BROKERS: dict[str, Callable[[int], contextlib.AbstractContextManager[Sequence[Broker | Mosquitto]]]] = {
    "coney": functools.partial(coney, Broker), "cluster": functools.partial(coney, Cluster), "mosquitto": mosquitto}
