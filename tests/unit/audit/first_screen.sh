#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What the postmortem says about the recorded days in tests/data/golden/days.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
scratch=$(mktemp -d) || exit 1
trap 'rm -rf "$scratch"' EXIT
export XDG_STATE_HOME=$scratch/state

read_page() { # JOURNAL ARGUMENT...
    [ -e "$scratch/$1" ] || gzip -d <"tests/data/golden/days/$1.gz" >"$scratch/$1"
    subject=$*
    page=$("${NEOSET_BUILD:-build/gcc}/neoset-audit" postmortem -o markdown --journal "$scratch/$1" "${@:2}")
    is "the exit code for $subject" 0 $?
}
has() { is "$subject has '$1'" yes "$([[ $page = *"$1"* ]] && echo yes)"; }
lacks() { is "$subject lacks '$1'" yes "$([[ $page != *"$1"* ]] && echo yes)"; }

# A report on a pod has that pod's outages, and no other's.
read_page releases-0.10.db -n landmine --for pod/db-1
has '| db-1 | deleted while down, before it had the newest template | 53.4s |'
has '**Longest:** 56.7s of 1m43s waiting for a restart (db-1)'
lacks 'no incident recorded'
read_page operators.db -n drain --for pod/db-2
has '| db-2 | evicted from kubesim-node-2 (Eviction API) | 13.3s |'
lacks '| db-0 | evicted'

# These pods showed Ready up to 6 s after the timestamp in their condition, at which the outage notes end.
read_page operators.db -n helm3 --for sts/db
has '## db was degraded for 1m38s, in updates'
has 'of 1m38s terminating'
has '| db-1 | 18.6s | 19:03:47 | 19:04:06 |' # among the longest outages
read_page operators.db -n argo --csv "$scratch/argo"
has '## db was degraded for 10.5s, in updates'
is "outages.csv has the times of the page" 1 "$(grep -c ',8.267128,' "$scratch/argo/outages.csv")"
read_page operators.db -n argo --for pod/db-0
has '## db-0 was not Ready for at least 8.2s'
has '**Longest:** 5.1s of 8.2s being set up (db-0)'

# Longest has the whole time of its phase, also if some pods passed through it briefly.
read_page operators.db -n helm3 --for sts/db
has '**Longest:** 42.8s of 1m38s terminating (db-1, db-0).'
read_page operators.db -n drain
has '**Longest:** 25.5s of 42.6s terminating (11.0s of that in db-2).'

# Without an incident, an earlier edit is dated from the start of the report.
read_page operators.db -n helm3 --for sts/db --since 2027-01-02T19:04:30Z
has "46.0s before the report's start: helm deployed"

# Time at 0 replicas is the longest also if nothing else was lost.
read_page releases-0.10.db -n zerobymistake
has '## db was at 0 replicas for 2m14s, and had pods that were not Ready yet for 1m38s'
has '**Longest:** 2m14s at 0 replicas.'

# The deletion that follows an in-place rollback has its own row.
read_page neoset-releases-0.10.db -n n-landmine
has '| 15:37:35 | db-1 | updated in place while down | 27.8s |'
has '| 15:38:02 | db-1 | deleted while down | 30.3s |'

# The colon after an image stays outside its code span.
cp tests/data/golden/audit/statefulset.db "$scratch"
read_page statefulset.db --for sts/db
has "was rolled back to \`app:v3\`: "

report
