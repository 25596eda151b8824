#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Tab completion: the names that neosetctl reads from kubesim, and what Tab does in each installed shell, on a terminal.
# shellcheck disable=SC2016,SC2088 # the lines are typed into another shell
set -u
cd "$(dirname "$0")/../../.." || exit 1
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
build=$(realpath "${NEOSET_BUILD:-build/gcc}")
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
need gojq script
start_kubesim --crd deploy/crd.yaml
export XDG_STATE_HOME=$scratch PATH=$build:$PATH
cd "$scratch" || exit 1
skipped=0

offers() { is "${*:2}" "$1" "$(neosetctl __complete "${@:2}" 2>&1 | xargs)"; } # wanted word...
workload() { # apiVersion kind namespace name
    printf -- '---\n{apiVersion: %s, kind: %s, metadata: {namespace: %s, name: %s}, spec: {selector: {matchLabels: {a: b}},\n' "$@"
    printf ' template: {metadata: {labels: {a: b}}, spec: {containers: [{name: db, image: db}]}}}}\n'
}
edit_kubeconfig() { gojq --yaml-input "$1" "$KUBECONFIG"; }

{
    echo '{apiVersion: v1, kind: Namespace, metadata: {name: prod}}'
    workload apps.neo.io/v1alpha1 NeoSet default mysql
    workload apps.neo.io/v1alpha1 NeoSet default redis
    workload apps.neo.io/v1alpha1 NeoSet prod orders
    workload apps/v1 StatefulSet default legacy
} | neosetctl apply -f - >/dev/null
edit_kubeconfig '.contexts += [.contexts[0] | .name = "arn:eks/prod" | .context.namespace = "prod"]' >"two contexts"

offers "mysql redis :4" status ""
offers "redis :4" set image r
offers ":4" set image redis ""
offers "orders :4" undo -n prod ""
offers "orders :4" --namespace=prod why ""
offers "orders :4" get --kubeconfig "~/two contexts" --context arn:eks/prod ""
offers "neo/mysql :4" pause neo/m
offers "statefulset/legacy :4" adopt ""
offers "sts/legacy :4" adopt sts/
offers "mysql redis :4" adopt --undo ""
offers ":4" pause sts/
offers "neoset/mysql :4" settle --as applied neoset/m
offers "prod :4" status -n p
offers ":4" convert ""

audit_offers() { is "neoset-audit ${*:2}" "$1" "$(timeout 20 neoset-audit __complete "${@:2}" 2>&1 | xargs)"; } # wanted word...
audit_offers "statefulset/legacy neoset/mysql neoset/redis neoset/orders :4" list --from-cluster --for ""
audit_offers "neo/orders :4" postmortem --kubeconfig "~/two contexts" -n prod --for neo/
audit_offers "NeoSet/mysql :4" list --from-cluster --for=NeoSet/m
audit_offers "statefulset/legacy :4" postmortem --reconstruct --for ""
audit_offers ":4" list --from-cluster --for nonsense/
audit_offers ":4" list --context missing --for ""
audit_offers ":4" list --journal missing.db --for ""

# Every failure is silent.
offers ":4" status gitlabcore/
offers ":4" status --kubeconfig missing ""
offers ":4" status --context missing ""
offers ":4" status -n .. ""
edit_kubeconfig '.clusters[0].cluster.server |= sub("http:"; "https:") | .users[0].user = {exec: {command: "sh",
    apiVersion: "client.authentication.k8s.io/v1beta1", args: ["-c", "echo $$ >plugin; echo log in >&2; exec sleep 600"]}}' >login
is "a plugin that waits for a login" ":4" "$(timeout 20 neosetctl __complete status --kubeconfig login "" 2>&1)"
is "the plugin is stopped" "1" "$(timeout 20 tail --pid "$(cat plugin)" -s 0.1 -f /dev/null && wc -l <plugin)"
kill -STOP "$server"
is "a server that does not respond" ":4" "$(timeout 20 neosetctl __complete status "" 2>&1)"
audit_offers ":4" list --from-cluster --for ""
kill -CONT "$server"

mkdir bin functions
ln -s "$build/neosetctl" bin/kubectl-neoset
ln -s "$build/neosetctl" bin/kubectl_complete-neoset
is "the plugin leaves kubectl's completion alone" "complete -F _kubectl_neoset kubectl-neoset" "$(bin/kubectl-neoset completion bash | tail -n 1)"
if [ -n "$kubectl" ]; then
    is "kubectl neoset" "orders :4" "$(PATH=$scratch/bin:$PATH "$kubectl" __complete neoset status -n prod "" 2>/dev/null | xargs)"
else
    skipped=$((skipped + 1))
fi

# Each line is typed, then Tab is pressed. The second column is the line afterwards.
table='neosetctl hist|neosetctl history
neosetctl resize conv|neosetctl resize converge
neosetctl undo --to-r|neosetctl undo --to-revision
neosetctl get -o y|neosetctl get -o yaml
neosetctl get --output=y|neosetctl get --output=yaml
neosetctl status my|neosetctl status mysql
neosetctl status --namespace=pr|neosetctl status --namespace=prod
neosetctl status -n prod |neosetctl status -n prod orders
neosetctl why --kubeconfig ~/two\ contexts --context="arn:eks/prod" |neosetctl why --kubeconfig ~/two\ contexts --context="arn:eks/prod" orders
neosetctl adopt |neosetctl adopt statefulset/legacy
neosetctl plan -f manif|neosetctl plan -f manifest.yaml
neosetctl plan --filename=manif|neosetctl plan --filename=manifest.yaml
neosetctl status manif|neosetctl status manif
neosetctl status -n "$(touch ran)" x|neosetctl status -n "$(touch ran)" x
neoset-audit export op|neoset-audit export operations'
touch manifest.yaml

# The setup binds Ctrl-T to append the line to the file "lines" and clear it. The keys wait for the file "ready", which the
# shell makes once its line editor has the terminal.
press_tab() { # what command
    rm -f lines ready
    {
        for ((i = 0; i < 200; i++)); do [ -e ready ] || sleep 0.1; done
        cut -d '|' -f 1 <<<"$table" | while IFS= read -r line; do printf '%s\t\024' "$line"; done
        echo exit
    } | TERM=xterm SHELL=/bin/sh timeout 120 script -qc "$2" /dev/null >terminal
    is "$1" "" "$(diff <(cut -d '|' -f 2 <<<"$table") <(sed 's/ *$//' lines))"
    is "$1 evaluates nothing" "" "$(find . -name ran)"
}

cat >bashrc <<'END'
set -u
source <(neosetctl completion bash)
source <(neoset-audit completion bash)
bind -x '"\C-t": printf "%s\n" "$READLINE_LINE" >>lines; READLINE_LINE='
touch ready
END
press_tab bash "bash --rcfile bashrc -i"

if command -v zsh >/dev/null; then
    neoset-audit completion zsh >functions/_neoset-audit
    cat >.zshrc <<'END'
fpath=(~/functions $fpath)
autoload -U compinit && compinit -u -D
record() { print -r -- $BUFFER >>lines; BUFFER= }
zle-line-init() { touch ready }
zle -N record && zle -N zle-line-init && bindkey '^T' record
END
    neosetctl completion zsh >functions/_neosetctl
    press_tab "zsh, from fpath" "zsh -d -i"
    rm functions/*
    echo 'source <(neosetctl completion zsh); source <(neoset-audit completion zsh)' >>.zshrc
    press_tab "zsh, sourced" "zsh -d -i"
else
    skipped=$((skipped + 1))
fi

if command -v fish >/dev/null; then
    # Without this directory, fish starts to index every man page in the background.
    mkdir -p .local/share/fish/generated_completions .cache/fish/generated_completions
    cat >setup.fish <<'END'
neosetctl completion fish | source
neoset-audit completion fish | source
set fish_autosuggestion_enabled 0
bind \ct 'commandline >>lines; commandline ""'
function fish_prompt; touch ready; end
END
    press_tab fish "fish -i -C 'source setup.fish'"
else
    skipped=$((skipped + 1))
fi

echo "$passed passed, $failed failed, $skipped skipped"
[ "$failed" = 0 ]
