"""The runner of `./dev test`, with phases that are made up here."""

import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import unittest

TESTS = pathlib.Path(__file__).resolve().parents[1]
SCRIPT = f"""
set -euo pipefail
cache=$HOME/cache
last_checked=checked
definitions=(phases.sh)
gate_phases=("build  compiles" "quick  a test")
feature_phases=("deep  a test under sanitizers")
further_phases=("slow  another test" "left  waits" "right  waits too" "last  has no folders")
waiting_phases=(left right)
unread_by() {{ [ $1 != deep ] || echo suites; }}
also_read_by() {{ [ $1 != last ] || echo docs; }}
watched_by() {{ [ $1 != slow ] || echo mqtt suites; }}
phase_build() {{ eval "${{BUILD:-}}"; }}
phase_quick() {{ eval "${{QUICK:-}}"; }}
phase_deep() {{ eval "${{DEEP:-}}"; }}
phase_slow() {{ echo "slow has seed $CONEY_SEED"; eval "${{SLOW:-}}"; }}
phase_left() {{ eval "${{LEFT:-}}"; }}
phase_right() {{ eval "${{RIGHT:-}}"; }}
phase_last() {{ eval "${{LAST:-}}"; }}
source '{TESTS}/runner/runner.sh'
run_tests "$@"
"""
ALL = ["build", "quick", "deep", "slow", "left", "right", "last"]


class Checkout(unittest.TestCase):
    """Each test has a repository and a cache of its own. A keyword is a variable, or the code of a phase."""

    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.folder = self.home / "repository"
        self.edit(".gitignore", "phases.sh", "core/queue.cc", "mqtt/session.cc", "suites/check.py", "docs/page.md",
                  text="/build/")
        self.git("init", "--quiet")
        self.commit()
        self.git("tag", "checked")

    def environment(self, **variables):
        return {"PATH": os.environ["PATH"], "HOME": str(self.home), **{k.upper(): v for k, v in variables.items()}}

    def git(self, *words):
        return subprocess.check_output(["git", "-c", "user.name=a", "-c", "user.email=a@example.com", *words],
                                       cwd=self.folder, env=self.environment(), text=True)

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--quiet", "--message", "Change")

    def edit(self, *names, text="another content"):
        for name in names:
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text + "\n")

    def start(self, *words, **variables):
        return subprocess.Popen(["env", "--default-signal", "bash", "-c", SCRIPT, "dev", *words], cwd=self.folder,
                                env=self.environment(**variables), text=True, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, start_new_session=True)

    def dev(self, *words, **variables):
        """Returns the exit code and the output."""
        process = self.start(*words, **variables)
        output = process.communicate(timeout=120)[0]
        return process.returncode, output

    def verdict(self, *words, **variables):
        code, output = self.dev(*words, **variables)
        return code, output.splitlines()[-1]

    def phases_run(self, *words, **variables):
        return re.findall(r"^(\w+) +\d+:\d\d  ", self.dev(*words, **variables)[1], re.MULTILINE)

    def status(self):
        """Returns the command that would run each phase that has not passed."""
        return dict(re.findall(r"^(\w+) +(\./dev test(?: all| feature)?) ", self.dev("status")[1], re.MULTILINE))


class Runner(Checkout):
    def test_runs_the_gate_or_all_or_the_named_phases(self):
        self.assertEqual(self.phases_run(), ["build", "quick"])
        self.assertEqual(self.phases_run("all", "--again"), ALL)
        self.assertEqual(self.phases_run("slow", "quick"), ["slow", "quick"])

    def test_refuses_an_unknown_phase_before_it_runs_any(self):
        code, output = self.dev("quick", "quik")
        self.assertEqual((code, output.splitlines()[0]), (2, "dev: there is no phase 'quik'"))

    def test_prints_the_time_of_each_phase(self):
        rows = re.findall(r"^(\S+) +\d+:\d\d", self.dev()[1], re.MULTILINE)
        self.assertEqual(rows, ["build", "quick", "total"])

    def test_a_phase_fails_at_its_first_failed_command(self):
        self.assertEqual(self.verdict(quick="false; true"), (1, "1 passed, 1 failed"))

    def test_adds_up_the_counts_that_phases_print(self):
        self.assertEqual(self.verdict(quick="echo 3 passed, 0 failed; echo 4 passed, 0 failed"),
                         (0, "8 passed, 0 failed"))

    def test_either_the_count_or_the_exit_code_fails_a_phase(self):
        self.assertEqual(self.verdict(quick="echo 3 passed, 2 failed"), (1, "4 passed, 2 failed"))
        self.assertEqual(self.verdict(quick="echo 3 passed, 0 failed; exit 1"), (1, "4 passed, 1 failed"))

    def test_goes_on_after_a_failed_test_but_not_after_a_failed_build(self):
        self.assertEqual(self.phases_run("all", quick="false"), ALL)
        self.assertEqual(self.phases_run("all", "--again", build="false"), ["build"])

    def test_the_gate_has_a_fixed_seed_and_other_phases_a_printed_fresh_one(self):
        output = self.dev("all", quick='echo "quick has seed $CONEY_SEED"')[1]
        self.assertIn("quick has seed 1\n", output)
        fresh = re.search(r"slow has seed (\d+)", output)[1]
        self.assertNotEqual(fresh, "1")
        self.assertIn(f"== slow, seed {fresh}\n", output)

    def test_a_given_seed_repeats_a_run(self):
        self.assertIn("slow has seed 77\n", self.dev("slow", CONEY_SEED="77")[1])
        self.assertEqual(self.dev("slow", CONEY_SEED="seven")[0], 2)


class Passes(Checkout):
    def test_all_continues_with_what_has_not_passed(self):
        self.assertEqual(self.dev("all", slow="false")[0], 1)
        self.assertEqual(self.phases_run("all"), ["slow"])
        self.assertEqual(self.phases_run("all"), [])
        self.assertEqual(self.status(), {})

    def test_the_gate_named_phases_and_ci_skip_nothing(self):
        self.dev("all")
        self.assertEqual(self.phases_run(), ["build", "quick"])
        self.assertEqual(self.phases_run("slow"), ["slow"])
        self.assertEqual(self.phases_run("all", ci="true"), ALL)
        self.assertEqual(self.phases_run("all", "--again"), ALL)

    def test_a_pass_belongs_to_the_content_and_not_to_a_commit(self):
        self.edit("core/queue.cc", "core/new.cc")
        self.dev("quick")
        self.commit()
        self.assertNotIn("quick", self.status())
        for change in (lambda: self.edit("core/queue.cc", text="a third"), lambda: self.edit("core/with blank.cc"),
                       (self.folder / "core/new.cc").unlink, lambda: (self.folder / "core/new.cc").chmod(0o755)):
            change()
            self.assertIn("quick", self.status())
            self.git("reset", "--quiet", "--hard")
            self.git("clean", "--quiet", "--force")
        self.assertNotIn("quick", self.status())

    def test_a_phase_repeats_only_for_files_that_it_reads(self):
        self.dev("all")
        self.edit("docs/page.md", "build/output")
        self.assertEqual(list(self.status()), ["last"])
        self.edit("suites/check.py")
        self.assertEqual(list(self.status()), [name for name in ALL if name != "deep"])

    def test_a_failure_takes_back_a_pass_on_the_same_sources(self):
        self.dev("quick")
        self.dev("quick", quick="false")
        self.assertIn("quick", self.status())

    def test_a_phase_whose_sources_change_meanwhile_has_not_passed(self):
        self.dev("quick", quick="echo edited >core/queue.cc")
        self.assertIn("quick", self.status())
        self.git("reset", "--quiet", "--hard")
        self.assertIn("quick", self.status())

    def test_an_edit_that_is_undone_meanwhile_counts_too(self):
        self.dev("quick", quick="echo edited >core/queue.cc; git checkout core/queue.cc")
        self.assertIn("quick", self.status())

    def test_a_definition_that_has_been_replaced_earns_no_pass(self):
        self.dev(build="echo edited >phases.sh")
        self.assertIn("quick", self.status())

    def test_a_failed_seed_is_repeated_until_it_passes(self):
        def seed(*words, **variables):
            return re.search(r"slow has seed (\d+)", self.dev(*words, **variables)[1])[1]

        seed("slow", slow="false", CONEY_SEED="1")
        self.assertEqual([seed("slow", slow="false"), seed("all")], ["1", "1"])
        self.assertNotEqual(seed("slow"), "1")  # No fresh seed is 1.

    def test_a_pass_with_another_seed_does_not_hide_a_failed_one(self):
        self.dev("slow", slow="false", CONEY_SEED="7")
        self.dev("slow", slow="false", CONEY_SEED="8")
        self.dev("slow", CONEY_SEED="8")
        self.assertIn("slow has seed 7\n", self.dev("feature")[1])
        self.assertEqual(self.phases_run("feature"), [])

    def test_a_failed_seed_returns_with_its_sources(self):
        self.edit("core/queue.cc")
        self.dev("slow", slow="false", CONEY_SEED="7")
        self.git("stash", "--quiet")
        self.dev("slow")
        self.git("stash", "pop", "--quiet")
        self.assertIn("slow has seed 7\n", self.dev("slow")[1])

    def test_a_file_that_returns_with_an_old_date_is_newer_than_the_last_build(self):
        self.edit("build/queue.o")
        os.utime(self.folder / "build/queue.o", (2000, 2000))
        os.utime(self.folder / "core/queue.cc", (1000, 1000))
        self.dev("quick", quick="test core/queue.cc -nt build/queue.o")
        self.assertNotIn("quick", self.status())

    def test_a_filtered_run_earns_no_pass(self):
        self.assertEqual(self.dev("quick", GTEST_FILTER="One.*")[0], 0)
        self.assertIn("quick", self.status())

    def test_leaves_the_index_of_git_alone(self):
        self.edit("core/queue.cc", "core/new.cc")
        self.dev("quick")
        self.assertEqual(self.git("status", "--short"), " M core/queue.cc\n?? core/new.cc\n")


class Feature(Checkout):
    def test_adds_the_phases_of_changed_folders_until_they_have_passed(self):
        self.edit("core/queue.cc", "mqtt/README.md")
        self.assertEqual(self.phases_run("feature"), ["deep"])
        self.edit("mqtt/session.cc")
        self.commit()
        self.assertEqual(self.status()["slow"], "./dev test feature")
        self.assertEqual(self.phases_run("feature", slow="false"), ["deep", "slow"])
        self.assertEqual(self.phases_run("feature"), ["slow"])
        self.edit("core/queue.cc", text="a third")
        self.assertEqual(self.status()["slow"], "./dev test all")
        self.assertEqual(self.phases_run("feature"), ["deep"])
        self.assertEqual(self.phases_run("feature", "--again"), ["deep", "slow"])

    def test_counts_every_folder_as_changed_if_the_clone_lacks_the_checked_commit(self):
        self.git("tag", "--delete", "checked")
        self.assertEqual(self.phases_run("feature"), ["deep", "slow"])


class SharedPasses(Checkout):
    def share_with_another_machine(self):
        self.assertEqual(self.dev("share")[0], 0)
        self.commit()
        shutil.rmtree(self.home / "cache")

    def test_another_machine_runs_the_gate_and_what_has_not_passed(self):
        self.dev("all", slow="false")
        self.share_with_another_machine()
        self.assertEqual(self.phases_run("all"), ["build", "quick", "slow"])
        self.share_with_another_machine()
        self.assertEqual(list(self.status()), ["build", "quick"])
        self.assertEqual(self.phases_run("all", ci="true"), ALL)

    def test_holds_only_for_its_sources_or_its_folders(self):
        self.edit("mqtt/session.cc")
        self.dev("feature")
        self.share_with_another_machine()
        self.edit("core/queue.cc")
        self.assertEqual(list(self.status()), ALL)
        self.assertEqual(self.phases_run("feature"), ["deep"])

    def test_a_failure_overrules_it_and_takes_it_out_of_the_file(self):
        self.dev("all")
        self.share_with_another_machine()
        self.dev("deep", deep="false")
        self.assertIn("deep", self.status())
        self.share_with_another_machine()
        self.assertIn("deep", self.status())

    def test_the_passes_of_another_system_stay_and_do_not_count(self):
        self.dev("all")
        self.share_with_another_machine()
        file = self.folder / "tests/passes.txt"
        foreign = re.sub(r"^\S+", "other-1", file.read_text(), flags=re.MULTILINE)
        file.write_text(foreign)
        self.assertEqual(list(self.status()), ALL)
        self.dev("share")
        self.assertEqual(file.read_text(), foreign)


class SideBySide(Checkout):
    def test_waiting_phases_overlap_and_the_next_phase_waits_for_them(self):
        os.mkfifo(self.home / "pipe")
        self.assertEqual(self.verdict("left", "right", "last", left="timeout 60 cat ~/pipe; touch ~/left",
                                      right="touch ~/right; timeout 60 tee ~/pipe", last="ls ~/left ~/right"),
                         (0, "3 passed, 0 failed"))

    def test_the_failure_of_a_waiting_phase_counts(self):
        self.assertEqual(self.verdict("left", "right", left="false; true"), (1, "1 passed, 1 failed"))
        self.assertEqual([name for name in ("left", "right") if name in self.status()], ["left"])

    def test_ctrl_c_ends_them_and_keeps_the_earlier_passes(self):
        os.mkfifo(self.home / "pipe")
        process = self.start("quick", "left", "right", left="bash -c 'echo >~/pipe; exec sleep 100'")
        (self.home / "pipe").read_text()
        os.killpg(process.pid, signal.SIGINT)
        process.communicate(timeout=60)
        self.assertNotEqual(process.returncode, 0)
        self.assertEqual([name for name in ("quick", "left") if name in self.status()], ["left"])


class RealPhases(unittest.TestCase):
    def test_every_phase_has_a_function_and_every_named_folder_exists(self):
        script = """cache=; source tests/phases.sh
            for name in $(all_names) "${waiting_phases[@]}"; do
              declare -F phase_$name >/dev/null || echo phase_$name
              for path in $(watched_by $name; unread_by $name; also_read_by $name); do [ -e $path ] || echo $path; done
            done"""
        self.assertEqual(subprocess.check_output(["bash", "-euc", script], cwd=TESTS.parent, text=True), "")


if __name__ == "__main__":
    unittest.main()
