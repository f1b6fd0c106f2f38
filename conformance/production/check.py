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
import signal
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
from conformance.production.issuers import (
    COMPROMISE,
    DELTA,
    DELTA_OF_LATER_BASE,
    HOLD,
    ONLY_LEAVES,
    REMOVE,
    UNKNOWN,
    Holder,
    partition,
)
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

    def dial(self):
        return socket.create_connection(("127.0.0.1", self.port), PATIENCE)

    def admits(self, name, dialled=None):
        context = ssl.create_default_context(cafile=self.folder / "ca.pem")
        if name:
            context.load_cert_chain(self.folder / f"{name}.pem", self.folder / f"{name}.key")
        with (contextlib.suppress(ssl.SSLError, ConnectionResetError, BrokenPipeError),
              dialled or self.dial() as plain,
              context.wrap_socket(plain, server_hostname="localhost") as client):
            client.sendall(b"AMQP\0\0\x09\x01")
            return client.recv(1) == b"\x01"
        return False

    def admitted(self, *names):
        return [name for name in names if self.admits(name)]

    def admitted_holders(self, holders):
        return [name for name, holder in holders.items() if self.admits(holder.file)]

    def add_to_authorities(self, pem):
        with (self.folder / "ca.pem").open("ab") as file:
            file.write(pem)

    def another_root(self, name):
        root = Holder(self.folder, name)
        self.add_to_authorities(root.pem)
        return root

    def checking_lists(self, mode):
        return [*self.settings, f"ssl_options.crl_check = {mode}", "ssl_options.crl_sources.1 = dir",
                f"ssl_options.crl_sources.1.path = {self.store}"]


@contextlib.contextmanager
def authority():
    with tempfile.TemporaryDirectory() as folder:
        yield Authority(pathlib.Path(folder))


def await_line(broker, text):
    until(text, lambda: text in broker.log.read_text())


def reload_now(broker):
    """Saves the wait for the broker's timer."""
    os.kill(broker.pid, signal.SIGHUP)


def serve_files(folder):
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=folder)
    server = http.server.HTTPServer(("127.0.0.1", 0), handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server


def der_of(pem):
    return base64.b64decode(pem.split(b"-----")[2])


@check("a running broker follows the revocation lists of a directory, and only best_effort does without one")
def lists_in_directory():
    for mode, without_list in ("true", []), ("best_effort", ["client"]):
        with authority() as ca, Broker(settings=ca.checking_lists(mode)) as broker:
            expect(ca.admitted("client"), without_list)
            ca.publish("ca.crl", revocation_list(ca.folder, "ca", "client").replace(b"\n", b"\r\n"))
            reload_now(broker)
            until("the list", lambda: ca.admitted("client", "server") == ["server"], 0.2)
            early = ca.dial()
            ca.publish("ca.crl", der_of(revocation_list(ca.folder, "ca", "server")))
            reload_now(broker)
            until("the next list", lambda: ca.admitted("client", "server") == ["client"], 0.2)
            assert not ca.admits("server", early), "an open connection has kept the earlier list"


@check("an authority that is removed with its list admits nobody on a socket from before")
def removed_authority():
    with authority() as ca:
        before = (ca.folder / "ca.pem").read_bytes()
        root = ca.another_root("root")
        revoked = root.leaf()
        ca.add_to_authorities(root.list(1, 1, [(revoked, COMPROMISE)]))
        with Broker(settings=ca.checking_lists("best_effort")) as broker:
            early, also_early = ca.dial(), ca.dial()
            assert not ca.admits(revoked.file)
            (ca.folder / "next.pem").write_bytes(before)
            (ca.folder / "next.pem").rename(ca.folder / "ca.pem")
            reload_now(broker)
            await_line(broker, "certificates reloaded")
            expect((ca.admits(revoked.file, early), ca.admits("client", also_early)), (False, True))


@check("an authority that a failed reload has kept also keeps its list")
def kept_authority():
    with authority() as ca:
        before = (ca.folder / "ca.pem").read_bytes()
        root = ca.another_root("root")
        clients = {name: root.leaf() for name in ("valid", "first", "second")}
        ca.publish("root.crl", root.list(1, 1, [(clients["first"], COMPROMISE)]))
        with Broker(settings=ca.checking_lists("best_effort")) as broker:
            shutil.copy(ca.folder / "client.key", ca.folder / "server.key")
            ca.publish("root.crl", root.list(2, 1, [(clients["second"], COMPROMISE)]))
            reload_now(broker)
            until("the second list", lambda: ca.admitted_holders(clients) == ["valid"], 0.2)
            (ca.folder / "ca.pem").write_bytes(before)
            (ca.store / "root.crl").unlink()
            ca.publish("mark.crl", b"The next reload names this file.")
            reload_now(broker)
            await_line(broker, "mark.crl")
            expect(ca.admitted_holders(clients), ["valid"])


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
        with Broker(settings=[*ca.checking_lists("true"), f"trust_store.directory = {trusted}"]) as broker:
            expect(ca.admitted("client", "late", "kept", "lost"), ["late", "kept"])
            ca.publish("both.crl", b"<html>503</html>")
            ca.publish("a-delta.crl", revocation_list(ca.folder, "ca", "late", is_delta=True))
            until("the delta list", lambda: not ca.admits("late"), 0.2)
            expect(ca.admitted("client", "server", "kept", "lost"), ["server", "kept"])
            await_line(broker, "both.crl: it has no revocation list; its earlier content")


@check("only a later list that covers the certificate releases a hold")
def holds():
    # A list is its number, its age in hours, the reasons in the client's entries, and its extensions.
    released = {
        "later": [(1, 5, [HOLD], []), (2, 1, [], [])],
        "removed by a delta": [(1, 5, [HOLD], []), (2, 1, [REMOVE], [DELTA])],
        "removed by a complete list": [(1, 5, [HOLD], []), (2, 1, [REMOVE], [])],
        "list of all leaves": [(1, 5, [HOLD], []), (2, 1, [], [ONLY_LEAVES])]}
    kept = {
        "older with a higher number": [(1, 1, [HOLD], []), (100, 700, [], [])],
        "older base of a delta": [(2, 1, [HOLD], [DELTA]), (10, 9, [], [])],
        "delta of another partition": [(1, 5, [HOLD], []), (2, 1, [REMOVE], [DELTA, partition("other")])],
        "unknown critical extension": [(1, 5, [HOLD], []), (2, 1, [], [UNKNOWN])],
        "removed and compromised": [(1, 1, [REMOVE, COMPROMISE], [])],
        "held and compromised": [(1, 5, [HOLD, COMPROMISE], []), (2, 1, [], [])]}
    with authority() as ca:
        clients = {}
        for name, lists in (released | kept).items():
            root = ca.another_root(name)
            client = clients[name] = root.leaf()
            ca.publish(name, b"".join(root.list(number, age, [(client, reason) for reason in reasons], extensions)
                                      for number, age, reasons, extensions in lists))
        with Broker(settings=ca.checking_lists("true")):
            expect(ca.admitted_holders(clients), list(released))


@check("best_effort admits a client whose hold in an expired list is released, or that only a namesake has revoked")
def lenient_lists():
    with authority() as ca:
        root, renamed = ca.another_root("root"), ca.another_root("renamed")
        clients = {"released": root.leaf(), "of a namesake": renamed.leaf(), "revoked": root.leaf()}
        ca.publish("expired", root.list(1, 5, [(clients["released"], HOLD), (clients["revoked"], COMPROMISE)], lasts=1))
        ca.publish("delta", root.list(2, 1, [(clients["released"], REMOVE)], [DELTA]))
        ca.publish("namesake", Holder(ca.folder, "renamed").list(1, 1, [(clients["of a namesake"], COMPROMISE)]))
        with Broker(settings=ca.checking_lists("best_effort")):
            expect(ca.admitted_holders(clients), ["released", "of a namesake"])


@check("lists count across an authority's change of key, in cacertfile, and for a self-signed client")
def signers_of_lists():
    with authority() as ca:
        root = ca.another_root("linked")
        link = Holder(ca.folder, "linked", root)
        old, new, bundled, own = map(ca.another_root, ("twin", "twin", "bundled", "own"))
        clients = {"valid": link.leaf(), "by old key": link.leaf(), "by new key": old.leaf(),
                   "in cacertfile": bundled.leaf(), "self-signed": own}
        ca.add_to_authorities(bundled.list(2, 1, [(clients["in cacertfile"], COMPROMISE)]))
        ca.publish("all.crl", b"".join([
            root.list(1, 1, [(clients["by old key"], COMPROMISE)]), link.list(2, 1),
            old.list(1, 9), new.list(2, 1, [(clients["by new key"], COMPROMISE)]),
            Holder(ca.folder, "linked").list(3, 1, [(clients["valid"], COMPROMISE)]),  # Nobody trusts this key.
            bundled.list(1, 5), own.list(1, 1, [(own, COMPROMISE)])]))
        with Broker(settings=ca.checking_lists("true")):
            expect(ca.admitted_holders(clients), ["valid"])


@check("a wrong key, a missing directory or a broken link neither delays a revocation nor undoes one")
def failed_reloads():
    with authority() as ca:
        root, trusted = ca.another_root("root"), ca.folder / "trusted"
        clients = {name: root.leaf() for name in ("valid", "linked", "second", "third")}
        trusted.mkdir()
        (ca.folder / "target").write_bytes(root.list(1, 1, [(clients["linked"], COMPROMISE)]))
        (ca.store / "link.crl").symlink_to(ca.folder / "target")
        with Broker(settings=[*ca.checking_lists("best_effort"), f"trust_store.directory = {trusted}"]) as broker:
            def reload(line):
                reload_now(broker)
                await_line(broker, line)

            (ca.folder / "target").unlink()
            trusted.rmdir()
            ca.publish("second.crl", root.list(2, 1, [(clients["second"], COMPROMISE)]))
            reload(f"{trusted}: No such file or directory; its earlier content")
            await_line(broker, "link.crl: No such file or directory; its earlier content")
            until("the second list", lambda: ca.admitted_holders(clients) == ["valid", "third"], 0.2)
            shutil.copy(ca.folder / "client.key", ca.folder / "server.key")
            ca.publish("third.crl", root.list(3, 1, [(clients["third"], COMPROMISE)]))
            reload("cannot use the TLS key")
            until("the third list", lambda: ca.admitted_holders(clients) == ["valid"], 0.2)
            ca.store.rename(ca.folder / "gone")
            reload(f"{ca.store}: No such file or directory; its earlier content")
            expect(ca.admitted_holders(clients), ["valid"])


@check("an older, forged or postdated list, or a delta list with a missing base, does not displace a download")
def wrong_downloads():
    with authority() as ca:
        server = serve_files(ca.store)
        root, url = ca.another_root("root"), f"http://127.0.0.1:{server.server_port}"
        wrong = {"older": root.list(1, 9), "forged": Holder(ca.folder, "root").list(3, 1),
                 "delta": root.list(3, 1, extensions=[DELTA])}
        clients = {name: root.leaf(f"crlDistributionPoints=URI:{url}/{name}") for name in (*wrong, "renewed")}
        clients["freshest"] = root.leaf(f"freshestCRL=URI:{url}/freshest")
        for name, client in clients.items():  # An expired list is renewed after ten seconds instead of a minute.
            ca.publish(name, root.list(2, 5, [(client, HOLD)], lasts=1))
        earlier, later = (root.leaf(f"freshestCRL=URI:{url}/rolled") for _ in range(2))
        clients["in an earlier delta"] = earlier
        ca.publish("rolled", root.list(2, 5, [(earlier, COMPROMISE)], [DELTA], lasts=1))
        postdated = root.leaf(f"crlDistributionPoints=URI:{url}/postdated")
        clients["before a postdated list"] = root.leaf(f"crlDistributionPoints=URI:{url}/postdated")
        ca.publish("postdated", b"".join(root.list(30 - age, age, [(clients["before a postdated list"], HOLD)], lasts=1)
                                         for age in range(2, 20)))
        with Broker(settings=[*ca.settings, "ssl_options.crl_check = best_effort",
                              "ssl_options.crl_sources.1 = http"]) as broker:
            until("the downloads", lambda: not ca.admitted_holders(clients), 0.2)
            for name, content in (wrong | {"renewed": root.list(3, 1)}).items():
                ca.publish(name, content)
            ca.publish("rolled", root.list(4, 1, [(later, COMPROMISE)], [DELTA_OF_LATER_BASE]))
            ca.publish("postdated", root.list(30, -5, [(postdated, COMPROMISE)]))

            def has_renewed():
                admitted = ca.admitted_holders(clients)
                reload_now(broker)  # The broker logs failed downloads when it reloads.
                return "renewed" in admitted and all(f"{url}/{name}: " in broker.log.read_text() for name in wrong)

            until("the renewals", has_renewed, 0.5, PATIENCE + 10)
            until("the next lists", lambda: not ca.admitted_holders({"later": later, "postdated": postdated}), 0.2)
            expect(ca.admitted_holders(clients), ["renewed"])
            (ca.folder / "ca.pem").touch()  # The reload is to leave a line.
            reload_now(broker)
            await_line(broker, "certificates reloaded")
            assert "no later list covers" not in broker.log.read_text(), "superseded lists were kept"
        server.shutdown()


@check("advanced.config has lists downloaded from the certificates' URLs")
def downloaded_lists():
    terms = """[{rabbit, [{ssl_options, [{crl_check, peer},
                                         {crl_cache, {ssl_crl_cache, {internal, [{http, 600000}]}}}]}]}]."""
    with authority() as ca, socket.create_server(("127.0.0.1", 0)) as silent:
        server = serve_files(ca.store)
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
            reload_now(broker)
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
