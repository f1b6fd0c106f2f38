"""A client that has been replaced has no further effect, and no number from a lost history hides a message."""

import concurrent.futures
import itertools
import pathlib
import signal
import socket
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import Broker
from conformance.checks import check, expect, run_all
from conformance.mqtt import packets
from conformance.mqtt.packets import Kind, Will
from conformance.mqtt.stage import LASTING, Place
from conformance.nodes import breakpoints
from conformance.nodes.scene import EVERY_NODE, await_view, cluster, cut_off, halted, paused, run, until, without
from conformance.nodes.vhosts import across_nodes
from conformance.streams import stage as streams
from conformance.streams.frames import Code, Key, from_offset, numbers, string, table
from conformance.waiting import freeze


@across_nodes(streams.Place, "the late messages of a replaced publisher hide none of its successor's")
def late_publisher(first, second, _third):
    first.writer()
    old, new = second.connect(), first.connect()
    expect(old.declare("s", "writer"), Code.OK)
    with halted(1):
        old.send([b"late"] * 5)
        expect(new.declare("s", "writer"), Code.OK)
        new.publish([b"one"])
    expect(old.lost_stream(), "s")
    new.publish([b"two"], first_id=2)
    new.subscribe("s")
    expect(new.read_up_to(1), {0: b"one", 1: b"two"})


@across_nodes(streams.Place, "an offset that was held up does not replace a higher one, but a prompt one does")
def late_offset(first, second, _third):
    new = first.writer()
    for name, fault in ("halted", halted), ("cut off", cut_off):
        old = second.connect()
        with fault(1):
            old.store("s", name, 5)
            new.store("s", name, 9)
            expect(new.stored("s", name), 9)
        expect((name, old.stored("s", name)), (name, 9))
    until("the offset to go back", lambda: new.store("s", "halted", 1) or new.stored("s", "halted") == 1)


@across_nodes(streams.Place, "a connection rewinds its own offset twice during an election")
def two_rewinds(first, second, _third):
    first.writer()
    client = second.connect()
    client.store("s", "reader", 100)
    expect(client.stored("s", "reader"), 100)
    freeze(first.broker.process)
    try:
        client.store("s", "reader", 50)
        client.store("s", "reader", 20)
        expect(client.stored("s", "reader"), 20)
    finally:
        first.broker.process.send_signal(signal.SIGCONT)


@across_nodes(streams.Place, "a second rewind follows a first one that has timed out and is stored after all")
def rewind_after_timeout(first, *others):
    client = first.writer()
    client.store("s", "reader", 100)
    expect(client.stored("s", "reader"), 100)
    for place in others:
        freeze(place.broker.process)
    try:
        client.store("s", "reader", 50)
        client.store("s", "reader", 20)
        time.sleep(58)  # A call to a stream times out after 55 s.
    finally:
        for place in others:
            place.broker.process.send_signal(signal.SIGCONT)
    await_view(EVERY_NODE)
    viewer = first.connect()
    until("the second rewind", lambda: viewer.stored("s", "reader") == 20)


@across_nodes(streams.Place, "an active consumer that was replaced during a partition is told, and reads no more")
def replaced_member(first, second, _third):
    new, old = first.writer(), second.connect()
    old.subscribe("s", **streams.GROUP)
    expect(old.turn(), (0, True))
    new.subscribe("s", **streams.GROUP)
    with cut_off(1):
        expect(new.turn(), (0, True))
        new.publish([b"once"])
    expect((old.lost_stream(), old.has_got(Key.DELIVER), new.read_up_to(0)), ("s", False, {0: b"once"}))


@across_nodes(streams.Place, "a later leader knows that an active consumer was replaced, and leaves other groups alone")
def replaced_under_earlier_leader(first, second, third):
    new, old, other = first.writer(), second.connect(), third.connect()
    other.subscribe("s", **{**streams.GROUP, "name": "other"})
    old.subscribe("s", **streams.GROUP)
    expect((other.turn(), old.turn()), ((0, True), (0, True)))
    new.subscribe("s", **streams.GROUP)
    with cut_off(1):
        expect(new.turn(), (0, True))
        new.publish([b"once"])
        expect(new.unsubscribe(), Code.OK)
        first.broker.ctl("transfer_leadership", "-p", first.vhost, "s", cluster.name_of(2))
    expect((old.lost_stream(), old.has_got(Key.DELIVER)), ("s", False))
    expect((other.read_up_to(0), other.has_got(Key.METADATA_UPDATE)), ({0: b"once"}, False))


@across_nodes(streams.Place, "a leader that was halted does not start a reader before its offset")
def deposed_leader(first, second, _third):
    first.writer()
    reader, writer = first.connect(), second.connect()
    with halted(0):
        until("a new leader", lambda: writer.declare("s") == Code.OK)
        writer.publish([b"old"])
        writer.publish([b"new"], first_id=2)
        reader.write(Key.SUBSCRIBE, numbers("IB", 1, 0), string("s"), from_offset(1), numbers("H", 10), table({}))
    expect(reader.read_up_to(1), {1: b"new"})


@across_nodes(streams.Place, "a stream's publisher goes on during a memory alarm of the leader's node")
def memory_alarm(first, second, _third):
    first.writer()
    writer = second.connect()
    writer.declare("s")
    first.broker.ctl("set_vm_memory_high_watermark", "absolute", "1MB")
    try:
        until("the alarm", lambda: any(node["mem_alarm"] for node in second.broker.get("/nodes")))
        for number in range(100):
            writer.publish([bytes(100_000)], number)
    finally:
        first.broker.ctl("set_vm_memory_high_watermark", "0.6")
    until("the alarm to end", lambda: not any(node["mem_alarm"] for node in second.broker.get("/nodes")))


@across_nodes(Place, "a CONNECT that has waited at a halted node does not wipe a newer session")
def late_connect(first, second, _third):
    writer = first.connect("writer")
    second.connect("other")
    with halted(1):
        late = second.dial()
        late.write(packets.connect("device", user=f"{first.vhost}:guest", password="guest"))
        time.sleep(0.1)  # The kernel's clock for sockets is coarse.
        first.connect("device", **LASTING).subscribe("t").disconnect()
        writer.publish("t", "kept")
    assert late.wait(Kind.CONNACK).code != 0
    expect(first.connect("device", **LASTING).texts(1), ["kept"])


@across_nodes(Place, "a CONNECT that a pause has interrupted does not wipe a newer session")
def interrupted_connect(first, second, _third):
    writer, process = first.connect("writer"), cluster.nodes[1].process
    for trial in range(4):
        second.connect(f"early-{trial}")
        late = {f"device-{trial}-{number}": second.dial() for number in range(4)}
        for name, client in late.items():
            client.write(packets.connect(name, user=f"{first.vhost}:guest", password="guest", session_expiry=600))
            time.sleep(trial / 4000)  # The claims are to be at different steps.
        freeze(process)
        try:
            await_view({0, 2})
            for name in late:
                first.connect(name, **LASTING).subscribe(name).disconnect()
                writer.publish(name, "kept")
        finally:
            process.send_signal(signal.SIGCONT)
        await_view(EVERY_NODE)
        for name, client in late.items():
            client.end()
            expect(first.connect(name, **LASTING).texts(1), ["kept"])


def connect_paused_within_turn(first, second, _third):
    writer, pid = first.connect("writer"), cluster.nodes[1].process.pid
    for number, (function, at_return) in enumerate([("SessionStore::claim", False), ("age_of_input", True)]):
        name = f"device-{number}"
        second.connect(f"early-{number}")
        with breakpoints.breakpoint_in(pid, f"coney::{function}", at_return=at_return) as await_stop:
            await_view(EVERY_NODE)
            late = second.dial()
            late.write(packets.connect(name, user=f"{first.vhost}:guest", password="guest", session_expiry=600))
            await_stop()
            await_view({0, 2})
            first.connect(name, **LASTING).subscribe(name).disconnect()
            writer.publish(name, "kept")
        assert late.wait(Kind.CONNACK).code != 0, f"the CONNECT is accepted after a pause in {function}"
        await_view(EVERY_NODE)
        expect(first.connect(name, **LASTING).texts(1), ["kept"])


def await_deletions(place):
    """The commands of a new subscriber follow those that the node has sent after its pause."""
    await_view(EVERY_NODE)
    place.connect("later").subscribe("other").disconnect()


def expiry_paused_within_turn(first, second, _third):
    writer, pid = first.connect("writer"), cluster.nodes[1].process.pid
    for number, function in enumerate(["SessionEndings::store_ending", "PermittedCommand::end_of_life"]):
        name = f"device-{number}"
        first.connect(name, **LASTING).subscribe(name).disconnect()
        client = second.connect(name, clean=False, session_expiry=20)
        with halted(0):
            client.disconnect()
            time.sleep(6)  # The first node learns of the end this much later, so the session lasts longer there.
        with breakpoints.breakpoint_in(pid, f"coney::{function}") as await_stop:
            await_stop()
            await_view({0, 2})
            first.connect(name, **LASTING).subscribe(name).disconnect()
            expect(writer.publish(name, "kept"), 0)
        await_deletions(second)
        expect(first.connect(name, **LASTING).texts(1), ["kept"])


def resumption_paused_within_turn(first, second, third):
    writer, pids = first.connect("writer"), [node.process.pid for node in cluster.nodes]
    first.connect("device", **LASTING).subscribe("news").disconnect()
    client = second.connect("device", clean=False, session_expiry=5)
    with (breakpoints.breakpoint_in(pids[1], "coney::PermittedCommand::end_of_life") as await_deletion,
          concurrent.futures.ThreadPoolExecutor() as threads):
        with breakpoints.breakpoint_in(pids[2], "coney::SessionStore::store_claim") as await_claim:
            await_view(EVERY_NODE)
            client.disconnect()
            attempt = threads.submit(third.attempt, "device", **LASTING)
            await_claim()
            await_deletion()
        client = attempt.result()
        (third.connect("device", **LASTING) if client.connack.code else client).subscribe("news").disconnect()
        expect(writer.publish("news", "kept"), 0)
    await_deletions(second)
    expect(first.connect("device", **LASTING).texts(1), ["kept"])


def end_of_share_paused_within_turn(first, second, _third):
    writer, pid = first.connect("writer"), cluster.nodes[1].process.pid
    for number, function in enumerate(["ask_if_unused", "PermittedCommand::end_of_life"]):
        name = f"worker-{number}"
        leaver = second.connect("leaver").subscribe(f"$share/group/{name}")
        with breakpoints.breakpoint_in(pid, f"coney::{function}") as await_stop:
            await_view(EVERY_NODE)
            leaver.drop()
            await_stop()
            await_view({0, 2})
            first.connect(name, **LASTING).subscribe(f"$share/group/{name}").disconnect()
            expect(writer.publish(name, "kept"), 0)
        await_deletions(second)
        expect(first.connect(name, **LASTING).texts(1), ["kept"])


def end_of_share_paused_across_restarts(first, second, _third):
    leaver = second.connect("leaver").subscribe("$share/group/work")
    with breakpoints.breakpoint_in(cluster.nodes[1].process.pid, "coney::PermittedCommand::end_of_life") as await_stop:
        await_view(EVERY_NODE)
        leaver.drop()
        await_stop()
        with without(0, 2):
            pass
        first.connect("worker", **LASTING).subscribe("$share/group/work").disconnect()
        expect(first.connect("writer").publish("work", "kept"), 0)
    await_deletions(second)
    expect(first.connect("worker", **LASTING).texts(1), ["kept"])


def late_end_of_share_before_restarts(first, second, _third):
    leaver = second.connect("leaver").subscribe("$share/group/work")
    with breakpoints.breakpoint_in(cluster.nodes[1].process.pid, "coney::ask_if_unused") as await_stop:
        await_view(EVERY_NODE)
        leaver.drop()
        await_stop()
        await_view({0, 2})
        first.connect("worker", **LASTING).subscribe("$share/group/work").disconnect()
        expect(first.connect("writer").publish("work", "kept"), 0)
    await_deletions(second)
    with without(2):  # The log keeps its garbage while a node is away.
        with without(0):
            pass
        expect(first.connect("colleague").subscribe("$share/group/work").texts(1), ["kept"])


def end_of_share_in_power_cut(first, second, third):
    pids, deletion = [node.process.pid for node in cluster.nodes], "coney::PermittedCommand::end_of_life"
    with (concurrent.futures.ThreadPoolExecutor() as pool,
          breakpoints.breakpoint_in(pids[0], deletion) as await_joiner,
          breakpoints.breakpoint_in(pids[1], deletion) as await_leaver):
        await_view(EVERY_NODE)
        # The first client's node leads the sessions' log. After an election, the joiner's node might only doubt the
        # leaver's mark, and delete nothing.
        joiner = first.connect("worker", **LASTING)
        leaver = second.connect("leaver").subscribe("$share/group/work")
        leaver.drop()
        await_leaver()
        pool.submit(joiner.subscribe, "$share/group/work")
        await_joiner()
        for node in cluster.nodes:
            node.process.kill()
    with without(1):
        with without(0, 2):
            pass
        colleague = third.connect("colleague").subscribe("$share/group/work")
        expect(third.connect("writer").publish("work", "served"), 0)
        expect(colleague.texts(1), ["served"])


def will_paused_within_turn(first, second, _third):
    watcher = first.connect("watcher", **LASTING).subscribe("status")
    client = second.connect("device", will=Will("status", retain=True))
    with breakpoints.breakpoint_in(cluster.nodes[1].process.pid, "coney::Wills::publish") as await_stop:
        await_view(EVERY_NODE)
        client.drop()
        await_stop()
        await_view({0, 2})
        first.connect("device").publish("status", "back", retain=True)
        expect(watcher.texts(2), ["gone", "back"])
    expect(watcher.texts(1), ["gone"])  # A will is routed after it has been stored.
    expect(first.connect("reader").subscribe("status").texts(1), ["back"])


if breakpoints.IS_ALLOWED:
    across_nodes(Place, "a node that is paused as a session expires deletes nothing that came afterwards")(
        expiry_paused_within_turn)
    across_nodes(Place, "a client that comes back as its session expires keeps what comes afterwards")(
        resumption_paused_within_turn)
    across_nodes(Place, "a node that is paused as a shared subscription ends deletes nothing of its next session")(
        end_of_share_paused_within_turn)
    across_nodes(Place, "a pause as a shared subscription ends loses nothing if the other nodes restart meanwhile")(
        end_of_share_paused_across_restarts)
    across_nodes(Place, "a restarted node keeps a shared subscription that another node has failed to end")(
        late_end_of_share_before_restarts)
    across_nodes(Place, "two nodes serve a shared subscription that changed hands as all three failed")(
        end_of_share_in_power_cut)
    across_nodes(Place, "a will that has waited out a pause replaces no newer retained message")(
        will_paused_within_turn)
    across_nodes(Place, "a pause between two readings of a clock lets no CONNECT wipe a newer session")(
        connect_paused_within_turn)


@across_nodes(Place, "a client that joins a shared subscription as its last member leaves is served")
def handover_of_share(*places):
    writer = places[0].connect("writer")
    for number, (old, new, milliseconds) in enumerate(itertools.product(places, places, [0, 1, 2, 4, 8, 16])):
        name = f"worker-{number}"
        leaver, joiner = old.connect(f"before-{name}").subscribe(f"$share/group/{name}"), new.connect(name)
        leaver.drop()
        time.sleep(milliseconds / 1000)
        joiner.subscribe(f"$share/group/{name}")
        expect(writer.publish(name, "kept"), 0)
        expect(joiner.texts(1), ["kept"])
        joiner.disconnect()


@across_nodes(Place, "a CONNECT that has waited out a very short pause does not wipe a newer session")
def briefly_held_connect(first, *others):
    writer = first.connect("writer")
    # The pause is long at a node that leads the definitions, so both other nodes are tried.
    for number, (place, rest) in enumerate(itertools.product(others, [b"", b"\xc0\0"])):
        name, process = f"device-{number}", place.broker.process
        first.connect(name, **LASTING).subscribe(name).disconnect()
        place.connect(f"early-{number}")
        freeze(process)
        try:
            late = place.dial()
            late.write(packets.connect(name, user=f"{first.vhost}:guest", password="guest"))
            time.sleep(0.15)  # CONNECTs within 0.1 s count as simultaneous.
            late.write(rest)  # A PINGREQ must not make the CONNECT look new.
            first.connect(name, **LASTING).disconnect()
            writer.publish(name, "kept")
        finally:
            process.send_signal(signal.SIGCONT)
        assert late.wait(Kind.CONNACK).code != 0
        await_view(EVERY_NODE)
        expect(first.connect(name, **LASTING).texts(1), ["kept"])


@across_nodes(Place, "a CONNECT that reaches a node just after its pause takes the session over")
def fresh_connect(first, second, _third):
    with halted(1):
        first.connect("device", **LASTING)
    second.connect("other")
    time.sleep(0.1)  # As above.
    assert second.connect("device", **LASTING).connack.session_present


@across_nodes(Place, "a subscriber with QoS 0 on a silent node gets no publisher refused")
def silent_viewer(first, second, _third):
    client = first.connect("client").subscribe("t")
    second.connect("viewer").subscribe("t", 0)
    with halted(1):
        expect((client.publish("t"), client.texts(1)), (0, ["x"]))


@across_nodes(Place, "a retained message that waits for a leader replaces one that was acknowledged before it")
def held_up_retained(*places):
    clients = [place.connect(f"client-{number}") for number, place in enumerate(places)]
    # The first message makes node 0 the leader. With the second, node 1 learns that leader's clock, without which it
    # cannot tell the order, and disconnects its client.
    for client, text in zip(clients, ("first", "second", "old"), strict=True):
        client.publish("t", text, retain=True)
    freeze(cluster.nodes[0].process)
    try:
        clients[1].publish("t", "new", retain=True)
    finally:
        cluster.nodes[0].process.send_signal(signal.SIGCONT)
    expect(clients[2].subscribe("t").texts(1), ["new"])


@across_nodes(Place, "a retained message that has waited at a halted node does not replace another client's later one")
def late_retained(first, second, _third):
    new, old = first.connect("new"), second.connect("old")
    for client in (new, old):
        client.publish("t", "first", retain=True)
    with halted(1):
        old.send("t", "stale", retain=True)
        time.sleep(1)  # Nodes cannot tell the order of messages that arrive at nearly the same time.
        new.publish("t", "new", retain=True)
    old.end()
    expect(new.subscribe("t").texts(1), ["new"])


@across_nodes(Place, "a retained message that has waited since a node's first CONNECT does not replace a later one")
def first_late_retained(first, second, _third):
    new = first.connect("new")
    new.publish("t", "first", retain=True)
    old = second.connect("old")
    with paused(1):  # The node has not read the retained messages yet.
        old.send("t", "stale", retain=True)
        time.sleep(1.7)  # After such a stall, a client's input waits for a check of its session. The links hold.
        new.publish("t", "new", retain=True)
    old.end()
    expect(new.subscribe("t").texts(1), ["new"])


def leave(client):
    """Sends DISCONNECT without waiting for the node."""
    client.write(b"\xe0\0")
    client.link.shutdown(socket.SHUT_WR)


@across_nodes(Place, "a retained message behind an abandoned CONNECT does not replace another client's later one")
def abandoned_retained(first, second, _third):
    new = first.connect("new").subscribe("done")
    # After a short pause, CONNACK follows the client's last packet within one step of the kernel's clock.
    for topic, fault in ("short", paused), ("long", halted):
        for client in (new, second.connect(f"neighbour-{topic}")):
            client.publish(topic, "first", retain=True)
        with fault(1):
            old = second.dial()
            old.write(packets.connect(f"old-{topic}", user=f"{first.vhost}:guest", password="guest"))
            old.send(topic, "stale", qos=0, retain=True)
            old.send("done", "x", qos=0)
            time.sleep(1 if fault is halted else 0.4)  # After 0.3 s in its socket, a message counts as held up.
            new.publish(topic, "new", retain=True)
            leave(old)
        expect(new.texts(1), ["x"])
        expect((topic, second.connect(f"viewer-{topic}").subscribe(topic).texts(1)), (topic, ["new"]))


@across_nodes(Place, "a retained message right behind a slow CONNECT replaces the will of the previous connection")
def retained_behind_connect(first, second, third):
    viewer = first.connect("viewer")
    for client in (viewer, third.connect("neighbour"),
                   second.connect("device", will=Will("status", "offline", retain=True))):
        client.publish("status", "first", retain=True)
    freeze(second.broker.process)
    try:
        new = third.dial()
        new.write(packets.connect("device", user=f"{first.vhost}:guest", password="guest"))
        new.send("status", "online", retain=True)
        time.sleep(0.4)  # After 0.3 s in its socket, a message counts as held up.
    finally:
        second.broker.process.send_signal(signal.SIGCONT)
    expect(new.wait(Kind.CONNACK).code, 0)
    new.wait(Kind.PUBACK)
    expect(viewer.subscribe("status").texts(1), ["online"])


@across_nodes(Place, "a retained message replaces the previous connection's will, also if its client leaves at once")
def retained_by_sleeper(first, second, third):
    viewer, old = first.connect("viewer"), second.connect("device", will=Will("status", "offline", retain=True))
    # A client that has left yields to a connection that its node has not known of. The neighbour makes it known.
    for client in (viewer, old, third.connect("neighbour")):
        client.publish("status", "first", retain=True)
    viewer.subscribe("done")
    freeze(second.broker.process)
    try:
        new = third.dial()
        new.write(packets.connect("device", user=f"{first.vhost}:guest", password="guest"))
        new.send("status", "online", qos=0, retain=True)
        new.send("done", "x", qos=0)
        leave(new)
        time.sleep(0.4)  # As above.
    finally:
        second.broker.process.send_signal(signal.SIGCONT)
    expect(viewer.texts(1), ["x"])
    expect(viewer.subscribe("status").texts(1), ["online"])


class Restored(Broker):
    def __init__(self, backup):
        super().__init__(listeners=["mqtt"])
        self.backup = backup

    def command(self):
        return [*super().command(), "--restore", self.backup]


@check("after a restore, no packet id of the lost history hides a message with QoS 2")
def restored_ids():
    with Place.own_broker() as old:
        reader, writer = old.connect("reader", **LASTING).subscribe("t", 2), old.connect("writer", **LASTING)
        old.connect("mute", **LASTING).subscribe("t", 2).disconnect()
        known = writer.send("other", "before", 2)
        writer.wait(Kind.PUBREC)
        old.broker.ctl("backup", backup := old.broker.directory / "backup")
        writer.release(known)
        writer.publish("t", "lost", 2)
        held = reader.peek().id
        with Restored(backup) as broker, Place(broker, old.vhost) as new:
            reader = new.connect("reader", **LASTING)
            expect(new.connect("writer", **LASTING).send("t", "after", 2), known)
            released = set()
            while (packet := reader.receive()).kind == Kind.PUBREL:
                released.add(packet.id)
                reader.answer(Kind.PUBCOMP, packet.id)
            expect((packet.payload, packet.id in released or packet.id != held), (b"after", True))
            expect(new.connect("mute", **LASTING).peek().payload, b"after")  # It answers no unknown PUBREL.


if __name__ == "__main__":
    for each in cluster.nodes:
        each.add_listener("mqtt")
        each.add_listener("stream")
    sys.exit(run(run_all))
