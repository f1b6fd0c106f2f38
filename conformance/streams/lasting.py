"""Stored offsets and publishing ids across restarts, retention and backups."""

from conformance.broker import Broker
from conformance.checks import expect
from conformance.waiting import until

from .client import publish_frame
from .frames import LAST, gzip_batch
from .stage import Place, with_settings

SHORT = {"max_length_bytes": 100_000, "stream_max_segment_size_bytes": 20_000}
MESSAGES = [b"a", b"b", b"c", b"d"]


def begin(place, **arguments):
    writer = place.writer(name="writer", **arguments)
    writer.publish(MESSAGES[:2], first_id=40)
    writer.link.sendall(publish_frame(0, {42: gzip_batch(MESSAGES[2:])}))
    writer.await_confirms([42])
    for offset in 3, 2:
        writer.store("s", "reader", offset)
    expect(writer.stored("s", "reader"), 2)
    return writer


def expect_tracking(place, **arguments):
    writer = place.writer(name="writer", **arguments)
    expect((writer.stored("s", "reader"), writer.sequence("s", "writer")), (2, 42))
    end = writer.stats("s")["committed_offset"]
    writer.publish([b"repeated"], first_id=42)
    expect(writer.stats("s")["committed_offset"], end)


def expect_everything(place):
    expect_tracking(place)
    first, last = place.connect(), place.connect()
    first.subscribe("s")
    last.subscribe("s", LAST)
    expect((first.read_up_to(3), last.chunk().offset), (dict(enumerate(MESSAGES)), 2))


@with_settings("messages, stored offsets and publishing ids survive a crash, and then a clean restart")
def restarts(place):
    begin(place)
    for end in place.broker.crash, place.broker.terminate:
        end()
        place.broker.restart()
        expect_everything(place)


@with_settings("stored offsets and publishing ids outlive their messages and their log file")
def retention(place):
    def has_turned_log():
        for _ in range(20):
            filler.publish([bytes(500_000)])
        return not first_log.exists()

    begin(place, **SHORT)
    first_log, filler = min((place.broker.directory / "data" / "wal").glob("*.wal")), place.writer(**SHORT)
    until("the first log file to go", has_turned_log)
    assert filler.stats("s")["first_chunk_id"] > len(MESSAGES)
    expect_tracking(place, **SHORT)
    place.broker.crash()
    place.broker.restart()
    expect_tracking(place, **SHORT)


@with_settings("a backup has the messages, the stored offsets and the publishing ids of its moment")
def backup(place):
    class Restored(Broker):
        def command(self):
            return [*super().command(), "--restore", folder]

    writer, folder = begin(place), place.broker.directory / "backup"
    place.broker.ctl("backup", str(folder))
    writer.store("s", "reader", 99)
    writer.publish([b"later"], first_id=99)
    with Place.own_broker(kind=Restored) as restored:
        expect_everything(restored)
