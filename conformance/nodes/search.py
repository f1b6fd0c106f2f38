"""Searching a vhost on three nodes, and reading a message with coneyctl."""

import decimal
import itertools
import pathlib
import sys
import zlib
from typing import Any

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import free_port
from conformance.checks import check, expect, run_all
from conformance.nodes.joining import Peer, cluster_of, nodes, publish
from conformance.waiting import until

QUEUES: dict[str, dict[str, Any]] = {
    "a.quorum": {"x-queue-type": "quorum"}, "b.stream": {"x-queue-type": "stream"}, "c.classic": {"x-max-priority": 2}}
LENGTH, EVERY = 3000, 250
NEEDLES = [(queue, number) for queue in QUEUES for number in range(0, LENGTH, EVERY)]


def page_of(node: Peer, query: str) -> Any:
    return node.api("GET", f"/coney/search/%2F?{query}")[1]


def search(asked: list[Peer], query: str, cursor: str = "") -> tuple[list[Any], set[str]]:
    """Asks the nodes in turn, as a load balancer would. Returns the matches, and the queues with gaps."""
    rows, gaps, turns = [], set(), itertools.cycle(asked)
    while cursor is not None:
        page = page_of(next(turns), f"{query}&from={cursor}")
        rows += page["messages"]
        gaps |= {gap["queue"] for gap in page["gaps"]}
        cursor = page["next"]
    return rows, gaps


def numbers(rows: list[Any]) -> list[tuple[str, int]]:
    return sorted((row["queue"], int(row["properties"]["message_id"])) for row in rows)


def fill(node: Peer) -> None:
    for queue, arguments in QUEUES.items():
        with node.channel() as channel:
            channel.queue_declare(queue, durable=True, arguments=arguments)
            for number in range(LENGTH):
                channel.basic_publish("", queue, (b"hay" if number % EVERY else b"needle").ljust(500),
                                      pika.BasicProperties(delivery_mode=2, message_id=str(number),
                                                           priority=number % 3))
        publish(node, queue, b"last")


@check("a search goes on through any node and a change of leader, and names the queues that are down")
def through_all_nodes() -> None:
    with cluster_of(3) as (first, second, third):
        fill(first)
        rows, gaps = search([first, second, third], "text=needle&limit=5")
        expect((numbers(rows), gaps), (NEEDLES, set()))
        expect({row["on_disk"] for row in rows}, {True, False})
        with second.channel() as channel:
            expect(channel.basic_get("a.quorum")[2], b"last")  # The default priority is above the others.
            held = channel.basic_get("a.quorum")[1].message_id
            rows, _ = search([third], f"message_id={held}")
            expect([row["state"] for row in rows], ["unacked", "ready", "ready"])

        begun = page_of(first, "text=needle&limit=5")
        first.crash()
        rows, gaps = search([second, third], "text=needle&limit=5", begun["next"])
        expect(numbers(begun["messages"] + rows), [each for each in NEEDLES if each[0] != "c.classic"])
        expect(gaps, {"c.classic"})
        done = second.run("search_messages", "--message-id", "7", merged=True)
        expect((done.returncode, "b.stream\t0-7\t" in done.stdout, "c.classic: unavailable" in done.stdout),
               (69, True, True))

        second.crash()
        until("the node to be cut off", lambda: page_of(third, "text=x&queues=none")["cut_off"])
        expect(search([third], "text=needle"), ([], set(QUEUES)))


@check("coneyctl finds a compressed message, continues behind its limit, and shows the message exactly")
def exactly() -> None:
    body = '{"order":1541815603606036481,"price":1.10,"price":2}'
    headers = {"compression": "application/x-gzip", "price": decimal.Decimal("1.15"),
               "customer": {"id": 9007199254740993}, "trace": "Error\x1b[2J\n\tat pay"}
    with nodes(Peer(1, free_port(), is_alone=True)) as (node,), node.channel() as channel:
        channel.confirm_delivery()
        for queue in ("a", "b"):
            channel.queue_declare(queue, durable=True, arguments={"x-queue-type": "quorum"})
            channel.basic_publish("", queue, zlib.compress(body.encode()), pika.BasicProperties(headers=headers))
        words = ("search_messages", "--text", "1541815603606036481")
        cursor = node.ctl(*words, "--limit", "1", merged=True).split("--from ")[1].strip()
        (row,) = node.ctl_json(*words, "--from", cursor)
        expect((row["queue"], row["payload"]), ("b", body))
        shown = node.ctl("show_message", "b", row["cursor"])
        parts = (body, "price: 1.15\n", '{"id":9007199254740993}', "Error\\033[2J\n    \tat pay", "unpacked from zlib")
        expect([part for part in parts if part not in shown], [])
        expect(node.run("show_message", "b", "99").returncode, 65)
        expect(["unpacked" in node.ctl("get_messages", "b", *more) for more in ([], ["--exact"])], [False, True])


sys.exit(run_all())
