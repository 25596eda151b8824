/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/join/notices.h"

#include "audit/join/gaps.h"
#include "audit/load/record.h"
#include "audit/times.h"
#include "journal/history.h"

static int by_time(const void *a, const void *b)
{
    const struct noted_notice *left = a, *right = b;
    return COMPARE(left->at_us, right->at_us) ?: COMPARE(left->seq, right->seq);
}

static const char *key_of(const struct noted_notice *notice)
{
    return notice->type == NOTICE_STALLED ? HISTORY_REASON_STALLED : notice->reason;
}

static int compare_problems(const struct noted_notice *left, const struct noted_notice *right)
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
    } *items;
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
static void take_gap(void *context, const struct gap *gap)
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
static int end_at_takeovers(struct audit *audit, struct notes *notes, struct error **err)
{
    struct terms terms = {0};
    const struct journal_entry_filter epochs = {.kinds = JOURNAL_KIND_BIT(JOURNAL_EPOCH)};
    int r = gaps_each(audit, notes->notices[0].at_us, 0, take_gap, &terms, err);
    for (size_t i = 0; r == 0 && i < audit->count; i++) {
        terms.journal = &audit->journals[i];
        r = journal_read_entries(terms.journal->reader, &epochs, take_epoch, &terms, err);
    }
    SORT(terms.items, terms.count, compare_terms);
    for (size_t i = 0, first = 0; i < notes->notice_count; i++) {
        struct noted_notice *problem = &notes->notices[i];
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
            if (problem->is_ended && problem->until_us - term->at_us < PROBLEM_CATCH_UP_US)
                problem->bound = BOUND_AT_MOST;
        }
    }
    free(terms.items);
    return r;
}

static bool repeats_previous(const struct noted_notice *notice)
{
    return notice->is_repeated && compare_problems(notice - 1, notice) == 0 &&
           notice[-1].run.journal == notice->run.journal;
}

int notices_finish(struct audit *audit, const struct audit_filter *range, struct notes *notes,
                   struct error **err)
{
    if (notes->notice_count == 0)
        return 0;
    SORT(notes->notices, notes->notice_count, by_problem);
    KEEP_IF(notes->notices, notes->notice_count, notice,
            notice == notes->notices || !repeats_previous(notice));
    struct noted_notice *end = notes->notices + notes->notice_count;
    for (struct noted_notice *problem = notes->notices; problem < end; problem++) {
        if (!problem->lasts)
            continue;
        struct noted_notice *next = problem + 1;
        problem->is_open = next == end || compare_problems(problem, next) != 0;
        problem->is_ended = !problem->is_open && next->type == NOTICE_PROBLEM_ENDED;
        if (problem->is_ended)
            next->has_start = true;
        else if (!problem->is_open && str_equal(problem->reason, next->reason) &&
                 run_ref_equals(problem->run, next->run))
            next->since_us = problem->since_us;
        problem->bound = problem->is_open ? BOUND_AT_LEAST : BOUND_EXACT;
        problem->until_us = problem->is_open
                                ? MAX(problem->at_us, audit_known_until_us(audit, problem->run.journal))
                                : next->at_us;
        /* Later notes were not read. */
        if (range->until_us)
            problem->until_us = MIN(problem->until_us, range->until_us + NOTE_SEARCH_US);
    }
    SORT(notes->notices, notes->notice_count, by_time);
    int r = end_at_takeovers(audit, notes, err);
    KEEP_IF(notes->notices, notes->notice_count, notice,
            record_overlaps(range, notice->at_us, notice->until_us));
    DROP_REPEATS(notes->notices, notes->notice_count, by_time);
    return r;
}
