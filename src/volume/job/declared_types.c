/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks the types of the fields that the script compares. A number where the API server expects a string is
 * reported now, while the user is watching, and not later in an unattended Job. */
#include "volume/job/internal.h"

enum type { TEXT, COUNT, MAP, LIST, TEXTS /* a list of strings */, LABELS /* a map of strings */ };

static const char *const type_texts[] = {[TEXT] = "a string", [COUNT] = "a whole number", [MAP] = "a map",
                                         [LIST] = "a list",   [TEXTS] = "a list",         [LABELS] = "a map"};

struct field {
    const char *path; /* keys separated by '.' */
    enum type type;
};

/* Each map comes before its members. */
static const struct field of_set[] = {
    {"metadata", MAP},
    {"spec", MAP},
    {"spec.serviceName", TEXT},
    {"spec.podManagementPolicy", TEXT},
    {"spec.replicas", COUNT},
    {"spec.selector", MAP},
    {"spec.volumeClaimTemplates", LIST},
};
static const struct field of_template[] = {
    {"metadata", MAP},
    {"metadata.name", TEXT},
    {"metadata.labels", LABELS},
    {"metadata.annotations", LABELS},
    {"spec", MAP},
    {"spec.accessModes", TEXTS},
    {"spec.storageClassName", TEXT},
    {"spec.volumeMode", TEXT},
    {"spec.volumeName", TEXT},
    {"spec.volumeAttributesClassName", TEXT},
    {"spec.selector", MAP},
    {"spec.dataSource", MAP},
    {"spec.dataSourceRef", MAP},
    {"spec.resources", MAP},
    {"spec.resources.requests", MAP},
    {"spec.resources.limits", MAP},
};

static const cJSON *find(const cJSON *tree, const char *path)
{
    CLEANUP_FREE char *words = xstrdup(path);
    for (char *rest = words; rest;)
        tree = json_get(tree, strsep(&rest, "."));
    return tree;
}

static bool is_of_type(const cJSON *node, enum type type)
{
    int64_t count = -1;
    switch (type) {
    case TEXT:
        return cJSON_IsString(node);
    case COUNT:
        return json_node_int64(node, &count) && count >= 0;
    case LIST:
    case TEXTS:
        return cJSON_IsArray(node);
    case MAP:
    case LABELS:
        return cJSON_IsObject(node);
    }
    UNREACHABLE();
}

static const char *kind_text(const cJSON *node)
{
    return cJSON_IsString(node)   ? "a string"
           : cJSON_IsArray(node)  ? "a list"
           : cJSON_IsObject(node) ? "a map"
           : cJSON_IsBool(node)   ? "a boolean"
           : cJSON_IsNull(node)   ? "null"
                                  : "a number";
}

static int refuse(const char *whose, const char *path, const cJSON *node, enum type type, struct error **err)
{
    bool is_unquoted = type == TEXT && (cJSON_IsNumber(node) || cJSON_IsBool(node) || cJSON_IsRaw(node));
    return error_set(err, ERROR_INVALID, "%s: %s is %s, where %s is expected%s", whose, path, kind_text(node),
                     type_texts[type], is_unquoted ? ": quote it" : "");
}

static int check_members(const char *whose, const char *path, const cJSON *node, struct error **err)
{
    int i = 0;
    JSON_EACH (member, node) {
        CLEANUP_FREE char *at =
            cJSON_IsArray(node) ? xasprintf("%s[%d]", path, i++) : xasprintf("%s.%s", path, member->string);
        if (!cJSON_IsString(member))
            return refuse(whose, at, member, TEXT, err);
    }
    return 0;
}

static int check(const char *whose, const cJSON *tree, const struct field *fields, size_t count,
                 struct error **err)
{
    if (!cJSON_IsObject(tree))
        return error_set(err, ERROR_INVALID, "%s is %s, where a map is expected", whose, kind_text(tree));
    EACH (field, fields, count) {
        const cJSON *node = find(tree, field->path);
        if (!node || cJSON_IsNull(node))
            continue;
        if (!is_of_type(node, field->type))
            return refuse(whose, field->path, node, field->type, err);
        int r =
            field->type == TEXTS || field->type == LABELS ? check_members(whose, field->path, node, err) : 0;
        if (r < 0)
            return r;
    }
    return 0;
}

int declared_check_set(const char *name, const cJSON *set, struct error **err)
{
    CLEANUP_FREE char *whose = xasprintf("StatefulSet %s", name);
    return check(whose, set, of_set, ARRAY_SIZE(of_set), err);
}

int declared_check_template(const char *set, const char *name, const cJSON *template, struct error **err)
{
    CLEANUP_FREE char *whose = xasprintf("StatefulSet %s: volumeClaimTemplate %s", set, name);
    return check(whose, template, of_template, ARRAY_SIZE(of_template), err);
}
