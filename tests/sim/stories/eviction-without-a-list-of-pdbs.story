# Faults: 403,verb=list,resource=poddisruptionbudgets,times=0
# Under a role that may not list PodDisruptionBudgets, an eviction still gets its hook.
needs behaviours webhook faults

Given a database
switching_database db
When its primary is evicted
from_now
drain db-0
Then the hook runs first
wait_until steps_match db '^beforeUpdate:0 delete:0'
wait_until is_at_rest db
