"""Nodes that begin alone, and what an operator does to join them."""

import concurrent.futures
import contextlib
import json
import subprocess

import pika

from conformance.broker import SLOWDOWN, Broker, free_port, start_together
from conformance.checks import expect

PATIENCE = 20.0 * SLOWDOWN
SECRET = "cluster.secret = conformance"
PERSISTENT = pika.BasicProperties(delivery_mode=2)


class Node(Broker):
    """One at 127.0.0.NUMBER that others can join."""

    def __init__(self, number, links, settings=(SECRET,), is_alone=False):
        """`is_alone`: its configuration says nothing of a cluster before allow_links()."""
        self.name = f"rabbit@127.0.0.{number}"
        self.for_links = [f"cluster.ip = 127.0.0.{number}", f"cluster.port = {links}", *settings]
        super().__init__(settings=[f"nodename = {self.name}"])
        if not is_alone:
            self.allow_links()

    def run(self, *words, tool="coneyctl"):
        """Exit code, and all that it says."""
        done = subprocess.run([*self.tool(tool), "-q", *words], capture_output=True, text=True, timeout=60,
                              check=False)
        return done.returncode, done.stdout + done.stderr

    def does(self, *words):
        code, text = self.run(*words)
        expect((code, text if code else ""), (0, ""))
        return text

    def allow_links(self):
        with self.config.open("a") as config:
            config.writelines(f"{line}\n" for line in self.for_links)

    def joins(self, other):
        self.does("stop_app")
        self.does("join_cluster", other.name)
        self.does("start_app")

    def members(self):
        text = self.does("cluster_status", "--formatter", "json")
        return sorted(json.loads(text)["disk_nodes"])

    @contextlib.contextmanager
    def channel(self):
        connection = pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", self.port))
        try:
            yield connection.channel()
        finally:
            if connection.is_open:
                connection.close()


@contextlib.contextmanager
def nodes(*made):
    """Started one after the other."""
    try:
        for node in made:
            node.start()
        yield made
    finally:
        for node in made:
            node.kill()


def listing(*numbers):
    return [f"cluster_formation.classic_config.nodes.{number} = rabbit@127.0.0.{number}" for number in numbers]


@contextlib.contextmanager
def unstarted(*made):
    """Yields a pool for starts that wait, and the nodes."""
    with concurrent.futures.ThreadPoolExecutor(len(made)) as pool:
        try:
            yield pool, made
        finally:
            for node in made:
                node.kill()


@contextlib.contextmanager
def cluster_of(size, settings=(SECRET,)):
    links, numbers = free_port(), range(1, size + 1)
    with unstarted(*(Node(number, links, [*settings, *listing(*numbers)]) for number in numbers)) as (_, made):
        start_together(made)
        made[0].does("await_online_nodes", str(size))
        yield made


def configure(node, *lines):
    with node.config.open("a") as config:
        config.writelines(f"{line}\n" for line in lines)


def restart(node):
    expect(node.terminate(), [])
    node.restart()


def publish(node, queue, *bodies):
    with node.channel() as channel:
        channel.confirm_delivery()
        for body in bodies:
            channel.basic_publish("", queue, body, PERSISTENT, mandatory=True)


def drain(node, queue):
    with node.channel() as channel:
        return list(iter(lambda: channel.basic_get(queue, auto_ack=True)[2], None))
