/* SPDX-License-Identifier: Apache-2.0
 *
 * What a reader must know to take the figures rightly. The answers about an operation share some of these
 * lines.
 *
 * Each function adds its remark only if it applies. For example, an incident with a lost node gets "The
 * times omit the 40 to 50 s that Kubernetes usually takes to notice a lost node". */
#include "audit/judge/trouble.h"
#include "audit/load/objects.h"
#include "audit/render/postmortem/phrases.h"
#include "audit/render/postmortem/sections.h"
#include "audit/tell/incidents.h"
#include "audit/tell/wording.h"
#include "journal/history.h"
#include "neoset/model/observed/waits.h"

enum { EVENTS_SHOWN = 3, HEADLINE_BYTES_MAX = 64 };

void answer_say(struct answer *answer, const char *format, ...)
{
    CLEANUP_FREE char *text = FORMAT_ARGUMENTS(format);
    if (answer->is_remark) {
        document_note(answer->document, "%s.", text);
        return;
    }
    if (answer->has_headline)
        document_field(answer->document, "");
    document_markup(answer->document, strlen(text) > HEADLINE_BYTES_MAX ? "<dd class=\"long\">" : "<dd>",
                    answer->has_headline ? "  - " : " ");
    document_text(answer->document, "%s", text);
    document_markup(answer->document, "</dd>", "\n");
    answer->has_headline = true;
}

void answer_say_event(struct answer *answer, const struct review *review, const struct event *event)
{
    struct phrase time = phrase_time(review, event->at_us);
    if (review->worst ? incident_has_event(review->worst, event)
                      : !review->focus || review_is_of_focus(review, event)) {
        answer_say(answer, "%s, at %s", event->message, time.text);
        return;
    }
    CLEANUP_FREE char *owner = review_is_wide(review) && event->owner
                                   ? phrase_object(review, NULL, event->namespace, event->owner)
                                   : NULL;
    answer_say(answer, "Outside this %s%s%s: %s, at %s", review->worst ? "incident" : "operation",
               owner ? ", for " : "", owner ?: "", event->message, time.text);
}

/* The scale-down was taken back before the garbage collector could delete the PVC. */
static bool is_pvc_kept(const struct events *events, const struct event *event)
{
    if (event->type != EVENT_PVC_DELETED)
        return false;
    for (const struct event *later = event + 1; later < events->items + events->count; later++)
        if (str_equal(later->name, event->name) && str_equal(later->namespace, event->namespace))
            return later->type == EVENT_PVC_RETENTION;
    return false;
}

/* The first events of one type, of the summary's operation or of the whole scope. */
void answer_say_events(struct answer *answer, const struct review *review, enum event_type type,
                       bool is_of_focus)
{
    const struct events *events = &review->chronology.events;
    size_t count = 0;
    EACH (event, events->items, events->count) {
        bool is_in_table =
            review->worst && incident_has_event(review->worst, event) && type == EVENT_PVC_RECREATED;
        if (event->type != type || is_in_table || (is_of_focus && !review_is_of_focus(review, event)))
            continue;
        if (!is_pvc_kept(events, event) && count++ < EVENTS_SHOWN)
            answer_say_event(answer, review, event);
    }
    if (count > EVENTS_SHOWN)
        answer_say(answer, "And %zu more like that", count - EVENTS_SHOWN);
}

void answer_say_lost_pvcs(struct answer *answer, const struct review *review)
{
    answer_say_events(answer, review, EVENT_PVC_DELETED, false);
    answer_say_events(answer, review, EVENT_PVC_RECREATED, false);
}

static bool is_for_good(const struct workload_down *stop)
{
    return stop->kind == WORKLOAD_DELETED && !stop->wanted_us;
}

/* A scale to 0, or a deletion for good, within the report's range. */
static bool is_stop_in_range(const struct review *review, const struct workload_down *stop)
{
    if (is_for_good(stop))
        return review_overlaps(review, stop->since_us, stop->since_us);
    return stop->kind == WORKLOAD_SCALED && review_overlaps(review, stop->since_us, stop->until_us);
}

static void say_stop(struct answer *answer, const struct review *review, const struct workload *workload,
                     const struct workload_down *stop)
{
    CLEANUP_FREE char *name = phrase_object(review, NULL, workload->namespace, workload->owner);
    struct phrase since = phrase_time(review, stop->since_us);
    struct phrase lasted =
        phrase_duration(stop->until_us - stop->since_us, stop->has_recovered ? stop->bound : BOUND_AT_LEAST);
    if (is_for_good(stop))
        answer_say(answer, "%s was deleted, and has had no Ready pod since %s", name, since.text);
    else
        answer_say(answer, "%s was scaled to 0, and was stopped for %s from %s", name, lasted.text,
                   since.text);
}

void answer_say_stops(struct answer *answer, const struct review *review)
{
    size_t count = 0;
    EACH (workload, review->incidents.members.workloads, review->incidents.members.workload_count) {
        if (!filter_covers(&review->scope, workload->owner, NULL, NULL))
            continue;
        for (size_t i = workload->down_count; i-- > 0;)
            if (is_stop_in_range(review, &workload->downs[i]) && count++ < EVENTS_SHOWN)
                say_stop(answer, review, workload, &workload->downs[i]);
    }
    if (count > EVENTS_SHOWN)
        answer_say(answer, "And %s", phrase_count(count - EVENTS_SHOWN, "more stop").text);
}

/* The journal does not list a group's members, but they share a namespace. */
void answer_say_group(struct answer *answer, const struct review *review)
{
    for (size_t i = 0; !review_is_wide(review) && i < review->activity_count; i++) {
        const struct journal_entry *begin = review->activities[i].begin;
        if (!str_equal(begin->action, WAIT_TURN))
            continue;
        char since[TIME_TEXT_SIZE];
        time_format_seconds(begin->at_us, since);
        CLEANUP_FREE char *namespace = str_shell_word(text_or(begin->namespace, ""));
        answer_say(answer,
                   "This NeoSet took turns with others. Run neoset-audit postmortem -n %s --since %s to see "
                   "them all",
                   namespace, since);
        return;
    }
}

static void say_lost_node(struct answer *answer, const struct review *review, const struct incident *incident)
{
    bool is_lost =
        ANY(sign, incident->signs, incident->sign_count, str_equal(sign->reason, HISTORY_REASON_NODE_LOST));
    EACH (failover, review->notes.failovers, review->notes.failover_count)
        is_lost |= !review->worst && str_equal(failover->reason, HISTORY_REASON_NODE_LOST);
    if (is_lost)
        answer_say(answer,
                   "The times omit the 40 to 50 s that Kubernetes usually takes to notice a lost node");
}

/* Trouble that was no incident, as when a hook catches a bad release. */
static void say_troubled_operations(struct answer *answer, const struct review *review)
{
    for (size_t i = review->operation_count, shown = 0; i-- > 0 && shown < EVENTS_SHOWN;) {
        const struct whole_operation *operation = &review->operations[i];
        if (!operation_troubled_workload(operation) || !operation->reason ||
            operation_is_pod_repair(operation))
            continue;
        shown++;
        answer_say(answer, "The %s of %s at %s had trouble: %.*s", phrase_noun(operation),
                   operation->record.name, phrase_time(review, operation->record.begun_us).text,
                   phrase_fact_length(operation->reason), operation->reason);
    }
}

static void say_gaps(struct answer *answer, const struct review *review, const struct workload_time *time)
{
    for (size_t i = 0; i < review->gap_count; i++)
        if (gap_touches(&review->gaps[i], time))
            answer_say(answer, "%s", review->gap_texts[i]);
    size_t shown = 0;
    EACH (restart, review->chronology.restarts.items, review->chronology.restarts.count) {
        const struct gap gap = {.since_us = restart->since_us, .until_us = restart->until_us};
        if (owner_is_statefulset(time->owner) && gap_touches(&gap, time) && !restart->skips_leader &&
            shown++ < EVENTS_SHOWN)
            answer_say(
                answer,
                "The recording was interrupted from %s to %s, so brief changes in that time can be missing",
                phrase_time(review, gap.since_us).text, phrase_time(review, gap.until_us).text);
    }
    if (time->since_us < review->scope.since_us || time->until_us > (review->scope.until_us ?: INT64_MAX))
        answer_say(
            answer,
            "The incident reaches beyond this report's range. For all its events, widen --since and --until");
}

/* The first container that was running at this time, and later reported OOMKilled; or NULL. */
static const struct member_container *find_oom_kill(const struct review *review,
                                                    const struct noted_states *member, int64_t at_us)
{
    const struct noted_state *first = states_at(member, at_us);
    for (const struct noted_state *state = first ? state_next(first) : NULL; state;
         state = state_next(state)) {
        if (!str_equal(state->uid, first->uid) || !review_overlaps(review, state->since_us, state->since_us))
            break;
        EACH (container, state->containers, state->container_count) {
            bool was_running = container->started_us <= at_us && at_us <= container->finished_us;
            if (was_running && str_equal(container->exit_reason, "OOMKilled"))
                return container;
        }
    }
    return NULL;
}

/* If the kernel kills only a child process, the container reports that whenever it stops. */
static void say_late_oom_kill(struct answer *answer, const struct review *review,
                              const struct incident *incident)
{
    const char *pod = incident->signs->name;
    const struct member_container *container =
        find_oom_kill(review, workload_find_member(incident->workload, pod), incident->time.since_us);
    if (container && container->failures == 0 && container->finished_us > incident->time.until_us)
        answer_say(answer,
                   "When %s stopped at %s, its container %s reported OOMKilled: one of its processes "
                   "was killed for lack of memory, at some time since %s",
                   pod, phrase_time(review, container->finished_us).text, container->name,
                   phrase_time(review, container->started_us).text);
}

/* An update of the only pod is no incident, but it can be worse than the one that it follows. */
static void say_later_downs(struct answer *answer, const struct review *review,
                            const struct incident *incident)
{
    const struct workload *workload = incident->workload;
    for (size_t i = 0, shown = 0; workload && i < workload->down_count && shown < EVENTS_SHOWN; i++) {
        const struct workload_down *down = &workload->downs[i];
        const struct workload_time time = {workload->namespace, workload->owner, down->since_us,
                                           down->until_us};
        bool is_outage = down->kind == WORKLOAD_FAILED && down->until_us != down->since_us;
        bool follows_soon = down->since_us >= incident->time.until_us &&
                            down->since_us <= incident->time.until_us + INCIDENTS_APART_US;
        if (!is_outage || !follows_soon || !review_overlaps(review, down->since_us, down->until_us) ||
            incidents_find(&review->incidents, time))
            continue;
        shown++;
        enum bound bound = bound_sum(down->bound, bound_at_least_if(down->is_open));
        answer_say(answer, "After this incident, %s had no Ready pod for %s from %s",
                   owner_name(workload->owner), phrase_duration(down->until_us - down->since_us, bound).text,
                   phrase_time(review, down->since_us).text);
    }
}

void postmortem_remarks(struct document *document, const struct review *review,
                        const struct incident *incident)
{
    struct answer answer = {.document = document, .is_remark = true};
    if (incident != &review->range) {
        say_late_oom_kill(&answer, review, incident);
        say_later_downs(&answer, review, incident);
        say_gaps(&answer, review, &incident->time);
    } else { /* the caveats follow at once */
        say_troubled_operations(&answer, review);
    }
    if (incident->overlap_us > 0)
        answer_say(&answer, "Writes can have been lost while there were too many primaries");
    if (incident->impact.no_primary_us > 0 || incident->impact.failover_count > 0)
        answer_say(&answer, FAILOVER_CAVEAT);
    if (str_equal(incident->signs->reason, HISTORY_REASON_NO_LEADER))
        answer_say(&answer, "The pod stayed out of service while the controller had no leader");
    say_lost_node(&answer, review, incident);
    answer_say_lost_pvcs(&answer, review);
    answer_say_stops(&answer, review);
    answer_say_group(&answer, review);
}

void postmortem_caveats(struct document *document, const struct review *review)
{
    if (review->caveat_count == 0)
        return;
    document_markup(document, "<aside>", "");
    if (!document->is_terminal)
        document_heading(document, "Gaps in the record");
    document_markup(document, "<ul>\n", "\n");
    EACH (caveat, review->caveats, review->caveat_count) {
        document_markup(document, "<li>", "- ");
        document_field(document, "gap");
        document_text(document, "%s.", *caveat);
        document_markup(document, "</li>\n", "\n");
    }
    document_markup(document, "</ul></aside>\n", "");
}
