"""What CMake says on a system whose libraries or tools do not fit."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
# A libraft that has the known version, but frees a batch that engine.c frees too.
FREEING_STEP = """
#include <raft.h>
int released_step(struct raft* raft, struct raft_event* event, struct raft_update* update);
int raft_step(struct raft* raft, struct raft_event* event, struct raft_update* update) {
  const int error = released_step(raft, event, update);
  if (event->type == RAFT_SUBMIT) raft_free(event->submit.entries[0].batch);
  return error;
}
"""


def output_of(*command):
    return subprocess.check_output(command, text=True).strip()


class Build(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name, text):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def cmake(self, *arguments):
        """Returns the exit code, and the output without its line breaks."""
        done = subprocess.run(["cmake", *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              check=False)
        return done.returncode, " ".join(done.stdout.split())

    def refusal(self, *options):
        """Configures with the folder's libraries in front of the system's."""
        code, output = self.cmake("-S", ROOT, "-B", self.folder / "build", "-G", "Ninja", "-DCONEY_TESTS=OFF",
                                  f"-DCMAKE_PREFIX_PATH={self.folder}", *options)
        self.assertNotEqual(code, 0, output)
        return output

    def test_one_error_names_everything_that_is_missing_or_does_not_fit(self):
        self.write("lib/pkgconfig/sqlite3.pc", "Name: SQLite\nDescription: old\nVersion: 3.8.2\n")
        self.write("include/raft.h", "".join(f"#define RAFT_VERSION_{part}\n"
                                             for part in ("MAJOR 0", "MINOR 23", "RELEASE 0")))
        self.write("bin/node", "#!/bin/sh\necho v16.20.2\n").chmod(0o755)
        output = self.refusal("-DCMAKE_DISABLE_FIND_PACKAGE_spdlog=ON")
        self.assertIn("spdlog 1.10 or later: found none (Debian package libspdlog-dev)", output)
        self.assertIn("sqlite3 3.40 or later: found 3.8.2 (Debian package libsqlite3-dev)", output)
        self.assertIn("libraft 0.22.1 exactly, as a static library: found 0.23.0", output)
        self.assertIn("Node.js 26 or later, for the dashboard: found 16.20.2 (see Tools in docs/building.md)", output)
        self.assertEqual(output.count(": found "), 4)

    def test_a_libraft_that_frees_other_memory_is_refused_whatever_its_version(self):
        source, library = self.write("lib/step.c", FREEING_STEP), self.folder / "lib/libraft.a"
        released = output_of("cc", "-print-file-name=libraft.a")
        output_of("objcopy", "--redefine-sym", "raft_step=released_step", released, library)
        output_of("cc", "-c", source, "-o", self.folder / "changed_step.o")
        output_of("ar", "rs", library, self.folder / "changed_step.o")
        output = self.refusal("-DCONEY_DASHBOARD=OFF", f"-DCONEY_NODE={shutil.which('false')}")
        self.assertIn("found a changed 0.22.1 that fails the probe: a block is freed twice", output)
        self.assertNotIn("Node.js", output)

    def dashboard(self, wanted):
        """Builds with an npm that fails, where an earlier build has left its pages."""
        self.write("web/package-lock.json", "{}")
        self.write("out/index.html", "an earlier page")
        return self.cmake(f"-DWEB={self.folder}/web", f"-DOUT={self.folder}/out", f"-DDASHBOARD={wanted}",
                          f"-DNPM={shutil.which('false')}", f"-DWRITES={self.folder}/assets.cc",
                          "-P", ROOT / "mgmt-ui/web/build.cmake")

    def test_a_build_that_cannot_make_the_dashboard_fails(self):
        code, output = self.dashboard("ON")
        self.assertNotEqual(code, 0)
        self.assertIn("npm cannot install the dashboard's packages", output)
        self.assertFalse((self.folder / "assets.cc").exists())

    def test_a_broker_without_the_dashboard_needs_no_npm_and_has_no_page(self):
        self.assertEqual(self.dashboard("OFF"), (0, ""))
        self.assertNotIn("index.html", (self.folder / "assets.cc").read_text())


if __name__ == "__main__":
    unittest.main()
