/* SPDX-License-Identifier: Apache-2.0
 *
 * What users and failures do to the workload in a day. */
#include "day.h"

#include "journal/members.h"

#include <stdio.h>

enum { PATIENCE_S = 1500 };

static int replicas(const struct day *day)
{
    return day->truth.now.desired;
}

static struct episode *current(const struct day *day)
{
    return &day->episodes[day->episode_count - 1];
}

static bool is_on_delete(const struct day *day)
{
    return str_equal(day->settings.strategy, "OnDelete");
}

/* Those that serve while all is well. */
static unsigned healthy_pods(const struct day *day)
{
    return pods_below(replicas(day)) & (day->settings.has_standbys ? 1U << day->active : ~0U);
}

static int draw_serving_pod(struct day *day)
{
    return day->settings.has_standbys ? day->active : day_between(day, 0, replicas(day) - 1);
}

static int draw_other_size(struct day *day)
{
    return (replicas(day) + day_between(day, 0, PODS_MAX - 2)) % PODS_MAX + 1;
}

static void wait_between(struct day *day, int low_s, int high_s)
{
    day_wait(day, day_between(day, low_s, high_s));
}

static bool is_serving(const struct day *day)
{
    for (int i = 0; i < PODS_MAX; i++)
        if ((*day->truth.uids[i] != '\0') != (i < replicas(day)))
            return false;
    return day->truth.now.serving == healthy_pods(day);
}

static bool is_settled(const struct day *day)
{
    for (int i = 0; i < replicas(day); i++)
        if (!cluster_pod_is_updated(day, i))
            return false;
    return is_serving(day);
}

static bool is_short(const struct day *day)
{
    return (healthy_pods(day) & ~day->truth.now.serving) != 0;
}

/* The API server lags behind the containers, so the condition must hold for a few seconds. */
static void wait_until(struct day *day, bool (*holds)(const struct day *day))
{
    for (int waited_s = 0, held_s = 0; held_s < 3; waited_s++) {
        if (waited_s == PATIENCE_S) {
            day_print(day);
            printf("day %u is stuck in the episode %s\n", day->seed, current(day)->name);
            exit(EXIT_FAILURE);
        }
        day_wait(day, 1);
        held_s = holds(day) ? held_s + 1 : 0;
    }
}

/* Waits while the workload is failing. The repair can be part of the evidence, and a fold delays it. */
static void suffer(struct day *day, int low_s, int high_s)
{
    int64_t since_us = cluster_now_us(day);
    wait_between(day, low_s, high_s);
    int64_t until_us = cluster_now_us(day), delay_us = (day->has_flapped ? MEMBER_FOLD_S : 60) * US_PER_S;
    APPEND(day->failures, day->failure_count,
           (struct failure){{since_us, until_us}, {current(day)->time.since_us, until_us + delay_us}});
}

static struct deployment *deployed(const struct day *day)
{
    return &day->deployments[day->deployment_count - 1];
}

/* A workload that is created again with the same image still runs the release before. */
static void harm_release(struct day *day)
{
    for (size_t i = day->deployment_count; i-- > 0 && str_equal(day->deployments[i].image, day->image);)
        if (day->deployments[i].quality == RELEASE_GOOD)
            day->deployments[i].quality = RELEASE_OPEN;
}

static void fail_probes(struct day *day, unsigned pods)
{
    for (int i = 0; i < replicas(day); i++)
        if ((day->failing ^ pods) & 1U << i)
            day_log(day, "the probe of db-%d %s", i, pods & 1U << i ? "fails" : "passes");
    if (pods)
        harm_release(day);
    day->failing = pods;
}

/* The simulated kubelet acts on the start of a tag. */
static void name_image(struct day *day, const char *tag, int release)
{
    snprintf(day->image, sizeof(day->image), "db:%s%d", tag, release);
}

static void deploy(struct day *day, const char *tag, int release)
{
    name_image(day, tag, release);
    cluster_deploy(day);
    wait_between(day, 2, 8);
}

/* Under OnDelete, it deletes one pod after another, as an operator does. */
static void finish_rollout(struct day *day)
{
    int last = draw_serving_pod(day);
    for (int i = 1; is_on_delete(day) && i <= replicas(day); i++) {
        int ordinal = (last + i) % replicas(day);
        wait_until(day, is_serving);
        if (!cluster_pod_is_updated(day, ordinal)) {
            cluster_delete_pod(day, ordinal);
            deployed(day)->freed_us = cluster_now_us(day);
        }
        wait_between(day, 3, 20);
    }
    wait_until(day, is_settled);
}

/* --- healthy changes ------------------------------------------------------------------------------------ */

static void install(struct day *day)
{
    name_image(day, "v", ++day->release);
    cluster_create_workload(day, day->settings.replicas);
}

static void release(struct day *day)
{
    deploy(day, "v", ++day->release);
    finish_rollout(day);
}

static void scale(struct day *day)
{
    int size = draw_other_size(day);
    cluster_scale(day, MAX(size, day->active + 1));
}

static void park(struct day *day)
{
    int size = replicas(day);
    cluster_scale(day, 0);
    wait_until(day, is_settled);
    wait_between(day, 10, 400);
    cluster_scale(day, size);
}

static void drain(struct day *day)
{
    for (int i = day_between(day, 0, replicas(day) - 1); i >= 0; i--) {
        cluster_evict_pod(day, i);
        wait_until(day, is_settled);
        wait_between(day, 3, 30);
    }
}

static void delete_pod(struct day *day)
{
    cluster_delete_pod(day, draw_serving_pod(day));
}

static void recreate_keeping_pods(struct day *day)
{
    cluster_delete_workload(day, "Orphan");
    wait_between(day, 1, 20);
    cluster_create_workload(day, replicas(day));
}

/* --- failures ------------------------------------------------------------------------------------------- */

static void failing_probes(struct day *day)
{
    for (int i = day_between(day, 1, 4); i > 0; i--) {
        fail_probes(day, day->failing ^ 1U << draw_serving_pod(day));
        if (day->failing)
            suffer(day, 20, 90);
        else
            wait_between(day, 20, 90);
    }
}

static void full_outage(struct day *day)
{
    fail_probes(day, healthy_pods(day));
    suffer(day, 15, 200);
}

static void crash(struct day *day)
{
    harm_release(day);
    cluster_kill_container(day, draw_serving_pod(day));
    current(day)->has_crash = true;
    suffer(day, 4, 4);
}

static void scale_while_failing(struct day *day)
{
    failing_probes(day);
    scale(day);
    wait_between(day, 60, 200);
}

static void flapping(struct day *day)
{
    day->has_flapped = true;
    unsigned pods = day_one_in(day, 2) ? healthy_pods(day) : 1U << draw_serving_pod(day);
    for (int i = day_between(day, 12, 24); i > 0; i--) {
        fail_probes(day, 1U << draw_serving_pod(day) & pods);
        wait_between(day, 0, 4);
        fail_probes(day, pods);
        suffer(day, 3, 8);
        fail_probes(day, 0);
        wait_between(day, 5, 32);
    }
    if (day_one_in(day, 2))
        full_outage(day);
}

/* A StatefulSet does not replace a pod that is not Ready, so the user does. */
static void delete_broken_pods(struct day *day)
{
    for (int i = 0; (is_on_delete(day) || !day->settings.is_neoset) && i < replicas(day); i++)
        if (healthy_pods(day) & ~day->truth.now.serving & 1U << i && !cluster_pod_is_updated(day, i))
            cluster_delete_pod(day, i);
}

static void bad_release(struct day *day)
{
    static const char *const tags[] = {"crash", "unready", "none"};
    deploy(day, tags[day_between(day, 0, 2)], day->release);
    struct deployment *bad = deployed(day);
    bad->quality = RELEASE_BAD;
    current(day)->has_crash |= strstr(day->image, "crash") != NULL;
    if (is_on_delete(day))
        delete_pod(day);
    /* A NeoSet pulls the image before it stops a pod. */
    if (day->settings.is_neoset && !is_on_delete(day) && strstr(day->image, "none")) {
        wait_between(day, 30, 400);
    } else {
        wait_until(day, is_short);
        day_wait(day, 15);
        suffer(day, 30, 400);
    }
    bool is_fixed_forward = day_between(day, 0, 1);
    /* Nothing tells a pod that had less than a minute from one that was still starting. */
    if (is_fixed_forward && strstr(day->image, "unready") &&
        cluster_now_us(day) - day->failures[day->failure_count - 1].time.since_us < 50 * US_PER_S)
        bad->quality = RELEASE_OPEN;
    day->release += is_fixed_forward;
    deploy(day, "v", day->release);
    delete_broken_pods(day);
    finish_rollout(day);
}

static void release_that_fails_later(struct day *day)
{
    release(day);
    deployed(day)->quality = RELEASE_BAD;
    wait_between(day, 10, 90);
    for (int i = 0; i < replicas(day); i++)
        cluster_kill_container(day, i);
    current(day)->has_crash = true;
    full_outage(day);
    deploy(day, "v", --day->release);
    delete_broken_pods(day);
    fail_probes(day, 0);
    finish_rollout(day);
}

static void drain_all_at_once(struct day *day)
{
    for (int i = 0; i < replicas(day); i++)
        cluster_evict_pod(day, i);
    fail_probes(day, healthy_pods(day));
    suffer(day, 40, 200);
}

static bool is_recorded(const struct day *day)
{
    return recorders_saw(day, (struct period){cluster_now_us(day) - 10 * US_PER_S, cluster_now_us(day)});
}

static void recreate_with_pods(struct day *day)
{
    /* A workload that is deleted before any journal has it leaves no trace. */
    if (day->settings.start == START_LATE)
        wait_until(day, is_recorded);
    cluster_delete_workload(day, "Background");
    suffer(day, 20, 200);
    day->release += day_between(day, 0, 1);
    name_image(day, "v", day->release);
    cluster_create_workload(day, replicas(day));
}

static void failed_start(struct day *day)
{
    park(day);
    fail_probes(day, healthy_pods(day));
    suffer(day, 330, 600);
}

static void repair_at_zero(struct day *day)
{
    full_outage(day);
    park(day);
}

/* Two pods are Ready together, and then one is a standby for good. That may be an incident, which must end.
 */
static void handover(struct day *day)
{
    int former = day->active;
    day->successor = (former + 1) % replicas(day);
    day_log(day, "db-%d takes over", day->successor);
    wait_between(day, 2, 8);
    cluster_delete_pod(day, former);
    day->active = day->successor;
    day->truth.now.started &= 1U << day->active;
}

/* --- rare episodes -------------------------------------------------------------------------------------- */

static void hotfix_that_crashes(struct day *day)
{
    crash(day);
    release_that_fails_later(day);
}

static void two_quick_releases(struct day *day)
{
    int startup_s = day->settings.startup_s;
    deploy(day, "v", ++day->release);
    day->settings.startup_s = 30;
    wait_between(day, 10, 20);
    day->settings.startup_s = startup_s;
    release(day);
}

static void kubelet_restarts(struct day *day)
{
    release(day);
    day_log(day, "the kubelets restart");
    day->failing = healthy_pods(day);
    day_wait(day, 2);
}

static void lost_node(struct day *day)
{
    release(day);
    int ordinal = draw_serving_pod(day);
    cluster_lose_node(day, ordinal, true);
    wait_until(day, is_short);
    suffer(day, 20, 200);
    cluster_lose_node(day, ordinal, false);
}

static void lost_node_then_bad_release(struct day *day)
{
    lost_node(day);
    wait_until(day, is_settled);
    wait_between(day, 20, 60);
    deployed(day)->quality = RELEASE_BAD;
    crash(day);
}

static void lost_volume(struct day *day)
{
    int ordinal = draw_serving_pod(day);
    if (day->settings.has_volumes)
        cluster_delete_pvc(day, ordinal);
    wait_between(day, 2, 20);
    cluster_delete_pod(day, ordinal);
}

static void unschedulable_pod(struct day *day)
{
    int ordinal = draw_serving_pod(day);
    harm_release(day);
    cluster_fill_nodes(day, true);
    cluster_evict_pod(day, ordinal);
    day_wait(day, 10);
    cluster_mark_unschedulable(day, ordinal);
    suffer(day, 310, 400);
    cluster_fill_nodes(day, false);
}

static void refused_pod(struct day *day)
{
    cluster_fill_quota(day, true);
    cluster_evict_pod(day, draw_serving_pod(day));
    /* kubesim's StatefulSet controller writes no Event about a refusal. */
    suffer(day, day->settings.is_neoset ? 20 : 310, 400);
    cluster_fill_quota(day, false);
}

static void lost_primary(struct day *day)
{
    if (!day->settings.is_neoset)
        return;
    int successor = draw_serving_pod(day);
    harm_release(day);
    cluster_set_role(day, 0, "primary");
    cluster_track_primary(day, true);
    day_wait(day, 20);
    cluster_set_role(day, 0, "replica");
    suffer(day, 10, 60);
    cluster_set_role(day, successor, "primary");
    day_wait(day, 20);
    cluster_track_primary(day, false);
    day_wait(day, 5);
    cluster_set_role(day, successor, "replica");
}

/* --- what operators do ---------------------------------------------------------------------------------- */

/* This restarts a database whose pods must all stop first. If a gap hid both the scale and the deletion,
 * nothing would show that no pod was desired. */
static void stop_and_recreate(struct day *day)
{
    int size = replicas(day);
    if (day->settings.start == START_LATE)
        wait_until(day, is_recorded);
    cluster_scale(day, 0);
    wait_until(day, is_settled);
    wait_until(day, is_recorded);
    wait_between(day, 3, 30);
    cluster_delete_workload(day, "Background");
    wait_between(day, 20, 200);
    current(day)->may_be_incident =
        !recorders_saw(day, (struct period){current(day)->time.since_us, cluster_now_us(day)});
    cluster_create_workload(day, size);
}

/* The cure needs a field that cannot be changed. */
static void recreate_during_outage(struct day *day)
{
    full_outage(day);
    recreate_keeping_pods(day);
    suffer(day, 5, 60);
}

static void slow_releases(struct day *day)
{
    day->settings.startup_s = day_between(day, 15, 25);
    for (int i = day_between(day, 2, 3); i > 0; i--)
        release(day);
}

/* The second release leaves the init container as it is. */
static void outage_after_kept_init(struct day *day)
{
    for (int i = 1; day->settings.is_neoset && i <= 2; i++) {
        name_image(day, "v", ++day->release);
        cluster_deploy_with_init(day, i == 1 ? "tool:v1" : "tool:v2");
        wait_between(day, 2, 8);
        finish_rollout(day);
    }
    wait_between(day, 20, 400);
    failing_probes(day);
}

/* --- a day ---------------------------------------------------------------------------------------------- */

struct script {
    const char *name;
    void (*play)(struct day *day);
};
#define SCRIPT(name) {#name, name}

static const struct script changes[] = {
    SCRIPT(release), SCRIPT(release), SCRIPT(release),    SCRIPT(scale),
    SCRIPT(park),    SCRIPT(drain),   SCRIPT(delete_pod), SCRIPT(recreate_keeping_pods)};
static const struct script failures[] = {
    SCRIPT(failing_probes),      SCRIPT(full_outage),        SCRIPT(crash),
    SCRIPT(scale_while_failing), SCRIPT(flapping),           SCRIPT(bad_release),
    SCRIPT(bad_release),         SCRIPT(bad_release),        SCRIPT(release_that_fails_later),
    SCRIPT(drain_all_at_once),   SCRIPT(recreate_with_pods), SCRIPT(failed_start),
    SCRIPT(repair_at_zero)};

static const struct script rare[] = {SCRIPT(hotfix_that_crashes),
                                     SCRIPT(two_quick_releases),
                                     SCRIPT(kubelet_restarts),
                                     SCRIPT(lost_node),
                                     SCRIPT(lost_node_then_bad_release),
                                     SCRIPT(lost_volume),
                                     SCRIPT(unschedulable_pod),
                                     SCRIPT(refused_pod),
                                     SCRIPT(lost_primary)};

static const struct script operator_changes[] = {SCRIPT(stop_and_recreate), SCRIPT(slow_releases)};
static const struct script operator_failures[] = {SCRIPT(recreate_during_outage),
                                                  SCRIPT(outage_after_kept_init)};

/* A NeoSet's pods wait for its controller. Without one, a healthy change is not quick. */
static bool was_held_up(const struct day *day, struct period time)
{
    for (size_t i = 0; day->settings.is_neoset && i < day->truth.count; i++) {
        const struct level *level = &day->truth.levels[i];
        if (period_overlaps(level->time, time) && level->started & ~level->serving &&
            level->time.until_us - level->time.since_us > 28 * US_PER_S && !recorders_saw(day, level->time))
            return true;
    }
    return false;
}

static void play(struct day *day, struct script script, bool may_be_incident)
{
    day_log(day, "--- %s", script.name);
    int64_t now_us = cluster_now_us(day);
    struct episode *episode =
        APPEND(day->episodes, day->episode_count, (struct episode){.name = script.name, .time = {now_us, 0}});
    if (day->settings.is_disrupted && !day_one_in(day, 3))
        day->disrupt_us =
            now_us + day_between(day, 0, may_be_incident && day_one_in(day, 2) ? 500 : 40) * US_PER_S;
    script.play(day);
    fail_probes(day, 0);
    wait_until(day, is_settled);
    day_wait(day, 15);
    episode->time.until_us = cluster_now_us(day);
    episode->may_be_incident |= may_be_incident || was_held_up(day, episode->time);
    /* Incidents are joined across less than ten minutes. */
    wait_between(day, 20, day_one_in(day, 4) ? 1000 : 100);
}

void episodes_play(struct day *day)
{
    play(day, (struct script)SCRIPT(install), false);
    if (day->settings.start == START_LATE)
        recorders_start_in(day, day_between(day, 0, 120));
    for (int i = day_between(day, 1, 4); i > 0; i--) {
        if (day->settings.is_healthy || day_one_in(day, 3))
            play(day, changes[day_between(day, 0, (int)ARRAY_SIZE(changes) - 1)], false);
        else if (day->settings.has_standbys && day_one_in(day, 3))
            play(day, (struct script)SCRIPT(handover), true);
        else
            play(day, failures[day_between(day, 0, (int)ARRAY_SIZE(failures) - 1)], true);
    }
    if (day->settings.has_rare_episodes && !day->settings.is_healthy)
        play(day, rare[day_between(day, 0, (int)ARRAY_SIZE(rare) - 1)], true);
    if (!day->settings.has_operator_episodes)
        return;
    bool fails = !day->settings.is_healthy && !day_one_in(day, 3);
    play(day, (fails ? operator_failures : operator_changes)[day_between(day, 0, 1)], fails);
}
