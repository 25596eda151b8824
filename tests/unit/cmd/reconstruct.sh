#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# neoset-audit --reconstruct on kubesim: what it tells without a journal, beside one, and when it cannot read the cluster.
set -u
cd "$(dirname "$0")/../../.." || exit 1
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
build=$(realpath "${NEOSET_BUILD:-build/gcc}")
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
need kubectl gojq
start_kubesim --statefulsets --kubelet ok \
    --faults '403,verb=list,resource=events,namespace=blind,times=0;403,verb=list,resource=pods,namespace=locked,times=0;'\
'500,verb=list,resource=events,namespace=broken,times=0'
cd "$scratch" || exit 1
mkdir tmp
export XDG_STATE_HOME=$scratch PATH=$build:$PATH TMPDIR=$scratch/tmp
unset NEOSET_JOURNAL

gives() { # EXIT-CODE REGEX ARGUMENT...
    output=$(neoset-audit "${@:3}" 2>&1)
    local code=$?
    is "${*:3}" "$1 $2" "$code $([[ $output =~ $2 ]] && echo "$2" || echo "$output")"
}
value() { neoset-audit sql "$1" -o jsonl -n default "${@:2}" 2>/dev/null | gojq -r '[.[]] | join(" ")' | paste -sd,; }
create() { # NAMESPACE NAME
    gojq -n --arg name "$2" '{apiVersion: "apps/v1", kind: "StatefulSet", metadata: {$name}, spec: {selector: {matchLabels: {app: $name}},
        template: {metadata: {labels: {app: $name}}, spec: {containers: [{name: "db", image: "db:1"}]}}}}' | kubectl create -n "$1" -f -
    kubectl rollout status -n "$1" "sts/$2" --timeout=60s
} >/dev/null
# The simulated kubelet has no memory limits, so it falls silent and this writes what a real one does.
# Its node counts as lost 40 s later.
kill_for_memory() { # NAMESPACE
    kubectl annotate -n "$1" pod db-0 kubesim.neo.io/behaviour=node-lost
    sleep 1
    kubectl get -n "$1" pod db-0 -o json | gojq '(now | floor) as $now | {status} |
        (.status.conditions[] | select(.type == "Ready").lastTransitionTime) = ($now | todate) | .status.containerStatuses[0] |=
        (.lastState.terminated = {exitCode: 137, reason: "OOMKilled", finishedAt: ($now - 2 | todate)} |
            .restartCount = 1 | .state.running.startedAt = ($now - 2 | todate))' >status.json
    kubectl patch -n "$1" pod db-0 --subresource status --type merge --patch-file status.json
} >/dev/null

start_recorder() { # NAMESPACE JOURNAL
    neoset-controller --history-only -n "$1" --journal "$2" 2>"$2.log" &
    recorder=$!
    until grep -qs listed "$2.log"; do sleep 0.1; done
}
stop_recorder() { kill "$recorder" && wait "$recorder"; }

for namespace in blind broken locked empty stuck; do kubectl create namespace $namespace >/dev/null; done
start_recorder blind watching.db
create blind db
stop_recorder
create broken db
create default db
create default web
create default quiet
sleep 1 # timestamps are whole seconds
kubectl patch sts/web -p '{"metadata": {"annotations": {"kubernetes.io/change-cause": "ticket 7 --password hunter2"}},
    "spec": {"template": {"spec": {"containers": [{"name": "db", "image": "db:2"}]}}}}' >/dev/null
before_recording=$(date -u +%FT%TZ)
sleep 3
kubectl patch sts/web --field-manager helm -p '{"spec": {"template": {"spec": {"containers": [{"name": "db", "image": "db:1"}]}}}}' >/dev/null
kill_for_memory default

gives 0 'Evidence of db from .*1 of 1 pod is Ready now.*exited with code 137 \(OOMKilled\).*NeoSets are left out.*--history-only' \
    postmortem --reconstruct --for sts/db -n default -o markdown
is 'conclusions' '' "$(grep -oE 'down for|degraded|First:|Longest:|Ready replicas|## Downtime|## Chronology' <<<"$output")"
gives 0 'Revision 2: .*ticket 7.*Revision 3: helm rolled back' \
    postmortem --reconstruct --for sts/web -n default -o markdown
neoset-audit postmortem --reconstruct --for sts/db -n default --csv sheet.csv &>/dev/null
is_like 'the sheet has the evidence' '*"Nobody recorded StatefulSets in this time*OOMKilled*"evidence"*' "$(cat sheet.csv)"
is 'and no outage' 0 "$(grep -c '"outage"' sheet.csv)"
gives 0 'Evidence of quiet .*Nobody recorded.*quiet-0 . last change of Ready: to True' postmortem --reconstruct --for sts/quiet -n default -o markdown
is 'words for a quiet time' '' "$(grep -oiE 'no incident|no outage|throughout|0 with|not running' <<<"$output")"
gives 0 'is reconstructed.*db-0.*at_least' export outages --reconstruct -n default
releases="SELECT \"from\" || '>' || \"to\" || ' ' || undo || ' ' || coalesce(actor, cause) FROM operations WHERE name = 'web' AND begun NOT NULL"
is 'the releases' 'db:1>db:2 0 ticket 7 --password [redacted],db:2>db:1 1 helm' "$(value "$releases ORDER BY begun" --reconstruct)"

# A recorder's first start notes the same, and only once.
for _ in 1 2; do neoset-controller --history-only --once -n default --journal early.db 2>/dev/null; done
counts='SELECT (SELECT count(*) FROM outages) || (SELECT count(*) FROM incidents) || (SELECT count(*) FROM operations)'
is 'a first start' 114 "$(value "$counts" --journal early.db)"
is 'beside that journal' 114 "$(value "$counts" --journal early.db --reconstruct)"
gives 0 '\(recorded since .*The time that nobody recorded.*OOMKilled' postmortem --for sts/db --journal early.db -o markdown
sleep 1
gives 0 '\(recorded from .* to .*not recorded between .* had stopped' postmortem --for sts/quiet -n default --journal early.db --reconstruct -o markdown
is 'words for the time after a recording' '' "$(grep -o throughout <<<"$output")"
kubectl scale sts/quiet --replicas 0 >/dev/null
gives 0 'Evidence of quiet .*no pod is desired now' postmortem --for sts/quiet -n default --journal early.db --reconstruct --until "$before_recording" -o markdown
kubectl scale sts/quiet --replicas 1 >/dev/null
kubectl rollout status sts/quiet --timeout=60s >/dev/null
neoset-controller --history-only --once -n empty --journal other.db 2>/dev/null
is "beside another namespace's journal" 114 "$(value "$counts" --journal other.db --reconstruct)"
neoset-controller --history-only --once -n blind --journal later.db 2>/dev/null
is 'a creation that was observed, and found later' scale "$(value 'SELECT kind FROM operations' --journal watching.db --journal later.db -n blind)"
# Like a journal of 0.9, this one has no past: its list of Events was still failing.
kill_for_memory broken
start_recorder broken stopped.db
stop_recorder
neoset-controller --history-only --once -n broken --journal statuses.db 2>/dev/null
is 'before a journal without a past' OOMKilled "$(value 'SELECT reason FROM outages' --journal stopped.db --journal statuses.db -n broken)"
gives 3 '--from-cluster.*--reconstruct' postmortem --for sts/db --journal other.db

# A new owner writes to each revision, which is no undo.
kubectl get sts/web -o json | gojq '{apiVersion, kind, metadata: {name: "web"}, spec}' >web.json
kubectl delete sts/web --cascade=orphan >/dev/null
kubectl create -f web.json >/dev/null
kubectl rollout status sts/web --timeout=60s >/dev/null
is 'dated undos after a resize' 0 "$(value "SELECT count(begun) FROM operations WHERE undo" --reconstruct)"

create stuck db
sleep 1
kubectl set image -n stuck sts/db db=db:unready >/dev/null
kubectl wait -n stuck sts/db --for 'jsonpath={.status.observedGeneration}=2' >/dev/null
gives 0 'Revision 2: kubectl deployed .*db:unready' postmortem --reconstruct --for sts/db -n stuck -o markdown

gives 3 'there is no StatefulSet typo in namespace default.*statefulsets -n default' postmortem --reconstruct --for sts/typo -n default
gives 3 'there is no StatefulSet in namespace empty' postmortem --reconstruct -n empty
gives 0 '' list --reconstruct -n empty
gives 1 'the cluster: no permission to list pods.*role view' list --reconstruct -n locked
gives 1 'needs the Events' list --reconstruct -n blind
gives 1 '500.*needs the Events' list --reconstruct -n broken
gives 1 'context' list --reconstruct --context typo
gives 2 'only StatefulSets' list --reconstruct --for neo/db
gives 2 'omit --from-cluster' list --reconstruct --from-cluster
gives 2 'ids of --reconstruct change' postmortem --reconstruct 5
gives 2 'not a valid namespace' list --reconstruct -n Shop
TMPDIR=$scratch/missing gives 1 'set TMPDIR' list --reconstruct
is 'a full TMPDIR' 1 "$(trap '' XFSZ && ulimit -f 400 && neoset-audit list --reconstruct -n default 2>&1 | grep -c 'TMPDIR needs')"

kill -STOP "$server"
neoset-audit list --reconstruct &>/dev/null &
until compgen -G 'tmp/*/reconstructed.db' >/dev/null; do sleep 0.1; done
recorder=$(grep -ls "(neoset-controll) . $! " /proc/[0-9]*/stat | cut -d/ -f3)
kill -STOP "$recorder" # or it would soon give up by itself
{ kill -KILL $! && wait $!; } 2>/dev/null
is_running() { grep -qs '(neoset-controll) [^Z]' "/proc/$recorder/stat"; }
for _ in {1..100}; do ! is_running || sleep 0.1; done
is 'what still runs after a kill' '' "$(is_running && kill -KILL "$recorder" && echo the recorder)"
kill -CONT "$server"
for _ in {1..100}; do [ -z "$(ls tmp)" ] || sleep 0.1; done
is 'what is left in TMPDIR, also after a kill' '' "$(ls tmp)"

kill "$server" && wait "$server"
gives 1 'cannot read the cluster' list --reconstruct

report
