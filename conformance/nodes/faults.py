"""What can happen to a cluster. Each fault is over when its function returns: the nodes run again, the links are whole.

A fault may need what is not there everywhere, such as root's rights: see `possible`.
"""

import contextlib
import json
import shutil
import signal
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass

from conformance.broker import SLOWDOWN
from conformance.replay import management

from .log_file import synced_blocks

QUEUES = [f"crash.{number}" for number in range(4)]  # of the load
PATIENCE = 60.0 * SLOWDOWN  # seconds until a node that has lost something has all again


def any_node(cluster, chance):
    return chance.randrange(len(cluster.nodes))


def until(what, condition):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited in vain for {what}")
        time.sleep(0.05)


# ---- processes ----

def kill(cluster, chance):
    number = any_node(cluster, chance)
    cluster.kill_node(number)
    cluster.restart_nodes(number)


def kill_two(cluster, chance):
    numbers = chance.sample(range(len(cluster.nodes)), 2)
    for number in numbers:
        cluster.kill_node(number)
    cluster.restart_nodes(*numbers)


def halt(cluster, chance):
    process = cluster.nodes[any_node(cluster, chance)].process
    process.send_signal(signal.SIGSTOP)
    time.sleep(chance.choice((0.1, 0.5, 1, 2, 5)) * chance.random())
    process.send_signal(signal.SIGCONT)


# ---- links ----

def interrupt(cluster, chance, ways):
    for way in ways:
        cluster.network.cut(*way)
    time.sleep(chance.choice((0.2, 1, 2, 6)) * chance.random())
    for way in ways:
        cluster.network.heal(*way)


def cut(cluster, chance):
    one, other = chance.sample(range(len(cluster.nodes)), 2)
    interrupt(cluster, chance, [(one, other), (other, one)])


def cut_one_way(cluster, chance):
    interrupt(cluster, chance, [tuple(chance.sample(range(len(cluster.nodes)), 2))])


def cut_off(cluster, chance):
    number = any_node(cluster, chance)
    others = [other for other in range(len(cluster.nodes)) if other != number]
    interrupt(cluster, chance, [way for other in others for way in ((number, other), (other, number))])


def slow(cluster, chance):
    """All that one node sends, also to clients."""
    number = any_node(cluster, chance)
    with cluster.network.slowed(number, chance.choice((1, 5, 20))):
        time.sleep(3 * chance.random())


# ---- disks ----

def small_disk(cluster):
    """The last node may have a file system of its own; see disk_for()."""
    return cluster.nodes[-1].directory / "data"


@contextlib.contextmanager
def disk_for(cluster, megabytes=500):
    """In memory, where this user may have it. What is on it stays when the node's directory is kept."""
    path = small_disk(cluster)
    path.mkdir()
    words = ["mount", "-t", "tmpfs", "-o", f"size={megabytes}m", "coney", path]
    if subprocess.run(words, check=False, stderr=subprocess.DEVNULL).returncode != 0:
        yield
        return
    try:
        yield
    finally:
        copy = path.with_name("disk")
        if cluster.nodes[-1].kept:
            shutil.copytree(path, copy, ignore=shutil.ignore_patterns("*.sock"))
        subprocess.run(["umount", "--lazy", path], check=False)


def fill(file):
    """Until there is no space. The node may have given some back since the last call."""
    with contextlib.suppress(OSError):
        while file.write(bytes(1 << 20)):
            file.flush()


def ask(node, method, path, **body):
    """Its HTTP API. A node with a full disk may refuse."""
    return management.request(node, {"method": method, "path": f"/api/{path}", "body": body})


def full_disk(cluster, chance):
    """Another program takes all space until the node blocks its publishers and lives on its reserve."""
    node = cluster.nodes[-1]
    said, filling = node.listen(), small_disk(cluster) / "filling"
    with open(filling, "wb", buffering=0) as file:
        def has_alarm():
            fill(file)
            return "disk alarm:" in said()

        until("a disk alarm", has_alarm)
        ask(node, "PUT", "queues/%2F/backlog", durable=True)
        time.sleep(3 * chance.random())
        file.truncate(0)
    filling.unlink()
    until("the end of the disk alarm", lambda: "disk alarm cleared" in said())
    ask(node, "DELETE", "queues/%2F/backlog")


def lose_disk(cluster, chance):
    await_copies(cluster)
    number = any_node(cluster, chance)
    cluster.kill_node(number)
    for path in (cluster.nodes[number].directory / "data").iterdir():
        if path.is_dir():
            shutil.rmtree(path)
        else:
            path.unlink()
    cluster.restart_nodes(number)
    await_copies(cluster)


def damage_log(cluster, chance):
    """A few bytes of what was synced: what is damaged at the very end cannot be told from what was never written."""
    await_copies(cluster)
    number = any_node(cluster, chance)
    node = cluster.nodes[number]
    cluster.kill_node(number)
    logs = (node.directory / "data" / "wal").glob("*.wal")
    log, at, size = chance.choice([(log, *block) for log in sorted(logs) for block in synced_blocks(log)])
    with open(log, "r+b") as file:
        file.seek(at + chance.randrange(size - 16))
        file.write(chance.randbytes(16))
    said = node.listen()
    cluster.restart_nodes(number)
    until("a word about the damage", lambda: "is damaged; a copy of the block is in" in said())
    await_copies(cluster)


def await_copies(cluster):
    """All nodes have what the queues have now. Only then may one of them lose something."""
    def members(queue):
        words = [*cluster.tool(), "-q", "quorum_status", queue, "--formatter", "json"]
        answer = subprocess.run(words, check=False, capture_output=True, text=True)
        return json.loads(answer.stdout) if answer.returncode == 0 else []

    deadline = time.monotonic() + PATIENCE
    for queue in QUEUES:
        last = 0
        while True:
            # Without an answer of the leader the rows have no indexes.
            rows = [row for row in members(queue) if row["Last Log Index"] is not None]
            last = last or max((row["Last Log Index"] for row in rows), default=0)
            has_all = [row for row in rows if row["Membership"] == "voter" and row["Last Log Index"] >= last > 0]
            if len(has_all) == len(rows) == len(cluster.nodes):
                break
            if time.monotonic() > deadline:
                raise TimeoutError(f"{queue} has not come to all nodes again: {rows}")
            time.sleep(0.05)


@dataclass(frozen=True)
class Fault:
    inflict: Callable
    weight: int = 1  # how often, compared to the others
    possible: Callable = lambda cluster: True


def has_network(cluster):
    return cluster.network is not None


def has_small_disk(cluster):
    return small_disk(cluster).is_mount()


FAULTS = {
    "kill": Fault(kill, 6),
    "kill two": Fault(kill_two),
    "stand still": Fault(halt, 2),
    "cut": Fault(cut, 1, has_network),
    "cut one way": Fault(cut_one_way, 1, has_network),
    "cut off": Fault(cut_off, 1, has_network),
    "slow": Fault(slow, 1, has_network),
    "lose disk": Fault(lose_disk),
    "damage log": Fault(damage_log),
    "full disk": Fault(full_disk, 1, has_small_disk),
}
