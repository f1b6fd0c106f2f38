"""A real RabbitMQ moves into three nodes while applications run, a node is killed and RabbitMQ restarts.

The source is Debian's RabbitMQ 3.10, or RabbitMQ 4 of the system whose root directory $CONEY_RABBITMQ_ROOT names.
The checks are the steps of one move.
"""

import os
import pathlib
from decimal import Decimal

import pika
import proton

from conformance.amqp10 import client as amqp10
from conformance.checks import check, expect
from conformance.cluster import Cluster
from conformance.modules import SHARED
from conformance.rabbitmq.server import RabbitMQ
from conformance.streams.client import publish_frame
from conformance.streams.frames import Code, amqp_data, from_offset, gzip_batch
from conformance.waiting import LONG_PATIENCE, until
from tests.bench import rabbitmq4

from .clients import PERSISTENT, Publisher, Worker, channel_of, length, stream_client

BACKLOG = 20_000
HEADERS = {"CC": ["other"], "nested": {"list": [1, "a"]}}
TYPED = {"subject": "s", "group_id": "g", "properties": {"n": proton.ushort(7)}}

root = os.environ.get("CONEY_RABBITMQ_ROOT")
old = (SHARED.enter_context(rabbitmq4.running(pathlib.Path(root), 1, is_managed=True))[0] if root else
       SHARED.enter_context(RabbitMQ(plugins=["rabbitmq_amqp1_0", "rabbitmq_top"], listeners=["stream"])))
new = SHARED.enter_context(Cluster(listeners=["stream"]))
node = new.nodes[0]
URL = f"http://guest:guest@{old.host}:{old.management_port}"


def fill_queues():
    old.api("PUT", "/vhosts/shop", {})
    old.api("PUT", "/users/ann", {"password": "ann", "tags": ""})
    old.api("PUT", "/permissions/shop/ann", {"configure": ".*", "write": ".*", "read": ".*"})
    old.api("DELETE", "/permissions/shop/guest")
    with channel_of(old, "shop", "ann") as channel:
        channel.queue_declare("orders", durable=True, arguments={"x-queue-type": "quorum"})
        channel.queue_bind("orders", "amq.topic", "order.*")
    with channel_of(old) as channel:
        for name, kind in {"backlog": "quorum", "routed": "classic", "other": "classic", "typed": "classic"}.items():
            channel.queue_declare(name, durable=True, arguments={"x-queue-type": kind})
            channel.queue_bind(name, "amq.direct", name)
        channel.basic_publish("amq.direct", "routed", b"r", pika.BasicProperties(
            delivery_mode=2, headers=HEADERS, user_id="guest", type="t"))
        for limit in 2, 20:  # RabbitMQ 4.3 cannot show a decimal over AMQP 1.0.
            channel.queue_declare(f"prices{limit}", durable=True, arguments={
                "x-queue-type": "quorum", "x-delivery-limit": limit})
            for _ in range(12):
                channel.basic_publish("", f"prices{limit}", b"p", pika.BasicProperties(headers={"p": Decimal("1.5")}))
        quick = channel.connection.channel()
        for number in range(BACKLOG):
            quick.basic_publish("", "backlog", b"%d" % number, PERSISTENT)
        until("the backlog", lambda: length(channel, "backlog") == BACKLOG, 0.2)
    with amqp10.Client(old.host, old.port) as client:
        expect(client.sender("/queues/typed" if root else "/amq/queue/typed").send(amqp10.durable(b"t", **TYPED)),
               "accepted")


def fill_stream():
    """Retention removes the segment in which `early` has published and stored its offset."""
    with stream_client(old) as client:
        expect(client.create("events", max_length_bytes=1_000_000, stream_max_segment_size_bytes=100_000), Code.OK)
        client.declare("events", "early", 1)
        client.publish([amqp_data(b"early")], 77, 1)
        client.declare("events", "writer")
        for first in range(1, 8001, 100):
            client.publish([amqp_data(b"%200d" % n) for n in range(first, first + 100)], first)
            client.store("events", "reader", first)
        client.link.sendall(publish_frame(0, {8001: gzip_batch([amqp_data(b"a"), amqp_data(b"b")])}))
        client.await_confirms([8001])


def fill_segments():
    """Some of these ids and offsets are the first change of a segment, which RabbitMQ stores in another way."""
    with stream_client(old) as client:
        expect(client.create("segments", stream_max_segment_size_bytes=50_000), Code.OK)
        for number in range(20):
            client.declare("segments", f"name{number}", number)
            client.publish([amqp_data(bytes(60_000))], 1, number)
            if number % 2:
                client.store("segments", f"name{number}", number)


def read_stream(broker, start):
    """Returns the time and the message at each offset."""
    with stream_client(broker) as client:
        expect(client.subscribe("events", from_offset(start)), Code.OK)
        found = {}
        while True:
            chunk = client.chunk()
            found |= {n: (chunk.time, each) for n, each in enumerate(chunk.messages, chunk.offset) if n >= start}
            if chunk.messages[-1] == amqp_data(b"last"):
                return found


def state_of(queue):
    return next((row["state"] for row in node.get("/coney/move")["queues"] if row["name"] == queue), None)


fill_queues()
fill_stream()
fill_segments()
publisher, worker = Publisher(old), Worker(old)


@check("a dry run names what differs, and changes neither broker")
def dry_run():
    notes = {each["kind"]: each["subjects"] for each in node.ctl_json("move_from_rabbitmq", URL, "--dry-run")["notes"]}
    expect((sorted(notes["streams"]), notes["grants"]), (["events (/)", "segments (/)"], ["shop"]))
    expect(notes.get("unsupported_plugins"), None if root else ["rabbitmq_top"])
    expect((node.get("/queues"), old.api("GET", "/permissions/shop/guest")[0]), ([], 404))


@check("the move goes on when the node that fetches a backlog is killed")
def kill():
    worker.await_progress()
    node.ctl("move_from_rabbitmq", URL, "--no-wait")
    with channel_of(node) as channel:
        until("the first messages", lambda: length(channel, "backlog") > 0)
    fetcher = next(task["node"] for task in node.get("/coney/move/tasks")
                   if task["vhost"] == "/" and not task.get("stream"))
    victim = [new.name_of(n) for n in range(3)].index(fetcher)
    new.kill_node(victim)
    with channel_of(old) as channel:
        until("the backlog has left", lambda: length(channel, "backlog") == 0, 0.2, LONG_PATIENCE)
    new.restart_node(victim)


@check("a queue stays with its consumers, and follows them, also across a restart of RabbitMQ")
def follow():
    until("the queue waits", lambda: state_of("orders") == "has_consumers", 0.2)
    assert "still open" in node.run("finish_move").stderr
    worker.broker = new
    worker.await_progress()
    old.terminate(60)
    expect(node.get("/coney/move")["can_switch_off"], False)
    old.start()
    publisher.await_progress()
    worker.await_progress()


@check("the comparison lets RabbitMQ go once its clients have left, and no confirmed message is lost")
def finish():
    with stream_client(old) as client:
        until("the stream", lambda: client.declare("events", "writer") == Code.OK, 0.2)
        client.publish([amqp_data(b"last")], 8002)
    publisher.broker = new
    until("the comparison", lambda: node.get("/coney/move")["can_switch_off"], 0.5, LONG_PATIENCE)
    assert "can be switched off" in node.ctl("finish_move")
    publisher.stop()
    until("all orders", lambda: publisher.numbers <= worker.numbers)
    worker.stop()
    with channel_of(node) as channel:
        count, deliveries = length(channel, "backlog"), channel.consume("backlog", auto_ack=True)
        expect(set(range(BACKLOG)) - {int(next(deliveries)[2]) for _ in range(count)}, set())


@check("messages keep their route, properties and sections")
def messages():
    with channel_of(node) as channel:
        assert min(length(channel, "prices2"), length(channel, "prices20")) >= 12
        for queue in "routed", "other":
            method, properties, _ = channel.basic_get(queue)
            expect((method.exchange, method.routing_key), ("amq.direct", "routed"))
            expect((properties.headers, properties.user_id, properties.type), (HEADERS, "guest", "t"))
    with amqp10.Client(node.host, node.port) as client:
        message = client.receiver("/queues/typed").grant(1).take(1)[0].message
        expect({name: getattr(message, name) for name in TYPED}, TYPED)
        expect(type(message.properties["n"]), proton.ushort)


@check("a stream keeps its offsets, times, stored offsets and publishing ids, also after a restart")
def stream():
    for number in range(3):
        new.kill_node(number)
    new.restart_nodes(0, 1, 2)
    with stream_client(node) as client:
        until("a leader", lambda: client.stored("events", "reader") == 7901, 0.1)
        expect([client.sequence("events", name) for name in ("early", "writer")], [77, 8002])
        expect([client.sequence("segments", f"name{n}") for n in range(20)], [1] * 20)
        expect([client.stored("segments", f"name{n}") for n in range(1, 20, 2)], list(range(1, 20, 2)))
        original = read_stream(old, 5000)
        assert all(read_stream(each, 5000) == original for each in new.nodes)
        client.declare("events", "writer")
        client.publish([amqp_data(b"repeated"), amqp_data(b"last")], 8002)
    expect([each for _, each in read_stream(node, max(original) + 1).values()], [amqp_data(b"last")])
    with channel_of(node) as channel:
        channel.basic_qos(prefetch_count=10_000)
        deliveries = channel.consume("events", arguments={"x-stream-offset": 5000})
        expect([next(deliveries)[1].headers["x-stream-offset"] for _ in original], list(original))
