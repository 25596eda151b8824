# A beforeUpdate whose pod cannot start holds no reservation for the length of its timeout.
needs behaviours

Given a hook whose image cannot be pulled
neoset db replicas=2 podDisruptionBudget=db "$(hook beforeUpdate none)"
wait_until settled db
pdb db 1 db
wait_until allows db 1
When the image changes
set_image db app:v2
wait_until message_says db 'beforeUpdate hook for db-1 has not started: its pod cannot pull'
Then a drain may evict a pod
wait_until 20 allows db 1
stays 10 allows db 1
When the hook is corrected
edit db "$(hook beforeUpdate done)"
Then the disruption is reserved again
wait_until reserved_are db db-1
wait_until 120 completed db
