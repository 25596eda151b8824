/* SPDX-License-Identifier: Apache-2.0
 *
 * The table of what each pod ran, where, and on which volumes.
 *
 * A row is a run: the states of one pod with one template. For example, db-0 is created with db:1, updated
 * in place to db:2, and later recreated. That makes three rows. */
#include "audit/load/objects.h"
#include "audit/render/postmortem/phrases.h"
#include "audit/render/postmortem/sections.h"
#include "audit/render/report/member_rows.h"

enum { RUNS_SHOWN = 60 };

/* The states of one pod with one template. */
struct run {
    const struct noted_state *first, *last;
    const struct noted_state *ready; /* the first in which the template was Ready, or NULL */
    const struct noted_state *bound; /* the last before a deletion */
    const struct noted_state *grown; /* the last with an expansion, or NULL */
    int64_t failures;
    bool is_apart, is_of_other_workload; /* from the worst incident; the nearest are shown */
};

/* After an update in place, a pod stays Ready on its old image until the container restarts. That is not yet
 * the new template being Ready. */
static struct run read_run(const struct review *review, const struct noted_state *first)
{
    struct run run = {.first = first, .last = first, .bound = first};
    for (const struct noted_state *state = first; state && state_runs_same(first, state);
         state = state_next(state)) {
        if (state != first && review_ends_before(review, state->since_us))
            break;
        bool runs_old_image = false;
        EACH (container, state->containers, state->container_count) {
            run.failures += container->failures;
            runs_old_image |= container->stop_by_us == STOP_FOR_NEW_IMAGE;
        }
        EACH (volume, state->volumes, state->volume_count)
            if (volume->grew_from)
                run.grown = state;
        run.last = state;
        if (!run.ready && state->is_ready && !runs_old_image)
            run.ready = state;
        if (state->volume_count > 0 && !state->volumes->is_terminating)
            run.bound = state;
    }
    const struct workload_time time = {first->namespace, first->owner, first->since_us, run.last->until_us};
    const struct workload_time *worst = review->worst ? &review->worst->time : &time;
    /* The pod whose deletion began the incident can have ended a moment before it. */
    run.is_apart = time.until_us < worst->since_us - US_PER_S || time.since_us > worst->until_us;
    run.is_of_other_workload = workload_compare(&time, worst) != 0;
    return run;
}

static int by_pod(const void *a, const void *b)
{
    return COMPARE(((const struct run *)a)->first, ((const struct run *)b)->first);
}

static int by_distance(const void *a, const void *b)
{
    const struct run *left = a, *right = b;
    int order = COMPARE(left->is_apart, right->is_apart)
                    ?: COMPARE(left->is_of_other_workload, right->is_of_other_workload);
    return order ?: COMPARE(right->failures, left->failures) ?: by_pod(b, a);
}

static void add_runs(const struct review *review, const struct noted_state *state, struct run **runs,
                     size_t *count)
{
    while (state && filter_covers(&review->scope, state->owner, "Pod", state->pod)) {
        struct run run = read_run(review, state);
        if (state->uid && review_overlaps(review, state->since_us, run.last->until_us))
            APPEND(*runs, *count, run);
        state = state_next(run.last);
    }
}

/* Then the pod's creation dates its row better than its first note does. */
static bool is_just_created(const struct noted_state *state)
{
    return llabs(state->since_us - state->created_us) < BRIEF_START_US &&
           !(state->previous && str_equal(state->previous->uid, state->uid));
}

static int64_t start_us(const struct noted_state *state)
{
    return is_just_created(state) ? state->created_us : state->since_us;
}

static const char *start_text(const struct noted_state *first)
{
    if ((state_has_older_pod(first) || first->is_found) && !is_just_created(first))
        return "or earlier";
    return first->previous && str_equal(first->previous->uid, first->uid) ? "in place" : "new pod";
}

static void add_row(struct document *document, const struct review *review, const struct run *run)
{
    const struct noted_state *first = run->first, *last = run->last;
    CLEANUP_FREE char *pod = phrase_object(review, NULL, first->namespace, first->pod);
    CLEANUP_FREE char *images = state_images_text(last), *volumes = state_volumes_text(run->bound);
    document_cell(document, "%s", pod);
    document_cell(document, "%s %s", phrase_time(review, start_us(first)).text, start_text(first));
    /* The recorder found this pod, so it can have been Ready before its first note. */
    bool may_have_served = first->is_found && (run->ready == first || !is_just_created(first));
    document_cell(document, "%s%s", run->ready ? phrase_time(review, run->ready->since_us).text : "not seen",
                  run->ready && may_have_served ? " or earlier" : "");
    document_cell(document, "%s",
                  last->is_open || review_ends_before(review, last->until_us)
                      ? ""
                      : phrase_time(review, start_us(last + 1)).text);
    document_cell(document, "%s", text_or(last->node, "none"));
    document_cell(document, "%s (%s)", images, text_or(last->revision, "no revision"));
    document_cell(document, "%lld / %lld", (long long)run->failures, (long long)state_total_restarts(last));
    document_cell(document, "%s%s%s", volumes, run->grown ? ", after an expansion at " : "",
                  run->grown ? phrase_time(review, run->grown->since_us).text : "");
}

void postmortem_pods(struct document *document, const struct review *review)
{
    static const char *const titles[] = {
        "Pod",     "From", "First Ready", "Until", "Node", "Images (revision)", "Exits / restarts",
        "Volumes", NULL};
    const struct members *members = &review->incidents.members;
    CLEANUP_FREE struct run *runs = NULL;
    size_t count = 0;
    EACH (workload, members->workloads, members->workload_count)
        EACH (member, workload->members, workload->member_count)
            if (!review->scope.namespace || str_equal(review->scope.namespace, workload->namespace))
                add_runs(review, member->items, &runs, &count);
    if (count == 0)
        return;
    size_t shown = MIN(count, RUNS_SHOWN);
    SORT(runs, count, by_distance);
    SORT(runs, shown, by_pod);
    document_heading(document, "What each pod ran");
    document_table(document, titles);
    EACH (run, runs, shown)
        add_row(document, review, run);
    document_table_end(document);
    document_note(document,
                  "Exits are those recorded in that row's time that no update or deletion asked for. "
                  "Restarts are the pod's total at its end.");
    if (shown < count)
        document_note(document, "Showing %zu of %zu. With --csv DIR, members.csv has all of them.", shown,
                      count);
}
