"""Limits, timers, and the advertised address."""

import time

from conformance.checks import expect
from conformance.waiting import until

from .client import publish_frame
from .frames import Code, Key, amqp_data, gzip_batch, numbers
from .stage import in_fresh_vhost, with_settings


@with_settings("the settings decide on the advertised address, the frame size and the heartbeat",
               "stream.advertised_host = streams.example", "stream.advertised_port = 1234", "stream.frame_max = 20000",
               "stream.heartbeat = 7")
def offered(place):
    client = place.writer()
    expect((client.offer, client.locate("s")), ((20_000, 7), (("streams.example", 1234), [])))
    expect((client.opened["advertised_host"], client.opened["advertised_port"]), ("streams.example", "1234"))
    greedy = place.connect(frame_max=2**20)
    greedy.link.sendall(numbers("I", 20_001))
    expect(greedy.ending()[0], Code.FRAME_TOO_LARGE)


@in_fresh_vhost("the broker sends heartbeats, and closes only the connection that sends none")
def heartbeats(place):
    began = time.monotonic()
    silent, beating = place.connect(heartbeat=1), place.connect(heartbeat=1)
    while time.monotonic() < began + 4:
        beating.take(Key.HEARTBEAT)
        beating.write(Key.HEARTBEAT)
    silent.ending()
    expect(beating.create("s"), Code.OK)


@with_settings("a client that stalls in the opening is dropped", "stream.connection_negotiation_step_timeout = 300")
def stalled(place):
    opened, silent, greeted = place.connect(), place.dial(), place.dial()
    greeted.greet()
    for client in silent, greeted:
        client.ending()
    expect(opened.create("s"), Code.OK)


@with_settings("stream.max_connections refuses a further client until another has left", "stream.max_connections = 2")
def connections(place):
    def is_admitted():
        with place.dial() as client:
            return client.enter("guest", "guest") == Code.OK

    first, _ = place.connect(), place.connect()
    expect(is_admitted(), False)
    first.drop()
    until("a free place", is_admitted)


@in_fresh_vhost("the limits of a vhost and of a user apply to stream clients")
def vhost_limits(place):
    place.add_user("limited")
    place.http("PUT", "user-limits", "limited", "max-connections", body={"value": 1})
    client = place.connect("limited")
    expect(place.dial().enter("limited", "limited", place.vhost), Code.VHOST_REFUSED)
    for limit in "max-connections", "max-queues":
        place.http("PUT", "vhost-limits", place.vhost, limit, body={"value": 1})
    expect(place.dial().enter("guest", "guest", place.vhost), Code.VHOST_REFUSED)
    expect(client.create_super_stream("super", ["a", "b"]), Code.PRECONDITION_FAILED)
    expect((client.create("one"), client.create("two")), (Code.OK, Code.PRECONDITION_FAILED))


@with_settings("a super stream may not have too many partitions", "stream.max_super_stream_partitions = 2")
def partitions(place):
    client = place.connect()
    expect([client.create_super_stream("super", names) for names in ("abc", "ab")], [Code.PRECONDITION_FAILED, Code.OK])


@with_settings("a batch that unpacks to too much is refused", "stream.max_uncompressed_sub_entry_batch_size = 10000")
def unpacked_size(place):
    client = place.writer()
    client.link.sendall(publish_frame(0, {1: gzip_batch([amqp_data(bytes(6000))] * 2)}))
    expect(client.refusals(), {1: Code.PRECONDITION_FAILED})
    client.link.sendall(publish_frame(0, {2: gzip_batch([amqp_data(bytes(6000))])}))
    client.await_confirms([2])
    expect(client.stats("s")["committed_offset"], 0)
