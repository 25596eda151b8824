/* SPDX-License-Identifier: Apache-2.0
 *
 * What a resize says and does while a pod keeps it from deleting the StatefulSet. */
#include "converge_scene.h"
#include "row_expect.h"

#define ROLLING "status: {updateRevision: db-2},"
#define NOT_OBSERVED "status: {observedGeneration: 2},"
#define UNREADY(since, more)                                                                                 \
    "status: {conditions: [{type: Ready, status: 'False', lastTransitionTime: '" since "'}], " more "},"
#define STARTING UNREADY("2023-11-14T22:10:21Z", "")
#define STUCK UNREADY("2023-11-14T22:10:20Z", "") /* for three minutes */
#define WAITING(reason) UNREADY(YOUNG, "containerStatuses: [{}, {state: {waiting: {reason: " reason "}}}]")
#define RUNS_NEW "metadata: {labels: {controller-revision-hash: db-2}},"

#define NEW_TEMPLATE "spec: {template: {metadata: {labels: {tier: new}}}}"
#define NEW_SETTING "spec: {minReadySeconds: 5}"

#define NO_ADVICE "*[!)]"
#define DELETE_POD "*update db-1 *delete that pod)"
#define MAY_NEED_TEMPLATE "*if a pod needs that template*"
#define STALLED "*rollout is stalled, because db-1 *", .code = ERROR_FAILED
#define APPLY_FIRST "*other changes are applied first", .code = ERROR_CANCELLED
#define BY_APPLY .other_changes = OTHER_CHANGES_PENDING

static const struct row {
    const char *set, *pod, *manifest; /* merge patches */
    const char *says;
    enum error_code code; /* ERROR_NONE: it waits */
    enum converge_other_changes other_changes;
} rows[] = {
    {ROLLING, "", "", .says = NO_ADVICE},
    {ROLLING, STARTING, "", .says = DELETE_POD},
    {ROLLING, STUCK, NEW_SETTING, .says = DELETE_POD},
    {ROLLING, STUCK, "spec: null", .says = DELETE_POD},
    {ROLLING, STARTING RUNS_NEW, "", .says = NO_ADVICE},
    {ROLLING "spec: {podManagementPolicy: Parallel}", STARTING, "", .says = NO_ADVICE},
    {NOT_OBSERVED "spec: {updateStrategy: {type: OnDelete}}", STARTING RUNS_NEW, "", .says = NO_ADVICE},
    {ROLLING, "", NEW_TEMPLATE, .says = NO_ADVICE},
    {ROLLING, STARTING, NEW_TEMPLATE, .says = MAY_NEED_TEMPLATE},
    {ROLLING, WAITING("ContainerCreating"), NEW_TEMPLATE, .says = MAY_NEED_TEMPLATE},
    {ROLLING, WAITING("ImagePullBackOff"), NEW_TEMPLATE, STALLED},
    {ROLLING, STUCK, NEW_TEMPLATE, STALLED},
    {ROLLING, "status: null", NEW_TEMPLATE, STALLED},
    {ROLLING, STUCK "metadata: {deletionTimestamp: '" OLD "'}", NEW_TEMPLATE, .says = MAY_NEED_TEMPLATE},
    {ROLLING, STUCK "metadata: {ownerReferences: null}", NEW_TEMPLATE, .says = MAY_NEED_TEMPLATE},
    {NOT_OBSERVED, STUCK, NEW_TEMPLATE, .says = MAY_NEED_TEMPLATE},
    {"", STUCK, NEW_TEMPLATE, .says = "*--allow-degraded; if it needs the manifest's pod template*"},
    {ROLLING, STARTING, NEW_TEMPLATE, APPLY_FIRST, BY_APPLY},
    {"", STARTING, NEW_SETTING, APPLY_FIRST, BY_APPLY},
    {ROLLING, STARTING, "", DELETE_POD, BY_APPLY},
    {ROLLING, "", NEW_TEMPLATE, NO_ADVICE, BY_APPLY},
    {ROLLING, STUCK, NEW_TEMPLATE, DELETE_POD, .other_changes = OTHER_CHANGES_APPLIED},
};

static void patch(cJSON *object, const char *changes)
{
    CLEANUP_FREE char *text = xasprintf("{%s}", changes);
    CLEANUP_JSON cJSON *tree = row_parse(text);
    merge(object, tree);
}

static void reach_wait(struct scene *scene, const struct row *row)
{
    begin(scene, (struct converge_options){.desired = scene->desired, .other_changes = row->other_changes});
    look(scene);
    expect(scene, CONVERGE_CHECK_APPLY);
    CLEANUP_JSON cJSON *applied = json_copy(scene->set);
    patch(applied, row->manifest);
    CLEANUP_FREE char *text = json_print(applied);
    answer(scene, 200, text);
    prove_after_apply(scene);
    probe_and_grow(scene);
    patch(scene->set, row->set);
    patch(named(scene->pods, "db-1"), row->pod);
    look(scene);
}

TABLE(the_advice_fits_the_pod_that_is_not_ready)
{
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        setup(state);
        struct scene *scene = *state;
        CLEANUP_FREE char *name = xasprintf("row %zu", i);
        bool waits = rows[i].code == ERROR_NONE;
        reach_wait(scene, &rows[i]);
        row_expect_text(name, scene->turn.phrase, rows[i].says);
        expect(scene, waits ? CONVERGE_READ : CONVERGE_END);
        assert_int_equal(scene->turn.code, rows[i].code);
        row_expect_bool(name, converge_needs_apply(scene->converge), rows[i].code == ERROR_CANCELLED);
        row_expect_bool(name, converge_lacks_pods(scene->converge), waits && *rows[i].pod);
        teardown(state);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_advice_fits_the_pod_that_is_not_ready),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
