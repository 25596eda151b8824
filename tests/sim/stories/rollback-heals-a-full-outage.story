# While no pod is Ready, an urgent rollback restarts the running pods 20 s apart, because the members may need each other. The last
# one, which is the primary if there is one, keeps running. A setting that is switched back, or a new release, stops at one pod.
needs behaviours

# It is patched in place like the image, but counts as a setting.
conf=template.spec.containers.1.image=proxy
have_template() { is "$2" "$(pods "$1" 'map(select(.metadata.labels["controller-revision-hash"] == "'"$(observed "$1" .updateRevisionName)"'")) | length')"; }
sets='undone image again setting new'
Given NeoSets with a hook that have completed a second release
for set in $sets; do neoset "$set" timeout=150 "$(hook beforeUpdate 'done')" 'template.spec.containers.1={"name":"proxy","image":"proxy:c1"}'; done
for set in $sets; do wait_until settled "$set" && edit "$set" "$conf:c2"; done
for set in $sets; do wait_until 120 completed "$set"; done
set_image image app:v2
edit again "$conf:c1"
for set in image again; do wait_until 120 completed "$set"; done
edit image "$(primary)"
promote image-2
pause_for 8
When all pods hang, and stay so after a patch, as without a quorum
for set in $sets; do for i in 0 1 2; do behave "$set-$i" never-ready; done; done
for set in $sets; do for i in 0 1 2; do wait_until pod_ready "$set-$i" False; done; done
pause_for 31
And each is rolled back in another way
neosetctl undo undone &>"$folder/undo"
neosetctl undo again --to-revision 2 &>/dev/null
set_image image app:v1
edit setting "$conf:c1"
set_image new app:v3
Then undo says what will happen
assert grep -q 'restarts running pods 20 s apart.*spares the last one.*neosetctl pause undone' "$folder/undo"
assert grep -q 'will wait: undone-0.*kubectl delete pod undone-0' "$folder/undo"
And one pod goes at once, and a second once the first has had its time
for set in undone image again setting; do wait_until 15 have_template "$set" 1; done
stays 10 have_template image 1
for set in undone image again; do wait_until 30 have_template "$set" 2; done
stays 30 images_are image app:v1 app:v1 app:v2
assert why_says image 'no longer ready; the pod is updated once .* in memory.*kubectl delete pod image-2'
assert message_says setting 'kubectl delete pod setting-1'
When the last pod of one NeoSet is deleted
assert have_template undone 2
delete pod undone-0
Then it returns on the template
wait_until 20 have_template undone 3
And the others stall at their deadline, and name the pod to delete
for set in image again; do wait_until 200 phase_is "$set" Failed; done
for set in image again; do stays 30 have_template "$set" 2; done
assert is True "$(observed image '.conditions[] | select(.type == "Stalled" and (.message | test("kubectl delete pod image-2"))).status')"
assert neosetctl_ends_with 3 status again -w
assert grep -q 'kubectl delete pod again-0' "$folder/status"
wait_until have_template new 1
stays 30 have_template new 1
assert have_template setting 1
When that pod is deleted
delete pod again-0
Then it returns on the template, although the rollback has failed
wait_until 20 have_template again 3
