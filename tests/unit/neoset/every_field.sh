#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A field that is added to the CRD must also reach the NeoSet of tests/e2e/every-field, `convert`, and, if it is a pod
# template or names an object, tools/kustomize-references.
set -u
cd "$(dirname "$0")/../../.." || exit 1
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
# shellcheck source=../../lib/kubectl.sh
. tests/lib/kubectl.sh
build=${NEOSET_BUILD:-build/gcc}
set=tests/e2e/every-field-app/set.yaml
short=$(gojq --yaml-input -c -s '.[1] as $short | .[0] | .spec.hooks[] |= del(.template) + $short' $set tests/e2e/every-field-app/short-hooks.yaml)

# Runs the filter on each field of spec, as {path, schema}. It leaves out the fields of a pod that the CRD lists without a type.
# Those pass through unread, and tests/e2e/schema/listed-fields checks them.
crd_fields() {
    gojq --yaml-input -r 'def fields($path): {$path, schema: .},
            ((.properties // .items.properties // {}) | to_entries[] | .key as $key | .value | fields("\($path)/\($key)"));
        .spec.versions[0].schema.openAPIV3Schema.properties.spec | fields("spec") |
        select(.schema | .type or .anyOf) | '"$1" deploy/crd.yaml | sort -u
}
set_fields() { gojq --yaml-input -r 'paths | map(strings) | join("/")' "$set" <(echo "$short") | sort -u; }

is "the fields that $set lacks: only the forbidden ones" "spec/template/spec/activeDeadlineSeconds spec/template/spec/ephemeralContainers" \
    "$(comm -23 <(crd_fields .path) <(set_fields) | xargs)"

# Any free text outside the pod templates may be the name of an object, except for these. The endings in order survive a prefix.
not_names='/(matchExpressions|metadata)/|/(apiVersion|apiGroup|kind|volumeMode|accessModes|keepInitResults|fromContainer|order|command|env/name)$'
is "the list of tools/kustomize-references" "" "$(diff <(tools/kustomize-references --fields | sort) <(
    crd_fields 'select(.schema.properties.spec.properties.containers or (.path | test("^spec/hooks/[^/]*/env$")) or
        ((.path | test("/template/|'"$not_names"'") | not) and (.schema.items // .schema | .type == "string" and .enum == null))) | .path'
))"
is "references.yaml is current" "" "$(tools/kustomize-references | diff - deploy/kustomize/allow-delete/references.yaml)"

spec_of() { gojq --yaml-input -c .spec "$@"; }
convert_with() { # spec; the input gets the other set of its order
    { cat && echo --- && gojq --yaml-input -c 'select(.metadata.name == "arbiter")' tests/e2e/every-field-app/others.yaml; } |
        "$build/neosetctl" convert db -p "{\"spec\": $1}" | gojq --yaml-input -c 'select(.metadata.name == "db").spec'
}
is "a patch sets every field" "$(spec_of $set)" \
    "$(convert_with "$(spec_of $set)" <<<'{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {}}')"
is "and those of short hooks" "$(spec_of <<<"$short")" "$(convert_with "$(spec_of <<<"$short")" <$set)"

# The values of the set that name an object of others.yaml, after a prefix and the Component.
names_after_kustomize() { # apiVersion kind [file]
    gojq --yaml-input --arg apiVersion "$1" --arg kind "$2" '. + {$apiVersion, $kind}' "${3:-$set}" >"$work/base/set.json"
    "$kubectl" kustomize "$work/top" | gojq --yaml-input -r 'select(.kind == "NeoSet") | .spec | .. | objects |
        (.serviceName, .serviceAccountName, .podDisruptionBudget, .secretName,
            (.configMap, .configMapRef, .configMapKeyRef, .secretRef, .secretKeyRef, .imagePullSecrets[]?).name) | strings' |
        sort -u | xargs
}
kubectl=$(find_kubectl) skipped=", 3 skipped"
if [ -n "$kubectl" ]; then
    work=$(mktemp -d) skipped=
    trap 'rm -rf "$work"' EXIT
    mkdir "$work/base" "$work/top"
    cp -R deploy/kustomize "$work/neoset"
    cp tests/e2e/every-field-app/others.yaml "$work/base"
    echo '{namePrefix: prod-, resources: [set.json, others.yaml]}' >"$work/base/kustomization.yaml"
    echo '{resources: [../base], components: [../neoset]}' >"$work/top/kustomization.yaml"
    names="prod-config prod-db prod-password prod-shared"
    is "the names in a converted StatefulSet" "$names" "$(names_after_kustomize apps/v1 StatefulSet)"
    is "the names in a NeoSet" "$names" "$(names_after_kustomize apps.neo.io/v1alpha1 NeoSet)"
    is "the names in short hooks" "$names" "$(names_after_kustomize apps/v1 StatefulSet <(echo "$short"))"
fi

echo "$passed passed, $failed failed$skipped"
[ "$failed" -eq 0 ]
