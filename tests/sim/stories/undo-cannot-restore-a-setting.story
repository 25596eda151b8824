# A chart keeps a setting in a ConfigMap, and only its hash in the pod template. An undo would restart the pods with the
# same setting, so every report names the command that restores it.
needs behaviours

undo() { neosetctl undo db "$@" 2>&1 && echo "exit 0" || echo "exit $?"; }
annotate() { patch neoset db "{\"metadata\":{\"annotations\":{$1}}}"; }

Given a Helm release whose pods mount a ConfigMap
neoset db timeout=2 'template.metadata.annotations={"checksum/config":"a"}' \
    'template.spec.volumes=[{"name":"settings","configMap":{"name":"db-settings","optional":true}}]'
annotate '"meta.helm.sh/release-name":"shop"'
wait_until settled db
When a new setting keeps the canary from becoming Ready
edit db annotation.checksum/config=b
wait_until pod_is db-2 '.metadata.annotations["checksum/config"]' b
behave db-2 never-ready
wait_until 200 phase_is db Failed
Then the status, the Event, why and undo name helm rollback
wait_until message_says db "helm rollback shop REVISION --server-side=true -n $namespace"
wait_until event_says "RolloutFailed: .*helm rollback shop REVISION --server-side=true -n $namespace"
assert why_says db "Next: helm rollback shop REVISION --server-side=true -n $namespace"
assert matches "helm rollback shop REVISION --server-side=true -n $namespace.*helm history.*exit 2$" "$(undo)"
assert matches 'exit 2$' "$(undo --to-revision 1)"
assert is b "$(get neoset db '.spec.template.metadata.annotations["checksum/config"]')"

When Argo CD deploys that release
annotate '"argocd.argoproj.io/tracking-id":"shop"'
Then they name git revert
wait_until message_says db 'git revert'
assert why_says db 'Next: git revert'
assert matches 'git revert.*exit 2$' "$(undo)"

When no tool is known
annotate '"argocd.argoproj.io/tracking-id":null,"meta.helm.sh/release-name":null'
Then they name the ConfigMap
wait_until message_says db 'kubectl edit configMap/db-settings .*--config-restored'
assert why_says db 'Next: kubectl edit configMap/db-settings .*--config-restored'
assert matches 'configMap/db-settings.*--config-restored.*exit 2$' "$(undo)"

When the user has restored it
assert matches 'is rolling back.*exit 0$' "$(undo --config-restored)"
Then the NeoSet recovers
wait_until 200 settled db

When a release changes the image too
edit db image=app:v2 annotation.checksum/config=c
wait_until 200 completed db
Then undo goes ahead, and says what stays
assert matches 'Warning: .*checksum/config, but not the ConfigMap.*configMap/db-settings.*is rolling back.*exit 0$' "$(undo)"
wait_until 200 images_are db app:v1 app:v1 app:v1
