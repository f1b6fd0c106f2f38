"""The applications of a shop, which keep running while their broker is moved."""

import contextlib
import itertools
import socket
import threading

import pika

from conformance.checks import expect
from conformance.streams.client import Client
from conformance.streams.frames import Code
from conformance.waiting import until

PERSISTENT = pika.BasicProperties(delivery_mode=2)


@contextlib.contextmanager
def channel_of(broker, vhost="/", user="guest"):
    login = pika.PlainCredentials(user, user)
    with pika.BlockingConnection(pika.ConnectionParameters(broker.host, broker.port, vhost, login)) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        yield channel


def stream_client(broker):
    client = Client(socket.create_connection((broker.host, broker.ports["stream"])))
    expect(client.enter("guest", "guest"), Code.OK)
    return client


def length(channel, queue):
    return channel.queue_declare(queue, passive=True).method.message_count


class Application(threading.Thread):
    """Repeats step() on the vhost shop of `broker`, which may be changed, and reconnects after any failure."""

    def __init__(self, broker):
        super().__init__(daemon=True)
        self.broker, self.numbers, self.counter, self.ends = broker, set(), itertools.count(), threading.Event()
        self.start()

    def run(self):
        while not self.ends.wait(0.1):
            broker = self.broker
            with contextlib.suppress(pika.exceptions.AMQPError, OSError), channel_of(broker, "shop", "ann") as channel:
                while broker is self.broker and not self.ends.is_set():
                    self.step(channel)

    def await_progress(self):
        before = len(self.numbers)
        until(f"the progress of the {type(self).__name__}", lambda: len(self.numbers) > before + 50, patience=60)

    def stop(self):
        self.ends.set()
        self.join()


class Publisher(Application):
    def step(self, channel):
        number = next(self.counter)
        channel.basic_publish("amq.topic", "order.new", b"%d" % number, PERSISTENT, mandatory=True)
        self.numbers.add(number)
        self.ends.wait(0.01)


class Worker(Application):
    def step(self, channel):
        method, _, body = next(channel.consume("orders", inactivity_timeout=0.1))
        if method:
            if (method.exchange, method.routing_key) == ("amq.topic", "order.new"):
                self.numbers.add(int(body))
            channel.basic_ack(method.delivery_tag)
