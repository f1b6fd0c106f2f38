"""A blocking client of AMQP 1.0 on the engine of Qpid Proton. The caller decides on credit, and sees encoded messages.

Each link has a session of its own, so a refusal that ends a session affects only that link. A client reads its socket
only while one of its calls waits.
"""

import contextlib
import dataclasses
import functools
import select
import socket
import urllib.parse
import uuid
from collections.abc import Callable
from typing import Any

import proton
from proton import Delivery, Described, Endpoint, Link, Message, symbol

from conformance.waiting import until

_OUTCOMES = {Delivery.ACCEPTED: "accepted", Delivery.RELEASED: "released", Delivery.REJECTED: "rejected"}


class Refused(Exception):
    """The broker has ended a link, a session or the connection. Proton names the condition if the socket failed."""

    def __init__(self, condition: proton.Condition | None) -> None:
        self.condition = str(condition.name) if condition else ""
        self.text = (condition.description or "") if condition else ""
        super().__init__(f"{self.condition}: {self.text}")


def refusal(action: Callable[[], object]) -> Refused | None:
    try:
        action()
    except Refused as refused:
        return refused
    return None


def address_of(kind: str, *names: str) -> str:
    return "/".join(["", kind, *(urllib.parse.quote(name, safe="") for name in names)])


def at_queue(name: str) -> str:
    return address_of("queues", name)


def at_exchange(name: str, *key: str) -> str:
    return address_of("exchanges", name, *key)


def described(descriptor: str, value: Any) -> Described:
    return Described(symbol(descriptor), value)


FROM_FIRST = {symbol("rabbitmq:stream-offset-spec"): described("rabbitmq:stream-offset-spec", "first")}


def durable(body: bytes, **fields: Any) -> Message:
    """The body is one data section."""
    return Message(body, inferred=True, durable=True, **fields)


@dataclasses.dataclass
class Received:
    encoded: bytes
    delivery: Delivery

    @functools.cached_property  # Proton 0.40 gives out views of the body, which last only as long as the Message.
    def message(self) -> Message:
        message = Message()
        message.decode(self.encoded)
        return message

    @property
    def body(self) -> bytes:
        return bytes(self.message.body)


@dataclasses.dataclass
class Sender:
    client: Client
    link: proton.Sender

    def start(self, message: Message | bytes) -> Delivery:
        """Sends without waiting for the outcome. Bytes are an encoded message."""
        self.client.wait("credit", lambda: self.link.credit > 0, self.link)
        delivery = self.link.delivery(uuid.uuid4().hex)
        self.link.stream(message.encode() if isinstance(message, Message) else message)
        self.link.advance()
        if self.link.snd_settle_mode == Link.SND_SETTLED:
            delivery.settle()
        self.client.flush()
        return delivery

    def outcome(self, delivery: Delivery) -> str:
        self.client.wait("an outcome", lambda: delivery.settled, self.link)
        state = _OUTCOMES[delivery.remote_state]
        delivery.settle()
        return state

    def send(self, message: Message | bytes) -> str:
        """Returns accepted, released or rejected."""
        return self.outcome(self.start(message))


@dataclasses.dataclass
class Receiver:
    client: Client
    link: proton.Receiver

    @property
    def address(self) -> str:
        return self.link.remote_source.address

    def grant(self, credit: int) -> Receiver:
        self.link.flow(credit)
        self.client.flush()
        return self

    def take(self, count: int, outcome: Any = Delivery.ACCEPTED) -> list[Received]:
        """Waits for so many deliveries, and settles each unless `outcome` is None. It grants no credit."""
        return [self._take_one(outcome) for _ in range(count)]

    def _take_one(self, outcome: Any) -> Received:
        link = self.link
        self.client.wait("a delivery", lambda: link.current and not link.current.partial, link)
        delivery = link.current
        received = Received(bytes(link.recv(delivery.pending)), delivery)
        link.advance()
        if outcome is not None:
            delivery.update(outcome)
            delivery.settle()
            self.client.flush()
        return received

    def drain(self, credit: int) -> list[Received]:
        """Grants more credit, and accepts what arrives until the broker has used or returned all of it."""
        self.link.drain(credit)
        self.client.wait("the end of a drain", lambda: not self.link.draining(), self.link)
        return self.take(self.link.queued)

    def detach(self) -> None:
        self.link.close()
        self.client.wait("detach", lambda: self.link.state & Endpoint.REMOTE_CLOSED)


class Client(contextlib.AbstractContextManager["Client"]):
    """Its calls raise Refused. With `tls`, the broker's certificate has to name localhost."""

    def __init__(self, host: str, port: int, user: str = "guest", password: str = "guest", vhost: str = "/", *,
                 mechanism: str = "PLAIN", tls: proton.SSLDomain | None = None) -> None:
        self.socket = socket.create_connection((host, port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.connection, self.transport = proton.Connection(), proton.Transport()
        self.connection.container, self.connection.hostname = str(uuid.uuid4()), f"vhost:{vhost}"
        self.connection.user, self.connection.password = user, password
        self.connection.properties = {symbol("product"): "conformance"}
        sasl = self.transport.sasl()
        sasl.allow_insecure_mechs = True
        sasl.allowed_mechs(mechanism)
        if tls:
            proton.SSL(self.transport, tls).peer_hostname = "localhost"
        self.transport.bind(self.connection)
        self.connection.open()
        try:
            self.wait("open", lambda: self.connection.state & Endpoint.REMOTE_ACTIVE)
            self._begin()  # A broker that refuses a connection sends `open` before its `close`.
        except BaseException:
            self.socket.close()
            raise

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        if self.connection.state & Endpoint.LOCAL_CLOSED:
            return
        self.connection.close()
        with contextlib.closing(self.socket), contextlib.suppress(Refused):
            self.wait("close", lambda: self.connection.state & Endpoint.REMOTE_CLOSED)

    def flush(self) -> None:
        while (size := self.transport.pending()) > 0:
            with contextlib.suppress(ConnectionError):  # The next read reports it.
                self.socket.sendall(self.transport.peek(size))
            self.transport.pop(size)

    def _read(self) -> None:
        room = self.transport.capacity()
        if not select.select([self.socket] if room > 0 else [], [], [], 0.05)[0]:
            return
        data = b""
        with contextlib.suppress(ConnectionError):
            data = self.socket.recv(room)
        with contextlib.suppress(proton.TransportException):  # The transport keeps the condition.
            self.transport.push(data) if data else self.transport.close_tail()

    def wait(self, what: str, condition: Callable[[], object], link: Link | None = None) -> None:
        """Raises Refused if the connection ends first, or `link` or its session."""
        def has_come() -> bool:
            self.flush()
            if condition():
                return True
            for endpoint in [*([link, link.session] if link else []), self.connection]:
                if endpoint.state & Endpoint.REMOTE_CLOSED:
                    raise Refused(endpoint.remote_condition)
            if self.transport.capacity() < 0:
                raise Refused(self.transport.condition)
            self._read()
            return False

        until(what, has_come, pause=0)

    def ending(self, link: Link | None = None) -> Refused | None:
        """Waits until the broker ends the connection, or `link` or its session."""
        return refusal(lambda: self.wait("the broker to end it", lambda: False, link))

    def _begin(self) -> proton.Session:
        session = self.connection.session()
        session.open()
        self.wait("begin", lambda: not session.state & Endpoint.REMOTE_UNINIT)
        return session

    def _attach(self, link: Link) -> None:
        link.open()
        terminus = link.remote_target if link.is_sender else link.remote_source
        self.wait("attach", lambda: terminus.type != proton.Terminus.UNSPECIFIED, link)

    def sender(self, address: str | None) -> Sender:
        link = self._begin().sender(uuid.uuid4().hex)
        link.target.address, link.snd_settle_mode = address, Link.SND_UNSETTLED
        self._attach(link)
        return Sender(self, link)

    def receiver(self, address: str, filters: dict[symbol, Described] | None = None) -> Receiver:
        link = self._begin().receiver(uuid.uuid4().hex)
        link.source.address, link.snd_settle_mode = address, Link.SND_UNSETTLED
        if filters:
            link.source.filter.put_dict(filters)
        self._attach(link)
        return Receiver(self, link)

    def temporary_queue(self) -> Receiver:
        link = self._begin().receiver(uuid.uuid4().hex)
        link.source.dynamic = True
        self._attach(link)
        return Receiver(self, link)

    def direct_replies(self) -> Receiver:
        link = self._begin().receiver(uuid.uuid4().hex)
        link.source.dynamic, link.snd_settle_mode = True, Link.SND_SETTLED
        link.source.expiry_policy = proton.Terminus.EXPIRE_WITH_LINK
        link.source.capabilities.put_object(
            proton.Array(proton.UNDESCRIBED, proton.Data.SYMBOL, symbol("rabbitmq:volatile-queue")))
        self._attach(link)
        return Receiver(self, link)

    def manage(self, method: str, path: str, body: Any = None) -> tuple[int, Any]:
        """Sends a request to the management node, and returns the status and the body of its answer."""
        session = self._begin()
        requests, answers = session.sender("management"), session.receiver("management")
        for link in requests, answers:
            link.source.address = link.target.address = "/management"
            link.snd_settle_mode, link.properties = Link.SND_SETTLED, {symbol("paired"): True}
            self._attach(link)
        receiver = Receiver(self, answers).grant(1)
        encoded = Message(body, id="request", address=path, subject=method, reply_to="$me").encode()
        # Proton leaves out the body section if the body is None.
        Sender(self, requests).start(encoded + (b"\x00\x53\x77\x40" if body is None else b""))
        answer = receiver.take(1, None)[0].message
        session.close()
        return int(answer.subject), answer.body

    def change(self, method: str, path: str, body: Any = None) -> Any:
        """Like manage(), for a request that has to succeed. Returns the body."""
        status, answer = self.manage(method, path, body)
        assert status < 300, (method, path, status, answer)
        return answer

    def declare(self, queue: str, kind: str = "classic", arguments: dict[str, Any] | None = None) -> Any:
        return self.change("PUT", at_queue(queue), {"arguments": {"x-queue-type": kind, **(arguments or {})}})

    def bind(self, queue: str, exchange: str, key: str = "") -> None:
        self.change("POST", "/bindings",
                    {"source": exchange, "destination_queue": queue, "binding_key": key, "arguments": {}})
