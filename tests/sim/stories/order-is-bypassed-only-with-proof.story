# A pod that waits for its volumes, as after a reboot, keeps its place in the order. Only the kubelet's word that a ConfigMap is gone
# brings it the release that renames that ConfigMap.
needs behaviours

Given releases that rename a ConfigMap, and whose first NeoSet is paused or starts slowly
volume='template.spec.volumes=[{"name":"conf","configMap":{"name":"conf-1"}}]'
variables='template.spec.containers.0.envFrom=[{"configMapRef":{"name":"conf-1"}}]'
for set in held-{a,b}; do neoset "$set" replicas=1 timeout=30 "$volume" "$(order a b)"; done
for set in slow-{a,b}; do neoset "$set" replicas=1 timeout=900 "$volume" "$(order a b)"; done
for set in env-{a,b}; do neoset "$set" replicas=1 timeout=900 "$variables" "$(order a b)"; done
for set in {held,slow,env}-{a,b}; do wait_until settled "$set"; done
edit held-a pause=true
for set in {held,slow}-{a,b}; do edit "$set" "${volume/conf-1/conf-2}" image=app:unready; done
for set in env-{a,b}; do edit "$set" "${variables/conf-1/conf-2}" image=app:unready; done
for set in {slow,env}-a; do wait_until 180 images_are "$set" app:unready; done
When a primary gets no sandbox, and its Events are old or about another object
failed_mount slow-b-0 configmap conf-1
cannot_start '{"reason":"ContainerCreating"}' {held,slow}-b-0
failed_mount slow-b-0 secret conf-1
Then it keeps its version, also past its timeout
pause_for 100
for pod in {held,slow}-b-0; do assert not terminating pod "$pod"; done
When the kubelet reports that the ConfigMap is gone
for pod in {held,slow}-b-0; do failed_mount "$pod" configmap conf-1; done
Then plan says so, and the pod is recreated
get neoset slow-b '{apiVersion, kind, metadata: {name: .metadata.name}, spec}' >"$folder/manifest"
assert matches 'failing; it needs configMap/conf-1' "$(neosetctl plan -f "$folder/manifest" 2>&1)"
for pod in {held,slow}-b-0; do wait_until 90 terminating pod "$pod"; done
When the status of a pod says the same
cannot_start '{"reason":"CreateContainerConfigError","message":"configmap \"conf-1\" not found"}' env-b-0
Then it is recreated too
wait_until 20 terminating pod env-b-0
