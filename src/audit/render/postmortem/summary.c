/* SPDX-License-Identifier: Apache-2.0
 *
 * The sheet: all rows of the page's tables of outages, and those of the time between its incidents, for a
 * reader with a spreadsheet.
 *
 * Example, with some of its columns:
 *
 *     when_utc  pod   what_happened                      who   seconds_down  kind
 *     12:00:00        deployed image 1 -> 2              helm                change
 *     12:00:02        Incident: db was degraded for 9s                       incident
 *     12:00:02  db-1  recreated by the rollout                 9             outage */
#include "audit/load/objects.h"
#include "audit/render/postmortem/components.h"
#include "audit/render/postmortem/phrases.h"
#include "audit/render/postmortem/sections.h"
#include "audit/render/report/columns.h"
#include "audit/render/report/sorted_rows.h"
#include "audit/tell/components.h"
#include "audit/tell/incidents.h"
#include "audit/tell/results.h"
#include "base/utf8.h"

/* A spreadsheet makes a column as wide as its longest text. With this much in `what_happened`, the columns up
 * to `seconds_down` fit a screen of 1,920 pixels. */
enum { WHAT_BYTES = 110 };
enum { WHEN, NAMESPACE, WORKLOAD, POD, WHAT, WHO, SECONDS, BOUND, WHERE, HOW_ENDED, ENDED, KIND, COLUMNS };

/* A spreadsheet reads no time that has a zone, so the names say it. */
static const struct sheet_column utc_columns[COLUMNS] = {
    [WHEN] = DATA("when_utc", SHEET_TIME),
    [NAMESPACE] = DATA("namespace", SHEET_TEXT),
    [WORKLOAD] = DATA("workload", SHEET_TEXT),
    [POD] = DATA("pod", SHEET_TEXT),
    [WHAT] = DATA("what_happened", SHEET_TEXT),
    [WHO] = DATA("who", SHEET_TEXT),
    [SECONDS] = DATA("seconds_down", SHEET_NUMBER),
    [BOUND] = DATA("bound", SHEET_TEXT),
    [WHERE] = DATA("where_the_time_went", SHEET_TEXT),
    [HOW_ENDED] = DATA("how_it_ended", SHEET_TEXT),
    [ENDED] = DATA("ended_utc", SHEET_TIME),
    [KIND] = DATA("kind", SHEET_TEXT),
};

/* One row. A text may be NULL. */
struct line {
    const char *kind;
    struct workload_time time; /* until_us 0: it has no end */
    int64_t lead_us;           /* it stands this much before rows of the same time */
    const char *pod, *what, *who, *where, *end;
    const struct course_row *down; /* has its seconds, or NULL */
};

/* Whole seconds, because a spreadsheet in German takes 26.912 for thousands. The rounding keeps a bound true.
 */
static int64_t whole_seconds(int64_t duration_us, enum bound bound)
{
    if (bound == BOUND_AT_LEAST)
        return duration_us / US_PER_S;
    return (duration_us + (bound == BOUND_AT_MOST ? US_PER_S - 1 : US_PER_S / 2)) / US_PER_S;
}

/* Where to end a text that is too long for `what_happened`: after its last sentence that fits, or else after
 * its last clause or word that does. Sets *ret_rest to what follows. */
static char *cut_to_fit(const char *text, const char **ret_rest)
{
    static const char *const separators[] = {". ", "; ", ", and ", ": ", ", ", " "};
    char *kept = utf8_cut(text, WHAT_BYTES);
    EACH (separator, separators, ARRAY_SIZE(separators)) {
        char *last = NULL;
        for (char *found = strstr(kept, *separator); found; found = strstr(found + 1, *separator))
            last = found;
        /* An early colon ends a label, such as "Incident: ", which says too little by itself. */
        bool ends_label = last && str_equal(*separator, ": ") && last - kept < WHAT_BYTES / 2;
        if (last && last != kept && !ends_label) {
            *last = '\0';
            *ret_rest = text + strlen(kept) + strlen(*separator);
            return kept;
        }
    }
    *ret_rest = text;
    return kept;
}

static void add_line(struct sorted_rows *rows, struct line line)
{
    /* No text is lost: the rest moves to a column that follows `seconds_down`. */
    CLEANUP_FREE char *what = NULL, *where = NULL;
    if (strlen(line.what) > WHAT_BYTES) {
        const char *rest = NULL, *details = text_or(line.where, NULL);
        line.what = what = cut_to_fit(line.what, &rest);
        line.where = where = xasprintf("%s%s%s", rest, details ? "; " : "", details ?: "");
    }
    const struct course_row *down = line.down;
    enum bound bound = down ? down->bound : BOUND_EXACT;
    if (down && bound == BOUND_EXACT && whole_seconds(down->took.most_us, bound) == 0)
        bound = BOUND_AT_MOST; /* "exactly 0" would deny the outage */
    const struct sheet_cell cells[COLUMNS] = {
        [WHEN] = cell_number(line.time.since_us),
        [NAMESPACE] = cell_text(line.time.namespace),
        [WORKLOAD] = cell_text(line.time.owner),
        [POD] = cell_text(line.pod),
        [WHAT] = cell_text(line.what),
        [WHO] = cell_text(line.who),
        [SECONDS] = down ? cell_number(whole_seconds(down->took.most_us, bound)) : cell_null(),
        [BOUND] = cell_text(down ? bound_name(bound) : NULL),
        [WHERE] = cell_text(text_or(line.where, NULL)),
        [HOW_ENDED] = cell_text(line.end),
        [ENDED] = cell_number_or_null(line.time.until_us),
        [KIND] = cell_text(line.kind)};
    /* The lead must not take a row out of its second, or the sheet would seem unsorted. */
    int64_t place_us = line.time.since_us - MIN(line.lead_us, line.time.since_us % US_PER_S);
    sorted_rows_add(rows, (struct row_order){place_us, .names = {"", ""}}, cells);
}

/* --- the rows of a course ------------------------------------------------------------------------------- */

static void add_edit(struct sorted_rows *rows, const struct review *review, const struct course_row *row)
{
    const struct action *longest = row->actions;
    EACH (action, row->actions, row->action_count)
        if (!longest->is_rollout && (action->is_rollout || action->time.until_us > longest->time.until_us))
            longest = action;
    CLEANUP_FREE char *change = actions_short_text(row->actions, row->action_count);
    CLEANUP_FREE char *what = xasprintf("%s%s", change, row->text), *who = action_who(row->actions);
    CLEANUP_FREE char *result = action_result_text(&review->incidents, longest);
    struct workload_time time = row->actions->time;
    time.since_us = row->since_us;
    time.until_us = action_result_us(&review->incidents, longest);
    add_line(rows, (struct line){"change", time, SAME_CHANGE_US, .what = what, .who = who, .end = result});
}

static char *phases_text(const struct review *review, const struct course_row *row)
{
    struct buf text = BUF_INIT(SIZE_MAX);
    EACH (phase, row->phases, row->phase_count)
        buf_addf(&text, "%s%s %s%s%s", text.length ? "; " : "",
                 phrase_duration(phase->took.most_us, BOUND_EXACT).text, phase_words(phase->kind),
                 *phase->evidence ? ": " : "", phase->evidence);
    if (row->failures && *row->failures)
        buf_addf(&text, "%s%s", text.length ? "; " : "", row->failures);
    for (size_t i = 0; row->component && i < row->component->state_count; i++) {
        CLEANUP_FREE char *state = component_timed_state_text(review, &row->component->states[i]);
        buf_addf(&text, "%s%s", i > 0 ? "; " : "", state);
    }
    return buf_take(&text);
}

static bool has_end(const struct course_row *row)
{
    if (row->component)
        return row->component->last->end != NULL;
    if (row->part)
        return row->part->next || !row->part->down->is_open;
    return !row->outage || !row->outage->is_open;
}

/* For an outage in which containers exited. A crash after an update must not read as that update alone, and
 * two crashes must not read as one. */
static char *failures_text(const struct course_row *row)
{
    if (!str_starts_with(row->failures, row->text))
        return xasprintf("%s; then %s", row->text, row->failures);
    bool has_other_failure = strstr(row->failures, "; ") != NULL;
    return xasprintf("%s%s", has_other_failure ? "several failures in one outage: " : "", row->failures);
}

static void add_course_row(struct sorted_rows *rows, const struct course *course,
                           const struct course_row *row)
{
    if (row->kind == COURSE_EDIT) {
        if (!row->actions->transfer.is_twin || row->action_count > 1)
            add_edit(rows, course->review, row);
        return;
    }
    const struct workload_time *of = &course->incident->time;
    const struct component_down *component = row->component;
    CLEANUP_FREE char *where = phases_text(course->review, row);
    CLEANUP_FREE char *harm = component ? component_harm_text(component) : NULL;
    CLEANUP_FREE char *what = harm ? xasprintf("%s%s", harm, component_occasion_text(component)) : NULL;
    if (row->failures && *row->failures)
        what = failures_text(row);
    /* Of a long event, the reason says more than as much of the message as fits. */
    const char *detail =
        row->kind == COURSE_EVENT && strlen(row->text) > WHAT_BYTES ? strstr(row->text, ": ") : NULL;
    if (detail) {
        what = xstrndup(row->text, (size_t)(detail - row->text));
        str_replace(&where, detail + strlen(": "));
    }
    const char *kind = row->kind == COURSE_OUTAGE ? "start" : "event";
    add_line(
        rows,
        (struct line){row->is_downtime ? "outage" : kind,
                      {of->namespace, of->owner, row->since_us, has_end(row) ? row->until_us : 0},
                      .pod = component && component->troubled ? component->troubled->cause.pod : row->pod,
                      .what = what ?: row->text,
                      .where = where,
                      .end = row->part && row->part->next ? "still down, as in the pod's next row" : row->end,
                      .down = row->is_downtime ? row : NULL});
}

/* --- one workload --------------------------------------------------------------------------------------- */

/* An edit between two incidents is in the course of both, and in that of the range. */
struct shown {
    struct shown_row {
        enum course_kind kind;
        int64_t since_us;
        const char *pod;
        const struct component_down *component;
    } *items; /* sorted */
    size_t count;
};

static int compare_shown(const void *a, const void *b)
{
    const struct shown_row *left = a, *right = b;
    int order = COMPARE(left->since_us, right->since_us) ?: COMPARE(left->kind, right->kind);
    return order ?: COMPARE(left->component, right->component) ?: strcmp(left->pod ?: "", right->pod ?: "");
}

/* A page shows the last changes before its subject, however old they are. Other ranges need none. */
static void add_course(struct sorted_rows *rows, struct shown *shown, const struct review *review,
                       const struct incident *subject)
{
    struct course course = course_find(review, subject);
    bool is_on_page = !incident_is_range(subject) || subject == &review->range;
    size_t earlier = shown->count;
    EACH (row, course.rows, course.count) {
        const struct shown_row key = {row->kind, row->since_us, row->pod, row->component};
        if (row->kind == COURSE_GAP || (row->is_earlier && !is_on_page) ||
            (earlier > 0 && bsearch(&key, shown->items, earlier, sizeof key, compare_shown)))
            continue;
        APPEND(shown->items, shown->count, key);
        add_course_row(rows, &course, row);
    }
    if (shown->count > earlier)
        SORT(shown->items, shown->count, compare_shown);
    course_done(&course);
}

/* An incident goes on for ten minutes after a recovery, so it can join failures that a reader would tell
 * apart. Returns their number, and sets *ret_last to the sign that began the last one. */
static size_t count_failures(const struct incident *incident, const struct sign **ret_last)
{
    size_t count = 0;
    int64_t recovered_us = 0;
    EACH (sign, incident->signs, incident->sign_count) {
        if (!sign->is_bad)
            continue;
        if (sign->is_down && sign->time.since_us - SLACK_US > recovered_us) {
            count++;
            *ret_last = sign;
        }
        if (count > 0 && !sign->is_stall)
            recovered_us = MAX(recovered_us, MAX(sign->time.until_us, sign->well_us));
    }
    return count;
}

/* It has no seconds, so that the column adds up to the pods' outages. */
static void add_incident(struct sorted_rows *rows, const struct review *review,
                         const struct incident *incident)
{
    CLEANUP_FREE char *headline = incident_headline(review, incident);
    const struct sign *last = NULL;
    size_t failures = count_failures(incident, &last);
    CLEANUP_FREE char *what = failures > 1
                                  ? xasprintf("Incident of %zu separate failures: %s", failures, headline)
                                  : xasprintf("Incident: %s", headline);
    CLEANUP_FREE char *first = sign_brief_text(incident->signs, &review->incidents.members);
    CLEANUP_FREE char *later = failures > 1 ? sign_brief_text(last, &review->incidents.members) : NULL;
    CLEANUP_FREE char *signs =
        xasprintf("First sign: %s%s%s", first, later ? ". Last failure: " : "", later ?: "");
    struct workload_time time = incident->time;
    time.until_us = incident->has_end ? time.until_us : 0;
    const char *open = review_is_ongoing(review, incident->time.until_us) ? "ongoing" : "no end recorded";
    add_line(rows, (struct line){"incident", time, SAME_CHANGE_US / 2, .what = what, .where = signs,
                                 .end = incident->has_end ? "ended" : open});
}

static void add_workload(struct sorted_rows *rows, const struct review *review, struct workload_time time)
{
    struct shown shown = {0};
    time.since_us = review->scope.since_us;
    time.until_us = review->scope.until_us ? review->scope.until_us - 1 : INT64_MAX / 2;
    const struct incident range = review_make_range(review, time);
    add_course(rows, &shown, review, &range);
    if (!review->worst && review->range.time.owner && workload_compare(&review->range.time, &time) == 0)
        add_course(rows, &shown, review, &review->range);
    EACH (incident, review->ranked, review->incidents.count) /* as on the page: without edits after --until */
        if (workload_compare(&incident->time, &time) == 0)
            add_course(rows, &shown, review, incident);
    free(shown.items);
}

static int by_workload(const void *a, const void *b)
{
    return workload_compare(a, b);
}

/* Each outage and each change has an event. An incident can have begun before the range, and a change in a
 * gap can have been found after it. */
static void add_workloads(struct sorted_rows *rows, const struct review *review)
{
    CLEANUP_FREE struct workload_time *all = NULL;
    size_t count = 0;
    EACH (event, review->chronology.events.items, review->chronology.events.count)
        if (event->owner)
            APPEND(all, count,
                   (struct workload_time){.namespace = event->namespace ?: "", .owner = event->owner});
    EACH (incident, review->incidents.items, review->incidents.count)
        APPEND(all, count, incident->time);
    EACH (action, review->incidents.actions, review->incidents.action_count)
        if (action->gap_us && filter_covers(&review->scope, action->time.owner, NULL, NULL))
            APPEND(all, count, action->time);
    if (review->range.time.owner)
        APPEND(all, count, review->range.time);
    SORT(all, count, by_workload);
    DROP_REPEATS(all, count, by_workload);
    EACH (workload, all, count)
        add_workload(rows, review, *workload);
}

/* --- the rows of all workloads -------------------------------------------------------------------------- */

static void add_gap(struct sorted_rows *rows, int64_t since_us, int64_t until_us, const char *text)
{
    add_line(rows, (struct line){"gap",
                                 {.since_us = since_us, .until_us = until_us},
                                 .what = "A gap in the record",
                                 .where = text});
}

static void add_gaps(struct sorted_rows *rows, const struct review *review)
{
    for (size_t i = 0; i < review->gap_count; i++) {
        const struct gap *gap = &review->gaps[i];
        int64_t since_us = MAX(gap->since_us, review->scope.since_us);
        add_gap(rows, since_us ?: gap->until_us ?: review->audit->now_us, gap->until_us, review->gap_texts[i]);
    }
    EACH (blank, review->blanks, review->blank_count)
        add_gap(rows, blank->since_us, blank->until_us, blank->text);
    EACH (event, review->chronology.events.items, review->chronology.events.count)
        if (event->type == EVENT_LEADER_CHANGED && event->has_duration)
            add_gap(rows, event->at_us - event->duration_us, event->at_us, event->message);
}

/* These have no durations; see statements.h. */
static void add_statements(struct sorted_rows *rows, const struct review *review)
{
    EACH (statement, review->statements.items, review->statements.count) {
        CLEANUP_FREE char *what =
            statement->count > 1 ? xasprintf("%s, %lld times", statement->text, (long long)statement->count)
                                 : xstrdup(statement->text);
        add_line(rows, (struct line){"evidence",
                                     {statement->namespace, statement->owner, statement->first_us,
                                      statement->count > 1 ? statement->last_us : 0},
                                     .pod = statement->pod,
                                     .what = what});
    }
    const struct reconstruction *past = &review->incidents.notes.past;
    int64_t since_us = review->statements.count > 0 ? review->statements.items->first_us : past->until_us;
    add_gap(rows, MIN(since_us, past->until_us), past->until_us,
            "Nobody recorded StatefulSets in this time. Their rows are what the cluster still showed, which "
            "does not say how long a pod was down");
}

/* It has the page's headline, which says no more than the record proves. */
static void add_quiet_time(struct sorted_rows *rows, const struct review *review)
{
    const struct audit_filter *scope = &review->scope;
    struct workload_time time = review->range.time;
    if (review->focus)
        time = (struct workload_time){review->focus->record.namespace, review->focus->owner, review->first_us,
                                      review->last_us};
    else if (review->name_count == 1 && !time.owner)
        time = (struct workload_time){review->newest->namespace, review->newest->owner, time.since_us,
                                      time.until_us};
    else if (review_is_wide(review) && review->name_count != 1)
        time = (struct workload_time){scope->namespace, NULL, time.since_us, time.until_us};
    time.since_us = time.since_us ?: scope->since_us ?: review->known_until_us;
    time.until_us =
        time.until_us ?: MAX(time.since_us, MIN(scope->until_us ?: INT64_MAX, review->known_until_us));
    CLEANUP_FREE char *headline =
        review->focus ? xstrdup("No incident was recorded") : range_headline(review);
    /* Incidents are those of workloads, so a report on a pod selects none. */
    bool selects_incidents = !time.owner || filter_covers(scope, time.owner, NULL, NULL);
    bool denies = selects_incidents && !str_starts_with(headline, "No incident");
    CLEANUP_FREE char *what = xasprintf("%s%s", denies ? "No incident was recorded. " : "", headline);
    add_line(rows,
             (struct line){selects_incidents ? "no-incident" : "summary", time, US_PER_S, .what = what});
}

void postmortem_summary(const struct review *review, struct out *out)
{
    struct sheet_look look = review->audit->look;
    look.csv_for_spreadsheet = look.csv_keeps_text = true;
    look.csv_raw = false;
    struct sheet_column columns[COLUMNS];
    memcpy(columns, utc_columns, sizeof columns);
    if (look.local_offset_s) {
        columns[WHEN].name = "when_local";
        columns[ENDED].name = "ended_local";
    }
    struct sorted_rows rows = {.sheet = &(struct audit_sheet){columns, COLUMNS}};
    bool is_all_past = review_is_all_past(review);
    if (review->incidents.count == 0 && !is_all_past && !review->lacks_record)
        add_quiet_time(&rows, review);
    for (size_t i = 0; !is_all_past && i < review->incidents.count; i++)
        add_incident(&rows, review, &review->incidents.items[i]);
    if (review_has_past(review))
        add_statements(&rows, review);
    if (!is_all_past)
        add_workloads(&rows, review);
    add_gaps(&rows, review);
    struct sheet *sheet = sheet_begin(out, &look, columns, COLUMNS);
    (void)sorted_rows_print(&rows, sheet, 0, NULL); /* they are in memory */
    sheet_end(sheet);
    sorted_rows_done(&rows);
}
