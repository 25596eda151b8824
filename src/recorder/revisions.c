/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads releases from ControllerRevisions. A release is known by its revision's uid and number, so every
 * journal agrees on it, also after the StatefulSet was recreated. */
#include "recorder/internal.h"

#include "neoset/model/bodies/edit.h"

/* A StatefulSet adopts the revisions of its predecessor within this time, which is a write too. */
#define ADOPTION_US (60 * US_PER_S)
/* The StatefulSet controller follows an edit within this time. */
#define REVISION_LAG_US (3 * US_PER_S)

const struct cached_revision *revisions_next(const struct recorder *recorder, const struct recorded_set *set,
                                             int64_t number)
{
    const struct owner_slot *owner =
        set->uid ? cache_find_revisions(recorder->controller.store, set->uid) : NULL;
    const struct cached_revision *next = NULL;
    for (size_t i = 0; owner && i < owner->count; i++) {
        const struct cached_revision *each = owner->items[i]->cached;
        if (each->uid && each->template_text && each->number > number &&
            (!next || each->number < next->number))
            next = each;
    }
    return next;
}

int64_t revisions_reused_us(const struct recorded_set *set, const struct cached_revision *revision)
{
    bool was_adopted =
        revision->created_us < set->created_us && revision->written_us - set->created_us < ADOPTION_US;
    return revision->written_us > revision->created_us + US_PER_S && !was_adopted ? revision->written_us : 0;
}

const struct cached_revision *revisions_update(const struct recorder *recorder,
                                               const struct recorded_set *set, const struct set_group *group)
{
    const struct cached_revision *update =
        release_find_revision(&recorder->controller, group->set, set->update_revision, NULL);
    if (!update || !update->uid || update->number < 1 ||
        group->set->observed_generation < group->set->generation)
        return NULL;
    /* An undo gives an earlier revision the highest number. */
    return revisions_next(recorder, set, update->number) ? NULL : update;
}

static char *identity_of(const struct cached_revision *revision)
{
    return xasprintf("%s/%lld", revision->uid, (long long)revision->number);
}

static const char *chart_of(const cJSON *template)
{
    return json_str(template, "metadata", "labels", "helm.sh/chart");
}

/* from may be NULL. */
static cJSON *describe_change(const struct recorded_set *set, const struct cached_revision *from,
                              const struct cached_revision *to, struct change change)
{
    CLEANUP_JSON cJSON *before = from ? object_parse(from->template_text) : NULL;
    CLEANUP_JSON cJSON *spec = json_make("{template: %p}", object_parse(to->template_text));
    change.spec = spec;
    cJSON *detail = before ? edit_describe_template(&change, before) : change_describe_whole(&change);
    bool by_image =
        to->first_image && (!from || (from->first_image && !str_equal(from->first_image, to->first_image)));
    json_add_str(detail, HISTORY_FROM, !from ? "" : by_image ? from->first_image : from->name);
    json_add_str(detail, HISTORY_TO, by_image ? to->first_image : to->name);
    json_add_item(detail, HISTORY_RELEASE,
                  release_name(to->number, chart_of(json_get(spec, "template")) ?: change.chart));
    if (from) {
        CLEANUP_FREE char *identity = identity_of(from);
        const char *chart = chart_of(before) ?: str_equal(identity, set->release) ? set->chart : NULL;
        json_add_item(detail, HISTORY_FROM_RELEASE, release_name(MIN(from->number, to->number - 1), chart));
    }
    return detail;
}

/* An undo takes a revision away from its place. This finds the one that had the number before `to`, or NULL.
 * The baseline knows it. Otherwise only one can be old enough, unless the history limit has removed it. */
static const struct cached_revision *find_moved(const struct recorder *recorder,
                                                const struct recorded_set *set,
                                                const struct cached_revision *to, const cJSON *known)
{
    const struct cached_revision *older = NULL;
    int count = 0;
    for (const struct cached_revision *each = revisions_next(recorder, set, to->number); each;
         each = revisions_next(recorder, set, each->number)) {
        if (json_int64_or(known, each->uid, 0) == to->number - 1)
            return each;
        older = each->created_us < to->created_us ? each : older;
        count += each->created_us <= to->created_us;
    }
    bool is_whole = to->number == 2 || revisions_next(recorder, set, 0) != to;
    return count == 1 && is_whole && to->written_us <= to->created_us + US_PER_S ? older : NULL;
}

static cJSON *describe(const struct recorder *recorder, const struct recorded_set *set,
                       const struct cached_revision *to, const struct change *change)
{
    const struct cached_revision *from = NULL;
    int64_t newest_us = 0;
    for (const struct cached_revision *each = revisions_next(recorder, set, 0);
         each && each->number < to->number; each = revisions_next(recorder, set, each->number)) {
        from = each;
        newest_us = MAX(newest_us, each->created_us);
    }
    CLEANUP_JSON cJSON *known = object_parse(set->revisions);
    if (to->number > 1 && (!from || from->number != to->number - 1))
        from = find_moved(recorder, set, to, known);
    cJSON *detail = describe_change(set, from, to, change ? *change : (struct change){0});
    CLEANUP_FREE char *identity = identity_of(to);
    json_add_str(detail, HISTORY_IDENTITY, identity);
    json_add_str(detail, HISTORY_CONTROLLER_REVISION, to->name);
    int64_t earlier_number = json_int64_or(known, to->uid, to->number);
    bool is_undo = earlier_number < to->number || to->created_us < newest_us;
    if (earlier_number < to->number)
        json_add_int64(detail, HISTORY_RESTORES, earlier_number);
    if (is_undo)
        json_add_bool(detail, HISTORY_UNDO, true);
    /* `helm rollback` brings back that release's change-cause too. */
    if (is_undo && change && change_is_by_deployment(change, json_str(detail, HISTORY_ACTOR)))
        json_remove(detail, HISTORY_CAUSE);
    if (json_get(detail, HISTORY_SEEN_US))
        return detail;
    int64_t changed_us = is_undo ? revisions_reused_us(set, to) : to->created_us;
    if (changed_us)
        json_set_item(detail, HISTORY_CHANGED_US, json_new_int64(changed_us));
    else if (!json_get(detail, HISTORY_CHANGED_US))
        json_add_int64(detail, HISTORY_AFTER_US, newest_us);
    /* A revision gets the StatefulSet's annotations once, also a change-cause that is left from before. */
    if (!is_undo && to->cause && !json_get(detail, HISTORY_CAUSE) &&
        (from ? !str_equal(from->cause, to->cause) : to->number == 1 && !set->revision_name))
        json_add_str(detail, HISTORY_CAUSE, to->cause);
    return detail;
}

bool revisions_include(const struct recorder *recorder, const struct recorded_set *set, const cJSON *rollout)
{
    const struct cached_revision *each = revisions_next(recorder, set, 0);
    while (each && !str_starts_with(json_str(rollout, HISTORY_IDENTITY) ?: "", each->uid))
        each = revisions_next(recorder, set, each->number);
    return each != NULL;
}

cJSON *revisions_next_found(const struct recorder *recorder, const struct recorded_set *set, int64_t last)
{
    const struct cached_revision *revision = revisions_next(recorder, set, set->noted_number);
    if (!revision || revision->number > last)
        return NULL;
    cJSON *detail = describe(recorder, set, revision, NULL);
    json_add_bool(detail, HISTORY_FOUND, true);
    return detail;
}

static bool has_pods_to_update(const struct recorded_set *set, const struct set_group *group)
{
    int up = 0;
    EACH (slot, group->pods, group->pod_count) {
        const struct cached_pod *pod = slot->cached;
        bool is_member = !pod->owner_uid ? spec_has_ordinal(&group->set->spec, pod->ordinal)
                                         : str_equal(pod->owner_uid, set->uid);
        if (is_member && !str_equal(pod->revision, set->update_revision))
            return true;
        up += outage_pod_is_up(pod);
    }
    /* Under OnDelete, currentRevision can stay behind for ever. */
    return set->shows_rollout && up < group->set->spec.replicas &&
           group->set->spec.strategy != NEOSET_ON_DELETE;
}

/* The revisions of a deleted StatefulSet are gone, so only the baseline knows what its successor replaces. */
static void describe_predecessor(const struct recorded_set *set, const struct cached_revision *update,
                                 cJSON *detail)
{
    bool by_image = set->image && update->first_image && !str_equal(set->image, update->first_image);
    json_set_str(detail, HISTORY_FROM, by_image ? set->image : set->revision_name);
    json_set_str(detail, HISTORY_TO, by_image ? update->first_image : update->name);
}

static void add_rollout(struct recorder *recorder, struct recorded_set *set, const struct set_group *group,
                        const struct cached_revision *update)
{
    /* Later edits may have overwritten the managers of the last release before a first start. */
    if (!set->release && set->template_edit && !set->template_edit->seen_us && !set->shows_rollout) {
        int64_t applied_us = revisions_reused_us(set, update) ?: update->created_us;
        change_keep_managers(set->template_edit, applied_us - REVISION_LAG_US, applied_us);
    }
    cJSON *detail = describe(recorder, set, update, set->template_edit);
    if (update->number == 1 && set->revision_name)
        describe_predecessor(set, update, detail);
    if (set->is_behind && !has_pods_to_update(set, group)) {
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

static void take_release(struct recorder *recorder, struct recorded_set *set, const struct set_group *group,
                         const struct cached_revision *update)
{
    CLEANUP_JSON cJSON *known = object_parse(set->revisions);
    CLEANUP_JSON cJSON *numbers = json_new_object();
    bool continues = false, has_missed_release = false;
    for (const struct cached_revision *each = revisions_next(recorder, set, 0); each;
         each = revisions_next(recorder, set, each->number)) {
        json_add_int64(numbers, each->uid, each->number);
        continues |= json_get(known, each->uid) != NULL;
        has_missed_release |= each != update && json_int64_or(known, each->uid, 0) != each->number;
    }
    if (!continues)
        set->noted_number = 0;
    CLEANUP_FREE char *identity = identity_of(update);
    const struct record *running = record_running(set, "rollout");
    bool is_running = running && str_equal(json_str(running->detail, HISTORY_IDENTITY), identity);
    bool is_creation =
        set->template_edit && set->template_edit->seen_us && set->template_edit->generation == 1;
    bool is_installation =
        is_creation && !set->revision_name && (set->is_new || !has_pods_to_update(set, group));
    /* A revision's name is a hash of its template, so it stays when the revision is created again. */
    bool is_same = str_equal(update->name, set->revision_name) &&
                   (is_creation || (!json_get(known, update->uid) && !has_missed_release));
    if (is_running || set->is_returning || is_installation || is_same)
        set->noted_number = update->number;
    else
        add_rollout(recorder, set, group, update);
    CLEANUP_FREE char *text = json_print(numbers);
    str_replace(&set->revisions, text);
    str_replace(&set->release, identity);
    str_replace(&set->chart, set->template_edit ? set->template_edit->chart : NULL);
    set->baseline_seq = 0;
}

void revisions_follow(struct recorder *recorder, struct recorded_set *set, const struct set_group *group,
                      const struct cached_revision *update)
{
    CLEANUP_FREE char *identity = identity_of(update);
    if (!str_equal(identity, set->release))
        take_release(recorder, set, group, update);
    if (!set->revision_name) /* as in a baseline of 0.9 */
        set->baseline_seq = 0;
    str_replace(&set->revision_name, update->name);
    str_replace(&set->image, update->first_image);
    change_free(STEAL(set->template_edit));
    set->is_new = false;
}
