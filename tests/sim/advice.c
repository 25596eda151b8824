/* SPDX-License-Identifier: Apache-2.0
 *
 * The user of a coupled world, whose NeoSet does not become healthy. This user knows no remedy, and does only
 * what the NeoSet's message names. */
#include "coupled.h"

#include "judge_parts.h"

#include <stdio.h>

static void act(struct world *world, const struct operation *operation)
{
    CLEANUP_FREE char *text = operation_tell(operation);
    report_tell(world->report, "* as advised, %s", text);
    world_do(world, operation);
}

static bool delete_named_pods(struct world *world, const char *message)
{
    static const char command[] = "kubectl delete pod", name[] = " db-";
    const char *at = strstr(message, command);
    if (!at)
        return false;
    for (at += strlen(command); str_starts_with(at, name);) {
        char *end = NULL;
        act(world, &(struct operation){.kind = DO_DELETE_POD, .a = (int)strtol(at + strlen(name), &end, 10)});
        at = end;
    }
    return true;
}

/* A rollback must reach a single broken member by itself, whatever hook an untouched one is owed. */
static bool blames_untouched_member(const struct world *world, const char *message)
{
    static const char hook[] = "afterUpdate hook for db-";
    const char *at = strstr(message, hook);
    return at && coupled_is_undoing_one_member(world) &&
           !(world->judge->sets[0].changed_ever & 1U << strtol(at + strlen(hook), NULL, 10));
}

static bool remove_named_hook(struct world *world, const char *message)
{
    for (enum hook_kind i = 0; i < HOOK_KIND_COUNT; i++) {
        CLEANUP_FREE char *advice = xasprintf("remove spec.hooks.%s", hook_kind_name(i));
        if (!strcasestr(message, advice))
            continue;
        struct operation operation = {.kind = DO_SETTING};
        snprintf(operation.text, sizeof(operation.text), "{\"hooks\":{\"%s\":null}}", hook_kind_name(i));
        world->hook_is_removed[i] = true;
        act(world, &operation);
        return true;
    }
    return false;
}

/* Sets the annotation that `neosetctl skip-order` sets: the update revision and its number. */
static void skip_order(struct world *world, const cJSON *status)
{
    CLEANUP_FREE char *patch = xasprintf(
        "{\"metadata\":{\"annotations\":{\"apps.neo.io/skip-order\":\"%s/%lld\"}}}",
        json_str(status, "updateRevisionName"), (long long)json_int64_or(status, "currentRevision", 0));
    report_tell(world->report, "* as advised, a person skips the order");
    (void)world_ask(world, "PATCH", "/apis/apps.neo.io/v1alpha1/namespaces/default/neosets/db",
                    "application/merge-patch+json", patch);
}

void advice_follow(struct world *world)
{
    CLEANUP_JSON cJSON *set = world_set(world, 0);
    const char *message = json_path_str(set, "status", "message", NULL);
    if (!message)
        return;
    report_tell(world->report, "* a person reads: %s", message);
    if (delete_named_pods(world, message) ||
        (!blames_untouched_member(world, message) && remove_named_hook(world, message)))
        return;
    if (strcasestr(message, "raise maxUnavailable"))
        act(world, &(struct operation){.kind = DO_BUDGET, .text = "\"100%\""});
    else if (strstr(message, "neosetctl skip-order"))
        skip_order(world, json_get(set, "status"));
    else if (strcasestr(message, "raise readinessTimeoutSeconds"))
        act(world, &(struct operation){.kind = DO_PATIENCE, .a = 120});
}
