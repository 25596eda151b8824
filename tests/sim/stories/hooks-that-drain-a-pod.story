# A beforeUpdate hook may drain its pod until it is not Ready. The hook's timeout then applies, not readinessTimeoutSeconds.
needs behaviours

Given a beforeUpdate that takes a while
neoset db replicas=2 timeout=600 "$(hook beforeUpdate done-slow)"
wait_until settled db
from_now
edit db image=app:v2 partition=1
wait_until hooks_are db beforeUpdate:1:Running
When its pod is no longer Ready
behave db-1 never-ready
wait_until pod_ready db-1 False
assert images_are db app:v1 app:v1
Then the pod is updated once the hook has succeeded
wait_until 60 images_are db app:v1 app:v2
assert steps_were db beforeUpdate:1 update:1

Given a beforeUpdate that hangs
neoset ring replicas=2 timeout=5 "$(hook beforeUpdate hang)"
wait_until settled ring
from_now
set_image ring app:v2
wait_until hooks_are ring beforeUpdate:1:Running
When its pod is not Ready for longer than readinessTimeoutSeconds
behave ring-1 never-ready
wait_until pod_ready ring-1 False
Then the hook goes on
stays 10 images_are ring app:v1 app:v1
assert hooks_are ring beforeUpdate:1:Running
When the hook times out
edit ring hooks.beforeUpdate.timeoutSeconds=10
Then the pod is updated like any failing pod
wait_until images_are ring app:v1 app:v2
assert steps_were ring beforeUpdate:1 update:1
