# Faults: 403,verb=list,resource=events,times=0
# A controller that may not list Events guesses that a pod without a sandbox lacks its ConfigMap, but never behind a held NeoSet.
needs behaviours faults

Given releases that rename a ConfigMap, and whose first NeoSet is paused or starts slowly
volume='template.spec.volumes=[{"name":"conf","configMap":{"name":"conf-1"}}]'
for set in slow-{a,b}; do neoset "$set" replicas=1 timeout=900 "$volume" "$(order a b)"; done
# The missing third NeoSet is reported instead of the pause.
for set in held-{a,b}; do neoset "$set" replicas=1 timeout=30 "$volume" "$(order a b c)"; done
for set in {held,slow}-{a,b}; do wait_until settled "$set"; done
edit held-a pause=true
for set in {held,slow}-{a,b}; do edit "$set" "${volume/conf-1/conf-2}" image=app:unready; done
wait_until 180 images_are slow-a app:unready
When each primary gets no sandbox
cannot_start '{"reason":"ContainerCreating"}' {held,slow}-b-0
Then only the one whose release is under way is recreated
wait_until 70 terminating pod slow-b-0
stays 60 not terminating pod held-b-0
assert message_says held-b 'held-b-0 does not start: it mounts configMap/conf-1'
