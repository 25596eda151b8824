/* SPDX-License-Identifier: Apache-2.0
 *
 * The account of a GitLabCore's incident or range: the outages of its components, and what happened between
 * them. It stands where a workload has its course. */
#pragma once

#include "audit/render/postmortem/document.h"
#include "audit/render/postmortem/review.h"

/* The worst outage of a component that overlaps this time of its GitLabCore, or NULL. */
const struct component_down *review_worst_component(const struct review *review,
                                                    const struct incident *incident);
/* These need such an outage. */
void postmortem_component_lines(struct document *document, const struct review *review,
                                const struct incident *incident);
void postmortem_component_table(struct document *document, const struct review *review,
                                const struct incident *incident);
/* The newest times in which the last run of a CronJob had not succeeded. */
void postmortem_cron_job_lines(struct document *document, const struct review *review);
