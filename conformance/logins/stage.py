"""The brokers of this folder's checks, and their clients. The checks share what SHARED holds until they end."""

import base64
import contextlib
import functools
import json
import logging
import pathlib
import subprocess
import tempfile
import urllib.error
import urllib.request

import pika

from conformance.broker import Broker, BrokerFailed
from conformance.certificates import certificate

SHARED = contextlib.ExitStack()
logging.getLogger("pika").setLevel(logging.CRITICAL)


@functools.cache
def folder():
    """Has ca.pem, and server.pem and server.key for this machine. `stranger` is an unrelated authority."""
    made = pathlib.Path(SHARED.enter_context(tempfile.TemporaryDirectory(prefix="coney-logins-")))
    certificate(made, "ca")
    certificate(made, "stranger")
    certificate(made, "server", "ca", "DNS:localhost,DNS:ldap.example,IP:127.0.0.1")
    return made


class Node:
    def __init__(self, broker):
        self.broker = broker

    def connect(self, user, password, vhost="/", **options):
        return pika.BlockingConnection(pika.ConnectionParameters(
            "127.0.0.1", self.broker.port, vhost, pika.PlainCredentials(user, password), **options))

    def admits(self, user, password, vhost="/"):
        try:
            self.connect(user, password, vhost).close()
        except (pika.exceptions.ProbableAuthenticationError, pika.exceptions.ProbableAccessDeniedError):
            return False
        return True

    def api(self, method, path, body=None, login=("guest", "guest"), headers=None):
        """Returns the status and the JSON. `login` is a name and a password, a bearer token, or None."""
        headers = {"content-type": "application/json", **(headers or {})}
        if login:
            basic = isinstance(login, tuple) and base64.b64encode(":".join(login).encode()).decode()
            headers["authorization"] = f"Basic {basic}" if basic else f"Bearer {login}"
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        request = urllib.request.Request(f"http://{self.broker.host}:{self.broker.management_port}/api{path}", data,
                                         headers, method=method)
        try:
            reply = urllib.request.urlopen(request, timeout=60)
        except urllib.error.HTTPError as error:
            reply = error
        with reply:
            self.cookie = {"cookie": reply.headers.get("set-cookie", "").split(";")[0]}
            text = reply.read()
            return reply.status, json.loads(text) if text else None

    def ctl(self, *words):
        return subprocess.check_output([*self.broker.tool(), *words], text=True)

    def explain(self, *words):
        """The rows of explain_login, as (backend, check, outcome, reason)."""
        return [tuple(row.values()) for row in json.loads(self.ctl("explain_login", "--formatter", "json", *words))]

    def log(self):
        return self.broker.log.read_text()


def make_broker(settings, advanced=None, listeners=()):
    broker = Broker(settings=settings, listeners=listeners)
    if advanced:
        (broker.directory / "advanced.config").write_text(advanced)
    return broker


@contextlib.contextmanager
def node(*settings, advanced=None, listeners=("stream",)):
    broker = make_broker(settings, advanced, listeners).start()
    try:
        yield Node(broker)
    finally:
        complaints = broker.stop()
    assert not complaints, complaints


def refusal_to_start(*settings, advanced=None):
    """Also expects that --check-config foresees the refusal."""
    broker = make_broker(settings, advanced)
    checked = subprocess.run([*broker.command(), "--check-config"], capture_output=True, check=False)
    try:
        broker.start().kill()
    except BrokerFailed as failure:
        assert checked.returncode == 1, f"--check-config has missed this: {failure}"
        return str(failure)
    raise AssertionError("the broker has started")


def outcome(connection, operation):
    """Runs the operation on a new channel. Returns "ok", or the code and the text with which the channel closes."""
    channel = connection.channel()
    channel.confirm_delivery()
    try:
        operation(channel)
    except pika.exceptions.ChannelClosedByBroker as closed:
        return f"{closed.reply_code} {closed.reply_text}"
    channel.close()
    return "ok"


def allows(connection, operation):
    result = outcome(connection, operation)
    assert result == "ok" or result.startswith("403"), result
    return result == "ok"


def declare(queue):
    return lambda channel: channel.queue_declare(queue, durable=True)


def publish(exchange, key="", **properties):
    return lambda channel: channel.basic_publish(exchange, key, b"m", pika.BasicProperties(**properties))


def bind(queue, exchange, key):
    return lambda channel: channel.queue_bind(queue, exchange, key)
