# Who waits for a rollout in a pipeline must hear that it failed, and not wait for ever (kubectl rollout status ends with 1 after
# the progress deadline; helm 8674).
needs clock behaviours

Given three pods at rest
neoset db timeout=2
wait_until settled db 3
assert status_ends db
When the image is one that crashes
set_image db app:crash
# No deadline is held to be over within a minute of the first sight of a pod.
wait_until 120 phase_is db Failed
Then status, why and the wait for it end with a code of their own
assert neosetctl_ends_with 3 status db -w
assert neosetctl_ends_with 3 status db
assert neosetctl_ends_with 3 why db
When a good template is applied
set_image db app:v2
wait_until 120 completed db
Then nothing has failed any more
assert status_ends db
assert neosetctl_ends_with 0 why db

Given a watch of a release whose canary does not become ready
neoset web replicas=1 podManagementPolicy=Parallel
wait_until settled web
watched_with() { # IMAGE CODE: the watch ends with that code after the template has got that image
    set_image web app:unready
    wait_until images_are web app:unready
    neosetctl status web -w --timeout 60s >"$folder/watch" 2>&1 &
    local watch=$! code=0
    wait_until test -s "$folder/watch"
    set_image web "$1"
    wait "$watch" || code=$?
    assert is "$2" "$code"
    wait_until completed web
}
Then it fails after a rollback, and follows a fix
watched_with app:v1 3
assert grep -q 'was rolled back' "$folder/watch"
rm "$folder/watch"
watched_with app:v2 0
