"""x-recent-history, and deduplication."""

import functools

from conformance import targets
from conformance.checks import check, expect
from conformance.modules import SHARED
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


@functools.cache
def like_the_plugin(nodes):
    return SHARED.enter_context(targets.coney(nodes, ["queue_deduplication = still_queued"]))


@check("with still_queued a queue drops a message only while its twin is ready or unacknowledged")
def still_queued():
    for nodes, kind in ((1, {}), (1, {"x-max-priority": 3}), (3, QUORUM)):
        with Stage(like_the_plugin(nodes)) as s:
            queue = s.queue(arguments=kind | ONCE | {"x-cache-size": 1})
            send(s, queue, [1, 2, 1, 2], priority=9)
            first = s.get(queue, no_ack=False)
            send(s, queue, [1])
            expect(s.count(queue), 1)
            s.send("basic.ack", delivery_tag=first.delivery_tag)
            s.count(queue)
            send(s, queue, [1, 1])
            expect(b"".join(s.drain(queue)), b"21")
            send(s, queue, [2])
            s.call("queue.purge", queue=queue)
            send(s, queue, [2, 1])
            expect(b"".join(s.drain(queue)), b"21")


@check("with still_queued a twin counts while it is only on disk")
def twin_on_disk():
    with Stage(like_the_plugin(1)) as s:
        queue = s.queue(arguments=ONCE)
        for _ in range(2):
            for number in range(9000):
                s.publish(queue, b"x" * 10_000, headers={"x-deduplication-header": number})
        expect(s.count(queue), 9000)
        until("messages on disk", lambda: s.row("queues", name=queue, messages=9000)["messages_ram"] < 9000)
        s.call("queue.purge", queue=queue)
        send(s, queue, [8000])
        expect(s.drain(queue), [b"8000"])


@check("with still_queued a rejected message may come back as a dead letter")
def own_dead_letter():
    for nodes, kind in ((1, {}), (3, QUORUM)):
        with Stage(like_the_plugin(nodes)) as s:
            queue = s.queue(arguments=kind | ONCE | {"x-dead-letter-exchange": ""})
            send(s, queue, [1])
            s.send("basic.reject", delivery_tag=s.get(queue, no_ack=False).delivery_tag, requeue=False)
            expect(s.numbers(queue, 1), [1])


@check("with still_queued the next leader knows what is in the queue")
def next_leader():
    target = like_the_plugin(3)
    with Stage(target) as s:
        queue = s.queue(arguments=QUORUM | ONCE)
        send(s, queue, [1, 2])
        expect(s.get(queue).body, b"1")
        leader = s.row("queues", name=queue)["leader"]
        other = next(name for name in map(target.own.name_of, range(3)) if name != leader)
        s.ctl("transfer_leadership", queue, other)
        s.row("queues", name=queue, leader=other)
        send(s, queue, [2, 1])
        expect(b"".join(s.drain(queue)), b"21")


@check("the exchange type x-message-deduplication is a fanout that drops duplicates")
def of_the_type():
    for nodes, size in ((1, "2"), (3, 2)):
        with Stage(coney(nodes)) as s:
            exchange = s.exchange("x-message-deduplication", arguments={"x-cache-size": size})
            queues = [s.bound(exchange, key) for key in ("a", "b")]
            send(s, "c", [1, 1, 2, 1, 3, 1], exchange=exchange)
            for queue in queues:
                until("four messages", lambda queue=queue: s.count(queue) >= 4)
                expect(b"".join(s.drain(queue)), b"1231")


@check("that type is refused without a size, or with a bad argument")
def type_refused():
    for arguments in ({}, {"x-cache-size": "1x"}, {"x-cache-size": 1, "x-cache-persistence": "tape"}):
        with Stage(coney()) as s, closes("channel", 406):
            s.exchange("x-message-deduplication", arguments=arguments)
