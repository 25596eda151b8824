# Advice to delete a pod names the replicas before the primary, also under OnDelete, where the controller sets no order.
needs clock

Given three pods under OnDelete, the highest of which is the primary
neoset db type=OnDelete "$(primary)"
wait_until settled db
promote db-2
When the image changes
set_image db app:v2
Then a replica is to be deleted first
wait_until message_says db 'and the primary last'
wait_until why_says db 'kubectl delete pod db-1'
delete pod db-1
wait_until 120 why_says db 'kubectl delete pod db-0'
delete pod db-0
And the primary last, after a switchover
wait_until 120 why_says db 'kubectl delete pod db-2.*switch.over.first'
