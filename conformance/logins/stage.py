"""The brokers of this folder's checks, and their clients."""

import functools
import logging
import pathlib
import subprocess
import tempfile

import pika

from conformance.broker import Broker, BrokerFailed
from conformance.certificates import certificate
from conformance.checks import expect
from conformance.modules import SHARED

logging.getLogger("pika").setLevel(logging.CRITICAL)


@functools.cache
def folder():
    """Has ca.pem, and server.pem and server.key for this machine. `stranger` is an unrelated authority."""
    made = pathlib.Path(SHARED.enter_context(tempfile.TemporaryDirectory(prefix="coney-logins-")))
    certificate(made, "ca")
    certificate(made, "stranger")
    certificate(made, "server", "ca", "DNS:localhost,DNS:ldap.example,IP:127.0.0.1")
    return made


class LoginBroker(Broker):
    """A broker with the questions that only the checks of logins ask."""

    def connect(self, user, password, vhost="/", **options):
        return pika.BlockingConnection(pika.ConnectionParameters(
            self.host, self.port, vhost, pika.PlainCredentials(user, password), **options))

    def admits(self, user, password, vhost="/"):
        try:
            self.connect(user, password, vhost).close()
        except (pika.exceptions.ProbableAuthenticationError, pika.exceptions.ProbableAccessDeniedError):
            return False
        return True

    def log_in(self, name: str, password: str) -> dict[str, str]:
        """Logs in to the dashboard, which has to succeed. Returns the header with the session's cookie."""
        with self.request("POST", "/login", {"username": name, "password": password}, None) as response:
            expect(response.status, 200)
            return {"cookie": response.headers["set-cookie"].split(";")[0]}

    def explain(self, *words):
        """The rows of explain_login, as (backend, check, outcome, reason)."""
        return [tuple(row.values()) for row in self.ctl_json("explain_login", *words)]


def node(*settings, advanced=None, listeners=("stream",)):
    return LoginBroker(settings=settings, listeners=listeners, advanced=advanced)


def refusal_to_start(*settings, advanced=None):
    """Also expects that --check-config foresees the refusal."""
    broker = Broker(settings=settings, advanced=advanced)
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
