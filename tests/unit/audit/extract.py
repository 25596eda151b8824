# SPDX-License-Identifier: Apache-2.0
"""Each query must print the same for extracts as for the whole journals.

A history repeats the journals of a release, which have a failover. Its workloads get random namespaces, and its clock
jumps by days at random moments and at failovers. So operations and outages cross the edges of an extract.
SEED chooses other histories and queries, and QUERIES their number for each history.
"""
import bisect
import difflib
import functools
import gzip
import http.client
import os
import random
import re
import shlex
import shutil
import socket
import sqlite3
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any

AUDIT = Path(os.environ.get("NEOSET_BUILD", "build/gcc"), "neoset-audit").resolve()
SAMPLES = ["journal-v1/journal.db", "audit/gitlabcore-0.3.db", "audit/members.db", "audit/statefulset.db",
           *(f"journal-0.{n}/controller-?.db" for n in range(2, 14)),
           *(f"journal-0.{n}/recorder.db" for n in range(9, 14))]
NAMESPACES = ["red", "green", "blue"]
REPEATS = 6
COVERAGE_STEP = 2**63 - 1  # the body that says until when the last run watched, which is false of the stretched history
DAY_US = 86400 * 10**6
FUTURE_US = 60 * 365 * DAY_US  # in the future, an open operation's duration does not grow between two runs
AT_A_FAILOVER = """seq IN (SELECT id FROM operation WHERE outcome ISNULL OR outcome = 'superseded' UNION
                          SELECT (SELECT min(id) FROM operation WHERE id > seq) FROM entry WHERE kind = 'epoch')"""
HAND_OVER = """
    INSERT INTO entry (seq, kind, run, epoch, at_us, mono_us, operation, action, detail, hash)
    SELECT seq + row_number() OVER (), 'end', run, epoch, at_us, mono_us, id, 'superseded', '{"handed_over":true}', hash
    FROM (SELECT * FROM entry ORDER BY seq DESC LIMIT 1), operation WHERE outcome ISNULL;
    UPDATE operation SET outcome = 'superseded', ended_us = (SELECT max(at_us) FROM entry) WHERE outcome ISNULL"""
Row = dict[str, Any]


def rows(path: Path, query: str) -> list[Row]:
    with closing(sqlite3.connect(f"{path.resolve().as_uri()}?immutable=1", uri=True)) as db:
        db.row_factory = sqlite3.Row
        return [dict(row) for row in db.execute(query)]


class History:
    def __init__(self, rng: random.Random, samples: list[Path]) -> None:
        entries = [entry for sample in samples for entry in rows(sample, "SELECT * FROM entry")]
        times = [entry["at_us"] for entry in entries]
        self.rng = rng
        self.span_us = max(times) - min(times) + 60 * 10**6
        self.epochs = max(entry["epoch"] for entry in entries)
        jumps = {rng.choice(times) + rng.randrange(REPEATS) * self.span_us: rng.choice([1, 6, 9, 30])
                 for _ in range(4 * REPEATS)}
        jumps |= {entry["at_us"] + repeat * self.span_us: 30
                  for entry in entries if entry["kind"] == "epoch" for repeat in range(1, REPEATS, 2)}
        self.jumps, self.days = zip(*sorted(jumps.items()))
        self.namespaces: dict[tuple[int, str], str] = {}
        self.workloads = sorted({entry["name"] for entry in entries if entry["kind"] == "begin"}, key=lambda n: (-len(n), n))

    def time(self, at_us: int, repeat: int) -> int:
        at_us += repeat * self.span_us
        return FUTURE_US + at_us + DAY_US * sum(self.days[:bisect.bisect(self.jumps, at_us)])

    def move(self, row: Row, repeat: int, offset: int) -> Row:
        for column, value in row.items():
            if not value:
                continue
            if column in ("seq", "run", "operation", "step", "id", "wait"):
                row[column] += offset
            elif column in ("at_us", "begun_us", "ended_us", "last_at_us"):
                row[column] = self.time(value, repeat)
            elif column == "epoch":
                row[column] += repeat * self.epochs
            elif column == "namespace":
                workload = next((name for name in self.workloads if name in row["name"]), "")
                row[column] = self.namespaces.setdefault((repeat, workload), self.rng.choice(NAMESPACES))
            elif column == "detail":
                value = re.sub(r'(?<=_us":)\d{16}', lambda match: str(self.time(int(match[0]), repeat)), value)
                value = re.sub(r'("(?:wait|predates)":)(\d+)', lambda match: f"{match[1]}{int(match[2]) + offset}", value)
                row[column] = re.sub(r"\w(?=\w{7}-\w{4}-\w{4}-)", str(repeat), value)  # UIDs
        return row

    def write(self, sample: Path, path: Path) -> None:
        shutil.copyfile(sample, path)
        with closing(sqlite3.connect(path)) as db, db:
            db.executescript("PRAGMA synchronous=OFF; DROP TRIGGER entry_no_delete")
            length = db.execute("SELECT max(seq) FROM entry").fetchone()[0]
            tables = ["entry", "operation", "body", "open_step", "open_wait"]
            db.executescript("".join(f"DELETE FROM {table};" for table in tables))
            for repeat in range(REPEATS):
                offset = db.execute("SELECT count(*) FROM entry").fetchone()[0]
                is_last = repeat == REPEATS - 1
                for table in tables if is_last else tables[:3]:
                    for row in rows(sample, f"SELECT * FROM {table}"):
                        if row.get("step") == COVERAGE_STEP:
                            continue
                        db.execute(f"INSERT INTO {table} VALUES ({','.join('?' * len(row))})",
                                   list(self.move(row, repeat, offset).values()))
                if not is_last:
                    db.executescript(HAND_OVER)
            pruned = self.rng.choice([0, length + 1])
            db.executescript(f"UPDATE meta SET pruned_seq = {pruned}; DELETE FROM entry WHERE seq <= {pruned};"
                             f"DELETE FROM operation WHERE id <= {pruned}")


def audit(words: list[str], journals: list[Path]) -> subprocess.CompletedProcess[str]:
    return subprocess.run([AUDIT, *words, *(f"--journal={path}" for path in journals)], capture_output=True, text=True)


def answer(words: list[str], journals: list[Path]) -> list[str]:
    result = audit(words, journals)
    text = f"exit {result.returncode}\n{result.stdout}{result.stderr}".replace(".extract", ".db")
    year = time.gmtime().tm_year  # only the time of the query is that early
    return re.sub(rf"({year - 1}|{year})-\d\d-\d\d[ T][\d:.]+|.* is an extract.*\n", "", text).splitlines()


def serve(stack: ExitStack, journal: Path) -> int:
    with socket.create_server(("127.0.0.1", 0)) as free:
        port: int = free.getsockname()[1]
    server = stack.enter_context(subprocess.Popen([AUDIT, "serve", str(port), f"--journal={journal}"]))
    stack.callback(server.terminate)
    while server.poll() is None:
        with socket.socket() as client:
            if client.connect_ex(("127.0.0.1", port)) == 0:
                return port
        time.sleep(0.01)
    sys.exit("the server has exited")


def fetch(words: list[str], ports: dict[Path, int]) -> list[Path]:
    """As neoset-history does. Returns no files if the query needs the whole journals."""
    scope = ""
    extracts: list[Path] = []
    while (needed := audit(["__scope", scope, *words], extracts).stdout.strip()) and needed != scope:
        scope, extracts = needed, [journal.with_suffix(".extract") for journal in ports]
        for extract, port in zip(extracts, ports.values()):
            with closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
                connection.request("GET", f"/extract.db.gz?{scope}")
                response = connection.getresponse()
                assert response.status == 200, response.read()
                extract.write_bytes(gzip.decompress(response.read()))
    return extracts if needed else []


def commands(journals: list[Path]) -> list[str]:
    exports = re.findall(r"one of (.*), not", audit(["export", "nothing"], journals).stderr)[0].split(", ")
    return ["list -o csv", "list --troubled -o csv", "list --outcome failed --limit 2", "list --kind failover",
            "runs -o csv", "stats -o csv", "timeline", "postmortem", "postmortem -o markdown", "postmortem -o csv",
            "show ID", "timeline ID", "postmortem ID -o markdown", *(f"export {name}" for name in exports),
            "sql 'SELECT * FROM operations JOIN steps USING (whole_operation)' -o csv", "sql 'SELECT * FROM incidents'"]


def time_text(seconds: int) -> str:
    return time.strftime("%FT%TZ", time.gmtime(seconds))


@functools.cache
def subjects(journal: Path, condition: str) -> list[Row]:
    return rows(journal, f"SELECT * FROM entry, meta WHERE name NOTNULL AND ({condition})")


def draw_query(rng: random.Random, command: str, journals: list[Path]) -> list[str]:
    condition = rng.choice(["kind IN ('begin', 'note') OR operation ISNULL", AT_A_FAILOVER])
    entry = rng.choice([row for journal in journals for row in subjects(journal, condition)])
    prefix = rng.choice(["", f"{entry['journal_id'][:4]}:"])
    words = shlex.split(command.replace("ID", f"{prefix}{entry['operation'] or entry['seq']}"))
    if "ID" in command or words[0] == "runs":
        return words
    has_namespace = rng.random() < 0.75
    words += ["-n", rng.choice([entry["namespace"]] * 5 + NAMESPACES + ["none"])] if has_namespace else ["-A"]
    if rng.random() < 0.3:
        words += ["--for", f"{entry['object']}/{entry['name']}"]
    middle = entry["at_us"] // 10**6 + rng.choice([0, 0, 0, 12 * 86400])
    for flag, sign in (("--since", -1), ("--until", 1)):
        if rng.random() < 0.75 or not has_namespace:
            words += [flag, time_text(middle + sign * rng.choice([1, 30, 3 * 86400, 20 * 86400]))]
    return words


def draw_queries(rng: random.Random, journals: list[Path]) -> Iterator[tuple[list[str], list[Path]]]:
    kinds = commands(journals)
    for number in range(int(os.environ.get("QUERIES", "50"))):
        reachable = journals if rng.random() < 0.8 else [rng.choice(journals)]
        yield draw_query(rng, kinds[number % len(kinds)], reachable), reachable
    # Few random queries meet an operation that another leader began a month earlier.
    for entry in subjects(journals[-1], AT_A_FAILOVER) if len(journals) > 1 else []:
        yield ["list", "-n", entry["namespace"], "--since", time_text(entry["at_us"] // 10**6)], journals


def compare(pattern: str, stack: ExitStack) -> bool:
    rng = random.Random(os.environ.get("SEED", "1") + pattern)
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory(suffix=" %41?#'")))
    samples = sorted(Path("tests/data/golden").glob(pattern))
    history = History(rng, samples)
    ports = {}
    for sample in samples:
        history.write(sample, folder / sample.name)
        ports[folder / sample.name] = serve(stack, folder / sample.name)
    count = smaller = different = 0
    for words, journals in draw_queries(rng, list(ports)):
        count += 1
        extracts = fetch(words, {journal: ports[journal] for journal in journals})
        if not extracts:
            continue
        whole, part = answer(words, journals), answer(words, extracts)
        sizes = [sum(rows(path, "SELECT count(*) n FROM entry")[0]["n"] for path in each) for each in (extracts, journals)]
        smaller += whole[0] == "exit 0" and 2 * sizes[0] < sizes[1]
        if whole != part:
            different += 1
            print(f"FAIL {pattern}: {' '.join(words)}", *list(difflib.unified_diff(whole, part, n=0))[2:12], sep="\n")
    print(f"{pattern}: {different} of {count} queries differ; {smaller} succeeded with less than half of the entries")
    return different == 0 and 3 * smaller > count


def main() -> int:
    with ExitStack() as stack:
        passed = sum(compare(pattern, stack) for pattern in SAMPLES)
    print(f"{passed} passed, {len(SAMPLES) - passed} failed")
    return passed != len(SAMPLES)


sys.exit(main())
