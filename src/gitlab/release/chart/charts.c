/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/chart/charts.h"

#include "base/json_make.h"
#include "env/blame.h"
#include "gitlab/release/chart/directory.h"
#include "gitlab/release/chart/renderer.h"

#include <utlist.h>

static const int64_t evict_every_us = 60 * US_PER_S;
/* How long a listing waits for the first index, and for a refresh. The pass's drift repair waits with it. */
static const int64_t first_patience_us = 3 * US_PER_S;
static const int64_t refresh_patience_us = US_PER_S;

struct charts_call {
    struct charts *charts;
    struct env_timer *timer;   /* its next poll */
    charts_rendered *rendered; /* either this */
    charts_listed *listed;     /* or this */
    void *context;
    char *blame;
    cJSON *request; /* a copy of struct chart_request */
    char *inputs;   /* its digest, without the cluster's capabilities */
    struct charts_call *prev;
    struct charts_call *next;
};

struct charts {
    struct chart_shared shared;
    struct repository repository;
    struct archives archives;
    struct renderer renderer;
    struct charts_call *calls;
    int64_t evict_us;
};

static void free_call(struct charts_call *call)
{
    env_timer_cancel(call->charts->shared.env, &call->timer);
    DL_DELETE(call->charts->calls, call);
    json_delete(call->request);
    free(call->inputs);
    free(call->blame);
    free(call);
}

static void poll_call(void *context);

static void poll_after(struct charts_call *call, int64_t delay_us)
{
    BLAME_SCOPE(xstrdup_or_null(call->blame));
    env_timer_cancel(call->charts->shared.env, &call->timer);
    call->timer = env_timer_start(call->charts->shared.env, delay_us, poll_call, call);
}

/* False: the call must wait. */
static bool deliver_render(const struct charts_call *call)
{
    const struct chart_request request = {
        .name = json_str(call->request, "name"),
        .namespace = json_str(call->request, "namespace"),
        .version = json_str(call->request, "version"),
        .values = json_get(call->request, "values"),
        .kube_version = json_str(call->request, "kubeVersion"),
        .api_versions = json_str(call->request, "apiVersions"),
        .keeps_helm = json_bool_or(call->request, "keepsHelm", false),
    };
    struct render_outcome outcome = {0};
    CLEANUP_ERROR struct error *err = NULL;
    if (renderer_poll(&call->charts->renderer, &request, call->inputs, &outcome, &err) == CHART_PENDING)
        return false;
    struct chart_result result = {
        .lacks_helm4 = outcome.lacks_helm4, .warnings = outcome.warnings, .unstable = outcome.unstable};
    if (outcome.render) {
        result.render = chart_render_ref(outcome.render); /* the callback may forget the release */
    } else {
        result.reason = outcome.pull_failed ? "ChartPullFailed" : "RenderFailed";
        result.message = error_text(err);
    }
    call->rendered(call->context, &result);
    chart_render_unref(result.render);
    free(outcome.warnings);
    free(outcome.unstable);
    return true;
}

/* Sets the listing's state and versions, and returns its message. */
static char *describe_repository(const struct repository *repository, struct chart_listing *listing)
{
    const struct error *failure = repository->failure;
    listing->versions = &repository->contents.versions;
    if (repository->known && !failure)
        return xstrdup("Listed the versions in the chart repository.");
    if (failure && failure->code != ERROR_UNREACHABLE) {
        listing->state = CHART_REPOSITORY_INVALID;
        return xasprintf("Cannot use the chart repository: %s. Check DYNAMIC_CHART_REPOSITORY.",
                         failure->text);
    }
    listing->state = CHART_REPOSITORY_UNREACHABLE;
    return xasprintf("Cannot reach the chart repository: %s. The controller keeps trying; in a disconnected "
                     "cluster, set ENABLE_DYNAMIC_CHART_PULL=false.",
                     failure ? failure->text : "no response yet");
}

/* False: the call must wait. */
static bool deliver_listing(struct charts_call *call)
{
    static const char *const reasons[] = {[CHART_LISTED] = "Listed",
                                          [CHART_REPOSITORY_UNREACHABLE] = "RepositoryUnreachable",
                                          [CHART_REPOSITORY_INVALID] = "RepositoryInvalid"};
    const struct chart_shared *shared = &call->charts->shared;
    struct repository *repository = &call->charts->repository;
    if (shared->settings.pull && repository_poll(repository, NULL) == CHART_PENDING) {
        int64_t patience_us = repository->known ? refresh_patience_us : first_patience_us;
        int64_t left_us = repository->started_us + patience_us - env_boot_us(shared->env);
        if (left_us > 0) {
            poll_after(call, left_us);
            return false;
        }
    }
    struct chart_versions obtainable = {0};
    EACH (version, repository->contents.versions.items, repository->contents.versions.count)
        chart_versions_add(&obtainable, version);
    CLEANUP_ERROR struct error *err = NULL;
    int result = chart_directory_list(shared->env, shared->settings.bundled_directory, &obtainable, &err);
    struct chart_listing listing = {
        .state = CHART_LISTED, .versions = &obtainable, .obtainable = &obtainable};
    CLEANUP_FREE char *message = NULL;
    if (shared->settings.pull) {
        message = describe_repository(repository, &listing);
    } else if (result < 0) {
        listing.state = CHART_REPOSITORY_INVALID;
        message = xasprintf("Cannot read the bundled charts: %s. Check HELM_CHARTS.", error_text(err));
    }
    listing.reason = reasons[listing.state];
    listing.message = message ?: "Listed the bundled chart versions.";
    call->listed(call->context, &listing);
    chart_versions_done(&obtainable);
    return true;
}

static void poll_call(void *context)
{
    struct charts_call *call = context;
    struct charts *charts = call->charts;
    call->timer = NULL;
    if (call->rendered ? deliver_render(call) : deliver_listing(call))
        free_call(call);
    int64_t now_us = env_boot_us(charts->shared.env);
    if (now_us >= charts->evict_us) {
        charts->evict_us = now_us + evict_every_us;
        renderer_evict(&charts->renderer);
    }
}

static void on_changed(void *context)
{
    const struct charts *charts = context;
    for (struct charts_call *call = charts->calls; call; call = call->next)
        poll_after(call, 0);
}

static struct charts_call *start_call(struct charts *charts, void *context)
{
    struct charts_call *call = xmalloc(sizeof(*call));
    *call = (struct charts_call){.charts = charts, .context = context};
    call->blame = blame_copy();
    DL_APPEND(charts->calls, call);
    poll_after(call, 0);
    return call;
}

static const char *without_v(const char *version)
{
    return version + (version[0] == 'v');
}

struct charts_call *charts_render(struct charts *charts, const struct chart_request *request,
                                  charts_rendered *done, void *context)
{
    PRE(done && cJSON_IsObject(request->values));
    /* A vendor's suffix, as in v1.34.1-eks-1, would count as a pre-release in the chart's comparisons. */
    const char *git_version = without_v(request->kube_version);
    CLEANUP_FREE char *kube_version = xstrndup(git_version, strcspn(git_version, "-+"));
    struct charts_call *call = start_call(charts, context);
    call->rendered = done;
    call->request = json_make("{name: %s, namespace: %s, version: %s, values: %p}", request->name,
                              request->namespace, without_v(request->version), json_copy(request->values));
    CLEANUP_FREE char *text = json_print_sorted(call->request);
    call->inputs = chart_digest(text, strlen(text));
    json_add_str(call->request, "kubeVersion", kube_version);
    json_add_str(call->request, "apiVersions", request->api_versions);
    json_add_bool(call->request, "keepsHelm", request->keeps_helm);
    return call;
}

struct charts_call *charts_list(struct charts *charts, charts_listed *done, void *context)
{
    PRE(done);
    struct charts_call *call = start_call(charts, context);
    call->listed = done;
    return call;
}

void charts_cancel(struct charts_call **call)
{
    if (*call)
        free_call(STEAL(*call));
}

void charts_keep(struct charts *charts, const char *namespace, const char *name, const char *version)
{
    struct semver parsed;
    if (semver_parse(version, &parsed))
        renderer_keep(&charts->renderer, namespace, name, &parsed);
}

void charts_forget(struct charts *charts, const char *namespace, const char *name)
{
    renderer_forget(&charts->renderer, namespace, name);
}

static void destroy(void *context)
{
    struct charts *charts = context;
    renderer_done(&charts->renderer);
    archives_done(&charts->archives);
    repository_done(&charts->repository);
    chart_settings_done(&charts->shared.settings);
    free(charts);
}

struct charts *charts_make(struct env *env, struct chart_settings *settings)
{
    struct charts *charts = xcalloc(1, sizeof(*charts));
    struct chart_shared *shared = &charts->shared;
    *shared = (struct chart_shared){
        .env = env, .settings = *settings, .changed = on_changed, .destroy = destroy, .context = charts};
    charts->repository = (struct repository){.shared = shared};
    charts->archives = (struct archives){.shared = shared,
                                         .helm = helm_make(shared),
                                         .repository = &charts->repository,
                                         .copies = xasprintf("%s/archives", settings->state_directory)};
    charts->renderer = (struct renderer){.archives = &charts->archives,
                                         .directory = xasprintf("%s/renders", settings->state_directory)};
    *settings = (struct chart_settings){0};
    return charts;
}

void charts_free(struct charts *charts)
{
    if (!charts)
        return;
    while (charts->calls)
        free_call(charts->calls);
    helm_free(charts->archives.helm);
    downloads_cancel(&charts->shared);
    chart_close(&charts->shared);
}
