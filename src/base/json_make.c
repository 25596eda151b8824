/* SPDX-License-Identifier: Apache-2.0 */
#include "base/json_make.h"

#include "base/json_lost.h"

#include <stdarg.h>

struct maker {
    const char *at; /* the rest of the format */
    va_list arguments;
};

static cJSON *make_value(struct maker *maker);

/* Skips spaces, then token if it comes next. */
static bool accept_token(struct maker *maker, const char *token)
{
    maker->at += strspn(maker->at, " ");
    if (!str_starts_with(maker->at, token))
        return false;
    maker->at += strlen(token);
    return true;
}

static char *take_bare_word(struct maker *maker)
{
    size_t length = strcspn(maker->at, " {}[]:,%'");
    ENSURE(length > 0);
    maker->at += length;
    return xstrndup(maker->at - length, length);
}

/* The text of %s or of a quoted string. NULL if something else comes next. */
static char *take_string(struct maker *maker)
{
    if (accept_token(maker, "%s")) {
        const char *text = va_arg(maker->arguments, const char *);
        return xstrdup(text ?: JSON_LOST);
    }
    if (!accept_token(maker, "'"))
        return NULL;
    const char *start = maker->at, *end = strchr(start, '\'');
    ENSURE(end);
    maker->at = end + 1;
    return xstrndup(start, (size_t)(end - start));
}

static cJSON *make_object(struct maker *maker)
{
    cJSON *object = json_new_object();
    for (bool is_first = true; !accept_token(maker, "}"); is_first = false) {
        ENSURE(is_first || accept_token(maker, ","));
        CLEANUP_FREE char *key = take_string(maker) ?: take_bare_word(maker);
        ENSURE(accept_token(maker, ":"));
        cJSON *value = make_value(maker);
        if (value)
            json_add_item(object, key, value);
    }
    return object;
}

static cJSON *make_array(struct maker *maker)
{
    cJSON *array = json_new_array();
    for (bool is_first = true; !accept_token(maker, "]"); is_first = false) {
        ENSURE(is_first || accept_token(maker, ","));
        cJSON *item = make_value(maker);
        if (item)
            json_append_item(array, item);
    }
    return array;
}

static cJSON *make_bare_word(struct maker *maker)
{
    CLEANUP_FREE char *word = take_bare_word(maker);
    bool is_json = IS_ONE_OF(word, "true", "false", "null") || strspn(word, "0123456789") == strlen(word);
    if (!is_json)
        return json_new_str(word);
    cJSON *value = NULL;
    ENSURE(json_parse(word, strlen(word), &value, NULL) == 0);
    return value;
}

/* NULL only for a %p that is NULL. */
static cJSON *make_value(struct maker *maker)
{
    if (accept_token(maker, "{"))
        return make_object(maker);
    if (accept_token(maker, "["))
        return make_array(maker);
    if (accept_token(maker, "%p"))
        return va_arg(maker->arguments, cJSON *);
    if (accept_token(maker, "%d"))
        return json_new_int64(va_arg(maker->arguments, int));
    if (accept_token(maker, "%jd"))
        return json_new_int64(va_arg(maker->arguments, intmax_t));
    CLEANUP_FREE char *text = take_string(maker);
    return text ? json_new_str(text) : make_bare_word(maker);
}

cJSON *json_make(const char *format, ...)
{
    struct maker maker = {.at = format};
    va_start(maker.arguments, format);
    cJSON *tree = make_value(&maker);
    va_end(maker.arguments);
    ENSURE(tree && !*maker.at);
    return tree;
}

cJSON *json_optional_str(const char *text)
{
    return text ? json_new_str(text) : NULL;
}
