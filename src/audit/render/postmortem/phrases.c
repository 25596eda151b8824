/* SPDX-License-Identifier: Apache-2.0
 *
 * Words for times, ids, outcomes and objects, as short as one report allows.
 *
 * Example: a report on one day in one namespace says "07:38:15" and "db-0". A wider one says "2026-11-30
 * 07:38:15" and "db-0 in shop". */
#include "audit/render/postmortem/phrases.h"

#include "audit/render/report/rows.h"

#include <stdio.h>

/* With its zone, because a report is passed on to readers in other zones. */
struct phrase phrase_date(const struct review *review, int64_t at_us)
{
    char full[40] = "";
    sheet_format_time(&review->audit->look, at_us, full);
    const char *zone = full + strlen("2026-11-30T07:38:15.123456");
    struct phrase phrase;
    snprintf(phrase.text, sizeof phrase.text, "%.10s %.8s %s", full, full + 11, *zone == 'Z' ? "UTC" : zone);
    return phrase;
}

/* The date is left out only if it cannot be mistaken: the report begins and ends on that day. A report that
 * has only a reconstruction ends when that was made. */
struct phrase phrase_time(const struct review *review, int64_t at_us)
{
    const size_t day = strlen("2026-11-30");
    int64_t past_us = review->incidents.notes.past.until_us;
    struct phrase date = phrase_date(review, at_us);
    struct phrase first = phrase_date(review, review->first_us ?: review->range.time.since_us ?: past_us);
    struct phrase last = phrase_date(review, review->last_us ?: review->range.time.until_us ?: past_us);
    bool is_one_day = strncmp(date.text, first.text, day) == 0 && strncmp(date.text, last.text, day) == 0;
    struct phrase phrase;
    snprintf(phrase.text, sizeof phrase.text, "%.*s%.8s", is_one_day ? 0 : (int)day + 1, date.text,
             date.text + day + 1);
    return phrase;
}

struct phrase phrase_took(const struct review *review, const struct whole_operation *operation)
{
    if (!operation_has_duration(operation))
        return (struct phrase){"an unknown time"};
    return phrase_duration(review_end_us(review, operation) - operation->record.begun_us,
                           operation->record.ended_us ? BOUND_EXACT : BOUND_AT_LEAST);
}

struct phrase phrase_id(const struct review *review, struct part_ref part)
{
    return part.id != 0 ? audit_id_text(review->audit, part.journal, part.id) : (struct phrase){""};
}

/* The stored outcome, unless that would mislead. A rollout that a partition holds is not merely open. One
 * that completed can have failed a minute later, which only its own report says elsewhere. And `superseded`
 * hides whether the user went back or forward. */
const char *phrase_outcome(const struct review *review, const struct whole_operation *operation)
{
    const char *outcome = audit_outcome_text(&operation->record);
    if (operation_is_waiting(operation))
        return "waiting";
    if (repair_left_down(operation))
        return "ended early";
    if (operation->verdict.has_served && operation->verdict.incident && operation != review->focus)
        return operation->verdict.is_rolled_back ? "completed, incident, undone" : "completed, incident";
    if (str_equal(outcome, HISTORY_FOUND))
        return "end not recorded";
    if (!str_equal(outcome, "superseded"))
        return outcome;
    return review_find_undo(review, operation) ? "undone" : "replaced";
}

/* Two namespaces can each have a db-0. */
char *phrase_object(const struct review *review, const char *kind, const char *namespace, const char *name)
{
    bool shows_namespace = !review->scope.namespace && namespace && *namespace;
    return xasprintf("%s%s%s%s%s", kind ?: "", kind ? "/" : "", name, shows_namespace ? " in " : "",
                     shows_namespace ? namespace : "");
}
