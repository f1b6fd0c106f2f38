"""A first tutorial with Qpid Proton for Python; prints TAP."""

import contextlib
import os
import pathlib
import sys
import urllib.parse
import uuid

from proton import Delivery, Message, symbol
from proton.handlers import MessagingHandler
from proton.reactor import Container, Filter
from proton.utils import BlockingConnection, LinkDetached

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.amqp10.client import FROM_FIRST, Client, at_exchange, at_queue, described, durable
from conformance.checks import check, expect, run_all
from conformance.waiting import PATIENCE

URL = urllib.parse.urlsplit(os.environ["AMQP_URL"])
LOGIN = {"user": urllib.parse.unquote(URL.username), "password": urllib.parse.unquote(URL.password)}
PLACE = f"amqp://{URL.hostname}:{URL.port or 5672}"
OPTIONS = {**LOGIN, "allowed_mechs": "PLAIN", "allow_insecure_mechs": True}


class Scene(contextlib.ExitStack):
    """Closes the connections of a check, and deletes what it has declared."""

    def __init__(self):
        super().__init__()
        self.management = self.enter_context(Client(URL.hostname, URL.port or 5672, **LOGIN))

    def connect(self):
        return self.enter_context(contextlib.closing(BlockingConnection(PLACE, PATIENCE, **OPTIONS)))

    def queue(self, kind="classic", exchange=None, keys=("",)):
        """Returns its address."""
        name = f"tutorial {uuid.uuid4()}"
        self.management.declare(name, kind)
        self.callback(self.management.change, "DELETE", at_queue(name))
        for key in keys if exchange else ():
            self.management.bind(name, exchange, key)
        return at_queue(name)

    def exchange(self, kind):
        name = f"tutorial {uuid.uuid4()}"
        self.management.change("PUT", at_exchange(name), {"type": kind})
        self.callback(self.management.change, "DELETE", at_exchange(name))
        return name


def take(receiver, count):
    messages = []
    for _ in range(count):
        messages.append(receiver.receive())
        receiver.accept()
    return messages


def body_of(message):
    """Proton returns a binary body as a view, which lasts only as long as the message."""
    return bytes(body) if isinstance(body := message.body, memoryview) else body


def bodies(receiver, count):
    return [body_of(message) for message in take(receiver, count)]


class Hello(MessagingHandler):
    def __init__(self, address):
        super().__init__()
        self.address, self.unsent, self.heard = address, ["Hello"], []

    def on_start(self, event):
        connection = event.container.connect(PLACE, reconnect=False, **OPTIONS)
        event.container.create_receiver(connection, self.address)
        event.container.create_sender(connection, self.address)
        self.timer = event.container.schedule(PATIENCE, self)

    def on_sendable(self, event):
        if self.unsent:
            event.sender.send(Message(self.unsent.pop()))

    def on_message(self, event):
        self.heard.append(event.message.body)
        self.timer.cancel()
        event.connection.close()

    def on_timer_task(self, event):
        event.container.stop()


@check("hello")
def hello():
    with Scene() as scene:
        program = Hello(scene.queue())
        Container(program).run()
        expect(program.heard, ["Hello"])


@check("work queue: the task of a worker who leaves goes to the other worker")
def work_queue():
    with Scene() as scene:
        address = scene.queue("quorum")
        sender = scene.connect().create_sender(address)
        for task in b"first", b"second":
            sender.send(durable(task))
        quitter, steady = scene.connect(), scene.connect().create_receiver(address, credit=0)
        expect(body_of(quitter.create_receiver(address, credit=0).receive()), b"first")
        expect(bodies(steady, 1), [b"second"])
        quitter.close()
        again = take(steady, 1)[0]
        expect((again.body, again.first_acquirer, again.delivery_count), (b"first", False, 1))


@check("publish and subscribe")
def publish_subscribe():
    with Scene() as scene:
        exchange = scene.exchange("fanout")
        addresses = [scene.queue(exchange=exchange) for _ in range(2)]
        sender = scene.connect().create_sender(at_exchange(exchange))
        news = ["text", b"bytes", {"a": [1, 2.5, None]}, "x" * 300_000]
        for body in news:
            sender.send(Message(body))
        for address in addresses:
            expect(bodies(scene.connect().create_receiver(address), len(news)), news)


@check("routing: a key without a binding is released")
def routing():
    with Scene() as scene:
        exchange = scene.exchange("direct")
        errors, both = (scene.queue(exchange=exchange, keys=keys) for keys in (["error"], ["error", "info"]))
        connection = scene.connect()
        outcomes = [connection.create_sender(at_exchange(exchange, key)).send(Message(key), error_states=[])
                    for key in ("info", "debug", "error")]
        expect([each.remote_state for each in outcomes], [Delivery.ACCEPTED, Delivery.RELEASED, Delivery.ACCEPTED])
        expect(bodies(connection.create_receiver(errors), 1), ["error"])
        expect(bodies(connection.create_receiver(both), 2), ["info", "error"])


@check("topics, from a sender without an address")
def topics():
    with Scene() as scene:
        exchange = scene.exchange("topic")
        disks, failures = (scene.queue(exchange=exchange, keys=[key]) for key in ("disk.*", "#.failed"))
        connection = scene.connect()
        sender = connection.create_sender(None)
        for key in "disk.full", "fan.left.failed", "disk.failed":
            sender.send(Message(key, address=at_exchange(exchange, key)))
        expect(bodies(connection.create_receiver(disks), 2), ["disk.full", "disk.failed"])
        got = take(connection.create_receiver(failures), 2)
        expect([message.annotations["x-routing-key"] for message in got], ["fan.left.failed", "disk.failed"])


@check("RPC")
def rpc():
    with Scene() as scene:
        requests, replies = scene.queue(), scene.queue()
        client, server = scene.connect(), scene.connect()
        client.create_sender(requests).send(Message(12, id="call-1", reply_to=replies))
        request = take(server.create_receiver(requests), 1)[0]
        server.create_sender(None).send(Message(request.body ** 2, address=request.reply_to, correlation_id=request.id))
        reply = take(client.create_receiver(replies), 1)[0]
        expect((reply.correlation_id, reply.body), ("call-1", 144))


@check("a stream with a filter")
def stream():
    with Scene() as scene:
        address, connection = scene.queue("stream"), scene.connect()
        sender = connection.create_sender(address)
        for number in range(20):
            sender.send(Message(number, properties={"weight": number, "color": ["red", "blue"][number % 2]}))
        chosen = {symbol("sql-filter"): described("amqp:sql-filter", "color = 'red' AND weight > 13")}
        got = take(connection.create_receiver(address, options=Filter(FROM_FIRST | chosen)), 3)
        expect([(each.body, each.annotations["x-stream-offset"]) for each in got], [(14, 14), (16, 16), (18, 18)])


@check("a missing queue is refused, and the connection goes on")
def missing_queue():
    with Scene() as scene:
        address, connection = scene.queue(), scene.connect()
        try:
            connection.create_receiver(at_queue("nobody has declared this"))
        except LinkDetached as detached:
            expect(detached.condition, "amqp:not-found")
        else:
            raise AssertionError("the link is attached")
        connection.create_sender(address).send(Message("later"))


sys.exit(run_all())
