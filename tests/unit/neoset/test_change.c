/* SPDX-License-Identifier: Apache-2.0
 *
 * The classification of a template change, the update order, and the states of a member. */
#include "neoset/model/rules/change.h"
#include "neoset/model/rules/order.h"
#include "neoset/plan/slot.h"

#include "base/json_make.h"
#include "row_object.h"

#include <setjmp.h>

#include <cmocka.h>

#define TEMPLATE(annotation, image, more)                                                                    \
    "{\"metadata\":{\"annotations\":{\"note\":\"" annotation                                                 \
    "\"}},\"spec\":{\"containers\":[{\"name\":\"db\",\"image\":\"" image "\"" more "}]}}"
#define OLD TEMPLATE("a", "db:1", "")

static void each_change_has_a_method(void **state)
{
    (void)state;
    static const struct {
        const char *to;
        enum neoset_strategy strategy;
        enum change_method method;
        const char *reason;
    } rows[] = {
        {OLD, NEOSET_IN_PLACE, CHANGE_NONE, NULL},
        {OLD, NEOSET_RECREATE, CHANGE_NONE, NULL},
        {TEMPLATE("b", "db:1", ""), NEOSET_IN_PLACE, CHANGE_METADATA, NULL},
        {TEMPLATE("b", "db:2", ""), NEOSET_IN_PLACE, CHANGE_RESTART, NULL},
        {TEMPLATE("a", "db:2", ""), NEOSET_ROLLING_UPDATE, CHANGE_RESTART, NULL},
        {TEMPLATE("b", "db:1", ""), NEOSET_ROLLING_UPDATE, CHANGE_RECREATE,
         "metadata.annotations[note] changes"},
        {TEMPLATE("a", "db:2", ""), NEOSET_RECREATE, CHANGE_RECREATE, "the update strategy is Recreate"},
        {TEMPLATE("a", "db:2", ",\"env\":[{\"name\":\"A\"}]"), NEOSET_IN_PLACE, CHANGE_RECREATE,
         "spec.containers[db].env changes"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct template_diff diff;
        template_diff_make(OLD, rows[i].to, &diff);
        CLEANUP_POD_CHANGE struct pod_change change =
            pod_change_classify(&(struct change_input){.strategy = rows[i].strategy, .diff = &diff});
        assert_int_equal(change.method, rows[i].method);
        assert_int_equal(change.leaves_service, rows[i].method >= CHANGE_RESTART);
        assert_int_equal(change.reason_count, rows[i].reason ? 1 : 0);
        if (rows[i].reason)
            assert_string_equal(change.reasons[0], rows[i].reason);
        template_diff_done(&diff);
    }
}

static enum change_method method_of(const char *from, const char *to, struct change_input input)
{
    struct template_diff diff;
    template_diff_make(from, to, &diff);
    input.diff = &diff;
    CLEANUP_POD_CHANGE struct pod_change change = pod_change_classify(&input);
    template_diff_done(&diff);
    return change.method;
}

static void naming_a_preset_restarts_nothing(void **state)
{
    (void)state;
#define ANNOTATED(annotations, image)                                                                        \
    "{\"metadata\":{\"annotations\":{\"apps.neo.io/preset\":\"vault\"," annotations                          \
    "}},\"spec\":{\"containers\":[{\"name\":\"db\",\"image\":\"" image "\"}]}}"
    static const enum neoset_strategy strategies[] = {NEOSET_IN_PLACE, NEOSET_ROLLING_UPDATE,
                                                      NEOSET_RECREATE};
    for (size_t i = 0; i < ARRAY_SIZE(strategies); i++) {
        struct change_input input = {.strategy = strategies[i], .lacks_gate = true};
        assert_int_equal(method_of(OLD, ANNOTATED("\"note\":\"a\"", "db:1"), input), CHANGE_METADATA);
        assert_int_equal(method_of(ANNOTATED("\"note\":\"a\"", "db:1"), OLD, input), CHANGE_METADATA);
        assert_int_equal(method_of(OLD, ANNOTATED("\"note\":\"a\"", "db:2"), input), CHANGE_RECREATE);
        assert_int_equal(method_of(OLD, ANNOTATED("\"note\":\"b\"", "db:1"), input),
                         strategies[i] == NEOSET_IN_PLACE ? CHANGE_METADATA : CHANGE_RECREATE);
    }
}

static void a_hash_or_a_restart_annotation_recreates_the_pod(void **state)
{
    (void)state;
    static const struct {
        const char *annotation;
        enum change_method method;
    } rows[] = {
        {"\"configchecksum\":\"1\"", CHANGE_RECREATE},
        {"\"example.com/configHash\":\"1\"", CHANGE_RECREATE},
        {"\"rollme\":\"x\"", CHANGE_RECREATE},
        {"\"example.com/restartedAt\":\"now\"", CHANGE_RECREATE},
        {"\"config\":\"d41d8cd98f00b204e9800998ecf8427e\"", CHANGE_RECREATE},
        {"\"gitlab-config-hash\":\"1\"", CHANGE_RECREATE},
        {"\"digitalocean-secret-checksum\":\"1\"", CHANGE_RECREATE},
        {"\"example.com/commitlog-config-hash\":\"1\"", CHANGE_RECREATE},
        {"\"GITEA_CONFIG_HASH\":\"1\"", CHANGE_RECREATE},
        {"\"githash\":\"1\"", CHANGE_METADATA},
        {"\"gitlab-git-hash\":\"1\"", CHANGE_METADATA},
        {"\"lastCommitShortHash\":\"1\"", CHANGE_METADATA},
        {"\"GIT_HASH\":\"1\"", CHANGE_METADATA},
        {"\"consul.hashicorp.com/service-tags\":\"blue\"", CHANGE_METADATA},
        {"\"example.com/commit-hash\":\"0a1b2c3\"", CHANGE_METADATA},
        {"\"source\":\"da39a3ee5e6b4b0d3255bfef95601890afd80709\"", CHANGE_METADATA},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_FREE char *to = xasprintf("{\"metadata\":{\"annotations\":{%s}}}", rows[i].annotation);
        assert_int_equal(method_of("{}", to, (struct change_input){0}), rows[i].method);
        assert_int_equal(method_of("{}", to, (struct change_input){.lacks_claim = true}), CHANGE_METADATA);
    }
}

#define RENDERED(db, exporter)                                                                               \
    "{\"spec\":{\"volumes\":[{\"name\":\"in\",\"configMap\":{\"name\":\"c\"}},{\"name\":\"out\"}],"          \
    "\"initContainers\":[{\"name\":\"render\",\"volumeMounts\":[{\"name\":\"in\"},{\"name\":\"out\"}]}],"    \
    "\"containers\":[{\"name\":\"db\",\"image\":\"" db "\",\"volumeMounts\":[{\"name\":\"out\"}]},"          \
    "{\"name\":\"exporter\",\"image\":\"" exporter "\",\"volumeMounts\":[{\"name\":\"in\"}]}]}}"

static void a_new_image_gets_new_files_from_its_init_container(void **state)
{
    (void)state;
    static const char old[] = RENDERED("db:1", "ex:1"), new[] = RENDERED("db:2", "ex:1");
    struct change_input input = {0};
    assert_int_equal(method_of(old, new, input), CHANGE_RECREATE);
    assert_int_equal(method_of(old, RENDERED("db:1", "ex:2"), input), CHANGE_RESTART);
    assert_int_equal(method_of(old, new, (struct change_input){.lacks_claim = true}), CHANGE_RESTART);
    assert_true(in_place_keep_init(&input.options, "render"));
    assert_int_equal(method_of(old, new, input), CHANGE_RESTART);
}

#define PROXIED(proxy)                                                                                       \
    "{\"spec\":{\"volumes\":[{\"name\":\"in\",\"secret\":{\"secretName\":\"c\"}},{\"name\":\"out\"}],"       \
    "\"initContainers\":[{\"name\":\"render\",\"volumeMounts\":[{\"name\":\"in\"},{\"name\":\"out\"}]},"     \
    "{\"name\":\"proxy\",\"restartPolicy\":\"Always\",\"image\":\"" proxy "\","                              \
    "\"volumeMounts\":[{\"name\":\"out\"}]}],\"containers\":[{\"name\":\"db\",\"image\":\"db:1\"}]}}"

static void a_sidecar_gets_new_files_too(void **state)
{
    (void)state;
    struct change_input input = {0};
    assert_int_equal(method_of(PROXIED("proxy:1"), PROXIED("proxy:2"), input), CHANGE_RECREATE);
    assert_true(in_place_keep_init(&input.options, "render"));
    assert_int_equal(method_of(PROXIED("proxy:1"), PROXIED("proxy:2"), input), CHANGE_RESTART);
}

/* An object with this spec, which is YAML without its braces. The first container gets the image. */
static cJSON *with_image(const char *spec, const char *image)
{
    CLEANUP_FREE char *members = xasprintf("spec: {%s}", spec);
    cJSON *object = row_object("{}", members);
    json_set_str(json_path(object, "spec", "containers", NULL)->child, "image", image);
    return object;
}

/* The first reason to recreate a pod whose first container gets a new image, or "". live is what admission
 * has made of the template's spec, or NULL. */
static char *reason_for_new_image(const char *spec, const char *live, struct change_input input)
{
    CLEANUP_JSON cJSON *old = with_image(spec, "db:1"), *new = with_image(spec, "db:2");
    CLEANUP_JSON cJSON *object = with_image(live ?: spec, "db:1");
    json_add_item(object, "metadata", json_make("{name: %s}", "db-0"));
    json_add_item(object, "status", json_make("{observedGeneration: %d}", 1));
    CLEANUP_FREE char *from = json_print(old), *to = json_print(new);
    struct intern *pool = intern_make();
    struct cached_pod *pod = cached_pod_make(pool, object);
    struct template_diff diff;
    template_diff_make(from, to, &diff);
    input.diff = &diff;
    input.pod = pod;
    CLEANUP_POD_CHANGE struct pod_change change = pod_change_classify(&input);
    assert_int_equal(change.method, change.reason_count > 0 ? CHANGE_RECREATE : CHANGE_RESTART);
    template_diff_done(&diff);
    cached_pod_free(pod);
    intern_free(pool);
    return xstrdup(change.reason_count > 0 ? change.reasons[0] : "");
}

#define MOUNT(volume) "volumeMounts: [{name: " volume "}]"
#define DB(db, exporter) "containers: [{name: db, " db "}, {name: exporter, image: ex, " exporter "}]"
#define INIT(more) ", initContainers: [{name: fetch, image: init, " more "}]"
#define VOLUMES(keys) ", volumes: [{name: out, emptyDir: {}}, {name: keys, " keys "}]"
#define STORE VOLUMES("csi: {driver: secrets-store.csi.k8s.io}")
#define SECRET VOLUMES("secret: {secretName: s}")
#define RENDERS INIT("volumeMounts: [{name: keys}, {name: out}]")
#define ENV_FILE "env: [{name: A, valueFrom: {fileKeyRef: {volumeName: out, path: env, key: A}}}]"
#define FETCHES "volume keys fetches its secrets only for a new pod"
#define PREPARES "init container fetch prepares files from a ConfigMap or Secret"
#define INJECTED "the injected init container fetch prepares files for container db"

static void a_new_image_gets_the_files_that_only_a_new_pod_fetches(void **state)
{
    (void)state;
    static const struct {
        const char *template, *live, *reason;
    } rows[] = {
        {DB(MOUNT("keys"), "") STORE, NULL, FETCHES},
        {DB(MOUNT("keys"), "") VOLUMES("csi: {driver: secrets-store-gke.csi.k8s.io}"), NULL, FETCHES},
        {DB(MOUNT("keys"), "") VOLUMES("csi: {driver: csi.spiffe.io}"), NULL, ""},
        {DB("", MOUNT("keys")) STORE, NULL, ""},
        {DB(MOUNT("out"), "") RENDERS STORE, NULL, PREPARES},
        {DB(ENV_FILE, "") RENDERS SECRET, NULL, PREPARES},
        {DB("", ENV_FILE) RENDERS SECRET, NULL, ""},
        /* The template shows that this init container has no source that a deployment could change. */
        {DB(MOUNT("out"), "") INIT(MOUNT("out")) SECRET, NULL, ""},
        {DB("", ""), DB(MOUNT("out"), "") INIT(MOUNT("out")) SECRET, INJECTED},
        {DB("", ""), DB(ENV_FILE, "") INIT(MOUNT("out")) SECRET, INJECTED},
        {DB("", ""), DB("", MOUNT("out")) INIT(MOUNT("out")) SECRET, ""},
        {DB("", ""), DB(MOUNT("out"), "") INIT("") SECRET, ""},
        {DB("", ""), DB(MOUNT("out"), "") INIT("restartPolicy: Always, " MOUNT("out")) SECRET, ""},
        /* Every container gets the service account's token. */
        {DB("", ""), DB(MOUNT("out"), "") INIT(MOUNT("out, readOnly: true")) SECRET, ""},
        {DB("", ""), DB(MOUNT("keys"), "") INIT(MOUNT("keys")) VOLUMES("projected: {}"), ""},
        {DB("", ""), DB(MOUNT("keys"), "") INIT(MOUNT("keys")) VOLUMES("downwardAPI: {}"), ""},
    };
    struct change_input keeping = {0};
    assert_true(in_place_keep_init(&keeping.options, "fetch"));
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const char *template = rows[i].template, *live = rows[i].live;
        CLEANUP_FREE char *reason = reason_for_new_image(template, live, (struct change_input){0});
        assert_string_equal(reason, rows[i].reason);
        CLEANUP_FREE char *if_kept = reason_for_new_image(template, live, keeping);
        assert_string_equal(if_kept, str_equal(reason, FETCHES) ? FETCHES : "");
        CLEANUP_FREE char *without_pvc =
            reason_for_new_image(template, live, (struct change_input){.lacks_claim = true});
        assert_string_equal(without_pvc, "");
    }
}

#define PROBES(startup, liveness) "startupProbe: {" startup "}, livenessProbe: {" liveness "}"

static void a_liveness_probe_that_can_outrun_the_startup_probe_needs_a_new_pod(void **state)
{
    (void)state;
    static const struct {
        const char *template;
        bool is_outrun;
    } rows[] = {
        {DB(PROBES("periodSeconds: 30", "periodSeconds: 2"), ""), true},
        {DB(PROBES("periodSeconds: 30", "initialDelaySeconds: 30"), ""), false},
        {DB(PROBES("", ""), ""), false},
        {DB(PROBES("", "failureThreshold: 1"), ""), true},
        {DB(PROBES("periodSeconds: 20", ""), ""), true},
        {DB(PROBES("periodSeconds: 19", ""), ""), false},
        {DB(PROBES("periodSeconds: 20", "initialDelaySeconds: 1"), ""), false},
        {DB(PROBES("", "periodSeconds: 2147483647, failureThreshold: 2147483647"), ""), false},
        {DB("startupProbe: {periodSeconds: 30}", ""), false},
        {DB("livenessProbe: {failureThreshold: 1}", ""), false},
        {DB("", PROBES("periodSeconds: 30", "")), false},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_FREE char *reason =
            reason_for_new_image(rows[i].template, NULL, (struct change_input){.inherits_started = true});
        assert_string_equal(reason, rows[i].is_outrun
                                        ? "the liveness probe could kill container db before its "
                                          "startup probe runs (Kubernetes 1.35 to 1.37)"
                                        : "");
        CLEANUP_FREE char *elsewhere = reason_for_new_image(rows[i].template, NULL, (struct change_input){0});
        assert_string_equal(elsewhere, "");
    }
}

static void a_readiness_gate_recreates_the_pod_unless_its_data_is_in_it(void **state)
{
    (void)state;
    struct change_input inputs[] = {{.lacks_gate = true},
                                    {.relies_on_foreign_gate = true},
                                    {.relies_on_foreign_gate = true, .strategy = NEOSET_ROLLING_UPDATE}};
    for (size_t i = 0; i < ARRAY_SIZE(inputs); i++) {
        assert_int_equal(method_of(OLD, OLD, inputs[i]), CHANGE_NONE);
        assert_int_equal(method_of(OLD, TEMPLATE("a", "db:2", ""), inputs[i]), CHANGE_RECREATE);
        inputs[i].lacks_claim = true;
        assert_int_equal(method_of(OLD, TEMPLATE("a", "db:2", ""), inputs[i]), CHANGE_RESTART);
    }
}

static void every_reason_is_listed(void **state)
{
    (void)state;
    struct template_diff diff;
    template_diff_make(OLD, TEMPLATE("b", "db:1", ",\"tty\":true"), &diff);
    CLEANUP_POD_CHANGE struct pod_change change = pod_change_classify(
        &(struct change_input){.strategy = NEOSET_RECREATE,
                               .diff = &diff,
                               .patch = {.state = ADMISSION_INVALID, .detail = "no"},
                               .injection = {.state = ADMISSION_DIFFERS, .detail = "spec.volumes"}});
    assert_int_equal(change.reason_count, 4);
    assert_string_equal(change.reasons[1], "the API server rejected the patch: no");
    assert_string_equal(change.reasons[2], "spec.containers[db].tty changes");
    template_diff_done(&diff);
}

/* A kind of change that is patched one day must not bypass maxUnavailable by default. */
static void any_patch_of_the_spec_leaves_service(void **state)
{
    (void)state;
    struct template_diff diff;
    template_diff_make(OLD, TEMPLATE("a", "db:1", ",\"tty\":true"), &diff);
    str_replace(&diff.recreate, NULL);
    CLEANUP_POD_CHANGE struct pod_change change = pod_change_classify(&(struct change_input){.diff = &diff});
    assert_int_equal(change.method, CHANGE_RESTART);
    assert_true(change.leaves_service);
    template_diff_done(&diff);
}

static void a_partition_holds_back_the_end_of_the_order(void **state)
{
    (void)state;
    const struct neoset_spec spec = {.replicas = 3, .start = 10};
    assert_int_equal(update_position(&spec, 12), 0);
    assert_int_equal(update_position(&spec, 10), 2);
    assert_true(partition_allows(&spec, 0, 2));
    assert_false(partition_allows(&spec, 1, 2));
    assert_true(partition_allows(&spec, 2, 0));
    assert_false(partition_allows(&spec, INT32_MAX, 0));
}

static void only_a_selected_pod_is_taken_down(void **state)
{
    (void)state;
    assert_true(member_may_go_down(MEMBER_CLEARED));
    assert_false(member_may_go_down(MEMBER_IDLE));
    assert_false(member_may_go_down(MEMBER_WAITING));
    assert_false(member_may_go_down(MEMBER_PREPARING));
    assert_false(member_may_go_down(MEMBER_DONE));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_change_has_a_method),
        cmocka_unit_test(naming_a_preset_restarts_nothing),
        cmocka_unit_test(a_hash_or_a_restart_annotation_recreates_the_pod),
        cmocka_unit_test(a_new_image_gets_new_files_from_its_init_container),
        cmocka_unit_test(a_sidecar_gets_new_files_too),
        cmocka_unit_test(a_new_image_gets_the_files_that_only_a_new_pod_fetches),
        cmocka_unit_test(a_liveness_probe_that_can_outrun_the_startup_probe_needs_a_new_pod),
        cmocka_unit_test(a_readiness_gate_recreates_the_pod_unless_its_data_is_in_it),
        cmocka_unit_test(every_reason_is_listed),
        cmocka_unit_test(any_patch_of_the_spec_leaves_service),
        cmocka_unit_test(a_partition_holds_back_the_end_of_the_order),
        cmocka_unit_test(only_a_selected_pod_is_taken_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
