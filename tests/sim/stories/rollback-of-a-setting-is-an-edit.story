# Switching a setting back interrupts no recovery and skips no hook.
needs behaviours

level() { echo 'template.spec.containers.0.env=[{"name":"LOG","value":"'"$1"'"}]'; }
sets='probed plain hooked single'
Given NeoSets with debug logging
neoset probed replicas=1 timeout=30 "$(level info)" 'template.spec.containers.0.startupProbe={"tcpSocket":{"port":1},"periodSeconds":1}'
neoset plain replicas=2 timeout=300 "$(level info)"
neoset hooked replicas=2 timeout=300 "$(level info)" "$(hook beforeUpdate 'done')"
neoset single replicas=1 timeout=300 "$(level info)" "$(hook beforeUpdate 'done')"
for set in $sets; do wait_until settled "$set" && edit "$set" "$(level debug)"; done
for set in $sets; do wait_until 120 completed "$set"; done
pause_for 8
When two pods recover and two are unready, and the setting is switched back
behave probed-0 never-started
for set in plain hooked single; do behave "$set-0" never-ready; done
for set in probed plain; do json_patch pod "$set-0" '[{"op":"replace","path":"/spec/containers/0/image","value":"app:v1same"}]'; done
pause_for 8
from_now
for set in $sets; do edit "$set" "$(level info)"; done
Then each is left alone
pause_for 14
behave single-0 ok
pause_for 90
for set in probed plain hooked; do assert pod_is "$set-0" '.spec.containers[0].env[0].value' debug; done
assert message_says probed 'To stop it now, run kubectl delete pod probed-0'
And gets its hook once it is Ready
behave hooked-0 ok
for set in hooked single; do wait_until 120 completed "$set" && assert steps_match "$set" 'beforeUpdate:0 delete:0'; done
