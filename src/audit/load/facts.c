/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads the facts of a step or an operation from its detail. Journals up to 0.11 have them only in the
 * words of the reason, and sentences.c reads those.
 *
 * Example: both the detail {"exit_code":3} and the older reason "it exited with code 3" give the exit code
 * 3. */
#include "audit/load/facts.h"

#include "audit/load/glance.h"
#include "audit/load/sentences.h"
#include "audit/load/values.h"
#include "journal/history.h"

enum { HTTP_CONFLICT = 409 };

cJSON *facts_of_hooks(const struct journal_entry *entry)
{
    /* Most steps have nothing to do with a hook, and a long rollout has thousands. */
    CLEANUP_JSON cJSON *detail = glance_has(entry->detail, HISTORY_HOOKS) ? record_detail(entry) : NULL;
    const cJSON *stored = json_get(detail, HISTORY_HOOKS);
    cJSON *hooks = cJSON_IsArray(stored) ? json_copy(stored) : sentence_hooks(entry->reason);
    JSON_EACH_MUTABLE (hook, hooks)
        if (str_equal(json_str(hook, HISTORY_RESULT), HISTORY_RESULT_FAILED) &&
            !json_get(hook, HISTORY_MESSAGE))
            json_add_str(hook, HISTORY_MESSAGE, text_or(entry->reason, ""));
    return hooks;
}

bool facts_hook_is_for_eviction(const cJSON *hook)
{
    return str_equal(json_str(hook, HISTORY_CAUSE_OF_HOOK), HISTORY_EVICTION);
}

cJSON *facts_of_eviction(const struct journal_entry *intent)
{
    CLEANUP_JSON cJSON *detail = glance_has(intent->detail, HISTORY_EVICTION) ? record_detail(intent) : NULL;
    const cJSON *eviction = json_get(detail, HISTORY_EVICTION);
    return json_str(eviction, HISTORY_POD) ? json_copy(eviction) : NULL;
}

/* The step's fingerprint is the hook's annotation RELEASE_HOOK_RUN_ANNOTATION, whose form never changes:
 * "uid=U,generation=4,version=V,attempt=2,hook=0". */
int facts_chart_attempt(const struct journal_entry *intent)
{
    CLEANUP_JSON cJSON *detail = record_detail(intent);
    const char *found = strstr(json_str(detail, "fingerprint") ?: "", "attempt=");
    return found ? (int)strtol(found + strlen("attempt="), NULL, 10) : NOT_KNOWN;
}

cJSON *facts_of_purpose(const struct journal_entry *intent)
{
    CLEANUP_JSON cJSON *detail = record_detail(intent);
    if (json_str(detail, HISTORY_RECREATES) || json_str(detail, HISTORY_IMAGE))
        return STEAL(detail);
    return sentence_purpose(text_or(intent->name, ""), intent->reason);
}

struct outcome_facts facts_of_outcome(const struct journal_entry *outcome)
{
    CLEANUP_JSON cJSON *detail = record_detail(outcome);
    struct outcome_facts facts = {.is_unconfirmed = json_bool_or(detail, HISTORY_UNCONFIRMED, false),
                                  .is_gone = json_bool_or(detail, HISTORY_GONE, false),
                                  .is_conflict =
                                      json_int64_or(detail, HISTORY_LAST_HTTP, 0) == HTTP_CONFLICT};
    if (!facts.is_unconfirmed && !json_get(detail, HISTORY_LAST_HTTP))
        facts = sentence_outcome(text_or(outcome->reason, ""));
    facts.is_conflict |= outcome->http == HTTP_CONFLICT;
    return facts;
}

struct end_facts facts_of_end(const struct journal_entry *end)
{
    CLEANUP_JSON cJSON *detail = record_detail(end);
    return (struct end_facts){
        .has_lost = json_bool_or(detail, HISTORY_LOST, sentence_tells_loss(end)),
        .exit_code = (int)json_int64_or(detail, HISTORY_EXIT_CODE, sentence_exit_code(end->reason))};
}

cJSON *facts_of_sizes(const char *stored)
{
    cJSON *sizes = json_new_object();
    CLEANUP_FREE char *copy = xstrndup(stored, strcspn(stored, "("));
    char *rest = NULL;
    for (char *name = strtok_r(copy, ",= ", &rest); name; name = strtok_r(NULL, ",= ", &rest))
        json_set_str(sizes, name, text_or(strtok_r(NULL, ",= ", &rest), ""));
    return sizes;
}
