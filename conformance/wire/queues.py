import contextlib

from conformance.checks import expect

from .client import Closed, until
from .rules import Chapter
from .scene import Scene

chapter = Chapter()
rule, refusal = chapter.rule, chapter.refusal


@rule("queue.declare SHOULD take 256 queues at least", cites="queue.declare/minimum-queues")
def _(s):
    expect(len({s.call("queue.declare", exclusive=True).queue for _ in range(256)}), 256)


@rule("queue.declare MUST make up a name where there is none", cites="queue.declare.queue/default-name")
def _(s):
    expect(s.get(s.queue(b"x", queue="", exclusive=True)).body, b"x")


@refusal("queue.declare MUST refuse a new name with amq. by 403", "channel", 403, cites="queue.declare.queue/reserved")
def _(s):
    s.queue(queue="amq.conformance")


@refusal("queue.declare MUST refuse a name with other than letters, digits and -_.: by 406", "channel", 406,
         cites="queue.declare.queue/syntax")
def _(s):
    s.queue(queue=s.name(suffix=" ?"))


@refusal("queue.declare MUST answer a passive one of a missing queue with 404", "channel", 404,
         cites="queue.declare.passive/passive")
def _(s):
    s.queue(passive=True)


@rule("queue.declare MUST take the same again, and count messages and consumers",
      cites="queue.declare.passive/equivalent")
def _(s):
    queue = s.queue(b"1", b"2", b"3")
    s.call("basic.qos", prefetch_count=1)
    s.consume(queue)
    s.deliveries(1)
    answer = s.call("queue.declare", queue=queue, durable=True)
    expect((answer.queue, answer.message_count, answer.consumer_count), (queue, 2, 1))


for field, value in {"durable": False, "auto_delete": True, "exclusive": True,
                     "arguments": {"x-expires": 9999}}.items():
    @refusal(f"queue.declare MUST refuse a queue that is there with other {field.replace('_', '-')}",
             "channel", 405, 406, cites="queue.declare.passive/equivalent")
    def _(s, field=field, value=value):
        s.queue(queue=s.queue(), **{field: value})


@rule("queue.declare MUST have transient queues that all may use",
      cites="queue.declare.durable/types queue.declare.exclusive/types")
def _(s):
    s.other().get(s.queue(b"x", durable=False))


@rule("queue.declare MUST bring durable queues, their bindings and persistent messages through a restart",
      cites="queue.declare.durable/persistence queue.bind/durable-exchange basic/01")
def _(s):
    queue = s.bound(exchange := s.exchange())
    s.call("tx.select")
    s.publish(queue, b"before", delivery_mode=2)
    s.call("tx.commit")
    s.call("connection.close")
    s.target.restart()
    after = s.other()
    after.publish("", b"after", exchange)
    expect([after.get(queue).body for _ in range(2)], [b"before", b"after"])


@rule("queue.declare must delete an exclusive queue with its connection")
def _(s):
    owner = s.other()
    queue = owner.call("queue.declare", exclusive=True).queue
    owner.drop()
    until("its end", lambda: not s.exists("queue", queue))


@rule("queue.declare must delete an auto-delete queue with its last consumer, and not before")
def _(s):
    queue = s.queue(auto_delete=True)
    for tag in [s.consume(queue), s.consume(queue)]:
        assert s.exists("queue", queue)
        s.call("basic.cancel", consumer_tag=tag)
    until("its end", lambda: not s.exists("queue", queue))


USES = {"queue.bind": {"exchange": "amq.direct"}, "queue.unbind": {"exchange": "amq.direct"}, "queue.purge": {},
        "queue.delete": {}, "basic.consume": {}, "basic.get": {}}

for method, fields in USES.items():
    # The specification names these two rules only for the methods of the queue class.
    must, exists, known = (("MUST", f"{method}.queue/must-exist", f"{method}.queue/queue-known")
                           if method.startswith("queue.") else ("must", "", ""))

    @refusal(f"{method} {must} answer a missing queue with 404", "channel", 404, cites=exists)
    def _(s, method=method, fields=fields):
        s.call(method, queue=s.name(), **fields)

    @refusal(f"{method} {must} refuse an empty name before any queue was declared", "channel connection", 404, 502, 530,
             cites=known)
    def _(s, method=method, fields=fields):
        s.call(method, **fields)

    @rule(f"{method} must take an empty name for the queue that was declared last")
    def _(s, method=method, fields=fields):
        s.queue()
        s.call(method, **fields)

for method, given in {**USES, "queue.declare": {"passive": True}}.items():
    @refusal(f"{method} MUST answer another connection's exclusive queue with 405", "channel", 405,
             cites="queue.declare.exclusive/exclusive")
    def _(s, method=method, fields=given):
        s.other().call(method, queue=s.bound("amq.direct", queue=s.queue(exclusive=True)), **fields)

for method, exists in {"queue.bind": "exchange-existence", "queue.unbind": "must-exist"}.items():
    @refusal(f"{method} MUST answer a missing exchange with 404", "channel", 404, cites=f"{method}.exchange/{exists}")
    def _(s, method=method):
        s.call(method, queue=s.queue(), exchange=s.name("exchange"))

    @rule(f"{method} MUST take an empty name for the nameless exchange", cites=f"{method}.exchange/default-exchange")
    def _(s, method=method):
        s.call(method, queue=s.queue(), routing_key="key")


@rule("queue.bind MUST take the same binding twice for one", cites="queue.bind/duplicates")
def _(s):
    queue = s.bound(exchange := s.exchange())
    s.bound(exchange, queue=queue)
    s.publish("", b"bound", exchange)
    s.call("queue.unbind", queue=queue, exchange=exchange)
    s.publish("", b"unbound", exchange)
    expect(s.drain(queue), [b"bound"])


@rule("queue.bind MUST NOT give a queue a message twice, and SHOULD take four bindings",
      cites="queue.bind/unique queue.bind/binding-count")
def _(s):
    exchange, queue = s.exchange("topic"), s.queue()
    for key in ("#", "a.*", "*.b", "a.b"):
        s.bound(exchange, key, queue=queue)
    s.publish("a.b", exchange=exchange)
    expect(s.drain(queue), [b"x"])


@rule("queue.bind MUST bind a durable queue to a transient exchange", cites="queue.bind/transient-exchange")
def _(s):
    queue = s.bound(exchange := s.exchange(durable=False))
    s.publish("", exchange=exchange)
    s.get(queue)


@rule("queue.bind must take the name of the last queue for the key when both are empty")
def _(s):
    exchange, queue = s.exchange(), s.queue()
    s.call("queue.bind", exchange=exchange)
    s.publish(queue, exchange=exchange)
    s.get(queue)


@refusal("queue.unbind MUST close the connection when the binding is missing", "connection", cites="queue.unbind/01")
def _(s: Scene) -> None:
    s.call("queue.unbind", queue=s.queue(), exchange=s.exchange(), routing_key="never bound")


@rule("queue.unbind of a missing binding must leave the other bindings in place")
def _(s: Scene) -> None:
    queue = s.bound(exchange := s.exchange(), "bound")
    with contextlib.suppress(Closed):  # the check above judges the answer
        s.other().call("queue.unbind", queue=queue, exchange=exchange, routing_key="never bound")
    s.publish("bound", b"routed", exchange)
    expect(s.get(queue).body, b"routed")


@rule("queue.purge MUST count what it drops, and leave what was delivered", cites="queue.purge/02")
def _(s):
    queue = s.queue(b"1", b"2", b"3")
    tag = s.get(queue, no_ack=False).delivery_tag
    until("all", lambda: s.count(queue) == 2)
    expect(s.call("queue.purge", queue=queue).message_count, 2)
    s.send("basic.reject", delivery_tag=tag, requeue=True)
    expect(s.get(queue).body, b"1")


@rule("queue.delete must count the messages that go with the queue")
def _(s):
    expect(s.call("queue.delete", queue=s.queue(b"1", b"2")).message_count, 2)


@rule("queue.delete SHOULD keep these messages as dead letters", cites="queue.delete/01")
def _(s):
    letters = s.bound(exchange := s.exchange("fanout"))
    s.call("queue.delete", queue=s.queue(b"x", arguments={"x-dead-letter-exchange": exchange}))
    expect(s.drain(letters), [b"x"])


@refusal("queue.delete MUST NOT delete one with consumers when if-unused is set", "channel", 406,
         cites="queue.delete.if-unused/in-use")
def _(s):
    s.consume(queue := s.queue())
    s.call("queue.delete", queue=queue, if_unused=True)


@refusal("queue.delete MUST NOT delete one with messages when if-empty is set", "channel", 406,
         cites="queue.delete.if-empty/not-empty")
def _(s):
    s.call("queue.delete", queue=s.queue(b"x"), if_empty=True)
