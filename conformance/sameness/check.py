"""Replication does not change behaviour: random programs get the same answers from three nodes as from one.

usage: check.py [PROGRAMS]. Plays so many programs with quorum queues, and as many with mirrored queues. Prints TAP.
"""

import dataclasses
import functools
import itertools
import pathlib
import re
import sys
import types
from collections.abc import Iterator
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance import targets
from conformance.checks import SEED, check, expect, run_all
from conformance.programs.program import QUEUES, Author, Step, program
from conformance.programs.search import first_difference, lasting_difference, shortest

ROOT = pathlib.Path(__file__).resolve().parents[2]
NEVER = 900_000  # Milliseconds. The two brokers would not reach a shorter time at the same step.
ARGUMENT, POLICY, BOTH = ("argument",), ("policy",), ("argument", "policy")
CLASSIC, QUORUM, EVERY = ("classic",), ("quorum",), ("classic", "quorum")
# The name of each setting as a policy key, with its queue types, its places and its values.
SETTINGS: dict[str, tuple[tuple[str, ...], tuple[str, ...], tuple[Any, ...]]] = {
    "consumer-disconnected-timeout": (QUORUM, BOTH, (NEVER,)),
    "consumer-timeout": (QUORUM, BOTH, (NEVER,)),
    "dead-letter-strategy": (QUORUM, BOTH, ("at-least-once", "at-most-once")),
    "delayed-retry-max": (QUORUM, BOTH, (NEVER,)),
    "delayed-retry-min": (QUORUM, BOTH, (NEVER,)),
    "delayed-retry-multiplier": (EVERY, BOTH, (2,)),
    "delayed-retry-type": (QUORUM, BOTH, ("all", "failed", "returned")),
    "delivery-limit": (EVERY, BOTH, (0, 1, 2)),
    "delivery-rate": (EVERY, BOTH, ("10000000/s",)),
    "delivery-time-header": (EVERY, BOTH, ("eta",)),
    "expires": (EVERY, BOTH, (NEVER,)),
    "federation-upstream": (EVERY, POLICY, ("none",)),
    "federation-upstream-pattern": (EVERY, POLICY, ("none",)),
    "federation-upstream-set": (EVERY, POLICY, ("all",)),
    "group-by": (EVERY, BOTH, ("routing-key",)),
    "group-max-unacked": (EVERY, BOTH, (2, -1)),
    "ha-promote-on-failure": (CLASSIC, POLICY, ("always", "when-synced")),
    "ha-promote-on-shutdown": (CLASSIC, POLICY, ("always", "when-synced")),
    "ha-sync-batch-size": (CLASSIC, POLICY, (1,)),
    "ha-sync-mode": (CLASSIC, POLICY, ("automatic", "manual")),
    "max-in-memory-bytes": (QUORUM, BOTH, (1,)),
    "max-in-memory-length": (QUORUM, BOTH, (1,)),
    "max-length": (EVERY, BOTH, (0, 1, 3)),
    "max-length-bytes": (EVERY, BOTH, (2, 9)),
    "max-priority": (CLASSIC, ARGUMENT, (1, 5)),
    "member-placement-tag": (EVERY, BOTH, ("zone",)),
    "message-ttl": (EVERY, BOTH, (0, NEVER)),
    "overflow": (EVERY, BOTH, ("drop-head", "reject-publish")),
    "queue-leader-locator": (EVERY, BOTH, ("balanced", "client-local")),
    "queue-master-locator": (CLASSIC, BOTH, ("min-masters",)),
    "queue-mode": (CLASSIC, BOTH, ("lazy",)),
    "queue-version": (CLASSIC, BOTH, (2,)),
    "quorum-initial-group-size": (QUORUM, ARGUMENT, (1, 3)),
    "single-active-consumer": (EVERY, ARGUMENT, (True,)),
    "target-group-size": (QUORUM, POLICY, (3,)),
}
# The programs or this file set these in other ways, or they are not of queues that the programs use.
SET_ELSEWHERE = {"queue-type", "dead-letter-exchange", "dead-letter-routing-key", "ha-mode", "ha-params"}
NOT_OF_THESE_QUEUES = {"alternate-exchange", "initial-cluster-size", "max-age", "stream-filter-size-bytes",
                       "stream-initial-offset", "stream-max-segment-size-bytes"}


class AnyNode:
    """A cluster whose clients connect to each node in turn, so that they use leaders and followers."""

    def __init__(self, cluster: Any) -> None:
        self.cluster = cluster
        self.ports: Iterator[int] = iter(())

    def start_with(self, first: int) -> None:
        self.ports = itertools.islice(itertools.cycle(node.port for node in self.cluster.nodes), first % 3, None)

    @property
    def port(self) -> int:
        return next(self.ports)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.cluster, name)


def some_settings(author: Author, kind: str, place: str) -> dict[str, Any]:
    choices = {name: values for name, (kinds, places, values) in SETTINGS.items() if kind in kinds and place in places}
    chosen: dict[str, Any] = author.some_of(choices, 0.15)
    for name in [name for name in chosen if name.startswith("federation-")][1:]:  # These exclude each other.
        del chosen[name]
    if "group-max-unacked" in chosen:
        chosen["group-by"] = "routing-key"
    if chosen.keys() & {"delayed-retry-type", "delayed-retry-multiplier"}:  # A policy is refused without it.
        chosen["delayed-retry-min"] = NEVER
    return chosen


def with_settings(step: Step, author: Author, kind: str) -> Step:
    if step.method != "queue.declare":
        return step
    arguments = {name: value for name, value in step.fields["arguments"].items()
                 if kind == "classic" or (name != "x-max-priority" and value != "reject-publish-dlx")}
    arguments |= {f"x-{name}": value for name, value in some_settings(author, kind, "argument").items()}
    fields = {**step.fields, "arguments": {**arguments, "x-queue-type": kind},
              "auto_delete": step.fields["auto_delete"] and kind == "classic"}
    return dataclasses.replace(step, fields=fields)


def is_answered_alike(brokers: Any, kind: str, seed: int) -> None:
    author = Author(seed)
    definition = {**some_settings(author, kind, "policy"), **({"ha-mode": "all"} if kind == "classic" else {})}
    policy = {"pattern": "|".join(QUEUES), "apply-to": "queues", "definition": {"expires": NEVER, **definition}}
    for broker in (brokers.one, brokers.three):
        broker.http("PUT", "policies", "/", "sameness", body=policy)

    def compare(steps: list[Step], pause: float) -> Any:
        brokers.three.start_with(seed)
        return first_difference((brokers.one, brokers.three), steps, pause)

    differs = functools.partial(lasting_difference, compare)
    if found := differs([with_settings(step, author, kind) for step in program(seed)]):
        steps, one, three = shortest(found, differs)
        lines = [f"policy: {definition}", *map(str, steps), f"one node: {one}", f"three nodes: {three}"]
        raise AssertionError("\n".join(lines))


@check("the programs know every queue argument and policy key of the broker")
def settings_are_complete() -> None:
    tables = (ROOT / "broker/model/arguments/queue_argument_table.cc", ROOT / "broker/model/policy/policy_key.cc")
    names = {name for table in tables for name in re.findall(r'^    \{"(?:x-)?([a-z-]+)", k', table.read_text(), re.M)}
    expect(names ^ (set(SETTINGS) | SET_ELSEWHERE | NOT_OF_THESE_QUEUES), set())


def main() -> int:
    programs = int(sys.argv[1]) if sys.argv[1:] else 100
    with targets.coney() as one, targets.coney(3) as three:
        brokers = types.SimpleNamespace(one=one, three=AnyNode(three))
        for kind, seed in itertools.product(("quorum", "classic"), range(SEED, SEED + programs)):
            about = f"program {seed} with replicated {kind} queues is answered as by one node"
            check(about)(functools.partial(is_answered_alike, brokers, kind, seed))
        return int(run_all())


sys.exit(main())
