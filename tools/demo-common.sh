# shellcheck shell=bash disable=SC2034,SC2154
# SPDX-License-Identifier: Apache-2.0
# What the demos share. Source it with $out set: on exit, it stops the background jobs and waits for $pids.

pids=()
cleanup() {
    # Not $pids: another process may have the pid of a controller that was killed.
    jobs -pr | xargs -r kill 2>/dev/null || true
    # Without pids, bash can also wait for the control plane, which is still running.
    [ "${#pids[@]}" = 0 ] || wait "${pids[@]}" 2>/dev/null || true
    [ -z "${real:-}" ] || stop_control_plane || true
}
trap cleanup EXIT
trap 'exit 130' INT TERM

step() { printf '\n\033[1m%s\033[0m\n' "$*"; }
[ -t 1 ] || step() { printf '\n%s\n' "$*"; }
fail() {
    echo "demo: $*" >&2
    echo "demo: logs are in $out" >&2
    exit 1
}
# wait_for SECONDS WHAT COMMAND...: polls until the command succeeds.
wait_for() {
    local until=$((SECONDS + $1)) what=$2
    shift 2
    until "$@" >/dev/null 2>&1; do
        [ $SECONDS -lt $until ] || fail "timed out waiting for $what"
        sleep 0.1
    done
}

export NEOSET_JOURNAL=$out/journal.db
audit_log=$out/audit.log
