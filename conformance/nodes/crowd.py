"""Clients of all nodes make, use and delete the same few queues at once, each in a random way of its own.

An operator changes policies, members and leaders meanwhile, and in the first round kills nodes. Each client gets its
answers, and no error but those that the others can have caused.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import json
import pathlib
import random
import subprocess
import sys
import threading
import time

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.checks import SEED, check, expect, run_all
from conformance.nodes.scene import PERSISTENT, SIZE, channel_at, cluster, coneyctl, run, until, without
from conformance.waiting import PATIENCE

KINDS = {
    "plain": {},
    "fleeting": {"auto_delete": True},
    "mirrored": {},
    "mirrored.fleeting": {"auto_delete": True},
    "quorum": {"arguments": {"x-queue-type": "quorum"}},
    "stream": {"arguments": {"x-queue-type": "stream"}},
    "dying": {"arguments": {"x-message-ttl": 5, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "quorum"}},
    "single": {"arguments": {"x-queue-type": "quorum", "x-single-active-consumer": True}},
    "changing": {"arguments": {"x-max-priority": 3, "x-max-length": 20}},
    "expiring": {"arguments": {"x-expires": 50}},
}
WITHOUT_GET = ("stream", "single")
CLIENTS = 2 * SIZE


class Client:
    """Its public methods but run() are what it may do with a queue."""

    def __init__(self, number, seed, are_nodes_lost):
        self.are_nodes_lost = are_nodes_lost
        self.node, self.chance = cluster.nodes[number % SIZE], random.Random(f"{seed} {number}")
        self.connection = self.channel = self.doing = None
        self.since = time.monotonic()
        self.wrong = collections.Counter()

    def declare(self, queue):
        self.channel.queue_declare(queue, durable=True, **KINDS[queue])

    def bind(self, queue):
        self.channel.queue_bind(queue, "amq.fanout")

    def publish(self, queue):
        self.channel.basic_publish(self.chance.choice(("", "amq.fanout")), queue, b"m", PERSISTENT)

    def commit(self, queue):
        with self.connection.channel() as channel:
            channel.tx_select()
            channel.basic_publish("amq.fanout", queue, b"m", PERSISTENT)
            if queue not in WITHOUT_GET and (method := channel.basic_get(queue)[0]):
                channel.basic_ack(method.delivery_tag)
            channel.tx_commit()

    def get(self, queue):
        if queue not in WITHOUT_GET and (method := self.channel.basic_get(queue)[0]):
            self.channel.basic_nack(method.delivery_tag, requeue=self.chance.random() < 0.5)

    def consume(self, queue):
        auto_ack = queue != "stream" and self.chance.random() < 0.3

        def take(channel, method, *_):
            if not auto_ack and self.chance.random() < 0.9:
                channel.basic_ack(method.delivery_tag)

        self.channel.basic_consume(queue, take, auto_ack,
                                   arguments={"x-cancel-on-ha-failover": self.chance.random() < 0.3})
        self.connection.process_data_events()

    def cancel(self, _):
        for tag in self.channel.consumer_tags:
            self.channel.basic_cancel(tag)

    def purge(self, queue):
        if queue != "stream":
            self.channel.queue_purge(queue)

    def delete(self, queue):
        self.channel.queue_delete(queue)

    def leave(self, _):
        self.chance.choice((self.channel, self.connection)).close()

    def _is_caused(self, action, error):
        """By another client, or by the end of a node."""
        if isinstance(error, pika.exceptions.ChannelClosedByBroker):
            if "partial tx completion" in error.reply_text:    # A bound plain queue is away with its node.
                return self.are_nodes_lost
            return error.reply_code == 404 and (self.are_nodes_lost or action not in (self.declare, self.delete))
        return self.are_nodes_lost

    def _open(self):
        if not self.connection or not self.connection.is_open:
            self.connection = pika.BlockingConnection(pika.ConnectionParameters(self.node.host, self.node.port))
        if not self.channel or not self.channel.is_open:
            self.channel = self.connection.channel()
            self.channel.confirm_delivery()
            self.channel.basic_qos(prefetch_count=10)

    def run(self, steps, ended):
        actions = {self.declare: 6, self.bind: 2, self.publish: 6, self.commit: 1, self.get: 2, self.consume: 3,
                   self.cancel: 2, self.purge: 1, self.delete: 1.5, self.leave: 1}
        for action in self.chance.choices(list(actions), list(actions.values()), k=steps):
            if ended.is_set():
                break
            queue = self.chance.choice(list(KINDS))
            self.doing, self.since = f"{action.__name__} {queue}", time.monotonic()
            try:
                self._open()
                action(queue)
            except pika.exceptions.AMQPError as error:
                if not self._is_caused(action, error):
                    self.wrong[f"{self.doing}: {error!r}"] += 1
                if not self.connection or not self.connection.is_open:
                    time.sleep(0.1)    # its node is away
        with contextlib.suppress(pika.exceptions.AMQPError):
            if self.connection:
                self.connection.close()
        self.doing = None


def operate(chance, ended, kills):
    """Commands may be refused: their queue is gone, or is as they would have it."""
    killed = 0
    while not ended.wait(0.05):
        node = cluster.name_of(chance.randrange(SIZE))
        queue = chance.choice(("quorum", "stream", "single", "mirrored"))
        commands = [("set_policy", "changing", "^changing$", '{"ha-mode": "all"}'), ("clear_policy", "changing"),
                    ("transfer_leadership", queue, node), ("list_queues",), ("list_consumers",), ("rebalance", "all")]
        if not kills:    # two members are no majority without one
            commands += [("add_member", queue, node), ("delete_member", queue, node)]
        with contextlib.suppress(subprocess.CalledProcessError):
            coneyctl(*chance.choice(commands), number=chance.randrange(SIZE))
        if kills and (not killed or chance.random() < 0.1):
            killed += 1
            with without(chance.randrange(SIZE)):
                ended.wait(chance.random())
    expect(killed > 0, kills)


def crowd(seed, steps, kills):
    coneyctl("set_policy", "mirrored", "^mirrored", '{"ha-mode": "all"}')
    clients = [Client(number, seed, kills) for number in range(CLIENTS)]
    ended = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(CLIENTS + 1) as pool, contextlib.ExitStack() as stack:
        stack.callback(ended.set)
        operator = pool.submit(operate, random.Random(seed), ended, kills)
        running = [pool.submit(client.run, steps, ended) for client in clients]
        while concurrent.futures.wait(running, 0.5).not_done:
            if stuck := [each.doing for each in clients if each.doing and time.monotonic() > each.since + PATIENCE]:
                ended.set()
                concurrent.futures.wait([operator])
                for number in range(SIZE):    # so that the clients end
                    cluster.kill_node(number)
                raise AssertionError(f"no answer to {stuck}")
    expect([each.exception() for each in (*running, operator)], [None] * (CLIENTS + 1))
    expect(dict(sum((client.wrong for client in clients), collections.Counter())), {})


def is_usable():
    """Nobody holds anything any more, and each queue works through all nodes."""
    def used():
        rows = coneyctl("list_queues", "name", "consumers", "messages_unacknowledged", "--formatter", "json")
        return [row for row in json.loads(rows) if row["consumers"] or row["messages_unacknowledged"]]

    with contextlib.suppress(AssertionError):
        until("queues without clients", lambda: not used())
    expect(used(), [])
    with channel_at(0) as one, channel_at(1) as two, channel_at(2) as three:
        two.confirm_delivery()
        three.basic_qos(prefetch_count=100)
        for queue, kind in KINDS.items():
            if queue in ("dying", "expiring"):
                continue
            one.queue_declare(queue, durable=True, **kind)
            came = set()

            def take(channel, method, _, body, came=came):
                came.add(body)
                channel.basic_ack(method.delivery_tag)

            three.basic_consume(queue, take)
            two.basic_publish("", queue, b"last", PERSISTENT, mandatory=True)
            until(f"the last message of {queue}", lambda came=came: three.connection.sleep(0.01) or b"last" in came)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=SEED, help="CONEY_SEED or 1 without it")
    parser.add_argument("--steps", type=int, default=500, help="of each client (500)")
    chosen = parser.parse_args()
    for kills, meanwhile in ((True, "nodes are killed"), (False, "queues get other members")):
        check(f"clients that make, use and delete the same queues are all answered while {meanwhile}")(
            lambda kills=kills: crowd(chosen.seed, chosen.steps, kills))
        check(f"these queues are at rest and work after {meanwhile}")(is_usable)
    return run(run_all)


if __name__ == "__main__":
    sys.exit(main())
