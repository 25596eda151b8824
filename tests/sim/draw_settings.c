/* SPDX-License-Identifier: Apache-2.0
 *
 * The less usual settings of a NeoSet, each with the edits that it has an effect on. A third of the worlds
 * get some, by dice of their own. test_settings.c fails if the CRD has a setting that no world gets. */
#include "draw.h"

#include "base/time_text.h"

#define STRATEGY(members) "{\"updateStrategy\":{" members "}}"
#define IN_PLACE(members) STRATEGY("\"inPlaceUpdateStrategy\":{" members "}")
#define CHANGE(op, path, value) "{\"op\":\"" op "\",\"path\":\"/spec/" path "\",\"value\":" value "}"
#define IMAGE(list, name) CHANGE("replace", "template/spec/" list "/0/image", "\"" name "\"")
#define ANNOTATE(key, value) CHANGE("add", "template/metadata/annotations", "{\"" key "\":\"" value "\"}")
#define REQUEST(resource, value)                                                                             \
    CHANGE("replace", "template/spec/containers/0/resources/requests/" resource, "\"" value "\"")

enum { EDITS_MAX = 3 };
enum need { NEEDS_NOTHING, NEEDS_INIT, NEEDS_RESOURCES, NEEDS_CLAIMS, NEEDS_GATE_UNUSED };

/* Each text is that of a DO_SETTING. */
static const struct setting {
    const char *patch;
    enum need need;
    const char *edits[EDITS_MAX];
} settings[] = {
    {STRATEGY("\"type\":\"OnDelete\""), NEEDS_NOTHING, {"[" IMAGE("containers", "db:v16") "]"}},
    {STRATEGY("\"type\":\"RollingUpdate\""), NEEDS_NOTHING, {"[" ANNOTATE("note", "7") "]"}},
    {STRATEGY("\"rollingUpdate\":{\"partition\":1}"), NEEDS_NOTHING, {STRATEGY("\"rollingUpdate\":null")}},
    {STRATEGY("\"rollingUpdate\":{\"maxUnavailable\":2}"),
     NEEDS_NOTHING,
     {STRATEGY("\"rollingUpdate\":{\"maxUnavailable\":\"25%\"}")}},
    {IN_PLACE("\"readiness\":\"Containers\""), NEEDS_NOTHING, {NULL}},
    {IN_PLACE("\"readinessGate\":\"Never\""), NEEDS_GATE_UNUSED, {IN_PLACE("\"readinessGate\":\"Always\"")}},
    {IN_PLACE("\"keepInitResults\":[\"prepare\"]"),
     NEEDS_INIT,
     {"[" IMAGE("initContainers", "init:v4") "]", IN_PLACE("\"keepInitResults\":null"),
      "[" IMAGE("initContainers", "init:v5") "]"}},
    {IN_PLACE("\"onChecksumChange\":\"RestartWithImage\""),
     NEEDS_NOTHING,
     {"[" ANNOTATE("checksum/config", "1") "," IMAGE("containers", "db:v17") "]",
      "[" ANNOTATE("checksum/config", "2") "]", IN_PLACE("\"onChecksumChange\":\"Recreate\"")}},
    {IN_PLACE("\"resize\":[\"cpu\"]"),
     NEEDS_RESOURCES,
     {"[" REQUEST("cpu", "200m") "]", "[" REQUEST("memory", "128Mi") "]"}},
    {IN_PLACE("\"resize\":[\"cpu\",\"memory\"]"),
     NEEDS_RESOURCES,
     {"[" REQUEST("memory", "96Mi") "," IMAGE("containers", "db:v18") "]", "[" REQUEST("cpu", "300m") "]",
      "[" REQUEST("cpu", "100m") "]"}},
    {"{\"newVolumesMayBeSmaller\":true}",
     NEEDS_CLAIMS,
     {"[" CHANGE("replace", "volumeClaimTemplates/0/spec/resources/requests/storage", "\"512Mi\"") "]"}},
};

/* False if the world cannot have the setting. */
static bool provide(const struct draw *draw, struct set_draw *set, enum need need)
{
    set->init |= need == NEEDS_INIT;
    set->resources |= need == NEEDS_RESOURCES;
    set->claims |= need == NEEDS_CLAIMS && !set->handed_over;
    if (need == NEEDS_CLAIMS)
        return set->claims;
    return need != NEEDS_GATE_UNUSED || !draw->database.after_replacement;
}

/* Inserts it somewhere from position `from` on, and returns the position after it. */
static int insert_patch(struct dice *dice, struct draw *draw, int from, int set, const char *text)
{
    struct operation operation = {.after_us = dice_pause(dice), .kind = DO_SETTING, .set = set};
    PRE(strlen(text) < sizeof(operation.text));
    operation_say(&operation, text);
    int at = from + (int)dice_below(dice, (uint32_t)(draw->count - from) + 1);
    draw_insert(draw, at, &operation);
    return MIN(at + 1, draw->count);
}

/* A set is created with its first setting, or gets it later. */
static void draw_setting(struct dice *dice, struct draw *draw)
{
    const struct setting *setting = &settings[dice_below(dice, ARRAY_SIZE(settings))];
    int index = (int)dice_below(dice, (uint32_t)draw->set_count), at = 0;
    struct set_draw *set = &draw->sets[index];
    if (!provide(draw, set, setting->need))
        return;
    if (!set->setting && !dice_one_in(dice, 4))
        set->setting = setting->patch;
    else
        at = insert_patch(dice, draw, at, index, setting->patch);
    for (int i = 0; i < EDITS_MAX && setting->edits[i]; i++)
        at = insert_patch(dice, draw, at, index, setting->edits[i]);
}

void draw_settings(struct draw *draw)
{
    struct dice dice = {.state = draw->seed * 0xC2B2AE3D27D4EB4FULL + 67};
    if (!dice_one_in(&dice, 3))
        return;
    struct database_draw *database = &draw->database;
    database->primary_only =
        database->has_primary && database->has_hook[HOOK_BEFORE_UPDATE] && !dice_one_in(&dice, 3);
    database->primary_is_optional = database->has_primary && dice_one_in(&dice, 3);
    draw->match_expressions = dice_one_in(&dice, 3);
    for (int left = 1 + (int)dice_below(&dice, 2); left > 0; left--)
        draw_setting(&dice, draw);
    database->hooks_inherit = dice_one_in(&dice, 2);
    database->postpones =
        database->has_hook[HOOK_BEFORE_UPDATE] && (!database->has_primary || dice_one_in(&dice, 3));
    database->counts_primaries = database->has_primary && dice_one_in(&dice, 2);
}
