/* SPDX-License-Identifier: Apache-2.0
 *
 * When `neosetctl replace` may delete a pod's PVCs. test_replace.c runs the command. */
#include "base/time_text.h"
#include "ctl/replace/rules.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* JSON with ' for ". */
#define POD(n, role)                                                                                         \
    "{'metadata':{'name':'db-" n "','uid':'" n "','labels':{'role':'" role "'},"                             \
    "'ownerReferences':[{'uid':'set','controller':true}]},"                                                  \
    "'spec':{'containers':[{'name':'db'}],"                                                                  \
    "'nodeName':'node-" n "','volumes':[{'persistentVolumeClaim':{'claimName':'data-db-" n "'}}]},"          \
    "'status':{'conditions':[{'type':'Ready','status':'True','lastTransitionTime':'1970-01-01T00:16:00Z'}]," \
    "'containerStatuses':[{'name':'db','ready':true}]}}"
#define CLAIM_SPEC "'spec':{'storageClassName':'slow','resources':{'requests':{'storage':'4Gi'}}}"
#define CLAIM(n) "{'metadata':{'name':'data-db-" n "','labels':{'app':'db'}}," CLAIM_SPEC "}"
#define PODS POD("0", "primary") "," POD("1", "replica") "," POD("2", "replica")
#define CLAIMS CLAIM("0") "," CLAIM("1") "," CLAIM("2")
static const char healthy[] =
    "{'set':{'metadata':{'name':'db','namespace':'shop','uid':'set','generation':2},"
    "'spec':{'replicas':3,'selector':{'matchLabels':{'app':'db'}},'hooks':{'afterUpdate':{'template':{'spec':"
    "{'containers':[{'name':'a','image':'a'}]}}}},"
    "'updateStrategy':{'primary':{'selector':{'matchLabels':{'role':'primary'}}}},"
    "'volumeClaimTemplates':[{'metadata':{'name':'data'}," CLAIM_SPEC "}]},"
    "'status':{'observedGeneration':2,'availableReplicas':3,'phase':'Idle','currentRevisionName':'a','"
    "updateRevisionName':'a'}},"
    "'pods':[" PODS "],'claims':[" CLAIMS "]}";

static cJSON *parse(const char *text)
{
    CLEANUP_FREE char *copy = xstrdup(text);
    for (char *quote = copy; (quote = strchr(quote, '\'')) != NULL;)
        *quote = '"';
    cJSON *tree = NULL;
    assert_int_equal(json_parse(copy, strlen(copy), &tree, NULL), 0);
    return tree;
}

/* Each member of edits sets a path, such as "pods.2.spec.nodeName". */
static cJSON *world_with(const char *edits)
{
    cJSON *world = parse(healthy);
    CLEANUP_FREE char *text = xasprintf("{%s}", edits);
    CLEANUP_JSON cJSON *tree = parse(text);
    const cJSON *edit = NULL;
    cJSON_ArrayForEach (edit, tree) {
        CLEANUP_FREE char *path = xstrdup(edit->string);
        cJSON *parent = world;
        char *key = path;
        for (char *dot = NULL; (dot = strchr(key, '.')) != NULL; key = dot + 1) {
            *dot = '\0';
            parent = cJSON_IsArray(parent) ? cJSON_GetArrayItem(parent, *key - '0') : json_get(parent, key);
            assert_non_null(parent);
        }
        json_set_item(parent, key, json_copy(edit));
    }
    return world;
}

/* Reads the world as the command does. The result borrows from all three arguments. */
static struct replacement replacement_of(const cJSON *world, struct set_view *set,
                                         struct standings *standings)
{
    set_view_make(json_get(world, "set"), set);
    set->away = json_str(world, "away");
    standings_make(json_get(world, "set"), json_get(world, "pods"), NULL, 1000 * US_PER_S, standings);
    return (struct replacement){.set = set,
                                .object = json_get(world, "set"),
                                .pods = json_get(world, "pods"),
                                .claims = json_get(world, "claims"),
                                .node = json_get(world, "node"),
                                .budgets = json_get(world, "budgets"),
                                .standings = standings,
                                .others_have_data = json_bool_or(world, "confirmed", false),
                                .name = json_str(world, "name") ?: "db-2",
                                .now_us = 1000 * US_PER_S};
}

#define NOT_READY(n) "'pods." n ".status.conditions.0.status':'False'"
#define FAILING(n) NOT_READY(n) ",'pods." n ".status.conditions.0.reason':'ContainersNotReady'"
#define UNSCHEDULED FAILING("2") ",'pods.2.spec.nodeName':''"
#define MISSING "'pods':[" POD("0", "primary") "," POD("1", "replica") "]"
#define ROLLING "'set.status.updateRevisionName':'b'"
#define PAUSED "'set.spec.updateStrategy.pause':true"
#define NO_LABELS "'set.spec.selector':{'matchExpressions':[]}"
#define DELETED "metadata.deletionTimestamp':'1970-01-01T00:00:01Z'"
#define HOOK(n, state)                                                                                       \
    "'set.status.hooks':[{'ordinal':" n ",'hook':'afterUpdate','pod':'db-hook-bcdfghjklm','state':'" state   \
    "'}]"
#define NODE(status) "'node':{'status':{'conditions':[{'type':'Ready','status':'" status "'}]}}"
#define CONDITION(type, reason) "'set.status.conditions':[{'type':'" type "','reason':'" reason "'}]"
#define CRASHED(n) "'pods." n ".status.containerStatuses.0.restartCount':3"
#define LEADER_GATE(n) FAILING(n) ",'pods." n ".spec.readinessGates':[{'conditionType':'leader'}]"
#define IGNORES_GATES ",'set.spec.updateStrategy.inPlaceUpdateStrategy':{'readiness':'Containers'}"
/* db-2 and db-3 of five are down. */
#define TWO_DOWN                                                                                             \
    "'set.spec.replicas':5,'pods':[" PODS                                                                    \
    "," POD("3", "replica") "," POD("4", "replica") "]," FAILING("2") "," FAILING("3")
/* After TWO_DOWN: the ordinals are 1 to 5, and db-5 is the primary. */
#define FROM_ONE "'set.spec.ordinals':{'start':1},'pods.0.metadata.name':'db-5'"
#define PARALLEL "'set.spec.podManagementPolicy':'Parallel'"
#define CONFIRMED "'confirmed':true"
#define EXPANDED "'claims.2.spec.resources.requests.storage':'50Gi'"
#define TOO_SMALL "'claims.2.spec.resources.requests.storage':'1Gi'"
#define BOUND "'claims.2.spec.volumeName':'pv'"
#define OLD_CLASS "'claims.2.spec.storageClassName':'old'"
#define RENAMED(name) "'claims.1." DELETED ",'claims.1.metadata.name':" name
#define SECOND_TEMPLATE                                                                                      \
    "'set.spec.volumeClaimTemplates':[{'metadata':{'name':'log'}},{'metadata':{'name':'data'}," CLAIM_SPEC   \
    "}]"
#define MAY_BE_SMALLER "'set.spec.newVolumesMayBeSmaller':true"

static void each_refusal_names_its_cause(void **state)
{
    (void)state;
    static const struct {
        const char *edits;
        const char *refusal; /* NULL: db-2 may be replaced */
    } cases[] = {
        {"", NULL},
        {"'set." DELETED, "is being deleted"},
        {"'set.spec.volumeClaimTemplates':[]", "no volumeClaimTemplates"},
        {"'set.spec.replicas':2", "not one of the 2 replicas"},
        {"'set.spec.replicas':1,'set.spec.ordinals':{'start':2}", "only replica"},
        {"'set.metadata.annotations':{'apps.neo.io/adopts':'x'}", "adoption"},
        {"'name':'db'", "not one of the 3 replicas"},
        {"'away':'it stopped'", "no neoset-controller is active"},
        {"'set.metadata.generation':3", "newest spec"},
        {CONDITION("Stalled", "InvalidSpec"), "stalled"},
        {CONDITION("Stalled", "JournalFull"), "stalled"},
        {CONDITION("VolumesConverged", "ShrinkRefused"), "newVolumesMayBeSmaller"},
        {EXPANDED, "would be smaller than data-db-2 (class slow, 50Gi)"},
        {EXPANDED "," MAY_BE_SMALLER, NULL},
        {EXPANDED ",'claims.2." DELETED, NULL},

        {ROLLING, "rollout is in progress"},
        {ROLLING "," PAUSED, "rollout is in progress"},
        {"'set.status.phase':'RollingOut'", "rollout is in progress"},
        {CONDITION("Progressing", "TemplatePending"), "rollout is in progress"},
        {ROLLING "," UNSCHEDULED, "neosetctl pause db -n shop"},
        {ROLLING "," UNSCHEDULED "," PAUSED, NULL},
        {ROLLING ",'claims.2." DELETED, NULL},
        {ROLLING ",'claims.2." DELETED "," FAILING("1"), "every other pod must be available"},
        {ROLLING ",'claims.1." DELETED, "rollout is in progress"},

        {"'pods.2.metadata.ownerReferences':[]", "does not belong"},
        {"'pods.2.metadata.labels.role':'primary'", "it is labelled as the primary"},
        {"'pods.2.metadata.labels.role':'primary'," FAILING("2"), "it is labelled as the primary"},
        {NODE("True") ",'pods.2.metadata.labels.role':'primary','pods.2." DELETED,
         "it is labelled as the primary"},
        {"'pods.0.metadata.labels.role':'replica'", "no other pod is labelled"},
        {"'pods.0.metadata.labels.role':'replica'," MISSING ",'set.spec.updateStrategy':{}", NULL},
        {FAILING("2"), NULL},
        {UNSCHEDULED, NULL},
        {UNSCHEDULED "," NODE("Unknown"), NULL},
        {MISSING, NULL},
        {HOOK("2", "Failed"), NULL},

        {NODE("Unknown"), "kubectl taint node node-2 node.kubernetes.io/out-of-service"},
        {NODE("Unknown") ",'pods.2.metadata.labels.role':'primary'", "node-2 is not Ready"},
        {NODE("True") "," NOT_READY("2"), NULL},
        {NOT_READY("2"), "node-2 is not Ready"},
        {NOT_READY("2") ",'pods.2.status.conditions.0.reason':'ReadinessGatesNotReady'", NULL},
        {"'pods.2." DELETED, "node-2 is not Ready"},

        {FAILING("0"), "db-0 is not Ready"},
        {"'pods.1." DELETED, "db-1 is terminating"},
        {"'set.spec.replicas':4", "db-3 does not exist"},
        {HOOK("1", "Running"), "db-1 has not passed its afterUpdate hook"},
        {"'set.spec.minReadySeconds':41", "db-0 has not been Ready for minReadySeconds"},
        {"'set.spec.minReadySeconds':40", NULL},
        {"'claims.1." DELETED, "neosetctl replace db-1 -n shop"},
        {"'claims.1.status':{'phase':'Lost'}", "data-db-1 has lost its volume"},
        {"'claims.2.status':{'phase':'Lost'}", NULL},
        {RENAMED("null"), NULL},
        {RENAMED("'logs-db-1'"), NULL},
        {RENAMED("'data-db-x'"), NULL},
        {RENAMED("'data-db-2-1'"), NULL},
        {RENAMED("'data-ab-1'"), NULL},
        {RENAMED("'data-db-3'"), NULL},
        {"'name':'db-0','pods.0.metadata.labels.role':'replica','pods.1.metadata.labels.role':'primary','"
         "claims.2." DELETED,
         "replace db-2"},
        {"'set.spec.replicas':2,'set.spec.ordinals':{'start':1}", "no other pod is labelled"},
        {"'set.spec.replicas':2,'set.spec.ordinals':{'start':1},'pods.1.metadata.labels.role':'primary'"
         "," FAILING("0"),
         NULL},
        {CRASHED("1"), "db-1 has crashed"},
        {"'set.status.availableReplicas':2", "counts only 2"},
        {"'set.status.availableReplicas':2," FAILING("2"), NULL},
        {LEADER_GATE("1"), "readiness: Containers"},
        {LEADER_GATE("1") IGNORES_GATES ",'set.spec.minReadySeconds':30", NULL},
        {LEADER_GATE("1") IGNORES_GATES ",'set.status.availableReplicas':2", "counts only 2"},

        {TWO_DOWN, "--others-have-data"},
        {TWO_DOWN "," CONFIRMED, NULL},
        {TWO_DOWN "," CONFIRMED ",'claims.1.metadata.name':'data-db-3','claims.1.status':{'phase':'Lost'}",
         NULL},
        {TWO_DOWN "," CONFIRMED "," FROM_ONE, NULL},
        {TWO_DOWN "," CONFIRMED "," FROM_ONE ",'pods.3.metadata.labels.role':'primary'", "db-3 is not Ready"},
        {TWO_DOWN "," CONFIRMED "," CRASHED("4"), "every other pod must be available"},
        {TWO_DOWN "," CONFIRMED ",'set.status.availableReplicas':2", "counts only 2"},
        {TWO_DOWN "," CONFIRMED "," FAILING("4"), "every other pod must be available"},
        {TWO_DOWN "," CONFIRMED ",'set.spec.replicas':4", "every other pod must be available"},
        {TWO_DOWN "," CONFIRMED ",'pods.2.status.conditions.0.status':'True'", "db-3 is not Ready"},
        {TWO_DOWN "," CONFIRMED ",'pods.3.metadata.labels.role':'primary'", "db-3 is not Ready"},
        {TWO_DOWN "," CONFIRMED ",'set.spec.updateStrategy':{}", "db-3 is not Ready"},
        {TWO_DOWN "," CONFIRMED ",'pods.3.status.conditions.0.status':'True'," FAILING("1"),
         "replace that pod first"},
        {TWO_DOWN "," CONFIRMED ",'pods.3.status.conditions.0.status':'True'," FAILING("1") "," PARALLEL,
         NULL},
        {TWO_DOWN "," CONFIRMED ",'pods.3.status.conditions.0.status':'True'," FAILING("0") "," PARALLEL,
         "db-0 is not Ready"},

        {"'claims.2." DELETED, NULL},
        {"'pods.2.spec.volumes':[]", "does not mount"},
        {"'pods.1.spec.volumes.0.persistentVolumeClaim.claimName':'data-db-2'", "db-1 mounts the PVC"},
        {"'claims.2.metadata.ownerReferences':[{'kind':'StatefulSet','name':'x','uid':'x'}]",
         "StatefulSet x"},
        {"'claims.2.metadata.ownerReferences':[{'kind':'A','name':'x','uid':'x','controller':true}]", "A x"},
        {"'claims.2.metadata.ownerReferences':[{'kind':'NeoSet','name':'db','uid':'set'}]", NULL},
        {"'claims.2.metadata.ownerReferences':[{'kind':'NeoSet','name':'x','uid':'x'}]", "NeoSet x"},
        {"'claims.2.metadata.ownerReferences':[{'kind':'A','name':'x','uid':'x'}]", NULL},
        {"'claims':[" CLAIM("0") "," CLAIM("1") "]", NULL},
        {"'claims.2.metadata.labels.app':'web'", "lacks the NeoSet's labels"},
        {"'set.spec.selector.matchLabels.tier':'a'", "--overwrite tier=a"},
        {"'set.spec.selector.matchLabels.app':1", NULL},
        {SECOND_TEMPLATE "," EXPANDED, "would be smaller"},
        {SECOND_TEMPLATE ",'claims.1." DELETED, "is being deleted too"},
        {TOO_SMALL, NULL},
        {"'set.spec.volumeClaimTemplates.0.metadata':{}", NULL},
        {NO_LABELS, NULL},
        {NO_LABELS "," MISSING, "neither a pod nor a label"},
        {NO_LABELS "," MISSING ",'claims.2." DELETED, NULL},
        {"'set.spec.volumeClaimTemplates.0.spec.volumeName':''", NULL},
        {"'set.spec.volumeClaimTemplates.0.spec.volumeName':'pv'", "no new PVC could be bound"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        CLEANUP_JSON cJSON *world = world_with(cases[i].edits);
        struct set_view set;
        CLEANUP_STANDINGS struct standings standings;
        struct replacement replacement = replacement_of(world, &set, &standings);
        CLEANUP_FREE char *refusal = replacement_refusal(&replacement);
        if (cases[i].refusal ? !refusal || !strstr(refusal, cases[i].refusal) : refusal != NULL)
            fail_msg("%s: %s", cases[i].edits, refusal ? refusal : "allowed");
    }
}

#define BUDGET(name, status)                                                                                 \
    "{'metadata':{'name':'" name "'},'spec':{'selector':{}},'status':{'desiredHealthy':2," status "}}"
#define OWN_ENTRY BUDGET("db", "'currentHealthy':2,'disruptedPods':{'db-2':'1970-01-01T00:16:00Z'}")
#define SELECTS(selector) "'budgets.0.spec.selector':" selector
#define HELD HOOK("2", "Running") ",'set.spec.updateStrategy.podDisruptionBudget':'db'"

static void only_a_pod_that_counts_as_down_is_deleted_past_its_budget(void **state)
{
    (void)state;
    static const struct {
        const char *edits;
        bool counts_as_down;
    } cases[] = {
        {HELD ",'budgets':[" OWN_ENTRY "]", true},
        {HELD ",'budgets':[" OWN_ENTRY "," BUDGET("other", "'currentHealthy':3") "]", false},
        {HELD ",'budgets':[" OWN_ENTRY "],'budgets.0.status.disruptionsAllowed':1", false},
        {HELD ",'budgets':[" OWN_ENTRY "],'budgets.0.status.currentHealthy':1", false},
        {HELD ",'budgets':[" BUDGET("db", "'currentHealthy':2") "]", false},
        {HELD ",'budgets':[" OWN_ENTRY "],'budgets.0.metadata.name':'other'", false},
        {HELD ",'budgets':[" OWN_ENTRY "],'budgets.0.spec':{}", false},
        {HELD ",'budgets':[" OWN_ENTRY "]," SELECTS("{'matchLabels':{'role':'replica'}}"), true},
        {HELD ",'budgets':[" OWN_ENTRY "]," SELECTS("{'matchLabels':{'role':'primary'}}"), false},
        {HELD ",'budgets':[" OWN_ENTRY "]," SELECTS("{'matchExpressions':[{'key':'a','operator':'Exists'}]}"),
         false},
        {HELD, false},
        {HELD ",'budgets':[" OWN_ENTRY "]," MISSING, false},
        {HELD ",'budgets':[" OWN_ENTRY "],'set.status.hooks':[]", false},
        {HELD ",'budgets':[" BUDGET("other", "'currentHealthy':3") "," OWN_ENTRY "]", false},
        {HELD ",'budgets':[{}," OWN_ENTRY "]", true},
        {"'budgets':[" OWN_ENTRY "]", false},
        {TWO_DOWN "," CONFIRMED ",'budgets':[" BUDGET("db", "'currentHealthy':1") "]", true},
        {TWO_DOWN ",'budgets':[" BUDGET("db", "'currentHealthy':1") "]", false},
        {CONFIRMED ",'budgets':[" BUDGET("db", "'currentHealthy':1") "]", false},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        CLEANUP_JSON cJSON *world = world_with(cases[i].edits);
        struct set_view set;
        CLEANUP_STANDINGS struct standings standings;
        struct replacement replacement = replacement_of(world, &set, &standings);
        if (replacement_counts_as_down(&replacement) != cases[i].counts_as_down)
            fail_msg("case %zu", i);
    }
}

static void the_new_pod_is_available_once_the_controller_agrees(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"", "available"},
        {FAILING("2"), "is not Ready"},
        {FAILING("2") ",'set.status.availableReplicas':1", "is not Ready"},
        {"'set.status.availableReplicas':2", "is not counted as available yet"}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        CLEANUP_JSON cJSON *world = world_with(cases[i][0]);
        struct set_view set;
        CLEANUP_STANDINGS struct standings standings;
        struct replacement replacement = replacement_of(world, &set, &standings);
        assert_string_equal(replacement_unavailable(&replacement) ?: "available", cases[i][1]);
    }
}

static void assert_differences(const char *edits, const char *expected)
{
    CLEANUP_JSON cJSON *world = world_with(edits), *wanted = parse(expected);
    struct set_view set;
    set_view_make(json_get(world, "set"), &set);
    CLEANUP_JSON cJSON *found =
        replacement_differences(&set, json_get(world, "set"), json_get(world, "claims"));
    CLEANUP_FREE char *found_text = json_print(found), *wanted_text = json_print(wanted);
    assert_string_equal(found_text, wanted_text);
}

#define CAPACITY(size) "'claims.2.status':{'capacity':{'storage':'" size "'}}"
#define LAST_HAS(text) "[{'name':'data-db-2','pod':'db-2','has':'" text "','template':'class slow, 4Gi'}]"

static void only_a_class_or_size_of_a_desired_pod_differs(void **state)
{
    (void)state;
    assert_differences("'claims.1.spec.resources.requests.storage':'4096Mi'", "[]");
    assert_differences("'set.spec.volumeClaimTemplates.0.spec.storageClassName':null", "[]");
    assert_differences(
        "'claims.1.spec.resources.requests.storage':'1Gi','claims.1.status':{'capacity':{'storage':'9Gi'}}",
        "[]");
    assert_differences("'claims.2.spec.storageClassName':'fast','set.spec.replicas':2", "[]");
    assert_differences(
        "'claims.1.spec.storageClassName':'fast'",
        "[{'name':'data-db-1','pod':'db-1','has':'class fast, 4Gi','template':'class slow, 4Gi'}]");
    assert_differences(
        "'claims.0.spec.resources.requests.storage':'5Gi'",
        "[{'name':'data-db-0','pod':'db-0','has':'class slow, 5Gi','template':'class slow, 4Gi'}]");
    assert_differences("'claims.0.spec.volumeAttributesClassName':'gold'", "[]");
    assert_differences("'set.spec.volumeClaimTemplates.0.spec.volumeAttributesClassName':''", "[]");
    assert_differences("'set.metadata.annotations':{'apps.neo.io/adopted-volume-sizes':'data=1Gi,data=4Gi'},"
                       "'set.spec.volumeClaimTemplates.0.spec.resources.requests.storage':'2Gi'",
                       "[]");
    assert_differences(TOO_SMALL "," CAPACITY("4Gi"), "[]");
    assert_differences(TOO_SMALL "," CAPACITY("3Gi"), LAST_HAS("class slow, 1Gi"));
    assert_differences(TOO_SMALL "," CAPACITY("4Gi") "," OLD_CLASS, LAST_HAS("class old, 1Gi"));
    assert_differences(EXPANDED "," CAPACITY("50Gi"), LAST_HAS("class slow, 50Gi"));
    assert_differences("'claims.2.metadata.annotations':{'volume.beta.kubernetes.io/storage-class':'old'}",
                       LAST_HAS("class old, 4Gi"));
    assert_differences("'claims.2.spec.storageClassName':null", LAST_HAS("4Gi"));
    assert_differences("'claims.2.spec.resources.requests.storage':'1181116006400m'",
                       LAST_HAS("class slow, 1.1Gi"));
    assert_differences("'claims.2.spec':{}", LAST_HAS("no size"));
    assert_differences("'claims':[" CLAIM("0") "],'claims.0.spec.storageClassName':null,'set.spec."
                                               "volumeClaimTemplates.0.spec.storageClassName':''",
                       "[]");
    assert_differences("'claims.2.spec':{'storageClassName':''}", LAST_HAS("no class, no size"));
}

static void another_attributes_class_needs_only_a_patch(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *world =
        world_with("'set.spec.volumeClaimTemplates.0.spec.volumeAttributesClassName':'gold','claims.0.spec."
                   "volumeAttributesClassName':'gold','claims.2.spec.storageClassName':'fast'");
    struct set_view set;
    set_view_make(json_get(world, "set"), &set);
    CLEANUP_JSON cJSON *found =
        replacement_differences(&set, json_get(world, "set"), json_get(world, "claims"));
    assert_int_equal(cJSON_GetArraySize(found), 2);
    assert_string_equal(json_str(found->child, "has"), "class slow, 4Gi, no attributes class");
    assert_true(str_starts_with(json_str(found->child, "patch"), "kubectl patch pvc data-db-1 -n "));
    assert_null(json_get(found->child->next, "patch"));
    assert_true(json_bool_or(found->child, "patch_only", false));
    assert_string_equal(json_str(found->child, "template"), "class slow, 4Gi, attributes class gold");

    json_set_item(cJSON_GetArrayItem(json_get(world, "claims"), 1), "status", parse("{'phase':'Pending'}"));
    CLEANUP_JSON cJSON *pending =
        replacement_differences(&set, json_get(world, "set"), json_get(world, "claims"));
    assert_null(json_get(pending->child, "patch"));
    assert_non_null(strstr(json_str(pending->child, "advice"), "until it is Bound"));
}

static void a_rerun_replaces_only_a_pvc_that_its_template_has_left_behind(void **state)
{
    (void)state;
    static const struct {
        const char *edits, *earlier;
        bool is_due;
    } cases[] = {
        {BOUND, "class old, 4Gi", false},
        {"", "class old, 4Gi", false},
        {TOO_SMALL, "class slow, 4Gi", true},
        {OLD_CLASS, "class slow, 4Gi", true},
        {BOUND "," OLD_CLASS, "class old, 4Gi", true},
        {BOUND "," OLD_CLASS, NULL, true},
        {BOUND "," OLD_CLASS, "class slow, 4Gi", false},
        {BOUND "," EXPANDED, "class slow, 50Gi", false},
        {BOUND "," EXPANDED "," MAY_BE_SMALLER, "class slow, 50Gi", true},
        {BOUND "," EXPANDED "," MAY_BE_SMALLER, "class slow, 4Gi", false},
        {BOUND "," EXPANDED "," MAY_BE_SMALLER, NULL, false},
        {BOUND "," MAY_BE_SMALLER, "class slow, 50Gi", false},
        {BOUND "," TOO_SMALL, "class slow, 1Gi", false},
        {BOUND "," TOO_SMALL "," MAY_BE_SMALLER, "class slow, 1Gi", false},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        CLEANUP_JSON cJSON *world = world_with(cases[i].edits);
        struct set_view set;
        set_view_make(json_get(world, "set"), &set);
        const cJSON *template = json_path(world, "set", "spec", "volumeClaimTemplates", NULL)->child;
        assert_int_equal(replacement_is_due(&set, cJSON_GetArrayItem(json_get(world, "claims"), 2), template,
                                            cases[i].earlier),
                         cases[i].is_due);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_refusal_names_its_cause),
        cmocka_unit_test(the_new_pod_is_available_once_the_controller_agrees),
        cmocka_unit_test(a_rerun_replaces_only_a_pvc_that_its_template_has_left_behind),
        cmocka_unit_test(only_a_pod_that_counts_as_down_is_deleted_past_its_budget),
        cmocka_unit_test(only_a_class_or_size_of_a_desired_pod_differs),
        cmocka_unit_test(another_attributes_class_needs_only_a_patch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
