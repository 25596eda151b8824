# SPDX-License-Identifier: Apache-2.0
"""Kills each operation at each kind of write, changes the cluster as a person would, and checks the resume."""
import argparse
import itertools
import multiprocessing
import shutil
import signal
import sys
import tempfile
from collections import Counter
from collections.abc import Callable
from concurrent.futures import Future, ProcessPoolExecutor, as_completed
from fnmatch import fnmatchcase
from functools import partial
from pathlib import Path

import crashing
import lifecycle
from cluster import Cluster, Failure, Kubesim, RealCluster, interrupted, require
from commands import Adopt, Apply, Command, Expand, FirstOfTwo, Replace, Resize, SecondOfTwo, Undo
from declared import Autoscaled, Declared, Retained
from helm_release import AdoptRelease
from operation import Operation
from rollouts import GitLabCore, Hook, InPlace

OPERATIONS = {"resize": Resize, "first-of-two": FirstOfTwo, "second-of-two": SecondOfTwo, "apply": Apply,
              "expand": Expand, "adopt": Adopt, "undo": Undo, "replace": Replace, "hook": Hook,
              "in-place": InPlace, "gitlabcore": GitLabCore, "declared": Declared,
              "autoscaled": Autoscaled, "retained": Retained, "adopt-release": AdoptRelease}
EDGES = {"before": "send", "after": "outcome", "term": "send"}  # src/control/crash.h
SAMPLES = ["resize/orphan-delete.StatefulSet/before/delete", "apply/orphan-delete.StatefulSet/after/newer",
           "adopt/create-neoset.NeoSet/after/delete", "undo/orphan-delete.NeoSet/after/lose-pod",
           "replace/delete.PersistentVolumeClaim/after/lose-pod", "hook/create-pod.Pod/after/newer",
           "in-place/update-in-place.Pod/after/old", "gitlabcore/apply.StatefulSet/after/old",
           "declared/orphan-delete.StatefulSet/after/lose-pod", "crashing/watch/pods", "adopt-release"]
# An injected bug for each excuse of Journal.is_excused(), and a cell that must fail with it.
BUGS = {"resize/grow-claim.PersistentVolumeClaim/after/lose-pod": "step-key-is-overlooked",
        "resize/create-revision.ControllerRevision/after/lose-pod": "created-object-is-not-found",
        "resize/patch-metadata.Pod/before/delete": "unsent-annotation-is-applied",
        "resize/patch-metadata.Pod.2/before/same": "unsent-annotation-is-applied",
        "replace/delete.PersistentVolumeClaim/before/same": "unsent-delete-is-applied"}
Play = Callable[[Cluster], object]
serials = itertools.count(1)


def switch_cluster(operation: Operation) -> set[str]:
    """Runs the same operation in a second cluster, with the same journal."""
    first, journal = operation.cluster, operation.journal
    operations, steps = journal.operations(), journal.steps()
    with Kubesim(first.folder / "second", first.namespace) as cluster:
        cluster.start()
        other = type(operation)(cluster)
        other.install()
        cluster.home = first.home
        if isinstance(operation, Command):
            cluster.neosetctl("continue")
            require(journal.steps() == steps, "continue took or closed a step in the second cluster")
        other.run()
        now = journal.operations()[:len(operations)]
        if isinstance(operation, Command):
            require(now == operations and journal.steps()[:len(steps)] == steps,
                    "the second cluster closed an operation or step of the first")
        else:
            # A controller's journal is for one cluster. Another looks like a failover, or like a recreated object.
            require(all(new == old or new["outcome"] in ("superseded", "cancelled") for old, new in zip(operations, now)),
                    "the second cluster completed an operation of the first")
            journal.check_steps(first.accepted_steps() | cluster.accepted_steps())
            operation.open_journal()
        return cluster.accepted_steps()


# Each may return the steps that another cluster accepted.
CHANGES: dict[str, Callable[[Operation], set[str] | None]] = {
    "same": lambda operation: operation.deploy(operation.same),
    "newer": lambda operation: operation.deploy(operation.newer),
    "old": lambda operation: operation.deploy(operation.old),
    "scale": lambda operation: operation.scale(),
    "delete": lambda operation: operation.delete(),
    "recreate": lambda operation: operation.recreate(),
    "lose-pod": lambda operation: operation.lose_pod(),
    "other-cluster": switch_cluster,
}


def changes_of(operation: Operation, moment: str) -> list[str]:
    """SIGTERM leaves states that SIGKILL leaves too, so it needs fewer changes."""
    if isinstance(operation, AdoptRelease):
        return [] if moment == "term" else list(operation.more_changes)
    if moment == "term":
        return ["same", "slow_server"] if isinstance(operation, Replace) else ["same"]
    return [*(() if isinstance(operation, (FirstOfTwo, Autoscaled, Retained)) else CHANGES), *operation.more_changes]


def begin(cluster: Cluster, name: str, crash: str = "") -> Operation:
    cluster.start()
    operation = OPERATIONS[name](cluster)
    operation.install()
    operation.open_journal()
    workloads = operation.workload_names()
    operation.run(crash)
    if cluster.signal == "TERM":
        require(workloads <= operation.workload_names(), "SIGTERM left a workload absent")
        require(all(pod["metadata"].get("ownerReferences") for pod in operation.pods().values()), "SIGTERM left an orphan")
    return operation


def find_cells(cluster: Cluster, name: str) -> dict[str, Play]:
    """The crash points are from the journal of an uninterrupted run."""
    with cluster:
        operation = begin(cluster, name)
    cells: dict[str, Play] = {}
    actions: Counter[str] = Counter()
    repeats: Counter[tuple[str, str]] = Counter()
    for step in operation.journal.steps():
        if step["outcome"] != "applied":  # a conflict need not recur
            continue
        write = f"{step['action']}.{step['object']}"
        actions[step["action"]] += 1
        if step["action"] == "apply" and step["is_same"]:  # a new controller applies every object once
            continue
        if step["action"] == "advance" and step["reason"].endswith("is applied"):
            write += ".version"
        repeats[write, step["name"]] += 1
        # A command's patches of one object each have another purpose.
        if isinstance(operation, Command) and repeats[write, step["name"]] > 1:
            write += f".{repeats[write, step['name']]}"
        for moment, edge in EDGES.items():
            for change in changes_of(operation, moment):
                cell, crash = f"{name}/{write}/{moment}/{change}", f"{edge}:{step['action']}:{actions[step['action']]}"
                cells.setdefault(cell, partial(play, cell=cell, crash=crash))
    return cells


def play(cluster: Cluster, cell: str, crash: str) -> None:
    name, _, moment, change = cell.split("/")
    cluster.signal = "TERM" if moment == "term" else "KILL"
    if change == "slow_server":
        assert isinstance(cluster, Kubesim)
        cluster.faults = "slow=2s,verb=patch,resource=neosets/,times=0"
    with cluster:
        operation = begin(cluster, name, crash)
        accepted_elsewhere = set()
        if change in CHANGES:
            accepted_elsewhere = CHANGES[change](operation) or set()
            operation.remember()
            operation.resume()
        else:
            getattr(operation, f"then_{change}")()
        operation.journal.check_steps(cluster.accepted_steps() | accepted_elsewhere)
    shutil.rmtree(cluster.folder)


def catch_bug(cluster: Cluster, run: Play, bug: str) -> None:
    cluster.bug = bug
    try:
        run(cluster)
    except Failure as failure:
        require("the audit log disagrees" in str(failure), f"another check failed: {failure}")
    else:
        raise Failure("the injected bug was not caught")


def report(name: str, error: BaseException | None) -> bool:
    problem = error if isinstance(error, Failure) else repr(error)
    print(f"FAIL {name}: {problem}" if error else f"ok   {name}", flush=True)
    return not error


def matches(name: str, pattern: str) -> bool:
    return all(fnmatchcase(part, glob) for part, glob in zip(name.split("/"), pattern.split("/")))


def run_cells(options: argparse.Namespace, folder: Path) -> list[bool]:
    patterns = options.patterns or (SAMPLES if options.real else ["*"])
    server = RealCluster if options.real else Kubesim
    finders = dict.fromkeys(OPERATIONS, find_cells) | ({} if options.real else {"lifecycle": lifecycle.find_cells})
    if not options.real:
        del finders["adopt-release"]
    finders["crashing"] = crashing.find_cells
    results: list[bool] = []
    selected: list[str] = []
    plays: dict[Future, str] = {}
    with ProcessPoolExecutor(options.jobs, multiprocessing.get_context("fork")) as pool:
        searches = {pool.submit(find, Kubesim(folder / name / "uninterrupted", "db"), name): name
                    for name, find in finders.items() if any(matches(name, pattern) for pattern in patterns)}
        for search in as_completed(searches):
            if search.exception():
                results.append(report(searches[search], search.exception()))
                continue
            for cell, run in search.result().items():
                if any(matches(cell, pattern) for pattern in patterns):
                    selected.append(cell)
                    if not options.list:
                        plays[pool.submit(run, server(folder / cell, f"cell-{next(serials)}"))] = cell
                    if (bug := BUGS.get(cell)) and not options.list:
                        cluster = server(folder / bug / cell, f"cell-{next(serials)}")
                        plays[pool.submit(catch_bug, cluster, run, bug)] = f"{cell} with the bug {bug}"
        results += [report(plays[done], done.exception()) for done in as_completed(plays)]
    if options.list:
        print(*selected, sep="\n")
    return results + [report(pattern, Failure("no cell has this name; see --list"))
                      for pattern in [*patterns, *(BUGS if patterns == ["*"] else ())]
                      if not any(matches(cell, pattern) for cell in selected)]


def interrupt(*_: object) -> None:
    interrupted[0] = 1


def main() -> int:
    parser = argparse.ArgumentParser(prog="tests/e2e/resume/run", description=__doc__, allow_abbrev=False)
    parser.add_argument("patterns", nargs="*", metavar="OPERATION[/WRITE[/MOMENT[/CHANGE]]]", help="each part is a glob")
    parser.add_argument("--list", action="store_true", help="print the cells' names")
    parser.add_argument("--real", action="store_true", help="use a real API server; by default, one cell of each operation")
    parser.add_argument("--jobs", type=int, default=40, help="cells at a time (40); they mostly wait")
    options = parser.parse_args()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, interrupt)
    folder = Path(tempfile.mkdtemp(prefix="neoset-resume."))
    results = run_cells(options, folder)
    if all(results):
        shutil.rmtree(folder)
    else:
        print(f"The logs and journals of the failed cells are in {folder}")
    if not options.list:
        print(f"{results.count(True)} passed, {results.count(False)} failed")
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
