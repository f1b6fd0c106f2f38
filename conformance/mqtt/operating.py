"""What clients notice of alarms and of an operator's commands."""

import contextlib
import time

from conformance.checks import expect
from conformance.waiting import until

from .client import Closed
from .packets import Kind, Reason, Will
from .stage import LASTING, queue_of, with_settings
from .steps import expect_retained


def connection_of(place, client_id):
    def found():
        return [
            each for each in place.http("GET", "connections") if each["client_properties"].get("client_id") == client_id
        ]

    until("the connection to be listed", found)
    return found()[0]


@with_settings(
    "an alarm holds publishers back beyond their keep-alive, while subscribers connect and drain their queues"
)
def alarm(place):
    place.connect("reader", **LASTING).subscribe("t").disconnect()
    tap, writer = place.tap("t"), place.connect("writer")
    writer.publish("t", "before")
    place.broker.ctl("set_disk_free_limit", "1000000GB")
    until("the alarm", lambda: place.http("GET", "nodes")[0]["disk_free_alarm"])
    writer = place.connect("writer", keep_alive=1)
    writer.send("t", "held")
    until("the publisher to be blocked", lambda: connection_of(place, "writer")["state"] == "blocked", pause=0.1)
    reader = place.connect("reader", **LASTING).subscribe("other")
    expect(reader.texts(1), ["before"])
    writer.send("t", "behind")
    time.sleep(2)
    assert place.amqp.count(tap) < 3
    place.broker.ctl("set_disk_free_limit", "1MB")
    expect(([writer.wait(Kind.PUBACK).code for _ in range(2)], reader.texts(2)), ([0, 0], ["held", "behind"]))


@with_settings("a connection that an operator closes is told so, and its will is published")
def closed_by_operator(place):
    watcher, client = place.connect("watcher").subscribe("will"), place.connect("client", will=Will("will"))
    place.http("DELETE", "connections", connection_of(place, "client")["name"])
    expect((client.end(), watcher.texts(1)), (Reason.ADMINISTRATIVE, ["gone"]))


@with_settings("the deletion of a subscriber's queue closes its connection, and the client can begin again")
def deleted_queue(place):
    client = place.connect("client", **LASTING).subscribe("t")
    place.http("DELETE", "queues", "/", queue_of("client", 1))
    assert client.end() >= 0x80
    client = place.connect("client", **LASTING).subscribe("t")
    client.publish("t", "again")
    expect(client.texts(1), ["again"])


@with_settings("a policy limits the backlog of a session")
def policy(place):
    place.broker.ctl("set_policy", "short", "^mqtt-subscription-", '{"max-length": 2}')
    place.connect("away", **LASTING).subscribe("t").disconnect()
    writer = place.connect("writer")
    for text in "abcd":
        writer.publish("t", text)
    expect(place.connect("away", **LASTING).texts(2), ["c", "d"])


@with_settings("policies and limits for all queues leave sessions and retained messages alone")
def policy_for_all(place):
    place.broker.ctl("set_policy", "tiny", ".*", '{"max-length": 1, "message-ttl": 60000}')
    place.http("PUT", "vhost-limits", "/", "max-queues", body={"value": 1})
    client = place.connect("client", **LASTING)
    for topic in "abc":
        client.publish(topic, retain=True)
    expect([client.subscribe(topic).take().topic for topic in "abc"], list("abc"))
    assert place.connect("other").ask({"t": 1})[0] >= 0x80
    assert place.connect("client", **LASTING).connack.session_present


@with_settings("a vhost that is deleted and added again has neither sessions nor retained messages")
def vhost_again(place):
    client = place.add_vhost("passing").connect("client", will=Will("will", retain=True), **LASTING)
    client.publish("t", retain=True)
    place.http("DELETE", "vhosts", "passing")
    client.end()
    client = place.add_vhost("passing").connect("client", **LASTING)
    expect(client.connack.session_present, False)
    expect_retained(client, "#", [])


@with_settings("a drained node closes its clients and takes no new ones, until it is revived")
def drain(place):
    client = place.connect("client", **LASTING).subscribe("t")
    place.broker.ctl("drain")
    assert client.end() >= 0x80
    with contextlib.suppress(Closed, ConnectionError):
        assert place.attempt("other").connack.code
    place.broker.ctl("revive")
    assert place.connect("client", **LASTING).connack.session_present
