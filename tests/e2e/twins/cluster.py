# SPDX-License-Identifier: Apache-2.0
"""What all pairs of twins share: the watches, the namespaces with their controllers, and the clock."""
import itertools
import threading
import time

from admission import install_policies
from api import Api, NotJudged
from controller import Controller
from observed import BEHAVIOUR
from situation import Settings
from twin import API_VERSIONS, Twin

# A tick lasts at least the first, and counts for at most the second.
SHORTEST_TICK_SECONDS = 1
LONGEST_TICK_SECONDS = 4
POLL_SECONDS = 0.25
GIVE_UP_SECONDS = 900


class Namespace:
    def __init__(self, cluster, name):
        self.cluster, self.api, self.name = cluster, cluster.api, name
        self.path = f"/api/v1/namespaces/{name}"
        self.api.call("POST", "/api/v1/namespaces", {"metadata": {"name": name}})
        self.controller = Controller(name)

    def wait_for(self, what, condition):
        give_up = time.monotonic() + GIVE_UP_SECONDS
        while not condition():
            if self.cluster.is_stopped:
                raise SystemExit  # ends only this thread
            if failure := self.api.watch_failure or self.cluster.failure:
                raise NotJudged(failure)
            self.controller.check()
            if time.monotonic() > give_up:
                raise NotJudged(f"waited {GIVE_UP_SECONDS} s for {what}")
            time.sleep(POLL_SECONDS)

    def wait_for_whole_tick(self):
        """Afterwards the controllers and the kubelet have seen every earlier write."""
        tick = self.cluster.ticks + 2
        self.wait_for("a tick of the clock", lambda: self.cluster.ticks >= tick)


class Cluster:
    """`now` counts the seconds in which the cluster was responsive, so that overload does not pass for rest."""

    def __init__(self):
        self.api = Api()
        self.now = 0
        self.ticks = 0
        self.failure = None
        self.is_stopped = False
        self.twins = {}
        self.namespaces = []
        self.serials = itertools.count(1)

    def start(self):
        install_policies(self.api)
        for path in ("/api/v1/pods", "/api/v1/persistentvolumeclaims"):
            self.api.watch(path, self.dispatch)
        for kind, version in API_VERSIONS.items():
            self.api.watch(f"/apis/{version}/{kind.lower()}s", self.dispatch)
        self.shared = self.add_namespace()
        threading.Thread(target=self.run_clock, daemon=True).start()
        self.shared.wait_for("the controllers and the kubelet", lambda: self.ticks > 0)

    def stop(self):
        self.is_stopped = True
        for namespace in self.namespaces:
            namespace.controller.kill()

    def add_namespace(self):
        namespace = Namespace(self, f"twins-{next(self.serials)}")
        self.namespaces.append(namespace)
        return namespace

    def add_twin(self, namespace, kind):
        twin = Twin(namespace, kind, f"db{next(self.serials)}")
        self.twins[twin.name] = twin
        return twin

    def dispatch(self, thing, is_gone):
        if twin := self.twins.get(thing["metadata"].get("labels", {}).get("app")):
            twin.observed.see(thing, is_gone)

    def run_clock(self):
        """Each tick needs a response from both controllers and from the kubelet, delivered by the watches."""
        try:
            empty_sets = [self.add_twin(self.shared, kind) for kind in API_VERSIONS]
            with_pod = self.add_twin(self.shared, "StatefulSet")
            with_pod.write(Settings())
            self.shared.wait_for("the clock's pod", lambda: with_pod.view().ready)
            for is_ready in itertools.cycle((False, True)):
                began = time.monotonic()
                for twin in empty_sets:
                    twin.write(Settings(replicas=0, minReady=int(is_ready)))
                with_pod.patch_pod(0, {"metadata": {"annotations": {BEHAVIOUR: None if is_ready else "never-ready"}}})
                self.shared.wait_for("the clock's tick", lambda: bool(with_pod.view().ready) == is_ready
                                     and all(twin.view().is_observed for twin in empty_sets))
                time.sleep(max(began + SHORTEST_TICK_SECONDS - time.monotonic(), 0))
                self.now += min(time.monotonic() - began, LONGEST_TICK_SECONDS)
                self.ticks += 1
        except NotJudged as error:
            self.failure = str(error)
