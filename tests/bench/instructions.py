"""Counts the instructions that a message costs in the loads A to G, beside an earlier commit.

  ./dev bench instructions COMMIT [--messages N]

Callgrind counts all threads in user space, once the broker has started. Each load runs twice, with N and with three
times N messages, and the difference leaves out the connections and declarations.
"""

import argparse
import json
import re
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path

from brokers import ROOT, Cluster, Coney, bench_words
from scenarios import SCENARIOS, Scenario

from conformance import broker
from conformance.waiting import until

BIN = ROOT / "build/release/bin"
LOADS = [each for each in SCENARIOS if re.match(r"[A-G]\.", each.name) and not each.tls]


def start(binary: Path, load: Scenario, within: list[str]) -> Coney | Cluster:
    if load.nodes == 1:
        return Coney(binary, "shards = 1", within)
    cluster = Cluster(settings=["shards = 1"])
    for node in cluster.nodes:
        node.program, node.within = binary, within
    cluster.start(120)
    return cluster


def control(nodes: Sequence[broker.Server], option: str) -> None:
    subprocess.run(["callgrind_control", option, *(str(node.pid) for node in nodes)], check=True, capture_output=True)


def bench_command(load: Scenario, nodes: Sequence[broker.Server], messages: int) -> list[str]:
    return [str(BIN / "coney-bench"), "--timeout=120", *bench_words(load, nodes), "--max-backlog=2000",
            f"--messages={messages}"]


def run(load: Scenario, nodes: Sequence[broker.Server], messages: int, profiles: Path) -> tuple[int, float]:
    """Returns the instructions and the messages. A message that is left in its queue counts half."""
    control(nodes, "--zero")
    report = subprocess.check_output(bench_command(load, nodes, messages))
    control(nodes, "--dump")
    dumps = list(profiles.glob("*.*"))
    assert len(dumps) == len(nodes), dumps
    instructions = 0
    for dump in dumps:
        instructions += int(re.findall(r"^totals: (\d+)", dump.read_text(), re.MULTILINE)[0])
        dump.unlink()
    return instructions, messages + json.loads(report)["backlog"] / 2


def per_message(binary: Path, load: Scenario, messages: int) -> float:
    with tempfile.TemporaryDirectory() as directory:
        running = start(binary, load, ["valgrind", "--tool=callgrind", "--fair-sched=yes", "--instr-atstart=no",
                                      f"--callgrind-out-file={directory}/%p"])
        nodes: Sequence[broker.Server] = running.nodes if isinstance(running, Cluster) else [running]
        try:
            control(nodes, "--instr=on")
            # Callgrind translates all code again, which takes longer than the nodes wait for each other.
            warm_up = bench_command(load, nodes, 500)
            until("the warm-up", lambda: subprocess.run(warm_up, check=False, capture_output=True).returncode == 0,
                  patience=240)
            (short, few), (long, many) = (run(load, nodes, each, Path(directory)) for each in (messages, 3 * messages))
        finally:
            running.kill()
    return (long - short) / (many - few)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("earlier", type=Path, help="the broker to compare with")
    parser.add_argument("--messages", type=int, default=100_000)
    parser.add_argument("--only", default="ABCDEFG", help="the letters of the loads")
    options = parser.parse_args()
    print("| load | earlier | now | change |\n|---|--:|--:|--:|")
    for load in LOADS:
        if load.name[0] not in options.only:
            continue
        earlier, now = (per_message(binary, load, options.messages) for binary in (options.earlier, BIN / "coney"))
        print(f"| {load.name} | {earlier:.0f} | {now:.0f} | {100 * (now / earlier - 1):+.1f} % |", flush=True)


if __name__ == "__main__":
    main()
