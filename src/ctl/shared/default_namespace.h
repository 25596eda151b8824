/* SPDX-License-Identifier: Apache-2.0
 *
 * The namespace of a manifest that names none. If the context names none either, ours is `default`, but
 * kubectl in a pod takes the pod's. A CI job that uses both tools would start a second database, or a
 * first one without its Secret. */
#pragma once

#include "ctl/shared/server.h"

/* Gives a namespaced object the command's namespace, unless it has one. -ERROR_REFUSED for a stateful
 * workload that is absent there, if kubectl would apply it elsewhere. */
int ctl_default_namespace(struct ctl_server *server, enum kube_resource resource, cJSON *object,
                          struct error **err);
