#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The warnings about other tools, and that each appears only where it applies. tests/e2e/other-tools has those that
# depend on a cluster's Services, autoscalers and Helm releases.
set -u
cd "$(dirname "$0")/../../.." || exit 1
build=${NEOSET_BUILD:-build/gcc}
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
need gojq
start_kubesim --crd deploy/crd.yaml --kubelet ok --statefulsets
export XDG_STATE_HOME=$scratch

manifests() { # jq filter
    gojq -n 'def template: .spec.template; def pod: template.spec; def hook: {template: {spec: {containers: [{name: "h", image: "h:1"}]}}};
        def object($apiVersion; $kind; $spec): {$apiVersion, $kind, metadata: {name: "other"}, $spec};
        def service($selector): object("v1"; "Service"; {$selector});
        def pdb($selector): object("policy/v1"; "PodDisruptionBudget"; {$selector});
        def role($rule): {apiVersion: "rbac.authorization.k8s.io/v1", kind: "Role", metadata: {name: "other"},
            rules: [{apiGroups: ["apps"], resources: ["statefulsets"], verbs: ["get"]} + $rule]};
        def pods($app): {podSelector: {matchLabels: {$app}}};
        def policy($spec): object("networking.k8s.io/v1"; "NetworkPolicy"; pods("db") + $spec);
        def vpa: object("autoscaling.k8s.io/v1"; "VerticalPodAutoscaler"; {targetRef: {kind: "StatefulSet", name: "db"}});
        {apiVersion: "apps/v1", kind: "StatefulSet", metadata: {name: "db", namespace: "default"},
        spec: {replicas: 2, selector: {matchLabels: {app: "db"}},
            template: {metadata: {labels: {app: "db"}}, spec: {containers: [{name: "db", image: "db:1"}]}}}} | '"$1"
}
# The exit code, and each warning up to its first comma or full stop.
warnings() {
    "$build/neosetctl" "$@" >"$scratch/out" 2>"$scratch/said"
    echo "$?$(sed -n 's/^Warning://p' "$scratch/said" | sed 's/[,.] .*//')"
}
warns() { is "$1" "0${2:+ $2}" "$(manifests "$3" | warnings convert)"; } # what words filter

warns "a plain set" "" .
for key in reloader.stakater.com/{auto,search} {secret,configmap}.reloader.stakater.com/{auto,reload}; do
    warns "$key" "Reloader ignores $key on NeoSet db" ".metadata.annotations[\"$key\"] = \"true\""
done
is "the remedy" 1 "$(grep -c 'checksum/\*.*neosetctl restart' "$scratch/said")"
warns "Reloader on the template" "Reloader ignores reloader.stakater.com/auto on NeoSet db" \
    'template.metadata.annotations["reloader.stakater.com/auto"] = "true"'
warns "Reloader turned off" "" '.metadata.annotations["reloader.stakater.com/auto"] = "false"'
warns "annotations that are no map" "" '.metadata.annotations = ["a"] | template.metadata.annotations = ["reloader.stakater.com/auto"]'

for key in downscaler/{uptime,original-replicas}; do
    warns "$key" "kube-downscaler ignores $key on NeoSet db" ".metadata.annotations[\"$key\"] = \"3\""
done
annotated() { echo ".metadata.annotations = (\"$*\" | split(\" \") | map({(.): \"true\"}) | add)"; } # key...
for key in keel.sh/policy nothelm.sh/a helm.sh.example.com/a; do
    warns "$key" "another tool may ignore its annotations on NeoSet db: $key" "$(annotated "$key")"
done
manifests "$(annotated example.com/{a..l})" | warnings convert >/dev/null
is "many annotations" 1 "$(grep -c 'example.com/a, .*, example.com/j and 2 more\. ' "$scratch/said")"
warns "harmless annotations" "" "$(annotated owner downscaler/exclude meta.helm.sh/release-name kubernetes.io/change-cause \
    argocd.argoproj.io/sync-wave checksum/config)"
warns "an annotation of the pods" "" 'template.metadata.annotations["linkerd.io/inject"] = "enabled"'

evicts="VerticalPodAutoscaler other may evict all pods of NeoSet db at once"
warns "a VPA" "$evicts" '., vpa'
warns "a PDB of other pods" "$evicts" '., vpa, pdb({matchLabels: {app: "web"}}), pdb(null)'
warns "a PDB in another namespace" "$evicts" '., vpa, (pdb({}) | .metadata.namespace = "test")'
warns "a PDB" "" '., vpa, pdb({matchExpressions: [{key: "app", operator: "Exists"}]})'
warns "a PDB of all pods" "" '., vpa, pdb({})'
warns "a VPA that evicts nothing" "" '., (vpa | .spec.updatePolicy.updateMode = ("Off", "Initial"))'
warns "a VPA of something else" "" '., (vpa | (.spec.targetRef.name = "web"), (.spec.targetRef.kind = "Deployment"))'
warns "a VPA of one pod" "" '(.spec.replicas = 1), vpa'

unspread="no Service selects the pods of NeoSet db"
warns "Services of other pods" "$unspread" '., service({app: "db", role: "primary"}), service(null), service({})'
warns "a Service" "" '., service({app: "web"}), service({app: "db"})'
warns "spread constraints" "" '(pod.topologySpreadConstraints = [{maxSkew: 1}]), service(null)'
warns "anti-affinity" "" '(pod.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution = [{}]), service(null)'
warns "nothing to spread" "" '(.spec.replicas = 1), service(null)'

on_delete='.spec.updateStrategy.type = "OnDelete"'
for field in hooks.beforeUpdate=hook hooks.afterUpdate=hook 'updateStrategy.primary={selector: {matchLabels: {a: "b"}}}'; do
    warns "OnDelete and $field" "NeoSet db has the update strategy OnDelete" "$on_delete | .spec.$field"
    warns "$field alone" "" ".spec.$field"
done
warns "OnDelete and a hook that still runs" "" "$on_delete | .spec.hooks.beforeScaleDown = hook"

zone='.metadata.labels["rollout-group"] = "db"'
warns "a zone" "Grafana's rollout-operator ignores the label rollout-group on NeoSet db" "$zone | $on_delete"
warns "a zone that updates itself" "" "$zone"
zones="$zone | $on_delete"' | ("b", "c", "a") as $zone |
    (.metadata.name, .spec.selector.matchLabels.app, template.metadata.labels.app) = "shop-db-zone-\($zone)"'
zone_patch='spec: {updateStrategy: {type: RollingUpdate, order: [zone-a, zone-b, zone-c]}}'
patches_printed() { warnings "$@" >/dev/null; grep -cF -- "--patch '$zone_patch'" "$scratch/said"; }
is "convert prints the zones' patch" 3 "$(manifests "$zones" | patches_printed convert)"
is "which ends the warning" 0 "$(manifests "$zones" | warnings convert -p "$zone_patch")"
unordered() { # fields of updateStrategy
    manifests "$zones" | warnings convert -p "spec: {updateStrategy: {$1}}" >/dev/null
    sed -n 's/.* shop-db-zone-\(.\) rolls out at the same time .*order: \[zone-a, zone-b, zone-c\].*/\1/p' "$scratch/said" | xargs
}
is "zones without an order" "b c a" "$(unordered 'type: RollingUpdate')"
is "a zone that the order omits" c "$(unordered 'type: RollingUpdate, order: [zone-a, zone-b]')"
is "zones that do not roll out" "" "$(unordered 'type: OnDelete')"
manifests "$zones" | "$build/neosetctl" apply -f - >/dev/null
is "adopt prints it too" 1 "$(patches_printed adopt statefulset/shop-db-zone-b --dry-run)"
is "and takes it" "0 NeoSet shop-db-zone-a is missing" "$(warnings adopt statefulset/shop-db-zone-b --dry-run -p "$zone_patch" | sed -n 1p)"

for rule in '{}' '{resourceNames: ["web", "db"]}' '{resources: ["statefulsets/scale"]}'; do
    warns "a Role with $rule" "Role other gives access to StatefulSet db" "., role($rule)"
done
for rule in '{resourceNames: ["web"]}' '{resources: ["pods", 7]}' '{resources: ["statefulsets", "neosets"]}'; do
    warns "a Role with $rule" "" "., role($rule)"
done

recreate='.spec.updateStrategy.type = "Recreate"' limit=.spec.updateStrategy.rollingUpdate.maxUnavailable
for value in 2 '"100%"'; do warns "maxUnavailable $value" "NeoSet db obeys rollingUpdate.maxUnavailable" "$limit = $value"; done
warns "maxUnavailable 1" "" "$limit = 1"
warns "a percentage that comes to one pod" "" "$limit = \"50%\" | .spec.replicas = 3"
warns "a percentage of any number" "NeoSet db obeys rollingUpdate.maxUnavailable" "$limit = \"50%\" | del(.spec.replicas)"
warns "maxUnavailable under OnDelete" "" "$limit = 2 | $on_delete"
for setting in "$recreate" "$limit = 2"; do
    is "a patch with $setting" 0 "$(manifests "$setting" | warnings convert -p "$(gojq -n "$setting")")"
done

names_pdb='(.spec.updateStrategy.podDisruptionBudget = "db")'
warns "a chart without a PDB" "PodDisruptionBudget db is not in the input" "$names_pdb"', service({app: "db"})'
warns "a PDB of another name" "PodDisruptionBudget db is not in the input" "$names_pdb, pdb({})"
is "the right name" 1 "$(grep -c 'selects its pods is other' "$scratch/said")"
warns "the named PDB" "" "$names_pdb"', pdb({matchLabels: {app: "web"}}), (pdb({}) | .metadata.name = "db")'
for selector in null '{matchLabels: {app: "web"}}'; do
    warns "the named PDB selects $selector" "PodDisruptionBudget db does not match the pod template's labels" \
        "$names_pdb, (pdb($selector) | .metadata.name = \"db\")"
done
warns "two PDBs" "PodDisruptionBudgets other and db both select the pods of NeoSet db" \
    "$names_pdb"', pdb({}), (pdb({}) | .metadata.name = "db")'
warns "two PDBs in two namespaces" "" '., pdb({}), (pdb({}) | .metadata = {name: "db", namespace: "test"})'
warns "a set alone" "" "$names_pdb"

second_patch() { # hooks
    manifests . | warnings convert -p 'spec: {hooks: {afterUpdate: {fromContainer: db, command: [a]}}}' -p "spec: {hooks: {$1}}"
}
is "valid variables" 0 "$(second_patch 'afterUpdate: {env: [{name: A, value: "1"}, {name: B}, {name: C, value: null}]}')"
for hook in 'env: [{name: A, value: '{6380,true}'}]' 'template: {spec: {containers: [{name: h, env: [{name: A, value: 1}]}]}}'; do
    is "$hook" "0 the value of A in the afterUpdate hook of NeoSet db is not a string" "$(second_patch "afterUpdate: {$hook}")"
done
is "a hook with only env" "0 NeoSet db is invalid: spec.hooks.beforeUpdate needs either template" \
    "$(second_patch 'beforeUpdate: {env: [{name: A, value: a}]}')"
no_container='NeoSet db is invalid: spec.hooks.afterUpdate.fromContainer is "web"'
is "a hook from a missing container" "0 $no_container" "$(second_patch 'afterUpdate: {fromContainer: web}')"
stray='.spec.updateStrategy.rollingUpdate.maxSurge = 1'
warns "a field that the API server drops" "" "$stray"
warns "which hides nothing" "$no_container" "$stray"' | .spec.hooks.afterUpdate = {fromContainer: "web", command: ["a"]}'

hooked='(.spec.hooks.afterUpdate = {fromContainer: "db", command: ["a"], labels: {app: "hook"}} |
    pod.containers[0].ports = [{name: "db", containerPort: 5}])'
for spec in '{}' '{podSelector: {}}' '{ingress: [{from: [pods("db")]}, {ports: [{port: 9}, {port: "metrics"}]}]}' \
    '{ingress: [{from: [{namespaceSelector: {matchLabels: {"kubernetes.io/metadata.name": "shop"}}}]}]}' \
    '{podSelector: {}, policyTypes: ["Egress"], egress: [{ports: [{port: 53}]}]}'; do
    warns "the policy $spec" "NetworkPolicy other keeps the afterUpdate hook from the pods of NeoSet db" "$hooked, policy($spec)"
done
for spec in 'pods("web")' '{policyTypes: ["Egress"]}' '{}, {ingress: [{from: [pods("hook")]}]}' '{ingress: [{from: [{ipBlock: {}}]}]}' \
    '{ingress: [{from: [{podSelector: {matchLabels: {"apps.neo.io/hook-for": "db"}}}], ports: [{port: "db"}]}]}' \
    '{ingress: [{ports: [{port: 1, endPort: 5}]}]}' 'pods("hook") + {egress: [{to: [pods("db")]}]}'; do
    warns "the policy $spec" "" "$hooked, policy($spec)"
done
warns "a policy and no hook" "" '., policy({})'

apply() { manifests "$1" | "$build/neosetctl" convert | "$build/neosetctl" apply -f - --field-manager "$2" --force-conflicts >/dev/null; }
reconcile() { "$build/neoset-controller" --once --no-lease --listen none --journal "$scratch/journal.db" 2>"$scratch/log"; }
apply . helm && reconcile
is "set image without GitOps" 0 "$(warnings set image db db=db:2)"
reconcile
is "undo without GitOps" 0 "$(warnings undo db --dry-run)"
apply 'pod.containers[0].image = "db:2"' argocd-controller
argo="0 Argo CD manages the pod template of NeoSet db"
is "undo" "$argo" "$(warnings undo db --dry-run)"
is "set image" "$argo" "$(warnings set image db db=db:3)"
is "set image that changes nothing" 0 "$(warnings set image db db=db:3)"
is "restart" 0 "$(warnings restart db)"
apply '.metadata.name = "flux"' kustomize-controller
is "Flux" "0 Flux manages the pod template of NeoSet flux" "$(warnings set image flux db=db:2)"

report
