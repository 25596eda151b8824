/* SPDX-License-Identifier: Apache-2.0
 *
 * Words the signs and the actions of incidents.
 *
 * Example: a release reads "helm deployed db:1 → db:2" in prose. In a cell of the sheet, whose next column
 * names the actor, it reads "deployed image 1 -> 2". */
#include "audit/tell/incidents.h"

#include "audit/tell/components.h"
#include "audit/tell/faults.h"
#include "audit/tell/wording.h"
#include "cli/short.h"
#include "journal/history.h"
#include "neoset/model/cache/object.h"

/* --- signs ---------------------------------------------------------------------------------------------- */

/* The message of its event in the chronology. */
static char *fault_text(const struct sign *sign)
{
    struct events events = {0};
    const struct kept_fault *kept = sign->fault;
    if (kept) {
        CLEANUP_FREE char *subject = phrase_subject_of(kept->kind, kept->is_undo, kept->version);
        events_add_fault(&events, (struct event){0}, &kept->fault, subject);
    } else {
        events_add_trouble(&events, sign->trouble);
    }
    char *text = xstrdup(events.items->message);
    events_done(&events);
    return text;
}

char *sign_text(const struct sign *sign, const struct members *members)
{
    if (sign->verb && sign->exit_code != NOT_KNOWN)
        return xasprintf("Pod %s %s: %s (exit code %d)", sign->name, sign->verb, sign->reason,
                         sign->exit_code);
    if (sign->verb)
        return xasprintf("Pod %s %s: %s", sign->name, sign->verb, sign->reason);
    if (sign->unready_us)
        return xasprintf("%s was still not Ready after %s", sign->name,
                         phrase_duration(sign->unready_us, BOUND_EXACT).text);
    if (sign->component)
        return component_down_text(sign->component);
    if (sign->lost_volume)
        return phrase_new_volume(sign->lost_volume);
    if (sign->trouble || sign->fault)
        return fault_text(sign);
    if (sign->notice)
        return xasprintf("%s%s: %s", sign->is_stall ? "Stalled, " : "", sign->reason, sign->notice->message);
    if (str_equal(sign->reason, MEMBERS_WORKLOAD_DELETED))
        return xasprintf("%s was deleted with its pods", sign->time.owner);
    if (sign->overlap)
        return xasprintf("There were too many primaries: %s",
                         text_or(sign->overlap->primaries, "unknown pods"));
    if (sign->failover)
        return phrase_failover(sign->failover);
    return sign->outage ? phrase_outage(sign->outage, members)
                        : xasprintf("%s: %s", sign->name, sign->reason);
}

char *sign_brief_text(const struct sign *sign, const struct members *members)
{
    char *text = sign_text(sign, members);
    if (!sign->component)
        text[phrase_fact_length(text)] = '\0';
    return text;
}

/* --- actions -------------------------------------------------------------------------------------------- */

char *action_subject(const struct action *action)
{
    return phrase_subject_of(action->is_retry ? "rollout" : action->kind, action->is_undo, action->release);
}

static const char *observation_remark(const struct action *action)
{
    return action->lacks_start ? " (discovered afterwards; it may have happened later than shown)"
                               : " (discovered afterwards)";
}

enum wording { WORDING_PROSE, WORDING_SHORT };

/* All changed fields, unless only an image changed. */
static char *release_change_text(const struct action *action)
{
    if (!action->new_image || action->field_count > 1)
        return xstrdup(action->changes);
    return phrase_image_change(action->old_image, action->new_image);
}

/* A second try returns to an earlier revision too, but is no rollback. */
static bool is_rollback(const struct action *action)
{
    return action->is_undo || (str_equal(action->kind, HISTORY_KIND_UNDO) && !action->is_retry);
}

static const char *release_verb(const struct action *action)
{
    if (is_rollback(action))
        return "rolled back";
    return action->is_retry ? "deployed again:" : "deployed";
}

/* `kubectl rollout restart` only changes an annotation, which would read as a puzzling release. */
static bool is_restart(const struct action *action)
{
    return !is_rollback(action) && action->field_count == 1 && strstr(action->changes, NEOSET_RESTARTED_AT);
}

static char *release_predicate(const struct action *action, enum wording wording)
{
    const char *name = owner_name(action->time.owner);
    if (is_restart(action))
        return xasprintf("requested a restart of %s", name);
    const struct brief_change *brief = &action->brief;
    CLEANUP_FREE char *prose = release_change_text(action);
    const char *what = wording == WORDING_SHORT ? brief->images ?: brief->fields ?: prose : prose;
    bool begins_with_image = action->new_image && (action->field_count == 1 || wording == WORDING_SHORT);
    bool begins_with_field = !begins_with_image && action->field_count > 0;
    struct buf text = BUF_INIT(SIZE_MAX);
    buf_addf(&text, "%s %s%s", release_verb(action),
             begins_with_field && !is_rollback(action) ? "a change of " : "", text_or(what, name));
    if (action->chart)
        buf_addf(&text, " (chart %s)", action->chart);
    if (action->is_found)
        buf_add_text(&text, observation_remark(action));
    if (wording == WORDING_SHORT && brief->images && brief->fields)
        buf_addf(&text, ", and changed %s", brief->fields);
    return buf_take(&text);
}

/* For an edit outside the pod template. */
static char *settings_predicate(const struct action *action, enum wording wording)
{
    const struct brief_change *brief = &action->brief;
    if (wording == WORDING_SHORT && brief->hooks && brief->fields)
        return xasprintf("%s, and changed %s", brief->hooks, brief->fields);
    if (wording == WORDING_SHORT && brief->hooks)
        return xstrdup(brief->hooks);
    const char *fields = wording == WORDING_SHORT ? brief->fields ?: action->changes : action->changes;
    return xasprintf("changed %s", text_or(fields, owner_name(action->time.owner)));
}

/* A resize recreates a StatefulSet without touching its pods. "Created" would suggest a new workload. */
static char *action_predicate(const struct action *action, enum wording wording)
{
    static const char *const verbs[][2] = {{"create", "created"},
                                           {"adopt", "adopted"},
                                           {HISTORY_KIND_DELETE, "deleted"},
                                           {HISTORY_KIND_PAUSE, "paused"},
                                           {HISTORY_KIND_RESUME, "resumed"}};
    const char *kind = action->kind, *owner = action->time.owner, *name = owner_name(owner);
    CLEANUP_FREE char *object = xasprintf("%.*s %s", (int)strcspn(owner, "/"), owner, name);
    if (action->transfer.way == WAY_TO_NEOSET)
        return xasprintf("adopted StatefulSet %s as a NeoSet", name);
    if (action->transfer.way == WAY_TO_STATEFULSET)
        return xasprintf("turned NeoSet %s into a StatefulSet (" KIND_UNDO_ADOPTION ")", name);
    if (action->keeps_pods && !action->is_deletion)
        return xasprintf("recreated %s over its pods%s%s%s", object,
                         str_equal(kind, "resize") ? ", to resize their volumes" : "",
                         action->sizes ? ": " : "", action->sizes ?: "");
    const char *verb = TEXT_FOR(verbs, kind);
    if (verb)
        return xasprintf("%s %s%s%s", verb, object, action->keeps_pods ? " and kept its pods" : "",
                         action->lacks_start ? observation_remark(action) : "");
    if (action->is_creation)
        return xasprintf("created %s", object);
    if (action->is_release || str_equal(kind, HISTORY_KIND_UNDO) || (action->is_edit && action->new_image))
        return release_predicate(action, wording);
    if (str_equal(kind, "scale"))
        return xasprintf("scaled %s from %s to %s", name, action->from, action->to);
    if (action->is_edit && action->sizes && action->field_count == 1)
        return xasprintf("changed the claim template %s", action->sizes);
    if (action->is_edit)
        return settings_predicate(action, wording);
    CLEANUP_FREE char *noun = phrase_subject_of(kind, false, NULL);
    const char *fields = wording == WORDING_SHORT ? action->brief.fields ?: action->changes : action->changes;
    const char *changes = action->sizes ?: fields;
    return *changes ? xasprintf("requested the %s (%s)", noun, changes) : xasprintf("requested the %s", noun);
}

/* "affinity…nodeSelectorTerms". Images and keys have other signs, and stay whole. */
static char *shorten_paths(const char *text)
{
    enum { PATH_BYTES_MAX = 60 };
    struct buf out = BUF_INIT(SIZE_MAX);
    while (*text) {
        size_t length = MAX(strcspn(text, " "), 1);
        const char *first = memchr(text, '.', length), *last = memrchr(text, '.', length);
        if (length > PATH_BYTES_MAX && first != last && strcspn(text, "/@:") >= length - 1)
            buf_addf(&out, "%.*s…%.*s", (int)(first - text), text, (int)(text + length - last - 1), last + 1);
        else
            buf_add(&out, text, length);
        text += length;
    }
    return buf_take(&out);
}

char *action_who(const struct action *action)
{
    const char *actor = str_equal(action->actor, "scale subresource") ? "a user or an autoscaler"
                                                                      : short_actor(action->actor);
    if (action->user && actor && !str_equal(action->user, action->actor))
        return xasprintf("%s (%s)", action->user, short_actor(action->actor));
    return xstrdup(action->user ?: actor ?: "an unknown client");
}

static void add_predicate(struct buf *text, const struct action *action, enum wording wording)
{
    CLEANUP_FREE char *whole = action_predicate(action, wording);
    CLEANUP_FREE char *predicate = shorten_paths(whole);
    buf_addf(text, "%s%s", text->length > 0 ? ", and " : "", predicate);
}

/* A new image is what a reader looks for, so it comes first. */
static char *join_predicates(const struct action *actions, size_t count, enum wording wording)
{
    struct buf text = BUF_INIT(SIZE_MAX);
    EACH (action, actions, count)
        if (action->new_image)
            add_predicate(&text, action, wording);
    EACH (action, actions, count)
        if (!action->new_image)
            add_predicate(&text, action, wording);
    return buf_take(&text);
}

char *actions_text(const struct action *actions, size_t count)
{
    CLEANUP_FREE char *who = action_who(actions), *what = join_predicates(actions, count, WORDING_PROSE);
    return xasprintf("%s %s", who, what);
}

char *actions_short_text(const struct action *actions, size_t count)
{
    CLEANUP_FREE char *what = join_predicates(actions, count, WORDING_SHORT);
    return phrase_plain_arrows(what);
}

char *action_text(const struct action *action)
{
    return actions_text(action, 1);
}
