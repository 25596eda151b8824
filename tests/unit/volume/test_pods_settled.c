/* SPDX-License-Identifier: Apache-2.0
 *
 * When a workload's pods may be orphaned (src/volume/README.md, Converge 5). */
#include "volume/pods_settled.h"

#include "base/time_text.h"
#include "row_expect.h"

#define NOW_US (60 * US_PER_S)
#define RUNS(revision) "labels: {controller-revision-hash: " revision "}"
#define OUTDATED(name) "metadata: {name: " name ", " RUNS("old") "}"
#define CREATED(second) "metadata: {creationTimestamp: '1970-01-01T00:00:" #second "Z'}"
#define TERMINATING "metadata: {deletionTimestamp: '1970-01-01T00:00:59Z'}"
#define UNREADY "status: {conditions: [{type: Ready, status: 'False'}]}"
#define FROM_FIVE "spec: {ordinals: {start: 5}}"

static const char usual_set[] = "{kind: StatefulSet, metadata: {uid: u1, generation: 3}, spec: {replicas: 2},"
                                " status: {observedGeneration: 3}}";
static const char usual_pod[] = "{metadata: {name: db-1, creationTimestamp: '1970-01-01T00:00:00Z', labels: "
                                "{controller-revision-hash: new},"
                                "  ownerReferences: [{uid: u1, controller: true}]},"
                                " status: {conditions: [{type: Ready, status: 'True'}]}}";

static const struct row {
    const char *name, *set, *pod;
    int partition;
    bool is_on_delete, allows_unready;
    const char *wait;
} rows[] = {
    {"settled", .wait = NULL},
    {"an old status", "status: {observedGeneration: 2}", .wait = "*generation of the StatefulSet yet"},
    {"no status", "kind: null, metadata: {generation: 1}, status: null",
     .wait = "*generation of the set yet"},
    {"scaling up", "spec: {replicas: 3}", .wait = "2 of 3 pods exist"},
    {"scaling down to the default", "spec: {replicas: null}", .wait = "2 of 1 pods exist"},
    {"another set's", .pod = "metadata: {ownerReferences: [{uid: u2, controller: true}]}",
     .wait = "1 of 2 *"},
    {"not controlled", .pod = "metadata: {ownerReferences: [{uid: u1}]}", .wait = "1 of 2 *"},
    {"no name", .pod = "metadata: {name: null}", .wait = "1 of 2 *"},
    {"terminating", .pod = TERMINATING, .wait = "db-1 is terminating"},
    {"unready", .pod = UNREADY, .wait = "db-1 is not ready"},
    {"four seconds old", .pod = CREATED(56), .wait = "db-1 is less than five seconds old"},
    {"five seconds old", .pod = CREATED(55)},
    {"of unknown age", .pod = "metadata: {creationTimestamp: null}", .wait = "*five seconds old"},
    {"outdated", .pod = OUTDATED("db-1"), .wait = "db-1 runs old, not new*"},
    {"no revision", .pod = "metadata: {labels: null}", .wait = "db-1 runs no revision*"},
    {"OnDelete", .pod = OUTDATED("db-1"), .is_on_delete = true},
    {"at the partition", .pod = OUTDATED("db-1"), .partition = 1, .wait = "*runs old*"},
    {"below the partition", .pod = OUTDATED("my-db-19"), .partition = 20},
    {"unready below it", .pod = UNREADY, .partition = 2, .wait = "*not ready"},
    {"at it, from ordinal 5", FROM_FIVE, OUTDATED("db-6"), .partition = 1, .wait = "*runs old*"},
    {"below it, from ordinal 5", FROM_FIVE, OUTDATED("db-6"), .partition = 2},
    {"no dash", .pod = OUTDATED("db"), .partition = 9, .wait = "*runs old*"},
    {"no ordinal", .pod = OUTDATED("db-"), .partition = 9, .wait = "*runs old*"},
    {"a random suffix", .pod = OUTDATED("db-1x"), .partition = 9, .wait = "*runs old*"},
    {"degraded", .pod = UNREADY, .allows_unready = true},
    {"degraded and terminating", .pod = TERMINATING, .allows_unready = true, .wait = "*terminating"},
    {"degraded and outdated", .pod = OUTDATED("db-1"), .allows_unready = true, .wait = "*runs old*"},
    {"degraded and young", .pod = CREATED(56) "," UNREADY, .allows_unready = true, .wait = "*seconds old"},
};

static void check(const struct row *row, int position)
{
    CLEANUP_JSON cJSON *set = row_object(usual_set, row->set ?: ""), *pods = json_new_array();
    for (int i = 0; i < 2; i++)
        json_append_item(pods,
                         row_object(usual_pod, i == position ? row->pod ?: "" : "metadata: {name: db-0}"));
    CLEANUP_FREE char *wait = pods_unsettled_phrase(&(struct pods_settled_input){
        set, pods, row->is_on_delete ? NULL : "new", row->partition, row->allows_unready, NOW_US});
    row_expect_text(row->name, wait, row->wait);
}

TABLE(every_replica_must_be_ready_updated_and_five_seconds_old)
{
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        check(&rows[i], 0);
        check(&rows[i], 1);
    }
}

TABLE(a_list_older_than_two_seconds_is_repeated_three_times)
{
    int times = 0;
    for (int i = 0; i < 5; i++) {
        assert_false(pods_list_is_stale(NOW_US - 2 * US_PER_S, NOW_US, &times));
        assert_int_equal(pods_list_is_stale(NOW_US - 2 * US_PER_S - 1, NOW_US, &times), i < 3);
    }
}

TABLE(any_owner_reference_counts_for_the_garbage_collector)
{
    CLEANUP_JSON cJSON *pods = row_parse("[{metadata: {ownerReferences: [{uid: u1, controller: true}]}},"
                                         " {metadata: {ownerReferences: [{uid: u2}, {uid: u1}]}},"
                                         " {metadata: {ownerReferences: [{uid: u2}]}}, {}]");
    assert_int_equal(pods_count_owned(pods, "u1"), 2);
    assert_int_equal(pods_count_owned(NULL, "u1"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_replica_must_be_ready_updated_and_five_seconds_old),
        cmocka_unit_test(a_list_older_than_two_seconds_is_repeated_three_times),
        cmocka_unit_test(any_owner_reference_counts_for_the_garbage_collector),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
