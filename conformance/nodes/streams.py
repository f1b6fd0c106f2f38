"""Streams that several nodes have, while nodes end and come back."""

import contextlib
import datetime
import json
import pathlib
import random
import subprocess
import sys
import threading

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from checks import check, expect, run_all
from nodes.scene import (
    PATIENCE,
    PERSISTENT,
    SIZE,
    channel_at,
    cluster,
    coneyctl,
    cut_off,
    halted,
    run,
    until,
    without,
)

from conformance.broker import free_port
from conformance.nodes.joining import Node, nodes

STREAM = {"x-queue-type": "stream"}


def replicas(stream, number=0):
    return json.loads(coneyctl("stream_status", stream, "--formatter", "json", number=number))


def listed(stream, number):
    columns = ("name", "leader", "members", "online", "messages")
    rows = json.loads(coneyctl("list_queues", *columns, "--formatter", "json", number=number))
    return next((row for row in rows if row["name"] == stream), None)


def lead(stream, number):
    """Once it has all that the others have: until then it may not."""
    name = cluster.name_of(number)

    def leads():
        with contextlib.suppress(subprocess.CalledProcessError):
            coneyctl("transfer_leadership", stream, name)
        return any(row["node"] == name and row["role"] == "writer" for row in replicas(stream))

    until(f"node {number} to lead", leads)


def read(channel, stream, count, start="first", **arguments):
    """So many messages from there on, as (offset, body)."""
    got = []
    channel.basic_qos(prefetch_count=100)
    for method, properties, body in channel.consume(stream, arguments={"x-stream-offset": start, **arguments},
                                                    inactivity_timeout=PATIENCE):
        if method is None:
            raise AssertionError(f"{len(got)} messages instead of {count}")
        got.append((properties.headers["x-stream-offset"], body))
        channel.basic_ack(method.delivery_tag)
        if len(got) == count:
            break
    channel.cancel()
    return got


class Reader(threading.Thread):
    """One consumer, which goes on without subscribing again until it has so many messages."""

    def __init__(self, stream, number, start="first"):
        super().__init__()
        self.stream, self.number, self.begin, self.count = stream, number, start, None
        self.got, self.failure = [], None
        self.start()

    def run(self):
        try:
            with channel_at(self.number) as channel:
                channel.basic_qos(prefetch_count=30)
                for method, properties, body in channel.consume(
                        self.stream, arguments={"x-stream-offset": self.begin}, inactivity_timeout=0.1):
                    if method:
                        self.got.append((properties.headers["x-stream-offset"], int(body)))
                        channel.basic_ack(method.delivery_tag)
                    if self.count is not None and len(self.got) >= self.count:
                        return
        except Exception as failure:  # told by end()
            self.failure = repr(failure)

    def end(self, count):
        self.count = count
        self.join(PATIENCE)
        expect((self.failure, self.is_alive()), (None, False))
        return self.got


@check("publishers and readers of a stream go on when the node that leads it is killed")
def outlives_leader():
    with channel_at(0) as channel:
        channel.queue_declare("outlives", durable=True, arguments=STREAM)
    readers = [Reader("outlives", number) for number in (1, 2)]
    count = 0
    with channel_at(1) as channel:
        channel.confirm_delivery()

        def publish(more):
            nonlocal count
            for _ in range(more):
                channel.basic_publish("", "outlives", b"%d" % count, PERSISTENT, mandatory=True)
                count += 1

        publish(300)
        with without(0):
            publish(300)
        publish(300)
    wanted = [(number, number) for number in range(count)]
    for reader in readers:
        expect(reader.end(count), wanted)
    for number in range(SIZE):
        with channel_at(number) as channel:
            expect(read(channel, "outlives", count - 450, 450), [(n, b"%d" % n) for n in range(450, count)])


@check("all nodes say who leads a stream, who has it, and who can be reached")
def is_listed():
    names = [cluster.name_of(number) for number in range(SIZE)]
    with channel_at(1) as channel:
        channel.queue_declare("listed", durable=True, arguments=STREAM)
        channel.confirm_delivery()
        channel.basic_publish("", "listed", b"a", PERSISTENT)

        def says(number, leader, online):
            row = listed("listed", number)
            return row and (row["leader"], sorted(row["members"]), sorted(row["online"]), row["messages"]) == (
                leader, names, online, 1)

        for number in range(SIZE):
            until(f"node {number} to know", lambda number=number: says(number, names[1], names))
        lead("listed", 2)
        with without(0):
            until("a node to be missed", lambda: says(1, names[2], names[1:]))
        channel.queue_delete("listed")


@check("readers begin where they ask to, and get what they select, at every node")
def starts():
    with channel_at(0) as channel:
        channel.confirm_delivery()
        channel.queue_declare("starts", durable=True, arguments=STREAM)
        for number in range(20):
            if number == 10:
                # Timestamps count whole seconds, so the second half begins with the next second.
                half = datetime.datetime.now(datetime.UTC).replace(microsecond=0) + datetime.timedelta(seconds=1)
                until("the next second", lambda half=half: datetime.datetime.now(datetime.UTC) >= half)
            headers = {"x-stream-filter-value": "even"} if number % 2 == 0 else {}
            channel.basic_publish("", "starts", b"%d" % number,
                                  pika.BasicProperties(delivery_mode=2, headers=headers))
    for number in range(SIZE):
        with channel_at(number) as channel:
            for start, wanted in (("first", 0), ("last", 19), (7, 7), (half, 10), ("1h", 0)):
                expect(read(channel, "starts", 1, start), [(wanted, b"%d" % wanted)])
            even = read(channel, "starts", 5, 9, **{"x-stream-filter": "even"})
            expect([offset for offset, _ in even], list(range(10, 20, 2)))


@check("a node that was away for long gets what it lacks of a stream, keeps it when it is killed, and can lead")
def long_away():
    count = 0
    with channel_at(0) as channel:
        channel.queue_declare("away", durable=True, arguments=STREAM)
    for way in (without, halted):
        with channel_at(0) as channel:
            channel.confirm_delivery()

            def publish(more, size=0, channel=channel):
                nonlocal count
                for _ in range(more):
                    channel.basic_publish("", "away", b"%d" % count + bytes(size), PERSISTENT)
                    count += 1

            publish(50)
            with way(2):
                publish(500, 20_000)
        lead("away", 2)
        with without(2):
            pass
        lead("away", 2)
        with without(0), channel_at(1) as channel:
            got = read(channel, "away", count)
            expect([(offset, int(body.rstrip(b"\0"))) for offset, body in got], [(n, n) for n in range(count)])


@check("a stream loses its oldest messages on all nodes, and offsets stay what they were")
def retention():
    count, size = 400, 10_000
    limits = {"x-max-length-bytes": 1_000_000, "x-stream-max-segment-size-bytes": 100_000}
    with channel_at(0) as channel:
        channel.confirm_delivery()
        channel.queue_declare("limited", durable=True, arguments={**STREAM, **limits})
        for number in range(count):
            channel.basic_publish("", "limited", b"%d" % number + bytes(size), PERSISTENT)
    for leader in range(SIZE):
        lead("limited", leader)
        with channel_at((leader + 1) % SIZE) as channel:
            left = channel.queue_declare("limited", passive=True).method.message_count
            if not 80 <= left <= 110:
                raise AssertionError(f"{left} messages")
            got = read(channel, "limited", left)
            expect([(offset, int(body.rstrip(b"\0"))) for offset, body in got],
                   [(n, n) for n in range(count - left, count)])


@check("a stream of one node is given others, which keep it when that one is gone")
def members_come():
    names = [cluster.name_of(number) for number in range(SIZE)]
    with channel_at(0) as channel:
        channel.confirm_delivery()
        channel.queue_declare("grows", durable=True, arguments={**STREAM, "x-initial-cluster-size": 1})
        for number in range(300):
            channel.basic_publish("", "grows", b"%d" % number, PERSISTENT)
        expect([row["node"] for row in replicas("grows")], names[:1])
    reader = Reader("grows", 2)
    for name in names[1:]:
        coneyctl("add_member", "grows", name)
    lead("grows", 1)
    coneyctl("delete_member", "grows", names[0])
    until("two members", lambda: sorted(row["node"] for row in replicas("grows", 1)) == names[1:])
    with channel_at(0) as channel:  # which has no part in it any more
        channel.confirm_delivery()
        channel.basic_publish("", "grows", b"300", PERSISTENT)
        expect(read(channel, "grows", 1, 300), [(300, b"300")])
    expect(reader.end(301), [(n, n) for n in range(301)])


def channel_of(node):
    """Never closed: its node may end first."""
    return pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", node.port)).channel()


@check("a stream that is older than the cluster is given other nodes while it is in use")
def older_than_cluster():
    links = free_port()
    made = [Node(number, links, is_alone=True) for number in (1, 2, 3)]
    with nodes(*made) as (one, two, three):
        channel = channel_of(one)
        channel.queue_declare("old", durable=True, arguments={**STREAM, "x-initial-cluster-size": 1})
        channel.confirm_delivery()
        for number in range(300):
            channel.basic_publish("", "old", b"%d" % number, PERSISTENT)
        for node in made:
            expect(node.terminate(), [])
            node.allow_links()
            node.start()
        for node in (two, three):
            node.joins(one)
        channel = channel_of(two)
        channel.confirm_delivery()
        count = 300
        reader = channel_of(three)
        reader.basic_qos(prefetch_count=500)
        reading = reader.consume("old", arguments={"x-stream-offset": "first"}, inactivity_timeout=PATIENCE)
        expect(next(reading)[2], b"0")
        for node in (two, three):
            one.does("add_member", "old", node.name)
            for _ in range(200):
                channel.basic_publish("", "old", b"%d" % count, PERSISTENT)
                count += 1
        expect(len(json.loads(one.does("stream_status", "old", "--formatter", "json"))), 3)
        one.does("await_online_quorum_plus_one", "-t", "20")
        one.process.kill()
        one.process.wait()
        expect(read(channel_of(three), "old", count), [(n, b"%d" % n) for n in range(count)])
        expect([int(next(reading)[2]) for _ in range(1, count)], list(range(1, count)))


@check("what was confirmed is in a stream, the same on each node, whichever node ends in whatever way")
def confirmed_is_kept():
    faults = 9
    ways = [without, without, halted, cut_off if cluster.network else without]
    with channel_at(0) as channel:
        channel.queue_declare("kept", durable=True, arguments=STREAM)
    ended, confirmed = threading.Event(), [set(), set()]

    def publish(publisher):
        chance, number = random.Random(publisher), publisher
        while not ended.is_set():
            with contextlib.suppress(pika.exceptions.AMQPError, OSError), \
                    channel_at(chance.randrange(SIZE)) as channel:
                channel.confirm_delivery()
                while not ended.is_set():
                    number += len(confirmed)
                    channel.basic_publish("", "kept", b"%d" % number, PERSISTENT, mandatory=True)
                    confirmed[publisher].add(number)

    publishers = [threading.Thread(target=publish, args=(n,)) for n in range(len(confirmed))]
    for publisher in publishers:
        publisher.start()
    try:
        for fault in range(faults):
            before = sum(map(len, confirmed))
            until("confirms", lambda before=before: sum(map(len, confirmed)) > before + 200)
            with ways[fault % len(ways)](fault % SIZE):
                pass
    finally:
        ended.set()
    for publisher in publishers:
        publisher.join()
    seen = []
    for leader in range(SIZE):
        lead("kept", leader)
        with channel_at(leader) as channel:
            seen.append(read(channel, "kept", channel.queue_declare("kept", passive=True).method.message_count))
    expect([offset for offset, _ in seen[0]], list(range(len(seen[0]))))
    expect((seen[1] == seen[0], seen[2] == seen[0]), (True, True))
    expect(sorted(set.union(*confirmed) - {int(body) for _, body in seen[0]}), [])
    print(f"# {len(seen[0])} messages, {faults} faults", flush=True)


sys.exit(run(run_all))
