"""Runs the image in network, mount, host name and process namespaces of its own, with a read-only root."""

import contextlib
import dataclasses
import os
import pathlib
import shlex
import signal
import subprocess
import tempfile

from conformance.network import Network
from conformance.pods.image import Image
from conformance.waiting import PATIENCE, until


@dataclasses.dataclass(frozen=True)
class Place:
    name: str  # the host name
    address: str
    within: list[str]


class Engine:
    """Has the image, the network and the names of the hosts. Each new place has another address."""

    def __init__(self, image: Image, network: Network, folder: pathlib.Path) -> None:
        self.image, self.network, self.folder = image, network, folder
        self.hosts = folder / "hosts"
        self._free = list(range(len(network.hosts)))
        self._names: dict[int, list[str]] = {}
        self.containers: list[Container] = []

    def new_directory(self, owner: int = 0) -> pathlib.Path:
        path = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        os.chown(path, owner, owner)
        path.chmod(0o755)
        return path

    def add_place(self, name: str, *aliases: str) -> Place:
        number = self._free.pop(0)
        self._names[number] = [name, *aliases]
        self._write_hosts()
        return Place(name, self.network.hosts[number], self.network.within(number))

    def remove_place(self, place: Place) -> None:
        number = self.network.hosts.index(place.address)
        del self._names[number]
        self._free.append(number)
        self._write_hosts()

    def _write_hosts(self) -> None:
        lines = [f"{self.network.hosts[number]} {' '.join(names)}\n" for number, names in self._names.items()]
        self.hosts.write_text("127.0.0.1 localhost\n" + "".join(lines))

    def remove_all(self) -> None:
        for container in self.containers:
            container.end(signal.SIGKILL)
        self._free += self._names
        self.containers, self._names = [], {}


class Container:
    """`mounts` maps paths in the container to files or directories. `command` replaces the image's entry point,
    and `arguments` replace the image's command."""

    def __init__(self, engine: Engine, place: Place, environment: dict[str, str], mounts: dict[str, pathlib.Path],
                 user: int = 0, command: list[str] | None = None, arguments: list[str] | None = None) -> None:
        image = engine.image
        self.place, self.user = place, user
        self.environment = ["/usr/bin/env", "-i", *map("=".join, {**image.environment, **environment}.items())]
        root = engine.new_directory() / "root"
        self.log = root.with_name("log")
        subprocess.run(["cp", "--archive", "--link", image.root, root], check=True)
        steps: list[list[object]] = [["hostname", place.name], ["mount", "--bind", root, root],
                                     ["mount", "-t", "proc", "proc", root / "proc"]]
        for path, source in sorted({**mounts, "/etc/hosts": engine.hosts}.items()):
            target = root / path.lstrip("/")
            steps += [["mkdir", "-p", target if source.is_dir() else target.parent], ["touch", target],
                      ["mount", "--bind", source, target]]
        steps += [["mount", "-o", "remount,bind,ro", root],
                  ["exec", "chroot", f"--userspec={user}:{user}", root, *self.environment,
                   *(command or image.entry_point), *(arguments or ([] if command else image.command))]]
        script = "\n".join(shlex.join(map(str, step)) for step in steps)
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(
                [*place.within, "unshare", "--mount", "--uts", "--pid", "--fork", "--kill-child", "sh", "-ec", script],
                stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT)
        engine.containers.append(self)

    def _first_process(self) -> str:
        """Returns an empty text before and after the container runs."""
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            return pathlib.Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().strip()
        return ""

    def await_broker(self) -> None:
        def has_started() -> bool:
            assert self.process.poll() is None, self.log.read_text()
            return "starting Coney" in self.log.read_text()

        until(f"{self.place.name} to start", has_started)

    def owner(self) -> int:
        return pathlib.Path("/proc", self._first_process(), "task").stat().st_uid

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        enter = ["nsenter", "--target", self._first_process(), "--mount", "--uts", "--net", "--pid", "--root", "--wd",
                 f"--setuid={self.user}", f"--setgid={self.user}"]
        return subprocess.run([*enter, *self.environment, *words], check=False, capture_output=True, text=True,
                              timeout=6 * PATIENCE)

    def does(self, *words: str) -> str:
        done = self.run(*words)
        assert done.returncode == 0, f"{words} in {self.place.name}: {done.stdout}{done.stderr}"
        return done.stdout

    def end(self, how: signal.Signals = signal.SIGTERM) -> int:
        if self.process.poll() is None:
            first = self._first_process()
            os.kill(int(first), how) if first else self.process.kill()
        return self.process.wait(PATIENCE)
