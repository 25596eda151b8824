# A NeoSet waits for the rest of a deployment, and a return to an earlier image goes from last to first.

deploy() { # RELEASE SET TEMPLATE-LABEL [IMAGE]
    patch neoset "$2" '{"metadata": {"annotations": {"apps.neo.io/release": "'"$1"'"}}, "spec": {"template": {
        "metadata": {"labels": {"config": "'"$3"'"}}, "spec": {"containers": '"$(get neoset "$2" \
        '.spec.template.spec.containers | .[0].image = "'"${4:-app:v1}"'" | tojson')"'}}}}'
}
config_is() { pod_is "$1" .metadata.labels.config "$2"; }

Given two NeoSets of one release
for set in db-a db-b; do neoset "$set" replicas=1 timeout=30 "$(order a b)" label.config=first; done
for set in db-a db-b; do wait_until settled "$set" && deploy r1 "$set" first; done
When a deployment reaches only the second
deploy r2 db-b second
Then it waits, and later advises its undo
wait_until waits_for db-b db-a OtherRelease
assert plan_says db-b 'held",.*db-a has another apps.neo.io/release'
wait_until reports db-b Stalled AwaitingTurn
assert why_says db-b 'Next: neosetctl undo db-b'
kill_controller
start_controller
stays 12 reports db-b Stalled AwaitingTurn
And it goes on once the first has that release, even without a change of its own
deploy r2 db-a first
wait_until config_is db-b-0 second
When the next deployment goes from one NeoSet to the other
deploy r3 db-a third app:v2
Then the first does not wait for the second
wait_until completed db-a
And neither does its undo
neosetctl undo db-a >/dev/null
wait_until images_are db-a app:v1
wait_until completed db-a
When that deployment reaches the second, with another value
deploy r3 db-b other
Then the change has fallen there too
wait_until waits_for db-b db-a ChangeDropped
And its undo and a restart ignore a name that differs
deploy r3b db-b other
neosetctl undo db-b >/dev/null
neosetctl restart db-b >/dev/null
wait_until pod_is db-b-0 '.metadata.annotations | has("kubectl.kubernetes.io/restartedAt")' true
wait_until completed db-b
When a new image has reached both
for set in db-b db-a; do deploy r4 "$set" fourth app:v3; done
wait_until 120 completed db-b
And the old image returns with a new label, at first only to the first
deploy r5 db-a fifth
Then the second goes first
wait_until waits_for db-a db-b OtherRelease
from_now
deploy r5 db-b fifth
And a restart of the first does not change that
neosetctl restart db-a >/dev/null
wait_until 120 completed db-a
assert first_with_is app:v1 db-b-0
When one field is changed by hand in each, and taken back in the first
edit db-a label.config=mistake
wait_until config_is db-a-0 mistake
neosetctl undo db-a >/dev/null
wait_until config_is db-a-0 fifth
edit db-b label.config=unrelated
Then these are no release
wait_until config_is db-b-0 unrelated
When a release changes another field in each, and the next takes back only that of the first
edit db-a pause=true
deploy r6 db-a fifth app:v6
deploy r6 db-b wanted
wait_until waits_for db-b db-a Held
deploy r7 db-a fifth
deploy r7 db-b wanted
edit db-a pause=false
Then the second keeps its change
wait_until config_is db-b-0 wanted
