# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# The released versions, built from git history. Sourced after test.sh.

# Sets $old to the source tree of a release, with its three programs in build/gcc. Exits with 77 if the
# history is missing. The programs are not optimized, which builds faster, unless a benchmark asks for that.
# shellcheck disable=SC2154 # top is the caller's
build_release() { # VERSION [optimized]
    local -A commits=([0.1]=9564a75 [0.2]=fe9c10f [0.3]=309026f [0.4]=4d41afe5 [0.5]=cf1130f8 [0.6]=f31299bb [0.7]=d9fe05bc
        [0.8]=ae79fdac [0.9]=75e01f9e [0.10]=8e2b89ba [0.11]=857945d3 [0.12]=a788ab65 [0.13]=1554d99d [0.14]=1eef73d9)
    local commit=${commits[$1]} flags=(CFLAGS=-O0)
    [ -z "${2:-}" ] || flags=()
    old=$top/build/release-$commit${2:+-optimized}
    ! ls "$old"/build/gcc/neoset{-controller,-audit,ctl} >/dev/null 2>&1 || return 0
    if ! git -C "$top" cat-file -e "$commit^{commit}" 2>/dev/null; then
        say "skipped: commit $commit is not in this checkout; run git fetch --unshallow"
        exit 77
    fi
    mkdir -p "$old"
    git -C "$top" archive "$commit" | tar -x -C "$old"
    MAKEFLAGS='' make -s -j2 -C "$old" CC=gcc SAN= "${flags[@]}" build/gcc/neoset{-controller,-audit,ctl} >/dev/null
}

# Runs SCRIPT once for each case, so that each has its own control plane, and reports the sum. A case may be several words.
run_separately() { # SCRIPT CASE...
    local each words code lines
    for each in "${@:2}"; do
        say "${1##*/} $each"
        read -ra words <<<"$each"
        code=0
        lines=$("$1" "${words[@]}") || code=$?
        [ "$code" != 77 ] || exit 77
        add_counts "$(tail -n 1 <<<"$lines")"
    done
    report
}
