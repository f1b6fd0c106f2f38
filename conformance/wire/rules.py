"""The checks of the wire suite, by chapter. Each is a function of a Scene, and fails by an exception."""

import concurrent.futures
import importlib

from conformance.outages import during_outages
from conformance.scoreboard import attempt

from .scene import Scene, closes

CHAPTERS = {"framing": "framing", "connection": "connection", "channel": "channel", "exchange": "exchange",
            "queues": "queue", "basic": "basic", "tx": "tx", "extensions_3": "extensions of 3.10",
            "extensions_4": "extensions of 4.3"}


class Chapter(dict):
    """Checks by name. A name begins with its place: a section of the specification, or a class or method of its XML.

    `cites` lists the named rules that a check covers, separated by spaces. A named rule is a <rule> element of the
    XML, written as PLACE/NAME. Only a check that cites one may say MUST or SHOULD in capitals, and the cited rules are
    appended to its name. conformance/specification verifies both against the XML.
    """

    def __init__(self) -> None:
        super().__init__()
        self.cited: dict[str, list[str]] = {}  # by the name of the check

    def rule(self, name, cites=""):
        if cites:
            name += f" [{', '.join(cites.split())}]"
        assert name not in self, name
        self.cited[name] = cites.split()
        return lambda function: self.setdefault(name, function)

    def refusal(self, name, scope, *codes, cites=""):
        """The function does what the broker has to answer by closing."""
        def register(function):
            def check(scene):
                with closes(scope, *codes):
                    function(scene)
                    scene.sync()
            return self.rule(name, cites)(check)
        return register


def chapters() -> dict[str, Chapter]:
    """All chapters by title."""
    return {title: importlib.import_module(f"{__package__}.{module}").chapter for module, title in CHAPTERS.items()}


def run(target, kills=0):
    """Yields row and Check. `kills`: of the nodes of a cluster that was started here."""
    def one(name, function):
        def check():
            with Scene(target) as scene:
                function(scene)
        return attempt(name, check)

    rules = [(title, *rule) for title, chapter in chapters().items() for rule in chapter.items()]
    restarts = [rule for rule in rules if "restart" in rule[1]]  # nothing may run beside these

    def each(some, workers):
        with concurrent.futures.ThreadPoolExecutor(workers) as pool:
            yield from pool.map(lambda rule: (f"wire, {rule[0]}", one(*rule[1:])), some)

    yield from during_outages(target.own, kills, lambda: each([rule for rule in rules if rule not in restarts], 6))
    yield from each(restarts, 1)
