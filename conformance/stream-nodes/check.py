"""Starts three nodes for Failover.java, and kills or restarts a node when that program asks; prints its TAP."""

import os
import pathlib
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.certificates import certificate
from conformance.cluster import Cluster

CACHE = os.environ["CONFORMANCE_CACHE"]


def serve(cluster, authority):
    """Each request is a line such as `# kill 2`, and an empty line says that it is done."""
    actions = {"kill": cluster.kill_node, "restart": cluster.restart_node}
    nodes = [f"127.0.0.{number}:{node.ports['stream']}:{node.ports['stream_tls']}"
             for number, node in enumerate(cluster.nodes, 1)]
    command = ["java", "-XX:TieredStopAtLevel=1", "-cp", f"{CACHE}/classes:{CACHE}/lib/*", "Failover",
               authority, *nodes]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as java:
        for line in java.stdout:
            print(line, end="", flush=True)
            match line.split():
                case ["#", action, number] if action in actions:
                    actions[action](int(number))
                    print(file=java.stdin, flush=True)
    return java.returncode


def main(folder):
    certificate(folder, "ca")
    certificate(folder, "server", "ca", "IP:127.0.0.1,IP:127.0.0.2,IP:127.0.0.3")
    cluster = Cluster(settings=[f"ssl_options.certfile = {folder}/server.pem",
                                f"ssl_options.keyfile = {folder}/server.key"], listeners=("stream", "stream_tls"))
    try:
        code = serve(cluster.start(), f"{folder}/ca.pem")
        complaints = cluster.stop()
    finally:
        cluster.kill()
    return "\n".join(complaints) or code


with tempfile.TemporaryDirectory(prefix="coney-certificates-") as name:
    sys.exit(main(name))
