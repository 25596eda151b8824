/* SPDX-License-Identifier: Apache-2.0
 *
 * A body is "k8s\0" and a runtime.Unknown message, which holds the apiVersion, the kind and the encoded
 * object. The field numbers are those of generated.proto in k8s.io/api and k8s.io/apimachinery. */
#include "kubesim/protobuf.h"

#include "base/utf8.h"

#include <openssl/evp.h>

enum field_type {
    FIELD_STRING,
    FIELD_BYTES, /* base64 in JSON */
    FIELD_INTEGER,
    FIELD_BOOLEAN,
    FIELD_QUANTITY,
    FIELD_INT_OR_STRING,
    FIELD_MESSAGE,
};

/* Go sends a plain field even if it is zero or empty, where JSON leaves it out. It sends a pointer only if
 * it is set. */
enum field_shape { PLAIN, POINTER, LIST, MAP };

/* A message is an array of these that ends with number 0. */
struct field {
    uint64_t number;
    const char *name;
    enum field_type type;
    enum field_shape shape;
    const struct field *message;
};

/* clang-format off */
#define VALUE(number, name, type, shape) {number, name, FIELD_##type, shape, NULL}
#define STRING(number, name) VALUE(number, name, STRING, PLAIN)
#define STRINGS(number, name) VALUE(number, name, STRING, LIST)
#define MESSAGE(number, name, shape, message) {number, name, FIELD_MESSAGE, shape, message}
#define METADATA MESSAGE(1, "metadata", PLAIN, object_meta)

static const struct field object_meta[] = {
    STRING(1, "name"), STRING(2, "generateName"), STRING(3, "namespace"), STRING(5, "uid"),
    STRING(6, "resourceVersion"), VALUE(11, "labels", STRING, MAP), VALUE(12, "annotations", STRING, MAP), {0}};
static const struct field only_metadata[] = {METADATA, {0}};
static const struct field secret[] = {METADATA, VALUE(2, "data", BYTES, MAP), STRING(3, "type"), {0}};
static const struct field config_map[] = {
    METADATA, VALUE(2, "data", STRING, MAP), VALUE(3, "binaryData", BYTES, MAP), {0}};

static const struct field service_port[] = {
    STRING(1, "name"), STRING(2, "protocol"), VALUE(3, "port", INTEGER, PLAIN),
    VALUE(4, "targetPort", INT_OR_STRING, PLAIN), VALUE(5, "nodePort", INTEGER, PLAIN), {0}};
static const struct field service_spec[] = {
    MESSAGE(1, "ports", LIST, service_port), VALUE(2, "selector", STRING, MAP), STRING(3, "clusterIP"),
    STRING(4, "type"), STRING(10, "externalName"), {0}};
static const struct field service[] = {METADATA, MESSAGE(2, "spec", PLAIN, service_spec), {0}};

static const struct field quota_spec[] = {VALUE(1, "hard", QUANTITY, MAP), STRINGS(2, "scopes"), {0}};
static const struct field quota[] = {METADATA, MESSAGE(2, "spec", PLAIN, quota_spec), {0}};

static const struct field requirement[] = {STRING(1, "key"), STRING(2, "operator"), STRINGS(3, "values"), {0}};
static const struct field selector[] = {
    VALUE(1, "matchLabels", STRING, MAP), MESSAGE(2, "matchExpressions", LIST, requirement), {0}};
static const struct field budget_spec[] = {
    VALUE(1, "minAvailable", INT_OR_STRING, POINTER), MESSAGE(2, "selector", POINTER, selector),
    VALUE(3, "maxUnavailable", INT_OR_STRING, POINTER), {0}};
static const struct field budget[] = {METADATA, MESSAGE(2, "spec", PLAIN, budget_spec), {0}};

static const struct field rule[] = {
    STRINGS(1, "verbs"), STRINGS(2, "apiGroups"), STRINGS(3, "resources"), STRINGS(4, "resourceNames"),
    STRINGS(5, "nonResourceURLs"), {0}};
static const struct field role[] = {METADATA, MESSAGE(2, "rules", LIST, rule), {0}};
static const struct field subject[] = {
    STRING(1, "kind"), STRING(2, "apiGroup"), STRING(3, "name"), STRING(4, "namespace"), {0}};
static const struct field role_ref[] = {STRING(1, "apiGroup"), STRING(2, "kind"), STRING(3, "name"), {0}};
static const struct field binding[] = {
    METADATA, MESSAGE(2, "subjects", LIST, subject), MESSAGE(3, "roleRef", PLAIN, role_ref), {0}};

static const struct field container_port[] = {VALUE(3, "containerPort", INTEGER, PLAIN), {0}};
static const struct field container[] = {
    STRING(1, "name"), STRING(2, "image"), STRINGS(3, "command"), MESSAGE(6, "ports", LIST, container_port), {0}};
static const struct field pod_spec[] = {MESSAGE(2, "containers", LIST, container), STRING(3, "restartPolicy"), {0}};
static const struct field pod_template[] = {METADATA, MESSAGE(2, "spec", PLAIN, pod_spec), {0}};
static const struct field deployment_spec[] = {
    VALUE(1, "replicas", INTEGER, POINTER), MESSAGE(2, "selector", POINTER, selector),
    MESSAGE(3, "template", PLAIN, pod_template), {0}};
static const struct field deployment[] = {METADATA, MESSAGE(2, "spec", PLAIN, deployment_spec), {0}};
static const struct field job_spec[] = {MESSAGE(6, "template", PLAIN, pod_template), {0}};
static const struct field job[] = {METADATA, MESSAGE(2, "spec", PLAIN, job_spec), {0}};

static const struct field preconditions[] = {
    VALUE(1, "uid", STRING, POINTER), VALUE(2, "resourceVersion", STRING, POINTER), {0}};
static const struct field delete_options[] = {
    VALUE(1, "gracePeriodSeconds", INTEGER, POINTER), MESSAGE(2, "preconditions", POINTER, preconditions),
    VALUE(3, "orphanDependents", BOOLEAN, POINTER), VALUE(4, "propagationPolicy", STRING, POINTER),
    STRINGS(5, "dryRun"), {0}};

static const struct field resource_attributes[] = {
    STRING(1, "namespace"), STRING(2, "verb"), STRING(3, "group"), STRING(4, "version"), STRING(5, "resource"),
    STRING(6, "subresource"), STRING(7, "name"), {0}};
static const struct field review_spec[] = {MESSAGE(1, "resourceAttributes", POINTER, resource_attributes), {0}};
static const struct field access_review[] = {METADATA, MESSAGE(2, "spec", PLAIN, review_spec), {0}};

static const struct field type_meta[] = {STRING(1, "apiVersion"), STRING(2, "kind"), {0}};

static const struct {
    const char *name;
    const struct field *message;
} kinds[] = {
    {"Secret", secret}, {"ConfigMap", config_map}, {"Namespace", only_metadata}, {"ServiceAccount", only_metadata},
    {"Service", service}, {"ResourceQuota", quota}, {"PodDisruptionBudget", budget}, {"Role", role},
    {"ClusterRole", role}, {"RoleBinding", binding}, {"ClusterRoleBinding", binding}, {"Deployment", deployment},
    {"Job", job}, {"DeleteOptions", delete_options}, {"SelfSubjectAccessReview", access_review},
    {"SelfSubjectReview", only_metadata},
};
/* clang-format on */

/* --- the wire format ------------------------------------------------------------------------------------ */

struct bytes {
    const uint8_t *data;
    size_t length;
};

/* One encoded field. Kubernetes uses only integers, and bytes with a length. */
struct record {
    uint64_t number;
    bool is_integer;
    uint64_t integer;
    struct bytes bytes;
};

static bool take_varint(struct bytes *rest, uint64_t *ret)
{
    *ret = 0;
    for (unsigned shift = 0; shift < 64 && rest->length > 0; shift += 7) {
        uint8_t byte = *rest->data++;
        rest->length--;
        *ret |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80)
            return true;
    }
    return false;
}

static bool take_record(struct bytes *rest, struct record *ret)
{
    uint64_t tag = 0;
    uint64_t value = 0;
    if (!take_varint(rest, &tag) || !take_varint(rest, &value) || tag >> 3 == 0)
        return false;
    *ret = (struct record){.number = tag >> 3, .is_integer = (tag & 7) == 0};
    if (ret->is_integer) {
        ret->integer = value;
        return true;
    }
    if ((tag & 7) != 2 || value > rest->length)
        return false;
    ret->bytes = (struct bytes){rest->data, value};
    rest->data += value;
    rest->length -= value;
    return true;
}

/* An absent field is returned as an empty one. */
static bool find_record(struct bytes message, uint64_t number, struct record *ret)
{
    *ret = (struct record){0};
    for (struct record record; message.length > 0;) {
        if (!take_record(&message, &record))
            return false;
        if (record.number == number)
            *ret = record;
    }
    return true;
}

/* Zero, empty, or a message with only such fields. */
static bool is_blank(const struct record *record, int depth)
{
    enum { DEPTH_MAX = 8 };
    struct bytes rest = record->bytes;
    for (struct record inner; rest.length > 0;)
        if (depth == DEPTH_MAX || !take_record(&rest, &inner) || !is_blank(&inner, depth + 1))
            return false;
    return record->integer == 0;
}

/* --- JSON ----------------------------------------------------------------------------------------------- */

/* NULL unless it is UTF-8 without a zero byte. */
static cJSON *new_string(struct bytes text)
{
    for (size_t at = 0, length = 0; at < text.length; at += length) {
        length = utf8_sequence_length(text.data + at, text.length - at);
        if (length == 0 || text.data[at] == 0)
            return NULL;
    }
    CLEANUP_FREE char *copy = xstrndup(text.length ? (const char *)text.data : "", text.length);
    return json_new_str(copy);
}

static cJSON *new_base64(struct bytes bytes)
{
    CLEANUP_FREE char *text = xcalloc(1, (bytes.length + 2) / 3 * 4 + 1);
    EVP_EncodeBlock((unsigned char *)text, bytes.data, (int)bytes.length);
    return json_new_str(text);
}

/* NULL if it is malformed. */
static cJSON *new_scalar(enum field_type type, const struct record *record)
{
    struct record tag;
    struct record value;
    if (record->is_integer != (type == FIELD_INTEGER || type == FIELD_BOOLEAN))
        return NULL;
    switch (type) {
    case FIELD_STRING:
        return new_string(record->bytes);
    case FIELD_BYTES:
        return new_base64(record->bytes);
    case FIELD_INTEGER:
        return json_new_int64((int64_t)record->integer);
    case FIELD_BOOLEAN:
        return cJSON_CreateBool(record->integer != 0);
    case FIELD_QUANTITY:
        return find_record(record->bytes, 1, &value) ? new_string(value.bytes) : NULL;
    case FIELD_INT_OR_STRING:
        if (!find_record(record->bytes, 1, &tag) || !find_record(record->bytes, tag.integer ? 3 : 2, &value))
            return NULL;
        return tag.integer ? new_string(value.bytes) : json_new_int64((int64_t)value.integer);
    case FIELD_MESSAGE:
        break;
    }
    return NULL;
}

static int malformed(const char *where, struct error **err)
{
    return error_set(err, ERROR_INVALID, "the protobuf of %s is malformed", where);
}

static int add_map_entry(cJSON *object, const struct field *field, struct bytes entry, struct error **err)
{
    struct record key;
    struct record value;
    if (!find_record(entry, 1, &key) || !find_record(entry, 2, &value))
        return malformed(field->name, err);
    CLEANUP_JSON cJSON *name = new_string(key.bytes);
    cJSON *item = name ? new_scalar(field->type, &value) : NULL;
    if (!item)
        return malformed(field->name, err);
    json_set_item(json_ensure_object(object, field->name), name->valuestring, item);
    return 0;
}

static int add_fields(cJSON *object, const char *name, const struct field *message, struct bytes rest,
                      struct error **err);

static int add_field(cJSON *object, const struct field *field, const struct record *record,
                     struct error **err)
{
    if (field->shape == MAP)
        return add_map_entry(object, field, record->bytes, err);
    bool is_scalar = field->type != FIELD_MESSAGE;
    bool is_empty = field->type == FIELD_STRING ? record->bytes.length == 0 : is_blank(record, 0);
    if (field->shape == PLAIN && is_empty)
        return 0;
    cJSON *item = is_scalar ? new_scalar(field->type, record) : json_new_object();
    if (!item)
        return malformed(field->name, err);
    if (field->shape == LIST)
        json_append_item(json_get(object, field->name) ?: json_add_array(object, field->name), item);
    else
        json_set_item(object, field->name, item);
    return is_scalar ? 0 : add_fields(item, field->name, field->message, record->bytes, err);
}

static int add_fields(cJSON *object, const char *name, const struct field *message, struct bytes rest,
                      struct error **err)
{
    int result = 0;
    for (struct record record; result == 0 && rest.length > 0;) {
        if (!take_record(&rest, &record))
            return malformed(name, err);
        const struct field *field = message;
        while (field->number && field->number != record.number)
            field++;
        if (field->number)
            result = add_field(object, field, &record, err);
        else if (!is_blank(&record, 0))
            result = error_set(err, ERROR_NOT_FOUND, "kubesim does not model field %llu of %s as protobuf",
                               (unsigned long long)record.number, name);
    }
    return result;
}

int protobuf_decode(const char *body, size_t length, cJSON **ret_object, struct error **err)
{
    static const char magic[] = "k8s";
    if (length < sizeof(magic) || memcmp(body, magic, sizeof(magic)) != 0)
        return error_set(err, ERROR_NOT_FOUND, "kubesim does not model protobuf without the prefix k8s");
    struct bytes envelope = {(const uint8_t *)body + sizeof(magic), length - sizeof(magic)};
    struct record type;
    struct record encoded;
    if (!find_record(envelope, 1, &type) || !find_record(envelope, 2, &encoded))
        return malformed("the body", err);
    CLEANUP_JSON cJSON *object = json_new_object();
    int result = add_fields(object, "typeMeta", type_meta, type.bytes, err);
    if (result < 0)
        return result;
    const char *kind = json_str(object, "kind") ?: "a body without a kind";
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        if (!str_equal(kinds[i].name, kind))
            continue;
        result = add_fields(object, kind, kinds[i].message, encoded.bytes, err);
        if (result == 0)
            *ret_object = STEAL(object);
        return result;
    }
    return error_set(err, ERROR_NOT_FOUND, "kubesim does not model %s as protobuf", kind);
}
