/* SPDX-License-Identifier: Apache-2.0 */
#include "database.h"

#include "judge.h"

#include "base/json_make.h"
#include "base/time_text.h"
#include "kube/object.h"
#include "neoset/model/rules/eviction.h"

#define SETS_PATH "/apis/apps.neo.io/v1alpha1/namespaces/default/neosets"
#define PODS_PATH "/api/v1/namespaces/default/pods"
#define BUDGETS_PATH "/apis/policy/v1/namespaces/default/poddisruptionbudgets"
#define CLAIMS_PATH "/api/v1/namespaces/default/persistentvolumeclaims"
#define MERGE "application/merge-patch+json"

#define ELECTION_US (3 * US_PER_S)
enum { HOOK_TIMEOUT_S = 20 };

bool database_is_primary(const cJSON *pod)
{
    return str_equal(json_path_str(pod, "metadata", "labels", "role", NULL), "primary");
}

bool database_is_hook_name(const char *name)
{
    return strstr(name, "-hook-") != NULL;
}

/* --- roles ---------------------------------------------------------------------------------------------- */

static const char *name_of(const cJSON *pod)
{
    return json_path_str(pod, "metadata", "name", NULL);
}

static bool is_member(const cJSON *pod, int set)
{
    const cJSON *owner = cJSON_GetArrayItem(json_path(pod, "metadata", "ownerReferences", NULL), 0);
    return str_equal(json_str(owner, "name"), set_name(set)) &&
           json_path(pod, "metadata", "labels", "app", NULL) != NULL;
}

static bool has_condition(const cJSON *pod, const char *type)
{
    return !json_path(pod, "metadata", "deletionTimestamp", NULL) &&
           str_equal(json_str(kube_object_condition(pod, type), "status"), "True");
}

static void set_role(struct world *world, const cJSON *pod, const char *role)
{
    CLEANUP_FREE char *path = xasprintf(PODS_PATH "/%s", name_of(pod));
    CLEANUP_FREE char *body = xasprintf("{\"metadata\":{\"labels\":{\"role\":\"%s\"}}}", role);
    report_tell(world->report, "  the database makes %s %s", name_of(pod), role);
    (void)world_ask(world, "PATCH", path, MERGE, body);
}

static void promote(struct world *world, const cJSON *pods, int set, const cJSON *next)
{
    const cJSON *pod = NULL;
    cJSON_ArrayForEach (pod, pods)
        if (pod != next && is_member(pod, set) && database_is_primary(pod))
            set_role(world, pod, "replica");
    set_role(world, next, "primary");
}

static void promote_by_name(struct world *world, int set, int nth)
{
    CLEANUP_FREE char *name = xasprintf("%s-%d", set_name(set), world->draw->sets[set].start + nth);
    CLEANUP_JSON cJSON *list = sim_server_get(world->server, PODS_PATH);
    const cJSON *pods = json_get(list, "items"), *pod = NULL;
    cJSON_ArrayForEach (pod, pods)
        if (str_equal(name_of(pod), name) && has_condition(pod, "ContainersReady"))
            promote(world, pods, set, pod);
}

/* The highest ordinal wins, since a rollout that ignores roles would take it first. */
static void elect(struct world *world, const cJSON *pods, int set)
{
    const cJSON *next = NULL, *pod = NULL;
    int primaries = 0;
    cJSON_ArrayForEach (pod, pods) {
        if (!is_member(pod, set) || !has_condition(pod, "Ready"))
            continue;
        primaries += database_is_primary(pod);
        next = pod;
    }
    if (next && primaries != 1)
        promote(world, pods, set, next);
}

static void hold_elections(void *context)
{
    struct world *world = context;
    world->election = NULL;
    CLEANUP_JSON cJSON *list = sim_server_get(world->server, PODS_PATH);
    for (int i = 0; i < world->draw->set_count; i++)
        elect(world, json_get(list, "items"), i);
}

void database_note_change(struct world *world)
{
    if (database_has_roles(&world->draw->database) && !world->election)
        world->election = env_timer_start(world->env, ELECTION_US, hold_elections, world);
}

/* --- hooks and the PDB ---------------------------------------------------------------------------------- */

static cJSON *make_hook(const struct world *world, const char *image)
{
    /* The timeout also limits the creation of the hook's pod. */
    int timeout_s = *world->draw->admission ? 120 : HOOK_TIMEOUT_S;
    if (world->draw->database.hooks_inherit)
        return json_make("{timeoutSeconds: %d, fromContainer: db, command: [%s], env: [{name: A, value: b}], "
                         "labels: {client: hook}, annotations: {note: hook}, resources: %p}",
                         timeout_s, image,
                         world->draw->seed % 2 ? json_make("{requests: {cpu: 10m}}") : NULL);
    cJSON *hook = json_new_object(), *container = json_new_object();
    json_add_int64(hook, "timeoutSeconds", timeout_s);
    json_add_str(container, "name", "hook");
    json_add_str(container, "image", image);
    cJSON *spec = json_add_object(json_add_object(hook, "template"), "spec");
    json_add_int64(spec, "terminationGracePeriodSeconds", 2);
    json_append_item(json_add_array(spec, "containers"), container);
    return hook;
}

void database_add_fields(const struct world *world, cJSON *spec)
{
    const struct database_draw *database = &world->draw->database;
    cJSON *strategy = json_get(spec, "updateStrategy");
    if (database->has_primary) {
        cJSON *primary = json_add_object(strategy, "primary");
        json_add_str(json_add_object(json_add_object(primary, "selector"), "matchLabels"), "role", "primary");
        json_add_str(primary, "update", database->after_switchover ? "AfterSwitchover" : "Last");
        if (database->counts_primaries)
            json_add_int64(primary, "count", 1);
        if (database->primary_is_optional)
            json_add_bool(primary, "optional", true);
    }
    if (database->has_budget)
        json_add_str(strategy, "podDisruptionBudget", DATABASE_BUDGET);
    for (enum hook_kind i = 0; i < HOOK_KIND_COUNT; i++)
        if (database->has_hook[i])
            json_add_item(json_ensure_object(spec, "hooks"), hook_kind_name(i), make_hook(world, HOOK_IMAGE));
    if (database->postpones)
        json_add_int64(json_path(spec, "hooks", "beforeUpdate", NULL), "postponeExitCode", 75);
    if (database->primary_only)
        json_add_bool(json_path(spec, "hooks", "beforeUpdate", NULL), "primaryOnly", true);
    if (database->after_replacement)
        json_add_bool(json_path(spec, "hooks", "afterUpdate", NULL), "afterReplacement", true);
}

static void set_hook_image(struct world *world, int set, enum hook_kind kind, const char *image)
{
    if (!world->draw->database.has_hook[kind])
        return;
    CLEANUP_JSON cJSON *patch = json_new_object();
    json_add_item(json_add_object(json_add_object(patch, "spec"), "hooks"), hook_kind_name(kind),
                  make_hook(world, image));
    CLEANUP_FREE char *path = xasprintf(SETS_PATH "/%s", set_name(set));
    CLEANUP_FREE char *body = json_print(patch);
    (void)world_ask(world, "PATCH", path, MERGE, body);
}

static void delete_hook_pods(struct world *world)
{
    CLEANUP_JSON cJSON *list = sim_server_get(world->server, PODS_PATH);
    const cJSON *pod = NULL;
    cJSON_ArrayForEach (pod, json_get(list, "items")) {
        CLEANUP_FREE char *path = xasprintf(PODS_PATH "/%s", name_of(pod));
        if (database_is_hook_name(name_of(pod)))
            (void)world_ask(world, "DELETE", path, NULL, NULL);
    }
}

static void allow_disruptions(struct world *world, int count)
{
    if (!world->draw->database.has_budget)
        return;
    if (count < 0) {
        (void)world_ask(world, "DELETE", BUDGETS_PATH "/" DATABASE_BUDGET, NULL, NULL);
        return;
    }
    CLEANUP_FREE char *body =
        xasprintf("{\"metadata\":{\"name\":\"" DATABASE_BUDGET "\"},\"spec\":{\"maxUnavailable\":%d,"
                  "\"selector\":{\"matchExpressions\":[{\"key\":\"app\",\"operator\":\"Exists\"}]}}}",
                  count);
    if (sim_server_ask(world->server, "PATCH", BUDGETS_PATH "/" DATABASE_BUDGET, MERGE, body, NULL) == 404)
        (void)world_ask(world, "POST", BUDGETS_PATH, "application/json", body);
}

/* --- mistakes ------------------------------------------------------------------------------------------- */

static void patch_set(struct world *world, int set, const char *type, const char *body)
{
    CLEANUP_FREE char *path = xasprintf(SETS_PATH "/%s", set_name(set));
    (void)world_ask(world, "PATCH", path, type, body);
}

/* The mistake is the label of the set's pods, on a hook's pod or in the primary's selector. */
static void set_bad_setting(struct world *world, int set, bool is_bad)
{
    const struct database_draw *database = &world->draw->database;
    CLEANUP_FREE char *app = is_bad ? xasprintf("\"%s\"", world_label(world, set)) : xstrdup("null");
    CLEANUP_FREE char *body = NULL;
    for (int i = 0; i < HOOK_KIND_COUNT && !body; i++) {
        enum hook_kind kind = (enum hook_kind)((world->draw->seed + (uint64_t)i) % HOOK_KIND_COUNT);
        if (database->has_hook[kind] &&
            !(database->has_primary && dice_one_in(&(struct dice){world->draw->seed}, 3)))
            body =
                xasprintf(database->hooks_inherit ? "{\"spec\":{\"hooks\":{\"%s\":{\"labels\":{\"app\":%s}}}}"
                                                  : "{\"spec\":{\"hooks\":{\"%s\":{\"template\":{"
                                                    "\"metadata\":{\"labels\":{\"app\":%s}}}}}}}",
                          hook_kind_name(kind), app);
    }
    if (!body && database->has_primary)
        body =
            xasprintf("{\"spec\":{\"updateStrategy\":{\"primary\":{\"selector\":{\"matchLabels\":{\"app\":%s,"
                      "\"role\":%s}}}}}}",
                      app, is_bad ? "null" : "\"primary\"");
    if (body)
        patch_set(world, set, MERGE, body);
}

bool database_has_bad_setting(const cJSON *spec)
{
    const cJSON *hook = NULL;
    cJSON_ArrayForEach (hook, json_get(spec, "hooks"))
        if (json_path(hook, "template", "metadata", "labels", "app", NULL) ||
            json_path(hook, "labels", "app", NULL))
            return true;
    return json_path(spec, "updateStrategy", "primary", "selector", "matchLabels", "app", NULL) != NULL;
}

/* The PVCs have no StorageClass, so they cannot be expanded. */
static void set_size(struct world *world, int set, const char *size)
{
    CLEANUP_FREE char *body =
        xasprintf("[{\"op\":\"replace\",\"path\":\"/spec/volumeClaimTemplates/0/spec/resources/"
                  "requests/storage\",\"value\":\"%s\"}]",
                  size);
    if (world->draw->sets[set].claims)
        patch_set(world, set, "application/json-patch+json", body);
}

static void create_foreign_claim(struct world *world, int set)
{
    CLEANUP_FREE char *body = xasprintf(
        "{\"metadata\":{\"name\":\"data-%s-%d\",\"labels\":{\"app\":\"" DATABASE_FOREIGN "\"}},\"spec\":{"
        "\"accessModes\":[\"ReadWriteOnce\"],\"resources\":{\"requests\":{\"storage\":\"1Mi\"}}}}",
        set_name(set), POD_ORDINALS_MAX);
    (void)world_ask(world, "POST", CLAIMS_PATH, "application/json", body);
}

/* --- evictions ------------------------------------------------------------------------------------------ */

/* The API server asks every replica, and waits for all of them. */
static enum eviction_answer ask_replicas(void *context, const char *pod, bool may_wait)
{
    const struct world *world = context;
    enum eviction_answer answer = EVICTION_PASS;
    for (const struct program *each = world->programs; each < world->programs + world->program_count;
         each++) {
        enum eviction_answer own =
            each->manager
                ? controller_answer_eviction(
                      each->controller,
                      &(struct eviction_request){.namespace = "default", .pod = pod, .may_wait = may_wait})
                : EVICTION_PASS;
        answer = own == EVICTION_PASS ? answer : own;
    }
    return answer;
}

/* A controller that starts between two requests knows only of an eviction whose hook has begun. */
static void check_delay(void *context, const char *pod, int64_t delay_us)
{
    struct world *world = context;
    for (const struct program *each = world->programs; each < world->programs + world->program_count; each++)
        if (each->manager)
            delay_us = MIN(delay_us, world_now_us(world) - each->started_us);
    if (delay_us > (EVICTION_DELAY_MAX_S + EVICTION_RETRY_AFTER_S + 1) * US_PER_S)
        judge_break(world->judge, 23, "the eviction of %s has waited %lld s", pod,
                    (long long)(delay_us / US_PER_S));
}

void database_drain(struct world *world, const char *pod)
{
    bool gives_up = world->drain_count++ % 3 == 2;
    sim_drain_start(&world->drains, world->env, world->server,
                    &(struct sim_drain_spec){.pod = pod,
                                             .retry_us = EVICTION_RETRY_AFTER_S * US_PER_S,
                                             .patience_us = gives_up ? 0 : 150 * US_PER_S,
                                             .ask = ask_replicas,
                                             .passed = check_delay,
                                             .context = world});
}

/* --- operations ----------------------------------------------------------------------------------------- */

void database_begin(struct world *world)
{
    allow_disruptions(world, 1);
}

bool database_do(struct world *world, const struct operation *operation)
{
    switch (operation->kind) {
    case DO_PROMOTE:
        promote_by_name(world, operation->set, operation->a);
        return true;
    case DO_HOOK_IMAGE:
        set_hook_image(world, operation->set, (enum hook_kind)operation->a, operation->text);
        return true;
    case DO_EVICT_HOOKS:
        delete_hook_pods(world);
        return true;
    case DO_ALLOW_DISRUPTIONS:
        allow_disruptions(world, operation->a);
        return true;
    case DO_BAD_SETTING:
        set_bad_setting(world, operation->set, !operation->a);
        return true;
    case DO_REFUSED_SIZE:
        set_size(world, operation->set, "2Gi");
        return true;
    case DO_FOREIGN_CLAIM:
        create_foreign_claim(world, operation->set);
        return true;
    default:
        return false;
    }
}

void database_heal(struct world *world)
{
    sim_drains_free(&world->drains);
    allow_disruptions(world, 1);
    for (int i = 0; i < world->draw->count; i++) {
        const struct operation *operation = &world->draw->operations[i];
        if (operation->kind == DO_BAD_SETTING)
            set_bad_setting(world, operation->set, false);
        if (operation->kind == DO_REFUSED_SIZE)
            set_size(world, operation->set, "1Gi");
    }
    for (int set = 0; set < world->draw->set_count; set++)
        for (enum hook_kind i = 0; i < HOOK_KIND_COUNT; i++)
            set_hook_image(world, set, i, HOOK_IMAGE);
}
