# shellcheck shell=bash disable=SC2154 # test.sh sets the variables
# SPDX-License-Identifier: Apache-2.0
# Flux's helm-controller, without its other controllers. These functions stand in for source-controller, which serves charts, and
# for kustomize-controller, which applies a commit. Each namespace has one HelmRelease, `db`. Sourced after test.sh.

source_crd() { # KIND PLURAL
    gojq -n --arg kind "$1" --arg plural "$2" '{apiVersion: "apiextensions.k8s.io/v1", kind: "CustomResourceDefinition",
        metadata: {name: "\($plural).source.toolkit.fluxcd.io"},
        spec: {group: "source.toolkit.fluxcd.io", scope: "Namespaced", names: {$kind, $plural}, versions: [{name: "v1",
            served: true, storage: true, subresources: {status: {}},
            schema: {openAPIV3Schema: {type: "object", "x-kubernetes-preserve-unknown-fields": true}}}]}}'
}

start_helm_controller() { # DIRECTORY of tools/build [FLAG...]
    k create -f "$1/helmreleases.yaml"
    { source_crd HelmChart helmcharts && source_crd OCIRepository ocirepositories && source_crd ExternalArtifact externalartifacts; } |
        k create -f -
    wait_for_crds k
    mkdir "$state/charts"
    start_process charts python3 -u -m http.server --bind 127.0.0.1 --directory "$state/charts" 0
    eventually grep -q http:// "$state/log/charts.log"
    charts_url=$(grep -om 1 'http://127.0.0.1:[0-9]*' "$state/log/charts.log" | head -n 1)
    start_process helm-controller "$1/helm-controller" --metrics-addr 0 --health-addr 0 --concurrent 8 --log-encoding console \
        --graceful-shutdown-timeout 1s "${@:2}"
} >/dev/null

# Makes a chart of version 1.0.0 the source `db`. Nothing contacts the source's own URL.
publish_chart() { # DIRECTORY
    local digest
    tar -czf "$state/charts/$ns.tgz" -C "${1%/*}" "${1##*/}"
    digest=sha256:$(sha256sum "$state/charts/$ns.tgz" | cut -d ' ' -f 1)
    k create -f - <<<'{"apiVersion": "source.toolkit.fluxcd.io/v1", "kind": "OCIRepository", "metadata": {"name": "db"},
        "spec": {"interval": "1h", "url": "oci://localhost/db"}}'
    k patch ocirepository db --subresource status --type merge -p "$(gojq -n --arg url "$charts_url/$ns.tgz" --arg digest "$digest" \
        '{status: {observedGeneration: 1, artifact: {$url, path: "db.tgz", $digest, revision: "1.0.0@\($digest)", lastUpdateTime: (now | todate)}}}')"
    gojq -n '{apiVersion: "helm.toolkit.fluxcd.io/v2", kind: "HelmRelease", metadata: {name: "db"},
        spec: {interval: "1h", timeout: "5m", chartRef: {kind: "OCIRepository", name: "db"}}}' >"$work/release.json"
}

# Edits the HelmRelease's manifest, applies it, and waits until Flux has nothing left to do.
commit() { # FILTER [ARGUMENT of gojq...]
    local edited
    edited=$(gojq "${@:2}" "$1" "$work/release.json")
    echo "$edited" >"$work/release.json"
    k apply --server-side --field-manager kustomize-controller --force-conflicts -f "$work/release.json"
    becomes helmrelease/db ".spec.suspend or ($FLUX_IS_DONE)"
}
FLUX_IS_DONE='.status.lastAttemptedGeneration == .metadata.generation and
    (any(.status.conditions[]?; .type == "Stalled") or (observed and all(.status.conditions[]?; .type != "Reconciling")))'

# As `flux reconcile helmrelease db`, and with --force.
reconcile() { # [--force]
    local now=$EPOCHREALTIME
    k annotate helmrelease db --overwrite "reconcile.fluxcd.io/requestedAt=$now" ${1:+"reconcile.fluxcd.io/forceAt=$now"}
    becomes helmrelease/db ".status.lastHandledReconcileAt == \"$now\" and $FLUX_IS_DONE"
}

# After a rollback, the reason of the failure is in the condition Released, and not in Ready.
release_says() { get helmrelease/db '.status.conditions[] | "\(.type)=\(.status) \(.reason): \(.message)"'; }
release_is_ready() { expect_match 'Ready=True' release_says; }
