/* SPDX-License-Identifier: Apache-2.0
 *
 * The outages of a GitLabCore's components, and their notes. journal/components.h describes the members. A
 * component's outage is no row of `outages`, so that no sum counts a StatefulSet twice. */
#pragma once

#include "audit/load/journals.h"
#include "audit/load/values.h"

/* What Kubernetes said. It has no reason if it said nothing. */
struct component_cause {
    const char *reason, *pod, *container, *node, *image, *evicted;
    int exit_code;
};

struct component_note {
    const char *namespace, *owner, *owner_uid; /* of the GitLabCore */
    const char *kind, *name, *workload_namespace;
    const char *title; /* "name", or "namespace/name" outside the GitLabCore's */
    struct run_ref run;
    int64_t seq;
    int64_t down_us, asked_us, seen_us, previous_us, up_us, inherited_us;
    int ready, replicas;
    bool is_updating, is_suspended, is_inherited, is_incident;
    const char *end;
    const char *evicted_pod;     /* see COMPONENT_AFTER_EVICTION */
    const char *version, *stage; /* of a hop */
    struct component_cause cause;
};

/* A time in which all looks saw the same, or in which none is recorded. */
struct component_state {
    int64_t since_us, until_us;
    const struct component_note *note; /* the first that has it; NULL in a gap */
};

/* One outage, across restarts and leaders. All its times are lower bounds. */
struct component_down {
    const struct component_note *first, *last;
    const struct component_note
        *troubled;                    /* the first with a cause, or NULL. Later ones can be of the cure */
    int64_t since_us, until_us;       /* the first and the last look that saw it */
    int64_t none_ready_us, unseen_us; /* the sums of its states without a Ready replica, and of its gaps */
    int fewest_ready, replicas;
    bool is_incident;
    bool is_ongoing; /* a running controller still sees it */
    struct component_state *states;
    size_t state_count;
    /* The last write to the workload before it, which need not be the cause. at_us 0: none is recorded. */
    struct component_change {
        int64_t at_us;
        const char *kind;         /* of its operation, or NULL */
        const char *user, *actor; /* who requested that, or NULL */
        struct part_ref operation;
    } change;
};

struct components_noted {
    struct component_note *notes;
    size_t note_count;
    struct component_down *downs; /* oldest first; see join/components.h */
    size_t count;
};

/* Ignores entries that are not a well-formed component note. */
void component_notes_add(struct components_noted *all, struct arena *arena,
                         const struct audit_journal *journal, const struct journal_entry *entry);
void component_notes_done(struct components_noted *all);
/* Whether every controller that led in the filter's time range recorded components. */
bool components_are_recorded(const struct audit *audit, const struct audit_filter *range);

/* It takes Kind/name, or NULL. */
static inline bool owner_is_gitlabcore(const char *owner)
{
    return owner && str_starts_with(owner, "GitLabCore/");
}
