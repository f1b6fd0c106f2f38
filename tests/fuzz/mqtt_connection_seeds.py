"""The seeds of the fuzzer mqtt_connection, which make_seeds.py writes. See harness/mqtt_dialect.cc."""
import struct
from collections.abc import Iterator

Seeds = Iterator[tuple[str, bytes]]

PUBACK, PUBREC, PUBREL, PUBCOMP = 0x40, 0x50, 0x62, 0x70
PAUSE = b"\xc0\0"
NO_LOGIN = b"\0\0"
NO_LOCAL, RETAIN_AS_PUBLISHED, RETAINED_IF_NEW = 4, 8, 16


def text(value: bytes) -> bytes:
    return struct.pack(">H", len(value)) + value


def sized(data: bytes) -> bytes:
    """REQUIRES: the data has less than 16,384 bytes."""
    size = len(data)
    return bytes([size] if size < 128 else [size & 127 | 128, size >> 7]) + data


def packet(first: int, *parts: bytes) -> bytes:
    return bytes([first]) + sized(b"".join(parts))


def answer(kind: int, number: int, reason: bytes = b"") -> bytes:
    return packet(kind, struct.pack(">H", number), reason)


USER_PROPERTY = b"\x26" + text(b"key") + text(b"value")
OF_MESSAGE = (b"\x01\x01\x02\0\0\0\x3c\x03" + text(b"text/plain") + b"\x08" + text(b"back") + b"\x09" + text(b"\0\xff")
              + USER_PROPERTY)
LASTING = b"\x11\0\0\0\x3c"  # The session expires after a minute.


class Client:
    """Encodes the packets of one version. Only version 5 has properties."""

    def __init__(self, version: int) -> None:
        self.version = version

    def properties(self, data: bytes) -> bytes:
        return sized(data) if self.version == 5 else b""

    def login(self, clean: bool = False) -> bytes:
        """The head of an input with which the harness logs the client "c" in."""
        return bytes([1 | (self.version != 5) << 2 | clean << 3, 0])

    def connect(self, client_id: bytes = b"c", flags: int = 0, properties: bytes = LASTING, will: bytes = b"",
                password: bytes = b"guest") -> bytes:
        name = b"MQIsdp" if self.version == 3 else b"MQTT"
        return packet(0x10, text(name), bytes([self.version, 0xC0 | flags | (4 if will else 0), 0, 60]),
                      self.properties(properties), text(client_id), will, text(b"guest"), text(password))

    def will(self, topic: bytes, properties: bytes = OF_MESSAGE) -> bytes:
        return self.properties(properties) + text(topic) + text(b"gone")

    def publish(self, topic: bytes, qos: int = 0, number: int = 1, payload: bytes = b"hello", flags: int = 0,
                properties: bytes = b"") -> bytes:
        return packet(0x30 | qos << 1 | flags, text(topic), struct.pack(">H", number) if qos else b"",
                      self.properties(properties), payload)

    def subscribe(self, *filters: tuple[bytes, int], properties: bytes = b"") -> bytes:
        mask = 255 if self.version == 5 else 3
        return packet(0x82, b"\0\x09", self.properties(properties),
                      *(text(name) + bytes([options & mask]) for name, options in filters))

    def unsubscribe(self, *filters: bytes) -> bytes:
        return packet(0xA2, b"\0\x0a", self.properties(b""), *map(text, filters))


def messages(c: Client) -> Seeds:
    yield "qos0", (c.login(clean=True) + c.subscribe((b"a/+", 0), (b"#", 0)) + c.publish(b"a/b", properties=OF_MESSAGE)
                   + c.publish(b"long", payload=b"x" * 200) + PAUSE
                   + c.unsubscribe(b"#", b"none") + packet(0xE0))
    yield "qos1", (c.login(clean=True) + c.subscribe((b"a/#", 1), properties=b"\x0b\x05") + c.publish(b"a/b", 1)
                   + c.publish(b"a.b/c", 1, 2) + c.publish(b"a", 1, 3) + PAUSE + answer(PUBACK, 1) + answer(PUBACK, 2))
    yield "qos2", (c.login(clean=True) + c.subscribe((b"t", 2)) + c.publish(b"t", 2) + c.publish(b"t", 2, flags=8)
                   + answer(PUBREL, 1) + PAUSE + answer(PUBREC, 1) + PAUSE + answer(PUBCOMP, 1) + answer(PUBREL, 7))
    yield "retained", (c.login(clean=True) + c.publish(b"r/1", 1, flags=1, properties=OF_MESSAGE)
                       + c.publish(b"r/2", flags=1) + c.subscribe((b"r/+", 1 | RETAIN_AS_PUBLISHED)) + PAUSE
                       + answer(PUBACK, 1) + c.publish(b"r/1", payload=b"", flags=1)
                       + c.subscribe((b"r/#", RETAINED_IF_NEW | NO_LOCAL)))
    yield "shared", (c.login(clean=True) + c.subscribe((b"$share/g/t/+", 1)) + c.publish(b"t/1", 1) + PAUSE
                     + answer(PUBACK, 1) + c.unsubscribe(b"$share/g/t/+"))


def sessions(c: Client) -> Seeds:
    yield "resumed", (c.login() + c.subscribe((b"t", 1)) + c.publish(b"t", 1) + c.publish(b"t", 2, 2) + packet(0xE0)
                      + c.connect() + PAUSE + answer(PUBACK, 1) + answer(PUBREL, 2))
    yield "taken-over", c.login() + c.subscribe((b"t", 1)) + c.connect(flags=2) + c.publish(b"t", 1)
    yield "will", (c.login(clean=True) + c.subscribe((b"w", 1)) + c.connect(b"d", 0x2A, will=c.will(b"w"))
                   + packet(0xF0) + PAUSE)


def version_5(c: Client) -> Seeds:
    limits = b"\x21\0\x01\x22\0\x02\x27\0\0\0\x80\x17\x01\x19\x01" + USER_PROPERTY
    alias = b"\x23\0\x01"
    yield "limits", (NO_LOGIN + c.connect(b"", 2, limits) + c.subscribe((b"#", 1))
                     + c.publish(b"t", 1, properties=alias) + c.publish(b"", 1, 2, properties=alias)
                     + c.publish(b"t", 1, 3, b"x" * 130) + PAUSE + answer(PUBACK, 1, b"\x80") + PAUSE)
    yield "delayed-will", (NO_LOGIN + c.connect(flags=8, will=c.will(b"w", b"\x18\0\0\0\x05"))
                           + packet(0xE0, b"\x04", sized(b"\x11\0\0\0\x09")) + c.connect() + PAUSE)
    yield "far", c.login(clean=True) + c.publish(b"far/away", 1, properties=OF_MESSAGE) + PAUSE
    yield "authentication-method", NO_LOGIN + c.connect(properties=b"\x15" + text(b"m"))


def conversations() -> Seeds:
    for version in (4, 5):
        for name, script in (*messages(Client(version)), *sessions(Client(version))):
            yield f"{name}-{version}", script
    yield from version_5(Client(5))
    old = Client(3)
    yield "version-3", b"\2\7" + old.connect(flags=2) + old.subscribe((b"t", 1)) + old.publish(b"t", 1) + PAUSE
    yield "wrong-password", NO_LOGIN + Client(4).connect(password=b"wrong")
