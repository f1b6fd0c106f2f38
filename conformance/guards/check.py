"""What one client of any protocol can cost, against brokers that this program starts; prints TAP."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.modules import parser_of_modules, run_modules

QUICK = ["limits"]
SLOW = ["pressure", "growth"]

chosen = parser_of_modules(__doc__).parse_args()
usual = QUICK * (not chosen.slow) + SLOW * (not chosen.quick)
sys.exit(run_modules("guards", chosen.modules or usual))
