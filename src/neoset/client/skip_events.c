/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/client/skip_events.h"

#include "kube/object.h"
#include "volume/expansion.h"

/* The leader repeats its Event while it skips the object. An Event that has not been repeated for this long
 * comes from a former leader, and no longer counts. */
#define EVENT_HOLDS_US (2 * SKIPPED_REPEAT_US)

static bool is_about(const cJSON *event, const struct kube_ref *object)
{
    return str_equal(kube_object_namespace(event), object->namespace) &&
           str_equal(json_str(event, "involvedObject", "name"), object->name);
}

static const cJSON *find_newest(const cJSON *events, const char *reason, const struct kube_ref *object,
                                int64_t after_us)
{
    const cJSON *newest = NULL;
    JSON_EACH (event, events)
        if (str_equal(json_str(event, "reason"), reason) && is_about(event, object) &&
            growth_event_us(event) > after_us) {
            newest = event;
            after_us = growth_event_us(event);
        }
    return newest;
}

const char *skip_events_message(const cJSON *skips, const cJSON *retries, const struct kube_ref *object,
                                int64_t now_us)
{
    const cJSON *skip = find_newest(skips, SKIPPED_REASON, object, now_us - EVENT_HOLDS_US);
    if (!skip || find_newest(retries, SKIPPED_END_REASON, object, growth_event_us(skip)))
        return NULL;
    return json_str(skip, "message");
}
