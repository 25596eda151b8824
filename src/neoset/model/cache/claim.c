/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads a PVC into its cached object (object.h). */
#include "neoset/model/cache/object_read.h"

#include "neoset/model/rules/selector.h"
#include "volume/claim_protection.h"
#include "volume/decide/recover.h"
#include "volume/full_pool.h"

static void read_volume(struct cached_claim *cached, const cJSON *object)
{
    cached->request = xstrdup_or_null(growth_request(object));
    if (cached->request)
        (void)quantity_parse(cached->request, strlen(cached->request), &cached->request_value, NULL);
    cached->class = intern_get(cached->pool, volume_class_of(object));
    CLEANUP_FREE char *attributes = volume_attributes_of(object);
    cached->attributes = intern_get(cached->pool, attributes);
    cached->phase = intern_get(cached->pool, json_str(object, "status", "phase"));
    cached->capacity = intern_get(cached->pool, json_str(object, "status", "capacity", "storage"));
    cached->resize_error = growth_said(object, NULL, 0);
    cached->growth = (uint8_t)growth_of(object, 0);
    cached->is_others_request = recover_is_others_request(object);
    const struct pool_attempt attempt = pool_attempt_of(object);
    cached->attempted_size = intern_get(cached->pool, attempt.size);
    cached->attempted_us = attempt.since_us;
}

struct cached_claim *cached_claim_make(struct intern *pool, const cJSON *object)
{
    const cJSON *metadata = json_get(object, "metadata");
    const char *name = json_str(metadata, "name");
    if (!name || !*name)
        return NULL;
    struct cached_claim *cached = xcalloc(1, sizeof(*cached));
    cached->pool = pool;
    cached->namespace = intern_get(pool, json_str(metadata, "namespace"));
    cached->name = xstrdup(name);
    cached->uid = xstrdup_or_null(json_str(metadata, "uid"));
    cached->version = xstrdup_or_null(json_str(metadata, "resourceVersion"));
    cached->deleting = json_str(metadata, "deletionTimestamp") != NULL;
    cached->created_us = object_read_time(json_str(metadata, "creationTimestamp"));
    cached->controller_uid = intern_get(pool, kube_object_controller_uid(object));
    const cJSON *owners = json_get(metadata, "ownerReferences");
    cached->set_owner_uid = intern_get(pool, json_str(object_find_item(owners, "kind", "NeoSet"), "uid"));
    const cJSON *pod = object_find_item(owners, "kind", "Pod");
    CLEANUP_FREE char *suffix = json_str(pod, "name") ? xasprintf("-%s", json_str(pod, "name")) : NULL;
    cached->pod_owner_uid = intern_get(pool, json_str(pod, "uid"));
    cached->is_owned_by_its_pod = cached->pod_owner_uid && suffix && str_ends_with(name, suffix);
    CLEANUP_FREE char *labels = labels_print(json_get(metadata, "labels"));
    cached->labels = intern_get(pool, labels);
    CLEANUP_JSON cJSON *missing = claim_protection_missing(object);
    CLEANUP_FREE char *unprotected = missing ? json_print(missing) : NULL;
    cached->unprotected = intern_get(pool, unprotected);
    read_volume(cached, object);
    return cached;
}

void cached_claim_free(struct cached_claim *cached)
{
    if (!cached)
        return;
    intern_put(cached->pool, cached->namespace);
    intern_put(cached->pool, cached->controller_uid);
    intern_put(cached->pool, cached->set_owner_uid);
    intern_put(cached->pool, cached->pod_owner_uid);
    intern_put(cached->pool, cached->labels);
    intern_put(cached->pool, cached->unprotected);
    intern_put(cached->pool, cached->class);
    intern_put(cached->pool, cached->attributes);
    intern_put(cached->pool, cached->phase);
    intern_put(cached->pool, cached->capacity);
    intern_put(cached->pool, cached->attempted_size);
    free(cached->resize_error);
    free(cached->name);
    free(cached->uid);
    free(cached->version);
    free(cached->request);
    free(cached);
}
