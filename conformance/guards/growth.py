"""Ten times as many items in a field may cost about ten times the work and the memory.

Callgrind counts the instructions of all threads. The memory is the peak of a fresh broker without Callgrind.
CONEY_SEED chooses the numbers, the names and their order.
"""

import contextlib
import functools
import os
import pathlib
import random
import re
import sqlite3
import subprocess
import tempfile

from conformance.broker import Broker
from conformance.checks import check
from conformance.modules import SHARED
from conformance.waiting import until

from .fields import FIELDS, Field
from .stage import MIB, Place

MOST_GROWTH = 20  # Sorting needs 14, and a square 100.
SPARE_INSTRUCTIONS = 20_000_000  # Timers and statistics run meanwhile.
SPARE_MEMORY = 24 * MIB  # The allocator takes memory in large pieces.


class CountedBroker:
    def __init__(self) -> None:
        self.folder = pathlib.Path(SHARED.enter_context(tempfile.TemporaryDirectory()))
        within = ["valgrind", "--tool=callgrind", "--dump-line=no", f"--callgrind-out-file={self.folder}/profile"]
        self.place = SHARED.enter_context(Place.own_broker(kind=functools.partial(Broker, within=within)))

    def take_count(self) -> int:
        """Returns the instructions since the last call."""
        subprocess.run(["vgdb", f"--pid={self.place.broker.pid}", "dump"], check=True, capture_output=True)
        [dump] = self.folder.glob("profile.*")
        count = int(re.findall(rb"^totals: (\d+)", dump.read_bytes(), re.MULTILINE)[0])
        dump.unlink()
        return count

    def has_audited_deletion(self, vhost: str) -> bool:
        """Reads the file, because a request would be counted."""
        file = next(self.place.broker.directory.rglob("audit.sqlite"))
        query = "SELECT 1 FROM entries WHERE kind = 'vhost' AND action = 'deleted' AND name = ?"
        with contextlib.closing(sqlite3.connect(f"{file.as_uri()}?mode=ro", uri=True)) as audit:
            return audit.execute(query, (vhost,)).fetchone() is not None

    def work_for(self, field: Field, names: list[str]) -> int:
        """Includes the deletion of all that the client has made, and the audit log, which is written later."""
        self.take_count()
        with self.place.add_vhost() as place:
            field(place, names)
        place.http("DELETE", "vhosts", place.vhost)
        until("the audit log", lambda: self.has_audited_deletion(place.vhost), 0.1)
        return self.take_count()


counted_broker = functools.cache(CountedBroker)


def memory_for(field: Field, names: list[str]) -> int:
    with Place.own_broker() as place:
        field(place, names)
        return place.peak_memory()


def expect_proportion(what: str, costs: list[int], spare: int) -> None:
    base, few, many = costs
    print(f"# {what}: {base:,}, {few:,} and {many:,}")
    assert many - base <= MOST_GROWTH * max(few - base, 0) + spare, f"{what} grow too fast: {costs}"


def check_growth(about: str) -> None:
    field, most = FIELDS[about]
    chance = random.Random(os.environ.get("CONEY_SEED", "1") + about)
    few = chance.randint(most // 12, most // 10)
    names = [f"n{number:05x}" for number in chance.sample(range(1 << 20), 10 * few)]
    lists = [names[:1], names[:few], names]
    # Caches, timers and statistics only ever add instructions, so the least count is the truest.
    work = [min(counted_broker().work_for(field, each) for _ in range(2)) for each in lists[1:]]
    expect_proportion("instructions", [0, *work], SPARE_INSTRUCTIONS)
    expect_proportion("bytes of memory", [memory_for(field, each) for each in lists], SPARE_MEMORY)


for name in FIELDS:
    check(f"the cost grows no faster than the field: {name}")(functools.partial(check_growth, name))
