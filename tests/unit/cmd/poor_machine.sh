#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Programs on a machine that gives them little: few open files, a disk that takes seconds to sync. One clear sentence each.
set -u
cd "$(dirname "$0")/../../.." || exit 1
build=${NEOSET_BUILD:-build/gcc}
scratch=$(mktemp -d "${TMPDIR:-/tmp}/neoset-poor.XXXXXX")
running=
trap '[ -z "$running" ] || stop KILL; rm -rf "$scratch"' EXIT
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh

# file_says WHAT WORDS FILE
file_says() { is "$1" "$2" "$(grep -oF -m 1 -- "$2" "$3")"; }
# comes_to_say WHAT WORDS FILE: the controller that is running does, within a minute.
comes_to_say() {
    local end=$((SECONDS + 60))
    while ! grep -qsF -- "$2" "$3" && kill -0 "$running" 2>/dev/null && [ "$SECONDS" -lt "$end" ]; do
        sleep 0.1
    done
    file_says "$@"
}
# stop SIGNAL
stop() {
    { kill "-$1" "$running" && wait "$running"; } 2>/dev/null
    running=
}

cat >"$scratch/kubeconfig" <<'END'
apiVersion: v1
kind: Config
current-context: nobody
contexts: [{name: nobody, context: {cluster: nobody, user: nobody}}]
clusters: [{name: nobody, cluster: {server: "http://127.0.0.1:9"}}]
users: [{name: nobody, user: {}}]
END
controller=("$build/neoset-controller" --once --no-lease --listen none --kubeconfig "$scratch/kubeconfig")

for few in 12 63; do
    (ulimit -n "$few" && exec "${controller[@]}" --journal "$scratch/few.db") >"$scratch/log" 2>&1
    is "neoset-controller with $few files" 1 $?
    file_says "neoset-controller with $few files" "the open file limit is $few, but neoset-controller needs 64: raise the limit (ulimit -n 1024" "$scratch/log"
    is "and says no more" 1 "$(wc -l <"$scratch/log")"
done
(ulimit -n 12 && exec "$build/neosetctl" get --kubeconfig "$scratch/kubeconfig") >"$scratch/log" 2>&1
is "neosetctl with 12 files" 1 $?
file_says "neosetctl with 12 files" "neosetctl needs 64" "$scratch/log"
# A soft limit is no obstacle: it is raised.
(ulimit -Sn 12 && exec "${controller[@]}" --journal "$scratch/soft.db") >"$scratch/soft" 2>&1 &
running=$!
comes_to_say "neoset-controller with a soft limit of 12" "opening the journal $scratch/soft.db" "$scratch/soft"
comes_to_say "and goes on" "Connection refused" "$scratch/soft"
stop TERM

# A stream that was closed is none that a connection or a lock may take the number of.
mkdir "$scratch/state"
ctl=(env "XDG_STATE_HOME=$scratch/state" "$build/neosetctl" resize plan --timeout 2s --kubeconfig "$scratch/kubeconfig" -f)
"${ctl[@]}" - <&- >"$scratch/log" 2>&1
is "neosetctl without an input" 2 $?
file_says "neosetctl without an input" "neosetctl: there is no object in -" "$scratch/log"
"$build/neosetctl" resize script >&- 2>"$scratch/log"
is "neosetctl without an output" 1 $?
file_says "neosetctl without an output" "cannot write the output: Bad file descriptor" "$scratch/log"
"$build/neosetctl" get --kubeconfig "$scratch/kubeconfig" <&- >&- 2>"$scratch/log"
is "neosetctl with neither" 1 $?
file_says "neosetctl with neither" "Connection refused" "$scratch/log"
python3 - "$build/neosetctl" convert >"$scratch/log" 2>&1 <<'END'
import socket, subprocess, sys
ours, theirs = socket.socketpair()
ours.sendall(b"{apiVersion: v1, kind: ConfigMap, metadata: {name: from-a-socket}}")
ours.close()
subprocess.run(sys.argv[1:], stdin=theirs)
END
file_says "neosetctl with a socket as its input" from-a-socket "$scratch/log"
"$build/neoset-audit" verify --journal "$scratch/soft.db" >&- 2>"$scratch/log"
is "neoset-audit without an output" 1 $?
file_says "neoset-audit without an output" "cannot write the output: Bad file descriptor" "$scratch/log"

# A sync of two seconds. A sanitizer does not let anything be loaded before itself.
if ! nm -D "$build/neoset-controller" 2>/dev/null | grep -q __asan; then
    # None ends before the file $GATE is there: what is said until then is said before the wait.
    cat >"$scratch/slow.c" <<'END'
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>
int fdatasync(int fd)
{
    do
        usleep(2100000);
    while (access(getenv("GATE"), F_OK) != 0);
    return (int)syscall(SYS_fdatasync, fd);
}
int fsync(int fd) { return fdatasync(fd); }
END
    "${CC:-cc}" -shared -fPIC -o "$scratch/slow.so" "$scratch/slow.c"
    GATE=$scratch/gate LD_PRELOAD=$scratch/slow.so "${controller[@]}" --journal "$scratch/slow.db" \
        >"$scratch/slow" 2>&1 &
    running=$!
    comes_to_say "a slow disk, before it waits" "opening the journal $scratch/slow.db" "$scratch/slow"
    touch "$scratch/gate"
    comes_to_say "a slow disk, afterwards" "its disk is slow to sync, and each step waits for that" \
        "$scratch/slow"
    stop KILL
fi

report
