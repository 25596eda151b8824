/* SPDX-License-Identifier: Apache-2.0
 *
 * The first screen's table. Six columns do not fit a terminal, so there each row is a field, with its time
 * as the label.
 *
 * Example, on a terminal:
 *
 *     12:00:02  db-1: recreated by the rollout; down for 9.0s
 *               7.0s running but not Ready: failed its readiness probe
 *               12:00:11 Ready: a new pod, with db:2 */
#include "audit/render/postmortem/components.h"
#include "audit/render/postmortem/phrases.h"
#include "audit/render/postmortem/sections.h"
#include "audit/tell/incidents.h"

enum { STATES_SHOWN = 5 };

static char *spread_text(struct spread took, enum bound bound)
{
    struct phrase least = phrase_duration(took.least_us, bound);
    if (str_equal(least.text, phrase_duration(took.most_us, bound).text))
        return xstrdup(least.text);
    return xasprintf("%s to %s", least.text, phrase_duration(took.most_us, BOUND_EXACT).text);
}

static char *start_text(const struct review *review, const struct course_row *row)
{
    struct phrase first = phrase_time(review, row->since_us), last = phrase_time(review, row->last_us);
    return str_equal(first.text, last.text) ? xstrdup(first.text)
                                            : xasprintf("%s to %s", first.text, last.text);
}

static void add_what(struct document *document, const struct course *course, const struct course_row *row)
{
    if (row->count > 1)
        document_text(document, "%zu × ", row->count);
    if (row->is_earlier && !row->actions->is_undated && !row->actions->gap_us &&
        course_has_known_start(course))
        document_text(document, "%s before %s: ",
                      phrase_duration(course->incident->time.since_us - row->since_us, BOUND_EXACT).text,
                      incident_is_range(course->incident) ? "the report's start" : "the incident");
    CLEANUP_FREE char *edit = row->actions ? actions_text(row->actions, row->action_count) : NULL;
    document_text(document, "%s%s", edit ?: "", row->text);
}

/* The time of a folded row is that of its last repeat. */
static void add_end(struct document *document, const struct review *review, const struct course_row *row)
{
    document_markup(document, "<span>", "");
    document_text(document, "%s%s", row->count > 1 ? "last " : "", phrase_time(review, row->until_us).text);
    document_markup(document, "</span>", "");
    document_text(document, " %s", row->end);
}

/* That phase is in bold, unless even it is too brief to be a problem. */
static bool is_longest(const struct course_row *row, const struct course_phase *phase)
{
    EACH (other, row->phases, row->phase_count)
        if (other->took.most_us > phase->took.most_us)
            return false;
    return phase->took.most_us >= LONG_PHASE_US;
}

static void add_phases(struct document *document, const struct course_row *row)
{
    const char *before = "";
    EACH (phase, row->phases, row->phase_count) {
        document_field(document, "");
        CLEANUP_FREE char *took = spread_text(phase->took, BOUND_EXACT);
        document_markup(document, is_longest(row, phase) ? "<p class=\"longest\">" : "<p>", before);
        document_text(document, "%s %s", took, phase_words(phase->kind));
        document_markup(document, "<span>", "");
        document_text(document, "%s%s", *phase->evidence ? ": " : "", phase->evidence);
        document_markup(document, "</span></p>", "");
        before = "<br>";
    }
    if (!*row->failures)
        return;
    document_field(document, "");
    document_markup(document, "<p class=\"failure\">", before);
    document_text(document, "%s", row->failures);
    document_markup(document, "</p>", "");
}

static void add_block(struct document *document, const struct course *course, const struct course_row *row)
{
    const struct review *review = course->review;
    CLEANUP_FREE char *took = spread_text(row->took, row->bound);
    CLEANUP_FREE char *pods = row->pods ? course_pods_text(row->pods) : NULL;
    struct phrase first = phrase_time(review, row->since_us), last = phrase_time(review, row->last_us);
    document_field(document, first.text);
    document_text(document, "%s%s", pods ?: "", pods ? ": " : "");
    add_what(document, course, row);
    if (!str_equal(first.text, last.text))
        document_text(document, ", last at %s", last.text);
    if (!pods)
        return;
    document_text(document, "; down for %s", took);
    add_phases(document, row);
    document_field(document, "");
    add_end(document, review, row);
}

static void add_outage(struct document *document, const struct course *course, const struct course_row *row)
{
    const struct review *review = course->review;
    CLEANUP_FREE char *start = start_text(review, row), *took = spread_text(row->took, row->bound);
    CLEANUP_FREE char *pods = course_pods_text(row->pods);
    document_cell(document, "%s", start);
    document_cell(document, "%s", pods);
    document_cell_begin(document);
    add_what(document, course, row);
    document_cell_end(document);
    document_cell(document, "%s", took);
    document_cell_begin(document);
    add_phases(document, row);
    document_cell_end(document);
    document_cell_begin(document);
    add_end(document, review, row);
    document_cell_end(document);
}

static void add_paragraph(struct document *document, bool is_first, const char *text)
{
    document_field(document, "");
    document_markup(document, "<p>", is_first ? "" : "<br>");
    document_text(document, "%s", text);
    document_markup(document, "</p>", "");
}

static void add_states(struct document *document, const struct review *review,
                       const struct component_down *down)
{
    for (size_t i = 0; i < MIN(down->state_count, STATES_SHOWN); i++) {
        CLEANUP_FREE char *text = component_timed_state_text(review, &down->states[i]);
        add_paragraph(document, i == 0, text);
    }
    if (down->state_count > STATES_SHOWN) {
        CLEANUP_FREE char *rest =
            xasprintf("and %s", phrase_count(down->state_count - STATES_SHOWN, "later state").text);
        add_paragraph(document, false, rest);
    }
}

static void add_component(struct document *document, const struct review *review,
                          const struct course_row *row)
{
    const struct component_down *down = row->component;
    CLEANUP_FREE char *end = down->is_ongoing
                                 ? xstrdup(row->end)
                                 : xasprintf("%s%s %s", row->end, down->last->end ? " by" : "; last noted at",
                                             phrase_time(review, row->until_us).text);
    struct phrase since = phrase_time(review, row->since_us), length = {"an unknown time"};
    if (row->took.most_us >= US_PER_S)
        length = phrase_duration(row->took.most_us, row->bound);
    if (document->is_terminal) {
        document_field(document, since.text);
        document_text(document, "%s: short for %s", row->text, length.text);
        add_states(document, review, down);
        add_paragraph(document, false, end);
        return;
    }
    document_cell(document, "%s", since.text);
    document_cell(document, "%s", row->text);
    document_cell_begin(document);
    add_states(document, review, down);
    document_cell_end(document);
    document_cell(document, "%s", length.text);
    document_cell(document, "%s", end);
}

/* An edit during the incident is a response to it, and gets a color. An earlier one is only context. */
static void add_between(struct document *document, const struct course *course, const struct course_row *row)
{
    CLEANUP_FREE char *start = start_text(course->review, row);
    bool is_edit = row->kind == COURSE_EDIT;
    document_markup(document, is_edit && !row->is_earlier ? "<tr class=\"change\">" : "<tr>", "| ");
    document_markup(document, "<td class=\"short\">", "");
    document_text(document, "%s", start);
    document_markup(document, course->has_components ? "</td><td colspan=\"4\">" : "</td><td colspan=\"5\">",
                    " | ");
    document_markup(document, is_edit ? "◆ " : "", is_edit ? "◆ | " : "| ");
    add_what(document, course, row);
    document_markup(document, "</td></tr>\n", course->has_components ? " | | |\n" : " | | | |\n");
}

void postmortem_course(struct document *document, const struct course *course)
{
    static const char *const of_pods[] = {"Began", "Pod", "What happened", "Down for", "Where the time went",
                                          "End",   NULL};
    static const char *const of_components[] = {"Began",     "Component", "What was seen",
                                                "Short for", "End",       NULL};
    if (course->count == 0)
        return;
    document_markup(document, "<div class=\"course\">", "");
    document_table(document, course->has_components ? of_components : of_pods);
    EACH (row, course->rows, course->count) {
        if (row->component)
            add_component(document, course->review, row);
        else if (document->is_terminal)
            add_block(document, course, row);
        else if (row->kind == COURSE_OUTAGE)
            add_outage(document, course, row);
        else
            add_between(document, course, row);
    }
    document_table_end(document);
    document_markup(document, "</div>\n", "");
    if (course->left_out > 0)
        document_note(document, "This leaves out %s. With --csv NAME.csv, the sheet has all of them.",
                      phrase_count(course->left_out, "row").text);
}
