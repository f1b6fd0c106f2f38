"""Measures what the stored history and the audit log cost, and how fast a month loads. `./dev bench history`."""

import argparse
import json
import os
import pathlib
import statistics
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))

from conformance.broker import ROOT, Broker

BIN = ROOT / "build/release/bin"
OFF = ("management.history.max_size = 0", "management.audit.max_size = 0")


def recording_seconds(node: Broker) -> float:
    """The CPU time of the threads that sample and store."""
    threads = pathlib.Path(f"/proc/{node.pid}/task").iterdir()
    return sum(int((thread / "schedstat").read_text().split()[0]) / 1e9 for thread in threads
               if (thread / "comm").read_text().strip() in ("management", "history", "audit log"))


def publish(settings: tuple[str, ...], queues: int) -> tuple[float, float]:
    """Returns the messages per second, and the share of a core that those threads take."""
    with Broker(settings=settings) as node:
        began, used = time.monotonic(), recording_seconds(node)
        output = subprocess.check_output([BIN / "coney-bench", "--uri", node.uri, "--json", "-",
                                          "throughput", "--time=10", "--persistent", "--durable", "--confirms=100",
                                          f"--queues={queues}", f"--publishers={queues}", f"--consumers={queues}"])
        return json.loads(output)["delivered_per_second"], (recording_seconds(node) - used) / (time.monotonic() - began)


def compare(rounds: int, queues: int) -> None:
    runs = [(publish((), queues), publish(OFF, queues)) for _ in range(rounds)]
    for name, results in zip(("recording", "switched off"), zip(*runs, strict=True), strict=True):
        rates, shares = zip(*results, strict=True)
        print(f"{name:13} {statistics.median(rates):10,.0f} messages a second, from {min(rates):,.0f} to "
              f"{max(rates):,.0f}; {statistics.median(shares):.2%} of a core for management, history and audit log")


def load_month(queues: int) -> None:
    node = Broker()
    file = node.directory / "data/history.sqlite"
    file.parent.mkdir()
    subprocess.run([BIN / "history-fill", file, str(queues)], check=True)
    print(f"A month of {queues:,} queues takes {file.stat().st_size / 1e6:.0f} MB")
    with node, file.open("rb") as opened:
        os.fsync(opened.fileno())
        for queue in ("q0", "q1", "q5"):
            os.posix_fadvise(opened.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            for cache in ("from the disk", "cached"):
                began = time.monotonic()
                points = node.api("GET", f"/coney/history/queues/%2F/{queue}?age={30 * 86400}")[1]["points"]
                took = time.monotonic() - began
                days = sum(point[1] - point[0] for point in points) / 86_400_000
                print(f"{queue}, {cache}: {len(points)} points of {days:.1f} days in {1000 * took:.0f} ms")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5, help="of publishing; 0 leaves that out")
    parser.add_argument("--busy-queues", type=int, default=100)
    parser.add_argument("--stored-queues", type=int, default=10_000, help="0 leaves the month out")
    arguments = parser.parse_args()
    if arguments.rounds > 0:
        compare(arguments.rounds, arguments.busy_queues)
    if arguments.stored_queues > 0:
        load_month(arguments.stored_queues)


if __name__ == "__main__":
    main()
