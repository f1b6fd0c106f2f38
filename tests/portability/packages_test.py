"""Which packages `./dev` chooses, with stand-ins for dpkg and apt."""

import pathlib
import subprocess
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
SCRIPT = r"""
set -euo pipefail
source cmake/system.sh
has=$1 offers=$2
exclusively() { "$@"; }
dpkg-query() { printf 'install ok installed %s\n' $has | grep -wF "$(printf '%s\n' "${@:3}")"; }
apt-cache() {
  for name in "${@:2}"; do
    [[ " $offers " == *" $name "* ]] && candidate=1.0 || candidate='(none)'
    printf '%s:\n  Installed: (none)\n  Candidate: %s\n' "$name" "$candidate"
  done
}
apt_get() { echo "apt $*"; }
id() { echo 0; }
eval "$3"
"""


def run(command, installed="", offered=""):
    done = subprocess.run(["bash", "-c", SCRIPT, "dev", installed, offered, command], cwd=ROOT, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    return done.returncode, done.stdout


def installs(command, **system):
    lines = run(command, **system)[1].splitlines()
    return [word for line in lines if line.startswith("apt install") for word in line.split()[2:] if word[0] != "-"]


class Packages(unittest.TestCase):
    def test_takes_the_oldest_boost_that_fits(self):
        self.assertIn("libboost-url1.81-dev", installs("need_boost", offered="libboost1.74-dev libboost1.81-dev"))
        self.assertIn("libboost-url1.83-dev", installs("need_boost", offered="libboost1.88-dev libboost1.83-dev"))

    def test_completes_an_installed_boost_instead_of_replacing_it(self):
        self.assertEqual(installs("need_boost", installed="libboost1.88-dev libboost-json1.88-dev",
                                  offered="libboost1.83-dev libboost1.88-dev"),
                         ["libboost-url1.88-dev", "libboost-context1.88-dev"])

    def test_says_so_if_no_boost_fits(self):
        code, output = run("need_boost", offered="libboost1.74-dev")
        self.assertNotEqual(code, 0)
        self.assertIn("this system offers none of the packages from libboost1.81-dev", output)

    def test_takes_all_tools_from_one_version_of_clang(self):
        self.assertEqual(installs("need_clang clang-tidy", installed="clang-14", offered="clang-14 clang-18 clang-19"),
                         ["clang-19", "lld-19", "llvm-19", "clang-tidy-19", "libclang-rt-19-dev"])
        self.assertIn("libclang-rt-18-dev", installs("need_clang", offered="clang-17 clang-18"))

    def test_names_the_packages_for_a_user_who_cannot_install_them(self):
        without_sudo = "id() { echo 1000; }; command() { [ $2 != sudo ]; }; "
        code, output = run(without_sudo + "need_boost cmake", offered="libboost1.83-dev")
        self.assertNotEqual(code, 0)
        self.assertRegex(output, r"^dev: there is no sudo, so root has to run: apt-get install .*1\.83-dev cmake\n$")

    def test_uses_no_network_if_everything_is_installed(self):
        self.assertEqual(run("need_clang", installed="clang-18 lld-18 llvm-18 libclang-rt-18-dev", offered="clang-19"),
                         (0, ""))


if __name__ == "__main__":
    unittest.main()
