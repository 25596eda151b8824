/* SPDX-License-Identifier: Apache-2.0
 *
 * updateStrategy.order: the NeoSets of one database take turns, so that a bad release stops at one pod. Those
 * that go back come first, from last to first. The others follow from first to last. No I/O. */
#pragma once

#include "neoset/model/cache/object.h"

enum { ORDER_MIN = 2, ORDER_MAX = 16 };
/* A tool applies the NeoSets of a release one by one, in any order. */
#define TURN_SETTLES_US (10 * US_PER_S)

/* It has ORDER_MIN to ORDER_MAX distinct endings of names. */
bool order_is_valid(const cJSON *order);
/* The names of this NeoSet's group, in order. NULL if the order is invalid, or no entry matches. */
cJSON *order_group(const cJSON *order, const char *name);

/* What the planner makes of one NeoSet of the group. Everything is borrowed. */
struct peer {
    const char *name;
    const struct cached_set *set;           /* NULL if there is none */
    const struct cached_revision *revision; /* of its template; NULL until that exists */
    int64_t template_boot_us;               /* since when this leader knows that template */
    int64_t began_us; /* when its first pod got that template, on the wall clock; or 0 */
    bool is_pending;  /* a pod is not done on that template */
    bool goes_back;
    bool is_held;        /* by pause, partition or OnDelete */
    bool is_unavailable; /* a pod is */
    bool is_restarting;  /* a pod is down for its update */
};

/* What a NeoSet waits for, the first in this list. X(NAME, status.turn.rule, what the other NeoSet does). */
#define TURN_RULES(X)                                                                                        \
    X(SETTLING, "TemplateChanged", "has a new template, and the rest of the release gets 10 s to arrive")    \
    X(MISSING, "Missing", "does not exist as a NeoSet")                                                      \
    X(OTHER_ORDER, "OtherOrder", "has another spec.updateStrategy.order")                                    \
    X(STALLED, "Stalled", "goes first, and is stalled")                                                      \
    X(HELD, "Held", "goes first, and is held by pause, partition or OnDelete")                               \
    X(AHEAD, "RollingOut", "goes first")                                                                     \
    X(WENT_BACK, "RolledBack", "was rolled back from this release, so roll this NeoSet back too")            \
    X(OLD_IMAGE, "OldImage", "goes first, and its template still has the image that this NeoSet is leaving") \
    X(UNAVAILABLE, "Unavailable", "has a pod that is not available")
enum turn_rule {
    TURN_GO,
#define X(name, word, text) TURN_##name,
    TURN_RULES(X)
#undef X
};
const char *turn_rule_word(enum turn_rule rule);
const char *turn_rule_text(enum turn_rule rule);

struct turn_input {
    const struct peer *peers; /* the group, in order */
    size_t count;
    size_t own;           /* the index of the NeoSet that asks */
    const cJSON *leaving; /* the images that it replaces, by container name */
    const cJSON *awaited; /* status.turn.awaited */
    bool has_settled;     /* these templates have had their TURN_SETTLES_US, perhaps under another leader */
    int64_t boot_us;
};
struct turn {
    enum turn_rule rule;
    const char *peer; /* its name */
};
struct turn turn_check(const struct turn_input *input);
/* Records the earlier NeoSets that are rolling forward: {NAME: {revision, began}}. */
void turn_note_awaited(const struct turn_input *input, cJSON *awaited);
/* When the first of them began, on the wall clock; or INT64_MAX. */
int64_t turn_release_began_us(const cJSON *awaited);
