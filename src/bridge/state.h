/* SPDX-License-Identifier: Apache-2.0
 *
 * Everything that the page shows, as one JSON document. page/types.js describes its fields. */
#pragma once

#include "bridge/cache.h"

struct bridge_state {
    struct env *env;
    struct kube_client *client;
    const char *cluster, *namespace;
    bool has_journal; /* rows link to their postmortems */
    struct bridge_cache releases, sets, pods;
    struct bridge_cache skips, retries; /* Events; see neoset/client/skip_events.h */
    char *document, *etag;              /* as of the last refresh */
    uint64_t changes, revision;
    int64_t built_us;
    struct env_timer *check_timer; /* of the next check that the server still answers */
    struct kube_call *check;
};

/* Starts the watches. namespace is borrowed; NULL means all. */
void bridge_state_start(struct bridge_state *state, struct env *env, struct kube_client *client,
                        const char *namespace);
void bridge_state_stop(struct bridge_state *state);
/* Updates document and etag from the caches. Sends no request. */
void bridge_state_refresh(struct bridge_state *state);
