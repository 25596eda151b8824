/* SPDX-License-Identifier: Apache-2.0
 *
 * The requests that are not steps: informational status writes, server-side dry runs and uncached GETs. */
#include "neoset/controller/internal.h"

#include "kube/object.h"
#include "neoset/controller/dry_runs.h"

#include <utlist.h>

/* The delay before resending a status that the API server accepted but did not store. */
#define SAME_STATUS_US (30 * US_PER_S)
/* The minimum interval between status writes. A new phase or observedGeneration is written at once. */
#define STATUS_EVERY_US (2 * US_PER_S)
/* The interval between status writes while BACKLOG_STEPS steps are open, unless a condition changes.
 * Otherwise a slow API server would get more writes the slower it is. */
#define STATUS_BACKLOG_US (15 * US_PER_S)
enum { BACKLOG_STEPS = 16 };
/* After a conflict, gives the watch time to deliver the newer version. */
#define STATUS_CONFLICT_US (100 * US_PER_MS)
enum { UNLOGGED_CONFLICTS_MAX = 5 };

/* An in-flight unjournaled request. It holds the group's key, because the group may be freed before the
 * response. */
struct asked {
    struct controller *controller;
    char *key;
    uint64_t number;
    char *revision; /* of a template's dry run */
    cJSON *pod;     /* that dry run's pod, to see whether admission changed its images */
    struct admission_check check;
    cJSON *responses;          /* to the check's requests so far */
    struct asked *prev, *next; /* in controller.asked */
};

static struct asked *asked_make(struct controller *controller, const struct set_group *group,
                                const char *revision)
{
    struct asked *asked = xcalloc(1, sizeof(*asked));
    asked->controller = controller;
    asked->key = xstrdup(group->key);
    asked->number = ++controller->asks;
    asked->revision = xstrdup_or_null(revision);
    DL_APPEND(controller->asked, asked);
    return asked;
}

static void asked_free(struct asked *asked)
{
    DL_DELETE(asked->controller->asked, asked);
    free(asked->key);
    free(asked->revision);
    json_delete(asked->pod);
    admission_check_done(&asked->check);
    json_delete(asked->responses);
    free(asked);
}

void follow_forget_asked(struct controller *controller)
{
    struct asked *asked = NULL, *next = NULL;
    DL_FOREACH_SAFE (controller->asked, asked, next)
        asked_free(asked);
}

/* The request's group if it still has controller state, else NULL. Its NeoSet may have been deleted or
 * recreated. */
static struct set_group *asked_group(const struct asked *asked)
{
    struct set_group *group = cache_find_key(asked->controller->store, asked->key);
    return group && group->state ? group : NULL;
}

static void report_refusal(struct controller *controller, const struct set_group *group, const char *what,
                           const struct kube_answer *response)
{
    CLEANUP_FREE char *object = xasprintf("NeoSet/%s", group->key);
    CLEANUP_FREE char *sentence = kube_answer_sentence(response, what);
    manager_report(controller->manager, REPORT_WARNING, object, "%s", sentence);
}

/* --- status --------------------------------------------------------------------------------------------- */

/* Remembers the fields that is_urgent() compares. */
static void remember_urgent_fields(struct set_state *state, const cJSON *status)
{
    str_replace(&state->status_phase, json_str(status, "phase"));
    state->status_generation = json_int64_or(status, "observedGeneration", 0);
}

/* The API server can accept a status without storing all of it. This records whether it did store it, because
 * otherwise the same status is resent only after SAME_STATUS_US. If the cached NeoSet has the response's
 * resourceVersion, its summary need not be computed again. */
static void note_stored(const struct asked *asked, const cJSON *object)
{
    struct set_group *group = asked_group(asked);
    if (!group || !group->set)
        return;
    struct set_state *state = group->state;
    bool is_cached = str_equal(kube_object_version(object), group->set->version);
    CLEANUP_FREE char *read = is_cached ? NULL : neoset_summary_text(json_get(object, "status"));
    state->status_kept = str_equal(is_cached ? group->set->summary : read, state->status_sent);
}

static void status_done(void *context, const struct kube_answer *response)
{
    struct asked *asked = context;
    struct controller *controller = asked->controller;
    struct set_group *group = asked_group(asked);
    struct set_state *state = group ? group->state : NULL;
    if (state && state->status_ask == asked->number) {
        int64_t now_us = env_boot_us(controller->env);
        state->status_ask = 0;
        loop_wake(controller->loop, group->key);
        if (response->outcome == KUBE_OK && cJSON_IsObject(response->body)) {
            state->status_failures = 0;
            controller_take_response(controller, KUBE_NEOSET, response->body);
            note_stored(asked, response->body);
        } else {
            /* A conflict is normal: the next reconcile writes the status against the new resourceVersion. */
            bool is_conflict = response->http == 409 && state->status_failures < UNLOGGED_CONFLICTS_MAX;
            if (response->outcome == KUBE_REFUSED && response->http != 404 && !is_conflict)
                report_refusal(controller, group, "cannot write the status", response);
            str_replace(&state->status_sent, NULL);
            int64_t pause_us =
                kube_backoff_us(controller->env, state->status_failures++, response->retry_after_us);
            state->status_not_before_boot_us = now_us + MAX(pause_us, STATUS_CONFLICT_US);
        }
    }
    asked_free(asked);
}

/* An `advance` step writes the whole status, so it restarts the interval between status writes. */
void follow_advance(struct controller *controller, struct set_group *group,
                    const struct step_outcome *outcome)
{
    const cJSON *status = json_get(outcome->object, "status");
    if (outcome->step_kind != STEP_ADVANCE || outcome->kind != JOURNAL_APPLIED || !status)
        return;
    struct set_state *state = controller_state_of(group);
    free(state->status_sent);
    state->status_sent = neoset_summary_text(status);
    state->status_sent_boot_us = env_boot_us(controller->env);
    state->status_kept = true;
    remember_urgent_fields(state, status);
}

static bool is_urgent(const struct set_state *state, const cJSON *status)
{
    return !str_equal(json_str(status, "phase"), state->status_phase) ||
           json_int64_or(status, "observedGeneration", 0) != state->status_generation;
}

static bool has_backlog(const struct controller *controller)
{
    struct gateway_metrics metrics;
    gateway_metrics_get(controller->gateway, &metrics);
    return metrics.open - metrics.parked >= BACKLOG_STEPS;
}

void follow_status(struct controller *controller, struct set_group *group, struct neoset_decision *decision)
{
    struct set_state *state = group->state;
    const cJSON *status_patch = decision->status_patch;
    if (!status_patch || state->status_ask)
        return; /* the response to an in-flight write enqueues the NeoSet */
    if (gateway_is_open(controller->gateway, KUBE_NEOSET, group->namespace, group->name))
        return; /* the write would break that step's precondition; its outcome enqueues the NeoSet */
    int64_t now_us = env_boot_us(controller->env);
    bool again = str_equal(decision->summary, state->status_sent) && !state->status_kept;
    int64_t pause_us = again ? SAME_STATUS_US : STATUS_EVERY_US;
    if (is_urgent(state, json_get(status_patch, "status")))
        pause_us = 0;
    int64_t due_us = state->status_not_before_boot_us;
    if (state->status_sent)
        due_us = MAX(due_us, state->status_sent_boot_us + pause_us);
    int64_t latest_us = state->status_sent_boot_us + STATUS_BACKLOG_US;
    bool is_progress = state->status_sent && pause_us > 0 && !decision->changes_condition;
    if (now_us >= due_us && is_progress && has_backlog(controller))
        due_us = MIN(now_us + STATUS_EVERY_US, latest_us);
    if (now_us < due_us) {
        loop_wake_at(controller->loop, group->key, due_us);
        return;
    }
    remember_urgent_fields(state, json_get(status_patch, "status"));
    str_replace(&state->status_sent, decision->summary);
    state->status_sent_boot_us = now_us;
    state->status_kept = false;
    struct asked *asked = asked_make(controller, group, NULL);
    state->status_ask = asked->number;
    /* A delayed request must not overwrite a newer status, or that of a recreated NeoSet. */
    json_set_str(json_ensure_object(decision->status_patch, "metadata"), "resourceVersion",
                 group->set->version);
    unjournaled_write(controller->unjournaled,
                      &(struct unjournaled_request){.kind = UNJOURNALED_STATUS,
                                                    .method = "PATCH",
                                                    .resource = KUBE_NEOSET,
                                                    .namespace = group->namespace,
                                                    .name = group->name,
                                                    .subresource = "status",
                                                    .content_type = KUBE_MERGE,
                                                    .body = decision->status_patch,
                                                    .timeout_us = LONG_WRITE_TIMEOUT_US},
                      status_done, asked);
}

/* --- the dry run of a template -------------------------------------------------------------------------- */

/* Ends a dry run of either kind. One that has failed delays the next. */
static void end_dry_run(const struct asked *asked, struct set_group *group, bool has_failed,
                        const struct kube_answer *response)
{
    struct env *env = asked->controller->env;
    struct set_state *state = group->state;
    if (has_failed)
        state->dry_run_not_before_boot_us =
            env_boot_us(env) + kube_backoff_us(env, state->dry_run_failures++, response->retry_after_us);
    else
        state->dry_run_failures = 0;
    state->dry_run_ask = 0;
    loop_wake(asked->controller->loop, group->key);
}

static void dry_run_done(void *context, const struct kube_answer *response)
{
    struct asked *asked = context;
    struct set_group *group = asked_group(asked);
    if (group && controller_state_of(group)->dry_run_ask == asked->number) {
        enum dry_run_state result = dry_run_note_template(group->observed, asked->revision, asked->pod,
                                                          response, env_boot_us(asked->controller->env));
        end_dry_run(asked, group, result == DRY_RUN_INCOMPLETE, response);
    }
    asked_free(asked);
}

void follow_dry_run(struct controller *controller, struct set_group *group, const cJSON *pod,
                    const char *revision)
{
    struct set_state *state = group->state;
    if (!pod || state->dry_run_ask)
        return;
    int64_t now_us = env_boot_us(controller->env);
    if (now_us < state->dry_run_not_before_boot_us) {
        /* Replacing a missing pod waits for a first result, so record one while the dry run is backing
         * off. */
        if (observed_dry_run(group->observed, revision).state == DRY_RUN_UNKNOWN) {
            neoset_note_dry_run(group->observed, revision, DRY_RUN_INCOMPLETE, "the previous dry run failed",
                                now_us);
            loop_wake(controller->loop, group->key);
        }
        loop_wake_at(controller->loop, group->key, state->dry_run_not_before_boot_us);
        return;
    }
    struct asked *asked = asked_make(controller, group, revision);
    asked->pod = json_copy(pod);
    state->dry_run_ask = asked->number;
    struct unjournaled_request request =
        dry_run_of_template(group->set, pod, revision, LONG_WRITE_TIMEOUT_US);
    unjournaled_write(controller->unjournaled, &request, dry_run_done, asked);
}

/* --- the admission check ------------------------------------------------------------------------------- */

static void admission_done(void *context, const struct kube_answer *response);

static void send_admission_dry_run(struct asked *asked, const struct set_group *group)
{
    struct unjournaled_request request =
        dry_run_of_check(group->namespace, &asked->check, asked->responses, LONG_WRITE_TIMEOUT_US);
    unjournaled_write(asked->controller->unjournaled, &request, admission_done, asked);
}

static void admission_done(void *context, const struct kube_answer *response)
{
    struct asked *asked = context;
    struct set_group *group = asked_group(asked);
    if (group && controller_state_of(group)->dry_run_ask == asked->number) {
        enum admission_state result = dry_run_note_check(group->observed, &asked->check, asked->responses,
                                                         response, env_boot_us(asked->controller->env));
        if (result == ADMISSION_UNCHECKED) {
            send_admission_dry_run(asked, group);
            return;
        }
        end_dry_run(asked, group, result == ADMISSION_FAILING, response);
    }
    asked_free(asked);
}

void follow_admission(struct controller *controller, struct set_group *group,
                      const struct neoset_decision *decision)
{
    struct set_state *state = group->state;
    if (decision->admission.kind == ADMISSION_NO_CHECK || state->dry_run_ask)
        return;
    if (env_boot_us(controller->env) < state->dry_run_not_before_boot_us) {
        loop_wake_at(controller->loop, group->key, state->dry_run_not_before_boot_us);
        return;
    }
    struct asked *asked = asked_make(controller, group, NULL);
    admission_check_copy(&asked->check, &decision->admission);
    asked->responses = json_new_array();
    state->dry_run_ask = asked->number;
    send_admission_dry_run(asked, group);
}

/* --- reads ---------------------------------------------------------------------------------------------- */

void follow_reads(struct controller *controller, struct set_group *group,
                  const struct neoset_decision *decision)
{
    if (decision->retention_settled)
        neoset_note_retention(group->observed, group->set->generation);
    if (decision->read_set)
        controller_refresh(controller, KUBE_NEOSET, group->namespace, group->name, group);
    if (decision->read_revision)
        controller_refresh(controller, KUBE_REVISION, group->namespace, decision->read_revision, group);
}
