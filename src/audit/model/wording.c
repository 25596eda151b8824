/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/model/wording.h"

#include "audit/model/resize.h"
#include "audit/query/records.h"
#include "cli/short.h"
#include "journal/history.h"
#include "kube/kubelet_reason.h"
#include "neoset/model/cache/object.h"

#include <inttypes.h>
#include <stdio.h>

/* Prose shortens a longer image. */
enum { IMAGE_BYTES_MAX = 30 };

struct phrase phrase_duration(int64_t duration_us, enum model_bound bound)
{
    struct phrase phrase;
    model_outage_text(duration_us, bound, phrase.text);
    return phrase;
}

struct phrase phrase_count(size_t count, const char *noun)
{
    struct phrase phrase;
    snprintf(phrase.text, sizeof phrase.text, "%zu %s%s", count, noun, count == 1 ? "" : "s");
    return phrase;
}

char *phrase_change(const char *from, const char *to)
{
    if (!from || !*from || str_equal(from, to))
        return xstrdup(text_or(to, ""));
    return xasprintf("%s → %s", from, text_or(to, "(none)"));
}

int phrase_fact_length(const char *text)
{
    const char *rest = strstr(text, ". ");
    return (int)(rest ? (size_t)(rest - text) : strlen(text) - str_ends_with(text, "."));
}

char *phrase_image(const char *image)
{
    return strlen(image) > IMAGE_BYTES_MAX ? short_versions(image) : xstrdup(image);
}

char *phrase_images_in(const char *text)
{
    const char *arrow = strstr(text, " -> ");
    CLEANUP_FREE char *brief = arrow && strcspn(arrow + strlen(" -> "), " ,") > IMAGE_BYTES_MAX
                                   ? short_images_in(text)
                                   : xstrdup(text);
    arrow = strstr(brief, " -> ");
    return arrow ? xasprintf("%.*s → %s", (int)(arrow - brief), brief, arrow + strlen(" -> ")) : STEAL(brief);
}

static char *image_change(const char *from, const char *to)
{
    if (!from || MAX(strlen(from), strlen(to)) <= IMAGE_BYTES_MAX)
        return phrase_change(from, to);
    size_t host = strcspn(to, "/");
    bool is_elsewhere = to[host] && strcspn(to, ".:") < host && strncmp(from, to, host + 1) != 0;
    CLEANUP_FREE char *change = short_image_change(from, to), *prose = phrase_images_in(change);
    return xasprintf("%s%s", prose, is_elsewhere ? ", from another registry" : "");
}

/* A value that equals Kubernetes' default is stored as if it were not set. */
static const char *unset_text(const char *path)
{
    static const char *const defaults[][2] = {{"Probe.failureThreshold", "unset (default 3)"},
                                              {"Probe.periodSeconds", "unset (default 10)"},
                                              {"Probe.timeoutSeconds", "unset (default 1)"},
                                              {"Probe.successThreshold", "unset (default 1)"}};
    for (size_t i = 0; i < ARRAY_SIZE(defaults); i++)
        if (str_ends_with(path, defaults[i][0]))
            return defaults[i][1];
    return str_equal(path, "terminationGracePeriodSeconds") ? "unset (default 30)" : "unset";
}

char *phrase_field(const cJSON *field, const char *known)
{
    static const char pod_spec[] = "spec.template.spec.";
    const char *path = text_or(json_str(field, HISTORY_PATH), "unknown");
    if (str_starts_with(path, pod_spec))
        path += strlen(pod_spec);
    const char *from = json_str(field, HISTORY_FROM), *to = json_str(field, HISTORY_TO);
    CLEANUP_FREE char *values =
        from || to ? phrase_change(from ?: unset_text(path), to ?: unset_text(path)) : xstrdup("");
    return *values && !str_equal(values, known) ? xasprintf("%s: %s", path, values) : xstrdup(path);
}

const char *phrase_kind(const struct model_operation *operation)
{
    const char *identity = json_str(operation->detail, HISTORY_IDENTITY);
    const struct journal_operation_record *record = &operation->record;
    const char *recreation = json_str(operation->detail, HISTORY_RECREATION);
    if (recreation)
        return str_equal(recreation, "resize") ? "resize" : "adopt";
    /* Up to 0.8, an adoption began with a scale that changed nothing. */
    bool is_creation = str_equal(record->kind, "scale") && identity && str_ends_with(identity, "/1") &&
                       (str_equal(record->come_from, "0") || str_equal(record->come_from, record->go_to));
    return is_creation ? "create" : record->kind;
}

/* A rollout that keeps its first image is stored with the names of its revisions. */
static bool names_revisions(const struct journal_operation_record *record)
{
    CLEANUP_FREE char *prefix = xasprintf("%s-", record->name);
    return record_has_pods(record->object) && str_starts_with(record->go_to, prefix) &&
           !strpbrk(record->go_to, ":/") && str_starts_with(record->come_from, prefix);
}

char *phrase_release(const cJSON *release)
{
    int64_t number = 0;
    if (!json_int64(release, HISTORY_REVISION, &number))
        return NULL;
    const char *chart = json_str(release, HISTORY_CHART);
    return chart ? xasprintf("revision %" PRId64 " (%s)", number, chart)
                 : xasprintf("revision %" PRId64, number);
}

/* The changed image that is the operation's goal, or else the first changed one, or NULL. */
static const cJSON *find_image_change(const struct model_operation *operation)
{
    const cJSON *fields = json_get(operation->detail, HISTORY_CHANGES), *found = NULL;
    for (const cJSON *field = fields ? fields->child : NULL; field; field = field->next) {
        const char *path = text_or(json_str(field, HISTORY_PATH), "");
        if (str_starts_with(path, "spec.template.") && str_ends_with(path, "].image") &&
            json_str(field, HISTORY_TO) &&
            (!found || str_equal(json_str(field, HISTORY_TO), operation->record.go_to)))
            found = field;
    }
    return found;
}

char *phrase_version(const struct model_operation *operation)
{
    const struct journal_operation_record *record = &operation->record;
    const char *image = json_str(find_image_change(operation), HISTORY_TO);
    if (!image && operation->release && !operation->is_edit && !names_revisions(record))
        image = text_or(record->go_to, NULL);
    if (!operation->release || !(image || operation->chart))
        return NULL;
    if (!image)
        return xasprintf("chart %s", operation->chart);
    return operation->chart ? xasprintf("%s (chart %s)", image, operation->chart) : xstrdup(image);
}

char *phrase_subject_of(const struct model_operation *operation, const char *release)
{
    if (!release)
        return xstrdup(phrase_noun(operation));
    return xasprintf("%s %s %s", phrase_noun(operation), model_is_rollback(operation) ? "to" : "of", release);
}

char *phrase_subject(const struct model_operation *operation)
{
    CLEANUP_FREE char *version = phrase_version(operation);
    return phrase_subject_of(operation, version);
}

char *phrase_goal(const struct model_operation *operation)
{
    const struct journal_operation_record *record = &operation->record;
    const cJSON *fields = json_get(operation->detail, HISTORY_CHANGES);
    if (str_equal(phrase_kind(operation), "create"))
        return xasprintf("%s replica%s", record->go_to, str_equal(record->go_to, "1") ? "" : "s");
    if (json_bool_or(operation->detail, HISTORY_ORPHANS, false))
        return xstrdup("its pods and PVCs were kept");
    if (str_equal(record->kind, HISTORY_KIND_DELETE))
        return xasprintf("it had %s replica%s", record->come_from,
                         str_equal(record->come_from, "1") ? "" : "s");
    if (resize_is_of_statefulset(record) || str_equal(record->kind, "replace")) /* `from` holds UIDs */
        return xstrdup(record->go_to);
    if (operation->is_unplanned || !names_revisions(record))
        return phrase_change(record->come_from, record->go_to);
    if (!fields || !fields->child)
        return xstrdup("a change to the pod template");
    if (!fields->child->next && strstr(json_str(fields->child, HISTORY_PATH) ?: "", NEOSET_RESTARTED_AT))
        return xstrdup("restart");
    CLEANUP_FREE char *first = phrase_field(fields->child, NULL);
    return xasprintf("%s%s", first, fields->child->next ? " and more" : "");
}

char *phrase_event(const struct model_operation *event)
{
    const struct model_outage *failover = model_failover_of(event);
    if (failover) {
        CLEANUP_FREE char *change = model_failover_text(failover, "→");
        return xasprintf(
            "%s: %s", str_equal(event->record.kind, MODEL_KIND_FAILOVER) ? "change of primary" : "no primary",
            change);
    }
    if (model_overlap_of(event))
        return xasprintf("too many primaries: %s", event->record.go_to);
    if (event->is_unplanned && event->notes.outage_count > 1)
        return xasprintf("%s went down %zu times", event->record.go_to, event->notes.outage_count);
    if (event->is_unplanned)
        return xasprintf(event->notes.outage_count ? "%s went down" : "%s had trouble", event->record.go_to);
    CLEANUP_FREE char *goal = phrase_goal(event);
    return xasprintf("%s%s%s%s", phrase_kind(event),
                     model_is_rollback(event) && !event->is_edit ? " (undo)" : "", *goal ? ": " : "", goal);
}

/* "data=1Gi,logs=2Gi (remark)" of a StatefulSet, or "data 1Gi, logs 2Gi" of a NeoSet, as an object. */
static cJSON *read_sizes(const char *stored)
{
    cJSON *sizes = json_new_object();
    CLEANUP_FREE char *copy = xstrndup(stored, strcspn(stored, "("));
    char *rest = NULL;
    for (char *name = strtok_r(copy, ",= ", &rest); name; name = strtok_r(NULL, ",= ", &rest))
        json_set_str(sizes, name, text_or(strtok_r(NULL, ",= ", &rest), ""));
    return sizes;
}

static char *sizes_change(const struct journal_operation_record *record)
{
    struct buf text = BUF_INIT(SIZE_MAX);
    CLEANUP_JSON cJSON *from = read_sizes(record->come_from), *to = read_sizes(record->go_to);
    for (const cJSON *size = to->child; size; size = size->next) {
        CLEANUP_FREE char *change = phrase_change(json_str(from, size->string), size->valuestring);
        buf_addf(&text, "%s %s%s", size->string, change, size->next ? ", " : "");
    }
    return buf_take(&text);
}

static char *short_goal(const struct model_operation *operation)
{
    const struct journal_operation_record *record = &operation->record;
    if (str_equal(record->kind, "resize") && *record->go_to)
        return sizes_change(record);
    if (str_equal(record->kind, HISTORY_KIND_UNDO) || str_equal(record->kind, HISTORY_KIND_PAUSE) ||
        str_equal(record->kind, HISTORY_KIND_RESUME))
        return xstrdup(record->kind);
    const cJSON *fields = json_get(operation->detail, HISTORY_CHANGES);
    if (operation->observed.is_set && str_equal(record->kind, HISTORY_KIND_SETTINGS) &&
        cJSON_GetArraySize(fields) == 1)
        return !json_get(operation->detail, HISTORY_RECREATION)
                   ? phrase_field(fields->child, NULL)
                   : xasprintf("resize: %s → %s", text_or(json_str(fields->child, HISTORY_FROM), "unset"),
                               text_or(json_str(fields->child, HISTORY_TO), "unset"));
    if (!str_equal(record->kind, "rollout"))
        return phrase_event(operation);
    CLEANUP_FREE char *goal =
        names_revisions(record)
            ? phrase_goal(operation)
            : short_image_change(text_or(record->come_from, record->go_to), record->go_to);
    return xasprintf("%s%s", model_is_rollback(operation) ? "back: " : "", text_or(goal, record->kind));
}

static int first_clause_length(const char *text)
{
    const char *remark = strstr(text, " (");
    return (int)MIN(strcspn(text, ":"), remark ? (size_t)(remark - text) : SIZE_MAX);
}

char *phrase_short_change(const struct model_operation *operation)
{
    struct buf text = BUF_INIT(SIZE_MAX);
    CLEANUP_FREE char *goal = short_goal(operation);
    const char *rest = goal;
    for (const char *arrow; (arrow = strstr(rest, "→")); rest = arrow + strlen("→"))
        buf_addf(&text, "%.*s->", (int)(arrow - rest), rest);
    buf_add_text(&text, rest);
    if (operation->reason && (operation->is_unplanned || operation->notes.trouble_count > 0))
        buf_addf(&text, " (%.*s)", (int)strcspn(operation->reason, " ,:;"), operation->reason);
    else if (operation->reason && resize_is_of_statefulset(&operation->record)) /* even if it completed */
        buf_addf(&text, " (%.*s)", first_clause_length(operation->reason), operation->reason);
    else if (operation->verdict.incident)
        buf_addf(&text, " (%s)", operation->verdict.incident);
    return buf_take(&text);
}

const char *phrase_step(const char *action)
{
    static const char *const phrases[][2] = {{"gate", "set readiness gate"},
                                             {"advance", "update status"},
                                             {"create-pod", "create pod"},
                                             {"create-claim", "create PVC"},
                                             {"grow-claim", "expand PVC"},
                                             {"create-revision", "create ControllerRevision"},
                                             {"update-in-place", "update in place"},
                                             {"resize-pod", "resize CPU or memory"},
                                             {"reserve", "reserve a disruption"},
                                             {"unreserve", "release a disruption"},
                                             {"orphan-delete", "delete with cascade=orphan"},
                                             {"create-statefulset", "create StatefulSet"},
                                             {"block", "invalidate an earlier write"}};
    for (size_t i = 0; i < ARRAY_SIZE(phrases); i++)
        if (str_equal(action, phrases[i][0]))
            return phrases[i][1];
    return action;
}

char *phrase_who(const char *user, const char *actor)
{
    return user && actor && !str_equal(user, actor) ? xasprintf("%s, with %s", user, actor)
                                                    : xstrdup_or_null(user ?: actor);
}

const char *repair_left_down(const struct model_operation *operation)
{
    if (!model_is_pod_repair(operation) || !str_equal(operation->record.outcome, "completed"))
        return NULL;
    for (size_t i = 0; i < operation->notes.outage_count; i++)
        if (operation->notes.outages[i].up_us > operation->record.ended_us + US_PER_S)
            return operation->notes.outages[i].pod;
    return NULL;
}

bool outage_has_successors_reason(const struct model_outage *outage, const struct members *members)
{
    if (!members || !model_outage_has_trouble(outage) || kubelet_reason_is_disruption(outage->reason))
        return false;
    if (outage->is_past)
        return outage->was_replaced;
    const struct workload *workload = members_find_workload(members, outage->namespace, outage->owner);
    const struct noted_state *state =
        states_at(workload_find_member(workload, outage->pod), outage->down_us - US_PER_S);
    for (; state && state->is_ready && !state->is_open && state->until_us < outage->down_us + 2 * US_PER_S;
         state++)
        if (state[1].is_terminating || !str_equal(state->uid, state[1].uid))
            return true;
    return false;
}

char *phrase_outage_verb(const struct model_outage *outage, const struct members *members)
{
    struct buf text = BUF_INIT(SIZE_MAX);
    buf_add_text(&text, outage->is_past ? "was down" : "went down");
    if (outage->node)
        buf_addf(&text, " on node %s", outage->node);
    if (outage->reason)
        buf_addf(&text, ": %s%s",
                 outage_has_successors_reason(outage, members) ? "it was deleted, and the new pod had " : "",
                 outage->reason);
    if (outage->exit_code != MODEL_UNKNOWN)
        buf_addf(&text, " (exit code %d)", outage->exit_code);
    return buf_take(&text);
}

char *phrase_outage(const struct model_outage *outage, const struct members *members)
{
    if (outage->is_overlap)
        return xasprintf("There were too many primaries: %s", text_or(outage->to, "unknown pods"));
    const char *pod = outage->is_failover ? text_or(outage->from, "(unknown)") : outage->pod;
    if (outage->is_failover && !model_primary_went_down(outage))
        return xasprintf("Pod %s %s", pod,
                         outage->reason ? "lost the primary's label" : "was no longer the primary");
    CLEANUP_FREE char *verb = phrase_outage_verb(outage, members);
    return xasprintf("Pod %s %s", pod, verb);
}

char *phrase_changes(const struct model_operation *operation)
{
    return phrase_fields(operation->detail) ?: phrase_goal(operation);
}

char *phrase_fields(const cJSON *detail)
{
    const cJSON *fields = json_get(detail, HISTORY_CHANGES);
    if (!fields || !fields->child)
        return NULL;
    CLEANUP_BUF struct buf all = BUF_INIT((size_t)1 << 20);
    for (const cJSON *field = fields->child; field; field = field->next) {
        CLEANUP_FREE char *text = phrase_field(field, NULL);
        buf_addf(&all, "%s%s", text, field->next ? "; " : "");
    }
    int64_t more = json_int64_or(detail, HISTORY_MORE_CHANGES, 0);
    if (more > 0)
        buf_addf(&all, "; and %" PRId64 " more", more);
    return buf_take(&all);
}

const char *phrase_noun(const struct model_operation *operation)
{
    static const char *const nouns[][2] = {{"create", "creation"},
                                           {"delete", "deletion"},
                                           {"scale", "scaling"},
                                           {"adopt", "adoption"},
                                           {"replace", "replacement"},
                                           {"hooks", "run of hooks"},
                                           {"secrets", "generation of Secrets"}};
    const char *kind = model_is_rollback(operation) ? "rollback"
                       : operation->is_retry        ? "rollout"
                                                    : phrase_kind(operation);
    for (size_t i = 0; i < ARRAY_SIZE(nouns); i++)
        if (str_equal(kind, nouns[i][0]))
            return nouns[i][1];
    return kind;
}

char *phrase_reason(const struct journal_entry *intent)
{
    const char *name = text_or(intent->name, ""), *reason = text_or(intent->reason, name);
    const char *found = strstr(reason, name), *rest = found ? found + strlen(name) : NULL;
    if (rest && str_starts_with(rest, ": recreate it"))
        return xasprintf(", to%s", rest + 1);
    bool continues = rest && (!*rest || str_starts_with(rest, ": ") || str_starts_with(rest, " with "));
    return continues ? xstrdup(rest) : xasprintf(": %s", reason);
}

static char *release_action(const struct model_operation *operation, bool is_undo)
{
    const cJSON *fields = json_get(operation->detail, HISTORY_CHANGES), *image = find_image_change(operation);
    bool is_only_image = image && cJSON_GetArraySize(fields) == 1;
    CLEANUP_FREE char *what = is_only_image
                                  ? image_change(json_str(image, HISTORY_FROM), json_str(image, HISTORY_TO))
                                  : phrase_changes(operation);
    if (!is_undo && cJSON_GetArraySize(fields) == 1 && strstr(what, NEOSET_RESTARTED_AT))
        return xasprintf("requested a restart of %s", operation->record.name);
    struct buf text = BUF_INIT(SIZE_MAX);
    buf_addf(&text, "%s %s%s", is_undo ? "rolled back" : "deployed",
             !is_undo && !is_only_image && fields && fields->child ? "a change of " : "",
             text_or(what, operation->record.name));
    if (operation->chart)
        buf_addf(&text, " (chart %s)", operation->chart);
    if (operation->observed.is_found)
        buf_add_text(&text, operation->observed.lacks_start ? " (not observed, and possibly later)"
                                                            : " (not observed)");
    return buf_take(&text);
}

char *phrase_action(const struct model_operation *operation)
{
    static const char *const verbs[][2] = {{"create", "created"},
                                           {"adopt", "adopted"},
                                           {HISTORY_KIND_DELETE, "deleted"},
                                           {HISTORY_KIND_PAUSE, "paused"},
                                           {HISTORY_KIND_RESUME, "resumed"}};
    const struct journal_operation_record *record = &operation->record;
    const char *kind = phrase_kind(operation);
    if (json_get(operation->detail, HISTORY_RECREATION))
        return xasprintf("recreated %s %s over its pods%s", record->object, record->name,
                         str_equal(kind, "resize") ? ", to resize their volumes" : "");
    for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
        if (str_equal(kind, verbs[i][0]))
            return xasprintf("%s %s %s%s%s", verbs[i][1], record->object, record->name,
                             json_bool_or(operation->detail, HISTORY_ORPHANS, false) ? " and kept its pods"
                                                                                     : "",
                             operation->observed.lacks_start ? " (not observed, and possibly later)" : "");
    if (model_is_installation(operation))
        return xasprintf("created %s %s", record->object, record->name);
    bool is_undo = operation->is_undo || str_equal(kind, HISTORY_KIND_UNDO);
    if (is_undo || str_equal(kind, "rollout") || (operation->is_edit && find_image_change(operation)))
        return release_action(operation, is_undo && !operation->is_retry);
    if (str_equal(kind, "scale"))
        return xasprintf("scaled %s from %s to %s", record->name, record->come_from, record->go_to);
    CLEANUP_FREE char *changes = phrase_changes(operation);
    if (operation->is_edit)
        return xasprintf("changed %s", text_or(changes, record->name));
    return *changes ? xasprintf("requested the %s (%s)", phrase_noun(operation), changes)
                    : xasprintf("requested the %s", phrase_noun(operation));
}

char *phrase_new_volume(const struct member_volume *volume)
{
    if (str_equal(volume->volume, volume->replaces->volume))
        return xasprintf("PVC %s was bound to its old volume again. That is %s", volume->claim,
                         volume->volume);
    return xasprintf("PVC %s was bound to another volume. It has %s instead of %s", volume->claim,
                     volume->volume, volume->replaces->volume);
}
