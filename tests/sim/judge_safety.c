/* SPDX-License-Identifier: Apache-2.0
 *
 * A NeoSet touches only what is its own (5), takes no more pods down than allowed (1, 2), takes none down
 * under a bad setting (9), and its helper pods are no members (23). */
#include "judge_parts.h"

#include "database.h"

#include "kube/object.h"

void judge_claim_write(struct judge *judge, const struct kubesim_change *change)
{
    if (str_equal(kube_object_label(change->before, "app"), DATABASE_FOREIGN))
        judge_break(judge, 5, "the PVC %s of another workload is written", change->name);
    const char *options = kube_object_annotation(change->after, "argocd.argoproj.io/sync-options");
    if (!change->before && !(options && strstr(options, "Prune=false")))
        judge_break(judge, 5, "the PVC %s is created without protection from Argo CD", change->name);
}

void judge_helper_pod(struct judge *judge, const struct kubesim_change *change)
{
    if (kube_object_condition_is_true(change->after, "Ready"))
        judge_break(judge, 23, "the helper pod %s is Ready, so a PDB or Service may count it", change->name);
}

/* What the spec allowed at the most, in all the time that counts. */
struct allowance {
    int max_unavailable;
    bool was_valid, was_paused;
    int first, end; /* the ordinals that were desired throughout */
};

static struct allowance allowance_of(const struct seen_set *set, int64_t since_us)
{
    struct allowance allowance = {.end = POD_ORDINALS_MAX};
    unsigned at = 0;
    for (const struct seen_spec *spec; (spec = seen_spec_since(set, since_us, &at)) != NULL;) {
        allowance.max_unavailable = MAX(allowance.max_unavailable, spec->budget);
        allowance.was_valid |= !spec->has_bad_setting;
        allowance.was_paused |= spec->pause;
        allowance.first = MAX(allowance.first, spec->start);
        allowance.end = MIN(allowance.end, spec->start + spec->replicas);
    }
    return allowance;
}

void judge_healthy_pod_write(struct judge *judge, const struct seen_set *set, const struct seen_key *key,
                             int64_t since_us)
{
    if (!allowance_of(set, since_us).was_valid)
        judge_break(judge, 9, "the healthy pod %s is touched (%s) under an invalid setting", key->name,
                    key->action);
}

/* Our update took the pod down before that decision, and it has had no trouble since. */
static bool is_down_for_update(const struct judge *judge, const struct seen_set *set,
                               const struct seen_pod *pod, int64_t decided_us)
{
    return pod->there && !pod->deleting && !pod->ended && !pod->serving && pod->lost_by_us &&
           pod->moved_epoch == set->epoch && (pod->gate == -1 || pod->unfinished) &&
           pod->served_us < decided_us && pod->error_us < pod->served_us &&
           !judge_may_misdate(judge, pod->served_us) &&
           decided_us - pod->served_us < (judge_least_timeout_s(set) - 2) * US_PER_S;
}

void judge_departure(struct judge *judge, const struct seen_set *set, const struct seen_key *key,
                     int64_t since_us)
{
    struct allowance allowance = allowance_of(set, since_us);
    int down = 0;
    for (int i = allowance.first; i < allowance.end; i++)
        down += is_down_for_update(judge, set, &set->pods[i], key->decided_us);
    if (down >= allowance.max_unavailable && !allowance.was_paused && set->given_up_epoch != set->epoch)
        judge_break(judge, 1, "%s is scaled away while %d pods are down for an update", key->name, down);
}

void judge_retry(struct judge *judge, const struct seen_set *set, const struct seen_key *key,
                 int64_t since_us)
{
    struct allowance allowance = allowance_of(set, since_us);
    int others = 0;
    for (int i = allowance.first; i < allowance.end; i++) {
        const struct seen_pod *pod = &set->pods[i];
        others += pod->there && pod->deleting && pod->retried_us > pod->created_us &&
                  strcmp(pod->name, key->name) != 0;
    }
    if (others >= allowance.max_unavailable)
        judge_break(judge, 2, "%s is retried while %d other retried pods are terminating", key->name, others);
    if (set->stable_name_count == 0)
        judge_break(judge, 2, "%s is retried, and its NeoSet has never been fully available", key->name);
}
