"""Shovels of AMQP 1.0 between Coney and Apache Artemis. Qpid Proton is the client at both ends. Prints TAP."""

import contextlib
import functools
import os
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from proton import Message, symbol
from proton.utils import BlockingConnection

from conformance import checks
from conformance.broker import Server
from conformance.checks import check, expect
from conformance.modules import SHARED
from conformance.plugins.stage import Stage, coney, crash
from conformance.wire.client import PATIENCE, until


class Artemis(Server):
    start_patience, poll_interval, own_session = 120.0, 0.1, False

    def command(self):
        cache = os.environ["CONFORMANCE_CACHE"]
        return ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp", f"{cache}/classes:{cache}/lib/*", "Artemis",
                str(self.port), self.directory, "round", "foreign", "restart", "late"]

    def is_ready(self, logged):
        return "Artemis serves" in logged()


@functools.cache
def artemis():
    server = Artemis().start()
    SHARED.callback(server.kill)
    return server


def proton(port):
    return contextlib.closing(BlockingConnection(f"amqp://guest:guest@127.0.0.1:{port}", timeout=PATIENCE))


def far(end, address, options=""):
    return {f"{end}_protocol": "amqp10", f"{end}_uri": f"amqp://127.0.0.1:{artemis().port}{options}",
            f"{end}_address": address}


def shovel(s, name, **ends):
    s.parameter("shovel", name, reconnect_delay=1, **ends)


@check("messages go to Artemis and back in order, with each kind of login, also in small frames")
def round_trip():
    for options in ("", "?sasl=none", "?max_frame_size=512"):
        with Stage(coney()) as s:
            s.fill(source := s.queue(), range(1500))
            shovel(s, "there", src_uri="amqp://", src_queue=source, **far("dest", "round", options))
            shovel(s, "back", dest_uri="amqp://", dest_queue=(back := s.queue()), **far("src", "round", options))
            assert s.numbers(back, 1500) == list(range(1500))
            s.publish(source, body := bytes(range(256)) * 4000, message_id="large", delivery_mode=2)
            got = s.get(back)
            assert got.body == body
            expect((got.properties["message_id"], got.properties["delivery_mode"]), ("large", 2))
        until("the shovels to go", lambda: not coney().http("GET", "shovels"))


@check("Coney takes from Artemis what RabbitMQ's rules would refuse")
def foreign():
    with Stage(coney()) as s, proton(artemis().port) as there, proton(s.target.port) as here:
        sender = there.create_sender("foreign")
        sender.send(Message(body={"a": [1, 2.5]}, id=7, annotations={symbol("plain"): "kept"},
                            instructions={symbol("hop"): 1}))
        sender.send(Message(subject="no body"))
        address = f"/queues/{s.queue()}"
        shovel(s, "foreign", dest_protocol="amqp10", dest_uri="amqp://", dest_address=address, **far("src", "foreign"))
        receiver = here.create_receiver(address, credit=2)
        first, second = receiver.receive(), receiver.receive()
        expect((first.body, first.id, first.annotations["x-opt-plain"]), ({"a": [1, 2.5]}, 7, "kept"))
        expect((second.body, second.subject), (None, "no body"))


@check("a shovel says that Artemis has no such address")
def missing():
    with Stage(coney()) as s:
        for name, ends in (("from", far("src", "nowhere") | {"dest_uri": "amqp://", "dest_queue": s.queue()}),
                           ("to", far("dest", "nowhere") | {"src_uri": "amqp://", "src_queue": s.queue()})):
            shovel(s, name, **ends)
            assert "refused the link: amqp:not-found" in s.row("shovels", name=name, state="terminated")["reason"]


@check("shovels lose nothing when Artemis is killed")
def killed():
    with Stage(coney()) as s:
        s.fill(source := s.queue(), range(3000))
        shovel(s, "there", src_uri="amqp://", src_queue=source, src_prefetch_count=10, **far("dest", "restart"))
        shovel(s, "back", dest_uri="amqp://", dest_queue=(back := s.queue()), src_prefetch_count=10,
               **far("src", "restart"))
        until("progress", lambda: s.count(back) >= 100)
        crash(artemis())
        s.fill(source, [3000])
        expect(set(s.numbers(back, 3001)), set(range(3001)))


@check("src-delete-after leaves the other messages at Artemis untouched")
def delete_after():
    with Stage(coney()) as s, proton(artemis().port) as there:
        sender = there.create_sender("late")
        for number in range(10):
            sender.send(Message(body=b"%d" % number, inferred=True))
        shovel(s, "four", dest_uri="amqp://", dest_queue=(here := s.queue()), src_delete_after=4, **far("src", "late"))
        rest = until("four messages", lambda: s.count(here) == 4 and there.create_receiver("late", credit=10))
        first = rest.receive()
        expect((bytes(first.body), first.delivery_count), (b"4", 0))


with SHARED:
    sys.exit(checks.run_all())
