/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/decide/internal.h"

#include "kube/object.h"
#include "kube/spec_lists.h"

#include <stdio.h>

#define SIZE_FIELD "spec.resources.requests.storage"

static void add_bad(struct volume_items *bad, bool declared, const char *name, const char *field,
                    const char *text, char *problem)
{
    struct volume_item *item = volume_items_add(bad, name);
    str_replace(&item->field, field);
    str_replace(declared ? &item->to : &item->from, text);
    item->problem = problem;
}

/* Reads the size into template. Returns what is wrong with it, or NULL. The caller frees that. */
static char *read_size(const cJSON *node, struct volume_template *template)
{
    if (!node || cJSON_IsNull(node))
        return xstrdup("the size is missing");
    CLEANUP_ERROR struct error *err = NULL;
    if (quantity_read(node, &template->size, &template->text, &err) < 0)
        return xstrdup(error_text(err));
    if (quantity_sign(&template->size) <= 0)
        return xasprintf("the size %s is not greater than 0", template->text);
    return NULL;
}

static bool has_template(const struct volume_templates *templates, const char *name)
{
    return ANY(template, templates->items, templates->count, str_equal(template->name, name));
}

static void read_template(const cJSON *node, size_t place, bool declared, struct volume_templates *ret,
                          struct volume_items *bad)
{
    struct volume_template template = {.node = node, .name = kube_object_name(node)};
    const char *whose = declared ? "" : "in the live StatefulSet, ";
    if (!template.name) {
        CLEANUP_FREE char *name = xasprintf("volumeClaimTemplates[%zu]", place);
        add_bad(bad, declared, name, "metadata.name", NULL, xasprintf("%sthe name is missing", whose));
        return;
    }
    if (has_template(ret, template.name))
        add_bad(bad, declared, template.name, "metadata.name", template.name,
                xasprintf("%sthe template name is used twice", whose));
    CLEANUP_FREE char *problem =
        read_size(json_get(node, "spec", "resources", "requests", "storage"), &template);
    if (problem)
        add_bad(bad, declared, template.name, SIZE_FIELD, template.text, xasprintf("%s%s", whose, problem));
    APPEND(ret->items, ret->count, template);
}

void volume_templates_read(const cJSON *set, bool declared, struct volume_templates *ret,
                           struct volume_items *bad)
{
    *ret = (struct volume_templates){0};
    const cJSON *list = kube_claim_templates(set);
    if (list && !cJSON_IsArray(list) && !cJSON_IsNull(list)) {
        add_bad(bad, declared, kube_object_name(set) ?: "", "spec.volumeClaimTemplates", NULL,
                xstrdup("must be a list"));
        return;
    }
    size_t place = 0;
    JSON_EACH (node, list)
        read_template(node, place++, declared, ret, bad);
}

void volume_templates_done(struct volume_templates *templates)
{
    EACH (template, templates->items, templates->count)
        free(template->text);
    free(templates->items);
    *templates = (struct volume_templates){0};
}

static void add_missing(const struct volume_templates *of, const struct volume_templates *in,
                        const char *problem, struct volume_items *changed)
{
    EACH (template, of->items, of->count)
        if (!has_template(in, template->name))
            volume_items_add(changed, template->name)->problem = xstrdup(problem);
}

/* The name of the next template of `of`, from *place on, that `in` has too, or NULL. */
static const char *next_common(const struct volume_templates *of, const struct volume_templates *in,
                               size_t *place)
{
    while (*place < of->count) {
        const char *name = of->items[(*place)++].name;
        if (has_template(in, name))
            return name;
    }
    return NULL;
}

void volume_templates_compare_names(const struct volume_templates *live,
                                    const struct volume_templates *declared, struct volume_items *changed)
{
    add_missing(live, declared, "was removed", changed);
    add_missing(declared, live, "was added", changed);
    size_t live_place = 0, declared_place = 0;
    const char *was, *is;
    while ((was = next_common(live, declared, &live_place)) &&
           (is = next_common(declared, live, &declared_place)))
        if (strcmp(was, is) != 0)
            volume_items_add(changed, is)->problem = xasprintf("was moved to the position of %s", was);
}

/* Not compared: fields that the API server sets or drops, and the size, which is checked separately. */
static const char *const echoes[] = {"apiVersion", "kind", "status", "metadata.creationTimestamp",
                                     SIZE_FIELD,   NULL};
/* Objects that are pointers in the Go type, so empty differs from absent. */
static const char *const pointers[] = {"spec.selector", "spec.dataSource", "spec.dataSourceRef", NULL};
/* Strings that are not pointers in the Go type, so empty equals absent. */
static const char *const plain_texts[] = {"spec.volumeName", "metadata.namespace", "metadata.generateName",
                                          NULL};

/* The value as the API server compares it: NULL if it is equivalent to absent. */
static const cJSON *meaning(const cJSON *value, const char *path)
{
    if (!value || cJSON_IsNull(value))
        return NULL;
    if ((cJSON_IsObject(value) || cJSON_IsArray(value)) && !value->child)
        return str_is_listed(path, pointers) ? value : NULL;
    if (cJSON_IsString(value) && !*value->valuestring && str_is_listed(path, plain_texts))
        return NULL;
    if (strcmp(path, "spec.volumeMode") == 0 && str_equal(value->valuestring, "Filesystem"))
        return NULL;
    return value;
}

static bool is_quantity(const char *path)
{
    return str_starts_with(path, "spec.resources.requests") || str_starts_with(path, "spec.resources.limits");
}

static bool is_same_quantity(const cJSON *a, const cJSON *b)
{
    struct quantity left, right;
    return quantity_of(a, &left) && quantity_of(b, &right) && quantity_compare(&left, &right) == 0;
}

static char *value_text(const cJSON *value)
{
    if (!value)
        return NULL;
    return cJSON_IsString(value) ? xstrdup(value->valuestring) : json_print(value);
}

static void compare_members(const cJSON *live, const cJSON *declared, const char *path, const char *template,
                            struct volume_items *changed);

static void compare_values(const cJSON *live, const cJSON *declared, const char *path, const char *template,
                           struct volume_items *changed)
{
    if (str_is_listed(path, echoes))
        return;
    live = meaning(live, path);
    declared = meaning(declared, path);
    if (!live && !declared)
        return;
    /* If only one side has a map, report each member instead of the whole map. */
    bool has_members = (!live || cJSON_IsObject(live)) && (!declared || cJSON_IsObject(declared));
    if (has_members && ((live && declared) || !str_is_listed(path, pointers))) {
        compare_members(live, declared, path, template, changed);
        return;
    }
    if (live && declared &&
        (json_equal(live, declared) || (is_quantity(path) && is_same_quantity(live, declared))))
        return;
    struct volume_item *item = volume_items_add(changed, template);
    item->field = xstrdup(path);
    item->from = value_text(live);
    item->to = value_text(declared);
}

/* "metadata" and "labels" give "metadata.labels". A key that is not one word goes in brackets. The caller
 * frees the result. */
static char *path_of(const char *path, const char *key)
{
    bool is_word = *key != '\0';
    for (const char *at = key; *at && is_word; at++)
        is_word = (*at >= 'a' && *at <= 'z') || (*at >= 'A' && *at <= 'Z') || (*at >= '0' && *at <= '9') ||
                  *at == '-' || *at == '_';
    return xasprintf(is_word ? "%s%s%s" : "%s%s[%s]", path, is_word && *path ? "." : "", key);
}

static void compare_members(const cJSON *live, const cJSON *declared, const char *path, const char *template,
                            struct volume_items *changed)
{
    JSON_EACH (member, live) {
        CLEANUP_FREE char *inner = path_of(path, member->string);
        compare_values(member, json_get(declared, member->string), inner, template, changed);
    }
    JSON_EACH (member, declared) {
        if (json_get(live, member->string))
            continue;
        CLEANUP_FREE char *inner = path_of(path, member->string);
        compare_values(NULL, member, inner, template, changed);
    }
}

void volume_template_compare(const struct volume_template *live, const struct volume_template *declared,
                             struct volume_items *changed)
{
    compare_members(live->node, declared->node, "", declared->name, changed);
}
