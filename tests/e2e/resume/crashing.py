# SPDX-License-Identifier: Apache-2.0
"""One object crashes the controller (injected_crash.c). From the third start on, the others are served again."""
import http.client
import json
import re
import resource
import shutil
import signal
import socket
import sqlite3
import subprocess
import time
from collections.abc import Callable
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import Any

from cluster import BUILD, PVC, Cluster, eventually, manifest, require
from operation import Operation, Request, image_of, is_ready, size_of, uid_of

BACKOFF_SECONDS = 30


class Scene:
    """The NeoSet `bad`, and the bystander `good`."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.journal, self.bug = cluster, cluster.home / "journal.db", cluster.folder / "bug"
        self.launcher: list[str] = []
        self.retries_unchanged = False  # or a retry would crash the controller in the middle of a slow cell
        self.variables: dict[str, Any] = {}

    def deploy(self, name: str, kind: str = "NeoSet", image: str = "db:1", **spec: Any) -> None:
        text = json.dumps(Operation(self.cluster).manifest(Request(image), kind))
        workload = json.loads(text.replace('"db"', f'"{name}"'))
        workload["spec"] |= spec
        require(self.cluster.apply(workload), "the manifest is invalid")

    def install(self, *names: str, **spec: Any) -> None:
        self.start()
        for name in (*names, "good"):
            self.deploy(name, **spec)
        for name in (*names, "good"):
            self.await_pod(f"{name}-1")

    def await_pod(self, name: str, old_uid: str = "") -> None:
        def check() -> None:
            pod = self.cluster.all("Pod").get(name)
            require(pod and is_ready(pod) and uid_of(pod) != old_uid, f"pod {name} does not become Ready")
        eventually(check)

    def annotate(self, kind: str, name: str) -> None:
        self.cluster.patch(kind, name, {"metadata": {"annotations": {"edited": str(time.time())}}})

    def rewrite_counts(self, **fields: int) -> None:
        counts = Path(f"{self.journal}.skipped")
        if counts.exists():
            counts.write_text(json.dumps([entry | fields for entry in json.loads(counts.read_text())]))

    def start(self, *flags: str) -> None:
        # On 127.0.0.1, another cell's connection could take the port before the controller listens.
        with socket.create_server(("127.0.0.2", 0)) as free:
            self.address = f"127.0.0.2:{free.getsockname()[1]}"
        namespace = self.cluster.namespace
        self.cluster.controller = self.cluster.spawn("controller.log", [
            *self.launcher, f"{BUILD}/fake/neoset-controller", "-n", namespace, f"--listen={self.address}",
            f"--lease={namespace}/neoset", f"--journal={self.journal}", *self.cluster.controller_flags, *flags],
            NEOSET_CRASH_FILE=self.bug, ENABLE_DYNAMIC_CHART_PULL="false", **self.variables)

    def log(self) -> str:
        return (self.cluster.folder / "controller.log").read_text()

    def await_exit(self) -> int:
        eventually(lambda: require(self.cluster.controller.poll() is not None, "the controller does not exit"), 0.2)
        return self.cluster.controller.returncode

    def await_crash(self, kind: str, name: str) -> None:
        self.await_exit()
        last = self.log().splitlines()[-1]
        require(f"crashed while working on {kind}/{self.cluster.namespace}/{name}" in last, f"the log ends with: {last}")
        if not self.retries_unchanged:
            self.rewrite_counts(retries=2)

    def run(self, program: str, *arguments: str) -> subprocess.CompletedProcess:
        return subprocess.run([f"{BUILD}/{program}", *arguments], text=True, capture_output=True,
                              env={"HOME": self.cluster.home, "KUBECONFIG": self.cluster.kubeconfig, "COLUMNS": "1000"})

    def why(self, subject: str) -> subprocess.CompletedProcess:
        return self.run("neosetctl", "why", subject, "-n", self.cluster.namespace)

    def marked_by_get(self) -> list[str]:
        rows = self.run("neosetctl", "get", "-n", self.cluster.namespace).stdout.splitlines()
        return [row.split()[0] for row in rows if "ObjectSkipped" in row]

    def metric(self, name: str) -> list[str]:
        with closing(http.client.HTTPConnection(self.address)) as connection:
            connection.request("GET", "/metrics")
            lines = connection.getresponse().read().decode().splitlines()
        return [line.removeprefix(name) for line in lines if line.startswith(name)]

    def check_served(self, name: str = "good") -> None:
        uid = uid_of(self.cluster.all("Pod")[f"{name}-1"])
        self.cluster.delete("Pod", f"{name}-1")
        self.await_pod(f"{name}-1", uid)

    def check_reported(self, kind: str, name: str) -> None:
        eventually(lambda: require(" is skipped: " in self.why(f"{kind}/{name}").stdout, f"why does not report {name}"))
        require(self.why(f"{kind}/{name}").returncode == 3, "why does not exit with 3")
        history = partial(self.run, "neoset-audit", "list", "--reason=ObjectSkipped", f"--journal={self.journal}")
        eventually(lambda: require(f"/{name} " in history().stdout, f"the history lacks {name}"))

    def check_noted(self, pod: str) -> None:
        with closing(sqlite3.connect(f"file:{self.journal}?mode=ro", uri=True)) as journal:
            notes = journal.execute("SELECT detail FROM entry WHERE action = 'member' AND name = ? ORDER BY seq DESC", [pod])
            state = json.loads(next(notes, ["{}"])[0])
        require(state.get("uid") and state.get("volumes"), f"the history takes {pod} or its PVC for absent")

    def check_contained(self, kind: str, name: str) -> None:
        """The controller that is running is about to crash for the first time."""
        for _ in range(2):
            self.await_crash(kind, name)
            self.start()
        self.check_served()
        self.check_reported(kind, name)
        series = self.metric("neoset_object_skipped")
        require(series == [f'{{kind="{kind}",namespace="{self.cluster.namespace}",name="{name}"}} 1'], f"metric: {series}")

    def skip_bad(self, how: str = "abort") -> None:
        self.bug.write_text(f"plan bad {how}")
        self.annotate("NeoSet", "bad")
        self.check_contained("NeoSet", "bad")

    def await_return(self, subject: str) -> None:
        eventually(lambda: require(" is skipped: " not in self.why(subject).stdout, f"{subject} stays skipped"))
        require(not self.metric("neoset_object_skipped"), "the metric stays")

    def fix(self, kind: str, name: str) -> None:
        self.bug.unlink()
        self.annotate(kind, name)
        self.await_return(f"{kind}/{name}")

    def enable_gitlab(self) -> None:
        self.variables = {"ENABLE_BRIDGE": "true", "HELM_CHARTS": self.cluster.folder,
                          "HELM_BINARY": Path("tests/e2e/resume/helm").resolve()}


# --- where it crashes ---

def in_plan(scene: Scene, how: str) -> None:
    scene.install("bad")
    scene.skip_bad(how)
    require("neither repairs" in scene.run("neosetctl", "status", "bad", "-n", scene.cluster.namespace).stderr,
            "status does not warn")
    scene.cluster.stop_controller()
    scene.start("--once")
    require(scene.await_exit() == 1 and "bad is skipped" in scene.log(), "--once does not fail")


def as_pid_1(scene: Scene, how: str) -> None:
    scene.launcher = ["unshare", "--user", "--map-current-user", "--pid", "--kill-child"]
    scene.install("bad")
    scene.skip_bad(how)


def in_watch(scene: Scene, kind: str, pattern: str, name: str, blamed: tuple[str, str]) -> None:
    """The first crash is in an event, and the second in a list."""
    scene.install("bad")
    eventually(lambda: scene.check_noted("bad-1"))
    scene.bug.write_text(f"{kind} {pattern} abort")
    scene.annotate(kind, name)
    scene.check_contained(*blamed)
    scene.check_reported("NeoSet", "bad")
    scene.check_noted("bad-1")
    scene.cluster.delete("Pod", "bad-1")
    scene.check_served()
    eventually(lambda: require("bad-1" not in scene.cluster.all("Pod"), "bad was planned without all its objects"))
    scene.fix(*blamed)
    scene.await_pod("bad-1")
    scene.await_return("bad")
    require("AlreadyExists" not in scene.log(), "an object was taken for absent")


def in_response_and_recovery(scene: Scene) -> None:
    scene.install("bad")
    scene.cluster.stop_controller()
    scene.bug.write_text("response bad-1 abort")
    scene.cluster.delete("Pod", "bad-1")
    scene.start()
    scene.check_contained("NeoSet", "bad")
    require(scene.metric("neoset_steps_parked") == [" 1"], "the step is not in doubt")
    scene.fix("NeoSet", "bad")
    scene.await_pod("bad-1")
    eventually(lambda: require(scene.metric("neoset_steps_open") == [" 0"], "the step stays open"))
    require("the NeoSet was deleted" not in scene.log(), "the NeoSet was taken for absent")


def in_observer(scene: Scene) -> None:
    scene.install("bad")
    scene.bug.write_text("note bad abort")
    scene.cluster.delete("Pod", "bad-1")
    scene.check_contained("NeoSet", "bad")


def in_order(scene: Scene) -> None:
    """The reconcile of `good` crashes as it looks at `bad`."""
    strategy = {"order": ["bad", "good"]}
    scene.install("bad", updateStrategy=strategy)
    scene.bug.write_text("peer bad abort")
    scene.deploy("good", image="db:2", updateStrategy=strategy)
    scene.check_contained("NeoSet", "bad")
    eventually(lambda: require("bad is skipped" in scene.why("good").stdout, "good does not wait for bad"))
    require(all(image_of(pod) == "db:1" for pod in scene.cluster.all("Pod").values()), "good went first")


def with_shared_pdb(scene: Scene) -> None:
    """Kubernetes leaves a NeoSet without pods out of the PDB's count, so the controller must count it."""
    strategy = {"podDisruptionBudget": "db"}
    scene.cluster.apply(manifest("PodDisruptionBudget", "db", spec={"maxUnavailable": 1, "selector": {}}))
    scene.install(updateStrategy=strategy)
    scene.bug.write_text("plan bad abort")
    scene.deploy("bad", updateStrategy=strategy)
    scene.check_contained("NeoSet", "bad")
    scene.deploy("good", image="db:2", updateStrategy=strategy)
    eventually(lambda: require("fewer than the 4 replicas" in scene.why("good").stdout, "good does not count bad"))


def install_statefulset(scene: Scene) -> None:
    scene.deploy("bad", "StatefulSet")
    scene.await_pod("bad-1")
    scene.cluster.start_resizer()


def in_declared_sizes(scene: Scene) -> None:
    install_statefulset(scene)
    scene.cluster.controller_flags = ["--resize-statefulsets"]
    scene.install()
    scene.bug.write_text("resize * abort")
    scene.cluster.patch("StatefulSet", "bad", {"metadata": {"annotations": {"apps.neo.io/volume-sizes": "data=2Gi"}}})
    scene.check_contained("StatefulSet", "bad")
    scene.fix("StatefulSet", "bad")
    eventually(lambda: require(size_of(scene.cluster.all(PVC)["data-bad-1"]) == 2, "the PVC is not expanded"))


def in_abandoned_resize(scene: Scene) -> None:
    cluster = scene.cluster
    install_statefulset(scene)
    cluster.controller_flags = ["--resize-abandoned=1s"]
    scene.install()
    scene.bug.write_text("resize * abort")
    larger = cluster.all("StatefulSet")["bad"] | manifest("StatefulSet", "bad")
    larger["spec"]["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"] = "2Gi"
    (cluster.folder / "larger.json").write_text(json.dumps(larger))
    result = cluster.neosetctl("resize", "converge", "-f", cluster.folder / "larger.json", crash="outcome:orphan-delete")
    require(result.code == -signal.SIGKILL, result.output)
    backup = next(name for name in cluster.all("ControllerRevision") if "-kept-" in name)
    scene.check_contained("ControllerRevision", backup)
    scene.fix("ControllerRevision", backup)
    eventually(lambda: require("bad" in cluster.all("StatefulSet"), "the StatefulSet is not recreated"))


def in_gitlabcore(scene: Scene, place: str) -> None:
    cluster = scene.cluster
    render = Path("tests/data/release/renders/9.7.1.yaml").read_text()
    render = render.replace("namespace: default", f"namespace: {cluster.namespace}")
    (cluster.folder / "gitlab-9.7.1.tgz").write_text(f"name: gitlab\nversion: 9.7.1\n{render}")
    scene.enable_gitlab()
    scene.install()
    scene.bug.write_text(f"{place} * abort")
    cluster.apply(manifest("GitLabCore", "gitlab", spec={
        "hostname": "gitlab.example.com", "version": {"type": "Static", "version": "9.7.1"}}))
    scene.check_contained("GitLabCore", "gitlab")
    scene.fix("GitLabCore", "gitlab")
    eventually(lambda: require(cluster.all("Deployment"), "GitLab is not installed"))


def in_gitlabsecrets(scene: Scene, how: str) -> None:
    """A worker thread generates the values."""
    scene.enable_gitlab()
    scene.install()
    scene.bug.write_text(f"generate * {how}")
    scene.cluster.apply(manifest("GitLabSecrets", "bad", spec={"secrets": [
        {"name": "token", "generators": [{"type": "random", "key": "token", "charset": "hex", "length": 32}]}]}))
    scene.check_contained("GitLabSecrets", "bad")
    scene.fix("GitLabSecrets", "bad")
    eventually(lambda: require("token" in scene.cluster.all("Secret"), "the Secret is not generated"))


def in_other_pod(scene: Scene) -> None:
    """The skipped pod mounts a PVC that only has the name and the labels of ours."""
    cluster = scene.cluster
    scene.install()
    claim = manifest(PVC, "data-good-5", spec={
        "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}})
    claim["metadata"]["labels"] = {"app": "good"}
    cluster.apply(claim)
    scene.bug.write_text("Pod other abort")
    cluster.apply(manifest("Pod", "other", spec={"containers": [{"name": "main", "image": "db:1"}], "volumes": [
        {"name": "data", "persistentVolumeClaim": {"claimName": "data-good-5"}}]}))
    scene.check_contained("Pod", "other")
    scene.deploy("good", volumeClaimTemplates=Operation(cluster).manifest(Request("", 2))["spec"]["volumeClaimTemplates"])
    eventually(lambda: require(size_of(cluster.all(PVC)["data-good-1"]) == 2, "our own PVC is not expanded"))
    scene.check_served()
    require(size_of(cluster.all(PVC)["data-good-5"]) == 1, "the other pod's PVC was expanded")


def with_reverted_scale_down(scene: Scene) -> None:
    """A scale-down has given a PVC without labels to its pod. The skipped NeoSet must not keep it there."""
    cluster = scene.cluster
    scene.install("bad")
    scene.skip_bad()
    owner = {"apiVersion": "v1", "kind": "Pod", "name": "good-1", "uid": uid_of(cluster.all("Pod")["good-1"])}
    cluster.patch(PVC, "data-good-1", {"metadata": {"labels": None, "ownerReferences": [owner]}})
    eventually(lambda: require(not cluster.all(PVC)["data-good-1"]["metadata"].get("ownerReferences"),
                               "the PVC would be deleted with its pod"))


def in_two_objects(scene: Scene) -> None:
    scene.install("bad", "worse")
    scene.cluster.stop_controller()
    for name in ("bad", "worse") * 2:
        scene.bug.write_text(f"plan {name} abort")
        scene.start()
        scene.await_crash("NeoSet", name)
    scene.start()
    scene.check_served()
    require(len(scene.metric("neoset_object_skipped")) == 2, "not both are skipped")


# --- what blames no object ---

def blameless(scene: Scene, causes: list[str]) -> None:
    scene.install("bad")
    scene.cluster.stop_controller()
    for cause in causes:
        hangs = scene.log().count("hanging")
        scene.bug.write_text(f"plan bad {'hang' if cause.startswith('SIG') else cause}")
        scene.start()
        if cause.startswith("SIG"):
            eventually(lambda: require(scene.log().count("hanging") > hangs, "the reconcile does not begin"))
            scene.cluster.controller.send_signal(signal.Signals[cause])
        scene.await_exit()
    scene.bug.unlink()
    scene.start()
    scene.check_served("bad")
    require("ObjectSkipped" not in scene.log(), "an object was skipped")


# --- trying again ---

def after_edit(scene: Scene) -> None:
    """Once the retries are used up, only an edit brings another, and the next one waits longer."""
    scene.install("bad")
    scene.skip_bad()
    time.sleep(BACKOFF_SECONDS + 5)
    require("trying again" not in scene.log(), "an unchanged object was tried again")
    scene.deploy("bad", image="db:2")
    scene.await_crash("NeoSet", "bad")
    scene.start()
    scene.deploy("bad", image="db:3")
    time.sleep(BACKOFF_SECONDS + 10)
    require(scene.log().count("trying again") == 1, "the back-off did not grow")
    retry = re.search(r"no earlier than (\S+Z)", scene.why("bad").stdout)
    require(retry and retry[1] > time.strftime("%FT%TZ", time.gmtime()), "why does not say when the edit takes effect")
    scene.check_served()


def after_deletion(scene: Scene) -> None:
    scene.install("bad")
    scene.skip_bad()
    scene.cluster.delete("NeoSet", "bad")
    scene.await_return("bad")


def restart_after_backoff(scene: Scene) -> None:
    scene.cluster.stop_controller()
    scene.rewrite_counts(since_us=0)
    scene.start()


def after_passing_bug(scene: Scene) -> None:
    scene.retries_unchanged = True
    scene.install("bad")
    scene.skip_bad()
    scene.bug.unlink()
    scene.await_return("bad")
    require(not scene.marked_by_get(), "get still marks the NeoSet")
    scene.check_served("bad")


def after_lasting_bug(scene: Scene) -> None:
    scene.retries_unchanged = True
    scene.install("bad")
    scene.skip_bad()
    scene.await_crash("NeoSet", "bad")
    scene.start()
    scene.check_served()
    restart_after_backoff(scene)
    scene.check_served()
    eventually(lambda: require("change the spec" in scene.why("bad").stdout, "why does not ask for an edit"))
    require(scene.log().count("trying again") == 1, "the second retry did not wait for ten minutes of uptime")
    require(scene.marked_by_get() == ["bad"], "get does not mark the NeoSet")
    scene.fix("NeoSet", "bad")


def after_slow_deletion(scene: Scene) -> None:
    """The first retry crashes on a terminating pod. After that, no NeoSet is left to edit."""
    cluster = scene.cluster
    scene.install("bad")
    scene.bug.write_text("Pod bad-1 abort")
    cluster.patch("Pod", "bad-1", {"metadata": {"finalizers": ["example.com/hold"]}})
    scene.check_contained("NeoSet", "bad")
    restart_after_backoff(scene)
    cluster.delete("NeoSet", "bad")
    scene.await_crash("NeoSet", "bad")
    scene.start()
    cluster.patch("Pod", "bad-1", {"metadata": {"finalizers": None}})
    eventually(lambda: require("bad-1" not in cluster.all("Pod"), "the pod stays"))
    scene.check_served()
    require(scene.metric("neoset_object_skipped"), "the back-off was ignored")
    restart_after_backoff(scene)
    scene.await_return("bad")


def after_rewriting(scene: Scene, old: str, new: str) -> None:
    scene.install("bad")
    scene.skip_bad()
    scene.cluster.stop_controller()
    counts = Path(f"{scene.journal}.skipped")
    counts.write_text(counts.read_text().replace(old, new))
    scene.bug.unlink()
    scene.start()
    scene.check_served("bad")


CELLS: dict[str, Callable[[Scene], None]] = {
    **{f"plan/{how}": partial(in_plan, how=how) for how in ("abort", "segfault", "stack-overflow")},
    **{f"pid-1/{how}": partial(as_pid_1, how=how) for how in ("abort", "stack-overflow")},
    "watch/neoset": partial(in_watch, kind="NeoSet", pattern="bad", name="bad", blamed=("NeoSet", "bad")),
    "watch/pods": partial(in_watch, kind="Pod", pattern="bad-*", name="bad-1", blamed=("NeoSet", "bad")),
    "watch/pvc": partial(in_watch, kind=PVC, pattern="data-bad-1", name="data-bad-1", blamed=(PVC, "data-bad-1")),
    "watch/other-pod": in_other_pod,
    "recovery": in_response_and_recovery,
    "observer": in_observer,
    "order": in_order,
    "declared": in_declared_sizes,
    "abandoned": in_abandoned_resize,
    **{f"gitlabcore/{place}": partial(in_gitlabcore, place=place) for place in ("render", "release")},
    **{f"gitlabsecrets/{how}": partial(in_gitlabsecrets, how=how) for how in ("abort", "stack-overflow")},
    "shared-pdb": with_shared_pdb,
    "reverted-scale-down": with_reverted_scale_down,
    "two-objects": in_two_objects,
    **{f"blameless/{cause}": partial(blameless, causes=[cause] * 2)
       for cause in ("SIGKILL", "SIGABRT", "out-of-memory", "full-disk")},
    "blameless/not-in-a-row": partial(blameless, causes=["abort", "SIGKILL", "abort"]),
    "retry/passing-bug": after_passing_bug,
    "retry/lasting-bug": after_lasting_bug,
    "retry/edit": after_edit,
    "retry/deletion": after_deletion,
    "retry/slow-deletion": after_slow_deletion,
    "retry/new-version": partial(after_rewriting, old='"version":"', new='"version":"older-'),
    "retry/corrupt-file": partial(after_rewriting, old="{", new=""),
}


def play(cluster: Cluster, name: str) -> None:
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    with cluster:
        cluster.start()
        CELLS[name](Scene(cluster))
    shutil.rmtree(cluster.folder)


def find_cells(_cluster: Cluster, prefix: str) -> dict[str, Callable[[Cluster], None]]:
    return {f"{prefix}/{name}": partial(play, name=name) for name in CELLS}
