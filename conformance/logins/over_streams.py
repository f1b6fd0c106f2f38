"""TLS and the login backends for clients of the stream protocol; prints TAP."""

import pathlib
import socket
import ssl
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance import checks
from conformance.certificates import certificate
from conformance.checks import expect
from conformance.logins import by_http, by_ldap, by_token, stage
from conformance.logins.by_token import KEY
from conformance.modules import SHARED
from conformance.place import EVERYTHING
from conformance.streams.client import Client
from conformance.streams.frames import Code

checks.forget_all()  # These modules lend their servers and brokers, and check.py runs their own checks.
check = checks.check
OK, REFUSED = Code.OK, Code.ACCESS_REFUSED


def dial(node, listener="stream"):
    return socket.create_connection(("127.0.0.1", node.ports[listener]))


def answer(node, *opening):
    with Client(dial(node)) as client:
        return client.enter(*opening)


def connect(node, *opening):
    client = Client(dial(node))
    expect(client.enter(*opening), OK)
    return client


def rights(client, stream):
    """Returns the answers to publishing and to subscribing."""
    return client.declare(stream), client.subscribe(stream)


def over_tls(node, name):
    folder = stage.folder()
    context = ssl.create_default_context(cafile=folder / "ca.pem")
    if name:
        context.load_cert_chain(folder / f"{name}.pem", folder / f"{name}.key")
    return Client(context.wrap_socket(dial(node, "stream_tls"), server_hostname="localhost"))


@check("over TLS, EXTERNAL logs in the owner of a trusted certificate, and the TLS port is advertised")
def external():
    folder = stage.folder()
    for name in "carol", "unknown":
        certificate(folder, name, "ca")
    options = {"cacertfile": folder / "ca.pem", "certfile": folder / "server.pem", "keyfile": folder / "server.key",
               "verify": "verify_peer", "fail_if_no_peer_cert": "false"}
    with stage.node("auth_mechanisms.1 = PLAIN", "auth_mechanisms.2 = EXTERNAL", "ssl_cert_login_from = common_name",
                    *(f"ssl_options.{key} = {value}" for key, value in options.items()),
                    listeners=("stream", "stream_tls")) as node:
        node.api("PUT", "/users/carol", {"password_hash": "", "tags": ""})
        node.api("PUT", "/permissions/%2F/carol", EVERYTHING)
        with over_tls(node, "carol") as client:
            expect((client.enter("", "", "/", "EXTERNAL"), client.create("s"), *rights(client, "s")), (OK,) * 4)
            client.publish([bytes(300_000)])
            expect(client.chunk().messages == [bytes(300_000)], True)
            expect(client.locate("s")[0], ("127.0.0.1", node.ports["stream_tls"]))
        for name in "unknown", None:
            with over_tls(node, name) as client:
                assert client.enter("", "", "/", "EXTERNAL") != OK, f"the certificate of {name} has logged in"
        assert answer(node, "", "", "/", "EXTERNAL") != OK


@check("ANONYMOUS logs in as anonymous_login_user, unless that is none")
def anonymous():
    for settings, is_admitted in ((), True), (("anonymous_login_user = none",), False):
        with stage.node(*settings) as node:
            expect(answer(node, "", "", "/", "ANONYMOUS") == OK, is_admitted)


@check("the HTTP backend decides on logins, vhosts and streams")
def http():
    _, node = by_http.fresh()
    expect([answer(node, "ann", *rest) for rest in (("ann!", "open"), ("wrong",), ("ann!", "secret"))],
           [OK, Code.LOGIN_FAILED, Code.VHOST_REFUSED])
    with connect(node, "guest", "guest") as guest, connect(node, "ann", "ann!") as ann:
        guest.create("secret")
        ann.store("secret", "reader", 5)
        expect((ann.delete("secret"), ann.stored("secret", "reader"), *rights(ann, "secret")), (REFUSED,) * 4)
        expect(guest.stored("secret", "reader"), Code.NO_OFFSET)
        expect((ann.create("open"), ann.create_super_stream("super", ["a", "b"]), *rights(ann, "open")), (OK,) * 4)
        expect(ann.create_super_stream("other", ["c", "secret-d"]), REFUSED)


@check("commands keep their order while the HTTP backend is asked about each stream")
def http_order():
    server, node = by_http.fresh()
    streams = [f"ordered-{number}" for number in range(10)]
    with connect(node, "guest", "guest") as guest, connect(node, "ann", "ann!") as ann:
        expect({guest.create(stream) for stream in streams}, {OK})
        for offset in range(100):
            ann.store(streams[offset % 10], "reader", offset)
        expect([ann.stored(stream, "reader") for stream in streams], list(range(90, 100)))
    assert set(streams) <= {request.fields.get("name") for request in server.take()}


@check("LDAP decides on logins, vhosts and streams")
def ldap():
    node = by_ldap.shared()
    expect([answer(node, "bob", *rest) for rest in (("wrong",), ("bob-password", "other"))],
           [Code.LOGIN_FAILED, Code.VHOST_REFUSED])
    with connect(node, "bob", "bob-password") as bob:
        expect((bob.create("bob-own"), bob.create("any")), (OK, REFUSED))


@check("a token is the password, and its scopes are the permissions")
def token_scopes():
    node, token = by_token.shared(), KEY.token("rabbitmq.configure:*/own* rabbitmq.write:*/own*")
    expect({answer(node, "", each) for each in (KEY.token(lasts=-5), KEY.token(aud="other"))}, {Code.LOGIN_FAILED})
    with connect(node, "", token) as client:
        expect((client.create("own"), client.create("other"), *rights(client, "own")), (OK, REFUSED, OK, REFUSED))
    assert token.rpartition(".")[2] not in node.log.read_text()


@check("a connection ends when its token expires, unless it has renewed the token")
def token_expiry():
    node, token = by_token.shared(), KEY.token(exp=int(time.time()) + 3)
    with connect(node, "", token) as idle, connect(node, "", token) as renewing:
        expect((renewing.create("renewed"), renewing.declare("renewed")), (OK, OK))
        expect(renewing.log_in("", KEY.token(lasts=5)), OK)
        idle.ending()
        renewing.publish([b"m"])
        renewing.ending()


@check("a renewed token ends the subscriptions that it no longer permits")
def token_narrowed():
    with connect(by_token.shared(), "", KEY.token()) as client:
        expect((client.create("read"), client.subscribe("read"), client.create("written"), client.declare("written")),
               (OK,) * 4)
        expect((client.log_in("", KEY.token("rabbitmq.write:*/*")), client.lost_stream()), (OK, "read"))
        expect(client.unsubscribe(), Code.NO_SUBSCRIPTION)
        client.publish([b"m"])


@check("a renewal with a token that is invalid, of another user or for another vhost ends the connection")
def token_invalid():
    for token in KEY.token(aud="other"), KEY.token(lasts=-5), KEY.token(sub="eve"), KEY.token("rabbitmq.read:team/*"):
        with connect(by_token.shared(), "", KEY.token()) as client:
            assert client.log_in("", token) != OK
            client.ending()


with SHARED:
    sys.exit(checks.run_all())
