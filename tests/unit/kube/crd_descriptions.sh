#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Every field of the CRDs has a description for `kubectl explain`, and each CRD still fits a client-side `kubectl apply`.
set -u
cd "$(dirname "$0")/../../.." || exit 1
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
need gojq
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh

crds() { gojq --yaml-input -r "$1" deploy/crd.yaml deploy/gitlabcore/crd.yaml 2>&1 | paste -sd ' '; }

# The API server describes apiVersion, kind and metadata itself.
# shellcheck disable=SC2016 # jq's variables
undescribed='
    def fields($path):
        (.properties // {} | to_entries[] | "\($path).\(.key)" as $field | .value |
            (select(.description // "" | test("\\S") | not) | $field), fields($field)),
        ((.items, .additionalProperties) | objects | fields($path));
    .spec.names.kind as $kind | .spec.versions[].schema.openAPIV3Schema | del(.properties["apiVersion", "kind", "metadata"]) |
        (select(.description == null) | $kind), fields($kind)'

is "the CRDs" "NeoSet GitLabCore GitLabSecrets" "$(crds .spec.names.kind)"
is "fields without a description" "" "$(crds "$undescribed")"
is "a missing description is found" "NeoSet.status.conditions.reason GitLabCore.status.conditions.reason GitLabSecrets.status.conditions.reason" \
    "$(crds "del(.spec.versions[].schema.openAPIV3Schema.properties.status.properties.conditions.items.properties.reason.description) | $undescribed")"
# kubectl copies the whole manifest into an annotation, and the annotations of an object may have 256 KiB.
is "CRDs that are too large" "" "$(crds 'select(tojson | utf8bytelength > 250 * 1024) | .metadata.name')"

report
