"""The listeners of MQTT and STOMP: TLS, WebSockets, the PROXY protocol, limits and maintenance. Prints TAP."""

import contextlib
import pathlib
import random
import signal
import socket
import ssl
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from websockets.exceptions import InvalidStatus, WebSocketException

from conformance.broker import free_port, serves
from conformance.certificates import certificate, tls_settings
from conformance.checks import SEED, check, expect, run_all
from conformance.http_api import authorization
from conformance.listeners import OF_PLUGINS
from conformance.place import Vhost
from conformance.transports.clients import Link, Mqtt, Stomp
from conformance.waiting import PATIENCE, until

WEB = ("web_mqtt", "web_stomp")
SECURE = [name for name in OF_PLUGINS if name.endswith("_tls")]
_folder = tempfile.TemporaryDirectory(prefix="coney-certificates-")
FOLDER = pathlib.Path(_folder.name)
TLS = [line.replace("ssl_options", prefix) for line in tls_settings(FOLDER)
       for prefix in ("ssl_options", "web_mqtt.ssl", "web_stomp.ssl")]


def client_tls(shows_certificate=False):
    context = ssl.create_default_context(cafile=FOLDER / "ca.pem")
    if shows_certificate:
        context.load_cert_chain(FOLDER / "client.pem", FOLDER / "client.key")
    return context


def for_both_web(*settings):
    return [f"{prefix}.{line}" for prefix in WEB for line in settings]


class Place(Vhost):
    usual_listeners = tuple(OF_PLUGINS)
    usual_settings = (*TLS, "prometheus.tcp = none")

    def link(self, listener, **options):
        link = Link(self.broker.ports[listener], listener, **{"tls": client_tls(), **options})
        self.callback(link.close)
        return link

    def client(self, listener, **options):
        return (Mqtt if "mqtt" in listener else Stomp)(self.link(listener, **options))

    def refuses(self, listener, **options):
        try:
            self.client(listener, **options)
        except TimeoutError:
            raise
        except (OSError, WebSocketException):
            return True
        return False

    def status(self, listener, **options):
        try:
            return self.link(listener, **options).web.response.status_code
        except InvalidStatus as refusal:
            return refusal.response.status_code

    def listeners(self):
        return {each["protocol"]: each["port"] for each in self.broker.get("/overview")["listeners"]}

    def connections(self, field, count):
        until("the connections", lambda: len(self.broker.get("/connections")) == count)
        return [each[field] for each in self.broker.get("/connections")]


def echo(client, *bodies):
    client.subscribe()
    for body in bodies:
        client.publish(body)
    assert [client.message() for _ in bodies] == list(bodies), "the messages differ"


@check("no port opens unless it is asked for")
def no_new_port():
    with Place.own_broker("mqtt.vhost = /", listeners=()) as node:
        expect(sorted(node.listeners()), ["amqp", "http"])
        expect(node.broker.log.read_text().count("listening on"), 2)


@check("every listener is listed under RabbitMQ's name, and carries small and large messages")
def every_listener():
    names = ("mqtt", "stomp", "http/web-mqtt", "http/web-stomp", "mqtt/ssl", "stomp/ssl", "https/web-mqtt",
             "https/web-stomp")
    with Place.own_broker() as node:
        expect([node.listeners()[name] for name in names], list(node.broker.ports.values()))
        for listener in OF_PLUGINS:
            echo(node.client(listener), b"a", random.Random(SEED).randbytes(3_000_000), b"b")


@check("every TLS listener can demand a certificate, and takes the user from it")
def client_certificates():
    with Place.own_broker("ssl_options.fail_if_no_peer_cert = true", *for_both_web("ssl.fail_if_no_peer_cert = true"),
                          "ssl_cert_login_from = common_name", "mqtt.ssl_cert_login = true",
                          "stomp.ssl_cert_login = true") as node:
        node.add_user("client", "unused")
        for listener in SECURE:
            assert node.refuses(listener), listener
            node.client(listener, tls=client_tls(shows_certificate=True))
        expect(node.connections("user", len(SECURE)), ["client"] * len(SECURE))


@check("every TLS listener gets a renewed certificate, and its clients stay")
def renewal():
    def shown(listener):
        return ssl.get_server_certificate(("127.0.0.1", node.broker.ports[listener]), timeout=PATIENCE)

    with Place.own_broker() as node:
        clients = [node.client(listener) for listener in SECURE]
        certificate(FOLDER, "server", "ca")
        node.broker.process.send_signal(signal.SIGHUP)
        until("the new certificate", lambda: set(map(shown, SECURE)) == {(FOLDER / "server.pem").read_text()})
        for client in clients:
            echo(client, b"a")


@check("each protocol has its own switch for the PROXY protocol, also in front of TLS")
def proxy_protocol():
    for proxied in (("mqtt", "web_stomp"), ("stomp", "web_mqtt")):
        switches = [f"{name}.proxy_protocol = true" for name in proxied]
        with Place.own_broker("loopback_users = none", *switches) as node:
            for listener, port in node.broker.ports.items():
                header = f"PROXY TCP4 192.0.2.1 192.0.2.9 50000 {port}\r\n".encode()
                needs_header = listener.removesuffix("_tls") in proxied
                assert not needs_header or node.refuses(listener), listener
                node.client(listener, first=header if needs_header else b"")
            expect(sorted(node.connections("peer_host", 8)), ["127.0.0.1"] * 4 + ["192.0.2.1"] * 4)


@check("drain closes all listeners and their clients, and revive opens them again")
def maintenance():
    with Place.own_broker() as node:
        clients = [node.client(listener) for listener in OF_PLUGINS]
        node.broker.ctl("drain")
        for listener, client in zip(OF_PLUGINS, clients, strict=True):
            client.link.await_end()
            assert node.refuses(listener), listener
        node.broker.ctl("revive")
        for listener in OF_PLUGINS:
            echo(node.client(listener), b"a")


@check("a node starts without a listener whose port is taken or whose certificate is missing")
def unavailable_listeners():
    with socket.create_server(("127.0.0.1", free_port())) as taken, \
            Place.own_broker(f"mqtt.listeners.tcp.1 = 127.0.0.1:{taken.getsockname()[1]}",
                             f"web_mqtt.ssl.certfile = {FOLDER}/absent", listeners=("web_mqtt_tls", "stomp")) as node:
        expect(sorted(node.listeners()), ["amqp", "http", "stomp"])
        expect(node.broker.log.read_text().count("stays closed"), 2)
        checked = subprocess.run([*node.broker.command(), "--check-config"], check=True, capture_output=True, text=True)
        assert "the listener stays closed" in checked.stdout + checked.stderr
        node.broker.ctl("drain")
        node.broker.ctl("revive")
        assert serves(node.broker.port)
        echo(node.client("stomp"), b"a")


@check("a WebSocket needs the path and an allowed origin")
def path_and_origin():
    with Place.own_broker(*for_both_web("ws_path = /a", "allow_origins.1 = https://example.com")) as node:
        for listener in (*WEB, "web_mqtt_tls", "web_stomp_tls"):
            expect(node.status(listener), 404)
            expect(node.status(listener, path="/a", origin="https://example.org"), 403)
            echo(node.client(listener, path="/a", origin="https://example.com"), b"a")


@check("each STOMP frame is one WebSocket message, which is text if it can be and ws_frame allows it")
def stomp_messages():
    bodies = [b"a", b"\0\n\n", b"\xff", "ü".encode() * 500_000, b"b"]
    for setting, types in (("text", [str, str, bytes, str, str]), ("binary", [bytes] * 5)):
        with Place.own_broker(f"web_stomp.ws_frame = {setting}") as node:
            client = node.client("web_stomp")
            client.subscribe()
            for body in bodies:
                client.publish(body)
            messages = [client.link.web.recv(PATIENCE) for _ in bodies]
            expect(list(map(type, messages)), types)
            for message, body in zip(messages, bodies, strict=True):
                frame = message.encode() if isinstance(message, str) else message
                assert frame.startswith(b"MESSAGE\n") and frame.rstrip(b"\n").endswith(b"\n\n" + body + b"\0")


@check("ws_opts.compress compresses in both directions")
def compression():
    with Place.own_broker(*for_both_web("ws_opts.compress = true")) as node:
        for listener in (*WEB, "web_mqtt_tls"):
            client = node.client(listener)
            expect([each.name for each in client.link.web.protocol.extensions], ["permessage-deflate"])
            echo(client, b"a", b"abc" * 1_000_000, random.Random(SEED).randbytes(300_000), b"b")


@check("a WebSocket answers pings, and its close code says why it ends")
def close_codes():
    with Place.own_broker(*for_both_web("ws_opts.max_frame_size = 1000")) as node:
        for listener in (*WEB, "web_mqtt_tls"):
            large, leaving = node.client(listener), node.client(listener)
            assert large.link.web.ping().wait(PATIENCE)
            large.publish(b"a" * 1000)
            expect(large.link.await_end(), 1009)
            leaving.link.web.close(4000)
            expect(leaving.link.await_end(), 4000)
        textual = node.client("web_mqtt")
        textual.link.web.send("text")
        expect(textual.link.await_end(), 1003)


@check("an idle WebSocket, and a handshake that never ends, are closed")
def timeouts():
    with Place.own_broker("web_stomp.ws_opts.idle_timeout = 1000", "ssl_handshake_timeout = 2000") as node:
        expect(node.client("web_stomp").link.await_end(), 1001)
        with contextlib.closing(Link(node.broker.ports["web_mqtt"], "plain", first=b"GET /ws")) as unfinished:
            unfinished.await_end()


@check("STOMP's limits before the login are those of the configuration")
def stomp_before_login():
    with Place.own_broker("stomp.login_timeout = 500", "handshake_timeout = infinity") as node:
        node.link("stomp").await_end()
    with Place.own_broker("stomp.max_frame_size_unauthenticated = 100") as node:
        echo(node.client("stomp"), b"a" * 1000)
        large = node.link("stomp")
        large.send(b"CONNECT\naccept-version:1.2\nx:" + b"a" * 100 + b"\n\n\0")
        expect(large.read(5), b"ERROR")


@check("max_connections counts the WebSockets of both listeners of a protocol")
def connection_limits():
    with Place.own_broker(*for_both_web("max_connections = 2")) as node:
        for listener in WEB:
            first, _ = node.client(listener), node.client(f"{listener}_tls")
            expect(node.status(listener), 503)
            first.link.close()
            until("a free place", lambda name=listener: node.status(name) == 101)


@check("web_stomp.use_http_auth takes the login from the handshake")
def http_login():
    for setting, user in (("true", "alice"), ("false", "guest")):
        with Place.own_broker(f"web_stomp.use_http_auth = {setting}") as node:
            node.add_user("alice", "secret")
            for login in b"", b"login:guest\npasscode:guest\n":
                Stomp(node.link("web_stomp", additional_headers=authorization(("alice", "secret"))), login)
            expect(node.connections("user", 2), [user] * 2)


if __name__ == "__main__":
    sys.exit(run_all())
