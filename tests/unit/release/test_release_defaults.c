/* SPDX-License-Identifier: Apache-2.0
 *
 * The values and the Helm that an instance gets: when it is new, taken over, restored, or from 0.7. */
#include "release_scene.h"

#include "gitlab/release/chart/values.h"

#define CHART_INFO V1 "/configmaps/gitlab-chart-info"
#define OF_HELM "meta.helm.sh/release-name: gitlab"
#define TAKEN_OVER "ingress=on issuer=on gateway=off deploys=on calls=on"
#define ISSUER_ON "global: {ingress: {configureCertmanager: true}}"
#define ALL_ISSUERS "webservice=on registry=on minio=on"
#define NO_ISSUERS "webservice=unset registry=unset minio=unset"
#define FROM_0_7 "ingress=unset issuer=off gateway=off deploys=off calls=unset"

/* Of the last render. */
static const char *switches, *issuers, *helm_program;

static const char *state_of(const cJSON *values, const char *path)
{
    const cJSON *value = chart_values_get(values, path);
    if (!value)
        return "unset";
    return cJSON_IsTrue(value) ? "on" : "off";
}

static void note_render(void *context, const struct child_spec *spec, struct env_sim_child_result *result)
{
    (void)context;
    (void)result;
    CLEANUP_JSON cJSON *values = from_yaml(spec->input);
    helm_program = TEXT("%s", spec->argv[0]);
    issuers = TEXT("webservice=%s registry=%s minio=%s",
                   state_of(values, "gitlab.webservice.ingress.configureCertmanager"),
                   state_of(values, "registry.ingress.configureCertmanager"),
                   state_of(values, "minio.ingress.configureCertmanager"));
    switches = TEXT("ingress=%s issuer=%s gateway=%s deploys=%s calls=%s", state_of(values, VALUE_INGRESS),
                    state_of(values, VALUE_INGRESS_ISSUER), state_of(values, VALUE_GATEWAY),
                    state_of(values, VALUE_DEPLOYS_REGISTRY), state_of(values, VALUE_CALLS_REGISTRY));
}

static int defaults_setup(void **state)
{
    release_setup(state);
    lab.helm.on_template = note_render;
    lab.helm.has_helm4 = true;
    chart_copy("9.11.0");
    chart_add("9.11.0", ingress_to("gitlab-webservice", "name: web"));
    chart_copy("10.0.0");
    chart_copy("10.0.1");
    chart_copy("10.0.2");
    return 0;
}

static void set_values(const char *yaml)
{
    edit(CORE, "spec: {chart: null}");
    edit(CORE, TEXT("spec: {chart: {values: {%s}}}", yaml));
    run_for(30);
}

static void assert_next_render_has(const char *expected)
{
    switches = "";
    change_values();
    run_for(30);
    assert_string_equal(switches, expected);
}

/* 0.7 labelled its objects, and recorded no defaults. */
static void install_as_0_7(const char *version)
{
    create(V1 "/configmaps", "metadata: {name: gitlab-chart-info, labels: {" RELEASE_NAME_LABEL
                             ": gitlab}, annotations: {" OF_HELM "}}");
    install(version);
    assert_string_equal(status_of("chartDefaults"), "");
}

static void create_registry(void)
{
    create(V1 "/services",
           "{metadata: {name: gitlab-registry, annotations: {" OF_HELM "}}, spec: {ports: [{port: 5000}]}}");
}

static void take_over(void)
{
    create(V1 "/configmaps", "metadata: {name: gitlab-chart-info, annotations: {" OF_HELM "}}");
    create(INGRESSES,
           ingress_to("gitlab-webservice",
                      "name: web, annotations: {cert-manager.io/issuer: gitlab-issuer, " OF_HELM "}"));
    create_registry();
    install("9.11.0");
    assert_string_equal(switches, TAKEN_OVER);
}

SCENARIO(a_new_instance_has_an_ingress_and_registry_switches_that_agree)
{
    install("10.0.0");
    assert_string_equal(switches, "ingress=on issuer=off gateway=off deploys=off calls=off");
    static const char *const cases[][2] = {
        {"registry: {enabled: true}", "deploys=on calls=on"},
        {"global: {registry: {host: registry.example.com}}", "deploys=off calls=on"},
        {"global: {registry: {enabled: true}}", "deploys=on calls=on"},
        {"global: {registry: {enabled: true}, hosts: {registry: {name: r.example.com}}}",
         "deploys=on calls=on"},
        {"global: {registry: {enabled: true, api: {serviceName: registry}}}", "deploys=on calls=on"},
        {"global: {hosts: {registry: {name: r.example.com}}}", "deploys=off calls=on"},
        {"global: {registry: {enabled: true, api: {host: other}}}", "deploys=off calls=on"},
        {"gitlab: {webservice: {registry: {api: {serviceName: other}}}}", "deploys=off calls=on"},
        {"global: {ingress: {enabled: false}}", "ingress=off"},
        {"global: {gatewayApi: {enabled: true}}", "ingress=on issuer=off gateway=on"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        set_values(cases[i][0]);
        assert_contains(switches, cases[i][1]);
    }
}

SCENARIO(a_new_instance_with_a_gateway_has_no_ingress)
{
    begin_install("10.0.0");
    set_values("global: {gatewayApi: {enabled: true}}");
    assert_contains(switches, "ingress=off");
    set_values("a: b");
    assert_contains(switches, "ingress=on");
}

SCENARIO(an_instance_of_0_7_gets_new_defaults_with_its_next_chart)
{
    install_as_0_7("9.11.0");
    /* What 0.7 records for this spec. */
    assert_string_equal(status_of("valuesDigest"),
                        "8462dc24a5d5b4fc6db734283a8ab7230919b2e863a1d695eee33afaba834e0a");
    restart_controller();
    assert_next_render_has(FROM_0_7);
    upgrade_to("10.0.0");
    restart_controller();
    assert_next_render_has("ingress=on issuer=off gateway=off deploys=off calls=off");
}

SCENARIO(a_hop_adds_no_route_and_keeps_a_registry_whose_service_exists)
{
    create_registry();
    install_as_0_7("10.0.0");
    assert_string_equal(helm_program, "helm");
    upgrade_to("10.0.1");
    assert_string_equal(helm_program, "helm4");
    delete_object(V1 "/services/gitlab-registry");
    assert_next_render_has("ingress=off issuer=off gateway=off deploys=off calls=on");
    upgrade_to("10.0.2");
    assert_string_equal(switches, "ingress=off issuer=off gateway=off deploys=off calls=off");
}

SCENARIO(a_begun_hop_keeps_its_defaults_across_a_restart)
{
    install_as_0_7("9.11.0");
    hold_migrations("10.0.0");
    set_version("10.0.0");
    await_status("upgrade.stage", "PreMigrations");
    unsigned renders = lab.helm.templates;
    create_registry();
    restart_controller();
    assert_drift_is_repaired();
    assert_int_equal(lab.helm.templates, renders);
}

SCENARIO(a_hop_that_0_7_began_keeps_its_values)
{
    install_as_0_7("9.11.0");
    kill_program(&lab.scene->program);
    edit(CORE "/status", "status: {upgrade: {version: 10.0.0, stage: Dependencies}}");
    edit(CHART_INFO, "data: {gitlabChartVersion: 10.0.0}");
    start_controller();
    upgrade_to("10.0.0");
    assert_next_render_has(FROM_0_7);
}

SCENARIO(a_takeover_keeps_the_defaults_of_the_chart_and_names_the_rest)
{
    create(INGRESSES, ingress_to("other", "name: extra, annotations: {" OF_HELM "}"));
    create(INGRESSES, ingress_to("other", "name: unrelated"));
    take_over();
    assert_contains(events(), "Manage them separately: Ingress extra.");
    assert_contains(events(), "cert-manager.io/issuer of Ingress web,");
    kill_program(&lab.scene->program);
    delete_object(CHART_INFO);
    delete_object(INGRESSES "/web");
    start_controller();
    assert_next_render_has(TAKEN_OVER);
    upgrade_to("10.0.0");
    assert_string_equal(switches, TAKEN_OVER);
}

SCENARIO(a_takeover_turns_on_nothing_that_the_release_lacks)
{
    create(V1 "/configmaps", "metadata: {name: gitlab-chart-info, labels: {release: gitlab}}");
    install("9.8.4");
    assert_string_equal(switches, "ingress=off issuer=off gateway=off deploys=off calls=on");
    upgrade_to("9.9.1");
    assert_contains(switches, "deploys=off calls=off");
}

SCENARIO(a_takeover_of_chart_10_keeps_its_gateway)
{
    serve_gateway_kind("HTTPRoute", "httproutes", "Namespaced");
    create(V1 "/configmaps", "metadata: {name: gitlab-chart-info, labels: {release: gitlab}}");
    create(V1 "/configmaps", "metadata: {name: gitlab-certmanager-issuer-script, labels: {release: gitlab}}");
    create("/apis/gateway.networking.k8s.io/v1/namespaces/default/httproutes",
           "{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: web, labels: "
           "{release: gitlab}}}");
    install("10.0.0");
    assert_contains(switches, "ingress=off issuer=off gateway=on");
    assert_contains(status_of("chartDefaults"), "\"" VALUE_GATEWAY_ISSUER "\":true");
}

SCENARIO(a_registry_service_among_the_extra_objects_stays_in_use)
{
    chart_add(
        "9.8.4",
        "{apiVersion: v1, kind: Service, metadata: {name: gitlab-registry}, spec: {ports: [{port: 5000}]}}");
    install_as_0_7("9.8.4");
    upgrade_to("9.9.1");
    assert_contains(switches, "deploys=off calls=on");
}

SCENARIO(another_release_in_the_namespace_is_no_takeover)
{
    create(V1 "/configmaps", "metadata: {name: gitlab-old-chart-info, labels: {release: gitlab-old}}");
    install("9.9.1");
    assert_string_equal(switches, "ingress=on issuer=off gateway=off deploys=off calls=off");
}

SCENARIO(a_restore_without_the_status_keeps_the_defaults)
{
    take_over();
    const char *digest = status_of("valuesDigest");
    kill_program(&lab.scene->program);
    request("PATCH", CORE "/status", "application/json-patch+json",
            "[{op: replace, path: /status, value: {}}]");
    delete_object(V1 "/services/gitlab-registry");
    start_controller();
    await_status("phase", "Running");
    assert_string_equal(status_of("valuesDigest"), digest);
}

static void restart_before_chart_info_is_applied(void)
{
    fault(lab.scene, "403,verb=patch,name=gitlab-chart-info,dry=0,times=0");
    await_status("conditions.Available.reason", "ApplyFailed");
    kill_program(&lab.scene->program);
    kubesim_fault_clear(lab.sim);
    start_controller();
    await_status("version", "10.0.0");
    assert_next_render_has("ingress=on issuer=off gateway=off deploys=off calls=off");
}

SCENARIO(a_hop_keeps_its_ingress_across_an_early_restart)
{
    install_as_0_7("9.11.0");
    set_version("10.0.0");
    restart_before_chart_info_is_applied();
}

SCENARIO(an_install_keeps_its_ingress_across_an_early_restart)
{
    begin_install("10.0.0");
    restart_before_chart_info_is_applied();
}

SCENARIO(helm_4_renders_from_chart_10_on_unless_it_is_missing_or_another_is_named)
{
    install("9.11.0");
    assert_string_equal(helm_program, "helm");
    upgrade_to("10.0.0");
    assert_string_equal(helm_program, "helm4");
    lab.helm.has_helm4 = false;
    restart_controller();
    set_values("a: 1");
    assert_string_equal(helm_program, "helm");
    lab.helm.has_helm4 = true;
    restart_controller();
    set_values("a: 3");
    assert_string_equal(helm_program, "helm4");
    lab.helm.binary = "/opt/helm";
    restart_controller();
    set_values("a: 2");
    assert_string_equal(helm_program, "/opt/helm");
}

static void assert_helm_4_waits_for_the_next_chart(const char *version)
{
    lab.helm.has_helm4 = true;
    restart_controller();
    set_values("a: 1");
    assert_string_equal(helm_program, "helm");
    upgrade_to(version);
    assert_string_equal(helm_program, "helm4");
}

SCENARIO(an_install_without_helm_4_keeps_its_helm)
{
    lab.helm.has_helm4 = false;
    install("10.0.0");
    assert_contains(status_of("chartDefaults"), "\"withoutHelm4\":true");
    assert_helm_4_waits_for_the_next_chart("10.0.1");
}

SCENARIO(a_hop_without_helm_4_keeps_its_helm)
{
    lab.helm.has_helm4 = false;
    install("9.11.0");
    upgrade_to("10.0.0");
    assert_helm_4_waits_for_the_next_chart("10.0.1");
}

SCENARIO(the_issuer_covers_each_subchart_without_a_certificate_of_the_user)
{
    install("9.11.0");
    assert_string_equal(issuers, NO_ISSUERS);
    static const char *const cases[][2] = {
        {ISSUER_ON ", registry: {ingress: {tls: {secretName: mine}}}",
         "webservice=on registry=unset minio=on"},
        {ISSUER_ON ", minio: {ingress: {configureCertmanager: false}}",
         "webservice=on registry=on minio=off"},
        {ISSUER_ON ", gitlab: {webservice: {extraIngress: {tls: {secretName: mine}}}}",
         "webservice=unset registry=on minio=on"},
        {"global: {ingress: {configureCertmanager: true, tls: {secretName: mine}}}", NO_ISSUERS},
        {ISSUER_ON ", gitlab: {webservice: {deployments: {api: {ingress: {annotations: "
                   "{cert-manager.io/issuer: mine}}}}}}",
         "webservice=unset registry=on minio=on"},
        {"global: {ingress: {configureCertmanager: true, annotations: {cert-manager.io/cluster-issuer: "
         "mine}}}",
         NO_ISSUERS},
        {ISSUER_ON, ALL_ISSUERS},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        set_values(cases[i][0]);
        assert_string_equal(issuers, cases[i][1]);
    }
    upgrade_to("10.0.0");
    assert_string_equal(issuers, "webservice=on registry=on minio=unset");
}

static const char *ingress_with_secret(const char *secret, const char *metadata)
{
    return TEXT(
        "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {%s}, spec: {tls: [{secretName: %s}], "
        "defaultBackend: {service: {name: gitlab-webservice, port: {number: 80}}}}}",
        metadata, secret);
}

SCENARIO(a_takeover_keeps_the_issuer_of_a_named_secret_that_it_renewed)
{
    create(V1 "/configmaps", "metadata: {name: gitlab-chart-info, annotations: {" OF_HELM "}}");
    create(INGRESSES,
           ingress_with_secret(
               "renewed", "name: web, annotations: {cert-manager.io/issuer: gitlab-issuer, " OF_HELM "}"));
    begin_install("9.11.0");
    set_values(
        "registry: {ingress: {tls: {secretName: renewed}}}, minio: {ingress: {tls: {secretName: mine}}}");
    assert_string_equal(issuers, "webservice=on registry=on minio=unset");
    restart_controller();
    set_values("registry: {ingress: {tls: {secretName: renewed}}}");
    assert_string_equal(issuers, ALL_ISSUERS);
    set_values("registry: {ingress: {tls: {secretName: bought}}}");
    assert_string_equal(issuers, "webservice=on registry=unset minio=on");
}

SCENARIO(an_instance_of_0_8_warns_of_a_missing_issuer_until_its_next_chart)
{
    chart_add("9.8.4", ingress_with_secret("gitlab-gitlab-tls", "name: web"));
    chart_add("9.8.4", ingress_with_secret("mine", "name: registry"));
    create(V1 "/configmaps", "metadata: {name: gitlab-chart-info, labels: {" RELEASE_NAME_LABEL
                             ": gitlab}, annotations: {" RELEASE_DEFAULTS_ANNOTATION
                             ": '{\"version\":\"9.8.4\",\"values\":{\"" VALUE_INGRESS_ISSUER "\":true}}'}}");
    install("9.8.4");
    assert_string_equal(issuers, NO_ISSUERS);
    assert_contains(
        message_of("IssuersConfigured"),
        "expire: web. In spec.chart.values, set gitlab.webservice.ingress.configureCertmanager to true");
    assert_contains(events(), "IssuerMissing");
    await_status("conditions.Ready.status", "True");
    set_values("gitlab: {webservice: {ingress: {configureCertmanager: false}}}");
    assert_reason("IssuersConfigured", "Configured");
    set_values("a: b");
    assert_reason("IssuersConfigured", "IssuerMissing");
    upgrade_to("9.9.1");
    assert_string_equal(issuers, ALL_ISSUERS);
    assert_reason("IssuersConfigured", "Configured");
}

#define defaults_test(name) cmocka_unit_test_setup_teardown(name, defaults_setup, cluster_teardown)

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        defaults_test(a_new_instance_has_an_ingress_and_registry_switches_that_agree),
        defaults_test(a_new_instance_with_a_gateway_has_no_ingress),
        defaults_test(an_instance_of_0_7_gets_new_defaults_with_its_next_chart),
        defaults_test(a_hop_adds_no_route_and_keeps_a_registry_whose_service_exists),
        defaults_test(a_begun_hop_keeps_its_defaults_across_a_restart),
        defaults_test(a_hop_that_0_7_began_keeps_its_values),
        defaults_test(a_takeover_keeps_the_defaults_of_the_chart_and_names_the_rest),
        defaults_test(a_takeover_turns_on_nothing_that_the_release_lacks),
        defaults_test(a_takeover_of_chart_10_keeps_its_gateway),
        defaults_test(a_registry_service_among_the_extra_objects_stays_in_use),
        defaults_test(another_release_in_the_namespace_is_no_takeover),
        defaults_test(a_restore_without_the_status_keeps_the_defaults),
        defaults_test(a_hop_keeps_its_ingress_across_an_early_restart),
        defaults_test(an_install_keeps_its_ingress_across_an_early_restart),
        defaults_test(helm_4_renders_from_chart_10_on_unless_it_is_missing_or_another_is_named),
        defaults_test(an_install_without_helm_4_keeps_its_helm),
        defaults_test(a_hop_without_helm_4_keeps_its_helm),
        defaults_test(the_issuer_covers_each_subchart_without_a_certificate_of_the_user),
        defaults_test(a_takeover_keeps_the_issuer_of_a_named_secret_that_it_renewed),
        defaults_test(an_instance_of_0_8_warns_of_a_missing_issuer_until_its_next_chart),
    };
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
