# shellcheck shell=bash
# Argo CD's application controller and repo server, for tests/e2e/gitops. They run in the node's network, because
# their metrics ports bind every address.
# shellcheck disable=SC2154 # top, state, gitops_tools, tool and repository are the caller's

module_directory() { (cd tests/e2e/tools/gitops && go mod download -json "$1" | jq -r .Dir); }
head_commit() { git -C "$repository" rev-parse main; }

argocd_start() {
    local module
    module=$(module_directory github.com/argoproj/argo-cd/v3)
    kubectl apply --server-side -f "$module/manifests/crds/application-crd.yaml" \
        -f "$module/manifests/crds/appproject-crd.yaml"
    wait_for 120 "the CRDs of Argo CD" kubectl get applications,appprojects
    kubectl apply -f - <<EOF
{apiVersion: v1, kind: Namespace, metadata: {name: argocd}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: argocd-cm, namespace: argocd, labels: {app.kubernetes.io/part-of: argocd}}
data:
  application.resourceTrackingMethod: ${tool#argocd-}
  application.instanceLabelKey: app.kubernetes.io/instance
---
apiVersion: v1
kind: Secret
metadata: {name: argocd-secret, namespace: argocd, labels: {app.kubernetes.io/part-of: argocd}}
stringData: {server.secretkey: test}
---
apiVersion: argoproj.io/v1alpha1
kind: AppProject
metadata: {name: default, namespace: argocd}
spec: {sourceRepos: ["*"], destinations: [{server: "*", namespace: "*"}]}
EOF
    kubectl patch configmap argocd-cm -n argocd --patch-file "$top/deploy/argocd/argocd-cm.yaml"
    ln -sf "$(command -v redis-check-rdb)" "$state/redis-server"
    start_process redis "$state/redis-server" --bind 127.0.0.1 --port 6379 --save '' --dir "$state"
    mkdir -p "$state/argocd"
    local environment=(env ARGOCD_FAKE_IN_CLUSTER=true ARGOCD_GPG_ENABLED=false "HOME=$state/argocd" "TMPDIR=$state/argocd"
        "PATH=$gitops_tools:$PATH")
    start_process argocd-repo-server "${environment[@]}" "$gitops_tools/argocd" argocd-repo-server \
        --address 127.0.0.1 --port 8081 --disable-tls --client-ca-path '' --redis 127.0.0.1:6379
    start_process argocd-controller "${environment[@]}" "$gitops_tools/argocd" argocd-application-controller \
        --namespace argocd --repo-server 127.0.0.1:8081 --repo-server-plaintext --redis 127.0.0.1:6379 \
        --commit-server 127.0.0.1:8086 --app-resync 20 --app-resync-jitter 0
}

argocd_stop() {
    end_process argocd-controller
    end_process argocd-repo-server
    end_process redis
}

# Unless the options are given, tracking by label runs with client-side apply, and tracking by annotation with server-side apply.
# shellcheck disable=SC2120
argocd_create() { # [SYNC_OPTIONS]
    local options=${1-ServerSideApply=true}
    [[ $tool != argocd-label* ]] || options=${1:-}
    kubectl apply -f - <<EOF
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: $tool, namespace: argocd}
spec:
  project: default
  source: {repoURL: "file://$repository", targetRevision: main, path: prod}
  destination: {server: "https://kubernetes.default.svc", namespace: $tool}
  syncPolicy: {automated: {prune: true, selfHeal: true}, syncOptions: [$options]}
EOF
}

argocd_patch() { kubectl patch application "$tool" -n argocd --type merge -p "$1"; }
argocd_suspend() { argocd_patch '{"spec": {"syncPolicy": {"automated": null}}}'; }
argocd_resume() { argocd_patch '{"spec": {"syncPolicy": {"automated": {"prune": true, "selfHeal": true}}}}'; }
# One retry, because a sync that fails holds back the next commit until it gives up.
argocd_prune_last() { # true|false
    argocd_patch "$(kubectl get application "$tool" -n argocd -o json | jq --arg option "PruneLast=$1" \
        '{spec: {syncPolicy: {syncOptions: ((.spec.syncPolicy.syncOptions // []) - ["PruneLast=true"] + [$option]), retry: {limit: 1}}}}')"
}
argocd_fetch() { kubectl annotate application "$tool" -n argocd --overwrite argocd.argoproj.io/refresh=normal; }
# Argo CD removes the annotation of argocd_fetch once it has compared.
argocd_has_refreshed() { kubectl get application "$tool" -n argocd -o json | jq -e '.metadata.annotations["argocd.argoproj.io/refresh"] == null'; }
argocd_status() { kubectl get application "$tool" -n argocd -o json | jq -e --arg commit "$(head_commit)" ".status | $1"; }
# shellcheck disable=SC2016 # jq's variable
argocd_has_fetched() { argocd_status '.sync.revision == $commit'; }
argocd_reports() { # health
    argocd_status ".sync.revision == \$commit and .sync.status == \"Synced\" and .health.status == \"$1\" and
        .operationState.phase == \"Succeeded\""
}
argocd_is_healthy() { argocd_reports Healthy; }
# The revert of a refused commit needs no sync, so the last operation stays Failed.
argocd_has_recovered() {
    argocd_has_fetched && argocd_status '.sync.status == "Synced" and .health.status == "Healthy" and .operationState.phase != "Running"'
}
argocd_is_failing() { argocd_reports Degraded; }
argocd_is_refused() { argocd_status ".operationState.message | contains(\"$1\")"; } # message
argocd_explain() { argocd_status '{sync: .sync.status, health, resources, conditions, operation: .operationState.message}'; }

argocd_actions() { k get neoset db -o json | in_network "$gitops_tools/argocd" action "$@"; }
argocd_run_action() { # name [parameter=value]
    local patch
    patch=$(argocd_actions "$@") && k patch neoset db --type merge --field-manager argocd-server -p "$patch"
}
