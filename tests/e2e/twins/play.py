# SPDX-License-Identifier: Apache-2.0
"""Plays one situation on a pair of twins, and compares them whenever both have come to rest."""
import time
from dataclasses import dataclass, field, replace

from api import NotJudged
from compare import Change, Comparison, Finding, Harm
from differences import SCALE_DOWN, explain
from observed import View
from situation import Action, Settings, Situation, parse_step

# Seconds without a change that count as rest, for a twin that is done and for any other.
# The second outlasts the canary's 10 s, and a deadline of 10 s with its first retry.
DONE_SECONDS = 3
QUIET_SECONDS = 25
# A pod that has crashed must stay Ready for longer, so a rollout that is only slow gets more time.
SLOW_ROLLOUT_SECONDS = 90
# The deadline is short, so that a wait for it ends.
RECOVERY = "heal dependency=up image=good partition=0 strategy=RollingUpdate deadline=10"
ADVICE_ROUNDS = 4


@dataclass
class Outcome:
    situation: Situation
    faults: list = field(default_factory=list)  # the findings of the first step that has unexplained ones
    differences: set = field(default_factory=set)
    error: str | None = None
    account: list = field(default_factory=list)


class Pair:
    def __init__(self, namespace, kind, situation, makes_exceptions):
        self.namespace, self.cluster = namespace, namespace.cluster
        self.twins = [self.cluster.add_twin(namespace, each) for each in ("StatefulSet", kind)]
        self.makes_exceptions = makes_exceptions
        self.outcome = Outcome(situation)
        self.removed_early = set()

    def is_at_rest(self, twin, done_seconds=DONE_SECONDS, quiet_seconds=QUIET_SECONDS):
        twin.cure_restarted_pods()
        twin.keep_pods_ended()
        view = twin.view()
        if twin.coupling.apply(view):
            twin.observed.changed_at = self.cluster.now
        if not view.is_observed or view.awaits_garbage_collector:
            return False
        if not view.is_done and time.monotonic() < twin.backs_off_until:
            twin.observed.changed_at = self.cluster.now
        return self.cluster.now - twin.observed.changed_at > (done_seconds if view.is_done else quiet_seconds)

    def rest(self, **seconds):
        self.namespace.wait_for_whole_tick()
        self.namespace.wait_for("rest", lambda: all([self.is_at_rest(twin, **seconds) for twin in self.twins]))

    def interrupt(self, step, before):
        """The twins roll at different speeds, so each gets the step once its own first pod has the new template."""
        def has_begun(twin, earlier):
            view = twin.view()
            never_runs = view.settings.image.startswith(("crash", "none"))
            return any(never_runs or view.pods[ordinal].container for ordinal in view.updated
                       if ordinal not in earlier.pods or earlier.pods[ordinal].template != view.settings.template)

        waiting = dict(zip(self.twins, before))

        def interrupt_those_that_moved():
            for twin in set(self.twins) - set(waiting):
                twin.coupling.apply(twin.view())
            for twin, earlier in list(waiting.items()):
                if self.is_at_rest(twin) or has_begun(twin, earlier):
                    twin.apply(step)
                    del waiting[twin]
            return not waiting

        self.namespace.wait_for("the rollout to begin", interrupt_those_that_moved)

    def fitting_actions(self, step, views):
        """A mishap must hit both twins or neither."""
        is_healthy = all(view.is_done and view.settings.desired <= view.updated for view in views)
        for verb, ordinal in step.actions:
            if verb in ("delete", "stick") and not all(ordinal in view.live for view in views):
                continue
            if verb in ("unready", "end", "end-often", "crash") and not all(ordinal in view.ready for view in views):
                continue
            if verb == "end-often" and (not is_healthy or self.outcome.situation.has("refuse")
                                        or self.outcome.situation.has("crash")):
                verb = "end"  # its replacement might never be Ready
            yield Action(verb, ordinal)

    def compare(self, before, history):
        """Returns each finding with the row that explains it, if any."""
        changes = [Change(earlier, twin.view()) for earlier, twin in zip(before, self.twins)]
        comparison = Comparison(*changes, history, self.removed_early)
        return {finding: explain(comparison, finding) if self.makes_exceptions else None
                for finding in comparison.findings()}

    def play_step(self, step):
        history = self.twins[0].observed.history
        before = [twin.view() if history else View(Settings()) for twin in self.twins]
        step = replace(step, actions=list(self.fitting_actions(step, before)))
        self.outcome.account.append(step.text)
        if not (step.actions or step.edits or step.reverts):
            self.outcome.account.append("    skipped: a twin lacks that pod, or it is not Ready")
            return
        # An edit replaces the earlier settings at once, unless actions come first.
        first_settings = len(history) - bool(step.actions)
        for twin in self.twins:
            twin.apply(step)
        if step.meanwhile:
            self.interrupt(step.meanwhile, before)
        # Nothing shows when a new controller has looked at a NeoSet that is done.
        self.rest(done_seconds=QUIET_SECONDS if step.has("restart") else DONE_SECONDS)
        findings = self.compare(before, history[first_settings:])
        if {finding.harm for finding, row in findings.items() if not row} == {Harm.NOT_UPDATED}:
            self.rest(quiet_seconds=SLOW_ROLLOUT_SECONDS)
            findings = self.compare(before, history[first_settings:])
        self.record(findings)

    def recover(self) -> None:
        """A StatefulSet gives no advice and may stay stuck, so only a NeoSet is checked."""
        twin = self.twins[1]
        if twin.kind != "NeoSet":
            return
        self.twins[0].clean_up()
        self.twins = [twin]
        step = parse_step(RECOVERY + " exporter=good" * bool(twin.view().settings.exporter))
        self.outcome.account.append(f"recover: {step.text}")
        self.namespace.wait_for("deadlines to apply", self.namespace.controller.applies_deadlines)
        twin.apply(step)
        for _ in range(ADVICE_ROUNDS):
            self.rest()
            self.describe_twins()
            if not twin.view().is_done and not twin.follow_advice():
                self.rest(quiet_seconds=SLOW_ROLLOUT_SECONDS)
            view = twin.view()
            if view.settings.desired == view.ready == view.updated == set(view.pods):
                return
        self.record({Finding(Harm.NO_WAY_BACK): None})

    def record(self, findings):
        account, kept_pods = self.outcome.account, self.twins[0].view().pods
        self.describe_twins()
        for finding, row in findings.items():
            if row:
                self.outcome.differences.add(row)
                account.append(f"    intended: {finding}. {row}")
            else:
                self.outcome.faults.append(finding)
                account.append(f"    WORSE: {finding}")
            if row == SCALE_DOWN and finding.ordinal in kept_pods:
                self.removed_early.add(kept_pods[finding.ordinal].uid)

    def describe_twins(self):
        for twin in self.twins:
            if events := twin.observed.take_events():
                self.outcome.account.append(f"    {twin.kind:11} did: {', '.join(events)}")
            if twin.observed.history:
                self.outcome.account.append(f"    {twin.kind:11} has: {twin.view().describe()}")

    def play(self):
        for step in self.outcome.situation.steps:
            if step.has("recover"):
                self.recover()
            else:
                self.play_step(step)
            if self.outcome.faults:
                break
            if self.twins[0].view().settings.deadline < Settings.deadline:
                self.namespace.wait_for("deadlines to apply", self.namespace.controller.applies_deadlines)
        self.namespace.controller.check()
        for twin in self.twins:
            twin.clean_up()


def play(cluster, kind, situation):
    # A restart suspends deadlines, so it must not reach the other pairs.
    namespace = cluster.add_namespace() if situation.has("restart") else cluster.shared
    pair = Pair(namespace, kind, situation, makes_exceptions=kind == "NeoSet")
    try:
        pair.play()
    except NotJudged as error:
        pair.outcome.error = str(error)
        pair.describe_twins()
    finally:
        if namespace is not cluster.shared:
            namespace.controller.kill()
    return pair.outcome
