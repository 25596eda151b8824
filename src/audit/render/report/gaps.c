/* SPDX-License-Identifier: Apache-2.0
 *
 * Tells on stderr which times a report lacks, so that an empty table is not read as a quiet week.
 *
 * Example: "StatefulSets were not recorded between 02:00 and 08:00, because the recorder was suspended". */
#include "audit/render/report/gaps.h"

#include "audit/load/record.h"
#include "audit/tell/wording.h"
#include "audit/times.h"
#include "journal/members.h"

struct remarks {
    const struct audit *audit;
    const char *kind; /* the only one that was asked for, or NULL */
    /* The times in which nothing was recording. */
    struct gap worst;
    size_t count;
    int64_t first_us;
    gap_each *each; /* may be NULL */
    void *context;
};

/* Each upgrade restarts the controller. A remark about that under every report would teach people to ignore
 * the others. */
static bool is_brief_restart(const struct gap *gap)
{
    return gap->is_stop && gap->until_us && gap->until_us - gap->since_us < BRIEF_GAP_US;
}

/* A gap that still lasts comes first, because the user must start the recorder again. Then the longest. */
static bool is_worse(const struct gap *gap, const struct gap *other)
{
    if (!gap->until_us || !other->until_us)
        return !gap->until_us;
    return gap->until_us - gap->since_us > other->until_us - other->since_us;
}

static void take_remark(void *context, const struct gap *gap)
{
    struct remarks *remarks = context;
    if (remarks->each)
        remarks->each(remarks->context, gap);
    /* Another journal or a backup can fill a pruned time or another leader's term, so each of those is named.
     */
    if (!gap->is_unwatched) {
        CLEANUP_FREE char *text = gap_text(remarks->audit, gap);
        audit_say(remarks->audit, "%s", text);
        return;
    }
    /* A recorder's gap says nothing about a NeoSet, and the reverse. */
    if (is_brief_restart(gap) || (remarks->kind && !gap_concerns(gap, remarks->kind)))
        return;
    remarks->first_us = MIN(remarks->first_us, gap->since_us);
    if (remarks->count++ == 0 || is_worse(gap, &remarks->worst))
        remarks->worst = *gap;
}

/* A recorder on a laptop has a gap each night, and nothing can fill those. So they share one remark. */
static void say_unrecorded(const struct remarks *remarks)
{
    const struct audit *audit = remarks->audit;
    CLEANUP_FREE char *text = gap_text(audit, &remarks->worst);
    if (remarks->count == 1) {
        audit_say(audit, "%s", text);
        return;
    }
    struct phrase first = phrase_instant(&audit->look, remarks->first_us);
    audit_say(audit, "%s. In all, %zu times are missing, from %s on; `export events` lists them", text,
              remarks->count, first.text);
}

int gaps_say_and_pass(struct audit *audit, const struct audit_filter *filter, gap_each *each, void *context,
                      struct error **err)
{
    if (audit->look.format == SHEET_CALLBACK) /* SQL says it once for all its tables */
        return 0;
    struct remarks remarks = {audit, record_has_pods(filter->object) ? filter->object : NULL,
                              .first_us = INT64_MAX, .each = each, .context = context};
    int r = 0;
    while (audit_next_cluster(audit, r))
        r = gaps_each(audit, filter->since_us, filter->until_us, take_remark, &remarks, err);
    if (remarks.count > 0)
        say_unrecorded(&remarks);
    return r;
}

int gaps_say(struct audit *audit, const struct audit_filter *filter, struct error **err)
{
    return gaps_say_and_pass(audit, filter, NULL, NULL, err);
}

static bool take_past(void *past, const struct journal_entry *note)
{
    CLEANUP_JSON cJSON *detail = record_detail(note);
    ((struct reconstruction *)past)->until_us = note->at_us;
    ((struct reconstruction *)past)->events_us = json_int64_or(detail, MEMBER_EVENTS_US, 0);
    return false;
}

int gaps_say_for_export(struct audit *audit, const struct audit_filter *filter, struct error **err)
{
    int r = gaps_say(audit, filter, err);
    if (audit->look.format == SHEET_CALLBACK || str_equal(filter->object, "NeoSet"))
        return r;
    struct reconstruction past = {0};
    for (size_t i = 0; r == 0 && !past.until_us && i < audit->count; i++) {
        const struct audit_journal *journal = &audit->journals[i];
        const struct journal_entry_filter notes = {.kinds = JOURNAL_KIND_BIT(JOURNAL_NOTE),
                                                   .action = MEMBER_NOTE_PAST,
                                                   .object = "StatefulSet",
                                                   .namespace = filter->namespace,
                                                   .since_us = filter->since_us,
                                                   .until_us = journal->recording_us + HOUR_US};
        if (journal->records_statefulsets && !journal->is_temporary) /* --reconstruct has said it */
            r = journal_read_entries(journal->reader, &notes, take_past, &past, err);
    }
    CLEANUP_FREE char *text = past.until_us ? past_describe(audit, past) : NULL;
    if (text)
        audit_say(audit, "%s", text);
    return r;
}
