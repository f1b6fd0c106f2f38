"""Tries clients against a broker, one capability after the other."""

import concurrent.futures
import contextlib

from conformance import runner
from conformance.broker import free_port
from conformance.cluster import Balancer
from conformance.outages import during_outages
from conformance.scoreboard import attempt
from conformance.tap import Check
from conformance.targets import NotHere
from conformance.wire.scene import Scene

from .capabilities import CAPABILITIES
from .driver import Driver
from .recovery import FAULTS, Listener


class Trial:
    """Of one client."""

    def __init__(self, library, target):
        self.library, self.target, self.driver = library, target, Driver(library, target)
        self.listener = None

    def close(self):
        self.driver.close()

    def attempt(self, name, function):
        if name in self.library.cannot:
            return Check(name, "cannot", self.library.cannot[name])
        return attempt(name, function)

    def capability(self, name):
        def check():
            with Scene(self.target) as scene:
                CAPABILITIES[name](self.driver, scene)

        outcome = self.attempt(name, check)
        if outcome.outcome == "failed":  # it may still be busy
            self.driver.close()
            self.driver = Driver(self.library, self.target)
        return outcome


def _each(trials, function, at_once):
    with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
        yield from zip([trial.library.name for trial in trials], pool.map(function, trials), strict=True)


def _recoveries(trials, target, stack):
    scene = stack.enter_context(Scene(target))
    balancer = stack.enter_context(Balancer(free_port(), lambda: [target.first_place()]))
    listening = [trial for trial in trials if "restart" not in trial.library.cannot]
    for trial in listening:
        trial.listener = Listener(trial.driver, scene, balancer.port)
        stack.callback(trial.close)  # before its queue goes
    list(_each(listening, lambda trial: attempt("", trial.listener.hears), 20))
    for name, fault in FAULTS.items():
        for trial in listening:
            trial.listener.forget_exchange()
        try:
            with fault(target, balancer):
                yield from _each(trials, lambda one, name=name: one.attempt(name, lambda: one.listener.hears()), 20)
        except NotHere as lack:
            yield from ((trial.library.name, Check(name, "skipped", str(lack))) for trial in trials)


def _capabilities(trials):
    for name in CAPABILITIES:  # two take much of the machine, the others mostly wait
        at_once = 2 if name in ("100 MiB", "1,000 channels") else 20
        yield from _each(trials, lambda trial, name=name: trial.capability(name), at_once)


def run(libraries, target, versions, kills=0):
    """Yields row and Check; `versions` gets language and version of each row. `kills`: as of wire.rules.run()."""
    with contextlib.ExitStack() as stack:
        trials, failures = [], {}
        for library in libraries:
            if library.language not in failures:
                failures[library.language] = attempt("installs", lambda one=library: runner.install(one.language))
            if failures[library.language].outcome != "passed":
                yield library.name, failures[library.language]
                continue
            trials.append(stack.enter_context(contextlib.closing(Trial(library, target))))
            version = library.pinned_version() or trials[-1].driver.ask("version")
            versions[library.name] = library.language.about, version
        yield from during_outages(target.own, kills, lambda: _capabilities(trials))
        yield from _recoveries(trials, target, stack)
