from conformance.checks import expect

from .rules import Chapter
from .scene import closes

chapter = Chapter()
rule, refusal = chapter.rule, chapter.refusal


@refusal("channel.open MUST answer a channel that is open with 504", "connection", 504, cites="channel.open/state")
def _(s):
    s.call("channel.open")


@refusal("channel.open must come before other methods of the channel", "connection", 504)
def _(s):
    s.sync(2)


@rule("channel.open must take the highest number that was agreed on")
def _(s):
    expect(s.other(channel_max=100).call("channel.open", 100).channel, 100)


@rule("channel.flow must be answered with the state of the channel")
def _(s):
    assert s.call("channel.flow", active=True).active


@rule("channel.flow SHOULD hold content back until it is let go on", cites="channel.flow/bidirectional")
def _(s):
    queue = s.queue()
    s.consume(queue, no_ack=True)
    s.call("channel.flow", active=False)
    s.publish(queue)
    expect(s.count(queue), 1)
    s.call("channel.flow", active=True)
    s.deliveries(1)


@rule("channel.close must be answered by close-ok, and free the number")
def _(s):
    s.call("channel.close", reply_code=200)
    s.call("channel.open")


@rule("channel.close MUST have other methods passed over afterwards, and a close answered",
      cites="channel.close/stability")
def _(s):
    queue, client = s.name(), s.other()
    client.answers_close = False
    with closes("channel", 404):
        client.count(queue)
    client.send("queue.declare", queue=queue, durable=True)
    client.call("channel.close")
    assert not s.exists("queue", queue)
