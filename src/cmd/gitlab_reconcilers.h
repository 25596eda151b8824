/* SPDX-License-Identifier: Apache-2.0
 *
 * The feature gate for the GitLabCore and GitLabSecrets reconcilers. */
#pragma once

#include "cmd/controller_options.h"
#include "control/manager/manager.h"

/* Adds the reconcilers if the build has BRIDGE=1 and ENABLE_BRIDGE is true. Errors: -ERROR_USAGE. */
int gitlab_reconcilers_add(struct manager *manager, const struct controller_settings *settings,
                           struct error **err);
