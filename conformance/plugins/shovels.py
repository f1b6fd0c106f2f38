"""Shovels within a broker, between two, and from and to a RabbitMQ."""

import concurrent.futures
import fcntl
import functools
import json
import os
import signal
import threading
import urllib.error

from conformance import targets
from conformance.broker import free_port
from conformance.checks import check, expect
from conformance.cluster import Balancer
from conformance.wire.client import until
from conformance.wire.scene import QUORUM, STREAM

from .stage import Stage, coney, crash, rabbitmq, without


def shovel(s, source, destination, **more):
    """It has the name of its source."""
    s.parameter("shovel", source, **{"src_uri": "amqp://", "src_queue": source, "dest_uri": "amqp://",
                                     "dest_queue": destination, "reconnect_delay": 1} | more)


def wait_until_gone(s, name):
    until("the shovel to go", lambda: name not in str(s.target.http("GET", "shovels")))


@check("a local shovel keeps the order in each ack mode, without a socket")
def local():
    for mode in ("on-confirm", "on-publish", "no-ack"):
        with Stage(coney()) as s:
            s.fill(source := s.queue(), range(3000))
            shovel(s, source, destination := s.queue(), ack_mode=mode, src_prefetch_count=100)
            assert s.numbers(destination, 3000) == list(range(3000))
            expect(s.row("connections", user_provided_name=f"Shovel {source}")["type"], "direct")


@check("a shovel from a stream goes on at its place, also if it is interrupted before its first message")
def from_stream():
    with Stage(coney()) as s:
        source, destination = s.queue(arguments=STREAM), s.queue()
        shovel(s, source, destination, src_uri=s.target.uri())
        for first in (0, 10):
            s.row("shovels", name=source, state="running")
            shovel(s, source, destination, src_uri=f"amqp://127.0.0.1:{free_port()}")
            until("the shovel to fail", lambda: s.row("shovels", name=source)["state"] != "running")
            s.fill(source, range(first, first + 9))
            shovel(s, source, destination, src_uri=s.target.uri())
            s.row("shovels", name=source, state="running")
            s.fill(source, [first + 9])
            until("the messages", lambda count=first + 10: s.count(destination) >= count)
        expect(sorted(set(s.numbers(destination, 20))), list(range(20)))


@check("a shovel that reads a stream from its beginning does so again for another destination")
def from_beginning():
    with Stage(coney()) as s:
        source, destination = s.queue(arguments=STREAM), s.queue()
        s.fill(source, range(5))
        for count, uri in ((5, "amqp://"), (10, s.target.uri())):
            shovel(s, source, destination, dest_uri=uri, src_consumer_args={"x-stream-offset": "first"})
            until("the messages", lambda count=count: s.count(destination) == count)


@check("a shovel between exchanges sets key, properties and headers, and carries a large body")
def exchanges():
    with Stage(coney()) as s:
        source, destination = s.exchange(), s.exchange()
        queue = s.bound(destination, "out")
        s.parameter("shovel", source, src_uri=s.target.uri(), src_exchange=source, src_exchange_key="in",
                    dest_uri="amqp://", dest_exchange=destination, dest_exchange_key="out",
                    dest_add_forward_headers=True, dest_publish_properties={"app_id": "moved"})
        s.row("shovels", name=source, state="running")
        s.publish("in", body := bytes(range(256)) * 50_000, source, message_id="m")
        got = s.get(queue)
        assert got.body == body
        expect((got.properties["app_id"], got.properties["message_id"]), ("moved", "m"))
        expect(got.properties["headers"]["x-shovelled"][0]["shovel-name"], source)


@check("src-delete-after moves so many messages, and deletes the shovel")
def delete_after():
    for after, moved in ((4, 4), ("queue-length", 10)):
        with Stage(coney()) as s:
            s.fill(source := s.queue(), range(10))
            shovel(s, source, destination := s.queue(), src_delete_after=after)
            until("its end", lambda name=source: name not in str(s.target.http("GET", "parameters")))
            until("the rest to be back", lambda name=source, rest=10 - moved: s.count(name) == rest)
            expect(s.count(destination), moved)


@check("what a full destination refuses is brought again, once")
def full():
    with Stage(coney()) as s:
        s.fill(source := s.queue(), range(50))
        shovel(s, source, narrow := s.queue(arguments={"x-max-length": 20, "x-overflow": "reject-publish"}))
        s.row("shovels", name=source, forwarded=20)
        expect(sorted(s.numbers(narrow, 50)), list(range(50)))


@check("a destination queue that is deleted is declared again, and gets what came meanwhile")
def deleted():
    with Stage(coney()) as s:
        shovel(s, source := s.queue(), destination := s.queue())
        s.row("shovels", name=source, state="running")
        s.call("queue.delete", queue=destination)
        s.publish(source, b"1")
        until("the queue", lambda: s.exists("queue", destination))
        expect(s.get(destination).body, b"1")


@check("a shovel finds the URI that answers, and after cuts repeats no more than was under way")
def cut():
    with Stage(coney()) as s, Balancer(port := free_port(), lambda: [coney().first_place()]) as line:
        s.fill(source := s.queue(), range(3000))
        shovel(s, source, destination := s.queue(), src_prefetch_count=5,
               dest_uri=[s.target.uri(port=free_port()), s.target.uri(port=port)])
        for mark in (1, 1000, 2000):
            until("progress", lambda least=mark: s.count(destination) >= least)
            line.drop_connections()
        assert len(s.numbers(destination, 3000)) <= 3000 + 3 * 5


@check("a shovel loses nothing by kill -9")
def killed():
    with Stage(coney()) as s:
        shovel(s, source := s.queue(), destination := s.queue(), src_prefetch_count=20)
        for turn in range(20):
            s.fill(source, range(500 * turn, 500 * (turn + 1)))
            crash(s.target.own)
        expect(set(s.numbers(destination, 10_000)), set(range(10_000)))


@check("another node takes over the shovel of a dead one")
def taken_over():
    with Stage(coney(3)) as s:
        shovel(s, source := s.queue(arguments=QUORUM), destination := s.queue(arguments=QUORUM), src_prefetch_count=20)
        node = s.row("shovels", name=source, state="running")["node"]
        s.fill(source, range(2000))
        with without(s.target.own, node):
            s.fill(source, [2000])
            expect(set(s.numbers(destination, 2001)), set(range(2001)))


@check("a shovel speaks TLS, and not to a broker that it cannot verify")
def tls():
    with Stage(coney()) as s:
        folder, uri = s.target.certificates, s.target.uri("amqps", port=s.target.tls_port)
        source, destination = s.queue(b"1"), s.queue()
        shovel(s, source, destination, dest_uri=uri)
        assert "certificate" in s.row("shovels", name=source, state="terminated")["reason"]
        shovel(s, source, destination,
               dest_uri=f"{uri}?cacertfile={folder}/ca.pem&certfile={folder}/client.pem&keyfile={folder}/client.key")
        expect(s.get(destination).body, b"1")
        s.row("connections", peer_cert_subject="CN=client")


@check("coneyctl says why a shovel stands, without its password, restarts it and deletes it")
def managed():
    with Stage(coney()) as s:
        shovel(s, source := s.queue(b"1"), destination := s.queue(), reconnect_delay=0,
               src_uri=f"amqp://late:hush@localhost:{s.target.port}")
        until("the reason", lambda: "ACCESS_REFUSED" in s.ctl("shovel_status"))
        assert "hush" not in s.ctl("shovel_status") + s.target.own.log.read_text()
        s.put("users", "late", body={"password": "hush", "tags": ""})
        s.ctl("set_permissions", "late", ".*", ".*", ".*")
        s.ctl("restart_shovel", source)
        expect(s.get(destination).body, b"1")
        s.ctl("delete_shovel", source)
        wait_until_gone(s, source)


@check("a static shovel declares its queues and runs")
def static():
    keys = ["src_uri = amqp://", "src_queue = in", "dest_uri = amqp://", "dest_queue = out"]
    with targets.coney(1, [f"shovel.static.fixed.{key}" for key in keys]) as target, Stage(target) as s:
        s.row("shovels", name="fixed", type="static", state="running")
        s.publish("in", b"1")
        expect(s.get("out").body, b"1")


@check("moving from a RabbitMQ while orders come, as docs/moving.md says, loses and repeats nothing")
def moving():
    with targets.coney() as target, Stage(rabbitmq()) as old, Stage(target) as new:
        exchange, replies = old.exchange(), old.queue()
        orders = old.bound(exchange, "order", queue=old.queue(arguments=QUORUM))
        publishers_move = threading.Event()

        def publish_at_rabbitmq():
            sent = 0
            while not publishers_move.is_set():
                old.fill("order", range(sent, sent := sent + 100), exchange=exchange)
            return sent

        with concurrent.futures.ThreadPoolExecutor() as pool:
            publishing = pool.submit(publish_at_rabbitmq)
            try:
                target.http("POST", "definitions", body=old.target.http("GET", "definitions"))
                new.ctl("move_in", old.target.uri(), f"^{orders}$")
                new.ctl("move_in", old.target.uri(), f"^{replies}$", "--send-back")
                until("orders", lambda: new.count(orders) >= 3000)
                new.fill(replies, range(500))
            finally:
                publishers_move.set()
        total = publishing.result() + 500
        new.fill("order", range(total - 500, total), exchange=exchange)
        assert sorted(new.numbers(orders, total)) == list(range(total))
        assert old.numbers(replies, 500) == list(range(500))
        expect(old.count(orders), 0)


@check("move_in has a dry run, starts no second shovel for a queue, and shows what is left at RabbitMQ")
def left_behind():
    def column(name, *words):
        return [row[name] for row in json.loads(new.ctl(*words, "--formatter", "json"))]

    with targets.coney() as target, Stage(rabbitmq()) as old, Stage(target) as new:
        old.fill(queue := old.queue(), range(1500))
        new.call("queue.declare", queue=queue, durable=True,
                 arguments={"x-max-length": 100, "x-overflow": "reject-publish"})
        move_in = ("move_in", old.target.uri(), f"^{queue}$")
        expect((column("queue", *move_in, "--dry-run"), column("name", "move_in_status")), ([queue], []))
        expect((column("queue", *move_in), column("queue", *move_in, "--send-back")), ([queue], []))
        until("the count", lambda: (column("src_messages", "move_in_status")[0] or 0) >= 400)


@check("a shovel asks for the frame_max and channel_max of its URI, as far as the server allows")
def tuned():
    with Stage(coney()) as s:
        for options, agreed in (("frame_max=8192&channel_max=5", (8192, 5)),
                                ("frame_max=0&channel_max=0", (131072, 2047)),
                                ("frame_max=999999&channel_max=70000", (131072, 2047))):
            source, destination = s.queue(body := b"x" * 50_000), s.queue()
            shovel(s, source, destination, dest_uri=f"{s.target.uri()}?{options}")
            assert s.get(destination).body == body
            connection = s.row("connections", user_provided_name=f"Shovel {source}", type="network")
            expect((connection["frame_max"], connection["channel_max"]), agreed)


@check("a certificate file that blocks stops only its own shovel, and not the end of the node")
def blocked_file():
    def with_authority(name):
        source, destination = s.queue(b"1"), s.queue()
        uri = s.target.uri("amqps", port=target.tls_port)
        shovel(s, source, destination,
               dest_uri=f"{uri}?connection_timeout=2000&cacertfile={target.certificates}/{name}")
        return source, destination

    def wait_for_reason(name, words):
        until(words, lambda: words in s.row("shovels", name=name, state="terminated")["reason"])

    signal.signal(signal.SIGIO, signal.SIG_IGN)  # It announces that somebody waits for a lease.
    with targets.coney() as target, Stage(target) as s:
        os.mkfifo(target.certificates / "pipe")
        wait_for_reason(with_authority("pipe")[0], "not a regular file")
        with open(target.certificates / "leased", "w") as leased:
            fcntl.fcntl(leased, fcntl.F_SETLEASE, fcntl.F_WRLCK)  # Now open() blocks in other processes.
            wait_for_reason(with_authority("leased")[0], "still waiting for a TLS file")
            expect(s.get(with_authority("ca.pem")[1]).body, b"1")
            target.restart()


@check("amqp_client.ssl_options hold for what a URI leaves out")
def client_options():
    far = coney()
    files = {"cacertfile": "ca.pem", "certfile": "client.pem", "keyfile": "client.key"}
    keys = [*(f"{key} = {far.certificates}/{name}" for key, name in files.items()), "sni = localhost",
            "versions.1 = tlsv1.2"]
    uri = far.uri("amqps", "127.0.0.1", far.tls_port)
    with targets.coney(1, [f"amqp_client.ssl_options.{key}" for key in keys]) as near, Stage(near) as s, \
            Stage(far) as there:
        shovel(s, source := s.queue(b"1"), destination := there.queue(), dest_uri=uri)
        expect(there.get(destination).body, b"1")
        there.row("connections", user_provided_name=f"Shovel {source}", peer_cert_subject="CN=client",
                  ssl_protocol="tlsv1.2")
        for option in (f"cacertfile={near.certificates}/ca.pem", "server_name_indication=elsewhere"):
            shovel(s, source := s.queue(), destination, dest_uri=f"{uri}?{option}")
            assert "certificate" in s.row("shovels", name=source, state="terminated")["reason"]
    with targets.coney(1, ["amqp_client.ssl_options.verify = verify_none"]) as near, Stage(near) as s, \
            Stage(far) as there:
        shovel(s, s.queue(b"2"), destination := there.queue(), dest_uri=uri)
        expect(there.get(destination).body, b"2")


def refusal_of(action):
    """The status and the body of the HTTP error that the action must end in."""
    try:
        action()
    except urllib.error.HTTPError as refusal:
        return refusal.code, refusal.read().decode()
    raise AssertionError("it is accepted")


@check("a shovel with a consumer argument that no queue would take is refused")
def consumer_arguments():
    with Stage(coney()) as s:
        source, destination = s.queue(b"1"), s.queue()
        for key, value in {"x-priority": "high", "x-stream-offset": "middle", "x-consumer-timeout": -1}.items():
            status, body = refusal_of(functools.partial(shovel, s, source, destination, src_consumer_args={key: value}))
            assert status == 400 and f"invalid arg '{key}' in src-consumer-args" in body, body
        shovel(s, source, destination, src_consumer_args={"x-priority": 3, "unknown": "passes"})
        expect(s.get(destination).body, b"1")


@check("even an administrator's shovel or upstream cannot name a local vhost without permissions there")
def closed_vhost():
    with Stage(coney()) as s:
        s.put("vhosts", "closed", body={})
        s.target.http("DELETE", "permissions", "closed", s.target.user)
        for uri in ("amqp:///closed", "amqp:///missing"):
            for action in (functools.partial(shovel, s, "from", "to", src_uri=uri),
                           functools.partial(shovel, s, "from", "to", dest_uri=["amqp://", uri]),
                           functools.partial(s.parameter, "federation-upstream", "up", uri=uri)):
                status, body = refusal_of(action)
                assert status == 400 and "may not connect to vhost" in body, body


@check("an internal shovel runs, and is deleted only by force")
def internal():
    with Stage(coney()) as s:
        source, destination = s.queue(b"1"), s.queue()
        s.put("parameters", "shovel", "/", source, body={"value": {
            "src-uri": "amqp://", "src-queue": source, "dest-uri": "amqp://", "dest-queue": destination,
            "internal": True, "internal_owner": {"virtual_host": "/", "kind": "queue", "name": source}}})
        expect(s.get(destination).body, b"1")
        expect(refusal_of(lambda: s.target.http("DELETE", "shovels", "vhost", "/", source))[0], 405)
        s.ctl("delete_shovel", "--force", source)
        wait_until_gone(s, source)
