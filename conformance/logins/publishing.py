"""Replays, moves and HTTP publishes need the rights of the same publish over AMQP."""

import pika

from conformance.checks import check, expect

from .tenants import GUEST, VIEWER, Queues, add_user, change, fresh


def setting():
    """The requests go to another node than the one that has the queues."""
    _, _, nodes = fresh()
    return nodes[1], Queues(nodes[0])


def write_death(queues, exchange, key="open", headers=(), **properties):
    death = {"queue": queues.work, "reason": "expired", "exchange": exchange, "routing-keys": [key]}
    queues.channel.basic_publish("", queues.dead, b"m",
                                 pika.BasicProperties(headers={"x-death": [death], **dict(headers)}, **properties))


def replay(node, queues, login):
    """Returns how many messages have gone back, and how many were refused."""
    change(node, "POST", f"{queues.path}/replays", {}, login)
    ended = queues.outcome()
    expect((ended["state"], ended["total"]), ("finished", ended["moved"]))
    return ended["moved"], sum(row["messages"] for row in ended["staying"] if row["obstacle"] == "access_refused")


def move(node, queues, login, **body):
    status, answer = node.api("POST", f"{queues.path}/move", body, login)
    return (answer["moved"], answer["stopped"]) if status == 200 else status


def user_of_topics(node, queues, pattern):
    login = add_user(node)
    change(node, "PUT", f"/topic-permissions/%2F/{login[0]}", {"exchange": queues.events, "write": pattern, "read": ""})
    return login


@check("a replay needs write permission on the former exchange, and a way from there to the queue")
def exchanges():
    node, queues = setting()
    queues.kill(["open"])
    for exchange in (queues.events, "", "amq.fanout"):
        write_death(queues, exchange)
    binder = add_user(node, write="^(work|amq.fanout)")
    groups = node.api("GET", f"{queues.path}/dead-letters", login=binder)[1]["groups"]
    expect({group["obstacle"] for group in groups}, {"access_refused"})
    expect(replay(node, queues, binder), (0, 4))
    expect(replay(node, queues, add_user(node, write="^(work|events)")), (2, 2))
    expect(replay(node, queues, add_user(node)), (2, 0))


@check("a replay needs the topic permission for each key, also from a backend")
def topics():
    for is_internal in (True, False):
        node, queues = setting()
        queues.kill(["secret", *(f"open.{n}" for n in range(30))])
        for header in ("CC", "BCC"):
            write_death(queues, queues.events, headers={header: ["secret"]})
        expect(replay(node, queues, user_of_topics(node, queues, "^open") if is_internal else VIEWER), (30, 3))


@check("only the broker's own x-death header returns another's user_id, or names an internal exchange")
def own_header():
    node, queues = setting()
    queues.channel.exchange_declare("inner", "fanout", internal=True)
    queues.channel.queue_bind(queues.work, "inner")
    queues.channel.queue_declare("before", durable=True, arguments={"x-dead-letter-exchange": "inner"})
    queues.channel.basic_publish("", "before", b"m", pika.BasicProperties(user_id="guest"))
    for queue in ("before", queues.work, queues.dead):
        delivery = next(queues.channel.consume(queue))[0]
        queues.channel.cancel()
        queues.channel.basic_reject(delivery.delivery_tag, requeue=queue == queues.dead)
    write_death(queues, "inner")
    write_death(queues, queues.events, user_id="guest")
    expect(replay(node, queues, add_user(node)), (1, 2))
    expect(replay(node, queues, GUEST), (1, 1))


@check("a move passes another's user_id on only for an impersonator, or back to its queue")
def user_ids():
    node, queues = setting()
    queues.kill(["open"] * 2, user_id="guest")
    login = add_user(node)
    for target in ({"exchange": queues.events}, {"destination_queue": Queues(node).work}):
        expect(move(node, queues, login, **target), (0, "access_refused"))
    expect(move(node, queues, login, destination_queue=queues.work, count=1), (1, None))
    expect(move(node, queues, add_user(node, "management,impersonator"), exchange=queues.events), (1, None))


@check("a move to a topic exchange goes up to the first key that is refused")
def moved_topics():
    for is_internal in (True, False):
        node, queues = setting()
        for key in ("open.1", "open.2", "secret"):
            write_death(queues, "", headers={"CC": [key]})
        login = user_of_topics(node, queues, "^(open|dead)") if is_internal else VIEWER
        expect(move(node, queues, login, exchange=queues.events), (2, "access_refused"))
        expect(move(node, queues, login, exchange=queues.events, routing_key="open"), (0, "access_refused"))


@check("an HTTP publish is refused as over AMQP")
def published():
    def publish(login, exchange, key, **properties):
        body = {"routing_key": key, "properties": properties, "payload": "", "payload_encoding": "string"}
        return node.api("POST", f"/exchanges/%2F/{exchange}/publish", body, login)[0]

    node, queues = setting()
    for login in (user_of_topics(node, queues, "^open"), VIEWER):
        expect({publish(login, queues.events, "secret"), publish(login, "amq.rabbitmq.trace", "open"),
                publish(login, queues.events, "open", headers={"CC": ["secret"]}),
                publish(login, queues.events, "open", headers={"BCC": ["secret"]}),
                publish(login, queues.events, "open", user_id="guest")}, {400})
        expect(publish(login, queues.events, "open"), 200)
    expect(publish(add_user(node, write="^work"), "amq.default", queues.work), 400)
    expect(queues.length(queues.work), 2)


@check("sending delayed messages early needs write permission on their exchange")
def delayed():
    node, queues = setting()
    queues.channel.exchange_declare("later", "x-delayed-message", arguments={"x-delayed-type": "direct"})
    expect([node.api("POST", "/coney/delayed/%2F/later/send", {}, add_user(node, write=write))[0]
            for write in ("^$", "^later$")], [401, 200])
