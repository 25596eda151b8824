# A dependency is down, and a rollback is tried in vain. Once a pod has failed on the earlier version, the others keep running.
needs behaviours

Given a NeoSet that has completed a release, and one whose partition holds it back from a pod
for set in whole part; do neoset "$set" timeout=300; done
for set in whole part; do wait_until settled "$set"; done
set_image whole app:v2
edit part partition=1 image=app:v2
wait_until 120 completed whole
wait_until 120 status_is part 'doneOrdinals | length' 2
pause_for 8
When no pod is Ready, and the earlier image is gone from the registry
for pod in {whole,part}-{0,1,2}; do behave "$pod" never-ready,fail-pull,rename; done # with rename, no image is cached
pause_for 10
And both are rolled back
for set in whole part; do set_image "$set" app:v1; done
Then each stops at its first pod
wait_until images_are whole app:v2 app:v2 app:v1
stays 90 images_are whole app:v2 app:v2 app:v1
assert images_are part app:v1 app:v2 app:v1
And the status and the commands say why
assert message_says whole "whole-1 will be updated once .* the rollback has failed.*kubectl delete pod whole-1"
assert why_says whole 'the pod is updated once [^;]* the rollback has failed'
get neoset whole '{apiVersion, kind, metadata: {name: .metadata.name}, spec}' >"$folder/manifest"
assert matches 'the rollback has failed' "$(neosetctl plan -f "$folder/manifest" 2>&1)"
When the dependency is back
for pod in {whole,part}-{0,1}; do behave "$pod" ok; done
Then a majority serves
for set in whole part; do wait_until status_is "$set" readyReplicas 2; done
