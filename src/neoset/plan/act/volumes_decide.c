/* SPDX-License-Identifier: Apache-2.0
 *
 * Asks src/volume/decide which PVCs to expand. It reads JSON, so the cached objects are turned back into
 * that. */
#include "neoset/plan/act/volumes_internal.h"

static cJSON *named(const char *name, cJSON **ret_metadata)
{
    cJSON *object = json_new_object();
    *ret_metadata = json_add_object(object, "metadata");
    json_add_str(*ret_metadata, "name", name);
    return object;
}

static cJSON *set_json(const struct cached_set *set)
{
    cJSON *metadata = NULL;
    cJSON *object = named(set->name, &metadata);
    json_add_str(metadata, "namespace", set->namespace);
    cJSON *templates = json_add_array(json_add_object(object, "spec"), "volumeClaimTemplates");
    EACH (claim_template, set->claim_templates, set->claim_template_count) {
        cJSON *template = NULL;
        const char *text = claim_template->text;
        if (json_parse(text, strlen(text), &template, NULL) == 0)
            json_append_item(templates, template);
    }
    return object;
}

static cJSON *claim_json(const struct cached_claim *claim)
{
    cJSON *metadata = NULL;
    cJSON *object = named(claim->name, &metadata);
    json_add_str(metadata, "uid", claim->uid ? claim->uid : "");
    json_add_str(metadata, "resourceVersion", claim->version ? claim->version : "");
    cJSON *spec = json_add_object(object, "spec");
    if (claim->class)
        json_add_str(spec, "storageClassName", claim->class);
    if (claim->attributes) /* volume_attributes_of() gives the same list back */
        json_add_str(spec, "volumeAttributesClassName", claim->attributes);
    if (claim->request)
        json_add_str(json_add_object(json_add_object(spec, "resources"), "requests"), "storage",
                     claim->request);
    cJSON *status = json_add_object(object, "status");
    if (claim->phase)
        json_add_str(status, "phase", claim->phase);
    if (claim->capacity)
        json_add_str(json_add_object(status, "capacity"), "storage", claim->capacity);
    return object;
}

/* Our pods, with the PVCs that they use. */
static void add_pods(const struct plan *plan, cJSON *pods)
{
    EACH (slot, plan->slots, plan->slot_count) {
        if (!slot_is_ours(slot))
            continue;
        cJSON *metadata = NULL;
        cJSON *pod = named(slot->pod->name, &metadata);
        cJSON *all = json_add_array(json_add_object(pod, "spec"), "volumes");
        EACH (claim_template, plan->set->claim_templates, plan->set->claim_template_count) {
            CLEANUP_FREE char *name = body_claim_name(plan->set, claim_template, slot->ordinal);
            cJSON *volume = json_new_object();
            json_add_str(json_add_object(volume, "persistentVolumeClaim"), "claimName", name);
            json_append_item(all, volume);
        }
        json_append_item(pods, pod);
    }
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
    if (snapshot->rival_count > 0)
        add_pods(plan, pods);
    volume_decide_claims(
        &(struct volume_input){.desired = desired, .claims = claims, .others = others, .pods = pods}, ret);
}
