/* SPDX-License-Identifier: Apache-2.0
 *
 * What neosetctl makes of the server's objects and of the controller's journal: pods and what they wait for,
 * the next command, the reports. */
#include "set_objects.h"

#include "ctl/status/report.h"
#include "neoset/client/view_database.h"

static void says_what_a_pod_waits_for(void **state)
{
    (void)state;
    static const struct {
        const char *metadata, *status, *wanted;
        bool is_trouble;
    } table[] = {
        {"", READY_POD, "", false},
        {",'deletionTimestamp':'2026-11-30T07:58:00Z'", READY_POD,
         "terminating, for 2m00s beyond its grace period", false},
        {"", "'phase':'Failed','reason':'Evicted','message':'The node was low on memory.'",
         "Failed: Evicted: The node was low on memory.", true},
        {"",
         "'phase':'Pending','conditions':[{'type':'PodScheduled','status':'False','reason':'Unschedulable',"
         "'message':'0/3 nodes are available'}]",
         "not scheduled: Unschedulable: 0/3 nodes are available", true},
        {"",
         "'phase':'Running','containerStatuses':[{'name':'mysql','state':{'waiting':{'reason':'"
         "ImagePullBackOff',"
         "'message':'Back-off pulling image\\nsecond line'}}}]",
         "container mysql: ImagePullBackOff: Back-off pulling image", true},
        {"",
         "'phase':'Pending','containerStatuses':[{'name':'mysql','state':{'waiting':{'reason':'"
         "ContainerCreating'}}}]",
         "container mysql: ContainerCreating", false},
        {"",
         "'phase':'Running','containerStatuses':[{'name':'mysql','state':{'terminated':{'exitCode':137,"
         "'reason':'OOMKilled'}}}]",
         "container mysql terminated with exit code 137: OOMKilled", true},
        {"",
         "'phase':'Running','containerStatuses':[{'name':'mysql','ready':false,'started':true,'state':{'"
         "running':{}}}]",
         "container mysql is running but not ready yet", false},
        {"",
         "'phase':'Running','containerStatuses':[{'name':'mysql','ready':false,'started':false,'state':{'"
         "running':{}}}]",
         "container mysql is running but not started yet", false},
        {"",
         "'phase':'Running','initContainerStatuses':[{'name':'init','state':{'terminated':{'exitCode':0}}}],"
         "'containerStatuses':[{'name':'mysql','ready':true,'state':{'running':{}}}],"
         "'conditions':[{'type':'apps.neo.io/"
         "in-place-ready','status':'False','reason':'Updating','message':'step x'}]",
         "readiness gate is False: Updating: step x", false},
        {"",
         "'phase':'Running','initContainerStatuses':[{'name':'init','state':{'terminated':{'exitCode':2,"
         "'reason':'Error'}}}]",
         "container init terminated with exit code 2: Error", true},
        {"",
         "'phase':'Running','conditions':[{'type':'Ready','status':'False','reason':'ReadinessGatesNotReady'}"
         "]",
         "not ready: ReadinessGatesNotReady", false},
        {"", "", "not ready yet", false},
    };
    CLEANUP_JSON cJSON *object = set_of("'partition':0", ROLLING);
    struct set_view set;
    set_view_make(object, &set);
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        CLEANUP_JSON cJSON *pods = json_new_array();
        json_append_item(pods, pod_of(2, "new", "mysql:8.1", table[i].metadata, table[i].status));
        struct pod_views views;
        pod_views_make(&set, pods, NOW_US, &views);
        assert_int_equal(views.count, 3);
        assert_string_equal(views.items[0].name, "mysql-2");
        assert_string_equal(views.items[0].waits_for, table[i].wanted);
        assert_int_equal(views.items[0].is_trouble, table[i].is_trouble);
        assert_true(views.items[1].is_missing);
        assert_string_equal(views.items[2].name, "mysql-0");
        pod_views_done(&views);
    }
}

static void names_two_budgets_that_select_one_pod(void **)
{
    CLEANUP_JSON cJSON *object = set_of("'partition':0", ROLLING);
    CLEANUP_JSON cJSON *pods = three_pods(READY_POD);
    struct set_view set;
    struct pod_views views;
    set_view_make(object, &set);
    pod_views_make(&set, pods, NOW_US, &views);
    CLEANUP_JSON cJSON *budgets = tree_of("[{'metadata':{'name':'db'},'spec':{'selector':{}}},"
                                          "{'metadata':{'name':'no-selector'},'spec':{}}]");
    assert_null(set_view_budget_problem("db", budgets->child, budgets, &views));
    assert_null(set_view_budget_problem("db", budgets->child, NULL, &views));

    json_append_item(budgets, tree_of("{'metadata':{'name':'platform'},'spec':{'selector':{'matchLabels':"
                                      "{'controller-revision-hash':'mysql-old'}}}}"));
    CLEANUP_FREE char *problem = set_view_budget_problem("db", budgets->child, budgets, &views);
    assert_string_equal(
        problem, "an eviction of mysql-0 runs no hook: the PodDisruptionBudgets db and platform both select "
                 "that pod, so Kubernetes refuses to evict it. Delete one of them, or change its selector.");
    pod_views_done(&views);
}

#define CLOSED_FOR_NEW                                                                                       \
    "'conditions':[{'type':'apps.neo.io/"                                                                    \
    "in-place-ready','status':'False','message':'{\\'target\\':\\'mysql-new\\'}'}]"

static void only_an_unpatched_pod_is_returned_to_service_by_hand(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *object = set_of("'partition':0", ROLLING);
    CLEANUP_JSON cJSON *pods = json_new_array();
    json_append_item(pods, pod_of(2, "new", "mysql:8.1", "", CLOSED_FOR_NEW));
    json_append_item(pods, pod_of(1, "old", "mysql:8.0", "", CLOSED_FOR_NEW));
    struct set_view set;
    struct pod_views views;
    set_view_make(object, &set);
    pod_views_make(&set, pods, NOW_US, &views);
    assert_null(pod_view_open_gate(&set, &views.items[0]));
    CLEANUP_FREE char *command = pod_view_open_gate(&set, &views.items[1]);
    assert_string_equal(
        command,
        "kubectl patch pod mysql-1 -n prod --subresource=status -p "
        "'{\"status\":{\"conditions\":[{\"type\":\"apps.neo.io/in-place-ready\",\"status\":\"True\"}]}}'");
    pod_views_done(&views);
}

static void says_why_an_old_pod_is_still_old(void **state)
{
    (void)state;
    static const struct {
        const char *strategy, *wanted;
    } table[] = {
        {"'partition':2", "held back by partition 2"},
        {"'partition':0,'pause':true", "to be updated; the NeoSet is paused"},
        {"'partition':0", "to be updated later"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        CLEANUP_JSON cJSON *object = set_of(table[i].strategy, ROLLING);
        CLEANUP_JSON cJSON *pods = three_pods(READY_POD);
        struct set_view set;
        struct pod_views views;
        set_view_make(object, &set);
        pod_views_make(&set, pods, NOW_US, &views);
        assert_string_equal(views.items[2].waits_for, table[i].wanted);
        pod_views_done(&views);
    }
}

static void a_pod_that_is_ready_and_not_proven_is_waited_for(void **state)
{
    (void)state;
    static const struct {
        const char *done, *waits_for, *next;
    } table[] = {
        {",'doneOrdinals':[2,1]", "", "kubectl patch neo/mysql -n prod"},
        {",'doneOrdinals':[2]",
         "ready, but has crashed before, so it must stay ready for 20 s to count as available",
         "neosetctl status mysql -n prod"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        CLEANUP_FREE char *status = xasprintf("%s%s", ROLLING, table[i].done);
        CLEANUP_JSON cJSON *object = set_of("'partition':1", status);
        CLEANUP_JSON cJSON *pods = three_pods(READY_POD);
        struct set_view set;
        struct pod_views views;
        set_view_make(object, &set);
        set.updated = 2;
        pod_views_make(&set, pods, NOW_US, &views);
        assert_string_equal(views.items[1].waits_for, table[i].waits_for);
        CLEANUP_FREE char *next = set_view_next(&set, &views, NULL);
        assert_true(str_starts_with(next, table[i].next));
        pod_views_done(&views);
    }
}

static void a_pod_whose_old_container_shuts_down_is_not_called_ready(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *object = set_of("'partition':0", ROLLING ",'doneOrdinals':[]");
    CLEANUP_JSON cJSON *pods = json_new_array();
    json_append_item(
        pods,
        pod_of(
            2, "new", "mysql:8.1", "",
            "'phase':'Running','conditions':[{'type':'Ready','status':'True'}],"
            "'containerStatuses':[{'name':'mysql','containerID':'c1','ready':true,'state':{'running':{}}}]"));
    json_set_str(json_ensure_object(json_get(pods->child, "metadata"), "annotations"),
                 "apps.neo.io/in-place-state",
                 "{\"target\":\"mysql-new\",\"containers\":{\"mysql\":{\"image\":\"mysql:8.0\","
                 "\"containerID\":\"c1\"}}}");
    json_set_str(json_get(pods->child, "metadata"), "namespace", "prod");
    struct set_view set;
    struct pod_views views;
    set_view_make(object, &set);
    pod_views_make(&set, pods, NOW_US, &views);
    assert_string_equal(views.items[0].waits_for, "its container mysql is being stopped for the update");
    pod_views_done(&views);
}

static void a_pod_beyond_the_wanted_ones_is_to_be_deleted(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *object = set_of("'partition':0", ROLLING ",'doneOrdinals':[]");
    CLEANUP_JSON cJSON *pods = three_pods(READY_POD);
    struct set_view set;
    struct pod_views views;
    set_view_make(object, &set);
    set.desired = 2;
    pod_views_make(&set, pods, NOW_US, &views);
    assert_string_equal(views.items[0].waits_for, "beyond the 2 desired replicas: to be deleted");
    pod_views_done(&views);
}

static void pods_of_others_are_not_shown(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *object = set_of("'partition':0", ROLLING);
    CLEANUP_JSON cJSON *pods = three_pods(READY_POD);
    json_append_item(pods,
                     tree_of("{'metadata':{'name':'mysql-9','ownerReferences':[{'kind':'NeoSet','uid':'u2',"
                             "'controller':true}]}}"));
    json_append_item(pods, tree_of("{'metadata':{'name':'orphan'}}"));
    json_append_item(pods, tree_of("{}"));
    struct set_view set;
    struct pod_views views;
    set_view_make(object, &set);
    pod_views_make(&set, pods, NOW_US, &views);
    assert_int_equal(views.count, 3);
    pod_views_done(&views);
}

#define STALLED(volumes, message)                                                                            \
    "'observedGeneration':2,'phase':'Canary','currentRevisionName':'mysql-new','message':'stall',"           \
    "'updateRevisionName':'mysql-next','conditions':[{'type':'Stalled','status':'True'},"                    \
    "{'type':'VolumesConverged','status':'False','reason':'" volumes "','message':'" message "'}]"

#define CRASH_LOOP(reason)                                                                                   \
    "'phase':'Running','containerStatuses':[{'name':'mysql','restartCount':2,'state':{'waiting':{"           \
    "'reason':'CrashLoopBackOff'}},'lastState':{'terminated':{'exitCode':128,'reason':'" reason "'}}}]"

#define BETWEEN_CRASHES                                                                                      \
    "'phase':'Running','containerStatuses':[{'name':'mysql','restartCount':4,'state':{'running':{}},"        \
    "'lastState':{'terminated':{'exitCode':1,'reason':'Error'}}}]"

/* Without a readiness probe, a crashing container is Ready whenever it runs. */
static void undo_is_named_while_a_crashing_pod_is_ready(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *object = set_of("", ROLLING ",'doneOrdinals':[2]");
    CLEANUP_JSON cJSON *pods = three_pods("'conditions':[{'type':'Ready','status':'True'}]," BETWEEN_CRASHES);
    struct set_view set;
    struct pod_views views;
    set_view_make(object, &set);
    pod_views_make(&set, pods, NOW_US, &views);
    CLEANUP_FREE char *next = set_view_next(&set, &views, NULL);
    pod_views_done(&views);
    assert_non_null(strstr(next, "mysql-1 -n prod   (`neosetctl undo"));
}

static void names_the_command_that_helps(void **state)
{
    (void)state;
    static const char broken[] = "'phase':'Running','containerStatuses':[{'name':'mysql','state':{'waiting':{"
                                 "'reason':'CrashLoopBackOff'}}}]";
    static const struct {
        const char *strategy, *status, *pod, *wanted;
    } table[] = {
        {"", "", READY_POD, "kubectl get lease -A"},
        {"", "'observedGeneration':1,'phase':'Completed'", READY_POD, "kubectl get lease -A"},
        {"'pause':true", ROLLING, broken, "neosetctl resume mysql -n prod"},
        {"", ROLLING, broken, "kubectl describe pod mysql-1 -n prod"},
        {"", ROLLING, CRASH_LOOP("Error"), "kubectl logs --previous -c mysql mysql-1 -n prod"},
        {"", ROLLING, CRASH_LOOP("StartError"), "kubectl describe pod mysql-1 -n prod   (`neosetctl undo"},
        {"", ROLLING, BETWEEN_CRASHES, "kubectl describe pod mysql-1 -n prod   (`neosetctl undo"},
        {"", ROLLING, READY_POD, "neosetctl status mysql -n prod"},
        {"'partition':2", ROLLING, READY_POD,
         "kubectl patch neo/mysql -n prod --type merge -p "
         "'{\"spec\":{\"updateStrategy\":{\"partition\":0}}}'"},
        {"'partition':0,'rollingUpdate':{'partition':2}", ROLLING, READY_POD,
         "kubectl patch neo/mysql -n prod --type merge -p "
         "'{\"spec\":{\"updateStrategy\":{\"rollingUpdate\":{\"partition\":0}}}}'"},
        {"'type':'OnDelete'", ROLLING, READY_POD, "kubectl delete pod mysql-0 -n prod"},
        {"", COMPLETED,
         "'phase':'Pending','conditions':[{'type':'PodScheduled','status':'False','reason':'Unschedulable','"
         "message':'1 node(s) had volume node affinity conflict'}]",
         "kubectl get nodes   (a volume ties mysql-1 to a node or zone: uncordon that, make room there or "
         "bring it back; only if it is gone for good, `neosetctl replace mysql-1 -n prod`"},
        {"", STALLED("ShrinkRefused", "stall"), READY_POD, "kubectl edit neo/mysql"},
        {"", STALLED("Refused", "stall"), READY_POD, "kubectl describe neo/mysql"},
        {"", STALLED("Growing", "other"), READY_POD, "neosetctl undo mysql"},
        {"", STALLED("Growing", "other") ",'provenRevisionNames':['mysql-next']", READY_POD,
         "kubectl describe neo/mysql"},
        {"", COMPLETED, READY_POD, "neosetctl history mysql -n prod"},
        {"", COMPLETED, "'phase':'Running'", "neosetctl status mysql -n prod"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        CLEANUP_JSON cJSON *object = set_of(table[i].strategy, table[i].status);
        CLEANUP_JSON cJSON *pods = three_pods(table[i].pod);
        struct set_view set;
        struct pod_views views;
        set_view_make(object, &set);
        pod_views_make(&set, pods, NOW_US, &views);
        CLEANUP_FREE char *next = set_view_next(&set, &views, NULL);
        if (!str_starts_with(next, table[i].wanted))
            fail_msg("%zu: %s", i, next);
        pod_views_done(&views);
    }
}

static void a_lost_node_is_named_instead_of_undo(void **state)
{
    (void)state;
    static const struct {
        const char *metadata, *ready, *node;
    } table[] = {
        {"", "'status':'False'", "n1"},
        {"", "'status':'False','reason':'ContainersNotReady'", NULL},
        {",'deletionTimestamp':'2026-11-30T07:58:00Z'", "'status':'True'", "n1"},
        {",'deletionTimestamp':'2026-11-30T07:59:30Z'", "'status':'True'", NULL},
    };
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        CLEANUP_JSON cJSON *object = set_of("", ROLLING);
        CLEANUP_JSON cJSON *pods = json_new_array();
        CLEANUP_FREE char *status =
            xasprintf("'phase':'Running','conditions':[{'type':'Ready',%s},{'type':'apps.neo.io/"
                      "in-place-ready','status':'True'}],"
                      "'containerStatuses':[{'name':'mysql','ready':true,'state':{'running':{}}}]",
                      table[i].ready);
        json_append_item(pods, pod_of(2, "new", "mysql:8.1", table[i].metadata, status));
        json_add_str(json_get(pods->child, "spec"), "nodeName", "n1");
        struct set_view set;
        struct pod_views views;
        set_view_make(object, &set);
        set.phase = "Failed";
        pod_views_make(&set, pods, NOW_US, &views);
        assert_true(str_equal(json_path_str(views.lost_pod, "spec", "nodeName", NULL), table[i].node));
        CLEANUP_FREE char *next = set_view_next(&set, &views, NULL);
        assert_true(str_starts_with(next, table[i].node ? "kubectl describe node n1" : "neosetctl undo"));
        pod_views_done(&views);
    }
}

static void the_advice_for_a_terminating_set_protects_its_pods(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *object = set_of("", ROLLING);
    json_add_str(json_get(object, "metadata"), "deletionTimestamp", "2026-11-30T07:58:00Z");
    struct set_view set;
    set_view_make(object, &set);
    CLEANUP_FREE char *next = set_view_next(&set, &(struct pod_views){0}, NULL);
    assert_non_null(strstr(next, "do not remove `orphan`"));
}

static void malformed_objects_are_shown_as_far_as_they_go(void **state)
{
    (void)state;
    static const char *const objects[] = {
        "{}",
        "[]",
        "null",
        "{'metadata':[],'spec':7,'status':'x'}",
        "{'metadata':{'name':7},'spec':{'replicas':'three','updateStrategy':[]},'status':{'phase':{}}}",
        "{'metadata':{'name':7},'status':{'phase':{},'conditions':{}}}",
        "{'metadata':{'uid':'u1','name':'x'},'spec':{'replicas':-5,'selector':7}}",
        "{'metadata':{'uid':'u1','name':'x'},'spec':{'replicas':2000000000}}",
    };
    for (size_t i = 0; i < ARRAY_SIZE(objects); i++) {
        CLEANUP_JSON cJSON *object = tree_of("%s", objects[i]);
        CLEANUP_JSON cJSON *pods =
            tree_of("[{},7,{'metadata':{'name':'x','ownerReferences':[{'uid':'u1','controller':"
                    "true}]},'spec':[],'status':[]}]");
        struct set_view set;
        struct pod_views views;
        struct revision_views revisions;
        set_view_make(object, &set);
        pod_views_make(&set, pods, NOW_US, &views);
        revision_views_make(&set, pods, &views, &revisions);
        struct out out;
        out_init(&out, -1);
        struct sheet_look look = {.format = SHEET_TABLE, .columns = 100};
        assert_int_equal(ctl_report_status(&out, &look, &set, &views, NOW_US, NULL, NULL), 0);
        ctl_report_history(&out, &look, &set, &revisions, pods, NOW_US);
        assert_int_equal(ctl_report_why(&out, &look, &set, &views, NOW_US, NULL, NULL), 0);
        out_done(&out);
        revision_views_done(&revisions);
        pod_views_done(&views);
        free(set_view_selector(object));
    }
}

/* --- reports
 * ------------------------------------------------------------------------------------------------ */

static void expect_report(struct history *history, const char *name)
{
    assert_int_equal(out_flush(&history->out, NULL), 0);
    CLEANUP_FREE char *path = xasprintf("../neosetctl/%s", name);
    expect_golden(history, history_take(history), path);
}

static void reports_are_as_agreed(void **state)
{
    struct history *history = *state;
    static const char broken[] = "'phase':'Running','containerStatuses':[{'name':'mysql','state':{'waiting':{"
                                 "'reason':'ImagePullBackOff','message':'manifest \\u001b[31munknown'}}}]";
    CLEANUP_JSON cJSON *object = set_of("'partition':0,'maxUnavailable':1", ROLLING);
    CLEANUP_JSON cJSON *sets = json_new_array();
    json_append_item(sets, json_copy(object));
    json_append_item(sets, set_of("", COMPLETED));
    CLEANUP_JSON cJSON *pods = three_pods(broken);
    CLEANUP_JSON cJSON *objects = json_new_array();
    for (int i = 1; i <= 2; i++)
        json_append_item(
            objects,
            tree_of(
                "{'metadata':{'name':'mysql-%s','creationTimestamp':'2026-11-30T0%d:00:00Z',%s,"
                "'annotations':{'apps.neo.io/changed-by':'helm','kubernetes.io/change-cause':'release %d'}},"
                "'revision':%d,'data':{'spec':{'template':{'spec':{'containers':["
                "{'name':'mysql','image':'mysql:8.%d'},{'name':'exporter','image':'exporter:2'}]%s}}}}}",
                i == 1 ? "old" : "new", 4 + i, owner, i, i, i - 1,
                i == 1 ? ",'dnsPolicy':'ClusterFirst'" : "" /* a default is no change */));
    struct set_view set;
    struct pod_views views;
    struct revision_views revisions;
    set_view_make(object, &set);
    pod_views_make(&set, pods, NOW_US, &views);
    revision_views_make(&set, objects, &views, &revisions);
    static const struct {
        const char *name;
        enum sheet_format format;
    } formats[] = {{"table", SHEET_TABLE}, {"json", SHEET_JSON}, {"csv", SHEET_CSV}, {"name", SHEET_NAME}};
    for (size_t i = 0; i < ARRAY_SIZE(formats); i++) {
        struct sheet_look look = {.format = formats[i].format, .columns = 100};
        CLEANUP_FREE char *get = xasprintf("get.%s", formats[i].name);
        CLEANUP_FREE char *status = xasprintf("status.%s", formats[i].name);
        CLEANUP_FREE char *list = xasprintf("history.%s", formats[i].name);
        CLEANUP_FREE char *why = xasprintf("why.%s", formats[i].name);
        assert_int_equal(ctl_report_sets(&history->out, &look, sets, NULL, NULL, NOW_US, true), 2);
        expect_report(history, get);
        assert_int_equal(ctl_report_status(&history->out, &look, &set, &views, NOW_US, NULL, NULL), 0);
        expect_report(history, status);
        ctl_report_history(&history->out, &look, &set, &revisions, objects, NOW_US);
        expect_report(history, list);
        assert_int_equal(ctl_report_why(&history->out, &look, &set, &views, NOW_US, NULL, NULL), 0);
        expect_report(history, why);
    }
    revision_views_done(&revisions);
    pod_views_done(&views);
}

/* Revision 2 was rolled back to, and so became revision 4. */
static void a_revision_has_the_changes_from_the_one_that_it_replaced(void **state)
{
    struct history *history = *state;
    static const char *const annotations[] = {"", "'apps.neo.io/replaces':'r4','apps.neo.io/chart':'db-1.2'",
                                              ""};
    static const int numbers[] = {1, 3, 4};
    CLEANUP_JSON cJSON *object = set_of("", COMPLETED), *objects = json_new_array();
    for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
        json_append_item(objects,
                         tree_of("{'metadata':{'name':'r%d',%s,'annotations':{%s}},'revision':%d,'data':{"
                                 "'spec':{'template':{'spec':{'hostname':'%s','subdomain':'%s'}}}}}",
                                 numbers[i], owner, annotations[i], numbers[i], i == 0 ? "a" : "b",
                                 i == 1 ? "b" : "a"));
    struct set_view set;
    struct revision_views revisions;
    set_view_make(object, &set);
    revision_views_make(&set, objects, &(struct pod_views){0}, &revisions);
    ctl_report_history(&history->out, &(struct sheet_look){.format = SHEET_CSV}, &set, &revisions, objects,
                       NOW_US);
    assert_int_equal(out_flush(&history->out, NULL), 0);
    CLEANUP_FREE char *text = history_take(history);
    assert_non_null(strstr(text, "\"subdomain\",\"db-1.2\""));
    assert_null(strstr(text, "hostname"));
    revision_views_done(&revisions);
}

static void the_table_shows_that_a_stalled_set_lacks_a_pod(void **state)
{
    struct history *history = *state;
    CLEANUP_JSON cJSON *sets =
        tree_of("[{'metadata':{'name':'db','generation':1},'spec':{'replicas':3},'status':{"
                "'observedGeneration':1,'phase':'Idle','replicas':2,'readyReplicas':2,'updatedReplicas':2,"
                "'conditions':[{'type':'Available','status':'True','reason':'MinimumAvailable'},"
                "{'type':'Ready','status':'False','reason':'Refused'}]}}]");
    struct sheet_look look = {.format = SHEET_TABLE, .columns = 100};
    assert_int_equal(ctl_report_sets(&history->out, &look, sets, NULL, NULL, NOW_US, false), 1);
    expect_report(history, "get-stalled.table");
}

static void why_tells_what_the_journal_knows(void **state)
{
    struct history *history = *state;
    CLEANUP_JSON cJSON *object = tree_of("{'metadata':{'name':'clickhouse','namespace':'prod','uid':'u1','"
                                         "generation':1},'spec':{'replicas':0},"
                                         "'status':{'observedGeneration':1,'phase':'RollingOut'}}");
    struct set_view set;
    struct pod_views views = {0};
    set_view_make(object, &set);
    struct sheet_look look = {.format = SHEET_TABLE, .columns = 100};
    assert_int_equal(ctl_report_why(&history->out, &look, &set, &views, NOW_US, &history->audit, NULL), 0);
    expect_report(history, "why-journal.table");
}

#define history_test(function) cmocka_unit_test_setup_teardown(function, history_make, history_free)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(says_what_a_pod_waits_for),
        cmocka_unit_test(only_an_unpatched_pod_is_returned_to_service_by_hand),
        cmocka_unit_test(names_two_budgets_that_select_one_pod),
        cmocka_unit_test(says_why_an_old_pod_is_still_old),
        cmocka_unit_test(a_pod_that_is_ready_and_not_proven_is_waited_for),
        cmocka_unit_test(a_pod_whose_old_container_shuts_down_is_not_called_ready),
        cmocka_unit_test(a_pod_beyond_the_wanted_ones_is_to_be_deleted),
        cmocka_unit_test(pods_of_others_are_not_shown),
        cmocka_unit_test(names_the_command_that_helps),
        cmocka_unit_test(undo_is_named_while_a_crashing_pod_is_ready),
        cmocka_unit_test(a_lost_node_is_named_instead_of_undo),
        cmocka_unit_test(the_advice_for_a_terminating_set_protects_its_pods),
        cmocka_unit_test(malformed_objects_are_shown_as_far_as_they_go),
        history_test(reports_are_as_agreed),
        history_test(a_revision_has_the_changes_from_the_one_that_it_replaced),
        history_test(the_table_shows_that_a_stalled_set_lacks_a_pod),
        history_test(why_tells_what_the_journal_knows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
