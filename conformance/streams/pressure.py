"""Alarms, and clients that do not read or do not answer."""

from conformance.checks import expect
from conformance.waiting import until

from .frames import Code, Key
from .stage import in_fresh_vhost, with_settings


def states(place):
    return sorted(each.get("state", "") for each in place.http("GET", "connections"))


@with_settings("a disk alarm holds publishers back and refuses new ones, while consumers go on",
               "collect_statistics_interval = 200")
def disk_alarm(place):
    writer, reader = place.writer(), place.connect()
    writer.publish([b"before"])
    place.broker.ctl("set_disk_free_limit", "1000000GB")
    until("the alarm", lambda: "running" not in states(place), pause=0.2)
    held = writer.send([b"held"], first_id=2)
    until("a blocked connection", lambda: "blocked" in states(place), pause=0.2)
    expect((reader.declare("s"), reader.subscribe("s")), (Code.PRECONDITION_FAILED, Code.OK))
    expect((reader.chunk().messages, reader.stats("s")["committed_offset"]), ([b"before"], 0))
    place.broker.ctl("set_disk_free_limit", "1MB")
    writer.await_confirms(held)
    expect(reader.chunk().messages, [b"held"])


@with_settings("as in RabbitMQ, a memory alarm does not stop stream publishers")
def memory_alarm(place):
    place.broker.ctl("set_vm_memory_high_watermark", "0")
    until("the alarm", lambda: place.http("GET", "nodes")[0]["mem_alarm"], pause=0.2)
    writer = place.writer()
    writer.await_confirms([number for first in range(0, 1000, 10) for number in writer.send([b"m"] * 10, first)])


@with_settings("a publisher that is out of credits is slowed down, and loses nothing",
               "stream.initial_credits = 10", "stream.credits_required_for_unblocking = 5")
def credits(place):
    writer = place.writer()
    writer.await_confirms([number for first in range(0, 2100, 7) for number in writer.send([b"m"] * 7, first)])
    expect(writer.stats("s")["committed_offset"], 2099)


@with_settings("a consumer with much credit that does not read is not served beyond its socket",
               "collect_statistics_interval = 200")
def unread(place):
    def consumed():
        return sum(each["consumed"] for each in place.http("GET", "stream", "consumers"))

    writer, reader = place.writer(), place.connect()
    reader.subscribe("s", credit=60_000)
    for number in range(200):
        writer.publish([bytes(500_000)], number)
    until("the statistics", consumed, pause=0.2)
    assert consumed() < 100, "the broker has buffered 50 MB for a consumer"
    expect(len(reader.read_up_to(199)), 200)


@in_fresh_vhost("a member that never answers the hand-over is passed over, and gets no more messages")
def silent_member(place):
    old, new = place.hand_over()
    expect(old.turn(None), (0, False))
    expect(new.turn(), (0, True))
    new.declare("s")
    new.publish([b"m"])
    expect(new.chunk().messages, [b"m"])
    expect(old.has_got(Key.DELIVER), False)
