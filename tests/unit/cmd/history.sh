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
unset NEOSET_JOURNAL KUBERNETES_SERVICE_HOST
cp tests/data/golden/journal-v1/journal.db "$SAMPLE"
cat >"$scratch/kubectl" <<'END'
#!/bin/bash
[ "$1 $2 $3" != 'get neoset --namespace=prod' ] || printf 'neoset.apps.neo.io/%s\n' db web
if [ -n "${CONTEXT:-}" ]; then
    [[ "$KUBECONFIG $2" = "my config --context=$CONTEXT" ]] || exit 1
    set -- "$1" "${@:3}"
fi
[[ -z ${KUBERNETES_SERVICE_HOST:-} || $* != *--request-timeout* ]] || exit 1
refuse() { echo "Error from server (Forbidden)" >&2 && exit 1; }
case "$* " in
*--all-namespaces*) [ -z "${ROLE_ONLY:-}" ] || refuse ;&
'get pods'*) exec printf '%s\n' ${INSTALLED:-neoset-system}{,} ${RECORDER:-} ;;
"--namespace=${INSTALLED:-neoset-system} "* | *' config '*) ;;
*) [ -z "${ROLE_ONLY:-}" ] && exit || refuse ;;
esac
case "$2 $3 $SECOND" in
'config current-context no-context') exit 1 ;;
'config current-context '*) echo prod ;;
'get pods,statefulsets no-server') echo 'connection refused' >&2 && exit 1 ;;
'get pods,statefulsets '*) echo controller=c-0 ;;
'get pods '*) echo c-0 ;;
'get statefulsets '*) echo c 2 ;;
'get pod '*) printf '%s\n' "--journal=$SAMPLE" ${PORT:+"--history-port=$PORT"} ;;
'port-forward pod/c-1 no-forward') echo "error: forbidden" >&2 && exit 1 ;;
port-forward*) echo "Forwarding from 127.0.0.1$4 -> 9781" && exec sleep 60 ;;
'exec '*' no-exec') exit 1 ;;
'exec c-1 unreachable') exit 1 ;;
'exec c-1 slow') until grep -q copied "$SAMPLE.terminal"; do sleep 0.1; done && "${@:7}" ;;
'exec c-1 cut:'*) head -c "${SECOND#cut:}" <("${@:7}") ;;
exec*) "${@:7}" ;;
esac
END
chmod +x "$scratch/kubectl"
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh

gives() { # EXIT-CODE REGEX ARGUMENT...
    local output
    output=$("${PROGRAM:-tools/neoset-history}" "${@:3}" 2>&1)
    [[ $? = "$1" && $output =~ $2 ]] || ! echo "$output"
}

for script in neoset-history neoset-sandbox; do
    is "the help of $script fits" "" "$(tools/$script --help | awk 'length > 80; END { if (!NR) print "empty" }')"
done
check "list is the default" gives 0 rollout
check "copies are kept" gives 0 '594 entries' --dir "$scratch/a b" -- verify
check "one for each replica" test -s "$scratch/a b/c-0.db" -a -s "$scratch/a b/c-1.db"
PROGRAM=neoset-audit check "their directory is a --journal" gives 0 rollout list --journal "$scratch/a b"
PROGRAM=neoset-audit check "but not one without journals" gives 1 'has no \*.db file' list --journal "$scratch/tmp"
check "and never overwritten" gives 1 'c-0.db exists' --dir="$scratch/a b"
for behavior in unreachable cut:0 cut:8192 cut:-4096 cut:-1; do
    SECOND=$behavior check "$behavior" gives 69 'INCOMPLETE: cannot copy the journal of c-1.*rollout'
done
SECOND=cut:8192 check "a cut copy names its cause" gives 69 'cut the copy short after 8192 bytes, so run the command again'
SECOND=unreachable check "a failed exec points to the pod" gives 69 'missing; check: kubectl describe pod c-1'
check "no controller" gives 1 'no pod in namespace other' -n other
version=$(neoset-audit --version | awk 'NR == 1 { print $2 }')
check "the version is neoset-audit's, and needs no controller" gives 0 "^neoset-history ${version//+/[+]}"$'\n' -n other --version
check "a missing value" gives 2 'needs a value' --dir
check "a misplaced option" gives 2 'go after its command' --since 1h
check "neoset-audit's exit code" gives 3 99999 show 99999
check "a copy cannot be followed" gives 2 'exec LEADER_POD' tail -o jsonl -f
check "backup names --dir" gives 2 '--dir DIR verify' backup file.db
check "a command's help needs no controller" gives 0 --since -n other list --help

check "an object is no id" gives 2 'give an object with --for' postmortem sts/db
check "a backup's log has no warning about SQLite" test -z "$(neoset-audit verify --journal "$SAMPLE" | grep -e -readonly)"
check "sql" gives 0 594 sql 'SELECT count(*) FROM entries'
check "a query after --" gives 0 594 sql -- $'-- not -f or -h \nSELECT count(*) FROM entries'
check "wrong usage needs no controller" gives 2 --since -n other list --since never
SECOND=slow timeout 100 script -qfc tools/neoset-history "$SAMPLE.terminal" </dev/null >/dev/null
check "a long copy shows its progress on a terminal" grep -q 'c-1: copied 0 MB (-n or --since' "$SAMPLE.terminal"

audit_gives() { STATE_DIRECTORY=${STATE:-$scratch/none} PATH=$PWD/tools:$PATH PROGRAM=neoset-audit gives "$@"; }
check "neoset-audit reads the cluster" audit_gives 0 'journals of the cluster prod.*rollout' list
STATE_DIRECTORY=$scratch/none PATH=$PWD/tools:$PATH script -qc 'neoset-audit postmortem 59' "$SAMPLE.screen" </dev/null >/dev/null
check "the next command names no copy that is gone" grep -q ' neoset-audit postmortem 59 -o markdown' "$SAMPLE.screen"
check "where -n is never the controller's namespace" audit_gives 0 'no operations.*add --from-cluster --journal' -n other list
check "with a query on stdin" audit_gives 0 594 sql <<<'SELECT count(*) FROM entries'
check "and its own exit codes" audit_gives 3 'no operation 99999' show 99999
SECOND=unreachable check "a missing replica exits with 1" audit_gives 1 'INCOMPLETE.*rollout' list
SECOND=no-context check "so does a missing cluster" audit_gives 1 'no current context.*--journal FILE' list
SECOND=no-context STATE=$scratch check "a default journal comes first" audit_gives 0 rollout list
check "a named journal must exist" audit_gives 1 '^neoset-audit: journal' list --journal "$scratch/missing.db"
for command in verify 'backup -' 'serve 1' tail in-doubt; do
    # shellcheck disable=SC2086 # a command and its argument
    check "$command stays local" audit_gives 1 '^neoset-audit: neither --journal.*give --from-cluster' $command
done
for command in verify tail in-doubt; do
    check "$command reads the cluster on request" audit_gives 0 'journals of the cluster prod' $command --from-cluster
done
check "neoset-audit keeps copies" audit_gives 0 '594 entries' verify --dir "$scratch/backup"
check "of each replica" test -s "$scratch/backup/c-0.db" -a -s "$scratch/backup/c-1.db"
SECOND=no-context KUBERNETES_SERVICE_HOST=localhost check "a pod uses its ServiceAccount" audit_gives 0 'of this pod.*rollout' postmortem 59
SECOND=no-context KUBERNETES_SERVICE_HOST=localhost check "but not for a mistyped kubeconfig" audit_gives 1 'typo cannot be read' list --kubeconfig typo

flags=(--kubeconfig 'my config' --context test) hint="--kubeconfig 'my config' --context test"
CONTEXT="test" NEOSET_JOURNAL=missing check "flags choose the cluster" audit_gives 0 'cluster test.*rollout' list "${flags[@]}"
CONTEXT="test" check "hints keep them" audit_gives 3 "neoset-audit $hint list" "${flags[@]}" show 99999
CONTEXT="test" SECOND=unreachable check "also in neoset-history" gives 3 "kubectl $hint describe.*neoset-audit $hint list" "${flags[@]}" show 99999
check "which never ignores one" gives 2 'takes --context before the command' list --context test
check "an empty context is not the current one" audit_gives 2 '--context is empty' list --context ''
STATE_DIRECTORY=$scratch PROGRAM="env" check "a local journal never replaces a cluster's" gives 1 'cannot run neoset-history' \
    PATH="$scratch" "$(command -v neoset-audit)" list --context test

INSTALLED=ops check "the controller's namespace is found" audit_gives 0 'in namespace ops.*rollout' list
INSTALLED=ops ROLE_ONLY=1 check "or is the context's" audit_gives 0 'in namespace ops.*rollout' list
INSTALLED='a b' check "but never guessed" audit_gives 1 '\(a b\); choose one with --controller-namespace' list
RECORDER=shop check "a second install is named" audit_gives 0 'for another \(shop\), add --controller-namespace.*rollout' list
INSTALLED=ops check "a flag names it" audit_gives 3 'neoset-audit --controller-namespace ops list' show 99999 --controller-namespace ops
INSTALLED=ops check "and ends the search" audit_gives 1 'no pod in namespace other' list --controller-namespace other
SECOND=no-server check "so does an unreachable cluster" audit_gives 1 'cannot list pods.*connection refused' list

late_query() { timeout 100 sh -c 'until grep -qs "waiting for a query" "$0"; do sleep 0.1; done' "$scratch/waiting" && echo 'SELECT 6 * 7'; }
check "sql says that it waits for an idle pipe" grep -q 42 <(late_query | neoset-audit sql --journal "$SAMPLE" 2>"$scratch/waiting")

cat "$SAMPLE" >"$scratch/pruned.db"
sqlite3 "$scratch/pruned.db" 'UPDATE meta SET pruned_seq = 221; DELETE FROM entry WHERE seq <= 221; DELETE FROM operation WHERE id <= 221'
time_of() { sqlite3 -readonly "$SAMPLE" "SELECT time(at_us / 1000000, 'unixepoch') FROM entry WHERE seq = $1"; }
check "an ignored backup has more" audit_gives 0 "journal.db has the history from .*$(time_of 1).* to .*$(time_of 221).*read it alone.*neoset-audit list --journal" \
    list --journal "$scratch/pruned.db" --journal "$SAMPLE"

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

check "serve refuses a wrong scope" refuses "http://127.0.0.1:$port/extract.db.gz?entry=0&range=a,1"
serves "http://127.0.0.1:$port/extract.db.gz?entry=59" && gzip -d <"$scratch/served.db" >"$scratch/extract.db"
check "an extract has no request bodies" test "$(sqlite3 "$scratch/extract.db" 'SELECT count(*) FROM body')" = 0
check "verify explains an extract" audit_gives 1 'is an extract for one query' verify --journal "$scratch/extract.db"
check "a query warns of it" audit_gives 0 'is an extract: it lacks' list --journal "$scratch/extract.db"

# This curl logs the paths, and cuts an extract after $CUT bytes.
mkdir "$scratch/logging"
cat >"$scratch/logging/curl" <<'END'
#!/bin/bash
set -o pipefail
url=${*: -1} PATH=${PATH#*:}
basename "${url%%.db*}" >>"$SAMPLE.requests"
[[ $url = *extract* ]] || CUT=
curl "$@" | head -c "${CUT:--0}"
END
chmod +x "$scratch/logging/curl"
requests() { # PATHS REGEX ARGUMENT...
    : >"$SAMPLE.requests"
    PATH=$scratch/logging:$PATH PORT=${PORT:-$port} SECOND=no-exec gives "${EXIT:-0}" "${@:2}" && [ "$(xargs <"$SAMPLE.requests")" = "$1" ]
}
check "a filter gets extracts" requests 'extract extract' rollout list --since 2020-01-01
check "an id first finds its namespace" requests 'extract extract extract extract' rollout show 59
check "verify gets whole copies" requests 'journal journal' '594 entries' verify
check "and so does --dir" requests 'journal journal' rollout --dir "$scratch/kept" show 59
check "and a query with a backup" requests 'journal journal' rollout show 59 --journal "$SAMPLE"
check "the list of tables needs no history" requests 'extract extract' 'CREATE TABLE' sql </dev/null
check "unlike a query on stdin" requests 'journal journal' 594 sql <<<'SELECT count(*) FROM entries'
EXIT=2 check "nor does a postmortem without a subject" requests 'extract extract' 'needs an operation id' postmortem
check "in-doubt needs only the open steps" requests 'extract extract' 'no step is in doubt' in-doubt --check
CUT=-4 check "a cut extract is not read" requests 'extract journal extract journal' rollout show 59
TMPDIR=$scratch/none neoset-audit serve $((port + 2)) --journal "$SAMPLE" &
serves "http://127.0.0.1:$((port + 2))/journal.db"
PORT=$((port + 2)) check "without scratch space, one whole copy" requests 'extract journal extract journal' rollout show 59
kill $!

cat tests/data/golden/journal-0.4/controller-0.db >"$scratch/doubt.db"
sqlite3 "$scratch/doubt.db" "INSERT INTO body VALUES (0x7fffffffffffffff, zeroblob(16), CAST('{\"run\":1}' AS BLOB))"
neoset-audit serve $((port + 4)) --journal "$scratch/doubt.db" &
serves "http://127.0.0.1:$((port + 4))/journal.db"
in_doubt() { PORT=$((port + 4)) SECOND=no-exec tools/neoset-history "$@" in-doubt -o jsonl 2>/dev/null | jq -c 'del(.age_s)'; }
in_doubt --dir "$scratch/doubt" >"$scratch/doubt.jsonl"
check "a journal has two open steps" test "$(wc -l <"$scratch/doubt.jsonl")" = 2
check "and its extract the same" test "$(in_doubt)" = "$(cat "$scratch/doubt.jsonl")"
serves "http://127.0.0.1:$((port + 4))/extract.db.gz?entry=0" && gzip -d <"$scratch/served.db" >"$scratch/covered.db"
check "an extract has the coverage" test "$(sqlite3 "$scratch/covered.db" 'SELECT bytes FROM body')" = '{"run":1}'
kill $!

# Two problems overlap, and the first began 12 days before the range. The closing step keeps them out of the
# leader's last entries, which every extract has.
cat "$SAMPLE" >"$scratch/long.db"
check "a journal with a long incident" sqlite3 -bail "$scratch/long.db" <<'END'
WITH added (number, day, action, reason) AS (VALUES (1, '01', 'problem', 'Early'), (2, '10', 'problem', 'Late'),
    (3, '11', 'problem-end', 'Early'), (4, '14', 'problem-end', 'Late'))
INSERT INTO entry (seq, kind, run, epoch, at_us, mono_us, action, object, namespace, name, detail, hash)
SELECT seq + number, 'note', run, epoch, strftime('%s', '2090-01-' || day) * 1000000, mono_us, added.action, 'NeoSet', 'long', 'db',
    json_patch(json_object('owner', 'NeoSet/db', 'reason', added.reason), iif(number < 3, '{"blocks":true}', '{}')), hash
FROM added, entry WHERE seq = 594;
CREATE TEMP TABLE closing AS SELECT * FROM entry WHERE step = (SELECT min(step) FROM entry WHERE kind = 'applied');
UPDATE closing SET seq = 598 + rowid, step = 599, (run, epoch, at_us) = (SELECT run, epoch, at_us FROM entry WHERE seq = 598);
INSERT INTO entry SELECT * FROM closing;
END
neoset-audit serve $((port + 3)) --journal "$scratch/long.db" &
serves "http://127.0.0.1:$((port + 3))/journal.db"
PORT=$((port + 3)) check "an extract has the start of a long incident" requests 'extract extract' 2090-01-01T \
    export incidents -n long --since 2090-01-13
kill $!

# The server above stands in for an API server that never becomes usable.
printf '{"current-context":"c","contexts":[{"name":"c","context":{"cluster":"c","user":"u"}}],"users":[{"name":"u","user":{}}],
"clusters":[{"name":"c","cluster":{"server":"http://127.0.0.1:%s"}}]}' "$port" >"$scratch/kubeconfig"
PROGRAM=neoset-controller check "no controller runs on an extract" gives 1 'is an extract' --no-lease --listen none \
    --kubeconfig "$scratch/kubeconfig" --journal "$scratch/extract.db"
NEOSET_HISTORY_PORT=$((port + 1)) neoset-controller --no-lease --listen none --kubeconfig "$scratch/kubeconfig" \
    --journal "$scratch/live.db" 2>"$scratch/controller.log" &
check "NEOSET_HISTORY_PORT makes a controller serve its journal" serves "http://127.0.0.1:$((port + 1))/journal.db"
check "which verifies" neoset-audit verify --journal "$scratch/served.db" -o name
PORT=$((port + 1)) check "and extracts of it" requests 'extract extract' lives runs
kill $! "$server"
wait
# An older image ignores a variable, but exits on a flag that it does not know.
check "the manifests pass no new flag" test -z "$(grep -rl -e --history-port deploy/controller.yaml deploy/chart/templates)"

# Each example runs as written, in a directory of its own that has a recorder's journal.
example_runs() {
    local folder
    folder=$(mktemp -d -p "$scratch")
    cp tests/data/golden/audit/statefulset.db "$folder/shop.db"
    env -C "$folder" STATE_DIRECTORY="$scratch/none" PATH="$PWD/tools:$PATH" sh -c "$1" >/dev/null 2>&1
}
while read -r example; do
    check "$example" example_runs "$example"
done < <(grep -hE '^(  neoset-history |neoset-audit (list|.*--dir))' tools/neoset-history deploy/docs/{reference/availability,history}.md)
check "no temporary file remains" rmdir "$TMPDIR"
report
