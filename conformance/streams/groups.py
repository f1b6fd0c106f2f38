"""Single active consumers."""

from conformance.checks import expect

from .frames import ANSWER, FIRST, LAST, UNCHANGED, Code, Key, numbers
from .stage import GROUP, in_fresh_vhost


@in_fresh_vhost("members become active in the order in which they joined, and hear of nothing else")
def in_order(place):
    client = place.writer()
    expect({client.subscribe("s", subscription=number, **GROUP) for number in range(4)}, {Code.OK})
    for number in range(4):
        expect((client.turn(UNCHANGED), client.has_got(Key.CONSUMER_UPDATE)), ((number, True), False))
        client.unsubscribe(number)


@in_fresh_vhost("an answer without an offset keeps the subscription's, and rstream's padded answer is understood")
def answers(place):
    place.writer().publish([b"old"])
    place.writer().publish([b"new"])
    for group, (answer, offset) in enumerate([(UNCHANGED, 1), (FIRST + bytes(8), 0)]):
        client = place.connect()
        client.subscribe("s", LAST, **GROUP | {"name": group})
        client.turn(answer)
        expect(client.chunk().offset, offset)


@in_fresh_vhost("credit for a member that has handed over is refused")
def inactive_credit(place):
    old, new = place.hand_over()
    expect((old.turn(UNCHANGED), new.turn()), ((0, False), (0, True)))
    old.write(Key.CREDIT, numbers("BH", 0, 1))
    expect(old.take(Key.CREDIT | ANSWER).numbers("HB"), (Code.PRECONDITION_FAILED, 0))


@in_fresh_vhost("a member that leaves during the hand-over does not hold it up")
def leaving(place):
    old, new = place.hand_over()
    expect(old.turn(None), (0, False))
    old.drop()
    expect(new.turn(), (0, True))
