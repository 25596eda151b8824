# The phase Completed describes the last rollout. `neosetctl status` does not show it for a NeoSet that lacks a pod since.
# A controller that dies at every attempt of a write never learns that it is refused: the attempt before may still land.
needs one-life

says() { matches "$2" "$(neosetctl "$1" db 2>&1 | tr -s ' \n' ' ')"; }

Given a pod whose rollout has completed, and a quota of one pod
neoset db replicas=1
wait_until status_is db currentRevisionProven true
edit db image=app:v2
wait_until completed db
create quota '{"metadata":{"name":"q"},"spec":{"hard":{"pods":"1"}}}'
wait_until object_is quota q .status.used.pods 1
wait_until says status 'Completed, 1 of 1 updated, 1 ready'
When the NeoSet is scaled up
edit db replicas=2
Then status and why name the obstacle instead of the phase
wait_until message_says db "exceeded quota"
assert phase_is db Completed
assert says status 'Refused, 1 of 2 updated, 1 ready'
assert not says why 'Completed, '
When the quota is raised
patch quota q '{"spec":{"hard":{"pods":"2"}}}'
wait_until 120 says status 'Completed, 2 of 2 updated, 2 ready'
