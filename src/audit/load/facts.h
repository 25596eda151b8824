/* SPDX-License-Identifier: Apache-2.0
 *
 * What a step, a wait or the end of an operation says beyond its columns. These facts are members of its
 * detail (journal/history.h). Where an older version left them out, sentences.h finds them in its reason. */
#pragma once

#include "audit/load/record.h"

/* The hooks that the entry starts, awaits or ends, as an array of the items of HISTORY_HOOKS. A failure
 * always has a message. NULL if there are none. The caller frees it. */
cJSON *facts_of_hooks(const struct journal_entry *entry);
/* Of such an item. */
bool facts_hook_is_for_eviction(const cJSON *hook);
/* HISTORY_EVICTION of the step that ends one, or NULL. The caller frees it. */
cJSON *facts_of_eviction(const struct journal_entry *intent);
/* The number of the run of a chart's hooks that this create belongs to, or NOT_KNOWN. */
int facts_chart_attempt(const struct journal_entry *intent);

/* Why the controller wrote to a pod: HISTORY_RECREATES or HISTORY_IMAGE, or else HISTORY_MESSAGE with the
 * reason, less the name of its target. Empty if the reason is only that name. The caller frees it. */
cJSON *facts_of_purpose(const struct journal_entry *intent);

struct outcome_facts {
    bool is_unconfirmed; /* the write got no response, and may have been applied */
    bool is_gone;        /* it was such a delete, and its object was gone afterwards */
    bool is_conflict;    /* another writer had changed the object first */
};
struct outcome_facts facts_of_outcome(const struct journal_entry *outcome);

struct end_facts {
    bool has_lost; /* a resize cost pods or PVCs, which its reason names */
    int exit_code; /* of a `run-hook` that failed, or NOT_KNOWN */
};
struct end_facts facts_of_end(const struct journal_entry *end);

/* The sizes in `from` or `to` of a resize, by claim template. They are stored as "data=1Gi,logs=2Gi (flags)"
 * for a StatefulSet, and as "data 1Gi, logs 2Gi" for a NeoSet. The caller frees the object. */
cJSON *facts_of_sizes(const char *stored);
