"""The keys that begin with `mqtt.`, each on a broker of its own. logins.py has those of the login."""

import socket

from conformance.checks import expect
from conformance.waiting import LONG_PATIENCE, until

from . import packets
from .client import Client
from .packets import V5, V311, Kind, Reason
from .stage import LASTING, queue_of, with_settings
from .steps import expect_full_window, expect_retained, limit_topics


@with_settings("exchange names the exchange of all messages and subscriptions", "mqtt.exchange = devices")
def exchange(place):
    place.amqp.call("exchange.declare", exchange="devices", type="topic", durable=True)
    taps, client = [place.tap("#", "devices"), place.tap("#")], place.connect("client").subscribe("a/+")
    client.publish("a/b", "hello")
    expect((client.texts(1), [place.amqp.count(tap) for tap in taps]), (["hello"], [1, 0]))


@with_settings("a missing exchange fails the subscription and the message", "mqtt.exchange = missing")
def missing_exchange(place):
    assert place.connect("reader").ask({"t": 1})[0] >= 0x80
    writer = place.connect("writer")
    writer.send("t")
    assert writer.end() >= 0x80


@with_settings("prefetch, topic_alias_maximum and the longest session expiry apply",
               "mqtt.prefetch = 3", "mqtt.topic_alias_maximum = 2", "mqtt.max_session_expiry_interval_seconds = 50")
def limits(place):
    place.connect("old", V311, **LASTING).subscribe("other")
    expect(place.queue(queue_of("old", 1))["arguments"]["x-expires"], 50_000)
    client = place.connect("client", **LASTING).subscribe("t")
    expect([client.connack.properties[name] for name in ("topic_alias_maximum", "session_expiry")], [2, 50])
    for _ in range(4):
        client.publish("t", topic_alias=2)
    for _ in range(3):
        client.peek()
    expect_full_window(client)
    client.send("t", topic_alias=3)
    expect(client.end(), Reason.BAD_ALIAS)


@with_settings("sessions can last for ever", "mqtt.max_session_expiry_interval_seconds = infinity")
def for_ever(place):
    place.connect("client", V311, **LASTING).subscribe("t")
    assert "x-expires" not in place.queue(queue_of("client", 1))["arguments"]


@with_settings("durable_queue_type makes the QoS 1 queue of a persistent session a quorum queue",
               "mqtt.durable_queue_type = quorum")
def quorum(place):
    place.connect("lasting", **LASTING).ask({"0": 0, "1": 1})
    place.connect("clean").subscribe("1")
    expect([place.queue(queue_of(*each))["type"] for each in (("lasting", 0), ("lasting", 1), ("clean", 1))],
           ["classic", "quorum", "classic"])


@with_settings(
    "a quorum session keeps a message however often it is not acknowledged", "mqtt.durable_queue_type = quorum"
)
def no_delivery_limit(place):
    client = place.connect("client", **LASTING).subscribe("t")
    client.publish("t", "kept")
    for _ in range(25):
        expect(client.peek().payload, b"kept")
        client = place.connect("client", **LASTING)


@with_settings("the two limits of a packet's size apply before and after the login",
               "mqtt.max_packet_size_unauthenticated = 100", "mqtt.max_packet_size_authenticated = 1000")
def packet_sizes(place):
    early = place.dial(V311)
    early.write(packets.connect("x" * 120, V311))
    early.end()
    assert not any(packet.code == 0 for packet in early.unasked)
    client = place.connect("client")
    expect(client.connack.properties["maximum_packet_size"], 1000)
    room = 1000 - len(packets.publish(V5, "t", bytes(200), 1)) + 200
    client.publish("t", bytes(room))
    client.send("t", bytes(room + 10))
    expect(client.end(), Reason.TOO_LARGE)


@with_settings("max_message_size also limits MQTT's messages", "max_message_size = 1000")
def message_size(place):
    tap, client = place.tap("t"), place.connect("client")
    client.send("t", bytes(1001))
    expect((client.end(), place.amqp.count(tap)), (Reason.TOO_LARGE, 0))


@with_settings("sparkplug keeps the namespace in one word of the routing key", "mqtt.sparkplug = true")
def sparkplug(place):
    tap, client = place.tap("*.plant"), place.connect("client", V311).subscribe("spBv1.0/#")
    client.publish("spBv1.0/plant")
    place.amqp.publish("spBv1___0.other", b"x", "amq.topic")
    expect(place.amqp.get(tap).routing_key, "spBv1___0.plant")
    expect([client.take().topic for _ in range(2)], ["spBv1.0/plant", "spBv1.0/other"])
    expect(client.subscribe("+/plant").publish("spBv1.0/plant"), 0)


@with_settings(
    "topic_matching = routing_key confuses dots with slashes, as RabbitMQ does", "mqtt.topic_matching = routing_key"
)
def topic_matching(place):
    client = place.connect("client").subscribe("a/b").subscribe("c/*")
    for topic in ("a.b", "c/d", "a/c"):
        client.publish(topic)
    expect([message.topic for message in client.rest()], ["a/b", "c/d"])


@with_settings(
    "without disconnect_on_unauthorized a refusal is only reported", "mqtt.disconnect_on_unauthorized = false"
)
def stays_open(place):
    limit_topics(place, "device", "^open$", "^open$")
    tap = place.tap("closed")
    for version, code in ((V311, 0x80), (V5, Reason.NOT_AUTHORIZED)):
        client = place.connect("client", version, name="device")
        expect(client.ask({"closed": 1, "open": 1, "#": 0}), [code, 1, code])
        client.publish("closed", qos=0, retain=True)
        if version == V5:
            expect([client.publish("closed", qos=qos) for qos in (1, 2)], [code] * 2)
        client.publish("open", "passes")
        expect((client.texts(1), place.amqp.count(tap)), (["passes"], 0))
    expect_retained(place.connect("late"), "#", [])


@with_settings("an annotation tells AMQP consumers the publisher's client id, which the publisher cannot forge",
               "mqtt.message_interceptors.incoming.set_client_id_annotation.enabled = true")
def annotation(place):
    tap = place.tap("t")
    place.connect("sensor-1").publish("t", user=[("x-opt-mqtt-client-id", "forged")])
    expect(place.amqp.get(tap).properties["headers"], {"x-opt-mqtt-client-id": "sensor-1"})


@with_settings("a vhost with max_messages retained messages takes no new topics, but updates and removals",
               "mqtt.retained_message_store.max_messages = 2")
def retained_count(place):
    client, tap = place.connect("client"), place.tap("c")
    for topic, text in (("a", "old"), ("b", "x"), ("c", "refused"), ("a", "new"), ("b", ""), ("d", "x")):
        client.publish(topic, text, retain=True)
    expect_retained(client, "+", ["a", "d"])
    expect((client.subscribe("a").texts(1), place.amqp.drain(tap)), (["new"], [b"refused"]))
    other = place.add_vhost("other").connect("client")
    other.publish("c", retain=True)
    expect_retained(other, "+", ["c"])


@with_settings(
    "max_size_bytes limits the retained messages of a vhost", "mqtt.retained_message_store.max_size_bytes = 10000"
)
def retained_size(place):
    client = place.connect("client")
    for topic, size in (("a", 6000), ("b", 6000), ("c", 10), ("a", 7000)):
        client.publish(topic, bytes(size), retain=True)
    expect_retained(client, "+", ["a", "c"])
    expect(len(client.subscribe("a").take().payload), 7000)


@with_settings("max_connections counts only MQTT's connections", "mqtt.max_connections = 2")
def max_connections(place):
    place.amqp.sync()
    first, _ = place.connect("first"), place.connect("second")
    expect([place.attempt("third", version).connack.code for version in (V311, V5)], [5, Reason.QUOTA])
    first.disconnect()
    until("a free place", lambda: place.attempt("third").connack.code == 0)


@with_settings("login_timeout closes a connection that does not complete CONNECT", "mqtt.login_timeout = 1000")
def login_timeout(place):
    connected, silent, slow = place.connect("client"), place.dial(), place.dial()
    slow.write(packets.connect("slow")[:-1])
    silent.link.settimeout(8)  # The default is ten seconds.
    silent.end(), slow.end(), connected.ping()


@with_settings(
    "a subscriber with QoS 0 that does not read loses messages, and holds no publisher up",
    "mqtt.mailbox_soft_limit = 20",
)
def slow_subscriber(place):
    link = socket.socket()
    link.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    link.settimeout(LONG_PATIENCE)
    link.connect((place.host, place.broker.ports["mqtt"]))
    reader, writer = place.enter_context(Client(link)).greet("reader").subscribe("t", 0), place.connect("writer")
    for number in range(1000):
        writer.publish("t", b"%d " % number + bytes(50_000))
    reader.write(packets.framed(Kind.PINGREQ))
    reader.wait(Kind.PINGRESP)
    numbers = [int(message.payload.split()[0]) for message in reader.rest()]
    assert 0 < len(numbers) < 1000 and numbers == sorted(numbers), numbers


@with_settings("proxy_protocol takes the client's address from the header", "mqtt.proxy_protocol = true")
def proxy_protocol(place):
    place.add_user("device")
    clients = [place.dial(), place.dial()]
    for client in clients:
        client.write(b"PROXY TCP4 192.0.2.7 192.0.2.1 4000 1883\r\n")
    expect(clients[0].greet("client", user="device", password="device").connack.code, 0)
    until(
        "the connection to be listed",
        lambda: [each["peer_host"] for each in place.http("GET", "connections")] == ["192.0.2.7"],
    )
    assert clients[1].greet("remote-guest").connack.code in (Reason.BAD_LOGIN, Reason.NOT_AUTHORIZED)
