/* SPDX-License-Identifier: Apache-2.0 */
#include "plants.h"
#include "injected_bug.h"

static const struct plant plants[] = {
    {"budget-forgets-terminating", 1, "pods that are terminating do not count as unavailable"},
    {"drained-counts-as-available", 1, "a pod whose gate we have closed still counts as available"},
    {"window-forgets-min-ready", 1, "a pod is available before its minReadySeconds are over"},
    {"template-not-tried", 1, "pods are taken down for a template that the server was not asked about"},
    {"departing-not-counted", 1, "an update starts while a pod that is scaled away is still stopping"},
    {"no-canary", 2, "a new target is not tried on one pod first"},
    {"healing-without-bound", 2, "broken pods are moved however many moved ones are down"},
    {"patched-until-proven", 3, "a pod on the target is patched again while its update is not proven"},
    {"terminating-is-deleted-again", 3, "a pod that is terminating is deleted again"},
    {"healing-crosses-fence", 4, "broken pods below the fence are healed"},
    {"created-on-target-below-fence", 4, "a missing pod below the fence comes up on the target"},
    {"created-on-unproven-target", 4, "a missing pod that never left stable comes up on the target"},
    {"deletes-without-grace", 5, "pods are deleted with grace period 0 while they run"},
    {"second-name", 5, "a pod that is missing is made under another name"},
    {"status-written-each-turn", 6, "status is written whether it changed or not"},
    {"renumbered-each-turn", 6, "the newest revision gets a higher number each turn"},
    {"gate-written-again", 6, "the gate of a pod in service is written again"},
    {"noise-makes-revisions", 6, "a template that is spelt otherwise is a new version"},
    {"healing-held-to-stage", 7, "broken pods below the stage are not healed"},
    {"target-before-trial", 7, "a template is the target before the server has passed it"},
    {"open-steps-forgotten", 7, "a controller that starts takes no open step up"},
    {"no-gate-on-new-pod", 7, "the gate of a new pod is never opened"},
    {"history-never-cut", 8, "unused revisions are kept for ever"},
    {"history-cuts-used", 8, "revisions that pods run are cut"},
    {"pause-ignored", 9, "updates are started while the set is paused"},
    {"deadline-runs-in-pause", 9, "deadlines do not stand still in a pause"},
    {"deadline-restarted-by-a-restart", 9, "a deadline begins anew with each start"},
    {"status-ahead", 10, "status counts pods as ready that are not"},
    {"write-before-decision", 10, "a pod is moved before status allows it"},
    {"hung-at-once", 10, "a pod that has only just left service is updated out of turn"},
    {"stable-is-not-named", 10, "the stable revision is not among those to go back to"},
    {"target-is-named", 10, "a target that no pod has proven is among those to go back to"},
    {"stage-falls-over-nothing", 10, "the stage falls when nothing was done yet"},
    {"stage-falls-over-missing", 10, "the stage falls while a pod above it is missing"},
    {"sent-before-durable", 11, "a request leaves before its intent is on disk"},
    {"resent-without-resolving", 11, "what was not answered is sent again without a reading"},
    {"attempts-not-closed", 11, "a step is sent again and its last attempt is not closed"},
    {"lease-not-extended", ONE_WRITER, "a write gets the long timeout under a Lease of 30 s"},
    {"lease-shortened-early", ONE_WRITER,
     "the Lease returns to 30 s while a long write can still be applied"},
    {"long-horizon-forgotten", ONE_WRITER, "a restarted controller takes each open step for a short one"},
    {"long-state-left-out", REPLAY, "a state of a pod that is down gets no note, however long it lasts"},
    {"volumes-not-noted", REPLAY, "a member's note lacks its PVCs"},
    {"node-not-noted@restart", REPLAY, "a member's note lacks its node"},
    {"node-not-noted@watch-fault", REPLAY, "a member's note lacks its node"},
    {"node-not-noted@lost-journal", REPLAY, "a member's note lacks its node"},
    {"node-not-noted@clock-jump", REPLAY, "a member's note lacks its node"},
    {"row-ends-at-any-gap", REPLAY, "a state that ends while no controller runs has no length"},
    {"cut-row-lacks-node@stolen-lease", REPLAY, "a row that ends at an unread term lacks its node"},
    {"gate-closed-in-slow-start", 12, "the gate is closed again although the old container has gone"},
    {"no-upkeep-in-pause", 12, "gates stay closed in a pause"},
    {"abandoned-drain-stays", 12, "a pod that was drained and is not updated stays out of service"},
    {"eligibility-from-stable", 13, "what changes is taken from stable, not from what the pod carries"},
    {"only-first-image-patched", 13, "of several changed images only the first is patched"},
    {"removed-keys-stay", 13, "labels and annotations that the new template has not stay"},
    {"no-gate-in-new-pods", 13, "new pods come without our gate"},
    {"completion-by-image-id", 14, "another imageID alone is taken as the proof"},
    {"completion-by-new-container", 14, "another containerID alone is taken as the proof"},
    {"completion-by-waiting", 14, "a pod that is ready again is taken as done"},
    {"done-pods-moved-again", 15, "a pod that is done is moved once more"},
    {"unready-pods-replaced", 15, "a pod that worked and broke is deleted"},
    {"claims-are-fought-over", 16, "two commands that want different sizes answer each other for ever"},
    {"larger-claims-are-led-back", 16, "a claim that is larger than its template is lowered"},
    {"lowers-met-requests", 16, "a converge lowers a request that the driver has met"},
    {"recovers-unasked", 16, "a converge leads claims back that could not grow"},
    {"young-pods-do-not-matter", 17, "a set goes while its pods are younger than the collector's picture"},
    {"canary-in-one-step", 17, "pods below the partition come back on the newest version"},
    {"kept-is-dropped-at-once", 18, "what is kept is dropped while another's delete may arrive"},
    {"template-as-declared", 18, "a restart that the manifest does not know is not kept"},
    {"abandoned-stays-so", 19, "a set whose caller never comes back is not made again"},
    {"a-gap-of-others-is-left", 19, "who finds a set gone that another took says that there is none"},
    {"grows-before-the-proof", 20, "claims grow before the server has agreed to the rest"},
    {"later-templates-may-shrink", 20, "only of the first template a smaller size is refused"},
    {"managers-are-not-given-back", 21, "the fields of the set that was made again are neosetctl's"},
    {"adoption-is-not-awaited", 21, "a command is done before the set has its pods"},
    {"changes-on-its-way-out-are-lost", 22, "who scales a set on its way out is not heard"},
    {"replicas-as-declared", 22, "the set is made again with the manifest's replicas"},
    {"primary-not-last", 23, "the primary is updated like any other pod"},
    {"hook-not-awaited", 23, "a pod goes down before its beforeUpdate hook has succeeded"},
    {"budget-not-reserved", 23, "a pod goes down without a reservation in the PDB"},
    {"evictions-not-held", 23, "a replacement becomes Ready without an entry in the PDB"},
    {"scale-down-during-update", 1, "a Ready pod is scaled away while maxUnavailable pods are being updated"},
    {"removal-waits-only-for-lower", 1, "under OrderedReady a removal does not wait for higher ordinals"},
    {"returns-on-old-revision", 4, "a member that was scaled away returns on the current revision"},
    {"starting-pod-retried", 15, "a pod is deleted at its deadline while its updated container runs"},
    {"retries-without-bound", 2, "more than maxUnavailable pods are retried at once"},
    {"retried-before-available", 2, "pods are retried although the NeoSet was never available"},
    {"created-on-owned-claim", 5, "a pod is created on a PVC that its previous pod owns"},
    {"after-update-not-awaited", 23, "a pod is done before its afterUpdate hook has succeeded"},
    {"removal-hook-ignored", 23, "a pod is scaled away at once, without its beforeScaleDown hook"},
    {"reserved-without-allowance", 23, "a reservation takes none of the PDB's allowed disruptions"},
    /* Each is switched on only while the checker grants the exemption after the @ (exemptions.c). */
    {"others-not-counted@watch-fault", 1, "an update starts however many other pods are down"},
    {"others-not-counted@restart", 1, "an update starts however many other pods are down"},
    {"others-not-counted@takeover", 1, "an update starts however many other pods are down"},
    {"others-not-counted@restored-pod", 1, "an update starts however many other pods are down"},
    {"others-not-counted@clock-jump", 1, "an update starts however many other pods are down"},
    {"others-not-counted@beforeScaleDown", 1, "an update starts however many other pods are down"},
    {"window-forgets-min-ready@clock-jump", 1, "a pod is available before its minReadySeconds are over"},
    {"scale-down-during-update@clock-jump", 1, "a Ready pod is scaled away during an update"},
    {"healing-without-bound@Parallel", 2, "unready pods are updated however many updated ones are down"},
    {"no-canary@restore", 2, "a new revision is not tried on one pod first"},
    {"hook-result-dropped@beforeUpdate", 3, "beforeUpdate runs again although it has succeeded"},
    {"partition-not-counted@primary", 4, "more pods are updated than the partition allows"},
    {"created-on-unproven-target@scaled-away", 4, "a pod that was never selected returns updated"},
    {"deletes-without-grace@restore", 5, "pods are deleted with grace period 0 while they run"},
    {"history-cuts-used@restore", 8, "revisions in use are deleted"},
    {"pause-ignored@watch-fault", 9, "updates start while the NeoSet is paused"},
    {"bad-setting-ignored@primary", 9, "healthy pods are updated under an invalid setting"},
    {"deadline-too-early@clock-jump", 9, "a deadline passes after a tenth of its time"},
    {"deadline-too-early@lost-journal", 9, "a deadline passes after a tenth of its time"},
    {"deadline-too-early@restore", 9, "a deadline passes after a tenth of its time"},
    {"deadline-too-early@fault", 9, "a deadline passes after a tenth of its time"},
    {"every-deadline-stops@lost-node", 9, "a lost node stops the deadlines of pods on other nodes"},
    {"write-before-decision@restore", 10, "a pod is updated before the status allows it"},
    {"current-partition-ignored@resize", 10, "a healthy pod below currentPartition is updated"},
    {"current-partition-ignored@fix-began", 10, "a healthy pod below currentPartition is updated"},
    {"completion-by-waiting@restore", 14, "a pod that is ready again counts as done"},
    {"verified-pods-recreated@old-kubelet", 15, "a pod whose update is verified is recreated"},
    {"recovers-unasked@recover", 16, "a converge lowers PVCs that could not be expanded"},
    {"replicas-as-declared@fault", 22, "the StatefulSet is recreated with the manifest's replicas"},
    {"reserved-without-allowance@afterReplacement", 23, "a reservation takes no allowed disruption"},
    {"budget-not-reserved@afterReplacement", 23, "a pod goes down without a reservation in the PDB"},
    {"evictions-not-held@clock-jump", 23, "a replacement becomes Ready without an entry in the PDB"},
    {"evictions-not-held@recreated", 23, "a replacement becomes Ready without an entry in the PDB"},
    {"hook-not-awaited@restore", 23, "a pod goes down before its beforeUpdate hook has succeeded"},
    {"hook-not-awaited@restart", 23, "a pod goes down before its beforeUpdate hook has succeeded"},
    {"primary-not-last@partition", 23, "the primary is updated like any other pod"},
    {"switchover-not-awaited@AfterSwitchover", 23, "the primary goes down without a switchover"},
    {"removal-hook-not-awaited@beforeScaleDown", 23, "a pod is scaled away before its hook has succeeded"},
    {"hook-not-awaited@primaryOnly", 23, "the primary goes down before its beforeUpdate hook has succeeded"},
    {"postponed-not-last@postponeExitCode", 23, "a postponed pod keeps its place in the order"},
    {"primary-not-last@optional", 23, "the primary is updated like any other pod"},
    {"on-delete-ignored@OnDelete", 9, "the controller starts updates under OnDelete"},
    {"others-not-counted@readinessGate", 1, "an update starts however many other pods are down"},
    {"any-init-image-patched@keepInitResults", 13, "an init container that is not listed is patched"},
    {"checksum-restarts-nothing@onChecksumChange", 13, "a new checksum is patched without a restart"},
    {"any-resource-resized@resize", 13, "a resource that is not listed is resized"},
    {"write-before-decision@resize", 10, "a pod is updated before the status allows it"},
    {"closed-gate-ignored", 24, "a pod whose other gate is closed is a reason to stop a Ready one"},
    {"stale-gate-trusted", 24, "another gate keeps its verdict over a restart"},
    {"taken-back-needs-no-room", 24, "a member that is wanted again is removed during an outage"},
    {"start-interrupted", 24, "a second template stops a member that upgrades its files"},
    {"uncleared-returns-updated", 25, "a member returns updated before its beforeUpdate has succeeded"},
    {"own-revision-forgotten", 25, "after a second template, an updated member returns on the first"},
    {"rollback-waits-for-untouched", 26, "an untouched member's afterUpdate holds a rollback for ever"},
    {"hold-not-explained", 26, "the message does not say how a fix can reach a majority"},
    {"rejected-release-starts-cold", 25, "a stop spreads a release whose beforeUpdate or canary has failed"},
    {"rollback-waits-for-unready", 27, "a rollback gives a hung pod its whole readinessTimeoutSeconds"},
    {"rollback-waits-in-outage", 27, "a rollback is prompt only beside a Ready pod"},
    {"startup-probe-ignored", 28, "a new template stops a recovery at the deadline"},
    {"every-template-goes-back", 28, "a new template counts as a rollback"},
    {"every-rollback-is-urgent", 28, "a setting that is switched back stops a recovery"},
    {"earlier-image-is-not-urgent", 27, "a return to an earlier image counts as an ordinary edit"},
    {"old-pod-counts-as-new", 27, "a rollback takes a hung pod for one in its first start"},
    {"rollback-needs-room", 27, "a rollback in a full outage stops at one pod"},
    {"planned-restart-is-an-outage", 24, "a planned rollback stops the replicas of a restarting member"},
    {"last-running-pod-stopped@coupled", 2, "a rollback in a full outage spares no running pod"},
    {"failed-rollback-continues@coupled", 2, "a rollback stops running pods after its first one has crashed"},
    {"every-rollback-has-failed", 27, "a rollback in a full outage stops at one running pod"},
    {"running-pods-stopped-together@coupled", 2, "a rollback in a full outage gives no pod time to start"},
    {"running-pods-stopped-early@coupled", 2, "a rollback in a full outage gives each pod only 2 s"},
    {"ready-without-ready-pod", 29, "a NeoSet is Ready although another gate holds all its pods"},
    {"available-without-ready-pod", 29, "pods count as available although none is Ready"},
    {"lost-pod-goes-back@cold-start", 25, "after a stop, an updated member starts on an earlier version"},
    {"lost-pod-goes-back@further-template", 25, "a member that awaits a fix returns on an earlier version"},
    {"down-counts-as-new@cancelled-removal", 24, "a member that is down is taken for one not yet created"},
    {"others-not-counted@outage", 1, "after an outage, a Ready pod is updated while others are still down"},
    {"ready-container-retried@coupled", 15, "a database is deleted again and again for its exporter"},
    {"closed-gate-ignored@gate", 1, "a pod whose other gate is closed is a reason to stop a Ready one"},
    {"unready-counted-as-available@gate", 10, "availableReplicas counts every pod"},
    {"partition-not-counted@only-resized", 4, "a resized pod is updated beside the one that took its place"},
    {"uncleared-returns-updated@returning", 4, "a member that was never updated returns above the partition"},
    {"returns-on-any-revision@coupled", 10, "a lost pod returns on a revision that is not its own"},
};

size_t plant_count(void)
{
    return ARRAY_SIZE(plants);
}

const struct plant *plant_at(size_t index)
{
    PRE(index < ARRAY_SIZE(plants));
    return &plants[index];
}

const struct plant *plant_find(const char *name)
{
    for (size_t i = 0; i < ARRAY_SIZE(plants); i++)
        if (strcmp(plants[i].name, name) == 0)
            return &plants[i];
    return NULL;
}

static const char *chosen;
static char *chosen_code; /* its name in bugs/ */

bool plant_set(const char *name)
{
    chosen = name;
    free(chosen_code);
    chosen_code = name ? xstrndup(name, strcspn(name, "@")) : NULL;
    plant_switch(name && !strchr(name, '@'));
#ifdef PLANTED
    return true;
#else
    return false;
#endif
}

const char *plant_chosen(void)
{
    return chosen;
}

void plant_switch(bool is_on)
{
    injected_bug = is_on ? chosen_code : NULL;
}
