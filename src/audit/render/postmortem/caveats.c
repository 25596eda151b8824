/* SPDX-License-Identifier: Apache-2.0
 *
 * States what the journals cannot show, so that a missing record is not read as good news.
 *
 * Example: the journal is a copy from 12:00, and the report is about 11:00 to 13:00. It gets the caveat
 * "Nothing is known after 12:00: the journal is a copy, or its writer is not running". */
#include "audit/render/postmortem/phrases.h"
#include "audit/tell/components.h"
#include "base/time_text.h"

#include <ctype.h>

enum { GAPS_SHOWN = 5 };

static __attribute__((format(printf, 2, 3))) void say(struct review *review, const char *format, ...)
{
    CLEANUP_FREE char *text = FORMAT_ARGUMENTS(format);
    text[0] = (char)toupper((unsigned char)text[0]);
    APPEND(review->caveats, review->caveat_count, arena_copy_text(&review->arena, text));
}

/* For a time that is no gap of the journals themselves. */
static __attribute__((format(printf, 4, 5))) void say_gap(struct review *review, int64_t since_us,
                                                          int64_t until_us, const char *format, ...)
{
    CLEANUP_FREE char *text = FORMAT_ARGUMENTS(format);
    say(review, "%s", text);
    APPEND(review->blanks, review->blank_count,
           (struct blank){MIN(since_us, until_us ?: INT64_MAX), until_us,
                          review->caveats[review->caveat_count - 1]});
}

/* When it was created. */
static int64_t oldest_journal_us(const struct review *review)
{
    int64_t created_us = INT64_MAX;
    EACH (journal, review->audit->journals, review->audit->count)
        if (audit_reads_named(review->audit, journal))
            created_us = MIN(created_us, journal->meta->created_us);
    return created_us;
}

static bool is_within_restart(const struct review *review)
{
    const struct audit_filter *scope = &review->scope;
    return ANY(gap, review->incidents.members.gaps, review->incidents.members.gap_count,
               gap->is_stop && !gap->kind && gap->since_us <= scope->since_us &&
                   (scope->until_us ?: INT64_MAX) <= gap->until_us);
}

static void say_gaps(struct review *review)
{
    for (size_t i = 0; i < MIN(review->gap_count, GAPS_SHOWN); i++)
        say(review, "%s", review->gap_texts[i]);
    if (review->gap_count > GAPS_SHOWN)
        say(review, "The journals also lack %s",
            phrase_count(review->gap_count - GAPS_SHOWN, "more time range").text);
}

static void say_journals(struct review *review)
{
    EACH (journal, review->audit->journals, review->audit->count) {
        const struct journal_meta *meta = journal->meta;
        if (journal->is_implicit)
            continue;
        if (!audit_reads(review->audit, journal)) {
            say(review,
                "The journal %s is of another cluster, and is left out. For its report, read it alone",
                meta->path);
            audit_say(review->audit, "%s", review->caveats[review->caveat_count - 1]);
        } else if (meta->notice) {
            say(review, "Warning: %s", meta->notice);
        }
    }
}

/* A journal that the user named reaches up to now. */
static bool has_live_journal(const struct review *review)
{
    EACH (journal, review->audit->journals, review->audit->count) {
        bool is_named = !journal->is_implicit && audit_reads(review->audit, journal);
        if (is_named && (journal->meta->lives || journal->is_temporary))
            return true;
    }
    return false;
}

/* Returns whether all of the range lies before the record. */
static bool say_time_before_record(struct review *review)
{
    const struct audit_filter *scope = &review->scope;
    bool is_reconstructed = review_has_past(review) && !review_has_other_kinds(review);
    if (review->is_about_operation || is_reconstructed)
        return false;
    int64_t created_us = oldest_journal_us(review), earliest_us = scope->since_us ?: scope->until_us;
    if (earliest_us && earliest_us < created_us)
        say_gap(review, earliest_us, created_us,
                "Nothing is known before %s, when the oldest journal was created",
                phrase_date(review, created_us).text);
    return scope->until_us && scope->until_us < created_us;
}

/* A journal that is a copy knows nothing of later times. That matters only if the report asks for them.
 * Returns whether all of the range lies after the record. */
static bool say_time_after_record(struct review *review)
{
    const struct audit_filter *scope = &review->scope;
    if (has_live_journal(review)) {
        bool is_future = scope->since_us > review->audit->now_us;
        if (is_future)
            say_gap(review, scope->since_us, scope->until_us, "The time range begins in the future");
        return is_future;
    }
    bool asks_more = review->is_about_operation
                         ? review->focus->record.ended_us == 0
                         : scope->until_us == 0 || scope->until_us > review->known_until_us;
    if (asks_more)
        say_gap(review, review->known_until_us, 0,
                "Nothing is known after %s: the journal is a copy, or its writer is not running",
                phrase_date(review, review->known_until_us).text);
    return scope->since_us > review->known_until_us;
}

/* Also decides whether the range has no record at all. */
static void say_ends_of_record(struct review *review)
{
    bool is_earlier = say_time_before_record(review);
    bool is_later = say_time_after_record(review);
    bool is_unrecorded = is_earlier || is_later || is_within_restart(review);
    review->lacks_record = is_unrecorded && !review->is_about_operation && review->downtime_count == 0;
}

/* Without a leader, nobody writes notes. The next leader sees only how things ended. */
static void say_downtime(struct review *review, bool is_of_recorder)
{
    size_t count = 0;
    int64_t total_us = 0;
    enum bound bound = BOUND_EXACT;
    EACH (restart, review->chronology.restarts.items, review->chronology.restarts.count) {
        if (restart->skips_leader || restart->is_of_recorder != is_of_recorder)
            continue;
        count++;
        total_us += restart->until_us - restart->since_us;
        bound_add(&bound, restart->bound);
    }
    if (count > 0)
        say(review,
            "No %s was leading for %s (%s). Edits and pod trouble that came and went in that time "
            "can be missing",
            is_of_recorder ? "recorder" : "controller", phrase_duration(total_us, bound).text,
            phrase_count(count, "restart").text);
}

/* Other operations, such as a release's repair, have no details in any version. */
static bool is_old(const struct whole_operation *operation)
{
    bool has_details =
        str_equal(operation->record.object, "NeoSet") && !str_equal(operation->record.kind, "cleanup");
    has_details |= IS_ONE_OF(operation->record.kind, "install", "upgrade", "apply", "hooks", "resize");
    return has_details && !operation->is_recorded;
}

static void say_components(struct review *review)
{
    bool has_gitlab = str_equal(review->scope.object, "GitLabCore") || review->notes.components.count > 0;
    EACH (operation, review->operations, review->operation_count)
        has_gitlab |= review_is_wide(review) && owner_is_gitlabcore(operation->owner);
    if (!has_gitlab)
        return;
    review->lacks_components = !components_are_recorded(review->audit, &review->scope);
    if (review->lacks_components)
        say(review, "%s", COMPONENTS_NOT_RECORDED);
    else
        say(review, "The controller looks at a GitLabCore's components every 10 to 25 s, so it can miss a "
                    "shorter outage or recovery");
}

/* The operations of which less is known. */
struct doubts {
    size_t old, handed_over, found;
    bool has_observed;    /* one is of a recorded StatefulSet */
    bool has_other_kinds; /* in a report on several objects, one is of an object whose pods nobody watches */
};

static bool has_watched_pods(const struct review *review, const struct whole_operation *operation)
{
    return str_equal(operation->record.object, "NeoSet") || operation->observed.is_set ||
           members_find_workload(&review->incidents.members, operation->record.namespace, operation->owner);
}

static struct doubts find_doubts(const struct review *review)
{
    struct doubts doubts = {0};
    EACH (operation, review->operations, review->operation_count) {
        if (is_old(operation))
            doubts.old++;
        if (operation->observed.is_found &&
            (operation == review->focus || !operation_is_installation(operation)))
            doubts.found++;
        if (str_equal(operation->record.outcome, OUTCOME_HANDED_OVER))
            doubts.handed_over++;
        doubts.has_observed |= operation->observed.is_set;
        doubts.has_other_kinds |= review_is_wide(review) && !has_watched_pods(review, operation);
    }
    return doubts;
}

/* Whether the report is about something whose pods are recorded. */
static bool is_subject_watched(const struct review *review)
{
    const char *kind = review->scope.object;
    if (review_is_wide(review) || journal_object_matches(kind, "NeoSet") ||
        journal_object_matches(kind, "Pod"))
        return true;
    if (review->worst && review->worst->workload)
        return true;
    return record_has_pods(kind) && review->incidents.members.workload_count > 0;
}

/* Also decides whether the report can lack outages, which turns its totals into lower bounds. */
static void say_operations(struct review *review)
{
    const struct doubts doubts = find_doubts(review);
    const struct whole_operation *focus = review->focus;
    bool is_watched = is_subject_watched(review) || doubts.has_observed;
    bool missed_focus = focus && (focus->observed.is_found || focus->observed.lacks_start);
    review->lacks_outages = !is_watched || missed_focus || doubts.old + doubts.handed_over > 0;
    if (doubts.old > 0)
        say(review,
            "An older version wrote %s. It recorded no actors, changed fields, pod trouble or outages",
            phrase_count(doubts.old, "operation").text);
    if (doubts.found > 0 && !review_is_all_past(review)) /* that page marks no row */
        say(review, "Only a ControllerRevision shows each rollout that is marked as found. Its duration, "
                    "outcome and outages are not known");
    bool has_components = str_equal(review->scope.object, "GitLabCore") && !review->lacks_components;
    if ((!is_watched && !has_components) || doubts.has_other_kinds)
        say(review,
            "Pod outages, Ready replicas and waits are recorded only for NeoSets, and with "
            "--record-statefulsets for StatefulSets%s",
            audit_records_statefulsets(review->audit) ? ". To see those of one, use --for sts/NAME" : "");
    if (doubts.handed_over > 0)
        say(review, "Another controller took over %s. Add its journal with --journal to see the outcome",
            phrase_count(doubts.handed_over, "operation").text);
}

static void say_limit(struct review *review)
{
    if (review->cut_us == 0)
        return;
    char cut[TIME_TEXT_SIZE];
    time_format_micros(review->cut_us, cut);
    say_gap(review, review->asked_since_us ?: oldest_journal_us(review), review->cut_us,
            "Older operations are left out of this report, its totals and its CSV files, at the limit of %d "
            "operations or %d steps. To see them, repeat the command with --until %s",
            review_is_wide(review) ? REVIEW_WIDE_OPERATIONS_MAX : REVIEW_OPERATIONS_MAX, REVIEW_STEPS_MAX,
            cut);
}

/* After `neosetctl adopt`, the pods' outages are in the other controller's journal. Here they would seem to
 * have had none. */
static void say_other_controllers(struct review *review)
{
    const struct members *members = &review->incidents.members;
    for (size_t i = 0, shown = 0; i < members->workload_count && shown < GAPS_SHOWN; i++) {
        const struct workload *workload = &members->workloads[i];
        const struct ready_level *level =
            review_has_workload(review, workload) ? review_find_adoption(review, workload) : NULL;
        if (!level)
            continue;
        shown++;
        say_gap(review, level->since_us, 0,
                "Another controller took pods of %s at %s, and this report lacks their outages under it%s",
                workload->owner, phrase_date(review, level->since_us).text,
                owner_is_statefulset(workload->owner) ? ". If that is a NeoSet, add the controller's journal"
                                                      : "");
    }
}

void review_find_caveats(struct review *review)
{
    say_components(review);
    say_operations(review);
    say_limit(review);
    say_downtime(review, false);
    say_downtime(review, true);
    say_other_controllers(review);
    say_gaps(review);
    say_journals(review);
    say_ends_of_record(review);
}
