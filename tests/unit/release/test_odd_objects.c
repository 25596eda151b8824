/* SPDX-License-Identifier: Apache-2.0
 *
 * No object may stop the controller. Each seed runs a scenario of odd_objects.yaml with all reconcilers,
 * changes its objects and its chart at random, and restarts the controller. Neither the controller nor
 * kubesim may abort or spin, and a bystander's pod must return.
 *
 * SEED is the first seed, and RUNS their number. NEOSET_TEST_LOG=1 also prints each change. */
#include "odd_json.h"
#include "release_scene.h"
#include "scrape.h"

#include "base/json_make.h"
#include "gitlab/secrets/controller.h"
#include "volume/backup.h"
#include "volume/deploy/reconciler.h"

#include <ctype.h>
#include <sys/time.h>

#define BYSTANDER_POD "/api/v1/namespaces/neo/pods/bystander-0"

enum {
    RUNS = 20,
    STEPS = 14,
    SPIN_EVENTS = 10000, /* within SPIN_SECONDS of virtual time */
    SPIN_SECONDS = 5,
    CPU_SECONDS_MAX = 120, /* for one seed, which needs about one */
};

static const char *const chart_versions[] = {"9.8.4", "9.9.1"};

static struct {
    struct odd odd;
    cJSON *file;
    cJSON *schemas;      /* by kind */
    cJSON *objects;      /* the paths of the scenario's objects, as keys, by kind */
    char *newest;        /* the path of the object that was written last */
    const char *subject; /* the path of the last step's object */
    cJSON *before;       /* by path: the objects as they were before their changes */
    size_t controller_writes;
} run;

static size_t changed_objects;

static bool one_in(size_t count)
{
    return odd_below(&run.odd, count) == 0;
}

/* --- the cluster --- */

static const char *collection_of(const cJSON *object)
{
    const char *version = json_str(object, "apiVersion"), *kind = json_str(object, "kind");
    char *plural = xasprintf("%s%s", kind, str_ends_with(kind, "s") ? "" : "s");
    for (char *at = plural; *at; at++)
        *at = (char)tolower(*at);
    return TEXT("/%s/%s/namespaces/%s/%s", str_equal(version, "v1") ? "api" : "apis", version,
                kube_object_namespace(object) ?: "default", keep_text(plural));
}

static const char *path_of(const cJSON *object)
{
    return TEXT("%s/%s", collection_of(object), kube_object_name(object));
}

static void track(void *context, const struct kubesim_change *change)
{
    (void)context;
    if (!str_equal(change->namespace, "default") || strstr("Event ResourceQuota", change->kind))
        return;
    run.controller_writes += change->audit_id && str_starts_with(change->audit_id, "neo-");
    const char *path = path_of(change->after ?: change->before);
    cJSON *paths = json_ensure_object(run.objects, change->kind);
    if (!change->after) {
        json_remove(paths, path);
        return;
    }
    str_replace(&run.newest, path);
    if (!change->before) {
        json_set_str(paths, path, "");
        json_append_str(run.odd.names, change->name);
        json_append_str(run.odd.names, kube_object_uid(change->after));
    }
}

/* Whether the request changed an object. */
static bool write_object(const char *method, const char *path, const cJSON *body)
{
    uint64_t writes = kubesim_count(lab.sim).writes;
    CLEANUP_FREE char *text = json_print(body);
    if (getenv("NEOSET_TEST_LOG"))
        fprintf(stderr, "%s %s %s\n", method, path, text);
    sim_server_ask(lab.scene->server, method, TEXT("%s?fieldManager=kubectl-edit", path),
                   str_equal(method, "PATCH") ? KUBE_MERGE : KUBE_JSON, text, NULL);
    return kubesim_count(lab.sim).writes > writes;
}

/* Returns early after so many writes of the controller, in the middle of what it does. */
static void wait_for_writes(size_t writes, int seconds)
{
    struct env *world = lab.scene->world;
    int64_t end_us = env_boot_us(world) + seconds * US_PER_S;
    run.controller_writes = 0;
    int64_t since_us = env_boot_us(world);
    for (int events = 1; env_sim_next_us(world) <= end_us; events++) {
        if (run.controller_writes >= writes)
            return;
        if (events % SPIN_EVENTS == 0) {
            if (env_boot_us(world) - since_us < SPIN_SECONDS * US_PER_S)
                fail_msg("the controller or kubesim spins");
            since_us = env_boot_us(world);
        }
        env_sim_step(world);
    }
    env_sim_run_until(world, end_us);
    assert_int_equal(lab.scene->program.ended, 0);
}

static void start_all_reconcilers(const char *journal)
{
    struct program *program = &lab.scene->program;
    make_program(lab.scene, program, journal, "pod-0");
    fake_helm_attach(&lab.helm, program->env);
    struct chart_settings settings;
    assert_int_equal(chart_settings_read(program->env, "/state", &settings, NULL), 0);
    release_reconciler_add(program->manager, &settings,
                           &(struct release_policy){json_new_array(), json_new_array()});
    secrets_controller_add(program->manager);
    sizes_reconciler_add(program->manager, program->abandoned,
                         &(struct sizes_options){.quiet_us = -1, .ignored_label = RELEASE_UID_LABEL});
    manager_start(program->manager);
}

static void restart(const char *journal)
{
    kill_program(&lab.scene->program);
    start_all_reconcilers(journal);
}

/* --- changes --- */

static void set_mark(cJSON *object)
{
    const cJSON *mark = odd_child(&run.odd, json_path(run.file, "marks", json_str(object, "kind"), NULL));
    cJSON *map = json_ensure_object(json_get(object, "metadata"), one_in(6) ? "labels" : "annotations");
    const cJSON *present = odd_child(&run.odd, map);
    if (present && one_in(6))
        odd_change(&run.odd, map);
    else if (present && one_in(2))
        json_set_item(map, present->string, odd_similar_string(&run.odd, present->valuestring));
    else
        json_set_item(map, TEXT("apps.neo.io/%s", mark ? mark->valuestring : "step"), odd_string(&run.odd));
}

static void change_tree(cJSON *object)
{
    const char *part = one_in(2) ? "spec" : "status";
    const cJSON *schema = json_path(run.schemas, json_str(object, "kind"), "properties", part, NULL);
    if (one_in(3))
        set_mark(object);
    else if (schema && one_in(2))
        odd_set_field(&run.odd, json_ensure_object(object, part), schema);
    else
        odd_change(&run.odd, object);
}

/* NULL if the chosen object is gone. */
static cJSON *choose_object(void)
{
    const cJSON *other = odd_child(&run.odd, odd_child(&run.odd, run.objects));
    const char *path = other && one_in(3) ? other->string : one_in(2) ? run.subject : run.newest;
    cJSON *object = path ? sim_server_get(lab.scene->server, path) : NULL;
    json_remove(json_get(object, "metadata"), "resourceVersion");
    if (!one_in(8))
        json_remove(json_get(object, "metadata"), "managedFields");
    return object;
}

static bool update(const char *path, cJSON *object)
{
    CLEANUP_JSON cJSON *live = sim_server_get(lab.scene->server, path);
    if (!live)
        return false;
    json_set_str(json_ensure_object(object, "metadata"), "resourceVersion", kube_object_version(live));
    bool is_status = !json_equal(json_get(object, "status"), json_get(live, "status"));
    return write_object("PUT", is_status ? TEXT("%s/status", path) : path, object);
}

/* Only a new object can differ in an immutable field. */
static bool recreate(const cJSON *old, cJSON *object)
{
    cJSON *metadata = json_ensure_object(object, "metadata");
    json_remove(metadata, "resourceVersion");
    if (one_in(6)) {
        static const char *const suffixes[] = {"", "-0", "-00", "-7", "-2147483647", "-99999999999"};
        const char *name = one_in(2) ? "db" : cJSON_GetStringValue(odd_child(&run.odd, run.odd.names));
        json_set_str(metadata, "name", TEXT("%s%s", name, ODD_PICK(&run.odd, suffixes)));
    } else {
        CLEANUP_JSON cJSON *options = json_make("{gracePeriodSeconds: 0}");
        write_object("DELETE", path_of(old), options);
    }
    if (write_object("POST", collection_of(old), object))
        return true;
    write_object("POST", collection_of(old), old);
    return false;
}

static bool change_object(void)
{
    CLEANUP_JSON cJSON *old = choose_object();
    if (!old)
        return false;
    CLEANUP_JSON cJSON *object = json_copy(old);
    const char *path = path_of(old);
    change_tree(object);
    bool is_revision = json_get(old, "revision"); /* its data is immutable, and not validated */
    if (!update(path, object))
        return one_in(is_revision ? 3 : 16) && recreate(old, object);
    if (!json_get(run.before, path))
        json_add_item(run.before, path, STEAL(old));
    return true;
}

static void reset_charts(int gibibytes)
{
    for (size_t i = 0; i < ARRAY_SIZE(chart_versions); i++) {
        chart_reset(chart_versions[i]);
        chart_replace(chart_versions[i], "storage: 1Gi", TEXT("storage: %dGi", gibibytes));
    }
}

/* The chart renders an object that another controller has created. */
static void render_live_object(const char *version)
{
    static const char *const kinds[] = {"PersistentVolumeClaim", "Pod", "ControllerRevision"};
    const cJSON *path = odd_child(&run.odd, json_get(run.objects, ODD_PICK(&run.odd, kinds)));
    if (!path)
        return;
    CLEANUP_JSON cJSON *object = sim_server_get(lab.scene->server, path->string);
    json_set_item(object, "metadata", json_make("{name: %s}", kube_object_name(object)));
    json_remove(object, "status");
    chart_add(version, keep_text(json_print(object)));
}

static void change_rendered_object(const char *version)
{
    const char *text = strstr(env_sim_file_get(lab.scene->world, archive_path(version)), "---");
    struct yaml_documents documents = {0};
    assert_int_equal(yaml_parse_last_wins(text, strlen(text), version, &documents, NULL), 0);
    odd_change(&run.odd, documents.items[odd_below(&run.odd, documents.count)]);
    fake_helm_bundle(lab.scene->world, version, "");
    for (size_t i = 0; i < documents.count; i++)
        chart_add(version, keep_text(json_print(documents.items[i])));
    yaml_documents_done(&documents);
}

static void change_charts(int gibibytes)
{
    reset_charts(gibibytes);
    for (size_t i = 0; i < ARRAY_SIZE(chart_versions); i++) {
        if (one_in(2))
            render_live_object(chart_versions[i]);
        else
            change_rendered_object(chart_versions[i]);
    }
    wait_for_writes(SIZE_MAX, 40);
    if (one_in(2))
        reset_charts(gibibytes);
}

/* Otherwise most scenarios would stall at their first invalid object. */
static void undo_changes(void)
{
    cJSON *old = NULL;
    cJSON_ArrayForEach (old, run.before) {
        CLEANUP_JSON cJSON *live = sim_server_get(lab.scene->server, old->string);
        if (json_get(live, "status") && !one_in(4))
            json_set_item(old, "status", json_copy(json_get(live, "status")));
        update(old->string, old);
    }
}

/* --- a run --- */

static cJSON *object_of_step(const cJSON *step, int round)
{
    const char *text = keep_text(json_print(step));
    for (const char *at = strstr(text, "ROUND"); at; at = strstr(text, "ROUND"))
        text = TEXT("%.*s%d%s", (int)(at - text), text, round, at + strlen("ROUND"));
    cJSON *object = from_yaml(text);
    enum kube_resource resource;
    assert_int_equal(kube_resource_by_name(json_str(object, "kind"), &resource), 0);
    json_add_str(object, "apiVersion", keep_text(kube_resource_api_version(resource)));
    return object;
}

static void back_up_subject(const char *changes)
{
    CLEANUP_JSON cJSON *set = sim_server_get(lab.scene->server, run.subject);
    if (!set)
        return;
    CLEANUP_JSON cJSON *backup = backup_object(set);
    json_set_str(json_ensure_object(json_get(backup, "metadata"), "annotations"), BACKUP_RETURN, changes);
    write_object("POST", collection_of(backup), backup);
    run.subject = path_of(backup);
}

static bool take_step(const cJSON *step, int round)
{
    CLEANUP_JSON cJSON *object = object_of_step(step, round);
    run.subject = path_of(object);
    if (json_get(step, "backup"))
        back_up_subject(json_str(step, "backup"));
    if (!json_get(step, "delete"))
        return write_object("PATCH", path_of(object), object) ||
               write_object("POST", collection_of(object), object);
    CLEANUP_JSON cJSON *options = json_make("{propagationPolicy: %s}", json_str(step, "delete"));
    return write_object("DELETE", path_of(object), options);
}

static void disturb(size_t attempts)
{
    run.before = json_new_object();
    /* Then the controller first sees the changes in a list, not in watch events. */
    bool restarts = one_in(4);
    for (size_t i = 0; i < attempts; i++) {
        if (!change_object())
            continue;
        changed_objects++;
        if (!restarts)
            wait_for_writes(1 + odd_below(&run.odd, 4), 2);
    }
    if (restarts)
        restart(lab.scene->files.path);
    /* A backup counts as abandoned after two minutes. */
    wait_for_writes(SIZE_MAX, strstr(run.subject, "-kept-") || one_in(12) ? 130 : 10);
    if (!one_in(8))
        undo_changes();
    json_delete(run.before);
}

static void assert_bystander_is_repaired(void)
{
    const char *lost = uid_of(BYSTANDER_POD);
    request("DELETE", BYSTANDER_POD, KUBE_JSON, "{gracePeriodSeconds: 0}");
    wait_for_writes(SIZE_MAX, 15);
    assert_true(exists(BYSTANDER_POD));
    assert_string_not_equal(uid_of(BYSTANDER_POD), lost);
    assert_true(scrape(lab.scene->program.manager, "neoset_sets_in_phase{phase=\"Idle\"}") >= 1);
}

static void no_object_stops_the_controller(void **state)
{
    const cJSON *scenarios = json_get(run.file, "scenarios");
    const cJSON *steps = cJSON_GetArrayItem(scenarios, *(int *)*state % cJSON_GetArraySize(scenarios));
    int count = cJSON_GetArraySize(steps);
    assert_true(take_step(json_get(run.file, "bystander"), 1));
    assert_true(take_step(json_get(run.file, "quota"), 1));
    assert_true(take_step(cJSON_GetArrayItem(steps, 0), 1));
    start_all_reconcilers(lab.scene->files.path);
    wait_for_writes(one_in(4) ? 1 : SIZE_MAX, 30);
    for (int i = 1; i <= STEPS; i++) {
        if (json_get(run.objects, "GitLabCore"))
            change_charts(1 + i / 4);
        take_step(cJSON_GetArrayItem(steps, i % count), 1 + i / count);
        wait_for_writes(odd_below(&run.odd, 12), 60);
        /* Few changes at first, so that the scenario gets far. */
        disturb(odd_below(&run.odd, 8 * (size_t)i));
    }
    assert_bystander_is_repaired();
    restart(TEXT("%s/empty.db", lab.scene->files.folder));
    assert_bystander_is_repaired();
}

static cJSON *read_schemas(void)
{
    CLEANUP_JSON cJSON *list =
        sim_server_get(lab.scene->server, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions");
    cJSON *schemas = json_new_object();
    const cJSON *crd = NULL;
    cJSON_ArrayForEach (crd, json_get(list, "items")) {
        const cJSON *version = cJSON_GetArrayItem(json_path(crd, "spec", "versions", NULL), 0);
        json_add_item(schemas, json_path_str(crd, "spec", "names", "kind", NULL),
                      json_copy(json_path(version, "schema", "openAPIV3Schema", NULL)));
    }
    return schemas;
}

static int make_cluster(void **state)
{
    uint64_t seed = (uint64_t)*(int *)*state;
    /* An endless loop within one event ends the process with SIGVTALRM. */
    setitimer(ITIMER_VIRTUAL, &(struct itimerval){.it_value.tv_sec = CPU_SECONDS_MAX}, NULL);
    struct scene *scene = xcalloc(1, sizeof(*scene));
    journal_fixture_setup(&scene->files);
    scene->world = scene->files.env;
    env_sim_reseed(scene->world, seed);
    env_sim_on_route(scene->world, latency, NULL);
    cluster_begin(scene);
    run.odd = (struct odd){.world = scene->world, .names = json_make("[db, data, bystander]")};
    run.objects = json_new_object();
    scene->server = sim_server_make_watched(scene->world, &(struct sim_server_hooks){.changed = track});
    memset(&lab, 0, sizeof(lab));
    lab.scene = scene;
    lab.sim = sim_server_kubesim(scene->server);
    sim_server_apply_file(scene->server, "deploy/crd.yaml");
    sim_server_apply_file(scene->server, "deploy/gitlabcore/crd.yaml");
    create("/api/v1/namespaces", "{apiVersion: v1, kind: Namespace, metadata: {name: neo}}");
    kubesim_keep_managed_fields(lab.sim);
    kubesim_mark_automatically(lab.sim, 2 * US_PER_S);
    sim_server_attach_kubelet(scene->server, &(struct kubelet_options){.seed = seed});
    run_volumes();
    reset_charts(1);
    run.schemas = read_schemas();
    run.file = from_yaml(keep_text(whole_file("tests/unit/release/odd_objects.yaml", NULL)));
    return 0;
}

static int free_cluster(void **state)
{
    (void)state;
    cluster_teardown(&(void *){lab.scene});
    json_delete(run.odd.names);
    json_delete(run.file);
    json_delete(run.schemas);
    json_delete(run.objects);
    free(STEAL(run.newest));
    return 0;
}

static int setting(const char *name, int fallback)
{
    const char *text = getenv(name);
    return text ? (int)strtol(text, NULL, 10) : fallback;
}

int main(void)
{
    use_memory_for_journals();
    size_t count = (size_t)setting("RUNS", RUNS);
    CLEANUP_FREE struct CMUnitTest *tests = xcalloc(count, sizeof(*tests));
    CLEANUP_FREE struct seed {
        int number;
        char name[32];
    } *seeds = xcalloc(count, sizeof(*seeds));
    for (size_t i = 0; i < count; i++) {
        seeds[i].number = setting("SEED", 1) + (int)i;
        snprintf(seeds[i].name, sizeof(seeds[i].name), "SEED=%d", seeds[i].number);
        tests[i] = (struct CMUnitTest){seeds[i].name, no_object_stops_the_controller, make_cluster,
                                       free_cluster, &seeds[i].number};
    }
    int failures = _cmocka_run_group_tests("odd objects", tests, count, NULL, NULL);
    printf("%zu objects were changed\n", changed_objects);
    return failures != 0;
}
