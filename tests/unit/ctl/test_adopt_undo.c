/* SPDX-License-Identifier: Apache-2.0
 *
 * What `neosetctl adopt --undo` writes in each state of the cluster, and what must be true before it deletes
 * the NeoSet. */
#include "adopt_table.h"

static const struct table with_neoset = {run_adopt, CLUSTER CREATE_NEOSET DB_SPEC "; wait 10"};

#define DELETE "orphan neoset; "
#define CREATE "create sts; "
#define LABEL "patch pod/db-0; "
#define STRATEGY "patch sts; "
#define MANAGERS "patch sts; "
#define UNMARK "patch pod/db-0; "
/* The pod gets the StatefulSet's revision label before that leaves OnDelete. */
#define HAND_OVER CREATE LABEL STRATEGY MANAGERS UNMARK DROP_BACKUP
#define FINISH "delete revision; " HAND_OVER
#define REST BACK_UP DELETE FINISH
#define ALL PROTECT_ORPHANS REST
#define UNDONE "statefulset/db owns its pods again|completed." NOTHING_LOST

#define SAVED "at orphan*: reject 403;" UNDO ";"
#define DELETED KILLED(UNDO, "orphan* > get sts")
#define CLOSED_GATE                                                                                          \
    "controller off; patch pod/db-0/status status: {conditions: [{type: " STEP_GATE_CONDITION                \
    ", status: 'False'}]};"
#define OUTDATED_POD "controller off;" IMAGE("neoset", "db:2") ";"

static void the_plan_writes_nothing(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {UNDO DRY, DONE, "",
         "can start *yes|create StatefulSet db from|!ControllerRevision|!Helm|!Recreate|!lost*lost|!journal"},
        {"run adopt --undo db", REFUSED, "", "back to a StatefulSet?*not confirmed|!journal"},
        {UNDO YAML, DONE, "", "kind: StatefulSet|!can start"},
        {"patch neoset spec: {updateStrategy: {maxUnavailable: 2}};" UNDO DRY, DONE, "",
         "lost *maxUnavailable"},
        {"patch neoset spec: {updateStrategy: {type: Recreate}};" UNDO DRY, DONE, "",
         "note *from Recreate to RollingUpdate*stops all pods at once"},
        {UNDO YAML, DONE, "", "type: RollingUpdate\n*rollingUpdate:\n*partition: 0"},
        {"patch neoset metadata: {annotations: {meta.helm.sh/release-name: x}};" UNDO DRY, DONE, "",
         "resource-policy=keep"},
        {"run adopt --undo other" DRY, ERROR_NOT_FOUND, "", "no NeoSet other|!unfinished"},
        {HOLD("neoset") ";" UNDO YAML, REFUSED, "", "cannot become a StatefulSet|!kind: "},
        {CLOSED_GATE "from dry patch*: reject 403;" UNDO DRY, ERROR_FORBIDDEN, "",
         "cannot set the readiness gate|!can start"},
        {CLOSED_GATE "from dry patch*: reject 403;" UNDO YAML, DONE, "", "kind: StatefulSet"},
        {CLOSED_GATE IMAGE("neoset", "db:2") "; from dry patch pod*: reject 403;" UNDO DRY, DONE, "",
         "not yet: *has a rollout"},
        {OUTDATED_POD LEASE("") UNDO DRY, DONE, "",
         "the command would refuse|Warning: a rollout is unfinished"},
        {"gc off;" DELETED UNDO DRY, DONE, "", "is unfinished"},
        {DELETED "run adopt --undo db", REFUSED, "", "is unfinished"},
        {DELETED UNDO YAML, DONE, "", "kind: StatefulSet"},
        {KILLED(UNDO, "create sts > get sts") "run adopt --undo db", REFUSED, "", "is unfinished"},
    };
    check_rows(&with_neoset, rows, ARRAY_SIZE(rows));
}

#define OBSERVED OUTDATED_POD "patch neoset/status status: {observedGeneration: 2};"
#define RECONCILING(reason) CONDITION("Reconciling", "status: 'True', message: x, reason: " reason)
#define WAITS TIMED_OUT, "", "has a rollout, scale-down or hook to finish|!Warning"
#define IS_REFUSED REFUSED, "", "a rollout is unfinished"
/* The pod has the template, and may not have restarted yet. */
#define LAST_POD                                                                                             \
    OBSERVED RECONCILING("RollingOut") "at " CONFIRMED ": " IMAGE(                                           \
        "neoset", "db:1") " & patch neoset/status status: {observedGeneration: 3}"

static void unfinished_work_is_waited_for_only_while_it_progresses(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {OBSERVED RECONCILING("RollingOut") UNDO BRIEFLY, WAITS},
        {OBSERVED UNDO BRIEFLY, IS_REFUSED},
        {OBSERVED RECONCILING("AwaitingSwitchover") UNDO BRIEFLY, IS_REFUSED},
        {OBSERVED RECONCILING("NodeLost") UNDO BRIEFLY, IS_REFUSED},
        {OBSERVED RECONCILING(
             "RollingOut") "from get neoset: respond status: {turn: {rule: Held}};" UNDO BRIEFLY,
         IS_REFUSED},
        {OBSERVED RECONCILING("RollingOut") LEASE("") UNDO BRIEFLY, IS_REFUSED},
        {OUTDATED_POD UNDO " --timeout 4", WAITS},
        {OUTDATED_POD UNDO " --timeout 6", IS_REFUSED},
        {OUTDATED_POD LEASE("a") UNDO " --timeout 6", WAITS},
        {LAST_POD ";" UNDO BRIEFLY, WAITS},
        {LAST_POD " & patch neoset/status status: {conditions: [{type: Reconciling, status: 'True', reason: "
                  "Scaling, message: x, lastTransitionTime: '2026-01-01T00:00:00Z'}]};" UNDO,
         DONE, ALL, UNDONE},
        {LAST_POD " & " LEASE("") UNDO, DONE, ALL, UNDONE},
        {"controller off;" RECONCILING("RollingOut") UNDO, DONE, ALL, UNDONE},
    };
    check_rows(&with_neoset, rows, ARRAY_SIZE(rows));
}

#define UNOBSERVED "controller off; patch neoset spec: {revisionHistoryLimit: 4};"
#define TWO_PODS "patch neoset spec: {replicas: 2}; wait 10;"
#define LAST_DRY_RUN "protect revision > dry orphan*"

static void the_neoset_is_deleted_only_with_a_backup_of_that_version(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {UNDO "; show sts", DONE, ALL, "the same 1 pod*none restarted|\"type\":\"RollingUpdate\"|" UNDONE},
        {SAVED "show backup", FAILED, PROTECT_ORPHANS BACK_UP "orphan neoset 403; ",
         "\"updateRevision\":\"db-|!ownerReferences|!deleted, its pods"},
        {SAVED UNDO, DONE, DELETE FINISH, "journal: completed." NOTHING_LOST},
        {SAVED UNOBSERVED UNDO "; show sts", DONE, DROP_BACKUP REST, "\"revisionHistoryLimit\":4|" UNDONE},
        {SAVED "patch backup metadata: {labels: {apps.neo.io/resize-of: other}};" UNDO, DONE,
         DROP_BACKUP REST, UNDONE},
        {"at " CONFIRMED ": " HOLD("neoset") ";" UNDO, REFUSED, "", "cannot become a StatefulSet"},
        {"from dry patch sts: reject 403;" UNDO, ERROR_FORBIDDEN, "", "patching StatefulSet db*403"},
        {"at get sts: reject 403;" UNDO, ERROR_FORBIDDEN, "", ""},
        {"at list revision: reject 403;" UNDO, ERROR_FORBIDDEN, "", ""},
        {"at list pod: reject 403;" UNDO, ERROR_FORBIDDEN, "", ""},
        {"at " CONFIRMED ": delete neoset;" UNDO, ERROR_NOT_FOUND, "", "no NeoSet db"},
        {"at protect revision: " HOLD("neoset") ";" UNDO, FAILED, PROTECT_ORPHANS,
         "cannot become a StatefulSet"},
        {"from dry patch pod/db-0: reject 422;" UNDO DRY, REFUSED, "", "owner of pod db-0|!annotate"},
        {"at " CONFIRMED " > dry patch pod/db-0: reject 403 x denied the request;" UNDO, REFUSED, "",
         "kubectl annotate neoset/db"},
        {"from dry patch pod/db-0: reject 504;" UNDO BRIEFLY, TIMED_OUT, "", "has not passed yet"},
        {"at " CONFIRMED " > dry patch pod/db-0: lose response;" UNDO, DONE, ALL, UNDONE},
        {"from dry patch pod/db-0: reject 403;" UNDO, DONE, ALL, UNDONE},
        {CLOSED_GATE "at " CONFIRMED " > dry patch*/status: reject 403;" UNDO, ERROR_FORBIDDEN, "",
         "cannot set the readiness gate"},
        {"at " LAST_DRY_RUN ": " TOUCH("neoset") ";" UNDO, DONE, ALL, UNDONE},
        {"at orphan*: " TOUCH("neoset") ";" UNDO, DONE,
         PROTECT_ORPHANS BACK_UP "orphan neoset 409; " DROP_BACKUP REST, UNDONE},
        {"at create backup: reject 409;" UNDO, DONE, PROTECT_ORPHANS "create backup 409; " REST, UNDONE},
        {"at create backup: delay 3000 & " HOLD("neoset") ";" UNDO, FAILED, PROTECT_ORPHANS BACK_UP,
         "cannot become a StatefulSet"},
        {"at orphan*: lose request & kill;" UNDO ";" UNDO, DONE, "patch neoset; " DROP_BACKUP REST, UNDONE},

        /* The garbage collector deletes, instead of orphaning, a dependent that it has not seen yet. */
        {UNOBSERVED "at dry orphan*: delay 6000;" UNDO " --timeout 4", TIMED_OUT, "",
         "waiting: *it gets five seconds|!waiting*waiting"},
        {UNOBSERVED UNDO " --timeout 8", DONE, ALL, "not yet: |" UNDONE},
        {TWO_PODS "delete pod/db-0 gracePeriodSeconds: 0; wait 1;" UNDO BRIEFLY, TIMED_OUT, "",
         "db-0 is less than five seconds old"},
        {TWO_PODS "delete pod/db-1 gracePeriodSeconds: 0; wait 1;" UNDO BRIEFLY, TIMED_OUT, "",
         "db-1 is less than five seconds old"},
        {"create pod/a metadata: {labels: {app: db}}, " POD_SPEC("a:1") ";" UNDO " --timeout 3", DONE, ALL,
         UNDONE},
        {"controller off; delete pod/db-0 gracePeriodSeconds: 0;" DELETED UNDO, DONE,
         "delete revision; " CREATE STRATEGY MANAGERS DROP_BACKUP, ""},
    };
    check_rows(&with_neoset, rows, ARRAY_SIZE(rows));
}

static void the_statefulset_is_created_once_the_neoset_is_gone(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {DELETED UNDO, DONE, FINISH, UNDONE},
        {"from get neoset: respond metadata: {managedFields: null};" UNDO, DONE,
         PROTECT_ORPHANS BACK_UP DELETE "delete revision; " CREATE LABEL STRATEGY UNMARK DROP_BACKUP, UNDONE},
        {DELETED "delete pod/db-0 gracePeriodSeconds: 0;" UNDO, REFUSED, "",
         "may have been deleted on purpose"},
        {"gc off;" UNDO BRIEFLY, TIMED_OUT, PROTECT_ORPHANS BACK_UP DELETE,
         "`neosetctl adopt --undo db -n default` resumes"},
        {HOLD("neoset") "; delete neoset;" UNDO, FAILED, "", "ALARM: NeoSet db*1 pods"},
        {HOLD("neoset") ";" ORPHAN("neoset") "; wait 1;" UNDO BRIEFLY, TIMED_OUT, "", "!ALARM"},
        {"at " LAST_DRY_RUN ": interrupt;" UNDO, TIMED_OUT, PROTECT_ORPHANS, "interrupted"},
        {"at orphan*: interrupt;" UNDO, TIMED_OUT, ALL, UNDONE},
        {"gc off; at orphan* > get sts > get sts: interrupt & gc on;" UNDO, TIMED_OUT, ALL, UNDONE},
        {DELETED "at delete revision: interrupt;" UNDO, TIMED_OUT, FINISH, UNDONE},
    };
    check_rows(&with_neoset, rows, ARRAY_SIZE(rows));
}

/* No controller runs, and its Lease shows that. */
static const struct table abandoned = {run_adopt, CLUSTER CREATE_NEOSET DB_SPEC ";" TWO_PODS
                                                                                "controller off;" LEASE("")};

#define SPEC(members) "patch neoset spec: {" members "};"
#define PODS_HAVE(members) "from list pod: respond " members ";"
#define NEW_IMAGE IMAGE("neoset", "db:2") ";"
#define NO_PODS "delete pod/db-0 gracePeriodSeconds: 0; delete pod/db-1 gracePeriodSeconds: 0;"
#define PARTITION SPEC("updateStrategy: {partition: 1}")
#define PAUSE SPEC("updateStrategy: {pause: true}")
#define HOOK(name) SPEC("hooks: {" name ": {fromContainer: db, command: [x]}}")
#define RUN(members) "from get neoset: respond status: {hooks: [{" members "}]};"
#define PRIMARY(pod)                                                                                         \
    SPEC("updateStrategy: {primary: {selector: {matchLabels: {role: primary}}}}")                            \
    "patch pod/" pod " metadata: {labels: {role: primary}};"
#define TERMINATING "metadata: {deletionTimestamp: '2100-01-01T00:00:00Z'}"
#define OLDER_REVISION "create revision/older revision: 1, data: {spec: {template: {" POD_SPEC("db:0") "}}};"
#define OLDER_CURRENT OLDER_REVISION "patch neoset/status status: {currentRevisionName: older};"
#define PASSES UNDO DRY, DONE, "", "!would refuse"
#define REFUSES(text) UNDO, REFUSED, "", text

static void a_statefulset_gets_no_work_that_needs_the_neosets_safeguards(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {NEW_IMAGE REFUSES("db-0 does not run the template (2 in all)")},
        {PODS_HAVE("metadata: {annotations: {apps.neo.io/in-place-state: '{\"target\": \"a\", \"resize\": "
                   "{\"db\": {\"from\": {}}}}'}}") REFUSES("a rollout is unfinished")},
        {NEW_IMAGE PODS_HAVE(TERMINATING) PASSES},
        {NEW_IMAGE PODS_HAVE("status: {phase: Failed}") PASSES},
        {NEW_IMAGE PODS_HAVE("status: {phase: Succeeded}") PASSES},
        {NEW_IMAGE PODS_HAVE("metadata: {name: db-2-0}") PASSES},
        {NEW_IMAGE PODS_HAVE("metadata: {name: ab-0}") PASSES},
        {NEW_IMAGE PODS_HAVE("metadata: {ownerReferences: [{name: other, controller: true}]}") PASSES},

        {NEW_IMAGE NO_PODS PASSES},
        {NEW_IMAGE NO_PODS PARTITION REFUSES("holds back")},
        {NEW_IMAGE NO_PODS PAUSE REFUSES("holds back")},
        {NEW_IMAGE NO_PODS PAUSE SPEC("replicas: 0") REFUSES("holds back")},
        {NEW_IMAGE NO_PODS PAUSE "patch neoset metadata: {annotations: {apps.neo.io/adopts: x}};" PASSES},
        {NEW_IMAGE NO_PODS PARTITION "delete revision;" PASSES},
        {NO_PODS PARTITION PASSES},
        {OLDER_CURRENT PARTITION PASSES},
        {OLDER_CURRENT PARTITION SPEC("ordinals: {start: 1}") REFUSES("holds back")},

        {SPEC("replicas: 1") PASSES},
        {HOOK("beforeScaleDown") PASSES},
        {HOOK("beforeScaleDown") SPEC("replicas: 1") REFUSES("beforeScaleDown of db-1")},
        {HOOK("beforeScaleDown") SPEC("ordinals: {start: 1}") REFUSES("beforeScaleDown of db-0")},
        {HOOK("beforeScaleDown") SPEC("replicas: 0") PASSES},
        {HOOK("beforeScaleDown") SPEC("replicas: 1") PODS_HAVE(TERMINATING) PASSES},
        {PRIMARY("db-1") SPEC("replicas: 1") REFUSES("db-1, which is the primary")},
        {PRIMARY("db-0") SPEC("replicas: 1") PASSES},

        {HOOK("afterUpdate") RUN("hook: afterUpdate, ordinal: 1, state: Succeeded")
             REFUSES("afterUpdate of db-1")},
        {HOOK("afterUpdate") RUN("hook: afterUpdate, ordinal: 2, state: Due") REFUSES("afterUpdate of db-2")},
        {HOOK("afterUpdate") RUN("hook: afterUpdate, ordinal: 2, state: Succeeded") PASSES},
        {HOOK("afterUpdate") RUN("hook: afterUpdate, state: Due, replacement: true") PASSES},
        {HOOK("afterUpdate") RUN("hook: beforeUpdate, state: Due") PASSES},
        {HOOK("afterUpdate") RUN("") PASSES},
    };
    check_rows(&abandoned, rows, ARRAY_SIZE(rows));
}

#define CREATED KILLED(UNDO, "create sts > get sts")
#define LABELLED "at patch sts: reject 403;" UNDO ";"
#define STRATEGY_SET "at patch sts > patch sts: reject 403;" UNDO ";"
#define POD(name, metadata) "create pod/" name " metadata: {" metadata "}, " POD_SPEC("db:1") ";"
#define RUNS_OLDER OLDER_REVISION "patch pod/db-0 metadata: {labels: {controller-revision-hash: older}};"
#define STILL_OWNED                                                                                          \
    "gc off; patch pod/db-0 metadata: {ownerReferences: [{apiVersion: apps.neo.io/v1alpha1, kind: NeoSet, "  \
    "name: db, uid: x}]};"
#define HOOK_POD POD("db-hook-x", "labels: {apps.neo.io/hook-for: db}")
#define UP_TO_THE_CREATE "at create sts: reject 403;" UNDO, FAILED, "delete revision; create sts 403; ", ""
#define END STRATEGY MANAGERS UNMARK DROP_BACKUP
#define END_WITHOUT_POD STRATEGY MANAGERS DROP_BACKUP

static void the_statefulset_neither_restarts_nor_deletes_a_pod(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {DELETED RUNS_OLDER REFUSES("db-0 does not run the template of the manifest backup")},
        {DELETED POD("db-1", "labels: {app: db}") REFUSES("db-1 is not among the replicas")},
        {DELETED PODS_HAVE(TERMINATING) REFUSES("deleted on purpose")},
        {DELETED PODS_HAVE("metadata: {name: other}") REFUSES("deleted on purpose")},
        {TWO_PODS "controller off;" SPEC("replicas: 1") DELETED UP_TO_THE_CREATE},
        {"controller off; at orphan*: delete pod/db-0 gracePeriodSeconds: 0;" UNDO, DONE,
         PROTECT_ORPHANS BACK_UP DELETE "delete revision; " CREATE END_WITHOUT_POD, ""},
        {DELETED RUNS_OLDER PODS_HAVE("status: {phase: Failed}") UP_TO_THE_CREATE},
        {DELETED RUNS_OLDER
         "from list revision: respond data: {status: {updateRevision: older}};" UP_TO_THE_CREATE},
        {DELETED STILL_OWNED "at patch pod*: " TOUCH("pod/db-0") ";" UNDO, DONE,
         "patch pod/db-0 409; patch pod/db-0; " FINISH, UNDONE},
        {DELETED STILL_OWNED RUNS_OLDER "at patch pod*: " TOUCH("pod/db-0") ";" UNDO, FAILED,
         "patch pod/db-0 409; patch pod/db-0; ", "does not run the template"},
        {DELETED STILL_OWNED UNDO, DONE, "patch pod/db-0; " FINISH, UNDONE},
        {DELETED STILL_OWNED "at patch pod*: reject 403;" UNDO, FAILED, "patch pod/db-0 403; ", ""},
        {DELETED "at delete revision: " TOUCH("revision") ";" UNDO, DONE, "delete revision 409; " FINISH,
         UNDONE},
        {DELETED HOLD("pod/db-0") "; at create sts: delete pod/db-0;" UNDO, DONE,
         "delete revision; " CREATE "patch pod/db-0; " END_WITHOUT_POD,
         "the StatefulSet will replace it|!labelled with"},
        {CREATED POD("a", "labels: {app: db}, finalizers: [example.com/hold]") "delete pod/a;" UNDO, DONE,
         LABEL END, ""},

        /* It stays under OnDelete until its controller has seen each pod with the right label. */
        {CREATED "from get sts: respond status: {observedGeneration: 0};" UNDO BRIEFLY, TIMED_OUT, "",
         "has not observed the StatefulSet"},
        {CREATED "from get sts: respond status: {updateRevision: none};" UNDO BRIEFLY, TIMED_OUT, "",
         "has not observed the StatefulSet"},
        {CREATED "from get sts: respond status: {updatedReplicas: 0};" UNDO BRIEFLY, TIMED_OUT, LABEL,
         "has not observed their new label"},
        {CREATED RUNS_OLDER UNDO BRIEFLY, TIMED_OUT, "", "db-0 runs another template"},
        {LABELLED PODS_HAVE("metadata: {ownerReferences: null}") UNDO BRIEFLY, TIMED_OUT, "",
         "db-0 is not adopted yet"},
        {STRATEGY_SET PODS_HAVE("metadata: {ownerReferences: null}") UNDO BRIEFLY, TIMED_OUT, MANAGERS,
         "db-0 is not adopted yet"},
        {CREATED "at patch pod*: " TOUCH("pod/db-0") ";" UNDO, DONE, "patch pod/db-0 409; " LABEL END,
         UNDONE},
        {CREATED "at patch pod*: reject 403;" UNDO, FAILED, "patch pod/db-0 403; ",
         "keeps the strategy OnDelete*neosetctl adopt --undo db -n default"},
        {CREATED "patch sts spec: {minReadySeconds: 1}; wait 2;" UNDO, DONE, LABEL END, UNDONE},
        {CREATED IMAGE("sts", "db:2") "; wait 1; at patch sts: reject 403;" UNDO, FAILED, "patch sts 403; ",
         "another client changed the template"},
        {SPEC("updateStrategy: {partition: 3}") "wait 1;" UNDO "; show sts", DONE, ALL, "\"partition\":3"},
        {LABELLED PODS_HAVE(TERMINATING) "from get sts: respond status: {updatedReplicas: 0};" UNDO, DONE,
         END_WITHOUT_POD, ""},
        {SPEC("updateStrategy: {partition: 3}") "wait 1;" LABELLED
                                                "patch sts spec: {updateStrategy: {type: RollingUpdate, "
                                                "rollingUpdate: {partition: 7}}}; "
                                                "wait 1;" UNDO "; show sts",
         DONE, END, "\"partition\":7"},
        {LABELLED "from list revision: respond data: {metadata: {managedFields: []}, spec: {updateStrategy: "
                  "null}};" UNDO "; show sts",
         DONE, STRATEGY UNMARK DROP_BACKUP, "\"type\":\"RollingUpdate\""},
        {STRATEGY_SET "from get sts: respond metadata: {managedFields: [{manager: neosetctl, operation: "
                      "Apply, fieldsV1: {'f:spec': {}}}]};" UNDO,
         DONE, UNMARK DROP_BACKUP, UNDONE},

        /* What neoset-controller would have done. */
        {CREATED CLOSED_GATE UNDO, DONE, "patch pod/db-0/status; " LABEL END, UNDONE},
        {CREATED CLOSED_GATE "at patch pod*: reject 403;" UNDO, FAILED, "patch pod/db-0/status 403; ", ""},
        {LABELLED HOOK_POD "at delete pod*: " TOUCH("pod/db-hook-x") "; wait 10;" UNDO, DONE,
         STRATEGY MANAGERS UNMARK "delete pod/db-hook-x 409; delete pod/db-hook-x; " DROP_BACKUP,
         "!helper pod*helper pod"},
        {LABELLED "at patch pod/db-0 > list pod > list pod: reject 403;" UNDO, FAILED,
         STRATEGY MANAGERS UNMARK, "403"},
        {LABELLED HOOK_POD UNDO, DONE, STRATEGY MANAGERS UNMARK "delete pod/db-hook-x; " DROP_BACKUP, ""},
        {LABELLED HOOK_POD "at delete pod*: reject 403;" UNDO, FAILED,
         STRATEGY MANAGERS UNMARK "delete pod/db-hook-x 403; ", ""},
    };
    check_rows(&with_neoset, rows, ARRAY_SIZE(rows));
}

static void the_pods_are_marked_until_the_statefulset_has_them(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"gc off;" UNDO BRIEFLY "; show pod/db-0", TIMED_OUT, PROTECT_ORPHANS BACK_UP DELETE,
         "\"apps.neo.io/orphaned-for\":\"undo\"|\"apps.neo.io/orphaned-for-resize\":\"db\""},
        {UNDO "; show pod/db-0", DONE, ALL, "\"name\":\"db-0\"|!orphaned-for"},
        {"at protect pod*: reject 403;" UNDO, DONE,
         "protect pod/db-0 403; protect revision; " BACK_UP DELETE
         "delete revision; " CREATE LABEL END_WITHOUT_POD,
         "Warning: *a deployment with fewer replicas could delete pods"},
        {LABELLED "at patch pod*: " TOUCH("pod/db-0") ";" UNDO, DONE,
         STRATEGY MANAGERS "patch pod/db-0 409; " UNMARK DROP_BACKUP, ""},
        {LABELLED "at patch pod*: reject 403;" UNDO, FAILED, STRATEGY MANAGERS "patch pod/db-0 403; ", "403"},
    };
    check_rows(&with_neoset, rows, ARRAY_SIZE(rows));
}

#define BACKUP(name, uid, image)                                                                             \
    "create revision/db-kept-" name " metadata: {labels: {apps.neo.io/resize-of: '" uid                      \
    "'}, annotations: {apps.neo.io/adopted-by: db}}, revision: 1, data: {apiVersion: apps/v1, kind: "        \
    "StatefulSet, metadata: {name: db, namespace: default, uid: '" uid                                       \
    "'}, spec: {template: {" POD_SPEC(image) "}}}; wait 1;"

static void the_statefulsets_own_backup_counts_or_else_the_newest(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {BACKUP("a", "1", "old") BACKUP("b", "2", "new") UNDO YAML, DONE, "", "image: new"},
        {BACKUP("b", "1", "old") BACKUP("a", "2", "new") UNDO YAML, DONE, "", "image: new"},
        {BACKUP("b", "$sts$", "own") BACKUP("a", "1", "new") BACKUP("c", "2", "new") UNDO YAML, DONE, "",
         "image: own"},
        {BACKUP("a", "1", "old") HOLD("backup") "; delete backup;" UNDO YAML, DONE, "", "nothing to undo"},
        {BACKUP("a", "1", "old") "from list revision: respond data: null;" UNDO YAML, DONE, "",
         "nothing to undo"},
        {BACKUP("a", "1", "old") "patch backup metadata: {labels: null};" UNDO YAML, DONE, "",
         "nothing to undo"},
        {ADOPT ";" ORPHAN("neoset") "; wait 1;" PODS_HAVE("metadata: {name: db-1}")
             REFUSES("db-1 is not among the replicas")},
        {ADOPT ";" ORPHAN("neoset") "; wait 1;" UNDO, DONE,
         "delete revision; " CREATE LABEL STRATEGY MANAGERS DROP_BACKUP,
         "StatefulSet db owns the pods again|" UNDONE},
    };
    check_rows(&with_statefulset, rows, ARRAY_SIZE(rows));
}

#define NEOSET_OWNS_A_POD                                                                                    \
    "create pod/db-7 metadata: {labels: {app: db}, ownerReferences: [{apiVersion: apps.neo.io/v1alpha1, "    \
    "kind: NeoSet, name: db, uid: '$neoset$'}]}, " POD_SPEC("db:1")
#define BESIDE REFUSED, "", "StatefulSet db exists beside NeoSet db"

static void beside_a_statefulset_only_an_unused_neoset_is_deleted(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"run adopt --undo db", DONE, "", "nothing to undo|!to undo*to undo"},
        {UNDO YAML, DONE, "", "nothing to undo"},
        {"patch sts metadata: {annotations: {meta.helm.sh/release-name: x, argocd.argoproj.io/tracking-id: "
         "x}};" ADOPT ";" UNDO DRY,
         DONE, "", "!resource-policy"},
        {BEGUN UNDO, DONE, "delete neoset; ", "is unfinished|journal: superseded completed." NOTHING_LOST},
        {BACKED_UP "gc off;" UNDO, DONE, "delete neoset; " DROP_BACKUP, "\nmanifest backup deleted|" UNDONE},
        {"at list pod: reject 403;" UNDO DRY, ERROR_FORBIDDEN, "", "!nothing to undo"},
        {BEGUN "at list pod: reject 403;" UNDO, ERROR_FORBIDDEN, "", ""},
        {CREATE_NEOSET DB_SPEC ";" UNDO DRY, BESIDE},
        {"at " CONFIRMED ": " CREATE_NEOSET DB_SPEC ";" UNDO, BESIDE},
        {BEGUN NEOSET_OWNS_A_POD ";" UNDO DRY, BESIDE},
        {BEGUN "at " CONFIRMED ": " NEOSET_OWNS_A_POD ";" UNDO, BESIDE},
        {CREATE_NEOSET DB_SPEC "; gc off;" ORPHAN("neoset") ";" UNDO BRIEFLY, TIMED_OUT, "",
         "waiting: *NeoSet"},
        {CREATE_NEOSET DB_SPEC "; gc off;" ORPHAN("sts") ";" UNDO BRIEFLY, TIMED_OUT, "",
         "waiting: *StatefulSet"},
        {"gc off;" ORPHANED UNDO BRIEFLY, TIMED_OUT, "", "waiting: *StatefulSet"},
        {BEGUN HOLD("sts") "; delete sts;" UNDO, FAILED, "", "ALARM: StatefulSet db"},
        {HOLD("sts") "; delete sts;" UNDO, ERROR_NOT_FOUND, "", "no NeoSet db"},
        {ADOPT "; wait 1;" UNDO, DONE, "patch pod/db-0; protect revision; " REST DROP_BACKUP,
         "backup *ControllerRevision db-kept|" UNDONE},
    };
    check_rows(&with_statefulset, rows, ARRAY_SIZE(rows));
}

static void a_rejected_request_stops_the_undo_and_loses_nothing(void **state)
{
    (void)state;
    static const char *const needed[] = {"get neoset", "dry", "create", "orphan", "patch", "delete", NULL};
    reject_each_request(&with_neoset, UNDO, needed, "completed." NOTHING_LOST);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_plan_writes_nothing),
        cmocka_unit_test(unfinished_work_is_waited_for_only_while_it_progresses),
        cmocka_unit_test(the_neoset_is_deleted_only_with_a_backup_of_that_version),
        cmocka_unit_test(the_statefulset_is_created_once_the_neoset_is_gone),
        cmocka_unit_test(a_statefulset_gets_no_work_that_needs_the_neosets_safeguards),
        cmocka_unit_test(the_statefulset_neither_restarts_nor_deletes_a_pod),
        cmocka_unit_test(the_pods_are_marked_until_the_statefulset_has_them),
        cmocka_unit_test(the_statefulsets_own_backup_counts_or_else_the_newest),
        cmocka_unit_test(beside_a_statefulset_only_an_unused_neoset_is_deleted),
        cmocka_unit_test(a_rejected_request_stops_the_undo_and_loses_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
