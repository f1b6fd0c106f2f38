"""Retained messages."""

from conformance.checks import expect

from .client import NO_RETAINED, RETAIN_AS_PUBLISHED, RETAINED_IF_NEW
from .packets import V5, V311, Kind, Reason, Will, framed, sized, subscribe
from .stage import LASTING, in_fresh_vhost
from .steps import PROPERTIES, expect_full_window, expect_retained, matches


@in_fresh_vhost("a new subscription gets the last retained message, with its properties and the lower QoS")
def last_one(place):
    writer = place.connect("writer")
    writer.publish("t", "old", retain=True)
    writer.publish("t", "new", retain=True, **PROPERTIES)
    writer.publish("t", "not retained")
    for qos in range(3):
        message = place.connect("reader").subscribe("t", qos, subscription_ids=8).take()
        expect((message.payload, message.retain, message.qos, message.properties),
               (b"new", True, min(qos, 1), PROPERTIES | {"subscription_ids": [8]}))


@in_fresh_vhost("a retained message keeps its QoS, and each subscription gets it again")
def keeps_qos(place):
    client = place.connect("client", V311)
    for qos in range(3):
        client.publish(str(qos), qos=qos, retain=True)
    expect([client.subscribe(topic, 2).take().qos for topic in "012012"], [0, 1, 2] * 2)


@in_fresh_vhost("filters find retained messages by the same rules as live ones")
def wildcards(place):
    client, topics = place.connect("client"), ["a", "a/", "a/b", "a.b", "a/b/c", "a0", "/", "$s/b", "x/" + "y" * 300]
    for topic in topics:
        client.publish(topic, retain=True)
    for each in ("#", "+", "a/#", "+/b", "+/+", "a.b", "$s/#", "none/#"):
        expect_retained(client, each, [topic for topic in topics if matches(each, topic)])


@in_fresh_vhost("an empty payload is delivered, and removes the retained message")
def removal(place):
    client = place.connect("client").subscribe("t")
    for text in ("kept", ""):
        client.publish("t", text, retain=True)
    expect(client.texts(2), ["kept", ""])
    expect_retained(client, "t", [])


@in_fresh_vhost("a live message has RETAIN only with Retain As Published")
def live_flag(place):
    plain, bridge = (
        place.connect("plain").subscribe("t"),
        place.connect("bridge").subscribe("t", 1 + RETAIN_AS_PUBLISHED),
    )
    for retain in (True, False):
        plain.publish("t", "", retain=retain)
        expect((plain.take().retain, bridge.take().retain), (False, retain))


@in_fresh_vhost("Retain Handling sends retained messages never, or only to a new subscription")
def handling(place):
    client = place.connect("client")
    client.publish("t", retain=True)
    expect(client.subscribe("t", 1 + NO_RETAINED).subscribe("t", RETAINED_IF_NEW).rest(), [])
    client.unsubscribe("t")
    expect(client.subscribe("t", 1 + RETAINED_IF_NEW).texts(1), ["x"])


@in_fresh_vhost("many retained messages are sent within the window, and to nobody else")
def many(place):
    writer, topics = place.connect("writer", V311), [f"many/{number:03}" for number in range(400)]
    for topic in topics:
        writer.send(topic, retain=True)
    for _ in topics:
        writer.wait(Kind.PUBACK)
    tap, reader = place.tap("#"), place.connect("reader", receive_maximum=4).subscribe("many/+")
    held = [reader.peek() for _ in range(4)]
    expect_full_window(reader)
    got = [*map(reader.acknowledge, held), *(reader.take() for _ in topics[4:])]
    expect((sorted(message.topic for message in got), place.amqp.count(tap)), (topics, 1))


@in_fresh_vhost("a subscriber ends with the newest value if the topic is updated while it subscribes")
def newest_last(place):
    writer = place.connect("writer")
    writer.publish("t", "0", retain=True)
    for number in range(1, 8):
        writer.send("t", str(number), retain=True)
        reader = place.connect("reader").subscribe("t")
        writer.wait(Kind.PUBACK)
        expect([*reader.texts(1), *reader.rest_texts()][-1], str(number))


@in_fresh_vhost("a retained message follows its SUBACK, also while those of an earlier subscription are being sent")
def after_suback(place):
    client, topics = place.connect("client"), [str(number) for number in range(1, 21)]
    for topic in topics:
        client.publish(topic, qos=0, retain=True)
    client.write(b"".join(subscribe(V5, {topic: 0}, int(topic)) for topic in topics))
    order = [(packet.kind, packet.topic or str(packet.id)) for packet in (client.receive() for _ in topics * 2)]
    expect([topic for topic in topics if order.index((Kind.PUBLISH, topic)) < order.index((Kind.SUBACK, topic))], [])


@in_fresh_vhost("retained and other messages stay in order, also if their connection ends right behind them")
def order(place):
    reader = place.connect("reader").subscribe("t", 0)
    for ending in (framed(Kind.DISCONNECT), b"\xff\0", b""):
        writer = place.connect("writer", will=Will("t", "will"))
        for number in range(30):
            writer.send("t", str(number), qos=0, retain=number % 3 == 0)
        writer.write(ending)
        writer.drop()
        expect(reader.texts(30), [str(number) for number in range(30)])
        if ending != framed(Kind.DISCONNECT):
            expect(reader.texts(1), ["will"])


@in_fresh_vhost("a retained message that the broker has read before a subscription comes once, as a retained one")
def not_also_live(place):
    client = place.connect("client")
    for topic in "abc":
        client.send(topic, qos=0, retain=True)
        expect_retained(client, topic, [topic])


@in_fresh_vhost("the filters whose retained messages are due may have 4 MiB")
def due_limit(place):
    client, item = place.connect("client"), sized("x" * 60_000) + b"\0"
    client.write(framed(Kind.SUBSCRIBE, b"\0\1\0" + item * 75))
    expect(client.end(), Reason.QUOTA)


@in_fresh_vhost("a retained message that was not acknowledged comes again")
def unacknowledged(place):
    client = place.connect("client", **LASTING)
    client.publish("t", retain=True)
    first = client.subscribe("t").peek()
    client.drop()
    again = place.connect("client", **LASTING).take()
    expect((again.id, again.dup, again.retain), (first.id, True, True))
