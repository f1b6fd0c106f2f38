"""Runs loads of AMQP 0-9-1 over another protocol too. Coney over both, and RabbitMQ 4 over the other one, take turns.

  ./dev bench amqp10|stomp [--rabbitmq-root DIR] [--only LOAD]... [--time S] [--runs N] [--json FILE]

CONEY_BINARY selects another build of Coney.
"""

import argparse
import contextlib
import json
import pathlib
import statistics
import subprocess
import sys
from collections.abc import Sequence
from typing import Any, NamedTuple

from brokers import Address, RabbitMQ4, WholeConey, bench_words
from rabbitmq4 import add_root_option
from scenarios import SCENARIOS, Scenario
from storage_broker import BIN, BrokerFailed, Figures

from conformance.broker import binary

Result = dict[str, float]


class Protocol(NamedTuple):
    name: str  # As coney-bench calls it.
    loads: str
    share_goal: int  # Percent of Coney's rate over 0-9-1.
    peer_goal: int   # A multiple of RabbitMQ's rate.


PROTOCOLS = {"amqp10": Protocol("1.0", "ABCF", 70, 10), "stomp": Protocol("stomp", "AB", 60, 1)}
LOADS = {each.name[0]: each for each in SCENARIOS if each.name[1] == "." and not each.tls}
RATE, CPU = "delivered_per_second", "broker_cpu_us_per_message"
OWN_CPU = ("publisher_cpu_us_per_message", "consumer_cpu_us_per_message")


def run(bench: pathlib.Path, load: Scenario, nodes: Sequence[Any], protocol: str, *words: str) -> Result:
    command = [str(bench), *bench_words(load, nodes), f"--protocol={protocol}", *words]
    if protocol == "stomp":
        command.append(f"--stomp-port={nodes[0].ports['stomp']}")
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise BrokerFailed(f"{protocol}: {done.stderr.strip()}")
    result: Result = json.loads(done.stdout)
    if not result[RATE] or result.get("refused") or result.get("returned"):
        raise BrokerFailed(f"{protocol}: messages do not arrive: {result}")
    return result


def measure(options: argparse.Namespace, figures: Figures, load: Scenario, coney: WholeConey,
            rabbitmq: RabbitMQ4 | None) -> None:
    protocol = PROTOCOLS[options.protocol]
    old, new, peer = "coney 0-9-1", f"coney {protocol.name}", f"rabbitmq {protocol.name}"
    contenders = {old: (coney.reached_for(load), "0-9-1"), new: (coney.reached_for(load), protocol.name)}
    running = {len(pids): [Address(uri, int(pid)) for pid in pids] for uri, *pids in options.rabbitmq}
    if nodes := running.get(load.nodes) or (rabbitmq and rabbitmq.reached_for(load)):
        contenders[peer] = (nodes, protocol.name)
    rounds = [{name: run(options.bench, load, *each, f"--time={options.time}", "--warm-up=0.75")
               for name, each in contenders.items()} for _ in range(options.runs)]

    def median(name: str, *keys: str) -> float:
        return statistics.median(sum(results[name][key] for key in keys) for results in rounds)

    for name in contenders:
        figures.add(f"{name}: deliveries", median(name, RATE), "/s")
        figures.add(f"{name}: CPU per message", median(name, CPU), "us")
        figures.add(f"{name}: the generator's CPU per message", median(name, *OWN_CPU), "us")
    figures.above(f"{new} : {old}", 100 * median(new, RATE) / median(old, RATE), "%", protocol.share_goal)
    if peer in contenders:
        figures.above(f"{new} : {peer}", median(new, RATE) / median(peer, RATE), "x", protocol.peer_goal)
    else:
        print("  RabbitMQ is left out; see --rabbitmq-root.")


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("protocol", choices=PROTOCOLS)
    add_root_option(parser.add_argument)
    parser.add_argument("--rabbitmq", action="append", nargs="+", default=[], metavar=("URI", "PID"),
                        help="for amqp10: a running RabbitMQ 4, with one process or three; repeatable")
    parser.add_argument("--only", action="append", metavar="LOAD", help="run the load with this letter; repeatable")
    parser.add_argument("--time", type=float, default=2, help="seconds of one run (2)")
    parser.add_argument("--runs", type=int, default=3, help="report the medians of so many runs (3)")
    parser.add_argument("--bench", type=pathlib.Path, default=BIN / "coney-bench", help="the load generator")
    parser.add_argument("--json", type=pathlib.Path, help="write the figures to this file")
    options = parser.parse_args()
    if not all(len(pids) in (1, 3) and "".join(pids).isdigit() for _, *pids in options.rabbitmq):
        parser.error("--rabbitmq needs a URI, and one or three process ids")
    if options.rabbitmq and options.protocol == "stomp":
        parser.error("stomp starts RabbitMQ itself, from --rabbitmq-root")
    loads = PROTOCOLS[options.protocol].loads
    options.only = options.only or list(loads)
    if not set(options.only) <= set(loads):
        parser.error(f"the loads of {options.protocol} are {', '.join(loads)}")
    if not options.bench.is_file():
        parser.error(f"{options.bench} is not a program; see --bench")
    if options.json and not options.json.parent.is_dir():
        parser.error(f"the directory of {options.json} does not exist")
    if min(options.time, options.runs) <= 0:
        parser.error("--time and --runs have to be positive")
    return options


def main() -> int:
    options, figures, failed = arguments(), Figures(), False
    with contextlib.ExitStack() as stack:
        coney = WholeConey(binary(), listeners=["stomp"])
        stack.callback(coney.stop)
        if rabbitmq := options.rabbitmq_root and RabbitMQ4(options.rabbitmq_root):
            stack.callback(rabbitmq.stop)
        for letter in options.only:
            print(LOADS[letter].name, flush=True)
            figures.part = f"{letter}: "
            try:
                measure(options, figures, LOADS[letter], coney, rabbitmq)
            except BrokerFailed as failure:
                print(f"  FAILED: {failure}", flush=True)
                failed = True
    if options.json:
        options.json.write_text(json.dumps(figures.all, indent=1) + "\n")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
