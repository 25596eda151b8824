/* SPDX-License-Identifier: Apache-2.0
 *
 * Says how an action ended, for the column `result` of the sheet.
 *
 * Example: a rollout reads "rolled back, after OOMKilled", and a resize "completed: 3 of 3 PVCs have 2Gi". */
#include "audit/tell/results.h"

#include "journal/history.h"
#include "volume/quantity.h"

/* The end of the workload's actions, which are adjacent. */
static const struct action *end_of_actions(const struct incidents *incidents, const struct action *action)
{
    return incidents->actions + incidents_first_action_after(incidents, action->time, INT64_MAX);
}

static char *rollout_result_text(const struct action *rollout)
{
    const char *result = rollout->is_rolled_back ? "rolled back" : rollout->outcome;
    if (str_equal(result, "superseded"))
        result = "replaced by the next change";
    if (!result && !rollout->time.until_us)
        result = "not finished";
    if (!rollout->failure)
        return xstrdup_or_null(result);
    bool failed_later =
        rollout->outcome && !rollout->is_rolled_back && rollout->failed_us > rollout->time.until_us;
    return xasprintf("%s, %s %s", result ?: "not finished", failed_later ? "and followed by" : "after",
                     rollout->failure);
}

/* --- a resize that no operation carried out ------------------------------------------------------------- */

static bool is_at_least(const char *capacity, const char *size)
{
    struct quantity has, wanted;
    if (!capacity || quantity_parse(capacity, strlen(capacity), &has, NULL) < 0)
        return false;
    return quantity_parse(size, strlen(size), &wanted, NULL) == 0 && quantity_compare(&has, &wanted) >= 0;
}

/* The last moment before the workload is resized again or deleted, or else the end of time. */
static int64_t resize_holds_until_us(const struct incidents *incidents, const struct action *resize)
{
    for (const struct action *later = resize + 1; later < end_of_actions(incidents, resize); later++)
        if (later->sizes || later->is_deletion || later->transfer.way != WAY_NONE)
            return later->time.since_us - 1;
    return INT64_MAX;
}

/* Example: a script recreates a StatefulSet with a larger claim template, and forgets one PVC. Only the PVCs
 * show how that ended. NULL if none is recorded. */
static char *pvcs_result_text(const struct incidents *incidents, const struct action *resize)
{
    const struct workload *workload =
        members_find_workload(&incidents->members, resize->time.namespace, resize->time.owner);
    if (!workload)
        return NULL;
    int64_t at_us = resize_holds_until_us(incidents, resize);
    size_t count = 0, expanded = 0;
    EACH (member, workload->members, workload->member_count) {
        const struct noted_state *state = states_at(member, at_us);
        CLEANUP_FREE char *name = xasprintf("%s-%s", resize->claim, member->items->pod);
        const struct member_volume *pvc = state && state->uid ? state_find_volume(state, name) : NULL;
        if (!pvc)
            continue;
        count++;
        if (is_at_least(pvc->capacity, resize->size))
            expanded++;
    }
    if (count == 0)
        return NULL;
    return xasprintf("%s%zu of %s %s %s", expanded == count ? "completed: " : "", expanded,
                     phrase_count(count, "PVC").text, expanded == 1 || count == 1 ? "has" : "have",
                     resize->size);
}

/* --- any action ----------------------------------------------------------------------------------------- */

/* An edit has no operation that could end, so its result is what followed it. */
static char *edit_result_text(const struct incidents *incidents, const struct action *edit)
{
    char *pvcs = edit->claim ? pvcs_result_text(incidents, edit) : NULL;
    if (pvcs)
        return pvcs;
    /* An undo that began a rollout has been merged with it. */
    if (str_equal(edit->kind, HISTORY_KIND_UNDO))
        return xstrdup("the template was restored, and no rollout followed");
    /* The arrival of the new set is the last step of an adoption, of its undo, and of a resize. */
    bool has_arrived = !edit->is_deletion && (edit->keeps_pods || edit->transfer.way != WAY_NONE);
    return has_arrived ? xstrdup("completed") : NULL;
}

char *action_result_text(const struct incidents *incidents, const struct action *action)
{
    if (action->is_rollout && !action->is_creation)
        return rollout_result_text(action);
    if (action->has_completed_unseen && !action->is_rollout)
        return xstrdup("completed, at an unknown time");
    if (action->is_edit)
        return edit_result_text(incidents, action);
    return xstrdup_or_null(action->time.until_us ? action->outcome : "not finished");
}

/* A rollout can complete before it is rolled back. It then ends with the rollback, as its words do. */
int64_t action_result_us(const struct incidents *incidents, const struct action *action)
{
    if (action->is_rolled_back && !action->is_creation)
        for (const struct action *later = action + 1; later < end_of_actions(incidents, action); later++)
            if (later->is_release)
                return later->time.since_us;
    return action->outcome ? action->time.until_us : 0;
}
