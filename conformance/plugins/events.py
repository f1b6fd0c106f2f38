"""The exchange amq.rabbitmq.event."""

import copy
import urllib.error

from conformance import targets
from conformance.checks import check, expect
from conformance.wire.client import Client
from conformance.wire.scene import closes

from .stage import Stage, coney


def listen(s, key):
    s.consume(s.bound("amq.rabbitmq.event", key), no_ack=True)


def headers_of(s, key, **known):
    """Of the next such event."""
    while True:
        event = s.wait("basic.deliver")
        if event.routing_key == key and known.items() <= event.properties["headers"].items():
            return event.properties["headers"]


@check("events tell what a client does")
def of_a_client():
    with Stage(coney()) as s:
        listen(s, "#")
        queue = s.name()
        with s.other() as client:
            name = headers_of(s, "connection.created", user="guest", vhost="/")["name"]
            headers_of(s, "channel.created", name=f"{name} (1)")
            client.call("queue.declare", queue=queue, durable=True)
            expect(headers_of(s, "queue.created", name=queue)["user_who_performed_action"], "guest")
            headers_of(s, "consumer.created", queue=queue, consumer_tag=client.consume(queue))
        assert "timestamp_in_ms" in headers_of(s, "connection.closed", name=name)


@check("a cluster tells each change once")
def once():
    with Stage(coney(3)) as s:
        listen(s, "policy.*")
        for name in "abcdef":
            s.put("policies", "/", name, body={"pattern": "^nothing$", "definition": {"max-length": 1}})
            expect(headers_of(s, "policy.set")["name"], name)


@check("events have no passwords")
def no_secrets():
    with Stage(coney()) as s:
        listen(s, "#")
        s.put("users", "ann", body={"password": "hush", "tags": ""})
        assert "hush" not in str(headers_of(s, "user.created", name="ann"))
        s.parameter("federation-upstream", "unused", uri="amqp://ann:hush@localhost?password=hush")
        assert "hush" not in str(headers_of(s, "parameter.set", name="unused"))


def as_user(s, tags):
    """The same broker for a new user who has all permissions in the vhost."""
    target = copy.copy(s.target)
    target.user = target.password = f"tagged-{tags}"
    s.put("users", target.user, body={"password": target.password, "tags": tags})
    s.put("permissions", target.vhost, target.user, body=dict.fromkeys(("configure", "write", "read"), ".*"))
    return target


def status_of(target, method, *path, body):
    try:
        target.http(method, *path, body=body)
    except urllib.error.HTTPError as refusal:
        return refusal.code
    return "accepted"


@check("binding to the event exchange needs the tag monitoring, over AMQP and over HTTP")
def needs_a_tag():
    with Stage(coney()) as s:
        queue, exchange, manager = s.queue(), s.exchange(), as_user(s, "management,policymaker")
        for name in ("amq.rabbitmq.event", "amq.rabbitmq.event\n"):
            with closes("channel", 403), Client(manager) as client:
                client.call("queue.bind", queue=queue, exchange=name, routing_key="#")
        with closes("channel", 403), Client(manager) as client:
            client.call("exchange.bind", destination=exchange, source="amq.rabbitmq.event", routing_key="#")
        path = ("bindings", "/", "e", "amq.rabbitmq.event", "q", queue)
        expect(status_of(manager, "POST", *path, body={"routing_key": "#"}), 401)
        monitor = as_user(s, "monitoring")
        expect(status_of(monitor, "POST", *path, body={"routing_key": "#"}), "accepted")
        with Client(monitor) as client:
            client.call("exchange.bind", destination=exchange, source="amq.rabbitmq.event", routing_key="#")


@check("a policymaker gets no events through a shovel, a federation link or an alternate exchange")
def no_detours():
    with Stage(coney()) as s:
        policymaker, loot = as_user(s, "policymaker"), s.exchange("fanout")
        queue = s.bound(loot)
        for name in ("amq.rabbitmq.event", "amq.rabbitmq.\revent"):
            shovel = {"src-uri": "amqp://guest@", "src-exchange": name, "dest-uri": "amqp://", "dest-queue": queue}
            for component, value in {"shovel": shovel, "federation-upstream": {"uri": "amqp://", "exchange": name},
                                     "federation-upstream-set": [{"upstream": "any", "exchange": name}]}.items():
                expect(status_of(policymaker, "PUT", "parameters", component, "/", "p", body={"value": value}), 401)
        shovel = {"src-protocol": "amqp10", "src-uri": "amqp://", "src-address": "/exchange/amq.rabbitmq.event/#",
                  "dest-uri": "amqp://", "dest-queue": queue}
        expect(status_of(policymaker, "PUT", "parameters", "shovel", "/", "p", body={"value": shovel}), 401)
        listen(s, "policy.set")
        s.put("policies", "/", "detour", body={"pattern": "event", "definition": {"alternate-exchange": loot}})
        s.put("users", "unseen", body={"password": "hush", "tags": ""})
        s.put("policies", "/", "last", body={"pattern": "^nothing$", "definition": {"max-length": 1}})
        headers_of(s, "policy.set", name="last")
        expect(s.drain(queue), [])


@check("permissions suffice for events once the operator has asked for them")
def asked_for():
    def binds(target):
        with Stage(target) as s, Client(as_user(s, "")) as client:
            client.call("queue.bind", queue=s.queue(), exchange="amq.rabbitmq.event", routing_key="#")

    with targets.coney(1, ["event_exchange.vhost = /"]) as target:
        binds(target)
    with targets.coney() as target:
        target.own.config.with_name("enabled_plugins").write_text("[rabbitmq_management,rabbitmq_event_exchange].\n")
        target.restart()
        binds(target)
