# SPDX-License-Identifier: Apache-2.0
"""The intended differences: the rows of "Differences from a StatefulSet" in deploy/docs/reference/migrating.md,
in their order.

A row's function says whether it explains a finding. A row that twins cannot show has None, and explains nothing."""
from compare import Comparison, Harm
from observed import View
from situation import Settings, Template


def scale_down_does_not_wait(comparison, finding):
    old, new, settings = comparison.statefulset.after, comparison.neoset.after, comparison.settings
    if settings.policy != "OrderedReady":
        return False
    is_rightly_removed = {ordinal for ordinal in old.live - new.live - settings.desired
                          if not new.broken or old.pods[ordinal].uid in comparison.removed_early}
    if finding.harm is Harm.FEWER_READY:
        still_missing = {ordinal for ordinal in old.ready - new.ready if old.pods[ordinal].uid in comparison.removed_early}
        return len(new.ready) >= len(old.ready - is_rightly_removed - still_missing)
    if finding.harm is Harm.LOST_CLAIM and settings.whenScaled != "Delete":
        return False
    return finding.harm in (Harm.LOST_POD, Harm.LOST_CLAIM, Harm.EXTRA_STOP) and finding.ordinal in is_rightly_removed


def new_pod_starts_on_current_revision(comparison, finding):
    """Its update is then one more stop. And where a StatefulSet halts at a new pod that fails, the canary fails instead."""
    old, new, ordinal = comparison.statefulset, comparison.neoset, finding.ordinal
    if finding.harm is not Harm.EXTRA_STOP or ordinal not in new.after.updated:
        return False
    if any(run.began_outdated for run in new.stopped_runs(ordinal)):
        return comparison.extra_stops(ordinal) == 1
    is_spared = any(run.began_outdated for other in old.after.broken & old.after.updated for run in new.new_runs(other))
    stopped = new.stopped_runs(ordinal)
    return is_spared and len(stopped) == 1 and stopped[0].template != comparison.settings.template


def is_urgent_rollback(before: View, left: Template, wanted: Template) -> bool:
    """It returns to what has worked, and does more than switch a setting back after a finished rollout."""
    has_worked = wanted.program in {run.template.program for run in before.runs.values() if not run.is_upgrading}
    was_finished = before.is_done and not before.settings.partition and left == before.settings.template
    return has_worked and wanted != left and (wanted.image != left.image or not was_finished)


def interrupts_upgrade(comparison: Comparison, ordinal: int) -> bool:
    """Under OrderedReady, only the deadline or an urgent rollback may end a start on existing data."""
    new, settings = comparison.neoset, comparison.settings
    return (settings.policy == "OrderedReady" and settings.deadline == Settings.deadline
            and any(not any(is_urgent_rollback(new.before, run.template, each.template) for each in comparison.history)
                    for run in new.stopped_runs(ordinal) if run.is_upgrading))


def fix_reaches_failing_pods(comparison, finding):
    """Where the StatefulSet is stuck, each template that is due may stop a pod of another template once."""
    old, new, ordinal = comparison.statefulset, comparison.neoset, finding.ordinal
    if finding.harm is not Harm.EXTRA_STOP or not old.after.broken or ordinal not in new.after.live:
        return False
    if not old.before.broken and len(comparison.history) == 1:
        return False  # nothing had failed when the template came
    if interrupts_upgrade(comparison, ordinal):
        return False
    due = {settings.template for settings in comparison.history if ordinal in settings.due}
    first = new.before.pods[ordinal].template if ordinal in new.before.pods else None
    templates = [first, *(run.template for run in new.new_runs(ordinal)), new.after.pods[ordinal].template]
    reached = {later for earlier, later in zip(templates, templates[1:]) if later != earlier}
    if ordinal not in old.before.pods or old.before.pods[ordinal].template != old.after.pods[ordinal].template:
        reached.discard(old.after.pods[ordinal].template)  # the StatefulSet made that change too
    return comparison.extra_stops(ordinal) <= len(due & reached)


def annotation_restarts_nothing(comparison, finding):
    if finding.harm is not Harm.NOT_UPDATED or all(settings.strategy != "unset" for settings in comparison.history):
        return False
    return comparison.neoset.after.pods[finding.ordinal].template.program == comparison.settings.template.program


def broken_pod_holds_healthy_ones(comparison, finding):
    new = comparison.neoset.after
    return (finding.harm is Harm.NOT_UPDATED and comparison.settings.policy == "Parallel"
            and finding.ordinal in new.ready and bool(new.broken) and not new.reports_success)


def retention_policy_applies_at_once(comparison, finding):
    """A StatefulSet changes the owners of PVCs in the order of their pods, and halts at one that is not Ready."""
    old = comparison.statefulset.before
    if finding.harm is not Harm.LOST_CLAIM or comparison.neoset.after.uid is not None:
        return False
    return (old.settings.whenDeleted == "Delete" and old.settings.policy == "OrderedReady"
            and finding.ordinal in old.settings.desired and any(ordinal <= finding.ordinal for ordinal in old.broken))


SCALE_DOWN = "A scale-down under `OrderedReady` waits only for the pods that stay."
NEW_POD = "During a rollout, a new pod starts on the current revision."
FIX = "A new template reaches a failing pod at once, without waiting for its image to be pulled first."
ANNOTATION = "Under `InPlace`, a changed annotation restarts nothing."
BROKEN_POD = "Under `Parallel`, one broken pod holds the update of healthy ones."
RETENTION = "A changed `whenDeleted` applies at once, also while a pod is not Ready."

# The minor version of Kubernetes from which a StatefulSet does the same.
GONE_FROM = {BROKEN_POD: 37}

DIFFERENCES = {
    NEW_POD: new_pod_starts_on_current_revision,
    FIX: fix_reaches_failing_pods,
    "A rollback updates all crashing pods at once, even if the cause of the crashes is not the release.": None,
    "If a pod is lost while a rollback is stuck, it returns on the revision that you are going back to, "
    "until the rollback misses its deadline.": None,
    "Under `OrderedReady`, a new template stops a pod that has been starting for `readinessTimeoutSeconds`, "
    "unless a startup probe is running.": None,
    BROKEN_POD: broken_pod_holds_healthy_ones,
    SCALE_DOWN: scale_down_does_not_wait,
    RETENTION: retention_policy_applies_at_once,
    "`rollingUpdate.maxUnavailable` always applies.": None,
    "`maxUnavailable` also counts the pods below the partition, and a percentage is of all replicas.": None,
    "`type: Recreate` replaces the pods one by one.": None,
    ANNOTATION: annotation_restarts_nothing,
    "An updated pod that misses its deadline may be recreated, up to three times.": None,
    "A lost pod is replaced only while neoset's controller runs and can write its journal.": None,
    "A pod whose PVC is terminating is not recreated.": None,
    "Labels that an application sets on its pod outlive an update in place.": None,
    "An update in place restarts only the changed containers.": None,
    "An injected mesh proxy keeps its version in an update in place.": None,
    "`minReadySeconds` counts on the controller's clock.": None,
    "Owner references on PVCs set neither `controller` nor `blockOwnerDeletion`.": None,
    "`kubectl rollout`, `set image`, `logs`, `exec` and `port-forward` do not take the kind.": None,
}


def explain(comparison, finding):
    """Returns the row that explains the finding, or None for a fault."""
    return next((row for row, explains in DIFFERENCES.items() if explains and explains(comparison, finding)), None)
