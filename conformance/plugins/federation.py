"""Federated exchanges and queues, between our brokers and with a RabbitMQ at either end."""

from conformance.checks import check, expect
from conformance.wire.client import until

from .stage import Stage, coney, crash, rabbitmq


def pairs():
    """Upstream and downstream."""
    return (rabbitmq(), coney()), (coney(), rabbitmq()), (coney(), coney(3))


def federate(down, up, name, **upstream):
    down.parameter("federation-upstream", name, uri=up.target.uri(), reconnect_delay=1, **upstream)
    down.put("policies", down.target.vhost, name,
             body={"pattern": f"^{name}$", "definition": {"federation-upstream": name}})


def wait_for_keys(up, exchange, keys):
    path = ("exchanges", up.target.vhost, exchange, "bindings", "source")
    until(f"the bindings {keys}", lambda: keys == {each["routing_key"] for each in up.target.http("GET", *path)
                                                   if each["destination_type"] == "exchange"})


@check("a federated exchange gets what is bound downstream, from a RabbitMQ, at one, and at a cluster")
def exchanges():
    for upstream, downstream in pairs():
        with Stage(upstream) as up, Stage(downstream) as down:
            down.exchange("topic", exchange=(name := up.exchange("topic")))
            queue = down.bound(name, "a.*")
            federate(down, up, name)
            wait_for_keys(up, name, {"a.*"})
            up.publish("a.1", b"1", name)
            expect(down.get(queue).properties["headers"]["x-received-from"][0]["exchange"], name)
            down.bound(name, "b", queue=queue)
            down.call("queue.unbind", queue=queue, exchange=name, routing_key="a.*")
            wait_for_keys(up, name, {"b"})
            up.fill("b", range(2000), exchange=name)
            assert down.numbers(queue, 2000) == list(range(2000))


@check("a federated queue fetches for its consumers, from a RabbitMQ, at one, and at a cluster")
def queues():
    for upstream, downstream in pairs():
        with Stage(upstream) as up, Stage(downstream) as down:
            down.queue(queue=(name := up.queue()))
            up.fill(name, range(2000))
            federate(down, up, name)
            if downstream.own:
                down.row("federation-links", queue=name, status="running")
                expect(up.count(name), 2000)
            expect(sorted(down.numbers(name, 2000)), list(range(2000)))


@check("a RabbitMQ and a Coney that federate each other get each message once")
def mutual():
    with Stage(rabbitmq()) as one, Stage(coney()) as other:
        other.exchange(exchange=(name := one.exchange()))
        bound = {s: s.bound(name) for s in (one, other)}
        for down, up in ((one, other), (other, one)):
            federate(down, up, name)
            wait_for_keys(up, name, {""})
        for number, at in enumerate((one, other, one, other)):
            at.fill("", [number], exchange=name)
            expect([int(s.get(queue).body) for s, queue in bound.items()], [number, number])


@check("a message goes as far as max-hops")
def hops():
    for most, first_at_the_end in ((1, b"near"), (2, b"far")):
        with Stage(coney()) as far, Stage(far.vhost()) as near, Stage(far.vhost()) as end:
            name = far.exchange()
            for down, up in ((near, far), (end, near)):
                down.exchange(exchange=name)
                down.bound(name, queue=down.queue(queue="q"))
                federate(down, up, name, max_hops=most)
                wait_for_keys(up, name, {""})
            far.publish("", b"far", name)
            near.get("q")
            near.publish("", b"near", name)
            expect(end.get("q").body, first_at_the_end)


@check("a link of an upstream set loses nothing by restart and kill -9, and tidies up when its policy goes")
def restarted():
    with Stage(rabbitmq()) as up, Stage(coney()) as down:
        theirs, ours = up.exchange(), down.exchange()
        queue = down.bound(ours)
        down.parameter("federation-upstream", "old", uri=up.target.uri())
        down.put("parameters", "federation-upstream-set", "/", "set",
                 body={"value": [{"upstream": "old", "exchange": theirs}]})
        down.put("policies", "/", "p", body={"pattern": f"^{ours}$", "definition": {"federation-upstream-set": "set"}})
        link = down.row("federation-links", upstream_exchange=theirs, status="running")
        assert link["id"] in down.ctl("federation_status")
        wait_for_keys(up, theirs, {""})
        down.ctl("restart_federation_link", link["id"])
        for turn in range(4):
            up.fill("", range(500 * turn, 500 * (turn + 1)), exchange=theirs)
            crash(down.target.own)
        expect(set(down.numbers(queue, 2000)), set(range(2000)))
        down.row("federation-links", id=link["id"], status="running")
        down.ctl("clear_policy", "p")
        wait_for_keys(up, theirs, set())


def federate_within(s, uri, **upstream):
    """Federates a new exchange from another one of the same broker. Returns the upstream exchange and a bound queue."""
    theirs, ours = s.exchange(), s.exchange()
    queue = s.bound(ours)
    s.parameter("federation-upstream", ours, uri=uri, exchange=theirs, **{"reconnect_delay": 1} | upstream)
    s.put("policies", s.target.vhost, ours, body={"pattern": f"^{ours}$", "definition": {"federation-upstream": ours}})
    wait_for_keys(s, theirs, {""})
    return theirs, queue


@check("an upstream URI without a vhost means the vhost of the federated exchange or queue")
def own_vhost():
    with Stage(coney()) as default, Stage(default.vhost()) as s:
        for uri in ("amqp://", f"amqp://localhost:{s.target.port}"):
            exchange, queue = federate_within(s, uri)
            s.publish("", b"1", exchange)
            expect(s.get(queue).body, b"1")
            assert not default.exists("exchange", exchange)
        theirs, ours = s.queue(b"2"), s.queue()
        s.parameter("federation-upstream", "queues", uri="amqp://", queue=theirs)
        s.put("policies", s.target.vhost, "p", body={"pattern": ours, "definition": {"federation-upstream": "queues"}})
        expect(s.numbers(ours, 1), [2])


@check("links and shovels recover when an exchange at their source is deleted, or deleted and declared again")
def source_deleted():
    def exchanges_behind(name):
        return [each["destination"] for each in s.target.http("GET", "exchanges", "/", name, "bindings", "source")]

    with Stage(coney()) as s:
        links = dict(federate_within(s, "amqp://") for _ in range(3))
        shovelled, queue = s.exchange(), s.queue()
        s.parameter("shovel", shovelled, src_uri="amqp://", src_exchange=shovelled,
                    dest_uri="amqp://", dest_queue=queue)
        s.row("shovels", name=shovelled, state="running")
        without_gate, deleted, replaced = links
        for exchange in (*exchanges_behind(without_gate), deleted, replaced, shovelled):
            s.call("exchange.delete", exchange=exchange)
        for exchange in (replaced, shovelled):
            s.exchange(exchange=exchange)
        for exchange, destination in (links | {shovelled: queue}).items():
            until(f"a binding from {exchange}", lambda name=exchange: exchanges_behind(name))
            s.publish("", b"1", exchange)
            expect(s.get(destination).body, b"1")


@check("a link with reconnect-delay 0 connects again")
def no_delay():
    with Stage(coney()) as s:
        exchange, queue = federate_within(s, s.target.uri(), reconnect_delay=0)
        upstream = s.row("federation-links", upstream_exchange=exchange, status="running")["upstream"]
        title = f"Federation link (upstream: {upstream}, policy: {upstream})"
        lost = s.row("connections", user_provided_name=title, type="network")["name"]
        s.target.http("DELETE", "connections", lost)
        until("the connection to end", lambda: lost not in str(s.target.http("GET", "connections")))
        s.publish("", b"1", exchange)
        expect(s.get(queue).body, b"1")
