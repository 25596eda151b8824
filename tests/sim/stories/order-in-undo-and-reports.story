# undo and the postmortem name the other NeoSet. A rollback past the last revision also keeps a release from the primary.
needs behaviours

undo_says() { matches "$2" "$(neosetctl undo "$1" --dry-run 2>&1)"; }

Given a release that has reached both NeoSets
for set in db-primary db-read; do neoset "$set" replicas=1 "$(order read primary)"; done
for set in db-primary db-read; do wait_until settled "$set"; done
for set in db-primary db-read; do edit "$set" label.config=b; done
wait_until 120 completed db-primary
Then undo cannot tell whether the other has the same change
assert undo_says db-read 'db-primary may still have this release'
When the next release is held at the first
edit db-read pause=true
for set in db-primary db-read; do edit "$set" label.config=c; done
wait_until waits_for db-primary db-read Held
stays 65 reports db-primary Reconciling AwaitingTurn
Then undo names the NeoSet that waits
assert undo_says db-read 'db-primary still has this release.*neosetctl undo db-primary'
And that wait has no deadline
assert matches 'waits for turn of NeoSet/db-primary: [^ ]+ spent' "$(neosetctl why db-primary --journal "$journal")"
When the first goes back by two revisions
edit db-read pause=false -label.config
wait_until 120 completed db-read
Then the primary still waits
wait_until waits_for db-primary db-read RolledBack
assert not undo_says db-primary 'this release'
And the postmortem has the wait, and a command that shows both
assert postmortem_says db-primary 'db-primary waited [0-9]+m[^ ]* for db-read, which goes first'
read -ra arguments < <(postmortem db-primary | sed -n 's/.*Run neoset-audit \(.*\) to see them all.*/\1/p')
assert matches 'db-read-0' "$("$build/neoset-audit" "${arguments[@]}" --journal "$journal" -o markdown)"
