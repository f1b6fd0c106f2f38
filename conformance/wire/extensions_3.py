"""What RabbitMQ 3.10 has beyond the specification."""

from conformance.checks import expect
from conformance.replay import codec

from .basic import held
from .client import CAPABILITIES, until
from .connection import greeted
from .rules import Chapter
from .scene import QUORUM, STREAM

chapter = Chapter()
rule, refusal = chapter.rule, chapter.refusal


def with_letters(s, *bodies, **arguments):
    """A queue, and the one that gets its dead letters."""
    letters = s.bound(exchange := s.exchange("fanout"))
    return s.queue(*bodies, arguments={"x-dead-letter-exchange": exchange, **arguments}), letters


def death_of(message):
    return message.body, message.properties["headers"]["x-death"][0]["reason"]


def stream_of(s, *headers):
    stream = s.queue(arguments=STREAM)
    s.call("confirm.select")
    s.call("basic.qos", prefetch_count=100)
    for number, each in enumerate(headers):
        s.publish(stream, b"%d" % number, headers=each)
        s.confirmed(number + 1)
    return stream


@rule("capabilities are announced")
def _(s):
    wanted = [*CAPABILITIES, "exchange_exchange_bindings", "consumer_priorities", "per_consumer_qos", "direct_reply_to"]
    expect([name for name in wanted if not s.start.server_properties["capabilities"].get(name)], [])


@refusal("authentication: who asks for it is told of a wrong password by 403", "connection", 403)
def _(s):
    greeted(s).log_in(response="\0conformance\0wrong")


@rule("authentication: AMQPLAIN")
def _(s):
    login = codec.encode_table({"LOGIN": s.target.user, "PASSWORD": s.target.password})
    greeted(s).log_in(mechanism="AMQPLAIN", response=login[4:])


@rule("connection.update-secret is answered")
def _(s):
    s.call("connection.update-secret", new_secret=s.target.password, reason="conformance")


@refusal("permissions: publishing needs write", "channel", 403)
def _(s):
    client = s.other(s.vhost(write="^$"))
    client.publish("", exchange="amq.direct")
    client.sync()


@refusal("user-id has to be the publisher's", "channel", 406)
def _(s):
    s.publish(s.queue(), user_id="somebody else")


@rule("confirm.select: each message is confirmed, counted from 1")
def _(s):
    queue = s.queue(b"not counted")
    s.call("confirm.select")
    for number in (1, 2):
        s.publish(queue, delivery_mode=number)
        expect(s.wait("basic.ack").delivery_tag, number)


@rule("confirm.select: a return comes before its confirm")
def _(s):
    s.call("confirm.select")
    s.publish(s.name(), mandatory=True)
    expect([s.receive().name, s.receive().name], ["basic.return", "basic.ack"])


@refusal("confirm.select does not go with tx.select", "channel", 406)
def _(s):
    s.call("tx.select")
    s.call("confirm.select")


@rule("basic.nack gives several messages back")
def _(s):
    queue = held(s, 3)
    s.send("basic.nack", delivery_tag=2, multiple=True, requeue=True)
    expect(s.drain(queue), [b"1", b"2"])


@rule("basic.cancel comes when the queue is deleted")
def _(s):
    tag = s.consume(queue := s.queue())
    s.other().call("queue.delete", queue=queue)
    expect(s.wait("basic.cancel").consumer_tag, tag)


@rule("basic.qos with global counts for all consumers of the channel")
def _(s):
    s.call("basic.qos", **{"prefetch_count": 1, "global": True})
    queues = [s.queue(b"x"), s.queue(b"x")]
    for queue in queues:
        s.consume(queue)
    s.deliveries(1)
    for queue in queues:
        s.count(queue)
    expect(list(s.unasked), [])
    s.send("basic.ack", delivery_tag=1)
    s.deliveries(1)


@rule("exchange.bind routes on, once even in a circle, until exchange.unbind")
def _(s):
    first, second = s.exchange(), s.exchange()
    queue = s.bound(second)
    for source, destination in ((first, second), (second, first), (first, first)):
        s.call("exchange.bind", source=source, destination=destination)
    s.publish("", b"bound", first)
    s.call("exchange.unbind", source=first, destination=second)
    s.publish("", b"unbound", first)
    expect(s.drain(queue), [b"bound"])


@rule("alternate-exchange gets what has no route")
def _(s):
    queue = s.bound(alternate := s.exchange("fanout"))
    s.publish("", exchange=s.exchange(arguments={"alternate-exchange": alternate}))
    s.get(queue)


@rule("CC and BCC add routing keys, and BCC is removed")
def _(s):
    queues = [s.queue() for _ in range(3)]
    s.publish(queues[0], headers={"CC": [queues[1]], "BCC": [queues[2]]})
    expect([s.get(queue).properties["headers"] for queue in queues], [{"CC": [queues[1]]}] * 3)


@rule("direct reply-to brings the answer without a queue")
def _(s):
    queue, server = s.queue(), s.other()
    s.consume("amq.rabbitmq.reply-to", no_ack=True)
    s.publish(queue, reply_to="amq.rabbitmq.reply-to")
    server.publish(server.get(queue).properties["reply_to"], b"answer")
    expect(s.wait("basic.deliver").body, b"answer")


@rule("x-message-ttl makes dead letters")
def _(s):
    expect(death_of(s.get(with_letters(s, b"x", **{"x-message-ttl": 10})[1])), (b"x", "expired"))


@rule("expiration makes dead letters")
def _(s):
    queue, letters = with_letters(s)
    s.publish(queue, expiration="10")
    expect(death_of(s.get(letters)), (b"x", "expired"))


@rule("x-expires deletes a queue that is not used")
def _(s):
    exchange = s.exchange(auto_delete=True)
    s.bound(exchange, queue=s.queue(arguments={"x-expires": 3000}))
    until("its end", lambda: not s.exists("exchange", exchange))


@rule("x-max-length-bytes drops the oldest")
def _(s):
    expect(death_of(s.get(with_letters(s, b"old", b"new", **{"x-max-length-bytes": 5})[1])), (b"old", "maxlen"))


@rule("x-overflow reject-publish answers with basic.nack")
def _(s):
    s.call("confirm.select")
    s.queue(b"1", b"2", arguments={"x-max-length": 1, "x-overflow": "reject-publish"})
    expect(s.wait("basic.nack").delivery_tag, 2)


@rule("x-max-priority puts higher ones first")
def _(s):
    queue = s.queue(arguments={"x-max-priority": 5})
    for priority in (1, 5, 3):
        s.publish(queue, b"%d" % priority, priority=priority)
    expect(s.drain(queue), [b"5", b"3", b"1"])


@rule("x-priority serves the higher consumer first")
def _(s):
    s.consume(queue := s.queue())
    tag = s.consume(queue, arguments={"x-priority": 1})
    s.publish(queue)
    expect(s.wait("basic.deliver").consumer_tag, tag)


@rule("x-single-active-consumer serves one, then the next")
def _(s):
    queue = s.queue(arguments={"x-single-active-consumer": True})
    for tag in [s.consume(queue, no_ack=True), s.consume(queue, no_ack=True)]:
        s.publish(queue)
        s.publish(queue)
        expect([each.consumer_tag for each in s.deliveries(2)], [tag, tag])
        s.call("basic.cancel", consumer_tag=tag)


@rule("the next single active consumer first gets what a closed channel or a lost connection held")
def _(s):
    for arguments in ({}, QUORUM):
        for leave in (lambda client: client.call("channel.close"), lambda client: client.drop()):
            queue = s.queue(b"0", b"1", b"2", b"3", arguments={"x-single-active-consumer": True} | arguments)
            first, second = s.other(), s.other()
            first.call("basic.qos", prefetch_count=2)
            first.consume(queue)
            first.deliveries(2)
            second.consume(queue)
            leave(first)
            expect([each.body for each in second.deliveries(4)], [b"0", b"1", b"2", b"3"])


@rule("the next single active consumer does not wait for what a cancelled consumer holds")
def _(s):
    queue, second = s.queue(b"0", b"1", arguments={"x-single-active-consumer": True}), s.other()
    s.call("basic.qos", prefetch_count=1)
    tag = s.consume(queue)
    s.deliveries(1)
    second.consume(queue)
    s.call("basic.cancel", consumer_tag=tag)
    expect(second.wait("basic.deliver").body, b"1")


@rule("quorum queues count deliveries in x-delivery-count")
def _(s):
    queue = s.queue(b"x", arguments=QUORUM)
    s.send("basic.reject", delivery_tag=s.get(queue, no_ack=False).delivery_tag, requeue=True)
    expect(s.get(queue).properties["headers"]["x-delivery-count"]["v"], 1)


@rule("streams are read from x-stream-offset, again and again")
def _(s):
    stream = stream_of(s, {}, {}, {})
    for offset, bodies in ((1, [b"1", b"2"]), ("first", [b"0", b"1", b"2"])):
        s.consume(stream, arguments={"x-stream-offset": offset})
        expect([each.body for each in s.deliveries(len(bodies))], bodies)
