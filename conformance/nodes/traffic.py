"""Clients that know all nodes: when a connection ends, each goes on at the next one."""

import contextlib
import itertools
import threading
import time

import pika

from conformance.nodes.joining import PERSISTENT
from conformance.waiting import PATIENCE, until


@contextlib.contextmanager
def channel_from(places, first):
    """At the first of the places that answers, from this one on."""
    first %= len(places)
    connection = pika.BlockingConnection(places[first:] + places[:first])
    try:
        yield connection.channel()
    finally:
        if connection.is_open:
            connection.close()


class Traffic:
    """Numbers in one queue: a publisher awaits the confirm of each, a consumer wants all in their order.

    `places` returns the nodes' pika.ConnectionParameters. `longest`: seconds without a confirm.
    """

    def __init__(self, places, queue, arguments, number):
        self.places = places
        self.queue, self.is_stream = queue, arguments.get("x-queue-type") == "stream"
        self.confirmed, self.seen, self.offset = 0, 0, 0    # how many, and where a stream is read on
        self.repeated, self.failures = set(), []
        self.longest, self.since, self.ended = 0.0, time.monotonic(), threading.Event()
        with channel_from(places(), number) as channel:
            channel.queue_declare(queue, durable=True, arguments=arguments)
        self.publisher = self._start(self._publish, number, self.ended.is_set)
        self.consumer = self._start(self._consume, number + 1, self._has_all)

    def _start(self, *words):
        thread = threading.Thread(target=self._go_on, args=words, daemon=True)    # ends with an interrupted run
        thread.start()
        return thread

    def _go_on(self, part, first, done):
        try:
            for number in itertools.count(first):
                with (contextlib.suppress(pika.exceptions.AMQPError, OSError),
                      channel_from(self.places(), number) as channel):
                    part(channel)
                if done() or self.failures:
                    return
        except Exception as failure:  # told by end()
            self.failures.append(repr(failure))

    def _publish(self, channel):
        channel.confirm_delivery()
        self.repeated.add(self.confirmed)    # it may have arrived before the last connection ended
        while not self.ended.is_set() and not self.failures:
            channel.basic_publish("", self.queue, b"%d" % self.confirmed, PERSISTENT, mandatory=True)
            self.confirmed += 1
            now = time.monotonic()
            self.longest, self.since = max(self.longest, now - self.since), now

    def _consume(self, channel):
        channel.basic_qos(prefetch_count=30)
        arguments = {"x-stream-offset": self.offset} if self.is_stream else None
        for method, properties, body in channel.consume(self.queue, arguments=arguments, inactivity_timeout=0.1):
            if method:
                self._take(int(body), method.redelivered)
                self.offset = properties.headers["x-stream-offset"] + 1 if self.is_stream else 0
                channel.basic_ack(method.delivery_tag)
            if self._has_all() or self.failures:
                return

    def _take(self, number, redelivered):
        if number == self.seen:
            self.seen += 1
        elif number > self.seen:
            self.failures.append(f"{self.queue}: {number} came before {self.seen}")
        elif not redelivered and number not in self.repeated:
            self.failures.append(f"{self.queue}: {number} came again unsaid")

    def _has_all(self):
        return not self.publisher.is_alive() and self.seen >= self.confirmed

    def goes_on(self):
        before = self.confirmed, self.seen
        until(f"the clients of {self.queue} to go on",
              lambda: self.failures or (self.confirmed > before[0] + 20 and self.seen > before[1] + 20))

    def end(self):
        """What went wrong."""
        self.ended.set()
        for thread in (self.publisher, self.consumer):
            thread.join(PATIENCE)
        if self.consumer.is_alive():
            self.failures.append(f"{self.queue}: {self.seen} of {self.confirmed} came")
        return self.failures
