/* SPDX-License-Identifier: Apache-2.0
 *
 * What `neosetctl adopt` writes in each state of the cluster, and what must be true before it deletes the
 * StatefulSet. ../cmd/test_neosetctl_adopt.c runs the real programs. */
#include "adopt_table.h"
#include "ctl/adopt/migration.h"

#define PROTECT "protect pvc/data-db-0; " PROTECT_ORPHANS
#define CREATE "create neoset; "
#define DELETE "orphan sts; "
#define PATCH "patch neoset; "
/* One patch says that the StatefulSet is gone, and one unpauses. */
#define FINISH PATCH PATCH
#define REST BACK_UP DELETE FINISH
#define ALL PROTECT CREATE REST
#define ADOPTED "neoset/db adopted|completed." NOTHING_LOST

#define HELM                                                                                                 \
    "patch sts metadata: {labels: {a: b}, annotations: {meta.helm.sh/release-name: x}};"                     \
    "patch sts metadata: {managedFields: [{manager: helm, operation: Apply, apiVersion: apps/v1, "           \
    "fieldsType: FieldsV1, fieldsV1: {'f:spec': {'f:selector': {}}}}]};"
#define ARGO_CD "patch sts metadata: {labels: {argocd.argoproj.io/instance: a}};"
#define STATUS(set, members) "from get " set ": respond status: {" members "};"

static void the_plan_writes_nothing(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {ADOPT DRY, DONE, "",
         "1 pods on revision db-|its template matches|can start *yes|!Argo CD|create NeoSet db, "
         "paused|unpause NeoSet|!journal"},
        {"run adopt db", REFUSED, "", "create NeoSet db*into a NeoSet?*not confirmed|!journal"},
        {ADOPT YAML, DONE, "", "kind: NeoSet|!pause|!annotations"},
        {HELM ADOPT YAML, DONE, "", "helm.sh/resource-policy: keep|!adopts"},
        {HELM ADOPT DRY, DONE, "", "note *Helm|Helm *upgrade once"},
        {ARGO_CD ADOPT DRY, DONE, "", "are annotated first"},
        {"from dry create neoset: respond metadata: {creationTimestamp: null};" ADOPT DRY, DONE, "",
         "!not yet"},
        {"from dry create neoset: respond metadata: {creationTimestamp: '2026-11-30T07:00:01Z'};" ADOPT DRY,
         DONE, "", "less than five seconds old"},
        {"from get sts: respond spec: {selector: null};" ADOPT, ERROR_INVALID, "", ""},
        {ARGO_CD "from get sts: respond spec: {volumeClaimTemplates: null}, status: null;" ADOPT DRY, DONE,
         "", "(none yet)|not yet: |!its template matches|!are annotated first"},
        {"at dry orphan*: " TOUCH("sts") ";" ADOPT DRY, DONE, "", "create NeoSet db|!error"},
        {"from dry orphan*: reject 409;" ADOPT, ERROR_CONFLICT, "", "a dry run of deleting"},
        {BEGUN ADOPT DRY, DONE, "", "NeoSet db exists, paused"},
        {BACKED_UP ADOPT DRY, DONE, "", "NeoSet db exists, paused"},
        {"gc off;" ORPHANED ADOPT DRY, DONE, "", "is unfinished|resume: |undo: |!is gone"},
        {ORPHANED "run adopt db", REFUSED, "", "NeoSet db is adopting its pods|!resume: "},
        {ORPHANED ORPHAN("neoset") "; wait 1;" ADOPT DRY, DONE, "",
         "will be created from the manifest backup"},
        {ORPHANED ORPHAN("neoset") "; wait 1;" ADOPT YAML, DONE, "", "kind: NeoSet*db:1"},
        {BEGUN ORPHAN("sts") "; wait 1;" ADOPT DRY, DONE, "", "is unfinished|!undo: "},
        {BEGUN ORPHAN("sts") "; wait 1;" ADOPT YAML, DONE, "", "kind: NeoSet*db:1"},
        {HELM BEGUN ORPHAN("sts") "; wait 1;" ADOPT YAML, DONE, "", "labels:\n    a: b"},
        {ADOPT ";" ADOPT DRY, DONE, "", "adopted already"},
        {ADOPT "; run adopt db", DONE, "", "adopted already|!already*already"},
    };
    check_rows(&with_statefulset, rows, ARRAY_SIZE(rows));
}

#define RETAINED(owners)                                                                                     \
    "patch pvc/data-db-0 metadata: {annotations: {apps.neo.io/retained-for-resize: db}};"                    \
    "from list pvc: respond metadata: {ownerReferences: [{kind: Namespace, uid: n1}" owners "]};"
#define RELEASE "patch pvc/data-db-0"

static void the_owner_that_a_killed_resize_left_is_removed_or_named(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {RETAINED("") ADOPT "; show pvc/data-db-0", DONE, PROTECT RELEASE "; " CREATE REST,
         "!retained-for-resize|!warning|" ADOPTED},
        {RETAINED(", {kind: Pod, uid: p1}") ADOPT, DONE, ALL,
         "data-db-0 keeps the Namespace*could delete it|" ADOPTED},
        {RETAINED("") "at " RELEASE ": reject 403;" ADOPT, DONE, PROTECT RELEASE " 403; " CREATE REST,
         "data-db-0 keeps the Namespace*403|" ADOPTED},
        {RETAINED("") "at " RELEASE ": " TOUCH("pvc/data-db-0") ";" ADOPT, DONE,
         PROTECT RELEASE " 409; " RELEASE "; " CREATE REST, "!warning|" ADOPTED},
        {RETAINED("") "at " RELEASE ": delay 5000;" ADOPT BRIEFLY, TIMED_OUT, PROTECT RELEASE "; ", ""},
    };
    check_rows(&with_statefulset, rows, ARRAY_SIZE(rows));
}

static void the_plan_warns_of_a_tool_that_knows_only_statefulsets(void **state)
{
    (void)state;
    CLEANUP_WORLD struct world world;
    play(&with_statefulset, "patch sts metadata: {annotations: {reloader.stakater.com/auto: 'true'}}",
         &world);
    CLEANUP_FREE char *path = xasprintf("%s/errors", world.scene.files.folder);
    CLEANUP_CLOSE int usual = dup(STDERR_FILENO), file = creat(path, 0600);
    dup2(file, STDERR_FILENO);
    run_script(&world, ADOPT DRY, ";");
    dup2(usual, STDERR_FILENO);
    size_t length = 0;
    CLEANUP_FREE char *errors = whole_file(path, &length);
    assert_non_null(strstr(errors, "Reloader"));
}

#define RESIZE_BACKUP "patch backup metadata: {annotations: {apps.neo.io/adopted-by: null}};"

static void a_refusal_writes_nothing(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"at get sts: reject 403;" ADOPT, ERROR_FORBIDDEN, "", "403"},
        {HOLD("sts") "; delete sts;" ADOPT, REFUSED, "", "cannot become a NeoSet|!way back"},
        {HOLD("sts") ";" ADOPT YAML, REFUSED, "", "!kind: "},
        {"run adopt other" DRY, ERROR_NOT_FOUND, "", "kubectl get statefulsets -A"},
        {ORPHAN("sts") "; wait 1;" CREATE_NEOSET DB_SPEC ";" ADOPT, ERROR_NOT_FOUND, "",
         "there is a NeoSet db"},
        {ORPHANED ORPHAN("neoset") "; wait 1;" RESIZE_BACKUP ADOPT, REFUSED, "", "by an unfinished resize"},
        {ADOPT ";" RESIZE_BACKUP ADOPT, ERROR_NOT_FOUND, "", "there is a NeoSet db"},
        {CREATE_NEOSET DB_SPEC ";" ADOPT DRY, REFUSED, "", "was not created by adopting"},
        {BEGUN "patch neoset metadata: {annotations: {apps.neo.io/adopts: other}};" ADOPT, REFUSED, "",
         "for another StatefulSet"},
        {BEGUN "patch neoset metadata: {annotations: {apps.neo.io/adopts: '$sts$" NEOSET_ADOPTS_GONE
               "'}};" ADOPT,
         REFUSED, "", "for another StatefulSet"},
        {BEGUN HOLD("neoset") "; delete neoset;" ADOPT, REFUSED, "", "wait until it is gone"},
        {HOLD("sts") ";" ADOPT DRY, REFUSED, "", "cannot become a NeoSet: *finalizers"},
        {"patch sts metadata: {annotations: {apps.neo.io/volume-sizes: data=2Gi}};" ADOPT DRY, REFUSED, "",
         "declares sizes"},
        {STATUS("sts", "updateRevision: null") ADOPT DRY, REFUSED, "", "revision (none) does not exist"},
        {"from list revision: respond data: {spec: {template: {" POD_SPEC("db:2") "}}};" ADOPT DRY, REFUSED,
         "", "revision db-*does not match"},
        {"from dry create neoset: respond spec: {serviceName: null};" ADOPT, REFUSED, "",
         "cannot become a NeoSet: *serviceName"},
        {"from dry orphan*: respond metadata: {finalizers: null};" ADOPT, REFUSED, "",
         "would not be orphaned"},
        {"at dry create pod: reject 422;" ADOPT, REFUSED, "", "rejected by the test"},
        {"from dry patch neoset: reject 403;" ADOPT, ERROR_FORBIDDEN, "", "patching NeoSet db*403"},
        {"from dry orphan*: respond metadata: {uid: other};" ADOPT, REFUSED, "", "would not be orphaned"},
        {"home damaged;" ADOPT, ERROR_UNSUPPORTED, "", "your journal cannot be used"},
        /* The prompt may have waited for hours. */
        {"at " CONFIRMED " > dry patch pod/db-0: reject 422;" ADOPT, REFUSED, "", "owner of pod db-0"},
        {"from dry patch pod/db-0: reject 504;" ADOPT BRIEFLY, TIMED_OUT, "", "has not passed yet"},
        {"patch sts metadata: {annotations: {apps.neo.io/ignore-pod-denial: 'true'}};"
         "from dry patch pod/db-0: reject 403 x denied the request;" ADOPT,
         DONE, ALL, "ignore-pod-denial, so it is deleted|" ADOPTED},
        {"patch sts metadata: {annotations: {apps.neo.io/ignore-pod-denial: 'true'}};"
         "from dry patch pod/db-0: reject 422;" ADOPT,
         REFUSED, "", "owner of pod db-0"},
        {"patch sts spec: {template: {spec: {initContainers: [{name: chown, image: 'db:2'}], containers: "
         "[{name: db, image: 'db:2'}]}}}; wait 60;" ADOPT DRY,
         DONE, "", "Each new tag will recreate the pods of NeoSet db*init container chown"},
        {"at " CONFIRMED ": " HOLD("sts") ";" ADOPT, REFUSED, "", "finalizers"},
        {"at " CONFIRMED ": delete sts;" ADOPT, ERROR_NOT_FOUND, "", "no StatefulSet db"},
        {"at " CONFIRMED ": delete sts & " CREATE_NEOSET DB_SPEC ";" ADOPT, ERROR_NOT_FOUND, "",
         "there is a NeoSet db"},
        {"from " CONFIRMED " > get sts: respond status: {updateRevision: null};" ADOPT, REFUSED, "",
         "does not exist"},
    };
    check_rows(&with_statefulset, rows, ARRAY_SIZE(rows));
}

#define LAST_DRY_RUN "create neoset > dry orphan*"
#define CONFLICT BACK_UP "orphan sts 409; "
#define THRICE(writes) writes writes writes

static void the_statefulset_is_deleted_only_when_the_neoset_can_take_its_pods(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {ADOPT "; show neoset; show backup", DONE, ALL,
         "the same 1 pod*none restarted|\"pause\":false|!adopts\"|backup: "
         "*\"ownerReferences\":*\"NeoSet\"|" ADOPTED},
        {ADOPT " -o csv", DONE, ALL, "quiet|!can start|!neoset/db adopted"},
        {BEHAVE("db-0", "never-ready") "; wait 40;" ADOPT BRIEFLY, TIMED_OUT, "",
         "timed out, nothing was written: db-0 is not ready"},
        {"patch sts spec: {updateStrategy: {rollingUpdate: {partition: 1}}};" IMAGE(
             "sts", "db:2") "; wait 1;" ADOPT BRIEFLY,
         TIMED_OUT, "", "wait for the rollout"},
        {STATUS("sts", "observedGeneration: 0, updateRevision: null") ADOPT BRIEFLY, TIMED_OUT, "",
         "has not observed"},
        {"controller off;" ADOPT BRIEFLY, TIMED_OUT, PROTECT CREATE,
         "has not seen NeoSet db*`neosetctl adopt statefulset/db -n default` resumes|journal: open."},
        {BEGUN STATUS("neoset", "conditions: [{type: Stalled, reason: InvalidSpec, message: too new}]")
             ADOPT BRIEFLY,
         TIMED_OUT, "", "rejects NeoSet db*too new"},
        {BEGUN STATUS("neoset", "conditions: [{type: Stalled, reason: InvalidSpec}]") ADOPT BRIEFLY,
         TIMED_OUT, "", "invalid spec"},
        {BEGUN IMAGE("sts", "db:2") "; wait 20;" ADOPT "; show neoset", DONE, PROTECT_ORPHANS PATCH REST,
         "updated to match|\"image\":\"db:2\""},
        {BEGUN IMAGE("sts", "db:2") "; wait 20; controller off;" ADOPT BRIEFLY, TIMED_OUT,
         PROTECT_ORPHANS PATCH, "has not seen NeoSet db"},
        {BEGUN "from " CONFIRMED " > get sts: respond status: {updateRevision: null};" ADOPT, REFUSED, "",
         "does not exist"},
        {"at protect pvc*: " TOUCH("pvc/data-db-0") ";" ADOPT, DONE, "protect pvc/data-db-0 409; " ALL,
         ADOPTED},
        {"at protect revision: " HOLD("sts") ";" ADOPT, FAILED, PROTECT, "finalizers"},
        {"at create neoset: " HOLD("sts") ";" ADOPT, FAILED, PROTECT CREATE, "finalizers"},
        {"at protect revision: delete sts;" ADOPT, FAILED,
         "protect pvc/data-db-0; protect pod/db-0; protect revision 404; ", "no StatefulSet db"},

        /* The backup is of the version that is deleted, and the pod list is fresh. */
        {"at " LAST_DRY_RUN ": " TOUCH("sts") ";" ADOPT, DONE, ALL, ADOPTED},
        {"at orphan*: patch sts spec: {minReadySeconds: 1};" ADOPT "; show backup", DONE,
         PROTECT CREATE CONFLICT DROP_BACKUP PATCH REST, "\"minReadySeconds\":1|" ADOPTED},
        {BEGUN "from dry orphan*: respond metadata: {resourceVersion: '1'};" ADOPT, FAILED,
         THRICE(THRICE(CONFLICT DROP_BACKUP)) CONFLICT, "keeps changing"},
        {"at " LAST_DRY_RUN ": delay 3000;" ADOPT, DONE, ALL, ADOPTED},
        {"at " LAST_DRY_RUN ": delay 3000 & reject 403;" ADOPT, FAILED, PROTECT CREATE, "403"},
        {"at create backup: delay 3000;" ADOPT, DONE, PROTECT CREATE BACK_UP DROP_BACKUP REST, ADOPTED},
        {"at create backup: reject 409;" ADOPT, DONE, PROTECT CREATE "create backup 409; " REST, ADOPTED},
        {BACKED_UP ADOPT, DONE, DROP_BACKUP REST, ADOPTED},
        {ADOPT "; at delete backup > delete backup: reject 403;" UNDO ";" ADOPT, DONE,
         DROP_BACKUP CREATE REST, "journal: completed superseded completed."},
        {"at orphan*: lose request & kill;" ADOPT ";" ADOPT, DONE, "patch sts; " DROP_BACKUP REST, ADOPTED},
    };
    check_rows(&with_statefulset, rows, ARRAY_SIZE(rows));
}

#define PVC(name, app, size)                                                                                 \
    "create pvc/" name " metadata: {labels: {app: " app                                                      \
    "}}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: " size "}}};"
#define EXPANDABLE "create class/grows provisioner: x, allowVolumeExpansion: true;"
#define SMALL_PVC(phase, capacity)                                                                           \
    "create pvc/data-db-7 metadata: {labels: {app: db}}, spec: {storageClassName: grows, accessModes: "      \
    "[ReadWriteOnce], resources: {requests: {storage: 1G}}};"                                                \
    "from list pvc: respond status: {phase: " phase ", capacity: {storage: '" capacity "'}};"
#define LISTED_AS_SMALL                                                                                      \
    "from list pvc: respond spec: {storageClassName: grows, resources: {requests: {storage: 1G}}}, "
#define OTHER_PVCS                                                                                           \
    PVC("data", "db", "1Mi")                                                                                 \
    PVC("data-db-2-0", "db", "1Mi")                                                                          \
    PVC("logs-db-0", "db", "1Mi")                                                                            \
    PVC("data-db-5", "web", "1Mi")                                                                           \
    PVC("data-db-6", "db", "1Mi") HOLD("pvc/data-db-6") "; delete pvc/data-db-6;"
#define WITHOUT_PROTECTION(status)                                                                           \
    "from protect pvc*: reject " #status ";" ADOPT, DONE,                                                    \
        "protect pvc/data-db-0 " #status "; " PROTECT_ORPHANS CREATE REST,                                   \
        "not annotated against Argo CD yet"
#define DECLARES(size) "patch sts metadata: {annotations: {apps.neo.io/volume-sizes: data=" size "}};"
#define ODD_TEMPLATES                                                                                        \
    "from get sts: respond spec: {volumeClaimTemplates: [{metadata: {name: data}}, " CLAIM_TEMPLATE(         \
        "null", "std") "]};"

static void the_pvcs_are_protected_and_each_expansion_is_announced(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {OTHER_PVCS ADOPT, DONE, ALL, "irreversible  nothing"},
        {PVC("data-db-7", "db", "1G") ADOPT DRY, DONE, "",
         "cannot expand PVC data-db-7*no StorageClass|irreversible  nothing"},
        {EXPANDABLE SMALL_PVC("Bound", "5Gi") ADOPT DRY, DONE, "", "irreversible  nothing|!cannot expand"},
        {SMALL_PVC("Bound", "1G") ADOPT DRY, DONE, "",
         "StorageClass grows does not exist|irreversible  nothing"},
        {EXPANDABLE LISTED_AS_SMALL
         "status: {phase: Bound, capacity: null}, metadata: {annotations: "
         "{volume.kubernetes.io/storage-provisioner: rancher.io/local-path}};" ADOPT DRY,
         DONE, "", "does not expand volumes|irreversible  nothing"},
        {EXPANDABLE "from list pvc: respond spec: {storageClassName: grows, resources: null}, status: "
                    "{phase: Bound, capacity: null};" ADOPT DRY,
         DONE, "", "from none to 1Gi"},
        {EXPANDABLE LISTED_AS_SMALL "status: {phase: Pending};" ADOPT DRY, DONE, "",
         "to 1Gi*once it is Bound"},
        {EXPANDABLE SMALL_PVC("Bound", "1G") PVC("data-db-8", "db", "2Gi") ADOPT, DONE,
         "protect pvc/data-db-0; protect pvc/data-db-7; protect pvc/data-db-8; " PROTECT_ORPHANS CREATE REST,
         "data-db-7 will be expanded from 1G to 1Gi|!data-db-8 will|!irreversible  nothing"},
        {"patch pvc/data-db-0 metadata: {labels: null};" ADOPT, DONE, ALL, ADOPTED},
        {"from list pvc: reject 403;" ADOPT DRY, DONE, "", "any PVC data-db-N that is smaller than 1Gi"},
        {"from list pvc: respond metadata: {name: null};" ADOPT DRY, DONE, "", "irreversible  nothing"},
        {"from list pvc: respond spec: {resources: {requests: {storage: much}}};" ADOPT DRY, DONE, "",
         "irreversible  nothing"},
        {BEGUN ODD_TEMPLATES ADOPT DRY, DONE, "", "irreversible  nothing"},
        {BEGUN ODD_TEMPLATES "from list pvc: reject 403;" ADOPT DRY, DONE, "", "irreversible  nothing"},
        {DECLARES("1Gi") ADOPT DRY, DONE, "", ""},
        {DECLARES("1Gi") "from list pvc: reject 403;" ADOPT, ERROR_FORBIDDEN, "", ""},
        {BEGUN DECLARES("2Gi") ADOPT DRY, DONE, "", ""},
        {OTHER_PVCS "at protect pvc*: " TOUCH("pvc/data-db-0") ";" ADOPT, DONE,
         "protect pvc/data-db-0 409; " ALL, ""},
        {WITHOUT_PROTECTION(403)},
        {WITHOUT_PROTECTION(422)},
        {WITHOUT_PROTECTION(405)},
        {PVC("data-db-7", "db", "1Gi") "patch sts metadata: {labels: {argocd.argoproj.io/instance: a}}; at "
                                       "protect pvc*: reject 403;" ADOPT,
         FAILED, "protect pvc/data-db-0 403; ", "Argo CD could delete the PVCs"},
        {"from list pvc: reject 401;" ADOPT, ERROR_UNAUTHORIZED, "", ""},
        {"from list pvc: patch pvc/data-db-0 metadata: {annotations: null};" ADOPT, DONE,
         THRICE(THRICE("protect pvc/data-db-0; ")) "protect pvc/data-db-0; " ALL,
         "keeps removing the annotations"},
    };
    check_rows(&with_statefulset, rows, ARRAY_SIZE(rows));
}

#define POD_OVERLOOKED BEGUN "gc off; delete sts; patch revision metadata: {ownerReferences: null};"
#define OTHER_REVISION "from list pod: respond metadata: {labels: {controller-revision-hash: other}};"
#define APPLIED_BY_HELM                                                                                      \
    "metadata: {managedFields: [{manager: helm, operation: Apply, apiVersion: apps/v1, fieldsType: "         \
    "FieldsV1, fieldsV1: {'f:spec': {'f:serviceName': {}, 'f:template': {}}}}]};"

static void the_neoset_is_unpaused_only_when_it_has_the_pods(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {ORPHANED ADOPT, DONE, FINISH, "journal: completed." NOTHING_LOST},
        {"gc off;" ADOPT BRIEFLY, TIMED_OUT, PROTECT CREATE BACK_UP DELETE, "!ALARM"},
        {BEGUN HOLD("sts") "; delete sts;" ADOPT, FAILED, "", "error: ALARM*1 pods|!is backed up as"},
        {BACKED_UP HOLD("sts") "; delete sts;" ADOPT, FAILED, "",
         "error: ALARM*backed up as ControllerRevision db-kept"},
        {BEGUN HOLD("sts") ";" ORPHAN("sts") "; wait 1;" ADOPT BRIEFLY, TIMED_OUT, "", "!error: ALARM"},
        {BEGUN ORPHAN("sts") "; wait 1;" ADOPT, DONE, FINISH, ADOPTED},
        {BEGUN "delete sts; wait 10;" ADOPT, REFUSED, "", "may have been deleted on purpose"},
        {"at orphan* > get sts: delete pod/db-0 gracePeriodSeconds: 0;" ADOPT, DONE, ALL,
         "neoset/db adopted"},
        /* The garbage collector would delete a pod that still names the StatefulSet. */
        {POD_OVERLOOKED ADOPT, DONE, "patch pod/db-0; " FINISH, ADOPTED},
        {POD_OVERLOOKED " at patch pod*: " TOUCH("pod/db-0") ";" ADOPT, DONE,
         "patch pod/db-0 409; patch pod/db-0; " FINISH, ADOPTED},
        {POD_OVERLOOKED " at patch pod*: reject 403;" ADOPT, FAILED, "patch pod/db-0 403; ", ""},
        {BEGUN "controller off;" ADOPT BRIEFLY, TIMED_OUT, BACK_UP DELETE PATCH, "is adopting the pods"},
        {ORPHANED STATUS(
             "neoset",
             "updateRevisionName: null, conditions: [{type: Stalled, status: 'True', message: full}]")
             ADOPT BRIEFLY,
         TIMED_OUT, PATCH, "no revision yet; NeoSet status: full"},
        {ORPHANED STATUS("neoset", "updateRevisionName: other") ADOPT BRIEFLY, TIMED_OUT, PATCH,
         "not other|!NeoSet status"},
        {ORPHANED OTHER_REVISION ADOPT BRIEFLY, TIMED_OUT, PATCH, "db-0 runs other"},
        {BEGUN ORPHAN("sts") "; wait 1;" OTHER_REVISION ADOPT BRIEFLY, TIMED_OUT, PATCH, "db-0 runs other"},
        {ORPHANED IMAGE("neoset", "db:2") "; wait 1;" ADOPT, DONE, FINISH, ADOPTED},
        {ORPHANED HOLD("neoset") "; delete neoset;" ADOPT, REFUSED, "", "to restore the StatefulSet"},
        {ADOPT ";" HOLD("neoset") "; delete neoset;" ADOPT DRY, DONE, "", "!adopted already"},
        {ORPHANED ORPHAN("neoset") "; wait 1;" ADOPT, DONE, CREATE FINISH, ADOPTED},
        {ADOPT "; patch neoset spec: {replicas: 2}; wait 10;" ORPHAN("neoset") "; wait 1;" ADOPT, REFUSED, "",
         "db-1 is not among the replicas"},
        {"patch sts " APPLIED_BY_HELM ADOPT "; show neoset", DONE, ALL PATCH, "\"manager\":\"helm\""},
        {ORPHANED "from get neoset: respond metadata: {managedFields: null};" ADOPT, DONE, FINISH, ADOPTED},
    };
    check_rows(&with_statefulset, rows, ARRAY_SIZE(rows));
}

#define WITH(spec) " -p {\"spec\":{" spec "}}"
#define WITH_LIMIT WITH("\"revisionHistoryLimit\":4")
#define WITH_ANNOTATION WITH("\"template\":{\"metadata\":{\"annotations\":{\"a\":\"b\"}}}")
#define DAMAGED_PATCHES "patch neoset metadata: {annotations: {apps.neo.io/adoption-patches: x}};"

static void a_patch_is_checked_first_and_applied_last(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"from dry create sts: reject 422;" ADOPT WITH_LIMIT "; show neoset", DONE, ALL,
         "unpause and patch|\"revisionHistoryLimit\":4|" ADOPTED},
        {ADOPT WITH_ANNOTATION, DONE, ALL, "starts a rollout"},
        {ADOPT WITH_LIMIT YAML, DONE, "", "revisionHistoryLimit: 4"},
        {ADOPT WITH("\"replicas\":0"), REFUSED, "", "changes spec.replicas"},
        {"at dry create neoset > dry create neoset: reject 422;" ADOPT WITH_ANNOTATION, ERROR_INVALID, "",
         "creating NeoSet db"},
        {"at dry create sts: reject 422;" ADOPT WITH_ANNOTATION, ERROR_INVALID, "",
         "the patched pod template"},
        {ORPHANED ADOPT WITH_LIMIT, REFUSED, "", "begun without this patch|!can be resumed"},
        {ADOPT ";" ADOPT WITH_LIMIT DRY, REFUSED, "", "!adopted already"},
        {ORPHANED ORPHAN("neoset") "; wait 1; at list pod: reject 403;" ADOPT WITH_LIMIT, ERROR_FORBIDDEN, "",
         ""},
        {BEGUN ADOPT WITH_LIMIT, REFUSED, "", "begun without this patch"},
        {KILLED(ADOPT WITH_LIMIT, "orphan* > get sts") ADOPT WITH_LIMIT, DONE, FINISH, ADOPTED},
        {ORPHANED ORPHAN("neoset") "; wait 1;" ADOPT WITH("\"replicas\":0"), REFUSED, "",
         "changes spec.replicas"},
        {BEGUN DAMAGED_PATCHES ADOPT, ERROR_INVALID, "", "adoption-patches"},
        {ORPHANED DAMAGED_PATCHES ADOPT, FAILED, PATCH, "adoption-patches"},
        {ORPHANED DAMAGED_PATCHES ADOPT YAML, ERROR_INVALID, "", "!kind: "},
    };
    check_rows(&with_statefulset, rows, ARRAY_SIZE(rows));
}

static void a_signal_does_not_leave_the_pods_without_an_owner(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"at " CONFIRMED " > get sts: interrupt;" ADOPT, TIMED_OUT, "", "interrupted*no blocking cause"},
        {"at " LAST_DRY_RUN ": interrupt;" ADOPT, TIMED_OUT, PROTECT CREATE, "interrupted: *nothing is lost"},
        {"at create neoset > get sts: interrupt & reject 403;" ADOPT, FAILED, PROTECT CREATE, "403"},
        {"at orphan*: interrupt;" ADOPT, TIMED_OUT, ALL, "nothing is left to do|" ADOPTED},
        {"gc off; at orphan* > get sts > get sts: interrupt & gc on;" ADOPT, TIMED_OUT, ALL, ADOPTED},
        {ORPHANED "at patch neoset: interrupt;" ADOPT, TIMED_OUT, FINISH, ADOPTED},
        {"at create neoset > get sts: lose request;" ADOPT, FAILED, PROTECT CREATE, "!nothing is lost"},
    };
    check_rows(&with_statefulset, rows, ARRAY_SIZE(rows));
}

static void a_rejected_request_stops_the_adoption_and_loses_nothing(void **state)
{
    (void)state;
    static const char *const needed[] = {
        "get neoset", "dry create neoset", "dry orphan", "create", "orphan", "patch", NULL};
    reject_each_request(&with_statefulset, ADOPT, needed, "completed." NOTHING_LOST);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_plan_writes_nothing),
        cmocka_unit_test(the_owner_that_a_killed_resize_left_is_removed_or_named),
        cmocka_unit_test(the_plan_warns_of_a_tool_that_knows_only_statefulsets),
        cmocka_unit_test(a_refusal_writes_nothing),
        cmocka_unit_test(the_pvcs_are_protected_and_each_expansion_is_announced),
        cmocka_unit_test(the_statefulset_is_deleted_only_when_the_neoset_can_take_its_pods),
        cmocka_unit_test(the_neoset_is_unpaused_only_when_it_has_the_pods),
        cmocka_unit_test(a_patch_is_checked_first_and_applied_last),
        cmocka_unit_test(a_signal_does_not_leave_the_pods_without_an_owner),
        cmocka_unit_test(a_rejected_request_stops_the_adoption_and_loses_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
