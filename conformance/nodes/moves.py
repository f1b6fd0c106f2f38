"""A single node is killed again and again while the HTTP API moves messages from one queue to another."""

import contextlib
import http.client
import itertools
import pathlib
import random
import sys
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import SLOWDOWN, Broker
from conformance.checks import SEED, check, expect, run_all
from conformance.replay import management
from conformance.targets import Target
from conformance.waiting import until
from conformance.wire.client import Client

MESSAGES, KILLS = 30_000, 6
BATCH = 512  # A move takes at most so many messages at once (BrowseCall::kMost).


def move(broker):
    request = {"method": "POST", "path": "/api/coney/queues/%2F/source/move", "body": {"destination_queue": "target"}}
    expect(management.request(broker, request), [{"status": 200}])


def fill(broker):
    with Client(Target(broker.uri)) as client:
        for queue in ("source", "target"):
            client.call("queue.declare", queue=queue, durable=True)
        client.call("confirm.select")
        for number in range(MESSAGES):
            client.publish("source", b"%300d" % number, delivery_mode=2)
        client.confirmed(MESSAGES)


def kill_during_move(broker, seconds):
    killer = threading.Timer(seconds, broker.crash)
    killer.start()
    try:
        with contextlib.suppress(OSError, http.client.HTTPException):
            move(broker)
    finally:
        killer.join()
    broker.restart()


def move_rest_and_read(broker):
    """Returns the numbers of the messages in the target queue."""
    with Client(Target(broker.uri)) as client:
        until("an empty source", lambda: move(broker) or client.count("source") == 0)
        count = client.count("target")
        client.consume("target", no_ack=True)
        return [int(message.body) for message in client.deliveries(count)]


@check("a move loses nothing when the node is killed, and each kill repeats one batch at most")
def killed_moves():
    broker, chance = Broker().start(), random.Random(SEED)
    try:
        fill(broker)
        for _ in range(KILLS):
            kill_during_move(broker, chance.uniform(0.002, 0.04) * SLOWDOWN)
        numbers = move_rest_and_read(broker)
        expect(len(set(range(MESSAGES)) - set(numbers)), 0)
        assert len(numbers) <= MESSAGES + KILLS * BATCH, f"{len(numbers) - MESSAGES} messages came twice"
        breaks = sum(later <= earlier for earlier, later in itertools.pairwise(numbers))
        assert breaks <= KILLS, f"the order was broken {breaks} times"
        expect(broker.stop(), [])
    finally:
        broker.kill()


if __name__ == "__main__":
    sys.exit(run_all())
