# What goes wrong around a hook neither hangs a rollout nor takes a second pod down.
needs behaviours

Given a primary whose afterUpdate fails on the new image
neoset db replicas=2 "$(primary)" 'hooks={}'
wait_until settled db
promote db-0
edit db partition=1 image=app:v2
wait_until status_is db updatedAvailableReplicas 1
edit db partition=0 "$(hook afterUpdate crash)"
wait_until hooks_are db afterUpdate:0:Failed
When the change is undone
from_now
set_image db app:v1
Then the replica goes back first
wait_until steps_match db '^update:1'

Given a hook that runs while another pod of the PDB fails
pdb both 2 slow other
neoset other replicas=1
neoset slow replicas=2 "$(hook beforeUpdate hang)" podDisruptionBudget=both
wait_until settled other
wait_until settled slow
from_now
set_image slow app:v2
wait_until hooks_are slow beforeUpdate:1:Running
set_image other app:none
wait_until object_is pdb both .status.currentHealthy 1
pause_for 3
When the hook no longer holds the pod
patch neoset slow '{"spec":{"hooks":null}}'
Then the update waits for the PDB
wait_until reports slow Reconciling DisruptionBudget
assert steps_were slow beforeUpdate:1

Given a canary that fails
neoset ring replicas=3 "$(hook beforeScaleDown crash)"
wait_until settled ring
from_now
set_image ring app:none
wait_until pod_waits_with ring-2 'ErrImagePull|ImagePullBackOff'
When it is scaled away, and its hook fails
edit ring replicas=2
wait_until hooks_are ring beforeScaleDown:2:Failed
pause_for 5
Then it still counts as unavailable
assert steps_were ring update:2 beforeScaleDown:2
