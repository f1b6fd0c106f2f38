"""Queues whose majority is on nodes that never return, in a cluster that keeps its own majority."""

import contextlib
import functools
import json
import pathlib
import shutil
import sys

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.checks import check, expect, run_all
from conformance.nodes.joining import cluster_of, drain, publish, start_together
from conformance.waiting import PATIENCE, freeze, until


def declare(node, kind):
    with node.channel() as channel:
        channel.queue_declare("q", durable=True, arguments={"x-queue-type": kind})


def holders(nodes):
    members = nodes[0].ctl("list_queues", "members", "pid", "slave_pids")
    return [node for node in nodes if node.name in members]


def make_leader(node):
    until(f"{node.name} to lead", lambda: node.run("transfer_leadership", "q", node.name).returncode == 0 and
          node.name in node.ctl("list_queues", "leader", "pid"))


def place(node, wanted):
    node.ctl("set_policy", "ha", "^q$", json.dumps({"ha-mode": "nodes", "ha-params": [wanted.name]}))


def forget(node, lost, *options):
    until(f"{lost.name} to be forgotten", lambda: node.run("forget_cluster_node", lost.name, *options).returncode == 0)


def messages(node, kind):
    if kind != "stream":
        return drain(node, "q")
    with node.channel() as channel:
        channel.basic_qos(prefetch_count=10)
        deliveries = channel.consume("q", arguments={"x-stream-offset": "first"}, inactivity_timeout=PATIENCE)
        return [next(deliveries)[2] for _ in range(2)]


@contextlib.contextmanager
def queue_on_three_of_five(kind):
    """Yields the nodes with a replica, of which the first surely has the message, and the other nodes."""
    with cluster_of(5) as nodes:
        if kind == "classic":
            nodes[0].ctl("set_policy", "ha", "^q$", '{"ha-mode": "exactly", "ha-params": 3}')
        declare(nodes[0], kind)
        publish(nodes[0], "q", b"first message")
        replicas = holders(nodes)
        make_leader(replicas[0])
        make_leader(replicas[1])
        yield replicas, [node for node in nodes if node not in replicas]


def two_of_five(kind, returns):
    with queue_on_three_of_five(kind) as ((survivor, *victims), others):
        for node in victims:
            node.crash()
        for node in victims:
            shutil.rmtree(node.directory / "data")
            if returns:
                node.restart()
            else:
                forget(survivor, node)
        until("the finding", lambda: "majority_lost" in others[0].ctl("list_findings"))
        publish(others[0], "q", b"second message")
        for node in victims if returns else others:
            make_leader(node)
        survivor.crash()
        expect(messages(others[0], kind), [b"first message", b"second message"])


@check("a message that a forgotten node has delivered is still flagged after a restart")
def flag_after_restart():
    with cluster_of(2) as (one, two):
        declare(two, "quorum")
        publish(two, "q", b"first message")
        holder = pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", two.port))
        expect(holder.channel().basic_get("q")[0].redelivered, False)
        two.crash()
        forget(one, two)
        publish(one, "q", b"second message")
        one.restart_cleanly()
        with one.channel() as channel:
            expect([channel.basic_get("q")[0].redelivered for _ in range(2)], [True, False])


@check("a queue keeps its messages when the node to which it was to move is forgotten")
def failed_move():
    with cluster_of(3) as (one, _two, three):
        place(one, one)
        declare(one, "classic")
        publish(one, "q", b"first message")
        freeze(three.process)
        place(one, three)
        three.crash()
        forget(one, three, "--if-safe")
        publish(one, "q", b"second message")
        expect(drain(one, "q"), [b"first message", b"second message"])


@check("a moved queue whose nodes are down is named for every node, if no running node knows where it was led")
def unknown_holder():
    with cluster_of(5) as (one, two, three, holder, heir):
        place(one, holder)
        declare(holder, "classic")
        publish(holder, "q", b"first message")
        freeze(heir.process)
        place(one, heir)
        for node in (heir, holder):
            node.crash()
        for node in (one, two, three):
            node.crash()
        start_together([one, two, three])
        refusal = one.run("forget_cluster_node", "--if-safe", holder.name)
        expect((refusal.returncode, "queue 'q'" in refusal.stderr), (69, True))
        forget(one, heir)
        start_together([holder])
        expect(drain(one, "q"), [b"first message"])


for queue_type in ("quorum", "classic", "stream"):
    for fate, is_back in (("are forgotten", False), ("return with empty disks", True)):
        check(f"a {queue_type} queue keeps its messages and grows again when two of its nodes {fate}")(
            functools.partial(two_of_five, queue_type, is_back))

sys.exit(run_all())
