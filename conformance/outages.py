"""Kills nodes of a cluster while clients use the others, and starts them again.

A node is killed when it serves nobody: no client is connected to it, and no queue lives on it alone. What a client
notices then is the broker's fault and not that of a broken connection.
"""

import collections
import dataclasses
import random
import threading
import time

from .replay import management
from .tap import Check

LONGEST = 5.0      # seconds that a node is away; the others give it up after three
PATIENCE = 5.0     # seconds until another node may have fewer clients
HOPE = 120.0       # seconds within which one has none


class _Ended(Exception):
    pass


class Outages:
    """So many, one after the other, in a thread of its own, while this is entered."""

    def __init__(self, cluster, due):
        self.cluster, self.due = cluster, due
        self.count, self.wrong = 0, ""    # `wrong`: why there were not more
        self.events = collections.deque(maxlen=4)
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self._run)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        self.thread.join()

    def go_on(self):
        return self.thread.is_alive()

    def latest(self):
        """What was done to the nodes, and how long ago."""
        now = time.monotonic()
        return "\n".join(f"{now - at:.1f} s ago: {what}" for at, what in list(self.events))

    def _run(self):
        try:
            while self.count < self.due:
                self._take_down(self._without_clients())
                self.count += 1
                self._pause(random.uniform(0, LONGEST))    # it serves clients again
        except _Ended:
            pass
        except Exception as failure:    # whoever waits for more of them has to know
            self.wrong = str(failure) or repr(failure)

    def _pause(self, seconds):
        if self.ended.wait(seconds):
            raise _Ended

    def _without_clients(self):
        """Number of a node that has none, and gets none."""
        hope = time.monotonic() + HOPE
        while time.monotonic() < hope:
            number = self.cluster.resting = self._least_used()
            patience = time.monotonic() + PATIENCE
            while time.monotonic() < patience:
                if self._users(number) == 0:
                    return number
                self._pause(0.05)
        raise TimeoutError(f"each node had clients for {HOPE} s")

    def _least_used(self):
        """The one with the fewest."""
        return min(range(len(self.cluster.nodes)), key=lambda number: (self._users(number), random.random()))

    def _users(self, number):
        """Connections first: without any, no queue is declared there afterwards."""
        connections = self.cluster.connections(number)
        answer = management.request(self.cluster.nodes[number], {
            "path": "/api/queues?columns=node,members", "show": True})[0]
        name = self.cluster.name_of(number)
        return connections + sum(queue["node"] == name and len(queue.get("members", ())) < 2
                                 for queue in answer["body"])

    def _take_down(self, number):
        self._note(f"node {number + 1} was killed")
        self.cluster.kill_node(number)
        try:
            self._pause(random.uniform(0, LONGEST))
        finally:
            self.cluster.restart_node(number)
        self.cluster.resting = None
        self._note(f"node {number + 1} was back")

    def _note(self, what):
        self.events.append((time.monotonic(), what))


def during_outages(cluster, kills, checks):
    """Yields row and Check of `checks()`, again and again until so many nodes have been killed; or once, without."""
    if not kills:
        yield from checks()
        return
    row = None
    with Outages(cluster, kills) as outages:
        while outages.go_on():
            for row, check in checks():
                reason = f"{check.reason}\n{outages.latest()}" if check.outcome == "failed" else check.reason
                yield row, dataclasses.replace(check, reason=reason)
    yield row, Check(f"{outages.count} times a node was killed and came back",
                     "failed" if outages.wrong else "passed", outages.wrong)
