/* SPDX-License-Identifier: Apache-2.0
 *
 * States what the journals cannot show, so that a missing record is not read as good news. */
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

/* A journal that is a copy knows nothing of later times. That matters only if the report asks for them. */
static void say_journals(struct review *review)
{
    for (size_t i = 0; i < MIN(review->gap_count, GAPS_SHOWN); i++)
        say(review, "%s", review->gap_texts[i]);
    if (review->gap_count > GAPS_SHOWN)
        say(review, "The journals also lack %s",
            phrase_count(review->gap_count - GAPS_SHOWN, "more time range").text);
    int64_t created_us = oldest_journal_us(review);
    bool is_live = false;
    EACH (journal, review->audit->journals, review->audit->count) {
        const struct journal_meta *meta = journal->meta;
        if (journal->is_implicit)
            continue;
        if (!audit_reads(review->audit, journal)) {
            say(review,
                "The journal %s is of another cluster, and is left out. For its report, read it alone",
                meta->path);
            audit_say(review->audit, "%s", review->caveats[review->caveat_count - 1]);
            continue;
        }
        is_live |= meta->lives || journal->is_temporary;
        if (meta->notice)
            say(review, "Warning: %s", meta->notice);
    }
    const struct audit_filter *scope = &review->scope;
    int64_t earliest_us = scope->since_us ?: scope->until_us;
    bool is_reconstructed = review_has_past(review) && !review_has_other_kinds(review);
    if (!review->is_about_operation && earliest_us && earliest_us < created_us && !is_reconstructed)
        say_gap(review, earliest_us, created_us,
                "Nothing is known before %s, when the oldest journal was created",
                phrase_date(review, created_us).text);
    bool asks_more = review->is_about_operation
                         ? review->focus->record.ended_us == 0
                         : scope->until_us == 0 || scope->until_us > review->known_until_us;
    if (asks_more && !is_live)
        say_gap(review, review->known_until_us, 0,
                "Nothing is known after %s: the journal is a copy, or its writer is not running",
                phrase_date(review, review->known_until_us).text);
    bool is_later = scope->since_us > (is_live ? review->audit->now_us : review->known_until_us);
    if (is_later && is_live)
        say_gap(review, scope->since_us, scope->until_us, "The time range begins in the future");
    bool is_earlier = scope->until_us && scope->until_us < created_us && !is_reconstructed;
    review->lacks_record = !review->is_about_operation && review->downtime_count == 0 &&
                           (is_earlier || is_later || is_within_restart(review));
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

/* Also decides whether the report can lack outages, which turns its totals into lower bounds. */
static void say_operations(struct review *review)
{
    size_t old = 0, handed_over = 0, found = 0;
    bool has_other_kinds = false;
    bool has_states = (review->worst && review->worst->workload) ||
                      (record_has_pods(review->scope.object) && review->incidents.members.workload_count > 0);
    bool is_watched = review_is_wide(review) || has_states ||
                      journal_object_matches(review->scope.object, "NeoSet") ||
                      journal_object_matches(review->scope.object, "Pod");
    EACH (operation, review->operations, review->operation_count) {
        old += is_old(operation);
        found += operation->observed.is_found &&
                 (operation == review->focus || !operation_is_installation(operation));
        is_watched |= operation->observed.is_set;
        has_other_kinds |=
            review_is_wide(review) && !str_equal(operation->record.object, "NeoSet") &&
            !operation->observed.is_set &&
            !members_find_workload(&review->incidents.members, operation->record.namespace, operation->owner);
        handed_over += str_equal(operation->record.outcome, OUTCOME_HANDED_OVER);
    }
    review->lacks_outages =
        !is_watched || old + handed_over > 0 ||
        (review->focus && (review->focus->observed.is_found || review->focus->observed.lacks_start));
    if (old > 0)
        say(review,
            "An older version wrote %s. It recorded no actors, changed fields, pod trouble or outages",
            phrase_count(old, "operation").text);
    if (found > 0 && !review_is_all_past(review)) /* that page marks no row */
        say(review, "Only a ControllerRevision shows each rollout that is marked as found. Its duration, "
                    "outcome and outages are not known");
    bool has_components = str_equal(review->scope.object, "GitLabCore") && !review->lacks_components;
    if ((!is_watched && !has_components) || has_other_kinds)
        say(review,
            "Pod outages, Ready replicas and waits are recorded only for NeoSets, and with "
            "--record-statefulsets for StatefulSets%s",
            audit_records_statefulsets(review->audit) ? ". To see those of one, use --for sts/NAME" : "");
    if (handed_over > 0)
        say(review, "Another controller took over %s. Add its journal with --journal to see the outcome",
            phrase_count(handed_over, "operation").text);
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
    say_downtime(review, false);
    say_downtime(review, true);
    say_other_controllers(review);
    say_journals(review);
}
