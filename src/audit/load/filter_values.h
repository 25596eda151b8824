/* SPDX-License-Identifier: Apache-2.0
 *
 * The words that --kind and --outcome may be, for each kind of record: a typing error must not look like an
 * empty history. Prints nothing. */
#pragma once

#include "audit/load/record.h"

/* Of operations and steps; entries: record_entry_kinds(). An operation's word, or a step's kind, that this
 * version does not know is good when a journal has it: another version may have written that. -ERROR_USAGE
 * names the words. */
int audit_check_words(const struct audit *audit, enum record_kind kind, const struct audit_filter *filter,
                      struct error **err);
/* The same for the kind of an event: an operation, or an outage or trouble outside any operation. */
int audit_check_event_kind(const struct audit *audit, const char *kind, struct error **err);
/* "intent,applied" into JOURNAL_KIND_BIT()s; NULL is JOURNAL_KIND_ALL. -ERROR_USAGE names the kinds. */
int record_entry_kinds(const char *text, unsigned *ret, struct error **err);

struct word_room {
    const char *items[JOURNAL_KIND_COUNT + 2];
};
/* The known values for the export with this name, or NULL. The list ends with NULL, and may be in room.
 * "list" has the kinds of audit_check_event_kind(). */
const char *const *audit_kinds_of(const char *table, struct word_room *room);
const char *const *audit_outcomes_of(const char *table, struct word_room *room);
