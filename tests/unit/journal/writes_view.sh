#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# schema/writes.sql shows the same writes as `export steps`, in the journals of every release.
set -u
exec </dev/null
cd "$(dirname "$0")/../../.." || exit 1
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
need sqlite3 jq
PATH=$(realpath "${NEOSET_BUILD:-build/gcc}"):$PATH
scratch=$(mktemp -d) || exit 1
trap 'rm -rf "$scratch"' EXIT
cp -r tests/data/golden/journal-* "$scratch"

view() { sqlite3 -readonly -init schema/writes.sql "$@"; }
# The view rounds a time to milliseconds, so it may be one later than the export's.
disagreements() { # JOURNAL
    jq -nc --slurpfile view <(view -json "$1" 'SELECT * FROM writes ORDER BY step') \
        --slurpfile steps <(neoset-audit export steps --journal "$1" -o json 2>/dev/null) '
        def ms: if . then (.[:19] + "Z" | fromdate) * 1000 + (.[20:23] | tonumber) else 0 end;
        def facts: [.step, .operation, .action, .object, .namespace // "", .name, .outcome // "open", .http];
        def near($a; $b): ($a | ms) - ($b | ms) | . == 0 or . == 1;
        [$view[0] // [], ($steps[0] | sort_by(.step))] | transpose[]
        | select((.[0] | facts) == (.[1] | facts) and near(.[0].before_at; .[1].begun) and near(.[0].after_at; .[1].ended) | not)' 2>&1
}

# Under its usual name, neosetctl's first journal would bring the others into the export.
for journal in "$scratch"/*/neosetctl.db; do mv "$journal" "${journal%.db}-first.db"; done
for journal in "$scratch"/*/*.db; do
    is "the writes of ${journal#"$scratch"/}" '' "$(disagreements "$journal" | head -n 1)"
done

journal=$scratch/journal-v1/journal.db
is 'each intent is one row' "$(sqlite3 -readonly "$journal" "SELECT count(*) FROM entry WHERE kind = 'intent'")" \
    "$(view "$journal" 'SELECT count(*) FROM writes')"
is 'an outcome is found by its index' entry_outcome \
    "$(view "$journal" 'EXPLAIN QUERY PLAN SELECT * FROM writes' | grep -o entry_outcome)"

report
