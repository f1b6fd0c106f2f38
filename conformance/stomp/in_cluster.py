"""Three nodes."""

import contextlib
import functools
import select

from conformance.checks import check, expect
from conformance.cluster import Cluster
from conformance.modules import SHARED
from conformance.waiting import until

from .client import encode
from .stage import Place

QUORUM = {"x_queue_type": "quorum", "persistent": "true"}


@functools.cache
def cluster():
    return SHARED.enter_context(Cluster(listeners=["stomp"]))


@contextlib.contextmanager
def nodes():
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(Place(node)) for node in cluster().nodes]


def declare_quorum_queue(places, name):
    """Returns the number of the leader's node, and the other two places."""
    places[0].connect().call("SEND", "0", destination=f"/queue/{name}", **QUORUM)
    until("three replicas", lambda: len(places[0].queue(name).get("online", [])) == 3)
    leader = [cluster().name_of(number) for number in range(3)].index(places[0].queue(name)["leader"])
    return leader, [place for number, place in enumerate(places) if number != leader]


@check("topics and temporary queues reach clients of other nodes")
def request_and_reply():
    with nodes() as places:
        server, asker = places[1].connect(), places[2].connect()
        server.call("SUBSCRIBE", destination="/topic/requests", id="s")
        until("the binding on the other node", lambda: places[2].http("GET", "exchanges", "/", "amq.topic", "bindings",
                                                                      "source"))
        asker.call("SEND", destination="/topic/requests", reply_to="/temp-queue/r")
        server.call("SEND", "answer", destination=server.message().headers["reply-to"])
        expect(asker.bodies(1), ["answer"])


@check("a quorum queue loses no message with a receipt when its leader is killed, and its clients stay")
def change_of_leader():
    with nodes() as places:
        leader, others = declare_quorum_queue(places, "moving")
        sender, consumer = (place.connect() for place in others)
        consumer.call("SUBSCRIBE", destination="/queue/moving", id="s", ack="client", prefetch_count=20, **QUORUM)
        numbers = [str(number) for number in range(1, 400)]
        frames = [encode("SEND", number, destination="/queue/moving", receipt=number, **QUORUM) for number in numbers]
        sender.link.sendall(b"".join(frames[:200]))
        answers = [sender.answer() for _ in range(100)]
        cluster().kill_node(leader)
        try:
            sender.link.sendall(b"".join(frames[200:]))
            answers += [sender.answer() for _ in numbers[100:]]
            expect([(answer.command, answer.headers["receipt-id"]) for answer in answers],
                   [("RECEIPT", number) for number in numbers])
            missing = {"0", *numbers}
            while missing:
                got = consumer.message()
                assert got.body.decode() in missing or got.headers["redelivered"] == "true", got
                missing.discard(got.body.decode())
                consumer.write("ACK", id=got.headers["ack"])
            consumer.call("DISCONNECT")
        finally:
            cluster().restart_node(leader)


@check("without a majority, neither a SEND nor the DISCONNECT behind it gets a receipt")
def without_majority():
    with nodes() as places:
        leader, _ = declare_quorum_queue(places, "waiting")
        client, followers = places[leader].connect(), [number for number in range(3) if number != leader]
        for number in followers:
            cluster().kill_node(number)
        try:
            client.write("SEND", "1", destination="/amq/queue/waiting", persistent="true", receipt="send")
            client.write("DISCONNECT", receipt="end")
            expect(select.select([client.link], [], [], 1)[0], [])
        finally:
            cluster().restart_nodes(*followers)
        expect([client.expect("RECEIPT").headers["receipt-id"] for _ in range(2)], ["send", "end"])
        expect(places[followers[0]].drain("waiting"), ["0", "1"])
