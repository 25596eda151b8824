# "volumeMount" for "volumeMounts": a database would run, and write beside its volume. Its first pod is refused instead; and where
# a partition keeps it on that template, the message says so.
# A controller that dies at every attempt of a write never learns that it is refused: the attempt before may still land.
needs one-life

Given a new set with a partition, and a field that no pod has
neoset db partition=2 'template.spec.containers.0.volumeMount=[{"name":"data","mountPath":"/data"}]'
Then it is Failed, names the field, and has no pod
wait_until phase_is db Failed
assert message_says db 'unknown field .*volumeMount'
assert pods_are db ""
When the template is mended
edit db -template.spec.containers.0.volumeMount image=app:v2
Then the partition is named
wait_until message_says db "partition 2 keeps db-0 on the first template"
When that is lowered
edit db partition=0
Then all its pods come up
wait_until settled db 3
assert images_are db app:v2 app:v2 app:v2
