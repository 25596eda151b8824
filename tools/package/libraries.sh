# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Finds the libraries of a program, and their Debian packages. The caller defines die.

libraries_of() { { env -u LD_LIBRARY_PATH -u LD_PRELOAD ldd "$@" 2>/dev/null || true; } | sed -nE 's|^[^/]*(/.*) \(0x.*|\1|p' | sort -u; }

packages_of() { # FILE...
    local file files owners
    mapfile -t files < <(realpath "$@")
    # dpkg knows a file by one of its two names.
    owners=$(dpkg-query --search "${files[@]}" "${files[@]#/usr}" 2>/dev/null | grep -v '^diversion ') || true
    for file in "${files[@]}"; do
        grep -F -m 1 -e ": $file" -e ": ${file#/usr}" <<<"$owners" ||
            die "$file belongs to no Debian package; build against Debian's libraries"
    done | sed 's/: .*//' | sort -u
}
