/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/convert/patch.h"

#include "base/documents.h"
#include "base/json_index.h"
#include "cli/warnings.h"
#include "ctl/convert/preset.h"
#include "ctl/shared/crd.h"
#include "env/file.h"
#include "neoset/model/cache/spec.h"

enum { PATCH_BYTES_MAX = 1 << 20 };

#define EXAMPLE "for example, spec: {updateStrategy: {type: InPlace}}"

static bool has_only_labels_and_annotations(const cJSON *metadata)
{
    return cJSON_IsObject(metadata) &&
           !JSON_ANY(member, metadata, !IS_ONE_OF(member->string, "labels", "annotations"));
}

static int check(const cJSON *patch, const char *name, struct error **err)
{
    if (!cJSON_IsObject(patch))
        return error_set(err, ERROR_INVALID, "%s is not a merge patch: it must be an object (" EXAMPLE ")",
                         name);
    JSON_EACH (member, patch) {
        bool is_allowed = str_equal(member->string, "spec") ? cJSON_IsObject(member)
                                                            : str_equal(member->string, "metadata") &&
                                                                  has_only_labels_and_annotations(member);
        if (!is_allowed)
            return error_set(err, ERROR_INVALID,
                             "%s sets %.80s: a patch may set only metadata.labels, metadata.annotations and "
                             "fields of spec (" EXAMPLE ")",
                             name, member->string);
    }
    /* Helm and the API server would drop an unknown field, with a warning at most. A safeguard with a
     * mistyped name would then be missing, so it is refused here. */
    CLEANUP_FREE char *unknown = neoset_spec_unknown_field(json_get(patch, "spec"));
    if (unknown)
        return error_set(
            err, ERROR_INVALID,
            "%s sets %s, which a NeoSet does not have: `kubectl explain neoset.spec --recursive` "
            "lists the fields",
            name, unknown);
    int r = ctl_crd_check_patch(patch, err);
    return r < 0 ? error_wrap(err, r, "%s", name) : 0;
}

static int add_text(cJSON *patches, const char *text, size_t length, const char *name, struct error **err)
{
    struct yaml_documents documents = {0};
    struct warnings warnings = {0};
    int r = documents_parse(text, length, name, warnings_print, &warnings, &documents, err);
    warnings_done(&warnings);
    if (r == 0 && documents.count == 0)
        r = error_set(err, ERROR_INVALID, "%s is empty (" EXAMPLE ")", name);
    for (size_t i = 0; r == 0 && i < documents.count; i++) {
        r = check(documents.items[i], name, err);
        json_append_item(patches, STEAL(documents.items[i]));
    }
    yaml_documents_done(&documents);
    return r;
}

int convert_patches_read(const struct options *options, cJSON *patches, struct error **err)
{
    const char *preset = option_text(options, "preset");
    int r = preset ? preset_add(patches, preset, err) : 0;
    for (int i = 0; r == 0 && i < option_count(options, "patch-file"); i++) {
        const char *path = option_text_at(options, "patch-file", i);
        CLEANUP_BUF struct buf text = BUF_INIT(PATCH_BYTES_MAX);
        r = real_read_file(NULL, path, &text, err);
        if (r == 0)
            r = add_text(patches, buf_text(&text), text.length, path, err);
    }
    for (int i = 0; r == 0 && i < option_count(options, "patch"); i++) {
        const char *text = option_text_at(options, "patch", i);
        r = add_text(patches, text, strlen(text), "--patch", err);
    }
    return r == -ERROR_TOO_LARGE ? -ERROR_INVALID : r;
}

/* A merge patch replaces a list as a whole, and an object too if it gives another type of value. The chart's
 * entries would be lost, so both are refused. This needs no schema, so it also covers the fields of a pod
 * that the CRD does not type. */
static int check_replacement(const cJSON *old, const cJSON *new, const char *path, struct error **err)
{
    if (!old || !old->child)
        return 0;
    if (cJSON_IsArray(old) && !json_equal(old, new))
        return error_set(err, ERROR_INVALID,
                         "the patch would replace the whole list %s: change the list in the chart's values "
                         "or with Kustomize, before convert",
                         path);
    if (cJSON_IsObject(old) && !cJSON_IsObject(new))
        return error_set(err, ERROR_INVALID,
                         "the patch would replace all fields of %s with one value: write each field as "
                         "`key: value`, with a space after the colon",
                         path);
    return 0;
}

/* As json_set_item(), without its search: old is the member of that key, or NULL. */
static cJSON *set_member(cJSON *object, cJSON *old, const char *key, cJSON *value)
{
    ENSURE(cJSON_AddItemToObject(object, key, value));
    if (old)
        ENSURE(cJSON_ReplaceItemViaPointer(object, old, cJSON_DetachItemViaPointer(object, value)));
    return value;
}

/* The parser has bounded the depth of patch, and made its keys unique. */
static int merge(cJSON *object, const cJSON *patch, const char *parent, bool guards_lists, struct error **err)
{
    CLEANUP_JSON_INDEX struct json_index members = {0};
    JSON_EACH (member, object)
        json_index_add(&members, member, "%s", member->string);
    JSON_EACH (member, patch) {
        const char *key = member->string;
        struct json_nodes found = json_index_find(&members, "%s", key);
        cJSON *old = found.count > 0 ? found.items[0] : NULL;
        if (cJSON_IsNull(member)) {
            if (old)
                json_delete(cJSON_DetachItemViaPointer(object, old));
            continue;
        }
        CLEANUP_FREE char *path = xasprintf("%s%s%s", parent, *parent ? "." : "", key);
        int r = guards_lists || !cJSON_IsArray(old) ? check_replacement(old, member, path, err) : 0;
        if (r == 0 && cJSON_IsObject(member))
            r = merge(cJSON_IsObject(old) ? old : set_member(object, old, key, json_new_object()), member,
                      path, guards_lists, err);
        else if (r == 0)
            set_member(object, old, key, json_copy(member));
        if (r < 0)
            return r;
    }
    return 0;
}

/* A hook has a template or the short form, so the form that a patch sets replaces the other. */
static void drop_other_hook_form(cJSON *object, const cJSON *patch)
{
    static const char *const short_form[] = {"fromContainer", "command",     "env",
                                             "labels",        "annotations", "resources"};
    JSON_EACH (hook, json_get(patch, "spec", "hooks")) {
        cJSON *old = json_get(object, "spec", "hooks", hook->string);
        if (!cJSON_IsObject(old))
            continue;
        if (json_str(hook, "fromContainer"))
            json_remove(old, "template");
        if (cJSON_IsObject(json_get(hook, "template")))
            EACH (field, short_form, ARRAY_SIZE(short_form))
                json_remove(old, *field);
    }
}

static int merge_all(cJSON *object, const cJSON *patches, bool guards_lists, struct error **err)
{
    JSON_EACH (patch, patches) {
        drop_other_hook_form(object, patch);
        int r = merge(object, patch, "", guards_lists, err);
        if (r < 0)
            return r;
    }
    return 0;
}

int convert_patches_apply(cJSON *object, const cJSON *patches, struct error **err)
{
    return merge_all(object, patches, true, err);
}

int convert_patches_try(cJSON *object, const cJSON *patches, struct error **err)
{
    return merge_all(object, patches, false, err);
}
