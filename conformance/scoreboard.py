"""What has come of all checks, by broker and row, held against the failures that are expected."""

import collections
import dataclasses
import fnmatch
import pathlib
import tomllib
import traceback

from .cluster import Cluster
from .tap import Check
from .targets import NotHere

EXPECTED = pathlib.Path(__file__).with_name("expected_failures.toml")
_WORDS = {"passed": "ok    ", "failed": "FAILED", "skipped": "skip  ", "cannot": "cannot", "expected": "known "}


def attempt(name, function):
    """The Check of a function that fails by an exception."""
    try:
        function()
    except NotHere as lack:
        return Check(name, "skipped", str(lack))
    except Exception as error:
        place = traceback.extract_tb(error.__traceback__)[-1]
        return Check(name, "failed", str(error)[:3000] or f"not so: {place.line}")
    return Check(name, "passed")


class Scoreboard:
    def __init__(self, expected=None):
        self.expected = tomllib.loads(EXPECTED.read_text())["failure"] if expected is None else expected
        self.brokers = collections.defaultdict(lambda: collections.defaultdict(list))  # title, row: Checks
        self.versions = {}  # of the rows that are clients: language, version
        self.counts = collections.Counter()

    def judged(self, kind, row, check, in_cluster=False):
        """An expected failure that passes is a failure: its reason would be told on for ever."""
        def is_among(patterns: list[str]) -> bool:
            return any(fnmatch.fnmatchcase(f"{row}: {check.name}", pattern) for pattern in patterns)

        for entry in self.expected:
            if entry.get("only_in_cluster") and not in_cluster:
                continue
            if kind in entry["brokers"] and is_among(entry["checks"]) and not is_among(entry.get("except", [])):
                if check.outcome == "failed":
                    return dataclasses.replace(check, outcome="expected", reason=entry["reason"])
                if check.outcome == "passed":
                    return dataclasses.replace(check, outcome="failed",
                                               reason=f"passes: take it out of {EXPECTED.name}")
        return check

    def add(self, target, row, check, shown=True):
        """`target` None: the check has brokers of its own, and no place in a table."""
        if target:
            check = self.judged(target.kind, row, check, isinstance(target.own, Cluster))
            self.brokers[target.title][row].append(check)
        self.counts[check.outcome] += 1
        if shown:
            print(f"{_WORDS[check.outcome]} {row}: {check.name}", flush=True)
            print("".join(f"         {line}\n" for line in check.reason.splitlines()), end="", flush=True)

    def summary(self):
        counts = self.counts
        return (f"{counts['passed']} passed, {counts['failed']} failed, {counts['expected']} differ for a known "
                f"reason, {counts['skipped'] + counts['cannot']} skipped")
