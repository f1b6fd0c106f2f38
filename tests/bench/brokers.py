"""The brokers of a comparison. Each has a name, a uri and a pid, and runs from its construction until stop().

reached_for() returns the nodes that serve a scenario, or None if the broker cannot serve it.
"""

import contextlib
import pathlib
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from typing import NamedTuple

import rabbitmq4
from scenarios import Scenario

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
sys.path.append(str(ROOT))

from conformance import broker
from conformance.broker import BrokerFailed, free_port  # the benchmarks import these from here
from conformance.certificates import certificate, tls_settings
from conformance.cluster import Cluster
from conformance.listeners import settings_of
from conformance.rabbitmq.server import PlainRabbitMQ


class Address(NamedTuple):
    uri: str
    pid: int


def bench_words(scenario: Scenario, nodes: Sequence[Address | broker.Server]) -> list[str]:
    """The arguments with which coney-bench runs the scenario against these nodes, and prints JSON."""
    spread = [f"--spread-to={node.uri}" for node in nodes[1:] if scenario.fans_out()]
    return [f"--uri={nodes[0].uri}", *(f"--pid={node.pid}" for node in nodes), "--json=-", scenario.mode,
            *scenario.options, *spread]


class PlainNode:
    """A single node without TLS."""

    def reached_for(self, scenario):
        return None if scenario.tls or scenario.nodes != 1 else [self]


class Coney(PlainNode, broker.Coney):
    name = "coney"

    def __init__(self, binary, settings="", within=()):
        """`settings`: more lines of the configuration."""
        super().__init__(binary, settings.splitlines(), within=within)
        self.start()


class WholeConey(Coney):
    """Also listens for TLS, and starts a cluster of the same program for the first scenario that needs one."""

    def __init__(self, binary, name="coney", listeners=()):
        self.ports = {listener: free_port() for listener in listeners}
        self.name, self.cluster, self.tls_port = name, None, free_port()
        self.certificates = tempfile.TemporaryDirectory()
        tls = tls_settings(pathlib.Path(self.certificates.name))
        super().__init__(binary, "\n".join([*tls, *settings_of(self.ports), f"listeners.ssl.default = {self.tls_port}"]))

    def reached_for(self, scenario):
        if scenario.tls:
            return [Address(f"amqps://guest:guest@{self.host}:{self.tls_port}/", self.pid)]
        if scenario.nodes == 1:
            return super().reached_for(scenario)
        if not self.cluster:
            cluster = Cluster()
            for node in cluster.nodes:
                node.program = self.program
            self.cluster = cluster.start()
        return self.cluster.nodes

    def stop(self, patience=None):
        self.certificates.cleanup()
        return (self.cluster.stop() if self.cluster else []) + super().stop(patience)


class SplitConey(Coney):
    """Two shards, and the queue on the first. A client goes to the one with fewer connections, so idle ones steer it."""

    # Who is on the other shard, and how many more idle connections the first has for that.
    SPLITS = {"consumer": 0, "publisher": -1, "both": 4, "nobody": -4}

    def __init__(self, binary, bench, split):
        super().__init__(binary, "shards = 2\nhandshake_timeout = infinity\n")
        self.words = ["--queue", "split", "--durable"]
        time.sleep(0.2)  # until it has seen the last connection end
        subprocess.run([bench, "--uri", self.uri, "throughput", "--identical", *self.words, "--time", "0.1",
                        "--rate", "1000"], check=True, stdout=subprocess.DEVNULL)
        time.sleep(0.2)
        more = self.SPLITS[split]
        self.idle = []
        for _ in range(2 * abs(more)):
            self.idle.append(socket.create_connection(("127.0.0.1", self.port)))
            self.idle[-1].sendall(b"AMQP\x00\x00\x09\x01")
            self.idle[-1].recv(1)
        for link in self.idle[more > 0::2]:
            link.close()


class Limit(PlainNode, broker.Server):
    """No broker: one FIFO in memory, which marks what the machine can do."""

    def __init__(self, bench, copies=0):
        """With `copies`, messages are synced in so many files, as on so many nodes."""
        super().__init__()
        self.name, self.bench, self.copies = "synced limit" if copies else "limit", bench, copies
        self.variants = {}  # The same program with other options, once a scenario needs them.
        self.start()

    def command(self) -> list[str | pathlib.Path]:
        syncs = ["--sync-in", str(self.directory), "--copies", str(self.copies)] if self.copies else []
        return [self.bench, "--uri", self.uri, "limit", *syncs]

    def reached_for(self, scenario):
        if not scenario.is_for_limit() or (self.copies and not scenario.is_persistent()):
            return None
        if scenario.fans_out():
            kind, copies = FanOutLimit, 0
        elif not self.copies and scenario.tls:
            kind, copies = TlsLimit, 0
        elif self.copies and scenario.nodes != 1:
            kind, copies = Limit, scenario.nodes
        else:
            return super().reached_for(scenario)
        if kind not in self.variants:
            self.variants[kind] = kind(self.bench, copies)
        return [self.variants[kind]]

    def stop(self, patience=None):
        return [line for variant in self.variants.values() for line in variant.stop()] + super().stop(patience)


class FanOutLimit(Limit):
    """The limit program, which gives every message to every consumer."""

    def command(self) -> list[str | pathlib.Path]:
        return [*super().command(), "--fanout"]


class TlsLimit(Limit):
    """The limit program with TLS for its clients."""

    @property
    def uri(self) -> str:
        return super().uri.replace("amqp:", "amqps:")

    def command(self) -> list[str | pathlib.Path]:
        certificate(self.directory, "limit")
        return [*super().command(), "--cert", self.directory / "limit.pem", "--key", self.directory / "limit.key"]

    def is_ready(self, logged: Callable[[], str]) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex((self.host, self.port)) == 0


class RabbitMQ(PlainNode, PlainRabbitMQ):
    name = "rabbitmq"

    def __init__(self):
        super().__init__()
        self.start()


class RabbitMQ4:
    """Starts one node or three for the first scenario that needs them."""

    name = "rabbitmq"

    def __init__(self, root: pathlib.Path) -> None:
        self.root, self.stack = root, contextlib.ExitStack()
        self.nodes: dict[int, list[rabbitmq4.RabbitNode]] = {}

    def reached_for(self, scenario: Scenario) -> list[rabbitmq4.RabbitNode] | None:
        if scenario.tls:
            return None
        if scenario.nodes not in self.nodes:
            self.nodes[scenario.nodes] = self.stack.enter_context(rabbitmq4.running(self.root, scenario.nodes))
        return self.nodes[scenario.nodes]

    def stop(self) -> None:
        self.stack.close()
