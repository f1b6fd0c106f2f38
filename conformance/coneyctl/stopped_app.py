"""stop_app, start_app and what may be done in between."""

import socket
import subprocess

from checks import check, expect
from conformance.replay.player import Player
from conformance.broker import Broker, accepts
from conformance.waiting import until


def declare(node, queue):
    expect(node.api("PUT", f"/queues/%2F/{queue}", {"durable": True})[0], 201)


def begin(node, *words):
    """Starts coneyctl without waiting for its end."""
    return subprocess.Popen([*node.tool(), *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                            stdin=subprocess.DEVNULL, text=True)


def payloads(node, queue):
    status, body = node.api("POST", f"/queues/%2F/{queue}/get", {
        "count": 10, "ackmode": "ack_requeue_true", "encoding": "auto"})
    assert status == 200, (status, body)
    return [message["payload"] for message in body]


@check("stop_app closes connections and listeners, start_app brings everything back")
def there_and_back():
    with Broker() as node:
        declare(node, "kept")
        node.publish("kept", "before")
        node.ctl("add_user", "someone", "secret")
        player = Player(node, {"vhost": "/"})
        player.perform({"do": {"op": "open"}, "got": []})
        pid = node.process.pid
        node.ctl("stop_app")
        expect(node.run("stop_app").returncode, 0)  # once more
        closed = player.perform({"do": {"op": "drain", "ms": 100}, "got": [{}]})["got"]
        player.close()
        expect(closed[0]["args"]["reply_code"], 320)
        expect((accepts(node.port), accepts(node.management_port)), (False, False))
        node.ctl("start_app")
        expect(node.run("start_app").returncode, 0)
        expect(node.process.pid, pid)
        expect(payloads(node, "kept"), ["before"])
        expect("someone" in node.ctl("list_users"), True)
        expect(accepts(node.port), True)


@check("a stopped node answers for itself and says why it does nothing else")
def stopped():
    with Broker() as node:
        node.ctl("stop_app")
        expect(node.run("ping").returncode, 0)
        expect(node.run("check_running", name="rabbitmq-diagnostics").returncode, 69)
        for words in (["list_queues"], ["list_users"], ["add_vhost", "v"], ["delete_vhost", "v"],
                      ["status"], ["eval", "application:get_env(rabbit, channel_max)."]):
            done = node.run(*words)
            expect((words, done.returncode), (words, 64))
            expect((words, "start_app" in done.stderr), (words, True))
        expect(node.run("reset", "-n", "other@host").returncode, 69)
        node.ctl("start_app")
        expect(node.run("check_running", name="rabbitmq-diagnostics").returncode, 0)


@check("await_startup waits for start_app")
def await_startup():
    with Broker() as node:
        node.ctl("stop_app")
        expect(node.run("wait", "--timeout", "0.2").returncode, 75)
        waiting = [begin(node, "-q", "await_startup"), begin(node, "-q", "wait", "/run/coney.pid")]
        expect([each.poll() for each in waiting], [None, None])
        node.ctl("start_app")
        expect(waiting[0].communicate(timeout=30)[0], "")
        expect("are running on node" in waiting[1].communicate(timeout=30)[0], True)
        expect([each.returncode for each in waiting], [0, 0])


@check("a node that cannot start again says why and may be tried once more")
def start_fails():
    with Broker() as node:
        declare(node, "kept")
        node.ctl("stop_app")
        with socket.socket() as taken:
            taken.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            taken.bind(("127.0.0.1", node.port))
            taken.listen()
            done = node.run("start_app")
            expect(done.returncode, 70)
            expect(str(node.port) in done.stderr and "in use" in done.stderr, True)
            expect(node.alive(), True)
        node.ctl("start_app")
        expect(node.ctl_json("list_queues"), [{"name": "kept", "messages": 0}])
        log = node.log
        log.write_text(log.read_text().replace("[critical]", "[expected]"))


@check("reset forgets everything, but only of a node whose app is stopped")
def reset():
    with Broker() as node:
        declare(node, "gone")
        node.publish("gone", "lost")
        refused = node.run("reset")
        expect((refused.returncode, "stop_app" in refused.stderr), (64, True))
        expect(payloads(node, "gone"), ["lost"])
        for command in ("reset", "force_reset"):
            node.ctl("stop_app")
            node.ctl(command)
            node.ctl("start_app")
            expect(node.ctl_json("list_queues"), [])
            expect([user["user"] for user in node.ctl_json("list_users")], ["guest"])
            declare(node, "gone")
        node.publish("gone", "again")
        expect(payloads(node, "gone"), ["again"])


@check("stop ends the process of a stopped node, and SIGTERM does")
def ends():
    with Broker() as node:
        node.ctl("stop_app")
        node.ctl("stop")
        expect(node.await_exit(), 0)
    with Broker() as node:
        node.ctl("stop_app")
        node.process.terminate()
        expect(node.await_exit(), 0)


@check("clients and tools that come meanwhile cannot hinder it")
def many_times():
    with Broker() as node:
        declare(node, "kept")
        for round_ in range(5):
            node.publish("kept", str(round_))
            tools = [begin(node, "list_queues", "name", "messages") for _ in range(3)]
            stop = begin(node, "stop_app")
            expect((stop.communicate(timeout=30)[0].splitlines()[-1:], stop.returncode)[1], 0)
            for tool in tools:
                tool.communicate(timeout=30)
            node.ctl("start_app")
        expect(payloads(node, "kept"), [str(n) for n in range(5)])
        until("the count", lambda: node.ctl_json("list_queues") == [{"name": "kept", "messages": 5}])
