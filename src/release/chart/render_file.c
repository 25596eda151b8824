/* SPDX-License-Identifier: Apache-2.0 */
#include "release/chart/render_file.h"

#include "base/sha256.h"
#include "release/chart/shared.h"

enum { DIGEST_LENGTH = 2 * SHA256_SIZE, HEADER_OFFSET = DIGEST_LENGTH + 1 };

void render_file_format(const char *inputs, const char *setup, const char *app_version, const char *output,
                        struct buf *ret)
{
    CLEANUP_JSON cJSON *header = json_new_object();
    json_add_str(header, "inputs", inputs);
    json_add_str(header, "setup", setup);
    json_add_str(header, "appVersion", app_version);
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
        json_parse(line, (size_t)(end - line), &header, NULL) < 0 || !json_str(header, "appVersion"))
        return error_set(err, ERROR_CORRUPT, "the stored render is damaged");
    struct chart_render *render = NULL;
    int result = chart_render_parse(end + 1, strlen(end + 1), namespace, &render, err);
    if (result < 0)
        return result;
    render->key = STEAL(digest);
    render->version = xstrdup(version);
    if (!render->gitlab_version[0])
        str_replace(&render->gitlab_version, json_str(header, "appVersion"));
    *ret = (struct stored_render){.inputs = xstrdup_or_null(json_str(header, "inputs")),
                                  .setup = xstrdup_or_null(json_str(header, "setup")),
                                  .render = render};
    return 0;
}

void stored_render_done(struct stored_render *stored)
{
    free(stored->inputs);
    free(stored->setup);
    chart_render_unref(stored->render);
    *stored = (struct stored_render){0};
}
