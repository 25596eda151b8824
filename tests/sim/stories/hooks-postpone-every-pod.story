# A hook that postpones every pod ends in an ordinary failure, and a postponement does not hide an earlier attempt's work.
needs behaviours

Given a beforeUpdate that has failed once
neoset db "$(short_hook beforeUpdate crash)" hooks.beforeUpdate.postponeExitCode=75 "$(short_hook afterUpdate done)"
wait_until settled db
from_now
set_image db app:v2
wait_until hooks_are db beforeUpdate:2:Failed
When it then always exits with 75
edit db 'hooks.beforeUpdate.command=["hook:postpone"]'
Then only the first pod gets an afterUpdate, and the last pod is not postponed
wait_until 120 message_says db 'beforeUpdate hook for db-0 failed.*code 75 to postpone the pod, although NEOSET_MAY_POSTPONE was false'
assert steps_match db '^(beforeUpdate:2 ){2,}afterUpdate:2 beforeUpdate:1( beforeUpdate:0)+$'
assert status_is db postponedOrdinals '[1,2]'
assert always_ready db 3
When the hook passes, and two pods may be down
from_now
edit db 'hooks.beforeUpdate.command=["hook:done"]' maxUnavailable=2
Then the postponed pods follow one at a time
wait_until 180 completed db
assert steps_match db 'update:0 afterUpdate:0 beforeUpdate:2 update:2 afterUpdate:2 beforeUpdate:1 update:1 afterUpdate:1$'
