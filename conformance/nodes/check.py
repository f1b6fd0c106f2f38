"""Three nodes as their clients see them, while nodes end and come back. Starts them itself."""

import concurrent.futures
import contextlib
import json
import pathlib
import random
import subprocess
import sys
import threading

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from checks import check, expect, run_all
from nodes.scene import (
    PATIENCE,
    PERSISTENT,
    SIZE,
    channel_at,
    cluster,
    cut_off,
    halted,
    refusal,
    run,
    succeeds,
    until,
    without,
)

ROUNDS_OF_STARTS = 5


@check("a queue is there for the clients of all nodes, with the answer to its declaration")
def declared_everywhere():
    with channel_at(0) as one, channel_at(1) as two, channel_at(2) as three:
        for number in range(30):
            (one, two, three)[number % 3].queue_declare(f"everywhere.{number}", durable=True)
            for other in (one, two, three):
                other.queue_declare(f"everywhere.{number}", passive=True)
            (two, three, one)[number % 3].queue_delete(f"everywhere.{number}")


@check("clients of all nodes declare the same queue at once, and none loses what it publishes next")
def declared_at_once():
    together = threading.Barrier(SIZE)
    names = [f"at once.{number}" for number in range(50)]

    def declare_each(number):
        try:
            with channel_at(number) as channel:
                channel.confirm_delivery()
                for name in names:
                    together.wait(PATIENCE)
                    channel.queue_declare(name, durable=True)
                    channel.basic_publish("", name, b"m")
        except pika.exceptions.AMQPError:
            together.abort()
            raise

    with concurrent.futures.ThreadPoolExecutor(SIZE) as pool:
        clients = [pool.submit(declare_each, number) for number in range(SIZE)]
    expect([client.exception() for client in clients], [None] * SIZE)
    with channel_at(0) as channel:
        expect({channel.queue_delete(name).method.message_count for name in names}, {SIZE})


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


@check("a transaction is committed that has queues on several shards of each node")
def wide_transaction():
    with contextlib.ExitStack() as stack:
        channels = [stack.enter_context(channel_at(number % SIZE)) for number in range(4 * SIZE)]
        for number, channel in enumerate(channels):
            channel.queue_declare(f"wide.{number}", durable=True)
            channel.queue_bind(f"wide.{number}", "amq.direct", "wide")
        channels[0].tx_select()
        channels[0].basic_publish("amq.direct", "wide", b"m", PERSISTENT)
        channels[0].tx_commit()
        expect({channels[0].queue_delete(f"wide.{number}").method.message_count for number in range(4 * SIZE)}, {1})


@check("consumers of other nodes take turns from their consume-ok on")
def turns():
    with channel_at(0) as home, channel_at(1) as first, channel_at(2) as second:
        for number in range(100):
            queue = home.queue_declare(f"turns.{number}", auto_delete=True).method.queue
            got = {first: [], second: []}
            tags = {each: each.basic_consume(queue, lambda channel, _, __, body, got=got: got[channel].append(body),
                                             auto_ack=True) for each in got}
            for body in (b"0", b"1", b"2", b"3"):
                home.basic_publish("", queue, body)

            def all_came(got=got):
                for each in got:
                    each.connection.process_data_events()
                return sum(map(len, got.values())) == 4

            until("the messages", all_came, pause=0.001)
            expect(list(got.values()), [[b"0", b"2"], [b"1", b"3"]])
            for each, tag in tags.items():
                each.basic_cancel(tag)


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


@check("the first client of a node that is back finds the queues of all others")
def first_client():
    homes = {"first.0": 0, "first.1": 1}
    for queue, number in homes.items():
        with channel_at(number) as home:
            home.queue_declare(queue, durable=True)
    for _ in range(ROUNDS_OF_STARTS):
        with without(2):
            pass
        with channel_at(2) as channel:
            channel.confirm_delivery()
            for queue in homes:
                channel.basic_publish("", queue, b"m", PERSISTENT)
    with channel_at(2) as channel:
        expect([channel.queue_delete(queue).method.message_count for queue in homes], [ROUNDS_OF_STARTS] * 2)


@check("what a node's clients had is delivered again when the node is gone")
def clients_lost():
    with channel_at(0) as home:
        home.queue_declare("taken", durable=True)
        for number in range(6):
            home.basic_publish("", "taken", b"%d" % number, PERSISTENT)
        with contextlib.ExitStack() as others:
            taker = others.enter_context(channel_at(1))
            expect([taker.basic_get("taken")[2] for _ in range(3)], [b"0", b"1", b"2"])
            with without(1):
                until("the messages", lambda: home.queue_declare("taken", passive=True).method.message_count == 6)
            with contextlib.suppress(pika.exceptions.AMQPError):
                others.close()
        method, _, body = home.basic_get("taken", auto_ack=True)
        expect((method.redelivered, body), (True, b"0"))
        home.queue_delete("taken")


@check("each node's list has the lengths of all queues")
def lengths():
    def lists(number):
        text = subprocess.run([*cluster.tool(number=number), "-q", "list_queues", "name", "messages", "--formatter",
                               "json"], check=True, capture_output=True, text=True).stdout
        return {row["name"]: row["messages"] for row in json.loads(text) if row["name"].startswith("length.")}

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
        subprocess.run([*cluster.tool(), "-q", *words], check=True, capture_output=True)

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
        subprocess.run([*cluster.tool(number=2), "-q", "eval", expression], check=True, capture_output=True)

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


@check("no declaration and no message that was answered for is lost, whichever node is killed or stands still")
def answered_is_kept():
    """Clients of all nodes declare queues and publish to them meanwhile."""
    kills = 12
    ends = [without, halted, without, cut_off if cluster.network else without]
    answered, confirmed, ended = [], [], threading.Event()

    def client(number):
        chance = random.Random(number)
        for count in range(1_000_000):
            if ended.is_set():
                return
            name = f"kept.{number}.{count}"
            with contextlib.suppress(pika.exceptions.AMQPError, OSError), \
                    channel_at(chance.randrange(SIZE)) as channel:
                channel.confirm_delivery()
                channel.queue_declare(name, durable=True)
                answered.append(name)
                for body in range(5):
                    channel.basic_publish("", name, b"%d" % body, PERSISTENT, mandatory=True)
                    confirmed.append((name, b"%d" % body))

    clients = [threading.Thread(target=client, args=(number,)) for number in range(4)]
    for thread in clients:
        thread.start()
    try:
        for kill in range(kills):
            before = len(answered)
            until("changes", lambda before=before: len(answered) > before + 10)
            with ends[kill % len(ends)](kill % SIZE):
                pass
    finally:
        ended.set()
    for thread in clients:
        thread.join()
    with channel_at(0) as channel:
        def see_all():
            with channel_at(0) as other:
                for name in answered:
                    other.queue_declare(name, passive=True)

        until("all queues", succeeds(see_all))
        found = set()
        for name in answered:
            while (got := channel.basic_get(name, auto_ack=True))[0]:
                found.add((name, got[2]))
    expect([message for message in confirmed if message not in found], [])
    print(f"# {len(answered)} queues, {len(confirmed)} messages, {kills} kills", flush=True)


sys.exit(run(run_all))
