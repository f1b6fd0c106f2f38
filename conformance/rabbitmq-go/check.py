"""Runs the tests of RabbitMQ's Go client for AMQP 1.0, from its Go module; prints TAP."""

import os
import pathlib
import re
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance import ginkgo
from conformance.ginkgo import name_of

CACHE = pathlib.Path(os.environ["CONFORMANCE_CACHE"])
# These seven tests dial other hosts or ports.
LEFT_OUT = ("one correct uri|wrong Port|wrong Host|all the wrong uris|Environment with strategy|"
            "TLS connection should fail with error")
WITH_TOKENS = "OAuth2 Tests"


def run(*options):
    return ginkgo.run(CACHE / "tests", CACHE / "sources" / "pkg" / "rabbitmqamqp", "-ginkgo.timeout", "8m", *options)


def run_alone(spec):
    """A token of these tests expires with the second in which it is made, so the test starts with a second."""
    time.sleep(1 - time.time() % 1)
    reports = run("-ginkgo.focus", re.escape(spec["LeafNodeText"]) + "$")
    return next(each for each in reports if name_of(each) == name_of(spec))


specs = [spec for spec in run("-ginkgo.skip", f"{LEFT_OUT}|{WITH_TOKENS}") if not re.search(LEFT_OUT, name_of(spec))]
ginkgo.print_tap([run_alone(spec) if WITH_TOKENS in name_of(spec) else spec for spec in specs])
