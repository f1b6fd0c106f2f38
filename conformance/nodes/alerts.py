"""Alerts by webhook and the history of findings, on three nodes and with a real Alertmanager."""

import contextlib
import http.server
import json
import os
import pathlib
import ssl
import subprocess
import sys
import tempfile
import threading
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import free_port
from conformance.checks import check, expect, run_all
from conformance.nodes.joining import Peer, cluster_of, nodes
from conformance.unpacked import ALERTMANAGER
from conformance.waiting import PATIENCE, until


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["content-length"])))
        status = self.server.status
        if status == 200:
            self.server.authorization = self.headers["authorization"]
            self.server.alerts += body["alerts"]
        self.send_response(status)
        self.send_header("location", "/elsewhere")
        self.end_headers()

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def webhook(tls=None):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver) as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        server.status, server.alerts = 200, []
        server.url = f"{'https' if tls else 'http'}://localhost:{server.server_port}/s3cret"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def heard(hook, kind, name):
    return [alert["status"] for alert in hook.alerts if (alert["kind"], alert["name"]) == (kind, name)]


def rows(node, command, kind=None):
    return [row for row in node.ctl_json(command) if kind in (None, row.get("kind"))]


def eventually(what, condition):
    until(what, condition, pause=0.5, patience=8 * PATIENCE)


def alarm(node, is_on):
    node.ctl("set_disk_free_limit", "900000GB" if is_on else "1MB")


@check("an alert is retried, is sent once although its sender dies, and every node knows its start and end")
def once():
    with webhook() as hook, cluster_of(3) as (first, second, third):
        hook.status = 503
        second.ctl("set_alert_target", "hook", hook.url)
        alarm(third, True)
        eventually("the finding about the target", lambda: rows(second, "list_findings", "alerts_failing"))
        # The reporter looks every five seconds, and the next retry could end the finding before that.
        eventually("its record", lambda: rows(second, "list_past_findings", "alerts_failing"))
        hook.status = 200
        eventually("the delivery", lambda: rows(third, "list_alert_targets")[0]["succeeded_at"])
        eventually("a later alert", lambda: "resolved" in heard(hook, "alerts_failing", "hook"))
        assert "s3cret" not in first.log.read_text() + second.log.read_text() + third.ctl("export_audit", merged=True)
        first.crash()
        eventually("the lost node", lambda: heard(hook, "node_down", first.name))
        first.restart()
        alarm(third, False)
        for finding in (("disk_alarm", third.name), ("node_down", first.name)):
            eventually("the end", lambda finding=finding: "resolved" in heard(hook, *finding))
            expect(heard(hook, *finding), ["firing", "resolved"])
        for node in (first, second, third):
            until("the history", lambda node=node: [
                bool(row["ended_at"]) for row in rows(node, "list_past_findings", "disk_alarm")] == [True])
        second.crash()
        third.crash()
        eventually("the alert of the last node", lambda: heard(hook, "node_down", third.name))


@check("a test checks the certificate, sends the authorization, and follows no redirect")
def tested():
    with tempfile.TemporaryDirectory() as folder:
        key, certificate = f"{folder}/key.pem", f"{folder}/certificate.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost", "-addext",
                        "subjectAltName=DNS:localhost", "-keyout", key, "-out", certificate],
                       check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        with webhook(tls) as hook, nodes(Peer(1, free_port())) as (node,):
            node.ctl("set_alert_target", "hook", hook.url, "--authorization", "Bearer s3cret")
            done = node.run("test_alert_target", "hook", merged=True)
            assert done.returncode != 0 and "certificate" in done.stdout and "s3cret" not in done.stdout, done.stdout
            node.environment = {**os.environ, "SSL_CERT_FILE": certificate}
            node.restart_cleanly()
            node.ctl("test_alert_target", "hook")
            expect((heard(hook, "test", "hook"), hook.authorization), (["firing"], "Bearer s3cret"))
            hook.status = 307
            assert "status 307" in node.run("test_alert_target", "hook", merged=True).stdout


@contextlib.contextmanager
def alertmanager():
    with tempfile.TemporaryDirectory() as folder:
        config, address = pathlib.Path(folder, "config.yml"), f"127.0.0.1:{free_port()}"
        config.write_text(json.dumps({"route": {"receiver": "nobody"}, "receivers": [{"name": "nobody"}]}))
        with subprocess.Popen([ALERTMANAGER.program("prometheus-alertmanager"), f"--config.file={config}",
                               f"--storage.path={folder}", f"--web.listen-address={address}",
                               "--cluster.listen-address=", "--log.level=error"], cwd=ALERTMANAGER.root()) as process:
            try:
                yield f"http://{address}"
            finally:
                process.kill()


@check("Alertmanager has an alert for as long as its finding lasts")
def with_alertmanager():
    def active():
        with urllib.request.urlopen(f"{url}/api/v2/alerts?filter=kind%3Ddisk_alarm", timeout=10) as answer:
            return [(alert["labels"]["alertname"], alert["labels"]["name"]) for alert in json.load(answer)]

    with alertmanager() as url, nodes(Peer(1, free_port())) as (node,):
        node.ctl("set_alert_target", "am", url, "--format", "alertmanager", "--dashboard-url", "http://localhost")
        until("Alertmanager", lambda: node.run("test_alert_target", "am").returncode == 0, pause=0.5)
        alarm(node, True)
        eventually("the alert", lambda: active() == [("ConeyDiskAlarm", node.name)])
        alarm(node, False)
        eventually("its end", lambda: not active())


sys.exit(run_all())
