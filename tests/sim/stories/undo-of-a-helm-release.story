# Helm does not learn of an undo: an upgrade that is still waiting would record the bad release as deployed. So every report
# names Helm's own rollback, and Git for a release of Flux. An undo still works, and says what must follow.
needs behaviours

undo() { neosetctl undo db "$@" 2>&1 && echo "exit 0" || echo "exit $?"; }
rollback="helm rollback shop REVISION --server-side=true -n $namespace"
steps="Cancel a running upgrade first.*helm history shop -n $namespace.*refused, deploy the old values"

Given a Helm release
neoset db timeout=2
patch neoset db '{"metadata":{"annotations":{"meta.helm.sh/release-name":"shop"}}}'
wait_until settled db
When a new image keeps the canary from becoming Ready
edit db image=app:v2
wait_until images_are db app:v1 app:v1 app:v2
behave db-2 never-ready
wait_until 200 phase_is db Failed
Then the status, the Event and why name helm rollback, and an undo for those who cannot run Helm
wait_until message_says db "$rollback.*$steps"
wait_until event_says "RolloutFailed: .*$rollback.*$steps"
assert why_says db "Next: .*$rollback.*$steps. If you cannot run Helm, .neosetctl undo db.* works meanwhile, and Helm.s rollback must follow"
assert not why_says db 'neosetctl undo [^.]*rolls back'

When Flux deploys that release
patch neoset db '{"metadata":{"labels":{"helm.toolkit.fluxcd.io/name":"shop"}}}'
Then they name git revert
wait_until message_says db 'git revert COMMIT'
assert why_says db 'Next: .*git revert COMMIT.*made by hand, run .neosetctl undo db'
assert not matches 'helm rollback' "$(undo --dry-run)"

When someone without Helm runs undo
patch neoset db '{"metadata":{"labels":{"helm.toolkit.fluxcd.io/name":null}}}'
Then it rolls back, and says what must follow
assert matches "Warning: Helm does not learn of an undo.*$rollback.*$steps.*is rolling back.*exit 0$" "$(undo)"
wait_until 200 images_are db app:v1 app:v1 app:v1
