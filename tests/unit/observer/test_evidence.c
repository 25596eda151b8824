/* SPDX-License-Identifier: Apache-2.0
 *
 * What a note keeps of an Event or of a pod's status. "hunter2" stands for a password. */
#include "base/json_make.h"
#include "observer/state.h"
#include "observer/warnings.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define COMBINED "(combined from similar events): "

/* Every value of the tree but the times, each followed by a bar. */
static void add_values(struct buf *text, const cJSON *tree)
{
    int64_t number = 0;
    for (const cJSON *each = tree ? tree->child : NULL; each; each = each->next) {
        if (cJSON_IsString(each))
            buf_addf(text, "%s|", each->valuestring);
        else if (json_node_int64(each, &number) && !str_ends_with(each->string, "_us"))
            buf_addf(text, "%d|", (int)number);
        add_values(text, each);
    }
}

static void assert_values(const cJSON *tree, const char *expected)
{
    CLEANUP_BUF struct buf text = BUF_INIT(4096);
    add_values(&text, tree);
    assert_string_equal(buf_text(&text), expected);
}

/* The Event has a count of 5, in a list that also has another pod's. */
static void assert_kept(const char *type, const char *reason, const char *message, const char *expected)
{
    CLEANUP_JSON cJSON *list =
        json_make("{items: [{type: %s, involvedObject: {uid: u}, reason: %s, message: %s, count: %d},"
                  " {type: %s, involvedObject: {uid: other}, reason: %s, message: %s}]}",
                  type, reason, message, 5, type, reason, message);
    CLEANUP_JSON cJSON *note = pod_events_note(list, "u");
    bool is_normal = str_equal(type, "Normal");
    assert_values(json_get(note, is_normal ? MEMBER_NORMAL : MEMBER_WARNINGS), expected);
    assert_null(json_get(note, is_normal ? MEMBER_WARNINGS : MEMBER_NORMAL));
}

static void normal_events_name_the_probe_or_the_evictor(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        {"Killing", "Container db failed liveness probe, will be restarted", "Killing|liveness|5|"},
        {"Killing", COMBINED "Init container db failed startup probe", "Killing|startup|1|"},
        {"Killing", "Stopping container db", ""},
        {"hunter2", "hunter2 failed liveness probe", ""},
        {"Preempted", "Preempted by pod hunter2 on node a", "Preempted|scheduler|5|"},
        {"TaintManagerEviction", "Marking for deletion Pod a/db-0", "Evicted|taint manager|5|"},
        {"TaintManagerEviction", "Cancelling deletion of Pod a/db-0", ""},
        {"ScaleDown", "deleting pod for node scale down", "Evicted|cluster-autoscaler|5|"},
        {"EvictedByVPA", "Pod was evicted by VPA Updater", "Evicted|Vertical Pod Autoscaler|5|"},
        {"hunter2", "pod eviction from a node by sigs.k8s.io/descheduler", "Evicted|descheduler|5|"},
        {"hunter2", "pod eviction from a node by sigs.k8s.io/descheduler failed: hunter2", ""},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        assert_kept("Normal", rows[i][0], rows[i][1], rows[i][2]);
}

static void warnings_keep_known_causes_only(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        {"Unhealthy", COMBINED "Liveness probe failed: hunter2: permission denied",
         "Unhealthy|4|Unhealthy|liveness|1|"},
        {"FailedMount", COMBINED "mount -o password=hunter2: Permission denied",
         "FailedMount|5|permission denied|"},
        {"FailedMount",
         "hunter2: dial unix /var/lib/kubelet/plugins/a.io/csi.sock: connect: connection refused",
         "FailedMount|a.io|5|CSI driver's socket: connection refused|"},
        {"FailedMount", "dial unix /run/hunter2.sock: connect: connection refused: plugins/hunter2/",
         "FailedMount|5|connection refused|"},
        {"FailedMount", "hunter2: driver name a.io not found in the list of registered CSI drivers",
         "FailedMount|a.io|5|not found in the list of registered CSI drivers|"},
        {"FailedMount", "driver name hunter2 is wrong", "FailedMount|5|"},
        {"Unhealthy", "dial unix /plugins/hunter2/csi.sock: connect: connection refused", "Unhealthy|5|"},
        {"FailedScheduling",
         "0/3 nodes are available: 1 node(s) had untolerated taint {node.kubernetes.io/disk-pressure: "
         "hunter2}, "
         "2 node(s) had untolerated taint {node.kubernetes.io/not-ready-hunter2: }.",
         "FailedScheduling|untolerated taint|5|node(s) had untolerated taint "
         "node.kubernetes.io/disk-pressure|1|"
         "node(s) had untolerated taint|2|"},
        {"FailedMount", "hunter2", "FailedMount|5|"},
        {"FailedAttachVolume", "Waiting for detach for volume hunter2",
         "FailedAttachVolume|5|Waiting for detach|"},
        {"Evicted", "The node was low on resource: pids. hunter2",
         "Evicted|kubelet|5|low on resource: pids|"},
        {"Evicted", "hunter2", "Evicted|5|"},
        {"FailedScheduling",
         "0/9 nodes are available: 1 node(s) had untolerated taint {a.io/b: hunter2}, "
         "2 node(s) had untolerated taint {c: }, 2 Insufficient hunter2, 4 Too many pods. "
         "preemption: 0/9 nodes are available: 1 Too many pods, 8 Too many pods.",
         "FailedScheduling|Too many pods|5|Too many pods|4|node(s) had untolerated taint|3|"
         "node(s) had another reason|2|"},
        {"FailedScheduling", "no nodes available to schedule pods",
         "FailedScheduling|5|no nodes available to schedule pods|"},
        {"FailedScheduling", "ValidatingAdmissionPolicy denied request: hunter2, 1234 is the PIN",
         "FailedScheduling|5|"},
        {"FailedScheduling", "0/3 nodes are available: persistentvolumeclaim \"hunter2\" is being deleted. ",
         "FailedScheduling|5|persistentvolumeclaim is being deleted|"},
        {"FailedScheduling",
         "0/3 nodes are available: persistentvolumeclaim \"a\" bound to non-existent persistentvolume \"b\".",
         "FailedScheduling|5|persistentvolumeclaim bound to non-existent persistentvolume|"},
        {"ProbeWarning", "Liveness probe warning: Probe terminated redirects", "ProbeWarning|5|"},
        {"FailedScheduling", "0/:,,-1,", "FailedScheduling|5|"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        assert_kept("Warning", rows[i][0], rows[i][1], rows[i][2]);
}

static void an_evicted_pod_names_the_resource(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *pod = json_make("{status: {reason: Evicted, message: %s}}",
                                        "The node was low on resource: memory. hunter2");
    CLEANUP_JSON cJSON *noted = state_of_pod(pod, NULL);
    assert_values(noted, "Evicted|low on resource: memory|");
}

static bool is_forced(int grace_s, int own_grace_s, const char *node, const char *phase)
{
    CLEANUP_JSON cJSON *pod = json_make("{metadata: {deletionGracePeriodSeconds: %d}, status: {phase: %s},"
                                        " spec: {terminationGracePeriodSeconds: %d, nodeName: %p}}",
                                        grace_s, phase, own_grace_s, json_optional_str(node));
    return state_pod_is_forced(pod);
}

static void a_grace_period_of_0_alone_proves_no_force(void **state)
{
    (void)state;
    assert_true(is_forced(0, 30, "a", "Running"));
    assert_true(is_forced(0, 30, "a", "Pending"));
    assert_false(is_forced(1, 30, "a", "Running"));
    assert_false(is_forced(0, 0, "a", "Running"));
    assert_false(is_forced(0, 30, NULL, "Pending"));
    assert_false(is_forced(0, 30, "a", "Failed"));
    assert_false(is_forced(0, 30, "a", "Succeeded"));
}

static cJSON *killed_pod(const char *reason, const char *limit, const char *finished)
{
    return json_make(
        "{metadata: {uid: a}, spec: {containers: [{name: db, resources: {limits: {memory: %s}}}]},"
        " status: {containerStatuses: [{name: db, lastState: {terminated:"
        " {exitCode: 137, reason: %s, finishedAt: %s}}}]}}",
        limit, reason, finished);
}

static void an_oom_kill_keeps_the_memory_limit_of_its_time(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *killed = killed_pod("OOMKilled", "256Mi", "2027-01-01T10:00:00Z");
    CLEANUP_JSON cJSON *resized = killed_pod("OOMKilled", "1Gi", "2027-01-01T10:00:00Z");
    CLEANUP_JSON cJSON *killed_again = killed_pod("OOMKilled", "1Gi", "2027-01-01T10:05:00Z");
    CLEANUP_JSON cJSON *crashed = killed_pod("Error", "1Gi", "2027-01-01T10:06:00Z");
    CLEANUP_JSON cJSON *first = state_of_pod(killed, NULL);
    assert_values(first, "a|db|137|OOMKilled|256Mi|");
    CLEANUP_JSON cJSON *second = state_of_pod(resized, first);
    assert_values(second, "a|db|137|OOMKilled|256Mi|");
    CLEANUP_JSON cJSON *third = state_of_pod(killed_again, second);
    assert_values(third, "a|db|137|OOMKilled|1Gi|");
    CLEANUP_JSON cJSON *fourth = state_of_pod(crashed, third);
    assert_values(fourth, "a|db|137|Error|");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(normal_events_name_the_probe_or_the_evictor),
        cmocka_unit_test(warnings_keep_known_causes_only),
        cmocka_unit_test(an_evicted_pod_names_the_resource),
        cmocka_unit_test(an_oom_kill_keeps_the_memory_limit_of_its_time),
        cmocka_unit_test(a_grace_period_of_0_alone_proves_no_force),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
