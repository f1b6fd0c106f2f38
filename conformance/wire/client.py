"""An AMQP connection over a raw socket that hides nothing and forbids nothing. Its calls wait for their answers."""

import collections
import contextlib
import socket
import struct
import time
import types

from conformance.replay import codec
from conformance.replay.methods import WITH_CONTENT
from conformance.waiting import SLOWDOWN

PATIENCE = 30.0 * SLOWDOWN
CAPABILITIES = dict.fromkeys(["publisher_confirms", "basic.nack", "consumer_cancel_notify", "connection.blocked",
                              "authentication_failure_close"], True)


class Method(types.SimpleNamespace):
    """`name`, `channel` and its fields; with content also `properties`, `body`, and `frames`: their payloads' sizes."""


class Closed(Exception):
    """By the broker. `scope`: channel, connection, or socket when it has said nothing."""

    def __init__(self, scope, method=None):
        self.scope, self.method, self.code = scope, method, method.reply_code if method else None
        super().__init__(f"{scope} closed" + (f": {self.code} {method.reply_text}" if method else ""))


class Client:
    """With channel 1 open, unless `handshake` is False. `tuning`: what connection.tune-ok says."""

    def __init__(self, target, handshake=True, **tuning):
        self.target, self.frame_max, self.heartbeats = target, 131072, 0
        self.socket = socket.create_connection((target.host, target.port), PATIENCE)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")
        self.unasked = collections.deque()  # what has come and was not waited for
        self.answers_close = True
        if handshake:
            self.greet()
            self.log_in()
            self.open(**tuning)

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        if not kind:
            with contextlib.suppress(Closed, OSError, ValueError):
                self.call("connection.close")
        self.drop()

    def drop(self):
        self.input.close()
        self.socket.close()

    def greet(self):
        self.write(codec.PROTOCOL_HEADER)
        self.start = self.wait("connection.start")
        return self.start

    def log_in(self, **fields):
        usual = {"client_properties": {"capabilities": CAPABILITIES}, "mechanism": "PLAIN", "locale": "en_US",
                 "response": f"\0{self.target.user}\0{self.target.password}"}
        self.send("connection.start-ok", **usual | fields)
        self.tune = self.wait("connection.tune")
        return self.tune

    def open(self, **tuning):
        tuning = {"channel_max": self.tune.channel_max, "frame_max": self.tune.frame_max or 131072} | tuning
        self.frame_max = tuning["frame_max"]
        self.send("connection.tune-ok", **tuning)
        self.call("connection.open", virtual_host=self.target.vhost)
        self.call("channel.open")

    # ---- frames ----

    def write(self, octets):
        with contextlib.suppress(ConnectionError):  # what the broker has said before is still to be read
            self.socket.sendall(octets)

    def _read(self, count):
        with contextlib.suppress(ConnectionError):
            if len(octets := self.input.read(count)) == count:
                return octets
        raise Closed("socket")

    def frame(self):
        """Type, channel, payload. Each is held to what the specification says of all frames."""
        kind, channel, size = struct.unpack(">BHI", self._read(7))
        assert kind in (1, 2, 3, 8) and size + 8 <= self.frame_max, f"a frame of type {kind} and {size} octets"
        payload = self._read(size)
        assert self._read(1) == b"\xce", "a frame without its end"
        return kind, channel, payload

    def _frame_of(self, due):
        while (frame := self.frame())[0] == codec.HEARTBEAT:
            self.heartbeats += 1
        assert frame[0] == due, f"a frame of type {frame[0]} in place of {due}"
        return frame[1:]

    def receive(self):
        channel, payload = self._frame_of(codec.METHOD)
        name, fields = codec.decode_method(payload)
        method = Method(name=name, channel=channel, **fields)
        if name in WITH_CONTENT:
            header = codec.Reader(self._frame_of(codec.HEADER)[1])
            assert header.take(4) == b"\0\x3c\0\0", "a content header of another class, or with a weight"
            missing, parts = header.number("Q"), []
            method.properties = codec.decode_properties(header)
            while missing > 0:
                parts.append(self._frame_of(codec.BODY)[1])
                missing -= len(parts[-1])
            method.body, method.frames = b"".join(parts), [len(part) for part in parts]
        if name.endswith(".close"):
            if self.answers_close:
                self.send(f"{name}-ok", channel)
            raise Closed(name.split(".")[0], method)
        return method

    # ---- methods ----

    def send(self, name, channel=None, **fields):
        usual = 0 if name.startswith("connection.") else 1
        self.write(codec.method_frame(usual if channel is None else channel, name, fields))

    def wait(self, *names):
        for method in self.unasked:
            if method.name in names:
                self.unasked.remove(method)
                return method
        while (method := self.receive()).name not in names:
            self.unasked.append(method)
        return method

    def call(self, name, channel=None, **fields):
        self.send(name, channel, **fields)
        return self.wait(f"{name}-ok", "basic.get-empty")

    def publish(self, *message, **fields):
        self.write(self.message(*message, **fields))

    def message(self, key, body=b"x", exchange="", channel=1, mandatory=False, immediate=False, **properties):
        fields = {"exchange": exchange, "routing_key": key, "mandatory": mandatory, "immediate": immediate}
        header = struct.pack(">HHQ", 60, 0, len(body)) + codec.encode_properties(properties)
        step = self.frame_max - 8
        return b"".join([codec.method_frame(channel, "basic.publish", fields),
                         codec.frame(codec.HEADER, channel, header),
                         *(codec.frame(codec.BODY, channel, body[at:at + step]) for at in range(0, len(body), step))])

    def sync(self, channel=1):
        """The channel has handled what was sent on it."""
        self.call("exchange.declare", channel, exchange="amq.direct", passive=True)

    def count(self, queue):
        return self.call("queue.declare", queue=queue, passive=True).message_count

    def get(self, queue, no_ack=True):
        """Waits for a message."""
        return until(f"a message in {queue}", lambda: self._get(queue, no_ack))

    def _get(self, queue, no_ack):
        answer = self.call("basic.get", queue=queue, no_ack=no_ack)
        return answer if answer.name == "basic.get-ok" else None

    def drain(self, queue):
        """The bodies of what is there now."""
        return [message.body for message in iter(lambda: self._get(queue, True), None)]

    def consume(self, queue, channel=1, **fields):
        return self.call("basic.consume", channel, queue=queue, **fields).consumer_tag

    def deliveries(self, count):
        return [self.wait("basic.deliver") for _ in range(count)]

    def confirmed(self, count):
        """Waits until so many publishes are acknowledged, which are all that the channel has made."""
        while (answer := self.wait("basic.ack", "basic.nack")).delivery_tag < count and answer.name == "basic.ack":
            pass
        assert answer.name == "basic.ack", f"message {answer.delivery_tag} was refused"


def until(what, condition, patience=PATIENCE):
    """Its first true result."""
    deadline, pause = time.monotonic() + patience, 0.002
    while not (result := condition()):
        assert time.monotonic() < deadline, f"waited in vain for {what}"
        time.sleep(pause := min(2 * pause, 0.1))
    return result
