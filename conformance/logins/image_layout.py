"""Starts the broker with the variables of packaging/Dockerfile, and with each kind of file that people mount."""

import contextlib
import json
import os
import re
import subprocess

from conformance.broker import ROOT
from conformance.checks import check, expect

from . import stage
from .servers import WebServer, redirect

OWNER = ("owner", "open sesame")
DEFINITIONS = json.dumps({
    "vhosts": [{"name": "/"}], "users": [{"name": OWNER[0], "password": OWNER[1], "tags": "administrator"}],
    "permissions": [{"user": OWNER[0], "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}]})
# RabbitMQ 4.3.6 has encrypted the owner's password with the passphrase `phrase`.
ENCRYPTED = "73mjJZtcwbp06krlocAcNAP6oLd+8tATDYS+2Rnh+in3fv4nt3+rVbjIqJ3T9Ty4"


class ImageBroker(stage.LoginBroker):
    """The image's /etc/rabbitmq and /var/lib/rabbitmq are below the broker's directory."""

    def __init__(self, files, variables):
        super().__init__()
        image = dict(re.findall(r"(\w+)=(/\S+)", (ROOT / "packaging/Dockerfile").read_text().split("\nENV ")[1]))
        self.environment = {**os.environ, **{name: self.moved(value) for name, value in (image | variables).items()}}
        (self.directory / "etc/rabbitmq/conf.d").mkdir(parents=True)
        usual = {"conf.d/10-ports.conf": self.config.read_text(), "definitions.json": DEFINITIONS}
        for name, text in (usual | files).items():
            (self.directory / "etc/rabbitmq" / name).write_text(self.moved(text))

    def moved(self, text):
        return re.sub("/(etc|var/lib)/rabbitmq", rf"{self.directory}\g<0>", text)

    def command(self):
        return [self.program]


@contextlib.contextmanager
def started(files, **variables):
    with ImageBroker(files, variables) as broker:
        for words in (["coney", "--check-config"], ["rabbitmqctl", "await_startup"]):
            subprocess.check_output([broker.program.with_name(words[0]), words[1]], env=broker.environment)
        yield broker


def expect_only_owner(files, **variables):
    with started(files, **variables) as node:
        expect([node.admits(*OWNER), node.admits("guest", "guest")], [True, False])
        assert OWNER[1] not in node.log.read_text()


@check("rabbitmq.config and advanced.config replace guest, whatever their line ends")
def terms():
    for name, end in (("rabbitmq.config", "\n"), ("rabbitmq.config", "\r\n"), ("advanced.config", "\r")):
        expect_only_owner({name: "% a" + end + '[{rabbit, [{load_definitions, "/etc/rabbitmq/definitions.json"}]}].'})


@check("Erlang's arguments replace guest, from a variable and from rabbitmq-env.conf")
def arguments():
    words = '+S 2 -rabbitmq_management load_definitions "/etc/rabbitmq/definitions.json"'
    expect_only_owner({}, RABBITMQ_SERVER_START_ARGS=words)
    expect_only_owner({"rabbitmq-env.conf": f"SERVER_ADDITIONAL_ERL_ARGS='{words}'\n",
                       "rabbitmqadmin.conf": "[default]\nusername = owner\n"})


@check("secret files and encrypted values name the first user")
def secrets():
    expect_only_owner({"user": OWNER[0] + "\n", "password": OWNER[1]}, RABBITMQ_DEFAULT_USER_FILE="/etc/rabbitmq/user",
                      RABBITMQ_DEFAULT_PASS_FILE="/etc/rabbitmq/password")
    expect_only_owner({"rabbitmq.conf": "default_user = owner", "advanced.config": f"""[{{rabbit, [
        {{default_pass, {{encrypted, <<"{ENCRYPTED}">>}}}},
        {{config_entry_decoder, [{{passphrase, "phrase"}}]}}]}}]."""})


@check("definitions come from a URL whose server is trusted, or the broker does not start")
def url():
    answers = {"/latest": redirect(302, "/1"), "/1": DEFINITIONS, "/page": "<html>", "/gone": (404, "")}
    with WebServer(lambda request: answers[request.path], tls=True) as server:
        def settings(path, authority="ca"):
            return ["definitions.import_backend = https", f"definitions.https.url = {server.url}/{path}?key=hush",
                    f"definitions.tls.cacertfile = {stage.folder()}/{authority}.pem"]

        expect_only_owner({"rabbitmq.conf": "\n".join(settings("latest"))})
        for wrong in (settings("page"), settings("gone"), settings("1", "stranger")):
            assert "hush" not in stage.refusal_to_start(*wrong)


@check("TLS between nodes needs a certificate that a client may present")
def link_certificate():
    file = stage.folder() / "link.pem"
    words = f"-setcookie c -proto_dist inet_tls -ssl_dist_opt server_certfile {file} server_cacertfile {file}"
    for usage, code in (("serverAuth", 1), ("serverAuth,clientAuth", 0)):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=node", "-out", file,
                        "-keyout", file, "-addext", f"extendedKeyUsage={usage}"], check=True, capture_output=True)
        broker = ImageBroker({}, {"RABBITMQ_SERVER_ERL_ARGS": words})
        checked = subprocess.run([broker.program, "--check-config"], env=broker.environment, capture_output=True)
        broker.kill()
        expect((checked.returncode, b"valid for clients" in checked.stderr), (code, bool(code)))


@check("a plugin that Coney lacks is named in the log")
def plugins():
    with started({"enabled_plugins": "[rabbitmq_management,rabbitmq_sharding]."}) as node:
        assert "rabbitmq_sharding" in node.log.read_text()


@check("a pipe without a writer does not hang the start")
def pipes():
    pipe = stage.folder() / "pipe"
    os.mkfifo(pipe)
    for line in (f"include {pipe}", f"load_definitions = {pipe}", f"management.ssl.certfile = {pipe}"):
        assert "is a pipe" in stage.refusal_to_start(line)


@check("the restrictions of the HTTP API hold, and spare coneyctl on the node")
def restrictions():
    with stage.node("management.restrictions.operator_policy_changes.disabled = true",
                    "management.restrictions.quorum_queue_replica_operations.disabled = true",
                    "management.require_auth_for_api_reference = true") as node:
        node.ctl("set_operator_policy", "cap", ".*", '{"max-length": 1}')
        for method, path in (("PUT", "/operator-policies/%2F/cap"), ("DELETE", "/operator-policies/%2F/cap"),
                             ("DELETE", "/parameters/operator_policy/%2F/cap"),
                             ("POST", "/queues/quorum/%2F/q/replicas/add"),
                             ("DELETE", "/queues/quorum/%2F/q/replicas/delete"),
                             ("POST", "/queues/quorum/replicas/on/a/grow"),
                             ("DELETE", "/queues/quorum/replicas/on/a/shrink")):
            expect(node.api(method, path, {})[0], 405)
        expect(len(node.api("GET", "/operator-policies")[1]), 1)
        expect(node.api("GET", "/index.html", login=None)[0], 401)
