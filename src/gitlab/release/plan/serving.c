/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/plan/serving.h"

#include "base/json_make.h"
#include "base/time_text.h"
#include "gitlab/release/plan/conditions.h"
#include "kube/status.h"

enum { MESSAGE_MAX = 64 * 1024 };

/* --- writing --- */

static void format_since(const struct component_outage *outage, char ret[static TIME_TEXT_SIZE])
{
    time_format_seconds(outage->inherited_us ?: outage->down_us, ret);
}

char *serving_describe(const struct component *components, size_t count, bool *ret_has_incident)
{
    CLEANUP_BUF struct buf incidents = BUF_INIT(MESSAGE_MAX);
    CLEANUP_BUF struct buf others = BUF_INIT(MESSAGE_MAX);
    EACH (component, components, count) {
        const struct component_outage *outage = &component->outage;
        if (!outage->down_us)
            continue;
        CLEANUP_FREE char *sentence = component_describe(component);
        char since[TIME_TEXT_SIZE];
        format_since(outage, since);
        buf_addf(outage->incident ? &incidents : &others, " %s It has been short since %s.", sentence, since);
    }
    *ret_has_incident = incidents.length > 0;
    if (incidents.length && others.length)
        buf_add_text(&incidents, " Also short:");
    buf_add_text(&incidents, buf_text(&others));
    return incidents.length ? xstrdup(buf_text(&incidents) + strlen(" ")) : NULL;
}

cJSON *serving_outages(const struct component *components, size_t count)
{
    CLEANUP_JSON cJSON *entries = json_new_array();
    EACH (component, components, count) {
        if (!component->outage.down_us)
            continue;
        char since[TIME_TEXT_SIZE];
        format_since(&component->outage, since);
        json_append_item(entries, json_make("{kind: %s, name: %s, since: %s, incident: %p}", component->kind,
                                            component->title, since,
                                            cJSON_CreateBool(component->outage.incident != NULL)));
    }
    return entries->child ? STEAL(entries) : cJSON_CreateNull();
}

/* --- reading --- */

/* 0.13 kept an outage only in the message of Serving, in the words below. This gives its entry of
 * status.outages, or NULL. */
static cJSON *convert_outage_of_0_13(const struct component *component, const cJSON *serving)
{
    static const char before_time[] = " It has been short since ";
    const char *message = json_str(serving, "message") ?: "";
    CLEANUP_FREE char *subject = xasprintf("%s %s has ", component->kind, component->title);
    const char *named = strstr(message, subject), *others = strstr(message, " Also short:");
    if (!named)
        return NULL;
    bool is_incident = str_equal(json_str(serving, "reason"), COMPONENT_DOWN) && !(others && others < named);
    const char *time = strstr(named, before_time);
    time = time ? time + strlen(before_time) : "";
    CLEANUP_FREE char *since = xstrndup(time, strcspn(time, "."));
    return json_make("{since: %s, incident: %p}", since, cJSON_CreateBool(is_incident));
}

/* The component's entry of status.outages, or NULL. The caller frees it. */
static cJSON *find_outage(const struct component *component, const cJSON *core)
{
    const cJSON *serving = kube_object_condition(core, SERVING);
    const cJSON *entries = json_get(core, "status", "outages");
    /* After a rollback, an older controller ends an outage and leaves its entry. */
    if (!str_equal(json_str(serving, "status"), "False"))
        return NULL;
    if (!entries)
        return convert_outage_of_0_13(component, serving);
    JSON_EACH (entry, entries)
        if (str_equal(json_str(entry, "kind"), component->kind) &&
            str_equal(json_str(entry, "name"), component->title))
            return json_copy(entry);
    return NULL;
}

static void inherit_outage(struct component *component, const cJSON *entry)
{
    component->inherited = json_bool_or(entry, "incident", false) ? STANDING_DOWN : STANDING_SHORT;
    component->served = INT64_MAX;
    /* The end of that second, so that a length that counts from it is still a minimum. */
    if (kube_read_time(entry, "since", &component->inherited_us))
        component->inherited_us += US_PER_S - 1;
}

static bool existed_at_transition(const cJSON *live, const cJSON *condition)
{
    int64_t since_us = 0;
    return live && kube_read_time(condition, "lastTransitionTime", &since_us) &&
           kube_object_created_us(live) <= since_us;
}

void serving_inherit(struct component *component, const cJSON *core, const cJSON *live)
{
    /* Available turned True while this workload existed, so its replicas were Ready then. */
    bool was_available = kube_object_condition_is_true(core, AVAILABLE) &&
                         existed_at_transition(live, kube_object_condition(core, AVAILABLE));
    /* Another component may keep Available False. But Serving appears only with the first outage. */
    component->is_installed = was_available ||
                              existed_at_transition(live, kube_object_condition(core, SERVING)) ||
                              kube_condition_has_reason(live, "Progressing", "NewReplicaSetAvailable");
    if (was_available)
        (void)kube_read_time(kube_object_condition(core, AVAILABLE), "lastTransitionTime",
                             &component->whole_us);
    CLEANUP_JSON cJSON *outage = find_outage(component, core);
    if (outage)
        inherit_outage(component, outage);
    else if (was_available)
        component->served = 1; /* an autoscaler may have asked for the others only since then */
}
