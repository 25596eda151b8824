/* SPDX-License-Identifier: Apache-2.0
 *
 * Decides whether an entry belongs to the objects and the namespace of a filter.
 *
 * Most entries name no object. For example, the outcome of a step only has the numbers of its step and its
 * operation. It belongs to Pod db-1 if that step targets db-1, and to NeoSet db if that operation is db's.
 * Those two entries are read once, and remembered. */
#include "audit/load/match.h"

#include <uthash.h>

/* An operation's begin entry or a step's intent. */
struct known {
    int64_t seq;
    const struct audit_filter *filter;
    bool is_object;
    bool is_in_namespace;
    UT_hash_handle hh;
};

void belonging_done(struct belonging *belonging)
{
    FREE_TABLE(belonging->known, free);
}

static bool is_in_namespace(const struct audit_filter *filter, const char *namespace)
{
    return !filter->namespace || str_equal(filter->namespace, namespace ?: "");
}

static bool is_object(const struct audit_filter *filter, const struct journal_entry *entry)
{
    return audit_filter_names(filter, entry->object, entry->name) &&
           is_in_namespace(filter, entry->namespace);
}

static bool take(void *context, const struct journal_entry *entry)
{
    struct known *known = context;
    known->is_object = is_object(known->filter, entry);
    known->is_in_namespace = is_in_namespace(known->filter, entry->namespace);
    return false;
}

/* An entry that retention removed is of no object. */
static int look_up(struct belonging *belonging, int64_t seq, const struct known **ret, struct error **err)
{
    struct known *known = NULL;
    HASH_FIND(hh, belonging->known, &seq, sizeof seq, known);
    if (!known) {
        known = xcalloc(1, sizeof *known);
        *known = (struct known){.seq = seq, .filter = belonging->filter};
        const struct journal_entry_filter one = {.after_seq = seq - 1, .through_seq = seq};
        int r = journal_read_entries(belonging->journal->reader, &one, take, known, err);
        if (r < 0) {
            free(known);
            return r;
        }
        HASH_ADD(hh, belonging->known, seq, sizeof known->seq, known);
    }
    *ret = known;
    return 0;
}

int belonging_check(struct belonging *belonging, const struct journal_entry *entry, struct error **err)
{
    const struct audit_filter *filter = belonging->filter;
    bool selects_all = !audit_filter_has_objects(filter) && !filter->namespace;
    if (selects_all || (entry->object && is_object(filter, entry)))
        return 1;
    static const struct known none = {0};
    const struct known *operation = &none, *step = &none;
    int r = entry->operation ? look_up(belonging, entry->operation, &operation, err) : 0;
    if (r == 0 && !operation->is_object && entry->step)
        r = look_up(belonging, entry->step, &step, err);
    if (r < 0)
        return r;
    if (audit_filter_has_objects(filter))
        return operation->is_object || step->is_object;
    if (entry->operation)
        return operation->is_in_namespace;
    return entry->namespace && is_in_namespace(filter, entry->namespace);
}
