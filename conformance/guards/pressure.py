"""Clients that do not read, do not finish, or guess passwords."""

import concurrent.futures
import contextlib
import select
import time

from conformance.amqp10.client import refusal
from conformance.checks import expect
from conformance.mqtt import packets
from conformance.replay import codec
from conformance.streams.frames import Code
from conformance.waiting import until

from .stage import MIB, in_fresh_vhost, with_settings

SMALL_NODE = "vm_memory_high_watermark.absolute = 256MiB"


@with_settings("a client of 0-9-1 that does not read its answers is not read either, and loses none",
               "max_message_size = 1048576")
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
