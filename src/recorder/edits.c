/* SPDX-License-Identifier: Apache-2.0
 *
 * Compares each version of a StatefulSet with its baseline.
 *
 * The baseline is what the recorder last knew of it. Each difference becomes a record, which waits for the
 * journal (records.c). For example, one `helm upgrade` changes the replicas and the image. That adds a
 * record of the kind `scale` at once. The change of the template is kept until its ControllerRevision
 * appears, and then becomes a rollout (revisions.c). */
#include "recorder/internal.h"

#include "kube/object.h"
#include "neoset/controller/operation_names.h"
#include "neoset/model/bodies/edit.h"

/* One version of a StatefulSet. */
struct version {
    struct recorder *recorder;
    struct recorded_set *set;
    const struct set_group *group;
    bool is_first; /* of this run */
};

static void add_edit(const struct version *version, const char *kind, const cJSON *described)
{
    const struct cached_set *cached = version->group->set;
    cJSON *detail = operation_journal_detail(cached, described);
    bool is_other = str_equal(kind, HISTORY_KIND_SETTINGS);
    if (is_other && json_get(detail, HISTORY_CHANGES))
        edit_set_summary(detail);
    /* One generation can yield several edits of that kind. */
    CLEANUP_FREE char *identity =
        xasprintf("%s/%lld%s%s", cached->uid, (long long)cached->generation, is_other ? "/" : "",
                  is_other ? json_str(detail, HISTORY_TO) : "");
    json_add_str(detail, HISTORY_IDENTITY, identity);
    record_add(version->recorder, version->set, kind, detail)->predates_run = version->is_first;
}

static void mark_recreation(cJSON *detail, const struct change *change, const char *purpose)
{
    json_add_str(detail, HISTORY_RECREATION, purpose);
    if (change->replaces)
        json_add_str(detail, HISTORY_REPLACES, change->replaces);
}

/* Marks the edit of the claim templates among these details, or else adds an edit for the adoption. */
static void take_recreation(const struct version *version, const struct change *change, cJSON *details)
{
    if (json_get(details, "resize")) {
        mark_recreation(json_get(details, "resize"), change, HISTORY_RECREATION_RESIZE);
        return;
    }
    CLEANUP_JSON cJSON *detail = change_describe_whole(change);
    mark_recreation(detail, change, HISTORY_RECREATION_ADOPTION);
    json_add_str(detail, HISTORY_TO, "pods adopted");
    add_edit(version, HISTORY_KIND_SETTINGS, detail);
}

static void take_return(const struct version *version, const struct change *change)
{
    CLEANUP_JSON cJSON *detail = change_describe_whole(change);
    CLEANUP_FREE char *from = xasprintf("NeoSet %s", version->set->name);
    CLEANUP_FREE char *to = xasprintf("StatefulSet %s", version->set->name);
    mark_recreation(detail, change, HISTORY_RECREATION_RETURN);
    json_add_str(detail, HISTORY_FROM, from);
    json_add_str(detail, HISTORY_TO, to);
    add_edit(version, HISTORY_KIND_SETTINGS, detail);
}

static void compare_settings(const struct version *version, const struct change *change, bool adopts_pods)
{
    /* A claim template's size changes only with a recreation, which by itself expands no PVC. */
    static const struct {
        const char *part, *kind;
    } kinds[] = {{HISTORY_KIND_PARTITION, HISTORY_KIND_PARTITION},
                 {"scale", "scale"},
                 {"resize", HISTORY_KIND_SETTINGS},
                 {HISTORY_KIND_SETTINGS, HISTORY_KIND_SETTINGS}};
    struct recorded_set *set = version->set;
    CLEANUP_JSON cJSON *after = edit_settings(change->spec);
    CLEANUP_FREE char *text = json_print(after);
    if (str_equal(text, set->settings) && !adopts_pods)
        return;
    CLEANUP_JSON cJSON *before = object_parse(set->settings);
    CLEANUP_JSON cJSON *details = before ? edit_describe_settings(change, before, after) : NULL;
    if (before && adopts_pods)
        take_recreation(version, change, details);
    EACH (edit, kinds, ARRAY_SIZE(kinds))
        if (json_get(details, edit->part))
            add_edit(version, edit->kind, json_get(details, edit->part));
    bool has_moved =
        json_int64_or(json_get(before, "ordinals"), "start", 0) != version->group->set->spec.start;
    set->served = has_moved ? 0 : MIN(set->served, version->group->set->spec.replicas);
    str_replace(&set->settings, text);
    set->baseline_seq = 0;
}

/* Whether a new StatefulSet finds pods that it did not create, as after a resize. */
static bool takes_over_pods(const struct version *version)
{
    const struct set_group *group = version->group;
    EACH (slot, group->pods, group->pod_count) {
        const struct cached_pod *pod = slot->cached;
        bool is_of_predecessor = pod->owner_uid && str_equal(pod->owner_uid, version->set->uid);
        if (pod->deleting || is_of_predecessor) /* it is about to go */
            continue;
        bool is_own_new_pod =
            str_equal(pod->owner_uid, group->set->uid) && pod->created_us >= version->set->created_us;
        if (!is_own_new_pod)
            return true;
    }
    return version->set->is_orphaning;
}

static void take_creation(const struct version *version, const struct change *change)
{
    struct recorded_set *set = version->set;
    record_end(record_running(set, "rollout"), "cancelled", "the StatefulSet was deleted", change->seen_us);
    record_end(record_running(set, "scale"), "cancelled", "the StatefulSet was deleted", change->seen_us);
    free(STEAL(set->settings));
    set->served = 0;
    CLEANUP_JSON cJSON *detail = change_describe_whole(change);
    CLEANUP_FREE char *replicas = xasprintf("%d", version->group->set->spec.replicas);
    json_add_str(detail, HISTORY_FROM, "0");
    json_add_str(detail, HISTORY_TO, replicas);
    add_edit(version, "scale", detail);
}

/* Takes the change. */
static void take_generation(const struct version *version, const cJSON *object, struct change *change)
{
    struct recorded_set *set = version->set;
    const struct cached_set *cached = version->group->set;
    const char *returns_from = kube_object_annotation(object, MIGRATION_RETURNING);
    bool adopts_pods = false;
    set->created_us = kube_object_created_us(object);
    if (!str_equal(set->uid, cached->uid)) {
        /* Only a resize or an undo creates a StatefulSet with a step's key, and each has deleted the last. */
        const char *resized = kube_object_annotation(object, STEP_ANNOTATION) ? set->uid : NULL;
        change->replaces = xstrdup_or_null(returns_from ?: resized);
        adopts_pods = change->seen_us && takes_over_pods(version);
        set->is_new = change->seen_us && !adopts_pods && !returns_from;
        if (returns_from)
            take_return(version, change);
        else if (set->is_new)
            take_creation(version, change);
        str_replace(&set->uid, cached->uid);
        set->is_orphaning = false;
        set->template_hash = 0;
        set->baseline_seq = 0;
    }
    /* What it brings back is in the NeoSet's history, and its strategy is temporary. */
    if (set->is_returning || returns_from)
        free(STEAL(set->settings));
    compare_settings(version, change, adopts_pods);
    free(set->last_edit);
    set->last_edit = xasprintf("%s/%lld", cached->uid, (long long)cached->generation);
    json_delete(STEAL(change->spec)); /* the revisions have the templates */
    uint64_t template_hash = text_hash64(cached->template_text ?: "");
    if (template_hash == set->template_hash && change->seen_us) {
        change_free(change);
        return;
    }
    set->template_hash = template_hash;
    change_free(set->template_edit);
    set->template_edit = change;
}

static void take_late_cause(const struct version *version, const cJSON *object)
{
    const struct recorded_set *set = version->set;
    CLEANUP_JSON cJSON *detail = change_describe_cause(object);
    if (!detail)
        return;
    if (change_cause_follows_edit(&set->observer)) {
        json_add_str(detail, HISTORY_FOLLOWS, set->last_edit);
        if (set->template_edit)
            str_replace(&set->template_edit->cause, json_str(detail, HISTORY_CAUSE));
    }
    add_edit(version, HISTORY_KIND_SETTINGS, detail);
}

/* The cache has this very version, and could read it. group may be NULL. */
static bool is_cached(const struct set_group *group, const cJSON *object)
{
    const struct cached_set *cached = group ? group->set : NULL;
    if (!cached || !cached->uid || cached->generation < 1)
        return false;
    return str_equal(cached->version, kube_object_version(object));
}

void edits_observe(struct controller *controller, const cJSON *object, bool is_next)
{
    struct recorder *recorder = (struct recorder *)controller;
    const char *namespace = kube_object_namespace(object), *name = kube_object_name(object);
    const struct set_group *group =
        namespace && name ? cache_find_group(controller->store, namespace, name) : NULL;
    if (!is_cached(group, object))
        return;
    struct recorded_set *set = recorded_need(recorder, namespace, name);
    const struct version version = {recorder, set, group, !is_next && !set->observer.generation};
    bool is_recreated = !str_equal(set->uid, group->set->uid);
    uint32_t last_cause = set->observer.redacted_hash;
    if (is_recreated)
        set->observer = (struct change_observer){0};
    if (is_recreated || !is_next)
        set->is_behind = !is_next;
    const cJSON *status = json_get(object, "status");
    str_replace(&set->update_revision, json_str(status, "updateRevision"));
    set->shows_rollout = !str_equal(set->update_revision, json_str(status, "currentRevision"));
    set->gone_boot_us = 0;
    set->is_gone = false;
    const struct change_observer before = set->observer;
    struct change *change = change_observe(&set->observer, object, is_next, env_wall_us(controller->env));
    /* A recreation copies the annotations, and with them the change-cause of an earlier edit. */
    if (change && is_recreated && set->observer.redacted_hash == last_cause)
        free(STEAL(change->cause));
    if (change)
        take_generation(&version, object, change);
    else if (is_next && change_cause_differs(&before, &set->observer))
        take_late_cause(&version, object);
    set->is_returning = kube_object_annotation(object, MIGRATION_RETURNING) != NULL;
    set->is_orphaning |= kube_object_is_deleting(object) && kube_object_has_finalizer(object, "orphan");
}
