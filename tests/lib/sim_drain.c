/* SPDX-License-Identifier: Apache-2.0 */
#include "sim_drain.h"

#include "base/time_text.h"
#include "kube/object.h"

#include <utlist.h>

#define ASK_AGAIN_US (50 * US_PER_MS)

struct sim_drain {
    struct env *env;
    struct sim_server *server;
    struct sim_drain_spec spec;
    char *pod, *path, *uid;
    struct env_timer *timer;
    int64_t until_us;
    int64_t request_us; /* when the open request began */
    int64_t delayed_us; /* the first request since the last one that passed, or -1 */
    struct sim_drain *next;
};

static void send_request(void *context);

static void repeat_later(struct sim_drain *drain)
{
    if (env_boot_us(drain->env) + drain->spec.retry_us <= drain->until_us)
        drain->timer = env_timer_start(drain->env, drain->spec.retry_us, send_request, drain);
}

static void evict(struct sim_drain *drain)
{
    CLEANUP_FREE char *path = xasprintf("%s/eviction", drain->path);
    CLEANUP_FREE char *body = xasprintf(
        "{\"apiVersion\":\"policy/v1\",\"kind\":\"Eviction\",\"metadata\":{\"name\":\"%s\"}}", drain->pod);
    CLEANUP_JSON cJSON *response = NULL;
    if (sim_server_ask(drain->server, "POST", path, "application/json", body, &response) == 429)
        repeat_later(drain);
}

static void report_delay(struct sim_drain *drain)
{
    if (drain->spec.passed)
        drain->spec.passed(drain->spec.context, drain->pod, env_boot_us(drain->env) - drain->delayed_us);
    drain->delayed_us = -1;
}

static void ask_webhook(void *context)
{
    struct sim_drain *drain = context;
    drain->timer = NULL;
    int64_t now_us = env_boot_us(drain->env);
    bool may_wait = now_us < drain->request_us + EVICTION_REQUEST_MAX_S * US_PER_S;
    switch (drain->spec.ask(drain->spec.context, drain->pod, may_wait)) {
    case EVICTION_WAIT:
        drain->timer = env_timer_start(drain->env, ASK_AGAIN_US, ask_webhook, drain);
        break;
    case EVICTION_RETRY:
        repeat_later(drain);
        break;
    case EVICTION_REFUSE: /* like a refusal by the PodDisruptionBudget itself, it ends the delay */
        report_delay(drain);
        repeat_later(drain);
        break;
    case EVICTION_PASS:
        report_delay(drain);
        evict(drain);
        break;
    }
}

static void send_request(void *context)
{
    struct sim_drain *drain = context;
    drain->timer = NULL;
    CLEANUP_JSON cJSON *pod = sim_server_get(drain->server, drain->path);
    if (pod && !drain->uid)
        drain->uid = xstrdup(kube_object_uid(pod));
    if (!pod || kube_object_is_deleting(pod) || !str_equal(kube_object_uid(pod), drain->uid))
        return;
    drain->request_us = env_boot_us(drain->env);
    if (drain->delayed_us < 0)
        drain->delayed_us = drain->request_us;
    ask_webhook(drain);
}

void sim_drain_start(struct sim_drain **list, struct env *env, struct sim_server *server,
                     const struct sim_drain_spec *spec)
{
    struct sim_drain *drain = xcalloc(1, sizeof(*drain));
    *drain = (struct sim_drain){.env = env,
                                .server = server,
                                .spec = *spec,
                                .pod = xstrdup(spec->pod),
                                .path = xasprintf("/api/v1/namespaces/default/pods/%s", spec->pod),
                                .until_us = env_boot_us(env) + spec->patience_us,
                                .delayed_us = -1};
    LL_PREPEND(*list, drain);
    drain->timer = env_timer_start(env, 0, send_request, drain);
}

void sim_drains_free(struct sim_drain **list)
{
    while (*list) {
        struct sim_drain *drain = *list;
        *list = drain->next;
        env_timer_cancel(drain->env, &drain->timer);
        free(drain->pod);
        free(drain->path);
        free(drain->uid);
        free(drain);
    }
}
