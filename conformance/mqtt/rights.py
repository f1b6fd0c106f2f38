"""Permissions, and topic permissions."""

from conformance.checks import expect
from conformance.waiting import until

from . import packets
from .client import Closed
from .packets import V5, V311, Kind, Reason, Will
from .stage import LASTING, in_fresh_vhost
from .steps import expect_retained, limit_topics

QUEUES, EXCHANGE = "^mqtt-subscription-", r"^amq\.topic$"
BOTH = f"{QUEUES}|{EXCHANGE}"


def may_publish(client, topic):
    try:
        return client.publish(topic) != Reason.NOT_AUTHORIZED
    except Closed as closed:
        expect(closed.code, Reason.NOT_AUTHORIZED)
        return False


@in_fresh_vhost("a user needs no right to the broker's own queues")
def least(place):
    place.add_user("least", configure=QUEUES, write=BOTH, read=BOTH)
    client = place.connect("client", name="least", will=Will("will"), **LASTING)
    client.publish("t", "kept", 2, retain=True)
    expect(client.subscribe("$share/g/other").subscribe("t", 2).texts(1), ["kept"])


@in_fresh_vhost("a subscription needs all rights on the queue and read on the exchange, or the connection is closed")
def subscribing(place):
    for missing in ({"configure": "^$"}, {"write": EXCHANGE}, {"read": EXCHANGE}, {"read": QUEUES}):
        place.add_user("reader", **missing)
        for version, each, code in ((V311, "t", 0x80), (V5, "t", 0x87), (V5, "$share/g/t", 0x87)):
            client = place.connect("client", version, name="reader")
            expect(client.ask({each: 1}), [code])
            client.end()


@in_fresh_vhost("without write on the exchange, nothing is routed or retained, and no will is published")
def publishing(place):
    place.add_user("mute", write=QUEUES)
    watcher = place.connect("watcher").subscribe("#")
    for qos in range(3):
        client = place.connect("client", name="mute", will=Will("will", retain=True))
        client.send("t", qos=qos, retain=True)
        expect(client.end(), Reason.NOT_AUTHORIZED)
    place.connect("client")
    expect_retained(watcher, "#", [])


@in_fresh_vhost("topic permissions see the routing key, and expand {client_id}, {username} and {vhost}")
def topics(place):
    own = r"^{vhost}\.{username}\.{client_id}\."
    limit_topics(place, "device", own, own)
    for client_id, level, allowed in (("d1", "d1", True), ("d1", "d2", False), (".*", "d2", False)):
        topic = f"{place.vhost}/device/{level}/x"
        expect(may_publish(place.connect(client_id, name="device"), topic), allowed)
        for each in (topic, f"$share/g/{topic}"):
            expect(place.connect(client_id, name="device").ask({each: 0}), [0 if allowed else Reason.NOT_AUTHORIZED])


@in_fresh_vhost("neither a topic alias, a will nor a long filter gets round the topic permissions")
def no_way_round(place):
    limit_topics(place, "narrow", r"^open\.", r"^open\.")
    watcher = place.connect("watcher").subscribe("closed/#")
    client = place.connect("client", name="narrow", will=Will("closed/will"))
    client.publish("open/x", topic_alias=1)
    client.send("closed/x", topic_alias=1)
    expect(client.end(), Reason.NOT_AUTHORIZED)
    expect(place.connect("client", name="narrow").ask({"closed/" + "x" * 300: 1}), [Reason.NOT_AUTHORIZED])
    expect(watcher.rest(), [])


@in_fresh_vhost("a refused subscription gets no retained messages")
def retained(place):
    limit_topics(place, "blind", ".*", "^open$")
    client = place.connect("client", name="blind")
    client.publish("closed", retain=True)
    client.write(packets.subscribe(V5, {"#": 1}))
    client.end()
    expect([packet.kind for packet in client.unasked], [Kind.SUBACK])


@in_fresh_vhost("a user who may not read a session's queue cannot get its messages by resuming it")
def foreign_session(place):
    owner = place.connect("client", **LASTING).subscribe("t")
    owner.publish("t", "private")
    owner.drop()
    place.add_user("stranger", read="^$")
    stranger = place.attempt("client", name="stranger", **LASTING)
    assert Reason.NOT_AUTHORIZED in (stranger.end(), stranger.connack.code)
    expect((list(stranger.unasked), place.connect("client", **LASTING).texts(1)), ([], ["private"]))


@in_fresh_vhost("a change of permissions applies to an open connection, and the deletion of its user closes it")
def changes(place):
    place.add_user("passing")
    one, other = (place.connect(name, name="passing") for name in ("one", "other"))
    assert may_publish(one, "t")
    place.http("PUT", "permissions", place.vhost, "passing", body={"configure": "", "write": "", "read": ""})
    assert not may_publish(one, "t")
    place.http("DELETE", "users", "passing")
    other.end()


@in_fresh_vhost("a topic permission sees all of a topic, also beyond the 255 bytes of a routing key")
def long_topics(place):
    place.add_user("sensor")
    place.http("PUT", "topic-permissions", place.vhost, "sensor",
               body={"exchange": "amq.topic", "write": r"^plant\.[^.]+$", "read": ""})
    watcher, allowed = place.connect("watcher").subscribe("plant/#"), "plant/" + "x" * 300
    client = place.connect("client", name="sensor", will=Will(f"{allowed}/will"))
    expect([may_publish(client, topic) for topic in (allowed, f"{allowed}/command")], [True, False])
    place.connect("client")  # This would publish the will.
    expect([each.topic for each in watcher.rest()], [allowed])


@in_fresh_vhost("a client id is not enough to end a shared subscription")
def shared_takeover(place):
    place.add_user("nobody", configure="^$", write="^$", read="^$")
    place.connect("worker", **LASTING).subscribe("$share/g/jobs").disconnect()
    place.connect("sender").publish("jobs", "job")
    for clean in (True, False):
        expect(place.attempt("worker", name="nobody", clean=clean).connack.code, Reason.NOT_AUTHORIZED)
    expect(place.connect("worker", **LASTING).texts(1), ["job"])


@in_fresh_vhost("a delayed will gets a queue only if its user may configure that")
def will_queues(place):
    place.add_user("sender", configure="^mqtt-will-shown$")
    for client_id in ("hidden", "shown"):
        will = Will("will", properties={"will_delay": 600})
        place.connect(client_id, name="sender", will=will, **LASTING).disconnect(0x04)
    until("the permitted queue", lambda: place.queue("mqtt-will-shown"))
    expect(place.queue("mqtt-will-hidden"), None)
