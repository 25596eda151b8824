# A matching name does not make a PVC ours. It is written only if our pod mounts it, or it has our labels and nobody else uses it.
needs claims

claim() { # NAME APP
    create claim "{\"metadata\":{\"name\":\"$1\",\"labels\":{\"app\":\"$2\"}},
        \"spec\":{\"accessModes\":[\"ReadWriteOnce\"],\"resources\":{\"requests\":{\"storage\":\"1Gi\"}}}}"
}
pod_with() { # NAME CLAIM: a pod of another controller
    create pod "{\"metadata\":{\"name\":\"$1\",\"ownerReferences\":[{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\",\"name\":\"other\",
        \"controller\":true,\"uid\":\"$(get configmap other .metadata.uid)\"}]},\"spec\":{\"terminationGracePeriodSeconds\":1,
        \"containers\":[{\"name\":\"app\",\"image\":\"app:v1\"}],\"volumes\":[{\"name\":\"data\",\"persistentVolumeClaim\":{\"claimName\":\"$2\"}}]}}"
}
written_are() { is "$*" "$(list claim 'map(.metadata | select(.annotations["apps.neo.io/step"]).name) | sort | join(" ")')"; }
volumes_say() { matches "$1" "$(get neoset db '.status.conditions[]? | select(.type == "VolumesConverged").message')"; }

Given another workload called db with a pod, a PVC that goes with that pod, and a retained PVC
create configmap '{"metadata":{"name":"other"}}'
claim data-db-0 db
claim data-db-1 db
pod_with db-0 data-db-0
patch claim data-db-0 "{\"metadata\":{\"ownerReferences\":[{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"name\":\"db-0\",\"uid\":\"$(get pod db-0 .metadata.uid)\"}]}}"
And a PVC with other labels, and one that a pod of any name mounts
claim data-db-2 other
claim data-db-3 db
pod_with copy data-db-3
When a NeoSet of that name asks for 5Ti, without any pod
neoset db replicas=0 claim=data volumeClaimTemplates.0.spec.resources.requests.storage=5Ti
Then it has no PVCs, and writes none
wait_until volumes_say '^0 of 0 PVCs'
stays 3 written_are
When the other workload is a StatefulSet, and loses its pod
create statefulset '{"metadata":{"name":"db"},"spec":{"replicas":0,"serviceName":"db","selector":{"matchLabels":{"app":"db"}},
    "template":{"metadata":{"labels":{"app":"db"}},"spec":{"containers":[{"name":"app","image":"app:v1"}]}}}}'
create revision "{\"metadata\":{\"name\":\"db-old\",\"labels\":{\"app\":\"db\"},\"ownerReferences\":[{\"apiVersion\":\"apps/v1\",\"kind\":\"StatefulSet\",
    \"name\":\"db\",\"controller\":true,\"uid\":\"$(get statefulset db .metadata.uid)\"}]},\"revision\":1,\"data\":{}}"
pause_for 1
delete pod db-0
wait_until gone claim data-db-0
Then its retained PVC is still not ours
stays 3 written_are
When the StatefulSet is gone too
delete statefulset db
Then the retained PVC with our labels is ours
wait_until written_are data-db-1
wait_until volumes_say data-db-1
When another NeoSet mounts the last PVC, in place of that pod
neoset other replicas=1 'template.spec.volumes=[{"name":"data","persistentVolumeClaim":{"claimName":"data-db-3"}}]'
wait_until exists pod other-0
delete pod copy
wait_until gone pod copy
stays 3 written_are data-db-1
And then stops using it
scale other 0
Then that PVC is ours too
wait_until written_are data-db-1 data-db-3
assert list_is claim 'map(.spec.resources.requests.storage) | unique | join(" ")' 1Gi
