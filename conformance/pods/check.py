"""Runs the container image as the cluster operator, the Helm chart and the Compose file do. Needs root and helm."""

import argparse
import contextlib
import json
import pathlib
import re
import subprocess
import sys
import tempfile

import pika
import yaml

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import ROOT
from conformance.checks import check, expect, run_all
from conformance.network import Network
from conformance.nodes.joining import PERSISTENT
from conformance.nodes.traffic import Traffic, channel_from
from conformance.pods import image
from conformance.pods.containers import Container, Engine
from conformance.pods.stateful_set import NAMESPACE, StatefulSet
from conformance.waiting import until

CHART = ROOT / "packaging" / "chart"
ADMIN = {"RABBITMQ_DEFAULT_USER": "admin", "RABBITMQ_DEFAULT_PASS": "password"}


def places_of(containers):
    return [pika.ConnectionParameters(each.place.address, credentials=pika.PlainCredentials("admin", "password"))
            for each in containers]


def members(container):
    status = json.loads(container.does("rabbitmqctl", "-q", "cluster_status", "--formatter", "json"))
    return len(status["disk_nodes"]), len(status["running_nodes"])


def replicas_of_queues(container):
    """For each queue, the ordinals of the pods that have a replica."""
    queues = json.loads(container.does("rabbitmqctl", "-q", "list_queues", "members", "--formatter", "json"))
    return [sorted(int(re.search(r"-(\d+)\.", node)[1]) for node in queue["members"] or []) for queue in queues]


def leave_message(container):
    with channel_from(places_of([container]), 0) as channel:
        channel.confirm_delivery()
        channel.queue_declare("plain", durable=True, arguments={"x-queue-leader-locator": "client-local"})
        channel.basic_publish("", "plain", b"kept", PERSISTENT, mandatory=True)


def expect_message(container):
    with channel_from(places_of([container]), 0) as channel:
        expect(channel.basic_get("plain")[2], b"kept")


@contextlib.contextmanager
def cleared():
    try:
        yield
    finally:
        engine.remove_all()


def operator_manifests(replicas):
    text = pathlib.Path(__file__).with_name("operator_layout.yaml").read_text()
    return list(yaml.safe_load_all(text.replace("REPLICAS", str(replicas))))


def chart_manifests(replicas, *values):
    words = ["helm", "template", "orders", CHART, "--namespace", NAMESPACE,
             "--set", ",".join([f"replicas={replicas}", *values])]
    rendered = subprocess.run(words, check=True, capture_output=True, text=True).stdout
    keys = {"username": "admin", "password": "password", "cookie": "a-cookie-for-the-pods-of-this-test"}
    return [*yaml.safe_load_all(rendered), {"kind": "Secret", "metadata": {"name": "coney"}, "stringData": keys}]


def operate(manifests):
    """The first start, a rolling restart, a lost pod, the seed's lost volume and a scale-up, under load."""
    def replace(ordinal, by_force=False):
        cluster.delete(ordinal, by_force)
        cluster.create(ordinal)
        cluster.await_ready(ordinal)
        for each in clients:
            each.goes_on()

    cluster = StatefulSet(engine)
    cluster.apply(manifests(3))
    pods = cluster.pods
    expect(members(pods[0])[0], 3)
    leave_message(pods[1])
    clients = [Traffic(lambda: places_of(list(pods.values())), kind, {"x-queue-type": kind}, number)
               for number, kind in enumerate(("quorum", "stream"))]
    try:
        for ordinal in (2, 1, 0):
            replace(ordinal)
        pods[0].does("rabbitmq-plugins", "set", "rabbitmq_peer_discovery_k8s", "rabbitmq_prometheus",
                     "rabbitmq_management")
        pods[0].does("rabbitmqctl", "enable_feature_flag", "all")
        pods[0].does("rabbitmq-queues", "rebalance", "all")
        replace(1, by_force=True)
        cluster.delete_volumes(0)
        replace(0)
        expect(members(pods[0]), (3, 3))
        cluster.apply(manifests(5))
        replace(2)
        until("five nodes", lambda: members(pods[4]) == (5, 5))
        expect(pods[4].does("rabbitmqctl", "eval", "rabbit_nodes:reached_target_cluster_size().").strip(), "true")
        expect_message(pods[4])
    finally:
        failures = [each.end() for each in clients]
    expect(failures, [[], []])
    print("# confirmed and received:", ", ".join(f"{each.confirmed} ({each.queue})" for each in clients))


@check("pods in the operator's layout lose nothing by restarts, a lost pod, a lost volume or a scale-up")
def operator():
    with cleared():
        operate(operator_manifests)


@check("the chart passes helm lint, and its pods lose nothing either")
def chart():
    subprocess.run(["helm", "lint", "--strict", CHART], check=True, capture_output=True)
    with cleared():
        operate(chart_manifests)


@check("with the chart's zones, every queue has a replica in each zone")
def chart_zones():
    zones = ["east", "east", "west", "west", "north"]
    with cleared():
        cluster = StatefulSet(engine)
        cluster.labels = {ordinal: {"topology.kubernetes.io/zone": zone} for ordinal, zone in enumerate(zones)}
        cluster.apply(chart_manifests(len(zones), "zones.enabled=true"))
        first = cluster.pods[0]
        until("five nodes", lambda: members(first) == (5, 5))
        with channel_from(places_of([first]), 0) as channel:
            for number, kind in enumerate(["quorum", "stream"] * 4):
                channel.queue_declare(f"{kind}-{number}", durable=True, arguments={"x-queue-type": kind})
        placed = [sorted(zones[ordinal] for ordinal in ordinals) for ordinals in replicas_of_queues(first)]
        expect(placed, [["east", "north", "west"]] * 8)


@check("the chart restores a backup into one cluster, and a pod that loses its volume later joins that cluster")
def chart_restore():
    backups = engine.new_directory(999)
    with cleared():
        cluster = StatefulSet(engine)
        cluster.apply(chart_manifests(3))
        leave_message(cluster.pods[1])
        with channel_from(places_of([cluster.pods[0]]), 0) as channel:
            channel.confirm_delivery()
            channel.queue_declare("orders", durable=True, arguments={"x-queue-type": "quorum"})
            channel.basic_publish("", "orders", b"before", PERSISTENT)
        cluster.pods[0].does("coneyctl", "backup", "--cluster", "/var/lib/rabbitmq/monday")
        image.run("cp", "--archive", cluster.claims["data", 0] / "monday", backups)
    with cleared():
        cluster = StatefulSet(engine)
        cluster.shared_claims["backups"] = backups
        cluster.apply(chart_manifests(3, "restore.claimName=backups", "restore.path=monday"))
        pods = cluster.pods
        until("three replicas", lambda: [0, 1, 2] in replicas_of_queues(pods[0]))
        expect_message(pods[2])
        with channel_from(places_of([pods[1]]), 0) as channel:
            channel.confirm_delivery()
            channel.basic_publish("", "orders", b"after", PERSISTENT)
        cluster.delete(0)
        cluster.delete_volumes(0)
        cluster.create(0)
        cluster.await_ready(0)
        expect(members(pods[0]), (3, 3))
        with channel_from(places_of([pods[0]]), 0) as channel:
            expect([channel.basic_get("orders")[2] for _ in range(3)], [b"before", b"after", None])


@check("the services of the Compose file form one cluster, as user 999")
def compose():
    variables = {"COOKIE": "a-cookie-for-the-containers-of-this-test", "PASSWORD": "password",
                 "STREAM_HOST": "localhost"}
    text = re.sub(r"\$\{(\w+)[^}]*}", lambda found: variables[found[1]], (ROOT / "packaging/compose.yaml").read_text())
    services = yaml.safe_load(text)["services"].values()
    with cleared():
        containers = [Container(engine, engine.add_place(each["hostname"]), each["environment"],
                                {volume.split(":")[1]: engine.new_directory() for volume in each["volumes"]})
                      for each in services]
        for container, service in zip(containers, services, strict=True):
            container.await_broker()
            probe = service["healthcheck"]["test"][1:]
            until("a healthy container", lambda each=container, words=probe: each.run(*words).returncode == 0)
        until("three nodes", lambda: members(containers[0]) == (3, 3))
        expect([each.owner() for each in containers], [999] * 3)
        for container in containers:
            container.does("rabbitmq-diagnostics", "check_protocol_listener", "stream")
        leave_message(containers[1])
        expect_message(containers[2])


@check("a volume in the layout of 0.2.0 opens with its owner of then, and under a new host name each time")
def earlier_volume():
    volume = engine.new_directory()

    def run(name, environment, use):
        container = Container(engine, engine.add_place(name), {**ADMIN, **environment}, {"/var/lib/rabbitmq": volume})
        container.await_broker()
        container.does("rabbitmqctl", "await_startup")
        use(container)
        expect(container.end(), 0)

    with cleared():
        run("first", {"RABBITMQ_MNESIA_BASE": "/var/lib/rabbitmq/coney"}, leave_message)
        (volume / ".erlang.cookie").write_text("LEFTBYRABBITMQLONGAGO")
        subprocess.run(["chown", "-R", "100:101", volume], check=True)
        for name in ("second", "third"):
            run(name, {}, expect_message)


@check("the archive and the package have their checksums, and run on bare Debian 12 and 13")
def bare_systems():
    subprocess.run(["sha256sum", "--check", "--quiet", "SHA256SUMS"], cwd=package.parent, check=True)
    trial = "coney --data-dir /d & for each in await_startup list_users stop; do coneyctl --data-dir /d $each; done"
    for release in "bookworm", "trixie":
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder, "root")
            image.copy_bare_system(release, root)
            inside = ["unshare", "--net", "--pid", "--fork", f"--root={root}", "--mount-proc", "sh", "-ec"]
            image.run("tar", "-xf", *package.parent.glob("coney-*.tar.gz"), "-C", root / "opt", "--strip-components=1")
            assert "guest" in image.run(*inside, f"PATH=/opt/bin; {trial}")
            image.run("cp", package, root / "coney.deb")
            image.run("chroot", root, "sh", "-ec",
                      "apt-get update; apt-get install -y --no-install-recommends /coney.deb")
            assert "guest" in image.run(*inside, trial)


@check("the package has every file that its manual links to")
def manual():
    with tempfile.TemporaryDirectory() as root:
        subprocess.run(["dpkg-deb", "--extract", package, root], check=True)
        folder = pathlib.Path(root, "usr/share/doc/coney")
        missing = [f"{page.name}: {link}" for page in (folder / "README.md", *folder.glob("docs/**/*.md"))
                   for link in re.findall(r"]\(([^)#:]+)[)#]", page.read_text()) if not (page.parent / link).exists()]
    expect(missing, [])


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("package", type=pathlib.Path, help="the Debian package of the broker")
package = parser.parse_args().package
with tempfile.TemporaryDirectory() as name:
    built = image.build(package, pathlib.Path(name, "image"))
    network = Network(8)
    try:
        engine = Engine(built, network, pathlib.Path(name))
        sys.exit(run_all())
    finally:
        network.remove()
