# SPDX-License-Identifier: Apache-2.0
"""The operations of neosetctl."""
import json
import re
from typing import Any

from cluster import PVC, Object, Result, eventually, manifest, require
from operation import Operation, Request, is_terminating, size_of, uid_of


class Command(Operation):
    journal_file = "neoset/neosetctl.db"
    same = Request("db:1")

    def arguments(self) -> list[Any]:
        raise NotImplementedError

    def run(self, crash: str = "") -> None:
        result = self.cluster.neosetctl(*self.arguments(), crash=crash)
        if crash:
            self.require_killed(result.code)
            eventually(lambda: require(not any(map(is_terminating, self.sets().values())), "the orphan delete does not end"))
        else:
            require(result.code == 0, result.output)

    def resume_with(self, arguments: list[Any], may_refuse: bool) -> Result:
        found = self.sets()
        result = self.cluster.neosetctl(*arguments)
        last_line = result.output.rpartition("\n")[2]
        require(self.wanted or self.sets().keys() <= found.keys(), "the deleted workload returned")
        if result.code != 0:
            require(may_refuse and result.code in (1, 2) and "timed out" not in last_line, f"the resume failed: {last_line}")
            require(not self.wanted or re.search(r"(neosetctl|kubectl) \w", result.output), f"no remedy: {last_line}")
        self.check()
        return result


class Resize(Command):
    kind = "StatefulSet"
    same, newer = Request("db:1", 2), Request("db:3", 3)

    def install(self) -> None:
        self.cluster.start_resizer()
        super().install()

    def documents(self, request: Request) -> list[Object]:
        return [self.manifest(request)]

    def options(self, request: Request) -> list[Any]:
        file = self.cluster.folder / "manifest.json"
        file.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": self.documents(request)}))
        return ["-f", file, "--field-manager=deploy", "--force-conflicts"]

    def arguments(self) -> list[Any]:
        return ["resize", "converge", *self.options(self.same)]

    def deploy(self, request: Request) -> None:
        """With kubectl. If the sizes forbid that, with neosetctl on another machine."""
        if not self.cluster.apply(self.manifest(request)):
            result = self.cluster.neosetctl("apply", *self.options(request), XDG_STATE_HOME=self.cluster.folder / "other")
            if request is self.old and result.code != 0 and "cannot shrink" in result.output:
                return
            require(result.code == 0, f"the deployment failed: {result.output.splitlines()[-1]}")
        self.wanted = request

    def template_size(self) -> int:
        return size_of(self.sets()["StatefulSet"]["spec"]["volumeClaimTemplates"][0])

    def resume(self) -> None:
        was_open = any(row["kind"] == "resize" and not row["outcome"] for row in self.journal.operations())
        result = self.resume_with(["continue"], may_refuse=self.was_deleted)
        if self.wanted:
            least = max(self.wanted.gibibytes, self.same.gibibytes if was_open and not self.was_deleted else 0)
            require(self.template_size() >= least, f"the claim template has less than {least}Gi")
        if was_open and result.code == 0:
            require(self.journal.outcome("resize"), "the journal's resize is still open")
        if self.journal.outcome("resize") == "completed":
            for name, claim in self.cluster.all(PVC).items():
                require(size_of(claim) >= self.same.gibibytes, f"the resize is completed, but PVC {name} is not expanded")


class Apply(Resize):
    """A new ConfigMap, and a StatefulSet with a new image and a larger size."""
    same = Request("db:2", 2)

    def documents(self, request: Request) -> list[Object]:
        return [manifest("ConfigMap", "settings", data={"image": request.image}), self.manifest(request)]

    def arguments(self) -> list[Any]:
        return ["apply", *self.options(self.same)]

    def run(self, crash: str = "") -> None:
        super().run(crash)
        if self.same.image in json.dumps(self.sets().get("StatefulSet", {}).get("spec")):
            self.wanted = self.same

    def resume(self) -> None:
        """`continue` finishes only the resize. A rerun is a new request for the whole manifest."""
        super().resume()
        would_shrink = self.wanted is self.newer
        result = self.cluster.neosetctl(*self.arguments())
        require(result.code == (2 if would_shrink else 0), f"the rerun: {result.output.splitlines()[-1]}")
        if not would_shrink:
            self.wanted = self.same
            require(self.template_size() == self.same.gibibytes, "the rerun left another size")
            require(self.cluster.all("ConfigMap")["settings"]["data"]["image"] == self.same.image, "the ConfigMap differs")
            self.journal.check_closed()
        eventually(self.check_workload)
        self.check_claims()


class Adopt(Command):
    """The old manifest has the kind `source`, and the same one the kind `target`."""
    kind, source, target = "StatefulSet", "StatefulSet", "NeoSet"
    has_second_set = False

    def manifest(self, request: Request, kind: str = "") -> Object:
        """Each version drops an annotation of the one before."""
        workload = super().manifest(request, kind)
        workload["spec"]["template"]["metadata"]["annotations"] = {request.image.replace(":", "-"): "true"}
        return workload

    def install(self) -> None:
        self.cluster.start_controller()
        super().install()

    def arguments(self) -> list[Any]:
        return ["adopt", "statefulset/db", "--yes"]

    def deploy(self, request: Request) -> None:
        self.kind = self.target if request is self.same else self.source
        if request is self.newer:
            self.kind = next(iter(self.sets()), self.target)
        self.has_second_set = self.kind not in self.sets() and bool(self.sets())
        super().deploy(request)

    def resume(self) -> None:
        if self.source in self.sets() and self.wanted and not self.has_second_set:
            eventually(self.check_workload)  # an undo refuses an unfinished rollout
        result = self.resume_with(self.arguments(), may_refuse=self.was_deleted or self.has_second_set)
        if result.code == 0:
            self.journal.check_closed()
        if result.code == 0 or self.journal.outcome("adopt") == "completed":
            sets = self.sets()
            require(list(sets) == [self.target], f"it is completed, but the workloads are {list(sets)}")
            strategy = sets[self.target]["spec"]["updateStrategy"]
            require(not strategy.get("pause") and strategy.get("type") != "OnDelete", f"the update strategy is {strategy}")


class Undo(Adopt):
    source, target = "NeoSet", "StatefulSet"

    def install(self) -> None:
        """After the rollout, the adoption's manifest backup is outdated."""
        self.old = self.wanted = Request("db:0")
        super().install()
        result = self.cluster.neosetctl(*super().arguments())
        require(result.code == 0, result.output)
        self.old = Operation.old
        self.deploy(self.old)
        eventually(self.check_workload)

    def arguments(self) -> list[Any]:
        return ["adopt", "--undo", "db", "--yes"]

    def deploy(self, request: Request) -> None:
        """A StatefulSet that the person creates replaces the NeoSet's pods by itself. That is not the resume's doing."""
        was_absent = not self.sets()
        super().deploy(request)
        if was_absent and self.kind == "StatefulSet":
            eventually(lambda: require(self.sets()[self.kind]["status"].get("updatedReplicas") == request.replicas,
                                       "the StatefulSet does not update its pods"))


class Replace(Command):
    def install(self) -> None:
        self.cluster.start_controller()
        super().install()
        self.replaced = {uid_of(self.cluster.all(PVC)["data-db-1"])}

    def arguments(self) -> list[Any]:
        return ["replace", "db-1", "--yes"]

    def may_lose(self, thing: Object) -> bool:
        """For a recreated NeoSet, the rerun is a new request."""
        return (super().may_lose(thing) or uid_of(thing) in self.replaced
                or (self.was_deleted and bool(self.wanted) and thing["metadata"]["name"].endswith("db-1")))

    def remember(self) -> None:
        eventually(self.check_workload)  # replace refuses while another pod is down
        if self.wanted:
            eventually(lambda: require(self.sets()["NeoSet"]["status"].get("availableReplicas") == self.wanted.replicas,
                                       "the status does not count every pod"))
        super().remember()
        if self.wanted and uid_of(self.found_claims["data-db-1"]) in self.replaced:
            self.replaced.add(uid_of(self.found_pods["db-1"]))

    def resume(self) -> None:
        result = self.resume_with(self.arguments(), may_refuse=not self.wanted)
        if result.code == 0:
            self.journal.check_closed()
        if result.code == 0 or self.journal.outcome("replace") == "completed":
            require(self.replaced.isdisjoint(map(uid_of, self.cluster.all(PVC).values())), "the old PVC still exists")
