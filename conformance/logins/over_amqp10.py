"""TLS and the login backends for clients of AMQP 1.0, with Qpid Proton; prints TAP."""

import pathlib
import sys
import time

from proton import Message, SSLDomain

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance import checks
from conformance.amqp10.client import Client, at_exchange, at_queue, durable, refusal
from conformance.broker import free_port
from conformance.certificates import certificate
from conformance.checks import expect
from conformance.logins import by_http, by_ldap, by_token, stage
from conformance.logins.by_token import KEY
from conformance.modules import SHARED
from conformance.waiting import until

checks.forget_all()  # These modules lend their servers and brokers, and check.py runs their own checks.
check = checks.check
UNAUTHORIZED = "amqp:unauthorized-access"
EVERYTHING = dict.fromkeys(("configure", "write", "read"), ".*")


def connect(node, *login, **options):
    return Client("127.0.0.1", node.port, *login, **options)


def admits(node, *login, **options):
    return not refusal(lambda: connect(node, *login, **options).close())


def allows(action):
    refused = refusal(action)
    assert not refused or refused.condition == UNAUTHORIZED, refused
    return not refused


def send(client, address, **fields):
    """Through a link with the address, and through one without, which have to agree."""
    outcomes = {allows(lambda: client.sender(address).send(Message("m", **fields))),
                allows(lambda: client.sender(None).send(Message("m", address=address, **fields)))}
    expect(len(outcomes), 1)
    return outcomes.pop()


def tls_with(name):
    folder = stage.folder()
    domain = SSLDomain(SSLDomain.MODE_CLIENT)
    domain.set_trusted_ca_db(str(folder / "ca.pem"))
    domain.set_peer_authentication(SSLDomain.VERIFY_PEER_NAME)
    if name:
        domain.set_credentials(str(folder / f"{name}.pem"), str(folder / f"{name}.key"), None)
    return domain


@check("over TLS, EXTERNAL logs in the owner of a trusted certificate, and nobody else")
def external():
    folder, port = stage.folder(), free_port()
    for name, issuer in (("carol", "ca"), ("unknown", "ca"), ("guest", "stranger")):
        certificate(folder, name, issuer)
    options = {"cacertfile": folder / "ca.pem", "certfile": folder / "server.pem", "keyfile": folder / "server.key",
               "verify": "verify_peer", "fail_if_no_peer_cert": "false"}
    with stage.node(f"listeners.ssl.default = {port}", "auth_mechanisms.1 = PLAIN", "auth_mechanisms.2 = EXTERNAL",
                    "ssl_cert_login_from = common_name",
                    *(f"ssl_options.{key} = {value}" for key, value in options.items())) as node:
        def over_tls(name, mechanism="EXTERNAL"):
            return Client("127.0.0.1", port, mechanism=mechanism, tls=tls_with(name))

        node.api("PUT", "/users/carol", {"password_hash": "", "tags": ""})
        node.api("PUT", "/permissions/%2F/carol", EVERYTHING)
        with over_tls("carol") as client, over_tls(None, "PLAIN") as other:
            client.declare("q")
            expect(client.sender(at_queue("q")).send(durable(bytes(300_000), user_id=b"carol")), "accepted")
            expect(other.receiver(at_queue("q")).grant(1).take(1)[0].body == bytes(300_000), True)
            until("both connections to be listed", lambda: len(node.api("GET", "/connections")[1]) == 2)
            expect({(each["user"], each["auth_mechanism"], each["ssl"]) for each in node.api("GET", "/connections")[1]},
                   {("carol", "EXTERNAL", True), ("guest", "PLAIN", True)})
        for name in "unknown", "guest", None:
            assert refusal(lambda name=name: over_tls(name)), f"the certificate of {name} has logged in"
        expect([admits(node, mechanism=each) for each in ("PLAIN", "EXTERNAL", "ANONYMOUS")], [True, False, False])


@check("ANONYMOUS logs in as anonymous_login_user, unless that is none")
def anonymous():
    for settings, is_admitted in ((), True), (("anonymous_login_user = none",), False):
        with stage.node(*settings) as node:
            expect(admits(node, mechanism="ANONYMOUS"), is_admitted)


@check("the HTTP backend decides on logins and vhosts, and a refused open says why")
def http_logins():
    _, node = by_http.fresh()
    expect([admits(node, "ann", password, "open") for password in ("ann!", "wrong")], [True, False])
    refused = refusal(lambda: connect(node, "ann", "ann!", "secret"))
    assert "vhost 'secret'" in refused.text, refused


@check("the HTTP backend decides on declarations, links and topics")
def http_permissions():
    _, node = by_http.fresh()
    with connect(node) as guest, connect(node, "ann", "ann!") as ann:
        guest.declare("secret")
        guest.change("PUT", at_exchange("secret"), {"type": "fanout"})
        for name, is_allowed in ("open", True), ("secret", False):
            expect([allows(lambda name=name: ann.declare(name)),
                    allows(lambda name=name: ann.receiver(at_queue(name))),
                    allows(lambda name=name: ann.bind("open", "amq.topic", name)),
                    send(ann, at_exchange("amq.topic", name))], [is_allowed] * 4)
        expect(send(ann, at_exchange("secret")), False)


@check("messages keep their order while the HTTP backend is asked about each topic")
def http_order():
    server, node = by_http.fresh()
    with connect(node, "ann", "ann!") as ann:
        ann.declare("ordered")
        ann.bind("ordered", "amq.topic", "order.*")
        sender, keys = ann.sender(None), [f"order.{number % 20}" for number in range(60)]
        sent = [sender.start(Message(key, address=at_exchange("amq.topic", key))) for key in keys]
        expect({sender.outcome(delivery) for delivery in sent}, {"accepted"})
        expect([each.message.body for each in ann.receiver(at_queue("ordered")).drain(100)], keys)
    assert set(keys) <= {request.fields.get("routing_key") for request in server.take()}


@check("only an impersonator may name another user in a message")
def impersonation():
    _, node = by_http.fresh()
    for user, wanted in ("ann", False), ("agent", True):
        with connect(node, user, f"{user}!") as client:
            expect([send(client, at_exchange("amq.fanout"), user_id=name) for name in (user.encode(), b"other")],
                   [True, wanted])


@check("LDAP decides on logins, vhosts, resources and topics")
def ldap():
    node = by_ldap.shared()
    logins = (("bob", "bob-password"), ("bob", "wrong"), ("bob", "bob-password", "other"))
    expect([admits(node, *login) for login in logins], [True, False, False])
    with connect(node, "bob", "bob-password") as bob:
        expect([allows(lambda name=name: bob.declare(name)) for name in ("bob-own", "any")], [True, False])
        targets = at_exchange("amq.topic", "open"), at_exchange("amq.topic", "x"), at_exchange("amq.fanout")
        expect([send(bob, target) for target in targets], [True, False, False])


@check("a token is the password, and its scopes are the permissions")
def token_scopes():
    node = by_token.shared()
    token = KEY.token("rabbitmq.configure:*/own* rabbitmq.write:*/amq.topic/a.*")
    expect([admits(node, "any", each) for each in (token, KEY.token(lasts=-5), KEY.token(aud="other"))],
           [True, False, False])
    with connect(node, "any", token) as client:
        expect([allows(lambda name=name: client.declare(name)) for name in ("own", "other")], [True, False])
        expect([send(client, at_exchange("amq.topic", key)) for key in ("a.1", "b")], [True, False])
        expect(allows(lambda: client.receiver(at_queue("own"))), False)
    assert token.rpartition(".")[2] not in node.log.read_text()


def renew(client, token):
    return client.manage("PUT", "/auth/tokens", token.encode())[0]


@check("a connection ends when its token expires, unless it has renewed the token")
def token_expiry():
    node, token = by_token.shared(), KEY.token(exp=int(time.time()) + 3)
    with connect(node, "any", token) as idle, connect(node, "any", token) as renewing:
        sender = renewing.sender(at_exchange("amq.fanout"))
        expect(renew(renewing, KEY.token(lasts=5)), 204)
        expect(idle.ending().condition, UNAUTHORIZED)
        expect(sender.send(Message("m")), "released")
        expect(renewing.ending().condition, UNAUTHORIZED)


@check("a renewed token ends the sessions whose links it no longer permits")
def token_narrowed():
    with connect(by_token.shared(), "any", KEY.token()) as client:
        client.declare("narrowed")
        receiver, sender = client.receiver(at_queue("narrowed")), client.sender(at_queue("narrowed"))
        expect(renew(client, KEY.token("rabbitmq.write:*/*")), 204)
        expect(client.ending(receiver.link).condition, UNAUTHORIZED)
        expect(sender.send(Message("m")), "accepted")


@check("a renewal with a token that is invalid, or for another vhost, ends the connection")
def token_invalid():
    for token in KEY.token(aud="other"), KEY.token(lasts=-5), KEY.token("rabbitmq.read:team/*"):
        with connect(by_token.shared(), "any", KEY.token()) as client:
            refusal(lambda client=client, token=token: renew(client, token))
            expect(client.ending().condition, UNAUTHORIZED)


with SHARED:
    sys.exit(checks.run_all())
