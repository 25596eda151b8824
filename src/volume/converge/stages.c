/* SPDX-License-Identifier: Apache-2.0
 *
 * The stages of a resize. READ chooses the next one from a snapshot (snapshot.c), and most stages return to
 * it. So a new run can take up a resize at any line of this drawing. Stages that are not needed are skipped.
 *
 *   READ finds                              and the run goes through
 *   --------------------------------------  ------------------------------------------------------------
 *   sizes to change, not checked yet        CHECK_APPLY -> CHECK_CREATE -> CHECK_CLOCK -> CHECK_DELETE
 *                                           -> CHECK_RBAC -> CHECK_SIZES -> CHECK_POLICY
 *   PVCs that are too small                 CHECK_CLAIM -> EXPAND           (`resize expand` has only these)
 *   PVCs that Argo CD could prune           PROTECT
 *   settled pods                            CHECK_POD -> PROTECT_POD, PROTECT_REVISION or RETAIN
 *   settled pods with their safeguards      CHECK_APPLY -> ... -> CHECK_DELETE -> BACK_UP -> DELETE
 *
 *   a backup, and the old StatefulSet       BLOCK_DELETE, then DELETE_BACKUP, and start again
 *   a backup, and it is terminating         UPDATE_BACKUP
 *   a backup, and no StatefulSet            RELEASE, then RECREATE; if it is outdated, END or DELETE_BACKUP
 *   a backup, and a new StatefulSet         RESTORE_TEMPLATE, RESTORE_MANAGERS, RELEASE, CATCH_UP,
 *                                           UNMARK_POD, END_RETENTION, then DELETE_BACKUP
 *   nothing to change                       END_RETENTION, CLEAN, then END
 *
 * An arrow goes on with the same snapshot. At a comma, the cluster is read again. */
#include "volume/converge/internal.h"

#include "kube/response.h"

#define TO(name) (UINT32_C(1) << CONVERGE_##name)
/* A round of dry runs begins with CHECK_CREATE if there is no manifest to apply. */
#define TO_CHECKS (TO(CHECK_APPLY) | TO(CHECK_CREATE))
#define SAFEGUARD .step = safeguard_step, .applied = safeguard_applied, .rejected = safeguard_rejected

/* clang-format off */
static const struct stage stages[CONVERGE_STAGE_COUNT] = {
    [CONVERGE_READ] = {.text = "reading the cluster state",
        .successors = TO(CHECK_POD) | TO(CHECK_CLAIM) | TO(EXPAND) | TO(PROTECT) | TO(PROTECT_POD) |
                      TO(PROTECT_REVISION) | TO(RETAIN) | TO(BLOCK_DELETE) | TO(UPDATE_BACKUP) |
                      TO(RELEASE) | TO(RECREATE) | TO(RESTORE_TEMPLATE) | TO(RESTORE_MANAGERS) |
                      TO(CATCH_UP) | TO(UNMARK_POD) | TO(END_RETENTION) | TO(DELETE_BACKUP) | TO(CLEAN) |
                      TO_CHECKS},

    /* Dry runs. */
    [CONVERGE_CHECK_APPLY] = {.text = "validating the manifest",
        .request = check_apply_request, .response = check_apply_response,
        .permission = "patch statefulsets.apps",
        .successors = TO(CHECK_CREATE)},
    [CONVERGE_CHECK_CREATE] = {.text = "checking that the StatefulSet can be recreated",
        .request = check_create_request, .response = check_create_response,
        .permission = "create statefulsets.apps",
        .successors = TO(CHECK_CLOCK)},
    [CONVERGE_CHECK_CLOCK] = {.text = "reading the API server's clock",
        .request = check_clock_request, .response = check_clock_response,
        .successors = TO(CHECK_DELETE)},
    [CONVERGE_CHECK_DELETE] = {.text = "checking that the delete would orphan the pods",
        .request = check_delete_request, .response = check_delete_response,
        .permission = "delete statefulsets.apps",
        .successors = TO(CHECK_RBAC) | TO(CHECK_SIZES) | TO(CHECK_POLICY) | TO(CHECK_CLAIM) | TO(EXPAND) |
                      TO(BACK_UP) | TO_CHECKS},
    [CONVERGE_CHECK_RBAC] = {.text = "checking RBAC permissions",
        .request = check_rbac_request, .response = check_rbac_response,
        .successors = TO(CHECK_SIZES) | TO(CHECK_POLICY) | TO(CHECK_POD) | TO(CHECK_CLAIM) | TO(EXPAND) |
                      TO_CHECKS},
    [CONVERGE_CHECK_SIZES] = {.text = "checking the field manager of volumeClaimTemplates",
        .request = check_sizes_request, .response = check_sizes_response,
        .permission = "patch statefulsets.apps",
        .successors = TO(CHECK_POLICY) | TO(CHECK_POD) | TO(CHECK_CLAIM) | TO(EXPAND) | TO_CHECKS},
    [CONVERGE_CHECK_POLICY] = {.text = "checking whether an admission policy protects the orphaned pods",
        .request = check_policy_request, .response = check_policy_response,
        .successors = TO(CHECK_POD) | TO(CHECK_CLAIM) | TO(EXPAND) | TO_CHECKS},
    [CONVERGE_CHECK_POD] = {.text = "checking that admission lets the pods be orphaned",
        .request = check_pod_request, .response = check_pod_response,
        .successors = TO(CHECK_CLAIM) | TO(EXPAND) | TO(PROTECT_POD) | TO(PROTECT_REVISION) | TO(RETAIN) |
                      TO_CHECKS},
    [CONVERGE_CHECK_CLAIM] = {.text = "checking that each PVC can be expanded",
        .request = check_claim_request, .response = check_claim_response,
        .successors = TO(EXPAND)},

    /* Steps up to the delete. */
    [CONVERGE_EXPAND] = {.text = "expanding PVCs",
        .step = expand_step, .applied = expand_applied, .rejected = expand_rejected,
        .fingerprint = "grows claims"},
    [CONVERGE_PROTECT] = {.text = "annotating PVCs so that Argo CD does not delete them",
        .step = protect_step, .applied = protect_applied,
        .fingerprint = "protect",
        .permission = "patch persistentvolumeclaims"},
    [CONVERGE_PROTECT_POD] = {.text = "annotating pods so that no deployment deletes them",
        .fingerprint = "protect", SAFEGUARD},
    [CONVERGE_PROTECT_REVISION] = {.text = "annotating revisions so that Argo CD does not prune them",
        .fingerprint = "protect", SAFEGUARD},
    [CONVERGE_RETAIN] = {.text = "adding the Namespace to the owners of PVCs",
        .fingerprint = "retain", SAFEGUARD},
    [CONVERGE_BACK_UP] = {.text = "backing up the manifest",
        .step = back_up_step, .applied = back_up_applied,
        .fingerprint = "keeps its manifest",
        .permission = "create controllerrevisions.apps",
        .successors = TO(DELETE)},
    [CONVERGE_DELETE] = {.text = "deleting the StatefulSet (cascade=orphan)",
        .step = delete_step, .applied = delete_applied, .rejected = delete_rejected,
        .fingerprint = "deletes it, its pods left behind",
        .permission = "delete statefulsets.apps"},

    /* Steps after the delete, or after an attempt at it. */
    [CONVERGE_BLOCK_DELETE] = {.text = "invalidating any in-flight delete",
        .step = block_delete_step, .applied = block_delete_applied,
        .fingerprint = "makes a delete that may still arrive impossible"},
    [CONVERGE_UPDATE_BACKUP] = {.text = "saving late changes to the manifest backup",
        .step = update_backup_step,
        .fingerprint = "notes what changed on its way out",
        .permission = "patch controllerrevisions.apps"},
    [CONVERGE_RELEASE] = {.text = "removing stale ownerReferences from pods",
        .step = release_step,
        .fingerprint = "lets pods go that name a set that is gone",
        .permission = "patch pods"},
    [CONVERGE_RECREATE] = {.text = "recreating the StatefulSet",
        .step = recreate_step, .applied = recreate_applied,
        .fingerprint = "makes it again",
        .permission = "create statefulsets.apps"},
    [CONVERGE_RESTORE_TEMPLATE] = {.text = "restoring the pod template and update strategy",
        .step = restore_template_step,
        .fingerprint = "gives the canary its template back",
        .permission = "patch statefulsets.apps"},
    [CONVERGE_RESTORE_MANAGERS] = {.text = "restoring managedFields",
        .step = restore_managers_step,
        .fingerprint = "gives its fields back to whom they belonged",
        .permission = "patch statefulsets.apps"},
    [CONVERGE_CATCH_UP] = {.text = "expanding a PVC created during the resize",
        .step = catch_up_step, .applied = catch_up_applied, .rejected = catch_up_rejected,
        .fingerprint = "grows a claim that was made meanwhile"},
    [CONVERGE_UNMARK_POD] = {.text = "removing the resize's mark from pods",
        .fingerprint = "unmark", SAFEGUARD},
    [CONVERGE_END_RETENTION] = {.text = "removing the Namespace from the owners of PVCs",
        .fingerprint = "end-retention", SAFEGUARD},
    [CONVERGE_DELETE_BACKUP] = {.text = "deleting the manifest backup",
        .step = delete_backup_step, .applied = delete_backup_applied,
        .fingerprint = "drops the kept manifest",
        .permission = "delete controllerrevisions.apps",
        .successors = TO(CLEAN)},
    [CONVERGE_CLEAN] = {.text = "removing the step annotation",
        .step = clean_step,
        .fingerprint = "takes its own mark off"},

    [CONVERGE_END] = {.text = "finished"},
};
/* clang-format on */

const struct stage *converge_stage(const struct converge *converge)
{
    return &stages[converge->stage];
}

const char *converge_stage_text(enum converge_stage stage)
{
    PRE(stage < CONVERGE_STAGE_COUNT);
    return stages[stage].text;
}

void converge_go(struct converge *converge, enum converge_stage stage)
{
    bool always = stage == CONVERGE_READ || stage == CONVERGE_END || stage == converge->stage;
    ENSURE(always || (converge_stage(converge)->successors & (UINT32_C(1) << stage)));
    converge->stage = stage;
}

void converge_next(struct converge *converge, struct converge_action *ret)
{
    const struct stage *stage = converge_stage(converge);
    *ret = (struct converge_action){.stage = converge->stage};
    if (stage->request) {
        ret->next = CONVERGE_NEXT_DRY_RUN;
        ret->ask = stage->request(converge);
    } else if (stage->step) {
        ret->next = CONVERGE_NEXT_STEP;
        ret->step = stage->step(converge);
    } else if (converge->stage == CONVERGE_READ) {
        ret->next = CONVERGE_NEXT_READ;
        ret->wait_us = converge->wait_us;
        ret->phrase = converge->phrase;
    } else {
        ret->next = CONVERGE_NEXT_END;
        ret->code = converge->result.code;
        ret->phrase = converge->phrase;
    }
}

void converge_take_response(struct converge *converge, const struct kube_answer *answer, int64_t boot_us)
{
    PRE(converge_stage(converge)->response);
    converge_stage(converge)->response(converge, answer, boot_us);
}

char *converge_permission_hint(const struct converge *converge, int http, const char *message)
{
    const char *permission = converge->stage == CONVERGE_CHECK_RBAC ? permission_name(converge)
                                                                    : converge_stage(converge)->permission;
    if (http != 403 || !permission || kube_is_admission_denial(message))
        return xstrdup("");
    return xasprintf("; check your RBAC permissions with `kubectl auth can-i %s -n %s`", permission,
                     converge->namespace);
}
