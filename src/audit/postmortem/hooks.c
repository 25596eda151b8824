/* SPDX-License-Identifier: Apache-2.0
 *
 * A NeoSet's hooks in an incident. Their pods have hashed names, so a report shows the pod that each was
 * for. */
#include "audit/postmortem/incident.h"

#include "neoset/model/cache/object.h"

static int compare_hook_pods(const void *a, const void *b)
{
    return strcmp(((const struct hook_pod_target *)a)->hook_pod,
                  ((const struct hook_pod_target *)b)->hook_pod);
}

/* The fingerprint is hook/KIND/ORDINAL/ATTEMPT. */
static void add_hook_pod(struct incident *incident, const struct journal_entry *intent)
{
    size_t set_length = 0;
    if (!str_equal(intent->action, "create-pod") || !neoset_split_hook_name(intent->name, &set_length))
        return;
    CLEANUP_JSON cJSON *detail = record_detail(intent);
    const char *fingerprint = json_str(detail, "fingerprint");
    const char *slash = fingerprint && str_starts_with(fingerprint, "hook/")
                            ? strchr(fingerprint + strlen("hook/"), '/')
                            : NULL;
    if (!slash)
        return;
    CLEANUP_FREE char *target =
        xasprintf("%.*s-%.*s", (int)set_length, intent->name, (int)strcspn(slash + 1, "/"), slash + 1);
    APPEND(incident->hook_pods, incident->hook_pod_count,
           (struct hook_pod_target){intent->name, arena_copy_text(&incident->arena, target)});
}

void incident_find_hook_pods(struct incident *incident)
{
    for (size_t i = 0; i < incident->activity_count; i++)
        if (incident->activities[i].step && incident->activities[i].begin->name)
            add_hook_pod(incident, incident->activities[i].begin);
    SORT(incident->hook_pods, incident->hook_pod_count, compare_hook_pods);
}

const char *incident_replica_of(const struct incident *incident, const char *pod)
{
    size_t set_length = 0;
    if (!pod || !neoset_split_hook_name(pod, &set_length))
        return pod;
    const struct hook_pod_target key = {.hook_pod = pod};
    const struct hook_pod_target *found =
        incident->hook_pod_count > 0
            ? bsearch(&key, incident->hook_pods, incident->hook_pod_count, sizeof key, compare_hook_pods)
            : NULL;
    return found ? found->target : NULL;
}

const char *incident_failed_hook_target(struct incident *incident, const struct journal_entry *intent)
{
    static const char before[] = " hook for ", after[] = " failed (attempt ";
    const char *name =
        str_equal(intent->action, "advance") && intent->reason ? strstr(intent->reason, before) : NULL;
    if (!name)
        return NULL;
    name += strlen(before);
    CLEANUP_FREE char *target = xstrndup(name, strcspn(name, " "));
    return str_starts_with(name + strlen(target), after) ? arena_copy_text(&incident->arena, target) : NULL;
}
