#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The commands that neosetctl suggests keep --kubeconfig and --context, and run as printed.
set -u
cd "$(dirname "$0")/../../.." || exit 1
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
build=$(realpath "${NEOSET_BUILD:-build/gcc}")
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
need gojq
start_kubesim --crd deploy/crd.yaml
export XDG_STATE_HOME=$scratch PATH=$build:$PATH
neosetctl apply -f deploy/example.yaml >/dev/null
cd "$scratch" || exit 1
gojq --yaml-input '.contexts[0].name = "prod" | del(."current-context")' "$KUBECONFIG" >'my config'
export KUBECONFIG=$scratch/missing

ctl() { neosetctl "$@" --kubeconfig 'my config' --context prod 2>&1; }
suggests() { # PROGRAM COMMAND ARGUMENT...
    local output hint="$1 --kubeconfig 'my config' --context prod $2"
    output=$(ctl "${@:3}")
    is "${*:3}" "$hint" "$(grep -oF -m 1 "$hint" <<<"$output" || echo "$output")"
}

suggests kubectl 'get lease' status mysql
suggests kubectl 'get lease' why mysql
suggests kubectl 'get statefulsets' adopt statefulset/missing
suggests neosetctl 'status mysql' restart mysql
ctl pause mysql >/dev/null
is "a hint runs" 'neoset/mysql resumed' "$(ctl set image mysql mysql=mysql:9 | sed -n 's/.*to resume: //p' | sh)"
echo "$passed passed, $failed failed"
[ "$failed" = 0 ]
