"""Chapter 4 of the specification."""

import os
import struct
import time

from conformance.checks import expect
from conformance.replay import codec

from .rules import Chapter
from .scene import closes

chapter = Chapter()
rule, refusal = chapter.rule, chapter.refusal


def header(size, channel=1, class_id=60, weight=0):
    return codec.frame(codec.HEADER, channel, struct.pack(">HHQH", class_id, weight, size, 0))


def answer_to(s, greeting):
    client = s.other(handshake=False)
    client.write(greeting)
    answer = client.input.read(8)
    with closes("socket"):
        client.frame()
    return answer


@rule("4.2.2 MUST answer another protocol with its own header, and close", cites="connection.start/protocol-name")
def _(s):
    answer = answer_to(s, b"GET / HT")
    expect((answer[:4], len(answer)), (b"AMQP", 8))


@rule("4.2.2 MUST answer a version that it lacks with one that it has, and close",
      cites="connection.start/protocol-name")
def _(s):
    answer = answer_to(s, b"AMQP\0\0\x63\x63")
    expect((answer[:4], len(answer)), (b"AMQP", 8))


@rule("4.2.3 must read frames however the stream is cut")
def _(s):
    queue = s.queue()
    for octet in codec.content_frames(1, {"routing_key": queue}, {}, b"whole", 4096):
        s.write(bytes([octet]))
    expect(s.get(queue).body, b"whole")


@refusal("4.2.3 must close at an unknown frame type", "connection socket")
def _(s):
    s.write(codec.frame(9, 1, b""))


@refusal("4.2.3 must close at a wrong frame end", "connection socket")
def _(s):
    s.write(codec.frame(codec.METHOD, 1, codec.encode_method("basic.qos"), b"\0"))


@refusal("4.2.3 must send nothing more after a fatal error of framing", "socket")
def _(s):
    s.write(codec.frame(9, 1, b""))


@rule("4.2.3 must not send frames above the agreed size")
def _(s):
    body = os.urandom(50_000)
    message = s.other(frame_max=8192).get(s.queue(body))
    assert message.body == body and max(message.frames) <= 8192 - 8


@refusal("4.2.3 must answer a frame above the agreed size with 501", "connection", 501)
def _(s):
    client = s.other(frame_max=8192)
    client.frame_max = 20_000
    client.publish("nowhere", bytes(10_000))
    client.sync()


@refusal("4.2.3 must answer a method of the connection on another channel than 0 with 503", "connection", 503)
def _(s):
    s.send("connection.open", 1)


@rule("4.2.5.3 must take short strings of 255 octets of UTF-8")
def _(s):
    exchange, key = s.exchange(), "€" * 85
    queue = s.bound(exchange, key)
    s.publish(key, exchange=exchange)
    expect(s.get(queue).routing_key, key)


@rule("4.2.5.5 must keep field values of every type")
def _(s):
    headers = {tag: {"$t": tag, "v": 100} for tag in "bBsuilfdT"}
    headers |= {"I": -1, "t": True, "S": "text", "V": None, "A": [1, "a"], "F": {"in": {}},
                "D": {"$t": "D", "v": [2, 314]}, "x": {"$t": "x", "hex": "00ff"}}
    queue = s.queue()
    s.publish(queue, headers=headers)
    expect(s.get(queue).properties["headers"], headers)


@refusal("4.2.5.5 should refuse a field name that does not begin with a letter", "connection")
def _(s):
    s.queue(arguments={"1 2": True})


@refusal("4.2.6 must answer content that a method cuts off with 505", "connection", 505)
def _(s):
    s.write(codec.method_frame(1, "basic.publish") + header(10) + codec.frame(codec.BODY, 1, b"half"))


@refusal("4.2.6 must answer content without a method with 505", "connection", 505)
def _(s):
    s.write(header(0))


@refusal("4.2.6 must answer a body without a header with 505", "connection", 505)
def _(s):
    s.write(codec.method_frame(1, "basic.publish") + codec.frame(codec.BODY, 1, b"x"))


@refusal("4.2.6.1 must answer a content header of another class with 501", "connection", 501)
def _(s):
    s.write(codec.method_frame(1, "basic.publish") + header(0, class_id=50))


@refusal("4.2.6.1 must answer content on channel 0 with 504", "connection", 504)
def _(s):
    s.write(header(0, channel=0))


@rule("4.2.6.1 must take a body of size 0, which has no frames")
def _(s):
    expect(s.get(s.queue(b"")).frames, [])


@rule("4.2.6.2 must join a body of several frames")
def _(s):
    queue = s.queue()
    s.write(codec.content_frames(1, {"routing_key": queue}, {}, b"in many parts", 10))
    expect(s.get(queue).body, b"in many parts")


@refusal("4.2.7 must answer a heartbeat on another channel than 0 with 501", "connection", 501)
def _(s):
    s.write(codec.frame(codec.HEARTBEAT, 1, b""))


@rule("4.2.7 must pass over heartbeats that were not agreed on")
def _(s):
    s.write(codec.frame(codec.HEARTBEAT, 0, b""))
    s.sync()


@rule("4.2.7 should send heartbeats, and close after two intervals of silence")
def _(s):
    began, client = time.monotonic(), s.other(heartbeat=1)
    with closes("socket"):
        client.receive()
    assert client.heartbeats > 0 and time.monotonic() - began >= 2


@rule("4.2.7 must take any octet for a heartbeat")
def _(s):
    client, end = s.other(heartbeat=2), time.monotonic() + 6.5
    while time.monotonic() < end:
        expect(client.frame()[0], codec.HEARTBEAT)
        client.sync()


@rule("4.3 must take the frames of several channels mixed")
def _(s):
    queues = {1: s.queue(), 2: s.queue()}
    s.call("channel.open", 2)
    s.write(b"".join([*(codec.method_frame(n, "basic.publish", {"routing_key": queues[n]}) for n in (1, 2)),
                      header(1, 2), header(1, 1), *(codec.frame(codec.BODY, n, b"%d" % n) for n in (1, 2))]))
    expect([s.get(queue).body for queue in queues.values()], [b"1", b"2"])


@rule("4.3 should not let a busy channel starve another")
def _(s):
    busy, quiet = s.queue(*[bytes(1000)] * 2000), s.queue(b"x")
    s.call("channel.open", 2)
    s.consume(busy)
    s.consume(quiet, 2)
    for _ in range(100_000):
        if (message := s.wait("basic.deliver")).channel == 2:
            return
        s.send("basic.reject", delivery_tag=message.delivery_tag, requeue=True)
    raise AssertionError("the quiet one got nothing")


@rule("4.4 must show a declared queue to other connections at once")
def _(s):
    others = [s.other() for _ in range(3)]
    for other in others * 5:
        expect(other.count(s.queue()), 0)


@rule("4.5 must deliver again what a closed channel had not acknowledged")
def _(s):
    queue, other = s.queue(b"x"), s.other()
    other.get(queue, no_ack=False)
    other.call("channel.close")
    assert s.get(queue).redelivered


@rule("4.5 must deliver again what a lost connection had not acknowledged")
def _(s):
    queue, other = s.queue(b"x"), s.other()
    other.get(queue, no_ack=False)
    other.drop()
    assert s.get(queue).redelivered


@rule("4.7 must keep the order of one channel's messages to one queue")
def _(s):
    bodies = [b"%d" % n for n in range(1000)]
    s.consume(s.queue(*bodies), no_ack=True)
    expect([message.body for message in s.deliveries(1000)], bodies)


@rule("4.8.1 must keep a channel's exception from the others")
def _(s):
    s.call("channel.open", 2)
    with closes("channel", 404):
        s.count(s.name())
    s.sync(2)
