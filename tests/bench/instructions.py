"""Counts the instructions that a message costs in the loads A to G, beside an earlier commit.

  ./dev bench instructions COMMIT [--messages N]

Callgrind counts all threads in user space. Each load runs twice, with N and with three times N messages, and the
difference leaves out the start and the end.
"""

import argparse
import re
import subprocess
import tempfile
from pathlib import Path

from brokers import ROOT, Cluster, Coney, bench_words
from scenarios import SCENARIOS, Scenario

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


def count_instructions(binary: Path, load: Scenario, messages: int) -> int:
    with tempfile.TemporaryDirectory() as directory:
        broker = start(binary, load, ["valgrind", "--tool=callgrind", "--fair-sched=yes",
                                      f"--callgrind-out-file={directory}/%p"])
        nodes = broker.nodes if isinstance(broker, Cluster) else [broker]
        try:
            subprocess.run([BIN / "coney-bench", *bench_words(load, nodes), "--max-backlog", "5000",
                            "--messages", str(messages)], check=True, stdout=subprocess.DEVNULL)
        finally:
            broker.stop()
        profiles = [file.read_text() for file in Path(directory).iterdir()]
        return sum(int(re.findall(r"^summary: (\d+)", each, re.MULTILINE)[0]) for each in profiles)


def per_message(binary: Path, load: Scenario, messages: int) -> float:
    few, many = (count_instructions(binary, load, count) for count in (messages, 3 * messages))
    return (many - few) / (2 * messages)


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
