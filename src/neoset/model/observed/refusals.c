/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/observed/refusals.h"

#include "base/time_text.h"
#include "neoset/model/cache/object.h"
#include "neoset/model/observed/bounded_list.h"

#define REFUSED_FIRST_US (5 * US_PER_S)
#define REFUSED_MOST_US (300 * US_PER_S)
enum { REFUSALS_MAX = 512, WRITTEN_MAX = 64 };
/* A step that is needed again within this time was not stored by the API server. One that repeats later was
 * stored, and then undone by another client. */
enum { APPLIED_FORGET_S = 60 };
/* Limits on the writes to one object, which stop a hot loop. No pod, PVC or revision needs 60 a minute. A
 * NeoSet's status and its PodDisruptionBudget get the higher limit, because their writes grow with the
 * replicas. */
enum { WRITES_A_MINUTE = 60, ADVANCES_A_MINUTE = 6000 };
#define MINUTE_US (60 * US_PER_S)

/* The write history of an object other than a pod. */
struct written {
    struct written *next;
    char *name;
    enum kube_resource resource;
    struct write_history history;
};

struct refusals {
    struct refusal *refusals; /* the oldest first */
    size_t refusal_count;
    struct written *written; /* the oldest first */
    size_t written_count;
};

static void free_refusal(struct refusal *refusal)
{
    free(refusal->name);
    free(refusal->fingerprint);
    free(refusal->message);
    free(refusal->reason);
    free(refusal);
}

static void free_written(struct written *written)
{
    free(written->name);
    free(written);
}

struct refusals *refusals_make(void)
{
    return xcalloc(1, sizeof(struct refusals));
}

void refusals_free(struct refusals *refusals)
{
    if (!refusals)
        return;
    BOUNDED_LIST_FREE(refusals->refusals, free_refusal);
    BOUNDED_LIST_FREE(refusals->written, free_written);
    free(refusals);
}

int64_t refusals_backoff_us(int64_t base, int64_t most, int count)
{
    int64_t wait = base;
    for (int i = 1; i < count && wait < most; i++)
        wait *= 2;
    return MIN(wait, most);
}

static struct refusal *find(const struct refusals *refusals, enum kube_resource resource, const char *name,
                            enum step_kind kind)
{
    struct refusal *refusal = NULL;
    LL_FOREACH (refusals->refusals, refusal)
        if (refusal->resource == resource && refusal->kind == kind && str_equal(refusal->name, name))
            return refusal;
    return NULL;
}

const struct refusal *refusals_find(const struct refusals *refusals, enum kube_resource resource,
                                    const char *name, enum step_kind kind)
{
    return find(refusals, resource, name, kind);
}

void refusals_end_backoffs(struct refusals *refusals, int64_t boot_us)
{
    struct refusal *refusal = NULL;
    LL_FOREACH (refusals->refusals, refusal)
        refusal->again_boot_us = MIN(refusal->again_boot_us, boot_us);
}

static void drop(struct refusals *refusals, struct refusal *refusal)
{
    LL_DELETE(refusals->refusals, refusal);
    refusals->refusal_count--;
    free_refusal(refusal);
}

static struct refusal *add(struct refusals *refusals, const struct step_outcome *outcome)
{
    struct refusal *refusal = xcalloc(1, sizeof(*refusal));
    refusal->name = xstrdup(outcome->target.name);
    refusal->resource = outcome->target.resource;
    refusal->kind = outcome->step_kind;
    BOUNDED_LIST_APPEND(refusals->refusals, refusals->refusal_count, REFUSALS_MAX, refusal, free_refusal);
    return refusal;
}

static struct refusal *note_refusal(struct refusals *refusals, const struct step_outcome *outcome,
                                    int64_t boot_us)
{
    struct refusal *refusal =
        find(refusals, outcome->target.resource, outcome->target.name, outcome->step_kind);
    if (!refusal)
        refusal = add(refusals, outcome);
    if (!str_equal(refusal->fingerprint, outcome->fingerprint))
        refusal->count = 0;
    /* An outcome found by a GET has no HTTP status. It counts as a conflict: the name is taken, or another
     * client wrote first. */
    refusal->http = outcome->kind == JOURNAL_OVERTAKEN || outcome->http == 0 ? 409 : outcome->http;
    str_replace(&refusal->fingerprint, outcome->fingerprint);
    str_replace(&refusal->message, outcome->summary ?: "");
    bool overtaken = outcome->kind == JOURNAL_OVERTAKEN;
    str_replace(&refusal->reason, overtaken ? REFUSAL_OVERTAKEN : outcome->reason ? outcome->reason : "");
    refusal->count++;
    refusal->again_boot_us = boot_us + refusals_backoff_us(REFUSED_FIRST_US, REFUSED_MOST_US, refusal->count);
    return refusal;
}

static struct written *find_written(const struct refusals *refusals, enum kube_resource resource,
                                    const char *name)
{
    struct written *written = NULL;
    LL_FOREACH (refusals->written, written)
        if (written->resource == resource && strcmp(written->name, name) == 0)
            return written;
    return NULL;
}

static struct write_history *need_history(struct refusals *refusals, const struct kube_ref *target)
{
    struct written *written = find_written(refusals, target->resource, target->name);
    if (written)
        return &written->history;
    written = xcalloc(1, sizeof(*written));
    written->name = xstrdup(target->name);
    written->resource = target->resource;
    BOUNDED_LIST_APPEND(refusals->written, refusals->written_count, WRITTEN_MAX, written, free_written);
    return &written->history;
}

/* Identifies a step, so that a repeat is recognized. The object's UID is part of it: deleting db-0 and then
 * its replacement are two different steps. */
static uint32_t hash_of_step(const struct step_outcome *outcome)
{
    CLEANUP_FREE char *text = xasprintf("%d %s %s", (int)outcome->step_kind, outcome->fingerprint ?: "",
                                        json_str(outcome->object, "metadata", "uid") ?: "");
    uint64_t hash = text_hash64(text);
    uint32_t folded = (uint32_t)(hash ^ hash >> 32);
    return folded ?: 1;
}

/* Records the step. True if the same one was just applied, which means that the API server did not store
 * it. */
static bool is_repeated(const struct refusals *refusals, const struct step_outcome *outcome,
                        struct write_history *history, int64_t boot_us)
{
    uint32_t what = hash_of_step(outcome), now_s = (uint32_t)(boot_us / US_PER_S);
    const struct refusal *refusal =
        find(refusals, outcome->target.resource, outcome->target.name, outcome->step_kind);
    uint32_t window_s = APPLIED_FORGET_S;
    /* The back-off can delay a retry beyond APPLIED_FORGET_S. That retry must still count as a repeat, or the
     * back-off would start anew. */
    if (refusal && str_equal(refusal->reason, REFUSAL_NOT_KEPT))
        window_s +=
            (uint32_t)(refusals_backoff_us(REFUSED_FIRST_US, REFUSED_MOST_US, refusal->count) / US_PER_S);
    bool repeated = history->applied == what && now_s - history->applied_boot_s <= window_s;
    history->applied = what;
    history->applied_boot_s = now_s;
    return repeated;
}

static void note_not_kept(struct refusals *refusals, const struct step_outcome *outcome, int64_t boot_us)
{
    struct refusal *refusal = note_refusal(refusals, outcome, boot_us);
    refusal->http = 0;
    str_replace(&refusal->reason, REFUSAL_NOT_KEPT);
    str_replace(&refusal->message, "the API server accepted the write but did not store it");
}

static void count(struct write_history *history, int64_t boot_us)
{
    uint32_t minute = (uint32_t)(boot_us / MINUTE_US);
    if (history->minute != minute)
        history->count = 0;
    history->minute = minute;
    history->count++;
}

bool refusals_is_flooded(const struct refusals *refusals, enum kube_resource resource, const char *name,
                         const struct write_history *of_pod, int64_t boot_us, int64_t *ret_until_boot_us)
{
    const struct write_history *history = of_pod;
    if (!history) {
        const struct written *written = find_written(refusals, resource, name);
        history = written ? &written->history : NULL;
    }
    uint32_t limit = resource == KUBE_NEOSET || resource == KUBE_BUDGET ? ADVANCES_A_MINUTE : WRITES_A_MINUTE;
    if (!history || history->minute != (uint32_t)(boot_us / MINUTE_US) || history->count < limit)
        return false;
    *ret_until_boot_us = (boot_us / MINUTE_US + 1) * MINUTE_US;
    return true;
}

void refusals_note(struct refusals *refusals, const struct step_outcome *outcome,
                   struct write_history *of_pod, int64_t boot_us)
{
    struct write_history *history = of_pod ?: need_history(refusals, &outcome->target);
    bool creates = strcmp(step_kind_info(outcome->step_kind)->method, "POST") == 0;
    count(history, boot_us);
    /* An overtaken create found its name taken, so an immediate retry would fail too. */
    if (outcome->kind == JOURNAL_REJECTED || (outcome->kind == JOURNAL_OVERTAKEN && creates)) {
        (void)note_refusal(refusals, outcome, boot_us);
        return;
    }
    if (outcome->kind != JOURNAL_APPLIED)
        return;
    if (!creates && is_repeated(refusals, outcome, history, boot_us)) {
        note_not_kept(refusals, outcome, boot_us);
        return;
    }
    /* Success clears only the backoff of the same step kind. */
    struct refusal *refusal =
        find(refusals, outcome->target.resource, outcome->target.name, outcome->step_kind);
    if (refusal)
        drop(refusals, refusal);
}
