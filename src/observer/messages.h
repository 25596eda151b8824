/* SPDX-License-Identifier: Apache-2.0
 *
 * What the message of a pod's Event says, in the wordings of Kubernetes 1.30 to 1.37. A message can quote a
 * probe, a driver or a policy, so each result is a static string from a fixed list, or NULL. No I/O. */
#pragma once

#include <stdint.h>

/* "startup", "liveness" or "readiness". */
const char *message_failed_probe(const char *message);
/* Of a Killing Event: "startup" or "liveness". */
const char *message_killing_probe(const char *message);
/* Of a Normal Event: the component that evicts or preempts the pod. */
const char *message_evictor(const char *reason, const char *message);
/* The main cause of a FailedScheduling, or of a failed pull. */
const char *message_phrase(const char *reason, const char *message);
/* The reason is that of a failed attach or mount. */
bool message_is_of_volume(const char *reason);
/* Why a volume failed, or why the kubelet evicted the pod. It also reads a pod's status. */
const char *message_cause(const char *reason, const char *message);
/* Of a container's termination message, which may be NULL. That can be the end of a log. */
const char *message_exit_phrase(const char *message);
/* Unlike the others, this points into the message: at "NAME/csi.sock..." if the kubelet dialed a driver. */
const char *message_driver_socket(const char *message);

/* nodes is 0 if the scheduler rejected the pod before it looked at any node. */
typedef void message_on_cause(void *context, const char *phrase, int64_t nodes);
/* Reports each cause of a FailedScheduling once. */
void message_scheduler_causes(const char *message, message_on_cause *on_cause, void *context);
