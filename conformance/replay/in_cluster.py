"""Plays the recordings against three nodes, each connection at any of them. No client may notice."""

import pathlib
import tempfile

from conformance.cluster import Cluster
from conformance.outages import Outages

from . import __main__ as replay
from . import definitions, recordings
from .report import Report


def plays(kills, policy=None):
    """Yields the Report of each play, and one of the nodes. They are played until so many nodes have been killed."""
    with tempfile.TemporaryDirectory(prefix="coney-replay-") as folder:
        users = pathlib.Path(folder) / "definitions.json"
        definitions.write(recordings.setup(), users, policy)
        cluster = Cluster(users)
        try:
            cluster.start()
            with Outages(cluster, kills) as outages:
                yield _play(cluster, policy)
                while outages.go_on():
                    yield _play(cluster, policy)
            if kills:
                print(f"{outages.count} times a node was killed and came back", flush=True)
            yield _complaints([*cluster.stop(), *filter(None, [outages.wrong])])
        finally:
            cluster.kill()


def _play(cluster, policy):
    """Without a command line tool: what that changes, such as alarms, it changes at one node."""
    # That case expects a queue without any policy.
    only = "^(?!policy: operator policy alone$)" if policy else ""
    return replay.play(replay.arguments(["--only", only, "--uri", f"amqp://localhost:{cluster.port}",
                                         "--management-port", str(cluster.management_port)]))


def _complaints(texts):
    report = Report(verbose=False)
    for text in texts:
        report.add(None, text)
    return report
