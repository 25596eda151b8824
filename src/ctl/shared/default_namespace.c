/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/default_namespace.h"

#include "kube/object.h"

/* A StatefulSet and a NeoSet of one name are the same workload, before and after its migration. */
static int get_workload(struct ctl_server *server, enum kube_resource resource, const char *namespace,
                        const char *name)
{
    int r = ctl_check_exists(server, resource, namespace, name);
    if (r == 0 || resource == KUBE_GITLABCORE)
        return r;
    enum kube_resource other = resource == KUBE_NEOSET ? KUBE_STATEFULSET : KUBE_NEOSET;
    /* A job that was cancelled during a resize can leave the StatefulSet deleted and its pods running. Only
     * the manifest backup then shows that the workload is in this namespace. */
    bool exists = ctl_check_exists(server, other, namespace, name) == 0 ||
                  ctl_has_resize_backup(server, namespace, name);
    return exists ? 0 : r;
}

/* A get that fails, for example without the permission, proves nothing, and so refuses nothing. */
static bool is_new_and_ambiguous(struct ctl_server *server, enum kube_resource resource, const char *name)
{
    bool is_stateful = resource == KUBE_STATEFULSET || resource == KUBE_NEOSET || resource == KUBE_GITLABCORE;
    if (!server->pod_namespace || !is_stateful || !name)
        return false;
    return !str_equal(server->namespace, server->pod_namespace) &&
           get_workload(server, resource, server->namespace, name) == -ERROR_NOT_FOUND;
}

int ctl_default_namespace(struct ctl_server *server, enum kube_resource resource, cJSON *object,
                          struct error **err)
{
    if (kube_object_namespace(object))
        return 0;
    const char *name = kube_object_name(object);
    if (is_new_and_ambiguous(server, resource, name))
        return error_set(err, ERROR_REFUSED,
                         "the workload %s is not in namespace %s, and kubectl uses this pod's namespace %s "
                         "for a context without a namespace. Nothing was written: give -n %s or -n %s",
                         name, server->namespace, server->pod_namespace, server->pod_namespace,
                         server->namespace);
    json_set_str(json_ensure_object(object, "metadata"), "namespace", server->namespace);
    return 0;
}
