"""Shovels with AMQP 1.0 at one end or at both, between Coneys."""

import contextlib
import functools
import itertools
import signal
import socket

from conformance import targets
from conformance.checks import check, expect
from conformance.waiting import freeze
from conformance.wire.client import until
from conformance.wire.scene import QUORUM, STREAM

from .stage import Stage, coney, crash, without

PAIRS = (("amqp10", "amqp10"), ("amqp10", "amqp091"), ("amqp091", "amqp10"))


@functools.cache
def far_coney():
    return coney.__wrapped__()


def shovel(s, source, destination, pair=PAIRS[0], **more):
    """It has the name of its source. Both ends are queues, and at this broker unless `more` has a URI."""
    value = {"reconnect_delay": 1}
    for end, protocol, queue in zip(("src", "dest"), pair, (source, destination), strict=True):
        place = {f"{end}_address": f"/queues/{queue}"} if protocol == "amqp10" else {f"{end}_queue": queue}
        value |= {f"{end}_protocol": protocol, f"{end}_uri": "amqp://"} | place
    s.parameter("shovel", source, **value | more)


def wait_for_reason(s, name, words):
    until(words, lambda: words in s.row("shovels", name=name).get("reason", ""))


@check("a shovel keeps the order for each pair of protocols and each ack mode, with and without a socket")
def order():
    for pair, mode, uri in itertools.product(PAIRS, ("on-confirm", "on-publish", "no-ack"), ("amqp://", coney().uri())):
        with Stage(coney()) as s:
            s.fill(source := s.queue(), range(1000))
            shovel(s, source, destination := s.queue(), pair, ack_mode=mode, src_prefetch_count=50, src_uri=uri,
                   dest_uri=uri)
            assert s.numbers(destination, 1000) == list(range(1000)), (pair, mode, uri)
            s.row("shovels", name=source, forwarded=1000, pending=0, src_protocol=pair[0], dest_protocol=pair[1])


@check("properties, headers and a large body pass each pair of protocols in small frames")
def contents():
    properties = {"message_id": "m", "content_type": "a/b", "delivery_mode": 2, "priority": 3}
    for pair in PAIRS:
        with Stage(coney()) as s:
            uri = f"{s.target.uri()}?max_frame_size=512"
            shovel(s, source := s.queue(), destination := s.queue(), pair, src_uri=uri, dest_uri=uri)
            s.publish(source, body := bytes(range(256)) * 20_000, headers={"k": "v"}, **properties)
            got = s.get(destination)
            assert got.body == body and properties.items() <= got.properties.items(), (pair, got.properties)
            expect(got.properties["headers"]["k"], "v")


@check("a destination of 1.0 gets the properties and annotations of the definition, and the status its addresses")
def edits():
    with Stage(coney()) as s:
        shovel(s, source := s.queue(b"1"), destination := s.queue(), dest_properties={"message_id": "set"},
               dest_application_properties={"a": "1"}, dest_message_annotations={"x-b": "2"},
               dest_add_forward_headers=True, dest_add_timestamp_header=True)
        got = s.get(destination).properties
        wanted = {"a": "1", "x-b": "2", "x-opt-shovel-name": source, "x-opt-shovel-type": "dynamic"}
        assert wanted.items() <= got["headers"].items() and "x-opt-shovelled-timestamp" in got["headers"], got
        expect(got["message_id"], "set")
        s.row("shovels", name=source, src_address=f"/queues/{source}", dest_address=f"/queues/{destination}")
        assert f"/queues/{destination}" in s.ctl("shovel_status")


@check("a shovel loses nothing when the broker at either end is killed, for each pair of protocols")
def killed():
    for pair, end in itertools.product(PAIRS, ("src", "dest")):
        with Stage(coney()) as s, Stage(far_coney()) as there:
            at_source, at_destination = (there, s) if end == "src" else (s, there)
            at_source.fill(source := at_source.queue(), range(1500))
            shovel(s, source, destination := at_destination.queue(), pair, src_prefetch_count=10,
                   **{f"{end}_uri": there.target.uri()})
            for victim in (there, s):
                until("progress", lambda name=source: s.row("shovels", name=name).get("forwarded", 0) != 0)
                crash(victim.target.own)
            at_source.fill(source, [1500])
            expect(set(at_destination.numbers(destination, 1501)), set(range(1501)))


@check("another node takes over a shovel of 1.0")
def taken_over():
    with Stage(coney(3)) as s:
        shovel(s, source := s.queue(arguments=QUORUM), destination := s.queue(arguments=QUORUM), src_prefetch_count=20)
        node = s.row("shovels", name=source, state="running")["node"]
        s.fill(source, range(1000))
        with without(s.target.own, node):
            s.fill(source, [1000])
            expect(set(s.numbers(destination, 1001)), set(range(1001)))


@check("what a destination rejects or releases stays with the shovel, which says why")
def refused():
    with Stage(coney()) as s:
        s.fill(source := s.queue(), range(50))
        shovel(s, source, narrow := s.queue(arguments={"x-max-length": 20, "x-overflow": "reject-publish"}))
        wait_for_reason(s, source, "rejected a message")
        expect(sorted(s.numbers(narrow, 50)), list(range(50)))
        shovel(s, source := s.queue(b"1"), "", dest_address=f"/exchanges/{(exchange := s.exchange())}/key")
        wait_for_reason(s, source, "released a message")
        until("the log", lambda: f"'{source}' in vhost '/' is held up" in s.target.own.log.read_text())
        expect(s.get(s.bound(exchange, "key")).body, b"1")
        until("no reason", lambda: "reason" not in s.row("shovels", name=source, blocked_status="running"))


@check("src-delete-after takes no more messages from a source of 1.0 than it moves")
def delete_after():
    with Stage(coney()) as s:
        s.fill(source := s.queue(), range(10))
        shovel(s, source, destination := s.queue(), src_delete_after=7, src_prefetch_count=3)
        until("its end", lambda: source not in str(s.target.http("GET", "shovels")) and s.count(destination) == 7)
        expect(s.drain(source), [b"7", b"8", b"9"])


@check("a shovel without acknowledgements that is deleted moves what it has taken")
def deleted():
    with Stage(coney()) as s:
        s.fill(source := s.queue(), range(20_000))
        shovel(s, source, destination := s.queue(), ack_mode="no-ack", src_prefetch_count=20)
        until("progress", lambda: s.count(destination) != 0)
        s.target.http("DELETE", "parameters", "shovel", "/", source)
        until("its end", lambda: source not in str(s.target.http("GET", "shovels")))
        until("every message", lambda: s.count(source) + s.count(destination) == 20_000)


@check("a missing queue is declared, also after its deletion, unless it is predeclared")
def declared():
    with Stage(coney()) as s:
        shovel(s, source := s.name(), destination := s.name(), src_predeclared=True)
        wait_for_reason(s, source, "refused the link: amqp:not-found")
        shovel(s, source, destination)
        s.row("shovels", name=source, state="running")
        s.call("queue.delete", queue=destination)
        s.publish(source, b"1")
        until("the queue", lambda: s.exists("queue", destination))
        expect(s.get(destination).body, b"1")
        expect(s.target.http("GET", "queues", "/", destination)["durable"], True)


@check("a stream is read from x-stream-offset")
def stream():
    with Stage(coney()) as s:
        s.fill(source := s.queue(arguments=STREAM), range(10))
        shovel(s, source, destination := s.queue(), src_consumer_args={"x-stream-offset": 6})
        expect(s.numbers(destination, 4), [6, 7, 8, 9])


@check("the vhost comes from the path or from hostname, and a URI without a host has only the path")
def vhosts():
    with Stage(coney()) as s, Stage(s.vhost()) as other:
        plain, name = f"amqp://localhost:{s.target.port}", other.target.vhost
        for uri in (other.target.uri(), f"{plain}?hostname=vhost:{name}", f"amqp:///{name}"):
            shovel(s, s.queue(b"1"), destination := other.queue(), dest_uri=uri)
            expect(other.get(destination).body, b"1")
        shovel(s, source := s.queue(), destination, dest_uri=f"amqp://?hostname=vhost:{name}")
        wait_for_reason(s, source, "takes no hostname")


@check("a shovel of 1.0 logs in with its certificate")
def external():
    settings = ["auth_mechanisms.1 = PLAIN", "auth_mechanisms.2 = EXTERNAL", "ssl_cert_login_from = common_name"]
    with targets.coney(1, settings) as target, Stage(target) as s:
        s.put("users", "client", body={"password_hash": "", "tags": ""})
        s.ctl("set_permissions", "client", ".*", ".*", ".*")
        folder = target.certificates
        files = f"cacertfile={folder}/ca.pem&certfile={folder}/client.pem&keyfile={folder}/client.key"
        shovel(s, source := s.queue(b"1"), destination := s.queue(),
               dest_uri=f"amqps://localhost:{target.tls_port}?sasl=external&versions=tlsv1.2&{files}")
        expect(s.get(destination).body, b"1")
        s.row("connections", user_provided_name=f"Shovel {source}", user="client", ssl_protocol="tlsv1.2")


@check("a shovel says why it cannot connect, without its password")
def failures():
    with Stage(coney()) as s, contextlib.closing(socket.create_server(("127.0.0.1", 0))) as mute:
        for place, words in ((f"localhost:{s.target.port}", "refused the login with PLAIN"),
                             (f"localhost:{s.target.port}?sasl=none", "requires SASL"),
                             (f"localhost:{s.target.port}/nowhere?sasl=anon", "closed the connection: amqp:"),
                             (f"localhost:{s.target.own.management_port}", "does not speak AMQP 1.0"),
                             (f"127.0.0.1:{mute.getsockname()[1]}?connection_timeout=100", "timed out")):
            shovel(s, source := s.queue(), s.queue(), src_uri=f"amqp://nobody:hush@{place}")
            wait_for_reason(s, source, words)
        assert "hush" not in s.ctl("shovel_status") + s.target.own.log.read_text()


@check("a shovel notices a server that has stopped")
def silence():
    with Stage(coney()) as s, Stage(far_coney()) as there:
        shovel(s, source := s.queue(), destination := there.queue(),
               dest_uri=f"{there.target.uri()}?idle_time_out=1000")
        s.row("shovels", name=source, state="running")
        freeze(there.target.own.process)
        try:
            s.publish(source, b"1")
            wait_for_reason(s, source, "missed heartbeats")
        finally:
            there.target.own.process.send_signal(signal.SIGCONT)
        expect(there.get(destination).body, b"1")


@check("a static shovel speaks AMQP 1.0")
def static():
    keys = ["src_uri = amqp://", "src_protocol = amqp10", "src_address = /queues/in",
            "dest_uri = amqp://", "dest_protocol = amqp10", "dest_address = /queues/out"]
    with targets.coney(1, [f"shovel.static.fixed.{key}" for key in keys]) as target, Stage(target) as s:
        s.row("shovels", name="fixed", type="static", state="running")
        s.publish("in", b"1")
        expect(s.get("out").body, b"1")
