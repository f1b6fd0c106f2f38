"""MQTT's sessions, wills and retained messages."""

import time
from typing import Any

from conformance.checks import expect
from conformance.mqtt.client import NO_LOCAL, RETAIN_AS_PUBLISHED, Client
from conformance.mqtt.packets import V5, V311, Kind, Packet, Reason, Will

from .stage import PARTS, GoldenBroker, Writing
from .trailers import OF_MQTT

# A start begins these times anew.
DAY = 86_400
LASTING: dict[str, Any] = {"clean": False, "session_expiry": DAY}
TEN_YEARS = 3650 * DAY  # No message can have a longer expiry.


def write(node: GoldenBroker, part: str, writing: Writing) -> None:
    with node.mqtt("publisher") as publisher:
        _write_subscribers(node, publisher, part)
        _write_retained(publisher, part)
    writing.released[part] = _write_qos2(node, part)
    _write_wills(node, part)


def _resumed(node: GoldenBroker, client_id: str, version: int = V5) -> Client:
    client = node.mqtt(client_id, version, **LASTING)
    assert client.connack.session_present, f"the session of {client_id} is not present"
    client.completes_unasked = True
    return client


def _content(message: Packet) -> tuple[str, str, int, bool, dict[str, Any]]:
    return message.topic, message.payload.decode(), message.qos, message.retain, message.properties


def _write_subscribers(node: GoldenBroker, publisher: Client, part: str) -> None:
    reader = node.mqtt(f"{part}-reader", **LASTING)
    reader.subscribe(f"{part}/v1.2/+", 2 | NO_LOCAL | RETAIN_AS_PUBLISHED, subscription_ids=7)
    reader.subscribe(f"{part}/qos0", 0).subscribe(f"{part}/left").unsubscribe(f"{part}/left")
    reader.disconnect()
    node.mqtt(f"{part}-old", V311, clean=False).subscribe(f"{part}/v1.2/#").disconnect()
    node.mqtt(f"{part}-member", **LASTING).subscribe(f"$share/group/{part}/v1.2/a").disconnect()
    node.mqtt(f"{part}-empty", **LASTING).disconnect()
    node.mqtt(f"{part}-ended", **LASTING).disconnect(session_expiry=0)
    expect(publisher.publish(f"{part}/v1.2/a", f"{part} queued 1", 1, **OF_MQTT), 0)
    expect(publisher.publish(f"{part}/v1.2/b", f"{part} queued 2", 2, retain=True), 0)


def queued(node: GoldenBroker, _: Writing) -> None:
    """sessions are present, and have their queued messages with topic, QoS, retain flag and properties"""
    for part in PARTS:
        first, second = (f"{part}/v1.2/a", f"{part} queued 1"), (f"{part}/v1.2/b", f"{part} queued 2")
        ids = {"subscription_ids": [7]}
        for name, version, messages in (
                ("reader", V5, [(*first, 1, False, OF_MQTT | ids), (*second, 2, True, ids)]),
                ("old", V311, [(*first, 1, False, {}), (*second, 1, False, {})]),
                ("member", V5, [(*first, 1, False, OF_MQTT)]),
                ("empty", V5, [])):
            with _resumed(node, f"{part}-{name}", version) as client:
                expect([_content(client.take()) for _ in messages], messages)
                expect(client.rest(), [])
                client.disconnect()
        with node.mqtt(f"{part}-ended", **LASTING) as client:
            expect(client.connack.session_present, False)


def subscriptions(node: GoldenBroker, _: Writing) -> None:
    """sessions have their subscriptions, with their options"""
    for part in PARTS:
        with (_resumed(node, f"{part}-reader") as reader, _resumed(node, f"{part}-member") as member,
              node.mqtt("publisher") as publisher):
            reader.publish(f"{part}/v1.2/own", "not for its publisher")
            for topic in "left", "v1/2/a", "v1.2/a", "qos0":
                publisher.publish(f"{part}/{topic}", "new", 2)
            expect(sorted(map(_content, reader.rest())),
                   [(f"{part}/qos0", "new", 0, False, {}),
                    (f"{part}/v1.2/a", "new", 2, False, {"subscription_ids": [7]})])
            expect(_content(member.take()), (f"{part}/v1.2/a", "new", 1, False, {}))


def _write_qos2(node: GoldenBroker, part: str) -> int:
    """Leaves a receiver that owes PUBCOMP for the returned id, and a sender that owes PUBREL for the next message."""
    with node.mqtt(f"{part}-receiver", **LASTING) as receiver, node.mqtt(f"{part}-sender", **LASTING) as sender:
        receiver.subscribe(f"{part}/once", 2)
        sender.publish(f"{part}/once", f"{part} received", 2, packet_id=1)
        receiver.answer(Kind.PUBREC, receiver.peek().id)
        released = receiver.wait(Kind.PUBREL).id
        receiver.disconnect()
        sender.send(f"{part}/once", f"{part} not released", 2, packet_id=2)
        sender.wait(Kind.PUBREC)
        sender.disconnect()
    return released


def qos2(node: GoldenBroker, writing: Writing) -> None:
    """both sides of QoS 2 continue where they were"""
    for part in PARTS:
        with _resumed(node, f"{part}-sender") as sender:
            sender.publish(f"{part}/once", "a repetition", 2, packet_id=2, dup=True)
            sender.publish(f"{part}/once", "new", 2, packet_id=1)
        with _resumed(node, f"{part}-receiver") as receiver:
            expect(receiver.wait(Kind.PUBREL).id, writing.released[part])
            receiver.answer(Kind.PUBCOMP, writing.released[part])
            expect(receiver.rest_texts(), [f"{part} not released", "new"])


def _write_wills(node: GoldenBroker, part: str) -> None:
    will = Will(f"wills/{part}", f"{part} will", 1, True, OF_MQTT)
    node.connected.append(node.mqtt(f"{part}-connected", will=will, **LASTING))
    delayed = Will(f"delayed/{part}", f"{part} delayed will", 1, True, {"will_delay": DAY})
    node.mqtt(f"{part}-gone", will=delayed, **LASTING).disconnect(Reason.WITH_WILL)


def wills(node: GoldenBroker, _: Writing) -> None:
    """the wills of the clients that were connected are published"""
    for part in PARTS:
        with node.mqtt("watcher") as watcher:
            watcher.subscribe(f"wills/{part}", 1 | RETAIN_AS_PUBLISHED)
            expect(_content(watcher.take()), (f"wills/{part}", f"{part} will", 1, True, OF_MQTT))


def delayed_wills(node: GoldenBroker, _: Writing) -> None:
    """delayed wills still wait"""
    for part in PARTS:
        session = node.target.http("GET", "coney", "mqtt", "clients", "/", f"{part}-gone")
        expect((session["will_topic"], session["session_expiry"]), (f"delayed/{part}", DAY))
        with node.amqp() as client:
            expect(client.drain(f"mqtt-will-{part}-gone"), [f"{part} delayed will".encode()])
    with node.mqtt("watcher") as watcher:
        expect(watcher.subscribe("delayed/+").rest(), [])


def _write_retained(publisher: Client, part: str) -> None:
    for topic, text, qos, properties in (
            ("replaced", "old", 1, {}), ("removed", "old", 1, {}), ("qos0", f"{part} retained 0", 0, {}),
            ("replaced", f"{part} retained 1", 1, {}), ("v1.2", f"{part} retained 2", 2, OF_MQTT),
            ("removed", "", 1, {})):
        publisher.publish(f"kept/{part}/{topic}", text, qos, retain=True, **properties)
    publisher.publish(f"expiring/{part}", f"{part} expiring", retain=True, message_expiry=TEN_YEARS)


def retained(node: GoldenBroker, _: Writing) -> None:
    """retained messages have their QoS and properties, and replaced and removed ones are gone"""
    for part in PARTS:
        with node.mqtt("watcher") as client:
            client.subscribe(f"kept/{part}/#", 2)
            expect(sorted(_content(client.take()) for _ in range(3)),
                   [(f"kept/{part}/qos0", f"{part} retained 0", 0, True, {}),
                    (f"kept/{part}/replaced", f"{part} retained 1", 1, True, {}),
                    (f"kept/{part}/v1.2", f"{part} retained 2", 2, True, OF_MQTT)])
            expect(client.rest(), [])


def expiry(node: GoldenBroker, writing: Writing) -> None:
    """the expiry of a retained message counts from its publishing"""
    def left(published: int) -> float:
        return min(TEN_YEARS, published / 1000 + TEN_YEARS - time.time())

    with node.mqtt("watcher") as client:
        most = left(writing.ended)
        client.subscribe("expiring/+")
        if most < 0:
            expect(client.rest(), [])
            return
        for message in [client.take() for _ in PARTS]:
            seconds = message.properties["message_expiry"]
            assert left(writing.began) - 1 <= seconds <= most + 1, f"{message.topic} has {seconds} s left"


CHECKS = (queued, subscriptions, qos2, wills, delayed_wills, retained, expiry)
