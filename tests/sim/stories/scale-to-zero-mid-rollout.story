# Scaled to 0 in the middle of a rollout, the members start on the template, as far as the partition and a pause allow. But a stop does
# not spread a release that has failed. A StatefulSet calls the rollout complete, and starts every pod on it (kubernetes 121534).
needs behaviours

sets='unready held paused crashed hooked'
Given five rollouts that do not get past their canary
for set in unready paused crashed; do neoset "$set" podManagementPolicy=Parallel; done
neoset held partition=2
neoset hooked "$(hook beforeUpdate crash)"
for set in $sets; do wait_until settled "$set"; done
for set in unready paused; do set_image "$set" app:unready; done
for set in held hooked; do set_image "$set" app:v2; done
set_image crashed app:crash
for set in unready paused; do wait_until images_are "$set" app:v1 app:v1 app:unready; done
wait_until status_is held doneOrdinals '[2]'
for set in crashed hooked; do wait_until status_is "$set" coldStart Refused; done

When all are scaled to 0 and back
for set in $sets; do scale "$set" 0; done
for set in $sets; do wait_until pods_are "$set" ""; done
for set in unready held paused; do wait_until status_is "$set" coldStart Due; done
assert not phase_is held Completed
edit paused pause=true
from_now
for set in $sets; do scale "$set" 3; done
for set in $sets; do wait_until pods_are "$set" "0 1 2"; done

Then only the members that nothing holds back start on the template
for ordinal in 0 1 2; do assert images_were "unready-$ordinal" app:unready; done
assert images_were held-2 app:v2
for set in held paused crashed hooked; do assert images_were "$set-0" app:v1; done
wait_until status_is unready coldStart Allowed
When the partition goes
edit held partition=0
wait_until completed held
assert status_is held coldStart null

When a release has missed its deadline in the first NeoSet of an order, and both are stopped
for set in $sets; do scale "$set" 0; done
for set in db-a db-b; do neoset "$set" replicas=2 timeout=5 "$(order a b)"; done
for set in db-a db-b; do wait_until settled "$set"; done
for set in db-a db-b; do set_image "$set" app:unready; done
wait_until 180 status_is db-b coldStart Refused
for set in db-a db-b; do scale "$set" 0 && wait_until pods_are "$set" ""; done
Then it starts in neither, whichever is scaled up first
for set in db-b db-a; do scale "$set" 2 && wait_until pod_is "$set-0" '.spec.containers[0].image' app:v1; done
for set in db-b db-a; do set_image "$set" app:v1; done
for set in db-b db-a; do wait_until 180 reports "$set" Ready Complete; done
