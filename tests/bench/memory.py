"""What many objects cost: small backlogs under a low limit, offline sessions, idle groups, and ever new names."""

import argparse
import itertools
import pathlib
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))

from storage_broker import Figures

from conformance.amqp10 import client as amqp10
from conformance.broker import Broker
from conformance.cluster import Cluster
from conformance.guards.stage import Place
from conformance.mqtt import packets
from conformance.mqtt.client import Client, dial
from conformance.waiting import until

figures = Figures()


def mebibytes(node: Broker, field: str = "VmRSS") -> float:
    return int(pathlib.Path(f"/proc/{node.pid}/status").read_text().split(f"{field}:")[1].split()[0]) / 1024


def idle_percent(nodes: list[Broker], seconds: int) -> float:
    def used() -> float:
        files = (file for node in nodes for file in pathlib.Path(f"/proc/{node.pid}/task").glob("*/schedstat"))
        return sum(int(file.read_text().split()[0]) for file in files) / 1e9
    before = used()
    time.sleep(seconds)
    return 100 * (used() - before) / seconds


def connect(node: Broker) -> Client:
    return Client(dial(node.host, node.ports["mqtt"]))


def declare(node: Broker, kind: str, count: int) -> list[str]:
    """Each queue gets the MQTT topic of its name."""
    names = [f"{kind}{number}" for number in range(count)]
    for first in range(0, count, 500):
        part = names[first:first + 500]
        node.api("POST", "/definitions/%2F", {
            "queues": [{"name": name, "durable": True, "arguments": {"x-queue-type": kind}} for name in part],
            "bindings": [{"source": "amq.topic", "destination": name, "destination_type": "queue", "routing_key": name}
                         for name in part]})
    return names


def fill(node: Broker, topics: list[str], count: int, size: int) -> None:
    with connect(node).greet("", user="guest", password="guest") as client:
        for first in range(0, len(topics), 20):
            sent = [client.send(topic, bytes(size)) for topic in topics[first:first + 20] for _ in range(count)]
            for _ in sent:
                client.wait(packets.Kind.PUBACK)


def backlogs(scale: float) -> None:
    with Broker(settings=["vm_memory_high_watermark.absolute = 256MiB"], listeners=["mqtt"]) as node:
        names = declare(node, "classic", int(20_000 * scale)) + declare(node, "stream", int(2000 * scale))
        fill(node, names, 10, 20_000)
        figures.below(f"{len(names):,} backlogs of 200 kB, most memory", mebibytes(node, "VmHWM"), "MiB", 256)
        node.crash()
        node.restart(120)
        until("the messages", lambda: node.get("/overview")["queue_totals"].get("messages") == 10 * len(names), 1, 300)
        until("the end of the reads", lambda: idle_percent([node], 2) < 10, patience=300)
        figures.below("the same after kill -9", mebibytes(node, "VmHWM"), "MiB", 256)


def sessions(scale: float) -> None:
    with Broker(listeners=["mqtt"]) as node:
        names = [f"device{number}" for number in range(int(100_000 * scale))]
        for first in range(0, len(names), 200):
            clients = {name: connect(node) for name in names[first:first + 200]}
            for name, client in clients.items():
                client.write(packets.connect(name, user="guest", password="guest", session_expiry=86_400) +
                             packets.subscribe(packets.V5, {name: 1}))
            for client in clients.values():
                client.wait(packets.Kind.CONNACK)
                client.wait(packets.Kind.SUBACK)
                client.disconnect()
        fill(node, names, 10, 100)
        time.sleep(60)
        figures.below(f"{len(names):,} sessions with ten messages each", mebibytes(node), "MiB", 400)
        figures.below("their processor time", idle_percent([node], 60), "% of a core", 1)


def groups(scale: float) -> None:
    with Cluster() as cluster:
        count = sum(len(declare(cluster.nodes[0], kind, int(5000 * scale))) for kind in ("quorum", "stream"))
        time.sleep(20)
        figures.add(f"{count:,} quorum queues and streams, just used", idle_percent(cluster.nodes, 120), "% of a core")
        figures.below("the same, idle for minutes", idle_percent(cluster.nodes, 240), "% of a core", 3)


def use_new_names(node: Broker, name: str) -> None:
    with Place(node) as place:
        place.mqtt().connect(name, session_expiry=1).subscribe(name).publish(name, retain=True)
        place.mqtt().connect(f"{name}-clean").publish(name, "", retain=True)
        place.streams().writer(f"{name}-stream", name).publish([b"x"])
        client = place.amqp10()
        client.declare(name, "quorum")
        client.sender(amqp10.at_queue(name)).send(amqp10.durable(b"x"))
        place.tap(name)
        place.stomp().connect().call("SEND", "x", destination=f"/queue/{name}-stomp")
        for queue in name, f"{name}-stream", f"{name}-stomp":
            place.http("DELETE", "queues", "/", queue)


def churn(scale: float) -> None:
    with Cluster(listeners=Place.usual_listeners) as cluster:
        numbers = itertools.count()
        for quarter in range(1, 5):
            end = time.monotonic() + 900 * scale
            while time.monotonic() < end:
                number = next(numbers)
                use_new_names(cluster.nodes[number % 3], f"name{number}")
                time.sleep(0.2)
            most = max(mebibytes(node, "RssAnon") for node in cluster.nodes)
            figures.add(f"heap after quarter {quarter}, {number:,} rounds", most, "MiB")


LOADS = {"churn": churn, "backlogs": backlogs, "sessions": sessions, "groups": groups}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("loads", nargs="*", default=["backlogs", "sessions", "groups"], help=", ".join(LOADS))
    parser.add_argument("--scale", type=float, default=1, help="multiplies the numbers of objects, and the hour")
    options = parser.parse_args()
    for load in options.loads:
        LOADS[load](options.scale)


if __name__ == "__main__":
    main()
