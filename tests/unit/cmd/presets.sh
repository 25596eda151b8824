#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# --preset and the annotation apps.neo.io/preset. tests/e2e/convert has them under Helm, and tests/e2e/presets runs the hooks.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
build=${NEOSET_BUILD:-build/gcc}
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
need kubectl
need gojq
start_kubesim --crd deploy/crd.yaml --kubelet ok --statefulsets
PATH=$(realpath "$build"):$(dirname "$(realpath -s "$kubectl")"):$PATH
export XDG_STATE_HOME=$scratch

manifests() { # jq filter for a StatefulSet
    gojq -n 'def named($name): .metadata.name = $name | (.spec.selector.matchLabels, .spec.template.metadata.labels).app = $name;
        def preset($name): .metadata.annotations["apps.neo.io/preset"] = $name;
        def pod_preset($name): .spec.template |= preset($name);
        def pdb($name; $app): {apiVersion: "policy/v1", kind: "PodDisruptionBudget", metadata: {$name},
            spec: {maxUnavailable: 1, selector: {matchLabels: {$app}}}};
        {apiVersion: "apps/v1", kind: "StatefulSet", spec: {replicas: 2, serviceName: "db",
            template: {spec: {containers: [{name: "zookeeper", image: "db:1"}]}}}} | named("db") | '"$1"
}
ctl() { neosetctl "$@" 2>"$scratch/said"; }
said() { grep -cF -- "$1" "$scratch/said"; }
SUMMARY='select(.kind == "NeoSet") | "\(.spec.hooks.afterUpdate.fromContainer)/\(.spec.updateStrategy.podDisruptionBudget)"'
converts() { is "$1" "$2" "$(manifests "$3" | ctl convert "${@:4}" | gojq -r --yaml-input "$SUMMARY" | xargs)"; } # what hook/budget filter [flag...]
refuses() { # what code words filter [flag...]
    local output
    output=$(manifests "$4" | ctl convert "${@:5}")
    is "$1" "$2 '' 1" "$? '$output' $(said "$3")"
}

# --- convert ---

names=() own_budget='spec: {updateStrategy: {podDisruptionBudget: own}}'
for file in deploy/presets/*.yaml; do
    [[ $file != *-values.yaml ]] || continue
    names+=("$(basename "$file" .yaml)")
    is "the built-in $file" "$(manifests . | ctl convert --patch-file "$file" -p "$own_budget" | gojq --yaml-input .)" \
        "$(manifests . | ctl convert --preset "${names[-1]}" -p "$own_budget" | gojq --yaml-input .)"
    manifests . | ctl convert --preset "${names[-1]}" >/dev/null
    is "$file needs no budget" 0 "$(said afterReplacement)"
done
is "completion" "${names[*]} :4" "$(neosetctl __complete adopt --preset '' | xargs)"
known=${names[*]} && known=${known// /, }
refuses "an unknown flag" 2 "$known" . --preset redis
refuses "an unknown annotation" 2 "$known" 'pod_preset("redis")'
refuses "flag and annotation disagree" 2 'but --preset names "vault"' 'pod_preset("zookeeper")' --preset vault
refuses "two annotations disagree" 2 'pod template names "vault"' 'preset("zookeeper") | pod_preset("vault")'

converts "the flag" zookeeper/mine '., pdb("mine"; "db"), pdb("other"; "other")' --preset zookeeper
is "no warning" "" "$(<"$scratch/said")"
is "evictions wait for the hook" 1 "$(manifests 'preset("zookeeper"), pdb("mine"; "db")' | ctl convert | grep -c 'afterReplacement: true')"
converts "the set's annotation" zookeeper/mine 'preset("zookeeper"), pdb("mine"; "db")'
converts "the pod's annotation" zookeeper/mine 'pod_preset("zookeeper"), pdb("mine"; "db")'
converts "all three agree" zookeeper/mine '(preset("zookeeper") | pod_preset("zookeeper")), pdb("mine"; "db")' --preset zookeeper
is "the annotations stay" 2 "$(manifests 'preset("zookeeper") | pod_preset("zookeeper")' | ctl convert | grep -c 'neo.io/preset: zookeeper')"
converts "only the annotated set" "null/null zookeeper/mine null/null" \
    'named("a"), pod_preset("zookeeper"), named("b"), pdb("mine"; "db"), pdb("b"; "b")'
converts "a preset for each set" "vault/a zookeeper/mine" '(named("a") | preset("vault")), preset("zookeeper"), pdb("mine"; "db"), pdb("a"; "a")'
converts "no budget" zookeeper/null 'preset("zookeeper"), (pdb("mine"; "db") | .metadata.namespace = "b") | .metadata.namespace //= "a"'
is "says so" 1 "$(said 'none selects its pods')"
converts "two budgets" zookeeper/null 'preset("zookeeper"), pdb("a"; "db"), pdb("b"; "db")'
is "says so" 1 "$(said 'several select its pods')"
converts "the set's own budget" zookeeper/own '(preset("zookeeper") | .spec.updateStrategy.podDisruptionBudget = "own"), pdb("mine"; "db")'
override='spec: {updateStrategy: {podDisruptionBudget: own}, hooks: {afterUpdate: {fromContainer: main}}}'
converts "a patch overrides the flag" main/own '., pdb("mine"; "db")' -p "$override" --preset zookeeper
converts "and the annotation" main/own 'preset("zookeeper")' -p "$override"
is "without a warning" 0 "$(said 'names no PodDisruptionBudget')"
converts "a patch removes both" null/null 'preset("zookeeper"), pdb("mine"; "db")' -p 'spec: {hooks: null, updateStrategy: {podDisruptionBudget: null}}'
once=$(manifests 'preset("zookeeper")' | ctl convert -p "$override")
is "a second convert keeps the patch" "$once" "$(ctl convert db <<<"$once")"

# --- adopt ---

neoset-controller --listen none --no-lease --journal "$scratch/controller.db" 2>"$scratch/log" &
controller=$!
trap 'kill $controller; wait $controller; stop_kubesim' EXIT
live() { kubectl get "neoset/$1" -o json | gojq -r "$SUMMARY"; }
pods() { kubectl get pods -l app=db -o jsonpath='{.items[*].metadata.uid} {.items[*].status.containerStatuses[*].containerID}'; }
adopts() { # what exit-code argument...
    ctl adopt --yes "${@:3}" >/dev/null
    is "$1" "$2" $?
}

manifests '., pdb("mine"; "db"), (named("annotated") | preset("zookeeper"))' | kubectl apply -f - >/dev/null
kubectl wait --for=jsonpath='{.status.readyReplicas}'=2 sts --all --timeout=2m >/dev/null
before=$(pods)
adopts "a preset for another chart" 2 statefulset/db --preset vault
is "names the container" 1 "$(said 'has no such container')"
adopts "the flag" 0 statefulset/db --preset zookeeper
is "the budget is the cluster's" zookeeper/mine "$(live db)"
is "the next deployment needs the annotation" 1 "$(said 'apps.neo.io/preset: zookeeper')"
adopts "a rerun" 0 statefulset/db --preset zookeeper
adopts "a rerun with another preset" 2 statefulset/db --preset kafka

manifests 'pod_preset("zookeeper"), pdb("mine"; "db")' | ctl convert >"$scratch/next.yaml"
ctl plan -f "$scratch/next.yaml" --fail-on restart,recreate >/dev/null
is "the plan for the annotation" 0 $?
kubectl apply -f "$scratch/next.yaml" >/dev/null
ctl status db -w --timeout 2m >/dev/null
is "the annotation restarts no pod" "0 $before" "$? $(pods)"
adopts "--undo takes no preset" 64 --undo db --preset zookeeper
adopts "the way back" 0 --undo db
is "nor does the way back" "$before" "$(pods)"

adopts "flag and annotation disagree" 2 statefulset/annotated --preset vault
is "says so" 1 "$(said 'but --preset names "vault"')"
adopts "the annotation" 0 statefulset/annotated
is "no budget in the cluster" "zookeeper/null 1" "$(live annotated) $(said 'none selects its pods')"
is "the NeoSet has the annotation" zookeeper "$(kubectl get neoset/annotated -o jsonpath='{.metadata.annotations.apps\.neo\.io/preset}')"
ctl run-hook annotated afterUpdate annotated-0 --preset vault --yes >/dev/null
is "run-hook takes a preset" "2 1" "$? $(said 'fromContainer is "vault"')"

# Without the controller, an adoption stops after it has created the NeoSet.
kill -STOP $controller
adopts "an interruption" 1 statefulset/db --preset zookeeper --timeout 2s
kill -CONT $controller
adopts "the same command resumes" 0 statefulset/db --preset zookeeper
is "with the budget" zookeeper/mine "$(live db)"

report
