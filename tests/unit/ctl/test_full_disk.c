/* SPDX-License-Identifier: Apache-2.0
 *
 * Which containers `why` examines for a full disk, and which PVCs a line of their output may be about.
 * tests/unit/cmd/why_full_disk.sh has what it says. */
#include "base/buf.h"
#include "base/json_make.h"
#include "base/time_text.h"
#include "ctl/status/full_disk.h"
#include "ctl/status/no_space.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define CRASHED "lastState: {terminated: {exitCode: 1}}"
#define RUNS_SINCE(minute) "state: {running: {startedAt: '1970-01-01T00:" minute ":00Z'}}"

/* Takes status over. It is 00:10. */
static bool keeps_exiting(cJSON *status)
{
    CLEANUP_JSON cJSON *owned = status;
    return full_disk_keeps_exiting(owned, 600 * US_PER_S);
}

static void a_crash_loop_counts_in_each_of_its_states(void **state)
{
    (void)state;
    assert_true(keeps_exiting(json_make("{state: {terminated: {exitCode: 1}}}")));
    assert_true(keeps_exiting(json_make("{state: {waiting: {reason: CrashLoopBackOff}}, " CRASHED "}")));
    assert_true(keeps_exiting(json_make("{" RUNS_SINCE("09") ", " CRASHED "}")));
}

static void a_container_that_has_recovered_or_never_exited_does_not(void **state)
{
    (void)state;
    assert_false(keeps_exiting(json_make("{" RUNS_SINCE("07") ", " CRASHED "}")));
    assert_false(keeps_exiting(json_make("{" RUNS_SINCE("09") "}")));
    assert_false(keeps_exiting(json_make("{state: {waiting: {reason: ImagePullBackOff}}}")));
    assert_false(keeps_exiting(json_make("{state: {terminated: {exitCode: 0}}, " CRASHED "}")));
}

static void an_init_container_has_each_of_its_pvcs_once(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *pod =
        json_make("{spec: {volumes: [{name: data, persistentVolumeClaim: {claimName: mine}},"
                  " {name: tmp, emptyDir: {}}], containers: [{name: db}], initContainers: [{name: restore,"
                  " volumeMounts: [{name: tmp}, {name: data}, {name: data, subPath: wal}]}]}}");
    CLEANUP_JSON cJSON *claims = no_space_writable_claims(pod, "restore");
    CLEANUP_FREE char *text = json_print(claims);
    assert_string_equal(text, "[\"mine\"]");
}

static void a_file_that_the_error_names_must_be_on_a_pvc(void **state)
{
    (void)state;
    static const struct {
        const char *line, *claims;
    } table[] = {
        {"write /data/000012.log: no space left on device", "data"},
        {"dd: error writing '/wal/segment': No space left on device", "wal"},
        {"OSError: [Errno 28] No space left on device: '/data'", "data"},
        {"{\"error\":\"open \\\"/wal/1\\\": no space left on device\"}", "wal"},
        {"/data/dump.rdb: No space left on device", "data"},
        {"cannot copy /etc/seed to /data/seed: No space left on device", "data"},
        /* These files are on no PVC that the container can fill. */
        {"dd: error writing '/dev/shm/segment': No space left on device", ""},
        {"could not resize shared memory segment \"/PostgreSQL.81\" to 4 bytes: No space left on device", ""},
        {"/tmp/sort: No space left on device", ""},
        {"write /database/a: no space left on device", ""},
        {"write /data/cache/a: no space left on device", ""},
        {"write /seed/a: no space left on device", ""},
        /* These lines name no file, or do not say where it is. */
        {"Write error saving DB on disk: No space left on device", "data wal"},
        {"could not extend file \"base/5/16384\": No space left on device", "data wal"},
        {"/usr/sbin/mysqld: Disk is full writing './binlog.01' (OS errno 28 - No space left on device)",
         "data wal"},
        {"2027/01/10 [/src/wal.go:120] I/O error: no space left on device, see http://localhost/help",
         "data wal"},
        /* Another error. */
        {"open /data/a: permission denied", ""},
    };
    CLEANUP_JSON cJSON *pod = json_make(
        "{spec: {volumes: [{name: d, persistentVolumeClaim: {claimName: data}}, {name: c, emptyDir: {}},"
        " {name: w, persistentVolumeClaim: {claimName: wal}},"
        " {name: s, persistentVolumeClaim: {claimName: seed}}],"
        " containers: [{name: db, volumeMounts: [{name: c, mountPath: '/data/cache'},"
        " {name: d, mountPath: '/data'}, {name: w, mountPath: '/wal/'},"
        " {name: s, mountPath: '/seed', readOnly: true}]}]}}");
    EACH (row, table, ARRAY_SIZE(table)) {
        CLEANUP_JSON cJSON *claims = json_new_array();
        no_space_add_claims(pod, "db", row->line, claims);
        CLEANUP_BUF struct buf names = BUF_INIT(SIZE_MAX);
        JSON_EACH (claim, claims)
            buf_addf(&names, "%s%s", claim == claims->child ? "" : " ", claim->valuestring);
        if (!str_equal(buf_text(&names), row->claims))
            fail_msg("%s: expected \"%s\", got \"%s\"", row->line, row->claims, buf_text(&names));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_crash_loop_counts_in_each_of_its_states),
        cmocka_unit_test(a_container_that_has_recovered_or_never_exited_does_not),
        cmocka_unit_test(an_init_container_has_each_of_its_pvcs_once),
        cmocka_unit_test(a_file_that_the_error_names_must_be_on_a_pvc),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
