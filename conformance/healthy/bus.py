"""Imitates the topology and the traffic of MassTransit, which itself needs .NET."""

import contextlib
import itertools
import os

import pika
from pika.adapters.blocking_connection import BlockingChannel

COMMAND, ENDPOINT = "Shop.Contracts:SubmitOrder", "submit-order"
FAULT, ALL_FAULTS = f"MassTransit:Fault--{COMMAND}--", "MassTransit:Fault"
UNHEARD = ("Shop.Contracts:OrderSubmitted", "order-audited", FAULT)
DEPARTED_BUS = "web_Shop_bus_gone"


def declare(channel: BlockingChannel, bus: str) -> None:
    for name in (COMMAND, ALL_FAULTS, *UNHEARD):
        channel.exchange_declare(name, "fanout", durable=True)
    for name in (ENDPOINT, f"{ENDPOINT}_error", f"{ENDPOINT}_skipped"):
        channel.exchange_declare(name, "fanout", durable=True)
        channel.queue_declare(name, durable=True)
        channel.queue_bind(name, name, "")
    channel.exchange_bind(ENDPOINT, COMMAND)
    channel.exchange_bind(ALL_FAULTS, FAULT)
    for name in (bus, DEPARTED_BUS):
        channel.exchange_declare(name, "fanout", auto_delete=True)
    channel.queue_declare(bus, auto_delete=True, arguments={"x-expires": 60_000})
    channel.queue_bind(bus, bus, "")


def serve(channel: BlockingChannel, bus: str) -> None:
    declare(channel, bus)
    channel.confirm_delivery()
    channel.basic_qos(prefetch_count=16)
    channel.basic_consume(bus, lambda _, method, *__: channel.basic_ack(method.delivery_tag))
    for method, _, _ in channel.consume(ENDPOINT, inactivity_timeout=0.2):
        if method is None:
            channel.basic_publish(COMMAND, "", b"{}", pika.BasicProperties(delivery_mode=2))
            continue
        for exchange in (*UNHEARD, bus, DEPARTED_BUS):
            channel.basic_publish(exchange, "", b"{}")
        channel.basic_ack(method.delivery_tag or 0)
        print("handled", flush=True)


for number, address in enumerate(itertools.cycle(os.environ["ADDRESSES"].split(","))):
    place = pika.URLParameters(f"amqp://{address}")
    place.client_properties = {"client_api": "MassTransit"}
    with contextlib.suppress(pika.exceptions.AMQPError), pika.BlockingConnection(place) as connection:
        connection.sleep(1)
        serve(connection.channel(), f"web_Shop_bus_{number}")
