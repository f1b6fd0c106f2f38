"""What consumers get from publishers that never wait, beside what they get from ones that stop at a backlog.

  ./dev bench flow [--runs N] [--time S] [--json FILE]
"""

import argparse
import json
import pathlib
import statistics

from brokers import Coney
from scenarios import KIB, MANUAL, NEVER_WAITS, TEN
from storage_broker import BIN, CONEY, MB, Figures, bench

PACED = ["--max-backlog", "10000"]
LOADS = {"one queue, 16 B": [], "one queue, 1 KiB": KIB, "ten queues, 16 B": TEN, "ten queues, 1 KiB": TEN + KIB}


def measure(options, figures, broker, load):
    """In pairs, one run right after the other: a shared machine changes its pace within seconds."""
    words = ["throughput", "--identical", "--warm-up", "0.75", "--time", str(options.time), *MANUAL, *LOADS[load]]
    pairs = [[bench(options, broker, *words, *how) for how in (NEVER_WAITS, PACED)] for _ in range(options.runs)]
    shares = [free["delivered_per_second"] / paced["delivered_per_second"] for free, paced in pairs]
    figures.add(f"{load}: delivered", statistics.median(free["delivered_per_second"] for free, _ in pairs), "/s")
    figures.above(f"{load}: of what paced publishers give", 100 * statistics.median(shares), "%", 80)
    figures.add(f"{load}: most memory", max(free["broker_rss_bytes"] for free, _ in pairs) / MB, "MB")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--runs", type=int, default=7, help="medians of so many pairs (7)")
    parser.add_argument("--time", type=float, default=1.5, help="seconds of one run (1.5)")
    parser.add_argument("--json", type=pathlib.Path, help="write the figures to this file")
    parser.set_defaults(bench=BIN / "coney-bench")
    options, figures = parser.parse_args(), Figures()
    broker = Coney(CONEY)
    try:
        for load in LOADS:
            measure(options, figures, broker, load)
    finally:
        broker.stop()
    if options.json:
        options.json.write_text(json.dumps(figures.all, indent=1) + "\n")


if __name__ == "__main__":
    main()
