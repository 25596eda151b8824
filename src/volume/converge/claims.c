/* SPDX-License-Identifier: Apache-2.0
 *
 * The stages that expand PVCs: a dry run of each, the patches, and after the recreation a patch of any PVC
 * that was created in the meantime. */
#include "volume/converge/internal.h"

#include "kube/response.h"
#include "kube/spec_lists.h"
#include "volume/converge/claim_dry_run.h"
#include "volume/survey.h"

static const struct volume_item *claim_now(const struct converge *converge)
{
    ENSURE(converge->expansion.index < converge->decision.claims.count);
    return &converge->decision.claims.items[converge->expansion.index];
}

/* --- CHECK_CLAIM ---------------------------------------------------------------------------------------- */

static bool has_passed_dry_run(const struct converge *converge, const struct volume_item *claim)
{
    return str_equal(json_str(converge->claim_check.passed, claim->name), claim->to);
}

size_t next_to_check(const struct converge *converge, size_t first)
{
    const struct volume_items *claims = &converge->decision.claims;
    size_t i = first;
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

struct unjournaled_request check_claim_request(struct converge *converge)
{
    const struct volume_item *claim = claim_now(converge);
    enum tried_size tried = converge->claim_check.size;
    CLEANUP_FREE char *more = tried == TRY_BYTE_MORE ? one_byte_more(claim) : NULL;
    const char *size = tried == TRY_SAME_SIZE && claim->from ? claim->from : claim->to;
    cJSON *body = growth_patch(more ?: size);
    if (claim->uid)
        json_set_str(json_ensure_object(body, "metadata"), "uid", claim->uid);
    struct unjournaled_request request = converge_dry_run(converge, "PATCH", claim->name, KUBE_MERGE, body);
    request.resource = KUBE_CLAIM;
    return request;
}

const char *quota_advice(const struct converge *converge)
{
    return converge->options.goal.only_expands && converge->decision.claims.count > 1
               ? ". To expand only the PVCs that fit, name each as pvc/NAME"
               : "";
}

char *unchanged_text(const struct converge *converge)
{
    return converge->options.goal.only_expands ? xstrdup("")
                                               : xasprintf("StatefulSet %s is unchanged. ", converge->name);
}

static void take_rejected_dry_run(struct converge *converge, enum claim_check_verdict verdict,
                                  const char *words)
{
    /* This patch would only lower a mistyped request, which Kubernetes before 1.32 refuses. The resize does
     * not fail for that, but is decided again without the correction. */
    if (converge->expansion.index < converge->expansion.lowered) {
        converge->expansion.cannot_lower = true;
        converge_read_again(converge);
        return;
    }
    const struct volume_item *claim = claim_now(converge);
    /* A ResourceQuota is shared: what this PVC lacks, the others would use up. */
    bool exceeds_quota = words && strstr(words, "exceeded quota");
    if (converge->options.goal.only_expands && !exceeds_quota && verdict != CLAIM_CHECK_PERMISSION) {
        CLEANUP_FREE char *problem = xasprintf("%s: %s", claim_check_text(verdict), words);
        json_set_str(converge->expansion.refused, claim->name, problem);
        converge_read_again(converge);
        return;
    }
    enum error_code code = verdict == CLAIM_CHECK_PERMISSION ? ERROR_FORBIDDEN
                           : verdict == CLAIM_CHECK_BAD_SIZE ? ERROR_INVALID
                                                             : ERROR_FAILED;
    const char *written =
        converge->has_written ? "PVCs already patched keep their new request" : "nothing was written";
    converge_end(converge, code,
                 xasprintf("%sPVC %s cannot be expanded from %s to %s: %s: %s (%s)%s", converge->subject,
                           claim->name, claim->from ?: "none", claim->to, claim_check_text(verdict), words,
                           written, exceeds_quota ? quota_advice(converge) : ""));
}

/* The snapshot and the decision are unchanged, so the other checks of choose_expansion() wait for the last
 * PVC. */
static void take_passed_dry_run(struct converge *converge)
{
    json_set_str(converge->claim_check.passed, claim_now(converge)->name, claim_now(converge)->to);
    converge->expansion.index = next_to_check(converge, converge->expansion.index + 1);
    if (converge->expansion.index == converge->decision.claims.count)
        choose_expansion(converge);
}

void check_claim_response(struct converge *converge, const struct kube_answer *answer, int64_t)
{
    enum claim_check_verdict verdict = claim_check_result(answer);
    if (verdict == CLAIM_CHECK_LATER) {
        converge_retry_dry_run(converge, answer);
    } else if (converge->claim_check.size == TRY_SAME_SIZE) {
        converge->claim_check.same_size_http = answer->http;
        converge->claim_check.size = TRY_BYTE_MORE;
    } else if (converge->claim_check.size == TRY_BYTE_MORE) {
        take_rejected_dry_run(converge,
                              claim_check_why(converge->claim_check.same_size_http, answer->http,
                                              converge->snapshot->classes != NULL),
                              converge->claim_check.rejection);
    } else if (verdict == CLAIM_CHECK_REFUSED) {
        str_replace(&converge->claim_check.rejection, answer->summary);
        converge->claim_check.size = TRY_SAME_SIZE;
    } else if (verdict == CLAIM_CHECK_PASSED) {
        take_passed_dry_run(converge);
    } else if (verdict == CLAIM_CHECK_CONFLICT && ++converge->retries.conflicts < CONFLICTS_MAX) {
        converge_read_again(converge);
    } else {
        CLEANUP_FREE char *words = converge_explanation(converge, answer);
        take_rejected_dry_run(converge, verdict, words);
    }
}

/* --- EXPAND --------------------------------------------------------------------------------------------- */

char *claim_sizes_before(const struct converge *converge, const struct volume_items *claims)
{
    const cJSON *live = converge->snapshot->set;
    CLEANUP_JSON cJSON *set = json_copy(converge->options.goal.names_claims ? converge->desired : live);
    for (size_t i = claims->count; i-- > 0;) {
        const cJSON *template = kube_object_find(kube_claim_templates(set), claims->items[i].template);
        cJSON *requests = json_get(template, "spec", "resources", "requests");
        const cJSON *capacity =
            volume_capacity(kube_object_find(converge->snapshot->claims, claims->items[i].name));
        if (requests && capacity)
            json_set_item(requests, "storage", json_copy(capacity));
    }
    CLEANUP_FREE char *sizes = recreate_sizes_text(set);
    return xasprintf("%s (uid %s)", sizes, kube_object_uid(live));
}

static void note_patched(struct converge *converge, const char *claim, const char *uid)
{
    json_set_str(converge->expansion.patched, claim, uid ?: "");
}

/* Whether this run patched the PVC and another client then changed its request. Patching it again would start
 * an endless fight. */
static bool is_contested(const struct converge *converge, const struct volume_item *claim)
{
    const char *raised = json_str(converge->expansion.patched, claim->name);
    return raised && str_equal(raised, claim->uid ?: "");
}

static char *contested_text(const struct volume_item *claim)
{
    return xasprintf("this resize requested %s, and another client then changed the request to %s", claim->to,
                     claim->from ?: "none");
}

const struct volume_item *find_contested(const struct converge *converge)
{
    const struct volume_items *claims = &converge->decision.claims;
    return FIND(claim, claims->items, claims->count, is_contested(converge, claim));
}

void refuse_contested(struct converge *converge, const struct volume_item *claim)
{
    CLEANUP_FREE char *text = contested_text(claim), *unchanged = unchanged_text(converge);
    converge_end(converge, ERROR_FAILED,
                 xasprintf("%sPVC %s has a competing writer: %s. %sMake both use the same size%s",
                           converge->subject, claim->name, text, unchanged, converge_rerun_text(converge)));
}

struct step_request *expand_step(struct converge *converge)
{
    const struct volume_item *claim = claim_now(converge);
    struct step_request *request =
        converge_step(converge, STEP_GROW_CLAIM, KUBE_CLAIM, claim->name,
                      kube_object_find(converge->snapshot->claims, claim->name),
                      xasprintf("PVC %s: %s -> %s", claim->name, claim->from ?: "none", claim->to));
    free(request->fingerprint);
    request->fingerprint = xasprintf("grow %s", claim->to);
    request->body = growth_patch(claim->to);
    return request;
}

/* PVCs are patched one at a time. After the first of a StorageClass, the run waits for the storage driver's
 * response, so that an infeasible size is requested for one PVC and not for all. */
void expand_applied(struct converge *converge, int64_t)
{
    const struct volume_item *claim = claim_now(converge);
    converge->expansion.patch_count++;
    note_patched(converge, claim->name, claim->uid);
    const char *class = claim->class ?: "";
    if (!json_get(converge->claim_wait.responded, class)) {
        await_first_response(converge, claim->name, class);
        converge_read_again(converge);
    } else if (++converge->expansion.index == converge->decision.claims.count) {
        converge_read_again(converge);
    }
}

/* Each dry run can pass although the PVCs together exceed a ResourceQuota. */
void expand_rejected(struct converge *converge, const char *words)
{
    const struct volume_item *claim = claim_now(converge);
    CLEANUP_FREE char *unchanged = unchanged_text(converge);
    const char *causes = kube_is_admission_denial(words)
                             ? ""
                             : "The PVCs together may exceed a ResourceQuota, or the StorageClass may no "
                               "longer allow expansion. ";
    converge_end(converge, ERROR_FAILED,
                 xasprintf("%sPVC %s cannot be expanded from %s to %s although its dry run passed: %s. "
                           "%sPVCs already patched keep their new request. %sFix the cause%s",
                           converge->subject, claim->name, claim->from ?: "none", claim->to, words, causes,
                           unchanged, converge_rerun_text(converge)));
}

/* --- CATCH_UP ------------------------------------------------------------------------------------------- */

/* A PVC that was created from the old template during the resize and may still be expanded, or NULL. */
static const struct volume_item *find_lagging(const struct converge *converge)
{
    const struct volume_items *lagging = &converge->decision.lagging;
    return FIND(claim, lagging->items, lagging->count, !json_get(converge->expansion.refused, claim->name));
}

/* Whether another client has changed the request again. The PVC is then skipped, and reported at the end. */
static bool yields_lagging(struct converge *converge, const struct volume_item *claim)
{
    if (!is_contested(converge, claim))
        return false;
    CLEANUP_FREE char *text = contested_text(claim);
    json_set_str(converge->expansion.refused, claim->name, text);
    return true;
}

bool choose_catch_up(struct converge *converge)
{
    const struct volume_item *lagging = find_lagging(converge);
    while (lagging && yields_lagging(converge, lagging))
        lagging = find_lagging(converge);
    const cJSON *claim = lagging ? kube_object_find(converge->snapshot->claims, lagging->name) : NULL;
    if (!claim)
        return false;
    converge->object = claim;
    converge_go(converge, CONVERGE_CATCH_UP);
    return true;
}

struct step_request *catch_up_step(struct converge *converge)
{
    const struct volume_item *claim = find_lagging(converge);
    ENSURE(claim);
    struct step_request *request = converge_step(converge, STEP_GROW_CLAIM, KUBE_CLAIM, claim->name,
                                                 kube_object_find(converge->snapshot->claims, claim->name),
                                                 xasprintf("PVC %s, smaller than its template: %s -> %s",
                                                           claim->name, claim->from ?: "none", claim->to));
    request->body = growth_patch(claim->to);
    return request;
}

void catch_up_applied(struct converge *converge, int64_t)
{
    converge->expansion.patch_count++;
    note_patched(converge, kube_object_name(converge->object), kube_object_uid(converge->object));
    converge_read_again(converge);
}

void catch_up_rejected(struct converge *converge, const char *words)
{
    json_set_str(converge->expansion.refused, kube_object_name(converge->object), words);
    converge_read_again(converge);
}
