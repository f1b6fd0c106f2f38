"""Groups and delivery times hold for messages on disk, across restarts and changes of leader."""

import itertools
import pathlib
import sys
import time

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import Broker
from conformance.checks import check, expect, run_all
from conformance.nodes.scene import EVERY_NODE, await_view, cluster, coneyctl, refusal, run, until, without
from conformance.nodes.small_nodes import QUORUM, SMALL, await_room, channel_of
from conformance.waiting import PATIENCE

GROUPS = {"x-group-by": "header:account"}
RANKED = GROUPS | {"x-max-priority": 9}
BLOCKED = [f"a{number}" for number in range(3000)]  # Their bodies exceed the memory limit.


def publish(channel, queue, names, priority=None, **headers):
    for name in names:
        properties = pika.BasicProperties(delivery_mode=2, priority=priority, headers={"account": name[0], **headers})
        channel.basic_publish("", queue, name.ljust(50_000), properties)


def fill(node, queue, arguments, **headers):
    channel = channel_of(node)
    channel.queue_declare(queue, durable=True, arguments=arguments)
    publish(channel, queue, BLOCKED, **headers)
    channel.confirm_delivery()
    publish(channel, queue, ["b0", "b1"])
    return channel


def take_all(channel, queue, acks=False):
    """A name ends with "!" if the message is flagged as redelivered."""
    names = []
    while (got := channel.basic_get(queue))[0]:
        names.append(got[2].decode().strip() + "!" * got[0].redelivered)
        if acks:
            channel.basic_ack(got[0].delivery_tag)
    return names


def consume(channel, queue, count):
    """Takes so many messages without acknowledgements, and names them as take_all() does."""
    deliveries = itertools.islice(channel.consume(queue, auto_ack=True, inactivity_timeout=PATIENCE), count)
    return [body.decode().strip() + "!" * method.redelivered for method, _, body in deliveries]


def await_counts(node, queue, **counts):
    wanted = {f"messages_{name}": count for name, count in counts.items()}
    until(f"{wanted} in {queue}", lambda: wanted.items() <= node.get(f"/queues/%2F/{queue}").items(), 0.2)


@check("a restart flags the messages that were delivered, and not those that were passed over")
def restart():
    with Broker(settings=[SMALL]) as broker:
        channel = fill(broker, "q", GROUPS)
        expect(take_all(channel, "q"), ["a0", "b0"])
        await_room(broker)
        await_counts(broker, "q", ready=3000, unacknowledged=2)
        groups = broker.get("/queues/%2F/q")["delivery"]["groups"]
        expect([(each["key"], each["messages"], each["in_flight"]) for each in groups], [("a", 2999, 1), ("b", 1, 1)])
        broker.crash()
        broker.restart()
        names = take_all(channel_of(broker), "q", acks=True)
        expect(sorted(names, key=lambda name: name[0]), ["a0!", *BLOCKED[1:], "b0!", "b1"])


@check("held groups stay closed under a new leader, and open when the policy goes")
def failover():
    await_view(EVERY_NODE)
    fill(cluster.nodes[0], "held", QUORUM).connection.close()
    coneyctl("set_operator_policy", "groups", "^held$", '{"group-by": "header:account"}')
    channel = channel_of(cluster.nodes[1])
    expect(take_all(channel, "held"), ["a0", "b0"])
    with without(0):
        expect(take_all(channel, "held"), [])
        channel.basic_ack(2)
        expect(take_all(channel, "held"), ["b1"])
        await_room(*cluster.nodes[1:])
        coneyctl("clear_operator_policy", "groups", number=1)
        expect(take_all(channel, "held", acks=True), BLOCKED[1:])


@check("messages with a delivery time are counted, browsed and purged, also after the lead has moved twice")
def waiting():
    await_view(EVERY_NODE)
    node = cluster.nodes[0]
    channel = fill(node, "later", QUORUM, **{"x-opt-delivery-time": int(time.time() + 7200) * 1000})
    expect(take_all(channel, "later"), ["b0", "b1"])
    for leader in 1, 0:
        coneyctl("transfer_leadership", "later", cluster.name_of(leader))
        expect(take_all(channel, "later"), [])
        await_counts(node, "later", ready=0, delayed=3000, unacknowledged=2)
    expect([each["messages"] for each in node.get("/queues/%2F/later")["delivery"]["due"]], [0, 0, 3000, 0, 0])
    shown = node.get("/coney/queues/%2F/later/browse?limit=20")["messages"]
    expect([(each["payload"].strip(), each["state"]) for each in shown], [(name, "delayed") for name in BLOCKED[:20]])
    expect(channel.queue_purge("later").method.message_count, 3000)
    channel.basic_nack(0, multiple=True)
    expect(take_all(channel, "later", acks=True), ["b0!", "b1!"])


@check("a consumer without acknowledgements takes a burst of one group before a length limit drops any")
def burst():
    await_view(EVERY_NODE)
    channel, got = channel_of(cluster.nodes[0]), []
    channel.queue_declare("burst", durable=True, arguments=QUORUM | GROUPS | {"x-max-length": 2})
    channel.basic_consume("burst", lambda *delivery: got.append(delivery[3].decode()), auto_ack=True)
    channel.tx_select()
    for name in BLOCKED[:50]:
        channel.basic_publish("", "burst", name, pika.BasicProperties(headers={"account": "a"}))
    channel.tx_commit()
    until("the last message", lambda: channel.connection.process_data_events() or "a49" in got)
    expect(got, BLOCKED[:50])


@check("a requeued message stays in front of a higher priority of its group under a new leader")
def priority():
    await_view(EVERY_NODE)
    channel = channel_of(cluster.nodes[0])
    channel.queue_declare("ranked", durable=True, arguments=QUORUM | GROUPS)
    channel.confirm_delivery()
    publish(channel, "ranked", ["a0"])
    expect(take_all(channel, "ranked"), ["a0"])
    channel.basic_reject(1)
    publish(channel, "ranked", ["a1"], 9)
    coneyctl("transfer_leadership", "ranked", cluster.name_of(1))
    expect(take_all(channel, "ranked", acks=True), ["a0!", "a1"])


@check("a requeued message also stays in front when its successor is offered in the same moment")
def offers():
    with Broker() as broker:
        channel = channel_of(broker)
        channel.queue_declare("q", durable=True, arguments=RANKED)
        publish(channel, "q", ["a0"], 1)
        expect(take_all(channel, "q"), ["a0"])
        channel.basic_reject(1)
        publish(channel, "q", ["a1"], 8)
        expect(consume(channel, "q", 2), ["a0!", "a1"])


@check("a message that was unacknowledged in a crash stays in front, also behind a backlog on disk")
def crash_with_priorities():
    with Broker(settings=[SMALL]) as broker:
        channel = channel_of(broker)
        channel.queue_declare("q", durable=True, arguments=RANKED)
        publish(channel, "q", BLOCKED, 1)
        channel.confirm_delivery()
        publish(channel, "q", ["b0"], 1)
        await_counts(broker, "q", ready=3001)
        expect(take_all(channel, "q"), ["a0", "b0"])
        publish(channel, "q", ["b1"], 8)
        broker.crash()
        broker.restart()
        expect(take_all(channel_of(broker), "q"), ["a0!", "b0!"])


@check("a dead letter joins its group as a published message does")
def dead_letter():
    with Broker() as broker:
        channel = channel_of(broker)
        channel.queue_declare("q", durable=True, arguments=RANKED)
        channel.queue_declare("source", arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "q"})
        publish(channel, "q", ["a0", "a1"], 8)
        publish(channel, "source", ["a2"], 1)
        channel.basic_reject(channel.basic_get("source")[0].delivery_tag, requeue=False)
        await_counts(broker, "q", ready=3)
        expect([name.rstrip("!") for name in take_all(channel, "q", acks=True)], ["a0", "a1", "a2"])


@check("a policy for retries reaches classic queues only if it says so, and senseless rules are refused")
def settings():
    retries = '"delayed-retry-type": "all", "delayed-retry-min": 100'
    with Broker() as broker:
        channel_of(broker).queue_declare("q", durable=True)
        for target, more, policy in (("queues", "", None), ("classic_queues", "", "p"),
                                     ("queues", ', "delayed-retry-multiplier": 1.5', "p")):
            broker.ctl("set_policy", "--apply-to", target, "p", "q", "{" + retries + more + "}")
            expect(broker.get("/queues/%2F/q").get("policy"), policy)
        assert "group-by is required" in broker.run("set_policy", "p", "q", '{"group-max-unacked": 2}').stderr
        for wrong in {"x-delivery-rate": 20}, GROUPS | {"x-group-max-unacked": 0}, GROUPS | {"x-queue-type": "stream"}:
            declare = channel_of(broker).queue_declare
            expect(refusal(lambda declare=declare, wrong=wrong: declare("r", durable=True, arguments=wrong))[0], 406)


if __name__ == "__main__":
    for each in cluster.nodes:
        each.configure(SMALL)
    sys.exit(run(run_all))
