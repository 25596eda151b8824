/* SPDX-License-Identifier: Apache-2.0
 *
 * Messages, conditions and the status. No decision depends on them. */
#pragma once

#include "neoset/plan/act/act.h"

/* conditions.c */
/* Keeps a rejected pod write in the status while its retry is in flight. */
void plan_keep_stall(struct plan *plan);
cJSON *plan_conditions(struct plan *plan);

/* drift.c */
void plan_report_edited_pods(struct plan *plan);
void plan_report_terminating_claims(struct plan *plan);

/* explain.c */
void explain_held_pods(struct plan *plan);
void explain_unavailable_pods(struct plan *plan);
/* Says until when the rollout waits for a hung pod. */
void explain_end_of_wait(struct plan *plan);
/* Says what plan_check_stop() has against the next update. */
void explain_hold(struct plan *plan);
void explain_missing_config(struct plan *plan);
/* For a NeoSet without replicas: says if its members would not start on the template. */
void explain_stopped(struct plan *plan);
void explain_failing_pods(struct plan *plan);

/* explain_hooks.c */
void explain_hooks(struct plan *plan);
/* HOOK_FAILURES_REPORTED attempts of one hook have failed in a row. */
bool plan_hook_has_failed(const struct plan *plan);

/* explain_nodes.c */
void explain_lost_nodes(struct plan *plan);

/* operations.c */
void plan_end_operations(struct plan *plan);

/* status.c */
void plan_status(struct plan *plan);
