#!/bin/bash
# shellcheck disable=SC2154 # release.sh sets the variables
# SPDX-License-Identifier: Apache-2.0
# NeoSets with hooks and a PodDisruptionBudget, on simulated pods. Sourced after release.sh.

# Not enter_namespace: the role for a GitLabCore would allow PDBs.
new_namespace() {
    ns=$1
    k create namespace "$ns"
}
create_neoset() { # NAME REPLICAS STRATEGY [SPEC [CONTAINER]]: the last three are the inside of a YAML flow mapping
    k create -f - <<<"--- # $1
{apiVersion: apps.neo.io/v1alpha1, kind: NeoSet, metadata: {name: $1}, spec: {replicas: $2, serviceName: $1,
 selector: {matchLabels: {app: $1}}, updateStrategy: {inPlaceUpdateStrategy: {prefetch: Never}, $3},
 template: {metadata: {labels: {app: $1, budget: $1}}, spec: {containers: [{name: db, image: 'db:v1', ${5:-}}]}}, ${4:-}}}"
    eventually prints "$2" get "neoset/$1" .status.availableReplicas
}
create_budget() { k create pdb "$1" --selector "budget=$1" --min-available "$2"; }
request() { in_network "${curl[@]}" --max-time 30 -X "$1" -H "Content-Type: application/$2" -d "$4" "$E2E_SERVER$3"; }
change_image() { # NAME IMAGE
    request PATCH json-patch+json "/apis/apps.neo.io/v1alpha1/namespaces/$ns/neosets/$1" \
        "[{\"op\": \"replace\", \"path\": \"/spec/template/spec/containers/0/image\", \"value\": \"$2\"}]"
}
images() { get pods "[.items[] | select(.metadata.labels.app == \"$1\").spec.containers[0].image] | join(\" \")"; }
reserved() { get "pdb/$1" '.status.disruptedPods // {} | keys | join(" ")'; }
has_completed() { prints "Completed $2" get "neoset/$1" '"\(.status.phase) \(.status.currentImage)"'; }
count_requests() { requests "$1" | wc -l; }

# The simulated kubelet runs it until its image changes.
# shellcheck disable=SC2034 # for the callers
HOOK="{timeoutSeconds: 1800, template: {metadata: {annotations: {kubesim.neo.io/behaviour: ok}}, spec: {containers: [{name: hook, image: 'hook:hang'}]}}}"

running_hook() { # HOOK POD: the name of its pod
    get pods ".items[] | select(.status.phase == \"Running\" and (.spec.containers[0].env // [] | from_entries |
        .NEOSET_HOOK == \"$1\" and .NEOSET_POD == \"$2\")).metadata.name" | grep .
}
finish_hook() { k set image "pod/$1" hook=hook:switchover; }
run_hook() { # HOOK POD
    eventually running_hook "$@"
    finish_hook "$(running_hook "$@")"
}
hook_pods_created() { # SET: since `mark`, without dry runs
    count_requests ".verb == \"create\" and .responseStatus.code < 300 and (.requestURI | contains(\"dryRun\") | not) and
        (.objectRef.name // \"\" | startswith(\"$1-hook-\"))"
}
