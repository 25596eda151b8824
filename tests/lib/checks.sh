# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# The assertions of the shell tests. Each counts a pass or a failure, and the test goes on.
# tests/e2e/lib/checks.sh redefines the first three functions, to count in a file.
passed=0 failed=0

count_pass() { passed=$((passed + 1)); }
count_failure() { # TEXT
    failed=$((failed + 1))
    echo "FAIL $1"
}
report() { # the last command of a test
    echo "$passed passed, $failed failed"
    [ "$failed" = 0 ] && [ "$passed" != 0 ]
}

is() { # WHAT WANTED GOT
    if [ "$2" = "$3" ]; then count_pass; else count_failure "$1: wanted \"$2\", got \"$3\""; fi
}

is_like() { # WHAT GLOB GOT
    # shellcheck disable=SC2053 # a glob
    if [[ $3 = $2 ]]; then count_pass; else count_failure "$1: wanted \"$2\", got \"$3\""; fi
}

is_match() { # WHAT REGEX GOT
    if [[ $3 =~ $2 ]]; then count_pass; else count_failure "$1: wanted /$2/, got \"$3\""; fi
}

check() { # WHAT COMMAND...: the command succeeds
    if "${@:2}"; then count_pass; else count_failure "$1"; fi
}

says() { # CODE PATTERN ARGUMENT...: neosetctl exits with CODE, and its output matches
    local code=$1 pattern=$2 output
    shift 2
    output=$(neosetctl "$@" 2>&1 </dev/null)
    is "the exit code of $*" "$code" $?
    grep -qE -e "$pattern" <<<"$(tr -s ' \n' ' ' <<<"$output")" && output=$pattern
    is "the output of $*" "$pattern" "$output"
}
