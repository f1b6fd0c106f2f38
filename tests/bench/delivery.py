"""What groups and delivery times cost: load B with 10,000 groups, a million groups and ten million waiting messages."""

import argparse
import json
import random
import statistics
import subprocess
import time
from collections.abc import Iterator
from itertools import islice

import pika
from brokers import bench_words
from instructions import BIN, LOADS
from memory import figures, mebibytes

from conformance.broker import Broker
from conformance.waiting import until

WIDTH = 13  # Of a time in milliseconds.


def rate_of_load_b(*more: str) -> float:
    load = next(each for each in LOADS if each.name.startswith("B."))
    with Broker() as node:
        command = [BIN / "coney-bench", *bench_words(load, [node]), "--key-digits", "4", *more]
        return json.loads(subprocess.check_output(command))[load.figure]


def memory_with(arguments: dict[str, str], labels: Iterator[int], count: int) -> float:
    """The bytes that a node takes with so many persistent messages of 100 bytes, each with its header `label`."""
    properties = pika.BasicProperties(delivery_mode=2, headers={"label": "#" * WIDTH})
    frames = (pika.frame.Method(1, pika.spec.Basic.Publish(routing_key="q")), pika.frame.Header(1, 100, properties),
              pika.frame.Body(1, bytes(100)))
    front, back = b"".join(frame.marshal() for frame in frames).split(b"#" * WIDTH)
    with Broker() as node, pika.BlockingConnection(pika.URLParameters(node.uri)) as connection:
        channel = connection.channel()
        channel.queue_declare("q", durable=True, arguments=arguments)
        while batch := b"".join(b"%b%013d%b" % (front, label, back) for label in islice(labels, 2000)):
            connection._impl._output_marshaled_frames([batch])
            channel.queue_declare("q", passive=True)
        until("the messages", lambda: node.get("/queues/%2F/q").get("messages") == count)
        time.sleep(5)
        return mebibytes(node) * 2**20


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3, help="of load B")
    shares = [rate_of_load_b("--queue-argument", "x-group-by=routing-key") / rate_of_load_b()
              for _ in range(parser.parse_args().rounds)]
    figures.above("load B with 10,000 groups, of its rate without", 100 * statistics.median(shares), "%", 50)
    groups, waiting, tomorrow = 1_000_000, 10_000_000, int(time.time() + 86_400) * 1000
    plain, grouped = (memory_with(each, iter(range(groups)), groups) for each in ({}, {"x-group-by": "header:label"}))
    figures.below("each of a million groups", (grouped - plain) / groups, "B", 100)
    times = (tomorrow + random.getrandbits(26) for _ in range(waiting))
    memory = memory_with({"x-delivery-time-header": "label"}, times, waiting)
    empty = memory_with({}, iter(()), 0)
    figures.below(f"ten million waiting messages, beyond a node's {empty / 1e6:.0f} MB", (memory - empty) / 1e6,
                  "MB", 100)


if __name__ == "__main__":
    main()
