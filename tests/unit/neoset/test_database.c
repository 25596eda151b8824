/* SPDX-License-Identifier: Apache-2.0
 *
 * The rules for a database that need no rollout: the order by role, the spec, hook pods and reservations. */
#include "base/time_text.h"
#include "control/resolve.h"
#include "neoset/model/bodies/hook_pod.h"
#include "neoset/model/observed/budget.h"
#include "neoset/model/rules/order.h"
#include "pool.h"

/* JSON with single quotes. */
static cJSON *parse(const char *text)
{
    CLEANUP_FREE char *copy = xstrdup(text);
    for (char *quote = copy; (quote = strchr(quote, '\'')) != NULL;)
        *quote = '"';
    cJSON *tree = NULL;
    assert_int_equal(json_parse(copy, strlen(copy), &tree, NULL), 0);
    return tree;
}

static struct cached_set *make_set(const char *members)
{
    CLEANUP_FREE char *text = xasprintf(
        "{'metadata':{'name':'db','namespace':'shop','uid':'u','resourceVersion':'7'},'spec':{'replicas':3,"
        "'selector':{'matchLabels':{'app':'db'}},'volumeClaimTemplates':[{'metadata':{'name':'data'}},"
        "{'metadata':{'name':'wal'}}],'template':{'metadata':{'labels':{'app':'db'}},'spec':{"
        "'serviceAccountName':'db','containers':[{'name':'db','image':'db:1'}]}},%s}}",
        members);
    CLEANUP_JSON cJSON *object = parse(text);
    return cached_set_make(pool, object);
}

static struct cached_pod *make_pod(const char *text)
{
    CLEANUP_JSON cJSON *object = parse(text);
    return cached_pod_make(pool, object);
}

#define PRIMARY_POD                                                                                          \
    "{'metadata':{'name':'db-1','namespace':'shop','labels':{'app':'db','role':'primary'}},'status':{'"      \
    "podIP':'10.0.0.5'}}"

static void replicas_go_first_and_a_partition_counts_pods(void **state)
{
    (void)state;
    /* By ordinal. r replica, p primary, f failing, F failing with the label, u updated, U the updated
     * primary, l on an abandoned revision, L the primary there, h in its hook, a untouched in a rollback. */
    static const struct {
        const char *pods;
        int partition;
        const char *order; /* held pods follow the bar */
    } rows[] = {
        {"rrrrp", 0, "32104|"}, {"rrrrp", 4, "3|4210"}, {"rprrr", 1, "4320|1"}, {"rrrrp", 9, "|43210"},
        {"rrrUr", 4, "3|4210"}, {"Frrpr", 4, "0|4321"}, {"rlrrp", 0, "13204|"}, {"rLrrr", 4, "1|4320"},
        {"rLrrr", 0, "43201|"}, {"hrrpr", 4, "0|4321"}, {"ufrup", 0, "30124|"}, {"alala", 4, "31|420"},
        {"prrrp", 0, "32140|"},
    };
    for (size_t row = 0; row < ARRAY_SIZE(rows); row++) {
        struct neoset_spec spec = {.replicas = 5, .partition = rows[row].partition, .has_primary = true};
        struct ordered_pod pods[5];
        for (size_t i = 0; i < ARRAY_SIZE(pods); i++) {
            char sign = rows[row].pods[i];
            pods[i] = (struct ordered_pod){.is_primary = strchr("pFUL", sign) != NULL,
                                           .is_failing = strchr("fF", sign) != NULL,
                                           .is_updated = strchr("uUa", sign) != NULL,
                                           .is_under_way = sign == 'h',
                                           .has_left = strchr("uUlL", sign) != NULL};
        }
        int allowed = spec.replicas - order_by_role(&spec, false, pods);
        char order[] = "||||||";
        for (int i = 0; i < spec.replicas; i++)
            order[pods[i].position + (pods[i].position >= allowed)] = (char)('0' + i);
        assert_string_equal(order, rows[row].order);
    }
}

#define HOOK(template) "'hooks':{'afterUpdate':{'template':{" template "}}}"
#define CHECK "'containers':[{'name':'check','image':'tools:1','env':[{'name':'OWN','value':'a'}]}]"

static void an_invalid_setting_is_named(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"'updateStrategy':{'primary':{'selector':{}}}", "primary.selector is empty"},
        {"'updateStrategy':{'primary':{}}", "primary.selector is empty"},
        {"'updateStrategy':{'primary':{'selector':{'matchLabels':{'app':'db'}}}}", "every pod would be"},
        {"'updateStrategy':{'primary':{'selector':{'matchExpressions':[{'key':'role','operator':'NotIn',"
         "'values':['replica']}]}}}",
         "every pod would be"},
        {"'updateStrategy':{'primary':{'selector':{'matchLabels':{'a':'b'}},'update':'First'}}",
         "Last or AfterSwitchover"},
        {"'updateStrategy':{'podDisruptionBudget':'../pods/db-0'}", "must be the name"},
        {"'updateStrategy':{'podDisruptionBudget':1}", "must be the name"},
        {"'hooks':[]", "spec.hooks must be an object"},
        {"'hooks':{'afterUpdate':{}}", "either template"},
        {"'hooks':{'afterUpdate':{'fromContainer':'db','command':[]}}", "either template"},
        {"'hooks':{'afterUpdate':{'command':['a'],'template':{'spec':{" CHECK "}}}}", "either template"},
        {"'hooks':{'afterUpdate':{'fromContainer':'bd','command':['a']}}", "no such container"},
        {"'hooks':{'afterUpdate':{'fromContainer':'db','command':['a'],'labels':{'app':'db'}}}",
         "match spec.selector"},
        {"'hooks':{'beforeUpdate':{'fromContainer':'db','command':['a'],'postponeExitCode':0}}",
         "postponeExitCode"},
        {"'updateStrategy':{'primary':{'selector':{'matchLabels':{'a':'b'}},'count':0}}", "primary.count"},
        {HOOK("'spec':{}"), "needs a container"},
        {HOOK("'spec':{'restartPolicy':'OnFailure'," CHECK "}"), "must be Never"},
        {HOOK("'metadata':{'labels':{'app':'db'}},'spec':{" CHECK "}"), "match spec.selector"},
        {"'hooks':{'beforeUpdate':{'timeoutSeconds':0,'template':{'spec':{" CHECK "}}}}", "timeoutSeconds"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct cached_set *set = make_set(rows[i][0]);
        if (!set->bad_setting || !strstr(set->bad_setting, rows[i][1]))
            fail_msg("%s: %s", rows[i][0], set->bad_setting ? set->bad_setting : "accepted");
        assert_null(set->problem);
        assert_null(set->hooks[HOOK_AFTER_UPDATE].template_text);
        cached_set_free(set);
    }
}

static void the_settings_are_outside_the_revision(void **state)
{
    (void)state;
    struct cached_set *plain =
        make_set("'hooks':null,'updateStrategy':{'primary':null,'podDisruptionBudget':''}");
    struct cached_set *set =
        make_set(HOOK("'spec':{" CHECK "}") ",'updateStrategy':{'podDisruptionBudget':'db'}");
    assert_null(cached_set_invalid(plain));
    assert_null(plain->budget);
    assert_false(plain->spec.has_primary);
    assert_null(cached_set_invalid(set));
    assert_string_equal(set->template_digest, plain->template_digest);
    cached_set_free(plain);
    cached_set_free(set);
}

static void a_hook_pod_inherits_nothing_and_stays_in_the_namespace(void **state)
{
    (void)state;
    struct cached_set *set = make_set(HOOK(
        "'metadata':{'name':'x','namespace':'kube-system','ownerReferences':[{'uid':'other'}]},'spec':{" CHECK
        "}") ",'updateStrategy':{'primary':{'selector':{'matchLabels':{'role':'primary'}}}}");
    struct cached_pod *target = make_pod(PRIMARY_POD);
    struct hook_run run = {.ordinal = 1, .kind = HOOK_AFTER_UPDATE, .attempt = 2};
    CLEANUP_FREE char *name = hook_pod_name(set, &run);
    run.pod = name;
    CLEANUP_JSON cJSON *pod = hook_pod(set, &run, &(struct hook_target){.pod = target});
    CLEANUP_JSON cJSON *wanted = parse(
        "{'metadata':{'namespace':'shop','ownerReferences':[{'uid':'u'}]},'spec':{'restartPolicy':'Never',"
        "'serviceAccountName':null,'volumes':null,'readinessGates':[{'conditionType':'apps.neo.io/"
        "never-ready'}],"
        "'containers':[{'env':["
        "{'name':'NEOSET_HOOK','value':'afterUpdate'},{'name':'NEOSET_NAME','value':'db'},"
        "{'name':'NEOSET_REPLICAS','value':'3'},{'name':'NEOSET_POD','value':'db-1'},"
        "{'name':'NEOSET_POD_IP','value':'10.0.0.5'},{'name':'NEOSET_ROLE','value':'primary'},"
        "{'name':'NEOSET_CLAIMS','value':'data-db-1 wal-db-1'},{'name':'NEOSET_ATTEMPT','value':'2'},"
        "{'name':'NEOSET_CAUSE','value':'update'},{'name':'NEOSET_POD_HOST','value':''},"
        "{'name':'NEOSET_PEERS','value':''},{'name':'NEOSET_MAY_POSTPONE','value':'false'},"
        "{'name':'OWN','value':'a'}]}]}}");
    size_t length = 0;
    assert_true(step_is_contained(wanted, pod));
    assert_string_equal(kube_object_name(pod), name);
    assert_null(kube_object_label(pod, "app"));
    assert_true(neoset_split_hook_name(name, &length));
    assert_int_equal(length, strlen("db"));
    cached_pod_free(target);
    cached_set_free(set);
}

static void an_injected_container_does_not_decide(void **state)
{
    (void)state;
    struct cached_pod *pod = make_pod(
        "{'metadata':{'name':'db-hook-bcdfghjklm','annotations':{'" NEOSET_DEFAULT_CONTAINER_ANNOTATION
        "':'check'}},"
        "'spec':{'containers':[{'name':'proxy'},{'name':'check'}]},'status':{'phase':'Running',"
        "'containerStatuses':[{'name':'proxy','state':{'running':{}}},"
        "{'name':'check','state':{'terminated':{'exitCode':256}}}]}}");
    assert_string_equal(hook_pod_container(pod)->name, "check");
    assert_true(hook_pod_has_stopped(pod));
    assert_int_equal(pod->exit_code, 255);
    cached_pod_free(pod);
}

#define PDB(selector, status)                                                                                \
    "{'metadata':{'uid':'p','generation':1},'spec':{" selector "},'status':{" status "}}"
#define ALLOWS_ONE "'observedGeneration':1,'disruptionsAllowed':1"

static void a_budget_must_select_the_pod_and_allow_a_disruption(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {PDB("'selector':{'matchLabels':{'app':'db'}}", ALLOWS_ONE), NULL},
        {PDB("'selector':{}", ALLOWS_ONE), NULL},
        {PDB("'selector':{'matchLabels':{'" NEOSET_POD_NAME_LABEL "':'db-1'}}", ALLOWS_ONE), NULL},
        {PDB("", ALLOWS_ONE), "does not select"},
        {PDB("'selector':{'matchLabels':{'role':'replica'}}", ALLOWS_ONE), "does not select"},
        {PDB("'selector':{}", "'disruptionsAllowed':1"), "out of date"},
        {PDB("'selector':{}", "'observedGeneration':1,'currentHealthy':3,'expectedPods':3"), "relax it"},
        {PDB("'selector':{}", "'observedGeneration':1,'currentHealthy':2,'expectedPods':3"), "once its pods"},
        {PDB("'selector':{}", "'conditions':[{'type':'DisruptionAllowed','reason':'SyncFailed'}]"),
         "kubectl annotate pdb db -n shop"},
        {PDB("'selector':{}",
             "'observedGeneration':1,'conditions':[{'type':'DisruptionAllowed','reason':'SyncFailed',"
             "'message':'found no controllers for pod x'}]"),
         "(SyncFailed): found no controllers for pod x."},
    };
    struct cached_pod *pod = make_pod(PRIMARY_POD);
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *object = parse(rows[i][0]);
        struct budget *budget = budget_make("db", object, 200, NULL, 0);
        bool is_lasting = false;
        CLEANUP_FREE char *obstacle = budget_obstacle(budget, pod, &is_lasting);
        if (rows[i][1] ? !obstacle || !strstr(obstacle, rows[i][1]) : obstacle != NULL)
            fail_msg("%s: %s", rows[i][0], obstacle ? obstacle : "allowed");
        budget_free(budget);
    }
    cached_pod_free(pod);
}

static void the_name_of_a_budget_is_quoted_in_a_command(void **state)
{
    (void)state;
    struct cached_pod *pod = make_pod(PRIMARY_POD);
    CLEANUP_JSON cJSON *object = parse(PDB("'selector':{}", "'observedGeneration':1"));
    struct budget *budget = budget_make("a;b'c", object, 200, NULL, 0);
    bool is_lasting = false;
    CLEANUP_FREE char *obstacle = budget_obstacle(budget, pod, &is_lasting);
    assert_non_null(strstr(obstacle, "kubectl describe pdb 'a;b'\\''c' -n shop"));
    budget_free(budget);
    cached_pod_free(pod);
}

static void a_renewal_takes_no_second_disruption(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *object =
        parse(PDB("", ALLOWS_ONE ",'disruptedPods':{'db-1':'1970-01-01T00:00:00Z'}"));
    struct budget *budget = budget_make("db", object, 200, NULL, 0);
    CLEANUP_JSON cJSON *renewal = budget_reserve_body(budget, "db-1", 30 * US_PER_S);
    CLEANUP_JSON cJSON *first = budget_reserve_body(budget, "db-2", 30 * US_PER_S);
    assert_null(json_path(renewal, "status", "disruptionsAllowed", NULL));
    assert_string_equal(json_path_str(renewal, "status", "disruptedPods", "db-1", NULL),
                        "1970-01-01T00:00:30Z");
    assert_int_equal(json_int64_or(json_get(first, "status"), "disruptionsAllowed", -1), 0);
    budget_free(budget);
}

static void a_reservation_in_doubt_is_resolved_by_its_time(void **state)
{
    (void)state;
    static const struct {
        const char *sent, *version, *live;
        bool horizon_passed;
        enum step_verdict verdict;
    } rows[] = {
        {"'T1'", "1", "", false, STEP_OPEN},
        {"'T1'", "1", "", true, STEP_ABSENT},
        {"'T1'", "2", "'db-1':'T1'", false, STEP_APPLIED},
        {"'T1'", "2", "'db-1':'T0'", false, STEP_UNCONFIRMED},
        {"'T1'", "2", "", false, STEP_UNCONFIRMED},
        {"null", "2", "'db-2':'T1'", false, STEP_APPLIED},
        {"null", "2", "'db-1':'T1'", false, STEP_UNCONFIRMED},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_FREE char *body = xasprintf("{'status':{'disruptedPods':{'db-1':%s}}}", rows[i].sent);
        CLEANUP_FREE char *text =
            xasprintf("{'metadata':{'uid':'p','resourceVersion':'%s'},'status':{'disruptedPods':{%s}}}",
                      rows[i].version, rows[i].live);
        CLEANUP_JSON cJSON *sent = parse(body), *object = parse(text);
        struct step_doubt doubt = {.uid = "p",
                                   .version = "1",
                                   .sent = sent,
                                   .may_have_landed = true,
                                   .horizon_passed = rows[i].horizon_passed};
        assert_int_equal(step_resolve_budget(&doubt, object), rows[i].verdict);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replicas_go_first_and_a_partition_counts_pods),
        cmocka_unit_test(an_invalid_setting_is_named),
        cmocka_unit_test(the_settings_are_outside_the_revision),
        cmocka_unit_test(a_hook_pod_inherits_nothing_and_stays_in_the_namespace),
        cmocka_unit_test(an_injected_container_does_not_decide),
        cmocka_unit_test(a_budget_must_select_the_pod_and_allow_a_disruption),
        cmocka_unit_test(the_name_of_a_budget_is_quoted_in_a_command),
        cmocka_unit_test(a_renewal_takes_no_second_disruption),
        cmocka_unit_test(a_reservation_in_doubt_is_resolved_by_its_time),
    };
    return cmocka_run_group_tests(tests, make_pool, free_pool);
}
