/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads a ControllerRevision into its cached object (object.h). */
#include "neoset/model/cache/object_read.h"

#include "base/redact.h"
#include "control/cause.h"
#include "control/change.h"
#include "journal/history.h"
#include "neoset/model/observed/admission.h"
#include "neoset/model/rules/defaults.h"
#include "neoset/model/rules/selector.h"

static uint64_t release_hash(const struct cached_revision *cached, const cJSON *template)
{
    if (!json_get(template, "metadata", "annotations", NEOSET_RESTARTED_AT))
        return text_hash64(cached->template_digest);
    CLEANUP_JSON cJSON *without = json_copy(template);
    json_remove(json_get(without, "metadata", "annotations"), NEOSET_RESTARTED_AT);
    char digest[sizeof(cached->template_digest)];
    defaults_digest_template(without, digest);
    return text_hash64(digest);
}

static void read_template(struct cached_revision *cached, const cJSON *object)
{
    const cJSON *template = json_get(object, "data", "spec", "template");
    if (!cJSON_IsObject(template))
        return;
    CLEANUP_JSON cJSON *copy = json_copy(template);
    json_remove(copy, "$patch");
    cached->template_text = json_print(copy);
    defaults_digest_template(copy, cached->template_digest);
    cached->release_hash = release_hash(cached, copy);
    cached->is_v1 = !kube_object_annotation(object, NEOSET_COMPARISON_ANNOTATION);
    const cJSON *containers = json_get(copy, "spec", "containers");
    const cJSON *first = cJSON_IsArray(containers) ? containers->child : NULL;
    cached->images = admission_images(copy, copy);
    cached->first_image = redact_image(json_str(first, "image"));
    cached->first_container = xstrdup_or_null(json_str(first, "name"));
}

struct cached_revision *cached_revision_make(struct intern *pool, const cJSON *object)
{
    const cJSON *metadata = json_get(object, "metadata");
    const char *name = json_str(metadata, "name");
    if (!name || !*name)
        return NULL;
    struct cached_revision *cached = xcalloc(1, sizeof(*cached));
    cached->pool = pool;
    cached->namespace = intern_get(pool, json_str(metadata, "namespace"));
    cached->name = xstrdup(name);
    cached->uid = xstrdup_or_null(json_str(metadata, "uid"));
    cached->version = xstrdup_or_null(json_str(metadata, "resourceVersion"));
    cached->number = json_int64_or(object, "revision", 0);
    cached->created_us = object_read_time(json_str(metadata, "creationTimestamp"));
    cached->deleting = json_str(metadata, "deletionTimestamp") != NULL;
    cached->owner_uid = intern_get(pool, kube_object_controller_uid(object));
    if (!cached->owner_uid) {
        CLEANUP_FREE char *labels = labels_print(json_get(metadata, "labels"));
        cached->labels = intern_get(pool, labels);
    }
    cached->applied_us =
        MAX(cached->created_us, object_read_time(kube_object_annotation(object, NEOSET_REUSED_ANNOTATION)));
    cached->release = intern_get(pool, kube_object_annotation(object, NEOSET_RELEASE_ANNOTATION));
    cached->chart = intern_get(pool, kube_object_annotation(object, HISTORY_CHART_ANNOTATION));
    const char *cause = kube_object_annotation(object, CHANGE_CAUSE_ANNOTATION);
    CLEANUP_FREE char *redacted = cause ? cause_redact(cause) : NULL;
    cached->cause = intern_get(pool, redacted);
    JSON_EACH (entry, json_get(metadata, "managedFields"))
        if (json_get(entry, "fieldsV1", "f:revision"))
            cached->written_us = object_read_time(json_str(entry, "time"));
    read_template(cached, object);
    return cached;
}

void cached_revision_free(struct cached_revision *cached)
{
    if (!cached)
        return;
    intern_put(cached->pool, cached->namespace);
    intern_put(cached->pool, cached->owner_uid);
    intern_put(cached->pool, cached->labels);
    intern_put(cached->pool, cached->release);
    intern_put(cached->pool, cached->chart);
    intern_put(cached->pool, cached->cause);
    free(cached->name);
    free(cached->uid);
    free(cached->version);
    free(cached->template_text);
    free(cached->first_image);
    free(cached->first_container);
    json_delete(cached->images);
    free(cached);
}
