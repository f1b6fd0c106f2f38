"""Passwords, anonymous clients, certificates, the choice of the vhost, and a login backend that answers later."""

import contextlib
import http.server
import ssl
import threading
import urllib.parse

from conformance.certificates import certificate
from conformance.checks import check, expect
from conformance.waiting import until

from . import packets
from .client import Client, dial
from .packets import V5, V31, V311, Kind, Reason, Will
from .stage import Place, certificates, queue_of, with_settings
from .steps import refusal


def vhost_of(place, client, client_id):
    expect(client.connack.code, 0)
    client.subscribe("t").ping()
    [vhost] = (each["vhost"] for each in place.http("GET", "queues") if each["name"] == queue_of(client_id, 1))
    return vhost


@with_settings("a wrong login and an unknown vhost look alike, and a vhost without permission does not")
def passwords(place):
    place.add_user("device")
    place.add_vhost("closed")
    attempts = [(V31, "guest", "wrong", 4), (V311, "guest", "wrong", 4), (V5, "guest", "wrong", Reason.BAD_LOGIN),
                (V5, "nobody", "x", Reason.BAD_LOGIN), (V5, "guest", None, Reason.BAD_LOGIN),
                (V5, "nowhere:guest", "guest", Reason.BAD_LOGIN), (V311, "closed:device", "device", 5),
                (V5, "closed:device", "device", Reason.NOT_AUTHORIZED)]
    clients = [place.dial(version) for version, *_ in attempts]
    for client, (version, user, password, _) in zip(clients, attempts, strict=True):
        client.write(packets.connect("client", version, user=user, password=password))
    expect([client.wait(Kind.CONNACK).code for client in clients], [code for *_, code in attempts])
    assert "wrong" not in place.broker.log.read_text().replace("wrong password", "")


@with_settings("a client without credentials is guest")
def anonymous(place):
    place.dial().greet("client").ping()
    until(
        "the connection to be listed", lambda: [each["user"] for each in place.http("GET", "connections")] == ["guest"]
    )


@with_settings(
    "anonymous_login_user names another user", "anonymous_login_user = device", "anonymous_login_pass = device"
)
def anonymous_user(place):
    place.add_user("device", read="^$")
    expect(place.dial().greet("client").ask({"t": 0}), [Reason.NOT_AUTHORIZED])


@check("allow_anonymous = false and anonymous_login_user = none refuse clients without credentials")
def not_anonymous():
    for setting in ("mqtt.allow_anonymous = false", "anonymous_login_user = none"):
        with Place.own_broker(setting) as place:
            expect(refusal(place.dial().greet("client")), Reason.BAD_LOGIN)
            place.connect("client")


@with_settings("the vhost comes from the user name, else from the port, else from mqtt.vhost", "mqtt.vhost = usual")
def vhosts(place):
    for name in ("usual", "by-port"):
        place.add_vhost(name)
    expect(vhost_of(place, place.dial().greet("a"), "a"), "usual")
    place.http(
        "PUT",
        "global-parameters",
        "mqtt_port_to_vhost_mapping",
        body={"value": {place.broker.ports["mqtt"]: "by-port"}},
    )
    expect([vhost_of(place, place.dial().greet("b"), "b"), vhost_of(place, place.connect("c"), "c")], ["by-port", "/"])
    place.http("PUT", "global-parameters", "mqtt_port_to_vhost_mapping", body={"value": ["not a map"]})
    expect(vhost_of(place, place.dial().greet("d"), "d"), "usual")


@with_settings("the connection limits of a vhost and of a user refuse with Quota Exceeded")
def connection_limits(place):
    place.add_user("device")
    place.http("PUT", "user-limits", "device", "max-connections", body={"value": 1})
    place.http("PUT", "vhost-limits", "/", "max-connections", body={"value": 2})
    place.connect("a", name="device")
    expect(refusal(place.attempt("b", name="device")), Reason.QUOTA)
    place.connect("c")
    expect(refusal(place.attempt("d")), Reason.QUOTA)


# ---- certificates ----


def with_tls(*settings):
    return Place.own_broker(*certificates()[1], *settings, listeners=("mqtt", "mqtt_tls"))


def over_tls(place, holder=None):
    """`holder` names the client's certificate."""
    folder = certificates()[0]
    context = ssl.create_default_context(cafile=folder / "ca.pem")
    if holder:
        context.load_cert_chain(folder / f"{holder}.pem", folder / f"{holder}.key")
    link = context.wrap_socket(dial(place.host, place.broker.ports["mqtt_tls"]), server_hostname="localhost")
    return place.enter_context(Client(link))


@check("a client over TLS exchanges messages with one over TCP")
def tls():
    with with_tls() as place:
        reader = over_tls(place).greet("reader").subscribe("t", 2)
        place.connect("writer").publish("t", bytes(100_000), 2)
        expect(reader.take().payload, bytes(100_000))


@check("ssl_cert_login takes the user from the certificate, and mqtt_default_vhosts its vhost")
def certificate_login():
    with with_tls(
        "mqtt.ssl_cert_login = true", "mqtt.allow_anonymous = false", "ssl_cert_login_from = common_name"
    ) as place:
        expect([refusal(over_tls(place, holder).greet("a")) for holder in ("client", None)], [Reason.BAD_LOGIN] * 2)
        for each in (place, place.add_vhost("mapped"), place.add_vhost("by-port")):
            each.add_user("client")
        expect(vhost_of(place, over_tls(place, "client").greet("a"), "a"), "/")
        place.http("PUT", "global-parameters", "mqtt_port_to_vhost_mapping",
                   body={"value": {place.broker.ports["mqtt_tls"]: "by-port"}})
        expect(vhost_of(place, over_tls(place, "client").greet("b"), "b"), "by-port")
        place.http("PUT", "global-parameters", "mqtt_default_vhosts", body={"value": {"client": "mapped"}})
        expect(vhost_of(place, over_tls(place, "client").greet("c"), "c"), "mapped")


@check("ssl_cert_client_id_from accepts only the client id that the certificate names")
def certificate_client_id():
    certificate(certificates()[0], "sensor", "ca", "DNS:first.example,URI:urn:a,URI:urn:b")
    for client_id, settings in (
            ("CN=sensor", ["mqtt.ssl_cert_client_id_from = distinguished_name"]),
            ("urn:b", ["mqtt.ssl_cert_client_id_from = subject_alternative_name", "mqtt.ssl_cert_login_san_type = uri",
                       "mqtt.ssl_cert_login_san_index = 1"])):
        with with_tls("mqtt.ssl_cert_login = true", *settings) as place:
            place.add_user("CN=sensor")
            expect([over_tls(place, "sensor").greet(each).connack.code for each in (client_id, "urn:a")],
                   [0, Reason.BAD_CLIENT_ID])


# ---- a backend that answers later ----


class Question(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        form = self.rfile.read(int(self.headers.get("content-length", 0))).decode() or url.query
        self.server.questions.append((url.path, dict(urllib.parse.parse_qsl(form))))
        self.server.may_answer.wait()
        answer = b"deny" if "secret" in form else b"allow"
        with contextlib.suppress(ConnectionError):
            self.send_response(200)
            self.send_header("content-length", str(len(answer)))
            self.end_headers()
            self.wfile.write(answer)

    do_POST = do_GET

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def with_backend(*more):
    """The backend allows whatever does not say `secret`, and answers only while `may_answer` is set."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Question) as backend:
        backend.questions, backend.may_answer = [], threading.Event()
        backend.may_answer.set()
        threading.Thread(target=backend.serve_forever, args=(0.01,), daemon=True).start()
        paths = [f"auth_http.{name}_path = http://127.0.0.1:{backend.server_port}/{name}"
                 for name in ("user", "vhost", "resource", "topic")]
        try:
            with Place.own_broker("auth_backends.1 = internal", "auth_backends.2 = http", *paths, *more) as place:
                yield backend, place
        finally:
            backend.may_answer.set()
            backend.shutdown()


@contextlib.contextmanager
def held_back(backend):
    """What the body asks is answered after the body's end."""
    backend.may_answer.clear()
    backend.questions.clear()
    yield
    until("a question", lambda: backend.questions)
    backend.may_answer.set()


@check("packets wait in order for a backend's answers, and other clients do not wait")
def later():
    with with_backend() as (backend, place):
        other, client = place.connect("other").subscribe("#"), place.dial()
        with held_back(backend):
            client.write(
                packets.connect("client", user="ann", password="x")
                + packets.subscribe(V5, {"a": 1, "b/+": 0}, 9)
                + b"".join(
                    packets.publish(V5, topic, str(number), 1 + number % 2, number + 1, retain=True)
                    for number, topic in enumerate("abcab")
                )
            )
            expect(other.rest(), [])
        expect((client.wait(Kind.CONNACK).code, list(client.wait(Kind.SUBACK).payload)), (0, [1, 0]))
        expect(other.texts(5), list("01234"))
        expect([[client.wait(kind).id for _ in range(count)] for kind, count in ((Kind.PUBACK, 3), (Kind.PUBREC, 2))],
               [[1, 3, 5], [2, 4]])
        with held_back(backend):
            client.send("new", "aliased", topic_alias=1)
            client.send("", "again", topic_alias=1)
            client.write(packets.framed(Kind.DISCONNECT))
        expect(other.texts(2), ["aliased", "again"])


@check("a backend is told the client id, and its refusals have MQTT's codes")
def backend_refuses():
    with with_backend() as (backend, place):
        client = place.connect("sensor-1", name="ann")
        client.publish("a/b")
        asked = dict(backend.questions)
        expect(
            [
                asked["/user"].get("client_id"),
                asked["/topic"].get("variable_map.client_id"),
                asked["/topic"]["routing_key"],
            ],
            ["sensor-1", "sensor-1", "a.b"],
        )
        client.send("secret")
        expect(client.end(), Reason.NOT_AUTHORIZED)
        expect(place.connect("client", name="ann").ask({"secret/#": 1}), [Reason.NOT_AUTHORIZED])
        expect(refusal(place.attempt("client", name="ann", password="secret")), Reason.BAD_LOGIN)


@check("a backend decides on a will, and a client may leave while the backend is asked")
def backend_and_wills():
    with with_backend() as (backend, place):
        watcher = place.connect("watcher").subscribe("#")
        place.attempt("denied", name="ann", will=Will("secret")).drop()
        client = place.connect("allowed", name="ann", will=Will("open"))
        with held_back(backend):
            client.write(packets.subscribe(V5, {"t": 1}))
            client.drop()
            with place.dial() as hasty:
                hasty.write(packets.connect("hasty", user="bob", password="x"))
        expect((watcher.take().topic, watcher.rest()), ("open", []))
