/* SPDX-License-Identifier: Apache-2.0
 *
 * What the status and the Events of one member prove about its past. Times are seconds, and its pods have a
 * readiness probe with Kubernetes' defaults. */
#include "base/json_make.h"
#include "base/time_text.h"
#include "recorder/past/downs.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define EPOCH_US (1800000000 * US_PER_S)
#define UNREADY "Unhealthy", "Readiness probe failed: hunter2"
#define BACK_OFF "BackOff", "Back-off restarting failed container db"
#define STOPPING "Killing", "Stopping container db"

static struct evidence evidence;

static cJSON *at(int seconds)
{
    char text[TIME_TEXT_SIZE];
    time_format_seconds(EPOCH_US + seconds * US_PER_S, text);
    return json_new_str(text);
}

static cJSON *make_spec(void)
{
    return json_make("{containers: [{name: db, image: db, readinessProbe: {}}]}");
}

static int prepare(void **state)
{
    (void)state;
    evidence = (struct evidence){.events_us = INT64_MAX};
    CLEANUP_JSON cJSON *set =
        json_make("{metadata: {namespace: shop, name: db, generation: 5, creationTimestamp: %p}}", at(-9000));
    evidence_add_set(&evidence, set);
    return 0;
}

static int finish(void **state)
{
    (void)state;
    evidence_done(&evidence);
    return 0;
}

/* The pod "now". It has not restarted if exited is 0. */
static void ready_pod(int created, int exited, int started, int ready)
{
    cJSON *last =
        exited ? json_make("{terminated: {reason: OOMKilled, exitCode: 137, finishedAt: %p}}", at(exited))
               : NULL;
    CLEANUP_JSON cJSON *pod =
        json_make("{metadata: {namespace: shop, name: db-0, uid: now, creationTimestamp: %p,"
                  " ownerReferences: [{kind: StatefulSet, controller: true}]}, spec: %p,"
                  " status: {conditions: [{type: Ready, status: True, lastTransitionTime: %p}],"
                  " containerStatuses: [{name: db, restartCount: %d, state: {running: {startedAt: %p}}, "
                  "lastState: %p}]}}",
                  at(created), make_spec(), at(ready), exited != 0, at(started), last);
    evidence_add_pod(&evidence, pod);
}

/* The uid "set" is the StatefulSet's. */
static void event(const char *uid, const char *reason, const char *message, int count, int first, int last)
{
    bool is_of_set = str_equal(uid, "set");
    CLEANUP_JSON cJSON *object =
        json_make("{metadata: {namespace: shop}, reason: %s, message: %s, count: %d, firstTimestamp: %p, "
                  "lastTimestamp: %p,"
                  " involvedObject: {kind: %s, name: %s, uid: %p, fieldPath: 'spec.containers{db}'}}",
                  reason, message, count, at(first), at(last), is_of_set ? "StatefulSet" : "Pod",
                  is_of_set ? "db" : "db-0", json_optional_str(uid));
    evidence_add_event(&evidence, object);
}

static void born(const char *uid, int scheduled, int started)
{
    event(uid, "Scheduled", "", 1, scheduled, scheduled);
    if (started)
        event(uid, "Started", "Started container db", 1, started, started);
}

static void deleted_by_controller(int seconds)
{
    event("set", "SuccessfulDelete", "delete Pod db-0 in StatefulSet db successful", 1, seconds, seconds);
}

static void add_down(struct buf *text, const char *prefix, const struct past_down *down)
{
    buf_addf(text, "%s%s %lld-%lld%s", prefix, down->reason,
             (long long)((down->since_us - EPOCH_US) / US_PER_S),
             (long long)((down->until_us - EPOCH_US) / US_PER_S), down->has_recovered ? "!" : "");
    if (down->refusal)
        buf_addf(text, " (%s)", down->refusal);
}

/* A pod whose uid begins with "v" has that as its revision. A time that ends in Ready has a "!". */
static void assert_downs(const char *expected)
{
    struct past_member *member = evidence.sets->members;
    CLEANUP_JSON cJSON *template = json_make("{spec: %p}", make_spec());
    evidence_order_pods(&evidence, member);
    for (struct past_pod *pod = member->pods; pod < member->pods + member->pod_count; pod++) {
        pod->revision = *pod->uid == 'v' ? pod->uid : "v1";
        if (!pod->exists)
            evidence_read_containers(&evidence, pod, template);
    }
    struct past_downs downs = past_downs_find(evidence.sets, member, EPOCH_US + 3000 * US_PER_S);
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX);
    for (const struct past_down *down = downs.items; down < downs.items + downs.count; down++)
        add_down(&text, text.length ? ", " : "", down);
    free(downs.items);
    assert_string_equal(buf_text(&text), expected);
}

#define CASE(name) static void name([[maybe_unused]] void **state)

CASE(an_exit_lasts_until_a_ready_that_follows_it)
{
    ready_pod(-8000, 100, 102, 110);
    assert_downs("OOMKilled 104-110!");
}

CASE(a_busy_kubelet_reports_an_exit_late)
{
    ready_pod(-8000, 100, 109, 119);
    assert_downs("OOMKilled 111-119!");
}

/* One Event counts the failures of a slow start, and those of a failure much later. */
CASE(failures_in_a_successors_start_prove_no_outage)
{
    ready_pod(100, 0, 101, 1505);
    born("old", -500, -499);
    event("old", STOPPING, 1, -400, -400);
    deleted_by_controller(-400);
    born("now", 100, 101);
    event("now", "Unhealthy", "Startup probe failed", 6, 110, 160);
    event("now", UNREADY, 9, 170, 1500);
    assert_downs("NotReady 1501-1505!");
}

CASE(a_later_ready_can_be_a_kubelets_restart)
{
    ready_pod(-8000, 100, 180, 900);
    assert_downs("OOMKilled 130-180");
}

CASE(an_exit_without_a_transition_is_no_outage)
{
    ready_pod(-8000, 100, 100, -7990);
    assert_downs("OOMKilled 102-102");
}

CASE(a_restart_for_a_new_image_is_an_update)
{
    ready_pod(-8000, 100, 102, 110);
    event("now", "Killing", "Container db definition changed, will be restarted", 1, 95, 95);
    assert_downs("Updating 104-110!");
}

CASE(a_slow_start_is_no_outage)
{
    ready_pod(0, 0, 2, 205);
    born("now", 0, 2);
    event("now", UNREADY, 20, 8, 198);
    assert_downs("");
}

CASE(failures_that_fill_their_span_prove_only_its_end)
{
    ready_pod(-8000, 0, -7990, 200);
    event("now", UNREADY, 10, 100, 190);
    assert_downs("NotReady 191-200!");
}

CASE(blips_are_no_outage_however_long_they_span)
{
    ready_pod(-8000, 0, -7990, 2000);
    event("now", UNREADY, 8, 100, 900);
    assert_downs("");
}

CASE(a_count_is_no_duration)
{
    ready_pod(0, 0, 2, 908);
    born("now", 0, 2);
    event("now", UNREADY, 12, 8, 900);
    assert_downs("NotReady 901-908!");
}

CASE(a_scale_down_and_up_is_no_outage)
{
    ready_pod(120, 0, 122, 125);
    born("now", 120, 122);
    event("old", STOPPING, 1, 100, 100);
    deleted_by_controller(100);
    assert_downs("");
}

CASE(a_scale_down_is_no_outage_on_a_busy_kubelet)
{
    ready_pod(180, 0, 182, 185);
    born("now", 180, 182);
    event("old", STOPPING, 1, 116, 116);
    deleted_by_controller(100);
    assert_downs("");
}

CASE(a_deletion_by_another_client_is_an_outage)
{
    ready_pod(120, 0, 122, 125);
    born("now", 120, 122);
    event("old", STOPPING, 1, 100, 100);
    assert_downs("Deleted 100-125!");
}

CASE(a_muted_statefulset_can_have_scaled)
{
    ready_pod(120, 0, 122, 125);
    born("now", 120, 122);
    event("old", STOPPING, 1, 100, 100);
    event("set", "SuccessfulCreate", "create Pod db-1 in StatefulSet db successful", EVIDENCE_BURST, 0, 90);
    assert_downs("");
}

static void bad_release(int started)
{
    ready_pod(300, 0, 302, 305);
    born("now", 300, 302);
    event("old", STOPPING, 1, 100, 100);
    deleted_by_controller(100);
    born("v2", 105, started);
}

CASE(a_pod_that_never_started_was_down_until_its_successor)
{
    bad_release(0);
    event("v2", "Failed", "Error: ErrImagePull", 3, 106, 150);
    assert_downs("ErrImagePull 100-305!");
}

CASE(a_muted_pod_can_have_started)
{
    bad_release(0);
    event("v2", "Failed", "Error: ImagePullBackOff", EVIDENCE_BURST, 106, 150);
    assert_downs("ImagePullBackOff 100-151, Updating 300-305!");
}

CASE(a_pod_can_have_served_between_its_crashes)
{
    bad_release(106);
    event("v2", "Started", "Started container db", 3, 110, 240);
    event("v2", BACK_OFF, 8, 130, 280);
    assert_downs("Updating 100-106, CrashLoopBackOff 130-131, CrashLoopBackOff 280-305!");
}

CASE(a_pod_that_never_became_ready_had_failed)
{
    bad_release(106);
    event("v2", UNREADY, 18, 112, 282);
    event("v2", STOPPING, 1, 290, 290);
    assert_downs("Updating 100-106, Updating 290-305!");
}

static void fail_until_muted(void)
{
    event("v2", "MissingClusterDNS", "", 9, 106, 170);
    event("v2", UNREADY, 14, 112, 242);
    event("v2", STOPPING, 1, 290, 290);
}

CASE(a_muted_pod_that_was_rolled_back_had_failed)
{
    bad_release(106);
    fail_until_muted();
    assert_downs("Updating 100-106, Updating 290-305!");
}

CASE(a_muted_pod_that_a_third_revision_replaced_can_have_been_slow)
{
    ready_pod(300, 0, 302, 305);
    born("now", 300, 302);
    event("v0", STOPPING, 1, 100, 100);
    deleted_by_controller(100);
    born("v2", 105, 106);
    fail_until_muted();
    assert_downs("Updating 100-106, Updating 290-305!");
}

CASE(a_deleted_pod_shows_only_that_it_restarted)
{
    ready_pod(300, 0, 302, 305);
    born("now", 300, 302);
    event("old", "Started", "Started container db", 2, -8000, 100);
    event("old", STOPPING, 1, 295, 295);
    assert_downs("Restarted 102-103, Deleted 295-305!");
}

CASE(a_lost_node_keeps_its_pod_down)
{
    ready_pod(700, 0, 702, 705);
    born("now", 700, 702);
    event("old", "NodeNotReady", "Node is not ready", 1, 100, 100);
    assert_downs("NodeLost 100-705!");
}

CASE(a_pod_that_the_kubelet_evicts_is_ready_until_it_has_stopped)
{
    ready_pod(125, 0, 126, 130);
    born("now", 125, 126);
    event("old", "Evicted", "The node was low on resource: memory.", 1, 100, 100);
    event("old", STOPPING, 1, 100, 100);
    deleted_by_controller(125);
    assert_downs("Evicted 125-130!");
}

CASE(a_refused_successor_is_named)
{
    ready_pod(700, 0, 702, 705);
    born("now", 700, 702);
    event("old", STOPPING, 1, 100, 100);
    event("set", "FailedCreate", "create Pod db-0 in StatefulSet db failed error: admission webhook hunter2",
          14, 102, 600);
    assert_downs("FailedCreate 100-705! (admission webhook)");
}

CASE(a_probe_that_cannot_run_leaves_the_pod_ready)
{
    ready_pod(-8000, 0, -7990, 200);
    event("now", "Unhealthy", "Readiness probe errored: rpc error", 10, 100, 190);
    assert_downs("");
}

CASE(a_debug_container_that_fails_is_no_outage)
{
    ready_pod(-8000, 0, -7990, 2000);
    CLEANUP_JSON cJSON *failed = json_make(
        "{metadata: {namespace: shop}, reason: Failed, message: 'Error: ErrImagePull', lastTimestamp: %p,"
        " involvedObject: {kind: Pod, name: db-0, uid: now, fieldPath: 'spec.ephemeralContainers{debug}'}}",
        at(100));
    evidence_add_event(&evidence, failed);
    assert_downs("");
}

CASE(a_pod_can_be_stopped_after_its_successor_was_scheduled)
{
    ready_pod(300, 0, 302, 305);
    born("now", 300, 302);
    born("second", 100, 102);
    event("second", STOPPING, 1, 295, 295);
    event("old", STOPPING, 1, 101, 101);
    assert_downs("Deleted 100-102, Deleted 295-305!");
}

CASE(a_muted_pod_can_have_started_again_after_a_stop)
{
    ready_pod(300, 0, 302, 305);
    born("now", 300, 302);
    event("old", STOPPING, 1, 100, 100);
    event("old", "DNSConfigForming", "", 60, 0, 280);
    assert_downs("Deleted 300-305!");
}

CASE(a_probes_output_does_not_matter)
{
    ready_pod(-8000, 0, -7990, 400);
    for (int second = 180; second >= 100; second -= 10)
        event("now", UNREADY, 1, second, second);
    event("now", "Unhealthy", "(combined from similar events): Readiness probe failed: 1", 16, 190, 340);
    assert_downs("NotReady 399-400!");
}

CASE(failures_since_the_last_ready_are_no_outage)
{
    ready_pod(-8000, 0, -7990, -7980);
    event("now", UNREADY, 10, 100, 190);
    assert_downs("");
}

CASE(a_native_sidecar_counts_as_a_container)
{
    ready_pod(-8000, 0, -7990, 200);
    CLEANUP_JSON cJSON *pod =
        json_make("{spec: {containers: [{name: app}],"
                  " initContainers: [{name: db, restartPolicy: Always, readinessProbe: {}}]}}");
    evidence_read_containers(&evidence, evidence.sets->members->pods, pod);
    event("now", UNREADY, 10, 100, 190);
    assert_downs("NotReady 191-200!");
}

CASE(a_taint_evicts_the_pod_that_had_the_name)
{
    ready_pod(300, 0, 302, 305);
    event(NULL, "TaintManagerEviction", "Marking for deletion Pod shop/db-0", 1, 295, 295);
    event(NULL, "TaintManagerEviction", "Cancelling deletion of Pod shop/db-0", 1, 95, 95);
    born("now", 300, 302);
    born("second", 100, 102);
    event("second", STOPPING, 1, 295, 295);
    event("old", STOPPING, 1, 95, 95);
    assert_downs("Deleted 95-102, DeletionByTaintManager 295-305!");
}

CASE(an_update_with_a_slow_start_is_no_failure)
{
    bad_release(106);
    event("v2", UNREADY, 8, 112, 182);
    event("v2", STOPPING, 1, 290, 290);
    assert_downs("Updating 100-106, Updating 290-305!");
}

/* The kubelet refuses the second pod, which so has no Event of a start. */
CASE(a_successful_delete_proves_only_one_deletion)
{
    ready_pod(110, 0, 112, 115);
    event("second", "Evicted", "The node had condition: [DiskPressure].", 1, 105, 105);
    event("old", "Evicted", "The node was low on resource: inodes.", 1, 98, 98);
    deleted_by_controller(100);
    struct past_member *member = evidence.sets->members;
    evidence_order_pods(&evidence, member);
    assert_string_equal(member->pods[0].uid, "old");
    struct past_deletion deletion = past_deletion_find(evidence.sets, member, &member->pods[0], 0);
    assert_true(deletion.is_by_controller);
    assert_int_equal(deletion.at_us, EPOCH_US + 100 * US_PER_S);
    deletion = past_deletion_find(evidence.sets, member, &member->pods[1], deletion.at_us);
    assert_false(deletion.is_by_controller);
    assert_int_equal(deletion.at_us, EPOCH_US + 110 * US_PER_S);
}

CASE(nothing_is_proven_in_what_can_be_a_long_scale_down)
{
    ready_pod(500, 0, 502, 505);
    born("now", 500, 502);
    event("old", UNREADY, EVIDENCE_BURST, 100, 340);
    deleted_by_controller(350);
    assert_downs("");
}

CASE(a_healthy_start_is_no_first_sign_of_a_later_exit)
{
    ready_pod(0, 2000, 2002, 2040);
    born("now", 0, 2);
    event("now", UNREADY, 8, 8, 2035);
    assert_downs("OOMKilled 2004-2005");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, prepare, finish)
    const struct CMUnitTest tests[] = {
        TEST(an_exit_lasts_until_a_ready_that_follows_it),
        TEST(a_busy_kubelet_reports_an_exit_late),
        TEST(failures_in_a_successors_start_prove_no_outage),
        TEST(a_later_ready_can_be_a_kubelets_restart),
        TEST(an_exit_without_a_transition_is_no_outage),
        TEST(a_restart_for_a_new_image_is_an_update),
        TEST(a_slow_start_is_no_outage),
        TEST(failures_that_fill_their_span_prove_only_its_end),
        TEST(blips_are_no_outage_however_long_they_span),
        TEST(a_count_is_no_duration),
        TEST(a_scale_down_and_up_is_no_outage),
        TEST(a_scale_down_is_no_outage_on_a_busy_kubelet),
        TEST(a_deletion_by_another_client_is_an_outage),
        TEST(a_muted_statefulset_can_have_scaled),
        TEST(a_pod_that_never_started_was_down_until_its_successor),
        TEST(a_muted_pod_can_have_started),
        TEST(a_pod_can_have_served_between_its_crashes),
        TEST(a_pod_that_never_became_ready_had_failed),
        TEST(a_muted_pod_that_was_rolled_back_had_failed),
        TEST(a_muted_pod_that_a_third_revision_replaced_can_have_been_slow),
        TEST(a_deleted_pod_shows_only_that_it_restarted),
        TEST(a_lost_node_keeps_its_pod_down),
        TEST(a_pod_that_the_kubelet_evicts_is_ready_until_it_has_stopped),
        TEST(a_refused_successor_is_named),
        TEST(a_probe_that_cannot_run_leaves_the_pod_ready),
        TEST(a_debug_container_that_fails_is_no_outage),
        TEST(a_pod_can_be_stopped_after_its_successor_was_scheduled),
        TEST(a_muted_pod_can_have_started_again_after_a_stop),
        TEST(a_probes_output_does_not_matter),
        TEST(failures_since_the_last_ready_are_no_outage),
        TEST(a_native_sidecar_counts_as_a_container),
        TEST(a_taint_evicts_the_pod_that_had_the_name),
        TEST(an_update_with_a_slow_start_is_no_failure),
        TEST(a_successful_delete_proves_only_one_deletion),
        TEST(nothing_is_proven_in_what_can_be_a_long_scale_down),
        TEST(a_healthy_start_is_no_first_sign_of_a_later_exit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
