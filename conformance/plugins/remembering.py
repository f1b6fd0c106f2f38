"""x-recent-history, and deduplication."""

from conformance.checks import check, expect
from conformance.wire.client import until
from conformance.wire.scene import QUORUM, closes

from .stage import Stage, coney, crash

ONCE = {"x-message-deduplication": True}


def send(s, key, values, header="x-deduplication-header", **fields):
    for value in values:
        s.fill(key, [value], headers={header: value}, **fields)


@check("a queue that is bound to x-recent-history gets the last messages, on one node and on three")
def history():
    for nodes in (1, 3):
        with Stage(coney(nodes)) as s:
            early = s.bound(exchange := s.exchange("x-recent-history", arguments={"x-recent-history-length": 3}))
            s.fill("k", range(5), exchange=exchange)
            s.fill("k", [5], exchange=exchange, headers={"x-recent-history-no-store": True})
            expect(s.numbers(early, 6), list(range(6)))
            expect(s.numbers(s.bound(exchange), 3), [2, 3, 4])


@check("a history survives kill -9, and goes with its exchange")
def kept():
    with Stage(coney()) as before:
        exchange = before.exchange("x-recent-history")
        before.fill("", range(25), exchange=exchange)
        crash(coney().own)
        with Stage(coney()) as s:
            expect(s.numbers(s.bound(exchange), 20), list(range(5, 25)))
            s.call("exchange.delete", exchange=exchange)
            assert not s.exists("queue", f"amq.history.{exchange}")


@check("a queue confirms and drops what its cache knows")
def of_queues():
    for nodes, kind in ((1, {}), (3, {}), (3, QUORUM)):
        with Stage(coney(nodes)) as s:
            queue = s.queue(arguments=kind | ONCE | {"x-cache-size": 2, "x-deduplication-header": "id"})
            send(s, queue, [1, 1, 2, 1, 3, 1], "id")
            s.fill(queue, [9, 9])
            expect(b"".join(s.drain(queue)), b"123199")


@check("an exchange drops duplicates, through whichever node they come")
def of_exchanges():
    for nodes in (1, 3):
        with Stage(coney(nodes)) as s:
            queue = s.bound(exchange := s.exchange("fanout", arguments=ONCE))
            send(s, "", [1, 1, 2, 1, 2, 2, 1, 3], exchange=exchange)
            expect(s.numbers(queue, 3), [1, 2, 3])


@check("a value is forgotten after x-cache-ttl")
def forgotten():
    with Stage(coney()) as s:
        queue = s.queue(arguments=ONCE | {"x-cache-ttl": 100})
        until("a second copy", lambda: send(s, queue, [1]) or s.count(queue) == 2)


@check("a cache without room, or beyond the limit, is refused")
def refused():
    for size in (0, "many", 10_000_001):
        with Stage(coney()) as s, closes("channel", 406):
            s.queue(arguments=ONCE | {"x-cache-size": size})
