#!/usr/bin/env python3
"""Measures how soon the simulators find each fault of faults.toml.

It builds coney-sim and the storage model once, from a copy of the sources in which an environment
variable switches faults on. Each seed first runs with all faults that are still sought, which saves
most of the time. A fault counts as found when the seed fails with that fault alone, and passes
without it. So the times are upper bounds; name a single fault to get its exact time.
"""

import argparse
import json
import os
import re
import resource
import shlex
import subprocess
import sys
import tempfile
import tomllib
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
COPY = ROOT / "build/known-faults"
WANTED_SHARE = 0.9
MAINS = ("tests/sim/main.cc", "tests/property/broker/queue/storage/simulated_main.cc")

DECLARATION = "bool has_known_fault(const char* name);\n"
DEFINITION = """
#include <cstdlib>
#include <cstring>
static const char* const known_faults = std::getenv("CONEY_KNOWN_FAULTS");
bool has_known_fault(const char* name) { return known_faults && std::strstr(known_faults, name); }
"""


@dataclass
class Fault:
    name: str
    fix: str
    edits: list[list[str]]
    counts: bool = True
    shortage: bool = False
    storage: bool = False
    streams: bool = False
    mixed: bool = False


@dataclass
class Run:
    seconds: float
    failure: str  # empty if the run has passed


def read_faults() -> list[Fault]:
    table = tomllib.loads(Path(__file__).with_name("faults.toml").read_text())
    return [Fault(name, **entry) for name, entry in table.items()]


def project_files() -> list[str]:
    listed = subprocess.check_output(["git", "ls-files", "-z", "-co", "--exclude-standard"], cwd=ROOT, text=True)
    return [name for name in listed.split("\0") if (ROOT / name).is_file()]


def edit_sources(faults: list[Fault]) -> dict[str, str]:
    """Returns the new text of each file that has a fault."""
    names = [name for name in project_files() if re.fullmatch(r"(broker|persistence|mgmt-ui)/.*(?<!_test)\.cc", name)]
    sources = {name: (ROOT / name).read_text() for name in names}
    edited: set[str] = set()
    for fault in faults:
        for old, new in fault.edits:
            pattern = re.compile(r"\s*".join(map(re.escape, old.split())))
            found = [(name, match) for name, text in sources.items() for match in pattern.finditer(text)]
            if len(found) != 1:
                sys.exit(f"{fault.name}: the sources have {len(found)} places with: {old}")
            name, match = found[0]
            switched = new.replace("FAULT", f'::has_known_fault("<{fault.name}>")')
            sources[name] = sources[name][: match.start()] + switched + sources[name][match.end() :]
            edited.add(name)
    mains = {main: (ROOT / main).read_text() + DEFINITION for main in MAINS}
    return {name: DECLARATION + sources[name] for name in edited} | mains


def compiles(edited: dict[str, str]) -> bool:
    """Checks the syntax of the edited files with the flags of the gate's build, which takes far less than a build."""
    results = []
    with tempfile.TemporaryDirectory() as folder:
        source = Path(folder, "edited.cc")
        for entry in json.loads((ROOT / "build/gate/compile_commands.json").read_text()):
            batch = Path(entry["file"]).read_text()
            names = [name for name in edited if f'"{name}"' in batch or entry["file"] == str(ROOT / name)]
            if not names:
                continue
            source.write_text("".join(f'#line 0 "{name}"\n{edited[name]}' for name in names))
            words = shlex.split(entry["command"])
            command = [*words[: words.index("-o")], "-fsyntax-only", "-w", str(source)]
            results.append(subprocess.call(command, cwd=entry["directory"]))
    return set(results) == {0}


def copy_sources(edited: dict[str, str]) -> None:
    """Leaves unchanged files alone, so that a second build is short."""
    names = set(project_files())
    record = COPY / "copied-files"
    for name in set(record.read_text().split("\0") if record.exists() else []) - names:
        (COPY / name).unlink(missing_ok=True)
    for name in names:
        content = edited[name].encode() if name in edited else (ROOT / name).read_bytes()
        copy = COPY / name
        if not copy.exists() or copy.read_bytes() != content:
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_bytes(content)
            copy.chmod((ROOT / name).stat().st_mode)
    record.write_text("\0".join(names))


def build() -> None:
    subprocess.run(["cmake", "--preset", "gate"], cwd=COPY, check=True, stdout=subprocess.DEVNULL)
    subprocess.run(["cmake", "--build", "build/gate", "--target", "coney-sim", "coney_storage_model_tests"],
                   cwd=COPY, check=True, stdout=sys.stderr)


def run_storage_model(seed: int, environment: dict[str, str]) -> Run:
    command = [str(COPY / "build/gate/bin/coney_storage_model_tests"), "--gtest_filter=StorageModel.Crashes*"]
    before = resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime
    done = subprocess.run(command, env=environment | {"CONEY_SEED": str(seed)}, capture_output=True, text=True,
                          errors="replace", check=False)
    seconds = resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime - before
    reason = re.search(r"^step \d+.*", done.stdout, re.M)
    return Run(seconds, "" if done.returncode == 0 else reason[0] if reason else f"exit code {done.returncode}")


def simulate(seed: int, faults: list[Fault], like: Fault) -> Run:
    """Runs the simulation in which the fault `like` is sought."""
    environment = os.environ | {"CONEY_KNOWN_FAULTS": "".join(f"<{fault.name}>" for fault in faults)}
    if like.storage:
        return run_storage_model(seed, environment)
    command = [str(COPY / "build/gate/bin/coney-sim"), "cluster", "--no-shrink", f"--from={seed}", "--seeds=1"]
    command += ["--shortage=all"] if like.shortage else []
    command += ["--streams"] if like.streams else []
    command += ["--mixed"] if like.mixed else []
    output = subprocess.run(command, env=environment, capture_output=True, text=True, check=False).stdout
    seconds = re.search(r"in ([\d.]+) processor seconds", output)
    if not seconds:
        sys.exit(f"{' '.join(command)} has not ended properly")
    failure = re.match(r"seed \d+: (.*)", output)
    return Run(float(seconds[1]), failure[1] if failure else "")


def culprits(seed: int, faults: list[Fault]) -> list[tuple[Fault, str]]:
    """Returns the faults that make the seed fail by themselves, each with its failure."""
    failure = simulate(seed, faults, faults[0]).failure
    if not failure:
        return []
    if len(faults) == 1:
        return [(faults[0], failure)]
    half = len(faults) // 2
    return culprits(seed, faults[:half]) + culprits(seed, faults[half:])


def search(faults: list[Fault], seed: int, limit: float) -> list[Fault]:
    """Prints a row for each fault that it finds, and returns the others."""
    sought, spent = list(faults), 0.0
    while sought:
        run = simulate(seed, sought, faults[0])
        spent += run.seconds
        if spent > limit:
            break
        if run.failure and simulate(seed, [], faults[0]).failure:
            print(f"seed {seed} also fails without a known fault", file=sys.stderr, flush=True)
        elif run.failure:
            for fault, failure in culprits(seed, sought):
                print(f"| {fault.name} | {fault.fix} | {spent:.0f} s | {seed} | {failure:.110} |", flush=True)
                sought.remove(fault)
        seed += 1
    return sought


def main() -> int:
    faults = read_faults()
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", metavar="FAULT", help="only these faults")
    parser.add_argument("--from", dest="first", type=int, default=1, help="the first seed")
    parser.add_argument("--seconds", type=float, default=300, help="of processor time for each fault")
    parser.add_argument("--shortages", action="store_true", help="only the faults that need a shortage")
    parser.add_argument("--check", action="store_true", help="only check that the edits fit the sources")
    parser.add_argument("--compile", action="store_true", help="only check that they also compile; needs build/gate")
    arguments = parser.parse_args()
    if unknown := set(arguments.names) - {fault.name for fault in faults}:
        parser.error(f"faults.toml has no {', '.join(sorted(unknown))}")
    edited = edit_sources([fault for fault in faults if fault.name in arguments.names] or faults)
    if arguments.check:
        return 0
    if arguments.compile:
        return 0 if compiles(edited) else 1
    copy_sources(edited)
    build()
    chosen = [fault for fault in faults if fault.name in arguments.names or (fault.counts and not arguments.names)]
    chosen = [fault for fault in chosen if fault.shortage or not arguments.shortages]
    print("| fault | fix | found after | seed | failure |\n|---|---|--:|--:|---|", flush=True)
    kinds: dict[tuple[bool, ...], list[Fault]] = {}
    for fault in chosen:
        kinds.setdefault((fault.shortage, fault.storage, fault.streams, fault.mixed), []).append(fault)
    missed = [fault for kind in kinds.values() for fault in search(kind, arguments.first, arguments.seconds)]
    for fault in missed:
        print(f"| {fault.name} | {fault.fix} | missed | | |")
    found = len(chosen) - len(missed)
    print(f"{found} of {len(chosen)} faults were found")
    return 0 if found >= WANTED_SHARE * len(chosen) else 1


if __name__ == "__main__":
    sys.exit(main())
