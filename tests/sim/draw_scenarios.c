/* SPDX-License-Identifier: Apache-2.0
 *
 * Sequences that put a safety rule to the test, and that single draws almost never make. An eighth of the
 * worlds get one, by dice of their own. */
#include "draw.h"

#include "base/time_text.h"

enum { STEPS_MAX = 10 };

struct scenario_step {
    int after_s; /* 0 ends the list */
    enum operation_kind kind;
    int a;
    const char *text;
};

static const struct scenario {
    bool needs_claims;
    struct scenario_step steps[STEPS_MAX];
} scenarios[] = {
    /* The lowest pod is scaled away while the canary is down. */
    {false,
     {{1, DO_POLICY, 0, "Parallel"},
      {1, DO_BUDGET, 0, "1"},
      {1, DO_SCALE, 3, ""},
      {30, DO_IMAGE, 0, "db:slow"},
      {2, DO_ORDINALS, 1, ""}}},
    /* Members return while the garbage collector has yet to delete their PVCs. */
    {true, {{1, DO_RETENTION, 2, ""}, {1, DO_SCALE, 3, ""}, {30, DO_SCALE, 1, ""}, {10, DO_SCALE, 3, ""}}},
    /* A member that ran the update revision is scaled away and back before the rollout ends. */
    {true,
     {{1, DO_SCALE, 3, ""},
      {1, DO_FENCE, 1, ""},
      {30, DO_IMAGE, 0, "db:v19"},
      {40, DO_SCALE, 2, ""},
      {10, DO_SCALE, 3, ""}}},
    /* ordinals.start rises, and the new members are not scheduled. */
    {false, {{1, DO_WEATHER, 0, "pending"}, {1, DO_ORDINALS, 5, ""}, {30, DO_WEATHER, 0, ""}}},
    /* Several updated pods miss their deadline together, after maxUnavailable was lowered. */
    {false,
     {{1, DO_SCALE, 3, ""},
      {1, DO_BUDGET, 0, "3"},
      {30, DO_WEATHER, 0, "fail-pull"},
      {1, DO_DELETE_POD, 1, ""},
      {1, DO_DELETE_POD, 2, ""},
      {10, DO_ENVIRONMENT, 7, ""},
      {5, DO_BUDGET, 0, "1"},
      {100, DO_WEATHER, 0, ""}}},
    /* A set that was never available misses a deadline. */
    {false,
     {{1, DO_DELETE_SET, 0, "Background"},
      {10, DO_WEATHER, 0, "never-ready"},
      {1, DO_CREATE_SET, 0, ""},
      {10, DO_IMAGE, 0, "db:none5"},
      {200, DO_WEATHER, 0, ""}}},
};

void draw_scenario(struct draw *draw)
{
    struct dice dice = {.state = draw->seed * 0x9E6C63D0676A9A99ULL + 71};
    if (!dice_one_in(&dice, 8))
        return;
    const struct scenario *scenario = &scenarios[dice_below(&dice, ARRAY_SIZE(scenarios))];
    draw->sets[0].claims |= scenario->needs_claims && !draw->sets[0].handed_over;
    /* At the start nothing else has gone wrong yet. */
    int at = dice_one_in(&dice, 2) ? 0 : (int)dice_below(&dice, (uint32_t)draw->count + 1);
    for (int i = 0; i < STEPS_MAX && scenario->steps[i].after_s > 0; i++) {
        const struct scenario_step *step = &scenario->steps[i];
        struct operation operation = {.after_us = step->after_s * US_PER_S, .kind = step->kind, .a = step->a};
        operation_say(&operation, step->text);
        draw_insert(draw, MIN(at + i, draw->count), &operation);
    }
}
