"""Messages of AMQP 1.0 on their ways through a broker that this program starts, and to other protocols; prints TAP."""

import pathlib
import sys

from proton import Delivery, Message, symbol

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.amqp10.client import Client, at_exchange, at_queue, durable
from conformance.broker import Broker
from conformance.checks import check, expect, run_all
from conformance.mqtt.stage import Place as MqttPlace
from conformance.stomp.stage import Place as StompPlace
from conformance.waiting import until

broker = Broker(settings=["event_exchange.protocol = amqp_1_0"], listeners=["mqtt", "stomp"])
DURABLE = b"\0\x53\x70\xc0\2\1\x41"
X_CC = b"\0\x53\x72\xc1\x0e\2\xa3\4x-cc\xc0\5\1\xa1\2cc"


def bare(number=0, size=10):
    """The bare message and a footer. Their encodings are longer than needed, and the keys are not sorted."""
    subject = b"\0\x53\x73\xc0\x0a\4\x40\x40\x40\xb1\0\0\0\1s"
    application = b"\0\x53\x74\xc1\x0e\4\xa1\1z\x56\1\xa1\1a\x71" + number.to_bytes(4, "big")
    data = b"\0\x53\x75\xa0\1a\0\x53\x75\xb0" + size.to_bytes(4, "big") + bytes(size)
    return subject + application + data + b"\0\x53\x78\xc1\7\2\xa3\3x-f\x41"


def connect():
    return Client(broker.host, broker.port)


def send(client, address, message):
    expect(client.sender(address).send(message), "accepted")


def take(client, queue, outcome=Delivery.ACCEPTED):
    return client.receiver(at_queue(queue)).grant(1).take(1, outcome)[0]


def take_bare(client, queue, outcome=Delivery.ACCEPTED):
    """Returns the annotations."""
    received = take(client, queue, outcome)
    expect(received.encoded[-len(bare()):], bare())
    return received.message.annotations


def of_queue(method, queue, action, body=None):
    return place.http(method, "coney", "queues", "/", queue, action, body=body)


def is_paged(queue):
    return queue.get("messages_ram", 0) < queue.get("messages", 0)


@check("the bare message outlasts paging and a restart")
def paged():
    count, size = 6000, 4000  # A queue keeps neither so many messages nor so many bytes in memory.
    with connect() as client:
        client.declare("paged")
        sender = client.sender(at_queue("paged"))
        for delivery in [sender.start(DURABLE + bare(number, size)) for number in range(count)]:
            expect(sender.outcome(delivery), "accepted")
    until("the queue to page", lambda: is_paged(place.queue("paged")))
    broker.restart_cleanly()
    with connect() as client:
        for number, received in enumerate(client.receiver(at_queue("paged")).grant(count).take(count)):
            assert received.encoded.endswith(bare(number, size)), f"message {number} has changed"


@check("a dead letter with a new key keeps its bare message and forgets x-cc, also after a restart and in a replay")
def dead():
    with connect() as client:
        client.declare("work", "quorum", {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"})
        client.declare("dead", "classic", {"x-dead-letter-exchange": "amq.direct"})
        send(client, at_queue("work"), DURABLE + X_CC + bare())
        for queue, key in ("last", "dead"), ("copied", "cc"):
            client.declare(queue)
            client.bind(queue, "amq.direct", key)
        take_bare(client, "work", Delivery.REJECTED)
        until("the dead letter", lambda: of_queue("GET", "dead", "browse")["messages"])
    broker.restart_cleanly()
    with connect() as client:
        expect(take_bare(client, "dead", Delivery.REJECTED)["x-first-death-queue"], "work")
        until("the second dead letter", lambda: of_queue("GET", "last", "browse")["messages"])
        expect(of_queue("GET", "copied", "browse")["messages"], [])
        of_queue("POST", "last", "replays", {})
        deaths = take_bare(client, "dead")["x-opt-deaths"].elements
        expect([death["queue"] for death in deaths], ["dead", "work"])


@check("the bare message outlasts a move to a queue, and one to an exchange with a new key")
def moved():
    with connect() as client:
        for queue in "first", "second", "third":
            client.declare(queue)
        client.bind("third", "amq.direct", "new")
        send(client, at_queue("first"), bare())
        expect(of_queue("POST", "first", "move", {"destination_queue": "second"})["moved"], 1)
        expect(of_queue("POST", "second", "move", {"exchange": "amq.direct", "routing_key": "new"})["moved"], 1)
        expect(take_bare(client, "third")["x-routing-key"], "new")


@check("the bare message outlasts a delayed exchange and the history of an exchange")
def through_exchanges():
    place.http("PUT", "exchanges", "/", "later",
               body={"type": "x-delayed-message", "durable": True, "arguments": {"x-delayed-type": "fanout"}})
    place.http("PUT", "exchanges", "/", "history", body={"type": "x-recent-history", "durable": True})
    with connect() as client:
        client.declare("patient")
        client.bind("patient", "later")
        send(client, at_exchange("later"), b"\0\x53\x72\xc1\x0c\2\xa3\7x-delay\x55\x14" + bare())
        expect(take_bare(client, "patient"), {"x-exchange": "later", "x-routing-key": "", "x-delay": -20})
        send(client, at_exchange("history"), bare())
        client.bind("patient", "history")
        take_bare(client, "patient")


@check("a headers exchange, priorities and a time to live work on the sections")
def features():
    with connect() as client:
        client.declare("ranked", "classic", {"x-max-priority": 9, "x-dead-letter-exchange": "",
                                             "x-dead-letter-routing-key": "expired"})
        client.declare("expired")
        client.change("POST", "/bindings", {"source": "amq.match", "destination_queue": "ranked", "binding_key": "",
                                            "arguments": {"colour": "red"}})
        sender, red = client.sender(at_exchange("amq.match")), {"colour": symbol("red")}
        expect(sender.send(durable(b"blue", properties={"colour": "blue"})), "released")
        sender.send(durable(b"brief", properties=red, ttl=0.01))
        letter = take(client, "expired").message
        expect((letter.ttl, letter.annotations["x-last-death-reason"]), (0, "expired"))
        sender.send(durable(b"low", properties=red, priority=1))
        sender.send(durable(b"high", properties=red, priority=8))
        expect([each.body for each in client.receiver(at_queue("ranked")).grant(2).take(2)], [b"high", b"low"])


@check("a foreign user id and a bad x-cc end the link with their conditions")
def refused():
    with connect() as client:
        for message, condition in ((durable(b"", user_id=b"\xff"), "amqp:unauthorized-access"),
                                   (durable(b"", annotations={symbol("x-cc"): "key"}), "amqp:invalid-field")):
            sender = client.sender(at_exchange("amq.direct"))
            sender.start(message)
            expect(client.ending(sender.link).condition, condition)


@check("the HTTP API shows a string value as text, beside the payload of 0-9-1")
def shown():
    with connect() as client:
        client.declare("shown")
        send(client, at_queue("shown"), Message("héllo", subject="greeting", address="you"))
    place.http("POST", "exchanges", "/", "amq.default", "publish",
               body={"routing_key": "shown", "properties": {}, "payload": "old", "payload_encoding": "string"})
    fields = {"subject": "greeting", "to": "you", "value": "héllo", "value_truncated": False}
    expect([row.get("amqp10") for row in of_queue("GET", "shown", "browse")["messages"]], [fields, None])
    got = place.http("POST", "queues", "/", "shown", "get",
                     body={"count": 1, "ackmode": "ack_requeue_false", "encoding": "auto"})[0]
    expect((got["amqp10"], got["properties"]["type"], got["payload_encoding"]), (fields, "amqp-1.0", "base64"))


@check("a request of MQTT 5 reaches AMQP 1.0, and the reply finds its way back")
def with_mqtt():
    with connect() as client:
        client.declare("requests")
        client.bind("requests", "amq.topic", "ask")
        device = place.connect("device").subscribe("answers/a b")
        device.publish("ask", "question", response_topic="answers/a b", correlation_data=b"\xff")
        request = take(client, "requests").message
        expect(bytes(request.body), b"question")
        # Proton returns a binary id as a view, but drops an id that it is given as one.
        send(client, request.reply_to, durable(b"answer", correlation_id=bytes(request.correlation_id)))
        reply = device.take()
        expect((reply.payload, reply.qos, reply.properties["correlation_data"]), (b"answer", 1, b"\xff"))


@check("STOMP and AMQP 1.0 see each other's properties")
def with_stomp():
    with connect() as client, StompPlace(broker) as stomp:
        client.declare("texts")
        other = stomp.connect()
        other.call("SEND", "out", destination="/amq/queue/texts", colour="red", x_note="n", correlation_id="c")
        got = take(client, "texts").message
        expect((bytes(got.body), got.properties["colour"], got.annotations["x-note"], got.correlation_id),
               (b"out", "red", "n", "c"))
        other.call("SUBSCRIBE", destination="/amq/queue/texts", id="1")
        send(client, at_queue("texts"), durable(b"back", properties={"n": 3, "b": b"b"}, reply_to=at_queue("r")))
        frame = other.message()
        expect([frame.body, *map(frame.headers.get, ("n", "b", "reply-to"))], [b"back", "3", "b", "/reply-queue/r"])


@check("with event_exchange.protocol = amqp_1_0, the fields of an event are annotations")
def events():
    with connect() as client:
        client.declare("events")
        client.bind("events", "amq.rabbitmq.event", "queue.created")
        client.declare("announced")
        annotations = take(client, "events").message.annotations
        expect((annotations["x-opt-name"], annotations["x-opt-user-who-performed-action"]), ("announced", "guest"))


if __name__ == "__main__":
    with broker, MqttPlace(broker) as place:
        code = run_all()
    sys.exit(code)
