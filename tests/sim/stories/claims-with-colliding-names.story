# The claim template "a-b" of the NeoSet "db" and "a" of "b-db" give the same PVC name (kubernetes 41153). The second NeoSet's pod
# mounts the first one's PVC, as a StatefulSet's would. That lets it neither expand nor delete the PVC.
needs claims

Given a NeoSet with a PVC
neoset b-db replicas=1 claim=a
wait_until settled b-db
version=$(get claim a-b-db-0 '.metadata.annotations["apps.neo.io/step"]')
When another one with a larger size and a policy of deletion gets a pod on that PVC
neoset db replicas=1 claim=a-b volumeClaimTemplates.0.spec.resources.requests.storage=5Gi \
    'persistentVolumeClaimRetentionPolicy={"whenDeleted":"Delete","whenScaled":"Delete"}'
wait_until settled db
Then it does not take the PVC for its own
assert matches '^PVC a-b-db-0 ' "$(get neoset db '.status.conditions[] | select(.type == "VolumesConverged").message')"
scale db 0
wait_until pods_are db ""
stays 3 object_is claim a-b-db-0 '.metadata | "\(.annotations["apps.neo.io/step"]) \(.ownerReferences) \(.deletionTimestamp)"' "$version null null"
