/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/rollback.h"

#include "neoset/model/bodies/revision.h"

#include <limits.h>

enum { NEVER_COMPLETED = INT_MAX };

/* Positions among the completed revisions. */
struct completion_order {
    int release; /* of the first one that differs at most in restartedAt */
    int own;
};

static void note(const struct revision_history *history, const char *name,
                 const struct cached_revision *revision, const char *completed, int position,
                 struct completion_order *order)
{
    const struct cached_revision *other = revision_find(history->revisions, history->count, completed);
    if (str_equal(name, completed))
        order->own = MIN(order->own, position);
    if (str_equal(name, completed) ||
        (revision && other && revision->release_hash && revision->release_hash == other->release_hash))
        order->release = MIN(order->release, position);
}

static struct completion_order order_of(const struct revision_history *history, const char *name)
{
    const struct cached_revision *revision = revision_find(history->revisions, history->count, name);
    const struct rollout_status *rollout = &history->set->rollout;
    struct completion_order order = {NEVER_COMPLETED, NEVER_COMPLETED};
    int position = 0;
    const cJSON *completed = NULL;
    cJSON_ArrayForEach (completed, history->set->completed_revisions)
        note(history, name, revision, completed->valuestring, position++, &order);
    /* The list may lag behind the current revision, and an older CRD prunes it. */
    if (rollout->current_was_available && rollout->current_revision)
        note(history, name, revision, rollout->current_revision, position, &order);
    return order;
}

bool rollback_is(const struct revision_history *history, const char *from, const char *to)
{
    struct completion_order left = order_of(history, from), wanted = order_of(history, to);
    /* Within one release, only the undo of an unfinished restart goes back. */
    return wanted.release == left.release ? left.own == NEVER_COMPLETED && wanted.own != NEVER_COMPLETED
                                          : wanted.release < left.release;
}
