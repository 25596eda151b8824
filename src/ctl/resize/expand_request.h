/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks the arguments and the sizes of `resize expand` against the live objects. Only reads the cluster. */
#pragma once

#include "ctl/resize/resize.h"

/* The object of one operation: a workload, or a PVC that has none. */
struct expand_target {
    enum kube_resource resource;
    char *name;
    char *sizes; /* "data=20Gi,wal=4Gi", in the order of the claim templates; or "data-db-2=20Gi" */
    char *owner; /* "GitLabCore/NAME", or NULL */
};

struct expand_request {
    struct expand_target *items; /* several only for named PVCs */
    size_t count;
    char *named_sizes; /* the sizes of all targets if the user has named PVCs, else NULL */
};

/* Call expand_request_done() even if this fails. Errors: -ERROR_USAGE without --size, or for other
 * arguments; -ERROR_INVALID for a bad size; -ERROR_REFUSED if an object is absent; and those of ctl_get(). */
int expand_request_read(const struct ctl_resize *run, struct expand_request *ret, struct error **err);
void expand_request_done(struct expand_request *request);
