/* SPDX-License-Identifier: Apache-2.0
 *
 * The reconciler that records StatefulSets. It writes nothing to them, and only notes what Kubernetes
 * does. README.md has the whole picture.
 *
 * Example: a user changes the image. edits.c sees the edit at once. A reconcile then finds the new
 * revision and begins a rollout (revisions.c), notes each pod's outage, and ends the rollout when all pods
 * are updated (progress.c). */
#include "recorder/internal.h"

#include "control/manager/metrics.h"
#include "journal/write/carry.h"
#include "journal/write/notes.h"
#include "neoset/controller/skipped.h"

/* Watches overtake each other. A pod's deletion waits this long for the edit that caused it, */
#define EDIT_LAG_US (250 * US_PER_MS)
/* and this long for the status and the revision of that edit. */
#define STATUS_LAG_US (30 * US_PER_S)
/* How long a StatefulSet whose pods were orphaned may take to be created again. */
#define RECREATION_US (180 * US_PER_S)
#define FIRST_RESPONSE_US (10 * US_PER_S)
/* Longer than a failover. */
#define STANDBY_KEEPS_US (120 * US_PER_S)

/* --- one StatefulSet ------------------------------------------------------------------------------------ */

/* A record that ended before this time is left to another leader's journal, if there was such a leader. */
static int64_t journaled_elsewhere_us(const struct controller *controller, const struct recorded_set *set)
{
    /* A standby keeps what the leader might not write before it dies. */
    if (!manager_may_reconcile(controller->manager))
        return env_wall_us(controller->env) - STANDBY_KEEPS_US;
    /* A new leader's predecessor has committed everything until shortly before its last renewal. */
    if (set->epoch != journal_epoch(controller->journal))
        return manager_last_leader_us(controller->manager) - JOURNAL_NOTE_DELAY_S * US_PER_S;
    return 0; /* later in a term, no other journal has any of them */
}

static void write_records(struct recorder *recorder, struct recorded_set *set, const struct set_group *group)
{
    const struct controller *controller = &recorder->controller;
    records_trim(recorder, set, journaled_elsewhere_us(controller, set));
    if (!tracking_may_record(controller))
        return;
    set->epoch = journal_epoch(controller->journal);
    records_write(recorder, set, group);
}

static void follow_deleted(struct recorder *recorder, struct recorded_set *set, const struct set_group *group)
{
    const struct controller *controller = &recorder->controller;
    int64_t now_us = env_boot_us(controller->env);
    set->gone_boot_us = set->gone_boot_us ?: now_us;
    int64_t age_us = now_us - set->gone_boot_us;
    bool has_orphans = group->pod_count > 0 && !group->pods[0].cached->owner_uid;
    bool may_return = (set->is_orphaning || has_orphans) && age_us < RECREATION_US;
    int64_t ended_us = set->is_behind ? 0 : env_wall_us(controller->env) - age_us;
    const char *outcome = set->is_behind ? HISTORY_FOUND : "cancelled";
    if (!may_return) {
        record_end(record_running(set, "rollout"), outcome, "the StatefulSet was deleted", ended_us);
        record_end(record_running(set, "scale"), outcome, "the StatefulSet was deleted", ended_us);
    }
    write_records(recorder, set, NULL);
    if (set->uid && !set->is_gone && tracking_may_record(controller)) {
        set->is_gone = true;
        baseline_note(recorder, set);
    }
    if (may_return || set->records)
        loop_wake_at(controller->loop, set->key,
                     now_us + (may_return ? RECREATION_US - age_us : STANDBY_KEEPS_US));
    else
        recorded_retire(recorder, set);
}

/* Whether a new outage may yet turn out to be part of a rollout or a scale-down. */
static bool awaits_cause(const struct recorder *recorder, struct recorded_set *set,
                         const struct tracked_set *tracked, bool is_current)
{
    /* Only the revision that a pod ran can tell an update from a deletion. progress_explain_outages() clears
     * it once it has decided, so an outage without one has nothing to wait for. */
    const struct outage *outage = tracked->outages.unrecorded;
    while (outage && !outage->revision_hash)
        outage = outage->next;
    int64_t now_us = env_boot_us(recorder->controller.env);
    set->down_boot_us = set->down_boot_us ?: now_us;
    int64_t due_us = set->down_boot_us + (is_current ? EDIT_LAG_US : STATUS_LAG_US);
    /* A rollout that a partition or OnDelete holds deletes no pod. The edit that lets it resume may still be
     * on its way. */
    bool is_explained = is_current && record_running(set, "rollout") && !set->wait;
    if (!outage || is_explained || now_us >= due_us || recorder->controller.is_stopping) {
        set->down_boot_us = 0;
        return false;
    }
    loop_wake_at(recorder->controller.loop, set->key, due_us);
    return true;
}

static void follow_set(struct recorder *recorder, struct recorded_set *set, const struct set_group *group)
{
    struct controller *controller = &recorder->controller;
    struct tracked_set *tracked = tracking_find(controller, group->key);
    /* The StatefulSet has outlived any gap, so a later deletion must not be dated from that gap's start. */
    tracked->unseen_us = 0;
    tracked->deletes_claims = group->set->spec.delete_claims_with_set;
    const struct cached_revision *update = revisions_update(recorder, set, group);
    /* In a foreground deletion, Kubernetes keeps recreating the revision that the garbage collector deletes.
     */
    if (update && !group->set->deleting)
        revisions_follow(recorder, set, group, update);
    if (set->is_behind)
        progress_find_outages(recorder, set, group);
    if (awaits_cause(recorder, set, tracked, update != NULL))
        return;
    progress_explain_outages(recorder, set, group);
    missing_pods_follow(recorder, set, group);
    if (update) {
        set->wait = progress_follow(recorder, set, group);
        set->is_behind = false;
    }
    write_records(recorder, set, group);
    if (!tracking_may_record(controller))
        return;
    controller_record_outages(controller, group);
    tracking_record_pod_troubles(controller, group, tracked);
    records_await_replicas(recorder, set, group);
    if (update)
        records_set_wait(controller->journal, &(struct kube_ref){KUBE_STATEFULSET, set->namespace, set->name},
                         set->wait);
    if (baseline_is_due(recorder, set))
        baseline_note(recorder, set);
}

/* A list does not show how a StatefulSet was deleted, but pods that are older than its successor do. */
static void find_orphaning(const struct controller *controller, const struct recorded_set *set,
                           const struct set_group *group)
{
    struct tracked_set *tracked = tracking_find(controller, group->key);
    if (!tracked || !set->is_behind)
        return;
    if (group->set && str_equal(tracked->uid, group->set->uid)) /* it was not deleted */
        return;
    EACH (slot, group->pods, group->pod_count) {
        const struct cached_pod *pod = slot->cached;
        tracked->is_orphaning |=
            !str_equal(pod->owner_uid, tracked->uid) && pod->created_us <= tracked->outages.seen_us;
    }
}

static void reconcile(void *context, const char *key)
{
    struct recorder *recorder = context;
    struct controller *controller = &recorder->controller;
    struct recorded_set *set = recorded_find(recorder, key);
    const char *why = NULL;
    if (!set || controller_find_skipped(controller->manager, set->namespace, set->name))
        return;
    past_continue(recorder);
    set->is_behind |= !controller_has_listed(controller);
    if (!controller_is_fresh(controller, &why) || gaps_was_suspended(controller)) {
        loop_wake_at(controller->loop, key, env_boot_us(controller->env) + US_PER_S);
        return;
    }
    /* Also without any object, to end the outages that an earlier run left open. */
    struct set_group *group = cache_need_group(controller->store, set->namespace, set->name);
    find_orphaning(controller, set, group);
    controller_track_outages(controller, group);
    if (group->set && set->uid && str_equal(set->uid, group->set->uid))
        follow_set(recorder, set, group);
    else
        follow_deleted(recorder, set, group);
    cache_drop_if_empty(controller->store, group);
}

static void group_changed(void *context, struct set_group *group)
{
    const struct recorder *recorder = context;
    struct recorded_set *set = recorded_find(recorder, group->key);
    const struct watched *watched = recorder->controller.watched;
    if (set && (watched[WATCHED_SETS].is_listing || watched[WATCHED_PODS].is_listing))
        set->is_behind = true;
    if (set || group->set)
        loop_wake(recorder->controller.loop, group->key);
}

/* A list can drop a group before the other lists have ended, so the reconcile records the deletion. */
static void group_dropped(void *context, struct set_group *group)
{
    const struct controller *controller = context;
    if (tracking_find(controller, group->key))
        loop_wake(controller->loop, group->key);
}

/* --- the whole recorder --------------------------------------------------------------------------------- */

/* For --once: what keeps the recorder from its work, or NULL. */
static const char *find_trouble(void *context)
{
    const struct recorder *recorder = context;
    const struct controller *controller = context;
    if (recorder->was_denied && !recorder->is_started)
        return NULL;
    if (recorder->past && journal_health(controller->journal) != JOURNAL_WELL)
        return "the journal's disk is full";
    /* A list fails only after 90 s if the server hangs. */
    bool is_unanswered = !controller->watched[WATCHED_SETS].listed &&
                         controller->store->set_count + controller->store->pod_count == 0 &&
                         recorder->tick_boot_us - recorder->start_boot_us >= FIRST_RESPONSE_US;
    const char *silence = is_unanswered ? "the API server does not respond" : NULL;
    return controller_watch_trouble(controller) ?: silence;
}

static void tick(void *context)
{
    struct recorder *recorder = context;
    recorder->tick = env_timer_start(recorder->controller.env, US_PER_S, tick, recorder);
    gaps_check(recorder);
    past_continue(recorder);
    if (find_trouble(recorder))
        manager_check_once(recorder->controller.manager);
    for (const struct recorded_set *set = recorder->sets; set && recorder->is_started; set = set->hh.next)
        if (set->baseline_seq && baseline_is_due(recorder, set) && tracking_may_record(&recorder->controller))
            loop_wake(recorder->controller.loop, set->key);
}

/* A URL can hold a password. */
static int64_t server_hash(const struct kube_config *config)
{
    return (uint32_t)text_hash64(config->server.base_url);
}

char *recorder_other_context(struct journal *journal, const struct kube_config *config)
{
    CLEANUP_JSON cJSON *last = config->context_name ? journal_last_recording(journal, INT64_MAX) : NULL;
    bool is_same = json_int64_or(last, "server_hash", 0) == server_hash(config);
    return is_same ? NULL : xstrdup_or_null(json_str(last, "context"));
}

/* --- the manager's callbacks ---------------------------------------------------------------------------- */

static void resume(void *context)
{
    struct recorder *recorder = context;
    const struct controller *controller = &recorder->controller;
    for (const struct recorded_set *set = recorder->sets; set && recorder->is_started; set = set->hh.next)
        loop_wake(controller->loop, set->key);
    if (!tracking_may_record(controller) || recorder->noted_epoch == journal_epoch(controller->journal))
        return;
    recorder->noted_epoch = journal_epoch(controller->journal);
    const struct manager_services *services = manager_services(controller->manager);
    CLEANUP_FREE char *lease = manager_lease_text(controller->manager);
    CLEANUP_JSON cJSON *detail =
        json_make("{%s: %p, %s: %p}", HISTORY_NAMESPACE, json_optional_str(services->namespace),
                  HISTORY_LEASE, json_optional_str(lease));
    const struct kube_config *config = kube_client_config(controller->client);
    if (config->context_name) {
        json_add_str(detail, "context", config->context_name);
        json_add_int64(detail, "server_hash", server_hash(config));
    }
    if (services->is_history_only)
        json_add_bool(detail, HISTORY_ONLY, true);
    journal_note(controller->journal, (struct journal_entry){.action = HISTORY_NOTE_RECORDING}, detail);
}

static bool wind_down(void *context)
{
    struct recorder *recorder = context;
    recorder->controller.is_stopping = true;
    struct recorded_set *set = NULL, *next = NULL;
    HASH_ITER (hh, recorder->sets, set, next)
        if (set->down_boot_us)
            reconcile(recorder, set->key);
    return true;
}

/* A missing permission must not make a controller unready that has other work. */
static bool is_ready(void *context, const char **ret_why)
{
    const struct controller *controller = context;
    const char *why = NULL;
    if (controller_is_fresh(controller, &why) || !manager_services(controller->manager)->is_history_only)
        return true;
    *ret_why = why ?: "waiting for the initial list of objects";
    return false;
}

static bool is_quiet(void *context)
{
    const struct recorder *recorder = context;
    const char *why = NULL;
    if (!recorder->is_started)
        return recorder->was_denied;
    return controller_is_fresh(context, &why) && !recorder->past;
}

static void write_metrics(void *context, struct buf *text)
{
    const struct recorder *recorder = context;
    bool is_watching = recorder->is_started && !recorder->gap_reason;
    metrics_write(text, "neoset_recording", "gauge",
                  "1 if this process journals the history of StatefulSets.",
                  is_watching && tracking_may_record(&recorder->controller));
    metrics_write(text, "neoset_recorded_statefulsets", "gauge", "StatefulSets known to the recorder.",
                  (int64_t)recorder->controller.store->set_count);
}

static void recorder_free(void *context)
{
    struct recorder *recorder = context;
    struct controller *controller = &recorder->controller;
    env_timer_cancel(controller->env, &recorder->tick);
    env_timer_cancel(controller->env, &recorder->review);
    kube_call_cancel(controller->client, &recorder->listing);
    journal_on_pruning(controller->journal, NULL, &recorder->pruned_seq);
    past_free(recorder);
    controller_stop_watches(controller);
    controller_stop_tracking(controller);
    cache_free(controller->store);
    loop_free(controller->loop);
    while (recorder->sets)
        recorded_free(recorder, recorder->sets);
    json_delete(recorder->deleted);
    free(recorder->listing_key);
    free(recorder);
}

void recorder_start(struct recorder *recorder)
{
    recorder->is_started = true;
    records_restore(recorder);
    controller_start_watches(&recorder->controller);
}

void recorder_add(struct manager *manager)
{
    static const struct reconciler_ops ops = {
        .resume = resume,
        .wind_down = wind_down,
        .is_ready = is_ready,
        .is_quiet = is_quiet,
        .trouble = find_trouble,
        .write_metrics = write_metrics,
        .free = recorder_free,
    };
    const struct manager_services *services = manager_services(manager);
    struct recorder *recorder = xcalloc(1, sizeof(*recorder));
    struct controller *controller = &recorder->controller;
    *controller =
        (struct controller){.kind = KUBE_STATEFULSET,
                            .observe_set = edits_observe,
                            .observe = past_observe,
                            .was_suspended = gaps_was_suspended,
                            .manager = manager,
                            .observer = observer_add(manager),
                            .env = services->env,
                            .client = services->client,
                            .journal = services->journal,
                            .gateway = services->gateway,
                            .loop = manager_loop_make(manager, KUBE_STATEFULSET, reconcile, recorder),
                            .store = cache_make(group_changed, group_dropped, recorder)};
    controller->store->kind = KUBE_STATEFULSET;
    observer_follow(controller->observer, KUBE_STATEFULSET, NULL, NULL);
    controller_start_tracking(controller);
    recorder->deleted = json_new_object();
    baselines_restore(recorder);
    past_start(recorder);
    recorder->start_boot_us = recorder->tick_boot_us = env_boot_us(controller->env);
    recorder->tick_us = recorder->watched_us = recorder->heard_us = env_wall_us(controller->env);
    if (services->is_history_only)
        recorder_start(recorder);
    else
        permission_ask(recorder);
    tick(recorder);
    manager_add(manager, &ops, recorder);
}
