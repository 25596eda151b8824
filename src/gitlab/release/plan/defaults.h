/* SPDX-License-Identifier: Apache-2.0
 *
 * Chooses the defaults that depend on an instance's past: its routes, certificates and registry. No I/O.
 *
 * They are switches by dotted path, {"registry.enabled": true}, chosen once for each chart version. A version
 * that a controller before 0.8 applied has none (NULL), and keeps that controller's values and Helm. The
 * caller frees each result. */
#pragma once

#include "kube/object.h"

/* What exists of a Helm release that is taken over. */
struct helm_release {
    bool has_ingress;
    bool has_gateway_route;
    bool has_issuer; /* of cert-manager */
    bool has_registry;
};

/* has_other_registry: the Service that Rails calls exists, and does not depend on registry.enabled. */
cJSON *defaults_for_install(const cJSON *spec, int major, bool has_other_registry);
cJSON *defaults_for_takeover(const cJSON *spec, int major, const struct helm_release *found);
/* running and major are those of status.version. */
cJSON *defaults_for_hop(const cJSON *core, const cJSON *running, int major, bool has_other_registry);

/* Helm installed the object for this release, or another tool applied it from the chart. */
bool defaults_is_of_release(const cJSON *core, const cJSON *live);
/* The ConfigMap in which the chart records its version. */
bool defaults_is_chart_info(const char *name);
/* The ConfigMap of that name. */
bool defaults_is_version_record(enum kube_resource resource, const char *name);
