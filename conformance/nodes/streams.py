"""Streams that several nodes have, while nodes end and come back."""

import contextlib
import datetime
import json
import pathlib
import subprocess
import sys
import threading

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from checks import check, expect, run_all
from nodes.scene import (
    PERSISTENT,
    SIZE,
    channel_at,
    cluster,
    coneyctl,
    run,
    until,
    without,
)

from conformance.waiting import PATIENCE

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


@check("followers delete the old messages of an idle stream, as its leader does")
def followers_age():
    def stored():
        answers = [each.get("/coney/storage") for each in cluster.nodes]
        return [sum(row["live_bytes"] for row in each["queues"] if row["name"] == "aged") for each in answers]

    with channel_at(0) as channel:
        channel.confirm_delivery()
        channel.queue_declare("aged", durable=True, arguments=STREAM)
        for _ in range(10):
            channel.basic_publish("", "aged", bytes(1_000_000), PERSISTENT)
    until("each replica to store the messages", lambda: min(stored()) > 5_000_000)
    coneyctl("set_policy", "aged", "^aged$", '{"max-age": "1s"}')
    until("each replica to delete them", lambda: max(stored()) < 5_000_000)


sys.exit(run(run_all))
