/* SPDX-License-Identifier: Apache-2.0
 *
 * Chooses the time ranges to draw: the whole review, and close-ups of operations too short to see in it.
 *
 * Example: a report on a day has one troubled rollout of two minutes. It gets a picture of the day, and
 * one of those two minutes. */
#include "audit/render/postmortem/chart.h"

#include "audit/join/change.h"
#include "audit/judge/trouble.h"
#include "audit/render/postmortem/phrases.h"
#include "audit/render/postmortem/sections.h"
#include "base/time_text.h"

enum { CLOSE_UPS_MAX = 3, CLOSE_UP_ZOOM_MIN = 15 };

static void draw(struct document *document, const struct review *review, const struct incident *incident,
                 int64_t since_us, int64_t until_us)
{
    struct lanes lanes;
    until_us = MAX(until_us, since_us + US_PER_S);
    /* The margin leaves room for the last recovery. */
    lanes_make(review, incident, since_us, until_us + (until_us - since_us) / 50, &lanes);
    chart_draw(document, review, &lanes);
    if (lanes.merged > 0 && !incident)
        document_note(
            document,
            "The last lane combines %s. Those with errors or the longest outages have their own lanes.",
            phrase_count(lanes.merged, "more object").text);
    lanes_done(&lanes);
}

/* A rollout of a minute is a sliver in a picture of a day. A short range, or a long operation, needs no
 * second picture. */
static void draw_close_up(struct document *document, const struct review *review,
                          const struct whole_operation *operation)
{
    int64_t since_us = operation->record.begun_us;
    int64_t until_us = review_end_us(review, operation);
    EACH (outage, operation->notes.outages, operation->notes.outage_count)
        until_us = MAX(until_us, outage->up_us);
    int64_t range_us = review->last_us - review->first_us;
    if (range_us < CLOSE_UP_RANGE_MIN_US || until_us - since_us > range_us / CLOSE_UP_ZOOM_MIN)
        return;
    CLEANUP_FREE char *heading =
        xasprintf("Close-up of %s %s at %s", phrase_kind(operation),
                  phrase_id(review, operation->parts[0]).text, phrase_time(review, since_us).text);
    document_heading(document, heading);
    int64_t margin_us = (until_us - since_us) / 20;
    draw(document, review, NULL, MAX(since_us - margin_us, review->first_us),
         MIN(until_us + margin_us, review->last_us));
}

void postmortem_overview(struct document *document, const struct review *review)
{
    struct lanes lanes;
    lanes_make_overview(review, &lanes);
    chart_draw(document, review, &lanes);
    if (lanes.merged > 0)
        document_note(document, "The picture omits %s with less downtime, or none.",
                      phrase_count(lanes.merged, "workload").text);
    lanes_done(&lanes);
}

void postmortem_charts(struct document *document, const struct review *review, const char *heading)
{
    if (review->first_us == 0)
        return;

    if (heading)
        document_heading(document, heading);
    draw(document, review, NULL, review->first_us, review->last_us);
    EACH (operation, review->operations, review->operation_count)
        if (review_rank(review, operation) < (operation_is_troubled(operation) ? CLOSE_UPS_MAX : 1))
            draw_close_up(document, review, operation);
}

/* The picture reaches back to the last change only if that does not squeeze the incident into a corner. */
void postmortem_incident_chart(struct document *document, const struct review *review,
                               const struct incident *incident)
{
    int64_t since_us = incident->time.since_us, until_us = incident->time.until_us;
    int64_t length_us = MAX(until_us - since_us, 10 * US_PER_S);
    const struct action *change = incident->change;
    if (change && !change->is_creation && since_us - change->time.since_us < 2 * length_us)
        since_us = change->time.since_us;
    /* The margins have room for the versions before and after. */
    int64_t margin_us = incident == &review->range ? 0 : MAX(until_us - since_us, length_us) / 5;
    draw(document, review, incident, since_us - margin_us,
         MIN(until_us + margin_us,
             MAX(until_us, MIN(review->known_until_us, review->scope.until_us ?: INT64_MAX))));
}
