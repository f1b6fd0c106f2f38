"""The brokers that the scoreboard is about: one that runs already, or one that is started here, and may be stopped."""

import contextlib
import functools
import json
import pathlib
import subprocess
import tempfile
import urllib.parse

from .broker import Broker, BrokerFailed, binary, free_port, start_together
from .certificates import tls_settings
from .cluster import Cluster
from .http_api import send
from .listeners import LISTENERS
from .rabbitmq.server import RabbitMQ
from .wire.client import Client


class NotHere(Exception):
    """A check needs what this broker, or this run, does not give; the text says what."""


def quoted(text):
    return urllib.parse.quote(text, safe="")


class Target:
    """`certificates`: a folder with ca.pem, client.pem and client.key."""

    own: Broker | Cluster | None = None  # a Coney that was started here

    def __init__(self, uri, management=None, tls_port=None, certificates=None):
        parts = urllib.parse.urlsplit(uri)
        if parts.scheme != "amqp" or not parts.hostname:
            raise ValueError("expected amqp://user:password@host:port/vhost")
        self.host, self.port = parts.hostname, parts.port or 5672
        self.user, self.password = (urllib.parse.unquote(part or "guest") for part in (parts.username, parts.password))
        self.vhost = urllib.parse.unquote(parts.path[1:]) or "/"
        self.management, self.tls_port, self.certificates = management, tls_port, certificates
        self.ports = {name: listener.usual_port for name, listener in LISTENERS.items()}

    def uri(self, scheme="amqp", host=None, port=None):
        host = host or self.host
        place = f"[{host}]" if ":" in host else host
        login = f"{quoted(self.user)}:{quoted(self.password)}"
        return f"{scheme}://{login}@{place}:{port or self.port}/{quoted(self.vhost)}"

    @functools.cached_property
    def properties(self):
        with Client(self) as client:
            return client.start.server_properties

    @property
    def kind(self):
        """As expected_failures.toml names it: coney, rabbitmq-3, rabbitmq-4."""
        if self.properties.get("platform") == "Coney":
            return "coney"
        return f"{self.properties.get('product')}-{self.properties.get('version', '').split('.')[0]}".lower()

    @property
    def title(self):
        if self.kind == "coney":
            return f"Coney at {self.host}:{self.port}"
        return f"{self.properties.get('product')} {self.properties.get('version')}"

    def http(self, method, *path, body=None):
        """The body of an answer that says success; `path` is below /api."""
        if not self.management:
            raise NotHere("needs --management")
        url = "/".join([self.management.rstrip("/"), "api", *map(quoted, path)])
        with send(method, url, body, (self.user, self.password)) as answer:
            return json.loads(answer.read() or "null")

    def first_place(self):
        """Host and port of the node that without_first_node() takes, while it is there."""
        return self.host, self.port

    def restart(self):
        raise NotHere("needs a broker that is started here")

    def without_first_node(self):
        raise NotHere("needs --nodes 3")


class OwnTarget(Target):
    def __init__(self, broker, tls_port, certificates):
        super().__init__(f"amqp://localhost:{broker.port}", f"http://localhost:{broker.management_port}", tls_port,
                         certificates)
        self.broker, self.ports = broker, broker.ports

    def restart(self):
        self.broker.restart()


class OwnConey(OwnTarget):
    def __init__(self, broker, *tls):
        super().__init__(broker, *tls)
        self.own, self.nodes = broker, getattr(broker, "nodes", [broker])

    @functools.cached_property
    def title(self):
        version = subprocess.check_output([binary(), "--version"], text=True).split()[1]
        return f"Coney {version}" + (f", {len(self.nodes)} nodes" if len(self.nodes) > 1 else "")

    def first_place(self):
        return next(((node.host, node.port) for node in self.nodes if node.alive()), (self.host, self.port))

    def restart(self):
        if complaints := [complaint for node in self.nodes for complaint in node.terminate()]:
            raise BrokerFailed("\n".join(complaints))
        start_together(self.nodes)

    @contextlib.contextmanager
    def without_first_node(self):
        if len(self.nodes) == 1:
            super().without_first_node()
        self.broker.kill_node(0)
        try:
            yield
        finally:
            self.broker.restart_node(0)


@contextlib.contextmanager
def _with_certificates():
    with tempfile.TemporaryDirectory(prefix="coney-certificates-") as name:
        yield pathlib.Path(name), tls_settings(pathlib.Path(name))


@contextlib.contextmanager
def coney(nodes=1, settings=()):
    """BrokerFailed also when it does not stop as it should."""
    with _with_certificates() as (folder, tls), contextlib.ExitStack() as stack:
        broker = (Cluster if nodes > 1 else Broker)(settings=[*tls, *settings])
        stack.callback(broker.kill)
        target = OwnConey(broker, free_port(), folder)
        ports = [free_port() for _ in target.nodes] if nodes > 1 else [target.tls_port]
        for node, port in zip(target.nodes, ports, strict=True):
            node.configure(f"listeners.ssl.default = {port}")
        if nodes > 1:
            broker.balance(target.tls_port, ports)
        with broker:
            yield target


@contextlib.contextmanager
def rabbitmq(plugins=(), listeners=()):
    port = free_port()
    with _with_certificates() as (folder, tls), \
            RabbitMQ([*tls, f"listeners.ssl.default = {port}", "collect_statistics_interval = 1000"],
                     plugins, listeners) as broker:
        yield OwnTarget(broker, port, folder)
