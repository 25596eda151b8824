# A server drops a field of a pod that it does not know, and the schema of a NeoSet lets any through: a slip in "readinessProbe"
# would make every pod anew without its probe. It is refused by its name instead, as is a value of the wrong type.

Given three pods
neoset db
wait_until settled db 3
uids=$(uids db)
When the template gets a field that no pod has
edit db 'template.spec.containers.0.readynessProbe={"exec":{"command":["true"]}}'
Then the set is Failed, and names it
wait_until phase_is db Failed
assert message_says db 'unknown field .*readynessProbe'
When a port is written as a text instead
edit db -template.spec.containers.0.readynessProbe 'template.spec.containers.0.ports=[{"containerPort":"3306"}]'
Then that is named, and no pod was touched
wait_until message_says db 'wrong type.*containerPort'
assert uids_are db "$uids"
When it is taken back
edit db -template.spec.containers.0.ports
Then all is as it was
wait_until completed db
assert uids_are db "$uids"
