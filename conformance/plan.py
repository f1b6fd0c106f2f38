"""Which suites run against which brokers, for the options of `run`."""

import contextlib
import unittest

from . import runner, scoreboard_page, scoreboard_test, targets
from .broker import BrokerFailed
from .clients import trial
from .clients.table import LIBRARIES
from .cluster import Cluster
from .listeners import WITHOUT_TLS
from .management_api import __main__ as management_api
from .programs import search
from .replay import __main__ as replay
from .replay import in_cluster, rules_test
from .scoreboard import Scoreboard, attempt
from .suites import SUITES
from .tap import Check
from .wire import rules

ABOUT = {"wire": "the specification and RabbitMQ's extensions over raw sockets, and the replay",
         "rules": "the same without the replay",
         "replay": "recorded answers of a RabbitMQ node",
         "clients": f"{len(LIBRARIES)} client libraries, capability by capability",
         "random": "random programs, answered as by the broker of --against",
         "management": "recorded answers of RabbitMQ's management API",
         **{suite.name: suite.about for suite in SUITES}}

# Any policy of a check wins over it.
MIRRORED = {"pattern": "", "apply-to": "classic_queues", "priority": -1, "definition": {"ha-mode": "all"}}


class Plan:
    def __init__(self, chosen):
        self.chosen, self.board = chosen, Scoreboard()
        self.names = set(chosen.names or ABOUT)
        if "wire" in self.names:
            self.names |= {"rules", "replay"}

    def libraries(self):
        chosen = self.chosen
        return [each for each in LIBRARIES if (each.language.is_quick or not chosen.quick)
                and each.name in (chosen.client or [each.name])]

    def installed_suites(self):
        suites = [suite for suite in SUITES if suite.name in self.names]
        return suites + [library.language for library in self.libraries() if "clients" in self.names]

    def missing_packages(self):
        return {package for suite in self.installed_suites() for package in suite.missing_packages()}

    def needs(self):
        return {need for suite in self.installed_suites() for part in (suite, *suite.servers) for need in part.needs}

    def of_any_broker(self, target):
        board, chosen = self.board, self.chosen
        print(f"== {target.title}", flush=True)
        kills = chosen.kills if isinstance(target.own, Cluster) else 0
        if chosen.mirrored and target.own:
            target.http("PUT", "policies", "/", "mirrored", body=MIRRORED)
        for row, check in rules.run(target, kills) if "rules" in self.names else ():
            board.add(target, row, check)
        if "replay" in self.names and target.own:
            self.replay(target)
        for row, check in trial.run(self.libraries(), target, board.versions, kills) if "clients" in self.names else ():
            board.add(target, row, check)
        for suite in SUITES:
            # Those of the HTTP API change users and vhosts: not at somebody's own broker, unless they are named.
            # The same goes for those of MQTT and STOMP, which such a broker may not even serve.
            is_served = not suite.listeners or isinstance(target, targets.OwnTarget)
            may = target.own or (is_served and not suite.name.startswith("http-")) or suite.name in chosen.names
            is_too_old = suite.needs_rabbitmq_4 and target.kind == "rabbitmq-3"
            if suite.name in self.names and may and not suite.own_brokers and not is_too_old:
                for check in self.checks_of(suite, target, kills):
                    board.add(target, f"suite {suite.name}", check)

    def checks_of(self, suite, target, kills):
        if not target.own:
            return runner.run(suite, target.uri(), management=target.management, ports=target.ports)
        return runner.run(suite, kind=type(target.own), kills=kills)

    def add_counts(self, target, row, passed, different, failed, skipped):
        """Of those that print their cases themselves."""
        reason = "Some recorded answers differ on purpose. conformance/replay lists each reason and expected answer."
        for outcome, count in {"passed": passed, "expected": different, "failed": failed, "skipped": skipped}.items():
            for _ in range(count):
                self.board.add(target, row, Check("recorded answers", outcome, reason), shown=False)

    def replay(self, target):
        is_cluster = isinstance(target.own, Cluster)
        policy = MIRRORED if self.chosen.mirrored else None
        reports = in_cluster.plays(self.chosen.kills, policy) if is_cluster else [replay.play(replay.arguments([]))]
        for report in reports:
            self.add_counts(target, "wire, as RabbitMQ 4.3.6 was recorded", report.total("passed"),
                            report.total("different"), report.failed(), report.total("skipped"))

    def of_coney_alone(self):
        """These start brokers of their own."""
        for module in (rules_test, scoreboard_test) if "replay" in self.names else ():
            for case in (case for group in unittest.defaultTestLoader.loadTestsFromModule(module) for case in group):
                self.board.add(None, "the judges", attempt(case.id(), case.debug))
        for suite in SUITES:
            part = suite.with_only(self.chosen.script) if self.chosen.script else suite
            for check in runner.run(part) if suite.name in self.names and suite.own_brokers else ():
                self.board.add(None, suite.name, check)
        if "management" in self.names:
            verdicts = management_api.play()
            self.add_counts(None, "management",
                            *(verdicts[each] for each in ("passed", "different", "failed", "later")))

    def run(self):
        chosen = self.chosen
        # RabbitMQ's plugins depend on each other, and each would open its usual port unless it is given another.
        listeners = WITHOUT_TLS if any(suite.listeners for suite in SUITES if suite.name in self.names) else ()
        with (targets.rabbitmq(listeners=listeners) if chosen.against == "rabbitmq"
              else contextlib.nullcontext(chosen.against)) as other:
            for nodes in chosen.nodes or [1]:
                with contextlib.nullcontext(chosen.broker) if chosen.broker else targets.coney(nodes) as target:
                    self.of_any_broker(target)
                    for check in search.run((target, other), chosen.seeds) if other and "random" in self.names else ():
                        self.board.add(target, "random programs", check)
            if other:
                self.of_any_broker(other)
        if not chosen.broker:
            self.of_coney_alone()


def run(chosen):
    """The exit code."""
    plan = Plan(chosen)
    board = plan.board
    for given in (chosen.broker, chosen.against):
        if isinstance(given, targets.Target):
            board.add(None, f"{given.host}:{given.port}", attempt("lets us in", lambda one=given: one.properties))
    try:
        if not board.counts["failed"]:
            plan.run()
    except BrokerFailed as failure:
        board.add(None, "the broker", Check("starts, and stops without alarm", "failed", str(failure)))
    if board.brokers:
        print("", *scoreboard_page.tables(board), sep="\n")
    if chosen.write:
        scoreboard_page.write(board, chosen.write)
    print(board.summary())
    return 1 if board.counts["failed"] or not board.counts["passed"] else 0
