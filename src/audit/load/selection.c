/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/load/selection.h"

#include "audit/load/batches.h"
#include "audit/load/past.h"
#include "audit/load/record.h"
#include "audit/times.h"

struct reading {
    struct notes *notes;
    struct member_notes *members; /* optional */
    struct notes *past;
    const struct audit *audit;
    const struct audit_journal *journal;
};

static bool take_note(void *context, const struct journal_entry *entry)
{
    const struct reading *reading = context;
    notes_add(reading->notes, reading->journal, entry);
    past_add(reading->past, reading->audit, reading->journal, entry);
    if (reading->members)
        member_notes_add(reading->members, reading->journal, entry);
    return true;
}

static int read_notes(const struct audit *audit, struct journal_entry_filter *filter,
                      bool may_skip_operations, struct reading reading, struct error **err)
{
    filter->kinds = JOURNAL_KIND_BIT(JOURNAL_NOTE);
    filter->is_brief = true;
    int r = 0;
    for (size_t i = 0; r == 0 && i < audit->count; i++) {
        reading.journal = &audit->journals[i];
        if (!audit_reads(audit, reading.journal))
            continue;
        if (batch_is_selected(audit))
            r = batch_read_notes(audit, reading.journal, filter, take_note, &reading, err);
        else if (may_skip_operations || record_is_owner(filter->about_kind))
            r = journal_read_owned(reading.journal->reader, filter, take_note, &reading, err);
        else
            r = journal_read_entries(reading.journal->reader, filter, take_note, &reading, err);
    }
    return r;
}

int selection_load(const struct audit *audit, const struct audit_filter *filter, enum selection selection,
                   struct notes *notes, struct notes *past, struct member_notes *members, struct error **err)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < MAX(filter->object_count, 1); i++) {
        struct audit_filter one = audit_filter_at(filter, i);
        /* An outage can begin long before the range, or be noted long after it. */
        struct journal_entry_filter entries = {.object = selection == ALL_NOTES ? NULL : "NeoSet",
                                               .namespace = one.namespace,
                                               .about = one.name,
                                               .about_kind = one.object,
                                               .since_us = one.since_us ? one.since_us - NOTE_SEARCH_US : 0,
                                               .until_us = one.until_us ? one.until_us + NOTE_SEARCH_US : 0};
        r = read_notes(audit, &entries, selection == FAILOVERS_OUTSIDE_ROLLOUTS,
                       (struct reading){notes, members, past, .audit = audit}, err);
    }
    return r;
}
