/* SPDX-License-Identifier: Apache-2.0
 *
 * The judged history of one filter, read on first use. A table reads it in batches of workloads. But if
 * several tables of a query need a short one, SQL sets audit->shared, so that it is judged only once, as a
 * whole. If they need a long one, it prepares their rows instead; see exports_prepare(). */
#pragma once

#include "audit/join/hooks.h"
#include "audit/judge/incidents.h"
#include "audit/judge/releases.h"
#include "audit/load/notes.h"

/* Initialize as {0}. It holds one cluster at a time. */
struct judged {
    int cluster; /* 0: nothing is read */
    struct incidents incidents;
    struct notes selected;
    struct hook_attempts hooks; /* if has_hooks: those that the table `events` has found */
    bool has_hooks;
    const struct notes *notes; /* only those that the filter selects; see judged_read_notes() */
};

struct prepared {
    struct prepared_table *tables;
    size_t count;
    struct releases releases; /* if has_releases: for the table `operations` */
    bool has_releases;
    bool has_events; /* of any workload */
};

/* The one that the command shares, or else `own`. */
static inline struct judged *judged_of(const struct audit *audit, struct judged *own)
{
    return audit->shared ?: own;
}

/* Fills `incidents` for the selected cluster. Call judged_done() in any case. */
int judged_read(struct judged *history, struct audit *audit, const struct audit_filter *filter,
                struct error **err);
/* Also sets `notes`. */
int judged_read_notes(struct judged *history, struct audit *audit, const struct audit_filter *filter,
                      struct error **err);
/* The shared incidents if they are read already, and have just the notes and members of this filter; else
 * NULL. */
const struct incidents *judged_at_hand(const struct audit *audit, const struct audit_filter *filter);
/* As releases_read(), but from the shared history if there is one. */
int judged_read_releases(struct audit *audit, const struct audit_filter *filter, bool is_newest_first,
                         struct releases *releases, struct error **err);
void judged_done(struct judged *history);
