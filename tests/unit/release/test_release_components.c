/* SPDX-License-Identifier: Apache-2.0
 *
 * The outages of a release's components: their notes, Events and gauge, and the condition Serving. */
#include "release_scene.h"

#include "gitlab/release/plan/workload.h"
#include "scrape.h"

#define GITALY_POD V1 "/pods/gitlab-gitaly-0"
#define NOTES "action = 'component'"
#define INCIDENTS NOTES " AND detail ->> 'incident' NOTNULL"

static int64_t now_us(void)
{
    return env_wall_us(lab.scene->world);
}

/* An SQL expression over the newest component note. */
static const char *last_note(const char *expression)
{
    return TEXT("%s", sql(lab.scene,
                          TEXT("SELECT coalesce(%s, '') FROM entry WHERE " NOTES " ORDER BY seq DESC LIMIT 1",
                               expression)));
}

static const char *noted(const char *path)
{
    return last_note(TEXT("detail ->> '$.%s'", path));
}

static int64_t noted_us(const char *path)
{
    return strtoll(noted(path), NULL, 10);
}

static int64_t down_gauge(const char *kind, const char *name)
{
    return scrape(lab.scene->program.manager, TEXT("neoset_release_component_down{namespace=\"default\",name="
                                                   "\"gitlab\",kind=\"%s\",component=\"%s\"}",
                                                   kind, name));
}

static void set_ready(const char *workload, int ready)
{
    edit(TEXT("%s/status", workload),
         TEXT("status: {readyReplicas: %d, availableReplicas: %d}", ready, ready));
}

static void set_behaviour(const char *behaviour)
{
    edit_as("test", GITALY_POD, TEXT("metadata: {annotations: {kubesim.neo.io/behaviour: %s}}", behaviour));
}

/* The message of Serving, with T for each time. */
static const char *serving(void)
{
    CLEANUP_FREE char *text = xstrdup(message_of("Serving"));
    for (char *time = text; (time = strstr(time, "since 2")) != NULL;) {
        time += strlen("since ");
        memmove(time, strchr(time, 'Z'), strlen(strchr(time, 'Z')) + 1);
        *time = 'T';
    }
    return TEXT("%s", text);
}

/* Another replica leads, with a journal of its own. */
static void fail_over(void)
{
    kill_program(&lab.scene->program);
    str_replace(&lab.scene->files.path, TEXT("%s.next", lab.scene->files.path));
    start_controller();
}

/* --- incidents --- */

SCENARIO(no_ready_replica_for_30_seconds_is_an_incident)
{
    install("9.9.1");
    assert_int_equal(down_gauge("Deployment", "gitlab-webservice"), 0);
    int64_t down_us = now_us();
    set_ready(WEBSERVICE, 0);
    await_status("conditions.Serving.reason", "ReplicasMissing");
    run_for(25);
    assert_reason("Serving", "ReplicasMissing");
    run_for(20);
    assert_reason("Serving", "ComponentDown");
    assert_string_equal(serving(),
                        "Deployment gitlab-webservice has 0 of 2 replicas ready. It has been short since T.");
    assert_string_equal(event_messages("Warning", "ComponentDown"),
                        "Deployment gitlab-webservice has 0 of 2 replicas ready.\n");
    assert_contains(lab.scene->program.said, "ComponentDown: Deployment gitlab-webservice");
    assert_int_equal(down_gauge("Deployment", "gitlab-webservice"), 1);
    assert_int_equal(down_gauge("Deployment", "gitlab-sidekiq"), 0);
    assert_string_equal(status_of("phase"), "Preparing");
    assert_string_equal(summary(), "Reconciling");
    assert_string_equal(last_note("object || ' ' || namespace || '/' || name"),
                        "Deployment default/gitlab-webservice");
    assert_string_equal(noted("owner"), "GitLabCore/gitlab");
    assert_string_equal(noted("incident"), "none_ready");

    int64_t partly_up_us = now_us();
    set_ready(WEBSERVICE, 1);
    run_for(60);
    assert_string_equal(noted("none_ready_us"), "");
    assert_in_range(noted_us("previous_us"), partly_up_us - 11 * US_PER_S, partly_up_us);
    assert_reason("Serving", "ComponentDown");
    int64_t up_us = now_us();
    set_ready(WEBSERVICE, 2);
    run_for(30);
    assert_string_equal(status_of("conditions.Serving.status"), "True");
    assert_string_equal(noted("end"), "recovered");
    assert_in_range(noted_us("down_us"), down_us, down_us + 26 * US_PER_S);
    assert_in_range(noted_us("up_us"), up_us - 11 * US_PER_S, up_us);
    assert_contains(event_messages("Normal", "ComponentRecovered"),
                    "has 2 of 2 replicas ready. It was short for at least 1");
    assert_int_equal(down_gauge("Deployment", "gitlab-webservice"), 0);
    assert_int_equal(entries(NOTES), 4);
}

SCENARIO(an_error_is_one_at_once_and_its_facts_are_fields)
{
    run_volumes();
    install("9.8.4");
    chart_replace("9.9.1", "- name: gitaly\n          image: app:v18.9.1",
                  "- name: gitaly\n          image: app:none");
    set_version("9.9.1");
    run_for(30);
    assert_contains(message_of("Serving"),
                    "0 of 1 replicas ready. Pod gitlab-gitaly-0 cannot pull the image app:none");
    assert_string_equal(noted("incident"), "error");
    assert_string_equal(noted("trouble"),
                        "{\"reason\":\"ErrImagePull\",\"pod\":\"gitlab-gitaly-0\",\"container\":"
                        "\"gitaly\",\"node\":\"kubesim-node-0\",\"image\":\"app:none\"}");
    assert_string_equal(noted("upgrade"), "{\"version\":\"9.9.1\",\"stage\":\"Dependencies\"}");
    assert_string_equal(noted("updating"), "1");
    long notes = entries(NOTES);
    run_for(920);
    assert_int_equal(entries(NOTES), notes + 3); /* every five minutes, whatever the back-off does */
}

SCENARIO(so_is_five_minutes_without_improvement)
{
    install("9.9.1");
    set_ready(WEBSERVICE, 1);
    run_for(290);
    assert_reason("Serving", "ReplicasMissing");
    assert_null(strstr(events(), "ComponentDown"));
    run_for(60);
    assert_string_equal(noted("incident"), "no_progress");
}

SCENARIO(both_times_end_under_a_new_leader)
{
    install("9.9.1");
    set_ready(WEBSERVICE, 0);
    set_ready(SIDEKIQ, 0);
    await_status("conditions.Serving.reason", "ReplicasMissing");
    set_ready(WEBSERVICE, 1);
    fail_over();
    run_for(45);
    assert_int_equal(down_gauge("Deployment", "gitlab-sidekiq"), 1);
    assert_int_equal(down_gauge("Deployment", "gitlab-webservice"), 0);
    run_for(300);
    assert_int_equal(down_gauge("Deployment", "gitlab-webservice"), 1);
}

SCENARIO(a_deployment_that_cannot_create_pods_says_so)
{
    install("9.9.1");
    request(
        "PATCH", WEBSERVICE "/status", KUBE_MERGE,
        "status: {replicas: 1, readyReplicas: 1, conditions: [{type: ReplicaFailure, status: 'True', reason: "
        "FailedCreate}]}");
    await_status("conditions.Serving.reason", "ComponentDown");
    assert_contains(message_of("Serving"), "1 of 2 replicas ready. It cannot create pods (FailedCreate).");
}

SCENARIO(a_deleted_workload_that_cannot_be_repaired_is_down)
{
    install("9.9.1");
    fault(lab.scene, "403,verb=patch,resource=deployments,times=0");
    delete_object(WEBSERVICE);
    await_status("conditions.Serving.reason", "ComponentDown");
    assert_string_equal(
        serving(),
        "Deployment gitlab-webservice has 0 of 2 replicas ready. It was deleted. It has been short since T.");
}

/* --- ordinary days --- */

SCENARIO(an_install_a_new_component_and_a_scale_up_are_no_outage)
{
    kubesim_mark_automatically(lab.sim, 100 * US_PER_S);
    begin_install("9.9.1");
    await_status("conditions.Ready.status", "True");
    chart_add(
        "9.9.1",
        "{apiVersion: apps/v1, kind: Deployment, metadata: {name: pages}, spec: {selector: {matchLabels: "
        "{a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}}}");
    chart_replace("9.9.1", "replicas: 2", "replicas: 5");
    run_for(60);
    assert_reason("Available", "WorkloadsNotReady");
    restart_controller();
    await_status("conditions.Ready.status", "True");
    assert_int_equal(entries(NOTES), 0);
    assert_reason("Serving", "");
}

SCENARIO(a_slow_restart_in_an_upgrade_is_an_outage_only)
{
    run_volumes();
    install("9.8.4");
    edit_as("test", GITALY_POD, "metadata: {finalizers: [example.com/slow]}");
    set_version("9.9.1");
    run_for(200);
    assert_reason("Serving", "ReplicasMissing");
    request("PATCH", GITALY_POD, KUBE_MERGE, "metadata: {finalizers: null}");
    await_status("version", "9.9.1");
    assert_string_equal(noted("end"), "recovered");
    assert_int_equal(entries(INCIDENTS), 0);
    assert_null(strstr(events(), "ComponentDown"));
    assert_null(strstr(events(), "ComponentRecovered"));
}

SCENARIO(so_is_maintenance_until_five_minutes_after_it)
{
    run_volumes();
    install("9.9.1");
    edit(CORE, "spec: {suspend: true}");
    set_behaviour("crash");
    restart_controller(); /* which then has no plan */
    set_ready(WEBSERVICE, 0);
    run_for(900);
    assert_contains(message_of("Serving"), "gitlab-webservice has 0 of 2");
    assert_string_equal(noted("suspended"), "1");
    delete_object(GITALY_POD);
    run_for(30);
    edit(CORE, "spec: {suspend: false}");
    run_for(240);
    assert_int_equal(entries(INCIDENTS), 0);
    run_for(90);
    assert_reason("Serving", "ComponentDown");
}

SCENARIO(a_resize_that_recreates_the_statefulset_is_no_outage)
{
    run_volumes();
    install("9.9.1");
    const char *uid = uid_of(GITALY);
    chart_replace("9.9.1", "storage: 1Gi", "storage: 2Gi");
    fault(lab.scene, "503,verb=create,resource=statefulsets,times=5");
    run_for(300);
    assert_string_not_equal(uid_of(GITALY), uid);
    assert_int_equal(entries(NOTES), 0);
}

static void count_pod_lists(void *context, const struct env_sim_call *call, struct env_sim_route *route)
{
    latency(NULL, call, route);
    if (str_starts_with(call->path, V1 "/pods?"))
        ++*(int *)context;
}

SCENARIO(pods_are_listed_only_while_one_is_not_ready)
{
    int lists = 0;
    install("9.9.1");
    env_sim_on_route(lab.scene->world, count_pod_lists, &lists);
    long before = entries("1");
    assert_no_writes_for(600);
    assert_int_equal(lists, 0);
    assert_int_equal(entries("1"), before);
    set_ready(WEBSERVICE, 1);
    run_for(30);
    assert_true(lists > 0);
    env_sim_on_route(lab.scene->world, latency, NULL);
}

SCENARIO(each_kind_shows_an_update_in_its_own_way)
{
#define OBSERVED(status) "metadata: {generation: 1}, status: {observedGeneration: 1, " status "}"
#define PROGRESS(reason) "conditions: [{type: Progressing, reason: " reason "}]"
    static const struct {
        const char *kind, *plural, *live;
        bool is_updating;
    } cases[] = {
        {"StatefulSet", "statefulsets", OBSERVED("currentRevision: a, updateRevision: b"), true},
        {"StatefulSet", "statefulsets", OBSERVED("currentRevision: a, updateRevision: a"), false},
        {"StatefulSet", "statefulsets",
         "spec: {updateStrategy: {type: OnDelete}}, " OBSERVED("updateRevision: b"), false},
        {"Deployment", "deployments", OBSERVED(PROGRESS("ReplicaSetUpdated")), true},
        {"Deployment", "deployments", OBSERVED(PROGRESS("NewReplicaSetAvailable")), false},
        {"Deployment", "deployments",
         "spec: {strategy: {type: Recreate}}, " OBSERVED(PROGRESS("NewReplicaSetAvailable")), true},
        {"Deployment", "deployments", "spec: {strategy: {type: Recreate}}, " OBSERVED("updatedReplicas: 1"),
         false},
        {"Deployment", "deployments",
         "metadata: {annotations: {deployment.kubernetes.io/revision: '1'}}, status: "
         "{observedGeneration: 1, " PROGRESS("ReplicaSetUpdated") "}",
         false},
        {"DaemonSet", "daemonsets", OBSERVED("desiredNumberScheduled: 2, updatedNumberScheduled: 1"), true},
        {"DaemonSet", "daemonsets", OBSERVED("desiredNumberScheduled: 2, updatedNumberScheduled: 2"), false},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct kube_ref ref = {0};
        const struct kube_resource_info info = {cases[i].kind, "apps", "v1", cases[i].plural, true};
        assert_int_equal(kube_resource_intern(&info, &ref.resource), 0);
        CLEANUP_JSON cJSON *live = from_yaml(TEXT("{%s}", cases[i].live));
        assert_int_equal(workload_is_updating(&ref, live), cases[i].is_updating);
    }
}

/* --- ends --- */

static void begin_incident(const char *workload)
{
    set_ready(workload, 0);
    await_status("conditions.Serving.reason", "ComponentDown");
    run_for(10);
}

SCENARIO(an_outage_also_ends_when_its_replicas_are_no_longer_desired)
{
    install("9.9.1");
    begin_incident(WEBSERVICE);
    chart_replace("9.9.1", "replicas: 2", "replicas: 0");
    run_for(30);
    assert_string_equal(noted("end"), "scaled_down");
    begin_incident(SIDEKIQ);
    chart_replace("9.9.1", "name: gitlab-sidekiq\n", "name: gitlab-worker\n");
    run_for(30);
    assert_string_equal(last_note("name || ' ' || (detail ->> 'end')"), "gitlab-sidekiq removed");
    assert_contains(event_messages("Normal", "ComponentRecovered"), "gitlab-sidekiq is no longer a part");
    begin_incident(GITALY);
    delete_object(CORE);
    run_for(30);
    assert_string_equal(last_note("name || ' ' || (detail ->> 'end')"), "gitlab-gitaly removed");
}

SCENARIO(a_list_that_is_forbidden_is_no_recovery)
{
    install("9.9.1");
    begin_incident(WEBSERVICE);
    fault(lab.scene, "403,verb=list,resource=deployments,times=0");
    run_for(60);
    assert_reason("Serving", "ComponentDown");
    assert_string_equal(noted("end"), "");
    fail_over();
    run_for(60);
    assert_string_equal(status_of("conditions.Serving.status"), "Unknown");
}

/* --- restarts and failovers --- */

SCENARIO(an_outage_outlasts_a_restart_or_ends_at_its_last_note)
{
    install("9.9.1");
    begin_incident(WEBSERVICE);
    int64_t down_us = noted_us("down_us");
    restart_controller();
    run_for(100);
    assert_int_equal(noted_us("down_us"), down_us);
    assert_string_equal(noted("incident"), "none_ready");
    assert_int_equal(entries("action = 'problem' AND reason = 'ComponentDown'"), 1);
    assert_int_equal(down_gauge("Deployment", "gitlab-webservice"), 1);

    int64_t last_us = noted_us("asked_us");
    kill_program(&lab.scene->program);
    set_ready(WEBSERVICE, 2);
    run_for(600);
    start_controller();
    run_for(30);
    assert_string_equal(noted("end"), "recovered");
    assert_int_equal(noted_us("up_us"), last_us);
    long notes = entries(NOTES);
    restart_controller();
    run_for(30);
    assert_int_equal(entries(NOTES), notes);
}

/* change: what happens to the status between the leaders. */
static void assert_outages_outlast_a_failover(const char *change)
{
    install("9.9.1");
    begin_incident(GITALY);
    set_ready(WEBSERVICE, 1);
    run_for(20);
    const char *message = message_of("Serving");
    assert_contains(serving(), "0 of 1 replicas ready. It has been short since T. Also short: Deployment "
                               "gitlab-webservice has 1 of 2");
    int64_t failover_us = now_us();
    edit(CORE "/status", change);
    fail_over();
    run_for(10);
    assert_string_equal(message_of("Serving"), message);
    assert_int_equal(entries(NOTES " AND detail ->> 'inherited'"), 2);
    assert_int_equal(entries(INCIDENTS), 1);
    assert_true(noted_us("down_us") >= failover_us);
    assert_int_equal(down_gauge("StatefulSet", "gitlab-gitaly"), 1);

    set_ready(GITALY, 1);
    fail_over();
    run_for(10);
    assert_string_equal(event_messages("Normal", "ComponentRecovered"),
                        "StatefulSet gitlab-gitaly has 1 of 1 replicas ready.\n");
    assert_reason("Serving", "ReplicasMissing");
}

SCENARIO(a_new_leader_takes_outages_from_the_fields_of_the_status)
{
    assert_outages_outlast_a_failover("status: {conditions: [{type: Serving, status: 'False', reason: "
                                      "ComponentDown, message: Other words.}]}");
}

SCENARIO(or_from_the_message_that_0_13_has_left)
{
    assert_outages_outlast_a_failover("status: {outages: null}");
    assert_contains(status_of("outages"), "gitlab-webservice");
}

SCENARIO(an_outage_that_ended_after_a_rollback_is_not_continued)
{
    install("9.9.1");
    begin_incident(WEBSERVICE);
    set_ready(WEBSERVICE, 2);
    edit(CORE "/status", "status: {conditions: [{type: Serving, status: 'True', reason: NoReplicasLost}]}");
    fail_over();
    run_for(30);
    assert_string_equal(event_messages("Normal", "ComponentRecovered"), "");
    assert_string_equal(status_of("outages"), "");
}

SCENARIO(a_component_that_goes_down_between_leaders_is_found)
{
    install("9.9.1");
    set_ready(WEBSERVICE, 0);
    fail_over();
    await_status("conditions.Serving.reason", "ComponentDown");
}

SCENARIO(so_is_a_pod_that_fails_between_leaders_while_another_component_is_down)
{
    run_volumes();
    install("9.9.1");
    begin_incident(WEBSERVICE);
    kill_program(&lab.scene->program);
    edit_as("test", GITALY_POD, "spec: {containers: [{name: gitaly, image: 'app:crash'}]}");
    run_for(20);
    str_replace(&lab.scene->files.path, TEXT("%s.next", lab.scene->files.path));
    start_controller();
    set_ready(WEBSERVICE, 2);
    run_for(30);
    assert_contains(message_of("Available"), "of Pod gitlab-gitaly-0 exited with code");
    assert_reason("Serving", "ComponentDown");
    assert_contains(message_of("Serving"), "of Pod gitlab-gitaly-0 exited with code");
}

SCENARIO(a_new_leader_counts_each_outage_from_its_own_start)
{
    install("9.9.1");
    begin_incident(GITALY);
    run_for(300);
    begin_incident(WEBSERVICE);
    run_for(100);
    fail_over();
    run_for(20);
    set_ready(WEBSERVICE, 2);
    run_for(20);
    int64_t length_s = (noted_us("up_us") - noted_us("inherited_us")) / US_PER_S;
    assert_in_range(length_s, 95, 130);
    assert_contains(event_messages("Normal", "ComponentRecovered"),
                    TEXT("at least %lld s", (long long)length_s));
}

SCENARIO(a_leader_that_stops_notes_its_last_look)
{
    install("9.9.1");
    begin_incident(WEBSERVICE);
    run_for(200);
    int64_t stop_us = now_us();
    stop_program(lab.scene, &lab.scene->program);
    start_controller();
    assert_in_range(noted_us("previous_us"), stop_us - 11 * US_PER_S, stop_us);
}

SCENARIO(a_pod_that_a_revert_does_not_replace_has_its_remedy)
{
    run_volumes();
    install("9.8.4");
    chart_replace("9.9.1", "- name: gitaly\n          image: app:v18.9.1",
                  "- name: gitaly\n          image: app:none");
    set_version("9.9.1");
    run_for(30);
    assert_null(strstr(message_of("Serving"), "delete that pod"));
    chart_replace("9.9.1", "image: app:none", "image: app:v18.9.1");
    set_version("9.8.4");
    run_for(60);
    assert_contains(message_of("Serving"), "delete that pod");
}

/* Whether the outage ended under the other leader, this journal cannot know. */
SCENARIO(a_replica_that_leads_again_does_not_continue_its_old_outage)
{
    lab.scene->with_lease = true;
    install("9.9.1");
    begin_incident(WEBSERVICE);
    const char *first_journal = TEXT("%s", lab.scene->files.path);
    fail_over();
    run_for(120);
    assert_int_equal(entries(NOTES), 1);
    kill_program(&lab.scene->program);
    str_replace(&lab.scene->files.path, first_journal);
    int64_t return_us = now_us();
    start_controller();
    run_for(120);
    assert_true(noted_us("down_us") >= return_us);
    assert_int_equal(entries("action = 'recording-components'"), 2);
}

SCENARIO(ready_calls_an_incident_by_its_name)
{
    install("9.9.1");
    begin_incident(GITALY);
    assert_reason("Ready", "ComponentDown");
    assert_string_equal(summary(), "Reconciling");
}

SCENARIO(serving_has_the_same_second_as_the_history)
{
    install("9.9.1");
    begin_incident(GITALY);
    char since[TIME_TEXT_SIZE];
    time_format_seconds(noted_us("down_us"), since);
    assert_contains(message_of("Serving"), since);
    fail_over();
    run_for(60);
    assert_contains(message_of("Serving"), since);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        release_test(no_ready_replica_for_30_seconds_is_an_incident),
        release_test(an_error_is_one_at_once_and_its_facts_are_fields),
        release_test(so_is_five_minutes_without_improvement),
        release_test(both_times_end_under_a_new_leader),
        release_test(a_deployment_that_cannot_create_pods_says_so),
        release_test(a_deleted_workload_that_cannot_be_repaired_is_down),
        release_test(an_install_a_new_component_and_a_scale_up_are_no_outage),
        release_test(a_slow_restart_in_an_upgrade_is_an_outage_only),
        release_test(so_is_maintenance_until_five_minutes_after_it),
        release_test(a_resize_that_recreates_the_statefulset_is_no_outage),
        release_test(pods_are_listed_only_while_one_is_not_ready),
        release_test(each_kind_shows_an_update_in_its_own_way),
        release_test(an_outage_also_ends_when_its_replicas_are_no_longer_desired),
        release_test(a_list_that_is_forbidden_is_no_recovery),
        release_test(an_outage_outlasts_a_restart_or_ends_at_its_last_note),
        release_test(a_new_leader_takes_outages_from_the_fields_of_the_status),
        release_test(or_from_the_message_that_0_13_has_left),
        release_test(an_outage_that_ended_after_a_rollback_is_not_continued),
        release_test(a_component_that_goes_down_between_leaders_is_found),
        release_test(so_is_a_pod_that_fails_between_leaders_while_another_component_is_down),
        release_test(a_new_leader_counts_each_outage_from_its_own_start),
        release_test(a_leader_that_stops_notes_its_last_look),
        release_test(a_pod_that_a_revert_does_not_replace_has_its_remedy),
        release_test(a_replica_that_leads_again_does_not_continue_its_old_outage),
        release_test(ready_calls_an_incident_by_its_name),
        release_test(serving_has_the_same_second_as_the_history),
    };
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
