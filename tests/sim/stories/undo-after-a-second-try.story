# A second try of a release looks like another tool's rollback. So undo may report "nothing to do" only for its own rollout.

undo() { neosetctl undo db "$@" 2>&1 && echo "exit 0" || echo "exit $?"; }

Given a release that was rolled out
neoset db replicas=2
wait_until settled db
set_image db app:v2
wait_until completed db
When it is undone twice, with another edit in between
edit db partition=1
assert matches 'will wait: db-0: partition 1' "$(undo)"
wait_until reports db Ready PartitionReached
edit db revisionHistoryLimit=7
Then the second undo does nothing
assert matches 'already has the template.*exit 0' "$(undo | tr '\n' ' ')"
edit db partition=0
wait_until completed db

When the release is tried again
edit db image=app:v2 partition=1
wait_until images_are db app:v1 app:v2
Then undo refuses, and names the way back
assert matches 'to-revision 3 .*exit 2' "$(undo | tr '\n' ' ')"
assert not matches Warning "$(undo --to-revision 3)"
wait_until images_are db app:v1 app:v1

When another tool later returns to the revision of that undo
edit db image=app:v2 partition=0
wait_until images_are db app:v2 app:v2
wait_until completed db
edit db image=app:v1 partition=1
wait_until images_are db app:v2 app:v1
Then undo does not take that rollout for its own
assert matches 'exit 2' "$(undo)"
