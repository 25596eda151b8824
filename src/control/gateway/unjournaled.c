/* SPDX-License-Identifier: Apache-2.0 */
#include "control/gateway/unjournaled.h"

#include "control/gateway/response.h"
#include "control/preconditions.h"
#include "control/status_fields.h"
#include "kube/object.h"

#include <stdio.h>
#include <utlist.h>

static const struct unjournaled_kind_info {
    const char *text;
    const char *methods;
    enum http_pool pool;
} kinds[UNJOURNALED_KIND_COUNT] = {
#define X(name, text_, methods_, pool_)                                                                      \
    [UNJOURNALED_##name] = {.text = text_, .methods = methods_, .pool = pool_},
    UNJOURNALED_KINDS(X)
#undef X
};

struct unjournaled_call {
    struct unjournaled *unjournaled;
    struct kube_call *call;
    kube_done *done;
    void *context;
    bool asks_leader;
    bool is_dry;
    int64_t sent_boot_us;
    bool evicts; /* the response is a Status */
    enum kube_resource resource;
    char *namespace;
    char *name;
    char *uid; /* precondition in the body, or NULL */
    struct unjournaled_call *prev, *next;
};

struct unjournaled {
    struct unjournaled_options options;
    struct unjournaled_call *calls;
    int64_t next_number;
    int64_t counts[UNJOURNALED_KIND_COUNT];
};

static void unjournaled_call_free(struct unjournaled_call *call)
{
    free(call->namespace);
    free(call->name);
    free(call->uid);
    free(call);
}

struct unjournaled *unjournaled_make(const struct unjournaled_options *options)
{
    PRE(options->env && options->client && options->field_manager);
    struct unjournaled *unjournaled = xcalloc(1, sizeof(*unjournaled));
    unjournaled->options = *options;
    /* The numbers go into Audit-IDs. Starting from the clock keeps them unique across restarts, unless the
     * clock is set back. */
    unjournaled->next_number = env_wall_us(options->env);
    return unjournaled;
}

void unjournaled_free(struct unjournaled *unjournaled)
{
    if (!unjournaled)
        return;
    struct unjournaled_call *call = NULL, *next = NULL;
    DL_FOREACH_SAFE (unjournaled->calls, call, next) {
        kube_call_cancel(unjournaled->options.client, &call->call);
        unjournaled_call_free(call);
    }
    free(unjournaled);
}

const char *unjournaled_kind_text(enum unjournaled_kind kind)
{
    PRE(kind < UNJOURNALED_KIND_COUNT);
    return kinds[kind].text;
}

int64_t unjournaled_count(const struct unjournaled *unjournaled, enum unjournaled_kind kind)
{
    PRE(kind < UNJOURNALED_KIND_COUNT);
    return unjournaled->counts[kind];
}

bool unjournaled_has_deciding_field(enum kube_resource resource, const cJSON *status)
{
    if (resource == KUBE_POD)
        return true; /* its status holds the readiness gate */
    return JSON_ANY(member, status, status_field_decides(resource, member->string));
}

/* metadata may hold only the resourceVersion precondition. */
static bool has_only_status(const cJSON *body)
{
    JSON_EACH (member, body)
        if (!IS_ONE_OF(member->string, "status", "metadata"))
            return false;
    JSON_EACH (member, json_get(body, "metadata"))
        if (!str_equal(member->string, "resourceVersion"))
            return false;
    return cJSON_IsObject(json_get(body, "status"));
}

static bool is_allowed(const struct unjournaled_request *request)
{
    bool on_object = request->subresource == NULL;
    switch (request->kind) {
    case UNJOURNALED_STATUS:
        return str_equal(request->subresource, "status") && request->name && has_only_status(request->body) &&
               !unjournaled_has_deciding_field(request->resource, json_get(request->body, "status"));
    case UNJOURNALED_EVENT:
        return request->resource == KUBE_EVENT && on_object;
    case UNJOURNALED_LEASE:
        return request->resource == KUBE_LEASE && on_object;
    case UNJOURNALED_DRY_RUN:
        /* write_path() adds dryRun=All. This kind cannot delete, because the API server ignores the query of
         * a DELETE that has a body. */
        return true;
    case UNJOURNALED_DRY_DELETE:
        return on_object && request->name &&
               preconditions_check_orphan_delete(request->body, true, NULL) == 0;
    case UNJOURNALED_REVIEW:
        return (request->resource == KUBE_SELF_REVIEW || request->resource == KUBE_USER_REVIEW ||
                request->resource == KUBE_RULES_REVIEW) &&
               on_object;
    case UNJOURNALED_KIND_COUNT:
        break;
    }
    UNREACHABLE();
}

static bool is_method_of_kind(const struct unjournaled_request *request)
{
    return strstr(kinds[request->kind].methods, request->method) != NULL;
}

static bool may_leave(void *context)
{
    struct unjournaled_call *call = context;
    const struct unjournaled_options *options = &call->unjournaled->options;
    call->sent_boot_us = env_boot_us(options->env);
    return !call->asks_leader || !options->may_write || options->may_write(options->context);
}

/* Reports a 2xx that did not come from the API server as no response. Otherwise a proxy's page could pass for
 * an acquired Lease or a successful dry run. */
static void tell(const struct unjournaled_call *call, const struct kube_answer *answer)
{
    struct response_target target = {.resource = call->resource,
                                     .namespace = call->namespace,
                                     .name = call->name,
                                     .uid = call->uid,
                                     .deleted = call->evicts};
    if (!response_is_foreign(answer, &target)) {
        call->done(call->context, answer);
        return;
    }
    CLEANUP_FREE char *sentence = response_foreign_sentence(answer, &target);
    struct kube_answer none = *answer;
    none.outcome = KUBE_NO_ANSWER;
    none.code = ERROR_CORRUPT;
    none.body = NULL;
    none.message = sentence;
    snprintf(none.summary, sizeof(none.summary), "%s", sentence);
    call->done(call->context, &none);
}

static void write_done(void *context, const struct kube_answer *answer)
{
    struct unjournaled_call *call = context;
    DL_DELETE(call->unjournaled->calls, call);
    call->call = NULL;
    const struct unjournaled_options *options = &call->unjournaled->options;
    if (options->slow && call->is_dry && answer->http != 0 &&
        env_boot_us(options->env) - call->sent_boot_us >= SLOW_WRITE_US)
        options->slow(options->context);
    if (call->done)
        tell(call, answer);
    unjournaled_call_free(call);
}

static char *write_path(const struct unjournaled *unjournaled, const struct unjournaled_request *request)
{
    char *path = kube_path(request->resource, request->namespace, request->name, request->subresource);
    kube_path_add_query(&path, "timeout", request->timeout_us > WRITE_TIMEOUT_US ? "35s" : "10s");
    if (request->kind == UNJOURNALED_DRY_DELETE)
        return path;
    kube_path_add_query(&path, "fieldManager", request->field_manager ?: unjournaled->options.field_manager);
    if (request->is_forced)
        kube_path_add_query(&path, "force", "true");
    if (request->is_strict)
        kube_path_add_query(&path, "fieldValidation", "Strict");
    if (request->kind == UNJOURNALED_DRY_RUN)
        kube_path_add_query(&path, "dryRun", "All");
    return path;
}

void unjournaled_write(struct unjournaled *unjournaled, const struct unjournaled_request *request,
                       kube_done *done, void *context)
{
    PRE(request->kind < UNJOURNALED_KIND_COUNT && request->timeout_us > 0);
    PRE(is_method_of_kind(request));
    PRE(is_allowed(request));
    struct unjournaled_call *call = xcalloc(1, sizeof(*call));
    call->unjournaled = unjournaled;
    call->done = done;
    call->context = context;
    const char *name = request->name ?: kube_object_name(request->body);
    call->resource = request->resource;
    call->namespace = xstrdup_or_null(request->namespace);
    call->name = xstrdup_or_null(name);
    call->uid = xstrdup_or_null(kube_object_uid(request->body));
    call->evicts = str_equal(request->subresource, "eviction");
    call->asks_leader = request->kind == UNJOURNALED_STATUS || request->kind == UNJOURNALED_EVENT;
    DL_APPEND(unjournaled->calls, call);
    unjournaled->counts[request->kind]++;
    CLEANUP_FREE char *path = write_path(unjournaled, request);
    CLEANUP_FREE char *body = json_print(request->body);
    CLEANUP_FREE char *audit_id =
        xasprintf("neo-x-%s-%lld", kinds[request->kind].text, (long long)unjournaled->next_number++);
    call->is_dry = request->kind == UNJOURNALED_DRY_RUN || request->kind == UNJOURNALED_DRY_DELETE;
    struct kube_client *client = unjournaled->options.client;
    call->call =
        kube_write(client, kube_permit_issue(client),
                   &(struct kube_write){.method = request->method,
                                        .path = path,
                                        .content_type = request->content_type,
                                        .body = body,
                                        .body_length = strlen(body),
                                        .audit_id = audit_id,
                                        .pool = kinds[request->kind].pool,
                                        .timeout_us = request->timeout_us,
                                        .stores_nothing = call->is_dry || request->kind == UNJOURNALED_REVIEW,
                                        .keeps_managed_fields = call->is_dry,
                                        .before_send = may_leave},
                   write_done, call);
}
