# A larger storage request raises every claim, also of an ordinal that was scaled away, one alone first; no pod notices. A claim
# that is larger already stays as it is. Reports of other controllers: claims that were forgotten, pods that were made anew.
needs claims storage-by-hand

class=grows-$namespace
request_is() { object_is claim "$1" .spec.resources.requests.storage "$2"; }
# volume CLAIM SIZE: its volume has that size
volume() { patch claim "$1" "{\"status\":{\"phase\":\"Bound\",\"capacity\":{\"storage\":\"$2\"}}}" status; }

Given a set of two with volumes, a third one scaled away
must "create the class" POST /apis/storage.k8s.io/v1/storageclasses "{\"apiVersion\":\"storage.k8s.io/v1\",\"kind\":\"StorageClass\",\"metadata\":{\"name\":\"$class\"},\"provisioner\":\"by.hand\",\"allowVolumeExpansion\":true}"
neoset db "volumeClaimTemplates=[{\"metadata\":{\"name\":\"data\"},\"spec\":{\"accessModes\":[\"ReadWriteOnce\"],\"storageClassName\":\"$class\",\"resources\":{\"requests\":{\"storage\":\"1Gi\"}}}}]"
wait_until settled db 3
for ordinal in 0 1 2; do volume "data-db-$ordinal" 1Gi; done
scale db 2
wait_until settled db 2
wait_until condition_is db VolumesConverged True
pods=$(uids db)
from_now
When its template asks for 2Gi
edit db volumeClaimTemplates.0.spec.resources.requests.storage=2Gi
Then one claim asks for it, and the others wait for what its storage says
wait_until request_is data-db-0 2Gi
wait_until condition_is db VolumesConverged False
wait_until message_says db "0 of 3 PVCs.*data-db-0: "
assert request_is data-db-1 1Gi
assert request_is data-db-2 1Gi
# (In virtual time the Lease looks long expired to neosetctl.)
[ "$SERVER" = sim ] || assert matches "is waiting: .*data-db-0.*Next: kubectl wait neo/db" "$(neosetctl why db)"
When that one has grown
volume data-db-0 2Gi
Then the others follow, the one that was scaled away too
wait_until request_is data-db-1 2Gi
wait_until request_is data-db-2 2Gi
And when all have grown, the set says so
volume data-db-1 2Gi
volume data-db-2 2Gi
wait_until condition_is db VolumesConverged True
assert uids_are db "$pods"
assert restarts_are db 0 0
assert always_ready db 2
When the template returns to its earlier size
edit db volumeClaimTemplates.0.spec.resources.requests.storage=1Gi
Then the set keeps its volumes, and is ready
wait_until condition_is db VolumesConverged False
assert condition_is db Ready True
When any other smaller size is asked for
edit db volumeClaimTemplates.0.spec.resources.requests.storage=1500Mi
Then the controller refuses it
wait_until condition_is db Stalled True
[ "$SERVER" = sim ] || assert why_says db 'Next: kubectl edit neo/db .*restore the size'
assert request_is data-db-0 2Gi
When the size is restored
edit db volumeClaimTemplates.0.spec.resources.requests.storage=2Gi
Then the set is ready again
wait_until condition_is db Ready True
