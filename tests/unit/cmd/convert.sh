#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `neosetctl convert` as a filter. tests/e2e/convert runs it under Helm.
set -u
cd "$(dirname "$0")/../../.." || exit 1
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
build=${NEOSET_BUILD:-build/gcc}
scratch=$(mktemp -d "${TMPDIR:-/tmp}/neoset-convert.XXXXXX")
trap 'rm -rf "$scratch"' EXIT

ctl() { KUBECONFIG=$scratch/none "$build/neosetctl" "$@" 2>"$scratch/errors"; }
convert() { ctl convert "$@"; }
refuses() { # what words input [argument...]
    local output
    output=$(convert "${@:4}" <<<"$3")
    is "$1" "2 '' $2" "$? '$output' $(grep -oF -- "$2" "$scratch/errors")"
}
values() { sed -n "s#^ *$1: ##p" | xargs; } # key
set_of() {                                  # name [more metadata] [more spec]
    printf -- '---\n{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: %s, %s},\n' "$1" "${2:-}"
    printf ' spec: {template: {spec: {containers: [{name: db}]}}, %s}}\n' "${3:-}"
}
autoscaler() { # apiVersion kind field target [more metadata]
    printf -- '---\napiVersion: %s\nkind: %s\nmetadata: {name: a, %s}\nspec: {%s: {%s}}\n' "$1" "$2" "${5:-}" "$3" "$4"
}

is "a set" '---
apiVersion: v1
kind: ConfigMap
metadata:
  name: db-neoset-helm-check
  labels:
    apps.neo.io/helm-check: db
data: {}
---
# Source: db/templates/set.yaml
apiVersion: apps.neo.io/v1alpha1
kind: NeoSet
metadata:
  name: db
  annotations:
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  replicas: 3
  template:
    metadata:
      labels:
        a: "no"
        b: "0755"
  updateStrategy:
    type: RollingUpdate' "$(
    convert <<'END'
# Source: db/templates/set.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, uid: u, resourceVersion: "7", managedFields: [], annotations: null}
spec: {replicas: 3, template: {metadata: {labels: {a: "no", b: "0755"}}}}
status: {replicas: 3}
END
)"

checks() { grep -A3 'name: .*-neoset-helm-check' | values '\(name\|namespace\)'; }
from_helm() { set_of "$1" "annotations: {postrenderer.helm.sh/postrender-filename: a.yaml}, ${2:-}"; } # name [more metadata]
is "no ConfigMap without Helm" "" "$(set_of db | convert | checks)"
is "a ConfigMap for each set of Helm 4" "a-neoset-helm-check x a-neoset-helm-check z" \
    "$({ from_helm a 'namespace: x' && from_helm a 'namespace: z' && from_helm b; } | convert a | checks)"
is "one ConfigMap after two conversions" "a-neoset-helm-check b-neoset-helm-check" \
    "$({ from_helm a && from_helm b; } | convert b | convert a b | checks)"

claims='volumeClaimTemplates: [{metadata: {name: data}, spec: {resources: {requests: {storage: 1Gi}}}}]'
is "a declared size" 2Gi "$(set_of db 'annotations: {apps.neo.io/volume-sizes: data=2Gi}' "$claims" | convert | values storage)"
refuses "a garbled size" "is not TEMPLATE=SIZE" "$(set_of db 'annotations: {apps.neo.io/volume-sizes: 2Gi}' "$claims")"

others='---
# Source: db/templates/config.yaml
apiVersion: v1
kind: ConfigMap   # a comment
metadata: {name: db}
data:
  embedded: |+
    ---
    apiVersion: apps/v1
    kind: StatefulSet

---
apiVersion: batch/v1
kind: Job
metadata: {generateName: hook-}
---
apiVersion: apps.kruise.io/v1beta1
kind: StatefulSet
metadata: {name: db}'
is "other objects keep their text" "$others" "$(convert <<<"$others")"
is "with a warning" 1 "$(grep -c 'no StatefulSet to convert' "$scratch/errors")"
is "also between sets" "$others" "$({ set_of a && echo "$others" && set_of b; } | convert | sed -n '/^# Source/,/^  name: b/p' |
    head -n -5 | sed '1i---')"
is "a second conversion changes nothing" "$(set_of db | convert)" "$(set_of db | convert | convert db)"
is "UTF-16 and CRLF" "$(set_of db | convert)" "$(set_of db | sed 's/$/\r/' | iconv -t UTF-16 | convert)"
json='{"apiVersion":"v1","kind":"A"} {"apiVersion":"v1","kind":"List","items":[
{"apiVersion":"apps/v1","kind":"StatefulSet","metadata":{"name":"db"},"spec":{}},{"apiVersion":"v1","kind":"B"}]}'
is "JSON and Lists" "A NeoSet B" "$(convert <<<"$json" | values kind)"
for lines in $'Pulled: registry.example/db:1.0.0\nDigest: sha256:0123' $'Saving 1 charts\nDeleting outdated charts'; do
    is "after ${lines%% *}" "$(set_of db | convert)" "$({ echo "$lines" && set_of db; } | convert)"
done
unreachable=$'...Unable to get an update from the "old" chart repository (http://localhost):\n\tfailed to fetch: 404 Not Found'
plus=$'localhost/db:1_a contains an underscore.\n\nOCI artifact references (e.g. tags) do not support the plus sign (+).'
for lines in "$unreachable" "$plus" 'Archiving lib from repo file://../lib' 'Warning: chart media type a/b is deprecated'; do
    is "after ${lines:0:20}" "$(set_of db | convert)" "$({ printf 'Saving 1 charts\n%s\n' "$lines" && set_of db; } | convert)"
done
for break in '\r' '\xc2\x85' '\xe2\x80\xa8'; do
    is "a comment that ends in $break" NeoSet "$(printf "# db$break%s$break" "$(set_of db | tail -n +2 | xargs)" | convert | values '.*kind')"
done
is "CR-only line ends" "NeoSet NeoSet" "$({ echo '# db' && set_of a && set_of b; } | tr '\n' '\r' | convert | values '.*kind')"
is "an object that begins like that" 1 "$(convert <<<$'Digest: a\napiVersion: v1\nkind: A' | grep -c Digest)"
refuses "Helm's lines in the middle" "line 5" "$(set_of db)"$'\n---\nPulled: db:1\n---'
refuses "Helm's error" "has no kind" $'Pulled: db:1\nError: no chart\n'"$(set_of db)"
set_of db >"$scratch/db.yaml"
is "-f" NeoSet "$(convert -f "$scratch/db.yaml" </dev/null | values kind)"

three=$(set_of a && set_of b && set_of c 'annotations: {apps.neo.io/convert: "false"}')
is "all sets but one that opts out" "a b" "$(convert <<<"$three" | values name)"
is "sets by name" "b c" "$(convert b c <<<"$three" | values name)"
refuses "a mistyped name" "no StatefulSet named d" "$three" a d

db='apiVersion: apps/v1, kind: StatefulSet, name: db'
repointed() { { set_of db 'namespace: prod' && autoscaler "$@"; } | convert | grep -c '^    kind: NeoSet'; }
is "an HPA" 1 "$(repointed autoscaling/v2 HorizontalPodAutoscaler scaleTargetRef "$db")"
is "a VPA" 1 "$(repointed autoscaling.k8s.io/v1 VerticalPodAutoscaler targetRef "$db" 'namespace: prod')"
is "KEDA" 1 "$(repointed keda.sh/v1alpha1 ScaledObject scaleTargetRef 'kind: StatefulSet, name: db')"
is "another namespace" 0 "$(repointed autoscaling/v2 HorizontalPodAutoscaler scaleTargetRef "$db" 'namespace: test')"
for other in "${db}2" "${db/StatefulSet/Deployment}" "${db/apps/apps.kruise.io}" 'kind: StatefulSet'; do
    is "an HPA of $other" 0 "$(repointed autoscaling/v2 HorizontalPodAutoscaler scaleTargetRef "$other")"
done

sync_options() { set_of db "annotations: {argocd.argoproj.io/sync-options: '$1'}" | convert | values '.*sync-options'; }
is "other sync options stay" Prune=false,Delete=false,ServerSideApply=true "$(sync_options ServerSideApply=true)"
is "confirmation stays" Delete=false,Prune=confirm "$(sync_options Prune=confirm)"
is "--allow-delete" 0 "$(set_of db | convert --allow-delete | grep -c annotations)"

type_of() { set_of db '' "$1" | convert "${@:2}" | values type; } # more spec [argument...]
for strategy in null '{}' '{type: ""}' '{type: null}' '{rollingUpdate: {partition: 1}}'; do
    is "a StatefulSet's default for $strategy" RollingUpdate "$(type_of "updateStrategy: $strategy")"
done
is "a chart's own strategy stays" OnDelete "$(type_of 'updateStrategy: {type: OnDelete}')"
is "a patch overrides the default" InPlace "$(type_of '' -p 'spec: {updateStrategy: {type: InPlace}}')"
is "a NeoSet keeps its own default" "" "$(set_of db | sed 's#apps/v1, kind: StatefulSet#apps.neo.io/v1alpha1, kind: NeoSet#' |
    convert db | values type)"

recreate='updateStrategy: {type: Recreate}'
refuses "the type Recreate" "stops all old pods first" "$(set_of db '' "replicas: 2, $recreate")"
refuses "Recreate with an autoscaler's replicas" "stops all old pods first" "$(set_of db '' "$recreate")"
is "Recreate for one pod" Recreate "$(set_of db '' "replicas: 1, $recreate" | convert | values type)"
is "Recreate from a patch" Recreate "$(set_of db '' "$recreate" | convert -p "spec: {$recreate}" | convert db | values type)"

echo 'spec: {replicas: 2, updateStrategy: {type: Recreate, pause: true}}' >"$scratch/patch.yaml"
patched=$(set_of db '' 'minReadySeconds: 5, updateStrategy: {partition: 1}' |
    convert -p '{"spec":{"minReadySeconds":null,"updateStrategy":{"type":"InPlace"}}}' --patch-file "$scratch/patch.yaml")
is "patches merge in order" "1 InPlace true 2" "$(values '\(partition\|type\|pause\|replicas\|minReadySeconds\)' <<<"$patched")"
is "a NeoSet is patched by name" 4 "$(set_of db | convert | convert db -p 'spec: {replicas: 4}' | values replicas)"
is "a key named metadata" x "$(set_of db | convert -p 'metadata: {annotations: {metadata: x}}' | values metadata)"
refuses "a patch of a list" "whole list spec.template.spec.containers" "$(set_of db)" \
    -p 'spec: {template: {spec: {containers: [{name: db, image: "db:2"}]}}}'
refuses "a patch without spec" "sets updateStrategy" "$(set_of db)" -p 'updateStrategy: {type: InPlace}'
refuses "a patch of the name" "sets metadata" "$(set_of db)" -p 'metadata: {name: other}'
refuses "a JSON patch" "not a merge patch" "$(set_of db)" -p '[{op: remove, path: /spec}]'
refuses "an empty patch" "--patch is empty" "$(set_of db)" -p ' '
refuses "a mistyped field" "spec.updateStratgy" "$(set_of db)" -p 'spec: {updateStratgy: {type: InPlace}}'
refuses "a mistyped safeguard" "spec.updateStrategy.primry" "$(set_of db)" -p 'spec: {updateStrategy: {primry: {}}}'
annotated=$(set_of db 'annotations: {owner: shop}')
refuses "a missing space" "metadata.annotations must be an object, not a string" "$annotated" -p $'metadata:\n  annotations:\n    team:shop'
refuses "also in braces" "annotations.team:shop has no value" "$annotated" -p 'metadata: {annotations: {team:shop}}'
refuses "a number as a label" "labels.version must be a string, not a number: put the value in quotes" "$annotated" \
    -p 'spec: {template: {metadata: {labels: {version: 1.5}}}}'
refuses "a unit" "beforeUpdate.timeoutSeconds must be an integer, not a string" "$annotated" -p 'spec: {hooks: {beforeUpdate: {timeoutSeconds: 9s}}}'
refuses "a quoted boolean" "pause must be a boolean" "$annotated" -p 'spec: {updateStrategy: {pause: "true"}}'
refuses "a name for a list" "resize must be a list" "$annotated" -p 'spec: {updateStrategy: {inPlaceUpdateStrategy: {resize: cpu}}}'
refuses "in a list" "containers[0].image must be a string" "$annotated" \
    -p 'spec: {hooks: {afterUpdate: {template: {spec: {containers: [{name: a, image: 7}]}}}}}'
refuses "a fraction" "must be an integer or a string" "$annotated" -p 'spec: {updateStrategy: {maxUnavailable: 0.5}}'
refuses "a field that the CRD does not type" "all fields of spec.template.spec.nodeSelector" "$annotated" \
    -p 'spec: {template: {spec: {nodeSelector: {zone: a}}}}' -p 'spec: {template: {spec: {nodeSelector: disk:ssd}}}'
for value in 2 50%; do
    is "maxUnavailable: $value" "$value" "$(set_of db | convert -p "spec: {updateStrategy: {maxUnavailable: $value}}" | values maxUnavailable)"
done
is "a patched key keeps its place" "1 4 5" "$(set_of db 'labels: {x1: "1", x2: "2", x3: "3"}' |
    convert -p 'metadata: {labels: {x4: "5", x2: "4", x3: null}}' | values 'x[0-9]')"
hook='{timeoutSeconds: 9, template: {spec: {containers: [{name: hook, image: "tools:1"}]}}}'
hooks="hooks: {beforeUpdate: $hook, afterUpdate: $hook, beforeScaleDown: $hook}"
is "a patch adds hooks" "tools:1 tools:1 tools:1" "$(set_of db | convert -p "spec: {$hooks}" | values image)"
is "also a second time" "$(set_of db | convert -p "spec: {$hooks}")" \
    "$(set_of db '' "updateStrategy: {}, $hooks" | convert | convert db -p "spec: {$hooks}")"
short='{fromContainer: db, command: [sh], labels: {a: b}}'
hook_after() { # old new
    set_of db | convert -p "spec: {hooks: {afterUpdate: $1}}" -p "spec: {hooks: {afterUpdate: $2}}" |
        gojq --yaml-input -r '.spec.hooks.afterUpdate | keys | join(" ")'
}
is "the short form replaces a template" "command fromContainer labels timeoutSeconds" "$(hook_after "$hook" "$short")"
is "and the other way round" "template timeoutSeconds" "$(hook_after "$short" "$hook")"
refuses "a mistyped hook" "spec.hooks.beforeUpgrade" "$(set_of db)" -p "spec: {hooks: {beforeUpgrade: $hook}}"
refuses "also in the input" "spec.hooks.beforeUpgrade" "$(set_of db '' "hooks: {beforeUpgrade: $hook}")"
is "a chart's stray fields" NeoSet "$(set_of db '' 'strategy: {}, updateStrategy: {rollingUpdate: {maxSurge: 1}}' | convert | values kind)"

# Helm 4 discards the stderr of its plugin. script(1) provides a terminal.
mistyped="'$build/neosetctl' convert -f '$scratch/db.yaml' -p 'spec: {replica: 1}' 2>/dev/null"
is "an error under Helm 4" 1 "$(HELM_PLUGIN_NAME=neoset script -qc "$mistyped" /dev/null </dev/null | grep -c spec.replica)"
is "not under another plugin" 0 "$(HELM_PLUGIN_NAME=other script -qc "$mistyped" /dev/null </dev/null | grep -c spec.replica)"
in_ci() { HELM_PLUGIN_NAME=neoset setsid -w "$build/neosetctl" convert "$@" >"$scratch/out"; }
in_ci -f "$scratch/db.yaml" -p 'spec: {replica: 1}'
is "without a terminal, the reason is in the output" "0 1" "$? $(grep -c '^--- neoset refused: .*spec.replica' "$scratch/out")"
refuses "which is no YAML" "line 1" "$(cat "$scratch/out")"
in_ci --mistyped
is "so is a usage error" "0 1" "$? $(grep -c '^--- neoset refused: .*--mistyped' "$scratch/out")"
in_ci -f "$scratch/db.yaml"
is "a success is as anywhere" "0 $(convert -f "$scratch/db.yaml")" "$? $(cat "$scratch/out")"

# Folded values, as Helm 4 writes them for a post-renderer. tests/e2e/helm-plugin has random ones, with Helm itself.
from_helm='postrenderer.helm.sh/postrender-filename: db/templates/a.yaml'
folded() { # annotations lines
    printf -- '---\napiVersion: v1\nkind: ConfigMap\ndata:\n  é: %b  last: a\nmetadata:\n  annotations:\n    %s\n' "$2" "$1"
}
value_of() { convert | gojq --yaml-input -c '.data["é"]' | paste -sd ' '; }
script='>\n    exec db \\\n\n      --port 1\n'
is "a folded script" '"exec db \\\n  --port 1\n"' "$(folded "$from_helm" "$script" | value_of)"
is "is written with |" 1 "$(folded "$from_helm" "$script" | convert | grep -c 'é: |$')"
is "only in Helm 4's documents" '"exec db \\\n\n  --port 1\n" "exec db \\\n  --port 1\n" "exec db \\\n\n  --port 1\n"' \
    "$({ folded 'a: b' "$script" && folded "$from_helm" "$script" && folded 'a: b' "$script"; } | value_of)"
is "a value that begins indented" '" a\nb\nc"' "$(folded "$from_helm" '>2-\n     a\n    b\n    c\n' | value_of)"
is "one that keeps its last lines" '"a\nb\n\n"' "$(folded "$from_helm" '&x >+ # >\n    a\n\n    b\n\n\n' | value_of)"
is "one that another program has wrapped" '"a b\n"' "$(folded "$from_helm" '>\n    a\n    b\n' | value_of)"
is "a literal value" '"a\n\n  b\n"' "$(folded "$from_helm" '|\n    a\n\n      b\n' | value_of)"
refuses "a syntax error beside one" "line 9" "$(folded "$from_helm" "$script  @\n")"

labelled() { set_of "$1" "$2" | sed "s/template: {/&metadata: {labels: {app: db, instance: $1}}, /"; } # name metadata
service() { printf -- '---\n{apiVersion: v1, kind: Service, metadata: {name: %s, %s}, spec: {selector: {app: db, instance: %s}}}\n' "$1" "$2" "$1"; }
{
    labelled a '' && service a 'namespace: prod' && labelled b 'namespace: prod' && service b '' && labelled c 'namespace: prod' &&
        service c 'namespace: prod' && labelled d 'namespace: prod' && service d 'namespace: test' && labelled e ''
} | convert >/dev/null
is "each set finds its own Service" "d e" "$(sed -n 's/.*no Service selects the pods of NeoSet \(.\),.*/\1/p' "$scratch/errors" | xargs)"

roles=$(set_of db-primary && set_of db-read && set_of exporter)
ordered() { echo "--patch=spec: {updateStrategy: {order: $1}}"; }
is "an order" "NeoSet NeoSet NeoSet" "$(convert "$(ordered '[read, primary]')" <<<"$roles" | values kind)$(cat "$scratch/errors")"
refuses "an entry that matches no set" "db-primary would wait for db-replica," "$roles" "$(ordered '[replica, primary]')"
refuses "a list that matches no set" "no set whose name ends in an entry" "$(set_of db)" "$(ordered '[read, primary]')"
refuses "endings after different prefixes" "would wait for shop-arbiter," "$(set_of shop-db && set_of shop-db-arbiter)" "$(ordered '[arbiter, db]')"
refuses "a member in another namespace" "would wait for db-read," "$(set_of db-primary 'namespace: a' && set_of db-read 'namespace: b')" \
    "$(ordered '[read, primary]')"
half=$(convert db-primary "$(ordered '[read, primary]')" <<<"$roles")
refuses "opposite lists" "would wait for each other" "$half" db-read "$(ordered '[primary, read]')"
is "one set of a group" "NeoSet" "$(set_of db-read | convert "$(ordered '[read, primary]')" | sed -n 's/^kind: //p; /release/p')"
releases() { convert "$(ordered '[read, primary]')" "$@" | values apps.neo.io/release; }
read -r release _ < <(releases <<<"$roles")
is "a group has one release" "$release $release" "$(releases <<<"$roles" | grep '^templates-')"
is "the release of an incomplete group" "" "$(values apps.neo.io/release <<<"$half")"
is "a second convert completes the group" "$release $release" "$(releases db-read <<<"$half")"
is "another template makes another release" 1 "$(releases <<<"${roles/'name: db}'/'name: other}'}" | grep -v "$release" | grep -c templates-)"
is "a user's own release" mine "$({ set_of db-primary 'annotations: {apps.neo.io/release: mine}' && set_of db-read; } | releases)"
for order in '[]' '[read]' '[read, read]' '[read, ""]' '[Read, primary]' "[$(seq -s, -f 'z%g' 17)]"; do
    refuses "the order $order" "must list 2 to 16 distinct endings" "$roles" "$(ordered "$order")"
done
convert db-primary "$(ordered '[read, primary]')" <<<"$roles" >/dev/null
is "a member that stays a StatefulSet" "0 1" "$? $(grep -c 'NeoSet db-read is not in the output' "$scratch/errors")"

refuses "a name that no NeoSet may have" "has a dot" "$(set_of a && set_of b.c)"
refuses "a set without a name" "metadata.name is missing" '{apiVersion: apps/v1, kind: StatefulSet}'
refuses "a set without a spec" "spec is missing" '{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: a}}'
refuses "broken YAML" "standard input" "$(set_of db)"$'\n---\na: ['
refuses "no input, as after a failed render" "there is no object in standard input" ''

# Every command that reads manifests refuses input past a limit with exit code 2.
seq -f '---'$'\n''{apiVersion: v1, kind: A, metadata: {name: a%g}}' 10001 >"$scratch/many.yaml"
truncate -s 65M "$scratch/large.yaml"
for command in convert "resize declared" "resize job"; do
    for file in many large; do
        # shellcheck disable=SC2086 # one or two words
        ctl $command -f "$scratch/$file.yaml" >/dev/null
        is "$command with $file.yaml" "2 1" "$? $(grep -c 'more than' "$scratch/errors")"
    done
done
claims='selector: {matchLabels: {a: b}}, volumeClaimTemplates: [{metadata: {name: d}, spec: {resources: {requests: {storage: 1Gi}}}}]'
job_ports() { set_of db '' "$claims" | ctl resize job -n prod -f - "$@" | values port; }
is "another port of the API server" "53 53 443 6443 8443" "$(job_ports --api-port 8443)"
is "one that is allowed anyway" "53 53 443 6443" "$(job_ports --api-port 6443)"
pod_rules() { # label [flag]
    echo "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {$claims, template: {metadata: {labels: {$1: shop}}}}}" |
        ctl resize job -n prod -f - "${@:2}" | grep -cE '^ *- "?pods"?$'
}
is "the Job has no access to pods" 0 "$(pod_rules app)"
is "pods that Argo CD may track" "1 1" "$(pod_rules app.kubernetes.io/instance) $(pod_rules argocd.argoproj.io/instance)"
is "--protect-pods" 1 "$(pod_rules app --protect-pods)"
is "--protect-pods=false" 0 "$(pod_rules app.kubernetes.io/instance --protect-pods=false)"
for port in 0 65536 https; do
    set_of db '' "$claims" | ctl resize job -n prod -f - --api-port $port >/dev/null
    is "--api-port $port" "64 1" "$? $(grep -c 'is not a port' "$scratch/errors")"
done
for i in {1..2000}; do set_of "db$i" '' "$claims"; done | ctl resize job -n prod -f - >/dev/null
is "too many sets for one Job" "2 1" "$? $(grep -c 'too many for one Job' "$scratch/errors")"

init_warnings() { # the init container's fields [more spec] [more containers] [more of the pod]
    convert >/dev/null <<<"{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {${2:-}
        template: {spec: {initContainers: [{name: chown, $1}], containers: [{name: db, image: 'db:1'}, ${3:-}], ${4:-}}}}}"
    grep -c 'Each new tag will recreate.*init container chown.*in-place.md' "$scratch/errors"
}
is "an init container with the same image" 1 "$(init_warnings "image: 'db:1'")"
is "no advice to keep the results of one that writes configuration" "0 1" \
    "$(init_warnings "image: 'db:1', envFrom: [{configMapRef: {name: db}}], volumeMounts: [{name: data, mountPath: /data}]"
    ) $(grep -c 'Each new tag will recreate' "$scratch/errors")"
warns_without_advice() { is "no advice if $1" "0 1" "$(init_warnings "${@:2}") $(grep -c 'Each new tag will recreate' "$scratch/errors")"; }
warns_without_advice "a preStop recreates the pod anyway" "image: 'db:1'" '' "{name: b, image: 'db:1', lifecycle: {preStop: {exec: {command: [a]}}}}"
warns_without_advice "another controller's gate does" "image: 'db:1'" '' '' 'readinessGates: [{conditionType: example.com/lb}]'
warns_without_advice "a second init container does" "image: 'db:1'}, {name: b, image: 'db:1', volumeMounts: [{name: c, mountPath: /c}]" '' '' \
    'volumes: [{name: c, emptyDir: {}}]'
is "two init containers that set owners" 1 "$(init_warnings "image: 'db:1'}, {name: b, image: 'db:1'")"
is "with another image" 0 "$(init_warnings "image: 'busybox:1'")"
is "a sidecar" 0 "$(init_warnings "image: 'db:1', restartPolicy: Always")"
is "its results are kept" 0 "$(init_warnings "image: 'db:1'" 'updateStrategy: {inPlaceUpdateStrategy: {keepInitResults: [chown]}},')"
is "OnDelete keeps no pod anyway" 0 "$(init_warnings "image: 'db:1'" 'updateStrategy: {type: OnDelete},')"

report
