/* SPDX-License-Identifier: Apache-2.0
 *
 * When a missing StatefulSet may be recreated from its backup (src/volume/README.md, "Resuming"). */
#include "volume/outdated.h"

#include "row_expect.h"
#include "volume/backup.h"

#define AT(second) "creationTimestamp: '2026-01-01T00:00:0" #second "Z'"
#define TERMINATING "deletionTimestamp: '2026-01-01T00:01:00Z'"
#define CONTROLLED "ownerReferences: [{uid: other, controller: true}]"
#define POD(name, more) "{metadata: {name: " name ", labels: {app: db}, " more "}},"
#define ORIGINAL POD("db-0", "uid: p0")
#define REVISION(name, number, image)                                                                        \
    "{metadata: {name: " name ", labels: {app: db}}, revision: " #number                                     \
    ", data: {spec: {template: {$patch: replace, image: " image "}}}},"
#define OWN REVISION("db-b", 2, "v2")

#define ANNOTATED(key, value) "metadata: {annotations: {" key ": " value "}}"
#define UNLISTED ANNOTATED(BACKUP_PODS, "null")
#define LATER(patch) ANNOTATED(BACKUP_RETURN, "'" patch "'")
#define SPEC(fields) "data: {spec: {" fields "}}"
#define OWNERS(list) "data: {metadata: {ownerReferences: [" list "]}}"
#define OWNER(uid) "{kind: Shop, name: shop, uid: " uid "},"

#define NO_ORPHAN "none of its pods remains*"

static const char usual_backup[] =
    "{metadata: {name: db-kept, creationTimestamp: '2026-01-01T00:00:05Z', labels: {" BACKUP_LABEL ": u1},"
    "  annotations: {" BACKUP_SERVICE ": db, " BACKUP_PODS
    ": '{\"db-0\": {\"uid\": \"p0\"}, \"db-1\": {\"uid\": \"p1\"}}'}},"
    " data: {kind: StatefulSet, metadata: {name: db}, status: {currentRevision: db-a, updateRevision: db-b},"
    "  spec: {replicas: 2, selector: {matchLabels: {app: db}}, template: {image: v2}}}}";

struct row {
    const char *name, *backup;
    const char *pods, *revisions; /* NULL: ORIGINAL and OWN */
    const char *gone_owners;
    bool lacks_service, is_our_delete;
    const char *objection;
    bool has_lost_pods;
};

static cJSON *list_of(const char *items)
{
    CLEANUP_FREE char *text = xasprintf("[%s]", items);
    return *items ? row_parse(text) : NULL;
}

static void check(const struct row *rows, size_t count)
{
    for (const struct row *row = rows; row < rows + count; row++) {
        CLEANUP_JSON cJSON *backup = row_object(usual_backup, row->backup ?: "");
        CLEANUP_JSON cJSON *pods = list_of(row->pods ?: ORIGINAL);
        CLEANUP_JSON cJSON *revisions = list_of(row->revisions ?: OWN);
        CLEANUP_JSON cJSON *gone_owners = list_of(row->gone_owners ?: "");
        CLEANUP_FREE char *objection =
            backup_why_outdated(backup, &(struct backup_remains){pods, revisions, gone_owners,
                                                                 row->lacks_service, row->is_our_delete});
        row_expect_text(row->name, objection, row->objection);
        row_expect_bool(row->name, backup_has_lost_pods(backup, pods), row->has_lost_pods);
    }
}

#define LOST .objection = NO_ORPHAN, .has_lost_pods = true

TABLE(an_original_pod_must_remain_as_an_orphan)
{
    static const struct row rows[] = {
        {"the first", .pods = ORIGINAL},
        {"the last", .pods = POD("web-0", "") POD("db-0", "uid: new") POD("db-1", "uid: p1")},
        {"none", .pods = "", LOST},
        {"none of one", SPEC("replicas: 1"), .pods = "", LOST},
        {"a new pod", .pods = POD("db-0", "uid: new, " AT(1)), LOST},
        {"terminating", .pods = POD("db-0", "uid: p0, " TERMINATING), LOST},
        {"relabelled", .pods = "{metadata: {name: db-0, uid: p0}}", LOST},
        {"without a name", .pods = POD("null", "uid: p0"), LOST},
        {"adopted", .pods = POD("db-0", "uid: p0, " CONTROLLED), .objection = NO_ORPHAN},
        {"unlisted and older", UNLISTED, .pods = POD("db-0", AT(4))},
        {"unlisted and as old", UNLISTED, .pods = POD("db-0", AT(5))},
        {"unlisted and newer", UNLISTED, .pods = POD("db-0", AT(6)), LOST},
        {"unlisted, of other sets", UNLISTED, .pods = POD("db-eu-0", AT(4)) POD("mq-0", AT(4)), LOST},
        {"our own delete needs no proof", .pods = "", .is_our_delete = true, .has_lost_pods = true},
        {"no replicas", SPEC("replicas: 0"), .pods = ""},
        {"no replicas or revision", SPEC("replicas: 0"), "", "", .objection = "its revision is gone too*"},
        {"it never had a revision", "data: {spec: {replicas: 0}, status: null}", "", .revisions = ""},
        {"a pod is enough", .revisions = ""},
    };
    check(rows, ARRAY_SIZE(rows));
}

TABLE(the_recreation_must_not_delete_a_later_pod)
{
    static const struct row rows[] = {
        {"the last replica", .pods = ORIGINAL POD("db-1", "")},
        {"one more", .pods = POD("web-0", "") ORIGINAL POD("db-2", ""), .objection = "it was scaled*db-2)"},
        {"two digits", .pods = ORIGINAL POD("db-19", ""), .objection = "it was scaled*db-19)"},
        {"from zero", SPEC("replicas: 0"), .objection = "it was scaled*db-0)"},
        {"terminating", .pods = ORIGINAL POD("db-2", TERMINATING)},
        {"not selected", .pods = ORIGINAL "{metadata: {name: db-2, labels: {app: other}}}"},
        {"other names",
         .pods = ORIGINAL POD("db-2x7fq", "") POD("db-eu-2", "") POD("mq-2", "") POD("db22", "")},
        {"below the first ordinal", SPEC("ordinals: {start: 1}"), .objection = "it was scaled*db-0)"},
        {"within the ordinals", SPEC("ordinals: {start: 1}"), .pods = POD("db-1", "uid: p1") POD("db-2", "")},
        {"the backup has the scale-up", LATER("{\"replicas\": 3}"), .pods = ORIGINAL POD("db-2", "")},
        {"the backup has a scale-down", LATER("{\"replicas\": 1}"), .pods = ORIGINAL POD("db-1", "")},
    };
    check(rows, ARRAY_SIZE(rows));
}

#define CHANGED(revision) .objection = "its pod template changed*" revision ")"

TABLE(an_old_image_must_not_start_on_upgraded_data)
{
    static const struct row rows[] = {
        {"an older revision", .revisions = REVISION("db-a", 1, "v1") OWN},
        {"the same number", .revisions = OWN REVISION("db-a", 2, "v1")},
        {"an upgrade", .revisions = OWN REVISION("db-c", 3, "v3"), CHANGED("db-c")},
        {"a rollback", .revisions = REVISION("db-a", 3, "v1") OWN, CHANGED("db-a")},
        {"a reinstallation", .revisions = REVISION("db-c", 1, "v3"), CHANGED("db-c")},
        {"without replicas", SPEC("replicas: 0"), "", OWN REVISION("db-c", 3, "v3"), CHANGED("db-c")},
        {"the same template", .revisions = OWN REVISION("db-c", 3, "v2")},
        {"only the newest counts", .revisions = OWN REVISION("db-d", 4, "v2") REVISION("db-c", 3, "v3")},
        {"its own, stored with older defaults", .revisions = REVISION("db-b", 2, "V2")},
        {"another set's", .revisions = OWN REVISION("db-eu-c", 3, "v3")},
        {"no template", .revisions = OWN "{metadata: {name: db-c, labels: {app: db}}, revision: 3}"},
        {"the backup has the upgrade", LATER("{\"template\": {\"image\": \"v3\"}}"),
         .revisions = OWN REVISION("db-c", 3, "v3")},
        {"unreadable changes", LATER("3"), .is_our_delete = true, .objection = "*db-kept is no merge patch*"},
    };
    check(rows, ARRAY_SIZE(rows));
}

TABLE(an_uninstalled_statefulset_stays_deleted)
{
    static const struct row rows[] = {
        {"its Service is gone", .lacks_service = true, .objection = "its Service db is gone too*"},
        {"also after our delete", .lacks_service = true, .is_our_delete = true, .objection = "its Service*"},
        {"it had no Service", ANNOTATED(BACKUP_SERVICE, "null"), .lacks_service = true},
        {"its owner exists", .backup = OWNERS(OWNER("a"))},
        {"its owner is gone", OWNERS(OWNER("a")), .gone_owners = "a", .objection = "its owner Shop shop *"},
        {"one of two is gone", OWNERS(OWNER("a") OWNER("b")), .gone_owners = "a"},
        {"both are gone", OWNERS("{uid: a}, {uid: b}"), .gone_owners = "a, b",
         .objection = "its owner ? ? *"},
    };
    check(rows, ARRAY_SIZE(rows));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_original_pod_must_remain_as_an_orphan),
        cmocka_unit_test(the_recreation_must_not_delete_a_later_pod),
        cmocka_unit_test(an_old_image_must_not_start_on_upgraded_data),
        cmocka_unit_test(an_uninstalled_statefulset_stays_deleted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
