/* SPDX-License-Identifier: Apache-2.0 */
#include "exemptions.h"

#include "judge_parts.h"
#include "plants.h"

/* --- what a world must draw ----------------------------------------------------------------------------- */

static bool draws(const struct draw *draw, enum operation_kind kind)
{
    for (int i = 0; i < draw->count; i++)
        if (draw->operations[i].kind == kind)
            return true;
    return false;
}

static bool draws_fault(const struct draw *draw)
{
    return draws(draw, DO_FAULT);
}

static bool draws_crash(const struct draw *draw)
{
    return draws(draw, DO_CRASH);
}

static bool draws_lost_journal(const struct draw *draw)
{
    return draws(draw, DO_LOSE_JOURNAL);
}

static bool draws_restore(const struct draw *draw)
{
    return draws(draw, DO_REWIND);
}

static bool draws_clock_jump(const struct draw *draw)
{
    return draws(draw, DO_JUMP_CLOCK);
}

static bool draws_theft(const struct draw *draw)
{
    return draw->with_lease && draws(draw, DO_STEAL_LEASE);
}

static bool draws_recover(const struct draw *draw)
{
    return draws(draw, DO_RECOVER);
}

static bool draws_new_set(const struct draw *draw)
{
    return draws(draw, DO_DELETE_SET) || draw->sets[0].handed_over;
}

static bool draws_lost_node(const struct draw *draw)
{
    for (int i = 0; i < draw->count; i++)
        if (draw->operations[i].kind == DO_BEHAVE && strstr(draw->operations[i].text, "node-lost"))
            return true;
    return false;
}

static bool has_old_kubelet(const struct draw *draw)
{
    return str_equal(draw->behaviour, "old");
}

static bool is_parallel(const struct draw *draw)
{
    return draw->set_count == 1 && str_equal(draw->sets[0].policy, "Parallel") && !draws(draw, DO_POLICY);
}

static bool has_claims(const struct draw *draw)
{
    return draw->set_count == 1 && draw->sets[0].claims;
}

static bool has_primary(const struct draw *draw)
{
    return draw->database.has_primary;
}

static bool has_primary_and_partition(const struct draw *draw)
{
    return has_primary(draw) && draw->sets[0].fence > 0;
}

static bool has_optional_primary(const struct draw *draw)
{
    return draw->database.primary_is_optional;
}

static bool has_postponement(const struct draw *draw)
{
    return draw->database.postpones;
}

static bool has_primary_only(const struct draw *draw)
{
    return draw->database.primary_only;
}

static bool has_switchover(const struct draw *draw)
{
    return draw->database.after_switchover;
}

static bool has_before_update(const struct draw *draw)
{
    return draw->database.has_hook[HOOK_BEFORE_UPDATE];
}

static bool has_before_scale_down(const struct draw *draw)
{
    return draw->database.has_hook[HOOK_BEFORE_SCALE_DOWN];
}

static bool stops_after_image(const struct draw *draw)
{
    const struct operation *operations = draw->operations;
    for (int i = 1; i < draw->count; i++)
        if (operations[i].kind == DO_SCALE && operations[i].a == 0 && operations[i - 1].kind == DO_IMAGE)
            return true;
    return false;
}

/* One sequence of draw_coupled.c scales down while the hook fails, and up again. */
static bool cancels_removal(const struct draw *draw)
{
    return has_before_scale_down(draw) && str_equal(draw->sets[0].policy, "OrderedReady") &&
           draws(draw, DO_HOOK_IMAGE) && draws(draw, DO_DESYNC);
}

static bool has_after_replacement(const struct draw *draw)
{
    return draw->database.after_replacement;
}

static bool recreates_set_with_after_replacement(const struct draw *draw)
{
    return has_after_replacement(draw) && draws(draw, DO_DELETE_SET);
}

/* With roles, currentPartition counts pods, and another check applies. */
static bool has_after_update_without_roles(const struct draw *draw)
{
    return draw->database.has_hook[HOOK_AFTER_UPDATE] && !database_has_roles(&draw->database);
}

static bool is_coupled(const struct draw *draw)
{
    return draw->coupled.is_on;
}

static bool has_other_gate(const struct draw *draw)
{
    return draw->coupled.gate_period_s > 0 && str_equal(draw->sets[0].readiness, "Probe");
}

static bool may_return_above_partition(const struct draw *draw)
{
    return database_has_roles(&draw->database) && has_claims(draw) && draws(draw, DO_SCALE) &&
           draws(draw, DO_FENCE);
}

static bool may_resize_under_partition(const struct draw *draw)
{
    const char *setting = draw->sets[0].setting;
    return database_has_roles(&draw->database) && setting && strstr(setting, "resize") &&
           (draw->sets[0].fence > 0 || draws(draw, DO_FENCE));
}

/* --- when it applies ------------------------------------------------------------------------------------ */

static bool is_watch_in_doubt(const struct judge *judge)
{
    return judge_now_us(judge) <= judge->blind_until_us;
}

static bool is_fault_pending(const struct judge *judge)
{
    return judge->fault_pending;
}

static bool has_just_restarted(const struct judge *judge)
{
    return judge->run_count > CONTROLLERS_MAX && judge_now_us(judge) - judge->started_us < PROVEN_AGAIN_US;
}

static bool has_just_taken_over(const struct judge *judge)
{
    const struct seen_set *set = &judge->sets[0];
    for (int i = 0; judge_now_us(judge) - set->born_us < PROVEN_AGAIN_US && i < POD_ORDINALS_MAX; i++)
        if (set->pods[i].there && set->pods[i].created_us < set->born_us)
            return true;
    return false;
}

/* The first NeoSet is created in a world's first 5 s, and the operations begin 20 s later. */
static bool was_recreated(const struct judge *judge)
{
    return judge->sets[0].born_us > judge->world->begun_us + 10 * US_PER_S;
}

static bool has_fix_begun(const struct judge *judge)
{
    const struct seen_set *set = &judge->sets[0];
    for (int i = 0; set->epoch > 0 && i < POD_ORDINALS_MAX; i++)
        if (set->pods[i].member.fix_began_epoch == set->epoch)
            return true;
    return false;
}

static bool was_restored(const struct judge *judge)
{
    return judge->rewound_us > 0;
}

static bool has_restored_pod(const struct judge *judge)
{
    for (int i = 0; was_restored(judge) && i < POD_ORDINALS_MAX; i++)
        if (judge->sets[0].pods[i].there && judge->sets[0].pods[i].restored)
            return true;
    return false;
}

static bool has_pod_on_lost_node(const struct judge *judge)
{
    for (int i = 0; i < POD_ORDINALS_MAX; i++)
        if (judge->sets[0].pods[i].there && judge->sets[0].pods[i].is_on_lost_node)
            return true;
    return false;
}

static bool has_clock_jumped(const struct judge *judge)
{
    return judge->clock_jumped;
}

static bool has_member_left(const struct judge *judge)
{
    return judge->sets[0].left_ever != 0;
}

/* A member's beforeScaleDown has begun, it is wanted again, and the next member has no pod yet. */
static bool has_member_behind_removal(const struct judge *judge)
{
    const struct seen_spec *spec = seen_spec_now(&judge->sets[0]);
    for (int i = 0; spec && i + 1 < spec->replicas; i++) {
        const struct seen_pod *pod = &judge->sets[0].pods[spec->start + i];
        if (pod->there && pod->member.hooks[HOOK_BEFORE_SCALE_DOWN].decided_us > pod->created_us &&
            !pod[1].there)
            return true;
    }
    return false;
}

static bool has_resized_member(const struct judge *judge)
{
    return judge_only_resized(&judge->sets[0], seen_status_now(&judge->sets[0])) != 0;
}

static bool has_recovered(const struct judge *judge)
{
    return judge->statefulset.recovers;
}

static bool has_pod_down_since_outage(const struct judge *judge)
{
    const struct seen_set *set = &judge->sets[0];
    for (const struct seen_pod *pod = set->pods; pod < set->pods + POD_ORDINALS_MAX; pod++)
        if (pod->there && !pod->has_ready_containers &&
            set->outage_us > MIN(pod->unready_since_us, pod->ready_since_us))
            return true;
    return false;
}

static const struct exemption exemptions[] = {
    {"watch-fault", WORLDS_ALL, draws_fault, is_watch_in_doubt},
    {"fault", WORLDS_ALL, draws_fault, is_fault_pending},
    {"restart", WORLDS_ALL, draws_crash, has_just_restarted},
    {"takeover", WORLDS_ALL, draws_new_set, has_just_taken_over},
    {"lost-journal", WORLDS_ALL, draws_lost_journal, judge_has_lost_journal},
    {"restore", WORLDS_ALL, draws_restore, was_restored},
    {"restored-pod", WORLDS_ALL, draws_restore, has_restored_pod},
    {"clock-jump", WORLDS_ALL, draws_clock_jump, has_clock_jumped},
    {"stolen-lease", WORLDS_ALL, draws_theft, NULL},
    {"lost-node", WORLDS_ALL, draws_lost_node, has_pod_on_lost_node},
    {"old-kubelet", WORLDS_ALL, has_old_kubelet, NULL},
    {"Parallel", WORLDS_ALL, is_parallel, NULL},
    {"scaled-away", WORLDS_ALL, has_claims, has_member_left},
    {"recover", WORLDS_ALL, draws_recover, has_recovered},
    {"primary", WORLDS_DATABASE, has_primary, NULL},
    {"partition", WORLDS_DATABASE, has_primary_and_partition, NULL},
    {"AfterSwitchover", WORLDS_DATABASE, has_switchover, NULL},
    {"beforeUpdate", WORLDS_DATABASE, has_before_update, NULL},
    {"beforeScaleDown", WORLDS_DATABASE, has_before_scale_down, NULL},
    {"afterReplacement", WORLDS_DATABASE, has_after_replacement, NULL},
    {"recreated", WORLDS_DATABASE, recreates_set_with_after_replacement, was_recreated},
    {"primaryOnly", WORLDS_DATABASE, has_primary_only, NULL},
    {"optional", WORLDS_DATABASE, has_optional_primary, NULL},
    {"postponeExitCode", WORLDS_DATABASE, has_postponement, NULL},
    {"returning", WORLDS_DATABASE, may_return_above_partition, NULL},
    {"only-resized", WORLDS_DATABASE, may_resize_under_partition, has_resized_member},
    {"coupled", WORLDS_COUPLED, is_coupled, NULL},
    {"cold-start", WORLDS_COUPLED, stops_after_image, judge_members_are_cold},
    {"further-template", WORLDS_COUPLED, has_before_update, judge_members_await_fix},
    {"cancelled-removal", WORLDS_COUPLED, cancels_removal, has_member_behind_removal},
    {"outage", WORLDS_COUPLED, is_coupled, has_pod_down_since_outage},
    {"fix-began", WORLDS_COUPLED, has_after_update_without_roles, has_fix_begun},
    {"gate", WORLDS_COUPLED, has_other_gate, NULL},
    {"OnDelete", WORLDS_ALL, NULL, NULL},
    {"readinessGate", WORLDS_ALL, NULL, NULL},
    {"keepInitResults", WORLDS_ALL, NULL, NULL},
    {"onChecksumChange", WORLDS_ALL, NULL, NULL},
    {"resize", WORLDS_ALL, NULL, NULL},
};

const struct exemption *exemption_of(const char *bug)
{
    const char *at = bug ? strchr(bug, '@') : NULL;
    if (!at)
        return NULL;
    for (size_t i = 0; i < ARRAY_SIZE(exemptions); i++)
        if (str_equal(exemptions[i].name, at + 1))
            return &exemptions[i];
    UNREACHABLE();
}

bool exemption_is_drawn(const struct exemption *exemption, const struct draw *draw)
{
    if (exemption->is_drawn)
        return exemption->is_drawn(draw);
    return draw->set_count == 1 && draw->sets[0].setting && strstr(draw->sets[0].setting, exemption->name);
}

void exemption_switch_bug(const struct judge *judge)
{
    const struct exemption *exemption = exemption_of(plant_chosen());
    if (exemption)
        plant_switch(exemption_is_drawn(exemption, judge->world->draw) &&
                     (!exemption->applies || exemption->applies(judge)));
}
