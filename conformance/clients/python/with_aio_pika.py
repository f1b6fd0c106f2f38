import asyncio

import aio_pika
from aio_pika import Message


def run(operation, r):
    async def connected():
        connect = aio_pika.connect_robust if operation is listen else aio_pika.connect
        r.connection = await connect(f"{r.uri}?heartbeat={r.heartbeat}&reconnect_interval=1", ssl_context=r.tls())
        async with r.connection, r.connection.channel(on_return_raises=True) as channel:
            return await operation(channel, r)

    return asyncio.run(connected())


async def bound_queue(channel, r):
    exchange = await channel.declare_exchange(r.exchange, r.type, durable=True)
    queue = await channel.declare_queue(r.queue, durable=True, arguments={"x-queue-type": "quorum"})
    await queue.bind(exchange, r.routing)
    return queue


async def inbox_of(queue, **options):
    inbox = asyncio.Queue()
    await queue.consume(inbox.put, **options)
    return inbox


async def declare(channel, r):
    await bound_queue(channel, r)


async def publish(channel, r):
    message = Message(r.path.read_bytes(), delivery_mode=2, correlation_id="c-1", headers={"trace": "t-1"})
    try:
        await channel.default_exchange.publish(message, r.queue, mandatory=True)
    except aio_pika.exceptions.PublishError:
        return "returned"
    except aio_pika.exceptions.DeliveryError:
        return "nack"
    return "ack"


async def consume(channel, r):
    await channel.set_qos(prefetch_count=1)
    message = await (await inbox_of(await channel.get_queue(r.queue), arguments=r.consumer_arguments)).get()
    r.path.write_bytes(message.body)
    await (message.ack() if r.settle == "ack" else message.reject(requeue=r.settle == "requeue"))
    return f"{message.redelivered:d} {message.correlation_id} {message.headers['trace']}"


async def transact(_, r):
    channel = await r.connection.channel(publisher_confirms=False)
    async with channel.transaction() as transaction:
        await channel.default_exchange.publish(Message(b"no"), r.queue)
        await transaction.rollback()
        await channel.default_exchange.publish(Message(b"yes"), r.queue)


async def call(channel, r):
    inbox = await inbox_of(await channel.get_queue("amq.rabbitmq.reply-to"), no_ack=True)
    await channel.default_exchange.publish(Message(b"{}", reply_to="amq.rabbitmq.reply-to"), r.queue)
    return (await inbox.get()).body.decode()


async def channels(_, r):
    for each in [await r.connection.channel() for _ in range(int(r.count))]:
        await each.default_exchange.publish(Message(b"x"), r.queue)


async def listen(channel, r):
    inbox = await inbox_of(await bound_queue(channel, r), no_ack=True)
    while True:
        r.say((await inbox.get()).body.decode())
