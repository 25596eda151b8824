/* SPDX-License-Identifier: Apache-2.0
 *
 * The command that neosetctl and Bridge offer as the next step for a GitLabCore. A remark in parentheses may
 * follow it, after three spaces. */
#include "gitlab/release/names.h"
#include "gitlab/release/plan/conditions.h"
#include "gitlab/release/plan/spec.h"
#include "gitlab/release/plan/stage.h"
#include "gitlab/release/view/view.h"
#include "kube/object.h"
#include "kube/status.h"

static bool has_reason(const struct release_view *view, const char *part)
{
    return strstr(view->reason, part) || strstr(view->upgrade_reason, part);
}

/* The command that makes spec.version select this chart, wherever the version is set. */
static char *select_command(const struct release_view *view, const char *version, const char *effect)
{
    if (*view->config_map)
        return xasprintf(
            "kubectl patch configmap/%s -n %s --type merge -p '{\"data\":{\"%s\":\"%s\"}}'   (%s)",
            view->config_map, view->namespace,
            json_str(view->object, "spec", "version", "versionRef", "key") ?: "", version, effect);
    bool is_unattended = spec_is_unattended(view->object);
    return xasprintf("kubectl patch gitlabcore/%s -n %s --type merge -p "
                     "'{\"spec\":{\"version\":{%s\"version\":\"%s\"}}}'   (%s%s)",
                     view->name, view->namespace,
                     is_unattended ? "\"type\":\"Static\",\"major\":null,\"minor\":null," : "", version,
                     effect, is_unattended ? ", and turns automatic upgrades off" : "");
}

/* After a revert, the hooks run before the controller records a hold. Until then the status of a hop that
 * will be held is that of a revert which came too late, and selecting the hop would start its migrations. */
static bool is_past_holding(const cJSON *object)
{
    if (stage_recorded(object) > STAGE_PRE_MIGRATIONS)
        return true;
    return kube_object_condition_is_true(object, INITIALIZED) &&
           kube_condition_has_reason(object, PROGRESSING, stage_info(STAGE_PRE_MIGRATIONS)->reason);
}

/* The step that ends a wait for a person's decision about an upgrade, or NULL. */
static char *decision_command(const struct release_view *view)
{
    if (*view->unconfirmed)
        return xasprintf(
            "kubectl annotate --overwrite gitlabcore/%s -n %s " RELEASE_CONFIRM_ANNOTATION
            "=%s   (once GitLab's Admin area shows that the background migrations have finished)",
            view->name, view->namespace, view->unconfirmed);
    /* A ConfigMap that is missing or invalid has a reason of its own, whose message says what to do. */
    if (*view->config_map && kube_condition_has_reason(view->object, UPGRADEABLE, "VersionUnresolved"))
        return NULL;
    if (*view->held_version && view->is_refused)
        return select_command(view, view->held_version, "continues the upgrade with its database migrations");
    if (*view->held_version || spec_is_unattended(view->object) ||
        !kube_condition_has_reason(view->object, UPGRADEABLE, DOWNGRADE_REFUSED))
        return NULL;
    const char *hop = json_str(view->object, "status", "upgrade", "version");
    if (hop && !is_past_holding(view->object))
        return NULL;
    return hop ? select_command(view, hop, "selects the upgrade that can no longer be stopped")
               : select_command(view, view->version, "selects the version that is running");
}

char *release_view_next(const struct release_view *view)
{
    if (!view->is_observed)
        return xstrdup(
            "kubectl get pods -n neoset-system   (is neoset-controller running with ENABLE_BRIDGE=true?)");
    if (view->is_settled && *view->failed_jobs)
        return xasprintf("kubectl get jobs,pods -n %s", view->namespace);
    if (view->is_settled)
        return xasprintf("neoset-audit list --for GitLabCore/%s -n %s", view->name, view->namespace);
    if (spec_is_suspended(view->object))
        return xasprintf("kubectl patch gitlabcore/%s -n %s --type merge -p '{\"spec\":{\"suspend\":false}}'",
                         view->name, view->namespace);
    if (*view->down && !view->has_failed)
        return xasprintf("kubectl get pods -n %s", view->namespace);
    if (has_reason(view, "WaitingForSecrets"))
        return xasprintf("kubectl describe gitlabsecrets -n %s", view->namespace);
    if (has_reason(view, "HooksFailed") || has_reason(view, "MigrationsJobFailed"))
        return xasprintf("kubectl get jobs,pods -n %s", view->namespace);
    char *decision = view->has_failed ? NULL : decision_command(view);
    if (decision)
        return decision;
    bool is_blocked =
        str_equal(json_str(kube_object_condition(view->object, UPGRADEABLE), "status"), "False");
    if (view->has_failed || is_blocked || has_reason(view, WAITING_FOR_OTHER_TOOL))
        return xasprintf("kubectl describe gitlabcore/%s -n %s", view->name, view->namespace);
    return xasprintf("kubectl get pods -n %s", view->namespace);
}
