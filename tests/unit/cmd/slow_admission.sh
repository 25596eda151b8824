#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# neosetctl under slow admission. The cases wait in real time, so they run side by side.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

start() { # NAME FAULT COMMANDS
    tools/neoset-sandbox --faults "$2" timeout 400 bash -ec "neosetctl apply -f deploy/example.yaml; $3; echo finished" >"$scratch/$1" 2>&1 &
}

# The first attempt and the retry together take longer than the default of --request-timeout.
start edit admission=27s,verb=patch,resource=neosets/,dry=0,nth=2,times=2 \
    'neosetctl status mysql -w; neosetctl pause mysql'
start replace admission=6s,resource=pods/eviction,times=0 \
    'neosetctl status mysql -w; neosetctl replace mysql-1 --yes'
start why admission=30s,verb=create,resource=pods,dry=0,times=0 \
    'until neosetctl why mysql | grep "admission is slow"; do sleep 2; done'
wait

is "an edit is written" finished "$(tail -n 1 "$scratch/edit")"
is "and warns once" 1 "$(grep -c 'admission is slow' "$scratch/edit")"
is "replace evicts after a slow dry run" finished "$(tail -n 1 "$scratch/replace")"
is "why says that admission is slow" finished "$(tail -n 1 "$scratch/why")"
report
