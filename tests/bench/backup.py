"""How long a publisher waits, and how much memory is used, while a large backlog is backed up."""

import argparse
import concurrent.futures
import os
import pathlib
import subprocess
import time
from collections.abc import Callable

import pika
from storage_broker import BIN, CONEY, MB, Figures, StorageBroker, bench

MESSAGE_SIZE = 10_000


def longest_wait(broker: StorageBroker, goes_on: Callable[[], bool]) -> float:
    """Publishes persistent messages one by one, and returns the longest wait for a confirm in milliseconds."""
    longest = 0.0
    with pika.BlockingConnection(pika.URLParameters(broker.uri)) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("busy", durable=True)
        while goes_on():
            began = time.monotonic()
            channel.basic_publish("", "busy", bytes(MESSAGE_SIZE), pika.BasicProperties(delivery_mode=2))
            longest = max(longest, time.monotonic() - began)
    return longest * 1000


def back_up(broker: StorageBroker, coneyctl: pathlib.Path) -> int:
    """Returns the peak memory of coneyctl in bytes."""
    peak = 0
    words = ["--data-dir", str(broker.directory / "data"), "-q", "backup", str(broker.directory / "backup")]
    with subprocess.Popen([coneyctl, *words]) as process:
        while process.poll() is None:
            for line in pathlib.Path(f"/proc/{process.pid}/status").read_text().splitlines():
                if line.startswith("VmHWM:"):
                    peak = int(line.split()[1]) * 1024
            time.sleep(0.1)
    if process.returncode != 0:
        raise SystemExit("the backup has failed")
    return peak


def measure(options: argparse.Namespace, broker: StorageBroker) -> None:
    messages = int(options.gigabytes * 1e9 / MESSAGE_SIZE)
    bench(options, broker, "throughput", "--identical", "--queue", "backlog", "--consumers", "0", "--persistent",
          "--confirms", "1000",
          "--max-backlog", "0", "--size", str(MESSAGE_SIZE), "--messages", str(messages))
    os.sync()
    figures = Figures()
    end = time.monotonic() + 10
    figures.add("longest wait for a confirm before the backup", longest_wait(broker, lambda: time.monotonic() < end),
                "ms")
    memory, began = broker.rss(), time.monotonic()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        backup = pool.submit(back_up, broker, options.coney.with_name("coneyctl"))
        figures.below("longest wait for a confirm during the backup", longest_wait(broker, lambda: not backup.done()),
                      "ms", 100)
    figures.add(f"backup of {options.gigabytes:g} GB", time.monotonic() - began, "s")
    figures.add("peak memory of coneyctl", backup.result() / MB, "MB")
    figures.add("growth of the broker's memory", (broker.rss() - memory) / MB, "MB")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--gigabytes", type=float, default=10, help="of the backlog; the disk needs twice as much")
    parser.add_argument("--coney", type=pathlib.Path, default=CONEY)
    parser.add_argument("--bench", type=pathlib.Path, default=BIN / "coney-bench")
    options = parser.parse_args()
    broker = StorageBroker(options.coney)
    try:
        measure(options, broker)
    finally:
        broker.stop()


if __name__ == "__main__":
    main()
