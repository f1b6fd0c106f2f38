"""As much of a kubelet and a StatefulSet controller as it takes to run Kubernetes manifests in containers."""

import contextlib
import functools
import pathlib
import re
import signal
import socket
import urllib.request

from conformance.pods.containers import Container, Engine
from conformance.waiting import PATIENCE, until

NAMESPACE = "shop"


class StatefulSet:
    def __init__(self, engine: Engine) -> None:
        self.engine = engine
        self.pods: dict[int, Container] = {}
        self.claims: dict[tuple[str, int], pathlib.Path] = {}
        self.shared_claims: dict[str, pathlib.Path] = {}
        self.labels: dict[int, dict[str, str]] = {}  # Kubernetes copies these from the pod's machine.

    def apply(self, manifests: list[dict]) -> None:
        """Starts the pods that are missing, all at once. Running pods keep their configuration."""
        self.objects = {(each["kind"], each["metadata"]["name"]): each for each in manifests}
        (own,) = (each for each in manifests if each["kind"] == "StatefulSet")
        self.name, self.spec = own["metadata"]["name"], own["spec"]
        self.pod_spec = self.spec["template"]["spec"]
        self.user = self.pod_spec["securityContext"]["runAsUser"]
        (self.main,) = self.pod_spec["containers"]
        assert self.spec["podManagementPolicy"] == "Parallel"
        for ordinal in range(self.spec["replicas"]):
            if ordinal not in self.pods:
                self.create(ordinal)
        for ordinal in self.pods:
            self.await_ready(ordinal)

    def create(self, ordinal: int) -> None:
        name = f"{self.name}-{ordinal}"
        short = f"{name}.{self.spec['serviceName']}.{NAMESPACE}"
        place = self.engine.add_place(name, short, f"{short}.svc.cluster.local")
        fields = {"metadata.name": name, "metadata.namespace": NAMESPACE,
                  **{f"metadata.labels['{key}']": value for key, value in self.labels.get(ordinal, {}).items()}}
        volumes = {each["name"]: self._volume(each) for each in self.pod_spec["volumes"]}
        for claim in (each["metadata"]["name"] for each in self.spec["volumeClaimTemplates"]):
            volumes[claim] = self.claims.setdefault((claim, ordinal), self.engine.new_directory(self.user))

        def start(spec: dict) -> Container:
            mounts = {each["mountPath"]: volumes[each["name"]] / each.get("subPath", "")
                      for each in spec["volumeMounts"]}
            return Container(self.engine, place, self._environment(spec, fields), mounts, self.user,
                             spec.get("command"), spec.get("args"))

        for spec in self.pod_spec.get("initContainers", []):
            container = start(spec)
            assert container.process.wait(PATIENCE) == 0, container.log.read_text()
        self.pods[ordinal] = start(self.main)

    def delete(self, ordinal: int, by_force: bool = False) -> None:
        pod = self.pods[ordinal]
        if not by_force:
            pod.does(*self.main["lifecycle"]["preStop"]["exec"]["command"])
        code = pod.end(signal.SIGKILL if by_force else signal.SIGTERM)
        assert by_force or code == 0, pod.log.read_text()[-2000:]
        self.engine.remove_place(pod.place)

    def delete_volumes(self, ordinal: int) -> None:
        self.claims = {key: path for key, path in self.claims.items() if key[1] != ordinal}

    def await_ready(self, ordinal: int) -> None:
        pod = self.pods[ordinal]
        pod.await_broker()
        for name in ("startupProbe", "readinessProbe"):
            if probe := self.main.get(name):
                try:
                    until(f"the {name} of {pod.place.name}", functools.partial(_passes, pod, probe), 0.2, 3 * PATIENCE)
                except AssertionError as failure:
                    raise AssertionError(pod.log.read_text()[-2000:]) from failure

    def _data(self, kind: str, name: str) -> dict[str, str]:
        return self.objects[kind, name]["stringData" if kind == "Secret" else "data"]

    def _volume(self, spec: dict) -> pathlib.Path:
        if "emptyDir" in spec:
            return self.engine.new_directory(self.user)
        if "persistentVolumeClaim" in spec:
            return self.shared_claims[spec["persistentVolumeClaim"]["claimName"]]
        directory = self.engine.new_directory()
        files = (self._data("Secret", spec["secret"]["secretName"]) if "secret" in spec
                 else self._data("ConfigMap", spec["configMap"]["name"]))
        for name, text in files.items():
            (directory / name).write_text(text)
        return directory

    def _environment(self, spec: dict, fields: dict[str, str]) -> dict[str, str]:
        values: dict[str, str] = {}
        for each in spec.get("env", []):
            source = each.get("valueFrom", {})
            if "fieldRef" in source:
                value = fields[source["fieldRef"]["fieldPath"]]
            elif "secretKeyRef" in source:
                value = self._data("Secret", source["secretKeyRef"]["name"])[source["secretKeyRef"]["key"]]
            else:
                value = re.sub(r"\$\((\w+)\)", lambda found: values[found[1]], each["value"])
            values[each["name"]] = value
        return values


def _passes(pod: Container, probe: dict) -> bool:
    with contextlib.suppress(OSError):
        if "tcpSocket" in probe:
            socket.create_connection((pod.place.address, probe["tcpSocket"]["port"]), 5).close()
        else:
            url = f"http://{pod.place.address}:{probe['httpGet']['port']}{probe['httpGet']['path']}"
            urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=5).close()
        return True
    return False
