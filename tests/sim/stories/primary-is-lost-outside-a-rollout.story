# Without a rollout nothing waits for the primary, but its absence is still the first thing that `why` says.
needs clock

Given three pods, of which the highest is the primary
neoset db "$(primary Last)"
wait_until settled db
promote db-2
wait_until not why_says db 'has no primary'
When it loses its label
set_role db-2 replica
Then why says that there is no primary, and how to see the labels
wait_until why_says db '^db in .* has no primary'
assert why_says db 'kubectl get pods .*--show-labels'
When another pod takes over
promote db-0
Then nothing is wrong
wait_until why_says db 'is not waiting for anything'
