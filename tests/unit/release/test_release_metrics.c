/* SPDX-License-Identifier: Apache-2.0
 *
 * The gauges that name a GitLabCore. */
#include "release_scene.h"

#include "scrape.h"

static int64_t gauge(const char *suffix, const char *labels)
{
    return scrape(lab.scene->program.manager,
                  TEXT("neoset_release_%s{namespace=\"default\",name=\"gitlab\"%s}", suffix, labels));
}

SCENARIO(surge_pods_do_not_hide_missing_ones)
{
    install("9.9.1");
    int64_t desired = gauge("replicas_desired", "");
    assert_in_range(desired, 3, 10);
    assert_int_equal(gauge("replicas_ready", ""), desired);
    kubesim_mark_automatically(lab.sim, -1);
    edit(WEBSERVICE "/status", "status: {replicas: 5, readyReplicas: 5}");
    edit(GITALY "/status", "status: {readyReplicas: 0}");
    run_for(30);
    assert_int_equal(gauge("replicas_ready", ""), desired - 1);
    assert_int_equal(gauge("replicas_updated", ""), desired);
}

SCENARIO(an_upgrade_ages_until_it_ends)
{
    install("9.8.4");
    run_for(60);
    hold_hook("9.9.1");
    set_version("9.9.1");
    run_for(100);
    assert_int_equal(gauge("progressing", ""), 1);
    assert_in_range(gauge("rollout_age_seconds", ""), 95, 101);
    finish_job(HOOK, true);
    await_status("version", "9.9.1");
    run_for(60);
    assert_int_equal(gauge("phase", ",phase=\"Running\""), 1);
    assert_int_equal(gauge("progressing", ""), 0);
    assert_int_equal(gauge("rollout_age_seconds", ""), 0);
}

SCENARIO(a_refused_resize_shows_until_the_size_is_restored)
{
    run_volumes();
    install("9.9.1");
    chart_replace("9.9.1", "storage: 1Gi", "storage: 500Mi");
    await_status("phase", "Failed");
    assert_int_equal(gauge("stalled", ""), 1);
    assert_int_equal(gauge("volume_state", ",state=\"Failed\""), 1);
    chart_reset("9.9.1");
    await_status("phase", "Running");
    assert_int_equal(gauge("stalled", ""), 0);
    assert_int_equal(gauge("volume_state", ",state=\"Idle\""), 1);
}

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        release_test(surge_pods_do_not_hide_missing_ones),
        release_test(an_upgrade_ages_until_it_ends),
        release_test(a_refused_resize_shows_until_the_size_is_restored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
