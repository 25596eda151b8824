# Argo CD prunes a PVC that has its tracking label, unless a StatefulSet of that name exists. So each PVC of a NeoSet is annotated.
needs claims

claim() { # NAME APP ANNOTATIONS
    create claim "{\"metadata\":{\"name\":\"$1\",\"labels\":{\"app\":\"$2\"},\"annotations\":$3},
        \"spec\":{\"accessModes\":[\"ReadWriteOnce\"],\"resources\":{\"requests\":{\"storage\":\"1Gi\"}}}}"
}
options_are() {
    object_is claim "$1" '.metadata.annotations | "\(.["argocd.argoproj.io/sync-options"]) \(.["argocd.argoproj.io/compare-options"])"' "$2"
}

Given a PVC with options and other labels, one that a scale-down has left, and one of another workload
claim data-db-0 old '{"argocd.argoproj.io/sync-options":"Prune=true, Delete=false"}'
claim data-db-5 db '{}'
claim data-db-6 other '{}'
When a NeoSet of two pods is created
neoset db replicas=2 claim=data
wait_until settled db
Then its new, mounted and retained PVCs are protected, and keep their options
assert options_are data-db-1 'Prune=false,Delete=false IgnoreExtraneous'
wait_until options_are data-db-0 'Prune=false,Prune=true, Delete=false IgnoreExtraneous'
wait_until options_are data-db-5 'Prune=false,Delete=false IgnoreExtraneous'
And the other PVC is left alone
stays 2 options_are data-db-6 'null null'
When an annotation is removed
patch claim data-db-1 '{"metadata":{"annotations":{"argocd.argoproj.io/sync-options":null}}}'
Then it comes back
wait_until options_are data-db-1 'Prune=false,Delete=false IgnoreExtraneous'
