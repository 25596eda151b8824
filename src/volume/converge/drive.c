/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/converge/drive_internal.h"

#include "base/json_make.h"
#include "base/time_text.h"
#include "control/manager/notice.h"
#include "journal/history.h"
#include "volume/converge/goal.h"
#include "volume/deploy/sizes.h"

/* How long to wait before reading again when the gateway refuses a step, or is blocking an earlier one. */
#define AGAIN_US (250 * US_PER_MS)

static void take_turn(struct drive *drive);

void drive_end(struct drive *drive, enum error_code code, const char *sentence)
{
    drive->options.ended(drive->options.context, code, sentence);
}

static void look_now(void *context)
{
    struct drive *drive = context;
    drive->timer = NULL;
    drive_read(drive);
}

static void look_after(struct drive *drive, int64_t delay_us)
{
    struct env *env = drive->options.env;
    env_timer_cancel(env, &drive->timer);
    drive->timer = env_timer_start(env, delay_us, look_now, drive);
}

/* Whether a step on the StatefulSet, above all a delete, may still take effect. That would invalidate any
 * decision made now. */
static bool is_in_doubt(const struct drive *drive)
{
    const struct converge_options *wanted = &drive->options.converge;
    const cJSON *set = drive->snapshot.set;
    if (converge_resource(wanted) != KUBE_STATEFULSET)
        return false;
    return drive->options.gateway && set && !kube_object_is_deleting(set) &&
           gateway_is_open(drive->options.gateway, KUBE_STATEFULSET, wanted->namespace, wanted->name);
}

static void settle(struct drive *drive)
{
    const struct converge_options *wanted = &drive->options.converge;
    gateway_settle_unwanted(drive->options.gateway, converge_resource(wanted), wanted->namespace,
                            wanted->name);
    journal_commit(drive->options.journal);
}

/* The sizes that an earlier run requested count only if it was for this uid. A StatefulSet that was recreated
 * since, or is in another cluster, has a different uid. */
static void make_converge(struct drive *drive)
{
    struct converge_options options = drive->options.converge;
    if (options.come_from && !converge_goal_is_of(options.come_from, drive->snapshot.set))
        options.goal.sizes = NULL;
    drive->converge = converge_make(&options);
}

static const char *follow_server_error(struct drive *drive)
{
    const struct drive_options *options = &drive->options;
    if (!options->gateway)
        return NULL;
    const char *error = gateway_server_error(options->gateway, converge_resource(&options->converge),
                                             options->converge.namespace, options->converge.name);
    bool is_new = error && !str_equal(error, drive->server_error);
    str_replace(&drive->server_error, error);
    if (is_new && options->retries)
        options->retries(options->context, drive->server_error);
    return drive->server_error;
}

static void take_read_action(struct drive *drive, int64_t wait_us, const char *phrase)
{
    const struct drive_options *options = &drive->options;
    if (!phrase)
        phrase = follow_server_error(drive);
    if ((options->looks && !options->looks(options->context, phrase)) ||
        (options->manager && !manager_may_reconcile(options->manager)))
        drive_end(drive, ERROR_CANCELLED, phrase ?: "stopped");
    else
        look_after(drive, wait_us);
}

static void warn(const struct drive *drive, const char *warning)
{
    const struct drive_options *options = &drive->options;
    const struct event_subject set = {KUBE_STATEFULSET, options->converge.namespace, options->converge.name,
                                      kube_object_uid(drive->snapshot.set) ?: ""};
    if (options->warns)
        options->warns(options->context, warning);
    if (options->manager)
        notice_announce(options->manager, &(struct notice){.kind = NOTICE_WARNING,
                                                           .subject = set,
                                                           .reason = "ResizeSafeguardFailed",
                                                           .message = warning});
}

static void tell_warnings(const struct drive *drive)
{
    for (const char *warning = NULL; (warning = converge_next_warning(drive->converge)) != NULL;)
        warn(drive, warning);
}

static void journal_loss(const struct drive *drive)
{
    const struct drive_options *options = &drive->options;
    const struct kube_ref set = {KUBE_STATEFULSET, options->converge.namespace, options->converge.name};
    if (options->gateway && drive_loss(drive))
        gateway_set_end_facts(options->gateway, CONVERGE_OPERATION, &set,
                              json_make("{%s: true}", HISTORY_LOST));
}

void drive_saw(struct drive *drive)
{
    if (is_in_doubt(drive)) {
        settle(drive);
        if (follow_server_error(drive))
            take_read_action(drive, AGAIN_US, NULL);
        else
            look_after(drive, AGAIN_US);
        return;
    }
    if (!drive->converge)
        make_converge(drive);
    converge_take_snapshot(drive->converge, &drive->snapshot);
    tell_warnings(drive);
    if (drive->options.warns && drive_loss(drive))
        drive->options.warns(drive->options.context, drive_loss(drive));
    journal_loss(drive);
    take_turn(drive);
}

static void answered(void *context, const struct kube_answer *answer)
{
    struct drive *drive = context;
    converge_take_response(drive->converge, answer, env_boot_us(drive->options.env));
    tell_warnings(drive);
    take_turn(drive);
}

static void forget_step(struct drive *drive)
{
    drive->waits_for_step = false;
    env_timer_cancel(drive->options.env, &drive->timer); /* a pending drive_wake() for this step */
    free(STEAL(drive->step_name));
    free(STEAL(drive->step_reason));
}

static void take_outcome(struct drive *drive, const struct converge_outcome *outcome)
{
    CLEANUP_FREE char *reason = STEAL(drive->step_reason);
    forget_step(drive);
    if (outcome->kind == JOURNAL_APPLIED && drive->options.applied &&
        converge_step_concerns_user(drive->converge))
        drive->options.applied(drive->options.context, reason);
    converge_take_outcome(drive->converge, outcome);
    take_turn(drive);
}

/* The gateway also reports the outcomes of earlier steps that this drive no longer waits for. */
static bool is_awaited(const struct drive *drive, const struct kube_ref *target)
{
    return drive->waits_for_step && target->resource == drive->step_resource &&
           str_equal(target->name, drive->step_name);
}

static void step_ended(void *context, const struct step_outcome *outcome)
{
    struct drive *drive = context;
    if (outcome->kind != JOURNAL_UNKNOWN && is_awaited(drive, &outcome->target))
        take_outcome(drive, &(struct converge_outcome){.kind = outcome->kind,
                                                       .http = outcome->http,
                                                       .summary = outcome->summary,
                                                       .boot_us = env_boot_us(drive->options.env)});
}

/* The step is in doubt. Read the cluster again to see whether it is still needed. */
static void woken(void *context)
{
    struct drive *drive = context;
    drive->timer = NULL;
    forget_step(drive);
    converge_take_outcome(drive->converge, &(struct converge_outcome){.kind = JOURNAL_UNKNOWN,
                                                                      .summary = follow_server_error(drive)});
    take_turn(drive);
}

/* Defers the work to the event loop. The gateway still uses the step after this callback, and the next action
 * could end the resize, which closes unwanted steps. */
void drive_wake(struct drive *drive)
{
    if (drive->waits_for_step && !drive->timer)
        drive->timer = env_timer_start(drive->options.env, 0, woken, drive);
}

static void take_step(struct drive *drive, struct step_request *request)
{
    const struct drive_options *options = &drive->options;
    if (!options->gateway) {
        step_request_free(request);
        converge_read_again(drive->converge);
        drive->needs_gateway = true;
        options->needs_gateway(options->context);
        return;
    }
    drive->step_resource = request->resource;
    drive->step_name = xstrdup(request->name);
    drive->step_reason = xstrdup(request->reason);
    int r = gateway_submit(options->gateway, request, step_ended, drive);
    drive->waits_for_step = r == 0;
    journal_commit(options->journal);
    if (r == 0)
        return;
    /* An earlier run's step is in doubt, on this object or in an operation with another goal. Block it
     * first. */
    settle(drive);
    forget_step(drive);
    converge_read_again(drive->converge);
    take_read_action(drive, AGAIN_US, NULL);
}

static void confirmed(void *context, const struct kube_answer *answer)
{
    struct drive *drive = context;
    drive->call = NULL;
    struct step_request *request = STEAL(drive->unconfirmed);
    CLEANUP_FREE char *was = sizes_version(drive->snapshot.set);
    CLEANUP_FREE char *is = sizes_version(answer->body);
    if (answer->outcome == KUBE_OK && str_equal(was, is)) {
        take_step(drive, request);
        return;
    }
    step_request_free(request);
    converge_read_again(drive->converge);
    take_read_action(drive, AGAIN_US, NULL);
}

/* One snapshot serves the dry runs and patches of many PVCs, and an expansion cannot be undone. So a size
 * from the StatefulSet's annotation is read again before each patch, in case it was withdrawn. */
static void confirm_step(struct drive *drive, struct step_request *request)
{
    const struct drive_options *options = &drive->options;
    CLEANUP_FREE char *path =
        kube_path(KUBE_STATEFULSET, options->converge.namespace, options->converge.name, NULL);
    drive->unconfirmed = request;
    drive->call = kube_get(options->client, path, options->timeout_us, confirmed, drive);
}

void drive_take_gateway(struct drive *drive, struct gateway *gateway, struct journal *journal)
{
    PRE(drive->needs_gateway);
    drive->needs_gateway = false;
    drive->options.gateway = gateway;
    drive->options.journal = journal;
    look_after(drive, 0);
}

/* A process that stopped between the delete and the recreation would leave the StatefulSet absent. So a stop
 * signal waits for a recreation that has begun, and no other step is taken after it. Returns false for such a
 * step. */
static bool delay_stop(struct drive *drive, const struct converge_action *action)
{
    struct gateway *gateway = drive->options.gateway;
    if (!gateway)
        return true;
    bool is_stopping = gateway_expects_stop(gateway);
    bool delays =
        converge_is_recreating(drive->converge) && !(is_stopping && action->stage == CONVERGE_DELETE);
    gateway_delay_stop(gateway, &drive->delays_stop, delays);
    return delays || !is_stopping || action->next != CONVERGE_NEXT_STEP;
}

static void take_turn(struct drive *drive)
{
    struct converge_action turn;
    converge_next(drive->converge, &turn);
    if (!delay_stop(drive, &turn)) {
        step_request_free(turn.step);
        converge_read_again(drive->converge);
        take_read_action(drive, AGAIN_US, NULL);
        return;
    }
    switch (turn.next) {
    case CONVERGE_NEXT_READ:
        take_read_action(drive, turn.wait_us, turn.phrase);
        return;
    case CONVERGE_NEXT_DRY_RUN:
        turn.ask.timeout_us = drive->options.timeout_us;
        unjournaled_write(drive->unjournaled, &turn.ask, answered, drive);
        return;
    case CONVERGE_NEXT_STEP:
        if (turn.stage == CONVERGE_EXPAND && drive->mode.is_declared)
            confirm_step(drive, turn.step);
        else
            take_step(drive, turn.step);
        return;
    case CONVERGE_NEXT_END:
        drive_end(drive, turn.code, turn.phrase);
    }
}

static void dry_run_was_slow(void *gateway)
{
    if (gateway)
        gateway_note_slow(gateway);
}

struct drive *drive_start(const struct drive_options *options)
{
    PRE(options->env && options->client && options->writer && options->ended);
    PRE((options->gateway == NULL) == (options->journal == NULL));
    PRE(options->gateway || options->needs_gateway);
    struct drive *drive = xcalloc(1, sizeof(*drive));
    drive->options = *options;
    drive->mode = converge_traits_of(&options->converge);
    drive->lists_all = !options->has_statefulset;
    drive->unjournaled = unjournaled_make(&(struct unjournaled_options){.env = options->env,
                                                                        .client = options->client,
                                                                        .field_manager = options->writer,
                                                                        .slow = dry_run_was_slow,
                                                                        .context = options->gateway});
    look_after(drive, 0);
    return drive;
}

const struct converge *drive_converge(const struct drive *drive)
{
    return drive->converge;
}

const char *drive_loss(const struct drive *drive)
{
    return drive && drive->converge ? converge_loss(drive->converge) : NULL;
}

const char *drive_outcome(const struct drive *drive)
{
    const struct drive_options *options = &drive->options;
    if (!drive->converge || !options->journal)
        return NULL;
    const struct journal_open_operation *open = journal_open_operation_find(
        options->journal, CONVERGE_OPERATION, kube_resource_id(converge_resource(&options->converge)),
        options->converge.namespace, options->converge.name);
    return converge_operation_outcome(drive->converge, open && open->go_to ? open->go_to : "");
}

void drive_free(struct drive *drive)
{
    if (!drive)
        return;
    env_timer_cancel(drive->options.env, &drive->timer);
    kube_call_cancel(drive->options.client, &drive->call);
    kube_list_cancel(&drive->list);
    kube_owners_cancel(&drive->owners);
    unjournaled_free(drive->unjournaled);
    if (drive->options.gateway) {
        gateway_forget(drive->options.gateway, drive);
        gateway_delay_stop(drive->options.gateway, &drive->delays_stop, false);
    }
    forget_step(drive);
    converge_free(drive->converge);
    drive_forget_snapshot(drive);
    drive_forget_survey(drive);
    step_request_free(drive->unconfirmed);
    free(drive->selector);
    free(drive->backup_selector);
    free(drive->server_error);
    free(drive);
}
