/* SPDX-License-Identifier: Apache-2.0
 *
 * Versions up to 0.10 noted the trouble NodeLost for any pod that did not stop in time. This takes that
 * reason back where the pod's states show that Kubernetes never gave it.
 *
 * Example: db-0 hangs in Terminating on a healthy node. Its outage gets the reason Deleted, and its trouble
 * is left out of all reports. */
#pragma once

#include "audit/judge/incidents.h"

void guessed_nodes_drop(struct incidents *incidents);
