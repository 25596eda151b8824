/* SPDX-License-Identifier: Apache-2.0
 *
 * The first screen of a report, and the other incidents.
 *
 * Example: the headline is "db was down for 24s". The line of facts under it reads "2026-11-30 12:00:02 to
 * 12:02:10 UTC · namespace shop · below the desired count for 2m08s · volumes unchanged". The lines, the
 * picture and the table follow. */
#include "audit/judge/component_signs.h"
#include "audit/load/objects.h"
#include "audit/render/postmortem/components.h"
#include "audit/render/postmortem/phrases.h"
#include "audit/render/postmortem/sections.h"
#include "audit/tell/components.h"
#include "audit/tell/incidents.h"
#include "audit/tell/wording.h"

enum { OTHERS_NAMED = 4, COURSES_SHOWN = 5, INCIDENTS_SHOWN = 20 };

/* One way in which a workload fell short, and for how long. */
struct harm {
    const char *headline, *fact;
    int64_t duration_us;
    enum bound bound;
};
enum { HARM_KINDS = 5 };

/* --- the headline --------------------------------------------------------------------------------------- */

/* Worst first. Returns their number. */
static size_t find_harms(const struct review *review, const struct incident *incident,
                         struct harm ret[static HARM_KINDS])
{
    const struct downtime *impact = &incident->impact;
    bool lacks_outages = review_lacks_outages(review, incident->time.owner) && !incident->workload;
    enum bound bound =
        bound_sum(impact->bound, bound_at_least_if(lacks_outages || bound_may_be_longer(incident->bound)));
    bool is_stalled = false;
    EACH (sign, incident->signs, incident->sign_count)
        is_stalled |= sign->is_stall && sign->time.since_us - incident->time.since_us < US_PER_S &&
                      incident->time.until_us - sign->time.until_us < US_PER_S;
    const struct harm all[HARM_KINDS] = {
        {"had too many primaries", "too many primaries", incident->overlap_us, incident->bound},
        {"was down", "no Ready pod", impact->none_ready_us, bound},
        {"had no primary", "no primary", impact->no_primary_us, impact->primary_bound},
        {"was degraded", "below the desired count", incident->has_bad_outage ? impact->below_desired_us : 0,
         bound},
        {is_stalled ? "was stalled" : "had a problem", NULL,
         incident->time.until_us - incident->time.since_us, incident->bound}};
    size_t count = 0;
    EACH (harm, all, HARM_KINDS)
        if (harm->duration_us > 0)
            ret[count++] = *harm;
    return count;
}

/* The worst harm was only a small part of the next, so the headline has both. */
static bool is_worst_brief(const struct harm *harms, size_t count)
{
    return count > 1 && harms[1].fact && harms[1].duration_us > 4 * harms->duration_us + 60 * US_PER_S;
}

/* A lost volume is always named, however brief its outage was, because it can mean lost data. */
char *incident_headline(const struct review *review, const struct incident *incident)
{
    const struct workload_time *time = &incident->time;
    const struct component_down *component = incident_worst_component(incident);
    if (component) {
        CLEANUP_FREE char *harm = component_harm_text(component);
        return phrase_object(review, NULL, time->namespace, harm);
    }
    CLEANUP_FREE char *name = phrase_object(review, NULL, time->namespace, owner_name(time->owner));

    CLEANUP_FREE char *loss =
        incident->lost_volumes
            ? xasprintf("had %s replaced", phrase_count(incident->lost_volumes, "volume").text)
            : NULL;
    struct harm harms[HARM_KINDS];
    size_t count = find_harms(review, incident, harms);
    if (count == 0 || (loss && !harms->fact))
        return xasprintf("%s %s at %s", name, loss ?: "had a problem",
                         phrase_time(review, time->since_us).text);
    CLEANUP_FREE char *next = is_worst_brief(harms, count)
                                  ? xasprintf(", and %s for %s", harms[1].headline,
                                              phrase_duration(harms[1].duration_us, harms[1].bound).text)
                                  : NULL;
    bool is_ongoing = !incident->has_end && review_is_ongoing(review, time->until_us);
    return xasprintf("%s %s for %s%s%s%s%s", name, harms->headline,
                     phrase_duration(harms->duration_us, harms->bound).text, next ?: "", loss ? ", and " : "",
                     loss ?: "", is_ongoing ? " (ongoing)" : "");
}

/* --- the line of facts ---------------------------------------------------------------------------------- */

/* Follows each statement that no outage was seen. */
static const char *gap_clause(const struct review *review, const struct incident *incident)
{
    EACH (gap, review->gaps, review->gap_count)
        if (gap_touches(gap, &incident->time) && gap_concerns(gap, incident->time.owner))
            return ", but the record has a gap";
    return "";
}

static bool lasts_as_long(const struct harm *a, const struct harm *b)
{
    return llabs(a->duration_us - b->duration_us) < US_PER_S;
}

/* Each duration stands once, and the headline has the first. The last harm is the length of the incident. */
static void add_harm(struct document *document, const struct harm *harms, size_t count, size_t index)
{
    const struct harm *harm = &harms[index], *whole = &harms[count - 1];
    struct phrase lasted = phrase_duration(harm->duration_us, harm->bound);
    bool has_new_duration = index > 0 && !lasts_as_long(harm, harm - 1) && !lasts_as_long(harm, &harms[0]);
    if (has_new_duration && harm->fact) {
        document_text(document, " · %s for %s", harm->fact, lasted.text);
    } else if (has_new_duration) {
        document_text(document, " · %s from start to end", lasted.text);
    } else if (harm->fact) {
        /* Without a duration, the mildest harm is not worth naming, as the worse ones imply it. */
        bool has_milder = index + 2 < count;
        bool is_throughout = whole->duration_us - harm->duration_us < US_PER_S;
        if (has_milder && (index > 0 || is_throughout))
            document_text(document, " · %s", harm->fact);
    }
}

static void add_harms(struct document *document, const struct review *review, const struct incident *incident)
{
    struct harm harms[HARM_KINDS];
    size_t count = find_harms(review, incident, harms);
    for (size_t i = is_worst_brief(harms, count) ? 2 : 0; i < count; i++)
        add_harm(document, harms, count, i);
    const struct downtime *impact = &incident->impact;
    bool is_count_proven =
        !bound_may_be_shorter(impact->bound) && (!incident->has_end || impact->bound == BOUND_EXACT);
    if (impact->replicas > 0 && impact->none_ready_us == 0 && is_count_proven)
        document_text(document, " · %d of %d pods Ready at worst", impact->fewest_ready, impact->replicas);
    bool is_watched = incident->workload || (!review_lacks_outages(review, incident->time.owner) &&
                                             str_starts_with(incident->time.owner, "NeoSet/"));
    /* A lost volume can be noticed just after its pod was down. */
    if (incident->impact.below_desired_us > 0 || incident->lost_volumes > 0)
        return;
    if (is_watched)
        document_text(document, " · no pod outage recorded%s", gap_clause(review, incident));
    else
        document_text(document, " · pod outages unknown");
}

static void add_short_components(struct document *document, const struct review *review,
                                 const struct incident *incident)
{
    if (review->lacks_components)
        document_text(document, " · components were not recorded");
    else if (!review_worst_component(review, incident))
        document_text(document, " · no outage of a component seen%s", gap_clause(review, incident));
}

/* Only if each member that had a volume has it at the end too. */
static void add_kept_volumes(struct document *document, const struct incident *incident)
{
    size_t kept = 0, grown = 0;
    int64_t until_us = incident->time.until_us;
    EACH (member, incident->workload->members, incident->workload->member_count) {
        const struct noted_state *before = states_at(member, incident->time.since_us - 1);
        if (!before)
            continue;
        EACH (old, before->volumes, before->volume_count) {
            const struct member_volume *now = state_find_volume(states_at(member, until_us), old->claim);
            bool is_kept = now && !now->is_terminating && str_equal(old->volume, now->volume);
            if (old->volume && !is_kept)
                return;
            if (old->volume)
                kept++;
            if (old->capacity && now && !str_equal(old->capacity, now->capacity))
                grown++;
        }
    }
    if (kept == 0 || incident->lost_volumes > 0)
        return;
    if (grown > 0)
        document_text(document, " · same volumes, %zu expanded", grown);
    else
        document_text(document, " · volumes unchanged");
}

static void add_facts(struct document *document, const struct review *review, const struct incident *incident)
{
    const struct workload_time *time = &incident->time;
    struct phrase since = phrase_date(review, time->since_us), until = phrase_date(review, time->until_us);
    const size_t day = strlen("2026-11-30 ");
    document_markup(document, "<p class=\"facts\">", "\n");
    document_field(document, "time");
    if (time->since_us == time->until_us)
        document_text(document, "%s", since.text);
    else
        document_text(document, "%.19s to %s%s", since.text,
                      until.text + (strncmp(since.text, until.text, day) == 0 ? day : 0),
                      incident->has_end ? "" : " or later");
    document_text(document, " · namespace %s", time->namespace);
    if (incident != &review->range && owner_is_gitlabcore(time->owner))
        add_short_components(document, review, incident);
    else if (incident != &review->range)
        add_harms(document, review, incident);
    else if (filter_covers(&review->scope, time->owner, NULL, NULL)) /* a report on a pod selects none */
        document_text(document, " · no incident recorded");
    /* A pod that was found says nothing about its earlier volumes. */
    if (incident->workload && time->since_us >= incident->workload->recorded_us)
        add_kept_volumes(document, incident);
    document_markup(document, "</p>\n", "\n");
}

/* --- the rest of the first screen ----------------------------------------------------------------------- */

/* Workloads that fail together often share a cause, such as a node. The report names them, and concludes
 * nothing. */
static void add_simultaneous(struct document *document, const struct review *review)
{
    const struct workload_time *time = &review->worst->time;
    size_t count = 0;
    for (const struct incident *other = review->ranked + 1; other < review->ranked + review->incidents.count;
         other++) {
        if (other->time.since_us > time->until_us || other->time.until_us < time->since_us ||
            count++ >= OTHERS_NAMED)
            continue;
        CLEANUP_FREE char *headline = incident_headline(review, other);
        if (count == 1) {
            document_markup(document, "<p class=\"others\">", "\n");
            document_field(document, "others");
        }
        document_text(document, "%s%s", count == 1 ? "At the same time, " : "; ", headline);
    }
    if (count > OTHERS_NAMED)
        document_text(document, "; and %zu more", count - OTHERS_NAMED);
    if (count > 0)
        document_markup(document, ".</p>\n", ".\n");
}

/* A hold, a failed Job and an outage that follow each other are separate incidents if edits lie between. */
static void add_other_incidents(struct document *document, const struct review *review)
{
    const struct workload_time *time = &review->worst->time;
    size_t count = 0;
    for (const struct incident *other = review->ranked + 1; other < review->ranked + review->incidents.count;
         other++) {
        if (workload_compare(&other->time, time) != 0 || count++ >= OTHERS_NAMED)
            continue;
        CLEANUP_FREE char *sign = sign_text(other->signs, &review->incidents.members);
        const struct component_down *component = incident_worst_component(other);
        CLEANUP_FREE char *harm = component ? component_harm_text(component) : NULL;
        postmortem_line(document, "Also", "Another incident at %s: %.*s",
                        phrase_time(review, other->time.since_us).text, phrase_fact_length(harm ?: sign),
                        harm ?: sign);
    }
}

static void add_picture(struct document *document, const struct course *course)
{
    const struct review *review = course->review;
    if (!course->has_components && !review->worst && review_has_overview(review))
        postmortem_overview(document, review);
    else if (course->has_components || review->worst || course->incident->workload)
        postmortem_incident_chart(document, review, course->incident);
    else
        postmortem_charts(document, review, NULL);
}

/* The lines and the table. The first screen has a picture between them. */
static void add_course(struct document *document, const struct review *review, const struct incident *subject)
{
    struct course course = course_find(review, subject);
    course_shorten(&course);
    if (course.has_components)
        postmortem_component_lines(document, review, subject);
    else
        postmortem_lines(document, &course);
    if (course.has_components && subject == review->worst)
        add_other_incidents(document, review);
    if (subject == review->worst || incident_is_range(subject))
        add_picture(document, &course);
    postmortem_course(document, &course);
    course_done(&course);
}

void postmortem_opening(struct document *document, const struct review *review)
{
    const struct incident *subject = review->worst ?: &review->range;
    if (subject->time.owner && subject->time.since_us)
        add_facts(document, review, subject);
    if (review->worst)
        add_simultaneous(document, review);
    postmortem_cron_job_lines(document, review);
    add_course(document, review, subject);
    postmortem_remarks(document, review, subject);
    if (review->worst && review_has_overview(review) && !document->is_terminal) {
        document_heading(document, "All workloads, worst first");
        postmortem_overview(document, review);
    }
}

/* The worst has the first screen. The next few get the same account, and the rest only a row. */
void postmortem_incidents(struct document *document, const struct review *review)
{
    static const char *const titles[] = {"Began", "Workload", "Lasted", "First sign", "Last change before",
                                         "Ended", NULL};
    size_t first = review->worst ? 1 : 0, count = review->incidents.count;
    if (count == first)
        return;
    document_heading(document, review->worst ? "Other incidents, worst first" : "Incidents, worst first");
    document_table(document, titles);
    for (size_t i = first; i < MIN(count, INCIDENTS_SHOWN); i++) {
        const struct incident *incident = &review->ranked[i];
        const struct workload_time *time = &incident->time;
        CLEANUP_FREE char *object = phrase_object(review, NULL, time->namespace, time->owner);
        CLEANUP_FREE char *change = incident->change ? action_text(incident->change) : NULL;
        const struct action *response = incident_last_action(incident);
        CLEANUP_FREE char *ending = response && !response->is_repair ? action_text(response) : NULL;
        document_cell(document, "%s", phrase_time(review, time->since_us).text);
        document_cell(document, "%s", object);
        struct phrase lasted = phrase_duration(time->until_us - time->since_us, incident->bound);
        document_cell(document, "%s",
                      incident->has_end || time->until_us > time->since_us ? lasted.text : "unknown");
        CLEANUP_FREE char *sign = sign_text(incident->signs, &review->incidents.members);
        document_cell(document, "%.*s", phrase_fact_length(sign), sign);
        if (incident->change)
            document_cell(document, "%s earlier: %s",
                          phrase_duration(time->since_us - incident->change->time.since_us, BOUND_EXACT).text,
                          change);
        else
            document_cell(document, "none recorded");
        document_cell(document, "%s%s%s",
                      incident->has_end ? phrase_time(review, time->until_us).text : "no end recorded",
                      ending ? ". Last response: " : "", ending ?: "");
    }
    document_table_end(document);
    if (count > INCIDENTS_SHOWN)
        document_note(document, "With --csv DIR, incidents.csv has all %zu.", count);
    for (size_t i = first; review->worst && i < MIN(count, COURSES_SHOWN); i++) {
        CLEANUP_FREE char *headline = incident_headline(review, &review->ranked[i]);
        document_heading(document, headline);
        add_facts(document, review, &review->ranked[i]);
        add_course(document, review, &review->ranked[i]);
    }
}
