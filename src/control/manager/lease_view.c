/* SPDX-License-Identifier: Apache-2.0 */
#include "control/manager/lease_view.h"

#include "control/manager/lease.h"
#include "kube/object.h"

char *lease_view_list_path(const char *namespace)
{
    char *path = kube_path(KUBE_LEASE, namespace, NULL, NULL);
    kube_path_add_query(&path, "fieldSelector", "metadata.namespace!=kube-node-lease");
    kube_path_add_query(&path, "resourceVersion", "0"); /* from the API server's cache */
    return path;
}

bool lease_view_is_of_controller(const cJSON *lease)
{
    return kube_object_name(lease) && kube_object_namespace(lease) &&
           kube_object_annotation(lease, LEASE_HEAD_ANNOTATION);
}

static const char *holder_of(const cJSON *lease)
{
    return json_str(lease, "spec", "holderIdentity") ?: "";
}

bool lease_view_is_held(const cJSON *lease)
{
    return *holder_of(lease) != '\0';
}

const char *lease_view_scope(const cJSON *lease)
{
    return kube_object_annotation(lease, LEASE_SCOPE_ANNOTATION);
}

bool lease_view_scopes_overlap(const char *one, const char *other)
{
    return str_equal(one, "*") || str_equal(other, "*") || (one && str_equal(one, other));
}

char *lease_view_text(const cJSON *lease)
{
    return xasprintf("%.300s (Lease %s/%s)", holder_of(lease), kube_object_namespace(lease),
                     kube_object_name(lease));
}
