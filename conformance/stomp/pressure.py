"""Alarms, limits in bytes, and crashes."""

import concurrent.futures
import contextlib

from conformance.checks import expect
from conformance.waiting import until

from .client import encode
from .stage import in_fresh_vhost, with_settings


@with_settings("an alarm holds SEND and COMMIT back, while consumers go on", "collect_statistics_interval = 200")
def alarm(place):
    place.fill("q", 1)
    sender, committer, consumer = place.connect(), place.connect(), place.connect()
    committer.call("BEGIN", transaction="t")
    committer.write("SEND", "held", destination="/queue/q", transaction="t")
    committer.call("BEGIN", transaction="to get a receipt")

    def states():
        return sorted(each.get("state", "") for each in place.http("GET", "connections"))

    place.broker.ctl("set_vm_memory_high_watermark", "0")
    until("the alarm", lambda: states() == ["blocking"] * 3, pause=0.2)
    sender.write("SEND", "held", destination="/queue/q", receipt="r")
    committer.write("COMMIT", transaction="t", receipt="r")
    until("two blocked connections", lambda: states() == ["blocked", "blocked", "blocking"], pause=0.2)
    consumer.call("SUBSCRIBE", destination="/queue/q", ack="client")
    consumer.call("ACK", id=consumer.message().headers["ack"])
    expect(list(consumer.early), [])
    place.broker.ctl("set_vm_memory_high_watermark", "0.6")
    for client in sender, committer:
        client.expect("RECEIPT")
    expect(consumer.bodies(2), ["held"] * 2)


@in_fresh_vhost("a transaction may be larger than the credit of its connection, but not than 64 MiB")
def large_transaction(place):
    client = place.connect()
    megabyte = encode("SEND", "x" * (1 << 20), destination="/queue/q", transaction="t")
    client.link.sendall(encode("BEGIN", transaction="t") + megabyte * 20)
    client.call("COMMIT", transaction="t")
    with contextlib.suppress(ConnectionError):
        client.link.sendall(encode("BEGIN", transaction="t") + megabyte * 66)
    expect(client.expect("ERROR").headers["message"], "resource_error")
    expect(len(place.drain("q")), 20)


@in_fresh_vhost("a client that does not read its receipts is not read either, and loses none")
def unread_receipts(place):
    client, count = place.connect(), 1000
    frame = encode("SEND", destination="/topic/t", receipt="r" * 100_000)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        sending = pool.submit(lambda: [client.link.sendall(frame) for _ in range(count)])
        assert not concurrent.futures.wait([sending], 3).done, "the broker has buffered 100 MB of receipts"
        for _ in range(count):
            client.expect("RECEIPT")


@with_settings("a persistent message with a receipt, and a durable subscription, survive a crash")
def crash(place):
    subscription = {"destination": "/topic/t", "id": "s", "durable": "true", "auto_delete": "false"}
    client = place.connect()
    client.call("SUBSCRIBE", **subscription)
    client.call("UNSUBSCRIBE", id="s")
    client.call("SEND", "sent", destination="/topic/t", persistent="true")
    client.call("BEGIN", transaction="t")
    client.write("SEND", "committed", destination="/topic/t", persistent="true", transaction="t")
    client.call("COMMIT", transaction="t")
    place.broker.crash()
    place.broker.restart()
    client = place.connect()
    client.call("SUBSCRIBE", **subscription)
    expect(client.bodies(2), ["sent", "committed"])
