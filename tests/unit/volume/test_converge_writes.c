/* SPDX-License-Identifier: Apache-2.0
 *
 * The exact writes of a resize in the situations of deploy/docs/reference/volumes.md. */
#include "resize_table.h"

#include "volume/orphan_check.h"
#include "volume/retention.h"

/* --- the cluster --- */

#define SET(patch) "set: {" patch "},"
#define PVC(ordinal, patch) "data-db-" #ordinal ": {" patch "},"
#define POD(ordinal, patch) "db-" #ordinal ": {" patch "},"
#define BOTH_PVCS(patch) PVC(0, patch) PVC(1, patch)
#define ANNOTATED(annotations) "metadata: {annotations: {" annotations "}},"
#define UNANNOTATED "metadata: {annotations: null},"

#define TEMPLATE(size)                                                                                       \
    "spec: {volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], "           \
    "storageClassName: std, resources: {requests: {storage: " size "}}}}]},"
#define MANIFEST(size) "manifest: {" TEMPLATE(size) "},"
#define NO_MANIFEST "manifest: null,"
#define DECLARES(size) ANNOTATED(SIZES_ANNOTATION ": data=" size ", " SIZES_BY_ANNOTATION ": me")
#define QUOTA(size)                                                                                          \
    "quota: {metadata: {name: q}, status: {hard: {requests.storage: " size                                   \
    "}, used: {requests.storage: 2Gi}}},"

#define REQUESTS(size) "spec: {resources: {requests: {storage: " size "}}},"
#define HAS(size) REQUESTS(size) "status: {capacity: {storage: " size "}},"
#define IN_STATE(size, state)                                                                                \
    REQUESTS(size)                                                                                           \
    "status: {allocatedResources: {storage: " size "}, allocatedResourceStatuses: {storage: " state "}},"
#define INFEASIBLE(size) IN_STATE(size, "ControllerResizeInfeasible")
#define ON_NODE(size) IN_STATE(size, "NodeResizePending")
#define WITH_CONDITION(size, type) REQUESTS(size) "status: {conditions: [{type: " type ", status: 'True'}]},"
#define BY_US                                                                                                \
    "metadata: {managedFields: [{manager: neosetctl, operation: Update, "                                    \
    "fieldsV1: {'f:spec': {'f:resources': {'f:requests': {'f:storage': {}}}}}}]},"

/* --- the options --- */

#define MODE(name) .options.mode = CONVERGE_MODE_##name
#define GOAL(text) .options.goal.sizes = (char *)(text)
#define CONTROLLER .options.caller = CALLER_CONTROLLER
#define RECOVER .options.goal.recovers = true
#define FILE_SYSTEM .options.goal.waits_for_file_system = true
#define DEGRADED .options.goal.allows_unready = true

/* --- the actions --- */

#define TRY "check; try data-db-0; try data-db-1; "
#define EXPAND TRY "data-db-0 to 2Gi; data-db-1 to 2Gi; "
#define EXPAND_ONE(ordinal) "check; try data-db-" #ordinal "; data-db-" #ordinal " to 2Gi; "
#define BACK_UP "create-revision db-kept-u1-abcde"
#define DROP_BACKUP "delete db-kept-u1-abcde; "
#define REPLACE "check; " BACK_UP "; orphan-delete db; create with data=2Gi; restore-managers db; "
#define RECREATE REPLACE DROP_BACKUP
#define UNMARK "unmark db-0; unmark db-1; "

#define FAILS(pattern) .code = ERROR_FAILED, .says = (pattern)
#define REFUSES(pattern) .code = ERROR_REFUSED, .says = (pattern)
#define SAME_PODS ": the same 2 pods, none restarted"

TABLE(only_a_larger_size_is_written)
{
    static const struct resize_row rows[] = {
        {"larger", .actions = EXPAND RECREATE,
         .says = "*to data=2Gi, PVC expansion requested, recreated" SAME_PODS},
        {"the same", MANIFEST("1024Mi"), .says = "StatefulSet db: nothing to converge"},
        {"smaller", MANIFEST("500Mi"), REFUSES("*")},
        {"another VolumeAttributesClass",
         "manifest: {spec: {volumeClaimTemplates: [{metadata: {name: data}, spec: "
         "{volumeAttributesClassName: gold, resources: {requests: {storage: 1Gi}}}}]}}",
         REFUSES("*leave the claim template*kubectl patch pvc data-db-N -n prod*gold*")},
        {"a fractional size", NO_MANIFEST SET(TEMPLATE("1181116006400m")), .says = "*kubectl patch*1.1Gi*"},
        {"invalid", MANIFEST("big"), .code = ERROR_INVALID},
        {"a PVC is Pending", PVC(1, "status: {phase: Pending}"), FAILS("*data-db-1*")},
        {"one PVC has it", PVC(0, HAS("3Gi")), .actions = EXPAND_ONE(1) RECREATE,
         .says = "*expansion requested*"},
        {"both have it", BOTH_PVCS(HAS("2Gi")), .actions = "check; " RECREATE,
         .says = "*2Gi, recreated" SAME_PODS},
        {"another workload's PVC", PVC(7, "metadata: {labels: null}"), .actions = EXPAND RECREATE,
         .says = "*1 PVC is skipped: data-db-7*"},
        {"a plan", MODE(PLAN), .actions = TRY,
         .says = "*2 PVCs to expand, then the StatefulSet is recreated*"},
        {"a resumed goal", NO_MANIFEST, GOAL("data=2Gi"), .actions = EXPAND RECREATE},
        {"a goal for other templates", NO_MANIFEST, GOAL("data=2Gi,wal=1Gi"), .says = "*nothing to converge"},
        {"no goal", NO_MANIFEST, .says = "*nothing to converge"},
        {"created over smaller PVCs", SET(TEMPLATE("2Gi")),
         .says = "*nothing to converge: 2 PVCs*kubectl patch*"},
        {"the same, without a goal", NO_MANIFEST SET(TEMPLATE("2Gi")), .says = "*2 PVCs are smaller*"},
        {"the same, by a GitLabCore", NO_MANIFEST SET(TEMPLATE("2Gi")) PVC(0, UNANNOTATED), MODE(CLAIMS),
         CONTROLLER, .actions = EXPAND, .says = "*to data=2Gi, PVC expansion requested"},
        {"declared", NO_MANIFEST SET(DECLARES("2Gi")), MODE(DECLARED), CONTROLLER,
         .actions = "try data-db-0; try data-db-1; data-db-0 to 2Gi; data-db-1 to 2Gi; check; " RECREATE},
        {"declared just now", NO_MANIFEST SET(DECLARES("2Gi")), MODE(DECLARED), CONTROLLER,
         .is_in_quiet_time = true,
         .actions = "try data-db-0; try data-db-1; data-db-0 to 2Gi; data-db-1 to 2Gi; "},
        {"as much is declared", SET(DECLARES("2Gi")), .actions = EXPAND RECREATE},
        {"more is declared", SET(DECLARES("20Gi")), REFUSES("*declares data=20Gi, more than*")},
        {"the same, for a GitLabCore", SET(DECLARES("20Gi")), CONTROLLER, .actions = EXPAND RECREATE},
        {"the same, for a goal", NO_MANIFEST SET(DECLARES("20Gi")), GOAL("data=2Gi"),
         .actions = EXPAND RECREATE},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

TABLE(an_obstacle_stops_the_expansion_at_the_first_pvc)
{
    static const struct resize_row rows[] = {
        {"a quota with room", QUOTA("4Gi"), .actions = EXPAND RECREATE},
        {"room for one", QUOTA("3Gi"), .actions = TRY, FAILS("*raise the quota*(nothing was written)")},
        {"the same, in a plan", QUOTA("3Gi"), MODE(PLAN), .actions = TRY, FAILS("*raise the quota*")},
        {"a quota comes", .after = "data-db-0 to 2Gi", .then = QUOTA("2Gi"),
         .actions = TRY "data-db-0 to 2Gi; ", FAILS("*keep their new request)")},
        {"the last dry run fails", .rejected = "try data-db-1", .actions = TRY, .code = ERROR_INVALID},
        {"a competing writer", .undone = "data-db-0 to 2Gi", .actions = TRY "data-db-0 to 2Gi; ",
         FAILS("*competing writer*")},
        {"infeasible", PVC(0, INFEASIBLE("2Gi")), FAILS("infeasible: PVC data-db-0*")},
        {"the same, for a GitLabCore", PVC(0, INFEASIBLE("2Gi")), CONTROLLER, FAILS("*data-db-0*")},
        {"a silent driver", PVC(0, REQUESTS("2Gi")), .actions = "wait 30s; " EXPAND_ONE(1) RECREATE},
        {"the driver retries", PVC(0, WITH_CONDITION("2Gi", "ControllerResizeError")), .actions = "wait; "},
        {"it may be retrying", PVC(0, WITH_CONDITION("2Gi", "Resizing")), .actions = "wait; "},
        {"a plan does not wait", PVC(0, WITH_CONDITION("2Gi", "Resizing")), MODE(PLAN),
         .actions = "check; try data-db-1; "},
        {"another StatefulSet is checked again", .after = "data-db-0 to 2Gi",
         .then = SET("metadata: {uid: u7}"),
         .actions = TRY "data-db-0 to 2Gi; check; data-db-1 to 2Gi; wait; "},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

#define TYPO PVC(1, BY_US INFEASIBLE("20Gi"))
#define LOWER_FIRST "check; try data-db-1; try data-db-0; data-db-1 to 2Gi; data-db-0 to 2Gi; "
#define PARTLY_GROWN                                                                                         \
    REQUESTS("20Gi")                                                                                         \
    "status: {capacity: {storage: 2Gi}, allocatedResources: {storage: 20Gi}, "                               \
    "allocatedResourceStatuses: {storage: ControllerResizeInfeasible}}"

TABLE(a_request_is_lowered_only_when_a_user_asks_for_it)
{
    static const struct resize_row rows[] = {
        {"a corrected typo", TYPO, .actions = LOWER_FIRST RECREATE},
        {"another client's request", PVC(1, INFEASIBLE("20Gi")), FAILS("*resize recover*")},
        {"an older goal", NO_MANIFEST TYPO, GOAL("data=2Gi"), FAILS("infeasible*")},
        {"a GitLabCore", TYPO, CONTROLLER, FAILS("*requests 20Gi*")},
        {"before Kubernetes 1.32", TYPO, .rejected = "try data-db-1", .actions = "check; try data-db-1; ",
         FAILS("infeasible*")},
        {"the template has the size", SET(TEMPLATE("2Gi")) PVC(0, HAS("2Gi")) TYPO,
         .says = "*still requests 20Gi*"},
        {"recover", TYPO, RECOVER, .actions = EXPAND RECREATE},
        {"recover the template too", SET(TEMPLATE("20Gi")) TYPO, RECOVER, .actions = EXPAND RECREATE},
        {"its plan", SET(TEMPLATE("20Gi")) TYPO, RECOVER, MODE(PLAN), .actions = TRY,
         .says = "*recovering to data=2Gi; 2 PVCs change, then *"},
        {"recover one PVC", SET(TEMPLATE("2Gi")) PVC(0, HAS("2Gi")) TYPO, RECOVER, .actions = EXPAND_ONE(1)},
        {"its plan", SET(TEMPLATE("2Gi")) PVC(0, HAS("2Gi")) TYPO, RECOVER, MODE(PLAN),
         .actions = "check; try data-db-1; ", .says = "*1 PVCs change"},
        {"recover to an infeasible size", BOTH_PVCS(INFEASIBLE("2Gi")), RECOVER, FAILS("infeasible*")},
        {"recover to the capacity", SET(TEMPLATE("20Gi")) BOTH_PVCS(PARTLY_GROWN), RECOVER,
         REFUSES("*above the capacity*")},
        {"a GitLabCore skips those PVCs", SET(TEMPLATE("20Gi")) BOTH_PVCS(PARTLY_GROWN), RECOVER, CONTROLLER,
         .actions = "check; " RECREATE},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

#define RESIZED(first, second) SET(TEMPLATE("2Gi")) PVC(0, first) PVC(1, second)

TABLE(the_wait_for_file_systems_succeeds_only_when_every_pvc_has_the_size)
{
    static const struct resize_row rows[] = {
        {"they grow", FILE_SYSTEM, .after = "wait 9s", .then = BOTH_PVCS(HAS("2Gi")),
         .actions = EXPAND RECREATE "wait 9s; ", .says = "*PVCs resized, recreated" SAME_PODS},
        {"one has no pod", PVC(7, ""), FILE_SYSTEM, .after = "wait 9s",
         .then = BOTH_PVCS(HAS("2Gi")) PVC(7, ON_NODE("2Gi")),
         .actions =
             TRY "try data-db-7; data-db-0 to 2Gi; data-db-1 to 2Gi; data-db-7 to 2Gi; " RECREATE "wait 9s; ",
         .says =
             "*2Gi, PVC expansion requested, recreated*no pod uses PVC data-db-7, so its file system grows*"},
        {"one waits", RESIZED(HAS("2Gi"), ON_NODE("2Gi")), FILE_SYSTEM, .actions = "wait; ",
         .says = "PVC data-db-1 has not*"},
        {"two wait", RESIZED(ON_NODE("2Gi"), ON_NODE("2Gi")), FILE_SYSTEM, .actions = "wait; ",
         .says = "2 PVCs have not*"},
        {"infeasible", RESIZED(ON_NODE("2Gi"), INFEASIBLE("2Gi")), FILE_SYSTEM, FAILS("infeasible*")},
        {"never requested", RESIZED(HAS("2Gi"), ""), FILE_SYSTEM, FAILS("*1 PVC is smaller*")},
        {"notes describe the end", RESIZED(HAS("2Gi"), REQUESTS("3Gi")) PVC(7, "metadata: {labels: null}"),
         FILE_SYSTEM, .after = "wait 1s", .then = PVC(1, HAS("3Gi")) "data-db-7: null",
         .actions = "wait 1s; ", .says = "*nothing to converge"},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

#define UNREADY "status: {conditions: []},"
#define RUNS_OLD "metadata: {labels: {controller-revision-hash: db-0}},"
#define JUST_CREATED "metadata: {creationTimestamp: '" YOUNG "'},"
#define STRATEGY(fields) SET("spec: {updateStrategy: {" fields "}}")

/* Trace g5: a new pod is not settled. */
TABLE(the_delete_waits_for_settled_pods)
{
    static const struct resize_row rows[] = {
        {"two seconds old", POD(1, JUST_CREATED), .actions = EXPAND "wait 3s; " RECREATE},
        {"missing", "db-1: null", .actions = EXPAND "wait; ", .says = "1 of 2 pods exist"},
        {"unready", POD(1, UNREADY), .actions = EXPAND "wait; ",
         .says = "db-1 is not ready*--allow-degraded)"},
        {"degraded", POD(1, UNREADY), DEGRADED, .actions = EXPAND "wait 180s; " RECREATE},
        {"degraded and outdated", POD(1, UNREADY RUNS_OLD), DEGRADED, .actions = EXPAND "wait; "},
        {"a new pod gets three minutes too", POD(1, UNREADY), DEGRADED, .after = "wait 1s",
         .then = POD(1, JUST_CREATED), .actions = EXPAND "wait 183s; " RECREATE},
        {"a rollout", STRATEGY("rollingUpdate: null") POD(0, RUNS_OLD), .actions = EXPAND "wait; "},
        {"below the partition", STRATEGY("rollingUpdate: {partition: 1}") POD(0, RUNS_OLD),
         .actions = EXPAND RECREATE},
        {"OnDelete", STRATEGY("type: OnDelete") POD(0, RUNS_OLD), .actions = EXPAND RECREATE},
        {"declared, and two seconds old",
         NO_MANIFEST SET(DECLARES("2Gi")) BOTH_PVCS(HAS("2Gi")) POD(1, JUST_CREATED), MODE(DECLARED),
         CONTROLLER, .says = "*five seconds old"},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

#define FINALIZED "metadata: {finalizers: [example.com/hold]}"
#define OWNED "metadata: {ownerReferences: [{kind: Shop, name: shop, uid: s1}]}"
#define SCALED                                                                                               \
    "metadata: {managedFields: [{manager: kubectl, subresource: scale, fieldsV1: {'f:spec': {'f:replicas': " \
    "{}}}}]},"

#define NOT_MARKED ANNOTATED(ORPHAN_MARK_ANNOTATION ": null")

TABLE(the_pods_are_marked_while_they_have_no_owner)
{
    static const struct resize_row rows[] = {
        {"a resize", POD(0, NOT_MARKED) POD(1, UNANNOTATED), .shows_unmarking = true,
         .actions = EXPAND "annotate db-0; annotate db-1; " REPLACE UNMARK DROP_BACKUP},
        {"a GitLabCore", POD(0, NOT_MARKED), CONTROLLER, .shows_unmarking = true,
         .actions = EXPAND "annotate db-0; " REPLACE UNMARK DROP_BACKUP},
        {"a mark without the label", POD(0, "metadata: {labels: {" ORPHAN_MARK_LABEL ": null}}"),
         .actions = EXPAND "annotate db-0; " RECREATE},
        {"cancelled before the backup", NO_MANIFEST, MODE(CANCEL), .actions = UNMARK},
        {"a Job's marks stay", .cluster = MANIFEST("1Gi")},
        {"the mark is rejected", POD(0, NOT_MARKED), .rejected = "annotate db-0",
         .actions = EXPAND "annotate db-0; " RECREATE, .warns = "pod db-0*fewer replicas delete it*"},
        {"its removal is rejected", .shows_unmarking = true, .rejected = "unmark db-0",
         .actions = EXPAND REPLACE UNMARK DROP_BACKUP,
         .warns = "pod db-0*keeps the annotation " ORPHAN_MARK_ANNOTATION "*"},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

TABLE(a_user_is_warned_of_clients_that_may_create_the_statefulset)
{
    static const struct resize_row rows[] = {
        {"an owner", SET(OWNED), .actions = EXPAND RECREATE, .warns = "Shop shop owns*"},
        {"a finalizer", SET(FINALIZED), .actions = EXPAND RECREATE,
         .warns = "*finalizer (example.com/hold)*"},
        {"its plan", SET(FINALIZED), MODE(PLAN), .actions = TRY, .warns = "*finalizer (example.com/hold)*"},
        {"a GitLabCore's finalizer", SET(FINALIZED), CONTROLLER, .actions = EXPAND RECREATE},
        {"scaled like the manifest", SET(SCALED), .actions = EXPAND RECREATE},
        {"scaled beyond it", SET(SCALED) "manifest: {spec: {replicas: 1}}", .actions = EXPAND RECREATE,
         .warns = "*let no tool apply its manifest*"},
        {"with the policy", SET(SCALED) "manifest: {spec: {replicas: 1}}", .has_policy = true,
         .actions = EXPAND RECREATE},
        {"no manifest", NO_MANIFEST SET(SCALED), GOAL("data=2Gi"), .actions = EXPAND RECREATE,
         .warns = "*let no tool apply its manifest*"},
        {"a GitLabCore", SET(SCALED) "manifest: {spec: {replicas: 1}}", CONTROLLER,
         .actions = EXPAND RECREATE},
        {"no recreation", NO_MANIFEST SET(TEMPLATE("2Gi") OWNED), MODE(CLAIMS), .actions = EXPAND},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

#define LOCAL_PATH ANNOTATED("volume.kubernetes.io/storage-provisioner: rancher.io/local-path")

TABLE(a_provisioner_that_never_expands_is_named)
{
    static const struct resize_row rows[] = {
        {"a plan", PVC(1, LOCAL_PATH), MODE(PLAN), .actions = TRY,
         .warns = "*local-path*data-db-1*neosetctl replace*"},
        {"a resize", PVC(1, LOCAL_PATH), .actions = EXPAND RECREATE, .warns = "*local-path*",
         .says = "StatefulSet db requests data=2Gi*But*data-db-1 keeps its capacity*"},
        {"its volume is large enough", PVC(1, LOCAL_PATH HAS("2Gi")), .actions = EXPAND_ONE(0) RECREATE,
         .says = "*converged*"},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

static void a_refusal_invites_no_setting_that_cannot_help(void **state)
{
    struct scene *scene = *state;
    change(scene->classes->child, "{'allowVolumeExpansion':null,'provisioner':'rancher.io/local-path'}");
    begin_desired(scene);
    look(scene);
    expect_end(scene, ERROR_REFUSED, "rancher.io/local-path, does not expand volumes");
    expect_phrase(scene, "neosetctl replace");
}

static void only_a_user_of_argo_cd_is_told_of_its_annotations(void **state)
{
    struct scene *scene = *state;
    change(scene->claims->child, "{'metadata':{'annotations':null}}");
    grow_all(scene);
    assert_true(converge_step_concerns_user(scene->converge));
    look(scene);
    expect(scene, CONVERGE_PROTECT);
    assert_false(converge_step_concerns_user(scene->converge));
    change(scene->set, "{'metadata':{'labels':{'argocd.argoproj.io/instance':'shop'}}}");
    assert_true(converge_step_concerns_user(scene->converge));
}

#define ANNOTATE "annotate data-db-0; annotate data-db-1; "

TABLE(the_delete_waits_for_the_annotations_against_argo_cd)
{
    static const struct resize_row rows[] = {
        {"everything",
         BOTH_PVCS(UNANNOTATED) POD(0, UNANNOTATED) POD(1, UNANNOTATED) "revision: {" UNANNOTATED "}",
         .actions = EXPAND ANNOTATE "annotate db-0; annotate db-1; annotate revision db-1; " RECREATE},
        {"one PVC", PVC(1, UNANNOTATED), .actions = EXPAND "annotate data-db-1; " RECREATE},
        {"a plan", BOTH_PVCS(UNANNOTATED HAS("2Gi")), MODE(PLAN), .actions = "check; "},
        {"rejected on a PVC", BOTH_PVCS(UNANNOTATED), .rejected = "annotate data-db-1",
         .actions = EXPAND ANNOTATE, .code = ERROR_FORBIDDEN, .says = "*while annotating PVCs*"},
        {"removed from a PVC", BOTH_PVCS(UNANNOTATED), .undone = "annotate data-db-0",
         .actions = EXPAND ANNOTATE, FAILS("*annotations from PVC data-db-0*")},
        {"removed from both", PVC(1, UNANNOTATED), .after = "annotate data-db-1",
         .then = BOTH_PVCS(UNANNOTATED), .actions = EXPAND "annotate data-db-1; ",
         FAILS("*from PVC data-db-1*")},
        {"a new PVC of that name", BOTH_PVCS(UNANNOTATED), .after = "annotate data-db-1",
         .then = PVC(0, "metadata: {uid: new, annotations: null}"),
         .actions = EXPAND ANNOTATE "annotate data-db-0; " RECREATE},
        {"rejected on a pod", POD(0, UNANNOTATED) POD(1, UNANNOTATED), .rejected = "annotate db-0",
         .actions = EXPAND "annotate db-0; annotate db-1; " RECREATE,
         .warns = "pod db-0 *the server's words"},
        {"removed from a pod", POD(0, UNANNOTATED), .undone = "annotate db-0",
         .actions = EXPAND "annotate db-0; annotate db-0; annotate db-0; " RECREATE,
         .warns = "pod db-0 *undoes the change"},
        {"no uid for a precondition", POD(0, "metadata: {uid: null, annotations: null}"),
         .actions = EXPAND RECREATE},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

#define REJECTS(status, message)                                                                             \
    .pod_status = (status),                                                                                  \
    .pod_response = "{kind: Status, status: Failure, code: " #status ", message: '" message "'}"
#define DENIES(status) REJECTS(status, "admission webhook \"x\" denied the request: hunter2")
#define REWRITES(list, version)                                                                              \
    .pod_status = 200,                                                                                       \
    .pod_response = "{metadata: {resourceVersion: '" version "'}, spec: {" list ": [{image: mirror/db}]}}"
#define OVERRIDDEN SET(ANNOTATED(ORPHAN_CHECK_OVERRIDE ": 'true'"))
#define OBEYS "*rejects an update of pod db-1*ignore-pod-denial*stays terminating*"
#define DECLARED_AND_OVERRIDDEN                                                                              \
    NO_MANIFEST BOTH_PVCS(HAS("2Gi")) SET(ANNOTATED(                                                         \
        ORPHAN_CHECK_OVERRIDE ": 'true', " SIZES_ANNOTATION ": data=2Gi, " SIZES_BY_ANNOTATION ": me")),     \
        MODE(DECLARED), CONTROLLER
#define RETRIED EXPAND "wait 4s; "

TABLE(no_pod_is_written_or_orphaned_if_admission_would_reject_or_restart_one)
{
    static const struct resize_row rows[] = {
        {"invalid", REJECTS(422, "no"), .actions = EXPAND,
         REFUSES("*owner of pod db-1*kubectl annotate sts/db -n prod*")},
        {"the same, overridden", OVERRIDDEN, REJECTS(422, "no"), .actions = EXPAND RECREATE, .warns = OBEYS},
        {"overridden for declared sizes", DECLARED_AND_OVERRIDDEN, REJECTS(422, "no"),
         REFUSES("*cannot be recreated*"), .actions = "check; "},
        {"a denial, overridden for declared sizes", DECLARED_AND_OVERRIDDEN, DENIES(422),
         .actions = "check; " RECREATE},
        {"a GitLabCore", CONTROLLER, REJECTS(422, "no"), .actions = EXPAND, REFUSES("*")},
        {"a plan", MODE(PLAN), REJECTS(422, "no"), .actions = "check; ",
         REFUSES("*resize expand sts/db -n prod --size data=2Gi*")},
        {"a plan of the expansion", MODE(PLAN), .options.plans_only_expansion = true, REJECTS(422, "no"),
         .actions = TRY},
        {"an image", OVERRIDDEN, REWRITES("containers", "3"), .actions = EXPAND, REFUSES("*restarts it*")},
        {"a sidecar's image", REWRITES("initContainers", "3"), .actions = EXPAND, REFUSES("*restarts it*")},
        {"already rewritten", POD(1, "spec: {containers: [{image: mirror/db}]}"), REWRITES("containers", "3"),
         .actions = EXPAND RECREATE},
        {"changed since the list", REWRITES("containers", "4"), .actions = RETRIED, FAILS("*repeatedly*")},
        {"denied", DENIES(400), .actions = EXPAND,
         REFUSES("*webhook x. Correct*kubectl annotate sts/db -n prod*")},
        {"overridden", OVERRIDDEN, DENIES(422), .actions = EXPAND RECREATE, .warns = OBEYS},
        {"no permission", REJECTS(403, "no"), .actions = EXPAND RECREATE},
        {"no dry runs", REJECTS(400, "no"), .actions = EXPAND RECREATE},
        {"a timeout", REJECTS(504, "no"), .actions = RETRIED, .code = ERROR_TIMED_OUT},
        {"no pod is annotated", POD(0, UNANNOTATED), DENIES(403), .actions = EXPAND,
         REFUSES("*keep the old size*continue -n prod --cancel db*")},
        {"each pod is checked once", DENIES(403), .pod_passes = 1, .actions = EXPAND RECREATE},
        {"no recreation", NO_MANIFEST SET(TEMPLATE("2Gi")), MODE(CLAIMS), DENIES(403), .actions = EXPAND},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

static void a_pod_whose_patch_was_rejected_is_checked_after_the_20_seconds_too(void **state)
{
    struct scene *scene = *state;
    change(named(scene->pods, "db-1"), "{'metadata':{'annotations':null}}");
    scene->has_pod_rule = true;
    grow_all(scene);
    look(scene);
    assert_string_equal(scene->turn.ask.name, "db-0");
    scene->boot_us += 20 * US_PER_S;
    agree(scene);
    expect(scene, CONVERGE_PROTECT_POD);
    tell(scene, JOURNAL_REJECTED);
    look(scene);
    expect(scene, CONVERGE_CHECK_POD);
    assert_string_equal(scene->turn.ask.name, "db-1");
    refuse(scene, 422, "Invalid", "");
    expect_end(scene, ERROR_REFUSED, "owner of pod db-1");
}

#define PENDING "status: {phase: Pending, capacity: null},"

TABLE(only_a_controller_waits_for_the_pvc_of_a_new_pod)
{
    static const struct resize_row rows[] = {
        {"a command", PVC(1, PENDING), FAILS("*is Pending: wait until it is Bound*")},
        {"a GitLabCore", PVC(1, PENDING), CONTROLLER, .after = "wait 3s",
         .then = PVC(1, "status: {phase: Bound, capacity: {storage: 1Gi}}"),
         .actions = "wait 3s; " EXPAND RECREATE},
        {"no pod will use it", PVC(2, PENDING), CONTROLLER, FAILS("*data-db-2*")},
        {"it is Lost", PVC(1, "status: {phase: Lost}"), CONTROLLER, FAILS("*is Lost*")},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

#define ONLY(sizes) .options.goal.only_expands = true, .options.expanded = KUBE_STATEFULSET, GOAL(sizes)
#define RESUMED .options.come_from = "data=1Gi (uid u1-abcdefgh)"
#define TRY_PVCS "try data-db-0; try data-db-1; "
#define EXPAND_PVCS TRY_PVCS "data-db-0 to 2Gi; data-db-1 to 2Gi; "
#define EXPAND_PVC(ordinal) "try data-db-" #ordinal "; data-db-" #ordinal " to 2Gi; "
#define NEEDS_DETACH                                                                                         \
    REQUESTS("2Gi")                                                                                          \
    "status: {allocatedResources: {storage: 2Gi}, conditions: [{type: ControllerResizeError, status: "       \
    "'True', message: 'rpc error: code = FailedPrecondition desc = in use'}]}"
#define BEHIND_EARLIER                                                                                       \
    BOTH_PVCS(REQUESTS("2Gi") "status: {allocatedResources: {storage: 1500Mi}, allocatedResourceStatuses: "  \
                              "{storage: NodeResizePending}}")
#define TWO_TEMPLATES                                                                                        \
    "spec: {volumeClaimTemplates: [{metadata: {name: data}, spec: {storageClassName: std, resources: "       \
    "{requests: {storage: 1Gi}}}}, {metadata: {name: a}, spec: {storageClassName: std, resources: "          \
    "{requests: {storage: 1Gi}}}}]},"

TABLE(resize_expand_writes_only_pvcs)
{
    static const struct resize_row rows[] = {
        {"larger", NO_MANIFEST, ONLY("data=2Gi"), .actions = EXPAND_PVCS,
         .says = "*request at least data=2Gi, and 2 of them are still expanding*still gets data=1Gi*resize "
                 "converge*"},
        {"pods that are down, and nothing annotated",
         NO_MANIFEST POD(0, "status: null") "db-1: null," BOTH_PVCS(UNANNOTATED), ONLY("data=2Gi"),
         .actions = EXPAND_PVCS},
        {"another resize's step annotation", NO_MANIFEST SET(ANNOTATED(STEP_ANNOTATION ": k-1")),
         ONLY("data=2Gi"), .actions = EXPAND_PVCS},
        {"an owner",
         NO_MANIFEST SET("metadata: {ownerReferences: [{kind: Kafka, name: k}], finalizers: [x]}"),
         ONLY("data=2Gi"), .actions = EXPAND_PVCS, .says = "*set the size in Kafka k*"},
        {"done before", NO_MANIFEST BOTH_PVCS(HAS("3Gi")), ONLY("data=2Gi"),
         .says = "*already have at least data=2Gi; PVC data-db-0 keeps its 3Gi*"},
        {"the template has the size", NO_MANIFEST SET(TEMPLATE("2Gi")), ONLY("data=2Gi"),
         .actions = EXPAND_PVCS, .says = "*waits for that)"},
        {"another template's expansion has failed",
         NO_MANIFEST SET(TWO_TEMPLATES) "a-db-0: {" INFEASIBLE("9Ti") "}", ONLY("data=2Gi"),
         .actions = EXPAND_PVCS},
        {"the file systems", NO_MANIFEST, ONLY("data=2Gi"), FILE_SYSTEM, .after = "wait 3s",
         .then =
             BOTH_PVCS(REQUESTS("2Gi") "status: {capacity: {storage: 2Gi}, allocatedResourceStatuses: null}"),
         .actions = EXPAND_PVCS "wait 3s; ", .says = "*are expanded to data=2Gi*"},
        {"a plan", NO_MANIFEST, ONLY("data=2Gi"), MODE(PLAN), .actions = TRY_PVCS,
         .says = "*: 2 PVCs to expand"},
        {"smaller", NO_MANIFEST, ONLY("data=500Mi"), REFUSES("*cannot shrink*")},
        {"a quota", NO_MANIFEST QUOTA("3Gi"), ONLY("data=2Gi"), .actions = TRY_PVCS,
         FAILS("*raise the quota*")},
        {"more is declared", NO_MANIFEST SET(DECLARES("3Gi")), ONLY("data=2Gi"),
         REFUSES("*declares data=3Gi*")},
        {"no replicas", NO_MANIFEST SET("spec: {replicas: 0}") "db-0: null, db-1: null", ONLY("data=2Gi"),
         FILE_SYSTEM, .actions = EXPAND_PVCS, .says = "*grows when it is next mounted*"},
        {"no replicas, and an earlier expansion",
         NO_MANIFEST SET("spec: {replicas: 0}") BEHIND_EARLIER "db-0: null, db-1: null", ONLY("data=2Gi"),
         FILE_SYSTEM, .actions = "wait; ",
         .says = "*needs a pod that mounts the volume: scale the workload up"},
        {"the same, with pods", NO_MANIFEST BEHIND_EARLIER, ONLY("data=2Gi"), FILE_SYSTEM,
         .actions = "wait; ", .says = "*waits until the node has finished an earlier expansion*"},
        {"less is declared", NO_MANIFEST SET(DECLARES("1500Mi")), ONLY("data=2Gi"), .actions = EXPAND_PVCS,
         .says = "*declares are unchanged*deploy it*"},
        {"infeasible", NO_MANIFEST PVC(0, INFEASIBLE("2Gi")), ONLY("data=2Gi"),
         FAILS("*resize expand` again*")},
        {"mistyped", NO_MANIFEST PVC(0, INFEASIBLE("2Ti") BY_US), ONLY("data=2Gi"), .actions = EXPAND_PVCS},
        {"mistyped, before Kubernetes 1.32", NO_MANIFEST PVC(0, INFEASIBLE("2Ti") BY_US), ONLY("data=2Gi"),
         .rejected = "try data-db-0", .actions = "try data-db-0; " EXPAND_PVC(1),
         FAILS("*refuses to lower*")},
        {"mistyped by another client", NO_MANIFEST PVC(0, INFEASIBLE("2Ti")), ONLY("data=2Gi"),
         .actions = EXPAND_PVCS},
        {"an older goal lowers nothing", NO_MANIFEST PVC(0, INFEASIBLE("2Ti") BY_US), ONLY("data=2Gi"),
         RESUMED, .actions = EXPAND_PVC(1), FAILS("*data-db-0 requests 2Ti, which is infeasible*again*")},
        {"a colleague's larger size has reached a volume",
         NO_MANIFEST PVC(0, HAS("20Gi")) PVC(1, REQUESTS("20Gi") BY_US), ONLY("data=2Gi"),
         .says = "*data-db-0 keeps its 20Gi*data-db-1 still requests 20Gi*"},
        {"smaller PVCs grow all the same", NO_MANIFEST PVC(0, HAS("20Gi")) PVC(2, REQUESTS("20Gi") BY_US),
         ONLY("data=2Gi"), .actions = EXPAND_PVC(1)},
        {"the driver waits for a detach", NO_MANIFEST PVC(0, NEEDS_DETACH), ONLY("data=2Gi"),
         .actions = "wait; ",
         .says = "PVC data-db-0: the storage driver waits for the volume to be detached*scale the workload "
                 "to 0*"},
        {"Helm deploys a PVC", NO_MANIFEST PVC(0, ANNOTATED("meta.helm.sh/release-name: shop")),
         ONLY("data=2Gi"), .actions = EXPAND_PVCS,
         .says = "*set the size of PVC data-db-0 to 2Gi in *Helm release shop, because*"},
        {"Argo CD does, in a plan", NO_MANIFEST PVC(1, ANNOTATED("argocd.argoproj.io/tracking-id: a")),
         ONLY("data=2Gi"), MODE(PLAN), .actions = TRY_PVCS, .says = "*PVC data-db-1 to 2Gi in *Argo CD*"},
        {"a label from the claim template",
         NO_MANIFEST BOTH_PVCS("metadata: {labels: {app.kubernetes.io/managed-by: Helm}}"), ONLY("data=2Gi"),
         MODE(PLAN), .actions = TRY_PVCS, .says = "*2 PVCs to expand"},
        {"resumed", NO_MANIFEST PVC(0, HAS("2Gi")), ONLY("data=2Gi"), RESUMED,
         .actions = "try data-db-1; data-db-1 to 2Gi; "},
        {"resumed after a recreation", NO_MANIFEST, ONLY(NULL), RESUMED, .says = "*was recreated*"},
        {"resumed after a deletion", NO_MANIFEST, ONLY("data=2Gi"), RESUMED, .after = "data-db-0 to 2Gi",
         .then = "set: null", .actions = TRY_PVCS "data-db-0 to 2Gi; ", .says = "*is gone*"},
        {"terminating", NO_MANIFEST SET("metadata: {deletionTimestamp: '" OLD "'}"), ONLY("data=2Gi"),
         REFUSES("*is being deleted*")},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

#define OLD_CLASS "spec: {storageClassName: old}"

TABLE(each_pvc_of_an_expansion_stands_on_its_own)
{
    static const struct resize_row rows[] = {
        {"one is Pending", NO_MANIFEST PVC(2, PENDING), ONLY("data=2Gi"), .actions = EXPAND_PVCS,
         FAILS("*1 PVC cannot be expanded: data-db-2 1Gi -> 2Gi: is Pending: wait*Once data-db-2 is Bound, "
               "run `neosetctl resize expand` again*the other PVCs request*")},
        {"each is listed once, also in a plan", NO_MANIFEST PVC(2, PENDING) PVC(3, OLD_CLASS "," PENDING),
         ONLY("data=2Gi"), MODE(PLAN), .actions = TRY_PVCS,
         FAILS(
             "*2 PVCs cannot be expanded: data-db-3*old does not exist*replace*data-db-2*2 PVCs to expand")},
        {"the others are done", NO_MANIFEST BOTH_PVCS(HAS("2Gi")) PVC(2, OLD_CLASS), ONLY("data=2Gi"),
         FAILS("*data-db-2*the other PVCs already have*")},
        {"none can grow", NO_MANIFEST BOTH_PVCS(OLD_CLASS), ONLY("data=2Gi"),
         REFUSES("*data-db-0*data-db-1*")},
        {"a dry run fails", NO_MANIFEST, ONLY("data=2Gi"), .rejected = "try data-db-0",
         .actions = "try data-db-0; " EXPAND_PVC(1),
         FAILS("*data-db-0 1Gi -> 2Gi: the API server rejected*")},
        {"a smaller size is infeasible for one", NO_MANIFEST PVC(0, INFEASIBLE("1500Mi")), ONLY("data=2Gi"),
         .actions = "try data-db-1; try data-db-0; data-db-1 to 2Gi; data-db-0 to 2Gi; "},
        {"one has the size, and an infeasible request",
         NO_MANIFEST PVC(
             0, REQUESTS("2Ti") "status: {capacity: {storage: 2Gi}, allocatedResources: {storage: 2Ti}, "
                                "allocatedResourceStatuses: {storage: ControllerResizeInfeasible}}"),
         ONLY("data=2Gi"), .actions = EXPAND_PVC(1)},
        {"the driver retries another size",
         NO_MANIFEST PVC(0, WITH_CONDITION("9Gi", "ControllerResizeError")), ONLY("data=2Gi"),
         .actions = EXPAND_PVC(1)},
        {"the driver retries this size", NO_MANIFEST PVC(0, WITH_CONDITION("2Gi", "ControllerResizeError")),
         ONLY("data=2Gi"), .actions = "wait; ",
         .says = "PVC data-db-0: *will retry*other PVCs wait*resize expand pvc/NAME -n prod*"},
        {"the same, and no other PVC is left",
         NO_MANIFEST PVC(0, WITH_CONDITION("2Gi", "ControllerResizeError")) PVC(1, HAS("2Gi")),
         ONLY("data=2Gi"), .actions = "wait; ", .says = "PVC data-db-0: *will retry"},
        {"a quota has room for one", NO_MANIFEST QUOTA("3Gi") PVC(2, PENDING), ONLY("data=2Gi"),
         .actions = TRY_PVCS, FAILS("*nothing was written*pvc/NAME")},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

#define NAMED(sizes) ONLY(sizes), .options.goal.names_claims = true

TABLE(a_named_pvc_is_expanded_alone)
{
    static const struct resize_row rows[] = {
        {"one",
         NO_MANIFEST QUOTA("3Gi")
             POD(1, "spec: {volumes: [{persistentVolumeClaim: {claimName: data-db-1}}]}"),
         NAMED("data-db-1=2Gi"), .actions = EXPAND_PVC(1),
         .says = "the PVCs request at least 2Gi, and 1 of them is still expanding*waits for that)"},
        {"without proof that it is the set's", NO_MANIFEST PVC(7, "metadata: {labels: null}"),
         NAMED("data-db-7=2Gi"), .actions = EXPAND_PVC(7)},
        {"any name", NO_MANIFEST "uploads: {}", NAMED("uploads=2Gi"),
         .says = "*no pod uses grows when it is next mounted", .actions = "try uploads; uploads to 2Gi; "},
        {"it is Pending", NO_MANIFEST "uploads: {" PENDING "}", NAMED("uploads=2Gi"), FAILS("*is Pending*")},
        {"one is gone", NO_MANIFEST, NAMED("data-db-1=2Gi,data-db-9=2Gi"), .actions = EXPAND_PVC(1),
         FAILS("*data-db-9 is terminating or gone*")},
        {"its size is mistyped", NO_MANIFEST PVC(1, REQUESTS("2Ti") BY_US), NAMED("data-db-1=2Gi"),
         .actions = EXPAND_PVC(1)},
        {"another volume has that size", NO_MANIFEST PVC(0, HAS("20Gi")) PVC(1, REQUESTS("20Gi") BY_US),
         NAMED("data-db-1=2Gi"), .says = "*still requests 20Gi*"},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

#define BEGUN_AT(request, size, time)                                                                        \
    PVC(0, REQUESTS(request) BY_US                                                                           \
        "status: {allocatedResources: {storage: " size "}, "                                                 \
        "allocatedResourceStatuses: {storage: ControllerResizeInProgress}, conditions: [{type: Resizing, "   \
        "status: 'True', lastTransitionTime: '" time "'}]}")
#define AT_DRIVER(request, size) BEGUN_AT(request, size, OLD)
#define FAILURE(code, first, last)                                                                           \
    "{reason: VolumeResizeFailed, involvedObject: {uid: c-data-db-0}, firstTimestamp: '" first "', "         \
    "lastTimestamp: '" last "', message: 'rpc error: code = " code " desc = no'},"
#define EVENTS(failures) "events: [" failures "],"
#define FAILED_WITH(code, time) EVENTS(FAILURE(code, time, time))
#define FULL_POOL(request, size) AT_DRIVER(request, size) EVENTS(FAILURE("ResourceExhausted", OLD, YOUNG))
#define THROTTLED(request, size) AT_DRIVER(request, size) FAILED_WITH("ResourceExhausted", YOUNG)
/* The resizer has just retried, and that failure has no Event yet. */
#define AFTER_RETRY(request, size, requested, failed)                                                        \
    PVC(0, REQUESTS(                                                                                         \
               request) "metadata: {managedFields: [{manager: neosetctl, operation: Update, time: "          \
                        "'2020-01-01T00:" requested                                                          \
                        "Z', fieldsV1: {'f:spec': {'f:resources': {'f:requests': {'f:storage': {}}}}}}]}, "  \
                        "status: {allocatedResources: {storage: " size                                       \
                        "}, allocatedResourceStatuses: {storage: ControllerResizeInProgress}, conditions: "  \
                        "[{type: Resizing, status: 'True', lastTransitionTime: '2020-01-01T00:20:00Z'}]}")   \
    FAILED_WITH("ResourceExhausted", "2020-01-01T00:" failed "Z")
#define BOTH_CAUSES "the storage driver reports ResourceExhausted*pool is full or the cloud is throttling"
#define HOLDS_OTHERS_TEXT "*data-db-0 waits for 2Gi: " BOTH_CAUSES "*pvc/NAME*"
#define HOLDS_OTHERS .actions = "wait; ", .says = HOLDS_OTHERS_TEXT

TABLE(a_size_that_fails_on_a_full_pool_reaches_no_other_pvc)
{
    static const struct resize_row rows[] = {
        {"resize expand", NO_MANIFEST, ONLY("data=2Gi"), .after = "data-db-0 to 2Gi",
         .then = FULL_POOL("2Gi", "2Gi"), .actions = TRY_PVCS "data-db-0 to 2Gi; wait; ",
         .says = HOLDS_OTHERS_TEXT},
        {"a rerun", NO_MANIFEST FULL_POOL("2Gi", "2Gi"), ONLY("data=2Gi"), HOLDS_OTHERS},
        {"a retry", NO_MANIFEST AFTER_RETRY("2Gi", "2Gi", "14:00", "15:00"), ONLY("data=2Gi"), HOLDS_OTHERS},
        {"an Event from before the request", NO_MANIFEST AFTER_RETRY("2Gi", "2Gi", "16:00", "15:00"),
         ONLY("data=2Gi"), .actions = "wait 30s; " EXPAND_PVC(1)},
        {"a larger size", NO_MANIFEST FULL_POOL("2Gi", "2Gi"), ONLY("data=3Gi"), HOLDS_OTHERS},
        {"resize converge", FULL_POOL("2Gi", "2Gi"), HOLDS_OTHERS},
        {"a GitLabCore", FULL_POOL("2Gi", "2Gi"), CONTROLLER, HOLDS_OTHERS},
        {"its recovery", FULL_POOL("2Gi", "2Gi"), CONTROLLER, RECOVER, HOLDS_OTHERS},
        {"declared sizes", NO_MANIFEST SET(DECLARES("2Gi")) FULL_POOL("2Gi", "2Gi"), MODE(DECLARED),
         CONTROLLER, .says = HOLDS_OTHERS_TEXT},
        {"the wait for the file systems", SET(TEMPLATE("2Gi")) FULL_POOL("2Gi", "2Gi") PVC(1, HAS("2Gi")),
         FILE_SYSTEM, HOLDS_OTHERS},
        {"before Kubernetes 1.32",
         PVC(0, WITH_CONDITION("2Gi", "Resizing")) FAILED_WITH("ResourceExhausted", OLD), HOLDS_OTHERS},
        {"a named PVC", NO_MANIFEST FULL_POOL("2Gi", "2Gi"), NAMED("data-db-1=2Gi"),
         .actions = EXPAND_PVC(1)},
        {"a timeout", NO_MANIFEST AT_DRIVER("2Gi", "2Gi") FAILED_WITH("DeadlineExceeded", YOUNG),
         ONLY("data=2Gi"), .actions = "wait 30s; " EXPAND_PVC(1)},
        {"Events cannot be listed", NO_MANIFEST AT_DRIVER("2Gi", "2Gi"), ONLY("data=2Gi"),
         .actions = "wait 30s; " EXPAND_PVC(1)},
        {"an earlier expansion's Event",
         NO_MANIFEST AT_DRIVER("2Gi", "2Gi") FAILED_WITH("ResourceExhausted", "2023-11-14T22:00:00Z"),
         ONLY("data=2Gi"), .actions = "wait 30s; " EXPAND_PVC(1)},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

#define STAYS_STUCK .says = "*data-db-0 waits for 2Ti: " BOTH_CAUSES "*"

TABLE(a_resize_outlasts_a_long_throttle)
{
    static const struct resize_row rows[] = {
        {"the retry succeeds", NO_MANIFEST THROTTLED("2Gi", "2Gi"), ONLY("data=2Gi"), .after = "wait 300s",
         .then = PVC(0, HAS("2Gi")), .actions = "wait 300s; " EXPAND_PVC(1)},
        {"resize converge", THROTTLED("2Gi", "2Gi"), .after = "wait 300s", .then = PVC(0, HAS("2Gi")),
         .actions = "wait 300s; " EXPAND_ONE(1) RECREATE},
        {"a GitLabCore", THROTTLED("2Gi", "2Gi"), CONTROLLER, .after = "wait 300s",
         .then = PVC(0, HAS("2Gi")), .actions = "wait 300s; " EXPAND_ONE(1) RECREATE},
        {"declared sizes", NO_MANIFEST SET(DECLARES("2Gi")) THROTTLED("2Gi", "2Gi"), MODE(DECLARED),
         CONTROLLER, .says = "0 of 2 PVCs" HOLDS_OTHERS_TEXT},
        {"the wait for the file systems", SET(TEMPLATE("2Gi")) THROTTLED("2Gi", "2Gi") PVC(1, HAS("2Gi")),
         FILE_SYSTEM, .after = "wait 300s", .then = PVC(0, HAS("2Gi")), .actions = "wait 300s; "},
        {"a plan does not wait", THROTTLED("2Gi", "2Gi"), MODE(PLAN), .actions = "check; try data-db-1; "},
        {"a corrected size", NO_MANIFEST THROTTLED("2Gi", "2Ti"), ONLY("data=2Gi"), .after = "wait 300s",
         .then = PVC(0, HAS("2Ti")), .actions = EXPAND_PVC(1) "wait 300s; "},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

TABLE(the_corrected_size_reaches_the_others)
{
    static const struct resize_row rows[] = {
        {"resize expand", NO_MANIFEST FULL_POOL("2Ti", "2Ti"), ONLY("data=2Gi"), .after = "data-db-0 to 2Gi",
         .then = FULL_POOL("2Gi", "2Ti"), .actions = EXPAND_PVCS "wait; ", STAYS_STUCK},
        {"a retry", NO_MANIFEST AFTER_RETRY("2Gi", "2Ti", "16:00", "15:00"), ONLY("data=2Gi"),
         .actions = EXPAND_PVC(1) "wait; ", STAYS_STUCK},
        {"resize converge recreates nothing", FULL_POOL("2Gi", "2Ti"), .actions = EXPAND_ONE(1) "wait; ",
         STAYS_STUCK},
        {"a recovery lowers the template", SET(TEMPLATE("2Ti")) FULL_POOL("2Gi", "2Ti") PVC(1, HAS("2Gi")),
         RECOVER, .actions = "check; " RECREATE},
        {"declared sizes", NO_MANIFEST SET(DECLARES("2Gi")) FULL_POOL("2Gi", "2Ti"), MODE(DECLARED),
         CONTROLLER, .actions = EXPAND_PVC(1), STAYS_STUCK},
        {"the wait for the file systems", SET(TEMPLATE("2Gi")) FULL_POOL("2Gi", "2Ti") PVC(1, HAS("2Gi")),
         FILE_SYSTEM, .actions = "wait; ", STAYS_STUCK},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

static void an_infeasible_resize_expand_is_not_resumed(void **state)
{
    struct scene *scene = *state;
    change_cluster(scene, PVC(0, INFEASIBLE("2Gi")));
    begin(scene, (struct converge_options){.goal = {.sizes = (char *)"data=2Gi", .only_expands = true},
                                           .expanded = KUBE_STATEFULSET});
    look(scene);
    expect_end(scene, ERROR_FAILED, "infeasible");
    assert_string_equal(converge_operation_outcome(scene->converge, "data=2Gi,(expand)"), "failed");
    assert_null(converge_operation_outcome(scene->converge, "data=2Gi")); /* another resize's */
}

static void a_slow_check_takes_the_oldest_pods_and_ends_after_20_seconds(void **state)
{
    struct scene *scene = *state;
    change(scene->set, "{'spec':{'replicas':3}}");
    add_pod(scene, "db-2", "{'metadata':{'creationTimestamp':'2023-01-01T00:00:00Z'}}");
    scene->has_pod_rule = true;
    grow_all(scene);
    look(scene);
    static const char *const checked[] = {"db-2", "db-0"};
    for (size_t i = 0; i < ARRAY_SIZE(checked); i++) {
        expect(scene, CONVERGE_CHECK_POD);
        assert_string_equal(scene->turn.ask.name, checked[i]);
        scene->boot_us += 10 * US_PER_S;
        agree(scene);
    }
    /* The list of pods is too old for the delete by now. The next one starts no other round. */
    prove(scene);
    look(scene);
    prove(scene);
    expect(scene, CONVERGE_BACK_UP);
}

#define DELETES_PVCS "spec: {persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}},"
#define LABELLED(key) "metadata: {labels: {" key ": shop}},"
#define WHEN_SCALED DELETES_PVCS LABELLED("argocd.argoproj.io/instance")
#define AUTOSCALED                                                                                           \
    "metadata: {managedFields: [{manager: hpa, subresource: scale, fieldsV1: {'f:spec': {'f:replicas': "     \
    "{}}}}]},"
#define DEPLOYED                                                                                             \
    "metadata: {managedFields: [{manager: me, operation: Apply, fieldsV1: {'f:spec': {'f:replicas': {}, "    \
    "'f:selector': {}}}}]},"
#define RETAINED_FOR(set, owners)                                                                            \
    "metadata: {annotations: {" RETENTION_ANNOTATION ": " set                                                \
    "}, ownerReferences: [{kind: Namespace, uid: n1}, " owners "]},"
#define RETAINED RETAINED_FOR("db", "")
#define RETAIN "retain data-db-0; retain data-db-1; "
#define RELEASE "release data-db-0; release data-db-1; "

TABLE(the_namespace_owns_the_pvcs_while_a_scale_down_could_delete_them)
{
    static const struct resize_row rows[] = {
        {"whenScaled: Delete", SET(WHEN_SCALED), .actions = EXPAND RETAIN REPLACE RELEASE DROP_BACKUP},
        {"Flux", SET(DELETES_PVCS LABELLED("helm.toolkit.fluxcd.io/name")),
         .actions = EXPAND RETAIN REPLACE RELEASE DROP_BACKUP},
        {"an autoscaler", SET(DELETES_PVCS AUTOSCALED), .actions = EXPAND RETAIN REPLACE RELEASE DROP_BACKUP,
         .warns = "*let no tool apply its manifest*"},
        {"scaled by hand", SET(DELETES_PVCS SCALED), .actions = EXPAND RETAIN REPLACE RELEASE DROP_BACKUP},
        {"a manifest with fewer replicas", SET(DELETES_PVCS DEPLOYED) "manifest: {spec: {replicas: 1}}",
         .actions = EXPAND RETAIN REPLACE RELEASE DROP_BACKUP},
        {"resumed after a scale by hand", NO_MANIFEST SET(DELETES_PVCS SCALED), GOAL("data=2Gi"),
         .actions = EXPAND RETAIN REPLACE RELEASE DROP_BACKUP, .warns = "*let no tool apply its manifest*"},
        {"a pipeline", SET(DELETES_PVCS DEPLOYED), .actions = EXPAND RECREATE,
         .warns = "*Let nothing deploy it*"},
        {"a pipeline with the policy", SET(DELETES_PVCS DEPLOYED), .has_policy = true,
         .actions = EXPAND RECREATE},
        {"its plan", SET(DELETES_PVCS DEPLOYED), MODE(PLAN), .actions = TRY,
         .warns = "*Let nothing deploy it*"},
        {"another workload's PVC", SET(WHEN_SCALED) PVC(1, "metadata: {labels: null}"),
         .actions = EXPAND_ONE(0) "retain data-db-0; " REPLACE "release data-db-0; " DROP_BACKUP},
        {"a terminating PVC", SET(WHEN_SCALED) PVC(0, "metadata: {deletionTimestamp: '" OLD "'}"),
         .actions = EXPAND_ONE(1) "retain data-db-1; " REPLACE "release data-db-1; " DROP_BACKUP},
        {"no permission", SET(WHEN_SCALED), .cannot_get_namespace = true, .actions = EXPAND RECREATE,
         .warns = "*`get namespaces`"},
        {"the policy stands in", SET(WHEN_SCALED), .cannot_get_namespace = true, .has_policy = true,
         .actions = EXPAND RECREATE},
        {"no need for it", .cannot_get_namespace = true, .actions = EXPAND RECREATE},
        {"rejected", SET(WHEN_SCALED), .rejected = "retain data-db-0",
         .actions = EXPAND RETAIN REPLACE "release data-db-1; " DROP_BACKUP, .warns = "*could delete PVCs*"},
        {"its end is rejected", SET(WHEN_SCALED), .rejected = "release data-db-0",
         .actions = EXPAND RETAIN REPLACE RELEASE DROP_BACKUP, .warns = "*keeps the Namespace*"},
        {"a scale-down stalls", SET(WHEN_SCALED), .after = "create with data=2Gi",
         .then = SET("spec: {replicas: 1}"),
         .actions = EXPAND RETAIN REPLACE "release data-db-0; wait 180s; " DROP_BACKUP,
         .warns = "*unfinished scale-down*"},
        {"the backup is rejected", SET(WHEN_SCALED), .rejected = BACK_UP,
         .actions = EXPAND RETAIN "check; " BACK_UP "; " UNMARK RELEASE, .code = ERROR_FORBIDDEN},
        {"the same, with Retain", .rejected = BACK_UP, .actions = EXPAND "check; " BACK_UP "; " UNMARK,
         .code = ERROR_FORBIDDEN},
        {"the same, with no pod of its own",
         SET("spec: {replicas: 0}") "db-0: null," POD(1, "metadata: {ownerReferences: null, labels: null}"),
         .rejected = BACK_UP, .actions = EXPAND "check; " BACK_UP "; ", .code = ERROR_FORBIDDEN},
        {"the delete is rejected", SET(WHEN_SCALED), .rejected = "orphan-delete db",
         .actions =
             EXPAND RETAIN "check; " BACK_UP "; orphan-delete db; patch db; " DROP_BACKUP UNMARK RELEASE,
         FAILS("cannot delete*")},
        {"the create is rejected", SET(WHEN_SCALED), .rejected = "create with data=2Gi",
         .actions = EXPAND RETAIN "check; " BACK_UP "; orphan-delete db; create with data=2Gi; ",
         .code = ERROR_FORBIDDEN},
        {"another run may need it", BOTH_PVCS(RETAINED), .rejected = "check", .actions = "check; ",
         .code = ERROR_INVALID},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

#define MARKED SET(ANNOTATED(STEP_ANNOTATION ": k"))
#define ADOPTION_OF(name)                                                                                    \
    "backup: {metadata: {labels: {" BACKUP_LABEL ": u0}, annotations: {" BACKUP_ADOPTED_BY ": x}}, "         \
    "data: {kind: StatefulSet, metadata: {name: " name "}, spec: {}}},"

TABLE(the_next_run_cleans_up_after_an_interrupted_one)
{
    static const struct resize_row rows[] = {
        {"with the old size", MANIFEST("1Gi") MARKED BOTH_PVCS(RETAINED), .actions = RELEASE "unmark db; "},
        {"cancelled", NO_MANIFEST MARKED BOTH_PVCS(RETAINED), MODE(CANCEL),
         .actions = UNMARK RELEASE "unmark db; ", .says = "*keeps its sizes*cleaned up"},
        {"a plan", MANIFEST("1Gi") MARKED BOTH_PVCS(RETAINED), MODE(PLAN)},
        {"another set's retention", .cluster = NO_MANIFEST BOTH_PVCS(RETAINED_FOR("mq", ""))},
        {"a PVC that has lost its labels",
         NO_MANIFEST PVC(7, "metadata: {labels: null, annotations: {" RETENTION_ANNOTATION ": db}}"),
         .actions = "release data-db-7; "},
        {"a pod owns the PVC", NO_MANIFEST PVC(1, RETAINED_FOR("db", "{kind: Pod}")),
         .warns = "*unfinished scale-down*"},
        {"an adoption has marked it", .cluster = NO_MANIFEST MARKED ADOPTION_OF("db")},
        {"another set's adoption", NO_MANIFEST MARKED ADOPTION_OF("mq"), .actions = "unmark db; "},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

#define LEFT NO_MANIFEST BOTH_PVCS(RETAINED)
#define STAYS MODE(LEFTOVER), .code = ERROR_CONFLICT

TABLE(a_leftover_owner_is_removed_only_while_nothing_needs_it)
{
    static const struct resize_row rows[] = {
        {"left", LEFT MARKED, MODE(LEFTOVER), .actions = RELEASE},
        {"a new set", LEFT SET(JUST_CREATED), .options.min_age_us = 120 * US_PER_S, STAYS},
        {"a terminating set", LEFT SET("metadata: {deletionTimestamp: '" OLD "'}"), STAYS},
        {"a backup",
         LEFT "backup: {metadata: {labels: {" BACKUP_LABEL
              ": u0}}, data: {kind: StatefulSet, metadata: {name: db}, spec: {}}}",
         STAYS},
        {"a scale-down", LEFT SET("spec: {replicas: 1}"), .actions = "release data-db-0; ", STAYS},
        {"no set", LEFT, .after = "release data-db-1", .then = "set: null," PVC(0, RETAINED),
         .actions = RELEASE, STAYS},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

#define FOR_SIZES(set) ANNOTATED(RETENTION_ANNOTATION ": " set ", " BACKUP_FOR_SIZES ": data=2Gi")

TABLE(the_controller_ends_only_a_retention_for_declared_sizes)
{
    static const struct resize_row rows[] = {
        {"an earlier leader's", NO_MANIFEST BOTH_PVCS(FOR_SIZES("db")), MODE(DECLARED),
         .actions = UNMARK RELEASE},
        {"a command's", NO_MANIFEST BOTH_PVCS(RETAINED), MODE(DECLARED)},
        {"a command has taken one over", NO_MANIFEST PVC(0, RETAINED) PVC(1, FOR_SIZES("db")), MODE(DECLARED),
         .actions = "release data-db-1; "},
        {"beside another set's", NO_MANIFEST PVC(0, RETAINED) PVC(x, FOR_SIZES("mq")), MODE(DECLARED)},
        {"beside a stalled scale-down", NO_MANIFEST PVC(0, RETAINED) PVC(2, FOR_SIZES("db")) POD(2, ""),
         MODE(DECLARED)},
        {"its own", NO_MANIFEST SET(DECLARES("2Gi") DELETES_PVCS) BOTH_PVCS(HAS("2Gi")), MODE(DECLARED),
         CONTROLLER,
         .actions = "check; retain data-db-0 for data=2Gi; retain data-db-1 for data=2Gi; " REPLACE RELEASE
             DROP_BACKUP},
        {"a command's, after its own recreation",
         NO_MANIFEST SET(DECLARES("2Gi") DELETES_PVCS) BOTH_PVCS(HAS("2Gi") RETAINED), MODE(DECLARED),
         CONTROLLER, .actions = "check; " REPLACE RELEASE DROP_BACKUP},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

#define BACKUP_HAS(more)                                                                                     \
    .backup_annotations =                                                                                    \
        "{" BACKUP_PODS ": "                                                                                 \
        "'{\"db-0\":{\"restarts\":0,\"uid\":\"p-db-0\"},\"db-1\":{\"restarts\":0,\"uid\":"                   \
        "\"p-db-1\"}}', " BACKUP_CLAIMS                                                                      \
        ": '{\"data-db-0\":{\"uid\":\"c-data-db-0\"},\"data-db-1\":{\"uid\":\"c-data-db-1\"}}', " more "}"

TABLE(the_backup_records_what_a_later_run_needs_as_proof)
{
    static const struct resize_row rows[] = {
        {"only its own pods and PVCs", POD(x, "metadata: {ownerReferences: [{uid: u1-abcdefgh}]}") PVC(x, ""),
         .actions = EXPAND RECREATE, BACKUP_HAS("")},
        {"its Service", .service = SERVICE_EXISTS, .actions = EXPAND RECREATE,
         BACKUP_HAS(BACKUP_SERVICE ": db")},
        {"a missing Service", .service = SERVICE_ABSENT, .actions = EXPAND RECREATE, BACKUP_HAS("")},
        {"no serviceName", SET("spec: {serviceName: null}"), .service = SERVICE_EXISTS,
         .actions = EXPAND RECREATE, BACKUP_HAS("")},
        {"declared sizes", NO_MANIFEST SET(DECLARES("2Gi")) BOTH_PVCS(HAS("2Gi")), MODE(DECLARED), CONTROLLER,
         .actions = "check; " RECREATE, BACKUP_HAS(BACKUP_FOR_SIZES ": data=2Gi")},
    };
    run_resizes(rows, ARRAY_SIZE(rows));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_larger_size_is_written),
        cmocka_unit_test(an_obstacle_stops_the_expansion_at_the_first_pvc),
        cmocka_unit_test(a_request_is_lowered_only_when_a_user_asks_for_it),
        cmocka_unit_test(the_wait_for_file_systems_succeeds_only_when_every_pvc_has_the_size),
        cmocka_unit_test(the_delete_waits_for_settled_pods),
        cmocka_unit_test(the_pods_are_marked_while_they_have_no_owner),
        cmocka_unit_test(a_user_is_warned_of_clients_that_may_create_the_statefulset),
        cmocka_unit_test(the_delete_waits_for_the_annotations_against_argo_cd),
        cmocka_unit_test(no_pod_is_written_or_orphaned_if_admission_would_reject_or_restart_one),
        RULE(a_slow_check_takes_the_oldest_pods_and_ends_after_20_seconds),
        RULE(a_pod_whose_patch_was_rejected_is_checked_after_the_20_seconds_too),
        cmocka_unit_test(only_a_controller_waits_for_the_pvc_of_a_new_pod),
        cmocka_unit_test(resize_expand_writes_only_pvcs),
        cmocka_unit_test(each_pvc_of_an_expansion_stands_on_its_own),
        cmocka_unit_test(a_named_pvc_is_expanded_alone),
        cmocka_unit_test(a_size_that_fails_on_a_full_pool_reaches_no_other_pvc),
        cmocka_unit_test(a_resize_outlasts_a_long_throttle),
        cmocka_unit_test(the_corrected_size_reaches_the_others),
        RULE(an_infeasible_resize_expand_is_not_resumed),
        cmocka_unit_test(a_provisioner_that_never_expands_is_named),
        RULE(a_refusal_invites_no_setting_that_cannot_help),
        RULE(only_a_user_of_argo_cd_is_told_of_its_annotations),
        cmocka_unit_test(a_leftover_owner_is_removed_only_while_nothing_needs_it),
        cmocka_unit_test(the_namespace_owns_the_pvcs_while_a_scale_down_could_delete_them),
        cmocka_unit_test(the_next_run_cleans_up_after_an_interrupted_one),
        cmocka_unit_test(the_controller_ends_only_a_retention_for_declared_sizes),
        cmocka_unit_test(the_backup_records_what_a_later_run_needs_as_proof),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
