/* SPDX-License-Identifier: Apache-2.0
 *
 * The sections of a postmortem, and its CSV files. None reads a journal. */
#pragma once

#include "audit/judge/incidents.h"
#include "audit/render/postmortem/course.h"
#include "audit/render/postmortem/document.h"
#include "audit/render/postmortem/review.h"
#include "audit/tell/event.h"

/* The text of one card of the summary. Its first line is the headline. */
struct answer {
    struct document *document;
    bool has_headline;
    bool is_remark; /* no card: each line is a note */
};
void answer_say(struct answer *answer, const char *format, ...) DOCUMENT_FORMAT(2);
void answer_say_lost_pvcs(struct answer *answer, const struct review *review);
/* The times for which a workload was scaled to 0. */
void answer_say_stops(struct answer *answer, const struct review *review);
void answer_say_group(struct answer *answer, const struct review *review);
void answer_say_event(struct answer *answer, const struct review *review, const struct event *event);
void answer_say_events(struct answer *answer, const struct review *review, enum event_type type,
                       bool is_of_focus);

/* "db was down for 6m30s"; and for a report without an incident, "db was Ready throughout". The caller frees
 * them. */
char *incident_headline(const struct review *review, const struct incident *incident);
char *range_headline(const struct review *review);

/* "Evidence of db from 07:02:11 to 07:58:40: 2 of 3 pods are Ready now, but not db-1" */
char *evidence_headline(const struct review *review);

/* The picture and the table of a time that nobody recorded. */
void postmortem_evidence(struct document *document, const struct review *review);
void postmortem_answers(struct document *document, const struct review *review);
/* What follows the headline: the worst incident, or else the whole range. */
void postmortem_opening(struct document *document, const struct review *review);
void postmortem_overview(struct document *document, const struct review *review);
void postmortem_remarks(struct document *document, const struct review *review,
                        const struct incident *incident);
void postmortem_chronology(struct document *document, const struct review *review);
void postmortem_logs(struct document *document, const struct review *review);
void postmortem_sources(struct document *document, const struct review *review);
/* The last lines of the one log that best explains these phases, with --logs. */
void postmortem_log_excerpt(struct document *document, const struct review *review,
                            const struct phase *phases, size_t count);
/* One line under the headline. It adds the full stop. */
void postmortem_line(struct document *document, const char *title, const char *format, ...)
    DOCUMENT_FORMAT(3);
void postmortem_lines(struct document *document, const struct course *course);
void postmortem_course(struct document *document, const struct course *course);
void postmortem_incident_chart(struct document *document, const struct review *review,
                               const struct incident *incident);
void postmortem_pods(struct document *document, const struct review *review);
void postmortem_caveats(struct document *document, const struct review *review);
void postmortem_downtime(struct document *document, const struct review *review);
void postmortem_incidents(struct document *document, const struct review *review);
/* The heading is optional. */
void postmortem_charts(struct document *document, const struct review *review, const char *heading);
void postmortem_tables(struct document *document, const struct review *review);

/* The sheet, as CSV for a spreadsheet. */
void postmortem_summary(const struct review *review, struct out *out);
/* target is the argument of --csv. */
int postmortem_write_summary(const struct review *review, const char *target, struct error **err);
int postmortem_write_tables(const struct review *review, const char *directory, struct error **err);
/* Whether target names the sheet alone, and no directory. */
bool postmortem_is_one_file(const char *target);
/* To audit->out, with the caveats as remarks. */
void postmortem_print_events(const struct review *review);
