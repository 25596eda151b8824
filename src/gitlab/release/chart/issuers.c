/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/chart/issuers.h"

#include "gitlab/release/chart/values.h"
#include "kube/object.h"

#define SUBCHART_KEY ISSUER_DEFAULTS_PREFIX "subchart.%s"
#define SECRET_KEY ISSUER_DEFAULTS_PREFIX "secret.%s"
#define SWITCH_PATH "%s.ingress.configureCertmanager"

static const struct subchart {
    const char *name;
    const char *path;   /* of its values */
    const char *secret; /* what the chart calls its certificate, after the release's name */
    bool is_bundled_service;
} subcharts[] = {
    {"webservice", "gitlab.webservice", "gitlab-tls", false},
    {"registry", "registry", "registry-tls", false},
    {"minio", "minio", "minio-tls", true},
};

bool issuers_are_named(const cJSON *annotations)
{
    return json_str(annotations, ISSUER_ANNOTATION) ||
           json_str(annotations, "cert-manager.io/cluster-issuer");
}

static bool uses_secret(const cJSON *ingress, const char *name)
{
    return JSON_ANY(entry, json_get(ingress, "spec", "tls"), str_equal(json_str(entry, "secretName"), name));
}

/* The Secrets that the values name for the subchart's Ingresses. The caller frees the array. */
static cJSON *named_secrets(const cJSON *values, const struct subchart *subchart)
{
    const cJSON *own = chart_values_get(values, subchart->path);
    const cJSON *const found[] = {
        chart_values_get(own, "ingress.tls.secretName")
            ?: chart_values_get(values, "global.ingress.tls.secretName"),
        chart_values_get(own, "ingress.tls.smartcardSecretName"),
        chart_values_get(own, "extraIngress.tls.secretName"),
    };
    cJSON *names = json_new_array();
    for (size_t i = 0; i < ARRAY_SIZE(found); i++) {
        const char *name = cJSON_GetStringValue(found[i]);
        if (name && *name)
            json_append_str(names, name);
    }
    return names;
}

static void add_if_issued(cJSON *defaults, const cJSON *core, const char *secret, const cJSON *ingresses)
{
    CLEANUP_FREE char *issuer = xasprintf("%s-issuer", kube_object_name(core));
    CLEANUP_FREE char *key = xasprintf(SECRET_KEY, secret);
    JSON_EACH (ingress, ingresses)
        if (str_equal(kube_object_annotation(ingress, ISSUER_ANNOTATION), issuer) &&
            uses_secret(ingress, secret))
            json_set_item(defaults, key, cJSON_CreateTrue());
}

void issuers_add_defaults(cJSON *defaults, const cJSON *core, int major, const cJSON *ingresses)
{
    EACH (subchart, subcharts, ARRAY_SIZE(subcharts)) {
        CLEANUP_FREE char *key = xasprintf(SUBCHART_KEY, subchart->name);
        json_set_item(defaults, key,
                      cJSON_CreateBool(!subchart->is_bundled_service || major < FIRST_UNBUNDLED_MAJOR));
        CLEANUP_JSON cJSON *secrets = named_secrets(json_get(core, "spec", "chart", "values"), subchart);
        JSON_EACH (secret, secrets)
            add_if_issued(defaults, core, secret->valuestring, ingresses);
    }
}

/* scope is the global values, a subchart's, or those of one of webservice's deployments. */
static bool names_issuer(const cJSON *scope)
{
    return issuers_are_named(chart_values_get(scope, "ingress.annotations")) ||
           issuers_are_named(chart_values_get(scope, "extraIngress.annotations"));
}

static bool has_own_certificate(const cJSON *values, const cJSON *defaults, const struct subchart *subchart)
{
    const cJSON *own = chart_values_get(values, subchart->path);
    CLEANUP_JSON cJSON *secrets = named_secrets(values, subchart);
    JSON_EACH (secret, secrets) {
        CLEANUP_FREE char *key = xasprintf(SECRET_KEY, secret->valuestring);
        if (!json_bool_or(defaults, key, false))
            return true;
    }
    if (JSON_ANY(deployment, json_get(own, "deployments"), names_issuer(deployment)))
        return true;
    return names_issuer(own) || names_issuer(json_get(values, "global"));
}

/* Whether the global switch is on, and the values leave the subchart's switch at `path` open. A null counts
 * as open: it is the chart's default, which a user gets by copying the chart's values. */
static bool is_undecided(const cJSON *values, const char *path)
{
    const cJSON *given = chart_values_get(values, path);
    return cJSON_IsTrue(chart_values_get(values, VALUE_INGRESS_ISSUER)) && (!given || cJSON_IsNull(given));
}

cJSON *issuers_switches(const cJSON *values, const cJSON *defaults)
{
    cJSON *paths = json_new_array();
    EACH (subchart, subcharts, ARRAY_SIZE(subcharts)) {
        CLEANUP_FREE char *key = xasprintf(SUBCHART_KEY, subchart->name);
        CLEANUP_FREE char *path = xasprintf(SWITCH_PATH, subchart->path);
        if (json_bool_or(defaults, key, false) && is_undecided(values, path) &&
            !has_own_certificate(values, defaults, subchart))
            json_append_str(paths, path);
    }
    return paths;
}

char *issuers_missing_switch(const cJSON *values, const char *release, const cJSON *ingress)
{
    if (issuers_are_named(json_get(ingress, "metadata", "annotations")))
        return NULL;
    EACH (subchart, subcharts, ARRAY_SIZE(subcharts)) {
        CLEANUP_FREE char *secret = xasprintf("%s-%s", release, subchart->secret);
        CLEANUP_FREE char *path = xasprintf(SWITCH_PATH, subchart->path);
        if (uses_secret(ingress, secret) && is_undecided(values, path))
            return STEAL(path);
    }
    return NULL;
}
