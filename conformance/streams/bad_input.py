"""Malformed and oversized frames."""

import random

from conformance.checks import SEED, expect

from .client import publish_frame
from .frames import FIRST, Code, Key, blob, frame, listed, numbers, string, sub_batch, table
from .stage import in_fresh_vhost

ONE = numbers("I", 1)
MALFORMED = {
    "an unknown key": frame(30_000),
    "an unknown version": frame(Key.DELETE, ONE, string("s"), version=9),
    "no key": blob(b""),
    "half a header": blob(numbers("H", Key.DELETE)),
    "a string beyond the frame": frame(Key.DELETE, ONE, numbers("H", 50), b"s"),
    "an unknown kind of offset": frame(Key.SUBSCRIBE, numbers("IB", 1, 0), string("s"), numbers("HH", 9, 1), table({})),
    "an entry beyond the frame": publish_frame(0, {1: numbers("I", 1000) + b"cut"}),
    "a batch beyond the frame": publish_frame(0, {1: sub_batch(1, 9, blob(b"whole"), 0)[:-1]}),
}


def expect_untouched(bystander):
    bystander.publish([b"first"])
    bystander.subscribe("s")
    expect(bystander.read_up_to(0), {0: b"first"})


@in_fresh_vhost("a malformed frame closes only its connection, and nothing of it is stored")
def malformed(place):
    bystander = place.writer()
    for about, content in MALFORMED.items():
        client = place.writer()
        client.link.sendall(content)
        expect((about, client.ending()[0]), (about, Code.UNKNOWN_FRAME))
    expect_untouched(bystander)


@in_fresh_vhost("a frame beyond the agreed size is refused by its size field alone")
def oversized(place):
    bystander = place.writer()
    for frame_max, size in (1024, 1025), (None, 2**20 + 1), (None, 2**32 - 1):
        client = place.connect(frame_max=frame_max)
        client.link.sendall(numbers("I", size))
        expect(client.ending()[0], Code.FRAME_TOO_LARGE)
    anonymous = place.dial()
    anonymous.link.sendall(numbers("I", 100_000))
    anonymous.ending()
    expect_untouched(bystander)


@in_fresh_vhost("frames may arrive in pieces of any size")
def pieces(place):
    client, chance = place.writer(), random.Random(SEED)
    messages = [chance.randbytes(chance.randrange(40)) for _ in range(50)]
    rest = b"".join(publish_frame(0, {number: blob(message)}) for number, message in enumerate(messages))
    while rest:
        size = chance.randrange(1, 9)
        client.link.sendall(rest[:size])
        rest = rest[size:]
    client.await_confirms(range(50))
    client.subscribe("s", FIRST)
    expect(client.read_up_to(49), dict(enumerate(messages)))


@in_fresh_vhost("a Publish without entries, a filter value of null and, as in RabbitMQ, a wrong count do no harm")
def legal_oddities(place):
    client = place.writer()
    expect(client.ask(Key.METADATA, numbers("I", 2**31 - 1)).numbers("II"), (0, 0))
    client.write(Key.PUBLISH, numbers("B", 0), listed([]))
    client.link.sendall(publish_frame(0, {1: string(None) + blob(b"unfiltered")}, version=2))
    client.await_confirms([1])
    client.subscribe("s", **{"filter.0": "other", "match_unfiltered": "true"})
    expect(client.read_up_to(0), {0: b"unfiltered"})
