/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/object.h"

#include "base/buf.h"
#include "base/concat.h"
#include "base/json_lost.h"
#include "base/time_text.h"

#include <ctype.h>
#include <limits.h>

enum { FINALIZERS_MAX = 1 << 16 };

int kube_object_parse(const char *text, size_t length, cJSON **ret_tree, struct error **err)
{
    return json_parse_lenient(text, length, NULL, ret_tree, err);
}

int kube_object_parse_unmanaged(const char *text, size_t length, int depth, cJSON **ret_tree,
                                struct error **err)
{
    PRE(depth >= 1);
    const struct json_omission managed = {.parent = "metadata", .key = "managedFields", .depth = depth + 1};
    return json_parse_lenient(text, length, &managed, ret_tree, err);
}

static const char *text_or_null(const char *text)
{
    return text && *text ? text : NULL;
}

static const char *metadata_text(const cJSON *object, const char *key)
{
    return text_or_null(json_str(object, "metadata", key));
}

const char *kube_object_name(const cJSON *object)
{
    return metadata_text(object, "name");
}

const char *kube_object_namespace(const cJSON *object)
{
    return metadata_text(object, "namespace");
}

const char *kube_object_uid(const cJSON *object)
{
    return metadata_text(object, "uid");
}

const char *kube_object_version(const cJSON *object)
{
    return metadata_text(object, "resourceVersion");
}

const char *kube_object_label(const cJSON *object, const char *key)
{
    return text_or_null(json_str(object, "metadata", "labels", key));
}

const char *kube_object_annotation(const cJSON *object, const char *key)
{
    return text_or_null(json_str(object, "metadata", "annotations", key));
}

int64_t kube_object_generation(const cJSON *object)
{
    return json_int64_or(json_get(object, "metadata"), "generation", 0);
}

bool kube_object_is_deleting(const cJSON *object)
{
    return metadata_text(object, "deletionTimestamp") != NULL;
}

/* -1 if text is NULL or not an RFC 3339 time. */
static int64_t time_us(const char *text)
{
    int64_t at_us;
    return text && time_parse_rfc3339(text, &at_us, NULL) == 0 ? at_us : -1;
}

int64_t kube_object_created_us(const cJSON *object)
{
    return time_us(metadata_text(object, "creationTimestamp"));
}

int64_t kube_object_deleting_us(const cJSON *object)
{
    return time_us(metadata_text(object, "deletionTimestamp"));
}

const cJSON *kube_object_controller(const cJSON *object)
{
    return JSON_FIND(owner, json_get(object, "metadata", "ownerReferences"),
                     json_bool_or(owner, "controller", false));
}

const char *kube_object_controller_uid(const cJSON *object)
{
    return json_str(kube_object_controller(object), "uid");
}

bool kube_object_is_controlled_by(const cJSON *object, const char *uid)
{
    return text_or_null(uid) && str_equal(kube_object_controller_uid(object), uid);
}

bool kube_object_is_owned_by(const cJSON *object, const char *uid)
{
    return JSON_ANY(owner, json_get(object, "metadata", "ownerReferences"),
                    text_or_null(uid) && str_equal(json_str(owner, "uid"), uid));
}

const cJSON *kube_object_condition(const cJSON *object, const char *type)
{
    return JSON_FIND(condition, json_get(object, "status", "conditions"),
                     str_equal(json_str(condition, "type"), type));
}

bool kube_object_condition_is_true(const cJSON *object, const char *type)
{
    return str_equal(json_str(kube_object_condition(object, type), "status"), "True");
}

int kube_version_compare(const char *a, const char *b)
{
    if (!a || !b || strspn(a, "0123456789") != strlen(a) || strspn(b, "0123456789") != strlen(b))
        return 0;
    a += strspn(a, "0");
    b += strspn(b, "0");
    size_t a_length = strlen(a), b_length = strlen(b);
    if (a_length != b_length)
        return COMPARE(a_length, b_length);
    int order = strcmp(a, b);
    return COMPARE(order, 0);
}

char *kube_object_ref_text(enum kube_resource resource, const char *namespace, const char *name)
{
    const char *kind = kube_resource_info(resource)->kind;
    return namespace && *namespace ? CONCAT(kind, "/", namespace, "/", name) : CONCAT(kind, "/", name);
}

bool kube_object_has_finalizer(const cJSON *object, const char *name)
{
    return JSON_ANY(finalizer, json_get(object, "metadata", "finalizers"),
                    cJSON_IsString(finalizer) && str_equal(finalizer->valuestring, name));
}

char *kube_object_finalizers_text(const cJSON *object)
{
    struct buf text = BUF_INIT(FINALIZERS_MAX);
    JSON_EACH (finalizer, json_get(object, "metadata", "finalizers"))
        if (cJSON_IsString(finalizer))
            buf_addf(&text, "%s%s", text.length > 0 ? ", " : "", finalizer->valuestring);
    return buf_take(&text);
}

cJSON *kube_object_raw(const cJSON *tree)
{
    static const struct {
        const char *plain, *escaped;
    } spellings[] = {
        {"<", "\\u003c"},
        {">", "\\u003e"},
        {"&", "\\u0026"},
        {"\xe2\x80\xa8", "\\u2028"},
        {"\xe2\x80\xa9", "\\u2029"},
    };
    CLEANUP_FREE char *text = json_print_sorted(tree);
    CLEANUP_BUF struct buf spelt = BUF_INIT(INT_MAX);
    for (const char *at = text; *at;) {
        size_t i = 0;
        while (i < ARRAY_SIZE(spellings) && !str_starts_with(at, spellings[i].plain))
            i++;
        bool special = i < ARRAY_SIZE(spellings);
        ENSURE((special ? buf_add_text(&spelt, spellings[i].escaped) : buf_add_char(&spelt, *at)) == 0);
        at += special ? strlen(spellings[i].plain) : 1;
    }
    return json_new_raw(buf_text(&spelt));
}

/* --- names in corrupt JSON ------------------------------------------------------------------------------ */

/* Finds the value of `member` in text. Returns its length, or 0 if it is missing or not a valid name. */
static size_t find_name(const char *text, size_t length, const char *member, const char **ret)
{
    enum { NAME_MAX_BYTES = 253 };
    const char *at = memmem(text, length, member, strlen(member));
    if (!at)
        return 0;
    const char *end = text + length;
    for (at += strlen(member); at < end && (isspace((unsigned char)*at) || *at == ':'); at++)
        ;
    if (at == end || *at++ != '"')
        return 0;
    size_t size = 0;
    while (at + size < end && (isalnum((unsigned char)at[size]) || strchr("-.:", at[size])) && at[size])
        size++;
    if (size == 0 || size > NAME_MAX_BYTES || at + size == end || at[size] != '"')
        return 0;
    *ret = at;
    return size;
}

char *kube_object_guess_name(const char *text, size_t length)
{
    /* API servers write name and namespace first in metadata. Later names belong to other objects, such as
     * owners. */
    enum { LOOK_BYTES = 1024 };
    static const char metadata[] = "\"metadata\"";
    const char *begin = memmem(text, length, metadata, sizeof(metadata) - 1);
    if (!begin)
        return NULL;
    size_t left = MIN(length - (size_t)(begin - text), (size_t)LOOK_BYTES);
    const char *name = NULL, *namespace = NULL;
    size_t name_length = find_name(begin, left, "\"name\"", &name);
    size_t namespace_length = find_name(begin, left, "\"namespace\"", &namespace);
    if (name_length == 0)
        return NULL;
    return namespace_length > 0
               ? xasprintf("%.*s/%.*s", (int)namespace_length, namespace, (int)name_length, name)
               : xasprintf("%.*s", (int)name_length, name);
}

const cJSON *kube_object_find(const cJSON *items, const char *name)
{
    return JSON_FIND(item, items, name && str_equal(kube_object_name(item), name));
}
