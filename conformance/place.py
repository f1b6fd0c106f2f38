"""A vhost of a broker that a check has started, and the decorators that give a check such a vhost."""

import contextlib
import functools
import itertools
import urllib.error
from collections.abc import Callable, Iterator, Sequence
from typing import Any, ClassVar, Self

from .broker import Broker
from .checks import check
from .modules import SHARED
from .targets import Target
from .wire import client as wire

EVERYTHING = dict.fromkeys(("configure", "write", "read"), ".*")
_vhosts = (f"v{number}" for number in itertools.count())


class Vhost(contextlib.ExitStack):
    """Its clients are dropped when it is left. A suite's subclass names its listeners and makes its clients."""

    usual_listeners: ClassVar[Sequence[str]] = ()
    usual_settings: ClassVar[Sequence[str]] = ()
    _shared: ClassVar[Any] = None

    def __init__(self, broker: Any, vhost: str = "/") -> None:
        super().__init__()
        self.broker, self.vhost, self.host = broker, vhost, broker.host
        self.target = Target(f"amqp://{self.host}:{broker.port}", f"http://{self.host}:{broker.management_port}")
        self.target.vhost = vhost
        self.http = self.target.http

    @classmethod
    @contextlib.contextmanager
    def own_broker(cls, *settings: str, listeners: Sequence[str] | None = None, kind: Any = Broker) -> Iterator[Self]:
        """Starts a Broker or a Cluster, yields its default vhost, and expects it to stop without a complaint."""
        listeners = cls.usual_listeners if listeners is None else listeners
        with kind(settings=[*cls.usual_settings, *settings], listeners=listeners) as broker, cls(broker) as place:
            yield place

    @classmethod
    def share(cls, *settings: str, kind: Any = Broker) -> None:
        """Starts the broker of in_fresh_vhost(). Without this call, the first such check starts a single node."""
        cls._shared = SHARED.enter_context(cls.own_broker(*settings, kind=kind))

    @classmethod
    def in_fresh_vhost(cls, about: str) -> Callable[[Callable[[Self], None]], None]:
        """Registers a check that gets a new vhost of the shared broker."""
        def fresh() -> Vhost:
            if cls._shared is None:
                cls.share()
            return cls._shared.add_vhost()
        return _check_within(about, fresh)

    @classmethod
    def with_settings(cls, about: str, *settings: str) -> Callable[[Callable[[Self], None]], None]:
        """Registers a check that gets the default vhost of a broker of its own."""
        return _check_within(about, lambda: cls.own_broker(*settings))

    @functools.cached_property
    def amqp(self) -> wire.Client:
        client = wire.Client(self.target)
        self.callback(client.drop)
        return client

    def tap(self, key: str, exchange: str = "amq.topic", **arguments: Any) -> str:
        """Binds a new exclusive queue of `amqp`, and returns its name."""
        name = self.amqp.call("queue.declare", exclusive=True, arguments=arguments).queue
        self.amqp.call("queue.bind", queue=name, exchange=exchange, routing_key=key)
        return name

    def add_vhost(self, name: str | None = None) -> Self:
        name = next(_vhosts) if name is None else name
        self.http("PUT", "vhosts", name, body={})
        self.http("PUT", "permissions", name, "guest", body=EVERYTHING)
        added = type(self)(self.broker, name)
        self.enter_context(added)
        return added

    def add_user(self, name: str, password: str | None = None, **permissions: str) -> None:
        """The usual password is the name. Also changes the permissions of a user who exists."""
        self.http("PUT", "users", name, body={"password": password or name, "tags": ""})
        self.http("PUT", "permissions", self.vhost, name, body=EVERYTHING | permissions)

    def queue(self, name: str) -> Any:
        """What the HTTP API says of the queue, or None."""
        try:
            return self.http("GET", "queues", self.vhost, name)
        except urllib.error.HTTPError as error:
            if error.code != 404:
                raise
            return None


def _check_within(about: str, context: Callable[[], contextlib.AbstractContextManager[Any]]) -> Callable[..., None]:
    def register(function: Callable[[Any], None]) -> None:
        @check(about)
        def run() -> None:
            with context() as place:
                function(place)
    return register
