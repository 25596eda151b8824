/* SPDX-License-Identifier: Apache-2.0 */
#include "cmd/gitlab_reconcilers.h"

#include <strings.h>

#if NEOSET_BRIDGE
#include "gitlab/release/controller/reconciler.h"
#include "gitlab/secrets/controller.h"

static int add(struct manager *manager, const struct controller_settings *settings, struct error **err)
{
    CLEANUP_FREE char *directory = xasprintf("%s.charts", settings->journal_path);
    struct chart_settings charts;
    int result = chart_settings_read(manager_services(manager)->env, directory, &charts, err);
    if (result < 0)
        return result;
    struct release_policy policy = {json_copy(settings->release_namespaces),
                                    json_copy(settings->release_cluster_kinds)};
    release_reconciler_add(manager, &charts, &policy);
    secrets_controller_add(manager);
    return 0;
}
#else
static int add(struct manager *manager, const struct controller_settings *, struct error **)
{
    manager_report(manager, REPORT_WARNING, NULL,
                   "ENABLE_BRIDGE is ignored: this program was built with BRIDGE=0");
    return 0;
}
#endif

int gitlab_reconcilers_add(struct manager *manager, const struct controller_settings *settings,
                           struct error **err)
{
    const char *enabled = env_variable(manager_services(manager)->env, "ENABLE_BRIDGE");
    if (!enabled || strcasecmp(enabled, "false") == 0 || str_equal(enabled, "0"))
        return 0;
    if (strcasecmp(enabled, "true") != 0 && !str_equal(enabled, "1"))
        return error_set(err, ERROR_USAGE, "ENABLE_BRIDGE is \"%.40s\"; set it to true or false", enabled);
    return add(manager, settings, err);
}
