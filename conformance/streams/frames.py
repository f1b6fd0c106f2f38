"""The fields and frames of the stream protocol. Nothing here validates what it encodes."""

import dataclasses
import enum
import gzip
import struct
import zlib
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

Key = enum.IntEnum("Key", """DECLARE_PUBLISHER PUBLISH CONFIRM PUBLISH_ERROR QUERY_SEQUENCE DELETE_PUBLISHER SUBSCRIBE
    DELIVER CREDIT STORE_OFFSET QUERY_OFFSET UNSUBSCRIBE CREATE DELETE METADATA METADATA_UPDATE PEER_PROPERTIES
    SASL_HANDSHAKE SASL_AUTHENTICATE TUNE OPEN CLOSE HEARTBEAT ROUTE PARTITIONS CONSUMER_UPDATE COMMAND_VERSIONS STATS
    CREATE_SUPER_STREAM DELETE_SUPER_STREAM RESOLVE_OFFSET""")
Code = enum.IntEnum("Code", """OK NO_STREAM SUBSCRIPTION_EXISTS NO_SUBSCRIPTION STREAM_EXISTS UNAVAILABLE
    UNKNOWN_MECHANISM LOGIN_FAILED SASL_ERROR SASL_CHALLENGE NOT_LOOPBACK VHOST_REFUSED UNKNOWN_FRAME FRAME_TOO_LARGE
    INTERNAL_ERROR ACCESS_REFUSED PRECONDITION_FAILED NO_PUBLISHER NO_OFFSET MECHANISM_CHANGED USER_CHANGED""")
ANSWER = 0x8000  # This bit marks the key of an answer.
CHUNK_HEADER = "BBHIqQQIIII"


def numbers(form: str, *values: int) -> bytes:
    return struct.pack(f"!{form}", *values)


def string(value: str | None) -> bytes:
    return numbers("h", -1) if value is None else numbers("H", len(value.encode())) + value.encode()


def blob(value: bytes) -> bytes:
    return numbers("I", len(value)) + value


def listed(items: Sequence[bytes]) -> bytes:
    return numbers("I", len(items)) + b"".join(items)


def strings(values: Iterable[str]) -> bytes:
    return listed([string(value) for value in values])


def table(values: Mapping[str, object]) -> bytes:
    """An underscore in a key stands for a hyphen."""
    return listed([string(key.replace("_", "-")) + string(str(value)) for key, value in values.items()])


def frame(key: int, *fields: bytes, version: int = 1) -> bytes:
    return blob(numbers("HH", key, version) + b"".join(fields))


UNCHANGED, FIRST, LAST, NEXT = (numbers("H", kind) for kind in range(4))


def from_offset(offset: int) -> bytes:
    return numbers("HQ", 4, offset)


def from_time(milliseconds: int) -> bytes:
    return numbers("Hq", 5, milliseconds)


def amqp_data(body: bytes) -> bytes:
    """Returns an AMQP 1.0 message that has only this body."""
    return bytes.fromhex("005375b0") + blob(body)


def sub_batch(count: int, unpacked_size: int, content: bytes, compression: int) -> bytes:
    return numbers("BHI", 0x80 + 16 * compression, count, unpacked_size) + blob(content)


def gzip_batch(messages: Sequence[bytes]) -> bytes:
    unpacked = b"".join(blob(message) for message in messages)
    return sub_batch(len(messages), len(unpacked), gzip.compress(unpacked), 1)


class Fields:
    """Takes the fields of a frame in their order."""

    def __init__(self, content: bytes) -> None:
        self.content, self.place = content, 0

    def raw(self, size: int) -> bytes:
        self.place += size
        assert self.place <= len(self.content), f"the frame {self.content[:40]!r} ends too early"
        return self.content[self.place - size:self.place]

    def numbers(self, form: str) -> tuple[int, ...]:
        return struct.unpack(f"!{form}", self.raw(struct.calcsize(f"!{form}")))

    def number(self, form: str) -> int:
        return self.numbers(form)[0]

    def code(self) -> Code:
        return Code(self.number("H"))

    def string(self) -> str:
        return self.raw(self.number("H")).decode()

    def listed(self, item: Callable[[], Any]) -> list[Any]:
        return [item() for _ in range(self.number("I"))]

    def table(self) -> dict[str, str]:
        return dict(self.listed(lambda: (self.string(), self.string())))


@dataclasses.dataclass
class Chunk:
    subscription: int
    offset: int
    time: int
    messages: list[bytes]

    @classmethod
    def of(cls, deliver: Fields) -> Chunk:
        """Reads version 1 of Deliver, and verifies the chunk's checksum and counts."""
        subscription = deliver.number("B")
        _, _, entries, records, time, _, offset, checksum, size, _, _ = deliver.numbers(CHUNK_HEADER)
        content = Fields(deliver.raw(size))
        assert zlib.crc32(content.content) == checksum, f"the chunk at {offset} has a wrong checksum"
        messages = [message for _ in range(entries) for message in _messages_of_entry(content)]
        assert len(messages) == records, f"the chunk at {offset} has {len(messages)} of {records} messages"
        return cls(subscription, offset, time, messages)


def _messages_of_entry(entries: Fields) -> list[bytes]:
    if entries.content[entries.place] < 0x80:
        return [entries.raw(entries.number("I"))]
    kind, count, _, size = entries.numbers("BHII")
    content = entries.raw(size)
    batch = Fields(content if kind == 0x80 else gzip.decompress(content))
    return [batch.raw(batch.number("I")) for _ in range(count)]
