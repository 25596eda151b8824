# A pod without a sandbox, whose ConfigMap was pruned, waits for neither room nor its turn. A release that has failed
# reaches it only after readinessTimeoutSeconds.
needs behaviours

conf='template.spec.volumes=[{"name":"conf","configMap":{"name":"conf-1"}}]'
Given releases that rename a ConfigMap, and whose canaries wait for the primary or crash
neoset slow replicas=2 timeout=300 "$conf"
neoset bad replicas=2 timeout=150 "$conf"
for set in slow-{a,b}; do neoset "$set" replicas=1 timeout=300 "$conf" "$(order a b)"; done
for set in bad-{a,b}; do neoset "$set" replicas=1 timeout=150 "$conf" "$(order a b)"; done
for set in {slow,bad}{,-a,-b}; do wait_until settled "$set"; done
for set in slow{,-a,-b}; do edit "$set" template.spec.volumes.0.configMap.name=conf-2 image=app:unready; done
for set in bad{,-a,-b}; do edit "$set" template.spec.volumes.0.configMap.name=conf-2 image=app:crash; done
for set in bad bad-b; do wait_until 120 status_is "$set" coldStart Refused; done
pause_for 5
When each primary gets no sandbox
cannot_start '{"reason":"ContainerCreating"}' {slow,bad}{,-b}-0
for pod in {slow,bad}{,-b}-0; do failed_mount "$pod" configmap conf-1; done
Then it is recreated
for pod in slow{,-b}-0; do wait_until 70 terminating pod "$pod"; done
for pod in bad{,-b}-0; do stays 5 not terminating pod "$pod"; done
for set in bad{,-b}; do assert why_says "$set" "$set-0 does not start: it needs configMap/conf-1"; done
for pod in bad{,-b}-0; do wait_until 150 terminating pod "$pod"; done
for set in bad{,-a}; do edit "$set" pause=true; done # or a retry of a canary may be open at the end
