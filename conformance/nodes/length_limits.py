"""Queues with a limit in bytes whose messages are in segment files when their nodes start again."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

import pika

from conformance.broker import start_together
from conformance.checks import check, expect, run_all
from conformance.nodes.joining import cluster_of, publish
from conformance.waiting import until

COUNT, SIZE = 8000, 10  # With their headers, these messages are more than a queue keeps in memory.
LARGE_HEADERS = pika.BasicProperties(delivery_mode=2, headers={"trace": "x" * 4000})


def fill(node, kind):
    with node.channel() as channel:
        channel.queue_declare("q", durable=True, arguments={"x-queue-type": kind, "x-max-length-bytes": COUNT * SIZE})
        channel.tx_select()
        for first in range(0, COUNT, 50):
            for number in range(first, first + 50):
                channel.basic_publish("", "q", b"%0*d" % (SIZE, number), LARGE_HEADERS)
            channel.tx_commit()


def keeps_its_messages(kind, nodes):
    with cluster_of(nodes) as made:
        fill(made[0], kind)
        for node in made:
            node.terminate()
        start_together(made)
        full = [{"messages": COUNT, "message_bytes": COUNT * SIZE}]
        until("the queue is full", lambda: made[0].ctl_json("list_queues", "messages", "message_bytes") == full)
        publish(made[-1], "q", bytes(SIZE))
        with made[-1].channel() as channel:
            expect(int(channel.basic_get("q")[2]), 1)


@check("a full classic queue keeps its messages in a restart, and then drops one for a new one")
def classic():
    keeps_its_messages("classic", 1)


@check("a full quorum queue keeps its messages in a restart of all nodes, and then drops one for a new one")
def quorum():
    keeps_its_messages("quorum", 3)


sys.exit(run_all())
