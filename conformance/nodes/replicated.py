"""Queues that several nodes have, while nodes end, come back, and are given and taken queues."""

import contextlib
import json
import pathlib
import shutil
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from checks import check, expect, run_all
from nodes.scene import (
    PERSISTENT,
    SIZE,
    channel_at,
    cluster,
    coneyctl,
    cut_off,
    halted,
    refusal,
    run,
    succeeds,
    until,
    without,
)

from conformance.waiting import PATIENCE

QUORUM = {"x-queue-type": "quorum"}


def members(queue, number=0):
    return json.loads(coneyctl("quorum_status", queue, "--formatter", "json", number=number))


def group(queue):
    """The same rows, of a mirrored queue, too."""
    return cluster.nodes[0].get(f"/queues/quorum/%2F/{queue}/status")


def leader(queue, number=0):
    rows = json.loads(coneyctl("list_queues", "name", "leader", "--formatter", "json", number=number))
    return next((row["leader"] for row in rows if row["name"] == queue), None)


def lead(queue, number):
    """Once it has all that the others have."""
    def has_all():
        rows = {row["Node Name"]: row for row in members(queue)}
        own = rows.get(cluster.name_of(number))
        return own and own["Membership"] == "voter" and own["Last Log Index"] == max(
            row["Last Log Index"] for row in rows.values())

    until(f"node {number} to have everything", has_all)
    coneyctl("transfer_leadership", queue, cluster.name_of(number))
    until(f"node {number} to lead", lambda: leader(queue) == cluster.name_of(number))


def unconfirmed(number):
    rows = json.loads(coneyctl("list_channels", "messages_unconfirmed", "--formatter", "json", number=number))
    return sum(row["messages_unconfirmed"] for row in rows)


def look(queue, number):
    with channel_at(number) as channel:
        channel.queue_declare(queue, passive=True)


class Traffic:
    """One publisher and one consumer, which go on without connecting again."""

    def __init__(self, queue, publisher, consumer):
        self.queue, self.ended, self.published = queue, threading.Event(), threading.Event()
        self.confirmed, self.got, self.again, self.failures = [], [], [], []
        self.longest = 0.0
        self.threads = [threading.Thread(target=self._run, args=(part, number))
                        for part, number in ((self._publish, publisher), (self._consume, consumer))]
        for thread in self.threads:
            thread.start()

    def _run(self, part, number):
        try:
            with channel_at(number) as channel:
                part(channel)
        except Exception as failure:  # told by end()
            self.failures.append(repr(failure))

    def _publish(self, channel):
        channel.confirm_delivery()
        while not self.ended.is_set():
            began = time.monotonic()
            channel.basic_publish("", self.queue, b"%d" % len(self.confirmed), PERSISTENT, mandatory=True)
            self.longest = max(self.longest, time.monotonic() - began)
            self.confirmed.append(len(self.confirmed))
        self.published.set()

    def _consume(self, channel):
        channel.basic_qos(prefetch_count=30)
        for method, _, body in channel.consume(self.queue, inactivity_timeout=0.1):
            if method:
                number = int(body)
                (self.again if number in self.got[-1000:] else self.got).append(number)
                if method.redelivered or number == len(self.got) - 1:
                    channel.basic_ack(method.delivery_tag)
                else:
                    self.failures.append(f"{number} came as number {len(self.got) - 1}")
                    return
            elif self.failures or (self.published.is_set() and len(self.got) >= len(self.confirmed)):
                return

    def goes_on(self):
        before = len(self.confirmed), len(self.got)
        until("traffic to go on",
              lambda: self.failures or (len(self.confirmed) > before[0] + 20 and len(self.got) > before[1] + 20))

    def end(self):
        self.ended.set()
        for thread in self.threads:
            thread.join(PATIENCE)
        expect(self.failures, [])
        expect(sorted(self.got), self.confirmed)


@check("clients of other nodes go on when the node that leads their queue is killed, stands still or is cut off")
def outlives_leader():
    ways = [without, halted, cut_off if cluster.network else without]
    for number, way in enumerate(ways):
        queue = f"outlives.{number}"
        with channel_at(number) as channel:
            channel.queue_declare(queue, durable=True, arguments=QUORUM)
        clients = [(number + 1) % SIZE, (number + 2) % SIZE]
        for client in clients:  # one of them may have stood still just before
            until("the queue", succeeds(lambda queue=queue, client=client: look(queue, client)))
        traffic = Traffic(queue, *clients)
        traffic.goes_on()
        traffic.longest = 0.0
        with way(number):
            traffic.goes_on()
        traffic.goes_on()
        traffic.end()
        print(f"# {way.__name__}: no confirm for {traffic.longest:.3f} s at most", flush=True)


@check("a queue goes on with a node that still copies it when its leader's disk is lost meanwhile")
def leader_lost_while_copying():
    count, size = 2000, 50_000
    with channel_at(1) as channel:
        channel.confirm_delivery()
        channel.queue_declare("copied", durable=True, arguments=QUORUM)
        lead("copied", 0)
        channel.basic_publish("", "copied", b"0", PERSISTENT)
        with without(2):
            for number in range(1, count):
                channel.basic_publish("", "copied", b"%d" % number + bytes(size), PERSISTENT)
        cluster.kill_node(0)
        shutil.rmtree(cluster.nodes[0].directory / "data")
        channel.basic_publish("", "copied", b"%d" % count, PERSISTENT)
    cluster.restart_node(0)
    until("three voters", lambda: [row["Membership"] for row in members("copied")] == ["voter"] * 3)
    lead("copied", 2)
    with without(1), channel_at(0) as channel:
        bodies = [int(channel.basic_get("copied", auto_ack=True)[2].rstrip(b"\0")) for _ in range(count + 1)]
        expect(bodies, list(range(count + 1)))
        channel.queue_delete("copied")


@check("a policy gives mirrors to a queue in use, whose clients go on, and takes them back")
def becomes_mirrored():
    with channel_at(0) as home, channel_at(1) as other:
        home.confirm_delivery()
        home.queue_declare("becomes", durable=True)
        for number in range(500):  # every third is on no disk
            home.basic_publish("", "becomes", b"%d" % number, PERSISTENT if number % 3 else None)
        got = [home.basic_get("becomes")[0], other.basic_get("becomes")[0]]
        coneyctl("set_policy", "mirrors", "^becomes", '{"ha-mode": "all"}', "--apply-to", "queues")
        until("mirrors", lambda: [row["Membership"] for row in group("becomes")] == ["voter"] * 3)
        for number in range(500, 510):
            home.basic_publish("", "becomes", b"%d" % number, PERSISTENT)
        home.basic_ack(got[0].delivery_tag)
        other.basic_reject(got[1].delivery_tag)
        until("the second message to come back",
              lambda: other.queue_declare("becomes", passive=True).method.message_count == 509)
        home.connection.close()
        with without(0), channel_at(2) as channel:
            expect([int(channel.basic_get("becomes", auto_ack=True)[2]) for _ in range(509)], list(range(1, 510)))
        coneyctl("clear_policy", "mirrors")
        until("one member", lambda: len(group("becomes")) == 1)
        other.queue_delete("becomes")


@check("a queue that has rested delivers, keeps to a new limit and outlives its leader")
def has_rested():
    queues = ("rests.get", "rests.limit", "rests.lost")
    logged = {}
    coneyctl("set_log_level", "debug")    # Asking a queue would wake it, so the test reads its leader's log.
    with channel_at(1) as channel:
        channel.confirm_delivery()
        for queue in queues:
            with channel_at(0) as home:
                home.queue_declare(queue, durable=True, arguments=QUORUM)
            for body in (b"1", b"2"):
                logged[queue] = cluster.nodes[0].listen()
                channel.basic_publish("", queue, body)
        until("the queues to be quiescent",
              lambda: all(f"queue '{queue}' in vhost '/' is quiescent" in logged[queue]() for queue in queues))
        coneyctl("set_log_level", "info")
        expect(channel.basic_get("rests.get", auto_ack=True)[2], b"1")
        coneyctl("set_policy", "rests", "^rests.limit", '{"max-length": 1}')
        until("the limit", lambda: "rests.limit\t1" in coneyctl("list_queues"))
        with without(0):
            expect(channel.basic_get("rests.lost", auto_ack=True)[2], b"1")


@check("a message that is on a link for seconds makes no queue elect another leader")
def large_message():
    with channel_at(0) as channel:
        channel.confirm_delivery()
        channel.queue_declare("large", durable=True, arguments=QUORUM)
        channel.basic_publish("", "large", b"")
        term = members("large")[0]["Term"]
        with cluster.network.slowed(0, 60) if cluster.network else contextlib.nullcontext():
            channel.basic_publish("", "large", bytes(15 << 20))
        expect(members("large")[0]["Term"], term)
        channel.queue_delete("large")


@check("an alarm of the node that leads holds back who publishes to its queues at another")
def is_held_back():
    with channel_at(0) as channel:
        channel.queue_declare("alarmed", durable=True, arguments=QUORUM)
        lead("alarmed", 0)
    reasons, released = [], threading.Event()
    with channel_at(1) as channel:
        connection = channel.connection
        connection.add_on_connection_blocked_callback(lambda _, frame: reasons.append(frame.method.reason))
        connection.add_on_connection_unblocked_callback(lambda *_: released.set())

        def publish_until(condition):
            def tried():
                if not reasons:
                    channel.basic_publish("", "alarmed", b"x", PERSISTENT)
                connection.process_data_events(0)
                return condition()
            return tried

        coneyctl("set_vm_memory_high_watermark", "absolute", "1MB")
        try:
            until("the alarm", publish_until(lambda: reasons))
        finally:
            coneyctl("set_vm_memory_high_watermark", "0.6")
        until("its end", publish_until(released.is_set))
        channel.queue_delete("alarmed")


@check("a follower with a disk alarm stays behind without blocking publishers, and then catches up")
def stays_behind():
    with channel_at(1) as channel:
        channel.queue_declare("spared", durable=True, arguments=QUORUM)
        lead("spared", 0)
        coneyctl("set_disk_free_limit", "100000GB")
        try:
            until("the alarm", lambda: "disk" in coneyctl("alarms"))
            lead("spared", 1)
            for _ in range(200):
                channel.basic_publish("", "spared", bytes(1000), PERSISTENT)
        finally:
            coneyctl("set_disk_free_limit", "50MB")
        lead("spared", 0)
        expect(channel.queue_delete("spared").method.message_count, 200)


@check("without a majority publishers and transactions wait, and what they sent is there once")
def waits_for_majority():
    with channel_at(0) as channel:
        for queue in ("waits", "commits"):
            channel.queue_declare(queue, durable=True, arguments=QUORUM)
        channel.queue_declare("unreplicated", durable=True)
    answers, commits, committing = [], [], threading.Event()

    def publish():
        with channel_at(0) as channel:
            channel.confirm_delivery()
            for number in range(3):
                channel.basic_publish("", "waits", b"%d" % number, PERSISTENT, mandatory=True)
                answers.append(number)

    def commit():
        with channel_at(0) as channel:
            channel.tx_select()
            for number in range(3):
                channel.basic_publish("", "commits", b"%d" % number, PERSISTENT)
            committing.set()
            channel.tx_commit()
            commits.append("answered")

    publishers = [threading.Thread(target=publish), threading.Thread(target=commit)]
    with without(1, 2):
        for publisher in publishers:
            publisher.start()
        until("both requests to reach the node", lambda: answers or (committing.is_set() and unconfirmed(0)))
        # The node has had every chance to answer when it has stored and confirmed a later message, and has given up
        # another request for lack of a majority.
        with channel_at(0) as channel:
            channel.confirm_delivery()
            channel.basic_publish("", "unreplicated", b"later", PERSISTENT, mandatory=True)
            expect(refusal(lambda: channel.queue_declare("refused", durable=True))[0], 541)
        expect((answers, commits), ([], []))
    for publisher in publishers:
        publisher.join(PATIENCE)
    expect((answers, commits), ([0, 1, 2], ["answered"]))
    with channel_at(1) as channel:
        for queue in ("waits", "commits"):
            expect([channel.basic_get(queue, auto_ack=True)[2] for _ in range(4)], [b"0", b"1", b"2", None])
            channel.queue_delete(queue)
        channel.queue_delete("unreplicated")


sys.exit(run(run_all))
