/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/crd.h"

#include "base/yaml.h"

#define DOCUMENT_START '-', '-', '-', '\n'

/* One YAML stream, with the NeoSet's CRD first. */
static const char crds[] = {
#embed "../../../deploy/crd.yaml" prefix(DOCUMENT_START, ) suffix(, )
#embed "../../../deploy/gitlabcore/crd.yaml" prefix(DOCUMENT_START, ) suffix(, 0)
};

/* --- types ---------------------------------------------------------------------------------------------- */

static const char *type_text(const cJSON *value)
{
    int64_t integer = 0;
    if (cJSON_IsObject(value) || cJSON_IsArray(value))
        return cJSON_IsObject(value) ? "an object" : "a list";
    if (cJSON_IsString(value) || cJSON_IsBool(value))
        return cJSON_IsString(value) ? "a string" : "a boolean";
    return json_node_int64(value, &integer) ? "an integer" : "a number";
}

/* In the words of type_text(). NULL if the schema allows any type. */
static const char *schema_type_text(const cJSON *schema)
{
    static const char *const types[][2] = {{"object", "an object"},
                                           {"array", "a list"},
                                           {"string", "a string"},
                                           {"boolean", "a boolean"},
                                           {"integer", "an integer"}};
    for (size_t i = 0; i < ARRAY_SIZE(types); i++)
        if (str_equal(json_str(schema, "type"), types[i][0]))
            return types[i][1];
    return json_bool_or(schema, "x-kubernetes-int-or-string", false) ? "an integer or a string" : NULL;
}

static const char *remedy(const cJSON *value, const char *wanted)
{
    if (!cJSON_IsString(value))
        return str_equal(wanted, "a string") && !cJSON_IsObject(value) && !cJSON_IsArray(value)
                   ? "put the value in quotes"
                   : "check the indentation and `kubectl explain neoset.spec --recursive`";
    if (str_equal(wanted, "an object"))
        return "write each field as `key: value`, with a space after the colon";
    return str_equal(wanted, "a list") ? "write it as `[a, b]`" : "write it without quotes or a unit";
}

static const cJSON *property(const cJSON *schema, const char *name)
{
    return json_get(schema, "properties", name) ?: json_get(schema, "additionalProperties");
}

/* The schema of a member, given that of its parent. key is NULL for an item of a list. */
static const cJSON *schema_of(const cJSON *member, const char *key, const cJSON *parent,
                              const cJSON *metadata)
{
    if (!key)
        return json_get(parent, "items");
    bool is_metadata = str_equal(key, "metadata") && !json_get(parent, "additionalProperties") &&
                       (parent || cJSON_IsObject(member));
    return is_metadata ? metadata : property(parent, key);
}

/* The CRD types labels and annotations only in the pod template's metadata, so that schema serves for all
 * metadata. The parser has bounded the depth of value. */
static int check_value(const cJSON *value, const cJSON *schema, const cJSON *metadata, const char *path,
                       struct error **err)
{
    const char *wanted = schema_type_text(schema);
    if (wanted && !cJSON_IsNull(value) && !strstr(wanted, type_text(value)))
        return error_set(err, ERROR_INVALID, "%s must be %s, not %s: %s", path, wanted, type_text(value),
                         remedy(value, wanted));
    size_t position = 0;
    JSON_EACH (member, value) {
        const char *key = cJSON_IsObject(value) ? member->string : NULL;
        CLEANUP_FREE char *below = key ? xasprintf("%s%s%.100s", path, *path ? "." : "", key)
                                       : xasprintf("%s[%zu]", path, position++);
        /* YAML reads {team:shop} as the key "team:shop" with the value null. */
        if (key && cJSON_IsNull(member) && strchr(key, ':'))
            return error_set(err, ERROR_INVALID, "%s has no value: put a space after the colon", below);
        int r = check_value(member, schema_of(member, key, schema, metadata), metadata, below, err);
        if (r < 0)
            return r;
    }
    return 0;
}

int ctl_crd_check_patch(const cJSON *patch, struct error **err)
{
    CLEANUP_JSON cJSON *neoset = NULL;
    ENSURE(yaml_parse_one(crds, strlen(crds), "the CRDs", &neoset, NULL) == 0);
    const cJSON *version = cJSON_GetArrayItem(json_get(neoset, "spec", "versions"), 0);
    const cJSON *schema = json_get(version, "schema", "openAPIV3Schema");
    const cJSON *metadata = property(property(property(schema, "spec"), "template"), "metadata");
    ENSURE(metadata);
    return check_value(patch, schema, metadata, "", err);
}

/* --- rules ---------------------------------------------------------------------------------------------- */

/* Whether a validation rule at or below node has this message. In a messageExpression it is a CEL string, so
 * quoted is the message in single quotes. */
static bool has_message(const cJSON *node, const char *message, const char *quoted)
{
    const char *expression = json_str(node, "messageExpression");
    if (str_equal(json_str(node, "message"), message) || (expression && strstr(expression, quoted)))
        return true;
    return JSON_ANY(child, node, has_message(child, message, quoted));
}

/* The end of a rejection's cause that is the message of one of the CRD's rules, or NULL. A cause reads
 * `Invalid value: VALUE: MESSAGE`, and both parts may contain colons, so each colon is tried. */
static const char *find_message(const struct yaml_documents *definitions, const char *cause)
{
    for (const char *at = cause; at && (at = strstr(at, ": ")) != NULL;) {
        at += strlen(": ");
        CLEANUP_FREE char *quoted = xasprintf("'%s'", at);
        EACH (definition, definitions->items, definitions->count)
            if (has_message(*definition, at, quoted))
                return at;
    }
    return NULL;
}

char *ctl_crd_rule_messages(const cJSON *status)
{
    const cJSON *causes = json_get(status, "details", "causes");
    struct yaml_documents definitions = {0};
    struct buf text = BUF_INIT(SIZE_MAX);
    if (causes)
        ENSURE(yaml_parse(crds, strlen(crds), "the CRDs", &definitions, NULL) == 0);
    JSON_EACH (cause, causes) {
        const char *message = find_message(&definitions, json_str(cause, "message"));
        if (message)
            buf_addf(&text, "; %s", message);
    }
    yaml_documents_done(&definitions);
    return buf_take(&text);
}
