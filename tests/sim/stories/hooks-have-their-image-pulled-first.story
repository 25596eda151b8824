# A wrong tag in a hook that runs only after a restart is found before that restart.
needs behaviours

Given an afterUpdate, and a beforeUpdate for the primary only, whose images do not exist
neoset db prefetch=IfPossible replicas=1 "$(hook afterUpdate none)"
neoset last prefetch=IfPossible replicas=2 "$(primary)" "$(hook beforeUpdate none)" hooks.beforeUpdate.primaryOnly=true
for set in db last; do wait_until settled "$set"; done
promote last-0
When the images of the databases change
from_now
for set in db last; do set_image "$set" app:v2; done
Then no pod goes down, and the status names the hook
wait_until message_says db 'hook:none \(of spec.hooks.afterUpdate\).*last error'
wait_until message_says last 'hook:none \(of spec.hooks.beforeUpdate\).*last error'
assert always_ready db 1
assert always_ready last 2
When the tags are corrected
edit db "$(hook afterUpdate done)"
edit last hooks.beforeUpdate.template.spec.containers.0.image=hook:done
Then the rollouts complete
for set in db last; do wait_until 120 completed "$set"; done
