# SPDX-License-Identifier: Apache-2.0
"""Admission policies that refuse a named pod, or make it crash as a damaged volume or an obsolete image would.

The marks are annotations of the namespace, because a policy sees a change of a ConfigMap parameter unreliably."""
from __future__ import annotations

from typing import TYPE_CHECKING

from observed import BEHAVIOUR

if TYPE_CHECKING:
    from cluster import Namespace

POLICIES = "/apis/admissionregistration.k8s.io/v1"
MARK = 'namespaceObject.metadata.?annotations[?object.metadata.?name.orValue("")].orValue("")'
OBSOLETE = 'namespaceObject.metadata.?annotations[?object.metadata.?labels.?app.orValue("")].orValue("")'
CRASHES = f'(request.operation == "CREATE" && {MARK} == "crash") || object.spec.containers[0].image == {OBSOLETE}'
CRASH_PATCH = f'JSONPatch{{op: "add", path: "/metadata/annotations/{BEHAVIOUR.replace("/", "~1")}", value: "crash"}}'


def install_policies(api):
    def install(kind, operations, policy, binding):
        pods = {"apiGroups": [""], "apiVersions": ["v1"], "operations": operations, "resources": ["pods"]}
        metadata = {"name": "twins"}
        is_beta = api.call("GET", f"{POLICIES}/{kind}admissionpolicies", allow=(404,)).get("code") == 404
        group = POLICIES + "beta1" * is_beta
        api.call("POST", f"{group}/{kind}admissionpolicies",
                 {"metadata": metadata, "spec": {"matchConstraints": {"resourceRules": [pods]}, **policy}})
        api.call("POST", f"{group}/{kind}admissionpolicybindings",
                 {"metadata": metadata, "spec": {"policyName": "twins", **binding}})

    refusal = {"expression": f'{MARK} != "refuse"', "reason": "Forbidden", "message": "no room"}
    install("validating", ["CREATE"], {"validations": [refusal]}, {"validationActions": ["Deny"]})
    crash = {"patchType": "JSONPatch", "jsonPatch": {"expression": f"{CRASHES} ? [{CRASH_PATCH}] : []"}}
    install("mutating", ["CREATE", "UPDATE"], {"mutations": [crash], "reinvocationPolicy": "Never"}, {})


def mark_obsolete(namespace: Namespace, twin: str, image: str) -> None:
    """A pod of the twin crashes once it gets this image, at its creation or by a patch."""
    namespace.api.call("PATCH", namespace.path, {"metadata": {"annotations": {twin: image}}})
    # Admission sees the namespace's changes in their order.
    for mark in ("crash", None):
        mark_pod(namespace, f"{twin}-unused", mark)


def mark_pod(namespace, name, mark):
    """Sets the mark "refuse" or "crash", or removes it with None. Returns once a dry run shows the effect."""
    stand_in = f"{name}-dry-run"
    namespace.api.call("PATCH", namespace.path, {"metadata": {"annotations": {name: mark, stand_in: mark}}})
    pod = {"metadata": {"name": stand_in, "annotations": {"note": ""}},
           "spec": {"containers": [{"name": "db", "image": "db"}]}}

    def mark_in_force():
        response = namespace.api.call("POST", f"{namespace.path}/pods?dryRun=All", pod, allow=(403,))
        return "refuse" if response.get("code") == 403 else response["metadata"]["annotations"].get(BEHAVIOUR)

    namespace.wait_for(f"admission to follow the mark of {name}", lambda: mark_in_force() == mark)
