# Kubernetes evicts no pod that two PodDisruptionBudgets select, and an autoscaler asks for ever (karpenter 2361). No hook runs for that.
needs behaviours webhook

Given a database with a second PDB, and one for other pods
switching_database db
pdb platform 1 db
pdb web 1 web
When a client asks again and again
from_now
for _ in 1 2 3; do
    drain db-0
    pause_for 40
done
Then no hook runs, and the primary stays
assert steps_were db
assert primary_is db-0
When the second PDB is deleted
delete pdb platform
drain db-0
Then the next request gets its hook
wait_until steps_match db '^beforeUpdate:0 delete:0'
wait_until is_at_rest db
