/* SPDX-License-Identifier: Apache-2.0
 *
 * Safeguards against a tool that deploys while the StatefulSet is absent: annotations on its pods and
 * revisions (volume/claim_protection.h, volume/orphan_mark.h), and a second owner for its PVCs
 * (volume/retention.h). Each stage patches the objects of one list. A rejected patch is only a warning,
 * because not every role allows them. */
#include "volume/converge/internal.h"

#include "volume/claim_protection.h"
#include "volume/orphan_mark.h"
#include "volume/replicas.h"
#include "volume/retention.h"

/* A webhook or another client may undo each patch, so an object is patched at most this often in a run. */
enum { PATCHES_MAX = 3 };
/* How long the end of the retention waits for a scale-down. That can stall for ever, and no further expansion
 * starts until this resize has ended. */
#define SCALE_DOWN_US (180 * US_PER_S)

#define SCALE_RISK "an apply with fewer replicas during the resize could delete PVCs"
#define RETAINED_RISK                                                                                        \
    "it keeps the Namespace as an owner, and outlives a scale-down until the controller or a resize "        \
    "removes that ownerReference"

static const struct safeguard {
    enum kube_resource resource;
    const char *noun, *result, *risk;
} safeguards[CONVERGE_STAGE_COUNT] = {
    [CONVERGE_PROTECT_POD] =
        {KUBE_POD, "pod", "annotated so that Argo CD does not prune it, and no deployment deletes it",
         "Argo CD could prune it during the resize, or a deployment with fewer replicas delete it"},
    [CONVERGE_PROTECT_REVISION] = {KUBE_REVISION, "revision", "annotated so that Argo CD does not prune it",
                                   "Argo CD could prune it during the resize"},
    [CONVERGE_RETAIN] = {KUBE_CLAIM, "PVC", "has the Namespace as an owner, so that no scale-down deletes it",
                         SCALE_RISK},
    [CONVERGE_UNMARK_POD] = {KUBE_POD, "pod", "no longer has the resize's mark",
                             "it keeps the annotation " ORPHAN_MARK_ANNOTATION
                             " and the label " ORPHAN_MARK_LABEL},
    [CONVERGE_END_RETENTION] = {KUBE_CLAIM, "PVC", "no longer has the Namespace as an owner", RETAINED_RISK},
};

/* A command retains the PVCs before it writes its backup. So unless the controller has a backup of its own,
 * it ends only a retention for declared sizes. */
static bool is_our_retention(const struct converge *converge, const cJSON *claim)
{
    return retention_holds(claim, converge->name) &&
           (!converge->mode.is_declared || converge->backup || retention_declared_sizes(claim));
}

/* NULL if the stage has nothing to do for this object now. */
static cJSON *patch_of(const struct converge *converge, enum converge_stage stage, const cJSON *object)
{
    const struct converge_snapshot *snapshot = converge->snapshot;
    if (kube_object_is_deleting(object) || !kube_object_uid(object))
        return NULL;
    switch (stage) {
    case CONVERGE_PROTECT_POD:
        return orphan_mark_begin_patch(object, snapshot->set, ORPHAN_MARK_RESIZE);
    case CONVERGE_UNMARK_POD:
        return orphan_mark_end_patch(object, snapshot->set);
    case CONVERGE_RETAIN:
        return retention_begin_patch(object, snapshot->set, snapshot->namespace_uid,
                                     converge->mode.is_declared ? converge->sizes : NULL);
    case CONVERGE_END_RETENTION:
        return is_our_retention(converge, object) ? retention_end_patch(object, snapshot->set, snapshot->pods)
                                                  : NULL;
    default:
        return orphan_protection_patch(object, snapshot->set);
    }
}

/* uid -> how often this run has patched the object in this stage. */
static cJSON *patches_of(struct converge *converge, enum converge_stage stage)
{
    return json_ensure_object(converge->safeguards.patches, converge_stage_text(stage));
}

bool safeguard_was_rejected(const struct converge *converge, const cJSON *pod)
{
    const cJSON *patches = json_get(converge->safeguards.patches, converge_stage_text(CONVERGE_PROTECT_POD));
    return json_int64_or(patches, kube_object_uid(pod), 0) >= PATCHES_MAX;
}

static void warn(struct converge *converge, enum converge_stage stage, const cJSON *object, const char *why)
{
    converge_warn(converge, stage,
                  xasprintf("%s %s cannot be patched, so %s: %s", safeguards[stage].noun,
                            kube_object_name(object), safeguards[stage].risk, why));
}

/* Chooses the first object that needs a patch, from this one to the end of its list. */
static bool choose_from(struct converge *converge, enum converge_stage stage, const cJSON *object)
{
    for (; object; object = object->next) {
        CLEANUP_JSON cJSON *patch = patch_of(converge, stage, object);
        if (!patch)
            continue;
        if (json_int64_or(patches_of(converge, stage), kube_object_uid(object), 0) < PATCHES_MAX) {
            converge->object = object;
            converge_go(converge, stage);
            return true;
        }
        warn(converge, stage, object, "another client or a webhook undoes the change");
    }
    return false;
}

static bool choose_in(struct converge *converge, enum converge_stage stage, const cJSON *list)
{
    return choose_from(converge, stage, cJSON_GetArrayItem(list, 0));
}

/* Whether the PVCs get the Namespace as a second owner. That owner has a risk of its own: a killed command
 * may have no controller to remove it, and a copy of such a PVC is deleted with the original's Namespace. So
 * a command adds it only where a deployment with too few replicas is likely. */
static bool may_retain(const struct converge *converge)
{
    const cJSON *set = converge->snapshot->set;
    if (converge->mode.is_controller || replicas_are_automated(set))
        return true;
    if (converge->has_manifest && replicas_of(converge->desired) < replicas_of(set))
        return true;
    /* The command's manifest may be an export of a set that was scaled by hand, while its chart has fewer
     * replicas. */
    CLEANUP_FREE char *risk = replicas_risk(set, NULL);
    return risk != NULL;
}

void warn_of_no_retention(struct converge *converge)
{
    if (retention_is_needed(converge->snapshot->set) && !may_retain(converge))
        converge_warn(converge, CONVERGE_RETAIN,
                      xasprintf("StatefulSet %s has whenScaled: Delete, so " SCALE_RISK
                                ". Let nothing deploy it until the resize has ended",
                                converge->name));
}

bool choose_safeguard(struct converge *converge)
{
    const struct converge_snapshot *snapshot = converge->snapshot;
    if (choose_in(converge, CONVERGE_PROTECT_POD, snapshot->pods) ||
        choose_in(converge, CONVERGE_PROTECT_REVISION, snapshot->revisions))
        return true;
    if (!retention_is_needed(snapshot->set) || !may_retain(converge))
        return false;
    if (snapshot->namespace_uid)
        return choose_in(converge, CONVERGE_RETAIN, converge->own_claims);
    if (converge->checks.policy == POLICY_IN_FORCE)
        return false;
    converge_warn(converge, CONVERGE_RETAIN,
                  xasprintf("StatefulSet %s has whenScaled: Delete, so " SCALE_RISK
                            ". To prevent that, grant the RBAC permission `get namespaces`",
                            converge->name));
    return false;
}

bool choose_end_of_retention(struct converge *converge)
{
    const struct converge_snapshot *snapshot = converge->snapshot;
    if (converge->mode.only_plans)
        return false;
    if (choose_in(converge, CONVERGE_END_RETENTION, snapshot->claims))
        return true;
    JSON_EACH (claim, snapshot->claims) {
        CLEANUP_JSON cJSON *patch = patch_of(converge, CONVERGE_END_RETENTION, claim);
        if (patch || !is_our_retention(converge, claim))
            continue;
        converge->safeguards.scale_down_boot_us =
            converge->safeguards.scale_down_boot_us ?: snapshot->boot_us;
        if (converge->backup && snapshot->boot_us - converge->safeguards.scale_down_boot_us < SCALE_DOWN_US) {
            converge_wait(converge, POLL_US,
                          xasprintf("a scale-down could still delete PVC %s", kube_object_name(claim)));
            return true;
        }
        warn(converge, CONVERGE_END_RETENTION, claim, "an unfinished scale-down would delete it");
    }
    return false;
}

bool choose_end_of_safeguards(struct converge *converge)
{
    return choose_in(converge, CONVERGE_UNMARK_POD, converge->snapshot->pods) ||
           choose_end_of_retention(converge);
}

void choose_leftover(struct converge *converge)
{
    const struct converge_snapshot *snapshot = converge->snapshot;
    bool has_stood =
        snapshot->set && !kube_object_is_deleting(snapshot->set) && !converge->backup &&
        snapshot->wall_us - kube_object_created_us(snapshot->set) >= converge->options.min_age_us;
    if (has_stood && choose_in(converge, CONVERGE_END_RETENTION, snapshot->claims))
        return;
    if (retention_holds_any(snapshot->claims, converge->name))
        converge_end(converge, ERROR_CONFLICT, xstrdup("a PVC still has the Namespace as an owner"));
    else
        converge_end(converge, ERROR_NONE,
                     xstrdup("an interrupted resize had left the Namespace as an owner of PVCs"));
}

static bool has_safeguards(const struct converge *converge)
{
    const struct converge_snapshot *snapshot = converge->snapshot;
    return retention_holds_any(snapshot->claims, converge->name) ||
           JSON_ANY(pod, snapshot->pods, orphan_mark_remains(pod, snapshot->set));
}

void end_after_safeguards(struct converge *converge, enum error_code code, char *why)
{
    if (converge->checks.is_last && !converge->backup && has_safeguards(converge))
        converge_end_after_cleanup(converge, code, why);
    else
        converge_end(converge, code, why);
}

struct step_request *safeguard_step(struct converge *converge)
{
    const struct safeguard *safeguard = &safeguards[converge->stage];
    const char *name = kube_object_name(converge->object);
    struct step_request *request =
        converge_step(converge, STEP_PATCH_METADATA, safeguard->resource, name, converge->object,
                      xasprintf("%s %s %s", safeguard->noun, name, safeguard->result));
    request->body = patch_of(converge, converge->stage, converge->object);
    return request;
}

/* rejection is NULL if the step was applied. */
static void take_outcome(struct converge *converge, const char *rejection)
{
    cJSON *patches = patches_of(converge, converge->stage);
    const char *uid = kube_object_uid(converge->object);
    json_set_item(patches, uid, json_new_int64(rejection ? PATCHES_MAX : json_int64_or(patches, uid, 0) + 1));
    if (rejection)
        warn(converge, converge->stage, converge->object, rejection);
    if (!choose_from(converge, converge->stage, converge->object->next))
        converge_read_again(converge);
}

void safeguard_applied(struct converge *converge, int64_t)
{
    take_outcome(converge, NULL);
}

void safeguard_rejected(struct converge *converge, const char *words)
{
    take_outcome(converge, words);
}
