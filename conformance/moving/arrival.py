"""What users of RabbitMQ meet on a new node: their old volume, their settings, and messages that are transferred."""

import json

import pika

from conformance.broker import Broker, BrokerFailed
from conformance.checks import check, expect
from conformance.waiting import LONG_PATIENCE, until

from .clients import channel_of, length


def beside_rabbitmq(*settings):
    broker = Broker(settings=["loopback_users.guest = false", *settings])
    (broker.directory / "rabbit@shop/msg_stores/vhosts").mkdir(parents=True)
    return broker


def reports_rabbitmq(broker):
    return any(each["kind"] == "rabbitmq_data" for each in broker.get("/coney/findings")["findings"])


def error_of(action, kind):
    try:
        action()
    except kind as error:
        return str(error)
    raise AssertionError("it has succeeded")


@check("a first start on RabbitMQ's volume does not open guest to remote clients, unless that is asked for")
def volume():
    assert "ignore_rabbitmq_data" in error_of(lambda: beside_rabbitmq().start().kill(), BrokerFailed)
    with beside_rabbitmq("ignore_rabbitmq_data = true") as broker:
        assert not reports_rabbitmq(broker)
        broker.configure("ignore_rabbitmq_data = false")
        broker.restart_cleanly()
        until("the finding", lambda: reports_rabbitmq(broker))
        assert "rabbit@shop" in broker.log.read_text()


@check("with relaxed checks, a quorum queue can be redeclared as a classic one that has the same limits")
def relaxed():
    setting = "quorum_queue.property_equivalence.relaxed_checks_on_redeclaration = true"
    with Broker(settings=[setting]) as broker, channel_of(broker) as channel:
        channel.queue_declare("q", durable=True, arguments={"x-queue-type": "quorum", "x-max-length": 5})
        channel.queue_declare("q", arguments={"x-max-length": 5, "x-max-priority": 3})
        expect(broker.get("/queues/%2F/q")["type"], "quorum")
        assert "x-max-length" in error_of(lambda: channel.queue_declare("q"), pika.exceptions.ChannelClosedByBroker)


@check("a stream begins at its initial offset, also if it was empty at a restart")
def initial_offset():
    with Broker() as broker:
        broker.api("PUT", "/queues/%2F/s", {
            "durable": True, "arguments": {"x-queue-type": "stream", "x-stream-initial-offset": 2**40}})
        for _ in range(2):
            broker.restart_cleanly()
            broker.publish("s", "m")
        with channel_of(broker) as channel:
            channel.basic_qos(prefetch_count=2)
            deliveries = channel.consume("s", arguments={"x-stream-offset": "first"})
            expect([next(deliveries)[1].headers["x-stream-offset"] for _ in range(2)], [2**40, 2**40 + 1])


def fails_into(queue):
    return {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": queue}


@check("a task that has passed two queues is sent back with fresh retries, and its next failure is kept")
def second_failure():
    with Broker() as broker, channel_of(broker) as channel:
        channel.queue_declare("errors", durable=True, arguments={
            "x-message-deduplication": True, "x-cache-size": 9, "x-deduplication-header": "task"})
        channel.queue_declare("second", durable=True, arguments={**fails_into("errors"), "x-message-ttl": 1})
        channel.queue_declare("work", durable=True, arguments={**fails_into("second"), "x-message-ttl": 1})
        channel.basic_publish("", "work", b"m", pika.BasicProperties(headers={"task": "t", "retries": 3}))
        until("the failure", lambda: length(channel, "errors") == 1)
        selection = broker.get("/coney/failed-messages")["groups"][0]["selection"]
        broker.ctl("send_back_failed_messages", "errors", selection, "--reset-retries")
        until("the second failure", lambda: length(channel, "errors") == 1)
        expect(channel.basic_get("errors")[1].headers["retries"], 0)


@check("move_in keeps a message's route, and does not route its CC again")
def single_queues():
    with Broker() as old, Broker() as new, channel_of(old) as there, channel_of(new) as here:
        for channel in there, here:
            for queue in "q", "copy":
                channel.queue_declare(queue, durable=True)
            channel.queue_bind("q", "amq.topic", "#")
        there.basic_publish("amq.topic", "a.b", b"m", pika.BasicProperties(headers={"CC": ["copy"]}))
        new.ctl("move_in", old.uri, "^q$")
        until("the message", lambda: length(here, "q") == 1)
        method = here.basic_get("q")[0]
        expect((method.exchange, method.routing_key, length(here, "copy")), ("amq.topic", "a.b", 0))


def url_of(broker):
    return f"http://guest:guest@{broker.host}:{broker.management_port}"


def await_states(broker, **states):
    until(f"the states {states}", lambda: states.items() <= {
        row["name"]: row["state"] for row in broker.get("/coney/move")["queues"]}.items(), 0.2, LONG_PATIENCE)


@check("retries stay where their consumers are, and a queue does not expire while it waits for them")
def retries():
    with Broker() as old, Broker() as new, channel_of(new) as here:
        with channel_of(old) as there:
            there.queue_declare("work", durable=True, arguments={"x-expires": 4000})
            there.basic_consume("work", print)
            there.queue_declare("fixed", durable=True, arguments={**fails_into("work"), "x-message-ttl": 600_000})
            there.queue_declare("own", durable=True, arguments=fails_into("work"))
            there.basic_publish("", "fixed", b"m")
            there.basic_publish("", "own", b"m", pika.BasicProperties(expiration="600000"))
            until("the connection is listed", lambda: old.get("/connections"))
            new.ctl("move_from_rabbitmq", url_of(old), "--no-wait")
            here.queue_declare("control", durable=True, arguments={"x-expires": 5000})
            await_states(new, fixed="has_consumers", own="has_consumers")
            until("another queue has expired", lambda: new.api("GET", "/queues/%2F/control")[0] == 404, 0.2)
            expect([length(here, name) for name in ("work", "fixed", "own")], [0, 0, 0])
            there.exchange_declare("late", durable=True)
        await_states(new, fixed="done", own="done", work="done")
        expect([length(here, name) for name in ("fixed", "own")], [1, 1])
        assert "Only RabbitMQ has the exchange late" in new.ctl("finish_move")


@check("retries also stay for a client that comes late, although nobody asks for a comparison")
def late_client():
    def has_clients():
        return new.api("GET", "/global-parameters/coney.move_in.clients")[0] == 200

    with Broker() as old, Broker() as new:
        arguments = {**fails_into("own"), "x-message-ttl": 3000}
        old.api("PUT", "/queues/%2F/retry", {"durable": True, "arguments": arguments})
        new.ctl("move_from_rabbitmq", url_of(old), "--no-wait")
        assert not has_clients()
        with channel_of(old) as there:
            there.queue_declare("own", exclusive=True)
            there.basic_publish("", "retry", b"m")
            until("the move knows of the client", has_clients, 0.2)
            until("the retry has reached its consumer", lambda: length(there, "own") == 1, 0.2)
        new.ctl("finish_move", "--force")
        until("the move has left nothing behind", lambda: not has_clients(), 0.2)


@check("a stream is not done if its copy is deleted or its original is replaced")
def changed_streams():
    def create(name, count):
        old.api("PUT", f"/queues/%2F/{name}", {"durable": True, "arguments": {"x-queue-type": "stream"}})
        for _ in range(count):
            old.publish(name, "m")

    with Broker(listeners=["stream"]) as old, Broker() as new:
        for name in "deleted", "replaced", "kept":
            create(name, 2)
        new.ctl("move_from_rabbitmq", url_of(old), "--no-wait")
        await_states(new, deleted="done", replaced="done", kept="done")
        new.api("DELETE", "/queues/%2F/deleted")
        await_states(new, deleted="blocked")
        old.api("DELETE", "/queues/%2F/replaced")
        create("replaced", 4)
        new.restart_cleanly()
        await_states(new, replaced="blocked", kept="done")


@check("the password of a move is in no list, export or log")
def secret():
    with Broker() as old, Broker() as new:
        old.api("PUT", "/users/mover", {"password": "sesame", "tags": "administrator"})
        said = new.ctl("move_from_rabbitmq", f"http://mover:sesame@{old.host}:{old.management_port}", "--no-wait")
        answers = [new.get(path) for path in ("/definitions", "/global-parameters", "/coney/move", "/coney/audit")]
        assert "sesame" not in said + json.dumps(answers) + new.log.read_text()
