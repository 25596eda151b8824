/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/bodies/edit.h"

#include "base/json_make.h"
#include "base/redact.h"
#include "journal/history.h"
#include "kube/object.h"
#include "neoset/model/cache/object.h"
#include "neoset/model/rules/defaults.h"
#include "neoset/model/rules/resources.h"
#include "volume/quantity.h"

static void copy_member(cJSON *to, const cJSON *from, const char *key)
{
    if (json_get(from, key))
        json_add_item(to, key, json_copy(json_get(from, key)));
}

static void move_member(cJSON *to, cJSON *from, const char *key)
{
    copy_member(to, from, key);
    json_remove(from, key);
}

/* {"containers[hook]": "tools:1"} */
static cJSON *images_of(const cJSON *template)
{
    static const char *const lists[] = {"initContainers", "containers"};
    cJSON *images = json_new_object();
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        JSON_EACH (container, json_get(template, "spec", lists[i])) {
            const char *name = json_str(container, "name");
            CLEANUP_FREE char *image = redact_image(json_str(container, "image"));
            if (!name || !image)
                continue;
            CLEANUP_FREE char *key = xasprintf("%s[%.*s]", lists[i], (int)strcspn(name, "=: \t\n"), name);
            json_set_str(images, key, image);
        }
    }
    return images;
}

/* Copies a hash of the value. Settings that were recorded earlier have that hash in place of the value, as a
 * string, so a string is copied as it is. */
static void copy_hash(cJSON *to, const cJSON *from, const char *key)
{
    const cJSON *value = json_get(from, key);
    if (!value || cJSON_IsNull(value))
        return;
    CLEANUP_FREE char *text = json_print_sorted(value);
    CLEANUP_FREE char *hash = xasprintf("%08x", (uint32_t)text_hash64(text));
    json_add_str(to, key, cJSON_IsString(value) ? value->valuestring : hash);
}

/* A hook's command and environment may hold secrets, so only their hashes and its images are kept. */
static void copy_hooks(cJSON *settings, const cJSON *spec)
{
    static const char *const hashed[] = {"template", "command", "env", "labels", "annotations", "resources"};
    static const char *const plain[] = {"timeoutSeconds", "afterReplacement", "primaryOnly", "fromContainer",
                                        "postponeExitCode"};
    for (enum hook_kind kind = 0; kind < HOOK_KIND_COUNT; kind++) {
        const cJSON *hook = json_get(spec, "hooks", hook_kind_text(kind));
        const cJSON *template = json_get(hook, "template");
        if (!template && !json_get(hook, "fromContainer"))
            continue;
        cJSON *copy = json_add_object(json_ensure_object(settings, "hooks"), hook_kind_text(kind));
        for (size_t i = 0; i < ARRAY_SIZE(hashed); i++)
            copy_hash(copy, hook, hashed[i]);
        if (cJSON_IsString(template))
            copy_member(copy, hook, "images");
        else
            json_add_item(copy, "images", images_of(template));
        for (size_t i = 0; i < ARRAY_SIZE(plain); i++)
            copy_member(copy, hook, plain[i]);
    }
}

cJSON *edit_settings(const cJSON *spec)
{
    static const char *const keys[] = {"replicas",
                                       "ordinals",
                                       "updateStrategy",
                                       "minReadySeconds",
                                       "podManagementPolicy",
                                       "revisionHistoryLimit",
                                       "newVolumesMayBeSmaller",
                                       "persistentVolumeClaimRetentionPolicy"};
    cJSON *settings = json_new_object();
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
        copy_member(settings, spec, keys[i]);
    copy_hooks(settings, spec);
    cJSON *claims = NULL;
    JSON_EACH (template, json_get(spec, "volumeClaimTemplates")) {
        cJSON *claim = json_new_object();
        copy_member(json_add_object(claim, "metadata"), json_get(template, "metadata"), "name");
        cJSON *claim_spec = json_add_object(claim, "spec");
        copy_member(claim_spec, json_get(template, "spec"), "storageClassName");
        copy_member(json_add_object(json_add_object(claim_spec, "resources"), "requests"),
                    json_get(template, "spec", "resources", "requests"), "storage");
        claims = claims ?: json_add_array(settings, "volumeClaimTemplates");
        json_append_item(claims, claim);
    }
    return settings;
}

/* "data 2Gi, logs 1Gi" */
static char *sizes_text(const cJSON *settings)
{
    struct buf text = BUF_INIT(SIZE_MAX);
    JSON_EACH (claim, json_get(settings, "volumeClaimTemplates")) {
        const cJSON *size = json_get(claim, "spec", "resources", "requests", "storage");
        if (!size || !kube_object_name(claim))
            continue;
        CLEANUP_FREE char *value = cJSON_IsString(size) ? xstrdup(size->valuestring) : json_print(size);
        buf_addf(&text, "%s%s %s", text.length ? ", " : "", kube_object_name(claim),
                 quantity_restore_units(value));
    }
    return buf_take(&text);
}

/* Each of these moves its fields from `rest` to `part`, and returns their effective value for the caller to
 * free. */
typedef char *take_part(cJSON *part, cJSON *rest);

static char *take_scale(cJSON *part, cJSON *rest)
{
    move_member(part, rest, "replicas");
    move_member(part, rest, "ordinals");
    long long replicas = json_int64_or(part, "replicas", 1);
    long long start = json_int64_or(json_get(part, "ordinals"), "start", 0);
    return start ? xasprintf("%lld from ordinal %lld", replicas, start) : xasprintf("%lld", replicas);
}

static char *take_sizes(cJSON *part, cJSON *rest)
{
    copy_member(part, rest, "volumeClaimTemplates");
    JSON_EACH_MUTABLE (template, json_get(part, "volumeClaimTemplates"))
        json_remove(json_get(template, "spec"), "storageClassName");
    JSON_EACH_MUTABLE (template, json_get(rest, "volumeClaimTemplates"))
        json_remove(json_get(template, "spec"), "resources");
    return sizes_text(part);
}

static char *take_pause(cJSON *part, cJSON *rest)
{
    cJSON *strategy = json_add_object(part, "updateStrategy");
    move_member(strategy, json_get(rest, "updateStrategy"), "pause");
    return xstrdup(json_bool_or(strategy, "pause", false) ? "pause: true" : "pause: false");
}

static char *take_partition(cJSON *part, cJSON *rest)
{
    cJSON *strategy = json_add_object(part, "updateStrategy");
    cJSON *rolling = json_add_object(strategy, "rollingUpdate");
    move_member(strategy, json_get(rest, "updateStrategy"), "partition");
    move_member(rolling, json_get(rest, "updateStrategy", "rollingUpdate"), "partition");
    return xasprintf("%lld",
                     (long long)json_int64_or(rolling, "partition", json_int64_or(strategy, "partition", 0)));
}

/* The API server stores no manager for a write to the scale subresource that sets 0, or that finds replicas
 * without a manager. Any other write of a value makes its client the manager. Removing the field leaves the
 * default, 1. */
static bool was_scaled_without_manager(const struct change *change, const char *from, const char *to)
{
    JSON_EACH (entry, change->managers)
        if (json_get(entry, "fieldsV1", "f:spec", "f:replicas"))
            return false;
    long long before = strtoll(from, NULL, 10), after = strtoll(to, NULL, 10);
    bool may_have_been_removed = after == 1 && before != 0;
    return change->has_managed_fields && before != after && !may_have_been_removed;
}

static void add_image_change(cJSON *detail, const char *hook, const char *container, const char *from,
                             const char *to)
{
    CLEANUP_FREE char *path = xasprintf("spec.hooks.%s.template.spec.%s.image", hook, container);
    if (!str_equal(from, to))
        change_add_path(detail, path, from, to);
}

/* A hook is in no revision, so only this record has its former image. */
static void add_hook_images(cJSON *detail, const cJSON *before, const cJSON *after)
{
    for (enum hook_kind kind = 0; kind < HOOK_KIND_COUNT; kind++) {
        const char *hook = hook_kind_text(kind);
        const cJSON *old_hook = json_get(before, "hooks", hook);
        const cJSON *old = json_get(old_hook, "images"), *new = json_get(after, "hooks", hook, "images");
        if (old_hook && !old)
            continue; /* releases up to 0.4 stored none */
        JSON_EACH (image, new)
            add_image_change(detail, hook, image->string, json_str(old, image->string), image->valuestring);
        JSON_EACH (image, old)
            if (!json_get(new, image->string))
                add_image_change(detail, hook, image->string, image->valuestring, NULL);
    }
}

/* The changed paths are those of single fields, which do not show whether a whole hook came or went. */
static void add_hook_names(cJSON *detail, const cJSON *before, const cJSON *after)
{
    for (enum hook_kind kind = 0; kind < HOOK_KIND_COUNT; kind++) {
        const char *hook = hook_kind_text(kind);
        bool existed = json_get(before, "hooks", hook) != NULL;
        bool exists = json_get(after, "hooks", hook) != NULL;
        if (existed == exists)
            continue;
        const char *key = exists ? HISTORY_HOOKS_ADDED : HISTORY_HOOKS_REMOVED;
        json_append_str(json_get(detail, key) ?: json_add_array(detail, key), hook);
    }
}

/* The recorded settings list each hook's images, but the spec has no such field. */
static void remove_hook_images(cJSON *settings)
{
    JSON_EACH_MUTABLE (hook, json_get(settings, "hooks"))
        json_remove(hook, "images");
}

cJSON *edit_describe_settings(const struct change *change, const cJSON *before, const cJSON *after)
{
    bool is_paused = json_bool_or(json_get(after, "updateStrategy"), "pause", false);
    const struct {
        const char *kind;
        take_part *take;
    } parts[] = {
        {is_paused ? HISTORY_KIND_PAUSE : HISTORY_KIND_RESUME, take_pause},
        {HISTORY_KIND_PARTITION, take_partition},
        {"scale", take_scale},
        {"resize", take_sizes},
    };
    cJSON *details = json_new_object();
    CLEANUP_JSON cJSON *old_rest = json_copy(before);
    CLEANUP_JSON cJSON *new_rest = json_copy(after);
    EACH (part, parts, ARRAY_SIZE(parts)) {
        CLEANUP_JSON cJSON *old_part = json_new_object();
        CLEANUP_JSON cJSON *new_part = json_new_object();
        CLEANUP_FREE char *from = part->take(old_part, old_rest);
        CLEANUP_FREE char *to = part->take(new_part, new_rest);
        cJSON *detail = str_equal(from, to) ? NULL : change_describe(change, old_part, new_part);
        if (!detail)
            continue;
        if (part->take == take_scale && !json_get(detail, HISTORY_ACTOR) &&
            was_scaled_without_manager(change, from, to))
            json_add_str(detail, HISTORY_ACTOR, "scale subresource");
        json_add_str(detail, HISTORY_FROM, from);
        json_add_str(detail, HISTORY_TO, to);
        json_add_item(details, part->kind, detail);
    }
    remove_hook_images(old_rest);
    remove_hook_images(new_rest);
    cJSON *other = change_describe(change, old_rest, new_rest);
    if (other) {
        add_hook_images(other, before, after);
        add_hook_names(other, before, after);
        json_add_item(details, HISTORY_KIND_SETTINGS, other);
    }
    return details;
}

static bool omits_resource(const cJSON *containers, const char *name, enum resource_key key)
{
    JSON_EACH (container, containers)
        if (str_equal(json_str(container, "name"), name))
            return !json_get(container, "resources", resource_side(key), resource_name(key));
    return false;
}

/* Normalising turns "1Gi" into a plain number, and drops a request that equals its limit. People read the
 * record of an edit, so both are restored. A request stays out only if the user's own template omits it
 * too. */
static void spell_resources(cJSON *containers, const cJSON *written)
{
    JSON_EACH_MUTABLE (container, containers) {
        cJSON *field = json_get(container, "resources");
        struct resources values = resources_read(field);
        for (enum resource_key key = 0; key < RESOURCE_KEY_COUNT; key++) {
            bool is_default = !json_get(field, resource_side(key), resource_name(key));
            if (values.milli[key] < 0 ||
                (is_default && omits_resource(written, json_str(container, "name"), key)))
                continue;
            CLEANUP_FREE char *text = resource_text(key, values.milli[key]);
            json_set_str(json_ensure_object(field, resource_side(key)), resource_name(key), text);
        }
    }
}

static cJSON *comparable_spec(const cJSON *template, const cJSON *written)
{
    cJSON *normalised = defaults_normalise_template(template);
    spell_resources(json_get(normalised, "spec", "containers"), json_get(written, "spec", "containers"));
    spell_resources(json_get(normalised, "spec", "initContainers"),
                    json_get(written, "spec", "initContainers"));
    return json_make("{template: %p}", normalised);
}

cJSON *edit_comparable_spec(const cJSON *template)
{
    return comparable_spec(template, NULL);
}

cJSON *edit_describe_template(const struct change *change, const cJSON *before)
{
    cJSON *detail = NULL;
    if (before) {
        const cJSON *written = json_get(change->spec, "template");
        CLEANUP_JSON cJSON *old_spec = comparable_spec(before, written);
        CLEANUP_JSON cJSON *new_spec = comparable_spec(written, written);
        detail = change_describe(change, old_spec, new_spec);
    }
    if (!detail) {
        detail = change_describe_whole(change);
        change_add_path(detail, "spec.template", NULL, NULL);
    }
    return detail;
}

void edit_set_summary(cJSON *detail)
{
    const cJSON *changes = json_get(detail, HISTORY_CHANGES);
    const char *path = json_str(json_first(changes), HISTORY_PATH);
    CLEANUP_FREE char *text = xasprintf("%s%s", path ?: "", cJSON_GetArraySize(changes) > 1 ? ", ..." : "");
    json_set_str(detail, HISTORY_FROM, "");
    json_set_str(detail, HISTORY_TO, text);
}
