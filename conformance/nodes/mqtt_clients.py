"""MQTT clients of three nodes, while nodes are killed, halted and cut off. Starts the nodes itself."""

import contextlib
import functools
import pathlib
import select
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.checks import expect, run_all
from conformance.mqtt.client import Closed
from conformance.mqtt.packets import V5, Kind, Reason, Will, framed, sized, subscribe
from conformance.mqtt.stage import LASTING, Place, queue_of
from conformance.mqtt.steps import expect_retained
from conformance.nodes import vhosts
from conformance.nodes.scene import EVERY_NODE, cluster, cut_off, halted, run, until, without
from conformance.waiting import SLOWDOWN

TICKTIME = 10  # Seconds after which a silent node is given up, and the wills of its clients are published.

across_nodes = functools.partial(vhosts.across_nodes, Place)


def patiently(place, client_id, **options):
    """Connects again while the node says that it is unavailable, as during an election."""
    clients = []

    def is_answered():
        clients.append(place.attempt(client_id, **options))
        return clients[-1].connack.code != Reason.UNAVAILABLE

    until(f"{client_id} to be let in", is_answered, pause=0.2)
    expect(clients[-1].connack.code, 0)
    return clients[-1]


def resumed(place, client_id):
    client = patiently(place, client_id, **LASTING)
    assert client.connack.session_present, f"the session of {client_id} is not present"
    return client


@across_nodes("a retained message is at every node once it is acknowledged, and so is its removal")
def retained_everywhere(*places):
    clients = [place.connect(f"client-{number}") for number, place in enumerate(places)]
    for number in range(9):
        writer, reader = clients[number % 3], clients[(number + 1) % 3]
        writer.publish(f"a/{number}", retain=True)
        writer.publish(f"a/{number - 1}", "", retain=True)
        expect_retained(reader, "a/+", [f"a/{number}"])


@across_nodes("retained messages outlive each node, and a node that was down learns what it has missed")
def retained_outlive(*places):
    places[0].connect("writer").publish("kept", retain=True)
    places[0].connect("writer").publish("down/-1", retain=True)
    for number, place in enumerate(places):
        with without(number):
            client = patiently(places[(number + 1) % 3], "writer")
            client.publish(f"down/{number}", retain=True)
            client.publish(f"down/{number - 1}", "", retain=True)
            expect_retained(client, "#", ["kept", f"down/{number}"])
        expect_retained(patiently(place, "reader"), "#", ["kept", f"down/{number}"])


@across_nodes("while their log elects a leader, retained messages and wills reach a concurrent subscription")
def retained_race(first, second, _third):
    first.connect("writer").publish("any", retain=True)
    with without(*EVERY_NODE):
        pass
    reader, writer = patiently(second, "reader"), patiently(first, "writer")
    missing = set()
    for number in range(20):
        device = patiently(first, f"device-{number}", will=Will(f"r/{number}/will", retain=True))
        writer.send(f"r/{number}/a", retain=True)
        device.drop()
        reader.write(subscribe(V5, {f"r/{number}/+": 1}, number + 1))
        missing |= {f"r/{number}/a", f"r/{number}/will"}
    while missing:
        missing.discard(reader.take().topic)


@across_nodes("a retained message is routed only when it is stored, and the messages behind it keep their order")
def stored_before_routed(first, *_):
    first.connect("first").publish("any", retain=True)
    reader, writer, leaver = first.connect("reader").subscribe("t/+", 0), first.connect("writer"), first.connect("gone")
    with without(1, 2):
        for number in range(6):
            writer.send("t/stays", str(number), qos=number % 2, retain=number % 3 == 0)
            leaver.send("t/leaves", str(number), qos=0, retain=number % 3 == 0)
        for client in (writer, leaver, reader):
            client.ping()
        expect(list(reader.unasked), [])
        leaver.drop()
    got = [reader.take() for _ in range(12)]
    for topic in ("t/stays", "t/leaves"):
        expect([int(message.payload) for message in got if message.topic == topic], list(range(6)))


@across_nodes("a node takes no more retained messages while 32 MiB of them wait, even if their clients have gone")
def retained_backlog(first, *_):
    first.connect("first").publish("any", retain=True)
    floods, late = [first.connect(f"flood-{number}") for number in range(11)], first.connect("late")
    with without(1, 2):
        for client in floods:
            client.send("large", bytes(3 << 20), qos=0, retain=True)
            client.ping()
            client.drop()
        expect(select.select([late.link], [], [], 0.2)[0], [])
        late.send("small", retain=True)
        late.write(framed(Kind.PINGREQ))
        expect(select.select([late.link], [], [], 0.5)[0], [])
    late.wait(Kind.PINGRESP)
    late.wait(Kind.PUBACK)


@across_nodes("without a majority, UNSUBSCRIBE ends its connection within a minute, whatever it waits for")
def unsubscribe_without_majority(first, *_):
    first.connect("first").publish("any", retain=True)
    filters = {"plain": "t", "sharing": "$share/g/t", "retaining": "t"}
    clients = {name: first.connect(name, **LASTING).subscribe(each) for name, each in filters.items()}
    with without(1, 2):
        clients["retaining"].send("other", qos=0, retain=True)  # UNSUBSCRIBE waits until this is stored.
        for name, client in clients.items():
            client.write(framed(Kind.UNSUBSCRIBE, b"\0\2\0" + sized(filters[name])))
        deadline = time.monotonic() + 60 * SLOWDOWN
        for name, client in clients.items():
            client.link.settimeout(max(deadline - time.monotonic(), 0.1))
            assert client.end() in (Reason.UNAVAILABLE, Reason.IMPLEMENTATION_SPECIFIC), name
            expect(list(client.unasked), [])


@across_nodes("a halted node does not route what a connection has sent before its client went on elsewhere")
def halted_publisher(*places):
    old = places[0].connect("door")
    old.publish("door", "unknown", retain=True)
    with halted(0):
        old.send("door", "open", retain=True)
        patiently(places[1], "door").publish("door", "closed", retain=True)
    old.end()
    for place in places:
        expect(patiently(place, "reader").subscribe("door").texts(1), ["closed"])


@across_nodes("a connection takes its client id over from another node, which publishes the will first")
def takeover(*places):
    watcher, old = places[0].connect("watcher").subscribe("status"), None
    for number in range(9):
        new = places[number % 3].connect("device", will=Will("status", "offline")).subscribe("orders")
        new.publish("status", "online")
        if old:
            expect((old.end(), watcher.texts(1)), (Reason.TAKEN_OVER, ["offline"]))
        watcher.publish("orders", str(number))
        expect((watcher.texts(1), new.texts(1)), (["online"], [str(number)]))
        old = new


@across_nodes("after kill -9 of a node, the other nodes publish its clients' wills, each after its delay")
def wills(first, second, third):
    watcher = second.connect("watcher").subscribe("wills/+")
    third.connect("survivor", will=Will("wills/survivor"))
    first.connect("polite", will=Will("wills/polite")).disconnect()
    first.connect("prompt", will=Will("wills/prompt", retain=True))
    first.connect("delayed", will=Will("wills/delayed", properties={"will_delay": 4}), **LASTING)
    first.connect("moves", will=Will("wills/moves", properties={"will_delay": 600}), **LASTING)
    with without(0):
        resumed(third, "moves").disconnect(session_expiry=0)
        topics = [watcher.take().topic]
        while topics[-1] != "wills/delayed":
            topics.append(watcher.take().topic)
        expect(set(topics), {"wills/prompt", "wills/delayed"})
        expect_retained(third.connect("late"), "wills/+", ["wills/prompt"])
    patiently(first, "prompt")
    assert {message.topic for message in watcher.rest()} <= {"wills/delayed"}


@across_nodes("a will for a queue whose node is down outlives its session, its successor and a crash of its own node")
def owed_wills(first, second, third):
    for kind, more in (("classic", {}), ("quorum", {"x-quorum-initial-group-size": 1})):
        first.amqp.call("queue.declare", queue=kind, durable=True, arguments={"x-queue-type": kind, **more})
        first.amqp.call("queue.bind", queue=kind, exchange="amq.topic", routing_key="will")
    with without(0):
        watcher = patiently(third, "watcher").subscribe("will")
        patiently(second, "lost", will=Will("will", "lost")).drop()
        expect(watcher.texts(1), ["lost"])
        patiently(second, "replaced", will=Will("will", "replaced"))
        for client_id in ("lost", "replaced"):
            patiently(second, client_id).disconnect()
        with without(1, 2):
            pass
    reader = Place(cluster.nodes[0], first.vhost)
    with reader:
        for kind in ("classic", "quorum"):
            missing = {b"lost", b"replaced"}
            while missing:
                missing.discard(reader.amqp.get(kind).body)


@across_nodes("a node that stops answering is given up, and its client's will is published")
def will_of_silent_node(first, second, _third):
    watcher, client = second.connect("watcher").subscribe("will"), first.connect("client", will=Will("will"))
    with halted(0):
        watcher.link.settimeout(6 * TICKTIME)
        expect(watcher.texts(1), ["gone"])
    client.end()  # A client that was reported dead has to connect again.


@across_nodes("a clean session moves to another node at once, although its old queues were on a dead node")
def clean_session_moves(first, second, third):
    first.connect("device").ask({"0": 0, "1": 1})
    with without(0):
        device, writer = patiently(second, "device"), patiently(third, "writer")
        expect(device.ask({"0": 0, "1": 1}), [0, 1])
        for topic in "01":
            writer.publish(topic, "moved")
        expect(device.texts(2), ["moved"] * 2)
    patiently(first, "writer").publish("1", "back")
    expect(device.texts(1), ["back"])


@across_nodes("a quorum session continues on another node with its messages of QoS 1 and their packet ids")
def session_qos1(first, second, third):
    reader, writer = first.connect("reader", **LASTING).subscribe("v1.2/+"), third.connect("writer")
    expect(second.queue(queue_of("reader", 1))["type"], "quorum")
    texts = [str(number) for number in range(30)]
    for text in texts[:20]:
        expect(writer.publish("v1.2/x", text), 0)
    held = [reader.peek() for _ in range(10)]
    with without(0):
        for text in texts[20:]:
            expect(writer.publish("v1.2/x", text), 0)
        got = resumed(second, "reader").rest()
        expect([message.payload.decode() for message in got], texts)
        expect([(message.id, message.dup) for message in got[:10]], [(message.id, True) for message in held])


@across_nodes("both sides of QoS 2 continue on other nodes, and each message arrives once")
def session_qos2(first, second, third):
    reader, writer = first.connect("reader", **LASTING).subscribe("t", 2), first.connect("writer", **LASTING)
    writer.publish("t", "received", 2, packet_id=1)
    reader.answer(Kind.PUBREC, reader.peek().id)
    released = reader.wait(Kind.PUBREL)
    writer.send("t", "not released", 2, packet_id=2)
    writer.wait(Kind.PUBREC)
    held = reader.peek()
    in_doubt = {packet_id: f"in doubt {packet_id}" for packet_id in range(3, 13)}
    for packet_id, text in in_doubt.items():
        writer.send("t", text, 2, packet_id=packet_id)
    with without(0):
        writer = resumed(second, "writer")
        expect(writer.release(2), 0)
        for packet_id, text in in_doubt.items():
            expect(writer.publish("t", text, 2, packet_id=packet_id, dup=True), 0)
        reader = resumed(third, "reader")
        expect(reader.wait(Kind.PUBREL).id, released.id)
        reader.answer(Kind.PUBCOMP, released.id)
        got = reader.rest()
        expect(
            ([message.payload.decode() for message in got], got[0].id), (["not released", *in_doubt.values()], held.id)
        )


@across_nodes("a shared subscription has members on all nodes, and loses nothing with one of them")
def shared(*places):
    members = [place.connect(f"member-{number}").subscribe("$share/g/jobs") for number, place in enumerate(places)]
    writer, texts = places[1].connect("writer"), [f"{number:02}" for number in range(30)]
    for text in texts:
        writer.publish("jobs", text)
    held = [[member.peek() for _ in range(10)] for member in members]
    expect(sorted(message.payload.decode() for of_member in held for message in of_member), texts)
    with without(0):
        for message in held[1]:
            members[1].acknowledge(message)
        missing = {message.payload for message in held[0]}
        while missing:
            missing.discard(members[1].take().payload)
        for member in members[1:]:
            member.disconnect()
        until(
            "the queue to go with its last member",
            lambda: not places[1].queue("mqtt-subscription-$share/g/jobs"),
            pause=0.2,
        )


@across_nodes("a node that is cut off lets nobody in, and closes a connection that was taken over meanwhile")
def partition(first, second, third):
    if not cluster.network:
        print("# skipped: this user may not make network namespaces", flush=True)
        return
    old = first.connect("device", will=Will("status", "offline", retain=True), **LASTING).subscribe("orders")
    with cut_off(0):
        new = resumed(second, "device")
        new.publish("status", "online", retain=True)
        with contextlib.suppress(Closed):
            expect(first.attempt("other").connack.code, Reason.UNAVAILABLE)
    old.end()
    patiently(first, "writer").publish("orders", "after")
    expect((new.texts(1), third.connect("late").subscribe("status").texts(1)), (["after"], ["online"]))


@across_nodes("the late write of a node that was cut off does not revive a session that has ended elsewhere")
def late_write(first, second, _third):
    if not cluster.network:
        print("# skipped: this user may not make network namespaces", flush=True)
        return
    old = first.connect("device", **LASTING)
    with cut_off(0):
        old.answer(Kind.PUBREL, 1)  # The session's record is written before PUBCOMP.
        patiently(second, "device").disconnect()
        second.connect("other", **LASTING)
        time.sleep(13)  # Garbage is otherwise removed after ten seconds.
    old.end()
    assert not patiently(second, "device", **LASTING).connack.session_present


@across_nodes("sessions and retained messages outlive kill -9 of all nodes")
def all_killed(first, second, third):
    first.connect("reader", **LASTING).subscribe("+", 2).disconnect()
    second.connect("device", will=Will("will")).publish("state", "kept", 2, retain=True)
    with without(*EVERY_NODE):
        pass
    expect(resumed(third, "reader").texts(2), ["kept", "gone"])
    expect_retained(patiently(first, "late"), "#", ["state"])


if __name__ == "__main__":
    for each in cluster.nodes:
        each.add_listener("mqtt")
        each.configure("mqtt.durable_queue_type = quorum", f"net_ticktime = {TICKTIME}")
    sys.exit(run(run_all))
