"""The runner of `./dev test`, with phases that are made up here."""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

RUNNER = pathlib.Path(__file__).with_name("runner.sh")
SCRIPT = f"""
set -euo pipefail
gate_phases=("build  compiles" "quick  a test")
further_phases=("slow  another test")
phase_build() {{ eval "$BUILD"; }}
phase_quick() {{ eval "$QUICK"; }}
phase_slow() {{ echo "slow has seed $CONEY_SEED"; }}
source '{RUNNER}'
run_tests "$@"
"""


def run(*words, build="true", quick="true", **variables):
    """Returns the exit code and the output."""
    environment = {"PATH": os.environ["PATH"], "BUILD": build, "QUICK": quick, **variables}
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run(["bash", "-c", SCRIPT, "dev", *words], cwd=folder, env=environment, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    return done.returncode, done.stdout


def verdict(*words, **phases):
    code, output = run(*words, **phases)
    return code, output.splitlines()[-1]


def phases_run(*words, **phases):
    return re.findall(r"^== (\S+), seed", run(*words, **phases)[1], re.MULTILINE)


class Runner(unittest.TestCase):
    def test_runs_the_gate_or_all_or_the_named_phases(self):
        self.assertEqual(phases_run(), ["build", "quick"])
        self.assertEqual(phases_run("all"), ["build", "quick", "slow"])
        self.assertEqual(phases_run("slow", "quick"), ["slow", "quick"])

    def test_refuses_an_unknown_phase_before_it_runs_any(self):
        code, output = run("quick", "quik")
        self.assertEqual((code, output.splitlines()[0]), (2, "dev: there is no phase 'quik'"))

    def test_prints_the_time_of_each_phase(self):
        self.assertEqual(re.findall(r"^(\S+) +\d+:\d\d", run()[1], re.MULTILINE), ["build", "quick", "total"])

    def test_a_phase_fails_at_its_first_failed_command(self):
        self.assertEqual(verdict(quick="false; true"), (1, "1 passed, 1 failed"))

    def test_adds_up_the_counts_that_phases_print(self):
        self.assertEqual(verdict(quick="echo 3 passed, 0 failed; echo 4 passed, 0 failed"), (0, "8 passed, 0 failed"))

    def test_either_the_count_or_the_exit_code_fails_a_phase(self):
        self.assertEqual(verdict(quick="echo 3 passed, 2 failed"), (1, "4 passed, 2 failed"))
        self.assertEqual(verdict(quick="echo 3 passed, 0 failed; exit 1"), (1, "4 passed, 1 failed"))

    def test_goes_on_after_a_failed_test_but_not_after_a_failed_build(self):
        self.assertEqual(phases_run("all", quick="false"), ["build", "quick", "slow"])
        self.assertEqual(phases_run("all", build="false"), ["build"])

    def test_the_gate_has_a_fixed_seed_and_other_phases_a_printed_fresh_one(self):
        output = run("all", quick='echo "quick has seed $CONEY_SEED"')[1]
        self.assertIn("quick has seed 1\n", output)
        fresh = re.search(r"slow has seed (\d+)", output)[1]
        self.assertNotEqual(fresh, "1")
        self.assertIn(f"== slow, seed {fresh}\n", output)

    def test_a_given_seed_repeats_a_run(self):
        self.assertIn("slow has seed 77\n", run("slow", CONEY_SEED="77")[1])
        self.assertEqual(run("slow", CONEY_SEED="seven")[0], 2)


if __name__ == "__main__":
    unittest.main()
