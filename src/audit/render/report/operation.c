/* SPDX-License-Identifier: Apache-2.0
 *
 * What `show` and `timeline` share: the parts of one operation, and its summary as text.
 *
 * A story is what one journal has about the operation. For example, a rollout that a second leader
 * finished has two stories, which share one time axis. */
#include "audit/join/outages.h"
#include "audit/judge/operations.h"
#include "audit/render/report/operation_part.h"
#include "audit/tell/wording.h"
#include "cli/escape.h"
#include "journal/history.h"

static bool keep_edit(void *context, struct whole_operation *operation)
{
    struct stories *stories = context;
    if (operation->is_edit) {
        APPEND(stories->edits, stories->edit_count, *operation);
        *operation = (struct whole_operation){0};
    }
    return true;
}

/* What a leader left open is drawn until the next leader's part begins. */
static void share_axis(struct stories *stories)
{
    for (size_t i = 0; i < stories->count; i++) {
        struct story *story = &stories->items[i];
        int64_t next_us = stories->operation.takeovers_us ? stories->operation.takeovers_us[i] : 0;
        for (size_t j = 0; next_us && j < story->part_count; j++) {
            struct story_part *part = &story->parts[j];
            part->is_handed_over = part->wait && part->is_open;
            part->end_us = MIN(part->end_us, MAX(next_us, part->begin_us));
        }
        story->begin_us = stories->items[0].begin_us;
        story->end_us = MAX(stories->items[stories->count - 1].end_us, story->begin_us);
    }
}

/* The controller notes a change of primary only in a rollout. That by an eviction's hook is part of its
 * repair. */
static int add_switchovers(struct audit *audit, const struct audit_filter *during,
                           struct whole_operation *repair, struct error **err)
{
    struct notes notes;
    int r = notes_read_failovers_outside_rollouts(audit, during, &notes, err);
    EACH (failover, notes.failovers, notes.failover_count) {
        bool is_evicted = ANY(eviction, repair->evictions, repair->eviction_count,
                              str_equal(eviction->pod, failover->from));
        if (is_evicted && failover->down_us >= during->since_us)
            APPEND(repair->notes.failovers, repair->notes.failover_count, *failover);
    }
    arena_merge(&repair->notes.arena, &notes.arena);
    notes_done(&notes);
    return r;
}

/* An unplanned event has no steps, so its story is only its time. Edits during an operation, such as a pause,
 * are read too, because they explain its waits. */
int stories_read(struct audit *audit, const struct releases *releases, struct part_ref part,
                 struct stories *ret, struct error **err)
{
    *ret = (struct stories){0};
    int r = operations_read_one(audit, part, &ret->operation, err);
    if (r == 0)
        r = operation_judge(audit, releases, &ret->operation, err);
    if (r < 0)
        return r;
    const struct whole_operation *operation = &ret->operation;
    const struct overlap *overlap = operation_overlap(operation);
    ret->items = xcalloc(operation->part_count, sizeof *ret->items);
    if (operation->is_unplanned)
        ret->items[ret->count++] =
            (struct story){.audit = audit,
                           .journal = operation->journal,
                           .operation = record_copy_operation(&operation->record),
                           .begin_us = operation->record.begun_us,
                           .end_us = overlap ? overlap->until_us
                                             : operation->record.begun_us + MAX(operation->outage_us, 0)};
    for (size_t i = 0; r == 0 && !operation->is_unplanned && i < operation->part_count; i++)
        r = story_read(audit, operation->parts[i].journal, operation->parts[i].id, &ret->items[ret->count++],
                       err);
    if (r < 0)
        return r;
    ret->items->begin_us = MIN(ret->items->begin_us, operation->record.begun_us);
    share_axis(ret);
    const struct journal_operation_record *record = &operation->record;
    int64_t ended_us = ret->items[ret->count - 1].operation->ended_us;
    struct audit_filter during = {.object = record->object,
                                  .namespace = record->namespace,
                                  .name = record->name,
                                  .since_us = record->begun_us,
                                  .until_us = ended_us ? ended_us + SAME_RECONCILE_US : 0};
    if (operation->eviction_count > 0)
        r = add_switchovers(audit, &during, &ret->operation, err);
    if (r < 0 || operation->is_edit || operation->observed.is_found)
        return r;
    return operations_each_judged(audit, releases, &during, false, keep_edit, ret, err);
}

void stories_done(struct stories *stories)
{
    operation_done(&stories->operation);
    EACH_MUTABLE (story, stories->items, stories->count)
        story_done(story);
    free(stories->items);
    EACH_MUTABLE (edit, stories->edits, stories->edit_count)
        operation_done(edit);
    free(stories->edits);
}

void story_add_field(struct buf *out, const char *name, const char *format, ...)
{
    CLEANUP_FREE char *text = FORMAT_ARGUMENTS(format);
    buf_addf(out, "  %-9s ", name);
    escape_plain(out, *text ? text : "-");
    buf_add_char(out, '\n');
}

static void add_eviction(struct buf *out, const struct eviction *eviction)
{
    if (!eviction->hook_result) {
        story_add_field(out, "eviction", "%s: its beforeUpdate hook has no result", eviction->pod);
        return;
    }
    const char *end = "";
    if (eviction->result)
        end = str_equal(eviction->result, HISTORY_RESULT_EVICTED) ? "; evicted" : "; called off";
    story_add_field(out, "eviction", "%s: waited %s for its beforeUpdate hook, which %s%s", eviction->pod,
                    phrase_duration(MAX(eviction->waited_us, 0), BOUND_EXACT).text, eviction->hook_result,
                    end);
}

void stories_add_summary(const struct stories *stories)
{
    const struct whole_operation *operation = &stories->operation;
    const struct audit *audit = stories->items[0].audit;
    struct buf *out = &audit->out->text;
    struct phrase at =
        operation->changed_us ? phrase_instant(&audit->look, operation->changed_us) : (struct phrase){""};
    if (operation->actor)
        story_add_field(out, "actor", "%s%s%s", operation->actor, *at.text ? " at " : "", at.text);
    if (operation->user)
        story_add_field(out, "user", "%s", operation->user);
    if (operation->cause)
        story_add_field(out, "cause", "%s", operation->cause);
    if (json_str(operation->detail, HISTORY_CHART))
        story_add_field(out, "chart", "%s", json_str(operation->detail, HISTORY_CHART));
    bool reads_as_helms = !operation->chart && strstr(operation->actor ?: "", "helm");
    if (operation->release)
        story_add_field(out, "release", "%s%s%s%s", operation->release,
                        reads_as_helms ? " of the pod template" : "",
                        operation->from_release ? ", after " : "", operation->from_release ?: "");
    if (operation->cluster)
        story_add_field(out, "cluster", "%s at %s", operation->cluster,
                        operation->server ?: "an unknown address");
    if (operation->changes)
        story_add_field(out, "changes", "%s", operation->changes);
    EACH (eviction, operation->evictions, operation->eviction_count)
        add_eviction(out, eviction);
    if (operation_is_waiting(operation))
        story_add_field(out, "waiting", "%s holds it back", operation->hold.by);
    if (verdict_text(&operation->verdict))
        story_add_field(out, "verdict", "%s", verdict_text(&operation->verdict));
    if (operation->is_undo)
        story_add_field(out, "undo", "returns to an earlier revision");
    if (operation->reason)
        story_add_field(out, "reason", "%s", operation->reason);
    if (operation->failures > 0)
        story_add_field(out, "failures", "%d", operation->failures);
    if (operation->recreations > 0)
        story_add_field(out, "recreated", "%s", phrase_count((size_t)operation->recreations, "pod").text);
    if (operation->outage_us != NOT_KNOWN)
        story_add_field(out, "outage", "%s%s",
                        phrase_duration(operation->outage_us, operation->outage_bound).text,
                        operation_failover(operation) ? " without a primary" : ", summed over pods");
    else if (operation->observed.is_found)
        story_add_field(out, "note",
                        "only its ControllerRevision shows it, so its duration and outcome are not known");
    else if (str_equal(operation->record.kind, "rollout"))
        story_add_field(out, "outage", "not recorded; the waits below are not pod downtime");
    if (operation->notes.failover_count > 0)
        story_add_field(out, "note", FAILOVER_CAVEAT);
}

char *story_edit_text(const struct whole_operation *edit)
{
    return xasprintf("%s%s%s%s%s", edit->record.kind, edit->actor ? " by " : "", edit->actor ?: "",
                     edit->changes ? ": " : "", edit->changes ?: "");
}

char *story_trouble_text(const struct noted_trouble *trouble)
{
    struct buf text = BUF_INIT(1024 * 1024);
    buf_addf(&text, "%s/%s: %s", trouble->object, trouble->name, trouble->reason);
    if (trouble->container)
        buf_addf(&text, ", container %s", trouble->container);
    if (trouble->exit_code != NOT_KNOWN)
        buf_addf(&text, ", exit code %d", trouble->exit_code);
    if (trouble->message || trouble->refusal)
        buf_addf(&text, ", %s", trouble->message ?: trouble->refusal);
    return buf_take(&text);
}
