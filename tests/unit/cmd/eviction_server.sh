#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The eviction webhook of the real controller, with curl in the place of the API server: its token, bounds, answers and certificate.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
build=${NEOSET_BUILD:-build/gcc}
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
need kubectl openssl curl python3
start_kubesim --crd deploy/crd.yaml --kubelet ok
PATH=$(realpath "$build"):$(dirname "$(realpath -s "$kubectl")"):$PATH
token=0123456789abcdef
port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')

make_certificate() { # NAME
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=localhost -addext subjectAltName=IP:127.0.0.1 \
        -keyout "$scratch/$1.key" -out "$scratch/$1.crt" 2>/dev/null
}
install_pair() { cp "$scratch/$2.key" "$scratch/tls/tls.key" && cp "$scratch/$1.crt" "$scratch/tls/tls.crt"; } # CERTIFICATE KEY
soon() { # COMMAND...
    for _ in $(seq 120); do "$@" && return; sleep 0.5; done
    return 1
}
has_logged() { grep -qF "$1" "$scratch/log"; }
post() { # PATH [CURL_ARGUMENT...]: the body is standard input
    curl -sS --noproxy '*' --max-time 60 --cacert "$scratch/${trusted:-first}.crt" --data-binary @- "${@:2}" "https://127.0.0.1:$port/$1"
}
code_of() { post "$1" -o /dev/null -w '%{http_code}'; } # PATH
review() { echo "{\"request\": {\"uid\": \"u\", \"namespace\": \"default\", \"name\": \"$1\", \"subResource\": \"eviction\"${2:+, $2}}}"; }
passes() { is_like "$1" '*"uid":"u","allowed":true*' "$(review "${@:2}" | post "$token")"; } # WHAT POD [MEMBERS]
hooks() { kubectl get neo/db -o 'jsonpath={.status.hooks[*].state}'; }

refuses() { is_like "${*:2}" "*$1*" "$(neoset-controller --journal "$scratch/refused.db" "${@:2}" 2>&1)"; }
refuses 'need each other' --eviction-listen 127.0.0.1:1
refuses 'need each other' --eviction-namespace shop
refuses 'is not an address' --eviction-listen 10250 --eviction-namespace shop
refuses 'takes one namespace name' --eviction-listen 127.0.0.1:1 --eviction-namespace a,b
refuses 'runs no hooks' --eviction-listen 127.0.0.1:1 --eviction-namespace shop --volumes-only

mkdir "$scratch/tls"
echo short >"$scratch/tls/token"
neoset-controller --listen none --no-lease --journal "$scratch/journal.db" --eviction-listen "127.0.0.1:$port" --eviction-namespace default \
    --eviction-tls "$scratch/tls" 2>"$scratch/log" &
controller=$!
trap 'kill -KILL $controller 2>/dev/null; wait $controller 2>/dev/null; stop_kubesim' EXIT
check 'a short token is refused, and the controller runs on' soon has_logged 'the token needs at least 16 characters'
echo "$token" >"$scratch/tls/token"
make_certificate first
make_certificate second
install_pair first first
kubectl apply -f - >/dev/null <<'END'
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: db}
spec: {minAvailable: 1, selector: {matchLabels: {app: db}}}
---
apiVersion: apps.neo.io/v1alpha1
kind: NeoSet
metadata: {name: db}
spec:
  replicas: 2
  selector: {matchLabels: {app: db}}
  updateStrategy: {podDisruptionBudget: db}
  hooks: {beforeUpdate: {fromContainer: db, command: ["hook:hang"]}}
  template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: "db:1"}]}}
END
check 'it listens once it has its files' soon has_logged 'the eviction webhook listens'
kubectl wait --for=condition=Ready neo/db --timeout=2m >/dev/null
check 'kubesim calls no webhook, and the dry run shows that' soon has_logged 'does not reach the eviction webhook'
kubectl wait --for=jsonpath='{.status.evictionWebhook}'=Unreachable neo/db --timeout=2m >/dev/null
is_like 'status' '*drains*does not reach*' "$(neosetctl status db)"
is_like 'why' '*drains*does not reach*' "$(neosetctl why db)"

is 'a wrong token' 404 "$(review db-0 | code_of "${token%f}0")"
is 'no token' 404 "$(review db-0 | code_of '')"
is 'no JSON' 400 "$(code_of "$token" <<<'{')"
is 'no request' 400 "$(code_of "$token" <<<'{}')"
is 'too large a review' 413 "$(head -c 300000 /dev/zero | code_of "$token")"
passes 'a user of many groups' other-0 "\"userInfo\": {\"groups\": [\"$(printf '%020000d' 0)\"]}"
passes 'a dry run' db-0 '"dryRun": true'
passes 'a dry run of kubectl drain' db-0 '"object": {"deleteOptions": {"dryRun": ["All"]}}'
passes 'the eviction of one version of the pod' db-0 '"object": {"deleteOptions": {"preconditions": {"resourceVersion": "1"}}}'
passes 'the eviction of an earlier pod of that name' db-0 '"object": {"deleteOptions": {"preconditions": {"uid": "earlier"}}}'
passes 'a pod that does not exist' db-7
kubectl create pdb platform --selector app=db --min-available 1 >/dev/null
passes 'a pod with two PDBs' db-0
kubectl delete pdb platform >/dev/null
kubectl patch pdb db --type merge -p '{"spec": {"minAvailable": 2}}' >/dev/null
is_like 'a closed PDB may open at any moment, so the webhook refuses for it' '*"allowed":false*"code":429*disruption budget*' \
    "$(review db-0 | post "$token")"
kubectl patch pdb db --type merge -p '{"spec": {"selector": {"matchLabels": {"app": "other"}}}}' >/dev/null
passes 'a pod that the PDB does not select' db-0
kubectl patch pdb db --type merge -p '{"spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": "db"}}}}' >/dev/null
is 'none of these ran a hook' '' "$(hooks)"

install_pair second first
check 'a certificate with the wrong key is refused' soon has_logged 'are not a pair'
passes 'the old certificate still serves' other-0
install_pair second second
check 'a new certificate is taken' soon has_logged 'with a new certificate'
trusted=second
passes 'the new certificate serves' other-0

# More requests than may wait at once. unit/env/test_real_listen_wait.c has the rules for which of them do.
uid=$(kubectl get pod db-0 -o 'jsonpath={.metadata.uid}')
review db-0 "\"object\": {\"deleteOptions\": {\"preconditions\": {\"uid\": \"$uid\"}}}" |
    post "$token?[1-70]" --parallel --parallel-immediate --parallel-max 70 >"$scratch/answers" 2>/dev/null
is 'each request gets a 429' 70 "$(grep -o '"code":429[^}]*"retryAfterSeconds":2' "$scratch/answers" | wc -l)"
is 'each 429 has the words that retry loops look for' 70 "$(grep -o 'disruption budget' "$scratch/answers" | wc -l)"
is 'one hook runs' Running "$(hooks)"

waited=$(review db-0 | post "$token" -o /dev/null -w '%{time_total}')
check "a request waits for the hook, and not only $waited s" test "${waited%.*}" -ge 3

kill -TERM $controller
is_like 'a leader that is stopping still delays the eviction' '*"code":429*' "$(review db-0 | post "$token")"
kill -TERM $controller
wait $controller
is 'it exits on the second signal' 0 $?
is 'the log has no token' 0 "$(grep -c "$token" "$scratch/log")"
report
