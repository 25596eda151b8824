/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/chart/render.h"

#include "base/yaml.h"

enum { OBJECTS_MAX = 10000, DIFFERENCES_NAMED_MAX = 10, VARIABLE_MAX = 1 << 20 };

struct parser {
    struct chart_render *render;
    const char *namespace;
    char *source;         /* of the present document */
    char *target_version; /* from a label */
    char *info_version;   /* from the chart-info ConfigMap */
};

cJSON *chart_object_tree(const struct chart_object *object)
{
    cJSON *tree = NULL;
    ENSURE(json_parse(object->json, strlen(object->json), &tree, NULL) == 0);
    return tree;
}

static const char *text_of(const cJSON *object, const char *key)
{
    const char *text = json_str(object, key);
    return text && text[0] ? text : NULL;
}

static bool refers_to_variables(const cJSON *entry)
{
    const char *value = json_str(entry, "value");
    return value && strstr(value, "$(");
}

/* A repeated variable may refer to its own earlier value, as in PATH=$(PATH):/opt. The earlier entry is about
 * to be removed, so its value is written in place of the reference. */
static void expand_own_name(cJSON *later, const cJSON *earlier)
{
    const char *rest = json_str(later, "value"), *previous = json_str(earlier, "value");
    if (!previous)
        return;
    CLEANUP_FREE char *reference = xasprintf("$(%s)", json_str(later, "name"));
    CLEANUP_BUF struct buf value = BUF_INIT(VARIABLE_MAX);
    for (const char *at = strstr(rest, reference); at; at = strstr(rest, reference)) {
        bool is_escaped = at > rest && at[-1] == '$';
        buf_addf(&value, "%.*s%s", (int)(at - rest), rest, is_escaped ? reference : previous);
        rest = at + strlen(reference);
    }
    buf_add_text(&value, rest);
    if (!value.overflowed)
        json_set_str(later, "value", buf_text(&value));
}

/* Leaves one entry for each variable, with the last value, as the kubelet would use it. $(NAME) sees only
 * earlier entries. So that value moves to the first entry's place, where the entries in between still find
 * it, unless it has such a reference itself. */
static void remove_repeated_items(cJSON *env)
{
    for (cJSON *item = env->child, *after = NULL; item; item = after) {
        const char *name = json_str(item, "name");
        cJSON *later = name ? item->next : NULL;
        while (later && !str_equal(json_str(later, "name"), name))
            later = later->next;
        after = item->next;
        if (later && refers_to_variables(later) && !json_equal(item, later)) {
            expand_own_name(later, item);
            json_delete(cJSON_DetachItemViaPointer(env, item));
        } else if (later) {
            after = cJSON_DetachItemViaPointer(env, later);
            ENSURE(cJSON_ReplaceItemViaPointer(env, item, after));
        }
    }
}

/* Helm installs a container that repeats an env entry, but server-side apply rejects it. */
static void collapse_env(const cJSON *node)
{
    bool containers = IS_ONE_OF(node->string, "containers", "initContainers");
    JSON_EACH (child, node) {
        cJSON *env = containers ? json_get(child, "env") : NULL;
        if (cJSON_IsArray(env))
            remove_repeated_items(env);
        collapse_env(child);
    }
}

static size_t group_length(const char *api_version)
{
    return strchr(api_version, '/') ? strcspn(api_version, "/") : 0;
}

/* The first object that the API server would take for the same as wanted. Hooks of different events, and a
 * hook and a regular object, may share a name. */
static const struct chart_object *find_object(const struct chart_render *render,
                                              const struct chart_object *wanted, const char *namespace)
{
    size_t length = group_length(wanted->api_version);
    EACH (object, render->objects, render->count) {
        if (!str_equal(object->name, wanted->name) || !str_equal(object->kind, wanted->kind))
            continue;
        bool has_same_group = group_length(object->api_version) == length &&
                              strncmp(object->api_version, wanted->api_version, length) == 0;
        bool has_same_namespace = str_equal(object->namespace ?: namespace, wanted->namespace ?: namespace);
        if (has_same_group && has_same_namespace && str_equal(object->hook, wanted->hook))
            return object;
    }
    return NULL;
}

static void note_gitlab_version(struct parser *parser, const struct chart_object *object, const cJSON *tree)
{
    if (!parser->target_version)
        str_replace(&parser->target_version,
                    text_of(json_get(tree, "metadata", "labels"), "gitlab.com/target-version"));
    if (!parser->info_version && str_equal(object->kind, "ConfigMap") &&
        str_ends_with(object->name, "chart-info"))
        str_replace(&parser->info_version, text_of(json_get(tree, "data"), "gitlabVersion"));
}

static const char *missing_field(const cJSON *tree)
{
    if (!text_of(tree, "apiVersion"))
        return "apiVersion";
    if (!text_of(tree, "kind"))
        return "kind";
    return text_of(json_get(tree, "metadata"), "name") ? NULL : "metadata.name";
}

static int add_object(struct parser *parser, const cJSON *tree, struct error **err)
{
    struct chart_render *render = parser->render;
    const char *missing = missing_field(tree);
    if (missing)
        return error_set(err, ERROR_INVALID, "the template %s renders a document without %s", parser->source,
                         missing);
    if (render->count == OBJECTS_MAX)
        return error_set(err, ERROR_TOO_LARGE, "the chart renders more than %d objects", OBJECTS_MAX);
    collapse_env(tree);
    const cJSON *metadata = json_get(tree, "metadata");
    CLEANUP_FREE char *json = json_print(tree);
    const struct chart_object parsed = {
        .api_version = xstrdup(json_str(tree, "apiVersion")),
        .kind = xstrdup(json_str(tree, "kind")),
        .name = xstrdup(json_str(metadata, "name")),
        .namespace = xstrdup_or_null(text_of(metadata, "namespace")),
        .source = xstrdup(parser->source),
        .hook = xstrdup_or_null(json_str(metadata, "annotations", "helm.sh/hook")),
        .json = xstrdup(json), /* without the printer's spare room */
    };
    const struct chart_object *object = APPEND(render->objects, render->count, parsed);
    note_gitlab_version(parser, object, tree);
    const struct chart_object *first = find_object(render, object, parser->namespace);
    if (first && first != object)
        return error_set(err, ERROR_INVALID, "%s/%s is rendered twice, by %s and by %s", object->kind,
                         object->name, first->source, object->source);
    return 0;
}

static int add_document(struct parser *parser, const cJSON *tree, struct error **err)
{
    const char *kind = text_of(tree, "kind");
    const cJSON *items = json_get(tree, "items");
    if (!kind || !str_ends_with(kind, "List") || !(cJSON_IsArray(items) || cJSON_IsNull(items)))
        return add_object(parser, tree, err);
    const char *api_version = text_of(tree, "apiVersion");
    CLEANUP_FREE char *item_kind = xstrndup(kind, strlen(kind) - strlen("List"));
    JSON_EACH_MUTABLE (item, items) {
        /* As for kubectl, the items of a RoleList need not say that they are Roles. */
        if (api_version && cJSON_IsObject(item) && !json_get(item, "kind") && !json_get(item, "apiVersion")) {
            json_add_str(item, "apiVersion", api_version);
            json_add_str(item, "kind", item_kind);
        }
        int result = add_document(parser, item, err);
        if (result < 0)
            return result;
    }
    return 0;
}

#define SOURCE_MARK "---\n# Source: "

/* From one SOURCE_MARK to the next, so that only one tree is in memory at a time. */
static int add_section(struct parser *parser, const char *text, size_t length, struct error **err)
{
    size_t mark = strlen(SOURCE_MARK);
    const char *end = length > mark && memcmp(text, SOURCE_MARK, mark) == 0
                          ? memchr(text + mark, '\n', length - mark)
                          : NULL;
    free(parser->source);
    parser->source = end ? xstrndup(text + mark, (size_t)(end - text) - mark) : xstrdup("");
    struct yaml_documents documents = {0};
    int result = yaml_parse_last_wins(text, length, end ? parser->source : "Helm's output", &documents, err);
    for (size_t i = 0; result == 0 && i < documents.count; i++)
        result = add_document(parser, documents.items[i], err);
    yaml_documents_done(&documents);
    return result;
}

int chart_render_parse(const char *text, size_t length, const char *namespace, struct chart_render **ret,
                       struct error **err)
{
    struct parser parser = {.render = xcalloc(1, sizeof(*parser.render)), .namespace = namespace};
    parser.render->references = 1;
    int result = 0;
    while (result == 0 && length > 0) {
        const char *next = memmem(text, length, "\n" SOURCE_MARK, strlen("\n" SOURCE_MARK));
        size_t section = next ? (size_t)(next + 1 - text) : length;
        result = add_section(&parser, text, section, err);
        text += section;
        length -= section;
    }
    const char *version = parser.target_version ?: parser.info_version;
    parser.render->gitlab_version = xstrdup(version ? version + (version[0] == 'v') : "");
    free(parser.source);
    free(parser.target_version);
    free(parser.info_version);
    if (result < 0)
        chart_render_unref(parser.render);
    else
        *ret = parser.render;
    return result;
}

static cJSON *find_generated_keys(const struct chart_object *secret, const struct chart_object *other)
{
    static const char *const maps[] = {"data", "stringData"};
    CLEANUP_JSON cJSON *a = chart_object_tree(secret);
    CLEANUP_JSON cJSON *b = chart_object_tree(other);
    cJSON *keys = json_new_array();
    for (size_t i = 0; i < ARRAY_SIZE(maps); i++) {
        JSON_EACH (value, json_get(a, maps[i]))
            if (value->string && !str_equal(value->valuestring, json_str(b, maps[i], value->string)))
                json_append_str(keys, value->string);
    }
    return keys;
}

char *chart_render_mark_unstable(struct chart_render *a, const struct chart_render *b)
{
    CLEANUP_BUF struct buf names = BUF_INIT(4096);
    size_t count = 0;
    EACH_MUTABLE (object, a->objects, a->count) {
        const struct chart_object *other = find_object(b, object, NULL);
        if (other && str_equal(object->json, other->json))
            continue;
        object->stability = other ? CHART_RANDOM_CONTENT : CHART_RANDOM_NAME;
        if (other && str_equal(object->kind, "Secret"))
            object->generated_keys = find_generated_keys(object, other);
        if (count++ < DIFFERENCES_NAMED_MAX)
            buf_addf(&names, "%s%s/%s", count > 1 ? ", " : "", object->kind, object->name);
    }
    if (count > DIFFERENCES_NAMED_MAX)
        buf_addf(&names, " and %zu more", count - DIFFERENCES_NAMED_MAX);
    return count > 0 ? buf_take(&names) : NULL;
}

bool chart_render_is_unstable(const struct chart_render *render)
{
    return ANY(object, render->objects, render->count, object->stability != CHART_STABLE);
}

struct chart_render *chart_render_ref(struct chart_render *render)
{
    render->references++;
    return render;
}

void chart_render_unref(struct chart_render *render)
{
    if (!render || --render->references > 0)
        return;
    EACH_MUTABLE (object, render->objects, render->count) {
        free(object->api_version);
        free(object->kind);
        free(object->name);
        free(object->namespace);
        free(object->source);
        free(object->hook);
        free(object->json);
        json_delete(object->generated_keys);
    }
    free(render->objects);
    free(render->warnings);
    free(render->key);
    free(render->origin);
    free(render->version);
    free(render->gitlab_version);
    free(render);
}
