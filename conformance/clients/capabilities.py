"""What each client is to be able to do. Each is a function of its Driver and a Scene, and fails by an exception."""

import os

from conformance.checks import expect
from conformance.wire.client import until
from conformance.wire.scene import STREAM, closes

BODY = b'{"text":"hello"}'  # JSON, for clients that have nothing else
PROPERTIES = {"delivery_mode": 2, "correlation_id": "c-1", "headers": {"trace": "t-1"}}
FIRST, AGAIN = "0 c-1 t-1", "1 c-1 t-1"


def routing(driver, s):
    for kind, key, due in (("direct", "a.b", [b"a.b"]), ("topic", "a.*", [b"a.b"]), ("fanout", "c", [b"b", b"a.b"])):
        exchange, queue = s.name("exchange"), s.name()
        expect(driver.ask("declare", exchange=exchange, type=kind, queue=queue, routing=key), "done")
        until("the client's end", lambda queue=queue: not has_consumer(s, queue))
        for published in ("b", "a.b"):
            s.publish(published, published.encode(), exchange)
        expect([s.get(queue).body for _ in due], due)


def properties(driver, s):
    expect(driver.publish(BODY, queue=(queue := s.queue())), "ack")
    got = s.get(queue).properties
    expect((got["delivery_mode"], got["correlation_id"], got["headers"]["trace"]), (2, "c-1", "t-1"))


def acknowledgements(driver, s):
    letters = s.bound(exchange := s.exchange("fanout"))
    queue = s.queue(arguments={"x-dead-letter-exchange": exchange})
    s.publish(queue, b"1", **PROPERTIES)
    expect([driver.ask("consume", queue=queue, settle=settle) for settle in ("requeue", "ack")], [FIRST, AGAIN])
    until("the client's end", lambda: not has_consumer(s, queue))
    s.publish(queue, b"2", **PROPERTIES)
    expect(driver.ask("consume", queue=queue, settle="reject"), FIRST)
    expect((s.get(letters).body, s.drain(queue)), (b"2", []))


def confirms(driver, s):
    queue = s.queue(arguments={"x-max-length": 1, "x-overflow": "reject-publish"})
    expect([driver.publish(BODY, queue=queue) for _ in range(2)], ["ack", "nack"])


def returns(driver, s):
    expect(driver.publish(BODY, queue=s.name()), "returned")


def transactions(driver, s):
    expect(driver.ask("transact", queue=(queue := s.queue())), "done")
    expect(s.drain(queue), [b"yes"])


def rpc(driver, s):
    driver.begin("call", queue=(queue := s.queue()))
    request = s.get(queue).properties
    s.publish(request["reply_to"], BODY, correlation_id=request.get("correlation_id", ""))
    expect(driver.answer(), BODY.decode())


def errors(driver, s):
    answer = driver.ask("declare", exchange=s.exchange("direct"), type="topic", queue=s.name(), routing="a")
    assert answer.startswith("error") and "inequivalent arg" in answer, answer


def has_consumer(s, queue):
    return s.call("queue.declare", queue=queue, passive=True).consumer_count != 0


def heartbeats(driver, s):
    driver.begin("consume", queue=(queue := s.queue(auto_delete=True)), heartbeat=3)
    until("the consumer", lambda: has_consumer(s, queue))
    # One that sends none is the clock: when the broker has dropped that, it would have dropped the client.
    with closes("socket"):
        s.other(heartbeat=3).receive()
    s.publish(queue, BODY, **PROPERTIES)
    expect(driver.answer(), FIRST)


def channels(driver, s):
    expect(driver.ask("channels", queue=(queue := s.queue()), count=1000), "done")
    until("a message of each", lambda: s.count(queue) == 1000)


def there_and_back(driver, s, body, **fields):
    expect(driver.publish(body, queue=(queue := s.queue()), **fields), "ack")
    driver.file.unlink()
    expect(driver.ask("consume", queue=queue, **fields), FIRST)
    assert driver.file.read_bytes() == body, f"another body than the {len(body)} octets that were sent"


def large(driver, s):
    for size in (131_064, 131_065, 100 << 20):  # one frame, a little more, many
        pattern = os.urandom(50_021).hex().encode()
        there_and_back(driver, s, b'{"a":"%s"}' % (pattern * (size // len(pattern) + 1))[:size - 8])


def stream(driver, s):
    queue = s.queue(arguments=STREAM)
    s.call("confirm.select")
    for number in range(8):  # none behind it: pika would reject that at its end, which RabbitMQ 3.10 refuses
        s.publish(queue, b"%d" % number, **PROPERTIES)
    s.confirmed(8)
    expect((driver.ask("consume", queue=queue, offset=7), driver.file.read_bytes()), (FIRST, b"7"))


def mutual_tls(driver, s):
    def subjects():
        names = [each["channel_details"]["connection_name"]
                 for each in s.target.http("GET", "consumers", s.target.vhost)
                 if each["queue"]["name"] == queue and each["channel_details"]]
        return [each["peer_cert_subject"] for each in s.target.http("GET", "connections") if each["name"] in names]

    queue = s.queue()
    expect(subjects(), [])
    driver.begin("consume", queue=queue, tls=("ca", "cert", "key"))
    assert until("the connection", subjects)[0], "the broker has seen no certificate"
    s.publish(queue, BODY, **PROPERTIES)
    expect(driver.answer(), FIRST)


CAPABILITIES = {
    "routing": routing, "properties": properties, "acks": acknowledgements, "confirms": confirms, "returns": returns,
    "tx": transactions, "RPC": rpc, "errors": errors, "heartbeats": heartbeats, "1,000 channels": channels,
    "0 B": lambda driver, s: there_and_back(driver, s, b""), "100 MiB": large, "stream": stream,
    "TLS": lambda driver, s: there_and_back(driver, s, BODY, tls=("ca",)), "mTLS": mutual_tls,
}
