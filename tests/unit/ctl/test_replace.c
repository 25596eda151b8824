/* SPDX-License-Identifier: Apache-2.0
 *
 * What `neosetctl replace` deletes, and when it stops. test_replace_rules.c has the refusals that follow from
 * the objects alone, and tests/e2e/replace what needs a real API server. */
#include "ctl/replace/replace.h"

#include "command_table.h"
#include "ctl/continue/continue.h"
#include "ctl/shared/write.h"

#define TEMPLATES(data, log)                                                                                 \
    "volumeClaimTemplates: [" CLAIM_TEMPLATE("data", data) ", " CLAIM_TEMPLATE("log", log) "]"
#define CREATE_DB CREATE_NEOSET "spec: {replicas: 2, " SET_SPEC ", " TEMPLATES("std", "std") "};"

static void say(void *out, const char *sentence)
{
    out_say(out, sentence);
}

static int run_command(struct ctl_server *server, const struct options *options, int64_t limit_us,
                       struct out *out, struct error **err)
{
    enum ctl_written written = CTL_ALREADY;
    if (str_equal(option_command_name(options), "pause"))
        return ctl_write_pause(server, "db", true, &written, err);
    if (str_equal(option_command_name(options), "continue"))
        return ctl_continue(&(struct ctl_continue){server, options, out, &(struct sheet_look){0}, say, out},
                            err);
    return ctl_replace(server, options, limit_us, out, err);
}
#define SETUP "create class/std provisioner: x;" CREATE_DB "controller on; wait 10"
static const struct table table = {run_command, SETUP};

#define REPLACE "run replace db-1 --yes"
#define BRIEFLY REPLACE " --timeout 10"
#define ASK "run replace db-1"
#define RELABEL "patch pvc/log-db-1 metadata: {labels: {app: web}}"

#define DATA "delete pvc/data-db-1; "
#define LOG "delete pvc/log-db-1; "
#define EVICT "evict pod/db-1; "
#define MARK "patch neoset; "
#define UNMARK MARK
#define ALL MARK DATA LOG EVICT UNMARK
#define HALF_DONE "A PVC of db-1 is already deleted|journal: open."

static void only_the_pod_and_its_pvcs_are_deleted(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {REPLACE "; show neoset", DONE, ALL,
         "persistentvolumeclaim/log-db-1 deleted\npod/db-1 evicted\n|waiting: the old PVC data-db-1 is "
         "terminating|db-1 is available with new PVCs|\"availableReplicas\":2|journal: completed.|3 pods and "
         "PVCs|!nothing was written|!Resuming"},
        {"run replace pod/db-1 --dry-run", DONE, "",
         "delete   PVC log-db-1*nothing was written (--dry-run)|!journal"},
        {REPLACE "; show journal", DONE, ALL,
         "reasons: add the note *; delete PVC data-db-1, *; evict db-1, so that it gets new PVCs; remove the "
         "note of the old PVCs of db-1\n"},
        {REPLACE " --dry-run", DONE, "", "nothing was written"},
        {"run replace db --yes", ERROR_USAGE, "", "takes one pod"},
        {"run replace neoset/db-1 --yes", ERROR_USAGE, "", "takes one pod"},
        {"run replace nothing/db-1 --yes", ERROR_USAGE, "", "takes one pod"},
        {"run replace other-1 --yes", ERROR_NOT_FOUND, "", "no NeoSet other"},
        {"run replace db-2 --dry-run", REFUSED, "", "not one of the 2 replicas|!(--dry-run)"},
        {RELABEL ";" ASK, REFUSED, "", "lacks the NeoSet's labels|!delete   PVC"},
        {"create pod/backup spec: {containers: [{name: a, image: a}], volumes: [{name: a, "
         "persistentVolumeClaim: {claimName: log-db-1}}]};" REPLACE,
         REFUSED, "", "the pod backup mounts the PVC log-db-1 too"},
        {"delete class/std;" REPLACE, REFUSED, "", "there is no StorageClass std"},
        {LEASE("") REPLACE, REFUSED, "", "no neoset-controller is active"},
        {"create node/lost; from list pod: respond spec: {nodeName: lost};" REPLACE, REFUSED, "",
         "its node lost is not Ready"},
        {"home damaged;" REPLACE " --dry-run", FAILED, "", "journal"},
        {"home damaged;" REPLACE " --again", ERROR_UNSUPPORTED, "", "delete   PVC*journal"},
        {"controller off; delete pod/db-1; delete pvc/data-db-1; delete pvc/log-db-1; wait 5;" REPLACE,
         REFUSED, "", "has no PVC to delete"},
        /* A pod that is missing, terminating or without a node keeps no PVC. */
        {"controller off; delete pod/db-1; delete pvc/data-db-1; wait 5;" BRIEFLY, TIMED_OUT, MARK LOG,
         "timed out: db-1 does not exist"},
        {HOLD("pod/db-1") "; delete pod/db-1;" BRIEFLY, TIMED_OUT, MARK DATA LOG, "timed out: "},
        {"from list pod: respond spec: {nodeName: ''};" BRIEFLY, TIMED_OUT, MARK DATA LOG,
         "timed out: the old PVC|!waiting*waiting"},
        {"from list pvc: respond metadata: {resourceVersion: '0'};" REPLACE, FAILED, MARK,
         "without a UID or version"},
        {"from list pod: respond metadata: {uid: null}; from get pod*: respond metadata: {uid: "
         "null};" REPLACE,
         FAILED, MARK DATA LOG, "without a UID"},
        {"from list pvc: respond metadata: {uid: null};" REPLACE, REFUSED, "", "has no PVC to delete"},
        {"from get neoset: respond spec: {volumeClaimTemplates: [" CLAIM_TEMPLATE(
             "data", "std") ", {}]}; at delete*: reject 403;" REPLACE,
         ERROR_FORBIDDEN, MARK "delete pvc/data-db-1 403; " UNMARK, ""},
        {"from get neoset: respond metadata: {uid: null};" REPLACE, REFUSED, "", "does not belong"},
    };
    check_rows(&table, rows, ARRAY_SIZE(rows));
}

#define PREVIEW "run replace db-1 --dry-run"
#define ADOPTED(spec, accepted)                                                                              \
    "from get neoset: respond metadata: {annotations: {apps.neo.io/adopted-volume-sizes: "                   \
    "'data=1Gi,data=3Gi'}}, spec: {" spec "}, status: {acceptedStorage: {" accepted                          \
    "}, conditions: [{type: VolumesConverged, status: 'False', reason: ShrinkRefused}]};"
#define OVER_QUOTA "from dry create pvc: reject 403 exceeded quota: q;"

static void nothing_is_deleted_that_cannot_be_recreated(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {PREVIEW, DONE, "",
         "its data is destroyed|evict    pod db-1|Ready does not show|!terminating|!may not check|!loses"},
        {"from list pvc: respond spec: {volumeAttributesClassName: gold};" PREVIEW, DONE, "",
         "loses the VolumeAttributesClass gold"},
        {"from get */persistentvolumes/*: respond spec: {persistentVolumeReclaimPolicy: Retain};" PREVIEW,
         DONE, "", "its data is kept|!destroyed"},
        {"from get */persistentvolumes/*: reject 403;" PREVIEW, DONE, "",
         "assume that its data is destroyed"},
        {"from list pvc: respond spec: {volumeName: null};" PREVIEW, DONE, "", "it has no volume"},
        {"from list pvc: respond spec: {volumeName: ''};" PREVIEW, DONE, "", "it has no volume"},
        {"from get neoset: respond spec: {hooks: {afterUpdate: {afterReplacement: true}}};" PREVIEW, DONE, "",
         "!Ready does not show"},
        {"from dry create pvc: respond spec: {storageClassName: other};" REPLACE, REFUSED, "",
         "(class other|no StorageClass other|!evict|!warning"},
        {ADOPTED("", "data: 3Gi") PREVIEW, DONE, "", "create   PVC data-db-1 (class std, 3Gi)"},
        {ADOPTED("", "data: 3Gi, log: 2Gi") PREVIEW, REFUSED, "", "would get the old size"},
        {ADOPTED("newVolumesMayBeSmaller: true", "data: 3Gi") PREVIEW, REFUSED, "", "would get the old size"},
        /* The old PVC makes room for an equal one. */
        {OVER_QUOTA PREVIEW, DONE, "", "create   PVC log-db-1 (class std, 1Gi)"},
        {OVER_QUOTA "from list pvc: respond spec: {storageClassName: old};" REPLACE, ERROR_FORBIDDEN, "",
         "room for the old and the new PVC"},
        {OVER_QUOTA "from get neoset: respond spec: {" TEMPLATES("null", "null") "};" PREVIEW, DONE, "", ""},
        {OVER_QUOTA "from get neoset: respond spec: {" TEMPLATES(
             "null", "null") "}; from list pvc: respond spec: {storageClassName: null};" REPLACE,
         REFUSED, "", "no StorageClass"},
        {"from dry create pod: reject 422;" REPLACE, ERROR_INVALID, "", "the pod could not be created again"},
        {"from dry create pod: reject 403 exceeded quota: q, requested: pods=1, used: pods=2, limited: "
         "pods=2;" PREVIEW,
         DONE, "", ""},
        {"from dry create pod: reject 403 exceeded quota: q, requested: pods=1, used: pods=2, limited: "
         "pods=1;" REPLACE,
         ERROR_FORBIDDEN, "", "could not be created again"},
        {"from dry create pod: reject 403 pods is forbidden: User \\\"a\\\" cannot create;" PREVIEW, DONE, "",
         "you may not check that the new pod"},
        {"from get neoset: respond spec: {template: null};" PREVIEW, DONE, "", ""},
        {"from get neoset: respond metadata: {namespace: null};" REPLACE, ERROR_INVALID, "", "is invalid"},
        {"at dry evict*: reject 403;" REPLACE, ERROR_FORBIDDEN, "", ""},
        {"at dry create pvc: reject 403;" REPLACE, ERROR_FORBIDDEN, "", "!quota"},
        {"at dry evict*: reject 409;" PREVIEW, DONE, "", ""},
        {"from dry evict*: reject 500 more than one PodDisruptionBudget;" REPLACE, REFUSED, "",
         "more than one"},
        {"delete pvc/data-db-1; delete pvc/log-db-1; at dry evict*: reject 429;" REPLACE, DONE,
         MARK EVICT UNMARK, ""},
    };
    check_rows(&table, rows, ARRAY_SIZE(rows));
}

#define AT_THE_PROMPT(change) "type db-1; at dry evict* > *: " change ";" ASK
/* That adds only a warning to the preview. */
#define STOP_PROVISIONING "delete class/std & create class/std provisioner: kubernetes.io/no-provisioner"

static void only_the_pods_name_confirms_what_was_shown(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {ASK, REFUSED, "", "confirm with --yes"},
        {"type yes;" ASK, REFUSED, "", "the answer was not db-1"},
        {"type db-10;" ASK, REFUSED, "", "the answer was not db-1"},
        {"type \x04;" ASK, REFUSED, "", "the answer was not db-1"},
        {"type db-1;" ASK, DONE, ALL, "available with new PVCs|!Replace db-1*Replace db-1"},
        {AT_THE_PROMPT(RELABEL), REFUSED, "", "lacks the NeoSet's labels|!journal"},
        {AT_THE_PROMPT("delete class/std"), REFUSED, "", "there is no StorageClass std"},
        {AT_THE_PROMPT("delete neoset"), ERROR_NOT_FOUND, "", "no NeoSet db"},
        {AT_THE_PROMPT(STOP_PROVISIONING), REFUSED, "", "what was shown has changed"},
        {"delete pvc/log-db-1;" AT_THE_PROMPT(STOP_PROVISIONING) " --timeout 1", TIMED_OUT, MARK DATA EVICT,
         ""},
        {"delete pvc/data-db-1; delete pvc/log-db-1;" ASK, REFUSED, "", "confirm with --yes"},
    };
    check_rows(&table, rows, ARRAY_SIZE(rows));
}

#define ROLE(pod, role) "patch pod/" pod " metadata: {labels: {role: " role "}}"
#define WITH_PRIMARY                                                                                         \
    ROLE("db-0", "primary")                                                                                  \
    "; patch neoset spec: {updateStrategy: {primary: {selector: {matchLabels: {role: primary}}}}}; wait 1;"
#define FAILOVER ROLE("db-0", "replica") " & " ROLE("db-1", "primary")
#define LAST_DRY_RUN "delete pvc/log* > dry evict*"

static void each_write_passes_the_checks_again(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {WITH_PRIMARY "at dry evict*: " FAILOVER ";" REPLACE, REFUSED, "",
         "labelled as the primary|!already deleted"},
        {WITH_PRIMARY "at delete pvc/data*: " FAILOVER ";" REPLACE, FAILED, MARK DATA,
         "labelled as the primary|" HALF_DONE},
        {WITH_PRIMARY "at delete pvc/log*: " FAILOVER ";" REPLACE, FAILED, MARK DATA LOG,
         "labelled as the primary|" HALF_DONE},
        {WITH_PRIMARY "at get pod/db-1: " FAILOVER ";" REPLACE, FAILED, MARK DATA LOG,
         "labelled as the primary"},
        {WITH_PRIMARY "at evict*: " FAILOVER ";" REPLACE, FAILED, MARK DATA LOG "evict pod/db-1 409; ",
         "labelled as the primary|!evicted\n"},
        {"at delete pvc/data*: patch pvc/data-db-1 metadata: {labels: {app: web}};" REPLACE, REFUSED,
         MARK "delete pvc/data-db-1 409; " UNMARK, "!already deleted|!data-db-1 deleted|journal: failed."},
        {"at get pod/db-1: respond metadata: {uid: other};" REPLACE, DONE, ALL, ""},
        {"at get pod/db-1: " TOUCH("pod/db-1") ";" REPLACE, DONE, ALL, ""},
        {"at get pod/db-1: delete pod/db-1 gracePeriodSeconds: 0;" REPLACE, DONE, MARK DATA LOG UNMARK,
         "with new PVCs"},
        {"at get pod/db-1: reject 404;" REPLACE, DONE, ALL, ""},
        /* The old PVCs are listed, and then the new pod. */
        {"at evict* > list pvc: delay 20000;" REPLACE, DONE, ALL, "3 pods and PVCs"},
        /* The NeoSet was read while the pod was gone, too. */
        {"at evict* > get neoset: respond status: {availableReplicas: 1}; at evict* > list pvc: delay "
         "20000;" REPLACE,
         DONE, ALL, "3 pods and PVCs"},
        {"at evict*: " RELABEL ";" REPLACE, DONE, ALL, ""},
        /* The checks last for five seconds. */
        {"at " LAST_DRY_RUN ": delay 4900 & " RELABEL ";" REPLACE, DONE, ALL, ""},
        {"at " LAST_DRY_RUN ": delay 5000 & " RELABEL ";" REPLACE, FAILED, MARK DATA LOG,
         "lacks the NeoSet's labels"},
        {"at get pod/db-1: delay 5000 & " RELABEL ";" REPLACE, FAILED, MARK DATA LOG,
         "lacks the NeoSet's labels"},
        {"from dry evict*: delay 6000;" REPLACE, DONE, ALL, ""},
        {"at get pod/db-1: delay 6000; at get pod/db-1 > dry evict*: reject 403;" REPLACE, FAILED,
         MARK DATA LOG, "cannot be evicted"},
        {"at " LAST_DRY_RUN
         ": delay 6000; at evict*: " TOUCH("pod/db-1") "; at evict* > dry evict*: reject 403;" REPLACE,
         FAILED, MARK DATA LOG "evict pod/db-1 409; ", "cannot be evicted"},
    };
    check_rows(&table, rows, ARRAY_SIZE(rows));
}

#define PDB(minimum) "create pdb/db spec: {minAvailable: " #minimum ", selector: {matchLabels: {app: db}}}"
#define TWO_OF_FIVE_DOWN                                                                                     \
    WITH_PRIMARY "patch neoset spec: {replicas: 5}; wait 10;" BEHAVE("db-1", "never-ready") ";" BEHAVE(      \
        "db-4", "never-ready") ";" PDB(4) "; wait 40;"

static void a_pod_disruption_budget_is_respected(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {PDB(2) "; wait 1;" REPLACE, REFUSED, "", "the dry run of the eviction failed"},
        {"at delete pvc/data*: " PDB(2) ";" BRIEFLY, TIMED_OUT, MARK DATA LOG,
         "timed out: *disruption budget"},
        {"at " LAST_DRY_RUN ": reject 409;" REPLACE, DONE, ALL, "waiting: *rejected by the test"},
        {TWO_OF_FIVE_DOWN REPLACE, REFUSED, "", "--others-have-data"},
        {TWO_OF_FIVE_DOWN REPLACE " --others-have-data; show journal", DONE,
         MARK DATA LOG "delete pod/db-1; " UNMARK,
         "counts as down already|pod/db-1 deleted|; delete db-1, so that"},
        /* The pod may have recovered since it was checked. */
        {TWO_OF_FIVE_DOWN "at get pod/db-1: " TOUCH("pod/db-1") ";" REPLACE " --others-have-data", DONE,
         MARK DATA LOG "delete pod/db-1 409; delete pod/db-1; " UNMARK, ""},
    };
    check_rows(&table, rows, ARRAY_SIZE(rows));
}

static void a_failure_says_whether_data_is_deleted(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"at delete*: reject 403;" REPLACE, ERROR_FORBIDDEN, MARK "delete pvc/data-db-1 403; " UNMARK,
         "!already deleted|!data-db-1 deleted|journal: failed."},
        {"at delete*: reject 422;" REPLACE "; show journal", ERROR_INVALID,
         MARK "delete pvc/data-db-1 422; " UNMARK, "journal: failed.|reasons: *422"},
        {"at delete pvc/log*: reject 403;" REPLACE, FAILED, MARK DATA "delete pvc/log-db-1 403; ", HALF_DONE},
        {"at delete* > list pvc: reject 403;" REPLACE, FAILED, MARK DATA, HALF_DONE},
        {"delete pvc/log-db-1; at delete*: reject 403;" REPLACE, ERROR_FORBIDDEN,
         MARK "delete pvc/data-db-1 403; ", HALF_DONE},
        {"at delete*: lose response; at delete* > list pvc: reject 403;" REPLACE, FAILED, MARK DATA,
         HALF_DONE},
        {"at delete*: delay 1500;" REPLACE " --timeout 1", TIMED_OUT, MARK DATA,
         "not yet known|!nothing was written"},
        {"at delete*: delete pvc/data-db-1; at delete* > list pvc: reject 403;" REPLACE, FAILED,
         MARK "delete pvc/data-db-1 409; ", HALF_DONE},
        {"at delete*: lose request;" REPLACE " --timeout 1", TIMED_OUT, MARK, "not yet known|journal: open."},
        {"at delete*: " TOUCH("pvc/data-db-1") "; at delete* > list pod: interrupt;" REPLACE, TIMED_OUT,
         MARK "delete pvc/data-db-1 409; ", "the earlier changes remain|journal: open."},
        {"at delete* > list pod: interrupt;" REPLACE, TIMED_OUT, MARK DATA,
         "interrupted*rerun this command to resume|!already deleted"},
        {"at get pod/db-1: interrupt & delay 6000;" REPLACE, TIMED_OUT, MARK DATA LOG,
         "interrupted. See*rerun this command to resume"},
        {"delete pvc/data-db-1; delete pvc/log-db-1; at get pod/db-1: interrupt & delay 6000;" REPLACE,
         TIMED_OUT, MARK, "interrupted: the earlier changes remain"},
        {"at patch*: reject 403;" REPLACE, ERROR_FORBIDDEN, "patch neoset 403; ",
         "!already deleted|journal: failed."},
        {"at patch* > get neoset: reject 403;" REPLACE "; show neoset", ERROR_FORBIDDEN, MARK UNMARK,
         "journal: failed.|!replacing-1"},
        {"at get neoset > get neoset: reject 403;" REPLACE, ERROR_FORBIDDEN, "", "!Warning"},
        {"at patch*: " TOUCH("neoset") ";" REPLACE, DONE, "patch neoset 409; " ALL, ""},
        {"at patch* > patch*: " TOUCH("neoset") ";" REPLACE "; show neoset", DONE,
         MARK DATA LOG EVICT "patch neoset 409; " UNMARK, "!replacing-1"},
        /* A failure would make a CI job try again. */
        {"at patch* > patch*: reject 403;" REPLACE, DONE, MARK DATA LOG EVICT "patch neoset 403; ",
         "with new PVCs|Warning: *continue --cancel db-1 -n default"},
        {"at delete*: reject 403; at delete* > get neoset: reject 403;" REPLACE, ERROR_FORBIDDEN,
         MARK "delete pvc/data-db-1 403; ", "Warning: *continue --cancel"},
    };
    check_rows(&table, rows, ARRAY_SIZE(rows));
    static const char *const needed[] = {"get neoset", "list pvc", "list pod", "get pod", "dry create pvc",
                                         "dry evict",  "delete",   "evict",    NULL};
    /* A first run would take its mark back after the rejection, as the rows above show. */
    static const struct table marked = {run_command, SETUP "; at patch* > list pod: kill;" REPLACE};
    reject_each_request(&marked, REPLACE, needed, "completed.\n3 pods and PVCs");
}

#define KILLED_AT(request) "at " request ": kill;" REPLACE ";"
/* The pod is back with new PVCs, and the journal's operation is open. */
#define UNFINISHED KILLED_AT("evict* > list pod") "wait 20;"
/* As version 0.13 left a replacement, or `kubectl replace` of the NeoSet does. */
#define DROP_MARK "patch neoset metadata: {annotations: {apps.neo.io/replacing-1: null}};"
#define KEEPS_THEM                                                                                           \
    DONE, UNMARK,                                                                                            \
        "Nothing is left to delete. To delete its new PVCs too|the PVCs of the earlier "                     \
        "replacement|journal: completed."
#define DELETES_THEM DONE, ALL, "with new PVCs|journal: superseded completed."
#define NEW_CLASS(data, log)                                                                                 \
    "create class/fast provisioner: x; patch neoset spec: {" TEMPLATES(data, log) "}; wait 1;"

static void a_rerun_deletes_new_pvcs_only_as_the_manual_says(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {KILLED_AT("delete* > list pod") "wait 5;" REPLACE, DONE, LOG EVICT UNMARK,
         "terminating already|with new PVCs|journal: completed."},
        {KILLED_AT("delete* > list pod") RELABEL ";" REPLACE, REFUSED, "", "lacks the NeoSet's labels"},
        {KILLED_AT("delete* > list pod") ASK, REFUSED, "", "confirm with --yes"},
        {UNFINISHED ASK, KEEPS_THEM},
        {UNFINISHED RELABEL ";" REPLACE, KEEPS_THEM},
        {UNFINISHED "from list pvc: respond spec: {storageClassName: mutated};" REPLACE, KEEPS_THEM},
        {UNFINISHED REPLACE " --again", DELETES_THEM},
        {UNFINISHED NEW_CLASS("fast", "std") REPLACE, DELETES_THEM},
        {UNFINISHED NEW_CLASS("std", "fast") REPLACE, DELETES_THEM},
        {UNFINISHED "delete pvc/data-db-1;" REPLACE, DONE, MARK LOG EVICT UNMARK,
         "journal: superseded completed."},
        {UNFINISHED "run replace db-0 --yes", DONE,
         MARK "delete pvc/data-db-0; delete pvc/log-db-0; evict pod/db-0; " UNMARK, ""},
        {UNFINISHED "delete neoset; wait 10;" CREATE_DB "wait 10;" REPLACE, DELETES_THEM},
        {UNFINISHED DROP_MARK "from get */kube-system: respond metadata: {uid: other};" REPLACE, DONE, ALL,
         "journal: open."},
        {"at patch*: lose request & kill; run pause db;" REPLACE " --dry-run", DONE, "",
         "delete   PVC|journal: open."},
        {REPLACE "; wait 5;" REPLACE, DONE, ALL, "journal: completed completed."},
        {"controller off;" UNFINISHED BRIEFLY, TIMED_OUT, "",
         "Resuming|timed out: db-1 does not exist*to resume"},
        {KILLED_AT("evict*") "home second;" ASK, DONE, UNMARK,
         "Nothing is left to delete.\n|the earlier replacement"},
        /* Only the second read in a row shows that the new pod owes no hook. */
        {UNFINISHED "from review* > list pod > list pod: respond status: {conditions: []};" BRIEFLY,
         TIMED_OUT, "", "db-1 is not Ready"},
        /* A killed command's write may still arrive, so it is blocked before anything else. */
        {"at delete*: lose request & kill;" REPLACE ";" REPLACE, DONE,
         "patch pvc/data-db-1; " DATA LOG EVICT UNMARK, "journal: completed."},
        {"at evict*: lose request & kill;" REPLACE ";" REPLACE, DONE, "patch pod/db-1; " EVICT UNMARK,
         "journal: completed."},
        {"at evict*: lose request & kill;" REPLACE "; from patch*: lose request;" BRIEFLY, TIMED_OUT, "",
         "journal: open."},
    };
    check_rows(&table, rows, ARRAY_SIZE(rows));
}

#define ELSEWHERE "home second;"
#define SET_MARK(text) "patch neoset metadata: {annotations: {apps.neo.io/replacing-1: '" text "'}};"

static void any_machine_resumes_a_replacement(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {UNFINISHED ELSEWHERE REPLACE, KEEPS_THEM},
        {KILLED_AT("delete* > list pod") ELSEWHERE REPLACE, DONE, LOG EVICT UNMARK, "with new PVCs"},
        {UNFINISHED ELSEWHERE REPLACE " --again", DONE, ALL, "with new PVCs"},
        {UNFINISHED ELSEWHERE NEW_CLASS("fast", "std") REPLACE, DONE, ALL, "with new PVCs"},
        {REPLACE "; wait 5;" ELSEWHERE REPLACE "; show neoset", DONE, ALL, "6 pods and PVCs|!replacing-1"},
        /* The journal has room for one replacement of a NeoSet, and the marks for one of each pod. */
        {UNFINISHED "run replace db-0 --yes;" REPLACE, DONE, UNMARK, "the earlier replacement"},
        {UNFINISHED "at evict* > list pod: kill; run replace db-0 --yes; wait 20;" REPLACE, DONE, UNMARK,
         "journal: superseded superseded completed."},
        /* A mark counts only on the NeoSet that it names. */
        {SET_MARK("{\"uids\":\"NeoSet other PVCs a b\"}") REPLACE, DONE, ALL, ""},
        {SET_MARK("{}") REPLACE, DONE, ALL, ""},
        {SET_MARK("{") REPLACE, DONE, ALL, ""},
        /* Without a mark, the journal of the first machine still knows the old PVCs. */
        {UNFINISHED DROP_MARK REPLACE, DONE, "", "the earlier replacement|journal: completed."},
        {UNFINISHED DROP_MARK NEW_CLASS("fast", "std") REPLACE, DELETES_THEM},
        {KILLED_AT("delete* > list pod") DROP_MARK REPLACE, DONE, MARK LOG EVICT UNMARK,
         "journal: completed."},
        {"controller off;" UNFINISHED DROP_MARK BRIEFLY, TIMED_OUT, MARK, "Resuming"},
        {"controller off;" UNFINISHED DROP_MARK "at patch*: reject 403;" REPLACE, ERROR_FORBIDDEN,
         "patch neoset 403; ", "journal: open."},
        {"delete pvc/data-db-1; delete pvc/log-db-1; " HOLD("pod/db-1") "; delete pod/db-1;" BRIEFLY,
         TIMED_OUT, MARK, "Nothing is left to delete.\n"},
        {"at patch*: lose request & kill;" REPLACE ";" REPLACE, DONE, "patch neoset; " ALL,
         "journal: completed."},
    };
    check_rows(&table, rows, ARRAY_SIZE(rows));
}

static void continue_lists_and_cancels_it_on_any_machine(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {UNFINISHED "run continue", DONE, "",
         "neosetctl replace db-1 -n default|!finished*finished|!another machine"},
        {UNFINISHED ELSEWHERE "run continue", DONE, "",
         "another machine*neosetctl replace db-1 -n default*--cancel db-1"},
        {"patch neoset metadata: {annotations: {note: a, apps.neo.io/replacing-x: b}}; run continue", DONE,
         "", "no unfinished operations"},
        {UNFINISHED ELSEWHERE "run continue db", DONE, "", "neosetctl replace db-1"},
        {UNFINISHED ELSEWHERE "run continue db-0", ERROR_NOT_FOUND, "", "!neosetctl replace"},
        {UNFINISHED ELSEWHERE "run continue --cancel db-0", ERROR_NOT_FOUND, "", "nothing to cancel"},
        {UNFINISHED ELSEWHERE "run continue --cancel db-1", DONE, UNMARK,
         "the note of the old PVCs is removed"},
        {UNFINISHED ELSEWHERE "at patch*: reject 403; run continue --cancel db", ERROR_FORBIDDEN,
         "patch neoset 403; ", "!is removed"},
        {UNFINISHED "run continue --cancel db;" REPLACE, DONE, ALL, "with new PVCs"},
    };
    check_rows(&table, rows, ARRAY_SIZE(rows));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_pod_and_its_pvcs_are_deleted),
        cmocka_unit_test(nothing_is_deleted_that_cannot_be_recreated),
        cmocka_unit_test(only_the_pods_name_confirms_what_was_shown),
        cmocka_unit_test(each_write_passes_the_checks_again),
        cmocka_unit_test(a_pod_disruption_budget_is_respected),
        cmocka_unit_test(a_failure_says_whether_data_is_deleted),
        cmocka_unit_test(a_rerun_deletes_new_pvcs_only_as_the_manual_says),
        cmocka_unit_test(any_machine_resumes_a_replacement),
        cmocka_unit_test(continue_lists_and_cancels_it_on_any_machine),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
