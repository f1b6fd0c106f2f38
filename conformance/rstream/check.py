"""The Python client rstream, and pika on the same streams; prints TAP."""

import asyncio
import contextlib
import itertools
import os
import pathlib
import sys
import urllib.parse
import uuid

import pika
import rstream
from rstream import AMQPMessage, ConsumerOffsetSpecification, OffsetSpecification, OffsetType

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance import checks
from conformance.checks import expect
from conformance.waiting import PATIENCE

URL = urllib.parse.urlsplit(os.environ["AMQP_URL"])
BROKER = {"host": URL.hostname, "port": int(os.environ["STREAM_PORT"]),
          "username": urllib.parse.unquote(URL.username), "password": urllib.parse.unquote(URL.password)}


class Inbox(asyncio.Queue):
    def on_message(self, message, context):
        self.put_nowait((context, message))

    async def take(self, count):
        return [(await self.get())[1] for _ in range(count)]

    async def numbers(self, count):
        return [int(bytes(message.body)) for message in await self.take(count)]


class Scene(contextlib.AsyncExitStack):
    """The clients of one check, and its stream."""

    async def begin(self):
        self.stream, self.keeper = f"tutorial-{uuid.uuid4()}", await self.client(rstream.Producer)
        await self.keeper.create_stream(self.stream)
        self.push_async_callback(self.keeper.delete_stream, self.stream)
        self.producer, self.consumer = await self.client(rstream.Producer), await self.client(rstream.Consumer)

    async def client(self, kind, **options):
        return await self.enter_async_context(kind(**BROKER, **options))

    async def publish(self, messages, producer=None, **options):
        """Sends one frame, and expects its confirms."""
        answers = asyncio.Queue()
        await (producer or self.producer).send_batch(self.stream, messages, on_publish_confirm=answers.put_nowait,
                                                     **options)
        expect({(await answers.get()).is_confirmed for _ in messages}, {True})

    async def subscribe(self, kind=OffsetType.FIRST, offset=None, **options):
        inbox, consumer = Inbox(), await self.client(rstream.Consumer)
        await consumer.subscribe(self.stream, inbox.on_message, decoder=rstream.amqp_decoder,
                                 offset_specification=ConsumerOffsetSpecification(kind, offset), **options)
        return inbox

    def channel(self):
        return self.enter_context(pika.BlockingConnection(pika.URLParameters(URL.geturl()))).channel()

    def read_with_pika(self, count):
        channel = self.channel()
        channel.basic_qos(prefetch_count=count)
        deliveries = channel.consume(self.stream, arguments={"x-stream-offset": "first"}, inactivity_timeout=PATIENCE)
        return [(properties, body) for _, properties, body in itertools.islice(deliveries, count)]


def check(about):
    async def play(function):
        async with asyncio.timeout(2 * PATIENCE), Scene() as scene:
            await scene.begin()
            await function(scene)

    return lambda function: checks.check(about)(lambda: asyncio.run(play(function)))


def numbered(*bounds):
    return [rstream.RawMessage(bytes(AMQPMessage(body=b"%d" % number)), number) for number in range(*bounds)]


@check("messages are confirmed, and arrive in their order with their offsets")
async def publishing(scene):
    inbox = await scene.subscribe()
    await scene.publish(numbered(3000))
    got = [await inbox.get() for _ in range(3000)]
    expect([(context.offset, int(bytes(message.body))) for context, message in got], [(n, n) for n in range(3000)])


@check("a named publisher's repeated ids are stored once")
async def deduplication(scene):
    await scene.publish(numbered(1, 20), publisher_name="writer")
    await scene.publish(numbered(10, 30), await scene.client(rstream.Producer), publisher_name="writer")
    expect(await (await scene.subscribe()).numbers(29), list(range(1, 30)))


@check("a filter skips the messages with other values")
async def filtering(scene):
    async def tens(message):
        return str(message.publishing_id // 10)

    producer = await scene.client(rstream.Producer, filter_value_extractor=tens)
    for first in range(0, 40, 10):
        await scene.publish(numbered(first, first + 10), producer)
    inbox = await scene.subscribe(filter_input=rstream.FilterConfiguration(["1", "3"]))
    expect(await inbox.numbers(20), [*range(10, 20), *range(30, 40)])


@check("consumers start at a stored offset, at the last chunk and at the end")
async def offsets(scene):
    await scene.publish(numbered(10))
    await scene.publish(numbered(10, 11))
    await scene.consumer.store_offset(scene.stream, "reader", 7)
    stored = await scene.consumer.query_offset(scene.stream, "reader")
    inboxes = [await scene.subscribe(*start)
               for start in ((OffsetType.OFFSET, stored), (OffsetType.LAST,), (OffsetType.NEXT,))]
    await scene.publish(numbered(11, 12))
    expect([await inbox.numbers(1) for inbox in inboxes], [[7], [10], [11]])


@check("single active consumers share the partitions of a super stream")
async def super_stream(scene):
    name, turns = f"{scene.stream}-super", asyncio.Queue()

    async def key_of(message):
        return str(message.publishing_id)

    async def on_turn(is_active, context):
        turns.put_nowait((context.stream.removeprefix(name), bool(is_active)))
        return OffsetSpecification(OffsetType.FIRST, 0)

    async def join(*wanted_turns):
        inbox, consumer = Inbox(), await scene.client(rstream.SuperStreamConsumer, super_stream=name)
        await consumer.subscribe(inbox.on_message, decoder=rstream.amqp_decoder, consumer_update_listener=on_turn,
                                 properties={"single-active-consumer": "true", "name": "group", "super-stream": name})
        expect({await turns.get() for _ in wanted_turns}, set(wanted_turns))
        return inbox

    options = {"super_stream": name, "routing_extractor": key_of}
    keeper = await scene.client(rstream.SuperStreamProducer, **options,
                                super_stream_creation_option=rstream.SuperStreamCreationOption(2))
    scene.push_async_callback(keeper.delete_super_stream, name)
    producer = await scene.client(rstream.SuperStreamProducer, **options)
    inboxes = await join(("-0", True), ("-1", True)), await join(("-1", False), ("-1", True))
    for message in numbered(20):
        await producer.send(message)
    while sum(inbox.qsize() for inbox in inboxes) < 20:
        await asyncio.sleep(0.01)
    expect([{inbox.get_nowait()[0].stream for _ in range(inbox.qsize())} for inbox in inboxes],
           [{f"{name}-0"}, {f"{name}-1"}])


@check("rstream reads the properties and the body that pika has published")
async def from_pika(scene):
    properties = pika.BasicProperties(message_id="id", content_type="text/plain", app_id="app", headers={"size": 3})
    scene.channel().basic_publish("", scene.stream, b"body", properties)
    message, = await (await scene.subscribe()).take(1)
    expect((message.properties.message_id, message.properties.content_type, message.properties.group_id),
           (b"id", b"text/plain", b"app"))
    expect((message.application_properties, bytes(message.body)), ({b"size": 3}, b"body"))


@check("pika reads the properties and the body that rstream has published")
async def to_pika(scene):
    await scene.publish([AMQPMessage(body=b"body", application_properties={"size": 3},
                                     properties=rstream.Properties(message_id="id", content_type="text/plain"))])
    (properties, body), = scene.read_with_pika(1)
    expect((properties.message_id, properties.content_type, properties.headers, body),
           ("id", "text/plain", {"size": 3, "x-stream-offset": 0}, b"body"))


@check("pika reads a compressed batch, and gets an entry that is not AMQP as bytes")
async def odd_entries_to_pika(scene):
    answers = asyncio.Queue()
    await scene.producer.send_sub_entry(scene.stream, numbered(3), rstream.CompressionType.Gzip,
                                        on_publish_confirm=answers.put_nowait)
    await answers.get()
    await scene.publish([b"plain bytes"])
    expect([(properties.headers["x-stream-offset"], body) for properties, body in scene.read_with_pika(4)],
           list(enumerate([b"0", b"1", b"2", b"plain bytes"])))


sys.exit(checks.run_all())
