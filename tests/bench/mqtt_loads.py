"""Runs MQTT loads against Coney and Debian's Mosquitto in turn, and prints the figures beside their goals.

  ./dev bench mqtt [--only LOAD]... [--broker NAME]... [--time S] [--runs N] [--perf DIRECTORY] [--json FILE]

CONEY_BINARY selects another build of Coney.
"""

import argparse
import json
import pathlib
import resource
import statistics
import subprocess
import sys

from mqtt_brokers import BROKERS
from storage_broker import BIN, BrokerFailed, Figures

Result = dict[str, float]

FAN_IN, FAN_OUT = "--publishers=100", "--subscribers=1000"
LOADS = {"fan-in-0": (FAN_IN, "--qos=0"), "fan-in-1": (FAN_IN, "--qos=1"),
         "fan-out-0": (FAN_OUT, "--qos=0"), "fan-out-1": (FAN_OUT, "--qos=1"),
         "pairs": ("--groups=500", "--qos=1")}
CROWD = "crowd"
RATE, CPU, OWN_CPU = "deliveries_per_second", "broker_cpu_us_per_delivery", "generator_cpu_us_per_delivery"


def run(options: argparse.Namespace, broker: str, load: str, *words: str) -> Result:
    """Runs the generator once against a fresh broker."""
    with BROKERS[broker](options.in_flight) as nodes:
        command = [options.generator, "--json", f"--parallel={options.parallel * len(nodes)}",
                   *(f"--node={node.host}:{node.ports['mqtt']}" for node in nodes),
                   *(f"--pid={node.pid}" for node in nodes), *words]
        if options.perf:
            command = ["perf", "record", "--quiet", "-g", "--output", options.perf / f"{load}.{broker}.data",
                       "--pid", ",".join(str(node.pid) for node in nodes), "--", *command]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode != 0 or not done.stdout:
            raise BrokerFailed(f"{broker}: {done.stderr.strip()}")
    return json.loads(done.stdout)


def throughput(options: argparse.Namespace, figures: Figures, load: str) -> None:
    words = ("throughput", *LOADS[load], f"--window={options.window}", f"--time={options.time}")
    brokers = options.broker or ["coney", "mosquitto"]
    rounds = [{broker: run(options, broker, load, *words) for broker in brokers} for _ in range(options.runs)]

    def median(broker: str, key: str) -> float:
        return statistics.median(results[broker][key] for results in rounds)

    for broker in brokers:
        figures.add(f"{broker}: deliveries", median(broker, RATE), "/s")
        figures.add(f"{broker}: CPU per delivery", median(broker, CPU), "us")
        figures.add(f"{broker}: the generator's CPU per delivery", median(broker, OWN_CPU), "us")
    if "coney" in brokers and "mosquitto" in brokers:
        goal = 4 if FAN_OUT in LOADS[load] else 2
        figures.above("coney : mosquitto, deliveries", median("coney", RATE) / median("mosquitto", RATE), "x", goal)
        figures.below("coney : mosquitto, CPU per delivery", median("coney", CPU) / median("mosquitto", CPU), "x", 0.5)


def crowd(options: argparse.Namespace, figures: Figures) -> None:
    for broker in options.broker or BROKERS:
        result = run(options, broker, CROWD, CROWD, f"--clients={options.clients}", f"--qos={options.crowd_qos}")
        lines = ((f"{options.clients:,} clients connect and subscribe", result["arrival_seconds"], "s", 3),
                 ("CPU per client", result["broker_cpu_us_per_arrival"], "us", None),
                 ("memory per client", result["broker_bytes_per_client"] / 1000, "KB",
                  14 if broker == "cluster" else 6),
                 ("longest wait while they leave", result["longest_wait_ms"], "ms", 100))
        for name, value, unit, goal in lines:
            if goal is None or broker == "mosquitto":
                figures.add(f"{broker}: {name}", value, unit)
            else:
                figures.below(f"{broker}: {name}", value, unit, goal)


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", action="append", choices=[*LOADS, CROWD], help="run this load; repeatable")
    parser.add_argument("--broker", action="append", choices=BROKERS,
                        help="repeatable; cluster is three nodes of Coney, and by default runs only the crowd")
    parser.add_argument("--time", type=float, default=1.5, help="seconds of one run (1.5)")
    parser.add_argument("--runs", type=int, default=3, help="report the medians of so many runs (3)")
    parser.add_argument("--window", type=int, default=10, help="messages that a publisher has under way (10)")
    parser.add_argument("--in-flight", type=int, default=20,
                        help="mqtt.prefetch of Coney and max_inflight_messages of Mosquitto (20)")
    parser.add_argument("--clients", type=int, default=15_000, help="the size of the crowd (15000)")
    parser.add_argument("--crowd-qos", type=int, choices=(0, 1), default=1, help="of the crowd's subscriptions (1)")
    parser.add_argument("--parallel", type=int, default=100, help="clients per node that wait for CONNACK (100)")
    parser.add_argument("--generator", type=pathlib.Path, default=BIN / "coney-mqtt-bench", help="the load generator")
    parser.add_argument("--perf", type=pathlib.Path, metavar="DIRECTORY",
                        help="profile the broker with perf, into LOAD.BROKER.data in this directory")
    parser.add_argument("--json", type=pathlib.Path, help="write the figures to this file")
    return parser.parse_args()


def main() -> int:
    options, figures, failed = arguments(), Figures(), False
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))  # Mosquitto does not raise its own limit.
    if options.perf:
        options.perf.mkdir(parents=True, exist_ok=True)
    print(f"A publisher has at most {options.window} messages under way. Every broker sends a subscriber at most "
          f"{options.in_flight} unacknowledged\nQoS 1 messages (mqtt.prefetch and max_inflight_messages).")
    for load in options.only or [*LOADS, CROWD]:
        print(load, flush=True)
        figures.part = f"{load}: "
        try:
            if load == CROWD:
                crowd(options, figures)
            else:
                throughput(options, figures, load)
        except BrokerFailed as failure:
            print(f"  FAILED: {failure}", flush=True)
            failed = True
    if options.json:
        options.json.write_text(json.dumps(figures.all, indent=1) + "\n")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
