# A readiness gate that is True only on the leader stops a rollout, and the message names the setting that lets it finish.
needs behaviours

Given two pods, of which only the leader is Ready
neoset db replicas=2 type=Recreate 'template.spec.readinessGates=[{"conditionType":"example.com/leader"}]'
wait_until status_is db currentRevisionProven true
And a NeoSet that is not Ready before that pod is
assert message_says db 'no pod is Ready'
assert reports db Reconciling PodsUnavailable
assert condition_is db Available False
assert status_is db availableReplicas 0
must "the gate of db-1" PATCH "$(path_of pod db-1 status)" \
    '{"status":{"conditions":[{"type":"example.com/leader","status":"True"}]}}' application/strategic-merge-patch+json
wait_until status_is db readyReplicas 1
wait_until reports db Ready Complete
When the image changes
set_image db app:v2
Then the only Ready pod keeps running, and the message names the way out
wait_until message_says db 'db-1 will be updated once db-0 is Ready'
wait_until message_says db 'readiness to Containers'
wait_until images_are db app:v1 app:v1
When the other pod takes over, and the former leader is updated
must "the gate of db-0" PATCH "$(path_of pod db-0 status)" \
    '{"status":{"conditions":[{"type":"example.com/leader","status":"True"}]}}' application/strategic-merge-patch+json
wait_until images_are db app:v1 app:v2
Then the message names the way out, also after an undo
wait_until message_says db 'db-1 is updated but not Ready'
wait_until message_says db 'readiness to Containers'
set_image db app:v1
wait_until images_are db app:v1 app:v1
wait_until message_says db 'readiness to Containers'
And that setting completes the rollout
edit db updateStrategy.inPlaceUpdateStrategy.readiness=Containers
wait_until completed db
[[ $SERVER_HAS != *clock* ]] || assert status_ends db
