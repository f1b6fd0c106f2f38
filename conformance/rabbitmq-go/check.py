"""Runs the tests of RabbitMQ's Go client for AMQP 1.0, from its Go module; prints TAP."""

import json
import os
import pathlib
import subprocess
import sys
import tempfile

CACHE = pathlib.Path(os.environ["CONFORMANCE_CACHE"])
# These seven tests dial other hosts or ports.
LEFT_OUT = ("one correct uri|wrong Port|wrong Host|all the wrong uris|Environment with strategy|"
            "TLS connection should fail with error")

with tempfile.NamedTemporaryFile(prefix="coney-ginkgo-") as report:
    done = subprocess.run([CACHE / "tests", "-test.run", "^Test", "-ginkgo.seed", "1", "-ginkgo.skip", LEFT_OUT,
                           "-ginkgo.timeout", "8m", "-ginkgo.no-color", "-ginkgo.json-report", report.name,
                           *sys.argv[1:]],
                          cwd=CACHE / "sources" / "pkg" / "rabbitmqamqp", check=False, text=True, errors="replace",
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    text = pathlib.Path(report.name).read_text()
if not text:
    sys.exit(done.stdout)
specs = [spec for spec in json.loads(text)[0]["SpecReports"]
         if spec["LeafNodeType"] == "It" and spec["State"] not in ("skipped", "pending")]
for spec in specs:
    if failure := spec.get("Failure"):
        print(f"{failure['Location']['FileName']}:{failure['Location']['LineNumber']}", failure["Message"][:1000],
              failure.get("ForwardedPanic", ""))
    name = " ".join([*(spec["ContainerHierarchyTexts"] or []), spec["LeafNodeText"]])
    print(f"{'ok' if spec['State'] == 'passed' else 'not ok'} - {' '.join(name.split())}")
print(f"1..{len(specs)}")
sys.exit(done.returncode)
