"""A publisher's latency with and without searches through a backlog."""

import argparse
import concurrent.futures
import contextlib
import json
import os
import pathlib
import threading
import time

from managed_broker import Client, ManagedBroker
from storage_broker import BIN, CONEY, Figures, bench


def search_until(ended: threading.Event, broker: ManagedBroker) -> float:
    """Searches for a text that no message has, again and again. Returns the messages scanned per second."""
    scanned, cursor, began = 0, "", time.monotonic()
    with contextlib.closing(Client(broker.http_port)) as client:
        while not ended.is_set():
            page = json.loads(client.get(f"/api/coney/search/%2F?text=needle&from={cursor}"))
            scanned += page["scanned"]
            cursor = page["next"] or ""
    return scanned / (time.monotonic() - began)


def measure(options: argparse.Namespace, broker: ManagedBroker, searches: int) -> None:
    ended = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(searches + 1) as pool:
        rates = [pool.submit(search_until, ended, broker) for _ in range(searches)]
        try:
            result = bench(options, broker, "latency", "--rate", "1000", "--persistent", "--durable",
                           "--confirms", "1000", "--size", "100", "--time", str(options.seconds))
        finally:
            ended.set()
    print(f"searches at once: {searches}")
    figures = Figures()
    for name in ("confirm_p50", "confirm_p99", "confirm_max", "delivery_p50", "delivery_p99"):
        figures.add(name.replace("_", " "), result[f"{name}_us"], "us")
    figures.add("messages scanned", sum(rate.result() for rate in rates), "/s")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--messages", type=int, default=500_000, help="in the backlog, of 1,000 bytes each")
    parser.add_argument("--seconds", type=float, default=10, help="of each measurement")
    parser.add_argument("--coney", type=pathlib.Path, default=CONEY)
    parser.add_argument("--bench", type=pathlib.Path, default=BIN / "coney-bench")
    options = parser.parse_args()
    broker = ManagedBroker(options.coney)
    try:
        bench(options, broker, "throughput", "--identical", "--queue", "backlog", "--consumers", "0", "--persistent",
              "--confirms", "1000", "--max-backlog", "0", "--size", "1000", "--messages", str(options.messages))
        os.sync()
        for searches in (0, 1, 8, 0):  # The second run without a search shows the noise.
            measure(options, broker, searches)
    finally:
        broker.stop()


if __name__ == "__main__":
    main()
