/* SPDX-License-Identifier: Apache-2.0
 *
 * Which pods one reconcile of a scale-down deletes, and what must come first. test_retention.c has the owners
 * of a single PVC. */
#include "base/json_make.h"
#include "fake_set_parts.h"
#include "neoset/plan/facts/facts.h"
#include "row_object.h"

enum { PODS = 4, CLAIMS = 2 * PODS };

struct row {
    /* By ordinal: r Ready, p the Ready primary, n not Ready, t terminating, f another workload's, - missing.
     */
    const char *pods;
    const char *spec;
    const char *hooks; /* status.hooks */
    const char *actions;
    const char *message;   /* a part of it; may be NULL */
    const char *owned;     /* the PVCs that their pod owns; may be NULL */
    const char *in_flight; /* the pod that has an open step; may be NULL */
};

struct world {
    const char *in_flight;
    struct cached_set *set;
    struct cached_pod *pods[PODS];
    struct cached_claim *claims[CLAIMS];
    struct cached_revision *revisions[2];
    struct neoset_snapshot snapshot;
};

static const struct cached_claim *find_claim(void *context, const char *name)
{
    const struct world *world = context;
    for (size_t i = 0; i < world->snapshot.claim_count; i++)
        if (str_equal(world->claims[i]->name, name))
            return world->claims[i];
    return NULL;
}

static bool find_step(void *context, enum kube_resource resource, const char *name,
                      struct neoset_open_step *ret)
{
    const struct world *world = context;
    *ret = (struct neoset_open_step){0};
    return resource == KUBE_POD && str_equal(name, world->in_flight);
}

static bool never(void *context)
{
    return !context;
}

static void edit(cJSON *object, const char *members)
{
    CLEANUP_JSON cJSON *patch = row_object("{}", members);
    row_merge(object, patch);
}

static struct cached_pod *make_pod(const struct fake *fake, int ordinal, char state)
{
    static const char *const changes[] = {
        ['r'] = "",
        ['p'] = "metadata: {labels: {role: primary}}",
        ['n'] = "status: {conditions: [{type: Ready, status: 'False'}], containerStatuses: []}",
        ['t'] = "metadata: {deletionTimestamp: '2100-01-01T00:00:00Z'}",
        ['f'] = "metadata: {ownerReferences: [{kind: StatefulSet, name: db, uid: x, controller: true}]}"};
    CLEANUP_FREE char *name = xasprintf("db-%d", ordinal);
    CLEANUP_JSON cJSON *pod = json_copy(fake_pod(fake, name) ?: fake_pod(fake, "db-0"));
    json_set_str(json_get(pod, "metadata"), "name", name);
    edit(pod, changes[(int)state]);
    return cached_pod_make(fake->pool, pod);
}

static struct cached_claim *make_claim(const struct fake *fake, const cJSON *usual, const char *owned)
{
    CLEANUP_JSON cJSON *claim = json_copy(usual);
    const char *name = kube_object_name(claim), *pod = strchr(name, '-') + 1;
    if (owned && strstr(owned, name))
        json_set_item(
            json_get(claim, "metadata"), "ownerReferences",
            json_make("[{kind: Pod, name: %s, uid: %s}]", pod, kube_object_uid(fake_pod(fake, pod))));
    return cached_claim_make(fake->pool, claim);
}

/* Each hook has just entered its state, under the current spec. */
static struct cached_set *make_set(const struct fake *fake, const struct row *row)
{
    CLEANUP_JSON cJSON *object = json_copy(fake->set);
    CLEANUP_FREE char *changes = xasprintf("spec: {%s}, status: {hooks: [%s]}", row->spec, row->hooks);
    edit(object, changes);
    struct cached_set *set = cached_set_make(fake->pool, object);
    for (size_t i = 0; i < set->rollout.hooks.count; i++) {
        struct hook_run *run = &set->rollout.hooks.items[i];
        run->since_us = run->since_us ?: fake_wall_us(fake);
        str_replace(&run->digest, set->hooks[run->kind].digest);
        str_replace(&run->revision, set->rollout.update_revision);
    }
    return set;
}

static void world_make(const struct fake *fake, const struct row *row, struct world *world)
{
    *world = (struct world){.in_flight = row->in_flight, .set = make_set(fake, row)};
    struct neoset_snapshot *snapshot = &world->snapshot;
    *snapshot = (struct neoset_snapshot){.wall_us = fake_wall_us(fake),
                                         .boot_us = fake->boot_us,
                                         .fresh = true,
                                         .set = world->set,
                                         .pods = (void *)world->pods,
                                         .claims = (void *)world->claims,
                                         .revisions = (void *)world->revisions,
                                         .observed = fake->memory,
                                         .claim = find_claim,
                                         .open_step = find_step,
                                         .availability_in_doubt = never,
                                         .context = world};
    for (int i = 0; row->pods[i]; i++)
        if (row->pods[i] != '-')
            world->pods[snapshot->pod_count++] = make_pod(fake, i, row->pods[i]);
    const cJSON *object = NULL;
    cJSON_ArrayForEach (object, fake->claims)
        world->claims[snapshot->claim_count++] = make_claim(fake, object, row->owned);
    cJSON_ArrayForEach (object, fake->revisions)
        world->revisions[snapshot->revision_count++] = cached_revision_make(fake->pool, object);
}

static void world_done(struct world *world)
{
    cached_set_free(world->set);
    for (size_t i = 0; i < world->snapshot.pod_count; i++)
        cached_pod_free(world->pods[i]);
    for (size_t i = 0; i < world->snapshot.claim_count; i++)
        cached_claim_free(world->claims[i]);
    for (size_t i = 0; i < world->snapshot.revision_count; i++)
        cached_revision_free(world->revisions[i]);
}
#define CLEANUP_WORLD __attribute__((cleanup(world_done)))

static void describe_step(const struct world *world, const struct step_request *step, struct buf *text)
{
    if (step->kind == STEP_DELETE && str_equal(step->operation_kind, "scale")) {
        assert_true(step->uid && step->version);
        buf_addf(text, "delete %s; ", step->name);
    } else if (step->kind == STEP_RESERVE) {
        buf_add_text(text, "reserve; ");
    } else if (step->resource == KUBE_CLAIM) {
        buf_addf(text, "%s %s; ", step->kind == STEP_ADOPT ? "own" : "release", step->name);
    } else if (step->resource == KUBE_POD && fake_is_move(step) &&
               str_equal(step->operation_kind, "rollout")) {
        buf_addf(text, "update %s; ", step->name);
    }
    struct hook_runs runs;
    hook_runs_read(&runs, json_path(step->body, "status", "hooks", NULL));
    for (size_t i = 0; i < runs.count; i++) {
        const struct hook_run *run = &runs.items[i],
                              *old = hook_runs_find(&world->set->rollout.hooks, run->ordinal, run->kind);
        if (run->kind == HOOK_BEFORE_SCALE_DOWN && run->attempt > (old ? old->attempt : 0))
            buf_addf(text, "hook db-%d; ", run->ordinal);
    }
    hook_runs_done(&runs);
}

/* Checks the message, and returns the actions. */
static char *reconcile(const struct fake *fake, const struct row *row)
{
    CLEANUP_WORLD struct world world;
    world_make(fake, row, &world);
    struct neoset_decision decision;
    neoset_plan(&world.snapshot, &decision);
    struct buf text = BUF_INIT(SIZE_MAX);
    for (size_t i = 0; i < decision.step_count; i++)
        describe_step(&world, decision.steps[i], &text);
    const char *message = json_str(decision.status, "message") ?: "";
    if (row->message && !strstr(message, row->message))
        buf_addf(&text, "the message '%s'", message);
    neoset_decision_done(&decision);
    return buf_take(&text);
}

static void check_rows(const struct fake *fake, const struct row *rows, size_t count)
{
    int failed = 0;
    for (const struct row *row = rows; row < rows + count; row++) {
        CLEANUP_FREE char *actions = reconcile(fake, row);
        if (!str_equal(actions, row->actions) && ++failed)
            print_error("%s {%s} [%s]\n  expected: %s\n  got: %s\n", row->pods, row->spec, row->hooks,
                        row->actions, actions);
    }
    assert_int_equal(failed, 0);
}

#define TEMPLATE(name)                                                                                       \
    "{\"metadata\":{\"name\":\"" name "\"},\"spec\":{\"resources\":{\"requests\":{\"storage\":\"1Gi\"}}}}"

static struct fake *make_running(int replicas, const char *templates)
{
    struct fake *fake = fake_make(replicas, "db:1");
    fake_edit(fake, templates, "volumeClaimTemplates", NULL);
    fake_run(fake, 60);
    CLEANUP_JSON cJSON *budget = row_parse(
        "{metadata: {name: db, uid: b, resourceVersion: '1'}, spec: {selector: {matchLabels: {app: db}}}, "
        "status: {disruptionsAllowed: 1, currentHealthy: 4, desiredHealthy: 3, expectedPods: 4}}");
    neoset_note_budget(fake->memory, budget_make("db", budget, 0, NULL, fake->boot_us));
    return fake;
}

/* --- without a hook ------------------------------------------------------------------------------------- */

/* OrderedReady deletes only the highest pod, while none is terminating and those that stay are available.
 * Parallel deletes all at once, if those that stay exist. */
static char *expected_deletions(const char *pods, int start, int replicas, bool is_ordered)
{
    struct buf text = BUF_INIT(SIZE_MAX);
    bool waits =
        (int)strspn(pods + start, is_ordered ? "r" : "rnt") < replicas || (is_ordered && strchr(pods, 't'));
    for (int i = PODS - 1; i >= 0 && !waits; i--) {
        if ((i >= start && i < start + replicas) || !strchr("rn", pods[i]))
            continue;
        buf_addf(&text, "delete db-%d; ", i);
        waits = is_ordered;
    }
    return buf_take(&text);
}

static void every_combination_of_pods_is_scaled_down_in_order(void **state)
{
    (void)state;
    static const int ranges[][2] = {{0, 0}, {0, 2}, {1, 1}};
    CLEANUP_FAKE struct fake *fake = make_running(PODS, "[]");
    for (int n = 0; n < 5 * 5 * 5 * 5; n++) {
        char pods[PODS + 1] = "";
        for (int i = 0, rest = n; i < PODS; i++, rest /= 5)
            pods[i] = "rntf-"[rest % 5];
        for (size_t k = 0; k < 2 * ARRAY_SIZE(ranges); k++) {
            int start = ranges[k / 2][0], replicas = ranges[k / 2][1];
            CLEANUP_FREE char *spec =
                xasprintf("ordinals: {start: %d}, replicas: %d, podManagementPolicy: %s", start, replicas,
                          k % 2 ? "OrderedReady" : "Parallel");
            CLEANUP_FREE char *actions = expected_deletions(pods, start, replicas, k % 2);
            check_rows(fake, &(struct row){pods, spec, "", .actions = actions}, 1);
        }
    }
}

#define TO(replicas) "replicas: " #replicas
#define PARALLEL ", podManagementPolicy: Parallel"
#define SWITCHOVER                                                                                           \
    ", updateStrategy: {primary: {selector: {matchLabels: {role: primary}}, update: AfterSwitchover}}"
#define INVALID ", hooks: {afterUpdate: {}}"

static void the_primary_and_an_invalid_setting_hold_a_scale_down(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"prrr", TO(2) SWITCHOVER, "", "delete db-3; ", .message = "deleting db-3"},
        {"rrrp", TO(2) SWITCHOVER, "", "", .message = "db-3 is the primary"},
        {"rrrp", TO(2) SWITCHOVER PARALLEL, "", .actions = "delete db-2; "},
        {"rrrp", TO(0) SWITCHOVER, "", .actions = "delete db-3; "},
        {"rrrt", TO(2), "", "", .message = "scaling down: db-2 will be deleted once db-3 is gone"},
        {"rrrr", TO(2) INVALID, "", .actions = ""},
        {"rrrr", TO(0) INVALID PARALLEL, "", .actions = ""},
    };
    CLEANUP_FAKE struct fake *fake = make_running(PODS, "[]");
    check_rows(fake, rows, ARRAY_SIZE(rows));

    CLEANUP_WORLD struct world world;
    world_make(fake, &(struct row){"rrrr", TO(2) INVALID, .hooks = ""}, &world);
    struct neoset_decision decision;
    neoset_plan(&world.snapshot, &decision);
    for (size_t i = 0; i < decision.event_count; i++)
        assert_string_not_equal(decision.events[i].reason, "AwaitingSwitchover");
    neoset_decision_done(&decision);
}

/* --- beforeScaleDown ------------------------------------------------------------------------------------ */

#define HOOKS                                                                                                \
    ", hooks: {beforeScaleDown: {fromContainer: main, command: [x]}, afterUpdate: {fromContainer: main, "    \
    "command: [x]}}"
#define RUN(hook, ordinal, state)                                                                            \
    "{hook: " hook ", ordinal: " #ordinal                                                                    \
    ", pod: db-hook-bcdfghjklm, attempt: 1, started: true, state: " state "},"
#define REMOVAL(ordinal, state) RUN("beforeScaleDown", ordinal, state)
#define FAILED_LONG_AGO "Failed, since: '2020-01-01T00:00:00Z'"
#define PDB ", updateStrategy: {podDisruptionBudget: db}"

static void a_pod_is_deleted_only_after_its_hook(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"rrrr", TO(4) HOOKS, "", .actions = ""},
        {"rrrr", TO(2) HOOKS, "", .actions = "hook db-3; "},
        {"rrrr", TO(1) HOOKS PARALLEL, "", .actions = "hook db-3; "},
        {"rrrr", TO(0) HOOKS, "", .actions = "delete db-3; "},
        {"nrrr", TO(2) HOOKS, "", .actions = ""},
        {"rrrr", TO(2) HOOKS, REMOVAL(3, "Running"), .actions = ""},
        {"rrrr", TO(2) HOOKS, REMOVAL(3, "Failed"), .actions = ""},
        {"rrrr", TO(2) HOOKS, REMOVAL(3, FAILED_LONG_AGO), .actions = "hook db-3; "},
        {"rrrr", TO(2) HOOKS, REMOVAL(3, "Succeeded"), .actions = "delete db-3; "},
        {"nrrr", TO(2) HOOKS, REMOVAL(3, "Succeeded"), .actions = "delete db-3; "},
        {"rrrr", TO(2) HOOKS PDB, REMOVAL(3, "Succeeded"), .actions = "delete db-3; "},
        {"rrrt", TO(2) HOOKS, REMOVAL(3, "Succeeded"), .actions = ""},
        {"rrrf", TO(3) HOOKS, REMOVAL(3, "Succeeded"), .actions = ""},
        {"rrr-", TO(2) HOOKS, REMOVAL(3, "Succeeded"), .actions = "hook db-2; "},
        {"rrrf", TO(2) HOOKS, REMOVAL(3, "Succeeded"), "", .in_flight = "db-3"},
        {"rrr-", TO(2) HOOKS, REMOVAL(3, "Succeeded"), "", .in_flight = "db-3"},
        {"rrrp", TO(2) HOOKS SWITCHOVER, "", .actions = "hook db-3; "},
        {"rrrp", TO(2) HOOKS SWITCHOVER, REMOVAL(3, "Succeeded"), .actions = ""},

        /* Each hook may move the primary. */
        {"rrrn", TO(2) HOOKS PARALLEL, RUN("afterUpdate", 0, "Running"), .actions = ""},
        {"rrrn", TO(2) HOOKS PARALLEL, RUN("afterUpdate", 0, "Failed"), .actions = "hook db-3; "},
        {"rrrn", TO(2) HOOKS PARALLEL, RUN("afterUpdate", 0, "Failed") RUN("afterUpdate", 1, "Running"),
         .actions = ""},
        {"nrrr", TO(3) ", ordinals: {start: 1}" HOOKS PARALLEL, RUN("afterUpdate", 3, "Running"),
         .actions = ""},

        /* A removal that has begun is finished although the pod is wanted again. That is a disruption. */
        {"rrrr", TO(4) HOOKS, REMOVAL(3, "Succeeded"), .actions = "delete db-3; "},
        {"nrrr", TO(4) HOOKS, REMOVAL(3, "Succeeded"), "", .message = "It is a desired replica again"},
        {"rrrr", TO(4) HOOKS PDB, REMOVAL(3, "Succeeded"), .actions = "reserve; "},
        {"rrrr", TO(4) HOOKS PDB, REMOVAL(3, FAILED_LONG_AGO), .actions = "reserve; "},
        {"rrrr", TO(4) HOOKS PDB, REMOVAL(3, "Failed"), .actions = ""},
        {"rrrr", TO(4) HOOKS PDB, REMOVAL(3, "Running"), .actions = ""},
        {"rrr-", TO(4) HOOKS PDB, REMOVAL(3, FAILED_LONG_AGO), .actions = "hook db-3; "},
    };
    CLEANUP_FAKE struct fake *fake = make_running(PODS, "[]");
    check_rows(fake, rows, ARRAY_SIZE(rows));
}

/* The scale-down arrives in each reconcile of a rollout. */
static void a_hook_that_starts_counts_against_max_unavailable(void **state)
{
    (void)state;
    CLEANUP_FAKE struct fake *fake = make_running(2, "[]");
    fake_edit(fake, "\"Parallel\"", "podManagementPolicy", NULL);
    fake_set_image(fake, "db:2");
    int competitions = 0;
    for (int turn = 0; turn < 10; turn++, fake_turn(fake)) {
        struct row row = {"rr", "hooks: {beforeScaleDown: {fromContainer: main, command: [x]}}", .hooks = ""};
        CLEANUP_FREE char *alone = reconcile(fake, &row);
        row.pods = "rrr";
        CLEANUP_FREE char *actions = reconcile(fake, &row);
        competitions += strstr(alone, "update") && strstr(actions, "hook");
        assert_false(strstr(actions, "update") && strstr(actions, "hook"));
    }
    assert_true(competitions > 0);
}

/* --- several PVCs --------------------------------------------------------------------------------------- */

#define DELETE ", persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}"

static void a_pod_is_deleted_only_once_all_its_pvcs_have_the_right_owner(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"rrrr", TO(2) DELETE, "", .actions = "own data-db-3; own log-db-3; "},
        {"rrrr", TO(2) DELETE, "", "own log-db-3; ", .owned = "data-db-3"},
        {"rrrr", TO(2) DELETE, "", "own data-db-3; ", .owned = "log-db-3"},
        {"rrrr", TO(2) DELETE, "", "delete db-3; ", .owned = "data-db-3 log-db-3"},
        {"rrr-", TO(2) DELETE, "", "delete db-2; ", .owned = "log-db-2"},
        {"rrrr", TO(2), "", "release data-db-3; ", .owned = "data-db-3"},
        {"rrrr", TO(4) DELETE, "", "release data-db-3; release log-db-3; ", .owned = "data-db-3 log-db-3"},
        {"rrrp", TO(2) DELETE SWITCHOVER, "", "release log-db-3; ", .owned = "log-db-3"},
        {"rrrr", TO(2) DELETE HOOKS, REMOVAL(3, "Running"), .actions = ""},
        {"rrrr", TO(2) DELETE HOOKS, REMOVAL(3, "Succeeded"), .actions = "own data-db-3; own log-db-3; "},
        {"rrrr", TO(2) DELETE HOOKS, REMOVAL(3, "Succeeded"), "delete db-3; ", .owned = "data-db-3 log-db-3"},
        /* The range of ordinals decides, and not the number of replicas. */
        {"-rrr", TO(3) ", ordinals: {start: 1}" DELETE, "", .actions = ""},
        {"-rrr", TO(3) ", ordinals: {start: 1}" DELETE, "", "release log-db-3; ", .owned = "log-db-3"},
        {"-rrr", TO(2) ", ordinals: {start: 1}" DELETE, "", .actions = "own data-db-3; own log-db-3; "},
        {"rrrr", TO(3) ", ordinals: {start: 1}" DELETE, "", .actions = "own data-db-0; own log-db-0; "},
        /* A pod that is wanted again keeps its data. */
        {"rrrr", TO(4) DELETE HOOKS, REMOVAL(3, "Succeeded"), .actions = "delete db-3; "},
        {"rrrr", TO(4) DELETE HOOKS, REMOVAL(3, "Succeeded"), "release log-db-3; ", .owned = "log-db-3"},
    };
    CLEANUP_FAKE struct fake *fake = make_running(PODS, "[" TEMPLATE("data") "," TEMPLATE("log") "]");
    /* So data-db-2 is missing, and a PVC that no template names is left alone. */
    edit(fake_find(fake->claims, "data-db-2"),
         "metadata: {name: old-db-2, ownerReferences: [{kind: NeoSet, name: db, uid: set-uid}]}");
    check_rows(fake, rows, ARRAY_SIZE(rows));
}

static void one_pvc_of_several_decides_for_the_pod(void **state)
{
    (void)state;
    CLEANUP_FAKE struct fake *fake = make_running(2, "[" TEMPLATE("data") "," TEMPLATE("log") "]");
    edit(fake_pod(fake, "db-1"),
         "spec: {volumes: [{name: data, persistentVolumeClaim: {claimName: data-db-1}}]}");
    edit(fake_find(fake->claims, "data-db-0"), "metadata: {name: old-db-0}");
    CLEANUP_WORLD struct world world;
    world_make(fake, &(struct row){"rr", "", "", .owned = "log-db-0"}, &world);
    struct neoset_decision decision;
    neoset_plan(&world.snapshot, &decision);
    assert_false(decision.retention_settled);
    struct plan plan;
    plan_begin(&plan, &world.snapshot, &decision);
    assert_true(plan_pod_owns_claim(&plan, plan_find_slot(&plan, 0)));
    CLEANUP_FREE char *unmounted = plan_unmounted_claim(&plan, plan_find_slot(&plan, 1));
    assert_string_equal(unmounted, "log-db-1");
    plan_done(&plan);
    neoset_decision_done(&decision);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_combination_of_pods_is_scaled_down_in_order),
        cmocka_unit_test(the_primary_and_an_invalid_setting_hold_a_scale_down),
        cmocka_unit_test(a_pod_is_deleted_only_after_its_hook),
        cmocka_unit_test(a_hook_that_starts_counts_against_max_unavailable),
        cmocka_unit_test(a_pod_is_deleted_only_once_all_its_pvcs_have_the_right_owner),
        cmocka_unit_test(one_pvc_of_several_decides_for_the_pod),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
