/* SPDX-License-Identifier: Apache-2.0 */
#include "env/url.h"

#include <curl/curl.h>

DEFINE_CLEANUP(cleanup_parser, CURLU, curl_url_cleanup);

/* The part between two texts, or "" when the URL has no such part. */
static char *part_of(CURLU *parser, const char *before, CURLUPart which, const char *after)
{
    char *part = NULL;
    if (curl_url_get(parser, which, &part, CURLU_NO_DEFAULT_PORT) != CURLUE_OK)
        return xstrdup("");
    char *text = xasprintf("%s%s%s", before, part, after);
    curl_free(part);
    return text;
}

bool url_resolve(const struct url *base, const char *reference, struct url *ret)
{
    __attribute__((cleanup(cleanup_parser))) CURLU *parser = curl_url();
    ENSURE(parser);
    if (base) {
        CLEANUP_FREE char *text = xasprintf("%s%s%s", base->scheme, base->host, base->path);
        if (curl_url_set(parser, CURLUPART_URL, text, 0) != CURLUE_OK)
            return false;
    }
    if (!reference[0] || curl_url_set(parser, CURLUPART_URL, reference, 0) != CURLUE_OK)
        return false;
    CLEANUP_FREE char *scheme = part_of(parser, "", CURLUPART_SCHEME, "://");
    if (!str_equal(scheme, "https://") && !str_equal(scheme, "http://"))
        return false;
    CLEANUP_FREE char *password = part_of(parser, ":", CURLUPART_PASSWORD, "@");
    CLEANUP_FREE char *port = part_of(parser, ":", CURLUPART_PORT, "");
    *ret = (struct url){
        .credentials = part_of(parser, "", CURLUPART_USER, password[0] ? password : "@"),
        .host = part_of(parser, "", CURLUPART_HOST, port),
        .path = part_of(parser, "", CURLUPART_PATH, ""),
        .query = part_of(parser, "?", CURLUPART_QUERY, ""),
    };
    ret->scheme = STEAL(scheme);
    return true;
}

char *url_escape(const char *text)
{
    char *escaped = curl_easy_escape(NULL, text, 0);
    ENSURE(escaped);
    char *copy = xstrdup(escaped);
    curl_free(escaped);
    return copy;
}

void url_done(struct url *url)
{
    free(url->scheme);
    free(url->credentials);
    free(url->host);
    free(url->path);
    free(url->query);
    *url = (struct url){0};
}
