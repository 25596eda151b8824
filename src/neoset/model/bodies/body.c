/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/bodies/body.h"

#include "base/json_make.h"
#include "base/time_text.h"
#include "kube/manifest.h"
#include "neoset/model/rules/completion.h"
#include "neoset/model/rules/defaults.h"
#include "volume/claim_protection.h"

char *body_claim_name(const struct cached_set *set, const struct claim_template *template, int ordinal)
{
    return xasprintf("%s-%s-%d", template->name, set->name, ordinal);
}

char *body_pod_name(const struct cached_set *set, int ordinal)
{
    return xasprintf("%s-%d", set->name, ordinal);
}

cJSON *body_owner_set(const struct cached_set *set, bool controller)
{
    return kube_owner_reference(KUBE_NEOSET, set->name, set->uid, controller);
}

cJSON *body_owner_pod(const struct cached_pod *pod)
{
    return kube_owner_reference(KUBE_POD, pod->name, pod->uid, false);
}

cJSON *body_owners(cJSON *adopt, const char *release)
{
    cJSON *gone = release ? json_make("{$patch: delete, uid: %s}", release) : NULL;
    return json_make("{metadata: {ownerReferences: [%p, %p]}}", adopt, gone);
}

cJSON *body_parse(const char *text)
{
    cJSON *tree = NULL;
    if (text && json_parse(text, strlen(text), &tree, NULL) == 0 && cJSON_IsObject(tree))
        return tree;
    json_delete(tree);
    return json_new_object();
}

static void add_identity(cJSON *labels, const struct cached_set *set, const char *revision, int ordinal)
{
    CLEANUP_FREE char *pod_name = body_pod_name(set, ordinal);
    CLEANUP_FREE char *index = xasprintf("%d", ordinal);
    json_set_str(labels, NEOSET_REVISION_LABEL, revision);
    json_set_str(labels, NEOSET_INDEX_LABEL, index);
    json_set_str(labels, NEOSET_POD_NAME_LABEL, pod_name);
}

void body_restore_identity(cJSON *labels, const struct cached_pod *pod)
{
    if (!pod->lacks_identity)
        return;
    json_set_str(labels, NEOSET_INDEX_LABEL, strrchr(pod->name, '-') + 1);
    json_set_str(labels, NEOSET_POD_NAME_LABEL, pod->name);
}

void body_add_gate(cJSON *spec, const char *type)
{
    cJSON *gates = json_get(spec, "readinessGates");
    if (JSON_ANY(gate, gates, str_equal(json_str(gate, "conditionType"), type)))
        return;
    if (!cJSON_IsArray(gates)) {
        json_remove(spec, "readinessGates");
        gates = json_add_array(spec, "readinessGates");
    }
    json_append_item(gates, json_make("{conditionType: %s}", type));
}

/* A PVC replaces the pod volume that has its volumeClaimTemplate's name. */
static void add_claim_volumes(cJSON *spec, const struct cached_set *set, int ordinal)
{
    if (set->claim_template_count == 0)
        return;
    cJSON *volumes = json_new_array();
    EACH (claim_template, set->claim_templates, set->claim_template_count) {
        CLEANUP_FREE char *claim = body_claim_name(set, claim_template, ordinal);
        json_append_item(volumes, json_make("{name: %s, persistentVolumeClaim: {claimName: %s}}",
                                            claim_template->name, claim));
    }
    JSON_EACH (own, json_get(spec, "volumes")) {
        const char *name = json_str(own, "name");
        if (!ANY(claim, set->claim_templates, set->claim_template_count, str_equal(claim->name, name)))
            json_append_item(volumes, json_copy(own));
    }
    json_set_item(spec, "volumes", volumes);
}

/* The members of ObjectMeta that a pod does not get from its template. */
static bool is_set_per_pod(const char *key)
{
    return IS_ONE_OF(key, "name", "generateName", "namespace", "selfLink", "uid", "resourceVersion",
                     "generation", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds",
                     "ownerReferences", "managedFields");
}

/* Copies labels, annotations and finalizers. Unknown fields are copied too, so that the API server reports
 * typos. */
static void add_metadata(cJSON *metadata, const cJSON *of_template)
{
    JSON_EACH (member, of_template)
        if (member->string && !is_set_per_pod(member->string))
            json_set_item(metadata, member->string, json_copy(member));
}

cJSON *body_pod_from_template(const struct cached_set *set, const char *template_text, const char *name)
{
    CLEANUP_JSON cJSON *template = body_parse(template_text);
    /* The API server may reject a pod for a field that is null or an empty list. If the user then removed
     * that field, the template would still count as the same revision, and the rollout would stay stuck. So
     * such fields are never sent. */
    defaults_drop_empty(template);
    cJSON *pod = kube_manifest(KUBE_POD, set->namespace, name);
    cJSON *metadata = json_get(pod, "metadata");
    add_metadata(metadata, json_get(template, "metadata"));
    json_append_item(json_add_array(metadata, "ownerReferences"), body_owner_set(set, true));
    const cJSON *template_spec = json_get(template, "spec");
    cJSON *spec = cJSON_IsObject(template_spec) ? json_copy(template_spec) : json_new_object();
    json_add_item(pod, "spec", spec);
    return pod;
}

cJSON *body_pod(const struct cached_set *set, const char *template_text, const char *revision, int ordinal,
                const char *name)
{
    CLEANUP_FREE char *own_name = body_pod_name(set, ordinal);
    cJSON *pod = body_pod_from_template(set, template_text, name ?: own_name);
    cJSON *spec = json_get(pod, "spec");
    /* The name is fixed. But Istio and Cilium name a pod's workload by its owner only if this is set too. */
    CLEANUP_FREE char *prefix = xasprintf("%s-", set->name);
    json_add_str(json_get(pod, "metadata"), "generateName", prefix);
    add_identity(json_ensure_object(json_get(pod, "metadata"), "labels"), set, revision, ordinal);
    json_set_str(spec, "hostname", own_name);
    json_remove(spec, "subdomain");
    if (*set->service_name)
        json_add_str(spec, "subdomain", set->service_name);
    add_claim_volumes(spec, set, ordinal);
    if (!set->spec.no_gate)
        body_add_gate(spec, NEOSET_GATE);
    return pod;
}

void body_drop_owner_block(cJSON *pod)
{
    JSON_EACH_MUTABLE (owner, json_get(pod, "metadata", "ownerReferences"))
        json_remove(owner, "blockOwnerDeletion");
}

cJSON *body_claim(const struct cached_set *set, const struct claim_template *template, int ordinal)
{
    CLEANUP_JSON cJSON *tree = body_parse(template->text);
    CLEANUP_FREE char *name = body_claim_name(set, template, ordinal);
    cJSON *claim = kube_manifest(KUBE_CLAIM, set->namespace, name);
    cJSON *metadata = json_get(claim, "metadata");
    const cJSON *annotations = json_get(tree, "metadata", "annotations");
    if (cJSON_IsObject(annotations))
        json_add_item(metadata, "annotations", json_copy(annotations));
    claim_protection_add(claim);
    const cJSON *labels = json_get(tree, "metadata", "labels");
    cJSON *all = cJSON_IsObject(labels) ? json_copy(labels) : json_new_object();
    json_add_item(metadata, "labels", all);
    CLEANUP_JSON cJSON *match = body_parse(set->match_labels);
    JSON_EACH (label, match)
        json_set_item(all, label->string, json_copy(label));
    static const char *const lists[] = {"finalizers", "ownerReferences"};
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        const cJSON *list = json_get(tree, "metadata", lists[i]);
        if (cJSON_IsArray(list))
            json_add_item(metadata, lists[i], json_copy(list));
    }
    cJSON *owners = json_get(metadata, "ownerReferences");
    if (set->spec.delete_claims_with_set)
        json_append_item(owners ?: json_add_array(metadata, "ownerReferences"), body_owner_set(set, false));
    const cJSON *spec = json_get(tree, "spec");
    json_add_item(claim, "spec", cJSON_IsObject(spec) ? json_copy(spec) : json_new_object());
    return claim;
}

static char *gate_text(const char *update, const cJSON *witness)
{
    CLEANUP_JSON cJSON *message =
        update ? json_make("{update: %s, containers: %p}", update, json_copy(witness)) : json_new_object();
    return json_print_sorted(message);
}

static cJSON *gate_body(const struct cached_pod *pod, const char *status, const char *reason,
                        const char *message, int64_t wall_us)
{
    char now[TIME_TEXT_SIZE];
    time_format_seconds(wall_us, now);
    bool changes = pod->gate != (str_equal(status, "True") ? IS_TRUE : IS_FALSE);
    return json_make(
        "{status: {conditions: [{type: %s, status: %s, reason: %s, message: %s, lastTransitionTime: %p}]}}",
        NEOSET_GATE, status, reason, message, changes ? json_new_str(now) : NULL);
}

cJSON *body_open_gate(const struct cached_pod *pod, const char *update, const cJSON *witness, int64_t wall_us)
{
    CLEANUP_FREE char *message = gate_text(update, witness);
    const char *reason = "InService";
    if (update)
        reason = completion_is_acknowledged(pod) ? NEOSET_GATE_ACKNOWLEDGED : "Updated";
    return gate_body(pod, "True", reason, message, wall_us);
}

cJSON *body_unknown_gate(const struct cached_pod *pod, int64_t wall_us)
{
    return gate_body(pod, "Unknown", "Verifying", "{}", wall_us);
}

cJSON *body_close_gate(const struct cached_pod *pod, bool is_verified, const char *revision, int64_t wall_us)
{
    CLEANUP_JSON cJSON *why = json_make("{target: %s}", revision);
    /* Closing the gate overwrites the witness or acknowledgement of the pod's last update. A restarted
     * controller could not verify that update again, so the message says that it was verified. */
    if (is_verified && pod->state && pod->state->step)
        json_add_str(why, "verified", pod->state->step);
    CLEANUP_FREE char *message = json_print_sorted(why);
    return gate_body(pod, "False", "Updating", message, wall_us);
}

/* Adds a container to a strategic merge patch. */
static cJSON *add_container(cJSON *body, bool is_init, const char *name)
{
    const char *key = is_init ? "initContainers" : "containers";
    cJSON *spec = json_ensure_object(body, "spec"), *container = json_make("{name: %s}", name);
    json_append_item(json_get(spec, key) ? json_get(spec, key) : json_add_array(spec, key), container);
    return container;
}

static void add_state(cJSON *metadata, const struct in_place_state *state)
{
    CLEANUP_FREE char *text = in_place_state_print(state);
    json_set_str(json_ensure_object(metadata, "annotations"), NEOSET_STATE_ANNOTATION, text);
}

cJSON *body_update(const struct template_diff *diff, const char *revision, const struct in_place_state *state)
{
    cJSON *body = json_make("{metadata: {labels: %p, annotations: %p}}", json_copy(diff->labels),
                            json_copy(diff->annotations));
    cJSON *metadata = json_get(body, "metadata");
    json_set_str(json_get(metadata, "labels"), NEOSET_REVISION_LABEL, revision);
    add_state(metadata, state);
    EACH (image, diff->images, diff->image_count)
        json_add_str(add_container(body, image->role != ROLE_CONTAINER, image->container), "image",
                     image->to);
    return body;
}

cJSON *body_announcement(const struct in_place_state *state)
{
    cJSON *body = json_new_object();
    add_state(json_add_object(body, "metadata"), state);
    return body;
}

/* The patch carries the pod's generation for the case that its response is lost. Every change of a pod's spec
 * raises the generation, so an unchanged one tells step_resolve_resize() that the patch was not applied. */
cJSON *body_resize(const struct cached_pod *pod, const struct container_resize *resizes, size_t count)
{
    cJSON *body = json_make("{metadata: {generation: %jd}}", pod->generation); /* for the resolver */
    EACH (resize, resizes, count) {
        const struct cached_container *live = cached_pod_container(pod, resize->container);
        if (!resources_equal(&resize->from, &resize->to))
            json_add_item(add_container(body, !live || live->sidecar, resize->container), "resources",
                          resources_json(&resize->to, &resize->from));
    }
    return body;
}
