# Another controller's closed readiness gate does not make a pod failing, so its update still needs beforeUpdate.
needs behaviours

Given a member whose beforeUpdate fails
neoset db replicas=1 timeout=5 "$(other_gate)" "$(hook beforeUpdate crash)"
wait_until status_is db currentRevisionProven true
set_gate db-0 True
wait_until ready_are db 1
set_image db app:v2
wait_until hooks_are db beforeUpdate:0:Failed
When its gate closes for longer than readinessTimeoutSeconds
set_gate db-0 False
Then it is not updated
stays 10 images_are db app:v1
When the hook has failed three times, and any field is edited
wait_until status_is db 'hooks[0] | "\(.attempt) \(.state)"' '3 Failed'
pause_for 2
edit db revisionHistoryLimit=9
Then its back-off of 40 s ends
wait_until 20 status_is db 'hooks[0].attempt' 4
set_gate db-0 True
edit db "$(hook beforeUpdate "done")"
wait_until images_are db app:v2
set_gate db-0 True
wait_until completed db
