/* SPDX-License-Identifier: Apache-2.0
 *
 * Database worlds: a world of NeoSets as the seed draws it, plus a primary, hooks and a PDB, and what can
 * happen to those. */
#include "draw.h"

#include "base/time_text.h"

enum { EXTRA_MAX = 10 };

static const struct kind_weight weights[] = {
    {DO_IMAGE, 6}, {DO_PROMOTE, 6},           {DO_HOOK_IMAGE, 3}, {DO_EVICT_HOOKS, 1},
    {DO_EVICT, 3}, {DO_ALLOW_DISRUPTIONS, 2}, {DO_CRASH, 4},      {DO_SCALE, 2},
};

static void draw_operation(struct dice *dice, const struct draw *draw, struct operation *ret)
{
    static const char *const images[] = {"db:v12", "db:v13", "db:v14"};
    static const char *const hooks[] = {HOOK_IMAGE,   HOOK_IMAGE,  "hook:done",
                                        "hook:crash", "hook:none", "hook:hang"};
    /* A rollout takes a few seconds for each pod. */
    *ret = (struct operation){.after_us = (int64_t)dice_below(dice, 8000) * US_PER_MS};
    ret->kind = dice_kind(dice, weights, ARRAY_SIZE(weights));
    ret->set = (int)dice_below(dice, (uint32_t)draw->set_count);
    ret->a = (int)dice_below(dice, 5);
    switch (ret->kind) {
    case DO_IMAGE:
        ret->a = 0;
        operation_say(ret, images[dice_below(dice, ARRAY_SIZE(images))]);
        break;
    case DO_HOOK_IMAGE:
        ret->a = (int)dice_below(dice, HOOK_KIND_COUNT);
        operation_say(ret, hooks[dice_below(dice, ARRAY_SIZE(hooks))]);
        break;
    case DO_ALLOW_DISRUPTIONS:
        ret->a = (int)dice_below(dice, 4) - 1;
        break;
    case DO_CRASH:
        ret->a = (int)dice_below(dice, 40);
        ret->b = (int)dice_below(dice, 3000);
        break;
    default:
        break;
    }
}

/* A third of the worlds get these, by dice of their own, so that the other seeds keep their meaning. */
static void draw_mistakes(struct draw *draw)
{
    static const struct kind_weight kinds[] = {
        {DO_BAD_SETTING, 4}, {DO_REFUSED_SIZE, 2}, {DO_FOREIGN_CLAIM, 1}, {DO_SCALE, 3}, {DO_IMAGE, 2}};
    struct dice dice = {.state = draw->seed * 0xA24BAED4963EE407ULL + 51};
    for (int left = dice_one_in(&dice, 3) ? 6 : 0; left > 0; left--) {
        struct operation operation = {.after_us = (int64_t)dice_below(&dice, 4000) * US_PER_MS,
                                      .kind = dice_kind(&dice, kinds, ARRAY_SIZE(kinds))};
        operation.set = (int)dice_below(&dice, (uint32_t)draw->set_count);
        operation.a = operation.kind == DO_SCALE ? (int)dice_below(&dice, 5)
                                                 : operation.kind == DO_BAD_SETTING && dice_one_in(&dice, 3);
        if (operation.kind == DO_IMAGE)
            operation_say(&operation, "db:v15");
        draw_insert(draw, (int)dice_below(&dice, (uint32_t)draw->count + 1), &operation);
    }
}

/* Every set gets what the hook of an eviction needs, and more evictions. */
static void draw_drains(struct dice *dice, struct draw *draw)
{
    struct database_draw *database = &draw->database;
    database->has_webhook = database->has_budget = database->has_hook[HOOK_BEFORE_UPDATE] = true;
    database->after_replacement = database->has_hook[HOOK_AFTER_UPDATE];
    for (int left = 6; left > 0; left--) {
        struct operation operation = {.kind = DO_EVICT,
                                      .after_us = (int64_t)dice_below(dice, 20000) * US_PER_MS};
        operation.set = (int)dice_below(dice, (uint32_t)draw->set_count);
        operation.a = (int)dice_below(dice, 3);
        draw_insert(draw, (int)dice_below(dice, (uint32_t)draw->count + 1), &operation);
    }
}

void draw_database(struct draw *draw)
{
    struct dice dice = {.state = draw->seed * 0xA24BAED4963EE407ULL + 31};
    struct database_draw *database = &draw->database;
    database->has_primary = !dice_one_in(&dice, 3);
    database->after_switchover = database->has_primary && dice_one_in(&dice, 2);
    for (int i = 0; i < HOOK_KIND_COUNT; i++)
        database->has_hook[i] = dice_one_in(&dice, 2);
    /* Without these hooks the world would wait for a person. */
    database->has_hook[HOOK_BEFORE_UPDATE] |= database->after_switchover;
    database->has_hook[HOOK_BEFORE_SCALE_DOWN] |= database->after_switchover;
    database->has_budget = dice_one_in(&dice, 2);
    for (int left = 2 + (int)dice_below(&dice, EXTRA_MAX); left > 0; left--) {
        struct operation operation;
        draw_operation(&dice, draw, &operation);
        draw_insert(draw, (int)dice_below(&dice, (uint32_t)draw->count + 1), &operation);
    }
    draw_mistakes(draw);
    database->after_replacement =
        database->has_budget && database->has_hook[HOOK_AFTER_UPDATE] && !dice_one_in(&dice, 3);
    if (draw_is_drains())
        draw_drains(&dice, draw);
}

const char *hook_kind_name(enum hook_kind kind)
{
    static const char *const names[HOOK_KIND_COUNT] = {"beforeUpdate", "afterUpdate", "beforeScaleDown"};
    return names[kind];
}

char *database_operation_tell(const struct operation *operation)
{
    const char *set = set_name(operation->set);
    switch (operation->kind) {
    case DO_PROMOTE:
        return xasprintf("pod %s-+%d becomes the primary", set, operation->a);
    case DO_HOOK_IMAGE:
        return xasprintf("a person sets the image of %s of %s to %s",
                         hook_kind_name((enum hook_kind)operation->a), set, operation->text);
    case DO_EVICT_HOOKS:
        return xstrdup("a drain removes the hook pods");
    case DO_ALLOW_DISRUPTIONS:
        return operation->a < 0 ? xstrdup("a person deletes the PDB")
                                : xasprintf("a person sets maxUnavailable of the PDB to %d", operation->a);
    case DO_BAD_SETTING:
        return xasprintf("a person %s of %s",
                         operation->a ? "corrects the settings" : "makes a mistake in a setting", set);
    case DO_REFUSED_SIZE:
        return xasprintf("a person asks for PVCs of %s that cannot be had", set);
    case DO_FOREIGN_CLAIM:
        return xasprintf("another workload creates a PVC with a name of %s", set);
    default:
        UNREACHABLE();
    }
}
