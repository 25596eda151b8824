# shellcheck shell=bash disable=SC2154,SC2120 # test.sh sets the variables, and the tests pass the optional arguments
# SPDX-License-Identifier: Apache-2.0
# Adds assertions and cases to tests/lib/checks.sh, for test.sh. The counts are in a file, so subshells and background cases count too.
. tests/lib/checks.sh

counts=$state/counts
: >"$counts"
count() { echo "$1 $2" >>"$counts"; } # PASSED FAILED
count_pass() { count 1 0; }
count_failure() {
    count 0 1
    say "FAILED in namespace $ns, $*"
}
add_counts() { # LINE: the last line of another test. Anything but "N passed, N failed" is a failure.
    [[ $1 =~ ^([0-9]+)\ passed,\ ([0-9]+)\ failed ]] || BASH_REMATCH=('' 0 1)
    count "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}"
}
# For the output of another test, whose counts tests/tier would otherwise add twice.
indented() { sed 's/^/    /'; }
# The last command of a test.
report() { awk '{ passed += $1; failed += $2 } END { printf "%d passed, %d failed\n", passed, failed; exit failed > 0 }' "$counts"; }

not() { ! "$@"; }
prints() { [ "$("${@:2}")" = "$1" ]; } # TEXT COMMAND...
try() {                                # COMMAND...: sets $code, and $output to its stdout and stderr
    code=0
    output=$(exec 2>&1 && "$@" || exit) || code=$?
    printf '$ %s\n%s\n' "$*" "$output" >>"$state/commands.log"
}

# --- after a failure of these, the case goes on ---

exits() { # CODE COMMAND...
    try "${@:2}"
    if [ "$code" = "$1" ]; then count_pass; else count_failure "${*:2}: exit code $code, not $1: $(tail -n 12 <<<"$output")"; fi
}
must() { exits 0 "$@"; }
said() { is_match 'the output' "$1" "$output"; } # REGEX
not_said() { if [[ $output =~ $1 ]]; then count_failure "the output has /$1/: $output"; else count_pass; fi; }
await() { # SECONDS WHAT COMMAND...
    if wait_for "$@"; then count_pass; else count_failure "$2; status: $(k get neosets -o 'jsonpath={.items[*].status}' 2>&1)"; fi
}

# --- a failure of these ends the case ---

fail() { say "FAILED in namespace $ns at ${BASH_SOURCE[2]##*/}:${BASH_LINENO[1]}: $*"; exit 1; }
expect() { # TEXT COMMAND...
    local actual
    actual=$("${@:2}") || fail "${*:2} failed"
    [ "$actual" = "$1" ] || fail "${*:2}: expected '$1', got '$actual'"
}
expect_match() { # REGEX COMMAND...
    local actual
    actual=$("${@:2}" 2>&1) || true
    [[ $actual =~ $1 ]] || fail "${*:2}: expected /$1/, got '$actual'"
}
refuses() { # REGEX COMMAND...
    local output
    if output=$("${@:2}" 2>&1); then fail "${*:2} succeeded"; fi
    [[ $output =~ $1 ]] || fail "${*:2}: expected /$1/, got '$output'"
}
eventually() { wait_for "$PATIENCE" "'$*'" "$@" 2>/dev/null || fail "still false after $PATIENCE s: $*"; } # COMMAND...
becomes() { wait_for "$PATIENCE" "$1 with $2" holds "$@" || fail "its status: $(get "$1" .status)"; }      # OBJECT FILTER

# --- cases: each is a function, or a function and its arguments in one word ---

# Sets $cases to the functions case_NAME of these names. Without a name, it takes all, in the order of their definition.
choose_cases() { # [NAME...]
    local name defined
    mapfile -t defined < <(shopt -s extdebug && for name in $(compgen -A function case_); do declare -F "$name"; done |
        sort -k 3,3 -k 2,2n | cut -d ' ' -f 1)
    cases=()
    for name; do
        cases+=("case_${name//-/_}")
        declare -F "${cases[-1]}" >/dev/null || usage "There is no case '$name'. Choose from: ${defined[*]#case_}"
    done
    [ $# -gt 0 ] || cases=("${defined[@]}")
}
usage() { say "$*"; exit 64; }

# In this shell, so the cases share their variables. A command that fails ends the script.
run_cases() { # CASE...
    local each_case case_began
    # shellcheck disable=SC2064 # the level of this shell, so that a command substitution may fail quietly
    trap "[ \$BASH_SUBSHELL != $BASH_SUBSHELL ] || say \"FAILED at \${BASH_SOURCE##*/}:\$LINENO: \$BASH_COMMAND\"" ERR
    for each_case; do
        case_began=$EPOCHREALTIME
        $each_case >>"$state/cases.log"
        count_pass
        say "ran ${each_case#case_} ($(seconds_since "$case_began") s)"
    done
    trap - ERR
}

# The same, but no case sees the variables of another.
run_steps() { # CASE...
    local step
    for step; do (run_cases "$step"); done
}

# Runs a command in a subshell, which its first failure ends, and sets $code. `if` would turn errexit off inside.
isolated() {
    set +e
    (set -e; "$@")
    code=$?
    set -e
}

# Starts cases in the background, in a namespace and with a directory $work of that name. await_cases waits for all.
background_cases=()
run_cases_in() { # NAMESPACE CASE...
    ns=$1 work=$(mktemp -d "$state/$1.XXX") background_cases=()
    # Several cases that each poll ten times a second would take the cores from the servers.
    export XDG_STATE_HOME=$work E2E_POLL_TENTHS=7
    k get namespace "$ns" &>/dev/null || k create namespace "$ns" >/dev/null
    run_cases "${@:2}"
}
start_cases() { # NAMESPACE CASE...
    run_cases_in "$@" &
    record_process "cases-$!" $!
    background_cases[$!]="$1: ${*:2}"
}
await_cases() {
    local pid
    for pid in "${!background_cases[@]}"; do wait "$pid" || { count 0 1 && say "FAILED in namespace ${background_cases[pid]}"; }; done
    background_cases=()
}
