/* SPDX-License-Identifier: Apache-2.0 */
#include "control/manager/internal.h"

#include "control/manager/metrics.h"
#include "control/manager/skipped.h"
#include "control/trouble.h"
#include "journal/history.h"
#include "journal/write/notes.h"

#define WIND_DOWN_US (2 * US_PER_S)
#define STOP_TIMEOUT_US (10 * US_PER_S)

void manager_report(const struct manager *manager, enum report_level level, const char *object,
                    const char *format, ...)
{
    CLEANUP_FREE char *sentence = FORMAT_ARGUMENTS(format);
    manager->options.report(manager->options.context, level, object, sentence);
}

void manager_report_fields(const struct manager *manager, enum report_level level, const char *object,
                           const char *message, const cJSON *fields)
{
    if (manager->options.report_fields)
        manager->options.report_fields(manager->options.context, level, object, message, fields);
}

void manager_end(struct manager *manager, int exit_code, const char *sentence)
{
    if (manager->ended)
        return;
    manager->ended = true;
    manager->options.ended(manager->options.context, exit_code, sentence);
}

/* --- reconcilers ---------------------------------------------------------------------------------------- */

void manager_add(struct manager *manager, const struct reconciler_ops *ops, void *context)
{
    PRE(!manager->lease && !manager->leads);
    struct reconciler *reconciler = xcalloc(1, sizeof(*reconciler));
    reconciler->ops = ops;
    reconciler->context = context;
    DL_APPEND(manager->reconcilers, reconciler);
}

const struct manager_services *manager_services(const struct manager *manager)
{
    return &manager->services;
}

bool manager_may_reconcile(const struct manager *manager)
{
    /* After a freeze, other timers can fire before the one that reports the lost Lease. */
    if (manager->lease && !lease_is_ours(manager->lease))
        return false;
    return manager->leads && manager->recovered && !manager->stopping && !manager->ended;
}

bool manager_journal_went_back(const struct manager *manager)
{
    return manager->went_back;
}

void manager_resume(const struct manager *manager)
{
    for (const struct reconciler *each = manager->reconcilers; each; each = each->next)
        if (each->ops->resume)
            each->ops->resume(each->context);
}

void manager_resync(const struct manager *manager)
{
    for (const struct reconciler *each = manager->reconcilers; each; each = each->next)
        if (each->ops->resync)
            each->ops->resync(each->context);
}

void manager_wake(const struct manager *manager, const struct kube_ref *object)
{
    /* The journal can have open operations in other namespaces, which an earlier run reconciled. This run
     * leaves them alone. */
    if (manager->options.namespace && !str_equal(manager->options.namespace, object->namespace))
        return;
    if (manager_skips(manager, object))
        return;
    for (const struct reconciler *each = manager->reconcilers; each; each = each->next)
        if (each->ops->wake)
            each->ops->wake(each->context, object);
}

/* --- gateway callbacks ---------------------------------------------------------------------------------- */

static bool may_write(void *context)
{
    const struct manager *manager = context;
    return manager->lease ? lease_is_ours(manager->lease) : true;
}

static bool may_write_unjournaled(void *context)
{
    const struct manager *manager = context;
    return !manager->options.is_history_only && may_write(context);
}

static int64_t left_us(void *context)
{
    const struct manager *manager = context;
    return manager->lease ? lease_left_us(manager->lease) : INT64_MAX;
}

static void on_slow(void *context)
{
    const struct manager *manager = context;
    if (manager->lease)
        lease_extend(manager->lease);
}

static void on_slow_dry_run(void *context)
{
    const struct manager *manager = context;
    gateway_note_slow(manager->services.gateway);
}

static bool is_skipped(void *context, const struct kube_ref *object)
{
    return manager_skips(context, object);
}

static void on_resume(void *context)
{
    manager_resume(context);
}

static void on_room(void *context)
{
    const struct manager *manager = context;
    for (const struct reconciler *each = manager->reconcilers; each; each = each->next)
        if (each->ops->room)
            each->ops->room(each->context);
}

static void on_finished(void *context, const struct journal_open_operation *operation, const char *outcome,
                        const char *reason)
{
    struct manager *manager = context;
    int64_t duration_us = MAX(env_wall_us(manager->services.env) - operation->begun_us, 0);
    outcomes_count(&manager->outcomes, operation->action, outcome, duration_us);
    const char *namespace = operation->namespace ?: "";
    CLEANUP_FREE char *object =
        xasprintf("%s/%s%s%s", operation->object, namespace, *namespace ? "/" : "", operation->name);
    CLEANUP_JSON cJSON *fields = json_new_object();
    json_add_int64(fields, "operation", operation->seq);
    json_add_str(fields, "kind", operation->action);
    json_add_str(fields, "outcome", outcome);
    json_add_int64(fields, "duration_ms", duration_us / US_PER_MS);
    json_add_str(fields, "from", operation->come_from ?: "");
    json_add_str(fields, "to", operation->go_to ?: "");
    json_add_str(fields, "reason", reason ?: "");
    CLEANUP_JSON cJSON *detail = NULL;
    if (operation->detail)
        (void)json_parse(operation->detail, strlen(operation->detail), &detail, NULL);
    json_add_str(fields, "actor", json_str(detail, HISTORY_ACTOR) ?: "");
    enum report_level level = str_equal(outcome, "failed") ? REPORT_WARNING : REPORT_INFO;
    manager_report_fields(manager, level, object, "operation finished", fields);
}

static void on_recovery(void *context, const char *object, const char *sentence)
{
    manager_report(context, REPORT_INFO, object, "%s", sentence);
}

static void on_wake(void *context, enum kube_resource resource, const char *namespace, const char *name)
{
    manager_wake(context, &(struct kube_ref){resource, namespace, name});
}

/* --- start and stop ------------------------------------------------------------------------------------- */

struct manager *manager_make(const struct manager_options *options)
{
    PRE(options->env && options->client && options->journal && options->identity);
    PRE(options->report && options->ended);
    struct manager *manager = xcalloc(1, sizeof(*manager));
    manager->options = *options;
    struct manager_services *services = &manager->services;
    *services = (struct manager_services){.env = options->env,
                                          .client = options->client,
                                          .journal = options->journal,
                                          .namespace = options->namespace,
                                          .own_namespace = options->own_namespace,
                                          .contains_bugs = options->contains_bugs,
                                          .records_users = options->records_users,
                                          .keeps_logs = options->keeps_logs,
                                          .skips_statefulset_logs = options->skips_statefulset_logs,
                                          .journal_path = options->journal_path,
                                          .is_history_only = options->is_history_only};
    services->unjournaled = unjournaled_make(&(struct unjournaled_options){.env = options->env,
                                                                           .client = options->client,
                                                                           .field_manager = "neoset",
                                                                           .may_write = may_write_unjournaled,
                                                                           .slow = on_slow_dry_run,
                                                                           .context = manager});
    services->troubles = trouble_log_make(options->journal);
    journal_recent_notes_each(options->journal, notices_restore, manager);
    services->recorder =
        event_recorder_make(options->env, services->unjournaled, "neoset-controller", options->identity);
    services->gateway = gateway_make(&(struct gateway_options){.env = options->env,
                                                               .client = options->client,
                                                               .journal = options->journal,
                                                               .field_manager = "neoset",
                                                               .may_write = may_write,
                                                               .is_skipped = is_skipped,
                                                               .lease_left_us = left_us,
                                                               .slow = on_slow,
                                                               .resume = on_resume,
                                                               .room = on_room,
                                                               .wake = on_wake,
                                                               .finished = on_finished,
                                                               .report_recovery = on_recovery,
                                                               .context = manager});
    skipped_add(manager);
    return manager;
}

void manager_free(struct manager *manager)
{
    if (!manager)
        return;
    const struct manager_services *services = &manager->services;
    manager->stopping = true;
    journal_on_health(services->journal, NULL, NULL);
    journal_on_warning(services->journal, NULL, NULL);
    journal_on_removal(services->journal, NULL, NULL);
    while (manager->reconcilers) {
        struct reconciler *last = manager->reconcilers->prev;
        DL_DELETE(manager->reconcilers, last);
        if (last->ops->free)
            last->ops->free(last->context);
        free(last);
    }
    env_timer_cancel(services->env, &manager->stuck_disk);
    env_timer_cancel(services->env, &manager->wind_down_timer);
    env_timer_cancel(services->env, &manager->once_timer);
    env_timer_cancel(services->env, &manager->once_patience);
    lease_free(manager->lease);
    gateway_free(services->gateway);
    unjournaled_free(services->unjournaled);
    event_recorder_free(services->recorder);
    notices_forget(manager);
    trouble_log_free(services->troubles);
    free(manager->reported);
    free(manager->lease_trouble);
    free(manager);
}

static void given_back(void *context)
{
    struct manager *manager = context;
    env_callback *stopped = STEAL(manager->stopped);
    stopped(manager->stopped_context);
}

static void gateway_stopped(void *context)
{
    struct manager *manager = context;
    if (manager->lease)
        lease_give_back(manager->lease, given_back, manager);
    else
        given_back(manager);
}

static void wind_down(void *context)
{
    struct manager *manager = context;
    struct env *env = manager->services.env;
    bool is_done = true;
    manager->wind_down_timer = NULL;
    for (const struct reconciler *each = manager->reconcilers; each; each = each->next)
        if (each->ops->wind_down && manager_may_reconcile(manager) && !each->ops->wind_down(each->context))
            is_done = false;
    int64_t spent_us = env_boot_us(env) - manager->wind_down_since_us;
    bool is_delayed = manager_may_reconcile(manager) && gateway_stop_is_delayed(manager->services.gateway);
    if ((!is_done && spent_us < WIND_DOWN_US) || (is_delayed && spent_us < STOP_DELAY_US)) {
        manager->wind_down_timer = env_timer_start(env, 20 * US_PER_MS, wind_down, manager);
        return;
    }
    manager->stopping = true;
    gateway_stop(manager->services.gateway, STOP_TIMEOUT_US, gateway_stopped, manager);
    journal_commit(manager->services.journal);
}

void manager_stop(struct manager *manager, env_callback *done, void *context)
{
    PRE(!manager->stopping && !manager->stopped && done);
    manager->stopped = done;
    manager->stopped_context = context;
    manager->wind_down_since_us = env_boot_us(manager->services.env);
    gateway_expect_stop(manager->services.gateway);
    wind_down(manager);
}

/* --- readiness and metrics ------------------------------------------------------------------------------ */

bool manager_is_ready(const struct manager *manager, const char **ret_why)
{
    if (journal_health(manager->services.journal) != JOURNAL_WELL) {
        *ret_why = journal_problem(manager->services.journal);
        return false;
    }
    for (const struct reconciler *each = manager->reconcilers; each; each = each->next)
        if (each->ops->is_ready && !each->ops->is_ready(each->context, ret_why))
            return false;
    if (manager->leads && !manager->recovered) {
        *ret_why = "journal recovery in progress";
        return false;
    }
    return true;
}

void manager_write_metrics(const struct manager *manager, struct buf *text)
{
    const struct manager_services *services = &manager->services;
    metrics_write_client(text, services->client);
    metrics_write_gateway(text, services->gateway);
    metrics_write_journal(text, services->journal);
    outcomes_write_metrics(&manager->outcomes, text);
    metrics_write(text, "neoset_journal_went_back", "gauge", "1 if the journal is an older or forked copy.",
                  manager->went_back);
    if (!manager->options.is_history_only)
        metrics_write(text, "neoset_leading", "gauge", "1 if this controller is the leader.",
                      manager_may_reconcile(manager));
    metrics_write(text, "neoset_epoch", "gauge", "Leadership term of new journal entries.",
                  journal_epoch(services->journal));
    for (const struct reconciler *each = manager->reconcilers; each; each = each->next)
        if (each->ops->write_metrics)
            each->ops->write_metrics(each->context, text);
    metrics_write_unjournaled(text, services->unjournaled);
}
