# Neither a new template nor a rejected hook pod lets a drain continue before anything has checked the pod.
# A controller that dies at every attempt of a write never learns that it is refused: the attempt before may still land.
needs behaviours one-life

Given a recreated pod whose hook still runs
neoset db type=Recreate prefetch=IfPossible podDisruptionBudget=db "$(hook afterUpdate hang)" hooks.afterUpdate.afterReplacement=true
pdb db 2 db
wait_until settled db
wait_until allows db 1
set_image db app:v2
wait_until message_says db 'afterUpdate hook for db-2 is running'
When the next template has to wait for its image
set_image db app:none
wait_until hook_pods_are 0
Then evictions still wait
stays 20 eviction_is_refused db-0
When the NeoSet is paused
edit db pause=true prefetch=Never 'hooks.afterUpdate.template.spec.containers.0.image=hook:done'
Then the hook runs, and releases them
wait_until event_says 'HookSucceeded: .*db-2'
wait_until allows db 1
When a pod is evicted, and a quota has no room for its hook
create quota '{"metadata":{"name":"q"},"spec":{"hard":{"pods":"3"}}}'
wait_until object_is quota q .status.used.pods 3
assert evict db-0
wait_until message_says db 'exceeded quota'
wait_until pod_ready db-0
Then evictions wait for longer than three quick attempts
stays 45 eviction_is_refused db-1
When the quota is raised, and the rollout taken back
patch quota q '{"spec":{"hard":{"pods":"5"}}}'
edit db pause=false image=app:v1
wait_until 300 settled db
wait_until allows db 1
