#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# neoset-history with a mock kubectl: replica 0 has a journal, and $SECOND says how replica 1 behaves.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
scratch=$(mktemp -d) || exit 1
trap 'rm -rf "$scratch"' EXIT
mkdir "$scratch/tmp"
PATH=$scratch:$(realpath "${NEOSET_BUILD:-build/gcc}"):$PATH
export SAMPLE=$scratch/journal.db TMPDIR=$scratch/tmp SECOND=healthy
cp tests/golden/journal-v1/journal.db "$SAMPLE"
cat >"$scratch/kubectl" <<'END'
#!/bin/bash
[ "$1 $2 $3" != 'get neoset --namespace=prod' ] || printf 'neoset.apps.neo.io/%s\n' db web
[ "$1" = --namespace=neoset-system ] || exit 0
case "$2 $3 $SECOND" in
'get pods '*) echo c-0 ;;
'get statefulsets '*) echo c 2 ;;
'get pod '*) printf '%s\n' "--journal=$SAMPLE" ${PORT:+"--history-port=$PORT"} ;;
'port-forward pod/c-1 no-forward') echo "error: forbidden" >&2 && exit 1 ;;
port-forward*) echo "Forwarding from 127.0.0.1$4 -> 9781" && exec sleep 60 ;;
'exec '*' no-exec') exit 1 ;;
'exec c-1 unreachable') exit 1 ;;
'exec c-1 cut:'*) head -c "${SECOND#cut:}" <("${@:7}") ;;
exec*) "${@:7}" ;;
esac
END
chmod +x "$scratch/kubectl"
passed=0 failed=0

check() { # WHAT COMMAND...
    if "${@:2}"; then
        passed=$((passed + 1))
    else
        echo "FAIL $1"
        failed=$((failed + 1))
    fi
}
gives() { # EXIT-CODE REGEX ARGUMENT...
    local output
    output=$(tools/neoset-history "${@:3}" 2>&1)
    [[ $? = "$1" && $output =~ $2 ]] || ! echo "$output"
}

check "list is the default" gives 0 rollout
check "copies are kept" gives 0 '594 entries' --dir "$scratch/a b" -- verify
check "one for each replica" test -s "$scratch/a b/c-0.db" -a -s "$scratch/a b/c-1.db"
check "and never overwritten" gives 1 'c-0.db exists' --dir="$scratch/a b"
for behavior in unreachable cut:0 cut:8192 cut:-4096 cut:-1; do
    SECOND=$behavior check "$behavior" gives 69 'INCOMPLETE: cannot copy the journal of c-1.*rollout'
done
check "no controller" gives 1 'no pod in namespace other' -n other
version=$(neoset-audit --version | awk 'NR == 1 { print $2 }')
check "the version is neoset-audit's, and needs no controller" gives 0 "^neoset-history ${version//+/[+]}"$'\n' -n other --version
check "a missing value" gives 2 'needs a value' --dir
check "a misplaced option" gives 2 'go after its command' --since 1h
check "neoset-audit's exit code" gives 3 99999 show 99999
check "a copy cannot be followed" gives 2 'exec LEADER_POD' tail -o jsonl -f
check "backup names --dir" gives 2 '--dir DIR verify' backup file.db
check "a command's help needs no controller" gives 0 --since -n other list --help

check "sql" gives 0 594 sql 'SELECT count(*) FROM entries'

completes() { # WANTED WORD...
    local offered
    offered=$(PATH=$PWD/tools:$PATH bash -c 'source <(neoset-history completion bash)
        COMP_WORDS=("$0" "$@") COMP_CWORD=$#; _neoset_history; echo "${COMPREPLY[*]}"' neoset-history "${@:2}")
    [ "$offered" = "$1" ] || ! echo "$offered"
}
check "Tab completes its own options" completes --context --con
check "and commands" completes sql -n other sq
check "and kinds" completes rollout --dir=x list --kind ro
check "and the cluster's NeoSets" completes neoset/db list -n prod --for neoset/d

check "running controllers are not called dead" gives 0 '222 .* lives ' runs

serves() { # CURL-ARGUMENT...
    curl -q -fsS --noproxy '*' --retry 20 --retry-connrefused --retry-delay 1 -o "$scratch/served.db" "$@" 2>/dev/null
}
refuses() { ! serves "$@"; }
port=$((20000 + $$ % 10000))
neoset-audit serve "$port" --journal "$SAMPLE" &
check "serve gives a backup" serves "http://127.0.0.1:$port/journal.db"
check "that verifies" neoset-audit verify --journal "$scratch/served.db" -o name
check "and nothing else" refuses "http://127.0.0.1:$port/etc/passwd"
check "only under a loopback name" refuses -H 'Host: example.com:80' "http://127.0.0.1:$port/journal.db"
PORT=$port SECOND=no-exec check "a port-forward needs no exec" gives 0 rollout
PORT=$port SECOND=no-forward check "exec is the fallback" gives 0 'c-1 .*trying kubectl exec: error: forbidden.*rollout'
server=$!
# The server above stands in for an API server that never becomes usable.
printf '{"current-context":"c","contexts":[{"name":"c","context":{"cluster":"c","user":"u"}}],"users":[{"name":"u","user":{}}],
"clusters":[{"name":"c","cluster":{"server":"http://127.0.0.1:%s"}}]}' "$port" >"$scratch/kubeconfig"
NEOSET_HISTORY_PORT=$((port + 1)) neoset-controller --no-lease --listen none --kubeconfig "$scratch/kubeconfig" \
    --journal "$scratch/live.db" 2>"$scratch/controller.log" &
check "NEOSET_HISTORY_PORT makes a controller serve its journal" serves "http://127.0.0.1:$((port + 1))/journal.db"
check "which verifies" neoset-audit verify --journal "$scratch/served.db" -o name
kill $! "$server"
wait
# An older image ignores a variable, but exits on a flag that it does not know.
check "the manifests pass no new flag" test -z "$(grep -rl -e --history-port deploy/controller.yaml deploy/chart/templates)"

# Each example runs as written, in a directory of its own.
example_runs() { env -C "$(mktemp -d -p "$scratch")" PATH="$PWD/tools:$PATH" sh -c "$1" >/dev/null 2>&1; }
while read -r example; do
    check "$example" example_runs "$example"
done < <(grep -h '^ *neoset-history ' tools/neoset-history deploy/docs/{reference/availability,history}.md)
check "no temporary file remains" rmdir "$TMPDIR"
echo "$passed passed, $failed failed"
[ "$failed" = 0 ]
