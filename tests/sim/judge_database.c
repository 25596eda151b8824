/* SPDX-License-Identifier: Apache-2.0
 *
 * Database worlds: a pod goes down only when its role, its hook and the PDB allow it (23), and no hook runs
 * twice (3). It reads labels, hook pods and the PDB, never status.hooks. */
#include "judge_parts.h"

#include "database.h"

#include "kube/object.h"
#include "kubesim/model.h"

#include <stdio.h>

/* A reservation may be used for this long after the controller last saw it. */
#define RESERVATION_US (60 * US_PER_S)
/* The PDB's status follows its pods within this time. */
#define BUDGET_LAG_US (50 * US_PER_MS)
/* The gate of a replacement waits this long for its entry, and a missing PDB is believed as long. */
#define GATE_WAITS_US (10 * US_PER_S)

static const struct database_draw *database_of(const struct judge *judge)
{
    return &judge->world->draw->database;
}

bool judge_has_hook(const struct judge *judge, enum hook_kind kind)
{
    return database_of(judge)->has_hook[kind] && !judge->world->hook_is_removed[kind];
}

bool judge_is_always_in_range(const struct seen_set *set, int ordinal, int64_t since_us)
{
    unsigned at = 0;
    for (const struct seen_spec *spec; (spec = seen_spec_since(set, since_us, &at)) != NULL;)
        if (ordinal < spec->start || ordinal >= spec->start + spec->replicas)
            return false;
    return true;
}

static bool was_ever(const struct seen_set *set, int64_t since_us,
                     bool (*holds)(const struct seen_spec *spec))
{
    unsigned at = 0;
    for (const struct seen_spec *spec; (spec = seen_spec_since(set, since_us, &at)) != NULL;)
        if (holds(spec))
            return true;
    return false;
}

static bool is_alone(const struct seen_spec *spec)
{
    return spec->replicas <= 1;
}

static bool is_stopped(const struct seen_spec *spec)
{
    return spec->replicas == 0 || !spec->there;
}

static int highest_partition(const struct seen_set *set, int64_t since_us)
{
    int partition = 0;
    unsigned at = 0;
    for (const struct seen_spec *spec; (spec = seen_spec_since(set, since_us, &at)) != NULL;)
        partition = MAX(partition, spec->fence);
    return partition;
}

/* --- roles ---------------------------------------------------------------------------------------------- */

void judge_take_role(struct judge *judge, struct seen_set *set, int ordinal,
                     const struct kubesim_change *change)
{
    struct seen_member *member = &set->pods[ordinal].member;
    if (database_is_primary(change->after) && set->pods[ordinal].ready)
        member->primary_until_us = ALWAYS_US;
    else if (member->primary_until_us == ALWAYS_US)
        member->primary_until_us = judge_now_us(judge);
    member->changed_us = judge_now_us(judge);
}

static bool was_primary(const struct seen_pod *pod, int64_t since_us)
{
    return pod->member.primary_until_us > since_us;
}

static void check_primary_is_last(struct judge *judge, const struct seen_set *set, int ordinal,
                                  const struct seen_key *key, int64_t since_us)
{
    const struct seen_status *status = seen_status_at(set, key->decided_us, since_us);
    int outdated = 0; /* a partition holds back that many */
    for (int i = 0; status && i < POD_ORDINALS_MAX; i++) {
        const struct seen_pod *other = &set->pods[i];
        if (i == ordinal || !judge_is_always_in_range(set, i, since_us))
            continue;
        if (!other->serving && other->good_until_us <= since_us)
            judge_break(judge, 23, "the primary %s goes down while %s-%d is unavailable", key->name,
                        set_name(set->index), i);
        bool goes_late =
            (database_of(judge)->has_primary && was_primary(other, since_us)) || status->postponed & 1U << i;
        if (other->serving && other->served_us < since_us && !goes_late &&
            strcmp(other->revision, status->target) != 0 && ++outdated > highest_partition(set, since_us))
            judge_break(judge, 23, "the primary %s goes down while the replica %s is outdated", key->name,
                        other->name);
    }
}

static void check_there_is_a_primary(struct judge *judge, const struct seen_set *set,
                                     const struct seen_key *key, int64_t since_us)
{
    for (int i = 0; i < POD_ORDINALS_MAX; i++)
        if (was_primary(&set->pods[i], since_us))
            return;
    judge_break(judge, 23, "%s goes down while no Ready pod is the primary", key->name);
}

uint32_t judge_only_resized(const struct seen_set *set, const struct seen_status *status)
{
    uint32_t announced = 0;
    for (int i = 0; i < POD_ORDINALS_MAX; i++)
        if (set->pods[i].is_announced)
            announced |= 1U << i;
    return status ? announced & status->uncleared : 0;
}

/* With a primary, at most replicas - partition pods leave the current revision. A member that returns to its
 * PVC is exempt only if its update had really begun. One that was only resized counts once it is cleared. */
void judge_database_selection(struct judge *judge, const struct seen_set *set, const struct seen_status *old,
                              const struct seen_status *now, const struct seen_key *key)
{
    if (!database_has_roles(database_of(judge)) || !key || !old || !old->proven || !now->proven)
        return;
    uint32_t counted = now->left & ~judge_only_resized(set, now);
    uint32_t counted_before = old->left & ~judge_only_resized(set, old);
    if (!(counted & ~counted_before & ~(old->scaled_away & set->changed_ever)))
        return;
    unsigned at = 0;
    int64_t since_us = judge_since_us(judge, key->decided_us);
    /* Under OnDelete, the pods that a user has deleted are recorded, whatever the partition. */
    if (judge_was_permitted(set, since_us, MAY_CREATE_UPDATED))
        return;
    for (const struct seen_spec *spec; (spec = seen_spec_since(set, since_us, &at)) != NULL;) {
        uint32_t range = ((1U << spec->replicas) - 1) << spec->start;
        if (__builtin_popcount(counted & range) <= spec->replicas - spec->fence)
            return;
    }
    judge_break(judge, 4, "more pods of %s leave the current revision than its partition of %d allows",
                set_name(set->index), seen_spec_now(set)->fence);
}

/* --- hook pods ------------------------------------------------------------------------------------------ */

static const cJSON *first_of(const cJSON *pod, const char *part, const char *list)
{
    return cJSON_GetArrayItem(json_path(pod, part, list, NULL), 0);
}

static const char *variable_of(const cJSON *pod, const char *name)
{
    const cJSON *variable = NULL;
    cJSON_ArrayForEach (variable, json_get(first_of(pod, "spec", "containers"), "env"))
        if (str_equal(json_str(variable, "name"), name))
            return json_str(variable, "value");
    return NULL;
}

static bool is_for_eviction(const cJSON *pod)
{
    return str_equal(variable_of(pod, "NEOSET_CAUSE"), "eviction");
}

static struct seen_hook *find_hook(struct judge *judge, const cJSON *pod, struct seen_set **ret_set,
                                   struct seen_pod **ret_pod)
{
    const char *name = variable_of(pod, "NEOSET_POD");
    int ordinal = name ? judge_ordinal_of(judge, name, ret_set) : -1;
    for (enum hook_kind i = 0; ordinal >= 0 && i < HOOK_KIND_COUNT; i++) {
        *ret_pod = &(*ret_set)->pods[ordinal];
        if (is_for_eviction(pod))
            return &(*ret_pod)->member.eviction_hook;
        if (str_equal(variable_of(pod, "NEOSET_HOOK"), hook_kind_name(i)))
            return &(*ret_pod)->member.hooks[i];
    }
    return NULL;
}

/* Something other than a crash may have called the hook off, or made its result void, since it began. */
static bool may_be_void(const struct judge *judge, const struct seen_set *set, const struct seen_hook *last)
{
    int64_t since_us = judge_since_us(judge, last->decided_us);
    if (last->was_removed || last->epoch != set->epoch || seen_spec_now(set)->at_us > since_us ||
        judge->budget_edited_us > since_us || judge->clock_jumped ||
        judge_now_us(judge) - last->decided_us > RESERVATION_US)
        return true;
    for (int i = 0; i < POD_ORDINALS_MAX; i++)
        if (set->pods[i].uid[0] && set->pods[i].member.changed_us > since_us)
            return true;
    return false;
}

/* No other beforeUpdate of the set runs beside that of an eviction. */
static void check_runs_alone(struct judge *judge, const cJSON *hook)
{
    const struct kind *kind = kind_find(sim_server_kubesim(judge->world->server), "", "pods");
    for (size_t i = 0; i < kind->object_count; i++) {
        const cJSON *other = object_tree(kind->objects[i]);
        bool is_rival = str_equal(variable_of(other, "NEOSET_HOOK"), "beforeUpdate") &&
                        json_equal(json_path(other, "metadata", "ownerReferences", NULL),
                                   json_path(hook, "metadata", "ownerReferences", NULL));
        bool runs = json_path(first_of(other, "status", "containerStatuses"), "state", "running", NULL);
        if (is_rival && runs && (is_for_eviction(hook) || is_for_eviction(other)))
            judge_break(judge, 23, "the hook pod %s is created while %s runs", meta_str(hook, "name"),
                        meta_str(other, "name"));
    }
}

static void begin_hook(struct judge *judge, const struct seen_set *set, struct seen_hook *hook,
                       const struct kubesim_change *change, const struct seen_key *key)
{
    const char *what = variable_of(change->after, "NEOSET_HOOK");
    const char *whose = variable_of(change->after, "NEOSET_POD");
    const char *number = variable_of(change->after, "NEOSET_ATTEMPT");
    long attempt = number ? strtol(number, NULL, 10) : 0;
    /* A create that was held up on its way can arrive after its hook has ended. */
    bool is_late = key->decided_us < hook->ended_us || strcmp(key->key, hook->key) == 0;
    if (hook->name[0] && !is_late && !hook->was_removed && attempt == hook->attempt) {
        if (strcmp(change->name, hook->name) == 0 && hook->epoch == set->epoch)
            judge_break(judge, 3, "the hook pod %s (%s of %s) is created twice", change->name, what, whose);
        /* A postponed pod gets its hook again, but no second postponement. */
        bool has_its_turn =
            hook->has_postponed && str_equal(variable_of(change->after, "NEOSET_MAY_POSTPONE"), "false");
        /* An eviction that is called off after 30 s may be requested again. */
        bool is_new_eviction =
            is_for_eviction(change->after) && key->decided_us - hook->decided_us > 29 * US_PER_S;
        if (!has_its_turn && !is_new_eviction && !may_be_void(judge, set, hook))
            judge_break(judge, 3, "%s of %s runs again as %s, and nothing has changed since %s", what, whose,
                        change->name, hook->name);
    }
    if (!is_late && str_equal(what, "beforeUpdate") && !judge->rewound_us)
        check_runs_alone(judge, change->after);
    *hook = (struct seen_hook){.attempt = attempt,
                               .epoch = set->epoch,
                               .decided_us = key->decided_us,
                               .succeeded_us = hook->succeeded_us};
    snprintf(hook->name, sizeof(hook->name), "%s", change->name);
    snprintf(hook->key, sizeof(hook->key), "%s", key->key);
}

static bool has_succeeded(const cJSON *pod)
{
    const cJSON *ended = json_path(first_of(pod, "status", "containerStatuses"), "state", "terminated", NULL);
    /* A container that is stopped may exit with 0 before it has done its work. */
    return json_int64_or(ended, "exitCode", -1) == 0 &&
           !json_path(pod, "spec", "activeDeadlineSeconds", NULL) &&
           !json_path(pod, "metadata", "deletionTimestamp", NULL);
}

bool judge_take_hook_pod(struct judge *judge, const struct kubesim_change *change)
{
    if (!database_is_hook_name(change->name))
        return false;
    struct seen_set *set = NULL;
    struct seen_pod *pod = NULL;
    struct seen_hook *hook = find_hook(judge, change->after ? change->after : change->before, &set, &pod);
    if (!hook) {
        judge_break(judge, 23, "the hook pod %s does not say which hook of which pod it is", change->name);
        return true;
    }
    const struct seen_key *key = judge_key_of(judge, change->audit_id);
    if (key && !change->before)
        begin_hook(judge, set, hook, change, key);
    if (has_succeeded(change->after) && !has_succeeded(change->before))
        hook->succeeded_us = judge_now_us(judge);
    const cJSON *ended =
        json_path(first_of(change->after, "status", "containerStatuses"), "state", "terminated", NULL);
    hook->has_postponed |= str_equal(hook->name, change->name) && json_int64_or(ended, "exitCode", 0) == 75;
    bool goes = !change->after || json_path(change->after, "metadata", "deletionTimestamp", NULL);
    if (goes && str_equal(hook->name, change->name) && !hook->ended_us) {
        hook->ended_us = judge_now_us(judge);
        hook->was_removed = key == NULL;
        if (key && hook == &pod->member.hooks[HOOK_AFTER_UPDATE] && has_succeeded(change->before))
            pod->member.caught_up_us = hook->succeeded_us;
    }
    return true;
}

bool judge_reports_failed_hook(const struct seen_set *set, const cJSON *object)
{
    if (!str_equal(json_str(kube_object_condition(object, "Progressing"), "reason"), "HookFailed"))
        return false;
    for (int i = 0; i < POD_ORDINALS_MAX * HOOK_KIND_COUNT; i++)
        if (set->pods[i / HOOK_KIND_COUNT].member.hooks[i % HOOK_KIND_COUNT].name[0])
            return true;
    return false;
}

/* A restored storage may show a result again that was used before the restore. */
static bool has_result(const struct judge *judge, const struct seen_pod *pod, enum hook_kind kind,
                       int64_t after_us)
{
    int64_t succeeded_us = pod->member.hooks[kind].succeeded_us;
    return !judge_has_hook(judge, kind) ||
           (succeeded_us > 0 && (succeeded_us > after_us || judge->rewound_us >= after_us));
}

/* --- the PDB -------------------------------------------------------------------------------------------- */

static bool has_entry(const cJSON *budget, const struct seen_pod *pod)
{
    return json_path(budget, "status", "disruptedPods", pod->name, NULL) != NULL;
}

/* The pods that serve and that nobody has reserved, by the checker's own count. */
static int count_healthy(const struct judge *judge, const cJSON *budget)
{
    const struct kind *kind = kind_find(sim_server_kubesim(judge->world->server), "", "pods");
    int healthy = 0;
    for (size_t i = 0; i < kind->object_count; i++) {
        const cJSON *pod = object_tree(kind->objects[i]);
        healthy += json_path(pod, "metadata", "labels", "app", NULL) && !meta_is_deleting(pod) &&
                   !json_path(budget, "status", "disruptedPods", meta_str(pod, "name"), NULL) &&
                   str_equal(json_str(kube_object_condition(pod, "Ready"), "status"), "True");
    }
    return healthy;
}

/* The pod replaces a lost one, or its update has begun, and no afterUpdate has succeeded since. The
 * controller deletes a hook's pod once it has stored the result. */
static bool must_catch_up(const struct judge *judge, const struct seen_pod *pod, int64_t since_us)
{
    const struct seen_member *member = &pod->member;
    int64_t owed_us =
        MAX(MAX(member->unsettled_us, member->restarted_us), member->hooks[HOOK_BEFORE_UPDATE].decided_us);
    owed_us = MAX(owed_us, member->eviction_hook.decided_us);
    return database_of(judge)->after_replacement && owed_us > 0 &&
           (member->caught_up_us < MAX(owed_us, judge->rewound_us) ||
            member->hooks[HOOK_AFTER_UPDATE].ended_us > since_us);
}

static void check_reservation(struct judge *judge, const struct seen_pod *pod,
                              const struct kubesim_change *change)
{
    const cJSON *before = json_get(change->before, "status"), *after = json_get(change->after, "status");
    int64_t allowed = json_int64_or(before, "disruptionsAllowed", 0);
    int64_t since_us = judge_since_us(judge, judge_key_of(judge, change->audit_id)->decided_us);
    /* A pod that has yet to catch up takes no allowance. */
    if (must_catch_up(judge, pod, since_us) && json_int64_or(after, "disruptionsAllowed", 0) == allowed)
        return;
    if (json_int64_or(after, "disruptionsAllowed", 0) != allowed - 1)
        judge_break(judge, 23, "%s is reserved without taking one of the %lld allowed disruptions", pod->name,
                    (long long)allowed);
    int healthy = count_healthy(judge, change->after);
    int64_t desired = json_int64_or(before, "desiredHealthy", 0);
    if (healthy < desired && judge_now_us(judge) - judge->pod_changed_us > BUDGET_LAG_US)
        judge_break(judge, 23, "%s is reserved, which leaves %d healthy pods, and the PDB needs %lld",
                    pod->name, healthy, (long long)desired);
}

void judge_take_budget(struct judge *judge, const struct kubesim_change *change)
{
    bool by_us = judge_key_of(judge, change->audit_id) != NULL;
    if (!by_us && !(change->path && strstr(change->path, "/status")))
        judge->budget_edited_us = judge_now_us(judge);
    for (int i = 0; i < SETS_MAX * POD_ORDINALS_MAX; i++) {
        struct seen_pod *pod = &judge->sets[i / POD_ORDINALS_MAX].pods[i % POD_ORDINALS_MAX];
        bool had = has_entry(change->before, pod), has = has_entry(change->after, pod);
        if (has && !had && by_us)
            check_reservation(judge, pod, change);
        if (has)
            pod->member.reserved_until_us = ALWAYS_US;
        else if (had)
            pod->member.reserved_until_us = judge_now_us(judge) + (by_us ? 0 : RESERVATION_US);
    }
}

void judge_take_replacement(struct judge *judge, struct seen_set *set, int ordinal,
                            const struct seen_pod *before)
{
    struct seen_pod *pod = &set->pods[ordinal];
    struct seen_member *member = &pod->member;
    int64_t now_us = judge_now_us(judge);
    if (before->there && !pod->there)
        member->replaced_us = before->ours && before->done_generation != 0 ? now_us : 0;
    /* During a rollout the controller may take the first pod of an ordinal for a replacement. */
    const struct seen_status *status = seen_status_now(set);
    if (!before->there && pod->there &&
        (before->uid[0] || (status && strcmp(status->stable, status->target) != 0)))
        member->unsettled_us = now_us;
    int64_t since_us = judge_since_us(judge, member->replaced_us);
    if (database_of(judge)->after_replacement && member->replaced_us && pod->there && pod->gate == 1 &&
        before->gate == 0 && member->reserved_until_us < now_us && now_us - pod->created_us < GATE_WAITS_US &&
        seen_spec_now(set)->at_us < since_us && judge->budget_edited_us < since_us - GATE_WAITS_US &&
        judge_is_always_in_range(set, ordinal, since_us) && !seen_spec_now(set)->has_bad_setting &&
        judge_find(judge, "policy", "poddisruptionbudgets", DATABASE_BUDGET))
        judge_break(judge, 23, "the replacement %s may become Ready without an entry in the PDB", pod->name);
}

/* --- our writes to pods --------------------------------------------------------------------------------- */

void judge_database_update(struct judge *judge, struct seen_set *set, int ordinal,
                           const struct kubesim_change *change, bool restarts)
{
    const struct database_draw *database = database_of(judge);
    const struct seen_key *key = judge_key_of(judge, change->audit_id);
    struct seen_pod *pod = &set->pods[ordinal];
    int64_t since_us = key->decided_us == NEVER_US ? NEVER_US : judge_since_us(judge, key->decided_us);
    bool is_primary = database->has_primary && database_is_primary(change->before);
    /* We closed its gate, and the database still runs. */
    bool is_drained =
        pod->gate == -1 && pod->lost_by_us && !pod->unfinished &&
        str_equal(json_str(kube_object_condition(change->before, "ContainersReady"), "status"), "True");
    if (is_primary && database->after_switchover && (pod->serving || is_drained) &&
        !was_ever(set, since_us, is_alone))
        judge_break(judge, 23, "the primary %s goes down (%s) without a switchover", pod->name, key->action);
    bool needs_hook = database->primary_only ? is_primary && (pod->serving || is_drained) : pod->serving;
    if (needs_hook &&
        !has_result(judge, pod, HOOK_BEFORE_UPDATE, MAX(pod->member.restarted_us, pod->created_us)))
        judge_break(judge, 23, "%s goes down (%s) before beforeUpdate has succeeded", pod->name, key->action);
    if (pod->serving && since_us != NEVER_US) {
        const struct seen_status *status = seen_status_at(set, key->decided_us, since_us);
        if (is_primary ||
            (status && status->postponed & 1U << ordinal && strcmp(pod->revision, status->target) != 0))
            check_primary_is_last(judge, set, ordinal, key, since_us);
        if (!is_primary && database->has_primary && !database->primary_is_optional)
            check_there_is_a_primary(judge, set, key, since_us);
        if (database->has_budget && pod->member.reserved_until_us < key->decided_us)
            judge_break(judge, 23, "%s goes down (%s) without a reservation in the PDB", pod->name,
                        key->action);
    }
    pod->member.unsettled_us = judge_now_us(judge);
    if (restarts) {
        pod->member.restarted_us = judge_now_us(judge);
        pod->member.restarted_epoch = set->epoch;
    }
}

bool judge_is_decommissioned(const struct judge *judge, const struct seen_pod *pod)
{
    return judge_has_hook(judge, HOOK_BEFORE_SCALE_DOWN) &&
           has_result(judge, pod, HOOK_BEFORE_SCALE_DOWN, pod->member.scaled_down_us);
}

void judge_database_scale_down(struct judge *judge, struct seen_set *set, int ordinal,
                               const struct kubesim_change *change, int64_t since_us)
{
    struct seen_pod *pod = &set->pods[ordinal];
    if (!was_ever(set, since_us, is_stopped)) {
        if (!has_result(judge, pod, HOOK_BEFORE_SCALE_DOWN, pod->member.scaled_down_us))
            judge_break(judge, 23, "%s is scaled away before beforeScaleDown has succeeded", pod->name);
        if (database_of(judge)->after_switchover && pod->serving && database_is_primary(change->before))
            judge_break(judge, 23, "the primary %s is scaled away without a switchover", pod->name);
    }
    pod->member.scaled_down_us = judge_now_us(judge);
    pod->member.restarted_epoch = 0;
}

void judge_database_done(struct judge *judge, const struct seen_set *set, const struct seen_pod *pod)
{
    if (pod->member.restarted_epoch == set->epoch && pod->member.restarted_us > set->born_us &&
        !has_result(judge, pod, HOOK_AFTER_UPDATE, pod->member.restarted_us))
        judge_break(judge, 23, "%s is called done before afterUpdate has succeeded", pod->name);
}
