"""The brokers of the stream protocol's benchmark. Each function is a context that starts one and yields its nodes."""

import contextlib
import dataclasses
import os
import pathlib
from collections.abc import Iterator, Sequence

import rabbitmq4

from conformance.broker import Broker, Server, free_port
from conformance.cluster import Cluster


@dataclasses.dataclass(frozen=True)
class Nodes:
    host: str
    ports: list[int]  # One is enough, because clients ask that node for the others.
    pids: list[int]
    directories: list[pathlib.Path]


def _nodes_of(servers: Sequence[Server], ports: list[int]) -> Nodes:
    return Nodes(servers[0].host, ports, [each.pid for each in servers], [each.directory for each in servers])


@contextlib.contextmanager
def coney(program: pathlib.Path, size: int, settings: Sequence[str]) -> Iterator[Nodes]:
    """Raises BrokerFailed afterwards if a node has logged an internal error or does not stop cleanly."""
    os.environ["CONEY_BINARY"] = str(program)
    broker = Broker(settings=settings) if size == 1 else Cluster(settings=settings)
    servers = broker.nodes if isinstance(broker, Cluster) else [broker]
    ports = [free_port() for _ in servers]
    for server, port in zip(servers, ports, strict=True):
        server.configure(*rabbitmq4.stream_listener(server.host, port))
    with broker:
        yield _nodes_of(servers, ports)


@contextlib.contextmanager
def rabbitmq(root: pathlib.Path, size: int) -> Iterator[Nodes]:
    with rabbitmq4.running(root, size) as servers:
        yield _nodes_of(servers, [server.ports["stream"] for server in servers])
