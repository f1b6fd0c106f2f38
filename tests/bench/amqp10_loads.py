"""Runs the loads A to C and F against Coney over AMQP 0-9-1 and 1.0, and against RabbitMQ 4 over 1.0, in turn.

  ./dev bench amqp10 [--rabbitmq URI PID...]... [--only LOAD]... [--time S] [--runs N] [--json FILE]

CONEY_BINARY selects another build of Coney.
"""

import argparse
import json
import pathlib
import statistics
import subprocess
import sys
from typing import NamedTuple

from brokers import WholeConey
from scenarios import SCENARIOS, Scenario
from storage_broker import BIN, BrokerFailed, Figures

from conformance.broker import binary

Result = dict[str, float]

LOADS = {each.name[0]: each for each in SCENARIOS if each.name[:2] in ("A.", "B.", "C.", "F.") and not each.tls}
OLD, NEW, PEER = "coney 0-9-1", "coney 1.0", "rabbitmq 1.0"
RATE, CPU = "delivered_per_second", "broker_cpu_us_per_message"
OWN_CPU = ("publisher_cpu_us_per_message", "consumer_cpu_us_per_message")


class Contender(NamedTuple):
    uri: str
    pids: list[int]
    protocol: str


def run(options: argparse.Namespace, load: Scenario, contender: Contender) -> Result:
    command = [options.bench, "--uri", contender.uri, *(f"--pid={pid}" for pid in contender.pids), "--json", "-",
               "throughput", *load.options, "--protocol", contender.protocol, f"--time={options.time}",
               "--warm-up=0.75"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise BrokerFailed(f"{contender.protocol}: {done.stderr.strip()}")
    result: Result = json.loads(done.stdout)
    if not result[RATE] or result.get("refused") or result.get("returned"):
        raise BrokerFailed(f"{contender.protocol}: messages do not arrive: {result}")
    return result


def measure(options: argparse.Namespace, figures: Figures, load: Scenario, coney: WholeConey) -> None:
    own_uri, own_pids = coney.reached_for(load)
    contenders = {OLD: Contender(own_uri, own_pids, "0-9-1"), NEW: Contender(own_uri, own_pids, "1.0")}
    for uri, *pids in options.rabbitmq:
        if len(pids) == load.nodes:
            contenders[PEER] = Contender(uri, [int(pid) for pid in pids], "1.0")
    rounds = [{name: run(options, load, each) for name, each in contenders.items()} for _ in range(options.runs)]

    def median(name: str, *keys: str) -> float:
        return statistics.median(sum(results[name][key] for key in keys) for results in rounds)

    for name in contenders:
        figures.add(f"{name}: deliveries", median(name, RATE), "/s")
        figures.add(f"{name}: CPU per message", median(name, CPU), "us")
        figures.add(f"{name}: the generator's CPU per message", median(name, *OWN_CPU), "us")
    figures.above(f"{NEW} : {OLD}", 100 * median(NEW, RATE) / median(OLD, RATE), "%", 70)
    if PEER in contenders:
        figures.above(f"{NEW} : {PEER}", median(NEW, RATE) / median(PEER, RATE), "x", 10)
    else:
        print(f"  RabbitMQ is left out: no --rabbitmq names {load.nodes} process{'es' * (load.nodes > 1)}.")


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rabbitmq", action="append", nargs="+", default=[], metavar=("URI", "PID"),
                        help="a running RabbitMQ 4, with one process for A to C or three for F; repeatable")
    parser.add_argument("--only", action="append", choices=LOADS, help="run this load; repeatable")
    parser.add_argument("--time", type=float, default=2, help="seconds of one run (2)")
    parser.add_argument("--runs", type=int, default=3, help="report the medians of so many runs (3)")
    parser.add_argument("--bench", type=pathlib.Path, default=BIN / "coney-bench", help="the load generator")
    parser.add_argument("--json", type=pathlib.Path, help="write the figures to this file")
    options = parser.parse_args()
    if not all(len(pids) in (1, 3) and "".join(pids).isdigit() for _, *pids in options.rabbitmq):
        parser.error("--rabbitmq needs a URI, and one or three process ids")
    return options


def main() -> int:
    options, figures, failed = arguments(), Figures(), False
    coney = WholeConey(binary())
    try:
        for letter in options.only or LOADS:
            print(LOADS[letter].name, flush=True)
            figures.part = f"{letter}: "
            try:
                measure(options, figures, LOADS[letter], coney)
            except BrokerFailed as failure:
                print(f"  FAILED: {failure}", flush=True)
                failed = True
    finally:
        coney.stop()
    if options.json:
        options.json.write_text(json.dumps(figures.all, indent=1) + "\n")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
