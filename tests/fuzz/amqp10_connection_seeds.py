"""The seeds of the fuzzer amqp10_connection, which make_seeds.py writes. See harness/amqp10_dialect.cc."""
import struct

OPEN, BEGIN, ATTACH, FLOW, TRANSFER, DISPOSITION, DETACH, END, CLOSE = range(0x10, 0x19)
ACCEPTED, REJECTED, RELEASED, MODIFIED, SOURCE, TARGET = range(0x24, 0x2A)
HEADER, ANNOTATIONS, PROPERTIES, APPLICATION, DATA, VALUE = 0x70, 0x72, 0x73, 0x74, 0x75, 0x77
PAUSE = b"\0\0\0\x08\2\0\0\0"
OPENED = b"\1\0"


def sized(code, data):
    return bytes([code, len(data)]) + data


def symbol(text):
    return sized(0xA3, text.encode())


def compound(code, items):
    data = b"".join(map(encode, items))
    return struct.pack(">BII", code, len(data) + 4, len(items)) + data


def encode(value):
    """Bytes are encoded already, and a number becomes a uint."""
    if value is None or isinstance(value, bool):
        return {None: b"\x40", True: b"\x41", False: b"\x42"}[value]
    if isinstance(value, int):
        return struct.pack(">BI", 0x70, value)
    if isinstance(value, str):
        return sized(0xA1, value.encode())
    if isinstance(value, list):
        return compound(0xD0, value)
    if isinstance(value, dict):
        return compound(0xD1, [item for entry in value.items() for item in entry])
    return value


def described(code, value):
    return bytes([0, 0x53, code]) + encode(value)


def frame(code, *fields, payload=b"", channel=0):
    body = described(code, list(fields)) + payload
    return struct.pack(">IBBH", 8 + len(body), 2, code >= 0x40, channel) + body


def attach(handle, source=None, target=None, settled=False, name=None, properties=None):
    """The client is the sender on an even handle."""
    return frame(ATTACH, name or f"link{handle}", handle, handle % 2 == 1, bytes([0x50, 1 if settled else 2]), None,
                 described(SOURCE, source or []), described(TARGET, target or []), None, None, 0, None, None, None,
                 properties)


def flow(handle, credit, drain=False, window=100):
    return frame(FLOW, None, window, 0, 100, handle, None, credit, None, drain, not drain)


def transfer(handle, number, payload, settled=False, more=False):
    return frame(TRANSFER, handle, number, sized(0xA0, b"t"), 0, settled, more, payload=payload)


def message(size=1, to=None):
    return (described(HEADER, [True, b"\x50\4", 60000]) + described(ANNOTATIONS, {symbol("x-opt-a"): [1]}) +
            described(PROPERTIES, ["id", None, to, "a.b"]) + described(APPLICATION, {"n": 1}) +
            described(DATA, struct.pack(">BI", 0xB0, size) + b"m" * size))


def settle(first, outcome, *fields, last=None):
    return frame(DISPOSITION, True, first, last, True, described(outcome, list(fields)))


def management(*requests):
    """Takes the handles 0 and 1, and a delivery id for each request."""
    pair = {"source": ["/management"], "target": ["/management"], "settled": True, "name": "pair",
            "properties": {symbol("paired"): True}}
    return attach(0, **pair) + attach(1, **pair) + flow(1, 10) + b"".join(
        transfer(0, n, described(PROPERTIES, ["id", None, path, method, "$me"]) + described(VALUE, body), settled=True)
        for n, (method, path, body) in enumerate(requests))


def logins():
    def login(mechanism, response, *more):
        return b"\0\7AMQP\3\1\0\0" + frame(0x41, symbol(mechanism), sized(0xA0, response)) + b"".join(more)

    opening = b"AMQP\0\1\0\0" + frame(OPEN, "c", "vhost:/", 512, b"\x60\0\3", 1000,
                                      None, None, None, None, {symbol("a"): 1})
    yield "plain", login("PLAIN", b"\0guest\0guest", opening, frame(BEGIN, None, 0xFFFFFFFF, 1, 1, channel=3),
                         frame(END, channel=3), frame(CLOSE))
    yield "anonymous", login("ANONYMOUS", b"", opening, PAUSE)
    yield "challenge", login("RABBIT-CR-DEMO", b"guest", frame(0x43, sized(0xA0, b"My password is guest")), opening)


def conversations():
    yield from logins()
    filled = attach(0, target=["/queue/q"]) + b"".join(transfer(0, n, message(300 * n)) for n in range(4))
    yield "outcomes", (OPENED + filled + attach(1, ["/queues/q"]) + flow(1, 9) + PAUSE + settle(0, ACCEPTED) +
                       settle(1, REJECTED) + settle(2, MODIFIED, True, False, {symbol("x-opt-b"): 2}) +
                       settle(3, RELEASED, last=9) + flow(1, 20, drain=True) + PAUSE + frame(DETACH, 1, True) +
                       frame(END))
    yield "window", (OPENED + filled + attach(1, ["q"], settled=True) + flow(1, 9, window=2) + PAUSE +
                     flow(1, 1, window=4) + flow(1, 3, drain=True) + PAUSE + frame(CLOSE))
    yield "browser", (OPENED + filled + attach(1, ["q", *[None] * 5, symbol("copy")], settled=True) +
                      flow(1, 9, drain=True) + PAUSE)
    whole = message(to="/exchanges/amq.topic/a.b")
    yield "parts", (OPENED + attach(1, ["/topic/a.*"]) + flow(1, 2) + attach(0) + transfer(0, 0, whole[:9], more=True) +
                    frame(TRANSFER, 0, payload=whole[9:]) + transfer(0, 1, whole, more=True) +
                    frame(TRANSFER, 0, *[None] * 8, True) + PAUSE)
    dynamic = [None, None, symbol("link-detach"), None, True]
    yield "dynamic", (OPENED + attach(1, [*dynamic, *[None] * 5, symbol("temporary-queue")]) +
                      attach(3, [*dynamic, *[None] * 5, symbol("rabbitmq:volatile-queue")], settled=True) + flow(3, 1) +
                      attach(0, target=[*dynamic, None, symbol("temporary-queue")]) + transfer(0, 0, message()) +
                      PAUSE + frame(DETACH, 0, True) + frame(DETACH, 1))
    binding = {"source": "e", "destination_queue": "q", "binding_key": "k", "arguments": {}}
    yield "management", (OPENED + management(
        ("PUT", "/queues/q", {"durable": True, "arguments": {"x-max-length": 5}}),
        ("PUT", "/exchanges/e", {"type": "topic"}),
        ("POST", "/bindings", binding), ("GET", "/bindings?src=e&dstq=q&key=k", None),
        ("DELETE", "/queues/q/messages", None)) + attach(3, ["/queues/q"]) + PAUSE)
    filters = {symbol("sql-filter"): b"\0" + symbol("amqp:sql-filter") + encode("n = 1 AND p.subject LIKE 'a%'"),
               symbol("start"): b"\0" + symbol("rabbitmq:stream-offset-spec") + encode("first")}
    yield "stream", (OPENED +
                     management(("PUT", "/queues/s", {"durable": True, "arguments": {"x-queue-type": "stream"}})) +
                     attach(2, target=["/queues/s"]) + transfer(2, 1, message()) +
                     attach(3, ["/queues/s", *[None] * 6, filters]) + flow(3, 5, drain=True) + PAUSE)
    yield "quorum", (OPENED +
                     management(("PUT", "/queues/q", {"durable": True, "arguments": {"x-queue-type": "quorum"}})) +
                     attach(2, target=["/queues/q"]) + transfer(2, 1, message()) + transfer(2, 2, message()) +
                     attach(3, ["/queues/q"]) + flow(3, 5) + PAUSE + settle(1, ACCEPTED) + settle(2, MODIFIED, True))
    yield "far", OPENED + attach(0, target=["/queues/far"]) + transfer(0, 0, message()) + PAUSE
