/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/chart/download.h"

#include "env/url.h"
#include "gitlab/release/chart/quote.h"

#include <utlist.h>

enum { REDIRECTS_MAX = 10, CA_FILE_MAX = 1 << 20 };
static const int64_t timeout_us = 30 * US_PER_S; /* for one file, with its redirects */

struct download {
    struct chart_shared *shared;
    struct url repository;
    struct url url;
    struct http_server server;
    char *etag;
    int redirects;
    int64_t deadline_us;
    struct env_http *http;
    struct env_timer *timer; /* reports a download that could not start */
    struct download_result *result;
    env_callback *done;
    void *context;
    struct download *prev;
    struct download *next;
};

void download_result_done(struct download_result *result)
{
    error_free(result->failure);
    buf_done(&result->body);
    free(result->etag);
    *result = (struct download_result){0};
}

static void free_download(struct download *download)
{
    struct env *env = download->shared->env;
    env_http_cancel(env, &download->http);
    env_timer_cancel(env, &download->timer);
    url_done(&download->repository);
    url_done(&download->url);
    http_server_done(&download->server);
    free(download->etag);
    free(download);
}

static void finish(void *context)
{
    struct download *download = context;
    struct error *failure = download->result->failure;
    const struct url *url = &download->url;
    if (failure && url->host) {
        CLEANUP_FREE char *text =
            xasprintf("%s%.200s%.200s: %s", url->scheme, url->host, url->path, failure->text);
        free(failure->text);
        failure->text = chart_quote(NULL, text);
    }
    download->timer = NULL;
    DL_DELETE(download->shared->downloads, download);
    download->done(download->context);
    free_download(download);
}

static bool is_plain(const struct url *url)
{
    return str_equal(url->scheme, "http://");
}

static bool on_data(void *context, const char *bytes, size_t length)
{
    struct download *download = context;
    return buf_add(&download->result->body, bytes, length) == 0;
}

static void on_response(void *context, const struct http_answer *answer);

static void send_request(struct download *download)
{
    static const struct http_callbacks callbacks = {.on_data = on_data, .on_done = on_response};
    struct env *env = download->shared->env;
    const struct url *url = &download->url;
    const struct url *repository = &download->repository;
    bool same_origin = str_equal(url->scheme, repository->scheme) && str_equal(url->host, repository->host);
    free(download->server.base_url);
    download->server.base_url =
        xasprintf("%s%s%s", url->scheme, (same_origin ? repository : url)->credentials, url->host);
    CLEANUP_FREE char *path =
        xasprintf("%s%s", url->path, same_origin && !url->query[0] ? repository->query : url->query);
    const struct http_header headers[] = {{"User-Agent", "neoset-controller"},
                                          {"If-None-Match", download->etag}};
    const struct http_request request = {.server = &download->server,
                                         .method = "GET",
                                         .path = path,
                                         .headers = headers,
                                         .header_count = download->etag ? 2 : 1,
                                         .pool = HTTP_POOL_DOWNLOAD,
                                         .timeout_us = MAX(download->deadline_us - env_boot_us(env), 1)};
    download->http = env_http_submit(env, &request, &callbacks, download);
}

static int redirect(struct download *download, const char *location, struct error **err)
{
    CLEANUP_URL struct url next = {0};
    if (++download->redirects > REDIRECTS_MAX)
        return error_set(err, ERROR_INVALID, "more than %d redirects", REDIRECTS_MAX);
    if (!url_resolve(&download->url, location, &next))
        return error_set(err, ERROR_INVALID, "refused a redirect to something other than an HTTPS URL");
    if (is_plain(&next) && !is_plain(&download->url))
        return error_set(err, ERROR_INVALID, "refused a redirect from HTTPS to plain HTTP");
    url_done(&download->url);
    download->url = next;
    next = (struct url){0};
    send_request(download);
    return CHART_PENDING;
}

static int take_response(struct download *download, const struct http_answer *answer, struct error **err)
{
    struct download_result *result = download->result;
    int status = answer->status;
    if (status == 304 && download->etag) {
        result->not_modified = true;
        return 0;
    }
    if (status / 100 == 3 && answer->location)
        return redirect(download, answer->location, err);
    if (status != 0 && status != 200)
        return error_set(err,
                         status == 408 || status == 429 || status >= 500 ? ERROR_UNREACHABLE : ERROR_INVALID,
                         "HTTP status %d", status);
    if (result->body.overflowed)
        return error_set(err, ERROR_TOO_LARGE, "the file is larger than the limit of %zu MiB",
                         result->body.max >> 20);
    if (answer->code == ERROR_FORBIDDEN)
        return error_set(err, ERROR_INVALID,
                         "the %s certificate is expired, for another host, or not trusted (name a "
                         "private authority in DYNAMIC_CHART_CA_FILE)",
                         download->server.proxy_url ? "server's or the proxy's" : "server's");
    if (!answer->body_whole)
        return error_set(err, answer->code == ERROR_INVALID ? ERROR_INVALID : ERROR_UNREACHABLE, "%s",
                         answer->problem);
    const char *body = buf_text(&result->body);
    /* A proxy or a login page can respond with status 200. No index, archive or provenance file begins with
     * "<". */
    if (body[strspn(body, " \t\r\n")] == '<')
        return error_set(err, ERROR_INVALID, "the server sent an HTML page instead of the file");
    result->etag = xstrdup_or_null(answer->etag);
    return 0;
}

static void on_response(void *context, const struct http_answer *answer)
{
    struct download *download = context;
    download->http = NULL;
    if (take_response(download, answer, &download->result->failure) != CHART_PENDING)
        finish(download);
}

static void extend_path(struct url *url, const char *suffix)
{
    CLEANUP_FREE char *path = url->path;
    url->path = xasprintf("%s%s", path, suffix);
}

static int prepare(struct download *download, const struct download_request *request, struct error **err)
{
    const struct chart_shared *shared = download->shared;
    const struct chart_settings *settings = &shared->settings;
    if (!url_resolve(NULL, settings->repository, &download->repository))
        return error_set(err, ERROR_INVALID,
                         "the repository is not an https:// URL (oci:// is not supported; in a password, "
                         "write / ? # as %%2F %%3F %%23)");
    if (!str_ends_with(download->repository.path, "/"))
        extend_path(&download->repository, "/");
    if (!url_resolve(&download->repository, request->url, &download->url))
        return error_set(err, ERROR_INVALID, "the index gives no https:// URL for the chart");
    if (request->suffix)
        extend_path(&download->url, request->suffix);
    if (is_plain(&download->url) && !settings->allow_http)
        return error_set(err, ERROR_INVALID, "plain HTTP needs DYNAMIC_CHART_ALLOW_HTTP=true");
    download->server.proxy_url = xstrdup_or_null(settings->proxy);
    if (!settings->ca_file)
        return 0;
    CLEANUP_BUF struct buf authorities = BUF_INIT(CA_FILE_MAX);
    int result = env_read_file(shared->env, settings->ca_file, &authorities, err);
    if (result < 0)
        return error_wrap(err, result, "DYNAMIC_CHART_CA_FILE");
    download->server.ca_pem = buf_take(&authorities);
    return 0;
}

void download_start(struct chart_shared *shared, const struct download_request *request,
                    struct download_result *result, env_callback *done, void *context)
{
    struct env *env = shared->env;
    struct download *download = xmalloc(sizeof(*download));
    *download = (struct download){.shared = shared,
                                  .etag = xstrdup_or_null(request->etag),
                                  .deadline_us = env_boot_us(env) + timeout_us,
                                  .result = result,
                                  .done = done,
                                  .context = context};
    DL_APPEND(shared->downloads, download);
    download_result_done(result);
    result->body = BUF_INIT(request->size_max);
    if (prepare(download, request, &result->failure) < 0)
        download->timer = env_timer_start(env, 0, finish, download);
    else
        send_request(download);
}

void downloads_cancel(struct chart_shared *shared)
{
    struct download *download, *next;
    DL_FOREACH_SAFE (shared->downloads, download, next)
        free_download(download);
}
