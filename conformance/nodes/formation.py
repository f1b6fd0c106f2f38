"""Clusters as orchestrators and scripts start, ask, restart and reconfigure them."""

import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from checks import check, expect, run_all

from conformance.broker import BrokerFailed, free_port, start_together
from conformance.certificates import certificate
from conformance.nodes.joining import SECRET, Peer, cluster_of, drain, listing, nodes, publish, unstarted
from conformance.waiting import until

QUORUM = {"x-queue-type": "quorum"}


@check("a node whose discovery cannot work refuses its first start, and starts with a warning if it has data")
def never_silently_alone():
    consul = "cluster_formation.peer_discovery_backend = consul"
    try:
        Peer(1, free_port(), [SECRET, consul]).start().kill()
        raise AssertionError("the node has started")
    except BrokerFailed as failure:
        expect("would serve alone: the peer discovery backend consul is not supported" in str(failure), True)
    with nodes(Peer(1, free_port())) as (node,):
        node.configure(consul)
        node.restart_cleanly()
        expect("THIS NODE CANNOT FIND OTHER NODES" in node.log.read_text(), True)


@check("a waiting node is alive, says whom it waits for and why, and can be stopped and joined by hand")
def waiting():
    links = free_port()
    hurried = "cluster_formation.discovery_retry_limit = 1"
    made = Peer(1, links, [SECRET, hurried, *listing(1, 2, 3)]), Peer(2, links, ["cluster.secret = another"])
    with unstarted(*made, Peer(4, links)) as (pool, (one, two, four)):
        start_together([two, four])
        started = pool.submit(one.start)
        until("the wrong secret to be reported",
              lambda: "127.0.0.2: the peer does not know" in one.run("status", merged=True).stdout)
        for command in ("check_running", "status", "cluster_status"):
            expect("rabbit@127.0.0.3: Connection refused" in one.ctl(command), True)
        one.ctl("ping")
        expect((one.run("is_running").returncode, one.run("list_users").returncode), (69, 64))
        expect(one.ctl("eval", "rabbit_nodes:reached_target_cluster_size().").strip(), "false")
        one.ctl("join_cluster", four.name)
        started.result()
        expect(one.members(), [one.name, four.name])


@check("after a stop of all nodes, the first one answers while it waits for a majority")
def waiting_for_majority():
    with cluster_of(3) as made, concurrent.futures.ThreadPoolExecutor(1) as pool:
        for node in made:
            node.terminate()
        started = pool.submit(made[0].restart)
        until("an answer", lambda: "waiting for a majority" in made[0].run("check_running", merged=True).stdout)
        made[1].restart()
        started.result()


@check("any node serves alone after its retries, and the size hint holds until the others have joined it")
def first_alone():
    links = free_port()
    settings = [SECRET, "cluster_formation.discovery_retry_limit = 1", "cluster_formation.target_cluster_size_hint = 2"]
    with unstarted(Peer(1, links, [*settings, *listing(2)]), Peer(2, links, [*settings, *listing(1)])) as (_, made):
        for node, status, answer in ((made[1], 503, "false"), (made[0], 200, "true")):
            node.start()
            expect(node.request("GET", "/health/checks/reached-target-cluster-size", login=None).status, status)
            expect(node.ctl("eval", "rabbit_nodes:reached_target_cluster_size().").strip(), answer)


@check("a lone node keeps its queues under another name, and can be joined under it")
def renamed():
    links = free_port()
    with nodes(Peer(1, links), Peer(2, links)) as (one, two):
        with one.channel() as channel:
            channel.queue_declare("plain", durable=True)
            channel.queue_declare("quorum", durable=True, arguments=QUORUM)
        for queue in ("plain", "quorum"):
            publish(one, queue, b"kept")
        one.name = "renamed@127.0.0.1"
        one.configure(f"nodename = {one.name}")
        one.restart_cleanly()
        two.ctl("join_cluster", one.name)
        expect(two.members(), [two.name, one.name])
        expect([drain(two, queue) for queue in ("plain", "quorum")], [[b"kept"]] * 2)


@check("join_cluster needs no stop_app, erases nothing of a member, and leaves a node running if it fails")
def join_again():
    links = free_port()
    with nodes(Peer(1, links), Peer(2, links)) as (one, two):
        expect(two.run("join_cluster", "rabbit@127.0.0.9").returncode, 69)
        two.ctl("await_startup")
        two.ctl("join_cluster", one.name)
        with two.channel() as channel:
            channel.queue_declare("here", durable=True)
        publish(two, "here", b"kept")
        two.ctl("join_cluster", one.name)
        two.joins(one)
        expect(drain(two, "here"), [b"kept"])


@check("nodes with ports of their own share one address")
def one_address():
    ports = {name: free_port() for name in ("a", "b", "c")}
    shared = [SECRET, *(f"cluster.node_port.{name} = {port}" for name, port in ports.items()),
              *(f"cluster_formation.classic_config.nodes.{name} = {name}@127.0.0.1" for name in ports)]
    made = [Peer(1, free_port(), [*shared, f"nodename = {name}@127.0.0.1"]) for name in ports]
    with unstarted(*made):
        start_together(made)
        made[0].restart_cleanly()
        made[0].ctl("await_online_nodes", "3", "-t", "20")


@check("a balanced classic queue goes to each running node in turn, and works at once through every node")
def balanced():
    def homes():
        rows = made[0].get("/queues?columns=node")
        return [[row["node"] for row in rows].count(node.name) for node in made]

    with cluster_of(3, [SECRET, "queue_master_locator = min-masters"]) as made:
        with made[0].channel() as channel:
            for number in range(6):
                channel.queue_declare(f"q{number}", durable=True)
                publish(made[number // 2], f"q{number}", b"x")
            channel.queue_declare("local", durable=True, arguments={"x-queue-leader-locator": "client-local"})
        expect(homes(), [3, 2, 2])
        made[2].ctl("drain")
        expect([made[0].api("PUT", f"/queues/%2F/{name}", {"durable": True})[0] for name in "aabcd"],
               [201, 204, 201, 201, 201])
        expect(homes(), [5, 4, 2])


@check("-n has another node answer, for administrators only, and never stops that node")
def other_node():
    with cluster_of(3) as (one, two, three):
        expect(one.ctl_json("-n", two.name, "status")["pid"], two.pid)
        one.ctl("-n", two.name, "declare_queue", "there", "--durable")
        expect(two.ctl("list_queues", "--local", "name", "-s").split(), ["there"])
        expect(one.ctl("-n", three.name, "list_queues", "name", "-s").split(), ["there"])
        expect([one.run("-n", two.name, command).returncode for command in ("stop_app", "stop")], [69, 69])
        expect(one.api("GET", "/health/checks/is-in-service", None, None, {"x-coney-node": two.name})[0], 401)
        three.terminate()
        expect(one.run("-n", three.name, "ping").returncode, 69)


@check("rebalance moves only the leaders that its type and patterns select, and post_upgrade moves the rest")
def rebalance():
    def leaders(prefix):
        rows = made[0].ctl_json("list_queues", "name", "leader")
        return len({row["leader"] for row in rows if row["name"].startswith(prefix)} - {None, ""})

    with cluster_of(3) as made:
        with made[0].channel() as channel:
            for name in (f"{prefix}{number}" for prefix in "ab" for number in range(3)):
                channel.queue_declare(name, durable=True, arguments=QUORUM)
                channel.queue_purge(name)  # The leader answers this.
        made[0].ctl("rebalance", "stream")
        until("three leaders",
              lambda: made[0].ctl("rebalance", "quorum", "--queue-pattern", "^a") or leaders("a") == 3)
        expect(leaders("b"), 1)
        expect(made[0].run("rebalance", "all", "--queue-pattern", "(").returncode, 69)
        until("more leaders", lambda: made[0].ctl("post_upgrade") or (leaders("a"), leaders("b")) != (3, 1))


@check("a login holds at every node, also a restarted one, until a logout or the deletion of its user")
def logins():
    def log_in(user):
        answer = made[0].request("POST", "/login", f"username={user}&password=guest".encode(), None)
        return {"Cookie": answer.headers["Set-Cookie"].split(";")[0]}

    def statuses(cookie):
        return [node.api("GET", "/whoami", login=None, headers=cookie)[0] for node in made]

    with cluster_of(3) as made:
        made[0].ctl("add_user", "ann", "guest")
        made[0].ctl("set_user_tags", "ann", "management")
        made[0].restart_cleanly()
        until("the other nodes", lambda: made[0].run("-n", made[1].name, "ping").returncode == 0
              and made[0].run("-n", made[2].name, "ping").returncode == 0)
        guest, ann = log_in("guest"), log_in("ann")
        expect(statuses(guest), [200] * 3)
        made[2].restart_cleanly()
        until("the login to arrive", lambda: statuses(guest) == [200] * 3)
        until("the third node", lambda: made[1].run("-n", made[2].name, "ping").returncode == 0)
        made[1].api("DELETE", "/login", login=None, headers=guest)
        expect((statuses(guest), statuses(ann)), ([401] * 3, [200] * 3))
        made[2].ctl("delete_user", "ann")
        until("the deletion to arrive", lambda: statuses(ann) == [401] * 3)


def rotate_secret(settings, changes=((), (), ())):
    """`changes` has further lines of configuration for each of the three steps."""
    with cluster_of(3, settings) as made:
        with made[0].channel() as channel:
            channel.queue_declare("q", durable=True, arguments=QUORUM)
        secrets = (("conformance", "next"), ("next", "conformance"), ("next", None))
        for (secret, accepted), lines in zip(secrets, changes, strict=True):
            for node in made:
                kept = re.sub(r"cluster\.(accepted_secret|secret|ssl_options\.\w+) = .*\n", "", node.config.read_text())
                node.config.write_text(kept)
                node.configure(*lines, f"cluster.secret = {secret}",
                          f"cluster.accepted_secret = {accepted}" if accepted else "")
                node.restart_cleanly()
                node.ctl("await_online_nodes", "3", "-t", "20")
                publish(node, "q", b"x")
        expect(drain(made[0], "q"), [b"x"] * 9)
        expect([node.name for node in made if "cluster's secret" in node.log.read_text()], [])
        return made[0].run("check_certificate_expiration").returncode


@check("three rolling restarts replace the secret without a refused link")
def rotation():
    expect(rotate_secret([SECRET]), 0)


@check("they also replace the certificates and their authority, and the checks report an expiry")
def rotation_with_certificates():
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        for age in ("old", "new"):
            certificate(folder, age)
            certificate(folder, f"{age}-node", age)  # It is valid for two days.
        (folder / "both.pem").write_text((folder / "old.pem").read_text() + (folder / "new.pem").read_text())

        def lines(trusted, own):
            files = {"cacertfile": f"{trusted}.pem", "certfile": f"{own}-node.pem", "keyfile": f"{own}-node.key"}
            return [f"cluster.ssl_options.{key} = {folder / file}" for key, file in files.items()]

        steps = lines("both", "old"), lines("both", "new"), lines("new", "new")
        expect(rotate_secret([SECRET, *lines("old", "old")], steps), 69)


@check("either node of a pair hands over its votes when it stops, and the other keeps confirming and declaring")
def pair():
    with cluster_of(2) as made:
        made[0].ctl("set_policy", "mirrors", "^mirrored$", '{"ha-mode": "all"}')
        with made[0].channel() as channel:
            channel.queue_declare("mirrored", durable=True)
            channel.queue_declare("quorum", durable=True, arguments=QUORUM)
        for number, (leaving, staying) in enumerate((made, made[::-1], made)):
            leaving.ctl("await_online_quorum_plus_one")
            expect(leaving.terminate(), [])
            for queue in ("mirrored", "quorum"):
                publish(staying, queue, b"%d" % number)
            with staying.channel() as channel:
                channel.queue_declare("", exclusive=True)
            expect(staying.ctl("list_queues", "state", "-s").split()[:2], ["running"] * 2)
            if number == 1:
                staying.restart_cleanly()  # It needs no other node.
            leaving.restart()
        expect([drain(made[0], queue) for queue in ("mirrored", "quorum")], [[b"0", b"1", b"2"]] * 2)


@check("advanced.config gives consumers a prefetch, and runs a static shovel with its declarations")
def advanced_config():
    with unstarted(Peer(1, free_port())) as (_, (node,)):
        (node.directory / "advanced.config").write_text("""
            [{rabbit, [{default_consumer_prefetch, {false, 2}}]},
             {rabbitmq_shovel, [{shovels, [{s, [
               {source, [{uris, ["amqp://"]}, {queue, <<>>},
                         {declarations, [{'exchange.declare', [{exchange, <<"in">>}, {type, <<"fanout">>}]},
                                         {'queue.declare', [exclusive]}, {'queue.bind', [{exchange, <<"in">>}]}]}]},
               {destination, [{uris, ["amqp://"]},
                              {declarations, [{'queue.declare', [{queue, <<"out">>}, durable]}]},
                              {publish_fields, [{exchange, <<>>}, {routing_key, <<"out">>}]}]}]}]}]}].""")
        node.start()
        until("the shovel", lambda: "running" in node.ctl("shovel_status"))
        with node.channel() as channel:
            for _ in range(5):
                channel.basic_publish("in", "", b"x")
            channel.basic_consume("out", print)
            counts = ("list_queues", "name", "messages_ready", "messages_unacknowledged", "-s")
            until("two of five deliveries", lambda: "out\t3\t2" in node.ctl(*counts))


@check("rabbitmq-plugins keeps the names that select a behaviour, without a node; -detached returns at once")
def plugins_and_detached():
    with unstarted(Peer(1, free_port())) as (_, (node,)):
        def change(*words):
            subprocess.run([*node.tool("rabbitmq-plugins"), "--config", node.config, *words], check=True,
                           capture_output=True)
            return (node.directory / "enabled_plugins").read_text()

        expect("rabbitmq_event_exchange" in change("enable", "--offline", "rabbitmq_event_exchange"), True)
        expect(change("set", "rabbitmq_management"), "[rabbitmq_management].\n")
        subprocess.run([*node.command(), "-detached"], check=True, timeout=20, capture_output=True)
        try:
            node.ctl("await_startup")
            pid = node.ctl_json("status")["pid"]
            expect(os.getsid(pid) != os.getsid(0), True)
        finally:
            node.ctl("stop")
        log = node.directory / "data" / "log" / "coney.log"
        until("the end of the log", lambda: "stopped" in log.read_text())


sys.exit(run_all())
