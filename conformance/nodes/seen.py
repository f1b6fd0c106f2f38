"""Lists, sums, health checks and commands of any node are about the whole cluster."""

import contextlib
import json
import signal
import subprocess
import sys
import urllib.parse
import urllib.request

import pika
from scene import channel_at, cluster, coneyctl, refusal, run, until, without

from conformance.broker import SLOWDOWN, binary
from conformance.checks import check, expect, run_all
from conformance.replay import management
from conformance.waiting import freeze

ALL = range(len(cluster.nodes))
NAMES = [cluster.name_of(number) for number in ALL]
QUORUM = {"x-queue-type": "quorum"}


def ask(number, method, path, body=None, auth="guest:guest"):
    request = {"method": method, "path": f"/api/{path}", "body": body, "auth": auth, "show": True}
    [answer] = management.request(cluster.nodes[number], request)
    return answer["status"], answer["body"]


def get(number, path):
    status, body = ask(number, "GET", path)
    expect((path, status), (path, 200))
    return body


def everywhere(path, see, wanted):
    for number in ALL:
        with contextlib.suppress(AssertionError):
            until(path, lambda number=number: see(get(number, path)) == wanted)
        expect((number, see(get(number, path))), (number, wanted))


def nodes_of(rows):
    return sorted(row["node"] for row in rows)


def metric(number, name, query=""):
    node = cluster.nodes[number]
    with urllib.request.urlopen(f"http://{node.host}:{node.metrics_port}/metrics{query}") as answer:
        return next(float(line.split()[1]) for line in answer.read().decode().splitlines()
                    if line.startswith(name + " "))


def fill(channel, queue, count, arguments=None):
    channel.queue_declare(queue, durable=True, arguments=arguments)
    for _ in range(count):
        channel.basic_publish("", queue, b"m")


@check("sums count each message once, and the metrics of the nodes add up to them")
def sums():
    with channel_at(0) as one, channel_at(1) as two:
        fill(one, "plain", 3)
        fill(two, "quorum", 4, QUORUM)
        everywhere("overview", lambda all_: (all_["queue_totals"].get("messages"), all_["message_stats"].get("publish"),
                                             all_["object_totals"]["connections"]), (7, 7, 2))
        for name, each in (("queue_messages", [3, 4, 0]), ("queues", [1, 1, 0]), ("connections", [1, 1, 0])):
            expect([metric(number, f"rabbitmq_{name}") for number in ALL], each)
            expect(metric(2, f"rabbitmq_{name}", "?scope=cluster"), sum(each))
        one.basic_publish("", "quorum", b"m")
        everywhere("queues/%2F/quorum", lambda queue: queue.get("publishers", 0) > 0, True)


@check("a connection is listed by all nodes at once, and closed through any")
def connections():
    with channel_at(1) as channel:
        for number in ALL:
            expect(nodes_of(get(number, "connections")), [NAMES[1]])
        everywhere("channels", nodes_of, [NAMES[1]])
        expect(get(0, "connections")[0]["client_properties"]["product"], "Pika Python Client Library")
        expect(get(0, f"coney/nodes/{NAMES[1]}/departure")["connections"], 1)
        expect(coneyctl("close_all_connections", "of this node", number=0).strip(), "Closed 0 connections")
        coneyctl("close_connection", coneyctl("list_connections", "pid", "-s").strip(), "enough", number=2)
        expect(refusal(lambda: channel.connection.sleep(20)), (320, "CONNECTION_FORCED - enough"))
    everywhere("connections", len, 0)


@check("a user sees and closes no more through another node than at its own")
def rights():
    ask(0, "PUT", "users/ann", {"password": "secret", "tags": "management"})
    with channel_at(1):
        name = urllib.parse.quote(get(0, "connections")[0]["name"])
        expect(ask(0, "GET", "connections", auth="ann:secret"), (200, []))
        for method, path in (("DELETE", f"connections/{name}"), ("GET", f"nodes/{NAMES[1]}/memory")):
            expect(ask(0, method, path, auth="ann:secret")[0], 401)
        ask(0, "DELETE", "connections/username/guest", auth="ann:secret")
        expect(len(get(0, "connections")), 1)


@check("consumers of all nodes stand with their queue, with what they hold, and are cancelled through any")
def consumers():
    for queue, arguments in (("one", {}), ("several", QUORUM)):
        with channel_at(0) as home, channel_at(1) as first, channel_at(2) as second:
            fill(home, queue, 2, {**arguments, "x-single-active-consumer": True})
            first.basic_consume(queue, lambda *_: None, consumer_tag="first")
            second.basic_consume(queue, lambda *_: None, consumer_tag="second")
            everywhere(f"queues/%2F/{queue}",
                       lambda row: sorted((each["channel_details"]["node"], each["activity_status"])
                                          for each in row.get("consumer_details", [])),
                       [(NAMES[1], "single_active"), (NAMES[2], "waiting")])
            everywhere(f"coney/queues/%2F/{queue}/unacked",
                       lambda held: [each["consumer_tag"] for each in held["messages"]], ["first"] * 2)
            expect(ask(0, "DELETE", f"consumers/%2F/{queue}/second")[0], 204)
            everywhere("consumers", lambda rows: [row["consumer_tag"] for row in rows], ["first"])


@check("each node shows the memory, the listeners and the alarms of the others")
def nodes():
    pids = [str(node.process.pid) for node in cluster.nodes]
    everywhere("nodes", lambda rows: [row["os_pid"] for row in rows], pids)
    expect(get(0, f"nodes/{NAMES[2]}?columns=os_pid"), {"os_pid": pids[2]})
    expect(get(0, f"nodes/{NAMES[2]}/memory")["memory"]["total"]["rss"] > 0, True)
    coneyctl("set_vm_memory_high_watermark", "absolute", "1", number=2)
    try:
        status = json.loads(coneyctl("cluster_status", "--formatter", "json"))
        expect([each["port"] for name in NAMES for each in status["listeners"][name] if each["protocol"] == "amqp"],
               [node.port for node in cluster.nodes])
        expect((nodes_of(status["alarms"]), nodes_of(get(0, "coney/alarms"))), ([NAMES[2]], [NAMES[2]]))
        expect([ask(0, "GET", f"health/checks/{name}")[0] for name in ("alarms", "local-alarms")], [503, 200])
        expect([subprocess.run([*cluster.tool(), name], check=False, capture_output=True).returncode
                for name in ("check_alarms", "check_local_alarms")], [69, 0])
    finally:
        coneyctl("set_vm_memory_high_watermark", "0.6", number=2)


@check("clients and queues of a lost node leave the lists, and it knows those of the others when it is back")
def lost():
    expect(ask(0, "PUT", "queues/%2F/third", {"durable": True, "node": NAMES[2]})[0], 201)
    expect(coneyctl("list_queues", "--local", "name", "-s", number=2).split(), ["third"])
    with channel_at(0) as channel:
        channel.basic_consume("quorum", lambda *_: None, consumer_tag="stays")
        with contextlib.suppress(pika.exceptions.AMQPError), channel_at(2), without(2):
            until("its connection to go", lambda: nodes_of(get(1, "connections")) == [NAMES[0]])
            until("its queue to be down", lambda: coneyctl("list_queues", "--offline", "name", "-s") == "third\n")
            expect(get(0, "vhosts/%2F")["cluster_state"][NAMES[2]], "nodedown")
            expect(ask(0, "GET", f"nodes/{NAMES[2]}/memory")[0], 503)
        everywhere("queues/%2F/quorum", lambda row: [each["consumer_tag"] for each in row.get("consumer_details", [])],
                   ["stays"])


@check("queues are sorted by their node, and say when they have no majority")
def minority():
    rows = get(0, "queues?sort=node&page=1&page_size=9")["items"]
    expect([row["node"] for row in rows], nodes_of(rows))
    with without(1, 2):
        until("the state", lambda: get(0, "queues/%2F/quorum")["state"] == "minority")
    everywhere("nodes", lambda rows: ["mem_used" in row for row in rows], [True] * 3)


@check("a metric counts the nodes that cannot be reached")
def unreachable():
    def await_count(count):
        until(f"{count} unreachable nodes", lambda: metric(0, "rabbitmq_unreachable_cluster_peers_count") == count)

    with without(2):
        await_count(1)
    await_count(0)
    everywhere("nodes", lambda rows: ["mem_used" in row for row in rows], [True] * 3)


@check("pages are answered while a node stands still")
def still():
    freeze(cluster.nodes[2].process)
    try:
        expect(["mem_used" in row for row in get(0, "nodes")], [True, True, False])
    finally:
        cluster.nodes[2].process.send_signal(signal.SIGCONT)


@check("a publisher that outruns a fast consumer has the state flow, and so has its channel")
def flow():
    if SLOWDOWN > 1:
        print("# skipped: a sanitized broker cannot deliver the 200,000 messages a second of a fast consumer")
        return
    node = cluster.nodes[0]
    load = [binary().parent / "coney-bench", "--uri", f"amqp://{node.host}:{node.port}", "throughput", "--identical",
            "--time", "60",
            "--prefetch", "1000", "--ack-every", "100", "--max-backlog", "0"]
    with subprocess.Popen(load, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as clients:
        try:
            for path in ("connections", "channels"):
                until(f"flow among {path}", lambda path=path: any(row["state"] == "flow" for row in get(1, path)))
        finally:
            clients.send_signal(signal.SIGINT)


if __name__ == "__main__":
    sys.exit(run(run_all))
