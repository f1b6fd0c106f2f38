"""Starts and stops the brokers of all Python suites and benchmarks, each on a free port in a temporary directory.

`Server` runs any program that speaks AMQP, `Coney` adds a configuration and a data directory, and `Broker` adds what
the suites need: listeners, the HTTP API, and a verdict on its end.
No other Python module starts a broker's process.
"""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import random
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Self

from .http_api import HttpApi
from .listeners import settings_of
from .waiting import LONG_PATIENCE, SLOWDOWN

ROOT = pathlib.Path(__file__).resolve().parent.parent
_CANDIDATES = ("build/release/bin/coney", "build/gate/bin/coney", "build/dev/bin/coney")
_PROTOCOL_HEADER = b"AMQP\x00\x00\x09\x01"
# The AMQP port answers a moment before the HTTP API and the local socket do. This line follows all three.
_STARTED = "Server startup complete"
# "key = value" for every broker that is started.
SETTINGS: list[str] = []

# Lines of the log that no check may cause: errors of the broker itself, and what a sanitizer, an assertion or
# an abort prints. Errors of a connection or a channel are the client's: a refused login, a fault that closes it.
FATAL = re.compile("Sanitizer|runtime error:|Assertion|Fatal glibc error|terminate called")
_ALARMING = re.compile(rf"\[critical\]|\[error\] <(?!connection>|channel>)|{FATAL.pattern}")


class BrokerFailed(Exception):
    """The broker did not start, or did not end as it should. The text has lines of its log."""


class CommandFailed(subprocess.CalledProcessError):
    """Its text includes what the command has printed."""

    def __str__(self) -> str:
        return f"{super().__str__()}\n{self.stdout}{self.stderr or ''}"


def binary():
    """Path of the broker to check: $CONEY_BINARY, else the first that is built of release, gate and dev."""
    if os.environ.get("CONEY_BINARY"):
        return pathlib.Path(os.environ["CONEY_BINARY"])
    for candidate in _CANDIDATES:
        if (ROOT / candidate).exists():
            return ROOT / candidate
    raise BrokerFailed("no broker is built: neither " + " nor ".join(_CANDIDATES))


_reserved: list[socket.socket] = []


def free_port():
    """Below those that the system gives to outgoing connections, which may take it meanwhile.

    No other process gets the same one from here while this one lives: a broker may take its time to listen.
    """
    while True:
        port = random.randrange(17_000, 25_000)
        reservation = socket.socket(socket.AF_UNIX)
        with socket.socket() as probe:
            try:
                probe.bind(("", port))  # no address of this machine has it
                reservation.bind(f"\0coney-port-{port}")
            except OSError:  # somebody has it
                reservation.close()
                continue
        _reserved.append(reservation)
        return port


def accepts(port: int) -> bool:
    try:
        socket.create_connection(("127.0.0.1", port), 1).close()
        return True
    except OSError:
        return False


def serves(port, host="127.0.0.1"):
    """True when an AMQP broker greets on the port."""
    try:
        with socket.create_connection((host, port), 1) as link:
            link.sendall(_PROTOCOL_HEADER)
            return link.recv(7)[:3] == b"\x01\x00\x00"
    except OSError:
        return False


class Judged:
    """As a context, it starts a broker or a cluster, and at the end raises BrokerFailed if stop() complains.

    If the body has failed, the complaints become a note of its exception, because they may name the cause.
    """

    start: Callable[..., Any]
    stop: Callable[..., list[str]]
    kill: Callable[[], None]

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, _kind: object, error: BaseException | None, _traceback: object) -> None:
        try:
            complaints = "" if isinstance(error, KeyboardInterrupt) else "\n".join(self.stop()[:20])
        finally:
            self.kill()
        if complaints and isinstance(error, Exception):
            error.add_note(complaints)
        elif complaints:
            raise BrokerFailed(complaints)


class Server:
    """The process of a broker. A subclass provides command(), and is_ready() if an AMQP greeting is not enough."""

    start_patience, stop_patience, poll_interval = 60.0, 20.0, 0.005  # seconds
    # A process in its own session gets no signal from the terminal, and is killed with all its children. Without one
    # it stays in the process group of its suite, which the runner kills.
    own_session = True
    environment: Mapping[str, str] | None = None

    def __init__(self, host: str = "127.0.0.1") -> None:
        self.host, self.port = host, free_port()
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="coney-server-"))
        self.log = self.directory / "log"  # the standard output and error of every start
        self.process: subprocess.Popen[bytes] | None = None
        self.kept = False    # whether kill() leaves its data and log
        self._awaited: subprocess.Popen[bytes] | None = None  # the process whose exit code a check has taken

    def command(self) -> list[str | pathlib.Path]:
        raise NotImplementedError

    def is_ready(self, logged: Callable[[], str]) -> bool:
        """`logged` returns the output since this start."""
        return serves(self.port, self.host)

    @property
    def uri(self) -> str:
        return f"amqp://guest:guest@{self.host}:{self.port}/"

    @property
    def pid(self) -> int:
        assert self.process
        return self.process.pid

    def start(self, patience: float | None = None) -> Self:
        """Blocks until the broker serves. Otherwise it calls kill() and raises BrokerFailed."""
        try:
            logged = self.listen()
            self._launch()
            self._wait_until_it_serves(logged, patience or self.start_patience)
        except BaseException:  # an interruption, too
            self.kill()
            raise
        return self

    def restart(self, patience=None):
        """After its end, on what it has stored. BrokerFailed as from start()."""
        return self.start(patience)

    def restart_cleanly(self) -> None:
        """Ends it with SIGTERM, and starts it on what it has stored. Raises BrokerFailed if either fails."""
        if complaints := self.terminate():
            raise BrokerFailed("\n".join(complaints))
        self.start()

    def await_exit(self) -> int:
        """Returns the exit code after a check has made the broker end. stop() does not complain of this end."""
        assert self.process
        code = self.process.wait(self.stop_patience * SLOWDOWN)
        self._awaited = self.process
        return code

    def _launch(self):
        command = self.command()
        with open(self.log, "ab") as log:
            try:
                self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log,
                                                stderr=subprocess.STDOUT, env=self.environment,
                                                start_new_session=self.own_session)
            except OSError as error:
                raise BrokerFailed(f"{command[0]}: {error}") from error

    def listen(self):
        """Returns a function that gives what the broker has logged since this call."""
        self.log.touch()
        begin = self.log.stat().st_size
        return lambda: self.log.read_bytes()[begin:].decode(errors="replace")

    def _wait_until_it_serves(self, logged, patience):
        deadline = time.monotonic() + patience * SLOWDOWN
        while not self.is_ready(logged):
            if not self.alive() or time.monotonic() > deadline:
                tail = self.log.read_text(errors="replace")[-2000:]
                raise BrokerFailed(f"{' '.join(map(str, self.command()))} does not serve:\n{tail}")
            time.sleep(self.poll_interval)

    def alive(self):
        return self.process is not None and self.process.poll() is None

    def crash(self) -> None:
        """Sends SIGKILL and waits for the exit. The data stay for restart()."""
        if self.process is None:
            return
        if self.own_session:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal.SIGKILL)
        self.process.kill()
        self.process.wait()

    def kill(self):
        self.crash()
        if not self.kept:
            shutil.rmtree(self.directory, ignore_errors=True)

    def stop(self, patience=None):
        """SIGTERM; a list of complaints: slow, wrong exit code, alarming lines in the log."""
        complaints, exit_code = [], self.process.poll()
        if exit_code is None:
            complaints += self.terminate(patience)
        elif self.process is not self._awaited:
            complaints.append(f"the broker ended by itself with exit code {exit_code}")
        complaints += [f"log: {line}" for line in self.alarming_lines()]
        self.kill()
        return complaints

    def terminate(self, patience=None):
        """SIGTERM, and what was wrong with that. Its data stay for restart()."""
        patience = patience or self.stop_patience
        self.process.send_signal(signal.SIGTERM)
        try:
            code = self.process.wait(patience * SLOWDOWN)
        except subprocess.TimeoutExpired:
            return [f"the broker still runs {patience * SLOWDOWN} s after SIGTERM"]
        return [] if code == 0 else [f"exit code {code} after SIGTERM"]

    def alarming_lines(self) -> list[str]:
        return []


class Coney(Server):
    """Coney with its defaults, except for the AMQP port and `settings`, which are lines of its configuration."""

    def __init__(self, program: pathlib.Path, settings: Sequence[str] = (), host: str = "127.0.0.1",
                 within: Sequence[str] = ()) -> None:
        """`within` goes in front of the command, and `host` is the address at which the broker is then reached."""
        super().__init__(host)
        self.program, self.within = program, within  # a new one counts from the next start on
        self.config = self.directory / "coney.conf"
        self.configure(f"listeners.tcp.default = {self.port}", *settings)

    def configure(self, *lines: str) -> None:
        """Adds lines to the configuration, which count from the next start on and override earlier ones."""
        text = "".join(f"{line}\n" for line in lines)
        with self.config.open("a") as config:
            config.write(text)
        if re.search(r"^shards *=", text, re.MULTILINE):  # The broker would prefer the variable to its file.
            inherited = self.environment or os.environ
            self.environment = {name: value for name, value in inherited.items() if name != "CONEY_SHARDS"}

    def command(self) -> list[str | pathlib.Path]:
        return [*self.within, self.program, "--config", self.config, "--data-dir", self.directory / "data"]

    def _launch(self) -> None:
        (self.directory / "data").mkdir(exist_ok=True)
        super()._launch()

    def tool(self, name="coneyctl"):
        """The command line tool for this broker, by one of its names, as the words that start it."""
        return [str(self.program.parent / name), "--data-dir", str(self.directory / "data")]

    def run(self, *words: str | pathlib.Path, name: str = "coneyctl",
            merged: bool = False) -> subprocess.CompletedProcess[str]:
        """Runs the command line tool, which may fail. With `merged`, its `stdout` includes the standard error."""
        return subprocess.run([*self.tool(name), *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT if merged else subprocess.PIPE, text=True,
                              timeout=LONG_PATIENCE, check=False)

    def ctl(self, *words: str | pathlib.Path, name: str = "coneyctl", merged: bool = False) -> str:
        """Returns the output, without its banner, of a command that has to succeed, or raises CommandFailed."""
        done = self.run("--quiet", *words, name=name, merged=merged)
        if done.returncode != 0:
            raise CommandFailed(done.returncode, done.args, done.stdout, done.stderr)
        return done.stdout

    def ctl_json(self, *words: str, name: str = "coneyctl") -> Any:
        return json.loads(self.ctl(*words, "--formatter", "json", name=name))


class Broker(Coney, HttpApi, Judged):
    """The Coney that the suites check. It has the HTTP API and the metrics on free ports, and stop() judges its log."""

    start_patience, stop_patience, poll_interval = 30.0, 10, 0.02
    own_session = False

    def __init__(self, definitions=None, settings=(), host="127.0.0.1", within=(), listeners=(), advanced=None):
        """`listeners` are names from listeners.py, and `ports` has the port of each. `advanced` is advanced.config."""
        self.management_port, self.metrics_port = free_port(), free_port()
        self.ports = {name: free_port() for name in listeners}
        lines = [f"management.tcp.port = {self.management_port}", f"management.tcp.ip = {host}",
                 f"prometheus.tcp.port = {self.metrics_port}", f"prometheus.tcp.ip = {host}", "log.console = true",
                 "log.console.level = info", *settings_of(self.ports), *settings, *SETTINGS]
        if definitions:
            lines.append(f"load_definitions = {definitions}")
        super().__init__(binary(), lines, host, within)
        if advanced:
            (self.directory / "advanced.config").write_text(advanced)

    def add_listener(self, name: str) -> None:
        """It counts from the next start on."""
        self.ports[name] = free_port()
        self.configure(*settings_of({name: self.ports[name]}))

    def is_ready(self, logged: Callable[[], str]) -> bool:
        return _STARTED in logged() and super().is_ready(logged)

    def alarming_lines(self):
        lines = self.log.read_text(errors="replace").splitlines()
        return [line for line in lines if _ALARMING.search(line)]


def start_together(servers: Sequence[Server], patience: float | None = None) -> None:
    """Starts or restarts the nodes of a cluster, which may wait for each other. Raises the first BrokerFailed."""
    with concurrent.futures.ThreadPoolExecutor(len(servers)) as pool:
        list(pool.map(lambda server: server.start(patience), servers))
