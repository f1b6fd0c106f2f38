"""The keys `stomp.*`, heartbeats and time limits."""

import time

from conformance.checks import expect

from .stage import in_fresh_vhost, with_settings


@with_settings("a client without a login or a host gets the default user and vhost",
               "stomp.default_user = device", "stomp.default_pass = device", "stomp.default_vhost = plant",
               "stomp.hide_server_info = true")
def defaults(place):
    plant = place.add_vhost("plant")
    plant.add_user("device")
    client = place.attempt(None, host=None)
    assert "server" not in client.expect("CONNECTED").headers
    client.call("SEND", destination="/queue/q", user_id="device")
    expect(plant.queue_names(), ["q"])


@with_settings("a frame can end without a line feed", "stomp.trailing_lf = false")
def no_line_feed(place):
    client = place.attempt()
    client.write("DISCONNECT", receipt="r")
    while client.take(1) != b"\0":
        pass
    expect(client.take(7), b"RECEIPT")


@in_fresh_vhost("a number may have blanks, and an ACK may repeat the length of its message")
def slips(place):
    client = place.connect()
    client.call("SUBSCRIBE", id="s", destination="/queue/q", ack="client", prefetch_count=" 1 ")
    for body in "first", "second":
        client.call("SEND", body, destination="/queue/q")
    client.link.sendall(f"ACK\nid:{client.message().headers['ack']}\ncontent-length:5\n\n\0".encode())
    expect(client.bodies(1), ["second"])


@with_settings("anonymous_login_user = none demands a login", "anonymous_login_user = none")
def no_default(place):
    expect(place.attempt(None).expect("ERROR").headers["message"], "Bad CONNECT")
    place.connect()


@with_settings("implicit_connect takes a first frame of any size, but not after a refused login",
               "stomp.implicit_connect = true")
def implicit(place):
    place.dial().call("SEND", "x" * 100_000, destination="/queue/q")
    refused = place.attempt(passcode="wrong")
    refused.expect("ERROR")
    expect(refused.refused("SEND", destination="/queue/q"), "Illegal command")
    expect([len(body) for body in place.drain("q")], [100_000])


@with_settings("the topic exchange and the meaning of NACK can be changed",
               "stomp.default_topic_exchange = amq.direct", "stomp.default_nack_requeue = false")
def other_meanings(place):
    client = place.connect()
    client.call("SUBSCRIBE", destination="/topic/k", id="s", ack="client", prefetch_count=1)
    for body in b"first", b"second":
        place.amqp.publish("k", body, "amq.direct")
    first = client.message()
    expect(first.headers["destination"], "/topic/k")
    client.call("NACK", id=first.headers["ack"])
    expect(client.bodies(1), ["second"])


@with_settings("max_frame_size and max_message_size both apply",
               "stomp.max_frame_size = 3000", "max_message_size = 2000")
def sizes(place):
    for size, message in (2001, "precondition_failed"), (3000, "Frame too large"):
        client = place.connect()
        client.call("SEND", "x" * 2000, destination="/topic/t")
        client.write("SEND", "x" * size, destination="/topic/t")
        error = client.expect("ERROR")
        expect(error.headers["message"], message)
    assert b"3000 bytes that stomp.max_frame_size allows" in error.body, error


@with_settings("a smaller limit applies before the login", "stomp.max_frame_size_unauthenticated = 100")
def size_before_login(place):
    error = place.attempt(padding="x" * 100).expect("ERROR")
    expect(error.headers["message"], "Frame too large")
    assert b"100 bytes that stomp.max_frame_size_unauthenticated allows" in error.body, error
    place.connect().call("SEND", "x" * 100, destination="/topic/t")


@with_settings("a client that does not log in is dropped", "stomp.login_timeout = 500")
def login_timeout(place):
    client = place.dial()
    client.link.settimeout(8)  # The default limit is longer.
    client.expect_end()


@with_settings("a consumer timeout cancels the subscription and returns its message", "consumer_timeout = 1000")
def consumer_timeout(place):
    place.fill("q", 1)
    client = place.connect()
    client.call("SUBSCRIBE", destination="/queue/q", id="s", ack="client")
    expect(client.expect("ERROR").headers["message"], "Server cancelled subscription")
    expect(place.drain("q"), ["0"])


@in_fresh_vhost("heartbeats keep a connection, and their absence ends it")
def heartbeats(place):
    silent, lively = place.connect(heart_beat="1000,0"), place.connect(heart_beat="1000,1000")
    end = time.monotonic() + 4  # This is longer than the broker waits.
    while time.monotonic() < end:
        lively.link.sendall(lively.take(1))
    silent.expect_end()
    lively.call("SEND", destination="/topic/t")
