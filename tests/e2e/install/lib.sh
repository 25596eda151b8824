#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Shared by the installation tests. Source it from the top of the tree.

. tests/e2e/lib/release.sh
. tests/e2e/lib/mysql.sh
. tests/e2e/lib/storage.sh
helm=${HELM:-$(tools/helm 4)}
system=ops # the controller's namespace
tools/deps install-tests

sys() { ns=$system k "$@"; }
helm() { in_network env "$helm" "$@"; }
deploy() { helm upgrade --install neoset "${chart:-deploy/chart}" -n "$system" "$@"; }
create_restricted_namespace() {
    k create namespace "$system"
    k label namespace "$system" pod-security.kubernetes.io/enforce=restricted
}

# Keeps the version that was built: a new one would relink the programs under other running tests.
built_version() { "$build/neosetctl" --version | awk 'NR == 1 { print $2 }'; }
make_here() { make -s VERSION="$(built_version)" OUT="$state" "$@"; }

# The directories belong to root, so the controller depends on fsGroup. Any node can mount them, unless $node is set.
create_local_volumes() { # NAME...
    local name requirement="operator: Exists"
    [ -z "${node:-}" ] || requirement="operator: In, values: [$node]"
    for name; do
        mkdir -m 0755 "$state/$name"
        k create -f - <<END
apiVersion: v1
kind: PersistentVolume
metadata: {name: $name}
spec:
  capacity: {storage: 8Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: "${class:-}"
  local: {path: $state/$name}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, $requirement}]}]}}
END
    done
}

create_set() {
    wait_for_crds k
    k apply -f - <<'END'
apiVersion: apps.neo.io/v1alpha1
kind: NeoSet
metadata: {name: mysql}
spec:
  replicas: 2
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: mysql}}
  template:
    metadata: {labels: {app: mysql}}
    spec:
      terminationGracePeriodSeconds: 2
      containers:
        - name: mysql
          image: app:v1
          readinessProbe: {httpGet: {path: /ready, port: 8080}, periodSeconds: 1, timeoutSeconds: 10}
END
}

roll_in_place() { # IMAGE
    local before
    eventually status_is readyReplicas 2
    before=$(uids)
    set_image "$1"
    eventually status_is phase Completed
    expect "$1" images
    expect "$before" uids
}

# Runs the commands under a heading of the manual's $page, in $state. Blocks of output are left out.
follow_manual() { # HEADING [SED_SCRIPT]
    local commands
    commands=$(awk -v heading="$1" 'sub(/^##+ /, "") { here = $0 == heading } /```/ { code = !code; is_output = /text/; next } here && code && !is_output' \
        "deploy/docs/${page:-reference/install.md}")
    [ -n "$commands" ] || fail "${page:-reference/install.md} has no commands under '$1'"
    [[ $(helm version --short) != v3* ]] || commands=${commands/--server-side=false/}
    in_network env -C "$state" PATH="$(dirname "$helm"):$PATH" bash -ec "$(sed "${2:-}" <<<"$commands")"
}

use_csi_volumes() {
    start_storage $((16 << 30)) $((32 << 30))
    k create -f - <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: disk, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: $E2E_CSI_DRIVER
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
END
}
