#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# GitLabCore on a real control plane, with real Helm and the token of the shipped ServiceAccount. Source it from the
# top of the tree. Each case has a namespace of its own ($ns) with one GitLabCore, named gitlab.

# shellcheck source=common.sh
. tests/e2e/lib/common.sh
# shellcheck source=pki.sh
. tests/e2e/lib/pki.sh
# shellcheck source=control-plane.sh
. tests/e2e/lib/control-plane.sh
top=$PWD
# shellcheck source=story.sh
. tests/e2e/lib/story.sh

ACCOUNT=system:serviceaccount:neoset-system:neoset-controller
PATIENCE=${PATIENCE:-180} # seconds
state=$(mktemp -d "${TMPDIR:-/tmp}/neoset-gitlabcore.XXXXXX")
export KUBECACHEDIR=$state/kubectl-cache
ns=default

# --- setting up ---

apply_manifests() { # TREE
    k apply --namespace '' --filename="$1"/deploy/{crd,rbac}.yaml --filename="$1"/deploy/gitlabcore/{crd,rbac,admission-policy}.yaml
}

# From the source tree $manifests, if that is set.
install_manifests() {
    apply_manifests "${manifests:-.}"
    wait_for_crds k
    write_account_kubeconfig
}
write_account_kubeconfig() {
    kubectl config view --raw -o json | gojq --arg token "$(k -n neoset-system create token neoset-controller --duration 6h)" \
        '.users[].user = {token: $token} | .contexts[].context.namespace = "neoset-system"' >"$state/account.kubeconfig"
}

# Call it once the control plane is up.
prepare_releases() {
    local kind
    curl=(curl -fsS --noproxy '*' --cacert "$state/pki/ca.crt" --cert "$state/pki/admin.crt" --key "$state/pki/admin.key")
    helm=${HELM:-$(tools/helm)}
    port=$(free_ports 1)
    install_manifests >/dev/null
    tests/release/package-chart "$state/charts" 9.7.1 9.8.4 9.9.0 9.9.1
    mkdir "$state/bin"
    touch "$state/log/controller.log"
    printf '#!/bin/sh\necho "$1" >>"%s"\nexec "%s" "$@"\n' "$state/helm-runs" "$helm" >"$state/bin/helm"
    chmod +x "$state/bin/helm"
    for kind in batch/v1/jobs apps/v1/deployments; do
        on_exit end_process "${kind##*/}"
        start_process "${kind##*/}" "${curl[@]}" --no-buffer "$E2E_SERVER/apis/$kind?watch=true&timeoutSeconds=20000"
    done
    on_exit end_process kubelet-model
    [ "$E2E_NODES" = real ] ||
        start_process kubelet-model "$build/kubesim" kubelet --kubeconfig "$state/kubesim.kubeconfig" --behaviour finish-jobs
    on_exit kill_controller
}

# Kills the controller and starts another. NEOSET_CRASH selects the build with crash points.
# shellcheck disable=SC2120 # few callers have flags
restart() { # [FLAG...]
    local leaders
    kill_controller
    leaders=$(count_leaders)
    start_process controller env HELM_BINARY="$state/bin/helm" ENABLE_BRIDGE="${bridge:-true}" ENABLE_DYNAMIC_CHART_PULL=false \
        HELM_CHARTS="$state/charts" "$build${NEOSET_CRASH:+-crash}/neoset-controller" --listen "127.0.0.1:$port" \
        --kubeconfig "$state/account.kubeconfig" --journal "$state/journal.db" --log-level debug "$@"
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

# --- assertions: the first that fails ends the case ---

fail() { say "FAILED at ${BASH_SOURCE[2]##*/}:${BASH_LINENO[1]}: $*"; exit 1; }
not() { ! "$@"; }
prints() { [ "$("${@:2}")" = "$1" ]; } # TEXT COMMAND...
expect() {                             # TEXT COMMAND...
    local actual
    actual=$("${@:2}") || fail "${*:2} failed"
    [ "$actual" = "$1" ] || fail "${*:2}: expected '$1', got '$actual'"
}
expect_match() { # REGEX COMMAND...
    local actual
    actual=$("${@:2}" 2>&1) || true
    [[ $actual =~ $1 ]] || fail "${*:2}: expected /$1/, got '$actual'"
}
refuses() { # REGEX COMMAND...
    local output
    if output=$("${@:2}" 2>&1); then fail "${*:2} succeeded"; fi
    [[ $output =~ $1 ]] || fail "${*:2}: expected /$1/, got '$output'"
}
eventually() { wait_for "$PATIENCE" "'$*'" "$@" 2>/dev/null || fail "still false after $PATIENCE s: $*"; } # COMMAND...

# --- the cluster ---

k() { in_network kubectl --namespace "$ns" "$@"; }
get() { k get "$1" -o json --show-managed-fields | gojq -cr "$2"; } # OBJECT FILTER
names() { k get "$@" --ignore-not-found -o name | sed 's|.*/||' | paste -sd ' '; }
pod_uids() { get pods '[.items[] | select(.spec.restartPolicy == "Always") | .metadata.uid]'; }

core_request() { in_network "${curl[@]}" --max-time 30 "$@" "$E2E_SERVER/apis/apps.gitlab.com/v2alpha1/namespaces/$ns/gitlabcores/gitlab"; }
core() { core_request | gojq -cr 'def condition($type): .status.conditions[]? | select(.type == $type); '"$1"; }
core_is() { prints true core ".status.observedGeneration == .metadata.generation and ($1)"; }
message() { core "condition(\"$1\").message"; }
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

# --- what the controller did ---

metric() { in_network curl -fsS --noproxy '*' --max-time 30 "http://127.0.0.1:$port/metrics" | awk -v name="$1" '$1 == name { print $2 }'; }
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

audit() { "$build/neoset-audit" "$@" --journal "$state/journal.db"; }
newest_edit() { # KIND: the actor and changes of the newest such operation
    audit export -o jsonl | jq -rs --arg kind "$1" 'map(select(.kind == "begin" and .action == $kind)) | last.detail |
        fromjson? // . | [.actor, .changes[]?[]] | join(" ")'
}
journal_rows() { audit export -o jsonl | wc -l; }
helm_runs() { wc -l <"$state/helm-runs"; }
events() { get events ".items[] | select(.reason == \"$1\") | .message"; }
# Empties what `requests` and `written` report.
mark() { marked=$(wc -l <"$E2E_AUDIT_LOG"); }
requests() { # CONDITION: "VERB RESOURCE/NAME" for each match in the API server's audit log
    head -n "$(wc -l <"$E2E_AUDIT_LOG")" "$E2E_AUDIT_LOG" | tail -n "+$((marked + 1))" |
        gojq -r 'def write: .verb | IN("get", "list", "watch") | not;
            select(.objectRef.resource != "leases" and ('"$1"')) | "\(.verb) \(.objectRef.resource)/\(.objectRef.name // "")"'
}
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

# What must hold after any run.
the_journal_matches_the_audit_log() {
    marked=0
    eventually audit in-doubt --check
    stop_controller
    audit verify
    expect '' requests 'write and (.auditID | startswith("neo-") | not)'
    expect '' requests 'write and (.objectRef.apiGroup | IN("rbac.authorization.k8s.io", "apiextensions.k8s.io"))'
    expect '' requests '.verb == "delete" and (.objectRef.resource | IN("secrets", "persistentvolumeclaims"))'
    audit export -o jsonl >"$state/entries.jsonl"
    gojq -c 'select(.verb | IN("get", "list", "watch") | not)' "$E2E_AUDIT_LOG" >"$state/writes.jsonl"
    tests/e2e/oracle "$state/writes.jsonl" "$state/entries.jsonl" | indented >&2
}

run_case() { # FUNCTION
    trap '[ "$BASH_SUBSHELL" != 1 ] || say "FAILED at line $LINENO: $BASH_COMMAND"' ERR
    enter_namespace "$ns"
    mark
    restart
    "$1"
}

run_cases() { # FUNCTION...
    local name begin code
    for name in "$@" the_journal_matches_the_audit_log; do
        ns=case-$((passed + failed)) begin=$EPOCHREALTIME
        set +e # not `if`, which would turn errexit off inside the case
        (set -eE; run_case "$name") >/dev/null
        code=$?
        set -e
        if [ "$code" = 0 ]; then
            echo "ok  ${name#case_} ($(seconds_since "$begin") s)"
        else
            core .status >&2 || true
            restart
        fi
        check "$name in namespace $ns: exit code" 0 "$code"
        k delete gitlabcores --all --timeout "${PATIENCE}s" >/dev/null
    done
    report
}

# Each step builds on the one before, so the first failure ends the test.
run_steps() { # FUNCTION...
    local name begin code
    for name; do
        begin=$EPOCHREALTIME
        set +e # not `if`, which would turn errexit off inside the step
        (
            set -eE
            trap '[ "$BASH_SUBSHELL" != 1 ] || say "FAILED at line $LINENO: $BASH_COMMAND"' ERR
            "$name"
        ) >>"$state/steps.log"
        code=$?
        set -e
        check "$name: exit code" 0 "$code"
        [ "$code" = 0 ] || { report; exit 1; }
        echo "ok  $name ($(seconds_since "$begin") s)"
    done
}
