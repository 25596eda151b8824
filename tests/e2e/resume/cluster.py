# SPDX-License-Identifier: Apache-2.0
"""One namespace of a cluster, and the programs that run against it."""
import http.client
import json
import mmap
import os
import re
import ssl
import subprocess
import time
from collections.abc import Callable
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any, NamedTuple

Object = dict[str, Any]
BUILD = os.environ.get("NEOSET_BUILD", "build/gcc")
PATIENCE_SECONDS = int(os.environ.get("PATIENCE", "180"))
POLL_SECONDS = 1
API_VERSIONS = {"StatefulSet": "apps/v1", "Deployment": "apps/v1", "ControllerRevision": "apps/v1", "Job": "batch/v1",
                "PodDisruptionBudget": "policy/v1", "NeoSet": "apps.neo.io/v1alpha1",
                "GitLabCore": "apps.gitlab.com/v2alpha1", "GitLabSecrets": "apps.gitlab.com/v2alpha1"}
PVC = "PersistentVolumeClaim"
interrupted = mmap.mmap(-1, 1)  # one byte, shared with the forked workers


class Failure(Exception):
    pass


class Result(NamedTuple):
    code: int
    output: str


def require(condition: object, problem: str) -> None:
    if not condition:
        raise Failure(problem)


def eventually(check: Callable[[], object], poll_seconds: float = POLL_SECONDS) -> None:
    """Repeats a check until it raises no Failure."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while True:
        try:
            check()
            return
        except Failure:
            if time.monotonic() > deadline or interrupted[0]:
                raise
        time.sleep(poll_seconds)


def manifest(kind: str, name: str, **fields: Any) -> Object:
    return {"apiVersion": API_VERSIONS.get(kind, "v1"), "kind": kind, "metadata": {"name": name}, **fields}


def kill(process: subprocess.Popen) -> None:
    process.kill()
    process.wait()


class Cluster(ExitStack):
    """Leaving its context ends its processes. `home` holds the journals, and `folder` the logs."""
    kubeconfig: Path
    audit_log: Path
    controller: subprocess.Popen
    controller_flags: list[str] = []
    headers: dict[str, str] = {}  # of the test's own requests
    signal, bug = "KILL", ""  # what a crash point raises, and the injected bug

    def __init__(self, folder: Path, namespace: str) -> None:
        super().__init__()
        folder.mkdir(parents=True)
        self.folder, self.home, self.namespace = folder, folder, namespace

    def connect(self) -> http.client.HTTPConnection:
        raise NotImplementedError

    def start(self) -> None:
        self.call("POST", "/api/v1/namespaces", manifest("Namespace", self.namespace))
        for name, is_default in (("simulated", "true"), ("fast", "false")):
            self.call("POST", "/apis/storage.k8s.io/v1/storageclasses", {
                "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "kubesim.neo.io/volumes",
                "metadata": {"name": name, "annotations": {"storageclass.kubernetes.io/is-default-class": is_default}},
                "allowVolumeExpansion": True}, allow=409)

    def start_resizer(self) -> None:
        """kubesim has one built in."""

    # --- programs ---

    def spawn(self, log: str, command: list[Any], **variables: Any) -> subprocess.Popen:
        require(not interrupted[0], "interrupted")
        environment = {"PATH": os.environ["PATH"], "HOME": self.home, "XDG_STATE_HOME": self.home,
                       "KUBECONFIG": self.kubeconfig, "NEOSET_CRASH_SIGNAL": self.signal, "NEOSET_INJECTED_BUG": self.bug,
                       **variables}
        with open(self.folder / log, "a") as file:
            process = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=file, stderr=file)
        self.callback(kill, process)
        return process

    def neosetctl(self, *arguments: Any, crash: str = "", **variables: Any) -> Result:
        log = self.folder / "neosetctl.log"
        with open(log, "a") as file:
            print("$ neosetctl", *arguments, file=file)
        start = log.stat().st_size
        command = [f"{BUILD}-crash/neosetctl", *arguments, "-n", self.namespace, f"--timeout={PATIENCE_SECONDS}s"]
        process = self.spawn(log.name, command, NEOSET_CRASH=crash, **variables)
        while process.poll() is None:
            require(not interrupted[0], "interrupted")
            time.sleep(POLL_SECONDS / 2)
        return Result(process.returncode, log.read_bytes()[start:].decode().strip())

    def start_controller(self, crash: str = "", build: str = f"{BUILD}-crash", **variables: Any) -> None:
        command = [f"{build}/neoset-controller", "-n", self.namespace, "--listen=none",
                   f"--lease={self.namespace}/neoset", f"--journal={self.home}/journal.db", *self.controller_flags]
        self.controller = self.spawn("controller.log", command, NEOSET_CRASH=crash, ENABLE_DYNAMIC_CHART_PULL="false",
                                     **variables)

    def stop_controller(self) -> None:
        self.controller.terminate()
        self.controller.wait(PATIENCE_SECONDS)

    # --- the API ---

    def call(self, method: str, path: str, body: Object | None = None, media: str = "json", allow: int = 0) -> bytes:
        """Returns nothing for the HTTP error `allow`."""
        with closing(self.connect()) as connection:
            headers = {"Content-Type": f"application/{media}", **self.headers}
            connection.request(method, path, body and json.dumps(body), headers)
            response = connection.getresponse()
            text = response.read()
        if response.status >= 300 and response.status != allow:
            raise Failure(f"{method} {path}: {text.decode()}")
        return text if response.status < 300 else b""

    def path(self, kind: str) -> str:
        group = f"apis/{API_VERSIONS[kind]}" if kind in API_VERSIONS else "api/v1"
        return f"/{group}/namespaces/{self.namespace}/{kind.lower().removesuffix('s')}s"

    def all(self, kind: str) -> dict[str, Object]:
        return {item["metadata"]["name"]: item for item in json.loads(self.call("GET", self.path(kind)))["items"]}

    def apply(self, body: Object) -> bool:
        """False if the API server finds the change invalid."""
        path = f"{self.path(body['kind'])}/{body['metadata']['name']}?fieldManager=deploy&force=true"
        return bool(self.call("PATCH", path, body, "apply-patch+yaml", allow=422))

    def patch(self, kind: str, name: str, body: Object) -> None:
        self.call("PATCH", f"{self.path(kind)}/{name}?fieldManager=kubectl-patch", body, "merge-patch+json")

    def delete(self, kind: str, name: str) -> None:
        self.call("DELETE", f"{self.path(kind)}/{name}", allow=404)

    def version(self, kind: str) -> str:
        return json.loads(self.call("GET", self.path(kind)))["metadata"]["resourceVersion"]

    def states_since(self, kind: str, version: str) -> list[Object]:
        """Every state that an object of this kind has had since that resourceVersion, in order."""
        lines = self.call("GET", f"{self.path(kind)}?watch=1&resourceVersion={version}&timeoutSeconds=1").splitlines()
        return [json.loads(line)["object"] for line in lines]

    def accepted_steps(self) -> set[str]:
        """The keys of the steps that the API server's audit log shows as accepted."""
        lines = self.audit_log.read_text().split("\n")[:-1]
        events = (json.loads(line) for line in lines if re.search(r'"auditID": ?"neo-(?!x-)', line))
        return {event["auditID"].rpartition("-")[0] for event in events if 200 <= event["responseStatus"]["code"] < 300}


class Kubesim(Cluster):
    faults = ""
    flags: tuple[str, ...] = ()

    def start(self) -> None:
        self.kubeconfig, self.audit_log = self.folder / "kubeconfig", self.folder / "audit.log"
        crds = self.folder / "crds.yaml"
        crds.write_text("---\n".join(Path(file).read_text() for file in ("deploy/crd.yaml", "deploy/gitlabcore/crd.yaml")))
        self.spawn("kubesim.log", [
            f"{BUILD}/kubesim", "--kubeconfig-out", self.kubeconfig, "--audit-log", self.audit_log, "--kubelet=ok",
            "--statefulsets", "--volumes", "--workloads=0.1", "--crd", crds, *self.flags,
            *(["--faults", self.faults] if self.faults else [])])
        eventually(lambda: require(self.kubeconfig.exists() and self.kubeconfig.read_text(), "kubesim does not start"))
        self.address = re.findall(r"127\.0\.0\.1:\d+", self.kubeconfig.read_text())[0]
        super().start()

    def connect(self) -> http.client.HTTPConnection:
        return http.client.HTTPConnection(self.address, timeout=PATIENCE_SECONDS)


class RealCluster(Cluster):
    """The control plane that `run --real` has started."""

    def start(self) -> None:
        state = Path(os.environ["E2E_STATE"])
        self.kubeconfig, self.audit_log = state / "person.kubeconfig", state / "log/audit.log"
        self.tls = ssl.create_default_context(cafile=state / "pki/ca.crt")
        self.tls.load_cert_chain(state / "pki/admin.crt", state / "pki/admin.key")
        super().start()
        self.apply(manifest("ServiceAccount", "gitlab-shared-secrets"))
        for number in range(4):
            self.call("POST", "/api/v1/persistentvolumes", manifest("PersistentVolume", f"{self.namespace}-{number}", spec={
                "storageClassName": "simulated", "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"],
                "hostPath": {"path": "/unused"}}))

    def connect(self) -> http.client.HTTPConnection:
        address = os.environ["E2E_SERVER"].removeprefix("https://")
        return http.client.HTTPSConnection(address, context=self.tls, timeout=PATIENCE_SECONDS)

    def start_resizer(self) -> None:
        self.spawn("resizer.log", ["tests/e2e/lib/resizer", os.environ["E2E_STATE"], self.namespace])
