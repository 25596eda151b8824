/* SPDX-License-Identifier: Apache-2.0
 *
 * A pod's total CPU and memory, and the resizes whose outcome depends on it. */
#include "base/json_make.h"
#include "neoset/model/rules/change.h"
#include "neoset/model/rules/pod_total.h"
#include "pool.h"

/* JSON is written with single quotes here. */
#define SIZE(cpu, memory) "{'requests':{'cpu':'" cpu "','memory':'1Mi'},'limits':{'memory':'" memory "'}}"
#define SIZED(name, cpu, memory, more)                                                                       \
    "{'name':'" name "','image':'i','resources':" SIZE(cpu, memory) more "}"
#define RESTARTS ",'resizePolicy':[{'resourceName':'memory','restartPolicy':'RestartContainer'}]"
#define DB(cpu, memory) SIZED("db", cpu, memory, RESTARTS)
#define EXPORTER(cpu, memory) "," SIZED("exporter", cpu, memory, "")
#define SETUP(memory) SIZED("setup", "1m", memory, "")
#define PROXY(memory) SIZED("proxy", "1m", memory, ",'restartPolicy':'Always'")
#define UNLIMITED "{'name':'chown','image':'i'}"
#define SPEC(containers, more) "{'containers':[" containers "]" more "}"
#define INIT(containers) ",'initContainers':[" containers "]"
#define SHM(more) ",'volumes':[{'name':'shm','emptyDir':{'medium':'Memory'" more "}}]"
#define SHM_OF(size) SHM(",'sizeLimit':'" size "'")
#define CGROUP_V1_NO_LIMIT "9007199254740988Ki"
#define MI(count) (INT64_C(1024) * 1024 * 1000 * (count))

static cJSON *parse(const char *text)
{
    CLEANUP_FREE char *json = xstrdup(text);
    for (char *quote = json; (quote = strchr(quote, '\'')) != NULL;)
        *quote = '"';
    cJSON *tree = NULL;
    assert_int_equal(json_parse(json, strlen(json), &tree, NULL), 0);
    return tree;
}

static cJSON *template_of(const char *spec)
{
    return json_make("{spec: %p}", parse(spec));
}

/* A pod whose containers are ready and report the resources of their spec. */
static cJSON *running_pod(const char *spec, const char *reported_limit)
{
    static const char *const lists[][2] = {{"containers", "containerStatuses"},
                                           {"initContainers", "initContainerStatuses"}};
    CLEANUP_FREE char *text = xasprintf("{'metadata':{'name':'db-0','generation':1},'spec':%s,'status':{"
                                        "'observedGeneration':1,'resources':{'limits':{'memory':'%s'}}}}",
                                        spec, reported_limit);
    cJSON *pod = parse(text);
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        cJSON *statuses = json_add_array(json_get(pod, "status"), lists[i][1]);
        const cJSON *container = NULL;
        cJSON_ArrayForEach (container, json_path(pod, "spec", lists[i][0], NULL)) {
            cJSON *status = parse(
                "{'containerID':'new','imageID':'i','ready':true,'started':true,'state':{'running':{}}}");
            json_add_str(status, "name", json_str(container, "name"));
            if (json_get(container, "resources"))
                json_add_item(status, "resources", json_copy(json_get(container, "resources")));
            json_append_item(statuses, status);
        }
    }
    return pod;
}

static void a_pod_and_its_template_have_the_kubelets_total(void **state)
{
    (void)state;
    static const struct {
        const char *spec;
        int64_t cpu_request, memory_limit;
    } rows[] = {
        {SPEC(DB("100m", "512Mi") EXPORTER("20m", "32Mi"), ""), 120, MI(544)},
        {SPEC(DB("100m", "512Mi"), INIT(PROXY("64Mi"))), 101, MI(576)},
        {SPEC(DB("100m", "512Mi"), INIT(SETUP("128Mi"))), 100, MI(512)},
        {SPEC(DB("100m", "512Mi"), INIT(SETUP("1Gi") "," PROXY("64Mi"))), 101, MI(1024)},
        {SPEC(DB("100m", "512Mi"), INIT(PROXY("64Mi") "," SETUP("1Gi"))), 101, MI(1088)},
        {SPEC(DB("100m", "512Mi"), INIT(UNLIMITED)), 100, POD_UNLIMITED},
        {SPEC(DB("100m", "512Mi") "," UNLIMITED, ""), 100, POD_UNLIMITED},
        {SPEC(DB("100m", "512Mi") EXPORTER("20m", "0"), ""), 120, POD_UNLIMITED},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *object = running_pod(rows[i].spec, "1Gi");
        struct cached_pod *pod = cached_pod_make(pool, object);
        struct resources live = pod_total(pod, NULL, NULL, 0, STAGE_TO);
        struct resources planned = pod_total(NULL, object, NULL, 0, STAGE_TO);
        cached_pod_free(pod);
        assert_int_equal(live.milli[REQUESTS_CPU], rows[i].cpu_request);
        assert_int_equal(live.milli[LIMITS_MEMORY], rows[i].memory_limit);
        assert_int_equal(live.milli[LIMITS_CPU], POD_UNLIMITED);
        assert_true(resources_equal(&live, &planned));
    }
}

static void the_overhead_is_added_but_sets_no_limit(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *object =
        running_pod(SPEC(DB("100m", "512Mi"), ",'overhead':{'cpu':'50m','memory':'8Mi'}"), "520Mi");
    struct cached_pod *pod = cached_pod_make(pool, object);
    struct resources total = pod_total(pod, NULL, NULL, 0, STAGE_TO);
    cached_pod_free(pod);
    assert_int_equal(total.milli[REQUESTS_CPU], 150);
    assert_int_equal(total.milli[LIMITS_MEMORY], MI(520));
    assert_int_equal(total.milli[LIMITS_CPU], POD_UNLIMITED);
}

struct row {
    const char *from, *to;
    enum change_method method;
    const char *reason;
};

/* object is the live pod, or NULL. */
static void expect(const struct row *row, const cJSON *object)
{
    CLEANUP_JSON cJSON *from = template_of(row->from), *to = template_of(row->to);
    CLEANUP_FREE char *from_text = json_print(from), *to_text = json_print(to);
    struct template_diff diff;
    template_diff_make(from_text, to_text, &diff);
    struct cached_pod *pod = object ? cached_pod_make(pool, object) : NULL;
    CLEANUP_POD_CHANGE struct pod_change change = pod_change_classify(&(struct change_input){
        .options = {.resize_cpu = true, .resize_memory = true}, .diff = &diff, .pod = pod});
    const char *reason = change.reason_count > 0 ? change.reasons[0] : "";
    if (change.method != row->method || (row->reason && !strstr(reason, row->reason)))
        fail_msg("%s -> %s: method %d, reason \"%s\"", row->from, row->to, change.method, reason);
    if (pod)
        cached_pod_free(pod);
    template_diff_done(&diff);
}

static void expect_of_template_and_pod(const struct row *rows, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        CLEANUP_JSON cJSON *pod = running_pod(rows[i].from, "1Mi");
        expect(&rows[i], NULL);
        expect(&rows[i], pod);
    }
}

static void a_volume_in_memory_matters_only_if_a_new_pod_gets_a_larger_one(void **state)
{
    (void)state;
#define MORE_FOR_EXPORTER(more)                                                                              \
    SPEC(DB("1", "512Mi") EXPORTER("1", "32Mi"), more), SPEC(DB("1", "512Mi") EXPORTER("1", "64Mi"), more)
    static const struct row rows[] = {
        {MORE_FOR_EXPORTER(SHM_OF("128Mi")), CHANGE_RESIZE, NULL},
        {MORE_FOR_EXPORTER(SHM_OF("544Mi")), CHANGE_RESIZE, NULL},
        {MORE_FOR_EXPORTER(SHM_OF("545Mi")), CHANGE_RECREATE, "emptyDir shm"},
        {MORE_FOR_EXPORTER(SHM("")), CHANGE_RECREATE, "emptyDir shm"},
        {MORE_FOR_EXPORTER(SHM("") INIT(UNLIMITED)), CHANGE_RESIZE, NULL},
        {MORE_FOR_EXPORTER(SHM("") INIT(SETUP("1Gi"))), CHANGE_RESIZE, NULL},
        {SPEC(DB("1", "512Mi") EXPORTER("1", "32Mi"), SHM("")),
         SPEC(DB("1", "480Mi") EXPORTER("1", "64Mi"), SHM("")), CHANGE_RESTART, NULL},
    };
    expect_of_template_and_pod(rows, ARRAY_SIZE(rows));
}

static void a_falling_total_recreates_the_pod_if_the_kubelet_would_skip_something(void **state)
{
    (void)state;
#define CPU_LIMITED(cpu, memory)                                                                             \
    "{'name':'db','image':'i','resources':{'requests':{'cpu':'1m','memory':'1Mi'},'limits':{'cpu':'" cpu     \
    "','memory':'" memory "'}}" RESTARTS "}"
    static const struct row rows[] = {
        {SPEC(DB("1", "2Gi"), ""), SPEC(DB("2", "1Gi"), ""), CHANGE_RECREATE, "may not raise its CPU"},
        {SPEC(CPU_LIMITED("1", "2Gi"), ""), SPEC(CPU_LIMITED("2", "1Gi"), ""), CHANGE_RECREATE,
         "may not raise its CPU"},
        {SPEC(DB("1", "2Gi") EXPORTER("1", "1Gi"), ""), SPEC(DB("1", "1Gi") EXPORTER("2", "1Gi"), ""),
         CHANGE_RECREATE, "may not raise its CPU"},
        {SPEC(DB("1", "2Gi") EXPORTER("1", "32Mi"), ""), SPEC(DB("1", "1Gi") EXPORTER("1", "64Mi"), ""),
         CHANGE_RECREATE, "may not resize container exporter"},
        {SPEC(DB("2", "2Gi"), ""), SPEC(DB("1", "1Gi"), ""), CHANGE_RESTART, NULL},
        {SPEC(DB("1", "1Gi"), ""), SPEC(DB("2", "2Gi"), ""), CHANGE_RESTART, NULL},
        /* The CPU only moves between containers. */
        {SPEC(DB("1", "2Gi") EXPORTER("2", "1Gi"), ""), SPEC(DB("2", "1Gi") EXPORTER("1", "1Gi"), ""),
         CHANGE_RESTART, NULL},
        /* The total stays. */
        {SPEC(DB("1", "2Gi"), INIT(UNLIMITED)), SPEC(DB("2", "1Gi"), INIT(UNLIMITED)), CHANGE_RESTART, NULL},
        {SPEC(DB("1", "2Gi"), INIT(SETUP("2Gi"))), SPEC(DB("2", "1Gi"), INIT(SETUP("2Gi"))), CHANGE_RESTART,
         NULL},
    };
    expect_of_template_and_pod(rows, ARRAY_SIZE(rows));
    /* An init container that has finished needs no resize by the kubelet. */
    static const struct row with_init = {SPEC(DB("1", "2Gi"), INIT(SETUP("2Gi"))),
                                         SPEC(DB("1", "1Gi"), INIT(SETUP("1Gi"))), CHANGE_RESTART, NULL};
    expect_of_template_and_pod(&with_init, 1);
}

static void the_live_pod_counts_and_not_its_template(void **state)
{
    (void)state;
    static const char small[] = SPEC(DB("1", "1Gi"), ""), large[] = SPEC(DB("2", "2Gi"), "");
    /* An earlier resize has left the cgroup at a higher limit. */
    CLEANUP_JSON cJSON *stale = running_pod(small, "4Gi");
    expect(&(struct row){small, large, CHANGE_RECREATE, "may not raise its CPU"}, stale);
    /* An injected init container has no limit. */
    CLEANUP_JSON cJSON *injected = running_pod(SPEC(DB("1", "1Gi"), INIT(UNLIMITED)), CGROUP_V1_NO_LIMIT);
    expect(&(struct row){SPEC(DB("1", "1Gi"), SHM("")), SPEC(DB("2", "2Gi"), SHM("")), CHANGE_RESTART, NULL},
           injected);
}

static void a_restart_is_verified_against_the_total(void **state)
{
    (void)state;
    static const struct {
        const char *spec, *reported_limit;
        enum resize_state state;
    } rows[] = {
        {SPEC(DB("1", "2Gi"), ""), "2Gi", RESIZE_VERIFIED},
        {SPEC(DB("1", "2Gi"), ""), "1Gi", RESIZE_FAILED},
        {SPEC(DB("1", "2Gi"), ""), CGROUP_V1_NO_LIMIT, RESIZE_VERIFIED},
        {SPEC(DB("1", "2Gi"), INIT(UNLIMITED)), CGROUP_V1_NO_LIMIT, RESIZE_VERIFIED},
        {SPEC(DB("1", "2Gi"), INIT(UNLIMITED)), "1Gi", RESIZE_VERIFIED},
        {SPEC(DB("1", "2Gi"), INIT(SETUP("1Gi"))), "2Gi", RESIZE_VERIFIED},
        {SPEC(DB("1", "2Gi"), INIT(PROXY("1Gi"))), "2Gi", RESIZE_FAILED},
        {SPEC(DB("1", "2Gi"), ",'overhead':{'memory':'1Gi'}"), "2Gi", RESIZE_FAILED},
    };
    CLEANUP_JSON cJSON *annotation =
        parse("{'target':'r','announced':true,'resize':{'db':{'containerID':'old',"
              "'from':" SIZE("1", "1Gi") ",'to':" SIZE("1", "2Gi") "}}}");
    CLEANUP_FREE char *text = json_print(annotation);
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *object = running_pod(rows[i].spec, rows[i].reported_limit);
        json_add_str(json_add_object(json_get(object, "metadata"), "annotations"), NEOSET_STATE_ANNOTATION,
                     text);
        struct cached_pod *pod = cached_pod_make(pool, object);
        struct resize_progress progress = resize_check(pod, NULL, 0);
        cached_pod_free(pod);
        if (progress.state != rows[i].state)
            fail_msg("row %zu: state %d: %s", i, progress.state, progress.why ? progress.why : "");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pod_and_its_template_have_the_kubelets_total),
        cmocka_unit_test(the_overhead_is_added_but_sets_no_limit),
        cmocka_unit_test(a_volume_in_memory_matters_only_if_a_new_pod_gets_a_larger_one),
        cmocka_unit_test(a_falling_total_recreates_the_pod_if_the_kubelet_would_skip_something),
        cmocka_unit_test(the_live_pod_counts_and_not_its_template),
        cmocka_unit_test(a_restart_is_verified_against_the_total),
    };
    return cmocka_run_group_tests_name("pod total", tests, make_pool, free_pool);
}
