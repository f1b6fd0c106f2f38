"""The seeds of the fuzzer stream_run: the entries of a run, in each compression."""
import gzip
import struct
from collections.abc import Iterator

DATA = b"\0\x53\x75\xa0\x04data"
PROPERTIES = b"\0\x53\x73\xc0\x08\x02\xa1\x02id\xa1\x01u"
ANNOTATIONS = b"\0\x53\x72\xc1\x1c\x04\xa1\x0ax-exchange\xa1\x01x\xa3\x04x-cc\xc0\x04\x01\xa1\x01k"


def sized(message: bytes) -> bytes:
    return struct.pack(">I", len(message)) + message


CONTENTS = sized(DATA) * 3


def batch(compression: int, data: bytes) -> bytes:
    return struct.pack(">BHI", 0x80 | compression << 4, 3, len(CONTENTS)) + sized(data)


def runs() -> Iterator[tuple[str, bytes]]:
    one = sized(DATA)
    # Both blocks have the first message as literals, and then a copy of it.
    snappy = bytes([len(CONTENTS), len(one) - 1 << 2]) + one + bytes([2 * len(one) - 1 << 2 | 2, len(one), 0])
    lz4 = bytes([len(one) << 4 | len(one) - 4]) + one + bytes([len(one), 0, len(one) << 4]) + one
    yield "messages", sized(PROPERTIES + ANNOTATIONS + DATA) + sized(b"no AMQP") + sized(b"\0\x53\x77\xa1\x01v")
    yield "plain", batch(0, CONTENTS) + sized(PROPERTIES)
    yield "gzip", batch(1, gzip.compress(CONTENTS, mtime=0))
    yield "snappy-block", batch(2, snappy)
    yield "snappy-frames", batch(2, b"\xff\x06\0\0sNaPpY" + bytes([0, len(snappy) + 4, 0, 0]) + bytes(4) + snappy)
    yield "snappy-stream", batch(2, b"\x82SNAPPY\0" + struct.pack(">II", 1, 1) + sized(snappy))
    yield "lz4-block", batch(3, lz4)
    yield "lz4-frame", batch(3, b"\x04\x22\x4d\x18\x60\x40\x82" + struct.pack("<I", len(lz4)) + lz4 + bytes(4))
    raw_block = struct.pack("<I", len(CONTENTS) << 3 | 1)[:3] + CONTENTS
    yield "zstd", batch(4, b"\x28\xb5\x2f\xfd\x20" + bytes([len(CONTENTS)]) + raw_block)
