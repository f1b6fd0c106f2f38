"""Exchanges of the type x-delayed-message."""

import time

from conformance.checks import check, expect
from conformance.wire.client import until
from conformance.wire.scene import closes

from .stage import Stage, coney, crash, without

HOUR = {"x-delay": 3_600_000}
DIRECT = {"type": "x-delayed-message", "arguments": {"x-delayed-type": "direct"}}


def wait_for_count(target, exchange, count):
    until(f"{count} delayed messages",
          lambda: target.http("GET", "exchanges", "/", exchange).get("messages_delayed") == count)


@check("delayed messages are routed by x-delayed-type, none before its time")
def routed():
    with Stage(coney()) as s:
        exchange = s.exchange("x-delayed-message", arguments={"x-delayed-type": "topic"})
        queue, other = s.bound(exchange, "a.*"), s.bound(exchange, "b.*")
        s.consume(queue, no_ack=True)
        began = time.time()
        for delay in (0, 1500, "300"):
            s.publish("a.x", exchange=exchange, headers={"x-delay": delay, "mine": "kept"})
        for delay in (0, 300, 1500):
            expect(s.wait("basic.deliver").properties["headers"], {"x-delay": -delay, "mine": "kept"})
            assert time.time() - began >= (delay - 1) / 1000
        expect(s.count(other), 0)


@check("x-delayed-type has to name another type")
def refused():
    for arguments in ({}, {"x-delayed-type": "nothing"}, {"x-delayed-type": "x-delayed-message"}):
        with Stage(coney()) as s, closes("channel", 406):
            s.exchange("x-delayed-message", arguments=arguments)


@check("a message is delayed that comes in a transaction, from another exchange or as a dead letter")
def other_ways():
    with Stage(coney()) as s:
        exchange, front = s.exchange(**DIRECT), s.exchange()
        s.call("exchange.bind", source=front, destination=exchange)
        dying = s.queue(arguments={"x-message-ttl": 0, "x-dead-letter-exchange": exchange})
        s.call("tx.select")
        for key, to in (("", exchange), ("", front), (dying, "")):
            s.publish(key, exchange=to, headers=HOUR)
        s.call("tx.commit")
        wait_for_count(s.target, exchange, 3)


@check("many messages that come due together arrive once each")
def together():
    with Stage(coney()) as s:
        queue = s.bound(exchange := s.exchange(**DIRECT))
        s.fill("", range(5000), exchange=exchange, headers={"x-delay": 333})
        assert sorted(s.numbers(queue, 5000)) == list(range(5000))


@check("delayed messages are counted, listed, cancelled and sent at once, on one node and on three")
def managed():
    for nodes in (1, 3):
        with Stage(coney(nodes)) as s:
            queue = s.bound(exchange := s.exchange(**DIRECT))
            for customer, numbers in (("ann", range(3)), ("bob", range(3, 5))):
                s.fill("", numbers, exchange=exchange, headers=HOUR | {"customer": customer})
            wait_for_count(s.target, exchange, 5)
            until("the count", lambda line=f"{exchange}\t5\t": line in s.ctl("list_delayed"))
            expect(len(s.target.http("GET", "coney", "queues", "/", f"amq.delayed.{exchange}",
                                     "browse")["messages"]), 5)
            assert "Cancelled 3 of 3" in s.ctl("cancel_delayed", exchange, "--header", "customer=ann")
            assert "Sent 2 of 2" in s.ctl("send_delayed", exchange)
            expect(s.drain(queue), [b"3", b"4"])
            wait_for_count(s.target, exchange, 0)


@check("delayed messages outlive their exchange")
def outlives():
    with Stage(coney()) as s:
        exchange = s.exchange(**DIRECT)
        s.fill("", [7], exchange=exchange, headers=HOUR)
        s.call("exchange.delete", exchange=exchange)
        s.call("exchange.declare", exchange=exchange, **DIRECT)
        queue = s.bound(exchange)
        s.ctl("send_delayed", exchange)
        expect(s.drain(queue), [b"7"])


@check("a full queue gets a delayed message later, and the others get it once")
def full():
    with Stage(coney()) as s:
        roomy = s.bound(exchange := s.exchange(**DIRECT))
        narrow = s.bound(exchange, queue=s.queue(arguments={"x-max-length": 1, "x-overflow": "reject-publish"}))
        s.fill("", range(3), exchange=exchange, headers={"x-delay": 20})
        until("all to be due", lambda: s.count(roomy) == 3)
        expect(sorted(s.numbers(narrow, 3)), [0, 1, 2])
        expect(s.count(roomy), 3)


@check("no confirmed delayed message is lost by kill -9 while they move and come due")
def killed():
    with Stage(coney()) as s:
        queue = s.bound(exchange := s.exchange(**DIRECT))
        for turn in range(20):
            s.fill("", range(500 * turn, 500 * (turn + 1)), exchange=exchange, headers={"x-delay": 7 + 53 * turn})
            crash(s.target.own)
        expect(set(s.numbers(queue, 10_000)), set(range(10_000)))


@check("delayed messages come when the node that led them is dead")
def replicated():
    with Stage(coney(3)) as s:
        queue = s.bound(exchange := s.exchange(**DIRECT), queue=s.queue(arguments={"x-queue-type": "quorum"}))
        leader = until("a leader", lambda: s.row("queues", name=f"amq.delayed.{exchange}").get("leader"))
        s.fill("", range(1000), exchange=exchange, headers={"x-delay": 2000})
        with without(s.target.own, leader):
            expect(set(s.numbers(queue, 1000)), set(range(1000)))
