/* SPDX-License-Identifier: Apache-2.0
 *
 * Finds out why a StatefulSet lacks its next pod. Only an Event of the StatefulSet says that, so its
 * Events are listed once the pod is five seconds overdue, and then ever less often.
 *
 * Example: db-2 does not appear, and a FailedCreate Event says "exceeded quota". That is noted as the
 * trouble ExceededQuota of db-2. */
#include "recorder/internal.h"

#include "control/trouble.h"
#include "recorder/refusal.h"

#define MISSING_US (5 * US_PER_S)
#define BACKOFF_MAX_US (600 * US_PER_S)
#define PAUSE_US US_PER_S
#define TIMEOUT_US (10 * US_PER_S)

/* The pod that Kubernetes creates next, or -1. */
static int next_ordinal(const struct set_group *group)
{
    const struct neoset_spec *spec = &group->set->spec;
    int ordinal = spec->start;
    for (size_t i = 0; i < group->pod_count && spec_has_ordinal(spec, ordinal); i++) {
        const struct cached_pod *pod = group->pods[i].cached;
        if (pod->ordinal != ordinal)
            continue;
        if (spec->management == NEOSET_ORDERED_READY && !outage_pod_is_up(pod))
            return -1;
        ordinal++;
    }
    return spec_has_ordinal(spec, ordinal) && !group->set->deleting ? ordinal : -1;
}

/* The message of the newest FailedCreate about this pod since then, or NULL. */
static const char *newest_failure(const cJSON *list, const char *pod, int64_t since_us)
{
    CLEANUP_FREE char *mention = xasprintf("Pod %s ", pod);
    const char *newest = NULL;
    JSON_EACH (event, json_get(list, "items")) {
        const char *message = json_str(event, "message") ?: "";
        int64_t at_us = 0;
        if (str_equal(json_str(event, "reason"), "FailedCreate") && strstr(message, mention) &&
            time_parse_rfc3339(json_str(event, "lastTimestamp") ?: "", &at_us, NULL) == 0 &&
            at_us >= since_us) {
            since_us = at_us;
            newest = message;
        }
    }
    return newest;
}

static void listed(void *context, const struct kube_answer *response)
{
    struct recorder *recorder = context;
    struct controller *controller = &recorder->controller;
    recorder->listing = NULL;
    const struct recorded_set *set = recorded_find(recorder, recorder->listing_key);
    const struct set_group *group = cache_find_key(controller->store, recorder->listing_key);
    const struct tracked_set *tracked = tracking_find(controller, recorder->listing_key);
    if (response->outcome != KUBE_OK || !tracking_may_record(controller))
        return;
    /* While the Events were listed, the StatefulSet may have been deleted, or the pod created. */
    bool set_exists = tracked && group && group->set;
    if (!set_exists || !set || !set->missing_boot_us)
        return;
    CLEANUP_FREE char *pod = xasprintf("%s-%d", set->name, set->missing_ordinal);
    const char *message = newest_failure(response->body, pod, set->missing_us - MISSING_US);
    if (!message)
        return;
    bool is_new = set->missing_ordinal - group->set->spec.start >= set->served;
    const struct outage *outage = outages_find(&tracked->outages, set->missing_ordinal);
    CLEANUP_FREE char *owner = xasprintf("StatefulSet/%s", set->name);
    CLEANUP_FREE char *generation = xasprintf("%lld", (long long)group->set->generation);
    trouble_record(
        manager_services(controller->manager)->troubles,
        &(struct trouble){.operation = tracking_operation_of_pod(controller, group, set->missing_ordinal,
                                                                 outage ? outage->reason : NULL, !is_new),
                          .object = "Pod",
                          .namespace = set->namespace,
                          .name = pod,
                          .scope = generation,
                          .owner = owner,
                          .reason = strstr(message, "exceeded quota") ? "ExceededQuota" : "FailedCreate",
                          .message = refusal_known_phrase(message)});
}

void missing_pods_follow(struct recorder *recorder, struct recorded_set *set, const struct set_group *group)
{
    struct controller *controller = &recorder->controller;
    int64_t now_us = env_boot_us(controller->env);
    int ordinal = next_ordinal(group);
    if (ordinal < 0) {
        set->missing_boot_us = 0;
        return;
    }
    if (!set->missing_boot_us || ordinal != set->missing_ordinal) {
        set->missing_ordinal = ordinal;
        set->missing_boot_us = now_us;
        set->missing_us = set->is_behind ? 0 : kube_client_server_us(controller->client);
        set->list_boot_us = now_us + MISSING_US;
    }
    if (!tracking_may_record(controller))
        return;
    if (now_us >= MAX(set->list_boot_us, recorder->next_list_boot_us) && !recorder->listing) {
        CLEANUP_FREE char *path = pod_warnings_path(set->namespace, set->uid);
        recorder->listing = kube_get(controller->client, path, TIMEOUT_US, listed, recorder);
        str_replace(&recorder->listing_key, set->key);
        recorder->next_list_boot_us = now_us + PAUSE_US;
        set->list_boot_us = now_us + MIN(now_us - set->missing_boot_us, BACKOFF_MAX_US);
    }
    loop_wake_at(controller->loop, set->key, MAX(set->list_boot_us, now_us + PAUSE_US));
}
