"""The limits of docs/limits.md, each just within and just beyond."""

from proton import Message, symbol

from conformance.amqp10.client import at_exchange, refusal
from conformance.checks import expect
from conformance.mqtt import packets
from conformance.mqtt.packets import V5, Reason
from conformance.mqtt.stage import LASTING, queue_of

from .stage import in_fresh_vhost

MANY = 32_768


@in_fresh_vhost("a message may have 32,768 routing keys of 1 MiB together")
def routing_keys(place):
    def send(keys):
        sender = place.amqp10().sender(at_exchange("amq.topic", "t"))
        return refusal(lambda: sender.send(Message("x", annotations={symbol("x-cc"): keys})))

    queue = place.tap("k")
    expect(send(["k"] * (MANY - 1)), None)
    for keys in ["k"] * MANY, ["k", "x" * (1 << 20)]:
        assert "32768 routing keys" in send(keys).text
    expect(place.amqp.count(queue), 1)


def with_properties(count):
    """Proton cannot encode so many."""
    items = (2 * count).to_bytes(4) + b"".join(b"\xa1\5%05d\x40" % number for number in range(count))
    return b"\0\x53\x74\xd1" + len(items).to_bytes(4) + items + b"\0\x53\x75\xa0\1x"


@in_fresh_vhost("a message may have 32,768 properties")
def properties(place):
    queue, device = place.tap("t"), place.mqtt().connect("device")
    expect(device.publish("t", user=[("a", "")] * MANY), 0)
    device.send("t", user=[("a", "")] * (MANY + 1))
    expect(device.end(), Reason.QUOTA)
    sender = place.amqp10().sender(at_exchange("amq.topic", "t"))
    expect(sender.send(with_properties(MANY)), "accepted")
    sender.start(with_properties(MANY + 1))
    refused = sender.client.ending(sender.link)
    expect((refused.condition, place.amqp.count(queue)), ("amqp:resource-limit-exceeded", 2))


@in_fresh_vhost("a filter that is too deep is refused alone, and a packet with too many filters as a whole")
def filters(place):
    device = place.mqtt().connect("device")
    expect(device.ask({"." * 511: 1, "." * 512: 1, "t": 1}), [1, Reason.QUOTA, 1])
    device.write(packets.subscribe(V5, dict.fromkeys(map(str, range(MANY + 1)), 1)))
    expect(device.end(), Reason.QUOTA)


@in_fresh_vhost("the levels of a session's filters count across its connections, until it unsubscribes")
def levels(place):
    deep = [f"{'.' * 499}{number}" for number in range(400)]
    device = place.mqtt().connect("device", **LASTING)
    expect(set(device.ask(dict.fromkeys(deep, 1))), {1})
    device = place.mqtt().connect("device", **LASTING)
    expect(device.ask({"t": 1, deep[0]: 0}), [Reason.QUOTA, 0])
    device.unsubscribe(deep[0])
    expect(device.ask({"t": 1}), [1])


@in_fresh_vhost("among many filters, a message gets the options of exactly those that match")
def many_filters(place):
    device = place.mqtt().connect("device")
    device.ask({f"{number}/+": 0 for number in range(40)} | {"v1.2/+": 2, "v1/2/#": 1, "+/both": 1})
    device.unsubscribe("7/+")
    for topic in ("3/t", "7/t", "v1.2/t", "v1/2/t", "a.b/both"):
        device.publish(topic, qos=2)
    expect(sorted((each.topic, each.qos) for each in device.rest()),
           [("3/t", 0), ("a.b/both", 1), ("v1.2/t", 2), ("v1/2/t", 1)])


@in_fresh_vhost("a client id may have 1 KiB")
def client_id(place):
    expect([place.mqtt().attempt("x" * size).connack.code for size in (1024, 1025)], [0, 0x85])


@in_fresh_vhost("a user who can neither publish nor subscribe leaves no session")
def useless_sessions(place):
    for write, is_kept in ("^$", False), (".*", True):
        place.add_user("idle", configure="^$", write=write, read="^$")
        place.mqtt().connect(write, name="idle", **LASTING).disconnect()
        expect(place.mqtt().connect(write, name="idle", **LASTING).connack.session_present, is_kept)


@in_fresh_vhost("definitions with a long filter can be imported")
def long_filter(place):
    place.mqtt().connect("device", **LASTING).subscribe("x" * 60_000).disconnect()
    other = place.add_vhost()
    place.http("POST", "definitions", other.vhost, body=place.http("GET", "definitions", place.vhost))
    expect([key for key, _ in other.mqtt().bindings(queue_of("device", 1))], ["x" * 60_000])


@in_fresh_vhost("MQTT's connections and hidden queues count for no limit of channels or queues")
def uncounted(place):
    place.add_user("fleet")
    place.http("PUT", "user-limits", "fleet", "max-channels", body={"value": 1})
    place.http("PUT", "vhost-limits", place.vhost, "max-queues", body={"value": 2})
    for name in "abc":
        place.mqtt().connect(name, name="fleet", **LASTING).publish(name, retain=True)
    place.streams().connect().create_super_stream("super", ["one", "two"])
    assert place.queue("two")
