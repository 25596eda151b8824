/* SPDX-License-Identifier: Apache-2.0
 *
 * A tool that deploys while the StatefulSet is absent may create it with too few replicas. neoset's admission
 * policy refuses that (volume/orphan_mark.h), but neosetctl also works without it. So if such a deployment is
 * likely or would delete PVCs, a dry run looks for the policy, and the user is warned if it is absent. */
#include "volume/converge/internal.h"

#include "volume/orphan_mark.h"
#include "volume/replicas.h"
#include "volume/retention.h"

static char *risk_of(const struct converge *converge)
{
    return replicas_risk(converge->snapshot->set, converge->has_manifest ? converge->desired : NULL);
}

bool choose_policy_check(struct converge *converge)
{
    if (converge->checks.policy != POLICY_UNKNOWN || !converge->decision.recreate ||
        converge->mode.is_controller)
        return false;
    CLEANUP_FREE char *risk = risk_of(converge);
    if (!risk && !retention_is_needed(converge->snapshot->set))
        return false;
    converge_go(converge, CONVERGE_CHECK_POLICY);
    return true;
}

struct unjournaled_request check_policy_request(struct converge *converge)
{
    cJSON *body = backup_as_new(converge->checks.manifest);
    orphan_mark_add_policy_check(body);
    return converge_dry_run(converge, "POST", NULL, KUBE_JSON, body);
}

static void warn_of_deployments(struct converge *converge)
{
    CLEANUP_FREE char *risk = risk_of(converge);
    if (risk)
        converge_warn(converge, CONVERGE_CHECK_POLICY,
                      xasprintf("%s: let no tool apply its manifest until the resize has ended, or install "
                                "neoset's admission policy " ORPHAN_MARK_POLICY,
                                risk));
    warn_of_no_retention(converge);
}

/* Only a warning depends on the response, so a transient error is not retried. */
void check_policy_response(struct converge *converge, const struct kube_answer *response, int64_t)
{
    bool is_denied = response->outcome == KUBE_REFUSED &&
                     strstr(response->message, "ValidatingAdmissionPolicy '" ORPHAN_MARK_CHECK_POLICY "'");
    converge->checks.policy = is_denied ? POLICY_IN_FORCE : POLICY_ABSENT;
    if (!is_denied)
        warn_of_deployments(converge);
    finish_first_checks(converge);
}
