/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/converge/options.h"

static const struct converge_traits modes[] = {
    [CONVERGE_MODE_RESIZE] = {.pursues_sizes = true, .may_delete = true},
    [CONVERGE_MODE_PLAN] = {.only_plans = true},
    [CONVERGE_MODE_RESTORE] = {.pursues_sizes = true, .may_delete = true, .trusts_backup = true},
    [CONVERGE_MODE_FINISH] = {.may_delete = true},
    [CONVERGE_MODE_CANCEL] = {.only_cleans_up = true, .may_delete = true},
    [CONVERGE_MODE_CLAIMS] = {.follows_templates = true},
    [CONVERGE_MODE_DECLARED] = {.is_declared = true, .recreates_declared = true, .may_delete = true},
    [CONVERGE_MODE_DECLARED_CLAIMS] = {.is_declared = true},
    [CONVERGE_MODE_LEFTOVER] = {.only_ends_retention = true},
};

enum kube_resource converge_resource(const struct converge_options *options)
{
    return options->goal.only_expands ? options->expanded : KUBE_STATEFULSET;
}

struct converge_traits converge_traits_of(const struct converge_options *options)
{
    struct converge_traits traits = modes[options->mode];
    traits.is_controller = options->caller == CALLER_CONTROLLER;
    traits.may_quote = options->caller == CALLER_TERMINAL;
    traits.plans_pod_check = traits.only_plans && !options->plans_only_expansion;

    /* For declared sizes, a StatefulSet is deleted only once it has been unchanged for the quiet time. */
    if (options->goal.only_expands || (traits.is_declared && !options->quiet_version))
        traits.may_delete = false;

    /* If the user corrects 100Ti to 100Gi and runs the command again, the unmet requests are lowered. That
     * needs a new command: a goal that is resumed from the journal may be older than the request that it
     * would lower. */
    bool is_new_request = options->goal.only_expands ? !options->come_from : options->desired != NULL;
    traits.lowers_mistyped = is_new_request && !traits.is_controller && !options->goal.recovers;
    return traits;
}
