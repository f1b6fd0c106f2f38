"""What RabbitMQ has from plugins. The arguments name modules of this folder; prints TAP."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.modules import run_modules

sys.exit(run_modules("plugins", sys.argv[1:]))
