from conformance.checks import expect

from .client import until
from .rules import Chapter
from .scene import Scene, closes

chapter = Chapter()
rule, refusal = chapter.rule, chapter.refusal


def routed(s, kind, key, published):
    """Those of the routing keys that a binding gets."""
    exchange = s.exchange(kind)
    queue = s.bound(exchange, key)
    for each in published:
        s.publish(each, each.encode(), exchange)
    return [body.decode() for body in s.drain(queue)]


@rule("3.1.3.1 MUST have the type direct, which routes by the whole key",
      cites="exchange/required-types queue.bind.routing-key/direct-exchange-key-matching")
def _(s):
    expect(routed(s, "direct", "a.b", ["a", "a.b", "A.B", "a.b.c"]), ["a.b"])


@rule("3.1.3.2 MUST have the type fanout, which routes whatever the key", cites="exchange/required-types")
def _(s):
    expect(routed(s, "fanout", "a", ["a", "b", ""]), ["a", "b", ""])


@rule("3.1.3.3 SHOULD have the type topic: * is one word, # any number", cites="exchange/recommended-types")
def _(s):
    expect(routed(s, "topic", "*.b.#", ["a.b", "b", "a.b.c.d", "a.a.b"]), ["a.b", "a.b.c.d"])


@rule("3.1.3.4 SHOULD have the type headers, with all, any, and fields without a value",
      cites="exchange/recommended-types")
def _(s):
    exchange = s.exchange("headers")
    queues = [s.bound(exchange, arguments={"x-match": match, "a": 1, "b": None, "x-other": 1})
              for match in ("all", "any")]
    for body, headers in {b"both": {"a": 1, "b": 2}, b"one": {"a": 1}, b"none": {"a": 2}}.items():
        s.publish("", body, exchange, headers=headers)
    expect([s.drain(queue) for queue in queues], [[b"both"], [b"both", b"one"]])


@rule("exchange MUST be there for each standard type, named amq.TYPE", cites="exchange/required-instances")
def _(s):
    for name in ("direct", "fanout", "topic", "headers", "match"):
        assert s.exists("exchange", f"amq.{name}"), name


@rule("exchange MUST be there without a name, and have each queue bound by its name",
      cites="exchange/default-exchange queue.declare/default-binding basic.publish.exchange/default-exchange")
def _(s):
    message = s.get(queue := s.queue(b"x"))
    expect((message.exchange, message.routing_key), ("", queue))


@refusal("exchange MUST NOT let the nameless one be declared", "channel", 403, cites="exchange/default-access")
def _(s):
    s.call("exchange.declare", type="direct", durable=True)


@refusal("exchange MUST NOT let the nameless one be deleted", "channel", 403, cites="exchange/default-access")
def _(s):
    s.call("exchange.delete")


@rule("exchange.declare SHOULD take 16 exchanges at least, durable and transient",
      cites="exchange.declare/minimum exchange.declare.durable/support")
def _(s):
    assert all(s.exists("exchange", name) for name in [s.exchange(durable=n % 2) for n in range(16)])


@refusal("exchange.declare MUST refuse a new name with amq. by 403", "channel", 403,
         cites="exchange.declare.exchange/reserved")
def _(s):
    s.call("exchange.declare", exchange="amq.conformance", type="direct")


@rule("exchange.declare MUST take a name with amq. that is there", cites="exchange.declare.exchange/reserved")
def _(s):
    s.call("exchange.declare", exchange="amq.direct", type="direct", durable=True)


@refusal("exchange.declare MUST refuse a name with other than letters, digits and -_.: by 406", "channel", 406,
         cites="exchange.declare.exchange/syntax")
def _(s):
    s.exchange(exchange=s.name("exchange", " ?"))


@refusal("exchange.declare MUST refuse another type than the exchange has", "channel connection", 406, 530,
         cites="exchange.declare.type/typed")
def _(s):
    s.exchange("fanout", exchange=s.exchange())


@refusal("exchange.declare MUST refuse an unknown type by 503", "connection", 503,
         cites="exchange.declare.type/support")
def _(s):
    s.exchange("x-conformance")


@refusal("exchange.declare MUST answer a passive one of a missing exchange with 404", "channel", 404,
         cites="exchange.declare.passive/not-found")
def _(s):
    s.exchange(passive=True)


@rule("exchange.declare must look at the name alone when it is passive")
def _(s):
    s.exchange("fanout", exchange=s.exchange(), passive=True, durable=False)


@rule("exchange.declare MUST take the same again, and keep the bindings", cites="exchange.declare.passive/equivalent")
def _(s):
    queue = s.bound(exchange := s.exchange())
    s.exchange(exchange=exchange)
    s.publish("", exchange=exchange)
    s.get(queue)


@refusal("exchange.declare MUST refuse another durability by 406", "channel", 406,
         cites="exchange.declare.passive/equivalent")
def _(s):
    s.exchange(exchange=s.exchange(), durable=False)


@rule("exchange.declare MUST accept the same arguments again", cites="exchange.declare.passive/equivalent")
def _(s: Scene) -> None:
    queue = s.bound(alternate := s.exchange("fanout"))
    exchange = s.exchange(arguments={"alternate-exchange": alternate})
    s.exchange(exchange=exchange, arguments={"alternate-exchange": alternate})
    s.publish("", b"unroutable", exchange)
    expect(s.get(queue).body, b"unroutable")


for change, (first, second) in {
    "a changed alternate-exchange": ({"alternate-exchange": "a"}, {"alternate-exchange": "b"}),
    "an omitted alternate-exchange": ({"alternate-exchange": "a"}, {}),
    "a changed argument that the broker does not know": ({"conformance": "a"}, {"conformance": "b"}),
}.items():
    @rule(f"exchange.declare MUST refuse a redeclaration with {change}", cites="exchange.declare.passive/equivalent")
    def _(s: Scene, first: dict[str, str] = first, second: dict[str, str] = second) -> None:
        exchange = s.exchange(arguments=first)
        with closes("channel", 406):
            s.exchange(exchange=exchange, arguments=second)


@rule("exchange.declare should keep an auto-delete exchange until it has been bound and is no more")
def _(s):
    queue = s.bound(exchange := s.exchange(auto_delete=True))
    s.call("queue.delete", queue=queue)
    until("its end", lambda: not s.exists("exchange", exchange))


@rule("exchange.declare must not be answered with no-wait, nor other methods that have it")
def _(s):
    exchange, queue = s.name("exchange"), s.name()
    s.send("exchange.declare", exchange=exchange, type="direct", nowait=True)
    for method, more in (("queue.declare", {"durable": True}), ("queue.bind", {"exchange": exchange}),
                         ("queue.purge", {}), ("basic.consume", {"consumer_tag": "a"})):
        s.send(method, queue=queue, nowait=True, **more)
    s.send("basic.cancel", consumer_tag="a", nowait=True)
    s.send("queue.delete", queue=queue, nowait=True)
    s.send("exchange.delete", exchange=exchange, nowait=True)
    s.call("basic.qos")
    expect(list(s.unasked), [])


@refusal("exchange.delete MUST answer a missing exchange with 404", "channel", 404,
         cites="exchange.delete.exchange/exists")
def _(s):
    s.call("exchange.delete", exchange=s.name("exchange"))


@refusal("exchange.delete MUST NOT delete one with bindings when if-unused is set", "channel", 406,
         cites="exchange.delete.if-unused/in-use")
def _(s):
    s.bound(exchange := s.exchange())
    s.call("exchange.delete", exchange=exchange, if_unused=True)


@rule("exchange.delete must take the bindings with it")
def _(s):
    queue = s.bound(exchange := s.exchange())
    s.call("exchange.delete", exchange=exchange)
    s.exchange(exchange=exchange)
    s.publish("", exchange=exchange)
    expect(s.drain(queue), [])
