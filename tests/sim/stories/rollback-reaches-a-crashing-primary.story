# A rollback reaches a crashing database although its replica went first and waits for it, even while another shard is Ready.
needs behaviours

Given a completed release whose db-0 crashes, so that db-2 is not Ready
neoset db timeout=300
wait_until settled db
set_image db app:v2
wait_until completed db
pause_for 8
behave db-2 never-ready
behave db-0 crash,ok
json_patch pod db-0 '[{"op":"replace","path":"/spec/containers/0/image","value":"app:crash"}]'
wait_until pod_waits_with db-0 CrashLoopBackOff
pause_for 40
When it is undone
neosetctl undo db >/dev/null
Then both are rolled back, and the Ready pod is left alone
wait_until 20 images_are db app:v1 app:v2 app:v1
