#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# tests/tooling/guards/run fails when it should. It checks a program of 20 branches here, with the real compiler and gcov.
set -u
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=../../lib/checks.sh
. "$here/../../lib/checks.sh"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work" && mkdir -p tests build/obj || exit 1

cat >guard.c <<END
#include <stdlib.h>
#define PRE(condition) ((condition) ? (void)0 : abort())
static int nine(void) { return 0; }
int main(int count, char **words)
{
    PRE(count == 2 &&
        words[1]);
    int n = atoi(words[1]);
$(printf '    if (n == %d) return 0;\n' {0..8})
    if (n == 9) return nine();
    return n - 10;
}
END
gcc --coverage -c guard.c -o build/obj/guard.o && gcc --coverage build/obj/guard.o -o guard || exit 1
printf '#!/bin/sh -e\nshift 2\nfor n; do ./guard "$n"; done\n' >tests/run
chmod +x tests/run

expect() { # exit-code text first-input last-input list-line...
    { seq -f 'test %g' "$3" "$4" && printf '%s\n' 'file guard.c' "${@:5}"; } >list
    "$here/../../tooling/guards/run" --build build list >out 2>&1
    is "the exit code with '$2'" "$1" $?
    is "the output" "$2" "$(grep -oF -m 1 "$2" out || cat out)"
}
zero='excuse 1 in main: n == 0' reason='because it cannot happen'
expect 0 'ok: 20 of 20 branches' 0 10
expect 1 'guard.c:9: not taken' 1 10
expect 0 'ok: 19 of 20 branches taken, 1 excused' 1 10 "$zero" "$reason"
expect 1 'has no reason' 1 10 "$zero"
expect 1 'stale excuse' 0 10 "$zero" "$reason"
expect 1 'stale excuse' 1 10 'excuse 1 in main: n == 77' "$reason"
expect 1 'stale excuse' 1 10 'excuse 1 in nine: n == 0' "$reason"
expect 1 'stale excuse' 1 10 'excuse 2 in main: n == 0' "$reason"
expect 1 'more than one branch in 20' 2 10 "$zero" "$reason" 'excuse 1 in main: n == 1' "$reason"
expect 1 'no test calls nine()' 0 8
expect 1 'a test failed' 0 11
expect 1 'cannot read this line' 0 10 'flie other.c'
expect 1 'cannot read the counters' 0 10 'file other.c'

# The assertion in EACH does not count, but a condition in its loop does.
cat >guard.c <<END
#include "base/lists.h"
int main(int, char **words)
{
    const int known[] = {0, 1};
    (void)ANY(number, known, 2, *number == atoi(words[1]));
}
END
rm build/obj/*
gcc -std=gnu23 --coverage -I"$here/../../../src" -include "$here/../../tooling/guards/macros.h" -c guard.c -o build/obj/guard.o &&
    gcc --coverage build/obj/guard.o -Wl,--defsym=die_invariant=main -o guard || exit 1
expect 0 'ok: 4 of 4 branches' 0 2
expect 1 'guard.c:5: not taken' 2 2

report
