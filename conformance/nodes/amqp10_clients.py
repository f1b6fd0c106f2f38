"""Clients of AMQP 1.0 at three nodes, while nodes are killed. Starts the nodes itself."""

import contextlib
import functools
import itertools
import pathlib
import struct
import sys

import pika
from proton import Delivery

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.amqp10.client import FROM_FIRST, Client, at_exchange, at_queue, durable, refusal
from conformance.checks import check, expect, run_all
from conformance.nodes.scene import EVERY_NODE, await_view, channel_at, cluster, run, until, without
from conformance.place import Vhost

REPLICATED = ("quorum", "stream")
names = (f"q{number}" for number in itertools.count())


def client_at(number):
    return Client(cluster.nodes[number].host, cluster.nodes[number].port)


def across_nodes(about, kinds=(None,)):
    """Registers a check that gets a client at each node. With `kinds`, it first gets each of them in turn."""
    def play(function, kind):
        await_view(EVERY_NODE)
        with contextlib.ExitStack() as stack:
            function(*([kind] if kind else []), *(stack.enter_context(client_at(n)) for n in sorted(EVERY_NODE)))

    def register(function):
        for kind in kinds:
            check(f"{kind}: {about}" if kind else about)(functools.partial(play, function, kind))
    return register


def led_by_first(client, kind, arguments=None):
    """Declares a queue through the client of the first node, and returns its name."""
    name = next(names)
    info = client.declare(name, kind, {"x-queue-leader-locator": "client-local", **(arguments or {})})
    expect(info["leader"], cluster.name_of(0))
    return name


def reader_of(client, kind, name):
    return client.receiver(at_queue(name), FROM_FIRST if kind == "stream" else None)


def send_all(sender, numbers):
    started = [sender.start(durable(b"%d" % number)) for number in numbers]
    expect({sender.outcome(delivery) for delivery in started}, {"accepted"})


def expect_each_once(kind, deliveries, count):
    """A quorum queue may repeat a message whose acceptance its dead leader had not stored, and has to flag it."""
    seen = []
    for each in deliveries:
        if int(each.body) in seen:
            assert kind == "quorum" and not each.message.first_acquirer, f"{each.body} has come twice"
        else:
            seen.append(int(each.body))
    expect(seen, list(range(count)))


@across_nodes("a follower's consumer keeps its unused credit when the leader is killed, and gets no more", REPLICATED)
def credit(kind, first, second, third):
    name = led_by_first(first, kind)
    sender, reader = third.sender(at_queue(name)), reader_of(second, kind, name)
    send_all(sender, range(10))
    got = reader.grant(25).take(10)
    with without(0):
        send_all(sender, range(10, 60))
        got += reader.take(15)
        info = second.change("GET", at_queue(name))  # More deliveries would have arrived before this answer.
        expect((reader.link.queued, reader.link.credit), (0, 0))
        assert info["leader"] != cluster.name_of(0) and info["message_count"] >= 35, info
        drained = reader.drain(5)
        expect((len(drained), reader.link.credit), (5, 0))
        expect_each_once(kind, got + drained + reader.drain(1000), 60)
        expect((reader.drain(10), reader.link.credit), ([], 0))


@across_nodes("a drain during an election ends only after every message", REPLICATED)
def drain(kind, first, second, third):
    name = led_by_first(first, kind)
    reader = reader_of(second, kind, name)
    send_all(third.sender(at_queue(name)), range(600))
    with without(0):
        expect_each_once(kind, reader.drain(1000), 600)
        expect(reader.link.credit, 0)


@across_nodes("no accepted message is lost with the leader, whichever node it was sent to", REPLICATED)
def nothing_lost(kind, first, second, third):
    name, numbers, sent = led_by_first(first, kind), itertools.count(), {}
    at_leader, at_follower = (client.sender(at_queue(name)) for client in (first, second))

    def send(*senders):
        for sender in senders * 300:
            number = next(numbers)
            sent[number] = sender, sender.start(durable(b"%d" % number))

    send(at_leader, at_follower)
    with without(0):
        send(at_follower)
        first.ending()
        accepted = {number for number, (sender, delivery) in sent.items()
                    if (sender is at_follower or delivery.settled) and sender.outcome(delivery) == "accepted"}
        expect({number for number, (sender, _) in sent.items() if sender is at_follower} - accepted, set())
        got = [int(each.body) for each in reader_of(third, kind, name).drain(10_000)]
        expect((accepted - set(got), len(got)), (set(), len(set(got))))


@across_nodes("what a consumer held when its node was killed goes to a consumer at another node")
def held(first, second, third):
    name = led_by_first(first, "quorum")
    send_all(first.sender(at_queue(name)), range(5))
    second.receiver(at_queue(name)).grant(3).take(3, None)
    with without(1):
        got = third.receiver(at_queue(name)).grant(5).take(5)
    flags = {int(each.body): each.message.first_acquirer for each in got}
    expect((sorted(flags), [flags[number] for number in range(3)]), (list(range(5)), [False] * 3))


def unusual_bare_message():
    """No encoder would choose these encodings, so the bytes change if a node decodes and encodes the message."""
    def sized(code, content, *count):
        content = b"".join(struct.pack(">I", each) for each in count) + content
        return struct.pack(">BI", code, len(content)) + content

    properties = sized(0xd0, b"\x80" + struct.pack(">Q", 7) + b"\x40\x40" + sized(0xb1, b"subject") + b"\x40", 5)
    application = sized(0xd1, sized(0xb1, b"z") + b"\x56\x01" + b"\xa1\x01a" + b"\x71\x00\x00\x00\x01", 4)
    data = [sized(0xb0, b"small"), sized(0xb0, bytes(range(256)) * 1200), b"\xa0\x00"]
    return b"\x00\x53\x73" + properties + b"\x00\x53\x74" + application + b"".join(b"\x00\x53\x75" + d for d in data)


@across_nodes("the bare message is the same bytes at other nodes, as a dead letter, and after kill -9 of all nodes")
def bare_message(first, second, third):
    bare, durable_header = unusual_bare_message(), b"\x00\x53\x70\xc0\x02\x01\x41"
    queues = [(kind, led_by_first(first, kind)) for kind in ("classic", *REPLICATED)]
    dead = next(names)
    second.declare(dead, "quorum")
    source = led_by_first(first, "quorum", {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": dead})
    for name in [source, *(name for _, name in queues)]:
        first.bind(name, "amq.direct", "bare")
    sender = second.sender(at_exchange("amq.direct", "bare"))
    expect([sender.send(durable_header + bare) for _ in range(2)], ["accepted"] * 2)
    third.receiver(at_queue(source)).grant(2).take(2, Delivery.REJECTED)
    until("the dead letters", lambda: third.change("GET", at_queue(dead))["message_count"] == 2)

    def expect_bare(client):
        for kind, name in [*queues, ("quorum", dead)]:
            assert reader_of(client, kind, name).grant(1).take(1)[0].encoded.endswith(bare), f"{kind} has changed it"

    expect_bare(third)
    with without(*EVERY_NODE):
        pass
    await_view(EVERY_NODE)
    with client_at(1) as client:
        expect_bare(client)


@across_nodes("a direct reply finds its requester at another node, from AMQP 1.0 and from 0-9-1")
def direct_replies(first, second, third):
    name = led_by_first(first, "quorum")
    replies, requests = second.direct_replies().grant(10), second.sender(at_queue(name))
    for number in "12":
        expect(requests.send(durable(b"question", id=number, reply_to=replies.address)), "accepted")
    request = third.receiver(at_queue(name)).grant(1).take(1)[0].message
    expect(third.manage("GET", request.reply_to)[0], 200)
    third.sender(request.reply_to).send(durable(b"from 1.0", correlation_id=request.id))
    got = replies.take(1, None)
    with channel_at(0) as channel:
        _, asked, _ = channel.basic_get(name, auto_ack=True)
        channel.basic_publish("", asked.reply_to, b"from 0-9-1", pika.BasicProperties(correlation_id=asked.message_id))
        got += replies.take(1, None)
    expect([(each.body, each.message.correlation_id) for each in got], [(b"from 1.0", "1"), (b"from 0-9-1", "2")])
    second.close()
    until("the address to be gone", lambda: third.manage("GET", request.reply_to)[0] == 404)
    expect(refusal(lambda: third.sender(request.reply_to)).condition, "amqp:not-found")


@across_nodes("a temporary queue is gone when the detach of its link is answered")
def temporary(*clients):
    for client in clients * 10:
        replies = client.temporary_queue()
        attach = functools.partial(client.sender, replies.address)
        attach()
        replies.detach()
        refused = refusal(attach)
        expect(refused and refused.condition, "amqp:not-found")


@across_nodes("a temporary queue whose link ends without a majority is deleted when the majority is back")
def temporary_in_minority(first, _second, _third):
    replies = first.temporary_queue()
    with without(1, 2):
        replies.detach()
    until("the queue to be gone", lambda: refusal(lambda: first.sender(replies.address)))


@across_nodes("the HTTP API of another node shows a connection's sessions and links, and closes it")
def sessions(first, second, _third):
    name, http = led_by_first(first, "quorum"), Vhost(cluster.nodes[2]).http
    send_all(second.sender(at_queue(name)), range(2))
    second.receiver(at_queue(name)).grant(5).take(2, None)

    def listed():
        return [each for each in http("GET", "connections") if each.get("container_id") == second.connection.container]

    def links(direction, *fields):
        shown = http("GET", "connections", connection["name"], "sessions")
        return [[link[field] for field in fields] for session in shown for link in session[f"{direction}_links"]]

    until("the connection to be listed", listed)
    connection = listed()[0]
    expect((connection["protocol"], connection["node"]), ("AMQP 1-0", cluster.name_of(1)))
    expect(links("incoming", "target_address", "delivery_count"), [[at_queue(name), 2]])
    expect(links("outgoing", "queue_name", "delivery_count", "credit"), [[name, 2, 3]])
    http("DELETE", "connections", connection["name"])
    expect(second.ending().condition, "amqp:internal-error")
    until("its messages to be back", lambda: first.change("GET", at_queue(name))["message_count"] == 2)


if __name__ == "__main__":
    sys.exit(run(run_all))
