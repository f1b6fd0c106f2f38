"""Runs the loads of the stream protocol against Coney and RabbitMQ 4 in turn, and prints a table in Markdown."""

import argparse
import contextlib
import dataclasses
import os
import pathlib
import shutil
import tempfile
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

import rabbitmq4
import stream_brokers
from brokers import BrokerFailed
from storage_broker import BIN, Figures, forget_pages
from stream_brokers import Nodes
from stream_clients import Result, Stream, built_perftest, perftest_publish, perftest_read

LOADS = {"publish": "Publishing", "read": "Reading",
         "perftest-publish": "Publishing, perfTest", "perftest-read": "Reading, perfTest"}
CONEY, RABBITMQ = "coney", "rabbitmq"
SIZES, BODIES = (1, 3), (100, 1024)
GB = 1_000_000_000


class Row(NamedTuple):
    load: str
    nodes: int
    body: int

    def goal(self) -> float:
        """Returns the wanted rate as a multiple of RabbitMQ's."""
        return 1.2 if self == ("publish", 3, 1024) else 1


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument_group("the loads of the stream protocol").add_argument
    add("--nodes", action="append", type=int, choices=SIZES, help="run on so many nodes; repeatable (1 and 3)")
    add("--body", action="append", type=int, metavar="BYTES", help="the size of a body; repeatable (100 and 1024)")
    add("--broker", action="append", choices=(CONEY, RABBITMQ), help="run this broker; repeatable (both)")
    rabbitmq4.add_root_option(add)
    add("--rabbitmq", action="append", nargs="+", default=[], metavar=("HOST:PORT", "PID"),
        help="use a running RabbitMQ 4 with one or three processes; repeatable")
    add("--setting", action="append", default=[], metavar="LINE", help="a line for Coney's configuration; repeatable")
    add("--time", type=float, default=2, help="seconds of one run (2)")
    add("--runs", type=int, default=3, help="report the medians of so many runs of the generator (3)")
    add("--gigabytes", type=float, default=3, help="the most that one broker's nodes store together (3)")
    add("--window", type=int, default=10_000, help="the generator's most unconfirmed messages (10000)")
    add("--cold", action="store_true", help="evict the history from the page cache before it is read")
    add("--generator", type=pathlib.Path, default=BIN / "coney-stream-bench", help="the program coney-stream-bench")
    add("--perftest", type=pathlib.Path, help="the program perfTest (built into build/packages)")


def complaint_about(options: argparse.Namespace) -> str | None:
    for address, *pids in options.rabbitmq:
        if len(pids) not in SIZES or ":" not in address or not (address.rpartition(":")[2] + "".join(pids)).isdigit():
            return "--rabbitmq needs HOST:PORT, and one or three process ids"
    if options.rabbitmq and options.cold:
        return "--cold cannot evict the files of a running RabbitMQ; use --rabbitmq-root"
    if min(options.time, options.runs, options.gigabytes) <= 0:
        return "--time, --runs and --gigabytes have to be positive"
    return None


@dataclasses.dataclass
class Comparison:
    options: argparse.Namespace
    loads: list[str]
    results: dict[Row, dict[str, Result]] = dataclasses.field(default_factory=dict)
    titles: dict[str, str] = dataclasses.field(default_factory=lambda: {CONEY: "Coney", RABBITMQ: "RabbitMQ"})

    def start(self, stack: contextlib.ExitStack, size: int) -> dict[str, Stream]:
        """Starts the chosen brokers, which run until the stack is closed."""
        options, chosen = self.options, self.options.broker or (CONEY, RABBITMQ)
        brokers = {}
        if CONEY in chosen:
            brokers[CONEY] = stack.enter_context(stream_brokers.coney(options.coney, size, options.setting))
        if RABBITMQ in chosen and (nodes := self._rabbitmq(stack, size)):
            brokers[RABBITMQ] = nodes
        streams = {name: Stream(options.generator, nodes) for name, nodes in brokers.items()}
        products = {name: stream.await_product() for name, stream in streams.items()}
        self.titles[RABBITMQ] = products.get(RABBITMQ, self.titles[RABBITMQ])
        return streams

    def _rabbitmq(self, stack: contextlib.ExitStack, size: int) -> Nodes | None:
        for address, *pids in self.options.rabbitmq:
            if len(pids) == size:
                host, _, port = address.rpartition(":")
                return Nodes(host, [int(port)], [int(pid) for pid in pids], [])
        if self.options.rabbitmq_root:
            return stack.enter_context(stream_brokers.rabbitmq(self.options.rabbitmq_root, size))
        print(f"RabbitMQ is left out: neither --rabbitmq-root nor --rabbitmq provides {_nodes(size)}.")
        return None

    def run(self, streams: dict[str, Stream], size: int, body: int) -> None:
        options = self.options
        seconds, max_bytes = max(1, round(options.time)), int(options.gigabytes * GB / size)

        def in_turn(load: str, runs: int, action: Callable[[Stream], Result]) -> None:
            turns = [{name: _undisturbed(action, stream) for name, stream in streams.items()} for _ in range(runs)]
            if load in self.loads:
                medians = {name: _median([turn[name] for turn in turns]) for name in streams}
                self.results[Row(load, size, body)] = medians

        if {"publish", "read", "perftest-read"} & set(self.loads):
            with contextlib.ExitStack() as stack:
                for stream in streams.values():
                    stack.enter_context(stream.existing())
                in_turn("publish", options.runs, lambda stream: stream.publish(
                    f"--size={body}", f"--window={options.window}", f"--time={options.time}",
                    f"--max-bytes={max_bytes // options.runs}"))
                if "read" in self.loads:
                    in_turn("read", options.runs,
                            lambda stream: self._cooled(stream).read(f"--time={0 if options.cold else options.time}"))
                if "perftest-read" in self.loads:
                    in_turn("perftest-read", 1,
                            lambda stream: perftest_read(options.perftest, self._cooled(stream), seconds))
        if "perftest-publish" in self.loads:
            in_turn("perftest-publish", 1,
                    lambda stream: perftest_publish(options.perftest, stream, body, seconds, max_bytes))

    def _cooled(self, stream: Stream) -> Stream:
        if self.options.cold:
            for directory in stream.nodes.directories:
                forget_pages(directory / "data")
        return stream

    def show(self, figures: Figures, size: int, body: int) -> None:
        figures.part = f"{_nodes(size)}, {body} B: "
        for name in LOADS:
            results = self.results.get(Row(name, size, body), {})
            for broker, result in results.items():
                figures.add(f"{name}, {broker}: messages", result.rate, "/s or more" if result.is_lower_bound else "/s")
                figures.add(f"{name}, {broker}: CPU per message", result.broker_cpu, "us")
                figures.add(f"{name}, {broker}: the client's CPU", result.client_cpu, "us")
            if ratio := _ratio(results):
                figures.above(f"{name}, {CONEY} : {RABBITMQ}", ratio, "x", Row(name, size, body).goal())

    def table(self) -> str:
        lines = [["Load", "Nodes", "Body", self.titles[CONEY], self.titles[RABBITMQ], "Ratio", "Goal"]]
        for row in sorted(self.results, key=lambda row: (list(LOADS).index(row.load), row)):
            results, goal = self.results[row], row.goal()
            ratio = _ratio(results)
            lines.append([LOADS[row.load], str(row.nodes), f"{row.body:,} B", _cell(results.get(CONEY)),
                          _cell(results.get(RABBITMQ)), f"{ratio:.2f}" if ratio else "",
                          f"{goal}, {'met' if ratio >= goal else 'missed'}" if ratio else str(goal)])
        head, *rows = [f"| {' | '.join(line)} |" for line in lines]
        return "\n".join([head, "|---|--:|--:|--:|--:|--:|---|", *rows])


def _nodes(size: int) -> str:
    return "one node" if size == 1 else "three nodes"


def _undisturbed(action: Callable[[Stream], Result], stream: Stream) -> Result:
    """RabbitMQ leaves its messages in the page cache, and writing them out must not slow the next run."""
    os.sync()
    return action(stream)


def _median(results: Sequence[Result]) -> Result:
    """Returns the run with the median rate, so that the rate and the CPU times belong together."""
    return sorted(results)[(len(results) - 1) // 2]


def _ratio(results: dict[str, Result]) -> float | None:
    if len(results) < 2 or any(result.is_lower_bound for result in results.values()):
        return None
    return results[CONEY].rate / results[RABBITMQ].rate


def _cell(result: Result | None) -> str:
    if not result:
        return ""
    rate = float(f"{result.rate:.3g}")
    return f"{'at least ' * result.is_lower_bound}{rate:,.0f}; {result.broker_cpu:.2f} us ({result.client_cpu:.2f})"


def _obstacle(options: argparse.Namespace) -> str | None:
    needed = 2 * options.gigabytes + 2  # The margin is for logs, and for segments that retention has yet to delete.
    if shutil.disk_usage(tempfile.gettempdir()).free < needed * GB:
        return f"{tempfile.gettempdir()} has less than {needed:g} GB free; see --directory and --gigabytes"
    if not os.access(options.generator, os.X_OK):
        return f"{options.generator} is not a program; see --generator"
    return None


def measure(options: argparse.Namespace, loads: list[str], figures: Figures) -> list[str]:
    """Returns the failures. A failure ends the loads of its body size and number of nodes, and the others go on."""
    if obstacle := _obstacle(options):
        return [obstacle]
    failures: list[str] = []

    @contextlib.contextmanager
    def noting_failure(part: str) -> Iterator[None]:
        try:
            yield
        except (BrokerFailed, OSError) as failure:
            print(f"  FAILED: {failure}", flush=True)
            failures.append(f"{part}: {failure}")

    if not options.perftest and any(load.startswith("perftest") for load in loads):
        with noting_failure("perfTest"):
            options.perftest = built_perftest()
    comparison = Comparison(options, [load for load in loads if options.perftest or not load.startswith("perftest")])
    for size in options.nodes or SIZES:
        with noting_failure(_nodes(size)), contextlib.ExitStack() as stack:
            streams = comparison.start(stack, size)
            for body in options.body or BODIES:
                print(f"The stream protocol on {_nodes(size)}, with bodies of {body:,} B:", flush=True)
                with noting_failure(f"{_nodes(size)}, {body} B"):
                    comparison.run(streams, size, body)
                comparison.show(figures, size, body)
    print(f"\n{comparison.table()}")
    return failures
