/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/leftover.h"

#include "base/time_text.h"
#include "kube/object.h"
#include "volume/backup.h"
#include "volume/managed.h"
#include "volume/retention.h"

#include <utlist.h>

/* The wait also separates the retries of a failed run, so it must not shrink with a tiny after_us. */
#define WAIT_MIN_US (5 * US_PER_S)

/* A StatefulSet with PVCs that a resize gave the Namespace as an owner. */
struct leftover {
    struct leftovers *all;
    char *namespace, *name;
    cJSON *claims; /* those PVCs, by name */
    struct env_timer *timer;
    struct drive *drive;
    struct leftover *next;
};

struct leftovers {
    struct manager *manager;
    const struct manager_services *services;
    int64_t after_us;
    struct leftover *sets;
};

static void start_run(void *context);

static void leftover_free(struct leftover *set)
{
    env_timer_cancel(set->all->services->env, &set->timer);
    drive_free(set->drive);
    json_delete(set->claims);
    free(set->namespace);
    free(set->name);
    free(set);
}

static void restart_wait(struct leftover *set)
{
    struct env *env = set->all->services->env;
    env_timer_cancel(env, &set->timer);
    set->timer = env_timer_start(env, MAX(set->all->after_us, WAIT_MIN_US), start_run, set);
}

static struct leftover *find(const struct leftovers *all, const char *namespace, const char *name)
{
    struct leftover *set = all->sets;
    while (set && !(str_equal(set->namespace, namespace) && str_equal(set->name, name)))
        set = set->next;
    return set;
}

static struct leftover *add(struct leftovers *all, const char *namespace, const char *name)
{
    struct leftover *set = xcalloc(1, sizeof(*set));
    *set = (struct leftover){
        .all = all, .namespace = xstrdup(namespace), .name = xstrdup(name), .claims = json_new_object()};
    LL_PREPEND(all->sets, set);
    return set;
}

static bool has_operation(const struct leftovers *all, const char *namespace, const char *name)
{
    return journal_open_operation_find(all->services->journal, CONVERGE_CLEANUP,
                                       kube_resource_id(KUBE_STATEFULSET), namespace, name) != NULL;
}

static void run_ended(void *context, enum error_code code, const char *sentence)
{
    struct leftover *set = context;
    struct leftovers *all = set->all;
    if (has_operation(all, set->namespace, set->name)) {
        gateway_end_operation(all->services->gateway, CONVERGE_CLEANUP, KUBE_STATEFULSET, set->namespace,
                              set->name, code == ERROR_NONE ? "completed" : "failed", sentence);
        managed_resize_end(all->services, set->namespace, set->name, NULL, NULL);
    }
    drive_free(STEAL(set->drive));
    if (code != ERROR_NONE || set->timer) {
        restart_wait(set);
    } else {
        LL_DELETE(all->sets, set);
        leftover_free(set);
    }
    manager_check_once(all->manager);
}

static void start_run(void *context)
{
    struct leftover *set = context;
    set->timer = NULL;
    if (set->drive || !manager_may_reconcile(set->all->manager)) {
        restart_wait(set);
        return;
    }
    const struct converge_options options = {.mode = CONVERGE_MODE_LEFTOVER,
                                             .caller = CALLER_CONTROLLER,
                                             .namespace = set->namespace,
                                             .name = set->name,
                                             .min_age_us = set->all->after_us};
    set->drive = managed_resize_start(
        set->all->manager, (struct drive_options){.converge = options, .ended = run_ended, .context = set});
}

void leftovers_claim_seen(struct leftovers *leftovers, const cJSON *claim)
{
    const char *namespace = kube_object_namespace(claim), *name = kube_object_name(claim);
    const char *set_name = kube_object_annotation(claim, RETENTION_ANNOTATION);
    if (leftovers->after_us == 0 || !namespace || !name)
        return;
    /* Any client can write the annotation, and its value is used as a StatefulSet's name. So it is trusted
     * only if it is part of the PVC's name, as that of the PVC's StatefulSet always is. */
    if (set_name && *set_name && strstr(name, set_name)) {
        struct leftover *set = find(leftovers, namespace, set_name) ?: add(leftovers, namespace, set_name);
        if (!json_get(set->claims, name)) {
            json_add_bool(set->claims, name, true);
            restart_wait(set);
        }
        return;
    }
    for (struct leftover *set = leftovers->sets; set; set = set->next)
        if (str_equal(set->namespace, namespace))
            json_remove(set->claims, name);
}

void leftovers_revision_gone(struct leftovers *leftovers, const cJSON *revision)
{
    struct leftover *set =
        find(leftovers, kube_object_namespace(revision), kube_object_name(backup_manifest(revision)));
    if (set)
        restart_wait(set);
}

static void wake(void *context, const struct kube_ref *object)
{
    if (object->resource != KUBE_STATEFULSET || !has_operation(context, object->namespace, object->name))
        return;
    struct leftover *set = find(context, object->namespace, object->name);
    if (!set) /* an earlier process died after its last patch */
        restart_wait(add(context, object->namespace, object->name));
    else if (set->drive)
        drive_wake(set->drive);
}

static void leftovers_free(void *context)
{
    struct leftovers *all = context;
    struct leftover *set = NULL, *next = NULL;
    LL_FOREACH_SAFE (all->sets, set, next)
        leftover_free(set);
    free(all);
}

struct leftovers *leftovers_add(struct manager *manager, int64_t after_us)
{
    static const struct reconciler_ops ops = {.wake = wake, .free = leftovers_free};
    struct leftovers *all = xcalloc(1, sizeof(*all));
    *all =
        (struct leftovers){.manager = manager, .services = manager_services(manager), .after_us = after_us};
    manager_add(manager, &ops, all);
    return all;
}
