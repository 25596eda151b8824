/* SPDX-License-Identifier: Apache-2.0
 *
 * The table of StatefulSets. Nothing can be stored on them, so their baselines are notes in the journal.
 *
 * A baseline is what the recorder knows of a StatefulSet: its UID, settings and revisions. For example, a
 * recorder restarts, reads the baseline "3 replicas", and then lists 5. So it records a scale that it did
 * not see. */
#include "recorder/internal.h"

#include "journal/write/carry.h"
#include "journal/write/notes.h"

enum { DELETED_MAX = 1000 };

static void save_release(const struct recorded_set *set, cJSON *detail)
{
    if (set->revision_name)
        json_add_str(detail, HISTORY_CONTROLLER_REVISION, set->revision_name);
    if (set->image)
        json_add_str(detail, "image", set->image);
    json_add_int64(detail, "cause_hash", set->observer.redacted_hash);
}

static void restore_release(struct recorded_set *set, const cJSON *detail)
{
    str_replace(&set->revision_name, json_str(detail, HISTORY_CONTROLLER_REVISION));
    str_replace(&set->image, json_str(detail, "image"));
    set->observer.redacted_hash = (uint32_t)json_int64_or(detail, "cause_hash", 0);
}

struct recorded_set *recorded_find(const struct recorder *recorder, const char *key)
{
    struct recorded_set *set = NULL;
    HASH_FIND_STR(recorder->sets, key, set);
    return set;
}

struct recorded_set *recorded_need(struct recorder *recorder, const char *namespace, const char *name)
{
    CLEANUP_FREE char *key = xasprintf("%s/%s", namespace, name);
    struct recorded_set *set = recorded_find(recorder, key);
    if (set)
        return set;
    set = xmalloc(sizeof(*set));
    *set = (struct recorded_set){
        .key = STEAL(key), .namespace = xstrdup(namespace), .name = xstrdup(name), .is_behind = true};
    HASH_ADD_STR(recorder->sets, key, set);
    restore_release(set, json_get(recorder->deleted, set->key));
    json_remove(recorder->deleted, set->key);
    return set;
}

void recorded_free(struct recorder *recorder, struct recorded_set *set)
{
    HASH_DEL(recorder->sets, set);
    while (set->records)
        record_free(set, set->records);
    char *const texts[] = {set->key,       set->namespace,       set->name,          set->uid,
                           set->settings,  set->release,         set->chart,         set->revisions,
                           set->last_edit, set->update_revision, set->revision_name, set->image};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        free(texts[i]);
    change_free(set->template_edit);
    free(set);
}

void recorded_retire(struct recorder *recorder, struct recorded_set *set)
{
    if (cJSON_GetArraySize(recorder->deleted) == DELETED_MAX)
        json_remove(recorder->deleted, recorder->deleted->child->string);
    save_release(set, json_add_object(recorder->deleted, set->key));
    recorded_free(recorder, set);
}

bool baseline_is_due(const struct recorder *recorder, const struct recorded_set *set)
{
    /* Repetitions alone must never make a note old. */
    int64_t age_max = MAX(JOURNAL_RECENT_ENTRIES * 3 / 4, 2 * (int64_t)HASH_COUNT(recorder->sets));
    return set->baseline_seq <= recorder->pruned_seq ||
           journal_next_seq(recorder->controller.journal) - set->baseline_seq > age_max;
}

void baseline_note(struct recorder *recorder, struct recorded_set *set)
{
    CLEANUP_JSON cJSON *detail = json_make(
        "{uid: %s, settings: %p, identity: %p, chart: %p, revisions: %p, noted: %jd, served: %d}", set->uid,
        object_parse(set->settings), json_optional_str(set->release), json_optional_str(set->chart),
        object_parse(set->revisions), set->noted_number, set->served);
    save_release(set, detail);
    if (set->is_gone)
        json_add_bool(detail, "gone", true);
    set->baseline_seq = journal_note(recorder->controller.journal,
                                     (struct journal_entry){.action = HISTORY_NOTE_BASELINE,
                                                            .object = kube_resource_id(KUBE_STATEFULSET),
                                                            .namespace = set->namespace,
                                                            .name = set->name},
                                     detail);
}

static void restore_tree(char **text, const cJSON *tree)
{
    CLEANUP_FREE char *printed = cJSON_IsObject(tree) ? json_print(tree) : NULL;
    str_replace(text, printed);
}

struct restoring {
    struct recorder *recorder;
    int64_t watched_us; /* the last note about any StatefulSet */
};

static void restore(void *context, const struct journal_entry *note)
{
    struct restoring *restoring = context;
    if (str_equal(note->action, HISTORY_NOTE_BASELINE) ||
        (note->detail && tracking_is_own_note(&restoring->recorder->controller, note)))
        restoring->watched_us = note->at_us;
    if (!str_equal(note->action, HISTORY_NOTE_BASELINE) || !note->namespace)
        return;
    CLEANUP_JSON cJSON *detail = object_parse(note->detail);
    struct recorded_set *set = recorded_need(restoring->recorder, note->namespace, note->name);
    str_replace(&set->uid, json_str(detail, "uid"));
    str_replace(&set->release, json_str(detail, "identity"));
    str_replace(&set->chart, json_str(detail, "chart"));
    restore_tree(&set->settings, json_get(detail, "settings"));
    restore_tree(&set->revisions, json_get(detail, "revisions"));
    set->noted_number = json_int64_or(detail, "noted", 0);
    set->served = (int)json_int64_or(detail, "served", 0);
    restore_release(set, detail);
    set->is_gone = json_bool_or(detail, "gone", false);
    set->baseline_seq = note->seq;
}

/* If the first list lacks this StatefulSet, its deletion is recorded. */
static void expect(struct controller *controller, const struct recorded_set *set, int64_t watched_us)
{
    CLEANUP_JSON cJSON *settings = object_parse(set->settings);
    struct tracked_set *tracked = tracking_need(controller, set->key);
    str_replace(&tracked->uid, set->uid);
    tracked->generation = 1;
    tracked->replicas = (int)json_int64_or(settings, "replicas", 1);
    tracked->deletes_claims =
        str_equal(json_str(settings, "persistentVolumeClaimRetentionPolicy", "whenDeleted"), "Delete");
    tracked->unseen_us = watched_us;
}

static void take_pruning(void *pruned_seq, int64_t through_seq)
{
    *(int64_t *)pruned_seq = through_seq;
}

void baselines_restore(struct recorder *recorder)
{
    struct controller *controller = &recorder->controller;
    const char *scope = manager_services(controller->manager)->namespace;
    struct restoring restoring = {.recorder = recorder};
    journal_recent_notes_each(controller->journal, restore, &restoring);
    for (struct recorded_set *set = recorder->sets; set; set = set->hh.next) {
        set->is_gone |= !set->uid || (scope && !str_equal(scope, set->namespace));
        if (!set->is_gone)
            expect(controller, set, restoring.watched_us);
    }
    journal_on_pruning(controller->journal, take_pruning, &recorder->pruned_seq);
}
