/* SPDX-License-Identifier: Apache-2.0 */
#include "control/manager/skipped.h"

#include "base/sha256.h"
#include "base/time_text.h"
#include "control/manager/internal.h"
#include "control/manager/metrics.h"
#include "control/manager/notice.h"
#include "control/manager/object_metrics.h"
#include "env/blame.h"
#include "kube/object.h"
#include "kube/watch_filter.h"

#define CHECK_US (5 * US_PER_S)
#define READ_TIMEOUT_US (10 * US_PER_S)
#define BACKOFF_MIN_US (30 * US_PER_S)
#define BACKOFF_MAX_US (3600 * US_PER_S)
/* After so long without a crash, the kubelet restarts a container without a back-off. */
#define UPTIME_US (600 * US_PER_S)
/* An unchanged object is retried because the cause of its crash may have passed. The retries are limited
 * because each one that crashes interrupts the work on all other objects. */
enum { RETRIES_WITHOUT_EDIT = 2 };

bool manager_skips(const struct manager *manager, const struct kube_ref *object)
{
    const struct suspect *suspect = crashes_find(manager, object);
    return suspect && suspect->state != SUSPECT_SERVED;
}

bool manager_hides(const struct manager *manager, const struct kube_ref *object)
{
    const struct suspect *suspect = crashes_find(manager, object);
    return suspect && suspect->state == SUSPECT_SKIPPED;
}

struct suspect *skipped_next(const struct manager *manager, const char *namespace,
                             const struct suspect *previous)
{
    for (struct suspect *each = previous ? previous->next : manager->suspects; each; each = each->next)
        if (each->state != SUSPECT_SERVED && str_equal(each->namespace, namespace))
            return each;
    return NULL;
}

static int64_t earliest_retry_us(const struct suspect *suspect)
{
    int64_t backoff_us = BACKOFF_MIN_US;
    for (int64_t crashes = 2; crashes < suspect->crashes && backoff_us < BACKOFF_MAX_US; crashes++)
        backoff_us = MIN(4 * backoff_us, BACKOFF_MAX_US);
    return suspect->since_us + backoff_us;
}

static bool is_only_suspect(const struct suspect *suspect)
{
    return suspect->manager->suspects == suspect && !suspect->next;
}

/* Whether a retry needs no ten minutes of uptime. If only one object is blamed, its first retry risks a third
 * crash in a row, which costs only 20 s of the kubelet's back-off. Each further crash doubles that, up to
 * five minutes. */
static bool is_cheap_to_retry(const struct suspect *suspect)
{
    return is_only_suspect(suspect) && suspect->crashes == 2;
}

/* --- reports --- */

void skipped_add_dependent(struct suspect *suspect, const char *name, const char *uid)
{
    if (!json_get(suspect->dependents, name))
        suspect->announce_boot_us = 0;
    json_set_str(suspect->dependents, name, uid ?: "");
}

static char *describe_retry(const struct suspect *suspect)
{
    char retry[TIME_TEXT_SIZE];
    time_format_seconds(earliest_retry_us(suspect), retry);
    bool retries_by_itself = suspect->retries < RETRIES_WITHOUT_EDIT;
    if (retries_by_itself && is_cheap_to_retry(suspect))
        return xasprintf("It tries again at %s.", retry);
    return xasprintf("%s, change the spec or an annotation of %s %s. That takes effect no earlier than %s.",
                     retries_by_itself
                         ? "It retries one skipped object for each ten minutes of uptime. To try sooner"
                         : "To try again",
                     kube_resource_id(suspect->resource), suspect->name, retry);
}

static char *describe(const struct suspect *suspect)
{
    CLEANUP_FREE char *next = describe_retry(suspect);
    return xasprintf(
        "neoset-controller neither repairs nor updates this object, because it crashed %lld times "
        "while working on %s. This is a bug; please report it with the controller's log. %s",
        (long long)suspect->crashes, suspect->blame, next);
}

static void announce_on(const struct suspect *suspect, struct event_subject subject)
{
    CLEANUP_FREE char *message = describe(suspect);
    struct notice notice = {.kind = NOTICE_STALL,
                            .scope = SKIPPED_REASON,
                            .subject = subject,
                            .reason = SKIPPED_REASON,
                            .message = message,
                            .is_logged = true};
    if (suspect->state == SUSPECT_SERVED) {
        notice_end_problems(suspect->manager,
                            &(struct kube_ref){subject.resource, subject.namespace, subject.name}, NULL);
        notice = (struct notice){.kind = NOTICE_PROGRESS,
                                 .subject = subject,
                                 .reason = SKIPPED_END_REASON,
                                 .message = "neoset-controller no longer skips this object."};
    }
    notice_announce(suspect->manager, &notice);
}

static void announce(struct suspect *suspect)
{
    suspect->announce_boot_us = env_boot_us(suspect->manager->services.env) + SKIPPED_REPEAT_US;
    announce_on(suspect, (struct event_subject){suspect->resource, suspect->namespace, suspect->name,
                                                kube_object_uid(suspect->object)});
    JSON_EACH (uid, suspect->dependents)
        announce_on(suspect,
                    (struct event_subject){KUBE_NEOSET, suspect->namespace, uid->string, uid->valuestring});
}

static void log_state(const struct suspect *suspect)
{
    CLEANUP_FREE char *object = kube_object_ref_text(suspect->resource, suspect->namespace, suspect->name);
    CLEANUP_FREE char *message = describe(suspect);
    if (suspect->state == SUSPECT_SKIPPED)
        manager_report(suspect->manager, REPORT_ERROR, object, SKIPPED_REASON ": %s", message);
    else if (suspect->state == SUSPECT_RETURNING)
        manager_report(suspect->manager, REPORT_INFO, object, "no longer skipped; trying again");
}

static void write_metrics(void *context, struct buf *text)
{
    const struct manager *manager = context;
    metrics_describe(text, "neoset_object_skipped", "gauge",
                     "1 for an object that this replica skips, because it kept crashing on it.");
    for (const struct suspect *each = manager->suspects; each; each = each->next) {
        if (each->state != SUSPECT_SKIPPED)
            continue;
        buf_add_text(text, "neoset_object_skipped");
        object_metrics_add_label(text, '{', "kind", kube_resource_id(each->resource));
        object_metrics_add_label(text, ',', "namespace", each->namespace);
        object_metrics_add_label(text, ',', "name", each->name);
        buf_add_text(text, "} 1\n");
    }
}

static char *failure(void *context)
{
    const struct manager *manager = context;
    for (const struct suspect *each = manager->suspects; each; each = each->next)
        if (each->state == SUSPECT_SKIPPED)
            return xasprintf("%s is skipped, because it kept crashing the controller", each->blame);
    return NULL;
}

static bool is_quiet(void *context)
{
    const struct manager *manager = context;
    for (const struct suspect *each = manager->suspects; each; each = each->next)
        if (each->state == SUSPECT_RETURNING || each->call)
            return false;
    return true;
}

/* --- trying again --- */

/* Changes with the spec, with a user's annotations, and on deletion. object may be NULL. */
static char *fingerprint_of(const cJSON *object)
{
    static const char *const fields[] = {"deletionTimestamp", "generation", "uid"};
    const cJSON *metadata = json_get(object, "metadata");
    CLEANUP_JSON cJSON *parts = json_new_array();
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
        if (json_get(metadata, fields[i]))
            json_append_item(parts, json_copy(json_get(metadata, fields[i])));
    if (!kube_object_generation(object) && json_get(object, "spec"))
        json_append_item(parts, json_copy(json_get(object, "spec")));
    JSON_EACH (annotation, json_get(metadata, "annotations")) {
        if (str_equal(annotation->string, STEP_ANNOTATION))
            continue;
        json_append_str(parts, annotation->string ?: "");
        json_append_item(parts, json_copy(annotation));
    }
    CLEANUP_FREE char *text = json_print_sorted(parts);
    uint8_t digest[SHA256_SIZE];
    sha256_once(text, strlen(text), digest);
    return hex_encode(digest, sizeof(digest));
}

/* Keeps the fingerprint of the object as it was when it crashed the controller. It is updated until the
 * object is skipped, and then stays. So a later fix shows as a change, even one made between two starts. */
static void observe(struct suspect *suspect, const cJSON *object)
{
    json_delete(suspect->object);
    suspect->object = object ? json_copy(object) : NULL;
    if (suspect->state == SUSPECT_SKIPPED && (suspect->fingerprint || !object))
        return;
    CLEANUP_FREE char *fingerprint = fingerprint_of(object);
    if (str_equal(fingerprint, suspect->fingerprint))
        return;
    str_replace(&suspect->fingerprint, fingerprint);
    crashes_save(suspect->manager);
}

/* Takes the one retry that ten minutes of uptime allow, if it is due. Only a leader takes one: a standby
 * reconciles nothing, so its retries would add up, and all crash it after a failover. */
static bool take_retry_for_uptime(struct manager *manager)
{
    int64_t boot_us = env_boot_us(manager->services.env);
    if (!manager_may_reconcile(manager) || boot_us < manager->next_retry_boot_us)
        return false;
    manager->next_retry_boot_us = boot_us + UPTIME_US;
    return true;
}

/* Counts a retry of an object that has not changed since its last one. Returns false if none is allowed now.
 */
static bool take_retry_without_edit(struct suspect *suspect)
{
    /* Nobody can edit a deleted object, and the pod that caused the crash may be gone by now. So its retries
     * never run out. */
    if (!suspect->object)
        return is_only_suspect(suspect) || take_retry_for_uptime(suspect->manager);
    if (suspect->retries >= RETRIES_WITHOUT_EDIT)
        return false;
    if (!is_cheap_to_retry(suspect) && !take_retry_for_uptime(suspect->manager))
        return false;
    suspect->retries++;
    return true;
}

static void retry_if_due(struct suspect *suspect)
{
    struct manager *manager = suspect->manager;
    int64_t now_us = env_wall_us(manager->services.env);
    CLEANUP_FREE char *fingerprint = fingerprint_of(suspect->object);
    bool is_unchanged = str_equal(fingerprint, suspect->fingerprint);
    if (now_us < earliest_retry_us(suspect))
        return;
    if (is_unchanged && !take_retry_without_edit(suspect))
        return;
    suspect->state = SUSPECT_RETURNING;
    suspect->since_us = now_us;
    str_replace(&suspect->fingerprint, fingerprint);
    crashes_save(manager);
    log_state(suspect);
    kube_watch_filter_relist(kube_client_watch_filter(manager->services.client));
    /* As under a new leader, the deadlines that have passed meanwhile get more time. */
    manager_resync(manager);
}

static void object_read(void *context, const struct kube_answer *answer)
{
    struct suspect *suspect = context;
    struct manager *manager = suspect->manager;
    suspect->call = NULL;
    bool is_absent = answer->http == 404 && str_equal(answer->reason, "NotFound");
    if (is_absent || answer->outcome == KUBE_OK)
        observe(suspect, is_absent ? NULL : answer->body);
    if (is_absent || suspect->object)
        retry_if_due(suspect);
    if (suspect->state == SUSPECT_SKIPPED && manager_may_reconcile(manager) &&
        env_boot_us(manager->services.env) >= suspect->announce_boot_us)
        announce(suspect);
    manager_check_once(manager);
}

static void serve(struct suspect *suspect)
{
    struct manager *manager = suspect->manager;
    suspect->state = SUSPECT_SERVED;
    announce(suspect);
    manager_wake(manager, &(struct kube_ref){suspect->resource, suspect->namespace, suspect->name});
    manager_resume(manager);
    manager_check_once(manager);
}

/* Polls each skipped object with a GET. A watch would miss a kind that is not watched, and an object that was
 * deleted before this start. */
static void check(void *context)
{
    struct manager *manager = context;
    struct kube_client *client = manager->services.client;
    manager->suspects_timer = env_timer_start(manager->services.env, CHECK_US, check, manager);
    for (struct suspect *each = manager->suspects; each; each = each->next) {
        if (each->state == SUSPECT_SKIPPED && !each->call) {
            CLEANUP_FREE char *path = kube_path(each->resource, each->namespace, each->name, NULL);
            each->call = kube_get(client, path, READ_TIMEOUT_US, object_read, each);
        } else if (each->state == SUSPECT_RETURNING && manager_may_reconcile(manager) &&
                   !kube_watch_filter_is_listing(kube_client_watch_filter(client))) {
            serve(each);
        }
    }
}

/* --- watches --- */

/* A crash on a pod or a revision is blamed on its workload. Its siblings are alike, and each would otherwise
 * cost two crashes before it is skipped. */
static struct kube_ref workload_or_self(enum kube_resource resource, const cJSON *object)
{
    static const enum kube_resource workloads[] = {KUBE_NEOSET, KUBE_STATEFULSET};
    const char *namespace = kube_object_namespace(object), *name = kube_object_name(object);
    const cJSON *owner =
        resource == KUBE_POD || resource == KUBE_REVISION ? kube_object_controller(object) : NULL;
    const char *owner_name = json_str(owner, "name");
    /* Any client can write any owner name, because the API server does not validate it. So it is trusted only
     * if the object's own name, which is validated, begins with it. */
    bool is_named_after = name && owner_name && *owner_name && str_starts_with(name, owner_name);
    for (size_t i = 0; is_named_after && i < ARRAY_SIZE(workloads); i++)
        if (str_equal(json_str(owner, "kind"), kube_resource_id(workloads[i])))
            return (struct kube_ref){workloads[i], namespace, owner_name};
    return (struct kube_ref){resource, namespace, name};
}

static bool pass(void *context, enum kube_resource resource, const cJSON *object, kube_watch_deliver *deliver,
                 void *owner)
{
    const struct kube_ref blamed = workload_or_self(resource, object);
    bool is_self = blamed.resource == resource;
    struct suspect *suspect = crashes_find(context, &blamed);
    if (suspect && is_self)
        observe(suspect, object);
    if (suspect && suspect->state == SUSPECT_SKIPPED)
        return false;
    BLAME_SCOPE(is_self
                    ? kube_object_ref_text(resource, blamed.namespace, blamed.name ?: "")
                    : xasprintf("%s/%s/%s (%s %s)", kube_resource_id(blamed.resource), blamed.namespace ?: "",
                                blamed.name, kube_resource_id(resource), kube_object_name(object)));
    deliver(owner, object);
    return true;
}

static void skipped_free(void *context)
{
    struct manager *manager = context;
    kube_client_watch_filter(manager->services.client)->pass = NULL;
    env_timer_cancel(manager->services.env, &manager->suspects_timer);
    crashes_free(manager);
}

void skipped_add(struct manager *manager)
{
    static const struct reconciler_ops ops = {
        .is_quiet = is_quiet, .failure = failure, .write_metrics = write_metrics, .free = skipped_free};
    manager_add(manager, &ops, manager);
    if (!manager->options.journal_path)
        return;
    struct kube_watch_filter *filter = kube_client_watch_filter(manager->services.client);
    filter->pass = pass;
    filter->context = manager;
    manager->next_retry_boot_us = env_boot_us(manager->services.env) + UPTIME_US;
    crashes_load(manager);
    for (const struct suspect *each = manager->suspects; each; each = each->next)
        log_state(each);
    if (manager->suspects)
        check(manager);
}
