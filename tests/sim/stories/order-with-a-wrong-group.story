# A NeoSet waits for one that is missing or has another list. A repair does not wait, and skip-order overrides the order once.
needs behaviours

Given a NeoSet with a failing pod, whose group is incomplete
neoset db-b replicas=2 timeout=10 "$(order a b)"
wait_until settled db-b
behave db-b-0 never-ready
wait_until condition_is db-b Stalled True
When its template changes
edit db-b image=app:v2 type=Recreate
Then only the failing pod is updated
wait_until 120 reports db-b Stalled AwaitingTurn
assert waits_for db-b db-a Missing
assert images_are db-b app:v2 app:v1
When the other NeoSet has another list
neoset db-a replicas=1 image=app:v2 "$(order b a)"
wait_until waits_for db-b db-a OtherOrder
Then skip-order is advised only once it is stalled
assert not message_says db-b skip-order
wait_until message_says db-b 'neosetctl skip-order db-b'
assert why_says db-b 'Next: neosetctl skip-order db-b'
And it ends the wait, and names the user
assert matches 'skips its order' "$(neosetctl skip-order neoset.apps.neo.io/db-b 2>&1)"
wait_until completed db-b
assert event_says '[a-z-]+ has skipped the order for app:v2'
assert not event_says 'unknown user'
assert matches 'has no rollout.*exit 2$' "$(neosetctl skip-order db-b 2>&1 || echo "exit $?")"
And it holds neither for the next template, nor when this one returns
edit db-b label.config=b
wait_until waits_for db-b db-a OtherOrder
edit db-b pause=true
wait_until phase_is db-b Paused
neosetctl skip-order db-b >/dev/null
wait_until status_is db-b turn.rule Skipped
edit db-b label.config=c
wait_until status_is db-b turn.rule ''
edit db-b label.config=b pause=false
wait_until waits_for db-b db-a OtherOrder
edit db-b -updateStrategy.order
wait_until completed db-b
