/* SPDX-License-Identifier: Apache-2.0
 *
 * Decides whether a StatefulSet has a new release, from its ControllerRevisions. rollout_detail.c
 * describes one.
 *
 * A release is known by its revision's uid and number. So every journal agrees on it, also after the
 * StatefulSet was recreated. The baseline has the last release that this journal knows, and the revisions
 * of that time.
 *
 * Example: the baseline has the release A/1. The status names revision B, with the number 2, so B/2 is a
 * new rollout. After an undo, Kubernetes gives A the number 3, and A/3 is another. */
#include "recorder/internal.h"

/* A StatefulSet adopts the revisions of its predecessor within this time, which is a write too. */
#define ADOPTION_US (60 * US_PER_S)
/* The StatefulSet controller follows an edit within this time. */
#define REVISION_LAG_US (3 * US_PER_S)

/* --- finding revisions ---------------------------------------------------------------------------------- */

const struct cached_revision *revisions_next(const struct recorder *recorder, const struct recorded_set *set,
                                             int64_t number)
{
    const struct owner_slot *owner =
        set->uid ? cache_find_revisions(recorder->controller.store, set->uid) : NULL;
    const struct cached_revision *next = NULL;
    for (size_t i = 0; owner && i < owner->count; i++) {
        const struct cached_revision *each = owner->items[i]->cached;
        bool is_readable = each->uid && each->template_text;
        if (!is_readable || each->number <= number)
            continue;
        if (!next || each->number < next->number)
            next = each;
    }
    return next;
}

/* Kubernetes writes a revision again only to give it a new number, or a new owner. */
int64_t revisions_reused_us(const struct recorded_set *set, const struct cached_revision *revision)
{
    bool was_written_again = revision->written_us > revision->created_us + US_PER_S;
    bool was_adopted =
        revision->created_us < set->created_us && revision->written_us - set->created_us < ADOPTION_US;
    return was_written_again && !was_adopted ? revision->written_us : 0;
}

const struct cached_revision *revisions_update(const struct recorder *recorder,
                                               const struct recorded_set *set, const struct set_group *group)
{
    const struct cached_revision *update =
        release_find_revision(&recorder->controller, group->set, set->update_revision, NULL);
    if (!update || !update->uid || update->number < 1)
        return NULL;
    if (group->set->observed_generation < group->set->generation)
        return NULL;
    /* An undo gives an earlier revision the highest number. Until the cache has that, it is behind. */
    return revisions_next(recorder, set, update->number) ? NULL : update;
}

char *revisions_identity(const struct cached_revision *revision)
{
    return xasprintf("%s/%lld", revision->uid, (long long)revision->number);
}

bool revisions_include(const struct recorder *recorder, const struct recorded_set *set, const cJSON *rollout)
{
    const char *identity = json_str(rollout, HISTORY_IDENTITY) ?: "";
    EACH_REVISION (each, recorder, set)
        if (str_starts_with(identity, each->uid))
            return true;
    return false;
}

cJSON *revisions_next_found(const struct recorder *recorder, const struct recorded_set *set, int64_t last)
{
    const struct cached_revision *revision = revisions_next(recorder, set, set->noted_number);
    if (!revision || revision->number > last)
        return NULL;
    cJSON *detail = rollout_describe(recorder, set, revision, NULL);
    json_add_bool(detail, HISTORY_FOUND, true);
    return detail;
}

/* --- a new release -------------------------------------------------------------------------------------- */

/* A pod without an owner is about to be adopted, if the StatefulSet desires its ordinal. */
static bool is_member(const struct recorded_set *set, const struct set_group *group,
                      const struct cached_pod *pod)
{
    return pod->owner_uid ? str_equal(pod->owner_uid, set->uid)
                          : spec_has_ordinal(&group->set->spec, pod->ordinal);
}

/* Whether the rollout of the update revision still has work to do. */
static bool has_pods_to_update(const struct recorded_set *set, const struct set_group *group)
{
    int up = 0;
    EACH (slot, group->pods, group->pod_count) {
        const struct cached_pod *pod = slot->cached;
        if (is_member(set, group, pod) && !str_equal(pod->revision, set->update_revision))
            return true;
        if (outage_pod_is_up(pod))
            up++;
    }
    /* Under OnDelete, currentRevision can stay behind for ever, so it shows no rollout. */
    if (group->set->spec.strategy == NEOSET_ON_DELETE)
        return false;
    return set->shows_rollout && up < group->set->spec.replicas;
}

/* At a first start, managedFields can name the managers of later edits than the last release. So only those
 * count that wrote just before its revision was. */
static void forget_later_managers(const struct recorded_set *set, const struct cached_revision *update)
{
    bool is_first_start = !set->release;
    bool was_edit_missed = set->template_edit && !set->template_edit->seen_us;
    if (!is_first_start || !was_edit_missed || set->shows_rollout)
        return;
    int64_t applied_us = revisions_reused_us(set, update) ?: update->created_us;
    change_keep_managers(set->template_edit, applied_us - REVISION_LAG_US, applied_us);
}

static void add_rollout(struct recorder *recorder, struct recorded_set *set, const struct set_group *group,
                        const struct cached_revision *update)
{
    forget_later_managers(set, update);
    cJSON *detail = rollout_describe(recorder, set, update, set->template_edit);
    bool replaces_deleted_set = update->number == 1 && set->revision_name;
    if (replaces_deleted_set)
        rollout_describe_predecessor(set, update, detail);
    bool has_ended_unseen = set->is_behind && !has_pods_to_update(set, group);
    if (has_ended_unseen) {
        json_add_bool(detail, HISTORY_FOUND, true);
        record_end(record_add(recorder, set, "rollout", detail), HISTORY_FOUND, NULL, 0);
        return;
    }
    json_add_int64(detail, HISTORY_REPLICAS, group->set->spec.replicas);
    if (json_get(detail, HISTORY_UNDO))
        record_add(recorder, set, HISTORY_KIND_UNDO, json_copy(detail));
    record_add(recorder, set, "rollout", detail);
    str_replace(&set->last_edit, json_str(detail, HISTORY_IDENTITY));
}

/* The watch saw the StatefulSet being created. */
static bool was_just_created(const struct recorded_set *set)
{
    const struct change *edit = set->template_edit;
    return edit && edit->seen_us && edit->generation == 1;
}

static bool is_being_rolled_out(const struct recorded_set *set, const struct cached_revision *update)
{
    CLEANUP_FREE char *identity = revisions_identity(update);
    const struct record *running = record_running(set, "rollout");
    return running && str_equal(json_str(running->detail, HISTORY_IDENTITY), identity);
}

/* Whether another revision is new or was reused since the baseline, which has the numbers `known`. */
static bool has_missed_release(const struct recorder *recorder, const struct recorded_set *set,
                               const struct cached_revision *update, const cJSON *known)
{
    EACH_REVISION (each, recorder, set)
        if (each != update && json_int64_or(known, each->uid, 0) != each->number)
            return true;
    return false;
}

/* Example: a StatefulSet is deleted and created again with the same template. Its revision then has a new
 * uid. But the name is a hash of the template, so that stays. */
static bool is_same_template(const struct recorder *recorder, const struct recorded_set *set,
                             const struct cached_revision *update, const cJSON *known)
{
    if (!str_equal(update->name, set->revision_name))
        return false;
    if (was_just_created(set))
        return true;
    /* After a gap, it can also be the undo of a release that came in between. */
    return !json_get(known, update->uid) && !has_missed_release(recorder, set, update, known);
}

/* The update revision differs from the baseline's. Whether that needs a rollout in the journal. */
static bool is_new_rollout(const struct recorder *recorder, const struct recorded_set *set,
                           const struct set_group *group, const struct cached_revision *update,
                           const cJSON *known)
{
    if (is_being_rolled_out(set, update))
        return false;
    if (set->is_returning) /* from a NeoSet, whose pods it keeps */
        return false;
    bool is_first_of_name = was_just_created(set) && !set->revision_name;
    if (is_first_of_name && (set->is_new || !has_pods_to_update(set, group))) /* an installation */
        return false;
    return !is_same_template(recorder, set, update, known);
}

/* Records the rollout, if it is one, and moves the baseline to this release. */
static void take_release(struct recorder *recorder, struct recorded_set *set, const struct set_group *group,
                         const struct cached_revision *update)
{
    CLEANUP_JSON cJSON *known = object_parse(set->revisions);
    CLEANUP_JSON cJSON *numbers = json_new_object();
    bool has_known_revision = false;
    EACH_REVISION (each, recorder, set) {
        json_add_int64(numbers, each->uid, each->number);
        if (json_get(known, each->uid))
            has_known_revision = true;
    }
    if (!has_known_revision) /* their numbers have begun anew */
        set->noted_number = 0;
    if (is_new_rollout(recorder, set, group, update, known))
        add_rollout(recorder, set, group, update);
    else
        set->noted_number = update->number;
    CLEANUP_FREE char *text = json_print(numbers);
    CLEANUP_FREE char *identity = revisions_identity(update);
    str_replace(&set->revisions, text);
    str_replace(&set->release, identity);
    str_replace(&set->chart, set->template_edit ? set->template_edit->chart : NULL);
    set->baseline_seq = 0;
}

void revisions_follow(struct recorder *recorder, struct recorded_set *set, const struct set_group *group,
                      const struct cached_revision *update)
{
    CLEANUP_FREE char *identity = revisions_identity(update);
    if (!str_equal(identity, set->release))
        take_release(recorder, set, group, update);
    if (!set->revision_name) /* as in a baseline of 0.9 */
        set->baseline_seq = 0;
    str_replace(&set->revision_name, update->name);
    str_replace(&set->image, update->first_image);
    change_free(STEAL(set->template_edit));
    set->is_new = false;
}
