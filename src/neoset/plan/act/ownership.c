/* SPDX-License-Identifier: Apache-2.0
 *
 * Adopts the orphaned pods and revisions that match the selector, and releases pods that stop matching. An
 * object with another controller is left alone. Adoption follows an uncached get of the NeoSet, because the
 * cache may not show its deletion yet. */
#include "neoset/plan/act/act.h"

#include "neoset/model/rules/selector.h"

/* After a StatefulSet is deleted with cascade=orphan, its revisions may be orphaned later than its pods.
 * After this long, the pods are adopted without them. */
#define FOREIGN_WAIT_US (60 * US_PER_S)
#define FOREIGN_POLL_US (5 * US_PER_S)

/* Remembers the last result, because most pods have the same labels. */
struct match {
    const char *labels; /* pool: equal texts are equal pointers */
    bool known;
    bool matches;
};

static bool is_matched(const struct plan *plan, struct match *last, const char *labels)
{
    if (!last->known || last->labels != labels)
        *last = (struct match){labels, true, selector_matches_text(plan->set->selector, labels)};
    return last->matches;
}

/* Returns the result of plan_emit(). */
static int emit_owner(struct plan *plan, enum step_kind kind, enum kube_resource resource, const char *name,
                      const char *uid, const char *version, char *reason)
{
    struct step_request *request = plan_request(plan, kind, resource, name, uid, version, "adopt");
    bool adopts = kind == STEP_ADOPT;
    request->body =
        body_owners(adopts ? body_owner_set(plan->set, true) : NULL, adopts ? NULL : plan->set->uid);
    request->fingerprint = xasprintf("%s/%s", adopts ? "adopt" : "release", plan->set->uid);
    request->reason = reason;
    return plan_emit(plan, request);
}

/* --- revisions ------------------------------------------------------------------------------------------ */

/* The revision is named after this NeoSet, or one of its pods has it. The selector is not enough: another set
 * may share it, and we would trim that history. */
static bool belongs_to_set(const struct plan *plan, const struct cached_revision *orphan)
{
    size_t length = strlen(plan->set->name);
    if (str_starts_with(orphan->name, plan->set->name) && orphan->name[length] == '-' &&
        !strchr(orphan->name + length + 1, '-'))
        return true;
    return ANY(slot, plan->slots, plan->slot_count,
               slot->pod && str_equal(slot->pod->revision, orphan->name));
}

static bool is_adoptable(const struct plan *plan, struct match *last, const struct cached_revision *orphan)
{
    if (orphan->deleting || !orphan->template_text)
        return false;
    return is_matched(plan, last, orphan->labels) && belongs_to_set(plan, orphan);
}

/* The API server rejects any update of a revision whose data is not in its own encoding. Such a revision
 * stays an orphan, and still tells what a pod runs. */
static bool is_refused(const struct plan *plan, const struct cached_revision *orphan)
{
    const struct refusal *refusal = plan_refusal(plan, KUBE_REVISION, orphan->name, STEP_ADOPT);
    return refusal && refusal->http == 422;
}

/* True if none is left to adopt. */
static bool adopt_revisions(struct plan *plan, struct match *last)
{
    bool none = true;
    for (size_t i = 0; i < plan->snapshot->orphan_count; i++) {
        const struct cached_revision *orphan = plan->snapshot->orphans[i];
        if (!is_adoptable(plan, last, orphan))
            continue;
        bool refused = is_refused(plan, orphan);
        none = none && refused;
        if (!refused && str_equal(orphan->template_digest, plan->set->template_digest))
            plan->template_revision_pending = true;
        plan->out->read_set = !plan->snapshot->set_was_read;
        if (plan->snapshot->set_was_read)
            emit_owner(plan, STEP_ADOPT, KUBE_REVISION, orphan->name, orphan->uid, orphan->version,
                       xasprintf("%s matches the selector and has no owner", orphan->name));
    }
    return none;
}

/* --- pods ----------------------------------------------------------------------------------------------- */

/* The pod's revision is in the cache, or waiting for it is pointless. */
static bool is_revision_known(struct plan *plan, const struct slot *slot)
{
    const struct neoset_snapshot *snapshot = plan->snapshot;
    const char *name = slot->pod->revision;
    int64_t since_us = 0, asked_us = 0;
    if (!name || slot->revision)
        return true;
    switch (observed_lookup(snapshot->observed, name, &since_us, &asked_us)) {
    case LOOKUP_ABSENT:
    case LOOKUP_ORPHAN: /* it does not match, or it would be adopted first */
        return true;
    case LOOKUP_FOREIGN:
        if (snapshot->boot_us >= since_us + FOREIGN_WAIT_US)
            return true;
        plan_report(plan, MESSAGE_CREATING, "%s will be adopted once its revision %s is orphaned.",
                    slot->pod->name, name);
        plan_requeue_at(plan, asked_us + FOREIGN_POLL_US);
        if (snapshot->boot_us < asked_us + FOREIGN_POLL_US)
            return false;
        break;
    case LOOKUP_UNKNOWN:
        break;
    }
    if (!plan->out->read_revision)
        plan->out->read_revision = xstrdup(name);
    return false;
}

static void adopt_pod(struct plan *plan, const struct slot *slot)
{
    if (!is_revision_known(plan, slot))
        return;
    if (!plan->snapshot->set_was_read) {
        plan->out->read_set = true;
        return;
    }
    const struct cached_pod *pod = slot->pod;
    emit_owner(plan, STEP_ADOPT, KUBE_POD, pod->name, pod->uid, pod->version,
               xasprintf("%s matches the selector and has no owner", pod->name));
    plan_report(plan, MESSAGE_CREATING, "%s is being adopted.", pod->name);
}

static void release_pod(struct plan *plan, const struct slot *slot)
{
    const struct cached_pod *pod = slot->pod;
    int step = emit_owner(plan, STEP_RELEASE, KUBE_POD, pod->name, pod->uid, pod->version,
                          xasprintf("%s no longer matches the selector", pod->name));
    if (step >= 0)
        plan_event(plan, step, true, "PodReleased", slot,
                   "%s no longer matches the selector and was released.", pod->name);
}

/* A revision that status names may be an orphan that is about to be adopted. It must not be taken for
 * deleted. */
static bool is_orphan(const struct plan *plan, const char *name)
{
    return revision_find(plan->snapshot->orphans, plan->snapshot->orphan_count, name) != NULL;
}

bool plan_ownership(struct plan *plan)
{
    struct match last = {0};
    bool revisions_are_ours = adopt_revisions(plan, &last);
    bool pods_are_ours = true;
    EACH (slot, plan->slots, plan->slot_count) {
        if (!slot->pod || slot->pod->deleting)
            continue;
        if (slot->pod->owner_uid && !slot_is_ours(slot)) /* it has another controller */
            continue;
        bool matches = is_matched(plan, &last, slot->pod->labels);
        if (slot_is_ours(slot) && !matches)
            release_pod(plan, slot);
        else if (!slot_is_ours(slot) && matches && revisions_are_ours)
            adopt_pod(plan, slot);
        pods_are_ours = pods_are_ours && (slot_is_ours(slot) || !matches);
    }
    if (!plan->stored.present)
        return revisions_are_ours && pods_are_ours;
    return revisions_are_ours ||
           !(is_orphan(plan, plan->stored.current_revision) || is_orphan(plan, plan->stored.update_revision));
}
