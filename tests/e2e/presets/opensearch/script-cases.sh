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
    ends 1 serviceName 1 NEOSET_PEERS=
}
