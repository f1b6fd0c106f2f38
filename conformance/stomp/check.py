"""STOMP over raw sockets, against brokers that this program starts; prints TAP."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.modules import parser_of_modules, run_modules

# These share one broker and wait for no timer.
QUICK = ["connecting", "destinations", "acknowledging", "receipts", "bad_input"]
SLOW = ["settings", "logins", "pressure", "in_cluster"]

chosen = parser_of_modules(__doc__).parse_args()
sys.exit(run_modules("stomp", chosen.modules or QUICK * chosen.quick + SLOW * chosen.slow))
