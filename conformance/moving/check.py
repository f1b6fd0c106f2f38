"""The move from RabbitMQ, on brokers that this program starts; prints TAP."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.modules import parser_of_modules, run_modules

sys.exit(run_modules("moving", parser_of_modules(__doc__).parse_args().modules or ["arrival", "whole_broker"]))
