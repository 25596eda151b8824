/* SPDX-License-Identifier: Apache-2.0
 *
 * The account of a GitLabCore's incident or range: the outages of its components, and what happened between
 * them. */
#pragma once

#include "audit/render/postmortem/course.h"
#include "audit/render/postmortem/document.h"

bool component_is_during(const struct incident *incident, const struct component_down *down);
/* The worst outage of a component that overlaps this time of its GitLabCore, or NULL. */
const struct component_down *review_worst_component(const struct review *review,
                                                    const struct incident *incident);
/* These need such an outage. */
void postmortem_component_lines(struct document *document, const struct review *review,
                                const struct incident *incident);
/* The outages, and the stages and failures around them. */
void course_add_components(struct course *course);
/* "07:02:11 · 0 of 1 replicas Ready". The caller frees it. */
char *component_timed_state_text(const struct review *review, const struct component_state *state);
/* The newest times in which the last run of a CronJob had not succeeded. */
void postmortem_cron_job_lines(struct document *document, const struct review *review);
