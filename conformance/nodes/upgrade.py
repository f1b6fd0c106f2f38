"""The nodes of a cluster get another version one by one, as an operator does it, while clients go on.

Without --from it is the same version again. `./dev upgrade COMMIT` builds an earlier one, and runs this with it.
"""

import argparse
import base64
import contextlib
import functools
import json
import pathlib
import signal
import socket
import subprocess
import sys
import urllib.request
from typing import Any

import pika

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.amqp10.client import FROM_FIRST, Client, Refused, at_exchange, at_queue, durable
from conformance.broker import SLOWDOWN, binary
from conformance.checks import check, expect, run_all
from conformance.mqtt import client as mqtt
from conformance.mqtt.packets import Reason
from conformance.nodes.scene import (
    PERSISTENT,
    SIZE,
    channel_at,
    cluster,
    coneyctl,
    places,
    refusal,
    run,
    until,
    without,
)
from conformance.nodes.traffic import Traffic
from conformance.streams import client as streams
from conformance.streams.frames import Code, amqp_data
from conformance.waiting import freeze

QUORUM, STREAM = {"x-queue-type": "quorum"}, {"x-queue-type": "stream"}
PLAIN = [b"%d" % number for number in range(100)]
LONGEST = 5.0 * SLOWDOWN    # seconds without a confirm
LISTS = (("list_queues", "name", "type", "policy", "members", "state"), ("list_exchanges", "name", "type"),
         ("list_bindings",), ("list_policies",), ("list_users",))
OF_MQTT = {"mqtt.classic": {}, "mqtt.quorum": QUORUM, "mqtt.stream": STREAM}  # These get messages from MQTT.
BOTH_WAYS = {"both.classic": {}, "both.quorum": QUORUM, "both.stream": STREAM}  # For AMQP 0-9-1 and 1.0.
LASTING: dict[str, Any] = {"clean": False, "session_expiry": 3600}
clients: list[Traffic] = []
rounds: list[bytes] = []  # The message of each call of continue_state().


def rows(*words, number=0):
    return json.loads(coneyctl(*words, "--formatter", "json", number=number))


def api(path, number):
    node = cluster.nodes[number]
    request = urllib.request.Request(f"http://{node.host}:{node.management_port}/api/{path}", headers={
        "Authorization": f"Basic {base64.b64encode(b'guest:guest').decode()}"})
    with urllib.request.urlopen(request, timeout=10) as answer:
        return json.load(answer)


def is_mqtt_state(row):
    """To 0.3.0 the queues that hold MQTT's state are ordinary ones, so it lists them and their bindings."""
    return isinstance(row, dict) and str(row.get("name", row.get("destination_name"))).startswith("amq.mqtt.")


def in_order(value):
    """The same for lists that differ in their order alone."""
    if isinstance(value, dict):
        return {key: in_order(part) for key, part in value.items()}
    if isinstance(value, list):
        return sorted((in_order(row) for row in value if not is_mqtt_state(row)), key=repr)
    return value


def agree(what, ask):
    """Until all nodes answer the same; the answer."""
    answers = []

    def same():
        answers[:] = [in_order(ask(number)) for number in range(SIZE)]
        return answers[0] == answers[1] == answers[2]

    until(f"the same {what} at all nodes", same)
    return answers[0]


# --- what an operator does -----------------------------------------------------------------------


def replace(number, program):
    coneyctl("await_online_quorum_plus_one", number=number)
    coneyctl("drain", number=number)
    expect(cluster.nodes[number].terminate(), [])
    cluster.nodes[number].program = program
    cluster.restart_node(number)
    for traffic in clients:
        traffic.goes_on()


def make_leader(queue, number):
    name = cluster.name_of(number)

    def leads():
        with contextlib.suppress(subprocess.CalledProcessError):    # until it has all that the others have
            coneyctl("transfer_leadership", queue, name)
        return api(f"queues/%2F/{queue}", number)["leader"] == name

    until("it to lead", leads)


def kill_leader(number):
    """Of the quorum queue. What it has said last, nodes of the other version have to go on with."""
    make_leader("quorum", number)
    with without(number):
        for traffic in clients:
            traffic.goes_on()


# --- what users do meanwhile ---------------------------------------------------------------------


def define(name, number):
    """What stays. Each node has a part in it: it declares, binds or publishes."""
    after, last = (number + 1) % SIZE, (number + 2) % SIZE
    coneyctl("set_policy", name, f"^{name}$", '{"max-length": 1}', number=number)
    coneyctl("add_user", name, "secret", number=after)
    coneyctl("set_permissions", name, "", "", ".*", number=last)
    coneyctl("authenticate_user", name, "secret", number=number)
    with channel_at(number) as here, channel_at(after) as there, channel_at(last) as elsewhere:
        here.exchange_declare(name, "topic", durable=True)
        there.queue_declare(name, durable=True, arguments=QUORUM)
        elsewhere.queue_bind(name, name, "a.#")
        here.confirm_delivery()
        for body in (b"dropped by the policy", b"kept"):
            here.basic_publish(name, "a.b", body, PERSISTENT, mandatory=True)
        expect([elsewhere.basic_get(name, auto_ack=True)[2] for _ in range(2)], [b"kept", None])


def delete(name, number):
    """What another node has declared."""
    with channel_at(number) as here, channel_at((number + 1) % SIZE) as there:
        here.exchange_declare(name, "fanout", durable=True)
        here.queue_declare(name, durable=True)
        here.queue_bind(name, name)
        there.queue_unbind(name, name)
        there.queue_delete(name)
        there.exchange_delete(name)
        expect(refusal(lambda: here.queue_declare(name, passive=True))[0], 404)


def fill_short_stream(megabytes):
    with channel_at(0) as channel:
        channel.confirm_delivery()
        channel.queue_declare("short", durable=True, arguments=STREAM)
        for _ in range(megabytes):
            channel.basic_publish("", "short", bytes(1_000_000), PERSISTENT)


def let_retention_delete_files():
    """A checkpoint lists their messages, which the log no longer holds."""
    def oldest(pattern):
        return [min((node.directory / "data").glob(pattern)) for node in cluster.nodes]

    def has_turned_log():
        fill_short_stream(10)
        return not any(path.exists() for path in logs)

    logs = oldest("wal/*.wal")
    until("the first log file to go", has_turned_log)
    segments = oldest("segments/*.seg")
    coneyctl("set_policy", "short", "^short$", '{"max-age": "1s"}')
    until("the first segment file to go", lambda: not any(path.exists() for path in segments))


def read_short_stream(number):
    """The node must not ask for the files that retention has deleted, because 0.2.0 would not answer."""
    make_leader("short", number)
    with channel_at(number) as channel:
        channel.basic_qos(prefetch_count=1)
        got = []
        channel.basic_consume("short", lambda *_: got.append(True), arguments={"x-stream-offset": "first"})
        fill_short_stream(2)  # Retention may have deleted all earlier messages.
        until("a message of the short stream", lambda: channel.connection.process_data_events() or got)
    expect("asks the other replicas" in cluster.nodes[number].log.read_text(), False)


@contextlib.contextmanager
def fan_out(source, target):
    """Yields publishers at the source node that have used their route to 500 queues of the target node."""
    queues = [f"wide.{number}" for number in range(500)]
    with channel_at(target) as there:
        for queue in queues:
            there.queue_declare(queue, durable=True, arguments={"x-max-length": 1})
            there.queue_bind(queue, "amq.fanout")
    with contextlib.ExitStack() as stack:
        publishers = [stack.enter_context(channel_at(source)) for _ in range(8)]
        for publisher in publishers:
            publisher.basic_publish("amq.fanout", "", b"first")
            publisher.basic_qos(prefetch_count=1)
        yield publishers
        for queue in queues:
            publishers[0].queue_delete(queue)


def publish_burst(number, publishers):
    """The link to 0.3.0 carries a copy for each queue. The node must not make all 256 MB of them at once."""
    process = cluster.nodes[number].process
    about = pathlib.Path(f"/proc/{process.pid}")

    def peak_megabytes():
        return int((about / "status").read_text().split("VmHWM:")[1].split()[0]) // 1000

    (about / "clear_refs").write_text("5")  # This resets the peak.
    before = peak_megabytes()
    freeze(process)  # The node then finds all messages in its sockets.
    try:
        for publisher in publishers * 16:
            publisher.basic_publish("amq.fanout", "", bytes(4000))
    finally:
        process.send_signal(signal.SIGCONT)
    for publisher in publishers:
        publisher.basic_qos(prefetch_count=1)
    growth = peak_megabytes() - before
    print(f"# a wide fan-out took {growth} MB")
    expect(growth < 128, True)


def try_new_type(number):
    """0.2.0 does not know this exchange type. Says whether the node has declared it."""
    try:
        with channel_at(number) as channel:
            channel.exchange_declare("new", "x-message-deduplication", arguments={"x-cache-size": 1})
    except pika.exceptions.ChannelClosedByBroker:
        return False
    for other in range(SIZE):
        with channel_at(other) as channel:
            channel.exchange_declare("new", "x-message-deduplication", arguments={"x-cache-size": 1})
    with channel_at(number) as channel:
        channel.exchange_delete("new")
    return True


def mqtt_client(number: int, client_id: str, **options: Any) -> mqtt.Client:
    """The CONNACK may refuse."""
    node = cluster.nodes[number]
    return mqtt.Client(mqtt.dial(node.host, node.ports["mqtt"])).greet(client_id, **options)


def mqtt_answer(number):
    """The code of the node's CONNACK, or None if its version has no MQTT."""
    with contextlib.suppress(ConnectionRefusedError), mqtt_client(number, f"probe-{number}") as client:
        return client.connack.code
    return None


def try_mqtt():
    """MQTT clients are refused while any node has a version without MQTT."""
    def is_as_due():
        codes = {mqtt_answer(number) for number in range(SIZE)}
        return codes <= {None, Reason.UNAVAILABLE} if None in codes else codes == {Reason.SUCCESS}

    until("all nodes to accept MQTT, or none", is_as_due, pause=0.2)


def publish_by_mqtt():
    """The messages have all that MQTT keeps in a trailer."""
    with channel_at(0) as channel, mqtt_client(1, "device") as client:
        for queue, arguments in OF_MQTT.items():
            channel.queue_declare(queue, durable=True, arguments=arguments)
            channel.queue_bind(queue, "amq.topic", "v1.2.#")
        expect(client.publish("v1.2/x", "from MQTT", 2, retain=True, user=[("k", "v")], correlation_data=b"7"), 0)
        client.disconnect()


def read_what_mqtt_published():
    for number, (queue, arguments) in enumerate(OF_MQTT.items()):
        with channel_at((number + 1) % SIZE) as channel:
            channel.basic_qos(prefetch_count=1)
            method, properties, body = next(
                channel.consume(
                    queue,
                    arguments={"x-stream-offset": "first"} if arguments is STREAM else {},
                    inactivity_timeout=LONGEST,
                )
            )
            expect(body, b"from MQTT")
            expect((method.routing_key, properties.headers["k"], properties.correlation_id), ("v1.2.x", "v", "7"))


def amqp10_answer(number):
    """Returns "open", the text with which the node refuses the client, or None if its version has no AMQP 1.0."""
    try:
        Client(cluster.nodes[number].host, cluster.nodes[number].port).close()
    except Refused as refused:
        return None if "header" in refused.text else refused.text
    return "open"


def try_protocol(name, answer):
    """Its clients are refused, with the reason, while any node has a version without the protocol."""
    def is_as_due():
        answers = {answer(number) for number in range(SIZE)}
        if None not in answers:
            return answers == {"open"}
        return all("upgrade" in text for text in answers - {None})

    until(f"all nodes to accept {name}, or none", is_as_due, pause=0.2)


def publish_for_amqp10():
    properties = pika.BasicProperties(delivery_mode=2, message_id="old", headers={"k": "v"})
    with channel_at(0) as channel:
        channel.confirm_delivery()
        for queue, arguments in BOTH_WAYS.items():
            channel.queue_declare(queue, durable=True, arguments=arguments)
            channel.queue_bind(queue, "amq.direct", "both")
        channel.basic_publish("amq.direct", "both", b"from before", properties)


def use_amqp10():
    """Reads what the earlier version has stored, and leaves messages that have a trailer."""
    for number, (queue, arguments) in enumerate(BOTH_WAYS.items()):
        with Client(cluster.nodes[number].host, cluster.nodes[number].port) as client:
            got = client.receiver(at_queue(queue), FROM_FIRST if arguments is STREAM else None).drain(10)
        expect([(each.body, each.message.id, each.message.properties) for each in got],
               [(b"from before", "old", {"k": "v"})])
    with Client(cluster.nodes[1].host, cluster.nodes[1].port) as client:
        message = durable(b"from AMQP 1.0", id="new", subject="s", group_id="g", properties={"k": "w"})
        expect(client.sender(at_exchange("amq.direct", "both")).send(message), "accepted")


def read_what_amqp10_published():
    for number, (queue, arguments) in enumerate(BOTH_WAYS.items()):
        with channel_at((number + 1) % SIZE) as channel:
            channel.basic_qos(prefetch_count=1)
            _, properties, body = next(channel.consume(
                queue, arguments={"x-stream-offset": 1} if arguments is STREAM else {}, inactivity_timeout=LONGEST))
            expect(body, b"from AMQP 1.0")
            expect((properties.message_id, properties.headers["k"]), ("new", "w"))


def stream_client(number):
    node = cluster.nodes[number]
    return streams.Client(socket.create_connection((node.host, node.ports["stream"])))


def stream_answer(number):
    """Returns "open", the text with which the node refuses the client, or None if its version lacks the protocol."""
    with contextlib.suppress(ConnectionRefusedError), stream_client(number) as client:
        return "open" if client.enter("guest", "guest") == Code.OK else client.ending()[1]
    return None


def read_with_stream_clients():
    """This leaves nothing that the earlier version could not read."""
    for number in range(SIZE):
        with stream_client(number) as client:
            expect((client.enter("guest", "guest"), client.subscribe("both.stream")), (Code.OK, Code.OK))
            expect(client.read_up_to(0)[0].endswith(b"from before"), True)


def publish_with_stream_client():
    with stream_client(1) as client, channel_at(2) as channel:
        expect((client.enter("guest", "guest"), client.declare("both.stream", "writer")), (Code.OK, Code.OK))
        client.publish([amqp_data(b"from a stream client")])
        channel.basic_qos(prefetch_count=1)
        last = channel.consume("both.stream", arguments={"x-stream-offset": "last"}, inactivity_timeout=LONGEST)
        expect(next(last)[2], b"from a stream client")


def continue_session(number: int, message: bytes) -> None:
    """The previous round has left a message in the session, and the same one retained."""
    with mqtt_client(number, "lasting", **LASTING) as client:
        expect((client.connack.code, client.connack.session_present), (Reason.SUCCESS, bool(rounds)))
        if rounds:
            expect(client.take().payload, rounds[-1])
        else:
            client.subscribe("state", 2)
        expect(client.rest(), [])
        client.disconnect()
    with mqtt_client((number + 1) % SIZE, "passing") as client:
        if rounds:
            kept = client.subscribe("state").take()
            expect((kept.payload, kept.retain, client.unsubscribe("state")), (rounds[-1], True, [Reason.SUCCESS]))
        expect(client.publish("state", message, 2, retain=True), Reason.SUCCESS)
        client.disconnect()


def continue_stream(number: int, message: bytes) -> None:
    """Each round adds one run, whose offset is the number of the round, and stores that offset."""
    offset = len(rounds)
    with stream_client(number) as client:
        expect(client.enter("guest", "guest"), Code.OK)
        expect(client.create("runs"), Code.STREAM_EXISTS if rounds else Code.OK)
        expect((client.stored("runs", "reader"), client.sequence("runs", "writer")),
               (offset - 1 if rounds else Code.NO_OFFSET, offset))
        expect((client.declare("runs", "writer"), client.subscribe("runs")), (Code.OK, Code.OK))
        client.publish([amqp_data(message)], first_id=offset + 1)
        expect(client.read_up_to(offset), dict(enumerate(map(amqp_data, [*rounds, message]))))
        client.store("runs", "reader", offset)
        until("the stored offset", lambda: client.stored("runs", "reader") == offset)


def continue_state() -> None:
    """Each node takes up the state of MQTT and of a stream where another node has left it."""
    try_mqtt()
    try_protocol("the stream protocol", stream_answer)
    for number in range(SIZE):
        message = b"round %d" % len(rounds)
        continue_session(number, message)
        continue_stream(number, message)
        rounds.append(message)


def definitions_at(number):
    """To 0.2.0 the cluster's id is a parameter like any other, and it exports it."""
    parts = {key: part for key, part in api("definitions", number).items() if not key.endswith("version")}
    parts["global_parameters"] = [each for each in parts["global_parameters"] if each["name"] != "internal_cluster_id"]
    return parts


def look():
    """All nodes know the same, by the command line and by the HTTP API."""
    for words in LISTS:
        agree(words[0], lambda number, words=words: rows(*words, number=number))
    definitions = agree("definitions", definitions_at)
    queues = agree("queues", lambda number: [
        (queue["name"], queue["node"], queue["state"]) for queue in api("queues", number) if not is_mqtt_state(queue)])
    expect(sorted(queue["name"] for queue in definitions["queues"]), [name for name, *_ in queues])
    expect(agree("nodes", lambda number: [(node["name"], node["running"]) for node in api("nodes", number)]),
           [(cluster.name_of(number), True) for number in range(SIZE)])


# --- the checks, one after the other -------------------------------------------------------------


def begin():
    let_retention_delete_files()
    publish_for_amqp10()
    coneyctl("set_policy", "mirrored", "^mirrored$", '{"ha-mode": "all"}')
    for number in range(SIZE):
        with channel_at(number) as channel:
            channel.confirm_delivery()
            channel.queue_declare(f"plain.{number}", durable=True)
            for body in PLAIN:
                channel.basic_publish("", f"plain.{number}", body, PERSISTENT)
    for number, (queue, arguments) in enumerate((("quorum", QUORUM), ("mirrored", {}), ("stream", STREAM))):
        clients.append(Traffic(places, queue, arguments, number))


def replace_first_node(program):
    """Publishers at a node of this version then fan out to a node of the earlier one."""
    if program == binary():
        replace(0, program)
        with fan_out(0, 1) as publishers:
            publish_burst(0, publishers)
    else:
        with fan_out(1, 0) as publishers:
            replace(0, program)
            publish_burst(1, publishers)


def try_delivery_rules() -> None:
    """A new node refuses them while another node is too old for them."""
    upgraded = [node for node in cluster.nodes if node.program == binary()]
    words = ("set_operator_policy", "rules", "^none$", '{"delivery-rate": "20/s"}')
    if len(upgraded) == SIZE:
        until("the policy", lambda: upgraded[0].run(*words).returncode == 0)
        upgraded[0].ctl("clear_operator_policy", "rules")
    elif upgraded:
        assert "are upgraded" in upgraded[0].run(*words).stderr


def step(number, program, name):
    if number == 0:
        replace_first_node(program)
    else:
        replace(number, program)
    read_short_stream(number)
    if number == 0:
        kill_leader(number)
    if number != SIZE - 1:    # there are both versions
        for other in range(SIZE):
            define(f"{name}.{other}", other)
            delete("passing", other)
            try_new_type(other)
    elif program == binary():
        until("the cluster version to rise", lambda: try_new_type(0))
    try_mqtt()
    if program == binary():
        try_delivery_rules()
    try_protocol("AMQP 1.0", amqp10_answer)
    try_protocol("the stream protocol", stream_answer)
    look()


def is_kept():
    expect([failure for traffic in clients for failure in traffic.end()], [])
    for traffic in clients:
        print(f"# {traffic.queue}: {traffic.confirmed} messages, no confirm for {traffic.longest:.2f} s at most")
    expect([traffic.queue for traffic in clients if traffic.longest > LONGEST], [])
    for number in range(SIZE):
        with channel_at((number + 1) % SIZE) as channel:
            got = [channel.basic_get(f"plain.{number}", auto_ack=True)[2] for _ in range(len(PLAIN) + 1)]
        expect(got, [*PLAIN, None])


def is_calm():
    expect([line for node in cluster.nodes for line in node.alarming_lines()], [])


def arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--from", dest="before", type=pathlib.Path, default=binary(), metavar="BINARY")
    parser.add_argument("--back", action="store_true", help="and back, node by node")
    return parser.parse_args()


def check_all(chosen: argparse.Namespace) -> int:
    # From 0.4.0 on, a version has MQTT, AMQP 1.0 and the stream protocol, and can read what their clients store.
    has_protocols = stream_answer(0) is not None
    check("a cluster has clients")(begin)
    if has_protocols:
        check("clients of MQTT and of the stream protocol leave their state with the earlier version")(continue_state)
    ways = [("upgraded", binary()), ("back", chosen.before)]
    for way, program in ways[:1 + chosen.back]:
        for number in range(SIZE):
            check(f"node {number + 1} is {way}, and all of them do what they are asked to")(
                functools.partial(step, number, program, f"{way}.{number}"))
            if has_protocols:
                check(f"node {number + 1} is {way}, and sessions, retained messages, runs and offsets go on")(
                    continue_state)
        if way == "upgraded":
            check("an MQTT client publishes to ordinary queues")(publish_by_mqtt)
            check("clients of AMQP 1.0 read the earlier version's messages, and publish")(use_amqp10)
            check("stream clients read the earlier version's messages at every node")(read_with_stream_clients)
            if has_protocols or not chosen.back:  # Its messages rule out a downgrade to 0.3.0.
                check("a stream client publishes to a stream of the earlier version")(publish_with_stream_client)
    check("these queues still have the message from MQTT")(read_what_mqtt_published)
    check("the queues still have the message from AMQP 1.0")(read_what_amqp10_published)
    check("clients went on, and all that was confirmed has come in its order")(is_kept)
    check("no node has an alarming line in its log")(is_calm)
    return run_all()


def main():
    chosen = arguments()
    for node in cluster.nodes:
        node.program = chosen.before
        node.add_listener("mqtt")
        node.add_listener("stream")
    return run(functools.partial(check_all, chosen))


if __name__ == "__main__":
    sys.exit(main())
