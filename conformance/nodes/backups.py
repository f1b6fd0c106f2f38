"""Backups of running nodes, and brokers that start from them."""

import contextlib
import itertools
import json
import pathlib
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import free_port
from conformance.checks import check, expect, run_all
from conformance.nodes.joining import Peer, cluster_of, drain, nodes, publish
from conformance.nodes.traffic import Traffic
from conformance.waiting import PATIENCE, freeze, until

# Each backup lies beside the definitions that its node exported. Three queues got 40 messages, half of them before a
# restart, and the first 5 were consumed.
RELEASED = pathlib.Path(__file__).with_name("backups-0.3.0.tar.xz")


class Restored(Peer):
    def __init__(self, backup, *words, **options):
        super().__init__(*words, **options)
        self.backup = backup

    def command(self):
        return [*super().command(), "--restore", self.backup]

    def refusal(self):
        done = subprocess.run(self.command(), capture_output=True, text=True, timeout=60, check=False)
        expect(done.returncode, 1)
        return done.stderr


@contextlib.contextmanager
def backup_of_single_node(bodies):
    with nodes(Peer(1, free_port(), is_alone=True)) as (node,):
        with node.channel() as channel:
            channel.queue_declare("q", durable=True)
        publish(node, "q", *bodies)
        busy = Traffic(lambda: [pika.ConnectionParameters("127.0.0.1", node.port)], "busy", {}, 0)
        busy.goes_on()
        node.ctl("backup", str(node.directory / "backup"))
        expect(busy.end(), [])
        yield node, node.directory / "backup"


@check("a backup of a busy node has its backlog from the log and from segments, and is restored only once")
def single():
    bodies = [b"%d" % number + bytes(500_000) for number in range(300)]
    with backup_of_single_node(bodies) as (node, backup):
        expect(any((backup / "segments").iterdir()), True)
        expect(node.run("backup", str(backup)).returncode, 73)
        node.ctl("add_vhost", "later")  # The backup has left the broker's own databases intact.
        node.crash()
        node.restart()
        expect("later" in node.ctl("list_vhosts"), True)
        with nodes(Restored(backup, 2, free_port(), is_alone=True)) as (restored,):
            expect("queue 'q' in vhost '/': 300 messages" in restored.log.read_text(), True)
            expect(drain(restored, "q") == bodies, True)
            restored.restart_cleanly()
            expect((drain(restored, "q"), restored.alarming_lines()), ([], []))


@check("a damaged or incomplete backup, or a directory with data, is refused before anything is changed")
def refusals():
    def flip(path):
        content = bytearray(path.read_bytes())
        content[len(content) // 2] ^= 1
        path.write_bytes(content)

    with backup_of_single_node([b"x"]) as (node, backup):
        copy = node.directory / "copy"
        restored = Restored(copy, 2, free_port(), is_alone=True)
        try:
            for name in ("manifest", "definitions.sqlite", f"wal/{next((backup / 'wal').iterdir()).name}"):
                for harm, word in ((flip, "damaged"), (pathlib.Path.unlink, "complete")):
                    shutil.copytree(backup, copy, dirs_exist_ok=True)
                    harm(copy / name)
                    expect((word in restored.refusal(), (restored.directory / "data").exists()), (True, False))
            node.terminate()
            restored.backup = backup
            shutil.copytree(node.directory / "data", restored.directory / "data")
            expect("already has data" in restored.refusal(), True)
        finally:
            restored.kill()


@check("the backup of a cluster's node starts a new cluster under any name, or a single node")
def from_cluster():
    with cluster_of(3) as (one, two, _):
        for node, name, kind in ((one, "far", "classic"), (two, "near", "classic"), (two, "copied", "quorum"),
                                 (two, "events", "stream")):
            with node.channel() as channel:
                channel.queue_declare(name, durable=True, arguments={"x-queue-type": kind})
            publish(node, name, b"a", b"b")
        backup = two.directory / "backup"
        two.ctl("backup", str(backup))
        links = free_port()
        with nodes(Restored(backup, 1, links), Peer(2, links)) as (first, second):
            expect("are not restored:\n  queue 'far'" in first.log.read_text(), True)
            expect("restores the backup without a majority" in first.log.read_text(), True)
            second.ctl("join_cluster", first.name)
            expect(second.members(), [first.name, second.name])
            expect([drain(second, name) for name in ("near", "copied")], [[b"a", b"b"]] * 2)
            with second.channel() as channel:
                channel.basic_qos(prefetch_count=2)
                events = channel.consume("events", arguments={"x-stream-offset": "first"}, inactivity_timeout=PATIENCE)
                expect([next(events)[2] for _ in range(2)], [b"a", b"b"])
            until("a second replica", lambda: second.name in first.ctl("quorum_status", "copied"))
        with nodes(Restored(backup, 4, free_port(), ())) as (single,):
            expect(drain(single, "copied"), [b"a", b"b"])
        publish(one, "copied", b"The old cluster goes on.")


@check("the backup of a leader that was paused has what the others have confirmed and declared, or says so")
def after_pause():
    with cluster_of(3) as (one, two, _):
        with one.channel() as channel:
            channel.queue_declare("old", durable=True, arguments={"x-queue-type": "quorum"})
        publish(one, "old", b"a")
        freeze(one.process)
        try:
            publish(two, "old", b"b")
            with two.channel() as channel:
                channel.queue_declare("new", durable=True)
            backup = one.directory / "backup"
            command = subprocess.Popen([*one.tool(), "backup", backup], stdout=subprocess.PIPE,
                                       stderr=subprocess.STDOUT, text=True)
        finally:
            one.process.send_signal(signal.SIGCONT)
        output = command.communicate(timeout=PATIENCE)[0]
        with nodes(Restored(backup, 4, free_port(), ())) as (restored,):
            assert drain(restored, "old") == [b"a", b"b"] or "queue 'old'" in output, output
            assert "new" in restored.ctl("list_queues", "name") or "the definitions" in output, output


def stored_in(node, queue):
    """Returns the body and the headers of every message."""
    arguments = {"x-stream-offset": "first"} if queue == "stream" else None
    with node.channel() as channel:
        count = channel.queue_declare(queue, passive=True).method.message_count
        channel.basic_qos(prefetch_count=count)
        messages = channel.consume(queue, arguments=arguments, inactivity_timeout=PATIENCE)
        return [(body, properties.headers) for _, properties, body in itertools.islice(messages, count)]


@check("the backups that release 0.3.0 took of a single node and of a cluster's node are restored whole")
def released():
    with tempfile.TemporaryDirectory() as folder, tarfile.open(RELEASED) as archive:
        archive.extractall(folder)
        for backup in (pathlib.Path(folder, "single"), pathlib.Path(folder, "member")):
            with nodes(Restored(backup, 1, free_port(), is_alone=True)) as (node,):
                exported = json.loads(node.ctl("export_definitions", "-"))
                for kind, definitions in json.loads(backup.with_suffix(".json").read_text()).items():
                    expect((kind, exported[kind]), (kind, definitions))
                for queue, first in (("classic", 5), ("quorum", 5), ("stream", 0)):
                    expect([(body, headers["number"]) for body, headers in stored_in(node, queue)],
                           [(b"message %d" % number, number) for number in range(first, 40)])
                node.ctl("authenticate_user", "ann", "secret")
                expect(node.alarming_lines(), [])


sys.exit(run_all())
