# SPDX-License-Identifier: Apache-2.0
"""The language of situations, which README.md describes. No I/O."""
from dataclasses import dataclass, field, fields, replace
from typing import NamedTuple

POD_ACTIONS = ("delete", "stick", "unready", "end", "end-often", "crash", "refuse", "lift", "desync")
SET_ACTIONS = ("heal", "restart", "drop", "recover")
CHOICES = {
    "policy": ("OrderedReady", "Parallel"),
    "whenScaled": ("Retain", "Delete"),
    "whenDeleted": ("Retain", "Delete"),
    "strategy": ("RollingUpdate", "OnDelete", "unset"),
    "quorum": ("none", "majority"),
    "dependency": ("up", "down"),
}


class Template(NamedTuple):
    image: str
    env: str
    note: str
    exporter: str = ""

    def __str__(self) -> str:
        return "/".join(filter(None, self))

    @property
    def program(self):
        """The part that a running container cannot change."""
        return self.image, self.env


@dataclass(frozen=True)
class Settings:
    """The spec of both twins. The field names are the words of the language."""
    replicas: int = 1
    policy: str = "OrderedReady"
    minReady: int = 0
    start: int = 0
    whenScaled: str = "Retain"
    whenDeleted: str = "Retain"
    strategy: str = "RollingUpdate"
    partition: int = 0
    deadline: int = 3600
    image: str = "1"
    env: str = "0"
    note: str = "0"
    exporter: str = ""
    quorum: str = "none"
    dependency: str = "up"
    obsolete: str = ""
    gate: int = 0
    startup: int = 2

    @property
    def template(self):
        return Template(self.image, self.env, self.note, self.exporter)

    @property
    def desired(self):
        return set(range(self.start, self.start + self.replicas))

    @property
    def due(self):
        """The ordinals that a rollout updates."""
        held_back = {"OnDelete": self.replicas, "unset": 0, "RollingUpdate": self.partition}[self.strategy]
        return {ordinal for ordinal in self.desired if ordinal >= self.start + held_back}


SETTING_TYPES = {setting.name: setting.type for setting in fields(Settings)}


class Action(NamedTuple):
    verb: str
    ordinal: int | None


@dataclass
class Step:
    text: str
    edits: dict = field(default_factory=dict)
    reverts: bool = False
    actions: list = field(default_factory=list)
    meanwhile: "Step | None" = None

    def has(self, verb):
        return any(action.verb == verb for action in self.actions) or bool(self.meanwhile and self.meanwhile.has(verb))

    def edit(self, history):
        """Returns the settings that follow `history`, a list of settings with the newest last."""
        settings = history[-1] if history else Settings()
        if self.reverts:
            earlier = (old.template for old in reversed(history) if old.template != settings.template)
            settings = replace(settings, **next(earlier, settings.template)._asdict())
        return replace(settings, **self.edits)


def parse_number(word, value):
    if not value.isdecimal():
        raise ValueError(f"'{word}' needs a number after '='")
    return int(value)


def parse_step(text):
    first, separator, rest = text.partition(" meanwhile ")
    step = Step(text.strip(), meanwhile=parse_step(rest) if separator else None)
    if not first.split():
        raise ValueError("a step is empty")
    for word in first.split():
        key, _, value = word.partition("=")
        if word == "revert":
            step.reverts = True
        elif word in SET_ACTIONS:
            step.actions.append(Action(word, None))
        elif key in POD_ACTIONS:
            step.actions.append(Action(key, parse_number(word, value)))
        elif key not in SETTING_TYPES or not value:
            raise ValueError(f"'{word}' is no setting or action; tests/e2e/twins/README.md lists them")
        elif key in CHOICES and value not in CHOICES[key]:
            raise ValueError(f"{key} must be one of {', '.join(CHOICES[key])}, not '{value}'")
        else:
            step.edits[key] = parse_number(word, value) if SETTING_TYPES[key] is int else value
    return step


@dataclass
class Situation:
    name: str
    text: str
    shows: str | None = None  # the intended difference that must appear
    in_ci: bool = False

    def __post_init__(self):
        self.steps = [parse_step(text) for text in self.text.split(";")]
        if not self.steps[0].edits or self.steps[0].actions:
            raise ValueError("the first step creates the twins, so it takes settings and no action")
        if any(step.edits.keys() & {"gate", "startup"} for step in self.steps[1:]):
            raise ValueError("only the first step can set gate and startup")
        if any(step.has("recover") and (step is not self.steps[-1] or step.text != "recover") for step in self.steps):
            raise ValueError("recover must be the last step, and stand alone")

    def has(self, verb):
        return any(step.has(verb) for step in self.steps)
