/* SPDX-License-Identifier: Apache-2.0
 *
 * With any post-renderer, Helm 4 parses a chart's output and writes it again. That adds blank lines to a
 * folded value (>) with indented lines. Only the YAML text shows how a value was written. */
#include "cmd/neosetctl/other_tools/internal.h"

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

static void search_release(struct ctl_server *server, const char *namespace, const char *name, cJSON *names)
{
    CLEANUP_FREE char *selector = xasprintf("owner=helm,status=deployed,name=%s", name);
    CLEANUP_JSON cJSON *secrets = NULL;
    (void)ctl_list(server, KUBE_SECRET, namespace, selector, "Helm releases", &secrets, NULL);
    const cJSON *secret = NULL;
    cJSON_ArrayForEach (secret, secrets) {
        CLEANUP_JSON cJSON *release = release_of(secret);
        if (json_str(release, "manifest"))
            add_damaged_templates(names, json_str(release, "manifest"));
    }
}

static char *find_templates(const struct other_tools *tools, const char *namespace, const char *release)
{
    CLEANUP_JSON cJSON *names = json_new_array();
    for (size_t i = 0; tools->manifests && i < tools->manifests->count; i++)
        if (tools->manifests->items[i].source)
            add_damaged_templates(names, tools->manifests->items[i].source);
    if (release)
        search_release(tools->server, namespace, release, names);
    struct buf text = BUF_INIT(NAMES_BYTES_MAX);
    const cJSON *name = NULL;
    cJSON_ArrayForEach (name, names)
        buf_addf(&text, "%s%.200s", text.length > 0 ? ", " : "", name->valuestring);
    return buf_take(&text);
}

const char *other_tools_folded_templates(struct other_tools *tools, const cJSON *set)
{
    const char *namespace = kube_object_annotation(set, "meta.helm.sh/release-namespace");
    const char *release =
        tools->server && namespace ? kube_object_annotation(set, "meta.helm.sh/release-name") : NULL;
    CLEANUP_FREE char *key = release ? xasprintf("folded/%s/%s", namespace, release) : xstrdup("folded");
    if (!json_get(tools->cache, key)) {
        CLEANUP_FREE char *text = find_templates(tools, namespace, release);
        json_add_str(tools->cache, key, text);
    }
    return json_str(tools->cache, key);
}
