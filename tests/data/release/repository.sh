# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# A signed chart repository on loopback, and a client for it. Source it at the top of the tree.
# Sets $build, $work and $repo (the served directory), and exports the controller's chart settings.
. tests/lib/checks.sh

build=${NEOSET_BUILD:-build/gcc}
HELM_BINARY=${HELM_BINARY:-$(tools/helm)}
work=$(mktemp -d)
repo=$work/served/stable
pids=()
export HELM_BINARY GNUPGHOME=$work/gnupg HELM_CHARTS=$work/bundled ENABLE_DYNAMIC_CHART_PULL=true
export DYNAMIC_CHART_CA_FILE=$work/served/ca.pem DYNAMIC_CHART_KEYRING=$work/keyring DYNAMIC_CHART_CACHE_DIRECTORY=$work/cache
mkdir -p "$repo" "$HELM_CHARTS"
mkdir -m 700 "$GNUPGHOME"

clean_up() {
    kill "${pids[@]}" ${client:+"$client"} ${controller:+"$controller"} 2>/dev/null || true
    gpgconf --kill gpg-agent || true # only the agent of our GNUPGHOME
    wait
    rm -rf "$work"
}
trap clean_up EXIT

eventually() { # COMMAND...: within three minutes
    local limit=$((SECONDS + 180))
    until "$@"; do
        ((SECONDS < limit)) || return 1
        sleep 0.3
    done
}

env -C "$work/served" "$(realpath "$build/chart-server")" >>"$work/requests" &
pids+=($!)
eventually test -s "$work/served/url"
origin=$(<"$work/served/url")
export DYNAMIC_CHART_REPOSITORY=$origin/stable

# --- keys and charts ---

pgp() { gpg --batch --quiet --yes --pinentry-mode loopback --passphrase '' "$@" 2>"$work/gpg.log" || { cat "$work/gpg.log" >&2; return 1; }; }
days_from_now() { date -d "$1 days" +%s; }
make_key() { # NAME [ALGORITHM [USAGE [LIFETIME]]]: made ten days ago
    pgp --faked-system-time "$(days_from_now -10)" --quick-generate-key "$1" "${2:-ed25519}" "${3:-sign}" "${4:-never}"
}
make_key publisher rsa2048
pgp --export-secret-keys publisher >"$work/secret-key"
pgp --armor --export publisher >"$DYNAMIC_CHART_KEYRING"

publish() { # VERSION...: the test chart, signed
    local version
    for version; do
        tests/data/release/package-chart "$work/unsigned" "$version"
        tar -C "$work/unsigned" -xzf "$work/unsigned/gitlab-$version.tgz"
        "$HELM_BINARY" package "$work/unsigned/gitlab" --sign --key publisher --keyring "$work/secret-key" --destination "$repo" >/dev/null
    done
    "$HELM_BINARY" repo index "$repo"
}

# --- chart-client ---

start_client() { # [NAME=VALUE...]: ends the one before
    stop_client
    [ -p "$work/commands" ] || mkfifo "$work/commands" "$work/replies"
    env "$@" "$build/chart-client" "$work/state" <"$work/commands" >"$work/replies" &
    client=$!
    exec 3>"$work/commands" 4<"$work/replies"
}
stop_client() {
    [ -n "${client:-}" ] || return 0
    exec 3>&- 4<&-
    wait "$client"
    client=
}
ask() { # JSON
    printf '%s\n' "$1" >&3
    head -n 1 <&4 >"$work/reply"
}
render() { # VERSION [GLOBAL.TEST-VALUES [MORE-MEMBERS]]
    ask "{\"render\": \"$1\", \"spec\": {\"chart\": {\"values\": {\"global\": {\"test\": {${2:-}}}}}}${3:+, $3}}"
}
reply() { jq -r "$@" "$work/reply"; }
reply_holds() { reply -e "$1" >/dev/null; } # FILTER

count_failure() { # TEXT: also prints the last reply
    failed=$((failed + 1))
    echo "FAIL $1: $(reply -c '.status // del(.objects)')"
}
