/* SPDX-License-Identifier: Apache-2.0
 *
 * Converge as a plan: the claims, how they grow, and how they are led back from what cannot be. */
#include "converge_scene.h"

#include "volume/decide/quota.h"
#include "volume/survey.h"

/* --- claims --------------------------------------------------------------------------------------------- */

static void an_admission_rule_that_rejects_a_size_is_named(void **state)
{
    static const struct {
        const char *message, *named;
    } table[] = {
        {"ValidatingAdmissionPolicy 'cap' with binding 'b' denied request: too large",
         "denied by ValidatingAdmissionPolicy cap"},
        {"admission webhook \\\"cap.example\\\" denied the request: too large",
         "denied by admission webhook cap.example"},
    };
    struct scene *scene = *state;
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        begin_desired(scene);
        look(scene);
        prove(scene);
        expect(scene, CONVERGE_CHECK_CLAIM);
        CLEANUP_FREE char *status =
            xasprintf("{\"kind\":\"Status\",\"reason\":\"Forbidden\",\"code\":403,\"message\":\"%s\"}",
                      table[i].message);
        answer(scene, 403, status);
        expect_end(scene, ERROR_FAILED, "from 1Gi to 2Gi: an admission rule rejects it: 403");
        expect_phrase(scene, table[i].named);
        converge_free(STEAL(scene->converge));
    }
}

static void a_claim_that_may_not_grow_is_asked_why(void **state)
{
    static const struct {
        int same, more;
        bool knows_classes;
        enum error_code code;
        const char *words;
    } table[] = {
        {403, 403, true, ERROR_FORBIDDEN, "you need the RBAC permission `patch persistentvolumeclaims`"},
        {200, 403, true, ERROR_FAILED, "exceeds a ResourceQuota or LimitRange"},
        {200, 403, false, ERROR_FAILED, "its StorageClass does not allow expansion, or a ResourceQuota"},
        {200, 200, true, ERROR_FAILED, "exceeds a ResourceQuota or LimitRange"},
    };
    struct scene *scene = *state;
    cJSON *classes = scene->classes;
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        scene->classes = table[i].knows_classes ? classes : NULL;
        begin_desired(scene);
        look(scene);
        prove(scene);
        expect(scene, CONVERGE_CHECK_CLAIM);
        refuse(scene, 403, "Forbidden", "");
        expect(scene, CONVERGE_CHECK_CLAIM);
        assert_string_equal(
            json_path_str(scene->turn.ask.body, "spec", "resources", "requests", "storage", NULL), "1Gi");
        table[i].same == 200 ? agree(scene) : refuse(scene, 403, "Forbidden", "");
        assert_string_equal(
            json_path_str(scene->turn.ask.body, "spec", "resources", "requests", "storage", NULL),
            "1073741825");
        table[i].more == 200 ? agree(scene) : refuse(scene, 403, "Forbidden", "");
        expect_end(scene, table[i].code, table[i].words);
        expect_phrase(scene, "data-db-0");
        assert_false(converge_has_written(scene->converge));
        converge_free(STEAL(scene->converge));
    }
    scene->classes = classes;
}

static void expect_spec(const cJSON *body, const char *text)
{
    CLEANUP_JSON cJSON *wanted = parse(text);
    CLEANUP_FREE char *is = json_print_sorted(json_get(body, "spec"));
    CLEANUP_FREE char *is_to_be = json_print_sorted(wanted);
    assert_string_equal(is, is_to_be);
}

/* Report 10: a server refuses whatever else of a claim's spec would change, a volumeName that a manifest
 * lacks. */
static void of_a_claim_only_the_request_is_written(void **state)
{
    static const char request[] = "{'resources':{'requests':{'storage':'2Gi'}}}";
    struct scene *scene = *state;
    begin_desired(scene);
    look(scene);
    prove(scene);
    expect(scene, CONVERGE_CHECK_CLAIM);
    assert_string_equal(scene->turn.ask.method, "PATCH");
    expect_spec(scene->turn.ask.body, request);
    agree(scene);
    agree(scene);
    expect(scene, CONVERGE_EXPAND);
    expect_spec(scene->turn.step->body, request);
}

/* Report 29: "waiting for a pod to be restarted" is said of every healthy growth, and no reason to wait. */
static void a_file_system_that_is_to_be_resized_holds_up_nothing(void **state)
{
    struct scene *scene = *state;
    grow_all(scene);
    for (cJSON *claim = scene->claims->child; claim; claim = claim->next)
        change(claim, "{'status':{'conditions':[{'type':'FileSystemResizePending','status':'True'}]}}");
    look(scene);
    prove(scene);
    expect(scene, CONVERGE_BACK_UP);
}

/* Report 28: nobody resizes, and that holds up nothing for ever. */
static void the_first_claim_of_a_class_is_looked_at_alone(void **state)
{
    struct scene *scene = *state;
    begin_desired(scene);
    look(scene);
    prove(scene);
    agree(scene);
    agree(scene);
    expect(scene, CONVERGE_EXPAND);
    assert_string_equal(scene->turn.step->uid, "c-data-db-0");
    assert_string_equal(scene->turn.step->version, "4");
    apply(scene);
    cJSON *claim = named(scene->claims, "data-db-0");
    change(claim, "{'status':{'allocatedResources':null,'allocatedResourceStatuses':null}}");
    look(scene);
    expect(scene, CONVERGE_READ);
    expect_phrase(scene, "the storage driver has not started the expansion yet");
    scene->boot_us += 29 * US_PER_S;
    look(scene);
    expect(scene, CONVERGE_READ);
    /* Nobody says anything: it goes on after thirty seconds. */
    scene->boot_us += 2 * US_PER_S;
    look(scene);
    expect(scene, CONVERGE_EXPAND);
    assert_string_equal(scene->turn.step->name, "data-db-1");
}

/* Proven, probed, and the first of its claims was asked for. */
static void grow_first(struct scene *scene)
{
    begin_desired(scene);
    look(scene);
    prove(scene);
    agree(scene);
    agree(scene);
    apply(scene);
}

/* Two commands that want different sizes would answer each other for ever. */
static void a_claim_that_somebody_sets_to_another_size_is_left_alone(void **state)
{
    struct scene *scene = *state;
    grow_all(scene);
    cJSON *claim = named(scene->claims, "data-db-0");
    change(claim, "{'spec':{'resources':{'requests':{'storage':'1536Mi'}}}}");
    look(scene);
    expect_end(scene, ERROR_FAILED,
               "PVC data-db-0 has a competing writer: this resize requested 2Gi, and another client then "
               "changed the request to 1536Mi");
}

static void a_claim_that_was_made_anew_is_another_one(void **state)
{
    struct scene *scene = *state;
    grow_all(scene);
    change(named(scene->claims, "data-db-0"),
           "{'metadata':{'uid':'another'},'spec':{'resources':{'requests':{'storage':'1Gi'}}}}");
    look(scene);
    expect(scene, CONVERGE_EXPAND);
    assert_string_equal(scene->turn.step->name, "data-db-0");
}

/* A run that was broken off has asked for one, and nobody has answered: the next run waits for that one, and
 * takes no other for the first. */
static void what_an_earlier_run_asked_for_is_the_first_of_its_class_still(void **state)
{
    struct scene *scene = *state;
    grow_first(scene);
    change(named(scene->claims, "data-db-0"),
           "{'status':{'allocatedResources':null,'allocatedResourceStatuses':null}}");
    for (int run = 0; run < 3; run++) {
        converge_free(STEAL(scene->converge));
        begin_desired(scene);
        look(scene);
        expect(scene, CONVERGE_READ);
        expect_phrase(scene, "PVC data-db-0, the first of its StorageClass");
        scene->boot_us += 29 * US_PER_S;
        look(scene);
        expect(scene, CONVERGE_READ);
    }
    /* What it answers to this run is believed at once. */
    change(named(scene->claims, "data-db-0"),
           "{'status':{'allocatedResourceStatuses':{'storage':'ControllerResizeInfeasible'},"
           "'allocatedResources':{'storage':'2Gi'}}}");
    look(scene);
    expect_end(scene, ERROR_FAILED, "infeasible: PVC data-db-0 requests 2Gi and has 1Gi");
    assert_string_equal(growth_request(named(scene->claims, "data-db-1")), "1Gi");
}

static void nothing_is_written_while_the_driver_retries(void **state)
{
    struct scene *scene = *state;
    grow_first(scene);
    cJSON *claim = named(scene->claims, "data-db-0");
    change(claim, "{'status':{'allocatedResourceStatuses':{'storage':'ControllerResizeInProgress'},"
                  "'conditions':[{'type':'ControllerResizeError','status':'True','message':'throttled'}]}}");
    for (int minute = 0; minute < 5; minute++) {
        scene->boot_us += 60 * US_PER_S;
        look(scene);
        expect(scene, CONVERGE_READ);
        expect_phrase(scene, "will retry; driver message: throttled");
    }
    change(claim, "{'status':{'allocatedResourceStatuses':{'storage':'NodeResizePending'}}}");
    look(scene);
    expect(scene, CONVERGE_EXPAND);
}

/* Acceptance 19. */
static void a_size_that_is_infeasible_stops_it_before_the_set_is_touched(void **state)
{
    struct scene *scene = *state;
    grow_first(scene);
    change(named(scene->claims, "data-db-0"),
           "{'status':{'allocatedResourceStatuses':{'storage':'ControllerResizeInfeasible'}}}");
    look(scene);
    expect_end(scene, ERROR_FAILED, "infeasible: PVC data-db-0 requests 2Gi and has 1Gi");
    expect_phrase(scene, "neosetctl resize recover");
    /* Also when it is begun anew. */
    converge_free(STEAL(scene->converge));
    begin_desired(scene);
    look(scene);
    expect_end(scene, ERROR_FAILED, "infeasible");
    assert_false(converge_has_written(scene->converge));
}

static void a_growth_that_is_refused_leaves_the_others_grown(void **state)
{
    struct scene *scene = *state;
    grow_first(scene);
    look(scene);
    expect(scene, CONVERGE_EXPAND);
    tell(scene, JOURNAL_REJECTED);
    expect_end(scene, ERROR_FAILED,
               "PVC data-db-1 cannot be expanded from 1Gi to 2Gi although its dry run passed");
    expect_phrase(scene, "PVCs already patched keep their new request");
}

/* Claims that were grown already, by an earlier run or by a person, are left alone. Report 38. */
static void grown_claims_are_not_grown_again(void **state)
{
    struct scene *scene = *state;
    change(named(scene->claims, "data-db-0"),
           "{'spec':{'resources':{'requests':{'storage':'2Gi'}}},'status':{"
           "'capacity':{'storage':'2Gi'}}}");
    change(named(scene->claims, "data-db-1"),
           "{'spec':{'resources':{'requests':{'storage':'3Gi'}}},'status':{"
           "'capacity':{'storage':'3Gi'}}}");
    begin_desired(scene);
    look(scene);
    prove(scene);
    look(scene);
    prove(scene);
    expect(scene, CONVERGE_BACK_UP);
}

/* Also not those that were made while all that was asked: they are judged by what is there then. */
static void pods_that_came_during_the_proof_are_seen(void **state)
{
    struct scene *scene = *state;
    for (cJSON *claim = scene->claims->child; claim; claim = claim->next)
        change(claim, "{'spec':{'resources':{'requests':{'storage':'2Gi'}}},'status':{'capacity':{'storage':"
                      "'2Gi'}}}");
    begin_desired(scene);
    look(scene);
    prove(scene);
    expect(scene, CONVERGE_READ);
    change(named(scene->pods, "db-1"), "{'metadata':{'creationTimestamp':'" YOUNG "'}}");
    look(scene);
    expect(scene, CONVERGE_READ);
    expect_phrase(scene, "db-1");
}

/* Each dry run would pass. */
static void a_quota_with_scopes_counts_the_pvcs_of_its_attributes_classes(void **state)
{
    (void)state;
    static const struct {
        const char *scope, *operation, *claim;
        bool counts;
    } table[] = {
        {"VolumeAttributesClass", "In", "{'spec':{'volumeAttributesClassName':'fast'}}", true},
        {"VolumeAttributesClass", "In", "{'spec':{'volumeAttributesClassName':'slow'}}", false},
        {"VolumeAttributesClass", "In",
         "{'spec':{'volumeAttributesClassName':'slow'},'status':{'currentVolumeAttributesClassName':'fast'}}",
         true},
        {"VolumeAttributesClass", "NotIn", "{'spec':{'volumeAttributesClassName':'fast'}}", false},
        {"VolumeAttributesClass", "NotIn", "{}", true},
        {"VolumeAttributesClass", "Exists", "{'spec':{'volumeAttributesClassName':'slow'}}", true},
        {"VolumeAttributesClass", "Exists", "{}", false},
        {"PriorityClass", "NotIn", "{}", false},
    };
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        CLEANUP_FREE char *text =
            xasprintf("[{'metadata':{'name':'q'},'spec':{'scopeSelector':{'matchExpressions':[{'scopeName':'%"
                      "s','operator':'%s','values':['fast']}]}},'status':{'hard':{'requests.storage':'1'},'"
                      "used':{'requests.storage':'1'}}}]",
                      table[i].scope, table[i].operation);
        CLEANUP_JSON cJSON *quotas = parse(text), *claim = parse(table[i].claim);
        CLEANUP_FREE char *attributes = volume_attributes_of(claim);
        struct volume_item item = {.attributes = attributes, .to_size.nano = 1};
        CLEANUP_FREE char *shortage = quota_shortage(quotas, &(struct volume_items){&item, 1});
        if ((shortage != NULL) != table[i].counts)
            fail_msg("case %zu", i);
    }
}

static void quotas_are_asked_for_the_sum(void **state)
{
    static const struct {
        const char *quota, *words; /* NULL: there is room */
    } table[] = {
        {"{'requests.storage':'3Gi'},'used':{'requests.storage':'2Gi'}",
         "ResourceQuota q has 1Gi of requests.storage left"},
        {"{'requests.storage':'3G'},'used':{'requests.storage':'2Gi'}",
         "has 0.79Gi of requests.storage left, but the PVCs need 2Gi more: raise the quota and rerun the "
         "command"},
        {"{'requests.storage':'4Gi'},'used':{'requests.storage':'2Gi'}", NULL},
        {"{'std.storageclass.storage.k8s.io/requests.storage':'3Gi'},'used':{"
         "'std.storageclass.storage.k8s.io/requests.storage':'2Gi'}",
         "the PVCs need 2Gi more"},
        {"{'other.storageclass.storage.k8s.io/requests.storage':'0'},'used':{"
         "'other.storageclass.storage.k8s.io/requests.storage':'0'}",
         NULL},
        {"{'count/pods':'0'},'used':{'count/pods':'0'}", NULL},
    };
    struct scene *scene = *state;
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        CLEANUP_FREE char *text =
            xasprintf("[{'metadata':{'name':'q'},'status':{'hard':%s}}]", table[i].quota);
        json_delete(scene->quotas);
        scene->quotas = parse(text);
        begin_desired(scene);
        look(scene);
        prove(scene);
        agree(scene);
        agree(scene);
        if (table[i].words)
            expect_end(scene, ERROR_FAILED, table[i].words);
        else
            expect(scene, CONVERGE_EXPAND);
        assert_false(converge_has_written(scene->converge));
        converge_free(STEAL(scene->converge));
    }
}

/* --- the way back --------------------------------------------------------------------------------------- */

/* 10Gi cannot be; the set and one claim ask for it. */
static void fail_to_grow(struct scene *scene)
{
    set_size(scene->set, "10Gi");
    change(named(scene->claims, "data-db-0"),
           "{'spec':{'resources':{'requests':{'storage':'10Gi'}}},'status':{'allocatedResources':{'storage':'"
           "10Gi'},"
           "'allocatedResourceStatuses':{'storage':'ControllerResizeInfeasible'}}}");
}

static void back_from_what_cannot_be_claims_are_lowered_above_what_they_have(void **state)
{
    struct scene *scene = *state;
    fail_to_grow(scene);
    set_size(scene->desired, "3Gi");
    begin_desired(scene);
    look(scene);
    expect_end(scene, ERROR_REFUSED, "recover");
    converge_free(STEAL(scene->converge));
    begin(scene, (struct converge_options){.desired = scene->desired, .goal.recovers = true});
    look(scene);
    prove(scene);
    while (scene->turn.stage == CONVERGE_CHECK_CLAIM)
        agree(scene);
    expect(scene, CONVERGE_EXPAND);
    assert_string_equal(scene->turn.step->name, "data-db-0");
    assert_string_equal(
        json_path_str(scene->turn.step->body, "spec", "resources", "requests", "storage", NULL), "3Gi");
    merge(named(scene->claims, "data-db-0"), scene->turn.step->body);
    change(named(scene->claims, "data-db-0"),
           "{'status':{'allocatedResources':{'storage':'3Gi'},"
           "'allocatedResourceStatuses':{'storage':'NodeResizePending'}}}");
    tell(scene, JOURNAL_APPLIED);
    look(scene);
    expect(scene, CONVERGE_EXPAND);
    assert_string_equal(scene->turn.step->name, "data-db-1");
    merge(named(scene->claims, "data-db-1"), scene->turn.step->body);
    tell(scene, JOURNAL_APPLIED);
    look(scene);
    prove(scene);
    expect(scene, CONVERGE_BACK_UP);
    apply(scene);
    apply(scene);
    set_goes(scene);
    look(scene);
    expect(scene, CONVERGE_RECREATE);
    assert_string_equal(
        json_path_str(json_path(scene->turn.step->body, "spec", "volumeClaimTemplates", NULL)->child, "spec",
                      "resources", "requests", "storage", NULL),
        "3Gi");
}

static void correct_typo_of(struct scene *scene, const char *manager)
{
    CLEANUP_FREE char *patch = xasprintf(
        "{'metadata':{'managedFields':[{'manager':'%s','operation':'Update','fieldsV1':{'f:spec':{'f:"
        "resources':{'f:requests':{'f:storage':{}}}}}}]},'spec':{'resources':{'requests':{'storage':'200Gi'}}"
        "},'status':{'conditions':[{'type':'ControllerResizeError','status':'True'}]}}",
        manager);
    change(named(scene->claims, "data-db-1"), patch);
    begin_desired(scene);
    look(scene);
}

static void expect_lowering(struct scene *scene, const char *manager)
{
    correct_typo_of(scene, manager);
    prove(scene);
    while (scene->turn.stage == CONVERGE_CHECK_CLAIM)
        agree(scene);
    expect(scene, CONVERGE_EXPAND);
    assert_string_equal(scene->turn.step->reason, "PVC data-db-1: 200Gi -> 2Gi");
}

static void our_unmet_request_is_lowered_before_another_pvc_is_expanded(void **state)
{
    expect_lowering(*state, "neosetctl");
}

static void so_is_that_of_our_job(void **state)
{
    expect_lowering(*state, "sts-volume-resize");
}

static void the_unmet_request_of_another_client_is_only_named(void **state)
{
    struct scene *scene = *state;
    correct_typo_of(scene, "autoresizer");
    expect(scene, CONVERGE_READ);
    expect_phrase(scene, "still requests 200Gi");
    expect_phrase(scene, "resize recover");
}

static void a_request_that_the_api_server_cannot_lower_is_awaited(void **state)
{
    struct scene *scene = *state;
    correct_typo_of(scene, "neosetctl");
    prove(scene);
    refuse(scene, 422, "Invalid", "");
    look(scene);
    expect(scene, CONVERGE_READ);
    expect_phrase(scene, "still requests 200Gi");
}

static void a_volume_never_shrinks(void **state)
{
    static const struct {
        const char *capacity, *declared;
    } table[] = {{"3Gi", "3Gi"}, {"4Gi", "3Gi"}, {"10Gi", "3Gi"}};
    struct scene *scene = *state;
    fail_to_grow(scene);
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        CLEANUP_FREE char *patch = xasprintf("{'status':{'capacity':{'storage':'%s'}}}", table[i].capacity);
        change(named(scene->claims, "data-db-0"), patch);
        set_size(scene->desired, table[i].declared);
        begin(scene, (struct converge_options){.desired = scene->desired, .goal.recovers = true});
        look(scene);
        expect_end(scene, ERROR_REFUSED, "choose a size above the capacity of these PVCs");
        expect_phrase(scene, "data-db-0");
        converge_free(STEAL(scene->converge));
    }
}

/* Declared is less than what failed and more than there is: the claim that failed is not overtaken by those
 * that were never asked. */
static void claims_are_led_back_in_the_order_of_their_names(void **state)
{
    struct scene *scene = *state;
    fail_to_grow(scene);
    set_size(scene->set, "1Gi");
    set_size(scene->desired, "3Gi");
    begin(scene, (struct converge_options){.desired = scene->desired, .goal.recovers = true});
    look(scene);
    prove(scene);
    while (scene->turn.stage == CONVERGE_CHECK_CLAIM)
        agree(scene);
    expect(scene, CONVERGE_EXPAND);
    assert_string_equal(scene->turn.step->name, "data-db-0");
}

/* Until data-db-0, which has an option of its own, and data-db-1 are to be annotated. */
static void reach_protection(struct scene *scene)
{
    change(named(scene->claims, "data-db-0"),
           "{'metadata':{'annotations':{'argocd.argoproj.io/sync-options':'Replace=false'}}}");
    change(named(scene->claims, "data-db-1"), "{'metadata':{'annotations':null}}");
    grow_all(scene);
    look(scene);
    expect(scene, CONVERGE_PROTECT);
}

static void claims_are_protected_before_the_delete_also_after_a_kill(void **state)
{
    struct scene *scene = *state;
    reach_protection(scene);
    CLEANUP_JSON cJSON *merged = parse("{'metadata':{'annotations':{'argocd.argoproj.io/sync-options':"
                                       "'Prune=false,Delete=false,Replace=false'}}}");
    assert_true(json_equal(scene->turn.step->body, merged));
    assert_string_equal(scene->turn.step->uid, "c-data-db-0");
    assert_string_equal(scene->turn.step->version, "4");
    apply(scene);
    converge_free(STEAL(scene->converge));
    begin_desired(scene);
    look(scene);
    prove(scene);
    look(scene);
    expect(scene, CONVERGE_PROTECT);
    assert_string_equal(scene->turn.step->name, "data-db-1");
    apply(scene);
    look(scene);
    prove(scene);
    expect(scene, CONVERGE_BACK_UP);
}

static void another_workloads_claim_is_named_and_neither_lowered_nor_awaited(void **state)
{
    struct scene *scene = *state;
    set_size(scene->desired, "1Gi");
    add_claim(scene, "data-db-7",
              "{'metadata':{'labels':null},'spec':{'resources':{'requests':{'storage':'9Gi'}}},'status':{"
              "'capacity':{'storage':'512Mi'},'allocatedResources':{'storage':'9Gi'},"
              "'allocatedResourceStatuses':{'storage':'ControllerResizeInfeasible'}}}");
    begin(scene, (struct converge_options){
                     .desired = scene->desired, .goal.recovers = true, .goal.waits_for_file_system = true});
    look(scene);
    expect_end(scene, ERROR_NONE, "1 PVC is skipped: data-db-7");
}

static void a_plan_says_what_grows(void **state)
{
    struct scene *scene = *state;
    begin(scene, (struct converge_options){.desired = scene->desired, .mode = CONVERGE_MODE_PLAN});
    look(scene);
    prove(scene);
    while (scene->turn.stage == CONVERGE_CHECK_CLAIM)
        agree(scene);
    expect_end(scene, ERROR_NONE, "data 1Gi -> 2Gi; 2 PVCs to expand");
}

static void a_class_without_a_name_is_ignored(void **state)
{
    struct scene *scene = *state;
    json_append_item(scene->classes, json_new_object());
    grow_all(scene);
}

/* A chart can render the PVC of its own StatefulSet. */
static void a_pvc_that_is_surveyed_twice_counts_once(void **state)
{
    struct scene *scene = *state;
    const cJSON *claim = named(scene->claims, "data-db-0");
    CLEANUP_VOLUME_SURVEY struct volume_survey survey = {0};
    volume_survey_add_claim(&survey, claim, volume_request(claim), true);
    volume_survey_add_set(&survey, scene->set, scene->claims);
    assert_int_equal(survey.count, 2);
    assert_int_equal(survey.done, 2);
    CLEANUP_JSON cJSON *larger = json_new_str("2Gi");
    volume_survey_add_claim(&survey, claim, larger, true);
    volume_survey_add_set(&survey, scene->set, scene->claims);
    assert_int_equal(survey.done, 1);
    assert_int_equal(cJSON_GetArraySize(survey.capacities), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RULE(a_pvc_that_is_surveyed_twice_counts_once),
        RULE(an_admission_rule_that_rejects_a_size_is_named),
        RULE(a_claim_that_may_not_grow_is_asked_why),
        RULE(of_a_claim_only_the_request_is_written),
        RULE(a_file_system_that_is_to_be_resized_holds_up_nothing),
        RULE(the_first_claim_of_a_class_is_looked_at_alone),
        RULE(what_an_earlier_run_asked_for_is_the_first_of_its_class_still),
        RULE(a_claim_that_somebody_sets_to_another_size_is_left_alone),
        RULE(a_claim_that_was_made_anew_is_another_one),
        RULE(a_size_that_is_infeasible_stops_it_before_the_set_is_touched),
        RULE(a_growth_that_is_refused_leaves_the_others_grown),
        RULE(grown_claims_are_not_grown_again),
        RULE(pods_that_came_during_the_proof_are_seen),
        cmocka_unit_test(a_quota_with_scopes_counts_the_pvcs_of_its_attributes_classes),
        RULE(quotas_are_asked_for_the_sum),
        RULE(back_from_what_cannot_be_claims_are_lowered_above_what_they_have),
        RULE(nothing_is_written_while_the_driver_retries),
        RULE(a_volume_never_shrinks),
        RULE(our_unmet_request_is_lowered_before_another_pvc_is_expanded),
        RULE(so_is_that_of_our_job),
        RULE(the_unmet_request_of_another_client_is_only_named),
        RULE(a_request_that_the_api_server_cannot_lower_is_awaited),
        RULE(claims_are_protected_before_the_delete_also_after_a_kill),
        RULE(another_workloads_claim_is_named_and_neither_lowered_nor_awaited),
        RULE(claims_are_led_back_in_the_order_of_their_names),
        RULE(a_plan_says_what_grows),
        RULE(a_class_without_a_name_is_ignored),
    };
    return cmocka_run_group_tests_name("converge: claims", tests, NULL, NULL);
}
