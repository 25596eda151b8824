/* SPDX-License-Identifier: Apache-2.0
 *
 * The tasks that create, update and delete pods, one at a time. A case edits the objects, calls observe(),
 * sets what the earlier tasks would have decided, and checks the exact writes. */
#include "base/json_make.h"
#include "fake_set_parts.h"
#include "neoset/model/rules/quota.h"
#include "neoset/plan/act/act.h"
#include "row_object.h"

#define LONG_AGO "'2020-01-01T00:00:00Z'"
#define PDB "updateStrategy: {podDisruptionBudget: db}"
#define HOOK "{fromContainer: main, command: [x]}"

/* Four Ready pods of db:1, each with a PVC. db:2 is the update revision, and no pod has it yet. */
static struct fake *fake;
static struct fake_snapshot seen;
static struct neoset_decision decision;
static struct plan plan;

static void edit(cJSON *object, const char *members)
{
    CLEANUP_FREE char *text = xasprintf("{%s}", members);
    CLEANUP_JSON cJSON *patch = row_parse(text);
    row_merge(object, patch);
}

static void forget(void)
{
    if (!plan.snapshot)
        return;
    plan_done(&plan);
    neoset_decision_done(&decision);
    fake_snapshot_done(&seen);
    plan = (struct plan){0};
}

static int clean_up(void **state)
{
    (void)state;
    forget();
    fake_free(STEAL(fake));
    return 0;
}

static int prepare(void **state)
{
    clean_up(state);
    fake = fake_make(4, "db:1");
    edit(fake->set, "spec: {podManagementPolicy: Parallel, volumeClaimTemplates: [{metadata: {name: data}, "
                    "spec: {resources: {requests: {storage: 1Gi}}}}]}");
    fake_run(fake, 6);
    fake_set_fence(fake, 4);
    fake_set_image(fake, "db:2");
    fake_settle(fake);
    fake_set_fence(fake, 0);
    return 0;
}

static void observe(void)
{
    forget();
    fake_snapshot_make(fake, &seen);
    decision = (struct neoset_decision){.requeue_boot_us = INT64_MAX};
    plan_begin(&plan, &seen.snapshot, &decision);
    plan.template_revision = plan.spec_revision;
    plan.active = true;
    plan_member_states(&plan);
}

static void remove_object(cJSON *list, const char *name)
{
    json_delete(cJSON_DetachItemViaPointer(list, fake_find(list, name)));
}

static void remove_pods(const char *ordinals)
{
    for (; *ordinals; ordinals++)
        remove_object(fake->pods, (char[]){'d', 'b', '-', *ordinals, '\0'});
}

static void accept_dry_run(void)
{
    neoset_note_dry_run(fake->memory, fake_text(fake, "updateRevisionName"), DRY_RUN_ACCEPTED, NULL,
                        fake->boot_us);
}

static void reject(struct kube_ref target, enum step_kind kind, const char *fingerprint, int http,
                   const char *message)
{
    neoset_note_outcome(fake->memory,
                        &(struct step_outcome){.step_kind = kind,
                                               .target = target,
                                               .fingerprint = fingerprint,
                                               .kind = JOURNAL_REJECTED,
                                               .http = http,
                                               .summary = message},
                        fake->boot_us);
}

/* revision: the status field that names it. */
static void reject_pod(const char *pod, const char *revision, int http, const char *message)
{
    CLEANUP_FREE char *fingerprint = xasprintf("create/%s", fake_text(fake, revision));
    reject((struct kube_ref){KUBE_POD, "default", pod}, STEP_CREATE_POD, fingerprint, http, message);
}
#define CURRENT "currentRevisionName"
#define UPDATE "updateRevisionName"

/* Each step as "operation: reason; ", and then each Event as "!Reason ". */
static char *describe(void)
{
    struct buf text = BUF_INIT(SIZE_MAX);
    for (size_t i = 0; i < decision.step_count; i++)
        buf_addf(&text, "%s: %s; ", decision.steps[i]->operation_kind, decision.steps[i]->reason);
    for (size_t i = 0; i < decision.event_count; i++)
        buf_addf(&text, "%s%s ", decision.events[i].warning ? "!" : "", decision.events[i].reason);
    return buf_take(&text);
}

#define assert_writes(expected)                                                                              \
    do {                                                                                                     \
        CLEANUP_FREE char *described = describe();                                                           \
        assert_string_equal(described, expected);                                                            \
    } while (0)

#define assert_creates(expected)                                                                             \
    do {                                                                                                     \
        plan_create(&plan);                                                                                  \
        assert_writes(expected);                                                                             \
    } while (0)

#define assert_message(part)                                                                                 \
    do {                                                                                                     \
        if (!strstr(plan.message ?: "", part))                                                               \
            fail_msg("\"%s\" is not in: %s", part, plan.message ?: "");                                      \
    } while (0)

#define CASE(name) static void name([[maybe_unused]] void **state)

/* --- recreating ----------------------------------------------------------------------------------------- */

static struct slot *make_overdue(enum member_state member, int attempt)
{
    edit(fake_pod(fake, "db-3"), "status: {conditions: [], containerStatuses: []}");
    observe();
    struct slot *slot = &plan.slots[3];
    slot->recreate_because = xstrdup("late");
    slot->recreate_attempt = attempt;
    slot->state = member;
    return slot;
}

CASE(a_recreation_is_a_repair_once_the_update_is_over)
{
    static const struct {
        enum member_state state;
        int attempt;
        const char *writes, *fingerprint;
        bool is_for_update;
    } rows[] = {
        {MEMBER_IDLE, 0, "repair: db-3: recreate it (late); Recreating ", "repair", false},
        {MEMBER_DONE, 0, "repair: db-3: recreate it (late); Recreating ", "repair", false},
        {MEMBER_VERIFYING, 0, "rollout: db-3: recreate it (late); Recreating ", "", true},
        {MEMBER_VERIFYING, 2, "rollout: db-3: recreate it, attempt 2 of 3 (late); !Retrying ", "/2", false},
    };
    accept_dry_run();
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct slot *slot = make_overdue(rows[i].state, rows[i].attempt);
        plan_recreate_overdue(&plan);
        assert_writes(rows[i].writes);
        assert_int_equal(decision.steps[0]->kind, STEP_DELETE);
        assert_string_equal(decision.steps[0]->uid, slot->pod->uid);
        assert_true(decision.steps[0]->lowers_availability);
        assert_true(str_ends_with(decision.steps[0]->fingerprint, rows[i].fingerprint));
        assert_int_equal(plan.recreates_pod, rows[i].is_for_update);
    }
}

CASE(an_overdue_pod_stays_while_anything_holds_it)
{
    enum { FULL_JOURNAL, LOST_NODE, IN_HOOK, OPEN_WRITE, REFUSED, HOLDS };
    accept_dry_run();
    for (int hold = 0; hold < HOLDS; hold++) {
        struct slot *slot = make_overdue(MEMBER_VERIFYING, 0);
        seen.snapshot.journal_is_full = hold == FULL_JOURNAL;
        slot->diagnosis = hold == LOST_NODE ? DIAGNOSIS_NODE_LOST
                          : hold == IN_HOOK ? DIAGNOSIS_IN_HOOK
                                            : DIAGNOSIS_NONE;
        plan.pod_write_open = hold == OPEN_WRITE;
        plan.refused = hold == REFUSED;
        plan_recreate_overdue(&plan);
        assert_writes("");
        assert_false(plan.recreates_pod);
    }
}

CASE(only_a_retry_deletes_a_pod_whose_replacement_is_rejected)
{
    neoset_note_dry_run(fake->memory, fake_text(fake, UPDATE), DRY_RUN_REJECTED, "no", fake->boot_us);
    for (int attempt = 0; attempt < 2; attempt++) {
        make_overdue(MEMBER_VERIFYING, attempt);
        plan_recreate_overdue(&plan);
        assert_int_equal(decision.step_count, attempt);
    }
}

/* --- updating ------------------------------------------------------------------------------------------- */

static struct slot *make_due(enum pod_write write)
{
    observe();
    struct slot *slot = &plan.slots[3];
    (void)plan_next_for(&plan, slot);
    slot->next->write = write;
    slot->may_stop = true;
    return slot;
}

static void clear_last_pod(void)
{
    edit(fake->set, "status: {leftStableOrdinals: [3]}");
}

CASE(a_pod_goes_down_only_after_the_status_says_so)
{
    plan_update_pod(&plan, make_due(WRITE_CLOSE_GATE));
    assert_writes("");
    assert_true(rollout_status_is_cleared(&plan.next, 3));
    clear_last_pod();
    plan_update_pod(&plan, make_due(WRITE_CLOSE_GATE));
    assert_writes("rollout: db-3: set readiness gate False before the update; ");
}

CASE(a_write_that_keeps_the_pod_in_service_does_not_clear_it)
{
    struct slot *slot = make_due(WRITE_NONE);
    slot->next->stays_in_service = true;
    slot->next->again_boot_us = fake->boot_us + 1;
    plan_update_pod(&plan, slot);
    assert_false(rollout_status_is_cleared(&plan.next, 3));
    assert_int_equal(decision.requeue_boot_us, fake->boot_us + 1);
    assert_null(plan.message);
}

CASE(a_patch_after_a_resize_names_its_image)
{
    clear_last_pod();
    struct slot *slot = make_due(WRITE_PATCH);
    slot->resize.state = RESIZE_VERIFIED;
    plan_update_pod(&plan, slot);
    assert_writes("rollout: db-3: image db:1 -> db:2; ");
    assert_true(decision.steps[0]->lowers_availability);
}

CASE(a_patch_of_labels_takes_no_pod_down)
{
    clear_last_pod();
    struct slot *slot = make_due(WRITE_PATCH);
    slot->next->change.method = CHANGE_METADATA;
    plan_update_pod(&plan, slot);
    assert_int_equal(decision.step_count, 1);
    assert_false(decision.steps[0]->lowers_availability);
}

CASE(a_resize_waits_for_its_dry_run)
{
    clear_last_pod();
    struct slot *slot = make_due(WRITE_RESIZE);
    struct pod_change *change = &slot->next->change;
    APPEND(change->resizes, change->resize_count,
           (struct container_resize){.container = xstrdup("main"), .to.milli[REQUESTS_CPU] = 1000});
    plan_update_pod(&plan, slot);
    assert_writes("");
    assert_int_equal(decision.admission.kind, ADMISSION_RESIZE);
}

static void set_many_containers(int tag)
{
    CLEANUP_JSON cJSON *containers = json_new_array();
    for (int i = 0; i < 120; i++) {
        CLEANUP_FREE char *name = xasprintf("c%d", i), *image = xasprintf("db:%0400d", tag);
        json_append_item(containers, json_make("{name: %s, image: %s}", name, image));
    }
    CLEANUP_FREE char *text = json_print(containers);
    fake_edit(fake, text, "template", "spec", "containers", NULL);
}

CASE(a_pod_whose_update_would_not_fit_its_annotation_is_recreated)
{
    fake_free(fake);
    fake = fake_make(1, "db:1");
    set_many_containers(1);
    fake_run(fake, 4);
    set_many_containers(2);
    for (int i = 0; i < 20 && fake->counts.deletes == 0; i++)
        fake_run(fake, 1);
    assert_int_equal(fake->counts.deletes, 1);
    assert_int_equal(fake->counts.patches, 0);
}

/* --- PVCs ----------------------------------------------------------------------------------------------- */

CASE(a_new_pvc_has_the_accepted_size)
{
    remove_pods("1");
    remove_object(fake->claims, "data-db-1");
    for (int is_refused = 0; is_refused < 2; is_refused++) {
        observe();
        plan.accepted_sizes = is_refused ? json_make("{data: 2Gi}") : NULL;
        assert_creates("repair: create PVC data-db-1 for db-1; ");
        assert_string_equal(
            json_path_str(decision.steps[0]->body, "spec", "resources", "requests", "storage", NULL),
            is_refused ? "2Gi" : "1Gi");
    }
}

CASE(only_a_new_pod_waits_for_a_pvc_that_a_pod_owns)
{
    edit(fake_find(fake->claims, "data-db-1"),
         "metadata: {ownerReferences: [{kind: Pod, name: db-1, uid: x}]}");
    edit(fake_pod(fake, "db-1"), "status: {phase: Pending}");
    observe();
    assert_creates("");
    assert_null(plan.message);
    remove_pods("1");
    observe();
    assert_creates("");
    assert_message("once the garbage collector has deleted the PVC data-db-1");
}

/* --- rejected pods -------------------------------------------------------------------------------------- */

CASE(only_an_invalid_first_pod_fails_a_new_neoset)
{
    static const struct {
        const char *revision, *message;
        int http, partition;
        bool has_failed;
    } rows[] = {
        {UPDATE, "Apply a corrected template", 400, 0, true},
        {UPDATE, "Apply a corrected template", 422, 0, true},
        {UPDATE, "rejected step", 403, 0, false},
        {UPDATE, "rejected step", 409, 0, false},
        {CURRENT, "db-0 is being created", 422, 0, false},
        {CURRENT, "partition 1 keeps db-0 on the first template", 422, 1, true},
        {CURRENT, "partition 1 keeps db-0 on the first template", 403, 1, false},
        {CURRENT, "rejected step", 409, 1, false},
    };
    remove_pods("0123");
    edit(fake->set, "status: {currentRevisionProven: false, doneOrdinals: []}");
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        fake_set_fence(fake, rows[i].partition);
        reject_pod("db-0", rows[i].revision, rows[i].http, "no");
        observe();
        plan_create(&plan);
        assert_message(rows[i].message);
        assert_int_equal(plan.refused, rows[i].has_failed);
    }
}

enum obstacle {
    NO_OBSTACLE,
    CONFLICT,
    OTHER_REVISION,
    NO_ROLLOUT,
    NEWER_TEMPLATE,
    NO_UPDATE_REVISION,
    PAUSED,
    HELD_BACK,
    NO_ROOM,
    NOT_ITS_TURN,
    NO_DRY_RUN,
};

/* The lost db-1 is rejected so many times. True if it may then leave the current revision. */
static bool is_cleared(enum obstacle obstacle, int times, const char *message)
{
    fake_restart(fake);
    fake_pause(fake, obstacle == PAUSED);
    fake_set_fence(fake, obstacle == HELD_BACK ? 2 : 0);
    for (int i = 0; i < times; i++)
        reject_pod("db-1", obstacle == OTHER_REVISION ? UPDATE : CURRENT, obstacle == CONFLICT ? 409 : 403,
                   message);
    if (obstacle != NO_DRY_RUN)
        accept_dry_run();
    observe();
    plan.active = obstacle != NO_ROLLOUT;
    plan.turn = obstacle == NOT_ITS_TURN ? TURN_HELD : TURN_GO;
    int began = plan.disruptions.began_unavailable = obstacle == NO_ROOM;
    plan.dry_run_pending = plan.dry_run_incomplete =
        obstacle == NEWER_TEMPLATE || obstacle == NO_UPDATE_REVISION;
    if (plan.dry_run_pending)
        plan.template_revision = NULL;
    if (obstacle == NO_UPDATE_REVISION)
        plan.update_revision = NULL;
    plan_create(&plan);
    bool result = rollout_status_is_cleared(&plan.next, 1);
    assert_int_equal(plan.disruptions.began_unavailable, began + result);
    return result;
}

CASE(a_rejected_member_moves_to_the_update_revision_only_if_that_is_safe)
{
    remove_pods("1");
    for (enum obstacle obstacle = NO_OBSTACLE; obstacle <= NO_DRY_RUN; obstacle++) {
        bool only_lacks_room = obstacle == NO_ROOM || obstacle == NOT_ITS_TURN;
        assert_int_equal(is_cleared(obstacle, 1, "no"), obstacle == NO_OBSTACLE);
        assert_int_equal(is_cleared(obstacle, 2, QUOTA_EXCEEDED "pods"), obstacle == NO_OBSTACLE);
        assert_int_equal(is_cleared(obstacle, 2, "no"), obstacle == NO_OBSTACLE || only_lacks_room);
        if (obstacle == PAUSED)
            assert_message("If the new template fixes that, unset spec.updateStrategy.pause.");
        if (obstacle == HELD_BACK)
            assert_message("If the new template fixes that, lower spec.updateStrategy.partition.");
    }
}

/* Otherwise it would return on the old version while the status says that it has left it. */
CASE(a_member_that_was_just_cleared_is_not_created_until_that_is_stored)
{
    remove_pods("1");
    observe();
    (void)plan_clear(&plan, &plan.slots[1]);
    assert_creates("");
    fake->open_pod = "db-1"; /* a create that is in doubt is sent again as it was */
    observe();
    (void)plan_clear(&plan, &plan.slots[1]);
    assert_creates("repair: create db-1 with db:1; ");
    fake->open_pod = NULL;
    edit(fake->set, "status: {leftStableOrdinals: [1]}");
    observe();
    assert_creates("rollout: create db-1 with db:2; ");
    assert_true(decision.steps[0]->restores_service);
}

/* --- revisions ------------------------------------------------------------------------------------------ */

CASE(a_pod_needs_a_template_but_no_image)
{
    cJSON *revision = fake_find(fake->revisions, fake_text(fake, CURRENT));
    remove_pods("1");
    edit(revision, "data: {spec: {template: {spec: {containers: [{name: main}]}}}}");
    observe();
    assert_creates("repair: create db-1 with its image; ");
    edit(revision, "data: null");
    observe();
    assert_creates("");
}

/* A NeoSet that gets a template while it is stopped starts like a new one. */
CASE(a_first_pod_waits_while_its_revision_is_missing)
{
    fake_free(fake);
    fake = fake_make(1, "db:1");
    fake_run(fake, 5);
    fake_scale(fake, 0);
    fake_run(fake, 2);
    fake_set_image(fake, "db:2");
    fake_settle(fake);
    remove_object(fake->revisions, fake_text(fake, UPDATE));
    fake->probe_refused = true;
    fake_set_image(fake, "db:3");
    fake_scale(fake, 1);
    fake_run(fake, 5);
    assert_null(fake_pod(fake, "db-0"));
    fake->probe_refused = false;
    fake_run(fake, 30);
    assert_string_equal(fake_image(fake, "db-0"), "db:3");
}

CASE(pods_wait_for_the_order_only_after_a_scale_to_zero)
{
    remove_pods("1");
    for (int is_cold = 0; is_cold < 2; is_cold++) {
        observe();
        plan.turn = TURN_SETTLING;
        str_replace(&plan.next.cold_start, is_cold ? COLD_START_DUE : NULL);
        assert_creates(is_cold ? "" : "repair: create db-1 with db:1; ");
    }
}

/* --- afterReplacement ----------------------------------------------------------------------------------- */

CASE(a_replacement_waits_for_the_status_unless_that_is_rejected)
{
    edit(fake->set, "spec: {" PDB ", hooks: {afterUpdate: {fromContainer: main, command: [x], "
                    "afterReplacement: true}}}");
    remove_pods("1");
    observe();
    plan_follow_hooks(&plan);
    plan_update_hooks(&plan);
    assert_creates("");

    cJSON *stored = json_make("[{hook: afterUpdate, ordinal: 1, state: Due, replacement: true}]");
    json_set_item(json_get(fake->set, "status"), "hooks", stored);
    observe();
    assert_creates("repair: create db-1 with db:1; ");

    edit(fake->set, "status: {hooks: null}");
    reject((struct kube_ref){KUBE_NEOSET, "default", "db"}, STEP_ADVANCE, "", 403, "no");
    observe();
    plan_follow_hooks(&plan);
    plan_update_hooks(&plan);
    assert_creates("repair: create db-1 with db:1; !EvictionsNotHeld ");
}

/* --- the order ------------------------------------------------------------------------------------------ */

#define ORDERED "podManagementPolicy: OrderedReady"
#define REMOVING_DB_0                                                                                        \
    "status: {hooks: [{hook: beforeScaleDown, ordinal: 0, pod: db-hook-bcdfghjklm, attempt: 1, started: "    \
    "true, "                                                                                                 \
    "state: Failed}]}"

/* db-0 has this level and diagnosis. True if the missing db-1 is created. */
static bool is_created_above(enum service_level level, enum diagnosis diagnosis)
{
    observe();
    plan.slots[0].level = level;
    plan.slots[0].diagnosis = diagnosis;
    plan_create(&plan);
    return decision.step_count > 0 && str_equal(decision.steps[0]->name, "db-1");
}

CASE(a_new_member_passes_a_taken_back_removal_only_under_a_pdb)
{
    remove_pods("123");
    edit(fake->set, "spec: {" ORDERED ", hooks: {beforeScaleDown: " HOOK "}}, " REMOVING_DB_0);
    assert_false(is_created_above(LEVEL_SERVING, DIAGNOSIS_NONE));
    assert_message("db-1 will be created once db-0 is available.");
    edit(fake->set, "spec: {" PDB "}");
    assert_true(is_created_above(LEVEL_SERVING, DIAGNOSIS_NONE));
    assert_false(is_created_above(LEVEL_READY, DIAGNOSIS_NONE));
    edit(fake->set, "status: {hooks: null}");
    assert_false(is_created_above(LEVEL_SERVING, DIAGNOSIS_NONE));
}

CASE(a_lost_pod_does_not_wait_for_one_that_is_being_removed)
{
    remove_pods("1");
    edit(fake->set, "spec: {" ORDERED ", hooks: {beforeScaleDown: " HOOK "}}");
    assert_true(is_created_above(LEVEL_SERVING, DIAGNOSIS_NONE));
    assert_false(is_created_above(LEVEL_NOT_READY, DIAGNOSIS_NONE));
    edit(fake->set, REMOVING_DB_0);
    assert_true(is_created_above(LEVEL_NOT_READY, DIAGNOSIS_NONE));
}

CASE(only_a_pod_that_was_deleted_for_its_update_passes_a_failing_one)
{
    remove_pods("1");
    edit(fake->set, "spec: {" ORDERED "}");
    assert_false(is_created_above(LEVEL_NOT_READY, DIAGNOSIS_FAILING));
    assert_false(is_created_above(LEVEL_NOT_READY, DIAGNOSIS_NODE_LOST));
    edit(fake->set, "status: {leftStableOrdinals: [1]}");
    assert_true(is_created_above(LEVEL_NOT_READY, DIAGNOSIS_FAILING));
    assert_true(is_created_above(LEVEL_NOT_READY, DIAGNOSIS_NODE_LOST));
    assert_false(is_created_above(LEVEL_NOT_READY, DIAGNOSIS_NONE));
}

CASE(a_create_in_flight_counts_towards_its_batch)
{
    remove_pods("123");
    observe();
    assert_creates("scale: create db-1 with db:1; ");
    observe();
    plan.slots[1].open_step = &(struct neoset_open_step){0};
    assert_creates("");
}

CASE(a_lost_pod_that_awaits_its_removal_hook_returns)
{
    remove_pods("3");
    edit(fake->set, "spec: {replicas: 3, hooks: {beforeScaleDown: " HOOK "}}, "
                    "status: {hooks: [{hook: beforeScaleDown, ordinal: 3, state: Due}]}");
    observe();
    assert_creates("repair: create db-3 with db:1; ");
}

/* --- repairing ------------------------------------------------------------------------------------------ */

CASE(a_pod_that_ended_without_a_reason_is_recreated)
{
    edit(fake_pod(fake, "db-1"), "status: {phase: Failed}");
    observe();
    assert_creates("repair: db-1 terminated (no reason given): recreate it; !PodEnded ");
    assert_message("db-1 terminated (Failed)");
    assert_string_equal(decision.events[0].note, "db-1 terminated (no reason given) and will be recreated.");
    edit(fake_pod(fake, "db-1"), "status: {phase: Succeeded}");
    observe();
    assert_creates("repair: db-1 terminated (no reason given): recreate it; !PodEnded ");
    assert_message("db-1 terminated (Succeeded)");
    observe();
    seen.snapshot.journal_is_full = true;
    assert_creates("");
}

CASE(a_stuck_pod_is_named_with_its_node)
{
    edit(fake_pod(fake, "db-1"), "metadata: {deletionTimestamp: " LONG_AGO "}, spec: {nodeName: a}");
    observe();
    assert_creates("");
    assert_true(slot_lost_node(&plan.slots[1]));
    assert_message("db-1 is terminating and will be recreated.");
    edit(fake_pod(fake, "db-1"), "status: {phase: Succeeded, containerStatuses: []}");
    observe();
    assert_creates("");
    assert_message("db-1 is stuck terminating on node a.");
    edit(fake_pod(fake, "db-1"), "metadata: {deletionTimestamp: unreadable}");
    observe();
    assert_creates("");
    assert_message("db-1 is terminating and will be recreated.");
}

CASE(a_terminating_pod_says_why_updates_in_place_have_ended)
{
    edit(fake_pod(fake, "db-1"), "metadata: {deletionTimestamp: unreadable}");
    observe();
    plan.in_place_suspended = xstrdup("container db of db-2 restarted again");
    assert_creates("");
    assert_message(
        "db-1 is terminating and will be recreated, because container db of db-2 restarted again.");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, prepare, clean_up)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_recreation_is_a_repair_once_the_update_is_over),
        TEST(an_overdue_pod_stays_while_anything_holds_it),
        TEST(only_a_retry_deletes_a_pod_whose_replacement_is_rejected),
        TEST(a_pod_goes_down_only_after_the_status_says_so),
        TEST(a_write_that_keeps_the_pod_in_service_does_not_clear_it),
        TEST(a_patch_after_a_resize_names_its_image),
        TEST(a_patch_of_labels_takes_no_pod_down),
        TEST(a_resize_waits_for_its_dry_run),
        TEST(a_pod_whose_update_would_not_fit_its_annotation_is_recreated),
        TEST(a_new_pvc_has_the_accepted_size),
        TEST(only_a_new_pod_waits_for_a_pvc_that_a_pod_owns),
        TEST(only_an_invalid_first_pod_fails_a_new_neoset),
        TEST(a_rejected_member_moves_to_the_update_revision_only_if_that_is_safe),
        TEST(a_member_that_was_just_cleared_is_not_created_until_that_is_stored),
        TEST(a_pod_needs_a_template_but_no_image),
        TEST(a_first_pod_waits_while_its_revision_is_missing),
        TEST(pods_wait_for_the_order_only_after_a_scale_to_zero),
        TEST(a_replacement_waits_for_the_status_unless_that_is_rejected),
        TEST(a_new_member_passes_a_taken_back_removal_only_under_a_pdb),
        TEST(a_lost_pod_does_not_wait_for_one_that_is_being_removed),
        TEST(only_a_pod_that_was_deleted_for_its_update_passes_a_failing_one),
        TEST(a_create_in_flight_counts_towards_its_batch),
        TEST(a_lost_pod_that_awaits_its_removal_hook_returns),
        TEST(a_pod_that_ended_without_a_reason_is_recreated),
        TEST(a_stuck_pod_is_named_with_its_node),
        TEST(a_terminating_pod_says_why_updates_in_place_have_ended),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
