/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/provisioner.h"

#include "kube/object.h"

bool provisioner_never_expands(const char *provisioner)
{
    /* These are the ends of names, because a Helm chart puts the name of its release in front. */
    static const char *const known[] = {"rancher.io/local-path",    "local-path-provisioner",
                                        "k8s.io/minikube-hostpath", "docker.io/hostpath",
                                        "microk8s.io/hostpath",     "nfs-subdir-external-provisioner"};
    return ANY(end, known, ARRAY_SIZE(known), str_ends_with(provisioner, *end));
}

char *provisioner_warning(const cJSON *claim)
{
    const char *provisioner = kube_object_annotation(claim, "volume.kubernetes.io/storage-provisioner");
    if (!provisioner_never_expands(provisioner))
        return NULL;
    return xasprintf("the provisioner %.200s does not expand volumes, so PVC %s keeps its "
                     "capacity; " PROVISIONER_REPLACE_ADVICE,
                     provisioner, kube_object_name(claim));
}
