#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `neosetctl plan` on kubesim. tests/e2e/plan has what needs a real API server.
set -u
cd "$(dirname "$0")/../../.." || exit 1
build=${NEOSET_BUILD:-build/gcc}
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
need gojq curl
start_kubesim --crd deploy/crd.yaml --kubelet ok --faults 403,verb=get,resource=neosets,name=shop-hidden,times=0
export XDG_STATE_HOME=$scratch
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh

manifest() { # jq filter
    gojq -n 'def pod: .spec.template.spec; def main: pod.containers[0]; def strategy: .spec.updateStrategy;
        def v2: main.image = "db:2"; def plain: .apiVersion = "apps/v1" | .kind = "StatefulSet" | .metadata.name = "plain";
        {apiVersion: "apps.neo.io/v1alpha1", kind: "NeoSet", metadata: {name: "db"},
        spec: {replicas: 5, serviceName: "db", podManagementPolicy: "Parallel", selector: {matchLabels: {app: "db"}},
            template: {metadata: {labels: {app: "db"}, annotations: {"checksum/config": "hunter1"}},
                spec: {initContainers: [{name: "chown", image: "db:1"}],
                    containers: [{name: "db", image: "db:1", resources: {limits: {cpu: "1", memory: "1Gi"}}}]}},
            volumeClaimTemplates: [{metadata: {name: "data"},
                spec: {accessModes: ["ReadWriteOnce"], resources: {requests: {storage: "1Gi"}}}}]}} | '"$1"
}
plan() { manifest "$1" | "$build/neosetctl" plan -f - "${@:2}" 2>"$scratch/said"; }
rows() { plan "$1" -o json | gojq -j ".[] | \"${2:-\\(.batch // \"-\") \\(.target) \\(.action)}|\""; } # filter [format]
first() { plan "$1" -o json | gojq -r '.[0] | "\(.action): \(.why)\(if .hint then " => \(.hint)" else "" end)"'; }
code() { plan "$@" >/dev/null; echo $?; }

is_like "a new NeoSet" "- null create|- db-0 create|*- db-4 create|" "$(rows .)"
is_like "a new StatefulSet" "- null create|- plain-3 create|" "$(rows 'plain | .spec.replicas = 1 | .spec.ordinals.start = 3')"
is_like "no journal is made" "" "$(find "$scratch" -name 'neosetctl.db*')"
manifest . | "$build/neosetctl" apply -f - >/dev/null
"$build/neoset-controller" --once --no-lease --listen none --journal "$scratch/journal.db" 2>"$scratch/said"
is_like "no change" "[[]]" "$(plan . -o json)"

warnings() { plan "$1" >/dev/null; grep -c "No container mounts the claim template data" "$scratch/said"; }
is_like "a claim that nothing mounts" "1 1 0" "$(warnings v2) $(warnings plain) $(warnings 'main.volumeMounts = [{name: "data", mountPath: "/data"}]')"
is_like "the canary, then batches" "1 db-4 restart|2 db-3 restart|2 db-2 restart|3 db-1 restart|3 db-0 restart|" "$(rows 'v2 | strategy.maxUnavailable = 2')"
is_like "a partition" "1 db-4 restart|2 db-3 restart|- db-2 held|- db-1 held|- db-0 held|" "$(rows 'v2 | strategy = {partition: 3, maxUnavailable: 3}')"
is_like "OnDelete" "held: OnDelete; then recreate: image db:1 -> db:2" "$(first 'v2 | strategy.type = "OnDelete"')"
is_like "a label" "patch: label tier; canary" "$(first '.spec.template.metadata.labels.tier = "hunter2"')"
is_like "a variable" "recreate: spec.containers?db?.env changes; canary" "$(first 'main.env = [{name: "A", value: "hunter2"}]')"
is_like "a password in an image" "restart: image db:1 -> ?redacted?@registry/db:2; canary" "$(first 'main.image = "me:hunter2@registry/db:2"')"
upgrade='v2 | pod.initContainers[0].image = "db:2" | .spec.template.metadata.annotations["checksum/config"] = "hunter2"'
is_like "the settings that avoid a recreation" "recreate: * => keepInitResults: ?chown?, onChecksumChange: RestartWithImage" "$(first "$upgrade")"
is_like "below the table" "*neoset/db would keep its pods with *{keepInitResults: *}. Those init containers would not run again*" "$(plan "$upgrade")"
is_like "with those settings" "restart: *" \
    "$(first "$upgrade"' | strategy.inPlaceUpdateStrategy = {keepInitResults: ["chown"], onChecksumChange: "RestartWithImage"}')"
both='v2 | strategy.inPlaceUpdateStrategy.keepInitResults = ["chown"] | pod.initContainers[0].image'
is_like "one change of two containers" "restart: image db:1 -> db:2 in db, chown; canary" "$(first "$both"' = "db:2"')"
is_like "two changes" "* image db:1 -> db:2 in db; image db:1 -> db:3 in chown;*" "$(first "$both"' = "db:3"')"
memory='main.resources.limits.memory = "2Gi"'
is_like "more memory" "recreate: * => resize: ?memory?" "$(first "$memory")"
is_like "a resize" "resize: *1Gi -> 2Gi*" "$(first "$memory"' | strategy.inPlaceUpdateStrategy.resize = ["memory"]')"
is_like "a new pod starts on the current revision" "- db-5 create|1 db-5 restart|2 db-4 restart|*" "$(rows 'v2 | .spec.replicas = 6')"
is_like "scaling down comes first" "- db-4 delete|- db-3 delete|1 db-2 restart|*" "$(rows 'v2 | .spec.replicas = 3')"
is_like "a PVC goes with its pod" "delete: scale to 4; deletes PVC data-db-4" \
    "$(first '.spec.replicas = 4 | .spec.persistentVolumeClaimRetentionPolicy.whenScaled = "Delete"')"
is_like "a setting alone" "patch: spec.minReadySeconds changes; no pod changes" "$(first '.spec.minReadySeconds = 5')"
is_like "two settings" "patch: spec.minReadySeconds changes, and 1 more; no pod changes" \
    "$(first '.spec.minReadySeconds = 5 | .spec.revisionHistoryLimit = 3')"

roles='("primary", "read") as $role | (.metadata.name, .spec.selector.matchLabels.app, .spec.template.metadata.labels.app) = "shop-\($role)" |
    .spec.replicas = 1 | del(.spec.volumeClaimTemplates)'
deploy() {
    manifest "$1" | "$build/neosetctl" apply -f - >/dev/null 2>&1
    "$build/neoset-controller" --once --no-lease --listen none --journal "$scratch/journal.db" 2>"$scratch/said"
}
probed='.metadata.name = "probed" | (.spec.selector.matchLabels.app, .spec.template.metadata.labels.app) = "probed" | del(.spec.volumeClaimTemplates) |
    main += {startupProbe: {tcpSocket: {port: 1}, periodSeconds: 2}, livenessProbe: {tcpSocket: {port: 1}, failureThreshold: 1}} | .spec.replicas = 1'
deploy "$probed"
is_like "a liveness probe that outruns the startup probe" "recreate: the liveness probe could kill container db *" "$(first "$probed | v2")"
says_of() { "$build/neosetctl" "$@" 2>&1 | tr -s ' \n' ' '; }
deploy "$probed | v2 | strategy.pause = true"
for command in status why; do
    is_like "$command has the same reason" "*pods are recreated: the liveness probe could kill container db *" "$(says_of $command probed)"
done
deploy "$probed | v2"
is_like "and so has undo" "*recreated: the liveness probe could kill container db *" "$(says_of undo probed --dry-run)"
turns() { rows "$1"' | strategy.order = ["read", "primary"]' '\(.target) \(.why | sub(".*canary"; ""))'; }
deploy "$roles"
is_like "NeoSets in their order" "shop-read-0 |shop-primary-0 ; ordered after shop-read|" "$(turns "$roles | v2")"
beside() { first "$roles | v2 | strategy.order = [\"$1\", \"read\", \"primary\"]"; }
is_like "an order with a NeoSet that does not exist" "held: updateStrategy.order holds the update: shop-other *" "$(beside other)"
is_like "one that cannot be read is not called missing" "restart: *ordered after shop-hidden" "$(beside hidden)"
deploy "$roles | v2"
is_like "and in reverse for a rollback" "shop-primary-0 |shop-read-0 ; ordered after shop-primary|" "$(turns "[$roles] | reverse[]")"

write() { curl -fsS --noproxy '*' -o /dev/null -X "$1" -H "Content-Type: application/$2" -d "$4" "$(sed -n 's/^ *server: *//p' "$KUBECONFIG" | tr -d '"')$3"; }
write PATCH merge-patch+json /apis/apps.neo.io/v1alpha1/namespaces/default/neosets/db '{"spec": {"newVolumesMayBeSmaller": true}}'
is_like "another manager's newVolumesMayBeSmaller stays" "[[]]" "$(plan . -o json)"
write PATCH json-patch+json /apis/apps.neo.io/v1alpha1/namespaces/default/neosets/db \
    '[{"op": "add", "path": "/spec/template/spec/dnsPolicy", "value": "ClusterFirst"}]'
is_like "a default from an adoption does not hide a new class" "patch: spec.volumeClaimTemplates?data?.spec.storageClassName changes; *" \
    "$(first '.spec.volumeClaimTemplates[0].spec.storageClassName = "fast"')"
is_like "and is no change itself" "[[]]" "$(plan . -o json)"
primary='v2 | strategy = {maxUnavailable: 3, primary: {selector: {matchLabels: {role: "primary"}}}}'
hook='{template: {spec: {containers: [{name: "hook", image: "hook:done"}]}}}'
is_like "no primary" "held: no Ready pod is the primary; then restart: image db:1 -> db:2" "$(first "$primary")"
write PATCH merge-patch+json /api/v1/namespaces/default/pods/db-4 '{"metadata": {"labels": {"role": "primary"}}}'
is_like "the primary goes last and alone" "1 db-3 restart|2 db-2 restart|2 db-1 restart|2 db-0 restart|3 db-4 restart|" "$(rows "$primary")"
is_like "and alone in a larger batch" "*|2 db-0 restart|3 db-4 restart|" "$(rows "$primary | strategy.maxUnavailable = 5")"
primary+=' | strategy.primary.update = "AfterSwitchover"'
is_like "a switchover by a person" "*|held awaits a switchover; then restart: image db:1 -> db:2; primary|" "$(rows "$primary" '\(.action) \(.why)')"
is_like "a switchover by a hook" "*|restart image db:1 -> db:2; primary; hook beforeUpdate; hook afterUpdate|" \
    "$(rows "$primary | .spec.hooks = {beforeUpdate: $hook, afterUpdate: $hook}" '\(.action) \(.why)')"
is_like "a hook only for the primary" "db-3 false|db-2 false|db-1 false|db-0 false|db-4 true|" \
    "$(rows "$primary | .spec.hooks.beforeUpdate = $hook + {primaryOnly: true}" '\(.target) \(.why | test("hook"))')"
short='{fromContainer: "db", command: ["hunter2"]}'
is_like "a hook that may postpone" "restart: *; canary; hook beforeUpdate; the hook may change the order" \
    "$(first "v2 | .spec.hooks.beforeUpdate = $short + {postponeExitCode: 75}")"
is_like "and no warning about drains" 0 "$(grep -c drains "$scratch/said")"
is_like "a held pod may take the place" "db-4 restart false|db-3 held true|db-2 held true|db-1 held true|db-0 held true|" \
    "$(rows "v2 | strategy.partition = 4 | .spec.hooks.beforeUpdate = $short + {postponeExitCode: 75}" \
        '\(.target) \(.action) \(.why | test("postponed pod.s place"))')"
is_like "an unknown container" "refused: *fromContainer*" "$(first "v2 | .spec.hooks.afterUpdate = $short + {fromContainer: \"other\"}")"
write PATCH merge-patch+json /api/v1/namespaces/default/pods/db-3 '{"metadata": {"labels": {"role": "primary"}}}'
is_like "two primaries" "held: more primaries than primary.count; then *" "$(first "$primary | strategy.primary.count = 1")"
write PATCH merge-patch+json /api/v1/namespaces/default/pods/db-3 '{"metadata": {"labels": {"role": null}}}'
is_like "a departing primary" "held: awaits a switchover; then delete: scale to 4; primary" "$(first "$primary | .spec.replicas = 4")"
is_like "a hook before a scale-down" "delete: scale to 4; hook beforeScaleDown" "$(first ".spec.replicas = 4 | .spec.hooks.beforeScaleDown = $hook")"
is_like "no hook for a label" "patch: label a; canary" "$(first ".spec.template.metadata.labels.a = \"b\" | .spec.hooks.beforeUpdate = $hook")"

guarded='v2 | strategy.podDisruptionBudget = "db"'
budget() { echo '{"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "db"},
    "spec": {"minAvailable": '"$1"', "selector": {"matchLabels": {"app": "db"}}}}'; }
is_like "a missing PDB" "restart: *; canary; waits: *db does not exist*" "$(first "$guarded")"
write POST json /apis/policy/v1/namespaces/default/poddisruptionbudgets "$(budget 5)"
is_like "a PDB that allows nothing" "restart: *; canary; waits: the PodDisruptionBudget db allows no disruption*" "$(first "$guarded")"
is_like "every pod waits for it" "*|*waits for the PodDisruptionBudget db, as above|*above|*above|*above|" "$(rows "$guarded" '\(.why)')"
is_like "unless the deployment relaxes it" "restart: image db:1 -> db:2; canary" "$(first "($guarded), $(budget 4)")"
waits() { rows "$1" '\(.target)\(.why | split("; waits")[1] // "" | .[:60])'; }
is_like "a changed PDB that leaves a pod out" "db-4|db-3: the PodDisruptionBudget db does not select *|db-2 for *" \
    "$(waits "($guarded), ($(budget 4) | .spec.selector.matchLabels.role = \"primary\")")"
pdb=/apis/policy/v1/namespaces/default/poddisruptionbudgets/db
write PATCH merge-patch+json $pdb '{"spec": {"minAvailable": 3}}'
is_like "a PDB that allows less than a batch" "db-4|db-3|db-2|db-1: * allows 2 at a time|db-0: * allows 2 at a time|" \
    "$(waits "$guarded | strategy.maxUnavailable = 4")"
write PATCH merge-patch+json $pdb '{"spec": {"selector": {"matchExpressions":
    [{"key": "apps.kubernetes.io/pod-index", "operator": "NotIn", "values": ["0"]}]}}}'
is_like "a PDB that leaves the last pod out" "db-4|db-3|db-2|db-1|db-0: * does not select *|" "$(waits "$guarded")"

with_init() { # name mounts
    local set=".metadata.name = \"$1\" | .spec.replicas = 1 | (.spec.selector.matchLabels, .spec.template.metadata.labels).app = \"$1\" |
        pod.volumes = [{name: \"config\", configMap: {name: \"db\"}}, {name: \"shared\", emptyDir: {}}] |
        pod.initContainers[0].volumeMounts = ($2 | map(.mountPath = \"/\" + .name))"
    manifest "$set" | "$build/neosetctl" apply -f - >/dev/null
    "$build/neoset-controller" --once --no-lease --listen none --journal "$scratch/journal.db" 2>"$scratch/said"
    first "$set"' | pod.initContainers[0].image = "db:2"'
}
is_like "an init container that writes configuration is not kept" "recreate: *image changes; canary" "$(with_init a '[{name: "config"}, {name: "data"}]')"
is_like "nor one that fills an emptyDir" "recreate: *image changes; canary" "$(with_init b '[{name: "shared"}]')"
is_like "but one that only reads it" "recreate: * => keepInitResults: *" "$(with_init c '[{name: "data"}, {name: "shared", readOnly: true}]')"

is_like "the table" "OBJECT     BATCH  TARGET  ACTION   WHY                         DOWN
neoset/db      1  db-4    restart  image db:1 -> db:2; canary  unknown
*" "$(plan v2 --journal "$scratch/journal.db")"
is_like "CSV" "object,namespace,batch,target,action,why,down_s,down_max_s,down_count,unchecked,hint*
neoset/db,default,1,db-4,restart,image db:1 -> db:2; canary,,,,false,*" "$(plan v2 -o csv | tr -d '"')"
is_like "names" "neoset/db" "$(plan v2 -o name)"

is_like "--fail-on" "0 4 4 4 0 64 64" "$(code v2 --fail-on recreate,unchecked) $(code v2 --fail-on recreate,restart) $(code v2 --fail-on restart --fail-on grow) $(
    code v2 --fail-on any) $(code . --fail-on any) $(code v2 --fail-on '') $(code v2 --fail-on restarts)"
is_like "an unknown action" "*choose from create, patch, *any" "$(cat "$scratch/said")"
is_like "a refusal wins" 2 "$(code '.apiVersion = "apps/v1" | .kind = "StatefulSet"' --fail-on any)"
is_like "a missing journal" 1 "$(code v2 --journal "$scratch/none.db")"

# As a mesh's webhook would have created the pod.
pods=/api/v1/namespaces/default/pods
injected=$(curl -fsS --noproxy '*' "$(sed -n 's/^ *server: *//p' "$KUBECONFIG" | tr -d '"')$pods/db-3" |
    gojq -c 'del(.metadata.uid, .metadata.resourceVersion) | .spec.containers += [{name: "proxy", image: "proxy:1"}]')
write DELETE json $pods/db-3 '{"gracePeriodSeconds": 0}'
write POST json $pods "$injected"
"$build/neoset-controller" --once --no-lease --listen none --journal "$scratch/journal.db" 2>"$scratch/said"
keeps_proxy() { rows "$1" '\(select(.why | test("the injected container proxy keeps its version")) | .target)'; }
is_like "an update in place keeps an injected container" "db-3|" "$(keeps_proxy v2)"
is_like "a recreation does not" "" "$(keeps_proxy 'main.env = [{name: "A", value: "1"}]')"

# Only the pod shows an init container that was injected, as by Vault's webhook.
vault='(.metadata.name, .spec.selector.matchLabels.app, .spec.template.metadata.labels.app) = "vault" | del(.spec.volumeClaimTemplates) |
    .spec.replicas = 2'
deploy "$vault"
injected=$(curl -fsS --noproxy '*' "$(sed -n 's/^ *server: *//p' "$KUBECONFIG" | tr -d '"')$pods/vault-0" |
    gojq -c 'del(.metadata.uid, .metadata.resourceVersion) | {name: "secrets", mountPath: "/secrets"} as $mount |
        .spec.volumes += [{name: "secrets", emptyDir: {}}] | .spec.containers[0].volumeMounts += [$mount] |
        .spec.initContainers += [{name: "agent", image: "agent:1", volumeMounts: [$mount]}]')
write DELETE json $pods/vault-0 '{"gracePeriodSeconds": 0}'
write POST json $pods "$injected"
deploy "$vault | v2 | strategy.partition = 1"
for command in status why; do
    is_like "$command names an injected init container" "*vault-0 is recreated: the injected init container agent prepares files *" \
        "$(says_of $command vault)"
done
is_like "an undo that leaves that pod alone recreates none" 0 "$(says_of undo vault --dry-run | grep -c recreated)"
deploy "$vault | main.env = [{name: \"A\", value: \"1\"}]"
is_like "an undo names a field that recreates" "*recreated*: spec.containers?db?.env changes*" "$(says_of undo vault --dry-run)"

hooked='(.metadata.name, .spec.selector.matchLabels.app, .spec.template.metadata.labels.app) = "hooked" | .spec.replicas = 0'
deploy "$hooked"' | .spec.hooks.beforeUpdate = {fromContainer: "db", command: ["true"]}'
is_like "a dropped hook goes with its default timeout" "patch: spec.hooks* changes*" "$(first "$hooked")"

# As Kubernetes marks the pods of a silent node.
write PATCH merge-patch+json /api/v1/namespaces/default/pods/db-0 '{"metadata": {"annotations": {"kubesim.neo.io/behaviour": "node-lost"}}}'
write PATCH strategic-merge-patch+json /api/v1/namespaces/default/pods/db-0/status \
    '{"status": {"conditions": [{"type": "Ready", "status": "False"}]}}'
is_like "a lost node uses up maxUnavailable" "- db-4 held|- db-3 held|- db-2 held|- db-1 held|- db-0 held|" "$(rows v2)"
is_like "and is named" "held: db-0 is on the lost node kubesim-node-0; then restart: image db:1 -> db:2" "$(first v2)"
is_like "with room, only its own pod waits" "*db-1 restart|- db-0 held|" "$(rows 'v2 | strategy.maxUnavailable = 2')"
is_like "--fail-on counts what follows when the node is back" 4 "$(code v2 --fail-on restart)"

claims=/api/v1/namespaces/default/persistentvolumeclaims
for claim in data-large-{0,1,2}; do
    write POST json $claims '{"metadata": {"name": "'"$claim"'", "labels": {"app": "db"}},
        "spec": {"storageClassName": "std", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}'
    write PATCH merge-patch+json "$claims/$claim/status" '{"status": {"phase": "Bound", "capacity": {"storage": "1Gi"}}}'
done
write POST json /api/v1/namespaces/default/resourcequotas '{"metadata": {"name": "disk"}, "spec": {"hard": {"requests.storage": "7Gi"}}}'
write PATCH merge-patch+json /api/v1/namespaces/default/resourcequotas/disk/status \
    '{"status": {"hard": {"requests.storage": "7Gi"}, "used": {"requests.storage": "5Gi"}}}'
is_like "a quota with room for some PVCs" "*|refused ResourceQuota disk has * need 3Gi more*" \
    "$(rows '.metadata.name = "large" | .spec.volumeClaimTemplates[0].spec.resources.requests.storage = "2Gi"' '\(.action) \(.why)')"

report
