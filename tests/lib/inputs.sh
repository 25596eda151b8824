# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# What each test of tests/run depends on. A kept result is reused only while all of it is unchanged, so when in doubt, list more.
# Sourced after fingerprint.sh, with $build and $logs set.
# shellcheck disable=SC2154 # build and logs are the caller's

# Prints "KIND PATH MODE HASH" for each file of the tree.
list_files() {
    awk '
    function kind(path) {
        if (path ~ /\.[ch]$/) return "source"
        if (path ~ /\.md$/) return "page"
        if (path ~ /\.story$/) return "story"
        return path ~ /\.sh$/ || mode[path] ~ /^-..x/ ? "script" : "data"
    }
    NR == FNR { mode[substr($0, 12)] = $1; next }
    { path = substr($0, 67); print kind(path), path, mode[path], $1 }
    ' <(tree_files | xargs -0 stat -c '%A %n' 2>/dev/null) <(tree_files | xargs -0 sha256sum 2>/dev/null)
}

# Line numbers in debug information change with every comment, and the build ID changes with them.
strip_program() { objcopy --strip-all --remove-section .note.gnu.build-id "$1" "$2" 2>/dev/null || cp "$1" "$2"; } # from to

# The programs that are built beside the tests, as paths.
built_programs() { find "$build" "$build/fake" "$build-crash" -maxdepth 1 -type f -perm -u+x 2>/dev/null | LC_ALL=C sort; }

# Prints "program NAME HASH" for each. A program with crash points has the same name as the plain one.
list_programs() {
    local program
    while read -r program; do
        strip_program "$program" "$logs/stripped"
        echo "program ${program##*/} $(digest <"$logs/stripped")"
    done < <(built_programs)
    rm -f "$logs/stripped"
}

# Installing or removing a package or a tool changes one of these times.
describe_machine() {
    local folders
    IFS=: read -ra folders <<<"$PATH"
    id -u
    uname -r
    stat -Lc '%n %y' "${folders[@]}" /etc/ld.so.cache /var/lib/dpkg/status "$NEOSET_TOOLS_CACHE"/*/kubectl 2>/dev/null
}

list_inputs() {
    list_files
    list_programs
    echo "all $({ settings && describe_machine && cat tests/run tests/lib/{fingerprint,inputs}.sh; } | digest)"
}

# Changes when a file is edited or a program is linked, even if the content stays the same.
input_times() { edit_times && built_programs | xargs -r -d '\n' stat -c '%y %n'; }

# A script depends on the whole tree and on every program, unless it is listed here. These read no C source and no Markdown.
inputs_of_script() { # script
    local kinds='all|data|script' programs
    case $1 in
    tests/sim/run | tests/sim/injected-bugs) programs=sim ;;
    tests/stories/run | tests/stories/self-test) programs='story-sim|neosetctl|neoset-audit|deciding-fields' kinds+='|story' ;;
    */kubesim/schema.sh | */kubesim/kubectl_smoke.sh | */kubesim/volumes.sh) programs=kubesim ;;
    tests/unit/volume/script_cases.sh) programs='kubesim|kubectl' ;;
    tests/resume/run | */cmd/completion.sh | */cmd/convert.sh | */cmd/other_tools.sh | */cmd/plan.sh) programs='[^ ]+' ;;
    tests/house/runners) programs=none ;;
    *) kinds='[a-z]+' programs=none ;;
    esac
    grep -E "^($kinds|program ($programs)) " "$logs/inputs"
}

# A C test depends on its own code, which holds only the object files that it needs, and on all data files. It also depends on
# the files and folders that its strings name, and on all scripts if one of those is a script. If it reads NEOSET_BUILD, it
# depends on the programs that it names.
inputs_of_program() { # program
    local stripped=$logs/stripped.$BASHPID
    strip_program "$1" "$stripped"
    digest <"$stripped"
    strings -n 3 "$stripped" | awk '
    NR == FNR { kind[NR] = $1; name[NR] = $2; line[NR] = $0; if ($1 == "program") is_program[$2] = 1; count = NR; next }
    /NEOSET_BUILD/ { runs_programs = 1 }
    {
        for (program in is_program) if (index($0, program)) names_program[program] = 1
        for (rest = $0; match(rest, /(deploy|migrations|schema|src|tests|tools)\/[A-Za-z0-9_.\/-]*|README\.md/);) {
            path = substr(rest, RSTART, RLENGTH)
            rest = substr(rest, RSTART + RLENGTH)
            sub(/\.$/, "", path) # the end of a sentence
            paths[path] = 1
        }
    }
    END {
        for (path in paths) for (i = 1; i <= count; i++) if (index(name[i], path) == 1) {
            is_named[i] = 1
            if (kind[i] == "script") runs_scripts = runs_programs = 1
        }
        for (i = 1; i <= count; i++)
            if (kind[i] == "all" || kind[i] == "data" || i in is_named || (kind[i] == "script" && runs_scripts) ||
                (kind[i] == "program" && runs_programs && (runs_scripts || name[i] in names_program))) print line[i]
    }' "$logs/inputs" -
    rm -f "$stripped"
}

inputs_of() { if [[ $1 == "$build"/* ]]; then inputs_of_program "$1"; else inputs_of_script "$1"; fi; } # test
