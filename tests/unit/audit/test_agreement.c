/* SPDX-License-Identifier: Apache-2.0
 *
 * The reports agree with each other. A world without a fault has no incident. After a fault, no row that
 * begins or ends its incident is `info` or routine, and the postmortem tells what happened. Each seed draws
 * some harmless days, and then has one of the faults. */
#include "../neoset/failure_scene.h"

#include "history.h"
#include "postmortem_of.h"

#define POD(ordinal) PODS_PATH "/mysql-" #ordinal
#define CLAIM(ordinal) "/api/v1/namespaces/default/persistentvolumeclaims/data-mysql-" #ordinal

enum { ROUNDS = 3, HARMLESS_DAYS = 4 };

static struct scene *world;

static void seconds(int count)
{
    pass(world, count * US_PER_S);
}

/* In these two, ' stands for ". */
static char *json_of(const char *text)
{
    char *json = xstrdup(text);
    for (char *quote = strchr(json, '\''); quote; quote = strchr(quote, '\''))
        *quote = '"';
    return json;
}

static void ask(const char *method, const char *path, const char *body)
{
    CLEANUP_FREE char *json = json_of(body);
    const char *type = str_equal(method, "PATCH") ? "application/merge-patch+json" : "application/json";
    assert_in_range(sim_server_ask(world->server, method, path, type, json, NULL), 200, 202);
}

static void edit(const char *spec, int wait_s)
{
    CLEANUP_FREE char *patch = xasprintf("{'spec':{%s}}", spec);
    ask("PATCH", SET_PATH "?fieldManager=helm", patch);
    seconds(wait_s);
}

static void deploy(const char *image, int wait_s)
{
    set_image(world, image);
    seconds(wait_s);
}

static void drain(const char *pod)
{
    CLEANUP_FREE char *path = xasprintf("%s/status", pod);
    CLEANUP_FREE char *body = json_of("{'status':{'conditions':[{'type':'DisruptionTarget','status':'True','"
                                      "reason':'EvictionByEvictionAPI'}]}}");
    assert_int_equal(
        sim_server_ask(world->server, "PATCH", path, "application/strategic-merge-patch+json", body, NULL),
        200);
    ask("DELETE", pod, "{}");
}

static void create(void)
{
    create_set(world, 2, 1, "mysql:8.0");
    edit("'template':{'spec':{'terminationGracePeriodSeconds':60}},'volumeClaimTemplates':[{'metadata':{'"
         "name':'data'},"
         "'spec':{'accessModes':['ReadWriteOnce'],'resources':{'requests':{'storage':'1Gi'}}}}]",
         0);
}

static void update(void)
{
    deploy("mysql:8.1", 100);
    deploy("mysql:8.0", 0);
}

static void update_all_at_once(void)
{
    edit("'updateStrategy':{'maxUnavailable':2}", 5);
    deploy("mysql:slow", 400);
    deploy("mysql:8.0", 200);
    edit("'updateStrategy':{'maxUnavailable':1}", 0);
}

static void recreate_pods(void)
{
    edit("'template':{'spec':{'enableServiceLinks':false}}", 100);
    edit("'template':{'spec':{'enableServiceLinks':null}}", 0);
}

static void drain_one(void)
{
    drain(POD(1));
}

static void stop_for_the_night(void)
{
    edit("'replicas':0", 310);
    edit("'replicas':2", 0);
}

static void scale_a_volume_away(void)
{
    edit("'replicas':1,'persistentVolumeClaimRetentionPolicy':{'whenScaled':'Delete'}", 100);
    edit("'replicas':2,'persistentVolumeClaimRetentionPolicy':null", 0);
}

static void replace_a_volume(void)
{
    ask("DELETE", CLAIM(1), "{}");
    seconds(1);
    drain(POD(1));
}

static void orphan_and_return(void)
{
    ask("DELETE", SET_PATH, "{'propagationPolicy':'Orphan'}");
    seconds(60);
    create();
}

static void recreate_while_stopped(void)
{
    edit("'replicas':0", 100);
    ask("DELETE", SET_PATH, "{}");
    seconds(60);
    create();
}

static void restart(void)
{
    stop_program(world, &world->program);
    start(world);
}

static void (*const harmless[])(void) = {update,           update_all_at_once, recreate_pods,
                                         drain_one,        stop_for_the_night, scale_a_volume_away,
                                         replace_a_volume, orphan_and_return,  recreate_while_stopped,
                                         restart};

static void crash_and_undo(void)
{
    deploy("mysql:crash", 100);
    deploy("mysql:8.0", 0);
}

static void hang_and_undo(void)
{
    deploy("mysql:unready", 40);
    deploy("mysql:8.0", 0);
}

static void drain_all(void)
{
    behave(world, POD(0), "slow-stop");
    behave(world, POD(1), "slow-stop");
    drain(POD(0));
    drain(POD(1));
}

static void delete_and_return(void)
{
    ask("DELETE", SET_PATH, "{}");
    seconds(380);
    create();
}

static void delete_with_volumes(void)
{
    ask("DELETE", CLAIM(0), "{}");
    ask("DELETE", CLAIM(1), "{}");
    delete_and_return();
}

static void lose_a_volume_at_night(void)
{
    edit("'replicas':0", 300);
    ask("DELETE", CLAIM(0), "{}");
    seconds(10);
    edit("'replicas':2", 0);
}

static void drain_long_after_a_pvc_was_deleted(void)
{
    ask("DELETE", CLAIM(1), "{}");
    seconds(900);
    drain(POD(1));
}

static void drain_onto_a_waiting_release(void)
{
    edit("'updateStrategy':{'type':'OnDelete'}", 5);
    deploy("mysql:crash", 110);
    drain(POD(0));
    seconds(100);
    deploy("mysql:8.2", 20);
    ask("DELETE", POD(0), "{}");
}

static void replace_a_crashing_pod(void)
{
    deploy("mysql:crash", 100);
    ask("DELETE", CLAIM(1), "{}");
    seconds(1);
    ask("DELETE", POD(1), "{}");
    seconds(100);
    deploy("mysql:8.0", 0);
}

static void crash_with_a_priority(void)
{
    edit("'template':{'spec':{'priorityClassName':'system-node-critical'}}", 100);
    crash_and_undo();
}

/* As a probe kills a database that exits with 0 on SIGTERM. */
static void kill_by_probe(void)
{
    deploy("mysql:unready", 30);
    CLEANUP_JSON cJSON *pod = sim_server_get(world->server, POD(1));
    int64_t restarts =
        json_int64_or(json_path(pod, "status", "containerStatuses", NULL)->child, "restartCount", 0);
    for (int i = 0; i < 3; i++) {
        char now[TIME_TEXT_SIZE];
        time_format_seconds(env_wall_us(world->world), now);
        CLEANUP_FREE char *status =
            xasprintf("{'status':{'containerStatuses':[{'name':'mysql','image':'mysql:unready','restartCount'"
                      ":%lld,'state':{'running':{}},"
                      "'lastState':{'terminated':{'reason':'Completed','exitCode':0,'finishedAt':'%s'}}}]}}",
                      (long long)++restarts, now);
        ask("PATCH", POD(1) "/status", status);
        seconds(10);
    }
    ask("DELETE", POD(1), "{}");
    deploy("mysql:8.2", 0);
}

/* A part that begins with ! must be absent from the report. */
static const struct fault {
    void (*run)(void);
    const char *parts[8];
} faults[] = {
    {crash_and_undo,
     {"## mysql was degraded for ", "deployed mysql:8.0 → mysql:crash |",
      "exited with code 3. It had run mysql:crash", " times.", "rolled back mysql:crash → mysql:8.0",
      "!back to revision", "!by another client"}},
    {hang_and_undo,
     {"Then mysql-1: updated in place. It had run mysql:8.0", "1 of 2 pods Ready at worst", "!exited"}},
    {drain_all,
     {"## mysql was down for 1m0", "**First:** mysql-0: evicted from", "terminating (mysql-0, mysql-1)",
      "volumes unchanged"}},
    {delete_and_return,
     {"## mysql was down for 6m2", "was deleted with its pods", "volumes unchanged",
      "| 2 | WorkloadDeleted, Deleted |", "!by another client"}},
    {delete_with_volumes,
     {"and had 2 volumes replaced", "| error | PVC data-mysql-0 was bound to another volume",
      "!volumes unchanged"}},
    {lose_a_volume_at_night,
     {"## mysql had 1 volume replaced at", "was stopped for 5m1", "!no pod outage recorded"}},
    {drain_long_after_a_pvc_was_deleted,
     {"had 1 volume replaced", "mysql-1 was evicted", "Ready: a new pod, on another volume"}},
    {drain_onto_a_waiting_release,
     {"It had run mysql:crash", "mysql-0 was evicted", "with mysql:crash", "OnDelete held it back", "◆ | 1m5",
      "deleted while down, before it had the newest template"}},
    {replace_a_crashing_pod,
     {"| info | PVC data-mysql-1 was bound to another volume", "!volume replaced", "!volumes unchanged"}},
    {crash_with_a_priority, {"priorityClassName: unset → system-node-critical"}},
    {kill_by_probe, {"container mysql exited with code 0, 3 times"}},
};

static void expect_count(const char *rows, int count)
{
    struct history reader = {0};
    history_catch(&reader);
    reader.audit.now_us = env_wall_us(world->world);
    reader.audit.look.format = SHEET_JSONL;
    const char *path = world->files.path;
    assert_int_equal(audit_open(&reader.audit, &path, 1, NULL), 0);
    CLEANUP_FREE char *query = xasprintf("SELECT * FROM %s", rows);
    assert_int_equal(audit_sql(&reader.audit, query, NULL, &(struct audit_filter){0}, NULL), 0);
    CLEANUP_FREE char *found = history_take(&reader);
    audit_close(&reader.audit);
    out_done(&reader.out);
    close(reader.output);
    free(reader.notices);
    for (const char *at = found; *at; at++)
        count -= *at == '\n';
    if (count != 0)
        fail_msg("%s has these rows:\n%s", rows, found);
}

static void expect_report(int64_t since_us, const char *const *parts)
{
    const struct audit_filter filter = {.namespace = "default", .since_us = since_us};
    CLEANUP_FREE char *report = postmortem_of(world->files.path, env_wall_us(world->world), filter);
    for (; *parts; parts++) {
        bool is_unwanted = **parts == '!';
        if ((strstr(report, *parts + is_unwanted) == NULL) != is_unwanted) {
            fputs(report, stderr);
            fail_msg("expected: %s", *parts);
        }
    }
}

static void the_reports_agree(void **state)
{
    static unsigned seed;
    const struct fault *fault = &faults[seed % ARRAY_SIZE(faults)];
    unsigned random = ++seed;
    world = *state;
    kubesim_run_volumes(sim_server_kubesim(world->server));
    ask("POST", "/apis/storage.k8s.io/v1/storageclasses",
        "{'apiVersion':'storage.k8s.io/v1','kind':'StorageClass','provisioner':'example.com/disk','metadata':"
        "{'name':'disk','annotations':{'storageclass.kubernetes.io/is-default-class':'true'}}}");
    start(world);
    seconds(5);
    create();
    seconds(100);
    for (int i = 0; i < HARMLESS_DAYS; i++) {
        harmless[(size_t)rand_r(&random) % ARRAY_SIZE(harmless)]();
        seconds(100 + rand_r(&random) % 600);
    }
    expect_count("incidents", 0);
    expect_count("events WHERE severity = 'error' OR event = 'container-exited' OR incident NOTNULL", 0);

    int64_t since_us = env_wall_us(world->world) - US_PER_S;
    fault->run();
    seconds(200);
    expect_count("incidents", 1);
    expect_count("incidents AS i WHERE begun IN (SELECT time FROM events WHERE incident = i.incident AND "
                 "severity <> 'info') "
                 "AND ended IN (SELECT time FROM events WHERE incident = i.incident AND severity <> 'info')",
                 1);
    expect_count("events JOIN incidents USING (incident) WHERE severity = 'info' AND "
                 "((time = begun AND event LIKE '%-down') OR (time = ended AND event LIKE '%-up'))",
                 0);
    expect_count(
        "outages AS o, incidents AS i WHERE (down < ended AND up > begun) <> (o.incident IS i.incident)", 0);
    expect_count(
        "members WHERE ended ISNULL AND state = 'ready' AND volumes LIKE 'data-' || pod || '=% (1Gi)'", 2);
    expect_report(since_us, fault->parts);
}

int main(void)
{
    use_memory_for_journals();
    struct CMUnitTest tests[ROUNDS * ARRAY_SIZE(faults)];
    for (size_t i = 0; i < ARRAY_SIZE(tests); i++)
        tests[i] = (struct CMUnitTest)cmocka_unit_test_setup_teardown(the_reports_agree, setup, teardown);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
