/* SPDX-License-Identifier: Apache-2.0
 *
 * The PVCs of a resize: dry-runs each expansion, patches the PVCs, and waits for their progress. */
#include "volume/converge/internal.h"

#include "volume/converge/claim_dry_run.h"
#include "volume/decide/recover.h"
#include "volume/provisioner.h"

/* How long to wait for the storage controller to respond to the first PVC of a StorageClass (README.md,
 * Converge 4). */
#define FIRST_ANSWER_US (30 * US_PER_S)

static const struct volume_item *claim_now(const struct converge *converge)
{
    ENSURE(converge->claim < converge->decision.claims.count);
    return &converge->decision.claims.items[converge->claim];
}

static bool has_passed_dry_run(const struct converge *converge, const struct volume_item *claim)
{
    return str_equal(json_str(converge->checked, claim->name), claim->to);
}

size_t next_to_check(const struct converge *converge)
{
    const struct volume_items *claims = &converge->decision.claims;
    size_t i = 0;
    while (i < claims->count && has_passed_dry_run(converge, &claims->items[i]))
        i++;
    return i;
}

/* The PVC's current request plus one byte, as an exact decimal. The caller frees it. */
static char *one_byte_more(const struct volume_item *claim)
{
    struct quantity more = claim->from_size;
    more.nano += 1000000000;
    more.format = QUANTITY_DECIMAL;
    return quantity_exact_text(&more);
}

/* A 403 for the new size (check_step 0) does not tell its cause. Dry runs with the current size (1) and with
 * one byte more (2) tell RBAC, the StorageClass and a quota apart. */
void build_claim_check(struct converge *converge, struct unjournaled_request *ret)
{
    const struct volume_item *claim = claim_now(converge);
    CLEANUP_FREE char *more = converge->check_step == 2 ? one_byte_more(claim) : NULL;
    const char *size = more ? more : converge->check_step == 1 && claim->from ? claim->from : claim->to;
    cJSON *body = growth_patch(size);
    if (claim->uid)
        json_set_str(json_ensure_object(body, "metadata"), "uid", claim->uid);
    converge_ask(converge, ret, "PATCH", claim->name, KUBE_MERGE, body);
    ret->resource = KUBE_CLAIM;
}

static void take_rejected_dry_run(struct converge *converge, enum claim_check_verdict verdict,
                                  const char *words)
{
    /* This patch would only lower a mistyped request, which Kubernetes before 1.32 refuses. The resize does
     * not fail for that, but is decided again without the correction. */
    if (converge->claim < converge->lowered) {
        converge->cannot_lower = true;
        converge_wait(converge, 0, NULL);
        return;
    }
    const struct volume_item *claim = claim_now(converge);
    enum error_code code = verdict == CLAIM_CHECK_PERMISSION ? ERROR_FORBIDDEN
                           : verdict == CLAIM_CHECK_BAD_SIZE ? ERROR_INVALID
                                                             : ERROR_FAILED;
    const char *written =
        converge->has_written ? "PVCs already patched keep their new request" : "nothing was written";
    converge_end(converge, code,
                 xasprintf("StatefulSet %s: PVC %s cannot be expanded from %s to %s: %s: %s (%s)",
                           converge->name, claim->name, claim->from ? claim->from : "none", claim->to,
                           claim_check_text(verdict), words, written));
}

void take_claim_check(struct converge *converge, const struct kube_answer *answer)
{
    enum claim_check_verdict verdict = claim_check_result(answer);
    if (verdict == CLAIM_CHECK_LATER) {
        converge_ask_later(converge, answer);
    } else if (converge->check_step == 1) {
        converge->check_same = answer->http;
        converge->check_step = 2;
    } else if (converge->check_step == 2) {
        take_rejected_dry_run(
            converge,
            claim_check_why(converge->check_same, answer->http, converge->snapshot->classes != NULL),
            converge->check_message);
    } else if (verdict == CLAIM_CHECK_REFUSED) {
        str_replace(&converge->check_message, answer->summary);
        converge->check_step = 1;
    } else if (verdict == CLAIM_CHECK_PASSED) {
        json_set_str(converge->checked, claim_now(converge)->name, claim_now(converge)->to);
        choose_expansion(converge);
    } else if (verdict == CLAIM_CHECK_CONFLICT && ++converge->conflicts < CONFLICTS_MAX) {
        converge_wait(converge, 0, NULL);
    } else {
        CLEANUP_FREE char *words = converge_explanation(converge, answer);
        take_rejected_dry_run(converge, verdict, words);
    }
}

char *claim_sizes_before(const struct converge *converge, const struct volume_items *claims)
{
    CLEANUP_JSON cJSON *set = json_copy(converge->snapshot->set);
    for (size_t i = claims->count; i-- > 0;) {
        const cJSON *template =
            kube_object_find(json_path(set, "spec", "volumeClaimTemplates", NULL), claims->items[i].template);
        cJSON *requests = json_path(template, "spec", "resources", "requests", NULL);
        const cJSON *capacity =
            volume_capacity(kube_object_find(converge->snapshot->claims, claims->items[i].name));
        if (requests && capacity)
            json_set_item(requests, "storage", json_copy(capacity));
    }
    CLEANUP_FREE char *sizes = recreate_sizes_text(set);
    return xasprintf("%s (uid %s)", sizes, kube_object_uid(set));
}

static void await_answer(struct converge *converge, const char *claim, const char *class)
{
    str_replace(&converge->first_claim, claim);
    str_replace(&converge->first_class, class);
    converge->first_boot_us = converge->snapshot->boot_us;
}

static void note_raised(struct converge *converge, const char *claim, const char *uid)
{
    json_set_str(converge->raised, claim, uid ? uid : "");
}

/* Whether this run patched the PVC and another client then changed its request. Patching it again would start
 * an endless fight. */
static bool is_contested(const struct converge *converge, const struct volume_item *claim)
{
    const char *raised = json_str(converge->raised, claim->name);
    return raised && str_equal(raised, claim->uid ? claim->uid : "");
}

static char *contested_text(const struct volume_item *claim)
{
    return xasprintf("this resize requested %s, and another client then changed the request to %s", claim->to,
                     claim->from ? claim->from : "none");
}

const struct volume_item *find_contested(const struct converge *converge)
{
    const struct volume_items *claims = &converge->decision.claims;
    for (size_t i = 0; i < claims->count; i++)
        if (is_contested(converge, &claims->items[i]))
            return &claims->items[i];
    return NULL;
}

void refuse_contested(struct converge *converge, const struct volume_item *claim)
{
    CLEANUP_FREE char *text = contested_text(claim);
    converge_end(converge, ERROR_FAILED,
                 xasprintf("StatefulSet %s: PVC %s has a competing writer: %s. StatefulSet %s is unchanged. "
                           "Make both use the same size%s",
                           converge->name, claim->name, text, converge->name, converge_rerun_text(converge)));
}

bool yields_lagging(struct converge *converge, const struct volume_item *claim)
{
    if (!is_contested(converge, claim))
        return false;
    CLEANUP_FREE char *text = contested_text(claim);
    json_set_str(converge->refused_claims, claim->name, text);
    return true;
}

void caught_up(struct converge *converge)
{
    converge->grown++;
    note_raised(converge, kube_object_name(converge->object), kube_object_uid(converge->object));
}

/* PVCs are patched one at a time. After the first of a StorageClass, the run waits for the storage driver's
 * response, so that an infeasible size is requested for one PVC and not for all. */
void claim_expanded(struct converge *converge)
{
    const struct volume_item *claim = claim_now(converge);
    converge->grown++;
    note_raised(converge, claim->name, claim->uid);
    const char *class = claim->class ? claim->class : "";
    if (!json_get(converge->answered, class)) {
        await_answer(converge, claim->name, class);
        converge_wait(converge, 0, NULL);
    } else if (++converge->claim == converge->decision.claims.count) {
        converge_wait(converge, 0, NULL);
    }
}

/* Each dry run can pass although the PVCs together exceed a ResourceQuota. */
void claim_rejected(struct converge *converge, const struct converge_outcome *outcome)
{
    const char *words = outcome->summary ? outcome->summary : "";
    if (converge->stage == CONVERGE_CATCH_UP) {
        const char *name = kube_object_name(converge->object);
        json_set_str(converge->refused_claims, name, words);
        converge_wait(converge, 0, NULL);
        return;
    }
    const struct volume_item *claim = claim_now(converge);
    converge_end(converge, ERROR_FAILED,
                 xasprintf("StatefulSet %s: PVC %s cannot be expanded from %s to %s although its dry run "
                           "passed: %s. The PVCs together may exceed a ResourceQuota, or the StorageClass "
                           "may no longer allow expansion. PVCs already patched keep their new request. "
                           "StatefulSet %s is unchanged. Fix the cause%s",
                           converge->name, claim->name, claim->from ? claim->from : "none", claim->to, words,
                           converge->name, converge_rerun_text(converge)));
}

struct step_request *expand_step(const struct converge *converge)
{
    const struct volume_item *claim = claim_now(converge);
    struct step_request *request = converge_step(
        converge, STEP_GROW_CLAIM, KUBE_CLAIM, claim->name,
        kube_object_find(converge->snapshot->claims, claim->name),
        xasprintf("PVC %s: %s -> %s", claim->name, claim->from ? claim->from : "none", claim->to));
    free(request->fingerprint);
    request->fingerprint = xasprintf("grow %s", claim->to);
    request->body = growth_patch(claim->to);
    return request;
}

/* Whether there is nothing to wait for. The PVC has its size, or gets it when a pod uses it: an unbound PVC
 * is provisioned with the requested size, and an unused volume's file system grows when it is mounted. */
static bool is_as_large_as_it_gets(const cJSON *set, const cJSON *claim, enum growth growth)
{
    bool is_bound = str_equal(json_path_str(claim, "status", "phase", NULL), "Bound");
    return !is_bound || growth == GROWTH_DONE ||
           ((growth == GROWTH_NODE || growth == GROWTH_NODE_FAILED) && !volume_is_claim_in_use(claim, set));
}

const cJSON *find_expanding(const struct converge *converge, int64_t since_us, int *ret_count,
                            enum growth *ret)
{
    const cJSON *found = NULL;
    const cJSON *claim = NULL;
    *ret_count = 0;
    cJSON_ArrayForEach (claim, converge->own_claims) {
        if (kube_object_is_deleting(claim))
            continue;
        enum growth growth = growth_of(claim, since_us);
        if (is_as_large_as_it_gets(converge->snapshot->set, claim, growth))
            continue;
        (*ret_count)++;
        /* The caller acts on one PVC, so it gets the worst: an infeasible size, else one that may yet turn
         * out infeasible. */
        if (!found || growth == GROWTH_INFEASIBLE ||
            (growth_holds_others(growth) && *ret != GROWTH_INFEASIBLE)) {
            found = claim;
            *ret = growth;
        }
    }
    return found;
}

void warn_of_provisioners(struct converge *converge)
{
    const struct volume_items *claims = &converge->decision.claims;
    const cJSON *claim = NULL;
    cJSON_ArrayForEach (claim, converge->own_claims) {
        CLEANUP_FREE char *warning = provisioner_warning(claim);
        for (size_t i = 0; warning && i < claims->count; i++)
            if (str_equal(claims->items[i].name, kube_object_name(claim)))
                converge_warn(converge, CONVERGE_EXPAND, STEAL(warning));
    }
}

char *never_expanded_text(const struct converge *converge)
{
    const cJSON *claim = NULL;
    cJSON_ArrayForEach (claim, converge->own_claims) {
        CLEANUP_FREE char *warning = provisioner_warning(claim);
        if (warning && !is_as_large_as_it_gets(converge->snapshot->set, claim, growth_of(claim, 0)))
            return STEAL(warning);
    }
    return NULL;
}

static char *infeasible_remedy(const struct converge *converge, const char *capacity)
{
    if (!converge->options.goal.only_expands)
        return xasprintf(
            "Set a feasible size above %s in the manifest, then run: neosetctl resize recover -n %s -f FILE",
            capacity, converge->namespace);
    if (converge->cannot_lower)
        return xstrdup("The API server refuses to lower the request, as it does before Kubernetes 1.32");
    /* A rerun lowers only neoset's own requests, so one that is left is another client's. */
    char *unmet = unmet_request_text(converge);
    return unmet ?: xasprintf("Run `neosetctl resize expand` again with a feasible size above %s", capacity);
}

static char *infeasible_text(const struct converge *converge, const cJSON *claim)
{
    const char *capacity = json_path_str(claim, "status", "capacity", "storage", NULL);
    CLEANUP_FREE char *said = growth_said(claim, NULL, 0);
    if (converge->options.caller == CALLER_CONTROLLER) {
        CLEANUP_FREE char *state = growth_describe(GROWTH_INFEASIBLE, said);
        return xasprintf("StatefulSet %s: PVC %s requests %s: %s", converge->name, kube_object_name(claim),
                         growth_request(claim), state);
    }
    CLEANUP_FREE char *remedy = infeasible_remedy(converge, capacity ?: "the current capacity");
    return xasprintf("infeasible: PVC %s requests %s and has %s: the storage driver cannot provide that "
                     "size%s%s. StatefulSet %s is unchanged. %s",
                     kube_object_name(claim), growth_request(claim), capacity ? capacity : "less",
                     said ? "; driver message: " : "", said ? said : "", converge->name, remedy);
}

/* `resize expand` is given up then. It leaves no trace on the StatefulSet, so after the size was corrected
 * from another machine, `continue` on this one could not tell, and would request the mistyped size again. */
void end_infeasible(struct converge *converge, const cJSON *claim)
{
    converge->has_given_up |= converge->options.goal.only_expands;
    converge_end(converge, ERROR_FAILED, infeasible_text(converge, claim));
}

/* The text suggests a command that lowers a request. A controller cannot run it, and a run that lowers
 * requests itself does not need it. */
char *unmet_request_text(const struct converge *converge)
{
    if (converge->options.caller == CALLER_CONTROLLER || converge->options.goal.recovers ||
        converge->lowered > 0)
        return NULL;
    return recover_unmet_text(converge->snapshot->set, converge->desired, converge->own_claims,
                              !converge->options.goal.only_expands);
}

char *expansion_state_text(struct converge *converge, const cJSON *claim, enum growth growth,
                           int64_t since_us)
{
    if (growth_awaits_earlier(claim) && !volume_is_claim_in_use(claim, converge->snapshot->set))
        return xstrdup("the storage driver waits until the file system has grown to an earlier size, and "
                       "that needs a pod that mounts the volume: scale the StatefulSet up");
    /* A healthy expansion takes a second or two, so Events are read only for a slow one. */
    if (since_us >= ASKS_AFTER_US)
        str_replace(&converge->asks_about, kube_object_name(claim));
    CLEANUP_FREE char *said = growth_said(claim, converge->snapshot->events, converge_server_us(converge));
    CLEANUP_FREE char *unmet = unmet_request_text(converge);
    return xasprintf("%s%s%s%s%s", growth_text(growth), said ? "; driver message: " : "", said ?: "",
                     unmet ? "; " : "", unmet ?: "");
}

static const char *class_of(const cJSON *claim)
{
    const char *class = volume_class_of(claim);
    return class ? class : "";
}

/* A PVC that an earlier run patched, and whose storage controller has not responded, is still the first of
 * its StorageClass. Otherwise each interrupted run would patch one more PVC, until all were patched and none
 * had expanded. */
static void await_first_of_earlier_run(struct converge *converge)
{
    const cJSON *claim = NULL;
    /* A plan patches nothing. A run that lowers requests must not wait for the request that it corrects. */
    if (converge->first_claim || converge->lowered > 0 || converge->options.mode == CONVERGE_MODE_PLAN ||
        converge->options.goal.recovers)
        return;
    cJSON_ArrayForEach (claim, converge->own_claims) {
        enum growth growth = growth_of(claim, 0);
        bool is_asked = !kube_object_is_deleting(claim) &&
                        !is_as_large_as_it_gets(converge->snapshot->set, claim, growth);
        if (is_asked && !growth_is_answered(growth) && !json_get(converge->answered, class_of(claim))) {
            await_answer(converge, kube_object_name(claim), class_of(claim));
            return;
        }
    }
}

bool first_is_awaited(struct converge *converge)
{
    await_first_of_earlier_run(converge);
    if (!converge->first_claim)
        return false;
    int64_t waited_us = converge->snapshot->boot_us - converge->first_boot_us;
    const cJSON *claim = kube_object_find(converge->snapshot->claims, converge->first_claim);
    enum growth growth = claim ? growth_of(claim, waited_us) : GROWTH_DONE;
    if (!growth_is_answered(growth) && waited_us < FIRST_ANSWER_US) {
        CLEANUP_FREE char *state = expansion_state_text(converge, claim, growth, waited_us);
        converge_wait(converge, POLL_US,
                      xasprintf("PVC %s, the first of its StorageClass: %s", converge->first_claim, state));
        return true;
    }
    json_set_item(converge->answered, converge->first_class, json_new_int64(1));
    free(STEAL(converge->first_claim));
    free(STEAL(converge->first_class));
    return false;
}
