#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `neosetctl rollout ...` and `version`, as kubectl spells them.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
build=${NEOSET_BUILD:-build/gcc}
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
start_kubesim --crd deploy/crd.yaml --kubelet ok
PATH=$(realpath "$build"):$PATH
export XDG_STATE_HOME=$scratch
reconcile() { neoset-controller --once --no-lease --listen none --journal "$scratch/journal.db" 2>"$scratch/log"; }

echo '{apiVersion: apps.neo.io/v1alpha1, kind: NeoSet, metadata: {name: mysql}, spec: {serviceName: mysql,
    selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: "db:1"}]}}}}' >"$scratch/set.yaml"
says 0 created apply -f "$scratch/set.yaml"
says 1 'not done within --timeout' rollout status neo/mysql --timeout 1s
says 0 'not reconciled yet' rollout status mysql --watch=false
reconcile
says 0 '1 of 1 updated, 1 ready' rollout status neoset/mysql
says 0 '1 of 1 updated, 1 ready' rollout status neoset mysql
sed 's/name: mysql/name: vault/; s/app: db/app: vault/g; s/serviceName/updateStrategy: {type: OnDelete}, &/' "$scratch/set.yaml" >"$scratch/vault.yaml"
says 0 created apply -f "$scratch/vault.yaml"
reconcile
says 0 '1 of 1 updated' rollout status vault
says 0 vault set image vault db=db:2
reconcile
says 3 'OnDelete, so its pods get the new template only when you delete them' rollout status vault
says 3 OnDelete rollout status vault --watch=false
says 0 '0 of 1 updated' status vault -w
says 0 OnDelete status vault
says 0 'mysql paused' rollout pause mysql
says 0 'mysql resumed' -n default rollout resume mysql
says 0 restart rollout restart mysql --dry-run=server
says 0 REVISION rollout history mysql
says 0 'mysql is not paused' rollout resume neo mysql
says 64 'unexpected argument vault' rollout status mysql vault
says 64 'kubectl rollout status statefulset/db' rollout status sts db
says 0 '^metadata: .*image: "?db:1' rollout history neoset vault --revision 1
is "the template as JSON" '["metadata","spec"] db:2' \
    "$(neosetctl rollout history vault --revision=2 -o json | gojq -r '"\(keys) \(.spec.containers[0].image)"')"
says 0 REVISION rollout history vault --revision 0
says 1 'has no revision 3' rollout history vault --revision 3
says 64 'revision' rollout history vault --revision last
says 64 'use -o yaml or json' rollout history vault --revision 1 -o csv
says 2 'revision' rollout undo mysql --to-revision=7
for word in status undo restart history pause resume; do
    says 64 "kubectl rollout $word statefulset/db -n default" rollout "$word" sts/db
done
for word in undo restart history pause resume; do
    says 1 "kubectl rollout $word statefulset/db -n default" "$word" sts/db
done
says 64 'no pause.*partition' rollout pause sts/db
says 1 'not a kind.*neosetctl get -n default' get neo
says 1 '^neosetctl: no NeoSet other' get other
says 0 'rollout status the same as .status --watch' rollout --help
says 64 'unknown command rollout stop' rollout stop mysql
says 0 '^neosetctl [0-9].* SQLite [0-9.]+ $' version
is "version --client" "$(neosetctl version)" "$(neosetctl version --client)"
version=$(neosetctl version | sed -n 's/^neosetctl //p')
is "version -o json" "v$version ${version%.*}" \
    "$(neosetctl version --client -o json | gojq -r '.clientVersion | "\(.gitVersion) \(.major).\(.minor)"')"
says 64 'use -o json' version -o csv
says 64 'not an option of get' get --client
is "neoset-audit's version" "$(neoset-audit --version)" "$(neoset-audit version)"

report
