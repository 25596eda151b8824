/* SPDX-License-Identifier: Apache-2.0
 *
 * Runs a whole resize for each row of a table, on the cluster of converge_scene.h, and compares every write
 * and wait with the row. StatefulSet db has two replicas of 1Gi, and the manifest has 2Gi. */
#pragma once

#include "converge_scene.h"
#include "row_expect.h"

#include "volume/converge/recreate.h"
#include "volume/deploy/sizes.h"
#include "volume/retention.h"

#define PATIENCE_US (400 * US_PER_S)

struct resize_row {
    const char *name;
    /* Merge patches by the name of a PVC or pod, or for `set`, `manifest`, `revision`, `backup`, `quota` or
     * `events`.
     */
    const char *cluster;
    struct converge_options options;
    enum converge_service service;
    bool cannot_get_namespace;
    bool is_in_quiet_time;            /* the StatefulSet has only just declared its sizes */
    bool has_policy, shows_unmarking; /* as in the scene */
    const char *after, *then;         /* after this action, another client makes these changes */
    const char *rejected, *undone;    /* the API server rejects this action, or a webhook undoes it */
    /* The status and body of the response to the dry runs of db-1, after so many that pass. */
    int pod_status, pod_passes;
    const char *pod_response;

    const char *actions; /* "check" is the StatefulSet's dry runs, "try" a PVC's, and "wait" has no end */
    enum error_code code;
    const char *says, *warns;       /* patterns for the last message, if it matters, and for all warnings */
    const char *backup_annotations; /* if they matter */
};

struct resize_run {
    const struct resize_row *row;
    struct scene *scene;
    struct buf actions;
    int64_t waited_us;
    int pod_checks;
    bool is_change_due;
};

static inline void change_in_list(struct scene *scene, const cJSON *patch)
{
    bool is_pod = str_starts_with(patch->string, "db-");
    cJSON *list = is_pod ? scene->pods : scene->claims;
    if (!kube_object_find(list, patch->string))
        (is_pod ? add_pod : add_claim)(scene, patch->string, "{}");
    merge(named(list, patch->string), patch);
    if (cJSON_IsNull(patch))
        json_delete(cJSON_DetachItemViaPointer(list, named(list, patch->string)));
}

static inline void set_events(struct scene *scene, const cJSON *events)
{
    json_delete(scene->events);
    scene->events = json_copy(events);
}

static inline void change_cluster(struct scene *scene, const char *changes)
{
    CLEANUP_FREE char *text = xasprintf("{%s}", changes);
    CLEANUP_JSON cJSON *patches = row_parse(text);
    const cJSON *patch = NULL;
    cJSON_ArrayForEach (patch, patches) {
        if (str_equal(patch->string, "set") && cJSON_IsNull(patch))
            set_goes(scene);
        else if (str_equal(patch->string, "set"))
            merge(scene->set, patch);
        else if (str_equal(patch->string, "manifest") && cJSON_IsNull(patch))
            json_delete(STEAL(scene->desired));
        else if (str_equal(patch->string, "manifest"))
            merge(scene->desired, patch);
        else if (str_equal(patch->string, "revision"))
            merge(scene->revisions->child, patch);
        else if (str_equal(patch->string, "backup"))
            json_append_item(scene->revisions, json_copy(patch));
        else if (str_equal(patch->string, "quota"))
            json_append_item(scene->quotas, json_copy(patch));
        else if (str_equal(patch->string, "events"))
            set_events(scene, patch);
        else
            change_in_list(scene, patch);
    }
}

static inline void note_action(struct resize_run *run, const char *action)
{
    if (run->waited_us >= PATIENCE_US)
        buf_add_text(&run->actions, "wait; ");
    else if (run->waited_us > 0)
        buf_addf(&run->actions, "wait %gs; ", (double)run->waited_us / US_PER_S);
    run->waited_us = 0;
    if (action) {
        buf_addf(&run->actions, "%s; ", action);
        run->is_change_due |= str_equal(action, run->row->after);
    }
}

static inline void run_read(struct resize_run *run)
{
    struct scene *scene = run->scene;
    scene->boot_us += scene->turn.wait_us;
    run->waited_us += scene->turn.wait_us;
    CLEANUP_FREE char *wait = xasprintf("wait %gs", (double)run->waited_us / US_PER_S);
    if (run->is_change_due || str_equal(wait, run->row->after))
        change_cluster(scene, run->row->then);
    run->is_change_due = false;
    look(scene);
}

static inline void run_dry_run(struct resize_run *run)
{
    struct scene *scene = run->scene;
    if (scene->turn.stage == CONVERGE_CHECK_POD && str_equal(scene->turn.ask.name, "db-1") &&
        run->pod_checks++ >= run->row->pod_passes) {
        CLEANUP_JSON cJSON *body = row_parse(run->row->pod_response);
        CLEANUP_FREE char *text = json_print(body);
        answer(scene, run->row->pod_status, text);
        return;
    }
    CLEANUP_FREE char *action = NULL;
    if (scene->turn.stage == CONVERGE_CHECK_DELETE)
        action = xstrdup("check");
    if (scene->turn.stage == CONVERGE_CHECK_CLAIM)
        action = xasprintf("try %s", scene->turn.ask.name);
    if (action)
        note_action(run, action);
    if (action && str_equal(action, run->row->rejected))
        refuse(scene, 422, "Invalid", "");
    else
        agree(scene);
}

static inline char *action_of(const struct converge_action *turn)
{
    static const char *const verbs[CONVERGE_STAGE_COUNT] = {
        [CONVERGE_PROTECT] = "annotate",
        [CONVERGE_PROTECT_POD] = "annotate",
        [CONVERGE_PROTECT_REVISION] = "annotate revision",
        [CONVERGE_RETAIN] = "retain",
        [CONVERGE_END_RETENTION] = "release",
        [CONVERGE_UNMARK_POD] = "unmark",
        [CONVERGE_CLEAN] = "unmark",
    };
    const struct step_request *step = turn->step;
    if (step->kind == STEP_GROW_CLAIM)
        return xasprintf("%s to %s", step->name, growth_request(step->body));
    if (retention_declared_sizes(step->body))
        return xasprintf("retain %s for %s", step->name, retention_declared_sizes(step->body));
    CLEANUP_FREE char *sizes = step->kind == STEP_CREATE_STATEFULSET ? recreate_sizes_text(step->body) : NULL;
    if (sizes)
        return xasprintf("create with %s", sizes);
    return xasprintf("%s %s", verbs[turn->stage] ?: step_kind_info(step->kind)->text, step->name);
}

/* Also checks the step's preconditions. */
static inline cJSON *target_of(struct scene *scene, const struct step_request *step)
{
    if (step_creates(step->kind))
        return NULL;
    cJSON *list = step->resource == KUBE_CLAIM ? scene->claims
                  : step->resource == KUBE_POD ? scene->pods
                                               : scene->revisions;
    cJSON *target = step->resource == KUBE_STATEFULSET ? scene->set : named(list, step->name);
    assert_true(step->uid && step->version);
    assert_string_equal(step->uid, kube_object_uid(target));
    assert_string_equal(step->version, kube_object_version(target));
    return target;
}

static inline void run_step(struct resize_run *run)
{
    struct scene *scene = run->scene;
    const struct step_request *step = scene->turn.step;
    CLEANUP_FREE char *action = action_of(&scene->turn);
    cJSON *target = target_of(scene, step);
    note_action(run, action);
    if (step->kind == STEP_CREATE_REVISION && run->row->backup_annotations)
        row_expect_yaml(run->row->name, json_path(step->body, "metadata", "annotations", NULL),
                        run->row->backup_annotations);
    if (str_equal(action, run->row->rejected)) {
        tell(scene, JOURNAL_REJECTED);
    } else if (str_equal(action, run->row->undone)) {
        tell(scene, JOURNAL_APPLIED);
    } else if (step->kind == STEP_ORPHAN_DELETE) {
        apply(scene);
        set_goes(scene);
    } else if (step->kind == STEP_CREATE_STATEFULSET) {
        make_again(scene);
    } else {
        if (step->kind == STEP_PATCH_METADATA || step->kind == STEP_RESTORE_MANAGERS)
            merge(target, step->body);
        apply(scene);
    }
}

static inline void expect_result(struct resize_run *run)
{
    const struct resize_row *row = run->row;
    struct scene *scene = run->scene;
    CLEANUP_FREE char *name = xasprintf("%s (%s)", row->name, scene->turn.phrase ?: "");
    note_action(run, NULL);
    row_expect_text(name, buf_text(&run->actions), row->actions ?: "");
    row_expect_text(row->name, scene->turn.phrase, row->says ?: "*");
    if (scene->turn.code != row->code)
        fail_msg("%s: code %d, not %d", name, scene->turn.code, row->code);
    CLEANUP_BUF struct buf warnings = BUF_INIT(1 << 16);
    for (const char *warning = NULL; (warning = converge_next_warning(scene->converge)) != NULL;)
        buf_add_text(&warnings, warning);
    row_expect_text(row->name, buf_text(&warnings), row->warns ?: "");
}

static inline void run_resize(const struct resize_row *row)
{
    void *state = NULL;
    setup(&state);
    struct scene *scene = state;
    struct resize_run run = {.row = row, .scene = scene, .actions = BUF_INIT(1 << 20)};
    scene->quotas = json_new_array();
    scene->has_pod_rule = row->pod_status != 0;
    scene->service = row->service;
    scene->has_policy = row->has_policy;
    scene->shows_unmarking = row->shows_unmarking;
    scene->namespace_uid = row->cannot_get_namespace ? NULL : "n1";
    change_cluster(
        scene, "revision: {metadata: {resourceVersion: '2'}}, set: {metadata: {managedFields: [{manager: me, "
               "operation: Apply, fieldsV1: {'f:spec': {'f:selector': {}, 'f:replicas': {}}}}]}}");
    change_cluster(scene, row->cluster ?: "");
    CLEANUP_FREE char *version = sizes_version(scene->set);
    struct converge_options options = row->options;
    options.desired = scene->desired;
    options.quiet_version = row->is_in_quiet_time ? NULL : version;
    begin(scene, options);
    next(scene);
    for (int count = 0; scene->turn.next != CONVERGE_NEXT_END && run.waited_us < PATIENCE_US; count++) {
        if (count == 2000)
            fail_msg("%s: no end after %.500s", row->name, buf_text(&run.actions));
        if (scene->turn.next == CONVERGE_NEXT_READ)
            run_read(&run);
        else if (scene->turn.next == CONVERGE_NEXT_DRY_RUN)
            run_dry_run(&run);
        else
            run_step(&run);
    }
    expect_result(&run);
    buf_done(&run.actions);
    teardown(&state);
}

static inline void run_resizes(const struct resize_row *rows, size_t count)
{
    for (size_t i = 0; i < count; i++)
        run_resize(&rows[i]);
}
