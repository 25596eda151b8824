# Retries do not delete a ready database again and again for another container of its pod.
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
check lived db-0 '^2$'
edit db template.spec.containers.1.image=exporter:v1
wait_until 300 completed db
