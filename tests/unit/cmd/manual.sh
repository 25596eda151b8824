#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The manual against the programs: the controller's flags, the complete manifest of rollouts.md with its commands on kubesim,
# and the columns of the tables that the pages show.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
build=${NEOSET_BUILD:-build/gcc}
docs=deploy/docs
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
need kubectl
start_kubesim --crd deploy/crd.yaml --kubelet ok --volumes
PATH=$(realpath "$build"):$(dirname "$(realpath -s "$kubectl")"):$PATH
export XDG_STATE_HOME=$scratch NEOSET_JOURNAL=$scratch/journal.db

# What is wanted comes from a page, so it is empty if the page no longer has it.
is_as_written() { # WHAT WANTED GOT
    if [ -n "$2" ]; then is "$@"; else count_failure "$1: the page lacks it"; fi
}

# --- the flags ---

# commands.md is generated from --help, and has all flags and their defaults.
while read -r flag; do
    is_as_written "the flag $flag of controller.md exists" "$flag" "$(neoset-controller --help | grep -oE -m 1 -e "^  (-., |    )?$flag( |$)" | grep -o -e "$flag")"
done < <(grep -oE -e '--[a-z][a-z-]+' $docs/reference/controller.md | sort -u)

# --- the manifest ---

block() { # LANGUAGE
    awk -v fence='```'"$1" '/^## / { here = $0 == "## A complete manifest" }
        /^```/ { inside = $0 == fence; next } here && inside' $docs/rollouts.md
}
pods() { kubectl get pods -l app=db -o jsonpath="{range .items[*]}$1 {end}"; }

neoset-controller --no-lease --listen none 2>"$scratch/controller.log" &
controller=$!
trap 'kill $controller; wait $controller; stop_kubesim' EXIT
kubectl apply -f tools/kubesim/storage-class.yaml >/dev/null
block yaml >"$scratch/db.yaml"
while read -r command; do
    output=$(env -C "$scratch" timeout 300 sh -c "$command" 2>&1 </dev/null) && output=succeeds
    is "$command" succeeds "$output"
done < <(block sh)
is "each pod was updated and rolled back in place" "redis:7.4/2 redis:7.4/2 redis:7.4/2 " \
    "$(pods '{.spec.containers[0].image}/{.status.containerStatuses[0].restartCount}')"

gitlabcore=$(sed -n '/^apiVersion: apps.gitlab.com/,/^```/p' $docs/gitlab.md | sed '$d')
example=$(sed -n '/^apiVersion/,$p' deploy/gitlabcore/example.yaml)
is_as_written "the guide's GitLabCore is the start of the example" "$gitlabcore" "${example:0:${#gitlabcore}}"

# --- the tables ---

# A page may lack a column that a later version has added, because those go last.
for page in rollouts history reference/postmortem; do
    while IFS= read -r command && read -r header; do
        header=$(tr -s ' ' <<<"$header")
        [[ $command != *neoset[c-]* || $command = *' -o '* ]] || command+=' -o short' # the pages show a terminal
        actual=$(env -C "$scratch" sh -c "$command" 2>/dev/null </dev/null | sed -n 1p | tr -s ' ')
        is_as_written "the columns of '$command' in $page.md" "$header" "${actual:0:${#header}}"
    done < <(awk '/^[A-Z]+  +[A-Z]/ && previous ~ /^\$ / { print substr(previous, 3); print } { previous = $0 }' $docs/$page.md)
done

report
