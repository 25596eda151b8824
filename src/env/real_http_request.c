/* SPDX-License-Identifier: Apache-2.0
 *
 * One request: how libcurl is set up for it, what its callbacks do, and what the owner is told in the end. */
#include "base/concat.h"
#include "base/time_text.h"
#include "env/real_http.h"

#include <stdio.h>
#include <strings.h>

/* If a response's last HTTP/2 frame overflows the receive buffer, libcurl 7.88 does not end the request until
 * the server sends something else. Only a larger response can overflow this buffer, and only while other
 * requests read that far ahead of it. The unused part takes no memory. Without TLS there is no HTTP/2, and
 * libcurl would fill the buffer many times before it returns to the event loop. */
static const long get_buffer_bytes = 512L * 1024;

/* libcurl searches all headers for each one, so their number is limited. */
enum { WARNINGS_MAX = 256 };

static void touch(struct env_http *http)
{
    http->last_byte_us = real_boot_us();
}

/* The last moment: the connection stands, nothing of the request is written yet. */
static int on_send(void *context, char *, char *, int, int)
{
    struct env_http *http = context;
    if (http->cancelled)
        return CURL_PREREQFUNC_ABORT;
    if (http->once && http->sends > 0) {
        /* A reused connection broke after the write was sent, and libcurl wants to send it again. That is
         * refused, because the server may have executed the first copy. */
        http->repeated = true;
        return CURL_PREREQFUNC_ABORT;
    }
    if (http->callbacks.before_send && !http->callbacks.before_send(http->context)) {
        http->refused = true;
        return CURL_PREREQFUNC_ABORT;
    }
    if (http->cancelled)
        return CURL_PREREQFUNC_ABORT;
    http->sends++;
    touch(http);
    http_request_arm(http);
    return CURL_PREREQFUNC_OK;
}

/* Supplies the request's body. No seek callback is set, on purpose: without one, libcurl cannot send the body
 * a second time. */
static size_t on_read(char *bytes, size_t size, size_t count, void *context)
{
    struct env_http *http = context;
    if (http->cancelled)
        return CURL_READFUNC_ABORT;
    touch(http);
    size_t length = MIN(size * count, http->body_length - http->body_sent);
    memcpy(bytes, http->body + http->body_sent, length);
    http->body_sent += length;
    return length;
}

/* A header of the final response, or NULL. index counts those with that name. Valid until the next call. */
static const char *header_value(const struct env_http *http, const char *name, size_t index)
{
    struct curl_header *header = NULL;
    return curl_easy_header(http->easy, name, index, CURLH_HEADER, -1, &header) == CURLHE_OK ? header->value
                                                                                             : NULL;
}

/* CURLINFO_RETRY_AFTER cannot tell 0 from a missing header. */
static int64_t parse_retry_after(const char *value)
{
    static const int64_t max_s = 86400;
    if (!value || !*value)
        return -1;
    if (value[strspn(value, "0123456789")] == '\0')
        return MIN(strtoll(value, NULL, 10), max_s) * US_PER_S;
    time_t date = curl_getdate(value, NULL);
    return date == -1 ? -1 : MAX(0, MIN((date * US_PER_S) - real_wall_us(), max_s * US_PER_S));
}

static int64_t parse_clock_ahead(const char *value)
{
    time_t date = value ? curl_getdate(value, NULL) : 0;
    return date <= 0 || date > UINT32_MAX ? 0 : ((int64_t)date * 1000000) - real_wall_us();
}

/* The header block of the final answer is complete. */
static void begin_body(struct env_http *http)
{
    http->headers_done = true;
    http->clock_ahead_us = parse_clock_ahead(header_value(http, "Date", 0));
    http->streaming = http->callbacks.on_data && http->status >= 200 && http->status < 300;
    if (http->callbacks.on_status)
        http->callbacks.on_status(http->context, http->status);
}

static size_t on_header(char *bytes, size_t size, size_t count, void *context)
{
    struct env_http *http = context;
    size_t length = size * count;
    if (http->cancelled)
        return CURL_WRITEFUNC_ERROR;
    touch(http);
    http->header_bytes += length;
    if (http->header_bytes > HTTP_HEADERS_MAX) {
        http->stopped = ERROR_TOO_LARGE;
        return CURL_WRITEFUNC_ERROR;
    }
    if (http->headers_done)
        return length; /* trailers */
    long status = 0;
    ENSURE(curl_easy_getinfo(http->easy, CURLINFO_RESPONSE_CODE, &status) == CURLE_OK);
    http->status = status >= 100 && status <= 599 ? (int)status : 0;
    if (http->status == 0) {
        http->stopped = ERROR_INVALID;
        return CURL_WRITEFUNC_ERROR;
    }
    bool is_blank_line = bytes[0] == '\r' || bytes[0] == '\n';
    if (is_blank_line && http->status >= 200)
        begin_body(http);
    return http->cancelled ? CURL_WRITEFUNC_ERROR : length;
}

static size_t on_body(char *bytes, size_t size, size_t count, void *context)
{
    struct env_http *http = context;
    size_t length = size * count;
    if (http->cancelled)
        return CURL_WRITEFUNC_ERROR;
    touch(http);
    if (http->streaming) {
        bool more = http->callbacks.on_data(http->context, bytes, length);
        if (!more && !http->cancelled)
            http->stopped = ERROR_CANCELLED;
        return more && !http->cancelled ? length : CURL_WRITEFUNC_ERROR;
    }
    size_t room = http->answer.max - http->answer.length;
    ENSURE(buf_add(&http->answer, bytes, MIN(length, room)) == 0);
    if (length <= room)
        return length;
    http->stopped = ERROR_TOO_LARGE;
    return CURL_WRITEFUNC_ERROR;
}

/* When an HTTP/2 frame overflows a stream's receive buffer, libcurl 7.88 stops parsing the connection's
 * input. It delivers the full buffer, then the overflow, and then waits for the socket, although it may
 * already hold more frames of any stream. So both deliveries schedule a read. on_body() cannot detect them:
 * it sees decompressed bytes. */
static int on_progress(void *context, curl_off_t, curl_off_t downloaded, curl_off_t, curl_off_t)
{
    struct env_http *http = context;
    curl_off_t length = (curl_off_t)http->header_bytes + downloaded - http->received_bytes;
    if (!http->uses_tls || length == 0)
        return 0;
    http->received_bytes += length;
    bool is_large = length >= CURL_MAX_WRITE_SIZE / 2;
    if (is_large || http->last_read_was_large)
        http_set_schedule_read(http->set);
    http->last_read_was_large = is_large;
    return 0;
}

static void on_timer(void *context)
{
    struct env_http *http = context;
    http->timer = NULL;
    int64_t now_us = real_boot_us();
    bool silent =
        http->sends > 0 && http->idle_timeout_us > 0 && now_us >= http->last_byte_us + http->idle_timeout_us;
    bool waited = http->sends == 0 && now_us >= http->send_deadline_us;
    if (!silent && !waited && now_us < http->deadline_us) {
        http_request_arm(http);
        return;
    }
    http->stopped = ERROR_TIMED_OUT;
    http->silent = silent;
    http_request_expire(http);
}

void http_request_arm(struct env_http *http)
{
    int64_t due_us = http->deadline_us;
    if (http->sends == 0)
        due_us = MIN(due_us, http->send_deadline_us);
    else if (http->idle_timeout_us > 0)
        due_us = MIN(due_us, http->last_byte_us + http->idle_timeout_us);
    env_timer_cancel(&http->real->env, &http->timer);
    if (due_us < INT64_MAX)
        http->timer = env_timer_start(&http->real->env, MAX(1, due_us - real_boot_us()), on_timer, http);
}

static void add_header(struct env_http *http, const char *line)
{
    struct curl_slist *longer = curl_slist_append(http->headers, line);
    ENSURE(longer);
    http->headers = longer;
}

static void set_headers(struct env_http *http, const struct http_request *request)
{
    bool typed = false;
    EACH (header, request->headers, request->header_count) {
        if (str_has_control_character(header->name) || str_has_control_character(header->value)) {
            str_replace(
                &http->setup_problem,
                "a request header contains a control character (is there a line break inside a token?)");
            return;
        }
        typed = typed || strcasecmp(header->name, "Content-Type") == 0;
        /* libcurl's spelling of a header without a value is a semicolon. */
        CLEANUP_FREE char *line =
            header->value[0] ? CONCAT(header->name, ": ", header->value) : CONCAT(header->name, ";");
        add_header(http, line);
    }
    add_header(http, "Expect:"); /* never wait for a 100 */
    if (!typed)
        add_header(http, "Content-Type:"); /* not libcurl's idea of one */
}

static void set_method(struct env_http *http, const struct http_request *request)
{
    if (request->body) {
        http->body = xmemdup0(request->body, request->body_length);
        http->body_length = request->body_length;
        SET(CURLOPT_POST, 1L);
        SET(CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)request->body_length);
        SET(CURLOPT_READFUNCTION, on_read);
        SET(CURLOPT_READDATA, http);
    }
    bool get = strcmp(request->method, "GET") == 0;
    if (!get || request->body)
        SET(CURLOPT_CUSTOMREQUEST, request->method);
    /* A GET accepts gzip, and answer_max limits the decompressed size. A stream does not, because each of its
     * lines must arrive without delay. */
    if (get && !http->callbacks.on_data)
        SET(CURLOPT_ACCEPT_ENCODING, "gzip");
}

/* --- the address ---------------------------------------------------------------------------------------- */

/* For tls-server-name. libcurl verifies the URL's host, so the name takes that place in the URL. The
 * connection still goes to the real host, and the Host header still names it. */
static void verify_as(struct http_address *address, CURLU *url, const char *name)
{
    char *host = NULL;
    char *port = NULL;
    ENSURE(curl_url_get(url, CURLUPART_HOST, &host, 0) == CURLUE_OK);
    ENSURE(curl_url_get(url, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT) == CURLUE_OK);
    if (curl_url_set(url, CURLUPART_HOST, name, 0) == CURLUE_OK) {
        address->host_header = xasprintf("Host: %s", address->host);
        address->route = xasprintf("%s:%s:%s:%s", name, port, host, port);
    } else {
        address->problem = xasprintf("'%.100s' is not a host name (tls-server-name)", name);
    }
    curl_free(host);
    curl_free(port);
}

static char *host_of(CURLU *url)
{
    char *host = NULL;
    char *port = NULL;
    if (curl_url_get(url, CURLUPART_HOST, &host, 0) != CURLUE_OK)
        return xstrdup("the server");
    char *text = curl_url_get(url, CURLUPART_PORT, &port, 0) == CURLUE_OK ? xasprintf("%s:%s", host, port)
                                                                          : xstrdup(host);
    curl_free(host);
    curl_free(port);
    return text;
}

/* The URL to which a request's path is appended. libcurl adds a slash to a URL that has only a host. That is
 * removed, because the path begins with one. */
static char *prefix_of(CURLU *url, const char *base_url)
{
    char *whole = NULL;
    ENSURE(curl_url_get(url, CURLUPART_URL, &whole, 0) == CURLUE_OK);
    char *prefix = xstrdup(whole);
    curl_free(whole);
    size_t length = strlen(prefix);
    if (length > 0 && prefix[length - 1] == '/' && !str_ends_with(base_url, "/"))
        prefix[length - 1] = '\0';
    return prefix;
}

static void read_address(struct http_address *address)
{
    const char *base_url = address->base_url ? address->base_url : "";
    CURLU *url = curl_url();
    ENSURE(url);
    CURLUcode code = curl_url_set(url, CURLUPART_URL, base_url, CURLU_PATH_AS_IS);
    address->host = host_of(url);
    char *scheme = NULL;
    if (code == CURLUE_OK)
        curl_url_get(url, CURLUPART_SCHEME, &scheme, 0);
    address->tls = scheme && strcmp(scheme, "https") == 0;
    if (!address->tls && !(scheme && strcmp(scheme, "http") == 0)) {
        address->problem = xasprintf("the server's address '%.200s' is not a URL like https://host:6443%s%s",
                                     base_url, code ? ": " : "", code ? curl_url_strerror(code) : "");
    } else {
        if (address->server_name && address->tls)
            verify_as(address, url, address->server_name);
        address->prefix = prefix_of(url, base_url);
    }
    curl_free(scheme);
    curl_url_cleanup(url);
}

void http_address_done(struct http_address *address)
{
    char *const texts[] = {address->base_url,    address->server_name, address->host,   address->prefix,
                           address->host_header, address->route,       address->problem};
    EACH (text, texts, ARRAY_SIZE(texts))
        free(*text);
    *address = (struct http_address){0};
}

/* Most requests go to the same server as the one before, so the last parsed address is reused. */
static const struct http_address *address_of(struct http_address *known, const struct http_server *server)
{
    if (known->host && str_equal(known->base_url, server->base_url) &&
        str_equal(known->server_name, server->server_name))
        return known;
    http_address_done(known);
    known->base_url = xstrdup_or_null(server->base_url);
    known->server_name = xstrdup_or_null(server->server_name);
    read_address(known);
    return known;
}

static void set_url(struct env_http *http, const struct http_request *request)
{
    const struct http_address *address = address_of(&http->real->http->address, request->server);
    str_replace(&http->host, address->host);
    str_replace(&http->setup_problem, address->problem);
    if (address->problem)
        return;
    if (address->route) {
        add_header(http, address->host_header);
        http->connect_to = curl_slist_append(NULL, address->route);
        ENSURE(http->connect_to);
        SET(CURLOPT_CONNECT_TO, http->connect_to);
    }
    /* Over TLS, a request waits for a connection that is being made, which it may share through HTTP/2.
     * Without TLS it does not wait: libcurl would learn only from the first response that it cannot share
     * it. */
    SET(CURLOPT_HTTP_VERSION, (long)(address->tls ? CURL_HTTP_VERSION_2TLS : CURL_HTTP_VERSION_1_1));
    SET(CURLOPT_PIPEWAIT, address->tls ? 1L : 0L);
    if (address->tls && request->pool == HTTP_POOL_REQUEST && strcmp(request->method, "GET") == 0)
        SET(CURLOPT_BUFFERSIZE, get_buffer_bytes);
    http->uses_tls = address->tls;
    CLEANUP_FREE char *url = CONCAT(address->prefix, request->path);
    SET(CURLOPT_URL, url);
}

/* --- the request ---------------------------------------------------------------------------------------- */

static void set_callbacks(struct env_http *http)
{
    SET(CURLOPT_PRIVATE, http);
    SET(CURLOPT_ERRORBUFFER, http->error_text);
    SET(CURLOPT_PREREQFUNCTION, on_send);
    SET(CURLOPT_PREREQDATA, http);
    SET(CURLOPT_HEADERFUNCTION, on_header);
    SET(CURLOPT_HEADERDATA, http);
    SET(CURLOPT_WRITEFUNCTION, on_body);
    SET(CURLOPT_WRITEDATA, http);
    SET(CURLOPT_XFERINFOFUNCTION, on_progress);
    SET(CURLOPT_XFERINFODATA, http);
    SET(CURLOPT_NOPROGRESS, 0L);
}

static void set_manners(struct env_http *http, const struct http_server *server)
{
    SET(CURLOPT_NOSIGNAL, 1L);
    SET(CURLOPT_QUICK_EXIT, 1L); /* never wait in the loop for a thread that resolves a name */
    SET(CURLOPT_PROTOCOLS_STR, "http,https");
    SET(CURLOPT_FOLLOWLOCATION, 0L);
    SET(CURLOPT_PATH_AS_IS, 1L);
    /* Never the environment's proxies: the caller has chosen. As in Go, a SOCKS proxy resolves the name. */
    const char *given = server->proxy_url ? server->proxy_url : "";
    CLEANUP_FREE char *proxy = str_starts_with(given, "socks5://")
                                   ? xasprintf("socks5h%s", given + strlen("socks5"))
                                   : xstrdup(given);
    SET(CURLOPT_PROXY, proxy);
    if (str_starts_with(proxy, "http://"))
        SET(CURLOPT_PROXYPORT, 80L); /* unless the URL has a port; libcurl's default is 1080 */
    SET(CURLOPT_NOPROXY, "");
    SET(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    SET(CURLOPT_TCP_KEEPALIVE, 1L);
    SET(CURLOPT_TCP_KEEPIDLE, 30L);
    SET(CURLOPT_TCP_KEEPINTVL, 15L);
    SET(CURLOPT_CONNECTTIMEOUT_MS, (long)(HTTP_CONNECT_TIMEOUT_US / 1000));
}

struct env_http *http_request_make(struct real *real, const struct http_request *request,
                                   const struct http_callbacks *callbacks, void *context)
{
    struct env_http *http = xcalloc(1, sizeof(*http));
    int64_t now_us = real_boot_us();
    http->real = real;
    http->callbacks = *callbacks;
    http->context = context;
    http->once = request->once;
    http->idle_timeout_us = request->idle_timeout_us;
    http->timeout_us = request->timeout_us;
    http->deadline_us = request->timeout_us > 0 ? now_us + request->timeout_us : INT64_MAX;
    http->send_deadline_us = now_us + HTTP_CONNECT_TIMEOUT_US;
    size_t max = request->answer_max && !callbacks->on_data ? request->answer_max : HTTP_ERROR_BODY_MAX;
    http->answer = BUF_INIT(max);
    http->easy = curl_easy_init();
    ENSURE(http->easy);
    set_manners(http, request->server);
    set_callbacks(http);
    set_headers(http, request);
    set_method(http, request);
    http->is_download = request->pool == HTTP_POOL_DOWNLOAD;
    http->has_cluster_proxy = request->server->proxy_url && !http->is_download;
    if (!http->setup_problem)
        set_url(http, request);
    if (!http->setup_problem)
        http_request_set_tls(http, request->server);
    SET(CURLOPT_HTTPHEADER, http->headers);
    return http;
}

void http_request_free(struct env_http *http)
{
    env_timer_cancel(&http->real->env, &http->timer);
    curl_easy_cleanup(http->easy);
    curl_slist_free_all(http->headers);
    curl_slist_free_all(http->connect_to);
    buf_done(&http->answer);
    free(http->host);
    free(http->body);
    free(http->setup_problem);
    free(http);
}

static enum http_outcome outcome_of(const struct env_http *http, CURLcode code)
{
    /* A 1xx status is only interim, so it is no response. The exception is a 101 that was not asked for, with
     * which libcurl ends the request successfully. */
    if (http->status >= 200 || (http->status >= 100 && code == CURLE_OK))
        return HTTP_ANSWERED;
    return http->sends > 0 ? HTTP_NO_ANSWER : HTTP_NOT_SENT;
}

void http_request_end(struct env_http *http, CURLcode code)
{
    PRE(!http->added && !http->cancelled);
    env_timer_cancel(&http->real->env, &http->timer);
    /* libcurl reports success if the connection ends inside the headers. The response is then truncated, and
     * must not count as complete. */
    if (code == CURLE_OK && http->status >= 200 && !http->headers_done)
        code = CURLE_PARTIAL_FILE;
    CLEANUP_FREE char *audit_id = xstrdup_or_null(header_value(http, "Audit-Id", 0));
    CLEANUP_FREE char *etag = xstrdup_or_null(header_value(http, "ETag", 0));
    CLEANUP_FREE char *location = xstrdup_or_null(header_value(http, "Location", 0));
    CLEANUP_BUF struct buf warnings = BUF_INIT(HTTP_HEADERS_MAX);
    const char *warning = NULL;
    for (size_t i = 0; i < WARNINGS_MAX && (warning = header_value(http, "Warning", i)); i++)
        buf_addf(&warnings, "%s,", warning);
    struct http_answer answer = {
        .outcome = outcome_of(http, code),
        .body_whole = code == CURLE_OK,
        .body = buf_text(&http->answer),
        .body_length = http->answer.length,
        .retry_after_us = parse_retry_after(header_value(http, "Retry-After", 0)),
        .clock_ahead_us = http->clock_ahead_us,
        .audit_id = audit_id && strlen(audit_id) <= HTTP_AUDIT_ID_MAX ? audit_id : NULL,
        .etag = etag && !str_has_control_character(etag) ? etag : NULL,
        .location = location,
        .warnings = buf_text(&warnings),
    };
    answer.status = answer.outcome == HTTP_ANSWERED ? http->status : 0;
    CLEANUP_FREE char *problem = code == CURLE_OK ? NULL : http_problem(http, code, &answer.code);
    answer.problem = problem;
    http->finished = true;
    http->callbacks.on_done(http->context, &answer);
    http_request_free(http);
}
