import copy

from conformance.checks import expect
from conformance.replay import codec

from .client import Closed
from .rules import Chapter
from .scene import closes

chapter = Chapter()
rule, refusal = chapter.rule, chapter.refusal


def greeted(s):
    client = s.other(handshake=False)
    client.greet()
    return client


@rule("connection.start MUST offer no higher version than was asked for", cites="connection.start/server-support")
def _(s):
    expect((s.start.version_major, s.start.version_minor), (0, 9))


@rule("connection.start SHOULD name product, version, platform, copyright and information",
      cites="connection.start.server-properties/required-fields")
def _(s):
    expect({"product", "version", "platform", "copyright", "information"} - set(s.start.server_properties), set())


@rule("connection.start SHOULD name the host", cites="connection.start.server-properties/required-fields")
def _(s):
    assert "host" in s.start.server_properties, "it does not"


@rule("connection.start MUST offer the locale en_US", cites="connection.start.locales/required-support")
def _(s):
    assert "en_US" in s.start.locales.split()


@refusal("connection.start-ok MUST close at a mechanism that was not offered", "connection socket",
         cites="connection.start-ok.mechanism/validity")
def _(s):
    greeted(s).log_in(mechanism="GUESS")


@refusal("connection.start-ok MUST say nothing more after such a mechanism", "socket",
         cites="connection.start-ok.mechanism/validity")
def _(s):
    greeted(s).log_in(mechanism="GUESS")


@refusal("2.2.4 must close without a word at a wrong password", "socket")
def _(s):
    greeted(s).log_in(client_properties={}, response="\0conformance\0wrong")


@rule("connection.tune MUST take frames of 4,096 octets before it", cites="connection.tune.frame-max/minimum")
def _(s):
    greeted(s).log_in(client_properties={"information": "x" * 3900})


@rule("connection.tune-ok MUST take a frame-max of 4,096", cites="connection.tune-ok.frame-max/minimum")
def _(s):
    s.other(frame_max=4096).sync()


@refusal("connection.tune-ok MUST refuse a frame-max below 4,096", "connection socket",
         cites="connection.tune-ok.frame-max/minimum")
def _(s):
    s.other(frame_max=4095)


@refusal("connection.tune-ok MUST close at a higher frame-max than was offered", "connection socket",
         cites="connection.tune-ok.frame-max/upper-limit")
def _(s):
    s.other(frame_max=s.tune.frame_max + 1)


@refusal("connection.tune-ok MUST close at a higher channel-max than was offered", "connection socket",
         cites="connection.tune-ok.channel-max/upper-limit")
def _(s):
    s.other(channel_max=s.tune.channel_max + 1)


@refusal("connection.tune-ok must keep a client to its channel-max", "connection")
def _(s):
    client = s.other(channel_max=2)
    client.call("channel.open", 2)
    client.call("channel.open", 3)


@rule("connection.open MUST keep vhosts apart", cites="connection.open.virtual-host/separation")
def _(s):
    queue, other = s.queue(), s.other(s.vhost())
    other.publish(queue)
    with closes("channel", 404):
        other.count(queue)
    expect(s.count(queue), 0)


@refusal("connection.open must refuse a vhost that is not there", "connection", 402, 530)
def _(s):
    target = copy.copy(s.target)
    target.vhost = s.name()
    s.other(target)


@refusal("connection.open SHOULD refuse a vhost that the user has no permission for", "connection", 403, 530,
         cites="connection.open.virtual-host/security")
def _(s):
    target = s.vhost()
    target.http("DELETE", "permissions", target.vhost, target.user)
    s.other(target)


@rule("connection.close must be answered by close-ok")
def _(s):
    s.other().call("connection.close", reply_code=200)


@rule("connection.close must name the method that has caused it")
def _(s):
    try:
        s.call("channel.open")
    except Closed as closed:
        return expect((closed.method.class_id, closed.method.method_id), (20, 10))
    raise AssertionError("it is accepted")


@rule("connection.close MUST have other methods passed over afterwards, and a close answered",
      cites="connection.close/stability")
def _(s):
    queue, client = s.name(), s.other()
    client.answers_close = False
    with closes("connection"):
        client.call("channel.open")
    client.write(codec.method_frame(1, "queue.declare", {"queue": queue, "durable": True}))
    client.call("connection.close")
    assert not s.exists("queue", queue)
