# SPDX-License-Identifier: Apache-2.0
"""Situations that once went worse with a NeoSet, or that show an intended difference. Add each new fault here."""
from differences import ANNOTATION, BROKEN_POD, FIX, NEW_POD, RETENTION, SCALE_DOWN
from situation import Situation

PINNED = [
    # A move of ordinals.start removes no pod or PVC until the pods that stay are available.
    Situation("start-raised-and-refused", "replicas=2 whenScaled=Delete; refuse=2 start=2", in_ci=True),
    Situation("start-raised-and-refusal-lifted", "replicas=2 whenScaled=Delete; refuse=2 start=2; lift=2"),
    Situation("start-raised-with-crashing-image", "replicas=2 whenScaled=Delete; image=crash2 start=2"),
    Situation("start-raised-beside-unready-pod", "replicas=3 whenScaled=Delete; unready=2; start=1"),
    Situation("start-lowered-with-failing-canary", "replicas=2 start=2 whenScaled=Delete; image=crash2 start=1",
              in_ci=True),
    Situation("start-lowered-with-failing-canary-and-deadline",
              "replicas=2 start=2 whenScaled=Delete deadline=10; delete=2; image=crash3 start=1; partition=3; "
              "env=5 partition=1"),

    # An earlier version never starts on a PVC that a later one has used.
    Situation("scaled-back-in-partitioned-rollout", "replicas=3 partition=2; image=2; replicas=2; replicas=3", in_ci=True),
    Situation("scaled-to-zero-in-partitioned-rollout",
              "replicas=3 policy=Parallel partition=1; image=2; replicas=0; replicas=3"),
    Situation("lost-in-partitioned-rollout", "replicas=3 partition=2; image=2; delete=2"),

    # The deadline deletes no pod whose container runs and may be upgrading its files.
    Situation("slow-start-after-patch", "replicas=1 deadline=10; image=unready2", in_ci=True),
    Situation("slow-start-after-recreation", "replicas=2 deadline=10; image=unready2 env=3"),
    Situation("slow-start-after-crash", "replicas=1 policy=Parallel deadline=10; image=crash2; image=unready3"),

    # A repair comes no later.
    Situation("fix-for-hung-pod", "replicas=3 policy=Parallel; unready=2; env=2"),
    Situation("fix-in-place-for-hung-pod", "replicas=2 policy=Parallel; unready=1; image=2", in_ci=True),
    Situation("pod-ends-again-and-again", "replicas=1; end-often=0", in_ci=True),
    Situation("new-pod-beside-refused-one", "replicas=1 policy=Parallel; refuse=1 replicas=3"),
    Situation("lost-pod-beside-refused-one", "replicas=3 policy=Parallel; refuse=1 delete=1 delete=2"),
    Situation("parallel-removal-beside-refused-pod", "replicas=2 policy=Parallel whenScaled=Delete; refuse=2 start=2"),
    Situation("lost-pod-after-refusal", "replicas=2; refuse=0 delete=0; lift=0"),

    # An edit or a new controller in mid-rollout restarts no pod twice.
    Situation("restart-in-rollout", "replicas=2; image=2 meanwhile restart", in_ci=True),
    Situation("restart-in-recreation", "replicas=3 policy=Parallel; env=2 meanwhile restart"),
    Situation("revert-in-rollout", "replicas=3; image=2 meanwhile revert", in_ci=True),
    Situation("scale-down-in-rollout", "replicas=3 whenScaled=Delete; image=2 meanwhile replicas=1"),

    # Members that depend on each other.
    Situation("scale-down-beside-closed-gate", "replicas=2 gate=3 whenScaled=Delete; desync=0; replicas=1", in_ci=True),
    Situation("update-between-two-verdicts", "replicas=3 policy=Parallel gate=20; image=2"),
    Situation("second-template-in-slow-start", "replicas=2; image=unready2; env=3; recover"),
    Situation("setting-reverted-in-recovery", "startup=8; env=2; delete=0 revert"),
    Situation("crashing-exporter", "replicas=1 exporter=1 deadline=10; exporter=crash2; note=0; note=0"),
    Situation("fix-needs-a-majority",
              "replicas=3 policy=Parallel quorum=majority strategy=OnDelete; image=crash2; "
              "delete=0 delete=1 delete=2; recover"),

    # A rollback cannot end a dependency's outage. Each `note=0` only lets time pass.
    Situation("revert-without-dependency",
              "replicas=2 deadline=10; image=2; dependency=down; revert; note=0; dependency=up"),
    Situation("revert-of-three-without-dependency",
              "replicas=3 policy=Parallel deadline=40; image=2; dependency=down; revert; note=0; note=0; recover"),
    Situation("revert-to-obsolete-version", "replicas=3; image=2; obsolete=1 revert"),
    Situation("revert-to-obsolete-version-without-dependency",
              "replicas=3; image=2; obsolete=1 dependency=down; revert; note=0; note=0; dependency=up"),

    Situation("new-pod-in-rollout", "replicas=1; image=2 replicas=2", shows=NEW_POD),
    Situation("fix-where-statefulset-is-stuck", "replicas=2 deadline=10; image=unready2; image=3", shows=FIX),
    Situation("revert-where-statefulset-is-stuck", "replicas=1; image=unready2 meanwhile revert; revert", shows=FIX),
    Situation("broken-pod-under-parallel", "replicas=3 policy=Parallel; crash=0; image=2", shows=BROKEN_POD),
    Situation("scale-down-past-unready-pods", "replicas=3 whenScaled=Delete; unready=1 unready=2; replicas=1",
              shows=SCALE_DOWN),
    Situation("delete-policy-beside-unready-pod", "replicas=3; unready=1; whenDeleted=Delete; drop", shows=RETENTION),
    Situation("annotation-in-place", "replicas=1 strategy=unset; note=2", shows=ANNOTATION, in_ci=True),
]
