"""Runs the tests of RabbitMQ's Go client for the stream protocol, from its Go module; prints TAP."""

import os
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance import ginkgo

CACHE = pathlib.Path(os.environ["CONFORMANCE_CACHE"])
# Three tests name other hosts, and the last one skips itself unless the broker is RabbitMQ 4.4.
LEFT_OUT = "Connection No Endpoint|not reachable end-points|parses all parameters|with parameter SetInitialOffset"

specs = [spec for package in ("stream", "ha", "integration_test")
         for spec in ginkgo.run(CACHE / "tests" / f"{package}.test", CACHE / "sources" / "pkg" / package,
                                "-ginkgo.timeout", "20m", "-ginkgo.skip", LEFT_OUT)]
ginkgo.print_tap([spec for spec in specs if not re.search(LEFT_OUT, ginkgo.name_of(spec))])
