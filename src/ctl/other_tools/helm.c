/* SPDX-License-Identifier: Apache-2.0
 *
 * With any post-renderer, Helm 4 parses a chart's output and writes it again. That adds blank lines to a
 * folded value (>) with indented lines. Only the YAML text shows how a value was written. */
#include "ctl/other_tools/internal.h"

#include "ctl/helm_record.h"

#include <yaml.h>

enum { NAMES_BYTES_MAX = 1000 };

static bool is_damaged(const yaml_event_t *event)
{
    if (event->type != YAML_SCALAR_EVENT || event->data.scalar.style != YAML_FOLDED_SCALAR_STYLE)
        return false;
    const char *value = (const char *)event->data.scalar.value;
    return *value == ' ' || strstr(value, "\n ") || strstr(value, "\n\t");
}

static bool has_damaged_value(const char *text)
{
    yaml_parser_t parser;
    ENSURE(yaml_parser_initialize(&parser));
    yaml_parser_set_input_string(&parser, (const unsigned char *)text, strlen(text));
    bool is_found = false, is_over = false;
    for (yaml_event_t event; !is_found && !is_over && yaml_parser_parse(&parser, &event);) {
        is_found = is_damaged(&event);
        is_over = event.type == YAML_STREAM_END_EVENT;
        yaml_event_delete(&event);
    }
    yaml_parser_delete(&parser);
    return is_found;
}

static void add_damaged_templates(cJSON *names, const char *text)
{
    for (const char *at = strstr(text, HELM_SOURCE_LINE); at;) {
        const char *next = strstr(at, "\n" HELM_SOURCE_LINE), *start = at + strlen(HELM_SOURCE_LINE);
        CLEANUP_FREE char *name = xstrndup(start, strcspn(start, "\r\n"));
        CLEANUP_FREE char *document = next ? xstrndup(at, (size_t)(next - at)) : xstrdup(at);
        if (!json_has_str(names, name) && has_damaged_value(document))
            json_append_str(names, name);
        at = next ? next + 1 : NULL;
    }
}

static char *find_templates(const struct other_tools *tools, const cJSON *release)
{
    CLEANUP_JSON cJSON *names = json_new_array();
    for (size_t i = 0; tools->manifests && i < tools->manifests->count; i++)
        if (tools->manifests->items[i].source)
            add_damaged_templates(names, tools->manifests->items[i].source);
    if (release)
        add_damaged_templates(names, json_str(release, "manifest"));
    struct buf text = BUF_INIT(NAMES_BYTES_MAX);
    const cJSON *name = NULL;
    cJSON_ArrayForEach (name, names)
        buf_addf(&text, "%s%.200s", text.length > 0 ? ", " : "", name->valuestring);
    return buf_take(&text);
}

const char *other_tools_folded_templates(struct other_tools *tools, const cJSON *set)
{
    CLEANUP_FREE char *key =
        xasprintf("folded/%s/%s", kube_object_annotation(set, HELM_RELEASE_NAMESPACE) ?: "",
                  kube_object_annotation(set, HELM_RELEASE_NAME) ?: "");
    if (!json_get(tools->cache, key)) {
        CLEANUP_JSON cJSON *secrets = tools->server ? helm_record_list(tools->server, set) : NULL;
        CLEANUP_JSON cJSON *release = helm_record_decode(helm_record_current(secrets));
        CLEANUP_FREE char *text = find_templates(tools, release);
        json_add_str(tools->cache, key, text);
    }
    return json_str(tools->cache, key);
}
