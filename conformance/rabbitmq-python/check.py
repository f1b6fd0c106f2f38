"""A first tutorial with RabbitMQ's Python client for AMQP 1.0; prints TAP."""

import contextlib
import os
import pathlib
import sys
import uuid

import rabbitmq_amqp_python_client as rabbit
from rabbitmq_amqp_python_client import AddressHelper, ExchangeType, Message
from rabbitmq_amqp_python_client.qpid.proton import ConnectionException

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.checks import check, expect, run_all
from conformance.waiting import PATIENCE

URI = os.environ["AMQP_URL"].removesuffix("%2F")  # The client does not decode the vhost.


class Inbox(rabbit.AMQPMessagingHandler):
    """A consumer with a connection of its own. `settle` names a method of the delivery context, or is None."""

    def __init__(self, scene, address, options=None, settle="accept"):
        super().__init__()
        self.messages, self.settle, self.connection = [], settle, scene.connect()
        self.consumer = self.connection.consumer(address, self, options)

    def on_amqp_message(self, event):
        self.messages.append(event.message)
        if self.settle:
            getattr(self.delivery_context, self.settle)(event)

    def take(self, count):
        # The client's own loop, Consumer.run(), has no time limit and does not return.
        self.connection._conn.wait(lambda: len(self.messages) >= count, PATIENCE)
        taken, self.messages = self.messages, []
        return taken

    def texts(self, count):
        return [bytes(message.body).decode() for message in self.take(count)]


class Scene(contextlib.ExitStack):
    """Closes the connections of a check, and deletes what it has declared."""

    def __init__(self):
        super().__init__()
        self.environment = rabbit.Environment(URI, recovery_configuration=rabbit.RecoveryConfiguration(False))
        self.management = self.enter_context(contextlib.closing(self.connect())).management()
        self.connection = self.connect()

    def connect(self):
        connection = self.environment.connection()
        connection.dial()
        return connection

    def queue(self, kind=rabbit.ClassicQueueSpecification, exchange=None, keys=("",), **options):
        name = self.management.declare_queue(kind(f"tutorial-{uuid.uuid4()}", **options)).name
        self.callback(self.management.delete_queue, name)
        for key in keys if exchange else ():
            self.management.bind(rabbit.ExchangeToQueueBindingSpecification(exchange, name, key))
        return AddressHelper.queue_address(name)

    def exchange(self, kind):
        name = f"tutorial-{uuid.uuid4()}"
        self.management.declare_exchange(rabbit.ExchangeSpecification(name, exchange_type=kind))
        self.callback(self.management.delete_exchange, name)
        return name

    def publish(self, address, text, **fields):
        with contextlib.closing(self.connection.publisher(address)) as publisher:
            expect(publisher.publish(Message(body=text.encode(), **fields)).remote_state, rabbit.Delivery.ACCEPTED)

    def publish_keys(self, exchange, *keys):
        for key in keys:
            self.publish(AddressHelper.exchange_address(exchange, key), key)


@check("hello")
def hello():
    with Scene() as scene:
        address = scene.queue()
        scene.publish(address, "Hello")
        info = scene.management.queue_info(address.removeprefix("/queues/"))
        expect((info.message_count, info.consumer_count, info.is_durable), (1, 0, True))
        expect(Inbox(scene, address).texts(1), ["Hello"])


@check("work queue: the task of a worker who leaves goes to the other worker")
def work_queue():
    with Scene() as scene:
        address = scene.queue(rabbit.QuorumQueueSpecification)
        scene.publish(address, "first")
        quitter = Inbox(scene, address, settle=None)
        expect(quitter.texts(1), ["first"])
        quitter.connection.close()
        expect(Inbox(scene, address).texts(1), ["first"])


@check("work queue: a full queue rejects a task, and a discarded task is dead-lettered")
def rejections():
    with Scene() as scene:
        exchange = scene.exchange(ExchangeType.fanout)
        failed = scene.queue(exchange=exchange)
        address = scene.queue(max_len=1, overflow_behaviour="reject-publish", dead_letter_exchange=exchange)
        scene.publish(address, "hard")
        with contextlib.suppress(rabbit.AmqpMessageRejectedException):
            scene.publish(address, "one too many")
            raise AssertionError("the full queue has accepted a message")
        worker = Inbox(scene, address, settle="discard")
        worker.take(1)
        worker.connection.close()
        dead = Inbox(scene, failed).take(1)[0]
        expect((bytes(dead.body), dead.annotations["x-first-death-reason"]), (b"hard", "rejected"))


@check("publish and subscribe")
def publish_subscribe():
    with Scene() as scene:
        exchange = scene.exchange(ExchangeType.fanout)
        addresses = [scene.queue(exchange=exchange) for _ in range(2)]
        scene.publish_keys(exchange, "one", "two")
        expect([Inbox(scene, address).texts(2) for address in addresses], [["one", "two"]] * 2)


@check("routing")
def routing():
    with Scene() as scene:
        exchange = scene.exchange(ExchangeType.direct)
        errors, both = (scene.queue(exchange=exchange, keys=keys) for keys in (["error"], ["error", "info"]))
        scene.publish_keys(exchange, "info", "error")
        expect((Inbox(scene, errors).texts(1), Inbox(scene, both).texts(2)), (["error"], ["info", "error"]))


@check("topics")
def topics():
    with Scene() as scene:
        exchange = scene.exchange(ExchangeType.topic)
        disks, failures = (scene.queue(exchange=exchange, keys=[key]) for key in ("disk.*", "#.failed"))
        scene.publish_keys(exchange, "disk.full", "fan.left.failed", "disk.failed")
        expect(Inbox(scene, disks).texts(2), ["disk.full", "disk.failed"])
        expect(Inbox(scene, failures).texts(2), ["fan.left.failed", "disk.failed"])


@check("RPC with direct reply-to")
def rpc():
    with Scene() as scene:
        requests = scene.queue()
        replies = Inbox(scene, None, rabbit.ConsumerOptions(rabbit.ConsumerSettleStrategy.DirectReplyTo), None)
        # A round trip brings the consumer's credit to the broker, which drops a reply that finds none.
        replies.connection.management()
        scene.publish(requests, "question", reply_to=replies.consumer.address, correlation_id="call-1")
        request = Inbox(scene, requests).take(1)[0]
        scene.publish(request.reply_to, "answer", correlation_id=request.correlation_id)
        reply = replies.take(1)[0]
        expect((bytes(reply.body), reply.correlation_id), (b"answer", "call-1"))


@check("a stream with a filter")
def stream():
    with Scene() as scene:
        address = scene.queue(rabbit.StreamSpecification)
        for number in range(6):
            scene.publish(address, str(number), subject=["red", "blue"][number % 2],
                          application_properties={"weight": number})
        for options, wanted in (({"message_properties": rabbit.MessageProperties(subject="&p:bl")}, "135"),
                                ({"application_properties": {"weight": 4}}, "4"),
                                ({"sql": "properties.subject = 'red' AND weight > 0"}, "24")):
            chosen = rabbit.StreamConsumerOptions(rabbit.OffsetSpecification.first,
                                                  rabbit.StreamFilterOptions(**options))
            expect(Inbox(scene, address, chosen).texts(len(wanted)), list(wanted))


@check("a single active consumer is told when its turn comes")
def single_active_consumer():
    with Scene() as scene:
        address, states = scene.queue(rabbit.QuorumQueueSpecification, single_active_consumer=True), []
        options = rabbit.QuorumConsumerOptions(sac_state_handler=states.append)
        first, second = Inbox(scene, address), Inbox(scene, address, options)
        second.connection._conn.wait(lambda: states, PATIENCE)
        first.connection.close()
        scene.publish(address, "yours")
        expect((second.texts(1), states), (["yours"], [False, True]))


@check("a missing vhost is an error, although the client recovers by default")
def missing_vhost():
    connection = rabbit.Environment(f"{URI}{uuid.uuid4()}").connection()
    # The client's own handler would connect again, and never return if each attempt got a close frame.
    connection._on_disconnection = lambda: expect("a recovery", "an error")
    with contextlib.suppress(ConnectionException):
        connection.dial()
        raise AssertionError("the connection is open")


sys.exit(run_all())
