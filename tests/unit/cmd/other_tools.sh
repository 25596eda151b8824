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
start_kubesim --crd deploy/crd.yaml --kubelet ok
export XDG_STATE_HOME=$scratch

manifests() { # jq filter
    gojq -n 'def template: .spec.template; def pod: template.spec; def hook: {template: {spec: {containers: [{name: "h", image: "h:1"}]}}};
        def object($apiVersion; $kind; $spec): {$apiVersion, $kind, metadata: {name: "other"}, $spec};
        def service($selector): object("v1"; "Service"; {$selector});
        def pdb($selector): object("policy/v1"; "PodDisruptionBudget"; {$selector});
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
for field in hooks.beforeUpdate=hook hooks.afterUpdate=hook 'updateStrategy.primary={selector: {}}'; do
    warns "OnDelete and $field" "NeoSet db has the update strategy OnDelete" "$on_delete | .spec.$field"
    warns "$field alone" "" ".spec.$field"
done
warns "OnDelete and a hook that still runs" "" "$on_delete | .spec.hooks.beforeScaleDown = hook"

drains="NeoSet db switches over in rollouts but not in drains"
postpones='.spec.hooks.beforeUpdate = hook + {postponeExitCode: 75}'
pre_stop='pod.containers[0].lifecycle.preStop = {exec: {command: ["switch-over"]}}'
warns "a hook that postpones" "$drains" "$postpones"
warns "a hook and a primary" "$drains" '.spec.hooks.beforeUpdate = hook | .spec.updateStrategy.primary.selector = {}'
warns "a switchover by a person" "$drains" '.spec.updateStrategy.primary = {selector: {}, update: "AfterSwitchover"}'
warns "a preStop" "" "$postpones | $pre_stop"
warns "a preStop that sleeps" "$drains" "$postpones | pod.containers[0].lifecycle.preStop.sleep.seconds = 5"
warns "a preStop whose Sentinel is gone" "$drains" "$postpones | $pre_stop"' | pod.containers += [{name: "sentinel", image: "db:1"}]'
warns "no pod to switch to" "" "$postpones | .spec.replicas = 1"

chart() { # first-line style indentation
    printf -- '---\n%s\napiVersion: v1\nkind: ConfigMap\ndata:\n  start: %s\n    exec db \\\n    %s--port 1\n---\n' "$@"
    manifests . | gojq --yaml-output .
}
source='# Source: db/templates/config.yaml'
folded() { chart "$@" | warnings convert >/dev/null && sed -n 's/.*Helm 4 adds.* lines in \([^,]*\),.*/\1/p' "$scratch/said"; }
is "a folded value" db/templates/config.yaml "$(folded "$source" '>-' '  ')"
is "without indented lines" "" "$(folded "$source" '>' '')"
is "a literal value" "" "$(folded "$source" '|' '  ')"
is "not from Helm" "" "$(folded '# ours' '>' '  ')"
warns "a damaged script" "the command of container db in NeoSet db has a blank line after a backslash" \
    'pod.containers[0].args = ["exec db \\\n\n  --port 1"]'
warns "an intact script" "" 'pod.containers[0].args = ["exec db \\\n  --port 1\n\n\n  true"]'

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

echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
