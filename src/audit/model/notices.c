/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/model/notices.h"

#include "audit/model/wording.h"
#include "audit/query/records.h"
#include "journal/history.h"

/* An end that a new leader notes this soon may have happened while there was no leader. */
#define CATCH_UP_US (30 * US_PER_S)

void notices_add(struct model_notes *notes, const struct audit_journal *journal,
                 const struct journal_entry *entry)
{
    static const struct {
        const char *action;
        enum event_type type;
    } types[] = {{HISTORY_NOTE_PROBLEM, EVENT_PROBLEM},
                 {HISTORY_NOTE_STALLED, EVENT_STALLED},
                 {HISTORY_NOTE_PROBLEM_END, EVENT_PROBLEM_ENDED},
                 {HISTORY_NOTE_MILESTONE, EVENT_MILESTONE},
                 {HISTORY_NOTE_EDIT, EVENT_EDIT}};
    size_t i = 0;
    while (i < ARRAY_SIZE(types) && !str_equal(types[i].action, entry->action))
        i++;
    CLEANUP_JSON cJSON *detail = i < ARRAY_SIZE(types) ? record_detail(entry) : NULL;
    const char *reason = json_str(detail, HISTORY_REASON);
    if (!detail || !reason || !json_str(detail, HISTORY_OWNER))
        return;
    struct arena *arena = &notes->arena;
    CLEANUP_FREE char *fields = phrase_fields(detail);
    APPEND(notes->notices, notes->notice_count,
           (struct model_notice){
               .type = str_equal(reason, HISTORY_REASON_EXPANDED) ? EVENT_PVC_EXPANDED : types[i].type,
               .at_us = entry->at_us,
               .since_us = entry->at_us,
               .until_us = entry->at_us,
               .seq = entry->seq,
               .run = {journal, entry->run},
               .namespace = arena_copy_text(arena, entry->namespace),
               .owner = arena_copy_text(arena, json_str(detail, HISTORY_OWNER)),
               .object = arena_copy_text(arena, entry->object),
               .name = arena_copy_text(arena, entry->name),
               .reason = arena_copy_text(arena, reason),
               .message =
                   arena_copy_text(arena, text_or(json_str(detail, HISTORY_MESSAGE), text_or(fields, ""))),
               .actor = arena_copy_text(arena, json_str(detail, HISTORY_ACTOR)),
               .user = arena_copy_text(arena, json_str(detail, HISTORY_USER)),
               .cause = arena_copy_text(arena, json_str(detail, HISTORY_CAUSE)),
               .changed_us = json_int64_or(detail, HISTORY_CHANGED_US, 0),
               .lasts = json_get(detail, HISTORY_BLOCKS) != NULL,
               .blocks = json_bool_or(detail, HISTORY_BLOCKS, false)});
}

static int by_time(const void *a, const void *b)
{
    const struct model_notice *left = a, *right = b;
    return COMPARE(left->at_us, right->at_us) ?: COMPARE(left->seq, right->seq);
}

static const char *key_of(const struct model_notice *notice)
{
    return notice->type == EVENT_STALLED ? HISTORY_REASON_STALLED : notice->reason;
}

static int compare_problems(const struct model_notice *left, const struct model_notice *right)
{
    int order = strcmp(left->owner, right->owner) ?: strcmp(left->namespace, right->namespace);
    return order ?: strcmp(left->name, right->name) ?: strcmp(key_of(left), key_of(right));
}

static int by_problem(const void *a, const void *b)
{
    return compare_problems(a, b) ?: by_time(a, b);
}

/* Each began between since_us and at_us. A term whose journal was not read has no journal. */
struct terms {
    struct term {
        int64_t since_us, at_us;
        const struct audit_journal *journal;
    } * items;
    size_t count;
    const struct audit_journal *journal; /* being read */
};

static bool take_epoch(void *context, const struct journal_entry *entry)
{
    struct terms *terms = context;
    if (!audit_is_recorder(terms->journal, entry->seq))
        APPEND(terms->items, terms->count, (struct term){entry->at_us, entry->at_us, terms->journal});
    return true;
}

/* A gap begins at the previous leader's last write, but that leader can have noted problems much later. */
static void take_gap(void *context, const struct model_gap *gap)
{
    struct terms *terms = context;
    if (!gap->is_pruned && !gap->is_unwatched)
        APPEND(terms->items, terms->count,
               (struct term){gap->since_us, (gap->until_us ?: INT64_MAX) - 1, NULL});
}

static int compare_terms(const void *a, const void *b)
{
    return COMPARE(((const struct term *)a)->at_us, ((const struct term *)b)->at_us);
}

/* Only the journal that has a problem's start gets its end. Another leader notes it anew if it lasts. */
static int end_at_takeovers(struct audit *audit, struct model_notes *notes, struct error **err)
{
    struct terms terms = {0};
    const struct journal_entry_filter epochs = {.kinds = JOURNAL_KIND_BIT(JOURNAL_EPOCH)};
    int r = model_each_gap(audit, notes->notices[0].at_us, 0, take_gap, &terms, err);
    for (size_t i = 0; r == 0 && i < audit->count; i++) {
        terms.journal = &audit->journals[i];
        r = journal_read_entries(terms.journal->reader, &epochs, take_epoch, &terms, err);
    }
    SORT(terms.items, terms.count, compare_terms);
    for (size_t i = 0, first = 0; i < notes->notice_count; i++) {
        struct model_notice *problem = &notes->notices[i];
        if (!problem->lasts)
            continue;
        while (first < terms.count && terms.items[first].at_us < problem->at_us)
            first++;
        for (size_t k = first;
             k < terms.count && (problem->is_open || terms.items[k].at_us <= problem->until_us); k++) {
            const struct term *term = &terms.items[k];
            if (term->journal != problem->run.journal) {
                problem->until_us = MAX(problem->at_us, term->since_us);
                problem->is_ended = false;
                problem->is_open = !term->journal;
                problem->bound = term->journal ? BOUND_AT_MOST : BOUND_AT_LEAST;
                break;
            }
            if (problem->is_ended && problem->until_us - term->at_us < CATCH_UP_US)
                problem->bound = BOUND_AT_MOST;
        }
    }
    free(terms.items);
    return r;
}

int notices_finish(struct audit *audit, const struct audit_filter *range, struct model_notes *notes,
                   struct error **err)
{
    if (notes->notice_count == 0)
        return 0;
    SORT(notes->notices, notes->notice_count, by_problem);
    struct model_notice *end = notes->notices + notes->notice_count;
    for (struct model_notice *problem = notes->notices; problem < end; problem++) {
        if (!problem->lasts)
            continue;
        struct model_notice *next = problem + 1;
        problem->is_open = next == end || compare_problems(problem, next) != 0;
        problem->is_ended = !problem->is_open && next->type == EVENT_PROBLEM_ENDED;
        if (problem->is_ended)
            next->has_start = true;
        else if (!problem->is_open && str_equal(problem->reason, next->reason) &&
                 problem->run.journal == next->run.journal && problem->run.id == next->run.id)
            next->since_us = problem->since_us;
        problem->bound = problem->is_open ? BOUND_AT_LEAST : BOUND_EXACT;
        problem->until_us = problem->is_open
                                ? MAX(problem->at_us, model_known_until_us(audit, problem->run.journal))
                                : next->at_us;
        /* Later notes were not read. */
        if (range->until_us)
            problem->until_us = MIN(problem->until_us, range->until_us + MODEL_SEARCH_US);
    }
    SORT(notes->notices, notes->notice_count, by_time);
    int r = end_at_takeovers(audit, notes, err);
    size_t kept = 0;
    for (const struct model_notice *notice = notes->notices; notice < end; notice++) {
        bool is_repeat = kept > 0 && by_time(notice, &notes->notices[kept - 1]) == 0;
        if (!is_repeat && record_overlaps(range, notice->at_us, notice->until_us))
            notes->notices[kept++] = *notice;
    }
    notes->notice_count = kept;
    return r;
}
