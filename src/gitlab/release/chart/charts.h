/* SPDX-License-Identifier: Apache-2.0
 *
 * Finds, pulls, verifies and renders charts for all releases of a controller. Never talks to the cluster.
 *
 * Ask on every pass: renders, the repository's index and failures are remembered here, so a repeated question
 * starts no process and nothing retries hot. Each callback runs once, from the loop, never inside the call
 * that started it. Messages name cause and remedy, and are fit for a condition; see quote.h. */
#pragma once

#include "gitlab/release/chart/render.h"
#include "gitlab/release/chart/settings.h"
#include "gitlab/release/chart/versions.h"

struct charts;
/* A question under way. Dead once its callback starts. */
struct charts_call;

/* Takes over what settings holds, and zeroes it. Does no I/O. */
struct charts *charts_make(struct env *env, struct chart_settings *settings);
/* Cancels all calls. Call it before env_free, and not from one of the callbacks. */
void charts_free(struct charts *charts);
/* If *call is not NULL, its callback will not run, and it becomes NULL. The work itself goes on, and a later
 * call finds its result. */
void charts_cancel(struct charts_call **call);

/* All of it is copied. */
struct chart_request {
    const char *name; /* of the release */
    const char *namespace;
    const char *version;
    const cJSON *values;      /* from chart_values */
    const char *kube_version; /* the server's gitVersion */
    const char *api_versions; /* "v1,v1/Pod,apps/v1,...", in a stable order */
    bool keeps_helm;          /* a controller without `helm4` applied this version */
};

struct chart_result {
    struct chart_render *render; /* NULL: it failed. Use chart_render_ref to keep it after the callback. */
    const char *reason;          /* of a failure: "ChartPullFailed" or "RenderFailed" */
    const char *message;         /* of a failure; at most 4 KiB */
    bool lacks_helm4;            /* the chart is one for `helm4`, which is not in PATH */
    /* For Warning Events. Set only the first time that a new render is delivered: */
    const char *warnings; /* what Helm wrote to stderr */
    const char *unstable; /* the objects that differ between two renders of the same input */
};
typedef void charts_rendered(void *context, const struct chart_result *result);

/* A pull may take minutes. It does not delay other versions, so ask for the running one separately. */
struct charts_call *charts_render(struct charts *charts, const struct chart_request *request,
                                  charts_rendered *done, void *context);
/* Says which version a release runs (status.version), so that its archive and render are never evicted. */
void charts_keep(struct charts *charts, const char *namespace, const char *name, const char *version);
/* The release is deleted: removes its renders from memory and disk. */
void charts_forget(struct charts *charts, const char *namespace, const char *name);

enum chart_listing_state {
    CHART_LISTED,
    CHART_REPOSITORY_UNREACHABLE, /* for now: keep status.upgradeVersions */
    CHART_REPOSITORY_INVALID,     /* until someone acts: clear status.upgradeVersions */
};
struct chart_listing {
    enum chart_listing_state state;
    const char *reason; /* "Listed", "RepositoryUnreachable" or "RepositoryInvalid" */
    const char *message;
    /* The repository's versions, or the bundled ones when pulls are off. While it is unreachable: those last
     * seen, if any. Never NULL; valid during the callback. */
    const struct chart_versions *versions;
    /* The same plus the bundled versions: what an upgrade can step through. */
    const struct chart_versions *obtainable;
};
typedef void charts_listed(void *context, const struct chart_listing *listing);

/* Answers within 5 s, also when the repository hangs. */
struct charts_call *charts_list(struct charts *charts, charts_listed *done, void *context);
