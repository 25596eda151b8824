#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# neoset-sandbox: what works in it, what it leaves alone, and that nothing outlives it. Also the restarted controller's log.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
# shellcheck source=../../lib/kubectl.sh
. tests/lib/kubectl.sh
kubectl=$(find_kubectl)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
export HOME=$scratch/home TMPDIR="$scratch/tmp dir"
export KUBECONFIG=$HOME/config NEOSET_JOURNAL=$HOME/journal.db XDG_STATE_HOME=$HOME/state
mkdir "$HOME" "$TMPDIR"
echo "export KUBECONFIG=$KUBECONFIG" >"$HOME/.bashrc"

sandbox() { tools/neoset-sandbox "$@" 2>"$scratch/errors"; }
eventually() {
    local deadline=$((SECONDS + 120))
    until "$@" || [ $SECONDS -ge $deadline ]; do sleep 0.1; done
}
export -f eventually
refuses() { # EXIT-CODE WORDS ARGUMENT...
    sandbox "${@:3}"
    is "exit code of ${*:3}" "$1" $?
    is "error of ${*:3}" "$2" "$(grep -oFm 1 -e "$2" "$scratch/errors")"
}

is "a command has the standard streams and the exit code" "input 7" "$(echo -n 'input ' | sandbox sh -c 'cat; exit 7'; echo $?)"
is "it says what is simulated" 1 "$(grep -c 'No container really runs' "$scratch/errors")"
refuses 64 'unknown option --bad' --bad
refuses 64 '--dir needs a value' --dir
refuses 64 'only inside a sandbox' --kill
refuses 1 'is not empty' --dir "$HOME" true
refuses 1 'kubesim did not start' --faults nonsense true
refuses 127 'command not found' no-such-command
refuses 1 'already running' neoset-sandbox --start
refuses 1 'not running' neoset-sandbox --kill --kill

sandbox --history-only --dir "$scratch/recorded" >"$scratch/history" <<'END'
echo '{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {serviceName: db, selector: {matchLabels: {app: db}},
    template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: "db:1"}]}}}}' | sed '1i ---' | neosetctl apply -f - >&2
is_recorded() { neoset-audit list --for sts/db --kind scale -o jsonl | grep completed; }
eventually is_recorded
END
is "it records a StatefulSet" 1 "$(wc -l <"$scratch/history")"

RECORDED=$scratch/recorded/journal.db sandbox >"$scratch/elsewhere" <<'END'
record() { "${NEOSET_BUILD:-build/gcc}/neoset-controller" --history-only --once --journal "$RECORDED" "$@" 2>&1; }
record | grep -o 'another API server'
sed -E 's/(name|cluster|user|context): kubesim/\1: other/' "$KUBECONFIG" >"$KUBECONFIG.other"
record --kubeconfig "$KUBECONFIG.other" --context other | grep -o 'name that context'
record --context "$(sed -n 's/^current-context: //p' "$KUBECONFIG")" | grep -o 'recorded the current state'
sed -i s/127.0.0.1/localhost/ "$KUBECONFIG.other"
record --kubeconfig "$KUBECONFIG.other" --context other | grep -o 'of context other'
END
is "a recorder changes servers only with the recorded context or UIDs" \
    'another API server name that context recorded the current state of context other' "$(xargs <"$scratch/elsewhere")"

sandbox --faults late=600s,verb=create,resource=pods,dry=0 >"$scratch/refusal" <<'END'
neosetctl apply -f deploy/example.yaml >&2
is_open() { neoset-audit in-doubt -o jsonl | grep -q create-pod; }
eventually is_open
neoset-sandbox --kill
"${NEOSET_BUILD:-build/gcc}/neoset-controller" --history-only --once 2>&1 | grep -o 'has open steps'
is_open && echo 'and keeps them'
END
is "a recorder refuses a journal with open steps" 'has open steps and keeps them' "$(xargs <"$scratch/refusal")"

recovery_after() { # FAULT
    sandbox --dir "$scratch/$1" --faults "$1,verb=create,resource=pods,name=mysql-0,dry=0" >/dev/null <<'END'
neosetctl apply -f deploy/example.yaml
is_open() { neoset-audit in-doubt -o jsonl | grep -q create-pod && grep -q '"create".*"pods".*"mysql-0"' "$NEOSET_SANDBOX/audit.log"; }
eventually is_open
neoset-sandbox --kill --start
eventually grep -q 'recovered.*create-pod' "$NEOSET_SANDBOX/controller.log"
END
    sed -nE 's/.* (Pod.*: recovered step) [0-9]+/\1/p' "$scratch/$1/controller.log"
}
is "a restart logs the step that it recovered" \
    "Pod/default/mysql-0: recovered step (create-pod): applied; the object shows the write, so it is not sent again" "$(recovery_after slow=60s)"

# shellcheck disable=SC2016 # Markdown
sed -n '/^```sh/,/^```/{/^```/!p}' deploy/docs/sandbox.md >"$scratch/manual.sh"
mkdir "$scratch/work"
sandbox env -C "$scratch/work" timeout 600 bash -e "$scratch/manual.sh" >"$scratch/manual.out"
is "the commands of sandbox.md succeed" 0 $?
is "and complete a rollout and a resize" "resize rollout" "$(grep -w completed "$scratch/manual.out" | grep -owE 'rollout|resize' | sort -u | xargs)"
is "and export the update of each pod" 3 "$(grep -c '"pod-updated"' "$scratch/work/events.csv")"

# The command is interrupted once its write has failed often enough.
is "neosetctl names a lasting 5xx" "keeps failing to update NeoSet mysql: 503" "$(
    sandbox --faults 503,verb=patch,resource=neosets/,dry=0,nth=2,times=0 <<'END' | grep -o 'keeps failing.*: 503'
neosetctl apply -f deploy/example.yaml
neosetctl pause mysql 2>&1 &
has_failed() { [ "$(grep -c '"code":503' "$NEOSET_SANDBOX/audit.log")" -gt 3 ]; }
eventually has_failed
kill $! && wait
END
)"

skipped=0
if [ -n "$kubectl" ]; then
    is "kubectl applies and gets" neoset.apps.neo.io/mysql \
        "$(sandbox sh -c '"$0" apply -f deploy/example.yaml >&2 && "$0" get neo,gitlabcores -o name' "$kubectl")"
    refuses 1 'same command to neoset-audit' bash -c 'ln -s "$0" "$NEOSET_SANDBOX/bin/kubectl"; neoset-history list' "$(realpath "$(command -v "$kubectl")")"
else
    skipped=2
fi

# Ctrl-C ends the shell's foreground job, not the servers.
is "on a terminal" 0 "$(python3 - <<'END'
import os, pty, signal
signal.signal(signal.SIGINT, signal.SIG_DFL)
pid, terminal = pty.fork()
if pid == 0:
    os.execv("tools/neoset-sandbox", ["neoset-sandbox"])
signal.alarm(120)
for awaited, typed in [(b"(sandbox)", b"sh -c 'echo sleep$((1+1)); exec sleep 600'\n"), (b"sleep2", b"\x03"),
                       (b"(sandbox)", b"neoset-sandbox --kill --start && neosetctl get; exit\n")]:
    seen = b""
    while awaited not in seen:
        seen += os.read(terminal, 1)
    os.write(terminal, typed)
print(os.waitpid(pid, 0)[1])
END
)"

running() { for pid; do grep -sE '^State:\s+[^Z[:space:]]' "/proc/$pid/status"; done | wc -l; }
has_ended() { [ "$(running "$@")" = 0 ] && [ -z "$(ls -A "$TMPDIR")" ]; }
for signal in TERM KILL; do
    tools/neoset-sandbox sh -c 'cat "$NEOSET_SANDBOX"/*.pid >"$0.new" && mv "$0.new" "$0" && exec sleep 600' "$scratch/$signal" 2>/dev/null &
    eventually test -s "$scratch/$signal"
    mapfile -t pids <"$scratch/$signal"
    is "the command and both servers run" 3 "$(running "${pids[@]}")"
    { kill -$signal $! && wait $!; } 2>/dev/null
    eventually has_ended "${pids[@]}"
    is "none runs after SIG$signal" 0 "$(running "${pids[@]}")"
done

is "no temporary file is left" "" "$(ls -A "$TMPDIR")"
is "the user's files are untouched" .bashrc "$(ls -A "$HOME")"
echo "$passed passed, $failed failed, $skipped skipped"
[ "$failed" = 0 ]
