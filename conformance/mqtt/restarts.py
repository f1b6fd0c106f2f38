"""What a single node still has after a shutdown, and after kill -9."""

import functools

from conformance.checks import check, expect
from conformance.waiting import until

from .packets import V311, Kind, Reason, Will
from .stage import LASTING, Place, queue_of, with_settings
from .steps import PROPERTIES, expect_retained, resumed


def shut_down(place):
    place.broker.restart_cleanly()


def kill(place):
    place.broker.crash()
    place.broker.restart()


def after_either(about):
    def register(function):
        def run(restart):
            with Place.own_broker() as place:
                function(place, functools.partial(restart, place))

        for name, restart in (("a shutdown", shut_down), ("kill -9", kill)):
            check(f"after {name}, {about}")(functools.partial(run, restart))
    return register


@after_either("retained messages are as they were acknowledged")
def retained(place, restart):
    client = place.connect("client")
    for topic, text in (("a", "old"), ("v1.2/b", "x"), ("removed", "x"), ("removed", "")):
        client.publish(topic, text, retain=True)
    client.publish("a", "new", 2, retain=True, **PROPERTIES)
    restart()
    client = place.connect("client")
    expect_retained(client, "#", ["a", "v1.2/b"])
    message = client.subscribe("a", 2).take()
    expect((message.payload, message.qos, message.properties), (b"new", 2, PROPERTIES))


@after_either("sessions have their subscriptions, messages and packet ids, and clean sessions are gone")
def sessions(place, restart):
    place.connect("empty", V311, **LASTING)
    place.connect("member", **LASTING).subscribe("$share/g/v1.2/+").disconnect()
    reader = place.connect("reader", **LASTING).subscribe("v1.2/+", subscription_ids=3)
    place.connect("clean").subscribe("#").subscribe("$share/clean/#").publish("v1.2/x", "held", **PROPERTIES)
    held = reader.peek()
    restart()
    resumed(place, "empty", V311)
    until(
        "the clean session's queues to go",
        lambda: not any(map(place.queue, (queue_of("clean", 1), "mqtt-subscription-$share/clean/#"))),
    )
    for topic in ("v1/2/confused", "v1.2/y"):
        place.connect("writer").publish(topic, topic)
    again, new = resumed(place, "reader").rest()
    expect((again.id, again.dup, again.topic, again.properties), (held.id, True, held.topic, held.properties))
    expect((new.topic, resumed(place, "member").texts(2)), ("v1.2/y", ["held", "v1.2/y"]))


@after_either("both sides of QoS 2 continue where they were")
def qos2(place, restart):
    reader, writer = place.connect("reader", **LASTING).subscribe("t", 2), place.connect("writer", **LASTING)
    writer.publish("t", "received", 2, packet_id=1)
    reader.answer(Kind.PUBREC, reader.peek().id)
    released = reader.wait(Kind.PUBREL)
    writer.send("t", "not released", 2, packet_id=2)
    writer.wait(Kind.PUBREC)
    restart()
    writer = resumed(place, "writer")
    writer.publish("t", "not released", 2, packet_id=2, dup=True)
    writer.publish("t", "new", 2, packet_id=1)
    reader = resumed(place, "reader")
    expect(reader.wait(Kind.PUBREL).id, released.id)
    reader.answer(Kind.PUBCOMP, released.id)
    expect(reader.rest_texts(), ["not released", "new"])


@after_either("a repeated message with QoS 2 behind a backlog comes once, although its publisher's session has ended")
def repeated_behind_backlog(place, restart):
    place.connect("reader", **LASTING).subscribe("#", 2).disconnect()
    refusing = place.tap("repeated", **{"x-max-length": 0, "x-overflow": "reject-publish"})
    writer, other = place.connect("writer", **LASTING), place.connect("other")
    expect(writer.publish("repeated", "once", 2, packet_id=1), Reason.QUOTA)
    between = [str(number) for number in range(300)]
    for text in between:
        other.publish("between", text, 2)
    expect((writer.publish("repeated", "once", 2, packet_id=1), place.amqp.drain(refusing)), (Reason.QUOTA, []))
    place.connect("writer").disconnect()
    restart()
    expect(resumed(place, "reader").rest_texts(), ["once", *between])


@after_either("the wills of its clients are published, and not again after the next start")
def wills(place, restart):
    place.connect("watcher", **LASTING).subscribe("will").disconnect()
    place.connect("polite", will=Will("will", "polite")).disconnect()
    place.connect("connected", will=Will("will", "connected"))
    place.connect("delayed", will=Will("will", "delayed", properties={"will_delay": 3}), **LASTING).drop()
    until("the delayed will to wait", lambda: place.queue("mqtt-will-delayed"))
    restart()
    watcher, got = resumed(place, "watcher"), set()
    while "delayed" not in got or "connected" not in got:
        got.update(watcher.texts(1))
    expect(got | set(watcher.rest_texts()), {"connected", "delayed"})
    watcher.disconnect()
    shut_down(place)
    expect(resumed(place, "watcher").rest(), [])


@with_settings("a shutdown is announced, and a session still expires after the restart")
def expired(place):
    client = place.connect("client")
    place.connect("brief", session_expiry=1).subscribe("t").disconnect()
    expect((place.broker.terminate(), client.end()), ([], Reason.SHUTTING_DOWN))
    place.broker.restart()
    until("the session's queue to go", lambda: not place.queue(queue_of("brief", 1)), pause=0.1)
    client = place.connect("brief", **LASTING)
    expect((client.connack.session_present, client.publish("t")), (False, Reason.NO_SUBSCRIBERS))


@with_settings("an old session and an old retained message outlast 10,000 changes of others, and a kill")
def compaction(place):
    place.connect("early", **LASTING).disconnect()
    client = place.connect("client", V311, **LASTING)
    client.publish("early", "kept", retain=True)
    for batch in range(100):
        for number in range(100):
            client.send("busy", f"{batch}.{number}", 2, retain=True)
        for packet_id in [client.wait(Kind.PUBREC).id for _ in range(100)]:
            client.answer(Kind.PUBREL, packet_id)
        for _ in range(100):
            client.wait(Kind.PUBCOMP)
    kill(place)
    client = resumed(place, "early")
    expect([client.subscribe(topic).texts(1) for topic in ("early", "busy")], [["kept"], ["99.99"]])
