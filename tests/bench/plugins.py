"""Shovels and delayed messages, beside their goals. Bodies have 100 bytes.

  ./dev bench plugins [--only PART]... [--millions N] [--peer URI MANAGEMENT]
"""

import argparse
import pathlib
import random
import re
import statistics
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))

from storage_broker import MB, Figures

from conformance import targets
from conformance.plugins.stage import Stage, crash
from conformance.wire.client import until

BATCH = 5000


def pour(s, count, key, fields_of_one):
    """Confirmed. One batch is encoded, and sent again and again."""
    with s.other() as client:
        client.call("confirm.select")
        batch = b"".join(client.message(key, b"x" * 100, **fields_of_one()) for _ in range(BATCH))
        for sent in range(BATCH, count + 1, BATCH):
            client.write(batch)
            client.confirmed(sent)


def shovel_rate(near, far, uri, delivery_mode, count):
    with Stage(near) as here, Stage(far) as there:
        source, destination = here.queue(), there.queue()
        pour(here, count, source, lambda: {"delivery_mode": delivery_mode})
        began = time.monotonic()
        here.parameter("shovel", source, src_uri="amqp://", src_queue=source, dest_uri=uri, dest_queue=destination)
        until("all messages", lambda: there.count(destination) >= count, 300)
        return count / (time.monotonic() - began)


def shovels(options, figures, coney):
    """a backlog is moved with the defaults, on-confirm and a prefetch of 1,000; medians of three"""
    with targets.coney() as other:
        for name, far, mode, goal in (("local", None, 1, 500_000), ("over TCP, persistent", other, 2, 200_000)):
            uri = far.uri() if far else "amqp://"
            rates = [shovel_rate(coney, far or coney, uri, mode, 2_000_000) for _ in range(3)]
            figures.above(name, statistics.median(rates), "/s", goal)
            if peer := options.peer and targets.Target(*options.peer):
                figures.add(f"{name}: the peer", shovel_rate(peer, peer, peer.uri() if far else uri, mode, 100_000),
                            "/s")


def most_memory(coney):
    status = pathlib.Path(f"/proc/{coney.own.process.pid}/status").read_text()
    return int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) * 1024 / MB


def lateness(s, exchange):
    """Milliseconds, of 2,000 messages that come due within ten seconds."""
    s.consume(s.bound(exchange, "soon"), no_ack=True)
    for delay in random.choices(range(500, 10_000), k=2000):
        s.publish("soon", b"%f" % (time.time() + delay / 1000), exchange, headers={"x-delay": delay})
    return [-1000 * (float(s.wait("basic.deliver").body) - time.time()) for _ in range(2000)]


def delayed(options, figures, coney):
    """messages wait between an hour and a day"""
    with Stage(coney) as s:
        exchange = s.exchange("x-delayed-message", arguments={"x-delayed-type": "direct"})
        count, began = options.millions * 1_000_000, time.monotonic()
        pour(s, count, "",
             lambda: {"exchange": exchange, "headers": {"x-delay": random.randrange(3600, 86_400) * 1000}})
        figures.add("published and confirmed", count / (time.monotonic() - began), "/s")
        late = lateness(s, exchange)
        figures.add("others beside them are late, median", statistics.median(late), "ms")
        figures.below("and at most", max(late), "ms", 50)
        figures.below(f"most memory with {count:,}", most_memory(coney), "MB", 200)
        began = time.monotonic()
        crash(coney.own)
        until("all", lambda: coney.http("GET", "exchanges", "/", exchange).get("messages_delayed", 0) >= count, 300)
        figures.add("all are counted after kill -9", time.monotonic() - began, "s")
        figures.below("most memory since", most_memory(coney), "MB", 200)


def main():
    parts = {part.__name__: part for part in (shovels, delayed)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", action="append", choices=parts)
    parser.add_argument("--millions", type=int, default=10, help="of delayed messages (10)")
    parser.add_argument("--peer", nargs=2, metavar=("URI", "MANAGEMENT"), help="another broker, beside the shovels")
    options = parser.parse_args()
    for name in options.only or parts:
        print(f"{name}: {parts[name].__doc__}", flush=True)
        with targets.coney() as coney:
            parts[name](options, Figures(), coney)


if __name__ == "__main__":
    main()
