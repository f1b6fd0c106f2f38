"""Logins by HTTP, OAuth 2 and LDAP. The arguments name modules of this folder; prints TAP."""

import importlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance import checks
from conformance.logins import stage

for name in sys.argv[1:]:
    importlib.import_module(f"conformance.logins.{name}")
with stage.SHARED:
    sys.exit(checks.run_all())
