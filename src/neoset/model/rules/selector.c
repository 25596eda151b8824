/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/selector.h"

#include "neoset/model/cache/object.h"

enum { SELECTOR_TEXT_MAX = 64 * 1024 };

static bool has_value(const cJSON *values, const char *text)
{
    return JSON_ANY(value, values, cJSON_IsString(value) && str_equal(value->valuestring, text));
}

static bool expression_matches(const cJSON *expression, const cJSON *labels)
{
    const char *key = json_str(expression, "key");
    const char *operator = json_str(expression, "operator");
    const cJSON *values = json_get(expression, "values");
    const char *label = json_str(labels, key);
    if (!key || !operator)
        return false;
    if (str_equal(operator, "In"))
        return label && has_value(values, label);
    if (str_equal(operator, "NotIn"))
        return !label || !has_value(values, label);
    if (str_equal(operator, "Exists"))
        return label != NULL;
    if (str_equal(operator, "DoesNotExist"))
        return label == NULL;
    return false;
}

bool selector_matches(const cJSON *selector, const cJSON *labels)
{
    const cJSON *wanted = json_get(selector, "matchLabels");
    const cJSON *expressions = json_get(selector, "matchExpressions");
    if (!json_first(wanted) && !json_first(expressions))
        return false;
    JSON_EACH (label, wanted)
        if (!cJSON_IsString(label) || !str_equal(json_str(labels, label->string), label->valuestring))
            return false;
    JSON_EACH (expression, expressions)
        if (!expression_matches(expression, labels))
            return false;
    return true;
}

/* values joined by commas. */
static int add_values(struct buf *text, const cJSON *values)
{
    int result = 0;
    JSON_EACH (value, values) {
        if (!cJSON_IsString(value))
            return -ERROR_INVALID;
        result |= buf_addf(text, "%s%s", value == values->child ? "" : ",", value->valuestring);
    }
    return result;
}

static int add_expression(struct buf *text, const cJSON *expression)
{
    const char *key = json_str(expression, "key");
    const char *operator = json_str(expression, "operator");
    const cJSON *values = json_get(expression, "values");
    if (!key || !operator)
        return -ERROR_INVALID;
    if (str_equal(operator, "Exists"))
        return buf_add_text(text, key);
    if (str_equal(operator, "DoesNotExist"))
        return buf_addf(text, "!%s", key);
    bool in = str_equal(operator, "In");
    if (!in && !str_equal(operator, "NotIn"))
        return -ERROR_INVALID;
    int result = buf_addf(text, "%s %s (", key, in ? "in" : "notin");
    result |= add_values(text, values);
    return result | buf_add_char(text, ')');
}

static int add_labels(struct buf *text, const cJSON *labels)
{
    if (!json_first(labels))
        return 0;
    CLEANUP_FREE char *sorted_text = json_print_sorted(labels);
    CLEANUP_JSON cJSON *sorted = NULL;
    int result = json_parse(sorted_text, strlen(sorted_text), &sorted, NULL);
    JSON_EACH (label, sorted) {
        if (!cJSON_IsString(label))
            return -ERROR_INVALID;
        result |= buf_addf(text, "%s%s=%s", text->length ? "," : "", label->string, label->valuestring);
    }
    return result;
}

char *selector_print(const cJSON *selector)
{
    CLEANUP_BUF struct buf text = BUF_INIT(SELECTOR_TEXT_MAX);
    int result = add_labels(&text, json_get(selector, "matchLabels"));
    JSON_EACH (expression, json_get(selector, "matchExpressions")) {
        if (text.length)
            result |= buf_add_char(&text, ',');
        result |= add_expression(&text, expression);
    }
    return result == 0 ? buf_take(&text) : NULL;
}

char *labels_print(const cJSON *labels)
{
    CLEANUP_BUF struct buf text = BUF_INIT(SELECTOR_TEXT_MAX);
    JSON_EACH (label, labels) {
        bool is_own =
            IS_ONE_OF(label->string, NEOSET_REVISION_LABEL, NEOSET_INDEX_LABEL, NEOSET_POD_NAME_LABEL);
        /* The API server accepts no labels that would overflow the buffer. */
        if (cJSON_IsString(label) && !is_own)
            (void)buf_addf(&text, "%s=%s\n", label->string, label->valuestring);
    }
    return buf_take(&text);
}

bool selector_matches_text(const char *selector, const char *labels)
{
    CLEANUP_JSON cJSON *tree = NULL;
    if (!selector || json_parse(selector, strlen(selector), &tree, NULL) < 0)
        return false;
    CLEANUP_JSON cJSON *object = json_new_object();
    for (const char *at = labels ?: ""; *at;) {
        const char *equals = strchr(at, '=');
        const char *end = equals ? strchr(equals, '\n') : NULL;
        if (!end)
            break;
        CLEANUP_FREE char *key = xstrndup(at, (size_t)(equals - at));
        CLEANUP_FREE char *value = xstrndup(equals + 1, (size_t)(end - equals - 1));
        json_set_str(object, key, value);
        at = end + 1;
    }
    return selector_matches(tree, object);
}
