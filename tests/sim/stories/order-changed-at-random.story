# Whatever people do to two or three NeoSets in order, no serving pod of a later one gets a change that an earlier one has failed
# on, and the advice of `why` ends every wait. SEED chooses the steps, and ROUNDS says for how many groups.
needs behaviours
[ "$SERVER" = sim ] || skip_story "it takes hours of real time"

# A pod crashes if its image or its setting is bad. Like a checksum, the setting has another value in each NeoSet.
# Without minReadySeconds, a pod that starts after a stop would count as available in the second before its crash.
render() {
    gojq -nr --arg group "$group" --arg image "$image" --arg setting "$setting" --arg only "$only" '$ARGS.positional[] as $name |
        ($name[-1:] | {a: "", b: ",ok", c: ",ok,ok"}[.]) as $own | {apiVersion: "apps/v1", kind: "StatefulSet", metadata: {$name},
        spec: {replicas: (if $own == "" then 2 else 1 end), serviceName: $name, selector: {matchLabels: {app: $name}}, template: {
            metadata: {labels: {app: $name, group: $group, only: (if $own == "" then "" else $only end)},
                annotations: {"kubesim.neo.io/behaviour": (($setting | if test("bad") then "crash" else "ok" end) + $own)}},
            spec: {terminationGracePeriodSeconds: 1, containers: [{name: "app", $image, env: [{name: "SETTING", value: ($setting + $own)}]}]}}}} |
        "---", tojson' --args "${sets[@]}" |
        "$build/neosetctl" convert --patch "spec: {minReadySeconds: 3, updateStrategy: {order: [$endings],
            inPlaceUpdateStrategy: {readinessTimeoutSeconds: 30, prefetch: Never}}}" >"$folder/release.yaml"
}
# As with kubectl apply, a restartedAt stays.
deliver() {
    local name body
    for name; do
        body=$(gojq -c --yaml-input --arg name "$name" 'select(.metadata.name == $name)' "$folder/release.yaml")
        if exists neoset "$name"; then patch neoset "$name" "$body"; else create neoset "$body"; fi
    done
}
new_release() {
    releases+=("$image $setting $only")
    count=$((count + 1))
    case $((RANDOM % 8)) in
    0) image=app:v$count ;;
    1) image=app:crash$count ;;
    2) setting=good$count ;;
    3) setting=bad$count ;;
    4) only=only$count ;;
    5) image=app:v0 ;;
    6) image=app:v$count setting=good$count ;;
    7) read -r image setting only <<<"${releases[RANDOM % ${#releases[@]}]}" ;;
    esac
    render
}
act() {
    local one=${sets[RANDOM % 2 ? 0 : RANDOM % ${#sets[@]}]} tags=(v0 "v$count" "crash$count" "${image#*:}") did replicas
    case $((RANDOM % 13)) in
    0 | 1) new_release && deliver "$one" "${sets[@]}" && did="deploy $image $setting $only" ;;
    3 | 4) new_release && deliver "$one" && did="deploy $image $setting $only, only to $one" ;;
    5) deliver "$one" && did="repeat the deployment for $one" ;;
    2 | 6) did="set image $one app=app:${tags[RANDOM % 4]}" ;;
    7) did="restart $one" ;;
    8 | 9) did="undo $one" ;;
    10) kill_controller && start_controller && did="a failover" ;;
    11) api DELETE "$(path_of pod "$one-0")" &>/dev/null || true && did="lose $one-0" ;;
    12) did="stop $one for 20 s" && replicas=$(get neoset "$one" .spec.replicas) && scale "$one" 0 && pause_for 20 && scale "$one" "$replicas" ;;
    esac
    When "$did"
    # shellcheck disable=SC2086 # the words of a command, which may be refused
    [[ ! $did =~ ^(set|restart|undo) ]] || neosetctl $did &>/dev/null || [ $? = 2 ]
    pause_for "${pauses[RANDOM % ${#pauses[@]}]}"
}

find_unsettled() { # the last one
    list neoset 'map(select(.spec.template.metadata.labels.group == "'"$group"'" and (.status.observedGeneration != .metadata.generation or
        all(.status.conditions[]; .type != "Ready" or .status != "True"))).metadata.name) | last // ""'
}
# A refusal names the command to run first. Whoever is sent to the log of a crashing pod undoes its NeoSet.
follow() { # neosetctl's arguments
    local said next
    ((${#FUNCNAME[@]} < 20)) || fail "the advice goes in a circle: $*"
    said=$(neosetctl "$@" 2>&1) && [ "$1" != why ] && tell "followed: $*" && return
    next=$(sed -nE 's/.*(Next|Begin with|this rollout): (neosetctl|kubectl) (.*) -n [a-z]+( --to-revision [0-9]+)?.*/\3\4/p' <<<"$said")
    read -ra next <<<"$next"
    case ${next[0]:-} in
    why | undo | skip-order) follow "${next[@]}" ;;
    logs) follow undo "$2" ;;
    status) ;;
    *) fail "neosetctl $* gives no advice to follow: $said" ;;
    esac
}
advice_ends_the_wait() {
    local tries name
    for ((tries = 0; tries < 30; tries++)); do
        pause_for 45
        name=$(find_unsettled)
        [ -n "$name" ] || return 0
        follow why "$name"
    done
    seen=$(neosetctl why "$name" 2>&1)
    return 1
}

# Prints how many changes have failed. Then come the pods that went from a good template to such a change, after a pod of an earlier
# NeoSet had crashed on it.
spread() {
    pod_events | gojq -nr 'def bad: .spec.containers[0] | [(.image, .env[0].value) | scan("(?:crash|bad)[0-9]+")];
        def crashed: .spec.containers[0].image as $image | .status.containerStatuses[0]? |
            (.state.terminated.exitCode == 3 or .state.waiting.reason == "CrashLoopBackOff") and (.image | endswith($image));
        reduce (inputs | select(.type != "DELETED").object) as $pod ({};
            $pod.metadata.labels as $labels | ($pod | bad) as $bad | $pod.metadata.name as $name |
            .spread += [select(.had[$name] == []) | $bad[] as $change | select((.failed[$labels.group + $change] // "z") < $labels.app) |
                "\($name) got \($change)"] | .had[$name] = $bad |
            if $pod | crashed then reduce $bad[] as $change (.; .failed[$labels.group + $change] |= ([. // "z", $labels.app] | min)) end) |
        "\(.failed | length) failed, spread: \(.spread | join(", "))"'
}

pauses=(0 3 15 40 40 90)
for ((round = 0; round < ${ROUNDS:-4}; round++)); do
    group=g$round count=0 image=app:v0 setting=good0 only=only0 releases=()
    if ((round % 2)); then sets=("$group"-{a,b,c}) endings='a, b, c'; else sets=("$group"-{a,b}) endings='a, b'; fi
    Given "the NeoSets ${sets[*]}"
    render
    deliver "${sets[@]}"
    for set in "${sets[@]}"; do wait_until status_is "$set" currentRevisionProven true; done
    for ((turn = RANDOM % 3; turn > 0; turn--)); do act; done
    When a bad release arrives
    if ((RANDOM % 2)); then setting=bad0; else image=app:crash0; fi
    render
    deliver "${sets[@]}"
    pause_for 20
    for ((turn = 0; turn < 6; turn++)); do act; done
    Then following why ends the wait
    assert advice_ends_the_wait
done
And no failed change has spread
assert matches '^[1-9][0-9]* failed, spread: $' "$(spread)"
