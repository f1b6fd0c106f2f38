"""A blocking client of the stream protocol over a raw socket."""

import collections
import contextlib
import itertools
import socket
from collections.abc import Iterable, Mapping, Sequence
from typing import Self

from conformance.checks import expect
from conformance.waiting import PATIENCE

from .frames import ANSWER, FIRST, Chunk, Code, Fields, Key, blob, frame, listed, numbers, string, strings, table

Address = tuple[str, int]


class Closed(Exception):
    """The broker has closed the socket."""


def publish_frame(publisher: int, entries: Mapping[int, bytes], version: int = 1) -> bytes:
    """`entries` has the encoded entry of each publishing id."""
    return frame(Key.PUBLISH, numbers("B", publisher), listed([numbers("Q", n) + entries[n] for n in entries]),
                 version=version)


class Client:
    def __init__(self, link: socket.socket) -> None:
        self.link = link
        self.link.settimeout(PATIENCE)
        self.link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = link.makefile("rb")
        # The frames that have come while the client waited for another key.
        self.early: dict[int, collections.deque[Fields]] = collections.defaultdict(collections.deque)
        self.correlations = itertools.count(1)
        self.opened: dict[str, str] = {}

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.drop()

    def drop(self) -> None:
        self.input.close()
        self.link.close()

    # --- frames ---

    def write(self, key: int, *fields: bytes) -> None:
        self.link.sendall(frame(key, *fields))

    def _receive(self, size: int) -> Fields:
        with contextlib.suppress(ConnectionError):
            if len(content := self.input.read(size)) == size:
                return Fields(content)
        raise Closed

    def _read(self) -> None:
        fields = self._receive(self._receive(4).number("I"))
        self.early[fields.numbers("HH")[0]].append(fields)

    def take(self, key: int) -> Fields:
        while not self.early[key]:
            self._read()
        return self.early[key].popleft()

    def ask(self, key: Key, *fields: bytes) -> Fields:
        """Returns what follows the correlation id of the answer."""
        correlation = next(self.correlations)
        self.write(key, numbers("I", correlation), *fields)
        answer = self.take(key | ANSWER)
        expect(answer.number("I"), correlation)
        return answer

    def has_got(self, key: int) -> bool:
        """Says whether such a frame has come before the answer to a request that this call makes."""
        self.ask(Key.PARTITIONS, string("no super stream"))
        return bool(self.early[key])

    def ending(self) -> tuple[Code, str] | None:
        """Waits for the end of the connection. Returns the code and the reason of the broker's Close, if any."""
        close = None
        with contextlib.suppress(Closed, ConnectionError):
            fields = self.take(Key.CLOSE)
            correlation, close = fields.number("I"), (fields.code(), fields.string())
            self.write(Key.CLOSE | ANSWER, numbers("IH", correlation, Code.OK))
            while True:
                self._read()
        return close

    # --- opening ---

    def greet(self) -> list[str]:
        """Returns the login mechanisms."""
        expect(self.ask(Key.PEER_PROPERTIES, table({"product": "conformance"})).code(), Code.OK)
        answer = self.ask(Key.SASL_HANDSHAKE)
        expect(answer.code(), Code.OK)
        return answer.listed(answer.string)

    def log_in(self, user: str, password: str, mechanism: str = "PLAIN") -> Code:
        """On an open connection, this renews the secret."""
        response = f"\0{user}\0{password}" if mechanism == "PLAIN" else ""
        return self.ask(Key.SASL_AUTHENTICATE, string(mechanism), blob(response.encode())).code()

    def open(self, vhost: str = "/", frame_max: int | None = None, heartbeat: int = 0) -> Code:
        self.offer = self.take(Key.TUNE).numbers("II")
        self.write(Key.TUNE | ANSWER, numbers("II", self.offer[0] if frame_max is None else frame_max, heartbeat))
        answer = self.ask(Key.OPEN, string(vhost))
        if (code := answer.code()) == Code.OK:
            self.opened = answer.table()
        return code

    def enter(self, user: str, password: str, vhost: str = "/", mechanism: str = "PLAIN", **tuning: int) -> Code:
        """Does the whole opening, up to the first refusal."""
        self.greet()
        code = self.log_in(user, password, mechanism)
        return self.open(vhost, **tuning) if code == Code.OK else code

    # --- streams ---

    def create(self, stream: str, **arguments: object) -> Code:
        return self.ask(Key.CREATE, string(stream), table(arguments)).code()

    def delete(self, stream: str) -> Code:
        return self.ask(Key.DELETE, string(stream)).code()

    def create_super_stream(self, name: str, partitions: Sequence[str]) -> Code:
        """Each partition's name is also its binding key."""
        return self.ask(Key.CREATE_SUPER_STREAM, string(name), strings(partitions), strings(partitions),
                        table({})).code()

    def locate(self, stream: str) -> tuple[Address | None, list[Address]]:
        """Returns the leader and the replicas."""
        answer = self.ask(Key.METADATA, strings([stream]))
        nodes = dict(answer.listed(lambda: (answer.number("H"), (answer.string(), answer.number("I")))))
        expect((answer.number("I"), answer.string()), (1, stream))
        answer.code()
        return nodes.get(answer.number("H")), sorted(answer.listed(lambda: nodes[answer.number("H")]))

    def stats(self, stream: str) -> dict[str, int]:
        answer = self.ask(Key.STATS, string(stream))
        expect(answer.code(), Code.OK)
        return dict(answer.listed(lambda: (answer.string(), answer.number("q"))))

    def lost_stream(self) -> str:
        """Waits until the broker says that a stream is no longer available, and returns its name."""
        update = self.take(Key.METADATA_UPDATE)
        expect(update.code(), Code.UNAVAILABLE)
        return update.string()

    # --- publishing ---

    def declare(self, stream: str, name: str = "", publisher: int = 0) -> Code:
        return self.ask(Key.DECLARE_PUBLISHER, numbers("B", publisher), string(name), string(stream)).code()

    def send(self, messages: Iterable[bytes], first_id: int = 1, publisher: int = 0) -> list[int]:
        """Sends one frame, and returns its publishing ids."""
        entries = dict(enumerate(map(blob, messages), first_id))
        self.link.sendall(publish_frame(publisher, entries))
        return list(entries)

    def await_confirms(self, ids: Sequence[int]) -> None:
        confirmed: list[int] = []
        while len(confirmed) < len(ids):
            confirm = self.take(Key.CONFIRM)
            confirmed += confirm.numbers(f"{confirm.numbers('BI')[1]}Q")
        expect(sorted(confirmed), sorted(ids))

    def publish(self, messages: Iterable[bytes], first_id: int = 1, publisher: int = 0) -> None:
        self.await_confirms(self.send(messages, first_id, publisher))

    def refusals(self) -> dict[int, Code]:
        """Waits for a PublishError, and returns the code of each of its publishing ids."""
        error = self.take(Key.PUBLISH_ERROR)
        error.number("B")
        return dict(error.listed(lambda: (error.number("Q"), error.code())))

    def sequence(self, stream: str, name: str) -> int | Code:
        return self._query(Key.QUERY_SEQUENCE, stream, name)

    # --- reading ---

    def subscribe(self, stream: str, start: bytes = FIRST, subscription: int = 0, credit: int = 1000,
                  **properties: object) -> Code:
        return self.ask(Key.SUBSCRIBE, numbers("B", subscription), string(stream), start, numbers("H", credit),
                        table(properties)).code()

    def unsubscribe(self, subscription: int = 0) -> Code:
        return self.ask(Key.UNSUBSCRIBE, numbers("B", subscription)).code()

    def chunk(self) -> Chunk:
        return Chunk.of(self.take(Key.DELIVER))

    def read_up_to(self, offset: int) -> dict[int, bytes]:
        """Returns the message at each offset, up to the end of the chunk that has this one."""
        messages: dict[int, bytes] = {}
        while offset not in messages:
            chunk = self.chunk()
            messages.update(enumerate(chunk.messages, chunk.offset))
        return messages

    def turn(self, start: bytes | None = FIRST) -> tuple[int, bool]:
        """Returns the subscription and the state in the next ConsumerUpdate. Answers unless `start` is None."""
        correlation, subscription, is_active = self.take(Key.CONSUMER_UPDATE).numbers("IBB")
        if start is not None:
            self.write(Key.CONSUMER_UPDATE | ANSWER, numbers("IH", correlation, Code.OK), start)
        return subscription, bool(is_active)

    def store(self, stream: str, name: str, offset: int) -> None:
        self.write(Key.STORE_OFFSET, string(name), string(stream), numbers("Q", offset))

    def stored(self, stream: str, name: str) -> int | Code:
        return self._query(Key.QUERY_OFFSET, stream, name)

    def _query(self, key: Key, stream: str, name: str) -> int | Code:
        answer = self.ask(key, string(name), string(stream))
        return answer.number("Q") if (code := answer.code()) == Code.OK else code
