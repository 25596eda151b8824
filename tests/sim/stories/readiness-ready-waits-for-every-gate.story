# Under readiness: Ready, a rollout goes by the pod's Ready condition, which another controller's readiness gate is part of.
# Under Probe, it does not wait for a gate that was never True.
needs behaviours

open_gate() {
    must "the gate of $1" PATCH "$(path_of pod "$1" status)" \
        '{"status":{"conditions":[{"type":"lb.example/healthy","status":"True"}]}}' application/strategic-merge-patch+json
}

Given two NeoSets whose pods have a gate that was never True
gate='template.spec.readinessGates=[{"conditionType":"lb.example/healthy"}]'
neoset probe replicas=1 readiness=Probe "$gate"
neoset ready replicas=1 readiness=Ready timeout=10 "$gate"
for set in probe ready; do wait_until pod_is "$set-0" '.status.containerStatuses[0].ready' true; done
wait_until status_is probe currentRevisionProven true

When both get a new image, and its containers are ready
edit probe image=app:v2
edit ready image=app:v2
# A pod that is not Ready gets a new template only after the timeout.
for set in probe ready; do
    wait_until 120 pod_is "$set-0" '.status.containerStatuses[0] | .ready and (.image | endswith("app:v2"))' true
done
edit ready timeout=300
Then only the rollout under Probe completes
wait_until completed probe
stays 15 not completed ready

When the gate turns True
open_gate ready-0
Then the other completes too
wait_until completed ready
