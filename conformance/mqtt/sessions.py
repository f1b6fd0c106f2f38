"""Sessions that outlive their connections, and connections that take a client id over."""

from conformance.checks import expect
from conformance.waiting import until

from .client import NO_LOCAL
from .packets import V5, V311, Kind, Reason
from .stage import LASTING, in_fresh_vhost, queue_of
from .steps import resumed


@in_fresh_vhost("a session is present even without a subscription, until a clean start")
def present(place):
    for version in (V311, V5):
        seen = []
        for options in (LASTING, LASTING, {}, LASTING):
            client = place.connect(f"client-{version}", version, **options)
            seen.append(client.connack.session_present)
            client.disconnect()
        expect(seen, [False, True, False, False])


@in_fresh_vhost("unacknowledged messages come again with their packet ids and DUP, before newer ones")
def again(place):
    writer = place.connect("writer")
    for version in (V311, V5):
        reader = place.connect(f"reader-{version}", version, **LASTING).subscribe(f"{version}")
        for text in "abc":
            writer.publish(f"{version}", text)
        first, second, third = (reader.peek() for _ in range(3))
        reader.acknowledge(second)
        reader.disconnect()
        writer.publish(f"{version}", "d")
        got = resumed(place, f"reader-{version}", version).rest()
        expect([(message.payload, message.dup) for message in got], [(b"a", True), (b"c", True), (b"d", False)])
        expect([message.id for message in got[:2]], [first.id, third.id])


@in_fresh_vhost("a publisher's QoS 2 exchange continues on its next connection")
def incoming_qos2(place):
    tap, writer = place.tap("t"), place.connect("writer", **LASTING)
    writer.send("t", "once", 2, packet_id=9)
    writer.wait(Kind.PUBREC)
    writer.drop()
    writer = resumed(place, "writer")
    expect(writer.publish("t", "once", 2, packet_id=9, dup=True), 0)
    writer.drop()
    resumed(place, "writer").publish("t", "next", 2, packet_id=9)
    expect(place.amqp.drain(tap), [b"once", b"next"])


@in_fresh_vhost("a subscriber gets PUBLISH again before its PUBREC, and only PUBREL after it")
def outgoing_qos2(place):
    reader = place.connect("reader", **LASTING).subscribe("t", 2)
    place.connect("writer").publish("t", "once", 2)
    first = reader.peek()
    reader.drop()
    reader = resumed(place, "reader")
    second = reader.peek()
    expect((second.id, second.dup, second.qos), (first.id, True, 2))
    reader.answer(Kind.PUBREC, first.id)
    reader.wait(Kind.PUBREL)
    reader.drop()
    reader = resumed(place, "reader")
    expect(reader.wait(Kind.PUBREL).id, first.id)
    reader.answer(Kind.PUBCOMP, first.id)
    expect(reader.rest(), [])
    reader.disconnect()
    reader = resumed(place, "reader")
    expect((reader.rest(), list(reader.unasked)), ([], []))


@in_fresh_vhost("a clean start discards subscriptions, messages and the packet ids of QoS 2")
def clean_start(place):
    tap, client = place.tap("t"), place.connect("client", **LASTING)
    client.ask({"t": 1, "+": 0})
    client.send("t", "old", 2, packet_id=1)
    client.wait(Kind.PUBREC)
    client = place.connect("client", **LASTING | {"clean": True})
    expect([place.queue(queue_of("client", qos)) for qos in (0, 1)], [None, None])
    client.publish("t", "new", 2, packet_id=1)
    expect((client.rest(), place.amqp.drain(tap)), ([], [b"old", b"new"]))


@in_fresh_vhost("the options of a subscription last with the session")
def options_last(place):
    place.connect("client", **LASTING).subscribe("v1.2/+", 2 + NO_LOCAL, subscription_ids=4).disconnect()
    place.connect("other").publish("v1.2/x", "foreign", 2)
    client = resumed(place, "client")
    client.publish("v1.2/x", "own")
    expect([(message.payload, message.qos, message.properties) for message in client.rest()],
           [(b"foreign", 2, {"subscription_ids": [4]})])


@in_fresh_vhost("a session continues in another version, with its QoS")
def other_version(place):
    place.connect("client", V311, **LASTING).subscribe("t", 2).disconnect()
    for version in (V5, V311):
        client = resumed(place, "client", version)
        client.publish("t", qos=2)
        expect([message.qos for message in client.rest()], [2])
    expect(resumed(place, "client").unsubscribe("t"), [0])


@in_fresh_vhost("a session ends with a connection that has set its expiry to 0, in CONNECT or DISCONNECT")
def ends_at_once(place):
    place.connect("one", **LASTING).subscribe("t").disconnect(session_expiry=0)
    place.connect("two", **LASTING).subscribe("t").disconnect()
    resumed(place, "two", session_expiry=0).disconnect()
    until("the queues to go", lambda: not any(place.queue(queue_of(name, 1)) for name in ("one", "two")))
    expect([place.connect(name, **LASTING).connack.session_present for name in ("one", "two")], [False, False])
    expect(place.connect("three").disconnect(session_expiry=5), Reason.PROTOCOL_ERROR)


@in_fresh_vhost("an expiry of more than a day is lowered, and CONNACK says so")
def capped(place):
    expect(place.connect("client", session_expiry=0xFFFF_FFFF).connack.properties["session_expiry"], 86_400)


@in_fresh_vhost("what was being stored when a vhost was deleted does not reach a new vhost of that name")
def vhost_again(place):
    for _ in range(4):
        client = place.add_vhost(f"{place.vhost}-again").connect("client", **LASTING)
        expect((client.connack.session_present, client.subscribe("t").rest()), (False, []))
        for _ in range(100):
            client.send("t", qos=0, retain=True)
        client.drop()
        place.http("DELETE", "vhosts", f"{place.vhost}-again")


@in_fresh_vhost("a takeover closes the older connection and keeps the session")
def takeover(place):
    for version, code in ((V311, None), (V5, Reason.TAKEN_OVER)):
        old = place.connect(f"client-{version}", version, **LASTING).subscribe(f"{version}")
        old.publish(f"{version}", "held")
        old.peek()
        new = resumed(place, f"client-{version}", version)
        expect((old.end(), new.rest_texts()), (code, ["held"]))


@in_fresh_vhost("a quick reconnect does not lose its subscription when the old queues are deleted")
def quick_reconnects(place):
    for number in range(12):
        client = place.connect("client", **LASTING | {"clean": True} if number % 4 == 3 else {})
        client.ask({"0": 0, "1": 1})
        for topic in "01":
            client.publish(topic, str(number))
        expect(client.texts(2), [str(number)] * 2)
        if number % 3:
            client.drop()


@in_fresh_vhost("a session that has come with RabbitMQ's definitions gets the topics with dots that it had there")
def imported(place):
    place.amqp.call("queue.declare", queue=queue_of("old", 1), durable=True)
    place.amqp.call("queue.bind", queue=queue_of("old", 1), exchange="amq.topic", routing_key="host.10.1.*")
    for text in ("first", "second"):
        place.connect("writer").publish("host/10.1/up", text)
        client = place.connect("old", **LASTING)
        expect((client.connack.session_present, client.texts(1)), (True, [text]))
        client.disconnect()


@in_fresh_vhost("a session gets the rest of its retained messages on its next connection")
def retained_rest(place):
    topics, writer = {f"many/{number}" for number in range(600)}, place.connect("writer")
    for topic in topics:
        writer.send(topic, retain=True)
    for _ in topics:
        writer.wait(Kind.PUBACK)
    place.connect("reader", **LASTING).subscribe("many/#").drop()
    reader = place.connect("reader", **LASTING)
    expect({reader.take().topic for _ in topics}, topics)
