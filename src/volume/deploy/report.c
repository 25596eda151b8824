/* SPDX-License-Identifier: Apache-2.0
 *
 * What the user learns of a run. The deployment succeeded before any volume grew, so each failure is a
 * Warning Event on the StatefulSet, repeated while it lasts. */
#include "volume/deploy/internal.h"

#include "base/utf8.h"
#include "control/cause.h"
#include "control/manager/metrics.h"
#include "control/manager/notice.h"
#include "journal/history.h"
#include "kube/object.h"
#include "volume/deploy/sizes.h"
#include "volume/expansion.h"

/* A kubelet may take two minutes to resize a file system, and a new pod to get its volume. */
#define OVERDUE_US (300 * US_PER_S)

static struct event_subject subject_of(const struct sized_set *set)
{
    return (struct event_subject){KUBE_STATEFULSET, set->namespace, set->name, set->uid};
}

static void log_once(struct sized_set *set, enum report_level level, const char *note)
{
    CLEANUP_FREE char *object = kube_object_ref_text(KUBE_STATEFULSET, set->namespace, set->name);
    if (!str_equal(note, set->logged))
        manager_report(set->reconciler->manager, level, object, "%s", note);
    str_replace(&set->logged, note);
}

static void record(struct sized_set *set, bool is_warning, const char *reason, const char *note)
{
    bool lasts = str_equal(note, set->problem);
    notice_announce(set->reconciler->manager,
                    &(struct notice){.kind = lasts        ? NOTICE_BLOCKER
                                             : is_warning ? NOTICE_WARNING
                                                          : NOTICE_MILESTONE,
                                     .subject = subject_of(set),
                                     .reason = reason,
                                     .message = note,
                                     .scope = lasts ? sizes_state_text(set->state) : NULL,
                                     .is_logged = str_equal(note, set->logged)});
    str_replace(&set->logged, note);
}

void sizes_record_deployment(struct sized_set *set, const cJSON *object, const char *cause)
{
    enum { CAUSE_MAX = 512 };
    const char *sizes = kube_object_annotation(object, SIZES_ANNOTATION);
    if (set->is_ignored || !set->list_number || str_equal(sizes, set->sizes))
        return;
    /* The policy drops the sizes with the last write of a recreation, because the templates now have them. */
    if (!sizes && set->is_recreated)
        return;
    CLEANUP_JSON cJSON *detail = json_new_object();
    if (sizes)
        sizes_describe(object, detail);
    set->origin = set->origin ?: json_new_object();
    json_remove(set->origin, HISTORY_CAUSE);
    /* An unchanged change-cause describes an earlier deployment. */
    if (cause && !str_equal(cause, set->cause)) {
        CLEANUP_FREE char *redacted = cause_redact(cause), *cut = utf8_cut(redacted, CAUSE_MAX);
        json_add_str(detail, HISTORY_CAUSE, cut);
        json_add_str(set->origin, HISTORY_CAUSE, cut);
    }
    CLEANUP_FREE char *message = sizes ? xasprintf("it declares the volume sizes %s", sizes) : NULL;
    notice_record(
        set->reconciler->manager,
        &(struct notice){.kind = NOTICE_EDIT,
                         .subject = subject_of(set),
                         .reason = "SizesDeclared",
                         .message = quantity_restore_units(message) ?: "it no longer declares volume sizes",
                         .detail = detail});
}

void sizes_end_problem(const struct sized_set *set)
{
    notice_end_problems(set->reconciler->manager,
                        &(struct kube_ref){KUBE_STATEFULSET, set->namespace, set->name}, NULL);
}

void sizes_report_retries(void *context, const char *error)
{
    const struct sized_set *set = context;
    const struct event_subject subject = subject_of(set);
    managed_resize_warn_of_retries(set->reconciler->manager, &subject, error);
}

static void warn(struct sized_set *set, const char *sentence, bool may_withdraw)
{
    CLEANUP_FREE char *command = sizes_withdraw_command(set->namespace, set->name);
    set->problem =
        may_withdraw && set->sizes
            ? xasprintf("%s. To withdraw the sizes, correct your manifest and run: %s", sentence, command)
            : xstrdup(sentence);
    record(set, true, "VolumeGrowthFailed", set->problem);
}

void sizes_report_wait(struct sized_set *set, const char *phrase)
{
    int64_t waited_us = env_boot_us(set->reconciler->services->env) - set->changed_us;
    if (!set->is_terminating || waited_us < SIZES_STUCK_US || str_equal(phrase, set->problem))
        return;
    set->state = SIZES_TERMINATING;
    free(STEAL(set->problem));
    warn(set, phrase, false);
}

static void set_state(struct sized_set *set, enum sizes_state state)
{
    set->has_state = true;
    set->state = state;
    if (state == SIZES_DONE)
        set->lacking_us = 0;
    else if (set->lacking_us == 0)
        set->lacking_us = env_boot_us(set->reconciler->services->env);
}

static void end_operation(const struct sized_set *set, const char *outcome, const char *reason)
{
    managed_resize_end(set->reconciler->services, set->namespace, set->name, outcome, reason);
}

static const struct journal_open_operation *open_operation(const struct sized_set *set)
{
    return managed_resize_find(set->reconciler->services, set->namespace, set->name);
}

/* Whether the open operation is for the sizes that are declared now. Releases up to 0.8 journaled them in the
 * API server's spelling, such as 1181116006400m for 1.1Gi. */
static bool has_goal(const struct journal_open_operation *open, const struct sizes_progress *progress)
{
    CLEANUP_FREE char *goal = quantity_restore_units(xstrdup_or_null(open->go_to));
    return str_equal(goal, progress->goal);
}

/* A cancelled operation stays open until its steps in doubt are resolved. It must not be ended again, as
 * completed, for the sizes that are declared by then.
 */
static void end_operation_for(const struct sized_set *set, const struct sizes_progress *progress,
                              const char *outcome, const char *reason)
{
    const struct journal_open_operation *open = open_operation(set);
    if (open && has_goal(open, progress))
        end_operation(set, outcome, reason);
}

/* The run dealt with a backup or with a deleted StatefulSet. */
static enum sizes_next report_recreation(struct sized_set *set, const char *sentence)
{
    const char *outcome = drive_outcome(set->drive);
    bool is_completed = str_equal(outcome, "completed");
    /* A run that wrote nothing has nothing to announce, as when a user deleted the StatefulSet. A resize that
     * completed but lost pods already has the Warning PodsLostInResize, and must not read as a success. */
    if (converge_has_written(drive_converge(set->drive)) && !(is_completed && drive_loss(set->drive)))
        record(set, false, is_completed ? "VolumeSizesApplied" : "ResizeCancelled", sentence);
    end_operation(set, outcome, is_completed ? drive_loss(set->drive) : sentence);
    return set->list_number ? SIZES_NEXT_POLL : SIZES_NEXT_NOTHING;
}

/* Cancels the operation of sizes that are no longer declared. If new sizes have reached a PVC, the gateway
 * has already superseded it. */
static void report_withdrawal(struct sized_set *set, const struct sizes_progress *progress)
{
    const struct journal_open_operation *open = open_operation(set);
    if (!open || has_goal(open, progress))
        return;
    CLEANUP_FREE char *note = xasprintf("%s is no longer declared; the PVCs that were already patched keep "
                                        "their request, and a new PVC may be smaller than they are",
                                        open->go_to);
    record(set, true, "ResizeCancelled", note);
    end_operation(set, "cancelled", note);
    set->awaits_volumes = false;
}

static bool needs_attention(const struct sized_set *set, const struct sizes_progress *progress)
{
    int64_t waited_us = env_boot_us(set->reconciler->services->env) - set->lacking_us;
    bool awaits_driver = progress->state == SIZES_RESIZING && !progress->is_provided;
    return sizes_state_has_failed(progress->state) || progress->survey.has_error ||
           (set->lacking_us && waited_us > (awaits_driver ? GROWTH_STALLED_US : OVERDUE_US));
}

static void report_claims(struct sized_set *set, const struct sizes_progress *progress)
{
    set_state(set, progress->state);
    const struct journal_open_operation *open = open_operation(set);
    /* The journal notes each expanded PVC under the operation that patched it. That operation may have ended
     * by now: the run that finds the PVCs expanded may also recreate the StatefulSet. */
    int64_t operation = open ? open->seq : set->awaits_volumes ? set->operation : 0;
    const cJSON *capacities = operation ? progress->survey.capacities : NULL;
    JSON_EACH (pvc, capacities)
        notice_record_expansion(set->reconciler->manager,
                                &(struct kube_ref){KUBE_STATEFULSET, set->namespace, set->name}, operation,
                                pvc->string, pvc->valuestring);
    if (needs_attention(set, progress))
        /* The message for an infeasible size has its own remedy, so it gets no advice to withdraw the
         * sizes. */
        warn(set, progress->message, progress->state != SIZES_INFEASIBLE);
    if (progress->state == SIZES_DONE && set->awaits_volumes) {
        CLEANUP_FREE char *skipped = volume_decision_skipped_text(&progress->decision);
        CLEANUP_FREE char *note = xasprintf("The PVCs of StatefulSet %s have the requested size (%s)%s%s",
                                            set->name, progress->goal, skipped ? "; " : "", skipped ?: "");
        record(set, false, "VolumesExpanded", note);
        set->awaits_volumes = false;
    }
    if (progress->state == SIZES_INFEASIBLE) {
        end_operation_for(set, progress, "failed", growth_text(GROWTH_INFEASIBLE));
        set->awaits_volumes = false;
    } else if (progress->state == SIZES_DONE && !progress->needs_recreation) {
        end_operation_for(set, progress, "completed", NULL);
    }
}

/* The volumes have their size, so this is no failure of the expansion. */
static void report_kept_templates(struct sized_set *set, const struct sizes_progress *progress,
                                  const char *why, bool can_command_help)
{
    CLEANUP_FREE char *advice = sizes_template_advice(set->namespace);
    CLEANUP_FREE char *note =
        xasprintf("The volumeClaimTemplates keep their sizes, and new PVCs are expanded to %s later: %s%s%s",
                  progress->goal, why, can_command_help ? ". " : "", can_command_help ? advice : "");
    if (!str_equal(note, set->kept_note))
        record(set, false, "VolumeSizesNotApplied", note);
    str_replace(&set->kept_note, note);
}

/* The StatefulSet was created over PVCs that are smaller than its templates. No annotation asks for their
 * expansion, which could not be undone, so the user only gets the command. */
static void report_undeclared(struct sized_set *set, const struct sizes_progress *progress)
{
    CLEANUP_FREE char *command = sizes_declare_command(set->namespace, set->name, progress->goal);
    CLEANUP_FREE char *note = xasprintf("PVC %s. To expand them, run: %s", progress->undeclared, command);
    record(set, true, "VolumesTooSmall", note);
}

static void report_lowered(struct sized_set *set, const struct sizes_progress *progress)
{
    bool is_lowered = sizes_are_below(progress->desired, set->sizes_before);
    /* Warn that new PVCs will be smaller than the existing ones only if the user lowered the declared sizes,
     * or has just withdrawn them. A PVC that is larger for another reason is not the deployment's doing. */
    const char *note = is_lowered && (set->sizes || set->is_withdrawn) ? progress->lowered : NULL;
    if (note && !str_equal(note, set->lowered_note))
        record(set, true, "VolumeSizeLowered", note);
    str_replace(&set->lowered_note, note);
    /* If the StatefulSet changed during this run, the run may have read it before the annotation was removed.
     * So the next run must check for the withdrawal again. */
    set->is_withdrawn = set->is_withdrawn && set->is_due;
}

static enum sizes_next report_refused_recreation(struct sized_set *set, const struct sizes_progress *progress,
                                                 enum error_code code, const char *sentence)
{
    /* ERROR_REFUSED comes from the safety checks, which `neosetctl resize converge` makes too, so that
     * command is no remedy. It can be one after the other errors, because it has the user's RBAC permissions
     * and the user's manifest. */
    report_kept_templates(set, progress, sentence, code != ERROR_REFUSED);
    if (set->state != SIZES_DONE)
        return SIZES_NEXT_POLL;
    end_operation_for(set, progress, "completed", NULL);
    return SIZES_NEXT_NOTHING;
}

static enum sizes_next report_progress(struct sized_set *set, const struct sizes_progress *progress,
                                       enum error_code code, const char *sentence)
{
    report_withdrawal(set, progress);
    report_lowered(set, progress);
    if (set->new_until_us && progress->undeclared)
        report_undeclared(set, progress);
    set->new_until_us = 0;
    /* After a restart, the journal tells that an expansion is ours. */
    set->awaits_volumes |= progress->state != SIZES_DONE && open_operation(set);
    if (!set->sizes && !set->awaits_volumes && !open_operation(set)) {
        set->has_state = false;
        return SIZES_NEXT_NOTHING;
    }
    if (code != ERROR_NONE && progress->state == SIZES_GROWING) {
        set_state(set, SIZES_REFUSED);
        warn(set, sentence, true);
        return SIZES_NEXT_POLL;
    }
    if (progress->is_provided && progress->why_not_recreated)
        report_kept_templates(set, progress, progress->why_not_recreated, true);
    report_claims(set, progress);
    /* No PVC is waiting for its patch here, so these errors are about the recreation: a missing RBAC
     * permission, a failed safety check, or an invalid manifest. The PVCs are expanded all the same, so the
     * resize has not failed. */
    if (code == ERROR_FORBIDDEN || code == ERROR_REFUSED || code == ERROR_INVALID)
        return report_refused_recreation(set, progress, code, sentence);
    if (code != ERROR_NONE && !set->problem)
        warn(set, sentence, false);
    /* With quiet_version, the quiet time was over before this run, and the StatefulSet was still not
     * recreated, as when its pods are not settled. No later deadline is left to wait for, so poll. */
    if (progress->state != SIZES_DONE || (progress->needs_recreation && set->quiet_version))
        return SIZES_NEXT_POLL;
    return progress->needs_recreation ? SIZES_NEXT_QUIET : SIZES_NEXT_NOTHING;
}

enum sizes_next sizes_report_run(struct sized_set *set, enum error_code code, const char *sentence)
{
    const struct converge *converge = drive_converge(set->drive);
    bool could_read = converge && converge_has_ended(converge);
    const struct sizes_progress *progress = could_read ? converge_progress(converge) : NULL;
    if (drive_loss(set->drive))
        record(set, true, "PodsLostInResize", drive_loss(set->drive));
    if (code == ERROR_CANCELLED)
        return SIZES_NEXT_NOW;
    /* The API server's trouble says nothing about the resize. */
    if (code == ERROR_UNREACHABLE || code == ERROR_TIMED_OUT || (!could_read && code != ERROR_FORBIDDEN)) {
        log_once(set, REPORT_WARNING, sentence);
        return SIZES_NEXT_POLL;
    }
    free(STEAL(set->problem));
    if (code == ERROR_NONE)
        set->has_backup = set->has_retained = false;
    if (progress && converge_finds_successor(converge)) {
        end_operation(set, "cancelled", sentence);
        return SIZES_NEXT_POLL;
    }
    if (progress)
        return report_progress(set, progress, code, sentence);
    if (code == ERROR_NONE)
        return report_recreation(set, sentence);
    bool is_overdue = env_boot_us(set->reconciler->services->env) - set->changed_us > OVERDUE_US;
    /* A conflict usually means that another client's resize is unfinished, and passes when that ends. It
     * needs a Warning only once it has held up the declared sizes for too long. */
    if (code != ERROR_CONFLICT || (is_overdue && set->sizes)) {
        set_state(set, SIZES_REFUSED);
        warn(set, sentence, false);
    }
    /* The resize cannot go on, as when its manifest backup is outdated, so its operation ends. If a later run
     * can go on, it begins another operation. */
    if (code == ERROR_FAILED)
        end_operation(set, "failed", sentence);
    return SIZES_NEXT_POLL;
}

void sizes_write_metrics(void *context, struct buf *text)
{
    const struct sizes_reconciler *reconciler = context;
    metrics_describe(text, "neoset_statefulset_volume_state", "gauge",
                     "1 for the state of the PVCs of a StatefulSet that declares sizes.");
    if (!manager_may_reconcile(reconciler->manager))
        return;
    /* Kubernetes allows no character in these names that would need escaping. */
    for (const struct sized_set *set = reconciler->sets; set; set = set->hh.next) {
        /* A StatefulSet that is terminating after an orphan delete replaces no lost pod. So the metric shows
         * that state even if another client deleted the StatefulSet. */
        bool is_terminating = set->is_terminating && (set->is_orphaning || set->has_backup);
        if (set->has_state || is_terminating)
            buf_addf(text, "neoset_statefulset_volume_state{namespace=\"%s\",name=\"%s\",state=\"%s\"} 1\n",
                     set->namespace, set->name,
                     sizes_state_text(is_terminating ? SIZES_TERMINATING : set->state));
    }
}
