"""The details of chunks, offsets and routes that clients rely on."""

import time

from conformance.checks import expect

from .client import publish_frame
from .frames import CHUNK_HEADER, LAST, Code, Key, blob, frame, from_time, numbers, string
from .stage import in_fresh_vhost


@in_fresh_vhost("the last chunk is a part of a very long frame, and consumers of 0-9-1 start at it too")
def last_chunk(place):
    client = place.writer()
    client.publish([b"m"] * 4999)
    client.subscribe("s", LAST)
    last = client.chunk()
    expect((last.offset > 0, last.offset + len(last.messages)), (True, 4999))
    expect(client.stats("s")["committed_chunk_id"], last.offset)
    place.amqp.call("basic.qos", prefetch_count=1)
    place.amqp.call("basic.consume", queue="s", arguments={"x-stream-offset": "last"})
    expect(place.amqp.wait("basic.deliver").properties["headers"]["x-stream-offset"]["v"], last.offset)


@in_fresh_vhost("as in RabbitMQ, a new publisher's chunks begin short, and grow")
def growing_chunks(place):
    client = place.writer()
    client.publish([b"m"] * 300)
    client.publish([b"m"] * 200)
    client.subscribe("s")
    expect([len(client.chunk().messages) for _ in range(5)], [32, 64, 128, 76, 200])


@in_fresh_vhost("as in RabbitMQ, a named publisher's chunk has epoch 1 and the size of a trailer that is not sent")
def header(place):
    client = place.writer(name="writer")
    client.publish([b"m"])
    client.subscribe("s")
    deliver = client.take(Key.DELIVER)
    *_, epoch, _, _, size, trailer_size, _ = deliver.numbers("B" + CHUNK_HEADER)
    expect((epoch, trailer_size, len(deliver.content) - deliver.place), (1, 16, size))


@in_fresh_vhost("a message's time is not earlier than the moment at which it was sent")
def times(place):
    client = place.writer()
    for number in range(20):
        before = time.time_ns() // 1_000_000
        client.publish([b"m"])
        client.subscribe("s", from_time(before))
        assert number in client.read_up_to(number)
        client.unsubscribe()


@in_fresh_vhost("a chunk is cut to the frame size of its reader")
def small_frames(place):
    place.writer().publish([bytes(100)] * 200)
    reader, count = place.connect(frame_max=4096), 0
    reader.subscribe("s")
    while count < 200:
        chunk = reader.chunk()
        expect((chunk.offset, len(chunk.messages) < 40), (count, True))
        count += len(chunk.messages)


@in_fresh_vhost("a query sees the last of many stored offsets, which take no offsets of the stream")
def many_offsets(place):
    client = place.writer()
    client.link.sendall(b"".join(frame(Key.STORE_OFFSET, string("reader"), string("s"), numbers("Q", offset))
                                 for offset in range(5000)))
    expect(client.stored("s", "reader"), 4999)
    client.publish([b"first"])
    client.subscribe("s")
    expect(client.chunk().offset, 0)


@in_fresh_vhost("a deleted stream is reported once, and its successor has no offsets or publishing ids")
def deleted(place):
    client = place.writer(name="writer")
    client.publish([b"old"], first_id=50)
    client.store("s", "reader", 50)
    expect({client.subscribe("s", subscription=number) for number in range(3)}, {Code.OK})
    expect((place.connect().delete("s"), client.lost_stream()), (Code.OK, "s"))
    client.link.sendall(publish_frame(0, {51: blob(b"late")}))
    expect(client.refusals(), {51: Code.NO_PUBLISHER})
    expect((client.create("s"), client.sequence("s", "writer"), client.stored("s", "reader")),
           (Code.OK, 0, Code.NO_OFFSET))
    expect(client.has_got(Key.METADATA_UPDATE), False)


@in_fresh_vhost("the partitions and routes of a super stream follow its bindings, but only those to streams")
def bindings(place):
    def streams(key, *names):
        answer = client.ask(key, *map(string, names))
        expect(answer.code(), Code.OK)
        return answer.listed(answer.string)

    client = place.connect()
    client.create_super_stream("super", ["c", "b", "a"])
    place.amqp.call("queue.bind", queue="b", exchange="super", routing_key="c")
    place.tap("classic", "super")
    expect(streams(Key.PARTITIONS, "super"), ["c", "b", "a", "b"])
    expect((sorted(streams(Key.ROUTE, "c", "super")), streams(Key.ROUTE, "classic", "super")), (["b", "c"], []))
    expect(client.ask(Key.DELETE_SUPER_STREAM, string("super")).code(), Code.OK)


@in_fresh_vhost("deleting a super stream spares other exchanges, and streams that are bound without an order")
def deletion(place):
    client = place.writer("own")
    client.create_super_stream("super", ["part"])
    place.amqp.call("exchange.declare", exchange="plain", type="fanout")
    for exchange in "super", "plain":
        place.amqp.call("queue.bind", queue="own", exchange=exchange, routing_key="part")
    expect([client.ask(Key.DELETE_SUPER_STREAM, string(name)).code() for name in ("plain", "amq.direct", "super")],
           [Code.PRECONDITION_FAILED, Code.PRECONDITION_FAILED, Code.OK])
    expect([queue["name"] for queue in place.http("GET", "queues", place.vhost)], ["own"])
