/* SPDX-License-Identifier: Apache-2.0
 *
 * The kubelet's reasons for a container that waits with an error. Any client can write a reason, so each
 * function returns its own static copy, or NULL for any other text and for NULL. */
#pragma once

/* The image could not be pulled. */
const char *kube_pull_error(const char *reason);
/* A pull error, a crash or a bad configuration. Starting is not an error. */
const char *kube_container_error(const char *reason);
/* The list's own copy of the reason, or NULL. The list ends with NULL. */
const char *kube_find_reason(const char *const *known, const char *reason);
