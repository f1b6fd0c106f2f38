"""The brokers that write and read the golden files, and their clients."""

import contextlib
import dataclasses
import pathlib
import socket
from collections.abc import Iterator, Sequence
from typing import Any

from conformance.amqp10 import client as amqp10
from conformance.broker import Broker, free_port, start_together
from conformance.checks import expect
from conformance.mqtt import client as mqtt
from conformance.mqtt.packets import V5
from conformance.streams import client as streams
from conformance.streams.frames import Code
from conformance.targets import Target
from conformance.wire import client as amqp

HERE = pathlib.Path(__file__).resolve().parent
DATA, CLUSTER_BACKUP = HERE / "data-0.4.0.tar.xz", HERE / "cluster-backup-0.4.0.tar.xz"
# Everything is written twice, with one of these words in its names and bodies. The first log file is retired in
# between, which moves the first part to a segment.
PARTS = ("paged", "logged")


@dataclasses.dataclass
class Writing:
    """What differs each time that an archive is written. The times are in milliseconds since 1970."""

    began: int
    ended: int = 0
    released: dict[str, int] = dataclasses.field(default_factory=dict)  # The packet id of each part's open PUBREL.


class GoldenBroker(Broker):
    def __init__(self, settings: Sequence[str], backup: pathlib.Path | None) -> None:
        super().__init__(settings=["cluster_name = golden", *settings], listeners=["mqtt", "stream"])
        self.data, self.backup = self.directory / "data", backup
        self.target = Target(self.uri, f"http://{self.host}:{self.management_port}")
        self.connected: list[mqtt.Client] = []  # These clients stay until the node ends.

    def command(self) -> list[str | pathlib.Path]:
        restore: list[str | pathlib.Path] = ["--restore", self.backup] if self.backup else []
        return [*super().command(), *restore]

    def amqp(self) -> amqp.Client:
        return amqp.Client(self.target)

    def amqp10(self) -> amqp10.Client:
        return amqp10.Client(self.host, self.port)

    def mqtt(self, client_id: str, version: int = V5, **options: Any) -> mqtt.Client:
        client = mqtt.Client(mqtt.dial(self.host, self.ports["mqtt"]), version).greet(client_id, **options)
        expect(client.connack.code, 0)
        return client

    def stream(self) -> streams.Client:
        client = streams.Client(socket.create_connection((self.host, self.ports["stream"])))
        expect(client.enter("guest", "guest"), Code.OK)
        return client


def single_node() -> list[GoldenBroker]:
    return [GoldenBroker(["nodename = rabbit@localhost"], None)]


def three_nodes(backup: pathlib.Path | None = None) -> list[GoldenBroker]:
    hosts = [f"127.0.0.{number}" for number in (1, 2, 3)]
    shared = [f"cluster_formation.classic_config.nodes.{n} = rabbit@{host}" for n, host in enumerate(hosts, 1)]
    shared += ["cluster.secret = conformance", f"cluster.port = {free_port()}", "mqtt.durable_queue_type = quorum"]
    return [GoldenBroker([*shared, f"nodename = rabbit@{host}", f"cluster.ip = {host}"], backup) for host in hosts]


@contextlib.contextmanager
def running(nodes: list[GoldenBroker]) -> Iterator[list[GoldenBroker]]:
    try:
        start_together(nodes)
        yield nodes
    finally:
        for node in nodes:
            node.kill()
            for client in node.connected:
                client.drop()
