# SPDX-License-Identifier: Apache-2.0
"""Plays situations on a NeoSet and a StatefulSet side by side, and fails if the NeoSet does worse."""
import argparse
import collections
import random
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from api import NotJudged
from cluster import Cluster
from compare import Harm
from differences import GONE_FROM
from generate import generate, generate_coupled
from pinned import PINNED
from play import play
from situation import Situation

REPLAYS = 2
STAGGER_SECONDS = 0.3


def positive(text):
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"'{text}' is no positive number")
    return int(text)


def select(word):
    """Returns the situations that one argument names."""
    if pinned := [each for each in PINNED if word in ("pinned", each.name) or (word == "ci" and each.in_ci)]:
        return pinned
    first, _, last = word.removeprefix("c").partition("-")
    if first.isdecimal() and (last or first).isdecimal() and int(first) <= int(last or first):
        draw = generate_coupled if word.startswith("c") else generate
        return [draw(seed) for seed in range(int(first), int(last or first) + 1)]
    try:
        return [Situation("given", word)]
    except ValueError as error:
        raise argparse.ArgumentTypeError(f"'{word}' is no seed, range, pinned name or situation: {error}") from error


def parse_arguments():
    parser = argparse.ArgumentParser(prog="tests/e2e/twins/run", description=__doc__)
    parser.add_argument("selections", metavar="SITUATION", nargs="*", type=select,
                        help="a seed (7), a range (1-300), the same with coupled members (c7, c1-100), "
                             "'pinned', 'ci', a pinned name, or 'replicas=2; image=crash2'")
    parser.add_argument("--fresh", metavar="N", type=positive, help="also play N random seeds, half of them coupled")
    parser.add_argument("--control", action="store_true", help="make both twins StatefulSets, and allow no difference")
    parser.add_argument("--pairs", metavar="N", type=positive, default=60, help="how many to play at once (60)")
    parser.add_argument("--verbose", action="store_true", help="print each step, as for a single situation or a failure")
    parser.add_argument("--list", action="store_true", help="print the situations, and play none")
    arguments = parser.parse_args()
    arguments.situations = [situation for selection in arguments.selections for situation in selection]
    if arguments.fresh:
        first = random.randrange(10**6, 10**9)
        arguments.situations += [(generate_coupled if seed % 2 else generate)(seed)
                                 for seed in range(first, first + arguments.fresh)]
    if not arguments.situations:
        parser.error("name a situation, or use --fresh")
    return arguments


class Session:
    def __init__(self, cluster, arguments):
        self.cluster, self.pairs = cluster, arguments.pairs
        self.kind = "StatefulSet" if arguments.control else "NeoSet"
        self.is_verbose = arguments.verbose or len(arguments.situations) == 1
        minor = int(cluster.api.call("GET", "/version")["minor"])
        self.gone = {row for row, since in GONE_FROM.items() if minor >= since}

    def complaint(self, outcome):
        if outcome.error:
            return f"not judged: {outcome.error}"
        if outcome.faults:
            return f"the {self.kind} {outcome.faults[0]}"
        expected = outcome.situation.shows
        if self.kind == "NeoSet" and expected and expected not in self.gone.union(outcome.differences):
            return f"this difference did not appear: {expected}"
        return None

    def play_and_print(self, situation):
        outcome = play(self.cluster, self.kind, situation)
        complaint = self.complaint(outcome)
        lines = [f"{'alarm' if complaint else 'ok'} {situation.name}: {situation.text}"]
        if complaint or self.is_verbose:
            lines += [f"    {line}" for line in outcome.account]
        if complaint and not outcome.faults:
            lines.append(f"    {complaint}")
        print("\n".join(lines) + "\n", end="", flush=True)
        return outcome

    def play_all(self, situations):
        pool = ThreadPoolExecutor(self.pairs)
        try:
            futures = []
            for situation in situations:
                futures.append(pool.submit(self.play_and_print, situation))
                if len(futures) < self.pairs:
                    time.sleep(STAGGER_SECONDS)
            return [future.result() for future in futures]
        finally:
            pool.shutdown(wait=False, cancel_futures=True)

    def confirm(self, alarms):
        """Returns the alarms that recur, and those that do not. A lost PVC or a dead controller needs no second proof."""
        def is_certain(outcome):
            return outcome.error or any(fault.harm is Harm.LOST_CLAIM for fault in outcome.faults)

        confirmed = [alarm for alarm in alarms if is_certain(alarm)]
        doubtful = [alarm for alarm in alarms if not is_certain(alarm)]
        if doubtful:
            print(f"Replaying {len(doubtful)} of the alarms {REPLAYS} times.", flush=True)
        replays = self.play_all([alarm.situation for alarm in doubtful] * REPLAYS)
        recurring = [replay.situation for replay in replays if self.complaint(replay)]
        confirmed += [alarm for alarm in doubtful if alarm.situation in recurring]
        return confirmed, [alarm for alarm in doubtful if alarm.situation not in recurring]

    def run(self, situations):
        began = time.monotonic()
        outcomes = self.play_all(situations)
        failures, unconfirmed = self.confirm([outcome for outcome in outcomes if self.complaint(outcome)])
        print(f"Played for {time.monotonic() - began:.0f} s, and the cluster was responsive for {self.cluster.now:.0f} s.")
        for row, count in collections.Counter(row for outcome in outcomes for row in outcome.differences).most_common():
            print(f"{count:4} intended: {row}")
        for title, alarms in (("did not recur", unconfirmed), ("FAIL", failures)):
            for alarm in alarms:
                print(f"{title} {alarm.situation.name}: {self.complaint(alarm)}")
                print(f"    tests/e2e/twins/run{' --control' * (self.kind != 'NeoSet')} '{alarm.situation.text}'")
        print(f"{len(outcomes) - len(failures)} passed, {len(failures)} failed")
        return 1 if failures else 0


def main():
    arguments = parse_arguments()
    if arguments.list:
        for situation in arguments.situations:
            print(f"{situation.name}: {situation.text}")
        return 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    cluster = Cluster()
    try:
        cluster.start()
        return Session(cluster, arguments).run(arguments.situations)
    except NotJudged as error:
        print(f"FAIL cannot set up the twins: {error}")
        return 1
    finally:
        cluster.stop()


if __name__ == "__main__":
    sys.exit(main())
