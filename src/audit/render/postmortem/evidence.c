/* SPDX-License-Identifier: Apache-2.0
 *
 * The part of a page about a time that nobody recorded: a headline, a picture and a table of what
 * Kubernetes stated. It draws no conclusion. With the Events that are left, a pod that failed first can
 * look like the victim, and a full outage like a partial one.
 *
 * Example: the headline is "Evidence of db from 11:00 to 12:00: 2 of 3 pods are Ready now, but not db-1",
 * and a row says "11:40 db-1 container db exited with code 1". */
#include "audit/load/objects.h"
#include "audit/render/postmortem/chart.h"
#include "audit/render/postmortem/phrases.h"
#include "audit/render/postmortem/sections.h"

enum { ROWS_UNFOLDED = 25, ROWS_SHOWN = 50, FOLD_REACH = 200, POD_LANES_MAX = 12 };

static struct workload_time evidence_time(const struct review *review)
{
    const struct reconstruction *past = &review->incidents.notes.past;
    int64_t since_us = past->events_us, until_us = MIN(past->until_us, review->scope.until_us ?: INT64_MAX);
    /* Before the oldest Event, there are only the times in the objects and the starts of repeated Events. */
    if (!since_us || since_us >= until_us)
        since_us = review->statements.count > 0 ? review->statements.items->first_us : past->until_us;
    return (struct workload_time){.since_us = MIN(MAX(since_us, review->scope.since_us), until_us),
                                  .until_us = until_us};
}

/* --- the headline --------------------------------------------------------------------------------------- */

struct census {
    const struct workload *workload; /* the last */
    size_t workloads;
    int desired, ready;
    int terminating; /* of the Ready ones */
    cJSON *unready;  /* names */
};

/* The state that the reconstruction's list found. An earlier journal can have older ones. */
static const struct noted_state *find_listed(const struct review *review, const struct noted_states *states)
{
    const struct reconstruction *past = &review->incidents.notes.past;
    if (!states)
        return NULL;
    if (past->journal->is_temporary)
        return &states->items[states->count - 1];
    if (states->items->journal == past->journal)
        return states->items->is_found ? states->items : NULL;
    return states_at(states, past->until_us + SLACK_US);
}

/* By ordinal, because a pod that is missing has no state. */
static void count_pods(const struct review *review, const struct workload *workload, struct census *census)
{
    const struct noted_state *own = find_listed(review, &workload->own) ?: workload->own.items;
    int before = census->desired;
    for (int i = 0; i < MIN(own->replicas, (int)workload->member_count + ROWS_SHOWN); i++) {
        CLEANUP_FREE char *pod = xasprintf("%s-%lld", owner_name(workload->owner), (long long)own->start + i);
        if (!filter_covers(&review->scope, workload->owner, "Pod", pod))
            continue;
        const struct noted_state *state = find_listed(review, workload_find_member(workload, pod));
        bool is_leaving = state && state->is_terminating && state->has_ready_condition;
        census->desired++;
        if (is_leaving)
            census->terminating++;
        if (state && (state->is_ready || is_leaving))
            census->ready++;
        else
            json_append_str(census->unready, pod);
    }
    if (filter_covers(&review->scope, workload->owner, NULL, NULL))
        census->desired = before + own->replicas;
    else if (census->desired == before)
        return;
    census->workload = workload;
    census->workloads++;
}

static char *readiness_text(const struct review *review, const struct census *census)
{
    const struct reconstruction *past = &review->incidents.notes.past;
    bool is_now = past->journal->is_temporary;
    CLEANUP_FREE char *when =
        is_now ? xstrdup("now")
               : xasprintf("when the recording began at %s", phrase_time(review, past->until_us).text);
    const char *singular = is_now ? "is" : "was", *plural = is_now ? "are" : "were";
    if (census->desired == 0)
        return xasprintf("no pod %s desired %s", singular, when);
    const char *verb = census->desired == 1 || census->ready == 1 ? singular : plural;
    bool names_pods = census->ready > 0 && census->ready < census->desired &&
                      cJSON_GetArraySize(census->unready) <= PODS_NAMED;
    CLEANUP_FREE char *names = names_pods ? course_pods_text(census->unready) : NULL;
    CLEANUP_FREE char *terminating =
        census->terminating > 0 ? xasprintf(" (%d terminating)", census->terminating) : NULL;
    return xasprintf("%d of %s %s Ready %s%s%s%s", census->ready,
                     phrase_count((size_t)census->desired, "pod").text, verb, when, terminating ?: "",
                     names ? ", but not " : "", names ?: "");
}

char *evidence_headline(const struct review *review)
{
    CLEANUP_JSON cJSON *unready = json_new_array();
    struct census census = {.unready = unready};
    EACH (workload, review->incidents.members.workloads, review->incidents.members.workload_count)
        if (workload->own.items &&
            (!review->scope.namespace || str_equal(review->scope.namespace, workload->namespace)))
            count_pods(review, workload, &census);
    const struct workload_time time = evidence_time(review);
    const char *name = review->scope.name;
    if (!name && census.workloads == 1)
        name = owner_name(census.workload->owner);
    CLEANUP_FREE char *readiness = census.workloads > 0 ? readiness_text(review, &census) : NULL;
    return xasprintf("Evidence of %s from %s to %s%s%s",
                     name ?: phrase_count(census.workloads, "StatefulSet").text,
                     phrase_time(review, time.since_us).text, phrase_time(review, time.until_us).text,
                     readiness ? ": " : "", readiness ?: "");
}

/* --- the picture ---------------------------------------------------------------------------------------- */

/* NULL at the limit. */
static struct lane *need_lane(struct lanes *lanes, const struct review *review,
                              const struct statement *statement)
{
    CLEANUP_FREE char *name = statement->pod
                                  ? phrase_object(review, NULL, statement->namespace, statement->pod)
                                  : xstrdup("Revisions");
    EACH_MUTABLE (lane, lanes->items, lanes->count)
        if (str_equal(lane->name, name))
            return lane;
    if (statement->pod && lanes->count >= POD_LANES_MAX)
        return NULL;
    return APPEND(lanes->items, lanes->count,
                  (struct lane){.group = statement->pod ? LANE_OBJECT : LANE_EDITS, .name = STEAL(name)});
}

/* Only the time after the last change of Ready has a color. What the pod was before is not known. */
static void add_mark(struct lanes *lanes, const struct review *review, const struct statement *statement)
{
    static const enum mark_kind kinds[] = {[STATED_REVISION] = MARK_EDIT,  [STATED_BIRTH] = MARK_BIRTH,
                                           [STATED_END] = MARK_END,        [STATED_EVENT] = MARK_EVENTS,
                                           [STATED_EXIT] = MARK_EXIT,      [STATED_READY] = MARK_READY,
                                           [STATED_NOT_READY] = MARK_DOWN, [STATED_WAITING] = MARK_WARNING};
    struct mark mark = {kinds[statement->kind], statement->first_us, statement->last_us, statement->text,
                        NULL};
    if (mark.kind == MARK_READY || mark.kind == MARK_DOWN)
        mark.until_us = MAX(mark.since_us, statement->read_us);
    struct lane *lane = mark.until_us >= lanes->since_us ? need_lane(lanes, review, statement) : NULL;
    if (!lane)
        return;
    if (mark.kind == MARK_EDIT) { /* "Revision 2" */
        CLEANUP_FREE char *label = xstrndup(mark.text, strcspn(mark.text, ":"));
        mark.text = arena_copy_text(&lanes->arena, label);
    }
    if (mark.kind == MARK_END && mark.until_us > mark.since_us) { /* one Event dates two deletions */
        APPEND(lane->marks, lane->mark_count, mark)->since_us = mark.until_us;
        mark.until_us = mark.since_us;
    }
    APPEND(lane->marks, lane->mark_count, mark);
}

static void add_picture(struct document *document, const struct review *review)
{
    const struct workload_time time = evidence_time(review);
    int64_t margin_us = MAX((time.until_us - time.since_us) / 50, US_PER_S);
    struct lanes lanes = {.since_us = time.since_us - margin_us, .until_us = time.until_us + margin_us};
    /* At the limit, the pods to which something happened get the lanes. */
    EACH (statement, review->statements.items, review->statements.count)
        if (!statement_is_routine(statement))
            add_mark(&lanes, review, statement);
    EACH (statement, review->statements.items, review->statements.count)
        if (statement_is_routine(statement))
            add_mark(&lanes, review, statement);
    lanes_sort(&lanes);
    if (lanes.count > 0)
        chart_draw(document, review, &lanes);
    lanes_done(&lanes);
}

/* --- the table ------------------------------------------------------------------------------------------ */

struct row {
    struct statement statement; /* the first, with the last time and the count of all */
    cJSON *pods;
};

struct rows {
    struct row *items;
    size_t count;
};

/* Folding hides when each repeat happened, so a table folds only as far as it must to stay short. */
enum folding { FOLD_SIMULTANEOUS, FOLD_EACH_POD, FOLD_ALL_PODS };

static bool repeats(const struct row *row, const struct statement *next, enum folding folding)
{
    const struct statement *first = &row->statement;
    if (!next->pod || !str_equal(first->text, next->text) || !str_equal(first->owner, next->owner) ||
        !str_equal(first->namespace, next->namespace))
        return false;
    bool is_same_pod = cJSON_GetArraySize(row->pods) == 1 && str_equal(first->pod, next->pod);
    bool is_simultaneous =
        next->first_us - first->first_us < SLACK_US && llabs(next->last_us - first->last_us) < SLACK_US;
    return is_simultaneous || (folding == FOLD_EACH_POD && is_same_pod) || folding == FOLD_ALL_PODS;
}

/* What happens again after a revision is news, so rows do not fold across one of their workload. */
static struct row *find_repeated(const struct rows *rows, const struct statement *next, enum folding folding)
{
    for (size_t i = rows->count; i-- > 0 && rows->count - i <= FOLD_REACH;) {
        const struct statement *each = &rows->items[i].statement;
        if (each->kind == STATED_REVISION && str_equal(each->owner, next->owner))
            return NULL;
        if (repeats(&rows->items[i], next, folding))
            return &rows->items[i];
    }
    return NULL;
}

static struct rows fold(const struct statements *statements, enum folding folding)
{
    struct rows rows = {0};
    EACH (statement, statements->items, statements->count) {
        struct row *row = find_repeated(&rows, statement, folding);
        if (row) {
            row->statement.count += statement->count;
            row->statement.last_us = MAX(row->statement.last_us, statement->last_us);
        } else {
            row = APPEND(rows.items, rows.count, (struct row){*statement, json_new_array()});
        }

        if (statement->pod && !json_has_str(row->pods, statement->pod))
            json_append_str(row->pods, statement->pod);
    }
    return rows;
}

static void rows_done(struct rows *rows)
{
    EACH (row, rows->items, rows->count)
        json_delete(row->pods);
    free(rows->items);
}

static int by_time(const void *a, const void *b)
{
    return statements_compare(&((const struct row *)a)->statement, &((const struct row *)b)->statement);
}

/* In a table that is cut, failures stay, then revisions, and of each the newest. */
static int by_importance(const void *a, const void *b)
{
    const struct statement *left = &((const struct row *)a)->statement,
                           *right = &((const struct row *)b)->statement;
    int order = COMPARE(statement_is_routine(left), statement_is_routine(right));
    return order ?: COMPARE(right->kind == STATED_REVISION, left->kind == STATED_REVISION) ?: by_time(b, a);
}

/* "12 times, until 07:41:02". Empty if it happened once to each of the row's pods, at the row's time. */
static char *repeats_text(const struct review *review, const struct row *row)
{
    const struct statement *all = &row->statement;
    struct phrase last = phrase_time(review, all->last_us);
    bool lasts = !str_equal(last.text, phrase_time(review, all->first_us).text);
    bool has_count = all->count > MAX(cJSON_GetArraySize(row->pods), 1);
    return xasprintf("%s%s%s%s", has_count ? phrase_count((size_t)all->count, "time").text : "",
                     has_count && lasts ? ", " : "", lasts ? "last at " : "", lasts ? last.text : "");
}

static void add_row(struct document *document, const struct review *review, const struct row *row)
{
    const struct statement *statement = &row->statement;
    struct phrase time = phrase_time(review, statement->first_us);
    CLEANUP_FREE char *pods = course_pods_text(row->pods), *again = repeats_text(review, row);
    bool names_owner =
        review_is_wide(review) && (!statement->pod || cJSON_GetArraySize(row->pods) > PODS_NAMED);
    CLEANUP_FREE char *names = xasprintf("%s%s%s", pods, names_owner && *pods ? " of " : "",
                                         names_owner ? owner_name(statement->owner) : "");
    CLEANUP_FREE char *subject = phrase_object(review, NULL, statement->namespace, names);
    if (document->is_terminal) {
        document_field(document, time.text);
        document_text(document, "%s%s%s%s%s", subject, *subject ? ": " : "", statement->text,
                      *again ? "; " : "", again);
        return;
    }
    document_cell(document, "%s", time.text);
    const char *sign_of_edit = *subject ? "◆ " : "◆";
    document_cell(document, "%s%s", statement->pod ? "" : sign_of_edit, subject);
    document_cell(document, "%s", statement->text);
    document_cell(document, "%s", again);
}

static void add_table(struct document *document, const struct review *review)
{
    static const char *const titles[] = {"Time", "Pod", "What Kubernetes stated", "Repeats", NULL};
    struct rows rows = fold(&review->statements, FOLD_SIMULTANEOUS);
    static const enum folding further[] = {FOLD_EACH_POD, FOLD_ALL_PODS};
    for (size_t i = 0; i < ARRAY_SIZE(further) && rows.count > ROWS_UNFOLDED; i++) {
        rows_done(&rows);
        rows = fold(&review->statements, further[i]);
    }
    size_t shown = MIN(rows.count, ROWS_SHOWN);
    SORT(rows.items, rows.count, by_importance);
    SORT(rows.items, shown, by_time);
    document_markup(document, "<div class=\"course\">", "");
    document_table(document, titles);
    EACH (row, rows.items, shown)
        add_row(document, review, row);
    document_table_end(document);
    document_markup(document, "</div>\n", "");
    if (shown < rows.count)
        document_note(document,
                      "This leaves out %s. To see them, choose less with --for, --since and --until.",
                      phrase_count(rows.count - shown, "row").text);
    rows_done(&rows);
}

void postmortem_evidence(struct document *document, const struct review *review)
{
    const struct reconstruction *past = &review->incidents.notes.past;
    document_note(
        document,
        "Nobody recorded %sthis time. This is what the cluster still showed at %s, %s%s. Kubernetes drops "
        "Events, and none says that a pod is Ready, so this does not show how long a pod was down.",
        review_has_other_kinds(review) ? "StatefulSets in " : "", phrase_date(review, past->until_us).text,
        past->events_us ? "with Events back to " : "without any Events",
        past->events_us ? phrase_time(review, past->events_us).text : "");
    add_picture(document, review);
    if (review->statements.count > 0)
        add_table(document, review);
}
