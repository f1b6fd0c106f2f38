"""An MQTT connection over a raw socket. Its calls wait for their answers."""

import collections
import contextlib
import itertools
import socket
from typing import Any, Self

from conformance.waiting import PATIENCE

from . import packets
from .packets import V5, Kind, Packet

# These are added to the QoS in the options of a subscription.
NO_LOCAL, RETAIN_AS_PUBLISHED, RETAINED_IF_NEW, NO_RETAINED = 0x04, 0x08, 0x10, 0x20
_fences = itertools.count()


class Closed(Exception):
    """By the broker. `code` is that of its DISCONNECT, if it has sent one."""

    def __init__(self, disconnect: Packet | None = None) -> None:
        self.code = disconnect.code if disconnect else None
        super().__init__("closed" + (f" with {disconnect.code:#x} {disconnect.properties}" if disconnect else ""))


def dial(host: str, port: int) -> socket.socket:
    link = socket.create_connection((host, port), PATIENCE)
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return link


class Client:
    completes_unasked = False  # A restored session releases packet ids that the client may not hold.

    def __init__(self, link: socket.socket, version: int = V5) -> None:
        self.link, self.input, self.version = link, link.makefile("rb"), version
        self.unasked: collections.deque[Packet] = collections.deque()  # what has come and was not waited for
        self.ids = itertools.cycle(range(1, 1 << 16))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.drop()

    def drop(self) -> None:
        """Closes the socket without DISCONNECT."""
        self.input.close()
        self.link.close()

    # ---- packets ----

    def write(self, data: bytes) -> None:
        with contextlib.suppress(ConnectionError):  # What the broker has said before is still to be read.
            self.link.sendall(data)

    def _read(self, count: int) -> bytes:
        with contextlib.suppress(ConnectionError):
            if len(data := self.input.read(count)) == count:
                return data
        raise Closed

    def receive(self) -> Packet:
        first, size = self._read(1)[0], 0
        for shift in range(0, 28, 7):
            size |= ((digit := self._read(1)[0]) & 0x7F) << shift
            if digit < 0x80:
                break
        packet = packets.decode(self.version, first, self._read(size))
        if packet.kind == Kind.DISCONNECT:
            raise Closed(packet)
        return packet

    def wait(self, kind: Kind) -> Packet:
        for packet in self.unasked:
            if packet.kind == kind:
                self.unasked.remove(packet)
                return packet
        while (packet := self.receive()).kind != kind:
            if packet.kind == Kind.PUBREL and self.completes_unasked:
                self.answer(Kind.PUBCOMP, packet.id)
            else:
                self.unasked.append(packet)
        return packet

    def answer(self, kind: Kind, packet_id: int, code: int = 0) -> None:
        self.write(packets.acknowledgement(kind, packet_id, code))

    # ---- the connection ----

    def greet(self, client_id: str | bytes, **options: Any) -> Self:
        """Sends CONNECT, and keeps the answer in `connack`, whatever it says."""
        self.write(packets.connect(client_id, self.version, **options))
        self.connack = self.receive()
        assert self.connack.kind == Kind.CONNACK, f"the first packet is {self.connack}"
        return self

    def ping(self) -> None:
        self.write(packets.framed(Kind.PINGREQ))
        self.wait(Kind.PINGRESP)

    def end(self) -> int | None:
        """Waits until the broker closes the socket, and returns the code of its DISCONNECT."""
        try:
            while True:
                self.unasked.append(self.receive())
        except Closed as closed:
            with contextlib.suppress(ConnectionError):
                assert self.input.read(1) == b"", "bytes follow DISCONNECT"
            self.drop()
            return closed.code

    def disconnect(self, code: int = 0, **properties: Any) -> int | None:
        """Returns like end()."""
        body = bytes([code]) + packets.properties_of(V5, properties) if self.version == V5 else b""
        self.write(packets.framed(Kind.DISCONNECT, body))
        return self.end()

    # ---- subscriptions ----

    def ask(self, filters: dict[str, int], **properties: Any) -> list[int]:
        """Sends SUBSCRIBE, and returns the codes."""
        self.write(packets.subscribe(self.version, filters, next(self.ids), **properties))
        return list(self.wait(Kind.SUBACK).payload)

    def subscribe(self, topic_filter: str, options: int = 1, **properties: Any) -> Self:
        codes = self.ask({topic_filter: options}, **properties)
        assert codes == [options & 3], f"SUBACK for {topic_filter} has {codes}"
        return self

    def unsubscribe(self, *filters: str) -> list[int]:
        head = next(self.ids).to_bytes(2) + packets.properties_of(self.version, {})
        self.write(packets.framed(Kind.UNSUBSCRIBE, head + b"".join(map(packets.sized, filters))))
        return list(self.wait(Kind.UNSUBACK).payload)

    # ---- messages ----

    def send(self, topic: str | bytes, payload: str | bytes = "x", qos: int = 1, **options: Any) -> int:
        """Sends PUBLISH, and returns its packet id."""
        options.setdefault("packet_id", next(self.ids))
        self.write(packets.publish(self.version, topic, payload, qos, **options))
        return options["packet_id"]

    def publish(self, topic: str, payload: str | bytes = "x", qos: int = 1, **options: Any) -> int:
        """Completes the exchange, and returns the code of PUBACK or PUBREC."""
        packet_id = self.send(topic, payload, qos, **options)
        if qos == 0:
            return 0
        answer = self.wait(Kind.PUBACK if qos == 1 else Kind.PUBREC)
        assert answer.id == packet_id, f"{answer} does not answer the packet {packet_id}"
        if qos == 2 and answer.code < 0x80:
            self.release(packet_id)
        return answer.code

    def release(self, packet_id: int) -> int:
        """Sends PUBREL, and returns the code of PUBCOMP."""
        self.answer(Kind.PUBREL, packet_id)
        answer = self.wait(Kind.PUBCOMP)
        assert answer.id == packet_id, f"{answer} does not answer the packet {packet_id}"
        return answer.code

    def peek(self) -> Packet:
        """Returns the next message without acknowledging it."""
        return self.wait(Kind.PUBLISH)

    def acknowledge(self, message: Packet) -> Packet:
        if message.qos:
            self.answer(Kind.PUBACK if message.qos == 1 else Kind.PUBREC, message.id)
        if message.qos == 2:
            assert self.wait(Kind.PUBREL).id == message.id, "PUBREL is for another message"
            self.answer(Kind.PUBCOMP, message.id)
        return message

    def take(self) -> Packet:
        return self.acknowledge(self.peek())

    def texts(self, count: int) -> list[str]:
        return [self.take().payload.decode() for _ in range(count)]

    def rest(self) -> list[Packet]:
        """Returns all that was routed to this client so far. A message of its own marks the end of each queue."""
        fences = {f"$fence/{next(_fences)}": qos for qos in (0, 1)}
        self.ask(fences)
        for fence in fences:
            self.publish(fence)
        messages, missing = [], set(fences)
        while missing:
            message = self.take()
            missing.discard(message.topic)
            if not message.topic.startswith("$fence/"):
                messages.append(message)
        self.unsubscribe(*fences)
        return messages

    def rest_texts(self) -> list[str]:
        return [message.payload.decode() for message in self.rest()]
