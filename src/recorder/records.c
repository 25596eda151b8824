/* SPDX-License-Identifier: Apache-2.0
 *
 * A record is an operation of a StatefulSet that waits for the journal. A leader writes its begin entry at
 * the next reconcile, and its end entry when it has an outcome.
 *
 * A standby collects records too, and writes what its predecessor missed. For example, a rollout completes
 * ten seconds after the leader has died. The standby still has its record when it takes over, and writes
 * it with its true end. */
#include "recorder/internal.h"

#include "neoset/model/observed/waits.h"

#include <utlist.h>

/* On a full disk, a StatefulSet keeps this many. */
enum { RECORDS_MAX = 64 };

/* The static name of a kind that runs until the pods have followed, or NULL. */
static const char *lasting_kind(const char *kind)
{
    if (str_equal(kind, "rollout"))
        return "rollout";
    return str_equal(kind, "scale") ? "scale" : NULL;
}

struct record *record_running(const struct recorded_set *set, const char *kind)
{
    struct record *record = set->records;
    while (record && (record->outcome || !str_equal(record->kind, kind)))
        record = record->next;
    return record;
}

void record_end(struct record *record, const char *outcome, const char *reason, int64_t ended_us)
{
    if (!record)
        return;
    record->outcome = outcome;
    record->reason = reason;
    record->ended_us = ended_us;
}

struct record *record_add(struct recorder *recorder, struct recorded_set *set, const char *kind,
                          cJSON *detail)
{
    int64_t now_us = env_wall_us(recorder->controller.env);
    if (set->is_behind)
        record_end(record_running(set, kind), HISTORY_FOUND, NULL, 0);
    else
        record_end(record_running(set, kind), "superseded",
                   json_get(detail, HISTORY_UNDO) ? "undone" : "replaced", now_us);
    struct record *record = xmalloc(sizeof(*record));
    *record = (struct record){.kind = kind, .detail = detail};
    if (!lasting_kind(kind))
        record_end(record, "completed", NULL,
                   set->is_behind ? json_int64_or(detail, HISTORY_CHANGED_US, 0) : now_us);
    DL_APPEND(set->records, record);
    return record;
}

void record_free(struct recorded_set *set, struct record *record)
{
    DL_DELETE(set->records, record);
    json_delete(record->detail);
    free(record);
}

/* Records are written in order, so an open operation is that of the oldest record of its kind. */
static int64_t open_operation(const struct journal *journal, const struct kube_ref *set, const char *kind)
{
    const struct journal_open_operation *open = journal_open_operation_find(
        journal, kind, kube_resource_id(set->resource), set->namespace, set->name);
    return open ? open->seq : 0;
}

static bool is_open(const struct journal *journal, const struct recorded_set *set,
                    const struct record *record)
{
    const struct record *oldest = set->records;
    while (!str_equal(oldest->kind, record->kind))
        oldest = oldest->next;
    return oldest == record &&
           open_operation(journal, &(struct kube_ref){KUBE_STATEFULSET, set->namespace, set->name},
                          record->kind);
}

void records_trim(struct recorder *recorder, struct recorded_set *set, int64_t before_us)
{
    bool had_other_leader = gateway_has_seen_other_leader(recorder->controller.gateway);
    int count = 0;
    struct record *record = NULL, *next = NULL;
    DL_COUNT(set->records, record, count);
    DL_FOREACH_SAFE (set->records, record, next) {
        bool has_ended_earlier = record->outcome && record->ended_us < before_us;
        bool is_known = had_other_leader && (record->predates_run || has_ended_earlier);
        bool is_excess = count > RECORDS_MAX && record->outcome;
        count--; /* now those after this one */
        if ((is_known || is_excess) && !is_open(recorder->controller.journal, set, record))
            record_free(set, record);
    }
}

/* --- the journal ---------------------------------------------------------------------------------------- */

void records_set_wait(struct journal *journal, const struct kube_ref *set, const char *action)
{
    static const char *const actions[] = {HISTORY_WAIT_PARTITION, HISTORY_WAIT_ON_DELETE};
    const char *object = kube_resource_id(set->resource);
    for (size_t i = 0; i < ARRAY_SIZE(actions); i++) {
        int64_t wait = journal_wait_find(journal, actions[i], object, set->namespace, set->name);
        if (wait && !str_equal(action, actions[i]))
            journal_wait_end(journal, wait, "done");
    }
    if (action)
        journal_wait_begin(
            journal, open_operation(journal, set, "rollout"), action, object, set->namespace, set->name, 0,
            str_equal(action, HISTORY_WAIT_PARTITION) ? "the partition holds the other pods back"
                                                      : "OnDelete updates a pod only when it is deleted");
}

void records_await_replicas(struct recorder *recorder, const struct recorded_set *set,
                            const struct set_group *group)
{
    struct journal *journal = recorder->controller.journal;
    const struct neoset_spec *spec = &group->set->spec;
    const struct outages *outages = &tracking_find(&recorder->controller, group->key)->outages;
    int64_t scale = tracking_open_operation(&recorder->controller, group, "scale");
    if (!scale)
        return;
    EACH (slot, group->pods, group->pod_count) {
        const struct cached_pod *pod = slot->cached;
        int64_t wait = journal_wait_find(journal, WAIT_READY, "Pod", set->namespace, pod->name);
        if (!spec_has_ordinal(spec, pod->ordinal) || !str_equal(pod->owner_uid, set->uid))
            continue;
        if (outage_pod_is_up(pod) && wait)
            journal_wait_end(journal, wait, "done");
        else if (!outage_pod_is_up(pod) && !pod->deleting && !outages_find(outages, pod->ordinal))
            journal_wait_begin(journal, scale, WAIT_READY, "Pod", set->namespace, pod->name, 0,
                               "the new replica is not Ready");
    }
}

static int64_t append_begin(struct journal *journal, struct recorded_set *set, const char *kind,
                            const cJSON *detail)
{
    CLEANUP_FREE char *text = json_print(detail);
    if (str_equal(kind, "rollout"))
        set->noted_number = json_int64_or(json_get(detail, HISTORY_RELEASE), HISTORY_REVISION, 0);
    set->baseline_seq = 0;
    return journal_append(journal, &(struct journal_entry){.kind = JOURNAL_BEGIN,
                                                           .action = kind,
                                                           .object = kube_resource_id(KUBE_STATEFULSET),
                                                           .namespace = set->namespace,
                                                           .name = set->name,
                                                           .detail = text});
}

static void append_late_end(struct journal *journal, int64_t operation, const struct record *record)
{
    CLEANUP_JSON cJSON *detail = json_make("{%s: true}", HISTORY_FOUND);
    if (record->ended_us)
        json_add_int64(detail, HISTORY_ENDED_US, record->ended_us);
    CLEANUP_FREE char *text = json_print(detail);
    journal_append(journal, &(struct journal_entry){.kind = JOURNAL_END,
                                                    .operation = operation,
                                                    .action = record->outcome,
                                                    .reason = record->reason,
                                                    .detail = text});
}

/* Writes a rollout for each revision up to the number `last` that the journal lacks. */
static void write_found(struct recorder *recorder, struct recorded_set *set, int64_t last)
{
    struct journal *journal = recorder->controller.journal;
    for (;;) {
        CLEANUP_JSON cJSON *detail = revisions_next_found(recorder, set, last);
        if (!detail)
            return;
        append_late_end(journal, append_begin(journal, set, "rollout", detail),
                        &(struct record){.outcome = HISTORY_FOUND});
    }
}

static void write_end(struct recorder *recorder, const struct kube_ref *set, const struct record *record)
{
    struct controller *controller = &recorder->controller;
    if (str_equal(record->kind, "rollout"))
        records_set_wait(controller->journal, set, NULL);
    journal_waits_end(controller->journal, open_operation(controller->journal, set, record->kind), WAIT_READY,
                      str_equal(record->outcome, "completed") ? "done" : "dropped");
    if (env_wall_us(controller->env) - record->ended_us < US_PER_S)
        gateway_end_operation(controller->gateway, record->kind, set->resource, set->namespace, set->name,
                              record->outcome, record->reason);
    int64_t operation = open_operation(controller->journal, set, record->kind);
    if (operation)
        append_late_end(controller->journal, operation, record);
}

void records_write(struct recorder *recorder, struct recorded_set *set, const struct set_group *group)
{
    struct journal *journal = recorder->controller.journal;
    const struct kube_ref ref = {KUBE_STATEFULSET, set->namespace, set->name};
    struct record *record = NULL, *next = NULL;
    DL_FOREACH_SAFE (set->records, record, next) {
        bool is_rollout = str_equal(record->kind, "rollout");
        record->predates_run = false;
        if (!open_operation(journal, &ref, record->kind)) {
            if (is_rollout && revisions_include(recorder, set, record->detail))
                write_found(recorder, set,
                            json_int64_or(json_get(record->detail, HISTORY_RELEASE), HISTORY_REVISION, 1) -
                                1);
            append_begin(journal, set, record->kind, record->detail);
        }
        if (!record->outcome)
            continue;
        /* The last pod's outage ends within its rollout. */
        if (group && is_rollout && str_equal(record->outcome, "completed"))
            controller_record_outages(&recorder->controller, group);
        write_end(recorder, &ref, record);
        record_free(set, record);
    }
    const struct cached_revision *update = group ? revisions_update(recorder, set, group) : NULL;
    if (update && !group->set->deleting && !record_running(set, "rollout"))
        write_found(recorder, set, update->number);
}

/* --- earlier runs --------------------------------------------------------------------------------------- */

static bool is_ours(const struct journal_open_operation *operation)
{
    return str_equal(operation->object, kube_resource_id(KUBE_STATEFULSET)) && operation->namespace &&
           lasting_kind(operation->action);
}

static void end_unfollowed(void *context, const struct journal_open_operation *operation)
{
    if (!is_ours(operation) || journal_operation_has_open_step(context, operation->seq))
        return;
    records_set_wait(context, &(struct kube_ref){KUBE_STATEFULSET, operation->namespace, operation->name},
                     NULL);
    journal_waits_end(context, operation->seq, WAIT_READY, "dropped");
    append_late_end(
        context, operation->seq,
        &(struct record){.outcome = HISTORY_FOUND, .reason = "the StatefulSet is no longer recorded"});
    journal_commit_soon(context);
}

void recorder_end_operations(struct journal *journal)
{
    journal_open_operations_each(journal, end_unfollowed, journal);
}

static void restore(void *context, const struct journal_open_operation *operation)
{
    struct recorder *recorder = context;
    const char *scope = manager_services(recorder->controller.manager)->namespace;
    if (scope && !str_equal(scope, operation->namespace))
        end_unfollowed(recorder->controller.journal, operation);
    else if (is_ours(operation))
        record_add(recorder, recorded_need(recorder, operation->namespace, operation->name),
                   lasting_kind(operation->action), object_parse(operation->detail) ?: json_new_object());
}

void records_restore(struct recorder *recorder)
{
    journal_open_operations_each(recorder->controller.journal, restore, recorder);
}
