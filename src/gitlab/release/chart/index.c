/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/chart/index.h"

#include "base/json.h"

#include <yaml.h>

enum { DEPTH_MAX = 50, URL_LENGTH_MAX = 4096 };

/* A cursor over libyaml's events. After a problem it stops moving, and every loop ends. */
struct reader {
    yaml_parser_t parser;
    yaml_event_t event;
    int depth; /* collections that are open after event */
    const char *problem;
    struct chart_index index;
};

static void advance(struct reader *reader)
{
    yaml_event_delete(&reader->event);
    if (reader->problem)
        return;
    if (!yaml_parser_parse(&reader->parser, &reader->event))
        reader->problem = reader->parser.problem ?: "not YAML";
    yaml_event_type_t type = reader->event.type;
    reader->depth += type == YAML_MAPPING_START_EVENT || type == YAML_SEQUENCE_START_EVENT;
    reader->depth -= type == YAML_MAPPING_END_EVENT || type == YAML_SEQUENCE_END_EVENT;
    if (reader->depth > DEPTH_MAX)
        reader->problem = "nested too deeply";
}

static const char *scalar(const struct reader *reader)
{
    if (reader->event.type != YAML_SCALAR_EVENT)
        return NULL;
    const char *text = (const char *)reader->event.data.scalar.value;
    return strlen(text) == reader->event.data.scalar.length ? text : NULL;
}

/* The depth of the collection that starts at the cursor; 0 when none of that type does. */
static int enter(const struct reader *reader, yaml_event_type_t start)
{
    return reader->event.type == start ? reader->depth : 0;
}

/* Moves to the next node of the collection at depth, skipping what is left of the present one. */
static bool next_item(struct reader *reader, int depth)
{
    if (depth == 0)
        return false;
    while (!reader->problem && reader->depth > depth)
        advance(reader);
    advance(reader);
    return !reader->problem && reader->depth >= depth;
}

/* Moves to the next value of the mapping at depth, and replaces *key. */
static bool next_member(struct reader *reader, int depth, char **key)
{
    if (!next_item(reader, depth))
        return false;
    str_replace(key, scalar(reader));
    return next_item(reader, depth);
}

/* Returns the problem, or NULL. */
static const char *add_entry(struct chart_index *index, const char *version_text, const char *url)
{
    struct semver version;
    if (!semver_parse(version_text, &version) || !url || !url[0] || strlen(url) > URL_LENGTH_MAX)
        return NULL;
    if (index->count == CHART_INDEX_VERSIONS_MAX)
        return "more than 10000 versions of the chart";
    APPEND(index->entries, index->count, (struct chart_index_entry){.version = version, .url = xstrdup(url)});
    return NULL;
}

static void read_entry(struct reader *reader)
{
    CLEANUP_FREE char *key = NULL;
    CLEANUP_FREE char *url = NULL;
    CLEANUP_FREE char *version = NULL;
    for (int depth = enter(reader, YAML_MAPPING_START_EVENT); next_member(reader, depth, &key);) {
        if (str_equal(key, "version"))
            str_replace(&version, scalar(reader));
        else if (str_equal(key, "urls") && next_item(reader, enter(reader, YAML_SEQUENCE_START_EVENT)))
            str_replace(&url, scalar(reader));
    }
    if (!reader->problem)
        reader->problem = add_entry(&reader->index, version, url);
}

static void read_charts(struct reader *reader, const char *chart)
{
    CLEANUP_FREE char *key = NULL;
    for (int depth = enter(reader, YAML_MAPPING_START_EVENT); next_member(reader, depth, &key);) {
        int list = str_equal(key, chart) ? enter(reader, YAML_SEQUENCE_START_EVENT) : 0;
        while (next_item(reader, list))
            read_entry(reader);
    }
}

/* False: there is no apiVersion, which is how Helm tells an index from other YAML. */
static bool read_document(struct reader *reader, const char *chart)
{
    do
        advance(reader);
    while (reader->event.type == YAML_STREAM_START_EVENT || reader->event.type == YAML_DOCUMENT_START_EVENT);
    CLEANUP_FREE char *key = NULL;
    bool has_api_version = false;
    for (int depth = enter(reader, YAML_MAPPING_START_EVENT); next_member(reader, depth, &key);) {
        if (str_equal(key, "apiVersion"))
            has_api_version = scalar(reader) != NULL;
        else if (str_equal(key, "entries"))
            read_charts(reader, chart);
    }
    return has_api_version;
}

/* libyaml refuses some JSON, such as the surrogate pair of an emoji. False: the text is not a JSON index. */
static bool read_json(const char *text, size_t length, const char *chart, cJSON **ret_entries)
{
    CLEANUP_JSON cJSON *head = NULL;
    if (json_parse_part(text, length, (const char *[]){"apiVersion", NULL}, NULL, &head, NULL) < 0)
        return false;
    int result =
        json_parse_part(text, length, (const char *[]){"entries", chart, NULL}, NULL, ret_entries, NULL);
    return result == 0 || result == -ERROR_NOT_FOUND;
}

static int add_json_entries(const cJSON *entries, struct chart_index *ret, struct error **err)
{
    struct chart_index index = {0};
    JSON_EACH (entry, entries) {
        const cJSON *urls = json_get(entry, "urls");
        const char *url = cJSON_IsArray(urls) ? cJSON_GetStringValue(urls->child) : NULL;
        const char *problem = add_entry(&index, json_str(entry, "version"), url);
        if (problem) {
            chart_index_done(&index);
            return error_set(err, ERROR_INVALID, "index.yaml: %s", problem);
        }
    }
    *ret = index;
    return 0;
}

int chart_index_parse(const char *text, size_t length, const char *chart, struct chart_index *ret,
                      struct error **err)
{
    CLEANUP_JSON cJSON *part = NULL;
    if (read_json(text, length, chart, &part))
        return add_json_entries(json_get(part, chart), ret, err);
    struct reader reader = {0};
    ENSURE(yaml_parser_initialize(&reader.parser));
    yaml_parser_set_input_string(&reader.parser, (const unsigned char *)text, length);
    bool is_index = read_document(&reader, chart);
    int result = 0;
    if (reader.problem)
        result = error_set(err, ERROR_INVALID, "index.yaml, line %zu: %s", reader.parser.mark.line + 1,
                           reader.problem);
    else if (!is_index)
        result = error_set(err, ERROR_INVALID, "index.yaml is not a chart index: it has no apiVersion");
    yaml_event_delete(&reader.event);
    yaml_parser_delete(&reader.parser);
    if (result < 0)
        chart_index_done(&reader.index);
    else
        *ret = reader.index;
    return result;
}

const char *chart_index_url(const struct chart_index *index, const struct semver *version)
{
    EACH (entry, index->entries, index->count)
        if (str_equal(entry->version.text, version->text))
            return entry->url;
    return NULL;
}

void chart_index_done(struct chart_index *index)
{
    EACH (entry, index->entries, index->count)
        free(entry->url);
    free(index->entries);
    *index = (struct chart_index){0};
}
