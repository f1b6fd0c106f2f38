#!/usr/bin/env python3
"""Faults of every kind in a cluster of three nodes under load. `coney-crash` is the load, and has the books that show
whether a confirmed message was lost, one was made up, or one came again without its mark.

    conformance/nodes/kills.py                            one of each kind, as part of the conformance suites
    conformance/nodes/kills.py --faults 2000 --messages 100000000
    conformance/nodes/kills.py --only kill --seed 7       these kinds, chosen as with seed 7
    conformance/nodes/kills.py --alone --faults 20        kills of a standalone node

After each fault the cluster has to become whole again: all clients are served, and all that was confirmed has come.
Prints how long a queue has confirmed nothing, for each kind. When something is wrong, data and logs are kept.
"""

import argparse
import collections
import contextlib
import pathlib
import random
import re
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import SLOWDOWN, Broker, BrokerFailed, binary
from conformance.checks import SEED
from conformance.cluster import SIZE, Cluster
from conformance.network import Network
from conformance.nodes.faults import FAULTS, QUEUES, disk_for, has_network, has_small_disk

# What a node has to say of the faults of its disk.
EXPECTED = re.compile(r"<storage>.*?(is damaged; a copy of the block is in|"
                      r"the log cannot be written(?=.*No space left on device)|No space left on device)")


class Wrong(Exception):
    """The promise that was broken."""


class Alone(Broker):
    """A standalone node, which the fault `kill` can treat as a cluster."""

    def __init__(self):
        super().__init__()
        self.nodes = [self]

    def kill_node(self, _number):
        self.crash()

    def restart_nodes(self, _number):
        self.restart()


class Load:
    """The clients, in a process of their own."""

    def __init__(self, cluster, seed, rate):
        nodes = [word for node in cluster.nodes for word in ("--node", f"amqp://{node.host}:{node.port}")]
        command = [binary().parent / "coney-crash", *nodes, "--seed", str(seed), "--rate", str(rate)]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.messages = 0

    def whole(self):
        """Waits until the cluster is. The longest time in ms without a confirm since the last call."""
        try:
            self.process.stdin.write("whole\n")
            self.process.stdin.flush()
        except BrokenPipeError:
            pass    # it has said why
        words = self.process.stdout.readline().split()
        if words[:1] != ["whole"]:
            raise Wrong(" ".join(words) + "\n" + self.process.stdout.read())
        self.messages = int(words[1])
        return int(words[2])

    def finish(self):
        self.process.stdin.close()
        text = self.process.stdout.read()
        if self.process.wait() != 0:
            raise Wrong(text)
        return text

    def kill(self):
        self.process.kill()
        self.process.wait()


def memory(node):
    """Resident, in MB."""
    with open(f"/proc/{node.process.pid}/statm") as file:
        return int(file.read().split()[1]) * 4096 // 1_000_000


def say(text):
    print("\n".join("# " + line for line in text.splitlines()), flush=True)


def state(cluster):
    """Of the queues, as each node sees them."""
    lines = []
    for number, node in enumerate(cluster.nodes, 1):
        for words in (("list_queues", "name", "leader", "messages_ready", "messages_unacknowledged", "consumers"),
                      *(("quorum_status", queue, "--formatter", "csv") for queue in QUEUES)):
            answer = subprocess.run([*node.tool(), "-q", "--timeout", "5", *words], check=False, capture_output=True,
                                    text=True)
            lines.append(f"node {number}: {' '.join(words)}\n{answer.stdout}{answer.stderr}")
    return "\n".join(lines)


def summary(pauses):
    lines = [f"{'fault':16}{'times':>6}{'without confirms: median':>26}{'p99':>8}{'longest':>9} ms"]
    for kind, times in pauses.items():
        times = sorted(times)
        median, highest = times[len(times) // 2], times[len(times) * 99 // 100]
        lines.append(f"{kind:16}{len(times):6}{median:26}{highest:8}{times[-1]:9}")
    return "\n".join(lines)


def kinds_in_turn(kinds, chance):
    """Each once, then as chance has it."""
    yield from chance.sample(kinds, len(kinds))
    weights = [FAULTS[kind].weight for kind in kinds]
    while True:
        yield chance.choices(kinds, weights)[0]


def inflict(cluster, load, chosen, pauses):
    chance, began = random.Random(chosen.seed), time.monotonic()
    kinds = [kind for kind in chosen.only or FAULTS if FAULTS[kind].possible(cluster)]
    load.whole()
    for count, kind in enumerate(kinds_in_turn(kinds, chance), 1):
        if chosen.alone:  # It recovers so quickly that it would have little in its files.
            time.sleep(chance.random() / 2)
        at = time.strftime("%H:%M:%S")
        FAULTS[kind].inflict(cluster, chance)
        pause = load.whole()
        if not cluster.alive():
            raise Wrong("a node has ended by itself")
        pauses.setdefault(kind, []).append(pause)
        if chosen.verbose:
            say(f"{at} {kind}: {pause} ms")
        if count % 100 == 0:
            say(f"{count} faults, {load.messages} messages, {time.monotonic() - began:.0f} s, memory "
                f"{' '.join(str(memory(node)) for node in cluster.nodes)} MB")
        if count >= (chosen.faults or len(kinds)) and load.messages >= chosen.messages:
            return


def arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--faults", type=int, default=0, help="at least so many; 0: one of each kind")
    parser.add_argument("--messages", type=int, default=0, help="at least so many are confirmed")
    parser.add_argument("--seed", type=int, default=SEED, help="CONEY_SEED or 1 without it")
    parser.add_argument("--rate", type=int, default=20_000 // SLOWDOWN, help="messages/s at most")
    parser.add_argument("--shards", type=int, nargs="+", default=[], help="of each node in turn")
    kinds = parser.add_mutually_exclusive_group()
    kinds.add_argument("--only", action="append", choices=FAULTS, help="this kind; repeatable")
    kinds.add_argument("--alone", action="store_true", help="a standalone node, which is only killed")
    parser.add_argument("--verbose", action="store_true", help="a line for each fault")
    chosen = parser.parse_args()
    if chosen.alone:
        chosen.only = ["kill"]
    return chosen


def run(cluster, chosen):
    load, pauses = Load(cluster, chosen.seed, chosen.rate), {}
    try:
        inflict(cluster, load, chosen, pauses)
        say(load.finish())
    except (Wrong, TimeoutError):
        say(state(cluster))
        raise
    finally:
        load.kill()
        if pauses:
            say(summary(pauses))


def unexpected(complaints):
    """All but what the nodes had to say of their disks. Tells how often they did."""
    found = [EXPECTED.search(each) for each in complaints]
    for words, times in collections.Counter(match[1] for match in found if match).items():
        say(f"{times} times a node has said: {words}")
    return [each for each, match in zip(complaints, found, strict=True) if not match]


def judge(cluster, chosen):
    """What is wrong with it; empty: nothing."""
    for node in cluster.nodes:
        node.kept = True
    try:
        cluster.start()
        run(cluster, chosen)
        complaints = unexpected(cluster.stop())
    except (Wrong, BrokerFailed, TimeoutError) as failure:
        complaints = [str(failure)]
    for node in cluster.nodes:
        node.kept = bool(complaints)
    return [*complaints, *(f"kept: {node.directory}" for node in cluster.nodes if node.kept)]


def main():
    chosen = arguments()
    say(f"seed {chosen.seed}")
    needs = {FAULTS[kind].possible for kind in chosen.only or FAULTS}
    network = Network.make(SIZE) if has_network in needs else None
    # The alarm would block the publishers before the disk is full.
    cluster = Alone() if chosen.alone else Cluster(settings=["disk_free_limit.absolute = 0"], network=network)
    for node, shards in zip(cluster.nodes, chosen.shards, strict=False):
        node.configure(f"shards = {shards}")
    try:
        with disk_for(cluster) if has_small_disk in needs else contextlib.nullcontext():
            complaints = judge(cluster, chosen)
    finally:
        cluster.kill()
    print("\n".join([*complaints, "not ok" if complaints else "ok"]), "- nothing is lost, made up or comes again "
          "unsaid, whatever happens to the nodes\n1..1", flush=True)
    return 1 if complaints else 0


if __name__ == "__main__":
    sys.exit(main())
