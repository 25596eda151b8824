/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/deploy/internal.h"

#include "base/time_text.h"
#include "control/change.h"
#include "control/manager/loop.h"
#include "control/manager/skipped.h"
#include "control/step.h"
#include "kube/object.h"
#include "kube/watch.h"
#include "volume/backup.h"
#include "volume/deploy/sizes.h"
#include "volume/retention.h"

/* Limits the requests in flight, as when many StatefulSets declare sizes at startup. */
enum { BUSY_MAX = 16 };
#define POLL_MIN_US (2 * US_PER_S)
#define POLL_MAX_US (30 * US_PER_S)
/* A new StatefulSet's PVCs are checked only this soon after its creation. A replica that becomes the leader
 * later assumes that its predecessor has checked them. */
#define NEW_US (300 * US_PER_S)
#define QUIET_US (30 * US_PER_S)
/* Helm 3 takes an absent StatefulSet for a failed release while it waits, and --atomic then rolls back. */
#define HELM_QUIET_US (900 * US_PER_S)

static struct sized_set *find(const struct sizes_reconciler *reconciler, const char *namespace,
                              const char *name)
{
    CLEANUP_FREE char *key = xasprintf("%s/%s", namespace, name);
    struct sized_set *set = NULL;
    HASH_FIND_STR(reconciler->sets, key, set);
    return set;
}

static struct sized_set *find_or_add(struct sizes_reconciler *reconciler, const char *namespace,
                                     const char *name)
{
    struct sized_set *set = find(reconciler, namespace, name);
    if (set)
        return set;
    set = xcalloc(1, sizeof(*set));
    set->reconciler = reconciler;
    set->key = xasprintf("%s/%s", namespace, name);
    set->namespace = xstrdup(namespace);
    set->name = xstrdup(name);
    HASH_ADD_STR(reconciler->sets, key, set);
    return set;
}

static void set_free(struct sized_set *set)
{
    drive_free(set->drive);
    json_delete(set->origin);
    free(set->cause);
    char *const texts[] = {set->key,     set->namespace,     set->name,      set->uid,
                           set->version, set->quiet_version, set->problem,   set->logged,
                           set->sizes,   set->open_from,     set->kept_note, set->lowered_note,
                           set->open_to, set->sizes_before};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        free(texts[i]);
    free(set);
}

static bool has_work(const struct sized_set *set)
{
    bool is_new = env_boot_us(set->reconciler->services->env) < set->new_until_us;
    if (set->is_ignored)
        return false;
    bool has_sizes_to_check = is_new || set->sizes || set->is_withdrawn;
    bool needs_cleanup = set->has_backup || (set->has_retained && set->list_number);
    if (has_sizes_to_check || needs_cleanup)
        return true;
    /* An expansion that has begun is followed to its end, even if nothing declares its size any more. */
    return set->awaits_volumes || managed_resize_find(set->reconciler->services, set->namespace, set->name);
}

/* Forgets what the runs found, and an absent StatefulSet altogether. */
static void retire(struct sized_set *set)
{
    struct sizes_reconciler *reconciler = set->reconciler;
    set->has_state = set->is_due = set->is_waiting = false;
    set->lacking_us = 0;
    free(STEAL(set->problem));
    free(STEAL(set->logged));
    if (reconciler->has_listed)
        sizes_end_problem(set);
    free(STEAL(set->kept_note));
    free(STEAL(set->lowered_note));
    if (set->list_number == 0) {
        HASH_DEL(reconciler->sets, set);
        set_free(set);
    }
    manager_check_once(reconciler->manager);
}

static void enqueue(struct sized_set *set)
{
    set->is_due = true;
    loop_wake(set->reconciler->loop, set->key);
}

/* --- runs --- */

static void make_room(struct sized_set *set)
{
    set->reconciler->busy -= set->is_busy;
    set->is_busy = false;
    loop_resume(set->reconciler->loop);
}

static bool has_room(void *context)
{
    const struct sizes_reconciler *reconciler = context;
    return reconciler->busy < BUSY_MAX;
}

/* A run that waits for a slow driver must not keep other StatefulSets from their first patch. */
static bool note_wait(void *context, const char *phrase)
{
    if (phrase) {
        make_room(context);
        sizes_report_wait(context, phrase);
    }
    return true;
}

static void note_applied(void *context, const char *reason)
{
    struct sized_set *set = context;
    const struct sizes_progress *progress = converge_progress(drive_converge(set->drive));
    CLEANUP_FREE char *object = kube_object_ref_text(KUBE_STATEFULSET, set->namespace, set->name);
    manager_report(set->reconciler->manager, REPORT_INFO, object, "%s", reason);
    if (progress && progress->state == SIZES_GROWING) {
        set->awaits_volumes = set->has_state = true;
        set->state = SIZES_GROWING;
        const struct journal_open_operation *open =
            managed_resize_find(set->reconciler->services, set->namespace, set->name);
        set->operation = open ? open->seq : 0;
        sizes_end_problem(set);
    }
}

static bool has_statefulset(void *context, const char *name)
{
    const struct sized_set *set = context;
    return find(set->reconciler, set->namespace, name) != NULL ||
           manager_skips(set->reconciler->manager,
                         &(struct kube_ref){KUBE_STATEFULSET, set->namespace, name});
}

/* Polls quickly at first, then less often. The end of the quiet time is never missed. */
static int64_t next_run_us(const struct sized_set *set, enum sizes_next next)
{
    int64_t now_us = env_boot_us(set->reconciler->services->env);
    int64_t quiet_us = set->changed_us + set->quiet_us;
    int64_t since_us = MAX(set->changed_us, set->lacking_us);
    int64_t poll_us = now_us + MAX(POLL_MIN_US, MIN((now_us - since_us) / 4, POLL_MAX_US));
    if (next == SIZES_NEXT_NOW || set->is_due)
        return now_us;
    if (next == SIZES_NEXT_QUIET)
        return quiet_us;
    return quiet_us > now_us ? MIN(poll_us, quiet_us) : poll_us;
}

static void run_ended(void *context, enum error_code code, const char *sentence)
{
    struct sized_set *set = context;
    struct sizes_reconciler *reconciler = set->reconciler;
    /* A controller that has lost the leadership reports nothing, and leaves the operation open for the next
     * leader. */
    bool leads = manager_may_reconcile(reconciler->manager);
    enum sizes_next next = leads ? sizes_report_run(set, code, sentence) : SIZES_NEXT_POLL;
    if (leads && code == ERROR_NONE && !set->problem)
        sizes_end_problem(set);
    drive_free(STEAL(set->drive));
    /* With a conflict, the open steps are those of a GitLabCore or of an abandoned resize. */
    if (leads && code != ERROR_CONFLICT)
        managed_resize_end(reconciler->services, set->namespace, set->name, NULL, NULL);
    make_room(set);
    set->is_waiting = next != SIZES_NEXT_NOTHING;
    if (set->is_waiting || set->is_due)
        loop_wake_at(reconciler->loop, set->key, next_run_us(set, next));
    else if (!set->sizes)
        retire(set);
    manager_check_once(reconciler->manager);
}

static void handle(void *context, const char *key)
{
    struct sizes_reconciler *reconciler = context;
    struct sized_set *set = NULL;
    HASH_FIND_STR(reconciler->sets, key, set);
    if (!set)
        return;
    if (set->drive) {
        set->is_due = true;
        return;
    }
    if (!has_work(set)) {
        retire(set);
        return;
    }
    /* `resume` and the end of the first list enqueue it again. */
    if (!manager_may_reconcile(reconciler->manager) || (!reconciler->has_listed && !set->has_backup))
        return;
    int64_t now_us = env_boot_us(reconciler->services->env);
    str_replace(&set->quiet_version, now_us >= set->changed_us + set->quiet_us ? set->version : NULL);
    const struct journal_open_operation *open =
        managed_resize_find(reconciler->services, set->namespace, set->name);
    str_replace(&set->open_from, open ? open->come_from : NULL);
    str_replace(&set->open_to, open ? open->go_to : NULL);
    set->is_due = false;
    set->is_busy = true;
    reconciler->busy++;
    set->drive = managed_resize_start(
        reconciler->manager,
        (struct drive_options){.converge = {.namespace = set->namespace,
                                            .name = set->name,
                                            .mode = reconciler->options.only_claims
                                                        ? CONVERGE_MODE_DECLARED_CLAIMS
                                                        : CONVERGE_MODE_DECLARED,
                                            .caller = CALLER_CONTROLLER,
                                            .quiet_version = set->quiet_version,
                                            .open_from = set->open_from,
                                            .open_to = set->open_to,
                                            .origin = set->origin,
                                            .waited_us = set->lacking_us ? now_us - set->lacking_us : 0},
                               .has_statefulset = has_statefulset,
                               .looks = note_wait,
                               .applied = note_applied,
                               .retries = sizes_report_retries,
                               .ended = run_ended,
                               .context = set});
}

/* --- the watch --- */

static void take_change(struct sized_set *set, const cJSON *object)
{
    const struct sizes_reconciler *reconciler = set->reconciler;
    const char *sizes = kube_object_annotation(object, SIZES_ANNOTATION);
    bool is_helms = kube_object_annotation(object, "meta.helm.sh/release-name") != NULL;
    if (!str_equal(sizes, set->sizes)) {
        set->lacking_us = 0;
        str_replace(&set->sizes_before, set->sizes);
    }
    set->is_withdrawn |= set->sizes && !sizes;
    str_replace(&set->sizes, sizes);
    set->changed_us = env_boot_us(reconciler->services->env);
    int64_t default_us = is_helms ? HELM_QUIET_US : QUIET_US;
    set->quiet_us = reconciler->options.quiet_us >= 0 ? reconciler->options.quiet_us : default_us;
    enqueue(set);
}

static void object_seen(void *context, const cJSON *object)
{
    struct sizes_reconciler *reconciler = context;
    if (!kube_object_namespace(object) || !kube_object_name(object))
        return;
    struct sized_set *set = find_or_add(reconciler, kube_object_namespace(object), kube_object_name(object));
    const char *cause = kube_object_annotation(object, CHANGE_CAUSE_ANNOTATION);
    sizes_record_deployment(set, object, cause);
    str_replace(&set->cause, cause);
    set->list_number = reconciler->list_number;
    set->is_recreated = kube_object_annotation(object, STEP_ANNOTATION) != NULL;
    set->is_terminating = kube_object_is_deleting(object);
    set->is_orphaning = kube_object_has_finalizer(object, "orphan");
    set->is_ignored = kube_object_label(object, reconciler->options.ignored_label) != NULL;
    if (!str_equal(set->uid, kube_object_uid(object))) {
        str_replace(&set->uid, kube_object_uid(object));
        set->new_until_us = reconciler->has_listed ? env_boot_us(reconciler->services->env) + NEW_US : 0;
    }
    if (!kube_object_annotation(object, SIZES_ANNOTATION) && !has_work(set) && !set->version)
        return;
    CLEANUP_FREE char *version = sizes_version(object);
    if (!str_equal(version, set->version)) {
        str_replace(&set->version, version);
        take_change(set, object);
    } else if (set->sizes && !set->problem) {
        /* A new pod, and so a new PVC with the template's size, shows in the StatefulSet's status. A run that
         * failed keeps its back-off, because its own writes come back through the watch too. */
        loop_wake_at(reconciler->loop, set->key, env_boot_us(reconciler->services->env) + POLL_MIN_US);
    }
}

static void take_absence(struct sized_set *set)
{
    set->list_number = 0;
    set->new_until_us = 0;
    set->is_withdrawn = set->is_terminating = false;
    free(STEAL(set->sizes));
    free(STEAL(set->version));
    enqueue(set);
}

static void object_deleted(void *context, const cJSON *object)
{
    struct sized_set *set =
        find(context, kube_object_namespace(object) ?: "", kube_object_name(object) ?: "");
    if (set)
        take_absence(set);
}

static void list_begun(void *context)
{
    struct sizes_reconciler *reconciler = context;
    reconciler->list_number++;
}

static void list_ended(void *context)
{
    struct sizes_reconciler *reconciler = context;
    reconciler->has_listed = true;
    for (struct sized_set *set = reconciler->sets; set; set = set->hh.next)
        if (set->list_number != reconciler->list_number)
            take_absence(set);
        else if (set->is_due)
            enqueue(set);
}

static void watch_changed(void *context, enum kube_watch_state state, const char *reason)
{
    struct sizes_reconciler *reconciler = context;
    if (state == KUBE_WATCH_STALE && reason && !str_equal(reconciler->watch_problem, reason))
        manager_report(reconciler->manager, REPORT_WARNING, NULL,
                       "Cannot watch StatefulSets, which needs the chart value resizeStatefulSets, or "
                       "/usr/share/neoset/resize/rbac.yaml; retrying: %s",
                       reason);
    if (state != KUBE_WATCH_LISTING)
        str_replace(&reconciler->watch_problem, state == KUBE_WATCH_STALE ? reason : NULL);
    manager_check_once(reconciler->manager);
}

/* A new leader finds a deleted StatefulSet by its backup, and recreates it at once. */
static bool takes_backup(void *context, const cJSON *backup)
{
    if (!kube_object_annotation(backup, BACKUP_FOR_SIZES))
        return false;
    struct sized_set *set =
        find_or_add(context, kube_object_namespace(backup), kube_object_name(backup_manifest(backup)));
    set->has_backup = true;
    if (!set->uid)
        set->uid = xstrdup(kube_object_label(backup, BACKUP_LABEL));
    if (!set->drive)
        enqueue(set);
    return true;
}

/* A PVC may still be retained for sizes that were withdrawn before this process started. Only the PVC then
 * shows that its StatefulSet needs a cleanup. */
static void sees_claim(void *context, const cJSON *claim)
{
    if (!retention_declared_sizes(claim) || !kube_object_namespace(claim))
        return;
    struct sized_set *set = find_or_add(context, kube_object_namespace(claim),
                                        kube_object_annotation(claim, RETENTION_ANNOTATION));
    set->has_retained = true;
    /* A run that failed keeps its back-off. The first list enqueues a StatefulSet that it has yet to show. */
    if ((set->list_number || set->reconciler->has_listed) && !set->drive && !set->is_waiting)
        enqueue(set);
}

/* --- for the manager --- */

static void resume(void *context)
{
    struct sizes_reconciler *reconciler = context;
    for (struct sized_set *set = reconciler->sets; set; set = set->hh.next)
        if (has_work(set))
            enqueue(set);
}

static void wake(void *context, const struct kube_ref *object)
{
    struct sizes_reconciler *reconciler = context;
    const char *watched = reconciler->services->namespace;
    if (object->resource != KUBE_STATEFULSET || (watched && !str_equal(watched, object->namespace)))
        return;
    struct sized_set *set = find_or_add(reconciler, object->namespace, object->name);
    if (set->drive)
        drive_wake(set->drive);
    else
        enqueue(set);
}

/* A missing permission must not make a controller unready that also reconciles NeoSets. */
static bool is_ready(void *context, const char **ret_why)
{
    const struct sizes_reconciler *reconciler = context;
    if (!reconciler->options.only_claims || kube_watch_is_fresh(reconciler->watch))
        return true;
    *ret_why = reconciler->watch_problem ?: "listing StatefulSets";
    return false;
}

static bool is_quiet(void *context)
{
    const struct sizes_reconciler *reconciler = context;
    for (const struct sized_set *set = reconciler->sets; set; set = set->hh.next)
        if ((set->drive || set->is_due || (set->is_waiting && !set->problem)) &&
            !manager_skips(reconciler->manager,
                           &(struct kube_ref){KUBE_STATEFULSET, set->namespace, set->name}))
            return false;
    return kube_watch_is_fresh(reconciler->watch);
}

static char *failure(void *context)
{
    const struct sizes_reconciler *reconciler = context;
    for (const struct sized_set *set = reconciler->sets; set; set = set->hh.next)
        if (set->problem)
            return xasprintf("StatefulSet %s: %s", set->key, set->problem);
    return NULL;
}

static const char *trouble(void *context)
{
    const struct sizes_reconciler *reconciler = context;
    return reconciler->watch_problem;
}

static void reconciler_free(void *context)
{
    struct sizes_reconciler *reconciler = context;
    FREE_TABLE(reconciler->sets, set_free);
    kube_watch_stop(reconciler->watch);
    loop_free(reconciler->loop);
    free(reconciler->watch_problem);
    free(reconciler);
}

void sizes_reconciler_add(struct manager *manager, struct abandoned *abandoned,
                          const struct sizes_options *options)
{
    static const struct reconciler_ops ops = {.resume = resume,
                                              .wake = wake,
                                              .is_ready = is_ready,
                                              .is_quiet = is_quiet,
                                              .failure = failure,
                                              .trouble = trouble,
                                              .write_metrics = sizes_write_metrics,
                                              .free = reconciler_free};
    static const struct kube_watch_callbacks callbacks = {.list_begin = list_begun,
                                                          .list_end = list_ended,
                                                          .object = object_seen,
                                                          .deleted = object_deleted,
                                                          .state = watch_changed};
    const struct manager_services *services = manager_services(manager);
    struct sizes_reconciler *reconciler = xcalloc(1, sizeof(*reconciler));
    *reconciler = (struct sizes_reconciler){.manager = manager, .services = services, .options = *options};
    reconciler->loop = manager_loop_make(manager, KUBE_STATEFULSET, handle, reconciler);
    loop_set_room(reconciler->loop, has_room);
    const struct kube_watch_spec spec = {
        .resource = KUBE_STATEFULSET, .namespace = services->namespace, .metadata_only = true};
    reconciler->watch = kube_watch_start(services->client, &spec, &callbacks, reconciler);
    if (!options->only_claims)
        abandoned_offer_to(abandoned, (struct abandoned_taker){takes_backup, sees_claim, reconciler});
    manager_add(manager, &ops, reconciler);
}
