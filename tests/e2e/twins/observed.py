# SPDX-License-Identifier: Apache-2.0
"""What the watches have shown of one twin: its pods, its PVCs, and every run of its database container. No I/O."""
import threading
from dataclasses import dataclass, field
from typing import NamedTuple

from situation import Settings, Template

BEHAVIOUR = "kubesim.neo.io/behaviour"
SYNC_GATE = "example.com/in-sync"
NEOSET_GATE = "apps.neo.io/in-place-ready"
# A controller has seen a change of a pod after this long.
SEEN_SECONDS = 4


class Pod(NamedTuple):
    uid: str
    template: Template  # of the running container, or else of the spec
    container: str | None  # the ID of the running container; None in a crash loop
    is_ready: bool = False
    is_terminating: bool = False
    has_ended: bool = False
    behaviour: str | None = None
    synced_container: str | None = None  # the one for which the other controller has set its gate True


class Claim(NamedTuple):
    uid: str
    is_terminating: bool = False
    owners: frozenset = frozenset()


class Run(NamedTuple):
    """One container, counted by its ID: an update in place keeps the pod's UID, and a new pod resets restartCount."""
    ordinal: int
    template: Template
    claim_uid: str | None
    began_outdated: bool = False  # on an earlier template, although no partition held the pod back
    is_downgrade: bool = False  # on an earlier template than the previous run with this PVC
    was_stopped: bool = False  # by the controller, and not by the test
    is_upgrading: bool = False  # it may be upgrading or recovering an earlier run's data, and has not been ready yet
    left_in_outage: bool = False  # the controller took it out of service while another desired pod was down


@dataclass
class View:
    """A twin at one moment. Pods and PVCs are keyed by ordinal, and runs by container ID."""
    settings: Settings
    pods: dict = field(default_factory=dict)
    claims: dict = field(default_factory=dict)
    runs: dict = field(default_factory=dict)
    uid: str | None = None
    is_observed: bool = True  # the controller has seen the last edit
    reports_success: bool = False
    message: str = ""

    @property
    def live(self):
        return {ordinal for ordinal, pod in self.pods.items() if not pod.is_terminating}

    @property
    def ready(self):
        return {ordinal for ordinal, pod in self.pods.items() if pod.is_ready}

    @property
    def broken(self):
        return self.settings.desired - self.ready

    @property
    def updated(self):
        return {ordinal for ordinal in self.live if self.pods[ordinal].template == self.settings.template}

    @property
    def has_data_in_memory(self) -> bool:
        return any(pod.container and not self.runs[pod.container].is_upgrading for pod in self.pods.values())

    @property
    def is_done(self):
        return self.reports_success and self.settings.desired == self.ready == set(self.pods)

    @property
    def awaits_garbage_collector(self):
        owners = {pod.uid for pod in self.pods.values()} | {self.uid}
        return (self.uid is None and bool(self.live)) or any(
            ordinal not in self.pods if claim.is_terminating else claim.owners and not claim.owners & owners
            for ordinal, claim in self.claims.items())

    def stopped(self, ordinal):
        return {container for container, run in self.runs.items() if run.ordinal == ordinal and run.was_stopped}

    def describe(self):
        def state(pod):
            if pod.is_terminating or pod.has_ended:
                return "terminating" if pod.is_terminating else "ended"
            return "Ready" if pod.is_ready else "unready" if pod.container else "down"

        pods = [f"{ordinal}: {pod.template} {state(pod)}" for ordinal, pod in sorted(self.pods.items())]
        return f"{', '.join(pods) or 'no pods'}; PVCs {sorted(self.claims)}" + (self.message and f"; \"{self.message}\"")


def find_condition(thing: dict, name: str) -> dict:
    return next((each for each in thing.get("status", {}).get("conditions", []) if each["type"] == name), {})


def is_true(thing, condition):
    return find_condition(thing, condition).get("status") == "True"


class Observed:
    def __init__(self, kind, name, clock):
        self.kind, self.name, self.clock = kind, name, clock
        self.lock = threading.Lock()
        self.history = []  # the settings that the test has written, newest last
        self.generation = 0
        self.workload = {}
        self.pods, self.claims, self.runs = {}, {}, {}
        self.stopped_by_test = set()
        self.down_since = {}  # by ordinal, of the pods that do not serve
        self.changed_at = clock()
        self.events = []

    def see(self, thing, is_gone):
        suffix = thing["metadata"]["name"].rpartition("-")[2]
        with self.lock:
            before = self.state()
            if thing["kind"] == self.kind:
                self.workload = {} if is_gone else thing
            elif thing["kind"] == "PersistentVolumeClaim":
                self.see_claim(int(suffix), thing["metadata"], is_gone)
            elif thing["metadata"]["name"] == f"{self.name}-{suffix}":  # not a prefetch pod
                self.see_pod(int(suffix), thing, is_gone)
            if self.state() != before:
                self.changed_at = self.clock()

    def state(self):
        return self.workload.get("status", {}).get("observedGeneration"), dict(self.pods), dict(self.claims)

    def see_claim(self, ordinal, metadata, is_gone):
        owners = frozenset(owner["uid"] for owner in metadata.get("ownerReferences", []))
        self.claims[ordinal] = Claim(metadata["uid"], "deletionTimestamp" in metadata, owners)
        if is_gone:
            del self.claims[ordinal]
            self.events.append(f"PVC {ordinal} deleted")

    def see_pod(self, ordinal, pod, is_gone):
        metadata, spec = pod["metadata"], pod["spec"]["containers"][0]
        status = next((s for s in pod["status"].get("containerStatuses", []) if s["name"] == "db"), {"state": {}})
        is_terminating = is_gone or "deletionTimestamp" in metadata
        has_ended = pod["status"].get("phase") in ("Failed", "Succeeded")
        # A crash loop counts as rest, and stopping it destroys nothing.
        crashes = ":crash" in status.get("image", "") or metadata["annotations"].get(BEHAVIOUR) == "crash"
        is_running = "running" in status["state"] and not (crashes or is_terminating or has_ended)
        container = status["containerID"] if is_running else None
        image = (status if is_running else spec)["image"].rpartition(":")[2]
        exporter = "".join(each["image"].rpartition(":")[2] for each in pod["spec"]["containers"][2:])
        template = Template(image, spec["env"][0]["value"], metadata["annotations"]["note"], exporter)

        previous = self.pods[ordinal].container if ordinal in self.pods else None
        if previous not in (None, container) and previous not in self.stopped_by_test:
            self.runs[previous] = self.runs[previous]._replace(was_stopped=True)
            self.events.append(f"{ordinal} {'deleted' if is_terminating else 'stopped'}")
        if container:
            if container not in self.runs:
                self.begin_run(ordinal, container, template)
            if status.get("ready"):
                self.runs[container] = self.runs[container]._replace(is_upgrading=False)
            template = self.runs[container].template._replace(exporter=exporter)
        self.pods[ordinal] = Pod(metadata["uid"], template, container, is_running and is_true(pod, "Ready"),
                                 is_terminating, has_ended, metadata["annotations"].get(BEHAVIOUR),
                                 find_condition(pod, SYNC_GATE).get("message"))
        self.see_service(ordinal, previous, is_terminating or find_condition(pod, NEOSET_GATE).get("status") == "False")
        if is_gone:
            del self.pods[ordinal]

    def see_service(self, ordinal: int, previous: str | None, is_taken_down: bool) -> None:
        """A gate's verdict on an earlier container does not count."""
        pod = self.pods[ordinal]
        is_stale = pod.synced_container not in (None, pod.container)
        if pod.is_ready and not is_taken_down and not is_stale:
            self.down_since.pop(ordinal, None)
        elif ordinal not in self.down_since:
            is_deliberate = is_taken_down and previous and previous not in self.stopped_by_test
            seen = self.clock() - SEEN_SECONDS
            desired = set.intersection(*(each.desired for each in self.history[-2:]))
            down = {other for other, since in self.down_since.items() if since <= seen}
            if is_deliberate and ordinal in desired and down & desired:
                self.runs[previous] = self.runs[previous]._replace(left_in_outage=True)
            self.down_since[ordinal] = seen if is_deliberate else self.clock()

    def begin_run(self, ordinal, container, template):
        settings = self.history[-1]
        claim_uid = self.claims[ordinal].uid if ordinal in self.claims else None
        # A template that was reverted to counts as the newer one.
        rank = {old.template.program: index for index, old in enumerate(self.history)}
        earlier = [run for run in self.runs.values() if claim_uid and run.claim_uid == claim_uid]
        self.runs[container] = Run(
            ordinal, template, claim_uid, began_outdated=ordinal in settings.due and template != settings.template,
            is_downgrade=bool(earlier) and rank.get(template.program, -1) < rank.get(earlier[-1].template.program, -1),
            is_upgrading=bool(earlier))
        self.events.append(f"{ordinal} runs {template}")

    def view(self):
        with self.lock:
            status = self.workload.get("status", {})
            view = View(self.history[-1], dict(self.pods), dict(self.claims), dict(self.runs),
                        uid=self.workload.get("metadata", {}).get("uid"), message=status.get("message", ""),
                        is_observed=status.get("observedGeneration", 0) >= self.generation)
            if self.kind == "NeoSet":
                view.reports_success = view.is_observed and is_true(self.workload, "Ready")
            else:
                view.reports_success = (view.is_observed and view.settings.due <= view.updated
                                        and status.get("availableReplicas", 0) == view.settings.replicas)
            return view

    def take_events(self):
        with self.lock:
            events, self.events = self.events, []
            return events
