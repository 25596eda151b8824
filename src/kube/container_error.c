/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/container_error.h"

#include "base/alloc.h"

const char *kube_find_reason(const char *const *known, const char *reason)
{
    while (*known && !str_equal(*known, reason))
        known++;
    return *known;
}

const char *kube_pull_error(const char *reason)
{
    static const char *const known[] = {
        "ErrImagePull",      "ImagePullBackOff",    "ErrImageNeverPull",         "InvalidImageName",
        "ImageInspectError", "RegistryUnavailable", "SignatureValidationFailed", NULL};
    return kube_find_reason(known, reason);
}

const char *kube_container_error(const char *reason)
{
    static const char *const known[] = {
        "CrashLoopBackOff",  "CreateContainerConfigError", "CreateContainerError",
        "RunContainerError", "PostStartHookError",         "PreStartHookError",
        "StartError",        "ContainerCannotRun",         NULL};
    return kube_pull_error(reason) ?: kube_find_reason(known, reason);
}
