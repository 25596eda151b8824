/* SPDX-License-Identifier: Apache-2.0
 *
 * A run that finds the manifest backup of an interrupted resize: when it may use it, and what it creates. */
#include "converge_scene.h"

/* Ends a run between the delete and the create, and starts another. */
static void interrupt(struct scene *scene, struct converge_options options)
{
    begin_desired(scene);
    reach_gap(scene);
    converge_free(scene->converge);
    begin(scene, options);
}

static void expect_outdated(struct scene *scene, const char *why)
{
    look(scene);
    expect(scene, CONVERGE_READ);
    look(scene);
    expect_end(scene, ERROR_FAILED, why);
}

static void add_newer_revision(struct scene *scene, const char *image)
{
    CLEANUP_FREE char *text =
        xasprintf("{'metadata':{'name':'db-2','labels':{'app':'db'}},'revision':2,"
                  "'data':{'spec':{'template':{'$patch':'replace','metadata':{'labels':{'app':'db'}},"
                  "'spec':{'containers':[{'name':'db','image':'%s'}]}}}}}",
                  image);
    json_append_item(scene->revisions, parse(text));
}

static void a_backup_that_would_delete_a_newer_pod_is_not_used(void **state)
{
    struct scene *scene = *state;
    interrupt(scene, (struct converge_options){0});
    add_pod(scene, "db-2", "{'metadata':{'ownerReferences':null}}");
    expect_outdated(scene, "scaled after the backup (pod db-2)");
}

static void a_backup_that_would_downgrade_the_pods_is_not_used(void **state)
{
    struct scene *scene = *state;
    interrupt(scene, (struct converge_options){0});
    add_newer_revision(scene, "mysql:9.0");
    expect_outdated(scene, "changed after the backup (revision db-2)");
}

static void the_controller_leaves_a_statefulset_that_returned_with_the_old_sizes(void **state)
{
    struct scene *scene = *state;
    CLEANUP_JSON cJSON *old = json_copy(scene->set);
    interrupt(scene, (struct converge_options){.mode = CONVERGE_MODE_FINISH});
    set_comes(scene, old, "u2");
    json_remove(json_get(scene->set, "metadata"), "annotations");
    look(scene);
    unmark_pods(scene);
    expect(scene, CONVERGE_DELETE_BACKUP);
    apply(scene);
    look(scene);
    expect_end(scene, ERROR_NONE, "leaving it unchanged");
}

static void a_new_installation_of_the_same_name_is_not_resized(void **state)
{
    struct scene *scene = *state;
    CLEANUP_JSON cJSON *old = json_copy(scene->set);
    interrupt(scene, (struct converge_options){0});
    set_comes(scene, old, "u2");
    json_remove(json_get(scene->set, "metadata"), "annotations");
    change(named(scene->pods, "db-0"), "{'metadata':{'uid':'new-0'}}");
    change(named(scene->pods, "db-1"), "{'metadata':{'uid':'new-1'}}");
    look(scene);
    unmark_pods(scene);
    expect(scene, CONVERGE_DELETE_BACKUP);
    apply(scene);
    look(scene);
    expect_end(scene, ERROR_NONE, "leaving it unchanged");
}

static void with_the_same_pods_the_resize_starts_over(void **state)
{
    struct scene *scene = *state;
    CLEANUP_JSON cJSON *old = json_copy(scene->set);
    interrupt(scene, (struct converge_options){0});
    set_comes(scene, old, "u2");
    json_remove(json_get(scene->set, "metadata"), "annotations");
    look(scene);
    expect(scene, CONVERGE_DELETE_BACKUP);
    apply(scene);
    look(scene);
    expect(scene, CONVERGE_CHECK_CREATE);
    CLEANUP_FREE char *body = json_print(scene->turn.ask.body);
    assert_non_null(strstr(body, "2Gi"));
}

/* The garbage collector would delete that pod. */
static void a_pod_that_still_names_the_deleted_statefulset_is_released_after_the_create(void **state)
{
    struct scene *scene = *state;
    interrupt(scene, (struct converge_options){0});
    look(scene);
    make_again(scene);
    json_remove(json_get(scene->set, "metadata"), "annotations");
    add_pod(scene, "db-2", "{}");
    look(scene);
    expect(scene, CONVERGE_RELEASE);
    assert_string_equal(scene->turn.step->name, "db-2");
}

static void other_finalizers_return_with_the_statefulset(void **state)
{
    struct scene *scene = *state;
    change(scene->set, "{'metadata':{'finalizers':['orphan','example.com/hold']}}");
    interrupt(scene, (struct converge_options){0});
    look(scene);
    expect(scene, CONVERGE_RECREATE);
    CLEANUP_FREE char *finalizers =
        json_print(json_path(scene->turn.step->body, "metadata", "finalizers", NULL));
    assert_string_equal(finalizers, "[\"example.com/hold\"]");
}

static void a_field_that_is_removed_while_it_terminates_does_not_return(void **state)
{
    struct scene *scene = *state;
    change(scene->set, "{'spec':{'minReadySeconds':30}}");
    begin_desired(scene);
    reach_delete(scene);
    apply(scene);
    change(scene->set, "{'metadata':{'deletionTimestamp':'" OLD "','finalizers':['orphan']}}");
    change(scene->set, "{'spec':{'minReadySeconds':null}}");
    look(scene);
    expect(scene, CONVERGE_UPDATE_BACKUP);
    merge(named(scene->revisions, scene->turn.step->name), scene->turn.step->body);
    tell(scene, JOURNAL_APPLIED);
    set_goes(scene);
    look(scene);
    expect(scene, CONVERGE_RECREATE);
    assert_null(json_path(scene->turn.step->body, "spec", "minReadySeconds", NULL));
}

static void a_backup_with_invalid_changes_is_used_only_on_request(void **state)
{
    static const char *const texts[] = {"[{\"op\":\"remove\"}]", "3", "{", "{\"template\":[1]}"};
    struct scene *scene = *state;
    begin_desired(scene);
    reach_gap(scene);
    cJSON *annotations =
        json_path(named(scene->revisions, "db-kept-u1-abcde"), "metadata", "annotations", NULL);
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        json_set_str(annotations, BACKUP_RETURN, texts[i]);
        converge_free(scene->converge);
        begin(scene, (struct converge_options){.mode = CONVERGE_MODE_FINISH});
        look(scene);
        look(scene);
        expect_end(scene, ERROR_FAILED, BACKUP_RETURN " of ControllerRevision db-kept-u1-abcde");
        converge_free(scene->converge);
        begin(scene, (struct converge_options){.mode = CONVERGE_MODE_RESTORE});
        look(scene);
        expect(scene, CONVERGE_RECREATE);
        assert_non_null(json_path(scene->turn.step->body, "spec", "template", "spec", NULL));
    }
    json_set_str(annotations, BACKUP_PODS, texts[0]);
    assert_null(backup_pods(named(scene->revisions, "db-kept-u1-abcde")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RULE(a_backup_with_invalid_changes_is_used_only_on_request),
        RULE(a_backup_that_would_delete_a_newer_pod_is_not_used),
        RULE(a_backup_that_would_downgrade_the_pods_is_not_used),
        RULE(the_controller_leaves_a_statefulset_that_returned_with_the_old_sizes),
        RULE(a_new_installation_of_the_same_name_is_not_resized),
        RULE(with_the_same_pods_the_resize_starts_over),
        RULE(a_pod_that_still_names_the_deleted_statefulset_is_released_after_the_create),
        RULE(other_finalizers_return_with_the_statefulset),
        RULE(a_field_that_is_removed_while_it_terminates_does_not_return),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
