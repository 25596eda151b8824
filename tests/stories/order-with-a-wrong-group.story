# A NeoSet waits for one that is missing or has another list. A repair does not wait, and removing the order overrides it.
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
check waits_for db-b db-a Missing
check images_are db-b app:v2 app:v1
When the other NeoSet has another list
neoset db-a replicas=1 image=app:v2 "$(order b a)"
wait_until waits_for db-b db-a OtherOrder
Then the advice ends the wait
check message_says db-b 'remove its spec.updateStrategy.order'
edit db-b -updateStrategy.order
wait_until completed db-b
