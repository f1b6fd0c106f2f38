"""Users of a backend on three nodes."""

import functools

from conformance.checks import check, expect
from conformance.cluster import Cluster
from conformance.modules import SHARED
from conformance.waiting import PATIENCE, until

from .by_http import rules
from .servers import Key, WebServer
from .stage import LoginBroker

KEY = Key("cluster")
VIEWER = ("viewer", "viewer!")


@functools.cache
def shared():
    server = SHARED.enter_context(WebServer(rules))
    cluster = Cluster(settings=["auth_backends.1 = internal", "auth_backends.2 = oauth2", "auth_backends.3 = http",
                                "auth_oauth2.resource_server_id = rabbitmq",
                                f"auth_oauth2.signing_keys.cluster = {KEY.file()}", *server.backend_settings()],
                      kind=LoginBroker)
    return server, SHARED.enter_context(cluster), cluster.nodes


@check("a session holds at every node, until its logout or until the backend refuses the user")
def sessions():
    server, _, nodes = shared()
    for name, password in (VIEWER, ("", KEY.token("rabbitmq.tag:management"))):
        cookie = nodes[0].log_in(name, password)
        expect([node.api("GET", "/whoami", login=None, headers=cookie)[1]["name"] for node in nodes],
               [name or "alice"] * 3)
        nodes[1].api("DELETE", "/login", login=None, headers=cookie)
        expect([node.api("GET", "/whoami", login=None, headers=cookie)[0] for node in nodes], [401] * 3)
    cookie = nodes[0].log_in(*VIEWER)
    for answer, status in (((500, ""), 503), ("allow management", 200), ("deny", 401)):
        server.answer = lambda _, answer=answer: answer if _.path == "/user" else "allow"
        until(status,
              lambda status=status: nodes[2].api("GET", "/whoami", login=None, headers=cookie)[0] == status, 0.2)
    server.answer = rules
    until("the end at every node",
          lambda: {node.api("GET", "/whoami", login=None, headers=cookie)[0] for node in nodes} == {401}, 0.2)


@check("every node gives a user of a backend the reporter's findings, with as much as that user may read")
def findings():
    def names_holder(node):
        found = node.api("GET", "/coney/findings", login=VIEWER)[1]["findings"]
        return {one["name"]: "has held the message" in one["reason"] for one in found
                if one["kind"] == "not_acknowledging" and "since" in one}

    _, _, nodes = shared()
    wanted = {"stuck": True, "stuck.secret": False}
    nodes[0].api("PUT", "/parameters/threshold/%2F/stuck", {"value": {"pattern": "^stuck", "max-ack-pause": 5}})
    with nodes[0].connect("guest", "guest") as connection:
        channel = connection.channel()
        for queue in wanted:
            channel.queue_declare(queue, durable=True, auto_delete=True)
            channel.basic_consume(queue, lambda *_: None)
            channel.basic_publish("", queue, b"")
        until("the findings", lambda: all(names_holder(node) == wanted for node in nodes), 0.5, 3 * PATIENCE)


@check("a request that another node answers keeps the caller's permissions")
def forwarded():
    _, cluster, nodes = shared()
    elsewhere = {"durable": True, "node": cluster.name_of(1)}
    expect([nodes[0].api("PUT", f"/queues/%2F/{name}", elsewhere, VIEWER)[0] for name in ("far", "secret")], [201, 401])
    expect(nodes[0].api("GET", "/queues/%2F/far", login=VIEWER)[1]["node"], cluster.name_of(1))
    with nodes[2].connect(*VIEWER) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.basic_publish("", "far", b"m")
        assert channel.basic_get("far")[0]
        until("the unacked message",
              lambda: nodes[0].api("GET", "/coney/queues/%2F/far/unacked", login=VIEWER)[1]["messages"])


@check("replays, the audit log and the history apply the permissions of a backend's user")
def after_an_incident():
    def replay(login):
        path = "/coney/queues/%2F/dead/replays"
        expect(nodes[1].api("POST", path, {}, login)[0], 202)
        until("the end", lambda: nodes[2].api("GET", path, login=login)[1][0]["state"] == "finished")
        return nodes[2].api("GET", path, login=login)[1][0]["moved"]

    def replayers(login):
        entries = nodes[2].api("GET", "/coney/audit?action=replay_ended", login=login)[1]["entries"]
        return {one["user"] for one in entries}

    _, _, nodes = shared()
    with nodes[0].connect("guest", "guest") as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("dead", durable=True)
        channel.queue_declare("work", durable=True,
                              arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"})
        channel.basic_publish("", "work", b"m")
        channel.basic_reject(channel.basic_get("work")[0].delivery_tag, requeue=False)
        until("the dead letter", lambda: channel.queue_declare("dead", passive=True).method.message_count)
    reader, stranger = (KEY.token(f"rabbitmq.tag:management rabbitmq.read:{vhost}/* rabbitmq.configure:{vhost}/*")
                        for vhost in ("%2F", "other"))
    expect([replay(reader), replay(VIEWER)], [0, 1])
    until("the entry", lambda: replayers(reader) == replayers(VIEWER) == {"viewer"})
    expect(replayers(stranger), set())
    expect([nodes[2].api("GET", "/coney/history/queues/%2F/dead", login=one)[0] for one in (reader, VIEWER, stranger)],
           [200, 200, 404])


@check("a client of the backend keeps a replicated queue across a change of leader")
def replicated():
    _, cluster, nodes = shared()
    with nodes[0].connect("", KEY.token()) as connection:
        connection.channel().queue_declare("replicated", durable=True, arguments={"x-queue-type": "quorum"})
    with nodes[1].connect(*VIEWER) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.basic_publish("", "replicated", b"before")
        cluster.kill_node(0)
        channel.basic_publish("", "replicated", b"after")
        expect([connection.channel().basic_get("replicated")[2] for _ in range(2)], [b"before", b"after"])
    cluster.restart_node(0)
    until("the backends of all nodes", lambda: len(nodes[0].api("GET", "/coney/login/backends")[1]) == 6)
