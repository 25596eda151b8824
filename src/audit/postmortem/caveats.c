/* SPDX-License-Identifier: Apache-2.0
 *
 * States what the journals cannot show, so that a missing record is not read as good news. */
#include "audit/postmortem/phrases.h"
#include "base/time_text.h"

#include <ctype.h>

enum { GAPS_SHOWN = 5 };

static __attribute__((format(printf, 2, 3))) void say(struct incident *incident, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    CLEANUP_FREE char *text = xvasprintf(format, args);
    va_end(args);
    text[0] = (char)toupper((unsigned char)text[0]);
    APPEND(incident->caveats, incident->caveat_count, arena_copy_text(&incident->arena, text));
}

static void say_journals(struct incident *incident)
{
    for (size_t i = 0; i < MIN(incident->gap_count, GAPS_SHOWN); i++)
        say(incident, "%s", incident->gaps[i].text);
    if (incident->gap_count > GAPS_SHOWN)
        say(incident, "The journals also lack %s",
            phrase_count(incident->gap_count - GAPS_SHOWN, "more time range").text);
    int64_t created_us = INT64_MAX;
    bool is_live = false;
    for (size_t i = 0; i < incident->audit->count; i++) {
        const struct journal_meta *meta = incident->audit->journals[i].meta;
        if (incident->audit->journals[i].is_implicit)
            continue;
        created_us = MIN(created_us, meta->created_us);
        is_live |= meta->lives;
        if (meta->notice)
            say(incident, "Warning: %s", meta->notice);
    }
    const struct audit_filter *scope = &incident->scope;
    int64_t earliest_us = scope->since_us ? scope->since_us : scope->until_us;
    if (!incident->is_about_operation && earliest_us && earliest_us < created_us)
        say(incident, "Nothing is known before %s, when the oldest journal was created",
            phrase_date(incident, created_us).text);
    bool asks_more = incident->is_about_operation
                         ? incident->focus->record.ended_us == 0
                         : scope->until_us == 0 || scope->until_us > incident->known_until_us;
    if (asks_more && !is_live)
        say(incident, "Nothing is known after %s: the journal is a copy, or its writer is not running",
            phrase_date(incident, incident->known_until_us).text);
}

static void say_downtime(struct incident *incident)
{
    size_t count = 0;
    int64_t total_us = 0;
    unsigned bound = BOUND_EXACT;
    for (size_t i = 0; i < incident->chronology.restarts.count; i++) {
        const struct restart *restart = &incident->chronology.restarts.items[i];
        if (restart->skips_leader)
            continue;
        count++;
        total_us += restart->until_us - restart->since_us;
        bound |= restart->bound;
    }
    if (count > 0)
        say(incident,
            "No controller was leading for %s (%s). Edits and pod trouble that came and went in that time "
            "can be missing",
            phrase_duration(total_us, (enum model_bound)bound).text, phrase_count(count, "restart").text);
}

/* Other operations, such as a release's repair, have no details in any version. */
static bool is_old(const struct model_operation *operation)
{
    static const char *const kinds[] = {"install", "upgrade", "apply", "hooks", "resize"};
    bool has_details = str_equal(operation->record.object, "NeoSet");
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
        has_details |= str_equal(operation->record.kind, kinds[i]);
    return has_details && !operation->is_recorded;
}

static void say_operations(struct incident *incident)
{
    size_t old = 0, handed_over = 0;
    bool is_watched = incident_is_wide(incident) ||
                      journal_object_matches(incident->scope.object, "NeoSet") ||
                      journal_object_matches(incident->scope.object, "Pod");
    for (size_t i = 0; i < incident->operation_count; i++) {
        const struct model_operation *operation = &incident->operations[i];
        old += is_old(operation);
        handed_over += str_equal(operation->record.outcome, MODEL_HANDED_OVER);
    }
    incident->lacks_outages = !is_watched || old + handed_over + incident->gap_count > 0;
    if (old > 0)
        say(incident,
            "An older version wrote %s. It recorded no actors, changed fields, pod trouble or outages",
            phrase_count(old, "operation").text);
    bool has_other_kinds = false;
    for (size_t i = 0; incident_is_wide(incident) && i < incident->operation_count; i++)
        has_other_kinds |= !str_equal(incident->operations[i].record.object, "NeoSet");
    if (!is_watched || has_other_kinds)
        say(incident, "Pod outages, Ready replicas and waits are recorded only for NeoSets");
    if (handed_over > 0)
        say(incident, "Another controller took over %s. Add its journal with --journal to see the outcome",
            phrase_count(handed_over, "operation").text);
    if (incident->cut_us == 0)
        return;
    char cut[TIME_TEXT_SIZE];
    time_format_micros(incident->cut_us, cut);
    say(incident,
        "Older operations are left out of this report, its totals and its CSV files, at the limit of %d "
        "operations or %d steps. To see them, repeat the command with --until %s",
        incident_is_wide(incident) ? INCIDENT_WIDE_OPERATIONS_MAX : INCIDENT_OPERATIONS_MAX,
        INCIDENT_STEPS_MAX, cut);
}

void incident_find_caveats(struct incident *incident)
{
    say_operations(incident);
    say_downtime(incident);
    say_journals(incident);
}
