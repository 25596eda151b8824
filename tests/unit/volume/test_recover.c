/* SPDX-License-Identifier: Apache-2.0
 *
 * Which PVC requests may be lowered. The StatefulSet's template was 10Gi, and is to be 5Gi. */
#include "volume/decide/recover.h"

#include "row_object.h"

#define SET(size)                                                                                            \
    "{metadata: {name: db, namespace: shop}, spec: {selector: {matchLabels: {app: db}}, "                    \
    "volumeClaimTemplates: [{metadata: {name: data}, spec: {resources: {requests: {storage: " size "}}}}]}}"
#define REQUESTS(size) "spec: {resources: {requests: {storage: " size "}}}"
#define HAS(size) "status: {capacity: {storage: " size "}}"
#define BY(manager)                                                                                          \
    "metadata: {managedFields: [{manager: " manager ", operation: Update, "                                  \
    "fieldsV1: {'f:spec': {'f:resources': {'f:requests': {'f:storage': {}}}}}}]}"
#define OTHER(name, size) "metadata: {name: " name "}," REQUESTS(size) ","
#define RESIZER(state)                                                                                       \
    "status: {allocatedResources: {storage: 20Gi}, allocatedResourceStatuses: {storage: " state "}}"

static const char usual_claim[] =
    "{metadata: {name: data-db-0, namespace: shop, labels: {app: db}}," REQUESTS(
        "10Gi") ", status: {phase: Bound, capacity: {storage: 1Gi}}}";

static cJSON *claims_with(const char *changes)
{
    cJSON *claims = json_new_array();
    json_append_item(claims, row_object(usual_claim, changes));
    return claims;
}

static void a_request_that_we_did_not_make_is_a_direct_expansion(void **state)
{
    (void)state;
    static const struct {
        const char *claim;
        bool is_direct;
    } rows[] = {
        {"", false},
        {REQUESTS("20Gi"), true},
        {REQUESTS("20Gi") "," BY("autoresizer"), true},
        {REQUESTS("20Gi") "," BY("neoset"), false},
        {REQUESTS("20Gi") "," RESIZER("ControllerResizeInfeasible"), false},
        {"metadata: {name: other-db-0}", true},
    };
    CLEANUP_JSON cJSON *set = row_parse(SET("10Gi"));
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *claim = row_object(usual_claim, rows[i].claim);
        if (recover_is_direct_expansion(set, claim) != rows[i].is_direct)
            fail_msg("%s", rows[i].claim);
    }
}

static void a_recovery_gives_the_size_only_to_pvcs_that_can_take_it(void **state)
{
    (void)state;
    static const struct {
        const char *claim;
        enum volume_outcome before;
        bool is_unattended;
        const char *result;
    } rows[] = {
        {"", VOLUME_SHRINK, false, "patched"},
        {"", VOLUME_SHRINK, true, "patched"},
        {"", VOLUME_NOTHING, false, "patched"},
        {"", VOLUME_GROW, false, "patched"},
        {"", VOLUME_NOT_BOUND, false, "left"},
        {REQUESTS("5Gi"), VOLUME_SHRINK, false, "left"},
        {REQUESTS("20Gi"), VOLUME_SHRINK, false, "patched"},
        {REQUESTS("20Gi"), VOLUME_SHRINK, true, "left"},
        {REQUESTS("1Gi"), VOLUME_SHRINK, false, "patched"},
        {REQUESTS("1Gi"), VOLUME_SHRINK, true, "patched"},
        {REQUESTS("1Gi"), VOLUME_NOTHING, false, "left"},
        {REQUESTS("1Gi") "," HAS("5Gi"), VOLUME_SHRINK, false, "left"},
        {HAS("5Gi"), VOLUME_SHRINK, false, "refused"},
        {HAS("5Gi"), VOLUME_SHRINK, true, "left"},
        {HAS("null"), VOLUME_SHRINK, false, "left"},
        {HAS("large"), VOLUME_SHRINK, false, "left"},
        {REQUESTS("null"), VOLUME_SHRINK, false, "left"},
        {"metadata: {deletionTimestamp: '2026-01-01T00:00:00Z'}", VOLUME_SHRINK, false, "left"},
        {"metadata: {name: data-db-other-0}", VOLUME_SHRINK, false, "left"},
        {"metadata: {name: null}", VOLUME_SHRINK, false, "left"},
    };
    CLEANUP_JSON cJSON *set = row_parse(SET("10Gi")), *desired = row_parse(SET("5Gi"));
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *claims = claims_with(rows[i].claim);
        CLEANUP_VOLUME_DECISION struct volume_decision decision = {.outcome = rows[i].before};
        CLEANUP_FREE char *refusal = NULL;
        recover_decide(set, desired, claims, rows[i].is_unattended, &decision, &refusal);
        const char *result = refusal ? "refused" : decision.claims.count > 0 ? "patched" : "left";
        bool recreates = rows[i].before == VOLUME_SHRINK && !refusal;
        if (!str_equal(result, rows[i].result) || decision.recreate != recreates ||
            decision.outcome != (recreates || decision.claims.count > 0 ? VOLUME_GROW : rows[i].before))
            fail_msg("row %zu: %s, outcome %d", i, result, decision.outcome);
    }
}

static void only_our_own_unmet_request_is_lowered_unasked(void **state)
{
    (void)state;
    static const struct {
        const char *claim, *other;
        size_t by[3]; /* resize converge, resize expand, the controller */
    } rows[] = {
        {"", NULL, {0, 0, 1}},
        {REQUESTS("20Gi") "," BY("neoset"), NULL, {1, 1, 1}},
        {REQUESTS("20Gi") "," BY("neosetctl"), NULL, {1, 1, 0}},
        {REQUESTS("20Gi") "," BY("autoresizer"), NULL, {0, 0, 0}},
        {REQUESTS("20Gi") "," BY("autoresizer") "," RESIZER("ControllerResizeInfeasible"), NULL, {0, 1, 1}},
        {REQUESTS("20Gi") "," BY("neoset") "," RESIZER("NodeResizePending"), NULL, {0, 0, 0}},
        {REQUESTS("20Gi") "," BY("neoset") "," HAS("5Gi"), NULL, {0, 0, 0}},
        {REQUESTS("5Gi") "," BY("neoset"), NULL, {0, 0, 0}},
        {REQUESTS("20Gi") "," BY("neosetctl"), OTHER("data-db-1", "20Gi") HAS("20Gi"), {0, 0, 0}},
        {REQUESTS("20Gi") "," BY("neosetctl"),
         OTHER("data-db-1", "20Gi") RESIZER("NodeResizePending"),
         {0, 0, 0}},
        {REQUESTS("20Gi") "," BY("neosetctl"), OTHER("data-db-1", "30Gi") HAS("20Gi"), {0, 0, 0}},
        {REQUESTS("20Gi") "," BY("neosetctl"), OTHER("data-db-1", "20Gi"), {1, 1, 0}},
        {REQUESTS("20Gi") "," BY("neosetctl"), OTHER("data-db-1", "10Gi") HAS("10Gi"), {1, 1, 0}},
        {REQUESTS("20Gi") "," BY("neosetctl"), OTHER("data-db-old-1", "20Gi") HAS("20Gi"), {1, 1, 0}},
        {REQUESTS("20Gi") "," BY("neosetctl") "," RESIZER("ControllerResizeInfeasible"),
         OTHER("data-db-1", "20Gi") HAS("20Gi"),
         {1, 1, 1}},
    };
    CLEANUP_JSON cJSON *set = row_parse(SET("10Gi")), *desired = row_parse(SET("5Gi"));
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *claims = claims_with(rows[i].claim), *all = claims_with(rows[i].claim);
        if (rows[i].other)
            json_append_item(all, row_object(usual_claim, rows[i].other));
        struct recover_input input = {.set = set, .desired = desired, .claims = claims, .all_claims = all};
        for (; input.caller <= RECOVER_CONTROLLER; input.caller++) {
            CLEANUP_VOLUME_DECISION struct volume_decision decision = {0};
            if (recover_lower_unmet(&input, &decision.claims) != rows[i].by[input.caller])
                fail_msg("row %zu, caller %d", i, (int)input.caller);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_that_we_did_not_make_is_a_direct_expansion),
        cmocka_unit_test(a_recovery_gives_the_size_only_to_pvcs_that_can_take_it),
        cmocka_unit_test(only_our_own_unmet_request_is_lowered_unasked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
