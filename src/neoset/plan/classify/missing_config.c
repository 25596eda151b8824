/* SPDX-License-Identifier: Apache-2.0
 *
 * A deployment that renames a ConfigMap or Secret prunes the old one, so a pod of the old revision cannot
 * start again. The updated pods may need that pod, so it waits for neither maxUnavailable nor the order.
 *
 * That takes proof. The kubelet reports a variable's missing object in the pod's status, and a volume's only
 * in Events. A controller that may not list those has to guess, and a slow volume or a node's reboot misleads
 * it. So a guess never brings a release that a person holds back. */
#include "neoset/plan/classify/classify.h"

#include "neoset/model/rules/template.h"

#include <ctype.h>

/* Volumes that exist are usually mounted within this time. Without Events, a pod that waits longer is guessed
 * to lack its ConfigMap or Secret. */
#define SANDBOX_US (30 * US_PER_S)

/* Sets missing_config if the pod's revision needs the object, such as "ConfigMap/conf-1", and the template
 * does not. */
static bool note_proof(const struct plan *plan, struct slot *slot, const char *object)
{
    if (!object)
        return false;
    CLEANUP_FREE char *name = xasprintf("%c%s", tolower((unsigned char)*object), object + 1);
    CLEANUP_JSON cJSON *needed = template_required_config(slot->revision->template_text);
    CLEANUP_JSON cJSON *kept = template_required_config(plan->update_revision->template_text);
    if (!json_has_str(needed, name) || json_has_str(kept, name))
        return false;
    slot->missing_config =
        xasprintf("it needs %s, which is gone and which the template no longer needs", name);
    return true;
}

static bool has_proof_in_status(const struct plan *plan, struct slot *slot)
{
    const struct cached_container *container = slot->health.failing;
    if (!container || !str_equal(container->reason, "CreateContainerConfigError"))
        return false;
    const char *message = container->trouble;
    CLEANUP_FREE char *object = pod_warnings_next_missing(&message);
    return note_proof(plan, slot, object);
}

/* An Event from before the pod went down proves nothing, because the pod has run since. */
static bool has_proof_in_events(const struct plan *plan, struct slot *slot,
                                const struct pod_warnings *warnings)
{
    EACH (warning, warnings->items, warnings->count)
        if (str_equal(warning->reason, "FailedMount") && warning->last_us >= slot->pod->ready_changed_us &&
            note_proof(plan, slot, warning->missing))
            return true;
    return false;
}

static bool note_guess(struct plan *plan, struct slot *slot)
{
    CLEANUP_FREE char *name =
        template_dropped_config(slot->revision->template_text, plan->update_revision->template_text);
    /* The kubelet sets Ready False as soon as it gets the pod. */
    if (!name || !plan_has_passed(plan, slot->pod->ready_changed_us + SANDBOX_US))
        return false;
    slot->missing_config =
        xasprintf("it mounts %s, which the template no longer names and which may have been deleted", name);
    return true;
}

/* The pod's revision needs a ConfigMap or Secret that the template does not. Only then can the pod's Events
 * decide anything, and listing them without need would delay another pod's repair. */
static bool template_drops_config(const struct plan *plan, const struct slot *slot)
{
    CLEANUP_JSON cJSON *needed = template_required_config(slot->revision->template_text);
    CLEANUP_JSON cJSON *kept = template_required_config(plan->update_revision->template_text);
    JSON_EACH (name, needed)
        if (!json_has_str(kept, name->valuestring))
            return true;
    return false;
}

/* Sets missing_config, and returns whether that is certain enough to act on. */
static bool find_missing_config(struct plan *plan, struct slot *slot)
{
    const struct neoset_snapshot *snapshot = plan->snapshot;
    if (has_proof_in_status(plan, slot))
        return true;
    if (!slot->pod->lacks_sandbox || !snapshot->warnings || !template_drops_config(plan, slot))
        return false;
    const struct pod_warnings *warnings = snapshot->warnings(snapshot->context, slot->pod);
    if (warnings->status == WARNINGS_FORBIDDEN)
        return note_guess(plan, slot) && !plan->is_behind_held_set;
    return has_proof_in_events(plan, slot, warnings);
}

static bool waits_to_start(const struct slot *slot)
{
    return slot_is_down_on_working_node(slot) && !slot->health.running_database;
}

void plan_fix_missing_config(struct plan *plan)
{
    if (!plan_is_rolling_out(plan) || !plan->update_revision->template_text)
        return;
    for (int i = 0; i < plan->spec->replicas; i++) {
        struct slot *slot = plan->order[i];
        if (slot->updated || !waits_to_start(slot))
            continue;
        if (!slot->revision || !slot->revision->template_text || !find_missing_config(plan, slot))
            continue;
        /* If the release has failed, a person first gets time to restore the object. */
        bool has_failed = turn_rule_rejects_release(plan->turn) || plan_update_has_failed(plan);
        slot->starts_only_on_template = !has_failed || plan_is_overdue(plan, slot);
        if (slot->starts_only_on_template)
            slot->diagnosis = DIAGNOSIS_FAILING;
    }
}
