"""Runs the two clients of the stream protocol's benchmark: coney-stream-bench, and perfTest of RabbitMQ's Go client.

Every function raises BrokerFailed if its client fails.
"""

import contextlib
import dataclasses
import json
import os
import pathlib
import re
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

from brokers import ROOT, BrokerFailed
from stream_brokers import Nodes

PERFTEST_VERSION = "v1.10.1"
_PERFTEST_MODULE = f"github.com/rabbitmq/rabbitmq-stream-go-client@{PERFTEST_VERSION}"
PATIENCE = 30  # Seconds.
# perfTest declares its stream with these arguments, and ends if the stream exists with others.
_ARGUMENTS = ("queue-leader-locator=least-leaders", "stream-max-segment-size-bytes=500000000")
_PERFTEST_RATES = re.compile(r"confirm +(?P<confirm>[\d,.]+) msg/s \| consume +(?P<consume>[\d,.]+) msg/s")
_PERFTEST_BEGINS = re.compile(r"publisher #1 on stream| offset first")
_PERFTEST_TIMESTAMP = 8  # perfTest puts so many bytes in front of each body.


class Result(NamedTuple):
    rate: float        # Messages per second.
    broker_cpu: float  # Microseconds per message, of all nodes together.
    client_cpu: float
    is_lower_bound: bool = False  # Whether the true rate is higher.


@dataclasses.dataclass
class Stream:
    """A stream, and the generator's commands for it."""

    generator: pathlib.Path
    nodes: Nodes
    name: str = f"coney-bench.{os.getpid()}"
    messages: int = 0  # Those that the generator has published.

    def run(self, *words: str, port: int | None = None) -> dict[str, Any]:
        command = [str(self.generator), f"--host={self.nodes.host}", f"--port={port or self.nodes.ports[0]}",
                   *(f"--pid={pid}" for pid in self.nodes.pids), f"--stream={self.name}", f"--timeout={PATIENCE}",
                   "--json", *words]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise BrokerFailed(f"{words[0]}: {done.stderr.strip()}")
        return dict(json.loads(done.stdout))

    def await_product(self) -> str:
        """Returns the broker's name and version when all its nodes accept clients."""
        deadline = time.monotonic() + PATIENCE
        while True:
            try:
                return str({self.run("identify", port=port)["product"] for port in self.nodes.ports}.pop())
            except BrokerFailed:
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.2)

    @contextlib.contextmanager
    def existing(self, *arguments: str) -> Iterator[None]:
        """Creates the stream with a replica on every node, and deletes it afterwards."""
        self.messages = 0
        self.run("create", f"--followers={len(self.nodes.pids) - 1}",
                 *(f"--argument={each}" for each in (*_ARGUMENTS, *arguments)))
        try:
            yield
        finally:
            self.run("delete")

    def publish(self, *words: str) -> Result:
        report = self.run("publish", f"--first={self.messages}", *words)
        self.messages += report["messages"]
        return _result_of(report)

    def read(self, *words: str) -> Result:
        report = self.run("read", f"--messages={self.messages}", *words)
        if len(self.nodes.pids) > 1 and report["replica"] != "follower":
            raise BrokerFailed("read: the broker advertises no follower")
        return _result_of(report)


def _result_of(report: dict[str, Any]) -> Result:
    return Result(report["messages_per_second"], report["broker_cpu_us_per_message"],
                  report["client_cpu_us_per_message"])


def built_perftest() -> pathlib.Path:
    """The first call builds perfTest from its Go module, which needs Go 1.27."""
    program = ROOT / "build" / "packages" / f"perftest-{PERFTEST_VERSION}"
    if not program.exists():
        print("Building perfTest.", flush=True)
        try:
            _build_perftest(program)
        except (OSError, subprocess.CalledProcessError) as error:
            raise BrokerFailed(f"perfTest cannot be built; it needs Go 1.27: {error}") from error
    return program


def _build_perftest(program: pathlib.Path) -> None:
    """Leaves the sizes of perfTest's socket buffers to the system.

    The client's default of 8 KiB is less than one packet of the loopback interface. A reader then gets 16 KiB every
    200 ms, whatever the broker does.
    """
    with tempfile.TemporaryDirectory() as temporary:
        sources = pathlib.Path(temporary)
        module = subprocess.check_output(["go", "mod", "download", "-json", _PERFTEST_MODULE], cwd=sources)
        subprocess.run(["cp", "--recursive", "--no-preserve=mode", f"{json.loads(module)['Dir']}/.", sources],
                       check=True)
        file = sources / "perfTest" / "cmd" / "silent.go"
        options = "NewEnvironmentOptions()"
        file.write_text(file.read_text().replace(options, f"{options}.SetReadBuffer(0).SetWriteBuffer(0)"))
        subprocess.run(["go", "build", "-o", program, "./perfTest"], cwd=sources, check=True)


class _Sample(NamedTuple):
    second: int
    messages: float
    broker_cpu: float  # Seconds.
    client_cpu: float

    def since(self, earlier: _Sample) -> Result:
        messages = self.messages - earlier.messages
        if messages <= 0:
            raise BrokerFailed("perfTest has counted no messages")
        return Result(messages / (self.second - earlier.second),
                      (self.broker_cpu - earlier.broker_cpu) * 1e6 / messages,
                      (self.client_cpu - earlier.client_cpu) * 1e6 / messages)


def _cpu_seconds(pids: list[int]) -> float:
    rows = [pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split() for pid in pids]
    return sum(int(row[11]) + int(row[12]) for row in rows) / os.sysconf("SC_CLK_TCK")


def _sample_perftest(program: pathlib.Path, stream: Stream, counter: str, seconds: int, *words: str) -> list[_Sample]:
    """Returns a sample of perfTest's start and of each second. perfTest prints its mean rate since the start."""
    command = [str(program), f"--uris=rabbitmq-stream://guest:guest@{stream.nodes.host}:{stream.nodes.ports[0]}/%2f",
               f"--streams={stream.name}", "--no-color", *words]
    samples: list[_Sample] = []
    lines = []
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        watchdog = threading.Timer(seconds + PATIENCE, process.kill)
        watchdog.start()
        try:
            for line in process.stdout or ():
                lines.append(line)
                if (rates := _PERFTEST_RATES.search(line)) or _PERFTEST_BEGINS.search(line):
                    messages = float(rates[counter].replace(",", "")) * len(samples) if rates else 0
                    samples.append(_Sample(len(samples), messages, _cpu_seconds(stream.nodes.pids),
                                           _cpu_seconds([process.pid])))
                if len(samples) > seconds:
                    return samples
        finally:
            watchdog.cancel()
            process.kill()  # Its own --time is checked only every ten seconds.
    raise BrokerFailed(f"perfTest has ended early:\n{''.join(lines[-5:])}")


def perftest_publish(program: pathlib.Path, stream: Stream, body: int, seconds: int, max_bytes: int) -> Result:
    """The first second is not measured. Retention keeps the stream near `max_bytes`."""
    megabytes = max(1, max_bytes // 1_000_000)
    with stream.existing(f"max-length-bytes={megabytes * 1_000_000}"):
        samples = _sample_perftest(program, stream, "confirm", 1 + seconds, "--consumers=0", "--batch-size=100",
                                   f"--fixed-body={body - _PERFTEST_TIMESTAMP}", f"--max-length-bytes={megabytes}MB")
    return samples[-1].since(samples[1])


def perftest_read(program: pathlib.Path, stream: Stream, seconds: int) -> Result:
    """Reads what the generator has published. The second in which the history ends counts only if it is the first."""
    start, *samples = _sample_perftest(program, stream, "consume", seconds, "--publishers=0", "--crc-check",
                                       "--consumer-offset=first")
    # The counts are computed from rates, so they are not exact.
    busy = [sample for sample in samples if sample.messages < 0.97 * stream.messages]
    return busy[-1].since(start) if busy else samples[0].since(start)._replace(is_lower_bound=True)
