"""The seeds of the fuzzer stream_connection, which make_seeds.py writes. See harness/stream_dialect.cc."""
import gzip
import struct

(DECLARE_PUBLISHER, PUBLISH, _, _, QUERY_ID, DELETE_PUBLISHER, SUBSCRIBE, _, CREDIT, STORE_OFFSET, QUERY_OFFSET,
 UNSUBSCRIBE, CREATE, DELETE, METADATA, _, PEER_PROPERTIES, SASL_HANDSHAKE, SASL_AUTHENTICATE, TUNE, OPEN, CLOSE,
 HEARTBEAT, ROUTE, PARTITIONS, CONSUMER_UPDATE, VERSIONS, STATISTICS, CREATE_SUPER, DELETE_SUPER,
 RESOLVE) = range(1, 32)
ANSWER = 0x8000
OPENED = b"\1\0"
FIRST, LAST, NEXT = b"\0\1", b"\0\2", b"\0\3"


def encode(value):
    """Bytes are encoded already, and a number takes one byte."""
    if isinstance(value, int):
        return bytes([value])
    if isinstance(value, str):
        return struct.pack(">H", len(value)) + value.encode()
    if isinstance(value, tuple):
        return b"".join(map(encode, value))
    if isinstance(value, (list, dict)):
        return struct.pack(">I", len(value)) + encode(tuple(value.items() if isinstance(value, dict) else value))
    return value


def u64(number):
    return struct.pack(">Q", number)


def blob(data):
    return struct.pack(">I", len(data)) + data


def frame(key, *fields, version=1):
    return blob(struct.pack(">HH", key, version) + encode(fields))


def request(key, *fields):
    return frame(key, b"\0\0\0\7", *fields)


def message(body=b"hello"):
    return blob(b"\0\x53\x75\xa0" + bytes([len(body)]) + body)


def batch(count, compression=0):
    plain = message() * count
    packed = gzip.compress(plain, mtime=0) if compression == 1 else plain
    return struct.pack(">BHI", 0x80 | compression << 4, count, len(plain)) + blob(packed)


def publish(first_id, *entries, version=1):
    return frame(PUBLISH, 0, [(u64(first_id + n), entry) for n, entry in enumerate(entries)], version=version)


def subscribe(number, start=FIRST, properties=None, stream="s"):
    return request(SUBSCRIBE, number, stream, start, b"\0\1", properties or {})


def answer_update(correlation, start):
    return frame(CONSUMER_UPDATE | ANSWER, struct.pack(">IH", correlation, 1), start)


def login(password):
    return request(SASL_AUTHENTICATE, "PLAIN", blob(b"\0guest\0" + password))


def conversations():
    pause = frame(HEARTBEAT)
    greeting = request(PEER_PROPERTIES, {"connection_name": "fuzz"}) + request(SASL_HANDSHAKE)
    tune = frame(TUNE | ANSWER, struct.pack(">II", 4096, 60))
    yield "handshake", (b"\0\3" + greeting + login(b"guest") + pause + tune +
                        request(OPEN, "/") + request(VERSIONS, [struct.pack(">HHH", 8, 1, 2)]) + login(b"guest") +
                        request(CLOSE, b"\0\1", "bye"))
    yield "refused", b"\0\0" + greeting + login(b"wrong") + pause + request(OPEN, "/")
    created = OPENED + request(CREATE, "s", {"max-length-bytes": "100000", "max-age": "1h"})
    named = created + request(DECLARE_PUBLISHER, 0, "writer", "s")
    filled = named + publish(1, message(), batch(3), batch(2, 1), blob(b"no AMQP")) + pause
    yield "duplicates", (filled + publish(3, message(), message(), message()) + request(QUERY_ID, "writer", "s") +
                         request(DELETE_PUBLISHER, 0) + publish(9, message()) + pause)
    yield "starts", (filled + subscribe(0) + subscribe(1, LAST) + subscribe(2, NEXT) + subscribe(3, b"\0\4" + u64(2)) +
                     subscribe(4, b"\0\5" + u64(1)) + publish(5, message()) + pause + frame(CREDIT, 0, b"\0\5") +
                     request(UNSUBSCRIBE, 1) + frame(CREDIT, 1, b"\0\1") + request(RESOLVE, "s", LAST, {}) + pause)
    yield "filters", (named + publish(1, ("red", message()), (b"\xff\xff", message()), ("", message()), version=2) +
                      subscribe(0, properties={"filter.0": "red", "match-unfiltered": "true"}) + pause)
    yield "offsets", (filled + request(QUERY_OFFSET, "reader", "s") + frame(STORE_OFFSET, "reader", "s", u64(3)) +
                      request(QUERY_OFFSET, "reader", "s") + request(STATISTICS, "s") + pause)
    yield "deletion", (filled + subscribe(0) + request(METADATA, ["s", "missing"]) + request(DELETE, "s") + pause +
                       publish(5, message()) + frame(CREDIT, 0, b"\0\1"))
    group = {"single-active-consumer": "true", "name": "group"}
    yield "group", (filled + subscribe(0, properties=group) + subscribe(1, properties=group) + pause +
                    answer_update(1, FIRST) + pause + request(UNSUBSCRIBE, 0) + pause + answer_update(2, NEXT) + pause)
    shared = group | {"super-stream": "all"}
    yield "super-stream", (OPENED + request(CREATE_SUPER, "all", ["r", "s"], ["0", "1"], {}) +
                           request(PARTITIONS, "all") + request(ROUTE, "1", "all") + subscribe(0, properties=shared) +
                           pause + answer_update(1, FIRST) + subscribe(1, properties=shared) + pause +
                           answer_update(2, b"\0\0") + pause + request(DELETE_SUPER, "all") + pause)
    yield "bad-batches", named + publish(1, batch(0), batch(2, 2), batch(2, 7), batch(2)[:-1]) + subscribe(0) + pause
    yield "unknown-frame", created + frame(99) + pause + frame(CLOSE | ANSWER, b"\0\0\0\1\0\1")
    yield "oversized-frame", named + struct.pack(">IHH", 1 << 30, PUBLISH, 1)
