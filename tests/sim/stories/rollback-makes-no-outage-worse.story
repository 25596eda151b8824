# A planned rollback restarts the primary, and its replicas turn unready meanwhile. They are not stopped, not even after the deadline.
needs behaviours

Given a completed release
neoset db timeout=120
wait_until settled db
set_image db app:v2
wait_until completed db
pause_for 8
When the first pod of a rollback starts slowly, and the others need it
set_image db app:v1
wait_until images_are db app:v2 app:v2 app:v1
behave db-2 never-ready
pause_for 2
for i in 0 1; do behave "db-$i" never-ready; done
Then they keep running when the rollback fails, and the message says how to continue
wait_until 240 phase_is db Failed
stays 70 images_are db app:v2 app:v2 app:v1
assert message_says db 'If the updated pods need it.*kubectl delete pod db-1'
When the first pod has started
for i in 0 1 2; do behave "db-$i" ok; done
Then the rollback completes
wait_until 120 completed db
