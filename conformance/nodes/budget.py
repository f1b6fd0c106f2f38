"""Stored messages keep no alarm on, idle queues keep their times, and a vhost's limits hold in the whole cluster."""

import itertools
import pathlib
import random
import sys
import time

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import Broker
from conformance.checks import check, expect, run_all
from conformance.mqtt.packets import Kind
from conformance.mqtt.stage import Place
from conformance.nodes.scene import EVERY_NODE, await_view, cluster, halted, run, until
from conformance.nodes.small_nodes import QUORUM, SMALL, await_room, channel_of
from conformance.nodes.vhosts import across_nodes
from conformance.streams import stage as streams

RETRIES = QUORUM | {"x-delayed-retry-type": "all", "x-delayed-retry-min": 4000}
TO_DEAD = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
MANY = 2000  # Their bodies exceed the memory limit.


def body_of(number):
    return b"%08d" % number * 10_000


def fill(channel, queue, count, arguments=None, **flags):
    channel.queue_declare(queue, durable=True, arguments=arguments, **flags)
    for number in range(count):
        channel.basic_publish("", queue, body_of(number), pika.BasicProperties(delivery_mode=1 + number % 2))
    until(f"the messages of {queue}", lambda: ready(channel, queue) == count)


def ready(channel, queue):
    return channel.queue_declare(queue, passive=True).method.message_count


def take(channel, queue, count):
    for number in range(count):
        method, _, body = channel.basic_get(queue)
        assert body == body_of(number), f"message {number} of {queue}"
    return method.delivery_tag


def hold_return_and_reject(nodes, arguments):
    channel = channel_of(nodes[0])
    channel.queue_declare("dead", durable=True)
    fill(channel, "q", MANY, arguments | TO_DEAD)
    last = take(channel, "q", MANY)
    await_room(*nodes)
    channel.basic_nack(last, multiple=True)
    until("the messages to come back", lambda: ready(channel, "q") == MANY)
    shown = nodes[0].get("/coney/queues/%2F/q/browse?limit=20")["messages"]
    expect([each["payload"][:8] for each in shown], [f"{number:08}" for number in range(20)])
    last = take(channel, "q", MANY)
    await_room(*nodes)
    channel.basic_nack(last, multiple=True, requeue=False)
    channel.queue_delete("q")
    until("the dead letters", lambda: ready(channel, "dead") == MANY)
    channel.basic_ack(take(channel, "dead", MANY), multiple=True)


@check("unacknowledged and returned messages leave the memory, and come back whole and in order")
def delivered_messages():
    with Broker(settings=[SMALL]) as broker:
        hold_return_and_reject([broker], {})


@check("so do the messages of a replicated queue, also while they wait for a retry")
def retried_messages():
    await_view(EVERY_NODE)
    hold_return_and_reject(cluster.nodes, RETRIES)


@check("an evicted backlog is delivered without an acknowledgement, and rejected out of order with few reads")
def scattered_rejects():
    count, size, tags = 40_000, 2000, []
    with Broker(settings=["vm_memory_high_watermark.absolute = 96MiB"]) as broker:
        channel = channel_of(broker)
        channel.queue_declare("dead", durable=True)
        channel.queue_declare("q", durable=True, arguments=TO_DEAD)
        for _ in range(count):
            channel.basic_publish("", "q", bytes(size), pika.BasicProperties(delivery_mode=2))
        for method, _, _ in itertools.islice(channel.consume("q", inactivity_timeout=30), count):
            assert method, f"the queue stalls after {len(tags)} messages"
            tags.append(method.delivery_tag)
        rejects = (pika.spec.Basic.Reject(tag, requeue=False) for tag in random.Random(1).sample(tags, count))
        frames = b"".join(pika.frame.Method(1, each).marshal() for each in rejects)
        channel.connection._impl._output_marshaled_frames([frames])
        channel.queue_delete("q")
        until("the dead letters", lambda: ready(channel, "dead") == count)
        assert int(pathlib.Path(f"/proc/{broker.pid}/io").read_text().split()[1]) < 20 * count * size


@check("the last dead letters of an exclusive queue outlive its connection")
def last_letters():
    with Broker() as broker:
        owner, channel = channel_of(broker), channel_of(broker)
        channel.queue_declare("dead", durable=True)
        fill(owner, "q", 500, TO_DEAD, exclusive=True)
        owner.basic_nack(take(owner, "q", 500), multiple=True, requeue=False)
        owner.connection.close()
        until("the dead letters", lambda: ready(channel, "dead") == 500)


@check("the log names a queue that drops dead letters for an unreachable node")
def letters_in_pause():
    source, target = cluster.nodes[:2]
    channel, other = channel_of(source), channel_of(target)
    other.queue_declare("paused", durable=True)
    channel.queue_declare("expiring", durable=True,
                          arguments=TO_DEAD | {"x-dead-letter-routing-key": "paused", "x-message-ttl": 0})

    def is_reported():
        channel.basic_publish("", "expiring", b"")
        return "drops its dead letters for queue 'paused'" in source.log.read_text()

    with halted(1):
        until("the warning", is_reported)
    await_view(EVERY_NODE)


@check("delayed exchanges and large properties leave the memory too, also after a restart")
def delayed_messages():
    with Broker(settings=[SMALL]) as broker:
        channel = channel_of(broker)
        channel.confirm_delivery()
        late = pika.BasicProperties(delivery_mode=2, headers={"x-delay": 3_600_000, "large": "x" * 80_000})
        for number in range(MANY):
            name = f"x{number // 3}"
            channel.exchange_declare(name, "x-delayed-message", durable=True, arguments={"x-delayed-type": "direct"})
            channel.basic_publish(name, "q", b"", late)
        broker.restart_cleanly()
        until("the count", lambda: broker.get("/coney/vhost-use")[0]["stored_bytes"] > MANY * 80_000)
        await_room(broker)


@check("after a restart, a few large headers do not count for the whole queue")
def bytes_after_restart():
    with Broker(settings=[SMALL]) as broker:
        channel = channel_of(broker)
        channel.queue_declare("q", durable=True)
        for number in range(20_000):
            headers = {"large": "x" * 20_000} if number < 100 else None
            channel.basic_publish("", "q", bytes(2000), pika.BasicProperties(delivery_mode=2, headers=headers))
        until("the messages", lambda: ready(channel, "q") == 20_000)
        broker.restart_cleanly()
        channel = channel_of(broker)
        channel.basic_get("q")
        channel.basic_publish("", "q", bytes(10_000_000))  # The count from before basic.get must not pass.
        until("the count", lambda: 50e6 < broker.get("/coney/vhost-use")[0]["stored_bytes"] < 60e6)


@check("messages expire in queues that have left the memory, and in quiescent groups")
def expiry():
    channel = channel_of(cluster.nodes[0])
    channel.queue_declare("expired", durable=True)
    timed = {"x-message-ttl": 12_000, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "expired"}
    channel.queue_declare("unused", durable=True, arguments=QUORUM | {"x-expires": 12_000})
    for number in range(100):
        fill(channel, f"timed-{number}", 10, timed | (QUORUM if number % 2 else {}))
    until("the dead letters", lambda: ready(channel, "expired") == 1000)
    until("x-expires", lambda: all(queue["name"] != "unused" for queue in cluster.nodes[0].get("/queues")))


@check("retained messages beyond the memory limit are taken and served, also after a restart")
def retained_messages():
    with Place.own_broker(SMALL) as place:
        writer = place.connect("writer")
        for number in range(MANY):
            writer.publish(f"t/{number}", body_of(number), retain=True)
        place.broker.restart_cleanly()
        expect(len(set(place.connect("reader").subscribe("t/#").texts(MANY))), MANY)
        await_room(place.broker)


def age_out(place, nodes):
    place.writer(**{"max-age": "1s"}).publish([b"old", b"old"])
    until("the messages to leave", lambda: place.queue("s").get("first_offset") == 2)
    for node in nodes:
        node.restart_cleanly()
    writer = place.connect()
    until("a leader", lambda: writer.locate("s")[0])
    writer.declare("s")
    writer.publish([b"new"])
    writer.subscribe("s")
    expect(writer.read_up_to(2)[2], b"new")


@check("a slow stream obeys max-age, and goes on at its offset after a restart")
def slow_stream():
    with streams.Place.own_broker() as place:
        age_out(place, [place.broker])
    with streams.Place(cluster.nodes[0]) as place:
        age_out(place, cluster.nodes)


def use_of(place):
    return next(row for row in place.broker.get("/coney/vhost-use") if row["vhost"] == place.vhost)


@across_nodes(Place, "a full vhost blocks its publishers on every node until it is consumed, and no other vhost")
def stored_bytes(first, second, third):
    first.broker.ctl("set_vhost_limits", "-p", first.vhost, '{"max-stored-bytes": 800000, "max-queues": 9}')
    expect(first.broker.get(f"/vhost-limits/{first.vhost}")[0]["value"], {"max-stored-bytes": 800_000, "max-queues": 9})
    consumer = channel_of(first.broker, first.vhost)
    fill(consumer, "q", 10, QUORUM)
    until("the count", lambda: 800_000 <= use_of(second)["stored_bytes"] < 802_000)
    publisher = second.connect("device")
    publisher.send("t")
    until("the block", lambda: any(each.get("state") == "blocked" for each in third.broker.get("/connections")))
    assert "vhost_limit" in [each["kind"] for each in second.broker.get("/coney/findings")["findings"]]
    second.add_vhost().connect("neighbour").publish("t")
    consumer.basic_ack(take(consumer, "q", 1))
    publisher.wait(Kind.PUBACK)


@across_nodes(Place, "the publishers of all nodes share the rate of their vhost")
def publish_rate(*places):
    places[0].http("PUT", "vhost-limits", places[0].vhost, "max-publish-rate", body={"value": 100})
    until("the limit", lambda: all(use_of(place)["max_publish_rate"] == 100 for place in places))
    channels = [channel_of(place.broker, place.vhost) for place in places]
    channels[0].queue_declare("q", durable=True)
    began = time.monotonic()
    for channel in channels * 250:
        channel.basic_publish("", "q", b"x")
    until("the messages", lambda: ready(channels[0], "q") == 750)
    assert time.monotonic() - began > 4, time.monotonic() - began


@Place.with_settings("a policymaker cannot lift a quota, and short connections do not escape it",
                     "default_limits.vhosts.1.pattern = .*", "default_limits.vhosts.1.max_publish_rate = 2")
def guarded_quota(place):
    tenant = place.add_vhost()
    path = f"/parameters/vhost-quota/{tenant.vhost}/limits"
    began = time.monotonic()
    for number in range(16):
        tenant.connect(f"device-{number}").publish("t")
        time.sleep(0.1)  # A block begins with the next of four checks a second.
    assert time.monotonic() - began > 2.5
    place.broker.ctl("set_user_tags", "guest", "policymaker")
    expect((place.broker.api("DELETE", path)[0], place.broker.api("PUT", path, {"value": {}})[0]), (401, 401))
    place.broker.ctl("clear_vhost_limits", "-p", tenant.vhost)
    expect(place.broker.api("GET", path)[0], 404)


def refusal_of(action):
    try:
        action()
    except (pika.exceptions.ChannelClosed, pika.exceptions.ConnectionClosed) as closed:
        return closed.reply_text
    return "accepted"


@check("the configured limits on vhosts, queues, exchanges and channels hold")
def object_limits():
    limits = ["vhost_max = 1", "cluster_queue_limit = 1", "cluster_exchange_limit = 7", "channel_max_per_node = 1"]
    with Broker(settings=limits) as broker:
        assert "vhost limit of 1 is reached" in broker.run("add_vhost", "more").stderr
        channel = channel_of(broker)
        connection = channel.connection
        channel.queue_declare("one", durable=True)
        assert "queue limit in cluster (1) is reached" in refusal_of(lambda: channel.queue_declare("two", durable=True))
        assert "exchange limit of 7 is reached" in refusal_of(lambda: connection.channel().exchange_declare("x"))
        connection.channel()
        assert "has reached the maximum allowed limit of 1" in refusal_of(connection.channel)


if __name__ == "__main__":
    for each in cluster.nodes:
        each.add_listener("mqtt")
        each.add_listener("stream")
        each.configure(SMALL)
    sys.exit(run(run_all))
