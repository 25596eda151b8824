/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/resource.h"

#include "base/buf.h"
#include "base/concat.h"
#include "base/json_lost.h"
#include "env/url.h"

#include <ctype.h>
#include <strings.h>

static const struct kube_resource_info resources[] = {
#define X(name, kind_text, group_text, version_text, plural_text, is_namespaced)                             \
    [KUBE_##name] = {.kind = (kind_text),                                                                    \
                     .group = (group_text),                                                                  \
                     .version = (version_text),                                                              \
                     .plural = (plural_text),                                                                \
                     .namespaced = (is_namespaced)},
    KUBE_RESOURCES(X)
#undef X
};

/* kubectl's short names. */
static const struct {
    const char *name;
    enum kube_resource resource;
} short_names[] = {
    {"neo", KUBE_NEOSET},      {"po", KUBE_POD},         {"pvc", KUBE_CLAIM},      {"ev", KUBE_EVENT},
    {"sts", KUBE_STATEFULSET}, {"crd", KUBE_DEFINITION}, {"glc", KUBE_GITLABCORE},
};

/* The resources that kube_resource_intern() registered. others[i] has the value KUBE_RESOURCE_COUNT + i. */
static struct kube_resource_info *others[KUBE_OTHERS_MAX];
static char *other_ids[KUBE_OTHERS_MAX];
static size_t other_count;

const struct kube_resource_info *kube_resource_info(enum kube_resource resource)
{
    size_t number = (size_t)resource;
    PRE(number < KUBE_RESOURCE_COUNT + other_count);
    return number < KUBE_RESOURCE_COUNT ? &resources[number] : others[number - KUBE_RESOURCE_COUNT];
}

const char *kube_resource_id(enum kube_resource resource)
{
    size_t number = (size_t)resource;
    PRE(number < KUBE_RESOURCE_COUNT + other_count);
    return number < KUBE_RESOURCE_COUNT ? resources[number].kind : other_ids[number - KUBE_RESOURCE_COUNT];
}

static char *make_id(const struct kube_resource_info *info)
{
    EACH (resource, resources, KUBE_RESOURCE_COUNT)
        if (str_equal(resource->kind, info->kind) && str_equal(resource->group, info->group))
            return xstrdup(info->kind);
    return strchr(info->group, '.') ? xasprintf("%s.%s", info->kind, info->group) : xstrdup(info->kind);
}

static struct kube_resource_info *copy_info(const struct kube_resource_info *info)
{
    struct kube_resource_info *copy = xcalloc(1, sizeof *copy);
    copy->kind = xstrdup(info->kind);
    copy->group = xstrdup(info->group);
    copy->version = xstrdup(info->version);
    copy->plural = xstrdup(info->plural);
    copy->namespaced = info->namespaced;
    return copy;
}

int kube_resource_intern(const struct kube_resource_info *info, enum kube_resource *ret)
{
    if (!*info->kind || !*info->version || !*info->plural)
        return -ERROR_INVALID;
    for (size_t i = 0; i < KUBE_RESOURCE_COUNT + other_count; i++) {
        const struct kube_resource_info *known = kube_resource_info((enum kube_resource)i);
        *ret = (enum kube_resource)i;
        if (str_equal(known->kind, info->kind) && str_equal(known->group, info->group) &&
            str_equal(known->version, info->version))
            return 0;
    }
    if (other_count == KUBE_OTHERS_MAX)
        return -ERROR_TOO_LARGE;
    other_ids[other_count] = make_id(info);
    others[other_count++] = copy_info(info);
    *ret = (enum kube_resource)(KUBE_RESOURCE_COUNT + other_count - 1);
    return 0;
}

char *kube_resource_text(enum kube_resource resource)
{
    const struct kube_resource_info *info = kube_resource_info(resource);
    return xasprintf("%s/%s/%s/%s", info->group, info->version, info->plural,
                     info->namespaced ? "namespaced" : "cluster");
}

int kube_resource_of_text(const char *text, const char *kind, enum kube_resource *ret)
{
    CLEANUP_FREE char *memory = xstrdup(text);
    char *parts[4] = {memory};
    for (size_t i = 1; i < ARRAY_SIZE(parts); i++) {
        char *slash = strchr(parts[i - 1], '/');
        if (!slash)
            return -ERROR_INVALID;
        *slash = '\0';
        parts[i] = slash + 1;
    }
    CLEANUP_FREE char *bare_kind = xstrndup(kind, strcspn(kind, "."));
    struct kube_resource_info info = {.kind = bare_kind,
                                      .group = parts[0],
                                      .version = parts[1],
                                      .plural = parts[2],
                                      .namespaced = str_equal(parts[3], "namespaced")};
    if (!info.namespaced && !str_equal(parts[3], "cluster"))
        return -ERROR_INVALID;
    return kube_resource_intern(&info, ret);
}

/* The word, or "WORD.GROUP" as `kubectl get -o name` prints it. */
static bool is_name(const char *name, const char *word, const char *group)
{
    size_t length = strlen(word);
    return strncasecmp(name, word, length) == 0 &&
           (!name[length] || (name[length] == '.' && *group && str_equal(name + length + 1, group)));
}

int kube_resource_by_name(const char *name, enum kube_resource *ret)
{
    PRE(name && ret);
    for (size_t i = 0; i < KUBE_RESOURCE_COUNT + other_count; i++) {
        if (strcasecmp(name, kube_resource_id((enum kube_resource)i)) == 0) {
            *ret = (enum kube_resource)i;
            return 0;
        }
    }
    for (size_t i = 0; i < KUBE_RESOURCE_COUNT + other_count; i++) {
        const struct kube_resource_info *info = kube_resource_info((enum kube_resource)i);
        /* The singular is the kind in lower case. */
        if (is_name(name, info->kind, info->group) || is_name(name, info->plural, info->group)) {
            *ret = (enum kube_resource)i;
            return 0;
        }
    }
    EACH (short_name, short_names, ARRAY_SIZE(short_names)) {
        if (strcasecmp(name, short_name->name) == 0) {
            *ret = short_name->resource;
            return 0;
        }
    }
    return -ERROR_NOT_FOUND;
}

char *kube_resource_api_version(enum kube_resource resource)
{
    const struct kube_resource_info *info = kube_resource_info(resource);
    return *info->group ? xasprintf("%s/%s", info->group, info->version) : xstrdup(info->version);
}

char *kube_resource_root(enum kube_resource resource)
{
    const struct kube_resource_info *info = kube_resource_info(resource);
    return *info->group ? CONCAT("/apis/", info->group, "/", info->version) : CONCAT("/api/", info->version);
}

/* Appends "/segment". "." and ".." are encoded: path normalization would resolve them, and a DELETE could
 * then reach the namespace instead of an object in it. An empty segment would turn "delete this object" into
 * "delete them all", so it becomes JSON_LOST. */
static void add_segment(struct buf *path, const char *segment)
{
    CLEANUP_FREE char *encoded = url_escape(segment && *segment ? segment : JSON_LOST);
    buf_add_char(path, '/');
    if (IS_ONE_OF(encoded, ".", ".."))
        buf_add_text(path, encoded[1] ? "%2E%2E" : "%2E");
    else
        buf_add_text(path, encoded);
}

char *kube_path(enum kube_resource resource, const char *namespace, const char *name, const char *subresource)
{
    const struct kube_resource_info *info = kube_resource_info(resource);
    CLEANUP_FREE char *root = kube_resource_root(resource);
    struct buf path = BUF_INIT(SIZE_MAX);
    buf_add_text(&path, root);
    if (info->namespaced && (name || (namespace && *namespace))) {
        add_segment(&path, "namespaces");
        add_segment(&path, namespace);
    }
    add_segment(&path, info->plural);
    if (name || subresource)
        add_segment(&path, name);
    if (subresource)
        add_segment(&path, subresource);
    return buf_take(&path);
}

void kube_path_add_query(char **path, const char *name, const char *value)
{
    PRE(path && *path && name && value);
    CLEANUP_FREE char *encoded_name = url_escape(name);
    CLEANUP_FREE char *encoded_value = url_escape(value);
    char *longer = CONCAT(*path, strchr(*path, '?') ? "&" : "?", encoded_name, "=", encoded_value);
    free(*path);
    *path = longer;
}
