# SPDX-License-Identifier: Apache-2.0
"""The controller's resize of a StatefulSet that declares a larger size."""
from cluster import PVC, Object, eventually, require
from operation import Operation, Request, is_terminating, size_of, uid_of
from rollouts import InPlace


def template_size(statefulset: Object) -> int:
    return size_of(statefulset["spec"]["volumeClaimTemplates"][0])


class Declared(InPlace):
    kind = "StatefulSet"
    same, newer = Request("db:1", 2), Request("db:3", 3)
    more_changes = ("no_replicas",)
    has_replicas = True
    kept_uid = ""  # of a StatefulSet that must not be recreated

    def install(self) -> None:
        self.cluster.start_resizer()
        self.cluster.controller_flags = ["--resize-statefulsets", "--resize-quiet=1s"]
        Operation.install(self)

    def manifest(self, request: Request, kind: str = "") -> Object:
        """As the admission policy would store it."""
        eventually(lambda: require(not any(map(is_terminating, self.sets().values())), "the orphan delete does not end"))
        live = self.sets().get(self.kind)
        if not live or template_size(live) == request.gibibytes:
            return super().manifest(request)
        workload = super().manifest(request._replace(gibibytes=template_size(live)))
        workload["metadata"]["annotations"] = {"apps.neo.io/volume-sizes": f"data={request.gibibytes}Gi",
                                               "apps.neo.io/volume-sizes-by": "deploy"}
        return workload

    def run(self, crash: str = "") -> None:
        self.open_journal()
        self.deploy(self.same)
        self.start_controller(crash)
        if crash:
            eventually(lambda: self.require_killed(self.cluster.controller.poll()))
        else:
            eventually(self.check_sizes)
            eventually(lambda: require(self.journal.outcome("resize") == "completed", "it is not completed"))
            self.cluster.stop_controller()

    def deploy(self, request: Request) -> None:
        workload = self.manifest(request)
        if not self.has_replicas:
            del workload["spec"]["replicas"]
        require(self.cluster.apply(workload), "the manifest is invalid")
        self.wanted = request

    def scale(self) -> None:
        """The manifest now has too few replicas, so a deployment during a recreation would delete a pod."""
        super().scale()
        live = self.sets().get(self.kind)
        if live and not is_terminating(live) and template_size(live) < self.same.gibibytes:
            self.kept_uid = uid_of(live)

    def then_no_replicas(self) -> None:
        """A manifest that drops `replicas` asks for one pod, also without a resize. In the gap, that gets a Warning."""
        is_in_gap = not self.workload_names()
        self.has_replicas = False
        self.deploy(self.same)
        # Until a recreation has restored managedFields, the controller owns `replicas`, and the apply leaves them.
        self.wanted = self.same._replace(replicas=self.sets()[self.kind]["spec"]["replicas"])
        eventually(self.check_workload)
        self.remember()
        self.resume()
        if is_in_gap:
            eventually(lambda: require(("Warning", "PodsLostInResize") in self.events(), "no Warning names the lost pod"))

    def events(self) -> set[tuple[str, str]]:
        return {(event["type"], event["reason"]) for event in self.cluster.all("Event").values()}

    def check_template(self, statefulset: Object, least: int) -> None:
        if self.kept_uid:
            require(uid_of(statefulset) == self.kept_uid, "the scaled StatefulSet was recreated")
            require(("Normal", "VolumeSizesNotApplied") in self.events(),
                    "no Event says why the claim template keeps its size")
        else:
            require(template_size(statefulset) >= least, f"the claim template has less than {least}Gi")

    def check_sizes(self) -> None:
        sets = self.sets()
        require(bool(sets) == bool(self.wanted), f"the workloads are {list(sets)}")
        if not self.wanted:
            return
        least = self.wanted.gibibytes
        self.check_template(sets[self.kind], least)
        for name, claim in self.cluster.all(PVC).items():
            require(size_of(claim) >= least, f"PVC {name} requests less than {least}Gi")
        require(not any("-kept-" in name for name in self.cluster.all("ControllerRevision")), "the manifest backup is left")

    def check(self) -> None:
        eventually(self.check_sizes)
        eventually(self.journal.check_closed)
        Operation.check(self)
        claims = self.cluster.all(PVC)
        most = self.wanted.gibibytes if self.wanted else 0
        for name, found in self.found_claims.items():
            require(size_of(claims[name]) <= max(size_of(found), most), f"a withdrawn size reached PVC {name}")
        resizes = [row["outcome"] for row in self.journal.operations()]
        if self.wanted and self.wanted.gibibytes == self.same.gibibytes:
            require(set(resizes) <= {"completed", "superseded"}, f"the resizes are {resizes}")
        if resizes[:1] == ["completed"]:
            require(all(size_of(claims[name]) >= self.same.gibibytes for name in ("data-db-0", "data-db-1")),
                    "the resize is completed, but a PVC is not expanded")


class Retained(Declared):
    """A scale-down deletes PVCs, so the Namespace owns them during the recreation."""
    more_changes = ("nothing", "fewer_in_gap")

    def manifest(self, request: Request, kind: str = "") -> Object:
        workload = super().manifest(request, kind)
        workload["spec"]["persistentVolumeClaimRetentionPolicy"] = {"whenScaled": "Delete"}
        return workload

    def then_nothing(self) -> None:
        self.remember()
        self.resume()

    def then_fewer_in_gap(self) -> None:
        """While the StatefulSet exists, a scale-down is meant to delete PVCs."""
        eventually(lambda: require(not any(map(is_terminating, self.sets().values())), "the orphan delete does not end"))
        if self.sets():
            self.then_nothing()
        else:
            self.then_no_replicas()

    def check(self) -> None:
        super().check()
        claims = self.cluster.all(PVC)
        require(len(claims) == self.old.replicas, f"the PVCs are {list(claims)}")
        for name, claim in claims.items():
            require(not claim["metadata"].get("ownerReferences"), f"PVC {name} still has an owner")


class Autoscaled(Declared):
    """The manifest never has `replicas`, and a scale-down deletes PVCs."""
    has_replicas = False

    def manifest(self, request: Request, kind: str = "") -> Object:
        workload = super().manifest(request, kind)
        workload["spec"]["persistentVolumeClaimRetentionPolicy"] = {"whenScaled": "Delete"}
        return workload

    def install(self) -> None:
        self.wanted = self.old = self.old._replace(replicas=1)
        super().install()
        self.cluster.call("PATCH", f"{self.cluster.path(self.kind)}/db/scale?fieldManager=kube-controller-manager",
                          {"spec": {"replicas": 2}}, "merge-patch+json")
        self.deploy(self.old._replace(replicas=2))
        eventually(self.check_workload)

    def then_no_replicas(self) -> None:
        self.remember()
        self.deploy(self.same)
        self.resume()

    def check_template(self, statefulset: Object, least: int) -> None:
        require(template_size(statefulset) >= least or ("Normal", "VolumeSizesNotApplied") in self.events(),
                "no Event says why the claim template keeps its size")
