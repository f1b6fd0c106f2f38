"""TLS, client certificates, and a backend whose answers take time."""

import contextlib
import http.server
import pathlib
import socket
import ssl
import tempfile
import threading
import urllib.parse

from conformance.certificates import tls_settings
from conformance.checks import check, expect

from .client import Client, encode
from .stage import Place


def over_tls(place, folder, certificate=None, **headers):
    context = ssl.create_default_context(cafile=folder / "ca.pem")
    if certificate:
        context.load_cert_chain(folder / f"{certificate}.pem", folder / f"{certificate}.key")
    link = socket.create_connection((place.host, place.broker.ports["stomp_tls"]))
    client = place.enter_context(Client(context.wrap_socket(link, server_hostname="localhost")))
    client.write("CONNECT", accept_version="1.2", **headers)
    return client


@check("over TLS, a certificate logs its owner in unless CONNECT has a login")
def certificates():
    with tempfile.TemporaryDirectory(prefix="coney-stomp-") as name:
        folder = pathlib.Path(name)
        with Place.own_broker(*tls_settings(folder), "stomp.ssl_cert_login = true", "ssl_cert_login_from = common_name",
                        "anonymous_login_user = none", listeners=["stomp_tls"]) as place:
            place.add_user("client")
            for certificate, headers, user in [("client", {}, "client"),
                                               ("client", {"login": "guest", "passcode": "guest"}, "guest")]:
                client = over_tls(place, folder, certificate, **headers)
                client.expect("CONNECTED")
                client.call("SEND", "x" * 100_000, destination="/topic/t", user_id=user)
            for certificate, headers in (None, {}), ("server", {}), ("client", {"login": "client"}):
                error = over_tls(place, folder, certificate, **headers).expect("ERROR")
                expect(error.headers["message"], "Bad CONNECT")


class Backend(http.server.BaseHTTPRequestHandler):
    """Knows every user whose password is its name, and allows nothing that has `secret` in its name."""

    def do_POST(self):
        form = self.rfile.read(int(self.headers.get("content-length", 0))).decode()
        fields = dict(urllib.parse.parse_qsl(form or urllib.parse.urlsplit(self.path).query))
        is_denied = "secret" in str(fields) or fields.get("password", fields["username"]) != fields["username"]
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"deny" if is_denied else b"allow")

    do_GET = do_POST

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def with_backend():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Backend) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        paths = [f"auth_http.{name}_path = http://127.0.0.1:{server.server_port}/{name}"
                 for name in ("user", "vhost", "resource", "topic")]
        try:
            with Place.own_broker("auth_backends.1 = internal", "auth_backends.2 = http", *paths) as place:
                yield place
        finally:
            server.shutdown()


@check("frames keep their order while the HTTP backend is asked")
def order_with_backend():
    with with_backend() as place:
        client, keys = place.dial(), [f"k{number % 10}" for number in range(30)]
        client.link.sendall(b"".join([
            encode("CONNECT", login="ann", passcode="ann"),
            encode("SUBSCRIBE", destination="/topic/*", id="s", durable="true", auto_delete="false"),
            encode("SEND", destination="/queue/q", reply_to="/temp-queue/r"),
            *(encode("SEND", key, destination=f"/topic/{key}") for key in keys),
            encode("BEGIN", transaction="t"), encode("SEND", "last", destination="/topic/new", transaction="t"),
            encode("COMMIT", transaction="t", receipt="commit")]))
        client.expect("CONNECTED")
        client.expect("RECEIPT")
        expect(client.bodies(31), [*keys, "last"])
        client.call("UNSUBSCRIBE", id="s", durable="true")
        expect(sorted(name[:8] for name in place.queue_names()), ["amq.gen-", "q"])


@check("the HTTP backend can refuse a login, a vhost, a queue and a topic")
def refusals_of_backend():
    with with_backend() as place:
        place.add_vhost("secret")
        for headers in {"passcode": "wrong"}, {"host": "secret"}:
            expect(place.attempt("ann", **headers).expect("ERROR").headers["message"], "Bad CONNECT")
        for command in "SEND", "SUBSCRIBE":
            for destination in "/queue/secret", "/topic/secret":
                expect(place.connect("ann").refused(command, destination=destination), "access_refused")
