"""Clients that do not read, do not finish, or guess passwords."""

import concurrent.futures
import contextlib
import select
import time

from conformance.amqp10.client import refusal
from conformance.checks import expect
from conformance.mqtt import packets
from conformance.mqtt.stage import LASTING
from conformance.replay import codec
from conformance.streams.frames import Code
from conformance.waiting import until

from .stage import MIB, in_fresh_vhost, with_settings

SMALL_NODE = "vm_memory_high_watermark.absolute = 256MiB"


@in_fresh_vhost("a client of 0-9-1 that does not read its answers is not read either, and loses none")
def unread_answers(place):
    request = codec.method_frame(1, "basic.cancel", {"consumer_tag": "t" * 250})
    link, requests, sent = place.amqp.socket, request * 1000, 0
    while select.select([], [link], [], 1)[1]:
        sent += link.send(requests[sent % len(requests):])
        assert sent < 64 * MIB, "the broker reads on"
    for _ in range(sent // len(request)):
        place.amqp.wait("basic.cancel-ok")


def large_publish(place, number, missing=0):
    device = place.mqtt().connect(f"device-{number}")
    packet = packets.publish(packets.V5, "t", bytes(15 * MIB), 1)
    with contextlib.suppress(OSError):
        device.write(packet[:len(packet) - missing])
    return device


@with_settings("many large packets at once take turns, and all arrive", SMALL_NODE)
def large_packets(place):
    with concurrent.futures.ThreadPoolExecutor(30) as pool:
        for device in pool.map(lambda number: large_publish(place, number), range(30)):
            device.wait(packets.Kind.PUBACK)


@with_settings("large packets that are never finished do not keep another one out", SMALL_NODE)
def unfinished_packets(place):
    for number in range(6):
        large_publish(place, number, missing=1)
    large_publish(place, "whole").wait(packets.Kind.PUBACK)
    until("the reason in the log", lambda: "does not finish a large frame" in place.broker.log.read_text())


@with_settings("large messages of 0-9-1 that are never finished raise no alarm", SMALL_NODE)
def unfinished_messages(place):
    with contextlib.suppress(OSError):
        for channel in range(2, 30):
            frames = codec.content_frames(channel, {"routing_key": "q"}, {}, bytes(15 * MIB), 131_072)
            last_frame = frames.rindex(b"\xce\x03") + 1
            place.amqp.socket.sendall(codec.method_frame(channel, "channel.open") + frames[:last_frame])
    until("the reason in the log", lambda: "incomplete messages" in place.broker.log.read_text())
    large_publish(place, "whole").wait(packets.Kind.PUBACK)
    assert place.peak_memory() < 256 * MIB


TINY_NODE = "vm_memory_high_watermark.absolute = 128MiB"


@with_settings("a publisher that keeps nobody waiting may pause within a large message", TINY_NODE)
def pause(place):
    queue = place.tap("t")
    frames = codec.content_frames(1, {"routing_key": queue}, {}, bytes(36 * MIB), 131_072)
    place.amqp.socket.sendall(frames[:-MIB])
    assert not select.select([place.amqp.socket], [], [], 4)[0], "the connection has ended"
    place.amqp.socket.sendall(frames[-MIB:])
    until("the message", lambda: place.amqp.count(queue) == 1)


def expect_service(place):
    device = place.mqtt().connect("ordinary").subscribe("t")
    device.publish("t", "served")
    expect(device.texts(1), ["served"])


@with_settings("deep filters of many sessions are refused before they block ordinary clients", TINY_NODE)
def deep_sessions(place):
    for session in range(8):
        device = place.mqtt().connect(f"deep-{session}", **LASTING)
        codes = device.ask({f"{session}x{number}{'.a' * 498}": 1 for number in range(400)})
    assert packets.Reason.QUOTA in codes
    expect_service(place)


@with_settings("large transactions go on while the node pages their predecessors out", TINY_NODE)
def many_transactions(place):
    frames = codec.content_frames(1, {"routing_key": place.tap("unused")}, {}, bytes(MIB), 131_072)
    place.amqp.call("tx.select")
    for _ in range(12):
        place.amqp.socket.sendall(frames * 16)
        place.amqp.call("tx.commit")


@with_settings("small transactions on many channels block nobody", TINY_NODE)
def small_transactions(place):
    queue = place.tap("unused")
    with contextlib.suppress(OSError):
        for channel in range(2, 2040):
            opening = codec.method_frame(channel, "channel.open") + codec.method_frame(channel, "tx.select")
            message = codec.content_frames(channel, {"routing_key": queue}, {}, bytes(60_000), 131_072)
            place.amqp.socket.sendall(opening + message)
    until("the reason in the log", lambda: "so large a transaction" in place.broker.log.read_text())
    expect_service(place)


@with_settings("a transaction that does not fit into memory is refused, and blocks nobody", TINY_NODE)
def large_transaction(place):
    frames = codec.content_frames(1, {"routing_key": place.tap("unused")}, {}, bytes(MIB), 131_072)
    place.amqp.call("tx.select")
    with contextlib.suppress(OSError):
        for _ in range(200):
            place.amqp.socket.sendall(frames)
    until("the reason in the log", lambda: "so large a transaction" in place.broker.log.read_text())
    expect_service(place)


@in_fresh_vhost("a wrong password is answered after three seconds, and a long name is cut in the log")
def wrong_passwords(place):
    def over_streams():
        client = place.streams().dial()
        client.greet()
        return client.log_in("guest", "wrong") != Code.OK

    before = place.broker.log.stat().st_size
    for is_refused in (lambda: place.mqtt().attempt("device", name="\1" * 30_000).connack.code != 0,
                       lambda: refusal(lambda: place.amqp10("wrong")) is not None, over_streams):
        began = time.monotonic()
        expect((is_refused(), time.monotonic() - began > 2.9), (True, True))
    assert place.broker.log.stat().st_size - before < 8000
