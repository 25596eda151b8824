# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# What servers that live in real time share: the clock, requests, and the controller as a process of the story's own.

SERVER_HAS+=" one-life"
story_began_us=${EPOCHREALTIME/./}
now_ms() { now_ms=$(((${EPOCHREALTIME/./} - story_began_us) / 1000)); } # into the variable of its name: no process for that
pause_for() { sleep "$1"; }

# Scenarios poll hundreds of times, and starting curl costs more than the server's work. HTTP/1.0 has no chunks to decode.
# The user agent and the errors are the same as in virtual time (../requests.c).
send_request() { # method path body content-type command...: the command reads the response's body
    local LC_ALL=C socket status='' header code=0
    exec {socket}<>"/dev/tcp/127.0.0.1/${server_url##*:}" || return 1
    printf '%s %s HTTP/1.0\r\nHost: localhost\r\nUser-Agent: curl\r\n%sContent-Length: %d\r\n\r\n%s' \
        "$1" "$2" "${4:+Content-Type: $4$'\r\n'}" "${#3}" "$3" >&"$socket"
    if read -r -t 20 _ status _ <&"$socket"; then
        while read -r -t 20 header && [ "$header" != $'\r' ]; do :; done <&"$socket"
        timeout --foreground 20 "${@:5}" <&"$socket" || code=$?
    fi
    exec {socket}>&-
    case $status in
    2??) return "$code" ;;
    '') echo "$1 $2: Empty reply from server" >&2 ;;
    *) echo "$1 $2: The requested URL returned error: $status" >&2 ;;
    esac
    return 1
}
request() { send_request "$1" "$2" "${3:-}" "${4:-}" cat; }                  # method path [body content-type]
query() { GOMAXPROCS=1 GOGC=400 send_request GET "$1" '' '' gojq -rc "$2"; } # path jq

journal=$folder/journal.db
[ ! -x "$build-crash/neoset-controller" ] || SERVER_HAS+=" crash-points" # another build of it
# start_controller [EDGE:KIND]: of the build with crash points, it ends itself there.
start_controller() {
    local program=$build/neoset-controller
    [ -z "${1:-}" ] || program=$build-crash/neoset-controller
    log_bytes_before=$(stat -c %s "$folder/controller.log" 2>/dev/null || echo 0)
    NEOSET_CRASH=${1:-} "$program" --kubeconfig "$controller_kubeconfig" --journal "$journal" -n "$namespace" \
        --lease "$lease" --listen none >>"$folder/controller.log" 2>&1 &
    controller=$!
}
controller_lives() { kill -0 "$controller" 2>/dev/null; }
kill_controller() {
    kill -KILL "$controller" 2>/dev/null || true
    { wait "$controller" || true; } 2>/dev/null
    controller='' # another process can get its pid
}
controller_has_ended() { ! controller_lives; }
await_crash() { # SECONDS: until the controller has killed itself at its crash point
    local code=0
    wait_until "$1" controller_has_ended
    { wait "$controller" || code=$?; } 2>/dev/null
    controller=''
    [ "$code" -eq 137 ] || fail "the controller ended with $code, and not at its crash point"
}
# It names its run when it has its handler for TERM. The log is that of all its lives.
controller_began_or_ended() {
    grep -q ', run ' < <(tail -c "+$((log_bytes_before + 1))" "$folder/controller.log") || ! controller_lives
}
# It starts no new step, waits for answers and ends.
stop_controller() {
    local code=0
    wait_until 60 controller_began_or_ended
    kill -TERM "$controller" 2>/dev/null || true
    { wait "$controller" || code=$?; } 2>/dev/null
    controller=''
    [ "$code" -eq 0 ] || fail "the controller ended with $code"
}
lost_events() { :; }
come_to_rest() { :; } # a controller that dies in a story is started again by the story
