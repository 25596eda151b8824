# SPDX-License-Identifier: Apache-2.0
"""The operations of neosetctl."""
import json
import re
from typing import Any

from cluster import PVC, Object, Result, eventually, manifest, require
from operation import Operation, Request, image_of, is_terminating, size_of, uid_of


class Command(Operation):
    journal_file = "neoset/neosetctl.db"
    same = Request("db:1")
    stop_code = 1
    more_changes = ("abandon",)

    def arguments(self) -> list[Any]:
        raise NotImplementedError

    def run(self, crash: str = "") -> None:
        result = self.cluster.neosetctl(*self.arguments(), crash=crash)
        if crash:
            self.require_killed(result.code)
            eventually(lambda: require(self.cluster.signal == "TERM" or not any(map(is_terminating, self.workloads())),
                                       "the orphan delete does not end"))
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
    more_changes = ("abandon", "rerun", "uninstall", "unbound")

    def install(self) -> None:
        self.cluster.start_resizer()
        self.cluster.apply(manifest("Service", "db", spec={"clusterIP": "None"}))
        super().install()
        self.first_uid = uid_of(self.sets()["StatefulSet"])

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

    def scale(self) -> None:
        """Waits for the new pod's PVC, because a resize refuses one that is not Bound (then_unbound)."""
        super().scale()
        if self.sets():
            eventually(lambda: require(self.phase_of("data-db-2") == "Bound", "the new pod's PVC is not Bound"))

    def phase_of(self, claim: str) -> str:
        return self.cluster.all(PVC).get(claim, {}).get("status", {}).get("phase", "")

    def template_size(self, name: str = "db") -> int:
        return size_of(self.cluster.all("StatefulSet")[name]["spec"]["volumeClaimTemplates"][0])

    def is_overtaken(self) -> bool:
        """A later deployment has a new UID or image, and does not ask for the size."""
        live = self.sets().get("StatefulSet")
        return (bool(live) and self.template_size() < self.same.gibibytes
                and (uid_of(live) != self.first_uid or image_of(live) != self.old.image))

    def is_held(self, claim: str) -> bool:
        """After a newer deployment of db. Another StatefulSet's resize may go on only if it has begun."""
        return claim.startswith("data-db-")

    def resume_unnamed(self) -> Result:
        is_overtaken = self.is_overtaken()
        result = self.resume_with(["continue"], may_refuse=self.was_deleted)
        claims = self.cluster.all(PVC)
        for name, found in self.found_claims.items():
            require(not (is_overtaken and self.is_held(name) and size_of(claims[name]) > size_of(found)),
                    f"an old request expanded PVC {name} after a newer deployment")
        return result

    def resume(self) -> None:
        was_open = "resize" in self.journal.open_kinds("db")
        result = self.resume_unnamed()
        self.first_output = result.output
        if "only if you name" in result.output:
            require(self.is_overtaken(), "the resize was not resumed, although nothing newer was deployed")
            result = self.resume_with(["continue", "db"], may_refuse=False)
        if self.wanted:
            least = max(self.wanted.gibibytes, self.same.gibibytes if was_open and not self.was_deleted else 0)
            require(self.template_size() >= least, f"the claim template has less than {least}Gi")
        if was_open and result.code == 0:
            require(self.journal.outcome("resize"), "the journal's resize is still open")
        if self.journal.outcome("resize") == "completed":
            for name, claim in self.cluster.all(PVC).items():
                require(size_of(claim) >= self.same.gibibytes, f"the resize is completed, but PVC {name} is not expanded")

    def then_abandon(self) -> None:
        """The size was a mistake, and a new image is deployed without it. Later commands are for other purposes."""
        is_recreated = bool(self.sets()) and self.template_size() > self.old.gibibytes
        self.deploy(self.newer._replace(gibibytes=self.same.gibibytes if is_recreated else self.old.gibibytes))
        self.remember()
        self.resume_unnamed()
        if self.journal.open_kinds():
            self.resume_with(["continue", "--cancel", "db"], may_refuse=False)
        self.journal.check_closed()
        require(not any("-kept-" in name for name in self.cluster.all("ControllerRevision")), "the manifest backup is left")
        self.resume_with(["resize", "converge", *self.options(self.newer)], may_refuse=False)
        require(self.template_size() == self.newer.gibibytes, "the later resize left another size")

    def then_rerun(self) -> None:
        """A pipeline loses its pods, is retried on another machine, and then applies its manifests."""
        for name in self.pods():
            self.cluster.delete("Pod", name)
        result = self.cluster.neosetctl(*self.arguments(), XDG_STATE_HOME=self.cluster.folder / "other")
        require(result.code == 0, f"the rerun failed: {result.output.splitlines()[-1]}")
        for document in self.documents(self.same):
            require(self.cluster.apply(document), f"after the rerun, {document['metadata']['name']} cannot be applied")
        self.wanted = self.same
        eventually(self.check_workload)
        self.remember()
        self.resume()

    def then_unbound(self) -> None:
        """A third PVC waits for its pod. That may stop the resize, but never while the StatefulSet is absent."""
        self.cluster.call("POST", "/apis/storage.k8s.io/v1/storageclasses", {
            "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "late"},
            "provisioner": "kubesim.neo.io/volumes", "allowVolumeExpansion": True,
            "volumeBindingMode": "WaitForFirstConsumer"}, allow=409)
        template = self.manifest(self.old)["spec"]["volumeClaimTemplates"][0]
        pending = manifest(PVC, "data-db-2", spec={**template["spec"], "storageClassName": "late"})
        pending["metadata"]["labels"] = {"app": "db"}
        require(self.cluster.apply(pending), "the PVC is invalid")
        had_begun_recreating = not self.sets() or uid_of(self.sets()["StatefulSet"]) != self.first_uid
        self.remember()
        result = self.cluster.neosetctl("continue")
        require(self.sets(), "the StatefulSet stays absent")
        self.check()
        if not had_begun_recreating:
            require(result.code != 0 and "2Gi: is Pending" in result.output, "the Pending PVC was not refused")
            for name, claim in self.cluster.all(PVC).items():
                require(size_of(claim) == size_of(self.found_claims[name]), f"the refused resize expanded PVC {name}")
        self.cluster.delete(PVC, "data-db-2")
        eventually(lambda: require(not self.phase_of("data-db-2"), "the deleted PVC stays"))
        self.remember()
        self.resume()

    def then_uninstall(self) -> None:
        """As Helm does, which leaves orphaned pods running."""
        self.cluster.delete("Service", "db")
        self.cluster.delete("StatefulSet", "db")
        self.remember()
        result = self.cluster.neosetctl("continue")
        require(not self.sets(), "the uninstalled workload returned")
        require(result.code == 0 or "--recreate db" in result.output, f"no remedy: {result.output.splitlines()[-1]}")


class Expand(Command):
    """`resize expand`. The manifests keep the old size, so kubectl can always deploy them."""
    kind = "StatefulSet"
    more_changes = ("rerun",)
    gibibytes = 2

    def install(self) -> None:
        self.cluster.start_resizer()
        super().install()
        self.first_uid = uid_of(self.sets()["StatefulSet"])

    def arguments(self) -> list[Any]:
        return ["resize", "expand", "sts/db", "--size", f"{self.gibibytes}Gi"]

    def scale(self) -> None:
        """Waits for the new pod's PVC, because the command cannot expand one that is not Bound."""
        super().scale()
        eventually(lambda: require(self.cluster.all(PVC).get("data-db-2", {}).get("status", {}).get("phase") == "Bound",
                                   "the new pod's PVC is not Bound"))

    def check_sizes(self, is_wanted: bool) -> None:
        for name, claim in self.cluster.all(PVC).items():
            expected = self.gibibytes if is_wanted else size_of(self.found_claims.get(name, claim))
            require(size_of(claim) == expected, f"PVC {name} requests {size_of(claim)}Gi, not {expected}Gi")
        require(all(step["object"] == PVC for step in self.journal.steps()), "another object than a PVC was written")

    def resume(self) -> None:
        live = self.sets().get("StatefulSet")
        is_same_set = bool(live) and uid_of(live) == self.first_uid
        result = self.resume_with(["continue"], may_refuse=False)
        if "only if you name" in result.output:
            require(is_same_set and image_of(live) != self.old.image, "it was held, although nothing newer was deployed")
            self.check_sizes(is_wanted=False)
            self.resume_with(["continue", "db"], may_refuse=False)
        self.check_sizes(is_wanted=is_same_set)
        outcome = self.journal.outcome("resize")
        require(outcome == ("completed" if is_same_set else "cancelled"), f"the operation is {outcome}")

    def then_rerun(self) -> None:
        """On another machine."""
        self.remember()
        result = self.cluster.neosetctl(*self.arguments(), XDG_STATE_HOME=self.cluster.folder / "other")
        require(result.code == 0, f"the rerun failed: {result.output.splitlines()[-1]}")
        self.check_sizes(is_wanted=True)
        self.remember()
        self.resume()


class FirstOfTwo(Resize):
    """The same command resizes the StatefulSet `cache` afterwards. Only db is changed by the person."""
    more_changes = ("nothing", "cancel", "regroup", "rerun", "abandon")

    def cache(self, request: Request) -> Object:
        return json.loads(json.dumps(self.manifest(request._replace(image="db:1", replicas=1))).replace('"db"', '"cache"'))

    def install(self) -> None:
        self.cluster.apply(self.cache(self.old))
        super().install()

    def documents(self, request: Request) -> list[Object]:
        return [self.manifest(request), self.cache(request)]

    def is_held(self, claim: str) -> bool:
        return super().is_held(claim) or self.documents(self.same)[0]["metadata"]["name"] == "db"

    def then_regroup(self) -> None:
        """db is requested alone with another size, and that is killed too. Resuming it must not resize the other."""
        self.remember()
        file = self.cluster.folder / "alone.json"
        file.write_text(json.dumps(self.manifest(self.old._replace(gibibytes=3))))
        self.require_killed(self.cluster.neosetctl("resize", "converge", "-f", file, crash="outcome:grow-claim").code)
        self.resume_with(["continue", "db"], may_refuse=False)
        require(self.template_size("cache") == self.old.gibibytes, "the replaced request resized cache")
        self.resume_with(["continue", "--cancel", "db"], may_refuse=False)
        self.journal.check_closed()

    def then_nothing(self) -> None:
        self.remember()
        self.resume()
        self.journal.check_closed()
        for name in ("db", "cache"):
            require(self.template_size(name) == self.same.gibibytes, f"StatefulSet {name} was not resized")

    def then_cancel(self) -> None:
        """Neither the cancellation nor a later `continue` expands a PVC, and no StatefulSet stays absent."""
        self.remember()
        is_absent = self.workload_names() != {"db", "cache"}
        result = self.cluster.neosetctl("continue", "--cancel", "db")
        require(result.code == int(is_absent), f"the cancellation: {result.output.splitlines()[-1]}")
        self.resume_with(["continue"], may_refuse=False)
        self.journal.check_closed()
        require(self.workload_names() == {"db", "cache"}, "a StatefulSet stays absent")
        for name, claim in self.cluster.all(PVC).items():
            require(size_of(claim) == size_of(self.found_claims[name]), f"the cancelled request expanded PVC {name}")


class SecondOfTwo(FirstOfTwo):
    """The command is killed while it resizes `cache`, before it has written to db."""
    more_changes = ("nothing", "cancel", "rerun", "abandon", "uninstall")

    def documents(self, request: Request) -> list[Object]:
        return super().documents(request)[::-1]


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
        is_undelivered = self.cluster.all("ConfigMap").get("settings") is None or self.wanted is self.old
        super().resume()
        if is_undelivered and not self.was_deleted:
            require("apply" in self.journal.open_kinds(), "the history shows no unfinished apply")
            require("neosetctl apply -f" in self.first_output, "continue does not name the rest of the apply")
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

    def then_abandon(self) -> None:
        """The person goes the other way instead."""
        opposite = Undo.arguments(self) if self.target == "NeoSet" else Adopt.arguments(self)
        self.remember()
        if self.resume_with(opposite, may_refuse=self.target == "StatefulSet").code == 0:
            require(list(self.sets()) == [self.source], f"the workloads are {list(self.sets())}")
            require(self.journal.outcome("adopt") != "completed", "the abandoned command is called completed")
            self.journal.check_closed()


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
    more_changes = ("abandon", "rerun")

    def install(self) -> None:
        self.cluster.start_controller()
        super().install()
        self.replaced = {uid_of(self.cluster.all(PVC)["data-db-1"])}

    def arguments(self) -> list[Any]:
        return ["replace", "db-1", "--yes"]

    def was_removing_mark(self) -> bool:
        return any((step["reason"] or "").startswith("remove the note") for step in self.journal.steps())

    def require_killed(self, code: int | None) -> None:
        """The replacement succeeds before its last write. A failure would invite a retry that deletes the new PVC."""
        self.stop_code = 0 if self.was_removing_mark() else 1
        super().require_killed(code)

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

    def follow_warning(self) -> None:
        """After SIGTERM, the command waits one second for a response. A slower one leaves its last step in doubt."""
        if all(step["outcome"] for step in self.journal.steps()):
            return
        remedy = ["continue", "--cancel", "db-1"]
        require(" ".join(["neosetctl", *remedy]) in (self.cluster.folder / "neosetctl.log").read_text(), "no remedy")
        result = self.cluster.neosetctl(*remedy)
        require(result.code == 0, f"the remedy failed: {result.output}")

    def resume(self) -> None:
        is_done = self.stop_code == 0 and self.cluster.signal == "TERM"  # it has exited with 0, so nobody reruns it
        if is_done:
            self.follow_warning()
            self.check()
        else:
            is_done = self.resume_with(self.arguments(), may_refuse=not self.wanted).code == 0
        if is_done:
            self.journal.check_closed()
        if is_done or self.journal.outcome("replace") == "completed":
            require(self.replaced.isdisjoint(map(uid_of, self.cluster.all(PVC).values())), "the old PVC still exists")

    def then_slow_server(self) -> None:
        self.remember()
        self.resume()

    def then_rerun(self) -> None:
        """On another machine, and then on the first. Once the mark is gone, a rerun there is a new request."""
        self.remember()
        is_marked = "apps.neo.io/replacing-1" in self.sets()["NeoSet"]["metadata"].get("annotations", {})
        if is_marked or not self.was_removing_mark():
            result = self.cluster.neosetctl(*self.arguments(), XDG_STATE_HOME=self.cluster.folder / "other")
            require(result.code == 0, f"the rerun failed: {result.output.splitlines()[-1]}")
            self.check()
            self.remember()
        self.resume()

    def then_abandon(self) -> None:
        """The person deletes the pod by hand. Later the template gets another class, and the pod is replaced for that."""
        require("neosetctl replace db-1" in self.cluster.neosetctl("continue").output, "continue does not name the command")
        self.lose_pod()
        eventually(lambda: require(sum(not is_terminating(claim) for claim in self.cluster.all(PVC).values()) == 2,
                                   "the pod gets no new PVC"))
        neoset = self.manifest(self.old)
        neoset["spec"]["volumeClaimTemplates"][0]["spec"]["storageClassName"] = "fast"
        self.cluster.apply(neoset)
        eventually(lambda: require(self.sets()["NeoSet"]["status"]["observedGeneration"] == 2, "the class is not observed"))
        self.replaced.add(uid_of(self.cluster.all(PVC)["data-db-1"]))
        self.remember()
        self.resume()
        require(self.cluster.all(PVC)["data-db-1"]["spec"]["storageClassName"] == "fast", "the PVC keeps its old class")
