/* SPDX-License-Identifier: Apache-2.0
 *
 * The stage READ. The StatefulSet and its manifest backup show how far a resize has come, whichever run began
 * it. That decides which file chooses the next stage. */
#include "volume/converge/internal.h"

#include "volume/decide/ownership.h"

/* --- which PVCs to resize ------------------------------------------------------------------------------- */

struct volume_input converge_input(const struct converge *converge, const cJSON *desired, const cJSON *live)
{
    const struct converge_snapshot *snapshot = converge->snapshot;
    return (struct volume_input){.desired = desired,
                                 .live = live,
                                 .claims = snapshot->claims,
                                 .others = snapshot->sets,
                                 .pods = snapshot->pods,
                                 .classes = snapshot->classes};
}

struct volume_decision *converge_new_decision(struct converge *converge)
{
    volume_decision_done(&converge->decision);
    converge->is_decided = true;
    return &converge->decision;
}

const struct volume_decision *converge_decide(struct converge *converge, const cJSON *desired)
{
    struct volume_input input = converge_input(converge, desired, converge->snapshot->set);
    struct volume_decision *decision = converge_new_decision(converge);
    if (!converge->mode.follows_templates || converge->backup) {
        volume_decide(&input, decision);
        return decision;
    }
    input.claims = converge->own_claims;
    volume_decide_claims(&input, decision);
    /* As for a NeoSet, a PVC that cannot be expanded does not stop the others. */
    if (decision->claims.count > 0)
        decision->outcome = VOLUME_GROW;
    return decision;
}

/* --- the next stage ------------------------------------------------------------------------------------- */

static void take_backup(struct converge *converge)
{
    const cJSON *set = converge->snapshot->set;
    const cJSON *backup = backup_find_for_resize(converge->snapshot->revisions, NULL, converge->name, set);
    if (backup && backup_is_of(backup, set) && converge->mode.only_plans)
        backup = NULL; /* a plan deletes nothing */
    if (backup && converge->recreation.is_discarding) {
        free(STEAL(converge->result.deferred));
        converge->recreation.is_discarding = converge->result.has_given_up = false;
    }
    converge->backup = backup;
    converge->deletion.lacks_set = backup && (!set || kube_object_is_deleting(set));
    converge->recreation.is_finishing = backup && !backup_is_of(backup, set);
}

static void choose_stage(struct converge *converge)
{
    if (converge->options.goal.only_expands) {
        choose_expand_only(converge);
        return;
    }
    take_backup(converge);
    const cJSON *set = converge->snapshot->set, *backup = converge->backup;
    if (converge->mode.is_declared && leaves_to_others(converge))
        return;
    if (converge->mode.only_ends_retention) {
        choose_leftover(converge);
    } else if (set && kube_object_is_deleting(set)) {
        choose_terminating(converge);
    } else if (!set && !converge->recreation.is_discarding) {
        choose_deleted(converge);
    } else if (backup && backup_is_of(backup, set)) {
        choose_undeleted(converge);
    } else if (converge->result.deferred) {
        if (!choose_end_of_safeguards(converge))
            converge_end(converge, converge->result.code, STEAL(converge->result.deferred));
    } else if (backup) {
        choose_after(converge);
    } else if (converge->mode.is_declared) {
        choose_declared(converge);
    } else {
        choose_before(converge);
    }
}

void converge_take_snapshot(struct converge *converge, const struct converge_snapshot *snapshot)
{
    PRE(converge->stage == CONVERGE_READ);
    converge->snapshot = snapshot;
    free(STEAL(converge->pod_check.queue.items));
    json_delete(converge->own_claims);
    converge->own_claims = volume_own_claims(snapshot->set, snapshot->claims, snapshot->pods, NULL);
    sizes_progress_free(STEAL(converge->declared.progress));
    converge->pod_wait.lacks_pods = false;
    converge->expansion.lowered = 0;
    if (snapshot->set)
        free(STEAL(converge->recreation.why_outdated));
    if (snapshot->set && !str_equal(kube_object_uid(snapshot->set), converge->checks.uid))
        converge->deletion.owns_absence = false;
    choose_stage(converge);
}
