"""Messages of AMQP 1.0 and MQTT 5 in queues of each type, and the annotations that consumers have added."""

from typing import Any

from proton import Delivery, Message, symbol

from conformance.amqp10.client import FROM_FIRST, Client, Received, at_exchange, at_queue
from conformance.checks import expect
from conformance.waiting import until

from .stage import PARTS, GoldenBroker, Writing

KINDS = ("classic", "quorum", "stream")
DURABLE = b"\0\x53\x70\xc0\2\1\x41"
ANNOTATIONS = b"\0\x53\x72\xc1\x13\4\xa3\3x-a\xa1\4text\xa3\3x-n\x54\7"  # x-a: "text", x-n: 7
OF_MQTT: dict[str, Any] = {"payload_format": 1, "content_type": "text/plain", "response_topic": "answers/v1.2",
                           "correlation_data": b"\0\xff", "user": [("b", "1"), ("a", ""), ("b", "2")]}


def bare_messages(part: str) -> list[bytes]:
    """Returns one with each form of body. No encoder would give these bytes again: they are longer than needed."""
    text = f"{part} bare".encode()
    sized = len(text).to_bytes(4) + text
    subject = b"\0\x53\x73\xc0\x0a\4\x40\x40\x40\xb1\0\0\0\1s"
    application = b"\0\x53\x74\xc1\x0e\4\xa1\1z\x56\1\xa1\1a\x71\0\0\0\5"  # z: true, a: 5
    data_and_footer = b"\0\x53\x75\xa0\1>\0\x53\x75\xb0" + sized + b"\0\x53\x78\xc1\7\2\xa3\3x-f\x41"
    value = b"\0\x53\x77\xb1" + sized
    sequence = b"\0\x53\x76\xc0" + bytes([len(sized) + 2]) + b"\1\xb1" + sized
    return [subject + application + body for body in (data_and_footer, value, sequence)]


def write(node: GoldenBroker, part: str, _: Writing) -> None:
    with node.amqp10() as client:
        for kind in KINDS:
            for queue, exchange, key in (f"bare.{kind}", "amq.direct", "bare"), (f"mqtt.{kind}", "amq.topic", "v1.#"):
                client.declare(queue, kind)
                client.bind(queue, exchange, key)
        for bare in bare_messages(part):
            _send(client, at_exchange("amq.direct", "bare"), bare)
        _write_dead_letter(node, client, part)
        _write_annotated(client, part)
    with node.mqtt("publisher") as device:
        expect(device.publish("v1.2/x", f"{part} properties", 2, **OF_MQTT), 0)


def _send(client: Client, address: str, bare: bytes) -> None:
    expect(client.sender(address).send(DURABLE + ANNOTATIONS + bare), "accepted")


def _write_dead_letter(node: GoldenBroker, client: Client, part: str) -> None:
    client.declare("dead", "quorum")
    client.declare(f"work.{part}", "classic", {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"})
    _send(client, at_queue(f"work.{part}"), bare_messages(part)[0])
    client.receiver(at_queue(f"work.{part}")).grant(1).take(1, Delivery.REJECTED)
    with node.amqp() as counter:
        until("the dead letter", lambda: counter.count("dead") == PARTS.index(part) + 1)


def _write_annotated(client: Client, part: str) -> None:
    """The second delivery proves that the annotations are stored. The end of the connection requeues it."""
    queue = f"annotated.{part}"
    client.declare(queue, "quorum")
    _send(client, at_queue(queue), bare_messages(part)[0])
    receiver = client.receiver(at_queue(queue)).grant(1)
    delivery = receiver.take(1, None)[0].delivery
    delivery.local.failed, delivery.local.annotations = True, {symbol("x-opt-reason"): f"{part} annotation"}
    delivery.update(Delivery.MODIFIED)
    delivery.settle()
    expect(receiver.grant(1).take(1, None)[0].message.annotations["x-opt-reason"], f"{part} annotation")


def _read(node: GoldenBroker, queue: str, count: int) -> list[Received]:
    with node.amqp10() as client:
        receiver = client.receiver(at_queue(queue), FROM_FIRST if queue.endswith("stream") else None)
        got = receiver.grant(count).take(count)
        expect(receiver.drain(1), [])
    return got


def _annotations_before(bare: bytes, received: Received) -> dict[str, Any]:
    expect(received.encoded[-len(bare):], bare)
    front = Message()
    front.decode(received.encoded[:-len(bare)])
    expect((front.durable, front.subject, front.body), (True, None, None))
    annotations = dict(front.annotations)
    expect((annotations.pop("x-a"), annotations.pop("x-n")), ("text", 7))
    return annotations


def bare(node: GoldenBroker, _: Writing) -> None:
    """queues of each type have the bare messages of AMQP 1.0 byte for byte, and their annotations"""
    sent = [message for part in PARTS for message in bare_messages(part)]
    for kind in KINDS:
        for offset, (message, got) in enumerate(zip(sent, _read(node, f"bare.{kind}", len(sent)), strict=True)):
            of_stream = {"x-stream-offset": offset} if kind == "stream" else {}
            expect(_annotations_before(message, got), {"x-exchange": "amq.direct", "x-routing-key": "bare"} | of_stream)


def dead_letters(node: GoldenBroker, writing: Writing) -> None:
    """a dead letter of AMQP 1.0 has its bare message, its new key, and the cause and the time of its death"""
    for part, got in zip(PARTS, _read(node, "dead", len(PARTS)), strict=True):
        annotations = _annotations_before(bare_messages(part)[0], got)
        (death,) = annotations["x-opt-deaths"].elements
        expect((annotations["x-routing-key"], annotations["x-first-death-queue"]), ("dead", f"work.{part}"))
        expect((death["queue"], death["reason"], death["count"]), (f"work.{part}", "rejected", 1))
        expect(writing.began <= death["first-time"] == death["last-time"] <= writing.ended, True)


def annotated(node: GoldenBroker, _: Writing) -> None:
    """a quorum queue has the annotations that a consumer has added"""
    for part in PARTS:
        (got,) = _read(node, f"annotated.{part}", 1)
        expect(_annotations_before(bare_messages(part)[0], got)["x-opt-reason"], f"{part} annotation")
        expect((got.message.first_acquirer, got.message.delivery_count > 0), (False, True))


def from_mqtt(node: GoldenBroker, _: Writing) -> None:
    """queues of each type have the messages of MQTT 5 with their properties"""
    for kind in KINDS:
        with node.amqp() as client:
            client.call("basic.qos", prefetch_count=100)
            client.consume(f"mqtt.{kind}", arguments={"x-stream-offset": "first"} if kind == "stream" else {})
            got = client.deliveries(len(PARTS))
        for offset, (part, each) in enumerate(zip(PARTS, got, strict=True)):
            headers = {"a": "", "b": "1", "x-correlation-id": "hex:00ff", "x-reply-to-topic": "answers.v1.2"}
            of_stream = {"x-stream-offset": {"$t": "l", "v": offset}} if kind == "stream" else {}
            expect(each.properties, {"content_type": "text/plain", "delivery_mode": 2, "headers": headers | of_stream})
            expect((each.exchange, each.routing_key, each.body), ("amq.topic", "v1.2.x", f"{part} properties".encode()))


CHECKS = (bare, dead_letters, annotated, from_mqtt)
