#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The script of deploy/examples/journal-backup.yaml, on journals that were restored, cloned or changed. A stand-in copies
# pods/POD.db where the Job would fetch from the cluster. tests/e2e/install/backup runs the real CronJob.
set -u
exec </dev/null
cd "$(dirname "$0")/../../.." || exit 1
build=$(realpath "${NEOSET_BUILD:-build/gcc}")
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
need sqlite3
start_kubesim --crd deploy/crd.yaml
sed -n '/^ *- |$/,/^ *env:$/{//!p}' deploy/examples/journal-backup.yaml >"$scratch/job.sh"
cd "$scratch" || exit 1
mkdir bin pods backup
cat >bin/neoset-audit <<END
#!/bin/sh
[ "\$2" = --controller-namespace ] || exec "$build/neoset-audit" "\$@"
mkdir incoming
for journal in ../pods/*.db; do "$build/neoset-audit" backup "incoming/\${journal##*/}" --journal "\$journal" || exit; done
END
chmod +x bin/neoset-audit

work() { "$build/neoset-controller" --once --no-lease --listen none --journal "pods/$1.db" 2>>controller.log; } # POD
job() { (cd backup && PATH=$scratch/bin:$PATH NAMESPACE=neoset-system sh -eu ../job.sh) >job.log 2>&1; }
files() { find backup -type f -printf '%P\n' | sed -E 's/[0-9a-f]{32}/ID/; s/[0-9]{8}T[0-9]{6}Z/TIME/' | LC_ALL=C sort | xargs; }
head_of() { "$build/neoset-audit" verify --journal "$1" 2>/dev/null | grep '^head: ' || echo "none in $1"; }
copy() { rm -f "$2"* && "$build/neoset-audit" backup "$2" --journal "$1" 2>/dev/null; } # FROM TO
job_leaves() { # WHAT EXIT-CODE FILES
    job
    is "$1" "$2 $3" "$? $(files)"
}

work a
job_leaves 'the first copy' 0 a-ID.db
copy pods/a.db snapshot.db
work a
job_leaves 'a journal that went on' 0 a-ID.db
is 'its copy is the new one' "$(head_of pods/a.db)" "$(head_of backup/a-*.db)"

copy pods/a.db newest.db
copy snapshot.db pods/a.db
job_leaves 'a journal that went back' 0 'a-ID.db aside/a-ID-TIME.db'
is 'the newer copy is kept' "$(head_of newest.db)" "$(head_of backup/aside/a-*.db)"

rm -r backup/aside
cp newest.db backup/a-*.db
work a
work a
job_leaves 'a journal that forked' 0 'a-ID.db aside/a-ID-TIME.db'

rm -r backup/aside
mv pods/{a,b}.db
work b
job_leaves 'a replaced pod of a Deployment' 0 b-ID.db
rm pods/b.db*
copy snapshot.db pods/c.db
job_leaves 'a replaced pod whose journal went back' 0 'aside/b-ID-TIME.db c-ID.db'

rm -r backup/aside
copy pods/{c,d}.db
for round in 1 2; do
    work c
    work d
    job_leaves "two replicas on clones of a journal, round $round" 0 'c-ID.db d-ID.db'
done

# c is down, and d was restored from the copy of c.
mkdir down
mv pods/c.db* down
copy pods/d.db fork.db
copy backup/c-*.db pods/d.db
job_leaves 'a clone that was restored from the copy of the other' 0 'aside/d-ID-TIME.db d-ID.db'
is 'its fork is kept' "$(head_of fork.db)" "$(head_of backup/aside/d-*.db)"

rm -rf pods/d.db* backup/aside
mv down/* pods
job_leaves 'the other is back' 0 c-ID.db
copy pods/c.db intact.db
work c
sqlite3 pods/c.db 'CREATE TABLE sidecar (id INTEGER)'
work e
for round in 1 2; do
    job_leaves "a journal that fails verify, round $round" 1 'aside/c-ID-unverified.db c-ID.db e-ID.db'
done
is 'the intact copy stays' "$(head_of intact.db)" "$(head_of backup/c-*.db)"
is 'the other is saved' "$(head_of pods/c.db)" "$(head_of backup/aside/c-*.db)"

copy pods/c.db shorter.db
work c
mv pods/{c,f}.db
job_leaves 'it went on, in a replaced pod' 1 'aside/f-ID-unverified.db c-ID.db e-ID.db'
copy pods/f.db longer.db
copy shorter.db pods/f.db
job_leaves 'it went back' 1 'aside/f-ID-unverified-TIME.db aside/f-ID-unverified.db c-ID.db e-ID.db'
is 'the longer copy is kept' "$(head_of longer.db)" "$(head_of backup/aside/f-*Z.db)"
rm backup/aside/f-*Z.db
cp longer.db backup/aside/f-*.db
work f
work f
job_leaves 'it forked' 1 'aside/f-ID-unverified-TIME.db aside/f-ID-unverified.db c-ID.db e-ID.db'

rm pods/[cf].db* backup/aside/*
page=$(sqlite3 -readonly pods/e.db "SELECT rootpage FROM sqlite_schema WHERE name = 'operation'")
dd if=/dev/zero of=pods/e.db bs=4096 seek=$((page - 1)) count=1 conv=notrunc status=none
for round in 1 2; do
    job_leaves "a journal with a damaged page, round $round" 1 'aside/e-ID-unverified.db c-ID.db e-ID.db'
done

rm pods/*.db
job_leaves 'no journal could be fetched' 1 'aside/e-ID-unverified.db c-ID.db e-ID.db'

report
