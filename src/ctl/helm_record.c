/* SPDX-License-Identifier: Apache-2.0
 *
 * Helm stores a release as JSON, compressed and then in base64. The Secret adds its own base64. */
#include "ctl/helm_record.h"

#include "base/base64.h"
#include "kube/object.h"
#include "kube/pem.h"

#include <zlib.h>

enum { CHUNK_BYTES = 16 << 10, GZIP_WINDOW_BITS = MAX_WBITS + 16 };

cJSON *helm_record_list(struct ctl_server *server, const cJSON *object)
{
    const char *namespace = kube_object_annotation(object, HELM_RELEASE_NAMESPACE);
    const char *name = kube_object_annotation(object, HELM_RELEASE_NAME);
    if (!namespace || !name)
        return NULL;
    CLEANUP_FREE char *selector = xasprintf("owner=helm,name=%s", name);
    cJSON *secrets = NULL;
    (void)ctl_list(server, KUBE_SECRET, namespace, selector, "Helm releases", &secrets, NULL);
    return secrets;
}

static bool is_deployed(const cJSON *secret)
{
    return str_equal(kube_object_label(secret, "status"), "deployed");
}

static long revision_of(const cJSON *secret)
{
    return strtol(kube_object_label(secret, "version") ?: "0", NULL, 10);
}

static bool outranks(const cJSON *secret, const cJSON *other)
{
    if (is_deployed(secret) != is_deployed(other))
        return is_deployed(secret);
    return revision_of(secret) > revision_of(other);
}

const cJSON *helm_record_current(const cJSON *secrets)
{
    const cJSON *current = NULL, *secret = NULL;
    cJSON_ArrayForEach (secret, secrets)
        if (!current || outranks(secret, current))
            current = secret;
    return current;
}

static bool gunzip(void *bytes, size_t length, struct buf *text)
{
    z_stream stream = {.avail_in = (uInt)length};
    stream.next_in = bytes;
    ENSURE(inflateInit2(&stream, GZIP_WINDOW_BITS) == Z_OK);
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

cJSON *helm_record_decode(const cJSON *secret)
{
    const char *data = json_path_str(secret, "data", "release", NULL);
    CLEANUP_FREE char *encoded = NULL;
    if (!data || kube_base64_decode(data, "the release", &encoded, NULL) < 0)
        return NULL;
    size_t length = 0;
    CLEANUP_FREE char *bytes = base64_decode(encoded, &length);
    CLEANUP_BUF struct buf text = BUF_INIT(HELM_RECORD_BYTES_MAX);
    CLEANUP_JSON cJSON *release = NULL;
    if (length > 0 && gunzip(bytes, length, &text))
        (void)json_parse(buf_text(&text), text.length, &release, NULL);
    return json_str(release, "manifest") ? STEAL(release) : NULL;
}

char *helm_record_encode(const cJSON *release)
{
    CLEANUP_FREE char *text = json_print(release);
    z_stream stream = {.next_in = (unsigned char *)text, .avail_in = (uInt)strlen(text)};
    ENSURE(deflateInit2(&stream, Z_BEST_COMPRESSION, Z_DEFLATED, GZIP_WINDOW_BITS, MAX_MEM_LEVEL,
                        Z_DEFAULT_STRATEGY) == Z_OK);
    stream.avail_out = (uInt)deflateBound(&stream, stream.avail_in);
    CLEANUP_FREE unsigned char *bytes = xmalloc(stream.avail_out);
    stream.next_out = bytes;
    ENSURE(deflate(&stream, Z_FINISH) == Z_STREAM_END);
    deflateEnd(&stream);
    CLEANUP_FREE char *encoded = kube_base64_encode_bytes(bytes, stream.total_out);
    return kube_base64_encode(encoded);
}

char *helm_record_original(const char *document)
{
    const char *at = strstr(document, "\n" HELM_ORIGINAL_LINE);
    if (!at)
        return NULL;
    CLEANUP_FREE char *line = xstrndup(at + 1, strcspn(at + 1, "\n"));
    char *original = NULL;
    (void)kube_base64_decode(strrchr(line, ' ') + 1, "the release", &original, NULL);
    return original;
}
