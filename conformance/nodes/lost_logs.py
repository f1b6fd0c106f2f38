"""Files of the write-ahead log that have vanished, for example because somebody wanted to free disk space."""

import concurrent.futures
import contextlib
import functools
import os
import pathlib
import re
import shutil
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import free_port
from conformance.checks import check, expect, run_all
from conformance.nodes.joining import Peer, cluster_of, drain, publish
from conformance.nodes.joining import nodes as started
from conformance.waiting import PATIENCE, until

LOSSES = {
    "its oldest log file": lambda files: files[0].unlink(),
    "its newest log file": lambda files: files[-1].unlink(),
    "the content of its newest log file": lambda files: files[-1].write_bytes(b""),
    "the end of its newest log file": lambda files: files[-1].write_bytes(files[-1].read_bytes()[:8192]),
    "all its log files": lambda files: [file.unlink() for file in files],
}


def log_files(node):
    """The files that hold a message. Each start of a node begins a new file."""
    return sorted(path for path in (node.directory / "data" / "wal").glob("*.wal") if b" message" in path.read_bytes())


def declare(node, kind):
    with node.channel() as channel:
        channel.queue_declare("q", durable=True, arguments={"x-queue-type": kind})


def replica(lose):
    """Only node one keeps both messages. The other two must not elect a leader while it is down."""
    with concurrent.futures.ThreadPoolExecutor() as pool, cluster_of(3) as (one, two, three):
        declare(one, "quorum")
        until("a complete third replica", lambda: three.run("transfer_leadership", "q", three.name).returncode == 0)
        expect(three.terminate(), [])
        publish(one, "q", b"first message")
        two.restart_cleanly()
        publish(one, "q", b"second message")
        one.crash()
        two.crash()
        lose(log_files(two))
        starts = [pool.submit(node.restart) for node in (two, three)]
        until("node two to notice the loss, or to serve",
              lambda: has_noticed(two) or starts[0].done())
        if starts[0].done():
            until("a leader", lambda: two.run("transfer_leadership", "q", two.name).returncode == 0)
        one.restart()
        for start in starts:
            start.result()
        until("the new leader", lambda: two.run("transfer_leadership", "q", two.name).returncode == 0)
        expect(drain(two, "q"), [b"first message", b"second message"])


def all_nodes(lose):
    with concurrent.futures.ThreadPoolExecutor() as pool, cluster_of(3) as made:
        declare(made[0], "quorum")
        publish(made[0], "q", b"first message")
        until("all nodes have the message", lambda: all(map(log_files, made)))
        for node in made:
            node.restart_cleanly()
        publish(made[0], "q", b"second message")
        until("all nodes have the message",
              lambda: all(b"second message" in log_files(node)[-1].read_bytes() for node in made))
        for node in made:
            node.crash()
            lose(log_files(node))
        starts = [pool.submit(node.restart) for node in made]
        until("the advice", lambda: all("recover_majority" in node.log.read_text() for node in made))
        made[0].ctl("stop_app")
        question = subprocess.run([*made[0].tool(), "recover_majority"], input="no\n", capture_output=True, text=True,
                                  check=False).stdout
        promised = int(re.search(r"queue 'q' .*: (\d+) message", question)[1])
        made[0].ctl("recover_majority", "--yes")
        made[0].ctl("start_app")
        starts[0].result()
        publish(made[0], "q", b"third message")
        made[0].restart_cleanly()
        expect(drain(made[0], "q")[promised:], [b"third message"])


def has_noticed(node):
    """The node waits because of its log, and has heard from a running node."""
    return re.search("its log is damaged.*it runs", node.log.read_text())


@contextlib.contextmanager
def ahead_of_the_last_node(size):
    """Yields the crashed nodes that have both messages. In a cluster of three, the running node has neither."""
    with concurrent.futures.ThreadPoolExecutor() as pool, cluster_of(size) as (*ahead, last):
        declare(ahead[0], "quorum")
        until("a complete replica", lambda: last.run("transfer_leadership", "q", last.name).returncode == 0)
        if size == 3:
            expect(last.terminate(), [])
        publish(ahead[0], "q", b"first message")
        for node in ahead:
            node.crash()
            node.restart()
        publish(ahead[0], "q", b"second message")
        for node in ahead:
            node.crash()
        if size == 3:
            pool.submit(last.restart)
        yield pool, ahead


def start_damaged(pool, nodes, lose):
    for node in nodes:
        lose(log_files(node))
    starts = [pool.submit(node.restart) for node in nodes]
    until("the nodes to notice the loss", lambda: all(map(has_noticed, nodes)))
    return starts


def files_put_back(lose, size=3):
    with ahead_of_the_last_node(size) as (pool, nodes):
        copies = {path: path.read_bytes() for node in nodes for path in log_files(node)}
        starts = start_damaged(pool, nodes, lose)
        for node in nodes:
            node.ctl("stop_app")
        for path, content in copies.items():
            path.write_bytes(content)
        for node in nodes:
            node.ctl("start_app")
        for start in starts:
            start.result()
        expect(drain(nodes[0], "q"), [b"first message", b"second message"])


@check("a node with a damaged log can continue alone, if the only undamaged node is behind")
def damaged_node_recovers():
    with ahead_of_the_last_node(3) as (pool, nodes):
        starts = start_damaged(pool, nodes, LOSSES["its newest log file"])
        for command in (["stop_app"], ["recover_majority", "--yes"], ["start_app"]):
            nodes[0].ctl(*command)
        starts[0].result()
        expect(drain(nodes[0], "q"), [b"first message"])
        until("the other node to tell why it waits", lambda: "to another cluster" in nodes[1].log.read_text())


@check("a node of a pair that has handed over its votes rejoins, and the other node shows the damage")
def pair_after_handover():
    with cluster_of(2) as (one, two):
        declare(one, "quorum")
        until("a complete replica", lambda: two.run("transfer_leadership", "q", two.name).returncode == 0)
        publish(one, "q", b"first message")
        expect(two.terminate(), [])
        log_files(two)[-1].unlink()
        two.restart(patience=2 * PATIENCE)
        until("the new leader", lambda: two.run("transfer_leadership", "q", two.name).returncode == 0)
        expect(drain(two, "q"), [b"first message"])
        expect(f"{two.name} has found damage" in one.ctl("list_findings"), True)


@check("damage that a node has found while it was alone does not count against it in a cluster")
def old_damage():
    links = free_port()
    with started(Peer(1, links), Peer(2, links)) as (one, two):
        declare(one, "quorum")
        publish(one, "q", b"first message")
        one.restart_cleanly()
        one.crash()
        (damaged,) = log_files(one)
        damaged.write_bytes(damaged.read_bytes().replace(b"first message", b"wrong message"))
        one.restart()
        expect("has found damage" in one.ctl("list_findings"), True)
        two.joins(one)
        until("a complete replica", lambda: two.run("transfer_leadership", "q", two.name).returncode == 0)
        publish(one, "q", b"second message")
        until("the damaged file to go", lambda: not damaged.exists())
        one.crash()
        one.restart()
        expect(drain(one, "q"), [b"second message"])
        expect("has found damage" in one.ctl("list_findings"), False)


@check("a node whose clock is years behind stores what it confirms, also after the loss of its disk")
def wrong_clock():
    (library,) = pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1")
    with cluster_of(3) as (one, _two, three):
        declare(one, "quorum")
        three.environment = {**os.environ, "LD_PRELOAD": str(library), "FAKETIME": "@2020-01-01 00:00:00",
                             "FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_FORCE_MONOTONIC_FIX": "0"}
        for body in b"first message", b"second message":
            three.crash()
            shutil.rmtree(three.directory / "data")
            three.restart(patience=2 * PATIENCE)
            publish(three, "q", body)
        expect(drain(one, "q"), [b"first message", b"second message"])


def forgotten_partner(keeps_disk):
    with cluster_of(2) as (one, two):
        declare(two, "quorum")
        publish(two, "q", b"first message")
        two.crash()
        log_files(two)[-1].unlink() if keeps_disk else shutil.rmtree(two.directory / "data")
        until("node two to be forgotten", lambda: one.run("forget_cluster_node", two.name).returncode == 0)
        until("the queue to go on", lambda: one.run("transfer_leadership", "q", one.name).returncode == 0)
        publish(one, "q", b"second message")
        two.restart(patience=2 * PATIENCE)
        until("the new leader", lambda: two.run("transfer_leadership", "q", two.name).returncode == 0)
        expect(drain(two, "q"), [b"first message", b"second message"])


def single_node(lose, kind):
    with cluster_of(1) as (node,):
        declare(node, kind)
        publish(node, "q", b"first message")
        node.restart_cleanly()
        publish(node, "q", b"second message")
        node.crash()
        lose(log_files(node))
        kept = [body for body in (b"first message", b"second message")
                if any(body in path.read_bytes() for path in log_files(node))]
        report = subprocess.run([node.program, "--fsck", node.directory / "data"], capture_output=True, check=False)
        expect(report.returncode, 1)
        node.restart()
        expect(any(".wal" in line for line in node.alarming_lines()), True)
        expect(drain(node, "q"), kept)


for what, how in LOSSES.items():
    check(f"a replica that has lost {what} rejoins, and leads with all messages")(functools.partial(replica, how))
    check(f"if each node has lost {what}, all wait for recover_majority")(functools.partial(all_nodes, how))
    for queue_type in ("classic", "quorum"):
        check(f"a single node that has lost {what} reports that, and keeps the rest of a {queue_type} queue")(
            functools.partial(single_node, how, queue_type))
    check(f"if two of three nodes have lost {what}, the files can be put back")(functools.partial(files_put_back, how))
check("a crashed node of a pair waits, so that its files can be put back")(
    functools.partial(files_put_back, LOSSES["its newest log file"], size=2))
for what, keeps in (("its disk", False), ("a log file", True)):
    check(f"a pair keeps its queues when the node that has lost {what} is forgotten")(
        functools.partial(forgotten_partner, keeps))

sys.exit(run_all())
