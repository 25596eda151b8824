# SPDX-License-Identifier: Apache-2.0
"""One StatefulSet or NeoSet: its manifest, and the edits and mishaps that a step applies to it."""
import re
import time

from admission import mark_obsolete, mark_pod
from coupling import Coupling
from observed import BEHAVIOUR, SYNC_GATE, Observed

API_VERSIONS = {"StatefulSet": "apps/v1", "NeoSet": "apps.neo.io/v1alpha1"}
ENDS_IN_A_ROW = 4


def editable_spec(kind, name, settings):
    strategy = {}
    if settings.strategy != "unset":
        rolling_update = {"partition": settings.partition} if settings.strategy == "RollingUpdate" else None
        strategy = {"type": settings.strategy, "rollingUpdate": rolling_update}
    if kind == "NeoSet":
        strategy["inPlaceUpdateStrategy"] = {"readinessTimeoutSeconds": settings.deadline}
    database = {
        "name": "db",
        "image": f"example/db:{settings.image}",
        "env": [{"name": "SERIAL", "value": settings.env}],
        # Without the delay a crashing image is Ready for a moment, and a StatefulSet may roll on.
        "readinessProbe": {"tcpSocket": {"port": 1}, "initialDelaySeconds": settings.startup},
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    # In kubesim, only a container without a probe can turn a running pod unready.
    side = {"name": "side", "image": "example/side:1"}
    pod = {"terminationGracePeriodSeconds": 1, "containers": [database, side]}
    if settings.exporter:
        pod["containers"].append({"name": "exporter", "image": f"example/exporter:{settings.exporter}",
                                  "readinessProbe": {"tcpSocket": {"port": 2}, "initialDelaySeconds": 2}})
    if settings.gate:
        pod["readinessGates"] = [{"conditionType": SYNC_GATE}]
    return {
        "replicas": settings.replicas,
        "minReadySeconds": settings.minReady,
        "ordinals": {"start": settings.start},
        "updateStrategy": strategy,
        "persistentVolumeClaimRetentionPolicy": {"whenScaled": settings.whenScaled, "whenDeleted": settings.whenDeleted},
        "template": {
            "metadata": {"labels": {"app": name}, "annotations": {"note": settings.note}},
            "spec": pod,
        },
    }


def manifest(kind, name, settings):
    claim = {"metadata": {"name": "data"},
             "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
    spec = {"serviceName": "db", "selector": {"matchLabels": {"app": name}}, "podManagementPolicy": settings.policy,
            "volumeClaimTemplates": [claim], **editable_spec(kind, name, settings)}
    return {"apiVersion": API_VERSIONS[kind], "kind": kind, "metadata": {"name": name, "labels": {"app": name}},
            "spec": spec}


class Twin:
    def __init__(self, namespace, kind, name):
        self.namespace, self.api, self.kind, self.name = namespace, namespace.api, kind, name
        self.collection = f"/apis/{API_VERSIONS[kind]}/namespaces/{namespace.name}/{kind.lower()}s"
        self.path = f"{self.collection}/{name}"
        self.observed = Observed(kind, name, lambda: namespace.cluster.now)
        self.view = self.observed.view
        self.coupling = Coupling(self)
        self.hung = {}  # ordinal: the container that `unready` has hit
        self.ended = {}  # ordinal: the UID of the pod that `end` has hit
        self.stuck = set()
        self.refused_since = {}
        self.backs_off_until = 0

    def write(self, settings):
        self.observed.history.append(settings)
        if len(self.observed.history) == 1:
            written = self.api.call("POST", self.collection, manifest(self.kind, self.name, settings))
        else:
            written = self.api.call("PATCH", self.path, {"spec": editable_spec(self.kind, self.name, settings)})
        self.observed.generation = written["metadata"]["generation"]

    def apply(self, step):
        """Applies the actions and then the edits, without the step's `meanwhile` part."""
        for verb, ordinal in step.actions:
            action = getattr(self, verb.replace("-", "_"))
            action(*([] if ordinal is None else [ordinal]))
        if "obsolete" in step.edits:
            mark_obsolete(self.namespace, self.name, f"example/db:{step.edits['obsolete']}")
        if step.edits or step.reverts:
            self.write(step.edit(self.observed.history))
        self.observed.changed_at = self.namespace.cluster.now

    def pod_path(self, ordinal):
        return f"{self.namespace.path}/pods/{self.name}-{ordinal}"

    def patch_pod(self, ordinal, patch):
        self.api.call("PATCH", self.pod_path(ordinal), patch, allow=(404,))

    def set_behaviour(self, ordinal, behaviour):
        self.patch_pod(ordinal, {"metadata": {"annotations": {BEHAVIOUR: behaviour}}})

    def await_change(self, ordinal, pod):
        """Until the watch shows an action's effect, the old state would pass for rest."""
        self.namespace.wait_for(f"a change of pod {ordinal}", lambda: self.observed.pods.get(ordinal) != pod)

    def cure_restarted_pods(self):
        """A restart cures a hung program, in place as in a new pod."""
        for ordinal, container in list(self.hung.items()):
            pod = self.observed.pods.get(ordinal)
            if pod and pod.container not in (container, None):
                del self.hung[ordinal]
                self.set_behaviour(ordinal, None)

    def keep_pods_ended(self):
        """A silenced kubelet posts one last status, which can overwrite ours, and it finishes no deletion."""
        for ordinal, uid in self.ended.items():
            pod, path, outdated = self.observed.pods.get(ordinal), self.pod_path(ordinal), (404, 409, 422)
            if not pod or pod.uid != uid:
                continue
            if pod.is_terminating:
                self.api.call("DELETE", path, {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}}, outdated)
            elif not pod.has_ended:
                failed = {"metadata": {"uid": uid}, "status": {"phase": "Failed", "reason": "NodeShutdown"}}
                self.api.call("PATCH", f"{path}/status", failed, outdated)

    def follow_advice(self) -> bool:
        """Does what a NeoSet's message says. Returns False if it names no remedy."""
        message = self.view().message
        if command := re.search(r"kubectl delete pod((?: \S+-\d+)+) -n", message):
            for name in command[1].split():
                self.delete(int(name.rpartition("-")[2]))
        elif "raise maxunavailable" in message.lower():
            self.api.call("PATCH", self.path, {"spec": {"updateStrategy": {"maxUnavailable": "100%"}}})
        else:
            return False
        return True

    def clean_up(self):
        """Crash loops would slow down the other pairs."""
        self.heal()
        self.api.call("DELETE", self.path, allow=(404,))
        claims = f"{self.namespace.path}/persistentvolumeclaims"
        deleted = self.api.call("DELETE", f"{claims}?labelSelector=app%3D{self.name}")
        # Kubernetes releases PVCs one at a time, so these would delay those that another pair waits for.
        for claim in deleted["items"]:
            self.api.call("PATCH", f"{claims}/{claim['metadata']['name']}", {"metadata": {"finalizers": None}},
                          allow=(404,))

    # The actions, under their names in a situation.

    def delete(self, ordinal):
        if pod := self.observed.pods.get(ordinal):
            self.observed.stopped_by_test.add(pod.container)
            self.api.call("DELETE", self.pod_path(ordinal), allow=(404,))
            self.await_change(ordinal, pod)

    def stick(self, ordinal):
        self.stuck.add(ordinal)
        self.patch_pod(ordinal, {"metadata": {"finalizers": ["example.com/stuck"]}})
        self.delete(ordinal)

    def unready(self, ordinal):
        if pod := self.observed.pods.get(ordinal):
            self.hung[ordinal] = pod.container
            self.set_behaviour(ordinal, "never-ready")
            self.await_change(ordinal, pod)

    def end(self, ordinal):
        if pod := self.observed.pods.get(ordinal):
            self.observed.stopped_by_test.add(pod.container)
            # Silence the kubelet first, or it posts Running again.
            self.set_behaviour(ordinal, "node-lost")
            self.namespace.wait_for_whole_tick()
            self.ended[ordinal] = pod.uid

            def has_ended():
                self.keep_pods_ended()
                now = self.observed.pods.get(ordinal)
                return not now or now.uid != pod.uid or now.has_ended

            self.namespace.wait_for(f"the end of pod {ordinal}", has_ended)

    def end_often(self, ordinal):
        def is_replaced():
            self.keep_pods_ended()
            pod = self.observed.pods.get(ordinal)
            return pod and pod.is_ready and pod.uid != self.ended.get(ordinal)

        for _ in range(ENDS_IN_A_ROW - 1):
            self.end(ordinal)
            self.namespace.wait_for(f"the replacement of pod {ordinal}", is_replaced)
        self.end(ordinal)

    def crash(self, ordinal):
        mark_pod(self.namespace, f"{self.name}-{ordinal}", "crash")
        self.delete(ordinal)

    def refuse(self, ordinal):
        self.refused_since.setdefault(ordinal, time.monotonic())
        mark_pod(self.namespace, f"{self.name}-{ordinal}", "refuse")

    def lift(self, ordinal):
        """Both controllers double their delay after each refusal, so either may need as long again as it has lasted.
        That makes the StatefulSet's timing a matter of chance, so an annotation makes it retry now."""
        mark_pod(self.namespace, f"{self.name}-{ordinal}", None)
        now = time.monotonic()
        if self.kind == "StatefulSet":
            self.api.call("PATCH", self.path, {"metadata": {"annotations": {"lifted": str(now)}}})
        else:
            self.backs_off_until = now + (now - self.refused_since.pop(ordinal, now))

    def desync(self, ordinal: int) -> None:
        self.coupling.out_of_sync.add(ordinal)

    def heal(self):
        self.coupling.out_of_sync.clear()
        while self.stuck:
            self.patch_pod(self.stuck.pop(), {"metadata": {"finalizers": None}})
        while self.hung:
            self.set_behaviour(self.hung.popitem()[0], None)

    def restart(self):
        if self.kind == "NeoSet":
            self.namespace.controller.kill()
            self.namespace.controller.start()

    def drop(self):
        self.api.call("DELETE", self.path)
        self.observed.generation = 0
        self.namespace.wait_for("the deletion", lambda: not self.observed.workload)
