/* SPDX-License-Identifier: Apache-2.0
 *
 * The sentences, and parts of sentences, that events and reports share. */
#pragma once

#include "audit/join/gaps.h"
#include "audit/join/hooks.h"
#include "audit/join/members/members.h"
#include "audit/join/operation.h"
#include "audit/join/restarts.h"
#include "audit/load/member_notes.h"
#include "audit/load/notes.h"

/* An image, shortened if it is long. The caller frees it. */
char *phrase_image(const char *image);
/* The length of a stored message's first sentence, without its full stop, for "%.*s". A report omits the
 * later sentences: they are details, or advice that applied only when the message was written. */
int phrase_fact_length(const char *text);

/* phrase_noun() and the release, if phrase_version() knows it: "rollout of db:2", "rollback to db:1". The
 * caller frees it. */
char *phrase_subject(const struct whole_operation *operation);

/* The same from a phrase_kind(), with any name for the release or with none. */
char *phrase_subject_of(const char *kind, bool is_rollback, const char *release);
/* "db:1 → db:2", shortened. The caller frees it. */
char *phrase_image_change(const char *from, const char *to);
/* Of a volume that replaces another. The caller frees it. */
char *phrase_new_volume(const struct member_volume *volume);

/* What an operation or unplanned event was: "rollout: db:1 → db:2", "create: 3 replicas". The caller frees
 * it. */
char *phrase_event(const struct whole_operation *event);
/* With "->" for each "→". The caller frees it. */
char *phrase_plain_arrows(const char *text);
/* The CHANGE column of a short table, in ASCII: "16.4 -> 16.6 (OOMKilled)", "data 1Gi -> 5Gi". The caller
 * frees it. */
char *phrase_short_change(const struct whole_operation *operation);
/* "afterUpdate hook for db-0". The caller frees it. */
char *hook_attempt_title(const struct hook_attempt *attempt);
/* How the previous term ended: "stopped", "died" or "gave up or lost the Lease". */
const char *restart_end_name(const struct restart *restart);
/* The same, unless a backup leaves that open. */
const char *restart_how_text(const struct restart *restart);
/* A sentence, without a full stop. The caller frees it. */
char *gap_text(const struct audit *audit, const struct gap *gap);
/* A kind of step, such as "set readiness gate" for gate. */
const char *phrase_step(const char *action);
/* "rollout", "rollback" or "adoption": what follows "The". */
const char *phrase_noun(const struct whole_operation *operation);
/* "alice, with helm", or the one that is known, or NULL. The caller frees it. */
char *phrase_who(const char *user, const char *actor);
/* How an outage began: "Pod db-0 went down on node a: Error (exit code 1)". The
 * caller frees it. members may be NULL. */
char *phrase_outage(const struct pod_outage *outage, const struct members *members);
char *phrase_outage_verb(const struct pod_outage *outage, const struct members *members);
/* The same for the former primary. */
char *phrase_failover(const struct failover *failover);
/* An outage has the reason of its first trouble, even if a healthy pod was deleted and its successor failed.
 */
bool outage_has_successors_reason(const struct pod_outage *outage, const struct members *members);
/* A step's reason, to end a sentence that names the target: ": image a -> b". The caller frees it. */
char *phrase_reason(const struct journal_entry *intent);

/* "db-2 -> db-0" with this arrow, "db-2 -> none" or "db-2 again". The caller frees it. */
char *failover_text(const struct failover *failover, const char *arrow);

/* Says how far the reconstruction reaches, without a full stop. The caller frees it. */
char *past_describe(const struct audit *audit, struct reconstruction past);

/* Goes wherever a time without a primary is shown. A sentence, without a full stop. */
#define FAILOVER_CAVEAT "Times without a primary follow the pods' labels. Writes can have stopped for longer"

#define RECONSTRUCTION_ADVICE                                                                                \
    "NeoSets are left out: for those, omit --reconstruct. To record from now on, run neoset-controller "     \
    "--history-only --journal FILE"
