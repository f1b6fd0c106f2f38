"""Writes the archives of this folder. CONEY_BINARY has to be release 0.4.0, with its coneyctl beside it."""

import dataclasses
import json
import pathlib
import shutil
import socket
import subprocess
import sys
import tarfile
import tempfile
import time
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import binary
from conformance.checks import expect
from conformance.golden import runs, sessions, trailers
from conformance.golden.stage import (
    CLUSTER_BACKUP,
    DATA,
    PARTS,
    GoldenBroker,
    Writing,
    running,
    single_node,
    three_nodes,
)
from conformance.waiting import until

# Each of these texts follows the name of a part in some body.
MARKS = ("run 0", "bare", "properties", "queued 1", "not released", "will", "retained 2")
# The history, the audit log and the lock describe the machine. The other files only hold disk space.
LEFT_OUT = ("history.sqlite*", "audit.sqlite*", "records.sqlite*", "lock", "reserve", "*.spare")


def retire_first_log_file(nodes: list[GoldenBroker]) -> None:
    logs = [min(node.data.glob("wal/*.wal")) for node in nodes]
    with nodes[0].amqp() as client:
        client.call("queue.declare", queue="filler", durable=True, arguments={"x-queue-type": "quorum"})
        client.call("confirm.select")

        def is_retired() -> bool:
            client.publish("filler", bytes(1_000_000), delivery_mode=2)
            client.wait("basic.ack")
            client.get("filler")
            return not any(log.exists() for log in logs)

        until("the first log file to go", is_retired, pause=0, patience=120)
        client.call("queue.delete", queue="filler")


def fill(nodes: list[GoldenBroker]) -> Writing:
    writing = Writing(began=time.time_ns() // 1_000_000)
    for part in PARTS:
        for number, subject in enumerate((runs, trailers, sessions)):
            subject.write(nodes[number % len(nodes)], part, writing)
        if part == PARTS[0]:
            retire_first_log_file(nodes)
    writing.ended = time.time_ns() // 1_000_000 + 1
    return writing


def content_of(folder: pathlib.Path) -> bytes:
    return b"".join(path.read_bytes() for path in folder.rglob("*") if path.is_file())


def write_data(folder: pathlib.Path) -> Writing:
    with running(single_node()) as (node,):
        writing = fill([node])
        expect(node.terminate() + node.alarming_lines(), [])
        shutil.copytree(node.data, folder, ignore=shutil.ignore_patterns(*LEFT_OUT))
    segments, log = content_of(folder / "segments"), content_of(folder / "wal")
    for mark in MARKS:
        paged, logged = (f"{part} {mark}".encode() for part in PARTS)
        expect((mark, paged in segments, logged in segments, logged in log), (mark, True, False, True))
    return writing


def write_cluster_backup(folder: pathlib.Path) -> Writing:
    with running(three_nodes()) as nodes:
        subprocess.run([*nodes[0].tool(), "await_online_nodes", "3"], check=True)
        writing = fill(nodes)
        subprocess.run([*nodes[0].tool(), "backup", "--cluster", folder], check=True)
        expect([line for node in nodes for line in node.alarming_lines()], [])
    return writing


def without_owner(member: tarfile.TarInfo) -> tarfile.TarInfo:
    member.uid = member.gid = member.mtime = 0
    member.uname = member.gname = ""
    return member


def pack(archive: pathlib.Path, write: Callable[[pathlib.Path], Writing]) -> None:
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        writing = write(folder / "files")
        (folder / "writing.json").write_text(json.dumps(dataclasses.asdict(writing)))
        content = content_of(folder)
        of_machine = (f"@{socket.gethostname()}", f"{tempfile.gettempdir()}/", str(binary().parent))
        expect([text for text in of_machine if text != "@localhost" and text.encode() in content], [])
        with tarfile.open(archive, "x:xz") as packed:
            for path in sorted(folder.iterdir()):
                packed.add(path, path.name, filter=without_owner)


if __name__ == "__main__":
    version = subprocess.run([binary(), "--version"], check=True, capture_output=True, text=True).stdout
    if "0.4.0" not in version:
        sys.exit(f"{binary()} is {version.strip()}, and not release 0.4.0")
    for path, writer in (DATA, write_data), (CLUSTER_BACKUP, write_cluster_backup):
        if not path.exists():  # A golden file is never replaced.
            pack(path, writer)
