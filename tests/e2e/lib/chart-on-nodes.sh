# shellcheck shell=bash disable=SC2154 # test.sh sets the variables
# SPDX-License-Identifier: Apache-2.0
# Runs the chart's two replicas in pods on real nodes, from the programs in $build. Sourced after test.sh.
# The eviction webhook needs a cluster that was started with NEOSET_E2E_SERVICES=1.

controller_journals=(--journal "$state/journal-0/journal.db" --journal "$state/journal-1/journal.db")

in_system() { ns=neoset-system "$@"; }
chart_helm() { in_network env "${HELM:-$(tools/helm 4)}" "$@" --namespace neoset-system; }
upgrade_chart() { chart_helm upgrade neoset deploy/chart --reset-then-reuse-values "$@"; } # HELM_FLAG...
controller_history() { "$build/neoset-audit" "$@" "${controller_journals[@]}"; }
leading_pod() { in_system get lease/neoset .spec.holderIdentity | grep -o 'neoset-controller-[0-9]'; }
controllers_are_ready() {
    in_system holds statefulset/neoset-controller 'observed and (.status | .readyReplicas == 2 and .updatedReplicas == 2)'
}
pod_metric() { # POD METRIC
    in_network curl -fsS --noproxy '*' --max-time 30 "http://$(in_system get "pod/$1" .status.podIP):9780/metrics" |
        awk -v name="$2" '$1 == name { print $2 }'
}
webhook_is_reachable() { prints 1 pod_metric "$(leading_pod)" neoset_eviction_webhook_reachable; }

# Any node can mount it, so a replica can move when its node is drained.
create_journal_volume() { # ORDINAL
    mkdir -m 0755 "$state/journal-$1"
    k create -f - <<END
apiVersion: v1
kind: PersistentVolume
metadata: {name: journal-$1}
spec:
  capacity: {storage: 8Gi}
  accessModes: [ReadWriteOnce]
  claimRef: {namespace: neoset-system, name: journal-neoset-controller-$1}
  local: {path: $state/journal-$1}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}
END
}

# Takes the place of install_neoset and start_controller.
install_chart_on_nodes() { # [HELM_FLAG...]
    tools/package/image --slim "$state/neoset-image.tar" test "$build"/{neoset-controller,neoset-audit,neosetctl}
    import_images "$state/neoset-image.tar"
    k create namespace neoset-system
    k label namespace neoset-system pod-security.kubernetes.io/enforce=restricted
    create_journal_volume 0
    create_journal_volume 1
    chart_helm install neoset deploy/chart --set image.tag=test-slim "$@"
    discover_crds
    eventually controllers_are_ready
} >/dev/null
