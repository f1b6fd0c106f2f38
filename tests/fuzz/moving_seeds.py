"""The seeds of the fuzzer moving, which make_seeds.py writes."""
import struct

MESSAGE = b"\0\x53\x75\xa0\1m"


def sized(content):
    return struct.pack("!I", len(content)) + content


def chunk(kind, entry, trailer=b""):
    return struct.pack("!BBHIQQQIIII", 0x50, kind, 1, 1, 9, 1, 5, 0, len(entry) + 4, len(trailer), 0) + sized(
        entry) + trailer


def inputs():
    yield "messages", chunk(0, MESSAGE, b"\0\1p" + bytes(8))
    yield "new-tracking", chunk(1, b"\1\1c" + bytes(8))
    yield "all-tracking", chunk(2, b"\0\1p" + bytes(16))
    yield "payload", MESSAGE
    yield "headers", b"\x20\0" + sized(b"\x15x-amqp-1.0-propertiesS" + sized(b"\0\x53\x73\x45"))
    answers = [sized(struct.pack("!HHIHI", 0x8000 + key, 1, 0, 1, 0)) for key in (17, 18, 19, 21, 7)]
    answers.insert(3, sized(struct.pack("!HHII", 20, 1, 0, 0)))
    yield "session", b"".join(answers) + sized(b"\0\x08\0\1\0" + chunk(0, MESSAGE))
