/* SPDX-License-Identifier: Apache-2.0
 *
 * With any post-renderer, Helm 4 parses a chart's output and writes it again. That adds blank lines to a
 * folded value (>) with indented lines. Only the YAML text shows how a value was written.
 *
 * Without server-side apply, Helm sends a custom resource only what differs from the deployed release, and
 * nothing if the resource is new to the release. */
#include "ctl/other_tools/internal.h"

#include "base/yaml.h"
#include "kube/pem.h"

#include <openssl/evp.h>
#include <yaml.h>
#include <zlib.h>

enum { RELEASE_BYTES_MAX = 64 << 20, NAMES_BYTES_MAX = 1000, CHUNK_BYTES = 16 << 10 };

#define SOURCE_LINE "# Source: "

/* --- folded values -------------------------------------------------------------------------------------- */

static bool is_damaged(const yaml_event_t *event)
{
    if (event->type != YAML_SCALAR_EVENT || event->data.scalar.style != YAML_FOLDED_SCALAR_STYLE)
        return false;
    const char *value = (const char *)event->data.scalar.value;
    return *value == ' ' || strstr(value, "\n ") || strstr(value, "\n\t");
}

static bool has_damaged_value(const char *text, size_t length)
{
    yaml_parser_t parser;
    ENSURE(yaml_parser_initialize(&parser));
    yaml_parser_set_input_string(&parser, (const unsigned char *)text, length);
    bool is_found = false, is_over = false;
    for (yaml_event_t event; !is_found && !is_over && yaml_parser_parse(&parser, &event);) {
        is_found = is_damaged(&event);
        is_over = event.type == YAML_STREAM_END_EVENT;
        yaml_event_delete(&event);
    }
    yaml_parser_delete(&parser);
    return is_found;
}

/* Helm begins each document with the name of its template. */
static void add_damaged_templates(cJSON *names, const char *text)
{
    for (const char *at = strstr(text, SOURCE_LINE); at;) {
        const char *next = strstr(at, "\n" SOURCE_LINE), *start = at + strlen(SOURCE_LINE);
        CLEANUP_FREE char *name = xstrndup(start, strcspn(start, "\r\n"));
        if (!json_has_str(names, name) && has_damaged_value(at, next ? (size_t)(next - at) : strlen(at)))
            json_append_str(names, name);
        at = next ? next + 1 : NULL;
    }
}

/* --- the deployed release ------------------------------------------------------------------------------- */

static bool gunzip(unsigned char *bytes, int length, struct buf *text)
{
    z_stream stream = {.avail_in = (uInt)length};
    stream.next_in = bytes;
    ENSURE(inflateInit2(&stream, MAX_WBITS + 16) == Z_OK); /* 16 selects gzip */
    int result = Z_OK;
    while (result == Z_OK && !text->overflowed) {
        unsigned char chunk[CHUNK_BYTES];
        stream.next_out = chunk;
        stream.avail_out = sizeof chunk;
        result = inflate(&stream, Z_NO_FLUSH);
        buf_add(text, chunk, sizeof chunk - stream.avail_out);
    }
    inflateEnd(&stream);
    return result == Z_STREAM_END && !text->overflowed;
}

/* Helm stores a release as JSON, compressed and then in base64. NULL if the Secret holds something else. */
static cJSON *release_of(const cJSON *secret)
{
    const char *data = json_path_str(secret, "data", "release", NULL);
    CLEANUP_FREE char *encoded = NULL;
    if (!data || kube_base64_decode(data, "the release", &encoded, NULL) < 0)
        return NULL;
    CLEANUP_FREE unsigned char *bytes = xmalloc(strlen(encoded) + 1);
    int length = EVP_DecodeBlock(bytes, (const unsigned char *)encoded, (int)strlen(encoded));
    CLEANUP_BUF struct buf text = BUF_INIT(RELEASE_BYTES_MAX);
    cJSON *release = NULL;
    if (length > 0 && gunzip(bytes, length, &text))
        (void)kube_object_parse(buf_text(&text), text.length, &release, NULL);
    return release;
}

/* The set's deployed release, which tools owns. NULL if there is none, or the user may not read it. */
static const cJSON *deployed_release(struct other_tools *tools, const cJSON *set)
{
    const char *namespace = kube_object_annotation(set, "meta.helm.sh/release-namespace");
    const char *name = kube_object_annotation(set, "meta.helm.sh/release-name");
    if (!tools->server || !namespace || !name)
        return NULL;
    CLEANUP_FREE char *key = xasprintf("release/%s/%s", namespace, name);
    if (!json_get(tools->cache, key)) {
        CLEANUP_FREE char *selector = xasprintf("owner=helm,status=deployed,name=%s", name);
        CLEANUP_JSON cJSON *secrets = NULL;
        (void)ctl_list(tools->server, KUBE_SECRET, namespace, selector, "Helm releases", &secrets, NULL);
        cJSON *release = secrets ? release_of(secrets->child) : NULL;
        json_add_item(tools->cache, key, release ? release : cJSON_CreateNull());
    }
    const cJSON *release = json_get(tools->cache, key);
    return json_str(release, "manifest") ? release : NULL;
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
    const cJSON *release = deployed_release(tools, set);
    CLEANUP_FREE char *key =
        release ? xasprintf("folded/%s/%s", kube_object_annotation(set, "meta.helm.sh/release-namespace"),
                            kube_object_annotation(set, "meta.helm.sh/release-name"))
                : xstrdup("folded");
    if (!json_get(tools->cache, key)) {
        CLEANUP_FREE char *text = find_templates(tools, release);
        json_add_str(tools->cache, key, text);
    }
    return json_str(tools->cache, key);
}

/* --- fields that an upgrade skips ----------------------------------------------------------------------- */

/* What makes a rollout safe for a database. A StatefulSet has none of them. */
static const char *const safety_fields[][2] = {
    {"hooks", "beforeUpdate"},     {"hooks", "afterUpdate"},    {"hooks", "beforeScaleDown"},
    {"updateStrategy", "primary"}, {"updateStrategy", "order"}, {"updateStrategy", "podDisruptionBudget"}};

static bool has_field(const cJSON *set, const char *const field[2])
{
    const cJSON *value = json_path(set, "spec", field[0], field[1], NULL);
    return value && !cJSON_IsNull(value);
}

static const cJSON *find_neoset(const struct yaml_documents *documents, const char *name)
{
    for (size_t i = 0; i < documents->count; i++)
        if (str_equal(json_str(documents->items[i], "kind"), "NeoSet") &&
            str_equal(kube_object_name(documents->items[i]), name))
            return documents->items[i];
    return NULL;
}

char *other_tools_field_that_helm_skips(struct other_tools *tools, const cJSON *set)
{
    const cJSON *release = deployed_release(tools, set);
    if (!release || str_equal(json_str(release, "apply_method"), "ssa") ||
        !str_equal(json_str(set, "kind"), "NeoSet"))
        return NULL;
    const char *name = kube_object_name(set), *text = json_str(release, "manifest");
    CLEANUP_FREE char *path = kube_path(KUBE_NEOSET, kube_object_namespace(set), name, NULL);
    CLEANUP_JSON cJSON *live = NULL;
    struct yaml_documents documents = {0};
    if (ctl_get(tools->server, path, name, &live, NULL) < 0 ||
        yaml_parse_last_wins(text, strlen(text), "the release", &documents, NULL) < 0)
        return NULL;
    const cJSON *recorded = find_neoset(&documents, name);
    char *skipped = NULL;
    for (size_t i = 0; !skipped && i < ARRAY_SIZE(safety_fields); i++) {
        const char *const *field = safety_fields[i];
        if (has_field(set, field) && !has_field(live, field) && (!recorded || has_field(recorded, field)))
            skipped = xasprintf("spec.%s.%s", field[0], field[1]);
    }
    yaml_documents_done(&documents);
    return skipped;
}
