"""Three nodes for cluster.py: their queues, their clients, and what they take of the machine."""

import contextlib
import json
import os
import pathlib
import statistics
import subprocess
import sys
import time

import pika

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import ROOT
from conformance.cluster import SIZE, Cluster
from conformance.network import Network
from conformance.replay import management


def timed(action):
    began = time.monotonic()
    action()
    return time.monotonic() - began


def bench(uri, *words):
    command = [ROOT / "build/release/bin/coney-bench", "--uri", uri, "--json", "-", *map(str, words)]
    return json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)


def confirm_time(channel):
    """Seconds until every queue has confirmed a message."""
    return timed(lambda: channel.basic_publish("amq.fanout", "", b"x", pika.BasicProperties(delivery_mode=2), True))


class Nodes(Cluster):
    def http(self, number, method, path, body=None):
        request = {"method": method, "path": f"/api/{path}", "body": body, "show": True}
        return management.request(self.nodes[number], request)[0]["body"]

    def bench(self, number, *words):
        node = self.nodes[number]
        return bench(f"amqp://{node.host}:{node.port}", *words)

    @contextlib.contextmanager
    def publisher(self, number):
        node = self.nodes[number]
        with pika.BlockingConnection(pika.ConnectionParameters(node.host, node.port)) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            yield channel

    def declare(self, number, count, arguments):
        """Durable queues that are bound to amq.fanout; their names, once they serve."""
        self.queues = [f"q{n}" for n in range(count)]
        self.http(number, "POST", "definitions/%2F", {
            "queues": [{"name": name, "durable": True, "auto_delete": False, "arguments": arguments}
                       for name in self.queues],
            "bindings": [{"source": "amq.fanout", "destination": name, "destination_type": "queue", "routing_key": ""}
                         for name in self.queues]})
        self.purge()
        return self.queues

    def purge(self):
        with self.publisher(0) as channel:
            for name in self.queues:
                channel.queue_purge(name)

    def leader(self):
        """The node that leads most queues."""
        names = subprocess.check_output([*self.tool(), "-s", "list_queues", "leader"], text=True).split()
        return [self.name_of(number) for number in range(SIZE)].index(statistics.mode(names))

    def copies(self, queue):
        members = self.http(0, "GET", f"queues/quorum/%2F/{queue}/status")
        return sum(member["Membership"] == "voter" for member in members) if isinstance(members, list) else 1

    def await_copies(self):
        subprocess.run([*self.tool(number=self.leader()), "-q", "await_online_quorum_plus_one"], check=True,
                       stdout=subprocess.DEVNULL)

    @contextlib.contextmanager
    def cut_off(self, number):
        ways = [way for other in range(SIZE) if other != number for way in ((number, other), (other, number))]
        for way in ways:
            self.network.cut(*way)
        yield
        for way in ways:
            self.network.heal(*way)

    def _sum_of(self, file, *fields):
        rows = [pathlib.Path(f"/proc/{node.process.pid}/{file}").read_text().split() for node in self.nodes]
        return sum(int(row[field]) for row in rows for field in fields)

    def cpu(self):
        """Seconds of all nodes, user and system."""
        return self._sum_of("stat", 13, 14) / os.sysconf("SC_CLK_TCK")

    def memory(self):
        """Resident bytes of all nodes."""
        return self._sum_of("statm", 1) * os.sysconf("SC_PAGE_SIZE")


@contextlib.contextmanager
def running(apart):
    """`apart`: in network namespaces, where this user may have them."""
    nodes = Nodes(network=Network.make(SIZE) if apart else None)
    try:
        yield nodes.start()
        for complaint in nodes.stop():
            print(complaint)
    finally:
        nodes.kill()
