/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads from Events whether the controller skips an object, whose status it then no longer writes. No I/O. */
#pragma once

#include "control/manager/skipped.h"

/* Field selectors for the Events of all NeoSets. One selector cannot match two reasons. */
#define SKIP_EVENTS_SKIPS "involvedObject.kind=NeoSet,reason=" SKIPPED_REASON
#define SKIP_EVENTS_RETRIES "involvedObject.kind=NeoSet,reason=" SKIPPED_END_REASON

/* The controller's message, or NULL if the object is not skipped. The children of skips and retries are
 * Events about objects of its kind; either may be NULL. The result borrows from skips. */
const char *skip_events_message(const cJSON *skips, const cJSON *retries, const struct kube_ref *object,
                                int64_t now_us);
