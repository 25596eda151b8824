# A pod that lacks a declared claim is reported. It is not deleted, because its data is not on a volume yet.
needs claims

Given a pod without a claim
neoset db replicas=1
wait_until settled db 1
uids=$(uids db)
When the NeoSet is created again with a claim template
delete neoset db orphan
wait_until gone neoset db
neoset db replicas=1 claim=data
Then status names the pod and the remedy
wait_until message_says db "without the PVC data-db-0.*kubectl delete pod db-0"
assert condition_is db VolumesConverged False
stays 3 uids_are db "$uids"
When the pod is deleted
delete pod db-0
Then it gets its claim
wait_until pod_is db-0 '.spec.volumes[0].persistentVolumeClaim.claimName' data-db-0
wait_until settled db 1
assert not message_says db "without the PVC"
