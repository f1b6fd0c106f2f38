"""Runs the tests of RabbitMQ's Go client for AMQP 1.0, from its Go module; prints TAP."""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time

CACHE = pathlib.Path(os.environ["CONFORMANCE_CACHE"])
# These seven tests dial other hosts or ports.
LEFT_OUT = ("one correct uri|wrong Port|wrong Host|all the wrong uris|Environment with strategy|"
            "TLS connection should fail with error")
WITH_TOKENS = "OAuth2 Tests"


def run(*options):
    """Returns the reports of all tests, also of those that the options leave out."""
    with tempfile.NamedTemporaryFile(prefix="coney-ginkgo-") as report:
        done = subprocess.run([CACHE / "tests", "-test.run", "^Test", "-ginkgo.seed", "1", "-ginkgo.timeout", "8m",
                               "-ginkgo.no-color", "-ginkgo.json-report", report.name, *options],
                              cwd=CACHE / "sources" / "pkg" / "rabbitmqamqp", check=False, text=True, errors="replace",
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        text = pathlib.Path(report.name).read_text()
    if not text:
        sys.exit(done.stdout)
    return [spec for spec in json.loads(text)[0]["SpecReports"] if spec["LeafNodeType"] == "It"]


def name_of(spec):
    return " ".join(" ".join([*(spec["ContainerHierarchyTexts"] or []), spec["LeafNodeText"]]).split())


def run_alone(spec):
    """A token of these tests expires with the second in which it is made, so the test starts with a second."""
    time.sleep(1 - time.time() % 1)
    reports = run("-ginkgo.focus", re.escape(spec["LeafNodeText"]) + "$")
    return next(each for each in reports if name_of(each) == name_of(spec))


specs = [spec for spec in run("-ginkgo.skip", f"{LEFT_OUT}|{WITH_TOKENS}") if not re.search(LEFT_OUT, name_of(spec))]
specs = [run_alone(spec) if WITH_TOKENS in name_of(spec) else spec for spec in specs]
for spec in specs:
    if failure := spec.get("Failure"):
        print(f"{failure['Location']['FileName']}:{failure['Location']['LineNumber']}", failure["Message"][:400],
              failure.get("ForwardedPanic", ""))
    print(f"{'ok' if spec['State'] == 'passed' else 'not ok'} - {name_of(spec)}")
print(f"1..{len(specs)}")
