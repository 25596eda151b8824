# SPDX-License-Identifier: Apache-2.0
"""The five ways to request a size for the volumes of the workload `db`, and what each tells the user."""
import json
import subprocess
from pathlib import Path

from cluster import BUILD, PATIENCE_SECONDS, Cluster, Object, eventually, manifest, require
from operation import Operation, Request


class Way:
    kind = "StatefulSet"

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.replicas: int | None = 2  # in the manifest
        self.output = ""  # of the last command
        self.is_answered_by_command = False

    def workload(self, gibibytes: int) -> Object:
        workload = Operation(self.cluster).manifest(Request("db:1", gibibytes, self.replicas or 1), self.kind)
        if not self.replicas:
            del workload["spec"]["replicas"]
        return workload

    def start(self) -> None:
        """Starts the controller, if this way has one."""

    def apply(self, gibibytes: int) -> None:
        require(self.cluster.apply(self.workload(gibibytes)), "the manifest is invalid")

    def request(self, gibibytes: int, is_stuck: bool = False) -> None:
        """is_stuck: a command would wait for ever, so it gets a short timeout."""
        self.apply(gibibytes)

    def orphan(self) -> None:
        self.cluster.call("DELETE", f"{self.cluster.path(self.kind)}/db", {"propagationPolicy": "Orphan"})
        eventually(lambda: require(not self.cluster.all(self.kind), "the orphan delete does not end"))

    def recreate(self, gibibytes: int) -> None:
        self.orphan()
        self.apply(gibibytes)

    def run(self, *command: str, **variables: str) -> int:
        log = self.cluster.folder / "command.log"
        log.write_text("")
        code = self.cluster.spawn(log.name, list(command), **variables).wait(PATIENCE_SECONDS)
        self.output = f"{log.read_text()}exit {code}"
        return code

    def neosetctl(self, *arguments: str) -> int:
        return self.run(f"{BUILD}/neosetctl", *arguments, "-n", self.cluster.namespace)

    def told(self) -> str:
        """The last command's output, the Events and the current conditions."""
        if self.is_answered_by_command:
            return self.output
        lines = [self.output]
        lines += [f"{event['type']} {event['reason']} {event.get('message')}" for event in self.cluster.all("Event").values()
                  if event["involvedObject"]["name"] == "db"]
        for found in (self.cluster.all("NeoSet") | self.cluster.all("GitLabCore")).values():
            status = found.get("status", {})
            if status.get("observedGeneration") == found["metadata"]["generation"]:
                lines += [f"{c['type']}={c['status']} {c['reason']} {c.get('message')}"
                          for c in status.get("conditions", [])]
        return "\n".join(lines)


class Deployment(Way):
    def start(self) -> None:
        self.cluster.call("PATCH", f"/api/v1/namespaces/{self.cluster.namespace}",
                          {"metadata": {"labels": {"apps.neo.io/resize": "auto"}}}, "merge-patch+json")
        self.cluster.controller_flags = ["--resize-statefulsets", "--resize-quiet=1s"]
        self.cluster.start_controller(build=BUILD)
        lease = f"/apis/coordination.k8s.io/v1/namespaces/{self.cluster.namespace}/leases/neoset"
        eventually(lambda: self.cluster.call("GET", lease))

    def request(self, gibibytes: int, is_stuck: bool = False) -> None:
        self.apply(gibibytes)
        self.neosetctl("why", "statefulset/db")


class Command(Way):
    def file(self, gibibytes: int) -> str:
        path = self.cluster.folder / "db.json"
        path.write_text(json.dumps(self.workload(gibibytes)))
        return str(path)

    def resize(self, file: str, seconds: int) -> int:
        return self.neosetctl("resize", "converge", "-f", file, f"--timeout={seconds}s")

    def request(self, gibibytes: int, is_stuck: bool = False) -> None:
        if self.resize(self.file(gibibytes), 10 if is_stuck else PATIENCE_SECONDS) == 0:
            self.apply(gibibytes)


class Job(Command):
    def resize(self, file: str, seconds: int) -> int:
        script = self.cluster.folder / "resize.sh"
        script.write_bytes(subprocess.check_output(["tools/embed-script", "src/volume/job/resize.sh"]))
        require(self.neosetctl("resize", "declared", "-f", file) == 0, self.output)
        return self.run("sh", str(script), RESIZE_NAMESPACE=self.cluster.namespace,
                        RESIZE_DECLARED=self.output.removesuffix("exit 0"), RESIZE_TIMEOUT_SECONDS=str(seconds))


class NeoSet(Way):
    kind = "NeoSet"

    def start(self) -> None:
        self.cluster.start_controller(build=BUILD)


class GitLabCore(Way):
    """Its chart renders only the StatefulSet."""

    def start(self) -> None:
        self.cluster.start_controller(build=BUILD, ENABLE_BRIDGE="true", HELM_CHARTS=self.cluster.folder,
                                      HELM_BINARY=Path("tests/e2e/resume/helm").resolve())

    def apply(self, gibibytes: int) -> None:
        draft = self.cluster.folder / "draft"
        draft.write_text(f"name: gitlab\nversion: 9.9.1\n---\n{json.dumps(self.workload(gibibytes))}\n")
        draft.rename(self.cluster.folder / "gitlab-9.9.1.tgz")
        require(self.cluster.apply(manifest("GitLabCore", "db", spec={
            "hostname": "gitlab.example.com", "version": {"type": "Static", "version": "9.9.1"},
            "chart": {"values": {"size": gibibytes, "replicas": self.replicas or 0}}})), "the GitLabCore is invalid")

    def recreate(self, gibibytes: int) -> None:
        """A running controller would repair the deletion with the old size."""
        self.cluster.stop_controller()
        super().recreate(gibibytes)
        self.start()


WAYS = {"deployment": Deployment, "neosetctl": Command, "job": Job, "neoset": NeoSet, "gitlabcore": GitLabCore}
