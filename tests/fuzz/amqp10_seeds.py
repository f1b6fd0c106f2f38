"""The seeds of the fuzzers amqp10 and amqp10_message, which make_seeds.py writes."""
import struct

from amqp10_connection_seeds import (
    ANNOTATIONS,
    APPLICATION,
    DATA,
    DISPOSITION,
    HEADER,
    MODIFIED,
    OPEN,
    PROPERTIES,
    TRANSFER,
    VALUE,
    attach,
    described,
    encode,
    frame,
    sized,
    symbol,
)

FOOTER = 0x78
UUID, TIME, CHAR = b"\x98" + bytes(range(16)), b"\x83" + bytes(7) + b"\5", b"\x73\0\0\0\xe9"
SYMBOLS = sized(0xE0, b"\2\xa3\1a\1b")
VALUES = [None, True, b"\x55\xff", b"\x72\x3f\xc0\0\0", UUID, TIME, CHAR, SYMBOLS, sized(0xE0, b"\3\x40"),
          {"k": [1]}, b"\0" + symbol("own") + b"\x45"]
BYTES = described(DATA, sized(0xA0, b"ab"))


def codec():
    yield "open", frame(OPEN, "id", "host", 512, None, 1000, None, None, SYMBOLS, symbol("c"), {symbol("k"): 1})
    yield "transfer", attach(0) + frame(TRANSFER, 0, 1, sized(0xA0, b"t"), 0, False, payload=BYTES)
    yield "disposition", described(DISPOSITION, [True, 0, 1, True, described(MODIFIED, [True, False, {}])])
    yield "values", encode(VALUES)
    yield "message", described(HEADER, [True]) + described(PROPERTIES, [UUID]) + BYTES + described(FOOTER, {})
    yield "address", b"/exchanges/a%2Fb/k%20"
    yield "old-address", b"/amq/queue/a%2Fb"


def messages():
    death = encode({symbol("queue"): "q", symbol("count"): 2, symbol("first-time"): TIME})[1:]
    notes = {symbol("x-cc"): ["a"], symbol("x-exchange"): "e", symbol("x-opt-deaths"): sized(0xE0, b"\1\xd1" + death)}
    fields = [UUID, sized(0xA0, b"u"), "to", "s", "/queues/a%20b", sized(0xA0, b"c"), symbol("t"), None, None, TIME]
    yield "annotated", described(HEADER, [True, b"\x50\3", 5]) + described(ANNOTATIONS, notes) + BYTES
    yield "properties", described(PROPERTIES, fields) + BYTES + BYTES + described(FOOTER, {})
    yield "application", described(APPLICATION, dict(zip("zyxwvutsrqp", VALUES, strict=True))) + described(VALUE, "a")
    yield "outcome", encode({symbol("x-a"): [1, UUID], symbol("x-death"): None})
    table = b"\2CCA\0\0\0\6S\0\0\0\1a\1dD\1\0\0\0\5\7x-deathA\0\0\0\x0dF\0\0\0\x08\5countb\1"
    yield "of-0-9-1", b"\x23\x20" + struct.pack(">I", len(table)) + table + b"\1r\x0260\x08amqp-1.0"
    of_mqtt = b"\1\1\3\0\1t\x08\0\3a/b\x09\0\1c\x26\0\1k\0\1v\x26\0\3x-k\0\1v"
    yield "of-mqtt", bytes([len(of_mqtt)]) + of_mqtt
