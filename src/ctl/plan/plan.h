/* SPDX-License-Identifier: Apache-2.0
 *
 * `plan`: what deploying the manifests of -f would do to pods and PVCs. It sends only reads and dry runs, and
 * prints no value of a manifest but images and sizes. deploy/docs/reference/plan.md describes it. */
#pragma once

#include "audit/audit.h"
#include "ctl/apply/apply.h"

/* journals may be NULL. *ret_fails: an action of --fail-on occurs. -ERROR_REFUSED and -ERROR_INVALID mean
 * that the deployment would be refused. */
int ctl_plan(const struct ctl_apply *command, struct audit *journals, bool *ret_fails, struct error **err);
