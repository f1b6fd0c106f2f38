"""Revocation lists, the trust store, rules for passwords, security headers, log rotation and syslog. Prints TAP."""

import base64
import contextlib
import functools
import gzip
import hashlib
import http.server
import os
import pathlib
import re
import shutil
import socket
import ssl
import sys
import tempfile
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import Broker, free_port
from conformance.certificates import certificate, revocation_list, tls_settings
from conformance.checks import check, expect, run_all
from conformance.waiting import PATIENCE, until


class Authority:
    def __init__(self, folder):
        self.folder, self.port = folder, free_port()
        self.settings = [*tls_settings(folder), f"listeners.ssl.1 = 127.0.0.1:{self.port}"]
        self.store = folder / "store"
        self.store.mkdir()

    def publish(self, name, content):
        (self.folder / "new").write_bytes(content)
        (self.folder / "new").rename(self.store / name)

    def admits(self, name):
        context = ssl.create_default_context(cafile=self.folder / "ca.pem")
        if name:
            context.load_cert_chain(self.folder / f"{name}.pem", self.folder / f"{name}.key")
        with (contextlib.suppress(ssl.SSLError, ConnectionResetError, BrokenPipeError),
              socket.create_connection(("127.0.0.1", self.port), PATIENCE) as plain,
              context.wrap_socket(plain, server_hostname="localhost") as client):
            client.sendall(b"AMQP\0\0\x09\x01")
            return client.recv(1) == b"\x01"
        return False

    def admitted(self, *names):
        return [name for name in names if self.admits(name)]


@contextlib.contextmanager
def authority():
    with tempfile.TemporaryDirectory() as folder:
        yield Authority(pathlib.Path(folder))


def await_line(broker, text):
    until(text, lambda: text in broker.log.read_text())


def der_of(pem):
    return base64.b64decode(pem.split(b"-----")[2])


@check("a running broker follows the revocation lists of a directory, and only best_effort does without one")
def lists_in_directory():
    for mode, without_list in ("true", []), ("best_effort", ["client"]):
        with authority() as ca, Broker(settings=[
                *ca.settings, f"ssl_options.crl_check = {mode}", "ssl_options.crl_sources.1 = dir",
                f"ssl_options.crl_sources.1.path = {ca.store}"]):
            expect(ca.admitted("client"), without_list)
            ca.publish("ca.crl", revocation_list(ca.folder, "ca", "client").replace(b"\n", b"\r\n"))
            until("the list", lambda: ca.admitted("client", "server") == ["server"], 0.2)
            ca.publish("ca.crl", der_of(revocation_list(ca.folder, "ca", "server")))
            until("the next list", lambda: ca.admitted("client", "server") == ["client"], 0.2)


@check("a revocation holds despite a delta list, the trust store, a stray file and damage to its own file")
def lasting_revocations():
    with authority() as ca, tempfile.TemporaryDirectory() as trusted:
        for name, issuer in ("late", "ca"), ("maker", None), ("kept", "maker"), ("lost", "maker"):
            certificate(ca.folder, name, issuer)
        for name in "kept", "lost":
            shutil.copy(ca.folder / f"{name}.pem", trusted)
        lists = revocation_list(ca.folder, "maker", "lost"), revocation_list(ca.folder, "ca", "client")
        ca.publish("both.crl", b"".join(map(der_of, lists)))
        ca.publish("update.lock", b"")
        with Broker(settings=[*ca.settings, "ssl_options.crl_check = true", "ssl_options.crl_sources.1 = dir",
                              f"ssl_options.crl_sources.1.path = {ca.store}",
                              f"trust_store.directory = {trusted}"]) as broker:
            expect(ca.admitted("client", "late", "kept", "lost"), ["late", "kept"])
            ca.publish("both.crl", b"<html>503</html>")
            ca.publish("a-delta.crl", revocation_list(ca.folder, "ca", "late", is_delta=True))
            until("the delta list", lambda: not ca.admits("late"), 0.2)
            expect(ca.admitted("client", "server", "kept", "lost"), ["server", "kept"])
            await_line(broker, "both.crl: it has no revocation list; its earlier content")


@check("advanced.config has lists downloaded from the certificates' URLs")
def downloaded_lists():
    terms = """[{rabbit, [{ssl_options, [{crl_check, peer},
                                         {crl_cache, {ssl_crl_cache, {internal, [{http, 600000}]}}}]}]}]."""
    with authority() as ca, socket.create_server(("127.0.0.1", 0)) as silent:
        handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=ca.store)
        server = http.server.HTTPServer(("127.0.0.1", 0), handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for name in "good", "stolen":
            certificate(ca.folder, name, "ca", crl_url=f"http://127.0.0.1:{server.server_port}/ca.crl")
        ca.publish("ca.crl", der_of(revocation_list(ca.folder, "ca", "stolen")))
        ca.publish("text", revocation_list(ca.folder, "ca"))
        port = server.server_port
        for name, at in ("text", port), ("absent", port), ("stalled", silent.getsockname()[1]):
            certificate(ca.folder, name, "ca", crl_url=f"http://ann:secret@127.0.0.1:{at}/{name}")
        with Broker(settings=ca.settings, advanced=terms) as broker:
            until("the download", lambda: ca.admits("good"), 0.2)
            until("the download in PEM", lambda: ca.admits("text"), 0.2)
            expect(ca.admitted("stolen", "client", "absent", "stalled"), [])
            await_line(broker, f"cannot download the revocation list http://127.0.0.1:{port}/absent: ")
            broker.restart_cleanly()  # The stalled download must not delay the exit.
        server.shutdown()


@check("the trust store admits its certificates beside those of the authority, until their files go")
def trust_store():
    with authority() as ca:
        for name, issuer in ("own", None), ("maker", None), ("listed", "maker"), ("sibling", "maker"):
            certificate(ca.folder, name, issuer)
        ca.publish("listed.pem", (ca.folder / "listed.pem").read_bytes() + (ca.folder / "sibling.pem").read_bytes())
        ca.publish("notes.txt", b"no certificate")
        with Broker(settings=[*ca.settings, f"trust_store.directory = {ca.store}",
                              "trust_store.refresh_interval = 1"]) as broker:
            expect(ca.admitted(None, "client", "own", "listed", "sibling"), ["client", "listed"])
            assert "notes.txt: it has no certificate" in broker.log.read_text()
            await_line(broker, "uses only the first certificate")
            (ca.store / "listed.pem").unlink()
            ca.publish("sibling.der", der_of((ca.folder / "sibling.pem").read_bytes()))
            until("the change", lambda: ca.admitted("listed", "sibling") == ["sibling"], 0.2)


@check("the API, an import and coneyctl refuse a short password, and all new hashes have the chosen algorithm")
def passwords():
    algorithm = "rabbit_password_hashing_sha512"
    with Broker(settings=["credential_validator.validation_backend = rabbit_credential_validator_min_password_length",
                          "credential_validator.min_length = 5", f"password_hashing_module = {algorithm}"]) as broker:
        user = {"name": "ann", "tags": "management", "password": "four"}
        expect(broker.api("PUT", "/users/ann", user)[1]["reason"], "credential_validation_failed")
        expect(broker.api("POST", "/definitions", {"users": [user]})[0], 400)
        assert "minimum required password length is 5" in broker.run("add_user", "ann", "four").stderr
        broker.ctl("add_user", "--pre-hashed-password", "ann", broker.get("/auth/hash_password/secret")["ok"])
        broker.ctl("authenticate_user", "ann", "secret")
        expect({each["hashing_algorithm"] for each in broker.get("/users")}, {algorithm})
        old_hash = base64.b64encode(b"salt" + hashlib.sha256(b"saltsecret").digest()).decode()
        broker.api("POST", "/definitions", {"users": [{"name": "bob", "tags": "", "password_hash": old_hash}]})
        broker.ctl("authenticate_user", "bob", "secret")


@check("Bitnami's variables replace guest")
def bitnami():
    for variables, settings, user, password in (
            ("USERNAME=shop PASSWORD=secret", [], "shop", "secret"),
            ("DEFAULT_USER=shop PASSWORD=secret", [], "shop", "secret"),
            ("USERNAME=shop DEFAULT_PASS=secret", [], "shop", "secret"),
            ("PASSWORD=secret", ["default_user = admin"], "admin", "secret"),
            ("PASSWORD=secret", [], "user", "secret"),
            ("USERNAME=shop", [], "guest", "guest")):
        with Broker(settings=settings, within=["env", *(f"RABBITMQ_{each}" for each in variables.split())]) as broker:
            expect([each["user"] for each in broker.ctl_json("list_users")], [user])
            broker.ctl("authenticate_user", user, password)


@check("configured headers replace the broker's own, and the overview has the tags")
def headers():
    with Broker(settings=["management.csp.policy = default-src 'self'", "management.hsts.policy = max-age=9",
                          "node_tags.zone = a", "cluster_tags.region = b"]) as broker:
        found = broker.request("GET", "/whoami").headers
        expect(found.get_all("content-security-policy"), ["default-src 'self'"])
        expect(found["strict-transport-security"], "max-age=9")
        overview = broker.get("/overview")
        expect((overview["node_tags"], overview["cluster_tags"]), ({"zone": "a"}, {"region": "b"}))


@check("a log is rotated by date and by size, and the kept files lack no line")
def rotation():
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "x.log").write_text("old\n")
        os.utime(folder / "x.log", (time.time() - 200_000,) * 2)
        settings = [f"log.file = {folder}/x.log", "log.file.rotation.count = 2"]
        with Broker(settings=[*settings, "log.file.rotation.date = $D0"]):
            assert "old\n" in [each.read_text() for each in folder.glob("x.log.?")]
        with Broker(settings=[*settings, "log.file.rotation.size = 1000",
                              "log.file.rotation.compress = true"]) as broker:
            for number in range(60):
                broker.api("PUT", f"/vhosts/v{number}", {})
        expect(sorted(each.name for each in folder.iterdir()), ["x.log", "x.log.0.gz", "x.log.1.gz"])
        text = b"".join(gzip.decompress((folder / f"x.log.{number}.gz").read_bytes()) for number in (1, 0))
        numbers = sorted(set(map(int, re.findall(rb"'v(\d+)'", text + (folder / "x.log").read_bytes()))))
        expect(numbers, list(range(numbers[0], 60)))


@check("rotation follows a symbolic link, and warns if no count is set")
def linked_log():
    with tempfile.TemporaryDirectory() as name:
        link, real = pathlib.Path(name, "link"), pathlib.Path(name, "real")
        real.write_text("yesterday")
        os.utime(real, (time.time() - 200_000,) * 2)
        link.symlink_to(real)
        with Broker(settings=[f"log.file = {link}", "log.file.rotation.date = $D0"]) as broker:
            await_line(broker, "each rotation deletes the log")
        assert link.is_symlink() and "yesterday" not in real.read_text()


@check("advanced.config names the syslog server, and values that release 0.4.0 ignored are only warnings")
def earlier_settings():
    ignored = ["log.syslog.facility = LOCAL0", "quorum_queue.initial_cluster_size = 0",
               "trust_store.refresh_interval = 30s"]
    with Broker(settings=ignored) as broker:
        expect(broker.log.read_text().count("the setting is ignored"), len(ignored))
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.1", 0))
        server.settimeout(PATIENCE)
        terms = '[{syslog, [{dest_host, "127.0.0.1"}, {dest_port, PORT}, {protocol, {rfc5424, udp}}]}].'
        with Broker(settings=["log.syslog = true", "log.syslog.facility = logaudit"],
                    advanced=terms.replace("PORT", str(server.getsockname()[1]))):
            until("a line", lambda: server.recv(65536).startswith(b"<110>1 "))


@check("syslog gets lines over UDP, and counted frames over TLS")
def syslog():
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.1", 0))
        server.settimeout(PATIENCE)
        with Broker(settings=["log.syslog = true", f"log.syslog.port = {server.getsockname()[1]}"]):
            line = rb"<30>\w{3} [ \d]\d [\d:]{8} \S+ rabbitmq-server\[\d+]: <default> Server startup complete"
            until("the line", lambda: re.match(line, server.recv(65536)))
    with authority() as ca, socket.create_server(("127.0.0.1", 0)) as server:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(ca.folder / "server.pem", ca.folder / "server.key")
        frames = []

        def receive():
            with context.wrap_socket(server.accept()[0], server_side=True) as client:
                frames.extend(iter(lambda: client.recv(65536), b""))

        threading.Thread(target=receive, daemon=True).start()
        options = {"host": "localhost", "port": server.getsockname()[1], "transport": "tls", "protocol": "rfc5424",
                   "facility": "local0", "ssl_options.cacertfile": ca.folder / "ca.pem"}
        with Broker(settings=["log.syslog = true", *(f"log.syslog.{key} = {value}" for key, value in options.items())]):
            until("a frame", lambda: frames)
        length, line = frames[0].split(b" ", 1)
        assert int(length) == len(line) and re.match(rb"<13\d>1 \S+Z \S+ rabbitmq-server \d+ - - <", line), line


if __name__ == "__main__":
    sys.exit(run_all())
