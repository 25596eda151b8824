/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/postmortem/phrases.h"

#include "audit/model/resize.h"
#include "audit/report/rows.h"
#include "journal/history.h"

#include <stdio.h>

struct phrase phrase_date(const struct incident *incident, int64_t at_us)
{
    char full[40] = "";
    sheet_format_time(&incident->audit->look, at_us, full);
    const char *zone = full + strlen("2026-11-30T07:38:15.123456");
    struct phrase phrase;
    snprintf(phrase.text, sizeof phrase.text, "%.10s %.8s %s", full, full + 11, *zone == 'Z' ? "UTC" : zone);
    return phrase;
}

struct phrase phrase_time(const struct incident *incident, int64_t at_us)
{
    struct phrase date = phrase_date(incident, at_us);
    bool is_one_day = strncmp(date.text, phrase_date(incident, incident->first_us).text, 10) == 0 &&
                      strncmp(date.text, phrase_date(incident, incident->last_us).text, 10) == 0;
    struct phrase phrase;
    snprintf(phrase.text, sizeof phrase.text, "%.*s%.8s", is_one_day ? 0 : 11, date.text, date.text + 11);
    return phrase;
}

struct phrase phrase_duration(int64_t duration_us, enum model_bound bound)
{
    struct phrase phrase;
    model_outage_text(duration_us, bound, phrase.text);
    return phrase;
}

struct phrase phrase_took(const struct incident *incident, const struct model_operation *operation)
{
    if (str_equal(operation->record.outcome, MODEL_HANDED_OVER))
        return (struct phrase){"an unknown time"};
    return phrase_duration(incident_end_us(incident, operation) - operation->record.begun_us,
                           operation->record.ended_us ? BOUND_EXACT : BOUND_AT_LEAST);
}

struct phrase phrase_id(const struct incident *incident, struct model_part part)
{
    struct id_text id = {""};
    if (part.id != 0)
        audit_id_text(incident->audit, part.journal, part.id, &id);
    struct phrase phrase;
    snprintf(phrase.text, sizeof phrase.text, "%s", id.text);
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

char *phrase_field(const cJSON *field, const char *known)
{
    static const char pod_spec[] = "spec.template.spec.";
    const char *path = text_or(json_str(field, HISTORY_PATH), "unknown");
    if (str_starts_with(path, pod_spec))
        path += strlen(pod_spec);
    CLEANUP_FREE char *values = phrase_change(json_str(field, HISTORY_FROM), json_str(field, HISTORY_TO));
    return *values && !str_equal(values, known) ? xasprintf("%s: %s", path, values) : xstrdup(path);
}

const char *phrase_kind(const struct model_operation *operation)
{
    const char *identity = json_str(operation->detail, HISTORY_IDENTITY);
    bool is_creation = str_equal(operation->record.kind, "scale") && identity &&
                       str_ends_with(identity, "/1") && str_equal(operation->record.come_from, "0");
    return is_creation ? "create" : operation->record.kind;
}

/* A rollout that keeps its first image is stored with the names of its revisions. */
static bool names_revisions(const struct journal_operation_record *record)
{
    CLEANUP_FREE char *prefix = xasprintf("%s-", record->name);
    return str_equal(record->object, "NeoSet") && str_starts_with(record->go_to, prefix) &&
           !strpbrk(record->go_to, ":/") && str_starts_with(record->come_from, prefix);
}

char *phrase_goal(const struct model_operation *operation)
{
    const struct journal_operation_record *record = &operation->record;
    const cJSON *fields = json_get(operation->detail, HISTORY_CHANGES);
    if (str_equal(phrase_kind(operation), "create"))
        return xasprintf("%s replica%s", record->go_to, str_equal(record->go_to, "1") ? "" : "s");
    if (str_equal(record->kind, HISTORY_KIND_DELETE))
        return xasprintf("it had %s replica%s", record->come_from,
                         str_equal(record->come_from, "1") ? "" : "s");
    if (resize_is_of_statefulset(record))
        return xstrdup(record->go_to);
    if (operation->is_unplanned || !names_revisions(record))
        return phrase_change(record->come_from, record->go_to);
    if (!fields || !fields->child)
        return xstrdup("a change to the pod template");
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
    return xasprintf("%s%s%s%s", phrase_kind(event), event->is_undo && !event->is_edit ? " (undo)" : "",
                     *goal ? ": " : "", goal);
}

const char *phrase_outcome(const struct incident *incident, const struct model_operation *operation)
{
    const char *outcome = audit_outcome_text(&operation->record);
    if (!str_equal(outcome, "superseded"))
        return outcome;
    return incident_find_undo(incident, operation) ? "undone" : "replaced";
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

char *phrase_object(const struct incident *incident, const char *kind, const char *namespace,
                    const char *name)
{
    bool shows_namespace = !incident->scope.namespace && namespace && *namespace;
    return xasprintf("%s%s%s%s%s", kind ? kind : "", kind ? "/" : "", name, shows_namespace ? " in " : "",
                     shows_namespace ? namespace : "");
}
