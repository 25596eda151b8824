/* SPDX-License-Identifier: Apache-2.0
 *
 * Bridge's HTTP server: guards and routes (README.md). It never writes to the cluster. Its owner performs
 * each requested upgrade. */
#pragma once

#include "kube/client.h"

struct bridge;

struct bridge_subject {
    const char *kind, *namespace, *name, *uid;
    const char *download; /* the URL for the report's link, or NULL in the download itself */
    int64_t age_us;       /* how far back the report goes; 0 means the whole journal */
};
/* Appends the subject's report to html. */
typedef int bridge_postmortem(void *context, const struct bridge_subject *subject, struct buf *html,
                              struct error **err);

struct bridge_options {
    struct env *env;
    struct kube_client *client;
    const char *namespace;         /* borrowed; NULL means all */
    unsigned port;                 /* 0 takes a free one */
    env_callback *on_upgrade;      /* an upgrade is now pending */
    bridge_postmortem *postmortem; /* NULL without a journal */
    void *context;
};

struct bridge_upgrade {
    const char *namespace, *name;
    const char *uid, *state; /* of the GitLabCore that the person saw; see release_view.upgrade_state */
    const char *version;
    bool is_confirmation; /* the batched migrations of that version have finished; the upgrade may continue */
};

/* Listens on 127.0.0.1. The listener lasts as long as env, so env must not run after bridge_free. */
int bridge_start(const struct bridge_options *options, struct bridge **ret, struct error **err);
void bridge_free(struct bridge *bridge);
/* Includes the token. The caller's. */
char *bridge_url(const struct bridge *bridge);

/* NULL when there is none. Valid until bridge_finish_upgrade. */
const struct bridge_upgrade *bridge_pending_upgrade(const struct bridge *bridge);
/* failure: NULL on success. */
void bridge_finish_upgrade(struct bridge *bridge, const struct error *failure);
