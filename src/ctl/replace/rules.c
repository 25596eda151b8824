/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/replace/rules.h"

#include "kube/object.h"
#include "kube/spec_lists.h"
#include "neoset/client/view_database.h"
#include "neoset/model/cache/object.h"
#include "neoset/model/observed/budget.h"
#include "neoset/model/rules/inherited_size.h"
#include "neoset/model/rules/selector.h"
#include "volume/earlier.h"

char *replacement_claim_name(const cJSON *template, const char *pod)
{
    return xasprintf("%s-%s", kube_object_name(template) ? kube_object_name(template) : "", pod);
}

static const cJSON *find_claim(const cJSON *claims, const cJSON *template, const char *pod)
{
    CLEANUP_FREE char *name = replacement_claim_name(template, pod);
    return kube_object_find(claims, name);
}

/* --- differences ---------------------------------------------------------------------------------------- */

/* The deprecated annotation overrides the field. */
static const char *class_of(const cJSON *claim)
{
    const char *annotated = kube_object_annotation(claim, "volume.beta.kubernetes.io/storage-class");
    return annotated ? annotated : json_str(claim, "spec", "storageClassName");
}

static const cJSON *request_of(const cJSON *claim)
{
    return json_get(claim, "spec", "resources", "requests", "storage");
}

char *replacement_describe_claim(const cJSON *claim)
{
    struct quantity size = {0};
    CLEANUP_FREE char *text = NULL;
    (void)quantity_read(request_of(claim), &size, &text, NULL);
    quantity_restore_units(text);
    const char *class = class_of(claim);
    if (!class)
        return xstrdup(text ? text : "no size");
    return xasprintf("%s%s, %s", *class ? "class " : "no class", class, text ? text : "no size");
}

static bool class_differs(const cJSON *claim, const cJSON *template)
{
    return class_of(template) && !str_equal(class_of(template), class_of(claim) ? class_of(claim) : "");
}

int replacement_compare_sizes(const cJSON *a, const cJSON *b)
{
    struct quantity left = {0}, right = {0};
    CLEANUP_FREE char *left_text = NULL, *right_text = NULL;
    (void)quantity_read(a, &left, &left_text, NULL);
    (void)quantity_read(b, &right, &right_text, NULL);
    return quantity_compare(&left, &right);
}

bool replacement_inherit_sizes(cJSON *object)
{
    if (json_bool_or(json_get(object, "spec"), "newVolumesMayBeSmaller", false))
        return false;
    const char *adopted = kube_object_annotation(object, EARLIER_ADOPTED_ANNOTATION);
    bool inherits = false, stays_below = false;
    JSON_EACH (template, kube_claim_templates(object)) {
        const char *name = kube_object_name(template);
        const cJSON *accepted = json_get(object, "status", "acceptedStorage", name);
        struct quantity value;
        CLEANUP_FREE char *request = NULL;
        (void)quantity_read(request_of(template), &value, &request, NULL);
        CLEANUP_FREE char *size = inherited_size(adopted, name, request, cJSON_GetStringValue(accepted));
        if (size)
            json_set_str(json_get(template, "spec", "resources", "requests"), "storage", size);
        inherits |= size != NULL;
        stays_below |= replacement_compare_sizes(request_of(template), accepted) < 0;
    }
    return inherits && !stays_below;
}

bool replacement_claim_differs(const cJSON *claim, const cJSON *template)
{
    return replacement_compare_sizes(request_of(claim), request_of(template)) != 0 ||
           class_differs(claim, template);
}

/* Whether the PVC requests less than its template, but its volume is large enough already. The controller
 * does not expand such a PVC, and it needs no new volume. */
static bool is_large_enough(const cJSON *claim, const cJSON *template)
{
    return !class_differs(claim, template) &&
           replacement_compare_sizes(request_of(claim), request_of(template)) < 0 &&
           replacement_compare_sizes(json_get(claim, "status", "capacity", "storage"),
                                     request_of(template)) >= 0;
}

static bool would_shrink(const struct set_view *set, const cJSON *claim, const cJSON *template)
{
    return !set->spec.new_volumes_may_be_smaller &&
           replacement_compare_sizes(request_of(claim), request_of(template)) > 0;
}

/* A new PVC that is bound may have data again, so it is due only if the template has changed since. Its own
 * size is no reason: an autoresizer may have expanded it, and the controller expands one that is too
 * small. */
bool replacement_is_due(const struct set_view *set, const cJSON *claim, const cJSON *template,
                        const char *earlier)
{
    if (!json_str(claim, "spec", "volumeName"))
        return replacement_claim_differs(claim, template);
    CLEANUP_FREE char *current = replacement_describe_claim(template);
    bool is_lowered = earlier && set->spec.new_volumes_may_be_smaller &&
                      replacement_compare_sizes(request_of(claim), request_of(template)) > 0;
    /* Version 0.9 journaled 1.1Gi in millibytes. */
    CLEANUP_FREE char *before = quantity_restore_units(xstrdup_or_null(earlier));
    return !str_equal(before, current) && (class_differs(claim, template) || is_lowered);
}

/* The name of the pod that the PVC is for, which is the end of its own name. NULL unless it is this
 * template's PVC for one of the desired pods. */
static const char *pod_of_claim(const struct set_view *set, const cJSON *claim, const cJSON *template)
{
    CLEANUP_FREE char *prefix = replacement_claim_name(template, "");
    const char *name = kube_object_name(claim);
    if (!name || !str_starts_with(name, prefix))
        return NULL;
    const char *pod = name + strlen(prefix);
    size_t length = 0;
    int ordinal = -1;
    bool is_ours = neoset_split_pod_name(pod, &length, &ordinal) && length == strlen(set->name) &&
                   str_starts_with(pod, set->name) && spec_has_ordinal(&set->spec, ordinal);
    return is_ours ? pod : NULL;
}

static const char *attributes_of(const cJSON *claim)
{
    const char *name = json_str(claim, "spec", "volumeAttributesClassName");
    return name && *name ? name : NULL;
}

static char *describe_difference(const cJSON *claim, bool with_attributes)
{
    CLEANUP_FREE char *text = replacement_describe_claim(claim);
    return with_attributes ? xasprintf("%s, %sattributes class%s%s", text, attributes_of(claim) ? "" : "no ",
                                       attributes_of(claim) ? " " : "", attributes_of(claim) ?: "")
                           : STEAL(text);
}

/* Changing a PVC's VolumeAttributesClass can cost money or be limited to once in hours. So the controller
 * does not patch it, and the user gets the command to run. */
static void add_attributes_advice(cJSON *item, const struct set_view *set, const cJSON *claim,
                                  const char *wanted)
{
    if (str_equal(json_str(claim, "status", "phase"), "Pending")) {
        json_add_str(item, "advice",
                     "it is Pending, and cannot be patched until it is Bound. If it cannot get a volume, "
                     "delete it to have it recreated");
        return;
    }
    CLEANUP_JSON cJSON *patch = json_new_object();
    json_add_str(json_add_object(patch, "spec"), "volumeAttributesClassName", wanted);
    CLEANUP_FREE char *text = json_print(patch), *word = str_shell_word(text);
    CLEANUP_FREE char *command =
        xasprintf("kubectl patch pvc %s -n %s -p %s", kube_object_name(claim), set->namespace, word);
    json_add_str(item, "patch", command);
}

const char *replacement_lost_attributes(const cJSON *old, const cJSON *claim)
{
    return str_equal(attributes_of(old), attributes_of(claim)) ? NULL : attributes_of(old);
}

cJSON *replacement_differences(const struct set_view *set, const cJSON *object, const cJSON *claims)
{
    CLEANUP_JSON cJSON *effective = json_copy(object);
    (void)replacement_inherit_sizes(effective);
    cJSON *differences = json_new_array();
    JSON_EACH (claim, claims) {
        JSON_EACH (template, kube_claim_templates(effective)) {
            const char *pod = pod_of_claim(set, claim, template), *attributes = attributes_of(template);
            if (!pod)
                continue;
            bool needs_volume =
                replacement_claim_differs(claim, template) && !is_large_enough(claim, template);
            bool needs_patch = attributes && !str_equal(attributes, attributes_of(claim));
            if (!needs_volume && !needs_patch)
                continue;
            CLEANUP_FREE char *has = describe_difference(claim, needs_patch);
            CLEANUP_FREE char *wanted = describe_difference(template, needs_patch);
            cJSON *item = json_new_object();
            json_add_str(item, "name", kube_object_name(claim));
            json_add_str(item, "pod", pod);
            json_add_str(item, "has", has);
            json_add_str(item, "template", wanted);
            if (!needs_volume)
                json_add_bool(item, "patch_only", true);
            /* If the StorageClass differs too, the VolumeAttributesClass may be for the new class's driver,
             * so no patch of the old PVC is advised. */
            if (needs_patch && !class_differs(claim, template))
                add_attributes_advice(item, set, claim, attributes);
            json_append_item(differences, item);
        }
    }
    return differences;
}

/* --- pods ----------------------------------------------------------------------------------------------- */

static const cJSON *find_pod(const struct replacement *replacement, const char *name)
{
    const cJSON *pod = kube_object_find(replacement->pods, name);
    return pod && kube_object_is_controlled_by(pod, replacement->set->uid) ? pod : NULL;
}

static const char *node_of(const cJSON *pod)
{
    const char *node = json_str(pod, "spec", "nodeName");
    return node && *node ? node : NULL;
}

static int ordinal_of(const char *pod)
{
    size_t length = 0;
    int ordinal = -1;
    return neoset_split_pod_name(pod, &length, &ordinal) ? ordinal : -1;
}

static bool mounts(const cJSON *pod, const char *claim)
{
    return JSON_ANY(volume, json_get(pod, "spec", "volumes"),
                    str_equal(json_str(volume, "persistentVolumeClaim", "claimName"), claim));
}

static const struct standing *standing_of(const struct replacement *replacement)
{
    return standings_find(replacement->standings, ordinal_of(replacement->name));
}

/* The controller may count fewer pods as available than their timestamps suggest, for example because it saw
 * one out of service for a short time. Its lower count is then believed. */
static bool status_agrees(const struct replacement *replacement)
{
    return replacement->set->available >= replacement->standings->available;
}

const char *replacement_unavailable(const struct replacement *replacement)
{
    const char *why = standing_of(replacement)->unavailable;
    return why || status_agrees(replacement) ? why : "is not counted as available yet";
}

/* A pod with the primary's label counts as the primary even if it is down, because the label tells where the
 * last writes went. */
static bool is_labelled_primary(const struct set_view *set, const cJSON *pod)
{
    return pod && set->spec.has_primary &&
           selector_matches(set->primary_selector, json_get(pod, "metadata", "labels"));
}

static bool is_on_lost_node(const struct replacement *replacement, const cJSON *pod)
{
    if (!node_of(pod))
        return false;
    if (replacement->node)
        return !kube_object_condition_is_true(replacement->node, "Ready");
    return pod_object_lost_node(pod, replacement->now_us) != NULL;
}

/* --- refusals ------------------------------------------------------------------------------------------- */

static char *refuse_set(const struct replacement *replacement)
{
    const struct set_view *set = replacement->set;
    if (set->is_deleting)
        return xasprintf("NeoSet %s is being deleted, so nothing would recreate the pod", set->name);
    if (cJSON_GetArraySize(kube_claim_templates(replacement->object)) == 0)
        return xasprintf("NeoSet %s has no volumeClaimTemplates. To recreate the pod, delete it", set->name);
    if (!spec_has_ordinal(&set->spec, ordinal_of(replacement->name)))
        return xasprintf("it is not one of the %d replicas of NeoSet %s", set->spec.replicas, set->name);
    if (set->desired < 2)
        return xstrdup("it is the only replica, so it holds the only copy of the data. Scale up first");
    if (set->is_adopting)
        return xasprintf("the adoption of StatefulSet %s is unfinished: run `neosetctl continue -n %s`",
                         set->name, set->namespace);
    return NULL;
}

static char *refuse_controller(const struct replacement *replacement)
{
    const struct set_view *set = replacement->set;
    if (set->away)
        return xasprintf("no neoset-controller is active to recreate it: %s", set->away);
    if (!set_view_is_observed(set))
        return xstrdup("neoset-controller has not seen the NeoSet's newest spec. Check that it runs, and try "
                       "again");
    if (set->is_invalid || set->lacks_room)
        return xasprintf("the NeoSet is stalled: %s", set->message);
    if (set->is_shrink_refused)
        return xstrdup("a claim template requests less than its volumes have, and a new PVC would get the "
                       "old size. Set spec.newVolumesMayBeSmaller: true, or restore the size");
    return NULL;
}

static bool has_terminating_claim(const struct replacement *replacement)
{
    return JSON_ANY(template, kube_claim_templates(replacement->object),
                    kube_object_is_deleting(find_claim(replacement->claims, template, replacement->name)));
}

/* A pod whose volume is lost holds up a rollout for good, so there must be a way to replace it. It is allowed
 * if the rollout is paused and the pod has no node, because that takes nothing down. */
static char *refuse_rollout(const struct replacement *replacement)
{
    const struct set_view *set = replacement->set;
    if (!set->is_rolling && !set->template_waits)
        return NULL;
    /* The replacement has begun. The controller recreates no pod whose PVC is terminating, so the rollout and
     * this command would wait for each other. Every other pod must still be available. */
    if (has_terminating_claim(replacement))
        return NULL;
    const cJSON *pod = find_pod(replacement, replacement->name);
    if (node_of(pod))
        return xasprintf("a rollout is in progress. Finish or undo it first: neosetctl status %s -n %s",
                         set->name, set->namespace);
    return set->is_paused ? NULL
                          : xasprintf("a rollout is in progress. If it waits for this pod, which has no "
                                      "node, pause it first: neosetctl pause %s -n %s",
                                      set->name, set->namespace);
}

static char *refuse_pod(const struct replacement *replacement)
{
    const cJSON *pod = kube_object_find(replacement->pods, replacement->name);
    if (pod && !find_pod(replacement, replacement->name))
        return xasprintf("it does not belong to NeoSet %s", replacement->set->name);
    /* A lost node is reported before the primary's label, because a pod on it cannot give up that label, and
     * the advice to switch over would not help. */
    if (is_on_lost_node(replacement, pod)) {
        CLEANUP_FREE char *remedy = pod_object_node_remedy(pod);
        return xasprintf("its node %s is not Ready, so the pod may still run. If the Node is deleted, wait "
                         "until Kubernetes has removed the pod. Otherwise bring it back or, once it is "
                         "certainly off, %s",
                         node_of(pod), remedy);
    }
    if (is_labelled_primary(replacement->set, pod))
        return xstrdup("it is labelled as the primary, and may hold the only copy of the last writes. Switch "
                       "over to another pod first");
    return NULL;
}

static char *refuse_other_claims(const struct replacement *replacement)
{
    const struct set_view *set = replacement->set;
    JSON_EACH (claim, replacement->claims) {
        JSON_EACH (template, kube_claim_templates(replacement->object)) {
            const char *pod = pod_of_claim(set, claim, template);
            if (!pod || str_equal(pod, replacement->name))
                continue;
            /* The pod of a Lost PVC may still be Ready, and would count as a copy of the data. If it is down,
             * refuse_others() takes care of it. */
            if (str_equal(json_str(claim, "status", "phase"), "Lost") &&
                !standings_find(replacement->standings, ordinal_of(pod))->unavailable)
                return xasprintf(
                    "the PVC %s has lost its volume, so %s holds no copy of the data. Replace that pod first",
                    kube_object_name(claim), pod);
            if (kube_object_is_deleting(claim))
                return xasprintf(
                    "the PVC %s is being deleted too. Finish that first: neosetctl replace %s -n %s",
                    kube_object_name(claim), pod, set->namespace);
        }
    }
    return NULL;
}

/* The desired pods, other than the one to replace. */
struct others {
    const struct standing *first_down; /* the lowest ordinal that is not available */
    int available, primaries, available_primaries;
};

static struct others count_others(const struct replacement *replacement)
{
    const struct set_view *set = replacement->set;
    struct others others = {0};
    for (int index = set->spec.replicas; index-- > 0;) {
        const struct standing *other = standings_find(replacement->standings, set->spec.start + index);
        CLEANUP_FREE char *pod = xasprintf("%s-%d", set->name, set->spec.start + index);
        if (other == standing_of(replacement))
            continue;
        others.first_down = other->down ? other : others.first_down;
        others.available += !other->down;
        others.primaries += is_labelled_primary(set, find_pod(replacement, pod));
        others.available_primaries += other->is_primary && !other->down;
    }
    return others;
}

/* For the case that another pod is down too. An available primary and a majority hold all the data of a
 * replicated database, but not of one with shards. Only the user knows which it is, and must confirm it. */
static char *refuse_beside_another(const struct replacement *replacement, const struct others *others)
{
    const struct set_view *set = replacement->set;
    const struct standing *own = standing_of(replacement), *down = others->first_down;
    if (own->is_healthy || others->primaries != 1 || others->available_primaries != 1 ||
        others->available <= set->spec.replicas / 2)
        return xasprintf("%s-%d %s, and every other pod must be available: neosetctl why %s -n %s", set->name,
                         down->ordinal, down->down, set->name, set->namespace);
    if (set->spec.management == NEOSET_ORDERED_READY && down->ordinal < own->ordinal)
        return xasprintf("%s-%d %s, and under OrderedReady no higher pod is created meanwhile. Repair or "
                         "replace that pod first",
                         set->name, down->ordinal, down->down);
    if (!replacement->others_have_data)
        return xasprintf("%s-%d %s too. The primary and a majority of the pods are available. If they hold "
                         "all the data of %s, which shards would not, confirm that with --others-have-data",
                         set->name, down->ordinal, down->down, replacement->name);
    return NULL;
}

static char *refuse_others(const struct replacement *replacement)
{
    const struct set_view *set = replacement->set;
    struct others others = count_others(replacement);
    char *refusal = others.first_down ? refuse_beside_another(replacement, &others) : NULL;
    if (refusal)
        return refusal;
    if (!status_agrees(replacement))
        return xasprintf("the controller counts only %d of the pods as available, and every other pod must "
                         "be: neosetctl why %s -n %s",
                         (int)set->available, set->name, set->namespace);
    if (set->spec.has_primary && others.available_primaries == 0)
        return xstrdup("no other pod is labelled as the primary, so this one may hold the newest data. Wait "
                       "for a failover, or promote another pod");
    return NULL;
}

/* A matching name is no proof that the PVC is this pod's, and a deletion cannot be undone. So its mounts,
 * owners and labels must agree too. */
static char *refuse_claim(const struct replacement *replacement, const cJSON *claim)
{
    const char *name = kube_object_name(claim);
    const cJSON *pod = find_pod(replacement, replacement->name);
    if (pod && !mounts(pod, name))
        return xasprintf("it does not mount the PVC %s, so its data is elsewhere", name);
    JSON_EACH (other, replacement->pods)
        if (other != pod && mounts(other, name))
            return xasprintf("the pod %s mounts the PVC %s too. Remove that pod first",
                             kube_object_name(other), name);
    JSON_EACH (owner, json_get(claim, "metadata", "ownerReferences")) {
        const char *kind = json_str(owner, "kind");
        if (!str_equal(json_str(owner, "uid"), replacement->set->uid) &&
            (json_bool_or(owner, "controller", false) || IS_ONE_OF(kind, "NeoSet", "StatefulSet")))
            return xasprintf("the PVC %s belongs to %s %s", name, kind, json_str(owner, "name"));
    }
    const cJSON *labels = json_get(replacement->object, "spec", "selector", "matchLabels");
    JSON_EACH (label, labels)
        if (cJSON_IsString(label) &&
            !str_equal(json_str(claim, "metadata", "labels", label->string), label->valuestring))
            return xasprintf("the PVC %s lacks the NeoSet's labels, so it may be another workload's. If it "
                             "is this pod's: kubectl label pvc %s -n %s --overwrite %s=%s",
                             name, name, replacement->set->namespace, label->string, label->valuestring);
    if (!pod && cJSON_GetArraySize(labels) == 0 && !kube_object_is_deleting(claim))
        return xasprintf("neither a pod nor a label shows that the PVC %s is the NeoSet's", name);
    return NULL;
}

/* If a person or an autoresizer has expanded the PVC, the data may not fit into a new one of the template's
 * size. Once the PVC is terminating, a refusal would save nothing. */
static char *refuse_smaller(const struct replacement *replacement, const cJSON *claim, const cJSON *template)
{
    if (kube_object_is_deleting(claim) || !would_shrink(replacement->set, claim, template))
        return NULL;
    CLEANUP_FREE char *has = replacement_describe_claim(claim), *gets = replacement_describe_claim(template);
    return xasprintf(
        "the new PVC (%s) would be smaller than %s (%s), so the data may not fit. Raise the request "
        "in claim template %s, or set spec.newVolumesMayBeSmaller: true",
        gets, kube_object_name(claim), has, kube_object_name(template));
}

static char *refuse_claims(const struct replacement *replacement)
{
    JSON_EACH (template, kube_claim_templates(replacement->object)) {
        const char *volume = json_str(template, "spec", "volumeName");
        if (volume && *volume)
            return xasprintf("claim template %s names the PersistentVolume %s, so no new PVC could be bound",
                             kube_object_name(template), volume);
        const cJSON *claim = find_claim(replacement->claims, template, replacement->name);
        char *refusal = claim ? refuse_claim(replacement, claim) : NULL;
        if (claim && !refusal)
            refusal = refuse_smaller(replacement, claim, template);
        if (refusal)
            return refusal;
    }
    return NULL;
}

char *replacement_refusal(const struct replacement *replacement)
{
    static char *(*const checks[])(const struct replacement *) = {
        refuse_set,          refuse_controller, refuse_pod,   refuse_rollout,
        refuse_other_claims, refuse_others,     refuse_claims};
    char *refusal = NULL;
    for (size_t i = 0; !refusal && i < ARRAY_SIZE(checks); i++)
        refusal = checks[i](replacement);
    return refusal;
}

/* --- the PodDisruptionBudget ---------------------------------------------------------------------------- */

/* The PodDisruptionBudget that selects the pod, or NULL if none or several do. An empty selector selects
 * every pod. */
static cJSON *find_budget(const cJSON *budgets, const cJSON *pod)
{
    cJSON *found = NULL;
    JSON_EACH_MUTABLE (budget, budgets) {
        const cJSON *selector = json_get(budget, "spec", "selector");
        bool is_empty = selector && cJSON_GetArraySize(json_get(selector, "matchLabels")) == 0 &&
                        cJSON_GetArraySize(json_get(selector, "matchExpressions")) == 0;
        if (!is_empty && !selector_matches(selector, json_get(pod, "metadata", "labels")))
            continue;
        if (found)
            return NULL;
        found = budget;
    }
    return found;
}

bool replacement_counts_as_down(const struct replacement *replacement)
{
    const cJSON *pod = find_pod(replacement, replacement->name);
    const struct budget budget = {.object = pod ? find_budget(replacement->budgets, pod) : NULL};
    if (!budget.object || json_int64_or(json_get(budget.object, "status"), "disruptionsAllowed", 0) > 0)
        return false;
    if (budget_is_exceeded(&budget))
        return replacement->others_have_data && !standing_of(replacement)->is_healthy;
    return standing_of(replacement)->unavailable && budget_lists(&budget, replacement->name, NULL) &&
           str_equal(kube_object_name(budget.object), replacement->set->budget);
}
