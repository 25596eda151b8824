/* SPDX-License-Identifier: Apache-2.0
 *
 * The conditions and the phase of a GitLabCore. No I/O. */
#pragma once

#include "base/json.h"

#define INITIALIZED "Initialized"
#define WAITING_FOR_OTHER_TOOL "WaitingForOtherTool" /* a reason of that */
#define AVAILABLE "Available"
#define PROGRESSING "Progressing"
#define UPGRADEABLE "Upgradeable"
#define UPGRADE_AWAITS_RESIZE "ResizeInProgress" /* a reason of that */
#define VERSIONS_LISTED "UpgradeVersionsListed"
#define REFERENCES_RESOLVED "ReferencesResolved"
#define PODS_LACK_OBJECTS "SecretOrConfigMapMissing" /* a reason of that */
/* A reason of Upgradeable, and of Progressing while a withdrawn hop is on hold. */
#define DOWNGRADE_REFUSED "DowngradeRefused"
/* These five only warn, and are absent until they are first False. */
#define JOBS_SUCCEEDED "JobsSucceeded"
#define SERVING "Serving"
#define COMPONENT_DOWN "ComponentDown"     /* its reason in an incident */
#define REPLICAS_MISSING "ReplicasMissing" /* and in any other outage */
#define WEBSERVICE_ROUTED "WebserviceRouted"
#define ISSUERS_CONFIGURED "IssuersConfigured"
#define UPGRADE_KEEPS_OBJECTS "UpgradeKeepsObjects"
#define ADDITIONS_KEPT "AdditionsKept"
#define VOLUMES_CONVERGED "VolumesConverged"
/* Its reasons when it is True, when it is Unknown, and when the phase is Failed. */
#define VOLUMES_AS_DECLARED "AsLargeAsDeclared"
#define VOLUMES_UNVERIFIED "Unverified"
#define VOLUMES_INFEASIBLE "Infeasible"
/* A phase, and the reason of Progressing in it. */
#define SUSPENDED "Suspended"
/* The reason of Progressing while the spec has a field that this version does not know. */
#define UNKNOWN_FIELD "UnknownField"

/* found is an object of conditions by type. The first finding of a type stands. */
void release_condition_add(cJSON *found, const char *type, bool is_true, const char *reason,
                           const char *message, int64_t generation);
/* The new status.conditions: those found, and core's own for the other types. The caller frees it. */
cJSON *release_conditions_merge(const cJSON *core, const cJSON *found, int64_t wall_us);
/* The condition makes the phase Failed. */
bool release_condition_is_failure(const cJSON *condition);
/* The condition says that a withdrawn hop is on hold. */
bool release_condition_is_hold(const cJSON *condition);
/* The last apply or repair of the chart's objects failed, or waits for a resize. */
bool release_status_shows_failing_apply(const cJSON *core);
const char *release_phase(const cJSON *conditions, bool is_upgrading);
/* Appends Ready, Reconciling and Stalled to merged conditions. At most one of them is True. */
void release_conditions_add_kstatus(cJSON *conditions, const cJSON *core, bool is_upgrading, int64_t wall_us);
