import os

from conformance.checks import expect

from .client import Client, Method, until
from .rules import Chapter
from .scene import Scene

chapter = Chapter()
rule, refusal = chapter.rule, chapter.refusal


def held(s, count):
    """A queue whose messages the channel has, with the tags from 1 on."""
    queue = s.queue(*[b"%d" % n for n in range(1, count + 1)])
    expect([s.get(queue, no_ack=False).delivery_tag for _ in range(count)], list(range(1, count + 1)))
    return queue


def left_after_close(s, queue, count):
    s.call("channel.close")
    s.call("channel.open")
    return [s.get(queue).body for _ in range(count)] + s.drain(queue)


def next_delivery(clients: list[Client]) -> tuple[Client, Method]:
    """Waits until one of the clients has a delivery, and returns both."""
    def recipient() -> Client | None:
        for client in clients:
            client.sync()
        return next((each for each in clients if any(method.name == "basic.deliver" for method in each.unasked)), None)

    client = until("a delivery", recipient)
    return client, client.wait("basic.deliver")


@rule("3.1.1 must not change a body, nor remove or change a property")
def _(s):
    texts = ("content_type", "content_encoding", "correlation_id", "reply_to", "message_id", "type", "app_id")
    properties = {name: name for name in texts} | {"headers": {"a": 1}, "delivery_mode": 2, "priority": 3,
                                                   "expiration": "600000", "timestamp": 7, "user_id": s.target.user}
    queue, body = s.queue(), os.urandom(300_000)
    s.publish(queue, body, **properties)
    message = s.get(queue)
    expect(message.properties, properties)
    assert message.body == body


@rule("3.1.4 must give a message to one consumer, and SHOULD take 16 of them", cites="basic.consume/01")
def _(s):
    queue = s.queue()
    s.call("basic.qos", prefetch_count=1)
    tags = {s.consume(queue) for _ in range(16)}
    for n in range(16):
        s.publish(queue, b"%d" % n)
    messages = s.deliveries(16)
    expect(({each.consumer_tag for each in messages}, len({each.body for each in messages})), (tags, 16))


@rule("basic MUST NOT drop a persistent message when a queue overflows", cites="basic/02")
def _(s):
    queue = s.queue(arguments={"x-max-length": 1})
    for body in (b"1", b"2"):
        s.publish(queue, body, delivery_mode=2)
    expect(s.get(queue).body, b"1")


@rule("basic MUST have two priorities at least, 0 to 4 and 5 to 9", cites="basic/06")
def _(s):
    queue = s.queue()
    for priority in (0, 9):
        s.publish(queue, b"%d" % priority, priority=priority)
    expect(s.drain(queue), [b"9", b"0"])


@rule("basic MUST keep the order of one priority, persistent or not", cites="basic/08")
def _(s):
    queue = s.queue()
    for n in range(20):
        s.publish(queue, b"%d" % n, delivery_mode=1 + n % 2)
    expect(s.drain(queue), [b"%d" % n for n in range(20)])


@rule("basic MUST forget what it has delivered with no-ack", cites="basic/09")
def _(s):
    s.consume(queue := s.queue(b"x"), no_ack=True)
    s.deliveries(1)
    expect(left_after_close(s, queue, 0), [])


@rule("basic.qos MUST NOT send more than prefetch-count, and send on after an acknowledgement",
      cites="basic.qos.prefetch-count/01")
def _(s):
    s.call("basic.qos", prefetch_count=2)
    s.consume(queue := s.queue(b"1", b"2", b"3"))
    s.deliveries(2)
    expect(s.count(queue), 1)
    s.send("basic.ack", delivery_tag=1)
    s.deliveries(1)


@rule("basic.qos must not hold back consumers with no-ack")
def _(s):
    s.call("basic.qos", prefetch_count=1)
    s.consume(s.queue(b"1", b"2"), no_ack=True)
    s.deliveries(2)


@rule("basic.qos MUST send one message whatever prefetch-size is", cites="basic.qos.prefetch-size/01")
def _(s):
    s.call("basic.qos", prefetch_size=1)
    s.consume(s.queue(b"longer"))
    s.deliveries(1)


@refusal("basic.consume MUST refuse a tag that the channel has by 530", "connection", 530,
         cites="basic.consume.consumer-tag/01")
def _(s):
    s.consume(s.queue(), consumer_tag=s.consume(s.queue()))


@rule("basic.consume MUST keep the tags of channels apart", cites="basic.consume.consumer-tag/02")
def _(s):
    queue = s.queue()
    s.call("channel.open", 2)
    for channel in (1, 2):
        s.consume(queue, channel, consumer_tag="same")
    s.call("basic.cancel", consumer_tag="same")
    s.publish(queue)
    expect(s.wait("basic.deliver").channel, 2)


@refusal("basic.consume MUST refuse an exclusive consumer beside another by 403", "channel", 403,
         cites="basic.consume.exclusive/01")
def _(s):
    s.consume(queue := s.queue())
    s.consume(queue, exclusive=True)


@refusal("basic.consume must refuse a consumer beside an exclusive one by 403", "channel", 403)
def _(s):
    s.consume(queue := s.queue(), exclusive=True)
    s.other().consume(queue)


@rule("basic.consume must not deliver a connection's own messages with no-local")
def _(s):
    s.consume(queue := s.queue(), no_local=True)
    s.publish(queue)
    expect(s.drain(queue), [b"x"])


@rule("basic.cancel must end deliveries, and leave those that were made")
def _(s):
    tag = s.consume(queue := s.queue(b"1"))
    s.deliveries(1)
    expect(s.call("basic.cancel", consumer_tag=tag).consumer_tag, tag)
    s.publish(queue, b"2")
    expect(s.drain(queue), [b"2"])


@rule("basic.cancel MUST be answered when the queue is gone", cites="basic.cancel/01")
def _(s):
    tag = s.consume(queue := s.queue())
    s.other().call("queue.delete", queue=queue)
    s.call("basic.cancel", consumer_tag=tag)


@refusal("basic.publish MUST answer a missing exchange with 404", "channel", 404,
         cites="basic.publish.exchange/must-exist")
def _(s):
    s.publish("", exchange=s.name("exchange"))


@refusal("basic.publish MUST answer an internal exchange with 403", "channel", 403, cites="basic.publish.exchange/02")
def _(s):
    s.publish("", exchange=s.exchange(internal=True))


@rule("basic.publish SHOULD return a mandatory message that has no route, and no other",
      cites="basic.publish.mandatory/01")
def _(s):
    key = s.name()
    s.publish(key, b"dropped")
    s.publish(key, b"back", mandatory=True)
    returned = s.wait("basic.return")
    expect((returned.reply_code, returned.routing_key, returned.body), (312, key, b"back"))


@rule("basic.publish SHOULD return an immediate message that has no consumer", cites="basic.publish.immediate/01")
def _(s):
    s.publish(s.queue(), immediate=True)
    expect(s.wait("basic.return").reply_code, 313)


@rule("basic.deliver MUST name consumer, exchange and key, with a tag that is not 0", cites="delivery-tag/non-zero")
def _(s):
    tag = s.consume(s.bound(exchange := s.exchange(), "key"))
    s.publish("key", exchange=exchange)
    got = s.wait("basic.deliver")
    expect((got.consumer_tag, got.exchange, got.routing_key, got.redelivered), (tag, exchange, "key", False))
    assert got.delivery_tag != 0


@rule("basic.deliver SHOULD redeliver a message to the original client", cites="redelivered/implementation")
def _(s: Scene) -> None:
    queue, clients = s.queue(), [s.other(), s.other()]
    for client in clients:
        client.consume(queue)
    s.publish(queue)
    original, _ = next_delivery(clients)
    original.call("basic.recover", requeue=True)
    recipient, message = next_delivery(clients)
    assert message.redelivered
    assert recipient is original, "the other client received it"


@rule("basic.deliver SHOULD give up a message that has come back too often", cites="basic.deliver/01")
def _(s):
    letters = s.bound(exchange := s.exchange("fanout"))
    queue = s.queue(b"x",
                    arguments={"x-queue-type": "quorum", "x-delivery-limit": 1, "x-dead-letter-exchange": exchange})
    for _ in range(2):
        s.send("basic.reject", delivery_tag=s.get(queue, no_ack=False).delivery_tag, requeue=True)
    s.get(letters)


@rule("basic.get must say how many messages are left, or that there is none")
def _(s):
    queue = s.queue(b"1", b"2")
    until("both", lambda: s.count(queue) == 2)
    expect([s.get(queue).message_count, s.get(queue).message_count, s.call("basic.get").name],
           [1, 0, "basic.get-empty"])


@rule("basic.ack MUST settle one message, or with multiple all up to it", cites="basic/10")
def _(s):
    queue = held(s, 5)
    s.send("basic.ack", delivery_tag=4)
    s.send("basic.ack", delivery_tag=2, multiple=True)
    expect(left_after_close(s, queue, 2), [b"3", b"5"])


@rule("basic.ack must settle all with multiple and the tag 0")
def _(s):
    queue = held(s, 2)
    s.send("basic.ack", multiple=True)
    expect(left_after_close(s, queue, 0), [])


@refusal("basic.ack MUST refuse a tag that is settled by 406", "channel", 406, cites="basic.ack.multiple/exists")
def _(s):
    held(s, 1)
    for _ in range(2):
        s.send("basic.ack", delivery_tag=1)


@refusal("basic.ack MUST refuse a tag of another channel by 406", "channel", 406, cites="delivery-tag/channel-local")
def _(s):
    held(s, 1)
    s.call("channel.open", 2)
    s.send("basic.ack", 2, delivery_tag=1)
    s.sync(2)


@refusal("basic.ack MUST refuse an unknown tag at once in a transaction", "channel", 406,
         cites="basic.ack.multiple/exists")
def _(s):
    s.call("tx.select")
    s.send("basic.ack", delivery_tag=1)


@rule("basic.reject must drop a message, or with requeue keep it, which SHOULD be marked then",
      cites="redelivered/implementation")
def _(s):
    queue = held(s, 2)
    s.send("basic.reject", delivery_tag=1)
    s.send("basic.reject", delivery_tag=2, requeue=True)
    again = s.other().get(queue)
    expect((again.body, again.redelivered, s.drain(queue)), (b"2", True, []))


@rule("basic.reject SHOULD be taken while the content is still being sent", cites="basic.reject/01")
def _(s):
    letters = s.bound(exchange := s.exchange("fanout"))
    queue, slow = s.queue(bytes(1 << 20), arguments={"x-dead-letter-exchange": exchange}), s.other()
    slow.consume(queue)
    slow.frame()
    slow.send("basic.reject", delivery_tag=1)
    s.get(letters)


@rule("basic.reject MUST NOT bring the message to the same channel again", cites="basic.reject.requeue/01")
def _(s):
    queue = held(s, 1)
    s.send("basic.reject", delivery_tag=1, requeue=True)
    until("its return", lambda: s.count(queue))
    expect(s.drain(queue), [])


for method in ("basic.recover", "basic.recover-async"):
    @rule(f"{method} MUST deliver again, marked, what is not acknowledged", cites=f"{method}/01")
    def _(s, method=method):
        s.consume(s.queue(b"1", b"2"))
        s.deliveries(2)
        s.send(method, requeue=True)
        expect([(each.body, each.redelivered) for each in s.deliveries(2)], [(b"1", True), (b"2", True)])


@rule("basic.recover must deliver to the same consumer without requeue")
def _(s):
    tag = s.consume(s.queue(b"x"))
    s.deliveries(1)
    s.call("basic.recover")
    expect(s.wait("basic.deliver").consumer_tag, tag)
