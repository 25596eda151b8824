# SPDX-License-Identifier: Apache-2.0
"""The adoption of a Helm release. Only the admission policies make it safe, so its cells need a real API server."""
import json
import os
import subprocess
from pathlib import Path

from cluster import BUILD, PATIENCE_SECONDS, Failure, Object, RealCluster, Result, eventually, require
from commands import Adopt
from operation import Request

CONVERTED = ("--post-renderer", "neoset", "--force-conflicts")  # Flux always forces conflicts


class AdoptRelease(Adopt):
    more_changes = ("helm", "helm_unconverted")

    def manifest(self, request: Request, kind: str = "") -> Object:
        """If Helm deletes the StatefulSet, the PVCs go too."""
        workload = super().manifest(request, kind)
        workload["spec"]["persistentVolumeClaimRetentionPolicy"] = {"whenDeleted": "Delete"}
        return workload

    def helm(self, *arguments: str | Path) -> Result:
        environment = {"PATH": f"{Path(BUILD).resolve()}:{os.environ['PATH']}", "HOME": str(self.cluster.home),
                       "KUBECONFIG": str(self.cluster.kubeconfig)}
        ended = subprocess.run([os.environ["HELM"], "-n", self.cluster.namespace, *arguments], env=environment, text=True,
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=PATIENCE_SECONDS, check=False)
        return Result(ended.returncode, ended.stdout.strip())

    def upgrade(self, request: Request, *flags: str) -> Result:
        chart = self.cluster.folder / "chart"
        (chart / "templates").mkdir(parents=True, exist_ok=True)
        (chart / "Chart.yaml").write_text("{apiVersion: v2, name: db, version: 1.0.0}")
        (chart / "templates/db.yaml").write_text(json.dumps(self.manifest(request, "StatefulSet"), indent=1))
        result = self.helm("upgrade", "--install", "db", chart, "--server-side=true", *flags)
        if result.code == 0:
            self.wanted = request
        return result

    def require_policies(self) -> None:
        try:
            self.cluster.call("POST", f"{self.cluster.path('NeoSet')}?dryRun=All", self.manifest(self.old, "NeoSet"))
        except Failure as refusal:
            require("neoset-adopt-first" in str(refusal), str(refusal))
        else:
            raise Failure("the admission policies are not in effect")

    def install(self) -> None:
        self.cluster.start_controller()
        for result in (self.helm("plugin", "install", "deploy/helm-plugin"), self.upgrade(self.old)):
            require(result.code == 0, result.output)
        eventually(self.check_workload)
        if isinstance(self.cluster, RealCluster):
            self.cluster.call("PATCH", f"/api/v1/namespaces/{self.cluster.namespace}",
                              {"metadata": {"labels": {"policies": "on"}}}, "merge-patch+json")
            eventually(self.require_policies)

    def upgrade_around_resume(self, *flags: str) -> None:
        """A pipeline deploys a new image, which must arrive if Helm succeeds. After the resume it runs as `adopt` says."""
        self.remember()
        first = self.upgrade(self.newer, *flags)
        require(first.code == 0 or "neosetctl adopt" in first.output, f"no remedy: {first.output}")
        self.check()
        self.resume()
        retry = self.upgrade(self.newer, *CONVERTED)
        require(retry.code == 0, f"the retry failed: {retry.output}")
        self.check()

    def then_helm(self) -> None:
        self.upgrade_around_resume(*CONVERTED)

    def then_helm_unconverted(self) -> None:
        self.upgrade_around_resume()
