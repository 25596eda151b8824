# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# The words that stories are told in. Sourced by `one`, after the server's file. They speak to the API server alone, so a
# story is the same on every server; only `request`, `query`, `pause_for` and the controller's words belong to the server.
#
# A word that asks ("phase_is db Completed") returns 0 or 1 and leaves what it saw in `seen`. Three words use them:
#   wait_until [SECONDS] QUESTION...    until it is so; the story fails when the time is over
#   assert QUESTION...                  it is so now
#   stays SECONDS QUESTION...           it is so now, and all that time

WAIT_SECONDS=${STORY_WAIT_SECONDS:-60} poll_seconds=${poll_seconds:-0.4} soon_seconds=${soon_seconds:-0.2}
step='(before the first step)' seen='' problem=''

Given() { step="Given $*"; tell "$step"; }
When() { step="When $*"; tell "$step"; }
Then() { step="Then $*"; tell "$step"; }
And() { step="And $*"; tell "$step"; }
tell() {
    now_ms
    printf '%6d.%d s  %s\n' $((now_ms / 1000)) $((now_ms / 100 % 10)) "$*"
}

# needs WHAT...: the story is skipped where the server has not got it.
needs() {
    local what
    for what in "$@"; do
        case " $SERVER_HAS " in *" $what "*) ;; *) skip_story "$SERVER has no $what" ;; esac
    done
}
skip_story() {
    echo "skipped: $*"
    exit 77
}
fail() {
    problem=$*
    exit 1
}

# --- the API server ---------------------------------------------------------------------------------------------
path_of() { # kind [name] [subresource]
    local path
    set_path "$@"
    echo "$path"
}
set_path() { # as path_of, but into the variable `path`, which saves a subshell
    local base
    case $1 in
    neoset) base=/apis/apps.neo.io/v1alpha1/namespaces/$namespace/neosets ;;
    pod) base=/api/v1/namespaces/$namespace/pods ;;
    claim) base=/api/v1/namespaces/$namespace/persistentvolumeclaims ;;
    event) base=/api/v1/namespaces/$namespace/events ;;
    service-account) base=/api/v1/namespaces/$namespace/serviceaccounts ;;
    service) base=/api/v1/namespaces/$namespace/services ;;
    configmap) base=/api/v1/namespaces/$namespace/configmaps ;;
    quota) base=/api/v1/namespaces/$namespace/resourcequotas ;;
    pdb) base=/apis/policy/v1/namespaces/$namespace/poddisruptionbudgets ;;
    limit-range) base=/api/v1/namespaces/$namespace/limitranges ;;
    revision) base=/apis/apps/v1/namespaces/$namespace/controllerrevisions ;;
    statefulset) base=/apis/apps/v1/namespaces/$namespace/statefulsets ;;
    node) base=/api/v1/nodes ;;
    *) fail "no kind named $1" ;;
    esac
    path=$base${2:+/$2}${3:+/$3}
}
# api METHOD PATH [BODY [CONTENT-TYPE]]: the answer's body; fails unless it is 2xx, then the body says why.
api() {
    [ "$1" = GET ] || end_plan
    if [ $# -lt 3 ]; then request "$1" "$2"; else request "$1" "$2" "$3" "${4:-application/json}"; fi
}
must() { # what api's arguments
    local what=$1 answer
    shift
    answer=$(api "$@") || fail "$what: $(gojq -r '.message // .' <<<"$answer" 2>/dev/null || echo "no answer")"
}
get() { local path && set_path "$1" "$2" && query "$path" "${3:-.}"; }
list() { local path && set_path "$1" && query "$path" ".items | ${2:-.}"; }
patch() { must "patch $1 $2" PATCH "$(path_of "$1" "$2" "${4:-}")" "$3" application/merge-patch+json; }
json_patch() { must "patch $1 $2" PATCH "$(path_of "$1" "$2" "${4:-}")" "$3" application/json-patch+json; }
create() { must "create $1" POST "$(path_of "$1")" "$2"; }
# delete KIND NAME [background|orphan|foreground|now]; now: as `kubectl delete --force --grace-period=0`
delete() {
    local options='{"propagationPolicy":"Background"}'
    case ${3:-background} in
    orphan) options='{"propagationPolicy":"Orphan"}' ;;
    foreground) options='{"propagationPolicy":"Foreground"}' ;;
    now) options='{"gracePeriodSeconds":0}' ;;
    esac
    must "delete $1 $2" DELETE "$(path_of "$1" "$2")" "$options"
}

# --- sets -------------------------------------------------------------------------------------------------------
# Fields are written as PATH=VALUE below .spec; a value is JSON, or else a string; a dot in a name is written \. . Short:
short_path() {
    case $1 in
    image) echo template.spec.containers.0.image ;;
    partition | maxUnavailable | pause | type | podDisruptionBudget) echo "updateStrategy.$1" ;;
    timeout) echo updateStrategy.inPlaceUpdateStrategy.readinessTimeoutSeconds ;;
    grace) echo updateStrategy.inPlaceUpdateStrategy.gracePeriodSeconds ;;
    prefetch) echo updateStrategy.inPlaceUpdateStrategy.prefetch ;;
    readiness) echo updateStrategy.inPlaceUpdateStrategy.readiness ;;
    resize | keepInitResults | onChecksumChange) echo "updateStrategy.inPlaceUpdateStrategy.$1" ;;
    resources | resources.* | resizePolicy) echo "template.spec.containers.0.$1" ;;
    behaviour) echo 'template.metadata.annotations.kubesim\.neo\.io/behaviour' ;;
    label.*) echo "template.metadata.labels.${1#label.}" ;;
    annotation.*) echo "template.metadata.annotations.${1#annotation.}" ;;
    *) echo "$1" ;;
    esac
}
# shellcheck disable=SC2016 # jq's own variables
jq_words='def steps: gsub("\\\\[.]"; "\u0001") | split(".") | map(gsub("\u0001"; ".") | if test("^[0-9]+$") then tonumber else . end);
    def value: . as $text | try fromjson catch $text;
    def pointer: "/spec/" + (map(tostring | gsub("~"; "~0") | gsub("/"; "~1")) | join("/"));'

fields() { # PATH=VALUE... as a JSON list of [path, value]
    local field out=()
    for field in "$@"; do
        case $field in
        *=*) out+=("$(short_path "${field%%=*}")" "${field#*=}") ;;
        *) out+=("$field" "") ;;
        esac
    done
    gojq -nc '$ARGS.positional | [range(0; length; 2) as $i | .[$i : $i + 2]]' --args "${out[@]}"
}
manifest() { # name [PATH=VALUE...]
    gojq -nc --arg name "$1" --argjson fields "$(fields "${@:2}")" --argjson pod "$pod_defaults" "$jq_words"'
        reduce $fields[] as [$path, $text] ({
            apiVersion: "apps.neo.io/v1alpha1", kind: "NeoSet", metadata: {$name},
            spec: {replicas: 3, serviceName: $name, selector: {matchLabels: {app: $name}},
                template: {metadata: {labels: {app: $name}}, spec: ({terminationGracePeriodSeconds: 1,
                    containers: [{name: "app", image: "app:v1"} + $pod.container]} + $pod.spec)},
                updateStrategy: {inPlaceUpdateStrategy: {readinessTimeoutSeconds: 60, prefetch: "Never"}}}};
            setpath(["spec"] + ($path | steps); $text | value))'
}
# neoset NAME [PATH=VALUE...]: creates a set of three app:v1; claim=NAME gives it a claim template. Without prefetch: most stories
# are about what happens to a pod that gets a bad image.
neoset() {
    local name=$1 arguments=() argument
    shift
    for argument in "$@"; do
        case $argument in
        claim=*) arguments+=("volumeClaimTemplates=[{\"metadata\":{\"name\":\"${argument#*=}\"},\"spec\":{\"accessModes\":[\"ReadWriteOnce\"],\"resources\":{\"requests\":{\"storage\":\"1Gi\"}}}}]") ;;
        *) arguments+=("$argument") ;;
        esac
    done
    create neoset "$(manifest "$name" "${arguments[@]}")"
}
# edit NAME PATH=VALUE...: all in one write; -PATH takes a field away.
edit() {
    local name=$1 field patch='' one
    shift
    for field in "$@"; do
        if [[ $field = -* ]]; then
            one=$(gojq -nc --arg path "$(short_path "${field#-}")" "$jq_words"'{op: "remove", path: ($path | steps | pointer)}')
        else
            one=$(gojq -nc --arg path "$(short_path "${field%%=*}")" --arg text "${field#*=}" \
                "$jq_words"'{op: "add", path: ($path | steps | pointer), value: ($text | value)}')
        fi
        patch+=${patch:+,}$one
    done
    begin_plan "$name" "[$patch]"
    json_patch neoset "$name" "[$patch]"
    open_plan
}
set_image() { edit "$1" image="$2"; }
scale() { edit "$1" replicas="$2"; }
refused() { # api's arguments: the server says no, and `seen` is how
    if seen=$(api "$@" 2>&1); then return 1; fi
}
neosetctl() { end_plan && KUBECONFIG=$person_kubeconfig "$build/neosetctl" "${person[@]}" -n "$namespace" "$@"; }

# --- what happens to pods ----------------------------------------------------------------------------------------
# behave POD WORDS: how the simulated kubelet treats it from now on (tools/kubesim/kubelet.h).
behave() { patch pod "$1" "{\"metadata\":{\"annotations\":{\"kubesim.neo.io/behaviour\":\"$2\"}}}"; }
# failed_mount POD configmap|secret NAME: the Event that a kubelet posts while that object is missing.
failed_mount() {
    local event=$1.mount-$((++failed_mounts))
    create event '{"metadata":{"name":"'"$event"'"},"type":"Warning","reason":"FailedMount","source":{"component":"kubelet"},"count":1,
        "involvedObject":{"kind":"Pod","namespace":"'"$namespace"'","name":"'"$1"'","uid":"'"$(get pod "$1" .metadata.uid)"'"},
        "message":"MountVolume.SetUp failed for volume \"conf\" : '"$2"' \"'"$3"'\" not found"}'
    patch event "$event" '{"lastTimestamp":"'"$(get event "$event" .metadata.creationTimestamp)"'"}'
}
failed_mounts=0

# cannot_start WAITING POD...: from a minute later on, the container has this state.waiting. Under ContainerCreating there is no sandbox.
cannot_start() {
    local pod now sandbox=True
    [[ $1 != *ContainerCreating* ]] || sandbox=False
    for pod in "${@:2}"; do behave "$pod" node-lost; done
    pause_for 60 # kubesim writes their status once more
    create configmap '{"metadata":{"name":"clock-'"$2"'"}}'
    now=$(get configmap "clock-$2" .metadata.creationTimestamp)
    for pod in "${@:2}"; do
        patch pod "$pod" '{"status":{"containerStatuses":[{"name":"app","image":"app:v1","imageID":"","ready":false,"restartCount":0,
            "state":{"waiting":'"$1"'}}],"conditions":[{"type":"PodReadyToStartContainers","status":"'"$sandbox"'"},
            {"type":"Ready","status":"False","reason":"ContainersNotReady","lastTransitionTime":"'"$now"'"}]}}' status
    done
}

# --- questions ---------------------------------------------------------------------------------------------------
is() { # expected actual
    seen=$2
    [ "$1" = "$2" ]
}
matches() { # regular-expression actual
    seen=$2
    [[ $2 =~ $1 ]]
}
status() { get neoset "$1" ".status.$2"; }
# observed NAME JQ: part of the status, once that describes the newest spec. An older status would answer for the previous edit.
observed() {
    get neoset "$1" "if .status.observedGeneration == .metadata.generation then .status | $2 else \"(an older generation)\" end"
}
status_is() { is "$3" "$(observed "$1" ".$2")"; }
phase_is() { status_is "$1" phase "$2"; }
message_says() { matches "$2" "$(observed "$1" .message)"; }
condition_is() { is "$3" "$(observed "$1" ".conditions[]? | select(.type == \"$2\") | .status")"; }
# The controller has seen the last edit, and all pods are ready.
ready_are() {
    is "$2 of $2, observed" "$(get neoset "$1" '"\(.status.readyReplicas) of \(.spec.replicas), \(
        if .status.observedGeneration == .metadata.generation then "observed" else "not observed" end)"')"
}
ready_are_not() { not status_is "$1" readyReplicas "$2"; }
completed() { phase_is "$1" Completed; } # the last template is on every pod, and verified
settled() { # nothing is left to do: as `completed`, or a new set that is complete for the first time
    matches "^(Completed|Idle), observed, (.*) of \2$" "$(get neoset "$1" '"\(.status.phase), \(
        if .status.observedGeneration == .metadata.generation then "observed" else "not observed" end), \(
        .status.readyReplicas) of \(.spec.replicas)"')" && [ "${BASH_REMATCH[0]}" = "$seen" ]
}
# pods NAME [JQ]: of one set, by ordinal
pods() {
    local path && set_path pod
    query "$path?labelSelector=app%3D$1" \
        '[.items[] | . + {ordinal: (.metadata.name | capture("-(?<n>[0-9]+)$").n | tonumber)}] | sort_by(.ordinal) | '"${2:-.}"
}
pods_are() { is "$2" "$(pods "$1" 'map(.ordinal) | join(" ")')"; }
images_are() { is "${*:2}" "$(pods "$1" 'map(.spec.containers[0].image) | join(" ")')"; }
restarts_are() { is "${*:2}" "$(pods "$1" 'map(.status.containerStatuses[0].restartCount) | join(" ")')"; }
# What the kubelet reports: resources_are NAME limits.memory VALUE...
resources_are() { is "${*:3}" "$(pods "$1" "map(.status.containerStatuses[0].resources.$2) | join(\" \")")"; }
uids() { pods "$1" 'map(.metadata.uid) | join(" ")'; }
uids_are() { is "${*:2}" "$(uids "$1")"; }
object_is() { is "$4" "$(get "$1" "$2" "$3" 2>/dev/null)"; } # kind name jq value
list_is() { is "$3" "$(list "$1" "$2")"; }                    # kind jq value
pod_is() { object_is pod "$@"; }
pod_waits_with() { # pod reason: of its first container; reasons are parted by |
    matches "^($2)$" "$(get pod "$1" '.status.containerStatuses[0].state.waiting.reason' 2>/dev/null)"
}
pod_ready() { pod_is "$1" '.status.conditions[]? | select(.type == "Ready") | .status' "${2:-True}"; }
terminating() { get "$1" "$2" '.metadata.deletionTimestamp != null' | grep -qx true; }
orphaned_all() { is 0 "$(list pod 'map(.metadata.ownerReferences // [] | length) | add')"; }
neosetctl_ends_with() { # exit code, words: within ten seconds
    local code=$1
    shift
    KUBECONFIG=$person_kubeconfig timeout 10 "$build/neosetctl" "${person[@]}" -n "$namespace" "$@" >"$folder/status" 2>&1
    is "$code" "$?"
}
status_ends() { neosetctl_ends_with 0 status "$1" -w; } # the command that waits for a rollout has nothing to wait for
exists() { local path && set_path "$1" "$2" && api GET "$path" >/dev/null 2>&1; }
gone() { ! exists "$1" "$2"; }
claims_are() { is "$*" "$(list claim 'map(select(.metadata.deletionTimestamp == null) | .metadata.name) | sort | join(" ")')"; }
revisions_are() { is "$2" "$(list revision "map(select(.metadata.ownerReferences[0].name == \"$1\")) | length")"; }
revision_of() { get pod "$1" '.metadata.labels["controller-revision-hash"]'; }
event_says() { matches "$1" "$(list event 'map("\(.reason): \(.message)") | join("\n")'; lost_events)"; }

assert() {
    "$@" || fail "not so: $*; seen: $seen"
}
not() {
    if "$@"; then return 1; fi
}
wait_until() {
    local seconds=$WAIT_SECONDS end tries=0
    if [[ $1 =~ ^[0-9]+$ ]]; then
        seconds=$1
        shift
    fi
    now_ms
    end=$((now_ms + seconds * 1000))
    until "$@"; do
        now_ms
        [ "$now_ms" -lt "$end" ] || fail "not within $seconds s: $*; seen last: $seen"
        # What comes soon is seen soon; for what takes long a second does not matter.
        if [ "$((tries++))" -lt 10 ]; then pause_for "$soon_seconds"; else pause_for "$poll_seconds"; fi
    done
}
stays() {
    local end
    now_ms
    end=$((now_ms + $1 * 1000))
    while assert "${@:2}" && now_ms && [ "$now_ms" -lt "$end" ]; do pause_for 0.4; done
}

# --- what was seen on the way -----------------------------------------------------------------------------------
# Everything since the story began, or since the last `from_now`: the server tells each state, none is missed between two looks.
watch_everything() { # by `one`, when the server is there
    local kind version
    for kind in pod neoset; do
        version=$(version_of "$kind")
        curl -sS --noproxy '*' -N "$server_url$(path_of "$kind")?watch=1&resourceVersion=$version" \
            >"$folder/$kind.watch" 2>/dev/null &
        background+=($!) watchers+=($!)
        disown $!
    done
    from_now
}
# The mark is a resourceVersion from the server. A position in a watch's file would not do: the file lags behind under load, and
# earlier events would arrive after the mark.
from_now() { pods_since=$(version_of pod) sets_since=$(version_of neoset); }
version_of() { get "$1" '' .metadata.resourceVersion; }
# watched KIND: the complete lines of its watch, once they include the newest object on the server (or after 10 s).
watched() {
    local newest lines tries
    newest=$(list "$1" 'map(.metadata.resourceVersion | tonumber) | max // 0')
    for ((tries = 0; tries < 100; tries++)); do
        lines=$(wc -l <"$folder/$1.watch")
        head -n "$lines" "$folder/$1.watch" | tail -n 1 |
            gojq -es --argjson newest "$newest" '(.[0].object.metadata.resourceVersion // 0 | tonumber) >= $newest' >/dev/null && break
        sleep 0.1
    done
    head -n "$lines" "$folder/$1.watch"
}
events_since() { watched "$1" | gojq -c --argjson since "$2" 'select((.object.metadata.resourceVersion | tonumber) > $since)'; }
pod_events() { events_since pod "$pods_since"; }
set_events() { events_since neoset "$sets_since" | gojq -c --arg name "$1" 'select(.object.metadata.name == $name)'; }

# The states that a field of the status went through: fields_were NAME FIELD VALUE...
fields_were() { is "${*:3}" "$(set_events "$1" | gojq -c ".object.status.$2" | uniq | gojq -sr 'map(select(. != null)) | join(" ")')"; }
stages_were() { fields_were "$1" currentPartition "${@:2}"; }
# always_ready NAME[|NAME] N: at each moment at least N of their pods were ready and not terminating.
always_ready() {
    seen=$(watched pod | gojq -nr --arg app "$1" --argjson since "$pods_since" '
        def ready: .metadata.deletionTimestamp == null and any(.status.conditions[]?; .type == "Ready" and .status == "True");
        [foreach inputs as $event ({pods: {}};
            if $event.object.metadata.labels.app | IN($app | split("|")[]) | not then .
              elif $event.type == "DELETED" then del(.pods[$event.object.metadata.name])
              else .pods[$event.object.metadata.name] = ($event.object | ready) end;
            {ready: [.pods[] | select(.)] | length, is_new: (($event.object.metadata.resourceVersion | tonumber) > $since)})]
        | map(select(.is_new | not))[-1:] + map(select(.is_new)) | map(.ready)
        | "\(min) of \(length) states"')
    [ "${seen%% *}" -ge "$2" ]
}
# The images that a pod of this name had, one after another, whatever its uid.
images_were() { is "${*:2}" "$(pod_events | gojq -r --arg pod "$1" 'select(.object.metadata.name == $pod and .type != "DELETED") | .object.spec.containers[0].image' | uniq | paste -sd ' ')"; }
first_with_is() { # image pod: the first pod that had it
    is "$2" "$(pod_events | gojq -r --arg image "$1" 'select(.object.spec.containers[0].image == $image) | .object.metadata.name' | head -n 1)"
}
never_ran() { # pod image
    is "" "$(pod_events | gojq -r --arg pod "$1" --arg image "$2" \
        'select(.object.metadata.name == $pod and any(.object.spec.containers[]; .image == $image)) | $image' | head -n 1)"
}
# How many pods of this name there were: `lived POD REGULAR-EXPRESSION`.
lived() { matches "$2" "$(lives_of "$1")"; }
lives_of() { pod_events | gojq -r --arg pod "$1" 'select(.object.metadata.name == $pod) | .object.metadata.uid' | sort -u | wc -l; }

# writes: how many of the controller's writes the server accepted (those to its lease and those that only report apart).
# Only where there is an audit log.
writes() { audit_of_story | gojq -r 'select((.auditID | startswith("neo-")) and .responseStatus.code < 300
    and .objectRef.resource != "leases") | .auditID' | wc -l; }
