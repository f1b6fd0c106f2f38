"""Permissions, and a new secret for an open connection."""

from conformance.checks import expect
from conformance.waiting import until

from .frames import FIRST, NEXT, Code, Key, string, table
from .stage import in_fresh_vhost

COMMANDS = {
    "create": lambda client: client.create("new"),
    "delete": lambda client: client.delete("new"),
    "create super": lambda client: client.create_super_stream("super", ["part"]),
    "route": lambda client: client.ask(Key.ROUTE, string("part"), string("super")).code(),
    "partitions": lambda client: client.ask(Key.PARTITIONS, string("super")).code(),
    "delete super": lambda client: client.ask(Key.DELETE_SUPER_STREAM, string("super")).code(),
    "publish": lambda client: client.declare("s"),
    "subscribe": lambda client: client.subscribe("s", NEXT),
    "sequence": lambda client: client.sequence("s", "writer"),
    "offset": lambda client: client.stored("s", "reader"),
    "stats": lambda client: client.ask(Key.STATS, string("s")).code(),
    "resolve": lambda client: client.ask(Key.RESOLVE_OFFSET, string("s"), FIRST, table({})).code(),
}
NEED = {"configure": {"create", "delete", "create super", "delete super"},
        "write": {"create super", "route", "publish"},
        "read": {"create super", "subscribe", "sequence", "offset", "stats", "resolve"}}


@in_fresh_vhost("each command needs the permissions that it needs in RabbitMQ")
def commands(place):
    guest = place.writer()
    for permission, wanted in NEED.items():
        place.add_user(f"no-{permission}", **{permission: ""})
        client = place.connect(f"no-{permission}")
        expect({name for name, command in COMMANDS.items() if command(client) == Code.ACCESS_REFUSED}, wanted)
        client.store("s", permission, 100)
        expect(client.stored("s", permission), Code.ACCESS_REFUSED if permission == "read" else 100)
    expect(guest.stored("s", "read"), Code.NO_OFFSET)


@in_fresh_vhost("a super stream with one forbidden partition is not created at all")
def partitions(place):
    place.add_user("partial", configure="^(super|allowed)$")
    expect(place.connect("partial").create_super_stream("super", ["allowed", "forbidden"]), Code.ACCESS_REFUSED)
    expect(place.http("GET", "queues", place.vhost), [])
    assert "super" not in [exchange["name"] for exchange in place.http("GET", "exchanges", place.vhost)]


@in_fresh_vhost("narrower permissions end the publishers and subscriptions that they forbid, and no others")
def narrowed(place):
    place.add_user("narrowed")
    client = place.connect("narrowed")
    for number, stream in enumerate(["kept", "lost"]):
        expect({client.create(stream), client.declare(stream, "", number), client.subscribe(stream, NEXT, number)},
               {Code.OK})
    place.add_user("narrowed", write="kept", read="kept")
    expect((client.lost_stream(), client.log_in("narrowed", "narrowed")), ("lost", Code.OK))
    client.send([b"refused"], publisher=1)
    expect((client.refusals(), client.unsubscribe(1)), ({1: Code.NO_PUBLISHER}, Code.NO_SUBSCRIPTION))
    client.publish([b"accepted"])
    expect(client.chunk().messages, [b"accepted"])


@in_fresh_vhost("clearing the permissions ends a publisher and a subscription that are idle")
def cleared(place):
    place.add_user("cleared")
    writer, reader = place.connect("cleared"), place.connect("cleared")
    expect({writer.create("s"), writer.declare("s"), reader.subscribe("s")}, {Code.OK})
    place.http("DELETE", "permissions", place.vhost, "cleared")
    expect((writer.lost_stream(), reader.lost_stream()), ("s", "s"))
    expect({writer.declare("s"), reader.subscribe("s")}, {Code.ACCESS_REFUSED})


@in_fresh_vhost("an idle reader gets no message that is published after it has lost its permission")
def nothing_after(place):
    place.add_user("revoked")
    writer, reader = place.writer(), place.connect("revoked")
    expect(reader.subscribe("s", NEXT), Code.OK)
    place.http("DELETE", "permissions", place.vhost, "revoked")
    writer.publish([b"forbidden"])
    expect((reader.lost_stream(), reader.has_got(Key.DELIVER)), ("s", False))


@in_fresh_vhost("the log has the reasons for a refused Metadata and for dropped offsets, but only ten in a minute")
def logged(place):
    place.add_user("logged", read="^missing$", write="")
    client = place.connect("logged")
    client.locate("hidden")
    client.store("missing", "reader", 1)
    for offset in range(100):
        client.store("hidden", "reader", offset)
    client.locate("hidden")
    place.connect("logged").locate("the-end")
    until("the last line", lambda: "'the-end'" in place.broker.log.read_text())
    lines = [line for line in place.broker.log.read_text().splitlines() if "'hidden'" in line or "'missing'" in line]
    expect(len(lines), 10)
    assert "a request is refused" in lines[0] and "refused for user 'logged'" in lines[0], lines[0]
    assert all("an offset is not stored" in line for line in lines[1:]), lines


@in_fresh_vhost("a new secret that is wrong, or of another user or mechanism, ends the connection")
def bad_secret(place):
    place.add_user("renewing")
    for wanted, login in ((Code.LOGIN_FAILED, ("renewing", "wrong")), (Code.USER_CHANGED, ("guest", "guest")),
                          (Code.MECHANISM_CHANGED, ("renewing", "renewing", "AMQPLAIN"))):
        client = place.connect("renewing")
        expect(client.log_in(*login), wanted)
        client.ending()
