"""The seeds of the fuzzer bridge_client, which make_seeds.py writes. See bridge_client_entry.h."""
from amqp10_connection_seeds import (
    ACCEPTED,
    ANNOTATIONS,
    BEGIN,
    CLOSE,
    DETACH,
    END,
    MODIFIED,
    OPEN,
    PAUSE,
    PROPERTIES,
    REJECTED,
    TRANSFER,
    VALUE,
    attach,
    described,
    flow,
    frame,
    message,
    settle,
    symbol,
    transfer,
)

SENDS, RECEIVES, RECEIVES_AND_EDITS = b"\0\x0f", b"\1\x0f", b"\5\x0f"
OPENING = (b"AMQP\3\1\0\0" + frame(0x40, symbol("PLAIN")) + frame(0x44, b"\x50\0") + b"AMQP\0\1\0\0" +
           frame(OPEN, "c", None, 512, None, 1000, None, None, symbol("LINK_PAIR_V1_0")) + frame(BEGIN, 0, 0, 3, 9))
MISSING = described(0x1D, [symbol("amqp:not-found"), "no queue"])
TURN = 2 * PAUSE  # The client has a turn before the next frame.


def conversations():
    yield "outcomes", (SENDS + OPENING + attach(1) + flow(1, 5, window=3) + TURN + flow(1, 9, drain=True) + TURN +
                       settle(0, ACCEPTED, last=1) + settle(2, REJECTED, MISSING) + settle(3, MODIFIED, True))
    yield "deliveries", (RECEIVES + OPENING + attach(0) + TURN + transfer(0, 0, message()[:9], more=True) +
                         transfer(0, 0, message()[9:]) + transfer(0, 1, b"junk", settled=True) +
                         frame(TRANSFER, 0, 2, None, 7, None, None, None, None, None, True) + frame(END, MISSING))
    yield "edits", (RECEIVES_AND_EDITS + OPENING + attach(0) + TURN + transfer(0, 0, message()) +
                    transfer(0, 1, described(0x71, {}) + described(ANNOTATIONS, {symbol("a"): 1, 5: 2})))
    yield "declaration", (RECEIVES + OPENING + frame(0x12, "link", 0, False) + frame(DETACH, 0, True, MISSING) +
                          attach(1) + attach(0) + flow(1, 1) +
                          transfer(0, 0, described(PROPERTIES, [None, None, None, "201"]) + described(VALUE, None)) +
                          frame(DETACH, 0, True) + frame(DETACH, 1, True) + attach(0))
    yield "closed", SENDS + OPENING + frame(CLOSE, MISSING)
