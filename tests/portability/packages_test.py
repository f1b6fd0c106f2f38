"""Which packages `./dev` chooses, with stand-ins for dpkg and apt."""

import pathlib
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
SCRIPT = r"""
set -euo pipefail
cache=$4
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
    with tempfile.TemporaryDirectory() as cache:
        done = subprocess.run(["bash", "-c", SCRIPT, "dev", installed, offered, command, cache], cwd=ROOT, text=True,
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
        self.assertEqual(installs("need_clang clang-tidy", installed="clang-14", offered="clang-14 clang-19 clang-22"),
                         ["clang-22", "lld-22", "llvm-22", "clang-tidy-22", "libclang-rt-22-dev"])
        self.assertIn("libclang-rt-23-dev", installs("need_clang", offered="clang-19 clang-23"))

    def test_names_the_packages_for_a_user_who_cannot_install_them(self):
        without_sudo = "id() { echo 1000; }; command() { [ $2 != sudo ]; }; "
        code, output = run(without_sudo + "need_boost cmake", offered="libboost1.83-dev")
        self.assertNotEqual(code, 0)
        self.assertRegex(output, r"^dev: there is no sudo, so root has to run: apt-get install .*1\.83-dev cmake\n$")

    def test_uses_no_network_if_everything_is_installed(self):
        self.assertEqual(run("need_clang", installed="clang-23 lld-23 llvm-23 libclang-rt-23-dev", offered="clang-22"),
                         (0, ""))

    def test_installs_the_packages_only_of_missing_programs_and_files(self):
        self.assertEqual(installs("need_programs bash:a /etc/passwd:b no-such-program:c /no/such/file:d"), ["c", "d"])


class Tools(unittest.TestCase):
    @staticmethod
    def with_cmake(version):
        """Puts that CMake on the PATH, behind the folder of the installed tools."""
        return f"""mkdir $cache/old; PATH=$tool_folder/bin:$cache/old:$PATH
            echo 'echo cmake version {version}' | install /dev/stdin $cache/old/cmake
            micromamba() {{
              echo "micromamba ${{*: -1}}"
              printf '#!/bin/sh\\necho cmake version 4.5.0' | install -D /dev/stdin $tool_folder/cmake/bin/cmake
            }}
            """

    def test_keeps_a_tool_whose_version_fits(self):
        for version in "4.4.0", "4.10.1", "10.0":
            self.assertEqual(run(self.with_cmake(version) + "need_tools cmake"), (0, ""))

    def test_replaces_an_old_tool_once(self):
        code, output = run(self.with_cmake("3.25.1") + "need_programs cmake:cmake ctest:cmake; cmake --version")
        self.assertEqual((code, output.count("micromamba cmake>=4.4\n")), (0, 1), output)
        self.assertEndsWith(output, "cmake version 4.5.0\n")

    def test_names_the_version_for_a_user_without_micromamba(self):
        code, output = run(self.with_cmake("3.25.1") + "command() { [ $2 != micromamba ]; }; need_tools cmake")
        self.assertNotEqual(code, 0)
        self.assertStartsWith(output, "dev: this needs cmake 4.4 or later, and has found 3.25.1.")


if __name__ == "__main__":
    unittest.main()
