"""The opening of a connection, and the address that the broker advertises."""

from conformance.checks import expect

from .frames import Code, Key, blob, numbers, string, table
from .stage import in_fresh_vhost


@in_fresh_vhost("each refused opening gets its own code, and ends the connection")
def refusals(place):
    for wanted, opening in ((Code.LOGIN_FAILED, ("guest", "wrong")), (Code.VHOST_REFUSED, ("guest", "guest", "none")),
                            (Code.UNKNOWN_MECHANISM, ("guest", "guest", "/", "UNHEARD-OF"))):
        client = place.dial()
        expect(client.enter(*opening), wanted)
        client.ending()
    client = place.dial()
    client.greet()
    expect(client.ask(Key.SASL_AUTHENTICATE, string("PLAIN"), blob(b"no separators")).code(), Code.SASL_ERROR)
    client.ending()


@in_fresh_vhost("a command before the end of the opening closes the connection, and has no effect")
def too_early(place):
    fresh, greeted, logged_in = place.dial(), place.dial(), place.dial()
    greeted.greet()
    logged_in.greet()
    logged_in.log_in("guest", "guest")
    for client in fresh, greeted, logged_in:
        client.write(Key.CREATE, numbers("I", 1), string("early"), table({}))
        client.ending()
    expect([queue["name"] for queue in place.http("GET", "queues") if queue["name"] == "early"], [])


@in_fresh_vhost("by default, a single node advertises the address that each client has reached")
def advertised(place):
    place.writer()
    for host in "127.0.0.1", "127.0.0.77":
        client, port = place.dial(host), place.broker.ports["stream"]
        expect(client.enter("guest", "guest", place.vhost), Code.OK)
        expect((client.opened["advertised_host"], client.opened["advertised_port"]), (host, str(port)))
        expect(client.locate("s"), ((host, port), []))
