"""Backups and data directories with files that no broker has written."""

import contextlib
import os
import subprocess

from checks import check, expect

from conformance.broker import Broker
from conformance.waiting import LONG_PATIENCE


def make_device(path):
    path.symlink_to("/dev/zero")


def make_huge(path):
    path.touch()
    os.truncate(path, 1 << 40)


@contextlib.contextmanager
def replaced(path, make):
    aside = path.with_name("aside")
    if path.exists():
        path.rename(aside)
    make(path)
    yield
    path.unlink()
    if aside.exists():
        aside.rename(path)


def is_refused(node, path, words, makers=(os.mkfifo, make_device, make_huge)):
    for make in makers:
        with replaced(path, make):
            done = subprocess.run([node.program, "--config", node.config, *words], capture_output=True,
                                  text=True, timeout=LONG_PATIENCE, check=False)
        assert done.returncode > 0 and path.name in done.stderr, (path, make, done)


@check("a new volume takes a backup, and a restore refuses a FIFO, a device or a huge file in it")
def backup():
    with Broker() as node:
        volume, target = node.directory / "volume", node.directory / "target"
        (volume / "lost+found").mkdir(parents=True)
        node.ctl("backup", volume)
        expect(node.run("backup", volume).returncode, 73)
        for path in [path for path in volume.rglob("*") if path.is_file()]:
            is_refused(node, path, ("--data-dir", target, "--restore", volume))
        expect(target.exists(), False)


@check("a start, a check and an export refuse such a file in the data directory")
def data_directory():
    with Broker() as node:
        node.process.terminate()
        expect(node.await_exit(), 0)
        data = node.directory / "data"
        for words in (("--data-dir", data), ("--fsck", data), ("--export-definitions", data)):
            for name in ("format", "lock", "deliveries.map", "definitions.sqlite", "wal/0000000000000001.wal",
                         "segments/0000000000000001.seg"):
                is_refused(node, data / name, words)
            is_refused(node, data / "definitions.sqlite-wal", words, (os.mkfifo, make_device))
