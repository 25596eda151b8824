# shellcheck shell=bash
# Flux's apply library, for tests/e2e/gitops. No controller runs: each question reconciles the newest commit once.
# shellcheck disable=SC2154 # state, gitops_tools, tool and repository are the caller's

flux_start() { flux_is_suspended=; }
flux_stop() { true; }
flux_create() { : >"$state/flux-inventory.yaml"; }
flux_suspend() { flux_is_suspended=yes; }
flux_resume() { flux_is_suspended=; }

flux_is_healthy() {
    "$gitops_tools/kustomize" build "$repository/prod" |
        in_network "$gitops_tools/flux" "$tool" "$state/flux-inventory.yaml" >"$state/log/flux.log" 2>&1
}
flux_fetch() { [ -n "$flux_is_suspended" ] || flux_is_healthy || true; }
flux_has_fetched() { true; }
flux_is_failing() { ! flux_is_healthy && grep -q "NeoSet/$tool/db status: 'Failed'" "$state/log/flux.log"; }
flux_is_refused() { ! flux_is_healthy && grep -q "$1" "$state/log/flux.log"; } # message
flux_has_recovered() { flux_is_healthy; }
flux_explain() { cat "$state/log/flux.log"; }
