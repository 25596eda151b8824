/* SPDX-License-Identifier: Apache-2.0
 *
 * Tells the journal which operation a NeoSet's step belongs to: a new release or the open one, a repair or a
 * scale-up. A `detail` here describes the edit behind an operation, and comes from history.c. */
#pragma once

#include "neoset/controller/internal.h"

/* Members of a running operation's detail that stay in memory. */
#define INHERITED "inherited"         /* read from the status */
#define BEGUN "begun"                 /* this journal has it */
#define RELEASE_CHART "release_chart" /* the chart that has the template */

const struct journal_open_operation *operation_find_open(struct controller *controller,
                                                         const struct cached_set *set, const char *kind);
/* Adds the identity of the operation that this generation of the NeoSet starts. */
void operation_add_identity(cJSON *detail, const char *key, const struct cached_set *set, int64_t generation);
/* The detail as the journal stores it. detail may be NULL. The caller frees the result. */
cJSON *operation_journal_detail(const struct cached_set *set, const cJSON *detail);
/* edit is that of the present template, or NULL. */
void operation_name_release(struct controller *controller, const struct cached_set *set, const cJSON *edit,
                            cJSON *detail);
void operation_mark_begun(cJSON *detail);
/* Gives the step its operation's detail if it begins one, and ends an earlier release's rollout first. */
void operation_describe_step(struct controller *controller, const struct cached_set *set,
                             struct step_request *step, cJSON *detail, bool may_end_first);
/* The planner cannot tell a lost pod with the highest ordinal from a new one. Call this if no edit of the
 * replicas is unfinished, because every desired pod has existed then. */
void operation_rename_repair(struct controller *controller, const struct set_group *group,
                             struct step_request *step);
/* The planner calls a NeoSet's first revision and status a scale. If all its pods exist already, this
 * describes the step as a part of their adoption, and returns true. scale: the edit behind the scale, or
 * NULL. */
bool operation_rename_adoption(struct controller *controller, const struct set_group *group,
                               struct step_request *step, const cJSON *scale);
