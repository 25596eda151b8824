/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/model/findings.h"

#include "audit/query/records.h"

static struct finding *find(const struct audit *audit, struct model_part key)
{
    struct finding *found = NULL;
    HASH_FIND(hh, audit->findings, &key, sizeof key, found);
    return found;
}

struct finding *findings_need(struct audit *audit, struct model_part key)
{
    struct finding *found = find(audit, key);
    if (!found) {
        found = xcalloc(1, sizeof *found);
        found->key = key;
        HASH_ADD(hh, audit->findings, key, sizeof key, found);
    }
    return found;
}

void findings_add_outage(struct audit *audit, const struct model_outage *outage)
{
    struct finding *note = findings_need(audit, (struct model_part){outage->journal, outage->seq});
    struct finding *rollout = findings_need(audit, outage->operation);
    if (note->outage.pod)
        return;
    struct model_outage *copy = &note->outage;
    *copy = *outage;
    const char **texts[] = {&copy->namespace, &copy->pod, &copy->node, &copy->owner, &copy->reason};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        *texts[i] = arena_copy_text(&audit->arena, *texts[i]);
    note->next_outage = rollout->next_outage;
    rollout->next_outage = note;
}

void findings_correct_outage(const struct audit *audit, struct model_outage *outage)
{
    const struct finding *found = find(audit, (struct model_part){outage->journal, outage->seq});
    if (found) {
        outage->operation = found->outage.operation;
        outage->reason = found->outage.reason;
    }
}

static int by_start(const void *a, const void *b)
{
    const struct model_outage *left = a, *right = b;
    return COMPARE(left->down_us, right->down_us) ?: strcmp(left->pod, right->pod);
}

void findings_correct_operation(const struct audit *audit, struct model_operation *operation)
{
    struct model_notes *notes = &operation->notes;
    size_t kept = 0;
    for (size_t i = 0; i < notes->outage_count; i++)
        if (!find(audit, (struct model_part){notes->outages[i].journal, notes->outages[i].seq}))
            notes->outages[kept++] = notes->outages[i];
    notes->outage_count = kept;
    const struct finding *found = find(audit, operation->parts[0]);
    if (!found)
        return;
    operation->verdict = found->verdict;
    operation->is_retry = found->is_retry;
    operation->is_first_half = found->is_first_half;
    operation->is_undone &= !found->verdict.is_replaced;
    operation->outage_bound |= found->is_partial ? BOUND_AT_LEAST : BOUND_EXACT;
    for (const struct finding *note = found->next_outage; note; note = note->next_outage)
        APPEND(notes->outages, notes->outage_count, note->outage);
    SORT(notes->outages, notes->outage_count, by_start);
}

void findings_forget(struct audit *audit)
{
    struct finding *each = audit->findings;
    HASH_CLEAR(hh, audit->findings);
    for (struct finding *next = NULL; each; each = next) {
        next = each->hh.next;
        if (audit_reads(audit, each->key.journal))
            free(each);
        else
            HASH_ADD(hh, audit->findings, key, sizeof each->key, each);
    }
}
