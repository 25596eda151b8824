/* SPDX-License-Identifier: Apache-2.0
 *
 * Collects the faults of an operation, each once. Example: two leaders both note that db-1 was OOMKilled,
 * which makes one fault. */
#include "audit/join/faults.h"

struct fault fault_of_record(const struct journal_operation_record *record, enum fault_kind kind,
                             int64_t at_us)
{
    return (struct fault){.kind = kind, .at_us = at_us, .object = record->object, .name = record->name};
}

struct fault fault_of_note(const struct noted_trouble *trouble)
{
    return (struct fault){.kind = FAULT_NOTE,
                          .at_us = trouble->at_us,
                          .object = trouble->object,
                          .name = trouble->name,
                          .label = trouble->reason,
                          .detail = trouble->message ?: trouble->refusal,
                          .journal = trouble->operation.journal,
                          .note = *trouble};
}

static bool says_the_same(const struct fault *a, const struct fault *b)
{
    if (!str_equal(a->name, b->name) || !str_equal(a->label, b->label) || !str_equal(a->detail, b->detail))
        return false;
    return str_equal(a->note.container, b->note.container) && str_equal(a->note.node, b->note.node) &&
           a->note.exit_code == b->note.exit_code;
}

/* After a failover, the new leader notes a pod's trouble again, in its own journal. A repeat within one
 * journal is a real one. */
void faults_add(struct faults *faults, struct fault fault)
{
    EACH (known, faults->items, faults->count)
        if (fault.journal && known->journal != fault.journal && says_the_same(known, &fault))
            return;
    APPEND(faults->items, faults->count, fault);
}

const struct fault *faults_find(const struct faults *faults, enum fault_kind kind)
{
    return FIND(fault, faults->items, faults->count, fault->kind == kind);
}
