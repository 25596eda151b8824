# Under OrderedReady, a second template does not stop a pod that may be upgrading its files. A rollback or a deletion does.
needs behaviours

Given a patched and a recreated canary that are still starting
neoset patched replicas=2 timeout=300
neoset recreated replicas=2 timeout=300 type=Recreate
for set in patched recreated; do
    wait_until settled "$set"
    set_image "$set" app:unready
    wait_until pod_is "$set-1" '.status.containerStatuses[0] | .state.running != null and (.image | endswith("unready"))' true
done
When a second template follows
for set in patched recreated; do set_image "$set" app:v3; done
Then they go on starting
for set in patched recreated; do
    wait_until message_says "$set" "upgrading its data.*kubectl delete pod $set-1"
    stays 3 images_are "$set" app:v1 app:unready
done
[[ $SERVER_HAS != *clock* ]] || assert plan_says patched 'only once it has started'
And a deletion or a rollback overrides that
delete pod patched-1
set_image recreated app:v1
for set in patched recreated; do wait_until completed "$set"; done
assert images_are patched app:v3 app:v3

When an exporter crashes beside a starting database
neoset db replicas=1 timeout=300 'template.spec.containers.1={"name":"exporter","image":"exporter:v1"}'
wait_until settled db
edit db image=app:unready template.spec.containers.1.image=exporter:crash
wait_until message_says db 'exporter keeps exiting'
edit db image=app:v3 template.spec.containers.1.image=exporter:v3
Then the database still goes on starting
wait_until message_says db 'upgrading its data'
stays 3 images_are db app:unready
delete pod db-0
wait_until completed db
