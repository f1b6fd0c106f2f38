"""ACK, NACK and prefetch."""

from conformance.checks import expect

from .client import encode
from .stage import in_fresh_vhost


def subscribed(place, queue, count, client=None, **headers):
    """Fills the queue, and returns a subscriber and the ids of its messages."""
    place.fill(queue, count)
    client = client or place.connect()
    client.call("SUBSCRIBE", destination=f"/queue/{queue}", id=queue, **headers)
    return client, [client.message().headers["message-id"] for _ in range(count)]


@in_fresh_vhost("ack:client settles the earlier messages of its own subscription only")
def cumulative(place):
    client, _ = subscribed(place, "other", 1, ack="client")
    _, ids = subscribed(place, "q", 3, client, ack="client")
    client.call("ACK", id=ids[1])
    client.call("DISCONNECT")
    expect((place.drain("q"), place.drain("other")), (["2"], ["0"]))


@in_fresh_vhost("ack:client-individual settles one message, which 1.1 names by message-id")
def individual(place):
    client, ids = subscribed(place, "q", 3, place.connect(accept_version="1.1"), ack="client-individual")
    client.call("ACK", message_id=ids[1])
    client.call("DISCONNECT")
    expect(place.drain("q"), ["0", "2"])


@in_fresh_vhost("ACK frames in one write count although the next frame ends the connection")
def together(place):
    for queue in ("repeated", "malformed", "disconnect"):
        client, ids = subscribed(place, queue, 4, ack="client-individual")
        last = {"repeated": encode("ACK", id=ids[0]), "malformed": b"ACK\nid\n\n\0",
                "disconnect": encode("DISCONNECT", receipt="r")}[queue]
        client.link.sendall(b"".join(encode("ACK", id=ids[n]) for n in (0, 1, 3)) + last)
        client.expect("RECEIPT" if queue == "disconnect" else "ERROR")
        client.expect_end()
        expect(place.drain(queue), ["2"])


@in_fresh_vhost("NACK requeues, or dead-letters with requeue:false")
def nack(place):
    client = place.connect()
    client.call("SUBSCRIBE", destination="/topic/q", id="dead")
    client.call("SUBSCRIBE", destination="/queue/q", id="s", ack="client", x_dead_letter_exchange="amq.topic")
    client.call("SEND", destination="/queue/q")
    client.call("NACK", id=client.message().headers["ack"])
    again = client.message()
    expect(again.headers["redelivered"], "true")
    client.call("NACK", id=again.headers["ack"], requeue="false")
    dead = client.message()
    expect((dead.headers["subscription"], dead.headers["x-first-death-reason"]), ("dead", "rejected"))


@in_fresh_vhost("prefetch-count applies to its own subscription")
def prefetch(place):
    place.fill("slow", 3)
    client = place.connect()
    client.call("SUBSCRIBE", destination="/queue/slow", id="slow", ack="client", prefetch_count=1)
    first = client.message()
    _, ids = subscribed(place, "fast", 3, client, ack="client")
    assert all(each.startswith("T_fast@@") for each in ids), ids
    client.call("ACK", id=first.headers["ack"])
    expect(client.bodies(1), ["1"])


@in_fresh_vhost("a message can be acknowledged after UNSUBSCRIBE")
def after_unsubscribe(place):
    client, ids = subscribed(place, "q", 3, ack="client")
    client.call("UNSUBSCRIBE", id="q")
    client.call("ACK", id=ids[1])
    client.call("DISCONNECT")
    expect(place.drain("q"), ["2"])


@in_fresh_vhost("an id from an earlier connection settles nothing")
def stale_id(place):
    earlier, [stale] = subscribed(place, "q", 1, ack="client")
    earlier.call("ACK", id=stale)
    earlier.call("DISCONNECT")
    client, _ = subscribed(place, "q", 1, ack="client")
    expect(client.refused("ACK", id=stale), "Subscription not found")
    client.call("DISCONNECT")
    expect(place.drain("q"), ["0"])


@in_fresh_vhost("a second ACK closes the connection, and the other messages return")
def twice(place):
    client, ids = subscribed(place, "q", 2, ack="client-individual")
    client.call("ACK", id=ids[0])
    expect(client.refused("ACK", id=ids[0]), "precondition_failed")
    client.expect_end()
    reader = place.connect()
    reader.call("SUBSCRIBE", destination="/queue/q")
    expect(reader.bodies(1), ["1"])


@in_fresh_vhost("an ACK in a transaction counts only after COMMIT")
def in_transaction(place):
    client, ids = subscribed(place, "q", 2, ack="client-individual")
    for message, end in zip(ids, ("ABORT", "COMMIT"), strict=True):
        client.call("BEGIN", transaction="t")
        client.call("ACK", id=message, transaction="t")
        client.call(end, transaction="t")
    client.call("DISCONNECT")
    expect(place.drain("q"), ["0"])
