/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/abandoned.h"

#include "base/time_text.h"
#include "control/manager/event.h"
#include "control/manager/notice.h"
#include "kube/object.h"
#include "volume/backup.h"
#include "volume/leftover.h"
#include "volume/managed.h"

#include <utlist.h>

#define CHECK_US (5 * US_PER_S)
#define READ_US (10 * US_PER_S)

/* The state of the StatefulSet that a backup holds. PRESENT: the original exists, or one is terminating.
 * AWAY: there is none. MADE_AGAIN: it exists with a new uid. CHANGED: the original has a newer spec. */
enum presence { PRESENT, CHANGED, AWAY, MADE_AGAIN };

struct kept_manifest {
    struct abandoned *abandoned;
    char *namespace, *revision; /* the ControllerRevision */
    char *name, *uid;           /* the StatefulSet in the backup */
    int64_t generation;         /* and its generation */
    char *failure;              /* the last one that was logged */
    enum presence presence;
    int64_t since_boot_us; /* when `presence` last changed */
    struct env_timer *timer;
    struct kube_call *call;
    struct drive *drive; /* not NULL while the resize is being resumed */
    bool is_gone;        /* the backup is gone; free this once `drive` has ended */
    uint32_t mark;       /* the number of the latest list when the backup was last seen */
    struct kept_manifest *prev, *next;
};

struct abandoned {
    struct manager *manager;
    const struct manager_services *services;
    int64_t after_us;
    struct kept_manifest *backup;
    struct abandoned_taker taker;
    struct leftovers *leftovers;
};

static void check(void *context);

static void kept_free(struct kept_manifest *backup)
{
    struct abandoned *abandoned = backup->abandoned;
    DL_DELETE(abandoned->backup, backup);
    env_timer_cancel(abandoned->services->env, &backup->timer);
    kube_call_cancel(abandoned->services->client, &backup->call);
    drive_free(backup->drive);
    char *const texts[] = {backup->namespace, backup->revision, backup->name, backup->uid, backup->failure};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        free(texts[i]);
    free(backup);
}

static struct kept_manifest *find(const struct abandoned *abandoned, const char *namespace,
                                  const char *revision)
{
    for (struct kept_manifest *backup = abandoned->backup; backup; backup = backup->next)
        if (str_equal(backup->namespace, namespace) && str_equal(backup->revision, revision))
            return backup;
    return NULL;
}

static void check_after(struct kept_manifest *backup, int64_t delay_us)
{
    struct env *env = backup->abandoned->services->env;
    env_timer_cancel(env, &backup->timer);
    backup->timer = env_timer_start(env, delay_us, check, backup);
}

static void forget(struct kept_manifest *backup)
{
    backup->is_gone = true;
    if (!backup->drive)
        kept_free(backup);
}

void abandoned_offer_to(struct abandoned *abandoned, struct abandoned_taker taker)
{
    abandoned->taker = taker;
}

void abandoned_claim_seen(const struct abandoned *abandoned, const cJSON *claim)
{
    leftovers_claim_seen(abandoned->leftovers, claim);
    if (abandoned->taker.sees_claim)
        abandoned->taker.sees_claim(abandoned->taker.context, claim);
}

void abandoned_seen(struct abandoned *abandoned, const cJSON *revision, uint32_t mark)
{
    const cJSON *manifest = backup_manifest(revision);
    bool is_of_resize =
        manifest && !kube_object_annotation(revision, BACKUP_ADOPTED_BY) && kube_object_namespace(revision);
    bool is_taken = is_of_resize && abandoned->taker.takes_backup &&
                    abandoned->taker.takes_backup(abandoned->taker.context, revision);
    bool is_ours = is_of_resize && !is_taken && abandoned->after_us > 0;
    struct kept_manifest *backup =
        find(abandoned, kube_object_namespace(revision), kube_object_name(revision));
    if (backup && is_ours) {
        backup->mark = mark;
        backup->is_gone = false;
        backup->generation = kube_object_generation(manifest);
    } else if (backup) {
        forget(backup);
    }
    if (backup || !is_ours)
        return;
    backup = xcalloc(1, sizeof(*backup));
    backup->mark = mark;
    backup->abandoned = abandoned;
    backup->generation = kube_object_generation(manifest);
    backup->namespace = xstrdup(kube_object_namespace(revision));
    backup->revision = xstrdup(kube_object_name(revision));
    backup->name = xstrdup(kube_object_name(manifest));
    backup->uid = xstrdup(kube_object_label(revision, BACKUP_LABEL));
    DL_APPEND(abandoned->backup, backup);
    /* Most backups are deleted before this check, because their resize is still running. */
    check_after(backup, CHECK_US);
}

void abandoned_gone(struct abandoned *abandoned, const cJSON *revision)
{
    leftovers_revision_gone(abandoned->leftovers, revision);
    struct kept_manifest *backup =
        find(abandoned, kube_object_namespace(revision), kube_object_name(revision));
    if (backup)
        forget(backup);
}

void abandoned_sweep(struct abandoned *abandoned, uint32_t mark)
{
    struct kept_manifest *backup = NULL, *next = NULL;
    DL_FOREACH_SAFE (abandoned->backup, backup, next) {
        if (backup->mark != mark)
            forget(backup);
    }
}

static enum presence presence_of(const struct kept_manifest *backup, const cJSON *set)
{
    if (!set)
        return AWAY;
    if (kube_object_is_deleting(set))
        return PRESENT;
    if (!str_equal(kube_object_uid(set), backup->uid))
        return MADE_AGAIN;
    return kube_object_generation(set) > backup->generation ? CHANGED : PRESENT;
}

static void note_presence(struct kept_manifest *backup, const cJSON *set)
{
    enum presence presence = presence_of(backup, set);
    if (presence != backup->presence)
        backup->since_boot_us = env_boot_us(backup->abandoned->services->env);
    backup->presence = presence;
}

static bool is_abandoned(const struct kept_manifest *backup)
{
    const struct abandoned *abandoned = backup->abandoned;
    return backup->presence != PRESENT &&
           env_boot_us(abandoned->services->env) - backup->since_boot_us >= abandoned->after_us;
}

static struct event_subject subject_of(const struct kept_manifest *backup)
{
    return (struct event_subject){KUBE_STATEFULSET, backup->namespace, backup->name, backup->uid};
}

static void warn_of_retries(void *context, const char *error)
{
    const struct kept_manifest *backup = context;
    const struct event_subject subject = subject_of(backup);
    managed_resize_warn_of_retries(backup->abandoned->manager, &subject, error);
}

/* Whether the run ended for a cause outside the resize: the controller no longer leads, or the API server
 * does not respond. */
static bool is_in_the_way(enum error_code code)
{
    return code == ERROR_CANCELLED || code == ERROR_UNREACHABLE || code == ERROR_TIMED_OUT;
}

/* A failed resize is retried once it has been abandoned for after_us again. If the API server was unreachable
 * or leadership was lost, it is retried at the next check. */
static void ended(void *context, enum error_code code, const char *sentence)
{
    struct kept_manifest *backup = context;
    struct abandoned *abandoned = backup->abandoned;
    bool is_done = code == ERROR_NONE;
    if (!is_done && !manager_may_reconcile(abandoned->manager))
        code = ERROR_CANCELLED;
    bool is_let_go = code == ERROR_CANCELLED;
    const char *said =
        is_let_go ? "this controller lost leadership or is stopping; the next leader resumes the resize"
                  : sentence;
    CLEANUP_FREE char *object = kube_object_ref_text(KUBE_STATEFULSET, backup->namespace, backup->name);
    if (!str_equal(said, backup->failure))
        manager_report(abandoned->manager, is_done || is_let_go ? REPORT_INFO : REPORT_ERROR, object, "%s",
                       said);
    str_replace(&backup->failure, is_let_go ? NULL : said);
    if (!is_done && !is_in_the_way(code))
        notice_announce(abandoned->manager, &(struct notice){.kind = NOTICE_WARNING,
                                                             .subject = subject_of(backup),
                                                             .reason = "ResizeNotResumed",
                                                             .message = said,
                                                             .is_logged = true});
    if (drive_loss(backup->drive))
        notice_announce(abandoned->manager, &(struct notice){.kind = NOTICE_WARNING,
                                                             .subject = subject_of(backup),
                                                             .reason = "PodsLostInResize",
                                                             .message = drive_loss(backup->drive)});
    const char *outcome = is_done ? drive_outcome(backup->drive) : is_let_go ? "cancelled" : "failed";
    managed_resize_end(abandoned->services, backup->namespace, backup->name, outcome,
                       str_equal(outcome, "completed") ? drive_loss(backup->drive) : said);
    drive_free(STEAL(backup->drive));
    if (!is_in_the_way(code))
        backup->since_boot_us = env_boot_us(abandoned->services->env);
    manager_check_once(abandoned->manager);
    if (is_done || backup->is_gone)
        kept_free(backup);
    else
        check_after(backup, CHECK_US);
}

static void begin(struct kept_manifest *backup)
{
    struct abandoned *abandoned = backup->abandoned;
    CLEANUP_FREE char *object = kube_object_ref_text(KUBE_STATEFULSET, backup->namespace, backup->name);
    static const char *const findings[] = {
        [CHANGED] = "and the StatefulSet has changed since; deleting",
        [AWAY] = "and the StatefulSet is absent; checking whether to recreate it from",
        [MADE_AGAIN] = "after the StatefulSet was recreated; finishing it from",
    };
    if (!backup->failure)
        manager_report(abandoned->manager, REPORT_WARNING, object,
                       "resize was abandoned %s ControllerRevision %s", findings[backup->presence],
                       backup->revision);
    backup->drive = managed_resize_start(
        abandoned->manager,
        (struct drive_options){
            .converge = {.namespace = backup->namespace, .name = backup->name, .mode = CONVERGE_MODE_FINISH},
            .retries = warn_of_retries,
            .ended = ended,
            .context = backup});
}

/* The StatefulSet's state alone decides whether the resize must be resumed. */
static void set_read(void *context, const struct kube_answer *answer)
{
    struct kept_manifest *backup = context;
    backup->call = NULL;
    bool is_absent = answer->http == 404 && str_equal(answer->reason, "NotFound");
    if (!is_absent && (answer->outcome != KUBE_OK || !answer->body)) {
        CLEANUP_FREE char *object = kube_object_ref_text(KUBE_STATEFULSET, backup->namespace, backup->name);
        CLEANUP_FREE char *sentence =
            kube_answer_sentence(answer, "cannot get the StatefulSet to resume its resize");
        manager_report(backup->abandoned->manager, REPORT_WARNING, object, "%s", sentence);
        check_after(backup, CHECK_US);
        return;
    }
    note_presence(backup, is_absent ? NULL : answer->body);
    if (is_abandoned(backup))
        begin(backup);
    else
        check_after(backup, CHECK_US);
}

static void check(void *context)
{
    struct kept_manifest *backup = context;
    struct abandoned *abandoned = backup->abandoned;
    backup->timer = NULL;
    if (!manager_may_reconcile(abandoned->manager)) {
        check_after(backup, CHECK_US);
        return;
    }
    CLEANUP_FREE char *path = kube_path(KUBE_STATEFULSET, backup->namespace, backup->name, NULL);
    backup->call = kube_get(abandoned->services->client, path, READ_US, set_read, backup);
}

static void on_wake(void *context, const struct kube_ref *object)
{
    const struct abandoned *abandoned = context;
    if (object->resource != KUBE_STATEFULSET)
        return;
    for (struct kept_manifest *backup = abandoned->backup; backup; backup = backup->next) {
        if (backup->drive && str_equal(backup->namespace, object->namespace) &&
            str_equal(backup->name, object->name)) {
            drive_wake(backup->drive);
            return;
        }
    }
}

static void abandoned_free(void *context)
{
    struct abandoned *abandoned = context;
    while (abandoned->backup)
        kept_free(abandoned->backup);
    free(abandoned);
}

struct abandoned *abandoned_add(struct manager *manager, int64_t after_us)
{
    static const struct reconciler_ops ops = {.wake = on_wake, .free = abandoned_free};
    struct abandoned *abandoned = xcalloc(1, sizeof(*abandoned));
    *abandoned =
        (struct abandoned){.manager = manager, .services = manager_services(manager), .after_us = after_us};
    manager_add(manager, &ops, abandoned);
    abandoned->leftovers = leftovers_add(manager, after_us);
    return abandoned;
}
