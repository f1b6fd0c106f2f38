"""The inbox of failed messages, through the HTTP API and coneyctl."""

import json
import pathlib
import sys
import urllib.parse
from typing import Any

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.checks import check, expect, run_all
from conformance.nodes.joining import Peer, cluster_of, drain, publish
from conformance.nodes.on_call import QUORUM, REPLAYS, TO_DEAD, ask, declare, entry, kill_messages, single_node
from conformance.waiting import PATIENCE, until

INBOX = "coney/failed-messages"
FAULT = {"NServiceBus.FailedQ": "work", "NServiceBus.ExceptionInfo.ExceptionType": "Shop.Declined"}


def report(node: Peer, headers: dict[str, Any], *bodies: bytes, queue: str = "dead", **properties: Any) -> None:
    with node.channel() as channel:
        channel.tx_select()
        for body in bodies:
            channel.basic_publish("", queue, body, pika.BasicProperties(headers=headers, delivery_mode=2, **properties))
        channel.tx_commit()


def only_group(node: Peer, query: str = "") -> Any:
    (group,) = ask(node, INBOX + query)["groups"]
    return group


def result(node: Peer) -> tuple[str, int, list[str]]:
    until("the end", lambda: ask(node, REPLAYS)[0]["state"] not in ("counting", "running"), patience=3 * PATIENCE)
    done = ask(node, REPLAYS)[0]
    return done["stopped"], done["moved"], [one["obstacle"] for one in done["staying"]]


def act(node: Peer, action: str, seen: Any, user: str = "guest", **more: Any) -> Any:
    started = ask(node, f"{INBOX}/%2F/dead/{action}", "POST", {"selection": seen["selection"], **more}, user)
    return started if isinstance(started, int) else result(node)


@check("messages that came through a retry queue are edited, discarded and sent to their work queue, by any node")
def worked_off() -> None:
    with cluster_of(3) as (first, second, third):
        declare(first, "dead", QUORUM)
        declare(first, "retry", {**TO_DEAD, "x-message-ttl": 1})
        declare(first, "work", {**QUORUM, **TO_DEAD, "x-dead-letter-routing-key": "retry"})
        report(first, {"task": "shop.pay"}, b"hush 1", b"other", b"hush 2", b"hush 3", b"hush 4", queue="work")
        with first.channel() as channel:
            for _ in range(5):
                channel.basic_reject(channel.basic_get("work")[0].delivery_tag, requeue=False)
        until("the group", lambda: [one["messages"] for one in second.ctl_json("list_failed_messages", "work")] == [5])
        group = only_group(third)
        expect([group[key] for key in ("origin", "cause", "queue")], ["work", "shop.pay", "dead"])
        shown = first.ctl_json("show_failed_messages", "dead", group["selection"])
        expect(second.ctl("discard_failed_messages", "dead", shown[1]["selection"], merged=True),
               "Discarded 1 of 1 messages\n")
        body = first.directory / "body"
        body.write_bytes(b"\xff\0")
        first.ctl("send_back_failed_messages", "dead", shown[2]["selection"], "--body-file", str(body))
        for wrong in ({"edit": {"body": ""}}, {"edits": ""}, {"to": "nowhere"}, {"selection": "all"}):
            expect(act(second, "send-back", group, **wrong), 400)
        edit = {"replace": {"text": "hush", "with": "hushed"}, "set_headers": {"token": "hush"}}
        expect(act(second, "send-back", group, edit=edit), ("", 2, ["edit_failed"]))
        expect(only_group(first)["messages"], 1)
        expect((drain(first, "work"), drain(first, "dead")), ([b"\xff\0", b"hushed 1", b"hushed 4"], [b"other"]))
        expect(entry(second, "action=replay_ended")["details"]["request"]["edit"],
               {"set_headers": ["token"], "body": "text replaced"})
        expect(entry(second, "action=discard_ended")["related"], "work")
        expect("hush" in second.ctl("export_audit", merged=True), False)


@check("a selection outlasts the leader, spares later arrivals, and a queue that is down makes the list partial")
def leader_dies() -> None:
    with cluster_of(3) as (first, second, third):
        declare(first, "plain")
        bodies = kill_messages(first, "work", 60)
        group = only_group(first)
        kill_messages(first, "work", 2)
        second.ctl("send_back_failed_messages", "dead", group["selection"], "--rate", "10", "--no-wait")
        until("progress", lambda: ask(third, REPLAYS)[0]["moved"] > 0)
        first.crash()
        page = ask(third, INBOX)
        expect("dead" in json.dumps(page), True)
        if result(third)[2]:  # The target has lost its leader too, and may not have confirmed.
            act(third, "send-back", group)
        expect([(one["queue"], one["why"]) for one in ask(third, INBOX)["partial"]], [("plain", "unavailable")])
        expect((set(drain(third, "work")), drain(third, "dead")), (set(bodies), [b"0", b"1"]))


@check("a selection outlasts a restart in each priority, and never means other messages at the same places")
def places() -> None:
    with single_node() as (node,):
        declare(node, "dead", {"x-max-priority": 5})
        for priority in (0, 3):
            report(node, FAULT, b"a", b"b", priority=priority)
        group = only_group(node)
        node.restart_cleanly()
        for priority in (0, 2, 3, 5):
            report(node, FAULT, b"late", priority=priority)
        ask(node, "coney/alarms/disk", "PUT")
        expect((act(node, "discard", group), drain(node, "dead")), (("", 4, []), [b"late"] * 4))
        ask(node, "coney/alarms/disk", "DELETE")
        node.ctl("delete_queue", "dead")
        declare(node, "dead")
        report(node, FAULT, b"a", b"b")
        expect((act(node, "discard", group), drain(node, "dead")), (("changed", 0, []), [b"a", b"b"]))


@check("the inbox shows only readable queues, and neither error headers nor edits lend a permission")
def permitted() -> None:
    with single_node() as (node,):
        declare(node, "dead")
        declare(node, "work", TO_DEAD)
        ask(node, "users/ann", "PUT", {"password": "ann", "tags": "management"})
        report(node, FAULT, b"a")
        group, refused = only_group(node), ("", 0, ["access_refused"])
        node.ctl("set_permissions", "ann", ".*", ".*", "^work$")
        expect(ask(node, INBOX, user="ann")["groups"], [])
        expect(ask(node, f"{INBOX}/%2F/dead?selection={group['selection']}", user="ann"), 401)
        expect(act(node, "discard", group, "ann"), 401)
        for write, wanted in (("^work$", refused), ("^amq.default$", refused), (".*", ("", 1, []))):
            node.ctl("set_permissions", "ann", ".*", write, ".*")
            expect(act(node, "send-back", group, "ann"), wanted)
        report(node, {}, b"b", queue="work", user_id="guest")
        with node.channel() as channel:
            expect(channel.basic_get("work", auto_ack=True)[1].headers, {})
            channel.basic_reject(channel.basic_get("work")[0].delivery_tag, requeue=False)
        until("the dead letter", lambda: ask(node, INBOX)["groups"])
        expect(act(node, "send-back", only_group(node), "ann", edit={"body": "c"}), refused)
        expect(act(node, "send-back", only_group(node), "ann"), ("", 1, []))


@check("Spring's origin follows from the bindings, and among several the operator chooses")
def spring() -> None:
    with single_node() as (node,), node.channel() as channel:
        declare(node, "dead")
        for order in (17, 4711):
            report(node, {"x-exception-message": f"No order {order}", "x-original-exchange": "amq.topic",
                          "x-original-routingKey": "order.paid"}, b"a")
        for name, origin in (("work", "work"), ("other", "")):
            declare(node, name)
            channel.queue_bind(name, "amq.topic", "order.*")
            expect(only_group(node)["origin"], origin)
        expect(act(node, "send-back", only_group(node)), ("", 0, ["no_origin"]))
        expect(act(node, "send-back", only_group(node), to="other"), ("", 2, []))
        expect((ask(node, INBOX)["groups"], drain(node, "work")), ([], []))
        expect(channel.basic_get("other")[0].routing_key, "order.paid")


@check("long queues and many queues are read in parts, and the list says so")
def bounded() -> None:
    with single_node() as (node,):
        declare(node, "dead")
        report(node, FAULT, *(b"%d" % n for n in range(5)))
        publish(node, "dead", b"sound")
        (partial,) = ask(node, f"{INBOX}?scan=3")["partial"]
        expect(act(node, "discard", only_group(node, "?scan=3")), ("", 2, []))
        expect(only_group(node, f"/%2F?queue=dead&before={partial['before']}")["messages"], 3)
        report(node, {}, *[b"sound"] * 2000)
        expect("(sampled)" in node.ctl("list_failed_messages", merged=True), True)
        expect(only_group(node, "?queue=dead")["messages"], 3)
        node.ctl("purge_queue", "dead")
        with node.channel() as channel:
            channel.confirm_delivery()
            for number in range(205):
                name = channel.queue_declare(f"a/%{number}", durable=True).method.queue
                channel.basic_publish("", name, b"", pika.BasicProperties(headers=FAULT))
        expect(urllib.parse.unquote(ask(node, INBOX)["next"])[:5], "//a/%")
        expect(len(node.ctl_json("list_failed_messages", "--all-vhosts")), 205)


sys.exit(run_all())
