from conformance.checks import expect

from .basic import held, left_after_close
from .rules import Chapter

chapter = Chapter()
rule, refusal = chapter.rule, chapter.refusal

for method in ("tx.commit", "tx.rollback"):
    @refusal(f"{method} MUST be refused before tx.select by 406", "channel", 406, cites=f"{method}/transacted")
    def _(s, method=method):
        s.call(method)


@rule("tx.commit must publish what was held back, and begin the next transaction")
def _(s):
    queue, other = s.queue(), s.other()
    s.call("tx.select")
    for body in (b"1", b"2"):
        s.publish(queue, body)
        expect(s.count(queue), 0)
        s.call("tx.commit")
        expect(other.drain(queue), [body])


@rule("tx.commit must settle what was acknowledged")
def _(s):
    queue = held(s, 2)
    s.call("tx.select")
    s.send("basic.ack", delivery_tag=1)
    s.call("tx.commit")
    s.send("basic.ack", delivery_tag=2)
    expect(left_after_close(s, queue, 1), [b"2"])


@rule("tx.rollback must forget publishes and acknowledgements, and deliver nothing again")
def _(s):
    queue = held(s, 1)
    s.call("tx.select")
    s.publish(queue)
    s.send("basic.ack", delivery_tag=1)
    s.call("tx.rollback")
    s.call("tx.commit")
    expect((s.count(queue), left_after_close(s, queue, 1)), (0, [b"1"]))
