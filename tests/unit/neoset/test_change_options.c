/* SPDX-License-Identifier: Apache-2.0
 *
 * What keepInitResults, onChecksumChange and resize do to the classification, and the images of sidecars. */
#include "neoset/model/bodies/body.h"
#include "neoset/model/rules/change.h"

#include <setjmp.h>

#include <cmocka.h>

/* JSON is written with single quotes here. */
#define NAMED(name, image, more) "{'name':'" name "','image':'" image "'" more "}"
#define POD_OF(checksum, containers, more)                                                                   \
    "{'metadata':{'annotations':{'checksum/config':'" checksum "'}},'spec':{'containers':[" containers       \
    "]" more "}}"
#define DB(image, more) NAMED("db", image, more)
#define INIT(image, more) ",'initContainers':[" NAMED("init", image, more) "]"
#define SIDECAR(image) INIT(image, ",'restartPolicy':'Always'")
#define SIZE(cpu, memory) ",'resources':{'requests':{'cpu':'" cpu "'},'limits':{'memory':'" memory "'}}"
#define SIZED(cpu, memory, more) POD_OF("a", DB("db:1", SIZE(cpu, memory) more), "")
#define RESTARTS ",'resizePolicy':[{'resourceName':'memory','restartPolicy':'RestartContainer'}]"
#define READS_LIMIT ",'env':[{'name':'M','valueFrom':{'resourceFieldRef':{'resource':'limits.memory'}}}]"
#define TMPFS(more) ",'volumes':[{'name':'shm','emptyDir':{'medium':'Memory'" more "}}]"
#define MOUNTS ",'volumeMounts':[{'name':'v','mountPath':'/v'}]"
#define ALL "{'keepInitResults':['init'],'onChecksumChange':'RestartWithImage','resize':['cpu','memory']}"

static char *with_double_quotes(const char *text)
{
    char *copy = xstrdup(text);
    for (char *quote = copy; (quote = strchr(quote, '\''));)
        *quote = '"';
    return copy;
}

static cJSON *parse(const char *text)
{
    CLEANUP_FREE char *json = with_double_quotes(text);
    cJSON *tree = NULL;
    assert_int_equal(json_parse(json, strlen(json), &tree, NULL), 0);
    return tree;
}

static struct in_place_options read_options(const char *fields, char **problem)
{
    CLEANUP_FREE char *text = xasprintf("{'updateStrategy':{'inPlaceUpdateStrategy':%s}}", fields);
    CLEANUP_JSON cJSON *node = parse(text);
    struct neoset_spec spec = {0};
    neoset_spec_read(node, &spec, problem, problem);
    return spec.in_place;
}

static struct template_diff make_diff(const char *from, const char *to)
{
    CLEANUP_FREE char *old = with_double_quotes(from), *new = with_double_quotes(to);
    struct template_diff diff;
    template_diff_make(old, new, &diff);
    return diff;
}

static void expect(const struct change_input *input, enum change_method method, const char *reason,
                   size_t row)
{
    CLEANUP_POD_CHANGE struct pod_change change = pod_change_classify(input);
    const char *found = change.reason_count ? change.reasons[0] : "";
    if (change.method != method || (reason && !strstr(found, reason)))
        fail_msg("row %zu: method %d, reason \"%s\"", row, change.method, found);
    assert_int_equal(change.leaves_service, method >= CHANGE_RESTART);
}

static const struct {
    const char *from, *to;
    enum change_method method; /* with every option set */
    const char *text;          /* part of the reason to recreate, or else the advice without options */
} templates[] = {
    {POD_OF("a", DB("db:1", ""), INIT("db:1", "")), POD_OF("a", DB("db:2", ""), INIT("db:2", "")),
     CHANGE_RESTART, "keepInitResults: [init]"},
    {POD_OF("a", DB("db:1", ""), INIT("db:1", "")), POD_OF("a", DB("db:1", ""), INIT("db:2", "")),
     CHANGE_METADATA, "keepInitResults: [init]"},
    {POD_OF("a", DB("db:1", ""), INIT("db:1", "")), POD_OF("a", DB("db:1", ""), INIT("db", "")),
     CHANGE_RECREATE, "initContainers[init].imagePullPolicy"},
    {POD_OF("a", DB("db:1", ""), INIT("db:1", "")), POD_OF("b", DB("db:2", ""), INIT("db:2", "")),
     CHANGE_RESTART, "keepInitResults: [init], onChecksumChange: RestartWithImage"},
    {POD_OF("a", DB("db:1", ""), ""), POD_OF("b", DB("db:1", ""), ""), CHANGE_RECREATE,
     "db would not restart"},
    {POD_OF("a", DB("db:1", "") "," NAMED("log", "log:1", ""), ""),
     POD_OF("b", DB("db:2", "") "," NAMED("log", "log:1", ""), ""), CHANGE_RECREATE, "log would not restart"},
    {POD_OF("a", DB("db:1", ""), SIDECAR("s:1")), POD_OF("b", DB("db:2", ""), SIDECAR("s:1")),
     CHANGE_RECREATE, "init would not restart"},
    {POD_OF("a", DB("db:1", ""), INIT("i:1", ",'envFrom':[{'secretRef':{'name':'s'}}]")),
     POD_OF("b", DB("db:2", ""), INIT("i:1", ",'envFrom':[{'secretRef':{'name':'s'}}]")), CHANGE_RECREATE,
     "reads a ConfigMap or Secret"},
    {POD_OF("a", DB("db:1", ""), INIT("i:1", MOUNTS) ",'volumes':[{'name':'v','configMap':{'name':'c'}}]"),
     POD_OF("b", DB("db:2", ""), INIT("i:1", MOUNTS) ",'volumes':[{'name':'v','configMap':{'name':'c'}}]"),
     CHANGE_RECREATE, "reads a ConfigMap or Secret"},
    {POD_OF("a", DB("db:1", ""), SIDECAR("s:1")), POD_OF("a", DB("db:1", ""), SIDECAR("s:2")), CHANGE_RESTART,
     NULL},
    {POD_OF("a", DB("db:1", ""), SIDECAR("s:1")), POD_OF("a", DB("db:2", ""), SIDECAR("s:2")),
     CHANGE_RECREATE, "together with another"},
    {SIZED("1", "1Gi", ""), SIZED("2", "2Gi", ""), CHANGE_RESIZE, "resize: [cpu, memory]"},
    {SIZED("2", "1Gi", ""), SIZED("500m", "1024Mi", ""), CHANGE_RESIZE, "resize: [cpu]"},
    {SIZED("1", "1Gi", ""), POD_OF("a", DB("db:2", SIZE("1", "2Gi")), ""), CHANGE_RESTART,
     "resize: [memory]"},
    {SIZED("1", "2Gi", ""), SIZED("1", "1Gi", ""), CHANGE_RECREATE, "memory limit of container db falls"},
    {SIZED("1", "2Gi", RESTARTS), SIZED("1", "1Gi", RESTARTS), CHANGE_RESTART, "resize: [memory]"},
    {SIZED("1", "1Gi", RESTARTS), SIZED("2", "1Gi", RESTARTS), CHANGE_RESIZE, "resize: [cpu]"},
    {SIZED("1", "1Gi", RESTARTS), POD_OF("a", DB("db:2", SIZE("1", "2Gi") RESTARTS), ""), CHANGE_RECREATE,
     "an image changes too"},
    {SIZED("1", "1Gi", ""), SIZED("1", "2Gi", RESTARTS), CHANGE_RECREATE, "resizePolicy"},
    {SIZED("1", "1Gi", ""), POD_OF("a", DB("db:1", ""), ""), CHANGE_RECREATE, "added or removed"},
    {SIZED("1", "1Gi", ""), SIZED("1", "100Pi", ""), CHANGE_RECREATE, NULL},
    {POD_OF("a", DB("db:1", ",'resources':{'limits':{'cpu':1,'memory':'1Gi'}}"), ""),
     POD_OF("a", DB("db:1", ",'resources':{'limits':{'cpu':2,'memory':'1Gi'},'requests':{'cpu':1}}"), ""),
     CHANGE_RECREATE, "QoS class"},
    {POD_OF("a", DB("db:1", ",'resources':{'limits':{'cpu':1,'ephemeral-storage':'1Gi'}}"), ""),
     POD_OF("a", DB("db:1", ",'resources':{'limits':{'cpu':2,'ephemeral-storage':'2Gi'}}"), ""),
     CHANGE_RECREATE, "ephemeral-storage"},
    {SIZED("1", "1Gi", READS_LIMIT), SIZED("1", "2Gi", READS_LIMIT), CHANGE_RECREATE, "environment variable"},
    {SIZED("1", "1Gi", READS_LIMIT), SIZED("2", "1Gi", READS_LIMIT), CHANGE_RESIZE, "resize: [cpu]"},
    {SIZED("1", "1Gi", READS_LIMIT RESTARTS), SIZED("1", "2Gi", READS_LIMIT RESTARTS), CHANGE_RESTART,
     "resize: [memory]"},
    {POD_OF("a", DB("db:1", SIZE("1", "1Gi")), TMPFS("")),
     POD_OF("a", DB("db:1", SIZE("1", "2Gi")), TMPFS("")), CHANGE_RECREATE, "emptyDir shm"},
    {POD_OF("a", DB("db:1", SIZE("1", "1Gi")), TMPFS(",'sizeLimit':'64Mi'")),
     POD_OF("a", DB("db:1", SIZE("1", "2Gi")), TMPFS(",'sizeLimit':'64Mi'")), CHANGE_RESIZE,
     "resize: [memory]"},
    {POD_OF("a", DB("db:1", SIZE("1", "1Gi")), SIZE("4", "4Gi")),
     POD_OF("a", DB("db:1", SIZE("2", "1Gi")), SIZE("4", "4Gi")), CHANGE_RECREATE, "spec.resources"},
};

static void each_template_change_has_a_method(void **state)
{
    (void)state;
    CLEANUP_FREE char *problem = NULL;
    struct in_place_options all = read_options(ALL, &problem);
    assert_null(problem);
    for (size_t i = 0; i < ARRAY_SIZE(templates); i++) {
        struct template_diff diff = make_diff(templates[i].from, templates[i].to);
        enum change_method method = templates[i].method;
        const char *reason = method == CHANGE_RECREATE ? templates[i].text : NULL;
        expect(&(struct change_input){NEOSET_IN_PLACE, all, &diff, .pod = NULL}, method, reason, i);
        expect(&(struct change_input){NEOSET_ROLLING_UPDATE, all, &diff, .pod = NULL}, method, reason, i);
        expect(&(struct change_input){NEOSET_RECREATE, all, &diff, .pod = NULL}, CHANGE_RECREATE, NULL, i);

        const char *wanted = method == CHANGE_RECREATE ? NULL : templates[i].text;
        struct change_input by_default = {.diff = &diff};
        expect(&by_default, wanted ? CHANGE_RECREATE : method, NULL, i);
        CLEANUP_FREE char *advice = pod_change_advice(&by_default);
        if (!str_equal(advice, wanted))
            fail_msg("row %zu: advice \"%s\"", i, advice ? advice : "");
        template_diff_done(&diff);
    }
}

#define RUNS(name) "{'name':'" name "','containerID':'c','imageID':'i','started':true,'state':{'running':{}}}"
#define OBSERVED "'observedGeneration':1,"
#define INITIALIZED "'conditions':[{'type':'Initialized','status':'True'}],"
#define DB_RUNS                                                                                              \
    "'containerStatuses':[{'name':'db','containerID':'c','imageID':'i','started':true,'state':{'running':{}" \
    "},'resources':{}}]"
#define LIVE(cpu, memory)                                                                                    \
    ",'resources':{'requests':{'cpu':'" cpu "','memory':'" memory "'},'limits':{'memory':'" memory "'}}"

static void the_live_pod_can_rule_an_update_out(void **state)
{
    (void)state;
    static const char *const changes[][2] = {
        {POD_OF("a", DB("db:1", ""), INIT("db:1", "")), POD_OF("a", DB("db:2", ""), INIT("db:2", ""))},
        {POD_OF("a", DB("db:1", ""), SIDECAR("s:1")), POD_OF("a", DB("db:1", ""), SIDECAR("s:2"))},
        {POD_OF("a", DB("db:1", ""), ""), POD_OF("b", DB("db:2", ""), "")},
        {SIZED("1", "1Gi", ""), SIZED("2", "1Gi", "")},
        {SIZED("1", "1Gi", RESTARTS), SIZED("1", "2Gi", RESTARTS)},
    };
    static const struct {
        size_t change;
        const char *db, *status; /* the live container, and the members of the pod's status */
        enum change_method method;
        const char *reason;
    } rows[] = {
        {0, DB("db:1", ""), INITIALIZED DB_RUNS, CHANGE_RESTART, NULL},
        {0, DB("db:1", ""), OBSERVED DB_RUNS, CHANGE_RECREATE, "not initialized"},
        {1, DB("db:1", ""), OBSERVED DB_RUNS ",'initContainerStatuses':[" RUNS("init") "]", CHANGE_RESTART,
         NULL},
        {1, DB("db:1", ""), DB_RUNS ",'initContainerStatuses':[" RUNS("init") "]", CHANGE_RECREATE,
         "too old"},
        {1, DB("db:1", ""), OBSERVED DB_RUNS, CHANGE_RECREATE, "has not started"},
        {2, DB("db:2", ""), OBSERVED DB_RUNS, CHANGE_RECREATE, "db would not restart"},
        {3, DB("db:1", LIVE("1", "1Gi")), OBSERVED DB_RUNS, CHANGE_RESIZE, NULL},
        {3, DB("db:1", LIVE("1", "3Gi")), OBSERVED DB_RUNS, CHANGE_RESIZE, NULL},
        {3, DB("db:1", LIVE("1500m", "1Gi")), OBSERVED DB_RUNS, CHANGE_RECREATE, "set by another client"},
        {3, DB("db:1", LIVE("1", "1Gi")), DB_RUNS, CHANGE_RECREATE, "too old"},
        {3, DB("db:1", LIVE("1", "1Gi")), OBSERVED "'containerStatuses':[" RUNS("db") "]", CHANGE_RECREATE,
         "reports no resources"},
        {3, DB("db:1", LIVE("1", "1Gi")), OBSERVED "'phase':'Running'", CHANGE_RECREATE, "not running"},
        {3, DB("db:1", LIVE("1", "1Gi")),
         OBSERVED DB_RUNS ",'conditions':[{'type':'PodResizeInProgress','status':'True'}]", CHANGE_RECREATE,
         "is unfinished"},
        {4, DB("db:1", LIVE("1", "1Gi")), OBSERVED DB_RUNS, CHANGE_RECREATE, "cannot be verified"},
        {4, DB("db:1", LIVE("1", "1Gi")), OBSERVED DB_RUNS LIVE("1", "1Gi"), CHANGE_RESTART, NULL},
    };
    struct intern *pool = intern_make();
    CLEANUP_FREE char *problem = NULL;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct template_diff diff = make_diff(changes[rows[i].change][0], changes[rows[i].change][1]);
        CLEANUP_FREE char *text = xasprintf(
            "{'metadata':{'name':'db-0','generation':1},'spec':{'containers':[%s]%s},'status':{%s}}",
            rows[i].db, rows[i].change == 1 ? SIDECAR("s:1") : "", rows[i].status);
        CLEANUP_JSON cJSON *object = parse(text);
        struct cached_pod *pod = cached_pod_make(pool, object);
        expect(&(struct change_input){.options = read_options(ALL, &problem), .diff = &diff, .pod = pod},
               rows[i].method, rows[i].reason, i);
        cached_pod_free(pod);
        template_diff_done(&diff);
    }
    intern_free(pool);
}

/* The resolver of a resize compares these texts with the pod's. */
static void quantities_are_written_as_the_api_server_returns_them(void **state)
{
    (void)state;
    static const char *const texts[] = {"0",      "1",      "1500m", "64", "1k",  "1500",
                                        "1000Ki", "1536Mi", "2Gi",   "1G", "128M"};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        CLEANUP_JSON cJSON *node = json_new_str(texts[i]);
        CLEANUP_FREE char *text = resource_text(LIMITS_MEMORY, resource_read(node));
        CLEANUP_FREE char *echo = quantity_echo(text);
        assert_string_equal(text, texts[i]);
        assert_string_equal(echo, text);
    }
}

static void invalid_options_are_reported(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"{'resize':['disk']}", "resize must be"},
        {"{'resize':'cpu'}", "resize must be"},
        {"{'keepInitResults':[1]}", "keepInitResults must be"},
        {"{'keepInitResults':['a','b','c','d','e','f','g','h','i','j','k','l','m','n','o','p','q']}",
         "at most 16"},
        {"{'onChecksumChange':'Restart'}", "must be Recreate or RestartWithImage"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_FREE char *problem = NULL;
        (void)read_options(rows[i][0], &problem);
        assert_non_null(problem);
        assert_non_null(strstr(problem, rows[i][1]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_template_change_has_a_method),
        cmocka_unit_test(the_live_pod_can_rule_an_update_out),
        cmocka_unit_test(quantities_are_written_as_the_api_server_returns_them),
        cmocka_unit_test(invalid_options_are_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
