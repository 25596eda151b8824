/* SPDX-License-Identifier: Apache-2.0
 *
 * A resize that meets a changed cluster, or another one, and what it reports as done. */
#include "converge_stage.h"
#include "side_by_side.h"

#include "volume/backup.h"
#include "volume/converge/recreate.h"
#include "volume/verify.h"

#define SERVICES "/api/v1/namespaces/default/services"
#define NEW_IMAGE "{'spec':{'template':{'spec':{'containers':[{'name':'db','image':'mysql:9.0'}]}}}}"

static int setup(void **state)
{
    return setup_with(state, 1, NULL);
}

static int setup_slow_delete(void **state)
{
    return setup_with(
        state, 1,
        (const char *const[]){"--faults", "slow=3s,verb=delete,resource=statefulsets,times=0", NULL});
}

static int setup_service_readable_once(void **state)
{
    static const char faults[] =
        "slow=3s,verb=delete,resource=statefulsets,times=0;403,verb=get,resource=services,nth=2,times=0";
    return setup_with(state, 1, (const char *const[]){"--faults", faults, NULL});
}

/* A user who may get no Namespace. */
static int setup_restricted(void **state)
{
    return setup_with(state, 1,
                      (const char *const[]){"--faults", "403,verb=get,resource=namespaces,times=0", NULL});
}

static bool set_is_gone(const struct stage *stage)
{
    CLEANUP_JSON cJSON *set = stage_get(stage, SETS "/db");
    return set == NULL;
}

static bool pods_are_gone(const struct stage *stage)
{
    CLEANUP_FREE char *pods = pods_text(stage, false);
    return !*pods;
}

static bool is_observed(const struct stage *stage)
{
    return status_is(stage, SETS "/db", "observedGeneration", 2);
}

/* What a resize leaves that dies just before its delete. */
static void leave_backup(const struct stage *stage)
{
    CLEANUP_JSON cJSON *set = stage_get(stage, SETS "/db"), *pods = stage_get(stage, PODS);
    assert_true(recreate_take_sizes(set, "data=2Gi"));
    CLEANUP_JSON cJSON *backup = backup_object(set), *snapshot = verify_snapshot(json_get(pods, "items"));
    backup_put_pods(backup, snapshot);
    CLEANUP_FREE char *text = json_print(backup);
    stage_write(stage, "POST", REVISIONS, text);
}

static void orphan_pods(const struct stage *stage)
{
    stage_write(stage, "DELETE", SETS "/db", "{'propagationPolicy':'Orphan'}");
    wait_until(stage, "it is deleted", set_is_gone);
}

static void uninstall(const struct stage *stage)
{
    stage_write(stage, "DELETE", SETS "/db", "{'propagationPolicy':'Background'}");
    wait_until(stage, "its pods are deleted", pods_are_gone);
}

static void start_controller(struct stage *stage)
{
    expect_run(stage, "apply -f deploy/crd.yaml", 0, NULL, "");
    CLEANUP_FREE char *journal = xasprintf("%s/controller.db", stage->folder);
    CLEANUP_CLOSE int log = open("/dev/null", O_WRONLY | O_CLOEXEC);
    stage->controller = stage_spawn(
        (const char *const[]){"neoset-controller", "--kubeconfig", stage->kubeconfig, "--journal", journal,
                              "--no-lease", "--listen", "none", "--resize-abandoned", "1s", NULL},
        log, log);
}

/* Returns the output, which lasts until the next command. */
static const char *audit(struct stage *stage, const char *words)
{
    CLEANUP_FREE char *line = xasprintf("%s --journal %s", words, stage->journal);
    program_run(&stage->run, "neoset-audit", line);
    assert_int_equal(stage->run.exit_code, 0);
    return stage->run.output;
}

/* --- an outdated backup --- */

static bool has_warning(const struct stage *stage)
{
    CLEANUP_FREE char *events = NULL;
    stage_ask(stage, "GET", "/api/v1/namespaces/default/events", JSON_TYPE, "", &events);
    return strstr(events, "ResizeNotResumed") && strstr(events, "--recreate db");
}

static void an_uninstalled_set_returns_only_on_request(void **state)
{
    struct stage *stage = *state;
    leave_backup(stage);
    uninstall(stage);
    expect_run(stage, "continue --dry-run", 0, "writes nothing", NULL);
    expect_run(stage, "continue", 1, NULL, "neosetctl continue -n default --recreate db");
    expect_resize(stage, "converge", IN_TIME, 0, "you must now apply your current manifest", NULL);
    start_controller(stage);
    wait_until(stage, "the controller warns", has_warning);
    stage_end(&stage->controller);
    expect_run(stage, "continue -n other --recreate db", 1, "", "no manifest backup in namespace other");
    expect_run(stage, "continue --recreate db --forget db", 64, "", "cannot be combined");
    assert_true(set_is_gone(stage));
    expect_run(stage, "continue -n default --recreate db", 0, "recreated", "lost 3 of 3 pods");
    assert_int_equal(count_kept(stage), 0);
}

static void signal_when_deleted(pid_t program, void *stage, const void *number)
{
    wait_until(stage, "it is deleted", set_is_gone);
    assert_int_equal(kill(program, *(const int *)number), 0);
}

/* Signals a resize whose delete is applied and has no response yet. */
static void interrupt_delete(struct stage *stage, int number, int exit_code, const char *errors)
{
    stage->run.cue = (struct program_cue){
        .words = "backed up", .act = signal_when_deleted, .context = stage, .argument = &number};
    expect_resize(stage, "converge", IN_TIME, exit_code, NULL, errors);
    stage->run.cue = (struct program_cue){0};
}

static void lose_service_while_absent(struct stage *stage)
{
    stage_write(stage, "POST", SERVICES, "{'metadata':{'name':'db'},'spec':{'clusterIP':'None'}}");
    interrupt_delete(stage, SIGKILL, -1, "");
    stage_write(stage, "DELETE", SERVICES "/db", "{}");
}

static void orphans_without_their_service_are_no_proof(void **state)
{
    struct stage *stage = *state;
    lose_service_while_absent(stage);
    expect_run(stage, "continue --dry-run", 0, "its Service db is gone too", NULL);
    expect_run(stage, "continue db", 1, NULL, "--recreate db");
    expect_run(stage, "continue --cancel db", 0, "discarded", NULL);
    assert_true(set_is_gone(stage));
    expect_run(stage, "continue", 0, "", "no unfinished operations");
}

static void a_service_that_may_not_be_read_blocks_nothing(void **state)
{
    struct stage *stage = *state;
    lose_service_while_absent(stage);
    expect_run(stage, "continue --cancel db", 1, NULL, "is not cancelled");
    expect_run(stage, "continue", 0, "converged", NULL);
}

static void expect_outdated_by(struct stage *stage, const char *patch, const char *reason)
{
    leave_backup(stage);
    stage_write(stage, "PATCH", SETS "/db", patch);
    wait_until(stage, "the change is observed", is_observed);
    orphan_pods(stage);
    expect_run(stage, "continue", 1, NULL, reason);
    assert_true(set_is_gone(stage));
}

static void orphans_do_not_get_an_old_image(void **state)
{
    expect_outdated_by(*state, NEW_IMAGE, "its pod template changed");
}

static void orphans_are_not_scaled_back(void **state)
{
    expect_outdated_by(*state, "{'spec':{'replicas':4}}", "(pod db-3)");
}

static bool has_no_backup(const struct stage *stage)
{
    return count_kept(stage) == 0;
}

static void the_controller_deletes_the_backup_of_a_changed_set(void **state)
{
    struct stage *stage = *state;
    leave_backup(stage);
    stage_write(stage, "PATCH", SETS "/db", "{'spec':{'replicas':2}}");
    start_controller(stage);
    wait_until(stage, "the backup is deleted", has_no_backup);
    assert_true(is_observed(stage));
}

static void apply_uses_its_manifest_instead(void **state)
{
    struct stage *stage = *state;
    leave_backup(stage);
    uninstall(stage);
    CLEANUP_FREE char *words = xasprintf("apply -f %s/db.yaml", stage->folder);
    expect_run(stage, words, 0, "created", "discarded");
    assert_false(set_is_gone(stage));
    assert_null(strstr(audit(stage, "export steps"), "create-statefulset"));
}

static void a_new_installation_is_not_resized(void **state)
{
    struct stage *stage = *state;
    leave_backup(stage);
    uninstall(stage);
    write_manifest(stage, 1, "1Gi", THREE);
    kubectl_apply(stage, "me");
    expect_run(stage, "continue", 0, "leaving it unchanged", "lost 3 of 3 pods");
    assert_int_equal(count_kept(stage), 0);
    assert_non_null(strstr(audit(stage, "list -o csv"), "cancelled"));
}

static void a_resize_without_a_backup_says_that_it_is_cancelled(void **state)
{
    struct stage *stage = *state;
    signal_converge(stage, SIGINT, SIG_DFL, 1, "to resume");
    uninstall(stage);
    write_manifest(stage, 1, "1Gi", THREE);
    kubectl_apply(stage, "me");
    expect_run(stage, "continue --dry-run", 0, "was recreated since", NULL);
    expect_run(stage, "continue", 0, "the resize to data=2Gi is cancelled", NULL);
    assert_null(strstr(audit(stage, "export steps"), "orphan-delete"));
}

/* --- a request that nobody wants any more --- */

static bool is_rolled_out(const struct stage *stage)
{
    return is_observed(stage) && status_is(stage, SETS "/db", "updatedReplicas", REPLICAS) &&
           set_is_ready(stage);
}

static void stop_and_deploy(struct stage *stage)
{
    signal_converge(stage, SIGINT, SIG_DFL, 1, "neosetctl continue -n default --cancel db");
    stage_write(stage, "PATCH", SETS "/db", NEW_IMAGE);
    wait_until(stage, "its pods are replaced", is_rolled_out);
    expect_run(stage, "continue", 0, "only if you name", NULL);
    assert_null(strstr(audit(stage, "export steps"), "orphan-delete"));
}

static void a_cancel_names_what_it_does_not_stop(void **state)
{
    struct stage *stage = *state;
    signal_converge(stage, SIGINT, SIG_DFL, 1, "to resume");
    stage_write(stage, "POST", PODS,
                "{'metadata':{'name':'db-hook-1','labels':{'apps.neo.io/"
                "hook-for':'db'}},'spec':{'containers':[{'name':'hook','image':'hook:1'}]}}");
    expect_run(stage, "continue --cancel db", 0, "is cancelled", "kubectl delete pod db-hook-1 -n default");
    stage_write(stage, "PATCH", SETS "/db",
                "{'metadata':{'annotations':{'apps.neo.io/volume-sizes':'data=200Gi'}}}");
    expect_run(stage, "continue --cancel db", 1, NULL, "apps.neo.io/volume-sizes-");
}

static void a_restart_overtakes_no_resize(void **state)
{
    struct stage *stage = *state;
    signal_converge(stage, SIGINT, SIG_DFL, 1, "to resume");
    stage_write(
        stage, "PATCH", SETS "/db",
        "{'spec':{'template':{'metadata':{'annotations':{'kubectl.kubernetes.io/restartedAt':'now'}}}}}");
    wait_until(stage, "its pods are replaced", is_rolled_out);
    expect_run(stage, "continue", 0, "converged to data=2Gi", NULL);
}

static void an_overtaken_resize_is_resumed_by_name(void **state)
{
    struct stage *stage = *state;
    stop_and_deploy(stage);
    expect_run(stage, "continue -n other db", 1, "", "namespace default has an unfinished resize");
    expect_run(stage, "continue sts/db" IN_TIME, 0, "converged to data=2Gi", NULL);
    expect_run(stage, "continue db", 0, "", "no unfinished operations");
}

static void a_resize_that_is_requested_again_is_not_overtaken(void **state)
{
    struct stage *stage = *state;
    stop_and_deploy(stage);
    hold_pod(stage);
    stage->run.cue = (struct program_cue){
        .words = "waiting", .act = signal_and_release, .context = stage, .argument = &(int){SIGINT}};
    expect_resize(stage, "converge", IN_TIME, 1, NULL, "interrupted");
    stage->run.cue = (struct program_cue){0};
    expect_run(stage, "continue" IN_TIME, 0, "converged to data=2Gi", NULL);
}

static void declared_sizes_overtake_a_resize_but_replicas_do_not(void **state)
{
    struct stage *stage = *state;
    signal_converge(stage, SIGINT, SIG_DFL, 1, "to resume");
    stage_write(stage, "PATCH", SETS "/db", "{'spec':{'replicas':2}}");
    wait_until(stage, "the change is observed", is_observed);
    expect_run(stage, "continue --dry-run", 0, "exists and owns its pods", NULL);
    stage_write(stage, "PATCH", SETS "/db",
                "{'metadata':{'annotations':{'apps.neo.io/volume-sizes':'data=3Gi'}}}");
    expect_run(stage, "continue", 0, "only if you name", NULL);
}

static void an_apply_of_the_old_size_ends_the_resize(void **state)
{
    struct stage *stage = *state;
    signal_converge(stage, SIGINT, SIG_DFL, 1, "to resume");
    write_manifest(stage, 1, "1Gi", THREE);
    CLEANUP_FREE char *words = xasprintf("apply --field-manager me -f %s/db.yaml", stage->folder);
    expect_run(stage, words, 0, "unchanged", NULL);
    expect_run(stage, "continue", 0, "", "no unfinished operations");
}

/* --- other clusters --- */

/* A second cluster with the same objects, and the same user. */
static struct stage *start_other(const struct stage *stage)
{
    void *state = NULL;
    setup(&state);
    struct stage *other = state;
    other->run.environment[0] = stage->state_variable;
    return other;
}

static void stop_other(void *other)
{
    stage_teardown(&other);
}

static void another_cluster_leaves_a_resize_open(void **state)
{
    struct stage *stage = *state, *other = start_other(stage);
    CLEANUP_FREE char *pods = pods_text(stage, false);
    signal_converge(stage, SIGINT, SIG_DFL, 1, "to resume");
    expect_run(other, "continue", 0, "", "resize of StatefulSet db in namespace default is left alone");
    signal_converge(other, SIGINT, SIG_DFL, 1, "neosetctl-2.db");
    expect_run(stage, "continue" IN_TIME, 0, "converged to data=2Gi", "another cluster");
    assert_converged(stage, pods, "2Gi");
    expect_run(other, "continue" IN_TIME, 0, "converged to data=2Gi", "neosetctl-2.db");
    expect_run(stage, "continue", 0, "", "no unfinished operations");

    write_manifest(other, 1, "3Gi", THREE);
    expect_resize(other, "converge", IN_TIME, 0, "converged", NULL);
    const char *report = audit(stage, "postmortem --for sts/db -o markdown");
    /* The other cluster's first resize is in the second journal. This cluster's only one is left out. */
    assert_non_null(strstr(report, "in another cluster are left out (1)"));
    assert_non_null(strstr(report, "3Gi"));
    assert_non_null(strstr(report, " 2 operations, "));
    stop_other(other);
}

#define NEOSETS "/apis/apps.neo.io/v1alpha1/namespaces/default/neosets"

static bool neoset_is_ready(const struct stage *stage)
{
    return status_is(stage, NEOSETS "/web", "readyReplicas", 1);
}

static void a_report_follows_the_cluster_of_the_controller(void **state)
{
    static const char neoset[] =
        "{'apiVersion':'apps.neo.io/v1alpha1','kind':'NeoSet','metadata':{'name':'web'},'spec':{"
        "'replicas':1,'serviceName':'web','selector':{'matchLabels':{'app':'web'}},'template':{"
        "'metadata':{'labels':{'app':'web'}},'spec':{'containers':[{'name':'web','image':'web:1'}]}}}}";
    struct stage *stage = *state, *other = start_other(stage);
    start_controller(stage);
    expect_run(other, "apply -f deploy/crd.yaml", 0, NULL, "");
    stage_write(stage, "POST", NEOSETS, neoset);
    stage_write(other, "POST", NEOSETS, neoset);
    wait_until(stage, "the NeoSet is ready", neoset_is_ready);
    CLEANUP_FREE char *words =
        xasprintf("postmortem --for neo/web -o markdown --journal %s/controller.db", stage->folder);
    expect_run(other, "pause web", 0, "paused", NULL);
    assert_non_null(strstr(audit(stage, words), "left out (1)"));
    expect_run(stage, "pause web", 0, "paused", NULL);
    expect_run(other, "resume web", 0, "resumed", NULL);
    assert_non_null(strstr(audit(stage, words), "left out (2)"));
    stop_other(other);
}

static void a_delete_in_doubt_waits_for_its_cluster_and_blames_nobody(void **state)
{
    struct stage *stage = *state, *other = start_other(stage);
    interrupt_delete(stage, SIGKILL, -1, "");
    expect_run(other, "apply -f deploy/crd.yaml", 0, NULL, "neosetctl-2.db");
    stop_other(other);
    assert_non_null(strstr(audit(stage, "in-doubt -o csv"), "orphan-delete"));
    kubectl_apply(stage, "me");
    expect_run(stage, "continue" IN_TIME, 0, "converged", NULL);
    const char *report = audit(stage, "postmortem --for sts/db -o markdown");
    assert_non_null(strstr(report, "unconfirmed"));
    assert_null(strstr(report, "another writer"));
}

static void an_operation_of_a_lost_cluster_can_be_given_up(void **state)
{
    struct stage *stage = *state, *other = start_other(stage);
    interrupt_delete(stage, SIGKILL, -1, "");
    expect_run(stage, "continue --forget db", 1, "", "no other cluster");
    expect_run(other, "continue --forget db", 0, "", "cancelled");
    expect_run(other, "continue", 0, "", "no unfinished operations");
    assert_history(stage);
    stop_other(other);
}

/* --- what is reported --- */

static void signal_twice(pid_t program, void *stage, const void *number)
{
    signal_when_deleted(program, stage, number);
    let_pass(1000);
    assert_int_equal(kill(program, *(const int *)number), 0);
}

static void a_second_signal_exits_and_says_that_the_set_is_absent(void **state)
{
    struct stage *stage = *state;
    stage->run.cue = (struct program_cue){
        .words = "backed up", .act = signal_twice, .context = stage, .argument = &(int){SIGTERM}};
    expect_resize(stage, "converge", IN_TIME, 1, NULL, "StatefulSet db is absent");
}

static void small_claims_are_not_done(void **state)
{
    struct stage *stage = *state;
    orphan_pods(stage);
    kubectl_apply(stage, "me");
    expect_resize(stage, "plan", "", 0, "data-db-2 1Gi -> 2Gi", NULL);
    expect_resize(stage, "converge", "", 0, "kubectl patch pvc data-db-0 -n default", NULL);
    expect_resize(stage, "converge", " --wait-for-filesystem", 1, "", "3 PVCs are smaller");
}

static void continue_names_only_the_patch_for_small_claims(void **state)
{
    struct stage *stage = *state;
    signal_converge(stage, SIGINT, SIG_DFL, 1, "to resume");
    orphan_pods(stage);
    write_manifest(stage, 1, "3Gi", THREE);
    kubectl_apply(stage, "me");
    expect_run(stage, "continue", 0, "kubectl patch pvc", NULL);
    assert_null(strstr(stage->run.output, "rerun"));
}

static void an_owner_is_named_before_any_write(void **state)
{
    struct stage *stage = *state;
    stage_write(stage, "POST", "/api/v1/namespaces/default/configmaps", "{'metadata':{'name':'main'}}");
    CLEANUP_JSON cJSON *owner = stage_get(stage, "/api/v1/namespaces/default/configmaps/main");
    CLEANUP_FREE char *patch = xasprintf(
        "{'metadata':{'ownerReferences':[{'apiVersion':'v1','kind':'ConfigMap','name':'main','uid':'%s'}]}}",
        json_path_str(owner, "metadata", "uid", NULL));
    stage_write(stage, "PATCH", SETS "/db", patch);
    expect_resize(stage, "plan", "", 0, NULL, "Warning: ConfigMap main owns StatefulSet db");
}

static void a_plan_for_programs_has_no_prose(void **state)
{
    struct stage *stage = *state;
    static const char *const formats[] = {" -o csv", " -o jsonl", " -o yaml"};
    for (size_t i = 0; i < ARRAY_SIZE(formats); i++) {
        expect_resize(stage, "plan", formats[i], 0, "data-db-0", "3 PVCs to expand");
        assert_null(strstr(stage->run.output, "StatefulSet"));
    }
    uninstall(stage);
    expect_resize(stage, "plan", " -o json", 0, NULL, NULL);
    CLEANUP_JSON cJSON *plan = NULL;
    assert_int_equal(json_parse(stage->run.output, strlen(stage->run.output), &plan, NULL), 0);
    assert_string_equal(json_str(plan, "outcome"), "nothing");
}

#define SCENE(name, setup) cmocka_unit_test_setup_teardown(name, setup, stage_teardown)

int main(int argc, char **argv)
{
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    const struct CMUnitTest tests[] = {
        SCENE(a_plan_for_programs_has_no_prose, setup),
        SCENE(an_owner_is_named_before_any_write, setup),
        SCENE(small_claims_are_not_done, setup),
        SCENE(continue_names_only_the_patch_for_small_claims, setup),
        SCENE(orphans_do_not_get_an_old_image, setup),
        SCENE(orphans_are_not_scaled_back, setup),
        SCENE(apply_uses_its_manifest_instead, setup),
        SCENE(a_new_installation_is_not_resized, setup),
        SCENE(a_resize_without_a_backup_says_that_it_is_cancelled, setup),
        SCENE(an_uninstalled_set_returns_only_on_request, setup),
        SCENE(the_controller_deletes_the_backup_of_a_changed_set, setup),
        SCENE(a_report_follows_the_cluster_of_the_controller, setup),
        SCENE(another_cluster_leaves_a_resize_open, setup),
        SCENE(another_cluster_leaves_a_resize_open, setup_restricted),
        SCENE(a_cancel_names_what_it_does_not_stop, setup),
        SCENE(a_restart_overtakes_no_resize, setup),
        SCENE(an_overtaken_resize_is_resumed_by_name, setup),
        SCENE(a_resize_that_is_requested_again_is_not_overtaken, setup),
        SCENE(declared_sizes_overtake_a_resize_but_replicas_do_not, setup),
        SCENE(an_apply_of_the_old_size_ends_the_resize, setup),
        SCENE(orphans_without_their_service_are_no_proof, setup_slow_delete),
        SCENE(a_service_that_may_not_be_read_blocks_nothing, setup_service_readable_once),
        SCENE(a_second_signal_exits_and_says_that_the_set_is_absent, setup_slow_delete),
        SCENE(an_operation_of_a_lost_cluster_can_be_given_up, setup_slow_delete),
        SCENE(a_delete_in_doubt_waits_for_its_cluster_and_blames_nobody, setup_slow_delete),
    };
    return run_side_by_side("resume", tests, ARRAY_SIZE(tests));
}
