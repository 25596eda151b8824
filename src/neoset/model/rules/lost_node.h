/* SPDX-License-Identifier: Apache-2.0
 *
 * Recognizes a lost node from one of its pods, so that nothing needs permission to read Nodes. Such a pod
 * keeps the last status that its kubelet wrote, which says nothing about its containers now. No I/O. */
#pragma once

#include "neoset/model/cache/object.h"

/* The wall time from which the pod's node counts as lost, unless the pod changes first; INT64_MAX if nothing
 * suggests that. */
int64_t node_lost_from_us(const struct cached_pod *pod);
/* How to release the pod from its node, as a clause that ends with the commands. They are safe only if the
 * node is powered off. The caller frees it. */
char *node_lost_remedy(const struct cached_pod *pod);
