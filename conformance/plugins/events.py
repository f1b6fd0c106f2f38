"""The exchange amq.rabbitmq.event."""

from conformance.checks import check, expect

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
