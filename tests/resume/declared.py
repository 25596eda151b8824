# SPDX-License-Identifier: Apache-2.0
"""The controller's resize of a StatefulSet that declares a larger size."""
from cluster import PVC, Object, eventually, require
from operation import Operation, Request, is_terminating, size_of
from rollouts import InPlace


def template_size(statefulset: Object) -> int:
    return size_of(statefulset["spec"]["volumeClaimTemplates"][0])


class Declared(InPlace):
    kind = "StatefulSet"
    same, newer = Request("db:1", 2), Request("db:3", 3)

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

    def check_sizes(self) -> None:
        sets = self.sets()
        require(bool(sets) == bool(self.wanted), f"the workloads are {list(sets)}")
        if not self.wanted:
            return
        least = self.wanted.gibibytes
        require(template_size(sets[self.kind]) >= least, f"the claim template has less than {least}Gi")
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
