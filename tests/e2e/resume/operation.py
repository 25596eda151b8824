# SPDX-License-Identifier: Apache-2.0
"""What all operations share: a workload, what a person does to it, and the checks against that person's latest request."""
import signal
from typing import NamedTuple

from cluster import PVC, Cluster, Object, eventually, manifest, require
from journal import Journal


class Request(NamedTuple):
    image: str
    gibibytes: int = 1
    replicas: int = 2


def image_of(thing: Object) -> str:
    return thing["spec"].get("template", thing)["spec"]["containers"][0]["image"]


def size_of(claim: Object) -> int:
    return int(claim["spec"]["resources"]["requests"]["storage"].removesuffix("Gi"))


def uid_of(thing: Object) -> str:
    return thing["metadata"]["uid"]


def is_terminating(thing: Object) -> bool:
    return "deletionTimestamp" in thing["metadata"]


def is_ready(thing: Object) -> bool:
    conditions = thing.get("status", {}).get("conditions", [])
    return not is_terminating(thing) and any(c["type"] == "Ready" and c["status"] == "True" for c in conditions)


class Operation:
    """Takes the workload `db` from the request `old` to the request `same`."""
    kind = "NeoSet"
    journal_file: str
    stop_code = 0  # after SIGTERM
    more_changes: tuple[str, ...] = ()  # those of main.py that only some operations have
    old, same, newer = Request("db:1"), Request("db:2"), Request("db:3")

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.wanted: Request | None = self.old  # None: deleted
        self.was_deleted = False

    def manifest(self, request: Request, kind: str = "") -> Object:
        labels = {"app": "db"}
        container = {"name": "db", "image": request.image, "volumeMounts": [{"name": "data", "mountPath": "/data"}]}
        claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": f"{request.gibibytes}Gi"}}}
        return manifest(kind or self.kind, "db", spec={
            "replicas": request.replicas, "serviceName": "db", "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels},
                         "spec": {"terminationGracePeriodSeconds": 1, "containers": [container]}},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim}]})

    def pods(self) -> dict[str, Object]:
        return {name: pod for name, pod in self.cluster.all("Pod").items() if pod["metadata"]["labels"].get("app") == "db"}

    def sets(self) -> dict[str, Object]:
        """By kind. The first is the one that a person takes for the workload."""
        return {kind: found for kind in ("StatefulSet", "NeoSet") if (found := self.cluster.all(kind).get("db"))}

    # --- the course of a cell ---

    def install(self) -> None:
        require(self.cluster.apply(self.manifest(self.old)), "the manifest is invalid")
        eventually(self.check_workload)

    def open_journal(self) -> None:
        self.journal = Journal(self.cluster.home / self.journal_file)

    def run(self, crash: str = "") -> None:
        """Runs to the crash point, or else to the end."""
        raise NotImplementedError

    def workloads(self) -> list[Object]:
        return [*self.cluster.all("StatefulSet").values(), *self.cluster.all("NeoSet").values()]

    def workload_names(self) -> set[str]:
        return {found["metadata"]["name"] for found in self.workloads() if not is_terminating(found)}

    def require_killed(self, code: int | None) -> None:
        expected = self.stop_code if self.cluster.signal == "TERM" else -signal.SIGKILL
        require(code == expected, f"the exit code after SIG{self.cluster.signal} is {code}, not {expected}")

    def remember(self) -> None:
        """Notes what the resume finds."""
        self.found_pods, self.found_claims = self.pods(), self.cluster.all(PVC)
        self.version = self.cluster.version("Pod")
        self.journal.note_evidence(self.cluster)

    def resume(self) -> None:
        """Resumes as the manual says, and checks the result."""
        raise NotImplementedError

    # --- what a person does ---

    def deploy(self, request: Request) -> None:
        require(self.cluster.apply(self.manifest(request)), "the manifest is invalid")
        self.wanted = request

    def scale(self) -> None:
        if kind := next(iter(self.sets()), None):
            self.cluster.patch(kind, "db", {"spec": {"replicas": 3}})
            self.wanted = self.wanted._replace(replicas=3)

    def delete(self) -> None:
        """Deletes the workload, and any pod that was orphaned."""
        if kind := next(iter(self.sets()), None):
            self.cluster.delete(kind, "db")
        for name in self.pods():
            self.cluster.delete("Pod", name)
        self.wanted, self.was_deleted = None, True
        eventually(self.check_workload)

    def recreate(self) -> None:
        self.delete()
        self.deploy(self.newer._replace(gibibytes=1))

    def lose_pod(self) -> None:
        self.cluster.delete("Pod", "db-1")

    # --- checks ---

    def check_workload(self) -> None:
        """The pods are those of the latest request."""
        pods = self.pods()
        images = {name: image_of(pod) for name, pod in pods.items()}
        wanted = {f"db-{i}": self.wanted.image for i in range(self.wanted.replicas)} if self.wanted else {}
        require(images == wanted, f"the pods are {images}, not {wanted}")
        for name, pod in pods.items():
            require(is_ready(pod), f"{name} is not Ready")
            require(pod["metadata"].get("ownerReferences"), f"{name} is orphaned")

    def may_lose(self, thing: Object) -> bool:
        return is_terminating(thing)

    def check_claims(self) -> None:
        claims = {uid_of(claim): claim for claim in self.cluster.all(PVC).values() if not is_terminating(claim)}
        for name, found in self.found_claims.items():
            if not self.may_lose(found):
                require(uid_of(found) in claims, f"PVC {name} is lost")
                require(size_of(claims[uid_of(found)]) >= size_of(found), f"PVC {name} requests less than before")

    def check_pod_history(self) -> None:
        """No pod returned or went back, even for a moment, and none that was as wanted got deleted."""
        for pod in self.cluster.states_since("Pod", self.version):
            name = pod["metadata"]["name"]
            if pod["metadata"]["labels"].get("app") != "db":
                continue
            require(self.wanted, f"{name} returned with {image_of(pod)}")
            if found := self.found_pods.get(name):
                require(image_of(pod) >= min(image_of(found), self.wanted.image) or is_terminating(found),
                        f"{name} went back to {image_of(pod)}")
                must_stay = is_ready(found) and image_of(found) == self.wanted.image and not self.may_lose(found)
                require(not (must_stay and is_terminating(pod)), f"{name} was deleted")

    def check(self) -> None:
        self.check_pod_history()  # first, because it fails without a wait
        eventually(self.check_workload)
        self.check_pod_history()
        self.check_claims()
