# SPDX-License-Identifier: Apache-2.0
"""What the members of one twin depend on: a quorum, another service, and another controller's readiness gate."""
from __future__ import annotations

from typing import TYPE_CHECKING

from observed import BEHAVIOUR, SYNC_GATE, Pod, View

if TYPE_CHECKING:
    from twin import Twin

# The same to the kubelet as what the action `unready` sets, but it can be told apart.
CANNOT_SERVE = "ok,never-ready"
POD_HAS_CHANGED = (404, 409, 422)


def is_up(pod: Pod) -> bool:
    return bool(pod.container) and not pod.template.image.startswith("unready")


class Coupling:
    def __init__(self, twin: Twin) -> None:
        self.twin = twin
        self.out_of_sync: set[int] = set()
        self.checked_at = 0.0

    def set_readiness(self, view: View) -> bool:
        has_quorum = view.settings.quorum == "none" or 2 * sum(map(is_up, view.pods.values())) > view.settings.replicas
        behaviour = None if has_quorum and view.settings.dependency == "up" else CANNOT_SERVE
        due = [ordinal for ordinal in view.live if view.pods[ordinal].behaviour in {None, CANNOT_SERVE} - {behaviour}]
        for ordinal in due:
            self.twin.patch_pod(ordinal, {"metadata": {"annotations": {BEHAVIOUR: behaviour}}})
        return bool(due)

    def is_in_sync(self, ordinal: int, pod: Pod) -> bool:
        return is_up(pod) and ordinal not in self.out_of_sync and not pod.template.image.startswith("broken")

    def set_gates(self, view: View) -> bool:
        """The condition's message names the container that was checked."""
        verdicts = {ordinal: pod.container if self.is_in_sync(ordinal, pod) else None for ordinal, pod in view.pods.items()}
        due = [ordinal for ordinal in view.live if view.pods[ordinal].synced_container != verdicts[ordinal]]
        now = self.twin.observed.clock()
        if now - self.checked_at >= view.settings.gate:
            self.checked_at = now
            for ordinal in due:
                condition = {"type": SYNC_GATE, "status": str(bool(verdicts[ordinal])), "message": verdicts[ordinal]}
                patch = {"metadata": {"uid": view.pods[ordinal].uid}, "status": {"conditions": [condition]}}
                self.twin.api.call("PATCH", f"{self.twin.pod_path(ordinal)}/status", patch, POD_HAS_CHANGED)
        return bool(due)

    def apply(self, view: View) -> bool:
        """Returns whether a pod has yet to change."""
        awaits_readiness = self.set_readiness(view)
        awaits_gate = view.settings.gate > 0 and self.set_gates(view)
        return awaits_readiness or awaits_gate
