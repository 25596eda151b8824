/* SPDX-License-Identifier: Apache-2.0
 *
 * neosetctl's blocking reads, when the command must exit before the response comes. */
#include "../kube/client_scene.h"

#include "ctl/shared/server.h"

static struct ctl_server exiting_server(const struct model *model)
{
    return (struct ctl_server){.env = model->env,
                               .client = kube_client_make(model->env, kube_config_of_url("http://api")),
                               .timeout_us = 10 * US_PER_S,
                               .must_exit = true};
}

/* Its response would be written to the stack of a function that has returned. */
static void assert_cancelled(struct model *model, struct ctl_server *server)
{
    model_expect_none_for(model, US_PER_S);
    kube_client_free(server->client);
}

static void an_interrupted_get_is_cancelled(void **state)
{
    struct ctl_server server = exiting_server(*state);
    cJSON *pod = NULL;
    assert_int_equal(ctl_get(&server, "/api/v1/namespaces/a/pods/b", "a pod", &pod, NULL), -ERROR_TIMED_OUT);
    assert_cancelled(*state, &server);
}

static void an_interrupted_list_is_cancelled(void **state)
{
    struct ctl_server server = exiting_server(*state);
    cJSON *pods = NULL;
    assert_int_equal(ctl_list(&server, KUBE_POD, "a", NULL, "pods", &pods, NULL), -ERROR_TIMED_OUT);
    assert_cancelled(*state, &server);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_interrupted_get_is_cancelled, make, unmake),
        cmocka_unit_test_setup_teardown(an_interrupted_list_is_cancelled, make, unmake),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
