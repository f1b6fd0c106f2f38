"""The stored history, the audit log, findings and replays of dead letters, on three nodes."""

import contextlib
import csv
import json
import pathlib
import sys
import time

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.checks import check, expect, run_all
from conformance.nodes.joining import SECRET, cluster_of, drain, publish
from conformance.nodes.on_call import QUORUM, REPLAYS, ask, declare, entries, entry, kill_messages, single_node
from conformance.waiting import PATIENCE, until


def add_tenant(node):
    node.ctl("add_vhost", "shop")
    ask(node, "users/ann", "PUT", {"password": "ann", "tags": "policymaker"})
    node.ctl("set_permissions", "-p", "shop", "ann", ".*", ".*", ".*")


@check("the audit log says who did what and how, also when that node is dead")
def audited():
    with cluster_of(3) as (first, second, third):
        expect(third.terminate(), [])
        declare(first, "=orders", QUORUM)
        publish(first, "=orders", b"1", b"2")
        with first.channel() as channel:
            channel.queue_purge("=orders")
        for length in (5, 9):
            first.ctl("set_policy", "short", "^x", json.dumps({"max-length": length}))
        ask(first, "queues/%2F/=orders", "DELETE")
        entry(second, "action=deleted")
        first.crash()
        third.restart()
        deleted, purged = entry(third, "action=deleted"), entry(third, "action=purged")
        expect([deleted[key] for key in ("user", "address", "route", "node")],
               ["guest", "127.0.0.1", "http", first.name])
        expect(deleted["details"]["before"]["type"], "quorum")
        expect((purged["route"], "Pika" in purged["client"], purged["details"]), ("amqp", True, {"messages": 2}))
        changed = entry(third, "kind=policy&action=changed")
        expect([changed["details"][when]["definition"]["max-length"] for when in ("before", "after")], [5, 9])
        expect([row["route"] for row in third.ctl_json("list_audit", "--name", "short", "--since", "1h")],
               ["coneyctl"] * 2)
        exported = csv.DictReader(third.ctl("export_audit", "--action", "deleted").splitlines())
        expect([row["name"] for row in exported], ["'=orders"])
        page = ask(third, "coney/audit?kind=policy&limit=1")
        expect([one["action"] for one in entries(third, f"kind=policy&cursor={page['next']}")], ["created"])


@check("deletions by the broker have their reason")
def reasons():
    with cluster_of(3) as (first, second, _):
        declare(first, "expiring", {**QUORUM, "x-expires": 500})
        with first.channel() as channel:
            channel.queue_declare("own", exclusive=True)
            channel.queue_declare("brief", durable=True, auto_delete=True)
            channel.exchange_declare("fan", "fanout", auto_delete=True)
            channel.queue_bind("brief", "fan")
            channel.basic_cancel(channel.basic_consume("brief", print))
        for name, word in (("expiring", "expiry"), ("own", "exclusive"), ("brief", "consumer"), ("fan", "binding")):
            expect((name, word in entry(second, f"action=deleted&name={name}")["reason"]), (name, True))


@check("failed logins and refusals are recorded, secrets are not, and a tenant sees only its own vhost")
def guarded():
    with single_node() as (node,):
        add_tenant(node)
        node.ctl("add_user", "bob", "hush")
        node.ctl("set_parameter", "federation-upstream", "far", '{"uri": "amqp://u:hush@127.0.0.1"}')
        node.ctl("set_global_parameter", "key", '"hush"')
        expect([ask(node, "auth/hash_password/hush", user=user) for user in ("ann", "bob")], [401, 401])
        for password in ("hush", "ann"):
            with contextlib.suppress(pika.exceptions.AMQPConnectionError):
                pika.BlockingConnection(pika.URLParameters(f"amqp://ann:{password}@127.0.0.1:{node.port}/%2F"))
        expect(sorted((one["action"], one["route"]) for one in entries(node, "kind=access")),
               [(action, route) for action in ("login_failed", "refused") for route in ("amqp", "http")])
        everything = node.ctl("export_audit", merged=True)
        expect([secret in everything for secret in ("hush", ask(node, "users/bob")["password_hash"])], [False, False])
        declare(node, "hidden")
        expect({(one["kind"], one["vhost"], one["address"]) for one in entries(node, "", "ann")},
               {("vhost", "shop", "")})
        expect(entries(node, "vhost=%2F", "ann"), [])
        expect(ask(node, "coney/history/queues/%2F/hidden", user="ann"), 404)
        mute = {"kind": "no_consumers", "name": "hidden", "seconds": 60}
        expect([ask(node, "coney/mutes", "POST", {**mute, "vhost": one}, "ann") for one in ("/", "shop")], [404, None])


def points(node, queue):
    """Those from the first message on."""
    found = ask(node, f"coney/history/queues/%2F/{queue}")["points"]
    return found[next((n for n, point in enumerate(found) if point[2] == 3), len(found)):]


def await_next_sample(node, queue):
    """Each node samples at its own moment. Afterwards all nodes have the point that is the newest now."""
    end = points(node, queue)[-1][1]
    until("the next sample", lambda: points(node, queue)[-1][1] > end + 4000, 0.2)


@check("history survives a crash, has a gap for a queue that was down, and marks what happened")
def history():
    with cluster_of(3) as (first, second, _):
        for name, arguments in (("plain", {}), ("safe", QUORUM)):
            declare(first, name, arguments)
            publish(first, name, b"1", b"2", b"3")
        until("samples", lambda: points(first, "plain") and points(first, "safe"), 0.2)
        await_next_sample(first, "safe")
        first.crash()
        until("the outage", lambda: ask(second, "coney/history/vhosts/%2F")["points"][-1][-1] > 0, 0.2)
        noticed_at = 1000 * time.time()
        until("samples of the new leader", lambda: points(second, "safe")[-1][0] > noticed_at, 0.2)
        in_outage = points(second, "safe")[-1][0]
        await_next_sample(second, "safe")
        expect(second.ctl_json("history", "node", first.name)[0]["mem_used"] > 0, True)
        first.restart()
        until("new samples", lambda: points(first, "plain")[-1][0] > in_outage, 0.2)
        expect({one[2] for name in ("plain", "safe") for one in points(first, name)}, {3})
        expect([any(one[0] <= in_outage < one[1] for one in points(first, name)) for name in ("plain", "safe")],
               [False, True])
        second.ctl("set_policy", "p", "^safe", '{"max-length": 9}')
        ask(second, "coney/alarms/disk", "PUT")
        wanted = {"node started", "node unreachable", "queue leader_elected", "policy created", "alarm raised"}
        until("marks", lambda: wanted <= {f"{one['kind']} {one['action']}"
                                          for one in first.ctl_json("history", "queue", "safe", "--marks")}, 0.2)


@check("damaged files and files that cannot be opened do not stop a node")
def damaged():
    with single_node() as (node,):
        declare(node, "q")
        expect(node.terminate(), [])
        audit = next(node.directory.rglob("audit.sqlite"))
        audit.with_name("history.sqlite").write_bytes(b"x" * 9000)
        audit.unlink()
        audit.mkdir()
        node.restart()
        publish(node, "q", b"1", b"2", b"3")
        declare(node, "meanwhile")
        expect(ask(node, "coney/audit"), 503)
        audit.rmdir()
        entry(node, "name=meanwhile")
        until("a new file", lambda: ask(node, "coney/history/cluster") != 503 and points(node, "q"), 0.2)
        node.restart_cleanly()
        expect(points(node, "q")[0][2], 3)


@check("a size of 0 switches the files off")
def switched_off():
    with single_node("management.history.max_size = 0", "management.audit.max_size = 0") as (node,):
        expect([ask(node, path) for path in ("coney/audit", "coney/history/cluster")], [409, 409])
        expect(ask(node, "coney/findings")["complete"], True)
        expect([*node.directory.rglob("audit.sqlite"), *node.directory.rglob("history.sqlite")], [])


@check("without an audit log, a mute and the result of a backup reach all nodes and outlast a restart")
def records_without_audit_log():
    def records_of(node):
        return [one["kind"] for one in ask(node, "coney/mutes")], len(ask(node, "coney/backups")["runs"])

    with cluster_of(2, (SECRET, "management.audit.max_size = 0")) as (first, second):
        first.ctl("mute_finding", "too_few_replicas", "--for", "1h")
        first.ctl("backup", first.directory / "copy")
        until("the records", lambda: records_of(second) == (["too_few_replicas"], 1))
        second.restart_cleanly()
        expect(records_of(second), (["too_few_replicas"], 1))


@check("a quorum queue that is left with two replicas is found, and a mute reaches all nodes and ends")
def muted():
    def until_of(node):
        return [one["muted_until"] for one in node.ctl_json("list_findings") if one["kind"] == "too_few_replicas"]

    with cluster_of(3) as (first, second, third):
        declare(first, "q", QUORUM)
        until("three replicas", lambda: not until_of(first))
        publish(third, "q", b"1")
        first.ctl("delete_member", "q", third.name)
        until("the finding", lambda: until_of(first) == [""], pause=0.5, patience=4 * PATIENCE)
        first.ctl("mute_finding", "too_few_replicas", "--for", "1h")
        second.restart_cleanly()
        until("the mute", lambda: any(until_of(second)))
        second.ctl("mute_finding", "too_few_replicas", "--for", "1s")
        until("its end", lambda: until_of(first) == [""])


@check("dead letters go back to their own queues, and those without a target stay and are listed")
def replayed():
    with cluster_of(3) as (first, second, _):
        for name in ("full", "a", "b", "gone", "again"):
            bodies = kill_messages(first, name, 3, QUORUM if name == "a" else {})
        publish(first, "dead", b"stray")
        first.ctl("delete_queue", "gone")
        first.ctl("set_policy", "full", "^full", '{"max-length": 1, "overflow": "reject-publish"}')
        first.ctl("set_policy", "again", "^again", '{"message-ttl": 0}')
        expect({one["origin"]: one["obstacle"] for one in second.ctl_json("list_dead_letters", "dead")},
               {"": "no_origin", "a": "", "b": "", "again": "", "full": "", "gone": "missing"})
        expect(second.ctl_json("replay_dead_letters", "dead", "--dry-run")["total"], 12)
        for wrong in ({"dryrun": True}, {"groups": [{"orign": "a"}]}, {"rate": 0}):
            expect(ask(second, REPLAYS, "POST", wrong), 400)
        add_tenant(first)
        first.ctl("set_permissions", "ann", ".*", "^(a|amq.default)$", ".*")
        ask(second, REPLAYS, "POST", {}, "ann")
        until("the end", lambda: ask(first, REPLAYS)[0]["state"] == "finished")
        expect((drain(first, "a"), drain(first, "b")), (bodies, []))
        expect(second.ctl_json("replay_dead_letters", "dead", "--origin", "b", "--reason", "expired")["moved"], 0)
        done = second.ctl_json("replay_dead_letters", "dead")
        expect((done["moved"], {one["obstacle"]: one["messages"] for one in done["staying"]}),
               (7, {"no_origin": 1, "missing": 3, "rejected": 2}))
        with first.channel() as channel:
            expect(channel.basic_get("b")[0].routing_key, "b")
        expect(entry(second, "action=replay_ended")["details"], {"messages": 7})


@check("a replay is cancelled through any node, and loses nothing when the leader or its own node dies")
def interrupted():
    def advance(node):
        moved = ask(node, REPLAYS)[0]["moved"]
        until("progress", lambda: ask(node, REPLAYS)[0]["moved"] > moved + 2, patience=3 * PATIENCE)

    with cluster_of(3) as (first, second, third):
        bodies = kill_messages(first, "work", 600)
        second.ctl("replay_dead_letters", "dead", "--rate", "10", "--no-wait")
        advance(third)
        third.ctl("cancel_replay", "dead")
        until("the cancellation", lambda: first.ctl_json("list_replays", "dead")[0]["state"] == "cancelled")
        second.ctl("replay_dead_letters", "dead", "--rate", "10", "--no-wait")
        advance(second)
        first.crash()
        advance(second)
        first.restart()
        second.crash()
        third.ctl("replay_dead_letters", "dead")
        expect((set(drain(third, "work")), drain(third, "dead")), (set(bodies), []))


sys.exit(run_all())
