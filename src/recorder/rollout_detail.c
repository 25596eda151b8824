/* SPDX-License-Identifier: Apache-2.0
 *
 * Describes the rollout to a ControllerRevision: what it changed, whether it is an undo, and when it was
 * made.
 *
 * A new revision gets the next number. An undo makes no new revision, but gives an old one the next
 * number.
 *
 * Example: A is 1 and B is 2. The rollout to B is from A, at the time when B was created. An undo leaves B
 * at 2 and A at 3. A is then older than the revision before it, which shows the undo. Its time is A's last
 * write. */
#include "recorder/internal.h"

#include "neoset/model/bodies/edit.h"

/* --- the revision that a release replaced --------------------------------------------------------------- */

/* Finds the revision that had the number just before `to`, and that an undo has moved to a higher one.
 * `known` has the baseline's numbers by uid. Returns NULL if that is not certain. */
static const struct cached_revision *find_moved(const struct recorder *recorder,
                                                const struct recorded_set *set,
                                                const struct cached_revision *to, const cJSON *known)
{
    const struct cached_revision *older = NULL;
    int candidates = 0; /* the revisions after `to` that existed when it was created */
    EACH_REVISION (each, recorder, set) {
        if (each->number <= to->number)
            continue;
        if (json_int64_or(known, each->uid, 0) == to->number - 1)
            return each;
        if (each->created_us <= to->created_us)
            candidates++;
        if (each->created_us < to->created_us)
            older = each;
    }
    /* Without the baseline, a single candidate is the one. But not if the history limit can have removed
     * another, or if `to` has been moved itself. */
    bool may_lack_earlier = to->number != 2 && revisions_next(recorder, set, 0) == to;
    bool was_moved = to->written_us > to->created_us + US_PER_S;
    return candidates == 1 && !may_lack_earlier && !was_moved ? older : NULL;
}

/* NULL for a first release, and if that revision is not known. */
static const struct cached_revision *find_replaced(const struct recorder *recorder,
                                                   const struct recorded_set *set,
                                                   const struct cached_revision *to, const cJSON *known)
{
    const struct cached_revision *before = NULL;
    EACH_REVISION (each, recorder, set)
        if (each->number < to->number)
            before = each;
    bool is_in_place = before && before->number == to->number - 1;
    return to->number <= 1 || is_in_place ? before : find_moved(recorder, set, to, known);
}

/* When the newest of the revisions with a lower number was created, or 0. */
static int64_t newest_before_us(const struct recorder *recorder, const struct recorded_set *set,
                                const struct cached_revision *to)
{
    int64_t newest_us = 0;
    EACH_REVISION (each, recorder, set)
        if (each->number < to->number)
            newest_us = MAX(newest_us, each->created_us);
    return newest_us;
}

/* --- what changed --------------------------------------------------------------------------------------- */

static const char *chart_of(const cJSON *template)
{
    return json_str(template, "metadata", "labels", "helm.sh/chart");
}

static bool images_differ(const char *from, const char *to)
{
    return from && to && !str_equal(from, to);
}

/* They are the first container's images if those differ, and else the names of the revisions. */
static void add_from_and_to(cJSON *detail, const struct cached_revision *from,
                            const struct cached_revision *to)
{
    if (!from) {
        json_add_str(detail, HISTORY_FROM, "");
        json_add_str(detail, HISTORY_TO, to->first_image ?: to->name);
        return;
    }
    bool by_image = images_differ(from->first_image, to->first_image);
    json_add_str(detail, HISTORY_FROM, by_image ? from->first_image : from->name);
    json_add_str(detail, HISTORY_TO, by_image ? to->first_image : to->name);
}

/* from may be NULL. */
static cJSON *describe_change(const struct recorded_set *set, const struct cached_revision *from,
                              const struct cached_revision *to, struct change change)
{
    CLEANUP_JSON cJSON *before = from ? object_parse(from->template_text) : NULL;
    CLEANUP_JSON cJSON *spec = json_make("{template: %p}", object_parse(to->template_text));
    change.spec = spec;
    cJSON *detail = before ? edit_describe_template(&change, before) : change_describe_whole(&change);
    add_from_and_to(detail, from, to);
    const char *chart = chart_of(json_get(spec, "template")) ?: change.chart;
    json_add_item(detail, HISTORY_RELEASE, release_name(to->number, chart));
    if (!from)
        return detail;
    /* If the chart labels only the StatefulSet, the baseline has it for the last release. */
    CLEANUP_FREE char *identity = revisions_identity(from);
    const char *noted_chart = str_equal(identity, set->release) ? set->chart : NULL;
    int64_t from_number = MIN(from->number, to->number - 1); /* an undo can have moved it since */
    json_add_item(detail, HISTORY_FROM_RELEASE, release_name(from_number, chart_of(before) ?: noted_chart));
    return detail;
}

/* --- an edit that no watch saw -------------------------------------------------------------------------- */

/* changed_us is the revision's own time, or 0. Without any time, the edit at least followed after_us. */
static void add_time(cJSON *detail, int64_t changed_us, int64_t after_us)
{
    if (changed_us)
        json_set_item(detail, HISTORY_CHANGED_US, json_new_int64(changed_us));
    else if (!json_get(detail, HISTORY_CHANGED_US))
        json_add_int64(detail, HISTORY_AFTER_US, after_us);
}

/* A revision gets the StatefulSet's annotations when it is created, also a change-cause that is left from an
 * earlier edit. So the cause is its own only if it is new. */
static bool has_own_cause(const struct recorded_set *set, const struct cached_revision *from,
                          const struct cached_revision *to)
{
    if (!to->cause)
        return false;
    if (from)
        return !str_equal(from->cause, to->cause);
    return to->number == 1 && !set->revision_name; /* an installation */
}

/* --- the detail ----------------------------------------------------------------------------------------- */

cJSON *rollout_describe(const struct recorder *recorder, const struct recorded_set *set,
                        const struct cached_revision *to, const struct change *change)
{
    CLEANUP_JSON cJSON *known = object_parse(set->revisions);
    const struct cached_revision *from = find_replaced(recorder, set, to, known);
    cJSON *detail = describe_change(set, from, to, change ? *change : (struct change){0});
    CLEANUP_FREE char *identity = revisions_identity(to);
    json_add_str(detail, HISTORY_IDENTITY, identity);
    json_add_str(detail, HISTORY_CONTROLLER_REVISION, to->name);

    int64_t earlier_number = json_int64_or(known, to->uid, to->number);
    int64_t newest_us = newest_before_us(recorder, set, to);
    bool had_lower_number = earlier_number < to->number;
    bool is_undo = had_lower_number || to->created_us < newest_us;
    if (had_lower_number)
        json_add_int64(detail, HISTORY_RESTORES, earlier_number);
    if (is_undo)
        json_add_bool(detail, HISTORY_UNDO, true);
    /* `helm rollback` brings back that release's change-cause too. */
    if (is_undo && change && change_is_by_deployment(change, json_str(detail, HISTORY_ACTOR)))
        json_remove(detail, HISTORY_CAUSE);

    if (json_get(detail, HISTORY_SEEN_US))
        return detail;
    add_time(detail, is_undo ? revisions_reused_us(set, to) : to->created_us, newest_us);
    if (!is_undo && !json_get(detail, HISTORY_CAUSE) && has_own_cause(set, from, to))
        json_add_str(detail, HISTORY_CAUSE, to->cause);
    return detail;
}

/* The revisions of a deleted StatefulSet are gone, so only the baseline knows what its successor replaces. */
void rollout_describe_predecessor(const struct recorded_set *set, const struct cached_revision *update,
                                  cJSON *detail)
{
    bool by_image = images_differ(set->image, update->first_image);
    json_set_str(detail, HISTORY_FROM, by_image ? set->image : set->revision_name);
    json_set_str(detail, HISTORY_TO, by_image ? update->first_image : update->name);
}
