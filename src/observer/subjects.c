/* SPDX-License-Identifier: Apache-2.0
 *
 * The table of workloads and members, and their schedules. */
#include "observer/internal.h"

#include "base/slab.h"
#include "env/blame.h"
#include "journal/write/notes.h"
#include "kube/pod.h"

#include <utlist.h>

static struct slabs subject_slabs;

static char *key_of(const struct kube_ref *workload, int ordinal)
{
    return xasprintf("%s/%s/%s/%d", kube_resource_id(workload->resource), workload->namespace, workload->name,
                     ordinal);
}

static struct subject *find_key(const struct observer *observer, const char *key)
{
    struct subject *subject = NULL;
    HASH_FIND_STR(observer->subjects, key, subject);
    return subject;
}

struct subject *subject_find(const struct observer *observer, const struct kube_ref *workload, int ordinal)
{
    CLEANUP_FREE char *key = key_of(workload, ordinal);
    return find_key(observer, key);
}

struct subject *subject_need(struct observer *observer, const struct kube_ref *workload, int ordinal)
{
    CLEANUP_FREE char *key = key_of(workload, ordinal);
    struct subject *subject = find_key(observer, key);
    if (subject)
        return subject;
    size_t key_size = strlen(key) + 1;
    subject = slab_alloc(&subject_slabs, sizeof(*subject) + key_size);
    memcpy(subject->key, key, key_size);
    subject->ordinal = ordinal;
    if (ordinal == WORKLOAD_ITSELF) {
        subject->workload = xmalloc(sizeof(*subject->workload));
        *subject->workload = (struct workload){.kind = workload->resource,
                                               .namespace = xstrdup(workload->namespace),
                                               .name = xstrdup(workload->name)};
    } else {
        subject->workload = subject_need(observer, workload, WORKLOAD_ITSELF)->workload;
    }
    DL_APPEND(subject->workload->subjects, subject);
    HASH_ADD_STR(observer->subjects, key, subject);
    return subject;
}

static char *workload_of_pod(const char *pod, int *ret_ordinal)
{
    size_t length = 0;
    return kube_split_ordinal(pod, &length, ret_ordinal) ? xstrndup(pod, length) : NULL;
}

struct subject *subject_find_member(const struct observer *observer, enum kube_resource kind,
                                    const char *namespace, const char *pod)
{
    int ordinal = 0;
    CLEANUP_FREE char *name = observer->sources[kind].is_followed ? workload_of_pod(pod, &ordinal) : NULL;
    return name ? subject_find(observer, &(struct kube_ref){kind, namespace, name}, ordinal) : NULL;
}

struct subject *subject_need_member(struct observer *observer, enum kube_resource kind, const char *namespace,
                                    const char *pod)
{
    int ordinal = 0;
    CLEANUP_FREE char *name = workload_of_pod(pod, &ordinal);
    return name ? subject_need(observer, &(struct kube_ref){kind, namespace, name}, ordinal) : NULL;
}

void subject_free(struct observer *observer, struct subject *subject)
{
    struct workload *workload = subject->workload;
    PRE(observer->subjects && !subject->events);
    queue_remove(observer->notes.queue, subject->key);
    HASH_DEL(observer->subjects, subject);
    DL_DELETE(workload->subjects, subject);
    series_done(&subject->series);
    free(subject->ip);
    slab_free(subject);
    if (workload->subjects)
        return;
    free(workload->namespace);
    free(workload->name);
    free(workload);
}

/* On a full disk, the reserved space is for finishing writes. */
bool observer_may_note(const struct observer *observer)
{
    return observer->is_listed && manager_may_reconcile(observer->manager) &&
           journal_health(observer->journal) == JOURNAL_WELL;
}

int64_t subject_note(const struct observer *observer, const struct subject *subject, const char *action,
                     cJSON *detail)
{
    const struct workload *workload = subject->workload;
    CLEANUP_FREE char *owner = xasprintf("%s/%s", kube_resource_id(workload->kind), workload->name);
    CLEANUP_FREE char *pod =
        subject->ordinal == WORKLOAD_ITSELF ? NULL : xasprintf("%s-%d", workload->name, subject->ordinal);
    json_add_str(detail, HISTORY_OWNER, owner);
    return journal_note(observer->journal,
                        (struct journal_entry){.action = action,
                                               .object = kube_resource_id(pod ? KUBE_POD : workload->kind),
                                               .namespace = workload->namespace,
                                               .name = pod ?: workload->name},
                        detail);
}

void schedule_start(struct observer *observer, struct schedule *schedule, int64_t not_before_boot_us)
{
    int64_t due_us = MAX(queue_next_us(schedule->queue), not_before_boot_us);
    if (due_us == INT64_MAX || (schedule->timer && schedule->timer_boot_us <= due_us))
        return;
    env_timer_cancel(observer->env, &schedule->timer);
    schedule->timer_boot_us = due_us;
    BLAME_SCOPE(NULL);
    schedule->timer = env_timer_start(observer->env, MAX(0, due_us - env_boot_us(observer->env)),
                                      schedule->run, schedule->context);
}

void schedule_add(struct observer *observer, struct schedule *schedule, const struct subject *subject,
                  int64_t boot_us)
{
    queue_add(schedule->queue, subject->key, boot_us);
    schedule_start(observer, schedule, 0);
}

struct subject *schedule_take(const struct observer *observer, struct schedule *schedule)
{
    CLEANUP_FREE char *key = queue_take_due(schedule->queue, env_boot_us(observer->env));
    return key ? find_key(observer, key) : NULL;
}
