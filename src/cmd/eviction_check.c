/* SPDX-License-Identifier: Apache-2.0 */
#include "cmd/eviction_check.h"

#include "base/json_make.h"
#include "control/gateway/unjournaled.h"
#include "control/manager/metrics.h"
#include "neoset/controller/evictions.h"

#define STANDBY_US (2 * US_PER_S)
#define RETRY_US (10 * US_PER_S)
#define REPEAT_US (60 * US_PER_S)

struct eviction_check {
    struct manager *manager;
    struct controller *controller;
    const cJSON *namespaces;
    const cJSON *namespace; /* the one to try next */
    struct env_timer *timer;
    bool has_arrived;
    enum reach { REACH_UNKNOWN, REACH_YES, REACH_NO } reach;
};

static void send_dry_run(void *context);

static void check_after(struct eviction_check *check, int64_t delay_us)
{
    check->timer = env_timer_start(manager_services(check->manager)->env, delay_us, send_dry_run, check);
}

static void set_reach(struct eviction_check *check, enum reach reach)
{
    if (reach == check->reach)
        return;
    if (reach == REACH_NO)
        manager_report(
            check->manager, REPORT_WARNING, NULL,
            "the API server does not reach the eviction webhook, so evictions run no hook; its log "
            "says why, after \"Failed calling webhook\"");
    else if (reach == REACH_YES)
        manager_report(check->manager, REPORT_INFO, NULL, "the API server reaches the eviction webhook");
    check->reach = reach;
    controller_show_webhook(check->controller, check->namespaces, reach != REACH_NO);
}

static void answered(void *context, const struct kube_answer *response)
{
    struct eviction_check *check = context;
    check_after(check, check->has_arrived ? REPEAT_US : RETRY_US);
    if (check->has_arrived)
        set_reach(check, REACH_YES);
    else if (response->outcome == KUBE_OK)
        set_reach(check, REACH_NO);
    else /* the request may have ended before admission, as in a namespace that does not exist */
        check->namespace = check->namespace->next ?: check->namespaces->child;
}

static void send_dry_run(void *context)
{
    struct eviction_check *check = context;
    check->timer = NULL;
    if (!manager_may_reconcile(check->manager)) {
        set_reach(check, REACH_UNKNOWN);
        check_after(check, STANDBY_US);
        return;
    }
    check->has_arrived = false;
    CLEANUP_JSON cJSON *body = json_make(
        "{apiVersion: apps/v1, kind: ControllerRevision, metadata: {name: %s}, revision: 1, data: {}}",
        EVICTION_CHECK_NAME);
    const struct unjournaled_request request = {.kind = UNJOURNALED_DRY_RUN,
                                                .method = "POST",
                                                .resource = KUBE_REVISION,
                                                .namespace = check->namespace->valuestring,
                                                .content_type = KUBE_JSON,
                                                .body = body,
                                                .timeout_us = LONG_WRITE_TIMEOUT_US};
    unjournaled_write(manager_services(check->manager)->unjournaled, &request, answered, check);
}

void eviction_check_arrived(struct eviction_check *check)
{
    check->has_arrived = true;
}

static void write_metrics(void *context, struct buf *text)
{
    const struct eviction_check *check = context;
    if (check->reach != REACH_UNKNOWN)
        metrics_write(text, "neoset_eviction_webhook_reachable", "gauge",
                      "1 if the leader's last dry run reached its eviction webhook.",
                      check->reach == REACH_YES);
}

static void check_free(void *context)
{
    struct eviction_check *check = context;
    env_timer_cancel(manager_services(check->manager)->env, &check->timer);
    free(check);
}

struct eviction_check *eviction_check_add(struct manager *manager, struct controller *controller,
                                          const cJSON *namespaces)
{
    static const struct reconciler_ops ops = {.write_metrics = write_metrics, .free = check_free};
    PRE(namespaces->child);
    struct eviction_check *check = xcalloc(1, sizeof(*check));
    *check = (struct eviction_check){.manager = manager,
                                     .controller = controller,
                                     .namespaces = namespaces,
                                     .namespace = namespaces->child};
    controller_show_webhook(controller, namespaces, true);
    check_after(check, STANDBY_US);
    manager_add(manager, &ops, check);
    return check;
}
