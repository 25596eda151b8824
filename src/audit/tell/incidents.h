/* SPDX-License-Identifier: Apache-2.0
 *
 * The words for the signs and the actions of an incident. The caller frees each result. */
#pragma once

#include "audit/join/members/downtime.h"
#include "audit/join/members/members.h"
#include "audit/judge/incidents.h"
#include "audit/tell/event.h"

/* A sentence, without a full stop. The sign must be bad. */
char *sign_text(const struct sign *sign, const struct members *members);
/* The same, cut as by phrase_fact_length(). That of a component stays whole. */
char *sign_brief_text(const struct sign *sign, const struct members *members);
/* "rollout of revision 2" */
char *action_subject(const struct action *action);
/* "alice (helm)" */
char *action_who(const struct action *action);
/* "alice (helm) deployed db:1 → db:2" */
char *action_text(const struct action *action);
/* For the actions of one edit: "helm deployed db:1 → db:2, and scaled db from 3 to 5" */
char *actions_text(const struct action *actions, size_t count);
/* The same without its user, and with changes as `list` has them: "deployed image 1 -> 2" */
char *actions_short_text(const struct action *actions, size_t count);

static inline bool incident_has_event(const struct incident *incident, const struct event *event)
{
    const struct workload_time *time = &incident->time;
    return event->at_us >= time->since_us && event->at_us <= time->until_us &&
           workload_is(time, event->namespace, event->owner);
}
