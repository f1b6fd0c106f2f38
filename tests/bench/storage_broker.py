"""Coney on data that outlives it, loaded by coney-bench, and figures beside their goals."""

import json
import math
import os
import pathlib
import subprocess
import time

from brokers import ROOT, BrokerFailed, Coney

BIN = ROOT / "build" / "release" / "bin"
CONEY = pathlib.Path(os.environ.get("CONEY_BINARY") or BIN / "coney")  # The broker that is measured.
MB = 1024 * 1024


class Figures:
    """Lines of name, value, goal; a goal is the text and whether the value keeps it."""

    def __init__(self):
        self.all = {}
        self.part = ""  # in front of the names of the figures

    def add(self, name, value, unit, goal=None, kept=True):
        self.all[self.part + name] = value
        verdict = "" if goal is None else f"  goal {goal}: {'kept' if kept else 'MISSED'}"
        print(f"  {name:<52}{value:>14,.2f} {unit}{verdict}", flush=True)

    def below(self, name, value, unit, limit):
        self.add(name, value, unit, f"below {limit:,} {unit}", value < limit)

    def above(self, name, value, unit, limit):
        self.add(name, value, unit, f"at least {limit:,} {unit}", value >= limit)


class StorageBroker(Coney):
    """Coney that can be ended and started again on the same data."""

    def time_restart(self, how):
        """Seconds from the start of the process until it serves connections."""
        self.process.send_signal(how)
        self.process.wait()
        began = time.monotonic()
        self.restart(patience=math.inf)
        return time.monotonic() - began

    def messages(self, queue):
        """How many an idle queue has, as coneyctl says: counts are taken once a second."""
        command = [BIN / "coneyctl", "--data-dir", self.directory / "data", "--quiet",
                   "list_queues", "name", "messages", "--no-table-headers"]
        last, deadline = None, time.monotonic() + 30
        while time.monotonic() < deadline:
            listed = subprocess.run(command, capture_output=True, text=True, check=True).stdout
            # Empty while what a restart brings is counted.
            now = int(dict(line.split("\t") for line in listed.splitlines())[queue] or 0)
            if now and now == last:
                return now
            last = now
            time.sleep(1.5)
        raise BrokerFailed(f"{queue} has {last} messages")

    def rss(self):
        for line in pathlib.Path(f"/proc/{self.pid}/status").read_text().splitlines():
            if line.startswith("VmRSS:"):
                return int(line.split()[1]) * 1024
        return 0


def forget_pages(directory):
    """What of the files there is in the system's page cache goes."""
    for path in directory.rglob("*"):
        if not path.is_file():
            continue
        file = os.open(path, os.O_RDONLY)
        os.fsync(file)
        os.posix_fadvise(file, 0, 0, os.POSIX_FADV_DONTNEED)
        os.close(file)


def bench(options, broker, *mode):
    command = [options.bench, "--uri", broker.uri, "--pid", str(broker.pid), "--timeout", "60",
               "--json", "-", *mode]
    done = subprocess.run(command, capture_output=True, text=True, timeout=1800, check=False)
    if done.returncode != 0:
        raise BrokerFailed(done.stderr.strip())
    return json.loads(done.stdout)
