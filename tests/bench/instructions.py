"""Counts the instructions that a message costs a single node, beside an earlier commit.

  ./dev bench instructions COMMIT [--messages N]

Callgrind counts all threads in user space. Each load runs twice, with N and with three times N messages, and the
difference leaves out the start and the end.
"""

import argparse
import re
import subprocess
import tempfile
from pathlib import Path

from brokers import ROOT, Coney

BIN = ROOT / "build/release/bin"
STORED = ["--persistent", "--confirms", "1000"]
LOADS = {
    "identical messages, transient": ["--identical"],
    "application traffic, transient": [],
    "application traffic, persistent with confirms": STORED,
    "application traffic, quorum queue with confirms": [*STORED, "--queue-type", "quorum"],
}


def count_instructions(binary: Path, load: list[str], messages: int) -> int:
    with tempfile.TemporaryDirectory() as directory:
        profile = Path(directory, "profile")
        broker = Coney(binary, "shards = 1", ["valgrind", "--tool=callgrind", f"--callgrind-out-file={profile}"])
        try:
            subprocess.run([BIN / "coney-bench", "--uri", broker.uri, "throughput", *load, "--max-backlog", "5000",
                            "--messages", str(messages)], check=True, stdout=subprocess.DEVNULL)
        finally:
            broker.stop()
        return int(re.findall(r"^summary: (\d+)", profile.read_text(), re.MULTILINE)[0])


def per_message(binary: Path, load: list[str], messages: int) -> float:
    few, many = (count_instructions(binary, load, count) for count in (messages, 3 * messages))
    return (many - few) / (2 * messages)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("earlier", type=Path, help="the broker to compare with")
    parser.add_argument("--messages", type=int, default=100_000)
    options = parser.parse_args()
    print("| load | earlier | now | change |\n|---|--:|--:|--:|")
    for name, load in LOADS.items():
        earlier, now = (per_message(binary, load, options.messages) for binary in (options.earlier, BIN / "coney"))
        print(f"| {name} | {earlier:.0f} | {now:.0f} | {100 * (now / earlier - 1):+.1f} % |", flush=True)


if __name__ == "__main__":
    main()
