# A hook's pod may have a label that a PodDisruptionBudget or a Service selects. It is never Ready, so it is no member.
needs behaviours

Given two pods, a PDB that needs one, and a hook with the label that the PDB selects
neoset db replicas=2 podDisruptionBudget=db "$(hook beforeUpdate hang)" 'hooks.beforeUpdate.template.metadata={"labels":{"app":"tools"}}'
wait_until settled db
pdb db 1 db tools
wait_until allows db 1
When the hook runs for db-1
set_image db app:v2
wait_until message_says db 'beforeUpdate hook for db-1 is running'
Then its pod is not Ready, and db-0 cannot be evicted
stays 3 allows db 0
assert pod_ready "$(hook_pods)" False
assert eviction_is_refused db-0
