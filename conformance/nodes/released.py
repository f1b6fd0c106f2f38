"""A broker of the release 0.1.0, which has no clusters, is upgraded and grows to three nodes.

Its data directory is the one that is kept here, unless --from names its program to write another.
"""

import argparse
import pathlib
import sys
import tarfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import binary, free_port
from conformance.checks import check, expect, run_all
from conformance.nodes.joining import PERSISTENT, Peer
from conformance.waiting import PATIENCE

KEPT = pathlib.Path(__file__).with_name("data-0.1.0.tar.xz")
QUEUES = {"quorum": {"x-queue-type": "quorum"}, "mirrored": {}, "stream": {"x-queue-type": "stream"}, "plain": {}}
TAKEN, STORED, ALL = 50, 600, 700    # how many had been consumed and published with the release; and in the end
LINKS = free_port()
one, two, three = nodes = [Peer(number, LINKS, is_alone=True) for number in (1, 2, 3)]


def body(number):
    return b"%05d" % number * 200


def publish(node, numbers):
    with node.channel() as channel:
        channel.confirm_delivery()
        for number in numbers:
            channel.basic_publish("orders", "order.new", body(number), PERSISTENT, mandatory=True)


def take(node, queue, count):
    arguments = {"x-stream-offset": "first"} if queue == "stream" else None
    with node.channel() as channel:
        channel.basic_qos(prefetch_count=TAKEN)
        bodies = []
        for method, _, each in channel.consume(queue, arguments=arguments, inactivity_timeout=PATIENCE):
            bodies.append(each)
            if method:
                channel.basic_ack(method.delivery_tag)
            if not method or len(bodies) == count:
                break
        return bodies


def write_with(program):
    """It ends in order once and is killed once, so that messages are in its segments and in its log."""
    one.program = program
    one.start()
    one.ctl("add_user", "ann", "secret")
    one.ctl("set_policy", "mirrored", "^mirrored$", '{"ha-mode": "all"}')
    with one.channel() as channel:
        channel.exchange_declare("orders", "topic", durable=True)
        for queue, arguments in QUEUES.items():
            channel.queue_declare(queue, durable=True, arguments=arguments)
            channel.queue_bind(queue, "orders", "order.*")
    publish(one, range(STORED // 2))
    for queue in QUEUES:
        take(one, queue, TAKEN)
    expect(one.terminate(), [])
    one.start()
    publish(one, range(STORED // 2, STORED))
    one.crash()
    one.program = binary()


def without_log(member):
    return None if member.name.endswith("coney.log") else member


def first_of(queue):
    return 0 if queue == "stream" else TAKEN


def is_whole(node, queue):
    wanted = [body(number) for number in range(first_of(queue), ALL)]
    expect((queue, take(node, queue, len(wanted)) == wanted), (queue, True))


@check("what 0.1.0 has stored is there for a node that others can join")
def upgraded():
    for node in nodes:
        node.allow_links()
        node.start()
    for queue in QUEUES:
        with one.channel() as channel:
            count = channel.queue_declare(queue, passive=True).method.message_count
        expect((queue, count), (queue, STORED - first_of(queue)))


@check("two nodes join it, and have its definitions and the queues that they are given")
def grown():
    for node in (two, three):
        node.joins(one)
        for queue in ("quorum", "stream"):
            one.ctl("add_member", queue, node.name)
    three.ctl("authenticate_user", "ann", "secret")
    publish(two, range(STORED, ALL))
    one.ctl("await_online_quorum_plus_one", "-t", str(int(PATIENCE)))


@check("the new nodes have every message when the first one is killed")
def outlived():
    one.crash()
    for queue in ("quorum", "mirrored", "stream"):
        is_whole(three, queue)


@check("its own queue is back with it, and no node has an alarming line in its log")
def back():
    one.start()
    is_whole(one, "plain")
    expect([line for node in nodes for line in node.alarming_lines()], [])


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--from", dest="program", type=pathlib.Path, metavar="BINARY")
    parser.add_argument("--keep", action="store_true", help=f"what that writes takes the place of {KEPT.name}")
    chosen = parser.parse_args()
    try:
        if chosen.program:
            write_with(chosen.program)
        else:
            with tarfile.open(KEPT) as archive:
                archive.extractall(one.directory)
        if chosen.program and chosen.keep:
            with tarfile.open(KEPT, "w:xz") as archive:
                archive.add(one.directory / "data", "data", filter=without_log)
        return run_all()
    finally:
        for node in nodes:
            node.kill()


if __name__ == "__main__":
    sys.exit(main())
