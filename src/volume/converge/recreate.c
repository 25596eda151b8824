/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/converge/recreate.h"

#include "base/json_make.h"
#include "control/step.h"
#include "kube/object.h"
#include "kube/spec_lists.h"
#include "volume/backup.h"
#include "volume/quantity.h"
#include "volume/replicas.h"
#include "volume/survey.h"

enum { SIZES_MAX = 1 << 16 };

static const char *name_of(const cJSON *template)
{
    return json_str(template, "metadata", "name");
}

static const cJSON *find_template(const cJSON *set, const char *name)
{
    return JSON_FIND(template, kube_claim_templates(set), name && str_equal(name_of(template), name));
}

const char *recreate_size(const cJSON *template)
{
    const cJSON *node = volume_request(template);
    return cJSON_IsString(node) ? node->valuestring : NULL;
}

static void put_size(cJSON *template, const cJSON *size)
{
    cJSON *resources = json_ensure_object(json_ensure_object(template, "spec"), "resources");
    json_set_item(json_ensure_object(resources, "requests"), "storage", json_copy(size));
}

static bool is_larger(const cJSON *size, const cJSON *than)
{
    struct quantity a, b;
    return quantity_of(size, &a) && (!than || (quantity_of(than, &b) && quantity_compare(&a, &b) > 0));
}

static void take_sizes(cJSON *set, const cJSON *declared, bool only_larger)
{
    JSON_EACH_MUTABLE (template, kube_claim_templates(set)) {
        const cJSON *size = volume_request(find_template(declared, name_of(template)));
        if (size && (!only_larger || is_larger(size, volume_request(template))))
            put_size(template, size);
    }
}

void recreate_put_sizes(cJSON *set, const cJSON *declared)
{
    take_sizes(set, declared, false);
}

void recreate_hold_back(cJSON *set, const cJSON *live)
{
    cJSON *spec = json_get(set, "spec"), *policy = json_get(spec, "persistentVolumeClaimRetentionPolicy");
    const cJSON *live_spec = json_get(live, "spec");
    recreate_put_sizes(set, live);
    int64_t replicas = replicas_of(live);
    if (json_int64_or(spec, "replicas", 0) > replicas)
        json_set_item(spec, "replicas", json_new_int64(replicas));
    int64_t start = replicas_first_ordinal(live);
    if (spec && replicas_first_ordinal(set) != start) {
        json_remove(spec, "ordinals");
        json_add_int64(json_add_object(spec, "ordinals"), "start", start);
    }
    if (str_equal(json_str(policy, "whenDeleted"), "Delete") &&
        !str_equal(json_str(live_spec, "persistentVolumeClaimRetentionPolicy", "whenDeleted"), "Delete"))
        json_set_str(policy, "whenDeleted", "Retain");
}

void recreate_raise_sizes(cJSON *set, const cJSON *declared)
{
    take_sizes(set, declared, true);
}

bool recreate_has_sizes(const cJSON *set, const cJSON *declared)
{
    CLEANUP_JSON cJSON *raised = json_copy(set);
    recreate_raise_sizes(raised, declared);
    return json_equal(raised, set);
}

char *recreate_sizes_text(const cJSON *set)
{
    struct buf text = BUF_INIT(SIZES_MAX);
    JSON_EACH (template, kube_claim_templates(set)) {
        const cJSON *node = volume_request(template);
        CLEANUP_FREE char *number = node && !cJSON_IsString(node) ? json_print(node) : NULL;
        const char *size = recreate_size(template) ?: number ?: "?";
        buf_addf(&text, "%s%s=%s", text.length > 0 ? "," : "", name_of(template) ?: "?", size);
    }
    return quantity_restore_units(buf_take(&text));
}

bool recreate_take_sizes(cJSON *set, const char *text)
{
    int count = 0;
    CLEANUP_FREE char *words = xstrdup(text);
    char *rest = NULL;
    for (char *word = strtok_r(words, ",", &rest); word; word = strtok_r(NULL, ",", &rest)) {
        char *size = strchr(word, '=');
        if (!size)
            return false;
        *size++ = '\0';
        cJSON *template = (cJSON *)find_template(set, word);
        if (!template)
            return false;
        CLEANUP_JSON cJSON *node = json_new_str(size);
        put_size(template, node);
        count++;
    }
    return count > 0 && count == cJSON_GetArraySize(kube_claim_templates(set));
}

cJSON *recreate_swapped(const cJSON *desired, const cJSON *live)
{
    cJSON *swapped = json_copy(desired);
    cJSON *metadata = json_ensure_object(swapped, "metadata");
    json_remove(swapped, "status");
    json_remove(metadata, "managedFields");
    json_remove(metadata, "creationTimestamp");
    json_remove(metadata, "resourceVersion");
    json_set_str(metadata, "uid", kube_object_uid(live));
    json_set_str(metadata, "namespace", kube_object_namespace(live));
    json_set_item(json_ensure_object(swapped, "spec"), "volumeClaimTemplates",
                  json_copy(kube_claim_templates(live)));
    return swapped;
}

cJSON *recreate_dry_run_body(const cJSON *manifest, int tries)
{
    static const char letters[] = "xyzabcdefghijklmnopqrstuvw";
    cJSON *trial = backup_as_new(manifest);
    CLEANUP_FREE char *name = xstrdup(kube_object_name(manifest));
    char *last = name + strlen(name) - 1;
    char was = *last;
    *last = letters[(size_t)tries % (sizeof(letters) - 1)];
    if (*last == was)
        *last = letters[(size_t)(tries + 13) % (sizeof(letters) - 1)];
    json_set_str(json_get(trial, "metadata"), "name", name);
    return trial;
}

/* Whether a partition keeps pods on an older template, so that the recreation needs two steps
 * (recreate.h). */
static bool is_canary(const cJSON *backup)
{
    const cJSON *manifest = backup_manifest(backup);
    CLEANUP_JSON cJSON *again = backup_recreation(backup);
    const cJSON *strategy = json_get(again, "spec", "updateStrategy");
    const char *current = json_str(manifest, "status", "currentRevision");
    const char *update = json_str(manifest, "status", "updateRevision");
    bool has_newer = !str_equal(current, update) ||
                     !json_equal(json_get(again, "spec", "template"), json_get(manifest, "spec", "template"));
    return str_equal(json_str(strategy, "type"), "RollingUpdate") &&
           json_int64_or(json_get(strategy, "rollingUpdate"), "partition", 0) > 0 && current && update &&
           has_newer;
}

/* The revision that a two-step recreation starts with (recreate.h). */
static const char *first_revision(const cJSON *backup)
{
    return json_str(backup_manifest(backup), "status", "currentRevision");
}

/* That revision's pod template, or NULL if the revision is gone. The caller frees it. */
static cJSON *first_template(const cJSON *backup, const cJSON *revisions)
{
    const cJSON *revision = kube_object_find(revisions, first_revision(backup));
    const cJSON *found = json_get(revision, "data", "spec", "template");
    cJSON *template = found ? json_copy(found) : NULL;
    json_remove(template, "$patch");
    return template;
}

cJSON *recreate_body(const cJSON *backup, const cJSON *revisions, const char **ret_missing)
{
    cJSON *body = backup_recreation(backup);
    *ret_missing = NULL;
    if (!is_canary(backup))
        return body;
    cJSON *template = first_template(backup, revisions);
    if (!template) {
        *ret_missing = first_revision(backup);
        json_delete(body);
        return NULL;
    }
    cJSON *spec = json_get(body, "spec");
    json_set_item(spec, "template", template);
    json_set_item(spec, "updateStrategy", json_make("{type: OnDelete}"));
    return body;
}

bool recreate_is_half(const cJSON *set, const cJSON *backup)
{
    /* Without the step annotation, OnDelete is the choice of the user who created the StatefulSet. */
    return is_canary(backup) && kube_object_annotation(set, STEP_ANNOTATION) &&
           str_equal(json_str(set, "spec", "updateStrategy", "type"), "OnDelete");
}

static void add_replaced(cJSON *spec, const char *key, const cJSON *from)
{
    cJSON *copy = json_copy(json_get(from, key));
    json_set_str(copy, "$patch", "replace");
    json_add_item(spec, key, copy);
}

cJSON *recreate_second(const cJSON *set, const cJSON *backup, const cJSON *revisions)
{
    CLEANUP_JSON cJSON *whole = backup_recreation(backup);
    CLEANUP_JSON cJSON *was = first_template(backup, revisions);
    cJSON *template = json_get(whole, "spec", "template");
    const cJSON *live = json_get(set, "spec", "template");
    if (cJSON_IsObject(template) && cJSON_IsObject(was) && cJSON_IsObject(live))
        json_carry(template, was, live);
    cJSON *body = json_new_object();
    cJSON *spec = json_add_object(body, "spec");
    add_replaced(spec, "template", json_get(whole, "spec"));
    add_replaced(spec, "updateStrategy", json_get(whole, "spec"));
    return body;
}

static const cJSON *managers_of(const cJSON *backup)
{
    const cJSON *managers = json_get(backup_manifest(backup), "metadata", "managedFields");
    return cJSON_IsArray(managers) && managers->child ? managers : NULL;
}

bool recreate_needs_managers(const cJSON *set, const cJSON *backup)
{
    return managers_of(backup) && kube_object_annotation(set, STEP_ANNOTATION);
}

const char *recreate_applier(const cJSON *set)
{
    JSON_EACH (entry, json_get(set, "metadata", "managedFields"))
        if (str_equal(json_str(entry, "operation"), "Apply") && json_str(entry, "manager") &&
            json_get(entry, "fieldsV1", "f:spec", "f:volumeClaimTemplates"))
            return json_str(entry, "manager");
    return NULL;
}

static bool has_only(const cJSON *object, const char *key)
{
    JSON_EACH (member, object)
        if (!str_equal(member->string, key) && !str_equal(member->string, "."))
            return false;
    return json_get(object, key) != NULL;
}

/* Whether this managedFields entry owns only our step annotation. It is removed with the annotation. */
static bool owns_our_key_alone(const cJSON *entry)
{
    const cJSON *fields = json_get(entry, "fieldsV1");
    const cJSON *annotations = json_get(fields, "f:metadata", "f:annotations");
    return has_only(fields, "f:metadata") && has_only(json_get(fields, "f:metadata"), "f:annotations") &&
           has_only(annotations, "f:" STEP_ANNOTATION);
}

static cJSON *managers_body(const cJSON *managers)
{
    cJSON *kept = managers ? json_new_array() : NULL;
    JSON_EACH (entry, managers)
        if (!owns_our_key_alone(entry))
            json_append_item(kept, json_copy(entry));
    return json_make("{metadata: {managedFields: %p, annotations: {%s: null}}}", kept, STEP_ANNOTATION);
}

cJSON *recreate_managers(const cJSON *backup)
{
    return managers_body(managers_of(backup));
}

cJSON *recreate_clean(const cJSON *set)
{
    return managers_body(json_get(set, "metadata", "managedFields"));
}

char *recreate_changed_fields(const cJSON *desired, const cJSON *live)
{
    static const char *const fields[][2] = {
        {"selector", NULL}, {"serviceName", ""}, {"podManagementPolicy", "OrderedReady"}};
    CLEANUP_BUF struct buf text = BUF_INIT(256);
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++) {
        const cJSON *node = json_get(desired, "spec", fields[i][0]);
        const cJSON *was = json_get(live, "spec", fields[i][0]);
        bool was_default = !was || (cJSON_IsString(was) && str_equal(was->valuestring, fields[i][1]));
        if (node && !cJSON_IsNull(node) ? !json_equal(node, was) : !was_default)
            buf_addf(&text, "%sspec.%s", text.length > 0 ? ", " : "", fields[i][0]);
    }
    return xstrdup(buf_text(&text));
}
