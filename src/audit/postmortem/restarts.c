/* SPDX-License-Identifier: Apache-2.0
 *
 * Finds the times without a leading controller. Standbys and neosetctl write no `epoch` entry, so their runs
 * do not count. */
#include "audit/postmortem/incident.h"

/* One run's time as the leader. */
struct term {
    const struct audit_journal *journal;
    int64_t epoch, seq, begun_us;
    struct journal_run_record run; /* identity is its only valid string */
};

struct terms {
    struct incident *incident;
    const struct audit_journal *journal; /* being read */
    struct term *items;
    size_t count;
    size_t next; /* the first term whose run was not read yet */
};

static bool keep_term(void *context, const struct journal_entry *entry)
{
    struct terms *terms = context;
    APPEND(terms->items, terms->count,
           (struct term){terms->journal,
                         entry->epoch,
                         entry->seq,
                         entry->at_us,
                         {.run = entry->run, .identity = "unknown"}});
    return entry->at_us >= terms->incident->scope.since_us;
}

/* Terms and runs both come newest first. */
static bool keep_run(void *context, const struct journal_run_record *run)
{
    struct terms *terms = context;
    int64_t pruned_seq = terms->journal->meta->pruned_seq;
    if (terms->next == terms->count && run->run <= pruned_seq && run->epoch > 0)
        APPEND(terms->items, terms->count,
               (struct term){terms->journal, run->epoch, pruned_seq + 1, run->begun_us, {.run = run->run}});
    for (; terms->next < terms->count && terms->items[terms->next].run.run == run->run; terms->next++) {
        struct term *term = &terms->items[terms->next];
        term->run = *run;
        term->run.identity =
            arena_copy_text(&terms->incident->arena, run->identity ? run->identity : "unknown");
    }
    return terms->next < terms->count || run->begun_us >= terms->incident->scope.since_us;
}

static int compare_terms(const void *a, const void *b)
{
    const struct term *left = a, *right = b;
    return COMPARE(left->begun_us, right->begun_us);
}

static bool keep_time(void *context, const struct journal_entry *entry)
{
    *(int64_t *)context = entry->at_us;
    return false;
}

static int add_restart(struct incident *incident, const struct term *previous, const struct term *next,
                       struct error **err)
{
    /* The epochs of one Lease only rise. */
    if (next->epoch <= previous->epoch || !incident_overlaps(incident, previous->begun_us, next->begun_us))
        return 0;
    struct restart restart = {.since_us = previous->run.last_us,
                              .until_us = next->begun_us,
                              .previous = previous->run.identity,
                              .next = next->run.identity,
                              .how = "died",
                              .bound = BOUND_AT_MOST,
                              .skips_leader = next->epoch > previous->epoch + 1};
    int r = 0;
    bool has_ended = previous->run.last_us < next->begun_us;
    if (has_ended && previous->run.end == JOURNAL_RUN_STOPPED) {
        restart.how = "stopped";
        restart.bound = BOUND_EXACT;
    } else if (!has_ended || previous->run.end == JOURNAL_RUN_LIVES) {
        /* A leader that stops releases the Lease before it writes its last entry. */
        restart.how = "gave up or lost the Lease";
        restart.since_us = previous->begun_us;
        struct journal_entry_filter last = {.after_seq = previous->seq,
                                            .since_us = previous->begun_us,
                                            .until_us = next->begun_us,
                                            .newest_first = true,
                                            .limit = 1};
        r = journal_read_entries(previous->journal->reader, &last, keep_time, &restart.since_us, err);
    }
    if (incident_overlaps(incident, restart.since_us, restart.until_us))
        APPEND(incident->restarts, incident->restart_count, restart);
    return r;
}

int incident_read_restarts(struct incident *incident, struct error **err)
{
    struct terms terms = {.incident = incident};
    struct journal_entry_filter epochs = {.kinds = JOURNAL_KIND_BIT(JOURNAL_EPOCH), .newest_first = true};
    int r = 0;
    for (size_t i = 0; r == 0 && i < incident->audit->count; i++) {
        terms.journal = &incident->audit->journals[i];
        terms.next = terms.count;
        r = journal_read_entries(terms.journal->reader, &epochs, keep_term, &terms, err);
        if (r == 0)
            r = journal_read_runs(terms.journal->reader, 0, keep_run, &terms, err);
    }
    SORT(terms.items, terms.count, compare_terms);
    for (size_t i = 1; r == 0 && i < terms.count; i++)
        r = add_restart(incident, &terms.items[i - 1], &terms.items[i], err);
    free(terms.items);
    return r;
}
