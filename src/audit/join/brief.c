/* SPDX-License-Identifier: Apache-2.0
 *
 * Sorts the changed fields of an edit into images, hooks and others, and words each sort. brief.h has an
 * example. */
#include "audit/join/brief.h"

#include "audit/join/change.h"
#include "cli/short.h"
#include "journal/history.h"

enum {
    TOPICS_NAMED = 3,
    FIELDS_BYTES_MAX = 70, /* a longer list of fields is reduced to their topics */
};

#define HOOKS_PATH "spec.hooks."

static const char *path_of(const cJSON *field)
{
    return text_or(json_str(field, HISTORY_PATH), "unknown");
}

static const char *keep_text(struct arena *arena, const struct buf *text)
{
    return text->length > 0 ? arena_copy_text(arena, buf_text(text)) : NULL;
}

/* Adds the first `length` bytes of the name, unless the array has them. */
static void add_distinct(cJSON *names, const char *name, size_t length)
{
    CLEANUP_FREE char *text = xstrndup(name, length);
    if (!json_has_str(names, text))
        json_append_str(names, text);
}

/* "a", "a and b", or "a, b and c". */
static void add_list(struct buf *text, const cJSON *names)
{
    JSON_EACH (name, names) {
        if (name != names->child)
            buf_add_text(text, name->next ? ", " : " and ");
        buf_add_text(text, cJSON_GetStringValue(name) ?: "unknown");
    }
}

/* --- images --------------------------------------------------------------------------------------------- */

static bool is_same_change(const cJSON *a, const cJSON *b)
{
    return str_equal(json_str(a, HISTORY_FROM), json_str(b, HISTORY_FROM)) &&
           str_equal(json_str(a, HISTORY_TO), json_str(b, HISTORY_TO));
}

static void add_image(struct buf *text, const cJSON *field, bool names_container)
{
    const char *to = json_str(field, HISTORY_TO);
    CLEANUP_FREE char *versions = short_image_change(json_str(field, HISTORY_FROM) ?: to, to);
    buf_addf(text, "%simage %s", text->length > 0 ? ", and " : "", versions);
    /* The path is spec.template.spec.containers[NAME].image. */
    const char *bracket = strchr(path_of(field), '[');
    if (names_container && bracket)
        buf_addf(text, " of container %.*s", (int)strcspn(bracket + 1, "]"), bracket + 1);
}

/* The main container comes first, and needs no name. A chart can use its image in a sidecar or an init
 * container too, which is the same change. */
static const char *images_text(const struct whole_operation *operation, struct arena *arena)
{
    const cJSON *first = change_find_image(operation);
    if (!first)
        return NULL;
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX);
    bool keeps_main_image = change_names_revisions(&operation->record);
    add_image(&text, first, keeps_main_image);
    JSON_EACH (field, json_get(operation->detail, HISTORY_CHANGES))
        if (change_is_of_image(field) && !is_same_change(field, first))
            add_image(&text, field, true);
    return keep_text(arena, &text);
}

/* --- hooks ---------------------------------------------------------------------------------------------- */

static bool is_of_hook(const cJSON *field)
{
    return str_starts_with(path_of(field), HOOKS_PATH);
}

static void add_hooks(struct buf *text, const char *verb, const cJSON *names)
{
    if (!json_first(names))
        return;
    buf_addf(text, "%s%s the hook%s ", text->length > 0 ? ", and " : "", verb, names->child->next ? "s" : "");
    add_list(text, names);
}

/* Journals up to 0.14 do not say which hooks were added or removed, so those read as changed. */
static const char *hooks_text(const cJSON *detail, struct arena *arena)
{
    const cJSON *added = json_get(detail, HISTORY_HOOKS_ADDED);
    const cJSON *removed = json_get(detail, HISTORY_HOOKS_REMOVED);
    CLEANUP_JSON cJSON *changed = json_new_array();
    JSON_EACH (field, json_get(detail, HISTORY_CHANGES)) {
        if (!is_of_hook(field))
            continue;
        const char *rest = json_str(field, HISTORY_PATH) + strlen(HOOKS_PATH);
        CLEANUP_FREE char *name = xstrndup(rest, strcspn(rest, "."));
        if (!json_has_str(added, name) && !json_has_str(removed, name))
            add_distinct(changed, name, strlen(name));
    }
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX);
    add_hooks(&text, "added", added);
    add_hooks(&text, "removed", removed);
    add_hooks(&text, "changed", changed);
    return keep_text(arena, &text);
}

/* --- other fields --------------------------------------------------------------------------------------- */

/* A field's topic is the first key of its path that tells a reader something: "env" for
 * spec.template.spec.containers[db].env[MODE].value. */
static void add_topic(cJSON *topics, const char *path)
{
    static const char *const parents[] = {"spec.", "template.", "spec.", "metadata.", "chart.", "values."};
    EACH (parent, parents, ARRAY_SIZE(parents))
        if (str_starts_with(path, *parent))
            path += strlen(*parent);
    bool is_of_container = str_starts_with(path, "containers[") || str_starts_with(path, "initContainers[");
    const char *container_end = is_of_container ? strstr(path, "].") : NULL;
    if (container_end)
        path = container_end + strlen("].");
    add_distinct(topics, path, strcspn(path, ".["));
}

static void add_topics(struct buf *text, const cJSON *fields, bool lacks_fields)
{
    CLEANUP_JSON cJSON *topics = json_new_array();
    JSON_EACH (field, fields)
        add_topic(topics, path_of(field));
    bool has_more = lacks_fields || cJSON_GetArraySize(topics) > TOPICS_NAMED;
    while (cJSON_GetArraySize(topics) > TOPICS_NAMED)
        cJSON_DeleteItemFromArray(topics, TOPICS_NAMED);
    if (has_more)
        json_append_str(topics, "more");
    add_list(text, topics);
}

/* A single field keeps its path and its values, and so do a few short ones. */
static const char *fields_text(const cJSON *detail, struct arena *arena)
{
    CLEANUP_JSON cJSON *others = json_new_object();
    cJSON *fields = json_add_array(others, HISTORY_CHANGES);
    JSON_EACH (field, json_get(detail, HISTORY_CHANGES))
        if (!change_is_of_image(field) && !is_of_hook(field))
            json_append_item(fields, json_copy(field));
    CLEANUP_FREE char *whole = phrase_fields(others);
    if (!whole)
        return NULL;
    bool lacks_fields = json_int64_or(detail, HISTORY_MORE_CHANGES, 0) > 0;
    bool fits = cJSON_GetArraySize(fields) == 1 || strlen(whole) <= FIELDS_BYTES_MAX;
    if (fits && !lacks_fields)
        return arena_copy_text(arena, whole);
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX);
    add_topics(&text, fields, lacks_fields);
    return keep_text(arena, &text);
}

struct brief_change brief_of_operation(const struct whole_operation *operation, struct arena *arena)
{
    return (struct brief_change){.images = images_text(operation, arena),
                                 .hooks = hooks_text(operation->detail, arena),
                                 .fields = fields_text(operation->detail, arena)};
}
