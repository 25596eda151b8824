/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/undo_rules.h"

#include "journal/history.h"
#include "kube/object.h"
#include "neoset/model/bodies/revision.h"
#include "neoset/model/rules/rollback.h"
#include "neoset/model/rules/template.h"

#include <inttypes.h>

enum { NUMBERS_SHOWN_MAX = 20 };

/* The NeoSet and its revisions, oldest first. */
struct choice {
    struct intern *pool;
    struct cached_set *set;
    struct cached_revision **revisions;
    size_t count;
    const cJSON *completed; /* status.provenRevisionNames; NULL if the field is absent */
};

static int compare_numbers(const void *a, const void *b)
{
    const struct cached_revision *const *left = a;
    const struct cached_revision *const *right = b;
    return COMPARE((*left)->number, (*right)->number) ?: strcmp((*left)->name, (*right)->name);
}

static void choice_make(const cJSON *set, const cJSON *revisions, struct choice *ret)
{
    *ret = (struct choice){.pool = intern_make()};
    ret->set = cached_set_make(ret->pool, set);
    const cJSON *completed = json_get(set, "status", "provenRevisionNames");
    ret->completed = cJSON_IsArray(completed) ? completed : NULL;
    ret->revisions = xcalloc((size_t)cJSON_GetArraySize(revisions) + 1, sizeof(*ret->revisions));
    JSON_EACH (object, revisions) {
        const char *uid = kube_object_uid(set);
        if (!uid || !kube_object_is_controlled_by(object, uid) || kube_object_is_deleting(object))
            continue;
        struct cached_revision *revision = cached_revision_make(ret->pool, object);
        if (revision)
            ret->revisions[ret->count++] = revision;
    }
    qsort(ret->revisions, ret->count, sizeof(struct cached_revision *), compare_numbers);
}

static void choice_done(struct choice *choice)
{
    EACH (revision, choice->revisions, choice->count)
        cached_revision_free(*revision);
    free(choice->revisions);
    cached_set_free(choice->set);
    intern_free(choice->pool);
}
#define CLEANUP_CHOICE __attribute__((cleanup(choice_done)))

static bool differs_from_template(const struct choice *choice, const struct cached_revision *revision)
{
    return revision->template_text && !str_equal(revision->template_digest, choice->set->template_digest);
}

/* "1, 2 and 4". */
static char *numbers_of(const struct choice *choice)
{
    struct buf text = BUF_INIT(4096);
    size_t first = choice->count > NUMBERS_SHOWN_MAX ? choice->count - NUMBERS_SHOWN_MAX : 0;
    for (size_t i = first; i < choice->count; i++)
        buf_addf(&text, "%s%" PRId64, i == first ? "" : (i + 1 == choice->count ? " and " : ", "),
                 choice->revisions[i]->number);
    return buf_take(&text);
}

static int find_number(const struct choice *choice, int64_t number, const struct cached_revision **ret,
                       struct error **err)
{
    EACH (revision, choice->revisions, choice->count)
        if ((*revision)->number == number)
            *ret = *revision;
    if (*ret && (*ret)->template_text)
        return 0;
    const struct cached_set *set = choice->set;
    if (*ret)
        return error_set(err, ERROR_REFUSED, "revision %" PRId64 " (%s) of NeoSet %s holds no pod template",
                         number, (*ret)->name, set->name);
    if (choice->count == 0)
        return error_set(err, ERROR_REFUSED, "NeoSet %s has no revision %" PRId64 ": its history is empty",
                         set->name, number);
    CLEANUP_FREE char *numbers = numbers_of(choice);
    return error_set(err, ERROR_REFUSED,
                     "NeoSet %s has no revision %" PRId64 ": there %s %s (`neosetctl history %s -n %s`)",
                     set->name, number, choice->count == 1 ? "is only" : "are", numbers, set->name,
                     set->namespace);
}

/* The template's revision, if it has completed a rollout before and is not the current one; otherwise NULL.
 */
static const struct cached_revision *find_repeated_rollout(const struct choice *choice)
{
    const char *current = choice->set->rollout.current_revision;
    const struct cached_revision *found = NULL;
    for (size_t i = 0; i < choice->count; i++) {
        const struct cached_revision *revision = choice->revisions[i];
        if (!revision->template_text || differs_from_template(choice, revision))
            continue;
        if (!current || str_equal(revision->name, current))
            return NULL;
        found = cached_set_was_available_on(choice->set, revision->name) ? revision : found;
    }
    return found;
}

static bool is_rolling_out(const struct choice *choice, const char *phase)
{
    const struct rollout_status *rollout = &choice->set->rollout;
    if (rollout->selected.count > 0 || IS_ONE_OF(phase, "RollingOut", "Canary"))
        return true;
    bool knows_revisions = rollout->current_revision && rollout->update_revision;
    return knows_revisions && !str_equal(rollout->current_revision, rollout->update_revision);
}

/* The current revision, if the template differs from it or a rollout is in progress; otherwise NULL. */
static const struct cached_revision *find_current(const struct choice *choice, const char *phase)
{
    for (size_t i = 0; i < choice->count; i++) {
        const struct cached_revision *revision = choice->revisions[i];
        if (str_equal(revision->name, choice->set->rollout.current_revision) &&
            cached_set_was_available_on(choice->set, revision->name) && revision->template_text &&
            (differs_from_template(choice, revision) || is_rolling_out(choice, phase)))
            return revision;
    }
    return NULL;
}

static int64_t highest_number(const struct choice *choice)
{
    return choice->revisions[choice->count - 1]->number;
}

static bool is_own_rollout(const struct choice *choice, const struct cached_revision *to)
{
    const struct revision_history history = {
        choice->set, (const struct cached_revision *const *)choice->revisions, choice->count};
    return revision_is_marked(&history, to->name, choice->set->undo_mark);
}

/* The NeoSet is rolling out a revision that has run before, and `undo` did not start that. It may be a second
 * try of a release, or a `helm rollback`, whose undo would restore the bad release. They look alike, so the
 * user must name the revision. */
static int refuse_other_rollout(const struct choice *choice, const struct cached_revision *to,
                                const char *phase, struct error **err)
{
    const struct cached_set *set = choice->set;
    const struct cached_revision *current = find_current(choice, phase);
    CLEANUP_FREE char *number = current ? xasprintf("%" PRId64, current->number) : xstrdup("NUMBER");
    return error_set(err, ERROR_REFUSED,
                     "NeoSet %s is rolling out revision %" PRId64
                     " (%s), which has run before, so this may already be a rollback; nothing was written. "
                     "To return to the revision before this rollout: neosetctl undo %s -n %s --to-revision "
                     "%s (`neosetctl history %s -n %s` shows all)",
                     set->name, to->number, to->name, set->name, set->namespace, number, set->name,
                     set->namespace);
}

/* No other revision is known to have completed. The list in status may be incomplete: it starts when a
 * controller first wrote it, and is lost with the status. */
static int refuse_incomplete(const struct choice *choice, const struct cached_revision *newest,
                             struct error **err)
{
    const struct cached_set *set = choice->set;
    const char *why = choice->completed ? "according to its status, no other revision completed a rollout"
                                        : "its status does not record which revisions completed a rollout";
    return error_set(err, ERROR_REFUSED,
                     "NeoSet %s has no earlier revision that is safe to roll back to: %s (`neosetctl history "
                     "%s -n %s`). To use revision %" PRId64 " (%s) anyway, although " NEOSET_UNDO_WARNING
                     ": neosetctl undo %s -n %s --to-revision %" PRId64,
                     set->name, why, set->name, set->namespace, newest->number, newest->name, set->name,
                     set->namespace, newest->number);
}

/* The revision that was rolled back from, or NULL. It was created after the template's revision, but has a
 * lower number, because a rollback renumbers. */
static const struct cached_revision *find_abandoned(const struct choice *choice,
                                                    const struct cached_revision **ret_now)
{
    const struct cached_revision *left = NULL;
    *ret_now = NULL;
    for (size_t i = 0; i < choice->count; i++) {
        const struct cached_revision *revision = choice->revisions[i];
        const struct cached_revision **newest = differs_from_template(choice, revision) ? &left : ret_now;
        if (revision->template_text && (!*newest || revision->number > (*newest)->number))
            *newest = revision;
    }
    return left && *ret_now && left->created_us > (*ret_now)->created_us ? left : NULL;
}

/* Refuses a second undo after a rollback, because the user may not know that the first is done. Going further
 * back, or forward again, takes --to-revision. */
static int refuse_further(const struct choice *choice, const struct cached_revision *to, struct error **err)
{
    const struct cached_set *set = choice->set;
    const struct cached_revision *now = NULL;
    const struct cached_revision *left = find_abandoned(choice, &now);
    if (!left)
        return 0;
    return error_set(err, ERROR_REFUSED,
                     "NeoSet %s was already rolled back to revision %" PRId64 " (%s) from revision %" PRId64
                     " (%s); nothing was written. To choose another revision: neosetctl undo %s -n %s "
                     "--to-revision %" PRId64 " (`neosetctl history %s -n %s` shows all)",
                     set->name, now->number, now->name, left->number, left->name, set->name, set->namespace,
                     to->number, set->name, set->namespace);
}

static int find_earlier(const struct choice *choice, const char *phase, const struct cached_revision **ret,
                        const char **ret_why, struct error **err)
{
    const struct cached_revision *newest = NULL;
    *ret = find_repeated_rollout(choice);
    if (*ret && !is_own_rollout(choice, *ret))
        return refuse_other_rollout(choice, *ret, phase, err);
    *ret_why = *ret ? "a previously completed revision" : "the last completed revision";
    if (!*ret)
        *ret = find_current(choice, phase);
    if (*ret)
        return 0;
    for (size_t i = choice->count; !*ret && i > 0; i--) {
        const struct cached_revision *revision = choice->revisions[i - 1];
        if (!differs_from_template(choice, revision))
            continue;
        newest = newest ? newest : revision;
        if (!cached_set_was_available_on(choice->set, revision->name))
            continue;
        *ret = revision;
        *ret_why = revision == newest ? "the previous revision" : "the newest other completed revision";
    }
    if (*ret)
        return refuse_further(choice, *ret, err);
    if (newest)
        return refuse_incomplete(choice, newest, err);
    return error_set(err, ERROR_REFUSED,
                     "NeoSet %s has no earlier revision to roll back to (`neosetctl history %s -n %s`)",
                     choice->set->name, choice->set->name, choice->set->namespace);
}

static void describe(const struct choice *choice, const struct cached_revision *to, struct ctl_undo *ret)
{
    const struct cached_set *set = choice->set;
    ret->number = to->number;
    ret->next_number = MIN(highest_number(choice), INT64_MAX - 1) + 1;
    ret->name = xstrdup(to->name);
    ret->template_text = xstrdup(to->template_text);
    ret->digest = xstrdup(to->template_digest);
    ret->seen_digest = xstrdup(set->template_digest);
    ret->is_there = str_equal(to->template_digest, set->template_digest);
    ret->is_paused = set->spec.pause;
    ret->is_unproven = choice->completed && !cached_set_was_available_on(set, to->name);
    EACH (revision, choice->revisions, choice->count)
        if ((*revision)->template_text && str_equal((*revision)->template_digest, set->template_digest))
            ret->from_number = (*revision)->number;
    undo_advice_make(set, to->template_text, &ret->advice);
    CLEANUP_TEMPLATE_DIFF struct template_diff diff;
    template_diff_make(set->template_text, to->template_text, &diff);
    CLEANUP_FREE char *text = template_diff_text(&diff);
    const char *field = template_diff_field(&diff);
    ret->change = diff.image_count > 0 && field ? xasprintf("%s, and %s", text, field) : STEAL(text);
}

int ctl_undo_choose(const cJSON *set, const cJSON *revisions, int64_t number, struct ctl_undo *ret,
                    struct error **err)
{
    *ret = (struct ctl_undo){.choice = "as requested"};
    CLEANUP_CHOICE struct choice choice;
    choice_make(set, revisions, &choice);
    const struct cached_revision *to = NULL;
    if (!choice.set || !choice.set->template_text)
        return error_set(err, ERROR_INVALID, "the NeoSet has no valid pod template");
    if (choice.set->deleting)
        return error_set(err, ERROR_REFUSED, "NeoSet %s is being deleted", choice.set->name);
    int r = number > 0 ? find_number(&choice, number, &to, err)
                       : find_earlier(&choice, json_str(set, "status", "phase"), &to, &ret->choice, err);
    if (r == 0)
        describe(&choice, to, ret);
    return r;
}

void ctl_undo_done(struct ctl_undo *undo)
{
    free(undo->name);
    free(undo->template_text);
    free(undo->digest);
    free(undo->seen_digest);
    free(undo->change);
    free(undo->recreation);
    undo_advice_done(&undo->advice);
    *undo = (struct ctl_undo){0};
}

static const char *revision_of_template(const struct choice *choice)
{
    const struct cached_revision *revision =
        revision_find_equal((const struct cached_revision *const *)choice->revisions, choice->count,
                            choice->set->template_digest);
    const struct cached_set *set = choice->set;
    bool status_says = choice->count == 0 && set->observed_generation == set->generation;
    return revision ? revision->name : status_says ? set->rollout.update_revision : NULL;
}

/* Whether it is a rollback is judged by the earlier status. In the present one, a fix that has completed
 * since would look like a return to a completed revision. */
bool ctl_is_rolled_back(const cJSON *earlier, const cJSON *set, const cJSON *revisions)
{
    CLEANUP_CHOICE struct choice before, now;
    choice_make(earlier, revisions, &before);
    choice_make(set, revisions, &now);
    const struct revision_history history = {before.set, (const struct cached_revision *const *)now.revisions,
                                             now.count};
    const char *to = before.set && now.set ? revision_of_template(&now) : NULL;
    return to && rollback_is(&history, revision_of_template(&before), to);
}

char *ctl_mark_of_template(const cJSON *set, const cJSON *revisions)
{
    CLEANUP_CHOICE struct choice choice;
    choice_make(set, revisions, &choice);
    const char *name = choice.set && choice.count > 0 ? revision_of_template(&choice) : NULL;
    if (!name)
        return NULL;
    /* If the template reuses an older revision, the controller has yet to give that the next number, so the
     * mark takes that number in advance. */
    bool is_newest = str_equal(name, choice.revisions[choice.count - 1]->name);
    return xasprintf("%s/%" PRId64, name, MIN(highest_number(&choice), INT64_MAX - 1) + !is_newest);
}

static bool has_template(const cJSON *set, const char *digest)
{
    CLEANUP_INTERN struct intern *pool = intern_make();
    CLEANUP_CACHED_SET struct cached_set *cached = cached_set_make(pool, set);
    return cached && cached->template_text && str_equal(cached->template_digest, digest);
}

bool ctl_undo_is_done(const struct ctl_undo *undo, const cJSON *set)
{
    return has_template(set, undo->digest);
}

bool ctl_undo_is_as_seen(const struct ctl_undo *undo, const cJSON *set)
{
    return has_template(set, undo->seen_digest);
}

/* The JSON merge patch from one object to the other. The parser bounds the depth. */
static cJSON *merge_patch(const cJSON *from, const cJSON *to)
{
    cJSON *patch = json_new_object();
    JSON_EACH (member, to) {
        const cJSON *old = json_get(from, member->string);
        if (old && json_equal(old, member))
            continue;
        json_set_item(patch, member->string,
                      cJSON_IsObject(old) && cJSON_IsObject(member) ? merge_patch(old, member)
                                                                    : json_copy(member));
    }
    JSON_EACH (member, from)
        if (!json_get(to, member->string))
            json_set_item(patch, member->string, cJSON_CreateNull());
    return patch;
}

void ctl_undo_mark(const struct ctl_undo *undo, cJSON *set)
{
    CLEANUP_FREE char *mark = xasprintf("%s/%" PRId64, undo->name, undo->next_number);
    json_set_str(json_ensure_object(json_ensure_object(set, "metadata"), "annotations"),
                 HISTORY_UNDO_ANNOTATION, mark);
}

cJSON *ctl_undo_patch(const struct ctl_undo *undo, const cJSON *set)
{
    CLEANUP_JSON cJSON *template = NULL;
    ENSURE(json_parse(undo->template_text, strlen(undo->template_text), &template, NULL) == 0);
    cJSON *patch = json_new_object();
    ctl_undo_mark(undo, patch);
    cJSON *spec = json_add_object(patch, "spec");
    json_add_item(spec, "template", merge_patch(json_get(set, "spec", "template"), template));
    return patch;
}
