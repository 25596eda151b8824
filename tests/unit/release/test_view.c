/* SPDX-License-Identifier: Apache-2.0
 *
 * What a person is shown of a GitLabCore: the view, and neosetctl's status and why. */
#include "../cmd/stage.h"

#include "gitlab/release/view/view.h"

#define CONDITION(type, status, reason)                                                                      \
    "{'type':'" type "','status':'" status "','reason':'" reason "','message':'About " reason ".'}"
#define READY                                                                                                \
    CONDITION("Initialized", "True", "ChartRendered") "," CONDITION("Available", "True", "WorkloadsReady")
#define NOT_READY CONDITION("Available", "False", "WorkloadsNotReady")
#define HOOKS_FAILED CONDITION("Initialized", "False", "HooksFailed")
#define DOWNGRADE CONDITION("Upgradeable", "False", "DowngradeRefused")
#define PULL_FAILED                                                                                          \
    CONDITION("Initialized", "False", "ChartPullFailed")                                                     \
    "," CONDITION("Upgradeable", "False", "ChartPullFailed")
#define ON_HOLD CONDITION("Progressing", "False", "DowngradeRefused")
#define DOWN CONDITION("Serving", "False", "ComponentDown")
#define JOB_FAILED CONDITION("JobsSucceeded", "False", "JobFailed")
#define LISTED CONDITION("UpgradeVersionsListed", "True", "Listed")
#define UNLISTED CONDITION("UpgradeVersionsListed", "False", "RepositoryUnreachable")
#define STATIC "'type':'Static','version':'9.10.1'"
#define NEWER "'version':'9.10.1','upgradeVersions':['10.0.1','9.11.2','9.10.3']"
#define HELD "'targetVersion':'9.10.1','upgrade':{'version':'9.11.1','stage':'PreMigrations'}"
#define REVERTED_IN(stage)                                                                                   \
    NEWER ",'phase':'Upgrading','targetVersion':'9.11.1','upgrade':{'version':'9.11.1','stage':'" stage "'}"
#define MIGRATING CONDITION("Progressing", "True", "RunningPreMigrations")
#define HOOKS_RUN CONDITION("Initialized", "False", "RunningHooks")
#define SUSPENSION CONDITION("Progressing", "False", "Suspended")
#define BY_REFERENCE "'type':'Static','versionRef':{'name':'c','key':'k'}"
#define CORES "/apis/apps.gitlab.com/v2alpha1/namespaces/default/gitlabcores"

static cJSON *core(const char *version, const char *status, const char *conditions)
{
    CLEANUP_FREE char *loose =
        xasprintf("{'metadata':{'name':'g','namespace':'n','generation':1},'spec':{'version':{%s}},'status':{"
                  "'observedGeneration':1,%s,'conditions':[%s]}}",
                  version, status, conditions);
    CLEANUP_FREE char *text = program_quoted(loose);
    cJSON *object = NULL;
    assert_int_equal(json_parse(text, strlen(text), &object, NULL), 0);
    return object;
}

static void the_reason_and_the_cause_follow_the_conditions(void **state)
{
    (void)state;
    static const struct {
        const char *status, *conditions, *reason, *upgrade_reason, *cause;
    } cases[] = {
        {"'phase':'Running'", READY "," CONDITION("Progressing", "False", "Reconciled"), "", "",
         "is not waiting for anything."},
        {"'phase':'Preparing'", NOT_READY, "WorkloadsNotReady", "", "is waiting: About WorkloadsNotReady."},
        {"'phase':'Failed'", NOT_READY "," HOOKS_FAILED, "HooksFailed", "", "has failed: About HooksFailed."},
        {"'phase':'Failed','observedGeneration':0", HOOKS_FAILED, "HooksFailed", "",
         "is waiting: No controller has reconciled its current spec yet."},
        {"'phase':'Running'", READY "," CONDITION("Progressing", "True", "ApplyPending"), "ApplyPending", "",
         "is waiting: About ApplyPending."},
        {"'phase':'Preparing'", NOT_READY "," CONDITION("Progressing", "True", "ApplyPending"),
         "WorkloadsNotReady", "", "is waiting: About WorkloadsNotReady. About ApplyPending."},
        {"'phase':'Running'", READY "," CONDITION("Upgradeable", "False", "DowngradeRefused"), "",
         "DowngradeRefused", "cannot follow its spec: About DowngradeRefused."},
        {"'phase':'Upgrading'", NOT_READY "," CONDITION("Progressing", "True", "UpgradingRails"),
         "WorkloadsNotReady", "UpgradingRails", "is waiting: About UpgradingRails."},
        {"'phase':'Failed','upgrade':{}",
         NOT_READY "," CONDITION("Progressing", "False", "MigrationsJobFailed"), "WorkloadsNotReady",
         "MigrationsJobFailed", "has failed: About MigrationsJobFailed."},
        {"'phase':'Failed'",
         READY "," CONDITION("Progressing", "False", "Stalled") "," CONDITION("VolumesConverged", "False",
                                                                              "Infeasible"),
         "Infeasible", "", "has failed: About Infeasible."},
        {"'phase':'Running'", READY "," JOB_FAILED, "", "", "is not waiting for anything. About JobFailed."},
        {"'phase':'Preparing'", NOT_READY "," DOWN, "WorkloadsNotReady", "",
         "has a component down: About ComponentDown."},
        {"'phase':'Preparing'", NOT_READY "," CONDITION("Serving", "False", "ReplicasMissing"),
         "WorkloadsNotReady", "", "is waiting: About WorkloadsNotReady."},
        {"'phase':'Upgrading','version':'9.10.1'," HELD, READY "," ON_HOLD, "", "DowngradeRefused",
         "cannot follow its spec: About DowngradeRefused."},
        {"'phase':7,'upgradeVersions':[1,'x']", "1,{}", "", "",
         "is waiting: No controller has reconciled its current spec yet."},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        CLEANUP_JSON cJSON *object = core(STATIC, cases[i].status, cases[i].conditions);
        CLEANUP_RELEASE_VIEW struct release_view view;
        release_view_make(object, &view);
        CLEANUP_FREE char *cause = release_view_cause(&view);
        assert_string_equal(cause + strlen("g in n "), cases[i].cause);
        assert_string_equal(view.reason, cases[i].reason);
        assert_string_equal(view.upgrade_reason, cases[i].upgrade_reason);
    }
}

static void only_a_static_instance_is_offered_upgrades(void **state)
{
    (void)state;
    static const struct {
        const char *version, *status, *conditions, *note;
        int offers;
    } cases[] = {
        {STATIC, NEWER, LISTED, "", 3},
        {STATIC, NEWER, UNLISTED, "Newer versions unknown", 3},
        {STATIC, "'version':'9.10.1'", LISTED, "Latest version", 0},
        {STATIC, "'version':'9.10.1'", "", "Newer versions unknown", 0},
        {STATIC, "'phase':'Preparing'", "", "", 0},
        {"'versionRef':{'name':'c','key':'k'}", NEWER, LISTED, "10.0.1 available", 0},
        {"'type':'Patch','minor':'9.10'", NEWER, LISTED, "10.0.1 available", 0},
        {"'type':'Patch','minor':'10.0'", NEWER, LISTED, "", 0},
        {"'type':'Latest','major':9", NEWER, LISTED, "10.0.1 available", 0},
        {"'type':'Latest','major':9", NEWER, UNLISTED, "Newer versions unknown", 0},
        {"'type':'Latest','major':10", NEWER, LISTED, "", 0},
        {"'type':'Previous','major':9", "'version':'9.8.4','upgradeVersions':['9.9.1']", LISTED,
         "9.9.1 available", 0},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        CLEANUP_JSON cJSON *object = core(cases[i].version, cases[i].status, cases[i].conditions);
        CLEANUP_RELEASE_VIEW struct release_view view;
        release_view_make(object, &view);
        assert_string_equal(view.versions_note, cases[i].note);
        assert_int_equal(cJSON_GetArraySize(view.upgrades), cases[i].offers);
        assert_int_equal(release_view_check_upgrade(&view, "10.0.1", NULL),
                         cases[i].offers ? 0 : -ERROR_REFUSED);
    }
}

static void an_offer_lists_its_hops_or_its_problem(void **state)
{
    (void)state;
    static const struct {
        const char *status, *hops, *refused, *problem;
    } cases[] = {
        {NEWER, "[\"9.11.2\",\"10.0.1\"]", "9.11.0", "offers no upgrade"},
        {NEWER ",'upgrade':{'version':'9.11.1'}", "[\"9.11.1\",\"10.0.1\"]", "9.10.3", "downgrade"},
        {"'version':'9.8.4','upgradeVersions':['9.9.1'],'upgrade':{'version':'9.9.0'}", "[\"9.9.1\"]",
         "9.9.0", "offers no upgrade"},
        {"'version':'9.7.1','upgradeVersions':['9.9.1']", "[]", "9.9.1", "minor 9.8"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        CLEANUP_JSON cJSON *object = core(STATIC, cases[i].status, LISTED);
        CLEANUP_RELEASE_VIEW struct release_view view;
        release_view_make(object, &view);
        CLEANUP_FREE char *hops = json_print(json_get(view.upgrades->child, "hops"));
        assert_string_equal(hops, cases[i].hops);
        CLEANUP_ERROR struct error *err = NULL;
        assert_int_equal(release_view_check_upgrade(&view, cases[i].refused, &err), -ERROR_REFUSED);
        assert_non_null(strstr(error_text(err), cases[i].problem));
    }
}

static void the_selected_version_is_not_offered(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *object = core("'type':'Static','version':'10.0.1'", NEWER, LISTED);
    CLEANUP_RELEASE_VIEW struct release_view view;
    release_view_make(object, &view);
    assert_int_equal(cJSON_GetArraySize(view.upgrades), 2);
    assert_int_equal(release_view_check_upgrade(&view, "10.0.1", NULL), -ERROR_REFUSED);
    assert_int_equal(release_view_check_upgrade(&view, "9.11.2", NULL), 0);
}

static void a_hold_is_refused_for_every_type_and_offers_its_hop(void **state)
{
    (void)state;
    static const char status[] = NEWER ",'phase':'Upgrading'," HELD;
    static const char *const versions[] = {STATIC, "'type':'Patch','minor':'9.10'"};
    for (size_t i = 0; i < ARRAY_SIZE(versions); i++) {
        CLEANUP_JSON cJSON *object = core(versions[i], status, READY "," ON_HOLD);
        CLEANUP_RELEASE_VIEW struct release_view view;
        release_view_make(object, &view);
        assert_true(view.is_refused);
        assert_string_equal(view.held_version, "9.11.1");
        assert_int_equal(release_view_check_upgrade(&view, "9.11.1", NULL), i == 0 ? 0 : -ERROR_REFUSED);
    }
}

/* The status shows the hold while the hooks of the new spec run. `status -w` must not give up then. */
static void a_hold_that_the_spec_has_ended_is_no_refusal(void **)
{
    static const struct {
        const char *version, *conditions;
        bool is_refused;
    } cases[] = {
        {STATIC, DOWNGRADE, true},
        {"'type':'Static','version':'9.11.1'", DOWNGRADE, false},
        {BY_REFERENCE, DOWNGRADE, true},
        {BY_REFERENCE, CONDITION("Upgradeable", "True", "UpgradePathValid"), false},
        {"'type':'Latest','major':9", "{'type':'Upgradeable','status':'False','observedGeneration':0}",
         false},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        CLEANUP_JSON cJSON *object =
            core(cases[i].version, NEWER ",'phase':'Upgrading'," HELD, cases[i].conditions);
        CLEANUP_RELEASE_VIEW struct release_view view;
        release_view_make(object, &view);
        assert_string_equal(view.held_version, "9.11.1");
        assert_int_equal(view.is_refused, cases[i].is_refused);
    }
}

static void next_is_the_step_that_ends_the_wait(void **)
{
    static const char held[] = NEWER ",'phase':'Upgrading'," HELD;
    static const char older[] = "'type':'Static','version':'9.9.1'";
    static const struct {
        const char *version, *status, *conditions, *next;
    } cases[] = {
        {STATIC, held, ON_HOLD "," DOWNGRADE,
         "kubectl patch gitlabcore/g -n n --type merge -p "
         "'{\"spec\":{\"version\":{\"version\":\"9.11.1\"}}}'   ("},
        {BY_REFERENCE, held, ON_HOLD "," DOWNGRADE,
         "kubectl patch configmap/c -n n --type merge -p '{\"data\":{\"k\":\"9.11.1\"}}'   ("},
        {BY_REFERENCE, held, ON_HOLD "," CONDITION("Upgradeable", "False", "VersionUnresolved"),
         "kubectl describe"},
        {"'type':'Patch','minor':'9.10'", held, ON_HOLD "," DOWNGRADE,
         "{\"type\":\"Static\",\"major\":null,\"minor\":null,\"version\":\"9.11.1\"}"},
        {older, NEWER ",'phase':'Running'", READY "," DOWNGRADE, "{\"version\":\"9.10.1\"}"},
        {STATIC, REVERTED_IN("Sidekiq"), CONDITION("Progressing", "True", "UpgradingRails") "," DOWNGRADE,
         "{\"version\":\"9.11.1\"}"},
        {STATIC, REVERTED_IN("PreMigrations"), READY "," MIGRATING "," DOWNGRADE, "{\"version\":\"9.11.1\"}"},
        /* The controller has not yet decided whether the revert holds the upgrade. */
        {STATIC, REVERTED_IN("Dependencies"), HOOKS_RUN "," DOWNGRADE, "kubectl describe"},
        {STATIC, REVERTED_IN("PreMigrations"), HOOKS_RUN "," MIGRATING "," DOWNGRADE, "kubectl describe"},
        {STATIC, REVERTED_IN("PreMigrations"),
         READY "," CONDITION("Progressing", "True", "ApplyPending") "," DOWNGRADE, "kubectl describe"},
        {STATIC, NEWER ",'phase':'Upgrading','uncheckedVersion':'9.10.1'",
         CONDITION("Progressing", "False", "BatchedMigrationsUnchecked"),
         "kubectl annotate --overwrite gitlabcore/g -n n "
         "operator.gitlab.com/batched-migrations-finished=9.10.1   ("},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        CLEANUP_JSON cJSON *object = core(cases[i].version, cases[i].status, cases[i].conditions);
        CLEANUP_RELEASE_VIEW struct release_view view;
        release_view_make(object, &view);
        CLEANUP_FREE char *next = release_view_next(&view);
        if (!strstr(next, cases[i].next))
            fail_msg("%s lacks %s", next, cases[i].next);
    }
}

static const char failed[] =
    "{'status':{'observedGeneration':1,'phase':'Failed','conditions':[" HOOKS_FAILED "]}}";
static const char running[] = "{'status':{'observedGeneration':2,'phase':'Running'," NEWER
                              ",'gitlabVersion':'18\\u001b[2J','conditions':[" READY "," LISTED "]}}";

static void write_status(pid_t program, void *stage, const void *status)
{
    (void)program;
    stage_write(stage, "PATCH", CORES "/g/status", status);
}

static void status_and_why_exit_as_they_do_for_a_neoset(void **state)
{
    struct stage *stage = *state;
    stage_serve(stage, (const char *[]){"--crd", "deploy/gitlabcore/crd.yaml", NULL});
    expect_run(stage, "status glc/g", 1, NULL, "no GitLabCore g in namespace default");
    stage_write(stage, "POST", CORES,
                "{'apiVersion':'apps.gitlab.com/"
                "v2alpha1','kind':'GitLabCore','metadata':{'name':'g'},'spec':{'hostname':'g.example.com','"
                "version':{" STATIC "}}}");
    expect_run(stage, "status g", 1, NULL, "neosetctl status gitlabcore/g -n default");
    expect_run(stage, "why glc/g", 0, "ENABLE_BRIDGE=true", NULL);
    expect_run(stage, "status glc/g -w --timeout 1ms", 1, "Pending", "neosetctl why gitlabcore/g -n default");
    expect_run(stage, "status glc/g -w -o json", 64, NULL, "-w");

    stage->run.cue =
        (struct program_cue){.words = "Pending", .act = write_status, .context = stage, .argument = failed};
    expect_run(stage, "status glc/g -w", 3, "Failed - About HooksFailed.", NULL);
    expect_run(stage, "why gitlabcore/g", 3, "g in default has failed: About HooksFailed.", NULL);
    expect_run(stage, "why glc/g -o csv", 3, "kubectl get jobs,pods -n default", NULL);
    expect_run(stage, "status glc/g -o csv", 3, "\"g\",\"default\",\"Failed\",\"HooksFailed\"", NULL);
    expect_run(stage, "status glc/g -o json", 3, NULL, NULL);
    CLEANUP_JSON cJSON *document = NULL;
    assert_int_equal(json_parse(stage->run.output, strlen(stage->run.output), &document, NULL), 0);
    assert_string_equal(json_path_str(document, "release", "reason", NULL), "HooksFailed");

    /* The failure of an earlier spec does not end the watch. */
    stage_write(stage, "PATCH", CORES "/g", "{'spec':{'edition':'ce'}}");
    stage->run.cue = (struct program_cue){
        .words = "not reconciled yet", .act = write_status, .context = stage, .argument = running};
    expect_run(stage, "status glc/g -w", 0, "GitLabCore g in default: Running\n", NULL);
    expect_run(stage, "status glc/g", 0, "10.0.1, 9.11.2, 9.10.3 available", NULL);
    assert_null(strchr(stage->run.output, '\x1b'));
    expect_run(stage, "why glc/g", 0, "No backup CronJob is known.", NULL);
    write_status(0, stage, "{'status':{'cronJobs':[{'name':'g-toolbox-backup','lastSuccessfulTime':''}]}}");
    expect_run(stage, "why glc/g", 0, "CronJob g-toolbox-backup has not succeeded yet.", NULL);
    write_status(
        0, stage,
        "{'status':{'cronJobs':[{'name':'g-toolbox-backup','lastSuccessfulTime':'2026-11-30T02:00:00Z'}]}}");
    expect_run(stage, "why glc/g", 0, "last succeeded at 2026-11-30T02:00:00Z.", NULL);

    write_status(0, stage, "{'status':{'conditions':[" READY "," JOB_FAILED "]}}");
    expect_run(stage, "status glc/g -w", 0, "Running", NULL);
    expect_run(stage, "why glc/g -o csv", 0, "\"warning\",\"About JobFailed.\"", NULL);
    write_status(0, stage, "{'status':{'conditions':[" NOT_READY "," DOWN "]}}");
    expect_run(stage, "why glc/g", 0, "has a component down: About ComponentDown.", NULL);
    expect_run(stage, "status glc/g", 0, "About ComponentDown.", NULL);
    write_status(0, stage, "{'status':{'conditions':[" NOT_READY "," DOWN "," DOWNGRADE "]}}");
    expect_run(stage, "why glc/g", 3, "Down: About ComponentDown.", NULL);

    write_status(0, stage, "{'status':{'conditions':[" READY "," DOWNGRADE "]}}");
    expect_run(stage, "status glc/g -w --timeout 20s", 3, "About DowngradeRefused.", NULL);
    expect_run(stage, "why glc/g", 3, "cannot follow its spec", NULL);

    write_status(0, stage, "{'status':{'phase':'Failed','conditions':[" PULL_FAILED "]}}");
    expect_run(stage, "status glc/g -w", 3, "Failed - About ChartPullFailed.\n", NULL);
    expect_run(stage, "status glc/g", 3, "About ChartPullFailed.", NULL);
    assert_null(strstr(stage->run.output, "condition"));

    stage_write(stage, "PATCH", CORES "/g", "{'spec':{'suspend':true}}");
    write_status(0, stage,
                 "{'status':{'observedGeneration':3,'phase':'Suspended','failedMigration':'pre'," HELD
                 ",'conditions':[" READY "," SUSPENSION "]}}");
    expect_run(stage, "why glc/g", 3,
               "cannot follow its spec: The upgrade to 9.11.1 is on hold in stage 2 of 8.", NULL);
    expect_run(stage, "status glc/g", 3, "Job pre failed.", NULL);

    write_status(0, stage, "{'status':{'upgrade':null}}");
    expect_run(stage, "why glc/g", 3, "has failed: Job pre failed.", NULL);
    expect_run(stage, "status glc/g", 3, "Job pre failed.", NULL);
    write_status(0, stage, "{'status':{'failedMigration':null}}");
    expect_run(stage, "why glc/g", 0, "is waiting: About Suspended.", NULL);
}

static void a_missing_crd_is_named(void **state)
{
    stage_serve(*state, (const char *[]){NULL});
    expect_run(*state, "why glc/g", 1, NULL, "gitlabcore.enabled");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_reason_and_the_cause_follow_the_conditions),
        cmocka_unit_test(only_a_static_instance_is_offered_upgrades),
        cmocka_unit_test(an_offer_lists_its_hops_or_its_problem),
        cmocka_unit_test(the_selected_version_is_not_offered),
        cmocka_unit_test(a_hold_is_refused_for_every_type_and_offers_its_hop),
        cmocka_unit_test(a_hold_that_the_spec_has_ended_is_no_refusal),
        cmocka_unit_test(next_is_the_step_that_ends_the_wait),
        cmocka_unit_test_setup_teardown(status_and_why_exit_as_they_do_for_a_neoset, stage_setup,
                                        stage_teardown),
        cmocka_unit_test_setup_teardown(a_missing_crd_is_named, stage_setup, stage_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
