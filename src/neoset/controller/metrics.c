/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/controller/internal.h"

#include "base/json_make.h"
#include "control/manager/metrics.h"
#include "control/manager/object_metrics.h"
#include "env/blame.h"
#include "kube/object.h"

/* Counts NeoSets by their last written phase, for an alert on Failed. */
static void write_phases(const struct controller *controller, struct buf *text)
{
    static const char *const phases[] = {"Idle", "Canary", "RollingOut", "Paused", "Failed", "Completed"};
    int64_t counts[ARRAY_SIZE(phases)] = {0};
    bool leads = manager_may_reconcile(controller->manager); /* a former leader's phases are stale */
    for (const struct set_group *group = controller->store->groups; leads && group; group = group->hh.next) {
        const struct set_state *state = group->state;
        for (size_t i = 0; group->set && state && i < ARRAY_SIZE(phases); i++)
            counts[i] += str_equal(state->phase, phases[i]);
    }
    metrics_describe(text, "neoset_sets_in_phase", "gauge", "NeoSets by their phase.");
    for (size_t i = 0; i < ARRAY_SIZE(phases); i++)
        buf_addf(text, "neoset_sets_in_phase{phase=\"%s\"} %lld\n", phases[i], (long long)counts[i]);
}

/* A NeoSet with only the summary of its stored status. The caller frees it. */
static cJSON *stored_object(const struct cached_set *set)
{
    cJSON *status = object_parse(set->summary);
    ENSURE(status);
    return json_make("{status: %p}", status);
}

/* A new leader journals an unfinished rollout anew, so the age counts from the edit if that is known. */
static int64_t rollout_age_s(const struct controller *controller, const struct set_group *group)
{
    const struct set_state *state = group->state;
    int64_t changed_us = history_rollout_changed_us(state ? state->history : NULL);
    if (changed_us > 0)
        return MAX(env_wall_us(controller->env) - changed_us, 0) / US_PER_S;
    const struct kube_ref ref = {KUBE_NEOSET, group->namespace, group->name};
    return object_operation_age_s(manager_services(controller->manager), &ref, "rollout");
}

/* From the stored status, so that the metrics agree with kubectl. */
static void add_set(const struct controller *controller, struct object_metrics *metrics,
                    const struct set_group *group)
{
    const struct cached_set *set = group->set;
    BLAME_SCOPE(kube_object_ref_text(KUBE_NEOSET, set->namespace, set->name));
    CLEANUP_JSON cJSON *object = stored_object(set);
    const cJSON *status = json_get(object, "status");
    const struct object_sample sample = {
        .namespace = set->namespace,
        .name = set->name,
        .has_replicas = true,
        .desired = set->spec.replicas,
        .ready = json_int64_or(status, "readyReplicas", 0),
        .updated = json_int64_or(status, "updatedReplicas", 0),
        .phase = json_str(status, "phase"),
        .is_stalled = kube_object_condition_is_true(object, "Stalled"),
        .is_progressing = kube_object_condition_is_true(object, "Reconciling"),
        .rollout_age_s = rollout_age_s(controller, group),
        .volume_state = json_str(kube_object_condition(object, "VolumesConverged"), "reason")};
    object_metrics_add(metrics, &sample);
}

static void write_sets(const struct controller *controller, struct buf *text)
{
    struct object_metrics metrics;
    object_metrics_begin(&metrics, text, "neoset_set");
    for (const struct set_group *group = controller->store->groups; group; group = group->hh.next)
        if (group->set && manager_may_reconcile(controller->manager))
            add_set(controller, &metrics, group);
    object_metrics_end(&metrics);
}

/* Each of these returns UNUSED if it does not apply to the NeoSet. */
enum { UNUSED = -1 };

static int64_t count_primaries(const struct cached_set *set)
{
    if (!set->spec.has_primary)
        return UNUSED;
    CLEANUP_JSON cJSON *object = stored_object(set);
    return cJSON_GetArraySize(json_get(object, "status", "primaryPods"));
}

static bool has_hooks(const struct cached_set *set)
{
    return ANY(hook, set->hooks, HOOK_KIND_COUNT, hook->template_text);
}

static int64_t count_running_hooks(const struct cached_set *set)
{
    int64_t count = 0;
    EACH (hook, set->rollout.hooks.items, set->rollout.hooks.count)
        count += hook->state == HOOK_RUNNING;
    return has_hooks(set) ? count : UNUSED;
}

static int64_t count_hook_failures(const struct cached_set *set)
{
    int64_t most = 0;
    EACH (hook, set->rollout.hooks.items, set->rollout.hooks.count)
        most = MAX(most, hook_run_failures(hook));
    return has_hooks(set) ? most : UNUSED;
}

static bool is_waiting_for(const struct cached_set *set, const char *reason)
{
    CLEANUP_JSON cJSON *object = stored_object(set);
    return str_equal(json_str(kube_object_condition(object, "Ready"), "reason"), reason);
}

static int64_t awaits_switchover(const struct cached_set *set)
{
    return set->spec.awaits_switchover ? is_waiting_for(set, NEOSET_AWAITING_SWITCHOVER) : UNUSED;
}

static int64_t awaits_budget(const struct cached_set *set)
{
    return set->budget ? is_waiting_for(set, NEOSET_DISRUPTION_BUDGET) : UNUSED;
}

static int64_t awaits_turn(const struct cached_set *set)
{
    return set->group ? is_waiting_for(set, NEOSET_AWAITING_TURN) : UNUSED;
}

/* Pods that have yet to be Ready for the first time do not count, so a first start and a scale-up lose no
 * majority. Nor does a rollout that keeps within maxUnavailable, until it stalls. */
static int64_t has_lost_majority(const struct cached_set *set)
{
    int64_t members = MIN(set->peak_ready, set->spec.replicas);
    if (members < 3)
        return UNUSED;
    CLEANUP_JSON cJSON *object = stored_object(set);
    const cJSON *status = json_get(object, "status");
    int64_t ready = json_int64_or(status, "readyReplicas", 0);
    const char *phase = json_str(status, "phase");
    bool is_rolling_out =
        IS_ONE_OF(phase, "Canary", "RollingOut") && kube_object_condition_is_true(object, "Reconciling");
    if (is_rolling_out && members - ready <= set->spec.max_unavailable)
        return false;
    return 2 * ready <= members;
}

static void write_primaries(const struct controller *controller, struct buf *text)
{
    metrics_describe(text, "neoset_set_primary_missing", "gauge",
                     "1 while no Ready pod matches the primary's selector, unless the primary is optional.");
    bool leads = manager_may_reconcile(controller->manager);
    for (const struct set_group *group = controller->store->groups; leads && group; group = group->hh.next)
        if (group->set && group->set->spec.has_primary)
            buf_addf(text, "neoset_set_primary_missing{namespace=\"%s\",name=\"%s\"} %d\n", group->namespace,
                     group->name, controller_lacks_primary(controller, group));
    metrics_describe(text, "neoset_set_excess_primaries", "gauge",
                     "Ready primaries beyond updateStrategy.primary.count, if that is set.");
    for (const struct set_group *group = controller->store->groups; leads && group; group = group->hh.next)
        if (group->set && group->set->spec.primary_count > 0)
            buf_addf(text, "neoset_set_excess_primaries{namespace=\"%s\",name=\"%s\"} %d\n", group->namespace,
                     group->name, controller_excess_primaries(controller, group));
}

static void write_databases(const struct controller *controller, struct buf *text)
{
    static const struct {
        const char *name, *help;
        int64_t (*value)(const struct cached_set *set);
    } gauges[] = {
        {"neoset_set_primaries", "Pods that match the primary's selector.", count_primaries},
        {"neoset_set_majority_lost",
         "1 while no majority of three or more pods is Ready, unless a rollout intends that.",
         has_lost_majority},
        {"neoset_set_hooks_running", "Hooks that are running.", count_running_hooks},
        {"neoset_set_hook_failures", "Attempts of a hook that have failed in a row.", count_hook_failures},
        {"neoset_set_awaiting_switchover", "1 while the primary waits for a switchover.", awaits_switchover},
        {"neoset_set_awaiting_disruption_budget", "1 while an update waits for its PodDisruptionBudget.",
         awaits_budget},
        {"neoset_set_awaiting_turn", "1 while an update waits for another NeoSet of its order.", awaits_turn},
    };
    bool leads = manager_may_reconcile(controller->manager);
    EACH (gauge, gauges, ARRAY_SIZE(gauges)) {
        metrics_describe(text, gauge->name, "gauge", gauge->help);
        for (const struct set_group *group = controller->store->groups; leads && group;
             group = group->hh.next) {
            int64_t value = group->set ? gauge->value(group->set) : UNUSED;
            if (value != UNUSED)
                buf_addf(text, "%s{namespace=\"%s\",name=\"%s\"} %lld\n", gauge->name, group->namespace,
                         group->name, (long long)value);
        }
    }
}

static void write_outages(const struct controller *controller, struct buf *text)
{
    metrics_describe(text, "neoset_outage_seconds_total", "counter",
                     "Time that pods were not Ready, added when each outage ends.");
    buf_addf(text, "neoset_outage_seconds_total %.3f\n", (double)controller->outage_us / US_PER_S);
    metrics_describe(text, "neoset_set_outage_seconds_total", "counter",
                     "The same for each NeoSet that had an outage.");
    for (const struct set_group *group = controller->store->groups; group; group = group->hh.next) {
        int64_t outage_us = controller_outage_us(controller, group);
        if (outage_us > 0)
            buf_addf(text, "neoset_set_outage_seconds_total{namespace=\"%s\",name=\"%s\"} %.3f\n",
                     group->namespace, group->name, (double)outage_us / US_PER_S);
    }
}

void controller_write_metrics(void *context, struct buf *text)
{
    const struct controller *controller = context;
    metrics_write(text, "neoset_sets", "gauge", "NeoSets known.", (int64_t)controller->store->set_count);
    write_phases(controller, text);
    write_sets(controller, text);
    write_databases(controller, text);
    write_primaries(controller, text);
    write_outages(controller, text);
    metrics_write(text, "neoset_pods", "gauge", "Pods known.", (int64_t)controller->store->pod_count);
    int64_t went_back = 0;
    EACH (watched, controller->watched, WATCHED_COUNT)
        went_back += watched->went_back;
    metrics_write(text, "neoset_watch_went_back_total", "counter",
                  "Lists that were older than the cache, as after an etcd restore.", went_back);
    metrics_write(text, "neoset_turns_total", "counter", "NeoSet reconciles.", controller->reconciles);
    metrics_write_histogram(text, "neoset_reconcile_duration_seconds", "Duration of NeoSet reconciles.",
                            loop_durations(controller->loop));
    metrics_write(text, "neoset_queue_length", "gauge", "NeoSets in the work queue.",
                  (int64_t)loop_waiting(controller->loop));
}
