# SPDX-License-Identifier: Apache-2.0
"""The operations of the controller."""
from collections import Counter
from pathlib import Path

from cluster import Object, eventually, manifest, require
from operation import Operation, Request, image_of, is_ready, uid_of


class InPlace(Operation):
    journal_file = "journal.db"

    def start_controller(self, crash: str = "") -> None:
        self.cluster.start_controller(crash)

    def install(self) -> None:
        self.open_journal()
        self.start_controller()
        super().install()
        eventually(self.journal.check_closed)
        self.cluster.stop_controller()

    def run(self, crash: str = "") -> None:
        self.first_version = self.cluster.version("Pod")
        self.deploy(self.same)
        self.start_controller(crash)
        if crash:
            eventually(lambda: self.require_killed(self.cluster.controller.poll()))
        else:
            eventually(self.check_workload)
            self.cluster.stop_controller()

    def resume(self) -> None:
        self.start_controller()
        eventually(self.check_workload)
        eventually(self.check_journal)
        self.check()

    def check_journal(self) -> None:
        self.journal.check_closed()

    def check(self) -> None:
        super().check()
        require(bool(self.sets()) == bool(self.wanted), "the deleted NeoSet returned")
        eventually(lambda: require(self.cluster.all("Pod").keys() == self.pods().keys(), "a hook or prefetch pod is left"))
        states = self.cluster.states_since("Pod", self.first_version)
        updated = {pod["metadata"]["name"] for pod in states if image_of(pod) == self.same.image} >= {"db-0", "db-1"}
        outcome = self.journal.outcome("rollout")
        require(updated == (outcome == "completed"), f"the rollout is {outcome}; all pods were updated: {updated}")


class Hook(InPlace):
    def manifest(self, request: Request, kind: str = "") -> Object:
        neoset = super().manifest(request, kind)
        hook = {"template": {"spec": {"containers": [{"name": "hook", "image": "hook:done"}]}}}
        neoset["spec"]["hooks"] = {"beforeUpdate": hook, "afterUpdate": hook}
        neoset["spec"]["updateStrategy"] = {"inPlaceUpdateStrategy": {"prefetch": "Never"}}
        return neoset

    def check(self) -> None:
        """A pod's image changes only after a beforeUpdate, and an afterUpdate follows."""
        super().check()
        images: dict[str, str] = {}
        finished: set[str] = set()
        last: dict[str, str] = {}  # by pod name: the last hook, or "update"
        for pod in self.cluster.states_since("Pod", self.first_version):
            name, uid = pod["metadata"]["name"], uid_of(pod)
            variables = {item["name"]: item.get("value") for item in pod["spec"]["containers"][0].get("env", [])}
            if pod["status"]["phase"] == "Succeeded" and "NEOSET_HOOK" in variables and uid not in finished:
                finished.add(uid)
                last[variables["NEOSET_POD"]] = variables["NEOSET_HOOK"]
            if images.get(uid, image_of(pod)) != image_of(pod):
                require(last.get(name) in ("beforeUpdate", "update"), f"{name} was updated without beforeUpdate")
                last[name] = "update"
            images[uid] = image_of(pod)
        require(self.was_deleted or set(last.values()) <= {"afterUpdate"}, f"an afterUpdate is missing: {last}")


class GitLabCore(InPlace):
    """A request's image stands for its chart version. Charts are the recordings of tests/data/release/renders."""
    old, same, newer = Request("app:v18.7.1"), Request("app:v18.8.4"), Request("app:v18.9.1")
    is_downgrade = is_held = is_refused = False

    @staticmethod
    def chart_of(request: Request) -> str:
        return request.image.replace("app:v18", "9")

    def manifest(self, request: Request, kind: str = "") -> Object:
        return manifest("GitLabCore", "gitlab", spec={
            "hostname": "gitlab.example.com", "version": {"type": "Static", "version": self.chart_of(request)},
            "upgrade": {"skipBatchedMigrationCheck": True}})

    def install(self) -> None:
        for version in map(self.chart_of, (self.old, self.same, self.newer)):
            render = Path(f"tests/data/release/renders/{version}.yaml").read_text()
            render = render.replace("namespace: default", f"namespace: {self.cluster.namespace}")
            (self.cluster.folder / f"gitlab-{version}.tgz").write_text(f"name: gitlab\nversion: {version}\n{render}")
        super().install()

    def start_controller(self, crash: str = "") -> None:
        self.cluster.start_controller(crash, ENABLE_BRIDGE="true", HELM_CHARTS=self.cluster.folder,
                                      HELM_BINARY=Path("tests/e2e/resume/helm").resolve())

    def deploy(self, request: Request) -> None:
        super().deploy(request)
        status = self.cluster.all("GitLabCore")["gitlab"].get("status", {})
        self.is_downgrade = request is self.old and ("upgrade" in status or status["version"] != self.chart_of(request))
        self.is_held = self.is_downgrade and not self.job_runs()["gitlab-migrations-9-8-4-pre"]
        if self.is_downgrade and not self.is_held:  # a hop that has begun to migrate finishes
            self.wanted = self.same

    def check_journal(self) -> None:
        """An upgrade on hold has not ended."""
        self.journal.check_closed(still_open={"upgrade"} if self.is_held else set())

    def job_runs(self) -> Counter[str]:
        jobs = {uid_of(job): job["metadata"]["name"] for job in self.cluster.states_since("Job", self.first_version)}
        return Counter(jobs.values())

    def run(self, crash: str = "") -> None:
        super().run(crash)
        self.had_arrived = self.cluster.all("GitLabCore")["gitlab"]["status"]["version"] == self.chart_of(self.same)

    def scale(self) -> None:
        """That is drift, which the controller repairs."""
        self.cluster.patch("Deployment", "gitlab-webservice", {"spec": {"replicas": 3}})

    def delete(self) -> None:
        self.cluster.delete("GitLabCore", "gitlab")
        self.wanted, self.was_deleted = None, True

    def recreate(self) -> None:
        """Without a controller, the person has to remove the finalizer."""
        self.delete()
        self.cluster.patch("GitLabCore", "gitlab", {"metadata": {"finalizers": None}})
        eventually(self.check_workload)
        self.deploy(self.same)
        installed = self.cluster.all("ConfigMap")["gitlab-chart-info"]["data"]["gitlabChartVersion"]
        self.is_refused = installed != self.chart_of(self.same)

    def lose_pod(self) -> None:
        self.cluster.delete("Pod", "gitlab-gitaly-0")

    def resume(self) -> None:
        """Follows the message of a refusal: takes over the installed version, and then upgrades."""
        if self.is_refused:
            self.start_controller()
            eventually(self.check_refusal)
            super().deploy(self.old)
            eventually(self.check_workload)
            self.cluster.stop_controller()
            self.deploy(self.same)
        super().resume()

    def check_refusal(self) -> None:
        conditions = self.cluster.all("GitLabCore")["gitlab"].get("status", {}).get("conditions", [])
        require(any(each["reason"] == "TakeoverRefused" for each in conditions), f"the status is {conditions}")
        require(not self.workloads() and not self.cluster.all("Deployment"), "the refused version runs")

    def check_workload(self) -> None:
        core = self.cluster.all("GitLabCore").get("gitlab")
        require(bool(core) == bool(self.wanted), "the GitLabCore is not deleted")
        if core:
            status = core.get("status", {})
            says_hold = any((each["type"], each["reason"]) == ("Progressing", "DowngradeRefused")
                            for each in status.get("conditions", []))
            require(status.get("version") == self.chart_of(self.wanted) and says_hold == self.is_held
                    and (self.is_held or status.get("phase") == "Running")
                    and status["observedGeneration"] == core["metadata"]["generation"]
                    and (is_ready(core) or self.is_downgrade), f"the status is {status.get('conditions')}")
        workloads = self.cluster.all("Deployment") | self.cluster.all("StatefulSet")
        found = {name: (image_of(workload), workload["spec"]["replicas"]) for name, workload in workloads.items()}
        rendered = {"gitlab-webservice": 2, "gitlab-sidekiq": 1, "gitlab-gitaly": 1} if core else {}
        wanted = {name: (self.wanted.image, count) for name, count in rendered.items()}
        if self.is_held:  # nothing goes back from the first stage
            wanted["gitlab-gitaly"] = (self.same.image, 1)
        require(found == wanted, f"it runs {found}")

    def check(self) -> None:
        self.check_claims()
        require("gitlab-random" in self.cluster.all("Secret"), "a Secret is lost")
        for kind in ("Deployment", "StatefulSet"):
            images: dict[str, str] = {}
            for workload in self.cluster.states_since(kind, self.first_version):
                name = workload["metadata"]["name"]
                require(image_of(workload) >= images.get(name, ""), f"{name} went back to {image_of(workload)}")
                images[name] = image_of(workload)
        if not self.wanted:
            eventually(lambda: require(not self.cluster.all("Job"), "a Job is left"))
        is_upgraded = not self.was_deleted and self.wanted is not self.old
        outcomes = [row["outcome"] for row in self.journal.operations() if row["kind"] == "upgrade"]
        if self.is_refused:  # the last upgrade is that of the new GitLabCore
            require(outcomes.pop() == "completed", "the upgrade after the takeover is not completed")
        # The status may be the only proof of the last write, and may be gone.
        require(self.had_arrived or is_upgraded == ("completed" in outcomes), f"the upgrade's outcome is {outcomes}")
        if not self.was_deleted:
            runs = self.job_runs()
            for name in ("gitlab-migrations-9-8-4-pre", "gitlab-migrations-9-8-4"):
                require(runs[name] == int(is_upgraded), f"Job {name} ran {runs[name]} times")
