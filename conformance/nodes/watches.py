"""Watch live on three nodes. Each request goes to the next node, as behind a load balancer."""

import itertools
import pathlib
import sys

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.checks import check, expect, run_all
from conformance.nodes.joining import cluster_of, publish
from conformance.waiting import until

TO_DEAD = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}


class Watch:
    def __init__(self, *options):
        self.id = first.ctl("watch_messages", "--no-wait", "--duration", "10m", *options).strip()
        self.nodes = itertools.cycle((second, third, first))
        self.page = {"next": ""}
        self.events = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        third.ctl("stop_watch", self.id)

    def read(self):
        self.page = next(self.nodes).api("GET", f"/coney/watches/%2F/{self.id}?{self.page['next']}")[1]
        self.events += self.page["events"]
        return self.page

    def shows(self, *steps):
        """Checks the events since the last call by their kind and reason, and returns them."""
        until(f"the events {steps}", lambda: self.read() and len(self.events) >= len(steps))
        events, self.events = sorted(self.events, key=lambda event: event["time_us"]), []
        expect([f"{event['kind']} {event['reason']}".strip() for event in events], list(steps))
        return events


def declare(node, name, arguments=None):
    with node.channel() as channel:
        channel.queue_declare(name, durable=True, arguments=arguments)


@check("a message is followed from node to node and into its dead letter queue, with each event once")
def whole_way():
    quorum = {"x-queue-type": "quorum"}
    safely = {"x-dead-letter-strategy": "at-least-once", "x-overflow": "reject-publish"}
    declare(first, "dead", quorum)
    for name, arguments in (("classic", {}), ("quorum", quorum), ("safe", quorum | safely)):
        declare(second, name, arguments | TO_DEAD)
        with Watch("--routing-key", f"{name}.paid") as watch, first.channel() as sender, third.channel() as taker:
            sender.queue_bind(name, "amq.topic", f"{name}.*")
            sender.basic_publish("amq.topic", "other", b"42")
            sender.basic_publish("amq.topic", f"{name}.paid", b"42")
            for requeue in (True, False):
                taker.basic_reject(next(taker.consume(name))[0].delivery_tag, requeue)
            taker.cancel()
            taker.basic_ack(next(taker.consume("dead"))[0].delivery_tag)
            events = watch.shows("published", "delivered", "requeued", "delivered", "rejected", "dead_lettered",
                                 "delivered", "acknowledged")
            expect([event["node"] for event in events[:3]], [first.name, third.name, second.name])
            expect(len({event["message"]["fingerprint"] for event in events}), 1)
            expect((events[0]["client"]["user"], events[0]["route"][0]["routing_key"]), ("guest", f"{name}.*"))
            expect(watch.page["gaps"], [])


@check("a message that reaches no consumer shows why")
def sad_ends():
    ends = (({"x-message-ttl": 1}, ["expired"]), ({"x-max-length-bytes": 1}, ["dropped maxlen"]),
            ({"x-message-ttl": 1, "x-dead-letter-exchange": "missing"}, ["expired", "dead_lettered no_exchange"]))
    with Watch() as watch, third.channel() as channel:
        for number, (kind, (arguments, steps)) in enumerate(itertools.product(("classic", "quorum"), ends)):
            declare(first, f"sad.{number}", {"x-queue-type": kind} | arguments)
            publish(second, f"sad.{number}", b"body")
            watch.shows("published", *steps)
        declare(first, "short", {"x-max-length": 1, "x-overflow": "reject-publish"})
        for step in ([], ["refused maxlen"]):
            channel.basic_publish("", "short", b"body")
            watch.shows("published", *step)
        channel.queue_purge("short")
        channel.basic_publish("", "nowhere", b"body", mandatory=True)
        watch.shows("dropped purged", "published returned")


@check("delayed messages, duplicates, transactions and direct replies are followed")
def other_ways():
    declare(first, "later", {"x-message-deduplication": True, "x-cache-size": 5})
    with Watch() as watch, second.channel() as channel:
        channel.exchange_declare("delay", "x-delayed-message", durable=True, arguments={"x-delayed-type": "fanout"})
        channel.queue_bind("later", "delay")
        delayed = pika.BasicProperties(headers={"x-delay": 50, "x-deduplication-header": "one"})
        for step in ([], ["dropped duplicate"]):
            channel.basic_publish("delay", "", b"soon", delayed)
            events = watch.shows("published", "released", *step)
            expect([event["route"][0]["by"] for event in events[:2]], ["holding", "binding"])
        declare(first, "calls")
        channel.basic_consume("amq.rabbitmq.reply-to", lambda *_: None, auto_ack=True)
        channel.basic_publish("", "calls", b"?", pika.BasicProperties(reply_to="amq.rabbitmq.reply-to"))
        with third.channel() as server:
            server.tx_select()
            address = next(server.consume("calls", auto_ack=True))[1].reply_to
            for end in (server.tx_rollback, server.tx_commit):
                server.basic_publish("", address, b"!")
                end()
        watch.shows("published", "delivered", "published direct_reply", "delivered direct_reply")


@check("a watch ends by itself, and is in the audit log")
def ends_by_itself():
    second.ctl("watch_messages", "--duration", "1s", "--text", "private")
    newest = third.ctl_json("list_watches")[0]
    expect(newest["state"], "finished")
    until("the entry", lambda: newest["id"] in first.ctl("export_audit"))
    expect("private" in first.ctl("export_audit", merged=True), False)


@check("a watch that is full on one node ends on all")
def full():
    with Watch() as watch, second.channel() as channel:
        def is_full():
            for _ in range(500):
                channel.basic_publish("", "k" * 250, b"x" * 120)
            return watch.read()["state"] == "full"

        until("the end", is_full)
        expect("The watch is full" in first.ctl("show_watch", watch.id, merged=True), True)


@check("a new leader shows the end of a message that the old one has delivered")
def leader_moves():
    declare(first, "handed", {"x-queue-type": "quorum"})
    with Watch("--routing-key", "handed") as watch, third.channel() as channel:
        publish(third, "handed", b"held")
        tag = next(channel.consume("handed"))[0].delivery_tag
        until("the transfer", lambda: first.run("transfer_leadership", "handed", second.name).returncode == 0)
        channel.basic_ack(tag)
        expect(watch.shows("published", "delivered", "acknowledged")[2]["node"], second.name)


@check("a watch outlives the leader and its own first node, which joins again")
def leader_dies():
    declare(first, "moving", {"x-queue-type": "quorum"})
    with Watch("--text", "survivor") as watch, third.channel() as channel:
        publish(second, "moving", b"survivor")
        tag = next(channel.consume("moving"))[0].delivery_tag
        first.crash()
        watch.nodes = itertools.cycle((second, third))
        channel.basic_ack(tag)
        watch.shows("published", "delivered", "acknowledged")
        expect([first.name in gap for gap in watch.page["gaps"]], [True])
        first.restart()
        until("the return", lambda: "late" in watch.read()["gaps"][0])
        publish(first, "moving", b"another survivor")
        watch.shows("published", "delivered")


with cluster_of(3) as (first, second, third):
    sys.exit(run_all())
