/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/container_error.h"

#include "base/alloc.h"

static const char *find(const char *const *known, const char *reason)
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
    return find(known, reason);
}

const char *kube_container_error(const char *reason)
{
    static const char *const known[] = {
        "CrashLoopBackOff",  "CreateContainerConfigError", "CreateContainerError",
        "RunContainerError", "PostStartHookError",         "PreStartHookError",
        "StartError",        "ContainerCannotRun",         NULL};
    const char *pull_error = kube_pull_error(reason);
    return pull_error ? pull_error : find(known, reason);
}
