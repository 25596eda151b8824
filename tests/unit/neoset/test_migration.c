/* SPDX-License-Identifier: Apache-2.0
 *
 * From a StatefulSet to a NeoSet and back, as objects: what is refused, what the NeoSet looks like, what goes
 * back, when the pods are quiet. */
#include "ctl/adopt/migration.h"

#include "base/time_text.h"
#include "kube/object.h"
#include "neoset/model/bodies/revision.h"
#include "volume/backup.h"
#include "volume/pods_settled.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define NOW_US (1700000000LL * US_PER_S)
#define OLD "2023-11-14T22:13:00Z"
#define YOUNG "2023-11-14T22:13:18Z" /* two seconds before */

/* text with ' for ". */
static cJSON *parse(const char *text)
{
    CLEANUP_FREE char *copy = xstrdup(text);
    for (char *at = copy; *at; at++)
        *at = *at == '\'' ? '"' : *at;
    cJSON *tree = NULL;
    if (json_parse(copy, strlen(copy), &tree, NULL) < 0)
        fail_msg("not JSON: %s", copy);
    return tree;
}

static const char whole[] =
    "{'apiVersion':'apps/"
    "v1','kind':'StatefulSet','metadata':{'name':'db','namespace':'prod','uid':'u-123456789',"
    "'resourceVersion':'7','generation':3,'creationTimestamp':'" OLD "','labels':{'app':'db',"
    "'app.kubernetes.io/instance':'x'},'annotations':{'a':'b','kubectl.kubernetes.io/"
    "last-applied-configuration':'{}'},"
    "'managedFields':[{'manager':'kubectl'}]},'spec':{'replicas':3,'selector':{'matchLabels':{'app':'db'}},"
    "'serviceName':'db','podManagementPolicy':'Parallel','minReadySeconds':4,'ordinals':{'start':2},"
    "'persistentVolumeClaimRetentionPolicy':{'whenDeleted':'Retain','whenScaled':'Delete'},'"
    "revisionHistoryLimit':5,"
    "'template':{'metadata':{'labels':{'app':'db'},'creationTimestamp':null},'spec':{'containers':[{'name':'"
    "db',"
    "'image':'mysql:8.0'}]}},'volumeClaimTemplates':[{'apiVersion':'v1','kind':'PersistentVolumeClaim','"
    "metadata':"
    "{'name':'data','creationTimestamp':null},'spec':{'accessModes':['ReadWriteOnce'],'resources':{'requests'"
    ":"
    "{'storage':'1Gi'}},'volumeMode':'Filesystem'},'status':{'phase':'Pending'}}],'updateStrategy':{'type':"
    "'RollingUpdate','rollingUpdate':{'partition':1,'maxUnavailable':2}}},'status':{'observedGeneration':3,"
    "'updateRevision':'db-1'}}";

static void the_neoset_has_all_that_the_statefulset_had_and_is_paused(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *set = parse(whole);
    CLEANUP_JSON cJSON *neoset = migration_neoset(set);
    CLEANUP_JSON cJSON *wanted = parse(
        "{'apiVersion':'apps.neo.io/"
        "v1alpha1','kind':'NeoSet','metadata':{'name':'db','namespace':'prod','labels':"
        "{'app':'db'},'annotations':{'a':'b','apps.neo.io/"
        "adopts':'u-123456789'}},'spec':{'replicas':3,'selector':"
        "{'matchLabels':{'app':'db'}},'serviceName':'db','podManagementPolicy':'Parallel','minReadySeconds':"
        "4,"
        "'ordinals':{'start':2},'persistentVolumeClaimRetentionPolicy':{'whenDeleted':'Retain','whenScaled':'"
        "Delete'},"
        "'revisionHistoryLimit':5,'template':{'metadata':{'labels':{'app':'db'}},'spec':{'containers':[{'"
        "name':'db',"
        "'image':'mysql:8.0'}]}},'volumeClaimTemplates':[{'apiVersion':'v1','kind':'PersistentVolumeClaim','"
        "metadata':"
        "{'name':'data'},'spec':{'accessModes':['ReadWriteOnce'],'resources':{'requests':{'storage':'1Gi'}},"
        "'volumeMode':'Filesystem'}}],'updateStrategy':{'type':'RollingUpdate','rollingUpdate':{'partition':"
        "1,'maxUnavailable':2},'inPlaceUpdateStrategy':{'readiness':'Ready'},'"
        "pause':true}}}");
    CLEANUP_FREE char *text = json_print_sorted(neoset);
    CLEANUP_FREE char *expected = json_print_sorted(wanted);
    assert_string_equal(text, expected);
    assert_null(migration_neoset_patch(neoset, set));
}

/* --- refusals ------------------------------------------------------------------------------------------- */

static void merge(cJSON *to, const cJSON *patch)
{
    const cJSON *member = NULL;
    cJSON_ArrayForEach (member, patch) {
        cJSON *there = json_get(to, member->string);
        if (cJSON_IsObject(member) && cJSON_IsObject(there))
            merge(there, member);
        else
            json_set_item(to, member->string, json_copy(member));
    }
}

static void what_a_neoset_has_not_is_named_with_its_path(void **state)
{
    (void)state;
    static const struct {
        const char *patch;
        const char *refusal; /* NULL: none */
    } table[] = {
        {"{}", NULL},
        {"{'spec':{'updateStrategy':{'type':'OnDelete','rollingUpdate':null}}}", NULL},
        {"{'spec':{'updateStrategy':{'type':'Recreate'}}}", "spec.updateStrategy.type: Recreate"},
        {"{'spec':{'updateStrategy':{'rollingUpdate':{'surge':1}}}}",
         "spec.updateStrategy.rollingUpdate.surge"},
        {"{'spec':{'newField':{'x':1}}}", "spec.newField: a NeoSet has no such field"},
        {"{'spec':{'newField':{}}}", NULL},
        {"{'spec':{'ordinals':[1]}}", "spec.ordinals: must be an object"},
        {"{'spec':{'newField':null}}", NULL},
        {"{'spec':{'ordinals':{'step':2}}}", "spec.ordinals.step"},
        {"{'spec':{'persistentVolumeClaimRetentionPolicy':{'whenMoved':'Delete'}}}",
         "spec.persistentVolumeClaimRetentionPolicy.whenMoved"},
        {"{'spec':{'replicas':100001}}", "spec.replicas: a NeoSet has at most 100000"},
        {"{'spec':{'template':{'metadata':{'finalizers':['a/b']}}}}", "spec.template.metadata.finalizers"},
        {"{'spec':{'volumeClaimTemplates':[{'metadata':{'name':'data','finalizers':['a/"
         "b']},'spec':{'resources':"
         "{'requests':{'storage':'1Gi'}}}}]}}",
         NULL},
        {"{'spec':{'volumeClaimTemplates':[{'metadata':{'name':'data'},'spec':{'newField':1,'resources':{'"
         "requests':"
         "{'storage':'1Gi'}}}}]}}",
         "spec.volumeClaimTemplates[data].spec.newField"},
        {"{'spec':{'volumeClaimTemplates':[{'metadata':{'name':'data'},'spec':{'resources':{'requests':{'"
         "storage':"
         "'1Gi','files':'7'}}}}]}}",
         "spec.volumeClaimTemplates[data].spec.resources.requests.files"},
        {"{'metadata':{'name':'db.one'}}", "metadata.name: db.one has a dot"},
        {"{'metadata':{'name':'a123456789012345678901234567890123456789012345678901234'}}",
         "is longer than the 52"},
        {"{'metadata':{'finalizers':['a.b/c']}}", "metadata.finalizers: a.b/c would block deletion"},
        {"{'metadata':{'ownerReferences':[{'kind':'MySQL','name':'x'}]}}", "is owned by MySQL x"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        CLEANUP_JSON cJSON *set = parse(whole);
        CLEANUP_JSON cJSON *patch = parse(table[i].patch);
        merge(set, patch);
        struct migration_list list;
        migration_refuse(set, &list);
        CLEANUP_FREE char *text = migration_list_text(&list);
        if (table[i].refusal ? list.count != 1 || !strstr(text, table[i].refusal) : list.count != 0)
            fail_msg("%s: %zu: %s", table[i].patch, list.count, text);
        migration_list_done(&list);
    }
}

static void every_offence_is_named_at_once(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *set = parse(whole);
    CLEANUP_JSON cJSON *patch = parse(
        "{'metadata':{'finalizers':['a/b']},'spec':{'one':1,'two':2,'updateStrategy':{'type':'Recreate'}}}");
    merge(set, patch);
    struct migration_list list;
    migration_refuse(set, &list);
    assert_int_equal(list.count, 4);
    migration_list_done(&list);
}

static void a_field_that_the_server_prunes_is_named(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *set = parse(whole);
    CLEANUP_JSON cJSON *sent = migration_neoset(set);
    CLEANUP_JSON cJSON *answered = json_copy(sent);
    json_add_str(json_path(answered, "spec", "template", "spec", NULL), "restartPolicy",
                 "Always"); /* a default */
    struct migration_list list;
    migration_not_kept(sent, answered, &list);
    assert_int_equal(list.count, 0);
    json_remove(json_get(answered, "spec"), "minReadySeconds");
    json_remove(json_path(answered, "spec", "volumeClaimTemplates", NULL)->child, "spec");
    migration_not_kept(sent, answered, &list);
    CLEANUP_FREE char *text = migration_list_text(&list);
    assert_non_null(strstr(text, "spec.minReadySeconds: the API server drops this field"));
    assert_non_null(strstr(text, "spec.volumeClaimTemplates[0].spec"));
    migration_list_done(&list);
}

static void the_neoset_follows_what_the_statefulset_became(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *set = parse(whole);
    CLEANUP_JSON cJSON *neoset = migration_neoset(set);
    CLEANUP_JSON cJSON *patch =
        parse("{'spec':{'replicas':5,'template':{'spec':{'containers':[{'name':'db','image':"
              "'mysql:8.1'}]}}}}");
    merge(set, patch);
    CLEANUP_JSON cJSON *body = migration_neoset_patch(neoset, set);
    assert_int_equal(cJSON_GetArraySize(json_get(body, "spec")), 2);
    assert_int_equal(json_int64_or(json_get(body, "spec"), "replicas", -1), 5);
    assert_non_null(json_path(body, "spec", "template", "spec", NULL));
}

/* --- kept, and back ------------------------------------------------------------------------------------- */

static cJSON *keep(const cJSON *set)
{
    cJSON *kept = migration_kept(set, NULL);
    /* As the server gives it back. */
    CLEANUP_FREE char *text = json_print(kept);
    json_delete(kept);
    assert_int_equal(json_parse(text, strlen(text), &kept, NULL), 0);
    return kept;
}

static void the_manifest_is_kept_whole_and_under_no_label_of_the_set(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *set = parse(whole);
    CLEANUP_JSON cJSON *neoset = migration_neoset(set);
    json_set_str(json_get(neoset, "metadata"), "uid", "n1");
    CLEANUP_JSON cJSON *kept = migration_kept(set, neoset);
    assert_string_equal(kube_object_name(kept), "db-kept-u-123456");
    const cJSON *labels = json_path(kept, "metadata", "labels", NULL);
    assert_int_equal(cJSON_GetArraySize(labels), 1);
    assert_string_equal(json_str(labels, "apps.neo.io/resize-of"), "u-123456789");
    assert_string_equal(kube_object_annotation(kept, "apps.neo.io/adopted-by"), "db");
    assert_null(kube_object_controller(kept));
    assert_true(kube_object_is_owned_by(kept, "n1"));
    CLEANUP_JSON cJSON *again = keep(set);
    assert_true(json_equal(backup_manifest(again), set));
}

static void it_is_created_again_without_what_the_server_gives(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *set = parse(whole);
    CLEANUP_JSON cJSON *patch = parse("{'metadata':{'finalizers':['orphan'],'deletionTimestamp':'" OLD "',"
                                      "'deletionGracePeriodSeconds':0}}");
    merge(set, patch);
    CLEANUP_JSON cJSON *kept = keep(set);
    CLEANUP_JSON cJSON *made = backup_recreation(kept);
    CLEANUP_JSON cJSON *wanted = parse(whole);
    static const char *const servers[] = {"uid", "resourceVersion", "generation", "creationTimestamp",
                                          "managedFields"};
    for (size_t i = 0; i < ARRAY_SIZE(servers); i++)
        json_remove(json_get(wanted, "metadata"), servers[i]);
    json_remove(wanted, "status");
    CLEANUP_FREE char *text = json_print_sorted(made);
    CLEANUP_FREE char *expected = json_print_sorted(wanted);
    assert_string_equal(text, expected);
}

static void change(cJSON *object, const char *text)
{
    CLEANUP_JSON cJSON *patch = parse(text);
    merge(object, patch);
}

/* Frees actual. */
static void expect_patch(cJSON *actual, const char *text)
{
    CLEANUP_JSON cJSON *wanted = parse(text);
    assert_non_null(actual);
    CLEANUP_FREE char *is = json_print_sorted(actual), *expected = json_print_sorted(wanted);
    json_delete(actual);
    assert_string_equal(is, expected);
}

static void expect_member(const cJSON *set, const char *key, const char *text)
{
    expect_patch(json_copy(json_path(set, "spec", key, NULL)), text);
}

static void replicas_and_grown_claims_go_back_with_it(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *set = parse(whole);
    CLEANUP_JSON cJSON *neoset = migration_neoset(set);
    json_set_item(json_get(neoset, "spec"), "replicas", json_new_int64(0));
    json_set_str(json_path(json_path(neoset, "spec", "volumeClaimTemplates", NULL)->child, "spec",
                           "resources", "requests", NULL),
                 "storage", "2Gi");
    CLEANUP_JSON cJSON *made = migration_statefulset(neoset, set);
    assert_int_equal(json_int64_or(json_get(made, "spec"), "replicas", -1), 0);
    const cJSON *claim = json_path(made, "spec", "volumeClaimTemplates", NULL)->child;
    assert_string_equal(json_path_str(claim, "spec", "resources", "requests", "storage", NULL), "2Gi");
}

/* The server leaves the field out of a set that asks for no volumes. */
static void a_set_without_volumes_goes_back_too(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *set = parse(whole);
    json_remove(json_get(set, "spec"), "volumeClaimTemplates");
    CLEANUP_JSON cJSON *neoset = migration_neoset(set);
    CLEANUP_JSON cJSON *made = migration_statefulset(neoset, set);
    assert_int_equal(cJSON_GetArraySize(json_path(made, "spec", "volumeClaimTemplates", NULL)), 0);
}

static void the_statefulset_has_the_current_template_and_ordinals(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *set = parse(whole);
    CLEANUP_JSON cJSON *neoset = migration_neoset(set);
    change(neoset, "{'spec':{'ordinals':{'start':7},'template':{'spec':{'containers':[{'name':'db','image':"
                   "'mysql:8.1'}]}}}}");
    CLEANUP_JSON cJSON *made = migration_statefulset(neoset, set);
    expect_member(made, "ordinals", "{'start':7}");
    expect_member(
        made, "template",
        "{'metadata':{'labels':{'app':'db'}},'spec':{'containers':[{'name':'db','image':'mysql:8.1'}]}}");
    assert_string_equal(kube_object_label(made, "app.kubernetes.io/instance"), "x");
    assert_null(kube_object_annotation(made, "apps.neo.io/adopts"));
}

static void what_only_a_neoset_has_is_left_out_and_named(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *neoset = parse(
        "{'kind':'NeoSet','metadata':{'name':'db','namespace':'prod','annotations':{'helm.sh/"
        "resource-policy':"
        "'keep'}},'spec':{'hooks':{'afterUpdate':{'template':{}}},'updateStrategy':{'type':'InPlace','pause':"
        "true,'order':['cache','db'],"
        "'maxUnavailable':'50%','podDisruptionBudget':'db','primary':{'update':'Last'}},'template':{'spec':{"
        "'readinessGates':[{'conditionType':'" NEOSET_GATE "'},{'conditionType':'a.b/c'}]}}}}");
    CLEANUP_JSON cJSON *made = migration_statefulset(neoset, NULL);
    expect_patch(
        json_copy(json_get(made, "spec")),
        "{'updateStrategy':{'type':'RollingUpdate','rollingUpdate':{'partition':0}},'template':{'spec':{"
        "'readinessGates':[{'conditionType':'a.b/c'}]}},'volumeClaimTemplates':[]}");
    assert_string_equal(kube_object_annotation(made, "helm.sh/resource-policy"), "keep");
    struct migration_list lost;
    migration_lost_on_return(neoset, made, &lost);
    CLEANUP_FREE char *text = migration_list_text(&lost);
    migration_list_done(&lost);
    assert_string_equal(text, "spec.hooks.afterUpdate; spec.updateStrategy.primary; "
                              "spec.updateStrategy.podDisruptionBudget; spec.updateStrategy.order; "
                              "spec.updateStrategy.pause; "
                              "spec.updateStrategy.maxUnavailable; the template's readiness gate " NEOSET_GATE
                              ": remove it from your manifest too");
}

static void the_last_applied_configuration_becomes_that_of_a_statefulset(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *neoset = parse("{'metadata':{'name':'db','annotations':{}},'spec':{'template':{}}}");
    json_set_str(json_path(neoset, "metadata", "annotations", NULL), MIGRATION_LAST_APPLIED,
                 "{\"kind\":\"NeoSet\",\"spec\":{\"hooks\":{},\"newVolumesMayBeSmaller\":true,"
                 "\"updateStrategy\":{\"partition\":1}}}");
    CLEANUP_JSON cJSON *made = migration_statefulset(neoset, NULL);
    expect_patch(
        parse(kube_object_annotation(made, MIGRATION_LAST_APPLIED)),
        "{'apiVersion':'apps/v1','kind':'StatefulSet','spec':{'updateStrategy':{'type':'RollingUpdate',"
        "'rollingUpdate':{'partition':1}}}}");
}

static void a_neoset_that_would_not_stay_deleted_is_refused(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *neoset =
        parse("{'metadata':{'finalizers':['a.b/c'],'ownerReferences':[{'kind':'Operator','name':'boss'}]}}");
    struct migration_list list;
    migration_refuse_return(neoset, &list);
    CLEANUP_FREE char *text = migration_list_text(&list);
    migration_list_done(&list);
    assert_string_equal(text, "metadata.ownerReferences: the NeoSet is owned by Operator boss, which would "
                              "recreate it; metadata.finalizers: a.b/c would block deletion of the NeoSet");
}

/* --- revisions ------------------------------------------------------------------------------------------ */

static void revisions_are_known_by_what_they_mean_and_by_their_names(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *set = parse(whole);
    CLEANUP_JSON cJSON *neoset = migration_neoset(set);
    struct intern *pool = intern_make();
    struct cached_set *fact = cached_set_make(pool, neoset);
    CLEANUP_FREE char *name = revision_name("db", fact->template_digest, 0);
    CLEANUP_FREE char *collided = revision_name("db", fact->template_digest, 3);
    cached_set_free(fact);
    intern_free(pool);
    CLEANUP_JSON cJSON *revision = parse(
        "{'metadata':{'name':'db-5687fcdc5b'},'data':{'spec':{'template':{'$patch':'replace','metadata':"
        "{'creationTimestamp':null,'labels':{'app':'db'}},'spec':{'containers':[{'image':'mysql:8.0','name':'"
        "db'}"
        "],'restartPolicy':'Always'}}}}}");
    assert_true(migration_means(revision, neoset));
    assert_false(migration_is_left_over(revision, "db"));
    json_set_str(json_get(revision, "metadata"), "name", name);
    assert_true(migration_is_left_over(revision, "db"));
    assert_false(migration_is_left_over(revision, "other"));
    json_set_str(json_get(revision, "metadata"), "name", collided);
    assert_true(migration_is_left_over(revision, "db"));
    CLEANUP_JSON cJSON *owned = parse("[{'kind':'StatefulSet','uid':'s','controller':true}]");
    json_set_item(json_get(revision, "metadata"), "ownerReferences", json_copy(owned));
    assert_false(migration_is_left_over(revision, "db"));
    json_set_str(json_path(revision, "data", "spec", "template", "spec", "containers", NULL)->child, "image",
                 "x");
    assert_false(migration_means(revision, neoset));
}

/* --- quiet ---------------------------------------------------------------------------------------------- */

#define POD(name, more, created, ready)                                                                      \
    "{'metadata':{'name':'" name "','creationTimestamp':'" created                                           \
    "','labels':{'controller-revision-hash':'db-1'},"                                                        \
    "'ownerReferences':[{'uid':'u-123456789','controller':true}]" more                                       \
    "},'status':{'conditions':[{'type':'Ready',"                                                             \
    "'status':'" ready "'}]}}"
#define PODS_2 POD("db-2", "", OLD, "True") "," POD("db-3", "", OLD, "True")

static void pods_are_quiet_when_all_are_there_old_ready_and_of_one_revision(void **state)
{
    (void)state;
    static const struct {
        const char *pods, *patch, *phrase;
    } table[] = {
        {"[" PODS_2 "," POD("db-4", "", OLD, "True") "]", "{}", NULL},
        {"[" PODS_2 "]", "{}", "2 of 3 pods exist"},
        {"[" PODS_2 "]", "{'spec':{'replicas':2}}", NULL},
        {"[]", "{'spec':{'replicas':0}}", NULL},
        {"[" PODS_2 "," POD("db-4", ",'deletionTimestamp':'x'", OLD, "True") "]", "{}",
         "db-4 is terminating"},
        {"[" PODS_2 "," POD("db-4", "", OLD, "False") "]", "{}", "db-4 is not ready"},
        {"[" PODS_2 "," POD("db-4", "", YOUNG, "True") "]", "{}", "db-4 is less than five seconds old"},
        {"[" PODS_2 "," POD("db-4", "", OLD, "True") "]", "{'status':{'updateRevision':'db-2'}}",
         "db-2 runs db-1, not db-2"},
        {"[" PODS_2 "," POD("db-4", "", OLD, "True") "]", "{'metadata':{'generation':4}}",
         "the controller has not observed the latest generation of the StatefulSet yet"},
        {"[" PODS_2 ",{'metadata':{'name':'db-4','creationTimestamp':'" OLD "'}}]", "{}",
         "2 of 3 pods exist"},
        {"[" PODS_2 "," POD("db-4", "", OLD, "True") "," POD("db-5", "", OLD, "True") "]", "{}",
         "4 of 3 pods exist"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        CLEANUP_JSON cJSON *set = parse(whole);
        CLEANUP_JSON cJSON *patch = parse(table[i].patch);
        CLEANUP_JSON cJSON *pods = parse(table[i].pods);
        merge(set, patch);
        CLEANUP_FREE char *phrase = pods_unsettled_phrase(
            &(struct pods_settled_input){.set = set,
                                         .pods = pods,
                                         .revision = json_path_str(set, "status", "updateRevision", NULL),
                                         .now_us = NOW_US});
        if (table[i].phrase ? !phrase || !strstr(phrase, table[i].phrase) : phrase != NULL)
            fail_msg("%zu: %s", i, phrase ? phrase : "quiet");
    }
}

/* Claims that a person has asked to be retained must not go with the StatefulSet, which had said Delete. */
static void policies_that_were_changed_go_back_with_it(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *set =
        parse("{'spec':{'minReadySeconds':4,'updateStrategy':{'type':'RollingUpdate'},"
              "'persistentVolumeClaimRetentionPolicy':{'whenDeleted':'Delete','whenScaled':'Delete'}}}");
    CLEANUP_JSON cJSON *neoset =
        parse("{'metadata':{'name':'db'},'spec':{'template':{},'revisionHistoryLimit':3,'podManagementPolicy'"
              ":'Parallel',"
              "'updateStrategy':{'type':'InPlace','partition':2,'maxUnavailable':1},"
              "'persistentVolumeClaimRetentionPolicy':{'whenDeleted':'Retain','whenScaled':'Delete'}}}");
    CLEANUP_JSON cJSON *made = migration_statefulset(neoset, set);
    expect_patch(
        json_copy(json_get(made, "spec")),
        "{'template':{},'volumeClaimTemplates':[],'revisionHistoryLimit':3,'podManagementPolicy':'Parallel',"
        "'updateStrategy':{'type':'RollingUpdate','rollingUpdate':{'partition':2}},"
        "'persistentVolumeClaimRetentionPolicy':{'whenDeleted':'Retain','whenScaled':'Delete'}}");
}

/* The server leaves out what is 0. */
static void what_is_taken_off_a_set_on_its_way_out_stays_off(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *set = parse(whole);
    CLEANUP_JSON cJSON *kept = keep(set);
    cJSON *spec = json_get(set, "spec");
    json_remove(spec, "minReadySeconds");
    json_remove(spec, "ordinals");
    json_set_item(spec, "revisionHistoryLimit", json_new_int64(2));
    CLEANUP_FREE char *changes = backup_changes_text(kept, set);
    json_set_str(json_path(kept, "metadata", "annotations", NULL), BACKUP_RETURN, changes);
    CLEANUP_JSON cJSON *made = backup_recreation(kept);
    assert_true(json_equal(json_get(made, "spec"), spec));
}

static void expect_strategy(const cJSON *neoset, const cJSON *adopted, const char *text)
{
    CLEANUP_JSON cJSON *made = migration_statefulset(neoset, adopted);
    expect_member(made, "updateStrategy", text);
}

static void the_strategy_carries_over_in_both_directions(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *set = parse(whole);
    CLEANUP_JSON cJSON *neoset = migration_neoset(set);
    change(set, "{'spec':{'updateStrategy':{'rollingUpdate':{'partition':0,'maxUnavailable':1}}}}");
    expect_patch(migration_neoset_patch(neoset, set),
                 "{'spec':{'updateStrategy':{'rollingUpdate':{'partition':null,'maxUnavailable':null}}}}");
    change(set, "{'spec':{'updateStrategy':{'type':'OnDelete','rollingUpdate':null}}}");
    expect_strategy(neoset, set, "{'type':'RollingUpdate','rollingUpdate':{'partition':1}}");
    CLEANUP_JSON cJSON *on_delete = migration_neoset(set), *rolling = parse(whole);
    expect_strategy(on_delete, rolling, "{'type':'OnDelete'}");
    json_set_item(json_get(neoset, "spec"), "updateStrategy",
                  parse("{'partition':2,'rollingUpdate':{'partition':null}}"));
    expect_strategy(neoset, rolling,
                    "{'type':'RollingUpdate','rollingUpdate':{'partition':2,'maxUnavailable':2}}");
}

static void a_round_trip_gives_back_each_strategy(void **state)
{
    (void)state;
    static const char *const strategies[] = {
        "{'type':'OnDelete'}",
        "{'type':'RollingUpdate'}",
        "{'type':'RollingUpdate','rollingUpdate':{'partition':0}}",
        "{'type':'RollingUpdate','rollingUpdate':{'partition':0,'maxUnavailable':1}}",
        "{'type':'RollingUpdate','rollingUpdate':{'partition':2,'maxUnavailable':'50%'}}",
    };
    for (size_t i = 0; i < ARRAY_SIZE(strategies); i++) {
        CLEANUP_JSON cJSON *set = parse(whole);
        json_set_item(json_get(set, "spec"), "updateStrategy", parse(strategies[i]));
        CLEANUP_JSON cJSON *neoset = migration_neoset(set);
        expect_strategy(neoset, set, strategies[i]);
    }
}

static void the_instance_label_is_copied_for_helm_but_not_for_argo_cd(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *set = parse(whole);
    change(set, "{'metadata':{'annotations':{'meta.helm.sh/release-name':'x'}}}");
    CLEANUP_JSON cJSON *of_helm = migration_neoset(set);
    assert_string_equal(kube_object_label(of_helm, "app.kubernetes.io/instance"), "x");
    change(set, "{'metadata':{'managedFields':[{'manager':'argocd-controller'}]}}");
    CLEANUP_JSON cJSON *of_argo = migration_neoset(set);
    assert_null(kube_object_label(of_argo, "app.kubernetes.io/instance"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_neoset_has_all_that_the_statefulset_had_and_is_paused),
        cmocka_unit_test(what_a_neoset_has_not_is_named_with_its_path),
        cmocka_unit_test(every_offence_is_named_at_once),
        cmocka_unit_test(a_field_that_the_server_prunes_is_named),
        cmocka_unit_test(the_neoset_follows_what_the_statefulset_became),
        cmocka_unit_test(the_manifest_is_kept_whole_and_under_no_label_of_the_set),
        cmocka_unit_test(it_is_created_again_without_what_the_server_gives),
        cmocka_unit_test(replicas_and_grown_claims_go_back_with_it),
        cmocka_unit_test(a_set_without_volumes_goes_back_too),
        cmocka_unit_test(the_statefulset_has_the_current_template_and_ordinals),
        cmocka_unit_test(what_only_a_neoset_has_is_left_out_and_named),
        cmocka_unit_test(the_last_applied_configuration_becomes_that_of_a_statefulset),
        cmocka_unit_test(a_neoset_that_would_not_stay_deleted_is_refused),
        cmocka_unit_test(revisions_are_known_by_what_they_mean_and_by_their_names),
        cmocka_unit_test(pods_are_quiet_when_all_are_there_old_ready_and_of_one_revision),
        cmocka_unit_test(policies_that_were_changed_go_back_with_it),
        cmocka_unit_test(the_strategy_carries_over_in_both_directions),
        cmocka_unit_test(a_round_trip_gives_back_each_strategy),
        cmocka_unit_test(the_instance_label_is_copied_for_helm_but_not_for_argo_cd),
        cmocka_unit_test(what_is_taken_off_a_set_on_its_way_out_stays_off),
    };
    return cmocka_run_group_tests_name("migration", tests, NULL, NULL);
}
