/* SPDX-License-Identifier: Apache-2.0
 *
 * The table of StatefulSets. Nothing can be stored on them, so their baselines are notes in the journal. */
#include "neoset/recorder/internal.h"

#include "journal/write/notes.h"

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
    return set;
}

void recorded_free(struct recorder *recorder, struct recorded_set *set)
{
    HASH_DEL(recorder->sets, set);
    while (set->records)
        record_free(set, set->records);
    char *const texts[] = {set->key,       set->namespace,      set->name,  set->uid,
                           set->settings,  set->release,        set->chart, set->revisions,
                           set->last_edit, set->update_revision};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        free(texts[i]);
    change_free(set->template_edit);
    free(set);
}

cJSON *recorded_parse(const char *text)
{
    cJSON *tree = NULL;
    return text && json_parse(text, strlen(text), &tree, NULL) == 0 ? tree : NULL;
}

bool baseline_is_due(const struct recorder *recorder, const struct recorded_set *set)
{
    /* Repetitions alone must never make a note old. */
    int64_t age_max = MAX(JOURNAL_RECENT_ENTRIES * 3 / 4, 2 * (int64_t)HASH_COUNT(recorder->sets));
    return !set->baseline_seq || journal_next_seq(recorder->controller.journal) - set->baseline_seq > age_max;
}

void baseline_note(struct recorder *recorder, struct recorded_set *set)
{
    CLEANUP_JSON cJSON *detail =
        json_make("{uid: %s, settings: %p, identity: %p, chart: %p, revisions: %p, noted: %jd, served: %d, "
                  "cause_hash: %jd}",
                  set->uid, recorded_parse(set->settings), json_optional_str(set->release),
                  json_optional_str(set->chart), recorded_parse(set->revisions), set->noted_number,
                  set->served, (int64_t)set->observer.redacted_hash);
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

static void restore(void *context, const struct journal_entry *note)
{
    if (!str_equal(note->action, HISTORY_NOTE_BASELINE) || !note->namespace)
        return;
    CLEANUP_JSON cJSON *detail = recorded_parse(note->detail);
    struct recorded_set *set = recorded_need(context, note->namespace, note->name);
    str_replace(&set->uid, json_str(detail, "uid"));
    str_replace(&set->release, json_str(detail, "identity"));
    str_replace(&set->chart, json_str(detail, "chart"));
    restore_tree(&set->settings, json_get(detail, "settings"));
    restore_tree(&set->revisions, json_get(detail, "revisions"));
    set->noted_number = json_int64_or(detail, "noted", 0);
    set->served = (int)json_int64_or(detail, "served", 0);
    set->observer.redacted_hash = (uint32_t)json_int64_or(detail, "cause_hash", 0);
    set->baseline_seq = note->seq;
}

void baselines_restore(struct recorder *recorder)
{
    journal_recent_notes_each(recorder->controller.journal, restore, recorder);
}
