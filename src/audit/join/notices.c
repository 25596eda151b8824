/* SPDX-License-Identifier: Apache-2.0
 *
 * Gives each problem of a workload its end. A problem is a notice that lasts, such as a stall.
 *
 * Example: "Stalled" is noted at 100, and its end at 400. If another leader took over at 300 instead, the
 * first journal has no end. The problem then lasted until 300 at most, and the new leader notes it anew if
 * it goes on. */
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

/* Only the journal that has a problem's start gets its end. Another leader notes it anew if it lasts. terms
 * are those that began after the problem. */
static void end_at_takeover(struct noted_notice *problem, const struct term *terms, size_t count)
{
    EACH (term, terms, count) {
        if (!problem->is_open && term->at_us > problem->until_us)
            return;
        if (term->journal != problem->run.journal) {
            problem->until_us = MAX(problem->at_us, term->since_us);
            problem->is_ended = false;
            problem->is_open = !term->journal;
            problem->bound = term->journal ? BOUND_AT_MOST : BOUND_AT_LEAST;
            return;
        }
        /* A controller that restarts notes the end at once, whenever that was. */
        if (problem->is_ended && problem->until_us - term->at_us < PROBLEM_CATCH_UP_US)
            problem->bound = BOUND_AT_MOST;
    }
}

/* The notices must be sorted by time. */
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
    EACH_MUTABLE (problem, notes->notices, notes->notice_count) {
        size_t earlier = COUNT_LEADING(terms.items, terms.count, term, term->at_us < problem->at_us);
        if (problem->lasts && earlier < terms.count)
            end_at_takeover(problem, terms.items + earlier, terms.count - earlier);
    }
    free(terms.items);
    return r;
}

/* next is the following notice about the same problem, or NULL. It ends the problem, or words it anew. */
static void end_at_next(const struct audit *audit, struct noted_notice *problem, struct noted_notice *next)
{
    problem->is_open = !next;
    problem->is_ended = next && next->type == NOTICE_PROBLEM_ENDED;
    problem->bound = bound_at_least_if(problem->is_open);
    if (!next) {
        problem->until_us = MAX(problem->at_us, audit_known_until_us(audit, problem->run.journal));
        return;
    }
    problem->until_us = next->at_us;
    if (problem->is_ended)
        next->has_start = true;
    else if (str_equal(problem->reason, next->reason) && run_ref_equals(problem->run, next->run))
        next->since_us = problem->since_us;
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
        bool has_next = problem + 1 < end && compare_problems(problem, problem + 1) == 0;
        end_at_next(audit, problem, has_next ? problem + 1 : NULL);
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
