/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/rollback.h"

#include "neoset/model/bodies/revision.h"

#include <limits.h>

enum { NEVER_COMPLETED = INT_MAX };

/* Positions among the completed revisions. */
struct completion_order {
    int release; /* of the first one that differs at most in restartedAt */
    int image;   /* of the first one whose first container has the same image */
    int own;
};

static const struct cached_revision *find(const struct revision_history *history, const char *name)
{
    return revision_find(history->revisions, history->count, name);
}

bool revisions_are_one_release(const struct revision_history *history, const char *a, const char *b)
{
    if (str_equal(a, b))
        return true;
    const struct cached_revision *first = find(history, a), *second = find(history, b);
    if (!first || !second)
        return false;
    return first->release_hash && first->release_hash == second->release_hash;
}

static void note(const struct revision_history *history, const char *name, const char *completed,
                 int position, struct completion_order *order)
{
    const struct cached_revision *revision = find(history, name), *other = find(history, completed);
    if (str_equal(name, completed))
        order->own = MIN(order->own, position);
    if (revisions_are_one_release(history, name, completed))
        order->release = MIN(order->release, position);
    if (revision && other && str_equal(revision->first_image, other->first_image))
        order->image = MIN(order->image, position);
}

static struct completion_order order_of(const struct revision_history *history, const char *name)
{
    const struct rollout_status *rollout = &history->set->rollout;
    struct completion_order order = {NEVER_COMPLETED, NEVER_COMPLETED, NEVER_COMPLETED};
    int position = 0;
    JSON_EACH (completed, history->set->completed_revisions)
        note(history, name, completed->valuestring, position++, &order);
    /* The list may lag behind the current revision. */
    if (rollout->current_was_available && rollout->current_revision)
        note(history, name, rollout->current_revision, position, &order);
    return order;
}

bool revision_has_completed(const struct revision_history *history, const char *name)
{
    return order_of(history, name).release != NEVER_COMPLETED;
}

bool rollback_is(const struct revision_history *history, const char *from, const char *to)
{
    struct completion_order left = order_of(history, from), wanted = order_of(history, to);
    /* Within one release, only the undo of an unfinished restart goes back. */
    return wanted.release == left.release ? left.own == NEVER_COMPLETED && wanted.own != NEVER_COMPLETED
                                          : wanted.release < left.release;
}

bool rollback_is_of_image(const struct revision_history *history, const char *from, const char *to)
{
    return find(history, from) && order_of(history, to).image < order_of(history, from).image;
}

bool revision_is_marked(const struct revision_history *history, const char *name, const char *mark)
{
    if (!name || !mark || !str_starts_with(mark, name) || mark[strlen(name)] != '/')
        return false;
    int64_t number = strtoll(mark + strlen(name) + 1, NULL, 10);
    for (size_t i = 0; i < history->count; i++)
        if (history->revisions[i]->number > number)
            return false;
    return true;
}
