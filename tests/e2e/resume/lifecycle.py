# SPDX-License-Identifier: Apache-2.0
"""A NeoSet's whole life, with the controller killed or its requests failing on the way. It must end as without that."""
import json
import random
import shutil
import signal
import sqlite3
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import NamedTuple

from cluster import BUILD, PATIENCE_SECONDS, PVC, Kubesim, Object, eventually, require
from operation import Operation, image_of, is_terminating

POLL_SECONDS = 0.2
KINDS = ("create-revision", "create-claim", "create-pod", "update-in-place", "patch", "gate", "advance", "delete",
         "adopt", "release")
OPEN_EDGES = ("send", "answer", "outcome")  # after these, a restart finds the step open
EDGES = ("intent-commit", *OPEN_EDGES, "done")
# Requests that are in flight when the controller dies, and arrive after its restart.
LATE = {"create-revision": "create,resource=controllerrevisions", "create-claim": "create,resource=persistentvolumeclaims",
        "create-pod": "create,resource=pods", "update-in-place": "patch,resource=pods/",
        "gate": "patch,resource=pods/status", "patch": "patch,resource=controllerrevisions",
        "delete": "delete,resource=pods"}
# These must leave an attempt in doubt, which proves that they hit a request.
DOUBTFUL_FAULTS = {
    "lost-creates": ["lost,verb=create,times=4"],
    "lost-pod-patches": ["lost,verb=patch,resource=pods/,times=3"],
    "lost-gates": ["lost,verb=patch,resource=pods/status,times=4"],
    "lost-advances": ["lost,verb=patch,resource=neosets/status,times=4"],
    "lost-deletes": ["lost,verb=delete,times=2"],
    "dropped": ["drop,verb=write,nth=3,times=4"],
    "500": ["500,verb=create,nth=2,times=2", "500,verb=patch,nth=3,times=3"],
    "503": ["503,verb=write,nth=5,times=6"],
    "429": ["429,retry=1,verb=write,nth=4,times=4"]}
OTHER_FAULTS = {
    "conflicts": ["409,verb=patch,nth=2,times=3"],
    "cut-watches": ["cut=3,verb=watch,times=6"],
    "stale-lists": ["gone,verb=watch,nth=4,times=2", "stale=3,verb=list,nth=6"]}
STATUS_FIELDS = ("phase", "replicas", "readyReplicas", "updatedReplicas", "currentImage", "targetImage",
                 "currentRevisionName", "updateRevisionName", "currentPartition", "doneOrdinals", "leftStableOrdinals",
                 "collisionCount", "currentRevision")


class Plan(NamedTuple):
    crashes: list[str] = []  # the crash points of the first, second ... start
    faults: list[str] = []  # kubesim --faults, for the controller's requests
    leaves_doubt: bool = False
    kill_seed: int = 0  # not 0: five more kills, at random moments
    is_withdrawn: bool = False  # the short course, in which the controller has to block a step


def crash_plans() -> Iterator[tuple[str, Plan]]:
    for kind in (*KINDS, "block"):
        first = ["send:update-in-place"] if kind == "block" else []
        for edge in EDGES:
            crashes = [*first, f"{edge}:{kind}"]
            yield f"{kind}/{edge}/nothing", Plan(crashes, is_withdrawn=bool(first))
            if edge in OPEN_EDGES:
                yield f"{kind}/{edge}/killed-in-recovery", Plan([*crashes, f"recover:{kind}"], is_withdrawn=bool(first))
    for kind, request in LATE.items():
        yield f"{kind}/answer/arrives-late", Plan([f"answer:{kind}"], [f"late=2s,verb={request}"])


def other_plans() -> Iterator[tuple[str, Plan]]:
    for name, faults in (DOUBTFUL_FAULTS | OTHER_FAULTS).items():
        yield f"any/never/{name}", Plan(faults=faults, leaves_doubt=name in DOUBTFUL_FAULTS)
    for seed in range(1, 7):
        yield f"any/random-{seed}/nothing", Plan(kill_seed=seed)
    yield "any/random-7/lost-writes", Plan(faults=["lost,verb=write,nth=4,times=8"], kill_seed=7)


class Lifecycle(Operation):
    journal_file = "journal.db"

    def __init__(self, cluster: Kubesim, plan: Plan) -> None:
        super().__init__(cluster)
        self.plan, self.deaths = plan, 0
        moments = random.Random(plan.kill_seed)
        self.kill_delays = [moments.uniform(0, 3) for _ in range(5 if plan.kill_seed else 0)]
        cluster.faults = ";".join(f"{fault},user=kubesim" for fault in plan.faults)
        cluster.headers = {"Authorization": "Bearer user:person"}

    # --- the controller ---

    def start_controller(self) -> None:
        crash = self.plan.crashes[self.deaths] if self.deaths < len(self.plan.crashes) else ""
        self.cluster.start_controller(crash, build=f"{BUILD}-crash" if crash else BUILD)
        if self.deaths < len(self.kill_delays):
            timer = threading.Timer(self.kill_delays[self.deaths], self.cluster.controller.kill)
            self.cluster.callback(timer.cancel)
            timer.start()

    def restart_if_killed(self) -> None:
        code = self.cluster.controller.poll()
        if code == -signal.SIGKILL:
            self.deaths += 1
            self.start_controller()
        elif code is not None:
            raise RuntimeError(f"the controller exited with {code}")  # no Failure, which would be waited out

    def wait_for(self, check: Callable[[], None]) -> None:
        def poll() -> None:
            self.restart_if_killed()
            check()
        eventually(poll, POLL_SECONDS)

    # --- the course ---

    def edit(self, **spec: object) -> None:
        self.cluster.patch("NeoSet", "db", {"spec": spec})

    def edit_container(self, **fields: object) -> None:
        template = self.manifest(self.old)["spec"]["template"]
        template["spec"]["containers"][0].update(fields)
        self.edit(template=template)

    def check_ready(self, *phases: str) -> Object:
        neoset = self.cluster.all("NeoSet")["db"]
        status, replicas = neoset.get("status", {}), neoset["spec"]["replicas"]
        require(status.get("observedGeneration") == neoset["metadata"]["generation"] and status["phase"] in phases
                and status["replicas"] == status["readyReplicas"] == replicas, f"the status is {status}, not {phases}")
        return status

    def check_settled(self) -> None:
        status = self.check_ready("Completed", "Idle")
        require(status.get("currentRevisionName", "") == status.get("updateRevisionName")
                and status["updatedReplicas"] == status["replicas"], f"the rollout is not over: {status}")

    def relabel(self, app: str, owners: list[str]) -> None:
        def check() -> None:
            found = self.cluster.all("Pod")["db-1"]["metadata"].get("ownerReferences", [])
            require([owner["kind"] for owner in found] == owners, f"db-1 with the label {app} belongs to {found}")
        self.cluster.patch("Pod", "db-1", {"metadata": {"labels": {"app": app}}})
        self.wait_for(check)

    def take_every_kind_of_step(self) -> None:
        self.wait_for(lambda: require(image_of(self.pods()["db-1"]) == self.same.image, "the canary is not updated"))
        self.edit_container()
        self.wait_for(self.check_settled)
        self.relabel("other", [])
        self.relabel("db", ["NeoSet"])
        self.edit(replicas=3, updateStrategy={"pause": True})
        self.wait_for(partial(self.check_ready, "Paused"))
        self.edit(replicas=1, updateStrategy={"pause": False})
        self.wait_for(self.check_settled)
        self.edit_container(env=[{"name": "A", "value": "1"}])

    def withdraw_the_update(self) -> None:
        """The controller dies before it sends the update. The user undoes the edit while it is dead."""
        eventually(lambda: self.require_killed(self.cluster.controller.poll()), POLL_SECONDS)
        self.edit_container()

    def live(self) -> list[str]:
        self.open_journal()
        self.start_controller()
        self.deploy(self.old)
        self.wait_for(self.check_settled)
        self.edit_container(image=self.same.image)
        (self.withdraw_the_update if self.plan.is_withdrawn else self.take_every_kind_of_step)()
        self.wait_for(self.check_settled)
        for _ in range(3):
            time.sleep(POLL_SECONDS)
            self.restart_if_killed()
        self.cluster.stop_controller()
        code = self.cluster.controller.returncode
        require(code == 0, f"the exit code after SIGTERM is {code}")
        expected = len(self.plan.crashes) + len(self.kill_delays)
        require(self.deaths == expected, f"the controller was killed {self.deaths} times, not {expected}")
        self.check_journal()
        return [*self.end_state(), *self.applied_steps()]

    # --- checks ---

    def require_success(self, *command: object) -> str:
        result = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
        require(result.returncode == 0, f"{command[0]} {command[1]}: {result.stdout}{result.stderr}")
        return result.stdout

    def accepted_steps(self) -> list[sqlite3.Row]:
        accepted = self.cluster.accepted_steps()
        return [step for step in self.journal.steps() if step["audit_id"].rpartition("-")[0] in accepted]

    def check_journal(self) -> None:
        audit, journal = f"{BUILD}/neoset-audit", f"--journal={self.journal.path}"
        self.require_success(audit, "verify", journal)
        self.require_success(audit, "in-doubt", "--check", journal)
        entries = self.cluster.folder / "entries.jsonl"
        entries.write_text(self.require_success(audit, "export", "-o", "jsonl", journal))
        self.require_success("tests/e2e/oracle", self.cluster.audit_log, entries)
        self.journal.check_steps(self.cluster.accepted_steps())
        # check_steps() excuses this for an object that was deleted meanwhile. Here, no other client deletes any.
        require(all(step["outcome"] != "absent" for step in self.accepted_steps()), "an accepted step is recorded as absent")
        require(self.journal.doubts() or not self.plan.leaves_doubt, "the faults hit no request")

    def end_state(self) -> Iterator[str]:
        status = self.cluster.all("NeoSet")["db"]["status"]
        yield from (f"status.{field} {status.get(field)}" for field in STATUS_FIELDS)
        for name, pod in self.cluster.all("Pod").items():
            conditions = {item["type"]: item["status"] for item in pod["status"]["conditions"]}
            yield json.dumps([name, conditions["Ready"], conditions.get("apps.neo.io/in-place-ready"), is_terminating(pod),
                              pod["metadata"]["labels"], image_of(pod), pod["spec"]["containers"][0].get("env")],
                             sort_keys=True)
        yield from (f"{name} {claim['spec']['resources']['requests']}" for name, claim in self.cluster.all(PVC).items())
        yield from (f"{name} {found['revision']}" for name, found in self.cluster.all("ControllerRevision").items())

    def applied_steps(self) -> list[str]:
        """Without those whose number depends on timing."""
        return sorted(f"{step['action']} {step['name']}" for step in self.accepted_steps()
                      if step["action"] not in ("gate", "advance", "block") and "-prefetch-" not in step["name"])


def play(cluster: Kubesim, plan: Plan, expected: list[str] | None = None) -> list[str]:
    lifecycle = Lifecycle(cluster, plan)
    with cluster:
        cluster.start()
        found = lifecycle.live()
    require(expected in (None, found), f"it ended with {found}, but the uninterrupted run with {expected}")
    shutil.rmtree(cluster.folder)
    return found


def find_cells(cluster: Kubesim, name: str) -> dict[str, Callable[[Kubesim], object]]:
    """A build with sanitizers has no crash points, and so only the other cells."""
    expected = play(cluster, Plan())
    plans = [*(crash_plans() if Path(f"{BUILD}-crash/neoset-controller").exists() else ()), *other_plans()]
    return {f"{name}/{cell}": partial(play, plan=plan, expected=None if plan.is_withdrawn else expected)
            for cell, plan in plans}
