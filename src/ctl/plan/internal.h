/* SPDX-License-Identifier: Apache-2.0
 *
 * Shared by the files of `neosetctl plan`. plan.c reads the manifests and prints the rows, workload.c asks
 * the API server about a workload, deployed.c merges a manifest with the live object, prerequisites.c finds
 * the rejections that the deployment may lift, and downtime.c reads the journal. */
#pragma once

#include "ctl/apply/internal.h"
#include "ctl/plan/plan.h"
#include "ctl/shared/other_tools/other_tools.h"
#include "neoset/client/forecast.h"
#include "volume/decide/decide.h"

/* What the workloads of one plan share. */
struct plan_shared {
    struct apply *apply;
    cJSON *lists; /* by namespace and resource */
    struct other_tools tools;
};
int plan_workload(struct plan_shared *shared, const struct apply_item *item, struct forecast *forecast,
                  struct error **err);
/* For a Deployment or DaemonSet that exists and has had its dry run. Adds rows only if its pods change. */
int plan_deployment(struct plan_shared *shared, const struct apply_item *item, struct forecast *forecast,
                    struct error **err);

/* Of a dry run for an item, or for one of its pods or PVCs. */
struct rejection {
    const struct apply_item *item;
    enum kube_resource resource; /* of the dry run */
    const char *message;
    const char *storage_class; /* of the PVC; NULL: unknown */
};
/* True, with a warning, if another object of the deployment may lift the rejection. */
bool plan_awaits_prerequisite(struct plan_shared *shared, const struct rejection *rejection);

/* The live object after the manifest is deployed, without the API server's defaults. The caller frees it. */
cJSON *deployed_object(const cJSON *manifest, const cJSON *live);
/* The other NeoSets of this one's order, as they are after the deployment. NULL if it has no order, or one is
 * unreadable. The caller frees it. */
cJSON *deployed_group(const struct apply *apply, const struct apply_item *item, const cJSON *set);
/* The manifest omits spec.replicas, which the tool that deploys it has set before and so would reset. */
bool deployed_may_reset_replicas(const cJSON *manifest, const cJSON *live);
/* Adds the rows for a StatefulSet that declares sizes before or after the deployment (volume/deploy/sizes.h).
 * deployed->live is the StatefulSet afterwards. quotas may be NULL. */
void plan_declared_sizes(const struct volume_input *deployed, const cJSON *live, const cJSON *quotas,
                         struct forecast *forecast);

struct downtime {
    int count; /* 0: unknown */
    int64_t median_us, max_us;
};
/* The recent outages of this NeoSet's pods, for the actions in the forecast. ret starts as zeros. */
int downtime_read(struct audit *journals, const struct apply_item *item, const struct forecast *forecast,
                  struct downtime ret[static FORECAST_ACTION_COUNT], struct error **err);
/* The action takes the pod down. */
bool downtime_applies(const struct forecast_row *row);
