"""Three nodes as their clients see them, while nodes end and come back. Starts them itself."""

import pathlib
import sys

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from checks import check, expect, run_all
from nodes.scene import (
    PERSISTENT,
    SIZE,
    channel_at,
    cluster,
    cut_off,
    refusal,
    run,
    succeeds,
    until,
    without,
)

from conformance.waiting import PATIENCE


@check("a queue is there for the clients of all nodes, with the answer to its declaration")
def declared_everywhere():
    with channel_at(0) as one, channel_at(1) as two, channel_at(2) as three:
        for number in range(30):
            (one, two, three)[number % 3].queue_declare(f"everywhere.{number}", durable=True)
            for other in (one, two, three):
                other.queue_declare(f"everywhere.{number}", passive=True)
            (two, three, one)[number % 3].queue_delete(f"everywhere.{number}")


@check("messages keep their order through other nodes, and are confirmed, returned and taken there")
def order_through_others():
    with channel_at(0) as home, channel_at(1) as publisher, channel_at(2) as consumer:
        home.queue_declare("order", durable=True)
        publisher.confirm_delivery()
        for number in range(500):
            publisher.basic_publish("", "order", b"%d" % number, PERSISTENT, mandatory=True)
        bodies = []
        consumer.basic_qos(prefetch_count=20)
        for method, _, body in consumer.consume("order", inactivity_timeout=PATIENCE):
            bodies.append(int(body))
            consumer.basic_ack(method.delivery_tag)
            if len(bodies) == 500:
                break
        consumer.cancel()
        expect(bodies, list(range(500)))
        expect(home.queue_delete("order").method.message_count, 0)


@check("a slow consumer of another node holds up nobody else")
def slow_consumer():
    with channel_at(0) as home, channel_at(1) as slow, channel_at(2) as quick:
        home.queue_declare("slow")
        home.queue_declare("quick")
        slow.basic_consume("slow", lambda *_: None, auto_ack=True)  # it is never read from again
        for _ in range(300):
            home.basic_publish("", "slow", bytes(100_000))
        home.basic_publish("", "quick", b"at once")
        until("the other queue's message", lambda: quick.basic_get("quick", auto_ack=True)[0])
        home.queue_delete("slow")
        home.queue_delete("quick")


@check("a queue whose node is down is refused, and is back with its messages")
def home_is_down():
    with channel_at(2) as home:
        home.queue_declare("home", durable=True)
        home.queue_declare("transient")
    with channel_at(0) as other:
        other.confirm_delivery()
        for number in range(20):
            other.basic_publish("", "home", b"%d" % number, PERSISTENT)
        with without(2):
            def declare():
                with channel_at(0) as channel:
                    channel.queue_declare("home", durable=True)

            def look():
                with channel_at(1) as channel:
                    channel.queue_declare("transient", passive=True)

            until("the loss", lambda: refusal(declare))
            expect(refusal(declare), (404, f"NOT_FOUND - home node '{cluster.name_of(2)}' of durable queue 'home' in "
                                           "vhost '/' is down or inaccessible"))
            until("the end of what was transient", lambda: refusal(look) == (
                404, "NOT_FOUND - no queue 'transient' in vhost '/'"))
        until("the queue", succeeds(declare))
        expect([other.basic_get("home", auto_ack=True)[2] for _ in range(21)],
               [*[b"%d" % number for number in range(20)], None])


@check("each node's list has the lengths of all queues")
def lengths():
    def lists(number):
        rows = cluster.nodes[number].ctl_json("list_queues", "name", "messages")
        return {row["name"]: row["messages"] for row in rows if row["name"].startswith("length.")}

    with channel_at(0) as one, channel_at(1) as two:
        one.confirm_delivery()
        for count, channel in enumerate((one, two), 3):
            channel.queue_declare(f"length.{count}", durable=True)
            for _ in range(count):
                one.basic_publish("", f"length.{count}", b"x", PERSISTENT)
        all_of_them = {"length.3": 3, "length.4": 4}
        for number in range(SIZE):
            until(f"the lengths at node {number}", lambda number=number: lists(number) == all_of_them)
    with channel_at(0) as one:
        with without(1):
            until("the queue to be down", lambda: lists(0).get("length.4", 0) == 0)
        until("the length to be back", lambda: lists(0) == all_of_them)
        for queue in ("length.3", "length.4"):
            one.queue_delete(queue)


@check("a limit of connections holds for those of all nodes together")
def limits():
    def connect(number):
        return pika.BlockingConnection(pika.ConnectionParameters(
            cluster.nodes[number].host, cluster.nodes[number].port, "limited"))

    def coneyctl(*words):
        cluster.ctl(*words)

    coneyctl("add_vhost", "limited")
    coneyctl("set_permissions", "-p", "limited", "guest", ".*", ".*", ".*")
    coneyctl("set_vhost_limits", "-p", "limited", '{"max-connections": 2}')
    open_ones = [connect(0), connect(1)]

    def is_refused():
        try:
            connect(2).close()
        except pika.exceptions.AMQPError:
            return True
        return False

    until("the limit", is_refused)
    open_ones[0].close()
    until("room for another", lambda: not is_refused())
    open_ones[1].close()
    coneyctl("delete_vhost", "limited")


@check("a channel's global prefetch holds for queues of other nodes, together")
def global_prefetch():
    with channel_at(0) as one, channel_at(1) as two, channel_at(2) as three:
        for channel, queue in ((one, "near"), (three, "far")):
            channel.queue_declare(queue)
            for number in range(30):
                channel.basic_publish("", queue, b"%d" % number)
        got = []
        two.basic_qos(prefetch_count=5, global_qos=True)
        for queue in ("near", "far"):
            two.basic_consume(queue, lambda _, method, __, body: got.append((method, body)), consumer_tag=queue)
        acked = 0
        while acked < 60:
            enough = min(acked + 5, 60)
            until("deliveries", lambda enough=enough: two.connection.process_data_events(0.01) or len(got) >= enough)
            two.connection.process_data_events(0.05)
            expect(len(got) - acked, min(5, 60 - acked))
            two.basic_ack(got[-1][0].delivery_tag, multiple=True)
            acked = len(got)
        for queue in ("near", "far"):
            expect([int(body) for method, body in got if method.consumer_tag == queue], list(range(30)))
            one.queue_delete(queue)


@check("a publisher to a queue of a node without memory is told, others are not")
def alarm_elsewhere():
    def alarm(expression):
        cluster.nodes[2].ctl("eval", expression)

    told = []
    with channel_at(2) as home, channel_at(0) as publisher, channel_at(0) as other:
        home.queue_declare("full")
        other.queue_declare("free")
        for channel, name in ((publisher, "publisher"), (other, "other")):
            connection = channel.connection
            connection.add_on_connection_blocked_callback(lambda *_, name=name: told.append((name, "blocked")))
            connection.add_on_connection_unblocked_callback(lambda *_, name=name: told.append((name, "on")))

        def hears(what):
            publisher.connection.process_data_events(0.02)
            other.connection.process_data_events(0.02)
            return told == what

        alarm("rabbit_alarm:set_alarm({{resource_limit, memory, node()}, []}).")
        publisher.basic_publish("", "full", b"1")
        other.basic_publish("", "free", b"1")
        until("the alarm", lambda: hears([("publisher", "blocked")]))
        alarm("rabbit_alarm:clear_alarm({resource_limit, memory, node()}).")
        until("its end", lambda: hears([("publisher", "blocked"), ("publisher", "on")]))
        home.queue_delete("full")
        other.queue_delete("free")


@check("a minority refuses changes and serves the rest")
def minority():
    with channel_at(0) as channel:
        channel.queue_declare("rest", durable=True)
    with without(1, 2):
        def declare():
            with channel_at(0) as channel:
                channel.queue_declare("more")

        until("the loss", lambda: refusal(declare))
        expect(refusal(declare), (541, "INTERNAL_ERROR - Could not declare queue 'more' in vhost '/' on node "
                                       f"'{cluster.name_of(0)}' because the metadata store operation timed out"))
        with channel_at(0) as channel:
            channel.confirm_delivery()
            channel.basic_publish("", "rest", b"here", PERSISTENT, mandatory=True)
            expect(channel.basic_get("rest", auto_ack=True)[2], b"here")
    until("a majority", succeeds(declare))


@check("a node that is cut off refuses changes, serves its own queues and comes back by itself")
def cut():
    if not cluster.network:
        print("# skipped: this user may not make network namespaces", flush=True)
        return

    def declare(number, name):
        with channel_at(number) as channel:
            channel.queue_declare(name, durable=True)

    declare(2, "own")
    with cut_off(2):
        with channel_at(2) as channel:
            channel.confirm_delivery()
            channel.basic_publish("", "own", b"here", PERSISTENT, mandatory=True)
        expect(refusal(lambda: declare(2, "not"))[0], 541)
        declare(0, "meanwhile")
        expect(refusal(lambda: declare(0, "own"))[0], 404)
    until("a majority", succeeds(lambda: declare(2, "again")))
    until("the queue of another node", succeeds(lambda: declare(2, "meanwhile")))
    with channel_at(0) as channel:
        until("the queue", succeeds(lambda: declare(0, "own")))
        expect(channel.basic_get("own", auto_ack=True)[2], b"here")


sys.exit(run(run_all))
