/* SPDX-License-Identifier: Apache-2.0
 *
 * Finds the run of neosetctl that made an edit, so that a report can name its user. The controller only
 * sees the field manager.
 *
 * Example: alice runs `neosetctl undo`, and her journal says that it created generation 7. The
 * controller's rollout has the same UID and generation as its identity, so its actor is alice. Without a
 * generation, the times must agree. */
#include "audit/load/requests.h"

#include "audit/load/record.h"
#include "audit/times.h"
#include "journal/history.h"

struct search {
    const struct journal_operation_record *operation;
    const char *identity;
    int64_t changed_us;
    bool is_by_neosetctl;
    const struct audit_journal *journal; /* being read */
    const struct journal_operation_record *candidate;
    struct request found;
    bool is_ambiguous;
    int result;
    struct error **err;
};

static bool made_edit(const struct search *search, const cJSON *detail)
{
    const char *edit = json_str(detail, HISTORY_CREATES);
    if (edit) { /* both are UID/GENERATION, and the identity can go on with /PATH */
        if (!str_starts_with(search->identity, edit))
            return false;
        char next = search->identity[strlen(edit)];
        return next == '\0' || next == '/';
    }
    /* changed_us is rounded down to a second. */
    return search->is_by_neosetctl &&
           search->candidate->begun_us < search->changed_us + US_PER_S + SKEW_WITHOUT_GENERATION_US &&
           search->candidate->ended_us > search->changed_us - SKEW_WITHOUT_GENERATION_US;
}

static bool take_begin(void *context, const struct journal_entry *entry)
{
    struct search *search = context;
    CLEANUP_JSON cJSON *detail = record_detail(entry);
    bool is_controllers = json_get(detail, HISTORY_REPLICAS) != NULL;
    const char *user = json_str(detail, HISTORY_ACTOR);
    if (is_controllers || !made_edit(search, detail))
        return false;
    search->is_ambiguous |= search->found.user && !str_equal(search->found.user, user);
    if (!search->found.part.id || entry->at_us <= search->operation->begun_us) {
        search->found.part = (struct part_ref){search->journal, entry->seq};
        search->found.begun_us = entry->at_us;
        str_replace(&search->found.user, user);
    }
    return false;
}

static bool take_candidate(void *context, const struct journal_operation_record *candidate)
{
    struct search *search = context;
    search->candidate = candidate;
    const struct journal_entry_filter begin = {.after_seq = candidate->id - 1, .through_seq = candidate->id};
    if (candidate->steps > 0 && !IS_ONE_OF(candidate->kind, "hooks", "replace"))
        search->result =
            journal_read_entries(search->journal->reader, &begin, take_begin, search, search->err);
    return search->result == 0;
}

int request_find(const struct audit *audit, const struct journal_operation_record *operation,
                 const cJSON *detail, struct request *ret, struct error **err)
{
    *ret = (struct request){0};
    if (audit->count == 1)
        return 0;
    const char *manager = json_str(detail, HISTORY_ACTOR);
    struct search search = {.operation = operation,
                            .identity = json_str(detail, HISTORY_IDENTITY),
                            .changed_us = json_int64_or(detail, HISTORY_CHANGED_US, operation->begun_us),
                            .is_by_neosetctl = str_equal(manager, REQUEST_FIELD_MANAGER),
                            .err = err};
    if (!search.identity || (manager && !search.is_by_neosetctl))
        return 0;
    struct journal_operation_filter nearby = {.object = operation->object,
                                              .namespace = operation->namespace,
                                              .name = operation->name,
                                              .outcome = "completed",
                                              .since_us = search.changed_us - USER_SKEW_US,
                                              .until_us = search.changed_us + USER_SKEW_US,
                                              .oldest_first = true};
    int r = 0;
    for (size_t i = 0; r == 0 && search.result == 0 && i < audit->count; i++) {
        search.journal = &audit->journals[i];
        r = journal_read_operations(search.journal->reader, &nearby, take_candidate, &search, err);
    }
    if (search.is_ambiguous)
        free(search.found.user);
    else
        *ret = search.found;
    return r < 0 ? r : search.result;
}
