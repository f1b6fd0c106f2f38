"""Runs a Go program of Ginkgo tests, and prints their reports as TAP."""

import json
import pathlib
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from typing import Any

Spec = dict[str, Any]


def run(program: pathlib.Path, package: pathlib.Path, *options: str) -> list[Spec]:
    """Returns the reports of all tests, also of those that the options leave out. Exits if there is no report."""
    with tempfile.NamedTemporaryFile(prefix="coney-ginkgo-") as report:
        done = subprocess.run([program, "-test.run", "^Test", "-ginkgo.seed", "1", "-ginkgo.no-color",
                               "-ginkgo.json-report", report.name, *options],
                              cwd=package, check=False, text=True, errors="replace",
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        text = pathlib.Path(report.name).read_text()
    if not text:
        sys.exit(done.stdout)
    return [spec for spec in json.loads(text)[0]["SpecReports"] if spec["LeafNodeType"] == "It"]


def name_of(spec: Spec) -> str:
    return " ".join(" ".join([*(spec["ContainerHierarchyTexts"] or []), spec["LeafNodeText"]]).split())


def print_tap(specs: Sequence[Spec]) -> None:
    for spec in specs:
        if failure := spec.get("Failure"):
            print(f"{failure['Location']['FileName']}:{failure['Location']['LineNumber']}", failure["Message"][:400],
                  failure.get("ForwardedPanic", ""))
        print(f"{'ok' if spec['State'] == 'passed' else 'not ok'} - {name_of(spec)}")
    print(f"1..{len(specs)}")
