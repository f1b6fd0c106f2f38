"""What judges the brokers is tested itself."""

import unittest

from .programs.program import program
from .programs.search import lasting_difference, shortest
from .scoreboard import Scoreboard
from .scoreboard_page import clients
from .tap import Check


class ExpectedFailures(unittest.TestCase):
    def outcome(self, kind, name, outcome):
        board = Scoreboard([{"brokers": ["coney"], "checks": ["row: known*"], "except": ["*good"], "reason": "why"}])
        return board.judged(kind, "row", Check(name, outcome)).outcome

    def test_one_that_is_listed_does_not_fail(self):
        self.assertEqual(self.outcome("coney", "known rule", "failed"), "expected")

    def test_one_that_begins_to_pass_fails(self):
        self.assertEqual(self.outcome("coney", "known rule", "passed"), "failed")

    def test_an_exception_has_to_pass(self):
        self.assertEqual(self.outcome("coney", "known to be good", "passed"), "passed")
        self.assertEqual(self.outcome("coney", "known to be good", "failed"), "failed")

    def test_other_brokers_and_checks_are_not_excused(self):
        self.assertEqual(self.outcome("rabbitmq-3", "known rule", "failed"), "failed")
        self.assertEqual(self.outcome("coney", "new rule", "failed"), "failed")

    def test_one_that_is_for_clusters_does_not_excuse_a_single_node(self):
        board = Scoreboard([{"brokers": ["coney"], "checks": ["*"], "only_in_cluster": True, "reason": "why"}])
        outcomes = [board.judged("coney", "row", Check("rule", "failed"), each).outcome for each in (True, False)]
        self.assertEqual(outcomes, ["expected", "failed"])


class ClientTable(unittest.TestCase):
    def lines(self, **outcomes: str) -> list[str]:
        board = Scoreboard([])
        board.versions["pika"] = ("Python", "1")
        for title, outcome in outcomes.items():
            board.brokers[title]["pika"].append(Check("tx", outcome))
        return clients(board)

    def test_brokers_that_agree_share_a_sign(self) -> None:
        self.assertIn("| Python: pika 1 | - |", self.lines(one="cannot", other="cannot"))

    def test_a_check_that_all_pass_needs_no_column(self) -> None:
        lines = self.lines(one="passed", other="passed")
        self.assertIn("Every client passes these checks: tx.", lines)
        self.assertIn("| Python: pika 1 |", lines)

    def test_brokers_that_differ_have_a_sign_each(self) -> None:
        self.assertIn("| Python: pika 1 | ✓ / **✗** |", self.lines(one="passed", other="failed"))

    def test_a_check_that_never_ran_against_a_broker_is_named(self) -> None:
        lines = self.lines(one="cannot", other="skipped")
        self.assertIn("| Python: pika 1 | - |", lines)
        self.assertIn("Not run against other: tx.", lines)


class RandomPrograms(unittest.TestCase):
    def test_a_seed_gives_the_same_program_again(self):
        self.assertEqual(program(7), program(7))
        self.assertNotEqual(program(7), program(8))

    def test_a_difference_counts_only_if_no_pause_ends_it(self):
        def at_rest_after(seconds):
            return lambda steps, pause: (steps[:2], "one", "other") if pause < seconds else None

        self.assertIsNone(lasting_difference(at_rest_after(0.3), [1, 2, 3]))
        self.assertEqual(lasting_difference(at_rest_after(60), [1, 2, 3]), ([1, 2], "one", "other"))

    def test_only_the_steps_that_matter_are_left(self):
        def differs(steps):
            return (steps, "one", "other") if {3, 17, 29} <= set(steps) else None

        self.assertEqual(shortest(differs(list(range(30))), differs)[0], [3, 17, 29])
