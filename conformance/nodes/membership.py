"""Nodes that come into a cluster and leave it, by hand and by what their configuration says."""

import contextlib
import json
import os
import pathlib
import socket
import struct
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from checks import check, expect, run_all

from conformance.broker import Broker, free_port, start_together
from conformance.certificates import certificate
from conformance.nodes.joining import PERSISTENT, Peer, nodes
from conformance.waiting import PATIENCE


@check("queue_leader_locator spreads the leaders of queues that do not say otherwise")
def leader_locator():
    links = free_port()
    settings = ("cluster.secret = conformance", "queue_leader_locator = balanced")
    with nodes(Peer(1, links, settings), Peer(2, links)) as (one, two):
        two.joins(one)
        with one.channel() as channel:
            for name, arguments in (("any", {}), ("here", {"x-queue-leader-locator": "client-local"})):
                for number in range(2):
                    channel.queue_declare(f"{name}{number}", durable=True,
                                          arguments={"x-queue-type": "quorum", **arguments})
                    channel.queue_purge(f"{name}{number}")    # answered by its leader
        leaders = one.ctl("list_queues", "leader", "-s").split()
        expect((sorted(leaders[:2]), leaders[2:]), ([one.name, two.name], [one.name] * 2))


@check("a node joins another one, which keeps what it had, and is forgotten when it is down")
def join_and_forget():
    links = free_port()
    with nodes(Peer(1, links), Peer(2, links)) as (one, two):
        with one.channel() as channel:
            channel.confirm_delivery()
            channel.queue_declare("old", durable=True)
            channel.basic_publish("", "old", b"kept", PERSISTENT, mandatory=True)
        two.joins(one)
        expect((one.members(), two.members()), ([one.name, two.name],) * 2)
        with two.channel() as channel:
            expect(channel.basic_get("old", auto_ack=True)[2], b"kept")
            channel.queue_declare("new", durable=True)
        expect(one.run("forget_cluster_node", two.name).returncode, 64)  # it runs
        two.ctl("stop_app")
        one.ctl("forget_cluster_node", two.name)
        expect(one.members(), [one.name])
        with one.channel() as channel:
            channel.queue_declare("new", durable=True)  # the other one has gone with its node
        done = two.run("start_app", merged=True)
        expect((done.returncode, "removed this node from the cluster" in done.stdout), (70, True))
        two.ctl("reset")
        two.ctl("start_app")
        expect(two.members(), [two.name])


def at_terminal(node: Peer, answer: bytes, *words: str) -> int:
    keyboard, terminal = os.openpty()
    try:
        os.write(keyboard, answer)
        return subprocess.run([*node.tool("coneyctl"), *words], stdin=terminal, stdout=terminal, stderr=terminal,
                              timeout=PATIENCE, check=False).returncode
    finally:
        os.close(keyboard)
        os.close(terminal)


@check("commands that erase a node name its queues, ask on a terminal, and refuse with --if-safe")
def announced_losses():
    links = free_port()
    with nodes(Peer(1, links), Peer(2, links)) as (one, two):
        for command in (["force_reset"], ["join_cluster", one.name], ["reset"]):
            with two.channel() as channel:
                channel.queue_declare("orders", durable=True)
            two.ctl("stop_app")
            expect(at_terminal(two, b"no\n", *command), 64)
            done = two.run(*command, "--if-safe", merged=True)
            expect((done.returncode, "queue 'orders' in vhost '/': loses its last copy" in done.stdout), (69, True))
            expect(at_terminal(two, b"yes\n", *command), 0)
            two.ctl("start_app")
            expect("orders" in two.ctl("list_audit", "--action", "last_copy_lost"), True)
        two.ctl("stop_app")
        expect(two.ctl("reset", "--if-safe", merged=True), "")


@check("a join that is refused leaves a running node's clients and transient messages alone")
def refused_join():
    links = free_port()
    with nodes(Peer(1, links), Peer(2, links)) as (one, two), two.channel() as channel:
        channel.queue_declare("orders", durable=True)
        channel.basic_publish("", "orders", b"transient")
        done = two.run("join_cluster", one.name, "--if-safe", merged=True)
        expect((done.returncode, "queue 'orders' in vhost '/': loses its last copy" in done.stdout), (69, True))
        expect(at_terminal(two, b"no\n", "join_cluster", one.name), 64)
        expect(channel.basic_get("orders", auto_ack=True)[2], b"transient")


@check("one of two leaves, and the other goes on")
def leave():
    links = free_port()
    with nodes(Peer(1, links), Peer(2, links)) as (one, two):
        two.joins(one)
        one.ctl("stop_app")
        one.ctl("reset")
        expect(two.members(), [two.name])
        with two.channel() as channel:
            channel.queue_declare("alone", durable=True)
        one.joins(two)
        with one.channel() as channel:
            channel.queue_declare("alone", passive=True)


@check("nodes know each other by the file .erlang.cookie, and not by different ones")
def cookie():
    links = free_port()
    made = [Peer(number, links, ()) for number in (1, 2, 3)]
    for node, text in zip(made, ("RABBIT\n", "RABBIT", "OTHER"), strict=True):
        (node.directory / "data").mkdir()
        (node.directory / "data" / ".erlang.cookie").write_text(text)
    with nodes(*made) as (one, two, three):
        two.joins(one)
        expect(one.members(), [one.name, two.name])
        three.ctl("stop_app")
        expect("cluster's secret" in three.run("join_cluster", one.name, merged=True).stdout, True)


def secure(folder, name, authority):
    options = {"certfile": f"{name}.pem", "keyfile": f"{name}.key", "cacertfile": f"{authority}.pem"}
    return ["cluster.secret = conformance",
            *(f"cluster.ssl_options.{key} = {folder / file}" for key, file in options.items())]


@check("links with TLS: both sides show certificates of the same authority")
def tls():
    links = free_port()
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        certificate(folder, "ours")
        certificate(folder, "theirs")
        for name, issuer in (("one", "ours"), ("two", "ours"), ("three", "theirs")):
            certificate(folder, name, issuer)
        made = [Peer(1, links, secure(folder, "one", "ours")), Peer(2, links, secure(folder, "two", "ours")),
                Peer(3, links, secure(folder, "three", "theirs"))]
        one, two, three = stack.enter_context(nodes(*made))
        two.joins(one)
        with two.channel() as channel, one.channel() as home:
            home.queue_declare("large", durable=True)
            channel.confirm_delivery()
            channel.basic_publish("", "large", bytes(5_000_000), PERSISTENT, mandatory=True)
            expect(len(channel.basic_get("large", auto_ack=True)[2]), 5_000_000)
        three.ctl("stop_app")
        expect(three.run("join_cluster", one.name).returncode, 69)


@check("who is no node is sent away from the links' port, and holds up nobody")
def strangers():
    links = free_port()
    greeting = b"Coney node" + bytes(60)
    with nodes(Peer(1, links), Peer(2, links)) as (one, two):
        silent = [socket.create_connection(("127.0.0.1", links)) for _ in range(50)]
        for sent in (b"GET / HTTP/1.1\r\n\r\n", b"\xff" * 4, struct.pack("<I", len(greeting)) + greeting[:20],
                     struct.pack("<I", len(greeting)) + greeting, struct.pack("<I", 0) * 3):
            with socket.create_connection(("127.0.0.1", links)) as stranger:
                stranger.sendall(sent)
        two.joins(one)
        expect(one.members(), [one.name, two.name])
        for stranger in silent:
            stranger.settimeout(PATIENCE)
            expect(stranger.recv(1), b"")
            stranger.close()
        expect(one.alarming_lines(), [])


HOSTS = "127.0.0.1 localhost\n" + "".join(
    f"127.0.1.{number} {name}.rabbits\n127.0.1.{number} rabbits\n"
    for number, name in enumerate(("one", "two", "three"), 1))


@check("nodes find each other by DNS")
def dns():
    """Each sees a file of hosts of its own, for which it takes root."""
    if subprocess.run(["unshare", "-m", "true"], check=False, capture_output=True).returncode != 0:
        print("# skipped: this user may not mount files", flush=True)
        return
    links = free_port()
    settings = ["cluster.secret = conformance", "cluster_formation.peer_discovery_backend = dns",
                "cluster_formation.dns.hostname = rabbits", "cluster_formation.target_cluster_size_hint = 3"]
    made = []
    for number, name in enumerate(("one", "two", "three"), 1):
        node = Broker(settings=[*settings, f"nodename = rabbit@{name}.rabbits", f"cluster.port = {links}",
                                f"cluster.ip = 127.0.1.{number}"])
        hosts = node.directory / "hosts"
        hosts.write_text(HOSTS)
        node.within = ["unshare", "-m", "sh", "-c", f'mount --bind {hosts} /etc/hosts && exec "$@"', "sh"]
        made.append(node)
    try:
        start_together(made, PATIENCE)
        text = subprocess.run([*made[2].tool(), "-q", "cluster_status", "--formatter", "json"],
                              capture_output=True, text=True, check=True).stdout
        expect(sorted(json.loads(text)["disk_nodes"]), [f"rabbit@{name}.rabbits" for name in ("one", "three", "two")])
    finally:
        for node in made:
            node.kill()


sys.exit(run_all())
