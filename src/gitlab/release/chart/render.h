/* SPDX-License-Identifier: Apache-2.0
 *
 * The output of `helm template`, as objects. Lists are unwrapped and repeated env entries collapsed; nothing
 * else is filtered or changed, so hooks, CRDs and RBAC are still there. No I/O. */
#pragma once

#include "base/json.h"

/* How an object differs between two renders of the same input. Render files store these numbers. */
enum chart_stability { CHART_STABLE = 0, CHART_RANDOM_CONTENT = 1, CHART_RANDOM_NAME = 2 };

struct chart_object {
    char *api_version;
    char *kind;
    char *name;
    char *namespace; /* NULL: the template sets none */
    char *source;    /* "gitlab/charts/gitlab/charts/webservice/templates/deployment.yaml"; may be "" */
    char *hook;      /* the annotation helm.sh/hook; NULL: not a hook */
    char *json;      /* the whole object: text takes a fraction of a tree's memory */
    enum chart_stability stability;
    cJSON *generated_keys; /* of a Secret with random content: those whose values differ. NULL: not known */
};

/* Read only, and shared by counting references. */
struct chart_render {
    char *key;                    /* a digest of all inputs: the same key means the same objects */
    char *origin;                 /* a digest of the values and the archive alone */
    char *version;                /* of the chart */
    char *gitlab_version;         /* without "v"; "" when the chart does not say */
    char *warnings;               /* what Helm wrote to stderr, or NULL; see quote.h */
    struct chart_object *objects; /* in Helm's order */
    size_t count;
    unsigned references;
};

/* The object as a tree, the caller's. */
cJSON *chart_object_tree(const struct chart_object *object);

/* Fills objects and gitlab_version. Fails on a document without apiVersion, kind or name, and on an object
 * that is rendered twice. namespace is the release's. Safe off the event loop. */
int chart_render_parse(const char *text, size_t length, const char *namespace, struct chart_render **ret,
                       struct error **err);
/* Sets the stability of a's objects, and names those that differ in b ("Secret/a, Deployment/b"). NULL when
 * none does. The caller frees it. */
char *chart_render_mark_unstable(struct chart_render *a, const struct chart_render *b);
bool chart_render_is_unstable(const struct chart_render *render);

struct chart_render *chart_render_ref(struct chart_render *render);
/* NULL is fine. */
void chart_render_unref(struct chart_render *render);
