/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/client/rehearsal.h"

#include "neoset/controller/dry_runs.h"
#include "neoset/model/rules/selector.h"
#include "neoset/model/rules/startup_probe.h"

/* For a forecast, the pods count as first seen this long ago, so that the planner does not wait for a quota
 * to catch up. */
#define SEEN_AGO_US (60 * US_PER_S)
#define LONG_AGO_US (366LL * 24 * 3600 * US_PER_S)

/* --- the snapshot --------------------------------------------------------------------------------------- */

/* The controller adopts an orphan that matches the selector before it decides anything else. */
static bool will_be_adopted(const struct cached_set *set, const cJSON *object)
{
    CLEANUP_JSON cJSON *selector = kube_object_controller(object) ? NULL : body_parse(set->selector);
    return selector && selector_matches(selector, json_get(object, "metadata", "labels"));
}

static void read_pod(struct rehearsal *rehearsal, const cJSON *object, bool is_forecast)
{
    const struct cached_set *set = rehearsal->set;
    const char *name = kube_object_name(object);
    int ordinal = 0;
    if (!name || !neoset_is_pod_name_of(set->name, name, &ordinal))
        return;
    CLEANUP_JSON cJSON *adopted = is_forecast && will_be_adopted(set, object) ? json_copy(object) : NULL;
    if (adopted) {
        json_remove(json_get(adopted, "metadata"), "ownerReferences");
        json_append_item(json_add_array(json_get(adopted, "metadata"), "ownerReferences"),
                         body_owner_set(set, true));
    }
    struct cached_pod *pod = cached_pod_make(rehearsal->pool, adopted ?: object);
    if (!pod)
        return;
    APPEND(rehearsal->pods, rehearsal->snapshot.pod_count, pod);
    /* While another controller's gate keeps Ready False, the planner counts the containers as ready from when
     * it first sees them. A command sees them only once, so it takes them to have been ready for long, or
     * they would never pass minReadySeconds. */
    bool is_undated = pod->foreign_gate_down && cached_pod_probes_ready(pod);
    int64_t seen_ago_us = is_forecast ? SEEN_AGO_US : is_undated ? LONG_AGO_US : 0;
    neoset_observe_pod(rehearsal->observed, pod, rehearsal->snapshot.wall_us - seen_ago_us,
                       rehearsal->snapshot.boot_us - seen_ago_us);
}

static void add_revision(struct rehearsal *rehearsal, const cJSON *object)
{
    struct cached_revision *revision = cached_revision_make(rehearsal->pool, object);
    if (revision)
        APPEND(rehearsal->revisions, rehearsal->snapshot.revision_count, revision);
}

static void read_revisions(struct rehearsal *rehearsal)
{
    const struct cached_set *set = rehearsal->set;
    JSON_EACH (object, rehearsal->input->revisions)
        if (kube_object_is_controlled_by(object, set->uid) || will_be_adopted(set, object))
            add_revision(rehearsal, object);
    if (set->problem)
        return;
    /* The revision that the controller would create. It has the lowest number, so an equal one is preferred.
     */
    CLEANUP_FREE char *name = revision_name(set->name, set->template_digest, set->rollout.collision_count);
    CLEANUP_JSON cJSON *created = revision_object(set, name, 0);
    revision_name_release(created, set, (const struct cached_revision *const *)rehearsal->revisions,
                          rehearsal->snapshot.revision_count);
    char now[TIME_TEXT_SIZE];
    time_format_seconds(rehearsal->input->wall_us, now);
    json_set_str(json_get(created, "metadata"), "creationTimestamp", now);
    /* The revision's `data` is raw JSON text (kube_object_raw()), in which the template cannot be looked up.
     * Printing and parsing turns it into a tree, as the API server would return it. */
    CLEANUP_FREE char *text = json_print(created);
    CLEANUP_JSON cJSON *stored = body_parse(text);
    add_revision(rehearsal, stored);
}

static int by_name(const void *a, const void *b)
{
    return strcmp((*(struct cached_claim *const *)a)->name, (*(struct cached_claim *const *)b)->name);
}

static void read_claims(struct rehearsal *rehearsal)
{
    JSON_EACH (object, rehearsal->input->claims) {
        const char *name = kube_object_name(object);
        int ordinal = 0;
        struct cached_claim *claim = name && cached_set_claim_template(rehearsal->set, name, &ordinal)
                                         ? cached_claim_make(rehearsal->pool, object)
                                         : NULL;
        if (claim)
            APPEND(rehearsal->claims, rehearsal->snapshot.claim_count, claim);
    }
    SORT(rehearsal->claims, rehearsal->snapshot.claim_count, by_name);
}

struct cached_claim *rehearsal_claim(const struct rehearsal *rehearsal, const char *name)
{
    size_t count = rehearsal->snapshot.claim_count;
    size_t at = COUNT_LEADING(rehearsal->claims, count, claim, strcmp((*claim)->name, name) < 0);
    return at < count && str_equal(rehearsal->claims[at]->name, name) ? rehearsal->claims[at] : NULL;
}

static const struct cached_claim *find_claim(void *context, const char *name)
{
    return rehearsal_claim(context, name);
}

static const struct pod_warnings *find_warnings(void *context, const struct cached_pod *pod)
{
    struct rehearsal *rehearsal = context;
    pod_warnings_done(&rehearsal->warnings);
    if (pod->uid)
        pod_warnings_parse(json_get(rehearsal->input->events, pod->uid), pod->uid, &rehearsal->warnings);
    return &rehearsal->warnings;
}

static bool no_open_step(void *, enum kube_resource, const char *, struct neoset_open_step *)
{
    return false;
}

static bool nothing_in_doubt(void *)
{
    return false;
}

/* --- the planner ---------------------------------------------------------------------------------------- */

static void read_snapshot(struct rehearsal *rehearsal, const struct forecast_input *input, bool is_forecast)
{
    *rehearsal = (struct rehearsal){.input = input, .pool = intern_make(), .observed = observations_make()};
    rehearsal->set = cached_set_make(rehearsal->pool, input->object);
    PRE(rehearsal->set && rehearsal->set->uid);
    struct neoset_snapshot *snapshot = &rehearsal->snapshot;
    *snapshot = (struct neoset_snapshot){.wall_us = input->wall_us,
                                         .boot_us = SEEN_AGO_US,
                                         .fresh = true,
                                         .can_dry_run = input->dry_run != NULL,
                                         .server_minor = input->server_minor,
                                         .set = rehearsal->set,
                                         .observed = rehearsal->observed,
                                         .quotas = input->quotas,
                                         .claim = find_claim,
                                         .open_step = no_open_step,
                                         .availability_in_doubt = nothing_in_doubt,
                                         .context = rehearsal};
    JSON_EACH (pod, input->pods)
        read_pod(rehearsal, pod, is_forecast);
    snapshot->pods = (const struct cached_pod *const *)rehearsal->pods;
}

void rehearsal_observe(struct rehearsal *rehearsal, const cJSON *set, const cJSON *pods,
                       const cJSON *revisions, int64_t wall_us)
{
    const struct forecast_input input = {
        .object = set, .pods = pods, .revisions = revisions, .wall_us = wall_us};
    read_snapshot(rehearsal, &input, false);
    /* Pods are compared with the update revision, so the others are of no use without it. */
    const char *update = rehearsal->set->rollout.update_revision;
    if (update && kube_object_is_controlled_by(kube_object_find(revisions, update), rehearsal->set->uid))
        read_revisions(rehearsal);
    rehearsal->snapshot.revisions = (const struct cached_revision *const *)rehearsal->revisions;
    rehearsal->input = NULL;
    struct plan *plan = &rehearsal->plan;
    plan_begin(plan, &rehearsal->snapshot, &rehearsal->decision);
    plan->template_revision = plan->spec_revision;
    plan->active = plan->stored.present && plan_is_active(plan);
    plan_member_states(plan);
}

static void find_peer(void *context, struct peer *peer)
{
    struct rehearsal *own = context, *found = own;
    while (found && !str_equal(found->set->name, peer->name))
        found = found->next_peer;
    const cJSON *object = kube_object_find(own->input->others, peer->name);
    if (!found && object) {
        const struct forecast_input input = {
            .object = object, .revisions = own->input->revisions, .wall_us = own->input->wall_us};
        found = xcalloc(1, sizeof(*found));
        read_snapshot(found, &input, true);
        read_revisions(found);
        found->input = NULL;
        found->next_peer = own->next_peer;
        own->next_peer = found;
    }
    if (!found)
        return;
    /* The peer gets its own array of the revisions, because the planner frees that array (see `peer` in
     * neoset/plan/plan.h). The revisions themselves stay with the rehearsal. */
    struct neoset_snapshot snapshot = found->snapshot;
    const struct cached_revision **revisions = xcalloc(snapshot.revision_count + 1, sizeof(*revisions));
    for (size_t i = 0; i < snapshot.revision_count; i++)
        revisions[i] = found->revisions[i];
    snapshot.revisions = revisions;
    neoset_as_peer(&snapshot, peer);
}

void rehearsal_begin(struct rehearsal *rehearsal, const struct forecast_input *input)
{
    struct neoset_snapshot *snapshot = &rehearsal->snapshot;
    read_snapshot(rehearsal, input, true);
    read_revisions(rehearsal);
    read_claims(rehearsal);
    const struct budget *budget = input->budget;
    if (budget)
        neoset_note_budget(rehearsal->observed, budget_make(budget->name, budget->object, budget->http,
                                                            budget->error, snapshot->boot_us));
    snapshot->peer = find_peer;
    snapshot->warnings = find_warnings;
    snapshot->claims = (const struct cached_claim *const *)rehearsal->claims;
    snapshot->revisions = (const struct cached_revision *const *)rehearsal->revisions;
    /* The first reconcile stores the new update revision, and the second acts on it. */
    preview_begin(&rehearsal->plan, snapshot, &rehearsal->decision);
    rollout_status_done(&rehearsal->set->rollout);
    rollout_status_copy(&rehearsal->set->rollout, &rehearsal->plan.next);
    rehearsal->set->retries_suspended = rehearsal->plan.retries_suspended;
    plan_done(&rehearsal->plan);
    preview_begin(&rehearsal->plan, snapshot, &rehearsal->decision);
}

struct pod_change rehearsal_classify_templates(struct rehearsal *rehearsal)
{
    const struct plan *plan = &rehearsal->plan;
    const char *current = plan->current_revision ? plan->current_revision->template_text : NULL;
    if (current && !rehearsal->diff.labels)
        template_diff_make(current, plan->update_revision->template_text, &rehearsal->diff);
    return pod_change_classify(
        &(struct change_input){.strategy = plan->spec->strategy,
                               .options = plan->spec->in_place,
                               .diff = current ? &rehearsal->diff : NULL,
                               .inherits_started = startup_is_inherited(plan->snapshot->server_minor)});
}

void rehearsal_done(struct rehearsal *rehearsal)
{
    template_diff_done(&rehearsal->diff);
    if (rehearsal->next_peer)
        rehearsal_done(rehearsal->next_peer);
    free(rehearsal->next_peer);
    neoset_decision_done(&rehearsal->decision);
    plan_done(&rehearsal->plan);
    for (size_t i = 0; i < rehearsal->snapshot.pod_count; i++)
        cached_pod_free(rehearsal->pods[i]);
    for (size_t i = 0; i < rehearsal->snapshot.claim_count; i++)
        cached_claim_free(rehearsal->claims[i]);
    for (size_t i = 0; i < rehearsal->snapshot.revision_count; i++)
        cached_revision_free(rehearsal->revisions[i]);
    pod_warnings_done(&rehearsal->warnings);
    free(rehearsal->pods);
    free(rehearsal->claims);
    free(rehearsal->revisions);
    observations_free(rehearsal->observed);
    cached_set_free(rehearsal->set);
    intern_free(rehearsal->pool);
}

/* --- dry runs ------------------------------------------------------------------------------------------- */

struct question {
    struct rehearsal *rehearsal;
    cJSON *responses;
    enum admission_state result;
};

static void template_answered(void *context, const struct kube_answer *response)
{
    struct rehearsal *rehearsal = context;
    dry_run_note_template(rehearsal->observed, rehearsal->decision.dry_run_revision,
                          rehearsal->decision.dry_run_pod, response, rehearsal->snapshot.boot_us);
}

static void check_answered(void *context, const struct kube_answer *response)
{
    struct question *question = context;
    struct rehearsal *rehearsal = question->rehearsal;
    question->result = dry_run_note_check(rehearsal->observed, &rehearsal->decision.admission,
                                          question->responses, response, rehearsal->snapshot.boot_us);
}

static bool answer_template(struct rehearsal *rehearsal)
{
    const struct neoset_decision *decision = &rehearsal->decision;
    struct unjournaled_request request =
        dry_run_of_template(rehearsal->set, decision->dry_run_pod, decision->dry_run_revision, 0);
    return rehearsal->input->dry_run(rehearsal->input->context, &request, template_answered, rehearsal) &&
           !observed_dry_run(rehearsal->observed, decision->dry_run_revision).is_failing;
}

static bool answer_check(struct rehearsal *rehearsal)
{
    CLEANUP_JSON cJSON *responses = json_new_array();
    struct question question = {rehearsal, responses, ADMISSION_UNCHECKED};
    while (question.result == ADMISSION_UNCHECKED) {
        struct unjournaled_request request =
            dry_run_of_check(rehearsal->set->namespace, &rehearsal->decision.admission, responses, 0);
        if (!rehearsal->input->dry_run(rehearsal->input->context, &request, check_answered, &question))
            return false;
    }
    return question.result != ADMISSION_FAILING;
}

bool rehearsal_answer(struct rehearsal *rehearsal)
{
    const struct neoset_decision *decision = &rehearsal->decision;
    if (!rehearsal->snapshot.can_dry_run ||
        (!decision->dry_run_pod && decision->admission.kind == ADMISSION_NO_CHECK))
        return false;
    rehearsal->snapshot.can_dry_run =
        decision->dry_run_pod ? answer_template(rehearsal) : answer_check(rehearsal);
    preview_forget(&rehearsal->plan);
    return true;
}
