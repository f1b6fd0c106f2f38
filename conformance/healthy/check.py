"""Healthy applications raise no finding on three nodes, and real trouble stays known through restarts."""

import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile
import urllib.request
from collections.abc import Callable, Iterator, Sequence
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import free_port
from conformance.checks import check, expect, run_all
from conformance.nodes.joining import Peer, cluster_of, publish
from conformance.waiting import PATIENCE, until

HERE = pathlib.Path(__file__).resolve().parent
CACHE = os.environ["CONFORMANCE_CACHE"]
WORKER = (sys.executable, "-m", "celery", "-A", "jobs", "worker", "--pool=solo", "--queues=celery,reminders")
SPRING = ("java", "-XX:TieredStopAtLevel=1", "-cp", f"{CACHE}/classes:{CACHE}/lib/*", "Shop")
QUORUM = {"x-queue-type": "quorum"}


def get(node: Peer, path: str) -> Any:
    return node.api("GET", f"/{path}")[1]


def findings(node: Peer) -> list[tuple[str, str]]:
    """The free space of the machine's disk is not up to the applications."""
    return [(one["kind"], one["name"]) for one in get(node, "coney/findings")["findings"] if one["kind"] != "disk_low"]


@contextlib.contextmanager
def application(nodes: Sequence[Peer], *command: str) -> Iterator[Callable[[str], int]]:
    """Yields a function that counts a word in the application's output."""
    addresses = ",".join(f"127.0.0.1:{node.port}" for node in nodes)
    environment = {**os.environ, "ADDRESSES": addresses, "C_FORCE_ROOT": "1"}
    with tempfile.NamedTemporaryFile() as log, \
            subprocess.Popen(command, cwd=HERE, env=environment, stdout=log, stderr=log) as process:
        output = pathlib.Path(log.name)
        try:
            yield lambda word: output.read_text().count(f"{word}\n")
        except AssertionError:
            print(command, output.read_text()[-1500:])
            raise
        finally:
            process.kill()


def quietly_until(nodes: Sequence[Peer], what: str, condition: Callable[[], object]) -> None:
    def holds() -> object:
        for node in nodes:
            expect(findings(node) if node.alive() else [], [])
        return condition()

    until(what, holds, 0.5, 6 * PATIENCE)


def await_work(nodes: Sequence[Peer], consumers: Sequence[Callable[[str], int]], messages: int) -> None:
    goals = [(count, count("handled") + messages) for count in consumers]
    quietly_until(nodes, "handled messages", lambda: all(count("handled") >= goal for count, goal in goals))


@check("Celery, Spring AMQP and MassTransit's traffic raise no finding, from their start through a rolling restart")
def healthy() -> None:
    with cluster_of(3) as nodes, contextlib.ExitStack() as running:
        client = running.enter_context(application(nodes, sys.executable, "jobs.py"))
        quietly_until(nodes, "the first tasks", lambda: client("sent"))
        consumers = []
        for command in (WORKER, (sys.executable, "bus.py"), SPRING):
            consumers.append(running.enter_context(application(nodes, *command)))
            await_work(nodes, consumers, 5)
        for node in nodes:
            expect(node.terminate(), [])
            await_work(nodes, consumers[-1:], 40)  # Only Spring's queues are replicated.
            node.restart()
            await_work(nodes, consumers, 20)
        await_work(nodes, consumers, 150)  # This outlasts every grace.
        quietly_until(nodes, "tasks that are held for a minute", lambda: any(
            one["age"] > 60 for one in get(nodes[0], "coney/queues/%2F/reminders/unacked")["messages"]))
        expect(get(nodes[0], "coney/findings")["complete"], True)


@check("dead letters and unroutable messages are still reported when every node has restarted")
def remembered() -> None:
    def await_findings(node: Peer) -> None:
        wanted = [("dead_letters", "pay_error"), ("unroutable", "amq.topic")]
        until("the findings", lambda: findings(node) == wanted and get(node, "coney/unroutable?stage=reported"),
              0.5, 3 * PATIENCE)

    with cluster_of(3) as nodes:
        with nodes[1].channel() as channel:
            channel.queue_declare("pay_error", durable=True, arguments=QUORUM)
            channel.basic_publish("amq.topic", "misspelt", b"")
        publish(nodes[2], "pay_error", b"payment")
        for node in nodes:
            await_findings(node)
            node.restart_cleanly()
            await_findings(node)


@check("a queue counts once as declared, created and deleted, in the overview and in the sum of the metrics")
def churn() -> None:
    events, ports = ("declared", "created", "deleted"), [free_port() for _ in range(3)]

    def metric(port: int, event: str) -> int:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as answer:
            return int(answer.read().decode().split(f"\nrabbitmq_queues_{event}_total ")[1].split()[0])

    with cluster_of(3) as nodes:
        for node, port in zip(nodes, ports, strict=True):
            node.configure(f"prometheus.tcp.port = {port}", "prometheus.tcp.ip = 127.0.0.1")
            node.restart_cleanly()
        nodes[0].ctl("await_online_nodes", "3")
        with nodes[1].channel() as maker, nodes[2].channel() as remover:
            for kind in ("classic", "quorum", "stream"):
                maker.queue_declare(kind, durable=True, arguments={"x-queue-type": kind})
                remover.queue_delete(kind)
        until("the deletions", lambda: sum(metric(port, "deleted") for port in ports) >= 3)
        for node in nodes:
            node.ctl("list_queues")  # This collects the statistics of all nodes.
            expect([get(node, "overview")["churn_rates"][f"queue_{event}"] for event in events], [3, 3, 3])
        expect([sum(metric(port, event) for port in ports) for event in events], [3, 3, 3])


sys.exit(run_all())
