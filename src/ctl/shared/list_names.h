/* SPDX-License-Identifier: Apache-2.0
 *
 * The names that Tab completion reads from the cluster. Never prints, and never waits long: without a
 * response in time there are no names. */
#pragma once

#include "base/json.h"
#include "cli/option.h"
#include "kube/resource.h"

struct ctl_names_query {
    const struct options *options; /* for --kubeconfig, --context and -n */
    const char *user;              /* to impersonate, or NULL */
    bool defaults_to_all;          /* without -n: all namespaces, instead of that of the context */
    const enum kube_resource *resources;
    size_t count;
};

/* An object with an array of names for each resource, under its kind. The array is empty after any failure.
 * The caller frees the object. */
cJSON *ctl_list_names(const struct ctl_names_query *query);
