# Two NeoSets that name one PDB take turns. A reservation holds evictions off for longer than Kubernetes keeps an entry.
needs behaviours

Given two NeoSets of two pods, of which three must stay
pdb quorum 3 east west
neoset east replicas=2 podDisruptionBudget=quorum
neoset west replicas=2 podDisruptionBudget=quorum
wait_until settled east
wait_until settled west
When both images change
from_now
set_image east app:v2
set_image west app:v2
wait_until 120 completed east
wait_until 120 completed west
Then three pods were always Ready
assert always_ready 'east|west' 3

When a hook takes more than two minutes
edit east image=app:v3 "hooks={}" "$(hook beforeUpdate hang)"
wait_until reserved_are quorum east-1
pause_for 130
Then its pod is still reserved
assert eviction_is_refused west-0
assert not event_says NotDeleted
When the NeoSet is paused
edit east pause=true
Then evictions are allowed again
wait_until allows quorum 1
assert evict west-0
