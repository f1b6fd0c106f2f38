#!/usr/bin/env python3
"""Measures which lines of the cluster's code the simulator alone reaches. It needs the build "coverage"."""

import argparse
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = ROOT / "build/coverage"
FOLDERS = ["cluster", "replication", "queue", "shard", "topology"]
WANTED_PERCENT = 90
LLVM = os.environ.get("LLVM_SUFFIX", "")  # `./dev simulate coverage` gives the version of the compiler, such as -19.


def simulate(first: int, seeds: int) -> Path:
    """Returns the profile of all runs together."""
    runs, profile = BUILD / "runs", BUILD / "sim.profdata"
    shutil.rmtree(runs, ignore_errors=True)
    command = [str(BUILD / "bin/coney-sim"), "cluster", f"--from={first}", f"--seeds={seeds}"]
    # A seed that fails is reported, and does not end the measurement.
    command += ["--no-shrink", f"--failures={seeds}"]
    subprocess.run(command, env=os.environ | {"LLVM_PROFILE_FILE": str(runs / "%m.profraw")}, check=False)
    subprocess.run([f"llvm-profdata{LLVM}", "merge", "-sparse", "-o", profile, *runs.iterdir()], check=True)
    return profile


def llvm_cov(profile: Path, *arguments: str) -> str:
    folders = [str(ROOT / "broker" / folder) for folder in FOLDERS]
    command = [f"llvm-cov{LLVM}", *arguments, f"-instr-profile={profile}", str(BUILD / "bin/coney-sim"), *folders]
    return subprocess.check_output(command, text=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--from", dest="first", type=int, default=1, help="the first seed")
    parser.add_argument("--seeds", type=int, default=300)
    arguments = parser.parse_args()
    profile = simulate(arguments.first, arguments.seeds)
    (BUILD / "lines.txt").write_text(llvm_cov(profile, "show", "-show-instantiations=false"))
    files = json.loads(llvm_cov(profile, "export", "-summary-only"))["data"][0]["files"]
    percentages = []
    for folder in FOLDERS:
        path = ROOT / "broker" / folder
        lines = [each["summary"]["lines"] for each in files if Path(each["filename"]).is_relative_to(path)]
        covered, count = (sum(each[key] for each in lines) for key in ("covered", "count"))
        percentages.append(100 * covered / count)
        print(f"broker/{folder:<12} {covered:>5} of {count:>5} lines  {percentages[-1]:.1f} %")
    print(f"{(BUILD / 'lines.txt').relative_to(ROOT)} shows how often each line has run")
    return 0 if min(percentages) >= WANTED_PERCENT else 1


if __name__ == "__main__":
    sys.exit(main())
