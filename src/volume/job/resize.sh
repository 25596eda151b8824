#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Prepares StatefulSets for an apply with larger volumeClaimTemplates. Expands their PVCs, then deletes each StatefulSet
# with cascade=orphan. The next apply recreates the StatefulSet, which adopts its running pods. Everything is checked with
# server-side dry runs before the first write. If interrupted, rerun the script.
#
# Needs POSIX sh, kubectl and jq, and permission to get and delete these StatefulSets and to get, list and patch PVCs.
# With the same permissions on pods and ControllerRevisions, it annotates them: Argo CD then does not prune them, and
# neoset's admission policy refuses a StatefulSet that would delete a pod.
#
# RESIZE_NAMESPACE         namespace of the StatefulSets
# RESIZE_DECLARED          their desired state, as printed by `neosetctl resize declared`
# RESIZE_TIMEOUT_SECONDS   how long to wait for a deleted StatefulSet to disappear, or for a driver that retries (default 300)
# RESIZE_QUIET_SECONDS     how long a StatefulSet and its pod counts must be unchanged before it is deleted (default 6)
#
# Exit codes: 0 ready for the apply; 2 refused, nothing was written and a retry will not help; 1 any other failure, which
# can be retried.
set -eu
# A user's kuberc can change kubectl's defaults, for example to ask before each delete.
export KUBERC=off

timeout_seconds=${RESIZE_TIMEOUT_SECONDS:-300}
quiet_seconds=${RESIZE_QUIET_SECONDS:-6}
deletes_max=10 # attempts to delete one StatefulSet, each with its latest resourceVersion
rounds_max=5   # rounds of expanding newly created PVCs, and of annotating

# --- exit codes -------------------------------------------------------------------------------------------------------

# The Job does not retry exit code 2, so only refuse() may use it. sh and jq also exit with 2 on errors; that becomes 1.
refused=
work=
finish() {
    code=$?
    trap - EXIT
    [ -z "$work" ] || rm -rf "$work"
    if [ "$code" = 2 ] && [ -z "$refused" ]; then code=1; fi
    exit "$code"
}
trap finish EXIT
trap 'exit 1' HUP INT TERM

say() { printf '%s\n' "$*"; }
complain() { printf 'resize: %s\n' "$*" >&2; }
fail() {
    complain "$*"
    exit 1
}
refuse() {
    complain "refused, nothing was written"
    refused=yes
    exit 2
}

# --- reading from the API server --------------------------------------------------------------------------------------

ask() { kubectl --namespace "$RESIZE_NAMESPACE" --request-timeout=30s "$@" </dev/null; }

# With --request-timeout, kubectl ignores the pod's ServiceAccount and connects to localhost
# (kubernetes/kubernetes#93474). So write a kubeconfig for the ServiceAccount.
use_account_of_pod() {
    if [ -z "${KUBERNETES_SERVICE_HOST:-}" ] || [ -n "${KUBECONFIG:-}" ] || [ -e "${HOME:-}/.kube/config" ]; then return 0; fi
    jq -n --arg account /var/run/secrets/kubernetes.io/serviceaccount '
        ($ENV.KUBERNETES_SERVICE_HOST | if contains(":") then "[\(.)]" else . end) as $host
        | {apiVersion: "v1", kind: "Config", "current-context": "pod", contexts: [{name: "pod", context: {cluster: "pod", user: "pod"}}],
            clusters: [{name: "pod", cluster: {server: "https://\($host):\($ENV.KUBERNETES_SERVICE_PORT)",
                "certificate-authority": "\($account)/ca.crt"}}],
            users: [{name: "pod", user: {tokenFile: "\($account)/token"}}]}' >"$work/kubeconfig" ||
        fail "cannot write temporary files: check TMPDIR"
    export KUBECONFIG="$work/kubeconfig"
}

# Writes the StatefulSet to the file, which is empty if the StatefulSet does not exist.
read_set() { # name file
    ask get "statefulsets.apps/$1" --ignore-not-found -o json >"$2" || fail "StatefulSet $1 cannot be read"
}

read_claims() { ask get persistentvolumeclaims -o json >"$work/claims" || fail "cannot list PVCs"; }

judgement='
@resize.jq@
'

# Compares the declared and the live state, and writes $work/plan. Each line starts with a keyword; resize.jq lists them.
judge() {
    cat "$work"/live.* >"$work/lives"
    jq -nr --slurpfile claims "$work/claims" --slurpfile lives "$work/lives" --slurpfile dependents "$work/dependents" \
        "$judgement" >"$work/plan" ||
        fail "RESIZE_DECLARED and the cluster cannot be compared"
}
tab=$(printf '\t')
plan() { sed -n "s/^$1$tab//p" "$work/plan"; } # the lines with this keyword, without it
has() { grep -q "^$1$tab" "$work/plan"; }
complain_of() { plan "$1" | while read -r line; do complain "$line"; done; }

read_all() {
    read_claims
    : >"$work/dependents"
    rm -f "$work"/live.*
    number=1000 # four digits, so that the file names sort in declared order
    while read -r name; do
        number=$((number + 1))
        read_set "$name" "$work/live.$number"
        [ -s "$work/live.$number" ] || printf 'null\n' >"$work/live.$number"
    done <"$work/names"
    judge
}

# A mistyped namespace would look like "nothing to expand", so check that it exists if no StatefulSet was found. The check
# is skipped without permission to get the namespace, as in the Job.
check_namespace() {
    ! grep -q '{' "$work/lives" || return 0
    ask get "namespaces/$RESIZE_NAMESPACE" --ignore-not-found -o name >"$work/answer" 2>"$work/error" || return 0
    [ -s "$work/answer" ] || fail "there is no namespace $RESIZE_NAMESPACE: check RESIZE_NAMESPACE, or create the namespace"
}

# --- PVCs -------------------------------------------------------------------------------------------------------------

patch_claim() { # name body [more arguments]
    claim=$1
    body=$2
    shift 2
    ask patch persistentvolumeclaim "$claim" --type=merge -p "$body" --field-manager=sts-volume-resize -o name "$@" >/dev/null 2>"$work/error"
}
why() { tr '\n' ' ' <"$work/error"; }
is_denied() { grep -qE 'denied (the )?request' "$work/error"; } # by an admission policy or webhook

# Checks with server-side dry runs that a PVC can be expanded. Returns 2 if its StorageClass forbids that, and 1 for any
# other cause. A 403 has several causes, so two more dry runs tell them apart. A patch to the current size tests the RBAC
# permissions. A patch to one byte more tests whether the amount is the problem. That one also fails under an exhausted
# ResourceQuota, so the StorageClass is blamed only if the API server's message names it.
probe_claim() { # name from to patch-to-current-size patch-to-target patch-to-one-byte-more
    patch_claim "$1" "$5" --dry-run=server && return 0
    said=$(why)
    if is_denied; then
        complain "PVC $1 cannot request $3, because an admission rule rejects it: $said"
    elif ! patch_claim "$1" "$4" --dry-run=server; then
        complain "PVC $1 cannot be patched: $(why)"
    elif patch_claim "$1" "$6" --dry-run=server; then
        complain "PVC $1 cannot request $3 (check ResourceQuotas and LimitRanges): $said"
    elif grep -q 'must support resize' "$work/error"; then
        complain "PVC $1 ($2 -> $3): the claim's storage class does not allow volume expansion: set allowVolumeExpansion: true on the StorageClass if its driver supports expansion, or restore the old size"
        return 2
    else
        complain "PVC $1 cannot be expanded to $3: $said"
    fi
    return 1
}

grow_claims() {
    while IFS=$tab read -r name from to same target more; do
        patch_claim "$name" "$target" ||
            fail "PVC $name was not expanded (any listed above request the new size); rerun to continue: $(why)"
        say "PVC $name: $from -> $to"
    done <"$work/grow"
}

# Argo CD can prune the PVCs of a StatefulSet that is absent. A patch conflicts if the driver has just updated the PVC.
protect_claims() {
    tries=0
    said="another client or a webhook removes the annotations"
    while has protect; do
        tries=$((tries + 1))
        plan protect >"$work/protect"
        [ "$tries" -le "$rounds_max" ] ||
            fail "the StatefulSets are unchanged, because these PVCs cannot be annotated so that Argo CD does not delete them: $(cut -f 1 "$work/protect" | tr '\n' ' ')($said); rerun to continue"
        while IFS=$tab read -r name patch; do
            if patch_claim "$name" "$patch"; then say "PVC $name: annotated against pruning"; else said=$(why); fi
        done <"$work/protect"
        read_all
    done
}

# Argo CD can also prune pods and ControllerRevisions that have no owner, and a StatefulSet with fewer replicas deletes
# pods. Returns 1 if RBAC or admission denies an annotation.
protect_orphans() { # resource
    tries=0
    said="another client or a webhook removes the annotations"
    while :; do
        if ! ask get "$1" -o json >"$work/dependents" 2>"$work/error"; then
            ! grep -q Forbidden "$work/error" || return 1
            fail "the StatefulSets are unchanged, because $1 cannot be listed; rerun to continue: $(why)"
        fi
        judge
        has orphan || return 0
        tries=$((tries + 1))
        [ "$tries" -le "$rounds_max" ] ||
            fail "the StatefulSets are unchanged, because their $1 cannot be annotated so that Argo CD does not prune them: $said"
        plan orphan >"$work/protect"
        all_denied=yes
        while IFS=$tab read -r name patch; do
            if ask patch "$1" "$name" --type=merge -p "$patch" --field-manager=sts-volume-resize -o name >/dev/null 2>"$work/error"; then
                say "$1/$name: annotated against pruning"
            elif is_denied || grep -q Forbidden "$work/error"; then
                say "$1/$name: not annotated: $(why)"
                continue
            else
                said=$(why)
            fi
            all_denied=no
        done <"$work/protect"
        [ "$all_denied" = no ] || return 1
    done
}

# --- StatefulSets -----------------------------------------------------------------------------------------------------

# Builds the body of every StatefulSet delete. All options must be in the body, because the API server ignores query
# parameters when there is one. Without propagationPolicy the pods would be deleted too.
orphan='def orphan(more): {kind: "DeleteOptions", apiVersion: "v1", propagationPolicy: "Orphan",
    preconditions: (.metadata | {uid, resourceVersion})} + more;'

# The response to an orphaning delete is the StatefulSet with the orphan finalizer. is_orphaning checks that.
delete() { # name
    ask delete --raw "/apis/apps/v1/namespaces/$RESIZE_NAMESPACE/statefulsets/$1" -f "$work/body" >"$work/answer" 2>"$work/error"
}
is_orphaning() { jq -e '.kind == "StatefulSet" and (.metadata.finalizers // [] | index("orphan") != null)' "$work/answer" >/dev/null 2>&1; }
finalizers() { jq -r '.metadata.finalizers // [] | join(", ")' "$work/set"; }

# Tests the delete with a server-side dry run. A status update causes a conflict, so it retries with the latest version.
prove_delete() { # name
    tries=0
    while [ "$tries" -lt "$deletes_max" ]; do
        tries=$((tries + 1))
        read_set "$1" "$work/set"
        [ -s "$work/set" ] || fail "StatefulSet $1 is gone, nothing was written; rerun to check again"
        jq "$orphan"'orphan({dryRun: ["All"]})' "$work/set" >"$work/body" || fail "StatefulSet $1 cannot be read"
        if delete "$1"; then
            is_orphaning || fail "StatefulSet $1: the delete would not orphan its pods: nothing was written"
            [ -z "$(finalizers)" ] ||
                complain "warning: StatefulSet $1 has another tool's finalizer ($(finalizers)); it stays terminating until that is removed, and meanwhile replaces no lost pod"
            return 0
        fi
    done
    fail "StatefulSet $1 cannot be deleted, nothing was written: $(why)"
}

# The garbage collector deletes, instead of orphaning, a pod that it has not seen yet, and the Job cannot read pods. So the
# counts in the status must stay as they were when $work/counts.NAME was written. Pods need not be Ready: the cause may be
# a full disk, or the next apply may be the fix. If the StatefulSet is unchanged, read_quiet writes the delete body for this
# resourceVersion to $work/body. Otherwise it fails and leaves the file empty.
counts='def counts: .status // {} | [.replicas, .readyReplicas, .updatedReplicas | . // 0];'
read_quiet() { # name uid generation
    read_set "$1" "$work/set"
    [ -e "$work/counts.$1" ] || jq "$counts counts" "$work/set" >"$work/counts.$1" || fail "StatefulSet $1 cannot be read"
    jq --arg uid "$2" --argjson generation "$3" --slurpfile before "$work/counts.$1" "$orphan$counts"'
        select(.metadata.uid == $uid and (.metadata.generation // 0) == $generation and
            (.status.observedGeneration // 0) == $generation and
            (.status.replicas // 0) <= (.spec.replicas // 1) and counts == $before[0]) | orphan({})' \
        "$work/set" >"$work/body" || fail "StatefulSet $1 cannot be read"
    [ -s "$work/body" ]
}
how_far() { jq -r '"\(.status.readyReplicas // 0) of \(.spec.replicas // 1) pods are ready"' "$work/set"; }
is_degraded() { jq -e '(.status.readyReplicas // 0) < (.spec.replicas // 1)' "$work/set" >/dev/null; }

# The recreated StatefulSet lacks the annotation of `kubectl rollout restart`, so it updates every pod. With Parallel it would
# begin with a Ready one, while another is down.
would_restart_ready_pod() {
    jq -e '.spec.podManagementPolicy == "Parallel" and .spec.updateStrategy.type != "OnDelete" and (.status.readyReplicas // 0) > 0
        and .spec.template.metadata.annotations["kubectl.kubernetes.io/restartedAt"] != null' "$work/set" >/dev/null
}

check_quiet() {
    while IFS=$tab read -r name uid generation; do
        read_quiet "$name" "$uid" "$generation" ||
            fail "StatefulSet $name is not stable: $(how_far); its PVCs request the new size; rerun to continue"
        if is_degraded && would_restart_ready_pod; then
            fail "StatefulSet $name: $(how_far), and recreating it without its restartedAt annotation could restart a Ready one; its PVCs request the new size; rerun when all are Ready, or run \`neosetctl resize converge --allow-degraded\`, which keeps the annotation"
        fi
    done <"$work/sets"
}

delete_set() { # name uid generation
    tries=0
    while [ "$tries" -lt "$deletes_max" ]; do
        tries=$((tries + 1))
        read_quiet "$1" "$2" "$3" || fail "StatefulSet $1 changed during the resize: its PVCs request the new size; rerun to continue"
        if delete "$1"; then
            is_orphaning || fail "StatefulSet $1: ALARM: the delete did not orphan its pods: check the pods now"
            say "StatefulSet $1: deleted (cascade=orphan); its pods keep running"
            ! is_degraded || say "StatefulSet $1: note: only $(how_far)"
            return 0
        fi
        sleep 1
    done
    fail "StatefulSet $1 was not deleted; its PVCs request the new size; rerun to continue: $(why)"
}

# The Job may be unable to read pods, so the user must check the owners.
terminating_advice() { # name uid
    if jq -e '.metadata.finalizers // [] | index("orphan")' "$work/set" >/dev/null; then
        say "the garbage collector removes the orphan finalizer: check kube-controller-manager and \`kubectl get apiservices\`, and whether an admission rule rejects updates of the pods; do not remove the finalizer, because that deletes every pod"
    elif jq -e '.metadata.finalizers // [] | index("foregroundDeletion")' "$work/set" >/dev/null; then
        say "another client has deleted it, and the garbage collector deletes its pods first"
    else
        patch=$(jq -cn --arg uid "$2" '[{op: "test", path: "/metadata/uid", value: $uid}, {op: "remove", path: "/metadata/finalizers"}]')
        say "if the tool that set a finalizer does not remove it, and no pod or PVC has this StatefulSet as its owner, run \`kubectl patch sts/$1 -n $RESIZE_NAMESPACE --type=json -p '$patch'\`"
    fi
}

wait_gone() { # name uid
    waited=0
    while :; do
        read_set "$1" "$work/set"
        if [ ! -s "$work/set" ]; then
            say "StatefulSet $1: gone; the next apply recreates it, and it then adopts its pods"
            return 0
        elif [ "$(jq -r .metadata.uid "$work/set" || :)" != "$2" ]; then
            say "StatefulSet $1: another client has recreated it"
            return 0
        fi
        [ "$waited" -lt "$timeout_seconds" ] ||
            fail "StatefulSet $1 is still terminating after $timeout_seconds s, with finalizers: $(finalizers); $(terminating_advice "$1" "$2"); rerun to keep waiting"
        waited=$((waited + 1))
        sleep 1
    done
}

# A size that the CSI driver reports as infeasible must not get into the volumeClaimTemplates. The driver may report that
# some time after the patch, so this is checked more than once.
stop_at_infeasible() {
    has infeasible || return 0
    complain_of infeasible
    fail "the StatefulSets are unchanged: set a smaller size, then run \`neosetctl resize recover\`"
}

retry_seconds=0
wait_for_retries() {
    plan retrying
    while has retrying && ! has infeasible; do
        if [ "$retry_seconds" -ge "$timeout_seconds" ]; then
            complain_of retrying
            fail "the StatefulSets are unchanged; rerun to keep waiting"
        fi
        retry_seconds=$((retry_seconds + 2))
        sleep 2
        read_all
    done
    stop_at_infeasible
}

# --- main -------------------------------------------------------------------------------------------------------------

command -v kubectl >/dev/null || fail "kubectl was not found in PATH"
command -v jq >/dev/null || fail "jq was not found in PATH"
[ -n "${RESIZE_NAMESPACE:-}" ] || fail "RESIZE_NAMESPACE is not set: set it to the namespace of the StatefulSets"
[ -n "${RESIZE_DECLARED:-}" ] || fail "RESIZE_DECLARED is not set: \`neosetctl resize declared -f FILE\` prints it"
work=$(mktemp -d) || fail "cannot write temporary files: check TMPDIR"
use_account_of_pod

# The names become part of a URL path, so accept only valid Kubernetes names.
jq -rn '$ENV.RESIZE_DECLARED | fromjson | if type == "array" and length > 0 then .[] else error("expected an array of StatefulSets") end |
    .name | if type == "string" and test("\\A[a-z0-9]([-a-z0-9.]*[a-z0-9])?\\z") then . else error("a name is missing or invalid") end' \
    >"$work/names" 2>"$work/error" || fail "RESIZE_DECLARED is not what \`neosetctl resize declared\` prints: $(why)"
case $RESIZE_NAMESPACE in
-* | *- | *[!-a-z0-9]*) fail "RESIZE_NAMESPACE is not a valid namespace name: $RESIZE_NAMESPACE" ;;
esac

read_all
check_namespace
# Print every refusal before exiting. Below, likewise, every PVC is checked before the script refuses or fails.
complain_of refused
! has refused || refuse
plan account
plan claim >"$work/grow"
is_refused=
is_held=
while IFS=$tab read -r name from to same target more; do
    verdict=0
    probe_claim "$name" "$from" "$to" "$same" "$target" "$more" || verdict=$?
    case $verdict in
    0) ;;
    2) is_refused=yes ;;
    *) is_held=yes ;;
    esac
done <"$work/grow"
[ -z "$is_refused" ] || refuse
complain_of unbound
complain_of fault
if [ -n "$is_held" ] || has unbound || has fault; then fail "nothing was written"; fi
plan set >"$work/sets"
plan gone >"$work/gone"
while IFS=$tab read -r name uid generation; do prove_delete "$name"; done <"$work/sets"

# A pod created meanwhile gets a PVC of the old size, so repeat until no PVC needs expanding.
round=0
while [ -s "$work/grow" ]; do
    round=$((round + 1))
    [ "$round" -le "$rounds_max" ] || fail "new PVCs with the old size keep appearing; rerun to continue"
    grow_claims
    read_all
    plan claim >"$work/grow"
    plan set >"$work/sets"
done
stop_at_infeasible
while [ -s "$work/sets" ]; do
    wait_for_retries
    rm -f "$work"/counts.*
    check_quiet
    sleep "$quiet_seconds"
    check_quiet
    read_all
    ! has claim || fail "PVCs were created during the resize; rerun to expand them"
    stop_at_infeasible
    has retrying || break
done
protect_claims
if [ -s "$work/sets" ]; then
    protect_orphans pods ||
        say "warning: the pods may not be annotated, so Argo CD could prune them, or a manifest with fewer replicas delete them: see --protect-pods of \`neosetctl resize job\`"
    # A namespace's admin cannot grant this, and the recreated StatefulSet writes its revision again.
    protect_orphans controllerrevisions.apps || :
fi
while IFS=$tab read -r name uid generation; do
    delete_set "$name" "$uid" "$generation"
    printf '%s\t%s\n' "$name" "$uid" >>"$work/gone"
done <"$work/sets"
while IFS=$tab read -r name uid; do
    wait_gone "$name" "$uid"
done <"$work/gone"

# Self-heal or an operator may have recreated a StatefulSet from the old manifest, and a completed Job never runs again.
[ -s "$work/gone" ] || exit 0
read_all
if has set || has refused || has unbound || has fault; then
    for keyword in account refused unbound fault; do complain_of "$keyword"; done
    fail "another client has recreated a StatefulSet without the declared sizes: stop the tool that applies the old manifest, then rerun"
fi
