#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# GitLabCore on a real control plane, with real Helm and the token of the shipped ServiceAccount. Source it from the
# top of the tree. Each case has a namespace of its own ($ns) with one GitLabCore, named gitlab.

. tests/e2e/lib/test.sh

# --- setting up ---

apply_manifests() { # TREE
    k apply --namespace '' --filename="$1"/deploy/{crd,rbac}.yaml --filename="$1"/deploy/gitlabcore/{crd,rbac,admission-policy}.yaml
}

# From the source tree $manifests, if that is set.
install_manifests() {
    apply_manifests "${manifests:-.}"
    discover_crds
    write_account_kubeconfig
}

# Call it once the control plane is up.
prepare_releases() {
    local kind
    curl=(curl -fsS --noproxy '*' --cacert "$state/pki/ca.crt" --cert "$state/pki/admin.crt" --key "$state/pki/admin.key")
    helm=${HELM:-$(tools/helm)}
    port=$(free_ports 1)
    install_manifests >/dev/null
    tests/data/release/package-chart "$state/charts" 9.7.1 9.8.4 9.9.0 9.9.1
    mkdir "$state/bin"
    touch "$state/log/controller.log"
    printf '#!/bin/sh\necho "$1" >>"%s"\nexec "%s" "$@"\n' "$state/helm-runs" "$helm" >"$state/bin/helm"
    chmod +x "$state/bin/helm"
    for kind in batch/v1/jobs apps/v1/deployments; do
        start_process "${kind##*/}" "${curl[@]}" --no-buffer "$E2E_SERVER/apis/$kind?watch=true&timeoutSeconds=20000"
    done
    [ "$E2E_NODES" = real ] || start_simulated_kubelet --behaviour finish-jobs
}

# Kills the controller and starts another. NEOSET_CRASH selects the build with crash points.
# shellcheck disable=SC2120 # few callers have flags
restart() { # [FLAG...]
    local leaders
    kill_controller
    leaders=$(count_leaders)
    start_process controller env HELM_BINARY="$state/bin/helm" ENABLE_BRIDGE="${bridge:-true}" ENABLE_DYNAMIC_CHART_PULL=false \
        HELM_CHARTS="$state/charts" "$build${NEOSET_CRASH:+-crash}/neoset-controller" --listen "127.0.0.1:$port" \
        --kubeconfig "$state/account.kubeconfig" --journal "$journal" --log-level debug "$@"
    # A controller that is killed before it has the Lease makes the next one wait until the Lease expires.
    eventually not prints "$leaders" count_leaders
}
count_leaders() { grep -c 'leading, epoch' "$state/log/controller.log" || true; }

enter_namespace() { # NAME [TREE]
    ns=$1
    k create namespace "$ns"
    k apply -f "${2:-.}/deploy/gitlabcore/namespace-rbac.yaml"
    eventually k auth can-i list secrets --as "$ACCOUNT"
}

# --- the GitLabCore ---

core_request() { in_network "${curl[@]}" --max-time 30 "$@" "$E2E_SERVER/apis/apps.gitlab.com/v2alpha1/namespaces/$ns/gitlabcores/gitlab"; }
core() { core_request | gojq -cr 'def condition($type): .status.conditions[]? | select(.type == $type); '"$1"; }
core_is() { prints true core ".status.observedGeneration == .metadata.generation and ($1)"; }
message() { core "condition(\"$1\").message"; }
# The kubectl commands in the message of a condition, one on each line.
printed_steps() { message "$1" | grep -o "\`kubectl [^\`]*" | cut -c 2-; }
has_reason() { core_is ".metadata.generation as \$g | condition(\"$1\") | .reason == \"$2\" and .observedGeneration == \$g"; }
is_settled() {
    core_is '.status.phase == "Running" and .status.version == .spec.version.version and
        condition("Available").observedGeneration == .metadata.generation and
        (condition("Progressing").reason | IN("Reconciled", "UpgradeComplete"))'
}

# The arguments are the inside of a YAML flow mapping.
create() { # VERSION [VALUES]
    k create -f - <<<"--- # $ns
{apiVersion: apps.gitlab.com/v2alpha1, kind: GitLabCore, metadata: {name: gitlab},
 spec: {hostname: git.example.com, version: {version: $1}, chart: {values: {${2:-}}}}}"
}
install_release() { create "$@" && eventually is_settled; }
patch_core() { gojq --yaml-input . <<<"{$1}" | core_request -X PATCH -H 'Content-Type: application/merge-patch+json' -d @- >/dev/null; }
set_version() { patch_core "spec: {version: {version: $1}}"; }
set_values() { patch_core "spec: {chart: {values: {$1}}}"; }
extras() { echo "global: {test: {extraObjects: [$1]}}"; }
# An extra object that differs on every render. Unlike a Secret, it may get a new value with each change.
generated_token() { echo '"{apiVersion: v1, kind: ConfigMap, metadata: {name: token}, data: {token: random-{{ randAlphaNum 24 }} }}"'; }

# --- what the controller did ---

passes_exceed() { [ "$(metric neoset_release_passes_total)" -gt "$1" ]; }
# A change of this annotation starts a pass and leaves the generation alone. The first pass to end may be an earlier
# one, so two is the least that proves anything.
run_passes() { # [COUNT]
    local before
    eventually passes_exceed -1
    for _ in $(seq "${1:-2}"); do
        before=$(metric neoset_release_passes_total)
        patch_core "metadata: {annotations: {operator.gitlab.com/batched-migrations-finished: pass-$EPOCHREALTIME}}"
        eventually passes_exceed "$before"
    done
}

newest_edit() { # KIND: the actor and changes of the newest such operation
    audit export -o jsonl | jq -rs --arg kind "$1" 'map(select(.kind == "begin" and .action == $kind)) | last.detail |
        fromjson? // . | [.actor, .changes[]?[]] | join(" ")'
}
journal_rows() { audit export -o jsonl | wc -l; }
helm_runs() { wc -l <"$state/helm-runs"; }
# Writes to the release's objects, whatever the response.
written() { requests 'write and (.objectRef.resource | IN("events", "gitlabcores", "selfsubjectrulesreviews") | not) and (.requestURI | contains("dryRun") | not)'; }
# FILTER gets every watch event of the namespace's Jobs and Deployments, in etcd's order.
watched() {
    local log
    for log in "$state"/log/{jobs,deployments}.log; do head -n "$(wc -l <"$log")" "$log"; done |
        { grep -F "\"namespace\":\"$ns\"" || true; } | gojq -crs 'sort_by(.object.metadata.resourceVersion | tonumber) | '"$1"
}
job_runs() { watched "map(select(.type == \"ADDED\" and .object.metadata.name == \"$1\")) | length"; }
hook_runs() { job_runs gitlab-shared-secrets; }

# --- running cases ---

run_release_case() { # FUNCTION
    enter_namespace "$ns" >/dev/null
    mark
    restart
    run_cases "$1"
}

# The cases are independent, so the others still run after a failure.
run_release_cases() { # FUNCTION...
    local name number=0
    for name in "$@" the_journal_matches_the_audit_log; do
        ns=case-$((number++))
        isolated run_release_case "$name"
        if [ "$code" != 0 ]; then
            count_failure "$name: $(core .status)"
            restart
        fi
        k delete gitlabcores --all --timeout "${PATIENCE}s" >/dev/null
    done
}

# What must hold after any run of the controller under its ServiceAccount.
the_journal_matches_the_audit_log() {
    local ours=".user.username == \"$ACCOUNT\" and write"
    marked=0
    eventually audit in-doubt --check
    stop_controller
    expect '' requests "$ours"' and (.auditID | startswith("neo-") | not)'
    expect '' requests "$ours"' and (.objectRef.apiGroup | IN("rbac.authorization.k8s.io", "apiextensions.k8s.io"))'
    expect '' requests "$ours"' and .verb == "delete" and (.objectRef.resource | IN("secrets", "persistentvolumeclaims"))'
    check_audit_log "$ACCOUNT" "$journal"
}
