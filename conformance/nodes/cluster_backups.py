"""Backups of whole clusters, their schedule, and clusters that start from them."""

import contextlib
import pathlib
import shutil
import sys
import tarfile
import tempfile

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import BrokerFailed, free_port, start_together
from conformance.checks import check, expect, run_all
from conformance.mqtt import stage as mqtt
from conformance.mqtt.steps import expect_retained
from conformance.nodes.joining import PERSISTENT, SECRET, Peer, drain, listing, nodes, publish, unstarted
from conformance.nodes.traffic import Traffic
from conformance.streams import stage as streams
from conformance.waiting import until

# The first version of the format, with what fill() stores.
GOLDEN = pathlib.Path(__file__).with_name("cluster-backup-1.tar.xz")
QUORUM = {"x-queue-type": "quorum"}
BODIES = [b"%d" % number for number in range(20)]
QUEUES = {"first": {}, "second": {"x-max-priority": 3}, "third": {}, "mirrored": {}, "quorum": QUORUM,
          "lone": {**QUORUM, "x-quorum-initial-group-size": 1}}


class Member(Peer):
    def __init__(self, backup, *words, **options):
        super().__init__(*words, **options)
        self.backup = backup
        self.add_listener("mqtt")
        self.add_listener("stream")

    def command(self):
        return [*super().command(), *(("--restore", self.backup) if self.backup else ())]

    def backup_findings(self):
        return sorted(row["kind"] for row in self.ctl_json("list_findings") if row["kind"].startswith("backup"))


def members(*backups, peers=(1, 2, 3)):
    links = free_port()
    return unstarted(*(Member(backup, number, links, [SECRET, *listing(*peers)])
                       for number, backup in enumerate(backups, 1)))


@contextlib.contextmanager
def started(*backups, **options):
    with members(*backups, **options) as (_, made):
        start_together(made)
        for node in made:
            node.ctl("await_online_nodes", "3")
        yield made


@contextlib.contextmanager
def alone(backup):
    with nodes(Member(backup, 4, free_port(), ())) as (node,):
        yield node


def delayed(milliseconds):
    return pika.BasicProperties(delivery_mode=2, headers={"x-delay": milliseconds})


def declare_delay(channel):
    channel.exchange_declare("later", "x-delayed-message", durable=True, arguments={"x-delayed-type": "fanout"})
    channel.confirm_delivery()


def fill(made):
    made[0].ctl("set_policy", "ha", "^mirrored$", '{"ha-mode": "all"}')
    for number, (name, arguments) in enumerate(QUEUES.items()):
        with made[number % 3].channel() as channel:
            channel.queue_declare(name, durable=True, arguments=arguments)
            channel.queue_bind(name, "amq.fanout")
            publish(made[0], name, b"consumed", *BODIES)
            channel.basic_get(name, auto_ack=True)
    with made[1].channel() as channel:
        declare_delay(channel)
        channel.basic_publish("later", "", b"waits", delayed(4_000_000_000))
    with mqtt.Place(made[2]) as place:
        place.connect("device", **mqtt.LASTING).subscribe("orders", 1).disconnect()
        place.connect("writer").publish("orders", retain=True)
    with streams.Place(made[1]) as place:
        writer = place.writer(name="writer")
        writer.publish(BODIES, first_id=1)
        writer.store("s", "reader", 7)
        expect(writer.stored("s", "reader"), 7)


def expect_queues(node, names=tuple(QUEUES)):
    with node.channel() as channel:
        channel.confirm_delivery()
        channel.basic_publish("amq.fanout", "", b"bound", PERSISTENT)
    expect({name: drain(node, name) for name in names}, {name: [*BODIES, b"bound"] for name in names})
    with streams.Place(node) as place:
        writer = place.writer(name="writer")
        expect((writer.stored("s", "reader"), writer.sequence("s", "writer")), (7, 20))
        writer.subscribe("s")
        expect(writer.read_up_to(19), dict(enumerate(BODIES)))
    with mqtt.Place(node) as place:
        expect_retained(place.connect("reader"), "#", ["orders"])


def await_replicas(node):
    def have_grown():
        with mqtt.Place(node) as place:
            rows = place.http("GET", "coney", "nodes", node.name, "replicas")
        return {"quorum", "mirrored", "s", "amq.delayed.later"} <= {row["name"] for row in rows} and all(
            row["state"] == "complete" for row in rows)

    until(f"replicas on {node.name}", have_grown)


@contextlib.contextmanager
def golden():
    with tempfile.TemporaryDirectory() as folder, tarfile.open(GOLDEN) as archive:
        archive.extractall(folder)
        yield pathlib.Path(folder, "all")


@check("three nodes that get the backup of a busy cluster become one cluster with all queues and their replicas")
def whole():
    large = [b"%d" % number + bytes(1_500_000) for number in range(40)]
    with started(None, None, None) as old:
        fill(old)
        with old[2].channel() as channel:
            channel.queue_declare("large", durable=True)
        publish(old[2], "large", *large)
        busy = Traffic(lambda: [pika.ConnectionParameters("127.0.0.1", node.port) for node in old], "busy", QUORUM, 1)
        busy.goes_on()
        backup = old[0].directory / "all"
        old[0].ctl("backup", "--cluster", str(backup))
        expect(busy.end(), [])
        expect(old[0].run("backup", "--cluster", str(backup)).returncode, 73)
        until("the audit entries", lambda: [run["result"] for run in old[1].ctl_json("backup_status")["runs"]] ==
              ["failed", "completed"])
        with started(backup, backup, backup) as new:
            for node in new:
                await_replicas(node)
            new[1].restart_cleanly()
            expect(drain(new[1], "large") == large, True)
            expect_queues(new[2])
            expect([row["name"] for row in new[2].ctl_json("list_audit", "--action", "restored")], [str(backup)])
            with mqtt.Place(new[1]) as place:
                expect(place.connect("device", **mqtt.LASTING).take().topic, "orders")
            logs = "".join(node.log.read_text() for node in new)
            expect(logs.count("queue 'amq.delayed.later' in vhost '/': 1 messages"), 1)
            expect([node.alarming_lines() for node in new], [[], [], []])


@check("nodes without a backup join the node that has one, and then outlive it")
def only_one_restores():
    with golden() as backup, members(None, None, backup) as (_, (one, two, three)):
        start_together([one, three])
        two.start()
        for node in one, two:
            await_replicas(node)
        three.crash()
        expect([drain(one, name) for name in ("quorum", "mirrored")], [BODIES, BODIES])


@check("the first version of a cluster's backup restores on one node, and on nodes without peer discovery")
def without_discovery():
    with golden() as backup:
        with alone(backup) as node:
            expect("queue 's' in vhost '/': 20 messages" in node.log.read_text(), True)
            expect_queues(node)
        with started(backup, backup, backup, peers=()) as made:
            await_replicas(made[2])
            made[2].crash()
            shutil.rmtree(made[2].directory / "data")
            made[2].restart()
            expect_queues(made[2])


@check("of nodes that each get their own backup only one serves, and it has the definitions of all queues")
def own_backups():
    with started(None, None, None) as old:
        fill(old)
        backups = [node.directory / "own" for node in old]
        for node, backup in zip(old, backups, strict=True):
            node.ctl("backup", str(backup))
        for peers in (1, 2, 3), ():
            with members(*backups, peers=peers) as (pool, made):
                failures = [start.exception() for start in [pool.submit(node.start) for node in made]]
                expect(sum(isinstance(each, BrokerFailed) and "separate broker" in str(each) for each in failures), 2)
                serving = made[failures.index(None)]
                expect_queues(serving, ["quorum", "mirrored"])
                expect(sorted(len(drain(serving, name)) for name in ("first", "second", "third")), [1, 1, 21])


@check("a backup names the queues of a node that is down, and has all others")
def node_down():
    with started(None, None, None) as made:
        fill(made)
        made[1].crash()
        backup = made[0].directory / "most"
        done = made[0].run("backup", "--cluster", str(backup), merged=True)
        gap = f"queue 'second' in vhost '/': its node {made[1].name} is down"
        expect((done.returncode, gap in done.stdout, done.stdout.count("queue '")), (75, True, 1))
        until("a finding", lambda: made[2].backup_findings() == ["backup_failed"])
        with alone(backup) as node:
            expect(gap in node.log.read_text(), True)
            expect_queues(node, set(QUEUES) - {"second"})
            expect(drain(node, "second"), [b"bound"])
        made[0].ctl("transfer_leadership", "quorum", made[2].name)  # A surviving leader vouches until it steps down.
        made[2].crash()
        done = made[0].run("backup", "--cluster", f"{backup}-last", merged=True)
        expect((done.returncode, "has no majority" in done.stdout, "queue 'quorum'" in done.stdout), (75, True, True))
        with alone(f"{backup}-last") as node:
            expect_queues(node, ["first", "quorum"])


@check("delayed messages that move to another node during a backup through the HTTP API are all in it")
def moving():
    with started(None, None, None) as (one, two, three):
        with one.channel() as channel:
            channel.queue_declare("due", durable=True)
        with three.channel() as channel:
            declare_delay(channel)
            channel.queue_bind("due", "later")
            for number in range(500):
                channel.basic_publish("later", "", b"%d" % number, delayed(1 + 4 * number))
        backup, seen = two.directory / "all", set()
        two.ctl("backup", "--cluster", str(backup), "--url", f"http://guest:guest@127.0.0.1:{two.management_port}")
        with alone(backup) as node:
            until("all delayed messages", lambda: seen.update(drain(node, "due")) or len(seen) == 500)


@check("the schedule keeps its last backups, goes on without its node, and reports failed and old backups")
def schedule():
    def complete_by(node):
        return [run for run in three.ctl_json("backup_status")["runs"]
                if run["result"] == "completed" and run["node"] == node.name]

    with started(None, None, None) as (one, two, three):
        folder = one.directory / "backups"
        folder.write_text("not a directory")
        three.ctl("set_backup_schedule", str(folder), "--every", "2s", "--keep", "2", "--max-age", "4s")
        until("two findings", lambda: two.backup_findings() == ["backup_failed", "backup_old"])
        folder.unlink()
        (folder / "mine").mkdir(parents=True)
        three.ctl("set_backup_schedule", str(folder), "--every", "2s", "--keep", "2")
        until("three backups", lambda: len(complete_by(one)) >= 3)
        expect(two.backup_findings(), [])
        one.crash()
        until("a backup by another node", lambda: complete_by(two) or complete_by(three))
        three.ctl("clear_backup_schedule")
        until("the last backup to end", lambda: not three.ctl_json("backup_status")["running"])
        expect(sorted(path.name[:5] for path in folder.iterdir()), ["coney", "coney", "mine"])
        expect("retention" in two.ctl("list_audit", "--kind", "backup"), True)
        until("the mark of a deleted backup", lambda: complete_by(one)[-1]["deleted"])
        expect(two.run("start_backup").returncode, 69)


if __name__ == "__main__":
    sys.exit(run_all())
