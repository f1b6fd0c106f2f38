"""Nodes that begin alone, and what an operator does to join them."""

import concurrent.futures
import contextlib
import signal

import pika

from conformance.broker import FATAL, Broker, free_port, start_together

SECRET = "cluster.secret = conformance"
PERSISTENT = pika.BasicProperties(delivery_mode=2)


class Peer(Broker):
    """One at 127.0.0.NUMBER that others can join."""

    def __init__(self, number, links, settings=(SECRET,), is_alone=False):
        """`is_alone`: its configuration says nothing of a cluster before allow_links()."""
        self.name = f"rabbit@127.0.0.{number}"
        self.for_links = [f"cluster.ip = 127.0.0.{number}", f"cluster.port = {links}", *settings]
        super().__init__(settings=[f"nodename = {self.name}"])
        if not is_alone:
            self.allow_links()

    def stop(self, patience: float | None = None) -> list[str]:
        """Kills it. Checks damage and strand these nodes on purpose, so only crashes and sanitizers count."""
        code = self.process.poll() if self.process else None
        self.crash()
        complaints = [f"ended by signal {-code}"] if code and code < 0 and code != -signal.SIGKILL else []
        with contextlib.suppress(FileNotFoundError):  # A start that has failed leaves no log.
            complaints += filter(FATAL.search, self.alarming_lines())
        self.kill()
        return [f"{self.name}: {complaint}" for complaint in complaints]

    def allow_links(self):
        self.configure(*self.for_links)

    def joins(self, other):
        self.ctl("stop_app")
        self.ctl("join_cluster", other.name)
        self.ctl("start_app")

    def members(self):
        return sorted(self.ctl_json("cluster_status")["disk_nodes"])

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
    with unstarted(*made):
        for node in made:
            node.start()
        yield made


def listing(*numbers):
    return [f"cluster_formation.classic_config.nodes.{number} = rabbit@127.0.0.{number}" for number in numbers]


@contextlib.contextmanager
def unstarted(*made):
    """Yields a pool for starts that wait, and the nodes."""
    with concurrent.futures.ThreadPoolExecutor(len(made)) as pool, contextlib.ExitStack() as stack:
        for node in made:
            stack.push(node)
        yield pool, made


@contextlib.contextmanager
def cluster_of(size, settings=(SECRET,)):
    links, numbers = free_port(), range(1, size + 1)
    with unstarted(*(Peer(number, links, [*settings, *listing(*numbers)]) for number in numbers)) as (_, made):
        start_together(made)
        made[0].ctl("await_online_nodes", str(size))
        yield made


def publish(node, queue, *bodies):
    with node.channel() as channel:
        channel.confirm_delivery()
        for body in bodies:
            channel.basic_publish("", queue, body, PERSISTENT, mandatory=True)


def drain(node, queue):
    with node.channel() as channel:
        return list(iter(lambda: channel.basic_get(queue, auto_ack=True)[2], None))
