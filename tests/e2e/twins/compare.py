# SPDX-License-Identifier: Apache-2.0
"""The ways in which a NeoSet can be worse than its StatefulSet after a step. No I/O."""
from dataclasses import dataclass, field
from enum import Enum
from typing import NamedTuple

from observed import View


class Harm(Enum):
    LOST_CLAIM = "deleted a PVC that the StatefulSet keeps"
    LOST_POD = "removed a pod that the StatefulSet keeps"
    EXTRA_STOP = "stopped a container more often than the StatefulSet"
    DOWNGRADE = "started an earlier template on a PVC that a later one has used"
    NOT_UPDATED = "has not updated a pod that the StatefulSet has updated"
    FEWER_READY = "has fewer Ready pods than the StatefulSet"
    SECOND_DOWN = "took a serving pod down beside one that was down, and the StatefulSet did not"
    LAST_COPY = "stopped the last member that had served while a dependency was down, and the StatefulSet did not"
    NO_WAY_BACK = "is not healthy on a working template, although the test did what it advised"


class Finding(NamedTuple):
    harm: Harm
    ordinal: int | None = None

    def __str__(self):
        return self.harm.value + ("" if self.ordinal is None else f" (ordinal {self.ordinal})")


class Change(NamedTuple):
    """One twin before and after a step."""
    before: View
    after: View

    def stopped_runs(self, ordinal):
        return [self.after.runs[container] for container in self.after.stopped(ordinal) - self.before.stopped(ordinal)]

    def new_runs(self, ordinal):
        return [run for container, run in self.after.runs.items()
                if run.ordinal == ordinal and container not in self.before.runs]

    def worsens_outage(self) -> bool:
        before, after = (sum(run.left_in_outage for run in view.runs.values()) for view in self)
        return after > before

    def keeps_claim(self, ordinal):
        return ordinal in self.after.claims and self.after.claims[ordinal].uid == self.before.claims[ordinal].uid


@dataclass
class Comparison:
    statefulset: Change
    neoset: Change  # a second StatefulSet in the control
    history: list  # the settings that applied during the step, newest last
    removed_early: set = field(default_factory=set)  # UIDs of the StatefulSet's pods whose twins were rightly removed

    @property
    def settings(self):
        return self.history[-1]

    def extra_stops(self, ordinal):
        """The totals count too: a restart that the StatefulSet made in an earlier step is not an extra one."""
        in_step = len(self.neoset.stopped_runs(ordinal)) - len(self.statefulset.stopped_runs(ordinal))
        in_total = len(self.neoset.after.stopped(ordinal)) - len(self.statefulset.after.stopped(ordinal))
        return min(in_step, in_total)

    def harms(self, ordinal):
        old, new = self.statefulset, self.neoset
        if ordinal in old.before.claims and ordinal in new.before.claims:
            if old.keeps_claim(ordinal) and not new.keeps_claim(ordinal):
                yield Harm.LOST_CLAIM
        if ordinal in (old.before.live & new.before.live & old.after.live) - new.after.live - self.settings.desired:
            yield Harm.LOST_POD
        elif ordinal in old.after.live and self.extra_stops(ordinal) > 0:
            yield Harm.EXTRA_STOP
        # A partition can make a StatefulSet downgrade too, or keep it from ever leaving the earlier template.
        old_programs = {run.template.program for run in old.new_runs(ordinal)}
        if any(run.is_downgrade and run.template.program not in old_programs for run in new.new_runs(ordinal)):
            yield Harm.DOWNGRADE
        if ordinal in (old.after.updated & old.after.ready & new.after.live) - new.after.updated:
            if len(old.stopped_runs(ordinal)) > len(new.stopped_runs(ordinal)):
                yield Harm.NOT_UPDATED

    def findings(self):
        ordinals = set().union(*(view.pods.keys() | view.claims.keys() for view in (*self.statefulset, *self.neoset)))
        found = [Finding(harm, ordinal) for ordinal in sorted(ordinals) for harm in self.harms(ordinal)]
        if len(self.neoset.after.ready) < len(self.statefulset.after.ready):
            found.append(Finding(Harm.FEWER_READY))
        if self.neoset.worsens_outage() and not self.statefulset.worsens_outage():
            found.append(Finding(Harm.SECOND_DOWN))
        # The only pod has room under maxUnavailable.
        if self.settings.dependency == "down" and self.settings.replicas > 1:
            if self.statefulset.after.has_data_in_memory and not self.neoset.after.has_data_in_memory:
                found.append(Finding(Harm.LAST_COPY))
        return found
