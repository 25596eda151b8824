/* SPDX-License-Identifier: Apache-2.0
 *
 * Shortens a chronology for people: a run of routine events of one object becomes one row. */
#pragma once

#include "audit/render/postmortem/review.h"
#include "audit/tell/event.h"

struct folded_events {
    struct folded_row {
        const struct event *event; /* the first that it stands for */
        char *routine;             /* the text of a run, or NULL */
    } *rows;                       /* oldest first */
    size_t count;
    size_t folded; /* the events that have no row of their own */
};

struct folded_events fold_routine(const struct review *review);
void folded_events_done(struct folded_events *events);
