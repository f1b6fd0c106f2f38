"""What the checks of incidents and of the inbox do with a node."""

from typing import Any

from conformance.broker import free_port
from conformance.nodes.joining import Peer, nodes, publish
from conformance.waiting import until

QUORUM = {"x-queue-type": "quorum"}
TO_DEAD = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
REPLAYS = "coney/queues/%2F/dead/replays"


def ask(node: Peer, path: str, method: str = "GET", body: Any = None, user: str = "guest") -> Any:
    """Returns the body of a successful answer, and otherwise the status."""
    status, answer = node.api(method, f"/{path}", body, (user, user))
    return answer if status < 300 else status


def entries(node: Peer, query: str, user: str = "guest") -> Any:
    return ask(node, f"coney/audit?{query}", user=user)["entries"]


def entry(node: Peer, query: str) -> Any:
    until(query, lambda: entries(node, query))
    return entries(node, query)[0]


def declare(node: Peer, name: str, arguments: dict[str, Any] | None = None) -> None:
    with node.channel() as channel:
        channel.queue_declare(name, durable=True, arguments=arguments)


def single_node(*settings: str) -> Any:
    return nodes(Peer(1, free_port(), ["cluster.secret = conformance", *settings]))


def kill_messages(node: Peer, queue: str, count: int, arguments: dict[str, Any] = QUORUM) -> list[bytes]:
    declare(node, queue, {**arguments, **TO_DEAD})
    bodies = [b"%d" % n for n in range(count)]
    with node.channel() as channel:
        before = channel.queue_declare("dead", durable=True, arguments=QUORUM).method.message_count
        publish(node, queue, *bodies)
        for _ in bodies:
            channel.basic_reject(channel.basic_get(queue)[0].delivery_tag, requeue=False)
        until("dead letters",
              lambda: channel.queue_declare("dead", passive=True).method.message_count == before + count)
    return bodies
