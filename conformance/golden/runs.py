"""Runs, stored offsets and publishing ids of the stream protocol."""

from conformance.checks import expect
from conformance.streams.client import publish_frame
from conformance.streams.frames import FIRST, LAST, Code, amqp_data, blob, from_offset, gzip_batch, string
from conformance.waiting import until

from .stage import PARTS, GoldenBroker, Writing

STREAM = "runs"
PER_PART = 12  # messages
FIRST_IDS = {"paged": 1, "logged": 2**40}  # A part uses six ids for its ten messages from a named publisher.
OFFSETS = {"paged": 7, "logged": 19}


def body(part: str, number: int) -> bytes:
    return f"{part} run {number}".encode()


BODIES = [body(part, number) for part in PARTS for number in range(PER_PART)]


def write(node: GoldenBroker, part: str, _: Writing) -> None:
    """Writes a run of five entries, a batch of five with gzip, and two entries that have a filter value each."""
    messages, first = [amqp_data(body(part, number)) for number in range(PER_PART)], FIRST_IDS[part]
    with node.stream() as client:
        client.create(STREAM)
        expect((client.declare(STREAM, f"{part} writer"), client.declare(STREAM, publisher=1)), (Code.OK, Code.OK))
        client.publish(messages[:5], first)
        client.link.sendall(publish_frame(0, {first + 5: gzip_batch(messages[5:10])}))
        client.await_confirms([first + 5])
        for number, colour in (10, "red"), (11, "blue"):
            client.link.sendall(publish_frame(1, {number: string(colour) + blob(messages[number])}, version=2))
            client.await_confirms([number])
        for name in f"{part} reader", "moving reader":
            client.store(STREAM, name, OFFSETS[part])
        until("the stored offset", lambda: client.stored(STREAM, "moving reader") == OFFSETS[part])


def messages(node: GoldenBroker, writing: Writing) -> None:
    """stream clients get each message at its offset, in the chunks and with the times of its publishing"""
    with node.stream() as client:
        expect(client.subscribe(STREAM), Code.OK)
        chunks = [client.chunk()]
        while chunks[-1].offset + len(chunks[-1].messages) < len(BODIES):
            chunks.append(client.chunk())
    expect([(chunk.offset, chunk.messages) for chunk in chunks],
           [(begin + first, list(map(amqp_data, BODIES[begin + first:begin + end])))
            for begin in (0, PER_PART) for first, end in ((0, 5), (5, 10), (10, 11), (11, 12))])
    expect([chunk.offset for chunk in chunks if not writing.began <= chunk.time <= writing.ended], [])


def positions(node: GoldenBroker, _: Writing) -> None:
    """a stream client can begin in the middle of a run, and at the last one"""
    for start, offset in (from_offset(3), 0), (from_offset(19), 17), (LAST, 23):
        with node.stream() as client:
            expect((client.subscribe(STREAM, start), client.chunk().offset), (Code.OK, offset))


def filters(node: GoldenBroker, _: Writing) -> None:
    """runs have their filter values"""
    with node.stream() as client:
        expect(client.subscribe(STREAM, FIRST, 0, 100, **{"filter.0": "blue"}), Code.OK)
        expect(client.read_up_to(23), {offset: amqp_data(BODIES[offset]) for offset in (11, 23)})


def unpacked(node: GoldenBroker, _: Writing) -> None:
    """a consumer of AMQP 0-9-1 gets each message of a run at its offset"""
    with node.amqp() as client:
        client.call("basic.qos", prefetch_count=100)
        client.consume(STREAM, arguments={"x-stream-offset": "first"})
        got = client.deliveries(len(BODIES))
    expect([(each.properties["headers"]["x-stream-offset"]["v"], each.body) for each in got], list(enumerate(BODIES)))


def tracking(node: GoldenBroker, _: Writing) -> None:
    """stored offsets and publishing ids are kept, and a repeated id is not stored again"""
    with node.stream() as client:
        expect([client.stored(STREAM, f"{name} reader") for name in (*PARTS, "moving", "unknown")],
               [7, 19, 19, Code.NO_OFFSET])
        for publisher, part in enumerate(PARTS):
            last = FIRST_IDS[part] + 5
            expect(client.sequence(STREAM, f"{part} writer"), last)
            expect(client.declare(STREAM, f"{part} writer", publisher), Code.OK)
            client.publish([amqp_data(b"repeated")], last, publisher)
        client.publish([amqp_data(b"new")], FIRST_IDS[PARTS[0]] + 6)
        expect(client.subscribe(STREAM, from_offset(len(BODIES))), Code.OK)
        expect(client.read_up_to(len(BODIES)), {len(BODIES): amqp_data(b"new")})


CHECKS = (messages, positions, filters, unpacked, tracking)
