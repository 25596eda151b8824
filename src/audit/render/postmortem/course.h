/* SPDX-License-Identifier: Apache-2.0
 *
 * The course of an incident or a range: the outages of its pods or components, and what happened between
 * them. No row joins two facts. The page's first table and the sheet both show these rows. */
#pragma once

#include "audit/render/postmortem/review.h"
#include "audit/tell/phases.h"

/* The shortest and the longest of a folded row's times. */
struct spread {
    int64_t least_us, most_us;
};

struct course_phase {
    enum phase_kind kind;
    struct spread took;
    char *evidence; /* can be empty */
};

struct course_row {
    enum course_kind { COURSE_EDIT, COURSE_OUTAGE, COURSE_EVENT, COURSE_GAP } kind;
    int64_t since_us, last_us; /* the first and the last start that it stands for */
    size_t count, order;
    char *text;        /* of an edit: what follows its actions */
    const char *pod;   /* the first that it is about, or NULL */
    bool is_essential; /* never left out */

    /* Of an edit. */
    const struct action *actions;
    size_t action_count;
    bool is_earlier; /* from before the incident */

    /* Of an outage, and of an event that stands for a time. Otherwise until_us is 0. */
    struct spread took;
    enum bound bound;
    int64_t until_us;
    bool is_downtime; /* as the headline counts it, so not a routine start or stop */

    /* Of an outage. It has one of the next three. */
    const struct down_part *part;
    const struct pod_outage *outage; /* without member states */
    const struct component_down *component;
    cJSON *pods;                 /* NULL for a component */
    struct course_phase *phases; /* in the order of their first starts */
    size_t phase_count;
    char *failures, *end;
};

struct course {
    const struct review *review;
    const struct incident *incident;
    const struct workload *workload; /* NULL without member states */
    bool has_components;             /* its outages are those of a GitLabCore */
    struct down_parts parts;
    struct course_row *rows; /* oldest first */
    size_t count, left_out;
};

struct course course_find(const struct review *review, const struct incident *incident);
/* For a page: folds the rows that are alike, and leaves out the least important ones. */
void course_shorten(struct course *course);
void course_done(struct course *course);

/* Takes the text. */
static inline struct course_row *course_add_row(struct course *course, enum course_kind kind, int64_t at_us,
                                                char *text)
{
    struct course_row row = {kind, at_us, at_us, .count = 1, .order = course->count};
    row.text = text;
    return APPEND(course->rows, course->count, row);
}

/* Whether the incident's start is known well enough to say how long before it an edit came. */
bool course_has_known_start(const struct course *course);

/* The changes to show, from shortly before the incident. Returns the first, and sets the end. */
const struct action *course_actions(const struct review *review, const struct incident *incident,
                                    const struct action **ret_end);
enum { PODS_NAMED = 3 };
/* "db-0, db-1", or "7 pods". The caller frees it. */
char *course_pods_text(const cJSON *pods);
