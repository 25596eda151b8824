/* SPDX-License-Identifier: Apache-2.0
 *
 * Short texts for events and reports. A phrase is returned by value: `phrase_count(...).text` is valid until
 * the end of the statement. */
#pragma once

#include "audit/members/members.h"

struct phrase {
    char text[64];
};

struct phrase phrase_duration(int64_t duration_us, enum model_bound bound);
/* "1 outage", "2 outages" */
struct phrase phrase_count(size_t count, const char *noun);
/* "mysql:8.0 → mysql:8.1", or "" without either. The caller's. */
char *phrase_change(const char *from, const char *to);
/* An image, and the reason of a step, for prose: of a long image, only the part that differs. The caller's.
 */
char *phrase_image(const char *image);
char *phrase_images_in(const char *text);
/* Of a stored message's first sentence. The others are details, or advice that was for that moment. */
int phrase_fact_length(const char *text);
/* One of an operation's changed fields, without its values if they equal `known`. The caller's. */
char *phrase_field(const cJSON *field, const char *known);

/* A release in a column: "revision 3 (ledger-1.2.0)". release is a HISTORY_RELEASE. The caller frees the
 * result, which is NULL without one. */
char *phrase_release(const cJSON *release);
/* A release in prose: its new image, its chart, or both; else NULL. Our revision numbers are not Helm's, and
 * a rollback changes them. The caller frees it. */
char *phrase_version(const struct model_operation *operation);
/* phrase_noun() with that: "rollout of db:2", "rollback to db:1". The caller frees it. */
char *phrase_subject(const struct model_operation *operation);

/* The same with any name for its release, or with none. */
char *phrase_subject_of(const struct model_operation *operation, const char *release);
/* What its user did: "deployed db:1 → db:2", "scaled db from 3 to 0". The caller frees it. */
char *phrase_action(const struct model_operation *operation);
/* Of a volume that replaces another. The caller frees it. */
char *phrase_new_volume(const struct member_volume *volume);

/* What an operation or unplanned event was: "rollout: db:1 → db:2", "create: 3 replicas". The caller frees
 * it. */
char *phrase_event(const struct model_operation *event);
/* "rollout", or "create" for the first scale of a NeoSet. */
const char *phrase_kind(const struct model_operation *operation);
/* The short change, without revision names or UIDs; it can be "". The caller frees it. */
char *phrase_goal(const struct model_operation *operation);
/* The CHANGE column of a short table, in ASCII: "16.4 -> 16.6 (OOMKilled)", "data 1Gi -> 5Gi". The caller
 * frees it. */
char *phrase_short_change(const struct model_operation *operation);
/* A kind of step, such as "set readiness gate" for gate. */
const char *phrase_step(const char *action);
/* "rollout", "rollback" or "adoption": what follows "The". */
const char *phrase_noun(const struct model_operation *operation);
/* The changed fields in the detail of an edit, or NULL. The caller frees it. */
char *phrase_fields(const cJSON *detail);
/* "alice, with helm", or the one that is known, or NULL. The caller frees it. */
char *phrase_who(const char *user, const char *actor);
/* How an outage, a failover or an overlap began: "Pod db-0 went down on node a: Error (exit code 1)". The
 * caller frees it. members may be NULL. */
char *phrase_outage(const struct model_outage *outage, const struct members *members);
char *phrase_outage_verb(const struct model_outage *outage, const struct members *members);
/* An outage has the reason of its first trouble, even if a healthy pod was deleted and its successor failed.
 */
bool outage_has_successors_reason(const struct model_outage *outage, const struct members *members);
/* A repair also completes when a rollout takes its pod over. Returns that pod, or NULL. */
const char *repair_left_down(const struct model_operation *operation);
/* All changed fields, or else the short change. The caller frees it. */
char *phrase_changes(const struct model_operation *operation);
/* A step's reason, to end a sentence that names the target: ": image a -> b". The caller frees it. */
char *phrase_reason(const struct journal_entry *intent);

static inline const char *text_or(const char *text, const char *fallback)
{
    return text && *text ? text : fallback;
}

/* "db" for "NeoSet/db". */
static inline const char *owner_name(const char *owner)
{
    const char *slash = strchr(owner, '/');
    return slash ? slash + 1 : owner;
}
