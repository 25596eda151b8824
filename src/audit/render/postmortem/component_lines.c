/* SPDX-License-Identifier: Apache-2.0
 *
 * The lines under the headline of a GitLabCore's incident or range.
 *
 * Example: "Worst: Deployment Webservice had 0 of 2 replicas Ready", and then "Change: The controller last
 * changed Webservice 40s before its outage was seen". */
#include "audit/render/postmortem/components.h"

#include "audit/render/postmortem/phrases.h"
#include "audit/render/postmortem/sections.h"
#include "audit/tell/components.h"
#include "audit/tell/incidents.h"
#include "audit/tell/wording.h"
#include "journal/components.h"

enum { OTHERS_NAMED = 3 };

static void add_change(struct document *document, const struct component_down *down)
{
    const struct component_change *change = &down->change;
    CLEANUP_FREE char *noun = change->kind ? phrase_subject_of(change->kind, false, NULL) : NULL;
    CLEANUP_FREE char *who = phrase_who(change->user, change->actor);
    postmortem_line(
        document, "Change",
        "The controller last changed %s %s before its outage was seen%s%s%s%s. That need not be the cause",
        down->first->title, phrase_duration(down->since_us - change->at_us, BOUND_EXACT).text,
        noun ? ", in the " : "", noun ?: "", who ? " requested by " : "", who ?: "");
}

/* The worst can be so by a second, and the others matter more, as Gitaly does beside the toolbox. */
static void add_others(struct document *document, const struct review *review,
                       const struct incident *incident, const struct component_down *worst)
{
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX);
    size_t count = 0;
    EACH (down, review->incidents.notes.components.downs, review->incidents.notes.components.count) {
        if (down == worst || !down->is_incident || !component_is_during(incident, down) ||
            count++ >= OTHERS_NAMED)
            continue;
        CLEANUP_FREE char *harm = component_harm_text(down);
        buf_addf(&text, "%sFrom %s, %s", count > 1 ? ". " : "", phrase_time(review, down->since_us).text,
                 harm);
    }
    if (count > OTHERS_NAMED)
        buf_addf(&text, ". The table has %zu more", count - OTHERS_NAMED);
    if (count > 0)
        postmortem_line(document, "Others", "%s", buf_text(&text));
}

void postmortem_component_lines(struct document *document, const struct review *review,
                                const struct incident *incident)
{
    const struct component_down *worst = review_worst_component(review, incident);
    if (incident != &review->range && incident->signs->component != worst) {
        CLEANUP_FREE char *fact = sign_brief_text(incident->signs, &review->incidents.members);
        postmortem_line(document, "First", "%s", fact);
    }
    CLEANUP_FREE char *seen = component_down_text(worst);
    postmortem_line(document, "Worst", "%s", seen);
    add_others(document, review, incident, worst);
    if (worst->change.at_us)
        add_change(document, worst);
}

/* A failed backup takes no pod down, so it is no incident. But it must not hide behind a quiet headline. */
void postmortem_cron_job_lines(struct document *document, const struct review *review)
{
    const struct noted_notice *newer = NULL;
    for (size_t i = review->notes.notice_count, shown = 0; i-- > 0 && shown < OTHERS_NAMED;) {
        const struct noted_notice *notice = &review->notes.notices[i];
        if (notice->type != NOTICE_PROBLEM || !str_equal(notice->reason, COMPONENT_NOTICE_CRONJOB_FAILED))
            continue;
        if (newer && newer->since_us == notice->since_us) /* an edit had the same problem noted again */
            continue;
        newer = notice;
        shown++;
        CLEANUP_FREE char *owner = phrase_object(review, NULL, notice->namespace, notice->owner);
        postmortem_line(document, "CronJob", "From %s to %s%s, %s warned: %.*s",
                        phrase_time(review, notice->since_us).text,
                        phrase_time(review, notice->until_us).text, notice->is_ended ? "" : " or later",
                        owner, phrase_fact_length(notice->message), notice->message);
    }
}
