# SPDX-License-Identifier: Apache-2.0
"""Tries each way to resize in each situation. Each cell begins with two pods that have 1Gi each."""
import shutil
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from fnmatch import fnmatchcase
from pathlib import Path

from cluster import PVC, Failure, Kubesim, eventually, manifest, require
from operation import is_ready, is_terminating, size_of, uid_of
from ways import WAYS, Deployment, Job, Way

STEADY_SECONDS = 8  # longer than a recreation waits for young pods


def sizes(way: Way) -> str:
    """The PVCs' requests and the claim template's size, in Gi."""
    workload = way.cluster.all(way.kind).get("db")
    template = size_of(workload["spec"]["volumeClaimTemplates"][0]) if workload else "absent"
    return " ".join(str(size_of(claim)) for _, claim in sorted(way.cluster.all(PVC).items())) + f" / {template}"


def check(way: Way, expected: str, *phrases: str) -> None:
    found, told = sizes(way), " ".join(way.told().split())
    require(found == expected, f"the sizes are {found}, not {expected}: {told}")
    for phrase in phrases:
        require(phrase in told, f"'{phrase}' is not in: {told}")
    pods, claims = way.cluster.all("Pod").values(), way.cluster.all(PVC).values()
    require(len(pods) == len(claims) and all(is_ready(pod) and pod["metadata"].get("ownerReferences") for pod in pods),
            "a pod is missing, orphaned or not Ready")
    require(all(claim["status"]["phase"] == "Bound" for claim in claims), "a PVC is not Bound")
    require(not any("-kept-" in name for name in way.cluster.all("ControllerRevision")), "a manifest backup is left")


def edit_class(way: Way, **fields: object) -> None:
    way.cluster.call("PATCH", "/apis/storage.k8s.io/v1/storageclasses/simulated", fields, "merge-patch+json")


def set_driver(way: Way, behaviour: str) -> None:
    edit_class(way, metadata={"annotations": {"kubesim.neo.io/resizer": behaviour}})


def await_driver_error(way: Way) -> None:
    eventually(lambda: require("ControllerResizeError" in str(way.cluster.all(PVC)["data-db-0"]["status"]),
                               "the driver reports no error"))


def add_third_pod(way: Way, gibibytes: int) -> None:
    way.replicas = 3
    way.request(gibibytes)
    if isinstance(way, Deployment):  # `why` names the new pod until it is Ready, but that is no failure
        require(way.output.endswith("exit 0"), f"`why` fails: {way.output}")
        eventually(lambda: require(sum(map(is_ready, way.cluster.all("Pod").values())) == 3, "db-2 is not Ready"))
        way.neosetctl("why", "statefulset/db")


# --- the situations ---

def raise_size(way: Way) -> None:
    way.request(2)
    eventually(lambda: check(way, "2 2 / 2"))
    eventually(lambda: require(all(claim["status"]["capacity"]["storage"] == "2Gi"
                                   for claim in way.cluster.all(PVC).values()), "a volume is not expanded"))


def typo(way: Way) -> None:
    set_driver(way, "max=50Gi")
    way.request(200)
    await_driver_error(way)
    way.request(20)


def stuck_typo(way: Way) -> None:
    set_driver(way, "in-use")
    way.request(200, is_stuck=True)
    await_driver_error(way)


def retried_typo(way: Way) -> None:
    stuck_typo(way)
    way.request(20, is_stuck=True)
    if not isinstance(way, Job):
        eventually(lambda: require(sizes(way).startswith("20 "), "the request is not lowered"))
        set_driver(way, "ok")
        way.request(20)


def rollback(way: Way) -> None:
    raise_size(way)
    way.request(1)


def quota(way: Way) -> None:
    """It has room for one of the two PVCs."""
    way.cluster.apply(manifest("ResourceQuota", "storage", spec={"hard": {"requests.storage": "10Gi"}}))
    eventually(lambda: require(way.cluster.all("ResourceQuota")["storage"].get("status", {}).get("used"), "no usage yet"))
    way.request(8)


def refused_typo(way: Way) -> None:
    """An autoresizer has expanded one PVC. The return from the typo is no shrink."""
    way.cluster.call("PATCH", f"{way.cluster.path(PVC)}/data-db-0?fieldManager=autoresizer",
                     {"spec": {"resources": {"requests": {"storage": "5Gi"}}}}, "merge-patch+json")
    eventually(lambda: require(way.cluster.all(PVC)["data-db-0"]["status"]["capacity"]["storage"] == "5Gi", "no 5Gi yet"))
    edit_class(way, allowVolumeExpansion=False)
    way.request(6)
    eventually(lambda: require(any(word in way.told() for word in ("StorageClass", "Stalled=True")), way.told()))
    add_third_pod(way, 1)


def fixed_class(way: Way) -> None:
    edit_class(way, allowVolumeExpansion=False)
    way.request(2)


def new_pod(way: Way) -> None:
    raise_size(way)
    add_third_pod(way, 2)


def smaller_pvcs(way: Way) -> None:
    way.recreate(2)
    way.request(2)


def autoscaler(way: Way) -> None:
    way.cluster.call("PATCH", f"{way.cluster.path(way.kind)}/db/scale?fieldManager=kube-controller-manager",
                     {"spec": {"replicas": 2}}, "merge-patch+json")
    eventually(lambda: check(way, "1 1 / 1"))
    way.request(2)
    if isinstance(way, Deployment):  # the Event expires
        require("resize converge -n shop" in " ".join(way.output.split()), f"`why` has no remedy: {way.output}")


def cancel(way: Way) -> None:
    stuck_typo(way)
    time.sleep(STEADY_SECONDS)  # for the controller's status
    way.neosetctl("continue", "--cancel", "db")
    way.is_answered_by_command = True


# For each way, in the order of WAYS: the final sizes, and what the user is told.
CONVERGED = ("Ready=True", "VolumesConverged=True")
TABLE: dict[Callable[[Way], None], list[tuple[str, ...]]] = {
    raise_size: [
        ("2 2 / 2", "Normal VolumesExpanded", "Normal VolumeSizesApplied"),
        ("2 2 / 2", "the same 2 pods, none restarted", "exit 0"),
        ("2 2 / 2", "data 1Gi -> 2Gi", "exit 0"),
        ("2 2 / 2", *CONVERGED),
        ("2 2 / 2", *CONVERGED, "Normal VolumesExpanded")],
    typo: [
        ("20 20 / 20", "Normal VolumeSizesApplied"),
        ("20 20 / 20", "200Gi -> 20Gi", "exit 0"),
        ("200 200 / 1", "cannot provide 200Gi", "neosetctl resize recover", "exit 1"),
        ("20 20 / 20", *CONVERGED),
        ("20 20 / 20", *CONVERGED)],
    retried_typo: [
        ("20 20 / 20", "Normal VolumeSizesApplied"),
        ("20 20 / 20", "converged to data=20Gi", "exit 0"),
        ("200 200 / 1", "still requests 200Gi", "neosetctl resize recover", "exit 1"),
        ("20 20 / 20", *CONVERGED),
        ("20 20 / 20", *CONVERGED)],
    rollback: [
        ("2 2 / 2", "at least that large"),  # tests/e2e/resize-policy checks the API server's warning
        ("2 2 / 2", "cannot shrink", "exit 2"),
        ("2 2 / 2", "cannot shrink", "exit 2"),
        ("2 2 / 1", "Ready=True", "Warning VolumesKept", "VolumesConverged=False ShrinkRefused"),
        ("2 2 / 2", *CONVERGED, "Warning VolumesKept")],
    quota: [
        ("1 1 / 1", "Warning VolumeGrowthFailed", "raise the quota"),
        ("1 1 / 1", "raise the quota", "exit 1"),
        ("8 1 / 1", "quota", "exit 1"),
        ("1 1 / 8", "Stalled=True", "raise the quota"),
        ("1 1 / 1", "Stalled=True", "raise the quota")],
    refused_typo: [
        ("5 1 1 / 1", "Volumes done:"),
        ("5 1 1 / 1", "exit 0"),
        ("5 1 1 / 1", "exit 0"),
        ("5 1 1 / 1", *CONVERGED),
        ("5 1 1 / 1", *CONVERGED)],
    fixed_class: [
        ("1 1 / 1", "Warning VolumeGrowthFailed", "allowVolumeExpansion"),
        ("1 1 / 1", "allowVolumeExpansion", "exit 2"),
        ("1 1 / 1", "StorageClass", "exit 2"),
        ("1 1 / 2", "Stalled=True", "VolumesConverged=False Refused"),
        ("1 1 / 1", "Stalled=True", "allowVolumeExpansion")],
    new_pod: [
        ("2 2 2 / 2", "Volumes done:"),
        ("2 2 2 / 2", "nothing to converge", "exit 0"),
        ("2 2 2 / 2", "exit 0"),
        ("2 2 2 / 2", *CONVERGED),
        ("2 2 2 / 2", *CONVERGED)],
    smaller_pvcs: [
        ("1 1 / 2", "Warning VolumesTooSmall", "apps.neo.io/volume-sizes=data=2Gi"),
        ("1 1 / 2", "kubectl patch pvc data-db-0", "exit 0"),
        ("1 1 / 2", "kubectl edit pvc", "exit 0"),
        ("2 2 / 2", *CONVERGED),
        ("2 2 / 2", *CONVERGED)],
    autoscaler: [
        ("2 2 / 1", "Normal VolumeSizesNotApplied", "scaled outside its manifest", "OutOfSync"),
        ("2 2 / 2", "let no tool apply its manifest", "exit 0"),
        ("1 1 / 1", "would delete pods", "exit 2"),
        ("2 2 / 2", *CONVERGED),
        ("2 2 / 2", *CONVERGED)],
    cancel: [
        ("200 1 / 1", "kubectl annotate sts/db -n shop apps.neo.io/volume-sizes-", "exit 1"),
        ("200 1 / 1", "the resize is cancelled", "exit 0"),
        ("200 200 / 1", "nothing to cancel", "exit 1"),
        ("200 1 / 200", "restore the size in spec.volumeClaimTemplates", "exit 1"),
        ("200 1 / 1", "restore the size in spec.chart.values", "exit 1")],
}


def play(folder: Path, situation: Callable[[Way], None], way_name: str, expected: tuple[str, ...]) -> None:
    with Kubesim(folder, "shop") as cluster:
        cluster.flags = ("--resize-policy",)
        cluster.start()
        version = cluster.version("Pod")
        way = WAYS[way_name](cluster)
        if situation is autoscaler:
            way.replicas = None
        way.apply(1)
        way.start()
        eventually(lambda: check(way, "1 1 / 1" if way.replicas else "1 / 1"))
        situation(way)
        eventually(lambda: check(way, *expected))
        time.sleep(STEADY_SECONDS)
        check(way, *expected)
        for kind in ("Pod", PVC):
            present = {uid_of(found) for found in cluster.all(kind).values() if not is_terminating(found)}
            require(present == set(map(uid_of, cluster.states_since(kind, version))), f"a {kind} was deleted")


def main() -> int:
    folder = Path(tempfile.mkdtemp(prefix="neoset-situations."))
    cells = {f"{situation.__name__}/{way}": (situation, way, expected)
             for situation, row in TABLE.items() for way, expected in zip(WAYS, row, strict=True)}
    failed = 0
    with ThreadPoolExecutor(16) as pool:
        plays = {name: pool.submit(play, folder / name, *cell) for name, cell in cells.items()
                 if any(fnmatchcase(name, pattern) for pattern in sys.argv[1:] or ["*"])}
        for name, done in plays.items():
            error = done.exception()
            failed += bool(error)
            problem = error if isinstance(error, Failure) else repr(error)
            print(f"FAIL {name}: {problem}" if error else f"ok   {name}", flush=True)
    if failed:
        print(f"The logs and journals are in {folder}")
    else:
        shutil.rmtree(folder)
    print(f"{len(plays) - failed} passed, {failed} failed")
    return int(failed > 0 or not plays)


if __name__ == "__main__":
    sys.exit(main())
