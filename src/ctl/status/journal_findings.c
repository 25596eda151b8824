/* SPDX-License-Identifier: Apache-2.0
 *
 * What the controller's journals add to `status` and `why`: open operations and their waits, steps in doubt,
 * rejected writes, and whether a controller still runs on a journal. */
#include "audit/join/activities.h"
#include "audit/tell/wording.h"
#include "base/time_text.h"
#include "ctl/status/report.h"
#include "neoset/model/observed/waits.h"
#include "neoset/plan/plan.h"

#include <inttypes.h>

enum { REFUSALS_SHOWN_MAX = 3 };

struct note {
    int64_t step;
    int64_t at_us;
    char *reason;
};

/* The state of a search through one journal. */
struct journal_search {
    struct audit *audit;
    const struct audit_journal *journal;
    const struct kube_ref *object; /* when searching for operations */
    const struct set_view *set;    /* when searching for the controller */
    struct findings *findings;
    int64_t operations[FINDINGS_MAX];
    size_t count;
    struct note refusals[REFUSALS_SHOWN_MAX];
    size_t refusal_count;
    const struct note *refusal; /* the rejection whose intent is being read */
    int64_t doubt_step;         /* the step whose last unknown outcome is wanted */
    char *doubt_reason;
};

static bool note_open_operation(void *context, const struct journal_operation_record *operation)
{
    struct journal_search *search = context;
    if (search->count == FINDINGS_MAX)
        return false;
    search->operations[search->count++] = operation->id;
    if (search->findings->only_problems)
        return true;
    char age[TIME_TEXT_SIZE];
    duration_format(MAX(search->audit->now_us - operation->begun_us, 0), age);
    CLEANUP_FREE char *change = audit_change_text(operation);
    findings_add(search->findings, "journal", "operation %" PRId64 ", %s%s%s, has been open for %s",
                 operation->id, operation->kind, *change ? " " : "", change, age);
    return true;
}

static bool note_wait(void *context, const struct journal_wait_record *wait)
{
    struct journal_search *search = context;
    if (str_equal(wait->begin.action, WAIT_RETRIES_USED))
        return true; /* taken from the status, which is shown already */
    int retries = wait_retry_count(wait->begin.action);
    if (retries > 0) {
        findings_add(search->findings, "journal",
                     "%s/%s was recreated %d time(s), because it did not become ready", wait->begin.object,
                     wait->begin.name, retries);
        return true;
    }
    if (str_equal(wait->begin.action, JOURNAL_WAIT_FAILED)) {
        findings_add(search->findings, "journal", "%s/%s has failed: %s", wait->begin.object,
                     wait->begin.name, wait->begin.reason ? wait->begin.reason : "it did not become ready");
        return true;
    }
    if (search->findings->only_problems)
        return true;
    char spent[TIME_TEXT_SIZE];
    char budget[TIME_TEXT_SIZE];
    duration_format(audit_wait_spent_us(search->audit, search->journal, wait), spent);
    duration_format(MAX(wait->budget_us, 0), budget);
    bool has_limit = wait->budget_us > 0;
    /* If no controller is writing this journal, the time spent is known only up to its newest entry. */
    const char *as_of = search->journal->meta->lives ? "" : " as of the newest entry";
    findings_add(search->findings, "journal", "waits for %s of %s/%s: %s%s%s spent%s%s%s%s",
                 wait->begin.action, wait->begin.object, wait->begin.name, spent, has_limit ? " of " : "",
                 has_limit ? budget : "", as_of, wait->held ? ", on hold" : "",
                 wait->begin.reason ? ": " : "", wait->begin.reason ? wait->begin.reason : "");
    return true;
}

static bool note_unknown(void *context, const struct journal_entry *entry)
{
    struct journal_search *search = context;
    if (entry->step != search->doubt_step)
        return true;
    search->doubt_reason = xstrdup_or_null(entry->reason);
    return false;
}

/* Reports a step in doubt, with the last response that it got. */
static void tell_doubt(struct journal_search *search, const struct journal_step_record *step, const char *age)
{
    struct journal_entry_filter filter = {.operation = step->intent.operation,
                                          .kinds = JOURNAL_KIND_BIT(JOURNAL_UNKNOWN),
                                          .newest_first = true};
    search->doubt_step = step->intent.seq;
    search->doubt_reason = NULL;
    /* Ignore errors: the finding is useful without the reason. */
    (void)journal_read_entries(search->journal->reader, &filter, note_unknown, search, NULL);
    const char *reason = search->doubt_reason ? search->doubt_reason : "no response was received";
    findings_add(search->findings, "journal",
                 "step %s (%s, %s/%s) has been in doubt for %s, sent %d time%s: %s", step->key,
                 phrase_step(step->intent.action), step->intent.object, step->intent.name, age,
                 step->attempts, step->attempts == 1 ? "" : "s", reason);
    if (!search->findings->doubt)
        search->findings->doubt =
            xasprintf("the outcome of a write (%s, %s/%s) has been unknown for %s; other writes to that "
                      "object wait until it is resolved",
                      phrase_step(step->intent.action), step->intent.object, step->intent.name, age);
    free(search->doubt_reason);
}

static bool note_step(void *context, const struct journal_step_record *step)
{
    struct journal_search *search = context;
    if (!ANY(operation, search->operations, search->count, *operation == step->intent.operation))
        return true;
    char age[TIME_TEXT_SIZE];
    duration_format(MAX(search->audit->now_us - step->intent.at_us, 0), age);
    if (step->in_flight)
        findings_add(search->findings, "journal", "step %s (%s, %s/%s) has been in flight for %s", step->key,
                     phrase_step(step->intent.action), step->intent.object, step->intent.name, age);
    else
        tell_doubt(search, step, age);
    return true;
}

static bool note_refusal(void *context, const struct journal_entry *entry)
{
    struct journal_search *search = context;
    if (search->refusal_count == REFUSALS_SHOWN_MAX)
        return false;
    search->refusals[search->refusal_count++] = (struct note){
        .step = entry->step,
        .at_us = entry->at_us,
        .reason = entry->reason && *entry->reason ? xstrdup(entry->reason) : xasprintf("%d", entry->http)};
    return true;
}

static bool tell_refusal(void *context, const struct journal_entry *intent)
{
    struct journal_search *search = context;
    if (entry_has_fingerprint(intent, PLAN_PROBE) || entry_has_fingerprint(intent, PLAN_PULL_AHEAD))
        return true;
    char age[TIME_TEXT_SIZE];
    duration_format(MAX(search->audit->now_us - search->refusal->at_us, 0), age);
    findings_add(search->findings, "journal", "the API server rejected a write (%s, %s/%s) %s ago: %s",
                 phrase_step(intent->action), intent->object, intent->name, age, search->refusal->reason);
    return true;
}

/* Reports the latest rejected writes of one operation, newest first. */
static int find_refusals(struct journal_search *search, int64_t operation, struct error **err)
{
    struct journal_reader *reader = search->journal->reader;
    struct journal_entry_filter filter = {.operation = operation,
                                          .kinds = JOURNAL_KIND_BIT(JOURNAL_REJECTED),
                                          .newest_first = true,
                                          .limit = REFUSALS_SHOWN_MAX};
    search->refusal_count = 0;
    int r = journal_read_entries(reader, &filter, note_refusal, search, err);
    EACH (refusal, search->refusals, search->refusal_count) {
        search->refusal = refusal;
        if (r == 0)
            r = journal_read_entry(reader, search->refusal->step, tell_refusal, search, err);
        free(refusal->reason);
    }
    return r;
}

static int search_journal(struct journal_search *search, struct error **err)
{
    struct journal_reader *reader = search->journal->reader;
    struct journal_operation_filter open = {.object = kube_resource_id(search->object->resource),
                                            .namespace = search->object->namespace,
                                            .name = search->object->name,
                                            .outcome = "open",
                                            .oldest_first = true};
    int r = journal_read_operations(reader, &open, note_open_operation, search, err);
    for (size_t i = 0; r == 0 && i < search->count; i++) {
        struct journal_wait_filter waits = {.operation = search->operations[i], .open_only = true};
        r = journal_read_waits(reader, &waits, note_wait, search, err);
        if (r == 0)
            r = find_refusals(search, search->operations[i], err);
    }
    return r < 0 ? r : journal_read_open_steps(reader, note_step, search, err);
}

/* The state of a controller that holds a journal's lock while the Lease says that none is active. */
enum holder {
    HOLDER_LOST,  /* this run held the Lease, has stopped renewing it, and is idle */
    HOLDER_WAITS, /* an earlier run on this journal held the Lease, and this run has not led yet */
    HOLDER_LEADS, /* it leads without this Lease: with --no-lease, or with another Lease */
};

static bool note_one(void *context, const struct journal_entry *)
{
    *(bool *)context = true;
    return false;
}

/* A run writes an epoch entry when it becomes leader, with or without a Lease. If the entry is unreadable or
 * may have been pruned, assume that the run has led. */
static bool has_led(const struct journal_search *search, const struct journal_run_record *run)
{
    struct journal_entry_filter filter = {
        .after_seq = run->run, .kinds = JOURNAL_KIND_BIT(JOURNAL_EPOCH), .newest_first = true, .limit = 1};
    bool found = false;
    int r = journal_read_entries(search->journal->reader, &filter, note_one, &found, NULL);
    return r < 0 || found || search->journal->meta->pruned_seq > run->run;
}

static bool lease_is_of_journal(const struct journal_search *search)
{
    return str_equal(search->set->away_journal, search->journal->meta->journal_id);
}

static enum holder judge_holder(const struct journal_search *search, const struct journal_run_record *run)
{
    if (!search->set->away || !lease_is_of_journal(search))
        return HOLDER_LEADS;
    if (run->begun_us <= search->set->seen_us)
        return HOLDER_LOST;
    return has_led(search, run) ? HOLDER_LEADS : HOLDER_WAITS;
}

static bool tell_holder(void *context, const struct journal_run_record *run)
{
    struct journal_search *search = context;
    enum holder holder = judge_holder(search, run);
    const struct set_view *set = search->set;
    const char *path = search->journal->meta->path;
    const char *host = run->identity && *run->identity ? run->identity : "-";
    char since[TIME_TEXT_SIZE];
    time_format_seconds(run->begun_us, since);
    if (holder == HOLDER_LEADS)
        search->findings->journals.live = path;
    if (!set->away)
        return false;
    if (holder == HOLDER_LOST)
        findings_add(search->findings, "controller",
                     "%s runs on %s (pid %" PRId64 ", since %s) and does not renew its Lease: it cannot "
                     "reach the API server, or cannot write its journal",
                     host, path, run->pid, since);
    else if (holder == HOLDER_WAITS)
        findings_add(search->findings, "controller",
                     "%s runs on %s (pid %" PRId64
                     ", since %s) and is idle until it acquires its Lease: it cannot reach the API server, "
                     "or lacks permission to write the Lease",
                     host, path, run->pid, since);
    else
        findings_add(search->findings, "controller",
                     "%s is active (pid %" PRId64
                     ", since %s): it holds the lock of %s. The Lease belongs to %s: %s",
                     host, run->pid, since, path,
                     lease_is_of_journal(search) ? "an earlier run" : "another controller", set->away);
    return false;
}

int ctl_find_controller(struct audit *audit, const struct set_view *set, struct findings *findings,
                        struct error **err)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < audit->count; i++) {
        struct journal_search search = {
            .audit = audit, .journal = &audit->journals[i], .set = set, .findings = findings};
        const struct journal_meta *meta = search.journal->meta;
        if (meta->lives) {
            r = journal_read_runs(search.journal->reader, 1, tell_holder, &search, err);
        } else if (!findings->journals.leader_has_left) {
            findings->journals.dead = meta->path;
            findings->journals.leader_has_left = meta->is_in_place && lease_is_of_journal(&search);
        }
    }
    return r;
}

/* Warns that the journal's waits are only as current as its newest entry. */
static void tell_dead(const struct audit *audit, const struct journal_meta *meta, struct findings *findings)
{
    char at[TIME_TEXT_SIZE];
    char age[TIME_TEXT_SIZE];
    time_format_seconds(meta->head_at_us, at);
    duration_format(MAX(audit->now_us - meta->head_at_us, 0), age);
    findings_add(
        findings, "journal",
        "no controller is running on %s (unless that is a copy); its newest entry is from %s (%s ago)",
        meta->path, at, age);
}

int ctl_find_in_journal(struct audit *audit, const struct kube_ref *object, struct findings *findings,
                        struct error **err)
{
    EACH_MUTABLE (journal, audit->journals, audit->count) {
        if (!journal->meta->lives)
            tell_dead(audit, journal->meta, findings);
        struct journal_search search = {
            .audit = audit, .journal = journal, .object = object, .findings = findings};
        int r = search_journal(&search, err);
        if (r != 0)
            return r;
    }
    return 0;
}
