"""The stream protocol over raw sockets, against brokers that this program starts; prints TAP."""

import argparse
import importlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance import checks
from conformance.streams import stage

# These share one broker and wait for no timer.
QUICK = ["opening", "permissions", "bad_input", "reading", "groups"]
SLOW = ["settings", "pressure", "lasting"]

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("modules", nargs="*", metavar="MODULE", help="modules of this folder")
parser.add_argument("--quick", action="store_true", help="the modules that are part of the gate")
parser.add_argument("--slow", action="store_true", help="the other modules")
chosen = parser.parse_args()
for name in chosen.modules or QUICK * chosen.quick + SLOW * chosen.slow:
    importlib.import_module(f"conformance.streams.{name}")
checks.check("the shared broker stops at SIGTERM, its log without alarm")(stage.SHARED.close)
with stage.SHARED:
    sys.exit(checks.run_all())
