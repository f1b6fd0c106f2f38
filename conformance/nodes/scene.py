"""Three nodes, their clients, and the ways in which a node ends."""

import contextlib
import json
import pathlib
import signal
import sys

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from conformance.cluster import SIZE, Cluster
from conformance.network import Network
from conformance.waiting import freeze, until

EVERY_NODE = frozenset(range(SIZE))
PERSISTENT = pika.BasicProperties(delivery_mode=2)
cluster = Cluster(network=Network.make(SIZE))


def places():
    return [pika.ConnectionParameters(node.host, node.port) for node in cluster.nodes]


@contextlib.contextmanager
def channel_at(number):
    connection = pika.BlockingConnection(places()[number])
    try:
        yield connection.channel()
    finally:
        if connection.is_open:
            connection.close()


def succeeds(action):
    def tried():
        try:
            action()
        except pika.exceptions.AMQPError:
            return False
        return True
    return tried


def refusal(action):
    """Code and text of the error that it ends in."""
    try:
        action()
    except (pika.exceptions.ChannelClosedByBroker, pika.exceptions.ConnectionClosedByBroker) as error:
        return error.reply_code, error.reply_text
    return None


@contextlib.contextmanager
def without(*numbers):
    for number in numbers:
        cluster.kill_node(number)
    try:
        yield
    finally:
        cluster.restart_nodes(*numbers)


def coneyctl(*words, number=0):
    return cluster.nodes[number].ctl(*words)


def running_nodes(number):
    """The numbers of the nodes that this node has a link to, and its own."""
    names = json.loads(coneyctl("cluster_status", "--formatter", "json", number=number))["running_nodes"]
    return {other for other in range(SIZE) if cluster.name_of(other) in names}


def await_view(nodes):
    """Waits until each of these nodes has links to the others of them, and to no further node."""
    until(f"the nodes {sorted(nodes)} to be among themselves",
          lambda: all(running_nodes(number) == nodes for number in nodes), pause=0.1)


@contextlib.contextmanager
def paused(number):
    """The body runs as soon as the node stands still."""
    process = cluster.nodes[number].process
    freeze(process)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)


@contextlib.contextmanager
def halted(number):
    """The body runs once the other nodes have given it up."""
    await_view(EVERY_NODE)
    with paused(number):
        await_view(EVERY_NODE - {number})
        yield


@contextlib.contextmanager
def routes_cut(number):
    """Between this node and both others; its clients do not notice."""
    ways = [pair for other in range(SIZE) if other != number for pair in ((number, other), (other, number))]
    for way in ways:
        cluster.network.cut(*way)
    try:
        yield
    finally:
        for way in ways:
            cluster.network.heal(*way)


@contextlib.contextmanager
def cut_off(number, at_once=lambda: None):
    """The body runs once both sides of routes_cut() have given each other up."""
    await_view(EVERY_NODE)
    with routes_cut(number):
        at_once()
        await_view(EVERY_NODE - {number})
        await_view({number})
        yield


def run(run_all):
    """Starts the nodes for the checks. The exit code is 1 also when a node has crashed or logged an error."""
    cluster.start()
    try:
        code = run_all()
        complaints = cluster.stop()
        for complaint in complaints:
            print(complaint, flush=True)
    finally:
        cluster.kill()
    return 1 if complaints else code
