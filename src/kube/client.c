/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/client.h"

#include "base/json_lost.h"
#include "base/time_text.h"
#include "env/blame.h"
#include "kube/call.h"
#include "kube/counters.h"
#include "kube/credential.h"
#include "kube/response.h"
#include "kube/watch_filter.h"
#include "kube/wire.h"
#include "version.h"

#include <utlist.h>

#define USER_AGENT "neoset/" NEOSET_VERSION

enum { ERROR_BODY_MAX = 1024 * 1024, RECONNECTS_MAX = 4 };

struct kube_client {
    struct env *env;
    struct kube_config *config;
    struct kube_credential *credential;
    uint64_t cookie;
    bool retries;
    int64_t server_ahead_us;
    int64_t date_us;      /* the last Date that a response had, or 0 */
    int64_t date_boot_us; /* when that response ended */
    kube_warn *warn;
    void *warn_context;
    struct kube_call *calls;
    struct kube_counters counters;
    struct kube_watch_filter watch_filter;
};

/* waiting for credentials --> in flight --> done
 *                                 +--retry of what stores nothing--> waiting */
struct kube_call {
    struct kube_client *client;
    struct kube_request request; /* the call owns its strings */
    char *body;
    char *blame;
    kube_done *done;
    void *context;
    int64_t deadline_us; /* boot clock; INT64_MAX: none */
    bool waiting;        /* `wait` is queued for credentials */
    struct kube_credential_wait wait;
    struct env_timer *deadline; /* while waiting */
    struct env_timer *begin;    /* continues the call from the event loop */
    struct kube_identity *identity;
    struct env_http *http;
    bool tried_again;    /* after a 401 */
    unsigned throttles;  /* retries after a 429 */
    unsigned reconnects; /* retries after a broken connection */
    int64_t waiting_since_us;
    int64_t started_us;
    struct kube_call *prev, *next;
};

static void call_free(struct kube_call *call)
{
    struct kube_client *client = call->client;
    if (call->waiting)
        kube_credential_wait_cancel(client->credential, &call->wait);
    env_timer_cancel(client->env, &call->deadline);
    env_timer_cancel(client->env, &call->begin);
    env_http_cancel(client->env, &call->http);
    DL_DELETE(client->calls, call);
    kube_identity_release(call->identity);
    free((char *)call->request.method);
    free((char *)call->request.path);
    free((char *)call->request.accept);
    free((char *)call->request.if_none_match);
    free((char *)call->request.content_type);
    free((char *)call->request.audit_id);
    free(call->body);
    free(call->blame);
    free(call);
}

/* The callback may start or cancel calls, or free the client, so neither call nor client is used after it. */
static void finish(struct kube_call *call, struct kube_decoded *decoded)
{
    kube_done *done = call->done;
    void *context = call->context;
    if (call->request.pool != HTTP_POOL_WATCH)
        kube_count_request(&call->client->counters, &decoded->answer,
                           env_boot_us(call->client->env) - call->started_us);
    call_free(call);
    done(context, &decoded->answer);
    kube_decoded_done(decoded);
}

static void finish_unsent(struct kube_call *call, enum error_code code, const char *sentence)
{
    struct kube_decoded decoded;
    BLAME_SCOPE(STEAL(call->blame));
    kube_decode_none(KUBE_NOT_SENT, code, sentence, &decoded);
    finish(call, &decoded);
}

static void begin(struct kube_call *call);

static void begin_again(void *context)
{
    struct kube_call *call = context;
    call->begin = NULL;
    begin(call);
}

static void begin_after(struct kube_call *call, int64_t delay_us)
{
    kube_identity_release(STEAL(call->identity));
    call->begin = env_timer_start(call->client->env, delay_us, begin_again, call);
}

static bool is_repeatable(const struct kube_call *call)
{
    return !call->request.write || (call->request.stores_nothing && call->client->retries);
}

/* Schedules a retry after a 429 or a broken connection. libcurl reports a GOAWAY like any broken connection,
 * and does not say whether the request was processed. So only a request that stores nothing is repeated. */
static bool retry_later(struct kube_call *call, const struct http_answer *http, int64_t retry_after_us)
{
    struct env *env = call->client->env;
    if (!call->client->retries || !is_repeatable(call) || call->request.on_data)
        return false;
    int64_t delay_us;
    if (http->status == 429)
        delay_us = kube_backoff_us(env, call->throttles++, retry_after_us);
    else if (http->outcome != HTTP_NOT_SENT && http->code == ERROR_UNREACHABLE &&
             call->reconnects < RECONNECTS_MAX)
        delay_us = kube_backoff_us(env, call->reconnects++, -1);
    else
        return false;
    if (env_boot_us(env) + delay_us >= call->deadline_us)
        return false;
    begin_after(call, delay_us);
    return true;
}

/* After a 401, a repeatable request is retried once, with new credentials if there are any. */
static bool try_again(struct kube_call *call, const struct http_answer *http)
{
    if (http->outcome != HTTP_ANSWERED || http->status != 401)
        return false;
    kube_credential_refused(call->client->credential, call->identity->generation);
    if (!is_repeatable(call) || call->tried_again)
        return false;
    call->tried_again = true;
    begin_after(call, 0);
    return true;
}

/* Adds why the credentials could not be renewed, because "Unauthorized" alone would mislead. */
static void add_credential_problem(const struct kube_call *call, struct kube_decoded *decoded)
{
    const char *problem = kube_credential_problem(call->client->credential);
    if (decoded->answer.http == 401 && problem)
        kube_decoded_add_note(decoded, problem);
}

/* The Date header has whole seconds, and takes time to arrive. Within this, our own clock is the better one.
 */
#define CLOCKS_AGREE_US (3 * US_PER_S)

static void note_server_clock(struct kube_client *client, int64_t ahead_us)
{
    client->server_ahead_us = llabs(ahead_us) > CLOCKS_AGREE_US ? ahead_us : 0;
    if (ahead_us == 0) /* the response has no Date, and our own clock must not pass for the server's */
        return;
    client->date_us = kube_client_server_us(client);
    client->date_boot_us = env_boot_us(client->env);
}

static void on_http_done(void *context, const struct http_answer *http)
{
    struct kube_call *call = context;
    struct kube_client *client = call->client;
    BLAME_SCOPE(xstrdup_or_null(call->blame));
    call->http = NULL;
    /* The server's certificate is not trusted. The CA file may have been rotated, so read it again. */
    if (http->outcome != HTTP_ANSWERED && http->code == ERROR_FORBIDDEN)
        kube_credential_refused(client->credential, call->identity->generation);
    if (http->outcome == HTTP_ANSWERED)
        note_server_clock(client, http->clock_ahead_us);
    if (client->warn && http->warnings)
        kube_warnings_each(http->warnings, client->warn, client->warn_context);
    if (try_again(call, http))
        return;
    enum kube_decode_mode mode = call->request.keeps_managed_fields ? KUBE_DECODE_ASK
                                 : call->request.write              ? KUBE_DECODE_WRITE
                                 : call->request.on_data            ? KUBE_DECODE_STREAM
                                                                    : KUBE_DECODE_READ;
    struct kube_decoded decoded;
    kube_decode(http, mode, &decoded);
    if (retry_later(call, http, decoded.answer.retry_after_us)) {
        kube_decoded_done(&decoded);
        return;
    }
    add_credential_problem(call, &decoded);
    finish(call, &decoded);
}

/* The owner may cancel the call in each of these callbacks, so the call is not used after them. */
static bool on_http_before_send(void *context)
{
    struct kube_call *call = context;
    return call->request.before_send(call->context);
}

static void on_http_status(void *context, int status)
{
    struct kube_call *call = context;
    if (status >= 200 && status <= 299 && call->request.on_status)
        call->request.on_status(call->context);
}

static bool on_http_data(void *context, const char *bytes, size_t length)
{
    struct kube_call *call = context;
    return call->request.on_data(call->context, bytes, length);
}

/* The caller frees the array. Its strings are borrowed. */
static struct http_header *make_headers(const struct kube_call *call, size_t *ret_count)
{
    const struct kube_request *request = &call->request;
    const struct kube_config *config = call->client->config;
    const struct http_header wanted[] = {
        {"Accept", request->accept ?: "application/json"},
        {"If-None-Match", request->if_none_match},
        {"User-Agent", USER_AGENT},
        {"Authorization", call->identity->authorization},
        {"Content-Type", request->content_type},
        {"Audit-ID", request->audit_id},
        {"Impersonate-User", config->impersonate_user},
        {"Impersonate-Uid", config->impersonate_uid},
    };
    size_t group_count = 0;
    while (config->impersonate_groups && config->impersonate_groups[group_count])
        group_count++;
    struct http_header *headers = xcalloc(ARRAY_SIZE(wanted) + group_count, sizeof(*headers));
    size_t count = 0;
    EACH (header, wanted, ARRAY_SIZE(wanted))
        if (header->value)
            headers[count++] = *header;
    for (size_t i = 0; i < group_count; i++)
        headers[count++] = (struct http_header){"Impersonate-Group", config->impersonate_groups[i]};
    *ret_count = count;
    return headers;
}

/* The time until the call's deadline, or INT64_MAX if it has none. */
static int64_t left_us(const struct kube_call *call)
{
    if (call->deadline_us == INT64_MAX)
        return INT64_MAX;
    return call->deadline_us - env_boot_us(call->client->env);
}

static void send_request(struct kube_call *call)
{
    struct kube_client *client = call->client;
    const struct kube_request *request = &call->request;
    size_t header_count;
    CLEANUP_FREE struct http_header *headers = make_headers(call, &header_count);
    struct http_request http = {
        .server = &call->identity->server,
        .method = request->method,
        .path = request->path,
        .headers = headers,
        .header_count = header_count,
        .body = call->body,
        .body_length = request->body_length,
        .pool = request->pool,
        .timeout_us = call->deadline_us == INT64_MAX ? 0 : MAX(left_us(call), 1),
        .idle_timeout_us = request->idle_timeout_us,
        .answer_max = request->on_data ? ERROR_BODY_MAX : KUBE_ANSWER_MAX,
        .once = request->write,
        .fresh_connection = request->fresh_connection,
    };
    struct http_callbacks callbacks = {
        .before_send = request->before_send ? on_http_before_send : NULL,
        .on_status = on_http_status,
        .on_data = request->on_data ? on_http_data : NULL,
        .on_done = on_http_done,
    };
    call->http = env_http_submit(client->env, &http, &callbacks, call);
}

/* An interactive login does not count against the timeout, except for a write that stores something: its
 * horizon is fixed. */
static bool pauses_for_login(const struct kube_call *call)
{
    const struct kube_exec_plugin *plugin = call->client->config->exec;
    return plugin && plugin->terminal != CHILD_DETACHED && is_repeatable(call);
}

static void on_credential(void *context, struct kube_identity *identity, const char *problem)
{
    struct kube_call *call = context;
    call->waiting = false;
    env_timer_cancel(call->client->env, &call->deadline);
    call->identity = identity;
    if (call->deadline_us != INT64_MAX && pauses_for_login(call))
        call->deadline_us += env_boot_us(call->client->env) - call->waiting_since_us;
    if (!identity)
        finish_unsent(call, ERROR_UNAUTHORIZED, problem);
    else if (left_us(call) <= 0)
        finish_unsent(call, ERROR_TIMED_OUT, "the request timed out before it could be sent");
    else
        send_request(call);
}

static void on_deadline(void *context)
{
    struct kube_call *call = context;
    call->deadline = NULL;
    finish_unsent(call, ERROR_TIMED_OUT, "the request timed out waiting for credentials");
}

static void begin(struct kube_call *call)
{
    struct kube_client *client = call->client;
    call->identity = kube_credential_now(client->credential);
    if (call->identity) {
        send_request(call);
        return;
    }
    call->waiting_since_us = env_boot_us(client->env);
    if (call->deadline_us != INT64_MAX && !pauses_for_login(call))
        call->deadline = env_timer_start(client->env, MAX(left_us(call), 0), on_deadline, call);
    call->wait = (struct kube_credential_wait){.ready = on_credential, .context = call};
    call->waiting = true;
    kube_credential_wait(client->credential, &call->wait);
}

/* JSON_LOST stands for an empty name in the path, or for a value that was too deep to parse. Such a request
 * would address another object or overwrite that value, so it is never sent. */
static int check_lost(const struct kube_call *call, struct error **err)
{
    if (strstr(call->request.path, "/" JSON_LOST))
        return error_set(err, ERROR_INVALID, "the object's name or namespace is empty");
    return call->body ? json_check_lost(call->body, call->request.body_length, err) : 0;
}

static void finish_lost(void *context)
{
    struct kube_call *call = context;
    call->begin = NULL;
    CLEANUP_ERROR struct error *err = NULL;
    (void)check_lost(call, &err);
    finish_unsent(call, ERROR_INVALID, error_text(err));
}

struct kube_call *kube_call_start(struct kube_client *client, const struct kube_request *request,
                                  kube_done *done, void *context)
{
    PRE(client && request && done);
    PRE(request->method && request->path && request->path[0] == '/');
    PRE(ERGO(request->write, !request->on_data && request->timeout_us > 0));
    struct kube_call *call = xcalloc(1, sizeof(*call));
    call->client = client;
    call->request = *request;
    call->request.method = xstrdup(request->method);
    call->request.path = xstrdup(request->path);
    call->request.accept = xstrdup_or_null(request->accept);
    call->request.content_type = xstrdup_or_null(request->content_type);
    call->request.audit_id = xstrdup_or_null(request->audit_id);
    call->request.if_none_match = xstrdup_or_null(request->if_none_match);
    call->request.body = NULL;
    if (request->body && str_equal(request->content_type, "application/apply-patch+yaml")) {
        call->body = kube_json_for_yaml(request->body, request->body_length);
        call->request.body_length = strlen(call->body);
    } else if (request->body) {
        call->body = xmemdup0(request->body, request->body_length);
    }
    /* A crash in a request's callback is blamed on the object that the request was made for. A watch or the
     * Lease serves all objects, so it blames none. */
    call->blame = request->on_data || request->pool == HTTP_POOL_LEASE ? NULL : blame_copy();
    call->done = done;
    call->context = context;
    call->started_us = env_boot_us(client->env);
    call->deadline_us = request->timeout_us ? call->started_us + request->timeout_us : INT64_MAX;
    DL_APPEND(client->calls, call);
    if (check_lost(call, NULL) < 0)
        call->begin = env_timer_start(client->env, 0, finish_lost, call);
    else
        begin(call);
    return call;
}

void kube_call_cancel(struct kube_client *client, struct kube_call **slot)
{
    PRE(slot);
    struct kube_call *call = STEAL(*slot);
    if (!call)
        return;
    PRE(call->client == client);
    call_free(call);
}

struct kube_client *kube_client_make(struct env *env, struct kube_config *config)
{
    PRE(env && config && config->server.base_url);
    struct kube_client *client = xcalloc(1, sizeof(*client));
    client->env = env;
    client->config = config;
    client->credential = kube_credential_make(env, config);
    while (client->cookie == 0)
        env_random(env, &client->cookie, sizeof(client->cookie));
    return client;
}

void kube_client_free(struct kube_client *client)
{
    if (!client)
        return;
    while (client->calls)
        call_free(client->calls);
    kube_credential_free(client->credential);
    kube_config_free(client->config);
    free(client);
}

const struct kube_config *kube_client_config(const struct kube_client *client)
{
    return client->config;
}

struct env *kube_client_env(const struct kube_client *client)
{
    return client->env;
}

int64_t kube_client_server_us(const struct kube_client *client)
{
    return env_wall_us(client->env) + client->server_ahead_us;
}

int64_t kube_client_date_us(const struct kube_client *client)
{
    return client->date_us ? client->date_us + env_boot_us(client->env) - client->date_boot_us : 0;
}

struct kube_counters *kube_client_counters(struct kube_client *client)
{
    return &client->counters;
}

struct kube_watch_filter *kube_client_watch_filter(struct kube_client *client)
{
    return &client->watch_filter;
}

void kube_client_on_warning(struct kube_client *client, kube_warn *warn, void *context)
{
    client->warn = warn;
    client->warn_context = context;
}

void kube_client_enable_retries(struct kube_client *client)
{
    client->retries = true;
}

struct login {
    struct env *env;
    struct error **err;
    int result;
    bool is_done;
};

static void on_login(void *context, struct kube_identity *identity, const char *problem)
{
    struct login *login = context;
    if (!identity)
        login->result = error_set(login->err, ERROR_UNAUTHORIZED, "%s", problem);
    kube_identity_release(identity);
    login->is_done = true;
    env_stop(login->env);
}

int kube_client_log_in(struct kube_client *client, struct error **err)
{
    if (!client->config->exec)
        return 0;
    struct login login = {.env = client->env, .err = err};
    struct kube_credential_wait wait = {.ready = on_login, .context = &login};
    kube_credential_wait(client->credential, &wait);
    while (!login.is_done)
        env_run(client->env);
    return login.result;
}

struct kube_call *kube_get(struct kube_client *client, const char *path, int64_t timeout_us, kube_done *done,
                           void *context)
{
    return kube_get_in_pool(client, HTTP_POOL_REQUEST, path, timeout_us, done, context);
}

struct kube_call *kube_get_stream(struct kube_client *client, const char *path, int64_t timeout_us,
                                  bool (*on_data)(void *context, const char *bytes, size_t length),
                                  kube_done *done, void *context)
{
    const struct kube_request request = {
        .method = "GET", .path = path, .pool = HTTP_POOL_WATCH, .timeout_us = timeout_us, .on_data = on_data};
    return kube_call_start(client, &request, done, context);
}

struct kube_call *kube_get_in_pool(struct kube_client *client, enum http_pool pool, const char *path,
                                   int64_t timeout_us, kube_done *done, void *context)
{
    PRE(timeout_us > 0);
    struct kube_request request = {.method = "GET", .path = path, .pool = pool, .timeout_us = timeout_us};
    return kube_call_start(client, &request, done, context);
}

struct kube_permit kube_permit_issue(struct kube_client *client)
{
    return (struct kube_permit){.cookie = client->cookie};
}

struct kube_call *kube_write(struct kube_client *client, struct kube_permit permit,
                             const struct kube_write *write, kube_done *done, void *context)
{
    PRE(permit.cookie == client->cookie);
    PRE(write && strcmp(write->method, "GET") != 0);
    PRE(!write->body == !write->content_type);
    PRE(write->audit_id && *write->audit_id);
    struct kube_request request = {
        .method = write->method,
        .path = write->path,
        .content_type = write->content_type,
        .body = write->body,
        .body_length = write->body_length,
        .audit_id = write->audit_id,
        .pool = write->pool,
        .timeout_us = write->timeout_us,
        .write = true,
        .stores_nothing = write->stores_nothing,
        .keeps_managed_fields = write->keeps_managed_fields,
        .before_send = write->before_send,
    };
    return kube_call_start(client, &request, done, context);
}

void kube_client_refresh_credentials(struct kube_client *client)
{
    kube_credential_refresh(client->credential);
}
