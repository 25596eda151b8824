#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What no test server enforces of the files in deploy/: a NetworkPolicy, and the PromQL of Google's managed Prometheus.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
build=${NEOSET_BUILD:-build/gcc}
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
need gojq

# --- the MySQL example ---

example=deploy/examples/mysql.yaml
part() { gojq --yaml-input -c "select(.kind == \"$1\") | $2" $example; } # KIND FILTER
sources_of() { part NetworkPolicy "[.spec.ingress[] | select(.ports // [{port: $1}] | any(.port == $1)) | .from // \"anywhere\"] | flatten"; } # PORT
group_port=$(sed -n 's/.*--group-replication-local-address="[^:]*:\([0-9]*\)".*/\1/p' $example)
members=$(part NeoSet .spec.selector)

is "the policy selects the members" "$members" "$(part NetworkPolicy .spec.podSelector)"
is "who reaches the group's port" "[{\"podSelector\":$members}]" "$(sources_of "$group_port")"
is "who reaches the Service's port" '["anywhere"]' "$(sources_of "$(part Service '.spec.ports[0].port')")"

blocks_a_hook() { # FILTER for the NetworkPolicy
    gojq --yaml-input "if .kind == \"NetworkPolicy\" then $1 elif .kind == \"NeoSet\" then
        .apiVersion = \"apps/v1\" | .kind = \"StatefulSet\" | del(.spec.hooks, .spec.updateStrategy) else . end" $example |
        "$build/neosetctl" convert -p "$(part NeoSet '{spec: {hooks: .spec.hooks}}')" 2>&1 >/dev/null | grep -c -m 1 'NetworkPolicy mysql'
}
is "the policy admits the hooks" 0 "$(blocks_a_hook .)"
is "its first rule alone would not" 1 "$(blocks_a_hook '.spec.ingress |= .[:1]')"

# --- the alert rules ---

is "regular expressions on a metric's name" "" "$(grep -E '__name__ *[=!]~' deploy/{,recorder/}alerts.yaml)"

report
