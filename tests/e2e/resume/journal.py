# SPDX-License-Identifier: Apache-2.0
"""What a journal says about the operation under test."""
import json
import sqlite3
from contextlib import closing
from pathlib import Path

from cluster import Cluster, Object, require

# These writes carry no step key. Recovery calls them applied when it finds their effect, whoever caused it.
KEYLESS = ("delete", "evict", "restore-managers", "apply", "apply-new", "patch-metadata")


class Journal:
    """Shows only the entries that are appended after it was opened."""

    def __init__(self, path: Path) -> None:
        self.path, self.start = path, 0
        self.evidence: dict[int, Object | None] = {}  # by step in doubt: its object, as the resume finds it
        if path.exists():
            self.start = self.rows("SELECT max(seq) FROM entry")[0][0]

    def rows(self, query: str) -> list[sqlite3.Row]:
        with closing(sqlite3.connect(f"file:{self.path}?mode=ro", uri=True, timeout=60)) as database:
            database.row_factory = sqlite3.Row
            return database.execute(query, {"start": self.start}).fetchall()

    def operations(self) -> list[sqlite3.Row]:
        return self.rows("SELECT id, kind, name, outcome FROM operation WHERE id > :start ORDER BY id")

    def steps(self) -> list[sqlite3.Row]:
        return self.rows("""
            SELECT i.seq, i.action, i.object, i.name, i.version, i.audit_id, i.reason, i.version = o.version AS is_same,
                   o.kind AS outcome, o.http, o.reason AS explanation, (SELECT bytes FROM body WHERE step = i.seq) AS body
            FROM entry i
            LEFT JOIN entry o ON o.step = i.seq AND o.kind IN ('applied', 'rejected', 'overtaken', 'not_sent', 'absent')
            WHERE i.kind = 'intent' AND i.seq > :start ORDER BY i.seq""")

    def doubts(self) -> int:
        """Counts the attempts that no response settled."""
        return self.rows("""SELECT count(*) FROM entry WHERE seq > :start
                            AND (kind = 'unknown' OR kind IN ('applied', 'overtaken', 'absent') AND http IS NULL)""")[0][0]

    def outcome(self, kind: str) -> str | None:
        """Of db's first operation of this kind. None if it is open or has not begun."""
        return next((row["outcome"] for row in self.operations() if (row["kind"], row["name"]) == (kind, "db")), None)

    def open_kinds(self, name: str = "") -> set[str]:
        return {row["kind"] for row in self.operations() if not row["outcome"] and name in ("", row["name"])}

    def check_closed(self, still_open: set[str] | None = None) -> None:
        """Exactly these kinds of operation are open, and no step is in doubt."""
        found, wanted = self.open_kinds(), still_open or set()
        require(found == wanted, f"the journal's open operations are {sorted(found)}, not {sorted(wanted)}")
        for step in self.steps():
            require(step["outcome"], f"{step['action']} {step['object']} {step['name']} is still in doubt")

    def note_evidence(self, cluster: Cluster) -> None:
        for step in self.steps():
            if not step["outcome"]:
                self.evidence[step["seq"]] = cluster.all(step["object"].partition(".")[0]).get(step["name"])

    def is_excused(self, step: sqlite3.Row) -> bool:
        """The object no longer shows whether the write arrived, and the journal says no more than it does show."""
        found = self.evidence.get(step["seq"])
        if found and "deletionTimestamp" in found["metadata"]:
            found = None
        if (step["explanation"] or "").startswith("not found"):
            return not found
        if (step["explanation"] or "").startswith("unconfirmed"):
            return step["audit_id"].rpartition("-")[0].removeprefix("neo-") + '"' not in json.dumps(found)
        if step["action"] == "patch-metadata":
            sent = json.loads(step["body"])["metadata"].get("annotations")
            if not (sent and found) or any(found["metadata"].get("annotations", {}).get(key) != sent[key] for key in sent):
                return False
        is_inferred = step["action"] in KEYLESS and step["outcome"] == "applied" and not step["http"]
        return is_inferred and not (found and found["metadata"]["resourceVersion"] == step["version"])

    def check_steps(self, accepted: set[str]) -> None:
        for step in self.steps():
            was_accepted = step["audit_id"].rpartition("-")[0] in accepted
            require(not step["outcome"] or was_accepted == (step["outcome"] == "applied") or self.is_excused(step),
                    f"{step['action']} {step['object']} {step['name']} is {step['outcome']} ({step['explanation']}), "
                    "but the audit log disagrees")
