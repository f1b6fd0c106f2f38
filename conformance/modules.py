"""The main program of a suite whose checks are spread over the modules of its folder."""

import argparse
import contextlib
import importlib
from collections.abc import Iterable

from . import checks

# Holds the brokers, servers and folders that several checks share, until the last check has ended.
SHARED = contextlib.ExitStack()


def parser_of_modules(description: str | None) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("modules", nargs="*", metavar="MODULE", help="modules of this folder")
    parser.add_argument("--quick", action="store_true", help="the modules that are part of the gate")
    parser.add_argument("--slow", action="store_true", help="the other modules")
    return parser


def run_modules(folder: str, names: Iterable[str]) -> int:
    """Runs the checks of these modules, and then ends what they share. Returns the exit code."""
    for name in names:
        importlib.import_module(f"conformance.{folder}.{name}")
    checks.check("the shared broker stops at SIGTERM, its log without alarm")(SHARED.close)
    with SHARED:
        return checks.run_all()
