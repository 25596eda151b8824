# When all nodes are drained at once, one pod goes at a time, each after its own hook, and no hook runs for a refused eviction.
needs behaviours webhook

Given a database
switching_database db
When all of its pods are evicted at once
from_now
for pod in db-0 db-1 db-2; do drain "$pod"; done
for pod in db-0 db-1 db-2; do wait_until 120 lived "$pod" 2; done
wait_until is_at_rest db
Then they went one by one
assert steps_match db '^(beforeUpdate:(.) delete:\2 afterUpdate:\2 ?){3}$'
assert always_ready db 2

When only the primary needs the hook, and is evicted together with its replicas
edit db hooks.beforeUpdate.primaryOnly=true
promote db-0
wait_until status_is db 'primaryPods[0]' db-0
from_now
drain db-0
wait_until hooks_are db beforeUpdate:0:Running
drain db-1
drain db-2
for pod in db-0 db-1 db-2; do wait_until 120 lived "$pod" 2; done
wait_until is_at_rest db
Then no replica went while the hook was choosing among them
assert steps_match db '^beforeUpdate:0 delete:0 afterUpdate:0 '
assert always_ready db 2
