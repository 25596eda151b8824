# A slip in a label of the template passes the schema, and the server refuses the revision. That fails at once, and what runs is
# looked after as before: a lost pod does not wait for a template that never comes.
# A controller that dies at every attempt of a write never learns that it is refused: the attempt before may still land.
needs one-life

Given three pods
neoset db
wait_until settled db 3
old=$(get pod db-0 .metadata.uid)
When the template gets a label that no object may have
edit db image=app:v2 "label.bad key=x"
Then the set is Failed, in the words of the server
wait_until phase_is db Failed
assert message_says db "rejected.*metadata.labels"
When a pod is lost
delete pod db-0 now
Then it comes back as it was
wait_until pod_is db-0 ".metadata.uid != \"$old\" and .status.phase == \"Running\"" true
wait_until pod_ready db-0
assert images_are db app:v1 app:v1 app:v1
When the label is taken away
edit db "-label.bad key"
Then it completes
wait_until completed db
