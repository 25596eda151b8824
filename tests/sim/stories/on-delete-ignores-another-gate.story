# Under OnDelete and readiness: Probe, a readiness gate that never turns True does not stall the NeoSet.
needs behaviours

Given two pods that a gate keeps from being Ready
neoset db replicas=2 type=OnDelete updateStrategy.inPlaceUpdateStrategy.readinessTimeoutSeconds=30 \
    'template.spec.readinessGates=[{"conditionType":"example.com/leader"}]'
wait_until status_is db currentRevisionProven true
When they are updated one by one
set_image db app:v2
wait_until status_is db targetImage app:v2
delete pod db-1
Then the rollout completes
wait_until status_is db updatedAvailableReplicas 1
stays 70 condition_is db Stalled False
delete pod db-0
wait_until completed db
