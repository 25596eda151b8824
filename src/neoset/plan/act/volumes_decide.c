/* SPDX-License-Identifier: Apache-2.0
 *
 * Asks src/volume/decide which PVCs to expand. It reads JSON, so the cached objects are turned back into
 * that. */
#include "base/json_make.h"
#include "neoset/model/cache/object_read.h"
#include "neoset/plan/act/volumes_internal.h"

static cJSON *set_json(const struct cached_set *set)
{
    cJSON *templates = json_new_array();
    EACH (claim_template, set->claim_templates, set->claim_template_count) {
        cJSON *template = object_parse(claim_template->text);
        if (template)
            json_append_item(templates, template);
    }
    return json_make("{metadata: {name: %s, namespace: %s}, spec: {volumeClaimTemplates: %p}}", set->name,
                     set->namespace, templates);
}

static cJSON *claim_json(const struct cached_claim *claim)
{
    cJSON *resources = claim->request ? json_make("{requests: {storage: %s}}", claim->request) : NULL;
    /* volume_attributes_of() gives the same list of attributes back. */
    cJSON *spec = json_make("{storageClassName: %p, volumeAttributesClassName: %p, resources: %p}",
                            json_optional_str(claim->class), json_optional_str(claim->attributes), resources);
    cJSON *capacity = claim->capacity ? json_make("{storage: %s}", claim->capacity) : NULL;
    cJSON *status = json_make("{phase: %p, capacity: %p}", json_optional_str(claim->phase), capacity);
    return json_make("{metadata: {name: %s, uid: %s, resourceVersion: %s}, spec: %p, status: %p}",
                     claim->name, claim->uid ?: "", claim->version ?: "", spec, status);
}

/* One of our pods, with the PVCs that it uses. */
static cJSON *pod_json(const struct plan *plan, const struct slot *slot)
{
    cJSON *volumes = json_new_array();
    EACH (claim_template, plan->set->claim_templates, plan->set->claim_template_count) {
        CLEANUP_FREE char *name = body_claim_name(plan->set, claim_template, slot->ordinal);
        json_append_item(volumes, json_make("{persistentVolumeClaim: {claimName: %s}}", name));
    }
    return json_make("{metadata: {name: %s}, spec: {volumes: %p}}", slot->pod->name, volumes);
}

/* The controller does not read StorageClasses. The API server rejects what a class does not allow. */
void volumes_decide(const struct plan *plan, struct volume_decision *ret)
{
    const struct neoset_snapshot *snapshot = plan->snapshot;
    CLEANUP_JSON cJSON *desired = set_json(plan->set);
    json_add_int64(json_get(desired, "spec"), "replicas", plan->spec->replicas);
    json_add_int64(json_add_object(json_get(desired, "spec"), "ordinals"), "start", plan->spec->start);
    CLEANUP_JSON cJSON *claims = json_new_array();
    CLEANUP_JSON cJSON *others = json_new_array();
    CLEANUP_JSON cJSON *pods = json_new_array();
    for (size_t i = 0; i < snapshot->claim_count; i++)
        if (volumes_is_ours(plan, snapshot->claims[i]))
            json_append_item(claims, claim_json(snapshot->claims[i]));
    for (size_t i = 0; i < snapshot->rival_count; i++)
        json_append_item(others, set_json(snapshot->rivals[i]));
    EACH (slot, plan->slots, plan->slot_count)
        if (snapshot->rival_count > 0 && slot_is_ours(slot))
            json_append_item(pods, pod_json(plan, slot));
    volume_decide_claims(
        &(struct volume_input){.desired = desired, .claims = claims, .others = others, .pods = pods}, ret);
}
