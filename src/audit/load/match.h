/* SPDX-License-Identifier: Apache-2.0
 *
 * Does an entry have to do with an object, or with a namespace? An outcome names its step and its operation,
 * not their objects: those are looked up once and remembered. For reading in order of seq, whatever the
 * object. */
#pragma once

#include "audit/audit.h"

/* Set the first two, which must outlive it. */
struct belonging {
    const struct audit_journal *journal;
    const struct audit_filter *filter;
    struct known *known;
};
void belonging_done(struct belonging *belonging);
/* Returns 1 if the entry is of the filter's object (its operation, or a step or wait that targets it) and
 * namespace. */
int belonging_check(struct belonging *belonging, const struct journal_entry *entry, struct error **err);
