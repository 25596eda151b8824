# A slip is applied while a canary runs. It never becomes the target: a canary that is lost comes back as it was, and nothing
# calls it the one that failed.

Given a canary that its partition holds
neoset db
wait_until settled db 3
edit db image=app:v2 updateStrategy.partition=2
wait_until message_says db 'held back by partition 2'
When the template gets annotations under a wrong name
edit db 'template.metadata.anotations={"a":"b"}'
Then the set is Failed, and names it
wait_until phase_is db Failed
assert message_says db 'unknown field .*anotations'
assert is 1 "$(neosetctl history db | grep -cE 'app:v2 +target +1 ')"
assert is 0 "$(neosetctl undo db --dry-run | grep -c recreated)"
When the canary is lost
uid=$(get pod db-2 .metadata.uid)
delete pod db-2
Then it comes back on what it ran
is_back() { is true "$(get pod db-2 ".metadata.uid != \"$uid\" and any(.status.conditions[]?; .type == \"Ready\" and .status == \"True\")")"; }
wait_until is_back
assert images_are db app:v1 app:v1 app:v2
When the slip is taken back, and the others are let go
edit db -template.metadata.anotations updateStrategy.partition=0
Then it completes
wait_until completed db
