"""A cluster for the checks of the HTTP API's rights, with users of three backends and their queues."""

import functools
import itertools

import pika

from conformance.cluster import Cluster
from conformance.modules import SHARED
from conformance.waiting import until

from .by_http import rules
from .servers import Key, WebServer
from .stage import LoginBroker

KEY = Key("tenants")
GUEST, BOSS, VIEWER = ("guest", "guest"), ("boss", "boss!"), ("viewer", "viewer!")
_NUMBERS = itertools.count()


@functools.cache
def _shared():
    server = SHARED.enter_context(WebServer(rules))
    cluster = Cluster(settings=["auth_backends.1 = internal", "auth_backends.2 = oauth2", "auth_backends.3 = http",
                                "auth_oauth2.resource_server_id = rabbitmq",
                                f"auth_oauth2.signing_keys.tenants = {KEY.file()}", *server.backend_settings()],
                      kind=LoginBroker)
    return server, SHARED.enter_context(cluster), cluster.nodes


def fresh():
    """Returns the HTTP backend's server with its usual rules, the cluster and its nodes."""
    _shared()[0].answer = rules
    return _shared()


def change(node, method, path, body=None, login=GUEST, headers=None):
    status, answer = node.api(method, path, body, login, headers)
    assert status < 300, (path, status, answer)
    return answer


def add_user(node, tags="management", write=".*"):
    name = f"user-{next(_NUMBERS)}"
    change(node, "PUT", f"/users/{name}", {"password": "word", "tags": tags})
    change(node, "PUT", f"/permissions/%2F/{name}", {"configure": ".*", "write": write, "read": ".*"})
    return name, "word"


class Queues:
    """The queue `work` is bound to the topic exchange `events`, and its dead letters go to the queue `dead`."""

    def __init__(self, node):
        number = next(_NUMBERS)
        self.node, self.events, self.work, self.dead = node, f"events-{number}", f"work-{number}", f"dead-{number}"
        self.path = f"/coney/queues/%2F/{self.dead}"
        self.channel = SHARED.enter_context(node.connect(*GUEST, heartbeat=0)).channel()
        self.channel.confirm_delivery()
        self.channel.exchange_declare(self.events, "topic")
        self.channel.queue_declare(self.dead, durable=True)
        self.channel.queue_declare(self.work, durable=True,
                                   arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": self.dead})
        self.channel.queue_bind(self.work, self.events, "#")

    def length(self, queue):
        return self.channel.queue_declare(queue, passive=True).method.message_count

    def kill(self, keys, **properties):
        before = self.length(self.dead)
        for key in keys:
            self.channel.basic_publish(self.events, key, b"m", pika.BasicProperties(**properties))
            self.channel.basic_reject(self.channel.basic_get(self.work)[0].delivery_tag, requeue=False)
        until("the dead letters", lambda: self.length(self.dead) == before + len(keys))
        return self

    def status(self):
        return self.node.api("GET", f"{self.path}/replays")[1][0]

    def outcome(self):
        until("the end of the replay", lambda: self.status()["state"] not in ("counting", "running"))
        return self.status()
