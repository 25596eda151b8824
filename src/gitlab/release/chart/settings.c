/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/chart/settings.h"

#include "base/time_text.h"

#include <strings.h>

static const int64_t default_ttl_us = 1800 * US_PER_S;

static char *read_text(struct env *env, const char *name, const char *fallback)
{
    return xstrdup_or_null(env_variable(env, name) ?: fallback);
}

/* As for Helm, the credentials end at the last @ before the path. libcurl wants the others encoded. */
static char *read_url(struct env *env, const char *name, const char *fallback)
{
    const char *url = env_variable(env, name) ?: fallback;
    if (!url)
        return NULL;
    const char *start = strstr(url, "://");
    const char *last = start ? memrchr(start + 3, '@', strcspn(start + 3, "/?#")) : NULL;
    if (!last)
        return xstrdup(url);
    struct buf encoded = BUF_INIT(3 * strlen(url));
    for (const char *at = url; *at; at++) {
        if (*at == '@' && at < last)
            buf_add_text(&encoded, "%40");
        else
            buf_add_char(&encoded, *at);
    }
    return buf_take(&encoded);
}

/* Leaves *value alone when the variable is not set. */
static int read_switch(struct env *env, const char *name, bool *value, struct error **err)
{
    const char *text = env_variable(env, name);
    if (!text)
        return 0;
    *value = strcasecmp(text, "true") == 0 || str_equal(text, "1");
    if (*value || strcasecmp(text, "false") == 0 || str_equal(text, "0"))
        return 0;
    return error_set(err, ERROR_USAGE, "%s is \"%.40s\"; set it to true or false", name, text);
}

static void read_ttl(struct env *env, struct chart_settings *settings)
{
    const char *text = env_variable(env, "DYNAMIC_CHART_CACHE_TTL");
    settings->cache_ttl_us = default_ttl_us;
    if (str_equal(text, "0"))
        settings->cache_ttl_us = 0;
    else if (text && duration_parse(text, &settings->cache_ttl_us, NULL) < 0)
        settings->warning =
            xasprintf("DYNAMIC_CHART_CACHE_TTL is \"%.40s\", not a duration such as 2h; using 30m", text);
}

int chart_settings_read(struct env *env, const char *state_directory, struct chart_settings *ret,
                        struct error **err)
{
    struct chart_settings settings = {.pull = true};
    int result = read_switch(env, "ENABLE_DYNAMIC_CHART_PULL", &settings.pull, err);
    if (result == 0)
        result = read_switch(env, "DYNAMIC_CHART_ALLOW_HTTP", &settings.allow_http, err);
    if (result < 0)
        return result;
    CLEANUP_FREE char *temporary = read_text(env, "TMPDIR", "/tmp");
    CLEANUP_FREE char *cache = xasprintf("%s/gitlab-operator-charts", temporary);
    settings.helm = read_text(env, "HELM_BINARY", "helm");
    settings.is_helm_named = env_variable(env, "HELM_BINARY") != NULL;
    settings.bundled_directory = read_text(env, "HELM_CHARTS", NULL);
    settings.repository = read_url(env, "DYNAMIC_CHART_REPOSITORY", "https://charts.gitlab.io/");
    settings.ca_file = read_text(env, "DYNAMIC_CHART_CA_FILE", NULL);
    settings.proxy = read_url(env, "DYNAMIC_CHART_PROXY", NULL);
    settings.keyring = read_text(env, "DYNAMIC_CHART_KEYRING", NULL);
    settings.cache_directory = read_text(env, "DYNAMIC_CHART_CACHE_DIRECTORY", cache);
    settings.state_directory = xstrdup(state_directory);
    read_ttl(env, &settings);
    *ret = settings;
    return 0;
}

void chart_settings_done(struct chart_settings *settings)
{
    free(settings->helm);
    free(settings->bundled_directory);
    free(settings->repository);
    free(settings->ca_file);
    free(settings->proxy);
    free(settings->keyring);
    free(settings->cache_directory);
    free(settings->state_directory);
    free(settings->warning);
    *settings = (struct chart_settings){0};
}
