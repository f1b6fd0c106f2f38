"""Lets the Dockerfile compile a clone of the last commit, as the README's command does, and starts the image."""

import pathlib
import sys
import tempfile
import urllib.request

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.checks import check, expect, run_all
from conformance.network import Network
from conformance.nodes.traffic import channel_from
from conformance.pods import image
from conformance.pods.containers import Container, Engine


@check("the image that is compiled from a clone serves the user guest and the dashboard")
def compiled_image() -> None:
    with tempfile.TemporaryDirectory() as name:
        built = image.build(None, pathlib.Path(name, "image"))
        network = Network(1)
        engine = Engine(built, network, pathlib.Path(name))
        try:
            container = Container(engine, engine.add_place("coney"), {}, {"/var/lib/rabbitmq": engine.new_directory()})
            container.await_broker()
            container.does("rabbitmqctl", "await_startup")
            with channel_from([pika.ConnectionParameters(container.place.address)], 0) as channel:
                channel.confirm_delivery()
                channel.queue_declare("first", durable=True)
                channel.basic_publish("", "first", b"hello")
                expect(channel.basic_get("first")[2], b"hello")
            direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            with direct.open(f"http://{container.place.address}:15672/") as page:
                assert b"<script" in page.read()
        finally:
            engine.remove_all()
            network.remove()


sys.exit(run_all())
