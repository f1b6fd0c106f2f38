"""What many retained topics cost: memory, the time of a start, and the time of searches that find few of them."""

import argparse
import pathlib
import statistics
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))

from storage_broker import Figures

from conformance.broker import Broker
from conformance.cluster import Cluster
from conformance.mqtt.client import Client, dial
from conformance.mqtt.packets import V5, Kind, publish
from conformance.waiting import until

ROOMS = 100
# Each filter, and the number of topics that it finds.
FILTERS = {"home/7/room7/state": 1, "home/7/#": ROOMS, "home/+/+/alarm": 1, "+/7/+/state": ROOMS}


def connect(node: Broker) -> Client:
    link = dial(node.host, node.ports["mqtt"])
    link.settimeout(120)
    return Client(link).greet("", user="guest", password="guest")


def fill(client: Client, topics: int) -> None:
    for first in range(0, topics, 1000):
        client.write(b"".join(publish(V5, f"home/{n // ROOMS}/room{n % ROOMS}/state", bytes(20), retain=True)
                              for n in range(first, first + 1000)))
        client.send("home/3/room3/alarm", retain=True)
        client.wait(Kind.PUBACK)


def search(node: Broker, topic_filter: str) -> float:
    """Returns the milliseconds from SUBSCRIBE to the last message."""
    with connect(node) as client:
        began = time.monotonic()
        client.subscribe(topic_filter, 0).texts(FILTERS[topic_filter])
        return 1000 * (time.monotonic() - began)


def lets_in(node: Broker) -> bool:
    with connect(node) as client:
        return bool(client.connack.code == 0)


def measure(nodes: list[Broker], topics: int) -> None:
    figures, node = Figures(), nodes[-1]
    until("a CONNACK", lambda: lets_in(nodes[0]))
    with connect(nodes[0]) as writer:
        began = time.monotonic()
        fill(writer, topics)
        figures.add("messages retained", topics / (time.monotonic() - began), "/s")
    for topic_filter in FILTERS:
        times = [search(node, topic_filter) for _ in range(9)]
        figures.add(f"{topic_filter}, median", statistics.median(times), "ms")
        figures.add(f"{topic_filter}, longest", max(times), "ms")
    status = pathlib.Path(f"/proc/{node.pid}/status").read_text()
    figures.add("memory of a node", int(status.split("VmRSS:")[1].split()[0]) / 1024, "MiB")
    began = time.monotonic()
    node.restart_cleanly()
    until("a CONNACK", lambda: lets_in(node))
    search(node, "home/+/+/alarm")
    figures.add("a restart and the first search", time.monotonic() - began, "s")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--topics", type=int, nargs="+", default=[10_000, 1_000_000], help="multiples of 1,000")
    parser.add_argument("--cluster", action="store_true", help="publish and search through different nodes of three")
    options = parser.parse_args()
    for topics in options.topics:
        print(f"{topics:,} topics")
        settings = [f"mqtt.retained_message_store.max_messages = {2 * topics}"]
        with (Cluster if options.cluster else Broker)(settings=settings, listeners=["mqtt"]) as broker:
            measure(broker.nodes if isinstance(broker, Cluster) else [broker], topics)


if __name__ == "__main__":
    main()
