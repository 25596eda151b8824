/* SPDX-License-Identifier: Apache-2.0
 *
 * Helm stores a release as JSON, compressed and then in base64. The Secret adds its own base64. */
#include "ctl/shared/helm_record.h"

#include "base/base64.h"
#include "kube/object.h"
#include "kube/pem.h"

#include <zlib.h>

enum { CHUNK_BYTES = 16 << 10, GZIP_WINDOW_BITS = MAX_WBITS + 16 };

static cJSON *list_in(struct ctl_server *server, const char *namespace, const char *release)
{
    CLEANUP_FREE char *selector = xasprintf("owner=helm,name=%s", release);
    CLEANUP_JSON cJSON *secrets = NULL;
    if (namespace)
        (void)ctl_list(server, KUBE_SECRET, namespace, selector, "Helm releases", &secrets, NULL);
    return cJSON_GetArraySize(secrets) > 0 ? STEAL(secrets) : NULL;
}

cJSON *helm_record_list(struct ctl_server *server, const cJSON *object)
{
    const char *release = kube_object_annotation(object, HELM_RELEASE_NAME);
    if (!release)
        return NULL;
    /* By default, Flux keeps the record beside the HelmRelease. */
    return list_in(server, kube_object_label(object, HELM_FLUX_NAMESPACE), release)
               ?: list_in(server, kube_object_annotation(object, HELM_RELEASE_NAMESPACE), release);
}

static bool is_deployed(const cJSON *secret)
{
    return str_equal(kube_object_label(secret, "status"), "deployed");
}

long helm_record_revision(const cJSON *secret)
{
    return strtol(kube_object_label(secret, "version") ?: "0", NULL, 10);
}

static bool outranks(const cJSON *secret, const cJSON *other)
{
    if (is_deployed(secret) != is_deployed(other))
        return is_deployed(secret);
    return helm_record_revision(secret) > helm_record_revision(other);
}

const cJSON *helm_record_current(const cJSON *secrets)
{
    const cJSON *current = NULL;
    JSON_EACH (secret, secrets)
        if (!current || outranks(secret, current))
            current = secret;
    return current;
}

bool helm_record_is_pending(const cJSON *secrets)
{
    const cJSON *newest = NULL;
    JSON_EACH (secret, secrets)
        if (!newest || helm_record_revision(secret) > helm_record_revision(newest))
            newest = secret;
    return str_starts_with(kube_object_label(newest, "status"), "pending-");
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
    const char *data = json_str(secret, "data", "release");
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
