# A resize follows the order of the roles. Hooks and the PDB apply only to the writes that restart a container.
needs behaviours
resized_in_order() {
    is "$*" "$(pod_events | gojq -r '.object | select(.spec.containers[0].resources.limits.cpu == "400m").metadata.name' |
        awk '!seen[$0]++' | paste -sd ' ')"
}

Given three pods with hooks, of which the highest is the primary, and a PDB that needs them all
pdb quorum 3 db
neoset db 'resize=["cpu","memory"]' 'resources={"requests":{"cpu":"10m"},"limits":{"cpu":"200m","memory":"64Mi"}}' \
    'resizePolicy=[{"resourceName":"memory","restartPolicy":"RestartContainer"}]' \
    podDisruptionBudget=quorum "$(primary)" "$(hook beforeUpdate 'done')" "$(hook afterUpdate 'done')"
wait_until settled db
promote db-2
uids=$(uids db)
from_now
When they get more CPU
edit db resources.limits.cpu=400m
wait_until 120 completed db
Then the primary is resized last, and no hook runs
assert resized_in_order db-1 db-0 db-2
assert steps_were db
When they get more memory, which restarts them
edit db resources.limits.memory=128Mi
Then the PDB holds that back
wait_until message_says db 'quorum.*allows no'
assert resources_are db limits.memory 64Mi 64Mi 64Mi
When the PDB allows one disruption
patch pdb quorum '{"spec":{"minAvailable":2}}'
wait_until 180 completed db
Then each restart has its hooks
assert steps_were db beforeUpdate:1 afterUpdate:1 beforeUpdate:0 afterUpdate:0 beforeUpdate:2 afterUpdate:2
When the CPU and the image change together
from_now
edit db resources.limits.cpu=500m image=app:v2
wait_until 180 completed db
Then the hooks surround the image patch
assert steps_were db beforeUpdate:1 update:1 afterUpdate:1 beforeUpdate:0 update:0 afterUpdate:0 beforeUpdate:2 update:2 afterUpdate:2
assert uids_are db "$uids"
assert always_ready db 2
