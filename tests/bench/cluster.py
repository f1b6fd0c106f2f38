"""What three nodes on this machine can do, beside the goals. Each part has a cluster of its own.

  ./dev bench cluster [--only PART]... [--runs N] [--time S] [--rounds N] [--gigabytes N] [--json FILE]
"""

import argparse
import concurrent.futures
import json
import os
import pathlib
import shutil
import signal
import statistics
import tempfile
import time

from cluster_nodes import Nodes, bench, confirm_time, running, timed
from storage_broker import MB, Figures

CONFIRMED = ("--persistent", "--confirms", "1000")
QUORUM = {"x-queue-type": "quorum"}


def rates(options, nodes: Nodes, *loads):
    """Medians of messages/s and of the CPU that all nodes take for one. `loads`: node and options; they take turns."""
    runs: list[list[tuple[float, float]]] = [[] for _ in loads]
    for _ in range(options.runs):
        for (number, *words), results in zip(loads, runs, strict=True):
            before = nodes.cpu()
            rate = nodes.bench(number, "throughput", "--identical", "--warm-up", "0", "--time", options.time,
                               *words)["delivered_per_second"]
            results.append((rate, (nodes.cpu() - before) / (rate * options.time) * 1e6))
            nodes.purge()
    return [tuple(statistics.median(column) for column in zip(*results, strict=True)) for results in runs]


def elsewhere(options, figures, nodes):
    """a plain queue on another node than its publisher and its consumer"""
    queue = ("--queue", *nodes.declare(0, 1, {}))
    loads = {"16 B, auto-ack": ("--auto-ack",), "16 B, acks": (), "1 KiB, acks": ("--size", 1024),
             "100 B, confirmed": ("--size", 100, *CONFIRMED), "1 KiB, confirmed": ("--size", 1024, *CONFIRMED)}
    for name, load in loads.items():
        (here, _), (there, _) = rates(options, nodes, (0, *queue, *load), (1, *queue, *load))
        figures.add(f"{name}: at the queue's node", here, "/s")
        figures.above(f"{name}: at another", 100 * there / here, "%", 50)


def definitions(_, figures, nodes):
    """many declarations"""
    def declare(number, count):
        return nodes.bench(number, "queues", "--queues", count, "--durable", "--keep")["declare_seconds"]

    figures.below("100,000 queues declared", declare(0, 100_000), "s", 60)
    nodes.kill_node(2)
    shutil.rmtree(nodes.nodes[2].directory / "data")
    figures.below("a new node has them", timed(lambda: nodes.restart_node(2)), "s", 30)
    page = "queues?page=1&page_size=100&sort=messages&sort_reverse=true"
    times = [timed(lambda: nodes.http(1, "GET", page)) for _ in range(15)]
    figures.below("a page of them by length, at another node", 1000 * statistics.median(times), "ms", 100)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        slowest = max(pool.map(lambda number: declare(number, 5000), range(3)))
    figures.above("declarations at each of three nodes at once", 5000 / slowest, "/s", 1000)


def disk_alone(nodes, size, seconds):
    """Messages/s if the nodes only wrote and synced bodies, half a window while the other is on its way."""
    count, places = 500, 64
    bodies = bytes(count * size)

    def rate_at(node):
        with tempfile.TemporaryFile(dir=node.directory, buffering=0) as file:
            for _ in range(places):
                file.write(bodies)
            os.fsync(file)
            syncs, end = 0, time.monotonic() + seconds
            while time.monotonic() < end:
                os.pwrite(file.fileno(), bodies, syncs % places * len(bodies))
                os.fdatasync(file)
                syncs += 1
        return syncs * count / seconds

    with concurrent.futures.ThreadPoolExecutor() as pool:
        return statistics.mean(pool.map(rate_at, nodes.nodes))


def replicated(options, figures, nodes):
    """quorum queues of three members, confirms with a window of 1,000"""
    queue = ("--queue", *nodes.declare(0, 1, QUORUM))
    # The logs create their files.
    nodes.bench(0, "throughput", "--identical", "--messages", 400_000, "--size", 1024, *queue, *CONFIRMED)
    twenty = ("--queues", 20, "--publishers", 20, "--consumers", 20)
    for size, goal in ((100, 130_000), (1024, 110_000)):
        figures.add(f"{size} B: the disk alone", disk_alone(nodes, size, options.runs * options.time), "/s")
        for name, number, where in (("at the leader", 0, queue), ("at another node", 1, queue),
                                    ("20 queues", 0, twenty)):
            load = (*where, "--queue-type", "quorum", "--size", size, *CONFIRMED)
            [(rate, cpu)] = rates(options, nodes, (number, *load))
            figures.above(f"{size} B, {name}", rate, "/s", goal)
            figures.add(f"{size} B, {name}: CPU of all nodes", cpu, "us")
            if options.peer:
                theirs = bench(options.peer[number], "throughput", "--identical", *load,
                               "--time", options.runs * options.time)
                figures.above(f"{size} B, {name}: to the peer", rate / theirs["delivered_per_second"], "x", 15)


def idle(_, figures, nodes):
    """1,000 quorum queues that nobody uses, all nodes together"""
    memory = nodes.memory()
    nodes.declare(0, 1000, {**QUORUM, "x-queue-leader-locator": "balanced"})
    time.sleep(5)
    cpu, seconds = nodes.cpu(), 10
    time.sleep(seconds)
    figures.below("of a core", 100 * (nodes.cpu() - cpu) / seconds, "%", 3)
    figures.below("memory of each", (nodes.memory() - memory) / 1000 / 1024, "KiB", 64)


def boot(_, figures, nodes):
    """10,000 quorum queues; all nodes are killed and started"""
    nodes.declare(0, 10_000, {**QUORUM, "x-queue-leader-locator": "balanced"})
    for number in range(3):
        nodes.kill_node(number)
    began = time.monotonic()
    nodes.restart_nodes(0, 1, 2)
    with nodes.publisher(0) as channel:
        confirm_time(channel)
    figures.below("until each queue has confirmed a message", time.monotonic() - began, "s", 20)


def failover(options, figures, nodes):
    """from kill -9 of the node that leads most queues until each queue has confirmed a message at another node"""
    for count in (1, 1000):
        nodes.declare(0, count, QUORUM)
        pauses = []
        for _ in range(options.rounds):
            leader = nodes.leader()
            with nodes.publisher((leader + 1) % 3) as channel:
                confirm_time(channel)
                nodes.nodes[leader].process.kill()
                pauses.append(1000 * confirm_time(channel))
            nodes.kill_node(leader)
            nodes.restart_node(leader)
            nodes.await_copies()
        figures.below(f"{count} queues: median of {options.rounds}", statistics.median(pauses), "ms", 274)
        figures.below(f"{count} queues: the longest", max(pauses), "ms", 1000)


def silence(options, figures, nodes):
    """the node that leads 100 queues is cut off, or stands still"""
    if not nodes.network:
        return print("  needs network namespaces, which root may make")
    nodes.declare(0, 100, QUORUM)
    others, healed = [], []
    for turn in range(options.runs):
        leader = nodes.leader()
        with nodes.publisher(leader) as inside, nodes.publisher((leader + 1) % 3) as outside:
            with nodes.cut_off(leader):
                others.append(confirm_time(outside))
                time.sleep(0.3 + 2.3 * turn)
            healed.append(confirm_time(inside))
        nodes.await_copies()
    figures.below("the others go on, at the latest", max(others), "s", 3)
    figures.below("its own publishers after the cut, at the latest", max(healed), "s", 1)
    leader = nodes.leader()
    with nodes.publisher(leader) as inside, nodes.publisher((leader + 1) % 3) as outside:
        nodes.nodes[leader].process.send_signal(signal.SIGSTOP)
        figures.below("the others go on while it stands still", confirm_time(outside), "s", 3)
        time.sleep(30)
        nodes.nodes[leader].process.send_signal(signal.SIGCONT)
        figures.add("its own publishers when it wakes after 30 s", confirm_time(inside), "s")
        counts = {inside.queue_declare(name, passive=True).method.message_count for name in nodes.queues}
    sent = 2 * options.runs + 2
    return figures.below("messages too many or too few", max(abs(count - sent) for count in counts), "", 1)


def mirroring(options, figures, nodes):
    """a policy gives two mirrors to a deep queue that is in use, and takes them away"""
    [queue] = nodes.declare(0, 1, {})
    nodes.bench(0, "throughput", "--identical", "--queue", queue, "--consumers", 0, "--size", 10_000, *CONFIRMED,
                "--messages", int(options.gigabytes * 100_000))
    changes = (("mirrored", 3, "PUT", {"pattern": "", "definition": {"ha-mode": "all"}}), ("back", 1, "DELETE", None))
    with nodes.publisher(0) as channel:
        for name, copies, method, policy in changes:
            began, longest, memory = time.monotonic(), 0.0, 0
            nodes.http(0, method, "policies/%2F/mirrors", policy)
            while nodes.copies(queue) != copies:
                longest, memory = max(longest, confirm_time(channel)), max(memory, nodes.memory())
                time.sleep(0.02)
            figures.add(f"{options.gigabytes} GB {name}", time.monotonic() - began, "s")
            figures.add(f"{name}: the slowest confirm", 1000 * longest, "ms")
            figures.add(f"{name}: most memory of all nodes", memory / MB, "MB")


PARTS = {part.__name__: part for part in (elsewhere, definitions, replicated, idle, boot, failover, silence, mirroring)}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", action="append", choices=PARTS)
    parser.add_argument("--runs", type=int, default=3, help="medians of so many (3)")
    parser.add_argument("--time", type=float, default=2, help="seconds of one run (2)")
    parser.add_argument("--rounds", type=int, default=50, help="of failover (50)")
    parser.add_argument("--gigabytes", type=float, default=1, help="of mirroring (1)")
    parser.add_argument("--peer", nargs=2, metavar="URI",
                        help="two nodes of another cluster, beside `replicated`; its queue q0 is used, and stays")
    parser.add_argument("--json", type=pathlib.Path, help="write the figures to this file")
    options, figures = parser.parse_args(), Figures()
    for name in options.only or PARTS:
        print(f"{name}: {PARTS[name].__doc__}", flush=True)
        figures.part = f"{name}: "
        with running(apart=name == "silence") as nodes:
            PARTS[name](options, figures, nodes)
    if options.json:
        options.json.write_text(json.dumps(figures.all, indent=1) + "\n")


if __name__ == "__main__":
    main()
