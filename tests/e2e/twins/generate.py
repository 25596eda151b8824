# SPDX-License-Identifier: Apache-2.0
"""Turns a seed into a situation. A change here gives every seed a new meaning, so keep what matters in pinned.py."""
import random
from dataclasses import asdict, replace

from situation import CHOICES, Settings, Situation

EDIT_WEIGHTS = {"image": 5, "env": 2, "note": 1, "revert": 1, "replicas": 3, "start": 2, "partition": 1,
                "whenScaled": 1, "whenDeleted": 1, "strategy": 1}
MISHAP_WEIGHTS = {"delete": 3, "unready": 2, "crash": 1, "end": 1, "end-often": 1, "stick": 1, "refuse": 2, "heal": 1,
                  "restart": 1}
# kubesim's kubelet reads from the tag whether an image works, crashes, is never Ready or cannot be pulled.
IMAGE_PREFIXES = ("", "", "crash", "unready", "none")


class Generator:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.serial = 1  # makes each new image, env value and annotation differ from all earlier ones
        self.marked = []  # ordinals whose pods admission refuses or damages
        self.settings = Settings(
            replicas=self.random.randint(1, 4), policy=self.pick(*CHOICES["policy"]), minReady=self.pick(0, 0, 3),
            start=self.pick(0, 0, 2), whenScaled=self.pick("Retain", "Delete"), whenDeleted=self.pick("Retain", "Delete"),
            strategy=self.pick("RollingUpdate", "RollingUpdate", *CHOICES["strategy"]),
            partition=self.pick(0, 0, 0, 1, 2), deadline=self.pick(10, 3600))

    def pick(self, *values):
        return self.random.choice(values)

    def pick_weighted(self, weights):
        return self.random.choices(list(weights), list(weights.values()))[0]

    def chance(self, probability):
        return self.random.random() < probability

    def creation(self):
        return " ".join(f"{key}={value}" for key, value in asdict(self.settings).items()
                        if key == "replicas" or value != getattr(Settings, key))

    def edit(self, key=None):
        key = key or self.pick_weighted(EDIT_WEIGHTS)
        if key == "revert":
            return key
        self.serial += 1
        values = {
            "image": [f"{prefix}{self.serial}" for prefix in IMAGE_PREFIXES],
            "replicas": range(5),
            "partition": range(4),
            "start": range(max(self.settings.start - 2, 0), self.settings.start + 3),
            "strategy": ("RollingUpdate", "OnDelete"),
        }.get(key) or CHOICES.get(key) or [str(self.serial)]
        value = self.pick(*(value for value in values if value != getattr(self.settings, key)))
        self.settings = replace(self.settings, **{key: value})
        return f"{key}={value}"

    def interrupted_rollout(self):
        rollout = self.edit(self.pick("image", "image", "env"))
        return f"{rollout} meanwhile {'restart' if self.chance(0.25) else self.edit()}"

    def mishap(self):
        verb = self.pick_weighted(MISHAP_WEIGHTS)
        if verb in ("heal", "restart"):
            return verb
        # A refusal may also hit the pod that the next scale-up adds.
        ordinal = self.settings.start + self.random.randrange(max(self.settings.replicas, 1) + (verb == "refuse"))
        if verb in ("refuse", "crash"):
            self.marked.append(ordinal)
        if verb == "refuse":
            return f"refuse={ordinal} {f'delete={ordinal}' if self.chance(0.4) else self.edit()}"
        return f"{verb}={ordinal}"

    def step(self):
        if self.marked and self.chance(0.4):
            return f"lift={self.marked.pop()}"
        if self.chance(0.35):
            return self.mishap()
        if self.chance(0.25):
            return self.interrupted_rollout()
        keys = dict.fromkeys(self.pick_weighted(EDIT_WEIGHTS) for _ in range(self.pick(1, 1, 2)))
        return " ".join(self.edit(key) for key in keys)


class CoupledGenerator(Generator):
    """Members that depend on each other."""

    def __init__(self, seed: int) -> None:
        super().__init__(f"coupled {seed}")
        gate = self.pick(0, 0, 3, 12)
        self.settings = replace(
            self.settings, replicas=self.pick(2, 3, 3), gate=gate, startup=self.pick(2, 2, 8), exporter=self.pick("", "1"),
            # Under OrderedReady the first member would wait for a majority for ever.
            quorum=self.pick("majority", "majority", "none") if self.settings.policy == "Parallel" else "none")

    def mishap(self) -> str:
        ordinal = self.settings.start + self.random.randrange(max(self.settings.replicas, 1))
        # `unready` hangs every container until the database restarts, which an exporter's update does not do.
        outage = "desync" if self.settings.gate else "end" if self.settings.exporter else "unready"
        return f"{self.pick('delete', outage)}={ordinal}"

    def step(self) -> str:
        self.serial += 1
        if self.settings.exporter and self.chance(0.25):
            return f"exporter={self.pick('', 'crash')}{self.serial}"
        if self.settings.gate and self.chance(0.15):
            return f"image=broken{self.serial}"
        return super().step()


def generate_coupled(seed: int) -> Situation:
    generator = CoupledGenerator(seed)
    steps = [generator.creation()]
    steps += [generator.step() for _ in range(generator.random.randint(2, 3))]
    return Situation(f"seed c{seed}", "; ".join([*steps, "recover"]))


def generate(seed):
    generator = Generator(seed)
    steps = [generator.creation()]
    steps += [generator.step() for _ in range(generator.random.randint(2, 4))]
    if generator.chance(0.1):
        steps.append("drop")
    return Situation(f"seed {seed}", "; ".join(steps))
