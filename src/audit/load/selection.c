/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads the notes that a filter selects from all journals, and hands each to its parser.
 *
 * Example: for NeoSet db from 12:00 to 13:00, it reads the notes about db and its pods from a week before
 * until a week after that hour. */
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

static int read_notes(const struct journal_entry_filter *filter, enum selection selection,
                      struct reading reading, struct error **err)
{
    if (batch_is_selected(reading.audit))
        return batch_read_notes(reading.audit, reading.journal, filter, take_note, &reading, err);
    if (selection == FAILOVERS_OUTSIDE_ROLLOUTS || record_is_owner(filter->about_kind))
        return journal_read_owned(reading.journal->reader, filter, take_note, &reading, err);
    return journal_read_entries(reading.journal->reader, filter, take_note, &reading, err);
}

int selection_load(const struct audit *audit, const struct audit_filter *filter, enum selection selection,
                   struct notes *notes, struct notes *past, struct member_notes *members, struct error **err)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < MAX(filter->object_count, 1); i++) {
        struct audit_filter one = audit_filter_at(filter, i);
        /* An outage can begin long before the range, or be noted long after it. */
        struct journal_entry_filter entries = {.kinds = JOURNAL_KIND_BIT(JOURNAL_NOTE),
                                               .is_brief = true,
                                               .object = selection == ALL_NOTES ? NULL : "NeoSet",
                                               .namespace = one.namespace,
                                               .about = one.name,
                                               .about_kind = one.object,
                                               .since_us = one.since_us ? one.since_us - NOTE_SEARCH_US : 0,
                                               .until_us = one.until_us ? one.until_us + NOTE_SEARCH_US : 0};
        EACH (journal, audit->journals, audit->count)
            if (r == 0 && audit_reads(audit, journal))
                r = read_notes(&entries, selection, (struct reading){notes, members, past, audit, journal},
                               err);
    }
    return r;
}
