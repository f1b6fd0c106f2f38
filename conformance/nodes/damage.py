"""Segment files that have changed or vanished on the disks of some replicas."""

import itertools
import pathlib
import re
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.checks import check, expect, run_all
from conformance.nodes.joining import PERSISTENT, cluster_of, publish
from conformance.waiting import PATIENCE, until

COUNT = 5200  # These messages are more than a queue keeps in memory.
DAMAGED = 900


def body(number):
    return b"message %d." % number + bytes(10_000)


def fill(node, kind, arguments=None):
    with node.channel() as channel:
        channel.queue_declare("q", durable=True, arguments={"x-queue-type": kind, **(arguments or {})})
        channel.tx_select()  # Pika would await each confirm by itself.
        for first in range(0, COUNT, 20):
            for number in range(first, first + 20):
                channel.basic_publish("", "q", body(number), PERSISTENT)
            channel.tx_commit()


def copies(node):
    """The places in the node's segment files that hold the message DAMAGED unchanged."""
    return [(path, found.start()) for path in (node.directory / "data" / "segments").iterdir()
            for found in re.finditer(rb"message %d\." % DAMAGED, path.read_bytes())]


def damage(node):
    until("the message is in a segment", lambda: copies(node))
    for path, offset in copies(node):
        with path.open("r+b") as file:
            file.seek(offset)
            file.write(b"M")


def delete_and_truncate(node):
    first, second, *_ = sorted((node.directory / "data" / "segments").iterdir())
    first.unlink()
    second.write_bytes(second.read_bytes()[:1_000_000])
    return first, second


def fsck(node):
    command = [node.program, "--fsck", node.directory / "data"]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def make_leader(node):
    until("the new leader", lambda: node.run("transfer_leadership", "q", node.name).returncode == 0)


def turn_log_over(node):
    """Publishes to another queue until only the segments hold the messages of q."""
    log = node.directory / "data" / "wal"
    old_files = set(log.glob("*.wal"))
    with node.channel() as channel:
        channel.queue_declare(node.name, durable=True, arguments={"x-max-length": 1})

    def has_turned():
        publish(node, node.name, *[bytes(1 << 20)] * 32)
        return old_files.isdisjoint(log.iterdir())
    until("the old log files are gone", has_turned)


def await_stored_definitions(node):
    """Until then, a start would apply the latest changes of the definitions once more."""
    node.ctl("add_vhost", "the-last-change")
    data = node.directory / "data"
    until("the definitions are stored",
          lambda: any(b"the-last-change" in path.read_bytes() for path in data.glob("definitions.sqlite*")))


def missing(node, kind):
    """Reads the queue to its last message."""
    numbers = []
    with node.channel() as channel:
        channel.basic_qos(prefetch_count=20)
        arguments = {"x-stream-offset": "first"} if kind == "stream" else {}
        for method, _, content in channel.consume("q", arguments=arguments, inactivity_timeout=PATIENCE):
            expect(method is not None, True)
            numbers.append(int(re.match(rb"message (\d+)", content)[1]))
            expect(content == body(numbers[-1]), True)
            channel.basic_ack(method.delivery_tag)
            if numbers[-1] == COUNT - 1:
                break
    expect(all(a < b for a, b in itertools.pairwise(numbers)), True)
    return sorted(set(range(COUNT)) - set(numbers))


@check("a quorum queue delivers a message that is whole on only one follower")
def queue():
    with cluster_of(3) as (one, two, _):
        fill(one, "quorum")
        damage(one)
        damage(two)
        expect(missing(two, "quorum"), [])
        expect("queue 'q' in vhost '/': other replicas have supplied" in one.log.read_text(), True)


@check("a stream keeps the repaired messages across a restart, and no longer needs the other copies")
def stream():
    with cluster_of(3) as (one, two, three):
        fill(one, "stream")
        damage(one)
        expect(missing(two, "stream"), [])
        until("the message is on disk again", lambda: copies(one))
        one.restart_cleanly()
        damage(two)
        damage(three)
        expect(missing(one, "stream"), [])


@check("a new replica gets the messages that are damaged at the leader")
def new_replica():
    for kind in ("quorum", "stream"):
        with cluster_of(3) as (one, _, three):
            fill(one, kind)
            one.ctl("delete_member", "q", three.name)
            damage(one)
            one.ctl("add_member", "q", three.name)
            make_leader(three)
            expect(missing(three, kind), [])


@check("a replica that starts with a deleted and a truncated segment file leads with all messages")
def lost_files():
    for kind, retention in (("quorum", {}), ("stream", {}), ("stream", {"x-max-age": "7D"})):
        with cluster_of(3) as (one, two, _):
            fill(one, kind, retention)
            turn_log_over(one)
            expect(one.terminate(), [])
            delete_and_truncate(one)
            report = fsck(one)
            expect((report.returncode, "are in no file" in report.stdout), (1, True))
            one.restart()
            turn_log_over(one)  # The next checkpoint must still list the missing messages.
            one.restart_cleanly()
            make_leader(one)
            expect(missing(two, kind), [])
            expect("a segment file was missing" in one.log.read_text(), True)


@check("a single node and --fsck name a deleted and a truncated segment file, also after a kill")
def lost_files_without_replicas():
    for kind in ("classic", "quorum", "stream"):
        with cluster_of(1) as (node,):
            fill(node, kind)
            turn_log_over(node)
            node.crash()
            expect(fsck(node).returncode, 0)
            deleted, truncated = delete_and_truncate(node)
            report = fsck(node)
            expect(report.returncode, 1)
            node.restart()
            for text in (report.stdout, node.log.read_text()):
                expect((f"{deleted} is missing" in text, f"{truncated} is whole up to" in text), (True, True))
            publish(node, "q", body(COUNT - 1))  # The last message may have been in these files.
            expect(bool(missing(node, kind)), True)


@check("a file that all replicas have lost is reported, and the queue goes on")
def lost_everywhere():
    for kind in ("quorum", "stream"):
        with cluster_of(3) as made:
            fill(made[0], kind)
            for node in made:
                turn_log_over(node)
            for node in made:
                expect(node.terminate(), [])
                min((node.directory / "data" / "segments").iterdir()).unlink()
                node.restart()
            make_leader(made[0])
            expect(bool(missing(made[1], kind)), True)
            expect("lost: a segment file was missing" in made[0].log.read_text(), True)


@check("a stream does not miss the files that a former retention policy has deleted")
def former_retention():
    with cluster_of(3) as (one, two, _):
        fill(one, "stream")
        turn_log_over(one)
        oldest = min((one.directory / "data" / "segments").iterdir())
        one.ctl("set_policy", "short", "^q$", '{"max-length-bytes": 1000000}')
        until("the oldest segment is gone", lambda: not oldest.exists())
        one.ctl("clear_policy", "short")
        await_stored_definitions(one)
        one.crash()
        one.restart()
        make_leader(one)
        expect(DAMAGED in missing(two, "stream"), True)
        expect("a segment file was missing" in one.log.read_text(), False)


@check("a stream reports no loss for a missing file whose messages retention has deleted on the other replicas")
def deleted_elsewhere():
    with cluster_of(3) as (one, two, _):
        fill(one, "stream", {"x-max-length-bytes": 60_000_000})
        turn_log_over(one)
        expect(one.terminate(), [])
        min((one.directory / "data" / "segments").iterdir()).unlink()
        one.restart()
        make_leader(one)
        # The missing messages do not count towards the limit, so only the other replicas pass it.
        publish(one, "q", *[bytes(1_000_000)] * 10)
        deleted = missing(two, "stream")
        expect(0 < len(deleted) < 400 and deleted == list(range(len(deleted))), True)
        expect("retention has deleted these messages" in one.log.read_text(), True)
        expect(" lost" in "".join(re.findall(r"\[error\].*", one.log.read_text())), False)


@check("messages that are damaged on all replicas are reported, and the queue goes on")
def everywhere():
    for kind in ("quorum", "stream"):
        with cluster_of(3) as made:
            fill(made[0], kind)
            for node in made:
                damage(node)
            lost = missing(made[1], kind)
            expect(DAMAGED in lost and len(lost) < 30, True)
            expect(" lost: " in made[0].log.read_text(), True)


sys.exit(run_all())
