/* SPDX-License-Identifier: Apache-2.0
 *
 * Whether the new PVC of `neosetctl replace` can get a volume. If not, the old one must not be deleted. */
#include "ctl/replace/internal.h"

#include "base/time_text.h"
#include "env_sim.h"
#include "row_object.h"

#define SNAPSHOTS "/apis/snapshot.storage.k8s.io"
#define STORAGE "/apis/storage.k8s.io"

/* The API server's responses by path, in YAML. A number is an HTTP status. */
static const char cluster[] =
    "{/api/v1: {resources: [{kind: Pod, name: pods}, {kind: PersistentVolumeClaim, name: "
    "persistentvolumeclaims}, {kind: PersistentVolumeClaim, name: persistentvolumeclaims/status}]},"
    "/api/v1/persistentvolumes: {kind: List, metadata: {}, items: []}," STORAGE
    ": {preferredVersion: {version: v1}}," STORAGE
    "/v1: {resources: [{kind: VolumeAttributesClass, name: volumeattributesclasses}]}," STORAGE
    "/v1/storageclasses/fast: {provisioner: ours}," STORAGE
    "/v1/storageclasses/local: {provisioner: kubernetes.io/no-provisioner}," STORAGE
    "/v1/storageclasses/hidden: 403," SNAPSHOTS ": {preferredVersion: {version: v2}}," SNAPSHOTS
    "/v2: {resources: [{kind: VolumeSnapshot, name: volumesnapshots},"
    "{kind: VolumeSnapshot, name: volumesnapshots/status},"
    "{kind: VolumeSnapshotContent, name: volumesnapshotcontents}]}}";

static void respond(void *context, struct env_sim_call *call)
{
    CLEANUP_FREE char *path = xstrndup(call->path, strcspn(call->path, "?"));
    const cJSON *response = json_get(context, path);
    int status = !response || cJSON_IsNull(response) ? 404
                 : cJSON_IsNumber(response)          ? response->valueint
                                                     : 200;
    const char *name =
        cJSON_IsNumber(response) ? "" : "x"; /* a 404 without one: the resource is not served */
    CLEANUP_FREE char *body =
        status == 200
            ? json_print(response)
            : xasprintf("{\"kind\":\"Status\",\"code\":%d,\"details\":{\"name\":\"%s\"}}", status, name);
    env_sim_http_answer(call, status, NULL, 0, body, strlen(body));
}

static void overlay(cJSON *object, const char *members)
{
    CLEANUP_FREE char *text = xasprintf("{%s}", members);
    CLEANUP_JSON cJSON *tree = row_parse(text);
    const cJSON *member = NULL;
    cJSON_ArrayForEach (member, tree)
        json_set_item(object, member->string, json_copy(member));
}

struct row {
    const char *spec; /* of the new PVC, where it differs from class fast, 4Gi and ReadWriteOnce */
    const char *responses;
    enum error_code code;
    const char *words; /* of the error, or else of what is printed; "": nothing is */
};

static void check_row(const struct row *row, cJSON *taken)
{
    static const struct env_sim_http_ops ops = {.request = respond};
    CLEANUP_JSON cJSON *responses = row_parse(cluster);
    CLEANUP_JSON cJSON *claim =
        row_parse("{metadata: {name: data-db-1, namespace: shop}, spec: {storageClassName: fast, "
                  "accessModes: [ReadWriteOnce], resources: {requests: {storage: 4Gi}}}}");
    overlay(responses, row->responses);
    overlay(json_get(claim, "spec"), row->spec);
    char namespace[] = "shop", old_uids[] = "PVCs old";
    struct ctl_server server = {.env = env_sim_make(1), .namespace = namespace, .timeout_us = 10 * US_PER_S};
    env_sim_http(server.env, &ops, responses);
    server.client = kube_client_make(server.env, kube_config_of_url("http://localhost"));
    CLEANUP_JSON cJSON *set = row_parse("{spec: {volumeClaimTemplates: [{metadata: {name: data}}]}}");
    CLEANUP_JSON cJSON *claims = row_parse("[{metadata: {name: data-db-1, uid: old}}]");
    struct replace replace = {.server = &server,
                              .pod = "db-1",
                              .object = set,
                              .claims = claims,
                              .old_uids = old_uids,
                              .said = BUF_INIT(SIZE_MAX),
                              .is_quiet = true};
    CLEANUP_ERROR struct error *err = NULL;
    int r = replace_check_binding(&replace, claim, taken, &err);
    const char *said = r < 0 ? error_text(err) : buf_text(&replace.said);
    if (r != -(int)row->code || (*row->words ? !strstr(said, row->words) : *said != '\0'))
        fail_msg("%s with %s: %d, %s", row->spec, row->responses, r, said);
    buf_done(&replace.said);
    kube_client_free(server.client);
    env_free(server.env);
}

static void check_rows(const struct row *rows, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        CLEANUP_JSON cJSON *taken = json_new_array();
        check_row(&rows[i], taken);
    }
}

#define REFUSED ERROR_REFUSED
#define ALLOWED ERROR_NONE

/* --- the data source ------------------------------------------------------------------------------------ */

#define CLONE "dataSource: {kind: PersistentVolumeClaim, name: origin}"
#define ORIGIN "/api/v1/namespaces/shop/persistentvolumeclaims/origin: "
#define BOUND(metadata, size)                                                                                \
    "{metadata: {" metadata "}, spec: {resources: {requests: {storage: " size "}}}, status: {phase: Bound}}"
#define MADE_BY(driver) "annotations: {volume.kubernetes.io/storage-provisioner: " driver "}"
#define RESTORE "dataSourceRef: {apiGroup: snapshot.storage.k8s.io, kind: VolumeSnapshot, name: monday}"
#define MONDAY(status) SNAPSHOTS "/v2/namespaces/shop/volumesnapshots/monday: {status: {" status "}}"
#define STORED_BY(driver)                                                                                    \
    MONDAY("readyToUse: true, boundVolumeSnapshotContentName: c")                                            \
    "," SNAPSHOTS "/v2/volumesnapshotcontents/c: {spec: {driver: " driver "}}"
#define POPULATE "dataSourceRef: {kind: Pod, name: filler, namespace: tools}"

static void a_data_source_must_be_able_to_fill_the_pvc(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"", "", ALLOWED, ""},
        {"dataSource: {kind: PersistentVolumeClaim}", "", ALLOWED, ""},
        {"dataSource: {name: origin}", "", ALLOWED, ""},
        {CLONE, ORIGIN BOUND("", "4Gi"), ALLOWED, "starts with the data of PersistentVolumeClaim origin"},
        {CLONE, ORIGIN BOUND("", "3Gi"), ALLOWED, "starts with"},
        {"dataSourceRef: {kind: PersistentVolumeClaim, name: origin, namespace: ''}", ORIGIN BOUND("", "4Gi"),
         ALLOWED, "starts with"},
        {CLONE, "", REFUSED, "origin, does not exist"},
        {CLONE, ORIGIN "403", ERROR_FORBIDDEN, "cannot be checked"},
        {CLONE, "/api/v1: 403," ORIGIN BOUND("", "4Gi"), ERROR_FORBIDDEN, "cannot be checked"},
        {CLONE, ORIGIN "{status: {phase: Pending}}", REFUSED, "is not Bound"},
        {CLONE, ORIGIN BOUND("", "5Gi"), REFUSED, "is larger than the new PVC"},
        {CLONE, ORIGIN BOUND("uid: old", "4Gi"), REFUSED, "would be deleted by this command"},
        {CLONE, ORIGIN BOUND("deletionTimestamp: '2026-01-01T00:00:00Z'", "4Gi"), REFUSED, "being deleted"},
        {CLONE ", volumeMode: Block", ORIGIN BOUND("", "4Gi"), REFUSED, "has another volumeMode"},
        {CLONE ", volumeMode: Filesystem", ORIGIN BOUND("", "4Gi"), ALLOWED, "starts with"},
        {CLONE, ORIGIN BOUND(MADE_BY("ours"), "4Gi"), ALLOWED, "starts with"},
        {CLONE, ORIGIN BOUND(MADE_BY("theirs"), "4Gi"), REFUSED, "another storage driver"},
        {CLONE, ORIGIN BOUND(MADE_BY("theirs"), "5Gi"), REFUSED, "is larger than the new PVC"},
        {CLONE ", storageClassName: hidden", ORIGIN BOUND(MADE_BY("theirs"), "4Gi"), ALLOWED, "starts with"},
        {CLONE ", storageClassName: local", "", REFUSED, "origin, does not exist"},
        {CLONE ", volumeAttributesClassName: ''", "", REFUSED, "origin, does not exist"},

        {RESTORE, MONDAY("readyToUse: true, restoreSize: 4Gi"), ALLOWED, "data of VolumeSnapshot monday"},
        {RESTORE, MONDAY("readyToUse: false"), REFUSED, "is not ready to use"},
        {RESTORE, MONDAY("readyToUse: true, restoreSize: 5Gi"), REFUSED, "is larger than the new PVC"},
        {RESTORE, STORED_BY("ours"), ALLOWED, "starts with"},
        {RESTORE, STORED_BY("theirs"), REFUSED, "another storage driver"},
        {RESTORE, MONDAY(""), REFUSED, "is not ready to use"},
        {RESTORE "," CLONE, ORIGIN BOUND("", "4Gi"), REFUSED, "monday, does not exist"},
        {RESTORE, SNAPSHOTS "/v2: {resources: [{kind: VolumeSnapshot, name: ''}]}", REFUSED,
         "does not exist"},
        {RESTORE, SNAPSHOTS ": 404", REFUSED, "monday, does not exist"},
        {RESTORE, SNAPSHOTS ": 403", ERROR_FORBIDDEN, "cannot be checked"},
        {RESTORE, SNAPSHOTS "/v2: {resources: []}", REFUSED, "monday, does not exist"},

        {POPULATE, "/api/v1/namespaces/tools/pods/filler: {}", ALLOWED, "data of Pod filler"},
        {POPULATE, "/api/v1/namespaces/shop/pods/filler: {}", REFUSED, "filler, does not exist"},
    };
    check_rows(rows, ARRAY_SIZE(rows));
}

/* --- the attributes class ------------------------------------------------------------------------------- */

#define TUNED "volumeAttributesClassName: gold"
#define GOLD STORAGE "/v1/volumeattributesclasses/gold: "

static void an_attributes_class_must_exist_for_the_driver(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"volumeAttributesClassName: ''", "", ALLOWED, ""},
        {TUNED, GOLD "{driverName: ours}", ALLOWED, ""},
        {TUNED, GOLD "{driverName: theirs}", REFUSED, "is for the driver theirs"},
        {TUNED, "", REFUSED, "there is no VolumeAttributesClass gold"},
        {TUNED, GOLD "404", REFUSED, "there is no VolumeAttributesClass gold"},
        {TUNED, STORAGE ": {}," GOLD "{driverName: ours}", ALLOWED, ""},
        {TUNED, GOLD "403", ALLOWED, "you may not check that the VolumeAttributesClass gold exists"},
    };
    check_rows(rows, ARRAY_SIZE(rows));
}

/* --- existing volumes ----------------------------------------------------------------------------------- */

#define VOLUMES "/api/v1/persistentvolumes: "
#define VOLUME(metadata, spec, phase)                                                                        \
    VOLUMES "{kind: List, metadata: {}, items: [{metadata: {name: pv, labels: {disk: ssd}" metadata          \
            "}, status: {phase: " phase                                                                      \
            "}, spec: {storageClassName: local, accessModes: [ReadWriteOnce], capacity: {storage: 4Gi}" spec \
            "}}]}"
#define FREE VOLUME("", "", "Available")
#define RESERVED_FOR(namespace, name)                                                                        \
    VOLUME("", ", claimRef: {namespace: " namespace ", name: " name "}", "Available")
#define LOCAL "storageClassName: local"
#define PICKS(disk) "selector: {matchLabels: {disk: " disk "}}"
#define FOUND "may get a PersistentVolume that exists already"
#define NONE "no PersistentVolume of that class, size and modes is Available"

static void without_a_provisioner_a_free_volume_must_suit(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {LOCAL, FREE, ALLOWED, FOUND},
        {LOCAL, "", ALLOWED, NONE},
        {LOCAL, VOLUMES "403", ALLOWED, "you may not check that a volume can be provided"},
        {LOCAL, VOLUME("", "", "Pending"), ALLOWED, FOUND},
        {LOCAL, VOLUME("", "", "Released"), ALLOWED, NONE},
        {LOCAL, VOLUME(", deletionTimestamp: '2026-01-01T00:00:00Z'", "", "Available"), ALLOWED, NONE},
        {LOCAL, RESERVED_FOR("shop", "data-db-1"), ALLOWED, FOUND},
        {LOCAL, RESERVED_FOR("shop", "data-db-2"), ALLOWED, NONE},
        {LOCAL, RESERVED_FOR("test", "data-db-1"), ALLOWED, NONE},
        {LOCAL, VOLUME("", ", volumeAttributesClassName: gold", "Available"), ALLOWED, NONE},
        {LOCAL ", accessModes: [ReadWriteMany]", FREE, ALLOWED, NONE},
        {LOCAL ", volumeMode: Block", FREE, ALLOWED, NONE},
        {LOCAL ", resources: {requests: {storage: 5Gi}}", FREE, ALLOWED, NONE},

        {"storageClassName: fsat", FREE, REFUSED, "there is no StorageClass fsat"},
        {"storageClassName: ''", FREE, REFUSED, "there is no StorageClass for the claim template"},
        {"storageClassName: fsat", VOLUMES "403", ALLOWED, "you may not check"},
        {"storageClassName: hidden", "", ALLOWED, NONE},
        {LOCAL, FREE "," STORAGE "/v1/storageclasses/local: null", ALLOWED, FOUND},
        {"storageClassName: null", FREE, REFUSED, "there is no StorageClass for the claim template"},
        {"", FREE, ALLOWED, ""},
        {"selector: {}", "", ALLOWED, ""},
        {LOCAL, VOLUMES "{kind: List, metadata: {}, items: [{}]}", ALLOWED, NONE},
        {LOCAL ", resources: {requests: {storage: 3Gi}}", FREE, ALLOWED, FOUND},
        {LOCAL ", accessModes: [ReadWriteOnce, ReadWriteMany]", FREE, ALLOWED, NONE},
        {LOCAL, VOLUME("", ", volumeMode: Filesystem", "Available"), ALLOWED, FOUND},

        {LOCAL "," PICKS("ssd"), FREE, ALLOWED, FOUND},
        {LOCAL "," PICKS("hdd"), FREE, REFUSED, "There is none of its class"},
        {LOCAL "," PICKS("ssd"), VOLUMES "403", REFUSED, "you need to list PersistentVolumes"},
        {PICKS("ssd"), FREE, REFUSED, "There is none of its class"},
        {"selector: {matchExpressions: [{key: disk, operator: Exists}]}", "", REFUSED, "has a selector"},
    };
    check_rows(rows, ARRAY_SIZE(rows));
}

static void a_free_volume_counts_for_only_one_pvc(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *taken = json_new_array();
    check_row(&(struct row){LOCAL, FREE, ALLOWED, FOUND}, taken);
    check_row(&(struct row){LOCAL, FREE, ALLOWED, NONE}, taken);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_data_source_must_be_able_to_fill_the_pvc),
        cmocka_unit_test(an_attributes_class_must_exist_for_the_driver),
        cmocka_unit_test(without_a_provisioner_a_free_volume_must_suit),
        cmocka_unit_test(a_free_volume_counts_for_only_one_pvc),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
