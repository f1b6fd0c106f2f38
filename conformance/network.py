"""Machines of their own for brokers, as far as the network goes: Linux' network namespaces, joined by a bridge."""

import contextlib
import os
import random
import shutil
import socket
import subprocess


def _reserve_subnet(reservation):
    """Another run, or one that was killed, may hold a subnet. The socket keeps off the runs that start meanwhile."""
    taken = subprocess.run(["ip", "-brief", "address"], check=True, capture_output=True, text=True).stdout
    free = [f"10.213.{n}" for n in range(1, 255) if f"10.213.{n}." not in taken]
    while True:
        subnet = random.choice(free)
        with contextlib.suppress(OSError):
            reservation.bind(f"\0coney-subnet-{subnet}")
            return subnet


class Network:
    """`hosts` are their addresses; this machine reaches all of them. Needs root."""

    def __init__(self, size):
        self.tag = f"coney{os.getpid() % 100_000}"
        self.reservation = socket.socket(socket.AF_UNIX)
        subnet = _reserve_subnet(self.reservation)
        self.hosts = [f"{subnet}.{number}" for number in range(1, size + 1)]
        self.names = [f"{self.tag}-{number}" for number in range(1, size + 1)]
        try:
            self._run("link", "add", self.tag, "type", "bridge")
            self._run("addr", "add", f"{subnet}.254/24", "dev", self.tag)
            self._run("link", "set", self.tag, "up")
            for name, host in zip(self.names, self.hosts, strict=True):
                self._add(name, host)
        except BaseException:
            self.remove()
            raise

    @classmethod
    def make(cls, size):
        """None where it may not."""
        if os.geteuid() != 0 or not shutil.which("ip"):
            return None
        try:
            return cls(size)
        except subprocess.CalledProcessError:
            return None

    def _add(self, name, host):
        self._run("netns", "add", name)
        self._run("link", "add", name, "type", "veth", "peer", "name", "eth0", "netns", name)
        self._run("link", "set", name, "master", self.tag, "up")
        self._run("-n", name, "addr", "add", f"{host}/24", "dev", "eth0")
        for device in ("eth0", "lo"):
            self._run("-n", name, "link", "set", device, "up")

    def within(self, number):
        """What stands in front of a command that is to run there."""
        return ["ip", "netns", "exec", self.names[number]]

    def cut(self, sender, receiver):
        """Nothing that one sends reaches the other any more."""
        self._run("-n", self.names[sender], "route", "add", "blackhole", self.hosts[receiver])

    def heal(self, sender, receiver):
        self._run("-n", self.names[sender], "route", "del", "blackhole", self.hosts[receiver])

    @contextlib.contextmanager
    def slowed(self, number, rate):
        """What it sends leaves at so many Mbit/s, and some of it is lost."""
        self._run("netns", "exec", self.names[number], "tc", "qdisc", "add", "dev", "eth0", "root", "tbf",
                  "rate", f"{rate}mbit", "burst", "32kb", "latency", "100ms")
        try:
            yield
        finally:
            self._run("netns", "exec", self.names[number], "tc", "qdisc", "del", "dev", "eth0", "root")

    def remove(self):
        for name in self.names:
            subprocess.run(["ip", "netns", "del", name], check=False, stderr=subprocess.DEVNULL)
        subprocess.run(["ip", "link", "del", self.tag], check=False, stderr=subprocess.DEVNULL)

    @staticmethod
    def _run(*words):
        subprocess.run(["ip", *words], check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
