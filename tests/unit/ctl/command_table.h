/* SPDX-License-Identifier: Apache-2.0
 *
 * Tables of scripts (command_world.h), each with the result and the exact writes of its last command. */
#pragma once

#include "command_world.h"
#include "control/manager/lease.h"

struct row {
    const char *script;
    enum error_code code;
    const char *writes;
    const char *output; /* globs that "|" separates; each must match a part of it, or after "!" none */
};

struct table {
    command_function *command;
    const char *setup; /* a script that precedes each row's */
};

#define DONE ERROR_NONE
#define FAILED ERROR_FAILED
#define REFUSED ERROR_REFUSED
#define TIMED_OUT ERROR_TIMED_OUT

static inline bool has_part(const char *text, const char *glob)
{
    CLEANUP_FREE char *pattern = xasprintf("*%s*", glob);
    return fnmatch(pattern, text, 0) == 0;
}

static inline void play(const struct table *table, const char *script, struct world *world)
{
    world_make(table->command, world);
    run_script(world, table->setup, ";");
    run_script(world, script, ";");
}

static inline bool ends_as(struct world *world, const struct row *row)
{
    CLEANUP_FREE char *globs = xstrdup(row->output);
    const char *output = buf_text(&world->output), *wrong = strstr(output, "(null)");
    for (char *rest = globs, *glob = NULL; (glob = strsep(&rest, "|"));)
        if (*glob == '!' ? has_part(output, glob + 1) : !has_part(output, glob))
            wrong = glob;
    if (!wrong && world->result == -(int)row->code && str_equal(buf_text(&world->writes), row->writes))
        return true;
    fprintf(stderr, "\nROW %s\n  expected %d: %s\n  got      %d: %s\n  unmet: %s\n%s", row->script, row->code,
            row->writes, -world->result, buf_text(&world->writes), wrong ?: "", output);
    return false;
}

static inline void check_rows(const struct table *table, const struct row *rows, size_t count)
{
    int failed = 0;
    for (size_t i = 0; i < count; i++) {
        CLEANUP_WORLD struct world world;
        play(table, rows[i].script, &world);
        failed += !ends_as(&world, &rows[i]);
    }
    assert_int_equal(failed, 0);
}

/* The command reports the rejection and writes nothing more. A rerun then finishes. */
static inline bool stops_at_rejection(const struct table *table, const char *run, int index, const char *end)
{
    CLEANUP_BUF struct buf script = BUF_INIT(SIZE_MAX);
    buf_add_text(&script, "at *");
    for (int i = 0; i < index; i++)
        buf_add_text(&script, " > *");
    buf_addf(&script, ": reject 403; %s", run);
    CLEANUP_WORLD struct world world;
    play(table, buf_text(&script), &world);
    const cJSON *rejected = cJSON_GetArrayItem(world.requests, index);
    CLEANUP_FREE char *name = xstrdup(rejected->valuestring);
    bool is_right = world.result < 0 && has_part(buf_text(&world.output), "error: *403");
    for (const cJSON *later = rejected->next; later; later = later->next)
        is_right = is_right && !is_write(later->valuestring);
    if (is_right)
        run_script(&world, run, ";");
    if (is_right && world.result == 0 && has_part(buf_text(&world.output), end))
        return true;
    fprintf(stderr, "\nROW request %d, %s, is rejected\n  got %d: %s\n%s", index, name, -world.result,
            buf_text(&world.writes), buf_text(&world.output));
    return false;
}

/* Rejects each request in turn that begins with one of `needed`, which ends with NULL. A poll counts twice at
 * most. */
static inline void reject_each_request(const struct table *table, const char *run, const char *const *needed,
                                       const char *end)
{
    CLEANUP_WORLD struct world usual;
    play(table, run, &usual);
    assert_int_equal(usual.result, 0);
    int failed = 0;
    for (; *needed; needed++) {
        int index = 0, since_write = 0, tried = 0;
        for (const cJSON *request = usual.requests->child; request; request = request->next, index++) {
            if (str_starts_with(request->valuestring, *needed) && since_write++ < 2) {
                failed += !stops_at_rejection(table, run, index, end);
                tried++;
            }
            since_write = is_write(request->valuestring) ? 0 : since_write;
        }
        assert_true(tried > 0);
    }
    assert_int_equal(failed, 0);
}

/* --- parts of scripts ----------------------------------------------------------------------------------- */

#define CLAIM_TEMPLATE(name, class)                                                                          \
    "{metadata: {name: " name "}, spec: {storageClassName: " class ", accessModes: [ReadWriteOnce], "        \
                                                                   "resources: {requests: {storage: 1Gi}}}}"
#define POD_SPEC(image) "spec: {containers: [{name: db, image: '" image "'}]}"
#define SET_SPEC                                                                                             \
    "serviceName: db, podManagementPolicy: Parallel, selector: {matchLabels: {app: db}}, template: "         \
    "{metadata: {labels: {app: db}}, " POD_SPEC("db:1") "}"
#define CREATE_NEOSET "create neoset apiVersion: apps.neo.io/v1alpha1, kind: NeoSet, "
/* The first request after the prompt. */
#define CONFIRMED "review */selfsubjectreviews"
#define TOUCH(object) "patch " object " metadata: {annotations: {touched: 'yes'}}"
#define HOLD(object) "patch " object " metadata: {finalizers: [example.com/hold]}"
#define BEHAVE(pod, how) "patch pod/" pod " metadata: {annotations: {kubesim.neo.io/behaviour: " how "}}"
#define LEASE(holder)                                                                                        \
    "create lease/neoset metadata: {annotations: {" LEASE_HEAD_ANNOTATION                                    \
    ": x}}, spec: {holderIdentity: '" holder                                                                 \
    "', leaseDurationSeconds: 600, renewTime: '2026-11-30T07:00:00.000000Z'};"
