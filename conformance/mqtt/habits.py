"""What clients of Mosquitto and RabbitMQ rely on beyond the standard."""

from conformance.checks import expect

from . import packets
from .packets import V5, V311
from .stage import in_fresh_vhost, with_settings


def behave_like(place, peer):
    place.broker.ctl("set_global_parameter", "mqtt_compatibility", f'"{peer}"')


@in_fresh_vhost("a subscriber gets all of a gateway's burst of QoS 0")
def burst(place):
    reader = place.connect("reader").subscribe("config/#", 0)
    place.connect("gateway").write(b"".join(packets.publish(V5, f"config/{n}", f"{n:1000}") for n in range(1500)))
    expect([int(text) for text in reader.texts(1500)], list(range(1500)))


@in_fresh_vhost("many single SUBSCRIBE packets are answered in their order")
def single_subscribes(place):
    client = place.connect("client")
    client.write(b"".join(packets.subscribe(V5, {f"t/{n}": n % 2}, n) for n in range(1, 501)))
    expect([client.wait(packets.Kind.SUBACK).id for _ in range(500)], list(range(1, 501)))
    client.publish("t/500", "last")
    expect(client.texts(1), ["last"])


@with_settings("as in Mosquitto, each subscription gets a packet, $SYS is served, and an empty login is anonymous")
def mosquitto(place):
    behave_like(place, "mosquitto")
    client = place.connect("flows", user="", password="")
    client.subscribe("a/#", subscription_ids=1).subscribe("a/b", subscription_ids=2).publish("a/b")
    expect(sorted(each.properties["subscription_ids"] for each in client.rest()), [[1], [2]])
    expect(client.subscribe("$SYS/broker/clients/connected", 0).texts(1), ["1"])


@with_settings("as in RabbitMQ, a filter may have dots, and a topic a wildcard", "mqtt.topic_matching = routing_key")
def rabbitmq(place):
    reader = place.connect("reader", V311).subscribe("a.#")
    behave_like(place, "rabbitmq")
    place.connect("firmware", V311).publish("a/b+c", "slip")
    expect(reader.texts(1), ["slip"])


@with_settings("a client without a login is RabbitMQ 3's default user",
               "mqtt.default_user = device", "mqtt.default_pass = device")
def default_user(place):
    place.add_user("device")
    place.connect("client", user=None, password=None)
    expect(place.broker.ctl_json("list_mqtt_connections", "user"), [{"user": "device"}])
