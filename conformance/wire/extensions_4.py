"""What RabbitMQ 4.3 has beyond 3.10."""

import time

from conformance.checks import expect

from .client import until
from .extensions_3 import stream_of, with_letters
from .rules import Chapter
from .scene import QUORUM

chapter = Chapter()
rule = chapter.rule


@rule("dead letters name their last death")
def _(s):
    queue, letters = with_letters(s, b"x", **{"x-message-ttl": 0})
    expect(s.get(letters).properties["headers"].get("x-last-death-queue"), queue)


@rule("quorum queues have priorities")
def _(s):
    queue = s.queue(arguments=QUORUM)
    for priority in (1, 30, 10):
        s.publish(queue, b"%d" % priority, priority=priority)
    until("all", lambda: s.count(queue) == 3)
    expect(s.drain(queue), [b"30", b"10", b"1"])


@rule("quorum queues give up a message after 20 failed deliveries")
def _(s):
    queue = s.queue(b"x", arguments=QUORUM)
    for _ in range(21):
        s.send("basic.reject", delivery_tag=s.get(queue, no_ack=False).delivery_tag, requeue=True)
    s.publish(queue, b"next")
    expect(s.get(queue).body, b"next")


@rule("quorum queues count basic.nack in x-acquired-count")
def _(s):
    queue = s.queue(b"x", arguments=QUORUM)
    s.send("basic.nack", delivery_tag=s.get(queue, no_ack=False).delivery_tag, requeue=True)
    expect(s.get(queue).properties["headers"].get("x-acquired-count"), {"$t": "l", "v": 1})


@rule("quorum queues wait with another try as x-delayed-retry-min says")
def _(s):
    s.consume(s.queue(b"x", arguments={**QUORUM, "x-delayed-retry-type": "all", "x-delayed-retry-min": 2000}))
    tag, began = s.wait("basic.deliver").delivery_tag, time.monotonic()
    s.send("basic.reject", delivery_tag=tag, requeue=True)
    s.deliveries(1)
    assert time.monotonic() - began > 1.9, "it came at once"


@rule("streams pass over what x-stream-filter does not name")
def _(s):
    stream = stream_of(s, *({"x-stream-filter-value": colour} for colour in ("red", "green")))
    s.consume(stream, arguments={"x-stream-offset": "first", "x-stream-filter": "green"})
    expect(s.wait("basic.deliver").body, b"1")


for kind in ("x-local-random", "x-modulus-hash"):
    @rule(f"{kind} chooses one queue")
    def _(s, kind=kind):
        exchange = s.exchange(kind)
        queues = [s.bound(exchange), s.bound(exchange)]
        s.publish("", exchange=exchange)
        expect(sorted(map(s.drain, queues)), [[], [b"x"]])
