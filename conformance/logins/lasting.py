"""Streams and replays end with their login."""

import threading
import urllib.request

from conformance.checks import check, expect
from conformance.http_api import authorization
from conformance.waiting import until

from . import stage
from .by_http import rules
from .servers import WebServer
from .tenants import BOSS, GUEST, KEY, Queues, add_user, change, fresh

LIVE = "/coney/live?view=/vhosts&view=/queues/%252F"
STREAMS = ("/coney/log?backlog=0", "/events", LIVE)


class Stream:
    def __init__(self, node, path, headers):
        url = f"http://127.0.0.1:{node.management_port}/api{path}"
        reply = urllib.request.urlopen(urllib.request.Request(url, headers=headers))
        self.lines = []
        self.reader = threading.Thread(target=self.lines.extend, args=(reply,), daemon=True)
        self.reader.start()

    def count(self, text):
        return sum(text.encode() in line for line in self.lines)


def until_closed(streams):
    until("the end of the streams", lambda: not any(stream.reader.is_alive() for stream in streams))


def endings(node):
    """Yields the headers of an administrator's login, and the arguments of change() that end it."""
    for body in (None, {"password": "other", "tags": "administrator"}, {"password": "word", "tags": ""}):
        login = add_user(node, "administrator")
        yield authorization(login), ("PUT" if body else "DELETE", f"/users/{login[0]}", body)
    cookie = node.log_in(*GUEST)
    yield cookie, ("DELETE", "/login", None, None, cookie)


@check("a stream closes, and shows nothing more, when another node ends its login")
def streams_end():
    _, _, nodes = fresh()
    valid = [Stream(nodes[0], path, authorization(GUEST)) for path in STREAMS]
    for number, (headers, ending) in enumerate(endings(nodes[0])):
        streams, news = [Stream(nodes[0], path, headers) for path in STREAMS], f"afterwards-{number}"
        change(nodes[1], *ending)
        change(nodes[0], "PUT", f"/vhosts/{news}")
        until_closed(streams)
        expect([stream.count(news) for stream in streams], [0, 0, 0])
        until("the news", lambda news=news: all(stream.count(news) for stream in valid))


@check("a stream closes when its token expires")
def token_expires():
    _, _, nodes = fresh()
    until_closed([Stream(nodes[0], path, {"authorization": "Bearer " + KEY.token("rabbitmq.tag:administrator", 5)})
                  for path in STREAMS])


@check("streams wait for a failing backend, and do not repeat a password that it refuses")
def backend_refuses():
    server, _, nodes = fresh()
    streams = [Stream(nodes[0], path, authorization(BOSS)) for path in STREAMS]
    server.answer = lambda _: (500, "")
    until("the failure", lambda: streams[2].count('"status":503'))
    change(nodes[0], "PUT", "/vhosts/meanwhile")
    server.answer = rules
    until("the news", lambda: all(stream.count("meanwhile") for stream in streams))
    refused = []
    server.answer = lambda request: refused.append(request) or "deny"
    until_closed(streams)
    expect(len(refused), 1)


@check("a session does not repeat a password that its backend refuses")
def session_ends():
    server, _, nodes = fresh()
    cookie = nodes[1].log_in(*BOSS)
    server.answer = lambda _: "deny"
    change(nodes[1], "DELETE", "/coney/login/cache")
    server.take()
    expect([nodes[1].api("GET", "/whoami", login=None, headers=cookie)[0] for _ in range(3)], [401] * 3)
    expect(len(server.take()), 1)


@check("a stream does not repeat its password to the earlier backends of the chain")
def earlier_backends():
    with (WebServer(rules) as server,
          stage.node("auth_backends.1 = http", "auth_backends.2 = internal", *server.backend_settings()) as node):
        stream = Stream(node, LIVE, authorization(GUEST))
        node.ctl("clear_auth_backend_cache")
        server.take()
        seen = stream.count("data:")
        until("further views", lambda: stream.count("data:") > seen + 2)
        expect(server.take(), [])


def slow_replay(node, headers):
    queues = Queues(node).kill(["key"] * 60)
    change(node, "POST", f"{queues.path}/replays", {"rate": 2}, None, headers)
    until("the first message", lambda: queues.status()["moved"])
    return queues


@check("a replay stops with its login, also on the node that x-coney-node names")
def replays_end():
    _, cluster, nodes = fresh()
    for place in (0, 2):
        for headers, ending in endings(nodes[0]):
            queues = slow_replay(nodes[0], {**headers, "x-coney-node": cluster.name_of(place)})
            change(nodes[1], *ending)
            expect(queues.outcome()["stopped"], "access_refused")
            expect(queues.length(queues.dead) + queues.length(queues.work), 60)


@check("a replay goes no further than its user's permissions")
def permissions_end():
    _, _, nodes = fresh()
    for withdrawn in ("read", "write"):
        login = add_user(nodes[0])
        queues = slow_replay(nodes[0], authorization(login))
        change(nodes[1], "PUT", f"/permissions/%2F/{login[0]}",
               {"configure": ".*", "write": ".*", "read": ".*", withdrawn: "^$"})
        ended = queues.outcome()
        expect(ended["stopped"] or ended["staying"][0]["obstacle"], "access_refused")
