"""Files of the write-ahead log that have vanished, for example because somebody wanted to free disk space."""

import concurrent.futures
import functools
import pathlib
import re
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.checks import check, expect, run_all
from conformance.nodes.joining import cluster_of, drain, publish, restart
from conformance.waiting import until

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
        until("a complete third replica", lambda: three.run("transfer_leadership", "q", three.name)[0] == 0)
        expect(three.terminate(), [])
        publish(one, "q", b"first message")
        restart(two)
        publish(one, "q", b"second message")
        one.crash()
        two.crash()
        lose(log_files(two))
        starts = [pool.submit(node.restart) for node in (two, three)]
        until("node two to notice the loss, or to serve",
              lambda: "the log was damaged" in two.log.read_text() or starts[0].done())
        if starts[0].done():
            until("a leader", lambda: two.run("transfer_leadership", "q", two.name)[0] == 0)
        one.restart()
        for start in starts:
            start.result()
        until("the new leader", lambda: two.run("transfer_leadership", "q", two.name)[0] == 0)
        expect(drain(two, "q"), [b"first message", b"second message"])


def all_nodes(lose):
    with concurrent.futures.ThreadPoolExecutor() as pool, cluster_of(3) as made:
        declare(made[0], "quorum")
        publish(made[0], "q", b"first message")
        until("all nodes have the message", lambda: all(map(log_files, made)))
        for node in made:
            restart(node)
        publish(made[0], "q", b"second message")
        until("all nodes have the message",
              lambda: all(b"second message" in log_files(node)[-1].read_bytes() for node in made))
        for node in made:
            node.crash()
            lose(log_files(node))
        starts = [pool.submit(node.restart) for node in made]
        until("the advice", lambda: all("recover_majority" in node.log.read_text() for node in made))
        made[0].does("stop_app")
        question = subprocess.run([*made[0].tool(), "recover_majority"], input="no\n", capture_output=True, text=True,
                                  check=False).stdout
        promised = int(re.search(r"queue 'q' .*: (\d+) message", question)[1])
        made[0].does("recover_majority", "--yes")
        made[0].does("start_app")
        starts[0].result()
        publish(made[0], "q", b"third message")
        restart(made[0])
        expect(drain(made[0], "q")[promised:], [b"third message"])


def single_node(lose):
    with cluster_of(1) as (node,):
        declare(node, "classic")
        publish(node, "q", b"first message")
        restart(node)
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
    check(f"a single node that has lost {what} reports that, and keeps the rest")(functools.partial(single_node, how))

sys.exit(run_all())
