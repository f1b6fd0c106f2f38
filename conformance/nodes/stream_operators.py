"""What operators see and change of stream clients that are connected to other nodes than the one they ask."""

import json
import pathlib
import socket
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.checks import check, expect, run_all
from conformance.cluster import SIZE, Cluster
from conformance.place import Vhost
from conformance.streams.client import Client
from conformance.streams.frames import Code, amqp_data
from conformance.waiting import until

cluster = Cluster(listeners=("stream",))
GROUP = {"name": "billing", "single-active-consumer": "true"}


def address_of(number):
    """The listeners have all addresses, so a node advertises the host in its name."""
    return cluster.name_of(number).partition("@")[2], cluster.nodes[number].ports["stream"]


def client_at(number):
    client = Client(socket.create_connection(address_of(number)))
    expect(client.enter("guest", "guest"), Code.OK)
    return client


def http_at(number, method, *path, body=None):
    return Vhost(cluster.nodes[number]).http(method, *path, body=body)


def command_at(number, *words):
    return cluster.nodes[number].ctl(*words, name="rabbitmq-streams")


def failure_at(number, *words):
    """Returns what the command has complained of, which is nothing if it has succeeded."""
    ran = cluster.nodes[number].run(*words, name="rabbitmq-streams")
    return ran.stderr if ran.returncode else ""


def rows_at(number, *words):
    return [list(row.values()) for row in json.loads(command_at(number, *words, "--formatter", "json"))]


def new_stream(client, name, frames):
    """Each of its frames has one message."""
    expect(client.create(name), Code.OK)
    expect(client.declare(name, "writer"), Code.OK)
    for number in range(frames):
        client.publish([amqp_data(b"")], first_id=number + 1)


@check("every node advertises the same addresses, and none of a node in maintenance")
def addresses():
    def advertised(client):
        leader, replicas = client.locate("located")
        return {leader, *replicas}

    everyone = {address_of(number) for number in range(SIZE)}
    with client_at(0) as one, client_at(1) as two:
        new_stream(one, "located", 1)
        until("all addresses", lambda: advertised(one) == advertised(two) == everyone)
        expect((two.opened["advertised_host"], int(two.opened["advertised_port"])), address_of(1))
        command_at(2, "drain")
        until("the address to go", lambda: advertised(one) == everyone - {address_of(2)})
        command_at(2, "revive")
        until("the address to return", lambda: advertised(one) == everyone)


@check("every node shows the publishers, the members of a group and their lag")
def clients():
    with client_at(0) as first, client_at(1) as second, client_at(2) as third:
        new_stream(first, "shown", 5)
        expect(second.subscribe("shown", subscription=1, credit=0, **GROUP), Code.OK)
        expect(second.turn(), (1, True))
        expect(third.subscribe("shown", subscription=2, **GROUP), Code.OK)
        expect(first.subscribe("shown", subscription=3, **GROUP), Code.OK)
        for number in range(SIZE):
            members = rows_at(number, "list_stream_group_consumers", "--stream", "shown", "--reference", "billing",
                              "subscription_id", "state")
            expect(members, [[1, "active (connected)"], [2, "waiting (connected)"], [3, "waiting (connected)"]])
            expect(rows_at(number, "list_stream_publishers"), [[0, "shown", "writer", 5, 5, 0]])
            until("the lags", lambda at=number: sorted(rows_at(
                at, "list_stream_consumers", "subscription_id", "offset_lag")) == [[1, 5], [2, 0], [3, 0]], pause=0.1)
            expect(http_at(number, "GET", "queues", "/", "shown")["consumer_details"][0]["consumer_tag"][:13],
                   "stream.subid-")
        until("a reader on each replica", lambda: [row["readers"] for row in json.loads(
            command_at(0, "stream_status", "shown", "--formatter", "json"))] == [1] * SIZE, pause=0.1)


@check("an offset that an operator has set is the one that clients of other nodes read")
def offsets():
    with client_at(0) as client:
        new_stream(client, "tracked", 5)
        client.store("tracked", "billing", 1)
        expect(client.stored("tracked", "billing"), 1)
        stored, = http_at(1, "GET", "coney", "streams", "/", "tracked")["offsets"]
        expect((stored["offset"], stored["lag"], stored["lag_ms"] is None), (1, 3, False))
        place = ("--stream", "tracked", "--reference", "billing")
        changes = [(("--to", "next"), 4), (("--offset", "0"), 0), (("--to", "last"), 3)]
        for number, (change, offset) in enumerate(changes):
            command_at(number, "set_stream_offset", *place, *change)
            expect(client.stored("tracked", "billing"), offset)
        for change in ("--to", "first"), ("--time", "1h"):
            assert "forget_stream_offset" in failure_at(1, "set_stream_offset", *place, *change)
        assert "beyond the end" in failure_at(1, "set_stream_offset", *place, "--offset", "5")
        expect(client.stored("tracked", "billing"), 3)
        command_at(2, "forget_stream_offset", *place)
        expect(client.stored("tracked", "billing"), Code.NO_OFFSET)


@check("restart_stream tells the consumers of all nodes, and moves the leader")
def restart():
    with client_at(0) as one, client_at(1) as two:
        new_stream(one, "restarted", 1)
        until("the replicas", lambda: len(one.locate("restarted")[1]) == SIZE - 1)
        expect(two.subscribe("restarted"), Code.OK)
        leader = command_at(0, "restart_stream", "restarted", "--preferred-leader-node", cluster.name_of(2))
        expect((leader.strip(), two.lost_stream()), (cluster.name_of(2), "restarted"))
        expect(two.subscribe("restarted"), Code.OK)


@check("a super stream gets a leader on each node, and another node closes a connection by its pid")
def super_stream_and_closing():
    command_at(0, "add_super_stream", "parts")
    with client_at(1) as client:
        everyone = {address_of(number) for number in range(SIZE)}
        until("the leaders", lambda: {client.locate(f"parts-{n}")[0] for n in range(3)} == everyone)
        command_at(2, "delete_super_stream", "parts")
        (pid,), = rows_at(0, "list_stream_connections", "pid")
        command_at(0, "close_connection", pid, "it is enough")
        client.ending()
    until("no connection", lambda: http_at(2, "GET", "stream", "connections") == [])


@check("without a majority, restart_stream and add_super_stream fail and say why")
def minority():
    with client_at(0) as client:
        new_stream(client, "alone", 1)
    cluster.kill_node(1)
    cluster.kill_node(2)
    until("the refusal", lambda: "majority" in failure_at(0, "restart_stream", "alone"), pause=0.1)
    assert "majority" in failure_at(0, "add_super_stream", "refused")
    cluster.restart_nodes(1, 2)


def main():
    cluster.start()
    try:
        code = run_all()
        complaints = cluster.stop()
    finally:
        cluster.kill()
    return "\n".join(complaints) or code


if __name__ == "__main__":
    sys.exit(main())
