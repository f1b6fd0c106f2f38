"""Details of the HTTP API that client suites rely on, and that no recorded request shows. Prints TAP."""

import base64
import contextlib
import ctypes
import http.client
import os
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance import targets
from conformance.checks import check, expect, run_all
from conformance.wire.client import until
from conformance.wire.scene import Scene


def global_parameters(target):
    return {each["name"]: each["value"] for each in target.http("GET", "global-parameters")}


@check("a new broker has cluster_tags and an id, which a restart and an import keep and an export leaves out")
def own_parameters():
    with targets.coney() as target:
        first = global_parameters(target)
        expect(first["cluster_tags"], [])
        assert first["internal_cluster_id"].startswith("rabbitmq-cluster-id-")
        target.restart()
        target.http("POST", "definitions", body={"global_parameters": [{"name": "internal_cluster_id", "value": "x"}]})
        expect(global_parameters(target), first)
        assert "internal_cluster_id" not in str(target.http("GET", "definitions"))
        target.http("PUT", "global-parameters", "cluster_tags", body={"value": {"region": "east"}})
        expect(target.http("GET", "overview")["cluster_tags"], {"region": "east"})


@check("all nodes of a cluster have the same id")
def one_id():
    with targets.coney(3) as cluster:
        nodes = [targets.Target(cluster.uri(), f"http://{node.host}:{node.management_port}") for node in cluster.nodes]
        until("one id", lambda: len({global_parameters(node)["internal_cluster_id"] for node in nodes}) == 1)


@check("a vhost stays in the list of limits after its last limit, until its limits are cleared as a whole")
def emptied_limits():
    def listed():
        return [each["value"] for each in target.http("GET", "vhost-limits")]

    def empty():
        target.http("PUT", "vhost-limits", "/", "max-queues", body={"value": 7})
        expect(listed(), [{"max-queues": 7}])
        target.http("DELETE", "vhost-limits", "/", "max-queues")

    with targets.coney() as target:
        empty()
        target.restart()
        expect(listed(), [{}])
        exported = target.http("GET", "definitions", "/")
        target.http("POST", "definitions", "/", body=exported)
        exported["parameters"][0]["value"] = {"max-queues": 5}
        target.http("POST", "definitions", "/", body=exported)
        expect([each["value"] for each in target.http("GET", "parameters")], [{"max-queues": 5}])
        empty()
        target.own.ctl("clear_vhost_limits")
        expect(listed(), [])


@check('a field without a value is shown as "undefined", and exported as null')
def void_fields():
    def void(shown):
        return {"plain": shown, "table": {"inner": shown}, "array": [shown]}

    def arguments_of(*path):
        answer = until(path[0], lambda: target.http("GET", *path))
        arguments = (answer[0] if isinstance(answer, list) else answer)["arguments"]
        return {key: value for key, value in arguments.items() if key != "x-queue-type"}

    with targets.coney() as target, Scene(target) as s:
        exchange, queue = s.exchange(arguments=void(None)), s.queue(arguments=void(None))
        s.bound(exchange, arguments=void(None), queue=queue)
        s.consume(s.queue(), arguments=void(None))
        s.publish(queue, headers=void(None))
        s.count(queue)
        for path in (("queues", "/", queue), ("exchanges", "/", exchange), ("consumers",),
                     ("exchanges", "/", exchange, "bindings", "source")):
            expect(arguments_of(*path), void("undefined"))
        got = target.http("POST", "queues", "/", queue, "get",
                          body={"count": 1, "ackmode": "ack_requeue_false", "encoding": "auto"})
        expect(got[0]["properties"]["headers"], void("undefined"))
        expect(target.http("GET", "definitions")["bindings"][0]["arguments"], void(None))


@check("the management is an extension, and the lists of stream clients need no stream listener")
def fixed_lists():
    with targets.coney() as target:
        expect(target.http("GET", "extensions"), [{"javascript": "dispatcher.js"}])
        for kind in ("connections", "publishers", "consumers"):
            expect((target.http("GET", "stream", kind), target.http("GET", "stream", kind, "/")), ([], []))


@contextlib.contextmanager
def paused_thread(pid, name):
    """Pauses one thread of a child process. A signal would pause all of them."""
    seize, interrupt, detach, any_kind_of_child = 0x4206, 0x4207, 17, 0x40000000
    (thread,) = [int(task.name) for task in pathlib.Path(f"/proc/{pid}/task").iterdir()
                 if (task / "comm").read_text().strip() == name]

    def ptrace(request):
        if ctypes.CDLL(None, use_errno=True).ptrace(request, thread, None, None) != 0:
            raise OSError(ctypes.get_errno(), "ptrace has failed")

    ptrace(seize)
    ptrace(interrupt)
    os.waitpid(thread, any_kind_of_child)
    try:
        yield
    finally:
        ptrace(detach)


@check("a request sees the last declaration and deletion of an AMQP client, also if the management is far behind")
def behind():
    login = {"authorization": "Basic " + base64.b64encode(b"guest:guest").decode()}

    def status(connection):
        with connection.getresponse() as answer:
            answer.read()
            return answer.status

    with targets.coney() as target, Scene(target) as s, contextlib.ExitStack() as closing:
        old, readers = s.queue(), {}
        for name in (old, "new"):
            readers[name] = http.client.HTTPConnection(target.host, target.own.management_port, timeout=60)
            closing.callback(readers[name].close)
            readers[name].request("GET", f"/api/queues/%2F/{name}", headers=login)
        expect([status(reader) for reader in readers.values()], [200, 404])
        with paused_thread(target.own.process.pid, "management"):
            for number in range(6000):
                s.queue(queue=f"backlog-{number}", durable=False, exclusive=True)
            s.call("queue.delete", queue=old)
            s.queue(queue="new")
            for name, reader in readers.items():
                reader.request("GET", f"/api/queues/%2F/{name}", headers=login)
        expect([status(reader) for reader in readers.values()], [404, 200])


if __name__ == "__main__":
    sys.exit(run_all())
