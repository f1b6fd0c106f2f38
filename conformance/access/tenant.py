"""A vhost with one object of each kind, the users who ask about it, and a valid request for each route."""

import base64
import contextlib
import copy
import http.client
import json
import re
import socket
import urllib.parse

from conformance.mqtt import packets
from conformance.streams.client import Client as StreamClient
from conformance.targets import quoted
from conformance.wire.client import Client, until

VHOST = "tenant"  # No other name contains this word, so an answer that has it tells of the vhost.
OWNER = "owner"   # The user whose connection the requests ask about.
TAGS = ("", "impersonator", "management", "policymaker", "monitoring", "monitoring,policymaker", "administrator")
# The columns of the tables: each set of tags, first with permission in the vhost and then without.
CALLERS = [(f"{tags or 'untagged'}-{place}".replace(",", "-"), tags, place == "inside")
           for tags in TAGS for place in ("inside", "outside")]

EVERYTHING = dict.fromkeys(("configure", "write", "read"), ".*")
POLICY = {"pattern": "^nothing$", "apply-to": "queues", "priority": 0, "definition": {"max-length": 5}}
SHOVEL = {"src-uri": f"amqp:///{VHOST}", "src-queue": "from", "dest-uri": f"amqp:///{VHOST}", "dest-queue": "to"}
QUEUE = {"durable": True, "auto_delete": False, "arguments": {"x-queue-type": "quorum"}}
EXCHANGE = {"type": "topic", "durable": True, "auto_delete": False, "internal": False, "arguments": {}}
TOPICS = {"exchange": "thing", "write": ".*", "read": ".*"}

NAMES = {"vhost": VHOST, "user": OWNER, "name": "thing", "source": "thing", "destination": "thing", "key": "key",
         "exchange": "thing", "component": "shovel", "tag": "thing", "password": "secret", "within": "1",
         "step": "end",
         "unit": "days", "protocols": "amqp", "pattern": ".*", "resource": "none", "file": "none",
         "client_id": "thing", "reference": "thing"}
# Where a name of the path stands for something else. The first pattern that matches the route counts.
OTHER_NAMES = {"-limits/": {"name": "max-connections"}, "/feature-flags/": {"name": "quorum_queue"},
               "/e/{destination}": {"destination": "other"}, "/coney/delayed/": {"exchange": "delayed"},
               "/coney/streams/": {"name": "log"}, "/tracking": {"name": "log"},
               "/stream/super-streams/": {"name": "new-parts"}, "/coney/super-streams/": {"name": "parts"}}
QUERIES = {"/api/coney/live": "?view=/queues", "/api/coney/log": "?follow=false&backlog=0",
           "/api/coney/nodes/{node}/log": "?follow=false&backlog=0",
           "/api/coney/queues/{vhost}/{name}/messages": "?routing_key=none",
           "/api/coney/findings/history": "?to=1",  # What is recorded depends on the time.
           "/api/coney/search/{vhost}": "?text=none",
           "/api/coney/mqtt/retained/{vhost}/messages": "?filter=none"}
# The bodies of requests other than GET, likewise.
BODIES = {"/publish": {"properties": {}, "routing_key": "none", "payload": "", "payload_encoding": "string"},
          "/get": {"count": 1, "ackmode": "ack_requeue_true", "encoding": "auto"},
          "/actions": {"action": "purge"},
          "/move": {"destination_queue": "to"},
          "/replays": {"rate": 0},  # A replay that starts would be in the way of the next caller's.
          "/watches/": {"seconds": 1},
          "/offsets/": {"offset": 0},
          "/super-streams/": {"partitions": 1},
          "/replicas/": {"node": "nobody@nowhere", "selector": "all"},
          "/api/queues/": QUEUE,
          "/api/exchanges/": EXCHANGE,
          "/api/bindings/": {"routing_key": "key"},
          "policies/": POLICY,
          "/api/parameters/": {"value": SHOVEL},
          "/api/global-parameters/": {"value": 1},
          "-limits/": {"value": 1000},
          "/topic-permissions/": TOPICS,
          "/api/permissions/": EVERYTHING,
          "/bulk-delete": {"users": []},
          "/api/users/": {"password": OWNER, "tags": ""},
          "/api/cluster-name": {"name": "cluster"}}


def first_match(table, route, otherwise):
    return next((value for part, value in table.items() if part in route), otherwise)


def definitions(administrator, is_coney):
    def inside(**fields):
        return {"vhost": VHOST, **fields}

    def binding(destination, kind):
        return inside(source="thing", destination=destination, destination_type=kind, routing_key="key", arguments={})

    delayed = EXCHANGE | {"type": "x-delayed-message", "arguments": {"x-delayed-type": "direct"}}
    federated = {"pattern": "^other$", "apply-to": "exchanges", "definition": {"federation-upstream": "thing"}}
    allowed = [administrator, OWNER, *(name for name, _, has_permission in CALLERS if has_permission)]
    return {
        "vhosts": [{"name": VHOST}],
        "users": [{"name": name, "password": name, "tags": tags} for name, tags, _ in [(OWNER, "", True), *CALLERS]],
        "permissions": [inside(user=name, **EVERYTHING) for name in allowed],
        "topic_permissions": [inside(user=OWNER, **TOPICS)],
        "global_parameters": [{"name": "thing", "value": 1}],
        "parameters": [
            inside(component="shovel", name="thing", value=SHOVEL),
            inside(component="federation-upstream", name="thing", value={"uri": f"amqp:///{VHOST}", "exchange": "up"}),
            *([inside(component="unknown", name="idle", value=1)] if is_coney else []),
            inside(component="operator_policy", name="thing", value=POLICY),
            inside(component="vhost-limits", name="limits", value={"max-connections": 1000})],
        "policies": [inside(name="thing", **POLICY), inside(name="federated", **POLICY | federated)],
        "queues": [inside(name="thing", **QUEUE), inside(name="to", **QUEUE | {"arguments": {}}),
                   inside(name="log", **QUEUE | {"arguments": {"x-queue-type": "stream"}})],
        "exchanges": [inside(name="thing", **EXCHANGE), inside(name="other", **EXCHANGE),
                      inside(name="parts", **EXCHANGE | {"arguments": {"x-super-stream": True}}),
                      *([inside(name="delayed", **delayed)] if is_coney else [])],
        "bindings": [binding("thing", "queue"), binding("other", "exchange")]}


class Tenant:
    """Sets the vhost up in the target, and sets it up again after each request that has deleted a part of it."""

    def __init__(self, target, stream_port=None):
        self.target, self.client = target, None
        self.stream_port, self.stream_client = stream_port, None
        self.node = target.http("GET", "overview")["node"]
        self.restore()
        self.connect()
        self.listed("shovels", state="running")
        self.listed("federation-links", status="running")
        self.listed("consumers", consumer_tag="thing")
        if target.kind == "coney":
            until("the unroutable message", lambda: target.http("GET", "coney", "unroutable"))
            target.http("PUT", "queues", VHOST, "error", body={"durable": True})
            self.client.publish("error")
            until("a finding", lambda: VHOST in str(target.http("GET", "coney", "findings")))

    def restore(self):
        self.target.http("POST", "definitions", body=definitions(self.target.user, self.target.kind == "coney"))

    def connect(self):
        """Gives the owner a new connection with a consumer, and returns the name of the connection."""
        owner = copy.copy(self.target)
        owner.user, owner.password, owner.vhost = OWNER, OWNER, VHOST
        if self.client:
            self.client.drop()
        self.client = Client(owner)
        self.client.consume("thing", consumer_tag="thing")
        self.client.publish("nowhere")  # For the list of unroutable messages.
        name = self.listed("connections", peer_port=self.client.socket.getsockname()[1])["name"]
        self.listed("channels", name=f"{name} (1)", consumer_count=1)
        self.connection = name

    def stream_connection(self):
        """Returns the name of the owner's connection of the stream protocol, which is opened when a route needs it."""
        if not self.stream_port:
            return "none"
        if not self.stream_client:
            self.stream_client = StreamClient(socket.create_connection(("127.0.0.1", self.stream_port)))
            self.stream_client.enter(OWNER, OWNER, VHOST)
        return self.listed("connections", peer_port=self.stream_client.link.getsockname()[1])["name"]

    def leave_mqtt_session(self, port):
        with socket.create_connection(("127.0.0.1", port), timeout=60) as link:
            link.sendall(packets.connect("thing", packets.V311, False, f"{VHOST}:{OWNER}", OWNER))
            assert link.recv(4) == b"\x20\x02\x00\x00"

    def listed(self, table, **fields):
        def rows():
            with contextlib.suppress(OSError):  # RabbitMQ answers 500 while a shovel starts.
                return [row for row in self.target.http("GET", table) if fields.items() <= row.items()]
        return until(f"{fields} in {table}", rows)[0]

    def path(self, route):
        names = NAMES | {"node": self.node, "port": str(self.target.port)} | first_match(OTHER_NAMES, route, {})
        if "/connections/{name}" in route:
            names["name"] = self.connection
        if "/stream/connections/{vhost}/{name}" in route:
            names["name"] = self.stream_connection()
        if "/channels/{name}" in route:
            names["name"] = f"{self.connection} (1)"
        if "{id}" in route:
            names["id"] = self.listed("federation-links", status="running")["id"]
        if "/shovels/vhost/" in route:
            self.listed("shovels", state="running")
        return re.sub(r"{(\w+)}", lambda name: quoted(names[name[1]]), route) + QUERIES.get(route, "")

    def ask(self, user, method, route):
        """Returns the status, followed by a star if a successful GET tells of the vhost."""
        body = None if method == "GET" else json.dumps(first_match(BODIES, route, {}))
        login = base64.b64encode(f"{user}:{user}".encode()).decode()
        headers = {"Authorization": f"Basic {login}", "Content-Type": "application/json"}
        place = urllib.parse.urlsplit(self.target.management).netloc
        with contextlib.closing(http.client.HTTPConnection(place, timeout=60)) as link:
            link.request(method, self.path(route), body, headers)
            answer = link.getresponse()
            text = b"" if answer.getheader("content-type") == "text/event-stream" else answer.read()
        if answer.status < 300:
            self.undo(user, method, route)
        return f"{answer.status}{'*' if (method, answer.status) == ('GET', 200) and VHOST.encode() in text else ''}"

    def undo(self, user, method, route):
        if route.endswith("/protection") and method == "POST":
            self.target.http("DELETE", "vhosts", VHOST, "deletion", "protection")
        if route == "/api/vhosts/{vhost}" and method == "PUT" and user.endswith("-outside"):
            with contextlib.suppress(OSError):  # Whoever puts a vhost may get permissions in it.
                self.target.http("DELETE", "permissions", VHOST, user)
        if "/stream/super-streams/" in route:
            self.target.http("DELETE", "queues", VHOST, "new-parts-0")
            self.target.http("DELETE", "exchanges", VHOST, "new-parts")
        if method == "DELETE" and "/offsets/" in route:
            self.target.http("PUT", "coney", "streams", VHOST, "log", "offsets", "thing", body={"offset": 0})
        if method == "DELETE" and self.stream_client:
            self.stream_client.drop()
            self.stream_client = None
        if method == "DELETE":
            self.restore()
            if re.search("/connections/|/consumers/", route):
                self.connect()
