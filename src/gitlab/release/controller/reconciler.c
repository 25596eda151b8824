/* SPDX-License-Identifier: Apache-2.0
 *
 * Watches GitLabCores, schedules their passes and answers the manager. */
#include "gitlab/release/controller/pass.h"

#include "journal/components.h"
#include "journal/write/notes.h"

#include <inttypes.h>

enum { PASSES_MAX = 16 };
#define POLL_MIN_US US_PER_S
#define POLL_MAX_US (COMPONENT_LOOK_S * US_PER_S)

static struct release *find_or_add(struct release_reconciler *reconciler, const char *namespace,
                                   const char *name)
{
    CLEANUP_FREE char *wanted = xasprintf("%s/%s", namespace, name);
    struct release *release = NULL;
    HASH_FIND_STR(reconciler->releases, wanted, release);
    if (!release) {
        release = release_make(reconciler, namespace, name);
        HASH_ADD_STR(reconciler->releases, key, release);
    }
    return release;
}

static bool is_watched(const struct release_reconciler *reconciler, const char *namespace)
{
    return !reconciler->services->namespace || str_equal(reconciler->services->namespace, namespace);
}

/* --- scheduling --- */

static bool has_room(void *context)
{
    const struct release_reconciler *reconciler = context;
    return reconciler->running_passes < PASSES_MAX;
}

static void handle(void *context, const char *key)
{
    struct release_reconciler *reconciler = context;
    struct release *release = NULL;
    HASH_FIND_STR(reconciler->releases, key, release);
    if (!release || release->pass || !manager_may_reconcile(reconciler->manager))
        return;
    release->is_due = false;
    reconciler->running_passes++;
    pass_start(release);
}

/* A release that waits is polled quickly at first, then less often. */
static int64_t next_pass_us(const struct release *release, int64_t started_us)
{
    int64_t now_us = env_boot_us(release->services->env);
    if (release->is_due)
        return now_us;
    int64_t poll_us = MAX(POLL_MIN_US, MIN((now_us - release->progress_us) / 4, POLL_MAX_US));
    int64_t periodic_us = started_us + RELEASE_PERIOD_US;
    return release->is_waiting ? MIN(now_us + poll_us, periodic_us) : periodic_us;
}

void release_pass_ended(struct release *release, int64_t started_us, bool is_gone)
{
    struct release_reconciler *reconciler = release->reconciler;
    reconciler->running_passes--;
    histogram_observe(&reconciler->passes, env_boot_us(release->services->env) - started_us);
    if (is_gone && !release->is_due) {
        charts_forget(reconciler->charts, release->namespace, release->name);
        HASH_DEL(reconciler->releases, release);
        release_free(release);
    } else {
        loop_wake_at(reconciler->loop, release->key, next_pass_us(release, started_us));
    }
    loop_resume(reconciler->loop);
    manager_check_once(reconciler->manager);
}

/* --- the watch --- */

/* Enqueues the GitLabCore only if its UID, generation, deletion or confirmation annotation has changed.
 * Otherwise each of our own status writes would start another pass. */
static void object_seen(void *context, const cJSON *core)
{
    struct release_reconciler *reconciler = context;
    if (!kube_object_namespace(core) || !kube_object_name(core) || !kube_object_uid(core))
        return;
    struct release *release = find_or_add(reconciler, kube_object_namespace(core), kube_object_name(core));
    const char *confirmed = kube_object_annotation(core, RELEASE_CONFIRM_ANNOTATION);
    CLEANUP_FREE char *trigger =
        xasprintf("%s %" PRId64 " %d %s", kube_object_uid(core), kube_object_generation(core),
                  kube_object_is_deleting(core), confirmed ?: "");
    release->list_number = reconciler->list_number;
    if (str_equal(release->trigger, trigger))
        return;
    str_replace(&release->trigger, trigger);
    /* The GitLabCore was deleted during a pass. That pass is stopped, because its applies would restore the
     * owner references that --cascade=orphan removes. */
    if (release->pass && kube_object_is_deleting(core))
        pass_limit(release->pass, SCOPE_NONE);
    release->progress_us = env_boot_us(reconciler->services->env);
    release_enqueue(release);
}

static void object_deleted(void *context, const cJSON *core)
{
    if (kube_object_namespace(core) && kube_object_name(core))
        release_enqueue(find_or_add(context, kube_object_namespace(core), kube_object_name(core)));
}

static void list_begun(void *context)
{
    struct release_reconciler *reconciler = context;
    reconciler->list_number++;
}

static void list_ended(void *context)
{
    struct release_reconciler *reconciler = context;
    for (struct release *release = reconciler->releases; release; release = release->hh.next)
        if (release->list_number != reconciler->list_number)
            release_enqueue(release);
}

static void watch_changed(void *context, enum kube_watch_state state, const char *reason)
{
    struct release_reconciler *reconciler = context;
    if (state == KUBE_WATCH_STALE && reason && !str_equal(reconciler->watch_problem, reason))
        manager_report(reconciler->manager, REPORT_WARNING, NULL,
                       "Cannot watch GitLabCores, which needs the chart value gitlabcore.enabled, or "
                       "/usr/share/neoset/gitlabcore/crd.yaml and rbac.yaml; retrying: %s",
                       reason);
    if (state != KUBE_WATCH_LISTING)
        str_replace(&reconciler->watch_problem, state == KUBE_WATCH_STALE ? reason : NULL);
    manager_check_once(reconciler->manager);
}

/* --- outages across restarts and leaders --- */

/* Once in each term. Without it, a reader could not tell a day without outages from one that an older version
 * did not record. */
static void note_recording(struct release_reconciler *reconciler)
{
    struct journal *journal = reconciler->services->journal;
    if (reconciler->recording_epoch == journal_epoch(journal) ||
        !manager_may_reconcile(reconciler->manager) || journal_health(journal) != JOURNAL_WELL)
        return;
    CLEANUP_JSON cJSON *detail = json_new_object();
    journal_note(journal, (struct journal_entry){.action = COMPONENT_NOTE_RECORDING}, detail);
    reconciler->recording_epoch = journal_epoch(journal);
}

/* An outage may end and begin again under the other leader. So in this journal it ends at its last note. */
static void hand_over(void *context)
{
    const struct release_reconciler *reconciler = context;
    for (struct release *release = reconciler->releases; release; release = release->hh.next) {
        components_note_last_looks(release);
        components_forget(release);
    }
}

static bool wind_down(void *context)
{
    const struct release_reconciler *reconciler = context;
    for (struct release *release = reconciler->releases; release; release = release->hh.next)
        components_note_last_looks(release);
    return true;
}

static void restore_note(void *context, const struct journal_entry *note)
{
    static const char prefix[] = "GitLabCore/";
    struct release_reconciler *reconciler = context;
    if (str_equal(note->action, HISTORY_NOTE_STANDBY))
        hand_over(reconciler);
    if (!str_equal(note->action, COMPONENT_NOTE) || !note->namespace ||
        !is_watched(reconciler, note->namespace))
        return;
    CLEANUP_JSON cJSON *detail = NULL;
    (void)json_parse(note->detail, strlen(note->detail), &detail, NULL);
    const char *owner = json_str(detail, HISTORY_OWNER) ?: "";
    if (str_starts_with(owner, prefix))
        components_restore(find_or_add(reconciler, note->namespace, owner + strlen(prefix)), note, detail);
}

/* --- for the manager --- */

static void resume(void *context)
{
    struct release_reconciler *reconciler = context;
    note_recording(reconciler);
    for (struct release *release = reconciler->releases; release; release = release->hh.next)
        release_enqueue(release);
}

/* Another leader may now act on the releases, so what this process remembers becomes outdated. Without a uid,
 * the next pass forgets it. */
static void lost_lead(void *context)
{
    struct release_reconciler *reconciler = context;
    for (struct release *release = reconciler->releases; release; release = release->hh.next) {
        free(STEAL(release->uid));
        if (release->pass)
            pass_limit(release->pass, SCOPE_NONE);
    }
}

static void wake(void *context, const struct kube_ref *object)
{
    struct release_reconciler *reconciler = context;
    if (object->resource == KUBE_STATEFULSET) {
        for (struct release *release = reconciler->releases; release; release = release->hh.next)
            resize_wake(release, object);
    } else if (object->resource == KUBE_GITLABCORE && is_watched(reconciler, object->namespace)) {
        struct release *release = find_or_add(reconciler, object->namespace, object->name);
        if (release->pass)
            pass_wake(release->pass);
        else
            loop_wake_at(reconciler->loop, release->key,
                         env_boot_us(reconciler->services->env) + POLL_MIN_US);
    }
}

static bool is_quiet(void *context)
{
    const struct release_reconciler *reconciler = context;
    for (const struct release *release = reconciler->releases; release; release = release->hh.next)
        if (release->pass || release->is_due || (release->is_waiting && !release->failure))
            return false;
    return kube_watch_is_fresh(reconciler->watch);
}

static char *failure(void *context)
{
    const struct release_reconciler *reconciler = context;
    for (const struct release *release = reconciler->releases; release; release = release->hh.next)
        if (release->failure)
            return xasprintf("GitLabCore %s: %s", release->key, release->failure);
    return NULL;
}

static const char *trouble(void *context)
{
    const struct release_reconciler *reconciler = context;
    return reconciler->watch_problem;
}

static void reconciler_free(void *context)
{
    struct release_reconciler *reconciler = context;
    FREE_TABLE(reconciler->releases, release_free);
    kube_watch_stop(reconciler->watch);
    loop_free(reconciler->loop);
    kube_catalog_free(reconciler->catalog);
    charts_free(reconciler->charts);
    json_delete(reconciler->policy.namespaces);
    json_delete(reconciler->policy.cluster_kinds);
    free(reconciler->watch_problem);
    free(reconciler);
}

void release_reconciler_add(struct manager *manager, struct chart_settings *settings,
                            struct release_policy *policy)
{
    /* No is_ready: a missing CRD must not make the controller of NeoSets unready. */
    static const struct reconciler_ops ops = {.resume = resume,
                                              .lost_lead = lost_lead,
                                              .handed_over = hand_over,
                                              .wake = wake,
                                              .wind_down = wind_down,
                                              .is_quiet = is_quiet,
                                              .failure = failure,
                                              .trouble = trouble,
                                              .write_metrics = release_write_metrics,
                                              .free = reconciler_free};
    static const struct kube_watch_callbacks callbacks = {.list_begin = list_begun,
                                                          .list_end = list_ended,
                                                          .object = object_seen,
                                                          .deleted = object_deleted,
                                                          .state = watch_changed};
    const struct manager_services *services = manager_services(manager);
    if (settings->warning)
        manager_report(manager, REPORT_WARNING, NULL, "%s", settings->warning);
    struct release_reconciler *reconciler = xcalloc(1, sizeof(*reconciler));
    reconciler->manager = manager;
    reconciler->services = services;
    reconciler->recording_epoch = -1;
    reconciler->policy = *policy;
    *policy = (struct release_policy){0};
    reconciler->charts = charts_make(services->env, settings);
    reconciler->catalog = kube_catalog_make(services->client);
    reconciler->loop = manager_loop_make(manager, KUBE_GITLABCORE, handle, reconciler);
    loop_set_room(reconciler->loop, has_room);
    journal_recent_notes_each(services->journal, restore_note, reconciler);
    const struct kube_watch_spec spec = {
        .resource = KUBE_GITLABCORE, .namespace = services->namespace, .metadata_only = true};
    reconciler->watch = kube_watch_start(services->client, &spec, &callbacks, reconciler);
    manager_add(manager, &ops, reconciler);
}
