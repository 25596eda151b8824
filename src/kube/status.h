/* SPDX-License-Identifier: Apache-2.0
 *
 * Questions about an object's status and times. As in object.h, the object may be NULL or malformed. */
#pragma once

#include "base/time_text.h"
#include "kube/object.h"

/* Reads a member such as a condition's lastTransitionTime. Leaves *ret_us alone unless that is a time. */
static inline bool kube_read_time(const cJSON *holder, const char *key, int64_t *ret_us)
{
    const char *text = json_str(holder, key);
    return text && time_parse_rfc3339(text, ret_us, NULL) == 0;
}

/* 0 when absent. */
static inline int64_t kube_observed_generation(const cJSON *object)
{
    return json_int64_or(json_get(object, "status"), "observedGeneration", 0);
}

/* Whether the object's controller has seen its current spec. */
static inline bool kube_status_is_current(const cJSON *object)
{
    return kube_observed_generation(object) >= kube_object_generation(object);
}

static inline bool kube_condition_has_reason(const cJSON *object, const char *type, const char *reason)
{
    return str_equal(json_str(kube_object_condition(object, type), "reason"), reason);
}
