"""What an operator does with the nodes of a cluster: takes them down one by one, and saves what is left."""

import contextlib
import json
import pathlib
import shutil
import subprocess
import sys

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from checks import check, expect, run_all
from nodes.scene import (
    PERSISTENT,
    channel_at,
    cluster,
    coneyctl,
    refusal,
    run,
    succeeds,
    until,
    without,
)

QUORUM = {"x-queue-type": "quorum"}


def rows(*words, number=0):
    return json.loads(coneyctl(*words, "--formatter", "json", number=number))


def leads(node, number=0):
    """Its queues, as node NUMBER knows it."""
    return [row["name"] for row in rows("list_queues", "name", "leader", number=number) if row["leader"] == node]


def fails(*words, number=0):
    """Exit code and what is said."""
    done = cluster.nodes[number].run("-q", *words)
    return done.returncode, done.stderr


@contextlib.contextmanager
def drained(number):
    coneyctl("drain", number=number)
    try:
        yield cluster.name_of(number)
    finally:
        coneyctl("revive", number=number)


@contextlib.contextmanager
def queues(prefix, count):
    """Quorum queues that the first node leads."""
    names = [f"{prefix}.{number}" for number in range(count)]
    with channel_at(0) as channel:
        for name in names:
            channel.queue_declare(name, durable=True, arguments=QUORUM)
    yield names
    with channel_at(1) as channel:
        for name in names:
            channel.queue_delete(name)


@check("a node in maintenance ends its connections and takes none, until it is revived")
def turned_away():
    with contextlib.suppress(pika.exceptions.AMQPError), channel_at(0) as channel:
        with drained(0) as name:
            expect(refusal(lambda: channel.connection.process_data_events(5)),
                   (320, "CONNECTION_FORCED - Node was put into maintenance mode"))
            try:
                with channel_at(0):
                    raise AssertionError("a drained node has taken a connection")
            except pika.exceptions.AMQPConnectionError:
                pass
            for other in range(3):
                expect(rows("cluster_status", number=other)["maintenance_status"][name], "marked for maintenance")
        with channel_at(0) as again:
            again.queue_declare("again", exclusive=True)
        expect(set(rows("cluster_status", number=1)["maintenance_status"].values()), {"not under maintenance"})


@check("others lead the queues of a node in maintenance, old and new ones, and lose nothing")
def leads_nothing():
    with queues("led", 20) as names, channel_at(1) as channel:
        channel.confirm_delivery()
        for name in names:
            channel.basic_publish("", name, b"before", PERSISTENT)
        with drained(0) as away:
            expect(leads(away), [])
            until("the others to know it", lambda: leads(away, 1) == [])
            channel.queue_declare("led.new", durable=True, arguments={**QUORUM, "x-queue-leader-locator": "balanced"})
            code, text = fails("transfer_leadership", "led.new", away, number=1)
            expect((code != 0, "in maintenance" in text), (True, True))
            coneyctl("rebalance", "all", number=1)
            for name in names:
                channel.basic_publish("", name, b"during", PERSISTENT)
            expect(leads(away), [])
        for name in names:
            expect([channel.basic_get(name, auto_ack=True)[2] for _ in range(3)], [b"before", b"during", None])
        channel.queue_delete("led.new")


@check("who takes nodes down waits until no queue needs them, and is told when that takes too long")
def awaits_quorum():
    waits = ("await_online_quorum_plus_one", "await_online_synchronized_mirror",
             "check_if_node_is_mirror_sync_critical")
    coneyctl("set_policy", "mirrored", "^mirrored", '{"ha-mode": "all"}')
    with queues("awaited", 3), channel_at(0) as channel:
        channel.queue_declare("mirrored", durable=True)
        coneyctl("sync_queue", "mirrored")
        expect(coneyctl("cancel_sync_queue", "mirrored"), "not_syncing\n")
        channel.queue_declare("single", durable=True)
        expect(fails("sync_queue", "single"), (69, "Error:\nnot_mirrored\n"))
        for wait in waits:
            coneyctl(wait)
        with without(2):
            until("the loss", lambda: fails("check_if_node_is_quorum_critical")[0] == 69)
            code, text = fails("await_online_quorum_plus_one", "-t", "0.5")
            expect((code, "time is up, no quorum + 1 online" in text), (70, True))
            expect(fails("await_online_synchronized_mirror", "-t", "0.5")[0], 70)
            expect("queue 'mirrored' in vhost '/' would lose its only" in fails(waits[2])[1], True)
            lagging = cluster.nodes[0].get("/coney/replication")["lagging_nodes"]
            expect([(node["name"], node["down"]["count"]) for node in lagging], [(cluster.name_of(2), 4)])
            departure = cluster.nodes[0].get(f"/coney/nodes/{cluster.name_of(0)}/departure")
            expect((departure["without_majority"]["count"], departure["away"]["first"][0]["name"]), (4, "single"))
        for wait in waits:
            coneyctl(wait)
        for name in ("mirrored", "single"):
            channel.queue_delete(name)
    coneyctl("clear_policy", "mirrored")


@check("a node that has lost its disk counts for a majority once it has the messages again")
def copies_first():
    with queues("copied", 1) as names, channel_at(0) as channel:
        channel.confirm_delivery()
        for _ in range(1500):
            channel.basic_publish("", names[0], bytes(20_000), PERSISTENT)
        cluster.kill_node(2)
        shutil.rmtree(cluster.nodes[2].directory / "data")
        cluster.restart_node(2)
        coneyctl("await_online_quorum_plus_one")
        expect([row["Membership"] for row in rows("quorum_status", names[0])], ["voter"] * 3)


@check("a start ends the maintenance of a node, and the others know")
def start_ends_it():
    coneyctl("drain", number=2)
    with without(2):
        pass
    with channel_at(2) as channel:
        channel.queue_declare("started", exclusive=True)
    for number in range(3):
        expect(set(rows("cluster_status", number=number)["maintenance_status"].values()), {"not under maintenance"})


@check("the last node goes on alone when the others are lost, and new ones get its queues")
def majority_lost():
    """Ends the cluster that the other checks use: this one comes last."""
    bodies = [b"%d" % number for number in range(200)]
    with channel_at(1) as other:
        other.queue_declare("elsewhere", durable=True)
    with channel_at(0) as channel:
        channel.queue_declare("kept", durable=True, arguments=QUORUM)
        channel.queue_declare("here", durable=True)
        channel.confirm_delivery()
        for body in bodies:
            for queue in ("kept", "here"):
                channel.basic_publish("", queue, body, PERSISTENT)
    until("all nodes to have them", lambda: all(
        row["Last Log Index"] == row["Commit Index"] for row in rows("quorum_status", "kept")))
    for number in (1, 2):
        cluster.kill_node(number)
        shutil.rmtree(cluster.nodes[number].directory / "data")
    expect(fails("recover_majority", "--yes")[0] != 0, True)  # it is running
    coneyctl("stop_app")
    asked = subprocess.run([*cluster.tool(), "recover_majority"], input="no\n", capture_output=True, text=True,
                           check=False)
    expect((asked.returncode, "queue 'elsewhere' in vhost '/'\n" in asked.stdout,
            "queue 'kept' in vhost '/': 200 messages on this node" in asked.stdout), (64, True, True))
    coneyctl("recover_majority", "--yes")
    coneyctl("start_app")
    with channel_at(0) as channel:
        channel.confirm_delivery()
        until("the leader", succeeds(lambda: channel.basic_publish("", "kept", b"after", PERSISTENT)))
        channel.queue_declare("new", durable=True)
        expect(refusal(lambda: channel.queue_declare("elsewhere", passive=True))[0], 404)
    for number in (1, 2):
        cluster.restart_node(number)
        coneyctl("grow", cluster.name_of(number), "all")
    until("three members", lambda: [row["Membership"] for row in rows("quorum_status", "kept")] == ["voter"] * 3)
    with without(0), channel_at(1) as other:
        until("the next leader", succeeds(lambda: other.queue_declare("kept", passive=True)))
        expect([other.basic_get("kept", auto_ack=True)[2] for _ in range(202)], [*bodies, b"after", None])
    with channel_at(2) as other:
        expect([other.basic_get("here", auto_ack=True)[2] for _ in range(201)], [*bodies, None])


sys.exit(run(run_all))
