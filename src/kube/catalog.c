/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/catalog.h"

#include "base/time_text.h"
#include "kube/call.h"

#include <utlist.h>

#define TIMEOUT_US (10 * US_PER_S)
/* v2 is served since Kubernetes 1.30, v2beta1 since 1.27. They have the same fields. */
#define ACCEPT_AGGREGATED                                                                                    \
    "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,"                                  \
    "application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList,application/json"

/* The requests of a refresh, in order. */
enum { READ_CORE, READ_GROUPS, READ_VERSION, READ_COUNT };
static const char *const paths[READ_COUNT] = {"/api", "/apis", "/version"};

struct document {
    char *etag;
    cJSON *versions; /* by apiVersion, in order of preference: the server's entry, with "group" added */
};

struct waiter {
    kube_catalog_done *done;
    void *context;
    bool is_due;
    struct waiter *next;
};

struct kube_catalog {
    struct kube_client *client;
    struct document documents[READ_VERSION];
    char *server_version;
    struct kube_catalog_kind *kinds; /* borrows from the documents */
    size_t kind_count;
    int reading;
    struct kube_call *call;
    struct waiter *waiters;
};

struct kube_catalog *kube_catalog_make(struct kube_client *client)
{
    struct kube_catalog *catalog = xcalloc(1, sizeof(*catalog));
    catalog->client = client;
    return catalog;
}

void kube_catalog_free(struct kube_catalog *catalog)
{
    if (!catalog)
        return;
    kube_call_cancel(catalog->client, &catalog->call);
    struct waiter *waiter = NULL, *next = NULL;
    LL_FOREACH_SAFE (catalog->waiters, waiter, next)
        free(waiter);
    EACH (document, catalog->documents, ARRAY_SIZE(catalog->documents)) {
        free(document->etag);
        json_delete(document->versions);
    }
    free(catalog->server_version);
    free(catalog->kinds);
    free(catalog);
}

/* --- reading the responses --- */

static bool is_stale(const cJSON *version)
{
    return str_equal(json_str(version, "freshness"), "Stale");
}

static void add_version(cJSON *versions, const char *group, const cJSON *version, const cJSON *previous)
{
    const char *name = json_str(version, "version");
    if (!name || !*name)
        return;
    CLEANUP_FREE char *api_version = xasprintf("%s%s%s", group, *group ? "/" : "", name);
    cJSON *copy = json_copy(version);
    json_set_str(copy, "group", group);
    const cJSON *known = json_get(previous, api_version, "resources");
    /* While an aggregated API server does not respond, discovery marks its version as stale. The kinds that
     * were last known are kept, so that an outage does not look like their removal. */
    if (is_stale(version) && known)
        json_set_item(copy, "resources", json_copy(known));
    json_set_item(versions, api_version, copy);
}

static const struct kube_catalog_kind *find_preferred(const struct kube_catalog *catalog, const char *group,
                                                      const char *kind)
{
    return FIND(known, catalog->kinds, catalog->kind_count,
                str_equal(known->info.kind, kind) && str_equal(known->info.group, group));
}

static void index_version(struct kube_catalog *catalog, const cJSON *version)
{
    JSON_EACH (resource, json_get(version, "resources")) {
        struct kube_catalog_kind kind = {
            .info = {.kind = json_str(resource, "responseKind", "kind"),
                     .group = json_str(version, "group"),
                     .version = json_str(version, "version"),
                     .plural = json_str(resource, "resource"),
                     .namespaced = str_equal(json_str(resource, "scope"), "Namespaced")},
            .api_version = version->string,
            .can_list = json_has_str(json_get(resource, "verbs"), "list"),
            .can_delete = json_has_str(json_get(resource, "verbs"), "delete"),
        };
        /* A resource that has only subresources has no kind. */
        if (!kind.info.kind || !*kind.info.kind || !kind.info.plural || !*kind.info.plural)
            continue;
        kind.is_preferred = !find_preferred(catalog, kind.info.group, kind.info.kind);
        APPEND(catalog->kinds, catalog->kind_count, kind);
    }
}

static bool take_document(struct kube_catalog *catalog, const struct kube_answer *answer)
{
    struct document *document = &catalog->documents[catalog->reading];
    if (answer->http == 304 && document->etag)
        return true;
    if (answer->outcome != KUBE_OK || !str_equal(json_str(answer->body, "kind"), "APIGroupDiscoveryList"))
        return false;
    CLEANUP_JSON cJSON *previous = document->versions;
    document->versions = json_new_object();
    str_replace(&document->etag, answer->etag);
    JSON_EACH (group, json_get(answer->body, "items"))
        JSON_EACH (version, json_get(group, "versions"))
            add_version(document->versions, json_str(group, "metadata", "name") ?: "", version, previous);
    catalog->kind_count = 0;
    EACH (known, catalog->documents, ARRAY_SIZE(catalog->documents))
        JSON_EACH (version, known->versions)
            index_version(catalog, version);
    return true;
}

static bool take_server_version(struct kube_catalog *catalog, const struct kube_answer *answer)
{
    const char *text = answer->outcome == KUBE_OK ? json_str(answer->body, "gitVersion") : NULL;
    size_t length = text && *text == 'v' ? strspn(text + 1, "0123456789.") : 0;
    if (length == 0)
        return false;
    free(catalog->server_version);
    catalog->server_version = xstrndup(text + 1, length);
    return true;
}

/* --- refreshing --- */

/* Calls the waiters of this refresh. They are marked first, because a callback may add a waiter for the next
 * refresh, or forget another. */
static void finish(struct kube_catalog *catalog, const char *problem)
{
    for (struct waiter *waiter = catalog->waiters; waiter; waiter = waiter->next)
        waiter->is_due = true;
    while (catalog->waiters && catalog->waiters->is_due) {
        struct waiter *first = catalog->waiters;
        LL_DELETE(catalog->waiters, first);
        if (first->done)
            first->done(first->context, problem);
        free(first);
    }
}

static void ask(struct kube_catalog *catalog, int reading);

static void answered(void *context, const struct kube_answer *answer)
{
    struct kube_catalog *catalog = context;
    catalog->call = NULL;
    bool is_last = catalog->reading == READ_VERSION;
    if (!(is_last ? take_server_version(catalog, answer) : take_document(catalog, answer))) {
        CLEANUP_FREE char *what = xasprintf("API discovery failed at %s", paths[catalog->reading]);
        CLEANUP_FREE char *problem =
            answer->outcome == KUBE_OK
                ? xasprintf("%s: unexpected response; Kubernetes 1.27 or later is required", what)
                : kube_answer_sentence(answer, what);
        finish(catalog, problem);
    } else if (is_last) {
        finish(catalog, NULL);
    } else {
        ask(catalog, catalog->reading + 1);
    }
}

static void ask(struct kube_catalog *catalog, int reading)
{
    struct kube_request request = {
        .method = "GET", .path = paths[reading], .pool = HTTP_POOL_REQUEST, .timeout_us = TIMEOUT_US};
    if (reading < READ_VERSION) {
        request.accept = ACCEPT_AGGREGATED;
        request.if_none_match = catalog->documents[reading].etag;
    }
    catalog->reading = reading;
    catalog->call = kube_call_start(catalog->client, &request, answered, catalog);
}

void kube_catalog_refresh(struct kube_catalog *catalog, kube_catalog_done *done, void *context)
{
    struct waiter *waiter = xcalloc(1, sizeof(*waiter));
    waiter->done = done;
    waiter->context = context;
    LL_APPEND(catalog->waiters, waiter);
    if (!catalog->call)
        ask(catalog, READ_CORE);
}

void kube_catalog_forget(struct kube_catalog *catalog, const void *context)
{
    for (struct waiter *waiter = catalog->waiters; waiter; waiter = waiter->next)
        if (waiter->context == context)
            waiter->done = NULL;
}

/* --- lookups --- */

int kube_catalog_find(const struct kube_catalog *catalog, const char *api_version, const char *kind,
                      enum kube_resource *ret)
{
    EACH (known, catalog->kinds, catalog->kind_count)
        if (str_equal(known->info.kind, kind) && str_equal(known->api_version, api_version))
            return kube_resource_intern(&known->info, ret);
    return -ERROR_NOT_FOUND;
}

int kube_catalog_find_kind(const struct kube_catalog *catalog, const char *group, const char *kind,
                           enum kube_resource *ret)
{
    const struct kube_catalog_kind *found = find_preferred(catalog, group, kind);
    return found ? kube_resource_intern(&found->info, ret) : -ERROR_NOT_FOUND;
}

const char *kube_catalog_server_version(const struct kube_catalog *catalog)
{
    return catalog->server_version;
}

const struct kube_catalog_kind *kube_catalog_kinds(const struct kube_catalog *catalog, size_t *ret_count)
{
    *ret_count = catalog->kind_count;
    return catalog->kinds;
}

const char *kube_catalog_stale(const struct kube_catalog *catalog)
{
    EACH (document, catalog->documents, ARRAY_SIZE(catalog->documents))
        JSON_EACH (version, document->versions)
            if (is_stale(version))
                return version->string;
    return NULL;
}

static int compare_names(const void *one, const void *other)
{
    return strcmp(*(char *const *)one, *(char *const *)other);
}

char *kube_catalog_api_versions(const struct kube_catalog *catalog)
{
    size_t count = 2 * catalog->kind_count;
    char **names = xcalloc(count + 1, sizeof(*names));
    for (size_t i = 0; i < catalog->kind_count; i++) {
        const struct kube_catalog_kind *kind = &catalog->kinds[i];
        names[2 * i] = xstrdup(kind->api_version);
        names[2 * i + 1] = xasprintf("%s/%s", kind->api_version, kind->info.kind);
    }
    qsort(names, count, sizeof(*names), compare_names);
    struct buf text = BUF_INIT(KUBE_ANSWER_MAX);
    for (size_t i = 0; i < count; i++) {
        if (!str_equal(names[i], names[i + 1]))
            buf_addf(&text, "%s%s", text.length ? "," : "", names[i]);
        free(names[i]);
    }
    free(names);
    return buf_take(&text);
}
