/* SPDX-License-Identifier: Apache-2.0
 *
 * Makes a sign of each outage of a component that the controller has marked as an incident.
 *
 * Example: Webservice has no Ready replica from 100 to 160, with the reason CrashLoopBackOff. That is a
 * sign of its GitLabCore. */
#include "audit/judge/component_signs.h"

#include "audit/join/components.h"
#include "journal/history.h"

void signs_add_components(struct incidents *incidents)
{
    EACH (down, incidents->notes.components.downs, incidents->notes.components.count) {
        const struct component_note *note = down->troubled ?: down->first;
        if (!down->is_incident)
            continue;
        incidents_add_sign(
            incidents, (struct sign){.time = {note->namespace, note->owner, down->since_us, down->until_us},
                                     .bound = BOUND_AT_LEAST,
                                     .is_bad = true,
                                     .is_down = true,
                                     .is_open = !down->last->end,
                                     .name = note->title,
                                     .reason = note->cause.reason ?: HISTORY_REASON_NOT_READY,
                                     .exit_code = note->cause.exit_code,
                                     .component = down});
    }
}

const struct component_down *incident_worst_component(const struct incident *incident)
{
    const struct component_down *worst = NULL;
    EACH (sign, incident->signs, incident->sign_count) {
        const struct component_down *down = sign->component;
        if (down && (!worst || component_downs_compare(down, worst) < 0))
            worst = down;
    }
    return worst;
}
