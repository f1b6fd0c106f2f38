"""A node that has found a replicated queue unused does not delete it after another leader has served a client."""

import contextlib
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.checks import check, expect, run_all
from conformance.nodes import breakpoints
from conformance.nodes.scene import (
    EVERY_NODE,
    PERSISTENT,
    await_view,
    channel_at,
    cluster,
    cut_off,
    halted,
    paused,
    refusal,
    routes_cut,
    run,
    succeeds,
)
from conformance.waiting import PATIENCE, until

EXPIRY = 6  # Seconds. Before a longer one, the leader would become quiescent and give up its lease.
EXPIRING = {"durable": True, "arguments": {"x-queue-type": "quorum", "x-expires": EXPIRY * 1000}}
AUTO_DELETE = {"durable": True, "auto_delete": True}


def declare_mirrored(name, settings=AUTO_DELETE):
    def is_mirrored():
        return len(cluster.nodes[1].get(f"/queues/%2F/{name}").get("synchronised_slave_nodes", [])) == 2

    await_view(EVERY_NODE)
    cluster.ctl("set_policy", "mirrors", "^mirrored", '{"ha-mode": "all"}')
    with channel_at(1) as channel:
        channel.queue_declare(name, **settings)
    until(f"the mirrors of {name}", is_mirrored, pause=0.1)


def await_end(name):
    until(f"the end of {name}", lambda: all(each["name"] != name for each in cluster.nodes[0].get("/queues")),
          patience=2 * PATIENCE, pause=0.1)


def expect_survival(name, settings, fault):
    """A client of node 0 takes the queue up during the fault of node 1, its leader. The queue goes when it has left."""
    with channel_at(0) as channel:
        channel.confirm_delivery()
        with fault:
            channel.queue_declare(name, **settings)
            deliveries = channel.consume(name, inactivity_timeout=20)
            channel.basic_publish("", name, b"before", PERSISTENT, mandatory=True)
            expect(next(deliveries)[2], b"before")
        await_view(EVERY_NODE)
        with channel_at(1) as late:  # Its command follows those that node 1 has kept.
            late.queue_declare("", exclusive=True)
        time.sleep(2)  # Nothing shows that a deletion will not be tried again.
        channel.basic_publish("", name, b"after", PERSISTENT, mandatory=True)
        expect(next(deliveries)[2], b"after")
    await_end(name)


def declare_expiring(name):
    await_view(EVERY_NODE)
    with channel_at(1) as channel:
        channel.queue_declare(name, **EXPIRING)


@contextlib.contextmanager
def consumed_at_leader(name):
    declare_mirrored(name)
    with channel_at(1) as channel:
        tag = channel.basic_consume(name, lambda *_: None)
        yield lambda: channel._impl.basic_cancel(tag) or channel.connection.process_data_events(0)


@check("a leader that is cut off as its queue expires does not delete the queue on its return")
def expiry_in_partition():
    @contextlib.contextmanager
    def fault():
        declare_expiring("cut")
        time.sleep(EXPIRY - 0.8)  # The queue expires before the leader's lease ends.
        with cut_off(1):
            yield

    expect_survival("cut", EXPIRING, fault())


def expect_survival_of_short_partition(name, before=lambda: None, at_once=lambda: None):
    """The routes of node 1, the leader, are healed before its links end, with what these still hold."""
    with channel_at(2) as channel:
        channel.confirm_delivery()
        before()
        with routes_cut(1):
            at_once()
            channel.basic_consume(name, lambda *_: None)
            channel.basic_publish("", name, b"kept", PERSISTENT, mandatory=True)
        time.sleep(3)  # Nothing shows that no deletion is on its way.
        expect(channel.queue_declare(name, passive=True).method.consumer_count, 1)


@check("a queue that expires during a short partition stays for a consumer of the next leader")
def expiry_in_short_partition():
    declare_expiring("short")
    expect_survival_of_short_partition("short", before=lambda: time.sleep(EXPIRY - 0.8))
    await_end("short")


@check("a deletion with conditions at a cut-off leader spares a queue that the next leader has given a consumer")
def conditional_deletion_in_short_partition():
    name = "mirrored.conditional"
    declare_mirrored(name, {"durable": True})
    with channel_at(1) as deleter:
        def delete():
            deleter._impl.queue_delete(name, if_unused=True, if_empty=True)
            deleter.connection.process_data_events(0)

        # The purge keeps the group awake, so that the election does not wait for the end of a link.
        expect_survival_of_short_partition(name, before=lambda: deleter.queue_purge(name), at_once=delete)


@check("a queue without replicas confirms nothing while its conditional deletion waits for a majority")
def conditional_deletion_without_majority():
    await_view(EVERY_NODE)
    with channel_at(1) as channel:
        channel.confirm_delivery()
        channel.queue_declare("single", durable=True)
        with cut_off(1):
            with channel_at(1) as deleter:
                expect(refusal(lambda: deleter.queue_delete("single", if_unused=True))[0], 541)
            expect(succeeds(lambda: channel.basic_publish("", "single", b"refused", PERSISTENT))(), False)
    await_view(EVERY_NODE)
    await_end("single")


@check("a cut-off leader whose last consumer leaves does not delete an auto-delete queue on its return")
def cancel_in_partition():
    with consumed_at_leader("mirrored.cut") as cancel:
        expect_survival("mirrored.cut", AUTO_DELETE, cut_off(1, at_once=cancel))


@check("a leader whose last consumer has left during a pause does not delete an auto-delete queue afterwards")
def cancel_in_pause():
    @contextlib.contextmanager
    def fault(cancel):
        with halted(1):
            cancel()
            yield

    with consumed_at_leader("mirrored.paused") as cancel:
        expect_survival("mirrored.paused", AUTO_DELETE, fault(cancel))


@check("a cancel during a change of leader deletes an auto-delete queue at once, unless another consumer stays")
def cancel_in_election():
    names = ["mirrored.last", "mirrored.shared"]
    for name in names:
        declare_mirrored(name)
    with channel_at(0) as leaves, channel_at(2) as stays:
        stays.basic_consume("mirrored.shared", lambda *_: None)
        tags = [leaves.basic_consume(name, lambda *_: None) for name in names]
        with paused(1):
            for tag in tags:
                leaves.basic_cancel(tag)
            expect(leaves.queue_declare("mirrored.shared", passive=True).method.queue, "mirrored.shared")
            expect(refusal(lambda: leaves.queue_declare("mirrored.last", passive=True))[0], 404)


@check("a cancel that has timed out without a majority deletes no auto-delete queue that is declared afterwards")
def cancel_without_majority():
    name = "mirrored.timeout"
    declare_mirrored(name)
    with channel_at(0) as channel:
        channel.confirm_delivery()
        tag = channel.basic_consume(name, lambda *_: None)
        with paused(1), paused(2):
            channel.basic_cancel(tag)
        await_view(EVERY_NODE)
        channel.queue_declare(name, **AUTO_DELETE)
        channel.basic_publish("", name, b"kept", PERSISTENT, mandatory=True)
        time.sleep(12)  # A queue whose consumers have vanished goes after ten seconds.
        expect(channel.basic_get(name)[2], b"kept")


def expiry_paused_within_turn():
    @contextlib.contextmanager
    def fault():
        with breakpoints.breakpoint_in(cluster.nodes[1].process.pid, "coney::Shard::delete_queue") as await_stop:
            declare_expiring("paused")
            await_stop()
            await_view({0, 2})
            yield

    expect_survival("paused", EXPIRING, fault())


if breakpoints.IS_ALLOWED:
    check("a leader that is paused as its queue expires does not delete the queue afterwards")(
        expiry_paused_within_turn)

if __name__ == "__main__":
    sys.exit(run(run_all))
