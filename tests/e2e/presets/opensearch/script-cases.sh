#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The cases of ../scripts for OpenSearch. A file server stands in for it, so its node is named 127.
# shellcheck disable=SC2034,SC2154 # the variables of ../scripts

# The list of shards is larger than a pipe's buffer, and no directory is writable.
case_opensearch_read_only_root() {
    local root=$E2E_STATE/api
    local read_only=(TMPDIR= unshare --mount sh -ec 'for d in /tmp /var/tmp; do mount -t tmpfs -o ro none $d; done; cd /tmp; exec "$@"' sh)
    preset=opensearch members=2
    mkdir -p "$root"/{_cat,_cluster}
    printf '%s\n' '* 127' '- db-1' >"$root/_cat/nodes"
    echo '{"enable":"all"}' >"$root/_cluster/settings"
    { seq -f 'logs-%g 0 p STARTED 127' 4000; printf 'orders 0 %s\n' 'p STARTED db-1' 'r UNASSIGNED'; } >"$root/_cat/shards"
    on_exit end_process api 0
    start_process api python3 -m http.server --bind 127.0.0.2 --directory "$root" 9200
    waits_for 'another copy of the shard orders/0' 1 "${read_only[@]}"
    sed -i 's/UNASSIGNED/STARTED 127/' "$root/_cat/shards"
    ends 0 'have joined' 1 "${read_only[@]}"
    # A node that asks for no password needs no CA.
    ends 0 'have joined' 1 DISABLE_INSTALL_DEMO_CONFIG=true OPENSEARCH_INITIAL_ADMIN_PASSWORD=example
    ends 1 serviceName 1 NEOSET_PEERS=
}

serve_with_login() { # [SUBJECT of its certificate]
    local root=$E2E_STATE/api certificate=()
    mkdir -p "$root"/{_cat,_cluster}
    printf '%s\n' '* 127' '- db-1' >"$root/_cat/nodes"
    echo '{"enable":"all"}' >"$root/_cluster/settings"
    : >"$root/_cat/shards"
    : >"$root/logins"
    if [ $# -gt 0 ]; then
        certificate=("$E2E_STATE/tls.pem")
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "$1" -addext subjectAltName=IP:127.0.0.2 \
            -keyout - >"${certificate[0]}" 2>/dev/null
    fi
    end_process api 0
    start_process api env -C "$root" python3 "$PWD/tests/e2e/presets/opensearch/guarded_api.py" "${certificate[@]}"
    eventually bash -c ': </dev/tcp/127.0.0.2/9200'
}
got_no_password() { is "the logins $1" "" "$(<"$E2E_STATE/api/logins")"; }

case_opensearch_password_needs_a_verified_node() {
    preset=opensearch members=2
    export OPENSEARCH_INITIAL_ADMIN_PASSWORD=example
    on_exit end_process api 0

    serve_with_login /CN=own
    ends 1 'Set OPENSEARCH_CA_FILE' 1 DISABLE_INSTALL_DEMO_CONFIG=true
    ends 1 'Set OPENSEARCH_CA_FILE' 1
    got_no_password "with the user's own certificate"
    ends 0 'have joined' 1 OPENSEARCH_CA_FILE="$E2E_STATE/tls.pem"

    serve_with_login /L=test/CN=node-0.example.com
    ends 1 'Set OPENSEARCH_CA_FILE' 1 DISABLE_INSTALL_DEMO_CONFIG=true
    got_no_password "with a demo certificate that is not the nodes'"
    ends 0 'have joined' 1

    serve_with_login
    ends 1 'OPENSEARCH_SCHEME=http' 1
    got_no_password "without TLS"
    ends 0 'have joined' 1 OPENSEARCH_SCHEME=http
}
