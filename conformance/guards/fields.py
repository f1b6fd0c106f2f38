"""The fields that a client can repeat. Each function sends one for every name, and waits until that has had its effect.

Most also make the other factor grow with which the field could be multiplied, such as the bindings that keys match.
"""

from collections.abc import Callable
from typing import Any

from proton import Delivery, Message, symbol

from conformance.amqp10.client import at_exchange, at_queue
from conformance.checks import expect
from conformance.mqtt import packets
from conformance.replay import codec
from conformance.streams import frames
from conformance.streams.frames import Code, Key

from .stage import Place

Field = Callable[[Place, list[str]], None]
FIELDS: dict[str, tuple[Field, int]] = {}  # Each has the highest number to try.


def field(about: str, most: int = 5000) -> Callable[[Field], Field]:
    def register(function: Field) -> Field:
        FIELDS[about] = function, most
        return function
    return register


def taps(place: Place, names: list[str], exchange: str = "amq.topic") -> str:
    """Binds a queue for each hundred names, and returns the last."""
    return [place.tap("#", exchange) for _ in names[::100]][-1]


# --- AMQP 0-9-1 ---

def copies(exchange: str, header: str) -> None:
    @field(f"0-9-1: keys of {header} in {exchange}")
    def send(place: Place, names: list[str]) -> None:
        queue = taps(place, names, exchange)
        place.amqp.publish("#", exchange=exchange, headers={header: names + ["#"] * len(names)})
        place.amqp.get(queue)


for each in ("amq.direct", "amq.fanout", "amq.topic", "amq.headers"):
    copies(each, "CC")
copies("amq.topic", "BCC")


@field("0-9-1: headers that a binding compares")
def headers(place: Place, names: list[str]) -> None:
    table, queue = dict.fromkeys(names, "x"), place.tap("unused")
    place.amqp.call("queue.bind", queue=queue, exchange="amq.headers", arguments=table)
    place.amqp.publish("", exchange="amq.headers", headers=table)
    place.amqp.get(queue)


@field("0-9-1: arguments of a queue that is declared twice")
def arguments(place: Place, names: list[str]) -> None:
    for _ in range(2):
        place.amqp.call("queue.declare", queue="q", durable=True, arguments=dict.fromkeys(names, "x"))


@field("0-9-1: headers of a dead letter, for all protocols")
def converted(place: Place, names: list[str]) -> None:
    device, reader = place.mqtt().connect("device").subscribe("t"), place.stomp().connect()
    reader.call("SUBSCRIBE", destination="/topic/t", id="s")
    dying: dict[str, Any] = {"x-message-ttl": 0, "x-dead-letter-exchange": "amq.topic"}
    place.tap("t", "amq.direct", **dying)
    client = place.amqp10()
    client.declare("q")
    client.bind("q", "amq.topic", "t")
    place.amqp.publish("t", exchange="amq.direct", headers=dict.fromkeys(names, "x"))
    device.take()
    reader.message()
    client.receiver(at_queue("q")).grant(1).take(1)


@field("0-9-1: consumers of a channel", 2000)
def consumers(place: Place, names: list[str]) -> None:
    queue = place.tap("t")
    for method, fields in ("basic.consume", {"queue": queue}), ("basic.cancel", {}):
        for name in names:
            place.amqp.send(method, consumer_tag=name, **fields)
        for _ in names:
            place.amqp.wait(f"{method}-ok")


@field("0-9-1: channels", 2000)
def channels(place: Place, names: list[str]) -> None:
    place.amqp.socket.sendall(b"".join(codec.method_frame(2 + n, "channel.open") for n in range(len(names))))
    for _ in names:
        place.amqp.wait("channel.open-ok")


# --- AMQP 1.0 ---

@field("1.0: sessions and links", 60)
def links(place: Place, names: list[str]) -> None:
    client = place.amqp10()
    for name in names:
        client.sender(at_exchange("amq.topic", name))


def annotations_of(names: list[str]) -> dict[symbol, bool]:
    return {symbol(f"x-{name}"): True for name in names}


@field("1.0: keys of x-cc")
def amqp10_copies(place: Place, names: list[str]) -> None:
    taps(place, names)
    message = Message("x", annotations={symbol("x-cc"): names})
    expect(place.amqp10().sender(at_exchange("amq.topic", "t")).send(message), "accepted")


@field("1.0: application properties and annotations")
def amqp10_properties(place: Place, names: list[str]) -> None:
    client, device = place.amqp10(), place.mqtt().connect("device").subscribe("t")
    client.declare("q")
    client.bind("q", "amq.topic", "t")
    message = Message("x", properties=dict.fromkeys(names, True), annotations=annotations_of(names))
    client.sender(at_exchange("amq.topic", "t")).send(message)
    client.receiver(at_queue("q")).grant(1).take(1)
    device.take()


@field("1.0: data sections")
def sections(place: Place, names: list[str]) -> None:
    client = place.amqp10()
    client.declare("q")
    client.sender(at_queue("q")).send(b"\x00\x53\x75\xa0\x01x" * len(names))
    client.receiver(at_queue("q")).grant(1).take(1)


@field("1.0: annotations of the outcome modified", 3000)
def modified(place: Place, names: list[str]) -> None:
    client = place.amqp10()
    client.declare("q", "quorum")
    client.sender(at_queue("q")).send(Message("x", annotations=annotations_of(names)))
    receiver = client.receiver(at_queue("q")).grant(2)
    delivery = receiver.take(1, None)[0].delivery
    delivery.local.annotations = annotations_of(names)
    delivery.update(Delivery.MODIFIED)
    delivery.settle()
    receiver.take(1)


# --- MQTT ---

@field("MQTT: user properties, for all protocols")
def user_properties(place: Place, names: list[str]) -> None:
    client, device = place.amqp10(), place.mqtt().connect("device").subscribe("t")
    client.declare("q")
    client.bind("q", "amq.topic", "t")
    device.publish("t", user=[(name, "x") for name in names])
    device.take()
    client.receiver(at_queue("q")).grant(1).take(1)


@field("MQTT: filters, with a message for each", 1000)
def filters(place: Place, names: list[str]) -> None:
    device, wanted = place.mqtt().connect("device"), [f"{name}/+" for name in names]
    expect(set(device.ask(dict.fromkeys(wanted, 2))), {2})
    device.write(b"".join(packets.publish(packets.V5, f"{name}/t") for name in names))
    device.texts(len(names))
    device.unsubscribe(*wanted)


@field("MQTT: levels of a filter and of a retained topic", 500)
def levels(place: Place, names: list[str]) -> None:
    device, topic = place.mqtt().connect("device"), ".".join(names)
    device.publish(topic, retain=True)
    device.subscribe(topic).take()


@field("MQTT: unreleased messages with QoS 2")
def unreleased(place: Place, names: list[str]) -> None:
    device = place.mqtt().connect("device")
    device.write(b"".join(packets.publish(packets.V5, name, b"", 2, number) for number, name in enumerate(names, 1)))
    for _ in names:
        device.wait(packets.Kind.PUBREC)


@field("MQTT: abandoned sessions", 300)
def sessions(place: Place, names: list[str]) -> None:
    for name in names:
        place.mqtt().connect(name, clean=False, session_expiry=600).subscribe(name).disconnect()


# --- STOMP ---

@field("STOMP: subscriptions", 1000)
def subscriptions(place: Place, names: list[str]) -> None:
    client = place.stomp().connect()
    for name in names:
        client.call("SUBSCRIBE", destination="/queue/q", id=name)


@field("STOMP: headers", 90)
def stomp_headers(place: Place, names: list[str]) -> None:
    client = place.stomp().connect()
    client.call("SUBSCRIBE", destination="/topic/t", id="s")
    client.call("SEND", b"", destination="/topic/t", **dict.fromkeys(names, "x"))
    client.message()


@field("STOMP: open transactions")
def transactions(place: Place, names: list[str]) -> None:
    client = place.stomp().connect()
    for command in ("BEGIN", "SEND", "COMMIT"):
        for name in names:
            client.write(command, destination="/topic/t", transaction=name)
    client.call("SEND", destination="/topic/t")


# --- the stream protocol ---

@field("streams: properties of a client")
def peer_properties(place: Place, names: list[str]) -> None:
    client = place.streams().dial()
    expect(client.ask(Key.PEER_PROPERTIES, frames.table(dict.fromkeys(names[::10], ""))).code(), Code.OK)


@field("streams: names in a request for metadata")
def metadata(place: Place, names: list[str]) -> None:
    place.streams().connect().ask(Key.METADATA, frames.strings(names))


@field("streams: arguments of a stream, and messages of a frame")
def entries(place: Place, names: list[str]) -> None:
    client = place.streams().writer("s", "writer", **dict.fromkeys(names, "x"))
    client.publish(frames.amqp_data(name.encode()) for name in names)


@field("streams: filter values", 2000)
def filter_values(place: Place, names: list[str]) -> None:
    values: dict[str, Any] = {f"filter.{number}": name for number, name in enumerate(names)}
    expect(place.streams().writer().subscribe("s", **values), Code.OK)


@field("streams: stored offsets", 2000)
def offsets(place: Place, names: list[str]) -> None:
    client = place.streams().writer()
    for name in names:
        client.store("s", name, 0)
    expect(client.stored("s", names[-1]), 0)


@field("streams: partitions of a super stream", 300)
def partitions(place: Place, names: list[str]) -> None:
    expect(place.streams().connect().create_super_stream("super", names), Code.OK)
