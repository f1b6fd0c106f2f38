"""Opens the files that release 0.4.0 has written, and reads all their content through clients; prints TAP."""

import contextlib
import functools
import json
import pathlib
import shutil
import sys
import tarfile
import tempfile
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.checks import check, expect, run_all
from conformance.golden import runs, sessions, trailers
from conformance.golden.stage import CLUSTER_BACKUP, DATA, GoldenBroker, Writing, running, single_node, three_nodes

CHECKS = (*runs.CHECKS, *trailers.CHECKS, *sessions.CHECKS)  # The docstring of each is its name.


def open_data(stack: contextlib.ExitStack, files: pathlib.Path) -> list[GoldenBroker]:
    (node,) = single_node()
    shutil.move(files, node.data)
    return stack.enter_context(running([node]))


def reopen_data(stack: contextlib.ExitStack, files: pathlib.Path) -> list[GoldenBroker]:
    """The second start reads what the first has made of the files."""
    (node,) = open_data(stack, files)
    expect(node.terminate(), [])
    return [node.restart()]


def restore_cluster(stack: contextlib.ExitStack, files: pathlib.Path) -> list[GoldenBroker]:
    nodes = stack.enter_context(running(three_nodes(files)))
    for node in nodes:
        node.ctl("await_online_nodes", "3")
    return nodes


class Reading(contextlib.ExitStack):
    """The brokers on one copy of an archive. The checks run in order, and some consume what they read."""

    def __init__(self, name: str, archive: pathlib.Path,
                 start: Callable[[contextlib.ExitStack, pathlib.Path], list[GoldenBroker]]) -> None:
        super().__init__()
        self.archive, self.start = archive, start
        self.nodes: list[GoldenBroker] = []
        check(f"{name}: the broker starts")(self.begin)
        for number, function in enumerate(CHECKS):
            check(f"{name}: {function.__doc__}")(functools.partial(self.read, number, function))
        check(f"{name}: the broker reports no damage, and stops")(self.end)

    def begin(self) -> None:
        folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="coney-golden-")))
        with tarfile.open(self.archive) as packed:
            packed.extractall(folder)
        self.writing = Writing(**json.loads((folder / "writing.json").read_text()))
        self.nodes = self.start(self, folder / "files")

    def read(self, number: int, function: Callable[[GoldenBroker, Writing], None]) -> None:
        assert self.nodes, "the broker has not started"
        function(self.nodes[number % len(self.nodes)], self.writing)

    def end(self) -> None:
        with self:
            assert self.nodes, "the broker has not started"
            expect([path.name for node in self.nodes for path in node.data.glob("quarantine/*")], [])
            expect([complaint for node in self.nodes for complaint in node.stop()], [])


if __name__ == "__main__":
    with (Reading("data directory", DATA, open_data),
          Reading("data directory after a restart", DATA, reopen_data),
          Reading("backup of a cluster", CLUSTER_BACKUP, restore_cluster)):
        sys.exit(run_all())
