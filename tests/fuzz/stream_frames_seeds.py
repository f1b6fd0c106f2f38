"""The seeds of the fuzzer stream_frames, which make_seeds.py writes. See stream_frames_entry.h."""
import struct
import zlib

from stream_connection_seeds import (
    ANSWER,
    CREATE_SUPER,
    METADATA,
    NEXT,
    answer_update,
    batch,
    frame,
    login,
    message,
    publish,
    request,
    subscribe,
    u64,
)

DELIVER = 8


def frames():
    yield "login", login(b"guest")
    yield "publish", publish(1, message(), batch(2), batch(2, 1))
    yield "filter-values", publish(1, ("red", message()), (b"\xff\xff", message()), version=2)
    yield "subscribe", subscribe(0, b"\0\4" + u64(2), {"name": "n"}) + answer_update(1, NEXT + u64(0))
    yield "super-stream", request(CREATE_SUPER, "all", ["r", "s"], ["0", "1"], {"max-age": "1h"})
    yield "metadata", request(METADATA | ANSWER, [(b"\0\0", "host", struct.pack(">I", 5552))],
                              [("s", b"\0\1\0\0", [b"\0\0"])])
    entries = message() * 2
    header = struct.pack(">BBHIQQQIIQ", 0x50, 0, 2, 2, 1, 1, 7, zlib.crc32(entries), len(entries), 0)
    yield "deliver", frame(DELIVER, 0, u64(7), header, entries, version=2)
