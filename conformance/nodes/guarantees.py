"""What a cluster guarantees when faults meet features: timers, lost links, pauses, lost majorities and backups."""

import pathlib
import re
import shutil
import socket
import subprocess
import sys
from typing import Any

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from checks import check, expect, run_all
from nodes.scene import (
    EVERY_NODE,
    PERSISTENT,
    await_view,
    channel_at,
    cluster,
    coneyctl,
    halted,
    refusal,
    run,
    succeeds,
    until,
    without,
)

from conformance.waiting import PATIENCE

QUORUM = {"x-queue-type": "quorum"}


def api(number: int, path: str) -> tuple[int, Any]:
    return cluster.nodes[number].api("GET", f"/{path}")


def exists(number: int, queue: str) -> bool:
    return api(number, f"queues/%2F/{queue}")[0] == 200


def is_nacked(channel: Any, exchange: str, key: str) -> bool:
    try:
        channel.basic_publish(exchange, key, b"m", PERSISTENT, mandatory=True)
    except pika.exceptions.NackError as nack:
        expect(nack.messages, [])  # It was not returned as well.
        return True
    except pika.exceptions.UnroutableError:
        pass
    return False


def drain(number: int, queue: str) -> list[bytes]:
    with channel_at(number) as channel:
        return list(iter(lambda: channel.basic_get(queue, auto_ack=True)[2], None))


@check("a message for a durable queue whose node is down is refused, and reaches the other queues")
def unreachable_queue() -> None:
    with channel_at(0) as channel:
        with channel_at(2) as home:
            home.queue_declare("far", durable=True)
        channel.queue_declare("near", durable=True)
        for queue in ("far", "near"):
            channel.queue_bind(queue, "amq.direct", "both")
        channel.confirm_delivery()
        with without(2):
            until("the queue to be down", lambda: api(0, "queues/%2F/far")[1]["state"] == "down")
            expect([is_nacked(channel, "", "far"), is_nacked(channel, "amq.direct", "both")], [True, True])
            with channel_at(0) as transaction:
                transaction.tx_select()
                transaction.basic_publish("", "far", b"m", PERSISTENT)
                expect(refusal(transaction.tx_commit), (406, "PRECONDITION_FAILED - partial tx completion"))
        until("the queue to be back", lambda: not is_nacked(channel, "", "far"))
        expect([channel.queue_delete(queue).method.message_count for queue in ("far", "near")], [1, 1])


@check("a node without a majority fails a delete, keeps the queue, nacks what it cannot route and is not ready")
def minority() -> None:
    with channel_at(0) as channel:
        channel.queue_declare("stays", durable=True)
        channel.queue_declare("leaderless", durable=True, arguments=QUORUM)
        channel.confirm_delivery()
        with without(1, 2):
            until("the node to be unready", lambda: api(0, "health/checks/ready-to-serve-clients")[0] == 503)
            with channel_at(0) as deleter:
                expect(refusal(lambda: deleter.queue_delete("stays"))[0], 541)
            expect([is_nacked(channel, "", "stays"), is_nacked(channel, "", "unknown")], [False, True])
            states = [row["Raft State"] for row in api(0, "queues/quorum/%2F/leaderless/status")[1]]
            expect(sorted(states), ["follower", "noproc", "noproc"])
        until("the node to be ready", lambda: api(0, "health/checks/ready-to-serve-clients")[0] == 200)
        expect(is_nacked(channel, "", "unknown"), False)
        expect(drain(0, "stays"), [b"m"])
        for queue in ("stays", "leaderless"):
            channel.queue_delete(queue)


@check("a channel that waits for a queue without a majority does not hold up the other channels of its connection")
def shared_connection() -> None:
    with channel_at(0) as channel:
        channel.queue_declare("healthy", durable=True)
        channel.queue_declare("awaited", durable=True, arguments=QUORUM)
        channel.confirm_delivery()
        waiting = channel.connection.channel()
        answers: list[object] = []
        with without(1, 2):
            await_view({0})
            # Only the channel under pika's blocking adapter can send a method without awaiting its answer.
            waiting._impl.queue_purge("awaited", callback=answers.append)
            channel.basic_publish("", "healthy", b"m", PERSISTENT)
            expect(channel.basic_get("healthy", auto_ack=True)[2], b"m")
            expect((waiting.is_open, answers), (True, []))
        waiting.queue_delete("awaited")
        expect(len(answers), 1)
        channel.queue_delete("healthy")


@check("a silent node keeps an exclusive queue until another client declares it, and then closes its owner")
def silent_node() -> None:
    with channel_at(2) as owner, channel_at(2) as other_owner:
        owner.queue_declare("taken", exclusive=True)
        other_owner.queue_declare("kept", exclusive=True)
        with halted(2):
            def declare() -> None:
                with channel_at(0) as channel:
                    channel.queue_declare("taken", exclusive=True)

            until("the queue to be given up", succeeds(declare), pause=0.2)
            expect(exists(0, "kept"), True)
        until("the owner to be closed", lambda: refusal(lambda: owner.connection.sleep(0.05)))
        other_owner.queue_declare("kept", passive=True)


@check("a replica that the majority needs cannot be deleted, and one that was deleted does not come back")
def replicas() -> None:
    def voters() -> int:
        return len(api(0, "queues/quorum/%2F/needed/status")[1])

    with channel_at(0) as channel:
        channel.queue_declare("needed", durable=True, arguments=QUORUM)
        with without(2):
            await_view({0, 1})
            done = failure_of("delete_member", "needed", cluster.name_of(1))
            expect("no running majority" in done, True)
            coneyctl("delete_member", "needed", cluster.name_of(2))
            until("two replicas", lambda: voters() == 2)
        await_view(EVERY_NODE)
        channel.queue_declare("later", durable=True)  # It is committed after the node's return was reconciled.
        expect(len(api(0, "queues/%2F/needed")[1]["members"]), 2)
        expect(api(0, "coney/replication")[1]["too_few_replicas"]["count"], 1)
        for queue in ("needed", "later"):
            channel.queue_delete(queue)


def failure_of(*words: str) -> str:
    """What a command that must fail says."""
    try:
        coneyctl(*words)
    except subprocess.CalledProcessError as failure:
        return str(failure.stdout + failure.stderr)
    raise AssertionError(f"{words[0]} has succeeded")


@check("a node from a backup joins anew, and stores what it confirms")
def restored_node() -> None:
    def publish(body: bytes) -> None:
        with channel_at(2) as channel:
            channel.confirm_delivery()
            channel.basic_publish("", "restored", body, PERSISTENT, mandatory=True)

    data, backup = cluster.nodes[2].directory / "data", cluster.nodes[2].directory / "backup"
    with channel_at(0) as channel:
        channel.queue_declare("restored", durable=True, arguments=QUORUM)
        with without(2):
            shutil.copytree(data, backup, ignore=shutil.ignore_patterns("*.sock"))
        publish(b"before")
        said = cluster.nodes[2].listen()
        with without(2):
            shutil.rmtree(data)
            backup.rename(data)
        expect("rejoins its cluster" in said(), True)
        publish(b"after")
        expect(drain(0, "restored"), [b"before", b"after"])
        channel.queue_delete("restored")


@check("a caller that claims to be a node of 0.2.0 gets no proof from which to guess the secret")
def old_handshake() -> None:
    settings = dict(re.findall(r"^cluster\.(ip|port) = (.+)$", cluster.nodes[0].config.read_text(), re.M))
    for lane in (0, 2):
        greeting = b"Coney node\x20" + bytes(32) + bytes([3, lane, 2, 1, 1, 1])
        with socket.create_connection((settings["ip"], int(settings["port"])), timeout=PATIENCE) as caller:
            caller.sendall(len(greeting).to_bytes(4, "little") + greeting)
            expect(caller.recv(1000), b"")


sys.exit(run(run_all))
