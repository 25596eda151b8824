/* SPDX-License-Identifier: Apache-2.0
 *
 * Adds steps, Events, messages, timers and waits to the decision. Every write of a NeoSet passes the checks
 * of plan_emit(). */
#include "neoset/plan/emit.h"

#include "volume/quantity.h"

/* Limits for one reconcile. The next reconcile makes the remaining steps. */
enum { STEPS_MAX = 500, EVENTS_MAX = 64 };

bool plan_expect(const struct plan *plan, bool holds, const char *what, const char *file, int line)
{
    if (!holds && !plan->snapshot->contains_bugs)
        die_invariant(what, file, line);
    if (!holds && !plan->out->bug)
        plan->out->bug = xasprintf("%s (%s:%d)", what, file, line);
    return holds;
}

/* The revision that the rollout comes from: the current one or, in a rollback, the newest other one. */
static const struct cached_revision *rollout_origin(const struct plan *plan)
{
    const struct neoset_snapshot *snapshot = plan->snapshot;
    if (!plan->template_revision || !str_equal(plan->template_revision->name, plan->stored.current_revision))
        return plan_find_revision(plan, plan->stored.current_revision);
    const struct cached_revision *newest = NULL;
    for (size_t i = 0; i < snapshot->revision_count; i++)
        if (snapshot->revisions[i] != plan->template_revision &&
            (!newest || snapshot->revisions[i]->number > newest->number))
            newest = snapshot->revisions[i];
    return newest;
}

/* These names identify the operation, so they must stay the same from its first step to its last. */
static void name_rollout(const struct plan *plan, struct step_request *request)
{
    const struct cached_revision *from = rollout_origin(plan);
    bool same_image = from && str_equal(from->first_image, plan->set->first_image);
    request->come_from = xstrdup(!from                              ? ""
                                 : same_image || !from->first_image ? from->name
                                                                    : from->first_image);
    if (!same_image)
        request->go_to = xstrdup(plan->set->first_image);
    else if (plan->template_revision)
        request->go_to = xstrdup(plan->template_revision->name);
    else
        request->go_to =
            revision_name(plan->set->name, plan->set->template_digest, plan->next.collision_count);
}

/* "data 2Gi, logs 1Gi": names the operation, so it is the same for all its steps. */
static char *sizes_text(const struct cached_set *set)
{
    struct buf text = BUF_INIT(SIZE_MAX);
    EACH (template, set->claim_templates, set->claim_template_count)
        buf_addf(&text, "%s%s %s", text.length ? ", " : "", template->name, template->size ?: "?");
    return buf_take(&text);
}

struct step_request *plan_request(const struct plan *plan, enum step_kind kind, enum kube_resource resource,
                                  const char *name, const char *uid, const char *version,
                                  const char *operation)
{
    struct step_request *request = step_request_make(kind, resource, plan->set->namespace, name);
    request->uid = xstrdup_or_null(uid);
    request->version = xstrdup_or_null(version);
    request->operation_kind = xstrdup(operation);
    request->operation_resource = KUBE_NEOSET;
    request->operation_namespace = xstrdup(plan->set->namespace);
    request->operation_name = xstrdup(plan->set->name);
    if (str_equal(operation, "rollout")) {
        name_rollout(plan, request);
    } else if (str_equal(operation, "scale")) {
        request->come_from = xasprintf("%zu", plan->snapshot->pod_count);
        request->go_to = xasprintf("%d", plan->spec->replicas);
    } else if (str_equal(operation, "resize")) {
        request->go_to = sizes_text(plan->set);
    }
    return request;
}

struct step_request *plan_pod_request(const struct plan *plan, enum step_kind kind,
                                      const struct cached_pod *pod, const char *operation)
{
    return plan_request(plan, kind, KUBE_POD, pod->name, pod->uid, pod->version, operation);
}

static bool was_rejected_recently(struct plan *plan, const struct step_request *request,
                                  enum message_priority priority)
{
    const struct refusal *refusal = plan_refusal(plan, request->resource, request->name, request->kind);
    if (!refusal || !str_equal(refusal->fingerprint, request->fingerprint))
        return false;
    bool not_kept = str_equal(refusal->reason, REFUSAL_NOT_KEPT);
    plan_report(plan, priority,
                not_kept ? "step %s on %s %s had no effect: %s (check for a mutating webhook)."
                         : "the API server rejected step %s on %s %s: %s.",
                step_kind_info(request->kind)->text, kube_resource_info(request->resource)->kind,
                request->name, *refusal->message ? refusal->message : "no reason given");
    if (refusal->again_boot_us <= plan->snapshot->boot_us)
        return false;
    plan_requeue_at(plan, refusal->again_boot_us);
    return true;
}

/* Delays a write to an object that has had too many in this minute. A webhook or another client that keeps
 * undoing them would otherwise cause a hot loop. */
static bool is_flooded(struct plan *plan, const struct step_request *request, enum message_priority priority)
{
    int64_t until_us = 0;
    if (!observed_is_flooded(plan->snapshot->observed, request->resource, request->name,
                             plan->snapshot->boot_us, &until_us))
        return false;
    plan_report(plan, priority,
                "too many writes to %s %s had no effect within a minute; the next one (%s) is delayed. Check "
                "for another writer or a mutating webhook with kubectl describe.",
                kube_resource_info(request->resource)->kind, request->name,
                step_kind_info(request->kind)->text);
    plan_requeue_at(plan, until_us);
    return true;
}

/* A second write to one object would conflict with the first. */
static bool is_written_already(const struct plan *plan, const struct step_request *request)
{
    for (size_t i = 0; i < plan->out->step_count; i++) {
        const struct step_request *other = plan->out->steps[i];
        if (other->resource == request->resource && strcmp(other->name, request->name) == 0)
            return true;
    }
    return false;
}

bool plan_journal_is_full(struct plan *plan)
{
    if (plan->snapshot->journal_is_full)
        plan_report(plan, MESSAGE_FULL,
                    "the disk of the controller's journal is full: no update, repair or scaling starts. Free "
                    "some space; the controller then resumes automatically.");
    return plan->snapshot->journal_is_full;
}

static bool stops_unchecked_pod(const struct plan *plan, const struct step_request *request)
{
    bool stops =
        request->resource == KUBE_POD && (request->lowers_availability || request->kind == STEP_DELETE);
    if (!stops)
        return false;
    EACH (slot, plan->slots, plan->slot_count)
        if (slot_is_live(slot) && str_equal(slot->pod->name, request->name))
            return !slot->may_stop;
    return false;
}

static bool may_submit(struct plan *plan, const struct step_request *request,
                       enum message_priority if_rejected)
{
    if (was_rejected_recently(plan, request, if_rejected))
        return false;
    /* An object has one write in flight at a time. One that is in doubt must be asked for again, or the
     * gateway cancels it. */
    struct neoset_open_step open = {0};
    if (plan->snapshot->open_step(plan->snapshot->context, request->resource, request->name, &open) &&
        !open.in_doubt)
        return false;
    if (is_flooded(plan, request, if_rejected))
        return false;
    /* Without these, a write could hit another object or version than the one that was decided on. */
    bool has_preconditions = text_is_filled(request->uid) && text_is_filled(request->version);
    if (!step_creates(request->kind) && !has_preconditions)
        return false;
    /* A later reconcile does it. */
    if (plan->out->step_count == STEPS_MAX || is_written_already(plan, request))
        return false;
    /* A full disk must not keep a pod out of service. */
    return request->restores_service || !plan_journal_is_full(plan);
}

static int emit(struct plan *plan, struct step_request *request, enum message_priority if_rejected)
{
    PRE(request->fingerprint && request->reason);
    PLAN_EXPECT(plan, !stops_unchecked_pod(plan, request));
    if (!may_submit(plan, request, if_rejected)) {
        step_request_free(request);
        return -1;
    }
    struct neoset_decision *out = plan->out;
    size_t length = 0;
    plan->writes_pod |= request->resource == KUBE_POD && !neoset_split_prefetch_name(request->name, &length);
    APPEND(out->steps, out->step_count, request);
    return (int)out->step_count - 1;
}

int plan_emit(struct plan *plan, struct step_request *request)
{
    return emit(plan, request, MESSAGE_REFUSED);
}

void plan_emit_optional(struct plan *plan, struct step_request *request)
{
    (void)emit(plan, request, MESSAGE_HELD);
}

void plan_event(struct plan *plan, int after_step, bool warning, const char *reason, const struct slot *slot,
                const char *format, ...)
{
    struct neoset_decision *out = plan->out;
    if (out->event_count == EVENTS_MAX)
        return;
    struct neoset_event *event =
        APPEND(out->events, out->event_count,
               (struct neoset_event){.after_step = after_step, .warning = warning, .reason = reason});
    event->note = quantity_restore_units(FORMAT_ARGUMENTS(format));
    bool about_pod = slot && slot->pod;
    event->resource = about_pod ? KUBE_POD : KUBE_NEOSET;
    event->name = xstrdup(about_pod ? slot->pod->name : plan->set->name);
    event->uid = xstrdup_or_null(about_pod ? slot->pod->uid : plan->set->uid);
}

void plan_requeue_at(struct plan *plan, int64_t boot_us)
{
    if (boot_us > plan->snapshot->boot_us)
        plan->out->requeue_boot_us = MIN(plan->out->requeue_boot_us, boot_us);
}

bool plan_has_passed(struct plan *plan, int64_t wall_us)
{
    plan_requeue_at(plan, plan->snapshot->boot_us + wall_us - plan->snapshot->wall_us);
    return plan->snapshot->wall_us >= wall_us;
}

enum message_priority plan_retry_priority(struct plan *plan, int64_t since_boot_us, int grace_seconds)
{
    int64_t until_us = since_boot_us + grace_seconds * US_PER_S;
    plan_requeue_at(plan, until_us);
    return plan->snapshot->boot_us < until_us ? MESSAGE_RETRYING : MESSAGE_BLOCKED;
}

__attribute__((format(printf, 4, 0))) static void report(struct plan *plan, enum message_priority priority,
                                                         const char *reason, const char *format, va_list args)
{
    if (priority <= plan->priority)
        return;
    free(plan->message);
    plan->message = quantity_restore_units(xvasprintf(format, args));
    plan->priority = priority;
    plan->reason = reason;
}

void plan_report(struct plan *plan, enum message_priority priority, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    report(plan, priority, NULL, format, args);
    va_end(args);
}

void plan_report_as(struct plan *plan, enum message_priority priority, const char *reason, const char *format,
                    ...)
{
    va_list args;
    va_start(args, format);
    report(plan, priority, reason, format, args);
    va_end(args);
}

void plan_report_too(struct plan *plan, enum message_priority priority, const char *reason, const char *text)
{
    CLEANUP_FREE char *other = plan->priority >= priority ? plan->message : NULL;
    if (other)
        plan->message = xasprintf("%s Also: %s", other, text);
    plan_report_as(plan, priority, reason, "%s", text);
}

void plan_fail(struct plan *plan, enum failure failure)
{
    plan->failure = MAX(plan->failure, failure);
}

/* --- waits ---------------------------------------------------------------------------------------------- */

bool plan_find_wait(const struct plan *plan, const char *action, enum kube_resource resource,
                    const char *name, int64_t limit_us, struct neoset_wait_view *ret)
{
    const struct neoset_snapshot *snapshot = plan->snapshot;
    struct neoset_wait_view view = {0};
    bool is_open = snapshot->has_waits && snapshot->wait &&
                   snapshot->wait(snapshot->context, action, resource, name, limit_us, &view);
    if (ret)
        *ret = view;
    return is_open;
}

void plan_requeue_for_wait(struct plan *plan, const struct neoset_wait_view *view, int64_t limit_us)
{
    /* Shortly after a controller start, a wait can be past its limit without having expired. */
    plan_requeue_at(plan, plan->snapshot->boot_us + MAX(limit_us - view->spent_us, 5 * US_PER_S));
}

void plan_keep_wait(struct plan *plan, struct neoset_wait wait)
{
    struct neoset_decision *out = plan->out;
    /* WAIT_READY is added once for each pod. Searching for it would take quadratic time. */
    bool may_repeat = !str_equal(wait.action, WAIT_READY);
    for (size_t i = 0; may_repeat && i < out->wait_count; i++)
        if (str_equal(out->waits[i].action, wait.action) && str_equal(out->waits[i].name, wait.name))
            return;
    /* No event comes at a deadline. A wait that is new to this journal has its whole limit ahead. */
    if (wait.limit_us > 0 && !wait.held) {
        struct neoset_wait_view view;
        (void)plan_find_wait(plan, wait.action, wait.resource, wait.name, wait.limit_us, &view);
        if (!view.expired)
            plan_requeue_for_wait(plan, &view, wait.limit_us);
    }
    wait.name = xstrdup(wait.name);
    wait.reason = xstrdup_or_null(wait.reason);
    APPEND(out->waits, out->wait_count, wait);
}

void plan_keep_pod_wait(struct plan *plan, const char *action, const char *pod, int64_t limit_us,
                        const char *reason)
{
    plan_keep_wait(
        plan,
        (struct neoset_wait){
            .action = action, .resource = KUBE_POD, .name = pod, .limit_us = limit_us, .reason = reason});
}

bool plan_await(struct plan *plan, const char *action, int64_t limit_us, const char *reason)
{
    struct neoset_wait_view view;
    (void)plan_find_wait(plan, action, KUBE_NEOSET, plan->set->name, limit_us, &view);
    plan_keep_wait(plan, (struct neoset_wait){.action = action,
                                              .resource = KUBE_NEOSET,
                                              .name = plan->set->name,
                                              .limit_us = limit_us,
                                              .reason = reason});
    return view.expired;
}

bool plan_shows_stall(const struct plan *plan, const char *reason)
{
    return str_equal(plan->set->stall_reason, reason);
}

void plan_end_wait(struct plan *plan, const char *action, enum kube_resource resource, const char *name)
{
    APPEND(plan->out->waits_done, plan->out->wait_done_count,
           (struct neoset_wait){.action = action, .resource = resource, .name = xstrdup(name)});
}
