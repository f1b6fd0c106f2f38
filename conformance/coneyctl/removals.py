"""What the log says about queues that are purged and deleted."""

from checks import check, expect

from conformance.broker import Broker
from conformance.replay.player import Player
from conformance.waiting import until


@check("the log names the user, the queue and the number of messages of each purge and deletion")
def logged():
    with Broker() as node:
        for queue in ("amqp", "http"):
            node.api("PUT", f"/queues/%2F/{queue}", {"durable": True})
            for _ in range(3):
                node.publish(queue, "m")
        node.api("DELETE", "/queues/%2F/http/contents?count=1")
        node.api("DELETE", "/queues/%2F/http/contents")
        node.api("DELETE", "/queues/%2F/http")
        player = Player(node, {"vhost": "/"})
        player.perform({"do": {"op": "open"}, "got": []})
        for method in ("queue.purge", "queue.delete"):
            player.perform({"do": {"op": "method", "method": method, "args": {"queue": "amqp"}},
                            "got": [{}]})
        player.close()
        until("the log", lambda: "deleted queue 'amqp'" in node.log.read_text())
        lines = [line for line in node.log.read_text().splitlines() if "(messages: " in line]
        expect([line.split(" has ")[1] for line in lines if "user 'guest'" in line],
               ["purged the head of queue 'http' in vhost '/' (messages: 1)",
                "purged queue 'http' in vhost '/' (messages: 2)", "deleted queue 'http' in vhost '/' (messages: 0)",
                "purged queue 'amqp' in vhost '/' (messages: 3)", "deleted queue 'amqp' in vhost '/' (messages: 0)"])
