# A pipeline finishes whether it applies the NeoSets at once, one by one in either direction, or only those that have changed.
[ "$SERVER" = sim ] || skip_story "it takes too long in real time"

render() { # IMAGE SETTING-A SETTING-B SETTING-C
    gojq -nr --arg image "app:$1" '$ARGS.positional | to_entries[] | ("db-" + "abc"[.key:.key + 1]) as $name |
        {apiVersion: "apps/v1", kind: "StatefulSet", metadata: {$name}, spec: {replicas: 1, serviceName: $name,
        selector: {matchLabels: {app: $name}}, template: {metadata: {labels: {app: $name}}, spec: {terminationGracePeriodSeconds: 1,
            containers: [{name: "app", $image, env: [{name: "SETTING", value: ($name + .value)}]}]}}}} | "---", tojson' --args "${@:2}" |
        "$build/neosetctl" convert --patch 'spec: {updateStrategy: {order: [a, b, c], inPlaceUpdateStrategy: {prefetch: Never}}}' >"$folder/release.yaml"
}
deliver() {
    local name body
    for name; do
        body=$(gojq -c --yaml-input --arg name "db-$name" 'select(.metadata.name == $name)' "$folder/release.yaml")
        if exists neoset "db-$name"; then patch neoset "db-$name" "$body"; else create neoset "$body"; fi
    done
}
each() { for set; do deliver "$set" && wait_until 75 settled "db-$set"; done; }
all() { deliver a b c && for set in a b c; do wait_until 120 settled "db-$set"; done; }

Given three NeoSets
render v1 1 1 1 && all
for release in 'v2 1 1 1' 'v1 2 2 2'; do
    for back in 'each a b c' 'each c b a' all; do
        When "$release is deployed set by set, and reverted with $back"
        # shellcheck disable=SC2086
        render $release && each a b c
        from_now
        render v1 1 1 1 && $back
        [[ $release != v2* || $back = 'each a b c' ]] || assert first_with_is app:v1 db-c-0
    done
done
When only the NeoSet that has changed is applied
render v1 1 1 3 && each c
render v1 3 1 3 && each a
And the last is edited by hand
edit db-c label.by=hand
wait_until completed db-c
When a later change again concerns only the last
render v1 3 1 4 && each c
When a release crashes in the first, is undone, and a hotfix follows
render crash 3 1 4 && deliver a
wait_until pod_waits_with db-a-0 CrashLoopBackOff
neosetctl undo db-a >/dev/null
wait_until 120 completed db-a
for set in a b c; do neosetctl set image "db-$set" app=app:v3 >/dev/null && wait_until completed "db-$set"; done
When a deployment for all reaches only the last
render v3 5 5 5 && deliver c
Then it still waits without a limit
pause_for 400
assert waits_for db-c db-a OtherRelease
