/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/chart/render_file.h"

#include "base/json_make.h"
#include "base/sha256.h"
#include "gitlab/release/chart/shared.h"

enum { DIGEST_LENGTH = 2 * SHA256_SIZE, HEADER_OFFSET = DIGEST_LENGTH + 1 };

void render_file_format(const char *inputs, const char *setup, const char *app_version, const char *output,
                        const char *warnings, const struct chart_render *marked, struct buf *ret)
{
    CLEANUP_JSON cJSON *header =
        json_make("{inputs: %s, setup: %s, appVersion: %s}", inputs, setup, app_version);
    size_t count = marked ? marked->count : 0;
    CLEANUP_FREE char *marks = xcalloc(count + 1, 1);
    for (size_t i = 0; i < count; i++)
        marks[i] = (char)('0' + marked->objects[i].stability);
    json_add_str(header, "unstable", marks);
    for (size_t i = 0; i < count; i++) {
        CLEANUP_FREE char *index = xasprintf("%zu", i);
        if (marked->objects[i].generated_keys)
            json_add_item(json_ensure_object(header, "generatedKeys"), index,
                          json_copy(marked->objects[i].generated_keys));
    }
    if (warnings)
        json_add_str(header, "warnings", warnings);
    CLEANUP_FREE char *line = json_print(header);
    *ret = BUF_INIT(HEADER_OFFSET + strlen(line) + 1 + strlen(output));
    ENSURE(buf_addf(ret, "%*s\n%s\n", DIGEST_LENGTH, "", line) == 0 && buf_add_text(ret, output) == 0);
    CLEANUP_FREE char *digest = chart_digest(ret->data + HEADER_OFFSET, ret->length - HEADER_OFFSET);
    memcpy(ret->data, digest, DIGEST_LENGTH);
}

int render_file_parse(const struct buf *file, const char *namespace, const char *version,
                      struct stored_render *ret, struct error **err)
{
    if (file->length < HEADER_OFFSET)
        return error_set(err, ERROR_CORRUPT, "the stored render is truncated");
    const char *line = file->data + HEADER_OFFSET;
    const char *end = strchr(line, '\n');
    CLEANUP_FREE char *digest = chart_digest(line, file->length - HEADER_OFFSET);
    CLEANUP_JSON cJSON *header = NULL;
    if (!end || !str_starts_with(file->data, digest) ||
        json_parse(line, (size_t)(end - line), &header, NULL) < 0 || !json_str(header, "appVersion") ||
        !json_str(header, "inputs") || !json_str(header, "setup"))
        return error_set(err, ERROR_CORRUPT, "the stored render is damaged");
    struct chart_render *render = NULL;
    int result = chart_render_parse(end + 1, strlen(end + 1), namespace, &render, err);
    if (result < 0)
        return result;
    const char *inputs = json_str(header, "inputs"), *setup = json_str(header, "setup");
    const char *marks = json_str(header, "unstable");
    for (size_t i = 0; marks && marks[i] && i < render->count; i++) {
        CLEANUP_FREE char *index = xasprintf("%zu", i);
        const cJSON *keys = json_get(header, "generatedKeys", index);
        render->objects[i].stability = (enum chart_stability)(marks[i] - '0');
        render->objects[i].generated_keys = keys ? json_copy(keys) : NULL;
    }
    render->warnings = xstrdup_or_null(json_str(header, "warnings"));
    CLEANUP_FREE char *origin = xasprintf("%s %.*s", inputs, (int)strcspn(setup, " "), setup);
    render->origin = chart_digest(origin, strlen(origin));
    render->key = STEAL(digest);
    render->version = xstrdup(version);
    if (!render->gitlab_version[0])
        str_replace(&render->gitlab_version, json_str(header, "appVersion"));
    *ret = (struct stored_render){.inputs = xstrdup(inputs),
                                  .setup = xstrdup(setup),
                                  .render = render,
                                  .unmarked_output = marks ? NULL : xstrdup(end + 1)};
    return 0;
}

void stored_render_done(struct stored_render *stored)
{
    free(stored->inputs);
    free(stored->setup);
    free(stored->unmarked_output);
    chart_render_unref(stored->render);
    *stored = (struct stored_render){0};
}
