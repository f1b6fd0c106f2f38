"""What the log says about queues that are purged and deleted."""

from checks import check, expect

from conformance.node import Node, becomes_true
from conformance.replay.player import Player


@check("the log names the user, the queue and the number of messages of each purge and deletion")
def logged():
    with Node() as node:
        for queue in ("amqp", "http"):
            node.http("PUT", f"/api/queues/%2F/{queue}", {"durable": True})
            for _ in range(3):
                node.publish(queue, "m")
        node.http("DELETE", "/api/queues/%2F/http/contents?count=1")
        node.http("DELETE", "/api/queues/%2F/http/contents")
        node.http("DELETE", "/api/queues/%2F/http")
        player = Player(node, {"vhost": "/"})
        player.perform({"do": {"op": "open"}, "got": []})
        for method in ("queue.purge", "queue.delete"):
            player.perform({"do": {"op": "method", "method": method, "args": {"queue": "amqp"}},
                            "got": [{}]})
        player.close()
        becomes_true(lambda: "deleted queue 'amqp'" in node.broker.log.read_text())
        lines = [line for line in node.broker.log.read_text().splitlines() if "(messages: " in line]
        expect([line.split(" has ")[1] for line in lines if "user 'guest'" in line],
               ["purged the head of queue 'http' in vhost '/' (messages: 1)",
                "purged queue 'http' in vhost '/' (messages: 2)", "deleted queue 'http' in vhost '/' (messages: 0)",
                "purged queue 'amqp' in vhost '/' (messages: 3)", "deleted queue 'amqp' in vhost '/' (messages: 0)"])
