"""What more shards cost, and which thread would limit a machine that has a core for each of them."""

import argparse
import collections
import contextlib
import pathlib
import resource
import time
from collections.abc import Iterator

import pika
from cluster_nodes import Nodes, bench
from memory import connect, declare, figures, mebibytes
from scenarios import CONFIRMS, PERSISTENT, QUORUM

from conformance.broker import Broker


def thread_times(node: Broker) -> collections.Counter[str]:
    """Nanoseconds of processor time by the name of the thread."""
    used: collections.Counter[str] = collections.Counter()
    for task in pathlib.Path(f"/proc/{node.pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            used[(task / "comm").read_text().strip()] += int((task / "schedstat").read_text().split()[0])
    return used


@contextlib.contextmanager
def measured(nodes: list[Broker]) -> Iterator[list[collections.Counter[str]]]:
    """The list has the threads of each node after the block."""
    used = [thread_times(node) for node in nodes]
    yield used
    used[:] = [thread_times(node) - before for node, before in zip(nodes, used, strict=True)]


def settled_kibibytes(node: Broker) -> float:
    time.sleep(6)  # The statistics have arrived by then.
    return 1024 * mebibytes(node, "RssAnon")


def queues(settings: list[str]) -> None:
    with Broker(settings=settings) as node:
        empty = settled_kibibytes(node)
        figures.add("an empty node", empty / 1024, "MiB")
        count = len(declare(node, "classic", 20_000))
        figures.add("a bound queue", (settled_kibibytes(node) - empty) / count, "KiB")


def clients(settings: list[str], count: int = 10_000) -> None:
    with Broker(settings=settings, listeners=["mqtt"]) as node, contextlib.ExitStack() as crowd:
        empty = settled_kibibytes(node)
        for number in range(count):
            client = crowd.enter_context(connect(node))
            client.greet(f"device{number}", user="guest", password="guest").subscribe(f"devices/{number}")
        figures.add("a subscribed MQTT client", (settled_kibibytes(node) - empty) / count, "KiB")


def use_temporary_queues(node: Broker, count: int, binds: bool) -> None:
    with pika.BlockingConnection(pika.ConnectionParameters(node.host, node.port)) as connection:
        channel = connection.channel()
        for _ in range(count):
            name = channel.queue_declare("", exclusive=True).method.queue
            if binds:
                channel.queue_bind(name, "amq.topic", name)
            channel.queue_delete(name)


def declarations(settings: list[str], count: int = 1000) -> None:
    with Broker(settings=settings) as node, measured([node]) as used:
        use_temporary_queues(node, count, binds=True)
    figures.add("declare, bind and delete", used[0].total() / count / 1e6, "ms")
    with Nodes(settings=settings) as cluster, measured(cluster.nodes) as used:
        use_temporary_queues(cluster.nodes[0], count, binds=False)
    busiest = max(threads["coney-topology"] for threads in used)
    figures.add("a temporary queue, busiest of three topology threads", busiest / count / 1e6, "ms")


def traffic(name: str, nodes: list[Broker], *words: str, seconds: int = 5) -> None:
    first, *others = (f"amqp://{node.host}:{node.port}" for node in nodes)
    with measured(nodes) as used:
        rate = bench(first, "throughput", "--queues", 64, "--publishers", 16, "--consumers", 64, "--warm-up", 0,
                     "--time", seconds, *(f"--spread-to={uri}" for uri in others), *words)["delivered_per_second"]
    figures.add(f"{name}: a message", sum(threads.total() for threads in used) / (rate * seconds) / 1e3, "us")
    share, thread = max((own / threads.total(), thread) for threads in used for thread, own in threads.items())
    figures.add(f"{name}: busiest thread, {thread}", 100 * share, "% of its node")
    figures.add(f"{name}: most memory of a node", max(mebibytes(node, "VmHWM") for node in nodes), "MiB")


def classic(settings: list[str]) -> None:
    with Broker(settings=settings) as node:
        traffic("64 classic queues", [node])


def replicated(settings: list[str]) -> None:
    with Nodes(settings=settings) as cluster:
        traffic("64 quorum queues", cluster.nodes, *PERSISTENT, *CONFIRMS, *QUORUM)


LOADS = {load.__name__: load for load in (queues, clients, declarations, classic, replicated)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", action="append", choices=list(LOADS), help="run this load; repeatable")
    parser.add_argument("--shards", type=int, nargs="+", default=[2, 16, 64])
    options = parser.parse_args()
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    for shards in options.shards:
        print(f"{shards} shards")
        for load in options.only or LOADS:
            LOADS[load]([f"shards = {shards}"])


if __name__ == "__main__":
    main()
