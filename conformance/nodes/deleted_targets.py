"""A shovel or an at-least-once dead letter loses no message when its target is deleted with if-empty."""

import contextlib
import functools
import pathlib
import sys

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import Broker
from conformance.checks import check, run_all
from conformance.nodes.scene import EVERY_NODE, await_view, cluster, refusal, run
from conformance.waiting import until

ROUNDS = 8


@contextlib.contextmanager
def channel_to(node):
    with pika.BlockingConnection(pika.ConnectionParameters(node.host, node.port)) as connection:
        yield connection.channel()


# A sender yields a function that takes a body, and returns the last step that sends the message on its way.
@contextlib.contextmanager
def shovel(node, channel, source, destination):
    path = f"/parameters/shovel/%2F/{source}"
    channel.queue_declare(source, durable=True)
    node.api("PUT", path, {"value": {"src-uri": "amqp://", "src-queue": source, "reconnect-delay": 1} | destination})

    def prepare(body):
        until("the shovel", lambda: channel.queue_declare(source, passive=True).method.consumer_count)
        return lambda: channel.basic_publish("", source, body)

    yield prepare
    node.api("DELETE", path)


def shovel_of_091(node, channel, source, target):
    return shovel(node, channel, source, {"dest-uri": "amqp://", "dest-queue": target})


def shovel_of_10(node, channel, source, target):
    return shovel(node, channel, source, {"dest-protocol": "amqp10", "dest-address": f"/queues/{target}",
                                          "dest-uri": f"amqp://guest:guest@{node.host}:{node.port}"})


@contextlib.contextmanager
def dead_letters(_node, channel, source, target):
    channel.queue_declare(source, durable=True, arguments={
        "x-queue-type": "quorum", "x-overflow": "reject-publish", "x-dead-letter-strategy": "at-least-once",
        "x-dead-letter-exchange": "", "x-dead-letter-routing-key": target})
    deliveries = channel.consume(source)

    def prepare(body):
        channel.basic_publish("", source, body)
        return functools.partial(channel.basic_reject, next(deliveries)[0].delivery_tag, requeue=False)

    yield prepare


def delete_if_empty(channel, queue, meanwhile):
    answers = []
    channel._impl.queue_delete(queue, if_empty=True, callback=answers.append)
    channel._flush_output()
    meanwhile()
    until("the deletion", lambda: refusal(channel.connection.process_data_events) or channel.is_closed or answers)


def receives(channel, queue, body):
    return channel.basic_get(queue, auto_ack=True)[2] == body


def expect_arrival(sender, node, home, target):
    """Each message leaves its source at `node` while the target is being deleted at its `home`."""
    with channel_to(home) as receiver, channel_to(node) as channel:
        receiver.queue_declare(target, durable=True)
        with sender(node, channel, f"source.{target}", target) as prepare:
            for number in range(ROUNDS):
                body = b"%d" % number
                delete_if_empty(receiver.connection.channel(), target, meanwhile=prepare(body))
                receiver.queue_declare(target, durable=True)
                until(f"message {number} in {target}", functools.partial(receives, receiver, target, body))


def on_single_node(sender):
    with Broker() as broker:
        expect_arrival(sender, broker, broker, "target")


def in_cluster(sender, kind):
    await_view(EVERY_NODE)
    cluster.ctl("set_policy", "mirrors", "^mirrored", '{"ha-mode": "all"}')
    expect_arrival(sender, cluster.nodes[0], cluster.nodes[1], f"{kind}.{sender.__name__}")


for what, way in (("a shovel", shovel_of_091), ("a shovel of AMQP 1.0", shovel_of_10), ("a dead letter", dead_letters)):
    check(f"{what} outlasts its target on a single node")(functools.partial(on_single_node, way))
    check(f"{what} outlasts its target on another node")(functools.partial(in_cluster, way, "plain"))
    check(f"{what} outlasts its mirrored target")(functools.partial(in_cluster, way, "mirrored"))

if __name__ == "__main__":
    sys.exit(run(run_all))
