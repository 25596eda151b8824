# Retries do not delete a ready database again and again for another container of its pod. Neither they nor a new template
# end a database's start for it.
needs behaviours

Given a database with an exporter
neoset db replicas=1 timeout=5 \
    'template.spec.containers.1={"name":"exporter","image":"exporter:v1","readinessProbe":{"tcpSocket":{"port":9100},"initialDelaySeconds":3}}'
wait_until settled db
When a new exporter crashes
from_now
edit db template.spec.containers.1.image=exporter:crash
Then the pod is recreated only once
# In the crash matrix, each restart of the controller gives the deadline another minute.
wait_until 240 message_says db 'not recreated, because it is a new pod'
pause_for 25
assert lived db-0 '^2$'
edit db template.spec.containers.1.image=exporter:v1
wait_until 300 completed db

When the exporter crashes again, and the database restarts for a recovery
edit db template.spec.containers.1.image=exporter:crash2
wait_until 120 pod_is db-0 '.spec.containers[1].image' exporter:crash2
uid=$(uids db)
json_patch pod db-0 '[{"op":"replace","path":"/spec/containers/0/image","value":"app:unready"}]'
Then the missed deadline does not end that recovery
wait_until 240 message_says db 'not recreated while it is starting'
stays 15 uids_are db "$uid"

Given a primary under Parallel that is in recovery while its exporter crashes
neoset led replicas=1 timeout=300 podManagementPolicy=Parallel "$(primary)" updateStrategy.primary.optional=true \
    'template.spec.containers.1={"name":"exporter","image":"exporter:v1"}'
wait_until settled led
promote led-0
json_patch pod led-0 '[{"op":"replace","path":"/spec/containers/0/image","value":"app:unready"},
    {"op":"replace","path":"/spec/containers/1/image","value":"exporter:crash"}]'
wait_until 120 pod_is led-0 '.status.containerStatuses[1].state.waiting.reason' CrashLoopBackOff
Then a new template does not end it either
set_image led app:v2
stays 20 images_are led app:unready
